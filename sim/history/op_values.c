/* The values of operations: elements, lists, records, balances and micro-operations, in EDN or
 * JSON. */
#include "sim/history/ops.h"

#include <stdlib.h>

#define BLOCK_WORDS (1u << 13)

#define NO_REGISTERS                                                                     \
    "this is a history of read-write registers (rw-register), which cannot be checked: " \
    "transactions must append to lists"

/* ---- Memory ---------------------------------------------------------------------------------- */

struct history_block {
    struct history_block *next;
    size_t used, capacity;
    int64_t words[];
};

/* Returns space for up to `bytes`, of which block_commit then keeps a part. */
static void *block_reserve(struct history *history, size_t bytes)
{
    struct history_block *block = history->store->blocks;
    const size_t words = bytes / sizeof(int64_t) + 1;

    if (block == NULL || block->capacity - block->used < words) {
        const size_t capacity = 2 * words + BLOCK_WORDS;
        block = malloc(sizeof *block + capacity * sizeof(int64_t));
        if (block == NULL) {
            (void)history_exhausted(history);
            return NULL;
        }
        *block = (struct history_block){history->store->blocks, 0, capacity};
        history->store->blocks = block;
    }
    return block->words + block->used;
}

static void block_commit(struct history *history, size_t bytes)
{
    struct history_block *const block = history->store->blocks;

    block->used += bytes / sizeof(int64_t);
    octo_assert(block->used <= block->capacity);
}

void op_blocks_free(struct history_block *blocks)
{
    while (blocks != NULL) {
        struct history_block *const next = blocks->next;
        free(blocks);
        blocks = next;
    }
}

/* ---- Scalars --------------------------------------------------------------------------------- */

static bool refuse(struct op_reader *reader, const char *expected, struct history_slice form)
{
    char shown[HISTORY_SHOWN_BYTES];

    return history_refuse(reader->history, reader->at, "expected %s, but found %s", expected,
                          form.size == 0 ? "nothing" : history_shown(reader->history, form, shown));
}

bool op_is_nil(const struct history *history, struct history_slice form)
{
    return form.size == 0 || history_is(history, form, "nil") || history_is(history, form, "null");
}

/* Reads the decimal integer that starts at `at`, and returns its end. Returns `at` if there is none
 * below OCTO_OP_NAMED. The text ends with a zero byte. */
static inline const char *integer_scan(const char *at, int64_t *integer)
{
    const char *const digits = at + (*at == '-');
    const char *end = digits;
    uint64_t magnitude = 0;

    for (; *end >= '0' && *end <= '9'; end++)
        magnitude = 10 * magnitude + (uint64_t)(*end - '0');
    if (end == digits || end - digits > 19 || magnitude >= (uint64_t)OCTO_OP_NAMED ||
        (*digits == '0' && end - digits > 1))
        return at;
    *integer = *at == '-' ? -(int64_t)magnitude : (int64_t)magnitude;
    return end;
}

static bool is_integer(const struct history *history, struct history_slice form, int64_t *integer)
{
    const char *const at = history->text + form.at;
    const char *const end = integer_scan(at, integer);

    return end != at && end + (*end == 'N') == at + form.size;
}

bool op_element_read(struct op_reader *reader, struct history_slice form, int64_t *element)
{
    struct history *const history = reader->history;
    struct history_store *const store = history->store;

    if (is_integer(history, form, element))
        return true;
    if (op_is_nil(history, form))
        return refuse(reader, "a value", form);
    const uint64_t hash = edn_hash(&reader->values, history->text + form.at, form.size);
    if (reader->values.out_of_memory)
        return history_exhausted(history);
    if (reader->values.error != NULL)
        return history_refuse(history, reader->at, "invalid value: %s", reader->values.error);
    uint32_t number = table_get(&reader->names, hash);
    if (number == 0 && store->name_count == store->name_capacity) {
        const uint32_t capacity = store->name_capacity + store->name_capacity / 2 + 64;
        struct history_slice *const names = realloc(store->names, capacity * sizeof *names);
        if (names == NULL)
            return history_exhausted(history);
        store->names = names;
        store->name_capacity = capacity;
    }
    if (number == 0) {
        store->names[store->name_count] = form;
        number = ++store->name_count;
        if (!table_put(&reader->names, hash, number))
            return history_exhausted(history);
    }
    *element = OCTO_OP_NAMED + number - 1;
    return true;
}

