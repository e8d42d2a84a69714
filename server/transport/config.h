/* The rules that the transports over TCP and over QUIC share. Private to server/. */
#ifndef OCTO_SERVER_TRANSPORT_CONFIG_H
#define OCTO_SERVER_TRANSPORT_CONFIG_H

#include "kernel/kernel.h"

#define TRANSPORT_REDIAL_NS  OCTO_SECOND       /* The default of redial_ns. */
#define TRANSPORT_SILENCE_NS (4 * OCTO_SECOND) /* This is the default of silence_ns. */

/* transport_config_filled fills in the defaults, and adds the lanes that all nodes have. */
struct octo_transport_config transport_config_filled(const struct octo_transport_config *config);

/* transport_peers_ok returns true if the allow-list of the configuration is valid. */
bool transport_peers_ok(const struct octo_transport_config *config);

/* transport_message_admit completes and counts the event for a message that has arrived at the
 * node `self`. Its kind becomes MESSAGE, or REFUSED if the message names another sender or
 * receiver.
 */
void transport_message_admit(octo_node_id self, struct octo_transport_event *event,
                             struct octo_transport_counts *counts);

/* transport_connected returns the set of nodes whose KERNEL lane is up. The endpoint is one of
 * octo_transport_noise or of its plain variant. */
uint32_t transport_connected(const struct octo_endpoint *endpoint);

/* Releases from 0.9.0 on set this bit among the lanes that their handshake announces. The event UP
 * for another peer has TRANSPORT_PEER_MAY_BE_OLD in its `detail`. The refusal VERSION has that
 * detail if the handshake alone shows that a peer is too old. */
#define TRANSPORT_CURRENT         1u
#define TRANSPORT_PEER_MAY_BE_OLD (1ull << 34)

/* The refusal UNWELCOME has this detail if the peer had proved its key before it hung up. */
#define TRANSPORT_PEER_SHOWED_KEY (1ull << 35)

#endif
