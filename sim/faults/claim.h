/* A user's engine or programs may claim that each client gets an answer in time while a majority of
 * the nodes is sound. This is the part of that check that both engines share. Private to sim/.
 *
 * Their clients choose the nodes themselves, so they wait at node 0 (see
 * sim/faults/availability.h). */
#ifndef OCTO_SIM_FAULTS_CLAIM_H
#define OCTO_SIM_FAULTS_CLAIM_H

#include "sim/world/world.h"

/* claim_made returns true if the world's engine has claim_permanent_phase_began in its checks. */
bool claim_made(const struct octo_world *world);
void claim_permanent_phase_began(struct octo_world *world, uint32_t broken);

/* claim_survey reports the faults that both engines have, and a majority of all nodes. */
void claim_survey(struct octo_world *world, struct octo_quorums *quorums);

/* claim_broken records that a client has waited too long, although `within` was claimed. */
void claim_broken(struct octo_world *world, octo_time_ns waited, octo_time_ns within);

/* claim_was_judged returns true if a request was answered while a sound majority existed. */
bool claim_was_judged(const struct octo_world *world);

/* permanent_timed_end returns when the permanent-fault phase of timed clients ends
 * (permanent.c). */
octo_time_ns permanent_timed_end(const struct octo_world *world);

#endif
