/* A scenario's requirements on all its runs together. The database stores them as one text, a
 * sequence of "NAME LEAST MOST SEEDS". */
#include <inttypes.h>
#include <string.h>

#include "sim/farm/database/counts.h"
#include "sim/farm/database/summary.h"

#define TEXT_BYTES (OCTO_SCENARIO_SUMS_MAX * (OWN_PROBE_BYTES + 64))
static_assert(OWN_PROBE_BYTES == 160, "the format of sscanf has this size");

static void key_of(const char *scenario, char *key, size_t bytes)
{
    (void)snprintf(key, bytes, "sums %s", scenario);
}

bool farm_sums_keep(struct farm_store *store, const struct octo_scenario *scenario)
{
    char key[OCTO_SCENARIO_NAME_BYTES + 8];
    char text[TEXT_BYTES] = "";
    size_t used = 0;

    for (uint32_t i = 0; i < scenario->sum_count; i++) {
        const struct octo_scenario_sum *sum = &scenario->sums[i];
        char name[OWN_PROBE_BYTES];
        (void)snprintf(name, sizeof name, "%s", octo_scenario_sum_text(sum));
        farm_name_swap(name);
        used += (size_t)snprintf(text + used, sizeof text - used, "%s %" PRIu64 " %" PRIu64 " %u ",
                                 name, sum->least, sum->most, sum->seeds);
        octo_assert(used < sizeof text);
    }
    key_of(scenario->name, key, sizeof key);
    return scenario->sum_count == 0 || farm_store_agree(store, key, text);
}

/* Gets the total of a named counter over the runs. Returns false if no counter has that name. */
static bool count_of(const struct farm_summary *summary, const struct farm_counts *counts,
                     const char *name, uint64_t *count)
{
    for (enum farm_kind kind = FARM_FAULTS; kind <= FARM_OWN_PROBES; kind++) {
        for (uint32_t i = 0; i < summary->names[kind].count; i++) {
            if (strcmp(summary->names[kind].name[i], name) != 0)
                continue;
            *count = counts[kind].sums[i];
            return true;
        }
    }
    return false;
}

static void judge(struct farm_summary *summary, struct farm_scenario *scenario,
                  const struct farm_counts *counts, const char *text, struct farm_store *store)
{
    const struct farm_tally *tally = &scenario->tally;
    const uint64_t runs = tally->ok + tally->broken + tally->undecided;
    struct octo_scenario_sum sum = {0};
    char name[OWN_PROBE_BYTES];
    int size = 0;

    for (; sscanf(text, "%159[^ ] %" SCNu64 " %" SCNu64 " %u %n", name, &sum.least, &sum.most,
                  &sum.seeds, &size) == 4;
         text += size) {
        uint64_t count = 0;
        farm_name_swap(name);
        scenario->sums = true;
        scenario->sums_unjudged = scenario->sums_unjudged || runs < sum.seeds;
        if (!count_of(summary, counts, name, &count)) {
            farm_store_damaged(store, "a scenario requires what is not counted");
            return;
        }
        if (scenario->unmet[0] == '\0' &&
            !octo_scenario_sum_holds(&sum, name, count, runs, scenario->unmet))
            summary->search.found[FOUND_UNMET] = true;
    }
}

void farm_sums_judge(struct farm_summary *summary, const struct farm_coverage *coverage,
                     struct farm_store *store)
{
    char key[OCTO_SCENARIO_NAME_BYTES + 8];
    char text[TEXT_BYTES];

    for (uint32_t i = 0; i < summary->scenario_count; i++) {
        struct farm_scenario *scenario = &summary->scenarios[i];
        key_of(scenario->name, key, sizeof key);
        farm_store_says(store, key, text, sizeof text);
        judge(summary, scenario, coverage->of[i], text, store);
    }
}
