/* The story of a run of a user's engine.
 *
 * Its trace has no information about the protocol, except in the nodes' notes. Each sentence
 * therefore describes one event: what the node received, and what it noted, replied and sent.
 * Events are selected in this order:
 * 1. The messages that led to the violation or, in a stall, the rounds that repeat.
 * 2. The faults.
 * 3. The other events that had a request, a note or a reply: those of the verdict's nodes first,
 *    and the latest first. */
#include "sim/view/story_engine.h"
#include "sim/base/fault_kinds.h"
#include "sim/view/model.h"

#include <stdlib.h>
#include <string.h>

#define LINES       (VIEW_STORY_LINES - STORY_HEAD_LINES)
#define ROUNDS_MAX  16u /* lines */
#define FAULTS_MAX  14u
#define TURNING_MAX 12u
#define CHAIN_MAX   5u
#define PEERS_MAX   3
static_assert(ROUNDS_MAX + CHAIN_MAX + VIEW_NODES - 1 <= LINES, "a stall has space for its nodes");

void story_fault_add(char *text, struct text kind)
{
    const struct fault_row *const row = &fault_rows[fault_kind_named(kind.at, kind.size)];

    if (row->name != NULL)
        story_add(text, " has %s %s", strchr("aeiou", row->one[0]) != NULL ? "an" : "a", row->one);
    else
        story_add(text, " has the fault %.*s", (int)kind.size, kind.at);
}

/* Returns the text before the first `mark`, and leaves what follows that in *text. */
static struct text split(struct text *text, const char *mark)
{
    const char *const at = memmem(text->at, text->size, mark, strlen(mark));
    const struct text before = {text->at, at != NULL ? (size_t)(at - text->at) : text->size};
    const size_t skipped = at != NULL ? before.size + strlen(mark) : before.size;

    *text = (struct text){text->at + skipped, text->size - skipped};
    return before;
}

static bool has(struct text text, const char *words)
{
    return memmem(text.at, text.size, words, strlen(words)) != NULL;
}

bool engine_is_event(const struct story *story, uint32_t line)
{
    const struct line_row *const row = view_line_at(story->view, line);
    return row->node != 0 && row->what != WHAT_FAULT && !is_effect(row->what);
}

/* Returns the line at which the event with this number begins, or VIEW_NONE. */
static uint32_t event_line(const struct story *story, uint64_t event, uint32_t before)
{
    while (before-- > 0 && view_line_at(story->view, before)->event >= event) {
        if (view_line_at(story->view, before)->event == event && engine_is_event(story, before))
            return before;
    }
    return VIEW_NONE;
}

/* ---- Sentences ------------------------------------------------------------------------------- */

/* Writes "append (term=3 index=7)" for "append term=3 index=7". */
static void message_add(char *text, struct text words)
{
    const struct text kind = text_word(&words);
    const struct text fields = split(&words, " sent=");

    story_add(text, "%.*s", (int)kind.size, kind.at);
    if (fields.size > 1)
        story_add(text, " (%.*s)", (int)fields.size - 1, fields.at + 1);
}

static void trigger_add(char *text, struct parts parts)
{
    struct text rest = parts.detail;
    uint64_t number = 0;

    if (parts.what == WHAT_MESSAGE) {
        story_add(text, " gets from n%u ", text_node(text_word(&rest)));
        message_add(text, rest);
    } else if (parts.what == WHAT_REQUEST && text_number(split(&rest, " | "), "client", &number)) {
        story_add(text, " gets '%.*s' from c%llu", (int)rest.size, rest.at,
                  (unsigned long long)number - 1);
    } else if (parts.what == WHAT_BOOT) {
        story_add(text, text_is(rest, "incarnation=1") ? " starts" : " restarts");
    } else if (parts.what == WHAT_TIMER) {
        story_add(text, " has a timer expire");
    } else if (text_is(parts.word, "stop")) {
        story_add(text, " is told to stop");
    } else if (text_is(parts.word, "action")) {
        story_add(text, " is told to %.*s", (int)rest.size, rest.at);
    } else if (has(rest, " error=")) {
        const struct text operation = split(&rest, " error=");
        story_add(text, " learns that %.*s has failed (%.*s)", (int)operation.size, operation.at,
                  (int)rest.size, rest.at);
    } else {
        story_add(text, " %s%.*s", has(rest, "has ") ? "" : "completes ", (int)rest.size, rest.at);
    }
}

