/* A state machine that reads the host, for test_host_reads.py. It compiles as C and as C++.
 * HOST_READS names a row of `sources`, and HOST_USE says what becomes of the value:
 *
 *     result, query, snapshot, digest    it reaches only that
 *     state, init, restore               apply, init or restore stores it
 *     log                                init, apply and destroy print it
 *     outside                            main prints it after the simulation
 */
#include "sim/sim.h"

#include <fcntl.h>
#include <inttypes.h>
#include <pthread.h>
#include <semaphore.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/random.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

#ifdef __cplusplus
#include <chrono>
#include <fstream>
#include <random>
#endif

constexpr uint64_t HOUR_S = 3600;
constexpr uint64_t DAY_S = 24 * HOUR_S;
constexpr uint64_t YEAR_S = 365 * DAY_S;

/* ---- Sources --------------------------------------------------------------------------------- */

static uint64_t seconds(clockid_t id)
{
    struct timespec now;

    octo_assert(clock_gettime(id, &now) == 0);
    return (uint64_t)now.tv_sec;
}

static uint64_t by_gettimeofday(void)
{
    struct timeval now;

    octo_assert(gettimeofday(&now, nullptr) == 0);
    return (uint64_t)now.tv_sec;
}

static uint64_t by_timespec_get(void)
{
    struct timespec now;

    octo_assert(timespec_get(&now, TIME_UTC) == TIME_UTC);
    return (uint64_t)now.tv_sec;
}

static uint64_t duration_ms(void)
{
    const clock_t begin = clock();

    return (uint64_t)(clock() - begin) / (CLOCKS_PER_SEC / 1000);
}

static uint64_t by_read(const char *path, uint8_t *byte)
{
    const int descriptor = open(path, O_RDONLY | O_CLOEXEC);

    octo_assert(descriptor >= 0);
    const ssize_t got = read(descriptor, byte, 1);
    (void)close(descriptor);
    return (uint64_t)got;
}

static uint64_t by_fread(uint8_t *byte)
{
    FILE *const file = fopen("/dev/urandom", "re");

    octo_assert(file != nullptr);
    const size_t got = fread(byte, 1, 1, file);
    (void)fclose(file);
    return got;
}

/* Each wait ends at a deadline that comes from a clock, which has then reached it. */
static uint64_t waits(void)
{
    pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
    pthread_cond_t condition = PTHREAD_COND_INITIALIZER;
    sem_t semaphore;
    struct timespec end, now;

    (void)sem_init(&semaphore, 0, 0);
    (void)pthread_mutex_lock(&mutex);
    for (int kind = 0; kind < 5; kind++) {
        const clockid_t id = kind < 2 ? CLOCK_REALTIME : CLOCK_MONOTONIC;
        (void)clock_gettime(id, &end);
        end.tv_sec += (end.tv_nsec + 100000) / 1000000000;
        end.tv_nsec = (end.tv_nsec + 100000) % 1000000000;
        (void)(kind == 0   ? pthread_cond_timedwait(&condition, &mutex, &end)
               : kind == 1 ? sem_timedwait(&semaphore, &end)
               : kind == 2 ? pthread_cond_clockwait(&condition, &mutex, id, &end)
               : kind == 3 ? sem_clockwait(&semaphore, id, &end)
                           : clock_nanosleep(id, TIMER_ABSTIME, &end, nullptr));
        (void)clock_gettime(id, &now);
        octo_assert(now.tv_sec > end.tv_sec ||
                    (now.tv_sec == end.tv_sec && now.tv_nsec >= end.tv_nsec));
    }
    (void)pthread_mutex_unlock(&mutex);
    return 0;
}

static time_t (*volatile time_pointer)(time_t *) = time;
static uint8_t byte;

#define C_SOURCES(X)                                                 \
    X(seconds, time(nullptr))                                        \
    X(hour, (uint64_t)time(nullptr) / HOUR_S % 24)                   \
    X(year, (uint64_t)time(nullptr) / YEAR_S)                        \
    X(pointer, (uint64_t)time_pointer(nullptr) / YEAR_S)             \
    X(gettimeofday, by_gettimeofday() / DAY_S)                       \
    X(timespec_get, by_timespec_get() / DAY_S)                       \
    X(realtime, seconds(CLOCK_REALTIME) / DAY_S)                     \
    X(monotonic, seconds(CLOCK_MONOTONIC) / DAY_S)                   \
    X(cpu, seconds(CLOCK_THREAD_CPUTIME_ID) / HOUR_S)                \
    X(clock, (uint64_t)clock() / CLOCKS_PER_SEC / HOUR_S)            \
    X(duration, duration_ms())                                       \
    X(rand, rand() & 1)                                              \
    X(random, random() & 1)                                          \
    X(lrand48, lrand48() & 1)                                        \
    X(mrand48, mrand48() < 0)                                        \
    X(drand48, drand48() < 0.5)                                      \
    X(seeded_by_time, (srand((unsigned)time(nullptr)), rand()))      \
    X(seeded, (srand(7), srand48(7), rand() + random() + lrand48())) \
    X(getrandom, getrandom(&byte, 1, 0) == 1 && (byte & 1))          \
    X(getentropy, getentropy(&byte, 1) == 0 && (byte & 1))           \
    X(arc4random, arc4random() & 1)                                  \
    X(arc4random_buf, (arc4random_buf(&byte, 1), byte & 1))          \
    X(arc4random_uniform, arc4random_uniform(2))                     \
    X(read, by_read("/dev/urandom", &byte) == 1 && (byte & 1))       \
    X(read_random, by_read("/dev/random", &byte) == 1 && (byte & 1)) \
    X(read_zero, by_read("/dev/zero", &byte) + byte)                 \
    X(fread, by_fread(&byte) == 1 && (byte & 1))                     \
    X(getpid, getpid())                                              \
    X(kill, kill(getpid(), SIGABRT))                                 \
    X(waits, waits())                                                \
    X(nothing, 0)

