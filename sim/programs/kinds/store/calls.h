/* The operations that a store's adapter has got and not yet answered. Private to this folder. */
#ifndef OCTO_SIM_PROGRAMS_KINDS_STORE_CALLS_H
#define OCTO_SIM_PROGRAMS_KINDS_STORE_CALLS_H

#include "sim/programs/clients/clients.h"

#define STORE_NODE 1u

enum store_purpose { STORE_IDLE = 0, STORE_WORKS, STORE_REREADS, STORE_FINISHES };

struct store_call {
    struct generated_op op;
    enum store_purpose purpose;
    octo_time_ns began;
    bool is_contested; /* It is a write, and has overlapped another write of one of its keys. */
};

struct store_calls {
    struct store_call slots[GENERATED_SLOTS_MAX];
    uint32_t count; /* of those that are not idle */
};

/* store_calls_free_slot returns the first idle slot, or GENERATED_SLOTS_MAX. */
uint32_t store_calls_free_slot(const struct store_calls *calls);
/* store_calls_oldest returns NULL if all are idle. */
const struct store_call *store_calls_oldest(const struct store_calls *calls);

/* store_calls_begin gives an operation to the adapter and to the history. Its slot is idle. */
void store_calls_begin(struct octo_world *world, struct store_calls *calls, struct generated_op op,
                       enum store_purpose purpose);
/* store_calls_read is adapter_read for these operations. */
enum answer_result store_calls_read(struct octo_world *world, const struct store_calls *calls,
                                    const char *text, size_t size);
/* store_calls_end adds an answer to the history, and frees its slot. */
void store_calls_end(struct octo_world *world, struct store_calls *calls, uint32_t slot,
                     struct answer *answer);

#endif
