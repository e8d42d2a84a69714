/* A set of ids and digests. This is pure, apart from its heap. Private to sim/. */
#ifndef OCTO_SIM_DEFECTS_KEYS_H
#define OCTO_SIM_DEFECTS_KEYS_H

#include "sim/base/arrays.h"

#include <string.h>

/* A zeroed one is empty. */
struct keys {
    uint64_t *at; /* in ascending order */
    size_t count;
};

static inline size_t keys_place(const struct keys *keys, uint64_t key)
{
    size_t at = 0;

    BINARY_SEARCH(at, keys->count, keys->at[at] >= key);
    return at;
}

static inline bool keys_have(const struct keys *keys, uint64_t key)
{
    const size_t at = keys_place(keys, key);

    return at < keys->count && keys->at[at] == key;
}

/* keys_add returns false if the set has the key already. */
static inline bool keys_add(struct keys *keys, uint64_t key)
{
    const size_t at = keys_place(keys, key);

    if (at < keys->count && keys->at[at] == key)
        return false;
    keys->at = array_grown(keys->at, keys->count, sizeof *keys->at);
    memmove(keys->at + at + 1, keys->at + at, (keys->count++ - at) * sizeof *keys->at);
    keys->at[at] = key;
    return true;
}

static inline void keys_join(struct keys *keys, const struct keys *more)
{
    for (size_t i = 0; i < more->count; i++)
        (void)keys_add(keys, more->at[i]);
}

static inline void keys_clear(struct keys *keys)
{
    free(keys->at);
    *keys = (struct keys){};
}

#endif
