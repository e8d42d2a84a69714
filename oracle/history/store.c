/* A key-value store that one process uses at a time, and that is opened again after crashes.
 *
 * The writes of a key are in the order of their invocations. A read may return any of them from the
 * key's floor on, except those that have failed. The floor rises with each write that is
 * acknowledged or read, and falls back to the last durable write when the store is opened. What a
 * process has found of earlier processes' writes stays as it is while that process runs. */
#include "oracle/history/checker.h"

#define NONE 0u /* This write stands for the absence that each key begins with. */

struct write {
    int64_t value;
    uint32_t op, key;
    uint32_t previous;  /* of its key */
    bool follows_error; /* Its process has had an operation that did not succeed. */
};

struct key {
    uint32_t last, durable, floor;
    uint32_t acknowledged; /* last by this process, or NONE */
    uint32_t witness;      /* If the floor is a part of a batch that this read has shown. */
    uint32_t read;         /* the latest in this process, or OCTO_OP_NEVER */
    uint32_t seen;         /* the latest write that can explain that read */
    uint32_t ceiling;      /* No later write of an earlier process is visible. */
    uint32_t listed;       /* 1 + the scan that has last had it */
    int64_t name;
};

struct store {
    struct checker checker;
    struct numbering numbering;
    struct key *keys;
    struct write *writes;
    uint32_t write_count;
    uint32_t first_own; /* the first write of this process */
    uint32_t opened;    /* by this operation, or OCTO_OP_NEVER */
    bool needs_sync, had_error;
};

static bool has_failed(const struct store *store, uint32_t write)
{
    return write != NONE && store->checker.ops[store->writes[write].op].outcome == OCTO_OP_FAIL;
}

static uint32_t key_number(struct store *store, int64_t name)
{
    const uint32_t known = store->numbering.count;
    const uint32_t number = octo_numbering_add(&store->numbering, name);

    if (number == known)
        store->keys[number] = (struct key){
            .witness = OCTO_OP_NEVER, .read = OCTO_OP_NEVER, .ceiling = UINT32_MAX, .name = name};
    return number;
}

/* ---- Anomalies ------------------------------------------------------------------------------- */

static void write_cite(struct store *store, uint32_t number, const char *remark)
{
    const struct write *const write = &store->writes[number];

    if (number == NONE)
        return;
    if (write->value == OCTO_OP_NIL)
        octo_checker_cite(&store->checker, write->op, "deletes the key %" PRId64 "%s",
                          store->keys[write->key].name, remark);
    else
        octo_checker_cite(&store->checker, write->op, "writes %" PRId64 " to the key %" PRId64 "%s",
                          write->value, store->keys[write->key].name, remark);
}

static void read_cite(struct store *store, uint32_t read, const struct key *key, int64_t value)
{
    if (value == OCTO_OP_NIL)
        octo_checker_cite(&store->checker, read, "lacks the key %" PRId64, key->name);
    else
        octo_checker_cite(&store->checker, read, "returns %" PRId64 " for the key %" PRId64, value,
                          key->name);
}

static bool half_report(struct store *store, const struct key *key, uint32_t part, uint32_t shown,
                        uint32_t lacking)
{
    write_cite(store, part, ", in a batch");
    octo_checker_cite(&store->checker, shown, "shows another part of that batch");
    octo_checker_cite(&store->checker, lacking, "lacks its change of the key %" PRId64, key->name);
    return octo_checker_report(&store->checker, "half-batch",
                               "a batch has taken effect, but not for the key %" PRId64, key->name);
}

