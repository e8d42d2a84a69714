#include "sim/main/report/observations.h"

#include <inttypes.h>

void sim_observations_list(FILE *out, const struct observations *all, enum observation_kind kind,
                           uint64_t runs)
{
    uint32_t count;
    const struct observation *const items = observations_of(all, kind, &count);

    fprintf(out, "%s: ", observation_heading(kind));
    for (uint32_t i = 0; i < count; i++) {
        fprintf(out, "%s%s", i > 0 ? ", " : "", items[i].name);
        if (runs > 0 && (i + 1 == count || items[i + 1].count != items[i].count))
            fprintf(out, " in %" PRIu64 " of %" PRIu64 " runs", items[i].count, runs);
    }
}

void sim_observations_warn(FILE *out, const struct observations *all, uint64_t runs)
{
    for (enum observation_kind kind = OBSERVED_FIRST_WARNING; kind < OBSERVATION_KIND_COUNT;
         kind++) {
        uint32_t count;
        (void)observations_of(all, kind, &count);
        if (count == 0)
            continue;
        fputs("  warning   ", out);
        sim_observations_list(out, all, kind, runs);
        fputc('\n', out);
    }
}

void sim_observations_table(FILE *out, const struct observations *all, enum observation_kind kind,
                            int indent)
{
    uint32_t count;
    const struct observation *const items = observations_of(all, kind, &count);
    const int columns = kind == OBSERVED_PROBE ? 22 : 40;

    if (count > 0)
        fprintf(out, "%*s%s\n", indent, "", observation_heading(kind));
    for (uint32_t i = 0; i < count; i++)
        fprintf(out, "%*s%-*s %14" PRIu64 "\n", indent + 2, "", columns, items[i].name,
                items[i].count);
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

void sim_observations_tables(FILE *out, const struct observations *all, int indent)
{
    for (enum observation_kind kind = OBSERVED_FIRST_TABLE; kind < OBSERVED_FIRST_WARNING; kind++)
        sim_observations_table(out, all, kind, indent);
    sim_assertions_print(out, all, indent);
}

void sim_observations_json(struct octo_json *object, const struct observations *all)
{
    for (enum observation_kind kind = OBSERVED_FIRST_TABLE; kind < OBSERVATION_KIND_COUNT; kind++) {
        uint32_t count;
        const struct observation *const items = observations_of(all, kind, &count);
        struct octo_json map = octo_json_open(object, observation_key(kind));
        for (uint32_t i = 0; i < count; i++)
            octo_json_number(&map, items[i].name, items[i].count);
        octo_json_close(&map);
    }
    const struct assertion_list *const list = assertions_list(&all->assertions);
    octo_json_number(object, "assertions", list->count);
    struct octo_json names = octo_json_open_list(object, "never_held");
    for (uint32_t i = 0; i < list->unheld; i++)
        octo_json_text(&names, NULL, list->names[i]);
    octo_json_close(&names);
}
