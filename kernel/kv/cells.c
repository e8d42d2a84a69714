#include "kernel/base/hash.h"
#include "kernel/kv/tree.h"

#define DIGEST_SEED 0x6b76646967657374ull
#define ALARM_SEED  0x6b76616c61726d73ull

#define FIRST_BYTES ((uint32_t)sizeof(((struct kv_entry *)NULL)->bytes))
#define CELL_BYTES  ((uint32_t)sizeof(((struct kv_cell *)NULL)->bytes))

static_assert(sizeof(struct kv_entry) == KV_CELL_BYTES, "an entry begins with one cell");
static_assert(sizeof(struct kv_cell) == KV_CELL_BYTES, "cells are equal");
static_assert(sizeof(struct kv_alarm) == KV_CELL_BYTES, "cells are equal");
static_assert(offsetof(struct kv_entry, next) == offsetof(struct kv_cell, next),
              "every cell begins with its link");
static_assert(offsetof(struct kv_entry, node) == offsetof(struct kv_alarm, node),
              "nodes of both trees stand in the same place");

static const struct kv_cell *cell_at(const struct octo_allocator *allocator, kv_at at)
{
    return octo_kv_cell_at(allocator, at);
}

static kv_at place_of(const struct octo_allocator *allocator, const uint8_t *cell)
{
    return (kv_at)((size_t)(cell - (const uint8_t *)allocator) / OCTO_ALLOCATOR_UNIT);
}

static void link_set(const struct octo_allocator *allocator, kv_at at, kv_at next)
{
    kv_at *const link = octo_kv_cell_edit(allocator, at);

    *link = next;
}

uint32_t octo_kv_cells_for(uint32_t size)
{
    if (size <= FIRST_BYTES)
        return 1;
    return 1 + (size - FIRST_BYTES + CELL_BYTES - 1) / CELL_BYTES;
}

void octo_kv_pool_init(struct kv_pool *pool, const struct octo_allocator *allocator)
{
    *pool = (struct kv_pool){.first = allocator->used};
    octo_kv_pool_follow(pool, allocator);
}

void octo_kv_pool_follow(struct kv_pool *pool, const struct octo_allocator *allocator)
{
    octo_assert(pool->first <= allocator->size);
    pool->max = (uint32_t)((octo_allocator_size(allocator) - pool->first) / KV_CELL_BYTES);
    octo_assert(pool->used <= pool->max);
}

bool octo_kv_pool_has(const struct kv_pool *pool, uint32_t now, uint32_t then)
{
    return then <= now || then - now <= pool->max - pool->used;
}

void octo_kv_pool_drop(const struct octo_allocator *allocator, struct kv_pool *pool, kv_at root)
{
    kv_at *link = &root;

    while (*link != 0)
        link = &octo_kv_node_edit(allocator, *link)->right;
    *link = pool->dropped_tree;
    pool->dropped_tree = root;
}

/* Rotations bring the first entry to the top. They make no path to the left longer than a balanced
 * tree is high, so one call takes logarithmic time. */
static uint8_t *dropped_take(const struct octo_allocator *allocator, struct kv_pool *pool)
{
    while (pool->dropped_chain == 0) {
        const kv_at at = pool->dropped_tree;
        struct kv_node *top = octo_kv_node_edit(allocator, at);
        if (top->left == 0) {
            pool->dropped_chain = at;
            pool->dropped_tree = top->right;
            break;
        }
        struct kv_node *left = octo_kv_node_edit(allocator, top->left);
        pool->dropped_tree = top->left;
        top->left = left->right;
        left->right = at;
    }
    struct kv_cell *cell = octo_kv_cell_edit(allocator, pool->dropped_chain);
    pool->dropped_chain = cell->next;
    return (uint8_t *)cell;
}

static kv_at cell_take(struct octo_allocator *allocator, struct kv_pool *pool)
{
    octo_assert(pool->used < pool->max);
    uint8_t *cell = (pool->dropped_tree | pool->dropped_chain) != 0
                        ? dropped_take(allocator, pool)
                        : octo_alloc(allocator, KV_CELL_BYTES);
    octo_assert(cell != NULL); /* there are no other sizes, so counting cells is enough */
    memset(cell, 0, KV_CELL_BYTES);
    pool->used++;
    return place_of(allocator, cell);
}

static void cell_give(struct octo_allocator *allocator, struct kv_pool *pool, kv_at at)
{
    octo_assert(pool->used > 0);
    octo_free(allocator, octo_kv_cell_edit(allocator, at), KV_CELL_BYTES);
    pool->used--;
}

