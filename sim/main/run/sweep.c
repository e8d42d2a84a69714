/* A run without faults lists the points at which the power can fail. Each point is then tried with
 * several outcomes of the changes that are unsynced there. Every trial is a plan on the calm base,
 * so a failure can be replayed or minimized without the sweep.
 *
 * A trial begins at a checkpoint before its point, in a worker. This process makes the runs that
 * are recorded. */
#include "sim/main/run/sweep.h"

#include "oracle/verdict/verdict.h"
#include "sim/files/volume.h"
#include "sim/main/report/json.h"
#include "sim/main/report/report.h"
#include "sim/main/run/interruption.h"
#include "sim/main/run/sweep_state.h"
#include "sim/scenario/programs.h"
#include "sim/base/host_limits.h"
#include "sim/base/host_memory.h"

#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

/* The faults of a store end this long after its operations. */
#define STORE_TAIL_NS (500 * OCTO_MS)

/* ---- Trials ---------------------------------------------------------------------------------- */

static void failure_report(struct sweep *sweep, struct run_result *outcome,
                           struct octo_plan *recording)
{
    struct sim_program replayer = *sweep->program;
    char path[PATH_MAX];

    sim_progress_clear(&sweep->progress);
    (void)snprintf(path, sizeof path, "%s/run-%" PRIu64 ".plan", replayer.arguments.sweep,
                   sweep->runs);
    if (!octo_plan_named(recording, replayer.arguments.scenario_name) ||
        !sim_plan_save(recording, path)) {
        sim_complain(&replayer, "cannot write '%s': %s", path, strerror(errno));
        sweep->error = SIM_EXIT_USAGE;
        return;
    }
    replayer.arguments.replay = path;
    sim_failure_confirm(&replayer, outcome);
    if (replayer.arguments.json)
        sim_json_run(&replayer, outcome, NULL);
    else
        sim_report_run(&replayer, outcome, false);
}

/* A trial that misses its point has tested nothing, so it must not count as a pass. */
static void missed_check(struct run_result *outcome)
{
    struct octo_verdict *const verdict = &outcome->sim.verdict;

    if (run_status(outcome) == SIM_EXIT_OK && outcome->replay.unmatched > 0)
        verdict_undecided(verdict, "the programs have not repeated their file operations; "
                                   "--check-determinism shows where they differ");
}

static void sums_json(FILE *out, const struct sweep *sweep, bool interrupted)
{
    struct octo_json object = octo_json_to(out);

    octo_json_bool(&object, "summary", true);
    octo_json_number(&object, "points", sweep->swept);
    octo_json_number(&object, "error_points", sweep->failed);
    octo_json_number(&object, "runs", sweep->runs);
    octo_json_number(&object, "broken", sweep->broken);
    octo_json_number(&object, "undecided", sweep->undecided);
    if (interrupted)
        octo_json_bool(&object, "interrupted", true);
    if (sweep->is_out_of_time)
        octo_json_bool(&object, "out_of_time", true);
    sim_groups_json(&object, &sweep->groups);
    octo_json_line(&object);
}

static void sums_print(const struct sim_program *program, const struct sweep *sweep,
                       bool interrupted)
{
    const bool speaks = !program->arguments.quiet || interrupted;
    char errors[64] = "";

    if (program->arguments.json) {
        sums_json(program->out, sweep, interrupted);
        return;
    }
    if (sweep->failed > 0)
        (void)snprintf(errors, sizeof errors, ", and errors or kills came at %" PRIu64 ",",
                       sweep->failed);
    if (speaks)
        fprintf(program->out,
                "the power failed at %" PRIu64 " point%s%s in %" PRIu64 " run%s: %" PRIu64
                " broken, %" PRIu64 " undecided\n",
                sweep->swept, sweep->swept == 1 ? "" : "s", errors, sweep->runs,
                sweep->runs == 1 ? "" : "s", sweep->broken, sweep->undecided);
    if (sim_groups_wanted(program))
        sim_groups_report(program, &sweep->groups, NULL);
    if (interrupted || (speaks && sweep->is_out_of_time))
        fprintf(program->out,
                "%s in the sweep of seed %" PRIu64 ", after a sample of %u of its %u points\n",
                interrupted ? "interrupted" : "the time was over", sweep->plan.options.seed,
                sweep->tried[0], sweep->points[0].count);
}

