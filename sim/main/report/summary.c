#include "sim/main/report/summary.h"

#include "sim/engine/registry.h"
#include "sim/main/report/cases.h"
#include "sim/main/report/faults.h"
#include "sim/main/report/list.h"
#include "sim/main/report/programs.h"

#include <inttypes.h>
#include <string.h>

#define CAUSE_LABEL "  cause " /* With this, start_explain begins the evidence of a run. */

static void count_add(struct sim_list *list, uint64_t count, const char *one, const char *many)
{
    sim_list_add(list, "%" PRIu64 " %s", count, count == 1 ? one : many);
}

static void ran_print(FILE *out, uint64_t virtual_ns, uint64_t wall_ns, uint64_t events,
                      uint64_t elections)
{
    struct sim_list list = {.out = out, .label = "ran"};

    sim_list_add(&list, "%.*f s of virtual time in %.2f s", virtual_ns < OCTO_SECOND ? 3 : 1,
                 (double)virtual_ns / 1e9, (double)wall_ns / 1e9);
    count_add(&list, events, "event", "events");
    if (elections > 0)
        count_add(&list, elections, "election", "elections");
    sim_list_end(&list);
}

void sim_summary_clients(FILE *out, uint64_t acked, uint64_t failed, uint64_t unknown, bool broken)
{
    if (acked + failed + unknown == 0)
        return;
    fprintf(out,
            "  clients   operations: %" PRIu64 " acknowledged, %" PRIu64 " failed, %" PRIu64
            " with an unknown outcome%s\n",
            acked, failed, unknown, failed + unknown > 0 && !broken ? " (all are allowed)" : "");
}

void sim_summary_print(FILE *out, const struct run_result *outcome)
{
    const struct octo_sim_result *const result = &outcome->sim;

    ran_print(out, result->virtual_ns, outcome->wall_ns, result->events, result->elections);
    if (result->verdict.property == OCTO_PROPERTY_NONE) /* A failure comes with its faults. */
        sim_faults_sum_up(
            out, "injected",
            &(struct sim_faults){.counts = result->faults, .seen = &outcome->observations});
    if ((user_engine() == NULL || user_engine()->request != NULL) &&
        !options_kind(&outcome->options)->reports_tests)
        sim_summary_clients(out, result->acked, result->failed, result->unknown,
                            result->verdict.property != OCTO_PROPERTY_NONE);
}

void sim_summary_sums(const struct sim_program *program, const struct sim_sums *sums)
{
    ran_print(program->out, sums->virtual_ns, sums->wall_ns, sums->events, sums->elections);
    sim_faults_sum_up(program->out, "injected",
                      &(struct sim_faults){.counts = sums->faults, .seen = &sums->observations});
    if (user_engine() == NULL || user_engine()->request != NULL)
        sim_summary_clients(program->out, sums->acked, sums->failed, sums->unknown,
                            sums->broken > 0);
}

void sim_summary_missed(FILE *out, const struct sim_sums *sums)
{
    const struct sim_cases exercised = sim_cases_of(&sums->cases, CHECK_EXERCISED);

    if (!sim_cases_often_missed(exercised))
        return;
    fprintf(out,
            "  note      %" PRIu64 " of %" PRIu64 " runs exercised too little, first seed %" PRIu64,
            exercised.not_judged, sums->runs, sums->missed_seed);
    if (sums->cases.missed != NULL)
        fprintf(out, " (of '%s')", sums->cases.missed);
    fputc('\n', out);
}

