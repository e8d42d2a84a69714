/* This header is the simulator's interface to the property `outcome`. It is not installed.
 *
 * The clients of a whole server know nothing of sessions. They send commands, and each command gets
 * one outcome. A command is a call of the library, a single Redis command or a whole transaction.
 * The server packs commands into requests, and reports the session and the sequence number under
 * which it sends each request. The oracles verify that report against the bytes that the clients
 * sent. They then know to which commands a log entry belongs, even if many commands are equal.
 *
 * A violation is recorded in the verdict. After that, all functions do nothing.
 */
#ifndef OCTO_ORACLE_OUTCOME_OUTCOME_H
#define OCTO_ORACLE_OUTCOME_OUTCOME_H

#include "kernel/kv_calls.h"
#include "oracle/oracle.h"

/* octo_outcome_enable must be called before the first command. It replaces octo_oracles_invoke and
 * the related functions. It returns false if the arena is full. */
bool octo_outcome_enable(struct octo_oracles *oracles, bool redis) OCTO_MUST_USE;

/* ---- What clients see ------------------------------------------------------------------------ */

/* octo_outcome_connection returns the number of a new Redis connection, starting at 1. */
uint32_t octo_outcome_connection(struct octo_oracles *oracles);

struct octo_outcome_command {
    uint32_t operation, client; /* Verdicts name the command by these numbers. */
    octo_node_id node;          /* The command was sent to this node. */
    uint32_t connection;        /* This is 0 for a call of the library. */
    /* This counts the earlier Redis commands of the connection. A transaction has that of EXEC. */
    uint32_t position;
    bool reads; /* The command may be answered without a log entry. */
    bool stale; /* The node may answer it from any state that it has. */
    bool frees; /* The command needs no space, so a full disk must not refuse it. */
    /* This is the command of the state machine. Redis commands use kernel/kv_calls.h. */
    const uint8_t *bytes;
    uint32_t size;
    /* A transaction that follows WATCH begins with the call that verifies the keys. Clients do not
     * see revisions, so each key has the position of its WATCH command in place of one. */
    bool guarded;
};

/* octo_outcome_sent reports that a client has sent a command, and returns its number. */
uint32_t octo_outcome_sent(struct octo_oracles *oracles, uint64_t event,
                           const struct octo_outcome_command *command);

enum octo_outcome_kind {
    OCTO_OUTCOME_ANSWERED = 1, /* The command took effect once, and has a result. */
    OCTO_OUTCOME_FORGOTTEN,    /* It took effect once, but its result is lost. */
    OCTO_OUTCOME_REFUSED,      /* It has not taken effect and never will. */
};

/* octo_outcome_told reports the outcome that a client was told. A command without such a report may
 * take effect at most once. The result has the form in which the state machine would return it if
 * it executed this command alone. */
void octo_outcome_told(struct octo_oracles *oracles, uint64_t event, uint32_t number,
                       enum octo_outcome_kind kind, const uint8_t *result, uint32_t size);

/* ---- What servers do ------------------------------------------------------------------------- */

struct octo_outcome_attempt {
    uint32_t connection, position; /* These identify the first Redis command of the request. */
    uint32_t number;               /* This identifies the command if `connection` is 0. */
    octo_client_id session;        /* This is 0 for a read. */
    uint64_t sequence;
    const uint8_t *bytes;
    uint32_t size;
};

/* octo_outcome_attempted reports that a server sends a request to the node that it takes for the
 * leader. */
void octo_outcome_attempted(struct octo_oracles *oracles, uint64_t event,
                            const struct octo_outcome_attempt *attempt);

/* octo_outcome_proposed checks an OCTO_EVENT_REQUEST that a server has given to its kernel. */
void octo_outcome_proposed(struct octo_oracles *oracles, uint64_t event, octo_node_id node,
                           const struct octo_event *request);

/* octo_outcome_queried reports that a node has run a query on its state machine. */
void octo_outcome_queried(struct octo_oracles *oracles, octo_node_id node,
                          const struct octo_read_state *state, const uint8_t *command,
                          uint32_t size, const struct octo_buffer *result);

/* ---- Redis replies --------------------------------------------------------------------------- */

/* This decoder follows the specification of RESP and shares no code with the server. `protocol` is
 * 2 or 3. Each version accepts only its own types, including its own form of null. */
enum octo_reply_scan {
    OCTO_REPLY_COMPLETE = 1,
    OCTO_REPLY_INCOMPLETE,
    OCTO_REPLY_MALFORMED,
};

