/* A simulated store of lists, which records the history of its clients' transactions. The tests and
 * the benchmark of the list-append checker share it.
 *
 *     read committed       a read sees the latest commit; an append locks its key, or aborts
 *     snapshot isolation   reads see a snapshot; the first of two writers of a key commits
 *     strict serializable  also aborts if a key that it has read has changed
 *     serializable         the same, but a transaction that only reads may get an old snapshot
 */
#ifndef OCTO_BENCH_APPEND_STORE_H
#define OCTO_BENCH_APPEND_STORE_H

#include "oracle/history/history.h"

#include <stdlib.h>
#include <string.h>

#define STORE_MICRO_OPS_MAX 4u

struct store_options {
    enum octo_isolation isolation;
    uint32_t transactions, clients;
    uint32_t keys;        /* in use at a time */
    uint32_t key_appends; /* A key is retired after this many attempts to append. */
    uint64_t seed;
};

struct store_key {
    uint32_t attempts, length;
    uint32_t locked_by; /* a transaction's number + 1, or 0 */
    int64_t *values;
    uint32_t *committed_at;
};

struct store_client {
    bool busy;
    uint32_t op, step, snapshot;
};

struct store {
    struct store_options options;
    struct octo_ops history;
    struct octo_op *ops;
    struct octo_micro_op *micro_ops;
    struct store_key *keys;
    uint32_t key_count, *active_keys;
    uint32_t now;
    uint64_t random;
};

static inline uint32_t store_draw(struct store *store, uint32_t limit)
{
    store->random += 0x9e3779b97f4a7c15ull;
    return (uint32_t)(octo_mix(store->random) % limit);
}

static inline void *store_alloc(size_t count, size_t size)
{
    void *items = calloc(count + 1, size);

    octo_assert(items != NULL);
    return items;
}

static inline uint32_t store_key_new(struct store *store)
{
    struct store_key *key = &store->keys[store->key_count];

    key->values = store_alloc(store->options.key_appends, sizeof *key->values);
    key->committed_at = store_alloc(store->options.key_appends, sizeof *key->committed_at);
    return store->key_count++;
}

static inline struct octo_micro_op *store_micro_ops(const struct store *store, uint32_t op)
{
    return &store->micro_ops[(size_t)op * STORE_MICRO_OPS_MAX];
}

static inline void store_begin(struct store *store, struct store_client *client)
{
    const uint32_t op = store->history.count++;
    const uint32_t count = 1 + store_draw(store, STORE_MICRO_OPS_MAX);
    struct octo_micro_op *micro = store_micro_ops(store, op);
    bool writes = false;

    for (uint32_t i = 0; i < count; i++) {
        uint32_t *key = &store->active_keys[store_draw(store, store->options.keys)];
        micro[i] = (struct octo_micro_op){.appends = store_draw(store, 2) == 0, .key = *key};
        if (!micro[i].appends)
            continue;
        writes = true;
        micro[i].value = ++store->keys[*key].attempts;
        if (micro[i].value == store->options.key_appends)
            *key = store_key_new(store);
    }
    store->ops[op] = (struct octo_op){
        .function = OCTO_OP_TXN, .invoked = store->now, .micro_ops = micro, .count = count};
    *client = (struct store_client){.busy = true, .op = op, .snapshot = store->now};
    if (store->options.isolation == OCTO_SERIALIZABLE && !writes)
        client->snapshot -= store_draw(store, store->now < 200 ? store->now : 200);
}

/* Returns false if the transaction must abort. */
static inline bool store_perform(struct store *store, struct store_client *client)
{
    struct octo_micro_op *first = store_micro_ops(store, client->op);
    struct octo_micro_op *micro = first + client->step++;
    struct store_key *key = &store->keys[micro->key];

    if (store->options.isolation == OCTO_READ_COMMITTED) {
        client->snapshot = store->now;
        if (micro->appends && key->locked_by == 0)
            key->locked_by = client->op + 1;
        if (micro->appends)
            return key->locked_by == client->op + 1;
    }
    if (micro->appends)
        return true;
    uint32_t count = key->length;
    while (count > 0 && key->committed_at[count - 1] > client->snapshot)
        count--;
    int64_t *list = store_alloc(count + STORE_MICRO_OPS_MAX, sizeof *list);
    memcpy(list, key->values, count * sizeof *list);
    for (const struct octo_micro_op *own = first; own < micro; own++)
        if (own->appends && own->key == micro->key)
            list[count++] = own->value;
    micro->list = list;
    micro->count = count;
    return true;
}

