#include "sim/main/run/seed_range.h"

#include "sim/main/run/coverage.h"
#include "sim/main/run/determinism.h"
#include "sim/main/run/interruption.h"
#include "sim/main/report/cases.h"
#include "sim/main/report/groups.h"
#include "sim/main/report/json.h"
#include "sim/main/report/progress.h"
#include "sim/main/report/report.h"
#include "sim/main/report/summary.h"
#include "sim/main/report/tests.h"
#include "sim/base/host_limits.h"
#include "sim/world/trap.h"

#include <errno.h>
#include <inttypes.h>

#define PREPARE_NS OCTO_MS /* The report for an interruption may lack the runs of this time. */

/* This is in shared memory, so that after a crash a new process resumes at `seed`. */
struct many {
    const struct sim_program *program;
    uint64_t seed;
    int signal; /* the signal that killed the last run; 0: none */
    struct sim_block block;
    struct search *search;
    uint64_t added; /* the latest seed that the search has got */
    bool failed;    /* A run could not be made. */
    struct sim_sums sums;
    struct sim_groups groups;
    struct run_result outcome;
    struct sim_difference difference;
    uint64_t begin_ns, prepared_ns;
    struct sim_progress progress;
};

/* A worker begins with the kinds of the search so far, which saves calls of a user's `text`. */
struct seed_task {
    uint64_t seed;
    struct command_kinds kinds;
};

struct seed_result {
    struct run_result outcome;
    struct command_kinds kinds;
};

static void add_availability(struct octo_sim_availability *sums,
                             const struct octo_sim_availability *counts)
{
    sums->sound_ns += counts->sound_ns;
    sums->degraded_ns += counts->degraded_ns;
    sums->requests += counts->requests;
    sums->longest_ns = octo_max_u64(sums->longest_ns, counts->longest_ns);
    sums->bound_ns = octo_max_u64(sums->bound_ns, counts->bound_ns);
}

static void add_all(uint64_t *sums, const uint64_t *values, size_t count)
{
    for (size_t i = 0; i < count; i++)
        sums[i] += values[i];
}

void sim_sums_add(struct sim_sums *sums, const struct run_result *outcome)
{
    const struct octo_sim_result *result = &outcome->sim;
    const enum sim_exit status = run_status(outcome);
    sums->runs++;
    sums->server_runs += outcome->options.host == OCTO_SIM_HOST_SERVER;
    sums->ok += status == SIM_EXIT_OK;
    sums->broken += status == SIM_EXIT_BROKEN;
    sums->undecided += status == SIM_EXIT_UNDECIDED;
    sums->internal_errors += judge_is_internal_error(&result->verdict);
    sums->calm += sim_outcome_faults(outcome) == 0;
    sums->engine_checks |= result->engine_checks;
    sums->last = outcome->options.seed;
    sums->events += result->events;
    sums->virtual_ns += result->virtual_ns;
    sums->acked += result->acked;
    sums->failed += result->failed;
    sums->unknown += result->unknown;
    sums->elections += result->elections;
    sums->crashes += result->crashes;
    sums->restarts += result->restarts;
    sums->impaired += result->impaired;
    sums->lies_told += result->lies_told;
    sums->lies_ended += result->lies_ended;
    add_availability(&sums->availability, &result->availability);
    add_all(sums->faults, result->faults, OCTO_FAULT_COUNT);
    add_all(sums->probes, result->marks, OCTO_MARK_COUNT);
    add_all(sums->own_probes, result->own_marks, OCTO_OWN_MARKS_MAX);
    observations_merge(&sums->observations, &outcome->observations);
    sim_properties_add(&sums->properties, &outcome->cases, result->verdict.property);
    sums->warned |= run_warns(outcome);
    sim_vary_count(&sums->vary_runs, &outcome->options);
    if (status == SIM_EXIT_BROKEN)
        sim_vary_count(&sums->vary_broken, &outcome->options);
    add_all(sums->excuses, outcome->excuses, OCTO_EXCUSE_COUNT);
    if (sums->cases.not_judged[CHECK_EXERCISED] == 0) {
        sums->missed_seed = outcome->options.seed;
        sums->cases.missed = outcome->cases.missed;
    }
    if (sums->cases.late == nullptr) {
        sums->late_seed = outcome->options.seed;
        sums->cases.late = outcome->cases.late;
    }
    add_all(sums->cases.judged, outcome->cases.judged, COUNTED_CHECK_COUNT);
    add_all(sums->cases.exempted, outcome->cases.exempted, COUNTED_CHECK_COUNT);
    add_all(sums->cases.not_judged, outcome->cases.not_judged, COUNTED_CHECK_COUNT);
    if (sums->used_bytes < result->used_bytes)
        sums->used_bytes = result->used_bytes;
}

