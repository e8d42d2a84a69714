/* Jepsen's EDN has one map per event. The maps are in one vector (Knossos's history.edn) or follow
 * each other (Jepsen's, and Porcupine's key-value histories). Jepsen's JSON is read as EDN with
 * strings in place of keywords. */
#include "sim/history/edn.h"
#include "sim/history/events.h"
#include "sim/history/settings.h"

struct reading {
    struct history *history;
    struct events events;
    struct edn edn;
};

static bool refuse_form(struct reading *reading)
{
    if (reading->edn.too_deep)
        return history_refuse(reading->history, reading->edn.at, EDN_TOO_DEEP);
    if (reading->edn.at >= reading->edn.end)
        return history_refuse(reading->history, reading->history->size,
                              "the file ends too early: something is not closed");
    return history_refuse(reading->history, reading->edn.at,
                          "what begins here is not closed, or closed by the wrong bracket");
}

static uint64_t number_of(const struct history *history, struct history_slice form)
{
    uint64_t number = 0;

    if (form.size == 0 || form.size > 19)
        return EVENT_UNNUMBERED;
    for (uint32_t i = 0; i < form.size; i++) {
        const char digit = history->text[form.at + i];
        if (digit < '0' || digit > '9')
            return EVENT_UNNUMBERED;
        number = 10 * number + (uint64_t)(digit - '0');
    }
    return number;
}

/* The members of a map that this reader uses. */
struct members {
    struct history_slice type, function, process, client, client_id, key, value, index, time, error,
        final, first, undelivered, may_lose, settings;
};

static bool members_read(struct reading *reading, struct members *members)
{
    static const struct {
        const char *name;
        size_t member;
    } rows[] = {
        {"type", offsetof(struct members, type)},
        {"f", offsetof(struct members, function)},
        {"process", offsetof(struct members, process)},
        {"value", offsetof(struct members, value)},
        {"key", offsetof(struct members, key)},
        {"index", offsetof(struct members, index)},
        {"time", offsetof(struct members, time)},
        {"error", offsetof(struct members, error)},
        {"final?", offsetof(struct members, final)},
        {"first", offsetof(struct members, first)},
        {"clientid", offsetof(struct members, client_id)},
        {"client", offsetof(struct members, client)},
        {"undelivered?", offsetof(struct members, undelivered)},
        {"may-lose?", offsetof(struct members, may_lose)},
        {"octo/check", offsetof(struct members, settings)},
    };

    const char closing = edn_enter(&reading->edn);
    for (;;) {
        struct history_slice name, form;
        const enum edn_form found = edn_next(&reading->edn, &name);
        if (found == EDN_END)
            return edn_leave(&reading->edn, closing) || refuse_form(reading);
        if (found == EDN_BROKEN)
            return refuse_form(reading);
        const enum edn_form value = edn_next(&reading->edn, &form);
        if (value == EDN_END || value == EDN_BROKEN)
            return refuse_form(reading);
        if (!events_is_named(reading->history, name))
            continue;
        const struct history_slice word = events_name(reading->history, name);
        for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
            if (!history_is(reading->history, word, rows[i].name))
                continue;
            struct history_slice *member = (void *)((char *)members + rows[i].member);
            if (member->size > 0)
                return history_refuse(reading->history, name.at, "an event has :%s twice",
                                      rows[i].name);
            *member = form;
            break;
        }
    }
}

/* Elle's histories may omit :f and :process. A list of lists is then a transaction. */
static bool is_transaction(const struct history *history, struct history_slice value)
{
    struct edn edn = {.text = history->text, .at = value.at, .end = value.at + value.size};

    if (edn_peek(&edn) != EDN_LIST)
        return false;
    (void)edn_enter(&edn);
    return edn_peek(&edn) == EDN_LIST;
}

