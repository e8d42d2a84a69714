/* The pool of links: when they are dialed, accepted and closed, and the events that report this. */
#include "server/transport/endpoint.h"

#include <sodium.h>

#define PAUSE_SHARE 16u /* the first backoff is this fraction of the longest */

/* ---- What `next` tells
 * ----------------------------------------------------------------------- */

octo_stream link_stream(const struct octo_endpoint *endpoint, const struct link *link)
{
    return (octo_stream)(link - endpoint->links);
}

void link_tell(struct octo_endpoint *endpoint, struct link *link, uint8_t tell)
{
    const octo_stream stream = link_stream(endpoint, link);
    octo_assert(stream < endpoint->link_count);
    link->tell |= tell;
    if (link->listed)
        return;
    link->listed = true;
    link->next = OCTO_STREAM_NONE;
    if (endpoint->first == OCTO_STREAM_NONE)
        endpoint->first = stream;
    else
        endpoint->links[endpoint->last].next = stream;
    endpoint->last = stream;
}

void link_write(struct octo_endpoint *endpoint, struct link *link)
{
    octo_assert(link->state != LINK_FREE);
    octo_assert(link->state != LINK_OVER);
    if (link->writing)
        return;
    link->writing = true;
    link_tell(endpoint, link, TELL_WRITE);
}

/* ---- Time
 * ------------------------------------------------------------------------------------
 */

void pool_due(struct octo_endpoint *endpoint, octo_time_ns time)
{
    endpoint->due = octo_min_u64(endpoint->due, time);
}

static octo_time_ns patience(const struct octo_endpoint *endpoint, const struct link *link)
{
    const bool bulk = link->kind == LINK_BULK || link->kind == LINK_SHIP;
    return bulk ? endpoint->silence_ns * BULK_PATIENCE : endpoint->silence_ns;
}

/* Returns the link's next deadline. */
static octo_time_ns link_due(const struct octo_endpoint *endpoint, const struct link *link)
{
    switch (link->state) {
    case LINK_FREE:
        return link->dialed && endpoint->peers[link->node].known &&
                       (endpoint->standby >> link->node & 1) == 0
                   ? endpoint->peers[link->node].redial_at[link->kind]
                   : OCTO_NEVER;
    case LINK_UP: {
        const octo_time_ns silent = link->heard + patience(endpoint, link);
        return link->dialed ? octo_min_u64(silent, link->ping_at) : silent;
    }
    case LINK_CONNECTING:
    case LINK_FIRST:
    case LINK_SECOND:
    case LINK_THIRD:
    case LINK_WELCOME:
    case LINK_PARTING:
        return link->since + endpoint->handshake_ns;
    case LINK_OVER:
        break;
    }
    return OCTO_NEVER;
}

static void link_begin(struct octo_endpoint *endpoint, struct link *link, octo_time_ns now)
{
    octo_assert(link->state == LINK_FREE);
    octo_assert(link->tell == 0);
    octo_assert(!link->sending.has_key); /* link_forget has wiped the previous keys. */
    octo_assert(!link->receiving.has_key);
    link->since = now;
    link->in = (struct record_reader){.bytes = link->hand_in, .capacity = sizeof link->hand_in};
    link->out_used = link->out_sent = 0;
    link->refusal = OCTO_REFUSAL_NONE;
    link->detail = 0;
    link->receiving_at = 0;
    link->contest = (struct transport_contest){0};
    link->ping = link->pong = link->writing = false;
    pool_due(endpoint, now + endpoint->handshake_ns);
}

/* Acts on a link whose deadline has come. */
static void link_act(struct octo_endpoint *endpoint, struct link *link, octo_time_ns now)
{
    if (link->state == LINK_FREE) {
        link_begin(endpoint, link, now);
        link->state = LINK_CONNECTING;
        link_tell(endpoint, link, TELL_CONNECT);
    } else if (link->state == LINK_PARTING) {
        link_refuse(endpoint, link, now, link->refusal, link->detail);
    } else if (link->state != LINK_UP) {
        link_refuse(endpoint, link, now, OCTO_REFUSAL_SLOW, 0);
    } else if (now >= link->heard + patience(endpoint, link)) {
        link_refuse(endpoint, link, now, OCTO_REFUSAL_SILENT, 0);
    } else {
        octo_assert(link->dialed);
        octo_assert(now >= link->ping_at);
        link->ping_at = now + endpoint->silence_ns / SILENCE_SHARE;
        link->ping = true;
        link_write(endpoint, link);
    }
}

