/* This is what Octo's two engines share: the configuration of the kernels, the oracles, and the
 * observation of each kernel step. It is private to sim/.
 *
 * An engine uses it like this:
 *
 *     .bytes       replicas_bytes, plus its own memory
 *     .configure   replicas_configure, and then any changes to the configuration
 *     .create      replicas_create, and then its processes and the timers of its clients
 *     .stop        replica_end, before it discards the process
 *     .at_rest     replicas_at_rest, and its own conditions
 *     the rest     REPLICAS_ENGINE_MEMBERS
 *
 * The world numbers its hosts 1 .. node_count. The kernel on host n has the node ID ids[n].
 */
#ifndef OCTO_SIM_OCTO_REPLICAS_H
#define OCTO_SIM_OCTO_REPLICAS_H

#include "oracle/cluster/cluster.h"
#include "sim/world/world.h"

#define REPLICA_OPERATIONS 32u

#define HELD_ANSWER_BYTES 96u

/* The incarnation that began at this time got this answer from its leader (held_answers.c). */
struct held_answer {
    octo_time_ns began;
    uint32_t size;
    uint8_t bytes[HELD_ANSWER_BYTES];
};

/* A replica is the kernel on one host. */
struct replica {
    struct octo_node *node; /* This is NULL while the host runs no kernel. */
    const uint32_t *probes; /* These are its coverage probes. */
    bool booted;          /* A kernel has started in this incarnation. It may have halted since. */
    uint64_t lies_before; /* This is host_lies at the time of that start. */
    octo_time_ns began;   /* That start was at this time. */
    octo_time_ns elected; /* It last became the leader at this time. */
    bool reduced;         /* It gave a bare kernel less than the run's full capacity. */
    /* The disk had no damage left when the kernel that began at this time was ready. */
    octo_time_ns intact_since;
    octo_time_ns asked_until;     /* By its clock, a request lets it hand over until then. */
    octo_time_ns disk_busy_until; /* See disk_bandwidth. */
    struct held_answer held[2];

    /* The latest misdirected read was in segment `astray` - 1 (disk_budget.c). */
    uint32_t astray, astray_incarnation;
    /* Without a fault budget, these segments (modulo 64) of each log copy were misread. */
    struct replica_misreads {
        uint32_t incarnation;
        uint64_t once[2], twice[2];
    } misreads;

    /* A recovering node has followed the leader of `term` since that time (availability.c). */
    struct replica_contact {
        uint32_t incarnation;
        bool healed;
        octo_term term;
        octo_time_ns since;
    } contact;

    /* The node is catching up from the snapshot of `index`, if `leader` is not 0 (transfers.c). */
    struct transfer {
        octo_node_id leader;
        uint32_t incarnation;
        octo_term term;
        octo_index index;
        octo_time_ns began;
        octo_index goal;        /* The leader's log ended here when the node had the whole file. */
        octo_time_ns heard_at;  /* This is on the leader's clock. */
        octo_index interrupted; /* The transfer of this snapshot is not judged any more. */
    } transfer;

    /* This is what a leader has heard, on its own clock (quorum.c). Sets have a bit for each slot.
     */
    struct replica_quorum {
        octo_term term;            /* The node leads this term. It is 0 if no leader is followed. */
        uint32_t voters, outgoing; /* This is its membership. */
        uint32_t heard;            /* These have answered since a majority last did. */
        bool overdue;              /* A timer has come an election timeout after that. */
        octo_time_ns majority_at, overdue_at;
    } quorum;
    uint32_t reads_waiting; /* The kernel has not answered this many reads (full.c). */

    /* This is what the incarnation has done to its disk (promises.c). */
    struct replica_writes {
        bool ready;
        bool refused;          /* The disk has refused the latest space for a segment. */
        uint64_t preparing;    /* This operation creates or allocates a segment. */
        uint32_t segment;      /* The latest batch is in this segment, */
        uint64_t end;          /* and ends at this offset. */
        uint64_t sequence;     /* No entry has had a higher sequence number. */
        octo_term marker_term; /* The latest commit marker vouches for this position. */
        octo_index marker_index;
        bool spare;                /* It has asked for the space of the next snapshot, */
        octo_time_ns spare_due_at; /* which it has had to since this time. */
    } writes;

