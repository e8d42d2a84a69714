/* Matches each arrival of a message with its send. For each arrival, drop and fault of a message, a
 * trace names the sending event and the message's number within that event ("sent=804.2").
 *
 * The traces of earlier releases have no drops, and lack some names. There, the match is the oldest
 * message with the same text between the same nodes that has not arrived yet. */
#include "sim/view/model.h"
#include "sim/base/arrays.h"

#include <stdlib.h>
#include <string.h>

#define SAME_MAX 64u /* most messages with the same text that a search examines */
#define STALE_US                                                                    \
    100000.0 /* Of programs, a message that is so much older than its like is lost. \
              */

const char *view_delivery_text(enum delivery delivery)
{
    static const char *const texts[] = {
#define DELIVERY_TEXT(name, text) [DELIVERY_##name] = (text),
        VIEW_DELIVERIES(DELIVERY_TEXT)
#undef DELIVERY_TEXT
    };
    return texts[delivery];
}

static struct message_row *message_at(const struct view *view, uint32_t row)
{
    return (struct message_row *)view->messages.rows + row;
}

/* Hashes a message's endpoints and text, without the `sent=` field. */
static uint64_t words_hash(uint8_t from, uint8_t to, struct text words)
{
    uint64_t hash = 0xcbf29ce484222325u + from * 16u + to;
    for (size_t i = 0; i < words.size; i++) {
        if (words.at[i] == ' ' && words.size - i > 6 && memcmp(words.at + i, " sent=", 6) == 0)
            break;
        hash = (hash ^ (uint8_t)words.at[i]) * 0x100000001b3u;
    }
    return hash ^ hash >> 29;
}

/* Returns the other node, with which the detail begins. An episode names both nodes: "n1 -> n2". */
static uint8_t other_node(const struct parts *parts, struct text *words)
{
    *words = parts->detail;
    const uint8_t first = text_node(text_word(words));
    if (!parts->untimed)
        return first;
    (void)text_word(words);
    const uint8_t second = text_node(text_word(words));
    return first == parts->node ? second : first;
}

bool messages_sent(struct view *view, const struct parts *parts, uint32_t line)
{
    struct text words;
    const uint8_t to = other_node(parts, &words);
    if (to == 0)
        return true;
    struct text rest = words;
    const struct text kind =
        parts->untimed ? (text_word(&rest), text_word(&rest)) : text_word(&rest);
    uint64_t term = parts->term, entries = 0;
    (void)text_number(words, "term", &term);
    (void)text_number(words, "entry_count", &entries);
    uint32_t unused = VIEW_NONE;
    uint32_t *const newest =
        view->is_exact ? &unused : map_at(&view->by_words, words_hash(parts->node, to, words));
    struct message_row *const row = table_add(&view->messages);
    if (newest == NULL || row == NULL)
        return false;
    *row = (struct message_row){
        .sent = parts->time,
        .term = (double)term,
        .entries = (uint32_t)entries,
        .sent_line = line,
        .arrived_line = VIEW_NONE,
        .from = parts->node,
        .to = to,
        .kind = words_find(&view->message_words, kind.at, kind.size),
        .delivery = DELIVERY_IN_FLIGHT,
        .before = *newest,
    };
    *newest = view->messages.count - 1;
    if (view->send_line == VIEW_NONE)
        view->send_line = *newest;
    return true;
}

/* ---- Which one it was ------------------------------------------------------------------------ */

static uint32_t event_of(const struct view *view, uint32_t row)
{
    return view_line_at(view, message_at(view, row)->sent_line)->event;
}

/* Parses " sent=804.2" at the end of the text. Returns false if the field is absent. */
static bool name_of(struct text words, uint64_t *event, uint32_t *number)
{
    size_t at = words.size;
    while (at > 0 && words.at[at - 1] != ' ')
        at--;
    struct text word = {words.at + at, words.size - at};
    if (word.size < 8 || memcmp(word.at, "sent=", 5) != 0)
        return false;
    word.at += 5;
    word.size -= 5;
    *event = text_digits(&word);
    if (word.size < 2 || word.at[0] != '.')
        return false;
    word.at++;
    word.size--;
    *number = (uint32_t)text_digits(&word);
    return *number > 0;
}

