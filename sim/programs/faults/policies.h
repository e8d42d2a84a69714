/* The policies decide which faults a seed has (docs/programs/faults.md). Private to sim/programs/.
 *
 * They are pure: they read a view of the run, change only `struct policies`, and propose faults to
 * the injector. Each keeps what it intends to do next in a slot of its own, so none can crowd out
 * another. The node and the length are chosen when that time has come.
 *
 *     windows.c    faults at random times, and the places of the kinds that a scenario requires
 *     aims.c       outages, and the fault that follows a moment or a tie
 *     moments.c    which events are such moments
 *     ties.c       which faults and actions get another one tied to them, and when
 *     episodes.c   faults and actions that meet on one node; see episodes.h
 *     overlaps.c   outages that overlap, in seeds that stop no node
 *     operator.c   actions, upgrades and faults of clients
 *     network_policy.c   lost and cut connections, slow links and new addresses
 *     clock_policy.c     large steps of wall clocks
 *     resets.c     resets of links, and what follows the reset of a connection
 */
#ifndef OCTO_SIM_PROGRAMS_FAULTS_POLICIES_H
#define OCTO_SIM_PROGRAMS_FAULTS_POLICIES_H

#include "sim/faults/schedule.h"
#include "sim/programs/faults/cluster.h"
#include "sim/programs/faults/episodes.h"

#define MOMENT_SLOTS 2048u
#define MOMENT_EVENTS                                                                      \
    (1u << EVENT_LINE | 1u << EVENT_RENAME | 1u << EVENT_DELETE | 1u << EVENT_CONNECTION | \
     1u << EVENT_START | 1u << EVENT_OPERATION | 1u << EVENT_LEADER)
#define CERTAIN_PPM 1000000u

/* These are the details of AIMED decisions. */
enum { AIMED_PLACE = 1, AIMED_TIE, AIMED_EPISODE, AIMED_ERROR, AIMED_CLOCK, AIMED_RESET };

enum tie_point { TIE_START, TIE_MIDDLE, TIE_END };

enum outage_pattern {
    OUTAGES_NONE = 0,
    OUTAGES_LONG,   /* One lasts for most of the faults. */
    OUTAGES_LATE,   /* The same, after a quiet beginning; an open `time` is extended. */
    OUTAGES_SERIES, /* Several follow each other. */
    OUTAGES_RELAY,  /* A follower falls behind, and the leader goes when that returns. */
    OUTAGES_EPISODES,
    OUTAGES_OVERLAP, /* These share the slots and the operations of episodes. */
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

enum { TIE_SLOTS = 6 }; /* So many ties can wait. */

/* What a kind of fault is picked for. The last six belong to episodes and overlaps. */
enum use {
    FOR_MOMENT,
    FOR_OUTAGE,
    FOR_TIE,
    FOR_CUT_OFF, /* The node keeps its memory. */
    FOR_CRASH,
    FOR_ABSENCE, /* any way to take it away */
    FOR_BLACKOUT,
    FOR_ISOLATION, /* Nothing reaches the node, or leaves it. */
    FOR_OVERLAP,
    USES,
};

/* The windows have the first slots, one for each enum target_family. */
enum slot {
    SLOT_TERMINATE = TARGET_FAMILIES,
    SLOT_PLACE,
    SLOT_OUTAGE,
    SLOT_MOMENT,
    SLOT_ACTION,
    SLOT_RELEASE,
    SLOT_CLIENT,
    SLOT_NETWORK,
    SLOT_CLOCK,
    SLOT_CLOCK_TIE, /* a step while a node is down or paused */
    SLOT_RESET,     /* `node` and `peer` are the actors of the connection. */
    SLOT_LINK_RESET,
    SLOT_SEVERING, /* of the connections of a node that is away */
    SLOT_TIE,
    SLOT_EPISODE = SLOT_TIE + TIE_SLOTS,
    SLOT_LOAD, /* of an episode */
    SLOT_COUNT,
};

struct intent {
    octo_time_ns at_ns; /* 0: there is none. It is set to a time after now. */
    uint64_t bits;
    enum octo_fault kind;         /* of a window */
    octo_node_id node, peer;      /* of a moment, a tie or a trigger, */
    char aim[TRIGGER_TEXT_BYTES]; /* and its event */

