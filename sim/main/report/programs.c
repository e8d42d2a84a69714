#include "sim/main/report/programs.h"

#include "sim/main/report/faults.h"
#include "sim/main/report/list.h"
#include "sim/main/report/observations.h"
#include "sim/scenario/programs.h"

#include <inttypes.h>
#include <string.h>

#define NEWS_LINES 2u

/* ---- Observations ---------------------------------------------------------------------------- */

void sim_names_print(FILE *out, const char *label, const struct observations *all,
                     enum observation_kind kind)
{
    struct sim_list list = {.out = out, .label = label, .lines_max = NEWS_LINES};
    uint32_t count;
    const struct observation *const items = observations_of(all, kind, &count);

    for (uint32_t at = 0; at < count; at++) {
        if (kind != OBSERVED_PROBE || !sim_probe_is_fault(items[at].name))
            sim_list_add(&list, "%s (%" PRIu64 ")", items[at].name, items[at].count);
    }
    sim_list_end(&list);
}

void sim_news_print(FILE *out, const struct observations *all)
{
    uint32_t count;
    const struct observation *const items = observations_of(all, OBSERVED_REPLACED_CLIENT, &count);
    uint64_t replaced = 0;

    sim_names_print(out, "probes", all, OBSERVED_PROBE);
    sim_names_print(out, "excused", all, OBSERVED_EXCUSE);
    for (uint32_t at = 0; at < count; at++)
        replaced += items[at].count;
    if (replaced > 0)
        fprintf(out,
                "  replaced  %" PRIu64
                " client%s; with 'client-recovery: on', a client has to recover by itself\n",
                replaced, replaced == 1 ? "" : "s");
    sim_observations_table(out, all, OBSERVED_AVOIDED, 2);
    sim_assertions_print(out, all, 2);
}

/* ---- Advice ---------------------------------------------------------------------------------- */

bool sim_minimize_print(FILE *out, const char *replay, const char *scenario, uint64_t seed)
{
    static const char simulator[] = "octo-sim";
    const char *const flags = strstr(replay, " --scenario ");
    const size_t size = flags != NULL ? (size_t)(flags - replay) : 0, tail = strlen(simulator);

    if (flags == NULL || strstr(replay, " --") != flags)
        return false;
    /* Under any other name, a simulator has the minimizer as a subcommand. */
    const bool usual = size >= tail && strncmp(flags - tail, simulator, tail) == 0 &&
                       (size == tail || *(flags - tail - 1) == '/');
    fprintf(out, "  next      %.*s%s%s -o %s-%" PRIu64 ".plan\n", (int)(usual ? size - tail : size),
            replay, usual ? "octo-min" : " min", flags, scenario, seed);
    return true;
}
