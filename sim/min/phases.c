/* The order of the minimizer's phases, and their limits.
 *
 *     examine ──► shrink ──► confirm, rate ──► extras
 *        └── a list has this cause ──► stop
 *
 * Only a job examines, which finds the classes of fault that the failure needs. The *extras* are
 * the values of `vary` and the point of no return. A job leaves them to a later one. */
#include "sim/base/host_memory.h"
#include "sim/engine/registry.h"
#include "sim/min/program.h"
#include "sim/min/tests.h"
#include "sim/run/checkpoints.h"
#include "sim/run/search/cpus.h"
#include "sim/run/tries/tries.h"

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

uint64_t min_cpu_ns(void)
{
    struct timespec time;
    (void)clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &time);
    return (uint64_t)time.tv_sec * OCTO_SECOND + (uint64_t)time.tv_nsec;
}

/* ---- Limits ---------------------------------------------------------------------------------- */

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

/* The last phase measures the rate, which no turn cuts short. */
static uint64_t phase_end_ms(const struct program *program, uint32_t percent)
{
    const uint64_t end_ms = program->limit_ms * percent / 100;

    return program->turn_ms != 0 && percent < 100
               ? octo_min_u64(end_ms, program->turn_began_ms + program->turn_ms * percent / 100)
               : end_ms;
}

static void turn_begin(struct program *program, const struct min_search *search)
{
    if (search->job == nullptr || !min_is_of_programs(&search->best))
        return;
    program->turn_ms = search->job->shrink_ns / OCTO_MS;
    program->turn_began_ms = min_elapsed_ms(program);
}

/* Stops the search once it has used `percent` of its limit. */
static void stop_after(const struct program *program, uint32_t percent)
{
    const uint64_t limit_events = program->limit_events * percent / 100;
    const uint64_t work = min_pool_work(program->pool) - program->work_before;
    const uint64_t limit_ms = phase_end_ms(program, percent);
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

/* Gives the next phase the whole limit of work. */
static void work_renew(struct program *program)
{
    program->work_before = min_pool_work(program->pool);
}

/* ---- Rates ----------------------------------------------------------------------------------- */

/* A limit of work does not apply to the tries, so the plan always gets its rate. */
static struct batch_settings tries_settings(const struct program *program,
                                            const struct min_search *search)
{
    return (struct batch_settings){{.machine = search->machine},
                                   .jobs = program->arguments->jobs,
                                   .no_checkpoints = program->arguments->no_checkpoints,
                                   .stop = &min_stop};
}

static void rate_measure(struct program *program, struct min_search *search, bool only_high)
{
    const struct batch_settings settings = tries_settings(program, search);

    min_progress(search, "rate");
    program->is_rated = sim_rate_measure(&search->best, &settings, RATE_TRIES, only_high);
    search->needs_losses = program->is_rated && min_losses_are_needed(search);
    if (!search->needs_losses)
        return;
    struct plan_rate rate = *plan_rate_of(&search->best);
    rate.needs_losses = true;
    host_memory_require(plan_rate_set(&search->best, &rate));
}

static bool high_rate_measure(struct min_search *search)
{
    struct program *const program = search->context;

    stop_after(program, 100);
    if (min_events_update(search))
        rate_measure(program, search, true);
    if (!program->is_rated)
        stop_after(program, FORMS_PERCENT);
    return program->is_rated;
}

/* ---- The search ------------------------------------------------------------------------------ */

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
    const bool programs = min_is_of_programs(&search->best);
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
                                                   min_cpu_ns() - program->began_cpu_ns);
    if (search->pool != NULL && programs)
        min_pool_follow(search->pool, &search->best, &search->cost, &search->cited);
    return search->pool != NULL;
}

/* A fault that the examination has left may have hidden a listed cause. */
static bool ends_as_listed(struct min_search *search, struct summary *summary)
{
    struct cause cause;

    summary->is_listed = search->cause != nullptr && search->job->is_listed != nullptr &&
                         min_cause_find(search, &cause) && min_job_lists(search->job, &cause);
    if (summary->is_listed)
        search->depth = MIN_CLASSES;
    return summary->is_listed;
}

