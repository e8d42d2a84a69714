/* octo_min_main finds the shortest plan that still violates the same property in the same way, for
 * any state machine. */
#include "common/output/output.h"
#include "sim/base/host_memory.h"
#include "sim/engine/registry.h"
#include "sim/run/checkpoints.h"
#include "sim/run/search/cpus.h"
#include "sim/main/run/pack.h"
#include "sim/run/tries/tries.h"
#include "sim/min/follow.h"
#include "sim/min/program.h"
#include "sim/min/tests.h"
#include "sim/plan/bundle.h"
#include "sim/plan/folder.h"
#include "sim/results/signatures.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

/* Each phase ends, at the latest, after this percentage of the limit. */
enum {
    GIVEN_RUN_PERCENT = 25, /* if the search may move to another run */
    RESEED_PERCENT = 65,
    OTHER_RUN_PERCENT = 80,
    PROGRAMS_PERCENT = 55, /* Their rate and their point of no return need many slow replays. */
    FORMS_PERCENT = 75,
    SHRINK_PERCENT = 88,
    RETREAT_PERCENT = 90,
    LOSSES_PERCENT = 95,
};

/* The given run is minimized for this many replayed events before other runs are considered. If few
 * lines remain by then, it is minimized to completion. */
#define GIVEN_RUN_EVENTS 2000000u
#define PROMISING_LINES  100u

/* Without --for, the search replays so many events. For programs it has the work of so many runs
 * instead, and of at least so many events. */
#define DEFAULT_EVENTS  20000000u
#define PROGRAMS_RUNS   100u
#define PROGRAMS_EVENTS 600000u
#define JOBS_MAX        64u

#define RATE_TRIES   20u
#define LOST_PERCENT 10u /* A plan with a lower rate has lost it. */

static uint64_t cpu_ns(void)
{
    struct timespec time;
    (void)clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &time);
    return (uint64_t)time.tv_sec * OCTO_SECOND + (uint64_t)time.tv_nsec;
}

static bool of_programs(const struct octo_plan *plan)
{
    return plan->options.host == OCTO_SIM_HOST_PROGRAMS;
}

/* ---- The search ------------------------------------------------------------------------------ */

static volatile sig_atomic_t interrupted; /* by a signal other than the timer's */
static volatile sig_atomic_t timed_out;

static void stop(int signal)
{
    if (signal != SIGALRM)
        interrupted = 1;
    else
        timed_out = 1;
    min_stop = 1;
}

/* Stops the search once it has used `percent` of its limit. */
static void stop_after(const struct program *program, uint32_t percent)
{
    const uint64_t limit_events = program->limit_events * percent / 100;
    const uint64_t work = min_pool_work(program->pool);
    const uint64_t limit_ms = program->limit_ms * percent / 100;
    const uint64_t spent_ms = min_elapsed_ms(program);
    const uint64_t left_ms = spent_ms < limit_ms ? limit_ms - spent_ms : 1;
    const struct itimerval timer = {.it_value = {.tv_sec = (time_t)(left_ms / 1000),
                                                 .tv_usec = (suseconds_t)(left_ms % 1000 * 1000)}};

    (void)alarm(0); /* a pending alarm must not stop the next phase */
    min_stop = 0;
    if (limit_ms > 0)
        (void)setitimer(ITIMER_REAL, &timer, NULL);
    if (limit_events > 0)
        min_pool_budget(program->pool, limit_events - octo_min_u64(limit_events, work));
    if (interrupted)
        min_stop = 1;
}

/* Reads the plan that was given. */
static bool plan_load(const struct arguments *arguments, const struct octo_machine *machine,
                      struct octo_plan *plan)
{
    char error[OCTO_PLAN_ERROR_BYTES];
    if (octo_plan_load(plan, arguments->plan, error) && octo_plan_fits(plan, machine, error)) {
        const char *const note = plan_folder_note(plan);
        if (note != NULL)
            min_complain("note: %s", note);
        return true;
    }
    min_complain("%s", error);
    return false;
}

/* ---- The program ----------------------------------------------------------------------------- */

/* An unchanged recording is minimized from its seed. The search then has more freedom: it can
 * regenerate commands and redraw faults. */
