/* This interface runs your own protocol or storage engine in the simulator. docs/linked/tutorial.md
 * is the tutorial, and examples/engines/ has complete programs.
 *
 * You describe a node in a struct octo_engine and pass that to octo_engine_main. The simulator
 * calls the node's callbacks one at a time, in virtual time. A callback acts by calling the
 * functions below, none of which calls back into the node.
 *
 * A node keeps all of its state on its heap (octo_heap_alloc) and on its disk (sim/files.h). It
 * uses no other clock, randomness or thread. A call that breaks a rule of this header ends the run
 * with the property `assert`. A crash in a callback ends it with the property `crash`.
 *
 * A power loss in a blocking call, octo_exit and a failed check leave the callback with longjmp, so
 * its language must survive that. C does. C++ and Rust do too, but their destructors do not run.
 * Python, Go, Java and other languages with an interpreter or a managed stack do not: test those as
 * unmodified programs (docs/programs/guide.md).
 */
#ifndef OCTO_SIM_ENGINE_H
#define OCTO_SIM_ENGINE_H

#include "kernel/kernel.h"
#include "sim/engine_checks.h"
#include "sim/files.h"

OCTO_C_BEGIN

/* This is the simulator's handle of one node. It stays the same for a whole run, and may be used
 * only during a callback of that node. */
struct octo_at;

/* The table lists the faults that an engine may claim to survive, as (name, bit, text). */
#define OCTO_SURVIVALS(S)                                                                         \
    S(LOSS, 0, "loss")               /* a single message is lost, and later ones arrive */        \
    S(DUPLICATION, 1, "duplication") /* a message arrives twice */                                \
    S(DELAY, 2, "delay")             /* a message takes many timeouts to arrive */                \
    S(REORDERING, 3, "reordering")   /* messages overtake each other, and outlive a restart */    \
    S(CORRUPTION, 4, "corruption")   /* bits of a message are flipped */                          \
    S(PARTITIONS, 5, "partitions")   /* links drop everything for a while, in one or both ways */ \
    S(KILLS, 6, "kills")             /* the heap is lost, but the page cache survives */          \
    S(POWER_LOSSES, 7, "power-losses") /* the heap is lost, and unsynced data may be */           \
    S(RESTARTS, 8, "restarts")         /* `stop` is called, and later `start` */                  \
    S(PAUSES, 9, "pauses")             /* a node gets no callback for a while */                  \
    S(CLOCK_JUMPS, 10, "clock-jumps")  /* wall clocks step; a restart moves the monotonic one */  \
    S(CLOCK_DRIFT, 11, "clock-drift")  /* clocks run up to 5 % fast or slow */                    \
    S(SLOW_DISKS, 12, "slow-disks")    /* asynchronous disk operations stall */                   \
    S(DISK_ERRORS, 13, "disk-errors")  /* reads, writes and syncs of files fail or are short */   \
    S(FULL_DISKS, 14, "full-disks")    /* files cannot grow for a while */                        \
    S(NO_MEMORY, 15, "no-memory")      /* an allocation returns NULL */                           \
    S(RETRIES, 16, "retries")          /* clients repeat requests, which needs sessions */        \
    S(BIT_ROT, 17, "bit-rot")          /* a synced sector of a file changes silently */           \
    S(BAD_SECTORS, 18, "bad-sectors")  /* a sector is unreadable until it is overwritten */       \
    S(LATE_ERRORS, 19, "late-errors")  /* with DISK_ERRORS: only the next sync reports a failure */

enum octo_survives {
#define OCTO_SURVIVES_ENUM(name, bit, text) OCTO_SURVIVES_##name = 1 << (bit),
    OCTO_SURVIVALS(OCTO_SURVIVES_ENUM)
#undef OCTO_SURVIVES_ENUM
};

#define OCTO_ENGINE_MESSAGES_MAX 32u
#define OCTO_ENGINE_TUNABLES_MAX 16u
#define OCTO_ENGINE_ACTIONS_MAX  8u

