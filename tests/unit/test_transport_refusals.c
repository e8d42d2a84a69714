/* Who is not let in, and what is not believed of who is. */
#include "server/plain/plain.h"
#include "server/transport/endpoint.h"
#include "transport_rig.h"

#include <criterion/criterion.h>

#define MESSAGE_MAX 3000u

/* ---- Who is not let in ----------------------------------------------------------------------- */

static void refused(const struct rig *rig, octo_node_id id, enum octo_refusal refusal)
{
    cr_assert_gt(rig_counts(rig, id)->refusals[refusal], 0, "n%u did not refuse: %s", id,
                 octo_refusal_text(refusal));
    cr_assert_eq(rig->last_refusal[id].refusal, refusal, "n%u: %s", id,
                 octo_refusal_text(rig->last_refusal[id].refusal));
}

static struct octo_transport_peer stranger_in_place(struct rig *rig, octo_node_id id)
{
    struct octo_transport_peer peer = {.node_id = id};
    uint8_t random[32];
    draw_bytes(&rig->chance, random, sizeof random);
    octo_key_make(random, rig->configs[id].secret, peer.key);
    return peer;
}

/* Node 2 has another key than node 1 was told, but knows node 1's. */
Test(transport_refusals, a_stranger_is_not_let_in)
{
    struct rig *const rig = rig_make(3, MESSAGE_MAX);
    struct octo_transport_peer peers[3];
    memcpy(peers, rig->peers, sizeof peers);
    peers[1] = stranger_in_place(rig, 2);
    rig->configs[2].peers = peers;
    for (octo_node_id id = 1; id <= 3; id++)
        rig_start(rig, id);
    rig_pass(rig, 5 * OCTO_SECOND);
    cr_assert_eq(rig->received[1] + rig->received[2] + rig->received[3], 0);
    cr_assert_gt(rig_counts(rig, 1)->refusals[OCTO_REFUSAL_STRANGER], 0);
    cr_assert_gt(rig_counts(rig, 1)->refusals[OCTO_REFUSAL_WRONG_KEY], 0);
    refused(rig, 2, OCTO_REFUSAL_UNWELCOME); /* it hears no reason */
    cr_assert_eq(memcmp(rig->last_refusal[1].key, peers[1].key, OCTO_KEY_BYTES), 0);
    cr_assert(noise->up(rig->endpoints[1], 3, OCTO_LANE_KERNEL));
    cr_assert(noise->up(rig->endpoints[3], 1, OCTO_LANE_KERNEL));
    cr_assert_not(noise->up(rig->endpoints[1], 2, OCTO_LANE_KERNEL));
    cr_assert_not(noise->up(rig->endpoints[2], 1, OCTO_LANE_KERNEL));
    rig_free(rig);
}

Test(transport_refusals, another_cluster_is_refused_by_name)
{
    struct rig *const rig = rig_make(2, MESSAGE_MAX);
    rig->configs[2].cluster_id = 78;
    rig_start(rig, 1);
    rig_start(rig, 2);
    rig_pass(rig, OCTO_SECOND);
    refused(rig, 1, OCTO_REFUSAL_CLUSTER);
    refused(rig, 2, OCTO_REFUSAL_CLUSTER);
    cr_assert_eq(rig->last_refusal[1].detail, 78);
    cr_assert_eq(rig->last_refusal[2].detail, RIG_CLUSTER);
    cr_assert_eq(rig->last_refusal[1].node, 2);
    rig_free(rig);
}

/* Node 2's key stands for node 3 in node 1's list: they disagree about who is who. */
Test(transport_refusals, a_key_stands_for_one_node)
{
    struct rig *const rig = rig_make(2, MESSAGE_MAX);
    struct octo_transport_peer peers[2];
    memcpy(peers, rig->peers, sizeof peers);
    peers[1].node_id = 3;
    rig->configs[1].peers = peers;
    rig_start(rig, 1);
    rig_start(rig, 2);
    rig_pass(rig, OCTO_SECOND);
    cr_assert_gt(rig_counts(rig, 1)->refusals[OCTO_REFUSAL_IDENTITY], 0);
    refused(rig, 2, OCTO_REFUSAL_IDENTITY);
    cr_assert_eq(rig->last_refusal[2].node, 1);
    rig_free(rig);
}

