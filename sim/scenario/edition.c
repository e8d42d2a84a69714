/* An edition is a table of defaults for ordinary keys of programs (docs/scenarios.md). No other
 * code asks for it, so a scenario without an edition can have each of them by its key. */
#include "sim/scenario/apply.h"
#include "sim/scenario/programs.h"
#include "sim/scenario/values.h"

#include <stdio.h>
#include <string.h>

#define EDITION_NEWEST 2u

static const struct {
    const char *key, *value;
} DEFAULTS_OF_2[] = {
    {"power-losses", "on"},
    {"disk-errors", "on"},
    {"hangs", "fail"},
    {"health-recovery", "on"},
    {"long-outage", "on"},
    {"conditions", "varied"},
    {"survives", "connection-lost, connection-cut, link-slow"}, /* A stated list adds to it. */
};

bool edition_apply(const struct entries *entries, struct octo_scenario *scenario)
{
    const struct entry *const stated = entry_find(entries, "", "edition");
    struct programs *const programs = programs_draft(&scenario->options);
    struct apply apply = {entries, stated, scenario};
    uint64_t edition = 1;

    if (stated == NULL)
        return true;
    if (!value_number(&apply, UNIT_COUNT, 1, EDITION_NEWEST, &edition))
        return false;
    if (programs == NULL || entry_find(entries, "programs", "test") != NULL)
        return true;
    programs->states_edition = true;
    for (size_t i = 0; edition == 2 && i < sizeof DEFAULTS_OF_2 / sizeof DEFAULTS_OF_2[0]; i++) {
        struct entry entry = {.section = "programs", .line = stated->line};
        (void)snprintf(entry.key, sizeof entry.key, "%s", DEFAULTS_OF_2[i].key);
        (void)snprintf(entry.value, sizeof entry.value, "%s", DEFAULTS_OF_2[i].value);
        apply.entry = &entry;
        if (!scenario_key_apply(&apply))
            return false;
    }
    return true;
}
