/* A node makes some promises to its next incarnation, and breaking one shows only after a rare
 * sequence of faults. They are therefore checked at each step (docs/internals/log.md):
 *
 * - Entries leave the last segment to markers, boots, no-ops and commands that free space.
 * - Commands leave one in sixteen slots of the log in memory to no-ops.
 * - The space of a snapshot is reserved before the snapshot is due.
 * - Every commit marker repeats the high-water mark of a node that has lost entries.
 *
 * oracle/raft/lease.c checks the promise of a lease, and its cases are counted here.
 */
#include "kernel/format.h"
#include "oracle/raft/raft.h"
#include "sim/faults/exempt.h"
#include "sim/octo/replicas.h"

#define NOOP_SHARE            16u  /* One in so many slots is reserved. */
#define FILES_MAX             512u /* No simulated log copy has more segments. */
/* With so many operations for each sector of a segment, a run begins a new segment or a snapshot.
 */
#define OPERATIONS_PER_SECTOR 4u

/* These are offsets in a record (docs/internals/formats.md). */
enum {
    AT_TYPE = 5,
    AT_KIND = 6,
    AT_SEQUENCE = 16,
    AT_INDEX = 24,
    AT_TERM = 32,
    AT_WATERMARK_TERM = 48,
    AT_WATERMARK_INDEX = 56,
    AT_SIZE = 64,
};

/* This is one step of one kernel. */
struct look {
    struct octo_world *world;
    octo_node_id id;
    const struct octo_event *event;
    const struct octo_config *config;
    const struct octo_node *node;
    struct replica_writes *writes;
};

