/* Which machine is which member, and what the operator writes into the machines' settings. */
#include "sim/octo/server/backups/backups.h"
#include "sim/octo/server/operator/moves.h"
#include "sim/octo/server/operator/operator.h"

#include <stdio.h>

#define ABSENT_FIRST                                                             \
    32u /* Absent members have addresses and keys with numbers from this one on. \
         */
#define ABSENT_COUNT 224u

/* This covers the delays of the machine itself: its event loop and its local sockets. */
#define LOCAL_NS (100 * OCTO_MS)

enum { CHOICE_LISTS_ALL, CHOICE_CONTACT, CHOICE_ALIASES };

/* ---- Sets of machines ------------------------------------------------------------------------ */

const struct octo_members *operator_members(const struct octo_world *world)
{
    struct operator_state *state = operator_of(world);
    const octo_index committed = octo_oracles_committed(operator_oracles(world));

    if (state->members_as_of != committed)
        octo_oracles_membership(operator_oracles(world), committed, &state->members);
    state->members_as_of = committed;
    return &state->members;
}

const struct octo_node *machine_kernel(const struct octo_world *world, octo_node_id machine)
{
    const struct octo_server *server = cluster_server(world, machine);

    return server == NULL ? NULL : octo_server_kernel(server);
}

/* Returns the machines in a set of slots of the committed membership. */
static uint32_t machines_of(const struct octo_world *world, uint32_t slots)
{
    const struct octo_members *members = operator_members(world);
    uint32_t machines = 0;

    for (octo_node_id machine = 1; machine <= world->options.node_count; machine++) {
        if ((octo_members_find(members, replicas_of(world)->ids[machine]) & slots) != 0)
            machines |= 1u << machine;
    }
    return machines;
}

uint32_t machines_members(const struct octo_world *world)
{
    return machines_of(world, UINT32_MAX);
}

uint32_t machines_voters(const struct octo_world *world)
{
    return machines_of(world, operator_members(world)->voters);
}

uint32_t machines_spare(const struct octo_world *world)
{
    uint32_t machines = 0;

    for (octo_node_id machine = 1; machine <= world->options.node_count; machine++)
        machines |= (uint32_t)(replicas_of(world)->ids[machine] == 0) << machine;
    return machines;
}

octo_node_id machines_pick(uint32_t machines, uint64_t bits)
{
    if (machines == 0)
        return 0;
    for (uint64_t skip = octo_range(bits, octo_members_count(machines)); skip > 0; skip--)
        machines &= machines - 1;
    return (octo_node_id)__builtin_ctz(machines);
}

/* The cluster is in the old or the new configuration for a while, so both have to survive. */
bool machines_survive(struct octo_world *world, uint32_t leaving, uint32_t joining, uint32_t down)
{
    const struct operator_state *state = operator_of(world);
    const struct octo_members *members = operator_members(world);
    const uint32_t unreliable =
        world->budget.impaired | state->procedure.held | down |
        (world->permanent.begun && !world->quiet ? ~world->permanent.core : 0);
    const uint32_t staying =
        members->outgoing == 0 ? members->voters : members->voters & members->outgoing;
    const uint32_t reliable = machines_of(world, staying) & ~leaving & ~unreliable;
    const uint32_t possible = machines_of(world, octo_members_voting(members)) | joining |
                              (state->may_vote & machines_members(world));

    return octo_members_count(reliable) > octo_members_count(possible & unreliable) &&
           (reliable & machines_may_lead(world)) != 0;
}

/* ---- Addresses and keys ---------------------------------------------------------------------- */

struct newcomer newcomer_absent(struct octo_world *world)
{
    const uint32_t count = operator_of(world)->absent_count++;
    const uint8_t number = (uint8_t)(ABSENT_FIRST + count % ABSENT_COUNT);

    return (struct newcomer){number, number, .without_client_address = count % 2 == 1};
}

struct newcomer newcomer_of(struct octo_world *world, octo_node_id machine)
{
    const struct machine_settings *settings = cluster_settings(world, machine);

    return (struct newcomer){.address_of = settings->address_of, .key_of = settings->key_of};
}

/* A member's metadata is its key, its peer address, and optionally a space and its client address
 * (docs/internals/formats.md, "Members"). After a move, a zero byte and further fields follow. */