static void effect_add(char *text, struct parts parts)
{
    struct text rest = parts.detail;
    uint64_t client = 0;

    if (parts.what == WHAT_REPLY && text_number(rest, "client", &client)) {
        const struct text status = clients_status(split(&rest, " | "));
        story_add(text, "; %s '%.*s'",
                  text_is(status, "ok")        ? "replies"
                  : text_is(status, "refused") ? "refuses"
                                               : "abandons",
                  (int)rest.size, rest.at);
    } else if (parts.what == WHAT_HALT) {
        story_add(text, "; exits: %.*s", (int)rest.size, rest.at);
    } else if (text_is(parts.word, "note")) {
        story_add(text, "; %.*s", (int)rest.size, rest.at);
    }
}

/* Messages are named by kind and receivers. Their fields appear where they arrive. */
static void event_write(struct story *story, uint32_t line, char *text)
{
    const uint32_t event = view_line_at(story->view, line)->event;
    const double time = story_time(story, line);
    char sends[SENTENCE_BYTES] = "", kind[WORD_BYTES] = "";

    trigger_add(text, story_read(story, line));
    while (++line < story->end && view_line_at(story->view, line)->event == event) {
        struct parts parts = story_read(story, line);
        if (story_is_file_call(&parts)) {
            /* An asynchronous operation takes effect later, between events. */
            if (story_time(story, line) == time)
                line = story_file_calls(story, line, text);
            continue;
        }
        if (parts.what != WHAT_SEND) {
            if (is_effect(parts.what))
                effect_add(text, parts);
            continue;
        }
        const uint8_t to = text_node(text_word(&parts.detail));
        const struct text word = text_word(&parts.detail);
        if (text_is(word, kind))
            story_add(sends, ", n%u", to);
        else
            story_add(sends, "; sends %.*s to n%u", (int)word.size, word.at, to);
        (void)snprintf(kind, sizeof kind, "%.*s", (int)word.size, word.at);
    }
    story_add(text, "%s", sends);
}

/* A fault of a message follows the line that sends it. */
static void fault_write(struct story *story, uint32_t line, char *text)
{
    static const char *const verbs[][2] = {{"message-lost", "lost"},
                                           {"message-duplicated", "duplicated"},
                                           {"message-delayed", "delayed"},
                                           {"message-corrupted", "corrupted"}};

    if (line > 0 && text_is(story_read(story, line - 1).detail, "acknowledged")) {
        story_add(text, " loses power just after an acknowledgement");
        return;
    }
    struct parts parts = story_read(story, line);
    if (story_is_file_outcome(parts)) {
        story_file_outcomes(story, line, false, text);
        return;
    }
    if (story_file_damage(parts, text))
        return;
    const struct text name = text_word(&parts.detail);
    for (size_t i = 0; i < sizeof verbs / sizeof verbs[0]; i++) {
        if (!text_is(name, verbs[i][0]))
            continue;
        while (line > 0 && view_line_at(story->view, line)->what != WHAT_SEND)
            line--;
        parts = story_read(story, line);
        story_add(text, " sends to n%u ", text_node(text_word(&parts.detail)));
        message_add(text, parts.detail);
        story_add(text, ", which is %s", verbs[i][1]);
        return;
    }
    if (text_is(name, "disk-stall"))
        story_add(text, " has a disk operation stall");
    else if (text_is(name, "disk-short-read"))
        story_add(text, " gets a short read");
    else if (story->steps[line].kind != STEP_NONE)
        story_sentence(story, line, 0, text);
    else
        story_fault_add(text, name);
}

