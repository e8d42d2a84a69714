/* Redis's commands for strings, except SET with its options (kernel/kv/set.c) and numbers. */
#include "kernel/kv/run.h"

enum kv_outcome octo_kv_get(struct kv_run *run)
{
    const struct kv_key key = octo_kv_run_key(run);
    return octo_kv_answer_value(run, octo_kv_run_find(run, &key));
}

enum kv_outcome octo_kv_mget(struct kv_run *run)
{
    if (!octo_kv_reply_array(run->out, run->calls.arguments))
        return KV_NO_SPACE;
    while (run->calls.arguments > 0) {
        if (octo_kv_get(run) == KV_NO_SPACE)
            return KV_NO_SPACE;
    }
    return KV_DONE;
}

enum kv_outcome octo_kv_strlen(struct kv_run *run)
{
    const struct kv_key key = octo_kv_run_key(run);
    const kv_at at = octo_kv_run_find(run, &key);
    return octo_kv_answer_integer(run, at == 0 ? 0 : octo_kv_value_size(run->allocator, at));
}

enum kv_outcome octo_kv_type(struct kv_run *run)
{
    const struct kv_key key = octo_kv_run_key(run);
    octo_kv_reply_type(run->out, octo_kv_run_find(run, &key) != 0);
    return KV_DONE;
}

/* A key that is named twice counts twice. */
enum kv_outcome octo_kv_exists(struct kv_run *run)
{
    uint32_t count = 0;
    while (run->calls.arguments > 0) {
        const struct kv_key key = octo_kv_run_key(run);
        count += octo_kv_run_find(run, &key) != 0;
    }
    return octo_kv_answer_integer(run, count);
}

enum kv_outcome octo_kv_dbsize(struct kv_run *run)
{
    return octo_kv_answer_integer(run, octo_kv_store_count(run->allocator, run->store));
}

enum kv_outcome octo_kv_setnx(struct kv_run *run)
{
    const struct kv_key key = octo_kv_run_key(run);
    if (octo_kv_run_find(run, &key) != 0)
        return octo_kv_answer_integer(run, 0);
    const enum kv_outcome outcome =
        octo_kv_run_write(run, &key, 0, octo_kv_argument_next(&run->calls), 0);
    return outcome == KV_DONE ? octo_kv_answer_integer(run, 1) : outcome;
}

enum kv_outcome octo_kv_getset(struct kv_run *run)
{
    const struct kv_key key = octo_kv_run_key(run);
    const enum kv_outcome outcome = octo_kv_answer_value(run, octo_kv_run_find(run, &key));
    if (outcome != KV_DONE)
        return outcome;
    return octo_kv_run_write(run, &key, 0, octo_kv_argument_next(&run->calls), 0);
}

enum kv_outcome octo_kv_append(struct kv_run *run)
{
    const struct kv_key key = octo_kv_run_key(run);
    const struct octo_kv_argument more = octo_kv_argument_next(&run->calls);
    const kv_at at = octo_kv_run_find(run, &key);
    const uint32_t size = at == 0 ? 0 : octo_kv_value_size(run->allocator, at);
    const uint64_t when =
        at == 0 ? 0 : octo_kv_when(run->allocator, octo_kv_entry_at(run->allocator, at));
    const enum kv_outcome outcome = octo_kv_run_write(run, &key, size, more, when);
    return outcome == KV_DONE ? octo_kv_answer_integer(run, (int64_t)size + more.size) : outcome;
}

/* ---- Several keys ---------------------------------------------------------------------------- */

/* Returns true if no key or value is too long. */
static enum kv_outcome pairs_check(struct kv_run *run, struct octo_kv_calls calls)
{
    while (calls.arguments > 0) {
        if (octo_kv_argument_next(&calls).size > OCTO_KV_CALL_KEY_MAX)
            return octo_kv_refuse(run, KV_KEY_TOO_LONG);
        if (octo_kv_argument_next(&calls).size > OCTO_KV_CALL_VALUE_MAX)
            return octo_kv_refuse(run, KV_VALUE_TOO_LONG);
    }
    return KV_DONE;
}

static enum kv_outcome pairs_write(struct kv_run *run)
{
    enum kv_outcome outcome = KV_DONE;
    while (run->calls.arguments > 0 && outcome == KV_DONE) {
        struct kv_key keys[KV_PREFETCH_KEYS];
        struct octo_kv_argument values[KV_PREFETCH_KEYS];
        uint32_t count = 0;
        for (; count < KV_PREFETCH_KEYS && run->calls.arguments > 0; count++) {
            keys[count] = octo_kv_run_key(run);
            values[count] = octo_kv_argument_next(&run->calls);
        }
        octo_kv_store_prefetch(run->allocator, run->store, keys, count);
        for (uint32_t i = 0; i < count && outcome == KV_DONE; i++)
            outcome = octo_kv_run_write(run, &keys[i], 0, values[i], 0);
    }
    return outcome;
}

