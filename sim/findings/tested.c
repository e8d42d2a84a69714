/* This keeps the evidence of a list: what its runs have tested. */
#include "sim/findings/session.h"

#include "sim/base/texts.h"
#include "sim/coverage/coverage.h"
#include "sim/scenario/user_code.h"

/* Reading a program's functions takes up to so long for each byte of its file. */
constexpr uint64_t COVERAGE_BYTE_NS = 40;
constexpr uint64_t COVERAGE_LEAST_NS = 60 * OCTO_SECOND; /* of a search that measures them */
constexpr uint64_t COVERAGE_PART = 20; /* of the search, for reading the largest file */
constexpr size_t FILE_NAME_BYTES = 60;

static struct evidence *evidence_of(struct findings *findings)
{
    return findings->tested.is_current ? &findings->list.evidence : &findings->tested.early;
}

/* From now on, runs add to the list's evidence. That stays only if it is of the same `programs`,
 * and with 0 nothing says so. */
static void evidence_renew(struct findings *findings, uint64_t programs)
{
    struct evidence *const evidence = &findings->list.evidence;

    if (evidence->programs != programs || programs == 0)
        evidence_clear(evidence);
    evidence->programs = programs;
    evidence_join(evidence, &findings->tested.early);
    findings->tested.is_current = true;
}

static void item_add(struct evidence *evidence, struct evidence_item item, const char *name,
                     size_t size)
{
    (void)snprintf(item.name, sizeof item.name, "%.*s",
                   (int)octo_min_u64(size, sizeof item.name - 1), name);
    (void)name_clean(item.name);
    if (item.name[0] != '\0')
        evidence_note(evidence, &item);
}

static bool action_counts(const struct programs *programs, const struct programs_action *action)
{
    return action->effect != ACTION_CHECKS && action->request.kind != OCTO_SIM_KIND_OFF &&
           !programs_may_fail(programs, action->name);
}

/* ---- Linked code ----------------------------------------------------------------------------- */

/* Notes the probes that `run` is the first to hit, or with NULL all probes. Those of the kernel
 * matter only if it is the code under test. */
static void probes_note(struct findings *findings, const struct run_result *run)
{
    const struct sim_sums *const sums = &findings->sums;
    const struct evidence_item probe = {EVIDENCE_PROBE, .done = run != nullptr};
    const bool is_kernel =
        findings->program->machine == &octo_machine_kv && user_engine() == nullptr;

    for (uint32_t i = 0; octo_own_mark_text(i) != nullptr; i++) {
        if (run == nullptr ||
            (run->sim.own_marks[i] != 0 && run->sim.own_marks[i] == sums->own_probes[i]))
            item_add(evidence_of(findings), probe, octo_own_mark_text(i), SIZE_MAX);
    }
    for (enum octo_mark i = 0; i < OCTO_MARK_COUNT && is_kernel; i++) {
        if (run == nullptr || (run->sim.marks[i] != 0 && run->sim.marks[i] == sums->probes[i]))
            item_add(evidence_of(findings), probe, octo_mark_text(i), SIZE_MAX);
    }
}

/* Kinds that were abandoned are no gap. */
void tested_kinds_take(struct findings *findings, const struct command_kinds *more)
{
    struct command_kinds *const kinds = &findings->tested.kinds;

    kinds_merge(kinds, more);
    for (uint32_t i = 0; i < kinds->count && findings_are_linked(findings); i++)
        item_add(evidence_of(findings),
                 (struct evidence_item){EVIDENCE_OPERATION,
                                        .done = kinds->kinds[i].succeeded || kinds->abandoned},
                 kinds->kinds[i].name, SIZE_MAX);
}

/* ---- The beginning and the end --------------------------------------------------------------- */

/* What the scenario turns on has to occur in every seed, and its requirements count on all runs. */
static fault_set costly_of(const struct sim_arguments *arguments)
{
    const struct octo_sim_options *const options = &arguments->options;
    const struct programs_cluster *const cluster = &programs_of(options)->cluster;
    fault_set costly = TURN_COSTLY;
    bool requires = arguments->scenario.sum_count > 0;

    for (enum octo_fault kind = 0; kind < OCTO_FAULT_COUNT; kind++) {
        if (options->tuning.kinds[kind] == OCTO_SIM_KIND_ON)
            costly &= ~fault_set_whole(fault_set_of(fault_row_of(kind)->in_class));
    }
    for (uint32_t i = 0; i < cluster->action_count; i++)
        costly &=
            cluster->actions[i].request.kind == OCTO_SIM_KIND_ON ? ~FAULT_SET(ACTION) : costly;
    for (uint32_t i = 0; i < OCTO_OWN_MARKS_MAX; i++)
        requires |= options->tuning.required_own[i] > 0;
    return requires || options->faults != OCTO_SIM_FAULTS_SWARM || options->io_error_ppm > 0
               ? 0
               : costly;
}

