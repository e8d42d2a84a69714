/* Expands the table of keys, and reads an entry of a scenario as its row says. */
#include "sim/scenario/keys.h"

#include "sim/scenario/manual.h"

#include <assert.h>
#include <ctype.h>
#include <stdlib.h>
#include <string.h>

/* ---- The table ------------------------------------------------------------------------------- */

#define TARGETS "any, leader, follower, same or turn"

/* Types */
#define COMMAND            .type = KEY_COMMAND
#define ON_OFF             .type = KEY_SWITCH
#define COUNT(least, most) .type = KEY_NUMBER, .range = {UNIT_COUNT, (least), (most)}
#define TIME(least, most)  .type = KEY_NUMBER, .range = {UNIT_NS, (least), (most)}
#define PERCENT            .type = KEY_NUMBER, .range = {UNIT_PPM, 0, 1000000}, .form = "text"
#define WORDS(list)        .type = KEY_WORD, .words = (list)
#define SECTION            .type = KEY_SECTION
#define GROUPS(json_type)  .type = KEY_GROUPS, .form = (json_type), .kinds = NO_EXISTING

/* Where a value goes */
/* clang-format off */
#define MEMBER(owner, type, name) {owner, offsetof(struct type, name), sizeof ((struct type *)NULL)->name}
/* clang-format on */
#define SCENARIO(name)     .to = MEMBER(IN_SCENARIO, octo_scenario, name)
#define OPTION(name)       SCENARIO(options.name)
#define VALUE(name)        OPTION(tuning.engine_values[PROGRAMS_##name])
#define PROGRAMS(name)     .to = MEMBER(IN_PROGRAMS, programs, name)
#define ROLE(name)         .to = MEMBER(IN_GROUP, programs_role, name)
#define ROLE_TEXT(name)    .kept = MEMBER(IN_GROUP, programs_role, texts[PROGRAMS_##name])
#define SERVICE(name)      ROLE(service.name), .makes = MAKES_SERVICE
#define CONTAINER(name)    ROLE(service.name), .makes = MAKES_CONTAINER
#define OF_ACTION(name)    MEMBER(IN_GROUP, programs_action, name)
#define SERVICE_TIME(name) SERVICE(name), TIME(OCTO_MS, 3600 * OCTO_SECOND), .form = "text"
#define TARGET(name) \
    .list = LIST_JOINED, .read = target_key_read, OPTION(tuning.name), WORDS(TARGETS)

static_assert(OCTO_SIM_TARGET_TURN == 4 && OCTO_SIM_ROT_SNAPSHOT == 4 &&
                  OCTO_SIM_FAULTS_DISK == 3 && OCTO_SIM_HOST_PROGRAMS == 3,
              "the words of these keys are in the order of their enums");

