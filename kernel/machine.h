/* struct octo_machine is the interface of the replicated state machine, which you implement.
 *
 * A state machine is a deterministic function from (state, command) to (state, result). The kernel
 * calls it on every node with the committed commands, in log order. It must not use a clock,
 * randomness, an address as a value, or a global variable that changes. These rules let it run in
 * the simulator and keep all replicas identical, byte for byte. Its memory normally comes from its
 * allocator. A state machine that also uses another heap must release that in `destroy`.
 *
 * Do not use the result of octo_alloc to decide whether a command fits. Whether an allocation
 * succeeds depends on all earlier allocations, and a replica that was restored from a snapshot has
 * a different allocation history. Decide from the logical state instead. For example, the built-in
 * state machine stores everything in cells of one size and counts them.
 *
 * A state machine may rely on octo_allocator_size and on the capacity of the result buffer. Both
 * are replicated, so they are the same on every node that applies the same command. They may grow
 * from one command to the next, but never shrink (kernel/limits.h). restore starts with the values
 * that the snapshot recorded, unless the restore of a backup has lowered them.
 *
 * These are the sizes in bytes that a state machine must cope with. Rely only on `capacity`.
 *
 *                            in the simulator           on a node of libocto
 *     command                1 .. 4096                  1 .. request_bytes_max
 *     capacity for a result  2048 .. 4608               at least request_bytes_max
 *     a whole snapshot block 480 .. 8160                65536
 *
 * snapshot is offered the rest of the current block, which may be a single byte. If it writes
 * nothing and returns false, it is offered a whole block next, and then it must make progress. A
 * record that cannot be split must therefore have at most OCTO_SNAPSHOT_RECORD_MAX bytes.
 *
 * A local failure, such as an I/O error, concerns only one node. Each function reports it like
 * this:
 *
 *     init, restore                  return the error
 *     apply, compact, freeze, thaw   set context->failure
 *     snapshot                       call octo_machine_fail, because its context is const
 *     the others                     they cannot fail; query may describe an error in its result
 *
 * The node then halts, and keeps its log and its last complete snapshot. A server destroys the
 * state after a pause, and rebuilds it from those. That makes the same snapshot due again, so a
 * failure that lasts keeps the node down. If compact cannot do its work but has left the state
 * intact, it should therefore just return.
 */
#ifndef OCTO_KERNEL_MACHINE_H
#define OCTO_KERNEL_MACHINE_H

#include "kernel/memory.h"

OCTO_C_BEGIN

#define OCTO_SNAPSHOT_RECORD_MAX 480u

struct octo_machine;

/* The kernel passes this context to every function of the state machine. Later releases may append
 * members. */
struct octo_machine_context {
    /* The allocator provides the state machine's memory and is valid as long as the node. */
    struct octo_allocator *allocator;
    void *state; /* init sets this to the root object, which it takes from the allocator. */

