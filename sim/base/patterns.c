#include "sim/base/patterns.h"

#include "kernel/kernel.h"

#include <ctype.h>
#include <string.h>

size_t pattern_word_size(const char *text)
{
    size_t size = 0;

    while (isalnum((unsigned char)text[size]) || (unsigned char)text[size] >= 0x80)
        size++;
    return size;
}

/* Returns whether a word is left. A name with a number, such as "log12", keeps the name. */
static bool numbers_hide(const char *at, char pattern[PATTERN_BYTES])
{
    size_t used = 0;
    bool named = false;

    while (*at != '\0') {
        size_t size = pattern_word_size(at), kept = octo_min_u64(size, strcspn(at, PATTERN_DIGITS));
        if (kept < size &&
            (kept + strspn(at + kept, PATTERN_DIGITS) < size || strspn(at, "abcdefABCDEF") == kept))
            kept = 0;
        named |= kept > 0;
        if (size == 0) {
            size = 1;
            kept = strchr("./-_", *at) != NULL;
        }
        if (used + kept > PATTERN_SHOWN_BYTES) {
            size = strlen(at);
            kept = 0;
        }
        memcpy(pattern + used, at, kept);
        used += kept;
        if (kept < size && (used == 0 || pattern[used - 1] != '*'))
            pattern[used++] = '*';
        at += size;
    }
    pattern[used] = '\0';
    return named;
}

/* A file whose name is only a number is known by its directory. */
void pattern_of_files(const char *path, char pattern[PATTERN_BYTES])
{
    for (const char *tail = path + strlen(path);; tail--) {
        if ((tail == path || tail[-1] == '/') && (numbers_hide(tail, pattern) || tail == path))
            return;
    }
}