    bool crashes;           /* A tied fault has to be a crash. */
    bool on_peer;           /* It hits a peer of `node`. */
    octo_time_ns outage_ns; /* If this is not 0, it is an outage of this length. */
    enum tie_point awaits;  /* Unless this is TIE_START, that point of an action sets `at_ns`. */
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
    bool aims; /* There may be outages, moments, ties and episodes. */
    struct strategy strategy;
    uint32_t selected_ppm; /* This share of the moments is selected. */
    uint64_t selection;    /* random bits that say which */
    uint32_t disk_ppm;     /* the chance of a power loss at the first file operation of a kind */
    bool many_losses;      /* Such losses are spread over the whole run. */
    bool tears;            /* They come at any write, and damage it. */

    uint32_t error_ppm; /* the chance of an error or a kill at the first file operation of a name */
    uint64_t error_selection;             /* random bits that say which names can get one */
    uint32_t error_count, opening_errors; /* so far; those while a store was being opened */
    uint32_t error_slot;                  /* in `counts`, of the latest such operation */
    uint32_t network_attempts;            /* in this window */
    uint32_t clock_steps, clock_ties;     /* so far, from SLOT_CLOCK and from SLOT_CLOCK_TIE */
    uint32_t first_resets, reset_sequels; /* so far, before first calls and from SLOT_RESET */
    uint32_t link_resets;                 /* so far */
    bool alone_has_outage;                /* A lone server may get one. */
    octo_time_ns long_ns;                 /* The first outage adds this to the run, */
    octo_time_ns idle_ns;                 /* including this idle period before it. */
    struct intent intents[SLOT_COUNT];
    octo_time_ns wakes[SLOT_COUNT]; /* search.c has queued items for the intents of these times. */
    uint32_t turn;                  /* This counts the crashes for `crash-target: turn`. */
    bool rolling_back;              /* The operator has begun a rollback. */

    octo_node_id server; /* This node has answered the latest operation that succeeded. */
    struct watched_node {
        uint32_t sent;          /* This counts its recent messages. */
        uint32_t burst;         /* So many of its moments have come in quick succession, */
        octo_time_ns moment_at; /* and the last of them then. */
        octo_time_ns started;
    } nodes[OCTO_SIM_NODES_MAX + 1];

    uint32_t outage_count;
    octo_time_ns outage_ends_ns; /* of the latest one */

