/* A snapshot on request: the leader is asked how far the cluster is, then the node has to be there.
 */
#include "heap.h"
#include "server/admin/snapshots.h"

#include <criterion/criterion.h>

#define SELF 1u

static struct rig {
    struct octo_gateway *gateway;
    struct admin_snapshots snapshots;
    octo_time_ns now;
    octo_index leader_applied;
    uint32_t taken;
    void *asker;
    octo_index index; /* what the last answer was */
    const char *why;
    uint32_t answers;
} rig;

static bool on_send(void *context, octo_node_id to, const uint8_t *bytes, uint32_t size)
{
    (void)context, (void)to, (void)bytes, (void)size;
    return false;
}

static void on_fate(void *context, void *gateway_client, enum octo_fate fate, const uint8_t *result,
                    uint32_t size)
{
    (void)context;
    cr_assert(admin_snapshots_own(&rig.snapshots, gateway_client));
    admin_snapshot_located(gateway_client, fate, result, size);
}

static void on_query(void *context, const uint8_t *command, uint32_t size,
                     struct octo_buffer *result)
{
    (void)context;
    cr_assert(admin_snapshot_query(command, size, rig.leader_applied, result));
}

static void on_take(void *context)
{
    (void)context;
    rig.taken++;
}

static void on_done(void *context, void *asker, octo_index index, const char *why)
{
    (void)context;
    rig.asker = asker;
    rig.index = index;
    rig.why = why;
    rig.answers++;
}

static void setup(void)
{
    const struct octo_gateway_options options = {.node_id = SELF,
                                                 .seed = 1,
                                                 .clients_max = ADMIN_SNAPSHOTS_MAX,
                                                 .inbound_max = 16,
                                                 .inbound_bytes_max = 65536,
                                                 .command_bytes_max = 1024,
                                                 .result_bytes_max = 1024,
                                                 .timeout_ns = OCTO_SECOND,
                                                 .attempt_ns = 100 * OCTO_MS,
                                                 .session_idle_ns = OCTO_SECOND};
    const struct octo_gateway_host host = {
        .heap = TEST_HEAP, .send = on_send, .done = on_fate, .query = on_query};

    rig = (struct rig){.now = OCTO_SECOND};
    rig.gateway = octo_gateway_create(&options, &host);
    cr_assert_not_null(rig.gateway);
    rig.snapshots = (struct admin_snapshots){
        .gateway = rig.gateway, .patience_ns = 10 * OCTO_SECOND, .take = on_take, .done = on_done};
}

static void teardown(void)
{
    octo_gateway_free(rig.gateway);
}

TestSuite(server_snapshots, .init = setup, .fini = teardown);

/* The node leads, and has confirmed that. */
static void lead(octo_index applied)
{
    struct octo_event event;

    rig.leader_applied = applied;
    octo_gateway_leader(rig.gateway, rig.now, SELF);
    while (octo_gateway_event(rig.gateway, &event)) {
        const struct octo_effect answer = {.kind = OCTO_EFFECT_READ,
                                           .read = {.id = event.read.id, .index = applied}};
        cr_assert_eq(event.kind, OCTO_EVENT_READ);
        octo_gateway_effect(rig.gateway, rig.now, &answer);
    }
}

static void turn(enum octo_role role, octo_index applied, octo_index snapshot)
{
    const struct octo_node_view view = {.role = role, .applied = applied, .snapshot = snapshot};

    admin_snapshots_iteration(&rig.snapshots, rig.now, &view);
}

