/* The sessions that result from the committed sequence. */
#include "oracle/oracle_state.h"

#define SHORT_BYTES 32u  /* a result up to this size is stored in its session */
#define SHARE_BYTES 256u /* each session's share of the space for long results */

/* ---- The table ----------------------------------------------------------------------------- */

bool oracle_sessions_make(struct oracle_sessions *sessions, uint32_t count,
                          const struct octo_limits *limits, struct octo_arena *arena)
{
    uint32_t capacity = 16;

    while (capacity < 2 * (uint64_t)count)
        capacity *= 2;
    const size_t bytes = capacity * sizeof *sessions->items;
    *sessions = (struct oracle_sessions){
        .items = octo_arena_alloc(arena, bytes),
        .capacity = capacity,
        .limits = *limits,
    };
    if (sessions->items == NULL)
        return false;
    memset(sessions->items, 0, bytes);
    return true;
}

void oracle_sessions_clear(struct oracle_sessions *sessions)
{
    memset(sessions->items, 0, sessions->capacity * sizeof *sessions->items);
    sessions->count = 0;
    sessions->stream = sessions->kept_from = 0;
}

struct oracle_session *oracle_sessions_find(const struct oracle_sessions *sessions,
                                            octo_client_id client)
{
    const uint32_t mask = sessions->capacity - 1;
    uint32_t at = (uint32_t)octo_mix(client) & mask;

    while (sessions->items[at].client != 0 && sessions->items[at].client != client)
        at = (at + 1) & mask;
    return &sessions->items[at];
}

static void session_add(struct oracle_sessions *sessions, octo_client_id client)
{
    *oracle_sessions_find(sessions, client) =
        (struct oracle_session){.client = client, .used = sessions->time};
    sessions->count++;
}

/* ---- Who is there -------------------------------------------------------------------------- */

bool oracle_session_gone(struct oracle_sessions *sessions, struct oracle_session *session)
{
    const octo_time_ns idle = sessions->time - session->used;

    if (session->client < OCTO_CLIENT_OPENED || session->gone)
        return session->gone;
    session->gone = idle > sessions->limits.session_idle_ns;
    sessions->count -= session->gone;
    return session->gone;
}

/* Checks every session for expiry, because the idle limit may be about to change. */
static void sessions_look(struct oracle_sessions *sessions)
{
    for (uint32_t i = 0; i < sessions->capacity; i++) {
        if (sessions->items[i].client != 0)
            (void)oracle_session_gone(sessions, &sessions->items[i]);
    }
}

bool oracle_sessions_full(struct oracle_sessions *sessions)
{
    if (sessions->count == sessions->limits.sessions_max)
        sessions_look(sessions);
    return sessions->count == sessions->limits.sessions_max;
}

static void session_close(struct oracle_sessions *sessions, octo_client_id client)
{
    struct oracle_session *session = oracle_sessions_find(sessions, client);

    if (session->client == 0 || oracle_session_gone(sessions, session))
        return;
    session->gone = true;
    sessions->count--;
}

/* Limits only rise, so the larger value of each counts. The idle time is taken from the entry. */
static void limits_rise(struct oracle_sessions *sessions, const uint8_t *bytes)
{
    struct octo_limits *limits = &sessions->limits;

    sessions_look(sessions);
    limits->sessions_max = (uint32_t)octo_max_u64(limits->sessions_max, octo_get_u32(bytes));
    limits->result_bytes_max =
        (uint32_t)octo_max_u64(limits->result_bytes_max, octo_get_u32(bytes + 4));
    limits->machine_memory_bytes =
        (uint32_t)octo_max_u64(limits->machine_memory_bytes, octo_get_u32(bytes + 8));
    limits->session_idle_ns = octo_get_u64(bytes + 16);
}

void oracle_sessions_entry(struct oracle_sessions *sessions, octo_index index,
                           const struct oracle_committed *entry)
{
    if (entry->kind == OCTO_ENTRY_OPEN && !oracle_sessions_full(sessions))
        session_add(sessions, OCTO_CLIENT_OPENED + index);
    else if (entry->kind == OCTO_ENTRY_CLOSE)
        session_close(sessions, entry->client);
    else if (entry->kind == OCTO_ENTRY_LIMITS)
        limits_rise(sessions, entry->command);
}

/* ---- Commands ------------------------------------------------------------------------------ */

/* A command takes effect only if it is newer than the session's last one (thesis 6.3). It has no
 * effect if the table has no space for the client's session, or if that session is gone. */
bool oracle_sessions_command(struct oracle_sessions *sessions, enum oracle_rule rule,
                             const struct oracle_committed *command)
{
    struct oracle_session *session = oracle_sessions_find(sessions, command->client);

    if (command->kind == OCTO_ENTRY_CALL) {
        if (session->client == 0 || oracle_session_gone(sessions, session))
            return rule == ORACLE_AGAIN_GONE;
        session->used = sessions->time;
    } else if (session->client == 0) {
        if (oracle_sessions_full(sessions))
            return false;
        session_add(sessions, command->client);
    }
    if (command->sequence < session->sequence)
        return rule == ORACLE_AGAIN_ALWAYS;
    if (command->sequence == session->sequence)
        return rule == ORACLE_AGAIN_NEWEST || rule == ORACLE_AGAIN_ALWAYS;
    session->sequence = command->sequence;
    return true;
}

void oracle_sessions_result(struct oracle_sessions *sessions,
                            const struct oracle_committed *command, const uint8_t *result,
                            uint32_t size)
{
    struct oracle_session *session = oracle_sessions_find(sessions, command->client);
    const uint64_t shared = octo_max_u64((uint64_t)SHARE_BYTES * sessions->limits.sessions_max,
                                         sessions->limits.result_bytes_max);

    session->result_hash = oracle_hash(result, size, 0);
    sessions->results = octo_mix(sessions->results ^ session->result_hash);
    session->result_size = size;
    session->position = sessions->stream;
    if (size <= SHORT_BYTES)
        return;
    sessions->stream += size;
    if (sessions->stream > shared)
        sessions->kept_from = octo_max_u64(sessions->kept_from, sessions->stream - shared);
}

bool oracle_session_dropped(const struct oracle_sessions *sessions,
                            const struct oracle_session *session)
{
    return session->result_size > SHORT_BYTES && session->position < sessions->kept_from;
}
