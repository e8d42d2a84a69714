/* QUIC endpoints on a network in memory. The lane KERNEL takes only the kernel's messages, so these
 * tests use the others. The simulator's scenarios cover it. */
#include "fuzz/quic_network.h"
#include "server/quic/endpoint.h"

#include <criterion/criterion.h>
#include <malloc.h>

#define CONNECT_NS (100 * OCTO_MS)

static struct net *net;
static struct net_packet tape[256];
static uint32_t taped, passed;

static void end(void)
{
    if (net != NULL)
        net_free(net);
    net = NULL;
}

TestSuite(quic, .fini = end);

static void create(uint32_t count)
{
    end();
    net = net_create(count);
    taped = passed = 0;
}

static void start(octo_time_ns time)
{
    for (octo_node_id id = 1; id <= net->nodes[1].config.peer_count; id++)
        net_start(net, id);
    net_run(net, time);
}

static bool up(octo_node_id a, octo_node_id b)
{
    for (enum octo_lane lane = 1; lane < OCTO_LANE_COUNT; lane++) {
        if (!net->quic->up(net->nodes[a].endpoint, b, lane) ||
            !net->quic->up(net->nodes[b].endpoint, a, lane))
            return false;
    }
    return true;
}

static void connect_two(void)
{
    create(2);
    start(CONNECT_NS);
    cr_assert(up(1, 2));
}

static uint64_t refusals(octo_node_id node, enum octo_refusal refusal)
{
    return net_counts(net, node)->transport.refusals[refusal];
}

static uint64_t drops(octo_node_id node, enum octo_quic_drop why)
{
    return net_counts(net, node)->drops[why];
}

static struct octo_quic_path path(octo_node_id from, octo_node_id to, enum octo_lane lane)
{
    struct octo_quic_path found;

    cr_assert(net->quic->path(net->nodes[from].endpoint, to, lane, &found));
    return found;
}

static uint32_t connections(octo_node_id node)
{
    uint32_t count = 0;

    for (struct quic_connection *at = net->nodes[node].endpoint->connections; at; at = at->next)
        count++;
    return count;
}

static void assert_delivers(octo_node_id from, octo_node_id to, enum octo_lane lane)
{
    const uint32_t before = net->nodes[to].messages[lane];

    cr_assert_eq(net_send(net, from, to, lane, 5000), OCTO_ERR_OK);
    net_run(net, CONNECT_NS);
    cr_assert_eq(net->nodes[to].messages[lane], before + 1);
}

static uint32_t inject(octo_node_id to, struct octo_udp_address from, const struct net_packet *what)
{
    return net_receive(net, to, &(struct octo_datagram){from, what->bytes, what->size});
}

static bool record(struct net *network, struct net_packet *packet)
{
    (void)network;
    if (packet->from == 2 && taped < 256)
        tape[taped++] = *packet;
    return true;
}

/* ---- Peers ----------------------------------------------------------------------------------- */

Test(quic, each_pair_keeps_two_connections_however_the_dials_cross)
{
    for (uint32_t lag = 0; lag < 10; lag++) {
        for (octo_node_id early = 1; early <= 2; early++) {
            create(2);
            net->nodes[3 - early].passive = true;
            start(OCTO_MS);
            for (uint32_t i = 0; i < lag; i++)
                net_step(net);
            const struct octo_udp_address address = net_address(early);
            net->quic->dial(net->nodes[3 - early].endpoint, net->now, early, &address);
            net_run(net, 20 * OCTO_SECOND);
            cr_assert(up(1, 2), "lag %u", lag);
            for (octo_node_id id = 1; id <= 2; id++) {
                cr_assert_eq(connections(id), 2);
                cr_assert_eq(net->nodes[id].ups, 1, "lag %u", lag);
            }
            cr_assert_eq(path(1, 2, OCTO_LANE_KERNEL).id, path(2, 1, OCTO_LANE_REQUEST).id);
            cr_assert_neq(path(1, 2, OCTO_LANE_KERNEL).id, path(1, 2, OCTO_LANE_BULK).id);
        }
    }
}