Test(server_snapshots, waits_for_what_the_leader_has_applied_and_for_the_disk)
{
    int asker;

    cr_assert(admin_snapshots_begin(&rig.snapshots, rig.now, &asker));
    turn(OCTO_ROLE_FOLLOWER, 90, 80);
    cr_assert_eq(rig.taken, 0, "nobody knows yet how far the cluster is");
    lead(100);
    turn(OCTO_ROLE_FOLLOWER, 99, 80);
    cr_assert_eq(rig.taken, 0);
    turn(OCTO_ROLE_FOLLOWER, 105, 80);
    turn(OCTO_ROLE_FOLLOWER, 106, 80);
    cr_assert_eq(rig.taken, 1);
    turn(OCTO_ROLE_FOLLOWER, 106, 99); /* one that was on its way already */
    cr_assert_eq(rig.answers, 0);
    rig.now += OCTO_SECOND;
    turn(OCTO_ROLE_FOLLOWER, 107, 99);
    cr_assert_eq(rig.taken, 1, "a long snapshot is not followed by a second one");
    rig.snapshots.asked = 0; /* the kernel has restarted, and has forgotten */
    rig.now += OCTO_SECOND;
    turn(OCTO_ROLE_FOLLOWER, 107, 99);
    cr_assert_eq(rig.taken, 2);
    turn(OCTO_ROLE_FOLLOWER, 108, 105);
    cr_assert_eq(rig.answers, 1);
    cr_assert_eq(rig.index, 105);
    cr_assert_eq(rig.asker, (void *)&asker);
}

Test(server_snapshots, says_why_there_is_none)
{
    int asker;

    cr_assert(admin_snapshots_begin(&rig.snapshots, rig.now, &asker));
    for (uint32_t i = 0; i < 200 && rig.answers == 0; i++) {
        rig.now += 10 * OCTO_MS;
        octo_gateway_tick(rig.gateway, rig.now);
        turn(OCTO_ROLE_FOLLOWER, 90, 80);
    }
    cr_assert_eq(rig.answers, 1);
    cr_assert_eq(rig.index, 0);
    cr_assert_not_null(strstr(rig.why, "no leader"));
    cr_assert(admin_snapshots_begin(&rig.snapshots, rig.now, &asker));
    lead(100);
    turn(OCTO_ROLE_HALTED, 100, 80);
    cr_assert_eq(rig.answers, 2);
    cr_assert_not_null(strstr(rig.why, "halted"));
}

Test(server_snapshots, has_space_for_some_and_forgets_who_is_gone)
{
    int askers[ADMIN_SNAPSHOTS_MAX + 1];

    for (uint32_t i = 0; i < ADMIN_SNAPSHOTS_MAX; i++)
        cr_assert(admin_snapshots_begin(&rig.snapshots, rig.now, &askers[i]));
    cr_assert_not(admin_snapshots_begin(&rig.snapshots, rig.now, &askers[ADMIN_SNAPSHOTS_MAX]));
    admin_snapshots_cancel(&rig.snapshots, rig.now, &askers[3]);
    cr_assert(admin_snapshots_begin(&rig.snapshots, rig.now, &askers[ADMIN_SNAPSHOTS_MAX]));
    lead(100);
    turn(OCTO_ROLE_LEADER, 100, 100);
    cr_assert_eq(rig.answers, ADMIN_SNAPSHOTS_MAX);
}

Test(server_snapshots, gives_up_on_a_full_disk)
{
    int asker;

    cr_assert(admin_snapshots_begin(&rig.snapshots, rig.now, &asker));
    lead(100);
    for (uint32_t i = 0; i < 3; i++) {
        turn(OCTO_ROLE_LEADER, 100, 80);
        cr_assert_eq(rig.answers, 0);
        admin_snapshots_failed(&rig.snapshots, OCTO_ERR_NO_SPACE);
    }
    turn(OCTO_ROLE_LEADER, 100, 80);
    cr_assert_eq(rig.answers, 1);
    cr_assert_not_null(strstr(rig.why, "no space"));

    cr_assert(admin_snapshots_begin(&rig.snapshots, rig.now, &asker));
    lead(100);
    for (octo_index applied = 90; applied < 95; applied++) { /* slow progress is no failure */
        turn(OCTO_ROLE_FOLLOWER, applied, 80);
        rig.now += 9 * OCTO_SECOND;
    }
    cr_assert_eq(rig.answers, 1);
    rig.now = admin_snapshots_deadline(&rig.snapshots);
    turn(OCTO_ROLE_FOLLOWER, 94, 80);
    cr_assert_eq(rig.answers, 2);
    cr_assert_not_null(strstr(rig.why, "does not catch up"));
}
