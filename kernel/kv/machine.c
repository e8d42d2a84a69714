/* The built-in key-value machine and its own commands. Redis's commands are in kernel/kv/run.c. */
#include "kernel/kv/frozen.h"
#include "kernel/kv/run.h"
#include "kernel/kv/sample.h"
#include "kernel/kv/state.h"

static enum octo_err kv_init(struct octo_machine_context *context)
{
    struct kv *kv = octo_alloc(context->allocator, sizeof *kv);
    if (kv == NULL)
        return OCTO_ERR_FULL;
    memset(kv, 0, sizeof *kv);
    octo_kv_store_init(&kv->store, context->allocator);
    context->state = kv;
    return OCTO_ERR_OK;
}

/* ---- Commands -------------------------------------------------------------------------------- */

static enum octo_kv_status kv_get(const struct octo_machine_context *context,
                                  const struct kv_key *key, struct octo_buffer *result)
{
    const struct kv *kv = context->state;
    const kv_at at = octo_kv_store_find(context->allocator, &kv->store, key);
    if (at == 0)
        return OCTO_KV_MISSING;
    const uint32_t size = octo_kv_value_size(context->allocator, at);
    if (size > result->capacity - 1)
        return OCTO_KV_TOO_LARGE;
    octo_kv_value_read(context->allocator, at, 0, result->bytes + 1, size);
    result->size = 1 + size;
    return OCTO_KV_OK;
}

/* A new value does not expire, even if the old one did. */
static enum octo_kv_status kv_set(struct octo_machine_context *context, const struct kv_key *key,
                                  struct kv_bytes value)
{
    struct kv *kv = context->state;
    if (!octo_kv_store_write(context->allocator, &kv->store, key, 0, value, 0))
        return OCTO_KV_TOO_LARGE;
    return OCTO_KV_OK;
}

static enum octo_kv_status kv_del(struct octo_machine_context *context, const struct kv_key *key)
{
    struct kv *kv = context->state;
    if (octo_kv_store_find(context->allocator, &kv->store, key) == 0)
        return OCTO_KV_MISSING;
    octo_kv_store_remove(context->allocator, &kv->store, key);
    return OCTO_KV_OK;
}

static enum octo_kv_status kv_cas(struct octo_machine_context *context, const struct kv_key *key,
                                  struct kv_bytes value, struct kv_bytes expected)
{
    struct kv *kv = context->state;
    const kv_at at = octo_kv_store_find(context->allocator, &kv->store, key);
    if (at == 0)
        return OCTO_KV_MISSING;
    if (!octo_kv_value_equals(context->allocator, at, expected))
        return OCTO_KV_DIFFERENT;
    return kv_set(context, key, value);
}

static enum octo_kv_status kv_append(struct octo_machine_context *context, const struct kv_key *key,
                                     struct kv_bytes value)
{
    struct kv *kv = context->state;
    const kv_at at = octo_kv_store_find(context->allocator, &kv->store, key);
    if (at == 0)
        return kv_set(context, key, value);
    const uint32_t size = octo_kv_value_size(context->allocator, at);
    const uint64_t when =
        octo_kv_when(context->allocator, octo_kv_entry_at(context->allocator, at));
    if (size > OCTO_KV_VALUE_MAX || value.size > OCTO_KV_VALUE_MAX - size)
        return OCTO_KV_TOO_LARGE;
    if (!octo_kv_store_write(context->allocator, &kv->store, key, size, value, when))
        return OCTO_KV_TOO_LARGE;
    return OCTO_KV_OK;
}

static enum octo_kv_status kv_execute(struct octo_machine_context *context,
                                      const struct octo_kv_command *command,
                                      struct octo_buffer *result)
{
    const struct kv_key key = octo_kv_key(command->key, command->key_size);
    const struct kv_bytes value = {command->value, command->value_size};
    const struct kv_bytes expected = {command->expected, command->expected_size};

    switch (command->op) {
    case OCTO_KV_SET:
        return kv_set(context, &key, value);
    case OCTO_KV_GET:
        return kv_get(context, &key, result);
    case OCTO_KV_DEL:
        return kv_del(context, &key);
    case OCTO_KV_CAS:
        return kv_cas(context, &key, value, expected);
    case OCTO_KV_APPEND:
        return kv_append(context, &key, value);
    }
    return OCTO_KV_MALFORMED;
}

