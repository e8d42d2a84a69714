/* Ends a test whose assertion failed. The exit status is distinct, so that a test can expect it
 * (`.exit_code = 70`) and a sanitizer's abort is not mistaken for it. It must not be 77, which
 * Meson reads as a skipped test. */
#include "kernel/base.h"

#include <stdio.h>
#include <unistd.h>

void octo_assert_failed(const char *expression, const char *file, int line)
{
    fprintf(stderr, "%s:%d: octo_assert(%s)\n", file, line, expression);
    fflush(NULL);
    _exit(70);
}
