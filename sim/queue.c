/* What is due when: a 4-ary heap, ordered by (time, tie), and beside it a row, in order, of what is
 * due soon. Four in five items are disk operations and messages that take about a millisecond: they
 * come to the end of the row or close to it, and never meet the clients' time-outs in the heap.
 *
 * The tie's upper half is the decision TIE: one mix of the seed, the instant, the kind of item and
 * its semantic identity, so that items at one instant come in seeded order, and adding or removing
 * others does not reorder them. (Not a draw of the generator: there is one per item, nearly all of
 * them without a rival. A plan's line for it will come in here.) The lower half counts items and
 * only decides between equal upper halves. What is put off has an upper half of 0. */
#include "sim/world.h"

#define QUEUE_CAPACITY_FIRST 256u
#define ARITY                4u

#define ROW_ITEMS 256u
#define ROW_NS    (2 * OCTO_MS) /* what is due later goes to the heap */

#define TIE_KIND     0x9e3779b97f4a7c15ull
#define TIE_TIME     0xc2b2ae3d27d4eb4full
#define TIE_IDENTITY 0xd6e8feb86659fd93ull

struct octo_queue {
    struct octo_arena *arena;
    struct octo_item *items;
    uint32_t count;
    uint32_t capacity;
    uint32_t serial; /* of the last item */
    uint32_t row_first;
    uint32_t row_end;
    struct octo_item row[ROW_ITEMS];
};

struct octo_queue *queue_create(struct octo_arena *arena)
{
    struct octo_queue *queue = octo_arena_alloc(arena, sizeof *queue);
    if (queue == NULL)
        return NULL;
    memset(queue, 0, sizeof *queue);
    queue->arena = arena;
    queue->capacity = QUEUE_CAPACITY_FIRST;
    queue->items = octo_arena_alloc(arena, QUEUE_CAPACITY_FIRST * sizeof(struct octo_item));
    return queue->items != NULL ? queue : NULL;
}

uint32_t queue_count(const struct octo_queue *queue)
{
    return queue->count + (queue->row_end - queue->row_first);
}

/* One comparison of 128 bits: which of two items comes first, no branch foresees. */
static inline octo_u128 rank(const struct octo_item *item)
{
    return (octo_u128)item->time << 64 | item->tie;
}

__attribute__((noinline)) static void queue_grow(struct octo_queue *queue)
{
    const size_t capacity = 2 * (size_t)queue->capacity;
    struct octo_item *items = octo_arena_alloc(queue->arena, capacity * sizeof *items);
    octo_assert(items != NULL);
    memcpy(items, queue->items, queue->count * sizeof *items);
    queue->items = items;
    queue->capacity = (uint32_t)capacity;
}

static void heap_push(struct octo_queue *queue, const struct octo_item *item)
{
    if (queue->count == queue->capacity)
        queue_grow(queue);
    uint32_t at = queue->count++;
    while (at > 0) {
        const uint32_t parent = (at - 1) / ARITY;
        if (rank(item) >= rank(&queue->items[parent]))
            break;
        queue->items[at] = queue->items[parent];
        at = parent;
    }
    queue->items[at] = *item;
}

/* Of two places in the heap, the one whose item comes first. */
static inline const struct octo_item *earlier(const struct octo_item *a, const struct octo_item *b)
{
    return rank(b) < rank(a) ? b : a;
}

/* The earliest of `count` children, 1 to ARITY. */
static inline const struct octo_item *child_first(const struct octo_item *children, size_t count)
{
    _Static_assert(ARITY == 4, "two pairs");
    if (count >= ARITY)
        return earlier(earlier(children, children + 1), earlier(children + 2, children + 3));
    const struct octo_item *least = children;
    for (size_t i = 1; i < count; i++)
        least = earlier(least, children + i);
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
        const struct octo_item *const least = child_first(&items[first], count - first);
        if (rank(least) >= rank(last))
            break;
        items[at] = *least;
        at = (size_t)(least - items);
    }
    items[at] = *last;
}

/* Makes room at the end of the row; false if it is full. */
static bool row_room(struct octo_queue *queue)
{
    if (queue->row_end < ROW_ITEMS)
        return true;
    const uint32_t count = queue->row_end - queue->row_first;
    memmove(queue->row, queue->row + queue->row_first, count * sizeof *queue->row);
    queue->row_first = 0;
    queue->row_end = count;
    return count < ROW_ITEMS;
}

static inline void row_push(struct octo_queue *queue, struct octo_item item)
{
    const struct octo_item *const first = &queue->row[queue->row_first];
    struct octo_item *at = &queue->row[queue->row_end++];

    for (; at > first && rank(&item) < rank(at - 1); at--)
        *at = at[-1];
    *at = item;
}

bool queue_pop(struct octo_queue *queue, struct octo_item *item)
{
    const struct octo_item *const next = &queue->row[queue->row_first];
    const bool in_row = queue->row_first < queue->row_end;
    if (in_row && (queue->count == 0 || rank(next) < rank(&queue->items[0]))) {
        *item = *next;
        queue->row_first++;
        return true;
    }
    if (queue->count == 0)
        return false;
    heap_pop(queue, item);
    return true;
}

void world_at_named(struct octo_world *world, octo_time_ns time, enum octo_item_kind kind,
                    uint32_t subject, uint64_t token, uint64_t identity)
{
    octo_assert(time >= world->now);
    const uint64_t order = octo_mix(world->options.seed + (uint64_t)kind * TIE_KIND +
                                    time * TIE_TIME + identity * TIE_IDENTITY);
    const struct octo_item item = {
        .time = time,
        .tie = (order | 1ull << 63) >> 32 << 32 | ++world->queue->serial,
        .token = token,
        .subject = subject,
        .kind = (uint8_t)kind,
    };
    if (time - world->now <= ROW_NS && row_room(world->queue))
        row_push(world->queue, item);
    else
        heap_push(world->queue, &item);
}

void world_at(struct octo_world *world, octo_time_ns time, enum octo_item_kind kind,
              uint32_t subject, uint64_t token)
{
    uint64_t identity = 0;
    switch (kind) {
    case OCTO_ITEM_MESSAGE:
    case OCTO_ITEM_REQUEST:
    case OCTO_ITEM_REPLY:
        identity = token;
        break;
    case OCTO_ITEM_TIMER:
        identity = subject;
        break;
    case OCTO_ITEM_DISK:
    case OCTO_ITEM_START:
    case OCTO_ITEM_RESUME:
    case OCTO_ITEM_CLIENT:
    case OCTO_ITEM_SCHEDULE:
    case OCTO_ITEM_FINISH:
    case OCTO_ITEM_CRASH:
    case OCTO_ITEM_STREAM:
    case OCTO_ITEM_ENDPOINT:
    case OCTO_ITEM_ROOM:
    case OCTO_ITEM_CHURN:
    case OCTO_ITEM_STEP:
    case OCTO_ITEM_SHIP_JOB:
    case OCTO_ITEM_SHIP_TIMER:
    case OCTO_ITEM_RPC:
    case OCTO_ITEM_LEAD:
        identity = octo_mix(subject) ^ token;
        break;
    }
    world_at_named(world, time, kind, subject, token, identity);
}

void world_put_off(struct octo_world *world, octo_time_ns time, const struct octo_item *item)
{
    octo_assert(time >= world->now);
    struct octo_item later = *item;
    later.time = time;
    later.tie = ++world->queue->serial;
    heap_push(world->queue, &later);
}
