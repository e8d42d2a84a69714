/* The end of a run: when faults stop, and whether the cluster recovers.
 *
 * Faults stop when every operation has ended and every scheduled kind has struck, or at the
 * drawing's end. Then all is healed, and the cluster has to come to rest: a leader, no operation
 * pending, every node ready with the same log applied. What takes longer than heal_ns without any
 * operation ending, or a node that is behind coming nearer, is a breach of liveness. That time
 * runs from when pauses and disk operations of before are over, and what boots spend on sectors
 * that cannot be read is not counted.
 */
#include <stdio.h>

#include "sim/octo/rpc.h"
#include "sim/octo/shipping.h"
#include "sim/world/vacuous.h"

#define LOOK_NS      (20 * OCTO_MS)
#define WINDOWS_MAX  120u /* every kind is forced within some 20, if it is possible at all */
#define SECTOR_TRIES 33u  /* until a boot gives one up: 32 there, one elsewhere */

/* Writes what keeps the cluster from being at rest, and returns false; or returns true. */
static bool at_rest(const struct octo_world *world, char *why, size_t size)
{
    const octo_node_id leader = host_leader(world);
    const uint32_t ended = clients_ended(world);
    struct octo_node_view first = {0};

    if (leader == 0) {
        (void)snprintf(why, size, "there is no leader");
        return false;
    }
    if (!clients_done(world)) {
        (void)snprintf(why, size, "%u of %u operations have ended, under leader n%u", ended,
                       world->options.operations, leader);
        return false;
    }
    if (world->quiet && !shipping_rests(world, why, size))
        return false;
    world->hosts[leader].release->look(world->hosts[leader].node, &first);
    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        const struct octo_host_node *host = &world->hosts[id];
        if (host_excused(world, id) || churn_outside(world, id))
            continue;
        if (!host->up || !host->ready_seen) {
            (void)snprintf(why, size, "n%u is %s", id,
                           host->halted ? "halted"
                           : host->up   ? "not ready"
                                        : "down");
            return false;
        }
        struct octo_node_view view;
        host->release->look(host->node, &view);
        if (view.due != 0 && view.clock >= view.due) {
            (void)snprintf(why, size, "n%u leads, and nothing comes of what fell due %llu ms ago",
                           id, (unsigned long long)((view.clock - view.due) / OCTO_MS));
            return false;
        }
        if (view.last != first.last || view.commit != first.last || view.applied != first.last ||
            view.term != first.term) {
            (void)snprintf(why, size,
                           "n%u is behind in term %llu: last %llu, commit %llu, applied %llu; the "
                           "leader n%u has %llu in term %llu",
                           id, (unsigned long long)view.term, (unsigned long long)view.last,
                           (unsigned long long)view.commit, (unsigned long long)view.applied,
                           leader, (unsigned long long)first.last, (unsigned long long)first.term);
            return false;
        }
    }
    return !world->quiet || rpc_at_rest(world, why, size);
}

/* Judges the end: nodes as octo_oracles_finish takes them. */
static bool end_judged(struct octo_world *world, const struct octo_node *const *nodes)
{
    const enum octo_sim_share share = world_share(world, OCTO_SHARE_ORACLES);
    const bool holds = octo_oracles_finish(world->oracles, world->events, nodes, &world->images);

    world_share(world, share);
    return holds;
}

static bool liveness_judged(const struct octo_world *world)
{
    return !world->options.unbounded &&
           (world->options.tuning.unjudged >> OCTO_PROPERTY_LIVENESS & 1) == 0;
}

/* The cluster did not come to rest, and liveness is no matter here: what clients were told and what
 * the disks hold is judged all the same, but for damage that knows no budget. */
static void judge_restless(struct octo_world *world)
{
    const struct octo_node *const nobody[OCTO_SIM_NODES_MAX + 1] = {0};

    if ((world->options.unbounded || end_judged(world, nobody)) && !plan_calm(world))
        (void)vacuous_judge_asked(world);
}

