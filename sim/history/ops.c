/* Pairs invocations with completions, and groups the operations by key. */
#include "sim/history/ops.h"

#include <stdlib.h>

enum keying {
    KEYS_NONE,
    KEYS_MEMBER, /* Every invocation has a :key. */
    KEYS_PAIRS,  /* Values are [KEY VALUE], as jepsen.independent makes them. */
};

struct pairing {
    struct op_reader reader;
    enum keying keying;
    struct table keys;      /* by element: 1 + its number */
    struct table processes; /* by hash: 1 + its last operation */
};

void ops_free(struct history *history)
{
    if (history->store != NULL) {
        op_blocks_free(history->store->blocks);
        free(history->store->names);
        free(history->store->keys);
    }
    free(history->store);
    free(history->ops);
}

static enum octo_op_function function_of(const struct history *history, const struct event *event)
{
    if (history->model == HISTORY_MODEL_STORE && event->kind < EVENT_OPS)
        return event->kind == OCTO_HISTORY_READ ? OCTO_OP_GET : OCTO_OP_CHANGE;
    if (event->kind == OCTO_HISTORY_READ)
        return OCTO_OP_READ;
    return event->kind == EVENT_DRAIN ? OCTO_OP_DEQUEUE
                                      : (enum octo_op_function)(event->kind - EVENT_OPS);
}

/* Elements may be pairs too, so only a function that takes no element shows that there are keys. */
static enum keying keying_detect(const struct history *history, const struct events *events)
{
    bool members = true, pairs = true, shown = false;

    if (history->model == HISTORY_MODEL_LIST_APPEND || history->model == HISTORY_MODEL_STORE)
        return KEYS_NONE;
    for (uint32_t i = 0; i < events->count && (members || pairs); i++) {
        const struct event *const event = &events->items[i];
        const enum octo_op_function function = function_of(history, event);
        struct history_slice pair[2];
        if (event->type != EVENT_INVOKE)
            continue;
        members = members && !op_is_nil(history, event->key);
        pairs = pairs && edn_pair(history->text, event->value, pair);
        shown = shown || (function != OCTO_OP_ADD && function != OCTO_OP_REMOVE &&
                          function != OCTO_OP_SEND && function != OCTO_OP_ENQUEUE);
    }
    return members ? KEYS_MEMBER : pairs && shown ? KEYS_PAIRS : KEYS_NONE;
}

/* Appends an operation. Pointers to earlier ones become invalid. */
static bool op_add(struct history *history, struct octo_op op, struct history_source source,
                   uint32_t key)
{
    struct history_store *const store = history->store;

    if (history->count == history->capacity) {
        const size_t capacity = (size_t)history->capacity + history->capacity / 2 + 64;
        struct octo_op *const ops = realloc(history->ops, capacity * sizeof *ops);
        history->ops = ops != NULL ? ops : history->ops;
        struct history_source *const sources = realloc(history->sources, capacity * sizeof source);
        history->sources = sources != NULL ? sources : history->sources;
        uint32_t *const keys = realloc(store->keys, capacity * sizeof key);
        store->keys = keys != NULL ? keys : store->keys;
        if (ops == NULL || sources == NULL || keys == NULL || capacity >= OCTO_OP_NEVER)
            return history_exhausted(history);
        history->capacity = (uint32_t)capacity;
    }
    history->ops[history->count] = op;
    history->sources[history->count] = source;
    store->keys[history->count++] = key;
    return true;
}

static bool key_number(struct pairing *pairing, struct history_slice form, uint32_t *number)
{
    int64_t element;

    if (!op_element_read(&pairing->reader, form, &element))
        return false;
    const uint32_t known = table_get(&pairing->keys, (uint64_t)element);
    *number = known != 0 ? known - 1 : (uint32_t)pairing->keys.count;
    return table_put(&pairing->keys, (uint64_t)element, *number + 1) ||
           history_exhausted(pairing->reader.history);
}

/* An operation is in flight until its source has a completion. */
static bool is_pending(const struct history *history, uint32_t last)
{
    return last != 0 && history->sources[last - 1].answered == history->sources[last - 1].called;
}

static bool invoke(struct pairing *pairing, const struct event *event, uint32_t position)
{
    struct history *const history = pairing->reader.history;
    const uint64_t process = events_process(history, event);
    const uint32_t last = table_get(&pairing->processes, process);
    struct history_slice pair[2] = {{0, 0}, event->value};
    uint32_t key = 0;

    if (is_pending(history, last))
        return events_refuse_pairing(history, event, &history->sources[last - 1]);
    struct octo_op op = {
        .function = function_of(history, event),
        .outcome = OCTO_OP_INFO,
        .final = event->is_final,
        .drains = event->kind == EVENT_DRAIN,
        .process = last != 0 ? history->ops[last - 1].process : (uint32_t)pairing->processes.count,
        .invoked = position,
        .completed = OCTO_OP_NEVER,
        .answered = OCTO_OP_NEVER,
        .value = OCTO_OP_NIL,
        .result = OCTO_OP_NIL,
    };
    pairing->reader.is_batch = event->kind == EVENT_OPS + OCTO_OP_CHANGE;
    if (pairing->keying == KEYS_MEMBER)
        pair[0] = event->key;
    else if (pairing->keying == KEYS_PAIRS)
        (void)edn_pair(history->text, event->value, pair);
    const struct history_source source = {.client = event->process,
                                          .key = pair[0],
                                          .expected = pair[1],
                                          .called = event->at,
                                          .answered = event->at};
    return (pairing->keying == KEYS_NONE || key_number(pairing, pair[0], &key)) &&
           op_invocation_read(&pairing->reader, pair[1], &op) && op_add(history, op, source, key) &&
           (table_put(&pairing->processes, process, history->count) || history_exhausted(history));
}