/* ---- Lists ----------------------------------------------------------------------------------- */

/* The readers of events have checked that the brackets of a value match. */
static bool list_enter(const struct history *history, struct history_slice form, bool or_set,
                       struct edn *edn)
{
    *edn = (struct edn){.text = history->text, .at = form.at, .end = form.at + form.size};
    const enum edn_form found = edn_peek(edn);

    if (found != EDN_LIST && !(or_set && found == EDN_SET))
        return false;
    (void)edn_enter(edn);
    return true;
}

/* Reads the next item of a list. At the end, it returns false, and the item is empty. What is not
 * a form is returned as it stands, so that the caller refuses it. */
static bool item_next(struct edn *edn, struct history_slice *item)
{
    const uint32_t at = edn->at;
    const enum edn_form found = edn_next(edn, item);

    if (found == EDN_END || found == EDN_BROKEN)
        *item = (struct history_slice){at, found == EDN_END ? 0 : edn->end - at};
    if (found == EDN_BROKEN)
        edn->at = edn->end;
    return found != EDN_END;
}

/* Most of a large history is integers in lists, which this loop reads without the EDN reader. */
static uint32_t integers_read(struct edn *edn, int64_t *list)
{
    const char *at = edn->text + edn->at;
    const char *const limit = edn->text + edn->end;
    uint32_t count = 0;

    while (at < limit) {
        const char *const end = integer_scan(at, &list[count]);
        if (end == at || (*end != ' ' && *end != ',' && *end != ']'))
            break;
        count++;
        for (at = end; *at == ' ' || *at == ',';)
            at++;
    }
    edn->at = (uint32_t)(at - edn->text);
    return count;
}

static bool elements_read(struct op_reader *reader, struct history_slice form, bool or_set,
                          const int64_t **list, uint32_t *count)
{
    struct history_slice item;
    struct edn edn;

    *count = 0;
    if (op_is_nil(reader->history, form))
        return true;
    if (!list_enter(reader->history, form, or_set, &edn))
        return refuse(reader, or_set ? "a list or a set" : "a list", form);
    int64_t *const elements = block_reserve(reader->history, form.size * sizeof *elements);
    if (elements == NULL)
        return false;
    for (*count = integers_read(&edn, elements); item_next(&edn, &item); ++*count) {
        if (!op_element_read(reader, item, &elements[*count]))
            return false;
    }
    block_commit(reader->history, *count * sizeof *elements);
    *list = elements;
    return true;
}

static bool records_read(struct op_reader *reader, struct history_slice form, struct octo_op *op)
{
    struct history *const history = reader->history;
    struct history_slice item, pair[2];
    struct edn edn;

    if (op_is_nil(history, form))
        return true;
    if (!list_enter(history, form, false, &edn))
        return refuse(reader, "a list of [OFFSET VALUE]", form);
    int64_t *record = block_reserve(history, form.size / 2 * sizeof *record);
    if (record == NULL)
        return false;
    for (op->list = record; item_next(&edn, &item); op->count++, record += 2) {
        if (!edn_pair(history->text, item, pair) || !is_integer(history, pair[0], &record[0]))
            return refuse(reader, "[OFFSET VALUE]", item);
        if (!op_element_read(reader, pair[1], &record[1]))
            return false;
    }
    block_commit(history, 2 * sizeof *record * op->count);
    return true;
}

/* ---- Transactions ---------------------------------------------------------------------------- */

/* Reads the next [:append KEY VALUE] or [:r KEY LIST], but leaves the list as text in `value`. */
static bool micro_op_read(struct op_reader *reader, struct edn *edn, struct octo_micro_op *micro,
                          struct history_slice *value)
{
    struct history *const history = reader->history;
    const struct history_slice rest = {edn->at, edn->end - edn->at};
    struct history_slice function, key;
    char closing = 0;

