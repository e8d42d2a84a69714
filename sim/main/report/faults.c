#include "sim/main/report/faults.h"

#include "sim/main/report/list.h"
#include "sim/view/fault_names.h"

#include <inttypes.h>
#include <string.h>

#define ACTION_PROBE "action-" /* The name of an action that has succeeded follows. */
#define WORDS_MAX    6u

/* ---- Counts ---------------------------------------------------------------------------------- */

/* A result counts each of these kinds of programs as one of the world too. */
static const enum octo_fault counted_as[PROGRAMS_FAULT_COUNT] = {
    [PROGRAMS_CLIENT_CRASH] = OCTO_FAULT_COUNT, /* It has no probe. */
    [PROGRAMS_CLIENT_PAUSE] = OCTO_FAULT_PAUSE,
    [PROGRAMS_CLIENT_PARTITION] = OCTO_FAULT_PARTITION_CLIENTS,
    [PROGRAMS_UPGRADE] = OCTO_FAULT_OPERATOR_RESTART,
    [PROGRAMS_ROLLBACK] = OCTO_FAULT_OPERATOR_RESTART,
    [PROGRAMS_ADDRESS_CHANGE] = OCTO_FAULT_OPERATOR_RESTART,
    [PROGRAMS_CONNECTION_LOST] = OCTO_FAULT_CONNECTION_RESET,
    [PROGRAMS_CONNECTION_CUT] = OCTO_FAULT_CONNECTION_RESET,
    [PROGRAMS_LINK_SLOW] = OCTO_FAULT_MESSAGE_DELAYED,
    [PROGRAMS_CLOCK_STEP] = OCTO_FAULT_CLOCK_OFFSET};

static bool begins_with(const char *name, const char *start)
{
    return strncmp(name, start, strlen(start)) == 0;
}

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

/* Returns OCTO_FAULT_COUNT for a kind that only programs have. */
static enum octo_fault kind_of(const struct fault_name *name)
{
    enum octo_fault kind = 0;

    while (kind < OCTO_FAULT_COUNT && strcmp(octo_fault_text(kind), name->kind) != 0)
        kind++;
    return kind;
}

