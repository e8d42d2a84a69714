/* This is the interface of the server: one process of a cluster as a pure state machine.
 *
 * A server holds a kernel and makes every decision around it: it serves clients, connects to peers,
 * executes administration commands, restarts a kernel that has halted, and shuts down. It makes no
 * system call and reads no clock. Its host, which is shim/ or the simulator, runs this loop:
 *
 *     server = octo_server_create(&setup);
 *     step(START);
 *     until the effect EXIT:
 *         step(each thing that has happened: bytes, completions, calls, signals);
 *         step(TURN);
 *         wait until something happens, or until the deadline that the last step returned;
 *     octo_server_free(server);
 *
 * A step hands its effects to the host one by one, so their number needs no bound. The host must
 * not step the server from within an effect. If an effect completes at once, the host delivers the
 * event for that after the step has returned.
 */
#ifndef OCTO_SERVER_SERVER_H
#define OCTO_SERVER_SERVER_H

#include "server/admin/requests.h"
#include "server/base/address.h"
#include "server/base/allocator.h"
#include "server/base/text.h"
#include "server/outcome.h"
#include "server/peers/table.h"
#include "server/process/halt.h"
#include "server/process/meter.h"
#include "server/process/options.h"
#include "server/quic/quic.h"

/* This follows "runs" in every message about a peer that is too old. */
#define OCTO_PEER_TOO_OLD                                                                      \
    "a release before 0.8.0. Upgrade the cluster to 0.8.0 first, or stop all nodes and start " \
    "them with this release"

struct octo_server;

/* ---- Connections ----------------------------------------------------------------------------- */

enum octo_port {
    OCTO_PORT_CLIENT = 1, /* Redis clients connect here. */
    OCTO_PORT_PEER = 2,   /* Other nodes connect here. */
    OCTO_PORT_ADMIN = 3,  /* A connection carries one command line and its JSON answer. */
};

#define OCTO_ADMIN_ANSWER_BYTES 65536u

#define OCTO_PORT_COUNT 4u /* The count includes 0, which is not a port. */

/* The server numbers its connections. A number consists of a port and a small index, so a host can
 * keep its sockets in arrays. It is never 0. After the effect CLOSE or the event CLOSED, the host
 * must deliver no further event for that connection, because its number is reused. */
typedef uint32_t octo_connection;

static inline octo_connection octo_connection_of(enum octo_port port, uint32_t index)
{
    return index * OCTO_PORT_COUNT + (uint32_t)port;
}

static inline enum octo_port octo_connection_port(octo_connection connection)
{
    return (enum octo_port)(connection % OCTO_PORT_COUNT);
}

/* octo_udp_address_of converts a numeric address, and returns false for any other.
 * octo_udp_address_text writes HOST:PORT, and returns `text`. */
bool octo_udp_address_of(const struct octo_address *address,
                         struct octo_udp_address *udp) OCTO_MUST_USE;
const char *octo_udp_address_text(const struct octo_udp_address *udp, char text[OCTO_END_BYTES]);

/* ---- Events ---------------------------------------------------------------------------------- */

enum octo_server_event_kind {
    OCTO_SERVER_START = 1, /* This is the first event. */
    /* The host has delivered all that has happened and is about to wait, or the deadline has
     * passed. The server sends and writes what the earlier events left for it (group commit). */
    OCTO_SERVER_ITERATION,
    OCTO_SERVER_STOP, /* A signal or the program asks for a shutdown. A second one cuts it short. */

    OCTO_SERVER_OPENED,    /* This completes OPEN. */
    OCTO_SERVER_DISK_DONE, /* This completes DISK. */

    OCTO_SERVER_LISTENING, /* This completes LISTEN. */
    /* A port has a new connection. Unless the step emits ADOPT, the host closes it. */
    OCTO_SERVER_ACCEPTED,
    OCTO_SERVER_LOOKED_UP, /* This completes LOOK_UP. */
    OCTO_SERVER_CONNECTED, /* This completes CONNECT. A failure is reported as CLOSED. */
    OCTO_SERVER_RECEIVED,  /* Bytes have arrived. A size of 0 means that no more will. */
    OCTO_SERVER_WRITTEN,   /* This completes WRITE. */
    OCTO_SERVER_CLOSED,    /* The connection broke or was refused. The host has released it. */

