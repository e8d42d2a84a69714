#include "sim/run/world_memory.h"

#include "sim/plan.h"

#include <sys/mman.h>
#include <unistd.h>

#define DECOY_BYTES ((size_t)7 << 20)
#define STACK_BYTES 65536u

/* From <sanitizer/asan_interface.h>; NULL without AddressSanitizer. */
void __asan_get_shadow_mapping(size_t *scale, size_t *offset) __attribute__((weak));

static void *map(size_t size)
{
    void *base = mmap(NULL, size, PROT_READ | PROT_WRITE,
                      MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    if (base == MAP_FAILED)
        return NULL;
    (void)madvise(base, size, MADV_HUGEPAGE); /* a world accesses its few megabytes randomly */
    return base;
}

bool sim_block_map(struct sim_block *block, const struct octo_sim_options *options, uint32_t lines,
                   const void *apart)
{
    /* A decoy occupies the address that the system would otherwise choose, with or without address
     * randomisation. */
    void *decoy = apart == NULL ? NULL : map(DECOY_BYTES);
    block->size = octo_world_bytes(options) + octo_plan_room(lines);
    block->base = map(block->size);
    if (block->base != NULL && block->base == apart) {
        void *elsewhere = map(block->size);
        (void)munmap(block->base, block->size);
        block->base = elsewhere;
    }
    if (decoy != NULL)
        (void)munmap(decoy, DECOY_BYTES);
    return block->base != NULL;
}

/* Unpoisoning a whole block would write hundreds of megabytes of shadow memory that no run has
 * touched. Pages of it that are given back read as zeros, which means the same. */
static void shadow_clear(const struct sim_block *block)
{
    size_t scale, offset;

    __asan_get_shadow_mapping(&scale, &offset);
    const size_t span = (size_t)sysconf(_SC_PAGESIZE) << scale;
    const uintptr_t base = (uintptr_t)block->base;
    const size_t head = octo_min_u64(octo_align_up(base, span) - base, block->size);
    size_t whole = (block->size - head) / span * span;
    if (madvise((void *)(((base + head) >> scale) + offset), whole >> scale, MADV_DONTNEED) != 0)
        whole = 0;
    octo_memory_unpoison(block->base, head);
    octo_memory_unpoison((uint8_t *)block->base + head + whole, block->size - head - whole);
}

void sim_block_unmap(struct sim_block *block)
{
    if (block->base == NULL)
        return;
    if (__asan_get_shadow_mapping != NULL)
        shadow_clear(block);
    (void)munmap(block->base, block->size);
    block->base = NULL;
}

void sim_block_fill(const struct sim_block *block, uint8_t pattern, size_t bytes)
{
    if (bytes > block->size)
        bytes = block->size;
    octo_memory_unpoison(block->base, bytes);
    memset(block->base, pattern, bytes);
}

void *sim_shared_map(size_t size)
{
    void *memory = mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    return memory == MAP_FAILED ? NULL : memory;
}

void sim_shared_unmap(void *memory, size_t size)
{
    if (memory != NULL)
        (void)munmap(memory, size);
}

uint64_t sim_resident_bytes(void)
{
    FILE *const file = fopen("/proc/self/statm", "re");
    unsigned long long resident = 0, shared = 0;

    if (file == NULL)
        return 0;
    const bool known = fscanf(file, "%*u %llu %llu", &resident, &shared) == 2;
    (void)fclose(file);
    return known ? (resident - shared) * (uint64_t)sysconf(_SC_PAGESIZE) : 0;
}

__attribute__((noinline)) void sim_stack_fill(uint8_t pattern)
{
    uint8_t below[STACK_BYTES];
    memset(below, pattern, sizeof below);
    __asm__ volatile("" : : "r"(below) : "memory"); /* keeps the memset from being removed */
}
