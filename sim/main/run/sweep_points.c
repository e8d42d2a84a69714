/* The points of a sweep, and the trials of each.
 *
 * The power fails just before an operation. That leaves the same files as a power loss just after
 * the previous operation, and the program has promised at least as much by then.
 *
 * The same run lists the points at which an operation can fail, or its node be killed. Each gets
 * every such fault that the scenario enables. One crash leads into a recovery, whose first points
 * are tried in the same ways. */
#include "sim/main/run/sweep_state.h"

#include "sim/files/volume.h"
#include "sim/scenario/programs.h"

#define RECOVERY_POINTS 64u
#define AFTER_ERROR_NS  (OCTO_MS / 5) /* A power loss interrupts the handling of an error. */
#define DOWN_NS         (100 * OCTO_MS)

static void line_add(struct octo_plan *plan, const struct octo_plan_line *line)
{
    const bool added = octo_plan_add(plan, line);

    octo_assert(added);
}

void sweep_plan_begin(struct sweep *sweep, const struct octo_plan_line *crash)
{
    sweep->plan.count = 0;
    if (crash != NULL)
        line_add(&sweep->plan, crash);
    sweep->prefix = sweep->plan.count;
}

/* ---- What the file system asks --------------------------------------------------------------- */

static bool is_wanted(const struct sweep *sweep, const struct octo_key *key)
{
    if (sweep->prefix == 0)
        return true;
    const struct octo_key *const crash = &sweep->plan.lines[0].key;
    return key->actor == crash->actor && key->incarnation == crash->incarnation + 1 &&
           sweep->points[1].count < RECOVERY_POINTS;
}

static void site_seen(void *context, octo_time_ns now, const struct octo_key *key, uint32_t faults)
{
    struct sweep *const sweep = context;
    struct octo_plan_line line = {.key = *key, .at_ns = now, .readable = true};

    if ((faults & sweep->faults) == 0 || !is_wanted(sweep, key))
        return;
    line.bits = faults & sweep->faults;
    line_add(&sweep->points[sweep->prefix], &line);
}

/* A point after an acknowledgement is needed only if no operation follows it on its node. */
static void point_seen(void *context, octo_time_ns now, const struct octo_key *key,
                       uint32_t outcomes)
{
    struct sweep *const sweep = context;
    struct octo_plan *const points = &sweep->points[sweep->prefix];
    struct octo_plan_line line = {.key = *key, .at_ns = now, .readable = true};
    uint32_t last = points->count;

    (void)outcomes;
    if (key->purpose != OCTO_DECIDE_CRASH_AT_IO || !sweep->cuts_power || !is_wanted(sweep, key))
        return;
    if (key->detail != FS_DETAIL_ACK)
        plan_line_set(&line, VALUE_HOW, 0);
    plan_line_set(&line, VALUE_DOWN, DOWN_NS);
    while (last > 0 && (points->lines[last - 1].key.actor != key->actor ||
                        points->lines[last - 1].key.purpose != key->purpose))
        last--;
    if (last > 0 && points->lines[last - 1].key.detail == FS_DETAIL_ACK)
        points->lines[last - 1] = line;
    else
        line_add(points, &line);
}

static void change_seen(void *context, octo_time_ns now, const struct octo_key *key,
                        uint32_t outcomes)
{
    struct trial *const trial = context;
    struct changes *const changes = &trial->changes;

    (void)now;
    if (key->purpose != OCTO_DECIDE_FILE_KEPT || key->actor != trial->point.actor ||
        key->incarnation != trial->point.incarnation)
        return;
    if (changes->count == 0)
        changes->newest_outcomes = outcomes;
    if (changes->count < SINGLES_MAX)
        changes->keys[changes->count] = *key;
    changes->count++;
}

struct run_survey sweep_listing(struct sweep *sweep)
{
    return (struct run_survey){.context = sweep, .asked = point_seen, .may_fail = site_seen};
}

struct run_survey sweep_trial_survey(struct sweep *sweep)
{
    sweep->trial = (struct trial){.point = sweep->plan.lines[sweep->prefix].key};
    return (struct run_survey){
        .context = &sweep->trial, .context_bytes = sizeof sweep->trial, .asked = change_seen};
}

/* ---- Trials ---------------------------------------------------------------------------------- */

/* Runs the current point. One change has `outcome`, unless it is NULL, and the others are all kept
 * or all lost. */
static void state_try(struct sweep *sweep, bool others_kept, const struct octo_key *change,
                      enum fs_outcome outcome)
{
    const struct octo_key *const point = &sweep->plan.lines[sweep->prefix].key;
    const struct octo_plan_line others = {.key = {.purpose = OCTO_DECIDE_FILE_KEPT,
                                                  .detail = FS_DETAIL_OTHERS,
                                                  .actor = point->actor,
                                                  .incarnation = point->incarnation},
                                          .readable = true};

    sweep->plan.count = sweep->prefix + 1;
    if (others_kept)
        line_add(&sweep->plan, &others);
    if (change != NULL) {
        struct octo_plan_line line = {.key = *change, .readable = true};
        if (outcome == FS_LOST)
            line.key.purpose = OCTO_DECIDE_FILE_LOST;
        else
            plan_line_set(&line, VALUE_HOW, outcome - FS_WHOLE);
        if (outcome > FS_WHOLE)
            plan_line_set(&line, VALUE_SEED, octo_mix(sweep->runs) % (2 * FS_TEAR_SECTORS));
        line_add(&sweep->plan, &line);
    }
    (void)sweep_trial_run(sweep);
}

