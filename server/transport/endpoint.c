/* An endpoint's memory, and the functions of octo_transport_noise. */
#include "server/transport/endpoint.h"

#include <sodium.h>

/* A gap follows every buffer, and AddressSanitizer reports any access to it. All builds have the
 * gaps, because the size of an allocation selects its faults in a simulation. */
#define GAP_BYTES 64u

#if defined(__has_feature)
#if __has_feature(address_sanitizer)
#define ENDPOINT_POISONS 1
#endif
#endif
#if defined(__SANITIZE_ADDRESS__)
#define ENDPOINT_POISONS 1
#endif
#if defined(ENDPOINT_POISONS)
#include <sanitizer/asan_interface.h>
#define POISON(at, size)   __asan_poison_memory_region((at), (size))
#define UNPOISON(at, size) __asan_unpoison_memory_region((at), (size))
#else
#define POISON(at, size)   ((void)(at), (void)(size))
#define UNPOISON(at, size) ((void)(at), (void)(size))
#endif

#define MESSAGE_BYTES_MIN 64u
#define MESSAGE_BYTES_MAX (1u << 30)
#define UNPROVEN_MAX      1024u
#define SPARE_LINKS       4u /* for links accepted before the CLOSE of others was reported */

/* ---- Limits and memory
 * ----------------------------------------------------------------------- */

struct octo_transport_config transport_config_filled(const struct octo_transport_config *config)
{
    struct octo_transport_config full = *config;
    const uint64_t queue = 4ull * (config->message_bytes_max + QUEUE_HEADER_BYTES);
    full.queue_bytes =
        config->queue_bytes != 0 ? config->queue_bytes : (uint32_t)octo_min_u64(queue, UINT32_MAX);
    full.unproven_max = config->unproven_max != 0 ? config->unproven_max : 32;
    full.handshake_ns = config->handshake_ns != 0 ? config->handshake_ns : 5 * OCTO_SECOND;
    full.silence_ns = config->silence_ns != 0 ? config->silence_ns : TRANSPORT_SILENCE_NS;
    full.redial_ns = config->redial_ns != 0 ? config->redial_ns : TRANSPORT_REDIAL_NS;
    full.lanes |= LANES_ALWAYS;
    return full;
}

bool transport_peers_ok(const struct octo_transport_config *config)
{
    static const uint8_t zeros[NOISE_KEY_BYTES];
    if (config->peer_count > OCTO_TRANSPORT_PEERS_MAX)
        return false;
    for (uint32_t i = 0; i < config->peer_count; i++) {
        const struct octo_transport_peer *const peer = &config->peers[i];
        if (peer->node_id < 1 || peer->node_id > OCTO_NODES_MAX ||
            memcmp(peer->key, zeros, sizeof zeros) == 0)
            return false;
        for (uint32_t j = 0; j < i; j++) {
            if (memcmp(config->peers[j].key, peer->key, sizeof peer->key) == 0)
                return false; /* a key identifies only one node */
        }
    }
    return true;
}

static bool config_ok(const struct octo_transport_config *config)
{
    const struct octo_transport_config full = transport_config_filled(config);
    return config->cluster_id != 0 && config->node_id >= 1 && config->node_id <= OCTO_NODES_MAX &&
           config->message_bytes_max >= MESSAGE_BYTES_MIN &&
           config->message_bytes_max <= MESSAGE_BYTES_MAX &&
           full.queue_bytes >= config->message_bytes_max + QUEUE_HEADER_BYTES &&
           full.unproven_max <= UNPROVEN_MAX && full.handshake_ns < OCTO_NEVER / 4 &&
           full.silence_ns >= SILENCE_MIN_NS && full.silence_ns < OCTO_NEVER / 4 / BULK_PATIENCE &&
           full.redial_ns < OCTO_NEVER / 4 && (config->lanes & ~LANES_WANTED) == 0 &&
           (config->later & ~((2u << OCTO_NODES_MAX) - 2)) == 0 && transport_peers_ok(config);
}

