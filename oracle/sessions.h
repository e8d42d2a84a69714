/* The session rule of kernel/node/sessions.h, followed from its text: which commands of the
 * committed sequence take effect, and which results are still kept. Private to oracle/: sessions.c,
 * for replay.c and replies.c.
 */
#ifndef OCTO_ORACLE_SESSIONS_H
#define OCTO_ORACLE_SESSIONS_H

#include "oracle/oracle.h"

struct oracle_committed;

struct oracle_session {
    octo_client_id client; /* 0: a free place */
    uint64_t sequence;     /* of the last command that took effect */
    uint64_t result_hash;  /* what that returned */
    uint64_t position;     /* a long result: where it begins among all of them */
    octo_time_ns used;     /* log time of its last entry */
    uint32_t result_size;
    bool gone; /* closed, or expired when that was last looked at */
};

struct oracle_sessions {
    struct oracle_session *items; /* open addressing */
    uint32_t capacity;
    uint32_t count;            /* that are not gone, as far as was looked at */
    struct octo_limits limits; /* in force */
    octo_time_ns time;         /* by the log */
    uint64_t stream;           /* bytes of long results so far */
    uint64_t kept_from;        /* what begins before is dropped */
    uint64_t results;          /* a hash of all results so far */
};

/* What a command that stands in the log again does. */
enum oracle_rule {
    ORACLE_ONCE = 1,         /* nothing: as it should be */
    ORACLE_AGAIN_NEWEST = 2, /* it takes effect again if it is its session's newest */
    ORACLE_AGAIN_ALWAYS = 3, /* it takes effect again in any case */
    ORACLE_AGAIN_GONE = 4,   /* it takes effect again if its session is gone */
    ORACLE_RULES = 5,
};

/* oracle_sessions_make makes an empty table for up to `count` sessions in all; false: arena full.
 */
bool oracle_sessions_make(struct oracle_sessions *sessions, uint32_t count,
                          const struct octo_limits *limits, struct octo_arena *arena) OCTO_MUST_USE;

/* oracle_sessions_clear ends all sessions, as a restore does. The limits and the time stay. */
void oracle_sessions_clear(struct oracle_sessions *sessions);

/* oracle_sessions_find gives the client's place, which is free if there never was a session. */
struct oracle_session *oracle_sessions_find(const struct oracle_sessions *sessions,
                                            octo_client_id client);

/* oracle_session_gone: whether it is closed, or unused for longer than the limit says. One that
 * opened itself never is. oracle_session_dropped: whether the result of its last command is no
 * longer kept. oracle_sessions_full: whether there is no room for another one. */
bool oracle_session_gone(struct oracle_sessions *sessions, struct oracle_session *session);
bool oracle_session_dropped(const struct oracle_sessions *sessions,
                            const struct oracle_session *session);
bool oracle_sessions_full(struct oracle_sessions *sessions);

/* oracle_sessions_entry follows an entry at index that is no command: OPEN, CLOSE, LIMITS, others.
 */
void oracle_sessions_entry(struct oracle_sessions *sessions, octo_index index,
                           const struct oracle_committed *entry);

/* oracle_sessions_command says whether a command takes effect by the rule, and notes that;
 * oracle_sessions_result, after it did, what it returned. */
bool oracle_sessions_command(struct oracle_sessions *sessions, enum oracle_rule rule,
                             const struct oracle_committed *command);
void oracle_sessions_result(struct oracle_sessions *sessions,
                            const struct oracle_committed *command, const uint8_t *result,
                            uint32_t size);

#endif
