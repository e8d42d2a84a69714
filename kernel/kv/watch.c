#include "kernel/kv/watch.h"

#include "kernel/kv/run.h"

#define WATCHES_MAX  65536u
#define MEMORY_SHARE 16u /* Watches take at most one cell in this many. */

struct kv_watch {
    kv_at next;          /* always 0 */
    struct kv_node node; /* The tree is ordered by hash, and each node weighs 1. */
    bool present;
    uint64_t hash;
    uint64_t revision;
};

static_assert(sizeof(struct kv_watch) <= KV_CELL_BYTES, "a watch is one cell");
static_assert(offsetof(struct kv_watch, node) == offsetof(struct kv_entry, node),
              "the nodes of all trees stand in the same place");

/* ---- The tree -------------------------------------------------------------------------------- */

static uint32_t watch_digest(const struct kv_watch *watch)
{
    return (uint32_t)octo_mix(watch->hash ^ octo_mix(2 * watch->revision + watch->present));
}

/* Returns the watch with this hash, or NULL. The path ends where it is or would be. */
static const struct kv_watch *watch_find(const struct octo_allocator *allocator,
                                         struct kv_store *store, struct kv_path *path,
                                         uint64_t hash)
{
    octo_kv_path_begin(path, &store->watches);
    while (octo_kv_path_at(path) != 0) {
        const struct kv_watch *watch = octo_kv_cell_at(allocator, octo_kv_path_at(path));
        if (watch->hash == hash)
            return watch;
        octo_kv_path_down(allocator, path, watch->hash < hash);
    }
    return NULL;
}

static const struct kv_watch *watch_in_view(const struct kv_view *view, uint32_t position)
{
    for (const struct kv_watch *watch = octo_kv_view_cell(view, view->store->watches);;) {
        const uint32_t before = octo_kv_view_total(view, watch->node.left);
        if (position == before)
            return watch;
        watch = octo_kv_view_cell(view, position < before ? watch->node.left : watch->node.right);
        position -= position < before ? 0 : before + 1;
    }
}

static const struct kv_watch *watch_number(const struct octo_allocator *allocator,
                                           const struct kv_store *store, uint32_t position)
{
    return watch_in_view(&(struct kv_view){.allocator = allocator, .store = store}, position);
}

static void watch_add(struct octo_allocator *allocator, struct kv_store *store,
                      struct kv_watch made)
{
    const kv_at at = octo_kv_chain_new(allocator, &store->pool, 1);
    struct kv_watch *watch = octo_kv_cell_edit(allocator, at);
    struct kv_path path;
    const struct kv_watch *other = watch_find(allocator, store, &path, made.hash);

    octo_assert(other == NULL);
    watch->present = made.present;
    watch->hash = made.hash;
    watch->revision = made.revision;
    octo_kv_tree_enter(allocator, &path, at, 1);
    store->watch_digest += watch_digest(watch);
}

void octo_kv_watch_end(struct octo_allocator *allocator, struct kv_store *store, uint64_t hash)
{
    struct kv_path path;
    const struct kv_watch *watch = watch_find(allocator, store, &path, hash);
    const kv_at at = octo_kv_path_at(&path);

    if (watch == NULL)
        return;
    store->watch_digest -= watch_digest(watch);
    octo_kv_tree_leave(allocator, &path);
    octo_kv_chain_free(allocator, &store->pool, at);
}

/* Most watches of a full table were abandoned, so a pseudo-random choice rarely hits a live one. */
void octo_kv_watch_evict(struct octo_allocator *allocator, struct kv_store *store)
{
    const uint32_t count = octo_kv_total(allocator, store->watches);

    octo_assert(count > 0);
    const uint32_t position = (uint32_t)(octo_mix(store->revision ^ store->watch_digest) % count);
    octo_kv_watch_end(allocator, store, watch_number(allocator, store, position)->hash);
}

/* ---- The call -------------------------------------------------------------------------------- */

