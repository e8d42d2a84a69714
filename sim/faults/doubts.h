/* What a broken check means for its run. Private to sim/.
 *
 * A broken promise ends the run. A broken prediction, or a wait beyond a time bound, is only a
 * *doubt*: the run goes on, and any promise that it breaks later is its verdict. Otherwise:
 *
 *                          verdict of a seed      verdict of a plan
 *     broken prediction    the first one          the first one
 *     only late            none; it is counted    the first lateness
 *
 * The signature of such a verdict ends with the mark of its kind (sim/results/signatures.h), by
 * which commands tell it from a broken promise. A plan ends at the doubt that it expects. */
#ifndef OCTO_SIM_FAULTS_DOUBTS_H
#define OCTO_SIM_FAULTS_DOUBTS_H

#include "sim/faults/cases.h"

/* A wait breaks the promise of a time bound only beyond this multiple of the bound. */
constexpr uint32_t BOUND_WIDTH = 4;
/* A check reports a wait that goes on again within this time. */
constexpr octo_time_ns DOUBTS_LOOK_NS = OCTO_SECOND;

struct doubts {
    bool are_allowed;
    uint32_t unjudged; /* the properties that the run does not check, as bits */
    bool is_suspected, is_late;
    bool stands;                 /* `verdict` is that of the run, if that has no other. */
    struct octo_verdict verdict; /* of the weightiest doubt */
    struct octo_verdict latest;  /* the latest lateness, as a suspicion */
    octo_time_ns command_at;     /* A command of the operator was last overdue then; 0: never. */
};

/* Only an engine that calls doubts_allow has doubts. A user's engine or program has stated its own
 * time bounds, so each of its checks fails at once. */
void doubts_allow(struct octo_world *world, uint32_t unjudged);

/* check_broken reports a violation by a check whose kind is CHECK_PREDICTION. check_overdue reports
 * one by a CHECK_TIME_BOUND whose `bound` is less than `waited`. The format is that of world_break.
 * Both set world->over if the run ends. */
[[gnu::cold, gnu::format(printf, 4, 5)]] void check_broken(struct octo_world *world,
                                                           enum counted_check check,
                                                           enum octo_property property,
                                                           const char *format, ...);
[[gnu::cold, gnu::format(printf, 6, 7)]] void check_overdue(struct octo_world *world,
                                                            enum counted_check check,
                                                            enum octo_property property,
                                                            octo_time_ns waited, octo_time_ns bound,
                                                            const char *format, ...);

/* A wait that its fault does not outlast cannot reach the wide bound, although it may be stuck.
 * doubts_suspect follows check_overdue for such a wait, and makes the lateness a suspicion.
 *
 * The permanent faults stay while doubts_keep_faults is true, because a command of the operator is
 * overdue. They cannot outlast the clients' operations otherwise. doubts_faults_end is called when
 * they end, and suspects the run if no operation has succeeded since a client's wait was overdue.
 */
void doubts_suspect(struct octo_world *world);
bool doubts_keep_faults(const struct octo_world *world);
void doubts_faults_end(struct octo_world *world);

/* doubts_uncount takes the lateness out of the cases of a run that has broken a promise. It was
 * mostly a part of that failure, which the user may have accepted. */
void doubts_uncount(const struct octo_verdict *verdict, struct case_counts *cases);

/* doubts_verdict replaces the engine's verdict if the run is over, has passed, and a doubt stands.
 */
void doubts_verdict(const struct octo_world *world, struct octo_verdict *verdict);

#endif
