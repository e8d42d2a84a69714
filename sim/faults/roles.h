/* The roles of a cluster, and the nodes that random faults may hit. A set of nodes has bit n set
 * for node n. Private to sim/. */
#ifndef OCTO_SIM_FAULTS_ROLES_H
#define OCTO_SIM_FAULTS_ROLES_H

#include "sim/scenario/settings.h"

/* The engine fills this. If it is zeroed, all nodes have one role, and any fault may hit each. */
struct octo_roles {
    uint32_t count;
    uint16_t nodes[OCTO_SIM_NODES_MAX]; /* of each role */
    uint16_t spared;                    /* No random fault hits these, or their messages. */
    uint16_t off;                       /* These are spares, and not in service now. */
    uint16_t barred[TARGET_FAMILIES];   /* These are spared, or the family's target omits them. */
    uint8_t clients[TARGET_FAMILIES];   /* The family's target names this many clients. */
    bool listed[TARGET_FAMILIES];       /* The family's target is a list. */
};

/* roles_in_service returns all nodes in service, and roles_peers those with the role of node `id`.
 */
uint32_t roles_in_service(const struct octo_world *world);
uint32_t roles_peers(const struct octo_world *world, octo_node_id id);
/* roles_allowed returns the nodes that a random fault of the family may hit now. */
uint32_t roles_allowed(const struct octo_world *world, enum target_family family);
/* roles_scope returns the nodes among which one such fault is drawn. Mostly those are the allowed
 * nodes of one role that has `least` of them, and otherwise all allowed nodes. */
uint32_t roles_scope(const struct octo_world *world, enum target_family family, uint32_t least,
                     uint64_t bits);

#endif
