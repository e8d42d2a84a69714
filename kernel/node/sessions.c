/* Sessions are stored in an array, and found through an open-addressing index that is at most half
 * full. Each is in one of two lists: implicit sessions in order of creation, and opened ones in
 * order of last use, so that the first expires next.
 *
 * A long result begins at position p of an endless stream and is stored at ring[p % P], where P >=
 * R is this node's capacity. To stay contiguous it runs on past P instead of wrapping; the ring has
 * space for one extra result. A later result overwrites its bytes only if it ends beyond p + P, and
 * by then the rule in sessions.h has dropped it. */
#include "kernel/node/sessions_state.h"

#define LONG_BYTES      256u                  /* share of the ring per session */
#define GOLDEN          0x9e3779b97f4a7c15ull /* multiplicative hashing (Knuth, 6.4) */
#define FREED_PER_ENTRY 2u

/* ---- Memory ---------------------------------------------------------------------------------- */

static uint32_t index_slots(const struct octo_config *config)
{
    uint32_t slots = 2;
    while (slots < 2 * config->sessions_max)
        slots *= 2;
    return slots;
}

uint32_t session_ring_bytes(const struct octo_limits *limits)
{
    return (uint32_t)octo_max_u64((uint64_t)LONG_BYTES * limits->sessions_max,
                                  limits->result_bytes_max);
}

size_t octo_sessions_bytes(const struct octo_config *config)
{
    const struct octo_limits space = octo_limits_of(config);
    size_t bytes = octo_align_up(sizeof(struct octo_sessions), 64);
    bytes += octo_align_up((size_t)index_slots(config) * sizeof(uint32_t), 64);
    bytes += octo_align_up((size_t)space.sessions_max * sizeof(struct session), 64);
    bytes += octo_align_up((size_t)session_ring_bytes(&space) + space.result_bytes_max, 64);
    return bytes;
}

static void *must_alloc(struct octo_arena *arena, size_t size)
{
    void *block = octo_arena_alloc(arena, size);
    octo_assert(block != NULL);
    return block;
}

struct octo_sessions *octo_sessions_init(const struct octo_config *config, struct octo_arena *arena)
{
    const struct octo_limits space = octo_limits_of(config);
    struct octo_sessions *sessions = must_alloc(arena, sizeof *sessions);
    const uint32_t slots = index_slots(config);

    sessions->space = space.sessions_max;
    sessions->index_mask = slots - 1;
    sessions->ring_bytes = session_ring_bytes(&space);
    sessions->result_space = space.result_bytes_max;
    sessions->index = must_alloc(arena, (size_t)slots * sizeof(uint32_t));
    sessions->sessions = must_alloc(arena, (size_t)sessions->space * sizeof(struct session));
    sessions->ring = must_alloc(arena, (size_t)sessions->ring_bytes + sessions->result_space);
    octo_sessions_clear(sessions, &space);
    return sessions;
}

static enum octo_err space_judge(const struct octo_sessions *sessions,
                                 const struct octo_limits *limits)
{
    if (limits->sessions_max > sessions->space)
        return OCTO_ERR_ROOM_SESSIONS;
    return limits->result_bytes_max > sessions->result_space ? OCTO_ERR_ROOM_RESULTS : OCTO_ERR_OK;
}

void octo_sessions_clear(struct octo_sessions *sessions, const struct octo_limits *limits)
{
    octo_assert(space_judge(sessions, limits) == OCTO_ERR_OK);
    memset(sessions->index, 0, ((size_t)sessions->index_mask + 1) * sizeof(uint32_t));
    memset(sessions->lists, 0, sizeof sessions->lists);
    sessions->restore = (struct session_restore){.headed = false};
    sessions->limits = *limits;
    sessions->time = 0;
    sessions->gone_before = 0;
    sessions->stream = 0;
    sessions->kept_from = 0;
    sessions->count = 0;
    sessions->freed = 0;
    sessions->touched = 0;
}

const struct octo_limits *octo_sessions_limits(const struct octo_sessions *sessions)
{
    return &sessions->limits;
}

enum octo_err octo_sessions_raise(struct octo_sessions *sessions, const struct octo_limits *limits)
{
    struct octo_limits *present = &sessions->limits;
    const enum octo_err err = space_judge(sessions, limits);

