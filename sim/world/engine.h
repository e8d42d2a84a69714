/* An engine is the system that a world runs. This interface is private to sim/. sim/engine/
 * implements it for the public interface, sim/engine.h.
 *
 * The world owns virtual time, the event queue, decisions, links, clocks, disks and the fault
 * schedule. It knows a node only as a numbered host that is up, paused or down. The engine owns the
 * processes on those hosts, their clients, and the checks of its own protocol.
 *
 * An engine keeps all of its state in the world's arena, reachable from world->engine_state, so
 * that copying the block copies the world. It takes every random choice from world_decide or
 * world_chance, and it adds what its nodes do to the trace hash. Its table must be a constant.
 */
#ifndef OCTO_SIM_WORLD_ENGINE_H
#define OCTO_SIM_WORLD_ENGINE_H

#include "oracle/verdict/verdict.h"
#include "sim/faults/roles.h"
#include "sim/sim.h"
#include "sim/world/queue.h"

struct fs_site;
struct fs_volume;

struct octo_host_node;
struct octo_quorums;
struct octo_world_plan;
struct text_line;

/* The reason why a cluster does not come to rest. */
struct stall_cause {
    octo_time_ns since;        /* Only what happened after this time counts. */
    char text[OCTO_WHY_BYTES]; /* This is a report (oracle/verdict/verdict.h), or empty. */
    bool suffices;             /* It explains every symptom, so the signature has none. */
};

/* The kinds of event that can dominate an endless run. */
enum stall_load {
    STALL_OTHER,
    STALL_TIMERS,
    STALL_MESSAGES,
    STALL_DISK,
    STALL_CLIENTS,
    STALL_LOADS
};

struct case_counts;

/* In all of these tables, a member may be NULL only if a comment calls it optional. */

/* The engine keeps the verdict, and checks its nodes at the world's request. A function that
 * returns bool returns false after it has recorded a violation. */
struct octo_engine_checks {
    const struct octo_verdict *(*verdict)(const struct octo_world *world);
    /* violated and undecided record what the world has found. The first violation counts. Its
     * `why` is a report (oracle/verdict/verdict.h). */
    void (*violated)(struct octo_world *world, enum octo_property property, const char *why);
    void (*undecided)(struct octo_world *world, const char *why);
    /* check_end judges the history and the disks, at the end of a run and of a fault-free interval.
     * If the cluster `rests`, it also judges the state of the nodes. */
    bool (*check_end)(struct octo_world *world, bool rests);

    /* The remaining members are optional. */

    /* check_coverage judges whether a run that has ended did enough to prove something. */
    bool (*check_coverage)(struct octo_world *world);
    /* probes returns how often each coverage probe was reached. */
    void (*probes)(const struct octo_world *world, uint64_t counts[OCTO_MARK_COUNT]);
    /* result fills in the members of *result that only this engine knows, such as own_probes. */
    void (*result)(const struct octo_world *world, struct octo_sim_result *result);
    /* cases adds the properties, and their cases, that property_judged has not been told of. */
    void (*cases)(const struct octo_world *world, struct case_counts *counts);
    /* describe writes the state of the nodes, for the end of a liveness message. */
    void (*describe)(const struct octo_world *world, char *text, size_t size);
    /* explain fills in the cause of that message. */
    void (*explain)(struct octo_world *world, struct stall_cause *cause);

    /* healing_began reports that faults have stopped, and that the cluster has to come to rest. The
     * time limit for that restarts whenever `progress` returns a higher value than before, so that
     * value must be bounded. grace_ns extends the limit. */
    void (*healing_began)(struct octo_world *world);
    uint64_t (*progress)(struct octo_world *world);
    octo_time_ns (*grace_ns)(const struct octo_world *world);

    /* After a successful healing phase, strict is called at each periodic check until it returns
     * true. The cluster must then be at rest. */
    bool (*strict)(struct octo_world *world);

    /* Without the next four, availability is not checked and runs have no permanent-fault phase.
     * survey fills a zeroed *quorums, and reports the faults that only the engine sees to
     * sim/faults/availability.h. answer_bound returns how long a client may wait while a sound
     * majority exists, and check_waited judges such a wait. permanent_phase_began reports that the
     * nodes in the set `broken` are about to fail permanently. */
    void (*survey)(struct octo_world *world, struct octo_quorums *quorums);
    octo_time_ns (*answer_bound)(const struct octo_world *world);
    bool (*check_waited)(struct octo_world *world, octo_time_ns waited);
    void (*permanent_phase_began)(struct octo_world *world, uint32_t broken);
};

