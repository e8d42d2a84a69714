/* The clients of a world, and the commands that they send. This is private to sim/.
 *
 * A client holds one session at a time and has one operation in it at a time, which it sends again
 * and again until it knows the end of it or gives up. After a give-up or a crash its outcome is
 * unknown and may yet take effect, so the client goes on in a new session.
 */
#ifndef OCTO_SIM_WORKLOAD_CLIENTS_H
#define OCTO_SIM_WORKLOAD_CLIENTS_H

#include "sim/world/world.h"

#define CLIENT_BEGIN_NS (200 * OCTO_MS) /* the first election takes about this long */
#define CLIENT_PAUSE_NS (20 * OCTO_MS)  /* A pause takes this long, and up to as much again. */

struct client {
    octo_client_id session; /* what it calls its session; also the id of one that opens itself */
    octo_client_id opened;  /* the id that the cluster gave it, 0 if none */
    bool opens;             /* the cluster is to open it */
    bool opening;           /* what it asks for is that, and no operation */
    uint64_t sequence;      /* of the present operation, or the last */
    uint64_t generation;    /* of its timer: an older item is void */
    octo_time_ns watch;     /* when the last of its items in the queue comes, void or not */
    octo_time_ns timer;     /* when its timer goes off, if that has no item until `watch`; else 0 */
    uint64_t random, choice; /* what the machine's sample makes the command of */
    octo_time_ns give_up_at;
    octo_time_ns crash_at; /* OCTO_NEVER: it does not crash in this operation */
    enum client_state state;
    uint32_t operation;  /* number in the whole world */
    uint32_t attempt;    /* how often this one was sent */
    uint32_t redirects;  /* hints followed without a pause */
    uint32_t in_burst;   /* operations since it last slept */
    uint32_t sessions;   /* how many it has had */
    octo_node_id hint;   /* believed leader, 0 if unknown */
    octo_node_id target; /* of the last attempt */
    octo_node_id served; /* who gave the last result, 0 if nobody */
    octo_node_id before; /* who did before that one, 0 if nobody */
    bool reads;          /* the present operation is a read that bypasses the write path */
    octo_time_ns woke;   /* when it last stopped thinking */
    const struct plan_entry *given; /* the plan's line for the present operation, or NULL */
    uint32_t recorded;              /* the index of its line in the recording, or UINT32_MAX */
    uint64_t command_hash;          /* of the present operation, in a replay */
    uint32_t step, next_step;       /* its present and its next `op` line */
    /* What each node has taken of it and not answered. */
    struct client_taken {
        octo_client_id session; /* 0: nothing */
        uint64_t sequence;
    } taken[OCTO_SIM_NODES_MAX + 1];
};

/* A command of the built-in machine that was made of late: an operation needs it when it begins,
 * whenever its request arrives, and when it is answered. */
#define CLIENT_COMMANDS 64u
struct client_command {
    uint64_t random, choice;
    uint32_t size; /* 0: none is kept */
    uint8_t bytes[236];
};

/* An engine whose clients follow the life cycle below supplies this constant. */
struct client_driver {
    /* wait replaces the time at which the engine wakes a client. OCTO_NEVER cancels it. */
    void (*wait)(struct octo_world *world, uint32_t number, octo_time_ns time);
    /* next_start is optional, and replaces client_next_start. `failed` says that an operation has
     * just ended without a result. */
    octo_time_ns (*next_start)(struct octo_world *world, uint32_t number, bool failed);
};

/* A probe is an operation of the strict phase, beyond options.operations. There is one at a time.
 * It goes to a given node, and no plan has a line for it. */
#define PROBES_MAX 128u
struct client_probe {
    uint32_t count, client;
    octo_node_id node;
    bool reads;
    uint64_t bits; /* These select the command. */
    enum probe_result {
        PROBE_FINE = 0,
        PROBE_LIMITED, /* It has met a documented limit of sessions or sizes. */
        PROBE_REFUSED, /* It has met any other refusal, or has an unknown outcome. */
    } result;
    const char *refusal; /* This names that refusal. */
};

struct octo_clients {
    const struct client_driver *driver;
    struct client *clients;
    uint32_t count;
    uint32_t begun, acked, failed, unknown; /* operations */
    uint32_t begun_loud;                    /* before the quiet tail */
    uint32_t sessions;       /* that opened themselves: the cluster remembers them for ever */
    uint32_t reads_possible; /* operations that only read, asked either way */
    uint32_t reads_answered; /* that bypasses the write path */
    octo_time_ns progress;
    octo_time_ns acked_at; /* The latest operation that had a result ended at this time. */
    struct client_probe probe;
    octo_time_ns slowest;       /* operation, from when it was asked to its end */
    uint64_t packets_sent;      /* The engine counts requests and replies here. */
    struct octo_buffer command; /* scratch: the command that a request carries */
    struct octo_buffer answer;  /* scratch: what a node answers to a read */
    struct client_command commands[CLIENT_COMMANDS]; /* by operation */
    struct asking *asking;       /* user_commands.c; NULL: the machine's sample makes commands */
    bool generating;             /* the workload is making a command for a recording */
    struct malformed *malformed; /* malformed.c; NULL: the machine is not a user's */
    struct script *script;       /* commands.c; NULL: the plan has no `op` lines */
};