static bool lose_some(struct net *network, struct net_packet *packet)
{
    const uint64_t random = octo_mix(++passed);

    (void)network;
    if (random % 50 == 1)
        packet->bytes[packet->size - 1] ^= 1;
    return random % 20 != 0;
}

Test(quic, messages_arrive_whole_and_in_order_despite_loss)
{
    static const enum octo_lane lanes[] = {OCTO_LANE_REQUEST, OCTO_LANE_RPC, OCTO_LANE_SHIP};
    uint32_t full = 0;

    connect_two();
    net->passes = lose_some;
    for (uint32_t i = 0; i < 3000; i++) {
        const uint32_t size = i % 7 == 0 ? NET_MESSAGE_BYTES : 8 + octo_mix(i) % 3000;
        full += net_send(net, 1 + i % 2, 2 - i % 2, lanes[i % 3], size) == OCTO_ERR_FULL;
        if (i % 4 == 0)
            net_step(net);
    }
    net_run(net, 3 * OCTO_SECOND);
    for (uint32_t i = 0; i < 6; i++) {
        cr_assert_gt(net->nodes[2 - i % 2].messages[lanes[i % 3]], 100);
        cr_assert_eq(net->nodes[1 + i % 2].sent[lanes[i % 3]],
                     net->nodes[2 - i % 2].received[lanes[i % 3]]);
    }
    cr_assert_gt(full, 0);
    cr_assert_gt(path(1, 2, OCTO_LANE_SHIP).packets_lost, 0);
    cr_assert_gt(drops(1, OCTO_QUIC_DROP_ALTERED), 0);
    cr_assert_eq(net->nodes[1].downs, 0);
    cr_assert_eq(net_send(net, 1, 2, OCTO_LANE_RPC, NET_MESSAGE_BYTES + 1), OCTO_ERR_RANGE);
    cr_assert_eq(net_send(net, 1, 3, OCTO_LANE_RPC, 8), OCTO_ERR_RANGE);
}

static bool lose_large(struct net *network, struct net_packet *packet)
{
    (void)network;
    return packet->size <= 1250;
}

/* The message in the lane KERNEL is not the kernel's, so its arrival shows as a refusal. */
Test(quic, consensus_waits_neither_for_backlogs_nor_for_their_losses)
{
    for (uint32_t lossy = 0; lossy < 2; lossy++) {
        connect_two();
        net->passes = lossy ? lose_large : NULL;
        while (net_send(net, 1, 2, OCTO_LANE_SHIP, NET_MESSAGE_BYTES) == OCTO_ERR_OK)
            continue;
        cr_assert_eq(net_send(net, 1, 2, OCTO_LANE_REQUEST, lossy ? 2000 : 20000), OCTO_ERR_OK);
        if (lossy)
            net_step(net);
        cr_assert_eq(net_send(net, 1, 2, OCTO_LANE_KERNEL, 64), OCTO_ERR_OK);
        net_step(net);
        cr_assert_eq(refusals(2, OCTO_REFUSAL_SENDER), 1);
        cr_assert_eq(net->nodes[2].messages[OCTO_LANE_REQUEST], 0);
        cr_assert_eq(net->nodes[2].messages[OCTO_LANE_SHIP], 0);
    }
}

Test(quic, a_path_that_shrinks_gets_a_new_connection)
{
    connect_two();
    cr_assert_gt(path(1, 2, OCTO_LANE_REQUEST).datagram_bytes, 1400);
    net->passes = lose_large;
    cr_assert_eq(net_send(net, 1, 2, OCTO_LANE_REQUEST, 5000), OCTO_ERR_OK);
    net_run(net, 6 * OCTO_SECOND);
    cr_assert_leq(path(1, 2, OCTO_LANE_REQUEST).datagram_bytes, 1250);
    assert_delivers(1, 2, OCTO_LANE_REQUEST);
}

