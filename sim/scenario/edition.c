/* An edition gives ordinary keys of programs the defaults that their rows name (docs/scenarios.md).
 * No other code asks for it, so a scenario without an edition can have each of them by its key. */
#include "sim/scenario/keys.h"

#include <stdio.h>

bool edition_apply(struct apply apply)
{
    uint64_t edition = 1;

    if (!apply_at(&apply, "", "edition"))
        return true;
    struct entry entry = {.section = "programs", .line = apply.entry->line};
    apply.key = key_row_find("", "edition");
    if (!key_value_parse(&apply, &edition))
        return false;
    apply.entry = &entry;
    for (const struct key *key = scenario_keys; apply.programs != NULL && key->name != NULL;
         key++) {
        if (key->edition_2 == NULL || !key_may_fit(apply.entries, key))
            continue;
        (void)snprintf(entry.key, sizeof entry.key, "%s", key->name);
        (void)snprintf(entry.value, sizeof entry.value, "%s", key->edition_2);
        apply.programs->states_edition = true;
        if (edition >= 2 && !key_row_apply(&apply, key))
            return false;
    }
    return true;
}
