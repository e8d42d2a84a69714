/* A key-value store that one process has at a time, and that is opened again after crashes.
 *
 * Each key is a register with concurrent callers. A write precedes another if it ends before that
 * begins, or if it is in effect before a read of the other begins. A read may return any write of
 * its key that is not hidden, which means that it precedes one that is in effect. For distinct
 * values, that is exactly linearizability (Gibbons and Korach, "Testing shared memories", 1997).
 *
 * A write is in effect once it has been acknowledged or read, or another part of its batch has been
 * read. When the store is opened, only the durable writes stay in effect. What a process has found
 * of earlier processes' writes stays as it is while that process runs.
 *
 * Several writes can explain a read of an absent key or of a repeated value. Such a read hides only
 * what all of them hide. So a violation may be missed, but none is invented. */
#include "oracle/history/store.h"

/* ---- Reads ----------------------------------------------------------------------------------- */

/* Call this with each change of a key or its writes. */
static void change_note(struct store *store, uint32_t number)
{
    struct key *const key = &store->keys[number];

    if (key->has_changed)
        return;
    key->has_changed = true;
    key->next_changed = store->changed;
    store->changed = number;
}

/* Of the writes of a key that are in effect, these hide the most. */
struct hiders {
    uint32_t last_begun;
    uint32_t last_shown[2];
};

static struct hiders hiders_find(const struct store *store, const struct key *key, uint32_t read)
{
    const struct write *const writes = store->writes;
    struct hiders hiders = {NONE, {NONE, NONE}};
    uint32_t *const shown = hiders.last_shown;

    for (uint32_t at = key->live; at != NONE; at = writes[at].next_live) {
        if (!is_in_effect(store, at, read))
            continue;
        hiders.last_begun = hiders.last_begun == NONE ? at : hiders.last_begun;
        if (shown[0] == NONE || writes[at].shown > writes[shown[0]].shown) {
            shown[1] = shown[0];
            shown[0] = at;
        } else if (shown[1] == NONE || writes[at].shown > writes[shown[1]].shown) {
            shown[1] = at;
        }
    }
    return hiders;
}

/* Reads are taken in the order of their invocations, so what is hidden from one stays hidden. The
 * exception is what only a batch hides that this scan has shown: others may overlap that batch. */
static void hidden_remove(struct store *store, struct key *key, uint32_t read)
{
    const struct hiders hiders = hiders_find(store, key, read);
    const uint32_t now = time_of(store->checker.ops[read].invoked);

    for (uint32_t *link = &key->live; *link != NONE;) {
        struct write *const write = &store->writes[*link];
        const uint32_t others[] = {hiders.last_begun, write->overwriter, hiders.last_shown[0],
                                   hiders.last_shown[1]};
        uint32_t hider = NONE;
        for (size_t i = 0; i < sizeof others / sizeof others[0] && hider == NONE; i++) {
            if (others[i] != NONE && is_in_effect(store, others[i], read) &&
                precedes(store, *link, others[i]))
                hider = others[i];
        }
        write->is_hidden = hider != NONE || write->gone < now;
        write->hider = hider != NONE ? hider : write->hider;
        if (write->gone < now || (hider != NONE && store->writes[hider].effective < now))
            *link = write->next_live;
        else
            link = &write->next_live;
    }
}

static uint32_t first_part(const struct store *store, uint32_t write)
{
    const uint32_t op = store->writes[write].op;

    while (op != NEVER && store->writes[write - 1].op == op)
        write--;
    return write;
}

static bool is_part(const struct store *store, uint32_t write, uint32_t op)
{
    return write < store->write_count && store->writes[write].op == op;
}

