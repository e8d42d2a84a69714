/* The state of the simulated clients, and the calls between their files.
 *
 *     clients.c            when a client sends an operation, to which node, and when it crashes
 *     library_calls.c      clients that use the library's calls
 *     redis_connection.c   the connections of Redis clients, and the replies that they expect
 *     redis_commands.c     what Redis clients send
 *     redis_grammar.c      the grammar of the commands beside their operations
 *     redis_encoding.c     the bytes of commands
 *     redis_results.c      the results in replies, and those of WATCH
 *     redis_crowd.c        crowds of clients whose bytes are expensive to read
 *     redis_strangers.c    clients that a server must not serve
 *     slow_reads.c         queries, and reads from established clients, that take time
 *     redis_failover.c     a Sentinel's subscriber, and nodes that send their clients away
 *     remote.h             request IDs, AWAIT, and the Redis clients of a user's state machine
 *     checks/outcomes.c    what the oracles are told
 *     checks/causes.c      whether a refusal or a timeout has a cause
 *     checks/drops.c       whether a dropped connection has a cause
 *
 * A client has one operation at a time, and sends a write again only with a request ID. Several
 * clients share a Redis connection, like the threads of a program, so that their commands form a
 * pipeline.
 */
#ifndef OCTO_SIM_OCTO_SERVER_CLIENTS_STATE_H
#define OCTO_SIM_OCTO_SERVER_CLIENTS_STATE_H

#include "oracle/outcome/outcome.h"
#include "sim/octo/server/clients/clients.h"
#include "sim/octo/server/state.h"
#include "sim/workload/clients.h"

#define REDIS_TAG_BYTES 16u
#define NO_CLIENT       UINT32_MAX
#define REDIS_CROWDED   "-ERR max number of clients reached\r\n"

/* These are the details of CLIENT_CONNECTION decisions. Plans contain the numbers. */
enum connection_detail {
    CONNECTION_HABITS = 1, /* This selects the rates of the others for a whole run. */
    CONNECTION_GREETING = 2,
    CONNECTION_EXTRA = 3,  /* Other commands precede an operation. */
    CONNECTION_ENDING = 4, /* The client leaves the node after an operation. */
    CONNECTION_STALE = 5,  /* A read of the library is a stale one. */
    CONNECTION_STAYS = 6,  /* The client stays with a node that has failed it. */
    CONNECTION_LONG = 7,   /* A write with a long result precedes an operation. */

    CONNECTION_STRANGERS = 14, /* The run has strangers, */
    CONNECTION_STRANGER = 15,  /* and one connects. */

    CONNECTION_ONCE = 16,       /* An operation has a request ID, or the client opens a session. */
    CONNECTION_REPEAT = 17,     /* The client loses the reply to that, or does not wait for it. */
    CONNECTION_WATCH = 18,      /* Another connection waits for the result of a read to change. */
    CONNECTION_WATCHES = 20,    /* WATCH or a transaction precedes an operation. */
    CONNECTION_DIALOG = 21,     /* So do any commands of the grammar. */
    CONNECTION_CROWDS = 22,     /* The run has crowds, */
    CONNECTION_CROWD = 23,      /* and one arrives. */
    CONNECTION_SUBSCRIBER = 24, /* The run has a Sentinel's subscriber. */
    CONNECTION_WATCH_LAST = 25, /* WATCH follows an operation. */
    CONNECTION_SLOW_READS = 26, /* The run has slow reads, */
    CONNECTION_SLOW_SPELL = 27, /* and they are slow in this window. */
    CONNECTION_HALF_SENT = 28,  /* The run has writes that get stuck (host/connection.c). */
};

/* A kernel knows a request by these. For one that opens a session, `session` is the token. */
struct request_key {
    uint64_t session, sequence;
};

static inline bool request_key_equal(struct request_key a, struct request_key b)
{
    return a.session == b.session && a.sequence == b.sequence;
}

/* A request was last sent to this node, or waits for a leader if that is 0. `at` is 0 before its
 * first attempt. */
struct last_attempt {
    octo_time_ns at;
    octo_node_id to;
};

/* These are the bits of a set of a kernel's refusals. */
enum {
    REFUSED_SESSIONS_FULL = 1u << 0,
    REFUSED_SESSION_GONE = 1u << 1,
    REFUSED_RESULT_LOST = 1u << 2,
    REFUSED_NO_SPACE = 1u << 3,
    REFUSED_NO_RESERVE = 1u << 4, /* There was no space even for a request that frees some. */
    REFUSED_TOO_LARGE = 1u << 5,
    REFUSED_CLOCK_SKEW = 1u << 6,
    REFUSED_ABANDONED = 1u << 7, /* The server itself may refuse it, after a stall. */
};

