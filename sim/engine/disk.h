/* This is the disk of a node of a user's engine: its files and its record log, with their
 * latencies, faults and trace lines. This is private to this folder. */
#ifndef OCTO_SIM_ENGINE_DISK_H
#define OCTO_SIM_ENGINE_DISK_H

#include "sim/engine/node.h"
#include "sim/files/volume.h"

struct record {
    uint8_t *bytes;
    size_t size;
};

/* The log holds the records first .. end - 1, and those below `durable` are durable. */
struct record_log {
    struct record *records; /* This is a ring, indexed by number. */
    uint64_t capacity, first, durable, end;
    octo_time_ns busy_until;
};

/* This is an asynchronous operation. */
struct disk_task {
    struct disk_task *next;
    uint64_t number, token;
    bool record; /* It appends a record, whose number is in `result`. */
    bool performed;
    int64_t result;
    uint64_t horizon;
    octo_time_ns due;
    struct octo_fs_request request;
    char path[OCTO_FS_PATH_BYTES + 1], target[OCTO_FS_PATH_BYTES + 1];
};

struct disk {
    struct octo_at *at;
    struct block_pool pool; /* All nodes use that of the first one, through its volume. */
    struct fs_volume volume;
    struct record_log log;
    struct disk_task *tasks; /* The oldest is first. */
    uint64_t task_count;
    octo_time_ns doomed_ns; /* If this is not 0, the power is about to fail for so long. */
};

/* disk_of checks that the node is running, on behalf of a public function. */
static inline struct disk *disk_of(const struct octo_at *at, const char *function)
{
    octo_at_check(at, function);
    return at->parts[PART_DISK];
}

/* simfs_task_add returns a new task, which is looked at again at `time`. */
struct disk_task *simfs_task_add(struct disk *disk, uint64_t token, octo_time_ns time);

/* simfs_records_lose decides what a power loss leaves of the record log. */
void simfs_records_lose(struct disk *disk);

#endif
