/* A snapshot's uncompressed content: the limits, members and session table, preceded by their size,
 * and then the state machine. */
#include "kernel/snapshot/state.h"

void octo_snapshot_stream_begin(struct octo_snapshots *snapshots)
{
    snapshots->stream = (struct octo_snapshot_stream){.part = OCTO_SNAPSHOT_PART_SIZE};
    octo_hash_begin(&snapshots->hash);
}

/* ---- Versions -------------------------------------------------------------------------------- */

uint32_t octo_snapshot_version_written(const struct octo_snapshots *snapshots,
                                       const struct octo_step *step)
{
    return (uint32_t)octo_max_u64(snapshots->content.machine->version,
                                  octo_machine_oldest(step->effects->machine));
}

enum octo_err octo_snapshot_version_judge(const struct octo_snapshots *snapshots,
                                          const struct octo_step *step,
                                          const struct octo_snapshot_header *header)
{
    const struct octo_machine *machine = step->effects->machine;
    const bool newer = header->machine_version > machine->version;

    if (!snapshots->config->versions)
        return newer || header->in_force < octo_machine_oldest(machine) ? OCTO_ERR_VERSION
                                                                        : OCTO_ERR_OK;
    if (!newer)
        return OCTO_ERR_OK;
    snapshots->content.version->needed = header->machine_version;
    return OCTO_ERR_OLD_MACHINE;
}

static bool machine_read(struct octo_snapshots *snapshots, const struct octo_step *step,
                         struct octo_buffer *out)
{
    struct octo_machine_context *context = snapshots->content.machine;
    const uint32_t in_force = context->version;

    if (context->frozen != NULL) {
        struct octo_machine_context *frozen = &snapshots->frozen.context;
        const bool ended = step->effects->machine->snapshot(frozen, &snapshots->stream.cursor, out);
        context->failure = frozen->failure;
        return ended;
    }
    context->version = octo_snapshot_version_written(snapshots, step);
    const bool ended = step->effects->machine->snapshot(context, &snapshots->stream.cursor, out);
    context->version = in_force;
    return ended;
}

static enum octo_err machine_write(struct octo_snapshots *snapshots, const struct octo_step *step,
                                   const uint8_t *raw, uint32_t size, bool last)
{
    const struct octo_snapshot_header *header = &snapshots->scan.header;
    const struct octo_snapshot_content *content = &snapshots->content;
    const struct octo_machine *machine = step->effects->machine;

    content->machine->version = header->machine_version;
    const enum octo_err err = machine->restore(content->machine, raw, size, last);
    content->machine->version = header->in_force;
    content->version->recorded = header->versioned;
    content->version->used = true;
    if (last && header->machine_version < machine->version)
        step->probes[OCTO_MARK_SNAPSHOT_OLDER]++;
    return err;
}

/* ---- Out ------------------------------------------------------------------------------------- */

/* Encodes the part MEMBERS, which is empty if the members are still the initial ones. */
static uint32_t members_bytes(const struct octo_members *members,
                              uint8_t at[OCTO_SNAPSHOT_MEMBERS_BYTES_MAX])
{
    if (members->index == 0)
        return 0;
    const uint32_t size = octo_members_encode(members, at + OCTO_SNAPSHOT_MEMBERS_HEAD);
    octo_put_u64(at, members->index);
    octo_put_u64(at + 8, size);
    return OCTO_SNAPSHOT_MEMBERS_HEAD + size;
}

static bool members_read(const struct octo_members *members, uint64_t *cursor,
                         struct octo_buffer *out)
{
    uint8_t bytes[OCTO_SNAPSHOT_MEMBERS_BYTES_MAX];
    const uint32_t size = members_bytes(members, bytes);

    out->size = (uint32_t)octo_min_u64(size - *cursor, out->capacity);
    memcpy(out->bytes, bytes + *cursor, out->size);
    *cursor += out->size;
    return *cursor == size;
}

static uint64_t kernel_bytes(const struct octo_snapshots *snapshots)
{
    uint8_t members[OCTO_SNAPSHOT_MEMBERS_BYTES_MAX];

    return OCTO_LIMITS_BYTES + members_bytes(snapshots->content.members, members) +
           octo_sessions_image_bytes(snapshots->content.sessions);
}

/* Fills out from the present part; true when that part is at its end. */
static bool part_read(struct octo_snapshots *snapshots, const struct octo_step *step,
                      struct octo_buffer *out)
{
    struct octo_snapshot_stream *stream = &snapshots->stream;
    const struct octo_sessions *sessions = snapshots->content.sessions;