static bool seed_make(const struct sim_program *program, const struct search_worker *worker,
                      const struct octo_sim_options *options, struct run_result *outcome)
{
    const struct checkpoint_order order = {.keeps_start = programs_start_is_shared(options) &&
                                                          options->seed < program->arguments.last};
    struct run_request request = sim_request(program);

    request.options = options;
    request.block = worker->block;
    return worker->here && program->tests != NULL
               ? test_search_run(program->tests, request, outcome)
               : search_make(worker, request, order, outcome);
}

/* Only this process explains a crash, and it writes straight to `many`, which outlives it. */
static bool seed_make_here(struct many *many, const struct search_worker *worker,
                           const struct octo_sim_options *options)
{
    const struct sim_program *const program = many->program;

    if (program->arguments.check_determinism)
        return sim_determinism_check(program, options, &many->block, &many->outcome,
                                     &many->difference);
    do {
        if (!seed_make(program, worker, options, &many->outcome)) {
            sim_complain(program, "cannot create a world for seed %" PRIu64, options->seed);
            return false;
        }
    } while (kinds_broke_run(&many->sums.kinds));
    return true;
}

static bool seed_work(void *context, const struct search_worker *worker, const void *given,
                      void *made)
{
    static struct command_kinds *kinds; /* of a worker, which shares them with its checkpoints */
    struct many *const many = context;
    const struct seed_task *const task = given;
    struct seed_result *const result = made;
    struct octo_sim_options options = many->program->arguments.options;

    octo_sim_options_seed(&options, task->seed);
    if (worker->here)
        return seed_make_here(many, worker, &options);
    if (kinds == NULL && (kinds = sim_shared_map(sizeof *kinds)) == NULL)
        return false;
    *kinds = task->kinds;
    kinds_watch(kinds);
    if (!seed_make(many->program, worker, &options, &result->outcome) || kinds_broke_run(kinds))
        return false;
    result->kinds = *kinds;
    return true;
}

/* Says whether an earlier run had the signature of the latest one, and was no known failure. */
static bool signature_recurs(const struct many *many)
{
    const struct sim_group *const groups = many->groups.groups;
    char signature[OCTO_SIGNATURE_BYTES];

    octo_sim_signature(&many->outcome.sim.verdict, signature);
    for (const struct sim_group *group = groups; group < groups + many->groups.count; group++) {
        if (!group->known && group->seed != many->seed && strcmp(group->signature, signature) == 0)
            return true;
    }
    return false;
}

/* Reports a single run: every run with --json, and otherwise only runs that did not pass. A failure
 * is confirmed if it is reported in full. JSON has no full reports, and confirms each signature. */
static void report(struct many *many, enum sim_novelty novelty)
{
    const struct sim_program *program = many->program;
    const struct sim_difference *difference =
        program->arguments.check_determinism ? &many->difference : NULL;
    if (program->arguments.json) {
        if (novelty == SIM_FAILURE_NEW && program->tests == NULL && !signature_recurs(many))
            sim_failure_confirm(program, &many->outcome);
        sim_json_run(program, &many->outcome, difference);
        return;
    }
    if (difference != NULL && difference->found) {
        sim_progress_clear(&many->progress);
        sim_determinism_report(program, &many->outcome, difference);
    } else if (program->tests != NULL) {
        sim_progress_clear(&many->progress);
        sim_test_undecided_report(program, &many->outcome, &many->sums);
    } else if (run_status(&many->outcome) != SIM_EXIT_OK &&
               (novelty == SIM_FAILURE_NEW || !sim_groups_wanted(program))) {
        sim_failure_confirm(program, &many->outcome);
        sim_progress_clear(&many->progress);
        sim_report_run(program, &many->outcome, false);
    }
}

struct judge_search sim_sums_judge(const struct sim_program *program, struct sim_sums *sums)
{
    const struct octo_scenario *scenario = &program->arguments.scenario;
    const uint32_t own = (uint32_t)OCTO_FAULT_COUNT + OCTO_MARK_COUNT;
    char why[OCTO_SCENARIO_ERROR_BYTES];

