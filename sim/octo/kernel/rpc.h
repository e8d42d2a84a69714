/* Nodes that ask each other (kernel/rpc/rpc.h), in scenarios that have them do so. Without, all of
 * this does nothing. Private to sim/. */
#ifndef OCTO_SIM_OCTO_KERNEL_RPC_H
#define OCTO_SIM_OCTO_KERNEL_RPC_H

#include "sim/octo/kernel/engine.h"

/* rpc_bytes is the memory that it needs; rpc_create makes it. */
size_t rpc_bytes(const struct octo_sim_options *options);
bool rpc_create(struct octo_world *world) OCTO_MUST_USE; /* false: arena full */

/* rpc_start and rpc_stop go with a node's process. */
void rpc_start(struct octo_world *world, octo_node_id id);
void rpc_stop(struct octo_world *world, octo_node_id id);

void rpc_turn(struct octo_world *world, const struct octo_item *item); /* OCTO_ITEM_RPC */

/* rpc_received: a frame arrives at a node that is up. rpc_connected: over byte streams, whether
 * frames can go. */
void rpc_received(struct octo_world *world, octo_node_id id, octo_node_id from,
                  const uint8_t *bytes, uint32_t size);
void rpc_connected(struct octo_world *world, octo_node_id id, octo_node_id other, bool up);

/* rpc_at_rest: in the quiet tail every node has had an answer from every other one, and nothing is
 * on its way or waits. False: `why` says what there is. */
bool rpc_at_rest(const struct octo_world *world, char *why, size_t size);

/* rpc_tests_given says whether the program has called octo_rpc_tests_use with its own tests. */
bool rpc_tests_given(void);

/* rpc_vacuous: there were to be requests, and too few were answered. */
bool rpc_vacuous(const struct octo_world *world);

#endif
