/* The story of a run of unmodified programs: the operations that the verdict cites, the faults
 * around them, the events that those hit, and what the programs printed meanwhile. */
#include "sim/view/story_programs.h"

#include <float.h>
#include <stdlib.h>
#include <string.h>

#define LINES          (VIEW_STORY_LINES - 3u - LEAD_MAX)
#define ACTION_AUTHORS 100u
#define EVENTS_MAX     12u
#define HITS_MAX       3u        /* For so many faults, the story tells what they hit. */
#define RARE_MAX       32u       /* A line that is printed more often precedes any fault. */
#define SLOW_US        2000000.0 /* A slow disk counts as this much further from the failure. */
#define SILENT_US      5000000.0 /* A node is silent if another sends so long after it, */
#define ANSWER_US      1000000.0 /* and it does not follow within this time. */
#define SMALL_SHIFT_NS 120000000000ll /* Seeds draw smaller offsets of clocks. */
#define SMALL_MAX      4u
#define OVERLAPS_MAX   4u
#define CLUES_LEAST    4u /* So many lines are reserved for output. */

void choice_tell(struct choice *choice, uint32_t line)
{
    if (line == VIEW_NONE || choice->told[line] || choice->left == 0)
        return;
    choice->told[line] = true;
    choice->left--;
}

/* A client may follow redirects, so the node that answers is the last that sends it data. */
static void server_find(struct story *story, struct span *span, const char *client)
{
    uint32_t heard = 0; /* the nodes that have heard from a peer since they were asked */

    for (uint32_t line = span->first; line < span->last; line++) {
        struct parts parts = story_read(story, line);
        const struct text peer = text_word(&parts.detail);
        if (!text_among(text_word(&parts.detail), "data datagram"))
            continue;
        if (parts.what == WHAT_MESSAGE && text_is(peer, client)) {
            span->asked |= 1u << parts.node;
        } else if (parts.what == WHAT_MESSAGE && text_node(peer) != 0) {
            heard |= span->asked & 1u << parts.node;
        } else if (parts.what == WHAT_SEND && text_is(peer, client)) {
            span->node = parts.node;
            span->alone =
                ((span->asked & ~heard) >> parts.node & 1) != 0 && story->view->node_count > 1;
        }
    }
}

static void span_add(struct choice *choice, struct span span)
{
    char client[WORD_BYTES];
    uint64_t number = 0;

    if (span.first == VIEW_NONE || choice->span_count == SPANS_MAX)
        return;
    const struct text request = story_read(choice->story, span.first).detail;
    const uint8_t target = text_node(programs_field(request, "node="));
    (void)text_number(request, "client", &number);
    (void)snprintf(client, sizeof client, "c%u", (unsigned)number);
    span.node = target;
    server_find(choice->story, &span, client);
    span.asked |= 1u << target;
    span.moved = target != 0 && span.node != target;
    choice->spans[choice->span_count++] = span;
}

/* The edges of a cycle get sentences of their own, from the lines that cite them. */
static void operation_tell(struct choice *choice, const struct parts *parts, uint32_t line)
{
    struct view *const view = choice->story->view;
    const uint32_t operation = clients_find(view, parts, false);
    const struct attempt_row *const attempts = view->attempts.rows;
    struct story *const story = choice->story;
    struct citation citation;
    struct span span = {.first = VIEW_NONE};
    const bool has_role = citation_read(parts, &citation);

    if (has_role && (operation == VIEW_NONE || story->citation_count == CITATIONS_MAX))
        return;
    citation.operation = operation;
    bool known = operation == VIEW_NONE || story->citation_count == CITATIONS_MAX;
    for (uint32_t i = 0; i < story->citation_count && !has_role; i++)
        known |= story->citations[i].operation == operation;
    if (!known)
        story->citations[story->citation_count++] = citation;
    if (has_role && citation.to != 0)
        choice_tell(choice, line);
    for (uint32_t i = 0; i < view->attempts.count; i++) {
        if (attempts[i].operation != operation || attempts[i].line >= story->end)
            continue;
        span.first = span.first == VIEW_NONE ? attempts[i].line : span.first;
        span.last = attempts[i].line;
        choice_tell(choice, attempts[i].line);
        if (!has_role || story->operation == VIEW_NONE || attempts[i].line > choice->focus)
            choice->focus = attempts[i].line;
        story->operation = operation;
    }
    story->operation = operation;
    span_add(choice, span);
}

