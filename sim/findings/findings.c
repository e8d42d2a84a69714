/* The loop of --findings: it gives each idle worker a seed, or a task of the minimizer. */
#include "sim/findings/session.h"

#include "common/signals/signals.h"
#include "oracle/verdict/verdict.h"
#include "sim/base/host_memory.h"
#include "sim/base/panic.h"
#include "sim/base/texts.h"
#include "sim/main/report/json.h"
#include "sim/main/run/test_search.h"
#include "sim/plan/parse.h"

#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

/* A task begins only while minimizing has had less than this percentage of the time of searching.
 * The difference leaves time to examine a new failure while a plan is being shrunk. */
#define EXAMINE_PERCENT 110u
#define SHRINK_PERCENT  90u

#define ADVANCE_RUNS \
    10u /* A task counts for so many in advance, so it has failures to choose from. */
#define EXAMINE_RUNS      20u                /* With less time left, a failure is only recorded. */
#define EXAMINE_RUNS_MOST 80u                /* One very long run must not take all the time. */
#define SHRINK_RUNS       30u                /* With less, no plan is shrunk. */
#define TURN_RUNS         150u               /* A turn of shrinking gets at least so many, */
#define TURN_NS           (60 * OCTO_SECOND) /* so much time, */
#define TURN_PERCENT      25u                /* and so much of the time of searching. */
#define FINISH_PERCENT    20u /* of the time that is left, for the minimizer's last runs */
#define PUBLISH_NS        (2 * OCTO_SECOND)

static const int signals[] = {SIGINT, SIGTERM, SIGHUP};
static volatile sig_atomic_t interruption;

/* A worker takes the seeds of one group, because they share their start. Seats, the loop and the
 * list count the seeds by their places, which order_seed maps. */
struct seat {
    struct task task; /* Its kind is 0 while the worker is idle. */
    struct steering steering;
    uint64_t began_ns;
    uint64_t place; /* of the task's seed */
    uint64_t next_seed, seeds_left;
    struct timespec saved; /* when the task has last saved its plan */
};

struct loop {
    struct findings findings;
    struct search *search;
    struct seat *seats;
    uint32_t jobs;
    uint64_t ends_ns;               /* 0: there is no limit */
    uint64_t next_seed, seeds_left; /* that no worker has taken */
    uint64_t published_ns;
    bool cannot_start;      /* The test of `-- COMMAND` does not run. */
    struct run_result last; /* is that run */
};

/* ---- Time ------------------------------------------------------------------------------------ */

static uint64_t spent_ns(const struct loop *loop, bool on_seeds)
{
    uint64_t spent = on_seeds ? loop->findings.searched_ns : loop->findings.minimized_ns;

    for (const struct seat *seat = loop->seats; seat < loop->seats + loop->jobs; seat++) {
        if (seat->task.kind != 0 && (seat->task.kind == TASK_SEED) == on_seeds)
            spent += sim_clock_ns() - seat->began_ns;
    }
    return spent;
}

static uint64_t mean_run_ns(const struct findings *findings)
{
    return findings->searched_ns / octo_max_u64(findings->sums.runs, 1);
}

static bool seeds_remain(const struct loop *loop)
{
    bool remain = loop->seeds_left > 0;

    for (uint32_t i = 0; i < loop->jobs; i++)
        remain |= loop->seats[i].seeds_left > 0;
    return remain && !loop->cannot_start;
}

/* Returns the time that a task of the minimizer may have now, or 0 if it has to wait. Without
 * --for it never waits, so that the list of a single worker does not depend on the clock. */
static uint64_t allowance_ns(const struct loop *loop, const struct defect *defect)
{
    const struct findings *const findings = &loop->findings;
    const uint64_t for_ns = findings->program->arguments.for_ns;
    const uint64_t run_ns = mean_run_ns(findings);
    const uint64_t searched = spent_ns(loop, true);
    const uint64_t minimized = spent_ns(loop, false) + ADVANCE_RUNS * run_ns;
    const bool examines = defect->stage == DEFECT_WAITING,
               shares = for_ns != 0 && seeds_remain(loop);
    uint64_t left_ns = sim_time_left_ns(findings->program);

    if (shares && minimized / (examines ? EXAMINE_PERCENT : SHRINK_PERCENT) > searched / 100)
        return 0;
    if (shares && !examines) {
        const uint64_t half_ns = for_ns / 2 * loop->jobs;
        left_ns = octo_min_u64(left_ns, half_ns - octo_min_u64(half_ns, minimized));
    }
    return left_ns / (examines ? EXAMINE_RUNS : SHRINK_RUNS) >= run_ns ? left_ns : 0;
}

