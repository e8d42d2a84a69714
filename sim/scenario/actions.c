/* This reads the section `actions`, and the keys of `faults` that only programs have. */
#include "sim/scenario/values.h"

#include <string.h>
#include <strings.h>

#define TIMEOUT_DEFAULT (30 * OCTO_SECOND)

/* ---- Requests -------------------------------------------------------------------------------- */

const char *programs_fault_text(enum programs_fault fault)
{
#define FAULT_TEXT(name, text) text,
    static const char *const texts[] = {PROGRAMS_FAULTS(FAULT_TEXT)};
#undef FAULT_TEXT

    octo_assert(fault < PROGRAMS_FAULT_COUNT);
    return texts[fault];
}

const char *request_name(const struct programs *programs, size_t number)
{
    if (programs == NULL || number >= PROGRAMS_FAULT_COUNT + programs->cluster.action_count)
        return NULL;
    return number < PROGRAMS_FAULT_COUNT
               ? programs_fault_text((enum programs_fault)number)
               : programs->cluster.actions[number - PROGRAMS_FAULT_COUNT].name;
}

struct programs_request *request_of(struct programs *programs, const char *name, size_t size)
{
    const char *known;

    for (size_t i = 0; (known = request_name(programs, i)) != NULL; i++) {
        if (strlen(known) == size && memcmp(known, name, size) == 0)
            return i < PROGRAMS_FAULT_COUNT
                       ? &programs->cluster.faults[i]
                       : &programs->cluster.actions[i - PROGRAMS_FAULT_COUNT].request;
    }
    return NULL;
}

bool request_read(const struct apply *apply, struct programs_request *request)
{
    uint64_t ppm = 0;
    bool on = false;

    if (!command_switch(apply->entry->value, &on) &&
        (!value_percent(apply->entry->value, &ppm) || ppm > 1000000))
        return value_refuse(apply, COMMAND_SWITCH_WORDS ", or a percentage from 0% to 100%");
    request->kind = on || ppm > 0 ? OCTO_SIM_KIND_ON : OCTO_SIM_KIND_OFF;
    request->ppm = (uint32_t)ppm;
    return true;
}

static bool is_wanted(const struct programs_request *request)
{
    return request->kind == OCTO_SIM_KIND_ON ||
           (request->survived && request->kind != OCTO_SIM_KIND_OFF);
}

static uint32_t request_line(const struct entries *entries, const char *name)
{
    const struct entry *entry = entry_find(entries, "faults", name);

    entry = entry != NULL ? entry : entry_find(entries, "programs", "survives");
    return entry != NULL ? entry->line : 0;
}

bool requests_fit(const struct entries *entries, const struct octo_scenario *scenario)
{
    const struct octo_sim_options *const options = &scenario->options;
    struct programs *const programs = programs_draft(options);
    uint32_t erasable = 0;

    if (programs == NULL)
        return true;
    struct programs_request *const faults = programs->cluster.faults;
    faults[PROGRAMS_CLIENT_CRASH] =
        (struct programs_request){options->tuning.kinds[OCTO_FAULT_CLIENT_CRASH],
                                  programs_survive(options, OCTO_FAULT_CLIENT_CRASH),
                                  options->tuning.rates_ppm[OCTO_FAULT_CLIENT_CRASH]};
    for (enum programs_fault fault = 0; fault < PROGRAMS_UPGRADE; fault++) {
        if (is_wanted(&faults[fault]) && !programs_have_clients(programs))
            return entries_refuse(entries, request_line(entries, programs_fault_text(fault)),
                                  "'%s' needs a 'client' or a 'workload'",
                                  programs_fault_text(fault));
    }
    if (is_wanted(&faults[PROGRAMS_ROLLBACK]) && !is_wanted(&faults[PROGRAMS_UPGRADE]))
        return entries_refuse(entries, request_line(entries, "rollback"),
                              "'rollback' needs 'upgrade' under 'faults' or 'survives'");
    for (octo_node_id id = 1; id <= options->node_count; id++)
        erasable |= (uint32_t)(programs_counts(options, id).erase_budget > 0) << id;
    return !programs_survive(options, OCTO_FAULT_DISK_WIPE) ||
           (erasable & ~programs_spared(options)) != 0 ||
           entries_refuse(entries, request_line(entries, "disk-wipe"),
                          "'disk-wipe' needs a role with three nodes, or an 'erase-budget': by "
                          "default, only a minority may lose its disks");
}

/* ---- Actions --------------------------------------------------------------------------------- */

bool actions_name(const struct entries *entries, struct octo_scenario *scenario)
{
    const struct entry *const section = entry_find(entries, "", "actions");
    struct programs *const programs = programs_draft(&scenario->options);

    if (section != NULL && programs == NULL)
        return entries_refuse(entries, section->line,
                              "the section 'actions' needs 'host: programs'");
    for (const struct entry *entry = entries->items;
         programs != NULL && entry < entries->items + entries->count; entry++) {
        struct programs_cluster *const cluster = &programs->cluster;
        if (strcmp(entry->section, "actions") != 0 || entry->group[0] != '\0')
            continue;
        if (entry->is_item)
            return entries_refuse(entries, entry->line, "'actions' needs lines of 'name: command'");
        if (!name_fits(entry->key, PROGRAMS_NAME_BYTES - 1))
            return entries_refuse(entries, entry->line,
                                  "the name of an action begins with a lowercase letter, and has "
                                  "up to %u of those, digits, '-' and '_'; not '%s'",
                                  PROGRAMS_NAME_BYTES - 1, entry->key);
        if (cluster->action_count == PROGRAMS_ACTIONS_MAX)
            return entries_refuse(entries, entry->line, "a scenario has at most %u actions",
                                  PROGRAMS_ACTIONS_MAX);
        memcpy(cluster->actions[cluster->action_count++].name, entry->key, strlen(entry->key) + 1);
    }
    return true;
}

