/* The order of the work: each plan is replayed, then those that pass are verified one by one, and
 * then minimizing and searching share the time. */
#include "sim/defects/steering.h"
#include "sim/defects/tasks.h"

#include <string.h>

/* A task begins only while minimizing has had less than this percentage of the time of searching.
 * More seeds are worth little while nobody has had time for the failures of the earlier ones. */
constexpr uint64_t UNRATED_PERCENT = 300;
constexpr uint64_t BACKLOG_PERCENT = 200;
constexpr uint64_t DOUBT_PERCENT = 90;

constexpr uint64_t SEARCH_PERCENT = 25; /* of both together: a task is cut off to leave so much */
constexpr uint64_t SLOW_PERCENT = 25;   /* of a command: a task that took so long in vain is slow */
constexpr uint64_t RECORD_SHARE = 200;  /* A run is slow if a command has time for fewer. */

constexpr uint64_t ADVANCE_RUNS = 9;  /* The search is so far ahead, to have failures to choose. */
constexpr uint64_t BACKLOG_RUNS = 4;  /* that wait in one entry */
constexpr uint64_t EXAMINE_RUNS = 10; /* With less time left, a failure is only recorded. */
constexpr uint64_t EXAMINE_RUNS_MOST = 80;     /* for a pass that cannot wait */
constexpr uint64_t SHRINK_RUNS = 30;           /* With less, no plan with a rate is improved. */
constexpr uint64_t TURN_RUNS = 150;            /* A turn gets at least so many, */
constexpr uint64_t TURN_NS = 60 * OCTO_SECOND; /* so much time, */
constexpr uint64_t TURN_PERCENT = 25;          /* and so much of the time of searching. */
constexpr uint64_t FINISH_PERCENT = 20; /* of the time that is left, for a task's last runs */
constexpr uint64_t RETRIES_MOST = 2;
constexpr uint64_t FIRST_TURNS = 2; /* After these, a plan lets other failures go first. */

static void task_begin(struct task *task, enum task_kind kind, struct defect *defect)
{
    *task = (struct task){kind, defect->number, .seed = defect->seed, .cause = defect->cause,
                          .of_own_plan =
                              kind == TASK_SHRINK || kind == TASK_REPLAY || kind == TASK_VERIFY};
    memcpy(task->signature, defect->signature, sizeof task->signature);
    defect->work.is_busy = true;
}

static void run_name(struct task *task, struct failure *failure)
{
    failure->is_taken = true;
    task->of_own_plan = failure->from_entry;
    task->plan = failure->plan;
    task->seed = failure->seed;
    task->steering = failure->steering;
    memcpy(task->signature, failure->signature, sizeof task->signature);
}

/* ---- Fixes ----------------------------------------------------------------------------------- */

/* A defect that was not open may be back, which matters more than one that may be gone. The plan of
 * a verification that has begun comes first, so that a short command still goes on with it. */
static uint32_t check_rank(const struct defect_list *list, const struct defect *defect)
{
    if (gate_ignores(list, defect))
        return 0;
    return defect->proof.resume[0] != '\0' ? 3 : defect->state != DEFECT_OPEN ? 2 : 1;
}

static bool awaits_verifier(const struct defect *defect)
{
    return defect->state == DEFECT_PASSED;
}

/* Returns whether a defect still awaits this step, and sets *next to an idle one, or to NULL. A
 * verification is the work of one shard, which makes one at a time. */
static bool step_find(const struct defect_list *list, bool (*awaits)(const struct defect *),
                      bool verifies, struct defect **next)
{
    bool any = false, runs = false;

    *next = nullptr;
    for (size_t i = 0; i < list->count; i++) {
        struct defect *const defect = list->defects[i];
        if (!awaits(defect) || (verifies && list_shares(list, defect)))
            continue;
        any = true;
        runs |= defect->work.is_busy;
        if (!defect->work.is_busy &&
            (*next == nullptr || check_rank(list, defect) > check_rank(list, *next)))
            *next = defect;
    }
    if (runs && verifies)
        *next = nullptr;
    return any;
}

/* A verification that cannot fail the command leaves half of its time to the search. Returns false
 * if the rest of the time is for that. */
static bool verifying_limit(const struct defect_list *list, const struct schedule *schedule,
                            const struct defect *defect, uint64_t *for_ns)
{
    if (schedule->for_ns == 0 || !schedule->seeds_remain || !gate_ignores(list, defect))
        return true;
    *for_ns = schedule->left_ns - octo_min_u64(schedule->left_ns, schedule->for_ns / 2);
    return *for_ns != 0;
}

