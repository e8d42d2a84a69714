/* The swarm configuration says which faults a seed turns on, how often they occur, and how fast the
 * network, the disks and the clients are. This is private to sim/. */
#ifndef OCTO_SIM_FAULTS_SWARM_H
#define OCTO_SIM_FAULTS_SWARM_H

#include "sim/sim.h"
#include "sim/base/fault_sets.h"
#include "sim/scenario/accepted.h"
#include "sim/scenario/settings.h"

#define SWARM_LATENCY_MAX_NS (12 * OCTO_MS) /* No seed selects a higher base latency. */

/* Rates are in parts per million. The struct is filled once, when the world is created. */
struct octo_swarm {
    bool on[OCTO_FAULT_COUNT];
    struct kind_set off, dense; /* by an omission or a plan; see left_out.h */

    octo_time_ns latency_base_ns, latency_jitter_ns; /* The jitter is uniform from 0 to this. */
    uint32_t loss_ppm, duplicate_ppm, delay_ppm, corrupt_ppm;
    octo_time_ns delay_ns;    /* This is the longest extra delay of a message. */
    uint64_t bandwidth_bytes; /* bytes per second on a link between nodes; 0: unlimited */

    uint32_t disk_ppm[OCTO_CHANCE_COUNT];
    uint32_t disk_stall_ppm;
    octo_time_ns disk_latency_ns, disk_jitter_ns, disk_stall_ns;
    uint32_t crash_at_io_ppm;

    /* An engine that survives these faults draws their rates and injects them. */
    uint32_t reset_ppm, allocation_ppm, look_up_ppm, open_ppm, terminate_ppm;
    bool nearly_full;   /* A disk stays full for a long time, but freed space can be used. */
    bool fill_together; /* All disks are full at once, as happens when they hold the same data. */

    /* The schedule makes one decision per family of faults and window. */
    octo_time_ns window_ns;
    uint32_t crash_ppm, partition_ppm, pause_ppm, damage_ppm;
    octo_time_ns down_ns, cut_ns, pause_ns, damage_ns; /* the longest durations */
    uint32_t crash_count;       /* A scheduled crash hits this many nodes at once. */
    uint32_t outlast_ppm;       /* A crashed node stays down until the next epoch has begun. */
    uint32_t crash_elected_ppm; /* probability that a new leader loses power within milliseconds */
    uint32_t crash_truncated_ppm; /* the same for a node that overwrites data */
    octo_node_id victim;          /* the node of OCTO_SIM_TARGET_SAME, or 0 */

    octo_time_ns clock_offset_ns;
    uint32_t clock_drift_ppm;
    bool clockless; /* The hosts have no wall clocks. */

    uint32_t client_count;
    octo_time_ns think_ns, timeout_ns, give_up_ns;
    octo_time_ns burst_ns;     /* If this is not 0, all clients wake at its multiples. */
    uint32_t burst_operations; /* A client then performs this many operations. */
    uint32_t client_crash_ppm, client_duplicate_ppm;
    uint32_t read_ppm;  /* This share of the read-only commands bypasses the write path. */
    uint32_t calls_ppm; /* This share of the commands are Redis commands. */
    struct octo_workload workload;
    /* If this is set, it may generate a command in place of the state machine, and returns true. */
    bool (*sample)(const struct octo_world *world, uint64_t random, struct octo_buffer *out);
    uint32_t reads_from, reads_to; /* The operations with these numbers only read. */

    octo_time_ns faults_from_ns, faults_to_ns; /* Faults occur only between these times. */
    octo_time_ns faults_end_ns; /* Faults stop here, or earlier if all operations have ended. */
    octo_time_ns heal_ns;       /* The cluster may then make no progress for this long. */

    /* The engine may set the following. It must set the first two before swarm_draw_faults. */
    uint32_t founders;        /* This many nodes begin the cluster. The default is all. */
    bool members_change;      /* The members change at random, so no majority is fixed. */
    octo_time_ns election_ns; /* Nodes replace a silent leader after about this long. */
    bool ordered;             /* No datagram overtakes another on its link. */
    bool timed_clients;       /* Clients work until faults_end_ns, and the engine ends them. */
    bool whole_pauses; /* No pause ends early, so nothing overtakes the items that it deferred. */
    bool aimed_lines;  /* The items of timed lines are all WHAT_AIMED. */
    /* Clients have faults like these, which are bits of enum octo_fault, with their durations. */
    uint64_t kinds_of_clients;
    /* The times of steps count from here. An engine that sets OCTO_NEVER later sets the time, moves
     * the times of faults, and calls steps_begin. */
    octo_time_ns origin_ns;
};

/* ---- Drawing (swarm.c) ----------------------------------------------------------------------- */

/* An engine's `configure` calls these three in this order, and may draw values of its own in
 * between. The first selects the kinds of fault, the network and the disks. The second selects the
 * schedule and the clients, and applies the scenario. The third selects the fault budget, the
 * permanent-fault phase and the fault-free interval. */
void swarm_draw_faults(struct octo_world *world);
void swarm_draw_load(struct octo_world *world);
void swarm_draw_phases(struct octo_world *world);

/* Each of these makes the DRAWING decision with the detail `item`. Both ends of a range are
 * possible. swarm_between is uniform. In swarm_scaled each doubling is equally likely, because
 * small values deserve as much attention as large ones. */
uint64_t swarm_bits(struct octo_world *world, uint8_t item, uint64_t identity);
bool swarm_chance(struct octo_world *world, uint8_t item, uint32_t ppm);
uint64_t swarm_between(struct octo_world *world, uint8_t item, uint64_t low, uint64_t high);
uint64_t swarm_scaled(struct octo_world *world, uint8_t item, uint64_t low, uint64_t high);

/* ---- Scenario settings (tuning.c) ------------------------------------------------------------ */

/* tuning_idle returns a key that is set although none of its faults is on, or NULL. */
const char *tuning_idle(const struct octo_sim_options *options, const struct octo_swarm *swarm);

/* tuning_apply replaces drawn values by those of the scenario. tune_small and tune_wide do so for
 * one value. */
void tuning_apply(struct octo_world *world);
void tune_small(const struct octo_sim_tuning *tuning, enum octo_tune tune, uint32_t *value);
void tune_wide(const struct octo_sim_tuning *tuning, enum octo_tune tune, uint64_t *value);

/* swarm_rates_off zeroes the rates of the kinds that are off. */
void swarm_rates_off(struct octo_swarm *swarm);

/* world_required returns how often a kind that is on has to occur. */
uint64_t world_required(const struct octo_world *world, enum octo_fault fault);

#endif