static bool effect_set(const struct apply *apply, struct programs_action *action,
                       enum action_effect effect)
{
    const bool first = action->effect == ACTION_PLAIN;

    action->effect = effect;
    return first || entries_refuse(apply->entries, apply->entry->line,
                                   "an action has only one of 'on', 'before' and 'after'");
}

static bool target_read(const struct apply *apply, struct programs_action *action)
{
    const char *const word = apply->entry->value;
    struct programs_computers named;

    if (action->targets != 0)
        return entries_refuse(apply->entries, apply->entry->line,
                              "'on' names the target too, so it cannot be combined with 'target'");
    action->aim = strcasecmp(word, "leader") == 0     ? OCTO_SIM_LEADER
                  : strcasecmp(word, "follower") == 0 ? OCTO_SIM_FOLLOWER
                                                      : 0;
    if (action->aim != 0 && programs_of(&apply->scenario->options)->texts[PROGRAMS_LEADER] == NULL)
        return entries_refuse(apply->entries, apply->entry->line,
                              "'%s' needs the key 'leader' in the section 'programs'", word);
    if (action->aim != 0 || strcasecmp(word, "any") == 0)
        named.nodes = (2u << apply->scenario->options.node_count) - 2;
    else if (!computers_read(apply, false, &named))
        return false;
    action->targets = named.nodes;
    return true;
}

const char *const action_keys[] = {"run", "target", "on", "before", "after", "timeout", NULL};

static bool action_key_read(const struct apply *apply, struct programs_action *action)
{
    static const char *const before[] = {"start", NULL}, *const after[] = {"start", "stop", NULL};
    const char *const key = apply->entry->key;
    uint32_t word = 0;

    if (strcmp(key, "run") == 0)
        return programs_text_read(apply, PROGRAMS_CLIENT, &action->command);
    if (strcmp(key, "target") == 0)
        return target_read(apply, action);
    if (strcmp(key, "on") == 0)
        return target_read(apply, action) && effect_set(apply, action, ACTION_RUNS_THERE);
    if (strcmp(key, "before") == 0)
        return value_word(apply, before, "start", &word) &&
               effect_set(apply, action, ACTION_STARTS_BEFORE);
    if (strcmp(key, "after") == 0)
        return value_word(apply, after, "start or stop", &word) &&
               effect_set(apply, action, word == 0 ? ACTION_STARTS_AFTER : ACTION_STOPS_AFTER);
    if (strcmp(key, "timeout") == 0)
        return value_number(apply, UNIT_NS, 100 * OCTO_MS, 600 * OCTO_SECOND, &action->timeout_ns);
    return key_refuse(apply, action_keys);
}

/* `named` is the entry with the action's name. */
static bool action_read(const struct apply *named, struct programs_action *action)
{
    const struct entry *const end = named->entries->items + named->entries->count;
    struct apply apply = *named;

    action->timeout_ns = TIMEOUT_DEFAULT;
    if (!named->entry->is_section)
        return programs_text_read(named, PROGRAMS_CLIENT, &action->command);
    while (++apply.entry < end && apply.entry->group[0] != '\0') {
        if (!action_key_read(&apply, action))
            return false;
    }
    if (action->aim != 0 &&
        (action->effect == ACTION_STARTS_BEFORE || action->effect == ACTION_STARTS_AFTER))
        return entries_refuse(named->entries, named->entry->line,
                              "the action '%s' starts a spare, which is no leader or follower",
                              action->name);
    return action->command != NULL ||
           entries_refuse(named->entries, named->entry->line,
                          "the action '%s' needs the command 'run'", action->name);
}

bool actions_read(const struct entries *entries, struct octo_scenario *scenario)
{
    struct programs *const programs = programs_draft(&scenario->options);

    if (programs == NULL)
        return true;
    struct programs_action *const first = programs->cluster.actions;
    struct programs_action *const end = first + programs->cluster.action_count;
    uint32_t off = programs_spares(&scenario->options);
    for (struct programs_action *action = first; action < end; action++) {
        const struct apply named = {entries, entry_find(entries, "actions", action->name),
                                    scenario};
        if (!action_read(&named, action))
            return false;
        if (action->targets == 0)
            action->targets = programs_serving(&scenario->options);
        off |= action->effect == ACTION_STOPS_AFTER ? action->targets : 0;
    }
    for (const struct programs_action *action = first; action < end; action++) {
        if ((action->effect == ACTION_STARTS_BEFORE || action->effect == ACTION_STARTS_AFTER) &&
            (action->targets & off) == 0)
            return entries_refuse(
                entries, entry_find(entries, "actions", action->name)->line,
                "the action '%s' has no node to start; its target needs 'spares', "
                "or another action with 'after: stop'",
                action->name);
    }
    return true;
}
