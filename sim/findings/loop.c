/* The loop of --findings: it gives each idle worker a seed, or the task that the list needs. */
#include "sim/findings/session.h"

#include "common/text/text.h"
#include "oracle/verdict/verdict.h"
#include "sim/base/host_memory.h"
#include "sim/base/panic.h"
#include "sim/defects/steering.h"
#include "sim/min/cause_survey.h"
#include "sim/run/failed_tests.h"

#include <inttypes.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

constexpr uint64_t PUBLISH_NS = 2 * OCTO_SECOND;

/* A worker takes the seeds of one group, because they share their start. Seats, the loop and the
 * list count the seeds by their places, which order_seed maps. */
struct seat {
    struct assignment assignment; /* The kind of its task is 0 while the worker is idle. */
    uint64_t began_ns;
    uint64_t place; /* of the task's seed */
    uint64_t next_seed, seeds_left;
    struct timespec saved; /* when the task has last saved its plan */
};

struct loop {
    struct findings *findings;
    struct defect_store store;
    const volatile sig_atomic_t *stop;
    struct search *search;
    struct verify_seeds *verified; /* The verifications share their search. */
    struct seat *seats;
    uint32_t jobs;
    uint64_t ends_ns;               /* 0: there is no limit */
    uint64_t next_seed, seeds_left; /* that no worker has taken */
    uint64_t published_ns;
};

/* ---- Time ------------------------------------------------------------------------------------ */

static uint64_t *account_of(struct findings *findings, enum task_kind kind)
{
    if (kind == TASK_SEED)
        return &findings->searched_ns;
    return kind == TASK_AIM || kind >= TASK_REPLAY ? &findings->verified_ns
                                                   : &findings->minimized_ns;
}

static uint64_t spent_ns(const struct loop *loop, const uint64_t *account)
{
    uint64_t spent = *account;

    for (const struct seat *seat = loop->seats; seat < loop->seats + loop->jobs; seat++) {
        const enum task_kind kind = seat->assignment.task.kind;
        if (kind != 0 && account_of(loop->findings, kind) == account)
            spent += sim_clock_ns() - seat->began_ns;
    }
    return spent;
}

/* ---- Seeds ----------------------------------------------------------------------------------- */

static bool seeds_remain(const struct loop *loop)
{
    bool remain = loop->seeds_left > 0;

    for (uint32_t i = 0; i < loop->jobs; i++)
        remain |= loop->seats[i].seeds_left > 0;
    return remain && !loop->findings->cannot_start;
}

static void seed_choose(struct loop *loop, struct seat *seat)
{
    struct defect_list *const list = &loop->findings->list;
    struct seat *owner = seat;

    if (seat->seeds_left == 0)
        seat->next_seed = loop->next_seed;
    for (; loop->seeds_left > 0 &&
           (seat->seeds_left == 0 ||
            (loop->next_seed == seat->next_seed + seat->seeds_left &&
             order_group(list, loop->next_seed) == order_group(list, seat->next_seed)));
         loop->seeds_left--, loop->next_seed++)
        seat->seeds_left++;
    for (uint32_t i = 0; owner->seeds_left == 0; i++)
        owner = &loop->seats[i];
    owner->seeds_left--;
    seat->place = owner->next_seed++;
    const uint64_t seed = order_seed(list, seat->place);
    seat->assignment.task =
        (struct task){TASK_SEED, .seed = seed, .steering = list_steer(list, seed)};
}

/* The next command begins with the lowest seed that has not ended, so that it skips none. */
static void seeds_note(struct loop *loop)
{
    uint64_t lowest = loop->next_seed;

    for (const struct seat *seat = loop->seats; seat < loop->seats + loop->jobs; seat++) {
        if (seat->assignment.task.kind == TASK_SEED)
            lowest = octo_min_u64(lowest, seat->place);
        if (seat->seeds_left > 0)
            lowest = octo_min_u64(lowest, seat->next_seed);
    }
    loop->findings->list.next_seed = octo_max_u64(loop->findings->list.next_seed, lowest);
}

