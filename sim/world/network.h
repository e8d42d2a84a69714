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
/* The key of the latency of a message that is on its way. */
const struct octo_key *network_key(const struct octo_world *world, uint32_t slot);
struct octo_network *network_create(struct octo_arena *arena);
bool network_is_cut(const struct octo_world *world, octo_node_id from, octo_node_id to);
void network_cut(struct octo_world *world, octo_node_id from, octo_node_id to, bool cut);
/* network_cuts returns the set of endpoints that do not hear `from`. */
uint32_t network_cuts(const struct octo_world *world, octo_node_id from);
/* network_busy_until returns when a link with a limited bandwidth will have sent its backlog. */
octo_time_ns network_busy_until(const struct octo_world *world, octo_node_id from, octo_node_id to);
/* network_sender returns the node that sent the message of an OCTO_ITEM_MESSAGE. */
octo_node_id network_sender(const struct octo_world *world, const struct octo_item *item);
void network_heal(struct octo_world *world); /* removes every cut */
/* Which of the messages of which event a message is. network_name: of the one that arrives, or that
 * is being sent; of none, and over byte streams, the number is 0. */
struct network_name {
    uint64_t event;
    uint32_t number; /* from 1 */
};
struct network_name network_name(const struct octo_world *world, bool arriving);
void text_add_name(struct text_line *line, struct network_name name);
void network_name_next(struct octo_world *world); /* This numbers the next message. */
/* What a scenario says of the link of the key's two ends; how often it loses a message, in all. */
const struct octo_sim_link *network_link(const struct octo_world *world,
                                         const struct octo_key *key);
uint32_t network_loss(const struct octo_world *world, const struct octo_key *key);
/* latency of one message or client packet on a link: base + jitter, by the decision under key, or
 * by its bits. */
octo_time_ns network_latency_of(const struct octo_world *world, const struct octo_key *key,
                                uint64_t bits);
octo_time_ns network_latency(struct octo_world *world, const struct octo_key *key);

/* network_fault_occurs asks about one kind of fault of the message under key: false at once when it
 * is off. network_late: how much longer than usual it takes. network_corrupt flips one to three
 * bits, drawn from what the decision left over. */
bool network_fault_occurs(struct octo_world *world, struct octo_key *key,
                          enum octo_decision purpose, uint32_t ppm, uint64_t *bits);
octo_time_ns network_late(struct octo_world *world, struct octo_key *key, uint32_t size);
void network_corrupt(struct octo_world *world, octo_node_id from, octo_node_id to, uint8_t *bytes,
                     uint32_t size, uint64_t bits);

#endif
