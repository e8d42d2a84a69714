/* The reader of the lines that Antithesis's SDKs write (docs/programs/assertions.md). Private to
 * sim/programs/. */
#ifndef OCTO_SIM_PROGRAMS_LOGS_SDK_LINES_H
#define OCTO_SIM_PROGRAMS_LOGS_SDK_LINES_H

#include "sim/results/assertions.h"

#include <stddef.h>

#define SDK_SHORT_NAME_BYTES 128u
#define SDK_CONTEXT_BYTES    360u

enum sdk_kind { SDK_SETUP = 1, SDK_ALWAYS, SDK_SOMETIMES, SDK_REACHABLE, SDK_UNREACHABLE };

/* Its texts are UTF-8 without control characters. */
struct sdk_record {
    enum sdk_kind kind;
    bool hit, condition, must_hit;
    /* This is the id. If that has to be changed or cut, a hash of it follows, so that different ids
     * have different names. The short one is fit for a signature: it has no ';', '"' or '\'. */
    char name[ASSERTION_NAME_BYTES], short_name[SDK_SHORT_NAME_BYTES];
    char context[SDK_CONTEXT_BYTES]; /* " at FILE:LINE: MESSAGE: DETAILS", as far as given */
};

/* sdk_line_read passes each setup and assertion in a line to `take`, and ignores anything else. A
 * NUL follows the line. It returns false if the line ends with a setup or an assertion that it
 * cannot read. One that another follows is what a killed writer has left. */
bool sdk_line_read(const char *text, size_t size,
                   void (*take)(void *context, const struct sdk_record *record), void *context);

#endif