    if (sums->ok + sums->known > 0 &&
        (judge_avoidance_fails(&sums->observations, sums->unmet, sizeof sums->unmet) ||
         observations_unmet(&sums->observations, sums->runs, sums->unmet, sizeof sums->unmet) ||
         sim_cases_vacuous(sim_cases_of(&sums->cases, CHECK_EXERCISED), sums->unmet,
                           sizeof sums->unmet) ||
         sim_cases_late(sim_cases_of(&sums->cases, CHECK_IN_TIME), sums->late_seed, sums->unmet,
                        sizeof sums->unmet)) &&
        !program->arguments.json)
        fprintf(program->out, "%s\n", sums->unmet);
    for (uint32_t i = 0; i < scenario->sum_count; i++) {
        const struct octo_scenario_sum *sum = &scenario->sums[i];
        const uint64_t count = sum->what < OCTO_FAULT_COUNT ? sums->faults[sum->what]
                               : sum->what < own ? sums->probes[sum->what - OCTO_FAULT_COUNT]
                                                 : sums->own_probes[sum->what - own];
        if (octo_scenario_sum_holds(sum, octo_scenario_sum_text(sum), count, sums->runs, why))
            continue;
        if (sums->unmet[0] == '\0')
            memcpy(sums->unmet, why, sizeof why);
        if (!program->arguments.json)
            fprintf(program->out, "%s\n", why);
    }
    struct judge_search search = sim_search(program, JUDGE_RANGE);
    search.found[FOUND_DIFFERENCE] = sums->different != 0;
    search.found[FOUND_FAILURE] = sums->broken > sums->known + sums->suspected;
    search.found[FOUND_INTERNAL_ERROR] = sums->internal_errors != 0;
    search.found[FOUND_UNMET] = sums->unmet[0] != '\0';
    search.found[FOUND_UNDECIDED] = sums->undecided != 0;
    search.found[FOUND_WARNING] = sums->warned || sums->suspected > 0;
    return search;
}

static void sums_report(const struct sim_program *program, struct many *many)
{
    many->sums.wall_ns = sim_clock_ns() - many->begin_ns;
    if (program->arguments.json)
        sim_json_sums(program, &many->sums, &many->groups);
    else if (program->tests != NULL)
        sim_tests_report(program, &many->sums);
    else if ((!program->arguments.quiet && many->sums.runs > 0) ||
             (program->arguments.fail_on_warning && many->sums.warned))
        sim_report_sums(program, &many->sums);
    sim_coverage_print(program);
    if (!program->arguments.json && (program->arguments.keep_going || sim_groups_wanted(program)))
        sim_groups_report(program, &many->groups, &many->sums.vary_runs);
}

static void interruption_report(const struct sim_program *program, void *context)
{
    struct many *const many = context;

    if (many->progress.on && many->progress.terminal && program->colour)
        fputs("\r\033[K", program->out);
    many->sums.interrupted = true;
    sums_report(program, many);
    many->sums.interrupted = false;
    if (!program->arguments.json)
        fprintf(program->out,
                "interrupted in seed %" PRIu64 ", after %" PRIu64 " run%s of which %" PRIu64
                " %s ok; --seeds %" PRIu64 "..%" PRIu64 " goes on\n",
                many->seed, many->sums.runs, many->sums.runs == 1 ? "" : "s", many->sums.ok,
                many->sums.ok == 1 ? "was" : "were", many->seed, program->arguments.last);
}

/* A test that fails only with a stall may hide a race, so it ends no search. */
static bool search_ends(const struct many *many)
{
    const struct test_search *const tests = many->program->tests;
    const struct test_results *const last = &many->outcome.failure.tests;
    const bool fails =
        tests != NULL ? test_search_has_race(tests)
                      : many->sums.broken > many->sums.known + many->sums.suspected ||
                            sim_cases_often_late(sim_cases_of(&many->sums.cases, CHECK_IN_TIME));

    return (tests != NULL && (last->none_ran || last->unstarted)) ||
           ((fails || many->sums.different != 0) && !many->program->arguments.keep_going);
}