/* Returns the revision since which the key has not changed, or UINT64_MAX if none is known. */
static uint64_t unchanged_since(const struct kv_run *run, const struct kv_key *key)
{
    struct kv_path path;
    const struct kv_watch *watch = watch_find(run->allocator, run->store, &path, key->hash);

    if (watch == NULL || watch->present != (octo_kv_run_find(run, key) != 0))
        return UINT64_MAX;
    return watch->revision;
}

static enum kv_outcome watches_begin(struct kv_run *run)
{
    struct kv_store *store = run->store;
    const uint32_t keys = run->calls.arguments;
    const uint64_t most = octo_min_u64(WATCHES_MAX, store->pool.max / MEMORY_SHARE);

    /* All evictions come first, or the call could evict its own watches. */
    if (keys > most || !octo_kv_store_reserve(run->allocator, store, keys))
        return KV_NO_MEMORY;
    while (octo_kv_total(run->allocator, store->watches) + keys > most)
        octo_kv_watch_evict(run->allocator, store);
    while (run->calls.arguments > 0) {
        const struct kv_key key = octo_kv_run_key(run);
        if (unchanged_since(run, &key) != UINT64_MAX)
            continue;
        octo_kv_watch_end(run->allocator, store, key.hash);
        store->revision++;
        watch_add(run->allocator, store,
                  (struct kv_watch){.present = octo_kv_run_find(run, &key) != 0,
                                    .hash = key.hash,
                                    .revision = store->revision});
    }
    return octo_kv_answer_integer(run, (int64_t)store->revision);
}

static enum kv_outcome watches_verify(struct kv_run *run)
{
    if (run->calls.arguments % 2 != 0)
        return KV_CHANGED;
    while (run->calls.arguments > 0) {
        const struct kv_key key = octo_kv_run_key(run);
        const struct octo_kv_argument revision = octo_kv_argument_next(&run->calls);
        if (revision.size != OCTO_KV_REVISION_BYTES ||
            unchanged_since(run, &key) > octo_min_u64(octo_get_u64(revision.bytes), INT64_MAX))
            return KV_CHANGED;
    }
    return octo_kv_answer_ok(run);
}

enum kv_outcome octo_kv_watch(struct kv_run *run)
{
    return (run->calls.flags & OCTO_KV_CALLS_ALL) != 0 ? watches_verify(run) : watches_begin(run);
}

/* ---- Snapshots ------------------------------------------------------------------------------- */

void octo_kv_watch_encode(const struct kv_view *view, uint32_t position,
                          uint8_t bytes[KV_WATCH_BYTES])
{
    const struct kv_watch *watch = watch_in_view(view, position);

    octo_put_u64(bytes, watch->hash);
    octo_put_u64(bytes + 8, 2 * watch->revision + watch->present);
}

enum octo_err octo_kv_watch_restore(struct octo_allocator *allocator, struct kv_store *store,
                                    const uint8_t bytes[KV_WATCH_BYTES])
{
    const uint32_t count = octo_kv_total(allocator, store->watches);
    const struct kv_watch watch = {.present = octo_get_u64(bytes + 8) % 2 != 0,
                                   .hash = octo_get_u64(bytes),
                                   .revision = octo_get_u64(bytes + 8) / 2};

    if (watch.revision == 0 || watch.revision > store->revision ||
        (count > 0 && watch_number(allocator, store, count - 1)->hash >= watch.hash))
        return OCTO_ERR_MALFORMED;
    if (!octo_kv_pool_has(&store->pool, 0, 1))
        return OCTO_ERR_FULL;
    watch_add(allocator, store, watch);
    return OCTO_ERR_OK;
}

uint32_t octo_kv_watches_check(const struct octo_allocator *allocator, const struct kv_store *store)
{
    const uint32_t count = octo_kv_total(allocator, store->watches);
    uint32_t digest = 0;

    octo_kv_tree_height(allocator, store->watches);
    for (uint32_t i = 0; i < count; i++) {
        const struct kv_watch *watch = watch_number(allocator, store, i);
        octo_assert(i == 0 || watch_number(allocator, store, i - 1)->hash < watch->hash);
        octo_assert(watch->revision <= store->revision);
        digest += watch_digest(watch);
    }
    octo_assert(digest == store->watch_digest);
    return count;
}
