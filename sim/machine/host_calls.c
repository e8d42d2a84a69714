/* These replace the functions through which a state machine reads the host (host_reads.h). Outside
 * a callback they call the real function. docs/linked/machines.md lists them. */
#include "sim/engine/registry.h"
#include "sim/foreign/imports.h"
#include "sim/machine/host_reads.h"

#include <errno.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <sys/time.h>
#include <time.h>

/* REPLACE declares the pointer to the real function, and begins the replacement. */
#define REPLACE(type, name, ...)             \
    static type (*real_##name)(__VA_ARGS__); \
    static type simulated_##name(__VA_ARGS__)

/* ---- Clocks ---------------------------------------------------------------------------------- */

static struct timespec timespec_of(octo_time_ns time)
{
    return (struct timespec){(time_t)(time / OCTO_SECOND), (long)(time % OCTO_SECOND)};
}

static octo_time_ns nanoseconds_of(const struct timespec *time)
{
    return (octo_time_ns)time->tv_sec * OCTO_SECOND + (octo_time_ns)time->tv_nsec;
}

static enum host_clock clock_of(clockid_t id)
{
    if (id == CLOCK_REALTIME || id == CLOCK_REALTIME_COARSE || id == CLOCK_REALTIME_ALARM ||
        id == CLOCK_TAI)
        return HOST_CLOCK_WALL;
    return id < 0 || id == CLOCK_PROCESS_CPUTIME_ID || id == CLOCK_THREAD_CPUTIME_ID
               ? HOST_CLOCK_CPU
               : HOST_CLOCK_MONOTONIC;
}

REPLACE(int, clock_gettime, clockid_t id, struct timespec *time)
{
    const int result = real_clock_gettime(id, time);

    if (result == 0 && host_reads_simulated())
        *time = timespec_of(host_read_clock("clock_gettime", clock_of(id)));
    return result;
}

REPLACE(int, timespec_get, struct timespec *time, int base)
{
    const int result = real_timespec_get(time, base);

    if (result == TIME_UTC && host_reads_simulated())
        *time = timespec_of(host_read_clock("timespec_get", HOST_CLOCK_WALL));
    return result;
}

REPLACE(int, gettimeofday, struct timeval *time, void *zone)
{
    const int result = real_gettimeofday(time, zone);

    if (result == 0 && time != nullptr && host_reads_simulated()) {
        const struct timespec now = timespec_of(host_read_clock("gettimeofday", HOST_CLOCK_WALL));
        *time = (struct timeval){now.tv_sec, now.tv_nsec / 1000};
    }
    return result;
}

REPLACE(time_t, time, time_t *result)
{
    if (!host_reads_simulated())
        return real_time(result);
    const time_t now = timespec_of(host_read_clock("time", HOST_CLOCK_WALL)).tv_sec;
    if (result != nullptr)
        *result = now;
    return now;
}

REPLACE(clock_t, clock, void)
{
    if (!host_reads_simulated())
        return real_clock();
    return (clock_t)(host_read_clock("clock", HOST_CLOCK_CPU) / (OCTO_SECOND / CLOCKS_PER_SEC));
}

/* ---- Deadlines ------------------------------------------------------------------------------- */

/* A deadline that comes from a simulated clock may be years away on the real one. */
struct wait {
    struct timespec deadline;
    enum host_clock clock;
    octo_time_ns duration;
};

/* Returns the deadline for the real function. The size of a time tells its clock, which a condition
 * variable does not. A deadline that is more than a day from that clock has another origin. */
static const struct timespec *wait_begin(struct wait *wait, const struct timespec *deadline)
{
    constexpr octo_time_ns day = 86400 * OCTO_SECOND;

    wait->duration = 0;
    if (deadline == nullptr || !host_reads_simulated())
        return deadline;
    const octo_time_ns end = nanoseconds_of(deadline);
    const bool wall = end >= HOST_WALL_MIN_NS;
    wait->clock = wall ? HOST_CLOCK_WALL : HOST_CLOCK_MONOTONIC;
    const octo_time_ns now = host_clock_pass(wait->clock, 0);
    if ((end > now ? end - now : now - end) > day)
        return deadline;
    wait->duration = end > now ? end - now : 0;
    (void)real_clock_gettime(wall ? CLOCK_REALTIME : CLOCK_MONOTONIC, &wait->deadline);
    wait->deadline = timespec_of(nanoseconds_of(&wait->deadline) + wait->duration);
    return &wait->deadline;
}

/* WAIT is the body of a function that returns `expiry` at its `deadline`. Its arguments follow. */
#define WAIT(name, expiry, ...)                           \
    struct wait wait;                                     \
    deadline = wait_begin(&wait, deadline);               \
    const int result = real_##name(__VA_ARGS__);          \
    if (wait.duration > 0 && (expiry))                    \
        (void)host_clock_pass(wait.clock, wait.duration); \
    return result

REPLACE(int, clock_nanosleep, clockid_t id, int flags, const struct timespec *deadline,
        struct timespec *left)
{
    if ((flags & TIMER_ABSTIME) == 0)
        return real_clock_nanosleep(id, flags, deadline, left);
    WAIT(clock_nanosleep, result == 0, id, flags, deadline, left);
}

REPLACE(int, pthread_cond_timedwait, pthread_cond_t *condition, pthread_mutex_t *mutex,
        const struct timespec *deadline)
{
    WAIT(pthread_cond_timedwait, result == ETIMEDOUT, condition, mutex, deadline);
}

REPLACE(int, pthread_cond_clockwait, pthread_cond_t *condition, pthread_mutex_t *mutex,
        clockid_t id, const struct timespec *deadline)
{
    WAIT(pthread_cond_clockwait, result == ETIMEDOUT, condition, mutex, id, deadline);
}

REPLACE(int, sem_timedwait, sem_t *semaphore, const struct timespec *deadline)
{
    WAIT(sem_timedwait, result != 0 && errno == ETIMEDOUT, semaphore, deadline);
}

REPLACE(int, sem_clockwait, sem_t *semaphore, clockid_t id, const struct timespec *deadline)
{
    WAIT(sem_clockwait, result != 0 && errno == ETIMEDOUT, semaphore, id, deadline);
}

/* ---- Generators with a global state ---------------------------------------------------------- */

/* DRAW defines a function of a generator. `value` makes its result of the word `bits`. */
#define DRAW(type, name, generator, value)                                  \
    REPLACE(type, name, void)                                               \
    {                                                                       \
        if (!host_reads_simulated() || host_generator_is_seeded(generator)) \
            return real_##name();                                           \
        const uint64_t bits = host_read_random(#name);                      \
        return (type)(value);                                               \
    }

DRAW(int, rand, HOST_GENERATOR_RAND, bits >> 33)
DRAW(long, random, HOST_GENERATOR_RAND, bits >> 33)
DRAW(long, lrand48, HOST_GENERATOR_RAND48, bits >> 33)
DRAW(long, mrand48, HOST_GENERATOR_RAND48, (int32_t)bits)
DRAW(double, drand48, HOST_GENERATOR_RAND48, (double)(bits >> 16) / 0x1p48)

static void seeded(enum host_generator generator)
{
    if (host_reads_simulated())
        host_generator_seed(generator);
}

REPLACE(void, srand, unsigned seed)
{
    seeded(HOST_GENERATOR_RAND);
    real_srand(seed);
}

REPLACE(void, srandom, unsigned seed)
{
    seeded(HOST_GENERATOR_RAND);
    real_srandom(seed);
}

REPLACE(char *, initstate, unsigned seed, char *state, size_t size)
{
    seeded(HOST_GENERATOR_RAND);
    return real_initstate(seed, state, size);
}

REPLACE(char *, setstate, char *state)
{
    seeded(HOST_GENERATOR_RAND);
    return real_setstate(state);
}

REPLACE(void, srand48, long seed)
{
    seeded(HOST_GENERATOR_RAND48);
    real_srand48(seed);
}

REPLACE(unsigned short *, seed48, unsigned short *seed)
{
    seeded(HOST_GENERATOR_RAND48);
    return real_seed48(seed);
}

REPLACE(void, lcong48, unsigned short *parameters)
{
    seeded(HOST_GENERATOR_RAND48);
    real_lcong48(parameters);
}

/* ---- Entropy --------------------------------------------------------------------------------- */

/* The real function comes first, for its errors and a sanitizer's checks. */
static void overwrite(const char *function, void *bytes, size_t size)
{
    if (!host_reads_simulated())
        return;
    const uint64_t seed = host_read_random(function);
    for (size_t i = 0; i < size; i++)
        ((uint8_t *)bytes)[i] = (uint8_t)(octo_mix(seed + i / 8) >> i % 8 * 8);
}

REPLACE(ssize_t, getrandom, void *bytes, size_t size, unsigned flags)
{
    const ssize_t got = real_getrandom(bytes, size, flags);

    if (got > 0)
        overwrite("getrandom", bytes, (size_t)got);
    return got;
}

REPLACE(int, getentropy, void *bytes, size_t size)
{
    const int result = real_getentropy(bytes, size);

    if (result == 0)
        overwrite("getentropy", bytes, size);
    return result;
}

REPLACE(void, arc4random_buf, void *bytes, size_t size)
{
    real_arc4random_buf(bytes, size);
    overwrite("arc4random_buf", bytes, size);
}

REPLACE(uint32_t, arc4random, void)
{
    return host_reads_simulated() ? (uint32_t)host_read_random("arc4random") : real_arc4random();
}

REPLACE(uint32_t, arc4random_uniform, uint32_t bound)
{
    if (bound < 2 || !host_reads_simulated())
        return real_arc4random_uniform(bound);
    return (uint32_t)(host_read_random("arc4random_uniform") % bound);
}

/* This is std::random_device::_M_getval of libstdc++, which may ask the processor. */
REPLACE(unsigned, random_device, void *device)
{
    return host_reads_simulated() ? (unsigned)host_read_random("std::random_device")
                                  : real_random_device(device);
}

static void device_overwrite(int descriptor, void *bytes, size_t size)
{
    struct stat status;

    if (descriptor < 0 || fstat(descriptor, &status) != 0 || !S_ISCHR(status.st_mode))
        return;
    if (status.st_rdev == makedev(1, 8))
        overwrite("/dev/random", bytes, size);
    else if (status.st_rdev == makedev(1, 9))
        overwrite("/dev/urandom", bytes, size);
}

static ssize_t after_read(ssize_t got, int descriptor, void *bytes)
{
    if (got > 0 && host_reads_simulated())
        device_overwrite(descriptor, bytes, (size_t)got);
    return got;
}

static size_t after_fread(size_t got, FILE *file, void *bytes, size_t size)
{
    if (got > 0 && host_reads_simulated())
        device_overwrite(fileno(file), bytes, got * size);
    return got;
}

REPLACE(ssize_t, read, int descriptor, void *bytes, size_t size)
{
    return after_read(real_read(descriptor, bytes, size), descriptor, bytes);
}

REPLACE(ssize_t, read_checked, int descriptor, void *bytes, size_t size, size_t capacity)
{
    return after_read(real_read_checked(descriptor, bytes, size, capacity), descriptor, bytes);
}

REPLACE(size_t, fread, void *bytes, size_t size, size_t count, FILE *file)
{
    return after_fread(real_fread(bytes, size, count, file), file, bytes, size);
}

REPLACE(size_t, fread_checked, void *bytes, size_t capacity, size_t size, size_t count, FILE *file)
{
    return after_fread(real_fread_checked(bytes, capacity, size, count, file), file, bytes, size);
}

/* ---- The process ----------------------------------------------------------------------------- */

REPLACE(pid_t, getpid, void)
{
    return host_reads_simulated() ? host_read_pid("getpid") : real_getpid();
}

/* kill(getpid(), SIGABRT) must still be a crash. */
REPLACE(int, kill, pid_t process, int signal)
{
    return real_kill(process >= HOST_PID_MIN && host_reads_simulated() ? real_getpid() : process,
                     signal);
}

/* ---- The table ------------------------------------------------------------------------------- */

#define NAMED(symbol, name) {symbol, (void (*)(void))simulated_##name, &real_##name}
#define PLAIN(name)         {#name, (void (*)(void))simulated_##name, &real_##name}

static const struct import imports[] = {
    PLAIN(clock_gettime),
    PLAIN(timespec_get),
    PLAIN(gettimeofday),
    PLAIN(time),
    PLAIN(clock),
    PLAIN(clock_nanosleep),
    PLAIN(pthread_cond_timedwait),
    PLAIN(pthread_cond_clockwait),
    PLAIN(sem_timedwait),
    PLAIN(sem_clockwait),
    PLAIN(rand),
    PLAIN(random),
    PLAIN(lrand48),
    PLAIN(mrand48),
    PLAIN(drand48),
    PLAIN(srand),
    PLAIN(srandom),
    PLAIN(initstate),
    PLAIN(setstate),
    PLAIN(srand48),
    PLAIN(seed48),
    PLAIN(lcong48),
    PLAIN(getrandom),
    PLAIN(getentropy),
    PLAIN(arc4random_buf),
    PLAIN(arc4random),
    PLAIN(arc4random_uniform),
    NAMED("_ZNSt13random_device9_M_getvalEv", random_device),
    PLAIN(read),
    NAMED("__read_chk", read_checked),
    PLAIN(fread),
    NAMED("__fread_chk", fread_checked),
    PLAIN(getpid),
    PLAIN(kill),
};

bool host_calls_replace(void)
{
    return imports_redirect(imports, sizeof imports / sizeof *imports);
}

void host_calls_warn(const struct octo_machine *machine)
{
    if (machine != &octo_machine_kv && user_engine() == nullptr && !imports_reach("clock_gettime"))
        (void)fputs("warning: a state machine that reads the host's clock or random numbers may "
                    "pass, because this program is linked with -static or a static sanitizer; "
                    "link it dynamically (clang: -shared-libsan)\n",
                    stderr);
}
