/* Jepsen's log, and the history.txt beside it: process, type, function and value, blanks between.
 *
 *     INFO  jepsen.util - 3	:invoke	:write	4
 *     2021-02-26 23:39:01,300{GMT}	INFO	[jepsen worker 1] jepsen.util: 1	:ok
 * :read [0 2] 1	:fail	:cas	[0 [2 3]]	:connection-refused
 */
#include "tools/history/edn.h"
#include "tools/history/events.h"

#include <string.h>

static bool is_blank(char byte)
{
    return byte == ' ' || byte == '\t' || byte == '\r';
}

static struct history_slice trim(const struct history *history, struct history_slice slice)
{
    while (slice.size > 0 && is_blank(history->text[slice.at])) {
        slice.at++;
        slice.size--;
    }
    while (slice.size > 0 && is_blank(history->text[slice.at + slice.size - 1]))
        slice.size--;
    return slice;
}

/* Cuts the first word off a trimmed line. */
static struct history_slice word_cut(const struct history *history, struct history_slice *line)
{
    struct history_slice word = *line;

    word.size = 0;
    while (word.size < line->size && !is_blank(history->text[word.at + word.size]))
        word.size++;
    line->at += word.size;
    line->size -= word.size;
    *line = trim(history, *line);
    return word;
}

/* What the logger wrote before the event is cut off; whether there was anything. */
static bool prefix_cut(const struct history *history, struct history_slice *line)
{
    static const char name[] = "jepsen.util";
    const char *found = memmem(history->text + line->at, line->size, name, sizeof name - 1);

    if (found == NULL)
        return false;
    const uint32_t end = line->at + line->size;
    uint32_t at = (uint32_t)(found - history->text) + (uint32_t)sizeof name - 1;
    while (at < end && (is_blank(history->text[at]) || strchr(":-", history->text[at]) != NULL))
        at++;
    *line = (struct history_slice){at, end - at};
    return true;
}

static bool is_number(const struct history *history, struct history_slice word)
{
    for (uint32_t i = 0; i < word.size; i++) {
        if (history->text[word.at + i] < '0' || history->text[word.at + i] > '9')
            return false;
    }
    return word.size > 0;
}

/* The value, and whether anything stands behind it. */
static bool value_read(struct history *history, struct history_slice line, struct event *event)
{
    struct edn edn = {.text = history->text, .at = line.at, .end = line.at + line.size};

    switch (edn_next(&edn, &event->value)) {
    case EDN_END:
        return true;
    case EDN_BROKEN:
        return event->type != EVENT_INVOKE && event->type != EVENT_OK; /* an error's words */
    case EDN_ATOM:
    case EDN_STRING:
    case EDN_LIST:
    case EDN_MAP:
    case EDN_SET:
    case EDN_TAG:
        break;
    }
    event->has_reason = edn_peek(&edn) != EDN_END || history->text[event->value.at] == ':';
    return true;
}

static bool line_read(struct history *history, struct events *events, struct history_slice line)
{
    char shown[HISTORY_SHOWN_BYTES];
    struct event event = {.index = EVENT_UNNUMBERED, .time = EVENT_UNNUMBERED};

    line = trim(history, line);
    const bool logged = prefix_cut(history, &line);
    event.at = line.at;
    event.process = word_cut(history, &line);
    if (!is_number(history, event.process))
        return true; /* the nemesis, or something else that was logged */
    const struct history_slice type = word_cut(history, &line);
    event.type = events_type(history, type);
    if (event.type == 0 && logged && (type.size == 0 || history->text[type.at] != ':'))
        return true;
    if (event.type == 0)
        return history_refuse(history, event.at,
                              "after the process stands %s: :invoke, :ok, :fail or :info should",
                              type.size == 0 ? "nothing" : history_shown(history, type, shown));
    const struct history_slice function = word_cut(history, &line);
    event.kind = events_kind(events, history, function);
    if (event.kind == 0)
        return events_refuse_kind(history, event.at, function);
    if (!value_read(history, line, &event))
        return history_refuse(history, event.at, "the value is not closed: %s",
                              history_shown(history, line, shown));
    return events_add(history, events, &event);
}

bool history_parse_log(struct history *history, const struct history_options *options)
{
    struct events events = {.items = NULL};

    for (uint32_t at = 0; at < history->size;) {
        const char *end = memchr(history->text + at, '\n', history->size - at);
        const uint32_t next = end == NULL ? history->size : (uint32_t)(end - history->text);
        if (!line_read(history, &events, (struct history_slice){at, next - at})) {
            events_drop(&events);
            return false;
        }
        at = next + 1;
    }
    if (events.count > 0)
        return events_settle(history, &events, options);
    return history_refuse(history, 0,
                          "is no history: neither octo-load's, nor EDN, nor lines like "
                          "\"3 :invoke :write 4\"");
}
