/* The story of a run of unmodified programs: the operations that the verdict cites, the faults
 * around them, the programs' own steps, and what the programs printed meanwhile. */
#include "sim/view/story_programs.h"

#include <float.h>
#include <stdlib.h>
#include <string.h>

#define LINES          (VIEW_STORY_LINES - 3u - LEAD_MAX)
#define ACTION_AUTHORS 100u
#define EVENTS_MAX     12u
#define FEW_FAULTS     8u
#define EVENT_PARTS    (1u << PART_FAULT | 1u << PART_EVENT)
#define SLOW_US        2000000.0 /* A slow disk counts as this much further from the failure. */
#define SILENT_US      5000000.0 /* A node is silent if another sends so long after it, */
#define ANSWER_US      1000000.0 /* and it does not follow within this time. */
#define SMALL_SHIFT_NS 120000000000ll /* Seeds draw smaller offsets of clocks. */
#define SMALL_MAX      4u
#define OVERLAPS_MAX   4u
#define CLUES_LEAST    4u /* So many lines are reserved for output, */
#define HITS_LEAST     2u /* and so many for what the faults have hit. */

/* A store's history has an "open" that succeeds as the process starts, before it has opened
 * anything. */
static bool is_formal_open(struct story *story, uint32_t line)
{
    const struct parts parts = story_read(story, line);
    const size_t size = strlen(" | open");

    return (parts.what == WHAT_REQUEST || parts.what == WHAT_REPLY) && parts.detail.size > size &&
           memcmp(parts.detail.at + parts.detail.size - size, " | open", size) == 0 &&
           programs_field(parts.detail, "node=").size == 0;
}

void choice_tell(struct choice *choice, uint32_t line)
{
    if (line == VIEW_NONE || choice->told[line] || choice->left == 0 ||
        is_formal_open(choice->story, line))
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
    span.client = (uint32_t)number;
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

bool choice_cites(const struct choice *choice, uint32_t line)
{
    for (const struct span *span = choice->spans; span < choice->spans + choice->span_count;
         span++) {
        if (span->first < line && line < span->last)
            return true;
    }
    return false;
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

bool is_timing_fault(enum fault_kind kind)
{
    const enum fault_class own = fault_rows[kind].in_class;

    return own == FAULT_CLASS_MESSAGE || own == FAULT_CLASS_CLOCK_SKEW ||
           own == FAULT_CLASS_SLOW_DISK || own == FAULT_CLASS_THREAD;
}

bool is_void_fault(struct parts parts)
{
    const struct text name = text_word(&parts.detail);

    return text_among(name, "majority-crash crash-in-recovery") ||
           (text_among(name, "clock-offset clock-drift") && text_detail(parts.detail) == 0);
}

/* ---- Faults and events ----------------------------------------------------------------------- */

static enum part part_of(struct parts parts)
{
    char call[SENTENCE_BYTES] = "";

    if (parts.what == WHAT_FAULT)
        return is_void_fault(parts)    ? PART_NONE
               : is_small_fault(parts) ? PART_SMALL_FAULT
                                       : PART_FAULT;
    if (text_is(parts.word, "socket"))
        return PART_SOCKET;
    if (story_file_call(parts, call))
        return text_among(text_word(&(struct text){call, strlen(call)}),
                          "renames deletes truncates")
                   ? PART_FILE_NAME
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
                                                    "unready restart close")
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
        if (parts.what == WHAT_CALM)
            choice->calm = line;
        if (text_is(parts.word, "implied") && line > 0)
            choice->parts[line - 1] = PART_NONE;
    }
    for (uint32_t line = 0; line < choice->story->end; line++) {
        const uint32_t call =
            choice->parts[line] == PART_FAULT ? failed_call_find(choice->story, line) : VIEW_NONE;
        if (call != VIEW_NONE)
            memset(choice->parts + line + 1, PART_FAILED, call - line);
    }
}

bool choice_is_check(const struct choice *choice, uint32_t line)
{
    struct parts parts = story_read(choice->story, line);

    return line > choice->calm && parts.what == WHAT_FAULT &&
           text_among(text_word(&parts.detail), "power-loss kill terminate");
}

bool choice_is_fault(const struct choice *choice, uint32_t line)
{
    const enum part part = (enum part)choice->parts[line];

    if (part != PART_FAULT && part != PART_SMALL_FAULT && part != PART_STALL &&
        part != PART_PREEMPTION)
        return false;
    const struct parts parts = story_read(choice->story, line);
    return (parts.what == WHAT_FAULT || line_fault_kind(parts) != FAULT_KIND_NONE) &&
           !choice_is_check(choice, line);
}

/* A run goes on after a wrong answer, a failed test or the start of a panic. Its later faults are
 * no causes. An error with a stack trace may pass for a panic, so that ends only those of threads.
 */
static void later_faults_forget(struct choice *choice)
{
    const uint32_t failure =
        choice->test_fails < choice->focus ? choice->test_fails : choice->focus;

    for (uint32_t line = 0; line < choice->story->end; line++) {
        const enum part part = (enum part)choice->parts[line];
        const bool of_thread = part == PART_STALL || part == PART_PREEMPTION;
        if ((line > failure && (of_thread || part == PART_FAULT || part == PART_SMALL_FAULT)) ||
            (line > choice->panic && of_thread))
            choice->parts[line] = PART_NONE;
    }
}

