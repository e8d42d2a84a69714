/* This is the state of a world. It is private to sim/; the public interface is sim/sim.h.
 *
 * A world is one block: this struct, followed by the arena that holds everything else. Pointers
 * into the block are allowed, because a world stays at its address during a run. Pointers out of it
 * may refer only to constants of the program, except in `hooks`.
 *
 * The world runs its nodes through sim/world/engine.h, and knows nothing else about them.
 */
#ifndef OCTO_SIM_WORLD_WORLD_H
#define OCTO_SIM_WORLD_WORLD_H

#include "sim/base/panic.h"
#include "sim/faults/availability.h"
#include "sim/faults/faults.h"
#include "sim/faults/left_out.h"
#include "sim/faults/swarm.h"
#include "sim/decisions/decide.h"
#include "sim/world/engine.h"
#include "sim/world/hooks.h"
#include "sim/world/host.h"
#include "sim/world/queue.h"
#include "sim/world/trace.h"

/* The recovery of the cluster since faults stopped (finish.c). */
struct octo_catching_up {
    /* The disk operations that were pending then complete by this time. */
    octo_time_ns disks_until;
    uint64_t disk_errors; /* This many disk operations have failed since. */
    uint64_t reached;     /* This is the highest `progress` of the engine. */
    octo_time_ns at;      /* It was reached at this time. */
};

/* Counts of the last items before a run reaches its limit of items (stall.c). */
#define STALL_TALLY_ITEMS 8192u
struct stall_tally {
    uint64_t last; /* This item was counted last. After a gap, the count starts again. */
    octo_time_ns since;
    uint32_t total, counts[OCTO_SIM_NODES_MAX + 1][STALL_LOADS];
};

/* Seeds of programs may share their start. options.seed is then `seed` until the engine calls
 * world_start_end, and the run's own afterwards. In every other world the two are equal. */
struct world_start {
    uint64_t seed; /* It orders simultaneous items in the whole run. */
    uint64_t own_seed;
    bool shared;          /* That start still lasts. */
    octo_time_ns ends_ns; /* The engine sets this ahead of the time. OCTO_NEVER: not known */
};

/* The links of single clients that are cut, besides those of all clients. Only clients that are
 * programs have any. Index n is the actor OCTO_ACTOR_CLIENT + n, and the values are sets of nodes.
 */
#define NETWORK_CLIENTS_MAX 64u
struct octo_client_cuts {
    uint16_t to[NETWORK_CLIENTS_MAX], from[NETWORK_CLIENTS_MAX];
};

struct octo_world {
    struct octo_arena arena; /* This covers the whole block, including this struct. */
    struct octo_sim_options options;
    struct octo_swarm swarm;
    const struct world_engine *engine;
    void *engine_state;
    const struct octo_machine *machine;
    const struct octo_machine *program_machine; /* The engine may have replaced it in `machine`. */

    octo_time_ns now;
    uint64_t events; /* The engine counts the steps of its nodes here. */
    /* `events` before the current item; a run can stop only between items */
    uint64_t events_before;
    uint64_t hash;
    uint64_t calls, text_calls; /* These count the calls of a user's code; see trap.h. */
    bool over;
    bool quiet;  /* The healing phase began at quiet_since. */
    bool strict; /* The healing phase is over, and the engine's strict phase has begun. */
    octo_time_ns quiet_since;
    octo_time_ns faults_until; /* swarm.faults_to_ns, or 0 while world_healed is true */

    struct octo_host_node hosts[OCTO_SIM_NODES_MAX + 1]; /* Index 0 is unused. */
    uint8_t *scratch;                                    /* Disk reads return their data here. */
    uint32_t scratch_bytes;
    struct octo_queue *queue;
    struct octo_network *network;
    struct sockets *sockets; /* This is NULL unless the engine uses socket.h. */
    struct octo_clients *clients;
    struct harms *harms; /* See sim/faults/exempt.h. */
    struct octo_schedule schedule;
    struct octo_fault_budget budget;
    struct octo_permanent_phase permanent;
    struct octo_fault_free fault_free;
    struct octo_catching_up catching_up;
    struct octo_steps steps;
    struct octo_roles roles;
    struct octo_client_cuts client_cuts;

