/* Histories with one event for an invocation and one for its completion, like Jepsen's. Private to
 * sim/history/. */
#ifndef OCTO_SIM_HISTORY_EVENTS_H
#define OCTO_SIM_HISTORY_EVENTS_H

#include "sim/history/reader.h"
#include "sim/history/table.h"

enum event_type {
    EVENT_INVOKE = 1,
    EVENT_OK = 2,
    EVENT_FAIL = 3, /* it did not happen */
    EVENT_INFO = 4, /* the outcome is never known */
};

/* The kind of an event is an enum octo_history_kind, EVENT_OPS plus an enum octo_op_function, or
 * EVENT_DRAIN. The read of a set or a bank is an OCTO_HISTORY_READ. */
enum { EVENT_OPS = 16, EVENT_DRAIN = 48 };

#define EVENT_UNNUMBERED UINT64_MAX

struct event {
    struct history_slice process;
    struct history_slice key;   /* size 0: none */
    struct history_slice value; /* EDN; size 0: none */
    uint64_t index;             /* :index and :time; EVENT_UNNUMBERED: none */
    uint64_t time;
    uint32_t at;  /* offset in the text */
    uint8_t type; /* enum event_type */
    uint8_t kind;
    bool has_reason : 1; /* FAIL: the event gives a reason in addition to the value */
    bool is_first : 1;   /* FAIL: `value` is the first offset that a log has retained */
    bool is_final : 1;
    bool is_undelivered : 1;
    bool may_be_lost : 1;
};

struct events {
    struct event *items;
    uint32_t count;
    uint32_t capacity;
    bool has_kv;         /* a key-value function was used: get, put, append, delete */
    struct table others; /* by process: 1 + the offset of an event with an unknown function */
};

/* events_name returns the name in a keyword, a symbol or a string. */
static inline struct history_slice events_name(const struct history *history,
                                               struct history_slice word)
{
    if (word.size > 0 && history->text[word.at] == ':')
        return (struct history_slice){word.at + 1, word.size - 1};
    if (word.size > 1 && history->text[word.at] == '"')
        return (struct history_slice){word.at + 1, word.size - 2};
    return word;
}

/* events_process returns a hash of an event's process. */
static inline uint64_t events_process(const struct history *history, const struct event *event)
{
    return octo_hash(history->text + event->process.at, event->process.size, 0);
}

/* events_is_named says whether a process has a name and no number, as the nemesis does. */
bool events_is_named(const struct history *history, struct history_slice process);

/* events_type returns the type that a word like ":ok" names, and events_kind the operation that a
 * word like ":read" names. Both return 0 for any other word. */
uint8_t events_type(const struct history *history, struct history_slice word);
uint8_t events_kind(const struct history *history, struct history_slice word);

/* events_add takes the next event of the text, and the word for its function. An event of kind 0 is
 * skipped, provided that its process turns out not to be a client. events_settle pairs the events
 * into operations. Both it and events_drop free the events. After a result of false, the history's
 * error says why. */
bool events_add(struct history *history, struct events *events, const struct event *event,
                struct history_slice function);
bool events_settle(struct history *history, struct events *events,
                   const struct history_options *options);
void events_drop(struct events *events);

/* events_refuse_kind reports that a word names no operation that can be checked. It returns
 * false. */
bool events_refuse_kind(struct history *history, uint32_t at, struct history_slice word);

/* events_refuse_pairing reports that an event does not match the operation that its process has in
 * flight, which is NULL if there is none. It returns false. */
bool events_refuse_pairing(struct history *history, const struct event *event,
                           const struct history_source *pending);

/* events_model_settle sets the history's model, and removes the events of processes that are not
 * clients. It refuses the history if a client uses a function of another model. */
bool events_model_settle(struct history *history, struct events *events,
                         const struct history_options *options);

#endif
