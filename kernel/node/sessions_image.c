/* The session table as bytes of a snapshot: docs/internals/formats.md, "Session table". */
#include "kernel/node/sessions_state.h"

#define HEADER_BYTES  SESSION_IMAGE_HEADER_BYTES
#define SESSION_BYTES SESSION_IMAGE_BYTES

/* Size of a session in version 1. */
#define OLD_SESSION_BYTES 40u

#define PART_END UINT32_MAX

/* ---- Out ------------------------------------------------------------------------------------- */

static uint32_t kept_bytes(const struct octo_sessions *sessions, const struct session *session)
{
    return session_result_kept(sessions, session) ? session->size : 0;
}

/* Returns the next session in image order (after 0: the first), or PART_END after the last. */
static uint32_t session_after(const struct octo_sessions *sessions, uint32_t number)
{
    uint32_t next = number != 0 ? session_at(sessions, number)->next : sessions->lists[false].first;

    if (next == 0 && (number == 0 || !session_at(sessions, number)->opened))
        next = sessions->lists[true].first;
    return next != 0 ? next : PART_END;
}

static uint32_t session_bytes(uint8_t version)
{
    return version == 1 ? OLD_SESSION_BYTES : SESSION_BYTES;
}

uint64_t octo_sessions_image_bytes(const struct octo_sessions *sessions)
{
    uint64_t bytes = HEADER_BYTES + (uint64_t)sessions->count * SESSION_BYTES;
    uint32_t at = session_after(sessions, 0);

    for (; at != PART_END; at = session_after(sessions, at))
        bytes += kept_bytes(sessions, session_at(sessions, at));
    return bytes;
}

static void header_put(const struct octo_sessions *sessions, uint8_t *head)
{
    octo_put_u32(head, sessions->count);
    octo_put_u32(head + 4, 0);
    octo_put_u64(head + 8, sessions->stream);
    octo_put_u64(head + 16, sessions->kept_from);
    octo_put_u64(head + 24, sessions->gone_before);
}

static void session_put(const struct octo_sessions *sessions, const struct session *session,
                        uint8_t *head)
{
    octo_put_u64(head, session->client);
    octo_put_u64(head + 8, session->sequence);
    octo_put_u64(head + 16, session->hash);
    octo_put_u64(head + 24, session->position);
    octo_put_u64(head + 32, session->used);
    octo_put_u32(head + 40, session->size);
    octo_put_u16(head + 44, session_result_kept(sessions, session));
    octo_put_u16(head + 46, session->opened);
}

/* Copies as much of source as fits, from *at on. Returns true when all of it is copied. */
static bool part_copy(const uint8_t *source, uint32_t size, uint32_t *at, struct octo_buffer *out)
{
    const uint32_t run = (uint32_t)octo_min_u64(size - *at, out->capacity - out->size);

    if (run > 0)
        memcpy(out->bytes + out->size, source + *at, run);
    out->size += run;
    *at += run;
    return *at == size;
}

/* The cursor's upper half is the part (0: the header, otherwise a session's number). Its lower half
 * is the number of bytes of that part already written. */
bool octo_sessions_snapshot(const struct octo_sessions *sessions, uint64_t *cursor,
                            struct octo_buffer *out)
{
    uint32_t part = (uint32_t)(*cursor >> 32);
    uint32_t at = (uint32_t)*cursor;
    uint8_t head[SESSION_BYTES];

    out->size = 0;
    while (part != PART_END) {
        uint32_t head_bytes = HEADER_BYTES;
        uint32_t result_bytes = 0;
        const uint8_t *result = NULL;
        if (part == 0) {
            header_put(sessions, head);
        } else {
            struct session *session = session_at(sessions, part);
            session_put(sessions, session, head);
            head_bytes = SESSION_BYTES;
            result_bytes = kept_bytes(sessions, session);
            result = session_result(sessions, session);
        }
        bool whole = at >= head_bytes || part_copy(head, head_bytes, &at, out);
        if (whole && result_bytes > 0) {
            uint32_t result_out = at - head_bytes;
            whole = part_copy(result, result_bytes, &result_out, out);
            at = head_bytes + result_out;
        }
        if (!whole)
            break;
        part = session_after(sessions, part);
        at = 0;
    }
    *cursor = (uint64_t)part << 32 | at;
    return part == PART_END;
}

/* ---- In: heads ------------------------------------------------------------------------------- */

static enum octo_err old_header_take(struct octo_sessions *sessions, const uint8_t *head)
{
    struct octo_limits limits = sessions->limits;

    limits.sessions_max = octo_get_u32(head + 4);
    limits.result_bytes_max = octo_get_u32(head + 12);
    sessions->stream = octo_get_u64(head + 16);
    if (!octo_config_limits_ok(limits.sessions_max, limits.result_bytes_max,
                               limits.machine_memory_bytes) ||
        octo_get_u32(head + 8) != session_ring_bytes(&limits) || octo_get_u64(head + 24) != 0)
        return OCTO_ERR_MALFORMED;
    sessions->limits = limits;
    if (limits.sessions_max > sessions->space)
        return OCTO_ERR_ROOM_SESSIONS;
    if (limits.result_bytes_max > sessions->result_space)
        return OCTO_ERR_ROOM_RESULTS;
    const uint64_t ring = session_ring_bytes(&limits);
    sessions->kept_from = sessions->stream > ring ? sessions->stream - ring : 0;
    return OCTO_ERR_OK;
}