static bool about_has_key(const struct octo_member *member, const struct octo_shim_node *node)
{
    return member->about_size >= OCTO_SHIM_KEY_BYTES &&
           memcmp(member->about, node->public_key, OCTO_SHIM_KEY_BYTES) == 0;
}

static bool about_has_address(const struct octo_member *member, const struct octo_shim_node *node)
{
    const size_t end = OCTO_SHIM_KEY_BYTES + strlen(node->address);

    return member->about_size >= end &&
           memcmp(member->about + OCTO_SHIM_KEY_BYTES, node->address, strlen(node->address)) == 0 &&
           (member->about_size == end || member->about[end] == ' ' || member->about[end] == 0);
}

static bool about_has_client_address(const struct octo_member *member,
                                     const struct octo_shim_node *node)
{
    const size_t end = OCTO_SHIM_KEY_BYTES + strlen(node->address);

    if (node->client_address == NULL)
        return member->about_size == end;
    return member->about_size == end + 1 + strlen(node->client_address) &&
           memcmp(member->about + end + 1, node->client_address, member->about_size - end - 1) == 0;
}

bool member_has_key(struct octo_world *world, const struct octo_member *member,
                    octo_node_id machine)
{
    const struct newcomer own = newcomer_of(world, machine);

    for (uint32_t keys = operator_of(world)->former_keys[machine] | 1u << own.key_of; keys != 0;
         keys &= keys - 1) {
        const struct octo_shim_node node =
            cluster_node(world, 0, own.address_of, (uint8_t)__builtin_ctz(keys));
        if (about_has_key(member, &node))
            return true;
    }
    return false;
}

bool member_is_at(struct octo_world *world, const struct octo_member *member,
                  const struct newcomer *newcomer)
{
    const struct octo_shim_node node =
        cluster_node(world, 0, newcomer->address_of, newcomer->key_of);

    return about_has_address(member, &node);
}

bool member_is(struct octo_world *world, const struct octo_member *member, octo_node_id machine)
{
    const struct newcomer own = newcomer_of(world, machine);

    return member_has_key(world, member, machine) &&
           (member_is_at(world, member, &own) || machine_astray(world, machine) ||
            (machine == machine_moving(world) &&
             member_is_at(world, member, &operator_of(world)->procedure.newcomer)));
}

octo_node_id newcomer_find(struct octo_world *world, const struct newcomer *newcomer,
                           const struct octo_members *members)
{
    struct octo_shim_node node = cluster_node(world, 0, newcomer->address_of, newcomer->key_of);

    if (newcomer->without_client_address)
        node.client_address = NULL;
    for (uint32_t i = 0; i < OCTO_NODES_MAX; i++) {
        const struct octo_member *member = &members->items[i];
        if (member->id != 0 && about_has_key(member, &node) && about_has_address(member, &node) &&
            about_has_client_address(member, &node))
            return member->id;
    }
    return 0;
}

octo_node_id newcomer_conflict(struct octo_world *world, const struct newcomer *newcomer,
                               const struct octo_members *members)
{
    const struct octo_shim_node node =
        cluster_node(world, 0, newcomer->address_of, newcomer->key_of);

    for (uint32_t i = 0; i < OCTO_NODES_MAX; i++) {
        const struct octo_member *member = &members->items[i];
        const octo_node_id machine = octo_oracles_node(operator_oracles(world), member->id);
        /* Before the first change, only the settings describe the founders. */
        const bool settings_lag =
            (machine == machine_moving(world) || machine_astray(world, machine)) &&
            member->about_size != 0;
        const struct newcomer other =
            machine == 0 || settings_lag ? (struct newcomer){0} : newcomer_of(world, machine);
        const bool same_key = about_has_key(member, &node) || other.key_of == newcomer->key_of;
        const bool same_address =
            newcomer->address_of != 0 &&
            (about_has_address(member, &node) || other.address_of == newcomer->address_of);
        if (member->id != 0 && (same_key || same_address))
            return member->id;
    }
    return 0;
}

octo_node_id member_absent(const struct octo_world *world)
{
    const struct octo_members *members = operator_members(world);

    for (uint32_t i = 0; i < OCTO_NODES_MAX; i++) {
        const octo_node_id id = members->items[i].id;
        if (id != 0 && octo_oracles_node(operator_oracles(world), id) == 0)
            return id;
    }
    return 0;
}

