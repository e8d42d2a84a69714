/* What a node tells the person who runs it. */
#include "server/process/halt.h"
#include "shim/system/log.h"

#include <criterion/criterion.h>

Test(shim_log, text_from_outside_stays_on_its_line)
{
    static const struct {
        const char *text;
        size_t size;
        const char *quoted;
    } cases[] = {
        {"", 0, "\"\""},
        {"plain text", 10, "\"plain text\""},
        {"a\"b\\c", 5, "\"a\\x22b\\x5cc\""},
        {"1\n2\0\xff", 5, "\"1\\x0a2\\x00\\xff\""},
    };
    char out[OCTO_LOG_QUOTE_BYTES];
    char large[1000];

    for (uint32_t i = 0; i < sizeof cases / sizeof *cases; i++)
        cr_assert_str_eq(octo_log_quote(cases[i].text, cases[i].size, out), cases[i].quoted);
    for (int byte = 0; byte < 256; byte++) {
        memset(large, byte, sizeof large);
        const size_t size = strlen(octo_log_quote(large, sizeof large, out));
        cr_assert(size < sizeof out);
        cr_assert_eq(out[size - 1], '"');
    }
}

Test(shim_log, every_halt_says_what_to_do)
{
#define HALT_CHECK(name, value, text)                                     \
    {                                                                     \
        const struct octo_halt halt = octo_halt_explain(OCTO_ERR_##name); \
        cr_assert(strlen(halt.happened) > 0);                             \
        cr_assert(strlen(halt.todo) > 10);                                \
        cr_assert_null(strchr(halt.todo, '"'), "it stands in quotes");    \
    }
    OCTO_ERRORS(HALT_CHECK)
#undef HALT_CHECK
    cr_assert(octo_halt_explain(OCTO_ERR_IO).again);
    cr_assert_not(octo_halt_explain(OCTO_ERR_VOTE_UNKNOWN).again);
}
