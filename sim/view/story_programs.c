/* The story of a run of unmodified programs: the operations that the verdict cites, the faults
 * before them, and what the programs printed meanwhile. */
#include "sim/view/routine.h"
#include "sim/view/story.h"

#include <stdlib.h>
#include <string.h>

#define LINES           (VIEW_STORY_LINES - 2u)
#define ACTION_AUTHORS  100u
#define EVENTS_MAX      14u
#define CITED_BYTES     120u /* of an operation that has a role to tell */
#define PREEMPTIONS_MAX 4u
#define OUTPUT_MAX      16u /* lines of the program that the verdict cites */
/* If the routine output is known, the story has this many of the last lines of that program, and
 * otherwise only unusual lines: at most this many for each node. */
#define LAST_MAX        4u
#define UNUSUAL_MAX     4u

struct telling {
    struct story *story;
    bool *told;
    uint32_t left;
    uint32_t focus; /* The story ends with this line. */
};

static void tell(struct telling *telling, uint32_t line)
{
    if (line == VIEW_NONE || telling->told[line] || telling->left == 0)
        return;
    telling->told[line] = true;
    telling->left--;
}

/* Returns what follows the bar in a line about an operation. */
static struct text after_bar(struct text detail)
{
    const char *const bar = memchr(detail.at, '|', detail.size);
    const size_t skipped = bar != NULL ? (size_t)(bar - detail.at) + 2 : detail.size;

    return skipped < detail.size ? (struct text){bar + 2, detail.size - skipped}
                                 : (struct text){"", 0};
}

/* Returns the value of a field before the bar, such as "node=", or nothing. */
static struct text field_of(struct text detail, const char *name)
{
    const size_t size = strlen(name);

    for (struct text word = text_word(&detail); word.size > 0 && !text_is(word, "|");
         word = text_word(&detail)) {
        if (word.size > size && memcmp(word.at, name, size) == 0)
            return (struct text){word.at + size, word.size - size};
    }
    return (struct text){"", 0};
}

/* Returns false if the line gives its operation no role. */
static bool citation_read(const struct parts *parts, struct citation *citation)
{
    const struct text role = after_bar(parts->detail);
    const struct text fields = {parts->detail.at, parts->detail.size - role.size};
    const struct text edge = field_of(fields, "edge=");
    uint64_t transaction = 0, to = 0;

    (void)text_number(fields, "transaction", &transaction);
    (void)text_number(fields, "to", &to);
    *citation = (struct citation){.transaction = (uint32_t)transaction, .to = (uint32_t)to};
    (void)snprintf(citation->edge, sizeof citation->edge, "%.*s", (int)edge.size, edge.at);
    story_add(citation->text, "%.*s", (int)role.size, role.at);
    return role.size > 0;
}

/* The edges of a cycle get sentences of their own, from the lines that cite them. */
static void operation_tell(struct telling *telling, const struct parts *parts, uint32_t line)
{
    struct view *const view = telling->story->view;
    const uint32_t operation = clients_find(view, parts, false);
    const struct attempt_row *const attempts = view->attempts.rows;
    struct story *const story = telling->story;
    struct citation citation;
    const bool has_role = citation_read(parts, &citation);

    if (has_role && (operation == VIEW_NONE || story->citation_count == CITATIONS_MAX))
        return;
    citation.operation = operation;
    if (has_role)
        story->citations[story->citation_count++] = citation;
    if (has_role && citation.to != 0)
        tell(telling, line);
    for (uint32_t i = 0; i < view->attempts.count; i++) {
        if (attempts[i].operation != operation)
            continue;
        tell(telling, attempts[i].line);
        if (!has_role || story->operation == VIEW_NONE || attempts[i].line > telling->focus)
            telling->focus = attempts[i].line;
        story->operation = operation;
    }
    story->operation = operation;
}

/* Returns 0 to 15 for a node, and more for a client or an action. */
static uint32_t author_of(struct parts parts)
{
    if (parts.node != 0)
        return parts.node;
    struct text name = text_word(&parts.detail);
    const bool acts = name.size > 0 && name.at[0] == 'a';
    name = (struct text){name.at + (name.size > 0), name.size - (name.size > 0)};
    return VIEW_NODES + (acts ? ACTION_AUTHORS : 0) + (uint32_t)text_digits(&name);
}