/* An election takes two rounds of messages and some writes within the time-out. Where there is no
 * time for them, that is why the cluster does not come to rest. */
static const char *too_slow(const struct octo_world *world)
{
    const struct octo_drawing *drawing = &world->drawing;
    const octo_time_ns message_ns = drawing->latency_base_ns + drawing->latency_jitter_ns;
    const octo_time_ns disk_ns = drawing->disk_latency_ns + drawing->disk_jitter_ns;

    if (4 * message_ns >= world->config.election_timeout_ns)
        return " (messages take too long for 'election-timeout': raise that)";
    return 4 * disk_ns >= world->config.election_timeout_ns
               ? " (disks are too slow for 'election-timeout': raise that)"
               : "";
}

static void restless(struct octo_world *world, const char *why, octo_time_ns since)
{
    const octo_time_ns calm_since = world->quiet ? world->quiet_since : world->lull.began;
    const struct octo_node *nodes[OCTO_SIM_NODES_MAX];
    char detail[OCTO_WHY_BYTES / 2];

    host_nodes(world, nodes);
    octo_nodes_say(world->oracles, nodes, detail, sizeof detail);
    if (liveness_judged(world))
        octo_oracles_break(world->oracles, OCTO_PROPERTY_LIVENESS, world->events,
                           "%s%s, %llu ms after faults stopped and %llu ms after the last "
                           "progress%s",
                           why, too_slow(world),
                           (unsigned long long)((world->now - calm_since) / OCTO_MS),
                           (unsigned long long)((world->now - since) / OCTO_MS), detail);
    else
        judge_restless(world);
}

void finish_stuck(struct octo_world *world, const char *why)
{
    world->over = true;
    if (liveness_judged(world))
        octo_oracles_break(world->oracles, OCTO_PROPERTY_LIVENESS, world->events, "%s", why);
    else
        judge_restless(world);
}

void finish_endless(struct octo_world *world)
{
    const bool clients_storm = 4 * clients_packets(world) > world->items;

    if (!clients_storm || world->now > clients_progress(world) + world->drawing.heal_ns) {
        finish_stuck(world, "the run does not end");
        return;
    }
    world->over = true;
    octo_oracles_undecided(world->oracles,
                           "operations end, but clients ask too often for a run to hold: fewer "
                           "operations, or a longer 'timeout', need less");
}

/* When a node that is behind last got on. One that was away for long, and is sent an entry at a
 * time, may take as long as it likes, as long as it comes nearer; the way has an end. */
static octo_time_ns caught_up_at(struct octo_world *world)
{
    struct octo_catching_up *up = &world->catching_up;
    uint64_t reached = 0;

    if (!clients_done(world))
        return 0;
    if (up->to == 0)
        up->to = octo_oracles_committed(world->oracles);
    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        struct octo_node_view view = {0};
        if (world->hosts[id].up)
            world->hosts[id].release->look(world->hosts[id].node, &view);
        reached += octo_min_u64(view.applied, up->to);
    }
    if (reached > up->reached) {
        up->reached = reached;
        up->at = world->now;
    }
    return up->at;
}

static uint64_t sectors_given_up(const struct octo_world *world)
{
    uint64_t marks[OCTO_MARK_COUNT];

    world_marks(world, marks);
    return marks[OCTO_MARK_SECTOR_UNREADABLE];
}

void finish_calm_begins(struct octo_world *world)
{
    struct octo_catching_up *up = &world->catching_up;

    *up = (struct octo_catching_up){.unreadable = sectors_given_up(world)};
    for (octo_node_id id = 1; id <= world->options.node_count; id++)
        up->disks_until = octo_max_u64(up->disks_until, world->hosts[id].disk_until);
}

/* What boots have spent on sectors that cannot be read, since it is calm: a long run leaves
 * hundreds. */
static octo_time_ns unreadable_ns(const struct octo_world *world)
{
    const struct octo_drawing *drawing = &world->drawing;
    const octo_time_ns try_ns =
        world->config.disk_retry_ns + drawing->disk_latency_ns + drawing->disk_jitter_ns;

    return (sectors_given_up(world) - world->catching_up.unreadable) * SECTOR_TRIES * try_ns;
}

