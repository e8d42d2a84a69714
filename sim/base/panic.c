/* A failed assertion during a step gives a verdict instead of ending the program. The jump buffer
 * is thread-local and outside every world, because only one thread steps a world at a time. */
#include "sim/base/panic.h"
#include "sim/base/host_limits.h"
#include "sim/base/host_memory.h"

#include "kernel/kernel.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#define PANIC_BYTES 384u

static _Thread_local jmp_buf *armed;
static _Thread_local char text[PANIC_BYTES];
static _Thread_local bool lacked_memory, ran_out;

void panic_arm(jmp_buf *jump)
{
    armed = jump;
    ran_out = false;
    if (jump != NULL)
        errno = 0;
}

const char *panic_text(void)
{
    return text;
}

bool panic_lacked_memory(void)
{
    return lacked_memory;
}

void host_memory_require(bool granted)
{
    ran_out = !granted;
    octo_assert(granted);
}

bool host_memory_ran_out(void)
{
    return ran_out;
}

void octo_assert_failed(const char *expression, const char *file, int line)
{
    lacked_memory = errno == ENOMEM;
    snprintf(text, sizeof text, "%s (%s:%d)", expression, file, line);
    if (armed != NULL) {
        jmp_buf *const jump = armed;
        armed = NULL; /* a second failed assertion ends the program */
        longjmp(*jump, 1);
    }
    fprintf(stderr, "octo: assertion failed: %s%s%s\n", text,
            lacked_memory ? "; the host lacks memory: " : "",
            lacked_memory ? sim_limit_of_memory() : "");
    exit(PANIC_EXIT_STATUS);
}