static void interruption_report(const struct sim_program *program, void *sweep)
{
    sums_print(program, sweep, true);
}

/* Returns the request for a trial, whose lines it puts into sweep->plan. */
static struct run_request request_of(struct sweep *sweep, const struct trial *trial)
{
    struct run_request request = sim_request(sweep->program);

    sweep->plan.count = 0;
    for (uint32_t i = 0; i < trial->count; i++)
        host_memory_require(octo_plan_add(&sweep->plan, &trial->lines[i]));
    request.plan = &sweep->plan;
    request.block = &sweep->block;
    return request;
}

static bool trial_work(void *context, const struct search_worker *worker, const void *task,
                       void *made)
{
    const struct trial *const trial = task;
    struct trial_result *const result = made;
    const struct run_survey survey = sweep_trial_survey(trial, &result->survey);
    struct run_request request = request_of(context, trial);

    request.survey = &survey;
    return search_make(worker, request,
                       (struct checkpoint_order){.keeps_until = trial->lines[0].at_ns},
                       &result->outcome);
}

static void world_complain(struct sweep *sweep)
{
    sim_complain(sweep->program, "cannot create a world for seed %" PRIu64,
                 sweep->plan.options.seed);
    sweep->error = SIM_EXIT_HARNESS;
}

/* Runs a trial in this process and from the start. False: the sweep has failed. */
static bool trial_record(struct sweep *sweep, const struct trial *trial,
                         const struct run_survey *survey, struct octo_plan *recording)
{
    struct run_request request = request_of(sweep, trial);

    request.survey = survey;
    request.recording = recording;
    search_pause(sweep->search);
    if (run_make(&request, &sweep->outcome))
        missed_check(&sweep->outcome);
    else
        world_complain(sweep);
    return sweep->error == SIM_EXIT_OK;
}

/* A store that had all of `time` would be idle for most of it, and have all its files written back.
 * It needs as long to start again as it has to start. */
static void store_times_take(struct sweep *sweep, const struct octo_plan *recording)
{
    struct octo_plan *const plan = &sweep->plan;
    octo_time_ns last = 0;

    if (!options_kind(&plan->options)->drives_node || plan->count != 0)
        return;
    for (uint32_t i = 0, count = 0; i < recording->count; i++) {
        if (recording->lines[i].key.purpose != OCTO_PLAN_OP)
            continue;
        last = recording->lines[i].at_ns;
        sweep->opened_ns = ++count == 2 ? last : sweep->opened_ns;
    }
    plan->quiet_ns = plan->stage_ns = octo_min_u64(plan->quiet_ns, 2 * last + STORE_TAIL_NS);
}

/* Prints the latest run's warnings of one kind that begin with `prefix`, each once in a sweep. */
static void warnings_print(struct sweep *sweep, enum observation_kind kind, const char *prefix)
{
    uint32_t count;
    const struct observation *const items =
        observations_of(&sweep->outcome.observations, kind, &count);

    for (uint32_t i = 0; i < count; i++) {
        const uint32_t reported = sweep->warnings.count;
        if (strncmp(items[i].name, prefix, strlen(prefix)) == 0)
            observations_add(&sweep->warnings, kind, items[i].name, 1);
        if (sweep->warnings.count == reported)
            continue;
        sim_progress_clear(&sweep->progress);
        sim_complain(sweep->program, "warning: %s: %s", observation_heading(kind), items[i].name);
    }
}

/* Counts sweep->outcome, and returns whether it deserves a report. */
static bool outcome_count(struct sweep *sweep)
{
    const struct sim_program *const program = sweep->program;
    const struct run_result *const outcome = &sweep->outcome;
    const enum sim_exit status = run_status(outcome);

    sweep->runs++;
    sweep->is_out_of_time = sweep->has_tried && sim_time_left_ns(program) == 0;
    sweep->broken += status == SIM_EXIT_BROKEN;
    if (status == SIM_EXIT_OK) {
        warnings_print(sweep, OBSERVED_STORE_ERROR, "");
        warnings_print(sweep, OBSERVED_LOST_AT_CLOSE, "");
        warnings_print(sweep, OBSERVED_EARLY_PROMISE, "");
        warnings_print(sweep, OBSERVED_HUNG_NODE, "");
        warnings_print(sweep, OBSERVED_SPIN, "");
        warnings_print(sweep, OBSERVED_FLAPPING, "");
        warnings_print(sweep, OBSERVED_MISSING_EVIDENCE, "a power loss of the shared volume");
    }
    const bool internal = judge_is_internal_error(&outcome->sim.verdict);
    sweep->undecided += status == SIM_EXIT_UNDECIDED;
    sweep->internal_errors += internal;
    /* A seed does not repeat a trial, so each group needs its plan. */
    if (status == SIM_EXIT_BROKEN)
        return sim_groups_add(&sweep->groups, outcome) <= SIM_FAILURE_HARSHER;
    return status == SIM_EXIT_UNDECIDED &&
           (internal ? sweep->internal_errors : sweep->undecided) == 1;
}