/* A drain becomes one dequeue for each element, and then one that finds the queue empty. */
static bool drain_expand(struct history *history, uint32_t number)
{
    const struct octo_op drain = history->ops[number];

    history->ops[number].count = 0;
    history->ops[number].list = NULL;
    for (uint32_t i = 0, previous = number; i < drain.count; i++, previous = history->count - 1) {
        if (!op_add(history, history->ops[previous], history->sources[number],
                    history->store->keys[number]))
            return false;
        history->ops[previous].result = drain.list[i];
    }
    return true;
}

/* Takes the key off the value of a completion, which may also be nil or an error. */
static bool key_strip(struct pairing *pairing, const struct event *event, uint32_t key,
                      struct history_slice *value)
{
    struct history *const history = pairing->reader.history;
    struct history_slice pair[2];
    uint32_t number;

    if (pairing->keying != KEYS_PAIRS || op_is_nil(history, *value))
        return true;
    const bool paired = edn_pair(history->text, *value, pair);
    if (paired)
        *value = pair[1];
    if (event->type != EVENT_OK)
        return true;
    if (paired && !key_number(pairing, pair[0], &number))
        return false;
    return (paired && number == key) ||
           history_refuse(history, event->at,
                          "expected [KEY VALUE], with the same key as in the invocation");
}

static bool complete(struct pairing *pairing, const struct event *event, uint32_t position)
{
    struct history *const history = pairing->reader.history;
    const uint32_t last = table_get(&pairing->processes, events_process(history, event));
    struct history_slice value = event->value;

    if (!is_pending(history, last))
        return events_refuse_pairing(history, event, NULL);
    struct octo_op *const op = &history->ops[last - 1];
    struct history_source *const source = &history->sources[last - 1];
    if (op->function != function_of(history, event) || op->drains != (event->kind == EVENT_DRAIN))
        return events_refuse_pairing(history, event, source);
    source->answered = event->at;
    op->final = op->final || event->is_final;
    op->undelivered = event->is_undelivered;
    op->may_be_lost = event->may_be_lost;
    op->answered = position;
    if (event->type == EVENT_INFO)
        return true;
    op->completed = position;
    op->outcome = event->type == EVENT_OK ? OCTO_OP_OK : OCTO_OP_FAIL;
    if (!key_strip(pairing, event, history->store->keys[last - 1], &value))
        return false;
    if (op->outcome == OCTO_OP_FAIL)
        return op_failure_read(&pairing->reader, event, value, op);
    source->value = value;
    return op_completion_read(&pairing->reader, value, op) &&
           (!op->drains || drain_expand(history, last - 1));
}

/* ---- Order ----------------------------------------------------------------------------------- */

struct place {
    uint32_t key, invoked, from;
};

static int by_key(const void *a, const void *b)
{
    const struct place *one = a, *other = b;

    if (one->key != other->key)
        return one->key < other->key ? -1 : 1;
    if (one->invoked != other->invoked)
        return one->invoked < other->invoked ? -1 : 1;
    return (one->from > other->from) - (one->from < other->from);
}

static bool ops_sort(struct history *history)
{
    struct place *const places = malloc(history->count * sizeof *places);
    struct octo_op *const ops = malloc(history->count * sizeof *ops);
    struct history_source *const sources = malloc(history->count * sizeof *sources);
    const bool good = places != NULL && ops != NULL && sources != NULL;

    if (good) {
        for (uint32_t i = 0; i < history->count; i++)
            places[i] = (struct place){history->store->keys[i], history->ops[i].invoked, i};
        qsort(places, history->count, sizeof *places, by_key);
        for (uint32_t i = 0; i < history->count; i++) {
            ops[i] = history->ops[places[i].from];
            sources[i] = history->sources[places[i].from];
            history->store->keys[i] = places[i].key;
        }
        memcpy(history->ops, ops, history->count * sizeof *ops);
        memcpy(history->sources, sources, history->count * sizeof *sources);
    }
    free(places);
    free(ops);
    free(sources);
    return good || history_exhausted(history);
}

bool ops_settle(struct history *history, const struct events *events)
{
    struct pairing pairing = {.reader = {.history = history},
                              .keying = keying_detect(history, events)};

    history->store = calloc(1, sizeof *history->store);
    bool good = history->store != NULL || history_exhausted(history);
    for (uint32_t i = 0; i < events->count && good; i++) {
        const struct event *const event = &events->items[i];
        pairing.reader.at = event->at;
        good = event->type == EVENT_INVOKE ? invoke(&pairing, event, i + 1)
                                           : complete(&pairing, event, i + 1);
    }
    const bool sorted = pairing.keying == KEYS_NONE && history->model != HISTORY_MODEL_QUEUE;
    edn_values_free(&pairing.reader.values);
    table_free(&pairing.reader.names);
    table_free(&pairing.keys);
    table_free(&pairing.processes);
    return good && (sorted || history->count == 0 || ops_sort(history));
}