static void output_tell(struct telling *telling, uint32_t author, uint32_t most)
{
    for (uint32_t line = telling->focus + 1; line-- > 0 && most > 0;) {
        if (view_line_at(telling->story->view, line)->what != WHAT_OTHER)
            continue;
        const struct parts parts = story_read(telling->story, line);
        if (text_is(parts.word, "log") && author_of(parts) == author && !telling->told[line]) {
            tell(telling, line);
            most--;
        }
    }
}

/* Returns false if a line is no unusual output of the author. All frames of stack traces are of one
 * kind, or they would fill the story. */
static bool unusual_kind(struct telling *telling, uint32_t line, uint32_t author, uint64_t *kind)
{
    if (view_line_at(telling->story->view, line)->what != WHAT_OTHER)
        return false;
    const struct parts parts = story_read(telling->story, line);
    if (!text_is(parts.word, "log") || author_of(parts) != author)
        return false;
    const uint64_t exact = routine_kind(parts.detail);
    struct text rest = parts.detail;
    *kind = text_is(text_word(&rest), "at") ? 0 : exact;
    return !routine_has(telling->story->view->routine, exact);
}

/* The first half shows how a program noticed the fault, and the rest what it did last. Each kind of
 * line is told once. */
static void unusual_tell(struct telling *telling, uint32_t author, uint32_t most)
{
    uint64_t kinds[OUTPUT_MAX];
    uint32_t count = 0;

    for (uint32_t first = 0, end = telling->focus + 1;
         first < end && count < most && count < OUTPUT_MAX;) {
        const uint32_t line = count < most / 2 ? first++ : --end;
        uint32_t same = 0;
        if (!unusual_kind(telling, line, author, &kinds[count]))
            continue;
        while (kinds[same] != kinds[count])
            same++;
        if (same == count) {
            tell(telling, line);
            count++;
        }
    }
}

static bool is_small_fault(struct parts parts)
{
    const struct text name = text_word(&parts.detail);

    return (name.size > 8 && memcmp(name.at, "message-", 8) == 0) ||
           text_is(name, "clock-offset") || text_is(name, "clock-drift") ||
           text_is(name, "connection-reset");
}

/* The faults of nodes and links come first, and those of messages and clocks last. */
static void events_tell(struct telling *telling, bool small, uint32_t most)
{
    for (uint32_t line = telling->focus + 1; line-- > 0 && most > 0;) {
        const struct line_row *const row = view_line_at(telling->story->view, line);
        if (telling->told[line] || (row->time == 0 && row->what != WHAT_FAULT) ||
            (row->what != WHAT_FAULT && row->what != WHAT_BOOT && row->what != WHAT_CALM &&
             row->what != WHAT_OTHER && row->what != WHAT_OTHER_DONE))
            continue;
        const struct parts parts = story_read(telling->story, line);
        if (story_is_file_outcome(parts)) { /* One sentence covers a whole power loss. */
            if (!small && !story_is_file_outcome(story_read(telling->story, line - 1))) {
                tell(telling, line);
                most--;
            }
            continue;
        }
        if (row->what == WHAT_OTHER_DONE)
            continue;
        if (row->what == WHAT_OTHER && !text_is(parts.word, "leader") &&
            !text_is(parts.word, "exit") && !text_is(parts.word, "check") &&
            !is_cluster_event(parts.word))
            continue;
        if (small == (row->what == WHAT_FAULT && is_small_fault(parts))) {
            tell(telling, line);
            most--;
        }
    }
}

/* These are the latest lines of one kind. */
static void kind_tell(struct telling *telling, const char *kind, uint32_t most)
{
    for (uint32_t line = telling->focus + 1; line-- > 0 && most > 0;) {
        if (view_line_at(telling->story->view, line)->what == WHAT_OTHER &&
            text_is(story_read(telling->story, line).word, kind)) {
            tell(telling, line);
            most--;
        }
    }
}

