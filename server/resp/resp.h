/* A Redis client's connection as a pure state machine: bytes come in; replies and requests for the
 * cluster come out. No I/O, no clock, no heap but the memory that the host gives.
 *
 *     octo_resp_receive(client, bytes, size);          ...or _answer, or _written; after each:
 *     while (octo_resp_take(client, &request))         ...at most one is on its way
 *         ...carry it to the cluster; octo_resp_answer once its fate is known...
 *     size = octo_resp_output(client, &bytes);         ...write them; octo_resp_written
 *     if (octo_resp_reading(client))                   ...else leave what comes in the socket
 *         ...read on...
 *     if (octo_resp_closing(client) != OCTO_RESP_OPEN) ...close when all output is written
 *
 * A client speaks RESP2, RESP3 or lines as typed into telnet. Replies leave in the order of the
 * commands. What is about keys and values becomes a command of the machine `kv`
 * (kernel/kv_calls.h); all else is answered here. One request is on its way at a time; what the
 * client sends meanwhile follows as one.
 */
#ifndef OCTO_SERVER_RESP_RESP_H
#define OCTO_SERVER_RESP_RESP_H

#include "kernel/kernel.h"

/* ---- What all connections of a node share ---------------------------------------------------- */

/* The host's memory. resize makes a block of old_size bytes (NULL: 0) one of size bytes, as realloc
 * does, and frees it when size is 0. NULL: there is none; the connection then closes by name, so a
 * host may bound what all of them use. */
struct octo_resp_memory {
    void *context;
    void *(*resize)(void *context, void *block, size_t old_size, size_t size);
};

/* 0 means the default that is told. */
struct octo_resp_limits {
    /* A request for the cluster: the kernel's command_bytes_max; 0: 1 MiB. A longer command is read
     * to its end, not kept, and refused. */
    uint32_t command_bytes_max;
    uint32_t calls_max; /* pipelined commands that go as one request; 0: 4096; at most 65535 */
    /* Of one command, and bytes of one argument; 0: 1048576 and 512 MiB, as in Redis. Beyond them
     * the connection closes with a protocol error. */
    uint32_t arguments_max;
    uint32_t argument_bytes_max;
    uint32_t waiting_bytes; /* while a request is on its way, until reading pauses; 0: 64 KiB */
    /* Replies that the client has not read; 0: 32 MiB. From a quarter on its next request is held
     * back until it reads; who sends as much again without reading is served on, up to the end. */
    uint64_t output_bytes_max;
    /* Commands that need no cluster are deferred while the server's `work` has reached this. 0
     * means no limit. */
    uint64_t work_max;
};

#define OCTO_RESP_HOST_BYTES 256u /* an address without its port, its end included */

/* Another node, as clients reach it. */
struct octo_resp_node {
    octo_node_id id;
    char host[OCTO_RESP_HOST_BYTES];
    uint16_t port;
    bool connected;   /* this node hears it */
    octo_index match; /* how far its log is known to agree; leaders know */
};

/* What INFO and CLIENT tell, as the host knows it now. It may change at any time. */
struct octo_resp_facts {
    octo_time_ns now;     /* any clock that does not go back; CLIENT LIST's age and idle */
    octo_time_ns started; /* on that clock */
    uint64_t process_id;
    uint16_t port; /* where clients connect */

    octo_node_id node;   /* this one */
    octo_node_id leader; /* 0: none is known */
    octo_term term;
    octo_index committed;
    octo_index applied;
    struct octo_resp_node nodes[OCTO_NODES_MAX]; /* the others */
    uint32_t node_count;                         /* of `nodes` */

    uint64_t keys;              /* that the machine holds */
    uint64_t memory_bytes;      /* that they take */
    uint64_t memory_bytes_max;  /* that they may take */
    uint32_t clients_max;       /* connections that the host accepts */
    uint64_t connections_total; /* accepted since the start */
    uint64_t connections_refused;

    uint64_t keys_expiring;   /* This many keys have an expiry time. */
    uint32_t machine_version; /* This version is in force. It is 0 if the node cannot tell. */
    bool ready;               /* The node can serve clients, so it names itself as their master. */
    struct octo_resp_node self; /* The port is 0 if no address is configured for clients. */
    uint16_t sentinel_port;     /* The node is only a Sentinel at this port. It may be 0. */
};

#define OCTO_RESP_SALT_BYTES 16u
#define OCTO_RESP_HASH_BYTES 32u

#define OCTO_RESP_REFERRALS 256u

struct octo_resp;

/* Zero it, fill in what is yours, and keep it where it is while connections live. */
struct octo_resp_server {
    struct octo_resp_memory memory; /* needed */
    struct octo_resp_limits limits;
    struct octo_resp_facts facts;
    /* If this is set, it is called with memory.context before a command that may report facts. */
    void (*complete_facts)(void *context);
    bool password; /* clients must tell it first: octo_resp_server_password sets these three */
    uint8_t password_salt[OCTO_RESP_SALT_BYTES];
    uint8_t password_hashes[2][OCTO_RESP_HASH_BYTES]; /* They are equal if there is one password. */