    OCTO_SERVER_CALL,   /* The program makes a request. The effect ANSWER completes it. */
    OCTO_SERVER_RELOAD, /* The operator has changed the passwords, the peers' keys or the log level.
                         */

    OCTO_SERVER_DATAGRAM, /* A datagram has arrived at the UDP port for peers. */

    /* A path no longer leads to the open directory or to one of its files. The host checks that
     * with each sync, and reports it before the completion. It also checks at least once a second.
     */
    OCTO_SERVER_DISPLACED,
};

enum octo_call_kind {
    OCTO_CALL_WRITE = 1,
    OCTO_CALL_WRITE_FREES, /* The command only frees space, so a full disk does not refuse it. */
    OCTO_CALL_READ,
    OCTO_CALL_READ_STALE, /* This node answers from the state that it has. */
};

/* This says whose socket is at the other end of a connection within the computer. */
enum octo_user {
    OCTO_USER_UNKNOWN = 0, /* The system does not tell. */
    OCTO_USER_GONE,        /* The socket has been closed, so it belongs to nobody any more. */
    OCTO_USER_OTHER,
    OCTO_USER_OWN, /* The node runs as the same user. */
    OCTO_USER_ROOT,
};

/* The server may overwrite this many bytes in front of the command of a CALL. */
#define OCTO_CALL_HEADROOM_BYTES 1u

/* The server keeps the numbers of its own and its peers' directories in three copies of a record.
 */
#define OCTO_DIRECTORIES_FILE         ((struct octo_file){.kind = OCTO_FILE_COMMIT, .number = 1})
#define OCTO_DIRECTORIES_NAME         "commit-0000000001"
#define OCTO_DIRECTORIES_RECORD_BYTES 204u
#define OCTO_DIRECTORIES_FILE_BYTES   (8192u + OCTO_DIRECTORIES_RECORD_BYTES)

/* Pointers are valid during the step, unless a member says otherwise. */
struct octo_server_event {
    enum octo_server_event_kind kind;
    octo_connection connection; /* This is set for LOOKED_UP .. CLOSED. */
    octo_time_ns now;           /* This is the monotonic clock. */
    octo_time_ns wall;          /* This is the time since 1970, or 0 if there is no such clock. */
    union {
        struct {
            bool host_busy; /* The host has requests of its own, for which a shutdown waits. */
        } iteration;
        struct {
            const char *why; /* This is for the log. */
        } stop;
        struct {
            enum octo_err status;
            const char *why; /* This describes an error. */
            /* If `identified` is set, the identity file says that the cluster began with
             * `founders` nodes. That is 0 for a node that joined later. */
            bool identified;
            uint32_t founders;
            /* These are the first OCTO_COMMIT_FILE_BYTES of the file `commit`, or NULL if they
             * cannot be read. */
            const uint8_t *commit;
            /* These are the OCTO_DIRECTORIES_FILE_BYTES of OCTO_DIRECTORIES_FILE, with zeros for
             * those that are missing, or NULL. */
            const uint8_t *directories;
            bool has_key; /* The file of the node's private key exists. */
            /* This may be NULL. Otherwise it outlives the process (kernel/event.h), and stays valid
             * until the next OPEN. */
            struct octo_apply_record *applying;
            /* The host's inspection has found this data of a later release, unless it is NULL. */
            const struct octo_unknown_format *unknown;
            uint32_t command_bytes; /* It has found no longer command in the log. */
            uint32_t limit_bytes;   /* It has found no higher limit on commands. */
        } opened;
        struct {
            const char *file; /* This is a name in the directory, or "" for the directory. */
            bool replaced;    /* Something else is at its path. */
        } displaced;
        const struct octo_datagram *datagram;
        const struct octo_event *disk; /* This is the kernel's OCTO_EVENT_DISK. */
        struct {
            const uint8_t *secret; /* This is the node's private key, or NULL after an error. */
            const char *why;
            bool foreign; /* The error is that the address does not belong to this host. */
        } listening;
        struct {
            enum octo_port port;
            const char *remote, *local; /* The two ends have the form HOST:PORT. */
            enum octo_user user;        /* See octo_server_needs_user. */
        } accepted;
        struct {
            const struct octo_address *found; /* The addresses are numeric. */
            uint32_t count;                   /* This is 0 after an error. */
            const char *why;
        } looked_up;
        struct {
            const uint8_t *bytes;
            uint32_t size;
        } received;
        struct {
            uint32_t size; /* The system took this many bytes, at least 1. */
        } written;
        struct {
            const char *why; /* This is static text without quotes, or NULL. */
        } closed;
        const struct octo_shim_options *reload; /* Its other members are ignored. */
        struct {
            void *token; /* ANSWER returns this. */
            enum octo_call_kind kind;
            uint8_t *command; /* The command and its headroom stay valid until ANSWER. */
            uint32_t size;    /* The range is 1 .. request_bytes_max. */
        } call;
    };
};