static bool aimed_choose(const struct defect_list *list, struct task *task)
{
    for (size_t i = 0; i < list->count; i++) {
        struct defect *const defect = list->defects[i];
        const uint64_t begun = defect->proof.aimed + defect->work.aiming;
        if (!defect_owes_seeds(defect) || list_shares(list, defect) || begun >= DEFECT_AIMED_SEEDS)
            continue;
        *task =
            (struct task){TASK_AIM, defect->number, .seed = 1 + begun + defect->work.aimed_in_vain,
                          .steering = list_steer_at(list, defect)};
        defect->work.aiming++;
        return true;
    }
    return false;
}

/* ---- Minimizing ------------------------------------------------------------------------------ */

/* The command would fail because of such an entry, although a known or old defect may explain it.
 * Or it would pass, although the mark of an entry is for only one of its failures. */
static bool is_urgent(const struct defect_list *list, const struct defect *entry)
{
    const struct failure *const failure =
        entry->stage == DEFECT_WAITING ? list_mildest(list, entry, false) : nullptr;
    const struct defect *const suspect = failure != nullptr ? list_suspect(list, failure) : nullptr;

    return (suspect != nullptr && suspect->is_known) || (failure != nullptr && entry->is_known) ||
           gate_hangs_on(list, entry);
}

/* A higher rank goes first. Only a plan with a rate can show a fix, so an entry is finished before
 * its symptom gets another one. RANK_KIN and RANK_NEW grow with the runs. */
enum rank : uint64_t {
    RANK_NONE,
    RANK_RETRY,
    RANK_RATED,   /* The plan can show a fix already, but its turn has ended early. */
    RANK_DOUBT,   /* An open defect seems to explain the run, */
    RANK_BACKLOG, /* and many such runs wait. */
    RANK_SHRINK,
    RANK_KIN,                        /* An open defect has the symptom. */
    RANK_FINISH = UINT64_C(1) << 62, /* The plan is in its first turns. */
    RANK_INCLUDING, /* Its cause includes another one, so shrinking may show a duplicate. */
    RANK_NEW,       /* The symptom is new, or the failure stands against a fix. */
};

/* A frequent failure hides the most, and a new symptom tells the most. Another run with a known
 * crash message tells the least. */
static uint64_t entry_rank(const struct defect_list *list, const struct defect *entry)
{
    bool has_kin = false, is_unexplained = false, is_contested = false;

    if (list_mildest(list, entry, false) == nullptr)
        return RANK_NONE;
    if (is_urgent(list, entry))
        return UINT64_MAX;
    for (size_t i = 0; i < list->count; i++)
        has_kin |= defect_is_understood(list->defects[i]) &&
                   strcmp(list->defects[i]->cause.symptom, entry->cause.symptom) == 0;
    for (size_t i = 0; i < list->waiting_count && !is_contested; i++) {
        const struct failure *const failure = &list->waiting[i];
        if (strcmp(failure->run.symptom, entry->cause.symptom) != 0)
            continue;
        is_unexplained = is_unexplained || list_suspect(list, failure) == nullptr;
        is_contested = list_is_contested(list, failure);
    }
    const uint64_t weight = !has_kin ? 8 : cause_is_specific(&entry->cause) ? 1 : 4;
    if (!has_kin || is_contested)
        return RANK_NEW + entry->runs * weight;
    if (is_unexplained)
        return RANK_KIN + entry->runs * weight;
    return entry->runs >= BACKLOG_RUNS ? RANK_BACKLOG : RANK_DOUBT;
}

static uint64_t plan_rank(const struct defect_list *list, const struct defect *defect)
{
    bool includes = false;

    if (defect->work.is_spent || defect->is_known || (defect->has_passed && defect->tries > 0) ||
        list_leaves(list, defect))
        return RANK_NONE;
    if (gate_hangs_on(list, defect))
        return UINT64_MAX - 1;
    for (size_t i = 0; i < list->count; i++) {
        const struct defect *const other = list->defects[i];
        includes |= other != defect && defect_is_understood(other) &&
                    cause_explains(&other->cause, &defect->cause, true);
    }
    if (defect->stage == DEFECT_EXAMINED && defect->failed > 0)
        return includes ? RANK_SHRINK : RANK_RATED;
    if (defect->stage == DEFECT_EXAMINED && defect->work.turns >= FIRST_TURNS)
        return RANK_SHRINK;
    if (defect->stage == DEFECT_EXAMINED)
        return includes ? RANK_INCLUDING : RANK_FINISH;
    if (2 * defect->failed >= defect->tries || !defect->work.has_spare)
        return RANK_NONE;
    if (defect->failed == 0) /* Such a plan can show no fix. */
        return defect->retries < 2 * RETRIES_MOST ? RANK_SHRINK : RANK_NONE;
    return defect->retries < RETRIES_MOST ? RANK_RETRY : RANK_NONE;
}