    /* These follow the incarnation's disk operations (disk_rules.c). */
    struct replica_disk {
        struct replica_operation {
            uint64_t id;
            uint32_t length;
            uint8_t kind, file;
            bool again;
        } operations[REPLICA_OPERATIONS];   /* Each is at its ID, until a later one replaces it. */
        uint64_t batches_end;               /* The latest batch ends at this place. */
        octo_time_ns log_pause, vote_pause; /* After a failure, no write comes before this. */
        bool failed;                        /* An operation has failed. */
        bool surplus;                       /* The latest old segment was removed, not recycled. */
    } disk;
};

/* These are the latest locks that clients were granted (locks.c). */
#define CLIENT_LOCKS 64u
struct client_locks {
    struct client_lock {
        octo_time_ns asked, told, lifetime;
        octo_time_ns late; /* Faults may have put the log time of its entry this far behind. */
    } items[CLIENT_LOCKS];
    uint32_t count;
    octo_time_ns lead_least, lead_most; /* Wall clocks were this far ahead of virtual time. */
    octo_term term;               /* The leader of this term was the last to begin log time, */
    octo_time_ns began;           /* at this time. */
    octo_time_ns late, late_most; /* Faults may have delayed it so much, and any leader so much. */
    bool flushed;                 /* A client has sent FLUSHDB, which deletes the lock. */
};

/* Faults are aimed at these coverage probes (moments.c). */
#define MOMENTS_MAX 10u
struct moments {
    uint32_t count;
    struct moment {
        uint8_t probe, faults;
        uint32_t seen[OCTO_SIM_NODES_MAX + 1];
    } items[MOMENTS_MAX];
};

/* These count the answers to writes [0] and to reads [1] (latency.c). */
struct latencies {
    uint32_t answers[2], late[2];
    octo_time_ns first_at;
    uint32_t settled_reads; /* long enough after the first answer for a lease to exist */
};

#define LOW_LATENCY_NS \
    10000u /* A message, a disk operation or a turn then takes about this long. */

/* These are the details of FEATURE decisions. Plans name them as in vocabulary.c. */
enum feature {
    FEATURE_AIMED = 1,
    FEATURE_ALL_COMMANDS,
    FEATURE_READ_ONLY,
    FEATURE_NEARLY_FULL,
    FEATURE_SHIPMENTS,
    FEATURE_NODE_REQUESTS,
    FEATURE_DIALOGS,
    FEATURE_EARLY_TIMERS,
    FEATURE_LOW_LATENCY,
    FEATURE_SLOW_INSTALLS,
    FEATURE_INTACT_DISKS,
    FEATURE_OVERLOAD,
    FEATURE_STRICT,
    FEATURE_BURST, /* This is a kind of FEATURE_OVERLOAD, which is then on as well. */
    FEATURE_VARIED_SETTINGS,
    FEATURE_OLD_CLUSTER,
    FEATURE_DRILLS,        /* The name is a released one. It only turns on rules_apply. */
    FEATURE_BAD_RESTORES,  /* See server/backups/mistakes.c. */
    FEATURE_INSTALL_WAITS, /* See transfers_attract. */
    FEATURE_HELD_ANSWERS,
    FEATURE_SECOND_MACHINE = 24,
    FEATURE_OWN_RECOVERY,  /* See replicas_recover. */
    FEATURE_FITTED_WINDOW, /* The replication window is widened for the clients (swarm.c). */
    FEATURE_WHOLE_CONTEXT, /* The second state machine is one of context_machines. */
};

/* This is where the strict phase stands (strict/strict.c). */
struct strict_phase {
    uint32_t step;
    bool begun;            /* That step has begun. */
    octo_time_ns progress; /* The phase last got further at this time. */
    uint64_t bits;         /* These select its nodes and its commands. */
    uint32_t members;      /* These nodes were the members when the current step began. */
    uint32_t sessions;     /* The table held this many before its first request. */
    struct strict_clients *clients;

