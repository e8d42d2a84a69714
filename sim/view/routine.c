/* The kinds of line that programs print in any case. Two lines are of one kind if they have the
 * same words, not counting those with a digit, which are times, addresses and identifiers. */
#include "sim/view/routine.h"

#include <ctype.h>
#include <string.h>

#define FNV_BASIS 0xcbf29ce484222325ull
#define FNV_PRIME 0x100000001b3ull

uint64_t routine_kind(struct text output)
{
    uint64_t kind = FNV_BASIS, before_word = kind;
    bool has_digit = false;

    for (size_t i = 0; i <= output.size; i++) {
        const unsigned char byte = i < output.size ? (unsigned char)output.at[i] : ' ';
        if (isalnum(byte) || byte >= 0x80) {
            kind = (kind ^ byte) * FNV_PRIME;
            has_digit |= isdigit(byte) != 0;
        } else {
            kind = before_word = has_digit ? before_word : kind;
            has_digit = false;
        }
    }
    return kind;
}

static size_t bit_of(uint64_t kind)
{
    return (size_t)(kind >> 32 ^ kind) % (8 * VIEW_ROUTINE_BYTES);
}

void view_routine_add(struct view_routine *routine, const char *line)
{
    struct parts parts;

    if (!line_parse((struct text){line, strlen(line)}, &parts) || !text_is(parts.word, "log"))
        return;
    const size_t bit = bit_of(routine_kind(parts.detail));
    routine->bits[bit / 8] |= (uint8_t)(1u << bit % 8);
}

bool routine_has(const struct view_routine *routine, uint64_t kind)
{
    return (routine->bits[bit_of(kind) / 8] >> bit_of(kind) % 8 & 1) != 0;
}

void view_routine_use(struct view *view, const struct view_routine *routine)
{
    view->routine = routine;
}
