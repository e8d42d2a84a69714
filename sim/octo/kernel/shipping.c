/* Nodes ship bulk data to each other with the production octo_ship, over the world's network. Their
 * files survive the end of a process, and a power loss as far as they were synced.
 *
 * A *cargo* is one shipment of the run, whose bytes follow from its number. It is offered until it
 * has arrived, whatever happens to either node, unless one of them stays down permanently. Some
 * cargoes are cancelled midway. */
#include "kernel/ship/ship.h"
#include "sim/faults/exempt.h"
#include "sim/world/network.h"
#include "sim/octo/kernel/shipping.h"

#include <stdio.h>

#define PIECE_BYTES   512u
#define WINDOW_PIECES 8u
#define AT_A_TIME     4u /* shipments per node and direction */
#define PLACES        (2 * AT_A_TIME)
#define PROBE_NS      (50 * OCTO_MS)
#define SILENCE_NS    (2 * OCTO_SECOND)
#define SIZE_MAX_     49152u
#define SYNC_BYTES    4096u          /* bytes received between two syncs */
#define APART_NS      (40 * OCTO_MS) /* from one shipment to the next */
#define AGAIN_NS      (100 * OCTO_MS)

/* The detail of these keys is above those of messages and connections. */
#define DETAIL_FRAME 96u

/* The values drawn for a cargo, as identity[1] of its decisions. */
enum { DRAW_FROM = 1, DRAW_TO, DRAW_SIZE, DRAW_CANCEL, DRAW_DAMAGE /* plus the incarnation */ };

enum cancel { CANCEL_NOBODY = 0, CANCEL_SENDER, CANCEL_RECEIVER };

struct cargo {
    octo_node_id from, to;
    uint32_t size;
    uint64_t content;
    enum cancel cancels;
    octo_shipment sent; /* 0: not in flight */
    bool begun, over;   /* `over`: it is never offered again */
    bool complete;      /* at the receiver */

    /* The receiver's file. */
    uint8_t *file;
    uint32_t taken, durable;
    uint32_t part;     /* the size that was passed to octo_ship_accept */
    uint32_t expected; /* offset of the next write */
    bool damaged;      /* some bytes of the file are wrong */
};

struct dock {
    struct octo_ship *ship; /* NULL: the node is down */
    void *block;
    uint32_t cargoes[PLACES];
    octo_shipment shipments[PLACES]; /* the incoming shipments */
    octo_time_ns timer_at;
    uint64_t timer;
};

struct octo_shipping {
    struct octo_ship_options options;
    size_t block_bytes;
    struct dock docks[OCTO_SIM_NODES_MAX + 1];
    uint32_t count;
    struct cargo *cargoes;
};

/* ---- Cargoes --------------------------------------------------------------------------------- */

static uint64_t draw(struct octo_world *world, uint32_t number, uint64_t what, uint64_t bound)
{
    const struct octo_key key = {
        .purpose = OCTO_DECIDE_DRAWING, .detail = DETAIL_FRAME, .identity = {number + 1, what}};

    return octo_range(world_decide(world, &key), bound);
}

static void cargo_draw(struct octo_world *world, uint32_t number)
{
    const uint32_t nodes = world->options.node_count;
    struct cargo *const cargo = &kernel_of(world)->shipping->cargoes[number];
    const uint64_t cancel = draw(world, number, DRAW_CANCEL, 8);

    cargo->from = 1 + (octo_node_id)draw(world, number, DRAW_FROM, nodes);
    cargo->to = 1 + (cargo->from + (octo_node_id)draw(world, number, DRAW_TO, nodes - 1)) % nodes;
    cargo->size = (uint32_t)draw(world, number, DRAW_SIZE, SIZE_MAX_ + 1);
    cargo->content = octo_mix(world->options.seed + number);
    cargo->cancels = cancel == 6 ? CANCEL_SENDER : cancel == 7 ? CANCEL_RECEIVER : CANCEL_NOBODY;
}

