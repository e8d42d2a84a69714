/* A server that refuses a client, drops its connection or exits during its request must have a
 * cause. */
#include "sim/faults/exempt.h"
#include "sim/octo/server/clients/remote.h"

#define TURN_SLACK_NS (20 * OCTO_MS)    /* A reply is written this soon after it was made. */
#define LINGER_NS     (5 * OCTO_SECOND) /* A closing client has this long to read its replies. */
#define MEMORY_AMPLE  (64u << 10)       /* The buffers for one client stay below this. */

/* This counts a case, and returns true if the server may drop a connection for lack of memory or
 * because of another harm. With little memory, it does so without any fault. */
static bool drop_exempt(struct octo_world *world, octo_node_id machine, uint32_t harms,
                        octo_time_ns since)
{
    if (cluster_sizes(world)->client_memory_bytes >= (uint64_t)MEMORY_AMPLE * world->clients->count)
        return exempt(world, CHECK_CONNECTION, 1u << machine, HARM_MEMORY | harms, since);
    case_not_judged(world, CHECK_CONNECTION);
    return true;
}

/* Returns the client's side of a connection of the process, or NULL. */
static struct redis_connection *connection_at(struct octo_world *world, octo_node_id machine,
                                              octo_connection number)
{
    return octo_connection_port(number) == OCTO_PORT_CLIENT
               ? cluster_connection_context(world, machine, number)
               : NULL;
}

static void refusal_judge(struct octo_world *world, octo_node_id machine)
{
    const struct machine *state = machine_of(world, machine);
    const uint32_t limit = state->process.settings.options.clients_max;
    uint32_t count = 0;

    for (uint32_t i = OCTO_PORT_CLIENT; i < state->connection_capacity; i += OCTO_PORT_COUNT)
        count += connection_at(world, machine, i) != NULL;
    if (count > limit || cause_takes_few(world, machine) || cluster_stopping(world, machine) ||
        drop_exempt(world, machine, 0, world->now))
        return;
    world_break(world, OCTO_PROPERTY_OUTCOME,
                SAY_NODE " refuses a client while it has %u of %u connections", machine, count - 1,
                limit);
    world->over = true;
}

static void written(struct octo_world *world, struct redis_connection *connection,
                    const struct octo_server_effect *effect)
{
    connection->in_request = false;
    connection->served_at = world->now;
    if (effect->write.size != sizeof REDIS_CROWDED - 1 ||
        memcmp(effect->write.bytes, REDIS_CROWDED, effect->write.size) != 0)
        return;
    connection->may_drop = true;
    refusal_judge(world, connection->machine);
}

/* A connection is not idle while the server works for it. */
static void closed(struct octo_world *world, struct redis_connection *connection,
                   octo_connection number)
{
    const octo_node_id machine = connection->machine;
    const octo_time_ns idle = cluster_settings(world, machine)->options.idle_timeout_ms * OCTO_MS;
    const bool writing = machine_of(world, machine)->connections[number]->size > 0;
    const bool idles = idle != 0 && (writing || !connection->in_request);
    const octo_time_ns active =
        connection->served_at - octo_min_u64(connection->served_at, TURN_SLACK_NS);
    /* The network or a pause may hold up the password. A request proves that it has arrived. */
    const bool late = cluster_settings(world, machine)->options.password != NULL &&
                      connection->last_attempt.at == 0 &&
                      cause_elapsed(world, machine, connection->opened_at,
                                    cluster_sizes(world)->authentication_ns);

    if (connection->may_drop || late || (idles && cause_elapsed(world, machine, active, idle)) ||
        (writing && cause_elapsed(world, machine, connection->opened_at, LINGER_NS))) {
        case_judged(world, CHECK_CONNECTION);
        connection->may_drop = true;
        return;
    }
    /* A pause delays the write of a reply, and the idle time counts from before that. */
    connection->may_drop =
        drop_exempt(world, machine, idles ? HARM_PAUSE : 0, connection->opened_at);
}

/* A shutdown waits for the requests in progress, until its timeout or a second signal. */
static void exits(struct octo_world *world, octo_node_id machine,
                  const struct octo_server_effect *effect)
{
    const struct machine *state = machine_of(world, machine);
    struct unexplained *unexplained = &server_clients_of(world)->unexplained;
    const bool patient = effect->exit.status == OCTO_EXIT_STOPPED &&
                         state->process.stop_requests == 1 &&
                         state->process.now < state->process.contract.stop_by;

    if (!patient && unexplained->sent.machine == machine &&
        unexplained->outcome == (unexplained->sent.reads ? OCTO_FATE_NOT_READY : OCTO_FATE_UNKNOWN))
        timer_set(world, &unexplained->timer, OCTO_NEVER);
    for (uint32_t i = OCTO_PORT_CLIENT; patient && i < state->connection_capacity;
         i += OCTO_PORT_COUNT) {
        const struct redis_connection *connection = connection_at(world, machine, i);
        if (connection == NULL || !connection->in_request)
            continue;
        world_break(world, OCTO_PROPERTY_OUTCOME,
                    SAY_NODE " stops without waiting for the request of connection %u", machine,
                    connection->number);
        world->over = true;
    }
}

void drops_follow(struct octo_world *world, octo_node_id machine,
                  const struct octo_server_effect *effect)
{
    struct redis_connection *connection = connection_at(world, machine, effect->connection);

    if (effect->kind == OCTO_SERVER_WRITE && connection != NULL)
        written(world, connection, effect);
    else if (effect->kind == OCTO_SERVER_CLOSE && connection != NULL)
        closed(world, connection, effect->connection);
    else if (effect->kind == OCTO_SERVER_EXIT)
        exits(world, machine, effect);
}
