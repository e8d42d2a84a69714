/* Pairs invocations and completions into operations. */
#include "sim/history/events.h"
#include "sim/history/finding.h"
#include "sim/history/ops.h"
#include "sim/history/order.h"

#include <stdlib.h>
#include <string.h>

void events_drop(struct events *events)
{
    free(events->items);
    table_free(&events->others);
    *events = (struct events){.items = NULL};
}

/* ---- Values ---------------------------------------------------------------------------------- */

struct pairing {
    struct history *history;
    const struct events *events;
    bool independent; /* values are [KEY VALUE] */
    bool versioned;   /* or [KEY [VERSION VALUE]] */
    bool refuses;     /* a failed CAS has observed another value */
    enum history_nil_read nil_read;
    struct edn_values values;
    bool all_textual;     /* every key is treated as one with appends */
    struct table textual; /* by key: 1 if it has appends, so that all its values are strings */
    struct table last;    /* by process: the number of its latest operation, plus 1 */
    struct table written; /* by key: the first moment at which it is known to have been written */
};

static bool is_nil(const struct history *history, struct history_slice form)
{
    return form.size == 0 || history_is(history, form, "nil");
}

/* Returns the value of a form. A string is hashed by its bytes, so that appends can be computed. If
 * `textual`, any other form is hashed by its text, so 12 equals "12". Otherwise it gets a hash that
 * no string has. */
static struct octo_history_value value_of(struct pairing *pairing, const char *at, uint32_t size,
                                          bool textual)
{
    if (size == 0 || (size == 3 && memcmp(at, "nil", 3) == 0))
        return pairing->history->model == HISTORY_MODEL_KV ? octo_history_value("", 0)
                                                           : octo_history_absent();
    if (at[0] == '"') {
        const char *bytes = edn_string(&pairing->values, at, size, &size);
        return octo_history_value(bytes, size);
    }
    if (textual)
        return octo_history_value(at, size);
    const uint64_t hash = edn_hash(&pairing->values, at, size);
    return (struct octo_history_value){.hash = hash >> 2 | 1ull << 62, .size = 1};
}

static bool is_textual(const struct pairing *pairing, uint64_t key)
{
    return pairing->all_textual || table_get(&pairing->textual, key) != 0;
}

static struct octo_history_value value_at(struct pairing *pairing, uint64_t key,
                                          struct history_slice form)
{
    return value_of(pairing, pairing->history->text + form.at, form.size, is_textual(pairing, key));
}

static uint64_t key_of(struct pairing *pairing, struct history_slice form)
{
    return is_nil(pairing->history, form)
               ? 0
               : edn_hash(&pairing->values, pairing->history->text + form.at, form.size);
}

/* Refuses the history if one of the forms that were read so far is not a value. */
static bool values_check(const struct pairing *pairing, uint32_t at)
{
    if (pairing->values.out_of_memory)
        return history_exhausted(pairing->history);
    return pairing->values.error == NULL ||
           history_refuse(pairing->history, at, "invalid EDN: %s", pairing->values.error);
}

/* Splits an event's value into key and value, if it is [KEY VALUE]. */
static struct history_slice value_split(const struct pairing *pairing, const struct event *event,
                                        struct history_slice *key)
{
    struct history_slice pair[2];

    *key = event->key;
    if (!pairing->independent || !edn_pair(pairing->history->text, event->value, pair))
        return event->value;
    *key = pair[0];
    const struct history_slice value = pair[1];
    return pairing->versioned && edn_pair(pairing->history->text, value, pair) ? pair[1] : value;
}

/* Returns true if the part of a call's value after its key is nil or [EXPECTED NEW], or, for
 * registers with versions, [nil nil] or [nil [EXPECTED NEW]]. */
static bool rest_fits(const struct history *history, uint8_t kind, struct history_slice rest,
                      bool *versioned)
{
    struct history_slice pair[2], inner[2];
    const bool is_pair = edn_pair(history->text, rest, pair);

    if (kind == OCTO_HISTORY_READ) {
        *versioned = is_pair && is_nil(history, pair[0]) && is_nil(history, pair[1]);
        return *versioned || is_nil(history, rest);
    }
    *versioned = is_pair && is_nil(history, pair[0]) && edn_pair(history->text, pair[1], inner);
    return is_pair;
}

/* Detects whether all calls have the form [KEY VALUE], as jepsen.independent writes them. Reads and
 * compare-and-sets distinguish that from values that merely happen to be pairs. */
