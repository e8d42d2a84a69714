/* The summary of coverage, as text and as JSON. */
#include "kernel/kernel.h"
#include "sim/coverage/coverage.h"

#include <inttypes.h>

static const char *plural(uint64_t count)
{
    return count == 1 ? "" : "s";
}

static void modules_print(FILE *out, const struct coverage_summary *summary)
{
    for (uint32_t i = 0; i < summary->modules.count; i++) {
        const struct coverage_row *const row = &summary->modules.items[i];
        fprintf(out, "  %6" PRIu64 " of %6" PRIu64 "  %s\n", row->functions.reached,
                row->functions.total, row->name);
    }
    if (summary->modules.dropped > 0)
        fprintf(out, "  and %u more\n", summary->modules.dropped);
    for (uint32_t i = 0; i < summary->omitted.count; i++)
        fprintf(out, "  %s: %s\n", summary->omitted.items[i].name,
                summary->omitted.items[i].remark);
    if (summary->omitted.dropped > 0)
        fprintf(out, "  %u more are not covered\n", summary->omitted.dropped);
}

static void parts_print(FILE *out, const char *where, const struct coverage_rows *parts)
{
    if (parts->count > 0)
        fprintf(out,
                "largest parts that no seed reached%s\n"
                "     bytes     functions  part: its largest unreached function\n",
                where);
    for (uint32_t i = 0; i < parts->count; i++) {
        const struct coverage_row *const row = &parts->items[i];
        fprintf(out, "  %8" PRIu64 "  %4" PRIu64 " of %4" PRIu64 "  %s: %s\n", row->weight,
                row->functions.total - row->functions.reached, row->functions.total, row->name,
                row->remark);
    }
}

static void growth_print(FILE *out, const struct coverage_summary *summary)
{
    const uint64_t span = summary->last_seed - summary->first_seed;
    struct coverage_gain sum = {0, 0};

    fprintf(out, "up to seed  functions%s\n", summary->lines.total > 0 ? "     lines" : "");
    for (uint64_t i = 0, later = 0; i < COVERAGE_DOUBLINGS; i++, later = 2 * later + 1) {
        const struct coverage_gain *const gain = &summary->gains[i];
        if (gain->functions + gain->lines == 0)
            continue;
        sum.functions += gain->functions;
        sum.lines += gain->lines;
        fprintf(out, "%10" PRIu64 " %10" PRIu64, summary->first_seed + octo_min_u64(later, span),
                sum.functions);
        if (summary->lines.total > 0)
            fprintf(out, " %9" PRIu64, sum.lines);
        (void)fputc('\n', out);
    }
}

/* As many runs have found nothing as it took to find the rest. */
static bool is_saturated(const struct coverage_summary *summary)
{
    return summary->first_seed != COVERAGE_NEVER && summary->runs_after > 0 &&
           2 * summary->runs_after >= summary->runs;
}

void coverage_print(FILE *out, const struct coverage_summary *summary)
{
    fprintf(out, "\ncoverage of %" PRIu64 " run%s: %" PRIu64 " of %" PRIu64 " functions",
            summary->runs, plural(summary->runs), summary->functions.reached,
            summary->functions.total);
    if (summary->lines.total > 0)
        fprintf(out, ", %" PRIu64 " of %" PRIu64 " lines\n", summary->lines.reached,
                summary->lines.total);
    else if (summary->functions.total > 0)
        fputs("; lines need debug information\n", out);
    else
        fputs("; the nodes ran no C, C++, Go or Rust, or --coverage-only matches none\n", out);
    modules_print(out, summary);
    parts_print(out, "", &summary->parts);
    parts_print(out, ", in dependencies and generated code", &summary->other_parts);
    if (summary->runs < 2 || summary->first_seed == COVERAGE_NEVER)
        return;
    growth_print(out, summary);
    fprintf(out,
            "coverage %s: seed %" PRIu64 " was the last to reach new code, and %" PRIu64
            " run%s followed\n",
            is_saturated(summary) ? "has stopped growing" : "may still grow", summary->last_seed,
            summary->runs_after, plural(summary->runs_after));
}

static void functions_put(struct octo_json *object, const struct coverage_count *functions)
{
    octo_json_number(object, "functions", functions->total);
    octo_json_number(object, "functions_reached", functions->reached);
}

static void parts_put(struct octo_json *object, const char *name, const struct coverage_rows *rows)
{
    struct octo_json parts = octo_json_open_list(object, name);

    for (uint32_t i = 0; i < rows->count; i++) {
        const struct coverage_row *const row = &rows->items[i];
        struct octo_json part = octo_json_open(&parts, NULL);
        octo_json_text(&part, "part", row->name);
        octo_json_number(&part, "bytes", row->weight);
        functions_put(&part, &row->functions);
        octo_json_text(&part, "largest", row->remark);
        octo_json_close(&part);
    }
    octo_json_close(&parts);
}

void coverage_json(struct octo_json *object, const struct coverage_summary *summary)
{
    struct octo_json all = octo_json_open(object, "coverage");

    functions_put(&all, &summary->functions);
    octo_json_number(&all, "lines", summary->lines.total);
    octo_json_number(&all, "lines_reached", summary->lines.reached);
    octo_json_number(&all, "last_new_seed", summary->last_seed);
    octo_json_bool(&all, "saturated", is_saturated(summary));
    struct octo_json omitted = octo_json_open(&all, "not_covered");
    for (uint32_t i = 0; i < summary->omitted.count; i++)
        octo_json_text(&omitted, summary->omitted.items[i].name, summary->omitted.items[i].remark);
    octo_json_close(&omitted);
    parts_put(&all, "unreached", &summary->parts);
    parts_put(&all, "unreached_elsewhere", &summary->other_parts);
    octo_json_close(&all);
}
