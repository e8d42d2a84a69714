#include "sim/farm/report/report.h"

#include "common/output/output.h"
#include <inttypes.h>
#include <stdlib.h>

#include "sim/farm/database/code_coverage.h"
#include "sim/farm/report/formats.h"
#include "sim/farm/report/programs.h"
#include "sim/farm/database/known.h"
#include "sim/farm/database/coverage_gaps.h"
#include "sim/farm/database/observations.h"
#include "sim/farm/database/rows.h"
#include "sim/farm/database/variation.h"
#include "sim/main/report/observations.h"

#define NS_PER_SECOND ((uint64_t)1000000000)

void farm_report_scenarios(FILE *out, const struct farm_summary *summary)
{
    fprintf(out, "%-24s %8s %8s %7s %9s %7s %6s %5s %6s %8s\n", "scenario", "runs", "ok", "broken",
            "undecided", "excused", "crash", "hang", "memory", "s");
    for (uint32_t i = 0; i < summary->scenario_count; i++) {
        const struct farm_scenario *scenario = &summary->scenarios[i];
        const struct farm_tally *tally = &scenario->tally;
        fprintf(out,
                "%-24s %8" PRIu64 " %8" PRIu64 " %7" PRIu64 " %9" PRIu64 " %7" PRIu64 " %6" PRIu64
                " %5" PRIu64 " %6" PRIu64 " %8" PRIu64 "\n",
                scenario->name, tally->runs, tally->ok, tally->broken, tally->undecided,
                tally->excused, tally->crash, tally->hang, tally->memory,
                tally->wall_ns / NS_PER_SECOND);
        if (scenario->too_excused)
            fprintf(out, "  more runs were excused than the scenario allows\n");
        if (scenario->too_undecided)
            fprintf(out, "  more checks were undecided than the scenario allows\n");
        if (scenario->unmet[0] != '\0')
            fprintf(out, "  %s\n", scenario->unmet);
    }
}

bool farm_report_has(const struct farm_summary *summary, enum observation_kind kind)
{
    uint32_t count;

    (void)observations_of(&summary->observations, kind, &count);
    return count > 0;
}

void farm_report_properties(FILE *out, const struct farm_summary *summary)
{
    sim_properties_print(out, &summary->cases.properties, 0);
    sim_operations_print(out, &summary->observations, 0);
    sim_observations_table(out, &summary->observations, OBSERVED_EXCUSE, 0);
}

void farm_report_avoided(FILE *out, const struct farm_summary *summary)
{
    sim_observations_table(out, &summary->observations, OBSERVED_AVOIDED, 0);
}

void farm_report_probes(FILE *out, const struct farm_summary *summary)
{
    sim_observations_table(out, &summary->observations, OBSERVED_PROBE, 0);
}

void farm_report_refusals(FILE *out, const struct farm_summary *summary)
{
    sim_observations_table(out, &summary->observations, OBSERVED_REFUSAL, 0);
}

static void print_skipped(FILE *out, const struct farm_summary *summary)
{
    if (summary->skipped == 0)
        return;
    fputs("  skipped:", out);
    for (uint32_t i = 0; i < summary->scenario_count; i++) {
        if (summary->scenarios[i].tally.runs == 0)
            fprintf(out, " %s", summary->scenarios[i].name);
    }
    fputc('\n', out);
}

/* Prints "name count" for each counter that is not 0, and then the names of the others. */
static void print_counts(FILE *out, const struct farm_summary *summary, enum farm_kind kind,
                         const struct farm_counts *counts)
{
    const struct farm_names *names = &summary->names[kind];

    bool any = false;
    if (!farm_kind_applies(summary, kind))
        return;
    if (kind == FARM_OWN_PROBES)
        fprintf(out, "\nmarks of %s\n", summary->machine);
    else
        fprintf(out, "\n%s\n", farm_kind_text(kind));
    for (uint32_t i = 0; i < names->count; i++) {
        if (counts->sums[i] != 0)
            fprintf(out, "  %-40s %12" PRIu64 "\n", names->name[i], counts->sums[i]);
    }
    for (uint32_t i = 0; i < names->count; i++) {
        if (counts->sums[i] != 0 || names->foreign[i])
            continue;
        fprintf(out, "%s %s", any ? "" : "  never:", names->name[i]);
        any = true;
    }
    if (any)
        fputc('\n', out);
}