/* One line of a plan may preempt threads at a place again and again. The last time tells of all. */
static void threads_tell(struct choice *choice, enum part part)
{
    char places[SMALL_MAX][SENTENCE_BYTES];

    for (uint32_t line = choice->focus + 1, count = 0; line-- > 0 && count < SMALL_MAX;) {
        uint32_t known = 0;
        if (choice->parts[line] != part)
            continue;
        thread_place_read(choice->story, line, places[count]);
        while (!thread_places_equal(places[known], places[count]))
            known++;
        if (known < count)
            continue;
        choice_tell(choice, line);
        count++;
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

/* The failure may need any class of its faults, so frequent ones must not displace the others. */
static void classes_tell(struct choice *choice)
{
    uint32_t nearest[FAULT_CLASS_COUNT];
    bool told[FAULT_CLASS_COUNT] = {false};

    memset(nearest, 0xff, sizeof nearest);
    for (uint32_t line = 0; line <= choice->focus; line++) {
        if (!choice_is_fault(choice, line))
            continue;
        const enum fault_kind kind = line_fault_kind(story_read(choice->story, line));
        const enum fault_class own = fault_rows[kind].in_class;
        told[own] |= choice->told[line] || is_timing_fault(kind);
        if (nearest[own] == VIEW_NONE ||
            distance_of(choice, line) < distance_of(choice, nearest[own]))
            nearest[own] = line;
    }
    for (enum fault_class own = 0; own < FAULT_CLASS_COUNT; own++)
        choice_tell(choice, told[own] ? VIEW_NONE : nearest[own]);
}

/* If the failure may need all faults, they come before other events, such as the restarts of a node
 * that cannot start. */
static void events_tell(struct choice *choice)
{
    const bool are_few =
        part_count(choice, PART_FAULT) <= FEW_FAULTS || choice->story->view->is_minimized;
    const uint32_t before = choice->left;

    suspects_tell(choice);
    classes_tell(choice);
    if (are_few)
        nearest_tell(choice, 1u << PART_FAULT, EVENTS_MAX);
    const uint32_t used = are_few ? before - choice->left : 0;
    for (uint32_t i = used; i < EVENTS_MAX && choice->left > HITS_LEAST; i++)
        nearest_tell(choice, EVENT_PARTS, 1);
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
        if (choice->parts[line] == PART_STALL || choice->parts[line] == PART_PREEMPTION ||
            !choice_is_fault(choice, line))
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

static bool has_faults(const struct choice *choice)
{
    for (uint32_t line = 0; line <= choice->focus; line++) {
        if (choice->parts[line] != PART_PREEMPTION && choice_is_fault(choice, line))
            return true;
    }
    return false;
}

static bool lines_choose(struct choice *choice)
{
    static const enum part small[] = {PART_STALL, PART_PREEMPTION, PART_SMALL_FAULT};
    uint32_t noise = 0;

    parts_find(choice);
    citations_tell(choice);
    choice->test_fails = test_failure_find(choice);
    last_words_tell(choice);
    later_faults_forget(choice);
    needless_delays_forget(choice);
    if (choice->calm != VIEW_NONE && !has_faults(choice))
        choice->parts[choice->calm] = PART_NONE;
    events_tell(choice);
    hits_tell(choice);
    silence_tell(choice);
    overlaps_tell(choice);
    /* Where these are many, they are the noise of a seed, and get only the lines that are left. */
    for (size_t i = 0; i < sizeof small / sizeof small[0]; i++) {
        if (part_count(choice, small[i]) > 2 * SMALL_MAX && part_count(choice, PART_FAULT) > 0)
            noise |= 1u << small[i];
        else if (small[i] == PART_SMALL_FAULT)
            nearest_tell(choice, 1u << small[i], SMALL_MAX);
        else
            threads_tell(choice, small[i]);
    }
    own_steps_tell(choice);
    choice->left += CLUES_LEAST;
    if (!clues_tell(choice))
        return false;
    nearest_tell(choice, EVENT_PARTS, choice->left);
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
                            .calm = VIEW_NONE,
                            .test_fails = VIEW_NONE,
                            .own_step = VIEW_NONE,
                            .own_remark = "",
                            .first_error = VIEW_NONE,
                            .cut = VIEW_NONE,
                            .summary = VIEW_NONE,
                            .last_step = VIEW_NONE,
                            .silent_from = VIEW_NONE,
                            .fault = VIEW_NONE,
                            .hit = VIEW_NONE,
                            .named_loss = VIEW_NONE,
                            .cited_error = VIEW_NONE,
                            .warnings = {VIEW_NONE, VIEW_NONE},
                            .panic = VIEW_NONE,
                            .last_words = VIEW_NONE};
    const bool chosen = choice.parts != NULL && choice.told != NULL && lines_choose(&choice);

    if (chosen) {
        choice_write(&choice);
        lead_write(&choice);
        faults_count(&choice);
    }
    free(choice.parts);
    free(choice.told);
    return chosen;
}