static uint32_t find_by_name(const struct view *view, uint64_t event, uint32_t number)
{
    uint32_t first = 0;

    BINARY_SEARCH(first, view->messages.count, event_of(view, first) >= event);
    const uint64_t row = (uint64_t)first + number - 1;
    if (row >= view->messages.count || event_of(view, (uint32_t)row) != event)
        return VIEW_NONE;
    return (uint32_t)row;
}

/* Returns the oldest matching message that is in flight, or else the newest one that arrived. */
static uint32_t find_by_words(struct view *view, uint8_t from, uint8_t to, struct text words)
{
    const uint32_t *const newest = map_at(&view->by_words, words_hash(from, to, words));
    uint32_t found = newest == NULL ? VIEW_NONE : *newest;
    uint32_t row = found;
    for (uint32_t i = 0; i < SAME_MAX && row != VIEW_NONE; i++) {
        const struct message_row *const message = message_at(view, row);
        const struct message_row *const newer = message_at(view, found);
        if (view->of_programs && newer->arrived_line == VIEW_NONE &&
            newer->sent - message->sent > STALE_US)
            break;
        if (message->delivery == DELIVERY_IN_FLIGHT || message->delivery == DELIVERY_LATE)
            found = message->arrived_line == VIEW_NONE ? row : found;
        row = message->before;
    }
    return found;
}

/* ---- Arrivals -------------------------------------------------------------------------------- */

static bool arrive_again(struct view *view, uint32_t row, const struct parts *parts, uint32_t line)
{
    struct message_row *const copy = table_add(&view->copies);
    if (copy == NULL)
        return false;
    *copy = *message_at(view, row);
    /* A segment of a program's connection may arrive in pieces, but never twice. */
    const bool is_piece = view->is_exact && view->of_programs &&
                          strcmp(view->message_words.text[copy->kind], "data") == 0;
    copy->delivery = is_piece ? DELIVERY_ARRIVED : DELIVERY_DUPLICATE;
    copy->arrived = parts->time;
    copy->arrived_line = line;
    return true;
}

bool messages_arrived(struct view *view, const struct parts *parts, uint32_t line)
{
    struct text words;
    uint64_t event;
    uint32_t number;
    const uint8_t from = other_node(parts, &words);
    const uint32_t row = name_of(words, &event, &number) ? find_by_name(view, event, number)
                         : from == 0 || view->is_exact
                             ? VIEW_NONE
                             : find_by_words(view, from, parts->node, words);
    if (row == VIEW_NONE)
        return true;
    struct message_row *const message = message_at(view, row);
    if (message->to != parts->node)
        return true;
    view_line_at(view, line)->cause = message->sent_line;
    /* The connections of programs deliver what was sent during a partition. */
    if (!view->is_exact && !view->of_programs)
        faults_heard(view, message->from, message->to, message->sent);
    if (message->arrived_line != VIEW_NONE)
        return arrive_again(view, row, parts, line);
    message->arrived = parts->time;
    message->arrived_line = line;
    struct text rest = words;
    if (text_is(text_word(&rest), "damaged"))
        message->delivery = DELIVERY_DAMAGED;
    else if (message->delivery != DELIVERY_LATE)
        message->delivery = DELIVERY_ARRIVED;
    const double took = message->arrived - message->sent;
    if (message->delivery == DELIVERY_ARRIVED)
        view->usual += view->usual == 0 ? took : (took - view->usual) / 64;
    return true;
}

/* ---- Faults ---------------------------------------------------------------------------------- */

/* Returns the last event's first message to that node that no fault has affected yet. */
static uint32_t find_affected(const struct view *view, uint8_t from, uint8_t to)
{
    for (uint32_t row = view->send_line; row < view->messages.count; row++) {
        const struct message_row *const message = message_at(view, row);
        if (message->from == from && message->to == to && message->delivery == DELIVERY_IN_FLIGHT)
            return row;
    }
    return VIEW_NONE;
}

bool messages_affected(struct view *view, const struct parts *parts, uint32_t line)
{
    struct text words = parts->detail;
    uint64_t event;
    uint32_t number;
    const struct text fault = text_word(&words);
    const uint8_t to = text_node(text_word(&words));
    const uint32_t row = name_of(words, &event, &number) ? find_by_name(view, event, number)
                         : view->is_exact                ? VIEW_NONE
                                                         : find_affected(view, parts->node, to);
    if (parts->node == 0 || to == 0 || row == VIEW_NONE)
        return true;
    struct message_row *const message = message_at(view, row);
    view_line_at(view, line)->cause = message->sent_line;
    if (text_is(fault, "message-lost"))
        message->delivery = DELIVERY_LOST;
    else if (text_is(fault, "message-delayed"))
        message->delivery = DELIVERY_LATE;
    return true;
}

