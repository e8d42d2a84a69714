/* The version order of each key, and the anomalies that reads show without a graph. Only the
 * longest read of a key is looked up element by element; the others are compared with it. */
#include "oracle/history/append/append.h"

#include <inttypes.h>

/* A rule for one access. It returns false after it has written a finding. */
typedef bool rule(struct check *check, uint32_t access);

static bool every_read(struct check *check, rule *holds)
{
    for (uint32_t i = 0; i < check->access_count; i++)
        if (!check->accesses[i].micro->appends && !holds(check, i))
            return false;
    return true;
}

/* ---- The elements of a read ------------------------------------------------------------------ */

/* Returns the append of the element, or NONE after a finding. */
static uint32_t element_append(struct check *check, uint32_t read, uint32_t position)
{
    const struct octo_micro_op *micro = check->accesses[read].micro;
    const int64_t value = micro->list[position];
    const uint32_t append = octo_append_find(check, check->accesses[read].key, value);

    if (append == NONE) {
        octo_append_violated(check, "garbage-read",
                             "a read of key %" PRId64 " has %" PRId64
                             ", which no transaction appended to it",
                             micro->key, value);
    } else if (check->accesses[append].shown_by == read) {
        octo_append_violated(check, "duplicate-elements",
                             "a read of key %" PRId64 " has %" PRId64
                             " twice, although it was appended once",
                             micro->key, value);
        octo_append_cite_access(check, append, NONE);
    } else if (check->ops[check->accesses[append].op].outcome == OCTO_OP_FAIL) {
        octo_append_violated(check, "G1a",
                             "a read of key %" PRId64 " has %" PRId64
                             ", although the transaction that appended it failed",
                             micro->key, value);
        octo_append_cite_access(check, append, NONE);
    } else {
        check->accesses[append].shown_by = read;
        return append;
    }
    octo_append_cite_access(check, read, position);
    return NONE;
}

static bool orders_derive(struct check *check)
{
    /* An element takes a place only if it is an append that has none yet. */
    uint32_t *places = check_alloc(check, check->access_count, sizeof *places);

    if (places == NULL)
        return false;
    for (struct key *key = check->keys; key < check->keys + check->key_count; key++) {
        key->order = places;
        for (uint32_t position = 0; position < key->length; position++) {
            const uint32_t append = element_append(check, key->longest, position);
            if (append == NONE)
                return false;
            *places++ = append;
            check->accesses[append].position = position;
            check->committed[check->accesses[append].op] = true;
        }
    }
    return true;
}

static bool ends_with_own_appends(struct check *check, uint32_t read)
{
    const struct octo_micro_op *micro = check->accesses[read].micro;
    uint32_t left = micro->count;

    for (uint32_t own = check->accesses[read].previous; own != NONE;
         own = check->accesses[own].previous) {
        const int64_t value = check->accesses[own].micro->value;
        if (left > 0 && micro->list[--left] == value)
            continue;
        octo_append_violated(check, "internal",
                             "a transaction appended %" PRId64 " to key %" PRId64
                             ", but its later read of that key does not end with its own appends",
                             value, micro->key);
        octo_append_cite_access(check, read, NONE);
        return false;
    }
    return true;
}

/* ---- Final reads ----------------------------------------------------------------------------- */

static bool list_has(const struct octo_micro_op *read, int64_t value)
{
    for (uint32_t i = 0; i < read->count; i++)
        if (read->list[i] == value)
            return true;
    return false;
}

static void lost_explain(struct check *check, uint32_t lost, uint32_t final)
{
    const struct access *append = &check->accesses[lost];
    const int64_t key = append->micro->key, value = append->micro->value;
    const uint32_t acknowledged = check->ops[append->op].completed;
    uint32_t last_with = NONE, first_without = NONE, after = acknowledged;

    for (uint32_t i = 0; i < final; i++) {
        const struct access *read = &check->accesses[i];
        if (read->micro->appends || read->key != append->key || read->op == append->op)
            continue;
        if (list_has(read->micro, value)) {
            last_with = i;
            first_without = NONE;
            after = (uint32_t)octo_max_u64(acknowledged, check->ops[read->op].completed);
        } else if (first_without == NONE && check->ops[read->op].invoked > after) {
            first_without = i;
        }
    }
    octo_append_violated(check, "lost",
                         "the append of %" PRId64 " to key %" PRId64
                         " was acknowledged, but a final read lacks it",
                         value, key);
    octo_append_cite(check, append->op,
                     "appended %" PRId64 " to key %" PRId64 ", and was acknowledged", value, key);
    if (last_with != NONE)
        octo_append_cite(check, check->accesses[last_with].op,
                         "is the last read of key %" PRId64 " that had %" PRId64, key, value);
    if (first_without != NONE)
        octo_append_cite(check, check->accesses[first_without].op,
                         "is the first later read of key %" PRId64 " without %" PRId64, key, value);
    octo_append_cite(check, check->accesses[final].op,
                     "is a final read of key %" PRId64 " without %" PRId64, key, value);
}