/* While a store grows or is restored, the cells of a chain can be taken all at once. */
kv_at octo_kv_chain_new(struct octo_allocator *allocator, struct kv_pool *pool, uint32_t count)
{
    octo_assert(count <= pool->max - pool->used);
    uint8_t *cells = (pool->dropped_tree | pool->dropped_chain) != 0
                         ? NULL
                         : octo_alloc_adjacent(allocator, KV_CELL_BYTES, count);
    if (cells == NULL) {
        const kv_at at = cell_take(allocator, pool);
        octo_kv_chain_resize(allocator, pool, at, count);
        return at;
    }
    const kv_at first = place_of(allocator, cells);
    for (uint32_t i = 1; i <= count; i++, cells += KV_CELL_BYTES) {
        const kv_at next = i < count ? place_of(allocator, cells + KV_CELL_BYTES) : 0;
        memset(cells, 0, KV_CELL_BYTES);
        memcpy(cells, &next, sizeof next);
    }
    pool->used += count;
    return first;
}

/* Returns the cell that links to the second cell of the string. */
static kv_at string_head(const struct octo_allocator *allocator, kv_at at)
{
    const struct kv_entry *entry = octo_kv_entry_at(allocator, at);

    return entry->node.expires ? entry->next : at;
}

static kv_at link_of(const struct octo_allocator *allocator, kv_at at)
{
    return *(const kv_at *)octo_kv_cell_at(allocator, at);
}

void octo_kv_chain_resize(struct octo_allocator *allocator, struct kv_pool *pool, kv_at at,
                          uint32_t count)
{
    octo_assert(count >= 1);
    kv_at last = string_head(allocator, at);
    for (uint32_t i = 1; i < count; i++) {
        if (link_of(allocator, last) == 0)
            link_set(allocator, last, cell_take(allocator, pool));
        last = link_of(allocator, last);
    }
    kv_at rest = link_of(allocator, last);
    link_set(allocator, last, 0);
    while (rest != 0) {
        const kv_at next = cell_at(allocator, rest)->next;
        cell_give(allocator, pool, rest);
        rest = next;
    }
}

void octo_kv_chain_alarm(struct octo_allocator *allocator, struct kv_pool *pool, kv_at at,
                         uint64_t when)
{
    struct kv_entry *entry = octo_kv_cell_edit(allocator, at);
    const kv_at second = entry->next;

    if (when == 0 && entry->node.expires) {
        entry->next = link_of(allocator, second);
        entry->node.expires = 0;
        cell_give(allocator, pool, second);
    } else if (when != 0 && !entry->node.expires) {
        entry->next = cell_take(allocator, pool);
        entry->node.expires = 1;
        link_set(allocator, entry->next, second);
    }
    if (when != 0) {
        struct kv_alarm *alarm = octo_kv_cell_edit(allocator, entry->next);
        alarm->entry = at;
        alarm->when = when;
    }
}

void octo_kv_chain_free(struct octo_allocator *allocator, struct kv_pool *pool, kv_at at)
{
    octo_kv_chain_alarm(allocator, pool, at, 0);
    octo_kv_chain_resize(allocator, pool, at, 1);
    cell_give(allocator, pool, at);
}

uint32_t octo_kv_chain_cells(const struct octo_allocator *allocator, kv_at at)
{
    uint32_t cells = 1;
    kv_at next = octo_kv_entry_at(allocator, at)->next;
    for (; next != 0; next = cell_at(allocator, next)->next)
        cells++;
    return cells;
}

/* Returns true if this range of the string lies in its first cell, as most keys do. */
static bool in_first(uint32_t offset, uint32_t size)
{
    return (uint64_t)offset + size <= FIRST_BYTES;
}

/* A run of a chain's bytes that is contiguous in memory. */
struct span {
    const uint8_t *at;
    uint32_t size;
    kv_at cell, next;
};

static inline struct span span_first(const struct octo_allocator *allocator, kv_at at,
                                     uint32_t offset)
{
    const struct kv_entry *entry = octo_kv_entry_at(allocator, at);
    kv_at next = link_of(allocator, string_head(allocator, at));
    if (offset < FIRST_BYTES)
        return (struct span){entry->bytes + offset, FIRST_BYTES - offset, at, next};
    offset -= FIRST_BYTES;
    for (; offset >= CELL_BYTES && next != 0; offset -= CELL_BYTES)
        next = cell_at(allocator, next)->next;
    if (next == 0) /* just past the last cell */
        return (struct span){NULL, 0, 0, 0};
    const struct kv_cell *cell = cell_at(allocator, next);
    return (struct span){cell->bytes + offset, CELL_BYTES - offset, next, cell->next};
}

