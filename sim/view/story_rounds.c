/* Repetition in the run of a user's engine. Events have the same shape if their sentences differ
 * only in numbers other than 0 and in the text of commands. A round is an event that no message
 * caused, such as a timer, with all events that its messages cause in turn. */
#include "sim/view/story_engine.h"

#include <ctype.h>
#include <stdlib.h>

#define ROUND_LINES 10u   /* of one round */
#define ROUND_REACH 4096u /* A round ends within this many lines of the trace. */
#define FOLDED_MIN  6u    /* outside a stall, fewer events of one shape are not folded */
#define FOLDED_KEPT 3u

struct shape {
    uint32_t count, first; /* of its events */
    uint32_t kept; /* number of them that are or may be reported; in a stall, one represents all */
    bool counted;  /* a sentence has its count */
};

static uint64_t shape_hash(const char *text)
{
    uint64_t hash = 0xcbf29ce484222325u;
    bool quoted = false;

    for (const char *at = text; *at != '\0'; at++) {
        char letter = *at;
        quoted ^= letter == '\'';
        const bool of_node = at > text && at[-1] == 'n';
        if (letter >= '1' && letter <= '9' && !of_node) {
            while (isdigit((unsigned char)at[1]))
                at++;
            letter = '#';
        }
        hash = quoted ? hash : (hash ^ (unsigned char)letter) * 0x100000001b3u;
    }
    return hash | 1;
}

bool rounds_index(struct telling *telling)
{
    struct story *const story = telling->story;
    struct map by_hash = {0};
    bool good = (telling->shape_of = calloc((size_t)telling->end + 1, sizeof(uint32_t))) != NULL;

    const uint32_t calm = story_before(story, telling->end, (struct query){.kind = STEP_CALM});
    telling->stall = !story_about(story, TOPIC_STALL) ? VIEW_NONE : calm != VIEW_NONE ? calm : 0;
    telling->shapes.row_bytes = sizeof(struct shape);
    for (uint32_t line = 0; line < telling->end && good; line++) {
        char text[SENTENCE_BYTES] = "";
        if (!engine_is_event(story, line))
            continue;
        engine_sentence(story, line, text);
        uint32_t *const row = map_at(&by_hash, shape_hash(text));
        if (row != NULL && *row == VIEW_NONE && table_add(&telling->shapes) != NULL)
            *row = telling->shapes.count - 1;
        good = row != NULL && *row != VIEW_NONE;
        if (!good)
            break;
        struct shape *const shape = (struct shape *)telling->shapes.rows + *row;
        shape->first = shape->count++ == 0 ? line : shape->first;
        telling->shape_of[line] = *row;
    }
    free(by_hash.slots);
    return good;
}

static struct shape *shape_at(const struct telling *telling, uint32_t line)
{
    return (struct shape *)telling->shapes.rows + telling->shape_of[line];
}

static bool is_listed(const uint32_t *lines, uint32_t count, uint32_t line)
{
    while (count > 0 && lines[count - 1] != line)
        count--;
    return count > 0;
}

/* Lists the first events of the round that begins at `root`. Returns 0 if the root sends nothing,
 * or if one of their messages is still in flight at the end of the run. */
static uint32_t round_list(const struct telling *telling, uint32_t root,
                           uint32_t lines[ROUND_LINES])
{
    const struct story *const story = telling->story;
    uint32_t count = 1;
    bool sends = false;

    lines[0] = root;
    for (uint32_t line = root + 1; line < telling->end && line - root < ROUND_REACH; line++) {
        const struct line_row *const row = view_line_at(story->view, line);
        if (row->what == WHAT_SEND && is_listed(lines, count, row->cause)) {
            sends = true;
            if (story->steps[line].link == VIEW_NONE)
                return 0;
        } else if (row->what == WHAT_MESSAGE && row->cause != VIEW_NONE && count < ROUND_LINES &&
                   is_listed(lines, count, view_line_at(story->view, row->cause)->cause)) {
            lines[count++] = line;
        } else if (!sends && engine_is_event(story, line)) {
            break;
        }
    }
    return sends ? count : 0;
}

uint32_t rounds_tell(struct telling *telling, uint8_t node, uint32_t most)
{
    const struct story *const story = telling->story;
    uint32_t told = 0, lines[ROUND_LINES];

    for (uint32_t root = telling->end; root-- > telling->stall;) {
        if (!engine_is_event(story, root) ||
            view_line_at(story->view, root)->what == WHAT_MESSAGE ||
            (node != 0 && story_node(story, root) != node))
            continue;
        struct shape *const shape = shape_at(telling, root);
        const uint32_t count =
            shape->count >= REPEATS_MIN && shape->kept == 0 ? round_list(telling, root, lines) : 0;
        if (told + count > most)
            break;
        for (uint32_t i = 0; i < count; i++) {
            told += telling->ranks[lines[i]] != RANK_TOLD;
            telling->ranks[lines[i]] = RANK_TOLD;
            shape_at(telling, lines[i])->kept = FOLDED_KEPT;
        }
    }
    return told;
}

/* Before a stall, the latest repetitions and the operations of clients may each be the cause. */
static bool is_folded(const struct telling *telling, uint32_t line)
{
    const enum view_what what = (enum view_what)view_line_at(telling->story->view, line)->what;

    if (!engine_is_event(telling->story, line))
        return false;
    if (line >= telling->stall)
        return shape_at(telling, line)->count >= REPEATS_MIN;
    return (what == WHAT_TIMER || what == WHAT_MESSAGE || telling->stall != VIEW_NONE) &&
           shape_at(telling, line)->count >= FOLDED_MIN;
}

void rounds_fold(struct telling *telling)
{
    for (uint32_t line = telling->end; line-- > 0;) {
        if (telling->ranks[line] == RANK_NONE || !is_folded(telling, line))
            continue;
        struct shape *const shape = shape_at(telling, line);
        if (telling->ranks[line] != RANK_TOLD && shape->kept >= FOLDED_KEPT)
            telling->ranks[line] = RANK_NONE;
        else
            shape->kept += line >= telling->stall ? FOLDED_KEPT : 1;
    }
}

void rounds_count(struct telling *telling)
{
    struct story *const story = telling->story;

    for (uint32_t i = story->count; i-- > 0;) {
        struct sentence *const sentence = &story->sentences[i];
        if (!is_folded(telling, sentence->line))
            continue;
        struct shape *const shape = shape_at(telling, sentence->line);
        if (!shape->counted)
            story_add(sentence->text, " [%u times since %.0f ms]", shape->count,
                      story_time(story, shape->first) / 1000);
        shape->counted = true;
    }
}
