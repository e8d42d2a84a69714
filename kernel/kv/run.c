#include "kernel/kv/run.h"

#define OOM        "OOM command not allowed when used memory > 'maxmemory'."
#define TOO_LONG_1 "ERR the reply is longer than a result may be here" /* in version 1 */
#define TOO_LONG   "ERR the reply is longer than the setting reply-bytes-max allows"
#define ABORTED    "EXECABORT Transaction discarded because of: "

static_assert(OCTO_KV_RESULT_MIN >= OCTO_KV_REPLIES_AT + KV_REPLY_SHORT, "one reply always fits");

/* ---- For calls ------------------------------------------------------------------------------- */

enum kv_outcome octo_kv_refuse_with(struct kv_run *run, const char *text,
                                    struct octo_kv_argument detail)
{
    run->out->size = run->reply_at;
    octo_kv_reply_error(run->out, text, detail.bytes, detail.size);
    return KV_REFUSED;
}

enum kv_outcome octo_kv_refuse(struct kv_run *run, const char *text)
{
    return octo_kv_refuse_with(run, text, (struct octo_kv_argument){NULL, 0});
}

enum kv_outcome octo_kv_refuse_name(struct kv_run *run, const char *text)
{
    const char *const name = run->info->name;
    uint32_t size = 0;
    while (name[size] != '\0')
        size++;
    return octo_kv_refuse_with(run, text, (struct octo_kv_argument){(const uint8_t *)name, size});
}

struct kv_key octo_kv_run_key(struct kv_run *run)
{
    const struct octo_kv_argument argument = octo_kv_argument_next(&run->calls);
    run->keys++;
    return octo_kv_key(argument.bytes, argument.size);
}

bool octo_kv_run_number(struct kv_run *run, int64_t *value)
{
    const struct octo_kv_argument argument = octo_kv_argument_next(&run->calls);
    return octo_kv_number_read(argument.bytes, argument.size, value);
}

bool octo_kv_word_is(struct octo_kv_argument argument, const char *word)
{
    for (uint32_t i = 0; i < argument.size; i++) {
        const uint8_t byte = argument.bytes[i];
        const bool upper = byte >= 'A' && byte <= 'Z';
        if (word[i] == '\0' || (uint8_t)word[i] != (upper ? byte + ('a' - 'A') : byte))
            return false;
    }
    return word[argument.size] == '\0';
}

kv_at octo_kv_run_find(const struct kv_run *run, const struct kv_key *key)
{
    return octo_kv_store_find(run->allocator, run->store, key);
}

enum kv_outcome octo_kv_run_write(struct kv_run *run, const struct kv_key *key, uint32_t keep,
                                  struct octo_kv_argument value, uint64_t when)
{
    if (key->bytes.size > OCTO_KV_CALL_KEY_MAX)
        return octo_kv_refuse(run, KV_KEY_TOO_LONG);
    if (value.size > OCTO_KV_CALL_VALUE_MAX - keep)
        return octo_kv_refuse(run, KV_VALUE_TOO_LONG);
    return octo_kv_store_write(run->allocator, run->store, key, keep,
                               (struct kv_bytes){value.bytes, value.size}, when)
               ? KV_DONE
               : KV_NO_MEMORY;
}

enum kv_outcome octo_kv_answer_integer(struct kv_run *run, int64_t value)
{
    octo_kv_reply_integer(run->out, value);
    return KV_DONE;
}

enum kv_outcome octo_kv_answer_ok(struct kv_run *run)
{
    octo_kv_reply_ok(run->out);
    return KV_DONE;
}

enum kv_outcome octo_kv_answer_value(struct kv_run *run, kv_at at)
{
    if (at == 0) {
        if (run->out->capacity - run->out->size < KV_REPLY_SHORT)
            return KV_NO_SPACE;
        octo_kv_reply_null(run->out);
        return KV_DONE;
    }
    const uint32_t size = octo_kv_value_size(run->allocator, at);
    uint8_t *const bytes = octo_kv_reply_string(run->out, size);
    if (bytes == NULL)
        return KV_NO_SPACE;
    octo_kv_value_read(run->allocator, at, 0, bytes, size);
    return KV_DONE;
}

/* ---- One call -------------------------------------------------------------------------------- */

