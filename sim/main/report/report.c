#include "sim/main/report/report.h"

#include "sim/engine/registry.h"
#include "sim/main/report/cases.h"
#include "sim/main/report/faults.h"
#include "sim/main/report/observations.h"
#include "sim/main/report/programs.h"
#include "sim/main/report/summary.h"
#include "sim/scenario/expected.h"
#include "sim/scenario/programs.h"

#include <inttypes.h>
#include <stdlib.h>

#define LABEL_COLUMNS  24
#define NUMBER_COLUMNS 14
#define STACKS_LABEL   "  stacks    " /* as in the evidence of a stuck program */

static bool runs_programs(const struct sim_program *program)
{
    return program->arguments.options.host == OCTO_SIM_HOST_PROGRAMS;
}

bool sim_report_is_short(const struct sim_program *program)
{
    return !program->arguments.counters;
}

/* Coverage probes, liveness exemptions and silently corrupted sectors exist only for Octo's own
 * nodes. */
static bool runs_octo(const struct sim_program *program)
{
    return user_engine() == NULL && !runs_programs(program);
}

static void row(const struct sim_program *program, const char *label, uint64_t number)
{
    fprintf(program->out, "  %-*s %*llu\n", LABEL_COLUMNS, label, NUMBER_COLUMNS,
            (unsigned long long)number);
}

static void inner_row(const struct sim_program *program, const char *label, uint64_t number)
{
    fprintf(program->out, "    %-*s %*llu\n", LABEL_COLUMNS - 2, label, NUMBER_COLUMNS,
            (unsigned long long)number);
}

static void seconds_row(const struct sim_program *program, const char *label, uint64_t ns)
{
    fprintf(program->out, "  %-*s %*.3f s\n", LABEL_COLUMNS, label, NUMBER_COLUMNS,
            (double)ns / 1e9);
}

static void memory_row(const struct sim_program *program, const char *label, size_t bytes)
{
    fprintf(program->out, "  %-*s %*.2f MiB\n", LABEL_COLUMNS, label, NUMBER_COLUMNS,
            (double)bytes / (1024.0 * 1024.0));
}

static void fault_rows_print(const struct sim_program *program, const uint64_t *faults)
{
    uint64_t sum = 0;
    for (size_t fault = 0; fault < OCTO_FAULT_COUNT; fault++)
        sum += faults[fault];
    row(program, "faults", sum);
    for (size_t fault = 0; fault < OCTO_FAULT_COUNT; fault++) {
        if (faults[fault] != 0)
            inner_row(program, octo_fault_text((enum octo_fault)fault), faults[fault]);
    }
}

/* Prints how many nodes the fault budget allowed to lose data, and how many sectors were silently
 * corrupted. */
static void lie_rows(const struct sim_program *program, uint64_t impaired, uint64_t told,
                     uint64_t ended)
{
    if (!runs_octo(program))
        return;
    row(program, "nodes that may lose data", impaired);
    row(program, "silently wrong sectors", told);
    inner_row(program, "overwritten", ended);
}

/* The clients of an engine without `request` only set the length of a run. */
static void operation_rows(const struct sim_program *program, uint64_t acked, uint64_t failed,
                           uint64_t unknown)
{
    if (user_engine() != NULL && user_engine()->request == NULL)
        return;
    row(program, "operations", acked + failed + unknown);
    inner_row(program, "acknowledged", acked);
    inner_row(program, "failed", failed);
    inner_row(program, "unknown", unknown);
}

struct check_texts {
    const char *name, *needs;
    enum octo_property property;
};

/* A run that fails ends before some checks, so this is only for runs of which one has passed. */
static void check_rows(const struct sim_program *program, uint32_t used,
                       const struct sim_properties *properties)
{
#define CHECK_TEXTS(name, text, how, property) {(text), (how), OCTO_PROPERTY_##property},
    static const struct check_texts of_engines[] = {ENGINE_CHECKS(CHECK_TEXTS)};
    static const struct check_texts of_programs[] = {PROGRAMS_CHECKS(CHECK_TEXTS)};
#undef CHECK_TEXTS
    const struct check_texts *const checks = runs_programs(program) ? of_programs : of_engines;
    const uint32_t count = runs_programs(program) ? (uint32_t)PROGRAMS_CHECK_COUNT : CHECK_COUNT;
    const char *before = "  checks that were on: ";

    for (uint32_t i = 0; i < count; i++) {
        if ((used >> i & 1) != 0) {
            fprintf(program->out, "%s%s", before, checks[i].name);
            before = ", ";
        }
    }
    fputs(used != 0 ? "\n" : "", program->out);
    if (sim_report_is_short(program))
        return;
    before = "  checks that stayed off, and what they need\n";
    for (uint32_t i = 0; i < count; i++) {
        if ((used >> i & 1) == 0 && properties->of[checks[i].property].broken_runs == 0) {
            fprintf(program->out, "%s    %-*s %s\n", before, LABEL_COLUMNS + 2, checks[i].name,
                    checks[i].needs);
            before = "";
        }
    }
}

