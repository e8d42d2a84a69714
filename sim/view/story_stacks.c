/* The trace of stuck programs ends with their stacks, and so does its story. */
#include "sim/view/story.h"

#define SEARCH_LINES 64u

void story_stacks_print(struct story *story, FILE *out)
{
    for (uint32_t line = story->end > SEARCH_LINES ? story->end - SEARCH_LINES : 0;
         line < story->end; line++) {
        const struct parts parts = story_read(story, line);
        if (!text_among(parts.word, "stacks stack frame") || !story->view->of_programs)
            continue;
        fputs(text_is(parts.word, "stacks")  ? "  stacks: "
              : text_is(parts.word, "stack") ? "    "
                                             : "      ",
              out);
        for (size_t i = 0; i < parts.detail.size; i++) {
            const char letter = parts.detail.at[i];
            fputc(letter >= ' ' && letter <= '~' ? letter : '?', out);
        }
        fputc('\n', out);
    }
}