/* This describes what the engine keeps on its disks. Every member is optional. */
struct octo_engine_storage {
    /* durable reports that a range of a file has become durable. The context is the host. */
    void (*durable)(void *host, struct octo_file file, uint64_t offset, uint64_t length);
    /* released reports that a process has released its disk, and that the outcome for its unsynced
     * data is settled. lost reports that a disk is about to be wiped or swapped. */
    void (*released)(struct octo_world *world, octo_node_id id, bool power_loss);
    void (*lost)(struct octo_world *world, octo_node_id id);
    /* admit_corruption asks whether the engine claims to survive a lost or misdirected write, or a
     * misdirected read, of this file now. If it returns true, the fault happens. */
    bool (*admit_corruption)(struct octo_world *world, octo_node_id id, struct octo_file file,
                             bool read);
    /* rot corrupts a sector of the engine's choice, and rot_inject does so for a line of a plan. An
     * engine without them must not survive DISK_ROT, DISK_ROT_DOUBLE or DISK_UNREADABLE. */
    void (*rot)(struct octo_world *world, enum octo_fault fault, uint64_t bits);
    void (*rot_inject)(struct octo_world *world, const struct octo_plan_line *line);
    /* erase_log destroys the log of a node that is down and has just been allowed to lose data. */
    void (*erase_log)(struct octo_world *world, octo_node_id id);
    /* sector_used returns how many bytes of a sector matter in this file. A torn write is torn
     * within those bytes. */
    uint32_t (*sector_used)(struct octo_file file);
    /* has_data says whether a ready node has stored anything that could be corrupted. */
    bool (*has_data)(const struct octo_world *world, octo_node_id id);
};

/* An engine that has this decides and injects the faults of windows, steps and timed lines itself.
 * The world still queues the first window, the steps and the lines. */
struct world_injector {
    /* item handles OCTO_ITEM_SCHEDULE, OCTO_ITEM_STEP and OCTO_ITEM_START. */
    void (*item)(struct octo_world *world, const struct octo_item *item);
    /* line injects a timed line, or returns a static text that says why it cannot. */
    const char *(*line)(struct octo_world *world, const struct octo_plan_line *line);
    /* heal ends the faults, except that nodes outside of the set stay down. */
    void (*heal)(struct octo_world *world, uint32_t nodes);
    /* moved follows a change of the plan's clock, perhaps during a system call. */
    void (*moved)(struct octo_world *world);
    /* forces says whether a kind with a rate is to hit a node's message or file operation now.
     * counted follows every fault. Both may be called during a system call, and with a client. */
    bool (*forces)(const struct octo_world *world, enum octo_fault kind, uint32_t actor);
    void (*counted)(struct octo_world *world, enum octo_fault kind, uint32_t actor);
    /* In a reference run, these precede a file operation, and force the fault of a step run.
     * step_faults returns a bit of enum io_fault, or 0. */
    uint32_t (*step_faults)(struct fs_volume *volume, const struct fs_site *site);
    bool (*step_cuts_power)(struct fs_volume *volume, const struct fs_site *site);
};

/* These supply the engine's text for the trace. Every member is optional. */
struct octo_engine_text {
    /* label adds the seven columns that show the state of a node, or returns false. */
    bool (*label)(const struct octo_world *world, octo_node_id id, struct text_line *line);
    /* interrupted writes what a node had done in the step in which an assertion failed. */
    void (*interrupted)(struct octo_world *world, octo_node_id id);
    /* dump writes the state of a node with text_dump. */
    void (*dump)(const struct octo_world *world, octo_node_id id, const struct octo_watch *watch);
};

/* An engine with processes of the host has these, so that a fork of the simulator can go on with a
 * copy of its world (sim/run/checkpoints.h). They are called between two items. A result is
 * NULL, or a static text that says why no copy is possible. */
struct world_copier {
    /* freeze prepares for copies. *bytes is the memory that the engine's processes and files may
     * keep, and gets what they do keep, or 0 if that is not known. If it succeeds, the world must
     * not be stepped in this process again. */
    const char *(*freeze)(struct octo_world *world, uint64_t *bytes);
    /* split copies the processes, for a descendant of the process `owner`. The simulator then
     * forks, and the new process takes them over with `adopt`, preferably on this core. After an
     * error in either, no copy is left. A copy that later cannot go on calls `abandon`. */
    const char *(*split)(struct octo_world *world, int owner);
    const char *(*adopt)(struct octo_world *world, int core, void (*abandon)(const char *why));
    /* plan_changed is called when a copy has got another plan with the same past. */
    void (*plan_changed)(struct octo_world *world, const struct octo_world_plan *former);
};

struct world_engine {
    /* ---- Creation. A result of false means that the arena is full. ---- */