static uint16_t others(const struct octo_transport_config *config)
{
    uint16_t nodes = 0;
    for (uint32_t i = 0; i < config->peer_count; i++) {
        if (config->peers[i].node_id != config->node_id)
            nodes |= (uint16_t)(1u << config->peers[i].node_id);
    }
    return nodes;
}

static uint32_t record_bytes(const struct octo_transport_config *config)
{
    return RECORD_EXTRA + (uint32_t)octo_min_u64(config->message_bytes_max, RECORD_TEXT_MAX);
}

/* The memory layout, in the order in which `place` allocates it. */
struct places {
    uint8_t *base; /* NULL: only measure the size */
    size_t used;
};

static void *place(struct places *places, size_t size)
{
    const size_t at = places->used;
    places->used += octo_align_up(size, 64) + GAP_BYTES;
    if (places->base == NULL)
        return NULL;
    POISON(places->base + at + size, places->used - at - size);
    return places->base + at;
}

static uint32_t outgoing_bytes(const struct octo_transport_config *config)
{
    const uint32_t two = 2 * record_bytes(config); /* one is sent while the next is prepared */
    return two > HAND_BYTES + RECORD_EXTRA ? two : HAND_BYTES + RECORD_EXTRA;
}

/* Allocates the memory of a peer, and of the links that are dialed to it. */
static void peer_place(struct octo_endpoint *endpoint, struct places *places,
                       const struct octo_transport_config *full, octo_node_id id)
{
    for (uint32_t lane = 1; lane <= LANES; lane++) {
        if ((full->lanes >> lane & 1) == 0)
            continue;
        uint8_t *const queue = place(places, full->queue_bytes);
        uint8_t *const assembly = place(places, full->message_bytes_max);
        if (endpoint != NULL) {
            queue_init(&endpoint->peers[id].queues[lane - 1], queue, full->queue_bytes);
            endpoint->peers[id].assemblies[lane - 1].bytes = assembly;
        }
    }
    for (uint32_t kind = 0; kind < LINK_KINDS; kind++) {
        if (!lanes_have(full->lanes, (enum link_kind)kind))
            continue;
        uint8_t *const record = place(places, record_bytes(full));
        uint8_t *const out = place(places, outgoing_bytes(full));
        if (endpoint != NULL) {
            octo_assert(endpoint->dialed_count < endpoint->link_count);
            struct link *const link = &endpoint->links[endpoint->dialed_count++];
            endpoint->peers[id].records[kind] = record;
            link->out = out;
            link->out_capacity = outgoing_bytes(full);
        }
    }
}

/* Builds the endpoint at `base`, or only measures its size if `base` is NULL. */
static size_t layout(uint8_t *base, const struct octo_transport_config *full)
{
    struct places places = {.base = base};
    const uint16_t nodes = (uint16_t)(others(full) | (full->later & ~(1u << full->node_id)));
    const uint32_t count = (uint32_t)__builtin_popcount(nodes);
    /* two lanes share one link */
    const uint32_t kinds = (uint32_t)__builtin_popcount(full->lanes) - 1;
    const uint32_t links = 2 * kinds * count + full->unproven_max + SPARE_LINKS;
    struct octo_endpoint *const endpoint = place(&places, sizeof *endpoint);
    struct link *const table = place(&places, links * sizeof *table);
    uint8_t *const plain = place(&places, octo_max_u64(record_bytes(full), HAND_BYTES));
    if (endpoint != NULL) {
        memset(endpoint, 0, sizeof *endpoint);
        memset(table, 0, links * sizeof *table);
        endpoint->links = table;
        endpoint->link_count = links;
        endpoint->plain = plain;
        endpoint->placed = nodes;
    }
    for (octo_node_id id = 1; id <= OCTO_NODES_MAX; id++) {
        if ((nodes >> id & 1) != 0)
            peer_place(endpoint, &places, full, id);
    }
    return places.used;
}

static size_t noise_bytes(const struct octo_transport_config *config)
{
    if (!config_ok(config))
        return 0;
    const struct octo_transport_config full = transport_config_filled(config);
    return layout(NULL, &full);
}

