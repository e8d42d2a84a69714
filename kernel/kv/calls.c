/* The table of Redis's commands, and the codec of commands and results that hold them. */
#include "kernel/kv_calls.h"

#define AT_FLAGS 1u
#define AT_CALLS 2u

#define CALL_HEADER_BYTES 5u /* call u8, arguments u32 */
#define SIZE_BYTES        4u /* before every argument */

static const struct octo_kv_call_info TABLE[] = {
#define CALL_INFO(symbol, number, name, arity, flags, first, last, step) \
    {(name), (number), (flags), (arity), (first), (last), (step)},
    OCTO_KV_CALL_TABLE(CALL_INFO)
#undef CALL_INFO
};
#define TABLE_COUNT ((uint32_t)(sizeof TABLE / sizeof TABLE[0]))

const struct octo_kv_call_info *octo_kv_call_at(uint32_t position)
{
    return position < TABLE_COUNT ? &TABLE[position] : NULL;
}

/* `name` comes from the table, so it is in lower case and ends with a NUL. */
static bool name_is(const char *name, const uint8_t *typed, uint32_t size)
{
    for (uint32_t i = 0; i < size; i++) {
        const uint8_t upper = typed[i] >= 'A' && typed[i] <= 'Z';
        if (name[i] == '\0' || (uint8_t)name[i] != (upper ? typed[i] + ('a' - 'A') : typed[i]))
            return false;
    }
    return name[size] == '\0';
}

const struct octo_kv_call_info *octo_kv_call_named(const uint8_t *name, uint32_t size)
{
    for (uint32_t i = 0; i < TABLE_COUNT; i++) {
        if (name_is(TABLE[i].name, name, size))
            return &TABLE[i];
    }
    return NULL;
}

const struct octo_kv_call_info *octo_kv_call_of(uint32_t call)
{
    /* the fast path for the table's current order */
    if (call - 1 < TABLE_COUNT && TABLE[call - 1].call == call)
        return &TABLE[call - 1];
    for (uint32_t i = 0; i < TABLE_COUNT; i++) {
        if (TABLE[i].call == call)
            return &TABLE[i];
    }
    return NULL;
}

bool octo_kv_call_arity_ok(const struct octo_kv_call_info *info, uint32_t arguments)
{
    const int64_t words = (int64_t)arguments + 1;
    return info->arity >= 0 ? words == info->arity : words >= -info->arity;
}

/* ---- Writing --------------------------------------------------------------------------------- */

uint64_t octo_kv_call_bytes(uint64_t count, uint64_t bytes)
{
    return CALL_HEADER_BYTES + count * SIZE_BYTES + bytes;
}

enum octo_err octo_kv_calls_begin(struct octo_buffer *out, uint32_t flags)
{
    if ((flags & ~OCTO_KV_CALLS_ALL) != 0)
        return OCTO_ERR_RANGE;
    if (out->capacity < OCTO_KV_CALLS_HEADER_BYTES)
        return OCTO_ERR_FULL;
    out->bytes[0] = OCTO_KV_CALLS;
    out->bytes[AT_FLAGS] = (uint8_t)flags;
    octo_put_u16(out->bytes + AT_CALLS, 0);
    out->size = OCTO_KV_CALLS_HEADER_BYTES;
    return OCTO_ERR_OK;
}

enum octo_err octo_kv_calls_add(struct octo_buffer *out, enum octo_kv_call call,
                                const struct octo_kv_argument *arguments, uint32_t count)
{
    octo_assert(out->size >= OCTO_KV_CALLS_HEADER_BYTES);
    const uint32_t calls = octo_get_u16(out->bytes + AT_CALLS);
    uint64_t bytes = 0;

    if (octo_kv_call_of(call) == NULL || calls == OCTO_KV_CALLS_MAX ||
        count > OCTO_KV_ARGUMENTS_MAX)
        return OCTO_ERR_RANGE;
    for (uint32_t i = 0; i < count; i++)
        bytes += arguments[i].size;
    if (octo_kv_call_bytes(count, bytes) > out->capacity - out->size)
        return OCTO_ERR_FULL;
    uint8_t *at = out->bytes + out->size;
    at[0] = (uint8_t)call;
    octo_put_u32(at + 1, count);
    at += CALL_HEADER_BYTES;
    for (uint32_t i = 0; i < count; i++) {
        octo_put_u32(at, arguments[i].size);
        at += SIZE_BYTES;
        if (arguments[i].size > 0)
            memcpy(at, arguments[i].bytes, arguments[i].size);
        at += arguments[i].size;
    }
    out->size = (uint32_t)(at - out->bytes);
    octo_put_u16(out->bytes + AT_CALLS, (uint16_t)(calls + 1));
    return OCTO_ERR_OK;
}

