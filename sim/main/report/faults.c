#include "sim/main/report/faults.h"

#include "sim/base/fault_kinds.h"
#include "sim/base/texts.h"
#include "sim/main/report/list.h"

#include <inttypes.h>
#include <string.h>

#define ACTION_PROBE "action-" /* The name of an action that has succeeded follows. */
#define ROWS_END     (fault_rows + FAULT_KINDS_COUNTED)

/* ---- Counts ---------------------------------------------------------------------------------- */

static const struct observation *probes_of(const struct sim_faults *faults, uint32_t *count)
{
    *count = 0;
    return faults->seen != NULL ? observations_of(faults->seen, OBSERVED_PROBE, count) : NULL;
}

static uint64_t probe_sum(const struct sim_faults *faults, const char *name)
{
    uint32_t count;
    const struct observation *const probes = probes_of(faults, &count);

    while (count > 0 && strcmp(probes[count - 1].name, name) != 0)
        count--;
    return count > 0 ? probes[count - 1].count : 0;
}

/* Each fault counts once, although a result adds the kinds of programs to those of the world. */
static uint64_t count_of(const struct sim_faults *faults, const struct fault_row *row)
{
    const enum octo_fault kind = row->counter;

    if (row->is_own)
        return probe_sum(faults, row->name);
    if (row->is_detail ||
        (kind == OCTO_FAULT_DISK_NO_SPACE && faults->counts[OCTO_FAULT_DISK_FULL] > 0))
        return 0;
    uint64_t count = faults->counts[kind];
    count += kind == OCTO_FAULT_POWER_LOSS ? faults->counts[OCTO_FAULT_CRASH_AT_IO] : 0;
    for (const struct fault_row *own = fault_rows; own < ROWS_END; own++) {
        if (own->is_own && own->counter == kind)
            count -= octo_min_u64(count, probe_sum(faults, own->name));
    }
    return count;
}

bool sim_probe_is_fault(const char *name)
{
    bool is_fault = begins_with(name, ACTION_PROBE);

    for (enum programs_fault own = 0; own < PROGRAMS_FAULT_COUNT; own++)
        is_fault |= strcmp(name, programs_fault_text(own)) == 0;
    return is_fault;
}

/* Adds the actions of the scenario and the delays of threads, and ends the list. Returns false if
 * that has only `none`. */
static bool list_finish(struct sim_list *list, const struct sim_faults *faults, const char *none)
{
    const uint32_t delays = faults->harms != NULL ? faults->harms->delays : 0;
    uint32_t count;
    const struct observation *const probes = probes_of(faults, &count);

    for (uint32_t i = 0; i < count; i++) {
        if (begins_with(probes[i].name, ACTION_PROBE))
            sim_list_add(list, "%" PRIu64 " run%s of the action '%s'", probes[i].count,
                         probes[i].count == 1 ? "" : "s", probes[i].name + strlen(ACTION_PROBE));
    }
    if (delays > 0)
        sim_list_add(list, "%u %s", delays,
                     delays == 1 ? "delay of a thread" : "delays of threads");
    const bool has_faults = list->lines > 0;
    if (!has_faults)
        sim_list_add(list, "%s", none);
    sim_list_end(list);
    return has_faults;
}

/* ---- Families -------------------------------------------------------------------------------- */

static void count_add(struct sim_list *list, uint64_t count, const char *one, const char *many)
{
    if (count > 0)
        sim_list_add(list, "%" PRIu64 " %s", count, count == 1 ? one : many);
}

void sim_faults_sum_up(FILE *out, const char *label, const struct sim_faults *faults)
{
#define FAMILY_WORDS(id, one, many) [FAULT_FAMILY_##id] = {one, many},
    static const char *const words[][2] = {FAULT_FAMILIES(FAMILY_WORDS)};
    struct sim_list list = {.out = out, .label = label};
    uint64_t sums[FAULT_FAMILY_COUNT] = {0};

    for (const struct fault_row *row = fault_rows; row < ROWS_END; row++)
        sums[row->family] += count_of(faults, row);
    for (const struct fault_row *row = fault_rows; row < ROWS_END; row++) {
        if (row->family == FAULT_FAMILY_NONE)
            count_add(&list, count_of(faults, row), row->one, row->many);
        else
            count_add(&list, sums[row->family], words[row->family][0], words[row->family][1]);
        sums[row->family] = 0;
    }
    (void)list_finish(&list, faults, "no faults");
}

