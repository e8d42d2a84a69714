/* The summary of a CI job. All text from the user or the database is written as code. */
#include "sim/farm/report/formats.h"

#include <inttypes.h>
#include <stdlib.h>

#include "sim/farm/database/known.h"
#include "sim/farm/database/coverage_gaps.h"
#include "sim/farm/run/defects.h"
#include "sim/farm/report/report.h"
#include "sim/farm/database/rows.h"
#include "sim/farm/database/variation.h"
#include "sim/findings/listing.h"
#include "sim/formats/buffer.h"
#include "sim/formats/markdown.h"

/* These keep a summary below 1 MiB, which is the most that GitHub shows. */
#define GROUPS_TOLD 10u     /* most groups that are shown with their stories */
#define LINES_SHOWN 50u     /* of each list */
#define NAMES_SHOWN 500u    /* of assertions */
#define LISTS_BYTES 400000u /* of all lists of defects together */

/* ---- Failures -------------------------------------------------------------------------------- */

static void put_story(FILE *out, const struct farm_plan *plan)
{
    char *const story = farm_plan_story(plan->text);

    if (story != NULL)
        markdown_block(out, story);
    sqlite3_free(story);
}

static void put_test(FILE *out, const char *path, const struct farm_arguments *arguments)
{
    char replay[SIM_REPLAY_BYTES];

    markdown_span(out, "Its regression test is ", path, ". Commit it, and replay it with:\n\n");
    markdown_block(out, farm_plan_replay(arguments, path, replay));
}

static void put_plans(FILE *out, const struct farm_plan plans[FARM_PLANS_MAX],
                      const struct farm_arguments *arguments)
{
    if (plans->kept != NULL)
        put_test(out, plans->kept, arguments);
    if (plans->text != NULL && strlen(plans->text) < MARKDOWN_BLOCK_BYTES) {
        fputs("<details><summary>The plan</summary>\n\n", out);
        markdown_block(out, plans->text);
        fputs("</details>\n\n", out);
    }
    for (uint32_t i = 1; i < FARM_PLANS_MAX && plans[i].kept != NULL; i++) {
        fputs("Other faults cause a failure with the same signature:\n\n", out);
        put_story(out, &plans[i]);
        put_test(out, plans[i].kept, arguments);
    }
}

static void put_variation(FILE *out, struct farm_store *store, const char *signature,
                          const char *heading)
{
    char *const text = farm_variation_text(store, signature);

    if (text != NULL) {
        fputs(heading, out);
        markdown_block(out, text);
    }
    free(text);
}

static void put_failure(FILE *out, struct farm_store *store, const struct farm_group *group,
                        const struct farm_arguments *arguments)
{
    markdown_span(out, "#### ", group->signature, "\n\n");
    fprintf(out, "%" PRIu64 " run%s failed, first seed %" PRIu64, group->runs,
            group->runs == 1 ? "" : "s", group->seed);
    markdown_span(out, " of ", group->scenario, ":\n\n");
    markdown_block(out, group->why);
    put_variation(out, store, group->signature, "By the values of `vary`:\n\n");
    put_story(out, group->notes.plans);
    if (group->notes.no_plan != NULL)
        markdown_span(out, "It has no plan: ", group->notes.no_plan, "\n\n");
    fputs("Replay the seed with:\n\n", out);
    markdown_block(out, group->replay);
    put_plans(out, group->notes.plans, arguments);
    char *const entry = farm_known_offer(store, group->signature);
    if (entry != NULL)
        markdown_span(out, "Its entry for `--known` is ", entry, ".\n\n");
    free(entry);
}

enum section { NEW, OPEN, SUSPECTED, KNOWN, SECTION_COUNT };

static enum section section_of(const struct farm_group *group)
{
    if (group->notes.known)
        return group->notes.suspected ? SUSPECTED : KNOWN;
    return group->notes.status == NULL || strcmp(group->notes.status, "new") == 0 ? NEW : OPEN;
}

static void count_groups(struct farm_store *store, uint64_t counts[SECTION_COUNT])
{
    struct farm_rows rows;
    struct farm_group group;

    for (farm_groups_open(&rows, store); farm_groups_next(&rows, &group);)
        counts[section_of(&group)]++;
}

static void put_rest(FILE *out, uint64_t count)
{
    if (count > LINES_SHOWN)
        fprintf(out, "- and %" PRIu64 " more\n", count - LINES_SHOWN);
    if (count > 0)
        fputc('\n', out);
}

static void put_section(FILE *out, struct farm_store *store, enum section section,
                        const struct farm_arguments *arguments)
{
    static const char *const headings[SECTION_COUNT] = {
        "New failures", "Failures that are still open", "Suspicions", "Known failures"};
    struct farm_rows rows;
    struct farm_group group;
    uint64_t count = 0, listed = 0;

    for (farm_groups_open(&rows, store); farm_groups_next(&rows, &group);) {
        if (section_of(&group) != section || group.notes.findings != NULL)
            continue;
        if (count++ == 0)
            fprintf(out, "### %s\n\n", headings[section]);
        if (section != KNOWN && count <= GROUPS_TOLD) {
            put_failure(out, store, &group, arguments);
        } else if (listed++ < LINES_SHOWN) {
            markdown_span(out, "- ", group.signature, "");
            fprintf(out, " in %" PRIu64 " run%s", group.runs, group.runs == 1 ? "" : "s");
            markdown_span(out, ": ", group.replay, "\n");
        }
    }
    put_rest(out, listed);
}

