/* The other nodes: sockets for the transport, which decides what they carry. Private to shim/. */
#ifndef OCTO_SHIM_PEERS_H
#define OCTO_SHIM_PEERS_H

#include "kernel/kernel.h"
#include "server/peers/table.h"
#include "shim/shim.h"

#include <uv.h>

struct octo_peers;

struct octo_peers_host {
    void *context;
    /* A message of the kernel's, from whom the transport has proved to be `from`; valid during the
     * call. */
    void (*message)(void *context, octo_time_ns now, const uint8_t *bytes, uint32_t size);
    /* A frame of another gateway, likewise. */
    void (*request)(void *context, octo_time_ns now, octo_node_id from, const uint8_t *bytes,
                    uint32_t size);
    /* Whether those go out to a node from now on. */
    void (*up)(void *context, octo_time_ns now, octo_node_id node, bool up);
    const struct octo_roster *roster; /* who the others are */
    /* Lanes that are used besides, as bits of enum octo_lane: RPC, SHIP. A message of one of them,
     * likewise; and whether messages to a node go out by it from now on. Not needed without lanes.
     */
    uint32_t lanes;
    void (*lane_message)(void *context, octo_time_ns now, enum octo_lane lane, octo_node_id from,
                         const uint8_t *bytes, uint32_t size);
    void (*lane_up)(void *context, octo_time_ns now, enum octo_lane lane, octo_node_id node,
                    bool up);
};

/* octo_peers_open listens, and starts to call the others. options are filled, and outlive it.
 * NULL: `why` says what went wrong. */
struct octo_peers *octo_peers_open(uv_loop_t *loop, const struct octo_shim_options *options,
                                   const uint8_t secret[OCTO_TRANSPORT_KEY_BYTES],
                                   uint32_t message_bytes_max, const struct octo_peers_host *host,
                                   char *why, size_t why_bytes) OCTO_MUST_USE;

/* octo_peers_renew: the roster has changed. */
void octo_peers_renew(struct octo_peers *peers);

/* octo_peers_send sends a copy of a message of the kernel, or loses it. octo_peers_try sends one of
 * other bytes: as `send` of struct octo_transport. */
void octo_peers_send(struct octo_peers *peers, octo_node_id to, const uint8_t *message,
                     uint32_t size);
enum octo_err octo_peers_try(struct octo_peers *peers, octo_node_id to, enum octo_lane lane,
                             const uint8_t *bytes, uint32_t size) OCTO_MUST_USE;

/* octo_peers_turn moves what is due: before the loop waits again, and at octo_peers_deadline. */
void octo_peers_turn(struct octo_peers *peers);
octo_time_ns octo_peers_deadline(const struct octo_peers *peers);

bool octo_peers_up(const struct octo_peers *peers, octo_node_id node);
const struct octo_transport_counts *octo_peers_counts(const struct octo_peers *peers);

/* octo_peers_close closes all sockets; the loop has to run once more before octo_peers_free. */
void octo_peers_close(struct octo_peers *peers);
void octo_peers_free(struct octo_peers *peers);

#endif