Test(transport_refusals, a_key_is_replaced_node_by_node)
{
    struct rig *const rig = rig_make(2, MESSAGE_MAX);
    struct octo_transport_peer peers[3];
    memcpy(peers, rig->peers, 2 * sizeof *peers);
    peers[2] = stranger_in_place(rig, 2); /* its next key; both are in the lists meanwhile */
    for (octo_node_id id = 1; id <= 2; id++) {
        rig->configs[id].peers = peers;
        rig->configs[id].peer_count = 3;
        rig_start(rig, id);
    }
    rig_settle(rig);
    rig_all_up(rig);
    rig_free(rig);
}

Test(transport_refusals, a_message_from_another_node_is_dropped)
{
    static const struct {
        octo_node_id from, to;
        bool good;
    } rows[] = {{1, 2, true}, {3, 2, false}, {1, 3, false}, {2, 2, false}, {1, 1, false}};
    struct rig *const rig = rig_cluster(3, MESSAGE_MAX);
    uint8_t bytes[128];
    uint32_t received = 0, refusals = 0;
    rig_settle(rig);
    for (uint32_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        const uint32_t size = rig_message(bytes, rows[i].from, rows[i].to, 0);
        for (uint32_t lane = OCTO_LANE_KERNEL; lane <= OCTO_LANE_BULK; lane += 2) {
            cr_assert_eq(noise->send(rig->endpoints[1], rig->now, 2, lane, bytes, size),
                         OCTO_ERR_OK);
            received += rows[i].good;
            refusals += !rows[i].good;
        }
        rig_settle(rig);
        cr_assert_eq(rig->received[2], received, "row %u", i);
        cr_assert_eq(rig_counts(rig, 2)->refusals[OCTO_REFUSAL_SENDER], refusals);
    }
    refused(rig, 2, OCTO_REFUSAL_SENDER);
    cr_assert_eq(rig->last_refusal[2].node, 1);
    rig_all_up(rig); /* the connection goes on */
    rig_free(rig);
}

/* ---- Who comes by --------------------------------------------------------------------------- */

/* The test connects to node 1 and says something. */
static struct rig_wire *visit(struct rig *rig, uint64_t source, const void *bytes, uint32_t size)
{
    struct rig_wire *const wire = rig_wire_free(rig);
    const octo_stream stream = noise->accept(rig->endpoints[1], rig->now, source);
    cr_assert_neq(stream, OCTO_STREAM_NONE);
    *wire = (struct rig_wire){.open = true, .ends = {{0, 0}, {1, stream}}};
    rig_drain(rig, 1);
    if (size > 0)
        rig_arrive(rig, wire, 1, bytes, size);
    return wire;
}

Test(transport_refusals, other_protocols_are_refused_at_once)
{
    static const struct {
        const char *bytes;
        uint32_t size;
        enum octo_refusal refusal;
    } rows[] = {
        {"GET / HTTP/1.1\r\n\r\n", 18, OCTO_REFUSAL_GREETING},
        {"*1\r\n$4\r\nPING\r\n", 14, OCTO_REFUSAL_GREETING},
        {"\x16\x03\x01\x02\x00\x01\x00\x01\xfc", 9, OCTO_REFUSAL_GREETING},
        {"\0\0", 2, OCTO_REFUSAL_GREETING},
        {"\0\x05hello", 7, OCTO_REFUSAL_GREETING},
        {"\0\x07octonet", 9, OCTO_REFUSAL_GREETING},
        {"\0\x27octonet\x01yyyyyyyyyyyyyyyyyyyyyyyyyyyyyyy", 41, OCTO_REFUSAL_GREETING},
        {"\0\x28octonet\x02yyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyy", 42, OCTO_REFUSAL_VERSION},
        {"\0\x29octonet\x01yyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyy", 43, OCTO_REFUSAL_MALFORMED},
        /* a key that gives the same secret, whatever the other one is */
        {"\0\x28octonet\x01\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0", 42,
         OCTO_REFUSAL_MALFORMED},
    };
    struct rig *const rig = rig_cluster(2, MESSAGE_MAX);
    rig_settle(rig);
    for (uint32_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        const struct rig_wire *const wire = visit(rig, 5, rows[i].bytes, rows[i].size);
        cr_assert_not(wire->open, "row %u: %s", i, octo_refusal_text(rig->last_refusal[1].refusal));
        refused(rig, 1, rows[i].refusal);
        cr_assert_eq(rig_refusals(rig, 1), i + 1);
    }
    rig_all_up(rig);
    rig_free(rig);
}