/* Faults aim at the majority of a group, and those of a compose file are guessed from names. */
static void group_lines(const struct sim_program *program, const struct octo_sim_options *options)
{
    const struct programs *const programs = programs_of(options);
    char name[SERVICE_HOST_BYTES];

    for (octo_node_id id = 1; programs != NULL && id <= options->node_count; id++) {
        const char *const group = programs_service(programs, id)->fault_group;
        const uint32_t peers = programs_peers(options, id);
        if (group == NULL || nodes_nth(peers, 0) != id)
            continue;
        fprintf(program->out, "  fault-group %s:", group);
        for (uint32_t rest = peers; rest != 0; rest &= rest - 1)
            fprintf(program->out, " %s", programs_host(programs, nodes_nth(rest, 0), name));
        fputc('\n', program->out);
    }
}

static void excuse_rows(const struct sim_program *program, const uint64_t *excuses)
{
    for (size_t excuse = 0; excuse < OCTO_EXCUSE_COUNT; excuse++) {
        if (excuses[excuse] != 0) {
            char label[64];
            (void)snprintf(label, sizeof label, "excused: %s",
                           sim_excuse_text((enum octo_excuse)excuse));
            row(program, label, excuses[excuse]);
        }
    }
}

static void case_rows(const struct sim_program *program, const struct case_counts *counts)
{
    for (size_t check = 0, shown = 0; check < COUNTED_CHECK_COUNT; check++) {
        const struct sim_cases cases = sim_cases_of(counts, check);
        if (!sim_cases_any(cases))
            continue;
        if (shown++ == 0)
            sim_cases_heading(program->out, 2);
        sim_cases_row(program->out, 2, counted_check_text(check), cases);
    }
}

static const char *tint(const struct sim_program *program, const struct run_result *outcome)
{
    if (!program->colour)
        return "";
    switch (outcome->is_suspected ? SIM_EXIT_UNDECIDED : run_status(outcome)) {
    case SIM_EXIT_OK:
        return "\033[32m";
    case SIM_EXIT_BROKEN:
        return "\033[1;31m";
    case SIM_EXIT_UNDECIDED:
    case SIM_EXIT_STALE:
        return "\033[33m";
    case SIM_EXIT_USAGE:
    case SIM_EXIT_HARNESS:
        break;
    }
    return "";
}

static void size_print(const struct sim_program *program, const struct octo_sim_options *options,
                       const char *noun)
{
    fprintf(program->out, " (%u %s%s", options->node_count, noun,
            options->node_count == 1 ? "" : "s");
    if (!runs_programs(program))
        fprintf(program->out, ", %u operation%s", options->operations,
                options->operations == 1 ? "" : "s");
}

/* The name of the property `always` would read as if the failure were not rare. */
static void violation_print(const struct sim_program *program, const struct run_result *outcome)
{
    const struct octo_verdict *const verdict = &outcome->sim.verdict;
    char signature[OCTO_SIGNATURE_BYTES];

    octo_sim_signature(verdict, signature);
    if (test_of_signature(signature) != NULL)
        fprintf(program->out, ": %s fails", test_of_signature(signature));
    else if (verdict->property != OCTO_PROPERTY_ALWAYS)
        fprintf(program->out, ": %s", octo_property_text(verdict->property));
    else
        fprintf(program->out, ": %s fails",
                options_kind(&outcome->options)->reports_tests ? "the test" : "a check");
    if (!options_kind(&outcome->options)->reports_tests) /* A test fails at its end. */
        fprintf(program->out, " at event %llu", (unsigned long long)verdict->event);
}