/* This is a client's request. `command` is valid until the end of the run. */
struct octo_operation {
    uint64_t id;       /* This identifies the operation in the run. It is not 0, and below 2^32. */
    uint32_t client;   /* Clients are numbered from 1. */
    uint32_t sequence; /* A client numbers its operations from 1, and performs one at a time. */
    const uint8_t *command;
    uint32_t size;
};

/* `describe` fills this in. It is zeroed before the call, except for `text` and `text_bytes`. */
struct octo_message_info {
    uint32_t kind; /* This is an index into `messages` of the engine. */
    /* These should tell a message from most others of its kind, as a term and an index do. A plan
     * names a message by them, so that it still finds it after other lines have been removed. */
    uint64_t key[2];
    /* If `text` is not NULL, the run is traced: write the fields there, as snprintf does. */
    char *text;
    size_t text_bytes;
};

/* Each run draws a value from least .. most, and prefers small ones. A scenario can fix it. */
struct octo_tunable {
    const char *name;
    uint64_t least, most;
};

/* Only `size`, `name` and `start` are required. All names consist of 1 to 40 lowercase letters,
 * digits and '-'. A list of names ends at its first NULL. */
struct octo_engine {
    size_t size; /* Set this to the size of the struct. Later versions may add members. */
    const char *name;

    /* ---- What the engine claims ---- */

    uint32_t survives; /* This is a set of enum octo_survives. No other fault is drawn. */
    /* Crashes and restarts leave at most this many nodes down or not `ready`. 0 is no limit. */
    uint32_t down_max;
    /* This is about how long a node waits before it suspects another, from 1 ms to 10 s. Latencies,
     * faults and the patience of clients are scaled to it. 0 selects 200 ms. */
    octo_time_ns timeout_ns;
    /* `nodes` is the default of --nodes; 0 selects 3. No run has fewer than nodes_min or more than
     * nodes_max; 0 selects 1 and 15. */
    uint32_t nodes, nodes_min, nodes_max;
    uint32_t operations;        /* This is the default of --ops. 0 selects 100. */
    uint32_t message_bytes_max; /* The limit is 16 MiB. 0 selects 16 KiB. */
    /* A node that holds more on its heap breaks `bounded`. The limit is 1 GiB. 0 selects 32 MiB. */
    uint32_t heap_bytes_max;

    /* ---- The callbacks of a node ---- */

    /* start runs node `id` of 1 .. nodes with an empty heap, at first and after every crash. Its
     * result is the argument `node` of the other callbacks. */
    void *(*start)(struct octo_at *at, uint32_t id, uint32_t nodes);
    /* message delivers what another node has sent. The bytes are aligned to 16, and valid during
     * the call. */
    void (*message)(void *node, uint32_t from, const void *bytes, size_t size);
    /* request delivers a client's operation, which some node must end with octo_reply, octo_refuse
     * or octo_abandon. An engine that has this callback needs a `model`. */
    void (*request)(void *node, const struct octo_operation *operation);
    /* wake reports that a timer has expired, with result 0, or that a disk operation has ended. */
    void (*wake)(void *node, uint64_t token, int64_t result);
    /* stop shuts the node down in good order, for a restart and at the end of a run. If it returns
     * false, the node gets only `wake` from then on, and stop is called again after each. Once it
     * returns true, whatever is left on the heap is a leak. */
    bool (*stop)(void *node);
    /* ready returns whether the node has recovered since its start; see down_max. It is called
     * after each other callback until it returns true. */
    bool (*ready)(void *node);
    /* act performs actions[action], such as a change of members, with a random word. Each run draws
     * a rate for each action. The node is usually the leader, if there is one. */
    void (*act)(void *node, uint32_t action, uint64_t random);

    /* When faults have stopped, `pending` must eventually return NULL on all nodes. Until then it
     * returns a constant text that says what is left to do, which becomes part of the signature of
     * any violation of liveness. `digest` must eventually return the
     * same value on all nodes, except those that return 0. Neither may change anything. */
    const char *(*pending)(void *node);
    uint64_t (*digest)(void *node);

