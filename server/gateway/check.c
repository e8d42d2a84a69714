/* The invariants of a gateway. Only simulations call this. */
#include "server/gateway/state.h"

static void lists_check(const struct lists *lists)
{
    uint32_t total = 0;

    for (uint32_t list = 0; list != LISTS_MAX; total += lists->heads[list++].count) {
        uint32_t count = 0, last = 0;
        for (uint32_t at = lists->heads[list].first; at != 0; at = lists->links[at].next, count++) {
            octo_assert(lists->links[at].list == list);
            octo_assert(lists->links[at].previous == last);
            last = at;
        }
        octo_assert(lists->heads[list].last == last);
        octo_assert(lists->heads[list].count == count);
    }
    octo_assert(total == lists->touched);
}

static void client_check(const struct octo_gateway *gateway, uint32_t number, octo_time_ns now)
{
    const struct client *const client = &gateway->clients[number];
    const uint32_t list = lists_in(&gateway->client_lists, number);
    const uint32_t next = gateway->client_lists.links[number].next;
    const bool busy = list == CLIENTS_BUSY;

    octo_assert((client->phase != PHASE_NONE) == (busy || list >= CLIENTS_REFUSED));
    octo_assert(busy ||
                (client->connection == NULL) == (list == LIST_FREE || list == CLIENTS_SPARE));
    octo_assert(client->connection != NULL || !client->admitted);
    octo_assert(client->connection != NULL || client->phase != PHASE_ASKING);
    octo_assert(list != LIST_FREE || client->session == 0);
    octo_assert(client->phase == PHASE_NONE ||
                client->deadline <= now + gateway->options.timeout_ns);

    /* A spare session keeps nothing of its connection, and the list is in the order of expiry. */
    octo_assert(list != CLIENTS_SPARE || (client->session != 0 && client->request.command == NULL));
    octo_assert(list != CLIENTS_SPARE || client->again <= now + gateway->options.session_idle_ns);
    octo_assert(list != CLIENTS_SPARE || next == 0 ||
                client->again <= gateway->clients[next].again);

    /* A request that is not admitted has not been sent, and waits its turn. */
    octo_assert(busy || !client->admitted);
    octo_assert(list < CLIENTS_REFUSED ||
                (client->attempt == 0 && !client->asked && !client->doubt));
    octo_assert(list < CLIENTS_WAITING ||
                list == CLIENTS_WAITING + (uint32_t)client->request.reads);
    octo_assert(list < CLIENTS_WAITING || client->served_at <= now);
    octo_assert(list < CLIENTS_WAITING || next == 0 ||
                client->served_at <= gateway->clients[next].served_at);

    /* The attempts of one phase inherit nothing from those of another. */
    octo_assert(!busy || client->hops < client->attempt);
    octo_assert(!busy || !client->asked || client->node != 0);
    octo_assert(!busy || !client->asked || !client->doubt || client->attempt > 1);
    octo_assert(!busy || client->asked || client->hops == 0);
    octo_assert(!client->admitted || client->ticket.opens == (client->phase == PHASE_OPENING));
    octo_assert(!client->admitted || client->ticket.bytes >= client->request.size);
}

static void window_check(const struct octo_gateway *gateway, uint32_t gate, octo_time_ns now)
{
    const struct window *const window = &gateway->windows[gate];
    struct load loads[2] = {{0}};
    uint64_t admitted_sum = 0;

    for (uint32_t at = gateway->client_lists.heads[CLIENTS_BUSY].first; at != 0;
         at = gateway->client_lists.links[at].next) {
        const struct client *const client = &gateway->clients[at];
        const uint64_t counts = client->admitted & (client->request.reads == (gate == GATE_READS));
        loads[client->ticket.opens].count += counts;
        loads[client->ticket.opens].bytes += counts * client->ticket.bytes;
        admitted_sum += counts * !client->ticket.opens * client->ticket.at;
        octo_assert(!counts || (client->ticket.at <= now && client->ticket.ended <= window->ended));
    }
    octo_assert(memcmp(&window->flying, &loads[false], sizeof *loads) == 0);
    octo_assert(memcmp(&window->opening, &loads[true], sizeof *loads) == 0);
    octo_assert(window->admitted_sum == admitted_sum);
    octo_assert(window->timeout_ns == gateway->options.timeout_ns);
    octo_assert(window->horizon_ns > 0 && window->horizon_ns <= window->timeout_ns);
    octo_assert(2 * window->horizon_ns <=
                3 * gateway->options.attempt_ns); /* See admission_init. */

    /* Each record of a measurement is complete, and none is later than the latest. */
    octo_assert(window->measured_at <= now);
    octo_assert(window->period_at <= window->measured_at);
    octo_assert(window->measured_at - window->period_at <= window->horizon_ns);
    octo_assert(window->waited_at <= window->measured_at);
    octo_assert(window->answered_at <= window->measured_at);
    octo_assert(window->answered_ticket_at <= window->answered_at);
    octo_assert((window->answered_at == 0) == (window->answered_ticket_at == 0));
    octo_assert(window->start.least_ns == OCTO_NEVER || window->answered_at != 0);
    octo_assert(window->start.first_at <= window->answered_at);
    octo_assert((window->start.first_at == 0) == (window->answered_at == 0));
    octo_assert((window->start.first.count == 0) == (window->answered_at == 0));
    octo_assert(window->start.queued_since <= window->start.queued_at);
    octo_assert((window->start.queued_since == 0) == (window->start.queued_at == 0));
    octo_assert(window->late_since <= window->late_at && window->late_at <= window->measured_at);
    octo_assert((window->late_since == 0) == (window->late_at == 0));
    octo_assert(window->slowest[0] < window->horizon_ns || window->late_at >= window->period_at);
}