    switch ((enum octo_snapshot_part)stream->part) {
    case OCTO_SNAPSHOT_PART_SIZE:
        octo_assert(out->capacity >= 8);
        octo_put_u64(out->bytes, kernel_bytes(snapshots));
        out->size = 8;
        return true;
    case OCTO_SNAPSHOT_PART_LIMITS:
        octo_assert(out->capacity >= OCTO_LIMITS_BYTES);
        octo_limits_encode(out->bytes, octo_sessions_limits(sessions));
        out->size = OCTO_LIMITS_BYTES;
        return true;
    case OCTO_SNAPSHOT_PART_MEMBERS:
        return members_read(snapshots->content.members, &stream->cursor, out);
    case OCTO_SNAPSHOT_PART_SESSIONS:
        return octo_sessions_snapshot(sessions, &stream->cursor, out);
    case OCTO_SNAPSHOT_PART_MACHINE:
        return machine_read(snapshots, step, out);
    case OCTO_SNAPSHOT_PART_END:
        break;
    }
    return true;
}

bool octo_snapshot_stream_read(struct octo_snapshots *snapshots, const struct octo_step *step,
                               uint8_t *raw, uint32_t capacity, uint32_t *size)
{
    struct octo_snapshot_stream *stream = &snapshots->stream;

    *size = 0;
    while (stream->part != OCTO_SNAPSHOT_PART_END && *size < capacity) {
        struct octo_buffer out = {.bytes = raw + *size, .capacity = capacity - *size};
        const bool ended = part_read(snapshots, step, &out);
        if (octo_snapshot_machine_failed(snapshots))
            return false;
        octo_assert(out.size <= out.capacity);
        *size += out.size;
        if (ended) {
            stream->part++;
            stream->cursor = 0;
            if (stream->part == OCTO_SNAPSHOT_PART_MACHINE && octo_snapshot_freeze(snapshots, step))
                break;
        } else if (out.size == 0) { /* the next piece may need a whole buffer */
            octo_assert(*size > 0);
            break;
        }
    }
    octo_hash_add(&snapshots->hash, raw, *size);
    return stream->part == OCTO_SNAPSHOT_PART_END;
}

/* ---- In -------------------------------------------------------------------------------------- */

void octo_snapshots_state_destroy(struct octo_snapshots *snapshots,
                                  const struct octo_machine *machine)
{
    const bool exists = snapshots->state_exists;

    octo_snapshot_thaw(snapshots, machine);
    snapshots->state_exists = false;
    if (exists && machine->destroy != NULL)
        machine->destroy(snapshots->content.machine);
}

/* Resets the whole state to empty, under these limits. */
static enum octo_err state_clear(struct octo_snapshots *snapshots, const struct octo_step *step,
                                 const struct octo_limits *limits)
{
    const struct octo_snapshot_content *content = &snapshots->content;
    const enum octo_err err = octo_limits_room(limits, snapshots->config);

    octo_assert(step->effects->machine != NULL);
    if (err != OCTO_ERR_OK) {
        *content->wanted = *limits;
        return err;
    }
    octo_members_first(content->members, snapshots->config->node_count);
    octo_sessions_clear(content->sessions, limits);
    octo_snapshots_state_destroy(snapshots, step->effects->machine);
    content->machine->allocator =
        octo_allocator_init(content->machine_memory, octo_limits_memory(limits));
    content->machine->machine = step->effects->machine;
    content->machine->time = 0;
    content->machine->due = 0;
    content->machine->version = octo_machine_oldest(step->effects->machine);
    *content->version = (struct octo_version_state){.recorded = false};
    const enum octo_err made = step->effects->machine->init(content->machine);
    snapshots->state_exists = made == OCTO_ERR_OK;
    return made;
}

enum octo_err octo_snapshot_state_clear(struct octo_snapshots *snapshots,
                                        const struct octo_step *step)
{
    return state_clear(snapshots, step, snapshots->content.limits);
}

/* Consumes bytes of a header of `size` bytes. Returns true when it is complete. */
static bool head_take(struct octo_snapshot_stream *stream, uint32_t size, const uint8_t *raw,
                      uint32_t raw_size, uint32_t *used)
{
    *used = (uint32_t)octo_min_u64(size - stream->have, raw_size);
    memcpy(stream->head + stream->have, raw, *used);
    stream->have += *used;
    if (stream->have < size)
        return false;
    stream->have = 0;
    return true;
}

/* Version 1 has no LIMITS part; its session table holds the limits. */
static enum octo_err size_take(struct octo_snapshots *snapshots)
{
    struct octo_snapshot_stream *stream = &snapshots->stream;
    const uint32_t limits = snapshots->scan.header.version == 1 ? 0 : OCTO_LIMITS_BYTES;
    const uint64_t size = octo_get_u64(stream->head);

    if (size <= limits)
        return OCTO_ERR_MALFORMED;
    stream->left = size - limits;
    stream->part = limits != 0 ? OCTO_SNAPSHOT_PART_LIMITS : OCTO_SNAPSHOT_PART_SESSIONS;
    return OCTO_ERR_OK;
}