    if (err != OCTO_ERR_OK)
        return err;
    present->sessions_max = (uint32_t)octo_max_u64(present->sessions_max, limits->sessions_max);
    present->result_bytes_max =
        (uint32_t)octo_max_u64(present->result_bytes_max, limits->result_bytes_max);
    octo_limits_memory_set(present,
                           octo_max_u64(octo_limits_memory(present), octo_limits_memory(limits)));
    present->session_idle_ns = limits->session_idle_ns;
    return OCTO_ERR_OK;
}

/* ---- The index ------------------------------------------------------------------------------- */

static uint32_t home_of(const struct octo_sessions *sessions, octo_client_id client)
{
    return (uint32_t)((client * GOLDEN >> 32) * (sessions->index_mask + 1ull) >> 32);
}

/* Returns the session's slot in the index, or the empty slot where it belongs. */
static uint32_t slot_of(const struct octo_sessions *sessions, octo_client_id client, bool opened)
{
    uint32_t at = home_of(sessions, client);

    while (sessions->index[at] != 0) {
        const struct session *session = session_at(sessions, sessions->index[at]);
        if (session->client == client && session->opened == opened)
            break;
        at = (at + 1) & sessions->index_mask;
    }
    return at;
}

/* Empties a slot. A later item moves into the hole if its probe sequence passed through it, or it
 * would not be found again (Knuth, 6.4, algorithm R). */
static void slot_free(struct octo_sessions *sessions, uint32_t hole)
{
    const uint32_t mask = sessions->index_mask;

    for (uint32_t at = (hole + 1) & mask; sessions->index[at] != 0; at = (at + 1) & mask) {
        const uint32_t home = home_of(sessions, session_at(sessions, sessions->index[at])->client);
        if (((at - home) & mask) < ((at - hole) & mask))
            continue;
        sessions->index[hole] = sessions->index[at];
        hole = at;
    }
    sessions->index[hole] = 0;
}

uint32_t session_find(const struct octo_sessions *sessions, octo_client_id client, bool opened)
{
    return sessions->index[slot_of(sessions, client, opened)];
}

/* ---- Places and lists ------------------------------------------------------------------------ */

static void list_append(struct octo_sessions *sessions, uint32_t number)
{
    struct session *session = session_at(sessions, number);
    struct session_list *list = &sessions->lists[session->opened];

    session->next = 0;
    session->previous = list->last;
    if (list->last != 0)
        session_at(sessions, list->last)->next = number;
    else
        list->first = number;
    list->last = number;
}

static void list_remove(struct octo_sessions *sessions, uint32_t number)
{
    const struct session *session = session_at(sessions, number);
    struct session_list *list = &sessions->lists[session->opened];

    if (session->previous != 0)
        session_at(sessions, session->previous)->next = session->next;
    else
        list->first = session->next;
    if (session->next != 0)
        session_at(sessions, session->next)->previous = session->previous;
    else
        list->last = session->previous;
}

uint32_t session_add(struct octo_sessions *sessions, octo_client_id client, bool opened)
{
    const uint32_t slot = slot_of(sessions, client, opened);
    uint32_t number = sessions->freed;

    octo_assert(sessions->count < sessions->limits.sessions_max);
    octo_assert(sessions->index[slot] == 0);
    if (number != 0)
        sessions->freed = session_at(sessions, number)->next;
    else
        number = ++sessions->touched;
    octo_assert(number <= sessions->space);
    sessions->index[slot] = number;
    sessions->count++;
    struct session *session = session_at(sessions, number);
    memset(session, 0, sizeof *session);
    session->client = client;
    session->opened = opened;
    list_append(sessions, number);
    return number;
}

static void session_remove(struct octo_sessions *sessions, uint32_t number)
{
    struct session *session = session_at(sessions, number);

    slot_free(sessions, slot_of(sessions, session->client, session->opened));
    list_remove(sessions, number);
    sessions->count--;
    session->next = sessions->freed;
    sessions->freed = number;
}

/* ---- Time ------------------------------------------------------------------------------------ */

static bool is_gone(const struct octo_sessions *sessions, const struct session *session)
{
    return session->opened && session->used < sessions->gone_before;
}

