/* What a scenario says without writing it: its name, summary and host, and the kinds of fault that
 * `partition` stands for. */
#include "sim/scenario/expected.h"
#include "sim/scenario/values.h"

#include <stdio.h>
#include <string.h>

/* ---- Keys at the top ------------------------------------------------------------------------- */

bool entry_insert(struct entries *entries, size_t at, struct entry entry)
{
    if (entries->count == ENTRIES_MAX)
        return entries_refuse(entries, 0, "more than %u lines of settings, with its '%s'",
                              ENTRIES_MAX, entry.key);
    memmove(entries->items + at + 1, entries->items + at,
            (entries->count++ - at) * sizeof *entries->items);
    entries->items[at] = entry;
    return true;
}

static bool entry_imply(struct entries *entries, const char *key, const char *value)
{
    struct entry entry = {.line = 0};

    (void)snprintf(entry.key, sizeof entry.key, "%s", key);
    (void)snprintf(entry.value, sizeof entry.value, "%s", value);
    return entry_find(entries, "", key) != NULL || entry_insert(entries, 0, entry);
}

static bool has_programs(const struct entries *entries)
{
    bool has = false;

    for (uint32_t i = 0; i < entries->count; i++)
        has |= strcmp(entries->items[i].section, "programs") == 0 ||
               strcmp(entries->items[i].section, "roles") == 0;
    return has;
}

/* "My_Test.v2.yaml" gives "my-test-v2". */
static void name_derive(const char *file, char name[OCTO_SCENARIO_NAME_BYTES])
{
    const char *const dot = strrchr(file, '.');
    size_t used = 0;

    for (; *file != '\0' && file != dot && used < OCTO_SCENARIO_NAME_BYTES - 1; file++) {
        if (*file >= 'A' && *file <= 'Z')
            name[used++] = (char)(*file - 'A' + 'a');
        else if ((*file >= 'a' && *file <= 'z') || (*file >= '0' && *file <= '9'))
            name[used++] = *file;
        else if (used > 0 && name[used - 1] != '-')
            name[used++] = '-';
    }
    name[used - (used > 0 && name[used - 1] == '-')] = '\0';
}

bool entries_imply(struct entries *entries)
{
    const char *const slash = strrchr(entries->file, '/');
    const char *const file = slash != NULL ? slash + 1 : entries->file;
    char name[OCTO_SCENARIO_NAME_BYTES], summary[OCTO_SCENARIO_SUMMARY_BYTES];

    if (entries->count == 0)
        return entries_refuse(entries, 0, "the scenario is empty");
    name_derive(file, name);
    (void)snprintf(summary, sizeof summary, "%s", file[0] != '\0' ? file : "scenario");
    for (char *at = summary; *at != '\0'; at++) /* The name of a file need not be UTF-8. */
        *at = (char)(*at >= ' ' && *at <= '~' ? *at : '?');
    if (entry_find(entries, "programs", "test") != NULL &&
        (!test_folder_imply(entries) || !entry_imply(entries, "mix", "none") ||
         !entry_imply(entries, "nodes", "1")))
        return false;
    return (!has_programs(entries) || entry_imply(entries, "host", "programs")) &&
           entry_imply(entries, "summary", summary) &&
           entry_imply(entries, "name", name[0] != '\0' ? name : "scenario");
}

/* ---- Partitions ------------------------------------------------------------------------------ */

bool partitions_imply(struct apply apply)
{
    const struct entries *const entries = apply.entries;
    struct octo_sim_options *const options = &apply.scenario->options;
    const uint32_t counts = options->tuning.node_counts;
    const uint32_t fewest = counts != 0 ? (uint32_t)__builtin_ctz(counts) : options->node_count;
    bool on = false, possible = false;

    if (!apply_at(&apply, "faults", PARTITIONS_KEY) ||
        entry_find(entries, "actions", PARTITIONS_KEY) != NULL)
        return true;
    if (!value_switch(&apply, &on))
        return false;
    for (enum octo_fault kind = OCTO_FAULT_PARTITION_SYMMETRIC;
         kind <= OCTO_FAULT_PARTITION_CLIENTS; kind++) {
        if (on && !fault_has_computers(options, fewest, kind))
            continue;
        possible = true;
        if (entry_find(entries, "faults", octo_fault_text(kind)) == NULL)
            options->tuning.kinds[kind] = on ? OCTO_SIM_KIND_ON : OCTO_SIM_KIND_OFF;
    }
    return possible || ENTRY_REFUSE(&apply, "'" PARTITIONS_KEY ": on' needs two nodes, or clients");
}