/* ---- Settings -------------------------------------------------------------------------------- */

void machine_list(struct octo_world *world, octo_node_id machine, uint32_t others)
{
    struct machine_settings *settings = cluster_settings(world, machine);

    others |= operator_of(world)->rotated & machines_members(world);
    settings->options.node_count = 0;
    for (octo_node_id other = 1; other <= world->options.node_count; other++) {
        if (other != machine && (others >> other & 1) == 0)
            continue;
        const struct newcomer about = newcomer_of(world, other);
        settings->nodes[settings->options.node_count++] =
            cluster_node(world, replicas_of(world)->ids[other], about.address_of, about.key_of);
    }
}

/* Settings take precedence over the log, except with an address that a move has replaced. */
const char *machine_address(struct octo_world *world, octo_node_id machine, octo_node_id other)
{
    const struct machine_settings *settings = cluster_settings(world, machine);
    const struct newcomer about = newcomer_of(world, other);

    for (uint32_t i = 0; i < settings->options.node_count; i++) {
        if (settings->nodes[i].id == replicas_of(world)->ids[other] &&
            !move_obsoletes(world, other, settings->nodes[i].address))
            return settings->nodes[i].address;
    }
    return cluster_node(world, 0, about.address_of, about.key_of).address;
}

/* Makes a machine list the others by name if the log has numeric addresses, and the reverse. The
 * manual allows no alias for a member that has moved too often. */
static void aliases_use(struct octo_world *world, octo_node_id machine)
{
    struct machine_settings *settings = cluster_settings(world, machine);
    struct operator_state *state = operator_of(world);

    state->use_aliases |= 1u << machine;
    for (uint32_t i = 0; i < settings->options.node_count; i++) {
        struct octo_shim_node *node = &settings->nodes[i];
        const octo_node_id other = octo_oracles_node(operator_oracles(world), node->id);
        if (other == machine || (state->wandered >> other & 1) != 0)
            continue;
        (void)snprintf(state->aliases[other], OPERATOR_ALIAS_BYTES, "%s%.10s",
                       node->address[0] == 'n' ? "10.0.0" : "node", strrchr(node->address, '.'));
        node->address = state->aliases[other];
    }
}

bool machine_overdue(const struct octo_world *world, octo_node_id machine, octo_time_ns since,
                     octo_time_ns allowed)
{
    return since != OCTO_NEVER &&
           world->now > deadline_of(world, machine, since, allowed).latest + LOCAL_NS;
}

void machine_stop(struct octo_world *world, octo_node_id machine)
{
    if (!cluster_enabled(world, machine))
        return;
    text_request(world, machine, "operator", "stops the node");
    stop_expect(world, machine, world->now);
    cluster_stop(world, machine);
}

/* The new node gets the release that the leader has. */
void machine_renew(struct octo_world *world, octo_node_id machine)
{
    const struct rollout *rollout = &replicas_of(world)->rollout;

    text_request(world, machine, "operator", "gives the machine an empty disk");
    backups_erase(world, machine);
    replica_replace(world, machine, 0);
    if (rollout->on)
        rollout_install(world, machine, (rollout->running >> replicas_leader(world) & 1) != 0);
}

/* A new node that lists a single member depends on that member to introduce the leader. */
void machine_join(struct octo_world *world, octo_node_id machine, octo_node_id id,
                  const struct newcomer *newcomer, uint64_t bits)
{
    struct machine_settings *settings = cluster_settings(world, machine);
    const uint32_t members = machines_members(world);
    const uint32_t running = members & ~operator_of(world)->procedure.held;
    const octo_node_id contact = machines_pick(running, operator_bits(bits, CHOICE_CONTACT));

    replicas_of(world)->ids[machine] = id;
    octo_oracles_id(operator_oracles(world), machine, id);
    settings->options.node_id = id;
    settings->options.joins = true;
    settings->founders = 0;
    settings->address_of = newcomer->address_of;
    settings->key_of = newcomer->key_of;
    operator_of(world)->former_keys[machine] = 0;
    machine_list(world, machine,
                 operator_bits(bits, CHOICE_LISTS_ALL) % 4 == 0 ? members : 1u << contact);
    if (operator_bits(bits, CHOICE_ALIASES) % 4 == 0)
        aliases_use(world, machine);
    text_request(world, machine, "operator", "initializes node %u to join, and starts it", id);
    cluster_start(world, machine);
}

