/* Two processes with one key. Endpoint 3 is a second process of node 2, which nobody dials. */
#include "server/transport/config.h"
#include "server/transport/endpoint.h"
#include "transport_rig.h"

#define CLONE 3u

static struct rig *pair(bool one_source)
{
    struct rig *const rig = rig_make(3, 256);

    rig->one_source = one_source;
    for (octo_node_id id = 1; id <= CLONE; id++)
        rig->configs[id].peer_count = 2;
    rig->configs[CLONE].node_id = 2;
    memcpy(rig->configs[CLONE].secret, rig->secrets[2], OCTO_KEY_BYTES);
    rig_start(rig, 1);
    return rig;
}

static void start(struct rig *rig, octo_node_id id, octo_time_ns time)
{
    rig_start(rig, id);
    rig_pass(rig, time);
}

static bool connected(const struct rig *rig, octo_node_id id)
{
    return noise->up(rig->endpoints[id], 1, OCTO_LANE_KERNEL) &&
           noise->up(rig->endpoints[id], 1, OCTO_LANE_BULK);
}

/* Node 1 is not told, and what it writes is lost. */
static void power_off(struct rig *rig, octo_node_id id)
{
    rig->endpoints[id] = NULL;
    for (uint32_t i = 0; i < RIG_WIRES; i++) {
        for (int side = 0; side < 2; side++) {
            if (rig->wires[i].ends[side].node == id)
                rig->wires[i].ends[side].node = 0;
        }
    }
}

static void assert_clone_named(const struct rig *rig)
{
    cr_assert(connected(rig, 2));
    cr_assert(!noise->up(rig->endpoints[CLONE], 1, OCTO_LANE_KERNEL));
    cr_assert_eq(rig->last_refusal[1].refusal, OCTO_REFUSAL_IDENTITY);
    cr_assert_eq(rig->last_refusal[1].node, 2);
    cr_assert((rig->last_refusal[1].detail & TRANSPORT_PEER_IS_DUPLICATE) != 0);
    cr_assert_eq(rig->last_refusal[CLONE].detail, TRANSPORT_SELF_IS_DUPLICATE);
    cr_assert_eq(rig->refused[2], 0);
}

Test(transport_duplicates, a_live_connection_stays)
{
    for (int one_source = 0; one_source < 2; one_source++) {
        struct rig *const rig = pair(one_source);
        start(rig, 2, 3 * OCTO_SECOND);
        rig_start(rig, CLONE);
        transport_listens_at(rig->endpoints[CLONE], "0.0.0.0", one_source ? 7002 : 0);
        rig_pass(rig, 30 * OCTO_SECOND);
        assert_clone_named(rig);
        cr_assert_eq((uint16_t)rig->last_refusal[1].detail, one_source ? 7002 : 0);
        cr_assert_eq(rig->down[2], 0);
        cr_assert_eq(rig->up[CLONE], 0);
        rig_free(rig);
    }
}

Test(transport_duplicates, the_process_at_the_address_wins_although_it_comes_second)
{
    struct rig *const rig = pair(false);

    start(rig, CLONE, 3 * OCTO_SECOND);
    cr_assert(connected(rig, CLONE));
    start(rig, 2, 2 * OCTO_SECOND);
    cr_assert(connected(rig, 2));
    rig_pass(rig, 30 * OCTO_SECOND);
    assert_clone_named(rig);
    cr_assert_eq(rig->down[2], 0);
    rig_free(rig);
}

Test(transport_duplicates, a_clone_that_looks_like_a_restart_gets_in_only_once)
{
    struct rig *const rig = pair(true);

    start(rig, 2, 3 * OCTO_SECOND);
    start(rig, CLONE, 30 * OCTO_SECOND);
    assert_clone_named(rig);
    cr_assert_leq(rig->down[2], 1);
    rig_free(rig);
}

Test(transport_duplicates, a_restart_after_a_power_loss_is_no_duplicate)
{
    for (octo_node_id place = 2; place <= CLONE; place++) {
        struct rig *const rig = pair(false);
        start(rig, 2, 3 * OCTO_SECOND);
        power_off(rig, 2);
        rig->configs[place].random[0] ^= 1;
        start(rig, place, place == 2 ? 0 : 3 * OCTO_SECOND); /* Elsewhere, it has to wait. */
        cr_assert(connected(rig, place));
        cr_assert_eq(rig->refused[place], 0);
        cr_assert_eq(rig_counts(rig, 1)->refusals[OCTO_REFUSAL_IDENTITY], 0);
        rig_free(rig);
    }
}

/* Releases up to 0.3.0 send no incarnation. Each side of a handshake has to notice that. */
Test(transport_duplicates, a_peer_without_an_incarnation_is_refused)
{
    struct rig *const rig = pair(false);

    rig_start(rig, 2);
    rig->endpoints[2]->process.incarnation = 0;
    rig_pass(rig, 3 * OCTO_SECOND);
    cr_assert_eq(rig->up[1] + rig->up[2], 0);
    cr_assert_eq(rig->last_refusal[1].refusal, OCTO_REFUSAL_VERSION);
    cr_assert_eq(rig->last_refusal[1].detail, TRANSPORT_PEER_MAY_BE_OLD);
    rig_free(rig);
}
