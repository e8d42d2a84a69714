/* These replace functions of the C library for everything that is linked statically with the flags
 * of octo-wrap.pc; see docs/linked/libraries.md. During a callback of a node they use its heap,
 * randomness and clocks. At any other time they call the real function.
 *
 * sim/foreign/meson.build lists the same functions.
 */
#include "sim/engine/node.h"
#include "sim/foreign/foreign.h"

#include <errno.h>
#include <pthread.h>
#include <stdlib.h>
#include <sys/time.h>
#include <sys/types.h>
#include <threads.h>
#include <time.h>

/* WRAP declares the real function, and begins the definition of its replacement. */
#define WRAP(type, name, ...)        \
    type __real_##name(__VA_ARGS__); \
    type __wrap_##name(__VA_ARGS__); \
    type __wrap_##name(__VA_ARGS__)

static struct octo_at *node(void)
{
    return octo_wrap_suspended ? NULL : octo_here();
}

/* ---- Globals --------------------------------------------------------------------------------- */

/* The linker defines the first two if the section exists. AddressSanitizer has the third. */
extern char __start_octo_globals[] __attribute__((weak));
extern char __stop_octo_globals[] __attribute__((weak));
void __asan_unpoison_memory_region(const volatile void *at, size_t size) __attribute__((weak));

__attribute__((constructor)) static void globals_register(void)
{
    const size_t size = (uintptr_t)__stop_octo_globals - (uintptr_t)__start_octo_globals;

    /* The section is copied as a whole, with the red zones between its variables. */
    if (size > 0 && __asan_unpoison_memory_region != NULL)
        __asan_unpoison_memory_region(__start_octo_globals, size);
    octo_wrap_globals(__start_octo_globals, size);
}

/* ---- Memory ---------------------------------------------------------------------------------- */

/* Returns the running node, unless the block comes from the real heap. The C library allocates
 * there for its callers, as in getline and asprintf. */
static struct octo_at *owner(const void *block)
{
    struct octo_at *const at = node();

    if (at == NULL || block == NULL)
        return at;
    return (uintptr_t)block - (uintptr_t)at->world->arena.base < at->world->arena.size ? at : NULL;
}

static void *or_enomem(void *block)
{
    if (block == NULL)
        errno = ENOMEM;
    return block;
}

WRAP(void *, malloc, size_t size)
{
    return node() != NULL ? or_enomem(octo_heap_alloc(node(), size)) : __real_malloc(size);
}

WRAP(void *, calloc, size_t count, size_t size)
{
    size_t bytes;

    if (node() == NULL)
        return __real_calloc(count, size);
    void *const block = __builtin_mul_overflow(count, size, &bytes) ? NULL : __wrap_malloc(bytes);
    return or_enomem(block != NULL ? memset(block, 0, bytes) : NULL);
}

WRAP(void, free, void *block)
{
    if (owner(block) != NULL)
        octo_heap_free(node(), block);
    else
        __real_free(block);
}

WRAP(void *, realloc, void *block, size_t size)
{
    if (owner(block) == NULL)
        return __real_realloc(block, size);
    if (block == NULL || size > 0)
        return or_enomem(octo_heap_realloc(node(), block, size));
    octo_heap_free(node(), block); /* as the GNU C library does */
    return NULL;
}

WRAP(void *, reallocarray, void *block, size_t count, size_t size)
{
    size_t bytes;

    if (owner(block) == NULL)
        return __real_reallocarray(block, count, size);
    return __builtin_mul_overflow(count, size, &bytes) ? or_enomem(NULL)
                                                       : __wrap_realloc(block, bytes);
}

WRAP(void *, aligned_alloc, size_t alignment, size_t size)
{
    return node() != NULL ? or_enomem(octo_heap_aligned(node(), alignment, size))
                          : __real_aligned_alloc(alignment, size);
}

WRAP(void *, memalign, size_t alignment, size_t size)
{
    return node() != NULL ? __wrap_aligned_alloc(alignment, size)
                          : __real_memalign(alignment, size);
}

WRAP(int, posix_memalign, void **result, size_t alignment, size_t size)
{
    if (node() == NULL)
        return __real_posix_memalign(result, alignment, size);
    if (alignment < sizeof(void *) || (alignment & (alignment - 1)) != 0)
        return EINVAL;
    void *const block = octo_heap_aligned(node(), alignment, size);
    if (block == NULL)
        return ENOMEM;
    *result = block;
    return 0;
}

