/* The state of episodes, whose idea is at the top of episodes.c. Private to sim/programs/.
 *
 *     SETTLES --> (RESTS --> CHECKS) --> OPENS --> LISTENS <--> INJECTS --> SETTLES */
#ifndef OCTO_SIM_PROGRAMS_FAULTS_EPISODES_H
#define OCTO_SIM_PROGRAMS_FAULTS_EPISODES_H

#include "sim/programs/faults/injector.h"

#define EPISODE_WANTED_MAX (OCTO_SIM_NODES_MAX + 4u)

struct intent;
struct policies;
struct proposals;
struct run_view;

enum episode_stage {
    EPISODE_SETTLES = 0, /* It waits until a write succeeds after all faults. */
    EPISODE_RESTS,       /* The load has stopped for `check-episodes`. */
    EPISODE_CHECKS,
    EPISODE_OPENS,   /* The clients connect. Then comes an action, and the first writes. */
    EPISODE_LISTENS, /* The next fault waits for its trigger, until the time of SLOT_EPISODE. */
    EPISODE_INJECTS, /* The trigger has come. */
    EPISODE_IDLES,   /* The load has stopped until the next fault. */
};

enum episode_trigger {
    TRIGGER_NONE = 0,
    TRIGGER_MESSAGE, /* between two nodes */
    TRIGGER_MOMENT,  /* see moments.c */
    TRIGGER_SYNC,
    TRIGGER_WRITE, /* A client's write is acknowledged. */
    TRIGGER_ELECTION,
};

enum episode_key { KEY_FRESH = 0, KEY_WRITTEN, KEY_EARLIER, KEY_ANY };

struct episode_op {
    octo_node_id node;
    bool writes;
    bool urgent; /* It has no time for the start of a process. */
    enum episode_key key;
};

struct episode {
    /* These are drawn for the run (conditions.c). */
    uint32_t clients; /* At most so many take part, or 0 if no operation is aimed, */
    uint32_t loaders; /* of which the first go on with the ordinary load. */
    bool is_quiet;    /* The windows have no lost, cut or held connections. */
    bool lag_is_decided;
    octo_time_ns step_most_ns; /* of a clock; 0: episodes step none */

    octo_time_ns failover_ns; /* a guess, until `is_measured` */
    bool is_measured;
    uint32_t count; /* of the episodes so far */
    uint64_t bits;  /* Each draw changes these. */

    enum episode_stage stage;
    octo_time_ns since; /* of the stage */
    uint32_t opening;   /* a row of OPENINGS */
    bool has_acted;     /* It has begun with an action, which may have moved the leader. */
    octo_node_id target, peer;
    octo_node_id harmed;          /* The latest crash hit this node. */
    octo_node_id leader, deposed; /* by the latest election */
    octo_node_id stepped;         /* The next tick steps the clock of this node, unless it is 0, */
    int64_t step_ns;              /* by so much. */

    /* The next fault of the chain. */
    uint32_t fault, fault_count; /* its row of FAULTS, and the number of those before it */
    uint32_t triggers_left;
    uint32_t trigger_nodes;
    bool trigger_precedes; /* A sync counts as it begins. */
    bool awaits_peer;      /* No trigger counts until the target has heard from a peer. */
    octo_time_ns listens_ns;
    octo_node_id triggered_node; /* The latest trigger came from this node, */
    octo_time_ns triggered_ns;   /* at this time. */

    /* The latest fault that has taken the target away. */
    struct fault outage;
    octo_time_ns injected_ns, returns_ns;
    bool return_is_due;   /* The clients have yet to meet its end. */
    bool is_sparse;       /* The ordinary load stops meanwhile, so that logs are not compacted. */
    bool awaits_failover; /* It has taken a leader away, and nobody has taken over. */

    /* episode_operator.c */
    octo_time_ns lags_until; /* The target stays away for a compaction, at most so long; or 0. */
    uint32_t missed_writes;  /* since that outage began */
    uint32_t leader_actions; /* This set has run on the leader since then. */
    bool has_compacted;      /* A peer has renamed or deleted a file after enough writes. */

    /* overlaps.c */
    octo_time_ns away_until[OCTO_SIM_NODES_MAX + 1];
    octo_node_id leaver;    /* This node is the next to be away, unless it is 0, */
    octo_time_ns leaves_ns; /* from this time. */