static void power_try(struct sweep *sweep, const struct octo_plan_line *point)
{
    sweep->swept++;
    sweep->plan.count = sweep->prefix;
    line_add(&sweep->plan, point);
    (void)sweep_trial_run(sweep); /* All are lost. */
    const struct changes changes = sweep->trial.changes;
    if (changes.count == 0)
        return;
    state_try(sweep, true, NULL, FS_WHOLE);
    for (enum fs_outcome damage = FS_WHOLE + 1; damage <= FS_GARBAGE; damage++) {
        if ((changes.newest_outcomes >> damage & 1) != 0)
            state_try(sweep, true, &changes.keys[0], damage);
    }
    if (changes.count > 2)
        state_try(sweep, false, &changes.keys[0], FS_WHOLE);
    for (uint32_t i = 0; changes.count > 1 && i < changes.count && i < SINGLES_MAX; i++)
        state_try(sweep, true, &changes.keys[i], FS_LOST);
}

static struct octo_plan_line fault_line(const struct octo_plan_line *point, enum io_fault fault)
{
    struct octo_plan_line line = {.key = point->key, .at_ns = point->at_ns, .readable = true};

    plan_line_set(&line, VALUE_HOW, fault);
    return line;
}

/* A store first gets one failure of each change, which takes the most paths for the fewest runs. */
bool sweep_failure_comes_first(const struct sweep *sweep, const struct octo_plan_line *point)
{
    return options_kind(&sweep->plan.options)->drives_node && point->at_ns >= sweep->opened_ns &&
           point->key.purpose == OCTO_DECIDE_IO_FAULT && (point->bits >> IO_WRITE_FAILED & 1) != 0;
}

static void fault_try(struct sweep *sweep, const struct octo_plan_line *point, enum io_fault fault)
{
    const uint32_t lasting = 1u << IO_WRITE_FAILED | 1u << IO_NO_SPACE | 1u << IO_READ_FAILED;
    const uint32_t harmful =
        1u << IO_WRITE_FAILED | 1u << IO_PARTLY_WRITTEN | 1u << IO_PAGES_DROPPED;
    struct octo_plan_line line = fault_line(point, fault);
    struct octo_plan_line crash =
        plan_timed_line(OCTO_DECIDE_CRASH, OCTO_FAULT_POWER_LOSS, point->key.actor);

    sweep->plan.count = sweep->prefix;
    line_add(&sweep->plan, &line);
    if (fault != IO_WRITE_FAILED || !sweep_failure_comes_first(sweep, point))
        (void)sweep_trial_run(sweep);
    crash.at_ns = point->at_ns + AFTER_ERROR_NS;
    plan_line_set(&crash, VALUE_DOWN, DOWN_NS);
    if ((harmful >> fault & 1) != 0 && sweep->cuts_power && crash.at_ns < sweep->plan.quiet_ns) {
        line_add(&sweep->plan, &crash);
        (void)sweep_trial_run(sweep);
    }
    sweep->plan.count = sweep->prefix;
    plan_line_set(&line, VALUE_OPERATIONS, IO_FAULT_LASTS);
    line_add(&sweep->plan, &line);
    if ((lasting >> fault & 1) != 0)
        (void)sweep_trial_run(sweep);
}

void sweep_failure_try(struct sweep *sweep, const struct octo_plan_line *point)
{
    const struct octo_plan_line line = fault_line(point, IO_WRITE_FAILED);

    sweep->plan.count = sweep->prefix;
    line_add(&sweep->plan, &line);
    (void)sweep_trial_run(sweep);
}

void sweep_point_try(struct sweep *sweep, const struct octo_plan_line *point)
{
    if (point->key.purpose == OCTO_DECIDE_CRASH_AT_IO) {
        power_try(sweep, point);
        return;
    }
    sweep->failed++;
    for (uint64_t rest = point->bits; rest != 0; rest &= rest - 1)
        fault_try(sweep, point, (enum io_fault)__builtin_ctzll(rest));
}

/* The crash comes at two thirds of the points, so that a recovery has much to do. A sweep of power
 * losses alone has none. */
bool sweep_recovery_crash(const struct sweep *sweep, struct octo_plan_line *crash)
{
    const struct octo_plan *const points = &sweep->points[0];
    bool has_faults = false;

    for (uint32_t i = 0; i < points->count; i++)
        has_faults |= points->lines[i].key.purpose != OCTO_DECIDE_CRASH_AT_IO;
    for (uint32_t i = points->count * 2 / 3; has_faults && i < points->count; i++) {
        const struct octo_plan_line *const point = &points->lines[i];
        if (point->at_ns >= sweep->plan.quiet_ns)
            return false;
        *crash = sweep->cuts_power ? *point : fault_line(point, IO_KILL);
        if (sweep->cuts_power ? point->key.purpose == OCTO_DECIDE_CRASH_AT_IO
                              : (point->bits >> IO_KILL & 1) != 0)
            return true;
    }
    return false;
}
