/* This takes the steps of the strict phase, one after the other. */
#include "sim/octo/strict/strict.h"
#include "sim/octo/server/state.h"

#define SMALL_MESSAGE_BYTES 1024u /* This holds the entry of a usual command. */
#define SPACE_RETRIES       10u   /* This is NO_SPACE_RETRY_TIMES of kernel/wal/segments.c. */
#define SEGMENT_ROUND_TRIPS 8u    /* Two segments take up to 32 disk operations. */
#define ROUND_TRIP_DISK_OPS 4u    /* The leader and a follower each write and sync. */
#define TRANSFER_TIMEOUTS   2u /* A transfer is given up after one, and an election may follow. */
#define VOTERS_LEAST        3u /* With so many, a majority can do without any one node. */

static const struct step {
    enum counted_check check;
    strict_step *kernels, *servers; /* A host without a function cannot take the step. */
    bool own_machine;               /* Only the key-value store is sure to allow it. */
    bool rare;                      /* Most runs do not take it, so none relies on it. */
} STEPS[] = {
    {CHECK_STRICT_MEMBERS, kernel_repair, operator_repair, false, false},
    {CHECK_STRICT_SERVICE, strict_service, strict_service, false, false},
    {CHECK_STRICT_IDLE, strict_idle, strict_idle, false, false},
    {CHECK_STRICT_BACKUP, NULL, operator_strict_backup, true, false},
    {CHECK_STRICT_FAILOVER, strict_failover, strict_failover, false, false},
    {CHECK_STRICT_DIVERGENCE, NULL, digests_strict, true, false},
    {CHECK_STRICT_STEADY, NULL, strict_steady, false, false},
    {CHECK_STRICT_PILE, strict_pile, NULL, true, true},
};

#define STEP_COUNT (sizeof STEPS / sizeof *STEPS)

void strict_progress(struct octo_world *world)
{
    replicas_of(world)->strict.progress = world->now;
}

uint32_t strict_members(const struct octo_world *world)
{
    return replicas_of(world)->strict.members;
}

static uint32_t members_find(const struct octo_world *world)
{
    struct octo_members members;
    uint32_t hosts = 0;

    replica_members(world, replicas_leader(world), &members);
    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        if (replicas_of(world)->nodes[id].node != NULL && world->hosts[id].ready_seen &&
            octo_members_find(&members, replicas_of(world)->ids[id]) != 0)
            hosts |= 1u << id;
    }
    return hosts;
}

octo_node_id strict_pick(const struct octo_world *world, uint32_t hosts)
{
    const struct strict_phase *const phase = &replicas_of(world)->strict;

    octo_assert(hosts != 0);
    for (uint64_t skipped = octo_range(octo_mix(phase->bits + phase->step), host_count(hosts));
         skipped > 0; skipped--)
        hosts &= hosts - 1;
    return (octo_node_id)__builtin_ctz(hosts);
}

octo_time_ns strict_round_trip_ns(const struct octo_world *world)
{
    const struct octo_swarm *const swarm = &world->swarm;
    const struct octo_replicas *const replicas = replicas_of(world);
    const octo_time_ns turn_ns =
        replicas->server != NULL ? replicas->server->turn_ns : replicas->turn_ns;
    const octo_time_ns sending_ns = swarm->bandwidth_bytes != 0
                                        ? SMALL_MESSAGE_BYTES * OCTO_SECOND / swarm->bandwidth_bytes
                                        : 0;

    /* Each sync follows a write, and each of these steps ends in a turn. */
    return 2 * (swarm->latency_base_ns + swarm->latency_jitter_ns + turn_ns) +
           ROUND_TRIP_DISK_OPS * (swarm->disk_latency_ns + swarm->disk_jitter_ns + turn_ns) +
           sending_ns + replicas->apply_ns;
}

/* Returns when the faults have no more effect. Messages may still be late, and disks slow.
 *
 * A transfer that was asked for may be under way. The leader refuses requests meanwhile, and gives
 * up after an election timeout. Then the election may follow.
 *
 * A log asks a full disk for space only now and then, and has then to prepare its segments. */
static octo_time_ns faults_linger_until(const struct octo_world *world)
{
    const struct octo_replicas *const replicas = replicas_of(world);
    const octo_time_ns full = harmed_until(world, EVERY_NODE, HARM_DISK_FULL);
    octo_time_ns until = harmed_until(world, UINT32_MAX, HARM_LINK | HARM_PAUSE | HARM_DISK_SLOW);

    until = octo_max_u64(until, world->quiet_since);
    if (replicas->elections_asked != 0)
        until =
            deadline_of(world, 0, until, TRANSFER_TIMEOUTS * replicas->config.election_timeout_ns)
                .latest;
    if (full == 0)
        return until;
    const octo_time_ns pause = SPACE_RETRIES * replicas->config.disk_retry_ns;
    return octo_max_u64(until, deadline_of(world, 0, full, pause).latest +
                                   SEGMENT_ROUND_TRIPS * strict_round_trip_ns(world));
}

/* Returns false while the current step, or the rest before it, has to be waited for. */
static bool step_over(struct octo_world *world, char *why, size_t size)
{
    struct strict_phase *const phase = &replicas_of(world)->strict;
    const bool first = !phase->begun;

    if (first && (replicas_leader(world) == 0 || !world->engine->at_rest(world, why, size)))
        return false;
    if (phase->step == STEP_COUNT)
        return true;
    const struct step *const step = &STEPS[phase->step];
    strict_step *const take = replicas_of(world)->server != NULL ? step->servers : step->kernels;
    if (first)
        phase->members = members_find(world);
    phase->begun = true;
    const enum strict_result result =
        take != NULL ? take(world, first, why, size) : STRICT_NOT_JUDGED;
    if (take != NULL && !step->rare && world->swarm.founders >= VOTERS_LEAST &&
        (!step->own_machine || world->machine == &octo_machine_kv))
        check_relied_on(world, step->check);
    if (result != STRICT_WAITS)
        (result == STRICT_DONE ? case_judged : case_not_judged)(world, step->check);
    return result != STRICT_WAITS;
}

bool strict_look(struct octo_world *world)
{
    struct strict_phase *const phase = &replicas_of(world)->strict;
    char why[OCTO_WHY_BYTES / 2] = "there is no leader";

    if (!feature_on(world, FEATURE_STRICT))
        return true;
    if (phase->progress == 0)
        phase->progress = octo_max_u64(world->now, faults_linger_until(world));
    if (world->now < phase->progress)
        return false;
    while (step_over(world, why, sizeof why) && !world->over) {
        if (phase->step == STEP_COUNT)
            return true;
        phase->step++;
        phase->begun = false;
        strict_progress(world);
    }
    /* The rest after the last step counts for that step. */
    if (!world->over && world->now > phase->progress + world->swarm.heal_ns)
        check_overdue(world, STEPS[octo_min_u64(phase->step, STEP_COUNT - 1)].check,
                      OCTO_PROPERTY_LIVENESS, world->now - phase->progress, world->swarm.heal_ns,
                      "in the strict phase, %s", why);
    return false;
}
