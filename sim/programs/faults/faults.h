/* The nodes, their commands, and what happens to them. Private to sim/programs/. */
#ifndef OCTO_SIM_PROGRAMS_FAULTS_FAULTS_H
#define OCTO_SIM_PROGRAMS_FAULTS_FAULTS_H

#include "sim/programs/faults/node.h"
#include "sim/programs/faults/policies.h"
#include "sim/programs/faults/supervisor.h"
#include "sim/programs/verdict/verdict.h"

static inline struct node *node_of(const struct octo_world *world, octo_node_id id)
{
    octo_assert(id <= OCTO_SIM_NODES_MAX);
    return &run_of(world)->nodes[id];
}

static inline bool node_is_set_up(const struct octo_world *world, octo_node_id id)
{
    return node_of(world, id)->set_up;
}

/* Programs may have backed off for as long as an outage has lasted. */
static inline octo_time_ns recovery_time(const struct octo_world *world)
{
    return programs_value(world, PROGRAMS_RECOVERY) + run_of(world)->cluster->outage_ns;
}

/* ---- launch.c ---- */

/* The command PROGRAMS_HANGS is `setup` and then `node`, for the control of kinds/crash_test.c. */
void command_start(struct octo_world *world, uint32_t computer, enum programs_text command);
/* command_reset prepares a computer for its next command. command_variables writes shell code that
 * exports the variables of a node, or with 0 those of other computers. command_members does so for
 * OCTO_MEMBERS. */
void command_reset(struct octo_world *world, uint32_t computer);
void command_variables(const struct octo_world *world, octo_node_id id, FILE *out);
void command_members(const struct octo_world *world, octo_node_id id, FILE *out);

/* The images of `setup-once` (phases/setup.c) are at image_offset in the file `images`; 0 gives
 * that of their header. image_load and image_save end the run if the host lacks resources. */
uint64_t image_offset(const struct octo_world *world, octo_node_id id);
bool image_load(struct octo_world *world, octo_node_id id);
void image_save(struct octo_world *world, octo_node_id id);
void image_refuse(struct octo_world *world);

/* ---- availability.c: members of the engine's checks ---- */

void programs_survey(struct octo_world *world, struct octo_quorums *quorums);
octo_time_ns programs_answer_bound(const struct octo_world *world);
bool programs_check_waited(struct octo_world *world, octo_time_ns waited);

#endif