static bool overlaps_cited(const struct choice *choice, uint32_t request, uint32_t reply)
{
    uint64_t client = 0, cited = 0;

    for (const struct span *span = choice->spans; span < choice->spans + choice->span_count;
         span++) {
        if (request < span->last && span->first < reply &&
            text_number(story_read(choice->story, request).detail, "client", &client) &&
            text_number(story_read(choice->story, span->first).detail, "client", &cited) &&
            client == cited)
            return true;
    }
    return false;
}

/* The other side of a race between callers is an operation that the same client has under way
 * beside a cited one. Where these are many, they say nothing. */
static void overlaps_tell(struct choice *choice)
{
    const struct view *const view = choice->story->view;
    const struct attempt_row *const attempts = view->attempts.rows;
    uint32_t replies[OVERLAPS_MAX], count = 0;

    for (uint32_t i = 1; i < view->attempts.count; i++) {
        if (attempts[i].operation != attempts[i - 1].operation ||
            attempts[i].line >= choice->story->end || choice->told[attempts[i].line] ||
            !overlaps_cited(choice, attempts[i - 1].line, attempts[i].line))
            continue;
        if (count == OVERLAPS_MAX)
            return;
        replies[count++] = i;
    }
    for (uint32_t i = 0; i < count; i++) {
        choice_tell(choice, attempts[replies[i] - 1].line);
        choice_tell(choice, attempts[replies[i]].line);
    }
}

uint32_t author_of(struct parts parts)
{
    if (parts.node != 0)
        return parts.node;
    struct text name = text_word(&parts.detail);
    const bool acts = name.size > 0 && name.at[0] == 'a';
    name = (struct text){name.at + (name.size > 0), name.size - (name.size > 0)};
    return VIEW_NODES + (acts ? ACTION_AUTHORS : 0) + (uint32_t)text_digits(&name);
}

bool is_clock_step(struct parts parts)
{
    const int64_t shift = (int64_t)text_detail(parts.detail);
    const struct text name = text_word(&parts.detail);

    return text_is(name, "clock-step") ||
           (text_is(name, "clock-offset") && (shift > SMALL_SHIFT_NS || shift < -SMALL_SHIFT_NS));
}

static bool is_small_fault(struct parts parts)
{
    if (is_clock_step(parts))
        return false;
    const struct text name = text_word(&parts.detail);

    return (name.size > 8 && memcmp(name.at, "message-", 8) == 0) ||
           text_is(name, "clock-offset") || text_is(name, "clock-drift") ||
           text_is(name, "connection-reset");
}

/* ---- Faults and events ----------------------------------------------------------------------- */

static enum part part_of(struct parts parts)
{
    char call[SENTENCE_BYTES] = "";

    if (parts.what == WHAT_FAULT)
        return is_small_fault(parts) ? PART_SMALL_FAULT : PART_FAULT;
    if (story_file_call(parts, call))
        return text_among(text_word(&parts.detail), "rename unlink truncate") ? PART_FILE_NAME
                                                                              : PART_FILE;
    if (parts.what == WHAT_OTHER_DONE)
        return PART_NONE;
    if (text_is(parts.word, "log"))
        return PART_OUTPUT;
    if (text_among(parts.word, "stall preempt"))
        return text_is(parts.word, "stall") ? PART_STALL : PART_PREEMPTION;
    if (text_among(parts.word, "trigger aim"))
        return parts.node != 0 ? PART_TRIGGER : PART_NONE;
    if (is_cluster_event(parts.word))
        return PART_FAULT;
    return parts.time > 0 && text_among(parts.word, "boot calm leader exit check control differs "
                                                    "unready restart")
               ? PART_EVENT
               : PART_NONE;
}

/* One sentence covers all outcomes of a power loss. */
static void parts_find(struct choice *choice)
{
    bool in_loss = false;

    for (uint32_t line = 0; line < choice->story->end; line++) {
        const struct parts parts = story_read(choice->story, line);
        const bool outcome = story_is_file_outcome(parts);
        choice->parts[line] = (uint8_t)(!outcome  ? part_of(parts)
                                        : in_loss ? PART_NONE
                                                  : PART_EVENT);
        in_loss = outcome;
        if (text_is(parts.word, "serves"))
            choice->serves = line;
    }
}

