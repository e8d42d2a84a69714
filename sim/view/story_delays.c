/* Chooses among the delays of threads, of which a race often needs only some. */
#include "sim/view/no_return.h"
#include "sim/view/story_programs.h"

#include <string.h>

/* A plan that delays every caller of a function also delays a test's final check. The failure does
 * not need the delays after the point of no return. */
void needless_delays_forget(struct choice *choice)
{
    const double point = no_return_time(choice->story->view);
    bool has_earlier = false;

    for (uint32_t line = 0; line < choice->story->end; line++) {
        if (choice->parts[line] != PART_STALL && choice->parts[line] != PART_PREEMPTION)
            continue;
        if (story_time(choice->story, line) <= point)
            has_earlier = true;
        else if (has_earlier)
            choice->parts[line] = PART_NONE;
    }
}

bool is_told_delay(const struct choice *choice, uint32_t line)
{
    return choice->told[line] &&
           (choice->parts[line] == PART_STALL || choice->parts[line] == PART_PREEMPTION);
}

/* Writes the place of a delay without its source lines. */
static void delay_functions_read(struct story *story, uint32_t line, char text[SENTENCE_BYTES])
{
    thread_place_read(story, line, text);
    for (char *at = text; (at = strstr(at, " at ")) != nullptr;) {
        const char *const rest = at + strcspn(at, ",");
        memmove(at, rest, strlen(rest) + 1);
    }
}

uint32_t other_delay_find(const struct choice *choice, uint32_t line)
{
    char own[SENTENCE_BYTES], other[SENTENCE_BYTES];

    delay_functions_read(choice->story, line, own);
    while (line-- > 0) {
        if (!is_told_delay(choice, line))
            continue;
        delay_functions_read(choice->story, line, other);
        if (strcmp(own, other) != 0)
            return line;
    }
    return VIEW_NONE;
}
