/* This reads the section `roles`, and tells which node has which role. */
#include "sim/scenario/values.h"

#include <stdio.h>
#include <string.h>

#define ROLE_NAME_MAX 24u
#define LETTERS       "abcdefghijklmnopqrstuvwxyz"

/* A role can have these texts of its own. */
static const enum programs_text role_texts[] = {PROGRAMS_NODE,       PROGRAMS_SETUP,
                                                PROGRAMS_SETUP_ONCE, PROGRAMS_CHECK_NODE,
                                                PROGRAMS_ROOT,       PROGRAMS_RESTART};
#define ROLE_TEXTS (sizeof role_texts / sizeof role_texts[0])

const char *const count_keys[3] = {"spares", "erase-budget", "stop-budget"};

/* ---- The role of a node ---------------------------------------------------------------------- */

const struct programs_role *programs_role(const struct programs *programs, octo_node_id id)
{
    for (uint32_t i = 0; i < programs->cluster.role_count && id <= OCTO_SIM_NODES_MAX; i++) {
        if ((programs->cluster.roles[i].nodes >> id & 1) != 0)
            return &programs->cluster.roles[i];
    }
    return NULL;
}

const char *programs_text(const struct programs *programs, octo_node_id id, enum programs_text text)
{
    const struct programs_role *const role = programs_role(programs, id);

    return role != NULL && role->texts[text] != NULL ? role->texts[text] : programs->texts[text];
}

bool programs_any(const struct programs *programs, enum programs_text text)
{
    bool any = programs->texts[text] != NULL;

    for (uint32_t i = 0; i < programs->cluster.role_count; i++)
        any |= programs->cluster.roles[i].texts[text] != NULL;
    return any;
}

const char *programs_host(const struct programs *programs, octo_node_id id,
                          char name[PROGRAMS_NAME_BYTES])
{
    const struct programs_role *const role = programs_role(programs, id);
    const uint32_t index = role != NULL ? id + 1 - nodes_nth(role->nodes, 0) : id;

    (void)snprintf(name, PROGRAMS_NAME_BYTES, "%.*s%u", (int)ROLE_NAME_MAX,
                   role != NULL ? role->name : "n", index & 0xff);
    return name;
}

uint32_t programs_peers(const struct octo_sim_options *options, octo_node_id id)
{
    const struct programs_role *const role = programs_role(programs_of(options), id);

    return role != NULL ? role->nodes : (2u << options->node_count) - 2;
}

uint32_t programs_serving(const struct octo_sim_options *options)
{
    const struct programs_cluster *const cluster = &programs_of(options)->cluster;
    uint32_t nodes = 0;

    for (uint32_t i = 0; i < cluster->role_count; i++)
        nodes |= cluster->roles[i].serves ? cluster->roles[i].nodes : 0;
    return nodes != 0 ? nodes : (2u << options->node_count) - 2;
}

/* The spares are the last nodes of their role. */
uint32_t programs_spares(const struct octo_sim_options *options)
{
    uint32_t nodes = 0;

    for (octo_node_id id = 1; id <= options->node_count; id++) {
        if (host_count(programs_peers(options, id) >> id) <= programs_counts(options, id).spares)
            nodes |= 1u << id;
    }
    return nodes;
}

uint32_t programs_spared(const struct octo_sim_options *options)
{
    const struct programs_cluster *const cluster = &programs_of(options)->cluster;
    uint32_t nodes = cluster->faulted != 0 ? ~cluster->faulted : 0;

    for (uint32_t i = 0; i < cluster->role_count; i++)
        nodes |= cluster->roles[i].spared ? cluster->roles[i].nodes : 0;
    return nodes & ((2u << options->node_count) - 2);
}

static uint32_t first_stated(uint32_t own, uint32_t shared, uint32_t usual)
{
    return own != PROGRAMS_UNSTATED ? own : shared != PROGRAMS_UNSTATED ? shared : usual;
}

