/* The modules that inject faults. A set of nodes has bit n set for node n, and bit 0 for the
 * clients. Private to sim/. */
#ifndef OCTO_SIM_FAULTS_FAULTS_H
#define OCTO_SIM_FAULTS_FAULTS_H

#include "sim/faults/roles.h"
#include "sim/sim.h"
#include "sim/world/queue.h"

/* ---- The schedule (schedule.c) --------------------------------------------------------------- */

/* Counts of the opportunities for faults that have a rate. */
struct octo_chances {
    uint64_t messages, datagrams, reads, writes, syncs, sectors;
};

/* This is the aimed fault that is about to occur (aimed.c). There is none if `target` is 0. */
struct octo_aimed {
    octo_node_id source, target;
    uint8_t how;
    octo_time_ns length_ns;
};

struct octo_schedule {
    struct octo_chances chances;      /* totals over the completed intervals with faults */
    struct octo_chances chances_from; /* the run's totals when `spared` last changed */
    bool spared;                      /* No fault could occur at the last check. */
    struct octo_aimed aimed;
    uint32_t window;                                 /* number of the current window, from 1 */
    uint64_t crash, partition, pause, damage;        /* random bits of the window's decisions */
    uint8_t crash_kind, partition_kind, damage_kind; /* the faults that those decisions chose */
    uint8_t injecting; /* enum octo_decision of the fault being injected, or NONE */
    bool timed;        /* That fault comes from timed lines of the plan. */
    bool injected;     /* It has had an effect. */

    uint64_t format[OCTO_SIM_NODES_MAX + 1]; /* downtime after a crash during formatting */
    uint32_t lived[OCTO_SIM_NODES_MAX + 1];  /* number of windows in which the node had data */
    uint32_t turn;                           /* number of crashes for OCTO_SIM_TARGET_TURN */
    octo_node_id leader;                     /* the last leader that was seen */

    bool partition_active;
    bool partition_cut;        /* false while a flapping partition's links are restored */
    uint8_t partition_shape;   /* enum octo_fault */
    uint32_t partition_window; /* The partition began in this window. */
    octo_time_ns partition_until, flap_ns, flap_at;
    uint16_t links[OCTO_SIM_NODES_MAX + 1]; /* links[a]: the set that cannot receive from a */
};

/* schedule_begin queues the first window, and schedule_item handles OCTO_ITEM_SCHEDULE. */
void schedule_begin(struct octo_world *world);
void schedule_item(struct octo_world *world, uint32_t window, uint64_t token);
/* After a shared start, schedule_windows_begin queues the next window instead. The other two
 * surround a change of the plan or of the windows: they take the plan's next timed line out of the
 * queue, and put it in. */
void schedule_windows_begin(struct octo_world *world);
void schedule_timed_drop(struct octo_world *world);
void schedule_timed_queue(struct octo_world *world);
/* schedule_whom returns the node that a target other than DRAWN selects now, or 0. */
octo_node_id schedule_whom(const struct octo_world *world, enum target_family family,
                           enum octo_sim_target target, uint64_t bits);
/* schedule_disk_spared returns true if the scenario aims disk faults at other nodes now. */
bool schedule_disk_spared(const struct octo_world *world, octo_node_id id);
/* schedule_heal restores all links, and resumes or starts the nodes of the set. schedule_end stops
 * all faults and begins the healing phase. */
void schedule_heal(struct octo_world *world, uint32_t nodes);
void schedule_end(struct octo_world *world);
/* schedule_missing returns a scheduled kind that is on and has not occurred, or else COUNT. */
enum octo_fault schedule_missing(const struct octo_world *world);

/* aimed_decide decides whether a fault follows the moment that the key's actor has just reached. */
bool aimed_decide(struct octo_world *world, const struct octo_key *key);
/* aimed_restart is like it, but the fault is a short crash of the key's actor, at once. */
bool aimed_restart(struct octo_world *world, const struct octo_key *key);

/* ---- Crashes (crashes.c) and partitions (partitions.c) --------------------------------------- */

/* schedule_cycles_over returns true if every node has crashed as often as the options ask. */
bool schedule_cycles_over(const struct octo_world *world);
/* schedule_crash crashes a node and restarts it after `down`. crash_drawn does so as a fault of the
 * schedule, with the downtime that crash_down derives from the bits. */
void schedule_crash(struct octo_world *world, octo_node_id id, bool power_loss, octo_time_ns down);
void crash_drawn(struct octo_world *world, octo_node_id id, bool power_loss, uint64_t bits);
octo_time_ns crash_down(const struct octo_world *world, uint64_t bits);
/* crash_soon decides whether the key's actor loses power within the given time. An engine calls it
 * at a critical moment. The crash and the restart are one decision. */
void crash_soon(struct octo_world *world, const struct octo_key *key, uint32_t ppm,
                octo_time_ns within);
/* crash_outlasts returns true if the START item comes too early, and queues it again. */
bool crash_outlasts(struct octo_world *world, const struct octo_item *item);

/* shape_links selects the links that a partition cuts, at least one. `leader` may be 0. In the
 * shapes that isolate a node, that node is `alone` unless this is 0. */
void shape_links(const struct octo_world *world, enum octo_fault shape, uint64_t bits,
                 octo_node_id leader, octo_node_id alone, uint16_t links[OCTO_SIM_NODES_MAX + 1]);
/* shape_links_by_role does so for a random partition, which heeds the roles and the scenario's
 * target. It returns false if no link can be cut. */
bool shape_links_by_role(const struct octo_world *world, enum octo_fault shape, uint64_t bits,
                         octo_node_id leader, octo_node_id alone,
                         uint16_t links[OCTO_SIM_NODES_MAX + 1]);