static void span_skip(const struct octo_allocator *allocator, struct span *span, uint32_t size)
{
    octo_assert(size <= span->size);
    span->at += size;
    span->size -= size;
    if (span->size == 0 && span->next != 0) {
        const struct kv_cell *cell = cell_at(allocator, span->next);
        *span = (struct span){cell->bytes, CELL_BYTES, span->next, cell->next};
    }
}

/* Returns how many of `size` bytes lie in the span's current run. */
static uint32_t span_run(const struct span *span, uint32_t size)
{
    const uint32_t run = (uint32_t)octo_min_u64(span->size, size);
    octo_assert(run > 0);
    return run;
}

static uint8_t *span_edit(const struct octo_allocator *allocator, const struct span *span)
{
    return (uint8_t *)octo_kv_cell_edit(allocator, span->cell) + (KV_CELL_BYTES - span->size);
}

void octo_kv_chain_write(const struct octo_allocator *allocator, kv_at at, uint32_t offset,
                         struct kv_bytes bytes)
{
    if (bytes.size == 0)
        return;
    if (in_first(offset, bytes.size)) {
        struct kv_entry *entry = octo_kv_cell_edit(allocator, at);
        memcpy(entry->bytes + offset, bytes.at, bytes.size);
        return;
    }
    struct span span = span_first(allocator, at, offset);
    while (bytes.size > 0) {
        const uint32_t run = span_run(&span, bytes.size);
        octo_kv_bytes_copy(span_edit(allocator, &span), bytes.at, run);
        span_skip(allocator, &span, run);
        bytes.at += run;
        bytes.size -= run;
    }
}

void octo_kv_chain_read(const struct octo_allocator *allocator, kv_at at, uint32_t offset,
                        uint8_t *out, uint32_t size)
{
    if (size == 0)
        return;
    if (in_first(offset, size)) {
        octo_kv_bytes_copy(out, octo_kv_entry_at(allocator, at)->bytes + offset, size);
        return;
    }
    struct span span = span_first(allocator, at, offset);
    while (size > 0) {
        const uint32_t run = span_run(&span, size);
        octo_kv_bytes_copy(out, span.at, run);
        span_skip(allocator, &span, run);
        out += run;
        size -= run;
    }
}

__attribute__((noinline)) static int spans_compare(const struct octo_allocator *allocator, kv_at at,
                                                   uint32_t offset, struct kv_bytes bytes)
{
    struct span span = span_first(allocator, at, offset);
    while (bytes.size > 0) {
        const uint32_t run = span_run(&span, bytes.size);
        const int order = memcmp(span.at, bytes.at, run);
        if (order != 0)
            return order;
        span_skip(allocator, &span, run);
        bytes.at += run;
        bytes.size -= run;
    }
    return 0;
}

int octo_kv_chain_compare(const struct octo_allocator *allocator, kv_at at, uint32_t offset,
                          struct kv_bytes bytes)
{
    if (bytes.size == 0)
        return 0;
    if (in_first(offset, bytes.size))
        return memcmp(octo_kv_entry_at(allocator, at)->bytes + offset, bytes.at, bytes.size);
    return spans_compare(allocator, at, offset, bytes);
}

void octo_kv_chain_copy(const struct octo_allocator *allocator, kv_at to, kv_at from, uint32_t size)
{
    struct span target = span_first(allocator, to, 0);
    struct span source = span_first(allocator, from, 0);
    while (size > 0) {
        const uint32_t run = span_run(&source, span_run(&target, size));
        octo_kv_bytes_copy(span_edit(allocator, &target), source.at, run);
        span_skip(allocator, &target, run);
        span_skip(allocator, &source, run);
        size -= run;
    }
}

/* It hashes cell by cell. The cell boundaries depend only on the sizes. */
uint64_t octo_kv_chain_digest(const struct octo_allocator *allocator, kv_at at)
{
    const struct kv_entry *entry = octo_kv_entry_at(allocator, at);
    const uint32_t value_size = entry->node.value_size;
    uint32_t size = entry->key_size + value_size;
    uint64_t digest = octo_mix(DIGEST_SEED ^ ((uint64_t)entry->key_size << 32 | value_size));
    struct span span = span_first(allocator, at, 0);

    while (size > 0) {
        const uint32_t run = span_run(&span, size);
        digest =
            run == CELL_BYTES ? octo_hash_60(span.at, digest) : octo_hash(span.at, run, digest);
        span_skip(allocator, &span, run);
        size -= run;
    }
    return digest;
}

uint64_t octo_kv_digest_until(uint64_t string, uint64_t when)
{
    return when == 0 ? string : octo_mix(string ^ octo_mix(ALARM_SEED ^ when));
}