static void programs_shrink(struct program *program, struct min_search *search,
                            struct summary *summary)
{
    stop_after(program, PROGRAMS_PERCENT);
    if (search->depth == MIN_CLASSES) {
        min_classes(search, search->job->suspects);
        return;
    }
    if (search->job != nullptr && !min_events_update(search))
        return;
    min_milestone_add(&program->milestones, search);
    min_preemptions_guess(search);
    min_milestone_add(&program->milestones, search);
    min_programs(search);
    min_milestone_add(&program->milestones, search);
    const bool stopped = min_stop;
    stop_after(program, FORMS_PERCENT);
    min_stalls_drop(search);
    min_preemptions_name(search);
    min_milestone_add(&program->milestones, search);
    min_stalls_widen(search);
    min_stalls_shorten(search);
    if (!ends_as_listed(search, summary))
        min_most_failing(search, program->clients,
                         search->job != nullptr ? high_rate_measure : nullptr);
    if (stopped)
        min_stop = 1;
}

static void linked_shrink(const struct program *program, struct min_search *search)
{
    struct min_search other;

    host_memory_require(min_copy(&other, search));
    runs_shrink(program, search, &other);
    octo_plan_free(&other.best);
    if (search->job != nullptr)
        min_power_losses_kill(search);
}

/* This goes as far as search->depth says. */
static void shrink(struct program *program, struct min_search *search, struct summary *summary)
{
    const bool programs = min_is_of_programs(&search->best);

    work_renew(program);
    if (programs)
        programs_shrink(program, search, summary);
    else
        linked_shrink(program, search);
    search->is_partial = programs && (search->depth == MIN_CLASSES || timed_out || interrupted);
    summary->ending = !min_stop                    ? SEARCH_FINISHED
                      : interrupted                ? SEARCH_INTERRUPTED
                      : program->limit_events != 0 ? SEARCH_EXHAUSTED
                                                   : SEARCH_TIMED_OUT;
    stop_after(program, LOSSES_PERCENT);
    if (user_engine() != NULL)
        min_fewer_losses(search);
    if (!programs)
        (void)ends_as_listed(search, summary);
    (void)alarm(0);
    memcpy(search->best.expect, search->signature, sizeof search->best.expect);
}

/* ---- The pass of a job ----------------------------------------------------------------------- */

/* A limit of time that counts runs would leave nothing for linked code, which has its limit of
 * work. */
static void examine(struct program *program, struct min_search *search, struct summary *summary)
{
    const uint64_t limit_ms = program->limit_ms;

    program->limit_ms = min_is_of_programs(&search->best) ? limit_ms : 0;
    search->depth = MIN_CLASSES;
    shrink(program, search, summary);
    program->limit_ms = limit_ms;
    min_best_save(program, search);
}

/* It leaves the depth MIN_CLASSES if it ends without a plan that is worth a rate. */
static void job_shrink(struct program *program, struct min_search *search, struct summary *summary)
{
    const struct min_job *const job = search->job;

    if (job->examined != nullptr) {
        search->cause = job->examined;
        turn_begin(program, search);
        shrink(program, search, summary);
        return;
    }
    examine(program, search, summary);
    if ((job->depth == MIN_CLASSES && job->is_listed == nullptr) ||
        !min_cause_find(search, &program->examined))
        return;
    summary->is_listed = min_job_lists(job, &program->examined);
    if (summary->is_listed || job->depth == MIN_CLASSES || timed_out || interrupted ||
        (program->limit_ms != 0 &&
         100 * min_elapsed_ms(program) >= PROGRAMS_PERCENT * program->limit_ms) ||
        (!min_is_of_programs(&search->best) && !min_linked_record(search)))
        return;
    search->depth = job->depth;
    search->cause = &program->examined;
    turn_begin(program, search);
    shrink(program, search, summary);
}

/* ---- The final plan -------------------------------------------------------------------------- */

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

/* A limit of work grows by what this takes, which is at most as much again. */
static bool retreat(struct program *program, struct min_search *search)
{
    const struct plan_rate *const rate = plan_rate_of(&search->best);
    const uint64_t work = min_pool_work(program->pool);

    if (rate == NULL || 100 * rate->failed >= LOST_PERCENT * rate->tries)
        return false;
    turn_begin(program, search);
    stop_after(program, RETREAT_PERCENT);
    if (program->limit_events != 0)
        min_pool_budget(program->pool, program->limit_events);
    const bool found = min_retreat(search, &program->milestones);
    if (program->limit_events != 0)
        program->limit_events += min_pool_work(program->pool) - work;
    stop_after(program, 100);
    return found;
}