/* The read returns an older state than the floor. */
static bool loss_report(struct store *store, uint32_t read, const struct key *key, int64_t value)
{
    const struct write *const floor = &store->writes[key->floor];
    const struct octo_op *const op = &store->checker.ops[read];
    const bool reopened = key->floor < store->first_own && key->floor == key->durable;
    const bool acknowledged = store->checker.ops[floor->op].outcome == OCTO_OP_OK;

    if (key->witness != OCTO_OP_NEVER)
        return half_report(store, key, key->floor, key->witness, read);
    write_cite(store, key->floor, reopened ? ", which is durable" : "");
    if (reopened)
        octo_checker_cite(&store->checker, store->opened, "opens the store again");
    else if (key->seen >= key->floor)
        octo_checker_cite(&store->checker, key->read, "has shown that");
    read_cite(store, read, key, value);
    return octo_checker_report(
        &store->checker,
        value == OCTO_OP_NIL          ? "lost"
        : floor->value == OCTO_OP_NIL ? "resurrected"
                                      : "stale",
        "%sthe key %" PRId64 " %s%s, although its %s was %s%s",
        op->function == OCTO_OP_SCAN && op->count == 0 ? "the store is empty: " : "", key->name,
        value == OCTO_OP_NIL ? "is missing" : "has an old value",
        reopened ? " after a restart" : "", floor->value == OCTO_OP_NIL ? "deletion" : "write",
        acknowledged ? "acknowledged" : "read", floor->follows_error ? " after an error" : "");
}

/* No write that may be visible explains the read. */
static bool read_report(struct store *store, uint32_t read, const struct key *key, int64_t value)
{
    uint32_t match = key->last;

    while (match != NONE && (store->writes[match].value != value ||
                             (value == OCTO_OP_NIL && has_failed(store, match))))
        match = store->writes[match].previous;
    if (match < key->floor && (match != NONE || value == OCTO_OP_NIL) && !has_failed(store, match))
        return loss_report(store, read, key, value);
    write_cite(store, match != NONE ? match : key->last,
               has_failed(store, match) ? ", and fails" : "");
    if (match != NONE && !has_failed(store, match))
        octo_checker_cite(&store->checker, key->read, "lacks that");
    read_cite(store, read, key, value);
    if (match == NONE)
        return octo_checker_report(&store->checker, "corrupt",
                                   "the key %" PRId64 " has a value that was never written to it",
                                   key->name);
    if (has_failed(store, match))
        return octo_checker_report(&store->checker, "failed-but-present",
                                   "the key %" PRId64 " has the value of a write that has failed",
                                   key->name);
    return octo_checker_report(&store->checker, "unstable",
                               "the key %" PRId64
                               " has changed without a write since the store was "
                               "opened",
                               key->name);
}

/* ---- Operations ------------------------------------------------------------------------------ */

/* A read has shown one part of a batch, so the others have to be visible too. Between two reads, a
 * write of this process may have taken effect. */
static bool batch_follow(struct store *store, uint32_t read, uint32_t shown)
{
    const uint32_t op = store->writes[shown].op;
    uint32_t part = shown;

    while (part > 1 && store->writes[part - 1].op == op)
        part--;
    for (; part < store->write_count && store->writes[part].op == op; part++) {
        struct key *const key = &store->keys[store->writes[part].key];
        if (key->floor >= part)
            continue;
        if (key->read != OCTO_OP_NEVER && key->seen < part &&
            (part < store->first_own || key->read == read))
            return half_report(store, key, part, read, key->read);
        key->floor = part;
        key->witness = read;
    }
    return true;
}

static bool observe(struct store *store, uint32_t read, uint32_t number, int64_t value)
{
    struct key *const key = &store->keys[number];
    uint32_t matches = 0, earliest = NONE, latest = NONE;

    for (uint32_t write = key->last; write >= key->floor; write = store->writes[write].previous) {
        if (store->writes[write].value == value && !has_failed(store, write) &&
            (write >= store->first_own || write <= key->ceiling)) {
            latest = matches++ == 0 ? write : latest;
            earliest = write;
        }
        if (write == NONE)
            break;
    }
    if (matches == 0)
        return read_report(store, read, key, value);
    key->floor = earliest;
    key->witness = OCTO_OP_NEVER;
    key->read = read;
    key->seen = latest;
    if (latest < store->first_own)
        key->ceiling = latest;
    return matches > 1 || earliest == NONE || batch_follow(store, read, earliest);
}