/* ---- Tasks ----------------------------------------------------------------------------------- */

static void plan_name(const struct loop *loop, struct task *task, const struct defect *defect)
{
    (void)folder_path(&loop->findings.folder, defect, DEFECT_PLAN, task->plan);
}

static void run_name(const struct loop *loop, struct task *task, struct failure *failure)
{
    failure->is_taken = true;
    task->seed = failure->seed;
    memcpy(task->signature, failure->signature, sizeof task->signature);
    list_omission(&loop->findings.list, failure->steering, &task->omission);
    if (failure->from_plan)
        plan_name(loop, task, list_find(&loop->findings.list, task->defect));
}

static void task_begin(const struct loop *loop, struct task *task, enum task_kind kind,
                       struct defect *defect)
{
    char path[PATH_MAX];

    *task = (struct task){kind, task->worker, defect->number, .seed = defect->seed,
                          .ends_ns = loop->ends_ns};
    (void)unlink(folder_work_path(&loop->findings.folder, task->worker, DEFECT_PLAN, path));
    memcpy(task->signature, defect->signature, sizeof task->signature);
    if (kind == TASK_SHRINK || kind == TASK_VERIFY)
        plan_name(loop, task, defect);
    defect->is_busy = true;
}

/* A long --for may be ended early, so one plan must not take all its share at once. */
static void turn_limit(const struct loop *loop, struct task *task)
{
    const uint64_t turn_ns =
        octo_max_u64(octo_max_u64(TURN_NS, TURN_RUNS * mean_run_ns(&loop->findings)),
                     spent_ns(loop, true) / 100 * TURN_PERCENT);

    task->is_turn = seeds_remain(loop) && task->for_ns > turn_ns;
    if (task->is_turn)
        task->for_ns = turn_ns;
}

static bool minimizing_choose(struct loop *loop, struct task *task)
{
    struct defect_list *const list = &loop->findings.list;
    struct defect *defect;

    while ((defect = list_next(list)) != NULL && allowance_ns(loop, defect) != 0 &&
           folder_is_edited(&loop->findings.folder, defect, DEFECT_PLAN))
        defect->is_spent = true;
    const uint64_t left_ns = defect != NULL ? allowance_ns(loop, defect) : 0;
    if (left_ns == 0)
        return false;
    if (defect->stage == DEFECT_WAITING) {
        task_begin(loop, task, TASK_EXAMINE, defect);
        run_name(loop, task, list_mildest(list, defect, false));
        task->suspects = list_shared(list, defect);
        task->for_ns = loop->ends_ns != 0 ? EXAMINE_RUNS_MOST * mean_run_ns(&loop->findings) : 0;
        return true;
    }
    task_begin(loop, task, defect->stage == DEFECT_EXAMINED ? TASK_SHRINK : TASK_RETRY, defect);
    task->for_ns = loop->ends_ns != 0 ? left_ns / 100 * (100 - FINISH_PERCENT) : 0;
    if (defect->has_slipped)
        memcpy(task->places, defect->cause.places, sizeof task->places);
    if (task->kind == TASK_RETRY) {
        run_name(loop, task, &defect->spare);
        task->suspects = defect->shared;
        defect->has_spare = false;
        defect->retries++;
    } else {
        turn_limit(loop, task);
        defect->turns++;
    }
    return true;
}

/* A failure that has to wait gets its plan at once, even if the time is over. */
static bool recording_choose(struct loop *loop, struct task *task)
{
    struct defect_list *const list = &loop->findings.list;

    for (size_t i = 0; i < list->count; i++) {
        struct defect *const entry = list->defects[i];
        struct failure *const failure = entry->stage == DEFECT_WAITING && !entry->has_story &&
                                                !entry->is_busy && !entry->is_unrecorded
                                            ? list_mildest(list, entry, true)
                                            : NULL;
        if (failure == NULL)
            continue;
        task_begin(loop, task, TASK_RECORD, entry);
        run_name(loop, task, failure);
        task->ends_ns = 0;
        if (entry->has_plan && strcmp(entry->signature, failure->signature) == 0)
            plan_name(loop, task, entry);
        return true;
    }
    return false;
}