static void seed_prefer(struct octo_plan *given, const struct octo_machine *machine)
{
    const struct octo_plan seeded = {.options = given->options, .base = OCTO_BASE_SEEDED};
    struct octo_sim_result recorded, fresh;

    if (min_lines(given) == given->count || plan_operations(given) > 0 ||
        !min_run(given, machine, UINT64_MAX, NULL, &recorded) ||
        recorded.verdict.property == OCTO_PROPERTY_NONE ||
        !min_run(&seeded, machine, recorded.events + 1, NULL, &fresh) ||
        fresh.hash != recorded.hash || strcmp(fresh.verdict.why, recorded.verdict.why) != 0)
        return;
    octo_plan_free(given);
    given->base = OCTO_BASE_SEEDED;
    given->luck = 0;
}

/* A plan that has been minimized before is much smaller than the runs of its search. */
static void size_take(struct min_search *search, const struct octo_plan *given)
{
    const struct plan_rate *const rate = plan_rate_of(given);
    const struct octo_sim_options *const options =
        search->job != nullptr && search->job->options != nullptr ? search->job->options
                                                                  : &given->options;

    search->given_nodes = rate != nullptr ? rate->nodes : options->node_count;
    search->given_operations = rate != nullptr ? rate->operations : options->operations;
}

/* Records the given run in search->best, as a plan on the calm base. Returns EXIT_OK, or the exit
 * status for the error. */
static int take_run(const struct arguments *arguments, struct min_search *search,
                    struct min_replay *before)
{
    struct octo_plan given = {.options = arguments->options, .base = OCTO_BASE_SEEDED};
    struct octo_plan *best = &search->best;
    struct min_replay again;

    if (arguments->scenario != NULL && !octo_plan_named(&given, arguments->scenario)) {
        min_complain(OCTO_PLAN_NAMED_WANTS ", not '%.200s'", arguments->scenario);
        return EXIT_USAGE;
    }
    if (arguments->plan != NULL && !plan_load(arguments, search->machine, &given)) {
        octo_plan_free(&given);
        return EXIT_USAGE;
    }
    if (search->job != NULL && search->job->expect != NULL)
        (void)snprintf(given.expect, sizeof given.expect, "%s", search->job->expect);
    /* A run of programs is slow, so this one also gives the events. */
    const bool programs = of_programs(&given);
    const struct omission *const omission =
        search->job != nullptr && arguments->plan == nullptr ? search->job->omission : nullptr;
    size_take(search, &given);
    if (!programs)
        seed_prefer(&given, search->machine);
    else
        min_test_choose(&given, search->machine, arguments->known_entries);
    best->form = programs ? OCTO_PLAN_READABLE : OCTO_PLAN_BITS;
    const bool ran = programs ? min_events_record(search, &given, NULL, best, before)
                              : min_record(&given, search->machine, omission, best, before);
    memcpy(best->scenario, given.scenario, sizeof given.scenario);
    memcpy(best->bug, given.bug, sizeof given.bug);
    if (given.base == OCTO_BASE_CALM)
        best->quiet_ns = min_time_recorded(best, &given, given.quiet_ns);
    octo_plan_free(&given);
    if (!ran) {
        min_complain("cannot create a world: %s", strerror(errno));
        return EXIT_HARNESS;
    }
    if (before->internal_error) {
        min_complain("%s", before->signature);
        return EXIT_HARNESS;
    }
    if (before->property == OCTO_PROPERTY_NONE) {
        min_complain("this run does not fail: there is nothing to minimize%s",
                     arguments->users ? ". If it failed among other seeds, " SIM_CONFIRM_CAUSE
                                      : "");
        return EXIT_HELD;
    }
    if (search->job != NULL && search->job->expect != NULL &&
        !sim_signatures_equal(before->signature, search->job->expect)) {
        if (search->job->other != NULL)
            memcpy(search->job->other, before->signature, sizeof before->signature);
        min_complain("this run fails in another way: %s", before->signature);
        return EXIT_HELD;
    }
    if (before->property == OCTO_PROPERTY_NON_VACUOUS && min_depth_of(search) != MIN_NOTHING) {
        min_complain(
            "this run does not fail, but is inconclusive (%s): there is nothing to minimize",
            before->signature);
        return EXIT_HELD;
    }
    if (best->count > MIN_LINES_MAX) {
        min_complain("this run has %u lines, and octo-min takes %u at most: give it fewer --ops",
                     best->count, MIN_LINES_MAX);
        return EXIT_USAGE;
    }
    if (best->data_size > MIN_DATA_MAX / 2) {
        min_complain("the commands of this plan have %u bytes, and octo-min takes %u at most",
                     best->data_size, MIN_DATA_MAX / 2);
        return EXIT_USAGE;
    }
    if (programs) {
        min_plan_arrange(best);
        min_errors_float(best, search->events);
    } else if (!min_normalize(best, search->machine, UINT64_MAX, &again) ||
               strcmp(again.signature, before->signature) != 0) {
        min_complain(
            "the recording of this run does not fail as the run did (%s); " SIM_CONFIRM_CAUSE,
            before->signature);
        return EXIT_HARNESS;
    }
    min_profile_fix(best, search->machine);
    memcpy(search->signature, before->signature, sizeof search->signature);
    search->property = before->property;
    search->symptom = before->symptom;
    search->culprit = before->culprit;
    search->cost = before->cost;
    search->given_events = programs ? before->cost.events : 0;
    return EXIT_OK;
}

