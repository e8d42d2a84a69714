/* This chooses the process that gdb gets. */
#include "common/command/command.h"
#include "sim/programs/gdb/state.h"

#include <inttypes.h>

#define NAME_LETTERS 15u /* Linux keeps so many of the name of a program. */

static struct {
    bool waits;                 /* The runner has passed the stop. */
    struct text_line processes; /* at the stop */
} own;

static bool is_shell(const struct linux_thread *thread)
{
    char path[LINUX_PATH_BYTES];

    linux_thread_program(thread, path);
    const char *const name = strrchr(path, '/') + 1;
    return strcmp(thread->process_name, "sh") == 0 || strcmp(name, "sh") == 0 ||
           strcmp(name, "dash") == 0 || strcmp(name, "bash") == 0;
}

static bool is_wanted(const struct linux_thread *thread)
{
    const char *const wanted = timeline_inspection()->debugged.text;
    uint64_t id;

    if (wanted[0] == '\0')
        return !is_shell(thread);
    if (command_number(wanted, 1, INT32_MAX, &id))
        return thread->process == (int)id;
    return strncmp(thread->process_name, wanted, NAME_LETTERS) == 0;
}

/* Returns the thread that runs, or else one of the process that has run most. */
static struct linux_thread best_find(void)
{
    struct linux_thread thread = {.self = NULL}, best = thread;

    if (followed.thread.computer == journey->computer && is_wanted(&followed.thread))
        return followed.thread;
    while (linux_thread_next(followed.model, journey->computer, &thread)) {
        if ((best.self == NULL || thread.cpu_ns > best.cpu_ns) && is_wanted(&thread))
            best = thread;
    }
    return best;
}

static void processes_list(void)
{
    struct linux_thread thread = {.self = NULL};

    for (int last = 0; linux_thread_next(followed.model, journey->computer, &thread);
         last = thread.process) {
        if (thread.process != last)
            text_add(&own.processes, "%s%d (%s)", last != 0 ? ", " : "", thread.process,
                     thread.process_name);
    }
}

static void mark_see(void)
{
    const char *const name = timeline_inspection()->name;
    const char *const host = linux_name(followed.model, journey->computer);

    if (!own.waits && !timeline_is_at(&journey->position.mark))
        return;
    if (!own.waits)
        processes_list();
    const struct linux_thread best = best_find();
    if (best.self != NULL) {
        journey->process = best.process;
        journey->space = best.space;
        if (own.waits) {
            journey->position.mark = followed.mark;
            octo_complain_as(name,
                             "note: the run has gone on to event %" PRIu64 ", where %s starts %s",
                             followed.world->events, host, best.process_name);
        }
        timeline_done();
    }
    if (own.processes.size == 0 && timeline_inspection()->debugged.text[0] == '\0') {
        octo_complain_as(
            name,
            "%s has no process at the stop: stop sooner, or let --gdb %s:PROGRAM wait for one",
            host, host);
        timeline_done();
    }
    own.waits = true;
    if (!followed.world->over)
        return;
    octo_complain_as(
        name, "--gdb finds no such process on %s, at the stop or later; at the stop it has %s",
        host, own.processes.size > 0 ? own.processes.text : "none");
    timeline_done();
}

void process_choose(void)
{
    static const struct listener listener = {.mark = mark_see};

    memset(&own, 0, sizeof own);
    followed.listener = &listener;
}