static enum octo_err limits_take(struct octo_snapshots *snapshots, const struct octo_step *step)
{
    struct octo_limits limits;
    const enum octo_err err = octo_limits_decode(snapshots->stream.head, &limits);

    snapshots->stream.part =
        snapshots->scan.header.members ? OCTO_SNAPSHOT_PART_MEMBERS : OCTO_SNAPSHOT_PART_SESSIONS;
    return err == OCTO_ERR_OK ? state_clear(snapshots, step, &limits) : err;
}

/* Consumes bytes of the members: first the header with their size, then the rest. */
static enum octo_err members_take(struct octo_snapshots *snapshots, const uint8_t *raw,
                                  uint32_t size, uint32_t *used)
{
    struct octo_snapshot_stream *stream = &snapshots->stream;
    struct octo_members *members = snapshots->content.members;
    const uint32_t whole = stream->members != 0 ? stream->members : OCTO_SNAPSHOT_MEMBERS_HEAD;

    if (!head_take(stream, whole, raw, size, used))
        return OCTO_ERR_OK;
    const uint64_t bytes = octo_get_u64(stream->head + 8);
    if (stream->members == 0) {
        if (bytes == 0 || bytes > OCTO_MEMBERS_BYTES_MAX || stream->left <= whole + bytes)
            return OCTO_ERR_MALFORMED;
        stream->have = whole;
        stream->members = whole + (uint32_t)bytes;
        return OCTO_ERR_OK;
    }
    const enum octo_err err =
        octo_members_decode(stream->head + OCTO_SNAPSHOT_MEMBERS_HEAD, (uint32_t)bytes, members);
    members->index = octo_get_u64(stream->head);
    stream->left -= whole;
    stream->part = OCTO_SNAPSHOT_PART_SESSIONS;
    return members->index == 0 || members->index > snapshots->scan.header.position.index
               ? OCTO_ERR_MALFORMED
               : err;
}

static enum octo_err sessions_take(struct octo_snapshots *snapshots, const uint8_t *raw,
                                   uint32_t size)
{
    const struct octo_snapshot_content *content = &snapshots->content;
    const uint8_t version = snapshots->scan.header.version == 1 ? 1 : 2; /* the table's version */
    const enum octo_err err =
        octo_sessions_restore(content->sessions, version, raw, size, snapshots->stream.left == 0);

    if (err == OCTO_ERR_ROOM_SESSIONS || err == OCTO_ERR_ROOM_RESULTS)
        *content->wanted = *octo_sessions_limits(content->sessions);
    return err;
}

/* Consumes bytes of the current part, and sets *used to their number. */
static enum octo_err part_write(struct octo_snapshots *snapshots, const struct octo_step *step,
                                const uint8_t *raw, uint32_t size, uint32_t *used)
{
    struct octo_snapshot_stream *stream = &snapshots->stream;

    *used = size;
    switch ((enum octo_snapshot_part)stream->part) {
    case OCTO_SNAPSHOT_PART_SIZE:
        return head_take(stream, 8, raw, size, used) ? size_take(snapshots) : OCTO_ERR_OK;
    case OCTO_SNAPSHOT_PART_LIMITS:
        return head_take(stream, OCTO_LIMITS_BYTES, raw, size, used) ? limits_take(snapshots, step)
                                                                     : OCTO_ERR_OK;
    case OCTO_SNAPSHOT_PART_MEMBERS:
        return members_take(snapshots, raw, size, used);
    case OCTO_SNAPSHOT_PART_SESSIONS:
        *used = (uint32_t)octo_min_u64(stream->left, size);
        stream->left -= *used;
        if (stream->left == 0)
            stream->part = OCTO_SNAPSHOT_PART_MACHINE;
        return sessions_take(snapshots, raw, *used);
    case OCTO_SNAPSHOT_PART_MACHINE:
        return machine_write(snapshots, step, raw, size, false);
    case OCTO_SNAPSHOT_PART_END:
        break;
    }
    return OCTO_ERR_MALFORMED;
}

enum octo_err octo_snapshot_stream_write(struct octo_snapshots *snapshots,
                                         const struct octo_step *step, const uint8_t *raw,
                                         uint32_t size, bool last)
{
    struct octo_snapshot_stream *stream = &snapshots->stream;

    while (size > 0) {
        uint32_t used;
        const enum octo_err err = part_write(snapshots, step, raw, size, &used);
        if (err != OCTO_ERR_OK)
            return err;
        raw += used;
        size -= used;
    }
    if (!last)
        return OCTO_ERR_OK;
    if (stream->part != OCTO_SNAPSHOT_PART_MACHINE)
        return OCTO_ERR_MALFORMED;
    stream->part = OCTO_SNAPSHOT_PART_END;
    return machine_write(snapshots, step, raw, 0, true);
}
