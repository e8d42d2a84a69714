/* A server that has not run for its request timeout begins no write of a client that has closed its
 * connection meanwhile. Only such a stall lets it refuse a client for having closed. */
#include "sim/octo/server/clients/state.h"
#include "sim/world/stream.h"

static bool has_hung_up(const struct octo_world *world, const struct socket *socket)
{
    const struct packet *const last = socket->first != nullptr ? socket->last : nullptr;

    return socket->ended || (last != nullptr && !socket->stalled && last->arrives <= world->now &&
                             (last->kind == PACKET_FIN || last->kind == PACKET_RESET));
}

static octo_time_ns timeout_ns(const struct process *process)
{
    return process->settings.options.request_timeout_ms * OCTO_MS;
}

void stalls_step(struct machine *machine, octo_time_ns now)
{
    struct process *const process = &machine->process;

    if (process->now == 0 || now - process->now < timeout_ns(process) || now <= process->deadline)
        return;
    process->stalled_at = now;
    for (uint32_t i = 0; i < machine->connection_capacity; i++) {
        struct connection *const connection = machine->connections[i];
        if (connection != nullptr && connection->socket != nullptr)
            connection->abandoned = has_hung_up(machine->world, connection->socket);
    }
}

bool stalls_hung_up(void *context, octo_connection number)
{
    const struct machine *const machine = context;
    const struct process *const process = &machine->process;
    const struct socket *const socket = connection_find(machine, number)->socket;

    if (socket == nullptr) /* This step is its CLOSED. */
        return true;
    if (!has_hung_up(machine->world, socket))
        return false;
    struct redis_connection *const client =
        cluster_connection_context(machine->world, machine->id, number);
    if (process->stalled_at != 0 && process->now - process->stalled_at < timeout_ns(process)) {
        for (struct expected *expected = client->first; expected; expected = expected->next)
            expected->sent.refusals |= REFUSED_ABANDONED;
    }
    return true;
}

void stalls_attempted(struct machine *machine, const struct octo_server_attempt *attempt)
{
    const struct connection *const connection =
        attempt->connection != 0 ? connection_find(machine, attempt->connection) : nullptr;

    if (connection != nullptr && connection->abandoned && attempt->to != 0 &&
        attempt->sequence != 0)
        BREACH(machine, OUTCOME,
               SAY_NODE " was stalled, and then sends a write whose client has gone meanwhile",
               machine->id);
}