    /* The step `strict-steady` (strict/steady.c) has run since this time, unless it is 0. */
    struct strict_steady {
        octo_time_ns since;
        uint32_t sent; /* This counts its requests and commands, including the skipped ones. */
        const struct request *command; /* This is the latest command of the operator, or NULL. */
    } steady;

    /* This is the step `strict-pile` (strict/pile.c). */
    struct strict_pile {
        uint32_t stage;
        octo_node_id owner, rival;
        octo_node_id
            candidate; /* The requests of other nodes for pre-votes are lost, unless it is 0. */
        bool appends_lost;
        octo_index index; /* Snapshots have to reach this index. Later, the pile ends there. */
        octo_time_ns until;
    } pile;
};

#define ENTRIES_PER_CLIENT 3u /* It may open a session, write and close a session. */
/* A request takes a round trip to a follower, one to the leader, and two for its replication. */
#define REQUEST_ROUNDS     4u

enum { LEAD_TRANSFERS, LEAD_CAMPAIGNS }; /* These index lead_asked_ns. */

/* In some worlds of servers, the state machine gets a new release (server/operator/rollout.c). Sets
 * of machines have bit n set for machine n. */
struct rollout {
    bool on, begun;
    bool appended; /* A leader has appended the entry that raises the version. */
    bool asked;    /* The operator has sent the command `upgrade`. */
    uint64_t bits;
    struct octo_machine previous, next;
    uint32_t running; /* The latest process of these machines had the next release. */
    /* A machine ran the next release until this time. It is 0 if it never has. */
    octo_time_ns ran_until[OCTO_SIM_NODES_MAX + 1];
};

struct octo_replicas {
    struct octo_config config;                    /* This applies to all, except for node_id. */
    struct replica nodes[OCTO_SIM_NODES_MAX + 1]; /* Index 0 is unused. */
    struct octo_oracles *oracles;
    struct verdict_elections elections;
    struct octo_images images;   /* The oracles read the durable state of disks through this. */
    struct octo_effects effects; /* This has space for the effects of any one step. */
    const struct octo_effects *stepping; /* A kernel is writing to this, or it is NULL. */
    octo_time_ns apply_ns;               /* Applying one command takes this virtual time. */
    uint64_t disk_bandwidth; /* A disk writes this many bytes a second. 0 is no limit. */

    struct kernel_engine *kernel;          /* This is the state of sim/octo/kernel/, or NULL. */
    struct server_engine *server;          /* This is the state of sim/octo/server/, or NULL. */
    struct operator_state *operator_state; /* This exists beside `server`. */
    /* If this is set, it returns the command of a READ event for the trace text. */
    struct octo_buffer (*read_command)(const struct octo_world *world, uint64_t id);

    /* The seed selects the following, as it does world->drawing. */
    uint32_t voters; /* This many nodes vote at first. It is 0 if the membership is fixed. */
    octo_node_id ids[OCTO_SIM_NODES_MAX + 1];
    bool successors;               /* Some IDs differ from the host numbers. */
    uint32_t sector_bytes;         /* With 0, the configuration keeps its sector size. */
    octo_time_ns turn_ns;          /* An event-loop iteration of a batching node takes this long. */
    uint32_t open_ppm;             /* The cluster opens this share of the sessions. */
    uint32_t snapshot_asks_ppm;    /* This share of the requests also asks for a snapshot. */
    uint32_t near_reads_ppm;       /* This share of the clients reads at a fixed node. */
    octo_time_ns lead_asked_ns[2]; /* These are the intervals of transfers and campaigns, or 0. */
    uint32_t features;             /* This is a set of enum feature. */
    uint64_t overload_bits;        /* These select the kind of overload (overload.c). */
    uint64_t old_bits;             /* These select the first counters (old_cluster.c). */
    uint32_t early_timer_every;    /* events */
    octo_time_ns load_stall_ns;    /* Loading a received snapshot stalls for this long. */
    uint32_t held_restarts;        /* held_answers.c has caused this many. */
    uint32_t shipments, node_requests; /* Bare kernels send each other this many. */
    uint32_t kv_keys, kv_value_bytes;  /* These are the limits of kv_workload.c. */
    struct octo_limits limits;         /* These are in force before the first entry. */
    octo_time_ns space_from_ns; /* Nodes that start after this time have their full capacity. */
    uint64_t room_apart;        /* These bits select each node's capacity until then. */