    octo_time_ns harmed_until; /* All faults and actions so far are over then. */
    uint32_t tie_ppm;          /* This share of the faults gets a tie, if no other is in force. */
    uint32_t torn;             /* The power loss in progress has damaged a write of these nodes. */
    uint32_t tie_count;
    octo_time_ns tied_at; /* The latest tie was made then. */
    struct intent armed;  /* This kind with a rate hits its node once, if it can before `at_ns`. */
    bool disks_rest;      /* The windows start no fault of a disk during an outage. */
    struct episode episode;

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
    uint32_t serving;        /* Operations may go to these. */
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
/* policies_follow is called for each fault that has been applied, whoever has proposed it. */
void policies_follow(struct policies *policies, const struct run_view *view,
                     const struct fault *fault);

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
/* time_soon draws a delay of a few system calls, a sync or a few round trips, from about `least`.
 */
octo_time_ns time_soon(const struct octo_world *world, uint64_t bits, octo_time_ns least);
/* propose adds a fault, and returns it. propose_cut does so for a partition that isolates `alone`,
 * unless that is 0, and returns NULL if no link can be cut. */
struct fault *propose(struct proposals *out, enum octo_fault kind, octo_node_id id,
                      octo_time_ns length);
struct fault *propose_cut(struct proposals *out, const struct octo_world *world,
                          enum octo_fault kind, octo_node_id alone, uint64_t bits);

/* ---- windows.c ------------------------------------------------------------------------------- */

/* With `outage`, windows_begin leaves out what would disturb one. windows_tick is called every
 * 100 ms while faults may occur. */
void windows_begin(struct policies *policies, const struct run_view *view, bool outage);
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
/* outage_cuts_clients says whether the seed's long partition of a role also concerns the clients.
 */
bool outage_cuts_clients(const struct policies *policies, const struct octo_world *world);
/* outages_window returns whether an outage lasts or is awaited. */
bool outages_window(struct policies *policies, const struct run_view *view);
void outage_wake(struct policies *policies, const struct run_view *view, uint64_t bits,
                 struct proposals *out);
void moment_wake(const struct policies *policies, const struct run_view *view,
                 const struct intent *intent, struct proposals *out);
void tie_wake(struct policies *policies, const struct run_view *view, const struct intent *tie,
              struct proposals *out);
/* aims_at proposes a fault of a use for the intent's node, unless none is possible. It lasts for
 * `outage_ns`, or as the scenario states. */
void aims_at(const struct policies *policies, const struct run_view *view, enum use use,
             const struct intent *intent, struct proposals *out);
/* faults_span returns for how long faults may begin, without a long outage. */
octo_time_ns faults_span(const struct policies *policies, const struct octo_world *world);
/* long_outage_lasts says whether the run waits out an outage of minutes, or is idle before. */
bool long_outage_lasts(const struct policies *policies, octo_time_ns now);

/* leader_guess returns 0 if nothing points to a leader. node_hit returns the node that a fault
 * harms most, or else that guess. */
octo_node_id leader_guess(const struct policies *policies, const struct run_view *view);
octo_node_id node_hit(const struct policies *policies, const struct run_view *view,
                      const struct fault *fault);
/* aims_sent notes that a node has sent data. */
void aims_sent(struct policies *policies, octo_node_id id);

/* ---- moments.c ------------------------------------------------------------------------------- */

void moments_listen(struct policies *policies, const struct octo_world *world,
                    const struct node_event *event);
/* moment_on_disk turns the drawn chance of a power loss at a file operation into an aimed one. */
uint32_t moment_on_disk(struct policies *policies, const struct fs_volume *volume, uint32_t detail,
                        const char *path, uint32_t ppm);

/* moment_of_error returns the chance of an error or a kill at a file operation. `opens` says that a
 * store has not answered yet. moment_of_error_struck follows such a fault. */
uint32_t moment_of_error(struct policies *policies, const struct fs_volume *volume,
                         const struct fs_site *site, bool opens);
void moment_of_error_struck(struct policies *policies, bool opens);

/* ---- overlaps.c ---- */

/* overlaps_wake is called for SLOT_EPISODE, and overlaps_sever for SLOT_SEVERING. */
void overlaps_wake(struct policies *policies, const struct run_view *view, struct proposals *out);
void overlaps_sever(struct episode *episode, const struct run_view *view, octo_node_id id,
                    struct proposals *out);

/* ---- network_policy.c ---- */

/* network_may_suffer says whether the links of an actor may get random faults. */
bool network_may_suffer(const struct octo_world *world, uint8_t actor);
void network_window(struct policies *policies, const struct run_view *view);
void network_propose(struct policies *policies, const struct run_view *view, uint64_t bits,
                     struct proposals *out);

/* ---- clock_policy.c ---- */

void clock_window(struct policies *policies, const struct run_view *view);
void clock_follow(struct policies *policies, const struct run_view *view,
                  const struct fault *fault);
void clock_propose(struct policies *policies, const struct run_view *view,
                   const struct intent *intent, struct proposals *out);
/* clock_step_bounded shortens a step, so that the clock stays within a stated `offset` of all
 * others. */
int64_t clock_step_bounded(const struct octo_world *world, octo_node_id id, int64_t step_ns);

/* ---- resets.c ---- */

/* resets_link_propose adds a reset of a link's connections, which repeats for `length`. */
void resets_link_propose(struct socket_link link, octo_time_ns length, struct proposals *out);
void resets_window(struct policies *policies, const struct run_view *view);
void link_reset_propose(struct policies *policies, const struct run_view *view, uint64_t bits,
                        struct proposals *out);
void resets_follow(struct policies *policies, const struct octo_world *world,
                   struct socket_link link);
void resets_propose(struct policies *policies, const struct run_view *view,
                    const struct intent *intent, struct proposals *out);

/* ---- ties.c ---------------------------------------------------------------------------------- */

/* ties_error follows an aimed error of a node that works alone. */
void ties_error(struct policies *policies, const struct octo_world *world, octo_node_id id);
void ties_follow(struct policies *policies, const struct run_view *view, const struct fault *fault);
/* Nobody knows how long an action takes. So ties_reach is called with TIE_MIDDLE when a node shows
 * a moment, and with TIE_END when an action on it ends. */
void ties_reach(struct policies *policies, const struct octo_world *world, octo_node_id id,
                enum tie_point point);

/* ---- operator.c ------------------------------------------------------------------------------ */

void operator_window(struct policies *policies, const struct run_view *view);
/* `slot` is SLOT_ACTION, SLOT_RELEASE or SLOT_CLIENT. */
void operator_propose(struct policies *policies, const struct run_view *view, uint32_t slot,
                      uint64_t bits, struct proposals *out);
/* operator_target picks the target of an action from a set, or returns 0. propose_for_client
 * returns NULL if no client that the family's target allows can have a fault now. */
octo_node_id operator_target(const struct octo_world *world, uint32_t nodes, uint64_t bits);
struct fault *propose_for_client(struct proposals *out, const struct run_view *view,
                                 enum target_family family, uint64_t bits);

#endif
