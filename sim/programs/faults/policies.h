/* The policies decide which faults a seed has (docs/programs/search.md). Private to sim/programs/.
 *
 * They are pure: they read a view of the run, change only `struct policies`, and propose faults to
 * the injector. Each keeps what it intends to do next in a slot of its own, so none can crowd out
 * another. The node and the length are chosen when that time has come.
 *
 *     windows.c    faults at random times, and the places of the kinds that a scenario requires
 *     aims.c       outages, and the fault that follows a moment
 *     moments.c    which events are such moments
 *     operator.c   actions, upgrades and faults of clients
 */
#ifndef OCTO_SIM_PROGRAMS_FAULTS_POLICIES_H
#define OCTO_SIM_PROGRAMS_FAULTS_POLICIES_H

#include "sim/faults/schedule.h"
#include "sim/programs/faults/cluster.h"

#define MOMENT_SLOTS 2048u
#define MOMENT_EVENTS                                                                      \
    (1u << EVENT_LINE | 1u << EVENT_RENAME | 1u << EVENT_DELETE | 1u << EVENT_CONNECTION | \
     1u << EVENT_START | 1u << EVENT_OPERATION | 1u << EVENT_ROT)

enum outage_pattern {
    OUTAGES_NONE = 0,
    OUTAGES_LONG,   /* One lasts for most of the faults. */
    OUTAGES_LATE,   /* The same, after a quiet beginning; an open `time` is extended. */
    OUTAGES_SERIES, /* Several follow each other. */
    OUTAGES_RELAY,  /* A follower falls behind, and the leader goes when that returns. */
};

enum outage_victim { VICTIM_LEADER, VICTIM_PAIR, VICTIM_FOLLOWER, VICTIM_ALL };
enum moment_share { MOMENTS_NONE, MOMENTS_FEW, MOMENTS_MANY };

/* A seed's place in its start group selects one of these. */
struct strategy {
    enum moment_share moments;
    enum outage_pattern outages;
    enum target_family family; /* of the outages, if the run has such faults */
    enum outage_victim victim;
};

/* The windows have the first slots, one for each enum target_family. */
enum slot {
    SLOT_TERMINATE = TARGET_FAMILIES,
    SLOT_PLACE,
    SLOT_OUTAGE,
    SLOT_MOMENT,
    SLOT_ROT,
    SLOT_ACTION,
    SLOT_RELEASE,
    SLOT_CLIENT,
    SLOT_COUNT,
};

struct intent {
    octo_time_ns at_ns; /* 0: there is none. It is set to a time after now. */
    uint64_t bits;
    enum octo_fault kind;         /* of a window */
    octo_node_id node, peer;      /* of a moment, */
    char aim[TRIGGER_TEXT_BYTES]; /* and its event */
};

/* The counts are over all nodes. */
struct moment_count {
    uint64_t name; /* 0: the slot is free */
    uint32_t in_run, in_faults;
    uint8_t faults;
};

struct policies {
    /* Decisions come from the seed or the plan of this world. Nothing else in it is changed. */
    struct octo_world *decider;
    bool aims; /* There may be outages and moments. */
    struct strategy strategy;
    uint32_t selected_ppm; /* This share of the moments is selected. */
    uint64_t selection;    /* random bits that say which */
    uint32_t disk_ppm;     /* the chance of a power loss at the first file operation of a kind */

    struct intent intents[SLOT_COUNT];
    uint32_t turn;     /* This counts the crashes for `crash-target: turn`. */
    bool rolling_back; /* The operator has begun a rollback. */

    octo_node_id server; /* This node has answered the latest operation that succeeded. */
    struct watched_node {
        uint32_t sent;          /* This counts its recent messages. */
        uint32_t burst;         /* So many of its moments have come in quick succession, */
        octo_time_ns moment_at; /* and the last of them then. */
        octo_time_ns started;
    } nodes[OCTO_SIM_NODES_MAX + 1];

    uint32_t outage_count;
    octo_time_ns outage_ends_ns; /* of the latest one */

    /* This moment's fault comes when an operation succeeds, if one does before its `at_ns`. */
    struct intent waiting;
    uint32_t fault_count;    /* after moments */
    uint32_t recovery_count; /* of those, just after a restart */
    struct moment_count counts[MOMENT_SLOTS];
};

/* What the policies know of a run. A set has bit n for node n, or for client n + 1. */
struct run_view {
    const struct octo_world *world;
    const struct programs_cluster *scenario;
    const struct cluster_run *cluster;
    bool on[OCTO_FAULT_COUNT]; /* The kind is on, and `require` allows one more. */
    bool serves;
    octo_time_ns timeout_ns; /* of a workload; 0: there is none */
    uint32_t up, awake;      /* Those that are awake are up and not paused. */
    uint32_t terminable, erasable, changeable, upgraded;
    uint32_t action_targets[PROGRAMS_ACTIONS_MAX];
    uint64_t clients, exposed; /* These can have a fault; these hold a lock, or wait. */
};