    /* ---- Workload and vocabulary ---- */

    const struct octo_model *model;
    /* describe names a message that a node sends, for plans, traces and stories. */
    void (*describe)(const void *bytes, size_t size, struct octo_message_info *info);
    const char *messages[OCTO_ENGINE_MESSAGES_MAX];
    const char *actions[OCTO_ENGINE_ACTIONS_MAX];
    struct octo_tunable tunables[OCTO_ENGINE_TUNABLES_MAX];
    const char *sometimes[OCTO_ENGINE_SOMETIMES_MAX]; /* These are the names for octo_sometimes. */

    /* This says what a power loss may do to the files, unless --file-system or a scenario does. */
    enum octo_fs_profile file_system;
};

/* octo_engine_main is octo_sim_main (sim/sim.h) for an engine: the same flags, the subcommands
 * `min` and `farm`, and the same exit status. If the struct is invalid, it says why and returns 2.
 * The struct is copied. What it points to must stay valid while the program runs. */
int octo_engine_main(int argc, char **argv, const struct octo_engine *given);

/* octo_engine_use is for programs that create worlds themselves. All later worlds of the process
 * run the engine, and must be created with the returned state machine. If the struct is invalid,
 * the result is NULL and *error is a constant text that says why. */
const struct octo_machine *octo_engine_use(const struct octo_engine *given, const char **error);

/* ---- Availability ---- */

/* The table lists the permanent faults, as (name, bit). Scenarios write NODE_DEAF as node-deaf.
 * Blocking calls take no time, so DISK_HUNG and DISK_CRAWLS affect only asynchronous operations.
 * DISK_DEAD and DISK_STAYS_FULL affect only files. */
#define OCTO_PERMANENT_FAULTS(P)                                                   \
    P(NODE_DEAF, 0)        /* the node can send but not receive */                 \
    P(NODE_MUTE, 1)        /* the node can receive but not send */                 \
    P(NODE_ALONE, 2)       /* only clients can reach the node */                   \
    P(NODE_CUT_OFF, 3)     /* neither nodes nor clients can */                     \
    P(DISK_HUNG, 4)        /* no operation completes */                            \
    P(DISK_DEAD, 5)        /* reads, writes and syncs fail */                      \
    P(DISK_STAYS_FULL, 6)  /* files cannot grow */                                 \
    P(DISK_CRAWLS, 7)      /* an operation takes half a timeout to four */         \
    P(NODE_LATE, 8)        /* its messages take a quarter of a timeout to 32 */    \
    P(PARTITION_STAYS, 9)  /* some of its links are cut, also with other faults */ \
    P(CLOCK_RUNS_AWAY, 10) /* its clock is up to 65 times too fast, or 10 too slow */

enum octo_permanent {
#define OCTO_PERMANENT_ENUM(name, bit) OCTO_PERMANENT_##name = 1 << (bit),
    OCTO_PERMANENT_FAULTS(OCTO_PERMANENT_ENUM)
#undef OCTO_PERMANENT_ENUM
};

/* octo_engine_availability claims that a client gets a reply within `within_ns`, from 100 ms to
 * 10 minutes, while a majority of the nodes is sound. A longer wait breaks `availability`. `faults`
 * is a set of enum octo_permanent, and may be empty. Some runs then end with a phase in which a
 * minority has one of these faults.
 *
 * Call it before octo_engine_main or octo_engine_use, which report an invalid claim. The engine
 * needs `request`. A run with fewer than three nodes is not judged, and its report says so. */
void octo_engine_availability(octo_time_ns within_ns, uint32_t faults);

/* ---- Time, chance and settings ---- */

/* octo_here returns the node whose callback is running on this thread, or NULL. It serves hooks
 * that have no argument of your own, such as a library's allocator. */
struct octo_at *octo_here(void);

/* octo_incarnation counts the starts of the node, from 1. A real process cannot know that, so use
 * it only for what an operator does, such as creating a cluster. */
