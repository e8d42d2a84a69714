#include "sim/run/isolation/supervisor.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/text/text.h"
#include "sim/engine/registry.h"
#include "sim/machine/guard.h"
#include "sim/machine/host_reads.h"
#include "sim/run/isolation/isolate.h"
#include "sim/run/known/known.h"
#include "sim/base/host_limits.h"
#include "sim/run/run.h"

#define LOOK_SECONDS  2u
#define COMMAND_BYTES 64u
#define TEXT_BYTES    (3 * SIM_REPLAY_BYTES + 1024)

/* The state that a supervisor shares with its child. */
struct shared {
    struct sim_crash_cause death;
    struct traps traps; /* of the current run */
    uint32_t attempts;  /* children that died in the current run */
    uint64_t seed;      /* of the current run */
    bool raised;        /* the child ends with the signal of a run that it has reported */
    bool returned;      /* the body has returned, with `status` */
    enum sim_exit status;
};

static struct shared unshared;
static struct shared *shared = &unshared;
static bool flushed, needs_trace;
static char name[128];
static char replay[SIM_REPLAY_BYTES];

/* ---- The report on standard error: signal handlers write it, so it uses no printf ------------ */

struct text {
    char bytes[TEXT_BYTES];
    size_t size;
};

static void put(struct text *text, const char *word)
{
    while (*word != '\0' && text->size < sizeof text->bytes)
        text->bytes[text->size++] = *word++;
}

static void put_number(struct text *text, uint64_t number)
{
    char digits[21] = "";
    size_t at = sizeof digits - 1;

    do
        digits[--at] = (char)('0' + number % 10);
    while ((number /= 10) != 0);
    put(text, digits + at);
}

static void put_command(struct text *text, const struct guard_place *place)
{
    static const char letters[] = "0123456789abcdef";

    put(text, "\n  command   ");
    for (uint32_t i = 0; i < place->size && i < COMMAND_BYTES; i++) {
        const char pair[] = {letters[place->command[i] >> 4], letters[place->command[i] & 15], 0};
        put(text, pair);
    }
    if (place->size > COMMAND_BYTES)
        put(text, "...");
    put(text, " (");
    put_number(text, place->size);
    put(text, " bytes)");
}

static void tell(const char *what, const char *why)
{
    static struct text text;
    const struct guard_place *place = guard_place();
    const char *const call = shared->death.call.name;

    if (place->world == NULL)
        return;
    text.size = 0;
    put(&text, name);
    put(&text, call == NULL            ? ": the simulator "
               : user_engine() != NULL ? ": the engine "
                                       : ": the machine ");
    put(&text, what);
    put(&text, " (");
    put(&text, why);
    put(&text, ")");
    if (call != NULL) {
        put(&text, " in ");
        put(&text, call);
    }
    if (place->node != 0) {
        put(&text, ", for n");
        put_number(&text, place->node);
    }
    const uint64_t event = octo_world_events(place->world);
    put(&text, ", at event ");
    put_number(&text, event);
    put(&text, " of seed ");
    put_number(&text, place->world->options.seed);
    if (place->command != NULL)
        put_command(&text, place);
    if (replay[0] != '\0') {
        put(&text, "\n  replay    ");
        put(&text, replay);
    }
    if (replay[0] != '\0' && place->world->events_before > 0) {
        put(&text, "\n  before    ");
        put(&text, replay);
        put(&text, " --until ");
        put_number(&text, place->world->events_before);
        put(&text, " --trace -");
    }
    if (replay[0] != '\0') {
        put(&text, "\n  debugger  gdb -ex run --args ");
        put(&text, replay);
    }
    put(&text, "\n");
    for (size_t at = 0; at < text.size;) {
        const ssize_t wrote = write(STDERR_FILENO, text.bytes + at, text.size - at);
        if (wrote <= 0)
            return;
        at += (size_t)wrote;
    }
}

/* The crash of an engine's node is an ordinary verdict if a supervisor repeats the run. */
static void report(const struct sim_crash_cause *death)
{
    if (user_engine() != NULL && shared != &unshared && death->call.name != NULL)
        return;
    tell(death->cause == SIM_CAUSE_LOOP ? "does not return" : "crashes",
         sim_crash_cause_text(death->cause, death->signal));
}

/* A callback that is blocked uses no CPU time and gets no verdict, so wall time gives a warning. */
static void on_alarm(int number)
{
    static uint64_t seen, told;
    const uint64_t serial = shared->death.call.serial;
    const int saved = errno;

    (void)number;
    if (shared->death.call.name != NULL && serial == seen && serial != told) {
        tell("does not return", "it has been at one call for seconds");
        told = serial;
    }
    seen = serial;
    (void)alarm(LOOK_SECONDS);
    errno = saved;
}

