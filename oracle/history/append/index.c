/* Numbers the micro-operations and keys of a history, and links those that belong together. */
#include "oracle/history/append/append.h"

#include <inttypes.h>

/* With this limit, the numbers of edges and of search states fit in 32 bits. */
#define ITEMS_MAX (1u << 28)

/* The latest accesses of a key, while the history is read. */
struct latest {
    uint32_t append, read, acknowledged;
    uint32_t own_count; /* appends of the transaction that made the latest one */
};

struct index {
    uint32_t *key_table; /* a hash table of the keys, by name */
    struct latest *latest;
};

static uint32_t key_number(struct check *check, struct index *index, int64_t name)
{
    uint64_t at = octo_mix((uint64_t)name) & check->table_mask;

    while (index->key_table[at] != NONE && check->keys[index->key_table[at]].name != name)
        at = (at + 1) & check->table_mask;
    if (index->key_table[at] == NONE) {
        const uint32_t key = check->key_count++;
        index->key_table[at] = key;
        index->latest[key] = (struct latest){NONE, NONE, NONE, 0};
        check->keys[key] =
            (struct key){.name = name, .longest = NONE, .acknowledged = NONE, .successor = NONE};
    }
    return index->key_table[at];
}

static uint32_t *append_slot(const struct check *check, uint32_t key, int64_t value)
{
    uint64_t at = octo_mix((uint64_t)value + octo_mix(key)) & check->table_mask;

    for (; check->appends[at] != NONE; at = (at + 1) & check->table_mask) {
        const struct access *append = &check->accesses[check->appends[at]];
        if (append->key == key && append->micro->value == value)
            break;
    }
    return &check->appends[at];
}

uint32_t octo_append_find(const struct check *check, uint32_t key, int64_t value)
{
    return *append_slot(check, key, value);
}

/* Returns `access` if it belongs to the operation, and otherwise NONE. */
static uint32_t if_own(const struct check *check, uint32_t access, uint32_t op)
{
    return access != NONE && check->accesses[access].op == op ? access : NONE;
}

static bool append_add(struct check *check, struct latest *latest, uint32_t number)
{
    struct access *append = &check->accesses[number];
    uint32_t *slot = append_slot(check, append->key, append->micro->value);

    if (*slot != NONE) {
        octo_append_violated(check, NULL,
                             "%" PRId64 " is appended to key %" PRId64
                             " twice, and the checker needs values that are unique for each key",
                             append->micro->value, append->micro->key);
        octo_append_cite_access(check, *slot, NONE);
        octo_append_cite_access(check, number, NONE);
        check->finding->verdict = OCTO_OPS_UNDECIDED;
        return false;
    }
    *slot = number;
    append->position = append->next_acknowledged = append->shown_by = NONE;
    latest->own_count = append->previous == NONE ? 1 : latest->own_count + 1;
    latest->append = number;
    if (append->previous != NONE)
        check->accesses[append->previous].next = number;
    for (uint32_t read = if_own(check, latest->read, append->op);
         read != NONE && check->accesses[read].next == NONE;
         read = check->accesses[read].previous_read)
        check->accesses[read].next = number;
    if (check->ops[append->op].outcome != OCTO_OP_OK)
        return true;
    if (latest->acknowledged == NONE)
        check->keys[append->key].acknowledged = number;
    else
        check->accesses[latest->acknowledged].next_acknowledged = number;
    latest->acknowledged = number;
    return true;
}

static void read_add(struct check *check, struct latest *latest, uint32_t number)
{
    struct access *read = &check->accesses[number];
    struct key *key = &check->keys[read->key];
    const uint32_t count = read->micro->count;
    const uint32_t own_count = read->previous == NONE ? 0 : latest->own_count;

    read->external = count > own_count ? count - own_count : 0;
    read->previous_read = if_own(check, latest->read, read->op);
    latest->read = number;
    if (key->longest == NONE || count > key->length) {
        key->longest = number;
        key->length = count;
    }
}

static bool transaction_add(struct check *check, struct index *index, uint32_t op)
{
    const struct octo_op *transaction = &check->ops[op];

    check->committed[op] = transaction->outcome == OCTO_OP_OK;
    for (uint32_t i = 0; i < transaction->count; i++) {
        const struct octo_micro_op *micro = &transaction->micro_ops[i];
        if (!micro->appends && transaction->outcome != OCTO_OP_OK)
            continue;
        const uint32_t key = key_number(check, index, micro->key);
        const uint32_t number = check->access_count++;
        struct latest *latest = &index->latest[key];
        check->accesses[number] = (struct access){
            .micro = micro,
            .op = op,
            .key = key,
            .previous = if_own(check, latest->append, op),
            .next = NONE,
        };
        if (!micro->appends)
            read_add(check, latest, number);
        else if (!append_add(check, latest, number))
            return false;
    }
    return true;
}

static bool undecided(struct check *check, const char *why)
{
    octo_append_violated(check, NULL, "%s", why);
    check->finding->verdict = OCTO_OPS_UNDECIDED;
    return false;
}

bool octo_append_index(struct check *check)
{
    uint64_t count = 0;

    for (uint32_t op = 0; op < check->op_count; op++) {
        if (check->ops[op].function != OCTO_OP_TXN)
            return undecided(check, "the history has an operation that is not a transaction");
        count += check->ops[op].count;
    }
    if (count > ITEMS_MAX || check->op_count > ITEMS_MAX)
        return undecided(check, "the history has more than 2^28 transactions, reads or appends");

    uint32_t capacity = 16;
    while (capacity < 2 * count)
        capacity *= 2;
    struct index index;
    index.key_table = check_alloc_none(check, capacity);
    index.latest = check_alloc(check, count, sizeof *index.latest);
    check->table_mask = capacity - 1;
    check->appends = check_alloc_none(check, capacity);
    check->accesses = check_alloc(check, count, sizeof *check->accesses);
    check->keys = check_alloc(check, count, sizeof *check->keys);
    check->committed = check_alloc(check, check->op_count, sizeof *check->committed);
    if (check->exhausted)
        return false;
    for (uint32_t op = 0; op < check->op_count; op++)
        if (!transaction_add(check, &index, op))
            return false;
    return true;
}
