/* The words of events, and the model that the functions of a history belong to. */
#include "sim/history/events.h"
#include "sim/history/finding.h"

#include <stdlib.h>

/* ---- Words ----------------------------------------------------------------------------------- */

uint8_t events_type(const struct history *history, struct history_slice word)
{
    static const char *const names[] = {
        [EVENT_INVOKE] = "invoke",
        [EVENT_OK] = "ok",
        [EVENT_FAIL] = "fail",
        [EVENT_INFO] = "info",
    };

    word = events_name(history, word);
    for (int type = EVENT_INVOKE; type <= EVENT_INFO; type++) {
        if (history_is(history, word, names[type]))
            return (uint8_t)type;
    }
    return 0;
}

static const struct function {
    const char *name;
    uint8_t kind;
    bool is_kv;
} functions[] = {
    {"read", OCTO_HISTORY_READ, false},
    {"write", OCTO_HISTORY_WRITE, false},
    {"cas", OCTO_HISTORY_CAS, false},
    {"txn", EVENT_OPS + OCTO_OP_TXN, false},
    {"get", OCTO_HISTORY_READ, true},
    {"put", OCTO_HISTORY_WRITE, true},
    {"append", OCTO_HISTORY_APPEND, true},
    {"delete", OCTO_HISTORY_DELETE, true},
    {"set", OCTO_HISTORY_WRITE, false},
    {"compare-and-set", OCTO_HISTORY_CAS, false},
    {"add", EVENT_OPS + OCTO_OP_ADD, false},
    {"remove", EVENT_OPS + OCTO_OP_REMOVE, false},
    {"send", EVENT_OPS + OCTO_OP_SEND, false},
    {"poll", EVENT_OPS + OCTO_OP_POLL, false},
    {"enqueue", EVENT_OPS + OCTO_OP_ENQUEUE, false},
    {"dequeue", EVENT_OPS + OCTO_OP_DEQUEUE, false},
    {"drain", EVENT_DRAIN, false},
    {"acquire", EVENT_OPS + OCTO_OP_ACQUIRE, false},
    {"release", EVENT_OPS + OCTO_OP_RELEASE, false},
    {"transfer", EVENT_OPS + OCTO_OP_TRANSFER, false},
    {"abandon", EVENT_OPS + OCTO_OP_ABANDON, false},
    {"batch", EVENT_OPS + OCTO_OP_CHANGE, false},
    {"scan", EVENT_OPS + OCTO_OP_SCAN, false},
    {"sync", EVENT_OPS + OCTO_OP_SYNC, false},
    {"compact", EVENT_OPS + OCTO_OP_COMPACT, false},
    {"open", EVENT_OPS + OCTO_OP_OPEN, false},
    {NULL, 0, false},
};

static const struct function *function_of(const struct history *history, struct history_slice word)
{
    const struct function *function = functions;

    word = events_name(history, word);
    while (function->name != NULL && !history_is(history, word, function->name))
        function++;
    return function;
}

uint8_t events_kind(const struct history *history, struct history_slice word)
{
    return function_of(history, word)->kind;
}

bool events_is_named(const struct history *history, struct history_slice process)
{
    return process.size > 0 &&
           history->text[process.at] == (history->format == HISTORY_FORMAT_JSON ? '"' : ':');
}

bool events_refuse_kind(struct history *history, uint32_t at, struct history_slice word)
{
    char shown[HISTORY_SHOWN_BYTES];

    return history_refuse(history, at,
                          "the function %s cannot be checked; expected read, write, cas, get, put, "
                          "append, delete, txn, add, remove, send, poll, enqueue, dequeue, "
                          "drain, abandon, acquire, release or transfer",
                          word.size == 0 ? "an event without :f"
                                         : history_shown(history, word, shown));
}

bool events_refuse_pairing(struct history *history, const struct event *event,
                           const struct history_source *pending)
{
    char shown[HISTORY_SHOWN_BYTES];
    const char *const process =
        event->process.size == 0 ? "nil" : history_shown(history, event->process, shown);

    if (pending == NULL)
        return history_refuse(history, event->at,
                              "process %s has an answer here, but no call that waits for one: is "
                              "the beginning missing?",
                              process);
    if (event->type == EVENT_INVOKE)
        return history_refuse(history, event->at,
                              "process %s calls again, and has no answer yet to its call in line "
                              "%u: an :info must stand between them",
                              process, history_line(history, pending->called));
    return history_refuse(history, event->at,
                          "process %s has an answer here to another operation than it called in "
                          "line %u",
                          process, history_line(history, pending->called));
}