void messages_dropped(struct view *view, const struct parts *parts, uint32_t line)
{
    struct text words = parts->detail;
    uint64_t event;
    uint32_t number;
    const struct text reason = text_word(&words);
    const uint32_t row =
        name_of(words, &event, &number) ? find_by_name(view, event, number) : VIEW_NONE;
    if (row == VIEW_NONE)
        return;
    struct message_row *const message = message_at(view, row);
    view_line_at(view, line)->cause = message->sent_line;
    if (message->arrived_line == VIEW_NONE) /* Otherwise this was a copy. */
        message->delivery = text_is(reason, "unsent")      ? DELIVERY_UNSENT
                            : text_is(reason, "cut-off")   ? DELIVERY_CUT_OFF
                            : text_is(reason, "node-down") ? DELIVERY_NODE_DOWN
                                                           : DELIVERY_LOST;
}

/* ---- The end --------------------------------------------------------------------------------- */

static bool down_between(const struct view *view, const struct message_row *message)
{
    const struct state_row *const states = view->states.rows;
    uint32_t first = 0;

    /* States are sorted by start time. */
    BINARY_SEARCH(first, view->states.count, states[first].from > message->arrived);
    while (first-- > 0) {
        if (states[first].node == message->to)
            return states[first].role == '-' || states[first].from > message->sent;
    }
    return true; /* the node had not started yet */
}

static int by_time(const void *a, const void *b)
{
    const struct message_row *const one = a, *const other = b;
    if (one->sent_line != other->sent_line)
        return one->sent_line < other->sent_line ? -1 : 1;
    return one->arrived < other->arrived ? -1 : one->arrived > other->arrived;
}

/* On a slow link, a message waits behind `ahead`, the last one that has arrived. That explains its
 * absence until the link has been silent for as long as that one took. */
static bool is_queued(const struct message_row *message, const struct message_row *ahead,
                      double last)
{
    return ahead != NULL && ahead < message && last - ahead->arrived < ahead->arrived - ahead->sent;
}

bool messages_end(struct view *view)
{
    const double last =
        view->lines.count == 0 ? 0 : view_line_at(view, view->lines.count - 1)->time;
    const struct message_row *ahead[VIEW_NODES][VIEW_NODES] = {0};

    for (uint32_t row = 0; row < view->messages.count; row++) {
        const struct message_row *const message = message_at(view, row);
        if (message->arrived_line != VIEW_NONE)
            ahead[message->from][message->to] = message;
    }
    for (uint32_t row = 0; row < view->messages.count; row++) {
        struct message_row *const message = message_at(view, row);
        if (message->arrived_line != VIEW_NONE)
            continue;
        message->arrived = message->sent + view->usual;
        if (message->delivery == DELIVERY_LOST)
            message->arrived = message->sent + view->usual / 2;
        else if (view->is_exact)
            message->delivery =
                message->delivery == DELIVERY_LATE ? DELIVERY_IN_FLIGHT : message->delivery;
        else if (faults_cut(view, message))
            message->delivery = DELIVERY_CUT_OFF;
        else if (message->arrived >= last)
            message->delivery = DELIVERY_IN_FLIGHT;
        else if (down_between(view, message))
            message->delivery = DELIVERY_NODE_DOWN;
        else if (is_queued(message, ahead[message->from][message->to], last))
            message->delivery = DELIVERY_IN_FLIGHT;
        else
            message->delivery = DELIVERY_LOST;
        if (message->arrived > last || message->delivery == DELIVERY_IN_FLIGHT)
            message->arrived = last;
    }
    if (view->copies.count == 0)
        return true;
    for (uint32_t row = 0; row < view->copies.count; row++) {
        struct message_row *const message = table_add(&view->messages);
        if (message == NULL)
            return false;
        *message = ((const struct message_row *)view->copies.rows)[row];
    }
    qsort(view->messages.rows, view->messages.count, sizeof(struct message_row), by_time);
    return true;
}