    uint32_t transfers;               /* Bit n is set while node n has a `transfer`. */
    uint32_t elections_asked;         /* This counts the requests for a transfer or a campaign. */
    octo_time_ns change_asked_at;     /* A request or setting last called for a leader or member. */
    octo_time_ns handed_over_at;      /* A leader last told another node to take over. */
    uint32_t longest_command;         /* No request that a kernel has got had more bytes. */
    uint64_t probes[OCTO_MARK_COUNT]; /* These are the coverage probes of kernels that are gone. */
    octo_node_id unexplained_at;      /* This node has made the first repair that had no cause. */
    enum octo_mark unexplained;
    uint64_t double_rot[4]; /* The latest double rot had this time, node, segment and sector. */
    octo_index catch_up_to; /* This was committed when the clients had finished, or it is 0. */
    bool rules_skipped;
    /* This is the first rule that a step has broken, unless `text` is NULL (rules.c). */
    struct broken_rule {
        const char *text;
        octo_node_id node;
        uint64_t event;
    } broken_rule;
    struct client_locks locks;
    struct moments moments;
    struct latencies latencies;
    struct rollout rollout;
    struct strict_phase strict;
};

static inline struct octo_replicas *replicas_of(const struct octo_world *world)
{
    return world->engine_state;
}

static inline bool feature_on(const struct octo_world *world, enum feature feature)
{
    return (replicas_of(world)->features >> feature & 1) != 0;
}

/* replicas_recover returns true if the operator may back up stopped nodes, restore and recover. */
static inline bool replicas_recover(const struct octo_world *world)
{
    return world->machine == &octo_machine_kv ||
           (feature_on(world, FEATURE_OWN_RECOVERY) && !replicas_of(world)->rollout.on);
}

/* replicas_election_least_ns returns the shortest election timeout that a node can have. */
static inline octo_time_ns replicas_election_least_ns(const struct octo_world *world)
{
    return replicas_of(world)->config.election_timeout_ns /
           (feature_on(world, FEATURE_VARIED_SETTINGS) ? 2 : 1);
}

/* After these halts the node tries again by itself (docs/kernel/running.md). */
static inline bool halt_may_pass(enum octo_err reason)
{
    return reason == OCTO_ERR_IO || reason == OCTO_ERR_NO_SPACE || reason == OCTO_ERR_NOT_FOUND ||
           reason == OCTO_ERR_APPLY;
}

extern const struct octo_machine second_machine, context_machines[2];

extern const struct world_engine octo_engine_kernel;
extern const struct world_engine octo_engine_server;

extern const struct octo_engine_checks replicas_checks;
extern const struct octo_engine_storage replicas_storage;
extern const struct octo_engine_text replicas_text;

/* Both engines have these members of struct world_engine in common. */
#define REPLICAS_ENGINE_MEMBERS                                                   \
    .leader = replicas_leader, .epoch = replica_term, .checks = &replicas_checks, \
    .storage = &replicas_storage, .text = &replicas_text

/* ---- Creation (replicas.c) ------------------------------------------------------------------- */

/* replicas_config_largest fills `config` with the largest sizes that a seed can select. */
void replicas_config_largest(const struct octo_sim_options *options, struct octo_config *config);

/* replicas_bytes returns the memory for the oracles and for one kernel on each host. */
size_t replicas_bytes(const struct octo_sim_options *options);

/* replicas_configure creates the shared state and draws the swarm configuration. replicas_create
 * creates the guard, the oracles and world->clients. Both return false if the arena is full. */