/* `programs` is NULL unless all scenarios run programs. */
static void print_failures(FILE *out, struct farm_store *store,
                           const struct farm_arguments *programs)
{
    struct farm_rows rows;
    struct farm_group group;
    farm_groups_open(&rows, store);
    for (bool first = true; farm_groups_next(&rows, &group); first = false) {
        if (first)
            fprintf(out, "\nfailures\n");
        fprintf(out, "  %" PRIu64 " x %s", group.runs, group.signature);
        if (group.notes.status != NULL)
            fprintf(out, " [%s]", group.notes.status);
        fprintf(out, "\n    first: %s seed %" PRIu64 ": %s\n    %s\n", group.scenario, group.seed,
                group.why, group.replay);
        if (group.notes.needs != NULL)
            fprintf(out, "    needs %s\n", group.notes.needs);
        sim_variation_print(out, farm_variation_of(store, group.signature), 4);
        if (programs != NULL)
            farm_programs_kinds(out, store, programs, &group);
        if (group.notes.plan != NULL)
            fprintf(out, "    minimized plan: %s\n", group.notes.plan);
        for (uint32_t i = 0; i < FARM_PLANS_MAX && group.notes.plans[i].kept != NULL; i++)
            fprintf(out, "    regression test: %s\n", group.notes.plans[i].kept);
        if (group.notes.no_plan != NULL)
            fprintf(out, "    not minimized: %s\n", group.notes.no_plan);
        if (group.notes.picture != NULL)
            fprintf(out, "    picture: %s\n", group.notes.picture);
        char *const entry = farm_known_offer(store, group.signature);
        if (entry != NULL)
            fprintf(out, "    entry for --known: %s\n", entry);
        free(entry);
    }
}

static void print_former_failures(FILE *out, struct farm_store *store)
{
    struct farm_rows rows;
    struct farm_former_group group;
    farm_former_groups_open(&rows, store);
    for (bool first = true; farm_former_groups_next(&rows, &group); first = false) {
        if (first)
            fprintf(out, "\nfailures of the baseline that did not recur\n");
        fprintf(out,
                "  %s [%s]\n    %" PRIu64 " of its %" PRIu64 " runs were repeated and passed\n",
                group.signature, group.status, group.passed, group.runs);
        if (group.answer != NULL)
            fprintf(out, "    %s\n", group.answer);
        fprintf(out, "    %s\n", group.replay);
    }
}

static void print_lists(FILE *out, const struct farm_store *store)
{
    for (uint32_t i = 0; i < store->list_count; i++) {
        const struct defect_list *const list = &store->lists[i]->list;
        if (list->count == 0 && store->list_count > 1 && evidence_lack(&list->evidence) == nullptr)
            continue;
        fprintf(out, "\n%s: ", store->lists[i]->folder.path);
        report_headline(list, out);
        fputc('\n', out);
        report_rows(list, out);
        report_gaps(store->lists[i], out);
    }
}

static void print_all_failures(FILE *out, struct farm_store *store,
                               const struct farm_arguments *programs)
{
    print_failures(out, store, programs);
    print_former_failures(out, store);
    print_lists(out, store);
}

static void print_unused(FILE *out, const struct farm_summary *summary)
{
    for (struct sim_known_entry entry = {0}; sim_known_next_unused(&summary->known, &entry);)
        fprintf(out, "%s:%u: unused, because no run failed like this: %s\n", summary->known_path,
                entry.line, entry.text);
}

static void print_reason(FILE *out, const char *text)
{
    fprintf(out, "failed: %s\n", text);
}

static void print_tables(FILE *out, const struct farm_summary *summary,
                         const struct farm_counts *counts, struct farm_store *store)
{
    if (sim_properties_any(&summary->cases.properties))
        fputc('\n', out);
    farm_report_properties(out, summary);
    for (enum observation_kind kind = OBSERVED_PROBE; kind < OBSERVED_FIRST_WARNING; kind++) {
        if (!farm_report_has(summary, kind))
            continue;
        fputc('\n', out);
        sim_observations_table(out, &summary->observations, kind, 0);
    }
    if (assertions_list(&summary->observations.assertions)->count > 0)
        fputc('\n', out);
    sim_assertions_print(out, &summary->observations, 0);
    if (farm_variation_of(store, NULL)->count > 0)
        fputs("\nvary\n", out);
    sim_variation_print(out, farm_variation_of(store, NULL), 2);
    for (size_t i = 0; i < FARM_KIND_COUNT; i++)
        print_counts(out, summary, farm_kind_order[i], &counts[farm_kind_order[i]]);
    if (summary->cases.count != 0) {
        fputc('\n', out);
        farm_cases_print(out, summary);
    }
}