Test(quic, a_node_that_restarts_is_connected_at_once)
{
    connect_two();
    for (uint32_t i = 0; i < 4; i++) {
        const octo_node_id id = 1 + i / 2;
        const uint32_t downs = net->nodes[3 - id].downs;
        net_start(net, id);
        net_run(net, CONNECT_NS);
        cr_assert(up(1, 2));
        cr_assert_eq(net->nodes[3 - id].downs, downs + 1);
        assert_delivers(3 - id, id, OCTO_LANE_RPC);
    }
}

/* Node 3 becomes a second process of node 2, at an address that nobody dials. */
static void clone_create(void)
{
    create(3);
    for (octo_node_id id = 1; id <= 3; id++)
        net->nodes[id].config.peer_count = 2;
    net->nodes[3].config.node_id = 2;
    memcpy(net->nodes[3].config.secret, net->nodes[2].config.secret, OCTO_TRANSPORT_KEY_BYTES);
}

Test(quic, a_clone_is_named_and_stays_out_while_its_node_is_down)
{
    clone_create();
    start(CONNECT_NS);
    net_start(net, 3);
    net_run(net, 10 * OCTO_SECOND);
    cr_assert(up(1, 2));
    cr_assert_eq(net->nodes[1].downs + net->nodes[2].downs, 0);
    cr_assert_eq(net->nodes[1].refusal.transport.detail, TRANSPORT_PEER_IS_DUPLICATE);
    cr_assert_eq(net->nodes[1].refusal.remote.port, net_address(3).port);
    cr_assert_eq(net->nodes[3].refusal.transport.detail, TRANSPORT_SELF_IS_DUPLICATE);
    net->quic->destroy(net->nodes[2].endpoint);
    net->nodes[2].endpoint = NULL;
    net_run(net, 20 * OCTO_SECOND);
    net_start(net, 2);
    net_run(net, CONNECT_NS);
    cr_assert(up(1, 2));
    net_start(net, 1);
    net_run(net, 10 * OCTO_SECOND);
    cr_assert(up(1, 2));
    cr_assert_eq(net->nodes[3].ups, 0);
}

Test(quic, a_node_that_dials_from_elsewhere_serves_until_one_answers_at_its_address)
{
    clone_create();
    net_start(net, 1);
    net_start(net, 3);
    net_run(net, 3 * OCTO_SECOND);
    cr_assert(net->quic->up(net->nodes[3].endpoint, 1, OCTO_LANE_KERNEL));
    net_start(net, 2);
    net_run(net, 10 * OCTO_SECOND);
    cr_assert(up(1, 2));
    cr_assert_eq(net->nodes[2].downs, 0);
    cr_assert_eq(net->nodes[3].ups, 1);
}

static void start_listening(octo_node_id id, uint16_t port)
{
    const struct octo_udp_address address = {.port = port};

    net_start(net, id);
    net->quic->dial(net->nodes[id].endpoint, net->now, net->nodes[id].config.node_id, &address);
}

Test(quic, after_a_node_was_at_its_address_only_a_new_port_of_a_nat_replaces_it)
{
    for (uint32_t i = 0; i < 4; i++) {
        const bool same_host = i % 2 == 0, same_listener = i < 2, nat = same_host && same_listener;
        clone_create();
        net_start(net, 1);
        start_listening(2, 7101);
        net_run(net, CONNECT_NS);
        cr_assert(up(1, 2));
        net->quic->destroy(net->nodes[2].endpoint);
        net->nodes[2].endpoint = NULL;
        net->nodes[3].behind = same_host ? 2 : 0;
        start_listening(3, same_listener ? 7101 : 7102);
        net_run(net, 20 * OCTO_SECOND);
        cr_assert_eq(net->nodes[3].ups, nat);
        cr_assert_eq(net->nodes[3].refusal.transport.detail == TRANSPORT_SELF_IS_DUPLICATE, !nat);
    }
}