/* Returns the session's number, or 0 if it is absent or has expired. */
static inline uint32_t living_find(const struct octo_sessions *sessions, octo_client_id client,
                                   bool opened)
{
    const uint32_t number = session_find(sessions, client, opened);

    return number != 0 && is_gone(sessions, session_at(sessions, number)) ? 0 : number;
}

/* Expired sessions stay expired when session_idle_ns is raised. */
static octo_time_ns gone_before_at(const struct octo_sessions *sessions, octo_time_ns time)
{
    const octo_time_ns idle = sessions->limits.session_idle_ns;

    return octo_max_u64(sessions->gone_before, time > idle ? time - idle : 0);
}

uint32_t octo_sessions_advance(struct octo_sessions *sessions, octo_time_ns time)
{
    const struct session_list *opened = &sessions->lists[true];
    uint32_t freed = 0;

    sessions->time = octo_max_u64(sessions->time, time);
    sessions->gone_before = gone_before_at(sessions, sessions->time);
    while (freed < FREED_PER_ENTRY && opened->first != 0 &&
           is_gone(sessions, session_at(sessions, opened->first))) {
        session_remove(sessions, opened->first);
        freed++;
    }
    return freed;
}

bool octo_sessions_full(const struct octo_sessions *sessions, octo_time_ns time)
{
    const uint32_t oldest = sessions->lists[true].first;

    if (sessions->count < sessions->limits.sessions_max)
        return false;
    return oldest == 0 || session_at(sessions, oldest)->used >= gone_before_at(sessions, time);
}

/* ---- Opened sessions ------------------------------------------------------------------------- */

bool octo_sessions_open(struct octo_sessions *sessions, octo_client_id client)
{
    octo_assert(client != 0);
    if (sessions->count == sessions->limits.sessions_max)
        return false;
    struct session *session = session_at(sessions, session_add(sessions, client, true));
    session->used = sessions->time;
    session->hash = octo_hash(NULL, 0, 0);
    return true;
}

bool octo_sessions_close(struct octo_sessions *sessions, octo_client_id client)
{
    const uint32_t number = living_find(sessions, client, true);

    if (number != 0)
        session_remove(sessions, number);
    return number != 0;
}

struct octo_session_found octo_sessions_find(const struct octo_sessions *sessions,
                                             octo_client_id client, bool opened)
{
    octo_assert(client != 0);
    return (struct octo_session_found){client, opened, living_find(sessions, client, opened)};
}

bool octo_sessions_use(struct octo_sessions *sessions, struct octo_session_found found)
{
    const uint32_t number = found.place;

    octo_assert(found.opened);
    if (number == 0)
        return false;
    struct session *session = session_at(sessions, number);
    session->used = sessions->time;
    list_remove(sessions, number);
    list_append(sessions, number);
    return true;
}

/* ---- Commands -------------------------------------------------------------------------------- */

enum octo_session_verdict octo_sessions_look(const struct octo_sessions *sessions,
                                             struct octo_session_found found, uint64_t sequence,
                                             const uint8_t **result, uint32_t *size)
{
    const uint32_t number = found.place;

    octo_assert(sequence != 0);
    *result = NULL;
    *size = 0;
    if (found.opened && number == 0)
        return OCTO_SESSION_GONE;
    if (number == 0)
        return sessions->count < sessions->limits.sessions_max ? OCTO_SESSION_NEW
                                                               : OCTO_SESSION_FULL;
    struct session *session = session_at(sessions, number);
    if (sequence > session->sequence)
        return OCTO_SESSION_NEW;
    if (sequence < session->sequence)
        return OCTO_SESSION_SUPERSEDED;
    if (!session_result_kept(sessions, session))
        return OCTO_SESSION_STALE;
    *result = session_result(sessions, session);
    *size = session->size;
    return OCTO_SESSION_DUPLICATE;
}

/* Allocates the next bytes of the stream for a long result, and drops results that are too old. */
static uint64_t stream_take(struct octo_sessions *sessions, uint32_t size)
{
    const uint64_t position = sessions->stream;
    const uint64_t ring = session_ring_bytes(&sessions->limits);

    sessions->stream += size;
    if (sessions->stream > ring)
        sessions->kept_from = octo_max_u64(sessions->kept_from, sessions->stream - ring);
    return position;
}