Test(transport_refusals, who_shows_nothing_is_closed_in_time)
{
    struct rig *const rig = rig_cluster(2, MESSAGE_MAX);
    rig_settle(rig);
    struct rig_wire *const silent = visit(rig, 5, "", 0);
    struct rig_wire *const slow = visit(rig, 5, "\0", 1);
    rig_pass(rig, 5 * OCTO_SECOND - OCTO_MS);
    cr_assert(silent->open && slow->open);
    rig_arrive(rig, slow, 1, (const uint8_t *)"\x28octo",
               5); /* a byte now and then does not help */
    rig_pass(rig, OCTO_MS);
    cr_assert(!silent->open && !slow->open);
    cr_assert_eq(rig_counts(rig, 1)->refusals[OCTO_REFUSAL_SLOW], 2);
    rig_all_up(rig);
    rig_free(rig);
}

/* A flood from one address closes its own connections, and another one's handshake goes on. */
Test(transport_refusals, a_flood_pushes_out_itself)
{
    struct rig *const rig = rig_cluster(2, MESSAGE_MAX);
    struct rig_wire *others[3];
    uint32_t open = 0;
    rig_settle(rig);
    for (uint32_t i = 0; i < 3; i++)
        others[i] = visit(rig, 100 + i, "", 0);
    for (uint32_t i = 0; i < 500; i++)
        (void)visit(rig, 5, "\0\x28octo", 6);
    for (uint32_t i = 0; i < RIG_WIRES; i++)
        open += rig->wires[i].open && rig->wires[i].ends[0].node == 0;
    cr_assert_eq(open, 32);
    cr_assert(others[0]->open && others[1]->open && others[2]->open);
    cr_assert_eq(rig_counts(rig, 1)->refusals[OCTO_REFUSAL_FLOOD], 503 - 32);
    rig_start(rig, 2); /* and a node gets in */
    for (uint32_t i = 0; i < RIG_WIRES; i++) {
        if (rig->wires[i].ends[0].node == 2 || rig->wires[i].ends[1].node == 2) {
            for (int side = 0; side < 2; side++) {
                if (rig->wires[i].ends[side].node == 2)
                    rig->wires[i].ends[side].stream = OCTO_STREAM_NONE;
            }
            rig_cut(rig, &rig->wires[i]);
        }
    }
    rig_settle(rig);
    rig_all_up(rig);
    rig_free(rig);
}

/* Nodes of another cluster call and call, and do not listen: each is told by name, and none of them
 * takes a place from a node of this one. */
Test(transport_refusals, who_does_not_listen_is_let_go)
{
    struct rig *const rig = rig_make(3, MESSAGE_MAX);
    rig->configs[2].cluster_id = 78;
    rig->configs[1].unproven_max = 2;
    for (octo_node_id id = 1; id <= 3; id++)
        rig_start(rig, id);
    rig_pass(rig, 120 * OCTO_SECOND);
    refused(rig, 1, OCTO_REFUSAL_CLUSTER);
    cr_assert(noise->up(rig->endpoints[3], 1, OCTO_LANE_KERNEL));
    cr_assert(noise->up(rig->endpoints[3], 1, OCTO_LANE_BULK));
    rig_free(rig);
}

