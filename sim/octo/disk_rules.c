/* A node survives most wrong disk operations, so the rules for them are checked directly
 * (docs/internals/log.md):
 *
 * - Each failure is traced with its error, operation and file, and nothing else is traced as one.
 * - A failed write or sync of the log or the vote is repeated after a pause, and to fresh space.
 * - A node that has removed a surplus segment recycles the next one that it needs.
 * - The identity and the vote are padded with zeros.
 */
#include "kernel/format.h"
#include "sim/octo/replicas.h"

#define SLOT_BYTES 64u /* The identity and a vote have no more. */

static bool is_log(uint8_t file)
{
    return file == OCTO_FILE_MAIN || file == OCTO_FILE_RECOVERY;
}

/* A read may be a probe, or be of no use any more. A missing file may be as expected. */
static bool must_trace(const struct replica_operation *op, enum octo_err result)
{
    return result == OCTO_ERR_IO &&
           (op->kind != OCTO_DISK_READ || (!op->again && op->file != OCTO_FILE_SNAPSHOT));
}

/* Snapshots name their own kind of file when they sync the directory, and report a failed rename to
 * the spare at a boot as a failed removal. */
static bool describes(const struct octo_trace *trace, const struct replica_operation *op,
                      enum octo_err result)
{
    return trace->words[0] == (uint64_t) - (int64_t)result &&
           (trace->words[1] == op->kind ||
            (op->file == OCTO_FILE_SNAPSHOT && op->kind == OCTO_DISK_RENAME &&
             trace->words[1] == OCTO_DISK_UNLINK)) &&
           (trace->words[2] == op->file || op->kind == OCTO_DISK_DIR_SYNC);
}

static void write_judge(struct octo_world *world, octo_node_id id, const struct octo_disk_op *op,
                        octo_time_ns now)
{
    struct replica_disk *const disk = &replicas_of(world)->nodes[id].disk;
    const uint32_t sector = replicas_of(world)->config.sector_bytes;
    const uint64_t place = octo_segment_place(op->file.number, op->offset);

    if (op->file.kind == OCTO_FILE_MAIN && replicas_of(world)->nodes[id].writes.ready) {
        if (place < disk->batches_end)
            rule_break(world, id, "it writes a batch to space that it has written before");
        else if (now < disk->log_pause)
            rule_break(world, id, "it repeats a failed batch without a pause");
        disk->batches_end = place + op->length;
    } else if (op->file.kind == OCTO_FILE_VOTE || op->file.kind == OCTO_FILE_IDENTITY) {
        if (op->file.kind == OCTO_FILE_VOTE && now < disk->vote_pause)
            rule_break(world, id, "it repeats a failed write of its vote without a pause");
        for (uint32_t at = 0; at < op->length; at += sector)
            if (op->data[at + SLOT_BYTES] != 0 ||
                memcmp(op->data + at + SLOT_BYTES, op->data + at + SLOT_BYTES + 1,
                       sector - SLOT_BYTES - 1) != 0)
                rule_break(world, id,
                           "it pads its identity or its vote with other bytes than zeros");
    }
}

static void operation_judge(struct octo_world *world, octo_node_id id,
                            const struct octo_disk_op *op, octo_time_ns now)
{
    struct replica_disk *const disk = &replicas_of(world)->nodes[id].disk;

    disk->operations[op->id % REPLICA_OPERATIONS] =
        (struct replica_operation){op->id, op->length, op->kind, op->file.kind, op->again};
    if (op->kind == OCTO_DISK_WRITE) {
        write_judge(world, id, op, now);
    } else if (op->file.kind == OCTO_FILE_MAIN && !disk->failed &&
               replicas_of(world)->nodes[id].writes.ready) {
        if (op->kind == OCTO_DISK_CREATE && disk->surplus)
            rule_break(world, id, "it creates a segment, although it has old ones to recycle");
        if (op->kind == OCTO_DISK_UNLINK || op->kind == OCTO_DISK_RENAME)
            disk->surplus = op->kind == OCTO_DISK_UNLINK;
    }
}

/* Returns the operation that the event completes, or NULL. *result is its outcome. */
static const struct replica_operation *completed(struct octo_world *world, octo_node_id id,
                                                 const struct octo_event *event,
                                                 enum octo_err *result)
{
    struct replica *const replica = &replicas_of(world)->nodes[id];
    struct replica_disk *const disk = &replica->disk;
    const struct replica_operation *op = &disk->operations[event->disk.id % REPLICA_OPERATIONS];

    *result = event->disk.result;
    const bool absent = *result == OCTO_ERR_NOT_FOUND && op->id == event->disk.id &&
                        (op->kind == OCTO_DISK_READ || op->kind == OCTO_DISK_UNLINK);
    disk->failed = disk->failed || (*result != OCTO_ERR_OK && !absent);
    if (op->id != event->disk.id)
        return NULL;
    if (*result == OCTO_ERR_OK && op->kind == OCTO_DISK_WRITE && event->disk.length != op->length)
        *result = OCTO_ERR_IO;
    if (*result == OCTO_ERR_OK || (op->kind != OCTO_DISK_WRITE && op->kind != OCTO_DISK_SYNC))
        return op;
    const octo_time_ns pause = event->now + replicas_of(world)->config.disk_retry_ns;
    if (op->file == OCTO_FILE_VOTE)
        disk->vote_pause = pause;
    else if (is_log(op->file) && op->kind == OCTO_DISK_WRITE && replica->writes.ready)
        disk->log_pause = pause;
    return op;
}

void disk_rules_look(struct octo_world *world, octo_node_id id, const struct octo_event *event,
                     const struct octo_effects *effects)
{
    struct replica *const replica = &replicas_of(world)->nodes[id];
    struct replica_operation done = {.id = 0};
    enum octo_err result = OCTO_ERR_OK;
    struct octo_node_view view;
    bool traced = false;

    if (!rules_apply(world))
        return;
    if (event->kind == OCTO_EVENT_BOOT)
        replica->disk = (struct replica_disk){.failed = false};
    if (event->kind == OCTO_EVENT_DISK) {
        const struct replica_operation *op = completed(world, id, event, &result);
        done = op != NULL ? *op : done;
    }
    for (uint32_t i = 0; i < effects->count; i++) {
        const struct octo_effect *const effect = &effects->items[i];
        if (effect->kind == OCTO_EFFECT_DISK) {
            operation_judge(world, id, &effect->disk, event->now);
        } else if (effect->kind == OCTO_EFFECT_TRACE &&
                   effect->trace.kind == OCTO_TRACE_DISK_ERROR) {
            if (event->kind != OCTO_EVENT_DISK ||
                (done.id != 0 && (traced || !describes(&effect->trace, &done, result))))
                rule_break(world, id, "it reports another disk error than it has got");
            traced = true;
        }
    }
    if (done.id != 0 && !traced && must_trace(&done, result) && replica_look(world, id, &view) &&
        view.role != OCTO_ROLE_HALTED)
        rule_break(world, id, "it does not report a disk error");
    /* Few steps are part of a boot or follow a failure, so a periodic check would miss them. */
    if (!replica->writes.ready || (result != OCTO_ERR_OK && event->disk.id % 4 == 0))
        octo_node_check(replica->node);
}
