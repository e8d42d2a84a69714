/* Client sessions: a command takes effect at most once, however often it is retried (thesis 6.3).
 *
 * Private to kernel/. A session is a client id, the last sequence applied, and the result of that
 * one command. Sessions are replicated state: only log entries change them, in log order, so every
 * replica holds the same ones.
 *
 * There are two kinds, distinguished by `opened`, with separate ids. An implicit session starts
 * with its first command and stays forever, because a retry would be applied again if it were
 * forgotten. An *opened* session starts with an OPEN entry. It ends with a CLOSE entry, or when log
 * time passes its last use by more than session_idle_ns. Its id is never reused, and its later
 * commands are refused.
 *
 * An expired session is gone at once, and its table slot is freed soon: each entry frees up to two
 * slots before it is applied, and takes at most one. So a full table holds only live sessions.
 *
 * The set of kept results is also a function of the log. A result of up to 32 bytes stays with its
 * session. *Long* results share a ring of R = max(256 * sessions_max, result_bytes_max) bytes, and
 * one is dropped once it and the long results recorded since exceed R bytes. A retry of a command
 * whose result was dropped gets STALE: it took effect once, but its result is forgotten. (The
 * built-in state machine's writes have short results, so there only a read can be forgotten.)
 *
 * The limits are those in force (kernel/limits.h). Raising them restores neither a dropped result
 * nor an expired session. */
#ifndef OCTO_KERNEL_NODE_SESSIONS_H
#define OCTO_KERNEL_NODE_SESSIONS_H

#include "kernel/limits.h"
#include "kernel/machine.h"
#include "kernel/memory.h"

struct octo_sessions;

/* octo_sessions_bytes is what octo_sessions_init takes from the arena. */
size_t octo_sessions_bytes(const struct octo_config *config);

/* octo_sessions_init creates an empty table in arena, which must be large enough (asserted). The
 * limits in force start at the configured capacity. */
struct octo_sessions *octo_sessions_init(const struct octo_config *config,
                                         struct octo_arena *arena);

/* octo_sessions_clear empties the table and puts other limits in force, which must be within its
 * capacity (asserted). */
void octo_sessions_clear(struct octo_sessions *sessions, const struct octo_limits *limits);

/* octo_sessions_limits returns the limits in force. octo_sessions_raise sets each to the larger of
 * the two values, and takes session_idle_ns from `limits`. If they exceed this node's capacity, it
 * changes nothing and returns ROOM_SESSIONS or ROOM_RESULTS. */
const struct octo_limits *octo_sessions_limits(const struct octo_sessions *sessions);
enum octo_err octo_sessions_raise(struct octo_sessions *sessions,
                                  const struct octo_limits *limits) OCTO_MUST_USE;

/* octo_sessions_advance advances log time to `time`, before the entry with that time is applied,
 * and so expires idle sessions. It returns how many slots it freed. An earlier time is harmless.
 * O(1). */
uint32_t octo_sessions_advance(struct octo_sessions *sessions, octo_time_ns time);

/* octo_sessions_full returns whether the table could not take another session at `time`. */
bool octo_sessions_full(const struct octo_sessions *sessions, octo_time_ns time);

/* octo_sessions_open adds the session client (not 0, never used before); false: the table is full.
 * octo_sessions_close ends one; false: it is gone. */
bool octo_sessions_open(struct octo_sessions *sessions, octo_client_id client) OCTO_MUST_USE;
bool octo_sessions_close(struct octo_sessions *sessions, octo_client_id client) OCTO_MUST_USE;

/* The result of a lookup. It is valid until a session is added or removed, or time advances. */
struct octo_session_found {
    octo_client_id client;
    bool opened;
    uint32_t place; /* 0: absent or expired */
};

/* octo_sessions_find looks up the session of client (not 0). */
struct octo_session_found octo_sessions_find(const struct octo_sessions *sessions,
                                             octo_client_id client, bool opened);

/* octo_sessions_use records the use of an opened session by an entry; false: it is gone. */
bool octo_sessions_use(struct octo_sessions *sessions,
                       struct octo_session_found found) OCTO_MUST_USE;

enum octo_session_verdict {
    OCTO_SESSION_NEW = 1,        /* apply it, then record it */
    OCTO_SESSION_DUPLICATE = 2,  /* the last one applied: here is its result */
    OCTO_SESSION_STALE = 3,      /* applied before; its result is no longer kept */
    OCTO_SESSION_FULL = 4,       /* an unknown client, and the table is full */
    OCTO_SESSION_GONE = 5,       /* opened, and no longer there: never apply it */
    OCTO_SESSION_SUPERSEDED = 6, /* a later one was applied, and this one perhaps before that */
};

/* octo_sessions_look classifies a session's command by its sequence (not 0). For DUPLICATE, *result
 * and *size are the kept result, valid until the table changes; otherwise NULL and 0. */
enum octo_session_verdict octo_sessions_look(const struct octo_sessions *sessions,
                                             struct octo_session_found found, uint64_t sequence,
                                             const uint8_t **result, uint32_t *size);

/* octo_sessions_record remembers that a command was applied, and its result of at most
 * result_bytes_max bytes. Only after octo_sessions_look said NEW (asserted). */
void octo_sessions_record(struct octo_sessions *sessions, struct octo_session_found found,
                          uint64_t sequence, const uint8_t *result, uint32_t size);

uint32_t octo_sessions_count(const struct octo_sessions *sessions);
/* octo_sessions_expired counts those of them that have expired by this log time. */
uint32_t octo_sessions_expired(const struct octo_sessions *sessions, octo_time_ns time);

/* octo_sessions_digest is a hash of everything that octo_sessions_look can ever depend on: equal on
 * replicas that applied the same entries. It walks the table. */
uint64_t octo_sessions_digest(const struct octo_sessions *sessions);

/* octo_sessions_image_bytes is the size of what octo_sessions_snapshot writes in all. */
uint64_t octo_sessions_image_bytes(const struct octo_sessions *sessions);

/* octo_sessions_snapshot writes as much of the table as fits (docs/internals/formats.md, "Session
 * table"), from *cursor on, and advances *cursor. It returns true after the last byte. *cursor
 * starts at 0, and the table must not change between calls. Equal tables give equal bytes. */
bool octo_sessions_snapshot(const struct octo_sessions *sessions, uint64_t *cursor,
                            struct octo_buffer *out);

/* octo_sessions_restore reads the next chunk of such an image into an initially empty table. `last`
 * is set for the last chunk, which may be empty. `version` is 2, or 1 for a table of the first
 * release, which includes sessions_max and result_bytes_max.
 * - MALFORMED: the image is invalid.
 * - ROOM_SESSIONS, ROOM_RESULTS: a version 1 image's limits exceed the capacity.
 * Clear the table after an error. */
enum octo_err octo_sessions_restore(struct octo_sessions *sessions, uint8_t version,
                                    const uint8_t *bytes, uint32_t size, bool last) OCTO_MUST_USE;

/* octo_sessions_check walks the table and asserts its invariants. */
void octo_sessions_check(const struct octo_sessions *sessions);

#endif
