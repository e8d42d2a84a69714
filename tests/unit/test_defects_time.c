/* How a list of defects divides the time of a command, and what its seeds leave out. A model of the
 * workers gives each task a duration. */
#include <criterion/criterion.h>

#include "sim/defects/marks.h"
#include "sim/defects/state.h"
#include "sim/defects/steering.h"
#include "sim/defects/tasks.h"

#include <inttypes.h>
#include <stdlib.h>

#define LOST "consistency: lost"

constexpr uint64_t RUN_NS = OCTO_SECOND;
constexpr uint64_t MINUTE = 60 * OCTO_SECOND;
constexpr uint64_t SLOW_SEEDS = 1000000; /* No task ends for a failure with a higher seed. */
constexpr uint32_t JOBS_MOST = 4;

static bool is_edited(void *, const struct defect *, bool)
{
    return false;
}

static bool files_take(void *, struct defect *, bool)
{
    return true;
}

static void entry_remove(void *list, struct defect *entry, const struct defect *)
{
    list_remove(list, entry);
}

static bool is_listed(void *, const char *, fault_set)
{
    return false;
}

static struct defect_store store_of(struct defect_list *list)
{
    return (struct defect_store){list, .is_edited = is_edited, .files_take = files_take,
                                 .remove = entry_remove, .is_listed = is_listed};
}

static struct defect *defect_add(struct defect_list *list, enum defect_stage stage,
                                 fault_set classes)
{
    struct defect *const defect = list_open(list, LOST);

    defect->stage = stage;
    defect->cause.classes = classes;
    defect->runs = 100;
    defect->samples = 7;
    defect->failed = defect->tries = stage == DEFECT_MINIMIZED ? 10 : 0;
    defect->work.is_replayed = true;
    return defect;
}

/* The entry has been recorded. */
static struct defect *failure_add(struct defect_list *list, uint64_t seed, const char *symptom,
                                  fault_set classes)
{
    struct failure failure = {seed, .run = {.classes = classes, 1}};

    (void)snprintf(failure.run.symptom, sizeof failure.run.symptom, "%s", symptom);
    (void)snprintf(failure.signature, sizeof failure.signature, "%s", symptom);
    list_take(list, &failure);
    struct defect *const entry = list_entry(list, symptom);
    entry->has_story = true;
    return entry;
}

/* ---- One pass -------------------------------------------------------------------------------- */

static void task_end(struct defect_list *list, const struct task *task, fault_set classes)
{
    const struct defect_store store = store_of(list);
    static struct task_report report;

    report = (struct task_report){TASK_DONE, .cause = task->cause, .finished = true};
    report.cause.classes = classes;
    report.is_draft = report.is_listed = task_is_listed(task, &report.cause);
    report.failed = report.tries = report.is_draft ? 0 : 10;
    results_take(list, &store, task, &report);
    results_settle(list, &store);
}

/* Returns the kind of the next task of a command without a limit of time, or 0. */
static enum task_kind task_next(struct defect_list *list, bool seeds_remain, struct task *task)
{
    const struct defect_store store = store_of(list);
    const struct schedule schedule = {
        .left_ns = UINT64_MAX, .jobs = 2, .seeds_remain = seeds_remain};

    return schedule_next(list, &store, &schedule, task) == SCHEDULE_TASK ? task->kind : 0;
}

Test(defects_time, extras_wait_for_the_last_rate_and_the_last_seed)
{
    struct defect_list list = {};
    static struct task first, second;
    const struct defect *const lost = failure_add(&list, 1, LOST, FAULT_SET(KILL));

    cr_assert_eq(task_next(&list, true, &first), TASK_EXAMINE);
    task_end(&list, &first, FAULT_SET(KILL));
    cr_assert(lost->stage == DEFECT_MINIMIZED && lost->lacks_extras);
    cr_assert_eq(task_next(&list, true, &first), 0);
    (void)failure_add(&list, 2, "check: other", 0);
    cr_assert_eq(task_next(&list, false, &second), TASK_EXAMINE);
    cr_assert_eq(task_next(&list, false, &first), 0);
    task_end(&list, &second, 0);
    for (uint64_t number = 1; number <= 2; number++) {
        cr_assert(task_next(&list, false, &first) == TASK_EXTRAS && first.defect == number);
        task_end(&list, &first, first.cause.classes);
    }
    cr_assert(task_next(&list, false, &first) == 0 && !lost->lacks_extras);
    list_free(&list);
}