/* Returns the time between a line and the nearest cited operation, or else the story's end. */
static double distance_of(const struct choice *choice, uint32_t line)
{
    const double time = story_time(choice->story, line);
    double least = story_time(choice->story, choice->focus) - time;

    for (uint32_t i = 0; i < choice->span_count; i++) {
        const double apart = story_time(choice->story, choice->spans[i].last) - time;
        const double distance = apart < 0 ? -apart : apart;
        least = distance < least ? distance : least;
    }
    return least;
}

/* Lost data and a stepped clock matter for longer than other faults, and a slow disk seldom does.
 */
static double distance_weighted(const struct choice *choice, uint32_t line)
{
    const double distance = distance_of(choice, line);

    if (choice->parts[line] != PART_FAULT)
        return distance;
    struct text detail = story_read(choice->story, line).detail;
    const struct text name = text_word(&detail);
    return text_is(name, "disk-slow")                          ? distance + SLOW_US
           : text_among(name, "disk-wipe disk-rot clock-step") ? distance / 8
                                                               : distance;
}

static uint32_t part_count(const struct choice *choice, enum part part)
{
    uint32_t count = 0;

    for (uint32_t line = 0; line <= choice->focus; line++)
        count += choice->parts[line] == part;
    return count;
}

/* Tells the nearest lines of a set of parts, given as bits. */
static void nearest_tell(struct choice *choice, uint32_t parts, uint32_t most)
{
    for (uint32_t best = 0; most > 0 && best != VIEW_NONE; most--) {
        double least = DBL_MAX;
        best = VIEW_NONE;
        for (uint32_t line = 0; line <= choice->focus; line++) {
            if ((parts >> choice->parts[line] & 1) == 0 || choice->told[line])
                continue;
            const double distance = distance_weighted(choice, line);
            best = distance < least ? line : best;
            least = distance < least ? distance : least;
        }
        choice_tell(choice, best);
    }
}

/* ---- What the faults hit --------------------------------------------------------------------- */

/* Returns the last line of a part shortly before a fault, or VIEW_NONE. Node 0 is any node. */
static uint32_t recent_find(const struct choice *choice, uint32_t fault, enum part part,
                            uint8_t node)
{
    const struct story *const story = choice->story;
    const double from = story_time(story, fault) - HIT_US;

    for (uint32_t line = fault; line-- > 0 && story_time(story, line) >= from;) {
        const uint8_t own = story_node(story, line);
        if (choice->parts[line] == part && own != 0 && (node == 0 || own == node))
            return line;
    }
    return VIEW_NONE;
}

/* Returns a line of output, or VIEW_NONE if its kind is common. */
static uint32_t if_rare(const struct view *view, uint32_t line)
{
    const struct output_row *const outputs = view->outputs.rows;
    uint32_t own = 0, count = 0;

    while (own < view->outputs.count && outputs[own].line != line)
        own++;
    for (uint32_t row = 0; own < view->outputs.count && row < view->outputs.count; row++)
        count += outputs[row].kind == outputs[own].kind;
    return count <= RARE_MAX ? line : VIEW_NONE;
}

/* A fault may follow its trigger after any delay, but before later faults. Those of one instant
 * share the first trigger. */
static uint32_t trigger_find(const struct choice *choice, uint32_t fault)
{
    uint32_t found = VIEW_NONE;

    for (uint32_t line = fault; line-- > 0;) {
        if (story_time(choice->story, line) < story_time(choice->story, fault) &&
            (found != VIEW_NONE || choice->parts[line] == PART_FAULT))
            break;
        found = choice->parts[line] == PART_TRIGGER ? line : found;
    }
    return found;
}

/* Writes how the call of a lost change begins: "write db offset=0 ", or "rename a to b". */
static bool lost_call_read(struct parts parts, char call[SENTENCE_BYTES])
{
    uint64_t implied;

    if (parts.what != WHAT_FAULT || text_number(parts.detail, "implied", &implied))
        return false;
    (void)text_word(&parts.detail);
    call[0] = '\0';
    for (struct text word; (word = text_word(&parts.detail)).size > 0;) {
        const bool offset = word.size > 7 && memcmp(word.at, "offset=", 7) == 0;
        if (!offset && memchr(word.at, '=', word.size) != NULL)
            break;
        story_add(call, "%s%.*s%s", call[0] != '\0' ? " " : "", (int)word.size, word.at,
                  offset ? " " : "");
    }
    return true;
}