uint32_t octo_incarnation(const struct octo_at *at);

/* octo_now returns the node's monotonic clock in nanoseconds, and octo_wall its wall clock in
 * nanoseconds since 1970. Neither advances during a callback. */
octo_time_ns octo_now(struct octo_at *at);
octo_time_ns octo_wall(struct octo_at *at);

/* octo_after calls `wake` with the token once the node's clock has advanced by `delay`. Timers that
 * expire together do so in the order of their creation. A timer cannot be cancelled, but ends with
 * the node. The token may be an address. */
void octo_after(struct octo_at *at, octo_time_ns delay, uint64_t token);

/* octo_random returns 64 random bits. Each purpose, such as "election", has its own sequence. */
uint64_t octo_random(struct octo_at *at, const char *purpose);

/* octo_tunable returns this run's value of one of the engine's `tunables`. All nodes get the same.
 */
uint64_t octo_tunable(struct octo_at *at, const char *name);

/* ---- Messages and clients ---- */

/* octo_send copies a message and sends it to a node, which may be the sender. Unless the engine
 * survives reordering, a link is like a TCP connection that reconnects: messages arrive in order,
 * and are dropped only by a fault, or if the receiver is down or has restarted meanwhile. */
void octo_send(struct octo_at *at, uint32_t to, const void *bytes, size_t size);

/* octo_reachable returns whether a connection to a node would work now: it is up, and the link to
 * it is not cut. This is for libraries that are told of failed sends. */
bool octo_reachable(struct octo_at *at, uint32_t to);

/* octo_reply says that the operation `id` has taken effect, with a result of at most
 * OCTO_MODEL_BYTES_MAX. octo_refuse says that it has not and never will: the client then asks
 * another node. octo_abandon says that the outcome is unknown, which a client also concludes when
 * it gets no answer. */
void octo_reply(struct octo_at *at, uint64_t id, const void *result, size_t size);
void octo_refuse(struct octo_at *at, uint64_t id);
void octo_abandon(struct octo_at *at, uint64_t id);

/* ---- The heap ----
 *
 * These work like malloc, aligned_alloc, realloc, free and malloc_usable_size. The result is NULL
 * only if the engine survives OCTO_SURVIVES_NO_MEMORY. `alignment` is a power of two up to 4096.
 *
 * New memory holds the byte 0xab, and freed memory 0xdd. A block is not reused before another
 * 256 KiB have been freed. A leak, a bad free, and a write to a freed block or just past the end of
 * a block break the property `heap`. */
void *octo_heap_alloc(struct octo_at *at, size_t size);
void *octo_heap_aligned(struct octo_at *at, size_t alignment, size_t size);
void *octo_heap_realloc(struct octo_at *at, void *old, size_t size);
void octo_heap_free(struct octo_at *at, void *bytes);
size_t octo_heap_size(struct octo_at *at, const void *bytes);

/* octo_heap_poisoned returns true if all of these bytes look like freed memory. */
bool octo_heap_poisoned(const void *bytes, size_t size);

/* ---- Hints ---- */

/* octo_note adds a sentence to the trace and to the story of a failure. The node is its subject, as
 * in "becomes the primary". Nothing is formatted unless the run is traced. */
__attribute__((format(printf, 2, 3))) void octo_note(struct octo_at *at, const char *format, ...);

/* octo_role reports the node's epoch, such as a term or a view, and whether it leads. Faults,
 * clients and actions then aim at the leader of the latest epoch, and one must exist once faults
 * have stopped. */
void octo_role(struct octo_at *at, uint64_t epoch, bool leads);

/* octo_moment says that a power loss would be interesting now. Some runs inject one shortly. */
void octo_moment(struct octo_at *at, const char *name);

/* octo_exit ends the process at once, as after a disk error that it cannot handle. It does not
 * return. The node is restarted as if it had been killed. */
__attribute__((noreturn)) void octo_exit(struct octo_at *at, const char *why);

OCTO_C_END

#endif
