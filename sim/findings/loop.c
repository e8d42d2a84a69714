/* The loop of --findings and of a farm: it gives each idle worker a seed, or the task that a list
 * needs. */
#include "sim/findings/seats.h"

#include "common/text/text.h"
#include "oracle/verdict/verdict.h"
#include "sim/base/host_limits.h"
#include "sim/base/host_memory.h"
#include "sim/base/panic.h"
#include "sim/base/texts.h"
#include "sim/defects/steering.h"

#include <inttypes.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>
#include <sys/wait.h>

constexpr uint64_t PUBLISH_NS = 2 * OCTO_SECOND;
constexpr uint64_t LOOK_NS = 20 * OCTO_MS; /* A run of linked code may be far shorter. */

/* What a worker gets. Without lists, it ends before the assignment. */
struct ticket {
    uint32_t list;
    bool is_fed; /* It is a seed of the feed, which needs no seat. */
    alignas(uint64_t) unsigned char fed[LOOP_TASK_BYTES];
    struct assignment assignment;
};

static struct findings *list_select(struct loop *loop, uint32_t list)
{
    loop->list = list;
    loop->findings = loop->feed->lists[list];
    loop->store = entries_store(loop->findings);
    return loop->findings;
}

/* ---- Time ------------------------------------------------------------------------------------ */

static uint64_t *account_of(struct findings *findings, enum task_kind kind)
{
    if (kind == TASK_SEED)
        return &findings->searched_ns;
    if (kind == TASK_REFERENCE)
        return &findings->stepped_ns;
    return kind == TASK_AIM || kind >= TASK_REPLAY ? &findings->verified_ns
                                                   : &findings->minimized_ns;
}

/* All lists share the time. */
static uint64_t spent_ns(const struct loop *loop, enum task_kind like)
{
    struct findings *const any = loop->findings;
    uint64_t spent = 0;

    for (uint32_t i = 0; i < loop->feed->list_count; i++)
        spent += *account_of(loop->feed->lists[i], like);
    for (const struct seat *seat = loop->seats; seat < loop->seats + loop->jobs; seat++) {
        const enum task_kind kind = seat->assignment.task.kind;
        if (kind != 0 && account_of(any, kind) == account_of(any, like))
            spent += sim_clock_ns() - seat->began_ns;
    }
    return spent;
}

/* ---- The callbacks of the search ------------------------------------------------------------- */

static const struct omission *omission_of(const struct loop *loop, const struct ticket *ticket)
{
    const struct omission *const omission =
        loop->feed->list_count > 0 ? &ticket->assignment.omission : nullptr;

    return omission != nullptr && (omission->classes != 0 || omission->rule_count > 0) ? omission
                                                                                       : nullptr;
}

static bool work(void *context, const struct search_worker *worker, const void *task, void *result)
{
    const struct loop *const loop = context;
    const struct loop_feed *const feed = loop->feed;
    const struct ticket *const ticket = task;

    if (ticket->is_fed)
        return feed->work(feed->search.context, worker, ticket->fed, omission_of(loop, ticket),
                          result);
    const struct findings *const findings = feed->lists[ticket->list];
    const struct errand errand = {findings->program,   &findings->folder,
                                  &findings->list,     loop->verified,
                                  &ticket->assignment, &loop->kinds[worker->number]};

    return task_perform(&errand, worker, result);
}

/* With programs, the death of a worker is a failure of the simulator. One that gets no memory
 * exits with the status of a failed harness. */