static void verdict_line(const struct sim_program *program, const struct run_result *outcome)
{
    const struct octo_sim_result *result = &outcome->sim;
    const char *after = program->colour ? "\033[0m" : "";
    fprintf(program->out, "seed %llu: %s%s%s", (unsigned long long)outcome->options.seed,
            tint(program, outcome), sim_outcome_text(outcome), after);
    if (result->verdict.property != OCTO_PROPERTY_NONE) {
        violation_print(program, outcome);
    } else if (outcome->stopped) {
        fprintf(program->out, " up to event %llu, where the run was stopped",
                (unsigned long long)result->events);
    }
    if (options_kind(&outcome->options)->reports_tests) { /* Its command is all that it has. */
        fputc('\n', program->out);
        return;
    }
    size_print(program, &outcome->options,
               outcome->options.host == OCTO_SIM_HOST_SERVER ? "server" : "node");
    if (program->arguments.scenario_name != NULL)
        fprintf(program->out, ", scenario %s", program->arguments.scenario.name);
    else if (outcome->options.faults != OCTO_SIM_FAULTS_SWARM && !runs_programs(program))
        fprintf(program->out, ", faults %s", octo_sim_faults_text(outcome->options.faults));
    fprintf(program->out, ")\n");
}

static void cause_lines(const struct sim_program *program, const struct run_result *outcome)
{
    const struct sim_faults faults = {.counts = outcome->sim.faults,
                                      .seen = &outcome->observations,
                                      .options = &outcome->options,
                                      .harms = &outcome->failure.harms};
    char causes[CAUSES_TEXT_BYTES];

    if (user_engine() != NULL)
        fprintf(program->out, "  faults    %s\n",
                user_causes_text(outcome->sim.engine_causes, causes));
    else if (runs_programs(program))
        sim_faults_print(program->out, "faults", &faults);
    else
        sim_faults_sum_up(program->out, "faults", &faults);
}

/* Returns the line with which the stacks begin, or the end. A cited value may look like it. */
static const char *stacks_find(const char *line)
{
    while (*line != '\0' && strncmp(line, STACKS_LABEL, strlen(STACKS_LABEL)) != 0) {
        line += strcspn(line, "\n");
        line += *line == '\n';
    }
    return line;
}

/* What went wrong comes first, and then what it took. Stacks are long, so they follow that. */
static void failure_lines(const struct sim_program *program, const struct run_result *outcome)
{
    const struct octo_verdict *verdict = &outcome->sim.verdict;

    if (verdict->property == OCTO_PROPERTY_NONE && !verdict->undecided)
        return;
    const bool broken = verdict->property != OCTO_PROPERTY_NONE;
    const char *const evidence = outcome->failure.evidence;
    const char *const stacks = stacks_find(evidence);
    fprintf(program->out, "  why       %s\n%.*s", broken ? verdict->why : verdict->undecided_why,
            (int)(stacks - evidence), evidence);
    /* The descriptions of the properties are in the terms of replicas that are linked in. */
    if (broken && (!runs_programs(program) || !sim_report_is_short(program)))
        fprintf(program->out, "  property  %s: %s\n", octo_property_text(verdict->property),
                octo_property_what(verdict->property));
    if (broken)
        cause_lines(program, outcome);
    fputs(stacks, program->out);
    if (sim_report_is_short(program) && (!broken || sim_never_started(outcome)))
        sim_names_print(program->out, "refused", &outcome->observations, OBSERVED_REFUSAL);
    char replay[SIM_REPLAY_BYTES];
    sim_replay_text(program, &outcome->options, replay);
    fprintf(program->out, "  replay    %s\n", replay);
    if (sim_repeats_warning(outcome->repeats) != NULL)
        fprintf(program->out, "  warning   %s\n", sim_repeats_warning(outcome->repeats));
}

static void counter_rows(const struct sim_program *program, const struct run_result *outcome)
{
    const struct octo_sim_result *result = &outcome->sim;
    row(program, "events", result->events);
    row(program, "elections", result->elections);
    row(program, "crashes", result->crashes);
    row(program, "restarts", result->restarts);
    lie_rows(program, result->impaired, result->lies_told, result->lies_ended);
    fault_rows_print(program, result->faults);
    operation_rows(program, result->acked, result->failed, result->unknown);
    excuse_rows(program, outcome->excuses);
    case_rows(program, &outcome->cases);
    seconds_row(program, "virtual time", result->virtual_ns);
    seconds_row(program, "wall time", outcome->wall_ns);
    row(program, "events per second", sim_rate(result->events, outcome->wall_ns));
    if (!runs_programs(program))
        memory_row(program, "memory", result->used_bytes);
}

