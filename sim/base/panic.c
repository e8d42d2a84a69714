/* A failed assertion during a step gives a verdict instead of ending the program. The jump buffer
 * is thread-local and outside every world, because only one thread steps a world at a time. */
#include "sim/base/panic.h"

#include "kernel/kernel.h"

#include <stdio.h>
#include <stdlib.h>

#define PANIC_BYTES  384u
#define EXIT_HARNESS 3

static _Thread_local jmp_buf *armed;
static _Thread_local char text[PANIC_BYTES];

void panic_arm(jmp_buf *jump)
{
    armed = jump;
}

const char *panic_text(void)
{
    return text;
}

_Noreturn void octo_assert_failed(const char *expression, const char *file, int line)
{
    snprintf(text, sizeof text, "%s (%s:%d)", expression, file, line);
    if (armed != NULL) {
        jmp_buf *const jump = armed;
        armed = NULL; /* a second failed assertion ends the program */
        longjmp(*jump, 1);
    }
    fprintf(stderr, "octo: assertion failed: %s\n", text);
    exit(EXIT_HARNESS);
}
