#include "server/process/state.h"

/* A node that is cut off notices that within this many election timeouts. It waits as long before
 * it announces itself, because it has lost its peers too. */
#define NOTICE_TIMEOUTS 2u
/* The second announcement follows when a node that is cut off has stopped naming itself as the
 * master. */
#define ANNOUNCEMENTS   2u

static bool has_leader(const struct octo_server *server)
{
    const struct octo_node_view *view = &server->kernel.view;

    return server_kernel_runs(server) && view->role != OCTO_ROLE_STARTING && view->leader != 0 &&
           (view->role == OCTO_ROLE_LEADER || server_peers_up(server, view->leader));
}

void failover_init(struct server_failover *failover)
{
    *failover = (struct server_failover){.dismiss_at = OCTO_NEVER, .announce_at = OCTO_NEVER};
}

bool failover_stranded(const struct octo_server *server)
{
    return server->now >= server->redis.failover.stranded_at && !has_leader(server);
}

bool failover_ready(const struct octo_server *server)
{
    return !server->lifecycle.stopping && !failover_stranded(server);
}

void failover_observe(struct octo_server *server)
{
    struct server_failover *failover = &server->redis.failover;
    const struct octo_resp_facts *facts = &server->redis.protocol.facts;
    const uint32_t slots_up = server_peers_slots_up(&server->peers);
    uint32_t peers = 0;
    uint32_t up = 0;

    for (uint32_t i = 0; i < facts->node_count; i++) {
        const uint32_t bit = octo_members_bit(octo_slot(facts->nodes[i].id));
        peers |= bit;
        up |= server_peers_know(&server->peers, facts->nodes[i].id) ? bit & slots_up : 0;
    }
    /* A request outlasts an election, so the node stays ready during one. */
    if (has_leader(server))
        failover->stranded_at = failover->dismiss_at = OCTO_NEVER;
    else if (failover->stranded_at == OCTO_NEVER)
        failover->stranded_at = failover->dismiss_at =
            server->now + server->options.request_timeout_ms * OCTO_MS;
    /* Any peer that is missing when this node has a leader again will be announced. */
    if (failover_stranded(server)) {
        failover->expected |= peers;
        failover->announce_at = OCTO_NEVER;
        return;
    }
    if ((failover->expected & ~up) != 0) {
        failover->announcements = ANNOUNCEMENTS;
        failover->announce_at =
            octo_min_u64(failover->announce_at,
                         server->now + NOTICE_TIMEOUTS * server->kernel.config.election_timeout_ns);
    }
    failover->lost = (failover->lost | failover->expected) & ~up;
    failover->expected = up;
    if (failover->lost == 0)
        failover->announce_at = OCTO_NEVER;
}

static const struct octo_resp_node *lost_node(const struct octo_server *server)
{
    static const struct octo_resp_node removed = {.port = 0};
    const struct octo_resp_facts *facts = &server->redis.protocol.facts;

    for (uint32_t i = 0; i < facts->node_count; i++) {
        if ((server->redis.failover.lost & octo_members_bit(octo_slot(facts->nodes[i].id))) != 0)
            return &facts->nodes[i];
    }
    return &removed;
}

struct failover_actions failover_actions(struct octo_server *server)
{
    struct server_failover *failover = &server->redis.failover;
    const struct octo_config *config = &server->kernel.config;
    struct failover_actions actions = {.dismiss = false};

    if (server->now >= failover->dismiss_at) {
        failover->dismiss_at = OCTO_NEVER;
        /* Without a kernel, a node cannot know the leader, but may well reach it through a peer. */
        actions.dismiss =
            server_kernel_runs(server) && server->kernel.view.role != OCTO_ROLE_STARTING;
    }
    if (actions.dismiss)
        server_log_why(server, OCTO_SHIM_WARNING, "clients-sent-away",
                       "the node has had no leader for a request timeout");
    if (server->now < failover->announce_at)
        return actions;
    octo_assert(failover->announcements > 0);
    octo_assert(failover->lost != 0);
    if (!has_leader(server) || server->lifecycle.stopping) {
        failover->announce_at = server->now + config->heartbeat_ns;
        return actions;
    }
    actions.lost = lost_node(server);
    failover->announce_at =
        server->now + server->options.request_timeout_ms * OCTO_MS + config->election_timeout_ns;
    if (--failover->announcements == 0)
        failover->lost = 0;
    if (failover->lost == 0)
        failover->announce_at = OCTO_NEVER;
    return actions;
}

octo_time_ns failover_deadline(const struct octo_server *server)
{
    return octo_min_u64(server->redis.failover.dismiss_at, server->redis.failover.announce_at);
}
