/* A thread may wait for another in a loop without a system call, as Go's runtime does. Only one
 * thread runs, so that loop would never end. The watchdog stops a thread that computes for long,
 * and the probe finds out whether it spins.
 *
 * Real time chooses the moment of that stop, so a probe must leave no mark, and its result must not
 * depend on the moment. */
#include "sim/programs/tracer/spin.h"

#include "kernel/kernel.h"
#include "sim/base/variables.h"
#include "sim/programs/tracer/decode.h"
#include "sim/programs/tracer/memo.h"
#include "sim/programs/tracer/state.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>

#define STEPS_MAX          1000u
#define STEPS_LONG         24000u
#define STEPS_SHORT        32u
#define LIKELY_NS          (200 * OCTO_MS) /* of computing, after which a spin is likely anywhere */
#define LIKELY_AGAIN_NS    (25 * OCTO_MS)  /* once any program has spun */
#define ANY_PAGE           UINT64_MAX
#define PAUSE_NS           250u
#define PAUSES_MAX         512u /* at one address */
#define PAUSES_PER_READING 8u   /* These do not count. */
#define WATCHDOG_SIGNAL    (SIGRTMIN + 3)

static struct {
    timer_t timer;
    struct sigaction before;
    uint64_t first_limit_ns;
    volatile pid_t pid, tid; /* tid 0: no thread runs */
    volatile uint64_t limit_ns, since_ns, used_ns, ticks;
} watchdog;

uint64_t process_cpu_ns(pid_t pid)
{
    struct timespec time = {0};
    clockid_t clock;

    if (clock_getcpuclockid(pid, &clock) == 0)
        (void)clock_gettime(clock, &time);
    return (uint64_t)time.tv_sec * OCTO_SECOND + (uint64_t)time.tv_nsec;
}

uint64_t tracer_cpu_ns(const struct tracee *tracee)
{
    return process_cpu_ns(tracee->process->pid);
}

static void watchdog_look(int signal)
{
    const int saved = errno;

    (void)signal;
    watchdog.ticks++;
    if (watchdog.tid == 0 || watchdog.used_ns != 0)
        return;
    const uint64_t now = process_cpu_ns(watchdog.pid);
    if (watchdog.since_ns == 0) {
        watchdog.since_ns = now;
    } else if (now >= watchdog.since_ns + watchdog.limit_ns) {
        watchdog.used_ns = now - watchdog.since_ns;
        (void)syscall(SYS_tgkill, watchdog.pid, watchdog.tid, SIGSTOP);
    }
    errno = saved;
}

bool watchdog_start(void)
{
    const struct sigaction action = {.sa_handler = watchdog_look, .sa_flags = SA_RESTART};
    struct sigevent event = {.sigev_notify = SIGEV_SIGNAL, .sigev_signo = WATCHDOG_SIGNAL};

    watchdog.first_limit_ns = 1000 * (uint64_t)variable_limit(VARIABLE_PROBE_MICROSECONDS);
    const struct timespec period = {.tv_nsec = (long)watchdog.first_limit_ns / 2};
    if (timer_create(CLOCK_MONOTONIC, &event, &watchdog.timer) != 0)
        return false;
    (void)sigaction(WATCHDOG_SIGNAL, &action, &watchdog.before);
    (void)timer_settime(watchdog.timer, 0, &(struct itimerspec){period, period}, NULL);
    return true;
}

void watchdog_stop(void)
{
    (void)timer_delete(watchdog.timer);
    (void)sigaction(WATCHDOG_SIGNAL, &watchdog.before, NULL);
}

uint64_t watchdog_first_limit(void)
{
    return watchdog.first_limit_ns;
}

void watchdog_begin(const struct tracee *tracee, uint64_t limit_ns)
{
    watchdog.limit_ns = limit_ns;
    watchdog.since_ns = watchdog.used_ns = 0;
    watchdog.pid = tracee->process->pid;
    watchdog.tid = tracee->tid;
}

uint64_t watchdog_end(void)
{
    watchdog.tid = 0;
    return watchdog.used_ns;
}

void watchdog_continue(const struct tracee *tracee)
{
    octo_assert(watchdog.used_ns == 0 && watchdog.pid == tracee->process->pid);
    watchdog.tid = tracee->tid;
}

uint64_t watchdog_ticks(void)
{
    return watchdog.ticks;
}

/* ---- The probe ------------------------------------------------------------------------------- */

static uint64_t registers_hash(const struct tracee *tracee)
{
    struct user_regs_struct registers = tracee->registers;

    registers.orig_rax = 0;
    registers.eflags &= STATUS_FLAGS;
    return octo_hash(&registers, sizeof registers, 0);
}

struct rank {
    uint64_t address, hash;
};

static struct rank rank_of(const struct tracee *tracee)
{
    return (struct rank){tracee->registers.rip, registers_hash(tracee)};
}

static struct rank rank_least(struct rank one, struct rank other)
{
    if (one.address != other.address)
        return one.address < other.address ? one : other;
    return one.hash < other.hash ? one : other;
}

