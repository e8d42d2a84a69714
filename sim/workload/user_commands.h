/* Clients that ask as the machine's own tests have them ask (sim/machine_tests.h). Private to sim/.
 */
#ifndef OCTO_SIM_WORKLOAD_USER_COMMANDS_H
#define OCTO_SIM_WORKLOAD_USER_COMMANDS_H

#include "sim/workload/clients.h"

/* asking_create takes memory for every client and its commands, if the tests ask or the plan
 * gives commands. False: none. */
bool asking_create(struct octo_world *world) OCTO_MUST_USE;

/* asking_begins makes and keeps the command of the operation that client `number` begins.
 * asking_kept is that of an operation; false: it is made of its random words. */
void asking_begins(struct octo_world *world, uint32_t number);
bool asking_kept(const struct octo_world *world, uint32_t operation, struct octo_buffer *command);

/* asking_ended: how the client's operation has ended; with an answer, or NULL. asking_forgets: the
 * client has crashed. */
void asking_ended(struct octo_world *world, uint32_t number, enum octo_asked ended,
                  const uint8_t *answer, uint32_t size);
void asking_forgets(struct octo_world *world, uint32_t number);

#endif
