/* Runs the tries of a plan of programs (sim/plan/tries.h), and decides which of them count. Private
 * to sim/. */
#ifndef OCTO_SIM_RUN_TRIES_TRIES_H
#define OCTO_SIM_RUN_TRIES_TRIES_H

#include "sim/plan/tries.h"
#include "sim/run/run.h"

#include <signal.h>

#define TRY_WHY_BYTES 640u

enum try_ending {
    TRY_NOT_MADE = 0, /* Memory or address space is exhausted. */
    TRY_FAILS,        /* with the signature that the plan expects */
    TRY_FAILS_DIFFERENTLY,
    TRY_SURVIVES, /* It has passed, and it counts. */
    TRY_MISSES,   /* It has not failed, but it has not tested the failure either. */
};

/* sim_try_run makes a try of the request's plan in this process. With a survey, the try does not
 * count. `why` says why it has failed or missed, and is otherwise empty. */
enum try_ending sim_try_run(const struct run_request *request, uint32_t number,
                            struct run_result *result, char why[TRY_WHY_BYTES]) OCTO_MUST_USE;

/* sim_rate_measure makes the tries from 1 to `tries`, at most PLAN_RATE_TRIES_MAX, and gives the
 * plan its rate. The plan must be final, and have `expect`. Once *stop is set, the tries so far
 * make the rate; `stop` may be NULL. False: the plan has got no rate, because fewer than
 * SIM_RATE_TRIES_LEAST could be made. */
#define SIM_RATE_TRIES_LEAST 5u
bool sim_rate_measure(struct octo_plan *plan, const struct octo_machine *machine, uint32_t tries,
                      const volatile sig_atomic_t *stop);

#endif