static uint64_t rest_hash(const struct tracee *tracee, bool memory_too)
{
    const struct traced_process *const process = tracee->process;
    struct vectors vectors;

    vectors_load(tracee, &vectors);
    return octo_hash(vectors.bytes, vectors_normalize(process->tracer, &vectors),
                     (memory_too ? memory_hash(tracee->tid, true) : 0) ^ process->random ^
                         octo_mix(clock_of(process)->monotonic_ns));
}

uint64_t tracer_state_hash(const struct tracee *tracee)
{
    struct user_regs_struct registers = tracee->registers;
    struct vectors vectors;

    registers.eflags = registers.r11 = registers.orig_rax = 0; /* These show a debugger's steps. */
    vectors_load(tracee, &vectors);
    return octo_hash(vectors.bytes, vectors_normalize(tracee->process->tracer, &vectors),
                     octo_hash(&registers, sizeof registers, tracer_memory_hash(tracee)));
}

/* A program that has spun will do so in the same pages of code on its other nodes, after its
 * restarts and in later runs. This decides only how soon a loop is found, and never where it stops.
 */
static bool has_spun_in(uint64_t page)
{
    return memo_find(octo_mix(page)) != NULL;
}

static void spin_note(uint64_t page)
{
    if (!has_spun_in(page))
        (void)memo_keep(octo_mix(page), &page, sizeof page);
}

bool spin_is_likely(const struct tracee *tracee, uint64_t computed_ns)
{
    return has_spun_in(tracee->registers.rip / PAGE_BYTES) ||
           computed_ns >= (has_spun_in(ANY_PAGE) ? LIKELY_AGAIN_NS : LIKELY_NS);
}

/* If registers and memory return to the same values, only another thread can end the loop. The
 * thread then moves to the state of the cycle with the least rank, wherever it was stopped. Reading
 * all memory is slow, so it is done once for each cycle of instructions. */
bool spin_probe(struct tracee *tracee, enum probe probe)
{
    const uint32_t most = probe == PROBE_SHORT      ? STEPS_SHORT
                          : probe == PROBE_THOROUGH ? STEPS_MAX
                                                    : STEPS_LONG;
    const uint64_t first = registers_hash(tracee);
    struct rank least = rank_of(tracee);
    uint64_t cycle = 0;
    uint32_t length = 0;

    do {
        if (++length > most || !tracee_step(tracee))
            return false;
        least = rank_least(least, rank_of(tracee));
        cycle += octo_mix(tracee->registers.rip);
    } while (registers_hash(tracee) != first);
    uint64_t *const known = &tracee->process->cycles[cycle % CYCLES_KEPT];
    const uint64_t before = rest_hash(tracee, *known != cycle);
    for (uint32_t i = 0; i < length; i++) {
        spin_note(tracee->registers.rip / PAGE_BYTES);
        if (!tracee_step(tracee))
            return false;
    }
    if (registers_hash(tracee) != first || rest_hash(tracee, *known != cycle) != before)
        return false;
    *known = cycle;
    spin_note(ANY_PAGE);
    while (registers_hash(tracee) != least.hash) {
        if (length-- == 0 || !tracee_step(tracee))
            return false;
    }
    tracee->registers.eflags &= ~(uint64_t)RESUME_FLAG;
    tracee->changed = true;
    return true;
}

/* ---- pause ----------------------------------------------------------------------------------- */

/* Returns how many turns follow this one, if the thread is in the loop of Go's locks. */
static uint32_t turns_left(const struct tracee *tracee)
{
    /* pause; sub $1,%eax; jne to the pause */
    static const uint8_t loop[] = {PAUSE_PATCH, PAUSE_SECOND, 0x83, 0xe8, 0x01, 0x75, 0xf9};
    uint8_t code[sizeof loop];

    if (!tracer_read(tracee, tracee->registers.rip, code, sizeof code) ||
        memcmp(code, loop, sizeof loop) != 0)
        return 0;
    return (uint32_t)tracee->registers.rax - 1;
}

/* Runtimes measure `pause` against the clock, and would never end if it took no time. Others run
 * thousands in a row, and a trap is slow, so an instruction that is not timed loses its patch. */
bool pause_answer(struct tracee *tracee, bool runs_on)
{
    struct pauses *const pauses = &tracee->process->pauses;
    struct shared_clock *const clock = clock_of(tracee->process);
    const uint64_t address = tracee->registers.rip;
    uint16_t *const spent = &pauses->spent[address % PAUSE_SLOTS];
    uint8_t code[2];

    if (!tracer_read(tracee, address, code, sizeof code) || code[0] != PAUSE_PATCH ||
        code[1] != PAUSE_SECOND)
        return false;
    if (clock->budget != pauses->budget)
        *spent -= (uint16_t)octo_min_u64(*spent, PAUSES_PER_READING);
    pauses->budget = clock->budget;
    const uint64_t further =
        runs_on ? octo_min_u64(turns_left(tracee), PAUSES_MAX - 1 - *spent) : 0;
    tracee->registers.rax -= further;
    *spent = (uint16_t)(*spent + further + 1);
    if (*spent == PAUSES_MAX) {
        (void)code_replace(tracee, address, PAUSE_PATCH, PAUSE_FIRST);
        *spent = 0;
    }
    clock->monotonic_ns += (further + 1) * PAUSE_NS;
    tracer_jump(tracee, address + sizeof code);
    return true;
}
