#include "sim/main/test_words.h"

#include <fnmatch.h>
#include <stdio.h>
#include <string.h>

size_t test_flag_find(char *const *words, const char *flag)
{
    for (size_t i = 1; words[i] != NULL; i++) {
        if (strcspn(words[i], "=") == strlen(flag) && strncmp(words[i], flag, strlen(flag)) == 0)
            return i;
    }
    return 0;
}

int test_tool_find(char *const *words, const char *tool)
{
    const size_t flag = test_flag_find(words, "-m");

    if (strcmp(basename(words[0]), tool) == 0)
        return 0;
    return flag != 0 && words[flag + 1] != NULL && strcmp(words[flag + 1], tool) == 0
               ? (int)flag + 1
               : -1;
}

static bool has_flag(char *const *words, const char *flag)
{
    const size_t place = test_flag_find(words, flag);

    return place != 0 && !test_word_silences(words, place);
}

/* pytest obeys only its last -r, so the flag follows that of the user and repeats its letters.
 * Only with -v does it name a test that hangs, but the user's choice of that stays. */
static const char *pytest_flag(char *const *words, size_t *after)
{
    static char flag[64] = "";
    const char *letters = "";
    bool has_verbosity = false;

    for (size_t i = *after + 1; words[i] != NULL && strcmp(words[i], "--") != 0; i++) {
        const char *const at =
            words[i][0] == '-' ? words[i] + 1 + strspn(words[i] + 1, "lqsvx") : "";
        has_verbosity |= fnmatch("-@(*([lsx])[qv]*|-quiet|-verbos*)", words[i], FNM_EXTMATCH) == 0;
        if (*at != 'r' || (at[1] == '\0' && words[i + 1] == NULL))
            continue;
        letters = at[1] != '\0' ? at + 1 : words[++i];
        *after = i;
    }
    (void)snprintf(flag, sizeof flag, "-%sr%.40sfEp", has_verbosity ? "" : "v", letters);
    return flag;
}

const char *test_naming_flag(char *const *words, const void *program, size_t size, size_t *after)
{
    *after = 0;
    if (test_tool_find(words, "pytest") >= 0) {
        *after = (size_t)test_tool_find(words, "pytest");
        return pytest_flag(words, after);
    }
    *after = strcmp(basename(words[0]), "npx") == 0 && words[1] != NULL;
    if (strcmp(basename(words[*after]), "jest") == 0)
        return has_flag(words, "--verbose") ? NULL : "--verbose";
    if (strcmp(basename(words[*after]), "vitest") == 0)
        return has_flag(words, "--reporter") ? NULL : "--reporter=verbose";
    *after = 0;
    if (test_tool_find(words, "unittest") > 0) {
        while (words[*after + 1] != NULL)
            ++*after;
        return test_flag_find(words, "-v") == 0 ? "-v" : NULL;
    }
    return program != NULL && size > 4 && memcmp(program, "\177ELF", 4) == 0 &&
                   !has_flag(words, "-test.v") &&
                   memmem(program, size, "testing.(*M).Run", 16) != NULL &&
                   memmem(program, size, GO_MARK, strlen(GO_MARK)) != NULL
               ? "-test.v"
               : NULL;
}

bool test_word_silences(char *const *words, size_t index)
{
    /* These are patterns of the program, of its flags, and of a flag and its value in two words. */
    static const struct {
        const char *program, *flags, *flag, *value;
    } quiet[] = {
        {CARGO_BINARY, "@(-q|--quiet|--format=terse)", "--format", "terse"},
        {"?(*/)ctest", "@(-Q|--quiet)", "", ""},
        {"?(*/)@(pytest|python*)", "--no-summary", "", ""},
        {"?(*/)@(npx|jest|vitest)", "@(--verbose=false|--reporter=dot)", "--reporter", "dot"},
        {"?(*/)node", "--test-reporter=dot", "--test-reporter", "dot"},
        {"*", "@(--gtest_brief?(=*)|-test.v=false)", "", ""},
    };
    const char *const word = words[index], *const next = words[index + 1];

    for (size_t i = 0; index > 0 && i < sizeof quiet / sizeof quiet[0]; i++) {
        const char *const flag = quiet[i].flag, *const value = quiet[i].value;
        if (fnmatch(quiet[i].program, words[0], FNM_EXTMATCH) != 0)
            continue;
        if (fnmatch(quiet[i].flags, word, FNM_EXTMATCH) == 0 ||
            (flag[0] != '\0' &&
             ((strcmp(word, flag) == 0 && next != NULL && strcmp(next, value) == 0) ||
              (strcmp(word, value) == 0 && strcmp(words[index - 1], flag) == 0))))
            return true;
    }
    return false;
}