/* Returns the call of the last change that the power loss at `fault` harms, or VIEW_NONE. */
static uint32_t lost_call_find(const struct choice *choice, uint32_t fault)
{
    struct story *const story = choice->story;
    char call[SENTENCE_BYTES] = "";
    uint32_t found = VIEW_NONE;
    bool lost = false;

    for (uint32_t line = fault + 1;
         line < story->end && story_is_file_outcome(story_read(story, line)); line++)
        lost |= lost_call_read(story_read(story, line), call);
    for (uint32_t line = 0; line < fault && lost; line++) {
        if (choice->parts[line] < PART_FILE || story_node(story, line) != story_node(story, fault))
            continue;
        const struct text detail = story_read(story, line).detail;
        if (detail.size >= strlen(call) && memcmp(detail.at, call, strlen(call)) == 0)
            found = line;
    }
    return found;
}

/* Returns the next call on the file of a torn write, which shows how its node repairs that. */
static uint32_t repair_find(const struct choice *choice, uint32_t fault, uint32_t lost)
{
    struct story *const story = choice->story;
    char path[SENTENCE_BYTES] = "";
    bool torn = false;

    for (uint32_t line = fault + 1;
         line < story->end && story_is_file_outcome(story_read(story, line)); line++) {
        struct text detail = story_read(story, line).detail;
        torn |=
            text_among(text_word(&detail), "disk-sector-torn disk-sector-garbage disk-size-wrong");
    }
    for (uint32_t line = lost; torn && line <= choice->focus;
         line = line == lost ? fault : line + 1) {
        if (choice->parts[line] < PART_FILE || story_node(story, line) != story_node(story, fault))
            continue;
        struct text detail = story_read(story, line).detail;
        const struct text call = text_word(&detail), file = text_word(&detail);
        if (line == lost)
            story_add(path, "%.*s", (int)file.size, file.at);
        else if (text_is(file, path) && text_among(call, "write truncate rename unlink"))
            return line;
    }
    return VIEW_NONE;
}

/* A fault that was aimed says at what. Otherwise a step of a protocol on any node is more telling
 * than the writes that go on all the time. Returns the event, or VIEW_NONE. */
static uint32_t hit_tell(struct choice *choice, uint32_t fault)
{
    const uint8_t node = story_node(choice->story, fault);
    const uint32_t lost = lost_call_find(choice, fault);
    const uint32_t trigger = trigger_find(choice, fault);
    uint32_t hit = recent_find(choice, fault, PART_FILE_NAME, 0);

    if (hit == VIEW_NONE && lost == VIEW_NONE)
        hit = if_rare(choice->story->view, recent_find(choice, fault, PART_OUTPUT, node));
    if (hit == VIEW_NONE && lost == VIEW_NONE && choice->story->steps[fault].kind == STEP_CRASH)
        hit = recent_find(choice, fault, PART_FILE, node);
    if (hit == VIEW_NONE)
        hit = lost;
    choice_tell(choice, trigger);
    choice_tell(choice, lost);
    choice_tell(choice, hit);
    choice_tell(choice, repair_find(choice, fault, lost));
    return trigger != VIEW_NONE ? trigger : hit;
}

/* The lead has the last fault that was aimed, or else the last that hit anything. */
static void hits_tell(struct choice *choice)
{
    for (uint32_t line = choice->focus + 1, count = 0; line-- > 0 && count < HITS_MAX;) {
        if (!choice->told[line] || choice->parts[line] != PART_FAULT ||
            view_line_at(choice->story->view, line)->what != WHAT_FAULT)
            continue;
        const uint32_t left = choice->left, hit = hit_tell(choice, line);
        count += choice->left < left;
        if (hit != VIEW_NONE &&
            (choice->hit == VIEW_NONE ||
             (choice->parts[hit] == PART_TRIGGER && choice->parts[choice->hit] != PART_TRIGGER))) {
            choice->fault = line;
            choice->hit = hit;
        }
    }
}

/* ---- Silence --------------------------------------------------------------------------------- */

static bool is_sent(struct story *story, uint32_t line)
{
    if (view_line_at(story->view, line)->what != WHAT_SEND || story_node(story, line) == 0)
        return false;
    struct text detail = story_read(story, line).detail;
    (void)text_word(&detail);
    return text_among(text_word(&detail), "data datagram connect");
}

/* Keeps the first silence of a node, unless another one's is earlier. Faults explain any silence,
 * so only the time after their end counts. */
