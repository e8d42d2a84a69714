/* This records which traits of a run occur close together. A trait is a feature, a kind of fault or
 * a coverage probe. Two traits meet if they occur in the same or in adjacent intervals of virtual
 * time. This is private to sim/. */
#ifndef OCTO_SIM_RUN_PAIRS_H
#define OCTO_SIM_RUN_PAIRS_H

#include "sim/octo/features.h"

#define SIM_PAIRS_INTERVAL_NS (250 * OCTO_MS) /* This is about one randomized election timeout. */

/* These are the first numbers of each kind of trait. The features begin at 0. */
enum {
    SIM_TRAIT_FAULTS = SIM_FEATURE_COUNT,
    SIM_TRAIT_PROBES = SIM_TRAIT_FAULTS + (int)OCTO_FAULT_COUNT,
    SIM_TRAIT_OWN_PROBES = SIM_TRAIT_PROBES + (int)OCTO_MARK_COUNT,
    SIM_TRAIT_COUNT = SIM_TRAIT_OWN_PROBES + OCTO_OWN_MARKS_MAX,
    SIM_TRAIT_WORDS = (SIM_TRAIT_COUNT + 63) / 64,
};

struct sim_traits {
    uint64_t words[SIM_TRAIT_WORDS];
};

struct sim_pairs {
    uint64_t features;
    /* The traits a and b have met if met[a] contains b, or met[b] contains a. */
    struct sim_traits met[SIM_TRAIT_COUNT];
};

/* sim_pairs_run runs a world to its end, and fills *pairs. */
void sim_pairs_run(struct sim_pairs *pairs, struct octo_world *world);

#endif