/* ---- The faults of a failure ----------------------------------------------------------------- */

/* Returns the nodes to name. */
static uint32_t victims_of(const struct sim_faults *faults, const struct fault_row *row)
{
    const enum octo_fault kind = row->counter;

    if (faults->harms == NULL || faults->options->node_count == 1 || row->has_no_victim)
        return 0;
    return faults->harms->nodes[kind] |
           (kind == OCTO_FAULT_POWER_LOSS ? faults->harms->nodes[OCTO_FAULT_CRASH_AT_IO] : 0);
}

static void kind_add(struct sim_list *list, const struct sim_faults *faults,
                     const struct fault_row *row)
{
    const uint64_t count = count_of(faults, row);
    char hosts[160] = "", host[SERVICE_HOST_BYTES];
    size_t used = 0;

    if (count == 0 || (faults->harms != NULL && row->is_loss))
        return;
    if (row->is_per_start) {
        sim_list_add(list, "%s", row->many);
        return;
    }
    for (uint32_t rest = victims_of(faults, row); rest != 0 && used < sizeof hosts;
         rest &= rest - 1)
        used += (size_t)snprintf(
            hosts + used, sizeof hosts - used, "%s%s", used == 0 ? " (" : ", ",
            programs_host(programs_of(faults->options), (octo_node_id)__builtin_ctz(rest), host));
    sim_list_add(list, "%" PRIu64 " %s%s%s", count, count == 1 ? row->one : row->many, hosts,
                 used > 0 ? ")" : "");
}

static void remedy_print(FILE *out, const char *key, const char *what)
{
    fprintf(out, "%*sif the system need not survive %s, write '%s: off' under 'programs'\n",
            SIM_LIST_INDENT, "", what, key);
}

static void remedies_print(FILE *out, const struct sim_faults *faults)
{
    const struct octo_sim_options *const options = faults->options;
    const struct programs *const programs = options != NULL ? programs_of(options) : NULL;
    bool losses = false, errors = false;

    for (enum octo_fault fault = 0; fault < OCTO_FAULT_COUNT; fault++) {
        if (faults->counts[fault] == 0 || programs == NULL || programs_claim(options, fault) ||
            !programs_enable(options, fault))
            continue;
        losses |= programs->power_losses &&
                  (fault == OCTO_FAULT_POWER_LOSS || fault == OCTO_FAULT_CRASH_AT_IO);
        errors |= programs->disk_errors && programs_kind_is_error(fault);
    }
    if (losses)
        remedy_print(out, "power-losses", "power losses");
    if (errors)
        remedy_print(out, "disk-errors", "disk errors");
    if (probe_sum(faults, programs_fault_text(PROGRAMS_CLOCK_STEP)) > 0)
        fprintf(out, "%*sa wall clock jumped; if the system need not survive that, %s\n",
                SIM_LIST_INDENT, "",
                programs != NULL &&
                        programs->cluster.faults[PROGRAMS_CLOCK_STEP].kind == OCTO_SIM_KIND_DRAWN &&
                        programs->cluster.faults[PROGRAMS_CLOCK_STEP].survived
                    ? "remove 'clock-step' from 'survives'"
                    : "write 'clock-step: off' under 'faults'");
}

void sim_faults_print(FILE *out, const char *label, const struct sim_faults *faults)
{
    struct sim_list list = {.out = out, .label = label};
    const char *line = faults->harms != NULL ? faults->harms->lines : "";
    const size_t first = strcspn(line, "\n");
    char none[128];

    for (const struct fault_row *row = fault_rows; row < ROWS_END; row++)
        kind_add(&list, faults, row);
    (void)snprintf(none, sizeof none, "none%s%.*s", first > 0 ? ", but " : "", (int)first, line);
    if (!list_finish(&list, faults, none))
        line += first + (line[first] != '\0');
    while (*line != '\0') {
        const size_t size = strcspn(line, "\n");
        fprintf(out, "%*s%.*s\n", SIM_LIST_INDENT, "", (int)size, line);
        line += size + (line[size] != '\0');
    }
    remedies_print(out, faults);
}