/* A trial is recorded only if its result is reported. */
static enum search_answer trial_take(void *context, const struct search_run *run)
{
    struct sweep *const sweep = context;
    const struct trial *const trial = run->task;
    const struct trial_result *const result = run->result;
    const bool cuts_power = trial->lines[trial->prefix].key.purpose == OCTO_DECIDE_CRASH_AT_IO;
    struct octo_plan recording = {0};

    if (run->ending != SEARCH_DONE) {
        world_complain(sweep);
        return SEARCH_STOP;
    }
    if (run->note != NULL) {
        sim_progress_clear(&sweep->progress);
        sim_complain(sweep->program, "note: %s", run->note);
    }
    sweep->outcome = result->outcome;
    missed_check(&sweep->outcome);
    sweep->has_tried = true;
    sweep->tried[trial->prefix] += trial->opens;
    *(cuts_power ? &sweep->swept : &sweep->failed) += trial->opens;
    if (outcome_count(sweep) && trial_record(sweep, trial, NULL, &recording)) {
        sweep->outcome.wall_ns = result->outcome.wall_ns;
        sweep->outcome.cpu_ns = result->outcome.cpu_ns;
        failure_report(sweep, &sweep->outcome, &recording);
    }
    octo_plan_free(&recording);
    sim_interruption_prepare(sweep->program, interruption_report, sweep);
    return sweep_is_over(sweep) ? SEARCH_STOP : SEARCH_GO_ON;
}

enum sim_exit sweep_points_list(struct sweep *sweep)
{
    const struct run_survey survey = sweep_listing(sweep);
    struct octo_plan recording = {0};
    enum sim_exit status = SIM_EXIT_HARNESS;

    if (!search_finish(sweep->search) || sweep_is_over(sweep))
        return SIM_EXIT_UNDECIDED;
    sim_interruption_prepare(sweep->program, interruption_report, sweep);
    sim_run_announce(sweep->program, &sweep->plan.options);
    if (trial_record(sweep, &sweep->base, &survey, &recording)) {
        status = run_status(&sweep->outcome);
        sweep->listings++;
        if (outcome_count(sweep))
            failure_report(sweep, &sweep->outcome, &recording);
        store_times_take(sweep, &recording);
        sim_interruption_prepare(sweep->program, interruption_report, sweep);
    }
    octo_plan_free(&recording);
    return status;
}

static void seed_sweep(struct sweep *sweep, uint64_t seed)
{
    const struct sim_program *const program = sweep->program;

    sweep->base = (struct trial){.count = 0};
    sweep->points[0].count = sweep->points[1].count = sweep->tried[0] = sweep->tried[1] = 0;
    sweep->plan.options = program->arguments.options;
    octo_sim_options_seed(&sweep->plan.options, seed);
    sweep->plan.options.tuning.engine_values[PROGRAMS_START] = PROGRAMS_START_OWN;
    if (sweep->plan.options.faults != OCTO_SIM_FAULTS_NONE &&
        sweep->plan.options.tuning.kinds[OCTO_FAULT_CRASH_AT_IO] != OCTO_SIM_KIND_ON)
        sweep->plan.options.faults =
            OCTO_SIM_FAULTS_ALL; /* The seed might draw none of its kinds. */
    sweep->plan.base = OCTO_BASE_CALM;
    sweep->plan.quiet_ns = sweep->plan.stage_ns =
        sweep->plan.options.tuning.engine_values[PROGRAMS_TIME];
    const enum sim_exit listed = sweep_points_list(sweep);
    if (listed == SIM_EXIT_UNDECIDED)
        return;
    if (listed == SIM_EXIT_OK) /* Its other warnings say nothing about the trials. */
        warnings_print(sweep, OBSERVED_MISSING_EVIDENCE, "");
    if (listed == SIM_EXIT_OK && sweep->points[0].count == 0) {
        sim_complain(program, "nothing to sweep: within the programs' 'time', no node changes or "
                              "syncs a file in its working directory");
        sweep->error = SIM_EXIT_USAGE;
    }
    sweep_rounds_run(sweep);
    sim_progress_clear(&sweep->progress);
}

