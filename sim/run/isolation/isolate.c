#include "sim/run/isolation/isolate.h"

#include "sim/run/world_memory.h"
#include "sim/base/crash_site.h"
#include "sim/octo/kernel/rpc.h"
#include "common/command/command.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#define ISOLATE_VARIABLE "OCTO_ISOLATE"
#define LIMIT_VARIABLE   "OCTO_CALLBACK_LIMIT"
#define LIMIT_NS         (3 * OCTO_SECOND)
#define LIMIT_MIN_NS     (20 * OCTO_MS)
#define LIMIT_MAX_NS     (86400 * OCTO_SECOND)
#define SANITIZER_FACTOR 4u
#define VALGRIND_FACTOR  40u

/* ---- Settings -------------------------------------------------------------------------------- */

static uint64_t limit_default_ns(void)
{
    const char *const preloaded = getenv("LD_PRELOAD");

    if (preloaded != NULL && strstr(preloaded, "vgpreload_core") != NULL)
        return VALGRIND_FACTOR * LIMIT_NS;
    return sim_crash_cause_sanitized() ? SANITIZER_FACTOR * LIMIT_NS : LIMIT_NS;
}

static bool refuse(char error[SIM_ISOLATE_ERROR_BYTES], const char *rule, const char *value)
{
    char quoted[64];

    (void)snprintf(error, SIM_ISOLATE_ERROR_BYTES, "%s, not '%s'", rule,
                   command_quote(value, quoted, sizeof quoted));
    return false;
}

bool sim_isolation_read(struct sim_isolation *isolation, const struct octo_machine *machine,
                        char error[SIM_ISOLATE_ERROR_BYTES])
{
    const char *const isolate = getenv(ISOLATE_VARIABLE);
    const char *const limit = getenv(LIMIT_VARIABLE);
    const bool off = isolate != NULL && strcasecmp(isolate, "off") == 0;

    *isolation = (struct sim_isolation){.wanted = false};
    if (machine == &octo_machine_kv && octo_machine_tests() == NULL && !rpc_tests_given())
        return true;
    if (isolate != NULL && !off && isolate[0] != '\0' && strcasecmp(isolate, "on") != 0)
        return refuse(error, ISOLATE_VARIABLE " must be on or off", isolate);
    isolation->wanted = !off;
    if (limit == NULL || limit[0] == '\0')
        isolation->limit_ns = limit_default_ns();
    else if (strcasecmp(limit, "off") != 0 &&
             (!command_measure(limit, COMMAND_TIME, &isolation->limit_ns) ||
              isolation->limit_ns < LIMIT_MIN_NS || isolation->limit_ns > LIMIT_MAX_NS))
        return refuse(error, LIMIT_VARIABLE " must be off or a time from 20ms to 24h, such as 10s",
                      limit);
    return true;
}

/* ---- Children -------------------------------------------------------------------------------- */

/* The unwind information declares this frame the outermost one. An exception then finds no handler,
 * even if main has one, and terminates the process with the thrower still on the stack. */
__attribute__((noinline)) void sim_isolate_call(void (*body)(void *context), void *context)
{
#if defined(__GCC_HAVE_DWARF2_CFI_ASM) && defined(__x86_64__)
    __asm__ volatile(".cfi_undefined rip" : : : "memory");
#elif defined(__GCC_HAVE_DWARF2_CFI_ASM) && defined(__aarch64__)
    __asm__ volatile(".cfi_undefined x30" : : : "memory");
#endif
    body(context);
    __asm__ volatile("" : : : "memory"); /* a tail call would remove the frame */
}

/* ---- Workers --------------------------------------------------------------------------------- */

bool sim_worker_start(struct sim_workers *workers, uint32_t number)
{
    int ends[2];

    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) != 0)
        return false;
    const pid_t child = sim_child_fork();
    if (child == 0) {
        (void)signal(SIGINT, SIG_IGN);
        (void)signal(SIGTERM, SIG_DFL);
        (void)close(ends[0]);
        for (uint32_t i = 0; i < SIM_WORKERS_MAX; i++) {
            if (workers->processes[i] != 0)
                (void)close(workers->sockets[i]);
        }
        workers->work(workers->context, number, ends[1]);
        _exit(0);
    }
    (void)close(ends[1]);
    if (child < 0)
        (void)close(ends[0]);
    workers->processes[number] = child < 0 ? 0 : child;
    workers->sockets[number] = child < 0 ? -1 : ends[0];
    return child > 0;
}

int sim_worker_collect(struct sim_workers *workers, uint32_t number)
{
    const pid_t process = workers->processes[number];

    (void)close(workers->sockets[number]);
    workers->sockets[number] = -1;
    workers->processes[number] = 0;
    return sim_child_wait(process);
}

int sim_worker_end(struct sim_workers *workers, uint32_t number)
{
    if (workers->processes[number] == 0)
        return SIGKILL;
    (void)kill(workers->processes[number], SIGKILL);
    return sim_worker_collect(workers, number);
}

/* A packet has to fit into the socket's buffer, so a long message takes several. */
#define PACKET_BYTES (64u << 10)

void sim_worker_send(int socket, const void *message, size_t size)
{
    for (size_t at = 0; at < size;) {
        const ssize_t sent = send(socket, (const char *)message + at,
                                  octo_min_u64(size - at, PACKET_BYTES), MSG_NOSIGNAL);
        if (sent < 0 && errno != EINTR)
            return;
        at += sent > 0 ? (size_t)sent : 0;
    }
}

