#include "sim/programs/logs/last_error.h"

#include "sim/base/texts.h"

#include <stdio.h>

#define TRACE_NS (100 * OCTO_MS) /* An exception follows its message within this time. */

static bool is_of_connection(const char *text)
{
    return strcasestr(text, "connect") != NULL || strcasestr(text, "socket") != NULL ||
           strcasestr(text, "broken pipe") != NULL;
}

static void error_begin(struct last_error *last, enum error_rank rank, octo_time_ns now)
{
    last->earlier = *last_error_of(last);
    last->latest = (struct logged_error){rank, .at = now};
    last->in_trace = true;
}

/* Java prints its innermost frame first, and the root cause last. Python prints the frames before
 * the exception, with the innermost one last. */
void last_error_follow(struct last_error *last, const char *text, octo_time_ns now,
                       bool warnings_count)
{
    struct logged_error *const error = &last->latest;
    struct exception exception = {.at = 0};
    struct log_line line;

    if (text[0] == ' ') {
        if (last->in_trace && (error->frame[0] == '\0' || error->exception[0] == '\0'))
            (void)log_frame_read(text, error->frame);
        return;
    }
    const enum log_level level = log_level_read(text, &line);
    const bool continues = last->in_trace && now <= error->at + TRACE_NS;
    const bool raises = level == LEVEL_PLAIN && exception_follow(&exception, text, now);
    if (raises || begins_with(text, "Traceback ")) {
        if (!continues)
            error_begin(last, ERROR_PROPER, now);
        if (error->exception[0] != '\0')
            error->frame[0] = '\0';
        (void)snprintf(error->exception, sizeof error->exception, "%.159s", exception.text);
    } else if (level >= LEVEL_ERROR || level == LEVEL_WARNING) {
        error_begin(last,
                    level >= LEVEL_ERROR ? ERROR_PROPER
                    : warnings_count     ? ERROR_WARNING
                                         : ERROR_NONE,
                    now);
        (void)snprintf(error->message, sizeof error->message, "%.159s", line.text);
    } else {
        last->in_trace = false;
        return;
    }
    if (error->rank != ERROR_NONE &&
        is_of_connection(error->exception[0] != '\0' ? error->exception : error->message))
        error->rank = ERROR_OF_CONNECTION;
}

void last_error_forget(struct last_error *last, octo_time_ns before)
{
    if (last->earlier.at < before)
        last->earlier.rank = ERROR_NONE;
    if (last->latest.at < before)
        last->latest.rank = ERROR_NONE;
}

const struct logged_error *last_error_of(const struct last_error *last)
{
    return last->latest.rank >= last->earlier.rank ? &last->latest : &last->earlier;
}