    struct octo_attempts *attempts;
    struct octo_world_plan *plan; /* This is NULL if the seed alone decides. */
    bool seeded;                  /* There is neither a plan nor a recording. */

    uint64_t faults[OCTO_FAULT_COUNT];
    fault_set left_out; /* These three are for programs; see left_out.h. */
    struct fault_counts had, prevented;
    bool is_reference;   /* It is the reference run of programs, or a plan of that. */
    bool draws_no_fault; /* Only the decisions that are forced inject anything. */
    uint32_t elections;  /* The engine counts these. */
    uint32_t crashes, restarts;
    uint64_t deliveries;
    uint64_t streamed; /* These deliveries were on streams, which cannot repeat or alter them. */
    uint64_t excuses[OCTO_EXCUSE_COUNT];
    uint64_t items, items_max; /* A run that takes more items from the queue counts as endless. */
    uint64_t items_seconds;    /* items_max has been raised for this much virtual time. */

    uint64_t share_ns[OCTO_SHARE_COUNT]; /* These three are used only with options.timing. */
    uint64_t share_since_ns;
    enum octo_sim_share share_current;

    struct guard *guard;       /* This is NULL unless a user's state machine is being checked. */
    struct plan_bytes culprit; /* The state machine failed at this command. */
    uint64_t difference;       /* how its result differs from the model's, or 0 */

    struct octo_availability availability;
    struct stall_tally tally;
    /* The result from before the strict phase. Its counts are the ones that are reported. */
    struct octo_sim_result *before_strict;
    struct world_start start;
    struct world_hooks hooks;
    uint64_t memory_hash; /* octo_world_destroy sets this, if the diagnostics ask for it. */
};

/* world_bytes and world_create are octo_world_bytes and octo_world_create for a given engine.
 * `plan` and `hooks` may be NULL. */
size_t world_bytes(const struct world_engine *engine, const struct octo_sim_options *options);
struct octo_world *world_create(void *block, size_t size, const struct world_engine *engine,
                                const struct octo_sim_options *options,
                                const struct octo_plan *plan, const struct octo_machine *machine,
                                const struct world_hooks *hooks) OCTO_MUST_USE;

/* world_start_end lets the run's own seed decide from now on. It calls `draw`, in which the engine
 * draws the swarm configuration again. */
void world_start_end(struct octo_world *world, void (*draw)(struct octo_world *world));

/* ---- Phases ---------------------------------------------------------------------------------- */

/* world_rests returns true in the fault-free interval and in the healing phase. */
static inline bool world_rests(const struct octo_world *world)
{
    return world->quiet || world->fault_free.on;
}

/* world_healed returns true if the transient faults that were injected have been ended. */
static inline bool world_healed(const struct octo_world *world)
{
    return world_rests(world) || world->permanent.begun;
}

/* world_faults_update must be called whenever the result of world_healed changes. */
static inline void world_faults_update(struct octo_world *world)
{
    world->faults_until = world_healed(world) ? 0 : world->swarm.faults_to_ns;
}

/* world_faults_off returns true if no new fault may be injected now. Earlier ones may still
 * last. */
static inline bool world_faults_off(const struct octo_world *world)
{
    return world->now >= world->faults_until || world->now < world->swarm.faults_from_ns;
}

/* fault_free_ahead returns true if operations are held back until the fault-free interval is
 * over. */
static inline bool fault_free_ahead(const struct octo_world *world)
{
    return world->fault_free.drawn && !world->fault_free.over && !world->quiet &&
           !world->permanent.begun;
}

/* permanent_fault_on returns true if the node has this permanent fault now. */
static inline bool permanent_fault_on(const struct octo_world *world, octo_node_id id,
                                      enum octo_fault fault)
{
    return world->permanent.fault == fault && (world->permanent.affected & 1u << id) != 0 &&
           !world->quiet;
}

/* steps_affect returns true if a scenario step with this action affects the node now. */
static inline bool steps_affect(const struct octo_world *world, octo_node_id id,
                                enum octo_sim_action action)
{
    return (world->steps.affected[action] >> id & 1) != 0;
}

/* ---- Decisions ------------------------------------------------------------------------------- */