WRAP(size_t, malloc_usable_size, void *block)
{
    return owner(block) != NULL ? octo_heap_size(node(), block) : __real_malloc_usable_size(block);
}

WRAP(char *, strndup, const char *text, size_t most)
{
    if (node() == NULL)
        return __real_strndup(text, most);
    const size_t length = strnlen(text, most);
    char *const copy = __wrap_calloc(length + 1, 1);
    return copy != NULL ? memcpy(copy, text, length) : NULL;
}

WRAP(char *, strdup, const char *text)
{
    return node() != NULL ? __wrap_strndup(text, strlen(text)) : __real_strdup(text);
}

/* ---- Randomness ------------------------------------------------------------------------------ */

/* The real generators keep their state outside the world, so seeding them has no effect. */
static long random_31(void)
{
    return (long)(octo_random(node(), "rand") >> 33);
}

WRAP(int, rand, void)
{
    return node() != NULL ? (int)random_31() : __real_rand();
}

WRAP(long, random, void)
{
    return node() != NULL ? random_31() : __real_random();
}

WRAP(long, lrand48, void)
{
    return node() != NULL ? random_31() : __real_lrand48();
}

WRAP(double, drand48, void)
{
    return node() != NULL ? (double)random_31() / 0x1p31 : __real_drand48();
}

static void random_fill(uint8_t *bytes, size_t size)
{
    const uint64_t seed = octo_random(node(), "getrandom");

    for (size_t i = 0; i < size; i++)
        bytes[i] = (uint8_t)(octo_mix(seed + i / 8) >> i % 8 * 8);
}

WRAP(ssize_t, getrandom, void *bytes, size_t size, unsigned flags)
{
    if (node() == NULL)
        return __real_getrandom(bytes, size, flags);
    random_fill(bytes, size);
    return (ssize_t)size;
}

WRAP(int, getentropy, void *bytes, size_t size)
{
    if (node() == NULL)
        return __real_getentropy(bytes, size);
    random_fill(bytes, size);
    return 0;
}

/* ---- Clocks ---------------------------------------------------------------------------------- */

/* Clocks of processor time stay real. The simulator's watchdog reads one in a signal handler. */
WRAP(int, clock_gettime, clockid_t clock, struct timespec *time)
{
    if (clock == CLOCK_PROCESS_CPUTIME_ID || clock == CLOCK_THREAD_CPUTIME_ID || node() == NULL)
        return __real_clock_gettime(clock, time);
    const bool wall =
        clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE || clock == CLOCK_TAI;
    const octo_time_ns now = wall ? octo_wall(node()) : octo_now(node());
    *time = (struct timespec){(time_t)(now / OCTO_SECOND), (long)(now % OCTO_SECOND)};
    return 0;
}

WRAP(int, timespec_get, struct timespec *time, int base)
{
    if (node() == NULL || base != TIME_UTC)
        return __real_timespec_get(time, base);
    (void)__wrap_clock_gettime(CLOCK_REALTIME, time);
    return base;
}

WRAP(int, gettimeofday, struct timeval *time, void *zone)
{
    if (node() == NULL)
        return __real_gettimeofday(time, zone);
    const octo_time_ns now = octo_wall(node());
    if (time != NULL)
        *time = (struct timeval){(time_t)(now / OCTO_SECOND), (long)(now % OCTO_SECOND / 1000)};
    if (zone != NULL)
        memset(zone, 0, sizeof(struct timezone));
    return 0;
}

WRAP(time_t, time, time_t *result)
{
    if (node() == NULL)
        return __real_time(result);
    const time_t now = (time_t)(octo_wall(node()) / OCTO_SECOND);
    if (result != NULL)
        *result = now;
    return now;
}

/* ---- Threads --------------------------------------------------------------------------------- */

static void thread_refuse(const char *function)
{
    if (node() != NULL)
        octo_at_break(
            node(), OCTO_PROPERTY_ASSERT,
            SAY_NODE
            " calls %s, but a simulated node cannot have threads; run their work from `wake`",
            node()->id, function);
}

WRAP(int, pthread_create, pthread_t *thread, const pthread_attr_t *attributes,
     void *(*function)(void *), void *argument)
{
    thread_refuse("pthread_create");
    return __real_pthread_create(thread, attributes, function, argument);
}

WRAP(int, thrd_create, thrd_t *thread, thrd_start_t function, void *argument)
{
    thread_refuse("thrd_create");
    return __real_thrd_create(thread, function, argument);
}
