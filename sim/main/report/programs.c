#include "sim/main/report/programs.h"

#include "sim/main/report/list.h"
#include "sim/main/report/observations.h"
#include "sim/scenario/programs.h"

#include <inttypes.h>
#include <string.h>

#define NEWS_LINES 2u

/* ---- The faults of a failure ----------------------------------------------------------------- */

/* The kinds that only programs have are counted as probes. */
static void own_kinds_add(struct sim_list *list, const struct observations *seen)
{
    uint32_t count;
    const struct observation *const probes = observations_of(seen, OBSERVED_PROBE, &count);

    for (uint32_t i = 0; i < count; i++) {
        for (enum programs_fault fault = 0; fault < PROGRAMS_FAULT_COUNT; fault++) {
            if (strcmp(probes[i].name, programs_fault_text(fault)) == 0)
                sim_list_add(list, "%s", probes[i].name);
        }
    }
}

static bool has_probe(const struct observations *seen, const char *name)
{
    uint32_t count;
    const struct observation *const probes = observations_of(seen, OBSERVED_PROBE, &count);

    while (count > 0 && strcmp(probes[count - 1].name, name) != 0)
        count--;
    return count > 0;
}

static void remedy_print(FILE *out, const char *key, const char *what)
{
    fprintf(out, "%*sif the system need not survive %s, write '%s: off' under 'programs'\n",
            SIM_LIST_INDENT, "", what, key);
}

void sim_kinds_print(FILE *out, const char *label, const struct octo_sim_options *options,
                     const uint64_t *faults, const struct observations *seen)
{
    const struct programs *const programs = options != NULL ? programs_of(options) : NULL;
    struct sim_list list = {.out = out, .label = label};
    bool losses = false, errors = false;

    for (enum octo_fault fault = 0; fault < OCTO_FAULT_COUNT; fault++) {
        if (faults[fault] == 0)
            continue;
        sim_list_add(&list, "%s", octo_fault_text(fault));
        if (programs == NULL || !programs->states_edition || programs_claim(options, fault) ||
            !programs_enable(options, fault))
            continue;
        losses |= programs->power_losses &&
                  (fault == OCTO_FAULT_POWER_LOSS || fault == OCTO_FAULT_CRASH_AT_IO);
        errors |= programs->disk_errors && programs_kind_is_error(fault);
    }
    own_kinds_add(&list, seen);
    if (list.lines == 0)
        sim_list_add(&list, "none");
    sim_list_end(&list);
    if (losses)
        remedy_print(out, "power-losses", "power losses");
    if (errors)
        remedy_print(out, "disk-errors", "disk errors");
    if (has_probe(seen, programs_fault_text(PROGRAMS_CLOCK_STEP)))
        fprintf(out, "%*sa wall clock jumped; if the system need not survive that, %s\n",
                SIM_LIST_INDENT, "",
                programs != NULL &&
                        programs->cluster.faults[PROGRAMS_CLOCK_STEP].kind == OCTO_SIM_KIND_DRAWN &&
                        programs->cluster.faults[PROGRAMS_CLOCK_STEP].survived
                    ? "remove 'clock-step' from 'survives'"
                    : "write 'clock-step: off' under 'faults'");
}

/* ---- Observations ---------------------------------------------------------------------------- */

void sim_news_print(FILE *out, const struct observations *all)
{
    static const struct {
        enum observation_kind kind;
        const char *label;
    } lists[] = {
        {OBSERVED_PROBE, "probes"}, {OBSERVED_EXCUSE, "excused"}, {OBSERVED_REFUSAL, "refused"}};
    const struct observation *items;
    uint32_t count;
    uint64_t replaced = 0;

    for (size_t i = 0; i < sizeof lists / sizeof lists[0]; i++) {
        struct sim_list list = {.out = out, .label = lists[i].label, .lines_max = NEWS_LINES};
        items = observations_of(all, lists[i].kind, &count);
        for (uint32_t at = 0; at < count; at++)
            sim_list_add(&list, "%s (%" PRIu64 ")", items[at].name, items[at].count);
        sim_list_end(&list);
    }
    items = observations_of(all, OBSERVED_REPLACED_CLIENT, &count);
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

bool sim_edition_print(FILE *out, const struct octo_sim_options *options)
{
    if (programs_of(options) == NULL || programs_of(options)->states_edition ||
        options_kind(options)->has_stalls)
        return false;
    fputs("  edition   none is stated; 'edition: 2' adds power losses, disk errors and network "
          "faults\n",
          out);
    return true;
}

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
