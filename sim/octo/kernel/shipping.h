/* Nodes ship bulk data to each other (kernel/ship/ship.h) if the seed or the scenario says so.
 * Otherwise these functions do nothing. This is private to sim/. */
#ifndef OCTO_SIM_OCTO_KERNEL_SHIPPING_H
#define OCTO_SIM_OCTO_KERNEL_SHIPPING_H

#include "sim/octo/kernel/engine.h"

/* shipping_create returns false if the arena is full. */
bool shipping_create(struct octo_world *world) OCTO_MUST_USE;

/* These are called when the process of a node starts and stops. */
void shipping_start(struct octo_world *world, octo_node_id id);
void shipping_stop(struct octo_world *world, octo_node_id id, bool power_loss);

/* shipping_received delivers a frame to a running node. */
void shipping_received(struct octo_world *world, octo_node_id id, octo_node_id from,
                       const uint8_t *bytes, uint32_t size);
/* shipping_item handles OCTO_ITEM_SHIP_JOB and OCTO_ITEM_SHIP_TIMER. */
void shipping_item(struct octo_world *world, const struct octo_item *item);

/* shipping_rests returns true if every shipment between running nodes has ended and left nothing
 * behind. Otherwise it writes the reason to `why`. */
bool shipping_rests(const struct octo_world *world, char *why, size_t size);

#endif