/* Returns true if the pairs fit beside all that is stored, so that no write can fail. */
static bool pairs_fit(const struct kv_run *run, struct octo_kv_calls calls)
{
    uint32_t cells = 0;
    while (calls.arguments > 0) {
        const uint32_t key_size = octo_kv_argument_next(&calls).size;
        cells += octo_kv_cells_for(key_size + octo_kv_argument_next(&calls).size);
    }
    return octo_kv_pool_has(&run->store->pool, 0, cells);
}

static bool pairs_absent(struct kv_run *run, struct octo_kv_calls calls)
{
    while (calls.arguments > 0) {
        const struct octo_kv_argument argument = octo_kv_argument_next(&calls);
        const struct kv_key key = octo_kv_key(argument.bytes, argument.size);
        run->keys++;
        if (octo_kv_run_find(run, &key) != 0)
            return false;
        octo_kv_argument_next(&calls);
    }
    return true;
}

/* Writes all pairs, or none if they do not all fit. */
enum kv_outcome octo_kv_mset(struct kv_run *run)
{
    struct octo_kv_calls pairs = run->calls;
    const bool only_new = run->info->call == OCTO_KV_CALL_MSETNX;
    if (pairs.arguments % 2 != 0)
        return octo_kv_refuse_name(run, "ERR wrong number of arguments for '%' command");
    enum kv_outcome outcome = pairs_check(run, pairs);
    if (outcome != KV_DONE)
        return outcome;
    if (only_new && !pairs_absent(run, pairs))
        return octo_kv_answer_integer(run, 0);
    /* In a transaction, all calls are undone together. */
    const bool saves = !run->store->saving && !pairs_fit(run, pairs);
    if (saves)
        octo_kv_store_save(run->store);
    outcome = pairs_write(run);
    while (saves && pairs.arguments > 0) {
        const struct octo_kv_argument argument = octo_kv_argument_next(&pairs);
        const struct kv_key key = octo_kv_key(argument.bytes, argument.size);
        octo_kv_store_settle(run->allocator, run->store, &key, outcome != KV_DONE);
        octo_kv_argument_next(&pairs);
    }
    if (saves)
        octo_kv_store_saved(run->allocator, run->store, outcome != KV_DONE);
    if (outcome != KV_DONE)
        return outcome;
    return only_new ? octo_kv_answer_integer(run, 1) : octo_kv_answer_ok(run);
}

/* ---- Deleting -------------------------------------------------------------------------------- */

enum kv_outcome octo_kv_del(struct kv_run *run)
{
    uint32_t count = 0;
    while (run->calls.arguments > 0) {
        const struct kv_key key = octo_kv_run_key(run);
        if (octo_kv_run_find(run, &key) == 0)
            continue;
        octo_kv_store_remove(run->allocator, run->store, &key);
        count++;
    }
    return octo_kv_answer_integer(run, count);
}

enum kv_outcome octo_kv_getdel(struct kv_run *run)
{
    const struct kv_key key = octo_kv_run_key(run);
    const kv_at at = octo_kv_run_find(run, &key);
    const enum kv_outcome outcome = octo_kv_answer_value(run, at);
    if (outcome == KV_DONE && at != 0)
        octo_kv_store_remove(run->allocator, run->store, &key);
    return outcome;
}

/* Deletes the key if it exists, and its value equals the next argument or differs from it. */
static enum kv_outcome delete_if(struct kv_run *run, const struct kv_key *key, bool equal)
{
    const struct octo_kv_argument expected = octo_kv_argument_next(&run->calls);
    const struct kv_bytes value = {expected.bytes, expected.size};
    const kv_at at = octo_kv_run_find(run, key);
    if (at == 0 || octo_kv_value_equals(run->allocator, at, value) != equal)
        return octo_kv_answer_integer(run, 0);
    octo_kv_store_remove(run->allocator, run->store, key);
    return octo_kv_answer_integer(run, 1);
}

enum kv_outcome octo_kv_delifeq(struct kv_run *run)
{
    const struct kv_key key = octo_kv_run_key(run);
    return delete_if(run, &key, true);
}

enum kv_outcome octo_kv_delex(struct kv_run *run)
{
    if (run->calls.arguments == 1)
        return octo_kv_del(run);
    if (run->calls.arguments != 3)
        return octo_kv_refuse_name(run, "ERR wrong number of arguments for '%' command");
    const struct kv_key key = octo_kv_run_key(run);
    const struct octo_kv_argument condition = octo_kv_argument_next(&run->calls);
    if (!octo_kv_word_is(condition, "ifeq") && !octo_kv_word_is(condition, "ifne"))
        return octo_kv_refuse(run, "ERR Invalid condition. Use IFEQ or IFNE");
    return delete_if(run, &key, octo_kv_word_is(condition, "ifeq"));
}
