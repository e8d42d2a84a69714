/* This runs the nodes of a user's engine (sim/engine.h) as an engine of the world. It is private to
 * sim/.
 *
 * All state is in the world's arena. The heap, the clients and the checks are fixed parts. Anything
 * else that a node has, such as a disk, is a struct node_part.
 */
#ifndef OCTO_SIM_ENGINE_NODE_H
#define OCTO_SIM_ENGINE_NODE_H

#include "sim/engine/registry.h"
#include "sim/faults/exempt.h"
#include "sim/world/heap.h"

/* ---- Parts ----------------------------------------------------------------------------------- */

/* To add a part, add its number here and its table to `parts` in node.c. */
enum node_part_number {
    PART_RAFT_STORE,
    PART_DISK,
    PART_GLOBALS,
    PART_COUNT_OF_NODE,
};

/* Every member is optional. */
struct node_part {
    /* bytes returns the address space that the part needs for all nodes. */
    size_t (*bytes)(const struct octo_sim_options *options);
    /* create is called once for each node, before any starts. It may keep its state in
     * at->parts[number], and returns false if the arena is full. */
    bool (*create)(struct octo_at *at);
    /* start precedes the node's `start`. stop follows a kill, a power loss or an orderly exit. It
     * can be called below a blocking call of the node, through octo_at_crash. */
    void (*start)(struct octo_at *at);
    void (*stop)(struct octo_at *at, bool power_loss);
    /* enter and leave surround each callback of the node, even one that does not return. */
    void (*enter)(struct octo_at *at);
    void (*leave)(struct octo_at *at);
    /* due handles what octo_at_part_at has queued. It usually ends with octo_at_wake. */
    void (*due)(struct octo_at *at, uint64_t token);
};

/* These are in sim/files/ and sim/foreign/. user_globals_capture saves the values with which the
 * globals of each node start, and returns false without memory. */
extern const struct node_part user_disk_part, user_globals_part;
extern const struct octo_engine_storage user_disk_storage;
bool user_globals_capture(void) OCTO_MUST_USE;

/* user_disk_acknowledge tells a node's disk of a promise or a reply, at which faults aim. */
void user_disk_acknowledge(struct octo_at *at, bool promise);

/* ---- State ----------------------------------------------------------------------------------- */

struct octo_at {
    struct octo_world *world;
    struct octo_host_node *host;
    octo_node_id id;
    void *node; /* `start` returned this. */
    void *parts[PART_COUNT_OF_NODE];

    bool booted;          /* The shortest time of a recovery has passed. */
    bool stopping;        /* `stop` has been called. */
    octo_time_ns down_ns; /* The node starts again this long after it has stopped. */
    bool leads;
    uint64_t epoch;
    octo_time_ns campaigned; /* It last voted for itself at this time. */
    octo_time_ns exited[2];  /* These are its latest two calls of octo_exit, the newer first. */
    char exit_why[256];

    struct heap_blocks heap;
    uint64_t allocations;
};

/* The audit follows the faults, in these phases (audit.c). */
enum audit_phase { AUDIT_WAITING, AUDIT_READING, AUDIT_SETTLING, AUDIT_STOPPING, AUDIT_OVER };

/* This maps two words to two words (map.c). A zeroed map is empty. */
struct word_map {
    struct word_slot {
        uint64_t key[2], value[2];
    } * slots;
    uint32_t count, capacity;
};

struct user_engine {
    const struct octo_engine *table;
    struct octo_at nodes[OCTO_SIM_NODES_MAX + 1];
    struct octo_verdict verdict;
    uint32_t checks; /* These were used; see enum engine_check. */
    uint32_t causes; /* These faults and actions occurred, and have no counter in the world. */
    uint64_t sometimes[OCTO_ENGINE_SOMETIMES_MAX];
    uint64_t held[16]; /* This is a Bloom filter of the names with which octo_always has held. */
    uint64_t false_assertion; /* This is the hash of the name with which it has not, or 0. */
    uint64_t tunables[OCTO_ENGINE_TUNABLES_MAX];
    uint32_t action_ppm[OCTO_ENGINE_ACTIONS_MAX];
    octo_time_ns clock_offset_ns; /* The node that started last had this one. */
    bool announced;               /* The trace has its first line. */