/* Each fault counts once. Some kinds only say more about a crash or a full disk. */
static uint64_t count_of(const struct sim_faults *faults, const struct fault_name *name)
{
    const enum octo_fault kind = kind_of(name);

    if (kind == OCTO_FAULT_COUNT)
        return probe_sum(faults, name->kind);
    if (kind == OCTO_FAULT_CRASH_IN_RECOVERY || kind == OCTO_FAULT_MAJORITY_CRASH ||
        kind == OCTO_FAULT_CRASH_AT_IO ||
        (kind == OCTO_FAULT_DISK_NO_SPACE && faults->counts[OCTO_FAULT_DISK_FULL] > 0))
        return 0;
    uint64_t count = faults->counts[kind];
    count += kind == OCTO_FAULT_POWER_LOSS ? faults->counts[OCTO_FAULT_CRASH_AT_IO] : 0;
    for (enum programs_fault own = 0; own < PROGRAMS_FAULT_COUNT; own++) {
        if (counted_as[own] == kind)
            count -= octo_min_u64(count, probe_sum(faults, programs_fault_text(own)));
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

/* ---- Sorts ----------------------------------------------------------------------------------- */

/* A kind belongs to the first sort that lists a prefix of its name. The others stand alone. */
static const struct sort {
    const char *one, *many, *prefixes[WORDS_MAX];
} sorts[] = {
    {"crash", "crashes", {"power-loss", "kill", "crash-", "apply-crash"}},
    {"partition", "partitions", {"partition-", "node-"}},
    {"network fault",
     "network faults",
     {"message-", "connection-", "look-up-", "link-", "address-", "intruder"}},
    {"disk fault", "disk faults", {"disk-", "open-failed"}},
    {"clock fault", "clock faults", {"clock-"}},
    {"client fault", "client faults", {"client-"}},
    {"change of members",
     "changes of members",
     {"operator-grow", "operator-shrink", "operator-replace"}},
    {"backup or restore",
     "backups and restores",
     {"operator-backup", "operator-restore", "operator-recover"}},
    {"other admin command",
     "other admin commands",
     {"operator-transfer", "operator-snapshot", "operator-status", "operator-mistake"}},
};
#define SORT_COUNT (sizeof sorts / sizeof sorts[0])

static size_t sort_of(const struct fault_name *name)
{
    for (size_t sort = 0; sort < SORT_COUNT; sort++) {
        for (size_t i = 0; i < WORDS_MAX && sorts[sort].prefixes[i] != NULL; i++) {
            if (begins_with(name->kind, sorts[sort].prefixes[i]))
                return sort;
        }
    }
    return SORT_COUNT;
}

static void count_add(struct sim_list *list, uint64_t count, const char *one, const char *many)
{
    if (count > 0)
        sim_list_add(list, "%" PRIu64 " %s", count, count == 1 ? one : many);
}

void sim_faults_sum_up(FILE *out, const char *label, const struct sim_faults *faults)
{
    struct sim_list list = {.out = out, .label = label};
    uint64_t sums[SORT_COUNT + 1] = {0};

    for (const struct fault_name *name = fault_names; name->kind != NULL; name++)
        sums[sort_of(name)] += count_of(faults, name);
    for (const struct fault_name *name = fault_names; name->kind != NULL; name++) {
        const size_t sort = sort_of(name);
        if (sort == SORT_COUNT)
            count_add(&list, count_of(faults, name), name->one, name->many);
        else
            count_add(&list, sums[sort], sorts[sort].one, sorts[sort].many);
        sums[sort] = 0;
    }
    (void)list_finish(&list, faults, "no faults");
}

/* ---- The faults of a failure ----------------------------------------------------------------- */

static bool is_loss(enum octo_fault kind)
{
    return kind == OCTO_FAULT_DISK_SECTOR_LOST || kind == OCTO_FAULT_DISK_SECTOR_TORN ||
           kind == OCTO_FAULT_DISK_SECTOR_GARBAGE || kind == OCTO_FAULT_DISK_ENTRY_LOST ||
           kind == OCTO_FAULT_DISK_SIZE_WRONG;
}

/* Returns the nodes to name. A fault of the network has two ends, and all clocks differ. */
static uint32_t victims_of(const struct sim_faults *faults, const struct fault_name *name)
{
    const enum octo_fault kind = kind_of(name);

    if (faults->harms == NULL || faults->options->node_count == 1 || kind == OCTO_FAULT_COUNT ||
        begins_with(name->kind, "message-") || begins_with(name->kind, "connection-") ||
        begins_with(name->kind, "partition-") || begins_with(name->kind, "clock-"))
        return 0;
    return faults->harms->nodes[kind] |
           (kind == OCTO_FAULT_POWER_LOSS ? faults->harms->nodes[OCTO_FAULT_CRASH_AT_IO] : 0);
}

static void kind_add(struct sim_list *list, const struct sim_faults *faults,
                     const struct fault_name *name)
{
    const uint64_t count = count_of(faults, name);
    char hosts[160] = "", host[SERVICE_HOST_BYTES];
    size_t used = 0;

    if (count == 0 || (faults->harms != NULL && is_loss(kind_of(name))))
        return;
    if (kind_of(name) == OCTO_FAULT_CLOCK_OFFSET || kind_of(name) == OCTO_FAULT_CLOCK_DRIFT) {
        sim_list_add(list, "%s", name->many); /* They count again at each start of a node. */
        return;
    }
    for (uint32_t rest = victims_of(faults, name); rest != 0 && used < sizeof hosts;
         rest &= rest - 1)
        used += (size_t)snprintf(
            hosts + used, sizeof hosts - used, "%s%s", used == 0 ? " (" : ", ",
            programs_host(programs_of(faults->options), (octo_node_id)__builtin_ctz(rest), host));
    sim_list_add(list, "%" PRIu64 " %s%s%s", count, count == 1 ? name->one : name->many, hosts,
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
        if (faults->counts[fault] == 0 || programs == NULL || !programs->states_edition ||
            programs_claim(options, fault) || !programs_enable(options, fault))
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

    for (const struct fault_name *name = fault_names; name->kind != NULL; name++)
        kind_add(&list, faults, name);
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