bool events_add(struct history *history, struct events *events, const struct event *event,
                struct history_slice function)
{
    if (event->kind == 0)
        return table_put(&events->others, events_process(history, event), event->at + 1) ||
               history_exhausted(history);
    events->has_kv |= function_of(history, function)->is_kv;
    if (events->count == events->capacity) {
        const uint32_t capacity = events->capacity + events->capacity / 4 + 1024;
        struct event *items = realloc(events->items, capacity * sizeof *items);
        if (items == NULL)
            return history_exhausted(history);
        events->items = items;
        events->capacity = capacity;
    }
    events->items[events->count] = *event;
    events->count++;
    return true;
}

/* ---- Models ---------------------------------------------------------------------------------- */

/* The least general model that has an operation of this kind. */
static enum history_model model_of(uint8_t kind)
{
    static const enum history_model models[] = {
        [OCTO_HISTORY_READ] = HISTORY_MODEL_REGISTER,
        [OCTO_HISTORY_WRITE] = HISTORY_MODEL_REGISTER,
        [OCTO_HISTORY_DELETE] = HISTORY_MODEL_REGISTER,
        [OCTO_HISTORY_CAS] = HISTORY_MODEL_CAS_REGISTER,
        [OCTO_HISTORY_APPEND] = HISTORY_MODEL_KV,
        [EVENT_OPS + OCTO_OP_TXN] = HISTORY_MODEL_LIST_APPEND,
        [EVENT_OPS + OCTO_OP_ADD] = HISTORY_MODEL_SET,
        [EVENT_OPS + OCTO_OP_REMOVE] = HISTORY_MODEL_SET,
        [EVENT_OPS + OCTO_OP_SEND] = HISTORY_MODEL_LOG,
        [EVENT_OPS + OCTO_OP_POLL] = HISTORY_MODEL_LOG,
        [EVENT_OPS + OCTO_OP_ENQUEUE] = HISTORY_MODEL_QUEUE,
        [EVENT_OPS + OCTO_OP_DEQUEUE] = HISTORY_MODEL_QUEUE,
        [EVENT_OPS + OCTO_OP_ACQUIRE] = HISTORY_MODEL_LOCK,
        [EVENT_OPS + OCTO_OP_RELEASE] = HISTORY_MODEL_LOCK,
        [EVENT_OPS + OCTO_OP_TRANSFER] = HISTORY_MODEL_BANK,
        [EVENT_OPS + OCTO_OP_ABANDON] = HISTORY_MODEL_QUEUE,
        [EVENT_DRAIN] = HISTORY_MODEL_QUEUE,
    };

    return kind >= EVENT_OPS + OCTO_OP_CHANGE && kind <= EVENT_OPS + OCTO_OP_OPEN
               ? HISTORY_MODEL_STORE
               : models[kind];
}

static bool is_named_remove(const struct history *history, const struct event *event)
{
    return event->kind == EVENT_OPS + OCTO_OP_REMOVE && events_is_named(history, event->process);
}

/* The first invocation other than a read gives the family, because sets have reads too. A process
 * with a name may inject faults, so it counts only if no process with a number decides. What it
 * transfers, abandons or removes may be the leadership or a node, so that never counts. */
static enum history_model model_detect(const struct history *history, const struct events *events)
{
    enum history_model model = HISTORY_MODEL_SEEN;
    bool decided = false, has_cas = false;

    for (uint32_t i = 0; i < events->count; i++) {
        const struct event *event = &events->items[i];
        has_cas = has_cas || event->kind == OCTO_HISTORY_CAS;
        if (event->kind == EVENT_OPS + OCTO_OP_OPEN && !events_is_named(history, event->process))
            return HISTORY_MODEL_STORE;
        if (decided || event->type != EVENT_INVOKE || event->kind == OCTO_HISTORY_READ ||
            model_of(event->kind) == HISTORY_MODEL_STORE)
            continue;
        decided = !events_is_named(history, event->process);
        if (decided ||
            (model == HISTORY_MODEL_SEEN && event->kind != EVENT_OPS + OCTO_OP_TRANSFER &&
             event->kind != EVENT_OPS + OCTO_OP_ABANDON &&
             event->kind != EVENT_OPS + OCTO_OP_REMOVE))
            model = model_of(event->kind);
    }
    if (model >= HISTORY_MODEL_SET)
        return model;
    return events->has_kv ? HISTORY_MODEL_KV
           : has_cas      ? HISTORY_MODEL_CAS_REGISTER
                          : HISTORY_MODEL_REGISTER;
}