/* ---- Life
 * ------------------------------------------------------------------------------------
 */

static enum octo_err own_key_ok(const struct octo_transport_config *config,
                                const uint8_t own[NOISE_KEY_BYTES])
{
    bool listed = false, ours = false;
    for (uint32_t i = 0; i < config->peer_count; i++) {
        const bool same = memcmp(config->peers[i].key, own, NOISE_KEY_BYTES) == 0;
        if (same && config->peers[i].node_id != config->node_id)
            return OCTO_ERR_IDENTITY;
        listed = listed || config->peers[i].node_id == config->node_id;
        ours = ours || same;
    }
    return listed && !ours ? OCTO_ERR_IDENTITY : OCTO_ERR_OK;
}

/* Returns the nodes that have a key in the endpoint's list which the new list lacks. */
static uint32_t revoked(const struct octo_endpoint *endpoint,
                        const struct octo_transport_config *config)
{
    uint32_t nodes = 0;
    for (uint32_t i = 0; i < endpoint->key_count; i++) {
        const struct octo_transport_peer *const old = &endpoint->keys[i];
        bool kept = false;
        for (uint32_t j = 0; !kept && j < config->peer_count; j++)
            kept = config->peers[j].node_id == old->node_id &&
                   memcmp(config->peers[j].key, old->key, sizeof old->key) == 0;
        nodes |= kept ? 0 : 1u << old->node_id;
    }
    return nodes;
}

static void list_take(struct octo_endpoint *endpoint, octo_time_ns now,
                      const struct octo_transport_config *config)
{
    pool_know(endpoint, now, others(config), revoked(endpoint, config));
    if (config->peer_count > 0)
        memcpy(endpoint->keys, config->peers, config->peer_count * sizeof *config->peers);
    endpoint->key_count = config->peer_count;
}

/* The random bytes are a key, so only a hash of them may be sent. */
static uint32_t incarnation_of(const struct octo_transport_config *config)
{
    uint8_t hash[crypto_generichash_BYTES_MIN];

    (void)crypto_generichash(hash, sizeof hash, config->random, sizeof config->random, NULL, 0);
    return 1 + octo_get_u32(hash) % 0xffffffu;
}

enum octo_err endpoint_init(const struct noise_suite *suite, void *block, size_t size,
                            const struct octo_transport_config *config, octo_time_ns now,
                            struct octo_endpoint **endpoint)
{
    octo_assert((uintptr_t)block % 64 == 0);
    if (!config_ok(config))
        return OCTO_ERR_RANGE;
    const struct octo_transport_config full = transport_config_filled(config);
    if (size < layout(NULL, &full))
        return OCTO_ERR_FULL;
    if (sodium_init() < 0) /* picks the code for this processor */
        return OCTO_ERR_IO;
    uint8_t key[NOISE_KEY_BYTES];
    suite->public_key(config->secret, key);
    const enum octo_err err = own_key_ok(config, key);
    if (err != OCTO_ERR_OK)
        return err;

    UNPOISON(block, size);
    (void)layout(block, &full);
    struct octo_endpoint *const made = block;
    made->suite = suite;
    memcpy(made->key, key, sizeof key);
    made->cluster_id = full.cluster_id;
    made->tag = full.tag;
    made->process.incarnation = incarnation_of(&full);
    made->node_id = full.node_id;
    memcpy(made->secret, full.secret, sizeof made->secret);
    memcpy(made->random, full.random, sizeof made->random);
    made->message_bytes_max = full.message_bytes_max;
    made->record_bytes_max =
        (uint32_t)octo_min_u64(record_bytes(&full), RECORD_HEADER_BYTES + suite->message_bytes_max);
    made->unproven_max = full.unproven_max;
    made->handshake_ns = full.handshake_ns;
    made->silence_ns = full.silence_ns;
    made->receiving_ns = full.receiving_ns;
    made->redial_ns = full.redial_ns;
    made->lanes = full.lanes;
    made->links_used = made->dialed_count;
    for (octo_stream i = made->dialed_count; i < made->link_count; i++) {
        made->links[i].out = made->links[i].hand_out;
        made->links[i].out_capacity = sizeof made->links[i].hand_out;
    }
    pool_begin(made, now);
    list_take(made, now, &full);
    *endpoint = made;
    return OCTO_ERR_OK;
}