static void put_former(FILE *out, struct farm_store *store)
{
    struct farm_rows rows;
    struct farm_former_group group;
    uint64_t count = 0;

    for (farm_former_groups_open(&rows, store); farm_former_groups_next(&rows, &group); count++) {
        if (count == 0)
            fputs("### Failures of the baseline that did not recur\n\n", out);
        if (count >= LINES_SHOWN)
            continue;
        markdown_span(out, "- ", group.signature, "");
        fprintf(out, " is %s: %" PRIu64 " of its %" PRIu64 " runs were repeated and passed\n",
                group.status, group.passed, group.runs);
        if (group.answer != NULL)
            markdown_span(out, "  - ", group.answer, "\n");
    }
    put_rest(out, count);
}

static void put_unused(FILE *out, const struct farm_summary *summary)
{
    uint64_t count = 0;

    for (struct sim_known_entry entry = {0}; sim_known_next_unused(&summary->known, &entry);
         count++) {
        if (count == 0)
            markdown_span(out, "### Unused known failures\n\nNo run failed like these entries of ",
                          summary->known_path, ". Remove them if their bugs are fixed.\n\n");
        if (count >= LINES_SHOWN)
            continue;
        fprintf(out, "- line %u", entry.line);
        markdown_span(out, ": ", entry.text, "\n");
    }
    put_rest(out, count);
}

static void put_assertions(FILE *out, const struct farm_summary *summary)
{
    const struct assertion_list *const list = assertions_list(&summary->observations.assertions);

    if (list->count == 0)
        return;
    fprintf(out, "### Assertions\n\n%u of %u never held.\n\n", list->unheld, list->count);
    for (uint32_t i = 0; i < list->unheld && i < NAMES_SHOWN; i++)
        markdown_span(out, "- ", list->names[i], "\n");
    if (list->unheld > NAMES_SHOWN)
        fprintf(out, "- and %u more\n", list->unheld - NAMES_SHOWN);
    if (list->unheld > 0)
        fputc('\n', out);
}

/* ---- The whole ------------------------------------------------------------------------------- */

static void put_reason(FILE *out, const char *text)
{
    markdown_span(out, "- **failed:** ", text, "\n");
}

static void put_head(FILE *out, const struct farm_summary *summary,
                     const uint64_t counts[SECTION_COUNT])
{
    char seeds[FARM_SEEDS_TEXT_BYTES];
    const char *const verdict = summary->status == SIM_EXIT_OK        ? " passed\n\n"
                                : summary->status == SIM_EXIT_HARNESS ? " is incomplete\n\n"
                                                                      : " failed\n\n";

    if (summary->programs || strcmp(summary->machine, octo_machine_kv.name) == 0)
        fprintf(out, "## Seed farm%s", verdict);
    else
        markdown_span(out, "## Seed farm of ", summary->machine, verdict);
    farm_cases_tell_failures(out, &summary->cases, put_reason);
    if (summary->never.probes[0] != '\0')
        markdown_span(out, "- **" FARM_NEVER_PROBES ":** ", summary->never.probes, "\n");
    if (summary->never.commands[0] != '\0')
        markdown_span(out, "- **" FARM_NEVER_COMMANDS ":** ", summary->never.commands, "\n");
    if (summary->never.warnings[0] != '\0')
        markdown_span(out, "- **warning:** ", summary->never.warnings, "\n");
    fprintf(out, "- failures: %" PRIu64 " new, %" PRIu64 " still open, %" PRIu64 " known\n",
            counts[NEW], counts[OPEN], counts[KNOWN]);
    if (summary->complete)
        fprintf(out, "- %" PRIu64 " runs\n", summary->total.runs);
    else
        markdown_span(out, "- not the whole farm: ", summary->progress, "\n");
    fprintf(out, "- %s\n\n", farm_seeds_text(summary, seeds));
}

/* Shows a table of the text report. */
static void put_table(FILE *out, const char *heading, const struct farm_summary *summary,
                      void (*print)(FILE *out, const struct farm_summary *summary))
{
    struct buffer table = {};

    print(buffer_file(&table), summary);
    char *const text = buffer_take(&table);
    fprintf(out, "### %s\n\n", heading);
    markdown_block(out, text);
    free(text);
}

void farm_markdown_write(FILE *out, const struct farm_summary *summary, struct farm_store *store,
                         const struct farm_arguments *arguments)
{
    uint64_t counts[SECTION_COUNT] = {0};

    count_groups(store, counts);
    put_head(out, summary, counts);
    for (uint32_t i = 0; i < store->list_count; i++) {
        markdown_span(out, "## Defects of ", listing_name(store->lists[i]), "\n\n");
        listing_markdown(store->lists[i], LISTS_BYTES / store->list_count, out);
    }
    fputs(store->list_count > 0 ? "## Runs\n\n" : "", out);
    for (enum section section = NEW; section < SECTION_COUNT; section++) {
        if (counts[section] != 0)
            put_section(out, store, section, arguments);
    }
    put_unused(out, summary);
    put_former(out, store);
    put_table(out, "Scenarios", summary, farm_report_scenarios);
    if (sim_properties_any(&summary->cases.properties))
        put_table(out, "Properties", summary, farm_report_properties);
    put_variation(out, store, NULL, "### Values of `vary`\n\n");
    put_assertions(out, summary);
    if (farm_report_has(summary, OBSERVED_AVOIDED))
        put_table(out, "Avoided defects", summary, farm_report_avoided);
    if (farm_report_has(summary, OBSERVED_PROBE))
        put_table(out, "Probes", summary, farm_report_probes);
    if (farm_report_has(summary, OBSERVED_REFUSAL))
        put_table(out, "Refused calls", summary, farm_report_refusals);
    if (summary->cases.count != 0)
        put_table(out, "Checks", summary, farm_cases_print);
}
