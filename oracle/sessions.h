/* An independent implementation of the session rule described in kernel/node/sessions.h. It decides
 * which commands of the committed sequence take effect, and which results are still kept. Private
 * to oracle/: sessions.c implements it for replay.c and replies.c. */
#ifndef OCTO_ORACLE_SESSIONS_H
#define OCTO_ORACLE_SESSIONS_H

#include "oracle/oracle.h"

struct oracle_committed;

struct oracle_session {
    octo_client_id client; /* 0: the slot is free */
    uint64_t sequence;     /* of the last command that took effect */
    uint64_t result_hash;  /* hash of that command's result */
    uint64_t position;     /* offset of a long result in the stream of all long results */
    octo_time_ns used;     /* log time of its last entry */
    uint32_t result_size;
    bool gone; /* closed, or found expired at the last check */
};

struct oracle_sessions {
    struct oracle_session *items; /* open addressing */
    uint32_t capacity;
    uint32_t count;            /* sessions that are not known to be gone */
    struct octo_limits limits; /* in force */
    octo_time_ns time;         /* log time */
    uint64_t stream;           /* bytes of long results so far */
    uint64_t kept_from;        /* results that begin before this offset are dropped */
    uint64_t results;          /* a hash of all results so far */
};

/* The effect of a command that appears in the log again. */
enum oracle_rule {
    ORACLE_ONCE = 1,         /* none, which is correct */
    ORACLE_AGAIN_NEWEST = 2, /* it is applied again if it is its session's newest */
    ORACLE_AGAIN_ALWAYS = 3, /* it is always applied again */
    ORACLE_AGAIN_GONE = 4,   /* it is applied again if its session is gone */
    ORACLE_RULES = 5,
};

/* oracle_sessions_make creates an empty table for up to `count` sessions in total. It returns false
 * if the arena is full. */
bool oracle_sessions_make(struct oracle_sessions *sessions, uint32_t count,
                          const struct octo_limits *limits, struct octo_arena *arena) OCTO_MUST_USE;

/* oracle_sessions_clear ends all sessions, as a restore does. The limits and the time stay. */
void oracle_sessions_clear(struct oracle_sessions *sessions);

/* oracle_sessions_find returns the client's slot, which is free if the client never had a
 * session. */
struct oracle_session *oracle_sessions_find(const struct oracle_sessions *sessions,
                                            octo_client_id client);

/* oracle_session_gone returns true if the session is closed, or has been idle for longer than the
 * limit. A session that was created by its first command never expires. oracle_session_dropped
 * returns true if the result of its last command is no longer kept. oracle_sessions_full returns
 * true if there is no space for another session. */
bool oracle_session_gone(struct oracle_sessions *sessions, struct oracle_session *session);
bool oracle_session_dropped(const struct oracle_sessions *sessions,
                            const struct oracle_session *session);
bool oracle_sessions_full(struct oracle_sessions *sessions);

/* oracle_sessions_entry applies an entry that is not a command, such as OPEN, CLOSE or LIMITS. */
void oracle_sessions_entry(struct oracle_sessions *sessions, octo_index index,
                           const struct oracle_committed *entry);

/* oracle_sessions_command returns true if a command takes effect under the rule, and records that.
 * oracle_sessions_result then records its result. */
bool oracle_sessions_command(struct oracle_sessions *sessions, enum oracle_rule rule,
                             const struct oracle_committed *command);
void oracle_sessions_result(struct oracle_sessions *sessions,
                            const struct oracle_committed *command, const uint8_t *result,
                            uint32_t size);

#endif
