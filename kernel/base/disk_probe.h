/* Probes that test whether a disk responds at all, after a sector has failed repeatedly. Private to
 * kernel/.
 *
 * A sector that keeps failing while the disk responds elsewhere counts as damaged, and another copy
 * may replace it. If the disk responds nowhere, nothing is known, and the node waits for it. */
#ifndef OCTO_KERNEL_BASE_DISK_PROBE_H
#define OCTO_KERNEL_BASE_DISK_PROBE_H

#include "kernel/config.h"
#include "kernel/event.h"

#define OCTO_READ_FAILURES_MAX  32u /* consecutive failures of a sector before a probe */
#define OCTO_READ_FAILURES_NEXT 8u  /* the same for the next sector, retried without delay */

/* octo_probe_op returns a probe read. Each number selects another location, since any one of them
 * may fail for a reason of its own. `failed` is the read that failed. */
static inline struct octo_disk_op octo_probe_op(const struct octo_config *config,
                                                const struct octo_disk_op *failed, uint32_t number)
{
    struct octo_disk_op op = {
        .kind = OCTO_DISK_READ, .length = config->sector_bytes, .again = true};

    switch (number % 4) {
    case 0:
        op.file.kind = OCTO_FILE_IDENTITY;
        break;
    case 1:
        op.file.kind = OCTO_FILE_VOTE;
        break;
    case 2:
        op.file.kind = OCTO_FILE_VOTE;
        op.offset = config->sector_bytes;
        break;
    default:
        op.file = failed->file;
        op.offset = octo_align_up(failed->offset + 1, config->sector_bytes);
        break;
    }
    return op;
}

struct octo_probes {
    uint32_t number; /* This selects the place of the next probe. */
    bool answered;   /* The latest probe has succeeded, and the sector has not been read since. */
};

/* octo_probe_condemns takes the result of a probe. It returns true if the sector counts as damaged,
 * and false if it gets another try.
 *
 * The first answer may only mean that an outage has ended. The sector must then fail once more, and
 * the same place must answer again. */
static inline bool octo_probe_condemns(struct octo_probes *probes, const struct octo_event *event)
{
    /* A read of nothing, or of a missing file, needs no disk. */
    const bool answered = event->disk.result == OCTO_ERR_OK && event->disk.length > 0;
    const bool condemns = answered && probes->answered;

    probes->answered = answered && !condemns;
    probes->number += !probes->answered;
    return condemns;
}

#endif