    /* bytes returns the memory that the engine needs in addition to the world's own. */
    size_t (*bytes)(const struct octo_sim_options *options);
    /* configure sets world->engine_state and fills world->swarm. */
    bool (*configure)(struct octo_world *world);
    /* create runs when the hosts and their disks exist. It creates the checks and the clients, and
     * queues the engine's first items. The world starts every node at time 0. */
    bool (*create)(struct octo_world *world);
    /* survives says whether the world may inject a kind of fault. It is optional; the default is
     * every kind. A kind that is on has to occur, or the run is vacuous. */
    bool (*survives)(const struct octo_world *world, enum octo_fault fault);
    /* may_crash is optional. It says whether the engine claims to survive a crash of a node now. */
    bool (*may_crash)(const struct octo_world *world, octo_node_id id);
    /* destroy is optional. It frees what the engine keeps outside the world, and may be called
     * twice. */
    void (*destroy)(struct octo_world *world);

    /* ---- Processes ---- */

    /* start runs a process on a host that has just come up with a new incarnation. */
    void (*start)(struct octo_world *world, octo_node_id id);
    /* stop discards the process of a host that has just gone down. The cause is a kill, a power
     * loss, or an orderly exit that the engine reported with host_end. It can be called from within
     * host_crash_at_io. */
    void (*stop)(struct octo_world *world, octo_node_id id, bool power_loss);
    /* timer is called at the time that was last given to host_timer_set. */
    void (*timer)(struct octo_host_node *host);
    /* disk_done completes a host_disk_submit. The data of a read is valid during the call. */
    void (*disk_done)(struct octo_host_node *host, struct octo_event *completion);

    /* ---- Network and queue ---- */

    /* receive delivers a datagram of network_carry. It is optional if the engine sends none. */
    void (*receive)(struct octo_host_node *host, octo_node_id from, uint8_t channel,
                    const uint8_t *bytes, uint32_t size);
    /* link_changed is optional. It reports that a directed link was cut or restored; endpoint 0
     * represents the clients. It may queue items, but must not run a node. */
    void (*link_changed)(struct octo_world *world, octo_node_id from, octo_node_id to, bool cut);
    /* item handles a queue item of a kind that the world does not define. The world holds back the
     * timers, disk completions and datagrams of a paused node. For its own items the engine does
     * that with host_defers. */
    void (*item)(struct octo_world *world, const struct octo_item *item);
    /* timer_kind is optional. The items of timer.h have this kind, and `item` passes them on. */
    uint32_t timer_kind;
    /* item_identity is optional. It returns a stable name for an item of the engine, which orders
     * the items of one instant. The default is queue_identity. */
    uint64_t (*item_identity)(const struct octo_world *world, const struct octo_item *item);
    /* item_load is optional. It classifies an item of the engine, and may set the node *id. */
    enum stall_load (*item_load)(const struct octo_item *item, octo_node_id *id);

    /* ---- Clients. The engine counts their operations in world->clients. ---- */

    /* clients_continue wakes idle clients after clients_allowed has risen. */
    void (*clients_continue)(struct octo_world *world);
    /* clients_waiting returns when the oldest unanswered operation began, or OCTO_NEVER. */
    octo_time_ns (*clients_waiting)(const struct octo_world *world);

    /* ---- The state of the cluster ---- */

    /* leader is optional. It returns the node that leads now, or 0. Faults aim at that node. */
    octo_node_id (*leader)(const struct octo_world *world);
    /* epoch is optional. It returns a number that rises with each new leader, as this node knows
     * it. Some crashed nodes stay down until a leader of a later epoch exists. */
    uint64_t (*epoch)(const struct octo_world *world, octo_node_id id);
    /* at_rest is asked when faults have stopped and all operations have ended. It returns true if
     * nothing is left to do. Otherwise it writes the reason to `why`. */
    bool (*at_rest)(const struct octo_world *world, char *why, size_t size);

    /* ---- Scenarios. These members are optional. ---- */

    /* unmet names something that the scenario asks of the engine and that did not happen in this
     * run, or returns NULL. */
    const char *(*unmet)(const struct octo_world *world);

    const struct world_injector *injector; /* optional */
    const struct octo_engine_checks *checks;
    const struct octo_engine_storage *storage;
    const struct octo_engine_text *text;
    const struct world_copier *copier; /* optional */
};

/* engine_of returns the engine that options->host selects, or NULL if there is none. */
const struct world_engine *engine_of(const struct octo_sim_options *options);

/* engine_tuning_ok checks the settings of a scenario that only the engines understand. */
bool engine_tuning_ok(const struct octo_sim_tuning *tuning);

#endif
