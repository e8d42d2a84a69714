/* The order of the work in one iteration of the event loop. */
#include "server/process/state.h"

/* Returns the node to which requests go. A node whose kernel is starting or has halted cannot know
 * the leader, so it asks a connected peer, which answers with a hint. */
static octo_node_id leader(struct octo_server *server)
{
    if (server_kernel_runs(server) && server->kernel.view.role != OCTO_ROLE_STARTING) {
        server->leader_guess = 0;
        return server->kernel.view.leader;
    }
    const uint32_t slots_up = server_peers_slots_up(&server->peers);
    for (uint32_t i = 0; i <= OCTO_NODES_MAX; i++) {
        octo_assert(server->leader_guess <= OCTO_NODES_MAX);
        const octo_node_id id = (slots_up >> server->leader_guess & 1) != 0
                                    ? octo_server_peer(server, server->leader_guess)
                                    : 0;
        if (server_peers_know(&server->peers, id))
            return id;
        server->leader_guess = server->leader_guess % OCTO_NODES_MAX + 1;
    }
    return 0;
}

/* Answers a request in place of a kernel that does not run. */
static void refuse(struct octo_server *server, const struct octo_event *event)
{
    struct octo_effect effect = {.kind = OCTO_EFFECT_REPLY};

    if (event->kind == OCTO_EVENT_REQUEST) {
        effect.reply.client = event->request.client;
        effect.reply.sequence = event->request.sequence;
        effect.reply.status = OCTO_ERR_NOT_READY;
    } else if (event->kind == OCTO_EVENT_SESSION) {
        effect.kind = OCTO_EFFECT_SESSION;
        effect.session.token = event->session.token;
        effect.session.client = event->session.close;
        effect.session.status = OCTO_ERR_NOT_READY;
    } else {
        octo_assert(event->kind == OCTO_EVENT_READ);
        effect.kind = OCTO_EFFECT_READ;
        effect.read.id = event->read.id;
        effect.read.status = OCTO_ERR_NOT_READY;
    }
    octo_gateway_effect(server->gateway, server->now, &effect);
}

/* Gives the waiting requests to the kernel. Returns false if there were none. */
static bool requests_step(struct octo_server *server)
{
    struct octo_event event;
    bool any = false;
    const struct octo_node_view *view = &server->kernel.view;
    const bool leads = server_kernel_runs(server) && view->role == OCTO_ROLE_LEADER;

    octo_gateway_backlog(server->gateway, server->now, leads ? view->last : 0,
                         leads ? view->applied : 0);
    while (octo_gateway_event(server->gateway, &event)) {
        any = true;
        if (event.kind == OCTO_EVENT_REQUEST && server_has_kv(server))
            event.request.absolute =
                octo_kv_calls_absolute(event.request.command, event.request.size);
        if (server_kernel_runs(server))
            server_kernel_step(server, &event);
        else
            refuse(server, &event);
    }
    return any;
}

/* The kernel sends and writes its batch on a TIMER. Returns false if none was due. */
static bool timer_step(struct octo_server *server)
{
    struct octo_event event = {.kind = OCTO_EVENT_TIMER};

    if (!server_kernel_runs(server) || server->now < server->kernel.deadline)
        return false;
    server_kernel_step(server, &event);
    return true;
}

/* Requests reach the kernel before its TIMER, so that they share one batch. The sockets of peers
 * are written last, so that the messages of the whole iteration share one system call. */
bool server_iteration(struct octo_server *server, bool host_busy)
{
    const bool ran = server_kernel_runs(server);

    octo_gateway_leader(server->gateway, server->now, leader(server));
    if (server->now >= server->gateway_due) {
        octo_gateway_tick(server->gateway, server->now);
        server->gateway_due = OCTO_NEVER;
    }
    if (octo_gateway_reads_wait(server->gateway))
        octo_gateway_reads(server->gateway, server->now,
                           server_kernel_runs(server) && octo_node_readable(server->kernel.node));
    server_admin_iteration(server);
    server_shutdown_iteration(server);
    if (server->setup.redis)
        server_redis_iteration(server);
    if (server->setup.calls_max > 0)
        server_calls_iteration(server);
    bool again = requests_step(server);
    again = timer_step(server) || again;
    server_membership_iteration(server);
    server_directories_iteration(server);
    again = server_digests_iteration(server) || again;
    server_port_iteration(server);
    again = server_peers_iteration(server) || again;
    if (server->gateway_due == OCTO_NEVER)
        server->gateway_due = octo_gateway_deadline(server->gateway, server->now);
    server_diagnostics_iteration(server);
    commit_file_iteration(server);
    server_lifecycle_iteration(server, host_busy);
    /* Any step may halt the kernel, which ends the requests that wait for it. */
    return again || (ran && !server_kernel_runs(server));
}

octo_time_ns server_deadline(const struct octo_server *server)
{
    octo_time_ns due = octo_min_u64(server->gateway_due, server_lifecycle_deadline(server));

    if (server_kernel_runs(server))
        due = octo_min_u64(due, server->kernel.deadline);
    if (octo_gateway_reads_wait(server->gateway))
        due = octo_min_u64(due, server->now + 1);
    due = octo_min_u64(due, octo_gateway_gathers_until(server->gateway));
    if (server->setup.redis)
        due = octo_min_u64(due, server->redis.sweep_at);
    due = octo_min_u64(due, server_stalls_deadline(server));
    due = octo_min_u64(due, server_waits_deadline(server));
    due = octo_min_u64(due, commit_file_deadline(server));
    due = octo_min_u64(due, directories_file_deadline(server));
    due = octo_min_u64(due, server_digests_deadline(server));
    due = octo_min_u64(due, server_peers_deadline(server));
    due = octo_min_u64(due, server_diagnostics_deadline(server));
    due = octo_min_u64(due, server_port_deadline(server));
    due = octo_min_u64(due, server->membership.due);
    due = octo_min_u64(due, server_admin_forward_deadline(server));
    return octo_min_u64(due, admin_snapshots_deadline(&server->admin.snapshots));
}
