/* Large blocks that take memory only where they are touched. Private to shim/. */
#ifndef OCTO_SHIM_SYSTEM_PAGES_H
#define OCTO_SHIM_SYSTEM_PAGES_H

#include "server/server.h"

/* This heap allocates with malloc, and reserves large blocks with octo_pages_take. */
extern const struct octo_heap octo_system_heap;

/* octo_pages_take: `size` bytes of zeros; NULL: the system has none. `dense`: much of it will be
 * used, so that huge pages pay. */
void *octo_pages_take(size_t size, bool dense);

/* octo_pages_free gives them back; NULL: nothing happens. */
void octo_pages_free(void *block, size_t size);

#endif
