/* The one way for a fault of programs. Private to sim/programs/.
 *
 *     programs --> events --> policies (seeds) --+
 *                     |                          +--> injector --> nodes, links, disks, clients
 *                     +-----> triggers, steps ---+       |
 *                     +-----> lines of a plan ---+       +--> the plan, the counts, the exemptions
 *
 * Who proposes. The policies (policies.h), the steps of the scenario (steps.c) and the timed lines
 * of a plan (lines.c) each describe a `struct fault`. None of them touches a node. Faults with a
 * rate for each message or file operation are decided where that happens; of those, a power loss
 * also comes here. A tie can force one of them at its next opportunity.
 *
 * Who wins. Nobody: a link is cut, and a node is down or paused, for as long as any fault says so.
 * Only the steps `start` and `heal`, and the healing phase, end a fault early.
 *
 * What becomes of a fault. It is applied, or it has an obstacle, which is a reason in words:
 *
 *     origin    deferred                        missed
 *     policy    a required kind is tried again  a line of the trace; a warning if it never comes
 *     step      until its end, or for 10 s      a warning, or a vacuous run if it had no target
 *     plan      never                           the plan is stale
 *
 * What is ruled out. A kind that the scenario turns off is an obstacle for whatever chance
 * proposes. A step and a timed line of a plan state their fault, and so override that.
 *
 * What is recorded. A fault of a policy or a plan becomes one timed line. A step or another
 * decision has a line of its own. */
#ifndef OCTO_SIM_PROGRAMS_FAULTS_INJECTOR_H
#define OCTO_SIM_PROGRAMS_FAULTS_INJECTOR_H

#include "sim/scenario/programs.h"
#include "sim/world/socket.h"
#include "sim/world/world.h"

#define FAULT_RESTART_NS (100 * OCTO_MS) /* the downtime of a restart */

/* These are the details of the DRAWING decisions of this folder. Plans rely on the numbers. */
enum {
    ITEM_SELECTED = 235,
    ITEM_SELECTION,
    ITEM_DISK,
    ITEM_ERRORS,
    ITEM_LONG_OUTAGE,
    ITEM_CONDITIONS,
    ITEM_FAULT = 245,
    ITEM_ACTION,
    ITEM_STEP_TARGET,
    ITEM_STEP_DAMAGE = 250,
};

enum fault_origin { FROM_POLICY, FROM_PLAN, FROM_STEP, FROM_DECISION };

struct fault {
    enum fault_origin origin;
    enum octo_sim_action action;
    enum octo_fault kind; /* It counts as this, unless that is OCTO_FAULT_COUNT. */
    octo_node_id node;    /* A partition may have none. */
    uint32_t client;      /* From 1. If it is not 0, the fault hits that client and no node. */
    octo_time_ns length_ns;
    octo_time_ns relieved_ns; /* An outage of a peer, of this length, is tied to its end; or 0. */
    bool held;                /* A step ends it, so its length is only reported, and may be 0. */
    bool majority;            /* It is a part of a `majority-crash`. */
    uint16_t links[OCTO_SIM_NODES_MAX + 1]; /* links[a]: the set that cannot receive from a */
    uint32_t number;                        /* of the action for RUN, and otherwise of the step */
    const struct octo_plan_line *sector;    /* for DAMAGE that is no step */
    uint64_t bits;                          /* With these, a policy leaves the sector open. */
    int64_t step_ns;                        /* for CLOCK */
    struct network_fault {
        enum programs_fault kind;
        uint8_t peer;             /* as `to=` of a line; 0: any computer */
        uint32_t connections;     /* 0: all of the link */
        uint32_t size;            /* as for sockets_cut_next, with `bits` */
        octo_time_ns lag_ns;      /* If this is not 0, a slow link has this much more latency. */
    } network;                    /* for NETWORK */
    const char *loses;            /* as `loses=` of a line, or NULL */
    char aim[TRIGGER_TEXT_BYTES]; /* the event that it follows, or "" */
};

/* A directed link is cut until a time, and also in every second period of a flapping. */
struct link_faults {
    octo_time_ns until, flaps_from, flaps_until, period_ns;
};

/* ---- injector.c ------------------------------------------------------------------------------ */

/* fault_kind_of returns the row of a fault. The steps `start` and `heal` have none.
 * fault_class_of returns its class, of which the action for `check-episodes` has none. */
enum fault_kind fault_kind_of(const struct fault *fault);
enum fault_class fault_class_of(const struct octo_world *world, const struct fault *fault);
/* fault_obstacle returns why a fault cannot be applied now, as a static text, or NULL.
 * fault_inject applies and records it, or returns that text. It may start and end processes, so it
 * must not be called during a system call. */
const char *fault_obstacle(const struct octo_world *world, const struct fault *fault);
const char *fault_inject(struct octo_world *world, const struct fault *fault);
/* fault_is_used_up says whether one more of a kind could exceed its limit under `require`. */
bool fault_is_used_up(const struct octo_world *world, enum octo_fault kind);
/* fault_is_ruled_out says whether the scenario turns a kind off, by its name or by `power-losses`.
 */
bool fault_is_ruled_out(const struct octo_world *world, enum octo_fault kind);
/* links_update follows the end of a partition or of a period. injector_heal ends all faults, except
 * that nodes outside of the set stay down, and that pauses last for their whole time. */
void links_update(struct octo_world *world);
void injector_heal(struct octo_world *world, uint32_t nodes);

/* ---- network.c: lost, cut and reset connections, slow links and new addresses ---- */

const char *network_obstacle(const struct octo_world *world, const struct fault *fault);
void network_apply(struct octo_world *world, const struct fault *fault);