struct programs_counts programs_counts(const struct octo_sim_options *options, octo_node_id id)
{
    const struct programs *const programs = programs_of(options);
    const struct programs_role *const role = programs_role(programs, id);
    const struct programs_counts *const shared = &programs->cluster.counts;
    const struct programs_counts *const own = role != NULL ? &role->counts : shared;
    const uint32_t count = host_count(programs_peers(options, id));
    const uint32_t minority = count > own->spares ? (count - own->spares - 1) / 2 : 0;

    return (struct programs_counts){
        own->spares, first_stated(own->erase_budget, shared->erase_budget, minority),
        first_stated(own->stop_budget, shared->stop_budget, minority > 1 ? minority : 1)};
}

/* ---- Reading --------------------------------------------------------------------------------- */

bool name_fits(const char *name, size_t most)
{
    const size_t size = strlen(name);

    return size >= 1 && size <= most && strchr(LETTERS, name[0]) != NULL &&
           strspn(name, LETTERS "0123456789-_") == size;
}

bool counts_read(const struct apply *apply, size_t number, struct programs_counts *counts)
{
    uint32_t *const values[] = {&counts->spares, &counts->erase_budget, &counts->stop_budget};

    return value_small_number(apply, UNIT_COUNT, values[number] == &counts->stop_budget,
                              OCTO_SIM_NODES_MAX, values[number]);
}

/* Says whether `name` is `stem`, or could be the name of one of its computers. */
static bool is_numbered(const char *name, const char *stem)
{
    const size_t size = strlen(stem);

    return strncmp(name, stem, size) == 0 && name[size + strspn(name + size, "0123456789")] == '\0';
}

static bool role_add(const struct apply *apply, struct programs_cluster *cluster)
{
    const struct entry *const entry = apply->entry;
    const char *const name = entry->key;

    if (!name_fits(name, ROLE_NAME_MAX) || strchr(name, '_') != NULL)
        return entries_refuse(apply->entries, entry->line,
                              "the name of a role is part of host names, so it begins with a small "
                              "letter, and has up to %u of those, digits and '-'; not '%s'",
                              ROLE_NAME_MAX, name);
    if (is_step_word(name) || is_numbered(name, "n") || is_numbered(name, "c") ||
        is_numbered(name, "a"))
        return entries_refuse(
            apply->entries, entry->line,
            "a role cannot be called '%s', because steps and targets use that name", name);
    for (const struct programs_role *other = cluster->roles;
         other < cluster->roles + cluster->role_count; other++) {
        if (is_numbered(name, other->name) || is_numbered(other->name, name))
            return entries_refuse(apply->entries, entry->line,
                                  "the host names of the roles '%s' and '%s' could be confused",
                                  other->name, name);
    }
    if (!entry->is_section)
        return entries_refuse(apply->entries, entry->line,
                              "the role '%s' wants indented lines with 'count' and 'node'", name);
    if (cluster->role_count == OCTO_SIM_NODES_MAX)
        return entries_refuse(apply->entries, entry->line,
                              "all roles together have at most %u nodes", OCTO_SIM_NODES_MAX);
    struct programs_role *const role = &cluster->roles[cluster->role_count++];
    *role = (struct programs_role){.line = entry->line,
                                   .counts = {0, PROGRAMS_UNSTATED, PROGRAMS_UNSTATED}};
    memcpy(role->name, name, strlen(name) + 1);
    return true;
}

/* The roles take the nodes in the order of the file. */
static bool count_read(const struct apply *apply, struct programs_role *role)
{
    uint32_t *const nodes = &apply->scenario->options.node_count;

    if (!value_small_number(apply, UNIT_COUNT, 1, OCTO_SIM_NODES_MAX, &role->count))
        return false;
    if (*nodes + role->count > OCTO_SIM_NODES_MAX)
        return entries_refuse(apply->entries, apply->entry->line,
                              "all roles together have at most %u nodes, not %u",
                              OCTO_SIM_NODES_MAX, *nodes + role->count);
    role->nodes = ((1u << role->count) - 1) << (*nodes + 1);
    *nodes += role->count;
    return true;
}