static uint8_t byte_of(const struct cargo *cargo, uint64_t offset)
{
    return (uint8_t)(octo_mix(cargo->content + offset / 8) >> (offset % 8 * 8));
}

static void wrong(struct octo_world *world, const struct cargo *cargo, const char *what)
{
    world->over = true;
    octo_oracles_break(replicas_of(world)->oracles, OCTO_PROPERTY_SHIPMENT, world->events,
                       "shipment %u, %u bytes from " SAY_NODE " to " SAY_NODE ": %s",
                       (unsigned)(cargo - kernel_of(world)->shipping->cargoes), cargo->size,
                       cargo->from, cargo->to, what);
}

/* ---- Frames ---------------------------------------------------------------------------------- */

static void frame_send(struct octo_world *world, octo_node_id from,
                       const struct octo_ship_event *event)
{
    const struct octo_key key = {.detail = DETAIL_FRAME,
                                 .actor = (uint8_t)from,
                                 .target = (uint8_t)event->node,
                                 .incarnation = world->hosts[from].incarnation,
                                 .identity = {octo_hash(event->bytes, event->size, 0)}};

    network_carry(world, OCTO_LANE_SHIP, key, event->bytes, event->size);
}

/* ---- What ships want ------------------------------------------------------------------------- */

static void offered(struct octo_world *world, octo_node_id id, const struct octo_ship_event *event)
{
    struct dock *const dock = &kernel_of(world)->shipping->docks[id];
    struct cargo *const cargo = &kernel_of(world)->shipping->cargoes[event->offer.tag];

    octo_assert(event->offer.tag < kernel_of(world)->shipping->count);
    dock->cargoes[octo_ship_place(event->shipment)] = (uint32_t)event->offer.tag;
    dock->shipments[octo_ship_place(event->shipment)] = event->shipment;
    if (cargo->from != event->node || cargo->to != id || cargo->size != event->offer.size)
        wrong(world, cargo, "it was offered as another one");
    if (cargo->file == NULL)
        cargo->file = octo_arena_alloc(&world->arena, cargo->size + 1ull);
    octo_assert(cargo->file != NULL);
    cargo->part = cargo->taken;
    cargo->expected =
        cargo->taken == cargo->size ? cargo->size : cargo->taken / PIECE_BYTES * PIECE_BYTES;
    octo_ship_accept(dock->ship, world->now, event->shipment, cargo->part);
}

/* Each byte must arrive once and in order. Bytes that the file already holds intact must not be
 * sent again. */
static void write_piece(struct octo_world *world, struct cargo *cargo,
                        const struct octo_ship_event *event)
{
    if (event->offset == 0 && cargo->damaged) { /* the damage was detected, so all is sent again */
        cargo->damaged = false;
        cargo->expected = cargo->durable = cargo->taken = 0;
    }
    if (event->offset != cargo->expected)
        wrong(world, cargo,
              event->offset < cargo->expected ? "it comes again, though it was there"
                                              : "a part of it is left out");
    cargo->expected += event->size;
    memcpy(cargo->file + event->offset, event->bytes, event->size);
}

/* Reads and writes take a varying time, so they may complete out of order. */
static void job_begin(struct octo_world *world, octo_node_id id,
                      const struct octo_ship_event *event)
{
    const uint64_t late = octo_mix(event->offset + event->job) % 4;

    world_at(world, world->now + (1 + late) * world->swarm.disk_latency_ns, OCTO_ITEM_SHIP_JOB, id,
             (uint64_t)world->hosts[id].incarnation << 40 | (uint64_t)event->job << 8 |
                 octo_ship_place(event->shipment));
}

static void move(struct octo_world *world, octo_node_id id, struct cargo *cargo,
                 const struct octo_ship_event *event)
{
    struct octo_ship *const ship = kernel_of(world)->shipping->docks[id].ship;
    const bool sends = octo_ship_place(event->shipment) < AT_A_TIME;
    const bool half = event->offset + event->size > cargo->size / 2;

    if (event->kind == OCTO_SHIP_WRITE)
        write_piece(world, cargo, event);
    for (uint32_t i = 0; event->kind == OCTO_SHIP_READ && i < event->size; i++)
        event->room[i] = sends ? byte_of(cargo, event->offset + i) : cargo->file[event->offset + i];
    job_begin(world, id, event);
    if (half && event->kind != OCTO_SHIP_KEEP &&
        cargo->cancels == (sends ? CANCEL_SENDER : CANCEL_RECEIVER))
        octo_ship_cancel(ship, world->now, event->shipment);
}

