/* Jepsen's log, and the history.txt beside it. An event is a process, a type, a function, a value
 * and, optionally, the words :final, :undelivered or :may-lose, and an error. It starts a line, or
 * follows the name of a logger:
 *
 *     3 :invoke :write 4
 *     INFO  jepsen.util - 3 :ok :write 4
 *     2021-02-26 23:39:01,300{GMT} INFO [jepsen worker 1] jepsen.print: 1 :info :cas [2 3] :timeout
 *
 * All other text is skipped: messages, stack traces, and the results. A skipped operation could
 * hide a violation, so a file is refused if the skipped text contains something like an event.
 */
#include "sim/history/edn.h"
#include "sim/history/events.h"

#include <string.h>

struct reading {
    struct history *history;
    struct events events;
    bool has_messages;  /* there is other text than events, so a number may start any line */
    bool has_logged;    /* an event has followed the name of a logger */
    bool in_report;     /* events without a logger repeat earlier ones */
    uint32_t restarted; /* 0, or the offset of a line that starts a second test run */
};

/* The position of a word in a line. */
enum place {
    PLACE_INSIDE = 1, /* inside a message */
    PLACE_START = 2,  /* at the start of a line or a message */
    PLACE_EVENT = 3,  /* at a start where Jepsen writes events */
};

/* ---- Words ----------------------------------------------------------------------------------- */

static bool is_digit(char byte)
{
    return byte >= '0' && byte <= '9';
}

static bool is_letter(char byte)
{
    return (byte | 0x20) >= 'a' && (byte | 0x20) <= 'z';
}

static struct history_slice trim(const struct history *history, struct history_slice slice)
{
    while (slice.size > 0 && is_plain_blank(history->text[slice.at])) {
        slice.at++;
        slice.size--;
    }
    while (slice.size > 0 && is_plain_blank(history->text[slice.at + slice.size - 1]))
        slice.size--;
    return slice;
}

/* Cuts the first word off a trimmed line. */
static struct history_slice word_cut(const struct history *history, struct history_slice *line)
{
    const char *const text = history->text;
    const uint32_t begin = line->at;
    const uint32_t end = begin + line->size;
    uint32_t at = begin;

    while (at < end && (text[at] > ' ' || !is_plain_blank(text[at])))
        at++;
    const struct history_slice word = {begin, at - begin};
    while (at < end && is_plain_blank(text[at]))
        at++;
    *line = (struct history_slice){at, end - at};
    return word;
}

static bool is_number(const struct history *history, struct history_slice word)
{
    for (uint32_t i = 0; i < word.size; i++) {
        if (!is_digit(history->text[word.at + i]))
            return false;
    }
    return word.size > 0;
}

static bool is_keyword(const struct history *history, struct history_slice word)
{
    return word.size > 0 && history->text[word.at] == ':';
}

static bool contains(const struct history *history, struct history_slice slice, const char *text)
{
    return memmem(history->text + slice.at, slice.size, text, strlen(text)) != NULL;
}

/* The place of the word that follows `word`, which stands at `place`. The name of a logger has a
 * dot before a letter, and a colon or a dash may follow it. */
static enum place place_after(const struct history *history, struct history_slice word,
                              enum place place)
{
    const char *text = history->text + word.at;

    while (word.size > 0 && (text[word.size - 1] == ':' || text[word.size - 1] == '-'))
        word.size--;
    if (word.size == 0)
        return place;
    const char *dot = memrchr(text, '.', word.size - 1);
    if (dot == NULL || !is_letter(dot[1]))
        return PLACE_INSIDE;
    return history_is(history, word, "jepsen.util") || history_is(history, word, "jepsen.print")
               ? PLACE_EVENT
               : PLACE_START;
}

/* ---- Events ---------------------------------------------------------------------------------- */

/* Three words that may be the start of an event, and the rest of the line. */
struct head {
    struct history_slice process, type, function, rest;
};

static struct head head_cut(const struct history *history, struct history_slice line)
{
    struct head head = {.rest = line};

    head.process = word_cut(history, &head.rest);
    head.type = word_cut(history, &head.rest);
    head.function = word_cut(history, &head.rest);
    return head;
}

static void head_advance(const struct history *history, struct head *head)
{
    head->process = head->type;
    head->type = head->function;
    head->function = word_cut(history, &head->rest);
}

/* Whether the words are those of a client's event, wherever they stand. */
static bool is_stray(const struct history *history, const struct head *head)
{
    return is_keyword(history, head->type) && is_keyword(history, head->function) &&
           is_digit(history->text[head->process.at + head->process.size - 1]) &&
           events_type(history, head->type) != 0 && events_kind(history, head->function) != 0;
}

static bool refuse_stray(struct history *history, const struct head *head)
{
    const struct history_slice words = {head->process.at,
                                        head->function.at + head->function.size - head->process.at};
    char shown[HISTORY_SHOWN_BYTES];

    return history_refuse(history, words.at,
                          "\"%s\" looks like an event, but other text precedes it: give it a line "
                          "of its own, or remove it",
                          history_shown(history, words, shown));
}

/* Whether the words at the start of a line or message are meant as an event, even a damaged one. */
static bool is_event(const struct reading *reading, const struct head *head, enum place place)
{
    const struct history *history = reading->history;
    const bool numbered = is_number(history, head->process);

    if (numbered && place == PLACE_EVENT &&
        (is_keyword(history, head->type) || !reading->has_messages))
        return true;
    if (!numbered && (!is_keyword(history, head->type) ||
                      strchr("([{", history->text[head->process.at]) != NULL))
        return false;
    const bool typed = events_type(history, head->type) != 0;
    if (events_kind(history, head->function) != 0)
        return typed || (numbered && is_keyword(history, head->function));
    return typed && is_keyword(history, head->type) && is_keyword(history, head->function) &&
           (numbered || place == PLACE_EVENT);
}