static inline bool store_may_commit(const struct store *store, const struct store_client *client)
{
    const enum octo_isolation isolation = store->options.isolation;
    const struct octo_op *op = &store->ops[client->op];
    bool writes = false, conflicts = false;

    for (const struct octo_micro_op *micro = op->micro_ops; micro < op->micro_ops + op->count;
         micro++) {
        const struct store_key *key = &store->keys[micro->key];
        writes |= micro->appends;
        if (micro->appends || isolation >= OCTO_SERIALIZABLE)
            conflicts |= key->length > 0 && key->committed_at[key->length - 1] > client->snapshot;
    }
    return isolation == OCTO_READ_COMMITTED || !writes || !conflicts;
}

/* One transaction in 20 aborts without a reason, and the outcome of one in 20 is not reported. */
static inline void store_end(struct store *store, struct store_client *client, bool may_commit)
{
    const bool commits = may_commit && store_draw(store, 20) != 0;
    const bool reported = store_draw(store, 20) != 0;
    struct octo_op *op = &store->ops[client->op];
    struct octo_micro_op *micro = store_micro_ops(store, client->op);

    op->outcome = !reported ? OCTO_OP_INFO : commits ? OCTO_OP_OK : OCTO_OP_FAIL;
    op->completed = reported ? store->now : OCTO_OP_NEVER;
    for (uint32_t i = 0; i < op->count; i++) {
        struct store_key *key = &store->keys[micro[i].key];
        if (key->locked_by == client->op + 1)
            key->locked_by = 0;
        if (commits && micro[i].appends) {
            key->committed_at[key->length] = store->now;
            key->values[key->length++] = micro[i].value;
        }
        if (op->outcome != OCTO_OP_OK) {
            free((void *)micro[i].list);
            micro[i].list = NULL;
            micro[i].count = 0;
        }
    }
    client->busy = false;
}

/* Runs the transactions. store_release frees the history. */
static inline struct store store_run(struct store_options options)
{
    const size_t micro_count = (size_t)options.transactions * STORE_MICRO_OPS_MAX;
    struct store store = {.options = options, .random = options.seed};
    struct store_client *clients = store_alloc(options.clients, sizeof *clients);

    store.history.ops = store.ops = store_alloc(options.transactions, sizeof *store.ops);
    store.micro_ops = store_alloc(micro_count, sizeof *store.micro_ops);
    store.keys = store_alloc(options.keys + micro_count / options.key_appends, sizeof *store.keys);
    store.active_keys = store_alloc(options.keys, sizeof *store.active_keys);
    for (uint32_t i = 0; i < options.keys; i++)
        store.active_keys[i] = store_key_new(&store);
    for (uint32_t ended = 0; ended < options.transactions;) {
        struct store_client *client = &clients[store_draw(&store, options.clients)];
        store.now++;
        if (!client->busy) {
            if (store.history.count < options.transactions)
                store_begin(&store, client);
            continue;
        }
        if (client->step == store.ops[client->op].count)
            store_end(&store, client, store_may_commit(&store, client));
        else if (!store_perform(&store, client))
            store_end(&store, client, false);
        ended += !client->busy;
    }
    free(clients);
    return store;
}

static inline void store_release(struct store *store)
{
    for (size_t i = 0; i < (size_t)store->history.count * STORE_MICRO_OPS_MAX; i++)
        free((void *)store->micro_ops[i].list);
    for (uint32_t i = 0; i < store->key_count; i++) {
        free(store->keys[i].values);
        free(store->keys[i].committed_at);
    }
    free(store->ops);
    free(store->micro_ops);
    free(store->keys);
    free(store->active_keys);
}

#endif
