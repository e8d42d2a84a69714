/* The operator forgets --joins when it initializes a new member. The node then takes itself for one
 * of the founders, and must halt at its first contact with the cluster. The operator initializes it
 * again, as the message says. */
#include "oracle/backup/backup.h"
#include "sim/octo/server/backups/backups.h"
#include "sim/octo/server/operator/operator.h"
#include "sim/octo/server/operator/state.h"
#include "sim/octo/server/state.h"

#define STRAY_ONE_IN 3u

/* `init` without --joins requires the nodes 1 .. n, so the settings also list removed nodes. */
void stray_decide(struct octo_world *world, octo_node_id machine, uint64_t bits)
{
    struct machine_settings *settings = cluster_settings(world, machine);
    const octo_node_id id = settings->options.node_id;

    if (!world->swarm.on[OCTO_FAULT_OPERATOR_MISTAKE] || world->strict ||
        budget_allows_loss(world, machine) || id > OCTO_NODES_MAX ||
        octo_range(bits, STRAY_ONE_IN) != 0)
        return;
    for (octo_node_id other = 1; other <= id; other++) {
        const octo_node_id its = octo_oracles_node(operator_oracles(world), other);
        const struct newcomer about = (machines_members(world) >> its & 1) != 0
                                          ? newcomer_of(world, its)
                                          : newcomer_absent(world);
        settings->nodes[other - 1] = cluster_node(world, other, about.address_of, about.key_of);
    }
    settings->options.node_count = settings->founders = id;
    settings->options.joins = false;
    operator_of(world)->stray = (struct stray){.machine = machine};
    octo_backup_stray(operator_oracles(world), machine, true);
    text_request(world, machine, "operator", "forgets --joins");
    record_fault(world, OCTO_FAULT_OPERATOR_MISTAKE, machine, 0, id);
}

bool operator_expects_halt(struct octo_world *world, octo_node_id machine, enum octo_err reason)
{
    struct stray *stray = &operator_of(world)->stray;

    /* A peer has told the server that its directory is new. */
    if (reason == OCTO_ERR_ROLLED_BACK && rollback_active(world, machine) &&
        machine_of(world, machine)->rollback.last == 0)
        return true;
    if (machine != stray->machine || reason != OCTO_ERR_FOUNDERS)
        return false;
    stray->halted = true;
    return true;
}

bool stray_halting(const struct octo_world *world, octo_node_id machine)
{
    const struct octo_server *server = cluster_server(world, machine);

    return machine == operator_of(world)->stray.machine && server != NULL &&
           octo_server_unhealthy(server) != NULL;
}

bool stray_corrected(struct octo_world *world)
{
    struct stray *stray = &operator_of(world)->stray;
    const octo_node_id machine = stray->machine;
    struct octo_node_view view;

    if (machine == 0)
        return true;
    if (replica_look(world, machine, &view) && view.term != 0) {
        world_break(world, OCTO_PROPERTY_CONFIG_SAFETY,
                    SAY_NODE
                    " takes itself for a founder, and works with nodes that know it is none",
                    machine);
        world->over = true;
    }
    if (!stray->halted || world->hosts[machine].up)
        return false;
    struct machine_settings *settings = cluster_settings(world, machine);
    backups_erase(world, machine);
    settings->options.joins = true;
    settings->founders = 0;
    machine_list(world, machine, machines_members(world));
    octo_backup_stray(operator_oracles(world), machine, false);
    text_request(world, machine, "operator", "initializes the node again, with --joins");
    cluster_start(world, machine);
    stray->machine = 0;
    return true;
}
