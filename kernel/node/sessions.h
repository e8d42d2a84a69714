/* Client sessions: a command takes effect at most once, however often it is retried (thesis 6.3).
 *
 * Private to kernel/. A session is a client id, the last sequence applied, and the result of that
 * one command. Sessions are part of the replicated state: they change only by what the log says, in
 * its order, so every replica holds the same ones.
 *
 * There are two kinds, told apart by `opened`, with ids of their own. One that *opens itself*, with
 * its first command, stays for ever: were it forgotten, a retry would be applied again. One that an
 * OPEN entry *opened* goes when a CLOSE entry says so, or when log time passes its last use by
 * more than session_idle_ns; its id never returns, and a command of one that is gone is refused.
 *
 * An expired session is gone at once, and its place is free soon: each entry frees up to two before
 * it is applied, and takes one at most. So a table is only ever full of sessions that live.
 *
 * Which results are still kept is a function of the log as well. A result of up to 32 bytes stays
 * with its session. A longer one is *long*: long results share a ring of R = max(256 *
 * sessions_max, result_bytes_max) bytes, and one is dropped once the long results recorded since,
 * its own bytes included, pass R bytes. A retry of a command whose result was dropped is answered
 * STALE: it did take effect, once, but what it returned is forgotten. (Results of writes are short
 * in the built-in machine, so there only a read can be forgotten.)
 *
 * The limits are those in force (kernel/limits.h). A raise brings nothing back: neither a result
 * that was dropped nor a session that was gone.
 */
#ifndef OCTO_KERNEL_NODE_SESSIONS_H
#define OCTO_KERNEL_NODE_SESSIONS_H

#include "kernel/limits.h"
#include "kernel/machine.h"
#include "kernel/memory.h"

struct octo_sessions;

/* octo_sessions_bytes is what octo_sessions_init takes from the arena. */
size_t octo_sessions_bytes(const struct octo_config *config);

/* octo_sessions_init makes an empty table in arena, which must have room (asserted). The limits in
 * force are what the configuration has room for. */
struct octo_sessions *octo_sessions_init(const struct octo_config *config,
                                         struct octo_arena *arena);

/* octo_sessions_clear empties the table and puts other limits in force, for which there must be
 * room (asserted). */
void octo_sessions_clear(struct octo_sessions *sessions, const struct octo_limits *limits);

/* octo_sessions_limits are the limits in force; octo_sessions_raise changes them: to the larger one
 * of each, and to the session_idle_ns that `limits` has. ROOM_SESSIONS or ROOM_RESULTS, and nothing
 * changed: this node has no room for them. */
const struct octo_limits *octo_sessions_limits(const struct octo_sessions *sessions);
enum octo_err octo_sessions_raise(struct octo_sessions *sessions,
                                  const struct octo_limits *limits) OCTO_MUST_USE;

/* octo_sessions_advance says that it is `time` by the log, before the entry of that time is
 * applied: what has expired is gone. Returns how many places that made free. Time that goes back is
 * no harm. O(1). */
uint32_t octo_sessions_advance(struct octo_sessions *sessions, octo_time_ns time);

/* octo_sessions_full says whether there would be no room for another session at `time`. */
bool octo_sessions_full(const struct octo_sessions *sessions, octo_time_ns time);

/* octo_sessions_open adds the session client (not 0, never used before); false: the table is full.
 * octo_sessions_close ends one; false: it is gone. */
bool octo_sessions_open(struct octo_sessions *sessions, octo_client_id client) OCTO_MUST_USE;
bool octo_sessions_close(struct octo_sessions *sessions, octo_client_id client) OCTO_MUST_USE;

/* A session, as it was found: good until another one is added or removed, or time advances. */
struct octo_session_found {
    octo_client_id client;
    bool opened;
    uint32_t place; /* 0: it is not there, or gone */
};

/* octo_sessions_find looks for that of client (not 0). */
struct octo_session_found octo_sessions_find(const struct octo_sessions *sessions,
                                             octo_client_id client, bool opened);

/* octo_sessions_use notes that an entry came for an opened one; false: it is gone. */
bool octo_sessions_use(struct octo_sessions *sessions,
                       struct octo_session_found found) OCTO_MUST_USE;

enum octo_session_verdict {
    OCTO_SESSION_NEW = 1,       /* apply it, then record it */
    OCTO_SESSION_DUPLICATE = 2, /* the last one applied: here is its result */
    OCTO_SESSION_STALE = 3,     /* applied before; its result is no longer kept */
    OCTO_SESSION_FULL = 4,      /* an unknown client, and no room for another */
    OCTO_SESSION_GONE = 5,      /* opened, and no longer there: never apply it */
};

/* octo_sessions_look judges a command of a session with sequence (not 0). For DUPLICATE
 * *result and *size are the kept result, valid until the table changes; else NULL and 0. */
enum octo_session_verdict octo_sessions_look(const struct octo_sessions *sessions,
                                             struct octo_session_found found, uint64_t sequence,
                                             const uint8_t **result, uint32_t *size);

/* octo_sessions_record remembers that a command was applied, and its result of at most
 * result_bytes_max bytes. Only after octo_sessions_look said NEW (asserted). */
void octo_sessions_record(struct octo_sessions *sessions, struct octo_session_found found,
                          uint64_t sequence, const uint8_t *result, uint32_t size);

/* octo_sessions_count says how many there are. */
uint32_t octo_sessions_count(const struct octo_sessions *sessions);

/* octo_sessions_digest is a hash of everything that octo_sessions_look can ever depend on: equal on
 * replicas that applied the same entries. It walks the table. */
uint64_t octo_sessions_digest(const struct octo_sessions *sessions);

/* octo_sessions_image_bytes is the size of what octo_sessions_snapshot writes in all. */
uint64_t octo_sessions_image_bytes(const struct octo_sessions *sessions, uint8_t version);

/* octo_sessions_snapshot writes the table (docs/formats.md, "Session table") from *cursor on, as
 * much as fits, and moves *cursor; true when the last byte is out. *cursor starts at 0, and the
 * table must not change in between. Equal tables give equal bytes. `version` is 2; or 1, for the
 * first release, if no session was opened and the limits have not risen (asserted as far as it
 * shows). */
bool octo_sessions_snapshot(const struct octo_sessions *sessions, uint8_t version, uint64_t *cursor,
                            struct octo_buffer *out);

/* octo_sessions_restore takes the next piece of such bytes into a table that was empty; `last` with
 * the last piece, which may be empty. The table then answers as the one that was written. `version`
 * is 2, or 1 for a table of the first release, which brings sessions_max and result_bytes_max
 * along. MALFORMED: these are not such bytes. ROOM_SESSIONS, ROOM_RESULTS: version 1, and there is
 * no room for its limits. Clear it then. */
enum octo_err octo_sessions_restore(struct octo_sessions *sessions, uint8_t version,
                                    const uint8_t *bytes, uint32_t size, bool last) OCTO_MUST_USE;

/* octo_sessions_check walks the table and asserts its invariants. */
void octo_sessions_check(const struct octo_sessions *sessions);

#endif
