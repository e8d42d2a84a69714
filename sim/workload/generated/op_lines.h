/* Generated operations as the `op` lines of a plan (docs/plans.md). A plan that has
 * such lines replaces the generator. Private to the simulator and the minimizer. */
#ifndef OCTO_SIM_WORKLOAD_GENERATED_OP_LINES_H
#define OCTO_SIM_WORKLOAD_GENERATED_OP_LINES_H

#include "sim/plan/values.h"
#include "sim/workload/generated/generator.h"

struct octo_world_plan;

/* op_line_client returns the client of a line, from 0. */
uint32_t op_line_client(const struct octo_plan_line *line);

/* op_line_read returns false if a line has no operation of this workload. `data` is that of its
 * plan. op_line_write replaces the operation, and returns false if memory is exhausted. */
bool op_line_read(enum generated_kind kind, const uint8_t *data, const struct octo_plan_line *line,
                  struct generated_op *op) OCTO_MUST_USE;
bool op_line_write(struct octo_plan *plan, struct octo_plan_line *line,
                   const struct generated_op *op) OCTO_MUST_USE;

/* op_lines_fit is octo_plan_fits for a plan whose scenario has a workload. */
bool op_lines_fit(const struct octo_plan *plan, char error[OCTO_PLAN_ERROR_BYTES]) OCTO_MUST_USE;

/* op_lines_record adds an operation that begins now to the recording, if there is one. It
 * precedes callers_complete. */
void op_lines_record(const struct octo_world *world, uint32_t client,
                     const struct generated_op *op);

/* ---- Following a plan ------------------------------------------------------------------------ */

/* Each client begins its own lines in order, each once its slot is free. A line without a time also
 * waits for the end of the line before it. Both arrays hold indexes of `op` lines, or their number.
 */
struct op_lines {
    uint32_t next[GENERATOR_CLIENTS_MAX];
    uint32_t running[GENERATOR_CLIENTS_MAX][GENERATED_SLOTS_MAX];
};

/* op_lines_begin returns false if the world has no plan with `op` lines. */
bool op_lines_begin(struct op_lines *lines, const struct octo_world *world);
/* op_lines_move follows a change of the world's plan. Each client has got as far in the new one. */
void op_lines_move(struct op_lines *lines, const struct octo_world *world,
                   const struct octo_world_plan *former);
/* op_lines_due returns when a client's next line may begin, or OCTO_NEVER if that is not known. The
 * caller also waits for its slot, which op_lines_slot returns if there is such a line. */
octo_time_ns op_lines_due(const struct op_lines *lines, const struct octo_world *world,
                          uint32_t client);
uint32_t op_lines_slot(const struct op_lines *lines, const struct octo_world *world,
                       uint32_t client);
/* op_lines_peek returns the operation of that line. op_lines_take begins it, and op_lines_ended
 * follows its end. */
struct generated_op op_lines_peek(const struct op_lines *lines, const struct octo_world *world,
                                  uint32_t client);
void op_lines_take(struct op_lines *lines, const struct octo_world *world, uint32_t client);
void op_lines_ended(struct op_lines *lines, const struct octo_world *world, uint32_t client,
                    uint32_t slot);

/* These keep what has become of the lines, for the tries of a plan. op_lines_answered precedes
 * op_lines_ended. op_lines_cite accepts any operation of any world. */
void op_lines_answered(const struct op_lines *lines, const struct octo_world *world,
                       uint32_t client, uint32_t slot, bool delivered, bool ok);
void op_lines_cite(const struct octo_world *world, uint32_t client, octo_time_ns began_ns);

#endif
