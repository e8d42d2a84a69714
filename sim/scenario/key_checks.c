/* Refuses a key that does not fit the kind of test, the model, or what else its row needs. */
#include "sim/scenario/keys.h"

#include <string.h>

static uint32_t kinds_of(const struct key *key)
{
    return key->kinds != 0                         ? key->kinds
           : strcmp(key->section, "programs") == 0 ? NO_EXISTING
                                                   : ANY_KIND;
}

static uint32_t kinds_possible(const struct entries *entries)
{
    return entry_find(entries, "programs", "test") != NULL ? FITS(EXISTING) : NO_EXISTING;
}

bool key_may_fit(const struct entries *entries, const struct key *key)
{
    return (kinds_of(key) & kinds_possible(entries)) != 0;
}

/* The reader suggests a name for an unknown key that looks like one of a test. */
bool keys_fit_early(const struct entries *entries)
{
    if (kinds_possible(entries) == NO_EXISTING)
        return true;
    for (const struct entry *entry = entries->items; entry < entries->items + entries->count;
         entry++) {
        const struct key *const key = key_row_find(entry->section, entry->key);
        if (key != NULL
                ? !key_may_fit(entries, key)
                : strcmp(entry->section, "programs") == 0 && strncmp(entry->key, "test", 4) != 0)
            return entries_refuse(entries, entry->line,
                                  "'test' runs one command without faults, so it cannot be "
                                  "combined with '%s'",
                                  entry->key);
    }
    return entry_find(entries, "programs", "test-folder") != NULL ||
           entries_refuse(entries, entry_line(entries, "test"), "'test' needs a 'test-folder'");
}

/* Returns the key of the lowest rank that the section `programs` states wrongly, or NULL. */
static const struct key *wrong_find(const struct entries *entries, const struct programs *programs,
                                    bool (*is_wrong)(const struct key *, const struct programs *))
{
    const struct key *wrong = NULL;

    for (const struct key *key = scenario_keys; key->name != NULL; key++) {
        if (strcmp(key->section, "programs") == 0 && entry_line(entries, key->name) != 0 &&
            is_wrong(key, programs) && (wrong == NULL || key->rank < wrong->rank))
            wrong = key;
    }
    return wrong;
}

static bool fits_kind(const struct key *key, const struct programs *programs)
{
    return (kinds_of(key) >> test_kind_of(programs)->id & 1) != 0;
}

/* A key with `needs` has a message of its own. */
static bool lacks_kind(const struct key *key, const struct programs *programs)
{
    return !fits_kind(key, programs) && key->needs.text == NULL;
}

bool keys_fit_kind(const struct entries *entries, const struct programs *programs)
{
    const struct test_kind *const kind = test_kind_of(programs);
    const struct key *const key = wrong_find(entries, programs, lacks_kind);

    if (key == NULL)
        return true;
    const uint32_t line = entry_line(entries, key->name);
    if (kind->drives_node)
        return entries_refuse(
            entries, line,
            "the workload 'store' takes no '%s': its adapter is the command "
            "'node'%s",
            key->name,
            strcmp(key->name, "clients") == 0 ? "; 'concurrency' gives that several callers" : "");
    if (kind->generates_operations)
        return entries_refuse(entries, line,
                              "'%s' is for clients that print their own operations; a "
                              "'workload' has the command 'invoke' instead",
                              key->name);
    return entries_refuse(entries, line, "'%s' needs a 'workload': " KEY_WORKLOADS, key->name);
}

static const char *model_of(const struct programs *programs)
{
    return programs
        ->texts[programs->workload != GENERATED_NONE ? PROGRAMS_WORKLOAD : PROGRAMS_MODEL];
}

/* A key that means nothing for the model must not look like a check. A model that is detected may
 * be any. */
static bool lacks_model(const struct key *key, const struct programs *programs)
{
    uint64_t index;

    return key->models.words != NULL && model_of(programs) != NULL &&
           !word_list_find(key->models.words, model_of(programs), &index);
}

bool keys_fit_model(const struct entries *entries, const struct programs *programs)
{
    const struct key *const key = wrong_find(entries, programs, lacks_model);

    return key == NULL || entries_refuse(entries, entry_line(entries, key->name),
                                         "'%s' applies to %s, not to '%s'", key->name,
                                         key->models.text, model_of(programs));
}

static bool lacks_needs(const struct key *key, const struct programs *programs)
{
    const bool is_off = key->type == KEY_SWITCH && key->to.owner == IN_PROGRAMS &&
                        !((const bool *)programs)[key->to.offset];

    return !fits_kind(key, programs) ||
           (key->needs.holds != NULL && !is_off && !key->needs.holds(programs));
}

bool keys_fit_needs(const struct entries *entries, const struct programs *programs)
{
    const struct key *const key = wrong_find(entries, programs, lacks_needs);

    return key == NULL || entries_refuse(entries, entry_line(entries, key->name), "'%s' needs %s",
                                         key->name, key->needs.text);
}

bool checks_plain_nodes(const struct programs *programs)
{
    bool checks = programs_any(programs, PROGRAMS_CHECK_NODE);

    for (uint32_t i = 0; i < programs->cluster.role_count; i++)
        checks &= !programs->cluster.roles[i].service.container ||
                  (programs->cluster.roles[i].texts[PROGRAMS_CHECK_NODE] == NULL &&
                   programs->texts[PROGRAMS_CHECK_NODE] == NULL);
    return checks;
}

bool has_ready_command(const struct programs *programs)
{
    const char *const ready = programs->texts[PROGRAMS_READY];

    return ready != NULL && strcmp(ready, PROGRAMS_SDK_SETUP) != 0;
}
