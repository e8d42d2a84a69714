/* FLUSHDB. It drops the whole tree of entries in logarithmic time, and later writes take the cells
 * from that tree one by one (kernel/kv/cells.h). Dropped cells count as free at once, so a replica
 * that has none, because it was restored from a snapshot, has the same space. */
#include "kernel/kv/run.h"

static void entries_set(struct kv_store *store, const struct kv_store *from)
{
    store->root = from->root;
    store->alarms = from->alarms;
    store->count = from->count;
    store->digest = from->digest;
    store->due = from->due;
    store->kept = from->kept;
    store->image_bytes = from->image_bytes;
}

/* Only the watches remain, and what a transaction has set aside. */
static void entries_drop(struct kv_run *run)
{
    struct kv_store *store = run->store;

    octo_assert(store->kept == 0);
    octo_kv_pool_drop(run->allocator, &store->pool, store->root);
    store->pool.used = run->flush.cells + octo_kv_total(run->allocator, store->watches);
}

enum kv_outcome octo_kv_flushdb(struct kv_run *run)
{
    struct kv_store *store = run->store;

    if (run->calls.arguments > 0) {
        const struct octo_kv_argument mode = octo_kv_argument_next(&run->calls);
        if (run->calls.arguments > 0 ||
            !(octo_kv_word_is(mode, "sync") || octo_kv_word_is(mode, "async")))
            return octo_kv_refuse(run, "ERR syntax error");
    }
    if (store->saving && !run->flush.pending)
        run->flush = (struct kv_flush){
            .pending = true,
            .cells = store->pool.used - octo_kv_total(run->allocator, store->watches),
            .before = *store,
        };
    else
        entries_drop(run);
    entries_set(store, &(struct kv_store){.root = 0});
    return octo_kv_answer_ok(run);
}

void octo_kv_flush_settle(struct kv_run *run, bool undo)
{
    struct kv_store *store = run->store;
    const struct kv_flush *flush = &run->flush;

    if (!flush->pending)
        return;
    if (undo) {
        entries_drop(run);
        entries_set(store, &flush->before);
        return;
    }
    const uint32_t used = store->pool.used - flush->cells;
    for (kv_at at = flush->before.kept, next = 0; at != 0; at = next) {
        next = octo_kv_node_at(run->allocator, at)->left;
        octo_kv_chain_free(run->allocator, &store->pool, at);
    }
    octo_kv_pool_drop(run->allocator, &store->pool, flush->before.root);
    store->pool.used = used;
}
