/* The flags of test runners. A fix shows only if the output names the tests that pass, so Octo adds
 * one flag to some commands, and leaves out others. All lists of words end with NULL, and begin
 * with the program. Private to sim/main/. */
#ifndef OCTO_SIM_MAIN_TEST_WORDS_H
#define OCTO_SIM_MAIN_TEST_WORDS_H

#include <stddef.h>

#define GO_MARK "test.paniconexit0" /* Every test binary of Go has this flag. */

/* The path of a test binary of Cargo, as a pattern for FNM_EXTMATCH. Its folder is deps
 * or, as in Cargo 1.100, build/PACKAGE/HASH/out. */
#define CARGO_BINARY "*/@(deps|build/*/+([0-9a-f])/out)/*"

/* test_flag_find returns the place of a flag, with or without a value, or 0. test_tool_find returns
 * that of the word that names a tool, as a program or as Python's module; or -1. */
size_t test_flag_find(char *const *words, const char *flag);
int test_tool_find(char *const *words, const char *tool);

/* test_naming_flag returns the flag to add, as a static text, or NULL. *after is the place of the
 * word that it has to follow. `program` is the contents of the program's file, or NULL. */
const char *test_naming_flag(char *const *words, const void *program, size_t size, size_t *after);

/* test_word_silences says whether words[index] only keeps a known runner from naming the tests that
 * pass, so that a scenario leaves it out. */
bool test_word_silences(char *const *words, size_t index);

#endif