/* ECONNRESET means that the other process left messages unread. Those that it sent come next. */
bool sim_worker_receive(int socket, void *message, size_t size)
{
    for (size_t at = 0; at < size; at += PACKET_BYTES) {
        const size_t wanted = octo_min_u64(size - at, PACKET_BYTES);
        ssize_t got;
        do
            got = recv(socket, (char *)message + at, wanted, 0);
        while (got < 0 && (errno == EINTR || errno == ECONNRESET));
        if (got != (ssize_t)wanted)
            return false;
    }
    return true;
}

bool sim_worker_is_ready(int socket, int wait_ms)
{
    return poll(&(struct pollfd){.fd = socket, .events = POLLIN}, 1, wait_ms) > 0;
}

/* ---- Traps ----------------------------------------------------------------------------------- */

/* Writes ": detail". In a signature, ';' would end the text, and quotes would need escaping. */
static void detail_text(const struct sim_crash_cause *death,
                        char text[SIM_CRASH_CAUSE_DETAIL_BYTES + 2])
{
    char detail[SIM_CRASH_CAUSE_DETAIL_BYTES] = "";
    char *type = NULL;

    memcpy(detail, death->detail, sizeof detail - 1);
    if (death->cause == SIM_CAUSE_EXCEPTION)
        type = sim_demangled(detail + (detail[0] == '*'));
    (void)snprintf(text, SIM_CRASH_CAUSE_DETAIL_BYTES + 2, "%s%.*s", detail[0] != '\0' ? ": " : "",
                   (int)sizeof detail - 1, type != NULL ? type : detail);
    free(type);
    for (char *at = text; *at != '\0'; at++) {
        if (*at == '"')
            *at = '\'';
        else if (*at == ';' || *at == '\\' || *at < ' ' || *at > '~')
            *at = '?';
    }
}

const char *sim_signal_text(int signal, char text[SIM_SIGNAL_BYTES])
{
#if __GLIBC_PREREQ(2, 32)
    const char *const name = sigabbrev_np(signal);
#else
    const char *const name = NULL;
#endif

    if (name != NULL)
        (void)snprintf(text, SIM_SIGNAL_BYTES, "SIG%s", name);
    else
        (void)snprintf(text, SIM_SIGNAL_BYTES, "signal %d", signal);
    return text;
}

static void crash_text(const struct sim_crash_cause *death, const char *cause,
                       char why[TRAP_WHY_BYTES])
{
    char detail[SIM_CRASH_CAUSE_DETAIL_BYTES + 2];
    char site[SIM_SITE_BYTES];

    detail_text(death, detail);
    sim_site(death->frames, SIM_CRASH_CAUSE_FRAMES, SIM_SITE_CRASH, site);
    (void)snprintf(why, TRAP_WHY_BYTES, "%scrashes (%.32s%s) in %.32s%s",
                   death->call.text ? ABOUT_TRACE : "", cause, detail, death->call.name, site);
}

bool sim_isolate_learn(const struct sim_crash_cause *recorded, int status, struct traps *traps)
{
    struct sim_crash_cause death = *recorded;
    const int signal = WIFSIGNALED(status) ? WTERMSIG(status) : 0;

    if (death.call.name == NULL)
        return false;
    /* Nothing is recorded by _exit, or if the program has replaced the handlers. */
    if (death.cause == 0 || death.serial != death.call.serial)
        death = (struct sim_crash_cause){.call = recorded->call,
                                         .cause = signal != 0 ? SIM_CAUSE_SIGNAL : SIM_CAUSE_EXIT,
                                         .signal = signal};
    const char *cause = sim_crash_cause_text(death.cause, death.signal);
    char name[SIM_SIGNAL_BYTES];
    if (cause == NULL && traps->suspected != signal) {
        traps->suspected = signal;
        return true;
    }
    cause = cause != NULL ? cause : sim_signal_text(signal, name);
    struct trap *const trap = death.call.text ? &traps->text : &traps->call;
    *trap = (struct trap){
        .number = death.call.number, .signal = signal, .loops = death.cause == SIM_CAUSE_LOOP};
    if (trap->loops)
        (void)snprintf(trap->why, sizeof trap->why,
                       "%sdoes not return from %s; it exceeds the CPU limit (" LIMIT_VARIABLE ")",
                       death.call.text ? ABOUT_TRACE : "", death.call.name);
    else
        crash_text(&death, cause, trap->why);
    return true;
}

uint64_t sim_isolate_probe(void (*body)(void *context), void *context, uint64_t limit_ns)
{
    struct sim_crash_cause *const death = sim_shared_map(sizeof *death);
    struct traps traps = *trap_get();
    uint64_t longest_ns = 0;

    for (uint32_t attempt = 0; death != NULL && attempt < SIM_ISOLATE_ATTEMPTS; attempt++) {
        *death = (struct sim_crash_cause){.cause = 0};
        const pid_t child = sim_child_fork();
        if (child == 0) {
            sim_child_silence();
            sim_crash_cause_watch(death, NULL);
            sim_crash_cause_limit(limit_ns, false);
            sim_isolate_call(body, context);
            _exit(0);
        }
        if (child < 0)
            break;
        const int status = sim_child_wait(child);
        longest_ns = octo_max_u64(longest_ns, death->longest_ns);
        if (!sim_isolate_learn(death, status, &traps))
            break;
        trap_set(&traps);
    }
    sim_shared_unmap(death, sizeof *death);
    return longest_ns;
}
