#include "shim/system/pages.h"

#include "kernel/kernel.h"

#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

#define HUGE_PAGE_BYTES (2u << 20)

/* Linux aligns a mapping to huge pages only if it consists of whole ones. */
static size_t mapped_bytes(size_t size)
{
    return size < HUGE_PAGE_BYTES ? size : octo_align_up(size, HUGE_PAGE_BYTES);
}

void *octo_pages_take(size_t size, bool dense)
{
    void *block = mmap(NULL, mapped_bytes(size), PROT_READ | PROT_WRITE,
                       MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);

    if (block == MAP_FAILED)
        return NULL;
    if (dense)
        /* fewer TLB misses if the system has huge pages */
        (void)madvise(block, size, MADV_HUGEPAGE);
    return block;
}

void octo_pages_free(void *block, size_t size)
{
    if (block == NULL)
        return;
    octo_memory_unpoison(block, size); /* The next mapping here may be a stack. */
    munmap(block, mapped_bytes(size));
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

static void heap_forget(void *context, void *part, size_t size)
{
    const size_t page = (size_t)sysconf(_SC_PAGESIZE);
    const size_t skip = octo_align_up((uintptr_t)part, page) - (uintptr_t)part;

    (void)context;
    if (size >= skip + page)
        (void)madvise((uint8_t *)part + skip, (size - skip) / page * page, MADV_DONTNEED);
}

const struct octo_heap octo_system_heap = {
    .resize = heap_resize, .reserve = heap_reserve, .release = heap_release, .forget = heap_forget};
