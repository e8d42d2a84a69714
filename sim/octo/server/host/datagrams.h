/* Servers that use QUIC: their datagrams, and the checks of their endpoints. */
#ifndef OCTO_SIM_OCTO_SERVER_HOST_DATAGRAMS_H
#define OCTO_SIM_OCTO_SERVER_HOST_DATAGRAMS_H

#include "sim/octo/server/cluster.h"

struct machine;

void datagrams_create(struct octo_world *world);
/* datagrams_destroy frees the endpoints, which are on the heap of the real process. */
void datagrams_destroy(struct octo_world *world);

/* datagrams_begin selects the transport of a process that starts, and returns the implementation
 * for its server. datagrams_end frees the endpoint of a process that could not do so itself. */
const struct octo_quic *datagrams_begin(struct machine *machine);
void datagrams_end(struct machine *machine);

/* datagrams_send executes the effect SEND, and datagrams_receive is `receive` of the engine. */
void datagrams_send(struct machine *machine, const struct octo_datagram *datagram);
void datagrams_receive(struct octo_host_node *host, octo_node_id from, uint8_t channel,
                       const uint8_t *bytes, uint32_t size);

/* datagrams_up returns true if a process can send in a lane over QUIC. */
bool datagrams_up(const struct machine *machine, uint32_t slot, enum octo_lane lane);

#endif
