/* This reads the section `vary`, and chooses the values of each start group. */
#include "sim/scenario/vary.h"

#include "sim/scenario/keys.h"

#define SHELL_PLAIN "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz_0123456789./+-@%:"

static_assert(ENTRY_KEY_BYTES + ENTRY_VALUE_BYTES <= VARY_SETTING_BYTES, "every setting fits");
static_assert(VARY_VARIABLES_MAX <= 8 * (PROGRAMS_VARY_LAST + 1 - PROGRAMS_VARY),
              "each variable has a byte of engine_values");

/* ---- Reading --------------------------------------------------------------------------------- */

static bool variable_add(const struct apply *apply, struct vary *vary)
{
    const struct entry *const entry = apply->entry;
    const char *const name = entry->key;

    if (*name == '\0' || name[environment_name_size(name)] != '\0')
        return ENTRY_REFUSE(apply,
                            "'%s' is not a valid name for an environment variable: use letters, "
                            "digits and '_', and begin with a letter",
                            name);
    if (environment_is_reserved(name))
        return ENTRY_REFUSE(apply, "'%s' cannot vary, because %s", name,
                            *name == 'O' ? "the names that begin with OCTO_ are reserved"
                                         : "Octo sets it");
    if (entry->is_section &&
        (entry + 1 == apply->entries->items + apply->entries->count || !entry[1].is_item))
        return ENTRY_REFUSE(apply, "'%s' needs at least one value", name);
    if (!entry->is_section)
        return ENTRY_REFUSE(apply, "'%s' needs a list of values, such as [8, 30]", name);
    if (vary->count == VARY_VARIABLES_MAX)
        return ENTRY_REFUSE(apply, "'vary' has at most %u variables", VARY_VARIABLES_MAX);
    vary->variables[vary->count++].name_size = (uint32_t)strlen(name);
    return true;
}

static bool value_add(const struct apply *apply, struct vary_variable *variable)
{
    const struct entry *const entry = apply->entry;
    char setting[VARY_SETTING_BYTES];

    (void)snprintf(setting, sizeof setting, "%s=%s", entry->key, entry->value);
    for (uint32_t i = 0; i < variable->count; i++) {
        if (strcmp(variable->settings[i], setting) == 0)
            return ENTRY_REFUSE(apply, "'%s' has the value '%s' twice", entry->key, entry->value);
    }
    if (variable->count == VARY_VALUES_MAX)
        return ENTRY_REFUSE(apply, "'%s' has more than %u values", entry->key, VARY_VALUES_MAX);
    return (variable->settings[variable->count++] = strdup(setting)) != NULL ||
           entries_refuse(apply->entries, 0, "no memory for a scenario");
}

bool vary_key_read(const struct apply *apply)
{
    const struct entry *const entry = apply->entry;

    if (apply->programs == NULL)
        return ENTRY_REFUSE(apply, "the section 'vary' needs 'host: programs'");
    if (!entry->is_item)
        return variable_add(apply, &apply->programs->vary);
    if (entry->key[0] == '\0')
        return ENTRY_REFUSE(apply, "'vary' needs lines such as 'TTL: [8, 30]', not a list");
    octo_assert(apply->programs->vary.count > 0);
    return value_add(apply, &apply->programs->vary.variables[apply->programs->vary.count - 1]);
}

/* ---- Choosing -------------------------------------------------------------------------------- */

const struct vary *vary_of(const struct octo_sim_options *options)
{
    static const struct vary none;
    const struct programs *const programs = programs_of(options);

    return programs != NULL ? &programs->vary : &none;
}

static uint64_t common_divisor(uint64_t a, uint64_t b)
{
    while (b != 0) {
        const uint64_t rest = a % b;
        a = b;
        b = rest;
    }
    return a;
}

/* A variable with N values has them in turn, so the first N groups have them all. The variables
 * before it repeat their combinations after `period` groups, and `shift` makes each of those meet
 * every value within period * N groups. Any function of their combination may be added without
 * harm to that. `scatter` is one, which keeps two late variables from moving in step for long. */
static uint32_t choice_of_group(const struct vary *vary, uint32_t variable, uint64_t values,
                                uint64_t group)
{
    uint64_t period = 1;

    for (uint32_t i = 0; i < variable && period <= UINT64_MAX >> 16; i++)
        period *= vary->variables[i].count;
    const uint64_t divisor = common_divisor(period, values);
    const uint64_t shift = group / (period / divisor * values) % divisor;
    const uint64_t round = group % period / values;
    const uint64_t scatter = round > 0 ? octo_mix(round << 8 | variable) % values : 0;
    return (uint32_t)((group + shift + scatter) % values);
}

uint32_t vary_choice(const struct octo_sim_options *options, uint32_t variable)
{
    const struct vary *const vary = vary_of(options);

    octo_assert(variable < vary->count);
    const uint8_t pinned =
        (uint8_t)(options->tuning.engine_values[PROGRAMS_VARY + variable / 8] >> variable % 8 * 8);
    return pinned != 0 ? pinned - 1u
                       : choice_of_group(vary, variable, vary->variables[variable].count,
                                         programs_start_group(options->seed));
}

uint32_t vary_turn(const struct octo_sim_options *options, uint32_t values)
{
    const struct vary *const vary = vary_of(options);

    return choice_of_group(vary, vary->count, values, programs_start_group(options->seed));
}

void vary_pin(struct octo_sim_options *options, uint32_t variable, uint32_t choice)
{
    uint64_t *const word = &options->tuning.engine_values[PROGRAMS_VARY + variable / 8];
    const uint32_t at = variable % 8 * 8;

    octo_assert(choice < vary_of(options)->variables[variable].count);
    *word = (*word & ~(0xffull << at)) | (uint64_t)(choice + 1) << at;
}

void sim_vary_count(struct sim_vary_tally *tally, const struct octo_sim_options *options)
{
    for (uint32_t i = 0; i < vary_of(options)->count; i++)
        tally->runs[i][vary_choice(options, i)]++;
}

const char *vary_setting(const struct octo_sim_options *options, uint32_t variable)
{
    return vary_of(options)->variables[variable].settings[vary_choice(options, variable)];
}

const char *vary_value(const char *setting)
{
    const char *const sign = strchr(setting, '=');

    return sign != NULL ? sign + 1 : "";
}

void vary_quote(const char *setting, FILE *out)
{
    const char *const value = vary_value(setting);

    if (*value != '\0' && value[strspn(value, SHELL_PLAIN)] == '\0') {
        fputs(setting, out);
        return;
    }
    fprintf(out, "%.*s'", (int)(value - setting), setting);
    for (const char *at = value; *at != '\0'; at++) {
        if (*at == '\'')
            fputs("'\\'", out);
        fputc(*at, out);
    }
    fputc('\'', out);
}

/* This is Fisher's exact test, in fixed point and rounded up. */
bool vary_is_evident(uint64_t failed, uint64_t with, uint64_t without, uint64_t choices)
{
    const uint64_t one = 1u << 20;
    uint64_t chance = choices * one;

    for (uint64_t i = 0; i < failed && i < with && 100 * chance >= one; i++) {
        const uint64_t runs = with + without - i;
        chance = chance / runs * (with - i) + (chance % runs * (with - i) + runs - 1) / runs;
    }
    return 100 * chance < one;
}
