/* The classes of fault that a seed leaves out. Private to sim/.
 *
 * For programs, they are world->left_out. A fault is left out by a veto of its decision, before
 * that is recorded. The swarm configuration stays as the seed has drawn it, because a replay draws
 * it again. For linked code, their kinds are off in the swarm configuration, and a recording says
 * so. */
#ifndef OCTO_SIM_FAULTS_LEFT_OUT_H
#define OCTO_SIM_FAULTS_LEFT_OUT_H

#include "sim/base/fault_sets.h"

/* world_leaves_out says whether the seed must not draw a class now. That is false while `require`
 * lacks a kind of the class. world_leaves_kind_out asks about the class of a kind. */
bool world_leaves_out(const struct octo_world *world, enum fault_class which);
bool world_leaves_kind_out(const struct octo_world *world, enum octo_fault kind);

/* world_admits is asked when a fault is about to occur. It returns false for one that the seed has
 * `drawn` and leaves out, and counts it in world->prevented or else in world->had. */
bool world_admits(struct octo_world *world, enum fault_class which, bool drawn);

/* world_kinds_switched returns the kinds that the plan of linked code names in its lines with this
 * enum plan_kinds_detail, or that the omission of its seed turns off. It records them. */
struct kind_set world_kinds_switched(struct octo_world *world, uint8_t detail);

#endif
