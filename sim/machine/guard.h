/* The user's machine under guard. Private to sim/.
 *
 * Kernel and oracles call a user's machine through functions that know for whom it works, and look
 * at what it does: whether it keeps kernel/machine.h, and whether every replica makes the same of
 * the same command. What is wrong is then the machine's, named where it happens, and not a riddle
 * about sessions or leaders later. The built-in machine goes without: its states are judged by the
 * oracles alone.
 */
#ifndef OCTO_SIM_MACHINE_GUARD_H
#define OCTO_SIM_MACHINE_GUARD_H

#include "sim/world/guard.h"

/* guard_create takes world->machine under guard. False: no memory. */
bool guard_create(struct octo_world *world) OCTO_MUST_USE;

/* guard_code makes guard_machine call other code, or the world's state machine again if NULL. */
void guard_code(const struct octo_machine *machine);

/* guard_calls: what is called now, for the command that the machine is at: a part of its tests.
 * guard_calls_for: likewise, for a state of the machine. guard_returns: no call is running any
 * more. */
void guard_calls(const char *name);
void guard_calls_for(const struct octo_machine_context *context, const char *name);
void guard_returns(void);

/* These return parts of the guard, which the world must have. */
struct states *guard_states(const struct octo_world *world);
struct own *guard_own(const struct octo_world *world);

/* guard_use says which optional parts of the test the run has come to. The world must have a guard.
 */
struct guard_use {
    bool invariant_broke, has_restored, has_previous, has_malformed;
};
struct guard_use guard_use(const struct octo_world *world);

/* guard_rpc_begin and guard_rpc_end surround a callback of sim/rpc_tests.h, so that a crash in it
 * gets a verdict. A failed octo_assert in it still breaks the property `assert`. */
void guard_rpc_begin(const char *name);
void guard_rpc_end(void);

/* guard_history_begin follows a restore from a backup, once the new oracles exist. The models go
 * back to the state of that backup. */
void guard_history_begin(struct octo_world *world);

/* guard_answered judges by the model what node id answers to a read, from a state that holds the
 * entries up to index, at log time `time`. */
void guard_answered(struct octo_world *world, octo_node_id id, const struct octo_read_state *state,
                    const struct octo_buffer *command, const struct octo_buffer *answer);

/* For lines of a trace: guard_applied is what the node whose step has just ended made of the entry
 * at index; "" if nobody watches. guard_says writes " | " and a command, and its result if that is
 * not NULL, in the machine's own words; "" without guard. */
#define GUARD_TEXT_BYTES 192u
const char *guard_applied(const struct octo_world *world, octo_index index);
void guard_says(const struct octo_world *world, const struct octo_buffer *command,
                const struct octo_buffer *result, char text[GUARD_TEXT_BYTES]);

#endif