/* Another run may show another bug, so it has to be worth that risk. */
static bool is_much_shorter(const struct octo_plan *plan, const struct octo_plan *than)
{
    const uint64_t operations = plan->options.operations, lines = min_lines(plan);

    return 2 * (operations + lines) < (uint64_t)than->options.operations + min_lines(than) ||
           (2 * operations < than->options.operations &&
            lines <= 2 * (uint64_t)min_lines(than) + 2);
}

/* Whether the plan is so short that no other run could be meaningfully shorter, or shows a failure
 * of the state machine that depends only on its commands. */
static bool is_short(const struct min_search *search)
{
    const uint32_t lines = min_lines(&search->best);

    return (search->best.options.operations <= 2 && lines <= 8) ||
           (min_machine_fails(search) && lines == 0);
}

/* Minimizes the given run. If that remains long, it also minimizes a smaller run that has the same
 * failure. `other` begins as a copy of the given run, and ends as the plan that was not chosen. */
static void runs_shrink(const struct program *program, struct min_search *search,
                        struct min_search *other)
{
    const struct arguments *arguments = program->arguments;

    stop_after(program, SHRINK_PERCENT);
    if (min_run_in_sequence(search) || arguments->same_seed || arguments->plan != NULL) {
        min_shrink(search);
        return;
    }
    stop_after(program, GIVEN_RUN_PERCENT);
    min_pool_budget(search->pool, GIVEN_RUN_EVENTS);
    min_shrink(search);
    min_pool_budget(search->pool, UINT64_MAX);
    if (min_stop && min_lines(&search->best) <= PROMISING_LINES) {
        stop_after(program, OTHER_RUN_PERCENT);
        min_shrink(search);
    }
    const bool finished = !min_stop;
    stop_after(program, RESEED_PERCENT);
    if (!is_short(search) && min_reseed(other)) {
        stop_after(program, OTHER_RUN_PERCENT);
        min_shrink(other);
    }
    const bool moves = other->moved && is_much_shorter(&other->best, &search->best);
    const bool unfinished = moves ? min_stop : !finished;
    if (moves)
        min_exchange(search, other);
    stop_after(program, SHRINK_PERCENT);
    if (unfinished)
        min_shrink(search);
}

/* Each process needs checkpoints of its own, and few candidates for programs can run ahead. */
static bool pool_start(struct program *program, struct min_search *search)
{
    const struct arguments *arguments = program->arguments;
    const bool programs = of_programs(&search->best);
    const uint32_t cores = programs ? 1 : (uint32_t)octo_min_u64(JOBS_MAX, cpus_usable());
    const uint32_t jobs = arguments->jobs != 0 ? arguments->jobs : cores;

    if (arguments->for_ns != OCTO_NEVER)
        program->limit_ms = arguments->for_ns / OCTO_MS;
    if (arguments->for_ns == OCTO_NEVER || search->job != NULL)
        program->limit_events =
            programs ? octo_max_u64(PROGRAMS_EVENTS, PROGRAMS_RUNS * search->given_events)
                     : DEFAULT_EVENTS;
    if (arguments->no_checkpoints)
        checkpoints_memory_limit(0);
    search->pool = program->pool = min_pool_create(jobs, &search->best.options, search->machine,
                                                   cpu_ns() - program->began_cpu_ns);
    if (search->pool != NULL && programs)
        min_pool_follow(search->pool, &search->best, &search->cost, &search->cited);
    return search->pool != NULL;
}