/* This tells what the first client and the nodes have printed, besides the author `cited`. */
static void others_tell(struct telling *telling, uint32_t cited)
{
    const struct story *const story = telling->story;
    const uint32_t nodes = story->view->node_count;
    const bool explained = cited != 0 || story->citation_count > 0;

    if (cited == 0)
        (story->view->routine != NULL ? unusual_tell : output_tell)(telling, VIEW_NODES + 1, 2);
    for (uint32_t node = 1; node <= nodes; node++) {
        const uint32_t share = telling->left / (nodes - node + 1);
        if (story->view->routine == NULL)
            output_tell(telling, node, explained ? 2 : share);
        else
            unusual_tell(telling, node, share > UNUSUAL_MAX ? UNUSUAL_MAX : share);
    }
}

static void faults_count(const struct telling *telling)
{
    struct story *const story = telling->story;

    for (uint32_t line = 0; line < story->end; line++) {
        if (view_line_at(story->view, line)->what != WHAT_FAULT ||
            story_is_file_outcome(story_read(story, line)))
            continue;
        story->faults++;
        story->untold_faults += !telling->told[line];
    }
    story->incomplete = story->untold_faults > 0;
}

static void operation_write(struct story *story, struct parts parts, char *text)
{
    const struct text status = clients_status(parts.detail), what = after_bar(parts.detail);
    const uint32_t operation = clients_find(story->view, &parts, false);
    const struct text target = field_of(parts.detail, "node=");
    const struct citation *cited = NULL;
    uint64_t client = 0;

    for (uint32_t i = story->citation_count; i-- > 0;)
        cited = story->citations[i].operation == operation ? &story->citations[i] : cited;
    (void)text_number(parts.detail, "client", &client);
    story_add(text, "%c%u %s", parts.node != 0 ? 'n' : 'c',
              parts.node != 0 ? parts.node : (unsigned)client,
              parts.what == WHAT_REQUEST  ? "begins"
              : text_is(status, "ok")     ? "succeeds"
              : text_is(status, "failed") ? "fails"
                                          : "learns no outcome");
    if (target.size > 0 && parts.what == WHAT_REQUEST)
        story_add(text, " on %.*s", (int)target.size, target.at);
    if (cited != NULL && cited->transaction != 0)
        story_add(text, " (T%u)", cited->transaction);
    const bool cut = cited != NULL && what.size > CITED_BYTES;
    story_add(text, ":%s%.*s%s", what.size > 0 ? " " : "", (int)(cut ? CITED_BYTES : what.size),
              what.at, cut ? "..." : "");
    if (cited != NULL && cited->to == 0 && parts.what == WHAT_REPLY)
        story_add(text, " [%s]", cited->text);
}

/* Writes a line that holds a program's own text, in which nothing is renamed. */
static void quotation_write(const struct story *story, struct parts parts, char *text)
{
    const bool acts = text_is(parts.word, "action");
    const struct text first = parts.node == 0 || acts ? text_word(&parts.detail) : parts.word;

    if (acts)
        story_add(text, "the action '%.*s' for n%u", (int)first.size, first.at, parts.node);
    else if (parts.node != 0)
        story_add(text, "n%u ", parts.node);
    else
        story_add(text, "%.*s", (int)first.size, first.at);
    roles_rename(story->view, text, SENTENCE_BYTES);
    story_add(text, "%s%.*s",
              acts              ? ""
              : parts.node != 0 ? "| "
                                : " |",
              (int)parts.detail.size, parts.detail.at);
}

/* The power may also fail after a reply or a promise, and then no call precedes this line. */
static void crash_at_io_write(struct story *story, uint32_t line, uint32_t node, char *text)
{
    const uint32_t before = line - (line > 0);
    const struct parts call = story_read(story, before);

    if (story_time(story, before) == story_time(story, line) && call.node == node &&
        story_file_call(call, text))
        story_add(text, ", and loses power");
    else
        story_add(text, "n%u loses power", node);
}

