/* Runs the tries of a plan of programs (sim/plan/tries.h), and decides which of them count. Private
 * to sim/. */
#ifndef OCTO_SIM_MAIN_RUN_TRIES_H
#define OCTO_SIM_MAIN_RUN_TRIES_H

#include "sim/plan/tries.h"

#include <signal.h>

#define TRY_WHY_BYTES 640u

enum try_ending {
    TRY_FAILS = 1, /* with the signature that the plan expects */
    TRY_FAILS_DIFFERENTLY,
    TRY_SURVIVES, /* It has passed, and it counts. */
    TRY_MISSES,   /* It has not failed, but it has not tested the failure either. */
};

struct sim_try {
    enum try_ending ending;
    char why[TRY_WHY_BYTES]; /* it has failed or missed */
    char signature[OCTO_SIGNATURE_BYTES];
    uint64_t faults[OCTO_FAULT_COUNT];
    uint64_t events;
    uint8_t exceeded; /* limits of the scenario (enum timed_limit) */
};

/* sim_try_run makes one try in this process. With a survey, which may be NULL, the try does not
 * count. False: memory or address space is exhausted. */
struct run_survey;
bool sim_try_run(const struct octo_plan *plan, const struct octo_machine *machine, uint32_t number,
                 const struct run_survey *survey, struct sim_try *try) OCTO_MUST_USE;

/* sim_rate_measure makes the tries from 1 to `tries`, at most PLAN_RATE_TRIES_MAX, and gives the
 * plan its rate. The plan must be final, and have `expect`. Once *stop is set, the tries so far
 * make the rate; `stop` may be NULL. False: the plan has got no rate, because fewer than
 * SIM_RATE_TRIES_LEAST could be made. */
#define SIM_RATE_TRIES_LEAST 5u
bool sim_rate_measure(const struct octo_plan *plan, const struct octo_machine *machine,
                      uint32_t tries, const volatile sig_atomic_t *stop);

#endif