static enum octo_err header_take(struct octo_sessions *sessions, uint8_t version,
                                 const uint8_t *head)
{
    enum octo_err err = OCTO_ERR_OK;

    if (version == 1) {
        err = old_header_take(sessions, head);
    } else {
        sessions->stream = octo_get_u64(head + 8);
        sessions->kept_from = octo_get_u64(head + 16);
        sessions->gone_before = octo_get_u64(head + 24);
        if (octo_get_u32(head + 4) != 0 || sessions->kept_from > sessions->stream ||
            sessions->stream - sessions->kept_from > session_ring_bytes(&sessions->limits))
            err = OCTO_ERR_MALFORMED;
    }
    sessions->restore.count = octo_get_u32(head);
    if (err == OCTO_ERR_OK && sessions->restore.count > sessions->limits.sessions_max)
        err = OCTO_ERR_MALFORMED;
    sessions->restore.headed = err == OCTO_ERR_OK;
    return err;
}

/* Reads a session's header. Returns false if its flags are invalid. */
static bool head_read(uint8_t version, const uint8_t *head, struct session *session, uint32_t *kept)
{
    *session = (struct session){
        .client = octo_get_u64(head),
        .sequence = octo_get_u64(head + 8),
        .hash = octo_get_u64(head + 16),
        .position = octo_get_u64(head + 24),
    };
    if (version == 1) {
        session->size = octo_get_u32(head + 32);
        *kept = octo_get_u32(head + 36);
        return true;
    }
    session->used = octo_get_u64(head + 32);
    session->size = octo_get_u32(head + 40);
    *kept = octo_get_u16(head + 44);
    session->opened = octo_get_u16(head + 46) == 1;
    return octo_get_u16(head + 46) <= 1;
}

/* Whether a valid table could hold this session after those restored so far. */
static bool session_ok(const struct octo_sessions *sessions, const struct session *session,
                       uint32_t kept)
{
    const uint32_t last = sessions->lists[true].last;

    if (session->client == 0 || session->size > sessions->limits.result_bytes_max)
        return false;
    if (session->opened ? last != 0 && session->used < session_at(sessions, last)->used
                        : last != 0 || session->used != 0 || session->sequence == 0)
        return false;
    if (session->size <= SESSION_SHORT_BYTES)
        return session->position == 0 && kept == 1 &&
               (session->sequence != 0 || session->size == 0);
    return session->sequence != 0 && session->size <= sessions->stream &&
           session->position <= sessions->stream - session->size &&
           kept == (session_result_kept(sessions, session) ? 1 : 0);
}

/* ---- In: pieces ------------------------------------------------------------------------------ */

static enum octo_err session_complete(struct octo_sessions *sessions)
{
    struct session *session = session_at(sessions, sessions->restore.at);

    if (session_result_kept(sessions, session) &&
        octo_hash(session_result(sessions, session), session->size, 0) != session->hash)
        return OCTO_ERR_MALFORMED;
    return OCTO_ERR_OK;
}

static enum octo_err session_take(struct octo_sessions *sessions, uint8_t version,
                                  const uint8_t *head)
{
    struct session read;
    uint32_t kept;

    if (!head_read(version, head, &read, &kept) || sessions->count == sessions->restore.count ||
        !session_ok(sessions, &read, kept) || session_find(sessions, read.client, read.opened) != 0)
        return OCTO_ERR_MALFORMED;
    const uint32_t number = session_add(sessions, read.client, read.opened);
    struct session *session = session_at(sessions, number);
    read.next = session->next;
    read.previous = session->previous;
    *session = read;
    sessions->restore.at = number;
    sessions->restore.missing = kept_bytes(sessions, session);
    return sessions->restore.missing > 0 ? OCTO_ERR_OK : session_complete(sessions);
}

/* Consumes result bytes of the last session, and returns how many. */
static uint32_t result_take(struct octo_sessions *sessions, const uint8_t *bytes, uint32_t size)
{
    struct session_restore *restore = &sessions->restore;
    struct session *session = session_at(sessions, restore->at);
    const uint32_t run = (uint32_t)octo_min_u64(restore->missing, size);

    memcpy(session_result(sessions, session) + session->size - restore->missing, bytes, run);
    restore->missing -= run;
    return run;
}

/* Consumes bytes of a header (*used of them), and processes it once it is complete. */
static enum octo_err head_take(struct octo_sessions *sessions, uint8_t version,
                               const uint8_t *bytes, uint32_t size, uint32_t *used)
{
    struct session_restore *restore = &sessions->restore;
    const uint32_t whole = restore->headed ? session_bytes(version) : HEADER_BYTES;
    const uint32_t run = (uint32_t)octo_min_u64(whole - restore->have, size);

    memcpy(restore->head + restore->have, bytes, run);
    restore->have += run;
    *used = run;
    if (restore->have < whole)
        return OCTO_ERR_OK;
    restore->have = 0;
    return restore->headed ? session_take(sessions, version, restore->head)
                           : header_take(sessions, version, restore->head);
}

enum octo_err octo_sessions_restore(struct octo_sessions *sessions, uint8_t version,
                                    const uint8_t *bytes, uint32_t size, bool last)
{
    struct session_restore *restore = &sessions->restore;
    enum octo_err err = OCTO_ERR_OK;

    octo_assert(version == 1 || version == 2);
    while (size > 0 && err == OCTO_ERR_OK) {
        uint32_t used;
        if (restore->missing > 0) {
            used = result_take(sessions, bytes, size);
            if (restore->missing == 0)
                err = session_complete(sessions);
        } else {
            err = head_take(sessions, version, bytes, size, &used);
        }
        bytes += used;
        size -= used;
    }
    if (err != OCTO_ERR_OK || !last)
        return err;
    if (!restore->headed || restore->have > 0 || restore->missing > 0 ||
        sessions->count != restore->count)
        return OCTO_ERR_MALFORMED;
    *restore = (struct session_restore){.headed = false};
    return OCTO_ERR_OK;
}
