#include "sim/main/report/variation.h"

#include <inttypes.h>
#include <string.h>

const struct sim_variation *sim_variation_of(const struct octo_sim_options *options,
                                             const struct sim_vary_tally *runs,
                                             const struct sim_vary_tally *failed)
{
    static struct sim_variation table;
    const struct vary *const vary = vary_of(options);

    table.count = 0;
    for (uint32_t i = 0; i < vary->count; i++) {
        for (uint32_t value = 0; value < vary->variables[i].count; value++) {
            struct sim_variation_row *const row = &table.rows[table.count++];
            (void)snprintf(row->setting, sizeof row->setting, "%s",
                           vary->variables[i].settings[value]);
            row->runs = runs->runs[i][value];
            row->failed = failed->runs[i][value];
        }
    }
    return &table;
}

/* Returns the row after the last one of the variable that begins at `first`. */
static uint32_t variable_end(const struct sim_variation *table, uint32_t first)
{
    const char *const setting = table->rows[first].setting;
    const size_t size = strcspn(setting, "=") + 1;
    uint32_t end = first + 1;

    while (end < table->count && strncmp(table->rows[end].setting, setting, size) == 0)
        end++;
    return end;
}

/* Says whether the values of a variable that never fail have had too many runs for a coincidence.
 */
static bool tells_apart(const struct sim_variation *table, uint32_t first, uint32_t end)
{
    uint64_t failed = 0, runs[2] = {0}, values[2] = {0}, choices = 1;

    for (uint32_t i = first; i < end; i++) {
        const struct sim_variation_row *const row = &table->rows[i];
        const bool fails = row->failed > 0;
        failed += row->failed;
        runs[fails] += row->runs;
        /* This is the number of ways to pick the failing values from those so far. */
        if (row->runs > 0) {
            choices = octo_min_u64(choices * (values[0] + values[1] + 1) / (values[fails] + 1),
                                   UINT32_MAX);
            values[fails]++;
        }
    }
    return runs[0] > 0 && vary_is_evident(failed, runs[1], runs[0], choices);
}

static void needs_print(FILE *out, const struct sim_variation *table, int indent)
{
    bool any = false;

    for (uint32_t first = 0, end; first < table->count; first = end) {
        end = variable_end(table, first);
        if (!tells_apart(table, first, end))
            continue;
        const char *before = any ? ", and with " : "failed only with ";
        fprintf(out, "%*s", any ? 0 : indent, "");
        for (uint32_t i = first; i < end; i++) {
            if (table->rows[i].failed == 0)
                continue;
            fputs(before, out);
            vary_quote(table->rows[i].setting, out);
            before = " or ";
        }
        any = true;
    }
    if (any)
        fputc('\n', out);
}

void sim_variation_print(FILE *out, const struct sim_variation *table, int indent)
{
    for (uint32_t i = 0; i < table->count; i++) {
        const struct sim_variation_row *const row = &table->rows[i];
        fprintf(out, "%*s", indent, "");
        vary_quote(row->setting, out);
        if (row->runs == 0)
            fputs(": not run\n", out);
        else
            fprintf(out, ": %" PRIu64 " of %" PRIu64 " run%s failed\n", row->failed, row->runs,
                    row->runs == 1 ? "" : "s");
    }
    needs_print(out, table, indent);
}

static const char *name_of(const char *setting, char name[VARY_SETTING_BYTES])
{
    (void)snprintf(name, VARY_SETTING_BYTES, "%.*s", (int)strcspn(setting, "="), setting);
    return name;
}

void sim_variation_json(struct octo_json *object, const struct sim_variation *table)
{
    char name[VARY_SETTING_BYTES];

    if (table->count == 0)
        return;
    struct octo_json variables = octo_json_open(object, "vary");
    for (uint32_t i = 0; i < table->count;) {
        struct octo_json values = octo_json_open(&variables, name_of(table->rows[i].setting, name));
        for (const uint32_t end = variable_end(table, i); i < end; i++) {
            struct octo_json counts = octo_json_open(&values, vary_value(table->rows[i].setting));
            octo_json_number(&counts, "runs", table->rows[i].runs);
            octo_json_number(&counts, "failed", table->rows[i].failed);
            octo_json_close(&counts);
        }
        octo_json_close(&values);
    }
    octo_json_close(&variables);
}

void sim_vary_json(struct octo_json *object, const struct octo_sim_options *options)
{
    char name[VARY_SETTING_BYTES];

    if (vary_of(options)->count == 0)
        return;
    struct octo_json values = octo_json_open(object, "vary");
    for (uint32_t i = 0; i < vary_of(options)->count; i++) {
        const char *const setting = vary_setting(options, i);
        octo_json_text(&values, name_of(setting, name), vary_value(setting));
    }
    octo_json_close(&values);
}

void sim_vary_print(FILE *out, const struct octo_sim_options *options)
{
    const uint32_t count = vary_of(options)->count;

    for (uint32_t i = 0; i < count; i++) {
        fputs(i == 0 ? "  vary      " : " ", out);
        vary_quote(vary_setting(options, i), out);
    }
    if (count > 0)
        fputc('\n', out);
}
