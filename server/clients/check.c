/* The invariants of all that serves clients and operators. Only simulations call this. */
#include "server/clients/clients.h"
#include "server/process/state.h"

static void client_check(const struct octo_server *server, const struct redis_client *client)
{
    const struct server_wait *const wait = &client->wait;
    const bool open = client->resp != NULL;

    octo_assert(!client->dirty || server->redis.dirty != NULL);
    octo_assert(wait->client == NULL || (open && client->waiting && wait->client == client));
    octo_assert(!wait->parked || (wait->client != NULL && wait->read_at < wait->until));
    /* Nobody waits for a change on behalf of a client that has left. */
    octo_assert(wait->client == NULL || !client->ended || wait->until <= server->now);
    octo_assert(!open || client->heard <= server->now);
    /* A connection that has to close is closed, or has a time for that which a sweep will meet. */
    octo_assert(!open || client->dirty || client->linger_until != OCTO_NEVER ||
                (octo_resp_closing(client->resp) == OCTO_RESP_OPEN &&
                 (!client->ended || client->waiting || octo_resp_deferred(client->resp))));
    octo_assert(!open || server->redis.sweep_at != OCTO_NEVER ||
                (client->linger_until == OCTO_NEVER && server->options.idle_timeout_ms == 0 &&
                 !octo_resp_deferred(client->resp) && !octo_resp_anonymous(client->resp)));
    octo_assert(!open || client->dirty || client->ended ||
                client->paused == !octo_resp_reading(client->resp));
}

static void redis_check(const struct octo_server *server)
{
    const struct server_redis *const redis = &server->redis;
    const struct server_failover *const failover = &redis->failover;
    const struct octo_resp_facts *const facts = &redis->protocol.facts;
    uint32_t open = 0, parked = 0;

    for (const struct redis_client *at = redis->slots; at != redis->slots + redis->used; at++) {
        client_check(server, at);
        open += at->resp != NULL;
        parked += at->wait.parked;
    }
    octo_assert(redis->count == open && redis->protocol.clients == open);
    octo_assert(server->waits.count == parked);
    octo_assert((redis->buffer_bytes == 0) == (open == 0));
    octo_assert(redis->buffer_bytes <= server->sizes.client_memory_bytes);
    octo_assert(redis->sweep_at <= failover_deadline(server));

    /* An announcement is due only while there is something to announce. */
    octo_assert(failover->announce_at == OCTO_NEVER ||
                (failover->lost != 0 && failover->announcements > 0));
    octo_assert(failover->dismiss_at == OCTO_NEVER ||
                failover->dismiss_at == failover->stranded_at);

    /* INFO tells of this node, and is never ahead of it. */
    octo_assert(facts->node == server->options.node_id);
    octo_assert(facts->process_id == server->setup.process_id);
    octo_assert(facts->memory_bytes_max == server->options.memory_bytes);
    octo_assert(facts->applied <= facts->committed);
    octo_assert(facts->leader == 0 || facts->term != 0);
    octo_assert(facts->keys_expiring <= facts->keys);
    octo_assert(facts->keys == 0 || facts->memory_bytes != 0 || !server_has_kv(server));
    octo_assert(open == 0 ||
                (facts->now == server->now && facts->started == server->lifecycle.began));
}

/* A snapshot is requested as soon as the node has applied enough, and then once a second. */
static void admin_check(const struct octo_server *server)
{
    const struct server_admin *const admin = &server->admin;
    uint32_t connections = 0, awaiting = 0, requests = 0;

    for (uint32_t i = 0; i != ADMIN_CONNECTIONS_MAX; i++) {
        connections += admin->connections[i].state != ADMIN_FREE;
        awaiting += admin->connections[i].state == ADMIN_AWAITS_SNAPSHOT;
    }
    for (uint32_t i = 0; i != ADMIN_SNAPSHOTS_MAX; i++) {
        const struct admin_snapshot *const request = &admin->snapshots.requests[i];
        requests += request->stage != ADMIN_SNAPSHOT_FREE;
        octo_assert(request->stage != ADMIN_SNAPSHOT_SAVING || request->applied < request->index ||
                    request->retry_at <= server->now + OCTO_SECOND);
    }
    octo_assert(admin->count == connections);
    octo_assert(admin->snapshots.count == requests && awaiting == requests);
}

void octo_server_clients_check(const struct octo_server *server)
{
    octo_gateway_check(server->gateway, server->now);
    admin_check(server);
    if (server->setup.redis)
        redis_check(server);
}