static enum octo_err noise_init(void *block, size_t size,
                                const struct octo_transport_config *config, octo_time_ns now,
                                struct octo_endpoint **endpoint)
{
    return endpoint_init(&noise_suite_sodium, block, size, config, now, endpoint);
}

static enum octo_err noise_allow(struct octo_endpoint *endpoint, octo_time_ns now,
                                 const struct octo_transport_peer *peers, uint32_t peer_count)
{
    const struct octo_transport_config list = {
        .node_id = endpoint->node_id, .peers = peers, .peer_count = peer_count};
    if (!transport_peers_ok(&list) || (others(&list) & ~endpoint->placed) != 0)
        return OCTO_ERR_RANGE;
    const enum octo_err err = own_key_ok(&list, endpoint->key);
    if (err == OCTO_ERR_OK)
        list_take(endpoint, now, &list);
    return err;
}

static uint32_t noise_streams(const struct octo_endpoint *endpoint)
{
    return endpoint->link_count;
}

static struct link *link_at(struct octo_endpoint *endpoint, octo_stream stream)
{
    octo_assert(stream < endpoint->link_count);
    return &endpoint->links[stream];
}

static void noise_connected(struct octo_endpoint *endpoint, octo_time_ns now, octo_stream stream)
{
    struct link *const link = link_at(endpoint, stream);
    (void)now;
    if (link->state == LINK_CONNECTING)
        handshake_begin(endpoint, link);
}

static void noise_closed(struct octo_endpoint *endpoint, octo_time_ns now, octo_stream stream)
{
    link_end(endpoint, link_at(endpoint, stream), now);
}

/* ---- Bytes
 * -----------------------------------------------------------------------------------
 */

static uint32_t noise_receive(struct octo_endpoint *endpoint, octo_time_ns now, octo_stream stream,
                              const uint8_t *bytes, uint32_t size)
{
    struct link *const link = link_at(endpoint, stream);
    uint32_t used = 0;
    while (used < size && endpoint->message.kind == 0) {
        struct record record;
        uint32_t taken;
        if (link->state == LINK_FREE || link->state == LINK_CONNECTING ||
            link->state == LINK_PARTING || link->state == LINK_OVER)
            return size;
        const enum record_found found =
            record_read(&link->in, bytes + used, size - used, &taken, &record);
        octo_assert(taken <= size - used);
        octo_assert(taken > 0 || found == RECORD_OVERSIZED);
        used += taken;
        endpoint->counts.bytes_received += taken;
        if (link->state == LINK_UP)
            link->heard = now;
        if (found == RECORD_OVERSIZED)
            link_refuse(endpoint, link, now,
                        link->state == LINK_FIRST ? OCTO_REFUSAL_GREETING : OCTO_REFUSAL_OVERSIZED,
                        0);
        else if (found == RECORD_WHOLE && link->state == LINK_UP)
            lanes_record(endpoint, link, now, &record);
        else if (found == RECORD_WHOLE)
            handshake_record(endpoint, link, now, &record);
    }
    if (used == size && link->state == LINK_UP)
        lanes_progress(endpoint, link, now);
    return used;
}

static uint32_t noise_output(struct octo_endpoint *endpoint, octo_time_ns now, octo_stream stream,
                             const uint8_t **bytes)
{
    struct link *const link = link_at(endpoint, stream);
    if (link->state == LINK_UP && link->out_sent == link->out_used) {
        link->out_sent = link->out_used = 0;
        lanes_fill(endpoint, link, now);
    }
    if (link->state == LINK_FREE || link->state == LINK_OVER || link->out_sent == link->out_used) {
        link->writing = false;
        return 0;
    }
    octo_assert(link->out_sent < link->out_used);
    octo_assert(link->out_used <= link->out_capacity);
    *bytes = link->out + link->out_sent;
    return link->out_used - link->out_sent;
}

