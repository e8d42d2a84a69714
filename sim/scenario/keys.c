/* Finds the key that an entry of a scenario names, or suggests one. */
#include "sim/scenario/apply.h"
#include "sim/scenario/user_code.h"
#include "sim/plan/vocabulary.h"
#include "sim/scenario/programs.h"
#include "sim/scenario/key_setters.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "sim/scenario/accepted.h"

static const struct {
    const char *section, *key;
    struct value_range range;
} tune_keys[OCTO_TUNE_COUNT] = {
#define TUNE_KEY(name, section, key, unit, least, most) \
    [OCTO_TUNE_##name] = {(section), (key), {UNIT_##unit, (least), (most)}},
    OCTO_TUNES(TUNE_KEY)
#undef TUNE_KEY
};

const char *const scenario_sections[] = {
    "faults",  "schedule", "network",  "disk",     "clock",     "clients",    "workload",
    "storage", "oracles",  "require",  "ceilings", "consensus", "slow-links", "lossy-links",
    "steps",   "engine",   "programs", "vary",     "roles",     "actions",    NULL};

const char *scenario_key(const char *section, const struct programs *programs, size_t number)
{
    size_t left = number;

    for (size_t i = 0; plain_keys[i].key != NULL; i++) {
        if (strcmp(plain_keys[i].section, section) == 0 && left-- == 0)
            return plain_keys[i].key;
    }
    for (size_t i = 0; i < OCTO_TUNE_COUNT; i++) {
        if (strcmp(tune_keys[i].section, section) == 0 && left-- == 0)
            return tune_keys[i].key;
    }
    for (uint32_t i = 0; strcmp(section, "engine") == 0 && i < SETTING_COUNT; i++) {
        if (user_setting(i) != NULL && left-- == 0)
            return user_setting(i);
    }
    if (strcmp(section, "programs") == 0)
        return programs_key(left);
    if (section[0] == '\0')
        return scenario_sections[left];
    if (strcmp(section, "oracles") == 0) /* skips OCTO_PROPERTY_NONE */
        return left + 1 < OCTO_PROPERTY_COUNT ? octo_property_text((enum octo_property)(left + 1))
                                              : NULL;
    const bool require = strcmp(section, "require") == 0;
    if (!require && strcmp(section, "faults") != 0)
        return NULL;
    if (require || left < OCTO_FAULT_COUNT)
        return require_name((uint32_t)left);
    left -= OCTO_FAULT_COUNT;
    if (left-- == 0)
        return PARTITIONS_KEY;
    return left < PROGRAMS_FAULT_COUNT ? programs_fault_text((enum programs_fault)left)
                                       : request_name(programs, left);
}

bool scenario_key_range(const char *section, const char *key, struct value_range *range)
{
    for (size_t i = 0; i < OCTO_TUNE_COUNT; i++) {
        if (strcmp(tune_keys[i].section, section) == 0 && strcmp(tune_keys[i].key, key) == 0) {
            *range = tune_keys[i].range;
            return true;
        }
    }
    return false;
}

/* Returns the path of the manual page: that beside the program, which may have been moved, or the
 * installed one, or else that in the checkout. */
static const char *manual_page(void)
{
    static const char installed[] = OCTO_MANUAL "/docs/scenarios.md";
    static const char beside[] = "/share/doc/octo/docs/scenarios.md";
    static char path[OCTO_SCENARIO_ERROR_BYTES];
    const ssize_t size = readlink("/proc/self/exe", path, sizeof path - sizeof beside);
    const char *const name = size > 0 ? memrchr(path, '/', (size_t)size) : NULL;
    char *const folder = name != NULL ? memrchr(path, '/', (size_t)(name - path)) : NULL;

    if (folder != NULL) {
        memcpy(folder, beside, sizeof beside);
        if (access(path, R_OK) == 0)
            return path;
    }
    return access(installed, R_OK) == 0 ? installed : "docs/scenarios.md";
}

static bool refuse_unknown(const struct apply *apply)
{
    const struct entry *entry = apply->entry;
    const char *best = NULL;
    uint32_t least = 0;
    const struct programs *const programs = programs_of(&apply->scenario->options);
    const char *name;

    for (size_t i = 0; (name = scenario_key(entry->section, programs, i)) != NULL; i++) {
        const uint32_t distance = octo_scenario_distance(entry->key, name);
        if (best == NULL || distance < least) {
            best = name;
            least = distance;
        }
    }
    const bool near = best != NULL && least <= 1 + strlen(entry->key) / 3;
    if (least == 0 && strcmp(entry->section, "faults") == 0)
        return entries_refuse(apply->entries, entry->line, "the fault '%s' needs 'host: programs'",
                              best);
    return entries_refuse(apply->entries, entry->line, "unknown key '%s'%s%s%s%s%s%s", entry->key,
                          entry->section[0] != '\0' ? " in '" : "", entry->section,
                          entry->section[0] != '\0' ? "'" : "", near ? "; did you mean '" : "; ",
                          near ? best : manual_page(), near ? "'?" : " lists the keys");
}

/* The probes of programs have the names that their scenario requires. An assertion is one, too. */
static bool require_probe(const struct apply *apply)
{
    if (programs_of(&apply->scenario->options)->use == USE_SKIMMED)
        return true; /* Reports list all names, and would list this one too. */
    const uint32_t probe = own_probe_add(entry_name(apply->entry));
    if (probe < OCTO_OWN_MARKS_MAX)
        return require_read(apply->entries, apply->entry,
                            OCTO_FAULT_COUNT + OCTO_MARK_COUNT + probe, apply->scenario);
    return entries_refuse(apply->entries, apply->entry->line,
                          "'require' may name %u probes and assertions, and no name is empty",
                          OCTO_OWN_MARKS_MAX);
}

static bool apply_setting(const struct apply *apply)
{
    const struct entry *entry = apply->entry;
    const bool faults = strcmp(entry->section, "faults") == 0;
    const bool require = strcmp(entry->section, "require") == 0;
    const bool oracles = strcmp(entry->section, "oracles") == 0;

    if (strcmp(entry->section, "slow-links") == 0 || strcmp(entry->section, "lossy-links") == 0)
        return key_set_link(apply, entry->section[0] == 'l');
    for (size_t i = 0; plain_keys[i].key != NULL; i++) {
        if (strcmp(plain_keys[i].section, entry->section) == 0 &&
            strcmp(plain_keys[i].key, entry->key) == 0)
            return plain_keys[i].set(apply);
    }
    for (uint32_t i = 0; i < OCTO_TUNE_COUNT; i++) {
        if (strcmp(tune_keys[i].section, entry->section) == 0 &&
            strcmp(tune_keys[i].key, entry->key) == 0)
            return key_set_tune(apply, (enum octo_tune)i, tune_keys[i].range);
    }
    for (uint32_t i = 0; i < OCTO_FAULT_COUNT && faults; i++) {
        if (strcmp(entry->key, octo_fault_text((enum octo_fault)i)) == 0)
            return key_set_fault(apply, (enum octo_fault)i);
    }
    struct programs_request *const request =
        request_of(programs_draft(&apply->scenario->options), entry->key, strlen(entry->key));
    if (faults && request != NULL)
        return request_read(apply, request);
    if (faults && strcmp(entry->key, PARTITIONS_KEY) == 0) /* See partitions_imply. */
        return true;
    for (uint32_t i = 1; i < OCTO_PROPERTY_COUNT && oracles; i++) {
        if (strcmp(entry->key, octo_property_text((enum octo_property)i)) == 0)
            return key_set_judged(apply, (enum octo_property)i);
    }
    for (uint32_t i = 0; strcmp(entry->section, "engine") == 0 && i < SETTING_COUNT; i++) {
        if (user_setting(i) != NULL && strcmp(entry->key, user_setting(i)) == 0)
            return key_set_engine(apply, i);
    }
    for (size_t i = 0; strcmp(entry->section, "programs") == 0 && programs_key(i) != NULL; i++) {
        if (strcmp(entry->key, programs_key(i)) == 0)
            return programs_read(apply, i);
    }
    for (uint32_t i = 0; require && require_name(i) != NULL; i++) {
        if (i == OCTO_FAULT_COUNT && apply->scenario->options.host == OCTO_SIM_HOST_PROGRAMS)
            return require_probe(apply);
        if (strcmp(entry->key, require_name(i)) == 0)
            return require_read(apply->entries, entry, i, apply->scenario);
    }
    return refuse_unknown(apply);
}

bool scenario_key_apply(const struct apply *apply)
{
    const struct entry *entry = apply->entry;

    if (strcmp(entry->section, "steps") == 0 || strcmp(entry->section, "roles") == 0 ||
        strcmp(entry->section, "actions") == 0) /* entries_apply reads these before or after */
        return true;
    if (strcmp(entry->section, "vary") == 0)
        return vary_read(apply);
    if (entry->is_item && strcmp(entry->section, "nodes") == 0)
        return key_add_nodes(apply);
    if (entry->is_item && strcmp(entry->section, "operations") == 0)
        return key_add_operations(apply);
    if (entry->is_item)
        return entries_refuse(apply->entries, entry->line,
                              "lists are not used here: '%s' needs lines of 'key: value'",
                              entry->section);

    for (size_t i = 0; scenario_sections[i] != NULL; i++) {
        if (entry->section[0] != '\0' || strcmp(entry->key, scenario_sections[i]) != 0)
            continue;
        if (!entry->is_section)
            return value_refuse(apply, "a section: lines of 'key: value', indented");
        return true;
    }
    if (!entry->is_section)
        return apply_setting(apply);
    if (strcmp(entry->key, "nodes") == 0 || strcmp(entry->key, "operations") == 0) {
        const struct entry *end = apply->entries->items + apply->entries->count;
        return (entry + 1 < end && entry[1].is_item) ||
               entries_refuse(apply->entries, entry->line,
                              "'%s' needs one value, or a list of some", entry->key);
    }
    for (size_t i = 0; plain_keys[i].key != NULL; i++) {
        if (plain_keys[i].section[0] == '\0' && strcmp(plain_keys[i].key, entry->key) == 0)
            return entries_refuse(apply->entries, entry->line,
                                  "'%s' needs one value, not a section or a list", entry->key);
    }
    return refuse_unknown(apply);
}