static void nats_create(octo_node_id first, octo_node_id second)
{
    clone_create();
    net->nodes[1].behind = first;
    net->nodes[2].behind = second;
    start_listening(1, 7101);
    start_listening(2, 7101);
    net_run(net, 5 * OCTO_SECOND);
    cr_assert(up(1, 2));
}

/* The NAT forwards the listed address, but sends from that of host 3. */
Test(quic, nodes_behind_a_nat_with_another_source_address_reconnect)
{
    for (uint32_t i = 1; i < 4; i++) {
        nats_create(i % 2 * 3, i / 2 * 3);
        for (uint32_t restart = 0; restart < 4; restart++) {
            start_listening(1 + restart / 2, 7101);
            net_run(net, 6 * OCTO_SECOND);
            cr_assert(up(1, 2), "NATs %u, restart %u", i, restart);
        }
    }
}

Test(quic, two_nodes_whose_source_addresses_change_do_not_refuse_each_other_for_ever)
{
    nats_create(0, 0);
    net->nodes[1].behind = net->nodes[2].behind = 3;
    net->quic->disconnect(net->nodes[1].endpoint, net->now, 2);
    net_run(net, 20 * OCTO_SECOND);
    cr_assert(up(1, 2));
}

Test(quic, a_sound_network_counts_every_byte_and_no_drop)
{
    create(2);
    net->nodes[1].passive = true;
    start(CONNECT_NS);
    assert_delivers(2, 1, OCTO_LANE_REQUEST);
    for (octo_node_id id = 1; id <= 2; id++) {
        cr_assert_eq(net_counts(net, id)->transport.bytes_received,
                     net_counts(net, 3 - id)->transport.bytes_sent);
        cr_assert_eq(drops(id, OCTO_QUIC_DROP_ALTERED), 0);
    }
}

/* The first restarts fill the caches of malloc and GnuTLS. */
Test(quic, an_endpoint_returns_its_memory)
{
    size_t used[2];

    create(2);
    for (uint32_t round = 0; round < 2; round++) {
        for (uint32_t i = 0; i < 32; i++)
            net_start(net, 1);
        used[round] = mallinfo2().uordblks;
    }
    cr_assert_leq(used[1], used[0] + 16384, "%zu, then %zu", used[0], used[1]);
}

Test(quic, a_pause_of_the_process_is_not_the_silence_of_its_peer)
{
    connect_two();
    net->now += 60 * OCTO_SECOND;
    net_run(net, OCTO_SECOND);
    cr_assert_eq(net->nodes[1].downs + net->nodes[2].downs, 0);
}

Test(quic, a_revoked_key_loses_its_connections)
{
    connect_two();
    cr_assert_eq(net->quic->allow(net->nodes[1].endpoint, net->now, net->nodes[1].peers, 1), 0);
    net_run(net, 3 * OCTO_SECOND);
    cr_assert_eq(net->nodes[2].downs, 1);
    cr_assert_eq(net->nodes[2].ups, 1);
    cr_assert_gt(refusals(1, OCTO_REFUSAL_STRANGER), 0);
}

static bool withhold(struct net *network, struct net_packet *packet)
{
    return record(network, packet) && packet->from != 2;
}

Test(quic, unread_messages_end_with_their_connection)
{
    connect_two();
    struct octo_quic_endpoint *endpoint = net->nodes[1].endpoint;
    net->passes = withhold;
    cr_assert_eq(net_send(net, 2, 1, OCTO_LANE_REQUEST, 100), OCTO_ERR_OK);
    cr_assert_eq(net_send(net, 2, 1, OCTO_LANE_SHIP, 100), OCTO_ERR_OK);
    net_step(net);
    cr_assert_gt(taped, 0);
    for (uint32_t i = 0; i < taped; i++)
        (void)net->quic->receive(
            endpoint, net->now,
            &(struct octo_datagram){net_address(2), tape[i].bytes, tape[i].size},
            &(struct octo_datagram){0});
    cr_assert_eq(net->quic->allow(endpoint, net->now, net->nodes[1].peers, 1), OCTO_ERR_OK);
    net_run(net, CONNECT_NS);
    cr_assert_eq(net->nodes[1].downs, 1);
    cr_assert_eq(net_counts(net, 1)->transport.messages_received, 0);
}

