/* The command `upgrade`, and the state machine's version in the log. */
#include "server/process/state.h"

struct octo_node_versions admin_versions(const struct octo_server *server)
{
    struct octo_node_versions versions = {.in_force = 0};

    if (server->kernel.node != NULL)
        octo_node_versions(server->kernel.node, &versions);
    return versions;
}

void admin_upgrade_begin(struct octo_server *server, struct admin_connection *connection)
{
    if (!server_kernel_runs(server) || server->lifecycle.stopping) {
        admin_refuse(server, connection, OCTO_ERR_NOT_READY, 0,
                     "the node is not running, or is stopping");
    } else if (server->kernel.view.role != OCTO_ROLE_LEADER) {
        admin_refuse(server, connection, OCTO_ERR_NOT_LEADER, server->kernel.view.leader,
                     octo_err_text(OCTO_ERR_NOT_LEADER));
    } else {
        connection->state = ADMIN_AWAITS_UPGRADE;
        server_kernel_step(server, &(struct octo_event){.kind = OCTO_EVENT_UPGRADE});
    }
}

static void upgrade_answer(struct octo_server *server, struct admin_connection *connection,
                           const struct octo_node_versions *versions)
{
    char why[OCTO_SHIM_WHY_BYTES] = "";
    struct octo_buffer out = {.bytes = (uint8_t *)why, .capacity = sizeof why - 1};

    if (!server_kernel_runs(server) ||
        (versions->outcome != OCTO_ERR_OK && versions->blocking == 0)) {
        admin_refuse(server, connection, OCTO_ERR_TIMED_OUT, server->kernel.view.leader,
                     "the leader has changed or cannot write: the version may have risen or not");
    } else if (versions->outcome == OCTO_ERR_OK) {
        octo_put(&connection->answer, "{\"machine_version\":%u}", versions->in_force);
        admin_answer_send(server, connection);
    } else {
        octo_put(&out, "version %u stays in force: %s ", versions->in_force,
                 versions->outcome == OCTO_ERR_OLD_RELEASE ? "older code runs on"
                                                           : "there is no answer from");
        admin_put_nodes(server, &out, versions->blocking);
        admin_refuse(server, connection, versions->outcome, server->kernel.view.leader, why);
    }
}

static void version_log(struct octo_server *server, uint32_t in_force)
{
    const struct octo_machine *machine = server->machine;

    if (server->admin.version_logged == (uint64_t)in_force + 1 || !server_kernel_runs(server) ||
        !octo_node_readable(server->kernel.node))
        return;
    server->admin.version_logged = (uint64_t)in_force + 1;
    if (in_force >= octo_machine_oldest(machine))
        server_log(server, OCTO_SHIM_INFO, "machine-version", "version=%u code=%u", in_force,
                   machine->version);
    else
        server_log(server, OCTO_SHIM_WARNING, "machine-version",
                   "version=%u code=%u why=\"this code cannot run as the version in force, so it "
                   "leaves the clients to older nodes and cannot be rolled back\" do=\"Upgrade the "
                   "other nodes. To avoid this, set version_oldest.\"",
                   in_force, machine->version);
}

void admin_upgrade_iteration(struct octo_server *server)
{
    const struct octo_node_versions versions = admin_versions(server);

    version_log(server, versions.in_force);
    if (server->admin.count == 0 || (versions.upgrading && server_kernel_runs(server)))
        return;
    for (uint32_t i = 0; i < ADMIN_CONNECTIONS_MAX; i++) {
        if (server->admin.connections[i].state == ADMIN_AWAITS_UPGRADE)
            upgrade_answer(server, &server->admin.connections[i], &versions);
    }
}