static void news_print(const struct sim_program *program, const struct observations *all)
{
    sim_news_print(program->out, all);
    if (program->arguments.cost)
        sim_observations_table(program->out, all, OBSERVED_CLIENT_START, 2);
}

void sim_report_run(const struct sim_program *program, const struct run_result *outcome,
                    bool statistics)
{
    const struct octo_sim_result *result = &outcome->sim;
    verdict_line(program, outcome);
    if (outcome->replay.stale[0] != '\0')
        fprintf(program->out, "  stale     %s\n", outcome->replay.stale);
    sim_vary_print(program->out, &outcome->options);
    failure_lines(program, outcome);
    if (outcome->cases.missed != NULL && result->acked != 0)
        fprintf(program->out, "  note      this run had too little of '%s'\n",
                outcome->cases.missed);
    else if (outcome->cases.not_judged[CHECK_EXERCISED] != 0)
        fprintf(program->out, "  note      this run %s\n",
                result->acked == 0 && (user_engine() == NULL || user_engine()->request != NULL)
                    ? "acknowledged no operation, so it shows little"
                    : "did not exercise one of its kinds of fault");
    if (outcome->is_suspected)
        fprintf(program->out, "  warning   " SIM_SUSPECTED "\n");
    else if (outcome->cases.late != nullptr && run_status(outcome) == SIM_EXIT_OK)
        fprintf(program->out,
                "  note      this run was late for the check '%s'; --strict shows the wait\n",
                outcome->cases.late);
    user_notices_print(result->engine_checks, program->out);
    if (run_status(outcome) == SIM_EXIT_OK)
        sim_observations_warn(program->out, &outcome->observations, 0);
    if (result->verdict.property == OCTO_PROPERTY_NONE && !result->verdict.undecided)
        fputs(outcome->failure.evidence, program->out); /* the stacks of a warning */
    if (!statistics)
        return;
    group_lines(program, &outcome->options);
    const bool counters = program->arguments.counters;
    const bool passed = !outcome->stopped && run_status(outcome) == SIM_EXIT_OK;
    const int columns = counters ? LABEL_COLUMNS : 0;
    if (counters)
        counter_rows(program, outcome);
    else
        sim_summary_print(program->out, outcome);
    const struct sim_properties properties = sim_outcome_properties(outcome);
    if (sim_report_is_short(program)) {
        news_print(program, &outcome->observations);
    } else {
        sim_operations_print(program->out, &outcome->observations, 2);
        sim_properties_print(program->out, &properties, 2);
        sim_observations_tables(program->out, &outcome->observations, program->arguments.cost, 2);
    }
    if (passed && !runs_octo(program) && !options_kind(&program->arguments.options)->reports_tests)
        check_rows(program, result->engine_checks, &properties);
    else if (passed && !counters && runs_octo(program))
        sim_summary_checks(program, outcome);
    if (outcome->compared)
        fprintf(program->out, "  %-*s runs are equal after every event, and so is the replay\n",
                columns, "determinism");
    if (outcome->compared && outcome->outside)
        fprintf(program->out,
                "  %-*s the machine's state is outside the world (%s), so no world was restored "
                "from a copy\n",
                columns, "",
                program->machine->destroy != NULL
                    ? "it has a destroy"
                    : "it uses the heap, and has no destroy to free it");
    fprintf(program->out, "  %-*s %016llx\n", columns, "trace hash",
            (unsigned long long)result->hash);
    if (program->arguments.memory_hash)
        fprintf(program->out, "  %-*s %016llx\n", columns, "memory hash",
                (unsigned long long)outcome->memory_hash);
    if (!counters)
        sim_summary_next(program, outcome);
}

/* A one-line list of the names that never occurred. */
struct never {
    const struct sim_program *program;
    const char *heading; /* NULL: the list belongs to the table above it */
    uint64_t count;
};

static void never_name(struct never *never, const char *name)
{
    const char *const heading = never->heading != NULL ? never->heading : "    never: ";

    fprintf(never->program->out, "%s%s", never->count == 0 ? heading : ", ", name);
    never->count++;
}

