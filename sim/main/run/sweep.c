/* A run without faults lists the points at which the power can fail. Each point is then tried with
 * several outcomes of the changes that are unsynced there. Every trial is a plan on the calm base,
 * so a failure can be replayed or minimized without the sweep.
 *
 * The power fails just before an operation. That leaves the same files as a power loss just after
 * the previous operation, and the program has promised at least as much by then.
 *
 * The same run lists the points at which an operation can fail, or its node be killed. Each gets
 * every such fault that the scenario enables. One crash then leads into a recovery, whose first
 * points are tried in the same ways.
 *
 * A trial begins at a checkpoint before its point. */
#include "sim/main/run/sweep.h"

#include "oracle/verdict/verdict.h"
#include "sim/files/volume.h"
#include "sim/main/report/groups.h"
#include "sim/main/report/json.h"
#include "sim/main/report/progress.h"
#include "sim/main/report/report.h"
#include "sim/run/checkpoints.h"
#include "sim/main/run/interruption.h"
#include "sim/scenario/programs.h"
#include "sim/base/host_limits.h"
#include "sim/world/survey.h"

#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#define SINGLES_MAX     8u /* This many of the newest changes are each lost individually. */
#define LINES_MAX       4u /* most lines in a trial's plan */
#define RECOVERY_POINTS 64u
#define AFTER_ERROR_NS  (OCTO_MS / 5) /* A power loss interrupts the handling of an error. */
#define STORE_TAIL_NS \
    (500 * OCTO_MS) /* The faults of a store end this long after its operations. */
#define RARE_ATTEMPTS 2u
#define DOWN_NS       (100 * OCTO_MS)

/* The changes that are unsynced at a point. */
struct changes {
    struct octo_key keys[SINGLES_MAX]; /* from the newest */
    uint32_t count;                    /* This includes those that do not fit. */
    uint32_t newest_outcomes;          /* bits of enum fs_outcome */
};

/* This is the context of a trial's survey. */
struct trial {
    struct octo_key point;
    struct changes changes;
};

struct sweep {
    struct sim_progress progress;
    const struct sim_program *program;
    struct sim_block block;
    struct checkpoints *cache;
    struct sim_groups groups;
    struct octo_plan plan;   /* of the current trial */
    uint32_t prefix;         /* So many of its lines lead into a recovery. */
    struct octo_plan points; /* a line for each point; `bits` of an io-fault are its faults */
    uint32_t faults;         /* that the scenario enables, as bits of enum io_fault */
    bool cuts_power;
    octo_time_ns opened_ns; /* A store has answered its first operation by then. */
    struct trial trial;
    struct run_result outcome;    /* of the latest run */
    struct observations warnings; /* that have been printed */
    uint64_t swept, failed, runs, broken, undecided, internal_errors;
    enum sim_exit error; /* The sweep itself has failed, unless this is SIM_EXIT_OK. */
};

static bool is_over(const struct sweep *sweep)
{
    return sweep->error != SIM_EXIT_OK ||
           (sweep->broken > sweep->groups.known_runs && !sweep->program->arguments.keep_going);
}

static void line_add(struct octo_plan *plan, const struct octo_plan_line *line)
{
    const bool added = octo_plan_add(plan, line);

    octo_assert(added);
}

/* ---- What the file system asks --------------------------------------------------------------- */

static bool is_wanted(const struct sweep *sweep, const struct octo_key *key)
{
    if (sweep->prefix == 0)
        return true;
    const struct octo_key *const crash = &sweep->plan.lines[0].key;
    return key->actor == crash->actor && key->incarnation == crash->incarnation + 1 &&
           sweep->points.count < RECOVERY_POINTS;
}

static void site_seen(void *context, octo_time_ns now, const struct octo_key *key, uint32_t faults)
{
    struct sweep *const sweep = context;
    struct octo_plan_line line = {.key = *key, .at_ns = now, .readable = true};

    if ((faults & sweep->faults) == 0 || !is_wanted(sweep, key))
        return;
    line.bits = faults & sweep->faults;
    line_add(&sweep->points, &line);
}