OCTO_FLAT void octo_sessions_record(struct octo_sessions *sessions, struct octo_session_found found,
                                    uint64_t sequence, const uint8_t *result, uint32_t size)
{
    uint32_t number = found.place;

    octo_assert(size <= sessions->limits.result_bytes_max);
    octo_assert(result != NULL || size == 0);
    octo_assert(!found.opened || number != 0);
    if (number == 0)
        number = session_add(sessions, found.client, false);
    struct session *session = session_at(sessions, number);
    octo_assert(session->client == found.client);
    octo_assert(sequence > session->sequence);
    session->sequence = sequence;
    session->size = size;
    session->hash = octo_hash(result, size, 0);
    session->position = size > SESSION_SHORT_BYTES ? stream_take(sessions, size) : 0;
    if (size > 0)
        memcpy(session_result(sessions, session), result, size);
}

uint32_t octo_sessions_count(const struct octo_sessions *sessions)
{
    return sessions->count;
}

uint32_t octo_sessions_expired(const struct octo_sessions *sessions, octo_time_ns time)
{
    const octo_time_ns limit = gone_before_at(sessions, time);
    uint32_t count = 0;

    for (uint32_t at = sessions->lists[true].first;
         at != 0 && session_at(sessions, at)->used < limit; at = session_at(sessions, at)->next)
        count++;
    return count;
}

static uint64_t session_digest(const struct session *session)
{
    uint64_t digest = octo_mix(session->client ^ GOLDEN);
    digest = octo_mix(digest ^ session->sequence);
    digest = octo_mix(digest ^ session->hash);
    digest = octo_mix(digest ^ session->position);
    digest = octo_mix(digest ^ session->used);
    return octo_mix(digest ^ ((uint64_t)session->opened << 32 | session->size));
}

uint64_t octo_sessions_digest(const struct octo_sessions *sessions)
{
    uint8_t limits[OCTO_LIMITS_BYTES];
    uint64_t digest = 0;

    for (uint32_t slot = 0; slot <= sessions->index_mask; slot++) {
        if (sessions->index[slot] != 0)
            digest += session_digest(session_at(sessions, sessions->index[slot]));
    }
    digest = octo_mix(octo_mix(digest ^ sessions->count) ^ sessions->stream);
    octo_limits_encode(limits, &sessions->limits);
    digest = octo_mix(octo_mix(digest ^ sessions->kept_from) ^ sessions->gone_before);
    return octo_hash(limits, sizeof limits, digest);
}

/* ---- Invariants ------------------------------------------------------------------------------ */

static void session_check(const struct octo_sessions *sessions, uint32_t number)
{
    struct session *session = session_at(sessions, number);

    octo_assert(session->client != 0);
    octo_assert(session->sequence != 0 || session->opened);
    octo_assert(session->size <= sessions->limits.result_bytes_max);
    octo_assert(session_find(sessions, session->client, session->opened) == number);
    octo_assert(session->position <= sessions->stream);
    if (session_result_kept(sessions, session))
        octo_assert(octo_hash(session_result(sessions, session), session->size, 0) ==
                    session->hash);
}

void octo_sessions_check(const struct octo_sessions *sessions)
{
    uint32_t count = 0;

    octo_assert(sessions->count <= sessions->limits.sessions_max);
    octo_assert(sessions->limits.sessions_max <= sessions->space);
    octo_assert(sessions->kept_from <= sessions->stream);
    octo_assert(sessions->stream - sessions->kept_from <= session_ring_bytes(&sessions->limits));
    for (uint32_t opened = 0; opened < 2; opened++) {
        octo_time_ns used = 0;
        uint32_t previous = 0;
        for (uint32_t at = sessions->lists[opened].first; at != 0;) {
            const struct session *session = session_at(sessions, at);
            octo_assert(session->opened == (opened != 0));
            octo_assert(session->previous == previous);
            octo_assert(session->used >= used);
            if (sessions->restore.missing == 0 || sessions->restore.at != at)
                session_check(sessions, at); /* unless it is half restored */
            count++;
            used = session->used;
            previous = at;
            at = session->next;
        }
        octo_assert(sessions->lists[opened].last == previous);
    }
    octo_assert(count == sessions->count);
}
