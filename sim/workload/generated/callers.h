/* The keys `concurrency` and `deadlines` (docs/programs/workloads.md): how many operations a seed
 * keeps under way in one process, and their ids and time limits. Without the keys there is one
 * caller, and no operation is changed. Private to sim/.
 *
 *     a drawn operation:    callers_stamp --> op_lines_record --> callers_complete
 *     a line of a plan:                       op_lines_record --> callers_complete
 *     any other:                                                  callers_complete
 */
#ifndef OCTO_SIM_WORKLOAD_GENERATED_CALLERS_H
#define OCTO_SIM_WORKLOAD_GENERATED_CALLERS_H

#include "sim/plan/operation.h"

struct octo_world;

struct callers {
    uint32_t count;     /* The seed uses so many slots. A plan may use all of `concurrency`. */
    uint32_t short_ppm; /* This share of its operations has a short time limit. */
    uint32_t stall_ppm; /* A client under test is stalled after this share of its system calls. */
    uint32_t stamped, completed;
    octo_time_ns usual_ns; /* A successful operation has lately taken about this long. */
};

/* callers_draw draws the first three members. It may be called again, after a shared start. */
void callers_draw(struct callers *callers, struct octo_world *world);
/* callers_restrain keeps to one caller without short limits or stalls, until the next draw. */
void callers_restrain(struct callers *callers);

/* callers_stamp gives a drawn operation its `id` and, until the faults end, maybe a short time
 * limit. The caller sets `slot`. */
void callers_stamp(struct callers *callers, struct octo_world *world, struct generated_op *op);
/* callers_complete gives an operation what it still lacks: an `id` above those of a plan, and a
 * limit that ends just before Octo's own patience. */
void callers_complete(struct callers *callers, const struct octo_world *world,
                      struct generated_op *op);
/* callers_is_hurried says whether an operation has a shorter limit than that. If it does not
 * succeed, that says nothing about the programs. */
bool callers_is_hurried(const struct octo_world *world, const struct generated_op *op);

/* callers_succeeded follows each `ok`, so that short limits can end within a call. */
void callers_succeeded(struct callers *callers, octo_time_ns took_ns);

#endif