static enum kv_outcome call_dispatch(struct kv_run *run)
{
    switch ((enum octo_kv_call)run->info->call) {
    case OCTO_KV_CALL_GET:
        return octo_kv_get(run);
    case OCTO_KV_CALL_SET:
        return octo_kv_set(run);
    case OCTO_KV_CALL_SETNX:
        return octo_kv_setnx(run);
    case OCTO_KV_CALL_GETSET:
        return octo_kv_getset(run);
    case OCTO_KV_CALL_GETDEL:
        return octo_kv_getdel(run);
    case OCTO_KV_CALL_MGET:
        return octo_kv_mget(run);
    case OCTO_KV_CALL_MSET:
    case OCTO_KV_CALL_MSETNX:
        return octo_kv_mset(run);
    case OCTO_KV_CALL_DEL:
    case OCTO_KV_CALL_UNLINK:
        return octo_kv_del(run);
    case OCTO_KV_CALL_EXISTS:
        return octo_kv_exists(run);
    case OCTO_KV_CALL_STRLEN:
        return octo_kv_strlen(run);
    case OCTO_KV_CALL_APPEND:
        return octo_kv_append(run);
    case OCTO_KV_CALL_INCR:
    case OCTO_KV_CALL_DECR:
    case OCTO_KV_CALL_INCRBY:
    case OCTO_KV_CALL_DECRBY:
        return octo_kv_increase(run);
    case OCTO_KV_CALL_DBSIZE:
        return octo_kv_dbsize(run);
    case OCTO_KV_CALL_SCAN:
        return octo_kv_scan(run);
    case OCTO_KV_CALL_EXPIRE:
    case OCTO_KV_CALL_PEXPIRE:
    case OCTO_KV_CALL_EXPIREAT:
    case OCTO_KV_CALL_PEXPIREAT:
        return octo_kv_expire(run);
    case OCTO_KV_CALL_TTL:
    case OCTO_KV_CALL_PTTL:
    case OCTO_KV_CALL_EXPIRETIME:
    case OCTO_KV_CALL_PEXPIRETIME:
        return octo_kv_ttl(run);
    case OCTO_KV_CALL_PERSIST:
        return octo_kv_persist(run);
    case OCTO_KV_CALL_SETEX:
    case OCTO_KV_CALL_PSETEX:
        return octo_kv_setex(run);
    case OCTO_KV_CALL_DELIFEQ:
        return octo_kv_delifeq(run);
    case OCTO_KV_CALL_TYPE:
        return octo_kv_type(run);
    case OCTO_KV_CALL_GETEX:
        return octo_kv_getex(run);
    case OCTO_KV_CALL_DELEX:
        return octo_kv_delex(run);
    case OCTO_KV_CALL_FLUSHDB:
        return octo_kv_flushdb(run);
    case OCTO_KV_CALL_WATCH:
        return octo_kv_watch(run);
    }
    octo_assert(run->info == NULL); /* the table has no other calls */
    return KV_REFUSED;
}

/* Runs one call. If it runs out of space or memory, its partial reply is discarded. */
static enum kv_outcome call_run(struct kv_run *run)
{
    run->reply_at = run->out->size;
    if (run->out->capacity - run->out->size < KV_REPLY_SHORT)
        return KV_NO_SPACE;
    if (!octo_kv_call_arity_ok(run->info, run->calls.arguments))
        return octo_kv_refuse_name(run, "ERR wrong number of arguments for '%' command");
    const enum kv_outcome outcome = call_dispatch(run);
    if (outcome == KV_NO_SPACE || outcome == KV_NO_MEMORY)
        run->out->size = run->reply_at;
    return outcome;
}

/* ---- All of them ----------------------------------------------------------------------------- */

/* Runs the calls in order until a reply does not fit. Returns how many were run. */
static uint32_t calls_run(struct kv_run *run)
{
    uint32_t done = 0;

    for (run->info = octo_kv_calls_next(&run->calls); run->info != NULL;
         run->info = octo_kv_calls_next(&run->calls)) {
        const enum kv_outcome outcome = call_run(run);
        if (outcome == KV_NO_MEMORY)
            octo_kv_refuse(run, OOM);
        if (outcome == KV_NO_SPACE && done > 0)
            break;
        if (outcome == KV_NO_SPACE) /* it would not fit even as the only reply */
            octo_kv_refuse(run, run->version < 2 ? TOO_LONG_1 : TOO_LONG);
        done++;
    }
    return done;
}

