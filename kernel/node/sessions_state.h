/* The session table's data structures. Private to sessions.c and sessions_image.c. */
#ifndef OCTO_KERNEL_NODE_SESSIONS_STATE_H
#define OCTO_KERNEL_NODE_SESSIONS_STATE_H

#include "kernel/node/sessions.h"

#define SESSION_SHORT_BYTES 32u /* a longer result is a long one */

struct session {
    octo_client_id client;
    uint64_t sequence; /* of the last command applied; 0: none yet */
    uint64_t hash;     /* of its result */
    uint64_t position; /* long result: where it begins in the stream */
    octo_time_ns used; /* opened: log time of its last use */
    uint32_t size;     /* of its result */
    uint32_t next;     /* number of the next session in its list or the free list; 0: none */
    uint32_t previous;
    bool opened;
    uint8_t short_result[SESSION_SHORT_BYTES];
};

struct session_list {
    uint32_t first; /* numbers; 0: empty */
    uint32_t last;
};

#define SESSION_IMAGE_HEADER_BYTES 32u
#define SESSION_IMAGE_BYTES        48u

/* The state of a restore from a snapshot, whose chunks may end at any byte. */
struct session_restore {
    bool headed;      /* the header has been read */
    uint32_t count;   /* sessions that the header announced */
    uint32_t have;    /* bytes collected in `head` */
    uint32_t missing; /* result bytes of session `at` */
    uint32_t at;
    uint8_t head[SESSION_IMAGE_BYTES];
};

struct octo_sessions {
    struct session_restore restore;
    struct octo_limits limits; /* in force */
    octo_time_ns time;         /* log time */
    octo_time_ns gone_before;  /* opened sessions last used before it are gone */
    uint64_t stream;           /* bytes of long results recorded so far */
    uint64_t kept_from;        /* long results that begin before this stream offset are dropped */
    uint32_t count;
    struct session_list lists[2]; /* [0]: in order of creation; [1], opened: by last use */
    uint32_t freed;               /* head of the free list; 0: empty */
    uint32_t touched;             /* slots 1 .. touched have been used at some time */

    uint32_t space; /* capacity in sessions */
    uint32_t index_mask;
    uint32_t ring_bytes; /* size of this node's ring, at least R */
    uint32_t result_space;
    uint32_t *index; /* session number, 0 if empty */
    struct session *sessions;
    uint8_t *ring; /* ring_bytes + result_space */
};

static inline struct session *session_at(const struct octo_sessions *sessions, uint32_t number)
{
    return &sessions->sessions[number - 1];
}

static inline bool session_result_kept(const struct octo_sessions *sessions,
                                       const struct session *session)
{
    return session->size <= SESSION_SHORT_BYTES || session->position >= sessions->kept_from;
}

/* session_result returns where the session's result is, or will be, stored. */
static inline uint8_t *session_result(const struct octo_sessions *sessions, struct session *session)
{
    if (session->size <= SESSION_SHORT_BYTES)
        return session->short_result;
    return sessions->ring + session->position % sessions->ring_bytes;
}

/* session_ring_bytes is R of kernel/node/sessions.h. */
uint32_t session_ring_bytes(const struct octo_limits *limits);

/* session_find returns the session's number, or 0 if it is absent. It may have expired. */
uint32_t session_find(const struct octo_sessions *sessions, octo_client_id client, bool opened);

/* session_add puts a new session into a free slot (asserted), at the end of its list. */
uint32_t session_add(struct octo_sessions *sessions, octo_client_id client, bool opened);

#endif
