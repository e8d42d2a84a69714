/* The event queue: a 4-ary heap, ordered by (time, tie), and a sorted array, the *row*, for items
 * that are due soon. Four in five items are disk operations and messages that take about a
 * millisecond. They are inserted at or near the end of the row, and so avoid the heap, which holds
 * the clients' timeouts.
 *
 * The tie is the decision TIE: one hash of the seed, the instant, the kind of item and its semantic
 * identity. Items of one instant therefore come in a seeded order, which adding or removing other
 * items does not change. The tie is computed only when two items have the same time, which is rare.
 * The tie of a deferred item is its sequence number, which is lower than all other ties. */
#include "sim/world/network.h"

#define QUEUE_CAPACITY_FIRST 256u
#define ARITY                4u

#define ROW_ITEMS 256u
#define ROW_NS    (2 * OCTO_MS) /* items that are due later go to the heap */

#define TIE_KIND     0x9e3779b97f4a7c15ull
#define TIE_TIME     0xc2b2ae3d27d4eb4full
#define TIE_IDENTITY 0xd6e8feb86659fd93ull

struct octo_queue {
    struct octo_world *world;
    struct octo_item *items;
    uint32_t count;
    uint32_t capacity;
    uint64_t put_off; /* number of items deferred so far */
    /* The item before the first one is a sentinel: it is not later than any item that can still be
     * inserted. */
    struct octo_item *row_first;
    struct octo_item *row_end;
    struct octo_item row[1 + ROW_ITEMS];
};

struct octo_queue *queue_create(struct octo_world *world)
{
    struct octo_arena *const arena = &world->arena;
    struct octo_queue *queue = octo_arena_alloc(arena, sizeof *queue);
    if (queue == NULL)
        return NULL;
    memset(queue, 0, sizeof *queue);
    queue->world = world;
    queue->row_first = queue->row + 1;
    queue->row_end = queue->row + 1;
    queue->capacity = QUEUE_CAPACITY_FIRST;
    queue->items = octo_arena_alloc(arena, QUEUE_CAPACITY_FIRST * sizeof(struct octo_item));
    return queue->items != NULL ? queue : NULL;
}

uint32_t queue_count(const struct octo_queue *queue)
{
    return queue->count + (uint32_t)(queue->row_end - queue->row_first);
}

/* ---- Order ----------------------------------------------------------------------------------- */

uint64_t queue_identity(const struct octo_item *item)
{
    return item->name != 0 ? octo_mix(item->name) : octo_mix(item->subject) ^ item->token;
}

static uint64_t identity_of(const struct octo_world *world, const struct octo_item *item)
{
    switch (item->kind) {
    case OCTO_ITEM_MESSAGE:
        return octo_key_hash(0, network_key(world, item->subject));
    case OCTO_ITEM_TIMER:
        return item->subject;
    case OCTO_ITEM_DISK:
        return octo_mix(item->name) + item->subject;
    case OCTO_ITEM_START:
    case OCTO_ITEM_RESUME:
    case OCTO_ITEM_CLIENT:
    case OCTO_ITEM_SCHEDULE:
    case OCTO_ITEM_FINISH:
    case OCTO_ITEM_CRASH:
    case OCTO_ITEM_STEP:
        return queue_identity(item);
    default:
        return world->engine->item_identity != NULL ? world->engine->item_identity(world, item)
                                                    : queue_identity(item);
    }
}

uint64_t queue_tie(const struct octo_queue *queue, const struct octo_item *item)
{
    if (item->put_off)
        return item->name;
    return 1ull << 63 |
           octo_mix(queue->world->start.seed + item->kind * TIE_KIND + item->time * TIE_TIME +
                    identity_of(queue->world, item) * TIE_IDENTITY);
}

__attribute__((noinline)) static bool tie_wins(const struct octo_queue *queue,
                                               const struct octo_item *a, const struct octo_item *b)
{
    return queue_tie(queue, a) < queue_tie(queue, b);
}

static inline bool before(const struct octo_queue *queue, const struct octo_item *a,
                          const struct octo_item *b)
{
    return __builtin_expect(a->time == b->time, 0) ? tie_wins(queue, a, b) : a->time < b->time;
}

/* ---- The heap -------------------------------------------------------------------------------- */

__attribute__((noinline)) static void heap_grow(struct octo_queue *queue)
{
    const size_t capacity = 2 * (size_t)queue->capacity;
    struct octo_item *items = octo_arena_alloc(&queue->world->arena, capacity * sizeof *items);
    octo_assert(items != NULL);
    memcpy(items, queue->items, queue->count * sizeof *items);
    queue->items = items;
    queue->capacity = (uint32_t)capacity;
}

static inline void heap_push(struct octo_queue *queue, const struct octo_item *item)
{
    if (queue->count == queue->capacity)
        heap_grow(queue);
    size_t at = queue->count++;
    while (at > 0 && before(queue, item, &queue->items[(at - 1) / ARITY])) {
        queue->items[at] = queue->items[(at - 1) / ARITY];
        at = (at - 1) / ARITY;
    }
    queue->items[at] = *item;
}

/* Returns the earlier of two items in the heap. */
static inline const struct octo_item *earlier(const struct octo_queue *queue,
                                              const struct octo_item *a, const struct octo_item *b)
{
    return before(queue, b, a) ? b : a;
}