/* ---- The fault budget (budget.c) and disk damage (disk_damage.c) ----------------------------- */

struct octo_fault_budget {
    uint64_t capacity[OCTO_SIM_NODES_MAX + 1]; /* A nearly full disk holds this many bytes. */
    uint32_t impaired;                         /* This minority of nodes may lose data. */
    uint32_t out;                              /* The disks of these nodes were wiped or swapped. */
    uint32_t rolled_back; /* These nodes are impaired only because of a rollback. */
    octo_time_ns full_until[OCTO_SIM_NODES_MAX + 1];
    octo_time_ns slow_until[OCTO_SIM_NODES_MAX + 1];
};

void budget_draw(struct octo_world *world);
bool budget_allows_loss(const struct octo_world *world, octo_node_id id);

/* damage_inject_drawn injects a scheduled disk fault. damage_inject injects that of a timed line,
 * if the fault budget allows it. */
void damage_inject_drawn(struct octo_world *world, enum octo_fault kind, uint64_t bits);
void damage_inject(struct octo_world *world, const struct octo_plan_line *line);
/* damage_possible returns false if too few suitable nodes held data long enough for this kind. */
bool damage_possible(const struct octo_world *world, enum octo_fault kind);

/* ---- The permanent-fault phase (permanent.c) ------------------------------------------------- */

#define PERMANENT_DRIFT_MAX_PPM 64000000u /* A runaway clock is at most 65 times too fast. */

struct octo_permanent_phase {
    bool drawn, begun;
    bool ragged; /* Some links of the failed nodes are cut as well. */
    enum octo_fault fault;
    uint64_t bits;           /* random bits that select the nodes and the number of operations */
    uint32_t kept;           /* number of operations reserved for the phase */
    uint32_t ended_before;   /* number of operations that had ended when it began */
    uint32_t core, affected; /* the healthy majority; the failed nodes */
    octo_time_ns began;
    octo_time_ns sound_since; /* The core has been free of faults since then. */
};

void permanent_draw(struct octo_world *world);
void permanent_begin(struct octo_world *world);
/* permanent_message_delay and permanent_disk_delay return the extra delay of a node's messages and
 * disk operations. */
octo_time_ns permanent_message_delay(const struct octo_world *world, octo_node_id id);
octo_time_ns permanent_disk_delay(const struct octo_world *world, octo_node_id id, uint64_t bits);
/* permanent_overdue returns true if an operation takes too long without a violation, so that the
 * phase has to end. */
bool permanent_overdue(const struct octo_world *world);
/* permanent_vacuous returns true if the run was to have the phase, and no operation ended in it. */
bool permanent_vacuous(const struct octo_world *world);

/* ---- The fault-free interval (fault_free.c) -------------------------------------------------- */

struct octo_fault_free {
    bool drawn, on, over;
    uint32_t operations; /* number of operations that begin before the interval */
    octo_time_ns began, ended;
};

/* Call fault_free_draw after permanent_draw. fault_free_begin is called once fault_free_due returns
 * true, and fault_free_end when the cluster has become idle. */
void fault_free_draw(struct octo_world *world);
bool fault_free_due(const struct octo_world *world);
void fault_free_begin(struct octo_world *world);
void fault_free_end(struct octo_world *world);

/* ---- The steps of a scenario (scripted.c) ---------------------------------------------------- */

#define STEP_LOOK_NS (10 * OCTO_MS)     /* A step looks for its target this often, */
#define STEP_WAIT_NS (10 * OCTO_SECOND) /* and for this long if it has no end. */

enum step_token { STEP_BEGINS, STEP_ENDS, STEP_TRIES }; /* of OCTO_ITEM_STEP */

struct octo_steps {
    uint32_t left;       /* number of steps that have not begun or not ended */
    octo_time_ns missed; /* A step that was due at this time found no node. */
    uint16_t whom[OCTO_SIM_STEPS_MAX], from[OCTO_SIM_STEPS_MAX]; /* 0 once the step ends */
    uint16_t affected[OCTO_SIM_ACTION_COUNT]; /* Each action affects these nodes now. */
    uint16_t cuts[OCTO_SIM_NODES_MAX + 1];    /* cuts[a]: the set that cannot receive from a */
};

bool steps_ok(const struct octo_sim_tuning *tuning);
/* steps_end_ns returns when the last step begins or ends. */
octo_time_ns steps_end_ns(const struct octo_sim_tuning *tuning);
/* steps_begin queues the steps, and steps_item handles OCTO_ITEM_STEP. */
void steps_begin(struct octo_world *world);
void steps_item(struct octo_world *world, uint32_t number, uint64_t ends);
/* steps_queue queues such an item. Those of one instant come before all others, in this order. */
void steps_queue(struct octo_world *world, octo_time_ns time, uint32_t number,
                 enum step_token token);
/* steps_resolve finds the two sets of a step, and returns false if a target does not exist now. */
bool steps_resolve(const struct octo_world *world, const struct octo_sim_step *step, uint16_t *whom,
                   uint16_t *from);
/* steps_last says whether an action holds its nodes or links until its step ends. steps_hold makes
 * a step do that for these sets, which are empty at its end. `start` and `heal` release them. */
bool steps_last(uint8_t action);
void steps_hold(struct octo_world *world, uint32_t number, uint16_t whom, uint16_t from);
/* steps_cut cuts the links of the active steps again, after something else has restored them. */
void steps_cut(struct octo_world *world);
/* steps_heal ends the active steps. Stopped nodes outside the set stay stopped. */
void steps_heal(struct octo_world *world, uint32_t nodes);

#endif