/* Reads the value, and checks that what follows it is an error and not another event. */
static bool value_read(struct history *history, struct history_slice line, struct event *event)
{
    struct edn edn = {.text = history->text, .at = line.at, .end = line.at + line.size};
    const enum edn_form form = edn_next(&edn, &event->value);
    char shown[HISTORY_SHOWN_BYTES];

    if (form == EDN_BROKEN || (form == EDN_END && edn.at < edn.end)) {
        if (event->kind != 0 && (event->type == EVENT_INVOKE || event->type == EVENT_OK))
            return edn.too_deep ? history_refuse(history, event->at, EDN_TOO_DEEP)
                                : history_refuse(history, event->at, "the value is not closed: %s",
                                                 history_shown(history, line, shown));
        event->has_reason = true; /* an error message in place of the value */
    } else {
        event->has_reason = is_keyword(history, event->value) ||
                            (edn.at < edn.end && edn_peek_tag(&edn) != EDN_END);
        struct history_slice rest = trim(history, (struct history_slice){edn.at, edn.end - edn.at});
        struct history_slice mark = word_cut(history, &rest);
        event->is_final = history_is(history, mark, ":final");
        if (event->is_final)
            mark = word_cut(history, &rest);
        event->is_undelivered = history_is(history, mark, ":undelivered");
        event->may_be_lost = history_is(history, mark, ":may-lose");
    }
    if (!event->has_reason)
        return true;
    if (form == EDN_STRING || form == EDN_LIST || form == EDN_MAP || form == EDN_SET) {
        const uint32_t last = event->value.at + event->value.size - 1;
        line = (struct history_slice){last, edn.end - last};
    }
    for (struct head head = head_cut(history, line); head.function.size > 0;
         head_advance(history, &head)) {
        if (is_stray(history, &head))
            return refuse_stray(history, &head);
    }
    return true;
}

static bool event_read(struct reading *reading, const struct head *head)
{
    struct history *history = reading->history;
    char shown[HISTORY_SHOWN_BYTES];
    struct event event = {
        .process = head->process,
        .index = EVENT_UNNUMBERED,
        .time = EVENT_UNNUMBERED,
        .at = head->process.at,
        .type = events_type(history, head->type),
        .kind = events_kind(history, head->function),
    };

    if (history_is(history, event.process, ":nemesis") ||
        history_is(history, event.process, "nemesis"))
        event.kind = 0;
    if (event.type == 0)
        return history_refuse(
            history, event.at,
            "expected :invoke, :ok, :fail or :info after the process, but found %s",
            head->type.size == 0 ? "nothing" : history_shown(history, head->type, shown));
    if (event.kind == 0 && is_number(history, event.process))
        return events_refuse_kind(history, event.at, head->function);
    if (event.kind != 0 && reading->restarted != 0)
        return history_refuse(history, reading->restarted,
                              "a second test run starts here: put each run in a file of its own");
    return value_read(history, head->rest, &event) &&
           events_add(history, &reading->events, &event, head->function);
}

/* ---- Lines ----------------------------------------------------------------------------------- */

/* Notes the two messages that change the meaning of the events after them. */
static void message_note(struct reading *reading, struct history_slice line)
{
    const struct history *history = reading->history;

    reading->has_messages = true;
    if (reading->has_logged && contains(history, line, "Linearizable prefix was:"))
        reading->in_report = true;
    if (reading->events.count > 0 && reading->restarted == 0 &&
        contains(history, line, "Relative time begins now"))
        reading->restarted = line.at;
}

static bool line_read(struct reading *reading, struct history_slice line)
{
    struct history *history = reading->history;
    const bool comment = history->text[line.at] == '#' || history->text[line.at] == ';';
    enum place place = comment ? PLACE_INSIDE : reading->has_messages ? PLACE_START : PLACE_EVENT;

    for (struct head head = head_cut(history, line); head.process.size > 0;
         head_advance(history, &head)) {
        const bool logged = head.process.at != line.at;
        reading->has_messages |= logged;
        if (place != PLACE_INSIDE && is_event(reading, &head, place)) {
            reading->has_logged |= logged;
            return (reading->in_report && !logged) || event_read(reading, &head);
        }
        if (!comment && is_stray(history, &head))
            return refuse_stray(history, &head);
        place = place_after(history, head.process, place);
    }
    message_note(reading, line);
    return true;
}

bool history_parse_log(struct history *history, const struct history_options *options)
{
    struct reading reading = {.history = history};
    bool good = true;

    for (uint32_t at = 0; at < history->size && good;) {
        const char *end = memchr(history->text + at, '\n', history->size - at);
        const uint32_t next = end == NULL ? history->size : (uint32_t)(end - history->text);
        const struct history_slice line = trim(history, (struct history_slice){at, next - at});
        good = line.size == 0 || line_read(&reading, line);
        at = next + 1;
    }
    if (good && reading.events.count > 0)
        return events_settle(history, &reading.events, options);
    events_drop(&reading.events);
    return good && history_refuse(history, 0,
                                  "is no history: neither octo-load's, nor EDN, nor lines like "
                                  "\"3 :invoke :write 4\"");
}
