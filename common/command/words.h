/* Words of a command line, and numbers with their units, as people write them. */
#ifndef OCTO_COMMON_COMMAND_WORDS_H
#define OCTO_COMMON_COMMAND_WORDS_H

#include <stddef.h>
#include <stdint.h>

/* command_digits reads a decimal integer without sign or spaces. It returns the text after the
 * digits, or NULL if there are none or the number overflows. */
const char *command_digits(const char *word, uint64_t *value);

/* command_number reads a word that is such a number and nothing else, from minimum to maximum. */
bool command_number(const char *word, uint64_t minimum, uint64_t maximum, uint64_t *value);

/* command_range reads "A..B", A <= B <= maximum. */
bool command_range(const char *word, uint64_t maximum, uint64_t *first, uint64_t *last);

/* The words that command_switch accepts, for error messages. */
#define COMMAND_SWITCH_WORDS "on/off, true/false or yes/no"

/* command_switch reads one of COMMAND_SWITCH_WORDS, in any letter case. For any other word it
 * returns false and leaves *on unchanged. */
bool command_switch(const char *word, bool *on);

/* What a number counts. */
enum command_unit {
    COMMAND_COUNT = 1, /* no unit */
    COMMAND_TIME = 2,  /* ns, us, ms, s, m, h: in nanoseconds */
    COMMAND_BYTES = 3, /* B, KiB, MiB, GiB: in bytes */
};

/* command_measure reads a number with its unit ("150ms", "0.5 s", "64MiB"), which must be a whole
 * number of base units. It returns false if the word is invalid or overflows. command_measure_text
 * writes a value in the largest unit that is exact. */
bool command_measure(const char *word, enum command_unit unit, uint64_t *value);
void command_measure_text(enum command_unit unit, uint64_t value, char *out, size_t bytes);

/* command_unit_text: "a whole number", "a time (ns, us, ms, s, m, h)", "a size (B, KiB ...)". */
const char *command_unit_text(enum command_unit unit);

/* command_quote copies user input for a one-line message: control characters become '?', and long
 * text is truncated with "...". Returns out. bytes is at least 8. */
char *command_quote(const char *word, char *out, size_t bytes);

/* command_same_file returns whether two paths name the same file, or would once it is created. A
 * device or a pipe never counts as the same, because it can be written twice. */
bool command_same_file(const char *a, const char *b);

#endif