/* This is a command whose outcome a client is waiting for. */
struct sent {
    uint32_t number; /* The oracles have given it this number. */
    uint32_t client; /* This is NO_CLIENT if the command is not part of a current operation. */
    uint32_t operation;
    octo_node_id machine;
    octo_time_ns at;
    octo_index committed; /* This was committed at that time. */
    bool reads, frees, too_large;
    bool tried_reserve; /* Since then, its connection has had a request that only frees space. */
    bool turned_away;   /* The server has refused its connection. */
    uint8_t refusals;   /* Since then, the requests of its call or connection have met these. */

    enum { REMOTE_NONE = 0, REMOTE_OPEN, REMOTE_CLOSE, REMOTE_ONCE, REMOTE_AWAIT } remote;
    octo_client_id session; /* These three describe an attempt with a request ID. */
    uint64_t sequence;
    uint32_t attempt;
    bool session_gone; /* The reply was SESSIONGONE, for which there is no enum octo_fate. */
};

struct server_client {
    struct timer timer;
    uint32_t number;
    bool moves; /* It does not use client->target again. */
    bool shed;  /* Admission control has refused a command of the current operation. */
    /* The current operation consists of this many commands, of which some have ended. */
    uint32_t commands, ended, answered, refused;
    struct redis_connection *connection; /* The operation uses this, or waits until it is open. */
    struct library_call *call;
};

/* These are the latest times at which something happened that can explain a refusal. */
struct machine_troubles {
    octo_time_ns ended;
    octo_time_ns calls_exceeded; /* More calls were pending than the server takes. */
    uint32_t calls;
    octo_time_ns slow;      /* A command ended that had taken long enough to suggest overload. */
    octo_time_ns long_seen; /* A command or a result could fill an admission window. */
    octo_time_ns slow_answered;  /* A command that had been slow was answered. */
    octo_time_ns leader_since;   /* This is OCTO_NEVER while the library reports no leader. */
    octo_time_ns readable_since; /* This is OCTO_NEVER while the kernel cannot answer a query. */
    octo_index recalled;         /* The kernel's predecessor had recorded this as committed. */
    struct known_leader {
        octo_node_id id, previous; /* The kernel names this leader, or 0, */
        octo_time_ns since;        /* since this time. */
    } leader;
};
struct kernel_refusals {
    octo_time_ns sessions_full, no_space, clock_skew;
};

struct server_clients {
    struct server_client *clients;
    struct block_pool pool;
    uint32_t sharing; /* This many clients share a connection. */
    uint32_t extra_ppm, ending_ppm, stale_ppm, long_ppm;
    uint32_t once_ppm, watch_ppm;
    uint32_t watches_ppm;
    bool flushes;                    /* Clients may send FLUSHDB. */
    struct request_ids *request_ids; /* Each client has one. */
    struct watcher *watcher;
    struct crowds *crowds;         /* This is NULL if the run has none. */
    struct slow_reads *slow_reads; /* This is NULL as well if the run has none. */
    struct strangers *strangers;   /* So is this. */
    struct failover *failover;
    struct redis_connection **current; /* Each group of clients sends on this connection. */
    struct redis_connection *open;     /* This lists all connections, including those that end. */
    struct library_call *free_calls;
    struct octo_buffer output; /* This collects the bytes of one write to a socket. */
    struct octo_buffer command, calls, result; /* These are scratch buffers. */
    struct octo_kv_argument *words;            /* This has space for the words of any command. */
    struct octo_redis_setup setup;
    struct machine_troubles troubles[OCTO_SIM_NODES_MAX + 1];
    struct kernel_refusals refusals;
    octo_time_ns unsteady;  /* A role or the members changed, or a kernel was full or not ready. */
    uint64_t freeing_token; /* The latest session for a request that only frees space had this. */
    /* A server answers its calls just before it exits. This outcome is judged after the step. */
    struct unexplained {
        struct timer timer;
        struct sent sent;
        enum octo_fate outcome;
    } unexplained;
};

static inline struct server_clients *server_clients_of(const struct octo_world *world)
{
    return servers_of(world)->clients;
}

/* ---- clients.c ------------------------------------------------------------------------------- */

/* client_decides makes a decision about the client's current operation. */
bool client_decides(struct octo_world *world, uint32_t number, enum connection_detail detail,
                    uint32_t ppm, uint64_t *bits);