void engine_sentence(struct story *story, uint32_t line, char *text)
{
    if (story_node(story, line) != 0)
        story_add(text, "n%u", story_node(story, line));
    if (engine_is_event(story, line))
        event_write(story, line, text);
    else
        fault_write(story, line, text);
}

/* ---- The choice ------------------------------------------------------------------------------ */

/* Ranks a fault's line. Redundant lines get no rank: a clock has a line at every start, and a stop
 * and each crash have events of their own. */
static enum rank fault_rank(struct parts parts)
{
    const struct text name = text_word(&parts.detail);

    if (text_is(name, "clock-offset") || text_is(name, "clock-drift"))
        return text_detail(parts.detail) != 0 ? RANK_NOTED : RANK_NONE;
    return text_is(name, "terminate") || text_is(name, "majority-crash") ||
                   text_is(name, "crash-in-recovery")
               ? RANK_NONE
               : RANK_FAULT;
}

static void ranks_find(struct story *story, uint32_t end, uint8_t *ranks)
{
    uint32_t event = 0;
    bool turning = false; /* The event is a turning point if it has a note. */
    bool losing = false;  /* The previous line was an outcome of a power loss. */

    for (uint32_t line = 0; line < end; line++) {
        const struct parts parts = story_read(story, line);
        const bool noted = text_is(parts.word, "note") || parts.what == WHAT_HALT ||
                           (parts.what == WHAT_REPLY && !has(parts.detail, " refused size="));
        const bool continues = losing;
        losing = story_is_file_outcome(parts);
        if (losing) {
            ranks[line] = continues ? RANK_NONE : RANK_FAULT; /* One sentence covers all. */
        } else if (story_is_file_call(&parts)) {
            if (ranks[event] == RANK_NONE && story_time(story, line) == story_time(story, event))
                ranks[event] = RANK_NOTED;
        } else if (parts.what == WHAT_FAULT || parts.what == WHAT_CALM) {
            ranks[line] = (uint8_t)fault_rank(parts);
        } else if (engine_is_event(story, line)) {
            event = line;
            turning = text_is(parts.word, "action");
            if (text_is(parts.word, "stop") ||
                (parts.what == WHAT_BOOT && !text_is(parts.detail, "incarnation=1")))
                ranks[line] = RANK_FAULT;
            else if (parts.what == WHAT_REQUEST)
                ranks[line] = RANK_NOTED;
        } else if (parts.what == WHAT_REPLY && !noted &&
                   view_line_at(story->view, event)->what == WHAT_REQUEST) {
            ranks[event] = story_about(story, TOPIC_STALL) ? RANK_NOTED : RANK_NONE;
        } else if (noted && ranks[event] < RANK_TURNING) {
            ranks[event] = turning || has(parts.detail, "lead") ? RANK_TURNING : RANK_NOTED;
        }
    }
}

/* Selects the latest lines of a rank and a set of nodes, and returns their number. The remaining
 * ones drop to RANK_NOTED. */
static uint32_t rank_tell(struct telling *telling, enum rank rank, uint32_t nodes, uint32_t most)
{
    uint32_t count = 0;

    for (uint32_t line = telling->end; line-- > 0;) {
        if (telling->ranks[line] != rank || (nodes >> story_node(telling->story, line) & 1) == 0)
            continue;
        telling->ranks[line] = count < most ? RANK_TOLD : RANK_NOTED;
        count += count < most;
    }
    return count;
}

/* Selects an event, the event that sent its message, and so on. Returns how many of them were
 * new. */
static uint32_t chain_tell(struct story *story, uint32_t line, uint32_t length, uint8_t *ranks)
{
    uint32_t count = 0;

    for (uint64_t sent; line != VIEW_NONE && length > 0; length--) {
        const struct parts parts = story_read(story, line);
        count += ranks[line] != RANK_TOLD;
        ranks[line] = RANK_TOLD;
        line = parts.what == WHAT_MESSAGE && text_number(parts.detail, "sent", &sent)
                   ? event_line(story, sent, line)
                   : VIEW_NONE;
    }
    return count;
}