#define ROW(place, key, line, ...) {.section = (place), .name = (key), .help = (line), __VA_ARGS__},
#define KEY                        ROW
#define SWITCH(member, ...)        ROW("programs", __VA_ARGS__, PROGRAMS(member))
#define TEXT(id, ...) \
    ROW("programs", __VA_ARGS__, .kept = MEMBER(IN_PROGRAMS, programs, texts[PROGRAMS_##id]))
#define TUNE(id, place, key, unit, least, most)                                        \
    ROW(place, key, NULL, .type = KEY_NUMBER, .range = {UNIT_##unit, (least), (most)}, \
        OPTION(tuning.values[OCTO_TUNE_##id]), .read = tune_key_read, .variant = OCTO_TUNE_##id)

/* The tuned values come last. Their table is in sim/sim.h, because linked code can set them. */
const struct key scenario_keys[] = {
#include "common/text/text.h"
#include "sim/scenario/keys.def"
    OCTO_TUNES(TUNE){.name = NULL},
};
#define KEY_COUNT (sizeof scenario_keys / sizeof scenario_keys[0] - 1)

const struct key *key_row_find(const char *section, const char *name)
{
    for (const struct key *key = scenario_keys; key->name != NULL; key++) {
        if (strcmp(key->name, name) == 0 && strcmp(key->section, section) == 0)
            return key->is_translated ? NULL : key;
    }
    return NULL;
}

const char *key_name_at(const char *section, const struct programs *programs, size_t number,
                        const struct key **key)
{
    const struct key *const owner = key_row_find("", section);

    for (*key = scenario_keys; (*key)->name != NULL; ++*key) {
        if (strcmp((*key)->section, section) == 0 && number-- == 0)
            return (*key)->name;
    }
    *key = NULL;
    return owner != NULL && owner->names != NULL ? owner->names(programs, number) : NULL;
}

const char *tune_key_name(enum octo_tune tune)
{
    return scenario_keys[KEY_COUNT - OCTO_TUNE_COUNT + tune].name;
}

/* ---- Values ---------------------------------------------------------------------------------- */

static void *member_of(const struct apply *apply, struct key_member member)
{
    void *const owners[] = {[IN_SCENARIO] = apply->scenario,
                            [IN_PROGRAMS] = apply->programs,
                            [IN_GROUP] = apply->group};

    return member.owner != IN_NOTHING ? (char *)owners[member.owner] + member.offset : NULL;
}

static void number_store(void *to, size_t size, uint64_t value)
{
    octo_assert(to != NULL);
    octo_assert(size == sizeof(uint64_t) || size == sizeof(uint32_t) || size == sizeof(uint8_t));
    if (size == sizeof(uint64_t))
        *(uint64_t *)to = value;
    else if (size == sizeof(uint32_t))
        *(uint32_t *)to = (uint32_t)value;
    else
        *(uint8_t *)to = (uint8_t)value;
}

/* `test-limit` and `time` have the same member. The first has the earlier row, so it wins. */
void keys_default(const struct apply *apply, const char *section)
{
    for (size_t i = KEY_COUNT; i-- > 0;) {
        const struct key *const key = &scenario_keys[i];
        if (key->usual != 0 && strcmp(key->section, section) == 0 &&
            (key->kinds != FITS(EXISTING) || key_may_fit(apply->entries, key)))
            number_store(member_of(apply, key->to), key->to.size, key->usual);
    }
}

bool key_value_parse(const struct apply *apply, uint64_t *value)
{
    const struct key *const key = apply->key;
    bool on = false;

    if (key->type == KEY_NUMBER)
        return value_number(apply, key->range, value);
    if (key->type == KEY_WORD)
        return word_list_find(key->words, apply->entry->value, value) ||
               value_refuse(apply, key->words);
    const bool valid = key->type != KEY_SWITCH || value_switch(apply, &on);
    *value = on;
    return valid;
}

bool key_value_read(const struct apply *apply)
{
    uint64_t value = 0;

    if (!key_value_parse(apply, &value))
        return false;
    if (apply->to != NULL)
        number_store(apply->to, apply->key->to.size, value);
    return true;
}

static bool text_keep(const struct apply *apply, char **kept)
{
    if (entry_is_blank(apply->entry))
        return value_refuse(apply, apply->key->type == KEY_COMMAND ? "a shell command" : "a text");
    free(*kept); /* That was the default. */
    if ((*kept = strdup(entry_text(apply->entry))) == NULL)
        return entries_refuse(apply->entries, 0, "no memory for a scenario");
    for (char *at = *kept; apply->key->type == KEY_WORD && *at != '\0'; at++)
        *at = (char)tolower((unsigned char)*at);
    return true;
}

bool key_row_apply(const struct apply *apply, const struct key *key)
{
    const struct entry *const entry = apply->entry;
    struct apply own = *apply;

    if (key == NULL)
        return key_refuse(apply);
    if (strcmp(key->section, "programs") == 0 && apply->programs == NULL)
        return ENTRY_REFUSE(apply, "the section 'programs' needs 'host: programs'");
    if (key->kinds != 0 && !key_may_fit(apply->entries, key))
        return ENTRY_REFUSE(apply, "'%s' needs the key 'test'", entry->key);
    own.key = key;
    own.to = member_of(apply, key->to);
    return (key->read != NULL ? key->read : key_value_read)(&own) &&
           (key->kept.owner == IN_NOTHING || text_keep(&own, member_of(apply, key->kept)));
}

/* ---- Entries --------------------------------------------------------------------------------- */

/* The message suggests a similar key. Otherwise, it lists the keys of a role or an action. */
bool key_refuse(const struct apply *apply)
{
    const struct entry *const entry = apply->entry;
    const char *const place = entry->group[0] != '\0' ? entry->group : entry->section;
    const char *best = NULL, *name;
    const struct key *key;
    size_t least = 2 + strlen(entry->key) / 3;
    char hint[ENTRIES_ERROR_BYTES], all[ENTRIES_ERROR_BYTES / 2] = "";

    for (size_t i = 0; (name = key_name_at(entry->section, apply->programs, i, &key)) != NULL;
         i++) {
        const uint32_t distance = octo_scenario_distance(entry->key, name);
        if (distance < least && (key == NULL || !key->is_translated)) {
            best = name;
            least = distance;
        }
        const bool fits = strlen(all) + strlen(name) + sizeof ", , ..." <= sizeof all;
        if (strchr(all, '.') == NULL)
            octo_append(all, sizeof all, "%s%s", i > 0 ? ", " : "", fits ? name : "...");
    }
    if (least == 0 && strcmp(entry->section, "faults") == 0)
        return ENTRY_REFUSE(apply, "the fault '%s' needs 'host: programs'", entry->key);
    if (best != NULL)
        (void)snprintf(hint, sizeof hint, "did you mean '%s'?", best);
    else if (place == entry->group)
        (void)snprintf(hint, sizeof hint, "the keys are %s", all);
    else
        (void)snprintf(hint, sizeof hint, "%.230s lists the keys",
                       manual_path("docs/scenarios.md"));
    return ENTRY_REFUSE(apply, "unknown key '%s'%s%s%s; %s", entry->key,
                        place[0] != '\0' ? " in '" : "", place, place[0] != '\0' ? "'" : "", hint);
}

/* This checks the entry with which a section or a list begins, or should begin. */
static bool opening_check(const struct apply *apply, const struct key *key)
{
    const struct entries *const entries = apply->entries;
    const struct entry *const entry = apply->entry;

    if (key->type >= KEY_SECTION)
        return entry->is_section ||
               value_refuse(apply, "a section: lines of 'key: value', indented");
    if (key->list != LIST_ENTRIES)
        return ENTRY_REFUSE(apply, "'%s' needs one value, not a section or a list", entry->key);
    return (entry + 1 < entries->items + entries->count && entry[1].is_item) ||
           ENTRY_REFUSE(apply, "'%s' needs one value, or a list of some", entry->key);
}

bool scenario_key_apply(const struct apply *apply)
{
    const struct entry *const entry = apply->entry;
    const struct key *const owner = key_row_find("", entry->section);
    const struct key *const key = key_row_find(entry->section, entry->key);

    if (owner != NULL && owner->type > KEY_SECTION)
        return true;
    if (entry->is_item && (owner == NULL || owner->list != LIST_ENTRIES))
        return ENTRY_REFUSE(apply, "lists are not used here: '%s' needs lines of 'key: value'",
                            entry->section);
    if (key != NULL && (key->type >= KEY_SECTION || entry->is_section))
        return opening_check(apply, key);
    return key_row_apply(apply, key == NULL && owner != NULL && owner->read != NULL ? owner : key);
}
