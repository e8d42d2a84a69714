/* Nodes send each other requests (kernel/rpc/rpc.h) if the seed or the scenario says so. Otherwise
 * these functions do nothing. This is private to sim/. */
#ifndef OCTO_SIM_OCTO_KERNEL_RPC_H
#define OCTO_SIM_OCTO_KERNEL_RPC_H

#include "sim/octo/kernel/engine.h"

/* rpc_bytes returns the memory that rpc_create takes. That returns false if the arena is full. */
size_t rpc_bytes(const struct octo_sim_options *options);
bool rpc_create(struct octo_world *world) OCTO_MUST_USE;

/* These are called when the process of a node starts and stops. */
void rpc_start(struct octo_world *world, octo_node_id id);
void rpc_stop(struct octo_world *world, octo_node_id id);

/* rpc_turn handles OCTO_ITEM_RPC. */
void rpc_turn(struct octo_world *world, const struct octo_item *item);

/* rpc_received delivers a frame to a running node. rpc_connected reports that a byte stream to
 * another node has gone up or down. */
void rpc_received(struct octo_world *world, octo_node_id id, octo_node_id from,
                  const uint8_t *bytes, uint32_t size);
void rpc_connected(struct octo_world *world, octo_node_id id, octo_node_id other, bool up);

/* rpc_at_rest returns true if every node has had an answer from every other one in the healing
 * phase, and no request is pending. Otherwise it writes the reason to `why`. */
bool rpc_at_rest(const struct octo_world *world, char *why, size_t size);

/* rpc_vacuous returns true if the scenario asks for requests and none was answered. */
bool rpc_vacuous(const struct octo_world *world);

/* rpc_tests_given returns true if the program has supplied its own workload. */
bool rpc_tests_given(void);

#endif