static void arrived(struct octo_world *world, struct cargo *cargo)
{
    property_judged(world, OCTO_PROPERTY_SHIPMENT, 1);
    for (uint32_t i = 0; i < cargo->size; i++) {
        if (cargo->file[i] != byte_of(cargo, i)) {
            wrong(world, cargo, "it arrived as complete, and is not what was sent");
            return;
        }
    }
    cargo->complete = true;
    cargo->taken = cargo->durable = cargo->size;
}

/* The sender learns how the shipment ended. One that only timed out is offered again. */
static void sent(struct octo_world *world, struct cargo *cargo, enum octo_ship_end end)
{
    const uint32_t number = (uint32_t)(cargo - kernel_of(world)->shipping->cargoes);

    cargo->sent = 0;
    if (end == OCTO_SHIP_SILENT) {
        world_at(world, world->now + AGAIN_NS, OCTO_ITEM_SHIP_TIMER, 0, number);
        return;
    }
    cargo->over = true;
    if (end == OCTO_SHIP_COMPLETE && !cargo->complete)
        wrong(world, cargo, "its sender was told that it is complete, and it is not there");
    else if (end != OCTO_SHIP_COMPLETE &&
             (cargo->cancels == CANCEL_NOBODY ||
              (end != OCTO_SHIP_CANCELLED && end != OCTO_SHIP_GIVEN_UP)))
        wrong(world, cargo, octo_ship_end_text(end));
}

static void ended(struct octo_world *world, struct cargo *cargo,
                  const struct octo_ship_event *event)
{
    const bool sends = octo_ship_place(event->shipment) < AT_A_TIME;
    const uint8_t facts[] = {(uint8_t)event->end, sends,
                             (uint8_t)(cargo - kernel_of(world)->shipping->cargoes)};

    record_answer(world, facts, sizeof facts);
    if (sends)
        sent(world, cargo, event->end);
    else if (event->end == OCTO_SHIP_COMPLETE)
        arrived(world, cargo);
}

static void timer_arm(struct octo_world *world, octo_node_id id)
{
    struct dock *const dock = &kernel_of(world)->shipping->docks[id];
    const octo_time_ns due = octo_ship_deadline(dock->ship);

    if (due >= dock->timer_at)
        return;
    dock->timer_at = octo_max_u64(due, world->now);
    world_at(world, dock->timer_at, OCTO_ITEM_SHIP_TIMER, id, ++dock->timer);
}

static void drain(struct octo_world *world, octo_node_id id)
{
    const struct dock *const dock = &kernel_of(world)->shipping->docks[id];
    struct octo_ship_event event;

    while (!world->over && octo_ship_next(dock->ship, world->now, &event)) {
        if (event.kind == OCTO_SHIP_SEND) {
            frame_send(world, id, &event);
            octo_ship_sent(dock->ship, world->now, true);
        } else if (event.kind == OCTO_SHIP_OFFERED) {
            offered(world, id, &event);
        } else {
            struct cargo *const cargo =
                &kernel_of(world)
                     ->shipping->cargoes[dock->cargoes[octo_ship_place(event.shipment)]];
            if (event.kind == OCTO_SHIP_ENDED)
                ended(world, cargo, &event);
            else
                move(world, id, cargo, &event);
        }
    }
    timer_arm(world, id);
}

/* ---- Items of the queue ---------------------------------------------------------------------- */

static bool stays_out(const struct octo_world *world, octo_node_id id)
{
    return world->hosts[id].held || host_excused(world, id);
}

/* In the healing phase, nothing passes between two nodes if one of them stays out. That node may be
 * up briefly at each start, which is long enough to keep a shipment from ending and to deny its
 * slot to others. */
