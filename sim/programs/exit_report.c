/* This reports a command that has ended in a way that is not allowed. */
#include "sim/programs/state.h"

#include <signal.h>
#include <sys/wait.h>

#define STATUS_BYTES 48u
#define LACKS_BYTES  (2 * LINUX_LACKED_BYTES + 64)
#define REFUSED_NS   (500 * OCTO_MS)   /* An exit may be due to a refusal this long before it. */
#define EXCEPTION_NS (5 * OCTO_SECOND) /* The same holds for an exception, */
#define ERROR_NS     OCTO_SECOND       /* and for a logged error, which is more often harmless. */

/* Returns the exception that a computer has printed just now, or NULL. */
static const struct exception *exception_of(const struct octo_world *world, uint32_t computer)
{
    const struct exception *const exception = &run_of(world)->computers[computer].exception;

    return exception->text[0] != '\0' && world->now <= exception->at + EXCEPTION_NS ? exception
                                                                                    : NULL;
}

/* Returns that exception, or else the error that the computer has logged just now, or NULL. */
static const struct exception *cause_of(const struct octo_world *world, uint32_t computer)
{
    const struct exception *const exception = exception_of(world, computer);
    const struct exception *const error = &run_of(world)->computers[computer].logged_error;

    if (exception != NULL)
        return exception;
    return error->text[0] != '\0' && world->now <= error->at + ERROR_NS ? error : NULL;
}

/* Writes how a command has ended, and why. A check says that in its last line, unless that belongs
 * to a stack trace. The signature of a crash has the first words of its cause. */
static void exit_explain(const struct octo_world *world, uint32_t computer, bool check,
                         char text[VERDICT_REPORT_BYTES])
{
    const char *const line = run_of(world)->computers[computer].last_line;
    const struct exception *const exception = cause_of(world, computer);

    if (*line == '\0')
        (void)snprintf(text, VERDICT_REPORT_BYTES, "; it has printed nothing");
    else if (exception == NULL || (check && !exception->in_trace))
        (void)snprintf(text, VERDICT_REPORT_BYTES,
                       check ? SAY_NOTE("; its last line") ": %s" : "; its last line: %s", line);
    else if (check)
        (void)snprintf(text, VERDICT_REPORT_BYTES, SAY_CAUSE(": %s") SAY_FORMER(": %s"),
                       exception->text, line);
    else if (strstr(line, exception->text) != NULL)
        (void)snprintf(text, VERDICT_REPORT_BYTES, SAY_CAUSE(" after %.*s") "; its last line: %s",
                       exception->name_size, exception->text, line);
    else
        (void)snprintf(text, VERDICT_REPORT_BYTES,
                       SAY_CAUSE(" after %.*s") SAY_NOTE("%s") "; its last line: %s",
                       exception->name_size, exception->text,
                       exception->text + exception->name_size, line);
}

static void status_describe(const struct linux_exit *exit, char how[STATUS_BYTES])
{
    const bool signalled = WIFSIGNALED(exit->status);
    const char *const signal = signalled ? sigabbrev_np(WTERMSIG(exit->status)) : NULL;

    if (signal != NULL)
        (void)snprintf(how, STATUS_BYTES, "dies of SIG%s", signal);
    else
        (void)snprintf(how, STATUS_BYTES, "%s %d",
                       signalled ? "dies of signal" : "exits with status",
                       signalled ? WTERMSIG(exit->status) : WEXITSTATUS(exit->status));
}

void exit_describe(const struct octo_world *world, const struct linux_exit *exit, const char *who,
                   char *text, size_t size)
{
    const struct exception *const exception = exception_of(world, exit->computer);
    const char *const line =
        exception != NULL ? exception->text : run_of(world)->computers[exit->computer].last_line;
    char how[STATUS_BYTES];

    status_describe(exit, how);
    (void)snprintf(text, size, "%s %s%s%s", who, how, *line != '\0' ? ": " : "", line);
}

/* Writes what a computer has asked for in vain just now. False: that is no likely cause of an exit.
 * Many programs look for files that they do not need, so those alone count only if the exit follows
 * at once. */
static bool lacks_describe(const struct octo_world *world, uint32_t computer,
                           char text[LACKS_BYTES])
{
    const struct linux_model *const model = run_of(world)->model;
    const octo_time_ns since = world->now - octo_min_u64(world->now, REFUSED_NS);
    char calls[LINUX_LACKED_BYTES], files[LINUX_LACKED_BYTES];
    const bool refused = linux_lacked(model, computer, since, false, calls);
    const bool missed = linux_lacked(model, computer, since, true, files);

    if (refused)
        (void)snprintf(text, LACKS_BYTES, "was refused what is not simulated: %s%s%s", calls,
                       missed ? "; and did not find " : "", files);
    else
        (void)snprintf(text, LACKS_BYTES, "did not find what is not simulated: %s", files);
    return refused || (missed && linux_just_missed(model, computer));
}

/* A program that needs what the model lacks fails at its first start, and that is no violation. */
void exit_break(struct octo_world *world, const struct linux_exit *exit,
                enum octo_property property, const char *who)
{
    const struct programs_run *const run = run_of(world);
    const char *const line = run->computers[exit->computer].last_line;
    const char *const signal =
        WIFSIGNALED(exit->status) ? sigabbrev_np(WTERMSIG(exit->status)) : NULL;
    char how[STATUS_BYTES], lacked[LACKS_BYTES];

    status_describe(exit, how);
    output_trace(world, exit->computer, "exit", "%s %s", who, how);
    output_trace(world, exit->computer, "cites", "output");
    const bool restarted =
        exit->computer <= LINUX_CLIENT && world->hosts[exit->computer].incarnation > 1;
    const bool lacks = lacks_describe(world, exit->computer, lacked) && !restarted &&
                       property == OCTO_PROPERTY_CRASH &&
                       (signal == NULL || WTERMSIG(exit->status) == SIGABRT);
    const char *const name = linux_name(run->model, exit->computer);
    const struct exception *const exception = exception_of(world, exit->computer);
    char why[VERDICT_REPORT_BYTES];
    if (lacks) {
        (void)snprintf(why, sizeof why, "%s on %s %s after it %s; %s%s", who, name, how, lacked,
                       exception != NULL ? "it reports "
                       : *line != '\0'   ? "its last line: "
                                         : "it has printed nothing",
                       exception != NULL ? exception->text : line);
        world->engine->checks->undecided(world, why);
        return;
    }
    exit_explain(world, exit->computer, property == OCTO_PROPERTY_ALWAYS, why);
    if (run->stall[0] != '\0' && exit->computer == FIRST_CLIENT)
        world_break(world, OCTO_PROPERTY_LIVENESS, "%s; %s %s%s", run->stall, who, how, why);
    else
        world_break(world, property, "%s on %s %s%s", who, name, how, why);
}