static void noise_sent(struct octo_endpoint *endpoint, octo_time_ns now, octo_stream stream,
                       uint32_t size)
{
    struct link *const link = link_at(endpoint, stream);
    if (link->state == LINK_FREE || link->state == LINK_OVER)
        return;
    octo_assert(size <= link->out_used - link->out_sent);
    link->out_sent += size;
    endpoint->counts.bytes_sent += size;
    if (link->out_sent < link->out_used)
        return;
    link->out_sent = link->out_used = 0;
    if (link->state == LINK_PARTING)
        link_refuse(endpoint, link, now, link->refusal, link->detail);
}

static bool noise_up(const struct octo_endpoint *endpoint, octo_node_id node, enum octo_lane lane)
{
    return node <= OCTO_NODES_MAX && lane >= OCTO_LANE_KERNEL && lane < OCTO_LANE_COUNT &&
           (endpoint->lanes >> lane & 1) != 0 && (endpoint->up[lane_kind(lane)] >> node & 1) != 0;
}

uint32_t transport_connected(const struct octo_endpoint *endpoint)
{
    return endpoint->up[lane_kind(OCTO_LANE_KERNEL)];
}

static enum octo_err noise_send(struct octo_endpoint *endpoint, octo_time_ns now, octo_node_id to,
                                enum octo_lane lane, const uint8_t *bytes, uint32_t size)
{
    (void)now;
    if (to < 1 || to > OCTO_NODES_MAX || !endpoint->peers[to].known || size == 0 ||
        size > endpoint->message_bytes_max || lane < OCTO_LANE_KERNEL || lane >= OCTO_LANE_COUNT ||
        (endpoint->lanes >> lane & 1) == 0)
        return OCTO_ERR_RANGE;
    struct peer *const peer = &endpoint->peers[to];
    enum octo_err err = OCTO_ERR_OK;
    if (!noise_up(endpoint, to, lane))
        err = OCTO_ERR_NOT_READY;
    else if (size > peer->message_bytes_max[lane_kind(lane)])
        return OCTO_ERR_RANGE;
    else if (!queue_put(peer_queue(peer, lane), bytes, size))
        err = OCTO_ERR_FULL;
    else
        link_write(endpoint, &endpoint->links[peer->dialed[lane_kind(lane)]]);
    endpoint->counts.messages_dropped += err != OCTO_ERR_OK;
    return err;
}

/* ---- Events
 * ----------------------------------------------------------------------------------
 */

static bool next_change_of(uint16_t changed[LINK_KINDS], enum octo_transport_event_kind what,
                           struct octo_transport_event *event)
{
    uint32_t kind = 0;
    while (kind < LINK_KINDS && changed[kind] == 0)
        kind++;
    if (kind == LINK_KINDS)
        return false;
    const octo_node_id id = (octo_node_id)__builtin_ctz(changed[kind]);
    changed[kind] &= (uint16_t) ~(1u << id);
    *event = (struct octo_transport_event){
        .kind = what,
        .stream = OCTO_STREAM_NONE,
        .node = id,
        .lane = kind_lane((enum link_kind)kind),
    };
    return true;
}

/* DOWN comes before UP, because a node that has reconnected was lost in between. */
static bool next_change(struct octo_endpoint *endpoint, struct octo_transport_event *event)
{
    if (next_change_of(endpoint->lost, OCTO_TRANSPORT_DOWN, event))
        return true;
    if (!next_change_of(endpoint->gained, OCTO_TRANSPORT_UP, event))
        return false;
    event->detail = endpoint->peers[event->node].current ? 0 : TRANSPORT_PEER_MAY_BE_OLD;
    return true;
}

static bool shows_key(enum octo_refusal refusal)
{
    return refusal == OCTO_REFUSAL_STRANGER || refusal == OCTO_REFUSAL_WRONG_KEY;
}

