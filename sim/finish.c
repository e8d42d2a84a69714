/* The end of a run: when faults stop, whether the cluster recovers, and whether the run did
 * anything.
 *
 * Faults stop when every operation has ended and every scheduled kind has struck, or at the
 * drawing's end. Then all is healed, and the cluster has to come to rest: a leader, no operation
 * pending, every node ready with the same log applied. What takes longer than heal_ns without any
 * operation ending, or a node that is behind coming nearer, is a breach of liveness.
 */
#include <stdio.h>

#include "sim/guard.h"
#include "sim/rpc.h"
#include "sim/shipping.h"

#define LOOK_NS           (20 * OCTO_MS)
#define EXPECTED_AT_LEAST 40u  /* strikes: that none comes then has a chance of one in 10^17 */
#define WINDOWS_MAX       120u /* every kind is forced within some 20, if it is possible at all */
#define SECTOR_TRIES      33u  /* until a boot gives one up: 32 there, one elsewhere */

/* ---- Non-vacuous -------------------------------------------------------------------------------
 */

/* What could have struck, while faults lasted. */
static struct octo_simdisk_stats disk_work(const struct octo_world *world)
{
    struct octo_simdisk_stats sum = {0};
    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        const struct octo_simdisk_stats *stats = octo_simdisk_stats(world->hosts[id].disk);
        sum.reads += stats->reads;
        sum.writes += stats->writes;
        sum.syncs += stats->syncs;
        sum.sectors_kept += stats->sectors_kept;
        sum.sectors_torn += stats->sectors_torn;
    }
    return sum;
}

static void chances_count(struct octo_world *world)
{
    const struct octo_simdisk_stats work = disk_work(world);
    world->schedule.chances = (struct octo_chances){
        .messages = world->deliveries,
        .reads = work.reads,
        .writes = work.writes,
        .syncs = work.syncs,
        /* Not stats.sectors_lost: what a failed sync left behind is lost without being asked. */
        .sectors =
            work.sectors_kept + work.sectors_torn + world->faults[OCTO_FAULT_DISK_SECTOR_LOST],
    };
}

/* A kind with a rate that should have struck many times, and never did; COUNT if there is none. */
static enum octo_fault rate_missing(const struct octo_world *world)
{
    const struct octo_drawing *drawing = &world->drawing;
    const struct octo_chances *chances = &world->schedule.chances;
    const uint64_t operations = chances->reads + chances->writes + chances->syncs;
    const struct {
        enum octo_fault fault;
        uint64_t chances;
        uint32_t ppm;
    } rates[] = {
        {OCTO_FAULT_MESSAGE_LOST, chances->messages, drawing->loss_ppm},
        {OCTO_FAULT_MESSAGE_DUPLICATED, chances->messages, drawing->duplicate_ppm},
        {OCTO_FAULT_MESSAGE_DELAYED, chances->messages, drawing->delay_ppm},
        {OCTO_FAULT_MESSAGE_CORRUPTED, chances->messages, drawing->corrupt_ppm},
        {OCTO_FAULT_DISK_READ_ERROR, chances->reads, drawing->disk_ppm[OCTO_CHANCE_READ_ERROR]},
        {OCTO_FAULT_DISK_WRITE_ERROR, chances->writes, drawing->disk_ppm[OCTO_CHANCE_WRITE_ERROR]},
        {OCTO_FAULT_DISK_SYNC_ERROR, chances->syncs, drawing->disk_ppm[OCTO_CHANCE_SYNC_ERROR]},
        {OCTO_FAULT_DISK_STALL, operations, drawing->disk_stall_ppm},
        {OCTO_FAULT_CRASH_AT_IO, operations, drawing->crash_at_io_ppm},
        {OCTO_FAULT_DISK_SECTOR_LOST, chances->sectors, 500000},
        {OCTO_FAULT_DISK_SECTOR_TORN, chances->sectors, 250000},
    };

    for (uint32_t i = 0; i < sizeof rates / sizeof rates[0]; i++) {
        const enum octo_fault fault = rates[i].fault;
        if (drawing->on[fault] && world->faults[fault] == 0 &&
            rates[i].chances * rates[i].ppm >= EXPECTED_AT_LEAST * 1000000ull)
            return fault;
    }
    return OCTO_FAULT_COUNT;
}

/* Kinds that strike by construction: the schedule's, the clocks' at every boot, the clients' half
 * way. */
static enum octo_fault certain_missing(const struct octo_world *world)
{
    static const uint8_t clocks[] = {OCTO_FAULT_CLOCK_OFFSET, OCTO_FAULT_CLOCK_DRIFT};
    static const uint8_t clients[] = {OCTO_FAULT_CLIENT_CRASH, OCTO_FAULT_CLIENT_DUPLICATE};
    const bool half_way = clients_begun_loud(world) > clients_force_from(world);