    uint64_t cluster_id; /* Session IDs are valid only in the cluster that issued them. */
    /* With a user's state machine, PROPOSE and QUERY take the place of the commands about keys. */
    struct {
        bool machine;
        bool queries;               /* The state machine has a query function. */
        uint32_t command_bytes_max; /* This limits the argument of PROPOSE and QUERY. */
    } own;

    /* The connections add what their commands cost, in bytes of replies or the equivalent. The host
     * clears this in each iteration of its loop. */
    uint64_t work;

    /* Kept by the connections; all 0 at first. */
    struct octo_resp *first;
    uint64_t last_id;
    uint64_t commands_total;
    uint32_t clients;
    uint64_t guesses; /* This often, a node that was not ready has named another one. */
    /* Sentinel clients were just told to connect to this node. The index is a hash of their host.
     */
    struct octo_resp_referral {
        octo_time_ns until;
        uint32_t count;
    } referrals[OCTO_RESP_REFERRALS];
};

/* octo_resp_server_password makes clients tell size bytes of password before anything else. Only a
 * hash of it is kept: BLAKE2b under salt, which the host draws anew at each start. */
void octo_resp_server_password(struct octo_resp_server *server,
                               const uint8_t salt[OCTO_RESP_SALT_BYTES], const void *password,
                               size_t size);

/* octo_resp_server_second_password, called after that, makes the server accept another one too. */
void octo_resp_server_second_password(struct octo_resp_server *server, const void *password,
                                      size_t size);

/* ---- One connection -------------------------------------------------------------------------- */

/* octo_resp_open makes a connection of server. peer and local are its two ends as HOST:PORT, for
 * CLIENT LIST; they are copied, cut at 255 bytes. NULL: no memory. */
struct octo_resp *octo_resp_open(struct octo_resp_server *server, const char *peer,
                                 const char *local) OCTO_MUST_USE;

/* octo_resp_release ends a connection and gives its memory back, with all that it has handed out: a
 * request that is on its way, output that is being written. */
void octo_resp_release(struct octo_resp *client);

/* octo_resp_receive takes all size bytes that came from the client; they are not needed after it.
 * It may be called while octo_resp_reading says false: then they are kept, too. */
void octo_resp_receive(struct octo_resp *client, const uint8_t *bytes, size_t size);

/* octo_resp_deferred returns true if a command waits because of work_max. octo_resp_resume then
 * continues with it, after the host has cleared `work`. */
bool octo_resp_deferred(const struct octo_resp *client);
void octo_resp_resume(struct octo_resp *client);

/* octo_resp_anonymous returns true if the client has to send a password, and has never done so. */
bool octo_resp_anonymous(const struct octo_resp *client);

/* octo_resp_revoke follows a change of the server's passwords, whose salt must have stayed. It
 * closes the connection and returns true if its password is no longer accepted, or if the server
 * has got its first password or lost its last. */
bool octo_resp_revoke(struct octo_resp *client);

/* octo_resp_is_sentinel returns true if `local`, as HOST:PORT, is at the server's Sentinel port. */
bool octo_resp_is_sentinel(const struct octo_resp_server *server, const char *local);

/* octo_resp_subscribed returns true if the client waits for Sentinel's messages. octo_resp_announce
 * publishes +switch-master, from the node `lost` to this one, if the client has asked for that. */
bool octo_resp_subscribed(const struct octo_resp *client);
void octo_resp_announce(struct octo_resp *client, const struct octo_resp_node *lost);

/* octo_resp_dismiss closes a connection, so that its client looks for a node that has a leader. It
 * spares one that has asked for stale reads. Unless a request has just `failed`, it also spares one
 * that is busy, is within a transaction, or has only ever asked about this node. */
void octo_resp_dismiss(struct octo_resp *client, bool failed);

/* A command for the state machine. A read of a user's state machine begins with an extra zero byte.
 */
struct octo_resp_request {
    const uint8_t *command; /* unchanged until octo_resp_answer or octo_resp_release */
    uint32_t size;          /* at most limits.command_bytes_max */
    uint32_t position;      /* commands of the connection before it, or before its EXEC */
    bool reads;             /* it only reads: octo_node_query will do */
    bool frees;             /* it writes only to free space: for a full disk's reserve */
    bool stale; /* with reads: the connection asked for stale reads (READONLY): any node's state
                   will do */

    /* SESSION and ONCE set these, as in struct octo_gateway_request. */
    bool opens;
    octo_client_id session;
    uint64_t sequence;
    /* AWAIT sets these: the host repeats the read for wait_ms while its result has this tag. */
    bool awaits;
    uint32_t wait_ms;
    uint64_t tag;
};

#define OCTO_RESP_WAIT_MS_MAX 3600000u

/* octo_resp_tag returns the hash by which a client of AWAIT knows a result. It is never 0. */
uint64_t octo_resp_tag(const uint8_t *result, uint32_t size);

