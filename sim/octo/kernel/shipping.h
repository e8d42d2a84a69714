/* Nodes that ship to each other (kernel/ship/ship.h), in scenarios that have them do so. Without,
 * all of this does nothing. Private to sim/. */
#ifndef OCTO_SIM_OCTO_KERNEL_SHIPPING_H
#define OCTO_SIM_OCTO_KERNEL_SHIPPING_H

#include "sim/octo/kernel/engine.h"

/* shipping_start and shipping_stop go with a node's process. shipping_received: a frame arrives at
 * a node that is up. shipping_rests: every shipment between nodes that are up has ended, and
 * nothing is left of it; false: `why` says which has not. */
bool shipping_create(struct octo_world *world) OCTO_MUST_USE; /* false: arena full */
void shipping_start(struct octo_world *world, octo_node_id id);
void shipping_stop(struct octo_world *world, octo_node_id id, bool power_loss);
void shipping_received(struct octo_world *world, octo_node_id id, octo_node_id from,
                       const uint8_t *bytes, uint32_t size);
void shipping_item(struct octo_world *world, const struct octo_item *item); /* OCTO_ITEM_SHIP_... */
bool shipping_rests(const struct octo_world *world, char *why, size_t size);

#endif