/* ---- The command ----------------------------------------------------------------------------- */

static enum sim_exit sums_report(const struct sweep *sweep)
{
    struct judge_search search = sim_search(sweep->program, JUDGE_SWEEP);

    sums_print(sweep->program, sweep, false);
    sim_interruption_prepare(sweep->program, NULL, NULL);
    search.found[FOUND_FAILURE] = sweep->broken > sweep->groups.known_runs;
    search.found[FOUND_INTERNAL_ERROR] = sweep->internal_errors > 0;
    search.found[FOUND_UNDECIDED] = sweep->undecided > 0;
    /* A known failure before the first file operation leaves nothing swept. */
    search.found[FOUND_NOT_TESTED] = !sweep->has_tried;
    search.found[FOUND_WARNING] = sweep->warnings.count > 0;
    return sim_judge(sweep->program, &search);
}

static enum sim_exit seeds_sweep(struct sweep *sweep)
{
    const struct sim_arguments *const arguments = &sweep->program->arguments;
    const uint64_t last = arguments->many ? arguments->last : arguments->options.seed;
    struct search_settings settings = sim_search_settings(sweep->program, &sweep->block);

    settings.context = sweep;
    settings.task_bytes = sizeof(struct trial);
    settings.result_bytes = sizeof(struct trial_result);
    settings.work = trial_work;
    settings.take = trial_take;
    settings.follow = sweep_states_try;
    if (!sim_block_map(&sweep->block, &arguments->options, LINES_MAX, NULL) ||
        (sweep->search = search_open(&settings)) == NULL) {
        sim_complain(sweep->program, "no address space for a world: %s", sim_limit_of_memory());
        return SIM_EXIT_HARNESS;
    }
    for (uint64_t seed = arguments->many ? arguments->first : last; !sweep_is_over(sweep); seed++) {
        seed_sweep(sweep, seed);
        if (seed == last || sim_time_left_ns(sweep->program) == 0)
            break;
    }
    search_close(sweep->search);
    sim_block_unmap(&sweep->block);
    const enum sim_exit status = sweep->error != SIM_EXIT_OK ? sweep->error : sums_report(sweep);
    octo_plan_free(&sweep->plan);
    octo_plan_free(&sweep->points[0]);
    octo_plan_free(&sweep->points[1]);
    return status;
}

uint32_t sim_sweep_faults(const struct octo_sim_options *options)
{
    uint32_t faults = 0;

    for (enum io_fault fault = 0; fault < IO_FAULTS && programs_have_disks(options); fault++)
        faults |= (uint32_t)programs_enable(options, io_fault_kind(fault)) << fault;
    /* Without a handler, SIGTERM is a kill. */
    if (!options_kind(options)->drives_node ||
        ((faults >> IO_KILL & 1) == 0 && !programs_claim(options, OCTO_FAULT_TERMINATE)))
        faults &= ~(1u << IO_TERMINATE);
    return faults;
}

/* The folder is made first, because programs may see it in a listing of the scenario's folder. */
enum sim_exit sim_sweep(const struct sim_program *program)
{
    static struct sweep sweep;
    const char *const folder = program->arguments.sweep;

    sweep = (struct sweep){
        .program = program,
        .progress = sim_progress_begin(program->arguments.quiet, program->arguments.json)};
    sweep.cuts_power = programs_enable(&program->arguments.options, OCTO_FAULT_CRASH_AT_IO);
    sweep.faults = sim_sweep_faults(&program->arguments.options);
    if (!sim_groups_read(program, &sweep.groups))
        return SIM_EXIT_USAGE;
    if (mkdir(folder, 0777) != 0 && errno != EEXIST) {
        sim_complain(program, "cannot make the folder '%s': %s", folder, strerror(errno));
        return SIM_EXIT_USAGE;
    }
    sim_progress_follow(&sweep.progress);
    const enum sim_exit status = seeds_sweep(&sweep);
    sim_progress_unfollow(&sweep.progress);
    return status;
}