bool replicas_configure(struct octo_world *world) OCTO_MUST_USE;
bool replicas_create(struct octo_world *world) OCTO_MUST_USE;

/* replica_machine returns the state machine as the node's latest process calls it. */
const struct octo_machine *replica_machine(const struct octo_world *world, octo_node_id id);

/* replica_replace gives a host an empty disk, which is not impaired, and the node ID `id`: one that
 * no node has had, or 0 for a spare host. The host must be down, and no member of the committed
 * membership or a later one. It stays as `held` as it was. From now on octo_oracles_node returns 0
 * for the former ID. For a server, call backups_erase first. */
void replica_replace(struct octo_world *world, octo_node_id host, octo_node_id id);

/* ---- Kernel steps (observe.c, storage.c) ----------------------------------------------------- */

/* replica_kernel_step is the `kernel_step` of struct octo_server_setup, with a struct
 * octo_host_node as the context. It steps the kernel and observes it: trace, oracles, guard,
 * readiness and halts. It executes no effect. After a violation world->over is set. */
void replica_kernel_step(void *context, struct octo_node *node, struct octo_event *event,
                         struct octo_effects *effects);

/* replica_disk_submit executes a DISK effect. It returns false if the power failed instead, in
 * which case the engine's `stop` has been called. */
bool replica_disk_submit(struct octo_host_node *host, const struct octo_disk_op *op);

/* replica_end must be called before the memory of a kernel is released. It does nothing if the host
 * runs no kernel. */
void replica_end(struct octo_world *world, octo_node_id id);

/* replica_reopen is called when a process opens its directory. If a kernel has run in this
 * incarnation, the disk and the oracles see a restart, and a new incarnation begins. */
void replica_reopen(struct octo_world *world, octo_node_id id);

/* These are the parts of replica_kernel_step, for an engine that executes effects in between.
 * replica_begin announces a new kernel. replica_step steps it, and returns its effects with host
 * numbers in place of node IDs. replica_traced and replica_halted handle TRACE and HALT. */
void replica_begin(struct octo_world *world, octo_node_id id, struct octo_node *node);
const struct octo_effects *replica_step(struct octo_host_node *host, const struct octo_event *event,
                                        struct octo_effects *effects);
void replica_traced(struct octo_world *world, octo_node_id id, const struct octo_trace *trace);
void replica_halted(struct octo_world *world, octo_node_id id, enum octo_err reason);

/* held_answer_exchange returns a MESSAGE event, or an earlier answer in `delivery` in its place. */
struct held_delivery {
    struct octo_event event;
    struct held_answer answer;
};
const struct octo_event *held_answer_exchange(struct octo_world *world, octo_node_id id,
                                              const struct octo_event *event,
                                              struct held_delivery *delivery);

/* ---- Queries --------------------------------------------------------------------------------- */

/* replica_look fills *view and returns true if the host runs a kernel. Otherwise it zeroes it. */
bool replica_look(const struct octo_world *world, octo_node_id id, struct octo_node_view *view);
uint64_t replica_term(const struct octo_world *world, octo_node_id id);
/* replica_members returns the membership that a running kernel knows. */
void replica_members(const struct octo_world *world, octo_node_id id, struct octo_members *members);

/* replicas_running lists the kernels in the form that octo_nodes_say takes. */
void replicas_running(const struct octo_world *world,
                      const struct octo_node *nodes[OCTO_SIM_NODES_MAX]);
/* replicas_leader returns the running leader with the highest term, or 0. */
octo_node_id replicas_leader(const struct octo_world *world);
/* replica_stopwatch is the stopwatch of struct octo_effects, with the world as its context. */
octo_time_ns replica_stopwatch(void *world);
/* replicas_fault_active returns true if a fault has affected a member at `since` or later. */
bool replicas_fault_active(const struct octo_world *world, octo_time_ns since);
/* replicas_settled_from returns how early a fault or a request may lie that has effects at `at`. */
octo_time_ns replicas_settled_from(const struct octo_world *world, octo_time_ns at);
/* replicas_at_rest returns true if every member is ready and has applied the leader's whole log. */
bool replicas_at_rest(const struct octo_world *world, char *why, size_t size);

