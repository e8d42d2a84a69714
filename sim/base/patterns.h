/* Shell patterns that also match the files of other runs. This is pure. Private to sim/. */
#ifndef OCTO_SIM_BASE_PATTERNS_H
#define OCTO_SIM_BASE_PATTERNS_H

#include <stddef.h>

#define PATTERN_DIGITS "0123456789"

constexpr size_t PATTERN_BYTES = 128;
constexpr size_t PATTERN_SHOWN_BYTES = 60; /* A pattern keeps at most so many bytes of a text. */

/* pattern_word_size returns the number of letters and digits with which a text begins. */
size_t pattern_word_size(const char *text);

/* pattern_of_files writes the shortest end of a path that has a name, with `*` for each number. */
void pattern_of_files(const char *path, char pattern[PATTERN_BYTES]);

#endif
