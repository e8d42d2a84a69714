/* The steps of programs, at which a search injects one fault each (docs/searching.md). Private to
 * sim/.
 *
 * The reference run draws no fault. It runs the load for `time`, then each action, and then
 * restarts one node of each role. A *step* is one kind of file operation, on one kind of file, by
 * one role, in one of those stages. A *step run* repeats the reference run up to the first such
 * operation, and has a fault there. */
#ifndef OCTO_SIM_RESULTS_STEPS_H
#define OCTO_SIM_RESULTS_STEPS_H

#include "kernel/kernel.h"

#include <string.h>

constexpr uint32_t STEP_NAME_BYTES = 192;
constexpr uint32_t STEPS_MAX = 256;

/* A search tries them in this order. Lists of defects store these numbers. */
enum step_fault { STEP_KILL, STEP_POWER_LOSS, STEP_ERROR, STEP_SIGTERM, STEP_DELAY, STEP_FAULTS };

struct program_step {
    char name[STEP_NAME_BYTES]; /* as in "rename of *.tmp in the action 'compact'" */
    uint32_t faults;            /* that the scenario allows there, as bits of enum step_fault */
    uint32_t weight;            /* A step with more is tried earlier. */
};

/* step_run_id identifies a fault at a step, and is never 0. */
static inline uint64_t step_run_id(const char *name, enum step_fault fault)
{
    return octo_hash(name, strlen(name), fault) | 1;
}

#endif