Test(defects_time, extras_never_cost_a_plan_its_rate)
{
    struct defect_list list = {};
    static struct task task;
    static const struct task_report report = {TASK_DONE, .finished = true};
    struct defect *const defect = defect_add(&list, DEFECT_MINIMIZED, FAULT_SET(KILL));
    const struct defect_store store = store_of(&list);

    defect->lacks_extras = true;
    cr_assert_eq(task_next(&list, false, &task), TASK_EXTRAS);
    results_take(&list, &store, &task, &report);
    cr_assert(defect->tries == 10 && defect->lacks_extras);
    cr_assert_eq(task_next(&list, false, &task), 0);
    list_free(&list);
}

Test(defects_time, a_pass_stops_only_at_a_cause_that_it_cannot_improve)
{
    struct defect_list list = {};
    static struct task task;
    struct defect *const twin =
        defect_add(&list, DEFECT_MINIMIZED, FAULT_SET(FAILED_WRITE) | FAULT_SET(PAUSE));
    const struct place place = {PLACE_FAILED, "write", "log"};
    struct cause cause = {LOST, .classes = twin->cause.classes};

    cause_place_add(&twin->cause, &place);
    cause_place_add(&cause, &place);
    struct defect *const entry = failure_add(&list, 1, LOST, FAULT_SET(SIGTERM));
    cr_assert_eq(task_next(&list, true, &task), TASK_EXAMINE);
    cr_assert(task_is_listed(&task, &cause));
    cr_assert_not(task_is_listed(&task, &(struct cause){LOST, .classes = FAULT_SET(SIGTERM)}));
    cause.classes = FAULT_SET(FAILED_WRITE);
    cr_assert_not(task_is_listed(&task, &cause));

    /* An entry that cannot join its twin needs its own story. */
    const struct defect_store store = store_of(&list);
    entry->has_passed = true;
    task_listed_set(&task, &list, &store);
    cr_assert_not(task_is_listed(&task, &twin->cause));
    list_free(&list);
}

Test(defects_time, a_pass_that_was_killed_goes_on_with_its_plan)
{
    struct defect_list list = {};
    static struct task task;
    struct defect *const entry =
        failure_add(&list, 1, LOST, FAULT_SET(POWER_LOSS) | FAULT_SET(FULL_DISK));
    char error[STATE_ERROR_BYTES];

    entry->has_plan = entry->is_begun = true;
    (void)failure_add(&list, 2, LOST, FAULT_SET(PAUSE));
    char *const text = state_text(&list);
    list_free(&list);
    cr_assert(state_read(&list, text, error), "%s", error);
    cr_assert(task_next(&list, true, &task) == TASK_EXAMINE && task.seed == 1 && task.of_own_plan);
    free(text);
    list_free(&list);
}

Test(defects_time, a_begun_plan_does_not_stand_for_another_seed)
{
    struct defect_list list = {};
    static struct task task;
    struct defect *const entry = failure_add(&list, 1, LOST, FAULT_SET(KILL));
    const struct defect_store store = store_of(&list);
    const struct schedule over = {.for_ns = MINUTE, .run_ns = RUN_NS, .jobs = 1};

    (void)failure_add(&list, 2, LOST, FAULT_SET(POWER_LOSS));
    entry->has_plan = entry->is_begun = true;
    entry->has_story = false;
    list_unwait(&list, &list.waiting[0]);
    cr_assert_eq(schedule_next(&list, &store, &over, &task), SCHEDULE_TASK);
    cr_assert(task.kind == TASK_RECORD && task.seed == 2);
    task_end(&list, &task, 0);
    cr_assert(task_next(&list, true, &task) == TASK_EXAMINE && task.seed == 2 && !task.of_own_plan);
    list_free(&list);
}

