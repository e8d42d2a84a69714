#include "sim/main/run/single.h"

#include "common/output/output.h"
#include "sim/main/run/determinism.h"
#include "sim/main/run/inspection.h"
#include "sim/main/report/json.h"
#include "sim/main/run/near.h"
#include "sim/main/run/pack.h"
#include "sim/main/run/replay.h"
#include "sim/main/run/test_search.h"
#include "sim/main/report/report.h"
#include "sim/main/run/trace_output.h"
#include "sim/plan/folder.h"
#include "sim/plan/values.h"
#include "sim/run/failed_tests.h"
#include "sim/scenario/programs.h"
#include "sim/base/host_limits.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <unistd.h>

static void dump_line(void *context, uint64_t event, const char *text)
{
    (void)event;
    fprintf(context, "%s\n", text);
}

static void dump(const struct sim_program *program, const struct octo_world *world)
{
    const struct octo_watch watch = {.context = program->out, .line = dump_line};
    octo_world_dump(world, program->arguments.dump, &watch);
}

static void report(const struct sim_program *program, const struct run_result *outcome)
{
    if (program->arguments.json)
        sim_json_run(program, outcome, NULL);
    else if (!program->arguments.quiet || run_status(outcome) != SIM_EXIT_OK ||
             outcome->replay.stale[0] != '\0' ||
             (program->arguments.fail_on_warning && run_warns(outcome)))
        sim_report_run(program, outcome, !program->arguments.quiet);
}

/* ---- Plans ------------------------------------------------------------------------------------
 */

static bool plan_load(struct sim_program *program, struct octo_plan *plan)
{
    const char *path = program->arguments.replay;
    char error[OCTO_PLAN_ERROR_BYTES];

    const bool read = plan_load_with(plan, path, &program->arguments.environment, error);
    program->arguments.options = plan->options;
    if (!read || !octo_plan_fits(plan, program->machine, error)) {
        sim_complain(program, "%s", error);
        return false;
    }
    if (program->arguments.dump > plan->options.node_count) {
        sim_complain(program, "--dump needs a node of the cluster, 1 to %u, not '%u'",
                     plan->options.node_count, program->arguments.dump);
        return false;
    }
    return sim_inspection_fits(program);
}

static bool plan_save(const struct sim_program *program, const struct octo_plan *plan)
{
    const char *path = program->arguments.record;
    const bool wrote = sim_plan_save(plan, path);

    if (!wrote)
        sim_complain(program, "cannot write '%s': %s; --record needs a file that can be written",
                     path, strerror(errno));
    return wrote;
}

/* Reports the plan's lines that never matched, and a result that differs from the one that the plan
 * expects. */
static void plan_report(const struct sim_program *program, const struct octo_plan *plan,
                        const struct run_result *outcome)
{
    char signature[OCTO_SIGNATURE_BYTES];
    char text[OCTO_PLAN_LINE_BYTES];
    const uint32_t unmatched = outcome->replay.unmatched;

    if (unmatched > 0 && !outcome->stopped) {
        plan_line_describe(programs_of(&plan->options) != nullptr ? plan : nullptr,
                           &plan->lines[outcome->replay.first_unmatched], text);
        sim_complain(program, "%u of %u lines of the plan never matched; the first: %s%s",
                     unmatched, plan->count, text,
                     plan->machine[0] != '\0' || programs_of(&plan->options) != NULL
                         ? ""
                         : " (the plan names no machine, and may be for another state machine)");
    }
    octo_sim_signature(&outcome->sim.verdict, signature);
    const bool fine = sim_crash_expected(&outcome->sim.verdict, plan->expect) ||
                      (plan->bug[0] != '\0' && signature[0] == '\0');
    if (!fine && !outcome->stopped)
        sim_complain(program, "the plan expects '%s'; this run: '%s'",
                     plan->expect[0] == '\0' ? "ok" : plan->expect,
                     signature[0] != '\0'             ? signature
                     : outcome->sim.verdict.undecided ? "undecided"
                                                      : "ok");
}

/* ---- The run ----------------------------------------------------------------------------------
 */

/* A crash that a plan expects is an ordinary failure. Any other ends the program with its signal.
 */
static bool is_expected(const struct octo_plan *plan, const struct run_result *outcome)
{
    return plan != NULL && sim_crash_expected(&outcome->sim.verdict, plan->expect);
}

struct single {
    const struct sim_program *program;
    const struct sim_block *block;
    struct sim_watching *watching;
    const struct octo_plan *plan;
    struct octo_plan *recording;
    struct save *bundle;
    struct inspection *inspection;
    char unwritten[OCTO_SCENARIO_ERROR_BYTES]; /* why --keep or --history has failed, or "" */
};

