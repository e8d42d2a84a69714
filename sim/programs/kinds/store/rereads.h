/* The reads that follow each start of a store. Private to this folder. */
#ifndef OCTO_SIM_PROGRAMS_KINDS_STORE_REREADS_H
#define OCTO_SIM_PROGRAMS_KINDS_STORE_REREADS_H

#include "sim/plan/operation.h"

struct octo_world;

#define STORE_KEYS_MAX 8192u /* `get` reads no more. */

struct store_rereads {
    int64_t keys[STORE_KEYS_MAX]; /* that have been written */
    uint32_t key_count;
    bool scan_is_due;
    uint32_t unread; /* So many of `keys` have yet to be read or passed over. */
    uint32_t stride; /* One in so many is read. */
};

/* store_rereads_note follows the beginning of each operation. */
void store_rereads_note(struct store_rereads *rereads, const struct generated_op *op);
/* store_rereads_begin follows each start. */
void store_rereads_begin(struct store_rereads *rereads, const struct octo_world *world,
                         bool is_last);

static inline bool store_rereads_are_due(const struct store_rereads *rereads)
{
    return rereads->scan_is_due || rereads->unread > 0;
}

/* store_rereads_next returns the same read until store_rereads_advance. */
struct generated_op store_rereads_next(const struct store_rereads *rereads);
void store_rereads_advance(struct store_rereads *rereads);

#endif