static bool seed_choose(struct loop *loop, struct seat *seat)
{
    struct defect_list *const list = &loop->findings.list;
    struct seat *owner = seat;

    if (!seeds_remain(loop))
        return false;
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
    seat->task = (struct task){TASK_SEED, seat->task.worker, .seed = order_seed(list, seat->place)};
    seat->steering = list_steer(list, seat->task.seed);
    list_omission(list, seat->steering, &seat->task.omission);
    return true;
}

/* The next command begins with the lowest seed that has not ended, so that it skips none. */
static void seeds_note(struct loop *loop)
{
    uint64_t lowest = loop->next_seed;

    for (const struct seat *seat = loop->seats; seat < loop->seats + loop->jobs; seat++) {
        if (seat->task.kind == TASK_SEED)
            lowest = octo_min_u64(lowest, seat->place);
        if (seat->seeds_left > 0)
            lowest = octo_min_u64(lowest, seat->next_seed);
    }
    loop->findings.list.next_seed = octo_max_u64(loop->findings.list.next_seed, lowest);
}

static bool task_choose(struct loop *loop, struct seat *seat)
{
    /* The first seed runs in any case, because no verdict is possible without it. */
    const bool has_time =
        sim_time_left_ns(loop->findings.program) != 0 || spent_ns(loop, true) == 0;

    return (has_time && minimizing_choose(loop, &seat->task)) ||
           recording_choose(loop, &seat->task) || (has_time && seed_choose(loop, seat));
}

/* ---- The callbacks of the search ------------------------------------------------------------- */

static bool work(void *context, const struct search_worker *worker, const void *task, void *result)
{
    const struct findings *const findings = &((struct loop *)context)->findings;

    return task_perform(findings->program, &findings->folder, &findings->list, worker, task,
                        result);
}

/* The death of a worker is a failure of the simulator. */
static const struct task_result *result_of(const struct loop *loop, const struct search_run *run)
{
    static struct task_result lost;
    const struct task *const task = run->task;

    if (run->ending == SEARCH_DONE)
        return run->result;
    lost.report = (struct task_report){.why = PANIC_INTERNAL_ERROR ": a worker has died"};
    run_result_clear(&lost.run);
    lost.run.options = loop->findings.program->arguments.options;
    lost.run.options.seed = task->seed;
    verdict_undecided(&lost.run.sim.verdict, lost.report.why);
    return &lost;
}

static enum search_answer take(void *context, const struct search_run *run)
{
    struct loop *const loop = context;
    struct findings *const findings = &loop->findings;
    const struct task *const task = run->task;
    const struct task_result *const result = result_of(loop, run);
    const struct test_results *const tests = &result->run.failure.tests;
    struct seat *const seat = &loop->seats[task->worker];

    if (interruption != 0) /* It may have reached the task too. */
        return SEARCH_STOP;
    if (task->kind == TASK_SEED) {
        findings->searched_ns += sim_clock_ns() - seat->began_ns;
        entries_seed_take(findings, &result->run, &result->report.cause, seat->steering);
        if (sim_runs_test(&findings->program->arguments) && (tests->none_ran || tests->unstarted)) {
            loop->cannot_start = true;
            loop->last = result->run;
        }
    } else {
        findings->minimized_ns += task->kind < TASK_VERIFY ? sim_clock_ns() - seat->began_ns : 0;
        entries_report_take(findings, task, &result->report);
    }
    seat->task.kind = 0;
    seeds_note(loop);
    entries_publish(findings, false);
    return run->ending == SEARCH_NOT_MADE ? SEARCH_STOP : SEARCH_GO_ON;
}

static void plans_follow(struct loop *loop)
{
    char path[PATH_MAX];
    struct stat status;

    for (struct seat *seat = loop->seats; seat < loop->seats + loop->jobs; seat++) {
        if (seat->task.kind <= TASK_SEED ||
            stat(folder_work_path(&loop->findings.folder, seat->task.worker, DEFECT_PLAN, path),
                 &status) != 0 ||
            memcmp(&status.st_mtim, &seat->saved, sizeof seat->saved) == 0)
            continue;
        seat->saved = status.st_mtim;
        entries_progress_take(&loop->findings, &seat->task);
    }
}

