/* A run without faults lists the points at which the power can fail. Each point is then tried with
 * several outcomes of the changes that are unsynced there. Every trial is a plan on the calm base,
 * so a failure can be replayed or minimized without the sweep.
 *
 * A trial begins at a checkpoint before its point. */
#include "sim/main/run/sweep.h"

#include "oracle/verdict/verdict.h"
#include "sim/files/volume.h"
#include "sim/main/report/json.h"
#include "sim/main/report/report.h"
#include "sim/main/run/interruption.h"
#include "sim/main/run/sweep_state.h"
#include "sim/scenario/programs.h"
#include "sim/base/host_limits.h"

#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

/* The faults of a store end this long after its operations. */
#define STORE_TAIL_NS (500 * OCTO_MS)

/* ---- Trials ---------------------------------------------------------------------------------- */

static bool plan_save(const struct sim_program *program, struct octo_plan *plan, const char *path)
{
    if (octo_plan_named(plan, program->arguments.scenario_name) && sim_plan_save(plan, path))
        return true;
    sim_complain(program, "cannot write '%s': %s", path, strerror(errno));
    return false;
}

static void failure_report(struct sweep *sweep, struct run_result *outcome,
                           struct octo_plan *recording)
{
    struct sim_program replayer = *sweep->program;
    char path[PATH_MAX];

    sim_progress_clear(&sweep->progress);
    (void)snprintf(path, sizeof path, "%s/run-%" PRIu64 ".plan", replayer.arguments.sweep,
                   sweep->runs);
    if (!plan_save(&replayer, recording, path)) {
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

/* Runs sweep->plan. A run that is recorded begins at the start. */
static bool plan_run(struct sweep *sweep, const struct run_survey *survey,
                     struct octo_plan *recording)
{
    const struct checkpoint_order order = {
        .keeps_until = sweep->plan.count > 0 ? sweep->plan.lines[0].at_ns : 0};
    struct run_request request = sim_request(sweep->program);

    request.plan = &sweep->plan;
    request.block = &sweep->block;
    request.survey = survey;
    request.recording = recording;
    const bool ran = checkpoints_run(sweep->cache, &request, &order, &sweep->outcome);
    const char *const note = checkpoints_note(sweep->cache);
    if (note != NULL) {
        sim_progress_clear(&sweep->progress);
        sim_complain(sweep->program, "note: %s", note);
    }
    if (ran)
        missed_check(&sweep->outcome);
    return ran;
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

/* A plan with a point is recorded only if its result is reported. */
enum sim_exit sweep_trial_run(struct sweep *sweep)
{
    const struct sim_program *const program = sweep->program;
    struct run_result *const outcome = &sweep->outcome;
    const bool lists = sweep->plan.count == sweep->prefix;
    const struct run_survey survey = lists ? sweep_listing(sweep) : sweep_trial_survey(sweep);
    struct octo_plan recording = {0};

    if (sweep_is_over(sweep))
        return SIM_EXIT_UNDECIDED;
    sim_interruption_prepare(program, interruption_report, sweep);
    sim_run_announce(program, &sweep->plan.options);
    bool ran = plan_run(sweep, &survey, lists ? &recording : NULL);
    const enum sim_exit status = ran ? run_status(outcome) : SIM_EXIT_HARNESS;
    const uint64_t wall_ns = outcome->wall_ns, cpu_ns = outcome->cpu_ns;
    sweep->runs += ran;
    sweep->has_tried |= !lists;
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
    const bool internal = ran && judge_is_internal_error(&outcome->sim.verdict);
    sweep->undecided += status == SIM_EXIT_UNDECIDED;
    sweep->internal_errors += internal;
    /* A seed does not repeat a trial, so each group needs its plan. */
    if (status == SIM_EXIT_BROKEN
            ? sim_groups_add(&sweep->groups, outcome) <= SIM_FAILURE_HARSHER
            : status == SIM_EXIT_UNDECIDED &&
                  (internal ? sweep->internal_errors : sweep->undecided) == 1) {
        ran = lists || plan_run(sweep, NULL, &recording);
        outcome->wall_ns = wall_ns;
        outcome->cpu_ns = cpu_ns;
        if (ran)
            failure_report(sweep, outcome, &recording);
    }
    store_times_take(sweep, &recording);
    octo_plan_free(&recording);
    if (ran)
        return status;
    sim_complain(program, "cannot create a world for seed %" PRIu64, sweep->plan.options.seed);
    return sweep->error = SIM_EXIT_HARNESS;
}

static void seed_sweep(struct sweep *sweep, uint64_t seed)
{
    const struct sim_program *const program = sweep->program;

    sweep_plan_begin(sweep, NULL);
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
    const enum sim_exit listed = sweep_trial_run(sweep);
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

    sweep->cache = checkpoints_create(&(struct checkpoint_settings){
        .memory_bytes = arguments->no_checkpoints ? 0 : checkpoints_memory(1)});
    if (sweep->cache == NULL ||
        !sim_block_map(&sweep->block, &arguments->options, LINES_MAX, NULL)) {
        checkpoints_destroy(sweep->cache);
        sim_complain(sweep->program, "no address space for a world: %s", sim_limit_of_memory());
        return SIM_EXIT_HARNESS;
    }
    for (uint64_t seed = arguments->many ? arguments->first : last; !sweep_is_over(sweep); seed++) {
        seed_sweep(sweep, seed);
        if (seed == last || sim_time_left_ns(sweep->program) == 0)
            break;
    }
    checkpoints_destroy(sweep->cache);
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
