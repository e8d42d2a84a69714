/* The encrypted transport, for worlds. Its bytes are those of octo_transport_noise. */
#ifndef OCTO_SIM_OCTO_SERVER_HOST_CURVE_H
#define OCTO_SIM_OCTO_SERVER_HOST_CURVE_H

#include "sim/world/world.h"

struct curve;

/* curve_create returns a transport that lives in the world, and that only a running world may use
 * for endpoints. */
const struct octo_transport *curve_create(struct octo_world *world);

#endif
