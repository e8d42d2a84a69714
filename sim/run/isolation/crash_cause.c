/* Everything here runs in a process whose memory may be damaged. It records the cause first, and
 * only then does what may fail: walking the stack and flushing streams. */
#include "sim/run/isolation/crash_cause.h"

#include <errno.h>
#include <execinfo.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <time.h>
#include <ucontext.h>
#include <unistd.h>

#define HANDLER_STACK_BYTES (128u << 10)
/* an overflow faults at most this far below the stack pointer */
#define BELOW_STACK_BYTES   (64u << 10)
#define TICK_US             10000
#define EXIT_DIED           1

/* Each of these is NULL unless its runtime is linked. */
#define WEAK __attribute__((weak))
WEAK const char *const *__cxa_current_exception_type(void); /* a std::type_info */
WEAK void __sanitizer_set_death_callback(void (*callback)(void));
WEAK const char *__asan_get_report_description(void);
WEAK void __ubsan_get_current_report_data(const char **kind, const char **message,
                                          const char **file, unsigned *line, unsigned *column,
                                          char **address);

/* The runtimes call these. A program's own definitions take precedence. */
WEAK void __asan_on_error(void);
WEAK void __ubsan_on_report(void);
[[noreturn]] WEAK void __assert_fail(const char *expression, const char *file, unsigned line,
                                     const char *function);

static const int fatal[] = {SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGABRT, SIGTRAP, SIGSYS};
#define FATAL (sizeof fatal / sizeof fatal[0])

static struct sim_crash_cause *death;
static sim_crash_cause_report *report;
static struct sigaction before[FATAL];
static uintptr_t stack_top;
static uint64_t reported_serial = UINT64_MAX;

static struct {
    uint64_t limit_ns;
    bool stop;
    uint64_t serial, since_ns, spent_ns; /* of the call that the last tick interrupted */
} timer;

const char *sim_crash_cause_text(enum sim_cause cause, int signal)
{
    switch (cause) {
    case SIM_CAUSE_STACK:
        return "stack overflow";
    case SIM_CAUSE_ASSERT:
        return "failed assertion";
    case SIM_CAUSE_EXCEPTION:
        return "uncaught exception";
    case SIM_CAUSE_SANITIZER:
        return "sanitizer error";
    case SIM_CAUSE_EXIT:
        return "exit";
    case SIM_CAUSE_LOOP:
        return "CPU limit exceeded";
    case SIM_CAUSE_SIGNAL:
        break;
    }
    switch (signal) {
    case SIGSEGV:
        return "segmentation fault";
    case SIGBUS:
        return "bus error";
    case SIGFPE:
        return "division by zero, or the like";
    case SIGILL:
        return "illegal instruction";
    case SIGABRT:
        return "abort";
    case SIGTRAP:
        return "trap instruction";
    case SIGSYS:
        return "bad system call";
    default:
        return NULL;
    }
}

bool sim_crash_cause_sanitized(void)
{
    return __sanitizer_set_death_callback != NULL;
}

/* ---- Recording ------------------------------------------------------------------------------- */

static bool in_callback(void)
{
    return death != NULL && death->call.name != NULL;
}

/* Keeps the frames from `caller` outwards. They are return addresses, which may lie just past the
 * end of a function that never returns, so each is moved back into its call. `exact` is the address
 * of a faulting instruction, which stays as it is. */
static void frames_record(void *caller, uintptr_t exact)
{
    void *frames[SIM_CRASH_CAUSE_FRAMES + 8];
    const int count = backtrace(frames, (int)(sizeof frames / sizeof frames[0]));
    int from = 0;

    while (from < count && frames[from] != caller)
        from++;
    for (size_t i = 0; i < SIM_CRASH_CAUSE_FRAMES && from < count; i++, from++)
        death->frames[i] = (char *)frames[from] - ((uintptr_t)frames[from] != exact);
}

/* Only the first cause in a call counts: for example a failed assertion, and not the abort that
 * follows. */