/* world_chance_stem is world_chance for a caller that has the stem of the key. */
static inline bool world_chance_stem(struct octo_world *world, const struct octo_key *key,
                                     const struct octo_key_stem *stem, uint32_t ppm, uint64_t *bits)
{
    /* Nearly always the seed decides, and no fault occurs. */
    if (world->plan == NULL) {
        *bits = octo_stem_seeded(stem, key->purpose, key->detail);
        if (!octo_strikes(*bits, ppm))
            return false;
    }
    const struct octo_key copy = *key; /* The caller's key can stay in registers. */
    return world_chance_planned(world, &copy, ppm, false, bits);
}

/* world_chance decides whether something happens that has a rate, or that is `forced` unless the
 * plan omits it. If it does, *bits are its random bits. */
static inline bool world_chance(struct octo_world *world, const struct octo_key *key, uint32_t ppm,
                                bool forced, uint64_t *bits)
{
    const struct octo_key_stem stem = octo_stem_of(world->options.seed, key);
    if (!forced)
        return world_chance_stem(world, key, &stem, ppm, bits);
    const struct octo_key copy = *key;
    return world_chance_planned(world, &copy, ppm, true, bits);
}

/* world_value returns a parameter of the latest decision: the value that the plan's line gives for
 * it, or else `drawn`, which the caller derived from the decision's bits. A recording notes the
 * value. world_value_in also refuses a given value outside least .. most. */
static inline uint64_t world_value(const struct octo_world *world, enum plan_value name,
                                   uint64_t drawn)
{
    return world->seeded ? drawn : plan_value(name, drawn);
}

static inline int64_t world_value_in(struct octo_world *world, enum plan_value name, int64_t drawn,
                                     int64_t least, int64_t most)
{
    const int64_t value = (int64_t)world_value(world, name, (uint64_t)drawn);

    if (value == drawn || (value >= least && value <= most))
        return value;
    return (int64_t)plan_value_refused(world, name, (uint64_t)drawn);
}

/* ---- The end of a run ------------------------------------------------------------------------ */

/* world_break records a violation at the current event. Its format is that of a report
 * (oracle/verdict/verdict.h). The caller sets world->over. */
__attribute__((cold, format(printf, 3, 4))) void world_break(struct octo_world *world,
                                                             enum octo_property property,
                                                             const char *format, ...);

/* finish_look handles OCTO_ITEM_FINISH. finish_faults_end is called when the fault-free interval
 * or the healing phase begins. */
void finish_look(struct octo_world *world);
void finish_faults_end(struct octo_world *world);
/* finish_stuck ends a run that cannot end by itself. finish_endless ends one that has taken too
 * many items; the result is undecided if the retries of its clients are the cause. */
void finish_stuck(struct octo_world *world, const char *why);
void finish_endless(struct octo_world *world);
/* finish_too_slow returns advice if messages or disks leave no time for an election, or NULL. */
const char *finish_too_slow(const struct octo_world *world);

/* stall_report reports that the cluster has shown `symptom`, and no progress, since a time that is
 * more than `bound` ago. It may end the run. stall_count adds an item to world->tally, from which
 * stall_endless writes a report. */
void stall_report(struct octo_world *world, const char *symptom, octo_time_ns since,
                  octo_time_ns bound);
__attribute__((cold)) void stall_count(struct octo_world *world, const struct octo_item *item);
void stall_endless(const struct octo_world *world, char *why, size_t size);

/* These return the members of struct octo_sim_result with the same names. */
void world_probes(const struct octo_world *world, uint64_t probes[OCTO_MARK_COUNT]);
uint64_t world_culprit(const struct octo_world *world);
uint64_t world_symptom(const struct octo_world *world);
/* symptom_difference returns world->difference for the texts of two results. */
uint64_t symptom_difference(const char *actual, const char *expected);

/* ---- Timing ---------------------------------------------------------------------------------- */

/* world_share charges wall time to `share` from now on, and returns the previous share. */
__attribute__((cold)) enum octo_sim_share world_share_slow(struct octo_world *world,
                                                           enum octo_sim_share share);
static inline enum octo_sim_share world_share(struct octo_world *world, enum octo_sim_share share)
{
    return world->options.timing ? world_share_slow(world, share) : share;
}

#endif