static void progress_show(struct loop *loop)
{
    struct findings *const findings = &loop->findings;
    char text[SIM_PROGRESS_BYTES] = "";
    struct octo_text out = {text, sizeof text, 0};

    octo_text_add(&out, "%" PRIu64 " runs, %" PRIu64 " broken", findings->sums.runs,
                  findings->sums.broken);
    if (loop->ends_ns != 0)
        octo_text_add(&out, ", %" PRIu64 " s left",
                      sim_time_left_ns(findings->program) / (uint64_t)OCTO_SECOND);
    for (const struct seat *seat = loop->seats; seat < loop->seats + loop->jobs; seat++) {
        if (seat->task.kind > TASK_SEED && seat->task.kind != TASK_KNOWN)
            octo_text_add(&out, ", %s %" PRIu64,
                          seat->task.kind == TASK_VERIFY ? "verifying" : "minimizing",
                          seat->task.defect);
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
        entries_publish(&loop->findings, true);
    }
    return interruption == 0 && !loop->findings.folder.has_failed;
}

/* ---- The stages ------------------------------------------------------------------------------ */

/* Waits for an idle worker, which is the one that gets the next task. NULL: the search has stopped.
 */
static struct seat *seat_await(struct loop *loop)
{
    struct seat *seat = loop->seats;

    if (!search_wants(loop->search))
        return NULL;
    while (seat->task.kind != 0)
        seat++;
    seat->task.worker = (uint32_t)(seat - loop->seats);
    return seat;
}

static void seat_start(struct loop *loop, struct seat *seat)
{
    seat->began_ns = sim_clock_ns();
    search_add(loop->search, &seat->task, (struct search_order){.group = 0});
}

static bool defects_verify(struct loop *loop)
{
    const struct defect_list *const list = &loop->findings.list;

    for (size_t i = 0; i < list->count; i++) {
        if (list->defects[i]->stage == DEFECT_WAITING)
            continue;
        struct defect *const defect = list->defects[i];
        struct seat *const seat = seat_await(loop);
        if (seat == NULL)
            return false;
        task_begin(loop, &seat->task, TASK_VERIFY, defect);
        seat->task.verifies = defect->status != DEFECT_OPEN;
        seat->task.jobs = (uint32_t)octo_max_u64(1, loop->jobs / list->count);
        seat_start(loop, seat);
    }
    return search_finish(loop->search);
}

static bool known_read(struct loop *loop, const struct sim_known *known)
{
    const struct sim_arguments *const arguments = &loop->findings.program->arguments;

    for (uint32_t i = 0; i < known->plan_count; i++) {
        struct seat *const seat = seat_await(loop);
        if (seat == NULL)
            return false;
        seat->task = (struct task){.worker = seat->task.worker};
        if (!sim_known_plan_path(known, i, arguments->known, arguments->scenario.name,
                                 seat->task.plan))
            continue;
        seat->task.kind = TASK_KNOWN;
        seat_start(loop, seat);
    }
    return search_finish(loop->search);
}

/* A task that ends may leave new work for the idle workers. */
static void tasks_run(struct loop *loop)
{
    list_settle(&loop->findings.list);
    for (struct seat *seat; (seat = seat_await(loop)) != NULL;) {
        if (task_choose(loop, seat))
            seat_start(loop, seat);
        else if (!search_await(loop->search))
            return;
    }
}

static enum sim_exit conclude(struct loop *loop)
{
    struct findings *const findings = &loop->findings;
    const struct sim_program *const program = findings->program;
    struct sim_sums *const sums = &findings->sums;
    struct judge_search search = sim_sums_judge(program, sums);

    sums->wall_ns = sim_clock_ns() - program->began_ns;
    sums->interrupted = interruption != 0;
    sums->complete = !sums->interrupted;
    entries_publish(findings, true);
    sim_progress_clear(&findings->progress);
    if (program->arguments.json)
        sim_json_sums(program, sums, NULL);
    else
        report_list(findings, program->out);
    search.found[FOUND_FAILURE] = findings->has_other_failure;
    search.found[FOUND_UNDECIDED] |= sums->runs == 0;
    for (size_t i = 0; i < findings->list.count; i++) {
        const struct defect *const defect = findings->list.defects[i];
        search.found[FOUND_FAILURE] |= defect->status == DEFECT_OPEN && !defect->is_known;
    }
    if (findings->folder.has_failed)
        return SIM_EXIT_USAGE;
    return test_status(program, &loop->last, sim_judge(program, &search));
}