/* Whether the cluster has come to rest, now that nothing ails it. What takes too long ends the run.
 */
static bool comes_to_rest(struct octo_world *world, octo_time_ns calm_since)
{
    const octo_time_ns progress = octo_max_u64(clients_progress(world), caught_up_at(world));
    const octo_time_ns late = octo_max_u64(host_late(world), world->catching_up.disks_until);
    const octo_time_ns since = octo_max_u64(octo_max_u64(calm_since, late), progress);
    const octo_time_ns due = since + world->drawing.heal_ns;
    char why[OCTO_WHY_BYTES / 2];

    if (at_rest(world, why, sizeof why))
        return true;
    if (world->now > due && world->now > due + unreadable_ns(world)) {
        world->over = true;
        restless(world, why, since);
    }
    return false;
}

/* Judges a cluster that has come to rest; returns how many nodes are excused, in *excuses. */
static bool rest_judged(struct octo_world *world, uint32_t *excuses)
{
    const struct octo_node *nodes[OCTO_SIM_NODES_MAX + 1] = {0};

    *excuses = 0;
    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        if (host_excused(world, id))
            (*excuses)++;
        else if (!churn_outside(world, id))
            nodes[id - 1] = world->hosts[id].node;
    }
    return end_judged(world, nodes);
}

static void look_quiet(struct octo_world *world)
{
    uint32_t excuses;

    if (!comes_to_rest(world, world->quiet_since))
        return;
    if (rest_judged(world, &excuses))
        (void)vacuous_judge(world);
    world->excuses[OCTO_EXCUSE_NODE_HALTED] += excuses;
    world->over = true;
}

static void look_lull(struct octo_world *world)
{
    uint32_t excuses;

    if (!comes_to_rest(world, world->lull.began))
        return;
    if (rest_judged(world, &excuses))
        lull_end(world);
    else
        world->over = true;
}

/* A kind that still has not struck is waited for, but not for ever; likewise what a scenario
 * requires. */
static bool faults_over(const struct octo_world *world)
{
    const octo_time_ns end = world->drawing.faults_end_ns;

    if (world->steps.left > 0 ||
        (clients_ended(world) < clients_allowed(world) && world->now < end))
        return false;
    if (world->now >= world->drawing.faults_to_ns)
        return true;
    if (!schedule_cycles_over(world)) /* half of what a run may take is for its end */
        return world->items > world->items_max / 2;
    if (world->now >= end + WINDOWS_MAX * world->drawing.window_ns)
        return true;
    if (schedule_missing(world) != OCTO_FAULT_COUNT)
        return false;
    return world->stage.drawn || !vacuous_required_missing(world); /* it may come in the stage */
}

static bool quiet_due(const struct octo_world *world)
{
    if (plan_calm(world))
        return world->now >= plan_quiet_ns(world);
    if (world->stage.begun)
        return clients_done(world) || world->stage.overdue;
    return !world->stage.drawn && faults_over(world);
}

static bool stage_due(const struct octo_world *world)
{
    if (!world->stage.drawn || world->stage.begun)
        return false;
    return plan_calm(world) ? world->now >= plan_stage_ns(world) : faults_over(world);
}

static void look_loud(struct octo_world *world)
{
    if (world->stage.begun)
        stage_judge(world);
    if (world->over)
        return;
    if (lull_due(world)) {
        lull_begin(world);
        return;
    }
    const bool quiet = quiet_due(world);
    if (!quiet && !stage_due(world))
        return;
    if (!world->stage.begun)
        vacuous_chances_count(world);
    if (quiet)
        schedule_end(world);
    else
        stage_begin(world);
}

void finish_look(struct octo_world *world)
{
    if (world->quiet)
        look_quiet(world);
    else if (world->lull.on)
        look_lull(world);
    else
        look_loud(world);
    if (!world->over)
        world_at(world, world->now + LOOK_NS, OCTO_ITEM_FINISH, 0, 0);
}
