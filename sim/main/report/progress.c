#include "sim/main/report/progress.h"

#include "common/command/command.h"
#include "sim/base/host_memory.h"
#include "sim/results/patience.h"
#include "sim/run/world_memory.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#define TERMINAL_NS      (100 * OCTO_MS)
#define LOG_NS           (30 * OCTO_SECOND)
#define TERMINAL_COLUMNS 79
#define ERASE            "\r\033[K"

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

static bool is_due(const struct sim_progress *progress)
{
    return progress->on && sim_clock_ns() - progress->begin_ns >= progress->due_ns;
}

/* A terminal's line must not wrap, or it cannot be erased. */
static void line_write(struct sim_progress *progress, const char *text)
{
    const uint64_t elapsed = sim_clock_ns() - progress->begin_ns;

    progress->due_ns = elapsed + progress->every_ns;
    if (progress->terminal)
        (void)dprintf(progress->descriptor, ERASE "%.*s", TERMINAL_COLUMNS, text);
    else
        (void)dprintf(progress->descriptor, "after %" PRIu64 " s: %s\n",
                      (uint64_t)(elapsed / OCTO_SECOND), text);
}

bool sim_progress_show(struct sim_progress *progress, const char *format, ...)
{
    const bool due = is_due(progress);
    char own[SIM_PROGRESS_BYTES];
    char *const text = progress->latest != NULL ? progress->latest : own;
    va_list values;

    if (!due && progress->latest == NULL)
        return false;
    va_start(values, format);
    (void)vsnprintf(text, SIM_PROGRESS_BYTES, format, values);
    va_end(values);
    if (!due)
        return false;
    (void)fflush(stdout); /* In a common log, half of a line may be waiting. */
    line_write(progress, text);
    return true;
}

static void run_show(void *context, const char *text, bool urgent)
{
    struct sim_progress *const progress = context;
    char line[2 * SIM_PROGRESS_BYTES];

    if (!is_due(progress) && !(urgent && progress->on))
        return;
    (void)snprintf(line, sizeof line, "%s%s%s", progress->latest,
                   progress->latest[0] != '\0' ? "; " : "", text);
    line_write(progress, line);
}

void sim_progress_follow(struct sim_progress *progress)
{
    progress->descriptor = fcntl(STDERR_FILENO, F_DUPFD_CLOEXEC, STDERR_FILENO + 1);
    progress->latest = sim_shared_map(SIM_PROGRESS_BYTES);
    host_memory_require(progress->latest != NULL);
    patience_begin(run_show, progress);
}

void sim_progress_unfollow(struct sim_progress *progress)
{
    if (progress->latest == NULL)
        return;
    patience_end();
    (void)close(progress->descriptor);
    progress->descriptor = STDERR_FILENO;
    sim_shared_unmap(progress->latest, SIM_PROGRESS_BYTES);
    progress->latest = NULL;
}

void sim_progress_clear(struct sim_progress *progress)
{
    if (!progress->on || !progress->terminal)
        return;
    (void)dprintf(progress->descriptor, ERASE);
    progress->due_ns = 0;
}