    if (edn_peek(edn) == EDN_LIST)
        closing = edn_enter(edn);
    if (closing == 0 || !item_next(edn, &function) || !item_next(edn, &key) ||
        !item_next(edn, value) || edn_peek(edn) != EDN_END || !edn_leave(edn, closing))
        return refuse(reader, "[:append KEY VALUE] or [:r KEY LIST]", rest);
    const struct history_slice name = events_name(history, function);
    *micro = (struct octo_micro_op){.appends = history_is(history, name, "append")};
    if (history_is(history, name, "w") || history_is(history, name, "write"))
        return history_refuse(history, reader->at, NO_REGISTERS);
    if (!micro->appends && !history_is(history, name, "r") && !history_is(history, name, "read"))
        return refuse(reader, ":append or :r", function);
    return op_element_read(reader, key, &micro->key) &&
           (!micro->appends || op_element_read(reader, *value, &micro->value));
}

static bool transaction_invoke(struct op_reader *reader, struct history_slice form,
                               struct octo_op *op)
{
    struct history_slice value;
    struct edn edn;

    if (!list_enter(reader->history, form, false, &edn))
        return refuse(reader, "a list of micro-operations", form);
    /* A micro-operation has more than four bytes of text. */
    struct octo_micro_op *const micro_ops =
        block_reserve(reader->history, (form.size / 4 + 1) * sizeof *micro_ops);
    if (micro_ops == NULL)
        return false;
    for (op->micro_ops = micro_ops; edn_peek(&edn) != EDN_END; op->count++) {
        if (!micro_op_read(reader, &edn, &micro_ops[op->count], &value))
            return false;
    }
    block_commit(reader->history, op->count * sizeof *micro_ops);
    return true;
}

static bool transaction_complete(struct op_reader *reader, struct history_slice form,
                                 struct octo_op *op)
{
    static const char same[] =
        "the micro-operations of the invocation, with what each read returned";
    struct history *const history = reader->history;
    struct octo_micro_op *const invoked = (struct octo_micro_op *)op->micro_ops; /* the store's */
    bool reads = false;
    struct edn edn;

    for (uint32_t i = 0; i < op->count; i++)
        reads = reads || !invoked[i].appends;
    if (!list_enter(history, form, false, &edn))
        return (!reads && op_is_nil(history, form)) || refuse(reader, same, form);
    for (uint32_t i = 0; i < op->count; i++) {
        struct octo_micro_op micro = {.appends = false};
        struct history_slice value = {0, 0};
        if (edn_peek(&edn) == EDN_END)
            return refuse(reader, same, form);
        if (!micro_op_read(reader, &edn, &micro, &value))
            return false;
        if (micro.appends != invoked[i].appends || micro.key != invoked[i].key ||
            micro.value != invoked[i].value)
            return refuse(reader, same, form);
        if (micro.appends)
            continue;
        if (!op_is_nil(history, value) && strchr("[(#{", history->text[value.at]) == NULL)
            return history_refuse(history, reader->at, NO_REGISTERS);
        if (!elements_read(reader, value, false, &invoked[i].list, &invoked[i].count))
            return false;
    }
    return edn_peek(&edn) == EDN_END || refuse(reader, same, form);
}

/* ---- Banks ----------------------------------------------------------------------------------- */

/* Finds a member of a map. False: the form is no map, or has no such member. */
static bool member_find(const struct history *history, struct history_slice map, const char *wanted,
                        struct history_slice *value)
{
    struct edn edn = {.text = history->text, .at = map.at, .end = map.at + map.size};
    struct history_slice name;

    if (edn_peek(&edn) != EDN_MAP)
        return false;
    (void)edn_enter(&edn);
    while (item_next(&edn, &name) && item_next(&edn, value)) {
        if (history_is(history, events_name(history, name), wanted))
            return true;
    }
    return false;
}

/* The keys of JSON are strings, so "3" is the account 3. */
static bool account_read(struct op_reader *reader, struct history_slice form, int64_t *account)
{
    return is_integer(reader->history, events_name(reader->history, form), account) ||
           op_element_read(reader, form, account);
}