/* The earliest of `count` children, 1 to ARITY. */
static inline const struct octo_item *child_first(const struct octo_queue *queue,
                                                  const struct octo_item *children, size_t count)
{
    static_assert(ARITY == 4, "two pairs");
    if (count >= ARITY)
        return earlier(queue, earlier(queue, children, children + 1),
                       earlier(queue, children + 2, children + 3));
    const struct octo_item *least = children;
    for (size_t i = 1; i < count; i++)
        least = earlier(queue, least, children + i);
    return least;
}

static void heap_pop(struct octo_queue *queue, struct octo_item *item)
{
    struct octo_item *const items = queue->items;
    const size_t count = --queue->count;
    const struct octo_item *const last = &items[count];
    size_t at = 0;

    *item = items[0];
    for (size_t first = 1; first < count; first = ARITY * at + 1) {
        const struct octo_item *const least = child_first(queue, &items[first], count - first);
        if (!before(queue, least, last))
            break;
        items[at] = *least;
        at = (size_t)(least - items);
    }
    items[at] = *last;
}

/* ---- The row --------------------------------------------------------------------------------- */

/* Makes space at the end of the row. Returns false if the row is full. */
static bool row_space(struct octo_queue *queue)
{
    if (queue->row_end <= queue->row + ROW_ITEMS)
        return true;
    const size_t count = (size_t)(queue->row_end - queue->row_first);
    memmove(queue->row + 1, queue->row_first, count * sizeof *queue->row);
    queue->row_first = queue->row + 1;
    queue->row_end = queue->row_first + count;
    return count < ROW_ITEMS;
}

/* Moves the item at `at` ahead of the items of the same instant that have a higher tie. */
__attribute__((noinline)) static void row_settle(struct octo_queue *queue, struct octo_item *at)
{
    const struct octo_item item = *at;
    for (; at > queue->row_first && before(queue, &item, at - 1); at--)
        *at = at[-1];
    *at = item;
}

static inline void row_push(struct octo_queue *queue, struct octo_item item)
{
    struct octo_item *at = queue->row_end++;
    for (; at[-1].time > item.time; at--)
        *at = at[-1];
    *at = item;
    if (at[-1].time == item.time)
        row_settle(queue, at);
}

/* ---- In and out ------------------------------------------------------------------------------ */

bool queue_pop(struct octo_queue *queue, struct octo_item *item)
{
    if (queue->row_first < queue->row_end &&
        (queue->count == 0 || before(queue, queue->row_first, &queue->items[0]))) {
        *item = *queue->row_first++;
        return true;
    }
    if (queue->count == 0)
        return false;
    heap_pop(queue, item);
    return true;
}

octo_time_ns queue_next_time(const struct octo_queue *queue)
{
    return octo_min_u64(queue->row_first < queue->row_end ? queue->row_first->time : OCTO_NEVER,
                        queue->count > 0 ? queue->items[0].time : OCTO_NEVER);
}

static bool is_like(const struct octo_item *item, const struct octo_item *like)
{
    return item->time == like->time && item->kind == like->kind && item->token == like->token;
}

void queue_remove(struct octo_queue *queue, const struct octo_item *like)
{
    for (struct octo_item *at = queue->row_first; at < queue->row_end; at++) {
        if (is_like(at, like)) {
            memmove(at, at + 1, (size_t)(--queue->row_end - at) * sizeof *at);
            return;
        }
    }
    const uint32_t count = queue->count;
    bool found = false;
    queue->count = 0;
    for (uint32_t i = 0; i < count; i++) {
        const struct octo_item item = queue->items[i];
        if (found || !is_like(&item, like))
            heap_push(queue, &item);
        else
            found = true;
    }
}

/* The slow path, for an item that is due later, or when the row has reached the end of its
 * array. */
__attribute__((noinline)) static void queue_push(struct octo_world *world, octo_time_ns time,
                                                 uint32_t kind, uint32_t subject, uint64_t token,
                                                 uint64_t name)
{
    octo_assert(time >= world->now);
    const struct octo_item item = {
        .time = time, .name = name, .token = token, .subject = subject, .kind = (uint16_t)kind};
    if (time - world->now <= ROW_NS && row_space(world->queue))
        row_push(world->queue, item);
    else
        heap_push(world->queue, &item);
}

void world_at_named(struct octo_world *world, octo_time_ns time, uint32_t kind, uint32_t subject,
                    uint64_t token, uint64_t name)
{
    struct octo_queue *const queue = world->queue;

    if (time - world->now > ROW_NS || queue->row_end > queue->row + ROW_ITEMS)
        queue_push(world, time, kind, subject, token, name);
    else
        row_push(queue, (struct octo_item){time, name, token, subject, (uint16_t)kind, false});
}

void world_put_off(struct octo_world *world, octo_time_ns time, const struct octo_item *item)
{
    octo_assert(time >= world->now);
    struct octo_item later = *item;
    later.time = time;
    later.name = ++world->queue->put_off;
    later.put_off = true;
    if (time - world->now <= ROW_NS && row_space(world->queue))
        row_push(world->queue, later);
    else
        heap_push(world->queue, &later);
}