/* Returns the link's next event, or false if it has no more. */
static bool link_next(struct octo_endpoint *endpoint, struct link *link,
                      struct octo_transport_event *event)
{
    *event = (struct octo_transport_event){
        .stream = link_stream(endpoint, link),
        .node = link->node,
        .lane = kind_lane(link->kind),
        .refusal = link->refusal,
        .detail = link->detail,
    };
    if ((link->tell & TELL_REFUSED) != 0) {
        event->kind = OCTO_TRANSPORT_REFUSED;
        link->tell &= (uint8_t)~TELL_REFUSED;
    } else if (link->state == LINK_OVER) {
        event->kind = OCTO_TRANSPORT_CLOSE;
        if (shows_key(link->refusal))
            memcpy(event->key, link->handshake.rs, sizeof event->key);
        link->state = LINK_FREE;
        link->node = link->dialed ? link->node : 0;
        link->tell = 0;
    } else if ((link->tell & TELL_CONNECT) != 0) {
        event->kind = OCTO_TRANSPORT_CONNECT;
        link->tell &= (uint8_t)~TELL_CONNECT;
    } else if ((link->tell & TELL_WRITE) != 0) {
        octo_assert(link->state != LINK_FREE);
        event->kind = OCTO_TRANSPORT_WRITE;
        link->tell &= (uint8_t)~TELL_WRITE;
    } else if ((link->tell & TELL_RECEIVING) != 0) {
        octo_assert(link->state == LINK_UP);
        octo_assert(!link->dialed);
        event->kind = OCTO_TRANSPORT_RECEIVING;
        link->tell &= (uint8_t)~TELL_RECEIVING;
    }
    return event->kind != 0;
}

static bool next_link(struct octo_endpoint *endpoint, struct octo_transport_event *event)
{
    while (endpoint->first != OCTO_STREAM_NONE) {
        struct link *const link = &endpoint->links[endpoint->first];
        octo_assert(link->listed);
        if (link_next(endpoint, link, event))
            return true;
        octo_assert(link->tell == 0);
        octo_assert((link->next == OCTO_STREAM_NONE) == (endpoint->first == endpoint->last));
        link->listed = false;
        endpoint->first = link->next;
    }
    return false;
}

__attribute__((noinline)) static bool next_of_links(struct octo_endpoint *endpoint,
                                                    octo_time_ns now,
                                                    struct octo_transport_event *event)
{
    if (next_change(endpoint, event) || next_link(endpoint, event))
        return true;
    pool_tick(endpoint, now); /* last, so that a link reports its end before it restarts */
    return next_change(endpoint, event) || next_link(endpoint, event);
}

/* Every iteration of a server asks, and there is mostly nothing to report. */
static bool noise_next(struct octo_endpoint *endpoint, octo_time_ns now,
                       struct octo_transport_event *event)
{
    uint32_t changed = 0;

    if (endpoint->message.kind != 0) {
        *event = endpoint->message;
        endpoint->message.kind = 0;
        return true;
    }
    for (uint32_t kind = 0; kind < LINK_KINDS; kind++)
        changed |= (uint32_t)(endpoint->lost[kind] | endpoint->gained[kind]);
    return (changed != 0 || endpoint->first != OCTO_STREAM_NONE || now >= endpoint->due) &&
           next_of_links(endpoint, now, event);
}

static octo_time_ns noise_deadline(const struct octo_endpoint *endpoint)
{
    return endpoint->due;
}

static const struct octo_transport_counts *noise_counts(const struct octo_endpoint *endpoint)
{
    return &endpoint->counts;
}

const struct octo_transport octo_transport_noise = {
    .name = "noise",
    .key_make = octo_key_make,
    .bytes = noise_bytes,
    .init = noise_init,
    .streams = noise_streams,
    .accept = pool_accept,
    .connected = noise_connected,
    .closed = noise_closed,
    .receive = noise_receive,
    .output = noise_output,
    .sent = noise_sent,
    .send = noise_send,
    .next = noise_next,
    .deadline = noise_deadline,
    .up = noise_up,
    .counts = noise_counts,
    .allow = noise_allow,
    .standby = pool_standby,
};