static void recording_name(const struct single *single)
{
    const struct sim_arguments *const arguments = &single->program->arguments;
    const struct octo_plan *const plan = single->plan;
    struct octo_plan *const recording = single->recording;

    if (plan != NULL) {
        memcpy(recording->bug, plan->bug, sizeof plan->bug);
        memcpy(recording->marks, plan->marks, sizeof plan->marks);
    }
    const bool named =
        octo_plan_named(recording, arguments->replay != NULL && plan != NULL ? plan->scenario
                                   : arguments->scenario_name != NULL ? arguments->scenario_name
                                                                      : "");
    octo_assert(named); /* the arguments and the plan were validated */
}

static struct run_request request_of(struct single *single)
{
    struct run_request request = sim_request(single->program);

    request.plan = single->plan;
    request.block = single->block;
    request.diagnostics.error = single->unwritten;
    request.keeps_world = single->program->arguments.dump != 0;
    return request;
}

/* The inspector steps this world itself, in a process that ends without closing it. */
static struct octo_world *world_open(void *single)
{
    struct run_request request = request_of(single);
    struct run again;

    request.diagnostics.keep = request.diagnostics.history = NULL;
    return run_open(&again, &request) ? again.world : NULL;
}

/* --dump and --keep need a world that stands at the stop. False: an error has been printed. */
static bool stop_revisit(struct single *single, struct until *until)
{
    const struct sim_program *const program = single->program;
    struct run_request request = request_of(single);
    struct run again;

    (void)fflush(program->out);
    sim_complain(program,
                 "note: the stop is event %" PRIu64 " at %" PRIu64 ".%06" PRIu64
                 "s, where the wrong operation completes",
                 until->line_event, (uint64_t)(until->line_time / OCTO_SECOND),
                 (uint64_t)(until->line_time % OCTO_SECOND / 1000));
    if (program->arguments.dump == 0 && program->arguments.keep == NULL)
        return true;
    request.diagnostics.history = NULL;
    const bool reached = run_open(&again, &request) && until_run(again.world, until);
    if (!reached)
        sim_complain(program, "the run cannot be repeated up to its stop");
    else if (program->arguments.dump != 0)
        dump(program, again.world);
    run_close(&again);
    return reached;
}

static enum sim_exit status_of(const struct sim_program *program, const struct run_result *outcome,
                               bool differs)
{
    struct judge_search search = sim_search(program, JUDGE_SINGLE);

    judge_note(&search, outcome->is_suspected ? SIM_EXIT_OK : run_status(outcome));
    search.found[FOUND_INTERNAL_ERROR] = judge_is_internal_error(&outcome->sim.verdict);
    search.found[FOUND_WARNING] = run_warns(outcome) || outcome->is_suspected;
    search.found[FOUND_DIFFERENCE] = differs;
    return sim_judge(program, &search);
}

/* Writes the trace, the recording and the report. False: an error has been printed. */
static bool outputs_write(const struct single *single, const struct run_result *outcome)
{
    const struct sim_program *const program = single->program;

    if (!sim_watching_close(program, single->watching, outcome))
        return false;
    if (single->recording != NULL) {
        recording_name(single);
        failed_tests_describe(single->recording, outcome);
    }
    (void)fflush(stdout);
    if (program->arguments.record != NULL && !plan_save(program, single->recording))
        return false;
    sim_replay_warn(program, outcome);
    report(program, outcome);
    if (single->plan != NULL)
        sim_replay_notes(program, single->plan);
    if (single->plan != NULL && !program->arguments.branches)
        plan_report(program, single->plan, outcome);
    return true;
}

/* Returns an enum sim_exit. */
static int run(void *context)
{
    struct single *const single = context;
    const struct sim_program *const program = single->program;
    const struct sim_arguments *arguments = &program->arguments;
    struct run_request request = request_of(single);
    struct until until = single->inspection->until;
    struct run_result outcome;
    struct run first;

    request.until = &until;
    request.supervised = request.compares = true;
    request.recording = single->recording;
    request.diagnostics.output = sim_inspects(arguments) ? NULL : test_output_of(program);
    request.watch = sim_watching_begin(single->watching, single->plan);
    if (!run_open(&first, &request)) {
        sim_complain(program, "cannot create a world of %u nodes and %u operations",
                     arguments->options.node_count, arguments->options.operations);
        return SIM_EXIT_HARNESS;
    }
    run_finish(&first, &outcome);
    sim_confirm_answer(&outcome.sim.verdict);
    const bool overshot = until.kind == UNTIL_LINE, written = outputs_write(single, &outcome);
    if (written && arguments->dump != 0 && !overshot)
        dump(program, first.world);
    run_close(&first);
    if (!written)
        return SIM_EXIT_USAGE;
    if (overshot && !stop_revisit(single, &until))
        return SIM_EXIT_HARNESS;
    if (arguments->pack != NULL &&
        !sim_pack_end(program->name, single->recording, outcome.sim.hash, arguments->pack_secrets,
                      single->bundle, arguments->json ? stderr : program->out))
        return SIM_EXIT_USAGE;
    if (single->unwritten[0] != '\0') {
        sim_complain(program, "%s", single->unwritten);
        return SIM_EXIT_USAGE;
    }
    if (!is_expected(single->plan, &outcome))
        sim_crash_raise(outcome.signal);
    const enum sim_exit status =
        test_status(program, &outcome, status_of(program, &outcome, false));
    return (int)(outcome.missed_stop ? sim_inspection_missed(program, &until, status) : status);
}