/* A read has shown the order of two overlapping writes. That holds for all keys that they share. */
static void order_note(struct store *store, uint32_t read, uint32_t first, uint32_t second)
{
    struct write *const writes = store->writes;

    for (uint32_t a = first_part(store, first); is_part(store, a, writes[first].op); a++) {
        for (uint32_t b = first_part(store, second); is_part(store, b, writes[second].op); b++) {
            if (writes[a].key != writes[b].key || writes[b].is_replaced)
                continue;
            writes[a].overwriter = b;
            writes[a].order_read = read;
            change_note(store, writes[a].key);
        }
    }
}

static void effect_note(struct store *store, uint32_t read, uint32_t number)
{
    struct write *const write = &store->writes[number];

    if (number >= store->first_own)
        write->settled = sooner(write->settled, time_of(store->checker.ops[read].completed));
    write->effective = number >= store->first_own ? write->settled : 0;
    change_note(store, write->key);
}

/* A read has shown one part of a batch, so the others have to be visible too. Between two reads, a
 * write of this process may have taken effect. */
static bool batch_follow(struct store *store, uint32_t read, uint32_t shown)
{
    const uint32_t op = store->writes[shown].op;

    for (uint32_t part = first_part(store, shown); is_part(store, part, op); part++) {
        struct write *const write = &store->writes[part];
        const struct key *const key = &store->keys[write->key];
        if (write->is_replaced || is_in_effect(store, part, read) ||
            (key->read == read && key->seen == part && key->is_certain))
            continue;
        if (key->read != NEVER && (part < store->first_own || key->read == read) &&
            (key->is_certain ? precedes(store, key->seen, part)
                             : store->writes[key->seen].ended < write->began))
            return octo_store_half_report(store, key, part, read, key->read);
        effect_note(store, read, part);
        write->witness = read;
    }
    return true;
}

/* Only one write can explain the read. */
static bool certainty_follow(struct store *store, uint32_t read, const struct key *key)
{
    struct write *const write = &store->writes[key->seen];

    if (write->op == NEVER)
        return true;
    for (uint32_t at = key->live; at != NONE; at = store->writes[at].next_live) {
        if (at != key->seen && is_in_effect(store, at, read) && !precedes(store, at, key->seen))
            order_note(store, read, at, key->seen);
    }
    effect_note(store, read, key->seen);
    if (key->seen >= store->first_own)
        write->shown = later(write->shown, time_of(store->checker.ops[read].invoked));
    return batch_follow(store, read, key->seen);
}

/* The read has returned `first` or a later write of that value, so these others are past. */
static void others_hide(struct store *store, uint32_t read, const struct key *key, uint32_t first)
{
    const struct octo_op *const op = &store->checker.ops[read];
    const uint32_t gone = key->seen < store->first_own ? 0 : time_of(op->completed);

    for (uint32_t at = key->live; at != NONE; at = store->writes[at].next_live) {
        struct write *const write = &store->writes[at];
        if (write->value != store->writes[first].value && gone < write->gone &&
            (at < store->first_own || write->settled < time_of(op->invoked) ||
             write->ended < store->writes[first].began)) {
            write->gone = gone;
            write->hider = first;
        }
    }
}

static bool observe(struct store *store, uint32_t read, uint32_t number, int64_t value)
{
    struct key *const key = &store->keys[number];
    uint32_t matches = 0, first = NONE, seen = NONE;

    change_note(store, number);
    hidden_remove(store, key, read);
    for (uint32_t at = key->live; at != NONE; at = store->writes[at].next_live) {
        struct write *const write = &store->writes[at];
        if (write->value != value || write->is_hidden ||
            write->began > time_of(store->checker.ops[read].completed))
            continue;
        seen = matches++ == 0 || write->ended > store->writes[seen].ended ? at : seen;
        first = at;
        write->reader = read;
    }
    if (matches == 0)
        return octo_store_read_report(store, read, key, value);
    key->read = read;
    key->seen = seen;
    key->is_certain = matches == 1;
    store->writes[first].witness = NEVER;
    others_hide(store, read, key, first);
    return matches > 1 || certainty_follow(store, read, key);
}