/* replicas_message_ns returns the longest time that a message takes without a fault. */
octo_time_ns replicas_message_ns(const struct octo_world *world);
/* replicas_round_ns bounds the time from an append message to its acknowledgement in a healthy
 * cluster. replicas_window returns how many entries must be in flight, so that those of all clients
 * commit before they are given up. */
octo_time_ns replicas_round_ns(const struct octo_world *world);
uint32_t replicas_window(const struct octo_world *world);
/* These are the members of struct octo_engine_checks with the same names (availability.c). */
void replicas_survey(struct octo_world *world, struct octo_quorums *quorums);
octo_time_ns replicas_answer_bound(const struct octo_world *world);
bool replicas_check_waited(struct octo_world *world, octo_time_ns waited);
void replicas_permanent_phase_began(struct octo_world *world, uint32_t broken);

/* churn_on returns true if the membership changes in this run. churn_voters returns how many nodes
 * vote at first. churn_outside returns true if the leader does not count the node as a member. */
bool churn_on(const struct octo_world *world);
uint32_t churn_voters(const struct octo_world *world);
bool churn_outside(const struct octo_world *world, octo_node_id id);
/* churn_usual returns true in a default run, which may draw features and membership changes. */
bool churn_usual(const struct octo_sim_options *options);

/* ---- Clients --------------------------------------------------------------------------------- */

/* locks_told judges the result of a command that a client first sent at `asked`. If it grants a
 * lock, no other client may hold that lock. */
void locks_told(struct octo_world *world, const struct octo_buffer *command, octo_time_ns asked,
                const uint8_t *result, uint32_t size);

/* kv_workload_sample is `sample` of struct octo_swarm. */
bool kv_workload_sample(const struct octo_world *world, uint64_t random, struct octo_buffer *out);

/* locks_confirmed follows the log time of a leader for which a round was just confirmed. */
void locks_confirmed(struct octo_world *world, octo_node_id leader, uint64_t round, octo_term term);

/* latency_prepare makes a run without faults fast and nearly idle. latency_answered notes that a
 * client has its answer. latency_judge returns false, and records a violation, if such a run was
 * slow. */
void latency_prepare(struct octo_world *world, uint64_t bits);
void latency_answered(struct octo_world *world, uint32_t number);
bool latency_judge(struct octo_world *world, const uint64_t probes[OCTO_MARK_COUNT]);

/* repairs_spare_disks turns off I/O errors and corruption. repairs_follow looks for a repair of a
 * kernel that no fault explains. repairs_explained returns false, and records a violation, if any
 * kernel of the run has made one. */
void repairs_spare_disks(struct octo_world *world);
void repairs_follow(struct octo_world *world, octo_node_id id);
bool repairs_explained(struct octo_world *world);

/* text_answer writes a trace line with a node's answer to a read of a user's state machine. */
void text_answer(const struct octo_world *world, octo_node_id id, uint64_t read,
                 const struct octo_buffer *command, const struct octo_buffer *answer);

/* ---- Calls between the files of sim/octo/ ---------------------------------------------------- */

/* replicas_draw draws the whole swarm configuration. It includes churn_draw for the membership, and
 * space_draw for the sessions and the initial capacity. */
void replicas_draw(struct octo_world *world);
void churn_draw(struct octo_world *world);
void space_draw(struct octo_world *world);
/* replicas_library_drawn returns true if the clients of key-value servers use the library. */
bool replicas_library_drawn(struct octo_world *world);
/* old_cluster_create writes the founders' directories, if the run has that feature. It returns
 * false if the arena is full. */
bool old_cluster_create(struct octo_world *world) OCTO_MUST_USE;
/* replicas_unjudged returns the set of properties that the configuration does not promise. */
uint32_t replicas_unjudged(const struct octo_world *world);

