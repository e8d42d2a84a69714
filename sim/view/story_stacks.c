/* The trace of stuck programs ends with their last errors and their stacks, and so does its story.
 */
#include "sim/view/story_stacks.h"

#include "sim/base/texts.h"
#include "sim/view/output.h"
#include "sim/view/routine.h"
#include "sim/view/story_programs.h"

#include <string.h>

#define SEARCH_LINES 64u

static uint32_t search_start(const struct story *story)
{
    return story->end > SEARCH_LINES ? story->end - SEARCH_LINES : 0;
}

/* Many threads of a healthy server wait as well, so only some waits single one out. */
static bool has_sign(const char *heading)
{
    static const char *const signs[] = {" a lock", "Lock", " spin", " to send on a channel",
                                        " unusually long timeout"};
    bool has = false;

    for (size_t i = 0; i < sizeof signs / sizeof signs[0]; i++)
        has |= strstr(heading, signs[i]) != NULL;
    return has && strstr(heading, " idle, ") == NULL && strstr(heading, " LockSupport.") == nullptr;
}

static bool is_suspect(const struct story *story, const char *heading)
{
    const char *const why = story->subject.why;

    return has_sign(heading) ||
           ((begins_with(why, "a client ") || strstr(why, " has a deadlock") != NULL) &&
            strstr(heading, " idle, ") == NULL);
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

/* Says whether a node has taken back "State changed: fail", with a last "State changed: ok". */
static bool is_revoked(struct story *story, uint32_t node, const char *message)
{
    const struct output_row *const outputs = story->view->outputs.rows;
    const char *const space = strrchr(message, ' ');
    char text[OUTPUT_BYTES];

    for (uint32_t row = story->view->outputs.count; space != NULL && row-- > 0;) {
        if (story_node(story, outputs[row].line) != node)
            continue;
        output_brief(story_read(story, outputs[row].line), text);
        const size_t size = (size_t)(space + 1 - message);
        const char *const same = memmem(text, strlen(text), message, size);
        if (same != NULL)
            return outputs[row].level == LEVEL_INFO && strchr(same + size, ' ') == NULL &&
                   strstr(text, message) == NULL;
    }
    return false;
}

/* The lines are "log: n1's last error, at 7 ms: message", and the gravest come first. */
uint32_t story_stacks_error(struct story *story, char text[SENTENCE_BYTES])
{
    char next[SENTENCE_BYTES];
    uint32_t found = VIEW_NONE;

    for (uint32_t line = 0; (line = story_stacks_next(story, line, next)) != VIEW_NONE; line++) {
        const char *const time = strstr(next, ", at "), *const message = time != NULL
                                                                             ? strstr(time, ": ")
                                                                             : NULL;
        const char *const name = next + strlen("log: ");
        if (!text_is(story_read(story, line).word, "stuck") || message == NULL ||
            strstr(next, "'s last error of a connection") != NULL ||
            is_revoked(story, text_node((struct text){name, strcspn(name, "'")}), message + 2))
            continue;
        if (found == VIEW_NONE) {
            found = line;
            memcpy(text, next, SENTENCE_BYTES);
        } else if ((strstr(text, "'s last error") == NULL) ==
                       (strstr(next, "'s last error") == NULL) &&
                   routine_kind(message) != routine_kind(strstr(strstr(text, ", at "), ": "))) {
            return VIEW_NONE;
        }
    }
    return found;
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

/* A heading has 4 spaces in front, and a frame 6. The lead repeats a heading after ", where ". */
void story_idle_stacks_remove(char *story)
{
    char *const before = strstr(story, "\n  stacks: "), cited[SENTENCE_BYTES];
    bool keeps = false;

    if (before == nullptr)
        return;
    char *const first = strchr(before + 1, '\n') + 1, *line = first, *end = first;
    for (size_t size; begins_with(line, "    "); line += size) {
        size = strcspn(line, "\n") + 1;
        if (line[4] != ' ') {
            (void)snprintf(cited, sizeof cited, ", where %.*s", (int)size - 4, line + 4);
            keeps = has_sign(cited) ||
                    memmem(story, (size_t)(before + 1 - story), cited, strlen(cited)) != nullptr;
        }
        if (keeps)
            end = (char *)memmove(end, line, size) + size;
    }
    memmove(end == first ? before + 1 : end, line, strlen(line) + 1);
}