/* client_machine_choose sets client->target to a machine with a process, and returns false if there
 * is none. */
bool client_machine_choose(struct octo_world *world, uint32_t number);

/* client_postpone makes the client try again later to send an operation that it has not sent. */
void client_postpone(struct octo_world *world, uint32_t number);

/* client_command_ended ends one of the commands of the operation, and the last one ends the
 * operation. The outcome is OCTO_FATE_NONE if the client gets no reply. client_refused ends an
 * operation that is not sent. */
void client_command_ended(struct octo_world *world, uint32_t number, enum octo_fate outcome,
                          const uint8_t *result, uint32_t size);
void client_refused(struct octo_world *world, uint32_t number, enum octo_fate reason);

/* ---- outcomes.c ------------------------------------------------------------------------------ */

/* outcome_sent tells the oracles of a command of the client's current operation. It completes
 * `command`. */
struct sent outcome_sent(struct octo_world *world, uint32_t number,
                         struct octo_outcome_command *command);

/* outcome_told judges the outcome of a command, and passes it on to its client. */
void outcome_told(struct octo_world *world, const struct sent *sent, enum octo_fate outcome,
                  const uint8_t *result, uint32_t size);

/* outcome_proposed judges a REQUEST or SESSION event of a kernel. */
void outcome_proposed(struct octo_world *world, octo_node_id machine,
                      const struct octo_event *request);

/* ---- causes.c -------------------------------------------------------------------------------- */

void causes_create(struct octo_world *world);

/* cause_judge records a violation if nothing has caused an outcome other than DONE. */
void cause_judge(struct octo_world *world, const struct sent *sent, enum octo_fate outcome);

/* cause_size_note sees the size of every command and result. */
void cause_size_note(struct octo_world *world, octo_node_id machine, uint32_t size);

/* cause_note follows every outcome, including DONE. */
void cause_note(struct octo_world *world, const struct sent *sent, enum octo_fate outcome);

/* cause_elapsed returns true if the machine's clock may have advanced by `span` since that time. */
#define CLOCK_ROUNDING_NS 1000u /* Clocks and deadlines are rounded by less than this. */
bool cause_elapsed(const struct octo_world *world, octo_node_id machine, octo_time_ns since,
                   octo_time_ns span);

/* cause_limit_ns returns the virtual time within which an undisturbed server reports an outcome.
 * cause_undisturbed_since returns when a pause or a wrong clock last delayed the machine's process,
 * or OCTO_NEVER if that may still be so. */
octo_time_ns cause_limit_ns(struct octo_world *world, octo_node_id machine);
octo_time_ns cause_undisturbed_since(const struct octo_world *world, octo_node_id machine);

/* cause_takes_few returns true if a server takes so few clients that the sessions that it is
 * closing may leave no place. */
bool cause_takes_few(struct octo_world *world, octo_node_id machine);

/* ---- new_leader.c ---------------------------------------------------------------------------- */

/* new_leader_follow follows each step of a kernel. new_leader_judge is called when a request that
 * has waited since its last attempt is sent again or times out. */
void new_leader_follow(struct octo_world *world, octo_node_id machine,
                       const struct octo_node_view *view);
void new_leader_judge(struct octo_world *world, octo_node_id machine, struct last_attempt last);

/* ---- drops.c --------------------------------------------------------------------------------- */

/* drops_follow judges an effect of a server that refuses a client, closes its connection or exits.
 */
void drops_follow(struct octo_world *world, octo_node_id machine,
                  const struct octo_server_effect *effect);

/* ---- library_calls.c ------------------------------------------------------------------------- */

/* library_send makes the call for the client's operation. library_abandon stops waiting for it. */
void library_send(struct octo_world *world, uint32_t number);
void library_abandon(struct octo_world *world, uint32_t number);
/* library_attempted notes an attempt for a call, and returns the number of its command. */
uint32_t library_attempted(struct octo_world *world, const struct octo_server_attempt *attempt);
/* library_refused adds refusals to the calls whose latest attempt had this key. */
void library_refused(struct octo_world *world, struct request_key key, uint8_t refusals);
/* operation_identify tells a recording under which session and sequence number an operation is
 * sent. */
void operation_identify(struct octo_world *world, const struct sent *sent,
                        const struct octo_server_attempt *attempt);
/* library_reader returns a client that waits for this read, or NO_CLIENT. */
uint32_t library_reader(const struct octo_world *world, const uint8_t *command, uint32_t size);