/* A process that was paused runs its timers before it reads the bytes that arrived meanwhile. Its
 * own pause must not count as a peer's silence. */
static void forgive(struct octo_endpoint *endpoint, octo_time_ns now)
{
    if (now - endpoint->due <= endpoint->silence_ns / SILENCE_SHARE)
        return;
    const octo_time_ns slept = now - endpoint->due;
    for (octo_stream i = 0; i < endpoint->link_count; i++) {
        struct link *const link = &endpoint->links[i];
        link->since = octo_min_u64(link->since + slept, now);
        link->heard = octo_min_u64(link->heard + slept, now);
    }
}

void pool_tick(struct octo_endpoint *endpoint, octo_time_ns now)
{
    if (now < endpoint->due)
        return;
    forgive(endpoint, now);
    endpoint->due = OCTO_NEVER;
    for (octo_stream i = 0; i < endpoint->links_used; i++) {
        struct link *const link = &endpoint->links[i];
        if (link_due(endpoint, link) <= now)
            link_act(endpoint, link, now);
        pool_due(endpoint, link_due(endpoint, link));
    }
}

/* ---- Ends
 * ------------------------------------------------------------------------------------
 */

/* Discards the incomplete messages that the other node has sent on this link. */
static void forget_accepted(struct octo_endpoint *endpoint, const struct link *link)
{
    struct peer *const peer = &endpoint->peers[link->node];
    octo_assert((peer->accepted[link->kind] == link_stream(endpoint, link)) ==
                (link->state == LINK_UP));
    if (peer->accepted[link->kind] != link_stream(endpoint, link))
        return;
    peer->accepted[link->kind] = OCTO_STREAM_NONE;
    for (uint32_t lane = 1; lane <= LANES; lane++) {
        if (lane_kind((enum octo_lane)lane) == link->kind)
            peer->assemblies[lane - 1].used = 0;
    }
}

/* Links for optional lanes are dialed after the first link, whose handshake says whether the node
 * accepts them. A node that does not would refuse them again and again. */
void pool_takes(struct octo_endpoint *endpoint, octo_node_id node, octo_time_ns now, uint32_t lanes)
{
    struct peer *const peer = &endpoint->peers[node];
    peer->takes = (uint8_t)(lanes & endpoint->lanes & LANES_WANTED);
    for (uint32_t kind = LINK_RPC; kind < LINK_KINDS; kind++) {
        if (!lanes_have(peer->takes, (enum link_kind)kind) || peer->redial_at[kind] != OCTO_NEVER)
            continue;
        peer->redial_at[kind] = now;
        pool_due(endpoint, now);
    }
}

/* The link has ended. Messages to the node have to wait for another link, or are lost. */
static void forget_dialed(struct octo_endpoint *endpoint, struct link *link, octo_time_ns now)
{
    struct peer *const peer = &endpoint->peers[link->node];
    octo_time_ns *const pause = &peer->pause[link->kind];
    const uint16_t bit = (uint16_t)(1u << link->node);
    const bool was_up = link->state == LINK_UP;
    octo_assert(peer->dialed[link->kind] == link_stream(endpoint, link));
    octo_assert(was_up || (endpoint->gained[link->kind] & bit) == 0);
    endpoint->up[link->kind] &= (uint16_t)~bit;
    for (uint32_t lane = 1; lane <= LANES; lane++) {
        if (lane_kind((enum octo_lane)lane) == link->kind)
            endpoint->counts.messages_dropped += queue_clear(&peer->queues[lane - 1]);
    }
    if (was_up && link->kind != LINK_BULK) {
        if ((endpoint->gained[link->kind] & bit) != 0)
            endpoint->gained[link->kind] &= (uint16_t)~bit; /* UP was never reported */
        else
            endpoint->lost[link->kind] |= bit;
    }
    if (was_up && link->kind == LINK_MESSAGES)
        peer->takes = 0;
    if (was_up && now - link->since >= endpoint->redial_ns)
        *pause = 0;
    const bool again = link->kind < LINK_RPC || lanes_have(peer->takes, link->kind);
    peer->redial_at[link->kind] = again ? now + *pause : OCTO_NEVER;
    *pause = octo_min_u64(octo_max_u64(2 * *pause, endpoint->redial_ns / PAUSE_SHARE),
                          endpoint->redial_ns);
    pool_due(endpoint, peer->redial_at[link->kind]);
}

