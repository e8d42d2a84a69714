/* Admission control: which requests of this node's callers go to the leader, and when.
 *
 *     begin ─> window open? ─ yes ─> in flight
 *                  │ no                  ^
 *               WAITING ─────────────────┘     the caller that was served longest ago goes first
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

static uint32_t gate_of(const struct caller *caller)
{
    return caller->request.reads ? GATE_READS : GATE_WRITES;
}

static uint32_t number_of(const struct octo_gateway *gateway, const struct caller *caller)
{
    return (uint32_t)(caller - gateway->callers);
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

static void admit(struct octo_gateway *gateway, octo_time_ns now, struct caller *caller,
                  bool waited)
{
    octo_assert(!caller->admitted);
    octo_assert(caller->phase == PHASE_OPENING || caller->phase == PHASE_ASKING);
    caller->ticket.opens = caller->phase == PHASE_OPENING;
    caller->ticket.waited = waited;
    window_admit(&gateway->windows[gate_of(caller)], now, caller->request.size, &caller->ticket);
    caller->admitted = true;
}

static void refuse(struct octo_gateway *gateway, uint32_t number)
{
    octo_assert(!gateway->callers[number].admitted);
    lists_move(&gateway->callers_in, number, CALLERS_REFUSED);
}

static bool too_late(const struct window *window, octo_time_ns now, const struct caller *caller)
{
    return caller->deadline <= now + window_needed_ns(window, now);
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
    const uint32_t first = gateway->callers_in.heads[list].first;

    if (first == 0 || !window_saturated(&gateway->windows[list - CALLERS_WAITING], now))
        return now;
    return now - octo_mix(gateway->options.seed ^ gateway->counts.requests) %
                     (now - gateway->callers[first].served_at + 1);
}

/* The queue is in the order of `served_at`. Returns the caller before which this one belongs, or 0
 * for the end. Most belong near one of the ends. */
static uint32_t place_find(const struct octo_gateway *gateway, uint32_t list,
                           octo_time_ns served_at)
{
    const struct lists *lists = &gateway->callers_in;
    uint32_t front = lists->heads[list].first, back = lists->heads[list].last;

    octo_assert(served_at != OCTO_NEVER);
    for (; front != 0; front = lists->links[front].next, back = lists->links[back].previous) {
        if (gateway->callers[back].served_at <= served_at)
            return lists->links[back].next;
        if (gateway->callers[front].served_at > served_at)
            break;
    }
    return front;
}

/* The request needs another round trip, which is measured by itself. */
static bool readmit(struct octo_gateway *gateway, octo_time_ns now, struct caller *caller)
{
    const struct window *window = &gateway->windows[gate_of(caller)];

    admission_leave(gateway, now, caller, ENDING_OTHER, 0);
    if (too_late(window, now, caller)) {
        refuse(gateway, number_of(gateway, caller));
        return false;
    }
    admit(gateway, now, caller, caller->ticket.waited);
    return true;
}

bool admission_enter(struct octo_gateway *gateway, octo_time_ns now, struct caller *caller)
{
    struct lists *lists = &gateway->callers_in;
    const struct window *window = &gateway->windows[gate_of(caller)];
    const uint32_t list = CALLERS_WAITING + gate_of(caller);

    octo_assert(lists_in(&gateway->callers_in, number_of(gateway, caller)) == CALLERS_BUSY);
    if (caller->request.reads &&
        (gateway->options.reads_here || gateway->leader == gateway->options.node_id))
        return true;
    if (caller->admitted)
        return readmit(gateway, now, caller);
    if (lists->heads[list].count == 0 && window_open(window, now)) {
        admit(gateway, now, caller, false);
        return true;
    }
    if (caller->served_at == OCTO_NEVER)
        caller->served_at = place_draw(gateway, now, list);
    lists_insert(lists, number_of(gateway, caller), list,
                 place_find(gateway, list, caller->served_at));
    if (lists->heads[list].count > waiting_max(window, now))
        refuse(gateway, lists->heads[list].last);
    return false;
}

void admission_leave(struct octo_gateway *gateway, octo_time_ns now, struct caller *caller,
                     enum ending ending, uint32_t result_bytes)
{
    if (!caller->admitted)
        return;
    octo_assert(lists_in(&gateway->callers_in, number_of(gateway, caller)) == CALLERS_BUSY);
    caller->admitted = false;
    if (ending == ENDING_ANSWERED)
        caller->served_at = now;
    /* The time for an election is no measure of load. */
    if (gateway->leader == 0 || caller->ticket.at < gateway->leader_since)
        ending = ENDING_OTHER;
    window_end(&gateway->windows[gate_of(caller)], now, &caller->ticket, ending, result_bytes);
}

struct caller *admission_next(struct octo_gateway *gateway, octo_time_ns now)
{
    struct lists *lists = &gateway->callers_in;

    for (uint32_t gate = 0; gate < GATES; gate++) {
        const struct window *window = &gateway->windows[gate];
        while (lists->heads[CALLERS_WAITING + gate].first != 0 && window_open(window, now)) {
            const uint32_t number = lists->heads[CALLERS_WAITING + gate].first;
            struct caller *caller = &gateway->callers[number];
            octo_assert(gate_of(caller) == gate);
            if (too_late(window, now, caller)) {
                refuse(gateway, number);
                continue;
            }
            lists_move(lists, number, CALLERS_BUSY);
            admit(gateway, now, caller, true);
            return caller;
        }
    }
    return NULL;
}

void admission_tick(struct octo_gateway *gateway, octo_time_ns now)
{
    struct lists *lists = &gateway->callers_in;

    for (uint32_t gate = 0; gate < GATES; gate++) {
        const struct window *window = &gateway->windows[gate];
        uint64_t kept = 0;
        uint32_t next;
        for (uint32_t at = lists->heads[CALLERS_WAITING + gate].first; at != 0; at = next) {
            next = lists->links[at].next;
            if (kept == waiting_max(window, now) || too_late(window, now, &gateway->callers[at]))
                refuse(gateway, at);
            else
                kept++;
        }
    }
}

bool admission_queued(const struct octo_gateway *gateway, octo_time_ns now,
                      const struct caller *caller)
{
    const struct window *window = &gateway->windows[gate_of(caller)];

    return caller->admitted && caller->asked && window_saturated(window, now) &&
           now - window->answered_at < gateway->options.attempt_ns &&
           window->answered_ticket_at <= caller->ticket.at;
}
