/* SCAN.
 *
 * The cursor is the hash of the next key (kernel/kv/key.h), so it stays valid after a failover or a
 * restore, whichever keys were added or removed. A key that exists throughout a scan is returned.
 * Keys with equal hashes are returned together. A call examines COUNT keys, at most COUNT_MAX. It
 * stops earlier if pattern matching takes long or the reply is full. */
#include "kernel/kv/frozen.h"
#include "kernel/kv/glob.h"
#include "kernel/kv/run.h"

#define COUNT_USUAL   10u
#define COUNT_MAX     4096u
#define STEPS_MAX     (1u << 20) /* limit on the steps of pattern matching */
#define PATTERN_MAX   1024u
/* space for the headers before the keys: at most 1 + 1 + 20 + 1 numbers */
#define HEADERS_BYTES 64u

struct scan {
    uint64_t cursor;
    int64_t count;
    struct octo_kv_argument pattern; /* without a pattern, every key matches */
    bool matches;
    bool none; /* no key has the requested type */
};

/* Goes to the first entry with a hash at or above `hash`, expired or not. */
static kv_at walk_begin(struct kv_walk *walk, const struct kv_view *view, uint64_t hash)
{
    uint8_t copy[OCTO_KV_CALL_KEY_MAX];

    if (hash > INT64_MAX) /* no key has such a hash */
        return 0;
    octo_kv_walk_begin(walk, view, KV_HASH_UPPER(hash));
    kv_at at = octo_kv_walk_next(walk);
    while (at != 0 && octo_kv_key_of(view->allocator, at, copy).hash < hash)
        at = octo_kv_walk_next(walk);
    return at;
}

/* ---- Options --------------------------------------------------------------------------------- */

static bool cursor_read(struct octo_kv_argument text, uint64_t *cursor)
{
    *cursor = 0;
    for (uint32_t i = 0; i < text.size; i++) {
        const uint8_t digit = (uint8_t)(text.bytes[i] - '0');
        if (digit > 9 || *cursor > (UINT64_MAX - digit) / 10)
            return false;
        *cursor = *cursor * 10 + digit;
    }
    return true;
}

static enum kv_outcome options_take(struct kv_run *run, struct scan *scan)
{
    while (run->calls.arguments > 0) {
        const struct octo_kv_argument option = octo_kv_argument_next(&run->calls);
        if (run->calls.arguments == 0)
            return octo_kv_refuse(run, "ERR syntax error");
        const struct octo_kv_argument value = octo_kv_argument_next(&run->calls);
        if (octo_kv_word_is(option, "count")) {
            if (!octo_kv_number_read(value.bytes, value.size, &scan->count))
                return octo_kv_refuse(run, KV_NOT_A_NUMBER);
            if (scan->count < 1)
                return octo_kv_refuse(run, "ERR syntax error");
        } else if (octo_kv_word_is(option, "match")) {
            scan->pattern = value;
            scan->matches = true;
        } else if (octo_kv_word_is(option, "type")) {
            scan->none = !octo_kv_word_is(value, "string");
        } else {
            return octo_kv_refuse(run, "ERR syntax error");
        }
    }
    if (scan->pattern.size > PATTERN_MAX)
        return octo_kv_refuse(run, "ERR pattern is longer than 1024 bytes");
    return KV_DONE;
}

/* ---- Keys ------------------------------------------------------------------------------------ */

/* Adds an entry's key to the reply if it matches. Returns false if it does not fit. */
static bool key_return(const struct kv_run *run, const struct scan *scan, kv_at at,
                       struct kv_bytes key, uint32_t *returned)
{
    const uint64_t when = octo_kv_when(run->allocator, octo_kv_entry_at(run->allocator, at));
    const struct kv_bytes pattern = {scan->pattern.bytes, scan->pattern.size};

    if (scan->none || (when != 0 && when <= run->store->now))
        return true;
    if (scan->matches && !octo_kv_glob(pattern, key))
        return true;
    uint8_t *const bytes = octo_kv_reply_string(run->out, key.size);
    if (bytes == NULL)
        return false;
    if (key.size > 0)
        memcpy(bytes, key.at, key.size);
    (*returned)++;
    return true;
}

/* Adds keys from the cursor on to the reply, and advances the cursor, which is 0 after the last
 * key. Returns false if not even the keys of the first hash fit. */
static bool keys_return(struct kv_run *run, struct scan *scan, uint32_t *returned)
{
    const struct kv_view view = {.allocator = run->allocator, .store = run->store};
    struct kv_walk walk;
    const uint64_t count = octo_min_u64((uint64_t)scan->count, COUNT_MAX);
    /* with out_before: the state before the keys of the current hash */
    uint32_t returned_before = 0;
    uint32_t out_before = 0;
    uint64_t steps = 0;
    uint64_t hashes = 0;

    kv_at at = walk_begin(&walk, &view, scan->cursor);
    for (uint64_t seen = 0; at != 0; seen++, at = octo_kv_walk_next(&walk)) {
        uint8_t copy[OCTO_KV_CALL_KEY_MAX];
        const struct kv_key key = octo_kv_key_of(run->allocator, at, copy);
        if (hashes == 0 || key.hash != scan->cursor) {
            scan->cursor = key.hash;
            if (seen >= count || steps >= STEPS_MAX) {
                octo_assert(seen > 0); /* Every call advances the cursor. */
                return true;
            }
            returned_before = *returned;
            out_before = run->out->size;
            hashes++;
        }
        run->keys++;
        steps += (uint64_t)scan->pattern.size * (key.bytes.size + 1u);
        if (!key_return(run, scan, at, key.bytes, returned)) {
            *returned = returned_before;
            run->out->size = out_before;
            return hashes > 1;
        }
    }
    scan->cursor = 0;
    return true;
}

enum kv_outcome octo_kv_scan(struct kv_run *run)
{
    struct scan scan = {.count = COUNT_USUAL};
    uint8_t head_bytes[2 * HEADERS_BYTES];
    struct octo_buffer head = {.bytes = head_bytes, .capacity = sizeof head_bytes};
    uint8_t digits[20];
    uint32_t returned = 0;

    if (!cursor_read(octo_kv_argument_next(&run->calls), &scan.cursor))
        return octo_kv_refuse(run, "ERR invalid cursor");
    const enum kv_outcome outcome = options_take(run, &scan);
    if (outcome != KV_DONE)
        return outcome;
    uint8_t *const begin = run->out->bytes + run->out->size;
    run->out->size += HEADERS_BYTES; /* reserved until the headers are known */
    if (!keys_return(run, &scan, &returned))
        return KV_NO_SPACE;
    const uint32_t digits_count = octo_kv_number_write(digits, (int64_t)scan.cursor);
    octo_kv_reply_array(&head, 2);
    memcpy(octo_kv_reply_string(&head, digits_count), digits, digits_count);
    octo_kv_reply_array(&head, returned);
    octo_assert(head.size <= HEADERS_BYTES);
    const uint8_t *const keys = begin + HEADERS_BYTES;
    const uint32_t keys_bytes = (uint32_t)(run->out->bytes + run->out->size - keys);
    memmove(begin + head.size, keys, keys_bytes);
    memcpy(begin, head.bytes, head.size);
    run->out->size -= HEADERS_BYTES - head.size;
    return KV_DONE;
}