void sim_summary_checks(const struct sim_program *program, const struct run_result *outcome)
{
    const uint32_t off = outcome->options.tuning.unjudged;
    struct sim_list list = {.out = program->out, .label = "checked"};

    if (outcome->options.unbounded) {
        sim_list_add(
            &list,
            "only that no node answers wrongly, crashes or diverges, because damage is unbounded");
    } else {
        sim_list_add(&list, "no acknowledged write is lost");
        sim_list_add(&list, "Raft's safety properties");
        if (program->machine == &octo_machine_kv && (off >> OCTO_PROPERTY_LINEARIZABLE & 1) == 0)
            sim_list_add(&list, "linearizability");
        if ((off >> OCTO_PROPERTY_CONVERGENCE & 1) == 0)
            sim_list_add(&list, "equal replicas at the end");
        if ((off >> OCTO_PROPERTY_LIVENESS & 1) == 0)
            sim_list_add(&list, "progress after the faults");
    }
    sim_list_end(&list);
    if (outcome->excuses[OCTO_EXCUSE_NODE_HALTED] > 0)
        fprintf(program->out, "%*snodes that halted with a damaged disk need not catch up\n",
                SIM_LIST_INDENT, "");
}

bool sim_never_started(const struct run_result *outcome)
{
    return strncmp(outcome->failure.evidence, CAUSE_LABEL, strlen(CAUSE_LABEL)) == 0;
}

/* Returns false if no single command minimizes the run. */
static bool minimize_suggest(const struct sim_program *program,
                             const struct octo_sim_options *options)
{
    char replay[SIM_REPLAY_BYTES];

    sim_replay_text(program, options, replay);
    return programs_of(options) != NULL && program->arguments.replay == NULL &&
           sim_minimize_print(program->out, replay, program->arguments.scenario.name,
                              options->seed);
}

void sim_summary_next(const struct sim_program *program, const struct run_result *outcome)
{
    struct sim_list list = {.out = program->out, .label = "next"};
    const bool broken = run_status(outcome) == SIM_EXIT_BROKEN;

    if (sim_is_minimizable(outcome, false) && minimize_suggest(program, &outcome->options))
        return;
    if (sim_never_started(outcome) && program->arguments.replay == NULL)
        sim_list_add(&list, SIM_TRY_ADVICE);
    else if (broken && program->arguments.replay != NULL && programs_of(&outcome->options) != NULL)
        sim_list_add(&list, "octo-min with this plan minimizes it and tells its story");
    else if (broken)
        sim_list_add(&list, "--record PLAN saves the run for the minimizer");
    else if (program->arguments.replay == NULL)
        sim_list_add(&list, "--seeds 1..100 runs more seeds");
    sim_list_add(&list, "--html FILE draws this run");
    sim_list_add(&list, "--counters prints every count");
    sim_list_end(&list);
}

bool sim_is_minimizable(const struct run_result *outcome, bool others_start)
{
    return run_status(outcome) == SIM_EXIT_BROKEN &&
           outcome->sim.verdict.property != OCTO_PROPERTY_NON_VACUOUS &&
           (others_start || !sim_never_started(outcome));
}

void sim_summary_search_next(const struct sim_program *program, const struct sim_sums *sums)
{
    struct sim_list list = {.out = program->out, .label = "next"};
    struct octo_sim_options options = program->arguments.options;

    if (sums->minimizable) {
        octo_sim_options_seed(&options, sums->minimizable_seed);
        if (minimize_suggest(program, &options))
            return;
        sim_list_add(&list, "--seed %" PRIu64 " --record PLAN saves the run for the minimizer",
                     options.seed);
    } else if (programs_of(&options) != NULL && ((sums->broken > sums->known && sums->acked == 0) ||
                                                 sums->undecided == sums->runs)) {
        sim_list_add(&list, SIM_TRY_ADVICE);
    } else if (sums->broken == sums->known && sums->unmet[0] == '\0' && sums->last < UINT32_MAX) {
        sim_list_add(&list, "--seeds %" PRIu64 "..%" PRIu64 " runs more seeds", sums->last + 1,
                     sums->last + 9 * sums->runs);
        sim_list_add(&list, "--jobs N uses N cores");
    }
    sim_list_add(&list, "--counters prints every count");
    sim_list_end(&list);
}
