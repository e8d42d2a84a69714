/* The lead of a story of the kernel or of an engine. */
#include "sim/view/story_programs.h"

#include <stdlib.h>
#include <string.h>

/* In a plan, clocks share an offset, which is then no fault. Returns that, or 0. */
static uint64_t common_offset_find(struct story *story)
{
    uint64_t offsets[VIEW_NODES] = {0};

    for (uint32_t line = 0; line < story->end; line++) {
        if (story->steps[line].kind != STEP_CLOCK)
            continue;
        const uint64_t offset = text_detail(story_read(story, line).detail);
        for (uint32_t id = 0; id < VIEW_NODES; id++) {
            if (story->view->node_count == 1 ||
                (offsets[id] == offset && id != story_node(story, line)))
                return offset;
        }
        offsets[story_node(story, line)] = offset;
    }
    return 0;
}

static void linked_faults_find(struct choice *choice)
{
    struct story *const story = choice->story;
    const uint64_t common = common_offset_find(story);
    uint64_t implied;

    for (uint32_t line = 0; line < story->end; line++) {
        const enum view_what what = (enum view_what)view_line_at(story->view, line)->what;
        choice->calm = what == WHAT_CALM ? line : choice->calm;
        if (what != WHAT_FAULT)
            continue;
        const struct parts parts = story_read(story, line);
        if (!is_void_fault(parts) && !text_number(parts.detail, "implied", &implied) &&
            (story->steps[line].kind != STEP_CLOCK || text_detail(parts.detail) != common))
            choice->parts[line] = PART_FAULT;
    }
}

/* Says whether a sentence shows the failure: a step that a stall repeats, the event at which a
 * check has failed, or else an event that the verdict names. */
static bool shows_failure(const struct story *story, const struct sentence *sentence)
{
    const struct subject *const subject = &story->subject;
    const struct line_row *const row = view_line_at(story->view, sentence->line);
    bool is_named = false;

    if (row->what == WHAT_FAULT || row->node == 0)
        return false;
    if (story_about(story, TOPIC_STALL))
        return strstr(sentence->text, " times since ") != NULL &&
               (subject->node == 0 || subject->node == row->node);
    if (subject->at_event)
        return row->event == view_line_at(story->view, story->view->broke_line)->event;
    for (uint32_t i = 0; i < subject->events.count; i++)
        is_named |= row->event == subject->events.items[i];
    return is_named;
}

/* When replicas differ, a restore is the first thing to suspect. */
static void linked_place_add(const struct choice *choice)
{
    const struct story *const story = choice->story;
    const struct subject *const subject = &story->subject;
    uint32_t line = 0, at = story->count;

    if (story_about(story, TOPIC_RESTORE) && subject->events.count > 0) {
        while (line < story->end &&
               view_line_at(story->view, line)->event < subject->events.items[0])
            line++;
        story_add(lead_add(choice, line, "Look at: "),
                  "how n%u restores its state from a snapshot, at %.3f ms", subject->node,
                  story_time(story, line) / 1000);
        return;
    }
    while (at > 0 && !shows_failure(story, &story->sentences[at - 1]))
        at--;
    if (at-- == 0)
        return;
    const struct sentence *const sentence = &story->sentences[at];
    const char *const end = strstr(sentence->text, "; "), *const repeats =
                                                              strrchr(sentence->text, '[');
    const char *const cut = end != NULL ? end : story_about(story, TOPIC_STALL) ? repeats : NULL;
    size_t size = cut != NULL ? (size_t)(cut - sentence->text) : strlen(sentence->text);
    size -= size > 0 && sentence->text[size - 1] == ' ';
    story_add(lead_add(choice, sentence->line, "Look at: "), "%s %.3f ms, where %.*s",
              story_about(story, TOPIC_STALL) ? "the step that repeats until" : "the step at",
              story_time(story, sentence->line) / 1000, (int)size, sentence->text);
}

bool story_linked_lead(struct story *story)
{
    const struct subject *const subject = &story->subject;
    struct choice choice = {story, .parts = calloc((size_t)story->end + 1, 1),
                            .focus = story->end - (story->end > 0), .calm = VIEW_NONE};

    if (choice.parts == NULL)
        return false;
    linked_faults_find(&choice);
    story->states = story_about(story, TOPIC_STALL) ? story_verdict_summary(subject->why) : NULL;
    char *const text = lead_add(&choice, story->end, "Failure: ");
    if (!text_among(subject->property, "always crash machine")) /* These names add nothing. */
        story_add(text, "%.*s: ", (int)subject->property.size, subject->property.at);
    lead_why_add(story, text);
    lead_faults_add(&choice);
    linked_place_add(&choice);
    free(choice.parts);
    return true;
}