/* Returns the machines that the settings or the log of a machine name. */
static uint32_t machine_knows(struct octo_world *world, octo_node_id machine)
{
    const struct machine_settings *settings = cluster_settings(world, machine);
    const struct octo_node *kernel = machine_kernel(world, machine);
    const struct octo_oracles *oracles = operator_oracles(world);
    struct octo_members members;
    uint32_t known = 0;

    for (uint32_t i = 0; i < settings->options.node_count; i++) {
        const octo_node_id other = octo_oracles_node(oracles, settings->nodes[i].id);
        if (other != 0 && !move_obsoletes(world, other, settings->nodes[i].address))
            known |= 1u << other;
    }
    if (kernel == NULL)
        return known & ~1u;
    octo_node_members(kernel, &members);
    for (uint32_t i = 0; i < OCTO_NODES_MAX; i++) {
        const octo_node_id other = octo_oracles_node(oracles, members.items[i].id);
        if (other != 0 && member_is(world, &members.items[i], other))
            known |= 1u << other;
    }
    return known & ~1u;
}

bool operator_acquainted(struct octo_world *world, octo_node_id a, octo_node_id b)
{
    if (operator_of(world) != NULL && (machine_moving(world) == a || machine_moving(world) == b))
        return false;
    if (operator_of(world) == NULL || operator_members(world)->index == 0)
        return true;
    if (move_misleads(world, a, b) || move_misleads(world, b, a))
        return false;
    return (machine_knows(world, a) >> b & 1) != 0 && (machine_knows(world, b) >> a & 1) != 0;
}

/* Returns those of the machines that can never reach the cluster: they lack the committed
 * membership, and know no machine that has it or will get it. The result does not depend on the
 * servers' peer tables, which are under test. It is 0 until all of the machines are ready. */
static uint32_t machines_stranded(struct octo_world *world, uint32_t machines)
{
    uint32_t knows[OCTO_SIM_NODES_MAX + 1] = {0};
    uint32_t informed = 0;

    for (octo_node_id machine = 1; machine <= world->options.node_count; machine++) {
        const struct octo_node *kernel = machine_kernel(world, machine);
        struct octo_members own;
        if ((machines >> machine & 1) == 0)
            continue;
        if (kernel == NULL || !octo_node_readable(kernel))
            return 0;
        octo_node_members(kernel, &own);
        if (own.index >= operator_members(world)->index)
            informed |= 1u << machine;
        else
            knows[machine] = machine_knows(world, machine);
    }
    for (uint32_t before = 0; before != informed;) {
        before = informed;
        for (octo_node_id machine = 1; machine <= world->options.node_count; machine++)
            informed |= (uint32_t)((knows[machine] & informed) != 0) << machine;
    }
    return machines & ~informed;
}

bool machines_tidy(struct octo_world *world)
{
    const uint32_t members = machines_members(world);
    const uint32_t wanted = members & ~operator_of(world)->procedure.held;
    uint32_t healthy = 0;
    bool tidy = true;

    for (octo_node_id machine = 1; machine <= world->options.node_count; machine++) {
        const bool enabled = cluster_enabled(world, machine);
        const bool runs = cluster_server(world, machine) != NULL;
        if ((members >> machine & 1) == 0 && enabled)
            machine_stop(world, machine);
        else if ((wanted >> machine & 1) != 0 && !enabled && !runs)
            cluster_start(world, machine);
        tidy = tidy && ((wanted >> machine & 1) != 0 ? enabled : !enabled && !runs);
        healthy |= (uint32_t)((wanted >> machine & 1) != 0 && !host_excused(world, machine))
                   << machine;
    }
    const uint32_t stranded = tidy ? machines_stranded(world, healthy) : 0;
    for (octo_node_id machine = 1; machine <= world->options.node_count; machine++) {
        if ((stranded >> machine & 1) == 0)
            continue;
        text_request(world, machine, "operator", "lists the members in the settings, and restarts");
        machine_list(world, machine, members);
        machine_stop(world, machine);
    }
    return tidy && stranded == 0;
}
