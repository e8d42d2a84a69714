/* The point of no return: the time from which the minimizer found the failure nearly certain. The
 * trace has a line for it, which becomes a mark of the diagram and a sentence of the story. */
#include "sim/view/no_return.h"

#include <string.h>

#define MARK "point of no return" /* page/no_return.js knows this word. */

bool no_return_take(struct view *view, const struct parts *parts, uint32_t line)
{
    uint64_t from_ns = 0;

    (void)text_number(parts->detail, "from-ns", &from_ns);
    return mark_add(view, MARK, 0, from_ns == 0 ? 0 : parts->time, line);
}

static const struct mark_row *mark_find(const struct view *view)
{
    const struct mark_row *const marks = view->marks.rows;

    for (uint32_t i = 0; i < view->marks.count; i++) {
        if (marks[i].node == 0 && strcmp(view->mark_words.text[marks[i].kind], MARK) == 0)
            return &marks[i];
    }
    return NULL;
}

double no_return_time(const struct view *view)
{
    const struct mark_row *const mark = mark_find(view);

    return mark != nullptr ? mark->time : 0;
}

void no_return_tell(struct story *story, uint32_t most)
{
    static const char suffix[] = " [then the " MARK "]";
    const struct mark_row *const mark = mark_find(story->view);
    uint32_t at = 0;

    if (mark == NULL)
        return;
    while (at < story->count && mark->time > 0 &&
           story_time(story, story->sentences[at].line) <= mark->time)
        at++;
    /* Before or after all of its steps, the point says nothing about a story of programs. */
    if (story->view->of_programs && (mark->time == 0 || at == story->count))
        return;
    if (story->count >= most) { /* No cause is left out to make space. */
        char *const text = story->sentences[at > 0 ? at - 1 : 0].text;
        const size_t size = strnlen(text, SENTENCE_BYTES - sizeof suffix);
        (void)snprintf(text + size, SENTENCE_BYTES - size, "%s",
                       at > 0 ? suffix : " [past the " MARK "]");
        return;
    }
    struct sentence *const sentence = &story->sentences[at];
    memmove(sentence + 1, sentence, (story->count++ - at) * sizeof *sentence);
    *sentence = (struct sentence){.line = mark->time > 0 ? mark->line : 0};
    (void)snprintf(sentence->text, SENTENCE_BYTES, "-- " MARK ": %s",
                   mark->time > 0
                       ? "from here on, nearly every continuation of the run fails in this way"
                       : "nearly every variation of the run fails in this way from the start");
}