static void never_end(const struct never *never)
{
    if (never->count != 0)
        fputc('\n', never->program->out);
}

static void sum_faults(const struct sim_program *program, const struct sim_sums *sums)
{
    struct never never = {.program = program};
    fault_rows_print(program, sums->faults);
    for (size_t fault = 0; fault < OCTO_FAULT_COUNT; fault++) {
        if (sums->faults[fault] == 0 &&
            (runs_programs(program)
                 ? fault_is_expected(&program->arguments.options, (enum octo_fault)fault)
                 : user_engine() == NULL || user_survives((enum octo_fault)fault)))
            never_name(&never, octo_fault_text((enum octo_fault)fault));
    }
    never_end(&never);
    row(program, "runs without a fault", sums->calm);
}

static void sum_probes(const struct sim_program *program, const struct sim_sums *sums)
{
    struct never never = {.program = program};
    fprintf(program->out, "  coverage probes\n");
    for (size_t probe = 0; probe < OCTO_MARK_COUNT; probe++) {
        if (sums->probes[probe] != 0)
            inner_row(program, octo_mark_text((enum octo_mark)probe), sums->probes[probe]);
    }
    for (size_t probe = 0; probe < OCTO_MARK_COUNT; probe++) {
        if (sums->probes[probe] == 0)
            never_name(&never, octo_mark_text((enum octo_mark)probe));
    }
    never_end(&never);
}

/* Prints the coverage probes of the state machine's own tests. */
static void sum_own_probes(const struct sim_program *program, const struct sim_sums *sums)
{
    const struct octo_machine_tests *tests = octo_machine_tests();
    struct never never = {.program = program};

    if (tests == NULL || tests->marks[0] == NULL)
        return;
    fprintf(program->out, "  coverage probes of %s\n", program->machine->name);
    for (size_t i = 0; i < OCTO_OWN_MARKS_MAX && tests->marks[i] != NULL; i++) {
        if (sums->own_probes[i] != 0)
            inner_row(program, tests->marks[i], sums->own_probes[i]);
    }
    for (size_t i = 0; i < OCTO_OWN_MARKS_MAX && tests->marks[i] != NULL; i++) {
        if (sums->own_probes[i] == 0)
            never_name(&never, tests->marks[i]);
    }
    never_end(&never);
}

static int by_name(const void *a, const void *b)
{
    return strcmp(((const struct command_kind *)a)->name, ((const struct command_kind *)b)->name);
}

/* Prints the user's probes that were never hit, and the commands that never succeeded. */
static void sum_never(const struct sim_program *program, const struct sim_sums *sums)
{
    struct command_kinds sorted = sums->kinds;
    struct never probes = {.program = program, .heading = "  probes never hit: "};
    struct never kinds = {.program = program, .heading = "  commands that never succeeded: "};

    for (uint32_t i = 0; octo_own_mark_text(i) != NULL; i++) {
        if (sums->own_probes[i] == 0)
            never_name(&probes, octo_own_mark_text(i));
    }
    never_end(&probes);
    qsort(sorted.kinds, sorted.count, sizeof sorted.kinds[0], by_name);
    for (uint32_t i = 0; i < sorted.count && !sorted.abandoned; i++) {
        if (!sorted.kinds[i].succeeded)
            never_name(&kinds, sorted.kinds[i].name);
    }
    never_end(&kinds);
}

static void sum_excuses(const struct sim_program *program, const struct sim_sums *sums)
{
    uint64_t sum = 0;
    for (size_t excuse = 0; excuse < OCTO_EXCUSE_COUNT; excuse++)
        sum += sums->excuses[excuse];
    row(program, "liveness excuses", sum);
    for (size_t excuse = 0; excuse < OCTO_EXCUSE_COUNT; excuse++)
        inner_row(program, sim_excuse_text((enum octo_excuse)excuse), sums->excuses[excuse]);
}

/* Whether anything checks the state machine's results. Comparing replicas is not enough, because
 * all of them may make the same mistake. */
static bool machine_tested(const struct octo_machine *machine)
{
    const struct octo_machine_tests *tests = octo_machine_tests();
    return machine == &octo_machine_kv || user_engine() != NULL ||
           (tests != NULL &&
            (tests->invariant != NULL || tests->model != NULL || tests->part != NULL));
}