/* Calls octo_kv_store_settle for every key that the calls may have written. */
static void keys_settle(struct kv_run *run, struct octo_kv_calls calls, bool undo)
{
    for (const struct octo_kv_call_info *info = octo_kv_calls_next(&calls); info != NULL;
         info = octo_kv_calls_next(&calls)) {
        if ((info->flags & OCTO_KV_READ) != 0 || info->first_key == 0)
            continue;
        const uint32_t step = info->key_step > 1 ? 2 : 1; /* the first argument is a key */
        uint32_t left = info->last_key < 0 ? calls.arguments : 1;
        for (; left > 0 && calls.arguments > 0; left--) {
            const struct octo_kv_argument argument = octo_kv_argument_next(&calls);
            const struct kv_key key = octo_kv_key(argument.bytes, argument.size);
            octo_kv_store_settle(run->allocator, run->store, &key, undo);
            if (step == 2 && calls.arguments > 0)
                octo_kv_argument_next(&calls);
        }
    }
}

/* Runs all calls, or undoes them all and replies with one error. */
static uint32_t calls_run_all(struct kv_run *run, bool writes)
{
    const struct octo_kv_calls all = run->calls;
    const uint32_t begin = run->out->size;
    enum kv_outcome outcome = KV_DONE;
    uint32_t done = 0;

    if (writes)
        octo_kv_store_save(run->store);
    for (run->info = octo_kv_calls_next(&run->calls);
         run->info != NULL && (outcome == KV_DONE || outcome == KV_REFUSED);
         run->info = octo_kv_calls_next(&run->calls)) {
        outcome = call_run(run);
        done++;
    }
    const bool undo = outcome != KV_DONE && outcome != KV_REFUSED;
    if (writes) {
        octo_kv_flush_settle(run, undo);
        keys_settle(run, all, undo);
        octo_kv_store_saved(run->allocator, run->store, undo);
    }
    if (!undo)
        return done;
    run->reply_at = begin;
    run->out->size = begin;
    if (outcome == KV_CHANGED)
        octo_kv_reply_null(run->out);
    else if (outcome == KV_NO_MEMORY)
        octo_kv_refuse(run, ABORTED OOM);
    else
        octo_kv_refuse(run, run->version < 2 ? ABORTED TOO_LONG_1 : ABORTED TOO_LONG);
    return 0;
}

/* Version 1 does not know the later calls, and treats a command that has one as malformed. */
static bool calls_known(struct octo_kv_calls calls, uint32_t version)
{
    while (version < 2 && calls.calls > 0) {
        if (octo_kv_call_version(octo_kv_calls_next(&calls)->call) > 1)
            return false;
    }
    return true;
}

static bool calls_read(struct octo_kv_calls calls)
{
    for (const struct octo_kv_call_info *info = octo_kv_calls_next(&calls); info != NULL;
         info = octo_kv_calls_next(&calls)) {
        if ((info->flags & OCTO_KV_READ) == 0)
            return false;
    }
    return true;
}

uint32_t octo_kv_run(const struct octo_machine_context *context, const uint8_t *command,
                     uint32_t size, bool writes, struct octo_buffer *result)
{
    struct kv *kv = context->state;
    struct kv_run run = {
        .allocator = context->allocator,
        .store = &kv->store,
        .time = context->time,
        .out = result,
        .version = context->version,
    };

    result->size = 1;
    result->bytes[0] = OCTO_KV_MALFORMED;
    if (octo_kv_calls_open(command, size, &run.calls) != OCTO_ERR_OK ||
        !calls_known(run.calls, run.version))
        return 0;
    const bool all = (run.calls.flags & OCTO_KV_CALLS_ALL) != 0;
    const bool reads_only = (all || !writes) && calls_read(run.calls);
    if (!writes && !reads_only)
        return 0;
    result->bytes[0] = OCTO_KV_TOO_LARGE;
    if (result->capacity < OCTO_KV_RESULT_MIN)
        return 0;
    result->size = OCTO_KV_REPLIES_AT;
    const uint32_t done = all ? calls_run_all(&run, !reads_only) : calls_run(&run);
    result->bytes[0] = OCTO_KV_OK;
    octo_put_u16(result->bytes + 1, (uint16_t)done);
    return run.keys;
}