static void doubt_add(struct findings *findings, const struct run_result *run, bool repeats)
{
    struct doubt *doubt = findings->doubts;
    const char *const why = run_why(run);

    /* Reasons that differ only from their first number on are one. */
    while (doubt < findings->doubts + findings->doubt_count &&
           strncmp(doubt->why, why, octo_max_u64(strcspn(why, "0123456789"), 24)) != 0)
        doubt++;
    if (doubt == findings->doubts + DOUBTS_MAX)
        return;
    findings->doubt_count += doubt->runs == 0;
    if (doubt->runs++ > 0 && (doubt->repeats || !repeats))
        return;
    (void)snprintf(doubt->why, sizeof doubt->why, "%s", why);
    doubt->seed = run->options.seed;
    doubt->repeats = repeats;
}

static void failure_take(struct findings *findings, const struct run_result *run,
                         struct failure *failure)
{
    const struct sim_known_run limits = {findings->program->arguments.scenario.name,
                                         run->sim.faults};

    cause_take(&failure->run, run, failure->signature);
    if (!sim_known_lists(&findings->known, failure->signature, &limits))
        list_take(&findings->list, failure);
}

/* Each test that has failed in the run is a failure of its own. */
static void failures_take(struct findings *findings, const struct task *task,
                          const struct task_result *result)
{
    const struct run_result *const run = &result->run;
    const struct test_results *const tests = &run->failure.tests;
    struct failure own = {
        .seed = task->seed, .steering = task->steering, .run = result->report.cause};

    if (run_status(run) != SIM_EXIT_BROKEN || run->known)
        return;
    octo_sim_signature(&run->sim.verdict, own.signature);
    (void)snprintf(own.why, sizeof own.why, "%s", run_why(run));
    failure_take(findings, run, &own);
    for (uint32_t i = 0; i < tests->failed_count; i++) {
        struct failure other = own;
        failed_test_signature(&tests->failed[i], other.signature);
        failed_test_why(&tests->failed[i], other.why);
        if (strcmp(other.signature, own.signature) != 0)
            failure_take(findings, run, &other);
    }
    if (tests->left_out > findings->list.tests_left_out)
        findings->list.tests_left_out = tests->left_out;
}

static void seed_count(struct findings *findings, const struct run_result *run,
                       struct steering steering)
{
    const struct test_results *const tests = &run->failure.tests;
    const bool is_plain = steering.classes == 0 && steering.rules == 0;
    struct defect_list *const list = &findings->list;
    const uint64_t last = findings->sums.last;

    if (findings->sums.runs == 0 || run->options.seed < findings->lowest_seed)
        findings->lowest_seed = run->options.seed;
    sim_sums_add(&findings->sums, run);
    findings->sums.last = octo_max_u64(last, run->options.seed);
    findings->sums.known += run_status(run) == SIM_EXIT_BROKEN && run->known;
    list->runs++;
    for (enum fault_class which = 0; which < FAULT_CLASS_COUNT && is_plain; which++)
        list->runs_with[which] += run->faults.of[which] > 0;
    if (run_status(run) == SIM_EXIT_UNDECIDED) {
        list->undecided++;
        doubt_add(findings, run, is_plain);
    }
    if (sim_runs_test(&findings->program->arguments) && (tests->none_ran || tests->unstarted)) {
        findings->cannot_start = true;
        findings->last = *run;
    }
}

/* ---- The callbacks of the search ------------------------------------------------------------- */

static bool work(void *context, const struct search_worker *worker, const void *task, void *result)
{
    const struct loop *const loop = context;
    const struct errand errand = {loop->findings->program, &loop->findings->folder,
                                  &loop->findings->list, loop->verified, task};

    return task_perform(&errand, worker, result);
}

/* The death of a worker is a failure of the simulator. */
static const struct task_result *result_of(const struct loop *loop, const struct search_run *run)
{
    static struct task_result lost;
    const struct task *const task = &((const struct assignment *)run->task)->task;

    if (run->ending == SEARCH_DONE)
        return run->result;
    lost.report = (struct task_report){.why = PANIC_INTERNAL_ERROR ": a worker has died"};
    run_result_clear(&lost.run);
    lost.run.options = loop->findings->program->arguments.options;
    lost.run.options.seed = task->seed;
    verdict_undecided(&lost.run.sim.verdict, lost.report.why);
    return &lost;
}

static enum search_answer take(void *context, const struct search_run *run)
{
    struct loop *const loop = context;
    struct findings *const findings = loop->findings;
    const struct assignment *const assignment = run->task;
    const struct task *const task = &assignment->task;
    const struct task_result *const result = result_of(loop, run);
    struct seat *const seat = &loop->seats[assignment->worker];

