#include "sim/farm/run/tasks.h"

#include "oracle/verdict/verdict.h"
#include "sim/base/host_limits.h"
#include "sim/min/cause_survey.h"
#include "sim/run/isolation/isolate.h"

#include <errno.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/wait.h>

static_assert(FARM_JOBS_MAX <= SEARCH_JOBS_MAX, "each job has a worker");

struct attempt {
    struct farm_task run;
    /* Unless its ending is 0, the run has killed a worker, and is repeated to learn why. */
    struct death {
        enum farm_ending ending;
        int signal;
        uint64_t wall_ns;
    } death;
};

struct tasks {
    const struct farm_arguments *arguments;
    const struct octo_machine *machine;
    const struct farm_owner *owner;
    struct command_kinds *kinds; /* of each worker, in shared memory */
    bool failed;                 /* The computer lacks processes or memory. */
};

static struct octo_sim_options options_of(const struct tasks *tasks, struct farm_task task)
{
    struct octo_sim_options options = tasks->arguments->scenarios[task.scenario].options;

    octo_sim_options_seed(&options, task.seed);
    return options;
}

/* ---- In a worker ----------------------------------------------------------------------------- */

static enum farm_ending ending_of(const struct run_result *outcome)
{
    const enum sim_exit status = run_status(outcome);
    if (status == SIM_EXIT_OK)
        return FARM_OK;
    return status == SIM_EXIT_UNDECIDED ? FARM_UNDECIDED : FARM_BROKEN;
}

/* Programs have their own processes, so all that a worker of theirs uses is the simulator's. */
static void memory_excuse(struct farm_result *result)
{
    if (result->ending != FARM_MEMORY || programs_of(&result->outcome.options) == NULL)
        return;
    result->ending = FARM_UNDECIDED;
    verdict_undecided(&result->outcome.sim.verdict,
                      "the simulator needs more memory than --memory allows");
}

/* Gives a run that exceeded its memory limit the same result whether it finished or was killed
 * first, which depends on when the farm checked. The pages are released, so that they do not count
 * against the next run. */
static void too_large(struct farm_result *result, const struct sim_block *block)
{
    result->ending = FARM_MEMORY;
    result->outcome =
        (struct run_result){.options = result->outcome.options, .wall_ns = result->outcome.wall_ns};
    memory_excuse(result);
    (void)madvise(block->base, block->size, MADV_DONTNEED);
}

/* To explain a worker's death, the run is repeated as in octo-sim: with a trap in place of the
 * fatal call. The verdict is empty if there was no such call. */
static bool run_explained(struct run_request request, struct run_result *outcome)
{
    kinds_watch(NULL);
    *outcome = (struct run_result){.options = *request.options};
    if (request.omission != nullptr) /* The plain seed makes other calls. */
        return run_isolated(&request, outcome);
    sim_crash_probe(request.machine, request.options);
    request.supervised = true;
    return (trap_get()->call.number == 0 && trap_get()->text.number == 0) ||
           run_make(&request, outcome);
}

static void cause_note(struct farm_result *result)
{
    char signature[OCTO_SIGNATURE_BYTES];

    result->has_cause = run_status(&result->outcome) == SIM_EXIT_BROKEN;
    if (!result->has_cause)
        return;
    octo_sim_signature(&result->outcome.sim.verdict, signature);
    cause_take(&result->cause, &result->outcome, signature);
}

static bool work(void *context, const struct search_worker *worker, const void *given,
                 const struct omission *omission, void *made)
{
    const struct tasks *const tasks = context;
    const struct attempt *const task = given;
    struct farm_result *const result = made;
    struct command_kinds *const kinds = &tasks->kinds[worker->number];
    const struct octo_sim_options options = options_of(tasks, task->run);
    const struct run_survey survey = cause_survey(&result->cause);
    struct run_request request = {.machine = tasks->machine,
                                  .options = &options,
                                  .block = worker->block,
                                  .omission = omission,
                                  .survey = &survey};

    if (task->death.ending != 0) {
        const bool ran = run_explained(request, &result->outcome);
        cause_note(result);
        return ran;
    }
    request.pairs = &result->pairs;
    request.known = tasks->arguments->known_path != NULL ? &tasks->arguments->known : NULL;
    kinds_watch(kinds);
    do {
        if (!search_make_seed(worker, request, &result->outcome))
            return false;
    } while (kinds_broke_run(kinds));
    result->kinds = *kinds;
    result->ending = ending_of(&result->outcome);
    if (result->outcome.sim.used_bytes > tasks->arguments->memory_bytes)
        too_large(result, worker->block);
    cause_note(result);
    return true;
}

/* ---- In the farm ----------------------------------------------------------------------------- */

/* Only a crash or a loop in a user's callback has an explanation. */
static bool deserves_explanation(const struct tasks *tasks, const struct search_run *run)
{
    const uint64_t budget_ns = tasks->arguments->budget_ns;
    struct sim_isolation isolation;
    char error[SIM_ISOLATE_ERROR_BYTES];

    if (!sim_isolation_read(&isolation, tasks->machine, error) || !isolation.wanted)
        return false;
    return run->ending == SEARCH_DIED ||
           (run->ending == SEARCH_TOO_LONG && run->asleep_ns < budget_ns / 2 &&
            2 * isolation.limit_ns < budget_ns);
}

static struct death death_of(const struct search_run *run)
{
    if (run->ending != SEARCH_DIED)
        return (struct death){run->ending == SEARCH_TOO_LONG ? FARM_HANG : FARM_MEMORY, 0,
                              run->wall_ns};
    return (struct death){FARM_CRASH, WIFSIGNALED(run->status) ? WTERMSIG(run->status) : 0,
                          run->wall_ns};
}