static void sum_rows(const struct sim_program *program, const struct sim_sums *sums)
{
    const struct sim_arguments *arguments = &program->arguments;

    if (runs_octo(program))
        row(program, "runs of whole servers", sums->server_runs);
    row(program, "events", sums->events);
    row(program, "elections", sums->elections);
    row(program, "crashes", sums->crashes);
    row(program, "restarts", sums->restarts);
    lie_rows(program, sums->impaired, sums->lies_told, sums->lies_ended);
    sum_faults(program, sums);
    operation_rows(program, sums->acked, sums->failed, sums->unknown);
    sim_operations_print(program->out, &sums->observations, 2);
    sim_properties_print(program->out, &sums->properties, 2);
    if (runs_octo(program)) {
        sum_excuses(program, sums);
        sum_probes(program, sums);
    } else if (sums->ok > 0) {
        check_rows(program, sums->engine_checks, &sums->properties);
    }
    sum_own_probes(program, sums);
    sim_observations_tables(program->out, &sums->observations, program->arguments.cost, 2);
    if (vary_of(&arguments->options)->count > 0)
        fputs("  vary\n", program->out);
    sim_variation_print(program->out,
                        sim_variation_of(&arguments->options, &sums->vary_runs, &sums->vary_broken),
                        4);
    case_rows(program, &sums->cases);
    seconds_row(program, "virtual time", sums->virtual_ns);
    seconds_row(program, "wall time", sums->wall_ns);
    row(program, "events per second", sim_rate(sums->events, sums->wall_ns));
    fprintf(program->out, "  %-*s %*.1f\n", LABEL_COLUMNS, "runs per second", NUMBER_COLUMNS,
            sums->wall_ns == 0 ? 0.0 : (double)sums->runs * 1e9 / (double)sums->wall_ns);
    if (!runs_programs(program))
        memory_row(program, "memory, at most", sums->used_bytes);
}

static void sum_lines(const struct sim_program *program, const struct sim_sums *sums)
{
    sim_summary_sums(program, sums);
    news_print(program, &sums->observations);
    if (sums->ok > 0 && !runs_octo(program))
        check_rows(program, sums->engine_checks, &sums->properties);
}

void sim_report_sums(const struct sim_program *program, const struct sim_sums *sums)
{
    const struct sim_arguments *arguments = &program->arguments;
    fprintf(program->out, "seeds %llu..%llu: %llu run%s, %llu ok, %llu broken, %llu undecided",
            (unsigned long long)arguments->first, (unsigned long long)sums->last,
            (unsigned long long)sums->runs, sums->runs == 1 ? "" : "s",
            (unsigned long long)sums->ok, (unsigned long long)sums->broken,
            (unsigned long long)sums->undecided);
    size_print(program, &arguments->options, "node");
    fprintf(program->out, ", %s %s)\n", arguments->scenario_name != NULL ? "scenario" : "faults",
            arguments->scenario_name != NULL ? arguments->scenario.name
                                             : octo_sim_faults_text(arguments->options.faults));
    if (!sums->complete && !sums->interrupted) {
        const unsigned long long next = sums->last + 1;
        fprintf(program->out,
                "  stopped at the first failure, before seed %llu; --keep-going continues\n", next);
    }
    sum_never(program, sums);
    sim_summary_missed(program->out, sums);
    if (sums->cases.late != nullptr)
        fprintf(program->out,
                "  note      %" PRIu64 " of %" PRIu64
                " runs exceeded a time bound, first seed %" PRIu64 " ('%s')\n",
                sums->cases.exempted[CHECK_IN_TIME], sums->runs, sums->late_seed, sums->cases.late);
    if (sums->suspected > 0)
        fprintf(program->out, "  warning   in %" PRIu64 " of the broken runs, " SIM_SUSPECTED "\n",
                sums->suspected);
    sim_observations_warn(program->out, &sums->observations, sums->runs);
    user_notices_print(sums->engine_checks, program->out);
    group_lines(program, &arguments->options);
    if (arguments->known != NULL)
        row(program, "known failures", sums->known);
    (sim_report_is_short(program) ? sum_lines : sum_rows)(program, sums);
    if (arguments->check_determinism)
        row(program, "runs that differed", sums->different);
    if (!machine_tested(program->machine))
        fprintf(program->out,
                "  The only check of '%s' was that its replicas agree. Add an invariant or a "
                "model\n  to check its results (sim/machine_tests.h).\n",
                program->machine->name);
}