static void shape_see(struct pairing *pairing)
{
    const struct history *history = pairing->history;
    uint32_t told = 0;
    uint32_t with_versions = 0;

    for (uint32_t i = 0; i < pairing->events->count; i++) {
        const struct event *event = &pairing->events->items[i];
        struct history_slice pair[2];
        bool versioned = false;
        if (event->type != EVENT_INVOKE)
            continue;
        if (!is_nil(history, event->key) || !edn_pair(history->text, event->value, pair))
            return;
        if (event->kind != OCTO_HISTORY_READ && event->kind != OCTO_HISTORY_CAS)
            continue;
        if (!rest_fits(history, event->kind, pair[1], &versioned))
            return;
        told++;
        with_versions += versioned;
    }
    pairing->independent = told > 0;
    pairing->versioned = told > 0 && with_versions == told;
}

static bool is_collection(const struct history *history, struct history_slice form)
{
    struct edn edn = {.text = history->text, .at = form.at, .end = form.at + form.size};
    const enum edn_form found = edn_peek(&edn);

    return found == EDN_LIST || found == EDN_MAP || found == EDN_SET;
}

/* Says whether a read is invoked with places for its results, as in [[:r 1 nil]] or {:x nil}. */
static bool asks_for_parts(const struct history *history, struct history_slice value)
{
    struct edn edn = {.text = history->text, .at = value.at, .end = value.at + value.size};
    const enum edn_form outer = edn_peek(&edn);

    if (outer == EDN_LIST)
        (void)edn_enter(&edn);
    return (outer == EDN_MAP || edn_peek(&edn) == EDN_LIST) &&
           memmem(history->text + value.at, value.size, " nil", 4) != NULL;
}

/* Other workloads of Jepsen also call their functions read and write. Their reads name several
 * keys, or collect many writes. */
static bool workload_check(const struct pairing *pairing, bool has_initial)
{
    struct history *const history = pairing->history;
    const struct event *collects = NULL, *foreign = NULL;
    bool stores_collections = has_initial || pairing->textual.count > 0;

    for (uint32_t i = 0; i < pairing->events->count && foreign == NULL; i++) {
        const struct event *event = &pairing->events->items[i];
        struct history_slice key, pair[2], value = value_split(pairing, event, &key);
        if (event->kind == OCTO_HISTORY_CAS && edn_pair(history->text, value, pair))
            value = pair[1];
        if (event->type > EVENT_OK || !is_collection(history, value))
            continue;
        if (event->kind != OCTO_HISTORY_READ)
            stores_collections = true;
        else if (event->type == EVENT_INVOKE && asks_for_parts(history, value))
            foreign = event;
        else if (event->type == EVENT_OK && collects == NULL)
            collects = event;
    }
    if (foreign == NULL && !stores_collections)
        foreign = collects;
    return foreign == NULL ||
           history_refuse(history, foreign->at,
                          "this read %s, so the workload is not known; if it is a register or a "
                          "set, name that model",
                          foreign == collects ? "returns a collection, but no write stores one"
                                              : "asks for several values");
}

/* Finds the keys that have appends. */
static bool textual_see(struct pairing *pairing)
{
    for (uint32_t i = 0; i < pairing->events->count; i++) {
        const struct event *event = &pairing->events->items[i];
        struct history_slice key;
        if (event->type != EVENT_INVOKE || event->kind != OCTO_HISTORY_APPEND)
            continue;
        (void)value_split(pairing, event, &key);
        if (!table_put(&pairing->textual, key_of(pairing, key), 1))
            return history_exhausted(pairing->history);
        if (!values_check(pairing, event->at))
            return false;
    }
    return true;
}

/* ---- Processes ------------------------------------------------------------------------------- */

/* The operation that a process has in flight, or NULL. */
static struct octo_history_operation *pending_of(const struct pairing *pairing, uint64_t process)
{
    const uint32_t last = table_get(&pairing->last, process);
    struct octo_history_operation *operations = pairing->history->operations;

    return last != 0 && operations[last - 1].returned == 0 ? &operations[last - 1] : NULL;
}

/* ---- Calls ----------------------------------------------------------------------------------- */

static bool cas_split(struct pairing *pairing, const struct event *event,
                      struct history_slice value, struct octo_history_operation *operation,
                      struct history_source *source)
{
    struct history_slice pair[2];

    if (!edn_pair(pairing->history->text, value, pair))
        return history_refuse(pairing->history, event->at, "a cas has [EXPECTED NEW] as its value");
    source->expected = pair[0];
    source->value = pair[1];
    operation->expected = value_at(pairing, operation->key, pair[0]);
    operation->value = value_at(pairing, operation->key, pair[1]);
    return true;
}

/* Sets the arguments of a write, an append or a CAS. */
static bool wanted_set(struct pairing *pairing, const struct event *event,
                       struct history_slice value, struct octo_history_operation *operation,
                       struct history_source *source)
{
    if (operation->kind == OCTO_HISTORY_CAS)
        return cas_split(pairing, event, value, operation, source);
    source->value = value;
    operation->value = value_at(pairing, operation->key, value);
    return true;
}