static void interrupt(int number)
{
    interruption = number;
}

static enum sim_exit loop_run(struct loop *loop, const struct sim_known *known)
{
    struct sim_program *const program = loop->findings.program;
    struct sim_arguments *const arguments = &program->arguments;
    struct defect_list *const list = &loop->findings.list;
    const struct search_settings settings = {.context = loop,
                                             .task_bytes = sizeof(struct task),
                                             .result_bytes = sizeof(struct task_result),
                                             .work = work,
                                             .take = take,
                                             .goes_on = goes_on,
                                             .jobs = loop->jobs,
                                             .name = program->name,
                                             .largest = &arguments->options,
                                             .no_checkpoints = arguments->no_checkpoints};

    order_begin(list, arguments);
    loop->next_seed = arguments->first;
    loop->seeds_left = octo_min_u64(arguments->last - arguments->first, UINT64_MAX - 1) + 1;
    loop->ends_ns = arguments->for_ns != 0 ? program->began_ns + arguments->for_ns : 0;
    for (size_t i = 0; i < sizeof signals / sizeof signals[0]; i++) {
        if (signal(signals[i], interrupt) == SIG_IGN)
            (void)signal(signals[i], SIG_IGN);
    }
    host_memory_require((loop->search = search_open(&settings)) != NULL);
    if (defects_verify(loop) && known_read(loop, known))
        tasks_run(loop);
    search_close(loop->search);
    plans_follow(loop);
    if (list->mixed != 0 && loop->findings.sums.runs > 0) /* There, a place is not a seed. */
        arguments->first = loop->findings.lowest_seed;
    return conclude(loop);
}

/* A command is known by its words, without their folders and without Cargo's hash. */
static void test_name(const struct sim_arguments *arguments, char name[OCTO_SIGNATURE_BYTES])
{
    struct octo_text out = {name, OCTO_SIGNATURE_BYTES, 0};

    if (arguments->test.words == NULL)
        octo_text_add(&out, "%s", arguments->scenario.name);
    for (char *const *word = arguments->test.words; word != NULL && *word != NULL; word++) {
        const char *const last = last_name(*word), *const dash = strrchr(last, '-');
        const bool hashed =
            dash != NULL && strlen(dash) == 17 && strspn(dash + 1, "0123456789abcdef") == 16;
        octo_text_add(&out, "%s%.*s", out.used > 0 ? " " : "",
                      (int)(strlen(last) - (hashed ? 17 : 0)), last);
    }
    (void)name_clean(name);
}

enum sim_exit sim_findings(struct sim_program *program)
{
    const struct sim_arguments *const arguments = &program->arguments;
    static struct sim_known known;
    static struct loop loop;
    struct findings *const findings = &loop.findings;
    char name[OCTO_SIGNATURE_BYTES] = "", error[SIM_KNOWN_ERROR_BYTES];
    enum sim_exit status = SIM_EXIT_USAGE;

    if (arguments->known != NULL && !sim_known_read(&known, arguments->known, error)) {
        sim_complain(program, "%s", error);
        return SIM_EXIT_USAGE;
    }
    findings->program = program;
    findings->known = known;
    findings->known.plan_count = 0;
    findings->folder = (struct findings_folder){arguments->findings, .teller = program->name};
    loop.jobs = arguments->jobs != 0 ? arguments->jobs
                                     : (uint32_t)octo_min_u64(cpus_usable(), SIM_JOBS_MAX);
    host_memory_require((loop.seats = calloc(loop.jobs, sizeof *loop.seats)) != NULL);
    test_name(arguments, name);
    if (folder_open(&findings->folder, name, &findings->list)) {
        program->findings = findings;
        program->known = arguments->known != NULL ? &findings->known : NULL;
        findings->progress = sim_progress_begin(arguments->quiet, arguments->json);
        sim_progress_follow(&findings->progress);
        status = loop_run(&loop, &known);
        sim_progress_unfollow(&findings->progress);
        folder_close(&findings->folder);
    }
    list_free(&findings->list);
    free(loop.seats);
    (void)fflush(program->out);
    if (interruption != 0)
        command_signal_end(interruption);
    return status;
}
