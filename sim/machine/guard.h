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

#include "sim/world/world.h"

/* What runs on this thread, for a report of a crash: a signal handler may read it. */
struct guard_place {
    struct octo_world *world; /* NULL: none runs */
    octo_node_id node;        /* whose step it is; 0: nobody's */
    const char *call;         /* of the machine, as kernel/machine.h has it; NULL: none */
    const char *about;        /* the topic of a failure in that call (ABOUT_APPLY); NULL: none */
    const uint8_t *command;   /* what that is about; NULL: nothing */
    uint32_t size;
};
const struct guard_place *guard_place(void);

/* guard_create takes world->machine under guard. False: no memory. guard_machine is the machine as
 * it is to be called while the world runs. */
bool guard_create(struct octo_world *world) OCTO_MUST_USE;
const struct octo_machine *guard_machine(const struct octo_world *world);

/* guard_code makes guard_machine call other code, or the world's state machine again if NULL. */
void guard_code(const struct octo_machine *machine);

/* guard_tests are those that the world's machine is tested by; NULL: none. guard_ask has their
 * client ask. */
const struct octo_machine_tests *guard_tests(const struct octo_world *world);
void guard_ask(struct octo_world *world, const struct octo_client *client, uint64_t random,
               struct octo_buffer *command);

/* guard_enter: the world runs on this thread from now on; NULL: none does. guard_node: what the
 * machine is called for from now on is node id's; 0: an oracle's, or a client's. */
void guard_enter(struct octo_world *world);
void guard_node(octo_node_id id);

/* guard_calls: what is called now, for the command that the machine is at: a part of its tests.
 * guard_returns: no call is running any more. */
void guard_calls(const char *name);
void guard_returns(void);

/* These return parts of the guard, which the world must have. */
struct states *guard_states(const struct octo_world *world);
struct own *guard_own(const struct octo_world *world);

/* guard_rpc_begin and guard_rpc_end surround a callback of sim/rpc_tests.h, so that a crash in it
 * gets a verdict. A failed octo_assert in it still breaks the property `assert`. */
void guard_rpc_begin(const char *name);
void guard_rpc_end(void);

/* guard_answered judges by the model what node id answers to a read, from a state that holds the
 * entries up to index, at log time `time`. */
void guard_answered(struct octo_world *world, octo_node_id id, const struct octo_read_state *state,
                    const struct octo_buffer *command, const struct octo_buffer *answer);

/* guard_blames: whether an assert that has just broken is the machine's. `why` says where. */
bool guard_blames(const char *assertion, char why[VERDICT_REPORT_BYTES]);

/* guard_verdict is the oracles' verdict, with what may explain it: a mistake with `due` (due.h),
 * another version, or a restore. */
void guard_verdict(const struct octo_world *world, struct octo_verdict *verdict);

/* guard_probes: how often each of the tests' marks was reached. guard_hash covers what all replicas
 * have made of all commands; 0 without guard. */
void guard_probes(const struct octo_world *world, uint64_t probes[OCTO_OWN_MARKS_MAX]);
uint64_t guard_hash(const struct octo_world *world);

/* For lines of a trace: guard_applied is what the node whose step has just ended made of the entry
 * at index; "" if nobody watches. guard_says writes " | " and a command, and its result if that is
 * not NULL, in the machine's own words; "" without guard. */
#define GUARD_TEXT_BYTES 192u
const char *guard_applied(const struct octo_world *world, octo_index index);
void guard_says(const struct octo_world *world, const struct octo_buffer *command,
                const struct octo_buffer *result, char text[GUARD_TEXT_BYTES]);

#endif