static bool call(struct pairing *pairing, const struct event *event, uint64_t moment)
{
    struct history *history = pairing->history;
    const uint64_t process = events_process(history, event);
    const struct octo_history_operation *pending = pending_of(pairing, process);
    struct history_slice key;
    const struct history_slice value = value_split(pairing, event, &key);
    struct history_source *source = NULL;

    if (pending != NULL)
        return events_refuse_pairing(history, event,
                                     &history->sources[pending - history->operations]);
    struct octo_history_operation *operation = history_add(history, &source);
    if (operation == NULL || !table_put(&pairing->last, process, history->count))
        return history_exhausted(history);
    *source = (struct history_source){
        .client = event->process, .key = key, .called = event->at, .answered = event->at};
    *operation = (struct octo_history_operation){
        .invoked = moment,
        .key = key_of(pairing, key),
        .kind = event->kind,
        .outcomes = OCTO_OUTCOME_ANY,
    };
    return event->kind == OCTO_HISTORY_READ || wanted_set(pairing, event, value, operation, source);
}

/* ---- Answers --------------------------------------------------------------------------------- */

static bool is_initial(const struct history *history, struct octo_history_value value)
{
    return value.hash == history->initial.value.hash && value.size == history->initial.value.size;
}

/* Notes the first completion that proves that a key has been written. A read of nil that is invoked
 * before that moment can be ordered before all writes, because everything that precedes it in real
 * time agrees with the initial value. A later one cannot. */
static bool written_note(struct pairing *pairing, const struct octo_history_operation *operation)
{
    bool proves = operation->outcomes == OCTO_OUTCOME_OK;

    if (pairing->nil_read != HISTORY_NIL_READ_UNWRITTEN || operation->outcomes == 0)
        return true;
    if (operation->kind == OCTO_HISTORY_READ)
        proves = !is_initial(pairing->history, operation->value);
    else if (operation->kind == OCTO_HISTORY_CAS && !proves)
        proves = is_initial(pairing->history, operation->expected);
    if (!proves || table_get(&pairing->written, operation->key) != 0)
        return true;
    return table_put(&pairing->written, operation->key, (uint32_t)operation->returned) ||
           history_exhausted(pairing->history);
}

static bool seen_set(struct pairing *pairing, const struct event *event, struct history_slice value,
                     struct octo_history_operation *operation)
{
    const struct history *history = pairing->history;

    if (is_nil(history, value) && pairing->nil_read == HISTORY_NIL_READ_NOTHING) {
        operation->outcomes = 0;
        return true;
    }
    if (is_nil(history, value) && pairing->nil_read == HISTORY_NIL_READ_UNWRITTEN) {
        const uint32_t written = table_get(&pairing->written, operation->key);
        if (written == 0 || written > operation->invoked) {
            operation->value = history->initial.value;
            return true;
        }
    }
    if (is_textual(pairing, operation->key) && value.size > 0 &&
        strchr("[({#", history->text[value.at]))
        return history_refuse(pairing->history, event->at,
                              "appends are judged on strings only, and this is a list");
    operation->value = value_at(pairing, operation->key, value);
    if (operation->value.size == OCTO_HISTORY_ABSENT)
        operation->outcomes = OCTO_OUTCOME_MISSING;
    return true;
}

static bool succeed(struct pairing *pairing, const struct event *event,
                    struct octo_history_operation *operation, struct history_source *source)
{
    struct history_slice key;
    const struct history_slice value = value_split(pairing, event, &key);

    if (operation->kind == OCTO_HISTORY_READ && !is_nil(pairing->history, key) &&
        key_of(pairing, key) != operation->key)
        return history_refuse(pairing->history, event->at,
                              "this completion has a different key than its invocation in line %u",
                              history_line(pairing->history, source->called));
    operation->outcomes = OCTO_OUTCOME_OK;
    if (operation->kind == OCTO_HISTORY_READ) {
        source->value = value;
        return seen_set(pairing, event, value, operation);
    }
    if (operation->kind != OCTO_HISTORY_CAS && is_nil(pairing->history, source->value) &&
        !is_nil(pairing->history, value))
        /* the client chose the value */
        return wanted_set(pairing, event, value, operation, source);
    return true;
}

