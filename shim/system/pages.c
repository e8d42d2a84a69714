#include "shim/system/pages.h"

#include "kernel/kernel.h"

#include <stdlib.h>
#include <sys/mman.h>

void *octo_pages_take(size_t size, bool dense)
{
    void *block = mmap(NULL, size, PROT_READ | PROT_WRITE,
                       MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);

    if (block == MAP_FAILED)
        return NULL;
    if (dense)
        (void)madvise(block, size, MADV_HUGEPAGE); /* fewer misses where the system has them */
    return block;
}

void octo_pages_free(void *block, size_t size)
{
    if (block == NULL)
        return;
    octo_memory_unpoison(block, size); /* The next mapping here may be a stack. */
    munmap(block, size);
}

static void *heap_resize(void *context, void *block, size_t old_size, size_t size)
{
    (void)context;
    (void)old_size;
    if (size > 0)
        return realloc(block, size);
    free(block);
    return NULL;
}

static void *heap_reserve(void *context, size_t size, bool dense)
{
    (void)context;
    return octo_pages_take(size, dense);
}

static void heap_release(void *context, void *block, size_t size)
{
    (void)context;
    octo_pages_free(block, size);
}

const struct octo_heap octo_system_heap = {
    .resize = heap_resize, .reserve = heap_reserve, .release = heap_release};