/* Returns the bytes that the gateway has copied for the request. */
static uint64_t inbound_check(const struct octo_gateway *gateway, uint32_t number)
{
    const struct inbound_request *const request = &gateway->inbound[number];
    const struct request_frame *const frame = &request->request_frame;
    const uint32_t list = lists_in(&gateway->inbound_lists, number);

    octo_assert((request->owned != NULL) ==
                (list != LIST_FREE && list != INBOUND_KERNEL &&
                 request->from != gateway->options.node_id && frame->size > 0));
    octo_assert(request->owned == NULL || frame->command == request->owned);
    octo_assert(list != INBOUND_KERNEL || frame->kind != REQUEST_COMMAND || frame->command == NULL);
    octo_assert(list == LIST_FREE || (frame->kind == REQUEST_READ) == (list >= INBOUND_GATHERED));
    octo_assert(list == LIST_FREE || request->expires > gateway->swept);
    octo_assert(list < INBOUND_ROUNDS || gateway->rounds[list - INBOUND_ROUNDS] != 0);
    octo_assert(list != INBOUND_CONFIRMED || gateway->confirmed != 0);
    /* The request of a local client lasts no longer than the phase that has sent it. */
    octo_assert(list == LIST_FREE || request->from != gateway->options.node_id ||
                frame->kind == REQUEST_CLOSE || frame->kind == REQUEST_OPEN ||
                (gateway->clients[(uint32_t)frame->id].phase == PHASE_ASKING &&
                 gateway->clients[(uint32_t)frame->id].generation == frame->id >> 32));
    return (uint64_t)(request->owned != NULL) * frame->size;
}

void octo_gateway_check(const struct octo_gateway *gateway, octo_time_ns now)
{
    const struct lists *const clients = &gateway->client_lists;
    uint32_t attached = 0;
    uint64_t owned_bytes = 0;

    lists_check(clients);
    lists_check(&gateway->inbound_lists);
    for (uint32_t number = clients->touched; number != 0; number--) {
        client_check(gateway, number, now);
        attached += gateway->clients[number].connection != NULL;
    }
    octo_assert(gateway->counts.clients == attached);
    octo_assert(gateway->counts.busy == attached - clients->heads[CLIENTS_QUIET].count);
    window_check(gateway, GATE_WRITES, now);
    window_check(gateway, GATE_READS, now);

    for (uint32_t number = gateway->inbound_lists.touched; number != 0; number--)
        owned_bytes += inbound_check(gateway, number);
    octo_assert(gateway->owned_bytes == owned_bytes);
    octo_assert(owned_bytes <= gateway->options.inbound_bytes_max);
    octo_assert(gateway->counts.waiting ==
                gateway->inbound_lists.touched - gateway->inbound_lists.heads[LIST_FREE].count);
    octo_assert(gateway->given == NULL);
    octo_assert(gateway->swept <= now && gateway->ticked_at <= now);
    octo_assert(gateway->swept == 0 || gateway->ticked_at >= gateway->swept);
    octo_assert(gateway->leader == 0 || gateway->leader_since != 0);
    octo_assert(gateway->windows[GATE_WRITES].entries == gateway->applied);
    octo_assert(gateway->gather.awaited == 0 ||
                gateway->gather.until <= now + gateway->options.gather_ns);

    /* Counters agree with each other. */
    octo_assert(gateway->counts.fates_unknown + gateway->counts.busy <= gateway->counts.requests);
    octo_assert(gateway->counts.inbound_refused + gateway->counts.inbound_expired +
                    gateway->counts.waiting <=
                gateway->counts.inbound);
    octo_assert(gateway->counts.sessions_opened + gateway->counts.sessions_closed <=
                gateway->counts.attempts);
    octo_assert(clients->heads[CLIENTS_SPARE].count <= gateway->counts.sessions_opened);
    octo_assert(gateway->counts.sessions_opened <= gateway->tokens);
}
