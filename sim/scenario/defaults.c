/* The strict defaults of programs are ordinary values of keys, which their rows name. They are read
 * before the scenario's own values, unless it has `edition: 1` (docs/scenarios.md). */
#include "sim/scenario/keys.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

bool defaults_apply(struct apply apply)
{
    struct entry entry = {.section = "programs"};
    uint64_t edition = EDITION_NEWEST;

    apply.key = key_row_find("", "edition");
    if (apply_at(&apply, "", "edition") && !key_value_parse(&apply, &edition))
        return false;
    if (apply.programs == nullptr || edition == 1)
        return true;
    apply.entry = &entry;
    for (const struct key *key = scenario_keys; key->name != nullptr; key++) {
        if (key->strict == nullptr || !key_may_fit(apply.entries, key))
            continue;
        (void)snprintf(entry.key, sizeof entry.key, "%s", key->name);
        (void)snprintf(entry.value, sizeof entry.value, "%s", key->strict);
        if (!key_row_apply(&apply, key))
            return false;
    }
    return true;
}

bool defaults_fit(const struct entries *entries, struct programs *programs)
{
    programs->ready_again &= has_ready_command(programs);
    programs->restarts_last &= test_kind_of(programs)->id == KIND_WORKLOAD;
    return !programs->checks_on_copy || !programs_any(programs, PROGRAMS_CHECK_NODE) ||
           checks_plain_nodes(programs) ||
           entries_refuse(entries, entry_line(entries, "check-node"),
                          "'check-node' cannot get a copy of a container's files; write "
                          "'check-on-copy: off' under 'programs', and let it change nothing");
}

/* ---- The scenario inside a plan with rules up to 6 ------------------------------------------- */

static bool key_turn_off(struct entries *entries, const char *key)
{
    if (entry_find(entries, "programs", key) != nullptr)
        return true;
    if (entry_find(entries, "", "programs") == nullptr &&
        !entry_insert(entries, entries->count,
                      (struct entry){.key = "programs", .line = 1, .is_section = true}))
        return false;
    const struct entry *const section = entry_find(entries, "", "programs");
    struct entry entry = {.section = "programs", .value = "off", .line = section->line};
    (void)snprintf(entry.key, sizeof entry.key, "%s", key);
    return entry_insert(entries, (size_t)(section - entries->items) + 1, entry);
}

/* A key is added only where it matters, so that most scenarios stay equal to their files. `hangs`
 * needs none: a node that was killed after SIGTERM fails only a run that would pass. */
bool entries_migrate(struct entries *entries)
{
    const struct entry *const host = entry_find(entries, "", "host");
    const struct entry *const edition = entry_find(entries, "", "edition");
    bool checks_nodes = false, has_lines = false;

    if (host == nullptr || strcasecmp(host->value, "programs") != 0 ||
        entry_find(entries, "programs", "test") != nullptr)
        return true;
    if (edition == nullptr)
        return entry_insert(entries, 0, (struct entry){.key = "edition", .value = "1"});
    if (strcmp(edition->value, "1") == 0)
        return true;
    for (const struct entry *at = entries->items; at < entries->items + entries->count; at++) {
        checks_nodes |= strcmp(at->key, "check-node") == 0;
        has_lines |= has_several_lines(entry_text(at)) &&
                     (strcmp(at->key, "check") == 0 || strcmp(at->key, "check-node") == 0 ||
                      strcmp(at->key, "ready") == 0 || strcmp(at->section, "actions") == 0);
    }
    return (!checks_nodes || key_turn_off(entries, "check-on-copy")) &&
           (!has_lines || key_turn_off(entries, "errexit")) &&
           (entry_line(entries, "ready") == 0 || key_turn_off(entries, "ready-again")) &&
           (entry_line(entries, "invoke") == 0 || key_turn_off(entries, "last-restart"));
}