static bool event_read(struct reading *reading)
{
    struct history *history = reading->history;
    const uint32_t at = reading->edn.at;
    struct members members = {.type = {0, 0}};
    char shown[HISTORY_SHOWN_BYTES];

    if (!members_read(reading, &members))
        return false;
    if (members.settings.size > 0 && !history_settings_read(history, members.settings))
        return false;
    if (members.process.size == 0)
        members.process = members.client_id.size > 0 ? members.client_id : members.client;
    struct event event = {
        .process = members.process,
        .key = members.key,
        .value = members.value,
        .index = number_of(history, members.index),
        .time = number_of(history, members.time),
        .at = at,
        .type = events_type(history, members.type),
        .has_reason = members.error.size > 0 && !history_is(history, members.error, "nil"),
        .is_final = history_is(history, members.final, "true"),
        .is_undelivered = history_is(history, members.undelivered, "true"),
        .may_be_lost = history_is(history, members.may_lose, "true"),
        .kind = members.function.size == 0 && is_transaction(history, members.value)
                    ? EVENT_OPS + OCTO_OP_TXN
                    : events_kind(history, members.function),
    };
    const bool named = events_is_named(history, event.process);
    if (named && history_is(history, events_name(history, event.process), "nemesis"))
        return true;
    if (event.process.size == 0 && event.kind != EVENT_OPS + OCTO_OP_TXN)
        return history_refuse(history, at, "an event without :process");
    event.is_first = event.type == EVENT_FAIL && members.first.size > 0;
    event.value = event.is_first ? members.first : event.value;
    if (event.kind == 0 && !named)
        return events_refuse_kind(history, at, members.function);
    if (event.kind != 0 && event.type == 0)
        return history_refuse(
            history, at, "%s is not a :type; expected :invoke, :ok, :fail or :info",
            members.type.size == 0 ? "nothing" : history_shown(history, members.type, shown));
    return events_add(history, &reading->events, &event, members.function);
}

/* Maps, within at most one list. */
static bool events_read(struct reading *reading)
{
    char closing = 0; /* of the list that this is in */

    for (;;) {
        switch (edn_peek(&reading->edn)) {
        case EDN_MAP:
            if (!event_read(reading))
                return false;
            break;
        case EDN_LIST:
            if (closing != 0)
                return history_refuse(reading->history, reading->edn.at,
                                      "expected an event, which is a map, but found a list");
            closing = edn_enter(&reading->edn);
            break;
        case EDN_END:
            if (reading->edn.at >= reading->edn.end)
                return closing == 0 || refuse_form(reading);
            if (closing == 0 || !edn_leave(&reading->edn, closing))
                return refuse_form(reading);
            closing = 0;
            break;
        case EDN_ATOM:
        case EDN_STRING:
        case EDN_SET:
        case EDN_TAG:
            return history_refuse(reading->history, reading->edn.at,
                                  "an event is a map: {:process 0, :type :invoke, :f :read, ...}");
        case EDN_BROKEN:
            return refuse_form(reading);
        }
    }
}

/* Without its colons, and with nil for null, JSON is EDN. Every offset stays the same. */
static bool json_convert(struct history *history)
{
    static const bool special[256] = {['"'] = true, [':'] = true, ['n'] = true,  [';'] = true,
                                      ['#'] = true, ['^'] = true, ['\\'] = true, ['\0'] = true};
    char *const end = history->text + history->size;

    for (char *at = history->text; at < end; at++) {
        while (!special[(uint8_t)*at])
            at++;
        switch (*at) {
        case '"':
            for (at++; at < end && *at != '"'; at++)
                at += *at == '\\' && at + 1 < end;
            if (at == end)
                return true; /* The EDN reader reports it. */
            break;
        case ':':
            *at = ' ';
            break;
        case 'n':
            if (strncmp(at, "null", 4) == 0)
                memcpy(at, (const char[]){'n', 'i', 'l', ' '}, 4);
            break;
        case ';':
        case '#':
        case '^':
        case '\\':
            return history_refuse(history, (uint32_t)(at - history->text),
                                  "JSON has no '%c' outside of strings", *at);
        default: /* A zero byte follows the text. */
            break;
        }
    }
    return true;
}

bool history_parse_edn(struct history *history, const struct history_options *options)
{
    struct reading reading = {.history = history,
                              .edn = {.text = history->text, .at = 0, .end = history->size}};

    if ((history->format != HISTORY_FORMAT_JSON || json_convert(history)) &&
        events_read(&reading)) {
        const struct history_options merged = history_settings_merge(history, options);
        return events_settle(history, &reading.events, &merged);
    }
    events_drop(&reading.events);
    return false;
}
