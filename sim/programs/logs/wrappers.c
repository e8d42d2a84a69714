#include "sim/programs/logs/wrappers.h"

#include "common/text/text.h"
#include "sim/base/texts.h"

#include <fnmatch.h>
#include <stdio.h>
#include <string.h>

/* Python draws a group as a tree, in which a member may be a group again:
 *
 *       + Exception Group Traceback (most recent call last):
 *       | ExceptionGroup: unhandled errors in a TaskGroup (2 sub-exceptions)
 *       +-+---------------- 1 ----------------
 *         | KeyError: 'k'
 *         +---------------- 2 ----------------
 */
static const char *python_unwrap(struct wrappers *wrappers, const char *line, const char *text)
{
    if (begins_with(line, "  + Exception Group Traceback "))
        return line + strlen("  + Exception Group ");
    if (begins_with(line, "  +-+---------------- 1 -"))
        wrappers->inside = WRAPPER_OF_PYTHON;
    else if (begins_with(text, "+--") && wrappers->inside == WRAPPER_OF_PYTHON)
        wrappers->inside = WRAPPER_NONE;
    const bool is_member = wrappers->inside == WRAPPER_OF_PYTHON && begins_with(text, "| ") &&
                           text[2] != '\0' && !begins_with(text, "| Exception Group Traceback ") &&
                           fnmatch("* (* sub-exception?(s))", text, FNM_EXTMATCH) != 0;
    return is_member ? text + 2 : line;
}

/* An error without a stack is in brackets. */
static bool is_node_wrapper(const char *error)
{
    static const char *const starts[] = {"AggregateError", "SuppressedError", "AbortError",
                                         "TypeError: fetch failed", "TypeError: terminated"};

    return begins_with_any(error + (*error == '['), starts, sizeof starts / sizeof starts[0]);
}

static const char *after(const char *text, const char *words)
{
    const char *const at = strstr(text, words);

    return at != nullptr ? at + strlen(words) : nullptr;
}

/* Node.js quotes a value that is no Error. */
static const char *node_reason_find(const struct wrappers *wrappers, const char *text)
{
    if (begins_with(text, "UnhandledPromiseRejection: "))
        return after(text, " with the reason \"");
    if (begins_with(text, "Error [ERR_UNHANDLED_ERROR]: "))
        return after(text, " ('");
    return wrappers->inside == WRAPPER_OF_NODE || is_node_wrapper(text)
               ? after(text, "[errors]: [ '")
               : nullptr;
}

/* The inner error is a property of the wrapper, and becomes a cause as Java would print it. */
static const char *node_unwrap(struct wrappers *wrappers, const char *line, const char *text)
{
    const char *const reason = node_reason_find(wrappers, text);
    const char *inner = wrappers->inside == WRAPPER_LIST_OF_NODE ? text : nullptr;

    if (reason != nullptr) {
        const char *const end = strrchr(reason, reason[-1]);
        const char *const next = strstr(reason, "', '");
        const char *const stop = next != nullptr ? next : end != nullptr ? end : strchr(reason, 0);
        wrappers->inside = WRAPPER_NONE;
        (void)snprintf(wrappers->line, sizeof wrappers->line, "Error: %.*s", (int)(stop - reason),
                       reason);
        return wrappers->line;
    }
    if (wrappers->inside == WRAPPER_OF_NODE &&
        (begins_with(text, "[cause]: ") || begins_with(text, "[suppressed]: ")))
        inner = after(text, ": ");
    if (inner != nullptr) {
        wrappers->inside = is_node_wrapper(inner) ? WRAPPER_OF_NODE : WRAPPER_NONE;
        (void)snprintf(wrappers->line, sizeof wrappers->line, "Caused by: %.700s",
                       inner + (*inner == '['));
        char *const bracket = *inner == '[' ? strrchr(wrappers->line, ']') : nullptr;
        if (bracket != nullptr)
            memmove(bracket, bracket + 1, strlen(bracket));
        return wrappers->line;
    }
    if (is_node_wrapper(line))
        wrappers->inside = WRAPPER_OF_NODE;
    else if (wrappers->inside == WRAPPER_OF_NODE && strcmp(text, "[errors]: [") == 0)
        wrappers->inside = WRAPPER_LIST_OF_NODE;
    else if (wrappers->inside == WRAPPER_OF_NODE && text == line) /* Properties are indented. */
        wrappers->inside = WRAPPER_NONE;
    return line;
}

/* Tokio repeats the panic of a task as `JoinError::Panic(Id(9), "a gap", ...)`. */
static const char *tokio_unwrap(struct wrappers *wrappers, const char *line)
{
    const char *const wrapper = strstr(line, "JoinError::Panic(Id(");
    const char *const message = wrapper != nullptr ? after(wrapper, "), \"") : nullptr;
    const char *const end = message != nullptr ? strstr(message, "\", ...)") : nullptr;

    if (end == nullptr)
        return line;
    wrappers->line[0] = '\0';
    (void)octo_append(wrappers->line, sizeof wrappers->line, "%.*s%.*s", (int)(wrapper - line),
                      line, (int)(end - message), message);
    return wrappers->line[0] != '\0' ? wrappers->line : line;
}

const char *wrappers_remove(struct wrappers *wrappers, const char *line)
{
    const char *const text = line + strspn(line, " ");

    if (text > line && (*text == '+' || *text == '|'))
        return python_unwrap(wrappers, line, text);
    const char *const inner = node_unwrap(wrappers, line, text);
    return inner != line ? inner : tokio_unwrap(wrappers, line);
}
