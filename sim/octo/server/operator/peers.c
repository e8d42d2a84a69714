/* A server's peer table agrees with its kernel's membership (server/peers/table.h).
 *
 * A wrong table often does no harm until the next failover, or until the process restarts and
 * builds a new one. So it is judged whenever the server announces a change. It is also judged in
 * each window, because the server may have missed a change.
 */
#include "sim/octo/server/operator/state.h"
#include "sim/octo/server/state.h"

/* The membership that a restore begins with has no addresses. Only the settings describe its nodes.
 */
static bool described(const struct octo_world *world, octo_node_id machine,
                      const struct octo_member *member)
{
    const struct machine_settings *settings = &machine_of(world, machine)->process.settings;

    for (uint32_t i = 0; i < settings->options.node_count; i++) {
        if (settings->nodes[i].id == member->id)
            return true;
    }
    return member->about_size != 0;
}

/* The entry that has added the node's newest learner may have been truncated elsewhere, and its ID
 * given to another host. */
static bool id_reassigned(const struct octo_members *own, const struct octo_members *committed,
                          uint32_t slot)
{
    struct octo_shim_node here, there;
    char text[OCTO_SHIM_ADDRESSES_MAX + 1];

    return own->items[slot - 1].id == own->id_last &&
           (octo_members_voting(own) & octo_members_bit(slot)) == 0 &&
           octo_about_decode(&own->items[slot - 1], &here, text) &&
           octo_about_decode(&committed->items[slot - 1], &there, text) &&
           memcmp(here.public_key, there.public_key, OCTO_SHIM_KEY_BYTES) != 0;
}

/* Returns a member that the table lacks, although the node's own log or settings describe it and
 * the cluster has committed that. A leader that has removed itself is needed until it has handed
 * over. */
static octo_node_id peer_missing(const struct octo_world *world, octo_node_id machine,
                                 const struct octo_members *own, octo_node_id leader)
{
    const struct octo_server *server = cluster_server(world, machine);
    const struct octo_members *committed = operator_members(world);

    for (uint32_t slot = 1; slot <= OCTO_NODES_MAX; slot++) {
        const octo_node_id id = own->items[slot - 1].id;
        if (id != 0 && id == committed->items[slot - 1].id &&
            octo_server_peer(server, slot) != id && !id_reassigned(own, committed, slot) &&
            described(world, machine, &own->items[slot - 1]) &&
            slot != octo_slot(replicas_of(world)->ids[machine]))
            return id;
    }
    const bool leads = leader != 0 && leader == replicas_of(world)->ids[replicas_leader(world)];
    return leads && octo_server_peer(server, octo_slot(leader)) != leader ? leader : 0;
}

/* Returns a peer that the node knows to be removed, or that only a truncated entry has added. The
 * peers in the slots `spared` may stay. */
static octo_node_id peer_surplus(const struct octo_world *world, octo_node_id machine,
                                 const struct octo_members *own, octo_node_id leader,
                                 uint32_t spared)
{
    const octo_node_id id_last = operator_members(world)->id_last;

    for (uint32_t slot = 1; slot <= OCTO_NODES_MAX; slot++) {
        const octo_node_id id = octo_server_peer(cluster_server(world, machine), slot);
        if (id == 0 || id == leader || (spared >> slot & 1) != 0 ||
            id == replicas_of(world)->ids[machine])
            continue;
        if (octo_node_removed(machine_kernel(world, machine), id) ||
            (id > own->id_last && id > id_last))
            return id;
    }
    return 0;
}

/* Returns the node about which the table is wrong, or 0. */
static octo_node_id peer_wrong(const struct octo_world *world, octo_node_id machine,
                               uint32_t spared, bool *missing)
{
    const struct octo_node *kernel = machine_kernel(world, machine);
    struct octo_node_view view;
    struct octo_members own;

    if (kernel == NULL || !octo_node_readable(kernel) || cluster_stopping(world, machine))
        return 0;
    octo_node_look(kernel, &view);
    octo_node_members(kernel, &own);
    const octo_node_id id = peer_missing(world, machine, &own, view.leader);
    *missing = id != 0;
    return id != 0 ? id : peer_surplus(world, machine, &own, view.leader, spared);
}

static void table_judge(struct octo_world *world, octo_node_id machine, uint32_t spared)
{
    bool missing;
    const octo_node_id id = peer_wrong(world, machine, spared, &missing);

    if (id == 0)
        return;
    world_break(world, OCTO_PROPERTY_ADMINISTRATION,
                missing ? "the peer table of " SAY_NODE " lacks node %u, which its kernel talks to"
                        : "the peer table of " SAY_NODE " has node %u, which is no member",
                machine, id);
    world->over = true;
}

/* A removed node that is connected stays for an election timeout, to be told of its removal. */
void peers_judge(struct octo_world *world, octo_node_id machine)
{
    struct octo_server_view view;

    octo_server_look(cluster_server(world, machine), &view);
    table_judge(world, machine, view.connected);
}

static bool knows_its_removal(const struct octo_world *world, octo_node_id machine)
{
    struct octo_node_view view;

    return replica_look(world, machine, &view) && view.role == OCTO_ROLE_FOLLOWER &&
           octo_node_removed(machine_kernel(world, machine), replicas_of(world)->ids[machine]);
}

bool peers_poll(struct octo_world *world)
{
    bool suspects = false;

    for (octo_node_id machine = 1; machine <= world->options.node_count; machine++) {
        struct process_watch *process = &operator_of(world)->processes[machine];
        bool missing;
        const octo_node_id id = peer_wrong(world, machine, 0, &missing);
        if (id != process->suspect) {
            process->suspect = id;
            process->suspect_since = world->now;
        } else if (id != 0 &&
                   machine_overdue(world, machine, process->suspect_since,
                                   missing ? 0 : replicas_of(world)->config.election_timeout_ns)) {
            table_judge(world, machine, 0);
        }
        if (knows_its_removal(world, machine))
            stop_expect(world, machine, world->now);
        suspects = suspects || id != 0;
    }
    return suspects;
}