static uint64_t rank_of(const struct defect_list *list, const struct defect *defect)
{
    if (defect->work.is_busy || defect->work.is_owed || defect->state != DEFECT_OPEN)
        return RANK_NONE;
    if (defect->stage == DEFECT_WAITING)
        return defect->work.is_spent || defect->is_listed ? RANK_NONE : entry_rank(list, defect);
    return octo_max_u64(plan_rank(list, defect), defect->work.has_sample ? RANK_DOUBT : RANK_NONE);
}

static bool is_shared(const struct schedule *schedule)
{
    return schedule->for_ns != 0 && schedule->seeds_remain;
}

/* A slow failure would take the minimizer's share at the start of each command. So it leaves the
 * first half to the others, and gets one attempt. */
static bool is_postponed(const struct schedule *schedule, const struct defect *defect)
{
    return is_shared(schedule) && schedule->left_ns != 0 &&
           (defect->work.is_cut_off ||
            (defect->cut_off_ns > schedule->for_ns / 100 * SLOW_PERCENT &&
             schedule->left_ns > schedule->for_ns / 2));
}

void schedule_task_ends(struct defect_list *list, const struct task *task, bool is_cut_off,
                        uint64_t took_ns)
{
    struct defect *const defect = list_find(list, task->defect);

    if (task->kind <= TASK_AIM || task->kind >= TASK_REPLAY)
        return;
    defect->work.is_cut_off |= is_cut_off;
    if (is_cut_off)
        defect->cut_off_ns = octo_max_u64(defect->cut_off_ns, took_ns);
    else if (task->kind != TASK_RECORD)
        defect->cut_off_ns = 0;
}

struct defect *schedule_minimizing(const struct defect_list *list, const struct schedule *schedule)
{
    struct defect *best = nullptr;
    uint64_t highest = RANK_NONE;

    for (size_t i = 0; i < list->count; i++) {
        const uint64_t rank =
            is_postponed(schedule, list->defects[i]) ? RANK_NONE : rank_of(list, list->defects[i]);
        if (rank > highest || (best != nullptr && rank == highest &&
                               list->defects[i]->work.turns < best->work.turns)) {
            highest = rank;
            best = list->defects[i];
        }
    }
    return best;
}

static enum task_kind kind_of(const struct defect_list *list, const struct defect *defect)
{
    if (defect->stage == DEFECT_WAITING)
        return TASK_EXAMINE;
    if (defect->work.has_sample && plan_rank(list, defect) <= RANK_DOUBT)
        return TASK_SAMPLE;
    return defect->stage == DEFECT_EXAMINED ? TASK_SHRINK : TASK_RETRY;
}

/* Returns the time that a task of the minimizer may have now, or 0 if it has to wait. Without a
 * limit it never waits, so that the list of a single worker does not depend on the clock. All
 * workers may be minimizing, so each leaves its part of the search's share, and `kept_ns`. */
static uint64_t allowance_ns(const struct schedule *schedule, uint64_t rank, bool examines,
                             uint64_t kept_ns)
{
    const bool is_unrated = rank >= RANK_KIN;
    const uint64_t percent = is_unrated          ? UNRATED_PERCENT
                             : rank > RANK_DOUBT ? BACKLOG_PERCENT
                                                 : DOUBT_PERCENT;
    const uint64_t due_ns =
        ADVANCE_RUNS * schedule->run_ns + schedule->minimized_ns / percent * 100;
    uint64_t left_ns = schedule->left_ns;

    if (is_shared(schedule)) {
        const uint64_t searched_ns = schedule->searched_ns / schedule->jobs;
        const uint64_t least_ns =
            (searched_ns + schedule->minimized_ns / schedule->jobs + left_ns) / 100 *
            SEARCH_PERCENT;
        if (schedule->run_ns == 0 ||
            (schedule->searched_ns < due_ns && !(is_unrated && searched_ns >= least_ns)))
            return 0;
        left_ns -= octo_min_u64(left_ns, kept_ns + least_ns - octo_min_u64(least_ns, searched_ns));
    }
    return left_ns / (examines || is_unrated ? EXAMINE_RUNS : SHRINK_RUNS) >= schedule->run_ns
               ? left_ns
               : 0;
}