static void silence_find(struct choice *choice, uint8_t node)
{
    struct story *const story = choice->story;
    uint32_t last = VIEW_NONE;
    double since = DBL_MAX, overtaken = DBL_MAX;

    for (uint32_t line = 0; line <= story->end; line++) {
        const double time = story_time(story, line < story->end ? line : line - 1);
        if (line < story->end && view_line_at(story->view, line)->what == WHAT_CALM) {
            since = time;
        } else if (line == story->end ||
                   (story_node(story, line) == node && is_sent(story, line))) {
            if (time - overtaken >= ANSWER_US && last < choice->silent_from) {
                choice->silent_from = last;
                choice->silent_to = line;
            }
            last = line;
            since = since < time ? time : since;
            overtaken = DBL_MAX;
        } else if (time - since >= SILENT_US && time < overtaken && is_sent(story, line)) {
            overtaken = time;
        }
    }
}

/* A stuck worker leaves no line of its own. Its last output may say what it was doing. */
static void silence_tell(struct choice *choice)
{
    const struct story *const story = choice->story;

    for (uint8_t node = 1; node < VIEW_NODES && node <= story->view->node_count && story->end > 0;
         node++)
        silence_find(choice, node);
    if (choice->silent_from > choice->focus)
        return;
    choice_tell(choice, choice->silent_from);
    for (uint32_t line = choice->silent_to; line-- > 0;) {
        if (choice->parts[line] == PART_OUTPUT &&
            story_node(story, line) == story_node(story, choice->silent_from)) {
            choice_tell(choice, line);
            return;
        }
    }
}

/* ---- The whole ------------------------------------------------------------------------------- */

static void faults_count(const struct choice *choice)
{
    struct story *const story = choice->story;

    for (uint32_t line = 0; line < story->end; line++) {
        if (view_line_at(story->view, line)->what != WHAT_FAULT ||
            story_is_file_outcome(story_read(story, line)))
            continue;
        story->faults++;
        story->untold_faults += !choice->told[line];
    }
    story->incomplete = story->untold_faults > 0;
}

static void citations_tell(struct choice *choice)
{
    struct story *const story = choice->story;
    uint32_t first = story->end;

    while (first > 0 && story_time(story, first - 1) == story_time(story, story->end))
        first--;
    for (uint32_t line = first; line < story->end; line++) {
        const struct parts parts = story_read(story, line);
        uint64_t client;
        if (text_is(parts.word, "cites") && text_number(parts.detail, "client", &client))
            operation_tell(choice, &parts, line);
        else if (text_is(parts.word, "cites"))
            choice->cited = author_of(parts);
    }
}

static bool lines_choose(struct choice *choice)
{
    const uint32_t events = 1u << PART_FAULT | 1u << PART_EVENT;
    static const enum part small[] = {PART_STALL, PART_PREEMPTION, PART_SMALL_FAULT};
    uint32_t noise = 0;

    parts_find(choice);
    citations_tell(choice);
    last_words_tell(choice);
    nearest_tell(choice, events, EVENTS_MAX);
    hits_tell(choice);
    silence_tell(choice);
    overlaps_tell(choice);
    /* Where these are many, they are the noise of a seed, and get only the lines that are left. */
    for (size_t i = 0; i < sizeof small / sizeof small[0]; i++) {
        if (part_count(choice, small[i]) <= 2 * SMALL_MAX || part_count(choice, PART_FAULT) == 0)
            nearest_tell(choice, 1u << small[i], SMALL_MAX);
        else
            noise |= 1u << small[i];
    }
    choice->left += CLUES_LEAST;
    if (!clues_tell(choice))
        return false;
    nearest_tell(choice, events, choice->left);
    nearest_tell(choice, noise, SMALL_MAX);
    return true;
}

bool story_of_programs(struct story *story)
{
    struct choice choice = {story,
                            .parts = calloc((size_t)story->end + 1, 1),
                            .told = calloc((size_t)story->end + 1, sizeof(bool)),
                            .left = LINES - CLUES_LEAST,
                            .focus = story->end - 1,
                            .silent_from = VIEW_NONE,
                            .fault = VIEW_NONE,
                            .hit = VIEW_NONE,
                            .warnings = {VIEW_NONE, VIEW_NONE},
                            .panic = VIEW_NONE,
                            .last_words = VIEW_NONE};
    const bool chosen = choice.parts != NULL && choice.told != NULL && lines_choose(&choice);

    if (chosen) {
        choice_write(&choice);
        faults_count(&choice);
    }
    free(choice.parts);
    free(choice.told);
    return chosen;
}