static bool final_read_is_complete(struct check *check, uint32_t number)
{
    const struct access *read = &check->accesses[number];
    const struct octo_op *reader = &check->ops[read->op];

    if (!reader->final)
        return true;
    for (uint32_t i = 0; i < read->micro->count; i++) {
        const uint32_t append = octo_append_find(check, read->key, read->micro->list[i]);
        if (append != NONE)
            check->accesses[append].shown_by = number;
    }
    /* NONE ends the list, and so does an append that was invoked after the read. */
    for (uint32_t i = check->keys[read->key].acknowledged; i < number;
         i = check->accesses[i].next_acknowledged) {
        const struct access *append = &check->accesses[i];
        if (append->shown_by != number && check->ops[append->op].completed < reader->invoked) {
            lost_explain(check, i, number);
            return false;
        }
    }
    return true;
}

/* ---- Agreement on the order ------------------------------------------------------------------ */

static bool is_prefix_of_order(struct check *check, uint32_t read)
{
    const struct octo_micro_op *micro = check->accesses[read].micro;
    const struct key *key = &check->keys[check->accesses[read].key];
    const int64_t *longest = check->accesses[key->longest].micro->list;

    if (micro->count == 0 || memcmp(micro->list, longest, micro->count * sizeof *longest) == 0)
        return true;
    /* A wrong element is the better explanation. */
    for (uint32_t i = 0; i < check->access_count; i++)
        if (check->accesses[i].micro->appends)
            check->accesses[i].shown_by = NONE;
    for (uint32_t i = 0; i < micro->count; i++)
        if (element_append(check, read, i) == NONE)
            return false;

    uint32_t at = 0;
    while (micro->list[at] == longest[at])
        at++;
    octo_append_violated(check, "incompatible-order",
                         "two reads of key %" PRId64 " disagree on its order: element %" PRIu32
                         " is %" PRId64 " in one, and %" PRId64 " in the other",
                         key->name, at + 1, micro->list[at], longest[at]);
    octo_append_cite_access(check, read < key->longest ? read : key->longest, at);
    octo_append_cite_access(check, read < key->longest ? key->longest : read, at);
    return false;
}

/* An append with an unknown outcome has taken effect once a read has returned it. All reads are
 * prefixes of the order by now, so their lengths say what they lack. */
static bool sightings_are_kept(struct check *check)
{
    uint32_t *last_final = check_alloc_none(check, check->key_count);

    if (last_final == NULL)
        return false;
    for (uint32_t i = 0; i < check->access_count; i++)
        if (!check->accesses[i].micro->appends && check->ops[check->accesses[i].op].final)
            last_final[check->accesses[i].key] = i;
    for (uint32_t i = 0; i < check->access_count; i++) {
        const struct access *read = &check->accesses[i];
        if (read->micro->appends || last_final[read->key] == NONE)
            continue;
        const struct access *final = &check->accesses[last_final[read->key]];
        const uint32_t length = final->micro->count;
        if (read->micro->count <= length ||
            check->ops[read->op].completed > check->ops[final->op].invoked)
            continue;
        const int64_t key = read->micro->key, value = read->micro->list[length];
        octo_append_violated(check, "lost",
                             "the append of %" PRId64 " to key %" PRId64
                             " was read, but the last final read lacks it",
                             value, key);
        octo_append_cite_access(check, check->keys[read->key].order[length], NONE);
        octo_append_cite_access(check, i, length);
        octo_append_cite(check, final->op,
                         "is the last final read of key %" PRId64 ", without %" PRId64, key, value);
        return false;
    }
    return true;
}

