/* INCR, DECR, INCRBY, DECRBY. */
#include "kernel/kv/run.h"

/* Reads the number that an entry holds; 0 if there is no entry. */
static bool number_of(const struct kv_run *run, kv_at at, int64_t *number)
{
    uint8_t text[20];
    *number = 0;
    if (at == 0)
        return true;
    const uint32_t size = octo_kv_value_size(run->allocator, at);
    if (size > sizeof text)
        return false;
    octo_kv_value_read(run->allocator, at, 0, text, size);
    return octo_kv_number_read(text, size, number);
}

enum kv_outcome octo_kv_increase(struct kv_run *run)
{
    const struct kv_key key = octo_kv_run_key(run);
    const bool down =
        run->info->call == OCTO_KV_CALL_DECR || run->info->call == OCTO_KV_CALL_DECRBY;
    int64_t by = 1;
    int64_t number;

    if (run->calls.arguments > 0 && !octo_kv_run_number(run, &by))
        return octo_kv_refuse(run, KV_NOT_A_NUMBER);
    if (down && by == INT64_MIN)
        return octo_kv_refuse(run, "ERR decrement would overflow");
    by = down ? -by : by;
    const kv_at at = octo_kv_run_find(run, &key);
    if (!number_of(run, at, &number))
        return octo_kv_refuse(run, KV_NOT_A_NUMBER);
    if (by > 0 ? number > INT64_MAX - by : number < INT64_MIN - by)
        return octo_kv_refuse(run, "ERR increment or decrement would overflow");
    uint8_t text[20];
    const struct octo_kv_argument value = {text, octo_kv_number_write(text, number + by)};
    const uint64_t when =
        at == 0 ? 0 : octo_kv_when(run->allocator, octo_kv_entry_at(run->allocator, at));
    const enum kv_outcome outcome = octo_kv_run_write(run, &key, 0, value, when);
    return outcome == KV_DONE ? octo_kv_answer_integer(run, number + by) : outcome;
}
