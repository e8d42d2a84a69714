/* The simulated operator of a world of whole servers (docs/internals/self-test.md).
 *
 * The operator follows the procedures of docs/kernel/running.md through the servers' ADMIN ports
 * and the machines' settings. It checks the properties "administration" and "backup".
 */
#ifndef OCTO_SIM_OCTO_SERVER_OPERATOR_OPERATOR_H
#define OCTO_SIM_OCTO_SERVER_OPERATOR_OPERATOR_H

#include "sim/world/world.h"

/* operator_configure adjusts the operator's kinds in world->swarm.on, after the swarm
 * configuration has been drawn. */
void operator_configure(struct octo_world *world);

/* operator_create runs when the oracles and the machines exist. It returns false if the arena is
 * full. */
bool operator_create(struct octo_world *world) OCTO_MUST_USE;

/* operator_at_rest returns true if every command has its answer, the last procedure is complete,
 * and the members are connected to each other. Otherwise it writes the reason to `why`. */
bool operator_at_rest(const struct octo_world *world, char *why, size_t size);

/* operator_healing_began is called when a fault-free interval or the healing phase begins. */
void operator_healing_began(struct octo_world *world);

/* operator_process_begins is called before a process starts with the machine's settings. */
void operator_process_begins(struct octo_world *world, octo_node_id machine);

/* operator_link_changed is the `link_changed` of struct world_engine. */
void operator_link_changed(struct octo_world *world, octo_node_id from, octo_node_id to, bool cut);

/* operator_unmet is the `unmet` of struct world_engine. */
const char *operator_unmet(const struct octo_world *world);

/* operator_expects_halt returns true if a mistake of the operator explains why a process halts. */
bool operator_expects_halt(struct octo_world *world, octo_node_id machine, enum octo_err reason);

/* operator_exit_handle judges the exit of a process with status 1 or 2. It returns the time after
 * which the operator starts the node again, or OCTO_NEVER. */
octo_time_ns operator_exit_handle(struct octo_world *world, octo_node_id id);

/* operator_delays_stop returns true if a stopping process may wait for its hand-over, or for the
 * answer to a command that it has forwarded. */
bool operator_delays_stop(const struct octo_world *world, octo_node_id machine);

/* operator_acquainted returns true if each of two machines has the other's key and address from its
 * own settings or log. Other pairs can connect only after a third node has introduced them. */
bool operator_acquainted(struct octo_world *world, octo_node_id a, octo_node_id b);

/* operator_moved returns the machines that have begun to change their address or key in this run.
 */
uint32_t operator_moved(const struct octo_world *world);

/* operator_restores_moves returns true if the present restore may keep cluster-id although members
 * have moved. It sets *relists if the operator then has to list all present addresses. */
bool operator_restores_moves(const struct octo_world *world, bool *relists);

#endif