static bool in_vain(const struct octo_world *world, octo_node_id from, octo_node_id to)
{
    return world->quiet && (stays_out(world, from) || stays_out(world, to));
}

static void offer(struct octo_world *world, uint32_t number)
{
    struct cargo *const cargo = &kernel_of(world)->shipping->cargoes[number];
    struct dock *const dock = &kernel_of(world)->shipping->docks[cargo->from];
    const struct octo_ship_offer what = {
        .node = cargo->to, .size = cargo->size, .version = cargo->content, .tag = number};

    cargo->begun = true;
    if (dock->ship == NULL || cargo->over || cargo->sent != 0)
        return; /* a node that is down offers it when it starts */
    if (!in_vain(world, cargo->from, cargo->to) &&
        octo_ship_offer(dock->ship, world->now, &what, &cargo->sent) == OCTO_ERR_OK) {
        dock->cargoes[octo_ship_place(cargo->sent)] = number;
        drain(world, cargo->from);
    } else {
        world_at(world, world->now + AGAIN_NS, OCTO_ITEM_SHIP_TIMER, 0, number);
    }
}

void shipping_received(struct octo_world *world, octo_node_id id, octo_node_id from,
                       const uint8_t *bytes, uint32_t size)
{
    if (in_vain(world, from, id))
        return;
    octo_ship_received(kernel_of(world)->shipping->docks[id].ship, world->now, from, bytes, size);
    drain(world, id);
}

static void job_end(struct octo_world *world, const struct octo_item *item)
{
    const octo_node_id id = item->subject;
    const struct dock *const dock = &kernel_of(world)->shipping->docks[id];
    const uint32_t place = item->token & 0xff;
    struct cargo *const cargo = &kernel_of(world)->shipping->cargoes[dock->cargoes[place]];

    if (dock->ship == NULL || item->token >> 40 != world->hosts[id].incarnation)
        return;
    octo_ship_done(dock->ship, world->now, (uint32_t)(item->token >> 8), true);
    if (place >= AT_A_TIME && !cargo->complete) {
        cargo->taken = (uint32_t)octo_max_u64(cargo->taken,
                                              octo_ship_taken(dock->ship, dock->shipments[place]));
        cargo->durable = cargo->taken / SYNC_BYTES * SYNC_BYTES;
    }
    drain(world, id);
}

void shipping_item(struct octo_world *world, const struct octo_item *item)
{
    const octo_node_id id = item->subject;

    if (id != 0 && host_is_paused(world, id)) {
        world_put_off(world, world->hosts[id].paused_until, item);
        return;
    }
    if (item->kind == OCTO_ITEM_SHIP_JOB) {
        job_end(world, item);
    } else if (id == 0) {
        offer(world, (uint32_t)item->token);
    } else if (kernel_of(world)->shipping->docks[id].ship != NULL &&
               item->token == kernel_of(world)->shipping->docks[id].timer) {
        kernel_of(world)->shipping->docks[id].timer_at = OCTO_NEVER;
        drain(world, id);
    }
}

/* ---- A node's life --------------------------------------------------------------------------- */

void shipping_start(struct octo_world *world, octo_node_id id)
{
    struct octo_shipping *const shipping = kernel_of(world)->shipping;

    if (shipping == NULL)
        return;
    struct dock *const dock = &shipping->docks[id];
    struct octo_ship_options options = shipping->options;
    options.start = octo_mix(world->options.seed + id) + world->hosts[id].incarnation;
    const enum octo_err err =
        octo_ship_init(dock->block, shipping->block_bytes, &options, world->now, &dock->ship);
    octo_assert(err == OCTO_ERR_OK);
    dock->timer_at = OCTO_NEVER;
    for (octo_node_id other = 1; other <= world->options.node_count; other++) {
        if (other != id)
            octo_ship_up(dock->ship, world->now, other);
    }
    for (uint32_t i = 0; i < shipping->count; i++) {
        if (shipping->cargoes[i].from == id && shipping->cargoes[i].begun)
            offer(world, i);
    }
}

