/* Names the anomaly of a wrong read of a store, and cites the operations that show it. */
#include "oracle/history/store.h"

static void write_cite(struct store *store, uint32_t number, const char *remark)
{
    const struct write *const write = &store->writes[number];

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

bool octo_store_half_report(struct store *store, const struct key *key, uint32_t part,
                            uint32_t shown, uint32_t lacking)
{
    write_cite(store, part, ", in a batch");
    octo_checker_cite(&store->checker, shown, "shows another part of that batch");
    octo_checker_cite(&store->checker, lacking, "lacks its change of the key %" PRId64, key->name);
    return octo_checker_report(&store->checker, "half-batch",
                               "a batch has taken effect, but not for the key %" PRId64, key->name);
}

/* The read returns the write `old`, which the write `number` hides. */
static bool loss_report(struct store *store, uint32_t read, uint32_t old, uint32_t number)
{
    const struct write *const write = &store->writes[number], *const match = &store->writes[old];
    const struct key *const key = &store->keys[write->key];
    const struct octo_op *const op = &store->checker.ops[read];
    const bool reopened = number < store->first_own && write->is_durable;
    const bool acknowledged =
        has_outcome(store, number, OCTO_OP_OK) && write->ended < time_of(op->invoked);
    const bool overlaps = match->ended >= write->began && match->overwriter == number;

    if (write->witness != NEVER && !(acknowledged && number >= store->first_own))
        return octo_store_half_report(store, key, number, write->witness, read);
    if (overlaps)
        write_cite(store, old, ", at the same time as another write");
    write_cite(store, number, reopened ? ", which must survive a restart" : "");
    if (overlaps && match->order_read != read)
        octo_checker_cite(&store->checker, match->order_read, "shows that this one came last");
    if (reopened)
        octo_checker_cite(&store->checker, store->opened, "opens the store again");
    else if (!overlaps)
        octo_checker_cite(&store->checker, write->reader, "has shown that");
    read_cite(store, read, key, match->value);
    if (overlaps && match->order_read == read)
        return octo_checker_report(&store->checker, "half-batch",
                                   "two concurrent batches are mixed: the key %" PRId64
                                   " shows the one, and another key the other",
                                   key->name);
    return octo_checker_report(
        &store->checker,
        match->value == OCTO_OP_NIL   ? "lost"
        : write->value == OCTO_OP_NIL ? "resurrected"
                                      : "stale",
        "%sthe key %" PRId64 " %s%s, although its %s was %s%s",
        op->function == OCTO_OP_SCAN && op->count == 0 ? "the store is empty: " : "", key->name,
        match->value == OCTO_OP_NIL ? "is missing" : "has an old value",
        reopened ? " after a restart" : "", write->value == OCTO_OP_NIL ? "deletion" : "write",
        acknowledged ? "acknowledged" : "read",
        write->follows_error ? " after an error in another operation" : "");
}

/* Returns the latest write of a value that began before the read ended, or NONE. One that has
 * failed or been replaced is the last resort. */
static uint32_t match_find(const struct store *store, uint32_t read, const struct key *key,
                           int64_t value)
{
    uint32_t match = NONE;

    for (uint32_t at = key->last; at != NONE; at = store->writes[at].previous) {
        const struct write *const write = &store->writes[at];
        if (write->value != value || write->began > time_of(store->checker.ops[read].completed))
            continue;
        if (!has_outcome(store, at, OCTO_OP_FAIL) && !write->is_replaced)
            return at;
        match = match == NONE ? at : match;
    }
    return match;
}

bool octo_store_read_report(struct store *store, uint32_t read, const struct key *key,
                            int64_t value)
{
    const uint32_t match = match_find(store, read, key, value);
    const bool has_failed = match != NONE && has_outcome(store, match, OCTO_OP_FAIL);
    const bool is_hidden = match != NONE && store->writes[match].is_hidden;
    uint32_t hider = is_hidden ? store->writes[match].hider : NONE;

    /* Two writes may hide each other. */
    for (uint32_t left = store->write_count; is_hidden && left > 0; left--) {
        if (store->writes[hider].is_hidden && store->writes[hider].hider != match)
            hider = store->writes[hider].hider;
    }
    if (is_hidden && (later(match, hider) >= store->first_own || precedes(store, match, hider)))
        return loss_report(store, read, match, hider);
    write_cite(store, match != NONE ? match : key->last, has_failed ? ", and fails" : "");
    if (is_hidden)
        octo_checker_cite(&store->checker, key->read, "lacks that");
    read_cite(store, read, key, value);
    return octo_checker_report(&store->checker,
                               match == NONE ? "corrupt"
                               : has_failed  ? "failed-but-present"
                               : is_hidden   ? "unstable"
                                             : "stale",
                               "the key %" PRId64 " %s", key->name,
                               match == NONE ? "has a value that was never written to it"
                               : has_failed  ? "has the value of a write that has failed"
                               : is_hidden
                                   ? "has changed without a write since the store was opened"
                                   : "has a value that a later part of the same batch replaces");
}
