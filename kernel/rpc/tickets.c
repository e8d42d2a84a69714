/* Tickets, which authorize requests, and the request numbers received under each.
 *
 * A restarted node has a new incarnation and issues tickets that it never issued before, so frames
 * sent to its previous incarnation are void. A ticket is offered to the incarnation that sent
 * HELLO, and replaces the one in force only on its first use. A late or duplicate HELLO from an
 * earlier incarnation therefore changes nothing. */
#include "kernel/rpc/state.h"

#define PAUSE_LEAST (20 * OCTO_MS) /* first delay before HELLO is retried */
#define PAUSE_MOST  OCTO_SECOND

/* ---- To ask others --------------------------------------------------------------------------- */

static void hello_soon(struct peer *peer, octo_time_ns now)
{
    peer->reached = false;
    peer->hello_at = now;
    peer->hello_pause = PAUSE_LEAST;
}

void octo_rpc_up(struct octo_rpc *rpc, octo_time_ns now, octo_node_id node, bool up)
{
    struct peer *const peer = &rpc->peers[octo_slot(node)];
    octo_assert(node >= 1 && node <= OCTO_NODE_ID_MAX);
    if (peer->node != node && peer->node != 0)
        rpc_lost(rpc, peer->node); /* a newer node has taken its slot */
    peer->node = node;
    peer->up = up;
    hello_soon(peer, now); /* it may be another incarnation */
}

bool octo_rpc_reached(const struct octo_rpc *rpc, octo_node_id node)
{
    const struct peer *const peer = &rpc->peers[octo_slot(node)];
    return peer->node == node && peer->reached;
}

void tickets_given(struct octo_rpc *rpc, octo_node_id from, const struct frame *frame)
{
    struct peer *const peer = &rpc->peers[octo_slot(from)];
    if (!peer->up || peer->reached || frame->ticket != rpc->incarnation)
        return; /* late, duplicate, or for an earlier incarnation of this node */
    if (peer->incarnation != 0 && peer->incarnation != frame->extra)
        rpc_lost(rpc, from);
    peer->ticket = frame->number;
    peer->incarnation = frame->extra;
    peer->bytes_max = frame->place;
    peer->reached = true;
}

void tickets_void(struct octo_rpc *rpc, octo_time_ns now, octo_node_id from, uint64_t ticket)
{
    struct peer *const peer = &rpc->peers[octo_slot(from)];
    if (peer->reached && peer->ticket == ticket)
        hello_soon(peer, now);
}

void tickets_tick(struct octo_rpc *rpc, const struct octo_rpc_link *link, octo_time_ns now)
{
    const struct frame hello = {
        .kind = FRAME_HELLO, .place = rpc->config.bytes_max, .ticket = rpc->incarnation};
    for (uint32_t slot = 1; slot <= OCTO_NODES_MAX; slot++) {
        struct peer *const peer = &rpc->peers[slot];
        if (!peer->up || peer->reached || now < peer->hello_at)
            continue;
        peer->hello_at = now + peer->hello_pause;
        peer->hello_pause = octo_min_u64(2 * peer->hello_pause, PAUSE_MOST);
        (void)rpc_send(rpc, link, peer->node, &hello); /* if lost, it is retried */
    }
}

octo_time_ns tickets_deadline(const struct octo_rpc *rpc)
{
    octo_time_ns due = OCTO_NEVER;
    for (uint32_t slot = 1; slot <= OCTO_NODES_MAX; slot++) {
        const struct peer *const peer = &rpc->peers[slot];
        if (peer->up && !peer->reached)
            due = octo_min_u64(due, peer->hello_at);
    }
    return due;
}

/* ---- For others to ask ----------------------------------------------------------------------- */

static const struct grant *grant_for(struct octo_rpc *rpc, struct peer *peer, uint64_t incarnation)
{
    if (peer->force.ticket != 0 && peer->force.incarnation == incarnation)
        return &peer->force;
    if (peer->offer.ticket == 0 || peer->offer.incarnation != incarnation) {
        peer->offer = (struct grant){.incarnation = incarnation};
        while (peer->offer.ticket == 0)
            peer->offer.ticket = octo_mix(rpc->incarnation + ++rpc->tickets);
    }
    return &peer->offer;
}

void tickets_hello(struct octo_rpc *rpc, const struct octo_rpc_link *link, octo_node_id from,
                   const struct frame *frame)
{
    struct peer *const peer = &rpc->peers[octo_slot(from)];
    const struct grant *const grant = grant_for(rpc, peer, frame->ticket);
    const struct frame ticket = {
        .kind = FRAME_TICKET,
        .place = rpc->config.bytes_max,
        .ticket = frame->ticket,
        .number = grant->ticket,
        .extra = rpc->incarnation,
    };
    (void)rpc_send(rpc, link, from, &ticket); /* if lost, the peer repeats HELLO */
}

static void see(struct grant *grant, uint64_t number)
{
    const uint64_t steps = number - grant->last;
    if (number > grant->last) {
        for (uint64_t i = 1; i <= steps && i <= WINDOW; i++)
            grant->seen[(grant->last + i) % WINDOW / 64] &= ~(1ull << ((grant->last + i) % 64));
        grant->last = number;
    }
    grant->seen[number % WINDOW / 64] |= 1ull << (number % 64);
}

enum admission tickets_admit(struct octo_rpc *rpc, octo_node_id from, const struct frame *frame)
{
    struct peer *const peer = &rpc->peers[octo_slot(from)];
    struct grant *const grant = &peer->force;
    const uint64_t number = frame->number;
    if (frame->ticket == peer->offer.ticket) {
        *grant = peer->offer;
        peer->offer = (struct grant){0};
    }
    if (frame->ticket != grant->ticket)
        return ADMIT_VOID;
    if (number + WINDOW <= grant->last ||
        (number <= grant->last && (grant->seen[number % WINDOW / 64] >> (number % 64) & 1) != 0))
        return ADMIT_DOUBLED;
    see(grant, number);
    return ADMIT_NEW;
}
