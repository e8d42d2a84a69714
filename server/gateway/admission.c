/* Admission control: which requests of this node's clients go to the leader, and when.
 *
 *     begin ─> window open? ─ yes ─> in flight
 *                  │ no                  ^
 *               WAITING ─────────────────┘     the client that was served longest ago goes first
 *                  │ too many wait, or it is too late
 *               REFUSED                        the next tick reports BUSY
 *
 * This is done where a request enters the cluster, so a refused one crosses no link and has
 * certainly not been executed. Reads have a window of their own, and need none if this node answers
 * them. A write that has to open a session first does not queue again afterwards. */
#include "server/gateway/state.h"

/* An initial window has about the bytes of the longest command, within these bounds. */
#define INITIAL_BYTES_LEAST 4096u
#define INITIAL_BYTES_MOST  (256u * 1024u)

/* Reads cost little but the bytes of their results. */
static const uint32_t INITIAL_COUNTS[GATES] = {[GATE_WRITES] = 24, [GATE_READS] = 256};

static uint32_t gate_of(const struct client *client)
{
    return client->request.reads ? GATE_READS : GATE_WRITES;
}

static uint32_t number_of(const struct octo_gateway *gateway, const struct client *client)
{
    return (uint32_t)(client - gateway->clients);
}

/* All requests in flight may end up in one batch, and a leader that needs more than an election
 * timeout for it yields. The horizon is therefore at most three election timeouts. */
void admission_init(struct octo_gateway *gateway)
{
    const struct octo_gateway_options *options = &gateway->options;
    const octo_time_ns horizon = octo_min_u64(options->timeout_ns, options->attempt_ns / 2 * 3);
    const uint64_t bytes = octo_min_u64(
        octo_max_u64(options->command_bytes_max, INITIAL_BYTES_LEAST), INITIAL_BYTES_MOST);

    for (uint32_t gate = 0; gate < GATES; gate++)
        window_init(&gateway->windows[gate], options->timeout_ns, horizon,
                    (struct load){INITIAL_COUNTS[gate], bytes});
}

static void admit(struct octo_gateway *gateway, octo_time_ns now, struct client *client,
                  bool waited)
{
    octo_assert(!client->admitted);
    octo_assert(client->phase == PHASE_OPENING || client->phase == PHASE_ASKING);
    client->ticket.opens = client->phase == PHASE_OPENING;
    client->ticket.waited = waited;
    window_admit(&gateway->windows[gate_of(client)], now, client->request.size, &client->ticket);
    client->admitted = true;
}

static void refuse(struct octo_gateway *gateway, uint32_t number)
{
    octo_assert(!gateway->clients[number].admitted);
    lists_move(&gateway->client_lists, number, CLIENTS_REFUSED);
}

static bool too_late(const struct window *window, octo_time_ns now, const struct client *client)
{
    return client->deadline <= now + window_needed_ns(window, now);
}

/* An overloaded node queues as many requests as are in flight. That keeps the window full. */
static uint64_t waiting_max(const struct window *window, octo_time_ns now)
{
    return window_saturated(window, now) ? window_count(window) + 1 : UINT64_MAX;
}

/* A new connection gets a random place. At either end of the queue, clients that reconnect after a
 * refusal would starve, or starve the others. */
static octo_time_ns place_draw(const struct octo_gateway *gateway, octo_time_ns now, uint32_t list)
{
    const uint32_t first = gateway->client_lists.heads[list].first;

    if (first == 0 || !window_saturated(&gateway->windows[list - CLIENTS_WAITING], now))
        return now;
    return now - octo_mix(gateway->options.seed ^ gateway->counts.requests) %
                     (now - gateway->clients[first].served_at + 1);
}

/* The queue is in the order of `served_at`. Returns the client before which this one belongs, or 0
 * for the end. Most belong near one of the ends. */
static uint32_t place_find(const struct octo_gateway *gateway, uint32_t list,
                           octo_time_ns served_at)
{
    const struct lists *lists = &gateway->client_lists;
    uint32_t front = lists->heads[list].first, back = lists->heads[list].last;

    octo_assert(served_at != OCTO_NEVER);
    for (; front != 0; front = lists->links[front].next, back = lists->links[back].previous) {
        if (gateway->clients[back].served_at <= served_at)
            return lists->links[back].next;
        if (gateway->clients[front].served_at > served_at)
            break;
    }
    return front;
}