/* Reads of maps that nobody writes are the balances of a bank. */
static bool is_bank(const struct history *history, const struct events *events)
{
    bool balances = false;

    for (uint32_t i = 0; i < events->count; i++) {
        const struct event *event = &events->items[i];
        if (event->kind == EVENT_OPS + OCTO_OP_TRANSFER || is_named_remove(history, event))
            continue;
        if (event->kind != OCTO_HISTORY_READ)
            return false;
        balances = balances || (event->type == EVENT_OK && event->value.size > 0 &&
                                history->text[event->value.at] == '{');
    }
    return balances;
}

static bool is_in_model(const struct history *history, uint8_t kind)
{
    if (!history_has_ops(history))
        return model_of(kind) <= history->model;
    if (history->model == HISTORY_MODEL_STORE && model_of(kind) == HISTORY_MODEL_REGISTER)
        return true;
    return model_of(kind) == history->model ||
           (kind == OCTO_HISTORY_READ &&
            (history->model == HISTORY_MODEL_SET || history->model == HISTORY_MODEL_BANK));
}

static bool model_refuse(struct history *history, const struct event *event)
{
    const struct function *function = functions;

    while (function->kind != event->kind)
        function++;
    if (!history_has_ops(history) && event->kind < EVENT_OPS)
        return history_refuse(history, event->at, "a register has no %s: --model %s",
                              function->name, history_model_names[model_of(event->kind)]);
    return history_refuse(history, event->at, "the model %s has no :%s, which belongs to %s",
                          history_model_names[history->model], function->name,
                          history_model_names[model_of(event->kind)]);
}

/* An operator removes nodes from a cluster. So a process with a name is a client of a set only if
 * it also adds or reads, or removes an element. This collects the clients. */
static bool set_clients_find(const struct history *history, const struct events *events,
                             struct table *clients)
{
    struct table added = {.count = 0};
    bool good = true;

    for (uint32_t i = 0; i < events->count && good; i++) {
        const struct event *event = &events->items[i];
        const uint64_t value = octo_hash(history->text + event->value.at, event->value.size, 0);
        if (event->kind == EVENT_OPS + OCTO_OP_ADD && event->type == EVENT_INVOKE)
            good = table_put(&added, value, 1);
        if (good && is_in_model(history, event->kind) &&
            (!is_named_remove(history, event) || table_get(&added, value) != 0))
            good = table_put(clients, events_process(history, event), 1);
    }
    table_free(&added);
    return good;
}

/* Drops the events that are not of the model. `clients` are those of a set. */
static bool events_filter(struct history *history, struct events *events,
                          const struct table *clients)
{
    uint32_t kept = 0;

    for (uint32_t i = 0; i < events->count; i++) {
        const struct event *event = &events->items[i];
        const bool same_family = !history_has_ops(history) && event->kind < EVENT_OPS;
        const bool operates = is_named_remove(history, event) &&
                              table_get(clients, events_process(history, event)) == 0;
        if (is_in_model(history, event->kind) && !operates)
            events->items[kept++] = *event;
        else if (same_family || !events_is_named(history, event->process))
            return model_refuse(history, event);
        else if (!table_put(&events->others, events_process(history, event), event->at + 1))
            return history_exhausted(history);
    }
    events->count = kept;
    return true;
}

bool events_model_settle(struct history *history, struct events *events,
                         const struct history_options *options)
{
    char shown[HISTORY_SHOWN_BYTES];
    struct table clients = {.count = 0};

    history->model =
        options->model != HISTORY_MODEL_SEEN ? options->model : model_detect(history, events);
    if (options->model == HISTORY_MODEL_SEEN && options->initial == NULL &&
        is_bank(history, events))
        history->model = HISTORY_MODEL_BANK;
    const bool filtered =
        (history->model != HISTORY_MODEL_SET || set_clients_find(history, events, &clients) ||
         history_exhausted(history)) &&
        events_filter(history, events, &clients);
    table_free(&clients);
    if (!filtered)
        return false;
    for (uint32_t i = 0; i < events->count && events->others.count > 0; i++) {
        const struct event *event = &events->items[i];
        const uint32_t other = table_get(&events->others, events_process(history, event));
        if (other != 0 && event->type == EVENT_INVOKE)
            return history_refuse(
                history, other - 1,
                "process %s is a client, but this function of it cannot be checked",
                history_shown(history, event->process, shown));
    }
    return true;
}