static bool record(enum sim_cause cause, int signal, const char *detail)
{
    if (death == NULL ||
        (in_callback() && death->cause != 0 && death->serial == death->call.serial))
        return false;
    memset(death->frames, 0, sizeof death->frames);
    memset(death->detail, 0, sizeof death->detail);
    if (detail != NULL)
        memcpy(death->detail, detail, strnlen(detail, sizeof death->detail - 1));
    death->signal = signal;
    death->serial = death->call.serial;
    death->cause = cause;
    return true;
}

/* Flushing shows what the callback printed, and tells the next attempt how much of the trace has
 * been written. It is safe enough: the simulator is not inside stdio while a callback runs. */
static void dying(void)
{
    if (report == NULL)
        _exit(EXIT_DIED);
    if (in_callback() && reported_serial == death->call.serial)
        return;
    reported_serial = death->call.serial;
    report(death);
    if (in_callback())
        death->flushed = fflush(NULL) == 0;
}

/* ---- Signals --------------------------------------------------------------------------------- */

struct registers {
    uintptr_t instruction, stack; /* 0: unknown on this architecture */
};

static struct registers registers_of(const ucontext_t *context)
{
#if defined(__x86_64__)
    return (struct registers){(uintptr_t)context->uc_mcontext.gregs[REG_RIP],
                              (uintptr_t)context->uc_mcontext.gregs[REG_RSP]};
#elif defined(__aarch64__)
    return (struct registers){context->uc_mcontext.pc, context->uc_mcontext.sp};
#else
    (void)context;
    return (struct registers){0, 0};
#endif
}

static const char *exception_type(void)
{
    const char *const *const type =
        __cxa_current_exception_type != NULL ? __cxa_current_exception_type() : NULL;

    return type != NULL ? type[1] : NULL; /* the name follows the virtual table's address */
}

static void on_fatal(int number, siginfo_t *info, void *context)
{
    const struct registers registers = registers_of(context);
    const uintptr_t address = (uintptr_t)info->si_addr;
    const bool fault = info->si_code > 0; /* not sent by kill or raise */
    const char *const exception = number == SIGABRT ? exception_type() : NULL;

    /* The point at which a stack overflows depends on the size of the environment, so no frames are
     * recorded for it. */
    if (number == SIGSEGV && fault && registers.stack != 0 && address < stack_top &&
        address + BELOW_STACK_BYTES >= registers.stack)
        (void)record(SIM_CAUSE_STACK, number, NULL);
    else if (record(exception != NULL ? SIM_CAUSE_EXCEPTION : SIM_CAUSE_SIGNAL, number, exception))
        frames_record(__builtin_return_address(0), registers.instruction);
    dying();
    for (size_t i = 0; i < FATAL; i++) {
        if (fatal[i] == number)
            (void)sigaction(number, &before[i], NULL);
    }
    if (!fault || number == SIGTRAP || number == SIGSYS)
        (void)raise(number); /* otherwise the same instruction faults again */
}

static void on_tick(int number)
{
    const int saved = errno;
    struct timespec now;

    (void)number;
    /* In a callback, the C library's function gives a simulated time. */
    (void)syscall(SYS_clock_gettime, CLOCK_THREAD_CPUTIME_ID, &now);
    errno = saved;
    const uint64_t now_ns = (uint64_t)now.tv_sec * OCTO_SECOND + (uint64_t)now.tv_nsec;
    if (!in_callback() || death->call.serial != timer.serial) {
        death->longest_ns = octo_max_u64(death->longest_ns, timer.spent_ns);
        timer.serial = death->call.serial;
        timer.since_ns = now_ns;
    }
    timer.spent_ns = now_ns - timer.since_ns;
    /* A process that is already dying may take its time: a sanitizer's report is slow. */
    if (timer.spent_ns < timer.limit_ns || reported_serial == death->call.serial)
        return;
    death->cause = 0; /* an earlier cause was not fatal */
    (void)record(SIM_CAUSE_LOOP, 0, NULL);
    dying();
    if (!timer.stop)
        _exit(EXIT_DIED);
    (void)raise(SIGTRAP);
}

