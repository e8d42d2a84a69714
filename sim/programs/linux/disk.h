/* What disk.c and disk_power.c share. */
#ifndef OCTO_SIM_PROGRAMS_LINUX_DISK_H
#define OCTO_SIM_PROGRAMS_LINUX_DISK_H

#include "sim/programs/linux/files.h"

struct disk {
    struct fs_volume volume;
    struct computer *computer; /* A shared disk has the faults of the node that uses it now. */
    struct disk *next;         /* of the shared ones */
    uint32_t nodes;            /* that share it, and have power */
    uint64_t failed_syncs;
    octo_time_ns period_began; /* No unseen store is older. */
    bool rotten;               /* Some sector may be unreadable. */
};

/* disk_next returns the next shared disk of a computer, which then uses it, or NULL. */
struct disk *disk_next(struct computer *computer, const struct disk *disk);
#define FOR_DISKS(name, computer)                                 \
    for (struct disk * (name) = (computer)->disk; (name) != NULL; \
         (name) = disk_next(computer, name))

/* disk_lose applies a power loss to the files of a disk. */
void disk_lose(struct disk *disk);
/* After power_cut, no thread of the computer runs again, so none sees the result of its call. */
void power_cut(struct computer *computer, const struct fs_crash *crash);

#endif
