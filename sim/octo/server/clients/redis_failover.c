/* What a client library needs in order to fail over (docs/kernel/clients.md).
 *
 *     a node without a leader for a request timeout   closes a connection whose request fails
 *     any other node, or with READONLY                keeps it
 *     a node with a leader that has lost a peer       publishes +switch-master
 *
 * Each rule uses one node's own clock, so it holds under any faults. */
#include "sim/octo/server/clients/remote.h"

#define SUBSCRIBER_PPM    250000u
#define ANNOUNCE_TIMEOUTS 3u /* The server has this many election timeouts; it waits for two. */
#define TURNS_LATE        8u /* After a pause, a process needs a few turns to catch up. */

struct failover {
    struct failover_node {
        uint32_t incarnation;
        /* This is on the machine's clock. It is 0 until the process has had a leader. */
        octo_time_ns stranded_at;
        octo_time_ns stranded_since; /* This is OCTO_NEVER unless the node is stranded. */
        octo_time_ns stranded_last;
        uint32_t connected;
    } nodes[OCTO_SIM_NODES_MAX + 1];

    struct timer timer;
    uint64_t bits;
    struct redis_connection *subscriber;
    uint32_t lost;        /* The subscriber has not been told that these peers are gone. */
    octo_time_ns lost_at; /* The first of them was lost at this virtual time. */
    octo_time_ns due;     /* This is on the machine's clock. */
    uint32_t turns_late;
};

static struct failover *failover_of(const struct octo_world *world)
{
    return server_clients_of(world)->failover;
}

/* ---- The subscriber -------------------------------------------------------------------------- */

static void on_window(struct octo_world *world, void *context)
{
    struct failover *const failover = context;

    if (world->quiet)
        return;
    timer_set(world, &failover->timer, world->now + world->swarm.window_ns);
    if (failover->subscriber != NULL && failover->subscriber->socket != NULL)
        return;
    failover->bits = octo_mix(failover->bits + 1);
    const octo_node_id machine =
        1 + (octo_node_id)octo_range(failover->bits, world->options.node_count);
    if (!redis_has_space(world, machine))
        return;
    failover->subscriber = redis_visit(world, machine);
    failover->subscriber->subscribes = true;
    failover->lost = 0;
    remote_say(world, failover->subscriber, "SUBSCRIBE +switch-master", NULL);
    redis_expect(world, failover->subscriber, "")->pattern = "(subscribe +switch-master :1)";
}

static void announcement_judge(struct machine *machine, uint32_t before, uint32_t connected,
                               bool has_leader)
{
    struct octo_world *const world = machine->world;
    struct failover *const failover = failover_of(world);
    const struct redis_connection *const subscriber = failover->subscriber;
    const struct process *const process = &machine->process;

    if (subscriber == NULL || subscriber->machine != machine->id)
        return;
    /* The server must have the subscription, and must be able to write. */
    if (subscriber->socket == NULL || subscriber->first != NULL || process->stopping ||
        subscriber->socket->other->handler == NULL ||
        socket_idle_since(subscriber->socket) == OCTO_NEVER) {
        failover->lost = 0;
        return;
    }
    const bool news = (before & ~connected) != 0;
    if (failover->lost == 0)
        failover->lost_at = world->now;
    if (news || !has_leader) {
        failover->due =
            process->now + ANNOUNCE_TIMEOUTS * replicas_of(world)->config.election_timeout_ns;
        failover->turns_late = 0;
    }
    failover->lost =
        subscriber->served_at >= failover->lost_at ? 0 : (failover->lost | before) & ~connected;
    if (failover->lost != 0 && process->now > failover->due && ++failover->turns_late > TURNS_LATE)
        BREACH(machine, AVAILABILITY, SAY_NODE " has lost a peer, and does not tell its subscriber",
               machine->id);
}

void failover_create(struct octo_world *world)
{
    struct server_clients *const clients = server_clients_of(world);
    struct failover *const failover = pool_take(&clients->pool, sizeof *failover);
    const struct octo_key key = {.purpose = OCTO_DECIDE_CLIENT_CONNECTION,
                                 .detail = CONNECTION_SUBSCRIBER};

    memset(failover, 0, sizeof *failover);
    for (octo_node_id id = 1; id <= world->options.node_count; id++)
        failover->nodes[id].stranded_since = OCTO_NEVER;
    clients->failover = failover;
    timer_init(&failover->timer, on_window, failover, 0x701);
    if (cluster_speaks_redis(world) && churn_usual(&world->options) &&
        world_chance(world, &key, SUBSCRIBER_PPM, false, &failover->bits))
        timer_set(world, &failover->timer, world->swarm.window_ns);
}

/* ---- Nodes without a leader ------------------------------------------------------------------ */

void redis_iteration_begins(struct machine *machine)
{
    const struct octo_world *const world = machine->world;
    const struct process *const process = &machine->process;
    struct octo_server_view view;

    if (!cluster_listens(world))
        return;
    crowds_iteration_begins(machine);
    strangers_iteration_begins(machine);
    struct failover_node *const node = &failover_of(world)->nodes[machine->id];
    if (node->incarnation != machine->host->incarnation)
        *node = (struct failover_node){.incarnation = machine->host->incarnation,
                                       .stranded_since = OCTO_NEVER,
                                       .stranded_last = node->stranded_last};
    octo_server_look(process->server, &view);
    const bool has_leader =
        octo_server_unhealthy(process->server) == NULL && view.kernel.role != OCTO_ROLE_STARTING &&
        view.kernel.leader != 0 &&
        (view.kernel.role == OCTO_ROLE_LEADER ||
         (view.connected & octo_members_bit(octo_slot(view.kernel.leader))) != 0);

    if (process->now >= node->stranded_at)
        node->stranded_last = world->now;
    if (has_leader)
        node->stranded_at = node->stranded_since = OCTO_NEVER;
    else if (node->stranded_at == OCTO_NEVER)
        node->stranded_at = process->now + process->settings.options.request_timeout_ms * OCTO_MS;
    else if (process->now >= node->stranded_at)
        node->stranded_since = octo_min_u64(node->stranded_since, world->now);
    announcement_judge(machine, node->connected, view.connected, has_leader);
    node->connected = view.connected;
}

bool failover_explains_close(const struct octo_world *world,
                             const struct redis_connection *connection)
{
    return connection->was_fresh &&
           failover_of(world)->nodes[connection->machine].stranded_last >= connection->opened_at;
}

void failover_replied(struct octo_world *world, struct redis_connection *connection,
                      enum octo_fate outcome)
{
    const struct sent *const sent = &connection->first->sent;

    if (connection->must_close != NULL && sent->at >= connection->must_close_at) {
        BREACH(machine_of(world, connection->machine), OUTCOME,
               SAY_NODE " keeps connection %u open, although %s", connection->machine,
               connection->number, connection->must_close);
    } else if (outcome == OCTO_FATE_NO_LEADER && !connection->was_stale && !connection->watches &&
               failover_of(world)->nodes[connection->machine].stranded_since <= sent->at) {
        connection->must_close = "it has had no leader for a request timeout";
        connection->must_close_at = world->now;
    }
}