static const struct task_result *result_of(const struct loop *loop, const struct search_run *run)
{
    static struct task_result lost;
    const struct task *const task = &((const struct ticket *)run->task)->assignment.task;

    if (run->ending == SEARCH_DONE) {
        struct task_report *const report = &((struct task_result *)run->result)->report;
        if (loop->feed->minimizer_ns != 0 && report->ending == TASK_OUT_OF_TIME)
            *report = (struct task_report){.why = "it took too long"};
        return run->result;
    }
    lost.report = (struct task_report){.why = PANIC_INTERNAL_ERROR ": a worker has died"};
    const bool is_starved = run->ending == SEARCH_DIED && WIFEXITED(run->status) &&
                            WEXITSTATUS(run->status) == SIM_EXIT_HARNESS &&
                            begins_with(sim_limit_of_memory(), "ulimit ");
    if (is_starved)
        (void)snprintf(lost.report.why, sizeof lost.report.why, "the simulator lacks memory: %s",
                       sim_limit_of_memory());
    run_result_clear(&lost.run);
    lost.run.options = loop->findings->program->arguments.options;
    lost.run.options.seed = task->seed;
    if (lost.run.options.host == OCTO_SIM_HOST_PROGRAMS || run->ending == SEARCH_NOT_MADE ||
        is_starved)
        verdict_undecided(&lost.run.sim.verdict, lost.report.why);
    else
        linked_death_explain(run, &lost);
    return &lost;
}

/* A seed that passes changes only the counts. */
static void changes_settle(struct loop *loop, const struct task *task, const struct run_result *run)
{
    if (task->kind <= TASK_REFERENCE && run_status(run) == SIM_EXIT_OK)
        return;
    results_settle(&loop->findings->list, &loop->store);
    entries_publish(loop->findings, false);
}

/* The list decides about the lines `avoid`, whatever the feed has told the run. */
static enum search_answer fed_take(struct loop *loop, const struct search_run *run)
{
    const struct loop_feed *const feed = loop->feed;
    struct ticket *const ticket = run->task;
    struct search_run own = *run;
    struct loop_outcome outcome = {};
    static struct task_result result;

    own.task = ticket->fed;
    const enum search_answer answer =
        feed->take(feed->search.context, &own, omission_of(loop, ticket), &outcome);
    if (feed->list_count == 0 || outcome.run == nullptr)
        return answer;
    struct findings *const findings = list_select(loop, ticket->list);
    const struct task *const task = &ticket->assignment.task;
    findings->searched_ns += outcome.run->wall_ns;
    if (run_status(outcome.run) == SIM_EXIT_BROKEN) {
        result.run = *outcome.run;
        result.run.known = false;
        result.report.cause = *outcome.cause;
        (void)failures_take(findings, task, &result);
    }
    seed_count(findings, outcome.run, task->steering);
    tested_kinds_take(findings, outcome.kinds);
    changes_settle(loop, task, outcome.run);
    return answer;
}

/* A run of linked code is cheap, so its seed leaves nothing out at first, and the search misses no
 * failure that --seeds shows. If an open defect ends that run, a second one looks behind it. */
static bool rerun_prepare(const struct loop *loop, struct seat *seat, struct ticket *ticket,
                          const struct run_result *run)
{
    const struct findings *const findings = loop->findings;
    struct task *const task = &seat->assignment.task;
    const struct steering steering = list_steer(&findings->list, task->seed);
    const bool is_first = task->steering.classes == 0 && task->steering.rules == 0;
    const bool differs =
        (steering.classes & fault_counts_set(&run->faults)) != 0 || steering.rules != 0;

    if (task->kind != TASK_SEED || !findings_are_linked(findings) || !is_first || !differs ||
        sim_time_left_ns(findings->program) == 0)
        return false;
    task->steering = steering;
    list_omission(&findings->list, steering, &seat->assignment.omission);
    ticket->assignment = seat->assignment;
    seat->began_ns = sim_clock_ns();
    return true;
}

static enum search_answer take(void *context, const struct search_run *run)
{
    struct loop *const loop = context;
    struct ticket *const ticket = run->task;

    if (ticket->is_fed)
        return fed_take(loop, run);
    struct findings *const findings = list_select(loop, ticket->list);
    const struct assignment *const assignment = &ticket->assignment;
    const struct task *const task = &assignment->task;
    const struct task_result *const result = result_of(loop, run);
    struct seat *const seat = &loop->seats[assignment->worker];

