/* The handler of the shipment lane, which implements shim/ship.h in the event loop. Private to
 * shim/. */
#ifndef OCTO_SHIM_LIBRARY_SHIPS_H
#define OCTO_SHIM_LIBRARY_SHIPS_H

#include "shim/host/host.h"
#include "shim/ship.h"

/* octo_ships_open adds the handler to a host that is not open yet. It returns RANGE for an invalid
 * option, and FULL if there is no memory or thread, with a message in `why`. */
enum octo_err octo_ships_open(struct octo_service *service, struct octo_host *host,
                              const struct octo_ships_options *options, char *why,
                              size_t why_bytes) OCTO_MUST_USE;

#endif
