#include "sim/main/report/observations.h"

#include <inttypes.h>
#include <string.h>

void sim_observations_list(FILE *out, const struct observations *all, enum observation_kind kind,
                           uint64_t runs)
{
    uint32_t count;
    const struct observation *const items = observations_of(all, kind, &count);

    fprintf(out, "%s: ", observation_heading(kind));
    for (uint32_t i = 0; i < count; i++) {
        fprintf(out, "%s%s", i > 0 ? ", " : "", items[i].name);
        if (runs > 0 && (i + 1 == count || items[i + 1].count != items[i].count))
            fprintf(out, " in %" PRIu64 " of %" PRIu64 " run%s", items[i].count, runs,
                    runs == 1 ? "" : "s");
    }
}

/* One run has only some kinds, so this is news only of a search. */
void sim_uninjected_note(FILE *out, const struct observations *all, uint64_t runs)
{
    uint32_t count, shown = 0;
    const struct observation *const items = observations_of(all, OBSERVED_UNINJECTED, &count);

    for (uint32_t i = 0; i < count && runs > 1; i++) {
        if (items[i].count < runs)
            continue;
        if (shown++ == 0)
            fprintf(out, "  note      %s", observation_heading(OBSERVED_UNINJECTED));
        fprintf(out, "%s%s", shown == 1 ? ": " : ", ", items[i].name);
    }
    fputs(shown > 0 ? "\n" : "", out);
}

void sim_observations_warn(FILE *out, const struct observations *all, uint64_t runs)
{
    sim_uninjected_note(out, all, runs);
    for (enum observation_kind kind = OBSERVED_FIRST_WARNING; kind < OBSERVATION_KIND_COUNT;
         kind++) {
        uint32_t count;
        (void)observations_of(all, kind, &count);
        if (count == 0)
            continue;
        fputs("  warning   ", out);
        sim_observations_list(out, all, kind, runs);
        fputc('\n', out);
        if (kind == OBSERVED_CPUID_LEAK)
            fputs("            This matters only for replays on another processor. Use a computer "
                  "with the flag\n"
                  "            cpuid_fault.\n",
                  out);
    }
}

void sim_observations_table(FILE *out, const struct observations *all, enum observation_kind kind,
                            int indent)
{
    uint32_t count;
    const struct observation *const items = observations_of(all, kind, &count);
    const int columns = kind == OBSERVED_PROBE ? 22 : kind == OBSERVED_AVOIDED ? 58 : 40;

    if (count > 0)
        fprintf(out, "%*s%s\n", indent, "", observation_heading(kind));
    for (uint32_t i = 0; i < count; i++)
        fprintf(out, "%*s%-*s %14" PRIu64 "\n", indent + 2, "", columns, items[i].name,
                items[i].count);
}

/* Each kind has its own limit of names, so an outcome may name a function that is among the others.
 */
static const char *function_listed(const struct observations *all, const char *name)
{
    for (uint32_t i = 0; i < all->count && all->items[i].kind == OBSERVED_OK; i++) {
        if (strcmp(all->items[i].name, name) == 0)
            return name;
    }
    return OBSERVED_OTHERS;
}

const char *sim_function_at(const struct observations *all, uint32_t number,
                            uint64_t counts[OBSERVED_FIRST_TABLE])
{
    if (number >= all->count || all->items[number].kind != OBSERVED_OK)
        return NULL;
    memset(counts, 0, OBSERVED_FIRST_TABLE * sizeof *counts);
    for (uint32_t i = 0; i < all->count && all->items[i].kind < OBSERVED_FIRST_TABLE; i++) {
        if (strcmp(function_listed(all, all->items[i].name), all->items[number].name) == 0)
            counts[all->items[i].kind] += all->items[i].count;
    }
    return all->items[number].name;
}

void sim_operations_print(FILE *out, const struct observations *all, int indent)
{
    uint64_t counts[OBSERVED_FIRST_TABLE];
    const char *name;

    for (uint32_t i = 0; (name = sim_function_at(all, i, counts)) != NULL; i++) {
        if (i == 0)
            fprintf(out, "%*s%-24s %14s %10s %10s\n", indent, "", "operations by function", "ok",
                    "fail", "info");
        fprintf(out, "%*s  %-22s %14" PRIu64 " %10" PRIu64 " %10" PRIu64 "\n", indent, "", name,
                counts[OBSERVED_OK], counts[OBSERVED_FAIL], counts[OBSERVED_INFO]);
    }
}

void sim_operations_json(struct octo_json *object, const struct observations *all)
{
    struct octo_json map = octo_json_open(object, "operations");
    uint64_t counts[OBSERVED_FIRST_TABLE];
    const char *name;

    for (uint32_t i = 0; (name = sim_function_at(all, i, counts)) != NULL; i++) {
        struct octo_json member = octo_json_open(&map, name);
        for (enum observation_kind kind = 0; kind < OBSERVED_FIRST_TABLE; kind++)
            octo_json_number(&member, observation_key(kind), counts[kind]);
        octo_json_close(&member);
    }
    octo_json_close(&map);
}

void sim_assertions_print(FILE *out, const struct observations *all, int indent)
{
    const struct assertion_list *const list = assertions_list(&all->assertions);

    if (list->count > 0)
        fprintf(out, "%*sassertions that never held: %u of %u\n", indent, "", list->unheld,
                list->count);
    for (uint32_t i = 0; i < list->unheld; i++)
        fprintf(out, "%*s%s\n", indent + 2, "", list->names[i]);
}

void sim_observations_tables(FILE *out, const struct observations *all, bool cost, int indent)
{
    for (enum observation_kind kind = OBSERVED_FIRST_TABLE; kind < OBSERVED_FIRST_WARNING; kind++) {
        if ((kind != OBSERVED_CLIENT_START || cost) && kind != OBSERVED_UNINJECTED)
            sim_observations_table(out, all, kind, indent);
    }
    sim_assertions_print(out, all, indent);
}

void sim_observations_map(struct octo_json *object, const struct observations *all,
                          enum observation_kind kind)
{
    uint32_t count;
    const struct observation *const items = observations_of(all, kind, &count);
    struct octo_json map = octo_json_open(object, observation_key(kind));
    for (uint32_t i = 0; i < count; i++)
        octo_json_number(&map, items[i].name, items[i].count);
    octo_json_close(&map);
}

void sim_observations_json(struct octo_json *object, const struct observations *all)
{
    sim_operations_json(object, all);
    for (enum observation_kind kind = OBSERVED_FIRST_TABLE; kind < OBSERVATION_KIND_COUNT; kind++)
        sim_observations_map(object, all, kind);
    const struct assertion_list *const list = assertions_list(&all->assertions);
    octo_json_number(object, "assertions", list->count);
    struct octo_json names = octo_json_open_list(object, "never_held");
    for (uint32_t i = 0; i < list->unheld; i++)
        octo_json_text(&names, NULL, list->names[i]);
    octo_json_close(&names);
}