/* Coverage patches the programs' code, which `preemption: off` forbids. */
static void coverage_begin(const struct sim_arguments *arguments)
{
    const struct programs *const programs = programs_of(&arguments->options);

    if (arguments->for_ns < COVERAGE_LEAST_NS || test_kind_of(programs)->ends_with_command ||
        (programs->texts[PROGRAMS_PREEMPTION] != nullptr && !programs->preempts))
        return;
    coverage_limit(arguments->for_ns / COVERAGE_PART / COVERAGE_BYTE_NS);
    if (!coverage_open())
        coverage_close();
}

/* Returns what a search leaves out if it has no reference run, or NULL. */
static const char *seeds_limit(const struct octo_sim_options *options)
{
    if (options_kind(options)->ends_with_command)
        return "faults other than delays; a scenario adds crashes, partitions and faults of disks";
    if (options->faults == OCTO_SIM_FAULTS_NONE)
        return "faults that the scenario does not state; choose another mix than 'none'";
    if (options_kind(options)->tests_storage)
        return "each fault at every file operation, since seeds draw only some; run --sweep";
    return programs_have_reference(options) ? "the run without faults, and faults at the programs' "
                                              "steps; run octo-sim --findings"
                                            : nullptr;
}

void tested_begin(struct findings *findings, bool has_own_seeds)
{
    const struct sim_arguments *const arguments = &findings->program->arguments;
    const struct programs *const programs = programs_of(&arguments->options);

    if (has_own_seeds && programs_have_reference(&arguments->options)) {
        findings->tested.reference = REFERENCE_DUE;
        findings->tested.costly = arguments->for_ns != 0 ? costly_of(arguments) : 0;
    } else {
        const char *const limit = seeds_limit(&arguments->options);
        if (limit != nullptr)
            item_add(evidence_of(findings), (struct evidence_item){.kind = EVIDENCE_LIMIT}, limit,
                     SIZE_MAX);
    }
    if (programs == nullptr) {
        item_add(evidence_of(findings), (struct evidence_item){EVIDENCE_PROBE, .done = 1},
                 EVIDENCE_MEASURED, SIZE_MAX);
        probes_note(findings, nullptr);
        return;
    }
    for (uint32_t i = 0; i < programs->cluster.action_count; i++) {
        if (action_counts(programs, &programs->cluster.actions[i]))
            item_add(evidence_of(findings), (struct evidence_item){.kind = EVIDENCE_ACTION},
                     programs->cluster.actions[i].name, SIZE_MAX);
    }
    if (has_own_seeds)
        coverage_begin(arguments);
}

/* The last names of a path are the same in every checkout. */
static const char *path_end(const char *path)
{
    const char *end = last_name(path);

    for (uint32_t folders = 0; folders < 2 && end > path + 1; folders++) {
        const char *const slash = memrchr(path, '/', (size_t)(end - 1 - path));
        const char *const longer = slash != nullptr ? slash + 1 : path;
        if (strlen(longer) > FILE_NAME_BYTES)
            break;
        end = longer;
    }
    return end;
}

static void coverage_take(struct evidence *evidence)
{
    static struct coverage_summary summary;
    struct evidence files = {};

    coverage_summarize(coverage_modules(), nullptr, nullptr, &summary);
    if (summary.functions.reached == 0)
        return;
    item_add(&files, (struct evidence_item){.kind = EVIDENCE_FILE}, EVIDENCE_MEASURED, SIZE_MAX);
    for (uint32_t i = 0; i < summary.parts.count; i++) {
        const struct coverage_row *const row = &summary.parts.items[i];
        item_add(&files,
                 (struct evidence_item){EVIDENCE_FILE, .due = row->functions.total,
                                        .done = row->functions.reached,
                                        .weight = octo_min_u64(row->weight, UINT32_MAX)},
                 path_end(row->name), SIZE_MAX);
    }
    evidence_join(evidence, &files);
    evidence_clear(&files);
}

void tested_end(struct findings *findings)
{
    if (coverage_file_limit() != 0 && coverage_is_open()) {
        coverage_take(evidence_of(findings));
        coverage_close();
    }
    evidence_clear(&findings->tested.early);
    keys_clear(&findings->tested.begun);
}

/* ---- Runs ------------------------------------------------------------------------------------ */

static void actions_take(struct evidence *evidence, const struct programs *programs,
                         const struct observation *seen, uint64_t failed)
{
    const bool succeeds = seen->kind == OBSERVED_PROBE && begins_with(seen->name, "action-");
    const char *const name = seen->name + (succeeds ? strlen("action-") : 0);

    for (uint32_t i = 0; i < programs->cluster.action_count; i++) {
        const struct programs_action *const action = &programs->cluster.actions[i];
        if ((succeeds || seen->kind == OBSERVED_FAILED_ACTION) && strcmp(action->name, name) == 0 &&
            action_counts(programs, action))
            item_add(evidence,
                     (struct evidence_item){EVIDENCE_ACTION,
                                            .due = succeeds ? EVIDENCE_TRIED : failed,
                                            .done = succeeds},
                     name, SIZE_MAX);
    }
}

