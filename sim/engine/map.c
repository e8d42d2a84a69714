/* This is a hash map with linear probing in the world's arena. Nothing is ever removed. */
#include "sim/engine/node.h"

#define FIRST_CAPACITY 256u

static struct word_slot *slot_find(const struct word_map *map, uint64_t first, uint64_t second)
{
    for (uint64_t i = octo_mix(first ^ second * OCTO_SPLITMIX_STEP);; i++) {
        struct word_slot *const slot = &map->slots[i & (map->capacity - 1)];
        if (slot->key[0] == 0 || (slot->key[0] == first && slot->key[1] == second))
            return slot;
    }
}

static void grow(struct octo_at *at, struct word_map *map)
{
    const struct word_map old = *map;
    const uint32_t capacity = old.capacity == 0 ? FIRST_CAPACITY : 4 * old.capacity;

    map->slots = octo_at_memory(at, capacity * sizeof *map->slots);
    map->capacity = capacity;
    for (uint32_t i = 0; i < old.capacity; i++) {
        if (old.slots[i].key[0] != 0)
            *slot_find(map, old.slots[i].key[0], old.slots[i].key[1]) = old.slots[i];
    }
}

uint64_t *word_map_at(struct octo_at *at, struct word_map *map, uint64_t first, uint64_t second)
{
    octo_assert(first != 0);
    if (4 * (uint64_t)map->count >= 3 * (uint64_t)map->capacity)
        grow(at, map);
    struct word_slot *const slot = slot_find(map, first, second);
    map->count += slot->key[0] == 0;
    slot->key[0] = first;
    slot->key[1] = second;
    return slot->value;
}
