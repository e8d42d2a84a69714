/* The end of a run: when faults stop, and whether the cluster recovers.
 *
 * Faults stop when every operation has ended and every scheduled kind has occurred, or at the
 * configured end. Then everything is healed and the cluster has to come to rest: it has a leader,
 * no operation is pending, and the engine has nothing left to do. Liveness is violated if heal_ns
 * pass in which no operation ends and no node catches up. That time starts when earlier pauses and
 * disk operations are over.
 */
#include <stdio.h>

#include "sim/faults/exempt.h"
#include "sim/workload/clients.h"
#include "sim/world/vacuous.h"

#define LOOK_NS              (20 * OCTO_MS)
#define WINDOWS_MAX          120u /* any possible kind is forced within about 20 windows */
/* A scenario may require several procedures in a row, and faults delay each of them. */
#define REQUIRED_WINDOWS_MAX (4 * WINDOWS_MAX)
#define WINDOWS_PER_CRASH    4u /* that `crash_cycles` demands */

/* An election takes this many messages, and as many writes and syncs. */
#define ELECTION_STEPS 4u

/* Returns true if the cluster is at rest. Otherwise it writes the reason to `why`. */
static bool at_rest(const struct octo_world *world, char *why, size_t size)
{
    const octo_node_id leader = host_leader(world);

    if (world->swarm.timed_clients)
        return world->engine->at_rest(world, why, size);
    if (leader == 0 && world->engine->leader != NULL) {
        (void)snprintf(why, size, "there is no leader");
        return false;
    }
    if (!clients_done(world)) {
        (void)snprintf(why, size,
                       leader != 0 ? "%u of %u operations have ended, under leader " SAY_NODE
                                   : "%u of %u operations have ended",
                       clients_ended(world), world->options.operations, leader);
        return false;
    }
    return world->engine->at_rest(world, why, size);
}

static bool end_judged(struct octo_world *world, bool rests)
{
    const enum octo_sim_share share = world_share(world, OCTO_SHARE_ORACLES);
    const bool holds = world->engine->checks->check_end(world, rests);

    world_share(world, share);
    return holds;
}

static bool liveness_judged(const struct octo_world *world)
{
    return !world->options.unbounded &&
           (world->options.tuning.unjudged >> OCTO_PROPERTY_LIVENESS & 1) == 0;
}

/* The cluster did not come to rest, but this run does not check liveness. The clients' results and
 * the disks' contents are still checked, unless the run has no fault budget. */
static void judge_restless(struct octo_world *world)
{
    if ((world->options.unbounded || end_judged(world, false)) && !vacuous_is_exempt(world))
        (void)vacuous_judge_asked(world);
}

/* An election needs two rounds of messages and some writes within the timeout. If they do not fit,
 * that explains why the cluster does not come to rest. */
const char *finish_too_slow(const struct octo_world *world)
{
    const struct octo_swarm *swarm = &world->swarm;
    const octo_time_ns message_ns = swarm->latency_base_ns + swarm->latency_jitter_ns;
    const octo_time_ns disk_ns = swarm->disk_latency_ns + swarm->disk_jitter_ns;

    if (swarm->election_ns == 0)
        return NULL;
    if (ELECTION_STEPS * message_ns >= swarm->election_ns)
        return " (messages take too long for 'election-timeout': raise that)";
    return ELECTION_STEPS * disk_ns >= swarm->election_ns
               ? " (disks are too slow for 'election-timeout': raise that)"
               : NULL;
}

void finish_stuck(struct octo_world *world, const char *why)
{
    world->over = true;
    if (liveness_judged(world))
        world_break(world, OCTO_PROPERTY_LIVENESS, "%s", why);
    else
        judge_restless(world);
}

void finish_endless(struct octo_world *world)
{
    const bool clients_storm = 4 * world->clients->packets_sent > world->items;

    if (!clients_storm || world->now > clients_progress(world) + world->swarm.heal_ns) {
        char why[OCTO_WHY_BYTES];
        stall_endless(world, why, sizeof why);
        finish_stuck(world, why);
        return;
    }
    world->over = true;
    world->engine->checks->undecided(
        world, "operations end, but clients ask too often for a run to hold: fewer "
               "operations, or a longer 'timeout', need less");
}

/* Returns when a lagging node last made progress. It may take as long as it needs to catch up,
 * provided that it keeps making progress. */
static octo_time_ns caught_up_at(struct octo_world *world)
{
    const struct octo_engine_checks *checks = world->engine->checks;
    struct octo_catching_up *up = &world->catching_up;

    if (!clients_done(world) || checks->progress == NULL)
        return 0;
    const uint64_t reached = checks->progress(world);
    if (reached > up->reached) {
        up->reached = reached;
        up->at = world->now;
    }
    return up->at;
}

void finish_faults_end(struct octo_world *world)
{
    struct octo_catching_up *up = &world->catching_up;

    *up = (struct octo_catching_up){0};
    if (world->engine->checks->healing_began != NULL)
        world->engine->checks->healing_began(world);
    for (octo_node_id id = 1; id <= world->options.node_count; id++)
        up->disks_until = octo_max_u64(up->disks_until, world->hosts[id].disk_until);
}

static octo_time_ns grace_ns(const struct octo_world *world)
{
    return world->engine->checks->grace_ns != NULL ? world->engine->checks->grace_ns(world) : 0;
}

/* Returns whether the cluster has come to rest, now that faults have stopped. If that takes too
 * long, it may end the run. */
