#include "sim/main/run/confirm.h"

#include "sim/run/world_memory.h"
#include "sim/base/child.h"
#include "sim/results/patience.h"
#include "sim/run/known/known.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define VARIABLE "OCTO_CONFIRM_FD" /* The answer, a whole signature, goes to this descriptor. */
#define LOOK_MS  1000

/* octo-farm names octo-sim without a path. In a build folder, that is the program beside it. */
static void path_extend(void)
{
    const char *const path = getenv("PATH");
    char *const program = realpath("/proc/self/exe", NULL);
    char *longer;

    if (program != NULL &&
        asprintf(&longer, "%s:%s", path != NULL ? path : "/usr/bin", dirname(program)) >= 0)
        (void)setenv("PATH", longer, 1);
    free(program);
}

[[noreturn]] static void command_run(const char *command, int answers)
{
    const int kept = fcntl(answers, F_DUPFD, STDERR_FILENO + 1);
    char number[16];
    char *line;

    path_extend();
    sim_child_silence();
    (void)dup2(open("/dev/null", O_RDONLY), STDIN_FILENO);
    patience_bequeath();
    (void)snprintf(number, sizeof number, "%d", kept);
    if (setenv(VARIABLE, number, 1) == 0 && asprintf(&line, "exec %s", command) >= 0)
        (void)execl("/bin/sh", "sh", "-c", line, (char *)NULL);
    _exit(EXIT_FAILURE);
}

static bool answer_read(int answers, uint64_t limit_ns, char answer[OCTO_SIGNATURE_BYTES])
{
    const uint64_t begin = sim_clock_ns();
    struct pollfd polled = {.fd = answers, .events = POLLIN};

    while (limit_ns == 0 || sim_clock_ns() - begin < limit_ns) {
        const int ready = poll(&polled, 1, LOOK_MS);
        if (ready > 0)
            return read(answers, answer, OCTO_SIGNATURE_BYTES) == OCTO_SIGNATURE_BYTES;
        if (ready < 0 && errno != EINTR)
            break;
    }
    return false;
}

enum sim_repeats sim_confirm(const char *command, const char *signature, uint64_t limit_ns)
{
    char answer[OCTO_SIGNATURE_BYTES + 1] = "";
    int ends[2];

    if (pipe2(ends, O_CLOEXEC) != 0)
        return SIM_REPEATS_UNKNOWN;
    const pid_t child = sim_child_fork();
    if (child == 0)
        command_run(command, ends[1]);
    (void)close(ends[1]);
    const bool answered = child > 0 && answer_read(ends[0], limit_ns, answer);
    (void)close(ends[0]);
    if (child > 0)
        (void)(answered ? sim_child_wait : sim_child_kill)(child);
    if (!answered)
        return SIM_REPEATS_UNKNOWN;
    if (answer[0] == '\0')
        return SIM_REPEATS_PASSES;
    return sim_signatures_equal(answer, signature) ? SIM_REPEATS_ALIKE : SIM_REPEATS_DIFFERS;
}

const char *sim_repeats_warning(enum sim_repeats repeats)
{
    switch (repeats) {
    case SIM_REPEATS_PASSES:
        return "this failure does not repeat: its replay command passes in a fresh "
               "process; " SIM_CONFIRM_CAUSE;
    case SIM_REPEATS_DIFFERS:
        return "this failure does not repeat: its replay command fails differently in a fresh "
               "process; " SIM_CONFIRM_CAUSE;
    case SIM_REPEATS_UNKNOWN:
        return "this failure is not confirmed: its replay command does not start, or gives no "
               "verdict";
    case SIM_REPEATS_UNTRIED:
    case SIM_REPEATS_ALIKE:
        break;
    }
    return NULL;
}

bool sim_confirm_asked(void)
{
    return getenv(VARIABLE) != NULL;
}

/* This exits at once, so that whatever the program does after its run is not repeated. */
void sim_confirm_answer(const struct octo_verdict *verdict)
{
    const char *const number = getenv(VARIABLE);
    char signature[OCTO_SIGNATURE_BYTES];

    if (number == NULL)
        return;
    if (verdict->property == OCTO_PROPERTY_NONE && verdict->undecided)
        _exit(0);
    octo_sim_signature(verdict, signature);
    _exit(write((int)strtol(number, NULL, 10), signature, sizeof signature) < 0);
}