Test(defects_time, the_progress_of_a_pass_does_not_move_a_mark_to_another_seed)
{
    struct defect_list list = {};
    static struct task task;
    struct defect *const entry = failure_add(&list, 1, LOST, FAULT_SET(KILL));

    (void)failure_add(&list, 2, LOST, FAULT_SET(POWER_LOSS));
    list.waiting[0].is_refused = true;
    cr_assert(task_next(&list, true, &task) == TASK_EXAMINE && task.seed == 2);
    cr_assert(task_may_replace_plan(&task, entry));
    entry->triage.mark = MARK_KNOWN;
    cr_assert_not(task_may_replace_plan(&task, entry));
    task_end(&list, &task, FAULT_SET(POWER_LOSS));
    cr_assert(entry->seed == 2 && defect_status(entry) == STATUS_OPEN);
    list_free(&list);
}

/* ---- Whole commands -------------------------------------------------------------------------- */

struct command {
    struct defect_list list;
    uint64_t for_ns,
        quick_ns; /* The second is the time of a task for a failure that is not slow. */
    uint32_t jobs;
    uint64_t now_ns, runs, searched_ns, minimized_ns;
    struct worker {
        struct task task; /* Its kind is 0 while the worker is idle. */
        uint64_t ends_ns, began_ns;
        bool is_cut_off;
    } workers[JOBS_MOST];
};

static void worker_start(struct command *command, struct worker *worker)
{
    const struct defect_store store = store_of(&command->list);
    const uint64_t used_ns = octo_min_u64(command->now_ns, command->for_ns);
    const struct schedule schedule = {.for_ns = command->for_ns,
                                      .left_ns = command->for_ns - used_ns,
                                      .searched_ns = command->searched_ns,
                                      .minimized_ns = command->minimized_ns,
                                      .run_ns = command->runs > 0 ? RUN_NS : 0,
                                      .jobs = command->jobs,
                                      .seeds_remain = true,
                                      .over_ns = command->now_ns - used_ns};
    struct task *const task = &worker->task;
    const enum schedule_answer answer = schedule_next(&command->list, &store, &schedule, task);

    if (answer != SCHEDULE_TASK)
        *task = (struct task){.kind = answer == SCHEDULE_SEED ? TASK_SEED : 0};
    const uint64_t needs_ns = task->kind == TASK_SEED || task->kind == TASK_REPLAY ? RUN_NS
                              : task->seed > SLOW_SEEDS ? 1000 * command->for_ns
                                                        : command->quick_ns;
    worker->is_cut_off = task->limit_ns != 0 && task->limit_ns < needs_ns;
    worker->began_ns = command->now_ns;
    worker->ends_ns = command->now_ns + (worker->is_cut_off ? task->limit_ns : needs_ns);
}

static void worker_end(struct command *command, struct worker *worker)
{
    const struct defect_store store = store_of(&command->list);
    const struct task *const task = &worker->task;
    static struct task_report report;

    command->runs += task->kind == TASK_SEED;
    if (task->kind != TASK_SEED) {
        report = (struct task_report){.ending = worker->is_cut_off ? TASK_OUT_OF_TIME : TASK_DONE,
                                      .cause = task->cause,
                                      .finished = true,
                                      .failed = 10,
                                      .tries = 10};
        schedule_task_ends(&command->list, task, worker->is_cut_off,
                           command->now_ns - worker->began_ns);
        results_take(&command->list, &store, task, &report);
        results_settle(&command->list, &store);
    }
    worker->task.kind = 0;
}

/* Lets the time pass until a task ends. Returns false if none is running. */
static bool command_step(struct command *command)
{
    struct worker *const end = command->workers + command->jobs, *next = nullptr;

    for (struct worker *worker = command->workers; worker < end; worker++) {
        if (worker->task.kind == 0)
            worker_start(command, worker);
        if (worker->task.kind != 0 && (next == nullptr || worker->ends_ns < next->ends_ns))
            next = worker;
    }
    if (next == nullptr)
        return false;
    for (const struct worker *worker = command->workers; worker < end; worker++) {
        if (worker->task.kind != 0 && worker->task.kind != TASK_REPLAY)
            *(worker->task.kind == TASK_SEED ? &command->searched_ns : &command->minimized_ns) +=
                next->ends_ns - command->now_ns;
    }
    command->now_ns = next->ends_ns;
    worker_end(command, next);
    return true;
}

