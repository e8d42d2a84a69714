/* Makes a scenario from its entries, and checks what no single entry shows. */
#include "sim/scenario/apply.h"
#include "sim/scenario/programs.h"
#include "sim/scenario/keys.h"
#include "sim/scenario/accepted.h"

#include <string.h>
#include <strings.h>

const struct entry *entry_find(const struct entries *entries, const char *section, const char *key)
{
    for (const struct entry *entry = entries->items; entry < entries->items + entries->count;
         entry++) {
        if (strcmp(entry->section, section) == 0 && strcmp(entry->key, key) == 0 &&
            entry->group[0] == '\0')
            return entry;
    }
    return NULL;
}

uint32_t entry_line(const struct entries *entries, const char *key)
{
    const struct entry *const entry = entry_find(entries, "programs", key);

    return entry != NULL ? entry->line : 0;
}

/* Checks the rules that involve several entries. */
static bool whole_ok(const struct entries *entries, const struct octo_scenario *scenario)
{
    const struct octo_sim_tuning *tuning = &scenario->options.tuning;

    if (scenario->options.crash_cycles > 0 && tuning->crash_target != OCTO_SIM_TARGET_DRAWN)
        return entries_refuse(entries, 0,
                              "'crash-cycles' chooses the nodes to crash, so it cannot be combined "
                              "with 'crash-target'");
    if (tuning_has(tuning, OCTO_TUNE_SUCCESSORS) &&
        (!tuning_has(tuning, OCTO_TUNE_VOTERS) || scenario->options.transport))
        return entries_refuse(
            entries, 0, "'successors' needs 'voters', and cannot be combined with 'transport'");
    if (tuning_has(tuning, OCTO_TUNE_SUCCESSORS) &&
        tuning->values[OCTO_TUNE_VOTERS] >= scenario->options.node_count)
        return entries_refuse(entries, 0,
                              "'successors' needs more 'nodes' than 'voters': none joins");
    if (!tuning_ok(tuning))
        return entries_refuse(
            entries, 0,
            "'from' has to come before 'to', and 'election-timeout' must exceed three heartbeats");
    for (uint32_t i = 0; i < OCTO_FAULT_COUNT; i++) {
        if (tuning->required_faults[i] > 0 && tuning->kinds[i] == OCTO_SIM_KIND_OFF)
            return entries_refuse(entries, 0, "'%s' is off and required",
                                  octo_fault_text((enum octo_fault)i));
    }
    return true;
}

static bool apply_steps(const struct entries *entries, struct octo_scenario *scenario)
{
    for (uint32_t i = 0; i < entries->count; i++) {
        const struct entry *entry = &entries->items[i];
        if (strcmp(entry->section, "steps") == 0 && !steps_read(entries, entry, &scenario->options))
            return false;
    }
    return true;
}

static uint64_t entries_digest(const struct entries *entries)
{
    uint64_t digest = 0;

    for (uint32_t i = 0; i < entries->count; i++) {
        const struct entry *entry = &entries->items[i];
        const char *const words[] = {entry->section, entry_name(entry), entry_text(entry)};
        for (size_t word = 0; word < sizeof words / sizeof words[0]; word++)
            digest = octo_hash(words[word], strlen(words[word]), digest);
    }
    return digest;
}

bool entries_apply(const struct entries *entries, struct scenario_origin *origin,
                   struct scenario_entry *own, struct octo_scenario *scenario)
{
    struct apply apply = {.entries = entries, .scenario = scenario};
    char why[OCTO_SCENARIO_ERROR_BYTES];

    *scenario = (struct octo_scenario){.options = octo_sim_options_default(),
                                       .digest = entries_digest(entries)};
    keys_default(&apply, "");
    keys_default(&apply, "ceilings");
    scenario->options.tuning.engine_values[SCENARIO_NUMBER] =
        own != NULL ? scenario_table_size() : 0;
    if (apply_at(&apply, "", "host") && strcasecmp(apply.entry->value, "programs") == 0 &&
        !programs_begin(entries, origin, own, scenario))
        return false;
    const struct programs *const programs = apply.programs = programs_draft(&scenario->options);
    if (programs != NULL)
        keys_default(&apply, "programs");
    if (!keys_fit_early(entries) || !roles_read(apply) || !actions_name(apply) ||
        !defaults_apply(apply))
        return false;
    for (uint32_t i = 0; i < entries->count; i++) {
        apply.entry = &entries->items[i];
        if (!scenario_key_apply(&apply))
            return false;
    }
    if (!partitions_imply(apply) ||
        (programs != NULL && (!roles_fit(entries, scenario) || !actions_read(apply))) ||
        !targets_read(apply) || (programs != NULL && !requests_fit(entries, scenario)) ||
        !apply_steps(entries, scenario) || !whole_ok(entries, scenario))
        return false;
    if (programs != NULL &&
        (!workload_keys_fit(entries, scenario) || !damage_keys_fit(entries, scenario) ||
         (programs->checks_episodes && !check_action_add(entries, &scenario->options)) ||
         !keys_fit_needs(entries, programs) || !defaults_fit(entries, apply.programs)))
        return false;
    if (programs != NULL)
        contradictions_find(entries, &scenario->options);
    return octo_sim_host_narrow(&scenario->options, why) || entries_refuse(entries, 0, "%s", why);
}