static bool comes_to_rest(struct octo_world *world, octo_time_ns faults_off_since)
{
    const octo_time_ns progress = octo_max_u64(clients_progress(world), caught_up_at(world));
    const octo_time_ns late = octo_max_u64(host_late(world), world->catching_up.disks_until);
    const octo_time_ns since = octo_max_u64(octo_max_u64(faults_off_since, late), progress);
    char why[OCTO_WHY_BYTES / 2];

    if (at_rest(world, why, sizeof why))
        return true;
    const octo_time_ns bound = world->swarm.heal_ns + grace_ns(world);
    if (world->now <= since + bound)
        return false;
    if (liveness_judged(world)) {
        stall_report(world, why, since, bound);
        return false;
    }
    world->over = true;
    judge_restless(world);
    return false;
}

static void run_end(struct octo_world *world)
{
    const uint32_t members = world->availability.health.quorums.members; /* 0 if none is known */

    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        const bool excused = host_excused(world, id);
        world->excuses[OCTO_EXCUSE_NODE_HALTED] += excused;
        if ((world->hosts[id].held && !excused) || (members != 0 && (members >> id & 1) == 0))
            continue;
        (excused ? case_exempted : case_judged)(world, CHECK_RECOVERY);
        if (liveness_judged(world))
            check_relied_on(world, CHECK_RECOVERY);
    }
    world->over = true;
}

static void look_strict(struct octo_world *world)
{
    if (!world->engine->checks->strict(world))
        return;
    if (world->events != world->before_strict->events)
        (void)end_judged(world, true);
    run_end(world);
}

static void look_quiet(struct octo_world *world)
{
    if (!comes_to_rest(world, world->quiet_since))
        return;
    if (!end_judged(world, true) || !vacuous_judge(world) ||
        world->engine->checks->strict == NULL) {
        run_end(world);
        return;
    }
    octo_world_result(world, world->before_strict);
    world->strict = true;
    look_strict(world);
}

static void look_fault_free(struct octo_world *world)
{
    if (!comes_to_rest(world, world->fault_free.began))
        return;
    if (end_judged(world, true))
        fault_free_end(world);
    else
        world->over = true;
}

/* Each window now has a crash, unless no node may crash. A node may be down for many windows, so
 * the run also goes on while it has half of its items. */
static bool cycles_given_up(const struct octo_world *world, octo_time_ns waits_from)
{
    const uint64_t crashes = (uint64_t)world->options.crash_cycles * world->options.node_count;
    const uint64_t windows = WINDOWS_MAX + crashes * WINDOWS_PER_CRASH;

    return world->now >= waits_from + windows * world->swarm.window_ns &&
           world->items > world->items_max / 2;
}

/* Returns true if the faults may end. The run waits a limited time for kinds that have not
 * occurred, and for the scenario's requirements. That wait begins after the fault-free interval,
 * which lasts as long as the operator's procedures do. */
static bool faults_over(const struct octo_world *world)
{
    const octo_time_ns end = world->swarm.faults_end_ns;
    const octo_time_ns waits_from = octo_max_u64(end, world->fault_free.ended);

    if (world->swarm.timed_clients)
        return world->now >= end;
    if (world->steps.left > 0 ||
        (clients_ended(world) < clients_allowed(world) && world->now < end))
        return false;
    if (world->now >= world->swarm.faults_to_ns)
        return true;
    if (!schedule_cycles_over(world))
        return cycles_given_up(world, waits_from);
    if (world->now >= waits_from + WINDOWS_MAX * world->swarm.window_ns)
        return world->now >= waits_from + REQUIRED_WINDOWS_MAX * world->swarm.window_ns ||
               world->items > world->items_max / 2 || world->permanent.drawn ||
               !vacuous_required_missing(world);
    if (schedule_missing(world) != OCTO_FAULT_COUNT)
        return false;
    if (world->permanent.drawn) /* Missing requirements may be met in the permanent-fault phase. */
        return true;
    return !vacuous_required_missing(world) &&
           (world->engine->unmet == NULL || world->engine->unmet(world) == NULL);
}

static bool quiet_due(const struct octo_world *world)
{
    if (plan_calm(world))
        return world->now >= plan_quiet_ns(world);
    if (world->permanent.begun)
        return (!world->swarm.timed_clients && clients_done(world) && !doubts_keep_faults(world)) ||
               permanent_overdue(world);
    return !world->permanent.drawn && faults_over(world);
}

static bool permanent_due(const struct octo_world *world)
{
    if (!world->permanent.drawn || world->permanent.begun)
        return false;
    return plan_calm(world) ? world->now >= plan_permanent_ns(world) : faults_over(world);
}

static void look_loud(struct octo_world *world)
{
    if (fault_free_due(world)) {
        fault_free_begin(world);
        return;
    }
    const bool quiet = quiet_due(world);
    if (!quiet && !permanent_due(world))
        return;
    if (quiet && world->permanent.begun)
        doubts_faults_end(world);
    if (quiet)
        schedule_end(world);
    else
        permanent_begin(world);
}

/* Returns the interval of the periodic check. Only the availability check needs a short one. */
static octo_time_ns look_ns(const struct octo_world *world)
{
    return world->engine->checks->survey != NULL || world->swarm.election_ns == 0
               ? LOOK_NS
               : world->swarm.election_ns / 4;
}

void finish_look(struct octo_world *world)
{
    harms_look(world, world->now + look_ns(world));
    availability_look(world);
    if (world->over)
        return;
    if (world->strict)
        look_strict(world);
    else if (world->quiet)
        look_quiet(world);
    else if (world->fault_free.on)
        look_fault_free(world);
    else
        look_loud(world);
    vacuous_chances_follow(world);
    if (!world->over)
        world_at(world, world->now + look_ns(world), OCTO_ITEM_FINISH, 0, 0);
}