/* A command knows only what the last one has stored. */
static void command_continue(struct command *command)
{
    char *const text = state_text(&command->list), error[STATE_ERROR_BYTES];

    list_free(&command->list);
    *command = (struct command){
        .for_ns = command->for_ns, .quick_ns = command->quick_ns, .jobs = command->jobs};
    cr_assert(state_read(&command->list, text, error), "%s", error);
    free(text);
    list_begin(&command->list);
}

Test(defects_time, slow_failures_leave_each_command_its_search)
{
    static struct command command;
    char symptom[32];

    for (uint64_t seed = 1; seed <= 40; seed++) {
        const uint64_t draw = octo_mix(seed), slow = 1 + draw % 5;
        command = (struct command){.for_ns = (2 + draw / 5 % 9) * MINUTE,
                                   .quick_ns = (1 + draw / 100 % 40) * RUN_NS,
                                   .jobs = 1 + seed % JOBS_MOST};
        for (uint64_t i = 0; i < slow + draw / 10000 % 8; i++) {
            (void)snprintf(symptom, sizeof symptom, "check: %" PRIu64, i);
            (void)failure_add(&command.list, 1 + i + (i < slow ? SLOW_SEEDS : 0), symptom, 0);
        }
        for (uint32_t night = 0; night < 3; night++) {
            command_continue(&command);
            while (command_step(&command)) {
            }
            const uint64_t percent =
                100 * command.minimized_ns / (command.minimized_ns + command.searched_ns);
            cr_assert_leq(percent, 75, "seed %" PRIu64 ": %" PRIu64, seed, percent);
            cr_assert_leq(command.now_ns, command.for_ns + RUN_NS, "seed %" PRIu64, seed);
        }
        list_free(&command.list);
    }
}

Test(defects_time, a_failure_that_was_too_slow_lets_the_others_finish_and_is_tried_again)
{
    static struct command command = {.for_ns = 10 * MINUTE, .quick_ns = 30 * RUN_NS, .jobs = 1};

    (void)failure_add(&command.list, SLOW_SEEDS + 1, "check: slow", 0);
    for (uint64_t night = 1; night <= 3; night++) {
        char symptom[32];
        command_continue(&command);
        while (command.now_ns < MINUTE && command_step(&command)) {
        }
        (void)snprintf(symptom, sizeof symptom, "check: %" PRIu64, night);
        const struct defect *const quick =
            night > 1 ? failure_add(&command.list, night, symptom, 0) : nullptr;
        while (command_step(&command)) {
        }
        cr_assert(quick == nullptr || quick->stage == DEFECT_MINIMIZED);
        cr_assert(list_entry(&command.list, "check: slow")->work.is_cut_off);
    }
    list_free(&command.list);
}

static struct defect *check_add(struct defect_list *list, uint64_t number)
{
    char symptom[32];

    (void)snprintf(symptom, sizeof symptom, "check: %" PRIu64, number);
    return failure_add(list, number, symptom, 0);
}

Test(defects_time, the_search_yields_time_only_while_entries_lack_a_rate)
{
    static struct command command = {.for_ns = 20 * MINUTE, .quick_ns = 2 * MINUTE, .jobs = 1};
    size_t rated = 0;

    for (uint64_t number = 1; number <= 7; number++)
        (void)check_add(&command.list, number);
    while (command_step(&command)) {
    }
    for (size_t i = 0; i < command.list.count; i++)
        rated += command.list.defects[i]->tries > 0;
    cr_assert_eq(rated, 7);
    cr_assert_eq(command.minimized_ns, 14 * MINUTE, "no time is left for extras");
    command_continue(&command);
    while (command_step(&command)) {
    }
    cr_assert_leq(command.minimized_ns, command.searched_ns + command.quick_ns);
    list_free(&command.list);
}

static enum task_kind task_at(struct defect_list *list, struct schedule schedule, struct task *task)
{
    const struct defect_store store = store_of(list);

