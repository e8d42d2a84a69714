/* The handler of the lane for shipments: shim/ship.h, within the loop. Private to shim/. */
#ifndef OCTO_SHIM_LIBRARY_SHIPS_H
#define OCTO_SHIM_LIBRARY_SHIPS_H

#include "shim/host/host.h"
#include "shim/ship.h"

/* octo_ships_open adds it to a host that is not open yet. RANGE: an option; FULL: no memory, no
 * thread; `why` says what is wrong. */
enum octo_err octo_ships_open(struct octo_service *service, struct octo_host *host,
                              const struct octo_ships_options *options, char *why,
                              size_t why_bytes) OCTO_MUST_USE;

#endif
