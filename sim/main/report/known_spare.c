/* This tells the engine of programs which failures are known. */
#include "sim/main/report/known.h"

#include "oracle/verdict/verdict.h"
#include "sim/main/run/world_memory.h"
#include "sim/plan/folder.h"
#include "sim/scenario/real_starts.h"

#define TABLE_BYTES (REAL_STARTS_CASES * sizeof *real_starts.unchanged)

static struct search {
    const struct sim_known *known;
    const struct octo_scenario *scenarios;
    uint32_t count;
} search;

static bool is_known(const struct programs *programs, const struct octo_verdict *verdict,
                     const uint64_t *faults)
{
    const struct verdict_finding finding = verdict_finding(verdict);
    struct sim_known_run run = {plan_scenario_name(), faults};

    for (uint32_t i = 0; i < search.count; i++) {
        if (programs_of(&search.scenarios[i].options) == programs)
            run.scenario = search.scenarios[i].name;
    }
    return run.scenario != NULL && (sim_known_lists(search.known, finding.signature, &run) ||
                                    sim_known_lists(search.known, finding.former, NULL));
}

void sim_known_announce(const struct sim_known *known, const struct octo_scenario *scenarios,
                        uint32_t count)
{
    search = (struct search){known, scenarios, count};
    real_starts.is_known = known != NULL ? is_known : NULL;
}

void sim_known_spare(const struct sim_known *known, const struct octo_scenario *scenarios,
                     uint32_t count)
{
    sim_known_announce(known, scenarios, count);
    real_starts.unchanged = known->size > 0 ? sim_shared_map(TABLE_BYTES) : NULL;
}

void sim_known_spare_end(void)
{
    if (real_starts.unchanged != NULL)
        sim_shared_unmap(real_starts.unchanged, TABLE_BYTES);
    real_starts.unchanged = NULL;
    real_starts.is_known = NULL;
}
