/* Code that a program generates, as a JVM does, has no table of functions, and may be read or
 * rewritten at any time. Its sites are therefore only guessed from their bytes, and get the debug
 * registers of the processor as breakpoints, which no program sees. A wrong guess is never reached.
 *
 * There are few registers. Each period gives them to sites that threads have reached. Those that
 * are free *scout*: in each stretch they watch other sites, until a thread reaches one. */
#include "sim/programs/linux/threads/threads.h"

#define CHUNK_BYTES     (16u * PAGE_BYTES)
#define SEARCHED_BYTES  (32u << 20) /* in one period */
#define OPCODE_BYTES    4u          /* lock, REX, and two of the opcode */
#define SCOUT_STRETCHES 400u        /* in one period */

bool map_is_generated(const struct map *map)
{
    return map != NULL && map->kind == KIND_ANONYMOUS && (map->protection & PROT_EXEC) != 0;
}

/* These are `lock cmpxchg` and `lock xadd`. A JVM's `lock add` is only a fence. */
static bool is_atomic(const uint8_t *code)
{
    const uint8_t *const opcode = code + 1 + (code[1] >> 4 == 4);

    return opcode[0] == 0x0f && (opcode[1] == 0xb1 || opcode[1] == 0xc1);
}

/* Returns false if the chunk has only zeros, as the unused end of a map does. */
static bool chunk_search(const struct thread *thread, uint64_t address, size_t size)
{
    uint8_t code[CHUNK_BYTES + OPCODE_BYTES] = {0};

    if (guest_read(thread, address, code, size) != 0 || memcmp(code, code + 1, size) == 0)
        return false;
    for (const uint8_t *at = code; (at = memchr(at, 0xf0, size - (size_t)(at - code))) != NULL;
         at++) {
        if (is_atomic(at))
            breakpoint_add(thread->process->space, address + (uint64_t)(at - code));
    }
    return true;
}

static void sites_search(const struct thread *thread)
{
    uint64_t searched = 0;

    FOR_MAPS (map, thread->process->space, ALL_ADDRESSES) {
        for (uint64_t at = map->start;
             map_is_generated(map) && at < map->end && searched < SEARCHED_BYTES &&
             chunk_search(thread, at, octo_min_u64(CHUNK_BYTES, map->end - at));
             at += CHUNK_BYTES)
            searched += CHUNK_BYTES;
    }
}

static uint64_t site_share(const struct breakpoint *site, unsigned owner)
{
    if (!site->is_generated)
        return 0;
    return owner == FOR_SCOUT ? site->weight == 0 : site->weight;
}

/* Draws a site for each register. It returns false if there is none to draw. */
static bool sites_arm(const struct thread *thread, unsigned owner, uint64_t bits)
{
    const struct address_space *const space = thread->process->space;
    uint64_t total = 0;

    for (uint32_t i = 0; i < space->breakpoint_count; i++)
        total += site_share(&space->breakpoints[i], owner);
    for (uint32_t i = 0; total > 0 && i < WATCHED_SITES; i++) {
        struct breakpoint *site = space->breakpoints;
        for (uint64_t left = octo_range(octo_mix(bits + i), total); left >= site_share(site, owner);
             site++)
            left -= site_share(site, owner);
        breakpoint_arm(thread, site, owner);
    }
    return total > 0;
}

void generated_disarm(const struct thread *thread, unsigned owners)
{
    struct address_space *const space = thread->process->space;

    for (uint32_t i = 0; i < WATCHED_SITES; i++) {
        if (space->threads.watched[i] != 0)
            breakpoint_disarm(thread, breakpoint_find(space, space->threads.watched[i]), owners);
    }
}

void generated_draw(const struct thread *thread, uint64_t bits)
{
    sites_search(thread);
    (void)sites_arm(thread, FOR_SEED, bits);
    thread->process->space->threads.scouts_left = SCOUT_STRETCHES;
}

void generated_scout(const struct thread *thread, uint64_t bits)
{
    struct space_threads *const threads = &thread->process->space->threads;

    threads->scouts_left = sites_arm(thread, FOR_SCOUT, bits) ? threads->scouts_left - 1 : 0;
}