static void progress_show(struct many *many)
{
    const struct sim_arguments *const arguments = &many->program->arguments;

    if (arguments->for_ns != 0)
        (void)sim_progress_show(
            &many->progress, "seed %" PRIu64 ", %" PRIu64 " s left, %" PRIu64 " broken", many->seed,
            (uint64_t)(sim_time_left_ns(many->program) / OCTO_SECOND), many->sums.broken);
    else
        (void)sim_progress_show(&many->progress,
                                "seed %" PRIu64 " of %" PRIu64 "..%" PRIu64 ", %" PRIu64 " broken",
                                many->seed, arguments->first, arguments->last, many->sums.broken);
}

static void minimizable_take(struct sim_sums *sums, const struct run_result *outcome)
{
    const uint32_t sort = sim_harshest_sort(outcome->sim.faults);

    if ((sums->minimizable && sums->minimizable_sort <= sort) ||
        !sim_is_minimizable(outcome, sums->ok > 0))
        return;
    sums->minimizable = true;
    sums->minimizable_seed = outcome->options.seed;
    sums->minimizable_sort = sort;
}

/* Prepares for the run of many->seed, and for a crash or an interruption during it. */
static void seed_expect(struct many *many)
{
    struct octo_sim_options options = many->program->arguments.options;

    progress_show(many);
    if (many->sums.runs == 0 || sim_clock_ns() - many->prepared_ns >= PREPARE_NS ||
        run_status(&many->outcome) != SIM_EXIT_OK) {
        sim_interruption_prepare(many->program, interruption_report, many);
        many->prepared_ns = sim_clock_ns();
    }
    octo_sim_options_seed(&options, many->seed);
    sim_run_announce(many->program, &options);
}

/* The second run that breaks a prediction fails, and with it the first. */
static void suspicion_count(struct many *many)
{
    char signature[OCTO_SIGNATURE_BYTES];

    octo_sim_signature(&many->outcome.sim.verdict, signature);
    const uint64_t runs =
        sim_groups_sum(&many->groups, sim_groups_number(&many->groups, signature)).runs;
    many->outcome.is_suspected = runs == 1;
    many->sums.suspected += runs == 1;
    many->sums.suspected -= runs == 2 && many->sums.suspected > 0;
}

static void outcome_take(struct many *many)
{
    many->signal = sim_crash_settle(&many->outcome);
    sim_sums_add(&many->sums, &many->outcome);
    many->sums.different += many->difference.found;
    const bool broken = run_status(&many->outcome) == SIM_EXIT_BROKEN;
    const enum sim_novelty novelty =
        broken ? sim_groups_add(&many->groups, &many->outcome) : SIM_FAILURE_NEW;
    many->sums.known = many->groups.known_runs;
    if (many->outcome.is_suspected)
        suspicion_count(many);
    many->signal = novelty == SIM_FAILURE_KNOWN ? 0 : many->signal;
    if (broken && novelty != SIM_FAILURE_KNOWN)
        minimizable_take(&many->sums, &many->outcome);
    if (broken && many->program->tests != NULL) {
        sim_progress_clear(&many->progress);
        search_pause(many->search);
        test_search_take(many->program->tests, &many->outcome, &many->sums);
    }
    report(many, novelty);
}

static enum search_answer seed_take(void *context, const struct search_run *run)
{
    struct many *const many = context;
    const struct sim_program *const program = many->program;
    const struct seed_result *const result = run->result;

    many->failed = run->ending != SEARCH_DONE;
    if (many->failed)
        return SEARCH_STOP;
    if (!run->here) {
        many->outcome = result->outcome;
        kinds_merge(&many->sums.kinds, &result->kinds);
    }
    if (run->note != NULL) {
        sim_progress_clear(&many->progress);
        sim_complain(program, "note: %s", run->note);
    }
    outcome_take(many);
    many->sums.complete = many->seed == program->arguments.last ||
                          (many->seed == many->added && sim_time_left_ns(program) == 0);
    if (many->sums.complete || search_ends(many))
        return SEARCH_STOP;
    sim_coverage_update(program, many->sums.runs);
    many->seed++;
    seed_expect(many);
    return SEARCH_GO_ON;
}