static void alarm_start(void)
{
    struct sigaction action = {.sa_handler = on_alarm, .sa_flags = SA_RESTART | SA_ONSTACK};

    (void)sigemptyset(&action.sa_mask);
    (void)sigaction(SIGALRM, &action, NULL);
    (void)alarm(LOOK_SECONDS);
}

void sim_crash_watch(const char *program)
{
    (void)snprintf(name, sizeof name, "%s", program);
    sim_crash_cause_watch(&shared->death, report);
}

void sim_crash_expect(uint64_t seed, const char *command)
{
    shared->seed = seed;
    (void)snprintf(replay, sizeof replay, "%s", command);
}

/* ---- The supervisor -------------------------------------------------------------------------- */

struct process {
    long tracer, threads;
};

static struct process process_read(void)
{
    struct process process = {.tracer = 0, .threads = 1};
    FILE *const file = fopen("/proc/self/status", "r");
    char line[256];

    while (file != NULL && fgets(line, sizeof line, file) != NULL) {
        if (sscanf(line, "TracerPid: %ld", &process.tracer) != 1)
            (void)sscanf(line, "Threads: %ld", &process.threads);
    }
    if (file != NULL)
        (void)fclose(file);
    return process;
}

void sim_crash_raise(int number)
{
    const struct rlimit none = {0, 0};
    sigset_t only;

    if (number == 0)
        return;
    shared->raised = true;
    (void)fflush(NULL);
    (void)setrlimit(RLIMIT_CORE, &none); /* the crashed process has written the useful core file */
    (void)signal(number, SIG_DFL);
    (void)sigemptyset(&only);
    (void)sigaddset(&only, number);
    (void)sigprocmask(SIG_UNBLOCK, &only, NULL);
    (void)raise(number);
}

[[noreturn]] static void end_as(int status)
{
    sim_crash_raise(WIFSIGNALED(status) ? WTERMSIG(status) : 0);
    _exit(WIFEXITED(status) ? WEXITSTATUS(status) : SIM_EXIT_HARNESS);
}

struct work {
    enum sim_exit (*body)(void *context);
    void *context;
    uint64_t limit_ns;
};

static void work_call(void *context)
{
    const struct work *const work = context;

    shared->status = work->body(work->context);
    shared->returned = true;
}

static enum sim_exit work_do(struct work *work, bool in_child)
{
    sim_crash_cause_watch(&shared->death, report);
    trap_set(&shared->traps);
    sim_crash_cause_limit(work->limit_ns, !in_child);
    alarm_start();
    if (in_child)
        sim_isolate_call(work_call, work);
    else
        work_call(work);
    (void)alarm(0);
    sim_crash_cause_limit(0, false);
    return shared->status;
}

/* A program whose output is no longer read ends quietly, as in `PROGRAM --trace - | head`. */
static bool reader_left(int status)
{
    struct pollfd streams[] = {{.fd = STDOUT_FILENO}, {.fd = STDERR_FILENO}};

    return WIFSIGNALED(status) && WTERMSIG(status) == SIGPIPE && poll(streams, 2, 0) > 0;
}

/* The child has reported the signals that it catches, and those that it raises on purpose. */
static void killed_tell(int status)
{
    char text[SIM_SIGNAL_BYTES];
    const char *const limit = WIFSIGNALED(status) ? sim_limit_of_signal(WTERMSIG(status)) : NULL;

    if (limit != NULL)
        octo_complain_as(name, "the simulator was killed in seed %" PRIu64 ": %s", shared->seed,
                         limit);
    else if (WIFSIGNALED(status) && !shared->raised &&
             sim_crash_cause_text(SIM_CAUSE_SIGNAL, WTERMSIG(status)) == NULL)
        octo_complain_as(name,
                         "the simulator was killed by %s in seed %" PRIu64 ", outside any callback",
                         sim_signal_text(WTERMSIG(status), text), shared->seed);
}