/* ---- Hooks of the runtimes ------------------------------------------------------------------- */

static void on_program_exit(void)
{
    if (!in_callback())
        return;
    if (record(SIM_CAUSE_EXIT, 0, NULL))
        frames_record(__builtin_return_address(0), 0);
    dying();
}

static void sanitizer_stops(void *caller)
{
    if (!in_callback())
        return;
    if (record(SIM_CAUSE_SANITIZER, 0,
               __asan_get_report_description != NULL ? __asan_get_report_description() : NULL))
        frames_record(caller, 0);
    dying();
}

static void on_sanitizer_death(void)
{
    sanitizer_stops(__builtin_return_address(0));
}

/* This runs before the report is symbolized, which the minimizer cannot afford for each replay. */
void __asan_on_error(void)
{
    if (report == NULL)
        sanitizer_stops(__builtin_return_address(0));
}

/* The error may be recoverable, so the process goes on. */
void __ubsan_on_report(void)
{
    const char *kind = NULL, *message, *file;
    unsigned line, column;
    char *address;

    if (!in_callback() || __ubsan_get_current_report_data == NULL)
        return;
    __ubsan_get_current_report_data(&kind, &message, &file, &line, &column, &address);
    if (record(SIM_CAUSE_SANITIZER, 0, kind))
        frames_record(__builtin_return_address(0), 0);
}

/* Replaces the C library's function behind assert(), which does not expose the expression. */
[[noreturn]] void __assert_fail(const char *expression, const char *file, unsigned line,
                                const char *function)
{
    if (in_callback() && record(SIM_CAUSE_ASSERT, SIGABRT, expression))
        frames_record(__builtin_return_address(0), 0);
    fprintf(stderr, "%s: %s:%u: %s%sAssertion `%s' failed.\n", program_invocation_short_name, file,
            line, function != NULL ? function : "", function != NULL ? ": " : "", expression);
    abort();
}

/* ---- Set-up ---------------------------------------------------------------------------------- */

static void hooks_install(void)
{
    static uint8_t stack[HANDLER_STACK_BYTES]; /* the program's stack may have run out */
    const stack_t own = {.ss_sp = stack, .ss_size = sizeof stack};
    stack_t present;

    if (sigaltstack(NULL, &present) == 0 && (present.ss_flags & SS_DISABLE) != 0)
        (void)sigaltstack(&own, NULL);
    (void)atexit(on_program_exit);
    if (sim_crash_cause_sanitized())
        __sanitizer_set_death_callback(on_sanitizer_death);
}

void sim_crash_cause_watch(struct sim_crash_cause *into, sim_crash_cause_report *reporter)
{
    struct sigaction action = {.sa_sigaction = on_fatal, .sa_flags = SA_SIGINFO | SA_ONSTACK};

    if (death == NULL)
        hooks_install();
    stack_top = (uintptr_t)__builtin_frame_address(0);
    reported_serial = UINT64_MAX;
    report = reporter;
    death = into;
    trap_publish(&into->call);
    (void)sigemptyset(&action.sa_mask);
    for (size_t i = 0; i < FATAL; i++) {
        struct sigaction present;
        if (sigaction(fatal[i], &action, &present) == 0 && present.sa_sigaction != on_fatal)
            before[i] = present;
    }
}

void sim_crash_cause_limit(uint64_t limit_ns, bool stop)
{
    struct sigaction action = {.sa_handler = on_tick, .sa_flags = SA_RESTART | SA_ONSTACK};
    const struct timeval tick = {.tv_usec = limit_ns != 0 ? TICK_US : 0};
    const struct itimerval ticks = {.it_interval = tick, .it_value = tick};

    timer.limit_ns = limit_ns != 0 ? limit_ns : UINT64_MAX;
    timer.stop = stop;
    timer.serial = UINT64_MAX;
    timer.spent_ns = 0;
    (void)sigemptyset(&action.sa_mask);
    (void)sigaction(SIGVTALRM, &action, NULL);
    (void)setitimer(ITIMER_VIRTUAL, &ticks, NULL);
}
