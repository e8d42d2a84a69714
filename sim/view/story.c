/* Assembles the story: selects its steps, orders them, and writes its text form. */
#include "sim/view/story.h"
#include "sim/view/no_return.h"

#include <stdlib.h>
#include <string.h>

static int by_number(const void *a, const void *b)
{
    const uint32_t one = *(const uint32_t *)a, other = *(const uint32_t *)b;
    return one < other ? -1 : one > other;
}

/* Writes one sentence for lines[0] and for the steps after it that say the same at the same time,
 * such as a message to several nodes. Returns the number of steps that the sentence covers. */
static uint32_t sentence_write(struct story *story, const uint32_t *lines, uint32_t count)
{
    struct sentence *const sentence = &story->sentences[story->count++];
    uint32_t peers = 1u << story->steps[lines[0]].peer, covered = 1;
    char next[SENTENCE_BYTES];

    sentence->line = lines[0];
    story_sentence(story, lines[0], 0, sentence->text);
    while (covered < count && story_time(story, lines[covered]) == story_time(story, lines[0])) {
        story_sentence(story, lines[covered], 0, next);
        if (strcmp(sentence->text, next) != 0)
            break;
        peers |= 1u << story->steps[lines[covered++]].peer;
    }
    story_sentence(story, lines[0], peers, sentence->text);
    const size_t size = strlen(sentence->text);
    if (covered > 1 && (peers & (peers - 1)) == 0)
        (void)snprintf(sentence->text + size, SENTENCE_BYTES - size, " [%u times]", covered);
    return covered;
}

static uint32_t sentences_max(const struct story *story)
{
    /* For a stall, the text form also has a line for each node. */
    const uint32_t others =
        STORY_HEAD_LINES + (story_about(story, TOPIC_STALL) ? story->view->node_count : 0);

    return VIEW_STORY_LINES - others;
}

static void sentences_write(struct story *story)
{
    uint32_t lines[VIEW_STORY_LINES];
    const uint32_t count = story_follow(story, lines, sentences_max(story));

    qsort(lines, count, sizeof lines[0], by_number);
    for (uint32_t at = 0; at < count;)
        at += sentence_write(story, lines + at, count - at);
}

/* Only the faults of clocks can precede the line that names an engine. */
static bool begins_with(struct story *story, const char *word)
{
    uint32_t line = 0;

    while (line + 1 < story->end && view_line_at(story->view, line)->what == WHAT_FAULT)
        line++;
    return text_is(story_read(story, line).word, word);
}

struct story *story_create(struct view *view)
{
    struct story *const story = calloc(1, sizeof *story);

    if (story == NULL)
        return NULL;
    story->view = view;
    story->operation = VIEW_NONE;
    if (!story_verdict_read(story))
        return story;
    const bool indexed = story_index(story);
    const bool programs = indexed && story->end > 0 && view->of_programs;
    const bool engine = programs || (indexed && story->end > 0 && begins_with(story, "engine"));
    if (!indexed || !(programs ? story_of_programs
                      : engine ? story_of_engine
                               : story_roots)(story)) {
        story_destroy(story);
        return NULL;
    }
    if (!engine)
        sentences_write(story);
    if (!programs && !story_linked_lead(story)) {
        story_destroy(story);
        return NULL;
    }
    no_return_tell(story, sentences_max(story));
    return story;
}

void story_destroy(struct story *story)
{
    if (story == NULL)
        return;
    free(story->steps);
    free(story->order);
    free(story->block);
    free(story);
}

/* A user's text may hold control characters, which must not reach a terminal or start a line. */
static void text_print(const char *text, size_t size, FILE *out)
{
    for (size_t i = 0; i < size; i++)
        fputc((unsigned char)text[i] < ' ' || text[i] == 0x7f ? ' ' : text[i], out);
}

static void line_print(const char *text, size_t size, FILE *out)
{
    text_print(text, size, out);
    fputc('\n', out);
}

static void lead_print(const struct story *story, FILE *out)
{
    for (uint32_t i = 0; i < story->lead_count; i++) {
        fputs("  ", out);
        text_print(story->lead[i].text, strlen(story->lead[i].text), out);
        line_print(story->overflow.at, i == 0 ? story->overflow.size : 0, out);
    }
}

/* The verdict of a stall ends with the state of each node. */
static void states_print(const struct story *story, FILE *out)
{
    const char *state = story->states;

    for (uint32_t node = 1; state != NULL; node++) {
        const char *const end =
            node < story->view->node_count ? story_verdict_summary(state + 2) : NULL;
        fputs(node == 1 ? "  at the end: " : "              ", out);
        line_print(state + 2, end != NULL ? (size_t)(end - state - 2) : strlen(state + 2), out);
        state = end;
    }
}

void view_is_minimized(struct view *view)
{
    view->is_minimized = true;
}

void view_losses_are_needed(struct view *view)
{
    view->needs_losses = true;
}

bool view_story(struct view *view, FILE *out)
{
    struct story *const story = view_end(view) ? story_create(view) : NULL;

    if (story == NULL)
        return false;
    lead_print(story, out);
    if (story->untold_faults > 0)
        fprintf(out, "  (The story leaves out %u of the %u faults. The trace has every event.)\n",
                story->untold_faults, story->faults);
    else if (story->incomplete)
        fputs("  (More distant causes are left out. The trace has every event.)\n", out);
    for (uint32_t i = 0; i < story->count; i++) {
        const struct sentence *const sentence = &story->sentences[i];
        fprintf(out, "  %10.3f ms  ", story_time(story, sentence->line) / 1000);
        line_print(sentence->text, strlen(sentence->text), out);
    }
    if (story->subject.why == NULL)
        fputs("  The trace does not end with a violation.\n", out);
    states_print(story, out);
    story_stacks_print(story, out);
    story_destroy(story);
    return fflush(out) == 0 && ferror(out) == 0;
}
