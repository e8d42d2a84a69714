/* Malformed commands for a user's machine (`malformed` in sim/machine_tests.h). Private to sim/.
 *
 * The workload makes a command as usual, and a change is applied to it whenever it is sent. A plan
 * keeps the change on the line of the command, as `malformed=`. Only the seeded base makes changes
 * by itself, so a recorded plan has none but its own. */
#ifndef OCTO_SIM_WORKLOAD_MALFORMED_H
#define OCTO_SIM_WORKLOAD_MALFORMED_H

#include "sim/workload/clients.h"

/* malformed_create returns false if memory is exhausted. */
bool malformed_create(struct octo_world *world) OCTO_MUST_USE;

/* malformed_begin decides whether the operation that a client begins is changed. It returns the
 * command that is sent. */
struct octo_buffer malformed_begin(struct octo_world *world, const struct client *client,
                                   struct octo_buffer command);

/* malformed_change returns the change of an operation (plan_change), or 0 if it has none.
 * malformed_apply returns a changed copy, which is valid until the next call. */
uint64_t malformed_change(const struct octo_world *world, uint32_t operation);
struct octo_buffer malformed_apply(const struct octo_world *world, uint32_t operation,
                                   struct octo_buffer command);

/* The following protect tests that expect only their own commands. All are false if the tests take
 * any command, and `world` may be NULL.
 * - malformed_sent: the state may no longer be one that the model and the invariant expect.
 * - malformed_hidden: these bytes were sent as a malformed command.
 * - malformed_accepted: such a command has changed the state, so results may surprise `ask`. */
bool malformed_sent(const struct octo_world *world);
bool malformed_hidden(const struct octo_world *world, const uint8_t *bytes, uint32_t size);
bool malformed_accepted(const struct octo_world *world);

/* malformed_took_effect: a command, which may be NULL or well-formed, has changed a state. */
void malformed_took_effect(struct octo_world *world, const uint8_t *bytes, uint32_t size);

#endif
