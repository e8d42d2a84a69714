/* The simulated Raft store uses these to report facts. This is private to sim/engine/. */
#ifndef OCTO_SIM_ENGINE_RAFT_PRIVATE_H
#define OCTO_SIM_ENGINE_RAFT_PRIVATE_H

#include "sim/engine/node.h"
#include "sim/engine_raft.h"

/* user_raft_append is octo_raft_appended without a note. user_raft_truncate shortens the node's log
 * to at most `last` entries. user_raft_last returns the index at which it ends. */
void user_raft_append(struct octo_at *at, uint64_t index, uint64_t term, uint64_t hash);
void user_raft_truncate(struct octo_at *at, uint64_t last);
uint64_t user_raft_last(struct octo_at *at);

/* user_raft_sync is octo_raft_synced for an entry that is known, and may be called at a crash. */
struct raft_link;
const struct raft_link *user_raft_end(struct octo_at *at);
void user_raft_sync(struct octo_at *at, const struct raft_link *end);

/* user_raft_voters returns the voters that a node has last reported, or 0. `id` may be 0. */
uint16_t user_raft_voters(const struct octo_world *world, octo_node_id id);

extern const struct node_part user_raft_store;

#endif