static bool role_key_read(const struct apply *apply, struct programs_role *role)
{
    const char *keys[7 + ROLE_TEXTS] = {"count",       "serves",      "faults",
                                        count_keys[0], count_keys[1], count_keys[2]};
    size_t number = 0;
    bool faults = true;

    for (size_t i = 0; i < ROLE_TEXTS; i++)
        keys[6 + i] = programs_key(role_texts[i]);
    while (keys[number] != NULL && strcmp(keys[number], apply->entry->key) != 0)
        number++;
    if (keys[number] == NULL)
        return key_refuse(apply, keys);
    if (number >= 6)
        return programs_text_read(apply, role_texts[number - 6],
                                  &role->texts[role_texts[number - 6]]);
    if (number >= 3)
        return counts_read(apply, number - 3, &role->counts);
    if (number == 0)
        return count_read(apply, role);
    if (!value_switch(apply, number == 1 ? &role->serves : &faults))
        return false;
    role->spared |= !faults;
    return true;
}

bool roles_read(const struct entries *entries, struct octo_scenario *scenario)
{
    const struct entry *const section = entry_find(entries, "", "roles");
    struct programs *const programs = programs_of(&scenario->options);
    struct apply apply = {entries, section, scenario};

    if (section == NULL)
        return true;
    if (programs == NULL)
        return entries_refuse(entries, section->line, "the section 'roles' needs 'host: programs'");
    struct programs_cluster *const cluster = &programs->cluster;
    scenario->options.node_count = 0;
    while (++apply.entry < entries->items + entries->count &&
           strcmp(apply.entry->section, "roles") == 0 && !apply.entry->is_item) {
        if (apply.entry->group[0] == '\0'
                ? !role_add(&apply, cluster)
                : !role_key_read(&apply, &cluster->roles[cluster->role_count - 1]))
            return false;
    }
    for (const struct programs_role *role = cluster->roles;
         role < cluster->roles + cluster->role_count; role++) {
        if (role->count == 0 || role->texts[PROGRAMS_NODE] == NULL)
            return entries_refuse(entries, role->line, "the role '%s' needs %s", role->name,
                                  role->count == 0 ? "a 'count' of nodes" : "the command 'node'");
        if (role->counts.spares > role->count)
            return entries_refuse(entries, role->line,
                                  "the 'count' of the role '%s' includes its 'spares'", role->name);
    }
    return cluster->role_count > 0 ||
           entries_refuse(entries, section->line,
                          "'roles' wants a name for each role, and below it 'count' and 'node'");
}

bool roles_fit(const struct entries *entries, const struct octo_scenario *scenario)
{
    static const char *const replaced[][2] = {
        {"", "nodes"}, {"programs", "node"}, {"programs", "spares"}};
    const struct octo_sim_options *const options = &scenario->options;
    const struct programs *const programs = programs_of(options);
    const struct entry *const roles = entry_find(entries, "", "roles");
    bool serves = false;

    if (programs == NULL)
        return true;
    for (size_t i = 0; roles != NULL && i < sizeof replaced / sizeof replaced[0]; i++) {
        const struct entry *const entry = entry_find(entries, replaced[i][0], replaced[i][1]);
        if (entry != NULL)
            return entries_refuse(entries, entry->line, "with 'roles', each role has its own '%s'",
                                  i == 0 ? "count" : entry->key);
    }
    for (uint32_t i = 0; i < programs->cluster.role_count; i++)
        serves |= programs->cluster.roles[i].serves;
    if (roles != NULL && programs->cluster.role_count > 1 && !serves &&
        programs->workload != GENERATED_NONE)
        return entries_refuse(
            entries, roles->line,
            "a 'workload' needs a role with 'serves: on', which gets its operations");
    const struct entry *const blamed =
        roles != NULL ? roles : entry_find(entries, "programs", "spares");
    return (programs_serving(options) & ~programs_spares(options)) != 0 ||
           entries_refuse(entries, blamed->line, "not all nodes that serve can be 'spares'");
}