/* ---- Effects --------------------------------------------------------------------------------- */

enum octo_server_effect_kind {
    /* Close the data directory if it is open, and open it. No disk operation is in flight. */
    OCTO_SERVER_OPEN = 1,
    OCTO_SERVER_DISK, /* Submit a disk operation. */

    OCTO_SERVER_LISTEN,      /* Read the private key, and listen for peers at a numeric address. */
    OCTO_SERVER_UNLISTEN,    /* Close a port, if it is open. */
    OCTO_SERVER_ADOPT,       /* The connection of this ACCEPTED has a number. Read from it. */
    OCTO_SERVER_LOOK_UP,     /* Resolve a host name. Its connection number ends with LOOKED_UP. */
    OCTO_SERVER_CONNECT,     /* Connect to a numeric address, and then read. */
    OCTO_SERVER_WRITE,       /* Each connection has at most one write in flight. */
    OCTO_SERVER_READ_PAUSE,  /* Leave incoming bytes in the socket. */
    OCTO_SERVER_READ_RESUME, /* This ends READ_PAUSE. */
    OCTO_SERVER_CLOSE,       /* Close at once, and cancel a look-up, a connect or a write. */

    OCTO_SERVER_ANSWER,       /* A CALL has its outcome. */
    OCTO_SERVER_LEADER,       /* The leader that this node knows, or its term, has changed. */
    OCTO_SERVER_PEERS,        /* The peers have changed: see octo_server_peer. */
    OCTO_SERVER_LANE_MESSAGE, /* A message has arrived in one of the host's lanes. */
    OCTO_SERVER_LANE_STATE,   /* One of the host's lanes to a peer has gone up or down. */

    OCTO_SERVER_LOG,
    OCTO_SERVER_STOPPING, /* A shutdown has begun. Later calls are refused. */
    /* This is the last effect. Every CALL has had its ANSWER. The host closes all connections, and
     * waits for its disk operations before it frees the server. Later events are ignored. */
    OCTO_SERVER_EXIT,

    /* The node has applied entries or a snapshot. Like LEADER, this is for a host that makes CALLs,
     * and comes at most once in a TURN. */
    OCTO_SERVER_APPLIED,

    /* Send a datagram, or lose it. With QUIC, LISTEN and UNLISTEN include the UDP port. */
    OCTO_SERVER_SEND,
};

enum octo_exit {
    OCTO_EXIT_STOPPED = 0,     /* It stopped as requested, or was removed. */
    OCTO_EXIT_HALTED = 1,      /* It cannot continue, and a restart would not help. */
    OCTO_EXIT_NOT_STARTED = 2, /* The directory, the key, the port or memory is lacking. */
};

/* Pointers are valid during the call of `emit`, unless a member says otherwise. */
struct octo_server_effect {
    enum octo_server_effect_kind kind;
    octo_connection connection; /* This is set for ADOPT .. CLOSE. */
    union {
        const struct octo_disk_op *disk;
        const struct octo_datagram *datagram; /* This is set for SEND. */
        enum octo_port port;                  /* This is set for UNLISTEN. */
        octo_index applied;                   /* This is the index of the last applied entry. */
        struct {
            const struct octo_address *address;
            octo_node_id node; /* The server expects this peer there. */
        } dial;                /* This is set for LISTEN, LOOK_UP and CONNECT. */
        struct {
            const uint8_t *bytes; /* They stay valid until WRITTEN, CLOSE, CLOSED or EXIT. */
            uint32_t size;
        } write;
        struct {
            void *token;
            enum octo_fate fate;
            const uint8_t *result; /* Only DONE has a result. */
            uint32_t size;
        } answer;
        struct {
            octo_node_id node; /* This is 0 if no leader is known. */
            octo_term term;
        } leader;
        struct {
            enum octo_lane lane;
            octo_node_id node;
            bool up;              /* This is set for LANE_STATE. */
            const uint8_t *bytes; /* This is set for LANE_MESSAGE. */
            uint32_t size;
        } lane;
        struct {
            enum octo_shim_level level;
            const char *event;  /* This is a static string, such as "node-down". */
            const char *fields; /* These are key=value pairs. */
        } log;
        struct {
            enum octo_exit status;
            enum octo_err reason; /* This is OK for STOPPED. */
            const char *why;
        } exit;
    };
};