/* The request needs another round trip, which is measured by itself. */
static bool readmit(struct octo_gateway *gateway, octo_time_ns now, struct client *client)
{
    const struct window *window = &gateway->windows[gate_of(client)];

    admission_leave(gateway, now, client, ENDING_OTHER, 0);
    if (too_late(window, now, client)) {
        refuse(gateway, number_of(gateway, client));
        return false;
    }
    admit(gateway, now, client, client->ticket.waited);
    return true;
}

bool admission_enter(struct octo_gateway *gateway, octo_time_ns now, struct client *client)
{
    struct lists *lists = &gateway->client_lists;
    const struct window *window = &gateway->windows[gate_of(client)];
    const uint32_t list = CLIENTS_WAITING + gate_of(client);

    octo_assert(lists_in(&gateway->client_lists, number_of(gateway, client)) == CLIENTS_BUSY);
    if (client->request.reads &&
        (gateway->options.reads_here || gateway->leader == gateway->options.node_id))
        return true;
    if (client->admitted)
        return readmit(gateway, now, client);
    if (lists->heads[list].count == 0 && window_open(window, now)) {
        admit(gateway, now, client, false);
        return true;
    }
    if (client->served_at == OCTO_NEVER)
        client->served_at = place_draw(gateway, now, list);
    lists_insert(lists, number_of(gateway, client), list,
                 place_find(gateway, list, client->served_at));
    if (lists->heads[list].count > waiting_max(window, now))
        refuse(gateway, lists->heads[list].last);
    return false;
}

void admission_leave(struct octo_gateway *gateway, octo_time_ns now, struct client *client,
                     enum ending ending, uint32_t result_bytes)
{
    if (!client->admitted)
        return;
    octo_assert(lists_in(&gateway->client_lists, number_of(gateway, client)) == CLIENTS_BUSY);
    client->admitted = false;
    if (ending == ENDING_ANSWERED) {
        client->served_at = now;
        gateway->windows[gate_of(client)].leader_lost = false;
    }
    /* The time for an election is no measure of load. */
    if (gateway->leader == 0 || client->ticket.at < gateway->leader_since)
        ending = ENDING_OTHER;
    window_end(&gateway->windows[gate_of(client)], now, &client->ticket, ending, result_bytes);
}

struct client *admission_next(struct octo_gateway *gateway, octo_time_ns now)
{
    struct lists *lists = &gateway->client_lists;

    for (uint32_t gate = 0; gate < GATES; gate++) {
        const struct window *window = &gateway->windows[gate];
        while (lists->heads[CLIENTS_WAITING + gate].first != 0 && window_open(window, now)) {
            const uint32_t number = lists->heads[CLIENTS_WAITING + gate].first;
            struct client *client = &gateway->clients[number];
            octo_assert(gate_of(client) == gate);
            if (too_late(window, now, client)) {
                refuse(gateway, number);
                continue;
            }
            lists_move(lists, number, CLIENTS_BUSY);
            admit(gateway, now, client, true);
            return client;
        }
    }
    return NULL;
}

void admission_tick(struct octo_gateway *gateway, octo_time_ns now)
{
    struct lists *lists = &gateway->client_lists;

    for (uint32_t gate = 0; gate < GATES; gate++) {
        const struct window *window = &gateway->windows[gate];
        uint64_t kept = 0;
        uint32_t next;
        for (uint32_t at = lists->heads[CLIENTS_WAITING + gate].first; at != 0; at = next) {
            next = lists->links[at].next;
            if (kept == waiting_max(window, now) || too_late(window, now, &gateway->clients[at]))
                refuse(gateway, at);
            else
                kept++;
        }
    }
}

bool admission_queued(const struct octo_gateway *gateway, octo_time_ns now,
                      const struct client *client)
{
    const struct window *window = &gateway->windows[gate_of(client)];

    return client->admitted && client->asked && window_saturated(window, now) &&
           now - window->answered_at < gateway->options.attempt_ns &&
           window->answered_ticket_at <= client->ticket.at;
}
