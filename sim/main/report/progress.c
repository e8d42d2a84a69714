#include "sim/main/report/progress.h"

#include "common/command/command.h"
#include "sim/run/world_memory.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#define TERMINAL_NS (100 * OCTO_MS)
#define LOG_NS      (30 * OCTO_SECOND)
#define ERASE       "\r\033[K"

static bool outputs_are_merged(void)
{
    struct stat out, error;

    return fstat(STDOUT_FILENO, &out) == 0 && fstat(STDERR_FILENO, &error) == 0 &&
           out.st_dev == error.st_dev && out.st_ino == error.st_ino;
}

struct sim_progress sim_progress_begin(bool quiet, bool parsed)
{
    const char *const given = getenv("OCTO_PROGRESS");
    struct sim_progress progress = {.descriptor = STDERR_FILENO,
                                    .on = !quiet,
                                    .terminal = isatty(STDERR_FILENO) == 1,
                                    .begin_ns = sim_clock_ns(),
                                    .every_ns = TERMINAL_NS};

    if (progress.terminal || quiet)
        return progress;
    progress.every_ns = LOG_NS;
    if ((given != NULL && strcmp(given, "off") == 0) || (parsed && outputs_are_merged())) {
        progress.on = false;
    } else if (given != NULL && !command_measure(given, COMMAND_TIME, &progress.every_ns)) {
        fputs("note: OCTO_PROGRESS needs a time, such as 30s, or off\n", stderr);
        progress.every_ns = LOG_NS;
    }
    progress.due_ns = progress.every_ns;
    return progress;
}

bool sim_progress_show(struct sim_progress *progress, const char *format, ...)
{
    const uint64_t elapsed = sim_clock_ns() - progress->begin_ns;
    char text[128];
    va_list values;

    if (!progress->on || elapsed < progress->due_ns)
        return false;
    progress->due_ns = elapsed + progress->every_ns;
    va_start(values, format);
    (void)vsnprintf(text, sizeof text, format, values);
    va_end(values);
    (void)fflush(stdout); /* In a common log, half of a line may be waiting. */
    if (progress->terminal)
        (void)dprintf(progress->descriptor, ERASE "%s", text);
    else
        (void)dprintf(progress->descriptor, "after %" PRIu64 " s: %s\n",
                      (uint64_t)(elapsed / OCTO_SECOND), text);
    return true;
}

void sim_progress_clear(struct sim_progress *progress)
{
    if (!progress->on || !progress->terminal)
        return;
    (void)dprintf(progress->descriptor, ERASE);
    progress->due_ns = 0;
}
