/* Notices say what a reader must know to interpret the verdict of an engine. */
#include "sim/engine/node.h"

#include <stdio.h>

static_assert((int)CHECK_COUNT <= (int)NOTICE_EXT4 && NOTICE_END <= 32, "they share engine_checks");

void user_notice(struct octo_world *world, enum engine_notice notice)
{
    user_of(world)->checks |= 1u << notice;
}

/* Writes the names of the notices first .. end - 1 that are set. Returns false if there is none. */
static bool names_of(uint32_t checks, uint32_t first, uint32_t end, char text[NOTICE_TEXT_BYTES])
{
    static const char *const names[NOTICE_END] = {
#define NOTICE_TEXT(name, words) [NOTICE_##name] = (words),
        ENGINE_NOTICES(NOTICE_TEXT)
#undef NOTICE_TEXT
    };
    size_t used = 0;

    for (uint32_t i = first; i < end; i++) {
        if ((checks >> i & 1) != 0)
            used += (size_t)snprintf(text + used, NOTICE_TEXT_BYTES - used, "%s%s",
                                     used > 0 ? ", " : "", names[i]);
    }
    return used > 0;
}

const char *user_real_calls_text(uint32_t checks, char text[NOTICE_TEXT_BYTES])
{
    return names_of(checks, NOTICE_OPEN, NOTICE_END, text) ? text : NULL;
}

bool user_notices_warn(uint32_t checks)
{
    return checks >> NOTICE_WRITTEN_BACK != 0;
}

void user_notices_print(uint32_t checks, FILE *out)
{
    char text[NOTICE_TEXT_BYTES];

    if (names_of(checks, NOTICE_EXT4, NOTICE_WRITTEN_BACK, text))
        fprintf(out, "  simulated file systems: %s\n", text);
    if ((checks >> NOTICE_WRITTEN_BACK & 1) != 0)
        fputs("  warning: unsynced changes outgrew the simulator's memory, and some were made "
              "durable; that can hide a missing sync\n",
              out);
    if (user_real_calls_text(checks, text) != NULL)
        fprintf(out,
                "  warning: nodes reach the real disk, which no fault harms, with: %s; use "
                "sim/files.h\n",
                text);
}
