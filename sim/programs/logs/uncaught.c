#include "sim/programs/logs/uncaught.h"

#include "sim/base/texts.h"

#include <ctype.h>
#include <stdio.h>

#define LINES_AWAITED 4u /* Other threads may print between a heading and its exception. */
#define CLASS_LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.$"
#define TRACEBACK     "Traceback (most recent call last):"
#define CAUSED_BY     "Caused by: "

enum rank { RANK_NONE, RANK_CONNECTION, RANK_SURVIVED, RANK_FRESH };

/* `words` ends with NULL. */
static bool has_any(const char *text, const char *const *words)
{
    while (*words != NULL && strstr(text, *words) == NULL)
        words++;
    return *words != NULL;
}

/* Python's logging prints a message and a traceback at once; its runtime prints the latter alone.
 */
static bool is_heading(const struct uncaught *uncaught, const char *line, octo_time_ns now)
{
    static const char *const headings[] = {"Exception in thread ",
                                           "ncaught ",
                                           "nhandled ",
                                           "xception was never retrieved",
                                           "xception occurred from thread",
                                           "unrecoverable error, from thread",
                                           "panicked at ",
                                           NULL};

    if (begins_with(line, TRACEBACK))
        return now != uncaught->line_at;
    return line[0] != ' ' && (has_any(line, headings) || begins_with(line, "panic: "));
}

/* A logger's "Warning: unhandled option" looks like a class and its message. */
static bool is_level(const char *word, size_t size)
{
    static const char *const levels[] = {"Trace",  "Debug", "Info",   "Note",
                                         "Notice", "Warn",  "Warning"};

    for (size_t i = 0; i < sizeof levels / sizeof levels[0]; i++) {
        if (size == strlen(levels[i]) && begins_with(word, levels[i]))
            return true;
    }
    return false;
}

/* Returns where an exception begins in a line, or NULL. A class may have any name, as in
 * "queue.Empty", if it is at the start. */
static const char *exception_find(const char *line)
{
    const size_t size = strspn(line, CLASS_LETTERS);
    const char *const dot = memrchr(line, '.', size), *const class = dot != NULL ? dot + 1 : line;
    struct exception exception = {.at = 0};

    if ((line[size] == ':' || line[size] == '\0') && isupper((unsigned char)class[0]) &&
        islower((unsigned char)class[1]) && !is_level(line, size))
        return line;
    return exception_follow(&exception, line, 0) ? strstr(line, exception.text) : NULL;
}

static bool is_of_connection(const char *text)
{
    static const char *const words[] = {"ConnectionReset",
                                        "ConnectionRefused",
                                        "ConnectionAborted",
                                        "ConnectionError",
                                        "BrokenPipe",
                                        "Broken pipe",
                                        "ConnectException",
                                        "SocketException",
                                        "SocketTimeout",
                                        "TimeoutError",
                                        "ClosedChannel",
                                        "onnection reset",
                                        "onnection refused",
                                        "onnection timed out",
                                        "No route to host",
                                        "ECONN",
                                        "EPIPE",
                                        NULL};

    return has_any(text, words);
}

static void latest_set(struct uncaught *uncaught, const struct fatal_line *fatal, octo_time_ns now)
{
    struct uncaught_exception *const latest = &uncaught->latest;
    char name[FATAL_NAME_BYTES], description[FATAL_DESCRIPTION_BYTES];

    fatal_line_name(fatal, name);
    fatal_line_describe(fatal, description);
    *latest = (struct uncaught_exception){
        .rank = is_of_connection(fatal->line.text) ? RANK_CONNECTION : RANK_FRESH, .at = now};
    (void)snprintf(latest->name, sizeof latest->name, "%s%s%.*s", name,
                   description[0] != '\0' ? ": " : "", (int)(sizeof latest->name - sizeof name - 2),
                   description);
    (void)snprintf(latest->text, sizeof latest->text, "%.*s", (int)sizeof latest->text - 1,
                   fatal->line.text);
}

static void trace_end(struct uncaught *uncaught)
{
    if (uncaught->latest.rank > uncaught->earlier.rank)
        uncaught->earlier = uncaught->latest;
    uncaught->latest.rank = RANK_NONE;
    uncaught->cause.exception.continues = uncaught->cause.has_open_fields = false;
    uncaught->in_trace = false;
    uncaught->awaited = 0;
}

/* A thread may be stalled within a trace, so `cause` gets all lines at one time. */
static void trace_follow(struct uncaught *uncaught, const char *line, octo_time_ns now)
{
    const char *text = line;

    if (uncaught->cause.exception.continues || (uncaught->cause.has_open_fields && *line == ' ')) {
        /* The line belongs to the message. */
    } else if (line[0] == ' ') {
        return;
    } else if (begins_with(line, "During handling of ") ||
               begins_with(line, "The above exception ")) {
        uncaught->awaited = LINES_AWAITED;
        return;
    } else if ((uncaught->awaited > 0 || begins_with(line, CAUSED_BY)) &&
               (text = exception_find(line)) != NULL) {
        uncaught->cause = (struct fatal_line){.at = 0};
        uncaught->awaited = 0;
    } else {
        if (uncaught->awaited <= 1)
            trace_end(uncaught);
        else
            uncaught->awaited--;
        return;
    }
    fatal_line_follow(&uncaught->cause, text, 1);
    latest_set(uncaught, &uncaught->cause, now);
}

void uncaught_follow(struct uncaught *uncaught, const char *line, octo_time_ns now)
{
    const bool is_awaited = (uncaught->awaited > 0 && begins_with(line, TRACEBACK)) ||
                            uncaught->cause.exception.continues;

    if (!is_awaited && !begins_with(line, CAUSED_BY) && is_heading(uncaught, line, now)) {
        trace_end(uncaught);
        uncaught->in_trace = true;
        uncaught->awaited = LINES_AWAITED + 1;
    }
    if (uncaught->in_trace)
        trace_follow(uncaught, line, now);
    uncaught->line_at = now;
}

static void exception_survived(struct uncaught_exception *exception, octo_time_ns began,
                               bool healed)
{
    if (exception->rank == RANK_NONE || began <= exception->at)
        return;
    exception->rank = healed || exception->rank == RANK_CONNECTION ? RANK_NONE : RANK_SURVIVED;
    exception->has_ended_node = false;
}

void uncaught_served(struct uncaught *uncaught, octo_time_ns began, bool healed)
{
    exception_survived(&uncaught->earlier, began, healed);
    exception_survived(&uncaught->latest, began, healed);
}

void uncaught_exited(struct uncaught *uncaught, const struct fatal_line *fatal, octo_time_ns now)
{
    trace_end(uncaught);
    if (fatal->is_exception && fatal_line_explains(fatal, now)) {
        latest_set(uncaught, fatal, now);
        trace_end(uncaught);
    }
    uncaught->earlier.has_ended_node = uncaught->earlier.rank != RANK_NONE;
}

void uncaught_restart(struct uncaught *uncaught)
{
    uncaught->latest.rank = RANK_NONE;
    trace_end(uncaught);
    if (!uncaught->earlier.has_ended_node)
        uncaught->earlier.rank = RANK_NONE;
}

const struct uncaught_exception *uncaught_best(const struct uncaught *uncaught)
{
    const struct uncaught_exception *const best =
        uncaught->latest.rank > uncaught->earlier.rank ? &uncaught->latest : &uncaught->earlier;

    return best->rank != RANK_NONE ? best : NULL;
}