static void programs_shrink(struct program *program, struct min_search *search,
                            const struct summary *summary)
{
    const uint64_t clients = search->best.options.tuning.engine_values[PROGRAMS_CLIENTS];

    memcpy(search->best.expect, search->signature, sizeof search->best.expect);
    /* A record of a log is only skipped, and not lost, if later faults happen to hide it. */
    if (!program->arguments->same_seed)
        min_pool_admit(search->pool, summary->replay.missing);
    min_progress(search, "recorded");
    search->thorough = program->limit_ms == 0 && program->limit_events == 0;
    stop_after(program, PROGRAMS_PERCENT);
    if (min_depth_of(search) == MIN_CLASSES || (search->job != NULL && search->job->suspects != 0))
        min_classes(search, search->job->suspects);
    if (min_depth_of(search) != MIN_WHOLE || (search->job != NULL && !min_events_update(search)))
        return;
    min_milestone_add(&program->milestones, search);
    min_preemptions_guess(search);
    min_milestone_add(&program->milestones, search);
    min_programs(search);
    if (search->job != NULL)
        min_restarts_kill(search);
    min_milestone_add(&program->milestones, search);
    const bool stopped = min_stop;
    stop_after(program, FORMS_PERCENT);
    min_stalls_drop(search);
    min_preemptions_name(search);
    min_milestone_add(&program->milestones, search);
    min_stalls_widen(search);
    min_stalls_shorten(search);
    min_most_failing(search, clients);
    if (stopped)
        min_stop = 1;
}

static int search_run(struct program *program, struct min_search *search, struct summary *summary)
{
    struct min_search other;

    if (!pool_start(program, search) || !min_copy(&other, search)) {
        min_complain("cannot start processes: %s", strerror(errno));
        return EXIT_HARNESS;
    }
    (void)signal(SIGINT, stop);
    (void)signal(SIGTERM, stop);
    (void)signal(SIGALRM, stop);
    if (of_programs(&search->best)) {
        programs_shrink(program, search, summary);
        search->is_partial = min_depth_of(search) != MIN_WHOLE || timed_out || interrupted;
    } else if (min_depth_of(search) != MIN_NOTHING) {
        runs_shrink(program, search, &other);
        if (search->job != nullptr)
            min_power_losses_kill(search);
    }
    search->is_partial |= min_depth_of(search) == MIN_NOTHING;
    summary->ending = !min_stop                    ? SEARCH_FINISHED
                      : interrupted                ? SEARCH_INTERRUPTED
                      : program->limit_events != 0 ? SEARCH_EXHAUSTED
                                                   : SEARCH_TIMED_OUT;
    octo_plan_free(&other.best);
    stop_after(program, LOSSES_PERCENT);
    if (user_engine() != NULL && min_depth_of(search) != MIN_NOTHING)
        min_fewer_losses(search);
    (void)alarm(0);
    memcpy(search->best.expect, search->signature, sizeof search->best.expect);
    return EXIT_OK;
}

static bool engine_confirm(struct min_search *search)
{
    struct min_replay replay;

    if (!min_normalize(&search->best, search->machine, UINT64_MAX, &replay) ||
        strcmp(replay.signature, search->signature) != 0 ||
        !min_confirm(&search->best, search->machine))
        return false;
    if (!min_make_readable(search))
        min_complain(
            "note: the failure depends on how commands are generated, so the plan has bits");
    return true;
}

/* A limit of work does not apply to the tries, so the plan always gets its rate. */
static struct batch_settings tries_settings(const struct program *program,
                                            const struct min_search *search)
{
    return (struct batch_settings){{.machine = search->machine},
                                   .jobs = program->arguments->jobs,
                                   .no_checkpoints = program->arguments->no_checkpoints,
                                   .stop = &min_stop};
}

static void rate_measure(const struct program *program, struct min_search *search)
{
    const struct batch_settings settings = tries_settings(program, search);

    min_progress(search, "rate");
    search->needs_losses =
        sim_rate_measure(&search->best, &settings, RATE_TRIES) && min_losses_are_needed(search);
    if (!search->needs_losses)
        return;
    struct plan_rate rate = *plan_rate_of(&search->best);
    rate.needs_losses = true;
    host_memory_require(plan_rate_set(&search->best, &rate));
}

/* A limit of work grows by what this takes, which is at most as much again. */
static bool retreat(struct program *program, struct min_search *search)
{
    const struct plan_rate *const rate = plan_rate_of(&search->best);
    const uint64_t work = min_pool_work(program->pool);

    if (rate == NULL || 100 * rate->failed >= LOST_PERCENT * rate->tries)
        return false;
    stop_after(program, RETREAT_PERCENT);
    if (program->limit_events != 0)
        min_pool_budget(program->pool, program->limit_events);
    const bool found = min_retreat(search, &program->milestones);
    if (program->limit_events != 0)
        program->limit_events += min_pool_work(program->pool) - work;
    stop_after(program, 100);
    return found;
}