struct octo_server_effects {
    void *context;
    void (*emit)(void *context, const struct octo_server_effect *effect);
    /* Each step sets this to the latest time for the next TURN. A time that is not later than `now`
     * means that work is ready, which is always so after an event other than TURN. */
    octo_time_ns deadline;
};

/* ---- Setup ----------------------------------------------------------------------------------- */

/* These are the sizes and intervals that follow from the options. A simulation may shrink them. */
struct octo_server_sizes {
    /* Only the sizes and intervals count. octo_server_config ignores the identity, the switches and
     * the sector size. */
    struct octo_config kernel;
    /* This limits the commands of this node's own clients, unless it is 0 or above the kernel's
     * limit. */
    uint32_t client_command_bytes;
    uint32_t forwarded_max;        /* This many requests may wait at a leader. */
    uint64_t forwarded_bytes_max;  /* This limits those that came from other nodes. */
    uint64_t client_memory_bytes;  /* This limits the buffers of all client connections. */
    octo_time_ns spare_session_ns; /* An unused session waits this long for a new connection. */
    octo_time_ns restart_pause_ns, restart_pause_max_ns; /* The pause doubles with each halt. */
    /* These are calls_max and waiting_bytes of struct octo_resp_limits. */
    uint32_t pipeline_max, client_input_bytes;
    /* These are as in struct octo_transport_config. */
    uint32_t queue_bytes, unproven_max;
    octo_time_ns handshake_ns, silence_ns, redial_ns;
    octo_time_ns digest_interval_ns; /* The nodes compare their digests this often. */
    /* An operator's command waits for the request timeout, but for at least this long. */
    octo_time_ns admin_timeout_least_ns;
    octo_time_ns authentication_ns; /* A new client has this long to send the password. */
};

#define OCTO_SERVER_SECTOR_BYTES 4096u

/* octo_server_sizes returns the production sizes for the options. */
struct octo_server_sizes octo_server_sizes(const struct octo_shim_options *options);

/* octo_server_config defines the kernel configuration of every server, real or simulated. */
void octo_server_config(const struct octo_shim_options *options,
                        const struct octo_server_sizes *sizes, struct octo_config *config);

/* This describes an attempt to get a client's request to the leader. */
struct octo_server_attempt {
    octo_connection connection; /* This is 0 for a CALL, which `token` identifies. */
    void *token;
    /* This counts the connection's Redis commands before the request, or before its EXEC. */
    uint32_t position;
    const uint8_t *command; /* This is NULL while a session is opened for the request. */
    uint32_t size;
    octo_client_id session; /* This is 0 for a read, and the token while a session is opened. */
    uint64_t sequence;
    bool frees;      /* The request only frees space. */
    octo_node_id to; /* If this is 0, no leader is known, and nothing is sent. */
};

/* A leader that stops gives this ID to the TRANSFER that it asks of its kernel. */
#define OCTO_SERVER_HAND_OVER UINT64_MAX

struct octo_server_setup {
    /* The strings and arrays of the options must outlive the server. The server does not check the
     * ranges of octo_shim_check, so that a simulation can go below them. */
    const struct octo_shim_options *options;
    const struct octo_server_sizes *sizes; /* NULL selects the production sizes. */
    struct octo_heap allocator;
    const struct octo_transport *transport; /* NULL selects octo_transport_noise. */
    const struct octo_quic *quic;           /* This is required if the options select QUIC. */
    uint8_t random[32];                     /* All of the server's randomness derives from this. */
    uint64_t process_id;
    bool redis;           /* The server has a port for Redis clients. */
    uint32_t clients_max; /* This limits the connections to that port. It is 0 without the port. */
    uint32_t calls_max;   /* This limits the CALLs in flight. It is 0 if the host makes none. */
    uint32_t lanes; /* The host uses these lanes: 1u << OCTO_LANE_RPC, 1u << OCTO_LANE_SHIP. */
    bool silent;    /* The server emits no LOG. */