static void fault_write(struct story *story, uint32_t line, struct parts parts, char *text)
{
    const bool has_step = story->steps[line].kind != STEP_NONE && !is_small_fault(parts);
    const struct text name = text_word(&parts.detail);

    if (text_is(name, "crash-at-io"))
        crash_at_io_write(story, line, parts.node, text);
    else if (has_step)
        story_sentence(story, line, 0, text);
    else if (text_is(name, "majority-crash"))
        story_add(text, "these nodes have crashed at once");
    else if (parts.node == 0)
        story_add(text, "a client has the fault %.*s", (int)name.size, name.at);
    else if (text_is(name, "terminate"))
        story_add(text, "n%u gets SIGTERM", parts.node);
    else
        story_add(text, "n%u has the fault %.*s", parts.node, (int)name.size, name.at);
}

static void sentence_write(struct story *story, uint32_t line, char *text)
{
    struct parts parts = story_read(story, line);
    struct citation citation;

    if (parts.what == WHAT_REQUEST || parts.what == WHAT_REPLY) {
        operation_write(story, parts, text);
        return;
    }
    if (text_is(parts.word, "cites") && citation_read(&parts, &citation)) {
        story_add(text, "T%u, %s -> T%u: %s", citation.transaction, citation.edge, citation.to,
                  citation.text);
        return;
    }
    if (story_is_file_outcome(parts)) {
        story_add(text, "n%u", parts.node);
        story_file_outcomes(story, line, true, text);
        return;
    }
    char damage[SENTENCE_BYTES] = "";
    if (story_file_damage(parts, damage)) {
        story_add(text, "n%u%s", parts.node, damage);
        return;
    }
    if (parts.what == WHAT_CALM) {
        story_add(text, "faults end, and every link is open");
        return;
    }
    if (parts.what == WHAT_FAULT) {
        fault_write(story, line, parts, text);
        return;
    }
    if (parts.node != 0) {
        story_add(text, "n%u ", parts.node);
    } else {
        const struct text client = text_word(&parts.detail);
        story_add(text, "%.*s", (int)client.size, client.at);
    }
    if (parts.what == WHAT_BOOT)
        story_add(text, "starts again");
    else if (text_is(parts.word, "check"))
        story_add(text, " starts the command 'check'");
    else
        story_add(text, "%.*s", (int)parts.detail.size, parts.detail.at);
}

bool story_of_programs(struct story *story)
{
    struct telling telling = {story, calloc((size_t)story->end + 1, sizeof(bool)), LINES,
                              story->end - 1};
    const uint32_t nodes = story->view->node_count;
    uint32_t first = story->end, cited = 0;

    if (telling.told == NULL)
        return false;
    while (first > 0 && view_line_at(story->view, first - 1)->time ==
                            view_line_at(story->view, story->end)->time)
        first--;
    for (uint32_t line = first; line < story->end; line++) {
        const struct parts parts = story_read(story, line);
        uint64_t client;
        if (text_is(parts.word, "cites") && text_number(parts.detail, "client", &client))
            operation_tell(&telling, &parts, line);
        else if (text_is(parts.word, "cites"))
            cited = author_of(parts);
    }
    events_tell(&telling, false, EVENTS_MAX);
    kind_tell(&telling, "stall", PREEMPTIONS_MAX);
    kind_tell(&telling, "preempt", PREEMPTIONS_MAX);
    const bool knows_routine = story->view->routine != NULL;
    output_tell(&telling, cited, knows_routine ? LAST_MAX : OUTPUT_MAX);
    if (knows_routine && cited != 0)
        unusual_tell(&telling, cited, OUTPUT_MAX - LAST_MAX);
    events_tell(&telling, true, 3);
    /* Further faults take the lines that the programs' output can spare. */
    if (telling.left > 2 * nodes + 2)
        events_tell(&telling, false, telling.left - (2 * nodes + 2));
    others_tell(&telling, cited);
    for (uint32_t line = 0; line < story->end; line++) {
        if (!telling.told[line])
            continue;
        struct sentence *const sentence = &story->sentences[story->count++];
        const struct parts parts = story_read(story, line);
        sentence->line = line;
        if (text_is(parts.word, "log") || text_is(parts.word, "exit") ||
            text_is(parts.word, "action")) {
            quotation_write(story, parts, sentence->text);
        } else {
            sentence_write(story, line, sentence->text);
            roles_rename(story->view, sentence->text, SENTENCE_BYTES);
        }
    }
    faults_count(&telling);
    free(telling.told);
    return true;
}