/* Brings memory and time up to date. Every apply begins with this. */
static void kv_follow(struct octo_machine_context *context)
{
    struct kv *kv = context->state;
    octo_kv_pool_follow(&kv->store.pool, context->allocator);
    kv->store.now = octo_max_u64(kv->store.now, context->time / OCTO_MS);
    const uint32_t count = kv->store.count;
    octo_kv_store_sweep(context->allocator, &kv->store);
    context->keys += count - kv->store.count;
}

/* The host may provide no space even for a status. The command still takes effect. */
static void kv_apply(struct octo_machine_context *context, const uint8_t *command, uint32_t size,
                     struct octo_buffer *result)
{
    uint8_t status_only;
    struct octo_buffer spare = {.bytes = &status_only, .capacity = 1};
    struct octo_buffer *out = result->capacity > 0 ? result : &spare;
    struct octo_kv_command read;

    result->size = 0;
    out->size = 1;
    out->bytes[0] = OCTO_KV_MALFORMED;
    kv_follow(context);
    if (size > 0 && command[0] == OCTO_KV_CALLS)
        context->keys += octo_kv_run(context, command, size, true, out);
    else if (octo_kv_decode(command, size, &read) == OCTO_ERR_OK)
        out->bytes[0] = (uint8_t)kv_execute(context, &read, out);
    octo_kv_due(context);
}

static void kv_query(const struct octo_machine_context *context, const uint8_t *command,
                     uint32_t size, struct octo_buffer *result)
{
    struct octo_kv_command read;

    result->size = 0;
    if (result->capacity == 0)
        return;
    result->size = 1;
    result->bytes[0] = OCTO_KV_MALFORMED;
    if (size > 0 && command[0] == OCTO_KV_CALLS) {
        (void)octo_kv_run(context, command, size, false, result);
    } else if (octo_kv_decode(command, size, &read) == OCTO_ERR_OK && read.op == OCTO_KV_GET) {
        const struct kv_key key = octo_kv_key(read.key, read.key_size);
        result->bytes[0] = (uint8_t)kv_get(context, &key, result);
    }
}

static bool kv_reads(const uint8_t *command, uint32_t size)
{
    struct octo_kv_command read;

    if (size > 0 && command[0] == OCTO_KV_CALLS)
        return octo_kv_calls_only(command, size, OCTO_KV_READ);
    return octo_kv_decode(command, size, &read) == OCTO_ERR_OK && read.op == OCTO_KV_GET;
}

static void kv_usage(const struct octo_machine_context *context, uint64_t *things, uint64_t *bytes)
{
    const struct kv *kv = context->state;

    *things = octo_kv_store_count(context->allocator, &kv->store);
    *bytes = (uint64_t)kv->store.pool.used * KV_CELL_BYTES;
}

uint32_t octo_kv_expiring(const struct octo_machine_context *context)
{
    const struct kv_store *store = &((const struct kv *)context->state)->store;
    const uint32_t expired = store->count - octo_kv_store_count(context->allocator, store);

    return octo_kv_total(context->allocator, store->alarms) - expired;
}

const struct octo_machine octo_machine_kv = {
    .name = "kv",
    .version = 2, /* Version 2 adds the calls from TYPE on, and watches. */
    .init = kv_init,
    .apply = kv_apply,
    .query = kv_query,
    .snapshot = octo_kv_snapshot,
    .restore = octo_kv_restore,
    .compact = NULL, /* cells have one size, so there is no fragmentation */
    .digest = octo_kv_digest,
    .sample = octo_kv_sample,
    .reads = kv_reads,
    .usage = kv_usage,
    .version_oldest = 1,
    .freeze = octo_kv_freeze,
    .thaw = octo_kv_thaw,
};

bool octo_machine_freezes(const struct octo_machine *machine)
{
    return machine->freeze == octo_kv_freeze ? machine->snapshot == octo_kv_snapshot
                                             : machine->freeze != NULL;
}
