/* Parses the values of a scenario's entries, and reports invalid ones. */
#include "sim/scenario/values.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

bool value_refuse(const struct apply *apply, const char *wants)
{
    return entries_refuse(apply->entries, apply->entry->line, "'%s' needs %s, not '%s'",
                          apply->entry->key, wants, apply->entry->value);
}

bool value_percent(const char *text, uint64_t *ppm)
{
    uint64_t whole = 0;
    uint64_t part = 0;
    const char *at = command_digits(text, &whole);

    if (at == NULL || whole > 1000000)
        return false;
    if (*at == '.') {
        const char *first = ++at;
        at = command_digits(first, &part);
        if (at == NULL || at - first > 4)
            return false;
        for (long places = at - first; places < 4; places++)
            part *= 10;
    }
    *ppm = whole * PPM_OF_A_PERCENT + part;
    return strcmp(at, "%") == 0;
}

static void number_text(enum value_unit unit, uint64_t value, char *out, size_t bytes)
{
    const unsigned long long whole = value / PPM_OF_A_PERCENT, rest = value % PPM_OF_A_PERCENT;

    if (unit == UNIT_PPM && rest != 0)
        (void)snprintf(out, bytes, "%llu.%04llu%%", whole, rest);
    else if (unit == UNIT_PPM)
        (void)snprintf(out, bytes, "%llu%%", whole);
    else
        command_measure_text((enum command_unit)unit, value, out, bytes);
}

const char *value_wants(struct value_range range, char wants[VALUE_WANTS_BYTES])
{
    char low[24];
    char high[24];

    number_text(range.unit, range.least, low, sizeof low);
    number_text(range.unit, range.most, high, sizeof high);
    (void)snprintf(wants, VALUE_WANTS_BYTES, "%s from %s to %s",
                   range.unit == UNIT_PPM ? "a percentage"
                                          : command_unit_text((enum command_unit)range.unit),
                   low, high);
    return wants;
}

bool value_number(const struct apply *apply, enum value_unit unit, uint64_t least, uint64_t most,
                  uint64_t *value)
{
    const char *text = apply->entry->value;
    const bool good = unit == UNIT_PPM ? value_percent(text, value)
                                       : command_measure(text, (enum command_unit)unit, value);
    char wants[VALUE_WANTS_BYTES];

    return (good && least <= *value && *value <= most) ||
           value_refuse(apply, value_wants((struct value_range){unit, least, most}, wants));
}

bool value_small_number(const struct apply *apply, enum value_unit unit, uint32_t least,
                        uint32_t most, uint32_t *value)
{
    uint64_t wide = 0;

    if (!value_number(apply, unit, least, most, &wide))
        return false;
    *value = (uint32_t)wide;
    return true;
}

bool value_switch(const struct apply *apply, bool *on)
{
    return command_switch(apply->entry->value, on) || value_refuse(apply, COMMAND_SWITCH_WORDS);
}

bool value_word(const struct apply *apply, const char *const *words, const char *wants,
                uint32_t *number)
{
    for (uint32_t i = 0; words[i] != NULL; i++) {
        if (strcasecmp(apply->entry->value, words[i]) == 0) {
            *number = i;
            return true;
        }
    }
    return value_refuse(apply, wants);
}

bool key_refuse(const struct apply *apply, const char *const *keys)
{
    const struct entry *const entry = apply->entry;
    const char *best = keys[0];
    char all[ENTRIES_ERROR_BYTES / 2] = "";

    for (const char *const *key = keys; *key != NULL; key++) {
        if (octo_scenario_distance(entry->key, *key) < octo_scenario_distance(entry->key, best))
            best = *key;
        const bool fits = strlen(all) + strlen(*key) + sizeof ", , ..." <= sizeof all;
        if (strchr(all, '.') == NULL)
            (void)snprintf(all + strlen(all), sizeof all - strlen(all), "%s%s",
                           key > keys ? ", " : "", fits ? *key : "...");
    }
    const bool near = octo_scenario_distance(entry->key, best) <= 1 + strlen(entry->key) / 3;
    return entries_refuse(apply->entries, entry->line, "unknown key '%s' in '%s'; %s%s%s",
                          entry->key, entry->group, near ? "did you mean '" : "the keys are ",
                          near ? best : all, near ? "'?" : "");
}
