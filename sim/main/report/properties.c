#include "sim/main/report/properties.h"

#include <inttypes.h>

/* A violation is a case, even if its check did not get to count it. */
void sim_properties_add(struct sim_properties *all, const struct case_counts *counts,
                        enum octo_property broken)
{
    for (enum octo_property i = 1; i < OCTO_PROPERTY_COUNT && counts->properties != 0; i++) {
        all->of[i].listed |= (counts->properties >> i & 1) != 0 || i == broken;
        all->of[i].cases += octo_max_u64(counts->of_property[i], i == broken);
        all->of[i].broken_runs += i == broken;
    }
}

bool sim_properties_any(const struct sim_properties *all)
{
    bool any = false;

    for (enum octo_property i = 1; i < OCTO_PROPERTY_COUNT; i++)
        any |= all->of[i].listed;
    return any;
}

const char *sim_property_status(const struct sim_property *property)
{
    if (property->broken_runs > 0)
        return "broken";
    return property->cases > 0 ? "held" : "not judged";
}

void sim_properties_print(FILE *out, const struct sim_properties *all, int indent)
{
    if (sim_properties_any(all))
        fprintf(out, "%*s%-24s %14s\n", indent, "", "properties", "cases");
    for (enum octo_property i = 1; i < OCTO_PROPERTY_COUNT; i++) {
        const struct sim_property *const property = &all->of[i];
        if (!property->listed)
            continue;
        fprintf(out, "%*s  %-22s %14" PRIu64 "  %s", indent, "", octo_property_text(i),
                property->cases, sim_property_status(property));
        if (property->broken_runs > 1)
            fprintf(out, " in %" PRIu64 " runs", property->broken_runs);
        fputc('\n', out);
    }
}

void sim_properties_json(struct octo_json *object, const struct sim_properties *all)
{
    if (!sim_properties_any(all))
        return;
    struct octo_json map = octo_json_open(object, "properties");
    for (enum octo_property i = 1; i < OCTO_PROPERTY_COUNT; i++) {
        if (!all->of[i].listed)
            continue;
        struct octo_json member = octo_json_open(&map, octo_property_text(i));
        octo_json_text(&member, "status", sim_property_status(&all->of[i]));
        octo_json_number(&member, "cases", all->of[i].cases);
        octo_json_number(&member, "broken_runs", all->of[i].broken_runs);
        octo_json_close(&member);
    }
    octo_json_close(&map);
}
