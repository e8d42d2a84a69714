/* The pass over a snapshot file that kernel/adopt.h and kernel/lower/ share. Private to kernel/. */
#ifndef OCTO_KERNEL_SNAPSHOT_ADOPT_H
#define OCTO_KERNEL_SNAPSHOT_ADOPT_H

#include "kernel/adopt.h"
#include "kernel/machine.h"

/* Every member may be NULL. */
struct octo_conversion {
    const struct octo_adoption *adoption; /* A copy is written. */
    const struct octo_rewind *to;         /* It has an earlier log time. */
    const struct octo_limits *limits;     /* It has other limits. */

    /* Instead of being copied, the state is restored into `state`, which init has made. */
    const struct octo_machine *machine;
    struct octo_machine_context *state;
};

/* octo_snapshot_convert verifies the file, fills *facts, and does what `conversion` asks for. */
enum octo_err octo_snapshot_convert(const uint8_t *file, uint64_t size, void *room,
                                    const struct octo_conversion *conversion,
                                    struct octo_snapshot_facts *facts) OCTO_MUST_USE;

#endif
