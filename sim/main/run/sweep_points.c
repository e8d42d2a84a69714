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

/* ---- What the file system asks --------------------------------------------------------------- */

static bool is_wanted(const struct sweep *sweep, const struct octo_key *key)
{
    if (sweep->base.prefix == 0)
        return true;
    const struct octo_key *const crash = &sweep->base.lines[0].key;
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
    line_add(&sweep->points[sweep->base.prefix], &line);
}

/* A point after an acknowledgement is needed only if no operation follows it on its node. */
static void point_seen(void *context, octo_time_ns now, const struct octo_key *key,
                       uint32_t outcomes)
{
    struct sweep *const sweep = context;
    struct octo_plan *const points = &sweep->points[sweep->base.prefix];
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
    struct point_survey *const survey = context;
    struct changes *const changes = &survey->changes;

    (void)now;
    if (key->purpose != OCTO_DECIDE_FILE_KEPT || key->actor != survey->point.actor ||
        key->incarnation != survey->point.incarnation)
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

struct run_survey sweep_trial_survey(const struct trial *trial, struct point_survey *survey)
{
    *survey = (struct point_survey){.point = trial->lines[trial->prefix].key};
    return (struct run_survey){
        .context = survey, .context_bytes = sizeof *survey, .asked = change_seen};
}

/* ---- Trials ---------------------------------------------------------------------------------- */

static struct trial trial_with(struct trial trial, struct octo_plan_line line)
{
    octo_assert(trial.count < LINES_MAX);
    trial.lines[trial.count++] = line;
    return trial;
}

/* The trials that follow the first one of a power loss. */
struct states {
    struct search *search;
    struct trial first;
    uint64_t runs; /* of the sweep before the next of them */
};

/* One change has `outcome`, unless it is NULL, and the others are all kept or all lost. */
static void state_try(struct states *states, bool others_kept, const struct octo_key *change,
                      enum fs_outcome outcome)
{
    struct trial trial = states->first;
    const struct octo_key *const point = &states->first.lines[trial.prefix].key;
    const struct octo_plan_line others = {.key = {.purpose = OCTO_DECIDE_FILE_KEPT,
                                                  .detail = FS_DETAIL_OTHERS,
                                                  .actor = point->actor,
                                                  .incarnation = point->incarnation},
                                          .readable = true};

    if (others_kept)
        trial = trial_with(trial, others);
    if (change != NULL) {
        struct octo_plan_line line = {.key = *change, .readable = true};
        if (outcome == FS_LOST)
            line.key.purpose = OCTO_DECIDE_FILE_LOST;
        else
            plan_line_set(&line, VALUE_HOW, outcome - FS_WHOLE);
        if (outcome > FS_WHOLE)
            plan_line_set(&line, VALUE_SEED, octo_mix(states->runs) % (2 * FS_TEAR_SECTORS));
        trial = trial_with(trial, line);
    }
    states->runs++;
    search_add(states->search, &trial, (struct search_order){.group = 0});
}

/* The first trial has lost all unsynced changes, and has listed them. */
void sweep_states_try(void *context, const struct search_run *first)
{
    const struct sweep *const sweep = context;
    struct states states = {sweep->search, *(const struct trial *)first->task,
                            sweep->listings + first->number + 1};

    if (first->ending != SEARCH_DONE)
        return;
    const struct changes changes = ((const struct trial_result *)first->result)->survey.changes;
    if (changes.count == 0)
        return;
    states.first.opens = false;
    state_try(&states, true, NULL, FS_WHOLE);
    for (enum fs_outcome damage = FS_WHOLE + 1; damage <= FS_GARBAGE; damage++) {
        if ((changes.newest_outcomes >> damage & 1) != 0)
            state_try(&states, true, &changes.keys[0], damage);
    }
    if (changes.count > 2)
        state_try(&states, false, &changes.keys[0], FS_WHOLE);
    for (uint32_t i = 0; changes.count > 1 && i < changes.count && i < SINGLES_MAX; i++)
        state_try(&states, true, &changes.keys[i], FS_LOST);
}

/* The trials of a point share a group, because they begin at one checkpoint. */
static void trial_add(struct sweep *sweep, struct trial trial)
{
    const bool leads = trial.lines[trial.prefix].key.purpose == OCTO_DECIDE_CRASH_AT_IO;

    search_add(sweep->search, &trial, (struct search_order){sweep->group, .leads = leads});
    sweep->base.opens = false;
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

    if (fault != IO_WRITE_FAILED || !sweep_failure_comes_first(sweep, point))
        trial_add(sweep, trial_with(sweep->base, line));
    crash.at_ns = point->at_ns + AFTER_ERROR_NS;
    plan_line_set(&crash, VALUE_DOWN, DOWN_NS);
    if ((harmful >> fault & 1) != 0 && sweep->cuts_power && crash.at_ns < sweep->plan.quiet_ns)
        trial_add(sweep, trial_with(trial_with(sweep->base, line), crash));
    plan_line_set(&line, VALUE_OPERATIONS, IO_FAULT_LASTS);
    if ((lasting >> fault & 1) != 0)
        trial_add(sweep, trial_with(sweep->base, line));
}

void sweep_failure_try(struct sweep *sweep, const struct octo_plan_line *point)
{
    sweep->group++;
    trial_add(sweep, trial_with(sweep->base, fault_line(point, IO_WRITE_FAILED)));
}

void sweep_point_try(struct sweep *sweep, const struct octo_plan_line *point)
{
    sweep->group++;
    sweep->base.opens = true;
    if (point->key.purpose == OCTO_DECIDE_CRASH_AT_IO) {
        trial_add(sweep, trial_with(sweep->base, *point));
        return;
    }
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