/* A recording takes two runs, which an examination would repeat. So if runs are slow, recordings
 * wait for the end of the command. Returns the time to keep for them, or else 0. */
static uint64_t recordings_ns(const struct defect_list *list, const struct schedule *schedule)
{
    uint64_t count = 0;

    if (!is_shared(schedule) || schedule->run_ns <= schedule->for_ns / RECORD_SHARE)
        return 0;
    for (size_t i = 0; i < list->count; i++)
        count += list->defects[i]->stage == DEFECT_WAITING && !list->defects[i]->has_story;
    return 2 * count * schedule->run_ns / schedule->jobs;
}

/* Returns the time that is left for a task which cannot wait for the next command. */
static uint64_t urgent_ns(const struct schedule *schedule)
{
    return schedule->for_ns == 0 ? UINT64_MAX
                                 : schedule->left_ns + SCHEDULE_OVERTIME_NS -
                                       octo_min_u64(SCHEDULE_OVERTIME_NS, schedule->over_ns);
}

static void limit_set(const struct schedule *schedule, struct task *task, uint64_t limit_ns)
{
    task->limit_ns = schedule->for_ns != 0 ? limit_ns : 0;
}

/* A long command may be ended early, so one plan must not take all its share at once. */
static uint64_t turn_ns(const struct schedule *schedule, uint64_t runs_ns)
{
    return octo_max_u64(octo_max_u64(TURN_NS, runs_ns), schedule->searched_ns / 100 * TURN_PERCENT);
}

static void turn_limit(const struct schedule *schedule, struct task *task)
{
    const uint64_t most_ns = turn_ns(schedule, TURN_RUNS * schedule->run_ns);

    task->is_turn = schedule->seeds_remain && task->for_ns > most_ns;
    if (task->is_turn)
        task->for_ns = most_ns;
}

/* A rate is worth more than a smaller plan. So shrinking gets at most an equal part of the time,
 * among the entries without a rate and one that is still to come. Each further turn gets twice as
 * much, so that few rates are measured in vain. */
static void shrinking_limit(const struct defect_list *list, const struct schedule *schedule,
                            const struct defect *defect, struct task *task)
{
    uint64_t parts = 2;

    for (size_t i = 0; i < list->count; i++)
        parts += rank_of(list, list->defects[i]) >= RANK_KIN;
    const uint64_t part_ns = task->limit_ns / parts * schedule->jobs / 2;
    uint64_t shrink_ns = turn_ns(schedule, octo_min_u64(SHRINK_RUNS * schedule->run_ns, part_ns));
    for (uint64_t i = 0; i < defect->work.turns && shrink_ns < task->for_ns; i++)
        shrink_ns *= 2;
    task->shrink_ns = shrink_ns < task->for_ns ? shrink_ns : 0;
    task->is_turn |= task->shrink_ns != 0;
}

static void subject_name(const struct defect_list *list, const struct schedule *schedule,
                         struct defect *defect, struct task *task)
{
    struct defect_work *const work = &defect->work;

    turn_limit(schedule, task);
    if (task->kind == TASK_EXAMINE) {
        struct failure *const failure = list_mildest(list, defect, false);
        run_name(task, failure);
        task->of_own_plan |= failure_is_begun(defect, failure);
        task->suspects = list_shared(list, defect);
    } else if (task->kind == TASK_SAMPLE) {
        run_name(task, &work->sample);
        work->has_sample = false;
        defect->samples++;
    } else if (task->kind == TASK_RETRY) {
        run_name(task, &work->spare);
        task->suspects = work->shared;
        work->has_spare = false;
        defect->retries++;
    } else {
        work->turns++;
    }
}

static bool minimizing_choose(const struct defect_list *list, const struct defect_store *store,
                              const struct schedule *schedule, struct task *task)
{
    struct defect *defect;

    while ((defect = schedule_minimizing(list, schedule)) != nullptr) {
        const enum task_kind kind = kind_of(list, defect);
        const bool examines = kind == TASK_EXAMINE || kind == TASK_SAMPLE;
        const bool urges = kind != TASK_SAMPLE && is_urgent(list, defect);
        const uint64_t left_ns = urges ? urgent_ns(schedule)
                                       : allowance_ns(schedule, rank_of(list, defect), examines,
                                                      recordings_ns(list, schedule));
        if (left_ns == 0 && !urges)
            return false;
        if (kind != TASK_SAMPLE && store->is_edited(store->context, defect, true)) {
            defect->work.is_spent = true;
            continue;
        }
        defect->work.is_owed = left_ns == 0;
        if (defect->work.is_owed)
            continue;
        task_begin(task, kind, defect);
        limit_set(schedule, task, left_ns);
        if (schedule->for_ns != 0 && (examines || !urges))
            task->for_ns = urges ? EXAMINE_RUNS_MOST * schedule->run_ns
                                 : left_ns / 100 * (100 - FINISH_PERCENT);
        subject_name(list, schedule, defect, task);
        if (is_shared(schedule) && !urges)
            shrinking_limit(list, schedule, defect, task);
        task_listed_set(task, list, store);
        return true;
    }
    return false;
}