/* ---- redis_connection.c ---------------------------------------------------------------------- */

/* This is a reply that a connection is waiting for. */
struct expected {
    struct expected *next;
    enum { EXPECT_TEXT = 1, EXPECT_COMMAND, EXPECT_EXEC, EXPECT_END } kind;
    uint8_t protocol;
    uint8_t muted; /* This many commands without a reply precede it. */
    char text[24]; /* The reply begins with this. */
    /* If this is set, the reply matches it; see octo_reply_matches. EXEC has one pattern for each
     * of its elements. If pattern_bytes is not 0, they are a block of the pool. */
    const char *pattern;
    uint32_t elements, pattern_bytes;
    uint32_t reply_bytes; /* A reply that needs no cluster is no longer than this. */
    struct sent sent;     /* This is set for COMMAND and EXEC. */
    /* RECENT needs version 2 of the store. GUARDED is a transaction that follows WATCH. */
    enum { ROLE_NONE = 0, ROLE_RECENT, ROLE_WATCH, ROLE_GUARDED } role;
    uint32_t position, watch; /* `watch` and watch_muted are as in struct octo_redis_due. */
    bool watch_muted;
    bool bulk; /* The result is a bulk string, or the reply is `text` if that is not empty. */
};

/* A connection stays in the arena after it is closed, because the server may still execute it. */
struct redis_connection {
    struct redis_connection *next, *previous;
    struct socket *socket; /* This is NULL once it is closed. */
    struct timer timer;
    uint32_t number; /* The oracles have given it this number. */
    uint32_t opener; /* This client has opened it. */
    octo_node_id machine;
    octo_time_ns opened_at;
    octo_time_ns waits_since; /* The first expected reply has been awaited since then. */
    bool connected, paused, replied;
    bool ends;     /* It takes no further operation. */
    bool may_drop; /* The server has a cause to close it, such as too many unread replies. */

    /* The server last made an attempt for it, or wrote to it, at this time. */
    octo_time_ns served_at;
    bool in_request;              /* That was an attempt, and a reply must follow. */
    struct request_key attempted; /* The latest attempt had this. */
    struct last_attempt last_attempt;
    uint32_t last_position;
    bool has_muted;
    bool was_stale, was_fresh;  /* It has had READONLY, and has sent commands without it. */
    bool expensive;             /* It belongs to a crowd. */
    bool subscribes;            /* It stays open, and takes Sentinel's messages. */
    const char *must_close;     /* The server had to close it for this reason, */
    octo_time_ns must_close_at; /* as the client has known since this time. */
    octo_time_ns freed_at; /* It last made one for a request that only frees space at this time. */
    /* The server has halved the pipeline from this position on so often, and last at this time. */
    uint32_t halved_position, halvings;
    octo_time_ns halved_at;

    /* The server has this state once it has read all that was sent. */
    uint32_t position;
    struct octo_redis_model model;
    uint8_t muted;
    bool inlined;
    uint32_t reply_bytes; /* This is the sum over the expected replies. */

    enum octo_user user;

    struct remote_command *remote; /* See remote.h. */
    bool watches;                  /* It is a watcher's. */
    octo_time_ns wait_ns;          /* A reply may take this much longer. */
    char tag[REDIS_TAG_BYTES + 1]; /* The latest reply to AWAIT had this. */

    /* Of the WATCH commands that began with this one, some have succeeded, and some failed. */
    uint32_t watch;
    bool watch_held, watch_failed;

    /* These are iterations of the server's loop, as slow_reads.c counts them, or 0. */
    bool established;    /* The server has read from the connection. */
    uint64_t read_in[2]; /* It has last done so in these, of which [0] is the later. */
    uint64_t refused_from, refused_to; /* It has left its bytes unread in all of these. */

    struct expected *first, *last;
    struct octo_buffer input; /* This holds an incomplete reply. */
};

void redis_create(struct octo_world *world);
/* redis_send sends the client's operation, as soon as its group has a connection. */
void redis_send(struct octo_world *world, uint32_t number);
/* redis_open connects to the client's target. */
struct redis_connection *redis_open(struct octo_world *world, uint32_t number);
/* redis_knock opens a connection that carries no operations. redis_visit also sends the password.
 */
struct redis_connection *redis_knock(struct octo_world *world, octo_node_id machine);
struct redis_connection *redis_visit(struct octo_world *world, octo_node_id machine);
/* redis_has_space returns true if the machine's limits allow for a few such connections. */
bool redis_has_space(struct octo_world *world, octo_node_id machine);
/* redis_close closes a connection. Its pending commands have an unknown outcome. */
void redis_close(struct octo_world *world, struct redis_connection *connection,
                 enum socket_ending ending);
