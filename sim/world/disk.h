/* What an engine with files of its own may ask about the disk of a host. Private to sim/. */
#ifndef OCTO_SIM_WORLD_DISK_H
#define OCTO_SIM_WORLD_DISK_H

#include "sim/world/world.h"

/* host_disk_is_full says whether operations that need space fail at present. It records nothing. */
bool host_disk_is_full(const struct octo_world *world, octo_node_id id);

#endif