/* Extras wait until every entry has a rate. Without a limit of time they also wait for the last
 * seed, because a better plan may still come. */
static bool extras_choose(const struct defect_list *list, const struct defect_store *store,
                          const struct schedule *schedule, struct task *task)
{
    const uint64_t left_ns = allowance_ns(schedule, RANK_NONE, false, 0);

    if (left_ns == 0 || (schedule->for_ns == 0 && schedule->seeds_remain))
        return false;
    for (size_t i = 0; i < list->count; i++) {
        const struct defect *const defect = list->defects[i];
        if ((defect->work.is_busy && defect->tries == 0) || rank_of(list, defect) != RANK_NONE)
            return false;
    }
    for (size_t i = 0; i < list->count; i++) {
        struct defect *const defect = list->defects[i];
        if (!defect->lacks_extras || defect->state != DEFECT_OPEN || defect->work.is_busy ||
            defect->work.is_spent || defect->is_known || defect->has_passed ||
            list_leaves(list, defect) || is_postponed(schedule, defect) ||
            store->is_edited(store->context, defect, true))
            continue;
        task_begin(task, TASK_EXTRAS, defect);
        task->of_own_plan = true;
        limit_set(schedule, task, left_ns);
        task->for_ns = schedule->for_ns != 0 ? left_ns / 100 * (100 - FINISH_PERCENT) : 0;
        return true;
    }
    return false;
}

/* A failure that has to wait gets its plan, even if the time is over. */
static bool recording_choose(const struct defect_list *list, const struct schedule *schedule,
                             struct task *task)
{
    const uint64_t all_ns = recordings_ns(list, schedule);

    if (urgent_ns(schedule) == 0 || (all_ns != 0 && schedule->left_ns > all_ns + schedule->run_ns))
        return false;
    for (size_t i = 0; i < list->count; i++) {
        struct defect *const entry = list->defects[i];
        struct failure *const failure = entry->stage == DEFECT_WAITING && !entry->has_story &&
                                                !entry->work.is_busy && !entry->work.is_unrecorded
                                            ? list_mildest(list, entry, true)
                                            : nullptr;
        if (failure == nullptr || is_postponed(schedule, entry))
            continue;
        task_begin(task, TASK_RECORD, entry);
        run_name(task, failure);
        limit_set(schedule, task, urgent_ns(schedule));
        task->of_own_plan |= entry->has_plan && strcmp(entry->signature, failure->signature) == 0;
        return true;
    }
    return false;
}

/* ---- The whole ------------------------------------------------------------------------------- */

/* The verifier uses all workers' cores, so that it finishes one plan before it begins the next. The
 * first seed runs in any case, because no verdict is possible without it. */
enum schedule_answer schedule_next(struct defect_list *list, const struct defect_store *store,
                                   const struct schedule *schedule, struct task *task)
{
    const bool has_time = schedule->left_ns != 0;
    struct defect *defect;
    uint64_t for_ns = schedule->left_ns;

    if (has_time && (step_find(list, defect_awaits_replay, false, &defect) ||
                     (step_find(list, awaits_verifier, true, &defect) &&
                      (defect == nullptr || verifying_limit(list, schedule, defect, &for_ns))))) {
        if (defect == nullptr)
            return SCHEDULE_WAIT;
        task_begin(task, defect_awaits_replay(defect) ? TASK_REPLAY : TASK_VERIFY, defect);
        limit_set(schedule, task, for_ns);
        task->steering = list_steer_around(list, defect);
        task->has_rival = list_has_rival(list, defect);
        memcpy(task->resume, defect->proof.resume, sizeof task->resume);
        return SCHEDULE_TASK;
    }
    if (minimizing_choose(list, store, schedule, task) || recording_choose(list, schedule, task) ||
        (has_time && (aimed_choose(list, task) || extras_choose(list, store, schedule, task))))
        return SCHEDULE_TASK;
    return schedule->seeds_remain && (has_time || schedule->searched_ns == 0) ? SCHEDULE_SEED
                                                                              : SCHEDULE_WAIT;
}