Test(transport_refusals, the_list_changes_and_other_connections_stay)
{
    struct rig *const rig = rig_make(4, 4096);
    rig->configs[1].peer_count = 2;
    rig->configs[1].later = 1u << 3;
    for (octo_node_id id = 1; id <= 4; id++)
        rig_start(rig, id);
    struct octo_endpoint *const one = rig->endpoints[1];
    rig_settle(rig);
    cr_assert_eq(noise->allow(one, rig->now, rig->peers, 4), OCTO_ERR_RANGE, "no room for 4");
    for (uint32_t round = 0; round < 2; round++) {
        cr_assert_eq(rig_say(rig, 1, 3, 0), OCTO_ERR_RANGE);
        cr_assert_eq(rig_say(rig, 3, 1, 0), OCTO_ERR_NOT_READY);
        cr_assert_eq(noise->allow(one, rig->now, rig->peers, 3), OCTO_ERR_OK);
        rig_pass(rig, 2 * OCTO_SECOND);
        cr_assert_eq(rig_say(rig, 1, 3, 0), OCTO_ERR_OK);
        cr_assert_eq(rig_say(rig, 3, 1, 0), OCTO_ERR_OK);
        rig_settle(rig);
        cr_assert(rig->received[1] == round + 1 && rig->received[3] == round + 1);
        cr_assert_eq(noise->allow(one, rig->now, rig->peers, 2), OCTO_ERR_OK);
        rig_pass(rig, 2 * OCTO_SECOND);
        cr_assert_eq(rig->down[1], round + 1);
    }
    cr_assert_eq(rig_counts(rig, 1)->refusals[OCTO_REFUSAL_WRONG_KEY], 0, "3 is called no more");
    cr_assert_eq(rig->down[2], 0);
    rig_free(rig);
}

static uint32_t dialed_by(const struct rig *rig, octo_node_id id)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < RIG_WIRES; i++)
        count += rig->wires[i].open && rig->wires[i].ends[0].node == id;
    return count;
}

Test(transport_refusals, standby_closes_only_what_the_node_has_dialed)
{
    struct rig *const rig = rig_cluster(2, MESSAGE_MAX);
    rig_settle(rig);
    const uint32_t dialed = dialed_by(rig, 1), made = rig->wires_made;
    noise->standby(rig->endpoints[1], rig->now, 1u << 2);
    rig_pass(rig, 5 * OCTO_SECOND);
    cr_assert_eq(dialed_by(rig, 1), 0);
    cr_assert_eq(dialed_by(rig, 2), dialed);
    cr_assert_eq(rig->wires_made, made);
    noise->standby(rig->endpoints[1], rig->now, 0);
    rig_pass(rig, 5 * OCTO_SECOND);
    rig_all_up(rig);
    rig_free(rig);
}

Test(transport_refusals, the_plain_hash_reads_exactly_its_input)
{
    struct rig *const rig = rig_cluster(1, MESSAGE_MAX);
    struct octo_transport_config *const config = &rig->configs[1];
    const struct octo_transport plain = octo_transport_plain();
    struct octo_endpoint *endpoint;
    uint8_t bytes[100] = {0}, before[NOISE_HASH_BYTES], after[NOISE_HASH_BYTES];
    plain.key_make(rig->secrets[1], config->secret, rig->peers[0].key);
    cr_assert_eq(plain.init(rig->blocks[1], noise->bytes(config), config, rig->now, &endpoint),
                 OCTO_ERR_OK);
    for (uint32_t i = 0; i < sizeof bytes; i++) {
        endpoint->suite->hash(bytes, 20, bytes + 50, 10, before);
        bytes[i]++;
        endpoint->suite->hash(bytes, 20, bytes + 50, 10, after);
        cr_assert_eq(memcmp(before, after, sizeof after) != 0, i < 20 || (i >= 50 && i < 60),
                     "byte %u", i);
    }
    rig_free(rig);
}