static bool scan_observe(struct store *store, uint32_t read)
{
    const struct octo_op *const op = &store->checker.ops[read];

    for (uint32_t i = 0; i < op->count; i++) {
        const uint32_t number = key_number(store, op->list[2 * (size_t)i]);
        if (store->keys[number].listed == read + 1) {
            octo_checker_cite(&store->checker, read, "has the key %" PRId64 " twice",
                              store->keys[number].name);
            return octo_checker_report(&store->checker, "corrupt",
                                       "a scan has the key %" PRId64 " twice",
                                       store->keys[number].name);
        }
        store->keys[number].listed = read + 1;
        if (!observe(store, read, number, op->list[2 * (size_t)i + 1]))
            return false;
    }
    for (uint32_t number = 0; number < store->numbering.count; number++) {
        if (store->keys[number].listed != read + 1 && !observe(store, read, number, OCTO_OP_NIL))
            return false;
    }
    return true;
}

static void change_add(struct store *store, uint32_t number)
{
    const struct octo_op *const op = &store->checker.ops[number];

    for (uint32_t i = 0; i < op->count; i++) {
        const uint32_t of = key_number(store, op->list[2 * (size_t)i]);
        struct key *const key = &store->keys[of];
        if (key->last != NONE && store->writes[key->last].op == number) {
            store->writes[key->last].value = op->list[2 * (size_t)i + 1]; /* The later part wins. */
            continue;
        }
        store->writes[store->write_count] =
            (struct write){op->list[2 * (size_t)i + 1], number, of, key->last, store->had_error};
        key->last = store->write_count++;
        if (op->outcome != OCTO_OP_OK)
            continue;
        key->floor = key->acknowledged = key->last;
        key->witness = OCTO_OP_NEVER;
        key->durable = store->needs_sync ? key->durable : key->last;
    }
}

static void sync_apply(struct store *store)
{
    for (struct key *key = store->keys; key < store->keys + store->numbering.count; key++)
        key->durable = key->acknowledged != NONE ? key->acknowledged : key->durable;
}

static void open_apply(struct store *store, uint32_t number)
{
    store->opened = number;
    store->first_own = store->write_count;
    store->had_error = false;
    for (struct key *key = store->keys; key < store->keys + store->numbering.count; key++) {
        key->floor = key->durable;
        key->acknowledged = key->seen = NONE;
        key->witness = key->read = OCTO_OP_NEVER;
        key->ceiling = UINT32_MAX;
    }
}

static bool op_apply(struct store *store, uint32_t number)
{
    const struct octo_op *const op = &store->checker.ops[number];

    if (number > 0 && op[-1].outcome != OCTO_OP_INFO && op[-1].completed > op->invoked)
        return octo_checker_report(&store->checker, NULL,
                                   "operations overlap, but a store performs one at a time");
    if (op->function == OCTO_OP_CHANGE)
        change_add(store, number);
    store->had_error |= op->outcome != OCTO_OP_OK;
    if (op->function == OCTO_OP_OPEN)
        open_apply(store, number);
    if (op_succeeded(op, OCTO_OP_SYNC))
        sync_apply(store);
    if (!op_succeeded(op, OCTO_OP_GET) && !op_succeeded(op, OCTO_OP_SCAN))
        return true;
    store->checker.finding->checked += store->write_count > 1;
    return op->function == OCTO_OP_SCAN
               ? scan_observe(store, number)
               : observe(store, number, key_number(store, op->list[0]), op->list[1]);
}

void octo_check_store(const struct octo_ops *history, const struct octo_ops_options *options,
                      struct octo_arena scratch, struct octo_ops_finding *finding)
{
    struct store store = {.write_count = 1,
                          .first_own = 1,
                          .opened = OCTO_OP_NEVER,
                          .needs_sync = options->needs_sync};
    size_t parts = 1;

    for (uint32_t i = 0; i < history->count; i++) {
        parts += history->ops[i].count;
        store.needs_sync |= history->ops[i].function == OCTO_OP_SYNC;
    }
    if (!octo_checker_begin(&store.checker, history, scratch, finding) ||
        !octo_numbering_init(&store.checker, &store.numbering, parts) ||
        (store.keys = octo_checker_alloc(&store.checker, parts, sizeof *store.keys)) == NULL ||
        (store.writes = octo_checker_alloc(&store.checker, parts, sizeof *store.writes)) == NULL)
        return;
    store.writes[NONE] = (struct write){.value = OCTO_OP_NIL, .op = OCTO_OP_NEVER};
    for (uint32_t i = 0; i < history->count && op_apply(&store, i); i++) {
    }
}
