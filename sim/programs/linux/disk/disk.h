/* What disk.c, disk_power.c and disk_faults.c share. */
#ifndef OCTO_SIM_PROGRAMS_LINUX_DISK_H
#define OCTO_SIM_PROGRAMS_LINUX_DISK_H

#include "sim/programs/linux/disk/disk_calls.h"
#include "sim/scenario/service.h"

struct disk {
    struct fs_volume volume;
    struct computer *computer; /* A shared disk has the faults of the node that uses it now. */
    struct disk *next;         /* of the shared ones */
    uint32_t nodes;            /* that share it, and have power */
    uint32_t losing;           /* These writers are off, and it still has its unsynced data. */
    uint32_t hidden_losses;    /* These have come back before it lost that. */
    uint64_t failed_syncs;
    octo_time_ns period_began; /* No unseen store is older. */
    bool rotten;               /* Some sector may be unreadable. */
};

/* disk_next returns the next shared disk of a computer, which then uses it, or NULL. */
struct disk *disk_next(struct computer *computer, const struct disk *disk);
#define FOR_DISKS(name, computer)                                 \
    for (struct disk * (name) = (computer)->disk; (name) != NULL; \
         (name) = disk_next(computer, name))

/* disks_lose applies one power loss to a node's own disk, and to the shared ones that follow it. */
#define DISKS_MAX (1 + SERVICE_VOLUMES_MAX)
void disks_lose(struct disk *const *disks, uint32_t count);
/* disk_perform is simfs_perform with aimed faults. */
int64_t disk_perform(struct disk *disk, const struct fs_operation *operation, uint64_t horizon);

/* After power_cut, no thread of the computer runs again, so none sees the result of its call. */
void power_cut(struct computer *computer, const struct fs_crash *crash);

#endif