static void link_forget(struct octo_endpoint *endpoint, struct link *link, octo_time_ns now)
{
    if (link->dialed)
        forget_dialed(endpoint, link, now);
    else if (link->node != 0)
        forget_accepted(endpoint, link);
    uint8_t shown[NOISE_KEY_BYTES]; /* `next` still reports this key */
    memcpy(shown, link->handshake.rs, sizeof shown);
    sodium_memzero(&link->handshake, sizeof link->handshake);
    memcpy(link->handshake.rs, shown, sizeof shown);
    sodium_memzero(&link->sending, sizeof link->sending);
    sodium_memzero(&link->receiving, sizeof link->receiving);
    link->tell &= TELL_REFUSED;
}

void link_refuse(struct octo_endpoint *endpoint, struct link *link, octo_time_ns now,
                 enum octo_refusal refusal, uint64_t detail)
{
    if (link->state == LINK_FREE || link->state == LINK_OVER)
        return;
    octo_assert(refusal < OCTO_REFUSAL_COUNT);
    if (refusal != OCTO_REFUSAL_NONE)
        endpoint->counts.refusals[refusal]++;
    link_forget(endpoint, link, now);
    link->refusal = refusal;
    link->detail = detail;
    link->state = LINK_OVER;
    link_tell(endpoint, link, 0);
}

void link_end(struct octo_endpoint *endpoint, struct link *link, octo_time_ns now)
{
    const bool shaking = link->state == LINK_SECOND || link->state == LINK_WELCOME;
    if (link->state == LINK_FREE || link->state == LINK_OVER)
        return;
    if (link->state == LINK_PARTING) {
        endpoint->counts.refusals[link->refusal] += link->refusal != OCTO_REFUSAL_NONE;
    } else if (link->dialed && shaking) {
        endpoint->counts.refusals[OCTO_REFUSAL_UNWELCOME]++;
        link->refusal = OCTO_REFUSAL_UNWELCOME;
        link->detail = link->state == LINK_WELCOME ? TRANSPORT_PEER_SHOWED_KEY : 0;
        link_tell(endpoint, link, TELL_REFUSED);
    } else if (link->in.used > 0) {
        endpoint->counts.refusals[OCTO_REFUSAL_TRUNCATED]++;
    }
    link_forget(endpoint, link, now);
    link->state = LINK_FREE;
    link->node = link->dialed ? link->node : 0;
}

/* ---- Beginnings
 * ------------------------------------------------------------------------------
 */

/* A refused link whose reason has not been sent yet also counts. So there is always a free link,
 * provided that CLOSE was reported for every link that is over. */
static bool unproven(const struct link *link)
{
    return !link->dialed &&
           (link->state == LINK_FIRST || link->state == LINK_THIRD || link->state == LINK_PARTING);
}

/* There are too many unauthenticated links, so this closes the oldest one of the address that has
 * the most. A flood thus evicts its own connections, unless it comes from many addresses. */
static void evict(struct octo_endpoint *endpoint, octo_time_ns now)
{
    struct link *victim = NULL;
    uint32_t most = 0;
    for (octo_stream i = endpoint->dialed_count; i < endpoint->link_count; i++) {
        struct link *const link = &endpoint->links[i];
        uint32_t same = 0;
        if (!unproven(link))
            continue;
        for (octo_stream j = endpoint->dialed_count; j < endpoint->link_count; j++)
            same += unproven(&endpoint->links[j]) && endpoint->links[j].source == link->source;
        if (same > most || (same == most && link->since < victim->since)) {
            victim = link;
            most = same;
        }
    }
    octo_assert(victim != NULL); /* called only when there are too many */
    const bool named = victim->state == LINK_PARTING;
    link_refuse(endpoint, victim, now, named ? victim->refusal : OCTO_REFUSAL_FLOOD,
                named ? victim->detail : 0);
}

octo_stream pool_accept(struct octo_endpoint *endpoint, octo_time_ns now, uint64_t source)
{
    struct link *free_link = NULL;
    uint32_t count = 0;
    for (octo_stream i = endpoint->dialed_count; i < endpoint->link_count; i++) {
        struct link *const link = &endpoint->links[i];
        count += unproven(link);
        if (free_link == NULL && link->state == LINK_FREE)
            free_link = link;
    }
    if (free_link == NULL) {
        endpoint->counts.refusals[OCTO_REFUSAL_FLOOD]++;
        return OCTO_STREAM_NONE;
    }
    octo_assert(!free_link->dialed);
    octo_assert(free_link->node == 0);
    free_link->source = source;
    endpoint->links_used =
        (uint32_t)octo_max_u64(endpoint->links_used, link_stream(endpoint, free_link) + 1);
    link_begin(endpoint, free_link, now);
    handshake_begin(endpoint, free_link);
    if (count >= endpoint->unproven_max)
        evict(endpoint, now);
    return link_stream(endpoint, free_link);
}