    /* This is the log time in ns since 1970. It is the same on every node that applies the same
     * command, and it never decreases. In apply it is the time of the command, and in query it is
     * approximately the current time. It is 0 if the hosts have no wall clocks. */
    octo_time_ns time;
    /* This is the state machine's timer: the log time at which it must be called next, even if the
     * cluster is idle. 0 disables the timer. apply and restore set it, as a function of the logical
     * state only.
     *
     * The cluster commits an entry at or after that time. Before the kernel applies an entry whose
     * time is at least `due`, it calls apply once with a NULL command, size 0 and the entry's time,
     * and ignores the result. If work remains, apply may leave `due` unchanged, and it is called
     * again before the next entry.
     */
    octo_time_ns due;
    /* apply may add the number of keys or other items that it has visited. The node uses this only
     * to bound the work of one step (apply_keys_max in kernel/config.h). */
    uint64_t keys;
    /* This is the version in force, which is at most `version` of struct octo_machine. It is the
     * same on every node that applies the same command. It rises between two calls, without
     * notice, once every member runs newer code. Until then, apply, query, snapshot and digest must
     * behave exactly as the code of that version did. restore is given the version in which the
     * snapshot was written, which may be older than version_oldest. init must not depend on it. */
    uint32_t version;
    /* This is the memory of the frozen version from freeze to thaw, and NULL at other times. */
    struct octo_arena *frozen;
    /* This is the pointer that your program has given to Octo, from init on. To pass a path or a
     * handle to init, embed struct octo_machine as the first member of a struct of your own, and
     * cast this pointer back. Each node of a process may have its own; simulated nodes share one.
     * What it leads to must not affect a result, the snapshot or the digest. */
    const struct octo_machine *machine;
    /* In apply, this is the index of the entry, which is the same on every node. A call for `due`
     * has the index of the entry that follows it. Other functions must not use it. */
    octo_index index;
    /* Set this to any error, such as OCTO_ERR_IO, to report a local failure. The node halts with
     * OCTO_ERR_APPLY. After apply or compact the state may be inconsistent: the node gives no
     * result, query, digest or snapshot of it, and a failed entry is applied again later. snapshot,
     * freeze and thaw must leave the state intact, because queries may follow until the node's next
     * step. thaw and destroy are still called. */
    enum octo_err failure;
};

/* This is an output buffer for a result or a snapshot. The callee writes at most `capacity` bytes
 * and sets `size`. */
struct octo_buffer {
    uint8_t *bytes;
    uint32_t capacity;
    uint32_t size;
};

/* This describes the client workload that a scenario requests. A member that is zero leaves the
 * choice to the state machine. */
struct octo_workload {
    bool mixed;           /* reads_ppm applies only if this is true. */
    uint32_t reads_ppm;   /* This is the fraction of commands that are read-only. */
    uint32_t keys;        /* This is the number of keys. Fewer keys cause more contention. */
    uint32_t value_bytes; /* This is the size of the largest value. */
    bool calls; /* The key-value state machine generates Redis commands (kernel/kv_calls.h). */
};

struct octo_machine {
    const char *name; /* This short name, made of [a-z0-9-], appears in help texts and reports. */
    /* This is the version of the code. Raise it whenever a result, the snapshot or the digest
     * changes, and see version_oldest. */
    uint32_t version;

    /* init creates an empty state, into which the node restores its snapshot and applies its log.
     * It must therefore delete or truncate the files of an earlier state, also those of an earlier
     * run, and never load them: their commands would take effect twice. Such files need no sync.
     * Backups and the simulator create further states in the same process, so give each its own.
     *
     * It returns OCTO_ERR_OK, OCTO_ERR_FULL if the allocator is too small, or OCTO_ERR_IO or
     * OCTO_ERR_NO_SPACE for a local failure. A server tries again only after the last two. After an
     * error, destroy is not called, so init must release what it has acquired. */
    enum octo_err (*init)(struct octo_machine_context *context);

    /* apply executes one committed command and writes its result. If the command is invalid or does
     * not fit in memory, apply must leave the state unchanged and report the failure in the result
     * (invariant K9). It must never abort. It must be deterministic, except for context->failure,
     * and its work must be bounded by the size of the command and of one value. */
    void (*apply)(struct octo_machine_context *context, const uint8_t *command, uint32_t size,
                  struct octo_buffer *result);

    /* query answers a read-only command from the current state, which it must not change. If it is
     * NULL, reads go through the log as commands. */
    void (*query)(const struct octo_machine_context *context, const uint8_t *command, uint32_t size,
                  struct octo_buffer *result);

    /* snapshot serializes as much of the state as fits in `out`, starting at *cursor, and advances
     * *cursor. It returns true once it has written the last byte. *cursor starts at 0. The
     * state does not change between the calls, unless context->frozen is set: snapshot must then
     * write the frozen version. The output must depend only on the logical state and not on the
     * allocation history. After octo_machine_fail, the node ignores the result and `out`, and gives
     * the snapshot up. */
    bool (*snapshot)(const struct octo_machine_context *context, uint64_t *cursor,
                     struct octo_buffer *out);