    if (*loop->stop != 0) /* The signal may have reached the task too. */
        return SEARCH_STOP;
    *account_of(findings, task->kind) += sim_clock_ns() - seat->began_ns;
    findings->worker = assignment->worker;
    if (task->kind <= TASK_AIM)
        failures_take(findings, task, result);
    if (task->kind == TASK_SEED)
        seed_count(findings, &result->run, task->steering);
    else if (task->kind == TASK_AIM)
        results_aimed(&findings->list, task, run_status(&result->run) != SIM_EXIT_UNDECIDED);
    else
        results_take(&findings->list, &loop->store, task, &result->report);
    if (result->report.ending == TASK_OUT_OF_TIME)
        entries_progress_take(findings, assignment);
    if (task->kind == TASK_KNOWN && result->report.ending != TASK_DONE)
        sim_complain(findings->program, "note: %s excuses nothing: %s", assignment->plan,
                     result->report.why);
    seat->assignment.task.kind = 0;
    seeds_note(loop);
    results_settle(&findings->list, &loop->store);
    entries_publish(findings, false);
    return run->ending == SEARCH_NOT_MADE ? SEARCH_STOP : SEARCH_GO_ON;
}

static void plans_follow(struct loop *loop)
{
    char path[PATH_MAX];
    struct stat status;

    for (struct seat *seat = loop->seats; seat < loop->seats + loop->jobs; seat++) {
        if (seat->assignment.task.kind <= TASK_AIM ||
            stat(folder_work_path(&loop->findings->folder, seat->assignment.worker, DEFECT_PLAN,
                                  path),
                 &status) != 0 ||
            memcmp(&status.st_mtim, &seat->saved, sizeof seat->saved) == 0)
            continue;
        seat->saved = status.st_mtim;
        entries_progress_take(loop->findings, &seat->assignment);
    }
}

static void progress_show(struct loop *loop)
{
    struct findings *const findings = loop->findings;
    char text[SIM_PROGRESS_BYTES] = "";
    struct octo_text out = {text, sizeof text, 0};

    octo_text_add(&out, "%" PRIu64 " runs, %" PRIu64 " broken", findings->sums.runs,
                  findings->sums.broken);
    if (loop->ends_ns != 0)
        octo_text_add(&out, ", %" PRIu64 " s left",
                      sim_time_left_ns(findings->program) / (uint64_t)OCTO_SECOND);
    for (const struct seat *seat = loop->seats; seat < loop->seats + loop->jobs; seat++) {
        if (seat->assignment.task.kind > TASK_SEED && seat->assignment.task.kind != TASK_KNOWN)
            octo_text_add(&out, ", %s %" PRIu64,
                          account_of(findings, seat->assignment.task.kind) == &findings->verified_ns
                              ? "verifying"
                              : "minimizing",
                          seat->assignment.task.defect);
    }
    (void)sim_progress_show(&findings->progress, "%s", text);
}

static bool goes_on(void *context)
{
    struct loop *const loop = context;

    plans_follow(loop);
    progress_show(loop);
    if (sim_clock_ns() - loop->published_ns >= PUBLISH_NS) {
        loop->published_ns = sim_clock_ns();
        entries_publish(loop->findings, true);
    }
    return *loop->stop == 0 && !loop->findings->folder.has_failed;
}

/* ---- The stages ------------------------------------------------------------------------------ */

/* Waits for an idle worker, which is the one that gets the next task. NULL: the search has stopped.
 */
static struct seat *seat_await(struct loop *loop)
{
    struct seat *seat = loop->seats;

    if (!search_wants(loop->search))
        return NULL;
    while (seat->assignment.task.kind != 0)
        seat++;
    seat->assignment.worker = (uint32_t)(seat - loop->seats);
    return seat;
}

static void seat_start(struct loop *loop, struct seat *seat)
{
    seat->began_ns = sim_clock_ns();
    search_add(loop->search, &seat->assignment, (struct search_order){.group = 0});
}

