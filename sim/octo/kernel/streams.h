/* With options.transport, bare kernels exchange their messages through a real transport over
 * simulated byte streams. This is private to sim/. */
#ifndef OCTO_SIM_OCTO_KERNEL_STREAMS_H
#define OCTO_SIM_OCTO_KERNEL_STREAMS_H

#include "sim/octo/kernel/engine.h"

/* streams_bytes returns the memory that streams_create takes. That returns false if the arena is
 * full or no transport is registered. */
size_t streams_bytes(const struct octo_sim_options *options, const struct octo_config *config);
bool streams_create(struct octo_world *world) OCTO_MUST_USE;

/* These are called when the process of a node starts and stops. Without a transport they do
 * nothing. */
void streams_start(struct octo_world *world, octo_node_id id);
void streams_stop(struct octo_world *world, octo_node_id id, bool power_loss);

/* streams_send sends a message of the kernel, and streams_send_lane one of another lane. */
void streams_send(struct octo_world *world, octo_node_id from, octo_node_id to,
                  const uint8_t *bytes, uint32_t size);
enum octo_err streams_send_lane(struct octo_world *world, octo_node_id from, octo_node_id to,
                                enum octo_lane lane, const uint8_t *bytes, uint32_t size);

/* streams_timer handles OCTO_ITEM_ENDPOINT. */
void streams_timer(struct octo_world *world, const struct octo_item *item);

#endif
