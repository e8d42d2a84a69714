/* The model's keys: their values, expiry times and cells, and the journal of a transaction. */
#include "oracle/kv/state.h"

#define CELL_BYTES       64u
#define FIRST_CELL_HOLDS 30u
#define OTHER_CELL_HOLDS 60u

static void *allocate(struct kv_model *model, size_t size)
{
    void *block = octo_arena_alloc(model->arena, size);

    model->exhausted = model->exhausted || block == NULL;
    return block;
}

bool oracle_kv_reserve(struct kv_model *model, struct octo_buffer *buffer, uint32_t capacity)
{
    if (capacity <= buffer->capacity)
        return true;
    capacity = (uint32_t)octo_max_u64(capacity, 2 * (uint64_t)buffer->capacity);
    uint8_t *bytes = allocate(model, capacity);
    if (bytes == NULL)
        return false;
    if (buffer->size > 0)
        memcpy(bytes, buffer->bytes, buffer->size);
    buffer->bytes = bytes;
    buffer->capacity = capacity;
    return true;
}

static void text_append(struct kv_model *model, struct octo_buffer *text, const uint8_t *bytes,
                        uint32_t size)
{
    if (size == 0 || !oracle_kv_reserve(model, text, text->size + size))
        return;
    memcpy(text->bytes + text->size, bytes, size);
    text->size += size;
}

static uint32_t bucket_of(struct octo_kv_argument name)
{
    uint32_t hash = 0;

    for (uint32_t i = 0; i < name.size; i++)
        hash = hash * 31 + name.bytes[i];
    return hash % KV_MODEL_BUCKETS;
}

struct model_key *oracle_kv_find(const struct kv_model *model, struct octo_kv_argument name)
{
    struct model_key *key = model->buckets[bucket_of(name)];

    while (key != NULL &&
           (key->name_size != name.size || memcmp(key->name, name.bytes, name.size) != 0))
        key = key->next_in_bucket;
    return key;
}

const struct model_value *oracle_kv_get(const struct kv_model *model, struct octo_kv_argument name)
{
    static const struct model_value absent = {.exists = false};
    const struct model_key *key = oracle_kv_find(model, name);

    return key != NULL ? &key->value : &absent;
}

bool oracle_kv_equals(const struct model_value *value, struct octo_kv_argument text)
{
    return value->exists && value->text.size == text.size &&
           (text.size == 0 || memcmp(value->text.bytes, text.bytes, text.size) == 0);
}

static struct model_key *key_add(struct kv_model *model, struct octo_kv_argument name)
{
    struct model_key **bucket = &model->buckets[bucket_of(name)];
    struct model_key *key = allocate(model, sizeof *key + name.size);

    if (key == NULL)
        return NULL;
    *key =
        (struct model_key){.next = model->keys, .next_in_bucket = *bucket, .name_size = name.size};
    memcpy(key->name, name.bytes, name.size);
    model->keys = *bucket = key;
    return key;
}

static uint32_t cells_of(const struct model_key *key, const struct model_value *value)
{
    const uint32_t bytes = key->name_size + value->text.size;
    const uint32_t further = (bytes + OTHER_CELL_HOLDS - 1 - FIRST_CELL_HOLDS) / OTHER_CELL_HOLDS;

    return value->exists ? 1 + further + (value->expiry_ms != 0) : 0;
}

/* Clients rarely ask for expiry times, or read a key right after a failed write. The model does. */
static void key_read_back(struct kv_model *model, struct model_key *key)
{
    if (key->unseen)
        return;
    key->unseen = true;
    key->next_unseen = model->unseen;
    model->unseen = key;
}

/* The old value keeps its cells until the transaction ends. */
static void key_journal(struct kv_model *model, struct model_key *key)
{
    if (!model->journaling || key->in_journal)
        return;
    key->in_journal = true;
    key->next_in_journal = model->journal;
    model->journal = key;
    key->before.exists = key->value.exists;
    key->before.expiry_ms = key->value.expiry_ms;
    key->before.text.size = 0;
    text_append(model, &key->before.text, key->value.text.bytes, key->value.text.size);
    model->cells += cells_of(key, &key->before);
}

void oracle_kv_journal_end(struct kv_model *model, bool undo)
{
    for (struct model_key *key = model->journal; key != NULL; key = key->next_in_journal) {
        if (undo) {
            const struct model_value undone = key->value;
            key->value = key->before;
            key->before = undone;
            model->count = model->count + key->value.exists - undone.exists;
            key_read_back(model, key);
        }
        model->cells -= cells_of(key, &key->before);
        key->in_journal = false;
    }
    model->journal = NULL;
    model->journaling = false;
}

bool oracle_kv_put(struct kv_model *model, struct octo_kv_argument name, struct model_write write)
{
    struct model_key *key = oracle_kv_find(model, name);

    if (key == NULL)
        key = key_add(model, name);
    if (key == NULL)
        return false;
    key_journal(model, key);
    struct model_value *value = &key->value;
    const uint32_t kept = write.appends ? value->text.size : 0;
    const struct model_value next = {true, write.expiry_ms, {.size = kept + write.text.size}};
    const uint64_t cells = model->cells - cells_of(key, value) + cells_of(key, &next);
    const bool fits = model->empty_bytes + cells * CELL_BYTES <= model->machine->allocator->size;

    if (!fits || write.expiry_ms != 0 || value->expiry_ms != 0)
        key_read_back(model, key);
    if (!fits)
        return false;
    model->cells = cells;
    model->count += !value->exists;
    if (write.expiry_ms != 0)
        model->quiet_ms = octo_min_u64(model->quiet_ms, write.expiry_ms);
    value->exists = true;
    value->expiry_ms = write.expiry_ms;
    value->text.size = kept;
    text_append(model, &value->text, write.text.bytes, write.text.size);
    return true;
}

static void key_delete(struct kv_model *model, struct model_key *key)
{
    key_journal(model, key);
    model->cells -= cells_of(key, &key->value);
    model->count--;
    key->value.exists = false;
    key->value.expiry_ms = 0;
    key->value.text.size = 0;
}

bool oracle_kv_delete(struct kv_model *model, struct octo_kv_argument name)
{
    struct model_key *key = oracle_kv_find(model, name);

    if (key == NULL || !key->value.exists)
        return false;
    key_delete(model, key);
    return true;
}

void oracle_kv_expire(struct kv_model *model, uint64_t now_ms)
{
    if (now_ms < model->quiet_ms)
        return;
    model->quiet_ms = UINT64_MAX;
    for (struct model_key *key = model->keys; key != NULL; key = key->next) {
        if (key->value.expiry_ms > now_ms)
            model->quiet_ms = octo_min_u64(model->quiet_ms, key->value.expiry_ms);
        else if (key->value.expiry_ms != 0)
            key_delete(model, key);
    }
}
