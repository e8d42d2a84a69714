/* What the failure of linked code needs of its test. A test that has lost one of these passes
 * without a fix. The rate of a plan lists them as words, with commas between:
 *
 *     invariant        a check, or an optional part of the state machine or engine
 *     sends:take       The workload has this kind of command.
 *     changes:take     One has changed the state. For an engine, one was acknowledged.
 *     succeeds:count   One has done so, or two have had different results.
 *
 * Private to sim/. */
#ifndef OCTO_SIM_RUN_TRIES_NEEDS_H
#define OCTO_SIM_RUN_TRIES_NEEDS_H

#include "sim/run/tries/tries.h"

/* needs_find sets `needs` and `assertion` of a rate from the run that has failed. */
void needs_find(struct plan_rate *rate, const struct octo_world *world,
                const struct run_result *result, const struct command_kinds *commands);

/* In these sets, bit n stands for word n. needs_all has each word of the rate. needs_met has those
 * that one run has shown. Its commands say what the workload sends only if it `generates` them. */
uint32_t needs_all(const struct plan_rate *rate);
uint32_t needs_met(const struct plan_rate *rate, const struct octo_machine *machine,
                   const struct try_report *report, bool generates);

/* needs_describe says what the first word of a set lacks, as a clause. It writes "" for no word. */
void needs_describe(const struct plan_rate *rate, uint32_t unmet, char text[TRY_WHY_BYTES]);

#endif
