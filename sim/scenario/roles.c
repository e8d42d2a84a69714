/* This reads the section `roles`, and tells which node has which role. */
#include "sim/scenario/keys.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#define LETTERS "abcdefghijklmnopqrstuvwxyz"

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
                          char name[SERVICE_HOST_BYTES])
{
    const struct programs_role *const role = programs_role(programs, id);
    const uint32_t index = role != NULL ? id + 1 - nodes_nth(role->nodes, 0) : id;

    if (role != NULL && role->service.hostname != NULL)
        (void)snprintf(name, SERVICE_HOST_BYTES, "%s", role->service.hostname);
    else
        (void)snprintf(name, SERVICE_HOST_BYTES, "%.*s%u", (int)ROLE_NAME_MAX,
                       role != NULL ? role->name : "n", index & 0xff);
    return name;
}

static bool names_match(const char *name, const char *other)
{
    return name != NULL && other != NULL && strcasecmp(name, other) == 0;
}

uint32_t programs_named(const struct programs *programs, const char *name)
{
    uint32_t hosts = 0, group = 0;

    for (uint32_t i = 0; i < programs->cluster.role_count; i++) {
        const struct programs_role *const role = &programs->cluster.roles[i];
        if (names_match(name, role->name) || names_match(name, role->service.hostname))
            return role->nodes;
        for (char **alias = role->service.aliases; alias != NULL && *alias != NULL; alias++)
            hosts |= names_match(name, *alias) ? role->nodes : 0;
        group |= names_match(name, role->service.fault_group) ? role->nodes : 0;
    }
    return hosts != 0 ? hosts : group;
}

static uint32_t role_nodes(const struct octo_sim_options *options, octo_node_id id)
{
    const struct programs_role *const role = programs_role(programs_of(options), id);

    return role != NULL ? role->nodes : (2u << options->node_count) - 2;
}

uint32_t programs_peers(const struct octo_sim_options *options, octo_node_id id)
{
    const struct programs_cluster *const cluster = &programs_of(options)->cluster;
    const char *const group = programs_service(programs_of(options), id)->fault_group;
    uint32_t nodes = role_nodes(options, id);

    for (uint32_t i = 0; i < cluster->role_count; i++)
        nodes |=
            names_match(group, cluster->roles[i].service.fault_group) ? cluster->roles[i].nodes : 0;
    return nodes;
}

uint32_t programs_serving(const struct octo_sim_options *options)
{
    const struct programs_cluster *const cluster = &programs_of(options)->cluster;
    const uint32_t all = (2u << options->node_count) - 2;
    uint32_t nodes = 0, jobs = 0;

    for (uint32_t i = 0; i < cluster->role_count; i++) {
        nodes |= cluster->roles[i].serves ? cluster->roles[i].nodes : 0;
        jobs |= cluster->roles[i].service.job ? cluster->roles[i].nodes : 0;
    }
    return nodes != 0 ? nodes : jobs != all ? all & ~jobs : all;
}