static bool programs_confirm(const struct program *program, struct min_search *search,
                             struct min_times *times)
{
    free(times->items);
    *times = (struct min_times){.count = 0};
    if (!min_programs_confirm(search, times))
        return false;
    stop_after(program, 100);
    rate_measure(program, search);
    return true;
}

/* Gives the plan its final form, and records its point of no return. */
static int plan_finish(struct program *program, struct min_search *search, struct summary *summary)
{
    const bool programs = of_programs(&search->best);
    struct min_times times = {.count = 0};

    min_progress_clear(program);
    bool confirmed = programs ? programs_confirm(program, search, &times) : engine_confirm(search);
    summary->retreated = programs && confirmed && retreat(program, search);
    if (summary->retreated)
        confirmed = programs_confirm(program, search, &times);
    if (confirmed) {
        if (!programs) {
            stop_after(program, 100);
            struct batch_settings settings = tries_settings(program, search);
            if (search->job != nullptr) /* A list needs the rate more than it needs the time. */
                settings.stop = &interrupted;
            min_seeded_rate(search, settings);
        }
        min_variables(search);
        summary->no_return = min_no_return_find(search, &times);
        min_window_find(search);
        (void)alarm(0);
        min_progress_clear(program);
    }
    free(times.items);
    if (!confirmed) {
        min_complain(
            "the shortest plan does not fail when it is replayed again; " SIM_CONFIRM_CAUSE);
        return EXIT_HARNESS;
    }
    if (!min_no_return_mark(&search->best, summary->no_return))
        summary->no_return.at_ns = OCTO_NEVER;
    return EXIT_OK;
}

/* A plan that is not minimized whole gets no rate, which would take as many runs again. */
static int draft_finish(struct min_search *search)
{
    const bool programs = of_programs(&search->best);

    if (min_depth_of(search) == MIN_NOTHING) {
        if (!programs)
            (void)min_make_readable(search);
        return EXIT_OK;
    }
    if (programs ? !min_programs_confirm(search, NULL) : !engine_confirm(search)) {
        min_complain("the shorter plan does not fail when it is replayed again");
        return EXIT_HARNESS;
    }
    search->needs_losses = programs && min_losses_are_needed(search);
    return EXIT_OK;
}

static void story_make(const struct program *program, struct min_search *search,
                       struct summary *summary)
{
    const struct arguments *const arguments = program->arguments;
    const char *const path = search->job != NULL && search->job->home != NULL ? search->job->home
                             : arguments->output != NULL                      ? arguments->output
                                                                              : arguments->pack;

    min_test_describe(search);
    if (min_tells_story(arguments) || arguments->html != NULL)
        summary->view = min_view(search, path);
    summary->seconds = (double)min_elapsed_ms(program) / 1000.0;
}

/* A search for programs is slow, so it saves each better plan. The new file exists only while it is
 * written, because programs may see it. */
static int search_and_finish(struct program *program, struct min_search *search,
                             struct summary *summary, struct save *output)
{
    const bool saves = of_programs(&search->best) && output->is_whole;

    if (saves) {
        save_drop(output);
        program->output = output;
    }
    int status = search_run(program, search, summary);
    if (status == EXIT_OK)
        status = min_depth_of(search) == MIN_WHOLE ? plan_finish(program, search, summary)
                                                   : draft_finish(search);
    if (status == EXIT_OK)
        story_make(program, search, summary);
    if (saves && !save_begin(output, output->path) && status == EXIT_OK)
        status = min_cannot_write(output);
    return status;
}

/* The result of minimizing a bundle travels as well, unless the user asks for a plan. Only the
 * inputs of the given run and of the last one are logged. */
static bool bundle_begin(struct arguments *arguments, const struct octo_sim_options *options,
                         struct save *bundle)
{
    const char *const dot = arguments->output != NULL ? strrchr(arguments->output, '.') : ".plan";

    if (arguments->pack == NULL && plan_packed_run(options) != NULL &&
        (dot == NULL || strcmp(dot, ".plan") != 0) && strcmp(arguments->output, "-") != 0) {
        arguments->pack = arguments->output;
        arguments->output = NULL;
    }
    const bool begun =
        arguments->pack == NULL || sim_pack_begin(min_called, options, arguments->pack, bundle);
    (void)plan_watch(false);
    return begun;
}