    /* If this is set, the server calls it in place of octo_node_step, which it must call. This lets
     * the simulator's oracles see every event and effect of the kernel. */
    void (*kernel_step)(void *context, struct octo_node *node, struct octo_event *event,
                        struct octo_effects *effects);
    /* Likewise, this takes the place of octo_node_query for the reads of clients. */
    void (*kernel_query)(void *context, const struct octo_node *node, const uint8_t *command,
                         uint32_t size, struct octo_buffer *result);
    /* If this is set, it is told of each attempt. This lets the oracles find the client's commands
     * in the log. */
    void (*attempted)(void *context, const struct octo_server_attempt *attempt);
    /* If this is set, it is told when the first half of a pipeline that was too large has become a
     * new request. `position` is as in an attempt. */
    void (*halved)(void *context, octo_connection connection, uint32_t position);
    /* If this is set, it takes the place of octo_node_digest for the comparison of states. */
    uint64_t (*kernel_digest)(void *context, const struct octo_node *node);
    void *kernel_context; /* All of these functions get this. */

    /* If this is set, the kernel times each entry that it applies (struct octo_effects). It ends a
     * step after a quarter of a heartbeat interval, and the server logs an entry that takes a whole
     * one. Linearizable reads get another quarter in each iteration. */
    octo_time_ns (*stopwatch)(void *context);
    void *stopwatch_context;

    /* This returns true if a client has closed or reset its connection, even if bytes before that
     * are still unread. The server asks after a stall (server/clients/stalls.c). It may be NULL. */
    bool (*hung_up)(void *context, octo_connection connection);
    void *hung_up_context;
};

/* octo_server_create copies the setup. It returns NULL if memory is exhausted. */
struct octo_server *octo_server_create(const struct octo_server_setup *setup) OCTO_MUST_USE;

/* octo_server_free returns all memory to the allocator and emits nothing. `server` may be NULL. */
void octo_server_free(struct octo_server *server);

void octo_server_step(struct octo_server *server, const struct octo_server_event *event,
                      struct octo_server_effects *effects);

/* octo_server_send queues a copy of a message in one of the host's lanes, and returns the errors of
 * `send` in struct octo_transport. The next TURN writes it. The host may also call this function
 * from within the effects LANE_MESSAGE and LANE_STATE. */
enum octo_err octo_server_send(struct octo_server *server, octo_time_ns now, octo_node_id to,
                               enum octo_lane lane, const uint8_t *bytes,
                               uint32_t size) OCTO_MUST_USE;

/* ---- Queries, which change nothing and may be called from within an effect ------------------- */

/* octo_server_kernel returns the running or halted kernel, or NULL while the directory is closed.
 */
const struct octo_node *octo_server_kernel(const struct octo_server *server);

/* octo_server_peer returns the node, possibly this one, that the server knows in a slot, or 0. */
octo_node_id octo_server_peer(const struct octo_server *server, uint32_t slot);

/* octo_server_peer_address returns the address at which the server dials a node, or NULL if it does
 * not know that node. The text is valid until the next step. */
const char *octo_server_peer_address(const struct octo_server *server, octo_node_id node);

struct octo_server_view {
    struct octo_node_view kernel; /* This is the view after the kernel's last step. */
    const struct octo_meter *meter;
    uint32_t connected;           /* Bit n stands for the peer in slot n. */
    uint32_t calls, disk_pending; /* These count what is in flight. */
    uint32_t restarts;
    uint32_t waits;   /* This counts the clients that are parked in AWAIT. */
    octo_time_ns now; /* This is the latest time that the server has seen. */
};

void octo_server_look(const struct octo_server *server, struct octo_server_view *view);

/* These two return NULL if all is well, and else a static text that says what is not. A healthy
 * node has a running kernel. A ready node is also not stopping, can write to its disk, can reach
 * the leader, and has applied what that had committed at most two election timeouts ago. */
const char *octo_server_unhealthy(const struct octo_server *server);
const char *octo_server_unready(const struct octo_server *server);

/* octo_server_metrics_page appends the server's metrics in the text format of Prometheus. */
void octo_server_metrics_page(const struct octo_server *server, struct octo_buffer *out);

#endif
