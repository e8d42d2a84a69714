/* Large blocks that take memory only where they are touched. Private to shim/. */
#ifndef OCTO_SHIM_SYSTEM_PAGES_H
#define OCTO_SHIM_SYSTEM_PAGES_H

#include "server/server.h"

/* This heap allocates with malloc, and reserves large blocks with octo_pages_take. */
extern const struct octo_heap octo_system_heap;

/* octo_pages_take returns `size` bytes of zeros, or NULL if the system has no memory. `dense` means
 * that much of the block will be used, so huge pages pay off. */
void *octo_pages_take(size_t size, bool dense);

/* octo_pages_free releases such a block. NULL is ignored. */
void octo_pages_free(void *block, size_t size);

#endif
