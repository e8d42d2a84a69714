/* This reads a scenario twice, and frees what the table keeps of it. */
#include "fuzz/scenarios.h"
#include "sim/scenario/programs.h"

#include <stdlib.h>

static const char *unsupported(void)
{
    return NULL;
}

static bool text_read(const char *text, size_t size, const char *compose_folder, uint64_t *digest)
{
    static struct octo_scenario scenario;
    struct scenario_origin origin = {.compose_folder = compose_folder};
    char error[OCTO_SCENARIO_ERROR_BYTES];

    const bool good = scenario_read("no/file", text, size, &origin, &scenario, error);
    octo_assert(good || (strncmp(error, "no/file:", 8) == 0 && strchr(error, '\n') == NULL));
    *digest = scenario.digest;
    return good;
}

void scenario_check(const char *text, size_t size, const char *compose_folder)
{
    static const struct programs_support support = {.unsupported = unsupported};
    uint64_t digest, again;

    programs_support_use(&support);
    if (size > 0 && text_read(text, size, compose_folder, &digest)) {
        char *const source = octo_scenario_source("no/file");
        octo_assert(source != NULL);
        /* The second reading of a compose file's scenario is that of a bundle. */
        const bool good =
            text_read(source, strlen(source), compose_folder != NULL ? "" : NULL, &again);
        octo_assert(good && again == digest);
        free(source);
    }
    scenario_table_cut(0);
}