/* An element is a scalar, or the header of an aggregate. */
struct octo_reply_element {
    uint8_t type;      /* This is the first byte, but '_' for every null. */
    uint32_t children; /* This many replies follow the header of an aggregate. */
    uint32_t size;
};

/* octo_reply_element decodes the first element of `bytes`. */
enum octo_reply_scan octo_reply_element(const uint8_t *bytes, uint32_t size, uint32_t protocol,
                                        struct octo_reply_element *element);

/* octo_reply_scan finds the size of the first reply of `bytes`, including its children. */
enum octo_reply_scan octo_reply_scan(const uint8_t *bytes, uint32_t size, uint32_t protocol,
                                     uint32_t *reply_size);

/* octo_reply_matches compares a well-formed reply with a pattern. `flat` has `size` bytes, and
 * takes the reply's flat form: a string is its text, a null is `_`, and an aggregate is its
 * elements in parentheses. A pattern has these special characters:
 *
 *     *  any text      &  any word, even an empty one      #  a number      ?  any byte
 *     % ~ > ^  in RESP3, a map, a set, a push or a verbatim string follows
 *     \  the next character stands for itself
 */
bool octo_reply_matches(const uint8_t *reply, uint32_t size, uint32_t protocol, const char *pattern,
                        char *flat);

/* ---- The model of a Redis connection --------------------------------------------------------- */

/* The model follows docs/kernel/clients.md and Redis, and shares no code with the server. */

#define OCTO_REDIS_WORDS_MAX   10u /* A command other than a call of kv_calls.h has this many. */
#define OCTO_REDIS_WATCHED_MAX 8u
#define OCTO_REDIS_LABELS      3u  /* These are the name, and the library's name and version. */
#define OCTO_REDIS_RESULT      "!" /* This pattern stands for a result of the state machine. */

/* Connections may share this, if only one of them is within a transaction at a time. */
struct octo_redis_setup {
    const char *password; /* This is NULL if the server has none. */
    bool keys;            /* The state machine is the key-value store. */
    uint32_t command_bytes_max;
    /* The model writes to these buffers. Each holds more than command_bytes_max. */
    struct octo_buffer request, queue, patterns;
};

/* This is the state of a connection once the server has executed all that was sent. A new one is
 * zeroed, except for `protocol`. A copy can take a command in order to try it out. */
struct octo_redis_model {
    uint8_t protocol;
    bool authenticated, closed;
    bool stale; /* READONLY may be in force. */
    enum { OCTO_REPLIES_ON = 0, OCTO_REPLIES_OFF, OCTO_REPLIES_SKIP } replies;
    uint8_t subscribed[2]; /* These are sets of channels and of patterns. */
    char labels[OCTO_REDIS_LABELS][12];
    /* These depend on whether a transaction will be executed. */
    bool stale_unsure, label_unsure[OCTO_REDIS_LABELS];

    bool queueing, spoiled;
    uint32_t request_bytes, calls, queue_bytes; /* The transaction takes this much of the setup. */

    struct octo_redis_watched {
        uint32_t position; /* This is the position of the WATCH command. */
        uint8_t size, key[7];
    } watched[OCTO_REDIS_WATCHED_MAX];
    uint32_t watched_count;
    bool watch_muted; /* The client will not learn whether one of them has failed. */
};

/* This is what a server must do with a command. The pointers are valid until the next command. */
struct octo_redis_due {
    enum octo_redis_route {
        OCTO_REDIS_UNSPECIFIED = 0, /* The model cannot tell, and its state is now undefined. */
        OCTO_REDIS_LOCAL,           /* The server sends one reply for each pattern. */
        OCTO_REDIS_CALL,            /* It sends `request` to the cluster. */
        OCTO_REDIS_EXEC, /* So it does, and the reply has one element for each pattern. */
    } route;
    bool muted;           /* It sends no reply. */
    uint32_t lengthy;     /* This many reports may describe all commands or all connections. */
    const char *patterns; /* Each one ends with a zero byte. */
    uint32_t count, size;
    struct octo_buffer request;
    /* WATCH, and EXEC after it, have the position of the first WATCH in force plus 1. */
    uint32_t watch;
    bool watch_muted;
};

/* octo_redis_model_step takes the command at this position of the connection. */
struct octo_redis_due octo_redis_model_step(struct octo_redis_model *model,
                                            struct octo_redis_setup *setup, uint32_t position,
                                            const struct octo_kv_argument *words, uint32_t count);

#endif
