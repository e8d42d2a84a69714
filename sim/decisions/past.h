/* The past of a running world: the part of its seed and plan on which the run has depended so far.
 * A copy of the world can go on with any seed or plan that has the same past. Private to sim/. */
#ifndef OCTO_SIM_DECISIONS_PAST_H
#define OCTO_SIM_DECISIONS_PAST_H

#include "sim/plan.h"

#define PAST_KEY_BITS (1u << 22)

/* A run is that of `plan`, or of options->seed if the plan is NULL. Otherwise `options` are the
 * plan's. */
struct run_source {
    const struct octo_sim_options *options;
    const struct octo_plan *plan;
};

/* It has no pointers, so processes can share it. */
struct run_past {
    octo_time_ns clock; /* the latest time that the plan has reached, on its own clock */
    octo_time_ns now;
    bool quiet, shared;
    uint64_t digest;
    /* This is a Bloom filter of the keys that the plan was asked for. A false hit only makes two
     * pasts differ. */
    uint8_t keys[PAST_KEY_BITS / 8];
};

/* past_watch must precede the creation of the only world of this process whose past is taken. */
void past_watch(void);

/* past_take describes a world that runs `source`, when its next item is later than its last. */
void past_take(struct run_past *past, const struct octo_world *world, struct run_source source);

/* past_fits returns true if a run of `source` would have reached the same state. */
bool past_fits(const struct run_past *past, struct run_source source);

/* past_continue lets that world follow a source that fits. False: its arena is full, or the plan is
 * not valid. */
bool past_continue(struct octo_world *world, struct run_source source) OCTO_MUST_USE;

#endif