/* The version order must have a transaction's appends in the order in which it made them. */
static bool appends_keep_their_order(struct check *check)
{
    for (uint32_t i = 0; i < check->access_count; i++) {
        const struct access *append = &check->accesses[i];
        if (!append->micro->appends || append->previous == NONE || append->position == NONE)
            continue;
        const struct access *earlier = &check->accesses[append->previous];
        if (earlier->position < append->position)
            continue;
        octo_append_violated(check, "incompatible-order",
                             "a transaction appended %" PRId64 " and then %" PRId64
                             " to key %" PRId64 ", but a read has the second without the first"
                             " before it",
                             earlier->micro->value, append->micro->value, append->micro->key);
        octo_append_cite_access(check, i, NONE);
        octo_append_cite_access(check, check->keys[append->key].longest, append->position);
        return false;
    }
    return true;
}

static bool lacks_own_later_appends(struct check *check, uint32_t number)
{
    const struct access *read = &check->accesses[number];

    if (read->next == NONE || check->accesses[read->next].position >= read->micro->count)
        return true;
    const struct access *append = &check->accesses[read->next];
    octo_append_violated(check, "future-read",
                         "a transaction read %" PRId64 " in key %" PRId64
                         " before it appended that value itself",
                         append->micro->value, append->micro->key);
    octo_append_cite_access(check, number, append->position);
    return false;
}

static bool is_not_intermediate(struct check *check, uint32_t number)
{
    const struct access *read = &check->accesses[number];

    if (read->external == 0)
        return true;
    const struct access *last = &check->accesses[check->keys[read->key].order[read->external - 1]];
    if (last->next == NONE)
        return true;
    const int64_t later = check->accesses[last->next].micro->value;
    octo_append_violated(check, "G1b",
                         "a read of key %" PRId64 " has %" PRId64 " without %" PRId64
                         ", although one transaction appended both",
                         read->micro->key, last->micro->value, later);
    octo_append_cite(check, last->op, "appended %" PRId64 " and then %" PRId64 " to key %" PRId64,
                     last->micro->value, later, read->micro->key);
    octo_append_cite_access(check, number, read->external - 1);
    return false;
}

bool octo_append_orders(struct check *check)
{
    /* A loss usually also makes reads disagree, so it is looked for first. Each of the later rules
     * relies on those before it. */
    return orders_derive(check) && every_read(check, ends_with_own_appends) &&
           every_read(check, final_read_is_complete) && every_read(check, is_prefix_of_order) &&
           appends_keep_their_order(check) && every_read(check, lacks_own_later_appends) &&
           every_read(check, is_not_intermediate) && sightings_are_kept(check);
}

/* ---- Snapshots ------------------------------------------------------------------------------- */

static bool is_repeatable(struct check *check, uint32_t number)
{
    const struct access *read = &check->accesses[number];

    if (read->previous_read == NONE ||
        check->accesses[read->previous_read].external == read->external)
        return true;
    octo_append_violated(check, "non-repeatable-read",
                         "a transaction read key %" PRId64
                         " twice, and saw different appends of other transactions",
                         read->micro->key);
    octo_append_cite_access(check, read->previous_read, NONE);
    octo_append_cite_access(check, number, NONE);
    return false;
}

static bool no_update_is_lost(struct check *check)
{
    /* For each version, a read of it whose transaction then appends to the key. A version is named
     * by its last append, or by its key if it is empty. */
    uint32_t *updates = check_alloc_none(check, (size_t)check->access_count + check->key_count);

    if (updates == NULL)
        return false;
    for (uint32_t i = 0; i < check->access_count; i++) {
        const struct access *read = &check->accesses[i];
        if (read->micro->appends || read->previous != NONE || read->next == NONE)
            continue;
        uint32_t *update =
            &updates[read->external == 0 ? check->access_count + read->key
                                         : check->keys[read->key].order[read->external - 1]];
        if (*update == NONE || check->accesses[*update].op == read->op) {
            *update = i;
            continue;
        }
        octo_append_violated(check, "lost-update",
                             "two transactions read the same version of key %" PRId64
                             ", and both appended to it: T1 %" PRId64 ", and T2 %" PRId64,
                             read->micro->key,
                             check->accesses[check->accesses[*update].next].micro->value,
                             check->accesses[read->next].micro->value);
        octo_append_cite_access(check, *update, NONE);
        octo_append_cite_access(check, i, NONE);
        return false;
    }
    return true;
}

bool octo_append_snapshots(struct check *check)
{
    return no_update_is_lost(check) && every_read(check, is_repeatable);
}