/* The spares are the last nodes of their role. */
uint32_t programs_spares(const struct octo_sim_options *options)
{
    uint32_t nodes = 0;

    for (octo_node_id id = 1; id <= options->node_count; id++) {
        if (host_count(role_nodes(options, id) >> id) <= programs_counts(options, id).spares)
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

/* Says whether `name` is `stem`, or could be the name of one of its computers. */
static bool is_numbered(const char *name, const char *stem)
{
    const size_t size = strlen(stem);

    return strncmp(name, stem, size) == 0 && name[size + strspn(name + size, "0123456789")] == '\0';
}

bool role_name_is_reserved(const char *name)
{
    return is_step_word(name) || is_numbered(name, "n") || is_numbered(name, "c") ||
           is_numbered(name, "a");
}

/* The new role becomes apply->group. */
static bool role_add(struct apply *apply, struct programs_cluster *cluster)
{
    const struct entry *const entry = apply->entry;
    const char *const name = entry->key;

    if (!name_fits(name, ROLE_NAME_MAX) || strchr(name, '_') != NULL)
        return ENTRY_REFUSE(
            apply,
            "the name of a role is part of host names, so it begins with a lowercase letter, and "
            "has up to %u of those, digits and '-'; not '%s'",
            ROLE_NAME_MAX, name);
    if (role_name_is_reserved(name))
        return ENTRY_REFUSE(
            apply, "a role cannot be called '%s', because steps and targets use that name", name);
    if (!entry->is_section)
        return ENTRY_REFUSE(apply, "the role '%s' needs indented lines with 'count' and 'node'",
                            name);
    if (cluster->role_count == OCTO_SIM_NODES_MAX)
        return ENTRY_REFUSE(apply, "all roles together have at most %u nodes", OCTO_SIM_NODES_MAX);
    struct programs_role *const role = &cluster->roles[cluster->role_count++];
    *role = (struct programs_role){.line = entry->line};
    apply->group = role;
    keys_default(apply, "roles");
    memcpy(role->name, name, strlen(name) + 1);
    return true;
}

static bool nodes_add(const struct apply *apply, uint32_t line, uint32_t count)
{
    const uint32_t total = apply->scenario->options.node_count += count;

    return total <= OCTO_SIM_NODES_MAX ||
           entries_refuse(apply->entries, line, "all roles together have at most %u nodes, not %u",
                          OCTO_SIM_NODES_MAX, total);
}

bool role_count_key_read(const struct apply *apply)
{
    return key_value_read(apply) && nodes_add(apply, apply->entry->line, *(uint32_t *)apply->to);
}

bool role_faults_key_read(const struct apply *apply)
{
    bool on = true;
    const bool valid = value_switch(apply, &on);

    *(bool *)apply->to = !on;
    return valid;
}

static bool role_key_read(const struct apply *apply, struct service *service)
{
    const struct key *const key = key_row_find("roles", apply->entry->key);

    service->stated |= key != NULL && key->makes != MAKES_NOTHING;
    service->container |= key != NULL && key->makes == MAKES_CONTAINER;
    return key_row_apply(apply, key);
}

/* Returns what is wrong with a role as a whole, or NULL. */
static const char *role_flaw(const struct programs_role *role)
{
    const struct service *const service = &role->service;
    const char *const restart = role->texts[PROGRAMS_RESTART];
    const bool has_words = (service->entrypoint != NULL && service->entrypoint[0] != NULL) ||
                           (service->command != NULL && service->command[0] != NULL);

    if (role->count == 0)
        return "needs a 'count' of nodes";
    if (role->texts[PROGRAMS_NODE] == NULL && !has_words && service->image == NULL)
        return "needs the command 'node', a 'command' or an 'image'";
    if (role->texts[PROGRAMS_NODE] != NULL && has_words)
        return "has 'node', which cannot be combined with 'command' and 'entrypoint'";
    if (service->image != NULL && role->texts[PROGRAMS_ROOT] != NULL)
        return "has an 'image', which cannot be combined with 'root'";
    if (service->upgrade_image != NULL && service->image == NULL)
        return "needs an 'image' for its 'upgrade-image'";
    if (service->hostname != NULL && role->count > 1)
        return "has several nodes, which cannot share a 'hostname'; use 'aliases'";
    if (service->job && (role->serves || names_match(restart, "always")))
        return "is a job, which cannot be combined with 'serves' and 'restart: always'";
    return NULL;
}

/* Says whether a name of `role` could be that of a node of `other`. */
static bool is_confusable(const struct programs_role *role, const struct programs_role *other)
{
    const char *const host = role->service.hostname;

    if (other->service.hostname != NULL)
        return names_match(host, other->service.hostname);
    return is_numbered(role->name, other->name) || (host != NULL && is_numbered(host, other->name));
}

/* The roles take the nodes in the order of the file. */
static bool roles_finish(const struct apply *apply, struct programs_cluster *cluster)
{
    for (uint32_t i = 0, first = 1; i < cluster->role_count; first += cluster->roles[i++].count) {
        struct programs_role *const role = &cluster->roles[i];
        for (const struct programs_role *other = cluster->roles; other < role; other++) {
            if (is_confusable(role, other) || is_confusable(other, role))
                return entries_refuse(apply->entries, role->line,
                                      "the host names of the roles '%s' and '%s' could be confused",
                                      other->name, role->name);
        }
        if (role->count == 0 && role->service.stated &&
            !nodes_add(apply, role->line, ++role->count))
            return false;
        const char *const flaw = role_flaw(role);
        if (flaw != NULL)
            return entries_refuse(apply->entries, role->line, "the role '%s' %s", role->name, flaw);
        if (role->counts.spares > role->count)
            return entries_refuse(apply->entries, role->line,
                                  "the 'count' of the role '%s' includes its 'spares'", role->name);
        role->nodes = ((1u << role->count) - 1) << first;
        role->spared |= role->service.job; /* It ends before the faults begin. */
    }
    return services_link(apply->entries, cluster);
}

bool roles_read(struct apply apply)
{
    const struct entries *const entries = apply.entries;

    if (!apply_at(&apply, "", "roles"))
        return true;
    if (apply.programs == NULL)
        return ENTRY_REFUSE(&apply, "the section 'roles' needs 'host: programs'");
    struct programs_cluster *const cluster = &apply.programs->cluster;
    const struct entry *const section = apply.entry;
    apply.scenario->options.node_count = 0;
    while (++apply.entry < entries->items + entries->count &&
           strcmp(apply.entry->section, "roles") == 0 && !apply.entry->is_item) {
        if (apply.entry->group[0] == '\0'
                ? !role_add(&apply, cluster)
                : !role_key_read(&apply, &cluster->roles[cluster->role_count - 1].service))
            return false;
    }
    if (!roles_finish(&apply, cluster))
        return false;
    return cluster->role_count > 0 ||
           entries_refuse(entries, section->line,
                          "'roles' needs a name for each role, and below it 'count' and 'node'");
}

bool roles_fit(const struct entries *entries, const struct octo_scenario *scenario)
{
    static const char *const replaced[][2] = {
        {"", "nodes"}, {"programs", "node"}, {"programs", "spares"}};
    const struct octo_sim_options *const options = &scenario->options;
    const struct programs *const programs = programs_of(options);
    const struct entry *const roles = entry_find(entries, "", "roles");
    bool serves = false;

    for (size_t i = 0; roles != NULL && i < sizeof replaced / sizeof replaced[0]; i++) {
        const struct entry *const entry = entry_find(entries, replaced[i][0], replaced[i][1]);
        if (entry != NULL)
            return entries_refuse(entries, entry->line, "with 'roles', each role has its own '%s'",
                                  i == 0 ? "count" : entry->key);
    }
    for (uint32_t i = 0; i < programs->cluster.role_count; i++)
        serves |= programs->cluster.roles[i].serves;
    const uint32_t serving = programs_serving(options);
    if (roles != NULL && !serves && test_kind_of(programs)->generates_operations &&
        (serving & ~programs_peers(options, nodes_nth(serving, 0))) != 0)
        return entries_refuse(
            entries, roles->line,
            "a 'workload' needs a role with 'serves: on', which gets its operations");
    const struct entry *const blamed =
        roles != NULL ? roles : entry_find(entries, "programs", "spares");
    return (serving & ~programs_spares(options)) != 0 ||
           entries_refuse(entries, blamed->line, "not all nodes that serve can be 'spares'");
}
