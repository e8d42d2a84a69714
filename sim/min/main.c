/* octo_min_main finds the shortest plan that still violates the same property in the same way, for
 * any state machine. */
#include "common/output/output.h"
#include "sim/base/host_memory.h"
#include "sim/main/run/pack.h"
#include "sim/min/follow.h"
#include "sim/min/program.h"
#include "sim/min/replay.h"
#include "sim/min/tests.h"
#include "sim/plan/bundle.h"
#include "sim/plan/folder.h"
#include "sim/plan/tries.h"
#include "sim/results/signatures.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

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

/* Such a line has the point of no return, or the header `routine`. */
static bool is_remark(const struct octo_plan_line *line)
{
    return plan_line_is_branch(line, PLAN_BRANCH_NO_RETURN);
}

/* Records the given run in search->best, as a plan on the calm base. Returns EXIT_OK, or the exit
 * status for the error. */
static int take_run(struct program *program, struct min_search *search, struct min_replay *before)
{
    const struct arguments *const arguments = program->arguments;
    const bool is_final = search->depth == MIN_EXTRAS;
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
    const bool programs = min_is_of_programs(&given);
    const struct omission *const omission =
        search->job != nullptr && arguments->plan == nullptr ? search->job->omission : nullptr;
    size_take(search, &given);
    if (!programs && !is_final)
        seed_prefer(&given, search->machine);
    else if (programs)
        min_test_choose(&given, search->machine, arguments->known_entries);
    best->form = programs ? OCTO_PLAN_READABLE : OCTO_PLAN_BITS;
    struct min_times *const times = is_final ? &program->times : nullptr;
    const bool ran = programs ? min_events_record(search, &given, times, best, before)
                              : min_record(&given, search->machine, omission, best, before);
    memcpy(best->scenario, given.scenario, sizeof given.scenario);
    memcpy(best->bug, given.bug, sizeof given.bug);
    if (given.base == OCTO_BASE_CALM)
        best->quiet_ns = min_time_recorded(best, &given, given.quiet_ns);
    if (is_final) { /* Its rate holds only for its own lines. */
        const struct octo_plan recording = *best;
        *best = given;
        given = recording;
        (void)min_lines_drop(best, is_remark);
    }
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
    if (before->property == OCTO_PROPERTY_NON_VACUOUS && search->depth != MIN_NOTHING) {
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
    if (is_final) {
        min_plan_arrange(best);
    } else if (programs) {
        min_plan_arrange(best);
        min_errors_float(best, search->events);
    } else if (!min_normalize(best, search->machine, UINT64_MAX, &again) ||
               strcmp(again.signature, before->signature) != 0) {
        min_complain(
            "the recording of this run does not fail as the run did (%s); " SIM_CONFIRM_CAUSE,
            before->signature);
        return EXIT_HARNESS;
    }
    if (!is_final)
        min_profile_fix(best, search->machine);
    memcpy(search->signature, before->signature, sizeof search->signature);
    search->property = before->property;
    search->symptom = before->symptom;
    search->culprit = before->culprit;
    search->cost = before->cost;
    search->given_events = programs ? before->cost.events : 0;
    return EXIT_OK;
}

/* A plan of programs may have been confirmed from a checkpoint, or by the journal of an earlier
 * run. So a run from the start has the last word: that of the story, unless `told` is NULL. */
static bool failure_repeats(const struct min_search *search, const struct min_replay *told)
{
    static struct run_result result;
    struct min_replay own;

    if (!min_is_of_programs(&search->best) || search->depth == MIN_NOTHING)
        return true;
    if (told == nullptr) {
        host_memory_require(min_replay_make(
            (struct run_request){.machine = search->machine, .plan = &search->best}, &result));
        min_replay_take(&result, &own);
    }
    return strcmp((told != nullptr ? told : &own)->signature, search->signature) == 0;
}

static int story_make(const struct program *program, struct min_search *search,
                      struct summary *summary)
{
    const struct arguments *const arguments = program->arguments;
    const char *const path = search->job != NULL && search->job->home != NULL ? search->job->home
                             : arguments->output != NULL                      ? arguments->output
                                                                              : arguments->pack;
    struct min_replay told;

    min_test_describe(search);
    if (min_tells_story(arguments) || arguments->html != NULL)
        summary->view = min_view(search, path, &told);
    if (!failure_repeats(search, summary->view != nullptr ? &told : nullptr)) {
        min_complain("the shortest plan does not fail when it is replayed from the start; "
                     "the programs or their files may have changed");
        return EXIT_HARNESS;
    }
    summary->seconds = (double)min_elapsed_ms(program) / 1000.0;
    return EXIT_OK;
}

/* A search for programs is slow, so it saves each better plan. A job for linked code saves the one
 * that it has examined. The new file exists only while it is written, because programs may see it.
 */
static int search_and_finish(struct program *program, struct min_search *search,
                             struct summary *summary, struct save *output)
{
    const bool saves =
        (min_is_of_programs(&search->best) || search->job != nullptr) && output->is_whole;

    if (saves) {
        save_drop(output);
        program->output = output;
    }
    int status = min_phases_run(program, search, summary);
    if (status == EXIT_OK && !summary->is_listed)
        status = story_make(program, search, summary);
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

static struct min_outcome minimize(struct arguments *arguments, const struct octo_machine *machine)
{
    struct program program = {.arguments = arguments,
                              .began_ns = sim_clock_ns(),
                              .began_cpu_ns = min_cpu_ns(),
                              .terminal = isatty(STDERR_FILENO) == 1};
    struct min_events events = {.count = 0};
    struct min_search search = {.events = &events,
                                .machine = machine,
                                .job = arguments->job,
                                .depth =
                                    arguments->job != nullptr ? arguments->job->depth : MIN_WHOLE,
                                .progress = min_progress_report,
                                .context = &program};
    struct summary summary = {.no_return = {OCTO_NEVER, OCTO_NEVER}};
    struct save output = {.path = NULL}, page = {.path = NULL}, bundle = {.path = NULL};

    if (arguments->pack != NULL || arguments->output != NULL)
        (void)plan_watch(true);
    int status = take_run(&program, &search, &summary.replay);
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
        if (summary.is_listed)
            save_drop(&page);
        else if (arguments->html != NULL && !min_picture(&search, summary.view, &page))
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
    free(program.times.items);
    return (struct min_outcome){(enum sim_exit)status, .finished = !summary.is_cut_short,
                                .is_draft = search.depth == MIN_CLASSES,
                                .is_listed = summary.is_listed};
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
    return minimize(&arguments, machine);
}

int octo_min_main(int argc, char **argv, const struct octo_machine *machine)
{
    struct arguments arguments;

    min_arguments_parse(&arguments, argc, argv, machine);
    return (int)minimize(&arguments, machine).status;
}
