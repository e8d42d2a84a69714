/* The story of a run of unmodified programs: the operations that the verdict cites, the faults
 * before them, and what the programs printed meanwhile. */
#include "sim/view/story.h"

#include <stdlib.h>
#include <string.h>

#define LINES      (VIEW_STORY_LINES - 2u)
#define EVENTS_MAX 14u
#define OUTPUT_MAX 16u /* lines of the program that the verdict cites */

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

static void operation_tell(struct telling *telling, const struct parts *parts)
{
    struct view *const view = telling->story->view;
    const uint32_t operation = clients_find(view, parts, false);
    const struct attempt_row *const attempts = view->attempts.rows;

    for (uint32_t i = 0; i < view->attempts.count; i++) {
        if (attempts[i].operation != operation)
            continue;
        tell(telling, attempts[i].line);
        telling->focus = attempts[i].line;
    }
    telling->story->operation = operation;
}

/* Returns 0 to 15 for a node, and more for a client. */
static uint32_t author_of(struct parts parts)
{
    if (parts.node != 0)
        return parts.node;
    struct text name = text_word(&parts.detail);
    name = (struct text){name.at + (name.size > 0), name.size - (name.size > 0)};
    return VIEW_NODES + (uint32_t)text_digits(&name);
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
        if (story_is_file_outcome(parts)) { /* One sentence tells all of a power loss. */
            if (!small && !story_is_file_outcome(story_read(telling->story, line - 1))) {
                tell(telling, line);
                most--;
            }
            continue;
        }
        if (row->what == WHAT_OTHER_DONE)
            continue;
        if (row->what == WHAT_OTHER && !text_is(parts.word, "leader") &&
            !text_is(parts.word, "exit") && !text_is(parts.word, "check"))
            continue;
        if (small == (row->what == WHAT_FAULT && is_small_fault(parts))) {
            tell(telling, line);
            most--;
        }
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

static void operation_write(struct parts parts, char *text)
{
    const char *const bar = memchr(parts.detail.at, '|', parts.detail.size);
    const struct text status = clients_status(parts.detail);
    const int size = bar != NULL ? (int)(parts.detail.at + parts.detail.size - bar - 1) : 0;
    uint64_t client = 0;

    (void)text_number(parts.detail, "client", &client);
    story_add(text, "%c%u %s%.*s", parts.node != 0 ? 'n' : 'c',
              parts.node != 0 ? parts.node : (unsigned)client,
              parts.what == WHAT_REQUEST  ? "begins:"
              : text_is(status, "ok")     ? "succeeds:"
              : text_is(status, "failed") ? "fails:"
                                          : "learns no outcome:",
              size, size > 0 ? bar + 1 : "");
}

static void sentence_write(struct story *story, uint32_t line, char *text)
{
    struct parts parts = story_read(story, line);

    if (parts.what == WHAT_REQUEST || parts.what == WHAT_REPLY) {
        operation_write(parts, text);
        return;
    }
    if (story_is_file_outcome(parts)) {
        story_add(text, "n%u", parts.node);
        story_file_outcomes(story, line, true, text);
        return;
    }
    if (parts.what == WHAT_CALM) {
        story_add(text, "faults end, and every link is open");
        return;
    }
    if (parts.what == WHAT_FAULT && story->steps[line].kind != STEP_NONE &&
        !is_small_fault(parts)) {
        story_sentence(story, line, 0, text);
        return;
    }
    const struct text client = parts.node == 0 && parts.what != WHAT_FAULT
                                   ? text_word(&parts.detail)
                                   : (struct text){"a client", 8};
    if (parts.node != 0)
        story_add(text, "n%u ", parts.node);
    else
        story_add(text, "%.*s", (int)client.size, client.at);
    const struct text name = parts.what == WHAT_FAULT ? text_word(&parts.detail) : parts.detail;
    if (parts.what == WHAT_BOOT)
        story_add(text, "starts again");
    else if (parts.what == WHAT_FAULT)
        story_add(text, "%shas the fault %.*s", parts.node == 0 ? " " : "", (int)name.size,
                  name.at);
    else if (text_is(parts.word, "check"))
        story_add(text, " starts the command 'check'");
    else
        story_add(text, "%s%.*s",
                  !text_is(parts.word, "leader") ? parts.node != 0 ? "| " : " |" : "",
                  (int)name.size, name.at);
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
            operation_tell(&telling, &parts);
        else if (text_is(parts.word, "cites"))
            cited = author_of(parts);
    }
    events_tell(&telling, false, EVENTS_MAX);
    output_tell(&telling, cited, OUTPUT_MAX);
    events_tell(&telling, true, 3);
    /* Further faults take the lines that the programs' output can spare. */
    if (telling.left > 2 * nodes + 2)
        events_tell(&telling, false, telling.left - (2 * nodes + 2));
    if (cited == 0)
        output_tell(&telling, VIEW_NODES + 1, 2);
    for (uint32_t node = 1; node <= nodes; node++)
        output_tell(&telling, node, cited != 0 ? 2 : telling.left / (nodes - node + 1));
    for (uint32_t line = 0; line < story->end; line++) {
        if (!telling.told[line])
            continue;
        story->sentences[story->count].line = line;
        sentence_write(story, line, story->sentences[story->count++].text);
    }
    faults_count(&telling);
    free(telling.told);
    return true;
}