/* redis_retire makes later operations use another connection. This one is closed once it has all of
 * its replies. */
void redis_retire(struct octo_world *world, struct redis_connection *connection);
/* redis_pause stops reading replies for a while. */
void redis_pause(struct octo_world *world, struct redis_connection *connection, octo_time_ns span);
/* redis_expect appends an expected reply, which the caller may complete. */
struct expected *redis_expect(struct octo_world *world, struct redis_connection *connection,
                              const char *text);

/* ---- redis_commands.c ------------------------------------------------------------------------ */

/* redis_say writes a command whose words are separated by spaces, and expects what the model says.
 */
void redis_say(struct octo_world *world, struct redis_connection *connection, const char *command);
/* redis_greet writes the first commands of a connection. redis_write writes the client's operation,
 * and may end the connection after it. */
void redis_greet(struct octo_world *world, struct redis_connection *connection);
void redis_write(struct octo_world *world, struct redis_connection *connection, uint32_t number);
/* redis_translate returns an operation as Redis commands, or an empty buffer if it cannot. */
struct octo_buffer redis_translate(struct octo_world *world, const struct octo_buffer *command);

/* watch_write may write commands before the client's operation. watch_write_last may write WATCH
 * after it, so that the client waits for that reply. watch_cancel sends UNWATCH if the connection
 * watches keys, which it must not do when an operation begins a transaction. */
void watch_write(struct octo_world *world, struct redis_connection *connection, uint32_t number);
void watch_write_last(struct octo_world *world, struct redis_connection *connection,
                      uint32_t number);
void watch_cancel(struct octo_world *world, struct redis_connection *connection);

/* ---- redis_encoding.c ------------------------------------------------------------------------ */

/* redis_put and redis_put_command collect bytes, and redis_flush writes them to the socket. */
void redis_put(struct octo_world *world, struct redis_connection *connection, const void *bytes,
               size_t size);
void redis_put_command(struct octo_world *world, struct redis_connection *connection,
                       const struct octo_kv_argument *words, uint32_t count, bool inlined);
void redis_flush(struct octo_world *world, struct redis_connection *connection);

/* ---- redis_grammar.c ------------------------------------------------------------------------- */

#define GRAMMAR_LONG_WORD "..." /* This stands for a word that no command has space for. */

struct sentence {
    struct octo_kv_argument words[OCTO_REDIS_WORDS_MAX];
    uint32_t count;
    char text[128];
};

/* grammar_draw expands `start`, such as "<command>". sentence_split takes the words of a text, and
 * points into it. */
void grammar_draw(struct octo_world *world, const char *start, const char *password, uint64_t bits,
                  struct sentence *sentence);
void sentence_split(struct sentence *sentence, const char *text);

/* ---- redis_crowd.c, redis_strangers.c, redis_failover.c -------------------------------------- */

void crowds_create(struct octo_world *world);
void strangers_create(struct octo_world *world);
void failover_create(struct octo_world *world);

/* redis_iteration_begins precedes each TURN of a process. It calls the next two. */
void redis_iteration_begins(struct machine *machine);
void crowds_iteration_begins(struct machine *machine);
void strangers_iteration_begins(struct machine *machine);

/* read_admitted asks the server whether it reads from a socket now. If not, it arranges for a turn
 * and for another try. */
bool read_admitted(struct octo_world *world, struct socket *socket);

/* failover_replied sees each reply to a command. failover_explains_close returns true if the server
 * may have sent the connection away. */
void failover_replied(struct octo_world *world, struct redis_connection *connection,
                      enum octo_fate outcome);
bool failover_explains_close(const struct octo_world *world,
                             const struct redis_connection *connection);

/* ---- slow_reads.c ---------------------------------------------------------------------------- */

/* slow_reads_create follows crowds_create. The next two are for runs that have slow reads, and the
 * last two for any. slow_reads_hold_up is like crowds_hold_up. */
void slow_reads_create(struct octo_world *world);
bool slow_reads_hold_up(struct octo_world *world, struct socket *socket);
void slow_reads_iteration_begins(struct machine *machine);
/* slow_reads_queried lets a query take its time. slow_reads_stopwatch returns the sum of those. */
void slow_reads_queried(struct machine *machine, const struct octo_buffer *result);
octo_time_ns slow_reads_stopwatch(const struct machine *machine);

#endif
