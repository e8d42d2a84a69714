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
    for (enum observation_kind kind = OBSERVED_PROBE + 1; kind < OBSERVATION_KIND_COUNT; kind++) {
        uint32_t count;
        (void)observations_of(all, kind, &count);
        if (count == 0)
            continue;
        fputs("  warning   ", out);
        sim_observations_list(out, all, kind, runs);
        fputc('\n', out);
    }
}

void sim_observations_probes(FILE *out, const struct observations *all, int indent)
{
    uint32_t count;
    const struct observation *const items = observations_of(all, OBSERVED_PROBE, &count);

    if (count > 0)
        fprintf(out, "%*s%s\n", indent, "", observation_heading(OBSERVED_PROBE));
    for (uint32_t i = 0; i < count; i++)
        fprintf(out, "%*s%-22s %14" PRIu64 "\n", indent + 2, "", items[i].name, items[i].count);
}

void sim_observations_json(struct octo_json *object, const struct observations *all)
{
    for (enum observation_kind kind = 0; kind < OBSERVATION_KIND_COUNT; kind++) {
        uint32_t count;
        const struct observation *const items = observations_of(all, kind, &count);
        struct octo_json map = octo_json_open(object, observation_key(kind));
        for (uint32_t i = 0; i < count; i++)
            octo_json_number(&map, items[i].name, items[i].count);
        octo_json_close(&map);
    }
}