/* moments_draw selects the moments of a run. moments_look follows each step of a kernel. */
void moments_draw(struct octo_world *world, uint64_t bits);
void moments_look(struct octo_world *world, octo_node_id id);

/* promises_create declares the checks of promises.c, and promises_look follows each kernel step. */
void promises_create(struct octo_world *world);
void promises_look(struct octo_world *world, octo_node_id id, const struct octo_event *event,
                   const struct octo_effects *effects);

/* disk_rules_look judges the disk operations of a step, and what it reports about them. */
void disk_rules_look(struct octo_world *world, octo_node_id id, const struct octo_event *event,
                     const struct octo_effects *effects);

/* transfers_look follows a step of a kernel, and judges the snapshots that it sends. */
void transfers_look(struct octo_world *world, octo_node_id id, const struct octo_event *event,
                    const struct octo_effects *effects);

/* With FEATURE_INSTALL_WAITS, transfers_awaited returns true for a follower that lacks entries
 * which its leader has compacted. transfers_attract returns such a node for the first attempt of a
 * client's operation, and otherwise 0. */
bool transfers_awaited(const struct octo_world *world, octo_node_id id);
octo_node_id transfers_attract(const struct octo_world *world, uint32_t number);

/* Among default seeds, only those with FEATURE_DRILLS pay for rules.c and disk_rules.c. */
static inline bool rules_apply(const struct octo_world *world)
{
    return !replicas_of(world)->rules_skipped;
}

/* rules_step steps a kernel, and may check that step. rule_break notes a broken rule, with a
 * static text. rules_kept returns false, and records a violation, if there was one. */
__attribute__((cold)) void rule_break(struct octo_world *world, octo_node_id id, const char *text);
void rules_step(struct octo_world *world, octo_node_id id, const struct octo_event *event,
                struct octo_effects *effects);
bool rules_kept(struct octo_world *world);

/* quorum_follow follows a step of a kernel, and judges a leader that hears no majority. */
void quorum_follow(struct octo_world *world, octo_node_id id, const struct octo_event *event,
                   const struct octo_effects *effects);
/* full_follow follows a step of a kernel, and judges an answer of FULL. For a REQUEST, SESSION or
 * READ event, `before` is the view before the step. Otherwise it is NULL. */
void full_follow(struct octo_world *world, octo_node_id id, const struct octo_event *event,
                 const struct octo_effects *effects, const struct octo_node_view *before);
/* damage_disputed returns true if a kernel halts for damage that is not on its disk, as the
 * oracles' reader finds it. The node should then have recovered, by itself or from its peers. */
bool damage_disputed(struct octo_world *world, octo_node_id id, enum octo_err reason);

/* leaders_follow follows a step of a kernel, and judges whether it may hand over. If `yields`, it
 * has stepped down because of its disk. leaders_steady returns false, and records a violation, if a
 * run without faults has had too many leaders. leaders_judged says whether it judges such runs. */
void leaders_follow(struct octo_world *world, octo_node_id id, const struct octo_event *event,
                    const struct octo_effects *effects, bool yields);
bool leaders_steady(struct octo_world *world);
bool leaders_judged(const struct octo_world *world);
/* replicas_rely calls check_relied_on for the checks of all kernels (checks.c). */
void replicas_rely(struct octo_world *world);

struct octo_images replicas_images(struct octo_world *world);
/* effects_renumber replaces the node IDs in effects by host numbers. */
void effects_renumber(const struct octo_oracles *oracles, struct octo_effects *effects);
/* space_halted judges a halt for lack of capacity. It returns false for any other reason. */
bool space_halted(struct octo_world *world, octo_node_id id, enum octo_err reason);

/* record_event adds a step to the trace hash, and text_event adds it to the trace text. */
void record_event(struct octo_world *world, const struct octo_host_node *host,
                  const struct octo_event *event, const struct octo_effects *effects);
__attribute__((cold)) void text_event(struct octo_world *world, octo_node_id id,
                                      const struct octo_event *event,
                                      const struct octo_effects *effects);

#endif
