/* A simulated set, log, queue or lock, which records the history of its concurrent clients. */
#ifndef OCTO_TESTS_UNIT_OPS_STORE_H
#define OCTO_TESTS_UNIT_OPS_STORE_H

#include "oracle/history/history.h"

#include "draw.h"

#include <string.h>

#define OPS_MAX 160u
#define CLIENTS 4u

enum workload { SET, LOG, QUEUE, LOCK, FENCED_LOCK };

enum defect {
    CORRECT,
    NOISE,      /* returns arbitrary results */
    FORGETS,    /* drops an element that it has stored */
    INVENTS,    /* stores an element that nobody wrote */
    DENIES,     /* says that a write failed, but keeps it */
    LAGS,       /* reads an old state */
    REPEATS,    /* stores a record twice, or leaves a dequeued element in the queue */
    SKIPS,      /* leaves a record out of one poll */
    SWAPS,      /* returns two records in the wrong order */
    OVERWRITES, /* gives an offset to a second record */
    COMPACTS,   /* removes old records, which is correct */
    EXPIRES,    /* takes the lock from its holder */
    REWINDS,    /* lowers its fencing token */
};

struct store {
    enum workload workload;
    enum defect defect;
    uint64_t random;
    bool healed;

    struct octo_op ops[OPS_MAX];
    int64_t lists[OPS_MAX][4 * OPS_MAX];
    uint32_t count, position;

    int64_t values[2 * OPS_MAX], offsets[2 * OPS_MAX];
    uint32_t size;
    int64_t next, first; /* the next offset or token; the first offset that is retained */
    uint32_t owner;      /* 1 + the process that has the lock */

    struct client {
        uint32_t process;
        struct octo_op *op; /* in flight */
        bool applied, holds;
    } clients[CLIENTS];
    uint32_t processes;
};

static bool one_in(struct store *store, uint32_t count)
{
    return draw_below(&store->random, count) == 0;
}

static bool misbehaves(struct store *store, enum defect defect)
{
    return store->defect == defect && !store->healed && one_in(store, 5);
}

static void value_store(struct store *store, int64_t value)
{
    store->next += store->size > 0 && one_in(store, 4); /* a gap */
    store->offsets[store->size] = store->next++;
    store->values[store->size++] = value;
}

static void value_remove(struct store *store, uint32_t index)
{
    const size_t bytes = (--store->size - index) * sizeof(int64_t);

    memmove(&store->values[index], &store->values[index + 1], bytes);
    memmove(&store->offsets[index], &store->offsets[index + 1], bytes);
}

static void write_apply(struct store *store, struct octo_op *op)
{
    if (store->size > 0 && misbehaves(store, OVERWRITES))
        store->next = store->offsets[--store->size];
    value_store(store, op->value);
    op->result = op->function == OCTO_OP_SEND ? store->next - 1 : OCTO_OP_NIL;
    if (misbehaves(store, FORGETS))
        value_remove(store, draw_below(&store->random, store->size));
    if (misbehaves(store, INVENTS))
        value_store(store, -op->value);
    if (op->function == OCTO_OP_SEND && misbehaves(store, REPEATS))
        value_store(store, op->value);
    if (misbehaves(store, DENIES))
        op->outcome = OCTO_OP_FAIL;
    if (store->size > 2 && misbehaves(store, COMPACTS)) {
        value_remove(store, 0);
        store->first = store->offsets[0];
    }
}

static void poll_apply(struct store *store, struct octo_op *op, int64_t *list)
{
    const uint32_t limit = store->healed ? OPS_MAX * 2 : draw_below(&store->random, 6);

    if (op->value < store->first) {
        op->outcome = OCTO_OP_FAIL;
        op->result = store->first;
        return;
    }
    for (uint32_t i = 0; i < store->size && op->count < limit; i++) {
        if (store->offsets[i] < op->value || misbehaves(store, SKIPS))
            continue;
        list[2 * (size_t)op->count] = store->offsets[i];
        list[2 * (size_t)op->count++ + 1] = store->values[i];
    }
    if (op->count > 1 && misbehaves(store, SWAPS))
        memcpy(list, (const int64_t[]){list[2], list[3], list[0], list[1]}, 4 * sizeof *list);
}

static void lock_apply(struct store *store, struct octo_op *op)
{
    if (op->function == OCTO_OP_RELEASE) {
        store->owner = store->owner == op->process + 1 ? 0 : store->owner;
    } else if (store->owner == 0 || misbehaves(store, EXPIRES) ||
               (store->defect == NOISE && one_in(store, 2))) {
        store->owner = op->process + 1;
        store->next -= misbehaves(store, REWINDS) ? 2 : 0;
        op->result = store->workload == FENCED_LOCK ? store->next++ : OCTO_OP_NIL;
    } else {
        op->outcome = OCTO_OP_FAIL;
    }
}

