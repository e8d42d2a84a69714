/* Nodes over encrypted byte streams, as in production. Private to sim/. */
#ifndef OCTO_SIM_OCTO_KERNEL_STREAMS_H
#define OCTO_SIM_OCTO_KERNEL_STREAMS_H

#include "sim/octo/kernel/engine.h"

/* With options.transport; without, start and stop do nothing. streams_bytes: memory that
 * it needs besides. streams_start and streams_stop go with a node's process. */
size_t streams_bytes(const struct octo_sim_options *options, const struct octo_config *config);
bool streams_create(struct octo_world *world) OCTO_MUST_USE; /* false: arena full, no transport */
void streams_start(struct octo_world *world, octo_node_id id);
void streams_stop(struct octo_world *world, octo_node_id id, bool power_loss);
void streams_send(struct octo_world *world, octo_node_id from, octo_node_id to,
                  const uint8_t *bytes, uint32_t size);
enum octo_err streams_send_lane(struct octo_world *world, octo_node_id from, octo_node_id to,
                                enum octo_lane lane, const uint8_t *bytes, uint32_t size);
void streams_item(struct octo_world *world, const struct octo_item *item);  /* OCTO_ITEM_STREAM */
void streams_timer(struct octo_world *world, const struct octo_item *item); /* OCTO_ITEM_ENDPOINT */

#endif