    schedule.jobs = 1;
    schedule.seeds_remain = true;
    schedule.left_ns = schedule.for_ns - schedule.searched_ns - schedule.minimized_ns;
    return schedule_next(list, &store, &schedule, task) == SCHEDULE_TASK ? task->kind : 0;
}

Test(defects_time, a_turn_that_ends_early_leaves_a_rate_and_lets_the_others_go_first)
{
    const struct schedule early = {20 * MINUTE, .searched_ns = 3 * MINUTE, .run_ns = 10 * RUN_NS};
    struct defect_list list = {};
    const struct defect_store store = store_of(&list);
    static struct task task;
    static struct task_report report = {TASK_DONE, .failed = 6, .tries = 20};
    const struct defect *const hard = check_add(&list, 1);

    for (uint64_t number = 2; number <= 4; number++)
        (void)check_add(&list, number);
    cr_assert(task_at(&list, early, &task) == TASK_EXAMINE && task.defect == hard->number);
    cr_assert(task.shrink_ns > 0 && task.shrink_ns <= task.limit_ns / 4);
    report.cause = task.cause;
    results_take(&list, &store, &task, &report);
    for (uint64_t number = 2; number <= 4; number++) {
        cr_assert(task_at(&list, early, &task) == TASK_EXAMINE && task.defect == number);
        task_end(&list, &task, 0);
    }
    const uint64_t last_ns = task.shrink_ns;
    cr_assert(task_at(&list, early, &task) == TASK_SHRINK && task.defect == hard->number);
    cr_assert(task.shrink_ns > last_ns);

    /* A smaller plan that never fails does not take the place of that one. */
    report.failed = 0;
    report.finished = true;
    results_take(&list, &store, &task, &report);
    cr_assert(hard->failed == 6 && hard->work.is_spent);
    list_free(&list);
}

Test(defects_time, harsher_runs_get_more_time_once_they_pile_up)
{
    const struct schedule even = {20 * MINUTE, .searched_ns = 5 * MINUTE,
                                  .minimized_ns = 5 * MINUTE, .run_ns = RUN_NS};
    struct defect_list list = {};
    static struct task task;

    (void)defect_add(&list, DEFECT_MINIMIZED, FAULT_SET(KILL));
    for (uint64_t seed = 1; seed <= 4; seed++) {
        cr_assert_eq(task_at(&list, even, &task), 0);
        (void)failure_add(&list, seed, LOST, FAULT_SET(KILL) | FAULT_SET(FAILED_WRITE));
    }
    cr_assert_eq(task_at(&list, even, &task), TASK_EXAMINE);
    list_free(&list);
}

Test(defects_time, a_slow_run_is_recorded_only_if_no_examination_can_come)
{
    struct schedule schedule = {20 * MINUTE, .searched_ns = 12 * RUN_NS, .run_ns = 12 * RUN_NS};
    struct defect_list list = {};
    static struct task task;
    struct defect *const entry = check_add(&list, 1);

    entry->has_story = false;
    cr_assert_eq(task_at(&list, schedule, &task), 0);
    schedule.searched_ns = schedule.for_ns - 2 * schedule.run_ns;
    cr_assert_eq(task_at(&list, schedule, &task), TASK_RECORD);
    task_end(&list, &task, 0);
    check_add(&list, 2)->has_story = false;
    schedule.searched_ns = schedule.run_ns = RUN_NS;
    cr_assert_eq(task_at(&list, schedule, &task), TASK_RECORD);
    list_free(&list);
}

/* The mark is for one of the entry's failures, so the status hangs on their examination. */
Test(defects_time, what_cannot_wait_gets_a_minute_more_and_is_then_no_pass)
{
    static struct command command = {.for_ns = MINUTE, .jobs = 2};
    struct defect *const entry = failure_add(&command.list, SLOW_SEEDS + 1, LOST, FAULT_SET(KILL));

    (void)failure_add(&command.list, SLOW_SEEDS + 2, LOST, FAULT_SET(PAUSE));
    cr_assert_null(mark_set(&command.list, entry->number, &(struct triage){.mark = MARK_KNOWN}));
    marks_apply(&command.list);
    cr_assert_eq(defect_gate(&command.list, entry), GATE_PASSES);
    failure_add(&command.list, SLOW_SEEDS + 3, "check: slow", 0)->has_story = false;
    while (command_step(&command)) {
    }
    cr_assert_eq(command.now_ns, MINUTE + SCHEDULE_OVERTIME_NS + RUN_NS, "the first seed follows");
    cr_assert_eq(defect_gate(&command.list, entry), GATE_UNVERIFIED);
    list_free(&command.list);
}