/* A point after an acknowledgement is needed only if no operation follows it on its node. */
static void point_seen(void *context, octo_time_ns now, const struct octo_key *key,
                       uint32_t outcomes)
{
    struct sweep *const sweep = context;
    struct octo_plan *const points = &sweep->points;
    struct octo_plan_line line = {.key = *key, .at_ns = now, .readable = true};
    uint32_t last = points->count;

    (void)outcomes;
    if (key->purpose != OCTO_DECIDE_CRASH_AT_IO || !sweep->cuts_power || !is_wanted(sweep, key))
        return;
    if (key->detail != FS_DETAIL_ACK)
        plan_line_set(&line, VALUE_HOW, 0);
    plan_line_set(&line, VALUE_DOWN, DOWN_NS);
    while (last > 0 && (points->lines[last - 1].key.actor != key->actor ||
                        points->lines[last - 1].key.purpose != key->purpose))
        last--;
    if (last > 0 && points->lines[last - 1].key.detail == FS_DETAIL_ACK)
        points->lines[last - 1] = line;
    else
        line_add(points, &line);
}

static void change_seen(void *context, octo_time_ns now, const struct octo_key *key,
                        uint32_t outcomes)
{
    struct trial *const trial = context;
    struct changes *const changes = &trial->changes;

    (void)now;
    if (key->purpose != OCTO_DECIDE_FILE_KEPT || key->actor != trial->point.actor ||
        key->incarnation != trial->point.incarnation)
        return;
    if (changes->count == 0)
        changes->newest_outcomes = outcomes;
    if (changes->count < SINGLES_MAX)
        changes->keys[changes->count] = *key;
    changes->count++;
}

/* ---- Trials ---------------------------------------------------------------------------------- */