    enum audit_phase phase;
    char waits_for[OCTO_WHY_BYTES / 2]; /* This keeps the audit from its next phase. */

    struct verdict_elections elections;
    octo_time_ns sent; /* The latest message was sent at this time. */

    struct alarm *free_alarms; /* See node.c. */

    struct word_map facts; /* The checks keep what was agreed and promised here. */
    struct heap *heap;
    struct history *history;
    struct raft_facts *raft; /* This is NULL until a node reports one. */
};

static inline struct user_engine *user_of(const struct octo_world *world)
{
    return world->engine_state;
}

/* These are the kinds of queue item. Where the subject is a node, it is incarnation << 4 | id. */
enum user_item_kind {
    ITEM_WAKE = OCTO_ITEM_ENGINE, /* subject = node, token = the user's */
    ITEM_BOOTED,                  /* subject = node */
    ITEM_TICK,                    /* token = the number of the tick */
    ITEM_AUDIT,
    ITEM_REQUEST, /* subject = operation, token = node | attempt << 8 */
    ITEM_REPLY,   /* subject = operation, token = node | outcome << 8 */
    ITEM_PART,    /* Each part adds its number. subject = node, token = the part's */
};

/* ---- Calls of the user's code (node.c) ------------------------------------------------------- */

/* This is the callback that is running. It is abandoned by a jump, so it is not part of a world. */
extern _Thread_local struct user_running {
    struct octo_at *at;
    jmp_buf *escape;
} user_running;

/* octo_at_check ends the run unless `at` is the node that is running. Every public function begins
 * with it. */
[[noreturn]] void octo_at_misused(const char *function);
static inline void octo_at_check(const struct octo_at *at, const char *function)
{
    if (at == NULL || at != user_running.at)
        octo_at_misused(function);
}

/* octo_at_event counts an event of a node and adds it to the trace hash. The caller then writes its
 * line of the trace, and calls the node. */
void octo_at_event(struct octo_at *at, uint32_t kind, uint64_t word);

/* octo_at_call runs `body` as the callback `name`, a string literal. It returns false if the node
 * has gone down or the run is over. octo_at_step then also polls `ready` and `stop`. */
typedef void node_body(struct octo_at *at, void *context);
bool octo_at_call(struct octo_at *at, const char *name, node_body *body, void *context);
void octo_at_step(struct octo_at *at, const char *name, node_body *body, void *context);

/* user_call_begin announces a call of the user's code outside a node, which trap_call_end ends. It
 * returns false if that call has killed an earlier process. The run is then over. */
bool user_call_begin(struct octo_world *world, const char *name) OCTO_MUST_USE;

/* user_text_judge follows a call that writes text for the trace. If that has killed an earlier
 * process, it records the violation and leaves the running callback, if there is one. */
void user_text_judge(struct octo_at *at);

/* user_buffer_judge returns false, and records a violation, if a function of the model has written
 * more than fits. */
bool user_buffer_judge(struct octo_world *world, const char *function,
                       const struct octo_buffer *buffer) OCTO_MUST_USE;

/* octo_at_wake is a whole event that calls `wake`. `what` is its detail in the trace. */
void octo_at_wake(struct octo_at *at, uint64_t token, int64_t result, const char *what);

/* octo_at_part_at queues a call of the part's `due`. That is dropped if the node stops first, and
 * put off while it is paused. Calls that are due at one instant come in the order of queueing. */
void octo_at_part_at(struct octo_at *at, enum node_part_number part, octo_time_ns time,
                     uint64_t token);

/* octo_at_may_crash says whether down_max allows a crash now. octo_at_crash cuts the power of the
 * running node, restarts it after `down`, and abandons its callback. */
