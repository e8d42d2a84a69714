#include "kernel/kv/glob.h"

/* Returns true if `byte` is in the set that begins at *at, after '['. Moves *at past the set. An
 * unterminated set extends to the end of the pattern. */
static bool set_matches(struct kv_bytes pattern, uint32_t *at, uint8_t byte)
{
    const bool inverted = *at < pattern.size && pattern.at[*at] == '^';
    bool found = false;
    uint32_t i = *at + inverted;

    for (; i < pattern.size && pattern.at[i] != ']'; i++) {
        if (pattern.at[i] == '\\' && i + 1 < pattern.size) {
            i++;
            found = found || pattern.at[i] == byte;
        } else if (i + 2 < pattern.size && pattern.at[i + 1] == '-') {
            const uint8_t first = pattern.at[i];
            const uint8_t last = pattern.at[i + 2];
            i += 2;
            found = found || (first <= byte && byte <= last) || (last <= byte && byte <= first);
        } else {
            found = found || pattern.at[i] == byte;
        }
    }
    *at = i < pattern.size ? i + 1 : i;
    return found != inverted;
}

/* Returns true if `byte` matches the element at *at, which is not '*'. Moves *at past it. */
static bool one_matches(struct kv_bytes pattern, uint32_t *at, uint8_t byte)
{
    const uint8_t wanted = pattern.at[*at];

    (*at)++;
    if (wanted == '?')
        return true;
    if (wanted == '[')
        return set_matches(pattern, at, byte);
    if (wanted == '\\' && *at < pattern.size)
        return pattern.at[(*at)++] == byte;
    return wanted == byte;
}

/* Only the last star ever needs to backtrack. Any match of the earlier stars is as good as
 * another. */
bool octo_kv_glob(struct kv_bytes pattern, struct kv_bytes text)
{
    uint32_t at = 0;            /* position in the pattern */
    uint32_t star = UINT32_MAX; /* position after the last star */
    uint32_t taken = 0;         /* end of the text that this star has matched */

    for (uint32_t i = 0; i < text.size;) {
        if (at < pattern.size && pattern.at[at] == '*') {
            star = ++at;
            taken = i;
            continue;
        }
        if (at < pattern.size && one_matches(pattern, &at, text.at[i])) {
            i++;
            continue;
        }
        if (star == UINT32_MAX)
            return false;
        at = star;
        i = ++taken;
    }
    while (at < pattern.size && pattern.at[at] == '*')
        at++;
    return at == pattern.size;
}
