/* This keeps a seed away from known defects, by the rules of --known and the omission of its
 * request (sim/plan/avoidance.h). It never prevents a step, a line of a plan, or a fault that
 * `require` still lacks. Private to sim/programs/. */
#ifndef OCTO_SIM_PROGRAMS_FAULTS_AVOID_H
#define OCTO_SIM_PROGRAMS_FAULTS_AVOID_H

#include "sim/programs/faults/injector.h"

/* avoid_create follows the creation of the computers. False: the arena is full. */
bool avoid_create(struct octo_world *world) OCTO_MUST_USE;
/* avoid_begin reads the omission, and sets world->left_out. It may be called at any time and
 * repeatedly, and does nothing during a shared start. */
void avoid_begin(struct octo_world *world);
/* avoid_disk_watch is called when a node has got a new disk. */
void avoid_disk_watch(struct octo_world *world, octo_node_id id);

/* avoid_hears says whether avoid_listen needs a kind of event. */
bool avoid_hears(const struct octo_world *world, enum event_kind kind);
void avoid_listen(struct octo_world *world, const struct node_event *event, uint32_t rank);

/* avoid_prevents is asked about each fault that has no obstacle, and counts those for which it
 * returns true. avoid_note is told of those that are applied. */
bool avoid_prevents(struct octo_world *world, const struct fault *fault);
void avoid_note(struct octo_world *world, const struct fault *fault);

/* avoid_bars_stop is asked before a decision that may stop these nodes, by a kill, a SIGTERM or a
 * power loss, because that cannot be vetoed later. A rule of --known about single faults or losses
 * bars all of them, even in the seeds that avoid nothing. */
bool avoid_bars_stop(const struct octo_world *world, enum octo_fault kind, uint32_t nodes);

/* avoid_observe says whether the run avoided anything, and whether it met a defect all the same. */
void avoid_observe(const struct octo_world *world, struct observations *out);

#endif
