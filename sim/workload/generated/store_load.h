/* This chooses the operations of the workload `store`. They follow from the seed alone, so the runs
 * of a sweep have the same. Private to sim/. */
#ifndef OCTO_SIM_WORKLOAD_GENERATED_STORE_LOAD_H
#define OCTO_SIM_WORKLOAD_GENERATED_STORE_LOAD_H

#include "sim/plan/operation.h"

struct octo_sim_options;
struct octo_world;

/* A large seed begins with a fill: thousands of writes without a pause or a fault. They do not
 * count for `length`. */
struct store_fill {
    uint32_t writes, written; /* keys, in all and so far */
    uint32_t step;            /* Each key is so far beyond the one before. 0: they are drawn. */
};

struct store_load {
    uint32_t functions;  /* bits of enum generated_function */
    uint32_t odd_inputs; /* of this seed, as bits of enum odd_input */
    struct store_fill fill;
    uint32_t length;   /* A run has this many operations, */
    uint32_t sequence; /* and has had this many. */
    uint32_t key_count, parts_most;
    uint64_t size_least, size_most;
    uint32_t read_ppm, delete_ppm, scan_ppm, compact_ppm, sync_ppm, reopen_ppm;
    uint32_t patience;   /* A store that has refused so many operations in a row is reopened. */
    uint32_t callers;    /* Several come in bursts. */
    bool compacts_later; /* The caller clears this when a process of the store ends. */
    int64_t last_value;
};

/* store_load_length returns the `length` of a seed. That of the first of each group is short. */
uint32_t store_load_length(const struct octo_sim_options *options);
/* store_load_is_large says whether a seed begins with a fill. */
bool store_load_is_large(const struct octo_sim_options *options);
/* store_load_is_calm says whether a seed looks only for races: it has all callers, no short time
 * limit, and no fault but preemptions before its last crash. None does if a kind of fault is `on`.
 */
bool store_load_is_calm(const struct octo_sim_options *options);

void store_load_draw(struct store_load *load, struct octo_world *world, uint32_t callers);

static inline bool store_load_fills(const struct store_load *load)
{
    return load->fill.written < load->fill.writes;
}

/* store_load_fill returns the next operation of the fill. */
struct generated_op store_load_fill(struct store_load *load, struct octo_world *world);

/* store_load_next returns the next operation, and in *gap_ns the pause after it. It is `reopen`
 * only if that is allowed. `refusals` counts the operations in a row that have not succeeded. */
struct generated_op store_load_next(struct store_load *load, struct octo_world *world,
                                    uint32_t refusals, bool may_reopen, octo_time_ns *gap_ns);

#endif
