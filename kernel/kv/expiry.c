/* Redis's commands for key expiry. */
#include "kernel/kv/run.h"

/* Now, in ms since 1970, rounded up. */
static uint64_t now_up(const struct kv_run *run)
{
    return run->time / OCTO_MS + (run->time % OCTO_MS != 0);
}

enum kv_outcome octo_kv_lifetime_end(struct kv_run *run, const struct kv_lifetime *lifetime,
                                     bool positive, uint64_t *when)
{
    const int64_t unit = lifetime->seconds ? 1000 : 1;
    /* A key lives for at least the requested time, so that it can serve as a lock. A time of zero
     * or less is not rounded up. */
    const uint64_t now = lifetime->number > 0 ? now_up(run) : run->time / OCTO_MS;
    const uint64_t base = lifetime->absolute ? 0 : now;

    if ((positive && lifetime->number <= 0) || lifetime->number > INT64_MAX / unit ||
        lifetime->number < INT64_MIN / unit || lifetime->number * unit > INT64_MAX - (int64_t)base)
        return octo_kv_refuse_name(run, "ERR invalid expire time in '%' command");
    if (run->time == 0)
        return octo_kv_refuse(run, "ERR keys cannot expire here: the server has no clock");
    const int64_t end = lifetime->number * unit + (int64_t)base;
    *when = end > 0 ? (uint64_t)end : 0;
    return KV_DONE;
}

/* ---- EXPIRE ---------------------------------------------------------------------------------- */

#define ONLY_IF_NONE    1u /* NX */
#define ONLY_IF_ANY     2u /* XX */
#define ONLY_IF_LATER   4u /* GT */
#define ONLY_IF_EARLIER 8u /* LT */

static enum kv_outcome flags_take(struct kv_run *run, uint32_t *flags)
{
    static const char *const words[] = {"nx", "xx", "gt", "lt"};

    while (run->calls.arguments > 0) {
        const struct octo_kv_argument option = octo_kv_argument_next(&run->calls);
        uint32_t i = 0;
        while (i < 4 && !octo_kv_word_is(option, words[i]))
            i++;
        if (i == 4)
            return octo_kv_refuse_with(run, "ERR Unsupported option %", option);
        *flags |= 1u << i;
    }
    if ((*flags & ONLY_IF_NONE) != 0 && *flags != ONLY_IF_NONE)
        return octo_kv_refuse(
            run, "ERR NX and XX, GT or LT options at the same time are not compatible");
    if ((*flags & ONLY_IF_LATER) != 0 && (*flags & ONLY_IF_EARLIER) != 0)
        return octo_kv_refuse(run, "ERR GT and LT options at the same time are not compatible");
    return KV_DONE;
}

/* Returns true if the flags let `when` replace `present`. A `present` of 0 means no expiry. */
static bool flags_allow(uint32_t flags, uint64_t present, uint64_t when)
{
    if ((flags & ONLY_IF_NONE) != 0 && present != 0)
        return false;
    if ((flags & ONLY_IF_ANY) != 0 && present == 0)
        return false;
    if ((flags & ONLY_IF_LATER) != 0 && (present == 0 || when <= present))
        return false;
    return (flags & ONLY_IF_EARLIER) == 0 || present == 0 || when < present;
}

enum kv_outcome octo_kv_expiry_set(struct kv_run *run, const struct kv_key *key, kv_at at,
                                   uint64_t when)
{
    if (when > run->store->now)
        return octo_kv_run_write(run, key, octo_kv_value_size(run->allocator, at),
                                 (struct octo_kv_argument){NULL, 0}, when);
    octo_kv_store_remove(run->allocator, run->store, key);
    return KV_DONE;
}

enum kv_outcome octo_kv_expire(struct kv_run *run)
{
    const uint32_t call = run->info->call;
    struct kv_lifetime lifetime = {
        .seconds = call == OCTO_KV_CALL_EXPIRE || call == OCTO_KV_CALL_EXPIREAT,
        .absolute = call == OCTO_KV_CALL_EXPIREAT || call == OCTO_KV_CALL_PEXPIREAT,
    };
    const struct kv_key key = octo_kv_run_key(run);
    const struct octo_kv_argument number = octo_kv_argument_next(&run->calls);
    uint32_t flags = 0;
    uint64_t when = 0;

    enum kv_outcome outcome = flags_take(run, &flags);
    if (outcome != KV_DONE)
        return outcome;
    if (!octo_kv_number_read(number.bytes, number.size, &lifetime.number))
        return octo_kv_refuse(run, KV_NOT_A_NUMBER);
    outcome = octo_kv_lifetime_end(run, &lifetime, false, &when);
    if (outcome != KV_DONE)
        return outcome;
    const kv_at at = octo_kv_run_find(run, &key);
    if (at == 0)
        return octo_kv_answer_integer(run, 0);
    const struct kv_entry *entry = octo_kv_entry_at(run->allocator, at);
    if (!flags_allow(flags, octo_kv_when(run->allocator, entry), when))
        return octo_kv_answer_integer(run, 0);
    outcome = octo_kv_expiry_set(run, &key, at, when);
    return outcome == KV_DONE ? octo_kv_answer_integer(run, 1) : outcome;
}

enum kv_outcome octo_kv_persist(struct kv_run *run)
{
    const struct kv_key key = octo_kv_run_key(run);
    const kv_at at = octo_kv_run_find(run, &key);
    if (at == 0 || !octo_kv_entry_at(run->allocator, at)->node.expires)
        return octo_kv_answer_integer(run, 0);
    if (!octo_kv_store_write(run->allocator, run->store, &key,
                             octo_kv_value_size(run->allocator, at), (struct kv_bytes){NULL, 0}, 0))
        return KV_NO_MEMORY; /* no memory for the undo copy */
    return octo_kv_answer_integer(run, 1);
}

/* ---- TTL ------------------------------------------------------------------------------------- */

enum kv_outcome octo_kv_ttl(struct kv_run *run)
{
    const struct kv_key key = octo_kv_run_key(run);
    const kv_at at = octo_kv_run_find(run, &key);
    if (at == 0)
        return octo_kv_answer_integer(run, -2);
    const uint64_t when = octo_kv_when(run->allocator, octo_kv_entry_at(run->allocator, at));
    if (when == 0)
        return octo_kv_answer_integer(run, -1);
    const uint32_t call = run->info->call;
    const bool absolute = call == OCTO_KV_CALL_EXPIRETIME || call == OCTO_KV_CALL_PEXPIRETIME;
    const bool seconds = call == OCTO_KV_CALL_TTL || call == OCTO_KV_CALL_EXPIRETIME;
    const uint64_t from = absolute ? 0 : octo_max_u64(now_up(run), run->store->now);
    const uint64_t left = when > from ? when - from : 0;
    return octo_kv_answer_integer(run, (int64_t)(seconds ? (left + 500) / 1000 : left));
}