static bool programs_confirm(struct program *program, struct min_search *search)
{
    free(program->times.items);
    program->times = (struct min_times){.count = 0};
    if (!min_programs_confirm(search, search->depth == MIN_WHOLE ? &program->times : nullptr))
        return false;
    stop_after(program, 100);
    rate_measure(program, search, false);
    return true;
}

static void extras_find(struct program *program, struct min_search *search, struct summary *summary)
{
    min_variables(search);
    summary->no_return = min_no_return_find(search, &program->times);
}

/* Gives the plan its final form, and its rate. */
static int plan_finish(struct program *program, struct min_search *search, struct summary *summary)
{
    const bool programs = min_is_of_programs(&search->best);

    min_progress_clear(program);
    if (program->is_rated)
        stop_after(program, 100);
    bool confirmed =
        programs ? program->is_rated || programs_confirm(program, search) : engine_confirm(search);
    summary->retreated = programs && confirmed && retreat(program, search);
    if (summary->retreated)
        confirmed = programs_confirm(program, search);
    if (!confirmed) {
        min_complain(
            "the shortest plan does not fail when it is replayed again; " SIM_CONFIRM_CAUSE);
        return EXIT_HARNESS;
    }
    if (!programs) {
        stop_after(program, 100);
        struct batch_settings settings = tries_settings(program, search);
        if (search->job != nullptr) /* A list needs the rate more than it needs the time. */
            settings.stop = &interrupted;
        min_seeded_rate(search, settings);
    }
    if (search->depth == MIN_WHOLE)
        extras_find(program, search, summary);
    min_window_find(search);
    return EXIT_OK;
}

/* A plan that is not minimized whole gets no rate, which would take as many runs again. */
static int draft_finish(struct min_search *search)
{
    const bool programs = min_is_of_programs(&search->best);

    if (programs ? !min_programs_confirm(search, NULL) : !engine_confirm(search)) {
        min_complain("the shorter plan does not fail when it is replayed again");
        return EXIT_HARNESS;
    }
    search->needs_losses = programs && min_losses_are_needed(search);
    return EXIT_OK;
}

/* ---- The whole ------------------------------------------------------------------------------- */

static int depth_reach(struct program *program, struct min_search *search, struct summary *summary)
{
    if (search->depth == MIN_NOTHING) {
        search->is_partial = true;
        if (!min_is_of_programs(&search->best))
            (void)min_make_readable(search);
        return EXIT_OK;
    }
    if (search->depth == MIN_EXTRAS) {
        const struct plan_rate *const rate = plan_rate_of(&search->best);
        search->needs_losses = rate != nullptr && rate->needs_losses;
        stop_after(program, 100);
        extras_find(program, search, summary);
        return EXIT_OK;
    }
    if (search->job != nullptr)
        job_shrink(program, search, summary);
    else
        shrink(program, search, summary);
    return summary->is_listed             ? EXIT_OK
           : search->depth == MIN_CLASSES ? draft_finish(search)
                                          : plan_finish(program, search, summary);
}

int min_phases_run(struct program *program, struct min_search *search, struct summary *summary)
{
    if (!pool_start(program, search)) {
        min_complain("cannot start processes: %s", strerror(errno));
        return EXIT_HARNESS;
    }
    (void)signal(SIGINT, stop);
    (void)signal(SIGTERM, stop);
    (void)signal(SIGALRM, stop);
    memcpy(search->best.expect, search->signature, sizeof search->best.expect);
    if (min_is_of_programs(&search->best)) {
        program->clients = search->best.options.tuning.engine_values[PROGRAMS_CLIENTS];
        /* A record of a log is only skipped, and not lost, if later faults happen to hide it. */
        if (!program->arguments->same_seed)
            min_pool_admit(search->pool, summary->replay.missing);
        min_progress(search, "recorded");
        search->thorough = program->limit_ms == 0 && program->limit_events == 0;
    }
    const int status = depth_reach(program, search, summary);
    (void)alarm(0);
    min_progress_clear(program);
    if (!min_no_return_mark(&search->best, summary->no_return))
        summary->no_return.at_ns = OCTO_NEVER;
    summary->is_cut_short = timed_out || interrupted;
    return status;
}