static bool transfer_read(struct op_reader *reader, struct history_slice form, struct octo_op *op)
{
    struct history *const history = reader->history;
    struct history_slice from, to, amount;

    if (!member_find(history, form, "from", &from) || !member_find(history, form, "to", &to) ||
        !member_find(history, form, "amount", &amount))
        return refuse(reader, "{:from ACCOUNT, :to ACCOUNT, :amount N}", form);
    if (!is_integer(history, amount, &op->value) || op->value < 0 || op->value > OCTO_OP_AMOUNT_MAX)
        return refuse(reader, "an amount from 0 to 10^9", amount);
    int64_t *const accounts = block_reserve(history, 2 * sizeof *accounts);
    if (accounts == NULL)
        return false;
    block_commit(history, 2 * sizeof *accounts);
    op->list = accounts;
    return account_read(reader, from, &accounts[0]) && account_read(reader, to, &accounts[1]);
}

/* A list has the balances of the accounts from 0 on. */
static bool balances_read(struct op_reader *reader, struct history_slice form, struct octo_op *op)
{
    struct history *const history = reader->history;
    struct edn edn = {.text = history->text, .at = form.at, .end = form.at + form.size};
    const enum edn_form found = edn_peek(&edn);
    struct history_slice item;

    if (op_is_nil(history, form))
        return true;
    if (found != EDN_MAP && found != EDN_LIST)
        return refuse(reader, "a map or a list of balances", form);
    (void)edn_enter(&edn);
    int64_t *pair = block_reserve(history, 2 * sizeof *pair * form.size);
    if (pair == NULL)
        return false;
    for (op->list = pair; item_next(&edn, &item); op->count++, pair += 2) {
        pair[0] = op->count;
        pair[1] = OCTO_OP_NIL;
        if (found == EDN_MAP && !account_read(reader, item, &pair[0]))
            return false;
        if ((found == EDN_MAP && !item_next(&edn, &item)) ||
            (!op_is_nil(history, item) && !is_integer(history, item, &pair[1])))
            return refuse(reader, "an integer as a balance", item);
    }
    block_commit(history, 2 * sizeof *pair * op->count);
    return true;
}

bool op_opening_read(struct history *history, const char *text)
{
    int64_t *const balances = block_reserve(history, (strlen(text) + 1) * sizeof *balances);
    const bool listed = *text == '[';
    int64_t total = 0;
    uint32_t count = 0;

    if (balances == NULL)
        return false;
    for (text += listed;; total += balances[count++]) {
        text += strspn(text, ", \t\n");
        const char *const end = integer_scan(text, &balances[count]);
        if (end == text || *text == '-' || balances[count] > OCTO_OPENING_MAX - total)
            break;
        text = end;
    }
    if (listed ? count == 0 || strcmp(text, "]") != 0 : count != 1 || *text != '\0')
        return history_refuse(history, 0,
                              "the initial value of a bank is its total, from 0 to 10^15, or the "
                              "balances of its accounts, such as [100 0 0]");
    block_commit(history, count * sizeof *balances);
    history->store->opening = (struct octo_opening){true, total, balances, listed ? count : 0};
    return true;
}

/* ---- Stores ---------------------------------------------------------------------------------- */

/* Reads [KEY VALUE], or a list of those. A value may be nil, except in a scan. */
static bool pairs_read(struct op_reader *reader, struct history_slice form, bool listed,
                       struct octo_op *op)
{
    struct history *const history = reader->history;
    struct history_slice item = form, pair[2];
    struct edn edn = {.text = NULL};

    op->count = 0;
    if (listed && op_is_nil(history, form))
        return true;
    if (listed && !list_enter(history, form, false, &edn))
        return refuse(reader, "a list of [KEY VALUE]", form);
    int64_t *entry = block_reserve(history, (form.size / 2 + 2) * sizeof *entry);
    if (entry == NULL)
        return false;
    for (op->list = entry; listed ? item_next(&edn, &item) : op->count == 0;
         op->count++, entry += 2) {
        if (!edn_pair(history->text, item, pair))
            return refuse(reader, "[KEY VALUE]", item);
        entry[1] = OCTO_OP_NIL;
        if (!op_element_read(reader, pair[0], &entry[0]) ||
            ((!op_is_nil(history, pair[1]) || op->function == OCTO_OP_SCAN) &&
             !op_element_read(reader, pair[1], &entry[1])))
            return false;
    }
    block_commit(history, 2 * sizeof *entry * op->count);
    return true;
}