    if (*loop->feed->stop != 0) /* The signal may have reached the task too. */
        return SEARCH_STOP;
    const uint64_t took_ns = sim_clock_ns() - seat->began_ns;
    *account_of(findings, task->kind) += took_ns;
    schedule_task_ends(&findings->list, task, result->report.ending == TASK_OUT_OF_TIME, took_ns);
    findings->worker = assignment->worker;
    findings->tested.cheap_ns += task->kind == TASK_SEED && task->steering.is_brief ? took_ns : 0;
    const bool is_explained = (task->kind == TASK_SEED || task->kind == TASK_AIM) &&
                              failures_take(findings, task, result);
    if (task->kind == TASK_SEED)
        seed_count(findings, &result->run, task->steering);
    else if (task->kind == TASK_REFERENCE)
        reference_count(findings, task, result);
    else if (task->kind == TASK_AIM)
        results_aimed(&findings->list, task, run_status(&result->run) != SIM_EXIT_UNDECIDED);
    else
        results_take(&findings->list, &loop->store, task, &result->report);
    if (result->report.ending == TASK_OUT_OF_TIME)
        entries_progress_take(findings, assignment);
    if (task->kind == TASK_KNOWN && result->report.ending != TASK_DONE)
        sim_complain(findings->program, "note: %s excuses nothing: %s", assignment->plan,
                     result->report.why);
    const bool reruns = is_explained && run->ending == SEARCH_DONE &&
                        rerun_prepare(loop, seat, ticket, &result->run);
    if (!reruns)
        seat->assignment.task = (struct task){};
    if (task->kind == TASK_SEED) {
        seeds_note(loop);
        tested_kinds_take(findings, &result->kinds);
    }
    changes_settle(loop, task, &result->run);
    if (reruns)
        return SEARCH_REPEAT;
    return run->ending == SEARCH_NOT_MADE ? SEARCH_STOP : SEARCH_GO_ON;
}

static void plans_follow(struct loop *loop)
{
    char path[PATH_MAX];
    struct stat status;

    for (struct seat *seat = loop->seats; seat < loop->seats + loop->jobs; seat++) {
        if (seat->assignment.task.kind <= TASK_AIM)
            continue;
        struct findings *const findings = loop->feed->lists[seat->list];
        if (stat(folder_work_path(&findings->folder, seat->assignment.worker, DEFECT_PLAN, path),
                 &status) != 0 ||
            memcmp(&status.st_mtim, &seat->saved, sizeof seat->saved) == 0)
            continue;
        seat->saved = status.st_mtim;
        entries_progress_take(findings, &seat->assignment);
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
        if (seat->assignment.task.kind > TASK_REFERENCE && seat->assignment.task.kind != TASK_KNOWN)
            octo_text_add(&out, ", %s %" PRIu64,
                          account_of(findings, seat->assignment.task.kind) == &findings->verified_ns
                              ? "verifying"
                              : "minimizing",
                          seat->assignment.task.defect);
    }
    (void)sim_progress_show(&findings->progress, "%s", text);
}

/* The lists take turns in being saved. */
static void lists_follow(struct loop *loop)
{
    const struct loop_feed *const feed = loop->feed;

    loop->looked_ns = sim_clock_ns();
    plans_follow(loop);
    if (feed->search.goes_on == nullptr)
        progress_show(loop);
    if (loop->looked_ns - loop->published_ns >= PUBLISH_NS) {
        loop->published_ns = loop->looked_ns;
        loop->published = (loop->published + 1) % feed->list_count;
        entries_publish(feed->lists[loop->published], true);
    }
}

static bool goes_on(void *context)
{
    struct loop *const loop = context;
    const struct loop_feed *const feed = loop->feed;
    bool goes = feed->search.goes_on == nullptr || feed->search.goes_on(feed->search.context);

    if (feed->list_count > 0 && sim_clock_ns() - loop->looked_ns >= LOOK_NS)
        lists_follow(loop);
    for (uint32_t i = 0; i < feed->list_count; i++)
        goes &= !feed->lists[i]->folder.has_failed;
    return goes && *feed->stop == 0;
}