static bool bundle_end(const struct min_search *search, bool with_secrets, struct save *bundle)
{
    struct octo_sim_result result;

    if (plan_watch(true) && min_run(&search->best, search->machine, UINT64_MAX, NULL, &result))
        return sim_pack_end(min_called, &search->best, result.hash, with_secrets, bundle, stderr);
    min_complain("no memory for another replay: there is no bundle");
    return false;
}

static int minimize(struct arguments *arguments, const struct octo_machine *machine)
{
    struct program program = {.arguments = arguments,
                              .began_ns = sim_clock_ns(),
                              .began_cpu_ns = cpu_ns(),
                              .terminal = isatty(STDERR_FILENO) == 1};
    struct min_events events = {.count = 0};
    struct min_search search = {.events = &events,
                                .machine = machine,
                                .job = arguments->job,
                                .progress = min_progress_report,
                                .context = &program};
    struct summary summary = {.lines = 0};
    struct save output = {.path = NULL}, page = {.path = NULL}, bundle = {.path = NULL};

    if (arguments->pack != NULL || arguments->output != NULL)
        (void)plan_watch(true);
    int status = take_run(arguments, &search, &summary.replay);
    summary.seed = search.best.options.seed;
    summary.lines = min_lines(&search.best);
    summary.operations = min_operations(&search.best);
    /* Open the outputs before the search, so that a bad path does not waste it. */
    if (status == EXIT_OK && !bundle_begin(arguments, &search.best.options, &bundle))
        status = EXIT_USAGE;
    else if (status == EXIT_OK && !save_begin(&output, arguments->output))
        status = min_cannot_write(&output);
    else if (status == EXIT_OK && !save_begin(&page, arguments->html))
        status = min_cannot_write(&page);
    programs_output_add(output.beside);
    programs_output_add(page.beside);
    const char *const paths[] = {output.path, page.path, bundle.path};
    for (size_t i = 0; i < sizeof paths / sizeof paths[0]; i++) {
        if (paths[i] != NULL && command_output_is_standard(paths[i]))
            command_output_divert_messages();
    }
    if (status == EXIT_OK)
        status = search_and_finish(&program, &search, &summary, &output);
    if (status == EXIT_OK) {
        status = min_result_write(arguments, &output, &search, &summary);
        if (arguments->pack != NULL && !bundle_end(&search, arguments->pack_secrets, &bundle))
            status = status == EXIT_OK ? EXIT_USAGE : status;
        if (arguments->html != NULL && !min_picture(&search, summary.view, &page))
            status = status == EXIT_OK ? min_cannot_write(&page) : status;
        if (status == EXIT_OK && arguments->users && !min_repeats(&search))
            status = EXIT_HARNESS;
        if (status == EXIT_OK && min_pool_internal_error(search.pool) != NULL) {
            min_complain("the plan may not be minimal: a candidate has ended with an %s",
                         min_pool_internal_error(search.pool));
            status = EXIT_HARNESS;
        }
    } else {
        save_drop(&output);
        save_drop(&page);
    }
    save_drop(&bundle);
    min_events_free(&events);
    min_milestones_free(&program.milestones);
    min_pool_destroy(search.pool);
    view_destroy(summary.view);
    octo_plan_free(&search.best);
    return status;
}

struct min_outcome min_job_run(const struct min_job *job, const struct octo_machine *machine)
{
    struct arguments arguments = {.options = job->plan == NULL ? *job->options
                                                               : octo_sim_options_default(),
                                  .plan = job->plan,
                                  .scenario = job->plan == NULL ? job->scenario : NULL,
                                  .output = job->output,
                                  .html = job->html,
                                  .jobs = 1,
                                  .for_ns = job->for_ns,
                                  .no_checkpoints = job->no_checkpoints,
                                  .same_seed = true,
                                  .quiet = true,
                                  .job = job};

    if (job->simulator != nullptr)
        min_simulator = job->simulator;
    const int status = minimize(&arguments, machine);

    return (struct min_outcome){(enum sim_exit)status, .finished = !timed_out && !interrupted};
}

int octo_min_main(int argc, char **argv, const struct octo_machine *machine)
{
    struct arguments arguments;

    min_arguments_parse(&arguments, argc, argv, machine);
    return minimize(&arguments, machine);
}