/* A seed shows that a function fails only with the warning about it, which goes on with its last
 * error. In the reference run, a single call does. */
static void operations_take(struct evidence *evidence, const struct programs *programs,
                            const struct observation *seen, uint64_t failed, bool is_reference)
{
    const char *const error = strstr(seen->name, ": ");

    if (seen->kind == OBSERVED_OK && !programs_may_fail(programs, seen->name) &&
        strcmp(seen->name, OBSERVED_OTHERS) != 0)
        item_add(evidence,
                 (struct evidence_item){EVIDENCE_OPERATION,
                                        .due = is_reference ? failed : EVIDENCE_TRIED,
                                        .done = seen->count > 0},
                 seen->name, SIZE_MAX);
    if (seen->kind == OBSERVED_FAILING_FUNCTION)
        item_add(evidence, (struct evidence_item){EVIDENCE_OPERATION, .due = failed}, seen->name,
                 error != nullptr ? (size_t)(error - seen->name) : SIZE_MAX);
}

/* A farm has no reference run, so it leaves the evidence of a search with one as it is. */
void tested_run_take(struct findings *findings, const struct run_result *run, bool is_reference)
{
    const struct octo_sim_options *const options = &findings->program->arguments.options;
    const struct programs *const programs = programs_of(options);

    if (!findings->tested.is_current && findings->tested.reference == REFERENCE_NONE &&
        (findings->list.evidence.programs == 0 || !programs_have_reference(options)))
        evidence_renew(findings, 0);
    struct evidence *const evidence = evidence_of(findings);
    const fault_set faults =
        fault_counts_set(&run->faults) & ~(FAULT_SET_TIMING | FAULT_SET_LAST | FAULT_SET(ACTION));
    const uint64_t failed =
        EVIDENCE_TRIED | (is_reference || faults == 0 ? EVIDENCE_FAILS_CALMLY : 0);

    if (programs == nullptr) {
        probes_note(findings, run);
        return;
    }
    for (uint32_t i = 0; i < run->observations.count; i++) {
        actions_take(evidence, programs, &run->observations.items[i], failed);
        operations_take(evidence, programs, &run->observations.items[i], failed, is_reference);
    }
    for (enum fault_class which = 0; which < FAULT_CLASS_COUNT; which++) {
        if (fault_set_has(faults, which) && test_kind_of(programs)->has_clients)
            item_add(
                evidence,
                (struct evidence_item){EVIDENCE_FAULT, .due = EVIDENCE_TRIED,
                                       .done = !fault_set_has(run->failure.idle_faults, which)},
                fault_class_words(which), SIZE_MAX);
    }
}

/* Returns why some or all steps get no faults, or NULL. */
static const char *steps_limit(const struct findings *findings, const struct task_result *result)
{
    const struct octo_verdict *const verdict = &result->run.sim.verdict;

    if (verdict->undecided ||
        (verdict->property != OCTO_PROPERTY_NONE && verdict->property != OCTO_PROPERTY_NON_VACUOUS))
        return "faults at the programs' steps, which need a run without faults that passes; "
               "--seed 0 shows why it does not";
    if (!programs_have_disks(&findings->program->arguments.options))
        return "faults at the programs' steps, which need simulated disks; turn on 'power-losses' "
               "or 'disk-errors'";
    if ((fault_counts_set(&result->run.faults) & (FAULT_SET(SIGTERM) | FAULT_SET(KILL))) == 0)
        return "faults at the steps of a stop and a start; turn on 'terminate' or 'kill', and "
               "leave "
               "out the 'to' of 'schedule'";
    return result->steps.has_more
               ? "faults at the programs' steps after the first 256; shorten 'time', or move some "
                 "actions to another scenario"
               : nullptr;
}

void tested_reference_take(struct findings *findings, const struct task_result *result)
{
    static_assert(STEPS_MAX == 256, "steps_limit names the number");
    struct evidence *const evidence = &findings->list.evidence;
    const char *const limit = steps_limit(findings, result);
    const bool passes = run_status(&result->run) == SIM_EXIT_OK ||
                        result->run.sim.verdict.property == OCTO_PROPERTY_NON_VACUOUS;

    evidence_renew(findings, result->report.proof.programs);
    findings->tested.reference = REFERENCE_ENDED;
    if (limit != nullptr)
        item_add(evidence, (struct evidence_item){.kind = EVIDENCE_LIMIT}, limit, SIZE_MAX);
    for (uint32_t i = 0; passes && i < result->steps.count; i++) {
        const struct program_step *const step = &result->steps.items[i];
        item_add(evidence,
                 (struct evidence_item){EVIDENCE_STEP, .due = step->faults, .weight = step->weight},
                 step->name, SIZE_MAX);
    }
}

const struct gaps *tested_gaps(const struct findings *findings)
{
    static struct gaps gaps;

    evidence_gaps(&findings->list.evidence, &gaps);
    return &gaps;
}
