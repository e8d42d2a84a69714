/* What a user's state machine sees when it reads the host. Private to sim/.
 *
 * Each state, from its init to its destroy, has clocks, random numbers and a process ID of its own,
 * which follow from the seed. So nodes differ, and so do a node's incarnations and the oracles'
 * replay of the log. A read is no failure: it is noted, and named if the states then differ.
 * host_calls.c has the functions of the C library that this replaces.
 */
#ifndef OCTO_SIM_MACHINE_HOST_READS_H
#define OCTO_SIM_MACHINE_HOST_READS_H

#include "sim/world/world.h"

#include <sys/types.h>

enum host_clock { HOST_CLOCK_WALL, HOST_CLOCK_MONOTONIC, HOST_CLOCK_CPU, HOST_CLOCK_COUNT };
enum host_generator { HOST_GENERATOR_RAND, HOST_GENERATOR_RAND48, HOST_GENERATOR_COUNT };

/* Wall clocks are beyond this time, in 2001, and the other clocks are before it. */
constexpr octo_time_ns HOST_WALL_MIN_NS = 1'000'000'000 * OCTO_SECOND;
/* Process IDs begin above Linux's limit, so that none names a real process. */
constexpr pid_t HOST_PID_MIN = (1 << 22) + 1;
constexpr uint32_t HOST_READS_NOTED = 5;

/* The host of one state. Each source has its own progress, so that a runtime that times its garbage
 * collector changes no date and no random number. */
struct host_view {
    uint64_t number; /* of the state in its world, from 1; 0: the callbacks without a state */
    uint64_t draws;
    octo_time_ns elapsed_ns[HOST_CLOCK_COUNT];
};

/* Zero-initialized, it has no reads. */
struct host_reads {
    struct host_view stateless;
    uint64_t seeded[HOST_GENERATOR_COUNT]; /* in this call of the world */
    struct host_read {
        const char *function, *callback;
    } noted[HOST_READS_NOTED]; /* the latest first */
};

/* The state whose callback runs, or nullptr if that has none. The guard sets it for each call. */
extern thread_local const struct octo_machine_context *host_reader;

/* host_calls_replace makes the process call host_calls.c from now on. It returns false if the
 * system refuses that. host_calls_warn says on standard error if a user's machine is out of reach.
 */
[[nodiscard]] bool host_calls_replace(void);
void host_calls_warn(const struct octo_machine *machine);

/* host_reads_simulated says whether this thread is in a callback. The functions below need that. */
bool host_reads_simulated(void);

/* These return a value for `function`, a string literal, and note the read. Each reading of a clock
 * is later than the one before, so that durations differ too, and a loop that waits ends. */
octo_time_ns host_read_clock(const char *function, enum host_clock clock);
uint64_t host_read_random(const char *function);
pid_t host_read_pid(const char *function);

/* host_clock_pass moves a clock forward, and returns its time. That is not a read. */
octo_time_ns host_clock_pass(enum host_clock clock, octo_time_ns duration);

/* A generator that the running callback has seeded is a function of that seed on real nodes too. */
void host_generator_seed(enum host_generator generator);
bool host_generator_is_seeded(enum host_generator generator);

/* host_reads_explain names the noted reads in a failure that they may have caused. The signature
 * stays as it is, because they may also be harmless. */
void host_reads_explain(const struct host_reads *reads, struct octo_verdict *verdict);

#endif