/* ---- The order ------------------------------------------------------------------------------- */

Test(defects_time, an_entry_is_finished_before_its_symptom_gets_another)
{
    const struct schedule schedule = {};
    struct defect_list list = {};
    struct defect *const sampled = defect_add(&list, DEFECT_MINIMIZED, FAULT_SET(KILL));
    struct defect *const partial = defect_add(&list, DEFECT_EXAMINED, FAULT_SET(CLOCK_STEP));
    struct defect *const kin =
        failure_add(&list, 1, LOST, FAULT_SET(KILL) | FAULT_SET(FAILED_WRITE));

    sampled->work.has_sample = true;
    partial->work.turns = 100;
    cr_assert_eq(schedule_minimizing(&list, &schedule), partial, "a harsher run is only a doubt");
    for (uint64_t seed = 2; seed < 50; seed++)
        (void)failure_add(&list, seed, LOST, FAULT_SET(PAUSE));
    cr_assert_eq(schedule_minimizing(&list, &schedule), kin, "one plan cannot take all turns");
    partial->work.turns = 0;
    cr_assert_eq(schedule_minimizing(&list, &schedule), partial);

    struct defect *const passing = defect_add(&list, DEFECT_MINIMIZED, FAULT_SET(PAUSE));
    passing->state = DEFECT_VERIFIED;
    cr_assert_eq(schedule_minimizing(&list, &schedule), kin, "its failures stand against a fix");
    list_remove(&list, passing);
    struct defect *const new = failure_add(&list, 50, "check: new", 0);
    cr_assert_eq(schedule_minimizing(&list, &schedule), new);
    list_free(&list);
}

/* ---- Steering -------------------------------------------------------------------------------- */

static uint32_t percent_without_losses(const struct defect_list *list)
{
    uint32_t count = 0;

    for (uint64_t seed = 1; seed <= 1000; seed++) {
        const struct steering steering = list_steer(list, seed);
        count += fault_set_has(steering.classes, FAULT_CLASS_POWER_LOSS) || steering.rules != 0;
    }
    return count / 10;
}

Test(defects_time, most_seeds_keep_their_power_losses_until_the_loss_is_known)
{
    const fault_set both = FAULT_SET(POWER_LOSS) | FAULT_SET(PARTITION);
    struct defect_list list = {};
    struct defect *const defect = defect_add(&list, DEFECT_EXAMINED, both);
    char text[CAUSE_TEXT_BYTES];

    (void)defect_add(&list, DEFECT_MINIMIZED, both);
    defect_add(&list, DEFECT_MINIMIZED, FAULT_SET(POWER_LOSS))->cause.fault_count = 2;
    defect_add(&list, DEFECT_EXAMINED, FAULT_SET(FINAL_POWER_LOSS))->rule =
        (struct avoidance){.rule = AVOID_LOSS, .files = "any *"};
    const uint32_t percent = percent_without_losses(&list);
    cr_assert(percent > 25 && percent < 45, "%u", percent);
    cr_assert_str_eq(list_left_out(&list, defect, text), "some runs now leave out power losses");

    defect->rule = (struct avoidance){.rule = AVOID_LOSS, .files = "write log"};
    cr_assert_gt(percent_without_losses(&list), 75);
    defect->strays = 1; /* It has failed without that loss. */
    cr_assert_eq(percent_without_losses(&list), percent);
    defect->stage = DEFECT_MINIMIZED;
    defect->cause.classes = FAULT_SET(POWER_LOSS);
    cr_assert_gt(percent_without_losses(&list), 75);
    list_free(&list);
}