/* ---- Refusals -------------------------------------------------------------------------------- */

Test(quic, wrong_credentials_are_refused_with_growing_pauses)
{
    static const enum octo_refusal expected[][2] = {
        {OCTO_REFUSAL_STRANGER, OCTO_REFUSAL_UNWELCOME},
        {OCTO_REFUSAL_NONE, OCTO_REFUSAL_WRONG_KEY},
        {OCTO_REFUSAL_CLUSTER, OCTO_REFUSAL_CLUSTER},
        {OCTO_REFUSAL_IDENTITY, OCTO_REFUSAL_IDENTITY},
    };

    for (uint32_t i = 0; i < 4; i++) {
        create(2);
        net->nodes[1].passive = true;
        net->nodes[1].peers[1].key[0] ^= i == 0;
        net->nodes[2].peers[0].key[0] ^= i == 1;
        net->nodes[2].config.cluster_id += i == 2;
        net->nodes[1].peers[1].node_id += i == 3;
        start(10 * OCTO_SECOND);
        for (octo_node_id id = 1; id <= 2; id++) {
            cr_assert_eq(net->nodes[id].refusal.transport.refusal, expected[i][id - 1], "case %u",
                         i);
            cr_assert_eq(net->nodes[id].ups, 0);
        }
        cr_assert(net->nodes[2].dials >= 10 && net->nodes[2].dials <= 16);
        if (i == 0)
            cr_assert_arr_eq(net->nodes[1].refusal.transport.key, net->nodes[2].peers[1].key, 32);
    }
}

/* Returns the connection that node 2 has dialled to node 1, once it is in that state. */
static struct quic_connection *dialed(enum quic_state state)
{
    for (uint32_t i = 0; i < 20; i++) {
        struct quic_connection *found = net->nodes[2].endpoint->peers[1].links[0].dialing;
        if (found != NULL && found->state == state)
            return found;
        net_step(net);
    }
    cr_assert_fail();
    return NULL;
}

/* A relay between two TLS sessions could pass on the messages of Noise, but not the exporter. Here
 * the dialler uses another session's. */
Test(quic, authentication_is_bound_to_the_session)
{
    uint8_t prologue[8 + QUIC_BINDING_BYTES] = "octoquic";

    for (uint32_t foreign = 0; foreign < 2; foreign++) {
        create(2);
        net->nodes[1].passive = true;
        start(OCTO_MS);
        struct quic_connection *connection = dialed(QUIC_SECOND);
        const struct noise_handshake begun = connection->noise;
        if (!foreign)
            cr_assert(quic_tls_binding(connection, prologue + 8));
        noise_begin(&connection->noise, &noise_suite_sodium, true, prologue, sizeof prologue,
                    begun.s, begun.e);
        cr_assert_eq(noise_write(&connection->noise, NULL, 0, connection->out), NOISE_FIRST_BYTES);
        for (uint32_t i = 0; i < 6; i++)
            net_step(net);
        cr_assert_eq(refusals(2, OCTO_REFUSAL_ALTERED), foreign);
        cr_assert_eq(net->nodes[1].ups, !foreign);
    }
}

