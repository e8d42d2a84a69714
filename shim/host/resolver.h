/* Looks up host names. Each look-up has a thread of its own, so one that hangs delays neither the
 * others nor the end of the process. Private to shim/. */
#ifndef OCTO_SHIM_HOST_RESOLVER_H
#define OCTO_SHIM_HOST_RESOLVER_H

#include "server/server.h"

struct octo_host;

/* octo_resolver_begin executes LOOK_UP. The loop delivers LOOKED_UP. */
void octo_resolver_begin(struct octo_host *host, const struct octo_server_effect *effect);

/* octo_resolver_cancel returns false if the connection is not a look-up. */
bool octo_resolver_cancel(struct octo_host *host, octo_connection connection);

/* octo_resolver_wait waits up to a second for the look-up in flight, if there is one. */
void octo_resolver_wait(struct octo_host *host);

/* octo_resolver_close cancels all look-ups. */
void octo_resolver_close(struct octo_host *host);

#endif