static enum sim_exit run_compared(const struct sim_program *program, const struct sim_block *block)
{
    static struct sim_difference difference;
    struct run_result outcome;
    if (!sim_determinism_check(program, &program->arguments.options, block, &outcome, &difference))
        return SIM_EXIT_HARNESS;
    const int signal = sim_crash_settle(&outcome);
    if (program->arguments.json)
        sim_json_run(program, &outcome, &difference);
    else if (difference.found)
        sim_determinism_report(program, &outcome, &difference);
    else
        report(program, &outcome);
    if (!difference.found)
        sim_crash_raise(signal);
    return status_of(program, &outcome, difference.found);
}

static enum sim_exit run_supervised(void *context)
{
    const struct single *const single = context;

    if (single->program->arguments.check_determinism)
        return run_compared(single->program, single->block);
    if (!sim_inspects(&single->program->arguments))
        return (enum sim_exit)run(context);
    single->inspection->run = run;
    single->inspection->create = world_open;
    single->inspection->context = context;
    return sim_inspect(single->inspection);
}

/* After --near, the first try that has shown the failure runs again if it is to be saved. */
static enum sim_exit single_run(struct single *single, struct octo_plan *plan)
{
    const struct sim_program *const program = single->program;
    const struct sim_arguments *const arguments = &program->arguments;
    enum sim_exit status = SIM_EXIT_OK;
    bool found = false;

    if (arguments->pack != NULL &&
        !sim_pack_begin(program->name, &arguments->options, arguments->pack, single->bundle))
        return SIM_EXIT_USAGE;
    if (arguments->near != 0)
        status = sim_near(program, single->block, plan, &found);
    if (arguments->near == 0 || (found && single->recording != NULL))
        status = sim_crash_supervise(program->machine, run_supervised, single);
    else
        sim_replay_notes(program, plan);
    save_drop(single->bundle);
    return status;
}

enum sim_exit sim_single(struct sim_program *program)
{
    struct sim_block block;
    struct octo_plan plan = {0};
    struct octo_plan recording = {0};
    struct sim_watching watching;
    struct inspection inspection;
    struct save bundle = {.path = NULL};
    const bool replay = program->arguments.replay != NULL;
    const bool record = program->arguments.record != NULL || program->arguments.pack != NULL;
    const bool branches = program->arguments.branches;
    octo_sim_options_seed(&program->arguments.options, program->arguments.options.seed);
    if ((replay && !plan_load(program, &plan)) || !sim_inspection_read(program, &inspection)) {
        octo_plan_free(&plan);
        return SIM_EXIT_USAGE;
    }
    if (replay)
        sim_run_announce(program, &plan.options);
    if (sim_runs_test(&program->arguments) && !program->arguments.json &&
        !sim_inspects(&program->arguments)) {
        program->out = stderr;
        program->colour &= isatty(STDERR_FILENO) == 1;
    }
    if (branches && !replay)
        plan = (struct octo_plan){.options = program->arguments.options, .base = OCTO_BASE_SEEDED};
    if (branches &&
        !plan_branch(&plan, program->arguments.branch_ns, program->arguments.branch_seed)) {
        sim_complain(program, "no memory for the branch");
        octo_plan_free(&plan);
        return SIM_EXIT_HARNESS;
    }
    if (!sim_watching_open(program, &watching))
        return SIM_EXIT_USAGE;
    if (!sim_block_map(&block, &program->arguments.options, plan.count, NULL)) {
        sim_complain(program, "no address space for a world: %s", sim_limit_of_memory());
        return SIM_EXIT_HARNESS;
    }
    struct single single = {program,
                            &block,
                            &watching,
                            replay || branches ? &plan : NULL,
                            record ? &recording : NULL,
                            &bundle,
                            &inspection,
                            ""};
    const enum sim_exit status = single_run(&single, &plan);
    sim_block_unmap(&block);
    octo_plan_free(&plan);
    octo_plan_free(&recording);
    return status;
}