static inline struct octo_key client_key(const struct octo_world *world, uint32_t number,
                                         enum octo_decision purpose)
{
    const struct client *client = &world->clients->clients[number];
    return (struct octo_key){
        .purpose = (uint8_t)purpose,
        .actor = (uint8_t)(OCTO_ACTOR_CLIENT + number),
        .identity = {client->session, client->sequence},
    };
}

/* clients_create creates world->clients, for commands and results of at most the given sizes. It
 * returns false if the arena is full. */
bool clients_create(struct octo_world *world, uint32_t command_bytes,
                    uint32_t result_bytes) OCTO_MUST_USE;

/* clients_allowed returns how many operations may have begun by now. The fault-free interval and
 * the permanent-fault phase hold some back. clients_ended returns how many have ended, and
 * clients_done whether that is all of those that the current phase waits for. */
uint32_t clients_allowed(const struct octo_world *world);
uint32_t clients_ended(const struct octo_world *world);
bool clients_done(const struct octo_world *world);
void clients_count(const struct octo_world *world, uint32_t *acked, uint32_t *failed,
                   uint32_t *unknown);

/* clients_progress returns when the latest operation ended. clients_waiting returns when the oldest
 * operation of a waiting or pausing client began, or OCTO_NEVER. */
octo_time_ns clients_progress(const struct octo_world *world);
octo_time_ns clients_waiting(const struct octo_world *world);

/* From this operation on, a client fault that is on and has not occurred is forced. */
uint32_t clients_force_from(const struct octo_world *world);

/* client_first_start and client_next_start return when a client begins its first and its next
 * operation. OCTO_NEVER has the same meaning as for script_start. client_delay decides a delay that
 * is shorter than `bound`. */
octo_time_ns client_first_start(struct octo_world *world, uint32_t number);
octo_time_ns client_next_start(struct octo_world *world, uint32_t number);
octo_time_ns client_delay(struct octo_world *world, const struct octo_key *key, octo_time_ns bound);

/* client_may_begin returns false, and makes the client DONE, if no operation is left for now.
 * clients_resume wakes such clients, and is `clients_continue` of an engine with a driver. */
bool client_may_begin(struct octo_world *world, uint32_t number);
void clients_resume(struct octo_world *world);

/* clients_probe makes an idle client begin a probe. The engine calls clients_probe_met when a node
 * does not serve an attempt. */
void clients_probe(struct octo_world *world, uint32_t number, octo_node_id node, bool reads,
                   uint64_t bits);
void clients_probe_met(struct octo_world *world, enum probe_result result, const char *refusal);

/* client_operation_begin counts the client's next operation; workload_begin then chooses its
 * command. client_operation_end adds it to *count, which is `acked`, `failed` or `unknown` of the
 * clients, and lets the client think. client_back_off pauses it before its next attempt. */
void client_operation_begin(struct octo_world *world, uint32_t number);
void client_operation_end(struct octo_world *world, uint32_t number, uint32_t *count);
void client_back_off(struct octo_world *world, uint32_t number);

/* client_crash_time returns when the client crashes in its current operation, or OCTO_NEVER.
 * client_crashed records that crash. client_duplicates decides whether the current attempt is sent
 * twice. If so, it records that, and sets *late to the extra delay of the copy. */
octo_time_ns client_crash_time(struct octo_world *world, uint32_t number);
void client_crashed(struct octo_world *world, uint32_t number);
bool client_duplicates(struct octo_world *world, uint32_t number, octo_time_ns *late);

/* clients_command makes the command of an operation, which random and choice stand for; valid until
 * the next call. */
struct octo_buffer clients_command(const struct octo_world *world, uint32_t operation,
                                   uint64_t random, uint64_t choice);

/* commands.c. workload_begin chooses the command of the operation that a client begins, and whether
 * it is a read. workload_answered compares the result with the plan, and records it. */
struct octo_buffer workload_begin(struct octo_world *world, uint32_t number);
void workload_answered(struct octo_world *world, uint32_t number, const uint8_t *result,
                       uint32_t size);

/* The `op` lines of a plan. script_clients returns how many clients they need. script_create
 * returns false if memory is exhausted. script_start returns when an idle client begins its next
 * operation; OCTO_NEVER means that it has none, or waits for the previous line. script_ended ends
 * the operation of a client, and returns the idle client that waited for it, or else `number`.
 * script_last_ns returns the latest start time that a line gives. */
uint32_t script_clients(const struct octo_world *world);
bool script_create(struct octo_world *world) OCTO_MUST_USE;
octo_time_ns script_start(const struct octo_world *world, uint32_t number);
uint32_t script_ended(struct octo_world *world, uint32_t number);
octo_time_ns script_last_ns(const struct octo_world *world);

#endif