/* network_severed is the observer's `severed`. network_move precedes the start of a node that
 * moves. */
void network_severed(struct octo_world *world, uint32_t computer, uint32_t peer, uint32_t size);
void network_move(struct octo_world *world, octo_node_id id);

/* ---- resets.c -------------------------------------------------------------------------------- */

/* reset_precedes is the observer's `resets`. */
bool reset_precedes(struct octo_world *world, struct socket *socket, enum connection_call call);

/* ---- clocks.c -------------------------------------------------------------------------------- */

const char *clock_obstacle(const struct octo_world *world, const struct fault *fault);
void clock_apply(struct octo_world *world, const struct fault *fault);

/* ---- lines.c --------------------------------------------------------------------------------- */

/* line_inject is fault_inject for a timed line. line_record adds a fault to the recording, if there
 * is one, and line_aim_record adds an event to its last line. */
const char *line_inject(struct octo_world *world, const struct octo_plan_line *line);
void line_record(const struct octo_world *world, const struct fault *fault);
void line_aim_record(const char *aim);
/* line_terminate injects a released plan's line `engine what=restart` for this tick. */
void line_terminate(struct octo_world *world, uint64_t tick);

/* ---- steps.c --------------------------------------------------------------------------------- */

enum step_state { STEP_AWAITED, STEP_DUE, STEP_DONE };

struct step_run {
    enum step_state state;
    uint32_t matches;             /* of its trigger */
    octo_node_id it;              /* The trigger fired at this node, */
    char aim[TRIGGER_TEXT_BYTES]; /* and this event. */
    octo_time_ns due;
    const char *obstacle; /* why it has not taken place, or NULL */
};

/* steps_listen counts an event for the triggers, and step_item handles OCTO_ITEM_STEP. steps_judge
 * reports the steps that have not taken place, at the end of a run. */
void steps_listen(struct octo_world *world, const struct node_event *event, uint32_t rank);
void step_item(struct octo_world *world, const struct octo_item *item);
void steps_judge(struct octo_world *world);
/* step_time returns when a step without a trigger begins, once the cluster serves. step_helps says
 * whether a step is no fault, so that the programs may need it to work. */
octo_time_ns step_time(const struct octo_world *world, uint32_t number);
bool step_helps(const struct octo_sim_step *step);
/* steps_observe names the triggers that have not come. */
void steps_observe(const struct octo_world *world, struct observations *out);
/* steps_ahead returns the most faults of a kind that the remaining steps may count. */
uint64_t steps_ahead(const struct octo_world *world, enum octo_fault kind);

/* ---- events.c -------------------------------------------------------------------------------- */

/* events_heard says whether a kind has a listener, to which event_tell would pass it. */
bool events_heard(const struct octo_world *world, enum event_kind kind, bool before);

/* ---- search.c: the policies in a run --------------------------------------------------------- */

extern const struct world_injector programs_injector;

/* search_tick is called every 100 ms, search_listen for an event, and search_sent when data of a
 * node reaches another computer. search_answered follows each operation of the load. */
struct episode_answer;
void search_sent(struct octo_world *world, octo_node_id id, uint32_t receiver);
void search_answered(struct octo_world *world, const struct episode_answer *answer);
void search_tick(struct octo_world *world, uint64_t tick);
void search_listen(struct octo_world *world, const struct node_event *event);
/* search_follow is called after a fault, and search_action_ended after an action on a node. */
void search_follow(struct octo_world *world, const struct fault *fault);
void search_action_ended(struct octo_world *world, octo_node_id id);
/* search_reset is called after a reset that has come just before a call of `link.from`. */
void search_reset(struct octo_world *world, struct socket_link link);
/* These are `guide` and `error_guide` of struct fs_volume. search_io_fault follows a fault at the
 * site that the latter has seen last. */
struct fs_volume;
struct fs_site;
uint32_t search_error_guide(struct fs_volume *volume, struct fs_site *site);
void search_io_fault(struct octo_world *world, octo_node_id id, bool kills);
uint32_t search_guide(struct fs_volume *volume, uint32_t detail, const char *path, uint32_t ppm);
/* search_observe names the parts of the search that are off, and why. */
void search_observe(const struct octo_world *world, struct observations *out);

/* ---- strategies.c: what a seed does. Plans rely on these draws. ------------------------------ */

/* strategy_draw follows the drawing of the kinds of fault. It returns how much longer than `time`
 * the faults of this seed last. strategy_rates follows the drawing of the windows' rates. */
octo_time_ns strategy_draw(struct octo_world *world);
void strategy_rates(struct octo_world *world);
/* strategy_place returns the row of the seed's strategy, below PROGRAMS_GROUP_SEEDS. */
uint32_t strategy_place(const struct octo_world *world);

/* ---- conditions.c: what a seed of a cluster runs under. Plans rely on these draws. ----------- */

/* conditions_draw is a part of strategy_draw, and conditions_rates of strategy_rates.
 * conditions_tick is a part of search_tick. */
void conditions_draw(struct octo_world *world);
void conditions_rates(struct octo_world *world);
void conditions_tick(struct octo_world *world, uint64_t tick);
/* swarm_kind_set turns a kind of fault on or off, if the scenario leaves it to the seed. */
void swarm_kind_set(struct octo_world *world, enum octo_fault kind, bool on);

/* ---- sparing.c: seeds that stop no node ------------------------------------------------------ */

/* stops_may_be_spared says whether the scenario lets a seed do without all that stops a node or
 * changes the members. stops_spare turns that off. */
bool stops_may_be_spared(const struct octo_world *world);
void stops_spare(struct octo_world *world);

#endif
