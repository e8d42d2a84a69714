/* The trace of stuck programs ends with their last errors and their stacks, and so does its story.
 */
#include "sim/view/story_programs.h"

#include <string.h>

#define SEARCH_LINES 64u

static uint32_t search_start(const struct story *story)
{
    return story->end > SEARCH_LINES ? story->end - SEARCH_LINES : 0;
}

/* Many threads of a healthy server wait as well, so only some waits single one out. */
static bool is_suspect(const struct story *story, const char *heading)
{
    static const char *const signs[] = {" a lock", "Lock", " spin", " to send on a channel",
                                        " unusually long timeout"};
    const char *const why = story->subject.why;
    bool has_sign = strncmp(why, "a client ", 9) == 0 || strstr(why, " has a deadlock") != NULL;

    for (size_t i = 0; i < sizeof signs / sizeof signs[0]; i++)
        has_sign |= strstr(heading, signs[i]) != NULL;
    return has_sign && strstr(heading, " idle, ") == NULL;
}

uint32_t story_stacks_place(struct story *story, char text[SENTENCE_BYTES])
{
    char heading[SENTENCE_BYTES] = "";
    uint32_t line = search_start(story);

    while (line + 1 < story->end && !text_is(story_read(story, line).word, "stack"))
        line++;
    if (line + 1 >= story->end)
        return VIEW_NONE;
    const struct text detail = story_read(story, line).detail;
    story_add(heading, "%.*s", (int)detail.size, detail.at);
    const struct parts frame = story_read(story, line + 1);
    if (!text_is(frame.word, "frame") || !is_suspect(story, heading))
        return VIEW_NONE;
    text[0] = '\0';
    story_add(text, "%.*s, where %s", (int)frame.detail.size, frame.detail.at, heading);
    return line;
}

uint32_t story_stacks_error(struct story *story, char text[SENTENCE_BYTES])
{
    const uint32_t line = story_stacks_next(story, 0, text);

    return line != VIEW_NONE && text_is(story_read(story, line).word, "stuck") &&
                   strstr(text, "'s last error of a connection") == NULL
               ? line
               : VIEW_NONE;
}

uint32_t story_stacks_next(struct story *story, uint32_t line, char text[SENTENCE_BYTES])
{
    line = line > search_start(story) ? line : search_start(story);
    for (; line < story->end && story->view->of_programs; line++) {
        const struct parts parts = story_read(story, line);
        if (!text_among(parts.word, "stuck stacks stack frame"))
            continue;
        text[0] = '\0';
        story_add(text, "%s%.*s",
                  text_is(parts.word, "stuck")    ? "log: "
                  : text_is(parts.word, "stacks") ? "stacks: "
                  : text_is(parts.word, "stack")  ? "  "
                                                  : "    ",
                  (int)parts.detail.size, parts.detail.at);
        for (char *at = text; *at != '\0'; at++)
            *at = (char)(*at >= ' ' && *at <= '~' ? *at : '?');
        return line;
    }
    return VIEW_NONE;
}

void story_stacks_print(struct story *story, FILE *out)
{
    char text[SENTENCE_BYTES];

    for (uint32_t line = 0; (line = story_stacks_next(story, line, text)) != VIEW_NONE; line++)
        fprintf(out, "  %s\n", text);
}