static bool plan_save(const struct sim_program *program, struct octo_plan *plan, const char *path)
{
    FILE *const file = fopen(path, "w");
    const bool wrote = file != NULL && octo_plan_named(plan, program->arguments.scenario_name) &&
                       octo_plan_write(plan, file, sim_build_text());

    if (file != NULL && fclose(file) == 0 && wrote)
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

static void sums_print(const struct sim_program *program, const struct sweep *sweep,
                       bool interrupted)
{
    const bool json = program->arguments.json;

    char errors[64] = "";

    if (sweep->failed > 0)
        (void)snprintf(errors, sizeof errors, ", and errors or kills came at %" PRIu64 ",",
                       sweep->failed);
    if (json)
        fprintf(program->out,
                "{\"summary\":true,\"points\":%" PRIu64 ",\"error_points\":%" PRIu64
                ",\"runs\":%" PRIu64 ",\"broken\":%" PRIu64 ",\"undecided\":%" PRIu64 "%s}\n",
                sweep->swept, sweep->failed, sweep->runs, sweep->broken, sweep->undecided,
                interrupted ? ",\"interrupted\":true" : "");
    else if (!program->arguments.quiet || interrupted)
        fprintf(program->out,
                "the power failed at %" PRIu64 " points%s in %" PRIu64 " runs: %" PRIu64
                " broken, %" PRIu64 " undecided\n",
                sweep->swept, errors, sweep->runs, sweep->broken, sweep->undecided);
    if (!json && sim_groups_wanted(program))
        sim_groups_report(program, &sweep->groups, NULL);
    if (!json && interrupted)
        fprintf(program->out, "interrupted in the sweep of seed %" PRIu64 "\n",
                sweep->plan.options.seed);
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

static bool plan_try(struct sweep *sweep)
{
    const struct run_survey survey = {
        .context = &sweep->trial, .context_bytes = sizeof sweep->trial, .asked = change_seen};

    sweep->trial = (struct trial){.point = sweep->plan.lines[sweep->prefix].key};
    return plan_run(sweep, &survey, NULL);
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

/* Runs sweep->plan, unless the sweep is over. A plan without a point lists the points. Any other is
 * recorded only if its result is reported. */
static enum sim_exit trial_run(struct sweep *sweep)
{
    const struct sim_program *const program = sweep->program;
    struct run_result *const outcome = &sweep->outcome;
    const bool lists = sweep->plan.count == sweep->prefix;
    const struct run_survey listing = {
        .context = sweep, .asked = point_seen, .may_fail = site_seen};
    struct octo_plan recording = {0};

    if (is_over(sweep))
        return SIM_EXIT_UNDECIDED;
    sim_interruption_prepare(program, interruption_report, sweep);
    sim_run_announce(program, &sweep->plan.options);
    bool ran = lists ? plan_run(sweep, &listing, &recording) : plan_try(sweep);
    const enum sim_exit status = ran ? run_status(outcome) : SIM_EXIT_HARNESS;
    const uint64_t wall_ns = outcome->wall_ns;
    sweep->runs += ran;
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
    if (status == SIM_EXIT_BROKEN
            ? sim_groups_add(&sweep->groups, outcome) == SIM_FAILURE_NEW
            : status == SIM_EXIT_UNDECIDED &&
                  (internal ? sweep->internal_errors : sweep->undecided) == 1) {
        ran = lists || plan_run(sweep, NULL, &recording);
        outcome->wall_ns = wall_ns;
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

/* Runs the current point. One change has `outcome`, unless it is NULL, and the others are all kept
 * or all lost. */
static void state_try(struct sweep *sweep, bool others_kept, const struct octo_key *change,
                      enum fs_outcome outcome)
{
    const struct octo_key *const point = &sweep->plan.lines[sweep->prefix].key;
    const struct octo_plan_line others = {.key = {.purpose = OCTO_DECIDE_FILE_KEPT,
                                                  .detail = FS_DETAIL_OTHERS,
                                                  .actor = point->actor,
                                                  .incarnation = point->incarnation},
                                          .readable = true};

    sweep->plan.count = sweep->prefix + 1;
    if (others_kept)
        line_add(&sweep->plan, &others);
    if (change != NULL) {
        struct octo_plan_line line = {.key = *change, .readable = true};
        if (outcome == FS_LOST)
            line.key.purpose = OCTO_DECIDE_FILE_LOST;
        else
            plan_line_set(&line, VALUE_HOW, outcome - FS_WHOLE);
        if (outcome > FS_WHOLE)
            plan_line_set(&line, VALUE_SEED, octo_mix(sweep->runs) % (2 * FS_TEAR_SECTORS));
        line_add(&sweep->plan, &line);
    }
    (void)trial_run(sweep);
}

static void power_try(struct sweep *sweep, const struct octo_plan_line *point)
{
    sweep->swept++;
    sweep->plan.count = sweep->prefix;
    line_add(&sweep->plan, point);
    (void)trial_run(sweep); /* All are lost. */
    const struct changes changes = sweep->trial.changes;
    if (changes.count == 0)
        return;
    state_try(sweep, true, NULL, FS_WHOLE);
    for (enum fs_outcome damage = FS_WHOLE + 1; damage <= FS_GARBAGE; damage++) {
        if ((changes.newest_outcomes >> damage & 1) != 0)
            state_try(sweep, true, &changes.keys[0], damage);
    }
    if (changes.count > 2)
        state_try(sweep, false, &changes.keys[0], FS_WHOLE);
    for (uint32_t i = 0; changes.count > 1 && i < changes.count && i < SINGLES_MAX; i++)
        state_try(sweep, true, &changes.keys[i], FS_LOST);
}

static struct octo_plan_line fault_line(const struct octo_plan_line *point, enum io_fault fault)
{
    struct octo_plan_line line = {.key = point->key, .at_ns = point->at_ns, .readable = true};

    plan_line_set(&line, VALUE_HOW, fault);
    return line;
}

/* A store first gets one failure of each change, which takes the most paths for the fewest runs. */
static bool comes_first(const struct sweep *sweep, const struct octo_plan_line *point)
{
    return options_kind(&sweep->plan.options)->drives_node && point->at_ns >= sweep->opened_ns &&
           point->key.purpose == OCTO_DECIDE_IO_FAULT && (point->bits >> IO_WRITE_FAILED & 1) != 0;
}

static void fault_try(struct sweep *sweep, const struct octo_plan_line *point, enum io_fault fault)
{
    const uint32_t lasting = 1u << IO_WRITE_FAILED | 1u << IO_NO_SPACE | 1u << IO_READ_FAILED;
    const uint32_t harmful =
        1u << IO_WRITE_FAILED | 1u << IO_PARTLY_WRITTEN | 1u << IO_PAGES_DROPPED;
    struct octo_plan_line line = fault_line(point, fault);
    struct octo_plan_line crash =
        plan_timed_line(OCTO_DECIDE_CRASH, OCTO_FAULT_POWER_LOSS, point->key.actor);

    sweep->plan.count = sweep->prefix;
    line_add(&sweep->plan, &line);
    if (fault != IO_WRITE_FAILED || !comes_first(sweep, point))
        (void)trial_run(sweep);
    crash.at_ns = point->at_ns + AFTER_ERROR_NS;
    plan_line_set(&crash, VALUE_DOWN, DOWN_NS);
    if ((harmful >> fault & 1) != 0 && sweep->cuts_power && crash.at_ns < sweep->plan.quiet_ns) {
        line_add(&sweep->plan, &crash);
        (void)trial_run(sweep);
    }
    sweep->plan.count = sweep->prefix;
    plan_line_set(&line, VALUE_OPERATIONS, IO_FAULT_LASTS);
    line_add(&sweep->plan, &line);
    if ((lasting >> fault & 1) != 0)
        (void)trial_run(sweep);
}

/* Then come the first operations of each kind on each file of a store. Those of its
 * creation matter least. */
static uint32_t pass_of(const struct sweep *sweep, const struct octo_plan_line *point)
{
    if (!options_kind(&sweep->plan.options)->drives_node)
        return 0;
    return point->at_ns < sweep->opened_ns ? 2 : point->key.attempt >= RARE_ATTEMPTS;
}

static void points_try(struct sweep *sweep)
{
    uint32_t done = 0;

    for (uint32_t i = 0; i < sweep->points.count && !is_over(sweep); i++) {
        const struct octo_plan_line line = fault_line(&sweep->points.lines[i], IO_WRITE_FAILED);
        sweep->plan.count = sweep->prefix;
        line_add(&sweep->plan, &line);
        if (comes_first(sweep, &sweep->points.lines[i]) && line.at_ns < sweep->plan.quiet_ns)
            (void)trial_run(sweep);
    }
    for (uint32_t i = 0; i < 3 * sweep->points.count && !is_over(sweep); i++) {
        const struct octo_plan_line *const point = &sweep->points.lines[i % sweep->points.count];
        if (pass_of(sweep, point) != i / sweep->points.count ||
            point->at_ns >= sweep->plan.quiet_ns)
            continue;
        (void)sim_progress_show(&sweep->progress, "seed %" PRIu64 ", %spoint %u of %u",
                                sweep->plan.options.seed, sweep->prefix > 0 ? "recovery, " : "",
                                ++done, sweep->points.count);
        if (point->key.purpose == OCTO_DECIDE_CRASH_AT_IO) {
            power_try(sweep, point);
            continue;
        }
        sweep->failed++;
        for (uint64_t rest = point->bits; rest != 0; rest &= rest - 1)
            fault_try(sweep, point, (enum io_fault)__builtin_ctzll(rest));
    }
}

/* The crash comes at two thirds of the points, so that a recovery has much to do. */
static void recovery_sweep(struct sweep *sweep)
{
    sweep->plan.count = 0;
    for (uint32_t i = sweep->points.count * 2 / 3;
         i < sweep->points.count && sweep->plan.count == 0; i++) {
        const struct octo_plan_line *const point = &sweep->points.lines[i];
        const struct octo_plan_line kill = fault_line(point, IO_KILL);
        if (point->at_ns >= sweep->plan.quiet_ns)
            return;
        if (sweep->cuts_power ? point->key.purpose == OCTO_DECIDE_CRASH_AT_IO
                              : (point->bits >> IO_KILL & 1) != 0)
            line_add(&sweep->plan, sweep->cuts_power ? point : &kill);
    }
    sweep->prefix = sweep->plan.count;
    sweep->points.count = 0;
    if (sweep->prefix > 0 && trial_run(sweep) == SIM_EXIT_OK)
        points_try(sweep);
}

static void seed_sweep(struct sweep *sweep, uint64_t seed)
{
    const struct sim_program *const program = sweep->program;

    sweep->plan.count = sweep->points.count = sweep->prefix = 0;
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
    const enum sim_exit listed = trial_run(sweep);
    if (listed == SIM_EXIT_UNDECIDED)
        return;
    if (listed == SIM_EXIT_OK) /* Its other warnings say nothing about the trials. */
        warnings_print(sweep, OBSERVED_MISSING_EVIDENCE, "");
    if (listed == SIM_EXIT_OK && sweep->points.count == 0) {
        sim_complain(program, "nothing to sweep: within the programs' 'time', no node changes or "
                              "syncs a file in its working directory");
        sweep->error = SIM_EXIT_USAGE;
    }
    points_try(sweep);
    if (sweep->broken == sweep->groups.known_runs && sweep->failed > 0)
        recovery_sweep(sweep);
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
    search.found[FOUND_NOT_TESTED] = sweep->swept + sweep->failed == 0;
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
    for (uint64_t seed = arguments->many ? arguments->first : last; !is_over(sweep); seed++) {
        seed_sweep(sweep, seed);
        if (seed == last)
            break;
    }
    checkpoints_destroy(sweep->cache);
    sim_block_unmap(&sweep->block);
    octo_plan_free(&sweep->plan);
    octo_plan_free(&sweep->points);
    return sweep->error != SIM_EXIT_OK ? sweep->error : sums_report(sweep);
}

uint32_t sim_sweep_faults(const struct octo_sim_options *options)
{
    uint32_t faults = 0;

    for (enum io_fault fault = 0; fault < IO_FAULTS && programs_have_disks(options); fault++)
        faults |= (uint32_t)programs_enable(options, io_fault_kind(fault)) << fault;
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