/* A failure of `text` says nothing about the run. */
static bool excuses(void *context, uint32_t worker, int status, bool exceeded)
{
    const struct loop *const loop = context;
    const struct search_settings *const own = &loop->feed->search;

    return (own->excuses != nullptr && own->excuses(own->context, worker, status, exceeded)) ||
           kinds_broke_run(&loop->kinds[worker]);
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
    static struct ticket ticket;

    seat->began_ns = sim_clock_ns();
    seat->list = ticket.list = loop->list;
    ticket.assignment = seat->assignment;
    search_add(loop->search, &ticket,
               (struct search_order){
                   .budget_ns = linked_budget_ns(loop->findings->program, &seat->assignment.task)});
}

/* Adds what a worker needs to know of the list and the command. */
static void assignment_complete(const struct loop *loop, struct assignment *assignment)
{
    const struct findings *const findings = loop->findings;
    struct task *const task = &assignment->task;
    char path[PATH_MAX];

    assignment->ends_ns = task->limit_ns != 0 ? sim_clock_ns() + task->limit_ns : 0;
    if (loop->feed->minimizer_ns != 0) {
        task->for_ns = loop->feed->minimizer_ns;
        task->shrink_ns = 0;
        assignment->ends_ns = sim_clock_ns() + loop->feed->task_ns;
    }
    task->is_draft = loop->feed->wants_only_causes && task->kind < TASK_SHRINK;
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

static bool feed_start(struct loop *loop)
{
    const struct loop_feed *const feed = loop->feed;
    static struct ticket ticket = {.is_fed = true};
    struct loop_seed seed = {};

    loop->is_feeding = loop->is_feeding && feed->next(feed->search.context, ticket.fed, &seed);
    if (!loop->is_feeding)
        return false;
    if (feed->list_count > 0) {
        const struct defect_list *const list = &feed->lists[ticket.list = seed.list]->list;
        struct task *const task = &ticket.assignment.task;
        task->kind = TASK_SEED;
        task->seed = seed.seed;
        task->steering = seed.is_plain ? (struct steering){} : list_steer(list, seed.seed);
        list_omission(list, task->steering, &ticket.assignment.omission);
    }
    search_add(loop->search, &ticket, seed.order);
    return true;
}

static struct schedule schedule_of(const struct loop *loop)
{
    const struct findings *const findings = loop->findings;
    const uint64_t for_ns = findings->program->arguments.for_ns;
    const uint64_t passed_ns = sim_clock_ns() - findings->program->began_ns;
    const uint64_t used_ns = octo_min_u64(for_ns, passed_ns);
    const uint64_t seeds_ns = spent_ns(loop, TASK_SEED); /* While this is 0, a seed has to run. */

    return (struct schedule){.for_ns = for_ns,
                             .left_ns = for_ns != 0 ? for_ns - used_ns : UINT64_MAX,
                             .searched_ns =
                                 seeds_ns != 0 ? seeds_ns + spent_ns(loop, TASK_REFERENCE) : 0,
                             .minimized_ns = spent_ns(loop, TASK_SHRINK),
                             .run_ns = findings->searched_ns / octo_max_u64(findings->sums.runs, 1),
                             .jobs = loop->jobs,
                             .seeds_remain = seeds_remain(loop),
                             .over_ns = for_ns != 0 ? passed_ns - used_ns : 0};
}

/* A list that lets the seeds wait is verifying, which takes all cores. A feed keeps its own time.
 */
static bool task_start(struct loop *loop, struct seat *seat)
{
    const struct loop_feed *const feed = loop->feed;
    const bool is_over = feed->minimizer_ns != 0 && sim_clock_ns() >= feed->last_ns;

    for (uint32_t i = 0; i < feed->list_count && !is_over; i++) {
        struct defect_list *const list = &list_select(loop, i)->list;
        const struct schedule schedule = schedule_of(loop);
        const enum schedule_answer answer =
            schedule_next(list, &loop->store, &schedule, &seat->assignment.task);
        if (answer == SCHEDULE_WAIT && schedule.seeds_remain && schedule.left_ns != 0)
            return false;
        if (answer == SCHEDULE_WAIT || (answer == SCHEDULE_SEED && loop->is_feeding))
            continue;
        if (answer == SCHEDULE_SEED && !run_choose(loop, seat))
            return false;
        assignment_complete(loop, &seat->assignment);
        seat_start(loop, seat);
        return true;
    }
    return feed_start(loop);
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

static bool lists_begin(struct loop *loop)
{
    for (uint32_t i = 0; i < loop->feed->list_count; i++) {
        list_begin(&list_select(loop, i)->list);
        results_settle(&loop->findings->list, &loop->store);
    }
    for (uint32_t i = 0; i < loop->feed->list_count; i++) {
        (void)list_select(loop, i);
        if (!known_read(loop, loop->feed->known))
            return false;
    }
    return true;
}

/* A task that ends may leave new work for the idle workers, and so may the end of the feed. */
static void tasks_run(struct loop *loop)
{
    for (struct seat *seat; (seat = seat_await(loop)) != NULL;) {
        const bool was_feeding = loop->is_feeding;
        if (!task_start(loop, seat) && was_feeding == loop->is_feeding &&
            !search_await(loop->search))
            return;
    }
}

static bool loop_work(struct loop *loop)
{
    const struct loop_feed *const feed = loop->feed;
    struct search_settings settings = feed->search;

    octo_assert(settings.task_bytes <= LOOP_TASK_BYTES);
    settings.context = loop;
    settings.task_bytes = offsetof(struct ticket, assignment);
    settings.work = work;
    settings.take = take;
    settings.goes_on = goes_on;
    settings.excuses = excuses;
    if (feed->list_count > 0) {
        const struct sim_program *const program = feed->lists[0]->program;
        const uint64_t for_ns = program->arguments.for_ns;
        settings.task_bytes = sizeof(struct ticket);
        settings.result_bytes = octo_max_u64(settings.result_bytes, sizeof(struct task_result));
        settings.queue = 1;
        loop->ends_ns = for_ns != 0 ? program->began_ns + for_ns : 0;
    }
    for (uint32_t i = 0; i < feed->list_count; i++)
        tested_begin(feed->lists[i], loop->seeds_left > 0);
    if ((loop->search = search_open(&settings)) == nullptr)
        return false;
    loop->jobs = settings.jobs;
    loop->is_feeding = feed->next != nullptr;
    loop->verified = verify_seeds_create();
    host_memory_require((loop->seats = calloc(loop->jobs, sizeof *loop->seats)) != nullptr);
    const size_t kinds_bytes = loop->jobs * sizeof *loop->kinds;
    host_memory_require((loop->kinds = sim_shared_map(kinds_bytes)) != nullptr);
    if (lists_begin(loop))
        tasks_run(loop);
    search_close(loop->search);
    plans_follow(loop);
    for (uint32_t i = 0; i < feed->list_count; i++)
        tested_end(feed->lists[i]);
    verify_seeds_destroy(loop->verified);
    sim_shared_unmap(loop->kinds, kinds_bytes);
    free(loop->seats);
    return true;
}

bool loop_feed_run(const struct loop_feed *feed)
{
    return loop_work(&(struct loop){.feed = feed});
}

void loop_run(struct findings *findings, const struct sim_known *known,
              const volatile sig_atomic_t *stop)
{
    const struct sim_program *const program = findings->program;
    const struct sim_arguments *const arguments = &program->arguments;
    const struct loop_feed feed = {
        &findings, 1, known, stop,
        .search = {.jobs = arguments->jobs != 0
                               ? arguments->jobs
                               : (uint32_t)octo_min_u64(cpus_usable(), SIM_JOBS_MAX),
                   .machine = program->machine,
                   .name = program->name,
                   .largest = &arguments->options,
                   .no_checkpoints = arguments->no_checkpoints}};
    struct loop loop = {&feed, .next_seed = arguments->first,
                        .seeds_left =
                            octo_min_u64(arguments->last - arguments->first, UINT64_MAX - 1) + 1};

    host_memory_require(loop_work(&loop));
}
