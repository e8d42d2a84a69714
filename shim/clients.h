/* Redis clients: their sockets, between the protocol (server/resp/) and the gateway. Private to
 * shim/.
 */
#ifndef OCTO_SHIM_CLIENTS_H
#define OCTO_SHIM_CLIENTS_H

#include "server/gateway/gateway.h"
#include "server/resp/resp.h"
#include "shim/shim.h"

#include <uv.h>

struct octo_clients;

struct octo_clients_host {
    void *context;
    /* Answers a read from this node's state, however old that is; false: it has none now. */
    bool (*query)(void *context, const uint8_t *command, uint32_t size, struct octo_buffer *result);
};

/* octo_clients_open listens. options are filled, and outlive it; `clients_max` may be lower than
 * theirs. NULL: `why` says what went wrong. */
struct octo_clients *octo_clients_open(uv_loop_t *loop, const struct octo_shim_options *options,
                                       const struct octo_config *config, uint32_t clients_max,
                                       struct octo_gateway *gateway,
                                       const struct octo_clients_host *host, char *why,
                                       size_t why_bytes) OCTO_MUST_USE;

/* octo_clients_done is the gateway's `done`. */
void octo_clients_done(void *context, void *connection, enum octo_fate fate, const uint8_t *result,
                       uint32_t size);

/* octo_clients_turn writes what is to be written: before the loop waits again. octo_clients_tick
 * closes who has been silent, or has not gone, for too long: about once a second. */
void octo_clients_turn(struct octo_clients *clients);
void octo_clients_tick(struct octo_clients *clients);

/* octo_clients_facts is what clients are told of the node: the owner keeps it up to date. */
struct octo_resp_facts *octo_clients_facts(struct octo_clients *clients);

/* octo_clients_stop takes no more connections, and refuses new requests; octo_clients_quiet: all
 * that were on their way have been answered, and the answers written. */
void octo_clients_stop(struct octo_clients *clients);
bool octo_clients_quiet(const struct octo_clients *clients);

/* octo_clients_close closes all sockets; the loop has to run once more before octo_clients_free. */
void octo_clients_close(struct octo_clients *clients);
void octo_clients_free(struct octo_clients *clients);

#endif
