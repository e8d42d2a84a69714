/* What a container engine does for the services of a scenario (docs/programs/containers.md): it
 * finds their commands, checks their health, and orders their first starts. It also judges their
 * health after the faults. Private to sim/programs/. */
#ifndef OCTO_SIM_PROGRAMS_FAULTS_SUPERVISOR_H
#define OCTO_SIM_PROGRAMS_FAULTS_SUPERVISOR_H

#include "sim/programs/linux/linux.h"

/* supervisor_prepare gives a node its variables, before each of its commands. supervisor_launch
 * starts the entry point and the command of a node that has no `node`. */
void supervisor_prepare(struct octo_world *world, octo_node_id id);
void supervisor_launch(struct octo_world *world, octo_node_id id);
int supervisor_stop_signal(const struct octo_world *world, octo_node_id id);

/* supervisor_orders says whether the start has stages, as programs_start_is_ordered does, but also
 * knows the health checks of images. supervisor_holds says whether a dependency of a node is not
 * met yet. */
bool supervisor_orders(const struct octo_world *world);
bool supervisor_holds(const struct octo_world *world, octo_node_id id);
/* supervisor_begin sets `services_up` if the start has no stages. Until that is set,
 * supervisor_look is called periodically, and supervisor_explain writes what it waits for.
 * supervisor_look returns true while the settings of a health check give the start more time. */
void supervisor_begin(struct octo_world *world);
bool supervisor_look(struct octo_world *world);
void supervisor_explain(const struct octo_world *world, char *text, size_t size);
/* supervisor_gives_up says whether a node waits for one that has used up its `health-retries`. */
bool supervisor_gives_up(const struct octo_world *world);
/* supervisor_is_optional says whether some node waits for the health or the job of this one, and
 * none needs that to pass. supervisor_waive warns that the start goes on without it. */
bool supervisor_is_optional(const struct octo_world *world, octo_node_id id);
void supervisor_waive(struct octo_world *world, octo_node_id id);

/* health_watch is called periodically, and runs the checks that follow the start.
 * health_is_demanded says whether the run has PHASE_HEALTH. health_awaited says whether that has to
 * go on, and otherwise writes why liveness is violated, or "". health_judge then counts its cases.
 * has_health says whether a node has a health check. */
void health_watch(struct octo_world *world);
bool health_is_demanded(const struct octo_world *world);
bool health_awaited(const struct octo_world *world, char why[OCTO_WHY_BYTES]);
void health_judge(struct octo_world *world);
bool has_health(const struct octo_world *world, octo_node_id id);

/* health_is_excused says whether damage explains unhealthy services. A health check may need any
 * other service, and nobody repairs a disk. */
bool health_is_excused(const struct octo_world *world);

/* These are in flapping.c. flapping_checked follows a health check, with the node's `retries` or 0,
 * and flapping_exited precedes a restart by the supervisor. flapping_is_possible says whether the
 * run has PHASE_WATCH. flapping_look returns true while that goes on, and then adds its warnings.
 */
void flapping_checked(struct octo_world *world, octo_node_id id, bool passed, uint64_t retries);
void flapping_exited(struct octo_world *world, octo_node_id id);
bool flapping_is_possible(const struct octo_world *world);
bool flapping_look(struct octo_world *world);

/* These take the lines and the exits of owners above LINUX_HEALTH. */
void health_line(struct octo_world *world, uint32_t owner, const char *text);
void health_exited(struct octo_world *world, const struct linux_exit *exit);

#endif