/* A child has none of the program's other threads. If there are any, the parent returns instead. */
static enum sim_exit supervise(struct work *work, bool threads)
{
    for (;;) {
        shared->death = (struct sim_crash_cause){.cause = 0};
        const pid_t child = sim_child_fork();
        if (child < 0)
            break;
        if (child == 0 && !threads)
            return work_do(work, true);
        if (child == 0) {
            const enum sim_exit status = work_do(work, true);
            _exit((int)(fflush(NULL) == 0 ? status : SIM_EXIT_HARNESS));
        }
        const int status = sim_child_wait(child);
        if (shared->returned && threads && WIFEXITED(status))
            return (enum sim_exit)WEXITSTATUS(status);
        if (shared->returned || reader_left(status))
            end_as(status);
        if (!sim_isolate_learn(&shared->death, status, &shared->traps)) {
            killed_tell(status);
            end_as(status);
        }
        flushed = shared->death.flushed;
        if (++shared->attempts == SIM_ISOLATE_ATTEMPTS) {
            octo_complain_as(name, "the run crashes at a different call each time it is repeated");
            return SIM_EXIT_HARNESS;
        }
    }
    octo_complain_as(name, "cannot start a process: %s", strerror(errno));
    return SIM_EXIT_HARNESS;
}

enum sim_exit sim_crash_supervise(const struct octo_machine *machine,
                                  enum sim_exit (*body)(void *context), void *context)
{
    struct sim_isolation isolation;
    char error[SIM_ISOLATE_ERROR_BYTES];

    if (!sim_isolation_read(&isolation, machine, error)) {
        octo_complain_as(name, "%s", error);
        return SIM_EXIT_USAGE;
    }
    host_calls_warn(machine);
    if (!isolation.wanted && isolation.limit_ns == 0)
        return body(context);
    struct work work = {.body = body, .context = context, .limit_ns = isolation.limit_ns};
    const struct process process = process_read();
    if (!isolation.wanted || process.tracer != 0) /* a debugger follows the parent */
        return work_do(&work, false);
    shared = sim_shared_map(sizeof *shared);
    enum sim_exit status = SIM_EXIT_HARNESS;
    if (shared != NULL) {
        shared->seed = unshared.seed;
        status = supervise(&work, process.threads > 1);
    } else {
        octo_complain_as(name, "cannot map shared memory: %s", strerror(errno));
    }
    sim_crash_cause_watch(&unshared.death, report);
    sim_shared_unmap(shared, sizeof *shared);
    shared = &unshared;
    return status;
}

bool sim_crash_flushed(void)
{
    return flushed;
}

/* ---- Runs ------------------------------------------------------------------------------------ */

static void probe_run(void *request)
{
    struct run_result result;

    if (!run_make(request, &result))
        _exit(SIM_EXIT_HARNESS); /* the real run reports it */
}

void sim_crash_probe(const struct octo_machine *machine, const struct octo_sim_options *options)
{
    struct run_request probe = {.machine = machine, .options = options};
    struct sim_isolation isolation;
    char error[SIM_ISOLATE_ERROR_BYTES];

    if (sim_isolation_read(&isolation, machine, error) && isolation.wanted &&
        process_read().tracer == 0)
        (void)sim_isolate_probe(probe_run, &probe, isolation.limit_ns);
    shared->traps = *trap_get();
}

int sim_crash_settle(struct run_result *outcome)
{
    const struct traps traps = shared->traps;
    const struct trap *const trap = traps.call.number != 0 ? &traps.call : &traps.text;
    struct octo_verdict *const verdict = &outcome->sim.verdict;

    shared->traps = (struct traps){.call.number = 0};
    shared->attempts = 0;
    trap_set(NULL);
    if (trap->number != 0 && verdict->property == OCTO_PROPERTY_NONE) {
        char report[VERDICT_REPORT_BYTES];
        (void)snprintf(report, sizeof report,
                       "the machine %s; a repetition of the run did not reach that call, so the "
                       "machine is not deterministic (" SIM_CONFIRM_CAUSE ")",
                       trap->why);
        verdict->event = outcome->sim.events;
        verdict_set(verdict, OCTO_PROPERTY_MACHINE, report, false);
    }
    const struct verdict_finding finding = verdict_finding(verdict);
    needs_trace = verdict_is_about(&finding.subject, ABOUT_TRACE);
    if (user_engine() != NULL)
        return 0;
    return needs_trace ? traps.text.signal : traps.call.signal;
}

bool sim_crash_needs_trace(void)
{
    return needs_trace;
}

/* A site with offsets differs between builds. That of a program has only names. */
static size_t without_site(const char *signature)
{
    const char *const site = strstr(signature, " at <");

    return site != NULL && strstr(site, "+0x") != NULL ? (size_t)(site - signature)
                                                       : strlen(signature);
}

static bool alike(const char *a, const char *b)
{
    return without_site(a) == without_site(b) && memcmp(a, b, without_site(a)) == 0;
}

bool sim_crash_expected(const struct octo_verdict *verdict, const char *expect)
{
    const struct verdict_finding finding = verdict_finding(verdict);

    return alike(finding.signature, expect) || sim_signature_covers(expect, finding.signature);
}