/* Adds what a worker needs to know of the list and the command. */
static void assignment_complete(const struct loop *loop, struct assignment *assignment)
{
    const struct findings *const findings = loop->findings;
    const struct task *const task = &assignment->task;
    char path[PATH_MAX];

    assignment->ends_ns = task->is_urgent ? 0 : loop->ends_ns;
    assignment->jobs = loop->jobs;
    list_omission(&findings->list, task->steering, &assignment->omission);
    assignment->plan[0] = '\0';
    if (task->of_own_plan)
        (void)folder_path(&findings->folder, list_find(&findings->list, task->defect), DEFECT_PLAN,
                          assignment->plan);
    else if (task->plan != 0)
        (void)folder_waiting_path(&findings->folder, task->plan, assignment->plan);
    if (task->kind > TASK_AIM)
        (void)unlink(folder_work_path(&findings->folder, assignment->worker, DEFECT_PLAN, path));
}

static bool task_choose(struct loop *loop, struct seat *seat)
{
    struct findings *const findings = loop->findings;
    const struct schedule schedule = {.for_ns = findings->program->arguments.for_ns,
                                      .left_ns = sim_time_left_ns(findings->program),
                                      .searched_ns = spent_ns(loop, &findings->searched_ns),
                                      .minimized_ns = spent_ns(loop, &findings->minimized_ns),
                                      .run_ns = findings->searched_ns /
                                                octo_max_u64(findings->sums.runs, 1),
                                      .jobs = loop->jobs,
                                      .seeds_remain = seeds_remain(loop)};
    const enum schedule_answer answer =
        schedule_next(&findings->list, &loop->store, &schedule, &seat->assignment.task);

    if (answer == SCHEDULE_WAIT)
        return false;
    if (answer == SCHEDULE_SEED)
        seed_choose(loop, seat);
    assignment_complete(loop, &seat->assignment);
    return true;
}

static bool known_read(struct loop *loop, const struct sim_known *known)
{
    const struct sim_arguments *const arguments = &loop->findings->program->arguments;

    for (uint32_t i = 0; i < known->plan_count; i++) {
        struct seat *const seat = seat_await(loop);
        if (seat == NULL)
            return false;
        seat->assignment = (struct assignment){.worker = seat->assignment.worker, .jobs = 1};
        if (!sim_known_plan_path(known, i, arguments->known, arguments->scenario.name,
                                 seat->assignment.plan))
            continue;
        seat->assignment.task.kind = TASK_KNOWN;
        seat_start(loop, seat);
    }
    return search_finish(loop->search);
}

/* A task that ends may leave new work for the idle workers. */
static void tasks_run(struct loop *loop)
{
    for (struct seat *seat; (seat = seat_await(loop)) != NULL;) {
        if (task_choose(loop, seat))
            seat_start(loop, seat);
        else if (!search_await(loop->search))
            return;
    }
}

void loop_run(struct findings *findings, const struct sim_known *known,
              const volatile sig_atomic_t *stop)
{
    const struct sim_program *const program = findings->program;
    const struct sim_arguments *const arguments = &program->arguments;
    struct loop loop = {
        findings,
        entries_store(findings),
        stop,
        .verified = verify_seeds_create(),
        .jobs = arguments->jobs != 0 ? arguments->jobs
                                     : (uint32_t)octo_min_u64(cpus_usable(), SIM_JOBS_MAX),
        .ends_ns = arguments->for_ns != 0 ? program->began_ns + arguments->for_ns : 0,
        .next_seed = arguments->first,
        .seeds_left = octo_min_u64(arguments->last - arguments->first, UINT64_MAX - 1) + 1};
    const struct search_settings settings = {.context = &loop,
                                             .task_bytes = sizeof(struct assignment),
                                             .result_bytes = sizeof(struct task_result),
                                             .work = work,
                                             .take = take,
                                             .goes_on = goes_on,
                                             .jobs = loop.jobs,
                                             .name = program->name,
                                             .largest = &arguments->options,
                                             .no_checkpoints = arguments->no_checkpoints};

    host_memory_require((loop.seats = calloc(loop.jobs, sizeof *loop.seats)) != nullptr);
    host_memory_require((loop.search = search_open(&settings)) != nullptr);
    list_begin(&findings->list);
    results_settle(&findings->list, &loop.store);
    if (known_read(&loop, known))
        tasks_run(&loop);
    search_close(loop.search);
    plans_follow(&loop);
    verify_seeds_destroy(loop.verified);
    free(loop.seats);
}