    /* restore loads the next piece of a snapshot into a newly initialized state. A piece is the
     * complete output of one or more calls of snapshot. `last` is true for the final piece, which
     * may be empty. It returns what init may return, with the same consequences, or
     * OCTO_ERR_MALFORMED if no snapshot has these bytes, which a server does not try again. A node
     * destroys the state after an error, and may also abandon a snapshot after any piece. */
    enum octo_err (*restore)(struct octo_machine_context *context, const uint8_t *bytes,
                             uint32_t size, bool last);

    /* compact may rearrange memory and change context->state, but must preserve the logical state,
     * unless it sets context->failure. A node calls it just before a snapshot that is due or
     * requested, and never while one is written or restored. The node serves nothing meanwhile, so
     * servers take their snapshots at different indexes (snapshot_log_bytes in kernel/config.h),
     * and log slow-compact for a call that takes a heartbeat interval. The snapshot that all nodes
     * take when the version rises has no such call. It may be NULL. */
    void (*compact)(struct octo_machine_context *context);

    /* digest returns a hash of the logical state. Equal states must have equal digests, regardless
     * of the allocation history. It is called often, so maintain the hash incrementally. */
    uint64_t (*digest)(const struct octo_machine_context *context);

    /* sample generates a command for a simulated client. `random` and `choice` are uniformly
     * distributed words. The same words and workload must give the same command. The state machine
     * uses the parts of the workload that apply to it. Only the simulator calls this function. */
    void (*sample)(const struct octo_workload *workload, uint64_t random, uint64_t choice,
                   struct octo_buffer *command);

    /* reads returns true if the command is read-only, which means that query gives the same result
     * as apply. The answer must depend only on the bytes of the command. If reads is NULL, every
     * command goes through the log. */
    bool (*reads)(const uint8_t *command, uint32_t size);

    /* usage reports statistics for operators: the number of items in the state, such as keys, and
     * the bytes of allocator memory that they occupy. It may be NULL. */
    void (*usage)(const struct octo_machine_context *context, uint64_t *things, uint64_t *bytes);

    /* This is the oldest version that this code can run as: while context->version is older than
     * `version`, it gives the results, snapshots and digests of that version. A node can then be
     * rolled back until the version rises. 0 selects `version`. A new cluster starts in this
     * version, so a later release must not lower it.
     *
     * While the version in force is older than this, a node still applies the log, but writes its
     * snapshots in this version, and leaves the clients to members with older code. */
    uint32_t version_oldest;

    /* destroy releases what a state holds outside its allocator, such as a database handle or a C++
     * container. It is called once for each successful init: when the node stops or halts, before a
     * snapshot replaces the state, and for every copy that a backup or the simulator has made. The
     * state may be partly restored. The allocator is still valid, and its blocks need not be freed.
     * It may be NULL. */
    void (*destroy)(struct octo_machine_context *context);

    /* freeze lets the node apply commands while it writes a snapshot. If it is NULL, applying waits
     * for the snapshot. examples/blocks.c and docs/kernel/running.md show its use.
     *
     * From this call on, the state machine must preserve the present state for snapshot, usually by
     * saving each part before apply first changes it (copy on write). freeze should take little
     * time at any size. snapshot receives a copy of the context as freeze left it.
     *
     * Nodes freeze at different times, so a frozen version must not affect a result, the digest or
     * the allocator. Its memory comes from context->frozen instead. That arena starts empty, and
     * holds at least octo_frozen_bytes(octo_allocator_size(allocator)) bytes, so it cannot run out
     * if each part is saved once. When the used part exceeds the node's reserve, the next command
     * waits until the snapshot has been written. */
    void (*freeze)(struct octo_machine_context *context);