/* A trap belongs to the run that has crashed the previous process, so no worker may inherit it. */
static void seeds_add(struct many *many)
{
    const struct sim_program *const program = many->program;
    const uint64_t first = many->seed;

    seed_expect(many);
    for (uint64_t seed = first;
         search_wants(many->search) && (seed == first || sim_time_left_ns(program) > 0); seed++) {
        const bool trapped = trap_get()->call.number != 0 || trap_get()->text.number != 0;
        struct octo_sim_options options = program->arguments.options;
        octo_sim_options_seed(&options, many->added = seed);
        search_add(many->search, &(struct seed_task){seed, many->sums.kinds},
                   (struct search_order){.group = search_group(&options, 0), .here = trapped});
        if (seed == program->arguments.last)
            break;
    }
    if (search_finish(many->search))
        many->sums.complete = true;
}

static struct search *seeds_open(struct many *many)
{
    const struct sim_arguments *const arguments = &many->program->arguments;
    struct search_settings settings = sim_search_settings(many->program, &many->block);

    settings.context = many;
    settings.task_bytes = sizeof(struct seed_task);
    settings.result_bytes = sizeof(struct seed_result);
    settings.work = seed_work;
    settings.take = seed_take;
    if (arguments->options.host != OCTO_SIM_HOST_PROGRAMS)
        settings.queue = SEARCH_QUEUE_MAX;
    else /* A run of programs is long, and those in a queue still begin after the time is over. */
        settings.queue = arguments->for_ns != 0 ? 1 : 2;
    settings.ends_ns = arguments->for_ns != 0 ? many->program->began_ns + arguments->for_ns : 0;
    return search_open(&settings);
}

static enum sim_exit run_and_sum(void *context)
{
    struct many *const many = context;
    const struct sim_program *const program = many->program;

    if (!sim_block_map(&many->block, &program->arguments.options, 0, NULL) ||
        (many->search = seeds_open(many)) == NULL) {
        sim_complain(program, "no address space for a world: %s", sim_limit_of_memory());
        return SIM_EXIT_HARNESS;
    }
    if (kinds_broke_run(&many->sums.kinds)) /* in the previous process: remove its trap */
        (void)sim_crash_settle(&many->outcome);
    kinds_watch(program->arguments.check_determinism ? NULL : &many->sums.kinds);
    seeds_add(many);
    kinds_watch(NULL);
    sim_progress_clear(&many->progress);
    search_close(many->search);
    if (!many->failed && program->tests != NULL)
        test_search_end(program->tests, &many->outcome);
    sim_block_unmap(&many->block);
    const bool saved = sim_coverage_save(program, many->sums.runs);
    if (many->failed)
        return SIM_EXIT_HARNESS;
    const struct judge_search search = sim_sums_judge(program, &many->sums);
    sim_known_use_avoided(&many->groups.known, &many->sums.observations);
    sums_report(program, many);
    sim_interruption_prepare(program, NULL, NULL);
    if (many->sums.complete)
        sim_groups_report_unused(program, &many->groups);
    if (sim_report_is_short(program) && program->tests == NULL && !program->arguments.json &&
        !program->arguments.quiet)
        sim_summary_search_next(program, &many->sums);
    if (!program->arguments.keep_going)
        sim_crash_raise(many->signal);
    if (!saved)
        return SIM_EXIT_USAGE;
    return test_status(program, &many->outcome, sim_judge(program, &search));
}

enum sim_exit sim_many(struct sim_program *program)
{
    struct many *const many = sim_shared_map(sizeof *many);
    if (many == NULL) {
        sim_complain(program, "cannot map shared memory: %s", strerror(errno));
        return SIM_EXIT_HARNESS;
    }
    many->program = program;
    many->seed = program->arguments.first;
    many->begin_ns = sim_clock_ns();
    many->progress = sim_progress_begin(program->arguments.quiet, program->arguments.json);
    if (program->arguments.options.host == OCTO_SIM_HOST_PROGRAMS)
        sim_progress_follow(&many->progress);
    const bool read = sim_groups_read(program, &many->groups);
    if (read)
        sim_known_avoid(&many->groups.known, program->arguments.known, &program->arguments.scenario,
                        1, program->arguments.quiet ? NULL : program->name);
    sim_avoidances_take(&program->arguments);
    program->known = program->arguments.known != NULL ? &many->groups.known : NULL;
    program->tests = test_search_create(program, &many->block, &many->groups);
    const enum sim_exit status =
        read ? sim_crash_supervise(program->machine, run_and_sum, many) : SIM_EXIT_USAGE;
    test_search_destroy(program->tests);
    sim_progress_unfollow(&many->progress);
    program->tests = NULL;
    program->known = NULL;
    sim_shared_unmap(many, sizeof *many);
    return status;
}
