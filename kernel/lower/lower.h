/* A restore may give the new cluster lower limits than the snapshot has, if its state fits in them.
 * The functions here extend kernel/adopt.h, and take the same scratch buffer `room`. */
#ifndef OCTO_KERNEL_LOWER_LOWER_H
#define OCTO_KERNEL_LOWER_LOWER_H

#include "kernel/kernel.h"

/* octo_limits_lowered returns `limits`, reduced to the capacity of a node with this configuration.
 */
struct octo_limits octo_limits_lowered(const struct octo_limits *limits,
                                       const struct octo_config *config);

struct octo_state_size {
    uint64_t memory_bytes; /* The state has used this much of its allocator. */
    uint32_t value_bytes;  /* This is the longest value of the key-value store, and otherwise 0. */
};

/* octo_snapshot_measure loads the state of a snapshot into the empty `allocator`, fills *measured,
 * and destroys the state. Besides the errors of octo_snapshot_look and of the state machine's init
 * and restore, such as FULL, it returns OLD_MACHINE if the snapshot needs newer code. */
enum octo_err octo_snapshot_measure(const uint8_t *file, uint64_t size, void *room,
                                    const struct octo_machine *machine,
                                    struct octo_allocator *allocator,
                                    struct octo_state_size *measured) OCTO_MUST_USE;

/* octo_snapshot_lower is octo_snapshot_rewind, but the copy has these limits. It does not check
 * that the state fits in them. */
enum octo_err octo_snapshot_lower(const uint8_t *file, uint64_t size, void *room,
                                  const struct octo_adoption *adoption,
                                  const struct octo_rewind *to,
                                  const struct octo_limits *limits) OCTO_MUST_USE;

#endif