    /* thaw ends the frozen version, whether or not its snapshot is complete. It is called once for
     * each freeze, before destroy. The node empties the arena afterwards. It may be NULL. */
    void (*thaw)(struct octo_machine_context *context);
};

/* octo_machine_fail sets context->failure for `snapshot`. `error` must not be OCTO_ERR_OK. Do not
 * call it in query, digest or usage: the node would still use their results. */
static inline void octo_machine_fail(const struct octo_machine_context *context,
                                     enum octo_err error)
{
    ((struct octo_machine_context *)(uintptr_t)context)->failure = error;
}

/* octo_frozen_bytes returns the size of the arena for a frozen version: a copy of the state
 * machine's memory, and an eighth more and 4 KiB for an index of the copies. */
static inline uint64_t octo_frozen_bytes(uint64_t memory_bytes)
{
    return octo_align_up(memory_bytes + memory_bytes / 8, 64) + 4096;
}

/* octo_machine_oldest returns the oldest version that the state machine can run as. */
static inline uint32_t octo_machine_oldest(const struct octo_machine *machine)
{
    const uint32_t oldest = machine->version_oldest;

    return oldest != 0 && oldest < machine->version ? oldest : machine->version;
}

/* octo_machine_kv is the built-in key-value state machine (SET, GET, DEL, CAS, APPEND). */
extern const struct octo_machine octo_machine_kv;

/* octo_machine_freezes returns true if nodes use the state machine's freeze. A copy of
 * octo_machine_kv with a snapshot function of its own does not inherit that ability. */
bool octo_machine_freezes(const struct octo_machine *machine);

/* The key-value state machine encodes commands and results as follows. Integers are little-endian.
 *
 *     command = op u8 | key_size u16 | value_size u32 | expected_size u32 | key | value | expected
 *     result  = status u8 | value
 *
 * In a command, `value` is empty for GET and DEL, and `expected` is used only by CAS. A result
 * contains a value only for a successful GET.
 *
 * CAS compares the current value with `expected`. For a key that does not exist, CAS and DEL return
 * MISSING, and APPEND creates the key.
 */
enum octo_kv_op {
    OCTO_KV_SET = 1,
    OCTO_KV_GET = 2,
    OCTO_KV_DEL = 3,
    OCTO_KV_CAS = 4,
    OCTO_KV_APPEND = 5,
};

enum octo_kv_status {
    OCTO_KV_OK = 1,
    OCTO_KV_MISSING = 2,   /* GET, DEL or CAS did not find the key. */
    OCTO_KV_DIFFERENT = 3, /* CAS found a value other than the expected one. */
    /* Memory is exhausted, the value would exceed OCTO_KV_VALUE_MAX, or the value of a GET does not
     * fit in the result. */
    OCTO_KV_TOO_LARGE = 4,
    OCTO_KV_MALFORMED = 5, /* The bytes are not a valid command. */
};

#define OCTO_KV_HEADER_BYTES 11u
#define OCTO_KV_KEY_MAX      255u
#define OCTO_KV_VALUE_MAX    65536u

struct octo_kv_command {
    enum octo_kv_op op;
    const uint8_t *key;
    uint32_t key_size;
    const uint8_t *value;
    uint32_t value_size;
    const uint8_t *expected;
    uint32_t expected_size;
};

/* octo_kv_encode writes the command to `out`. It returns OCTO_ERR_FULL if the command does not fit,
 * and OCTO_ERR_RANGE if a size exceeds its limit. In both cases out->size is 0. */
enum octo_err octo_kv_encode(const struct octo_kv_command *command,
                             struct octo_buffer *out) OCTO_MUST_USE;

/* octo_kv_decode parses a command. The pointers in *command point into `bytes`. It returns
 * OCTO_ERR_MALFORMED for any input that octo_kv_encode does not produce. */
enum octo_err octo_kv_decode(const uint8_t *bytes, uint32_t size,
                             struct octo_kv_command *command) OCTO_MUST_USE;

OCTO_C_END

#endif
