/* The kinds of line that programs print in any case. Two lines are of one kind if they have the
 * same words, not counting those with a digit, which are times, addresses and identifiers. */
#include "sim/view/routine.h"

#include "sim/view/output.h"
#include "sim/view/story.h"

#include <ctype.h>
#include <string.h>

#define FNV_BASIS 0xcbf29ce484222325ull
#define FNV_PRIME 0x100000001b3ull

uint32_t routine_kind(const char *output)
{
    uint64_t kind = FNV_BASIS, before_word = kind;
    bool has_digit = false;

    for (size_t i = 0, size = strlen(output); i <= size; i++) {
        const unsigned char byte = (unsigned char)output[i];
        if (isalnum(byte) || byte >= 0x80) {
            kind = (kind ^ byte) * FNV_PRIME;
            has_digit |= isdigit(byte) != 0;
        } else {
            kind = before_word = has_digit ? before_word : kind;
            has_digit = false;
        }
    }
    return (uint32_t)(kind >> 32 ^ kind) % (8 * VIEW_ROUTINE_BYTES);
}

void view_routine_add(struct view_routine *routine, uint32_t node, const char *text)
{
    char brief[OUTPUT_BYTES];

    text += strspn(text, " ");
    output_brief((struct parts){.node = (uint8_t)node, .detail = {text, strlen(text)}}, brief);
    const uint32_t kind = routine_kind(brief);
    routine->bits[kind / 8] |= (uint8_t)(1u << kind % 8);
}

bool routine_has(struct view *view, uint32_t kind)
{
    const size_t used = strlen(view->routine_kinds);
    char word[sizeof "ffffffff"];
    const size_t size = (size_t)snprintf(word, sizeof word, "%06x", kind);

    if (text_among((struct text){word, size}, view->routine_kinds))
        return true;
    if (view->routine == NULL || (view->routine->bits[kind / 8] >> kind % 8 & 1) == 0 ||
        used + 1 + size >= VIEW_KINDS_BYTES)
        return false;
    (void)snprintf(view->routine_kinds + used, VIEW_KINDS_BYTES - used, "%s%s", used > 0 ? " " : "",
                   word);
    return true;
}

const char *view_routine_learn(struct view *view, const struct view_routine *routine)
{
    view->routine = routine;
    story_destroy(view_end(view) ? story_create(view) : NULL);
    view->routine = NULL;
    return view->routine_kinds;
}