/* Changes a result to any small number, or removes an element from it. */
static void noise_add(struct store *store, struct octo_op *op, int64_t *list)
{
    const uint32_t width = op->function == OCTO_OP_POLL ? 2 : 1;
    const int64_t number = draw_below(&store->random, 5);

    if (op->count > 0 && one_in(store, 2))
        list[draw_below(&store->random, width * op->count)] = number;
    else if (op->count > 0)
        memmove(list, list + width, --op->count * sizeof *list * width);
    else if (op->result != OCTO_OP_NIL || op->function == OCTO_OP_DEQUEUE)
        op->result = number;
}

static void op_apply(struct store *store, struct octo_op *op)
{
    int64_t *const list = store->lists[op - store->ops];

    op->outcome = OCTO_OP_OK;
    if (op->function == OCTO_OP_READ) {
        op->count = misbehaves(store, LAGS) ? store->size / 2 : store->size;
        memcpy(list, store->values, op->count * sizeof *list);
    } else if (op->function == OCTO_OP_POLL) {
        poll_apply(store, op, list);
    } else if (op->function == OCTO_OP_DEQUEUE && store->size > 0) {
        const uint32_t index = draw_below(&store->random, store->size);
        op->result = store->values[index];
        if (!misbehaves(store, REPEATS))
            value_remove(store, index);
    } else if (store->workload >= LOCK) {
        lock_apply(store, op);
    } else if (op->function != OCTO_OP_DEQUEUE) {
        write_apply(store, op);
    }
    if (store->defect == NOISE && op->outcome == OCTO_OP_OK && one_in(store, 4))
        noise_add(store, op, list);
}

static struct octo_op *op_invoke(struct store *store, const struct client *client, bool reads)
{
    static const enum octo_op_function functions[][2] = {{OCTO_OP_ADD, OCTO_OP_READ},
                                                         {OCTO_OP_SEND, OCTO_OP_POLL},
                                                         {OCTO_OP_ENQUEUE, OCTO_OP_DEQUEUE},
                                                         {OCTO_OP_ACQUIRE, OCTO_OP_RELEASE},
                                                         {OCTO_OP_ACQUIRE, OCTO_OP_RELEASE}};
    struct octo_op *const op = &store->ops[store->count++];

    octo_assert(store->count <= OPS_MAX);
    *op = (struct octo_op){
        .function = functions[store->workload][store->workload >= LOCK ? client->holds : reads],
        .outcome = OCTO_OP_FAIL,
        .process = client->process,
        .invoked = ++store->position,
        .value = reads ? draw_below(&store->random, store->size + 1) : store->count,
        .result = OCTO_OP_NIL,
        .list = store->lists[store->count - 1],
    };
    return op;
}

/* A client invokes, or its operation takes effect, or it completes. One in ten has no effect, and
 * one in ten gets no answer, which ends the process. */
static void client_step(struct store *store, struct client *client)
{
    struct octo_op *const op = client->op;

    if (op == NULL) {
        client->op = op_invoke(store, client, one_in(store, 2));
        return;
    }
    client->applied = !client->applied;
    if (client->applied) {
        if (!one_in(store, 10))
            op_apply(store, op);
        return;
    }
    client->op = NULL;
    op->completed = ++store->position;
    client->holds = op->outcome == OCTO_OP_OK ? op->function == OCTO_OP_ACQUIRE : client->holds;
    if (!one_in(store, 10))
        return;
    op->outcome = OCTO_OP_INFO;
    op->completed = OCTO_OP_NEVER;
    op->result = OCTO_OP_NIL;
    op->count = 0;
    store->owner = store->owner == client->process + 1 ? 0 : store->owner;
    *client = (struct client){.process = store->processes++};
}

/* Reads everything, or drains the queue, and marks the last operation as final. */
static void final_reads_make(struct store *store)
{
    int64_t offset = 0;
    struct octo_op *op;

    store->healed = true;
    do {
        op = op_invoke(store, &store->clients[0], true);
        op->value = offset;
        op_apply(store, op);
        op->completed = ++store->position;
        offset = store->first;
    } while (op->outcome == OCTO_OP_FAIL || (store->workload == QUEUE && store->size > 0));
    op->final = true;
}

static void store_run(struct store *store, enum workload workload, enum defect defect,
                      uint32_t count, uint64_t seed)
{
    store->workload = workload;
    store->defect = defect;
    store->random = seed;
    store->healed = false;
    store->count = store->position = store->size = store->owner = 0;
    store->next = store->first = 0;
    for (store->processes = 0; store->processes < CLIENTS; store->processes++)
        store->clients[store->processes] = (struct client){.process = store->processes};
    while (store->count < count)
        client_step(store, &store->clients[draw_below(&store->random, CLIENTS)]);
    for (uint32_t i = 0; i < CLIENTS; i++) {
        while (store->clients[i].op != NULL)
            client_step(store, &store->clients[i]);
    }
}

#endif