#ifdef __cplusplus
#define SOURCES(X)                                                                                \
    C_SOURCES(X)                                                                                  \
    X(system_clock, std::chrono::system_clock::now().time_since_epoch() / std::chrono::hours(24)) \
    X(steady_clock, std::chrono::steady_clock::now().time_since_epoch() / std::chrono::hours(24)) \
    X(random_device, std::random_device()() & 1)                                                  \
    X(ifstream, std::ifstream("/dev/urandom").get() & 1)
#else
#define SOURCES C_SOURCES
#endif

#define DEFINE(name, value)           \
    static uint64_t from_##name(void) \
    {                                 \
        return (uint64_t)(value);     \
    }
SOURCES(DEFINE) /* NOLINT(bugprone-random-generator-seed): those seeds are the subject */

#define ROW(name, value) {#name, from_##name},
static const struct {
    const char *name;
    uint64_t (*read)(void);
} sources[] = {SOURCES(ROW)};

static uint64_t (*source)(void);
static const char *use;

static uint64_t value_for(const char *place)
{
    return strcmp(use, place) == 0 ? source() : 0;
}

/* ---- The state machine ----------------------------------------------------------------------- */

struct state {
    uint64_t sum, stored;
};

static struct state *state_of(const struct octo_machine_context *context)
{
    return (struct state *)context->state;
}

static void log_line(const char *callback, const struct octo_machine_context *context)
{
    if (strcmp(use, "log") == 0)
        (void)fprintf(stderr, "%s %p %" PRIu64 "\n", callback, context->state, source());
}

static enum octo_err host_init(struct octo_machine_context *context)
{
    context->state = octo_alloc(context->allocator, sizeof(struct state));
    state_of(context)->sum = 0;
    state_of(context)->stored = value_for("init");
    log_line("init", context);
    return OCTO_ERR_OK;
}

static void host_destroy(struct octo_machine_context *context)
{
    log_line("destroy", context);
}

static bool host_reads(const uint8_t *command, uint32_t size)
{
    return size > 0 && command[0] == 0;
}

static void host_query(const struct octo_machine_context *context, const uint8_t *, uint32_t,
                       struct octo_buffer *result)
{
    octo_put_u64(result->bytes, state_of(context)->sum + value_for("query"));
    result->size = 8;
}

static void host_apply(struct octo_machine_context *context, const uint8_t *command, uint32_t size,
                       struct octo_buffer *result)
{
    state_of(context)->sum += size > 0 ? command[0] : 0;
    state_of(context)->stored += value_for("state");
    log_line("apply", context);
    octo_put_u64(result->bytes, state_of(context)->sum + value_for("result"));
    result->size = 8;
}

static bool host_snapshot(const struct octo_machine_context *context, uint64_t *,
                          struct octo_buffer *out)
{
    if (out->capacity < 24)
        return false;
    octo_put_u64(out->bytes, state_of(context)->sum);
    octo_put_u64(out->bytes + 8, state_of(context)->stored);
    octo_put_u64(out->bytes + 16, value_for("snapshot"));
    out->size = 24;
    return true;
}

static enum octo_err host_restore(struct octo_machine_context *context, const uint8_t *bytes,
                                  uint32_t size, bool)
{
    if (size == 24) {
        state_of(context)->sum = octo_get_u64(bytes);
        state_of(context)->stored = octo_get_u64(bytes + 8) + value_for("restore");
    }
    return OCTO_ERR_OK;
}

static uint64_t host_digest(const struct octo_machine_context *context)
{
    return octo_hash(context->state, sizeof(struct state), value_for("digest"));
}

static void host_sample(const struct octo_workload *, uint64_t random, uint64_t,
                        struct octo_buffer *command)
{
    command->bytes[0] = (uint8_t)(random % 4);
    command->size = 1;
}

int main(int argc, char **argv)
{
    static struct octo_machine machine;
    const char *const name = getenv("HOST_READS");

    use = getenv("HOST_USE");
    for (size_t i = 0; name != nullptr && i < sizeof sources / sizeof *sources; i++) {
        if (strcmp(sources[i].name, name) == 0)
            source = sources[i].read;
    }
    if (source == nullptr || use == nullptr)
        return 2;
    machine.name = "host";
    machine.version = 1;
    machine.init = host_init;
    machine.destroy = host_destroy;
    machine.apply = host_apply;
    machine.query = host_query;
    machine.reads = host_reads;
    machine.snapshot = host_snapshot;
    machine.restore = host_restore;
    machine.digest = host_digest;
    machine.sample = host_sample;
    const int status = octo_sim_main(argc, argv, &machine);
    if (strcmp(use, "outside") == 0)
        (void)printf("outside %" PRIu64 " %d\n", source(), (int)gettid());
    return status;
}