static bool scan_observe(struct store *store, uint32_t read)
{
    const struct octo_op *const op = &store->checker.ops[read];

    for (uint32_t i = 0; i < op->count; i++) {
        const uint32_t number = octo_numbering_find(&store->numbering, op->list[2 * (size_t)i]);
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

/* ---- Writes and restarts --------------------------------------------------------------------- */

/* `write` has its value, operation, key and times. */
static void write_add(struct store *store, struct write write, bool may_be_read)
{
    struct key *const key = &store->keys[write.key];

    write.previous = key->last;
    write.next_kept = key->kept;
    write.next_live = key->live;
    write.shown = write.began;
    write.effective = write.settled;
    write.overwriter = write.hider = NONE;
    write.gone = write.reader = write.witness = NEVER;
    change_note(store, write.key);
    key->last = store->write_count;
    if (may_be_read)
        key->kept = key->live = key->last;
    store->writes[store->write_count++] = write;
}

/* A write that has timed out may still be under way. Of the parts for one key, the last wins. */
static void change_add(struct store *store, uint32_t number)
{
    const struct octo_op *const op = &store->checker.ops[number];
    const bool ends = op->outcome != OCTO_OP_INFO || !store->has_deadlines;
    const uint32_t known = time_of(op->outcome == OCTO_OP_OK ? op->completed : op->invoked);

    for (uint32_t i = 0; i < op->count; i++) {
        const uint32_t of = octo_numbering_find(&store->numbering, op->list[2 * (size_t)i]);
        struct key *const key = &store->keys[of];
        struct write *const last = &store->writes[key->last];
        if (last->op == number) {
            last->is_replaced = true;
            key->kept = last->next_kept;
            key->live = last->next_live;
        }
        write_add(store,
                  (struct write){.value = op->list[2 * (size_t)i + 1],
                                 .op = number,
                                 .key = of,
                                 .began = time_of(op->invoked),
                                 .ended = ends ? time_of(op->answered) : NEVER,
                                 .settled = time_of(op->completed),
                                 .follows_error = store->erred < known},
                  op->outcome != OCTO_OP_FAIL);
    }
}

/* Adds the writes of this process that begin before a position. */
static void changes_add(struct store *store, uint32_t before)
{
    for (; store->added < store->checker.count; store->added++) {
        const struct octo_op *const op = &store->checker.ops[store->added];
        if (op->invoked >= before || op->function == OCTO_OP_OPEN)
            return;
        if (op->function == OCTO_OP_CHANGE)
            change_add(store, store->added);
        if (op->outcome != OCTO_OP_OK)
            store->erred = sooner(store->erred, time_of(op->answered));
    }
}

/* A further start would do nothing to the key, unless this one has removed a write. */
static void key_reopen(struct store *store, uint32_t number)
{
    struct key *const key = &store->keys[number];
    uint32_t removed = 0;

    key->has_changed = false;
    for (uint32_t at = key->kept; at != NONE; at = store->writes[at].next_kept) {
        struct write *const write = &store->writes[at];
        removed++;
        write->next_live = write->next_kept;
        write->effective = write->is_durable ? 0 : NEVER;
        write->gone = write->reader = write->witness = NEVER;
    }
    key->live = key->kept;
    hidden_remove(store, key, store->opened);
    key->kept = key->live;
    for (uint32_t at = key->live; at != NONE; at = store->writes[at].next_live, removed--)
        store->writes[at].next_kept = store->writes[at].next_live;
    key->read = NEVER;
    if (removed > 0)
        change_note(store, number);
}

/* A sync covers the writes that were acknowledged before it began. */
static bool open_apply(struct store *store, uint32_t number)
{
    const uint32_t now = time_of(store->checker.ops[number].invoked);

    if (store->completed > now)
        return octo_checker_report(&store->checker, NULL,
                                   "the store is opened while an operation is under way, but only "
                                   "one process has it at a time");
    changes_add(store, NEVER);
    store->added++;
    for (uint32_t at = store->first_own; at < store->write_count; at++) {
        struct write *const write = &store->writes[at];
        write->is_durable = has_outcome(store, at, OCTO_OP_OK) &&
                            (!store->needs_sync || write->ended < store->synced);
        write->ended = sooner(write->ended, now);
    }
    store->opened = number;
    store->first_own = store->write_count;
    store->synced = 0;
    store->erred = NEVER;
    uint32_t next = store->changed;
    for (store->changed = NONE; next != NONE;) {
        const uint32_t key = next;
        next = store->keys[key].next_changed;
        key_reopen(store, key);
    }
    return true;
}

/* ---- The history ----------------------------------------------------------------------------- */

static bool op_apply(struct store *store, uint32_t number)
{
    const struct octo_op *const op = &store->checker.ops[number];

    if (op->function == OCTO_OP_OPEN)
        return open_apply(store, number);
    if (op->outcome != OCTO_OP_INFO)
        store->completed = later(store->completed, time_of(op->completed));
    if (op_succeeded(op, OCTO_OP_SYNC))
        store->synced = time_of(op->invoked);
    if (!op_succeeded(op, OCTO_OP_GET) && !op_succeeded(op, OCTO_OP_SCAN))
        return true;
    changes_add(store, op->completed);
    store->checker.finding->checked += store->write_count > store->numbering.count;
    return op->function == OCTO_OP_SCAN
               ? scan_observe(store, number)
               : observe(store, number, octo_numbering_find(&store->numbering, op->list[0]),
                         op->list[1]);
}

/* Numbers the keys, and gives each its first write. */
static bool keys_create(struct store *store)
{
    const struct octo_op *const ops = store->checker.ops, *const end = ops + store->checker.count;
    size_t parts = 1, changes = 1;

    for (const struct octo_op *op = ops; op < end; op++) {
        parts += op->count;
        changes += op->function == OCTO_OP_CHANGE ? op->count : 0;
        store->needs_sync |= op->function == OCTO_OP_SYNC;
    }
    if (!octo_numbering_init(&store->checker, &store->numbering, parts))
        return false;
    for (const struct octo_op *op = ops; op < end; op++) {
        const bool has_keys = op->function == OCTO_OP_CHANGE || op->outcome == OCTO_OP_OK;
        for (uint32_t i = 0; has_keys && i < op->count; i++)
            (void)octo_numbering_add(&store->numbering, op->list[2 * (size_t)i]);
    }
    const uint32_t count = store->first_own = store->numbering.count;
    store->keys = octo_checker_alloc(&store->checker, (size_t)count + 1, sizeof *store->keys);
    store->writes = octo_checker_alloc(&store->checker, count + changes, sizeof *store->writes);
    if (store->keys == NULL || store->writes == NULL)
        return false;
    for (size_t i = 0; i <= store->numbering.mask; i++) {
        const struct numbering_slot slot = store->numbering.slots[i];
        if (slot.number != 0)
            store->keys[slot.number - 1] = (struct key){
                .name = slot.value, .last = NONE, .kept = NONE, .live = NONE, .read = NEVER};
    }
    for (uint32_t key = 0; key < count; key++)
        write_add(store,
                  (struct write){.value = OCTO_OP_NIL, .op = NEVER, .key = key, .is_durable = true},
                  true);
    return true;
}

void octo_check_store(const struct octo_ops *history, const struct octo_ops_options *options,
                      struct octo_arena scratch, struct octo_ops_finding *finding)
{
    struct store store = {.opened = NEVER,
                          .erred = NEVER,
                          .changed = NONE,
                          .needs_sync = options->needs_sync,
                          .has_deadlines = options->deadlines};

    if (!octo_checker_begin(&store.checker, history, scratch, finding) || !keys_create(&store))
        return;
    for (uint32_t i = 0; i < history->count && op_apply(&store, i); i++) {
    }
}