/* A node's view of its peers comes from their latest messages, even if it noted nothing. */
static uint32_t peers_tell(struct story *story, uint32_t last, uint8_t *ranks)
{
    uint32_t count = 0, heard = 0;

    for (uint32_t line = last; line-- > 0 && __builtin_popcount(heard) < PEERS_MAX;) {
        if (view_line_at(story->view, line)->what != WHAT_MESSAGE ||
            story_node(story, line) != story_node(story, last))
            continue;
        struct text detail = story_read(story, line).detail;
        const uint32_t peer = 1u << text_node(text_word(&detail));
        if ((heard & peer) == 0)
            count += chain_tell(story, line, 2, ranks);
        heard |= peer;
    }
    return count;
}

/* Returns the last event of a node, or of any node for 0, or VIEW_NONE. */
static uint32_t last_event(const struct telling *telling, uint8_t node)
{
    for (uint32_t line = telling->end; line-- > 0;) {
        if (engine_is_event(telling->story, line) &&
            (node == 0 || story_node(telling->story, line) == node))
            return line;
    }
    return VIEW_NONE;
}

/* These two return the number of lines that they have selected. */
static uint32_t stall_tell(struct telling *telling)
{
    const uint8_t node = telling->story->subject.node;
    uint32_t count = node != 0 ? rounds_tell(telling, node, ROUNDS_MAX) : 0;
    const bool idle = count == 0;

    count += rounds_tell(telling, 0, ROUNDS_MAX - count);
    if (node != 0 ? idle : count == 0)
        count += chain_tell(telling->story, last_event(telling, node), REPEATS_MIN, telling->ranks);
    return count;
}

static uint32_t violation_tell(struct telling *telling)
{
    struct story *const story = telling->story;
    const struct named *const events = &story->subject.events;
    const uint32_t last = last_event(telling, story->subject.at_event ? 0 : story->subject.node);
    uint32_t count = chain_tell(story, last, CHAIN_MAX, telling->ranks);

    count += last != VIEW_NONE ? peers_tell(story, last, telling->ranks) : 0;
    for (uint32_t i = 0; i < events->count; i++)
        count +=
            chain_tell(story, event_line(story, events->items[i], telling->end), 1, telling->ranks);
    return count;
}

static void lines_choose(struct telling *telling)
{
    struct story *const story = telling->story;
    const bool stall = story_about(story, TOPIC_STALL);
    const uint32_t all = UINT32_MAX;

    ranks_find(story, telling->end, telling->ranks);
    uint32_t left = stall ? LINES - story->view->node_count - stall_tell(telling)
                          : LINES - violation_tell(telling);
    rounds_fold(telling);
    left -= rank_tell(telling, RANK_FAULT, all, left < FAULTS_MAX ? left : FAULTS_MAX);
    left -= rank_tell(telling, RANK_TURNING, all, left < TURNING_MAX ? left : TURNING_MAX);
    left -= rank_tell(telling, RANK_NOTED, story->subject.nodes, left - left / 3);
    (void)rank_tell(telling, RANK_NOTED, all, left);
}

bool story_of_engine(struct story *story)
{
    const uint32_t last = event_line(story, story->view->verdict_event, story->end);
    struct telling telling = {.story = story,
                              .end = last != VIEW_NONE ? last + 1 : story->end,
                              .ranks = calloc((size_t)story->end + 1, 1)};

    while (telling.end < story->end && !engine_is_event(story, telling.end))
        telling.end++;
    const bool good = telling.ranks != NULL && rounds_index(&telling);
    if (good)
        lines_choose(&telling);
    for (uint32_t line = 0; good && line < telling.end; line++) {
        story->incomplete |= telling.ranks[line] == RANK_NOTED;
        if (telling.ranks[line] != RANK_TOLD)
            continue;
        story->sentences[story->count].line = line;
        engine_sentence(story, line, story->sentences[story->count++].text);
    }
    rounds_count(&telling);
    free(telling.ranks);
    free(telling.shape_of);
    free(telling.shapes.rows);
    return good;
}