/* octo_resp_take gives the next request for the cluster, once; false: there is none, one is on its
 * way already, or the client has to read first: ask again after octo_resp_written, too. */
bool octo_resp_take(struct octo_resp *client, struct octo_resp_request *request) OCTO_MUST_USE;

/* What became of a request. All but DONE, UNKNOWN, FORGOTTEN and SUPERSEDED mean: it had and will
 * have no effect. The text is what the client is told. */
#define OCTO_RESP_OUTCOMES(F)                                                                     \
    F(DONE, 1, "")                                                                                \
    F(UNKNOWN, 2, "UNKNOWN it is not known whether the command was executed, or still will be")   \
    F(NO_LEADER, 3, "CLUSTERDOWN no leader was found in time; the command was not executed")      \
    F(SESSION_GONE, 4,                                                                            \
      "SESSIONGONE this connection's session expired; the command was not executed")              \
    F(SESSIONS_FULL, 5, "SESSIONSFULL no room for another client; the command was not executed")  \
    F(TOO_LARGE, 6, "TOOLARGE the command is longer than the cluster takes")                      \
    F(DISK_FULL, 7, "DISKFULL the disks are full; only reads, and what frees space, is executed") \
    F(BUSY, 8, "TRYAGAIN too many requests are waiting; the command was not executed")            \
    F(NOT_READY, 9, "LOADING the node is starting or stopping; the command was not executed")     \
    F(FORGOTTEN, 10, "FORGOTTEN the command was executed, but its reply is no longer known")      \
    F(SUPERSEDED, 11,                                                                             \
      "SUPERSEDED a higher sequence number was executed; this one was executed before that, or "  \
      "never will be")                                                                            \
    F(CLOCK_SKEW, 12,                                                                             \
      "CLOCKSKEW the cluster's time differs from its clocks by more than 2 s, so it cannot "      \
      "honour an absolute time; use a relative one; the command was not executed")                \
    F(ABANDONED, 13,                                                                              \
      "TRYAGAIN the connection was closed during a stall; the command was not executed")

enum octo_resp_outcome {
#define OCTO_RESP_OUTCOME_ENUM(name, value, text) OCTO_RESP_##name = (value),
    OCTO_RESP_OUTCOMES(OCTO_RESP_OUTCOME_ENUM)
#undef OCTO_RESP_OUTCOME_ENUM
};

/* octo_resp_halves returns true if one command can cause this outcome for a whole pipeline, which
 * is then sent again in halves. */
static inline bool octo_resp_halves(enum octo_resp_outcome fate)
{
    return fate == OCTO_RESP_TOO_LARGE || fate == OCTO_RESP_CLOCK_SKEW;
}

/* octo_resp_answer tells what became of the request that was taken. With DONE, result is what the
 * machine gave (design of `kv`: status, done, replies); else NULL and 0. It is not needed after the
 * call. Another request may follow at once: the rest of the same one, too. */
void octo_resp_answer(struct octo_resp *client, enum octo_resp_outcome fate, const uint8_t *result,
                      uint32_t size);

/* octo_resp_output gives what is to be written to the client next, 0 if nothing. The bytes stay
 * where they are until octo_resp_written has covered them all; later replies are gathered apart. */
size_t octo_resp_output(struct octo_resp *client, const uint8_t **bytes);

/* octo_resp_written says that the first size bytes of octo_resp_output are with the system. */
void octo_resp_written(struct octo_resp *client, size_t size);

/* octo_resp_reading says whether the host should read from the client. */
bool octo_resp_reading(const struct octo_resp *client);

/* Why a connection closes. The host writes what output there is, and then closes it; with the last
 * two at once: their client reads nothing. */
#define OCTO_RESP_CLOSINGS(C)                                  \
    C(QUIT, 1, "the client quit")                              \
    C(PROTOCOL, 2, "it does not speak the Redis protocol")     \
    C(MACHINE, 3, "the state machine's result makes no sense") \
    C(LEADERLESS, 6, "the node has no leader")                 \
    C(WATCH, 7, "its WATCH has failed")                        \
    C(REVOKED, 8, "its password is no longer accepted")        \
    C(MEMORY, 4, "no memory left for it")                      \
    C(SLOW, 5, "it does not read its replies: output_bytes_max")

enum octo_resp_closing {
    OCTO_RESP_OPEN = 0,
#define OCTO_RESP_CLOSING_ENUM(name, value, text) OCTO_RESP_CLOSING_##name = (value),
    OCTO_RESP_CLOSINGS(OCTO_RESP_CLOSING_ENUM)
#undef OCTO_RESP_CLOSING_ENUM
};

/* octo_resp_closing says whether, and why, the connection is at its end: nothing that comes is
 * looked at any more. */
enum octo_resp_closing octo_resp_closing(const struct octo_resp *client);

/* octo_resp_closing_text returns a static, English reason for the log, never NULL. */
const char *octo_resp_closing_text(enum octo_resp_closing closing);

#endif
