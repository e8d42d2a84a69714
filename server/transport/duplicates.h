/* Two processes may run with the key of one node, as after a virtual machine was copied. The
 * transports keep the connections of one of them (docs/kernel/transport.md). Private to server/.
 *
 * Nodes are slots here, and an endpoint is one of octo_transport_noise or of its plain variant.
 */
#ifndef OCTO_SERVER_TRANSPORT_DUPLICATES_H
#define OCTO_SERVER_TRANSPORT_DUPLICATES_H

#include "kernel/kernel.h"

/* A duplicate is reported as the refusal IDENTITY, with one of these bits in `detail`. With the
 * first, the low 16 bits are the port at which the duplicate listens, or 0 if that is unknown. */
#define TRANSPORT_PEER_IS_DUPLICATE (1ull << 32)
#define TRANSPORT_SELF_IS_DUPLICATE (1ull << 33)

enum transport_claim {
    TRANSPORT_CLAIM_WINS = 1,  /* The new connection replaces the present one. */
    TRANSPORT_CLAIM_WAITS,     /* It is declined, and its node dials again. */
    TRANSPORT_CLAIM_DUPLICATE, /* It is declined, and the present one has shown that it is alive. */
};

/* Newcomers have tried to replace a connection from `since` to `last`. Both are 0 at first. */
struct transport_contest {
    octo_time_ns since, last;
};

/* transport_contest_note records an attempt, and returns when the series of attempts began. */
octo_time_ns transport_contest_note(struct transport_contest *contest, octo_time_ns now,
                                    octo_time_ns silence_ns);

/* transport_contest_decide judges an attempt against a connection that last received bytes at
 * `heard`. `silence_ns` is the idle timeout. */
enum transport_claim transport_contest_decide(struct transport_contest *contest, octo_time_ns now,
                                              octo_time_ns heard, octo_time_ns silence_ns);

/* transport_listens_at sets what the endpoint tells its peers about the address of its port. */
void transport_listens_at(struct octo_endpoint *endpoint, const char *host, uint16_t port);

/* transport_holder returns the stream on which a node's messages of a lane arrive, or
 * OCTO_STREAM_NONE. It sets *port to the port at which that process listens, or to 0. */
octo_stream transport_holder(const struct octo_endpoint *endpoint, octo_node_id node,
                             enum octo_lane lane, uint16_t *port);

#endif