void link_up(struct octo_endpoint *endpoint, struct link *link, octo_time_ns now)
{
    struct peer *const peer = &endpoint->peers[link->node];
    octo_assert(link->state == (link->dialed ? LINK_WELCOME : LINK_THIRD));
    octo_assert(peer->known); /* A node that leaves the list loses its links at once. */
    octo_assert(link->in.used == 0);
    /* Nothing is left of the previous connection on this link. */
    octo_assert(link->refusal == OCTO_REFUSAL_NONE && link->detail == 0);
    octo_assert(link->receiving_at == 0 && link->contest.last == 0);
    octo_assert(!link->ping && !link->pong);
    link->state = LINK_UP;
    link->since = link->heard = now;
    link->ping_at = now + endpoint->silence_ns / SILENCE_SHARE;
    endpoint->counts.handshakes++;
    pool_due(endpoint, link_due(endpoint, link));
    if (link->dialed) {
        /* Nothing is queued while the link is down. */
        octo_assert(peer_queue(peer, kind_lane(link->kind))->used == 0);
        endpoint->up[link->kind] |= (uint16_t)(1u << link->node);
        if (link->kind != LINK_BULK)
            endpoint->gained[link->kind] |= (uint16_t)(1u << link->node);
        return;
    }
    /* The new connection has won its claim, so the old one is of no use any more. */
    if (peer->accepted[link->kind] != OCTO_STREAM_NONE)
        link_refuse(endpoint, &endpoint->links[peer->accepted[link->kind]], now, OCTO_REFUSAL_NONE,
                    0);
    octo_assert(peer->accepted[link->kind] == OCTO_STREAM_NONE);
    peer->accepted[link->kind] = link_stream(endpoint, link);
    link->in = (struct record_reader){.bytes = peer->records[link->kind],
                                      .capacity = endpoint->record_bytes_max};
}

void pool_begin(struct octo_endpoint *endpoint, octo_time_ns now)
{
    octo_stream stream = 0;
    endpoint->first = endpoint->last = OCTO_STREAM_NONE;
    for (octo_node_id id = 1; id <= OCTO_NODES_MAX; id++) {
        struct peer *const peer = &endpoint->peers[id];
        for (uint32_t kind = 0; kind < LINK_KINDS; kind++) {
            peer->accepted[kind] = peer->dialed[kind] = OCTO_STREAM_NONE;
            peer->redial_at[kind] = OCTO_NEVER;
            if ((endpoint->placed >> id & 1) == 0 ||
                !lanes_have(endpoint->lanes, (enum link_kind)kind))
                continue;
            struct link *const link = &endpoint->links[stream];
            link->dialed = true;
            link->kind = (enum link_kind)kind;
            link->node = id;
            peer->dialed[kind] = stream++;
        }
    }
    octo_assert(stream == endpoint->dialed_count);
    endpoint->due = now;
}

void pool_standby(struct octo_endpoint *endpoint, octo_time_ns now, uint32_t nodes)
{
    endpoint->standby = (uint16_t)nodes;
    for (octo_stream i = 0; i < endpoint->dialed_count; i++) {
        if ((nodes >> endpoint->links[i].node & 1) != 0)
            link_refuse(endpoint, &endpoint->links[i], now, OCTO_REFUSAL_NONE, 0);
    }
    pool_due(endpoint, now);
}

void pool_know(struct octo_endpoint *endpoint, octo_time_ns now, uint32_t nodes, uint32_t revoked)
{
    for (octo_stream i = 0; i < endpoint->link_count; i++) {
        if ((revoked >> endpoint->links[i].node & 1) != 0)
            link_refuse(endpoint, &endpoint->links[i], now, OCTO_REFUSAL_NONE, 0);
    }
    for (octo_node_id id = 1; id <= OCTO_NODES_MAX; id++) {
        struct peer *const peer = &endpoint->peers[id];
        const bool known = (nodes >> id & 1) != 0;
        for (uint32_t kind = 0; known && !peer->known && kind < LINK_KINDS; kind++)
            peer->redial_at[kind] = kind < LINK_RPC ? now : OCTO_NEVER;
        peer->known = known;
    }
    pool_due(endpoint, now);
}