static void print_text(FILE *out, const struct farm_summary *summary,
                       const struct farm_coverage *coverage, struct farm_store *store,
                       const struct farm_arguments *arguments)
{
    const struct farm_counts *counts = coverage->of[summary->scenario_count];
    const bool is_own = strcmp(summary->machine, octo_machine_kv.name) != 0;
    const bool is_short = summary->programs && !arguments->counters;
    char seeds[FARM_SEEDS_TEXT_BYTES];

    if (summary->never.probes[0] != '\0')
        fprintf(out, FARM_NEVER_PROBES ": %s\n", summary->never.probes);
    if (summary->never.commands[0] != '\0')
        fprintf(out, FARM_NEVER_COMMANDS ": %s\n", summary->never.commands);
    if (summary->never.warnings[0] != '\0')
        fprintf(out, "warning: %s\n", summary->never.warnings);
    print_unused(out, summary);
    farm_report_scenarios(out, summary);
    farm_cases_tell_failures(out, &summary->cases, print_reason);
    if (summary->total.known > summary->total.suspected)
        fprintf(out, "known failures: %" PRIu64 " of %" PRIu64 " failed runs\n",
                summary->total.known - summary->total.suspected,
                farm_tally_failed(&summary->total));
    if (summary->seeds_earlier != 0)
        fprintf(out, "%s\n", farm_seeds_text(summary, seeds));
    if (!summary->complete)
        fprintf(out, "\n%s\n", summary->progress);
    print_skipped(out, summary);
    /* The failures of a user's own state machine come before the kernel's counters. */
    if (is_own)
        print_all_failures(out, store, summary->programs ? arguments : NULL);
    if (is_short)
        farm_programs_summary(out, summary, counts, store);
    else
        print_tables(out, summary, counts, store);
    farm_code_print(out, store, arguments->coverage_only);
    if (!is_own)
        print_all_failures(out, store, NULL);
    if (is_short)
        farm_programs_next(out, store);
    fprintf(out, "\ndigest of the table, times left out: %016" PRIx64 "\n", summary->digest);
}

static bool writes_to_stdout(const struct farm_arguments *arguments)
{
    for (int form = 0; form < FARM_FORM_COUNT; form++) {
        if (arguments->outputs[form] != NULL &&
            command_output_is_standard(arguments->outputs[form]))
            return true;
    }
    return false;
}

static void suspicions_warn(struct farm_summary *summary)
{
    char *const warnings = summary->never.warnings;

    if (summary->total.suspected > 0)
        octo_append(warnings, sizeof summary->never.warnings,
                    "%sin %" PRIu64 " of the broken runs, " SIM_SUSPECTED,
                    warnings[0] != '\0' ? ". Also, " : "", summary->total.suspected);
}

/* An entry counts even if no run of this farm has met it. */
static void lists_judge(const struct farm_store *store, struct judge_search *search)
{
    for (uint32_t i = 0; i < store->list_count; i++) {
        const struct findings *const findings = store->lists[i];
        const struct defect_list *const list = &findings->list;
        search->found[FOUND_FAILURE] |= list->has_other_failure || list_gate(list, GATE_FAILS) > 0;
        search->found[FOUND_UNDECIDED] |= findings->folder.has_stray ||
                                          list_gate(list, GATE_UNVERIFIED) > 0 ||
                                          evidence_lack(&list->evidence) != nullptr;
    }
}

static enum sim_exit summary_judge(struct farm_summary *summary,
                                   const struct farm_arguments *arguments)
{
    struct judge_search *const search = &summary->search;

    search->fail_on_warning = arguments->fail_on_warning;
    search->require_complete = arguments->require_complete;
    search->found[FOUND_FAILURE] |= summary->plan_fails;
    search->found[FOUND_WARNING] = summary->never.warnings[0] != '\0';
    search->found[FOUND_INCOMPLETE] = !summary->complete;
    return judge_search(search).status;
}

/* One read transaction gives all formats the same view, even if the farm is still running. After a
 * read error no summary is written, because it would look like a summary of runs that passed. */
enum sim_exit farm_report(struct farm_store *store, const struct farm_arguments *arguments,
                          const volatile sig_atomic_t *interrupted)
{
    static struct farm_summary summary;
    struct farm_coverage *coverage = NULL;
    bool written = false;

    if (!farm_store_execute(store, "BEGIN"))
        return SIM_EXIT_HARNESS;
    farm_summary_read(&summary, store);
    if (!store->failed)
        coverage = farm_coverage_read(&summary, store);
    if (coverage != NULL) {
        farm_sums_judge(&summary, coverage, store);
        farm_cases_judge(&summary, store);
        farm_never_read(&summary, coverage, store);
        suspicions_warn(&summary);
        farm_observations_read(&summary, store);
        sim_known_use_avoided(&summary.known, &summary.observations);
        farm_variation_count(store);
    }
    summary.cases.warned = arguments->fail_on_warning && summary.never.warnings[0] != '\0';
    summary.plan_fails =
        farm_store_count(store, "SELECT count(*) FROM temp.verified WHERE status='open'") != 0;
    lists_judge(store, &summary.search);
    const enum sim_exit status = summary.status = summary_judge(&summary, arguments);
    if (!store->failed) {
        if (!arguments->quiet || status != SIM_EXIT_OK)
            print_text(writes_to_stdout(arguments) ? stderr : stdout, &summary, coverage, store,
                       arguments);
        else if (summary.finished) /* A shard sees only some of the failures. */
            print_unused(stderr, &summary);
        if (arguments->quiet && status == SIM_EXIT_OK && summary.risen[0] != '\0')
            farm_complain("warning: %s", summary.risen);
        written = farm_forms_write(arguments, &summary, store);
    }
    free(coverage);
    farm_summary_free(&summary);
    (void)farm_store_execute(store, "COMMIT");
    summary.search.found[FOUND_INTERRUPTION] = *interrupted != 0;
    return store->failed || !written ? SIM_EXIT_HARNESS : judge_search(&summary.search).status;
}
