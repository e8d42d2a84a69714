/* Helpers for engines that corrupt data on a disk. Private to sim/. */
#ifndef OCTO_SIM_FAULTS_DISK_DAMAGE_H
#define OCTO_SIM_FAULTS_DISK_DAMAGE_H

#include "sim/world/world.h"

/* Indexes of the independent random words that damage_part derives from one decision. */
enum {
    PART_NODE = 1,
    PART_LENGTH,
    PART_MEANING,
    PART_FILE,
    PART_PLACE,
    PART_DAMAGE,
    PART_BITS,
    PART_CRASH,
    PART_POWER,
    PART_DOWN,
    PART_COPY,
    PART_BOTH,
    PART_KIND,
};

static inline uint64_t damage_part(uint64_t bits, uint32_t number)
{
    return octo_mix(bits ^ octo_mix(number + 1000));
}

/* damage_target selects a node that has a formatted disk of its own. If `impaired` is set, the
 * fault budget must also allow the node to lose data. It returns 0 if there is no such node. */
octo_node_id damage_target(const struct octo_world *world, uint64_t bits, bool impaired);

#endif