/* A power loss destroys the bytes that were not synced, and sometimes damages synced ones. */
static void power_lost(struct octo_world *world, uint32_t number)
{
    struct cargo *const cargo = &kernel_of(world)->shipping->cargoes[number];

    if (cargo->complete || cargo->file == NULL)
        return;
    for (uint32_t i = cargo->durable; i < cargo->size; i++)
        cargo->file[i] = 0;
    cargo->taken = cargo->durable;
    if (cargo->durable > 0 &&
        draw(world, number, DRAW_DAMAGE + world->hosts[cargo->to].incarnation, 4) == 3) {
        cargo->file[cargo->content % SYNC_BYTES] ^= 0x10;
        cargo->damaged = !cargo->damaged; /* a second flip restores the bit */
    }
}

void shipping_stop(struct octo_world *world, octo_node_id id, bool power_loss)
{
    struct octo_shipping *const shipping = kernel_of(world)->shipping;

    if (shipping == NULL)
        return;
    shipping->docks[id].ship = NULL;
    for (uint32_t i = 0; i < shipping->count; i++) {
        if (shipping->cargoes[i].from == id)
            shipping->cargoes[i].sent = 0;
        if (shipping->cargoes[i].to == id && power_loss)
            power_lost(world, i);
    }
}

bool shipping_create(struct octo_world *world)
{
    const uint64_t count = replicas_of(world)->shipments;

    if (count == 0 || world->options.node_count == 1)
        return true;
    struct octo_shipping *const shipping = octo_arena_alloc(&world->arena, sizeof *shipping);
    if (shipping == NULL)
        return false;
    memset(shipping, 0, sizeof *shipping);
    kernel_of(world)->shipping = shipping;
    shipping->options = (struct octo_ship_options){.start = 1,
                                                   .sending_max = AT_A_TIME,
                                                   .receiving_max = AT_A_TIME,
                                                   .piece_bytes = PIECE_BYTES,
                                                   .window_pieces = WINDOW_PIECES,
                                                   .probe_ns = PROBE_NS,
                                                   .silence_ns = SILENCE_NS};
    shipping->block_bytes = octo_ship_bytes(&shipping->options);
    octo_assert(shipping->block_bytes > 0);
    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        shipping->docks[id].block = octo_arena_alloc(&world->arena, shipping->block_bytes);
        if (shipping->docks[id].block == NULL)
            return false;
    }
    shipping->count = (uint32_t)count;
    shipping->cargoes = octo_arena_alloc(&world->arena, count * sizeof *shipping->cargoes);
    if (shipping->cargoes == NULL)
        return false;
    memset(shipping->cargoes, 0, count * sizeof *shipping->cargoes);
    for (uint32_t i = 0; i < shipping->count; i++) {
        cargo_draw(world, i);
        world_at(world, (i + 1) * APART_NS, OCTO_ITEM_SHIP_TIMER, 0, i);
    }
    return true;
}

/* ---- The end --------------------------------------------------------------------------------- */

bool shipping_rests(const struct octo_world *world, char *why, size_t size)
{
    const struct octo_shipping *const shipping = kernel_of(world)->shipping;

    for (uint32_t i = 0; shipping != NULL && i < shipping->count; i++) {
        const struct cargo *const cargo = &shipping->cargoes[i];
        if (cargo->over || in_vain(world, cargo->from, cargo->to) ||
            !world->hosts[cargo->from].up || !world->hosts[cargo->to].up)
            continue;
        (void)snprintf(why, size, "shipment %u from " SAY_NODE " to " SAY_NODE " has not ended", i,
                       cargo->from, cargo->to);
        return false;
    }
    for (octo_node_id id = 1; shipping != NULL && id <= world->options.node_count; id++) {
        if (shipping->docks[id].ship == NULL ||
            octo_ship_deadline(shipping->docks[id].ship) == OCTO_NEVER)
            continue;
        (void)snprintf(why, size, SAY_NODE " keeps a shipment, and all have ended", id);
        return false;
    }
    return true;
}