/* Without their guards, the first two of these abort ngtcp2 0.12.1. */
Test(quic, forbidden_frames_end_only_the_connection_of_the_stranger)
{
#define FRAMES(text)                              \
    {                                             \
        (const uint8_t *)(text), sizeof(text) - 1 \
    }
#define ID(sequence, retire) "\x18" sequence retire "\4id-" sequence "reset-token-123" sequence
    static const struct {
        const uint8_t *bytes;
        size_t size;
    } cases[] = {
        FRAMES("\6\0\5\x18\0\0\1\0"),                         /* a KeyUpdate of TLS */
        FRAMES(ID("\5", "\5") ID("\4", "\0") ID("\4", "\0")), /* an ID is retired twice */
        FRAMES("\x0a\6\6\2\0\0\0hi"),                         /* a message, too early */
        FRAMES("\x0e\0\x44\0\1x"),                            /* data beyond the window */
        FRAMES("\4\0\0\0"),                                   /* RESET_STREAM */
        FRAMES("\2\0\0\xff\xff\xff\xff\xff\xff\xff\xff\0"),   /* an endless ACK */
    };

    for (uint32_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        create(3);
        net->nodes[1].passive = true;
        net->nodes[1].peers[1].key[0] ^= 1;
        net->nodes[2].config.peer_count = 2; /* Nodes 2 and 3 talk only to node 1. */
        net->nodes[3].peers[1] = net->nodes[3].peers[2];
        net->nodes[3].config.peer_count = 2;
        start(OCTO_MS);
        (void)dialed(QUIC_SECOND);
        net_step(net);
        net->nodes[2].forged = cases[i].bytes;
        net->nodes[2].forged_size = net->nodes[2].forged_space = cases[i].size;
        net_run(net, CONNECT_NS);
        cr_assert_eq(refusals(1, OCTO_REFUSAL_MALFORMED), 1, "case %u", i);
        cr_assert_eq(net_counts(net, 1)->transport.messages_received, 0);
        assert_delivers(3, 1, OCTO_LANE_REQUEST);
    }
}

/* Without the guard, this aborts ngtcp2 0.12.1. */
Test(quic, a_handshake_without_transport_parameters_is_refused)
{
    for (octo_node_id passive = 1; passive <= 2; passive++) {
        create(2);
        net->nodes[passive].passive = true;
        net->nodes[2].without_parameters = true;
        start(CONNECT_NS);
        cr_assert_gt(refusals(1, OCTO_REFUSAL_GREETING), 0);
        cr_assert_eq(net->nodes[1].ups, 0);
    }
}

Test(quic, garbage_is_counted_and_never_answered)
{
    struct net_packet packet;

    create(2);
    net->nodes[1].passive = true; /* Crossing dials would leave datagrams of no connection. */
    start(CONNECT_NS);
    for (uint32_t i = 0; i < 3000; i++) {
        packet.size = i % 1400;
        for (uint32_t at = 0; at < packet.size; at++)
            packet.bytes[at] = (uint8_t)octo_mix(i * 2000 + at);
        cr_assert_eq(inject(1, net_address(2), &packet), 0);
    }
    cr_assert_eq(drops(1, OCTO_QUIC_DROP_GARBAGE) + drops(1, OCTO_QUIC_DROP_VERSION) +
                     drops(1, OCTO_QUIC_DROP_UNKNOWN),
                 3000);
    cr_assert_eq(connections(1), 2);
    assert_delivers(2, 1, OCTO_LANE_REQUEST);
}

Test(quic, replays_deliver_nothing_and_keep_nothing_alive)
{
    create(2);
    net->nodes[1].passive = true;
    net->passes = record;
    start(CONNECT_NS);
    assert_delivers(2, 1, OCTO_LANE_REQUEST);
    net->quic->destroy(net->nodes[2].endpoint);
    net->nodes[2].endpoint = NULL;
    for (uint32_t round = 0; round < 9; round++) {
        for (uint32_t i = 0; i < taped; i++)
            cr_assert_lt(inject(1, net_address(2), &tape[i]), 120);
        cr_assert_eq(net_counts(net, 1)->unproven, 0);
        net_run(net, OCTO_SECOND / 2);
    }
    cr_assert_eq(net->nodes[1].messages[OCTO_LANE_REQUEST], 1);
    cr_assert_gt(drops(1, OCTO_QUIC_DROP_REPLAY), taped);
    cr_assert_eq(refusals(1, OCTO_REFUSAL_SILENT), 1);
}

