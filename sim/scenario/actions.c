/* This reads the section `actions`, and the keys of `faults` that only programs have. */
#include "sim/scenario/keys.h"

#include <string.h>
#include <strings.h>

/* ---- Requests -------------------------------------------------------------------------------- */

enum fault_kind programs_fault_kind(enum programs_fault fault)
{
#define KIND_OF(name) FAULT_KIND_##name,
    static const enum fault_kind kinds[] = {PROGRAMS_FAULTS(KIND_OF)};

    return fault < PROGRAMS_FAULT_COUNT ? kinds[fault] : FAULT_KIND_LINK_RESET;
}

const char *programs_fault_text(enum programs_fault fault)
{
    octo_assert(fault < PROGRAMS_FAULT_COUNT);
    return fault_rows[programs_fault_kind(fault)].name;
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

    struct programs_request *const faults = programs->cluster.faults;
    faults[PROGRAMS_CLIENT_CRASH] =
        (struct programs_request){.kind = options->tuning.kinds[OCTO_FAULT_CLIENT_CRASH],
                                  .survived = programs_survive(options, OCTO_FAULT_CLIENT_CRASH),
                                  .ppm = options->tuning.rates_ppm[OCTO_FAULT_CLIENT_CRASH]};
    for (enum programs_fault fault = 0; fault < PROGRAMS_UPGRADE; fault++) {
        if (is_wanted(&faults[fault]) && !test_kind_of(programs)->has_clients)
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

bool actions_name(struct apply apply)
{
    if (!apply_at(&apply, "", "actions"))
        return true;
    if (apply.programs == NULL)
        return ENTRY_REFUSE(&apply, "the section 'actions' needs 'host: programs'");
    struct programs_cluster *const cluster = &apply.programs->cluster;
    while (++apply.entry < apply.entries->items + apply.entries->count) {
        const struct entry *const entry = apply.entry;
        if (strcmp(entry->section, "actions") != 0 || entry->group[0] != '\0')
            continue;
        if (entry->is_item)
            return ENTRY_REFUSE(&apply, "'actions' needs lines of 'name: command'");
        if (!name_fits(entry->key, PROGRAMS_NAME_BYTES - 1))
            return ENTRY_REFUSE(&apply,
                                "the name of an action begins with a lowercase letter, and has "
                                "up to %u of those, digits, '-' and '_'; not '%s'",
                                PROGRAMS_NAME_BYTES - 1, entry->key);
        if (cluster->action_count == PROGRAMS_ACTIONS_MAX)
            return ENTRY_REFUSE(&apply, "a scenario has at most %u actions", PROGRAMS_ACTIONS_MAX);
        memcpy(cluster->actions[cluster->action_count++].name, entry->key, strlen(entry->key) + 1);
    }
    return true;
}

static bool effect_set(const struct apply *apply, enum action_effect effect)
{
    struct programs_action *const action = apply->group;
    const bool first = action->effect == ACTION_PLAIN;

    action->effect = effect;
    return first || ENTRY_REFUSE(apply, "an action has only one of 'on', 'before' and 'after'");
}

bool action_target_key_read(const struct apply *apply)
{
    struct programs_action *const action = apply->group;
    const char *const word = apply->entry->value;
    struct programs_computers named;

    if (action->targets != 0)
        return ENTRY_REFUSE(apply,
                            "'on' names the target too, so it cannot be combined with 'target'");
    action->aim = strcasecmp(word, "leader") == 0     ? OCTO_SIM_LEADER
                  : strcasecmp(word, "follower") == 0 ? OCTO_SIM_FOLLOWER
                                                      : 0;
    if (action->aim != 0 && apply->programs->texts[PROGRAMS_LEADER] == NULL)
        return ENTRY_REFUSE(apply, "'%s' needs the key 'leader' in the section 'programs'", word);
    if (action->aim != 0 || strcasecmp(word, "any") == 0)
        named.nodes = (2u << apply->scenario->options.node_count) - 2;
    else if (!computers_read(apply, false, &named))
        return false;
    action->targets = named.nodes;
    return true;
}

bool action_on_key_read(const struct apply *apply)
{
    return action_target_key_read(apply) && effect_set(apply, ACTION_RUNS_THERE);
}

/* The row has the effect of `start`. */
bool action_effect_key_read(const struct apply *apply)
{
    uint64_t stops = 0;

    return key_value_parse(apply, &stops) &&
           effect_set(apply,
                      stops != 0 ? ACTION_STOPS_AFTER : (enum action_effect)apply->key->variant);
}

/* `named` is the entry with the action's name. */
static bool action_read(const struct apply *named, struct programs_action *action)
{
    const struct entry *const end = named->entries->items + named->entries->count;
    struct apply apply = *named;

    keys_default(named, "actions");
    if (!named->entry->is_section)
        return key_row_apply(named, key_row_find("actions", "run"));
    while (++apply.entry < end && apply.entry->group[0] != '\0') {
        if (!key_row_apply(&apply, key_row_find("actions", apply.entry->key)))
            return false;
    }
    if (action->aim != 0 &&
        (action->effect == ACTION_STARTS_BEFORE || action->effect == ACTION_STARTS_AFTER))
        return ENTRY_REFUSE(named, "the action '%s' starts a spare, which is no leader or follower",
                            action->name);
    return action->command != NULL ||
           ENTRY_REFUSE(named, "the action '%s' needs the command 'run'", action->name);
}

/* Moves `at` to the next name of a list, and returns its size, or 0 at the end. */
static size_t name_next(const char **at)
{
    static const char gaps[] = ", \t\n";

    return *at != nullptr ? strcspn(*at += strspn(*at, gaps), gaps) : 0;
}

static bool name_is(const char *name, const char *at, size_t size)
{
    return strlen(name) == size && strncmp(at, name, size) == 0;
}

bool programs_may_fail(const struct programs *programs, const char *name)
{
    const char *at = programs->texts[PROGRAMS_MEANT_TO_FAIL];

    for (size_t size; (size = name_next(&at)) != 0; at += size) {
        if (name_is(name, at, size))
            return true;
    }
    return false;
}

/* A `client` may print any function. */
static bool failures_are_named(struct apply apply)
{
    const struct programs *const programs = apply.programs;
    const char *at = programs->texts[PROGRAMS_MEANT_TO_FAIL];

    for (size_t size; (size = name_next(&at)) != 0; at += size) {
        bool is_known =
            programs->workload != GENERATED_NONE
                ? generated_function_find(programs->workload, at, size) != FUNCTION_COUNT
                : programs->texts[PROGRAMS_CLIENT] != nullptr;
        for (uint32_t i = 0; i < programs->cluster.action_count; i++)
            is_known |= name_is(programs->cluster.actions[i].name, at, size);
        if (!is_known && apply_at(&apply, "programs", "meant-to-fail"))
            return ENTRY_REFUSE(&apply,
                                "'meant-to-fail' has '%.*s', which is no action or function",
                                (int)octo_min_u64(size, 64), at);
    }
    return true;
}

bool actions_read(struct apply apply)
{
    struct programs_action *const first = apply.programs->cluster.actions;
    struct programs_action *const end = first + apply.programs->cluster.action_count;
    uint32_t off = programs_spares(&apply.scenario->options);

    for (struct programs_action *action = first; action < end; action++) {
        apply.group = action;
        if (!apply_at(&apply, "actions", action->name) || !action_read(&apply, action))
            return false;
        if (action->targets == 0)
            action->targets = programs_serving(&apply.scenario->options);
        off |= action->effect == ACTION_STOPS_AFTER ? action->targets : 0;
    }
    for (const struct programs_action *action = first; action < end; action++) {
        if ((action->effect == ACTION_STARTS_BEFORE || action->effect == ACTION_STARTS_AFTER) &&
            (action->targets & off) == 0 && apply_at(&apply, "actions", action->name))
            return ENTRY_REFUSE(&apply,
                                "the action '%s' has no node to start; its target needs 'spares', "
                                "or another action with 'after: stop'",
                                action->name);
    }
    return failures_are_named(apply);
}
