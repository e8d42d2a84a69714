/* A process that has not run for a request timeout could not answer in time. A client that has
 * closed its connection meanwhile has probably sent its writes again, so they are not executed.
 *
 * At other times, a client may close its side and still wait for its replies. An idle server
 * therefore wakes up twice in a request timeout, to tell a stall from a lack of work. */
#include "server/process/state.h"

/* Connections that were made during a stall are accepted within this part of a request timeout. */
constexpr uint32_t BACKLOG_PARTS = 4;

static octo_time_ns timeout_ns(const struct octo_server *server)
{
    return server->options.request_timeout_ms * OCTO_MS;
}

void server_stalls_examine(const struct octo_server *server, struct redis_client *client)
{
    const struct octo_server_setup *setup = &server->setup;
    const uint32_t index = (uint32_t)(client - server->redis.slots);

    if (server->now < server->redis.backlog_until && !client->abandoned)
        client->abandoned =
            setup->hung_up(setup->hung_up_context, octo_connection_of(OCTO_PORT_CLIENT, index));
}

void server_stalls_notice(struct octo_server *server, octo_time_ns before)
{
    struct server_redis *redis = &server->redis;

    if (before == 0 || server->now - before < timeout_ns(server) || !server->setup.redis ||
        server->setup.hung_up == nullptr)
        return;
    redis->backlog_until = server->now + timeout_ns(server) / BACKLOG_PARTS;
    for (uint32_t i = 0; i < redis->used; i++) {
        if (redis->slots[i].resp != nullptr)
            server_stalls_examine(server, &redis->slots[i]);
    }
}

octo_time_ns server_stalls_deadline(const struct octo_server *server)
{
    return server->setup.redis ? server->now + timeout_ns(server) / 2 : OCTO_NEVER;
}
