/* The model's containers: growable tables, interned words and a map. */
#include "sim/view/model.h"

#include <stdlib.h>
#include <string.h>

void *table_add(struct table *table)
{
    if (table->count == table->capacity) {
        const uint32_t capacity = table->capacity == 0 ? 256 : 2 * table->capacity;
        void *const rows = realloc(table->rows, (size_t)capacity * table->row_bytes);
        if (rows == NULL)
            return NULL;
        table->rows = rows;
        table->capacity = capacity;
    }
    void *const row = (char *)table->rows + (size_t)table->count++ * table->row_bytes;
    memset(row, 0, table->row_bytes);
    return row;
}

uint8_t words_find(struct words *words, const char *text, size_t size)
{
    if (size >= WORD_BYTES)
        size = WORD_BYTES - 1;
    for (uint32_t i = 0; i < words->count; i++) {
        if (words->sizes[i] == size && memcmp(words->text[i], text, size) == 0)
            return (uint8_t)i;
    }
    if (words->count == WORDS_MAX)
        return 0;
    memcpy(words->text[words->count], text, size);
    words->sizes[words->count] = (uint8_t)size;
    return (uint8_t)words->count++;
}

/* ---- Map ------------------------------------------------------------------------------------- */

static struct map_slot *slot_of(const struct map *map, uint64_t key)
{
    const uint32_t mask = map->capacity - 1;
    uint32_t at = (uint32_t)((key * 0x9e3779b97f4a7c15u) >> 32) & mask;
    while (map->slots[at].key != 0 && map->slots[at].key != key)
        at = (at + 1) & mask;
    return &map->slots[at];
}

static bool map_grow(struct map *map)
{
    const struct map before = *map;
    const uint32_t capacity = before.capacity == 0 ? 1024 : 2 * before.capacity;
    struct map_slot *const slots = calloc(capacity, sizeof *slots);
    if (slots == NULL)
        return false;
    map->slots = slots;
    map->capacity = capacity;
    for (uint32_t i = 0; i < before.capacity; i++) {
        if (before.slots[i].key != 0)
            *slot_of(map, before.slots[i].key) = before.slots[i];
    }
    free(before.slots);
    return true;
}

uint32_t *map_at(struct map *map, uint64_t key)
{
    key += key == 0;
    if (map->count * 2 >= map->capacity && !map_grow(map))
        return NULL;
    struct map_slot *const slot = slot_of(map, key);
    if (slot->key == 0) {
        *slot = (struct map_slot){key, VIEW_NONE};
        map->count++;
    }
    return &slot->row;
}