struct proposals {
    uint32_t count;
    struct fault faults[OCTO_SIM_NODES_MAX];
};

/* ---- policies.c ------------------------------------------------------------------------------ */

/* policies_window is called as each window begins. policies_wake is called when the intent of a
 * slot is due, and fills *out. */
void policies_window(struct policies *policies, const struct run_view *view);
void policies_wake(struct policies *policies, const struct run_view *view, uint32_t slot,
                   struct proposals *out);

/* The policies share the rest of this section. policies_decide returns false if the plan rules a
 * decision out. */
bool policies_decide(const struct policies *policies, struct octo_key key, uint64_t *bits);
/* family_of returns TARGET_FAMILIES for a kind that no policy proposes. target_of returns the word
 * of the scenario for a family's target, and victims_of the nodes that a kind can hit now. */
enum target_family family_of(enum octo_fault kind);
enum octo_sim_target target_of(const struct octo_world *world, enum target_family family);
uint32_t victims_of(const struct policies *policies, const struct run_view *view,
                    enum octo_fault kind, uint64_t bits);
/* node_pick returns the favourite with this chance, if the set has it, and otherwise any member,
 * or 0. */
octo_node_id node_pick(uint32_t set, octo_node_id favourite, uint32_t ppm, uint64_t bits);
/* time_scaled draws a time, with each doubling equally likely. time_usual draws the length that the
 * scenario or the seed gives to a family. */
octo_time_ns time_scaled(uint64_t bits, octo_time_ns least, octo_time_ns most);
octo_time_ns time_usual(const struct octo_world *world, enum target_family family, uint64_t bits);
/* propose adds a fault, and returns it. propose_cut does so for a partition that isolates `alone`,
 * unless that is 0, and returns NULL if no link can be cut. */
struct fault *propose(struct proposals *out, enum octo_fault kind, octo_node_id id,
                      octo_time_ns length);
struct fault *propose_cut(struct proposals *out, const struct octo_world *world,
                          enum octo_fault kind, octo_node_id alone, uint64_t bits);

/* ---- windows.c ------------------------------------------------------------------------------- */

/* windows_begin returns when the window has a fault, or 0. With `outage`, it leaves out what would
 * disturb one. windows_tick is called every 100 ms while faults may occur. */
octo_time_ns windows_begin(struct policies *policies, const struct run_view *view, bool outage);
void windows_tick(struct policies *policies, const struct octo_world *world, uint64_t tick);
void windows_wake(struct policies *policies, const struct run_view *view,
                  const struct intent *intent, struct proposals *out);
/* places_await sets the intent for the next place that is still needed. places_keep_free shortens
 * the crashes and pauses that would reach into one. */
void places_await(struct policies *policies, const struct octo_world *world);
void places_wake(struct policies *policies, const struct run_view *view, struct proposals *out);
void places_keep_free(const struct run_view *view, struct proposals *out);

/* ---- aims.c ---------------------------------------------------------------------------------- */

/* outage_possible says whether the run can have an outage of a family. outage_obstacle returns the
 * key of the scenario that rules those out, or NULL. */
bool outage_possible(const struct policies *policies, const struct octo_world *world,
                     enum target_family family);
const char *outage_obstacle(const struct octo_world *world, enum target_family family);
/* outages_window returns whether an outage lasts or is awaited. */
bool outages_window(struct policies *policies, const struct run_view *view);
void outage_wake(struct policies *policies, const struct run_view *view, uint64_t bits,
                 struct proposals *out);
void moment_wake(const struct policies *policies, const struct run_view *view,
                 const struct intent *intent, struct proposals *out);
/* aims_sent notes that a node has sent data. */
void aims_sent(struct policies *policies, octo_node_id id);

/* ---- moments.c ------------------------------------------------------------------------------- */

void moments_listen(struct policies *policies, const struct octo_world *world,
                    const struct node_event *event);
/* moment_on_disk turns the drawn chance of a power loss at a file operation into an aimed one. */
uint32_t moment_on_disk(struct policies *policies, const struct fs_volume *volume, uint32_t detail,
                        const char *path, uint32_t ppm);

/* ---- operator.c ------------------------------------------------------------------------------ */

/* `fault_at` is the result of windows_begin. */
void operator_window(struct policies *policies, const struct run_view *view, octo_time_ns fault_at);
void operator_act(const struct run_view *view, uint64_t bits, struct proposals *out);
void operator_release(struct policies *policies, const struct run_view *view, uint64_t bits,
                      struct proposals *out);
void operator_harm_client(const struct run_view *view, uint64_t bits, struct proposals *out);
/* operator_target picks the target of an action from a set, or returns 0. propose_for_client
 * returns NULL if no client that the family's target allows can have a fault now. */
octo_node_id operator_target(const struct octo_world *world, uint32_t nodes, uint64_t bits);
struct fault *propose_for_client(struct proposals *out, const struct run_view *view,
                                 enum target_family family, uint64_t bits);

#endif
