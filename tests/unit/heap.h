/* The C library's heap, for the parts of a server. */
#ifndef OCTO_TESTS_UNIT_HEAP_H
#define OCTO_TESTS_UNIT_HEAP_H

#include "server/base/allocator.h"

#include <stdlib.h>

static inline void *test_heap_resize(void *context, void *block, size_t old_size, size_t size)
{
    (void)context;
    (void)old_size;
    if (size > 0)
        return realloc(block, size);
    free(block);
    return NULL;
}

#define TEST_HEAP ((struct octo_heap){.resize = test_heap_resize})

#endif
