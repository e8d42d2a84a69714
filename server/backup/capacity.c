#include "server/backup/capacity.h"

#include "kernel/lower/lower.h"

#define KIB 1024u
#define MIB (1024u * KIB)

/* This returns ROOM_MEMORY if the state needs more than `bytes`. */
static enum octo_err load(const struct octo_runner *runner, const struct octo_backup_file *backup,
                          uint64_t bytes, struct octo_state_size *measured)
{
    const struct octo_storage *storage = runner->storage;
    void *block = storage->heap.reserve(storage->heap.context, bytes, false);

    if (block == NULL)
        return octo_storage_fail(storage, OCTO_ERR_FULL,
                                 "the system has no %u MiB of memory to load the backup",
                                 (uint32_t)(bytes / MIB));
    const enum octo_err err =
        octo_snapshot_measure(backup->snapshot, backup->told.bytes, backup->work,
                              runner->effects.machine, octo_allocator_init(block, bytes), measured);
    octo_release_block(&storage->heap, block, bytes);
    if (err == OCTO_ERR_OK)
        return err;
    return octo_storage_fail(storage, err == OCTO_ERR_FULL ? OCTO_ERR_ROOM_MEMORY : err,
                             "the state in the backup cannot be loaded: %s", octo_err_text(err));
}

/* The memory doubles until the state fits, because this host may not have the old cluster's. */
static enum octo_err state_check(const struct octo_runner *runner,
                                 const struct octo_backup_file *backup,
                                 const struct octo_limits *limits)
{
    const struct octo_limits *old = &backup->facts.limits;
    uint64_t bytes = octo_limits_memory(limits);
    struct octo_state_size measured = {.memory_bytes = 0};
    enum octo_err err = load(runner, backup, bytes, &measured);

    while (err == OCTO_ERR_ROOM_MEMORY && bytes < octo_limits_memory(old)) {
        bytes = octo_min_u64(2 * bytes, octo_limits_memory(old));
        err = load(runner, backup, bytes, &measured);
    }
    if (err != OCTO_ERR_OK)
        return err;
    /* A state machine may refuse an allocator of which it then uses less. */
    const uint64_t needed =
        measured.memory_bytes > octo_limits_memory(limits) ? measured.memory_bytes : bytes;
    if (needed > octo_limits_memory(limits))
        return octo_storage_fail(runner->storage, OCTO_ERR_ROOM_MEMORY,
                                 "memory-bytes: the data in the backup need %uMiB. Set at least "
                                 "that, and more for new writes",
                                 (uint32_t)((needed + MIB - 1) / MIB));
    if (limits->result_bytes_max < old->result_bytes_max &&
        measured.value_bytes + OCTO_COMMAND_EXTRA_BYTES > limits->result_bytes_max)
        return octo_storage_fail(runner->storage, OCTO_ERR_ROOM_RESULTS,
                                 "request-bytes-max: the backup has a value of %uKiB. Set this or "
                                 "reply-bytes-max to at least that",
                                 (measured.value_bytes + KIB - 1) / KIB);
    return OCTO_ERR_OK;
}

enum octo_err octo_capacity_check(const struct octo_runner *runner,
                                  const struct octo_backup_file *backup,
                                  const struct octo_limits *limits)
{
    const enum octo_err err = octo_limits_room(limits, &runner->config);

    if (err != OCTO_ERR_OK)
        return octo_storage_fail(runner->storage, err,
                                 "%s: the cluster of the backup had more capacity. Set it as it "
                                 "was there (memory %u MiB, sessions %u), or higher",
                                 err == OCTO_ERR_ROOM_SESSIONS  ? "sessions-max"
                                 : err == OCTO_ERR_ROOM_RESULTS ? "request-bytes-max"
                                                                : "memory-bytes",
                                 (uint32_t)(octo_limits_memory(limits) / MIB),
                                 limits->sessions_max);
    return octo_limits_equal(limits, &backup->facts.limits) ? OCTO_ERR_OK
                                                            : state_check(runner, backup, limits);
}
