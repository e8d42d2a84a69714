/* Parses the values of a scenario's entries, and reports invalid ones. */
#include "sim/scenario/values.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#define PPM_OF_A_PERCENT 10000u

bool apply_at(struct apply *apply, const char *section, const char *key)
{
    return (apply->entry = entry_find(apply->entries, section, key)) != NULL;
}

bool value_refuse(const struct apply *apply, const char *wants)
{
    return ENTRY_REFUSE(apply, "'%s' needs %s, not '%s'", apply->entry->key, wants,
                        apply->entry->value);
}

/* Reads a percentage with at most four decimals, as parts per million. */
static bool value_percent(const char *text, uint64_t *ppm)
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

bool value_number(const struct apply *apply, struct value_range range, uint64_t *value)
{
    const char *text = apply->entry->value;
    const bool good = range.unit == UNIT_PPM
                          ? value_percent(text, value)
                          : command_measure(text, (enum command_unit)range.unit, value);
    char wants[VALUE_WANTS_BYTES];

    return (good && range.least <= *value && *value <= range.most) ||
           value_refuse(apply, value_wants(range, wants));
}

bool value_rate(const struct apply *apply, uint32_t most_ppm, uint8_t *kind, uint32_t *ppm)
{
    char wants[VALUE_WANTS_BYTES];
    uint64_t rate = 0;
    bool on = false;

    if (!command_switch(apply->entry->value, &on) &&
        (most_ppm == 0 || !value_percent(apply->entry->value, &rate) || rate > most_ppm)) {
        (void)snprintf(wants, sizeof wants,
                       COMMAND_SWITCH_WORDS ", or a percentage from 0%% to %u%%",
                       most_ppm / PPM_OF_A_PERCENT);
        return value_refuse(apply, most_ppm != 0 ? wants : COMMAND_SWITCH_WORDS);
    }
    *kind = on || rate > 0 ? OCTO_SIM_KIND_ON : OCTO_SIM_KIND_OFF;
    *ppm = (uint32_t)rate;
    return true;
}

bool value_switch(const struct apply *apply, bool *on)
{
    return command_switch(apply->entry->value, on) || value_refuse(apply, COMMAND_SWITCH_WORDS);
}

bool entry_is_blank(const struct entry *entry)
{
    return entry_text(entry)[strspn(entry_text(entry), " \t\n")] == '\0';
}

bool value_part_next(const char **text, size_t *size)
{
    *text += *size + strspn(*text + *size, ", \t\n");
    return (*size = strcspn(*text, ", \t\n")) > 0;
}

bool word_list_next(const char **words, char word[ENTRY_KEY_BYTES])
{
    size_t size = 0;

    if (value_part_next(words, &size) && strncmp(*words, "or ", 3) == 0)
        (void)value_part_next(words, &size);
    (void)snprintf(word, ENTRY_KEY_BYTES, "%.*s", (int)size, *words);
    *words += size;
    return size > 0;
}

bool word_list_find(const char *words, const char *wanted, uint64_t *index)
{
    char word[ENTRY_KEY_BYTES];

    for (*index = 0; word_list_next(&words, word); ++*index) {
        if (strcasecmp(word, wanted) == 0)
            return true;
    }
    return false;
}