static bool answer(struct pairing *pairing, const struct event *event, uint64_t moment)
{
    struct history *history = pairing->history;
    struct octo_history_operation *operation = pending_of(pairing, events_process(history, event));

    if (operation == NULL)
        return events_refuse_pairing(history, event, NULL);
    struct history_source *source = &history->sources[operation - history->operations];
    if (event->kind != operation->kind)
        return events_refuse_pairing(history, event, source);
    operation->returned = event->type == EVENT_INFO ? OCTO_NEVER : moment;
    source->answered = event->at;
    if (event->type == EVENT_OK)
        return succeed(pairing, event, operation, source) && written_note(pairing, operation);
    if (event->type == EVENT_INFO)
        return true;
    if (operation->kind == OCTO_HISTORY_CAS && pairing->refuses && !event->has_reason)
        operation->outcomes = OCTO_OUTCOME_MISSING | OCTO_OUTCOME_DIFFERENT;
    else
        operation->outcomes = 0;
    return written_note(pairing, operation);
}

/* ---- All of them ----------------------------------------------------------------------------- */

/* A key-value store does not distinguish an empty key from a missing one, so deletes write "". An
 * operation that was never answered has an unknown outcome. */
static void finish(struct pairing *pairing)
{
    struct history *history = pairing->history;

    for (uint32_t i = 0; i < history->count; i++) {
        struct octo_history_operation *operation = &history->operations[i];
        if (operation->returned == 0)
            operation->returned = OCTO_NEVER;
        if (operation->kind != OCTO_HISTORY_DELETE)
            continue;
        history->sources[i].is_delete = true;
        operation->kind = OCTO_HISTORY_WRITE;
        operation->value = value_of(pairing, "", 0, true);
    }
}

/* The initial value is never inferred: a guess that explains a read could hide a violation. */
static bool initial_set(struct pairing *pairing, const char *given)
{
    struct history *history = pairing->history;
    const char *text = given == NULL ? "" : given;
    struct edn edn = {.text = text, .end = (uint32_t)strlen(text)};
    struct history_slice form = {0, 0};
    const enum edn_form found = edn_next(&edn, &form);

    if (found == EDN_BROKEN || edn_peek_tag(&edn) != EDN_END || edn.at != edn.end)
        return history_refuse(history, 0,
                              "--initial must be one EDN value, such as 0 or '\"a b\"'");
    const struct octo_history_value value =
        value_of(pairing, text + form.at, form.size, pairing->textual.count > 0);
    history->initial = (struct history_initial){
        .value = value, .text = value.size == OCTO_HISTORY_ABSENT ? NULL : text};
    /* All keys share this value, so they must agree on whether it is hashed by its text. */
    pairing->all_textual = pairing->textual.count > 0 && value.size > 0 && text[form.at] != '"';
    return values_check(pairing, 0);
}

/* UNWRITTEN differs from ABSENT only for a register with an initial value. */
static enum history_nil_read nil_read_of(const struct history *history, enum history_nil_read given)
{
    if (given == HISTORY_NIL_READ_NOTHING)
        return given;
    const bool unwritten = given == HISTORY_NIL_READ_UNWRITTEN ||
                           (given == HISTORY_NIL_READ_SEEN && history_has_maps(history));
    return unwritten && history->model != HISTORY_MODEL_KV && history->initial.text != NULL
               ? HISTORY_NIL_READ_UNWRITTEN
               : HISTORY_NIL_READ_ABSENT;
}

static bool registers_settle(struct history *history, const struct events *events,
                             const struct history_options *options)
{
    struct pairing pairing = {.history = history, .events = events};

    shape_see(&pairing);
    bool good = textual_see(&pairing) && initial_set(&pairing, options->initial);
    pairing.nil_read = nil_read_of(history, options->nil_read);
    pairing.refuses =
        options->refusal == HISTORY_REFUSAL_DIFFERENT ||
        (options->refusal == HISTORY_REFUSAL_SEEN && history->format == HISTORY_FORMAT_LOG);
    for (uint32_t i = 0; i < events->count && good; i++) {
        const struct event *event = &events->items[i];
        good = event->type == EVENT_INVOKE ? call(&pairing, event, i + 1)
                                           : answer(&pairing, event, i + 1);
        good = good && values_check(&pairing, event->at);
    }
    if (good && options->model == HISTORY_MODEL_SEEN)
        good = workload_check(&pairing, options->initial != NULL);
    finish(&pairing);
    edn_values_free(&pairing.values);
    table_free(&pairing.textual);
    table_free(&pairing.last);
    table_free(&pairing.written);
    return good;
}

bool events_settle(struct history *history, struct events *events,
                   const struct history_options *options)
{
    bool good = events_model_settle(history, events, options) && events_order(history, events);

    const bool opens = history->model == HISTORY_MODEL_BANK && options->initial != NULL;
    if (good && history_has_ops(history) && options->initial != NULL && !opens)
        good = history_refuse(history, 0, "the model %s starts empty, and takes no initial value",
                              history_model_names[history->model]);
    good = good && (history_has_ops(history) ? ops_settle(history, events)
                                             : registers_settle(history, events, options));
    events_drop(events);
    return good && (!opens || op_opening_read(history, options->initial));
}