#define BROKEN(look, property, ...) \
    (world_break((look)->world, OCTO_PROPERTY_##property, __VA_ARGS__), (look)->world->over = true)

void promises_create(struct octo_world *world)
{
    const struct octo_config *const config = &replicas_of(world)->config;
    const bool *const on = world->swarm.on;

    if (world->options.operations >=
        OPERATIONS_PER_SECTOR * (config->segment_bytes / config->sector_bytes))
        check_relied_on(world, CHECK_LOG_RESERVE);
    if (config->lease_drift_ppm == 0 || churn_voters(world) == 1)
        return;
    check_relied_on(world, CHECK_LEASE);
    if (on[OCTO_FAULT_KILL] || on[OCTO_FAULT_POWER_LOSS])
        check_relied_on(world, CHECK_LEASE_RESTART);
}

static struct octo_node_view view_of(const struct look *look)
{
    struct octo_node_view view;

    octo_node_look(look->node, &view);
    return view;
}

/* ---- The acknowledged high-water mark -------------------------------------------------------- */

static bool ahead(octo_term term, octo_index index, octo_term other_term, octo_index other_index)
{
    return term > other_term || (term == other_term && index > other_index);
}

static void mark_judge(const struct look *look)
{
    const struct octo_node_view view = view_of(look);

    if (view.floor_index != 0 && ahead(view.floor_term, view.floor_index, look->writes->marker_term,
                                       look->writes->marker_index))
        BROKEN(look, DURABLE_ACK,
               ABOUT_DISK SAY_NODE " has lost entries up to index " SAY_ENTRY " (term %" PRIu64
                                   "), and its latest commit marker does not say so",
               look->id, view.floor_index, view.floor_term);
}

static void marker_written(const struct look *look, const uint8_t *record)
{
    const bool watermark =
        ahead(octo_get_u64(record + AT_WATERMARK_TERM), octo_get_u64(record + AT_WATERMARK_INDEX),
              octo_get_u64(record + AT_TERM), octo_get_u64(record + AT_INDEX));

    look->writes->marker_term = octo_get_u64(record + (watermark ? AT_WATERMARK_TERM : AT_TERM));
    look->writes->marker_index = octo_get_u64(record + (watermark ? AT_WATERMARK_INDEX : AT_INDEX));
    if (look->writes->ready)
        mark_judge(look);
}

/* ---- Segments -------------------------------------------------------------------------------- */

/* Returns the durable size of a segment, or 0 if it has no durable name. */
static uint64_t segment_size(const struct look *look, uint8_t copy, uint32_t number)
{
    const struct octo_images *const images = &replicas_of(look->world)->images;
    const struct octo_file file = {.kind = copy, .number = number};
    uint64_t size;

    return images->size(images->context, look->id, file, &size) ? size : 0;
}

/* Counts the segments after the present one whose space and name are durable in both log copies. */
static uint32_t spares(const struct look *look)
{
    const struct octo_images *const images = &replicas_of(look->world)->images;
    uint32_t numbers[FILES_MAX];
    uint32_t at = images->files(images->context, look->id, OCTO_FILE_MAIN, numbers, FILES_MAX);
    uint32_t count = 0;

    octo_assert(at <= FILES_MAX);
    while (at-- > 0 && numbers[at] > look->writes->segment)
        count += segment_size(look, OCTO_FILE_MAIN, numbers[at]) >= look->config->segment_bytes &&
                 segment_size(look, OCTO_FILE_RECOVERY, numbers[at]) >= look->config->segment_bytes;
    return count;
}

static bool noop_follows(const struct look *look, octo_index from)
{
    struct octo_entry entry;

    for (octo_index index = from; octo_node_entry(look->node, index, &entry); index++) {
        if (entry.kind == OCTO_ENTRY_NOOP)
            return true;
    }
    return false;
}

/* Judges a batch whose first entry is the record at `at`. */
static void entries_judge(const struct look *look, const struct octo_disk_op *op, uint32_t at)
{
    const uint8_t *const record = op->data + at;

    if (op->offset != 0 && !look->writes->refused)
        return;
    case_judged(look->world, CHECK_LOG_RESERVE);
    if (spares(look) != 0)
        return;
    const uint64_t size = segment_size(look, OCTO_FILE_MAIN, op->file.number);
    const bool noop_alone =
        record[AT_KIND] == OCTO_ENTRY_NOOP &&
        op->length == octo_align_up(at + OCTO_RECORD_HEADER_BYTES, look->config->sector_bytes);
    if (op->offset == 0)
        BROKEN(look, BOUNDED,
               ABOUT_DISK SAY_NODE
               " begins its last segment with entries, and leaves none for a boot",
               look->id);
    else if (op->offset + op->length > size / 2 && !noop_alone)
        BROKEN(look, BOUNDED,
               ABOUT_DISK SAY_NODE
               " writes entries to the second half of a full disk's last segment",
               look->id);
    else if (op->offset > size / 4 && !noop_follows(look, octo_get_u64(record + AT_INDEX)))
        BROKEN(look, BOUNDED,
               ABOUT_DISK SAY_NODE " writes entries after the first quarter of a full disk's last "
                                   "segment, and no no-op waits",
               look->id);
}

/* A boot rewrites its tail, and a failed batch moves on (K8). Both may use any space. */
static void batch_written(const struct look *look, const struct octo_disk_op *op)
{
    struct replica_writes *const writes = look->writes;
    bool first = writes->ready;

    writes->segment = op->file.number;
    writes->end = op->offset + op->length;
    for (uint32_t at = 0; at + OCTO_RECORD_HEADER_BYTES <= op->length &&
                          octo_get_u32(op->data + at) == OCTO_RECORD_MAGIC;) {
        const uint8_t *const record = op->data + at;
        const uint64_t sequence = octo_get_u64(record + AT_SEQUENCE);
        if (record[AT_TYPE] == OCTO_RECORD_MARKER)
            marker_written(look, record);
        if (record[AT_TYPE] == OCTO_RECORD_ENTRY && sequence > writes->sequence) {
            writes->sequence = sequence;
            if (first)
                entries_judge(look, op, at);
            first = false;
        }
        at += OCTO_RECORD_HEADER_BYTES + (uint32_t)octo_align_up(octo_get_u32(record + AT_SIZE), 8);
    }
}

/* On a full disk, other commands leave a quarter of a segment to those that free space. Entries may
 * not begin the last spare, and may use a quarter of the present segment if there is none. */
static void command_judge(const struct look *look, octo_index index)
{
    const struct octo_event *const event = look->event;
    struct octo_entry entry;

    if (!octo_node_entry(look->node, index, &entry) || entry.client != event->request.client ||
        entry.sequence != event->request.sequence)
        return;
    case_judged(look->world, CHECK_LOG_RESERVE);
    const uint32_t count = spares(look);
    const uint64_t size = segment_size(look, OCTO_FILE_MAIN, look->writes->segment);
    if (count <= 1 && look->writes->end + entry.size + look->config->segment_bytes / 4 >
                          (count == 0 ? size / 4 : size))
        BROKEN(look, BOUNDED,
               ABOUT_DISK SAY_NODE " gives entry " SAY_ENTRY
                                   " the space that a full disk keeps for commands that free some",
               look->id, index);
}

/* ---- Slots ----------------------------------------------------------------------------------- */

/* A follower may use the reserved slots if no snapshot could make space, as far as it is told. */
static bool may_compact(const struct look *look, octo_index base)
{
    const struct octo_event *const event = look->event;
    struct octo_message message;

    return event->kind == OCTO_EVENT_MESSAGE &&
           octo_message_decode(event->message.bytes, event->message.size, look->config->cluster_id,
                               &message) == OCTO_ERR_OK &&
           message.type == OCTO_MESSAGE_APPEND_REQUEST && message.append_request.commit > base;
}

static void slots_judge(const struct look *look, octo_index first, octo_index last)
{
    const uint64_t slots =
        look->config->log_entries_max * octo_max_u64(look->config->log_growth, 1);
    const struct octo_node_view view = view_of(look);
    const octo_index limit = view.base + slots - slots / NOOP_SHARE;
    struct octo_entry entry;

    if (last < limit || (view.role != OCTO_ROLE_LEADER && !may_compact(look, view.base)))
        return;
    case_judged(look->world, CHECK_LOG_RESERVE);
    for (octo_index index = octo_max_u64(first, limit + 1); index <= last; index++) {
        if (octo_node_entry(look->node, index, &entry) && entry.kind != OCTO_ENTRY_NOOP)
            BROKEN(look, BOUNDED,
                   SAY_NODE " gives entry " SAY_ENTRY " a slot that is reserved for no-ops",
                   look->id, index);
    }
}

/* ---- Snapshots ------------------------------------------------------------------------------- */

static bool is_spare(struct octo_file file)
{
    return file.kind == OCTO_FILE_SNAPSHOT && file.number == OCTO_SNAPSHOT_SPARE;
}

/* The spare is a file of the reserved size, or the file of an earlier snapshot. */
static void spare_follow(const struct look *look, const struct octo_disk_op *op)
{
    if (op->kind == OCTO_DISK_ALLOCATE && is_spare(op->file)) {
        look->writes->spare = op->offset + op->length >= look->config->snapshot_reserve_bytes;
    } else if (op->kind == OCTO_DISK_RENAME || op->kind == OCTO_DISK_UNLINK) {
        if (is_spare(op->file))
            look->writes->spare_due_at = look->world->now;
        look->writes->spare = (look->writes->spare && !is_spare(op->file)) ||
                              (op->kind == OCTO_DISK_RENAME && is_spare(op->target));
    }
}

/* A leader's snapshot may arrive at any time, so only those are judged that no message begins. */
static void snapshot_judge(const struct look *look)
{
    if (look->event->kind == OCTO_EVENT_MESSAGE)
        return;
    if (look->writes->spare)
        case_judged(look->world, CHECK_LOG_RESERVE);
    else if (!exempt(look->world, CHECK_LOG_RESERVE, 1u << look->id,
                     HARM_DISK_FULL | HARM_DISK_ERROR, look->writes->spare_due_at))
        BROKEN(look, BOUNDED,
               ABOUT_SNAPSHOT SAY_NODE " begins a snapshot for which it has reserved no space",
               look->id);
}

/* ---- Steps ----------------------------------------------------------------------------------- */

static void operation_follow(const struct look *look, const struct octo_disk_op *op)
{
    const bool log = op->file.kind == OCTO_FILE_MAIN || op->file.kind == OCTO_FILE_RECOVERY;

    if (op->kind == OCTO_DISK_WRITE && op->file.kind == OCTO_FILE_MAIN)
        batch_written(look, op);
    else if (log && (op->kind == OCTO_DISK_CREATE || op->kind == OCTO_DISK_ALLOCATE))
        look->writes->preparing = op->id;
    else if (op->file.kind == OCTO_FILE_SNAPSHOT)
        spare_follow(look, op);
}

static void trace_follow(const struct look *look, const struct octo_trace *trace)
{
    const struct octo_event *const event = look->event;

    if (trace->kind == OCTO_TRACE_READY) {
        look->writes->ready = true;
        mark_judge(look);
    } else if (trace->kind == OCTO_TRACE_SEGMENT) {
        look->writes->refused = false;
    } else if (trace->kind == OCTO_TRACE_SNAPSHOT_BEGUN) {
        snapshot_judge(look);
    } else if (trace->kind == OCTO_TRACE_APPEND) {
        slots_judge(look, trace->words[0], trace->words[1]);
        if (look->writes->refused && event->kind == OCTO_EVENT_REQUEST && !event->request.frees)
            command_judge(look, trace->words[0]);
    }
}

static void leases_count(struct octo_world *world)
{
    const struct octo_lease_cases cases = octo_oracles_lease_cases(replicas_of(world)->oracles);
    struct case_counts *const counts = cases_of(world);

    counts->judged[CHECK_LEASE] += cases.judged;
    counts->exempted[CHECK_LEASE] += cases.handed_over;
    counts->judged[CHECK_LEASE_RESTART] += cases.restarted;
}

void promises_look(struct octo_world *world, octo_node_id id, const struct octo_event *event,
                   const struct octo_effects *effects)
{
    struct octo_replicas *const replicas = replicas_of(world);
    struct replica *const replica = &replicas->nodes[id];
    const struct look look = {world, id, event, &replicas->config, replica->node, &replica->writes};

    if (replicas->config.lease_drift_ppm != 0)
        leases_count(world);
    if (event->kind == OCTO_EVENT_BOOT)
        replica->writes = (struct replica_writes){.spare_due_at = world->now};
    if (event->kind == OCTO_EVENT_DISK && event->disk.result == OCTO_ERR_NO_SPACE &&
        event->disk.id == replica->writes.preparing)
        replica->writes.refused = replica->writes.ready; /* A boot also allocates for repairs. */
    for (uint32_t i = 0; i < effects->count && !world->over; i++) {
        const struct octo_effect *const effect = &effects->items[i];
        if (effect->kind == OCTO_EFFECT_DISK)
            operation_follow(&look, &effect->disk);
        else if (effect->kind == OCTO_EFFECT_TRACE)
            trace_follow(&look, &effect->trace);
    }
}
