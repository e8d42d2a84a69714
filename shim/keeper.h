/* Snapshots on request: of all that clients were told is done, wherever they were told. Private to
 * shim/.
 *
 * The leader is asked how far the cluster is (a read, as a client's); when this node has applied as
 * much, its kernel is asked for a snapshot, and when that is durable the request is answered.
 */
#ifndef OCTO_SHIM_KEEPER_H
#define OCTO_SHIM_KEEPER_H

#include "server/gateway/gateway.h"

#define OCTO_KEEPER_REQUESTS 8u /* at a time */

struct octo_keeper;

struct octo_keeper_host {
    void *context;
    /* Asks the kernel for a snapshot of what is applied; called from octo_keeper_turn. */
    void (*take)(void *context);
    /* The snapshot of `index` is durable; 0: there is none, and `why` says so. */
    void (*done)(void *context, void *asker, octo_index index, const char *why);
};

/* octo_keeper_create: NULL: no memory. The gateway has OCTO_KEEPER_REQUESTS callers for it. */
struct octo_keeper *octo_keeper_create(struct octo_gateway *gateway,
                                       const struct octo_keeper_host *host) OCTO_MUST_USE;
void octo_keeper_free(struct octo_keeper *keeper);

/* octo_keeper_ask begins a request; `asker`, not NULL, comes back in `done`. False: there are too
 * many. */
bool octo_keeper_ask(struct octo_keeper *keeper, octo_time_ns now, void *asker) OCTO_MUST_USE;

/* octo_keeper_forget: whoever asked is gone. */
void octo_keeper_forget(struct octo_keeper *keeper, octo_time_ns now, const void *asker);

/* octo_keeper_turn goes on, after each step of the node. */
void octo_keeper_turn(struct octo_keeper *keeper, octo_time_ns now,
                      const struct octo_node_view *view);

/* octo_keeper_owns: whether a connection that the gateway names is the keeper's; then its `done` is
 * octo_keeper_told. */
bool octo_keeper_owns(const struct octo_keeper *keeper, const void *connection);
void octo_keeper_told(struct octo_keeper *keeper, void *connection, enum octo_fate fate,
                      const uint8_t *result, uint32_t size);

/* octo_keeper_answers answers the keeper's read at the leader, instead of the machine; false: it is
 * none of them. */
bool octo_keeper_answers(const uint8_t *command, uint32_t size, octo_index applied,
                         struct octo_buffer *result);

#endif