static bool get_complete(struct op_reader *reader, struct history_slice form, struct octo_op *op)
{
    const int64_t key = op->list[0];

    return pairs_read(reader, form, false, op) &&
           (op->list[0] == key || refuse(reader, "the key of the invocation", form));
}

/* ---- Operations ------------------------------------------------------------------------------ */

bool op_invocation_read(struct op_reader *reader, struct history_slice value, struct octo_op *op)
{
    switch (op->function) {
    case OCTO_OP_TXN:
        return transaction_invoke(reader, value, op);
    case OCTO_OP_ADD:
    case OCTO_OP_REMOVE:
    case OCTO_OP_SEND:
    case OCTO_OP_ENQUEUE:
        return op_element_read(reader, value, &op->value);
    case OCTO_OP_POLL:
        return is_integer(reader->history, value, &op->value) || refuse(reader, "an offset", value);
    case OCTO_OP_TRANSFER:
        return transfer_read(reader, value, op);
    case OCTO_OP_READ:
    case OCTO_OP_DEQUEUE:
    case OCTO_OP_ABANDON:
    case OCTO_OP_ACQUIRE:
        return op_is_nil(reader->history, value) || refuse(reader, "nil", value);
    case OCTO_OP_CHANGE:
    case OCTO_OP_GET:
        return pairs_read(reader, value, reader->is_batch, op);
    case OCTO_OP_RELEASE:
    case OCTO_OP_SCAN:
    case OCTO_OP_SYNC:
    case OCTO_OP_COMPACT:
    case OCTO_OP_OPEN:
        break;
    }
    return true;
}

bool op_completion_read(struct op_reader *reader, struct history_slice value, struct octo_op *op)
{
    const struct history *const history = reader->history;

    switch (op->function) {
    case OCTO_OP_TXN:
        return transaction_complete(reader, value, op);
    case OCTO_OP_READ:
        if (history->model == HISTORY_MODEL_BANK)
            return balances_read(reader, value, op);
        return elements_read(reader, value, true, &op->list, &op->count);
    case OCTO_OP_SEND:
        return is_integer(history, value, &op->result) || refuse(reader, "an offset", value);
    case OCTO_OP_POLL:
        return records_read(reader, value, op);
    case OCTO_OP_DEQUEUE:
    case OCTO_OP_ABANDON:
        if (op->drains)
            return elements_read(reader, value, true, &op->list, &op->count);
        return op_is_nil(history, value) || op_element_read(reader, value, &op->result);
    case OCTO_OP_ACQUIRE:
        return op_is_nil(history, value) || is_integer(history, value, &op->result) ||
               refuse(reader, "a fencing token or nil", value);
    case OCTO_OP_GET:
        return get_complete(reader, value, op);
    case OCTO_OP_SCAN:
        return pairs_read(reader, value, true, op);
    case OCTO_OP_CHANGE:
    case OCTO_OP_SYNC:
    case OCTO_OP_COMPACT:
    case OCTO_OP_OPEN:
    case OCTO_OP_ADD:
    case OCTO_OP_REMOVE:
    case OCTO_OP_ENQUEUE:
    case OCTO_OP_RELEASE:
    case OCTO_OP_TRANSFER:
        break;
    }
    return true;
}

/* Only a poll says more when it fails: {:first OFFSET}. */
bool op_failure_read(struct op_reader *reader, const struct event *event,
                     struct history_slice value, struct octo_op *op)
{
    const struct history *const history = reader->history;

    if (op->function != OCTO_OP_POLL)
        return true;
    const bool found = event->is_first || member_find(history, value, "first", &value);
    return !found || op_is_nil(history, value) || is_integer(history, value, &op->result) ||
           refuse(reader, "an offset as the value of :first", value);
}