    for (uint32_t i = 0; i < sizeof clocks; i++) {
        if (world->drawing.on[clocks[i]] && world->faults[clocks[i]] == 0)
            return (enum octo_fault)clocks[i];
    }
    for (uint32_t i = 0; i < sizeof clients && half_way; i++) {
        if (world->drawing.on[clients[i]] && world->faults[clients[i]] == 0)
            return (enum octo_fault)clients[i];
    }
    return schedule_missing(world);
}

/* What a scenario requires and the run does not show: its name and the counts. */
struct shortfall {
    const char *name;
    uint64_t required, count;
};

/* What it says of one kind of event, or mark. most: + 1; 0: any. */
struct required {
    const char *name;
    uint64_t least, most, count;
};

static struct required required_at(const struct octo_world *world,
                                   const struct octo_sim_result *result, uint32_t at)
{
    const struct octo_sim_tuning *tuning = &world->options.tuning;

    if (at < OCTO_FAULT_COUNT)
        return (struct required){octo_fault_text((enum octo_fault)at), tuning->required_faults[at],
                                 tuning->most_faults[at], world->faults[at]};
    const uint32_t mark = at - OCTO_FAULT_COUNT;
    if (mark < OCTO_MARK_COUNT)
        return (struct required){octo_mark_text((enum octo_mark)mark), tuning->required_marks[mark],
                                 tuning->most_marks[mark], result->marks[mark]};
    const uint32_t own = mark - OCTO_MARK_COUNT;
    return (struct required){octo_own_mark_text(own), tuning->required_own[own],
                             tuning->most_own[own], result->own_marks[own]};
}

#define REQUIRED_COUNT (OCTO_FAULT_COUNT + OCTO_MARK_COUNT + OCTO_OWN_MARKS_MAX)

/* False: nothing is missing, or came about more often than the scenario allows. */
static bool required_judge(const struct octo_world *world, bool exceeded, struct shortfall *found)
{
    struct octo_sim_result result;

    world_marks(world, result.marks);
    memset(result.own_marks, 0, sizeof result.own_marks);
    guard_marks(world, result.own_marks);
    for (uint32_t i = 0; i < REQUIRED_COUNT; i++) {
        const struct required required = required_at(world, &result, i);
        const uint64_t limit = exceeded ? required.most - 1 : required.least;
        *found = (struct shortfall){required.name, limit, required.count};
        if (exceeded ? required.most != 0 && required.count > limit : required.count < limit)
            return true;
    }
    return false;
}

/* A kind that a scenario turned on, and a cluster of this size cannot suffer; COUNT: none. */
static enum octo_fault tuned_impossible(const struct octo_world *world)
{
    for (uint32_t i = 0; i < OCTO_FAULT_COUNT; i++) {
        if (world->options.tuning.kinds[i] == OCTO_SIM_KIND_ON && !world->drawing.on[i])
            return (enum octo_fault)i;
    }
    return OCTO_FAULT_COUNT;
}

/* What the scenario asked for; true if it did not ask. */
static bool did_as_asked(struct octo_world *world)
{
    const enum octo_fault impossible = tuned_impossible(world);
    const char *idle = tuning_idle(&world->options, world->drawing.on);
    struct shortfall missing;

    if (impossible != OCTO_FAULT_COUNT)
        octo_oracles_break(world->oracles, OCTO_PROPERTY_NON_VACUOUS, world->events,
                           "the scenario turns %s on, which %u nodes cannot suffer",
                           octo_fault_text(impossible), world->options.node_count);
    else if (idle != NULL)
        octo_oracles_break(world->oracles, OCTO_PROPERTY_NON_VACUOUS, world->events,
                           "the scenario sets '%s', but no kind of fault is on that it could be "
                           "of: turn one on under 'faults'",
                           idle);
    else if (world->steps.missed != 0)
        octo_oracles_break(world->oracles, OCTO_PROPERTY_NON_VACUOUS, world->events,
                           "the step at %llu ms found nobody: no leader was there in time, or no "
                           "such node",
                           (unsigned long long)(world->steps.missed / OCTO_MS));
    else if (world->options.tuning.values[OCTO_TUNE_SHIPMENTS] > 0 && world->shipping == NULL)
        octo_oracles_break(world->oracles, OCTO_PROPERTY_NON_VACUOUS, world->events,
                           "the scenario wants shipments, and there is one node");
    else if (tuning_has(&world->options.tuning, OCTO_TUNE_LULL) && !world->lull.over)
        octo_oracles_break(world->oracles, OCTO_PROPERTY_NON_VACUOUS, world->events,
                           "the scenario wants a lull, and there was none: liveness is not judged, "
                           "or there is one operation");
    else if (!schedule_cycles_over(world))
        octo_oracles_break(world->oracles, OCTO_PROPERTY_NON_VACUOUS, world->events,
                           "the faults ended before every node had crashed %u times",
                           world->options.crash_cycles);
    else if (required_judge(world, false, &missing))
        octo_oracles_break(world->oracles, OCTO_PROPERTY_NON_VACUOUS, world->events,
                           "the scenario requires %s; it wants %llu, and there were %llu",
                           missing.name, (unsigned long long)missing.required,
                           (unsigned long long)missing.count);
    else if (required_judge(world, true, &missing))
        octo_oracles_break(world->oracles, OCTO_PROPERTY_NON_VACUOUS, world->events,
                           "the scenario allows %s %llu times, and there were %llu", missing.name,
                           (unsigned long long)missing.required, (unsigned long long)missing.count);
    else if (tuning_has(&world->options.tuning, OCTO_TUNE_ANSWERED_WITHIN) &&
             clients_slowest(world) > world->options.tuning.values[OCTO_TUNE_ANSWERED_WITHIN])
        octo_oracles_break(
            world->oracles, OCTO_PROPERTY_NON_VACUOUS, world->events,
            "the scenario wants operations answered within %llu ms, and one took "
            "%llu ms",
            (unsigned long long)(world->options.tuning.values[OCTO_TUNE_ANSWERED_WITHIN] / OCTO_MS),
            (unsigned long long)(clients_slowest(world) / OCTO_MS));
    else
        return true;
    return false;
}