bool octo_at_may_crash(const struct octo_world *world, octo_node_id id);
[[noreturn]] void octo_at_crash(struct octo_at *at, enum octo_fault fault, octo_time_ns down);

/* octo_at_stop begins an orderly stop. The node starts again after `down`, unless it is held. */
void octo_at_stop(struct octo_at *at, octo_time_ns down);

/* octo_at_abandon leaves the running callback. octo_at_break records a violation first.
 * octo_at_exhausted does the same for a run that has outgrown the world, which is undecided.
 * octo_at_memory returns zeroed memory of the arena, or calls octo_at_exhausted. */
[[noreturn]] __attribute__((format(printf, 3, 4))) void octo_at_break(struct octo_at *at,
                                                                      enum octo_property property,
                                                                      const char *format, ...);
[[noreturn]] void octo_at_abandon(void);
[[noreturn]] void octo_at_exhausted(struct octo_at *at);
void *octo_at_memory(struct octo_at *at, size_t size);

/* These are members of the world's table. octo_at_forget is for a callback that an octo_assert has
 * abandoned. */
size_t user_nodes_bytes(const struct octo_sim_options *options);
bool user_nodes_create(struct octo_world *world) OCTO_MUST_USE;
void user_nodes_start(struct octo_world *world, octo_node_id id);
void user_nodes_stop(struct octo_world *world, octo_node_id id, bool power_loss);
void user_nodes_item(struct octo_world *world, const struct octo_item *item);
void octo_at_forget(void);

/* ---- The other files ------------------------------------------------------------------------- */

/* table.c. A world begins with user_engine_plain. user_table_choose gives it the table that suits
 * its claim of availability, and that has a leader if it is `led`. */
extern const struct world_engine user_engine_plain;
void user_table_choose(struct octo_world *world, bool led);

/* availability.c has these members of the world's checks. */
void user_survey(struct octo_world *world, struct octo_quorums *quorums);
octo_time_ns user_answer_bound(const struct octo_world *world);
bool user_check_waited(struct octo_world *world, octo_time_ns waited);

/* swarm.c. user_ticks_item injects restarts and actions. */
bool user_configure(struct octo_world *world) OCTO_MUST_USE;
void user_ticks_begin(struct octo_world *world);
void user_ticks_item(struct octo_world *world, uint64_t tick);
void user_settings_trace(struct octo_world *world);

/* calls.c */
void user_message_receive(struct octo_host_node *host, octo_node_id from, uint8_t channel,
                          const uint8_t *bytes, uint32_t size);

/* heap.c. user_heap_discard frees all blocks of a node. user_heap_check and user_heap_check_leaks
 * return false after they have recorded a violation. */
struct heap *user_heap_create(struct octo_world *world);
void user_heap_discard(struct octo_at *at);
bool user_heap_check(struct octo_world *world);
bool user_heap_check_leaks(struct octo_at *at);

/* stall.c */
void user_stall_explain(struct octo_world *world, struct stall_cause *cause);
enum stall_load user_item_load(const struct octo_item *item, octo_node_id *id);

/* checks.c. user_judged turns a check on, and adds to the cases of its property. */
void user_judged(struct octo_world *world, enum engine_check check, uint64_t cases);

/* notices.c */
void user_notice(struct octo_world *world, enum engine_notice notice);

/* audit.c */
void user_audit_begin(struct octo_world *world);
void user_audit_item(struct octo_world *world);
bool user_audit_at_rest(const struct octo_world *world, char *why, size_t size);

/* map.c. word_map_at returns the value of a key, which is zero at first. key[0] must not be 0. The
 * value moves at the next call. */
uint64_t *word_map_at(struct octo_at *at, struct word_map *map, uint64_t first, uint64_t second);

static inline uint64_t name_hash(const char *name)
{
    return octo_hash(name, strlen(name), 0) | 1;
}

#endif
