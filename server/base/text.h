/* Text that is told: to octoctl as JSON, to Prometheus. Private to server/. */
#ifndef OCTO_SERVER_BASE_TEXT_H
#define OCTO_SERVER_BASE_TEXT_H

#include "kernel/kernel.h"

/* octo_put appends what printf would write. The buffer has room: all that is told has a bound. */
__attribute__((format(printf, 2, 3))) void octo_put(struct octo_buffer *out, const char *format,
                                                    ...);

#endif
