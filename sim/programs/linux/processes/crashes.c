/* This looks at a process that a signal such as SIGSEGV ends, before its memory is gone. Servers
 * often catch the signal, print a report, and then raise it again or exit. The crash is then where
 * the handler interrupted the thread. */
#include "sim/programs/linux/threads/threads.h"

#include <stdio.h>
#include <sys/wait.h>

#define FRAMES_MAX   96u
#define FRAMES_SHOWN 24u
#define RELAY_NS     (10 * OCTO_MS)
#define COUNT(array) (sizeof(array) / sizeof(array)[0])

static_assert((FRAMES_SHOWN + 2) * (PLACE_BYTES + 8) <= LINUX_STACK_BYTES, "every frame fits");

static bool is_fatal(int signal)
{
    return signal == SIGSEGV || signal == SIGBUS || signal == SIGILL || signal == SIGFPE ||
           signal == SIGABRT || signal == SIGTRAP || signal == SIGSYS;
}

void crash_caught(struct thread *thread, int signal)
{
    if (!is_fatal(signal))
        return;
    thread->caught[1] = thread->caught[0];
    thread->caught[0] = (struct caught_signal){tracer_frame(thread->tracee), signal};
}

/* Returns the outermost frame that a fatal signal has interrupted, and sets *signal; or else 0. */
static uint32_t interrupted_find(const struct thread *thread, const struct stack_frame *frames,
                                 uint32_t count, int *signal)
{
    while (--count > 0) {
        for (size_t i = 0; i < COUNT(thread->caught); i++) {
            const struct caught_signal *const caught = &thread->caught[i];
            if (caught->frame.stack == frames[count].stack &&
                caught->frame.address == frames[count].address) {
                *signal = caught->signal;
                return count;
            }
        }
    }
    return 0;
}

static bool is_runtime(const char *place)
{
    static const char *const prefixes[] = {"__",     "_Unwind_",     "raise ",  "gsignal ",
                                           "abort ", "pthread_kill", "alloc::", "rust_",
                                           "panic_", "the vDSO"};

    for (size_t i = 0; i < COUNT(prefixes); i++) {
        if (strncmp(place, prefixes[i], strlen(prefixes[i])) == 0)
            return true;
    }
    return place_is_library(place) || strstr(place, "libgcc_s") != NULL ||
           strstr(place, "ld-musl") != NULL;
}

/* Such a function ends the program for many different reasons. */
static bool is_helper(const char *function)
{
    static const char *const words[] = {"assert", "abort", "panic", "fatal", "fail", "die"};

    for (size_t i = 0; i < COUNT(words); i++) {
        if (strcasestr(function, words[i]) != NULL)
            return true;
    }
    return false;
}

/* Names the innermost function of the program itself. If that is a helper, the first caller that
 * is none follows. Without a symbol, the offset must stay in a signature, so it gets no '+'. */
static void site_write(const struct process *process, const struct stack_frame *frames,
                       uint32_t count, char site[LINUX_SITE_BYTES])
{
    static const char *const ends[] = {" (",     " at 0x",      ".cold",      ".part.",
                                       ".isra.", ".constprop.", ".lto_priv.", ";"};
    const size_t most = (LINUX_SITE_BYTES - sizeof " from ") / 2;
    char place[PLACE_BYTES];

    for (uint32_t i = 0; i < count; i++) {
        if (maps_find(process->space, frames[i].address) == NULL ||
            is_runtime(place_name(process, frames[i].address, place)))
            continue;
        char *const offset = strstr(place, "+0x");
        if (offset != NULL)
            *offset = '@';
        for (size_t j = 0; j < COUNT(ends); j++) {
            char *const end = strstr(place, ends[j]);
            if (end != NULL)
                *end = '\0';
        }
        const size_t used = strlen(site), size = strlen(place);
        if (used == 0 || !is_helper(place))
            (void)snprintf(site + used, LINUX_SITE_BYTES - used, "%s%.*s", used > 0 ? " from " : "",
                           (int)most, place + size - octo_min_u64(size, most));
        if (!is_helper(place))
            return;
    }
}

static void stack_write(const struct thread *thread, const struct stack_frame *frames,
                        uint32_t count, struct linux_crash *crash)
{
    char place[PLACE_BYTES];
    size_t used = (size_t)snprintf(crash->stack, sizeof crash->stack,
                                   "    %s thread %d (%s) gets SIG%s\n", thread->computer->name,
                                   thread->id, thread->name, sigabbrev_np(crash->signal));

    for (uint32_t i = 0; i < count && i <= FRAMES_SHOWN; i++)
        used += (size_t)snprintf(
            crash->stack + used, sizeof crash->stack - used, "      %s\n",
            i < FRAMES_SHOWN ? place_name(thread->process, frames[i].address, place) : "...");
}

static bool crash_read(const struct process *process, int status, struct linux_crash *crash)
{
    const struct linux_model *const model = process->computer->model;
    const struct thread *thread = process->threads;
    int signal = WIFSIGNALED(status) && is_fatal(WTERMSIG(status)) ? WTERMSIG(status) : 0;
    struct stack_frame frames[FRAMES_MAX];
    char prefix[PATH_BYTES];

    octo_assert(thread != NULL);
    while (thread != NULL && thread != model->stepping)
        thread = thread->next;
    const bool own = thread != NULL; /* Otherwise another process has sent the signal. */
    if (signal == 0 && (!own || status == 0 || thread->caught[0].signal == 0))
        return false;
    thread = own ? thread : process->threads;
    const uint32_t count = stack_read(thread, frames, FRAMES_MAX);
    const uint32_t first = interrupted_find(thread, frames, count, &signal);
    if (signal == 0)
        return false;
    *crash = (struct linux_crash){.signal = signal};
    if (own)
        site_write(process, frames + first, count - first, crash->site);
    stack_write(thread, frames + first, count - first, crash);
    names_clean(crash->site);
    names_clean(crash->stack);
    if (model->settings.cores != NULL) {
        (void)snprintf(prefix, sizeof prefix, "%s/%s", model->settings.cores,
                       process->computer->name);
        crash->core_error = core_save(thread, signal, prefix, crash->core);
    }
    return true;
}

/* A shell that fails just after its child has crashed passes that crash on. */
bool crash_examine(const struct process *process, int status, struct linux_crash *crash)
{
    struct latest_crash *const latest = &process->computer->model->latest_crash;
    const octo_time_ns now = process->computer->model->world->now;

    if (!crash_read(process, status, crash)) {
        if (status == 0 || latest->computer != process->computer || latest->parent != process->id ||
            now - latest->at > RELAY_NS)
            return false;
        *crash = latest->crash;
    }
    const struct process *const parent = process->parent;
    if (parent != NULL)
        *latest = (struct latest_crash){*crash, process->computer, parent->id, now};
    return true;
}
