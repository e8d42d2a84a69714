/* Messages between nodes, and the faults that they suffer. Private to sim/. */
#ifndef OCTO_SIM_WORLD_NETWORK_H
#define OCTO_SIM_WORLD_NETWORK_H

#include "sim/world/world.h"

/* Links are directed. The endpoints are the nodes 1 .. n, and 0 for all clients.
 *
 * network_carry sends a datagram, which may be lost, delayed, duplicated or corrupted. The key
 * holds the two nodes and a stable name for the message. The engine's `receive` gets the channel.
 * Datagrams have at most 4096 bytes, unless network_reserve allows more before the first one. */
void network_carry(struct octo_world *world, uint8_t channel, struct octo_key key,
                   const uint8_t *bytes, uint32_t size);
void network_reserve(struct octo_world *world, uint32_t message_bytes_max);
void network_arrive(struct octo_world *world, const struct octo_item *item); /* OCTO_ITEM_MESSAGE */
/* Returns the key of the latency decision of a message in flight. */
const struct octo_key *network_key(const struct octo_world *world, uint32_t slot);
struct octo_network *network_create(struct octo_arena *arena);
bool network_is_cut(const struct octo_world *world, octo_node_id from, octo_node_id to);
/* network_parts is network_is_cut for two actors, and also heeds world->client_cuts. */
bool network_parts(const struct octo_world *world, uint8_t from, uint8_t to);
void network_cut(struct octo_world *world, octo_node_id from, octo_node_id to, bool cut);
/* network_cuts returns the set of endpoints that cannot receive from `from`. */
uint32_t network_cuts(const struct octo_world *world, octo_node_id from);
/* network_busy_until returns when a link with a limited bandwidth will have sent its backlog. */
octo_time_ns network_busy_until(const struct octo_world *world, octo_node_id from, octo_node_id to);
/* network_sender returns the node that sent the message of an OCTO_ITEM_MESSAGE. */
octo_node_id network_sender(const struct octo_world *world, const struct octo_item *item);
void network_heal(struct octo_world *world); /* removes every cut */
/* Identifies a message by the event that sent it and its number among that event's messages to
 * nodes. The number is 0 for a message that has no line in the trace. */
struct network_name {
    uint64_t event;
    uint32_t number; /* from 1 */
};
void text_add_name(struct text_line *line, struct network_name name);
/* network_name_next numbers the next message, which is then being sent: network_name returns its
 * name, and faults of messages refer to it. That ends with network_carry or network_name_take. */
void network_name_next(struct octo_world *world);
struct network_name network_name(const struct octo_world *world);
struct network_name network_name_take(struct octo_world *world);
/* network_link returns the scenario's settings for the link between the key's two endpoints.
 * network_loss returns that link's total loss rate, in ppm. */
const struct octo_sim_link *network_link(const struct octo_world *world,
                                         const struct octo_key *key);
uint32_t network_loss(const struct octo_world *world, const struct octo_key *key);
/* One direction of one link between nodes may have this much more latency, until the healing phase.
 */
struct network_lag {
    octo_node_id from, to;
    octo_time_ns ns;
};
void network_lag_set(struct octo_world *world, struct network_lag lag);
/* These return the latency of one message or client packet on a link: the base plus a jitter, which
 * comes from the given bits or from the key's decision. */
octo_time_ns network_latency_of(const struct octo_world *world, const struct octo_key *key,
                                uint64_t bits);
octo_time_ns network_latency(struct octo_world *world, const struct octo_key *key);

/* network_fault_occurs decides one kind of fault for the key's message; it returns false at once if
 * that kind is off. network_late returns the message's extra delay. network_corrupt flips one to
 * three bits, which it selects with the decision's random bits. */
bool network_fault_occurs(struct octo_world *world, struct octo_key *key,
                          enum octo_decision purpose, uint32_t ppm, uint64_t *bits);
octo_time_ns network_late(struct octo_world *world, struct octo_key *key, uint32_t size);
void network_corrupt(struct octo_world *world, octo_node_id from, octo_node_id to, uint8_t *bytes,
                     uint32_t size, uint64_t bits);

#endif