    /* episode_load.c */
    octo_time_ns written_ns; /* The latest acknowledged write began then, */
    int64_t written_key;     /* and had this key. */
    octo_time_ns changed_ns; /* Only writes that begin later count for the next two. */
    uint32_t writes_left, reads_left;
    uint32_t backlog; /* So many more writes are made as fast as they succeed. */
    uint32_t ticks;
    uint32_t wanted_count;
    struct episode_op wanted[EPISODE_WANTED_MAX]; /* Whoever begins them clears the count. */
};

/* A write has been acknowledged. In a workload without writes, any success counts. */
struct episode_answer {
    octo_node_id node;
    int64_t key;
    octo_time_ns began_ns;
};

/* ---- episodes.c ------------------------------------------------------------------------------ */

/* episode_wake is called for SLOT_EPISODE. */
void episode_wake(struct policies *policies, const struct run_view *view,
                  const struct intent *intent, struct proposals *out);
/* episode_awaits says whether a kind of event may be the next trigger. The event of a
 * TRIGGER_MESSAGE has only its receiver, and the sender as `peer`. */
bool episode_awaits(const struct policies *policies, enum event_kind kind);
void episode_notice(struct policies *policies, const struct octo_world *world,
                    enum episode_trigger trigger, const struct node_event *event);
/* episode_torn follows a power loss that has damaged a write. It returns false unless the episode
 * will crash that node again, once it has written a little more. */
bool episode_torn(struct policies *policies, const struct octo_world *world,
                  const struct fault *fault);
/* episode_bits returns random bits, and episode_draw a number below `bound`. */
uint64_t episode_bits(struct episode *episode);
uint64_t episode_draw(struct episode *episode, uint64_t bound);

/* episode_peer_pick returns a node that serves, other than the target, and if possible `favourite`.
 */
octo_node_id episode_peer_pick(struct episode *episode, const struct run_view *view,
                               octo_node_id favourite);

/* ---- episode_operator.c ---------------------------------------------------------------------- */

/* episode_act proposes an action on one of `nodes`, unless none is possible. episode_act_beside
 * may add one to the faults in *out, which may be none. */
void episode_act(struct episode *episode, const struct run_view *view, uint32_t nodes,
                 struct proposals *out);
void episode_act_beside(struct episode *episode, const struct run_view *view,
                        struct proposals *out);
/* episode_lag_begin follows the outage of a follower, and may let it last until a peer has
 * compacted its log. episode_lag_listen follows an event. episode_lag_lasts is called periodically,
 * returns whether the target should still stay away, and may propose an action. */
void episode_lag_begin(struct episode *episode, const struct octo_world *world);
void episode_lag_listen(struct episode *episode, const struct node_event *event);
bool episode_lag_lasts(struct policies *policies, const struct run_view *view,
                       struct proposals *out);

/* ---- episode_rest.c -------------------------------------------------------------------------- */

/* episodes_tick is called every 100 ms while faults may occur. episode_guess returns the first
 * `failover_ns`. */
void episodes_tick(struct policies *policies, const struct octo_world *world);
octo_time_ns episode_guess(const struct policies *policies, const struct octo_world *world);
void episode_stage_begin(struct policies *policies, const struct octo_world *world,
                         enum episode_stage stage, octo_time_ns wakes_ns);
/* episode_rest_pass returns whether the next episode may begin, and may propose `check`. */
bool episode_rest_pass(struct policies *policies, const struct run_view *view,
                       struct proposals *out);

/* ---- episode_load.c -------------------------------------------------------------------------- */

/* These ask an idle client for an operation, or for an urgent write of a fresh key. */
void episode_want(struct episode *episode, struct episode_op op);
void episode_write(struct episode *episode, octo_node_id id);
/* episode_load_wake is called for SLOT_LOAD, and may prolong the outage. The other three follow an
 * applied fault, an event and an answer. */
void episode_load_wake(struct policies *policies, const struct run_view *view,
                       struct proposals *out);
void episode_load_follow(struct policies *policies, const struct run_view *view,
                         const struct fault *fault);
void episode_listen(struct policies *policies, const struct octo_world *world,
                    const struct node_event *event);
void episode_answered(struct policies *policies, const struct octo_world *world,
                      const struct episode_answer *answer);
/* episode_keeps_free says whether a client gets no operation of the ordinary load now. */
bool episode_keeps_free(const struct episode *episode, const struct octo_world *world,
                        uint32_t client);

#endif
