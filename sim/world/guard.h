/* The world and its clients call a user's state machine through this interface, which sim/machine/
 * implements. Private to sim/. */
#ifndef OCTO_SIM_WORLD_GUARD_H
#define OCTO_SIM_WORLD_GUARD_H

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

/* guard_machine is the machine as it is to be called while the world runs. */
const struct octo_machine *guard_machine(const struct octo_world *world);

/* guard_tests are those that the world's machine is tested by; NULL: none. guard_ask has their
 * client ask. */
const struct octo_machine_tests *guard_tests(const struct octo_world *world);
void guard_ask(struct octo_world *world, const struct octo_client *client, uint64_t random,
               struct octo_buffer *command);

/* guard_enter: the world runs on this thread from now on; NULL: none does. guard_node: what the
 * machine is called for from now on is node id's; 0: an oracle's, or a client's. */
void guard_enter(struct octo_world *world);
void guard_node(octo_node_id id);

/* guard_blames: whether an assert that has just broken is the machine's. `why` says where. */
bool guard_blames(const char *assertion, char why[VERDICT_REPORT_BYTES]);

/* guard_verdict is the oracles' verdict, with what may explain it: a mistake with `due` (due.h),
 * another version, or a restore. */
void guard_verdict(const struct octo_world *world, struct octo_verdict *verdict);

/* guard_probes: how often each of the tests' marks was reached. guard_hash covers what all replicas
 * have made of all commands; 0 without guard. */
void guard_probes(const struct octo_world *world, uint64_t probes[OCTO_OWN_MARKS_MAX]);
uint64_t guard_hash(const struct octo_world *world);

#endif