/* ---- Reading --------------------------------------------------------------------------------- */

/* Skips one call at *at. Returns false if it is invalid or extends beyond `end`. */
static bool call_skip(const uint8_t **at, const uint8_t *end)
{
    const uint8_t *next = *at;

    if (end - next < (ptrdiff_t)CALL_HEADER_BYTES || octo_kv_call_of(next[0]) == NULL)
        return false;
    const uint32_t count = octo_get_u32(next + 1);
    if (count > OCTO_KV_ARGUMENTS_MAX)
        return false;
    next += CALL_HEADER_BYTES;
    for (uint32_t i = 0; i < count; i++) {
        if (end - next < (ptrdiff_t)SIZE_BYTES)
            return false;
        const uint32_t size = octo_get_u32(next);
        next += SIZE_BYTES;
        if (end - next < (ptrdiff_t)size)
            return false;
        next += size;
    }
    *at = next;
    return true;
}

enum octo_err octo_kv_calls_open(const uint8_t *bytes, uint32_t size, struct octo_kv_calls *calls)
{
    if (size < OCTO_KV_CALLS_HEADER_BYTES || bytes[0] != OCTO_KV_CALLS)
        return OCTO_ERR_MALFORMED;
    const uint32_t count = octo_get_u16(bytes + AT_CALLS);
    if ((bytes[AT_FLAGS] & ~OCTO_KV_CALLS_ALL) != 0 || count == 0)
        return OCTO_ERR_MALFORMED;
    const uint8_t *at = bytes + OCTO_KV_CALLS_HEADER_BYTES;
    for (uint32_t i = 0; i < count; i++) {
        if (!call_skip(&at, bytes + size))
            return OCTO_ERR_MALFORMED;
    }
    if (at != bytes + size)
        return OCTO_ERR_MALFORMED;
    *calls = (struct octo_kv_calls){
        .at = bytes + OCTO_KV_CALLS_HEADER_BYTES, .flags = bytes[AT_FLAGS], .calls = count};
    return OCTO_ERR_OK;
}

struct octo_kv_argument octo_kv_argument_next(struct octo_kv_calls *calls)
{
    octo_assert(calls->arguments > 0);
    const struct octo_kv_argument argument = {calls->at + SIZE_BYTES, octo_get_u32(calls->at)};
    calls->at = argument.bytes + argument.size;
    calls->arguments--;
    return argument;
}

const struct octo_kv_call_info *octo_kv_calls_next(struct octo_kv_calls *calls)
{
    while (calls->arguments > 0)
        octo_kv_argument_next(calls);
    if (calls->calls == 0)
        return NULL;
    const struct octo_kv_call_info *info = octo_kv_call_of(calls->at[0]);
    calls->arguments = octo_get_u32(calls->at + 1);
    calls->at += CALL_HEADER_BYTES;
    calls->calls--;
    return info;
}

bool octo_kv_calls_only(const uint8_t *bytes, uint32_t size, uint32_t flags)
{
    struct octo_kv_calls calls;

    if (octo_kv_calls_open(bytes, size, &calls) != OCTO_ERR_OK)
        return false;
    for (const struct octo_kv_call_info *info = octo_kv_calls_next(&calls); info != NULL;
         info = octo_kv_calls_next(&calls)) {
        if ((info->flags & flags) == 0)
            return false;
    }
    return true;
}

enum octo_err octo_kv_replies_read(const uint8_t *result, uint32_t size,
                                   struct octo_kv_replies *replies)
{
    if (size == 0)
        return OCTO_ERR_MALFORMED;
    *replies = (struct octo_kv_replies){.status = (enum octo_kv_status)result[0]};
    if (size == 1 && (result[0] == OCTO_KV_MALFORMED || result[0] == OCTO_KV_TOO_LARGE))
        return OCTO_ERR_OK;
    if (size <= OCTO_KV_REPLIES_AT || result[0] != OCTO_KV_OK)
        return OCTO_ERR_MALFORMED;
    replies->done = octo_get_u16(result + 1);
    replies->bytes = result + OCTO_KV_REPLIES_AT;
    replies->size = size - OCTO_KV_REPLIES_AT;
    return OCTO_ERR_OK;
}