static enum search_answer take(void *context, const struct search_run *run,
                               const struct omission *omission, struct loop_outcome *outcome)
{
    static struct farm_result blamed;
    const struct tasks *const tasks = context;
    struct attempt *const task = run->task;
    struct farm_result *result = run->result;

    if (run->ending == SEARCH_NOT_MADE)
        return SEARCH_STOP;
    if (run->note != NULL && !tasks->arguments->quiet)
        farm_complain("note: %s", run->note);
    if (run->ending != SEARCH_DONE && task->death.ending == 0) {
        task->death = death_of(run);
        if (deserves_explanation(tasks, run))
            return SEARCH_REPEAT;
    }
    if (task->death.ending != 0) {
        blamed = (struct farm_result){
            .ending = task->death.ending,
            .signal = task->death.signal,
            .outcome = {.options = options_of(tasks, task->run), .wall_ns = task->death.wall_ns}};
        if (run->ending == SEARCH_DONE && result->has_cause) {
            blamed.outcome.sim.verdict = result->outcome.sim.verdict;
            blamed.has_cause = true;
            blamed.cause = result->cause;
            *outcome = (struct loop_outcome){&result->outcome, &result->cause, &blamed.kinds};
        }
        result = &blamed;
        memory_excuse(result);
    }
    if (result->ending <= FARM_UNDECIDED)
        *outcome = (struct loop_outcome){&result->outcome, &result->cause, &result->kinds};
    result->task = task->run;
    result->omission = omission;
    tasks->owner->result(tasks->owner->context, result);
    return SEARCH_GO_ON;
}

/* A limit of the computer says nothing about the run, and neither does a failure of `text`. */
static bool excuses(void *context, uint32_t worker, int status, bool exceeded)
{
    struct tasks *const tasks = context;
    const int number = status >= 0 && WIFSIGNALED(status) ? WTERMSIG(status) : 0;
    const char *const limit = sim_limit_of_signal(number);
    const bool starved =
        status >= 0 && WIFEXITED(status) && WEXITSTATUS(status) == SIM_EXIT_HARNESS;

    if (tasks->failed)
        return true;
    if (status < 0)
        farm_complain("cannot start a worker: %s", strerror(errno));
    else if (starved)
        farm_complain("a worker cannot make worlds: %s", sim_limit_of_memory());
    else if (limit != NULL && !exceeded)
        farm_complain("a worker was killed: %s", limit);
    tasks->failed = status < 0 || starved || (limit != NULL && number == SIGXFSZ);
    return tasks->failed || kinds_broke_run(&tasks->kinds[worker]);
}

static bool goes_on(void *context)
{
    const struct tasks *const tasks = context;

    return !tasks->failed && tasks->owner->goes_on(tasks->owner->context);
}

static bool next(void *context, void *given, struct loop_seed *seed)
{
    const struct tasks *const tasks = context;
    const struct farm_arguments *const arguments = tasks->arguments;
    struct attempt *const task = given;

    *task = (struct attempt){};
    if (!tasks->owner->next(tasks->owner->context, &task->run))
        return false;
    const struct octo_sim_options options = options_of(tasks, task->run);
    const bool waits = !task->run.retest && !arguments->no_checkpoints;
    /* A farm runs each seed once, so for linked code every other one leaves nothing out. */
    const bool is_plain = task->run.retest || (options.host != OCTO_SIM_HOST_PROGRAMS &&
                                               octo_mix(task->run.seed) % 2 == 0);
    *seed = (struct loop_seed){
        task->run.scenario, task->run.seed, .is_plain = is_plain,
        .order = {.group = waits ? search_group(&options, task->run.scenario) : 0,
                  .budget_ns = farm_budget_ns(
                      arguments, arguments->scenarios[task->run.scenario].options.host)}};
    return true;
}

static struct search_settings settings_of(struct tasks *tasks)
{
    const struct farm_arguments *const arguments = tasks->arguments;
    const struct octo_sim_options *largest = &arguments->scenarios[0].options;

    for (uint32_t i = 1; i < arguments->scenario_count; i++) {
        if (octo_world_bytes(&arguments->scenarios[i].options) > octo_world_bytes(largest))
            largest = &arguments->scenarios[i].options;
    }
    return (struct search_settings){
        .context = tasks,
        .task_bytes = sizeof(struct attempt),
        .result_bytes = sizeof(struct farm_result),
        .goes_on = goes_on,
        .excuses = excuses,
        .jobs = arguments->jobs,
        /* Queued runs are still performed after the time of --for is over. */
        .queue = arguments->for_ns != 0 ? 2 : SEARCH_QUEUE_MAX,
        .speaks = true,
        .largest = largest,
        .starts = arguments->scenario_count,
        .memory_bytes = arguments->memory_bytes,
        .ends_ns = arguments->for_ns != 0 ? sim_clock_ns() + arguments->for_ns : 0};
}

bool farm_tasks_run(const struct farm_arguments *arguments, struct loop_feed feed,
                    const struct farm_owner *owner)
{
    const size_t kinds_bytes = arguments->jobs * sizeof(struct command_kinds);
    struct tasks tasks = {arguments, arguments->machine, owner,
                          .kinds = sim_shared_map(kinds_bytes)};

    feed.search = settings_of(&tasks);
    feed.next = next;
    feed.work = work;
    feed.take = take;
    const bool ran = tasks.kinds != NULL && loop_feed_run(&feed);
    if (!ran)
        farm_complain("cannot map shared memory: %s", strerror(errno));
    sim_shared_unmap(tasks.kinds, kinds_bytes);
    return ran && !tasks.failed;
}
