/* What the disks under shared volumes have left untested. Private to sim/programs/. */
#ifndef OCTO_SIM_PROGRAMS_LINUX_SHARED_DISKS_H
#define OCTO_SIM_PROGRAMS_LINUX_SHARED_DISKS_H

#include <stdint.h>

struct linux_model;

/* Returns the nodes that have had a power loss in which a volume that they can write kept its
 * unsynced data, because another node had power. */
uint32_t shared_disks_hidden_losses(const struct linux_model *model);

#endif