/* Where nothing fails, a leader leads until it is restarted, or is to hand over. */
static bool leaders_changed(const struct octo_world *world)
{
    uint64_t faults = 0;

    for (uint32_t i = 0; i < OCTO_FAULT_COUNT; i++)
        faults += world->faults[i] + world->drawing.on[i];
    return faults == 0 && world->options.tuning.set == 0 &&
           world->elections > 1 + world->restarts + world->lead_asks;
}

static bool did_something(struct octo_world *world)
{
    uint32_t acked = 0;
    uint32_t failed = 0;
    uint32_t unknown = 0;
    clients_count(world, &acked, &failed, &unknown);
    uint32_t reads_answered = 0;
    const uint64_t reads_expected = clients_reads(world, &reads_answered);
    enum octo_fault missing = certain_missing(world);
    if (missing == OCTO_FAULT_COUNT)
        missing = rate_missing(world);

    if (world->elections == 0)
        octo_oracles_break(world->oracles, OCTO_PROPERTY_NON_VACUOUS, world->events,
                           "no leader was ever elected");
    else if (leaders_changed(world))
        octo_oracles_break(world->oracles, OCTO_PROPERTY_BOUNDED, world->events,
                           "nothing failed, and %u leaders were elected, with %u restarts of nodes",
                           world->elections, world->restarts);
    else if (acked == 0 && (unknown == 0 || world->options.operations > world->config.sessions_max))
        octo_oracles_break(world->oracles, OCTO_PROPERTY_NON_VACUOUS, world->events,
                           "no operation was ever acknowledged");
    else if (reads_expected >= EXPECTED_AT_LEAST && reads_answered == 0)
        octo_oracles_break(world->oracles, OCTO_PROPERTY_NON_VACUOUS, world->events,
                           "reads by read index are on in this drawing, but none was answered");
    else if (missing != OCTO_FAULT_COUNT)
        octo_oracles_break(world->oracles, OCTO_PROPERTY_NON_VACUOUS, world->events,
                           "the fault %s is on in this drawing, but never struck",
                           octo_fault_text(missing));
    else if (rpc_vacuous(world))
        octo_oracles_break(world->oracles, OCTO_PROPERTY_NON_VACUOUS, world->events,
                           "no node's request was ever answered by another node");
    else if (stage_vacuous(world))
        octo_oracles_break(world->oracles, OCTO_PROPERTY_NON_VACUOUS, world->events,
                           "no operation has ended between %s and the quiet tail",
                           octo_fault_text(world->stage.fault));
    else
        return did_as_asked(world);
    return false;
}

/* The marks that the plan says its run hits. */
static bool marks_hit(struct octo_world *world)
{
    uint64_t marks[OCTO_MARK_COUNT];

    world_marks(world, marks);
    for (uint32_t i = 0; i < OCTO_MARK_COUNT; i++) {
        if (marks[i] != 0 || !plan_wants(world, (enum octo_mark)i))
            continue;
        octo_oracles_break(world->oracles, OCTO_PROPERTY_NON_VACUOUS, world->events,
                           "the plan is stale: its run does not hit the mark %s any more",
                           octo_mark_text((enum octo_mark)i));
        return false;
    }
    return true;
}

/* ---- Liveness ----------------------------------------------------------------------------------
 */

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
        (void)did_as_asked(world);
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
        (void)(marks_hit(world) && (plan_calm(world) || did_something(world)));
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
    struct shortfall missing;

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
    return world->stage.drawn ||
           !required_judge(world, false, &missing); /* it may come in the stage */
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
        chances_count(world);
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