Test(quic, a_forged_source_gets_a_small_answer_and_no_state)
{
    create(2);
    net->nodes[1].passive = true;
    net->passes = record;
    start(3 * OCTO_MS);
    cr_assert_geq(taped, 2); /* These are the Initial without a token, and the one with it. */
    net->quic->destroy(net->nodes[2].endpoint);
    net->nodes[2].endpoint = NULL;
    net->nodes[1].config.random[1]--; /* The token stays valid, and the connection is forgotten. */
    net_start(net, 1);
    for (octo_node_id source = 10; source < 200; source++) {
        cr_assert_lt(10 * inject(1, net_address(source), &tape[0]), tape[0].size);
        cr_assert_eq(inject(1, net_address(source), &tape[1]), 0);
    }
    cr_assert_eq(drops(1, OCTO_QUIC_DROP_TOKEN), 190);
    cr_assert_eq(connections(1), 0);
    (void)inject(1, net_address(2), &tape[1]);
    cr_assert_eq(connections(1), 1);
}

Test(quic, a_first_packet_needs_an_id_of_8_bytes_to_get_a_token)
{
    create(2);
    net_start(net, 1);
    for (uint8_t id_bytes = 0; id_bytes <= 21; id_bytes++) {
        struct net_packet initial = {.size = 1200, .bytes = {0xc0, 0, 0, 0, 1, id_bytes}};
        initial.bytes[8 + id_bytes] = 0x44; /* The payload has 1024 bytes. */
        cr_assert_eq(inject(1, net_address(2), &initial) > 0, id_bytes >= 8 && id_bytes <= 20,
                     "%u bytes", id_bytes);
    }
}

static bool deaf_after_retry(struct net *network, struct net_packet *packet)
{
    (void)network;
    return packet->to != 3 || (packet->bytes[0] & 0xb0) == 0xb0;
}

Test(quic, a_flood_of_handshakes_is_bounded_and_lets_a_peer_in)
{
    const struct octo_udp_address victim = net_address(1);

    create(3);
    net->passes = deaf_after_retry;
    net->nodes[1].passive = net->nodes[3].passive = true;
    net->nodes[1].config.unproven_max = 4;
    net_start(net, 1);
    net_start(net, 3);
    for (uint32_t i = 0; i < 120; i++) {
        quic_connection_dial(net->nodes[3].endpoint, &victim, QUIC_CONSENSUS)->node = 1;
        if (i == 20)
            net_start(net, 2);
        net_step(net);
        cr_assert_leq(net_counts(net, 1)->unproven, 4);
    }
    cr_assert(up(1, 2));
    cr_assert_eq(net->nodes[2].refusal.transport.refusal, OCTO_REFUSAL_NONE);
    cr_assert_gt(refusals(1, OCTO_REFUSAL_FLOOD), 50);
    cr_assert_gt(drops(1, OCTO_QUIC_DROP_FLOOD), 40);
}

/* The simulator relies on the sizes, and real connections on the bytes. */
Test(quic, the_same_random_bytes_give_the_same_sizes_but_other_keys)
{
    static struct net_packet first[256];
    uint32_t count = 0;

    for (uint32_t run = 0; run < 2; run++) {
        memcpy(first, tape, sizeof tape);
        count = taped;
        create(2);
        net->passes = record;
        start(CONNECT_NS);
    }
    cr_assert_eq(count, taped);
    for (uint32_t i = 0; i < count; i++)
        cr_assert_eq(first[i].size, tape[i].size);
    cr_assert_arr_neq(first[count - 1].bytes, tape[count - 1].bytes, tape[count - 1].size);
}
