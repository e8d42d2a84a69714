/* Parses how often something must occur: `3`, `3..10` or `..10` in each run, or `5 in 20 seeds` in
 * total. */
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "sim/scenario/keys.h"
#include "sim/scenario/user_code.h"

#define COUNT_MAX 1000000u

/* Reads the range at the start of `text`. Returns the rest of the text, or NULL if there is no
 * range. */
static const char *range_read(const char *text, uint64_t *least, uint64_t *most)
{
    const char *at = command_digits(text, least);
    const bool has_least = at != NULL;
    const char *rest = has_least ? at : text;
    const bool range = strncmp(rest, "..", 2) == 0;
    uint64_t high = 0;

    if (!has_least)
        *least = 0;
    if (range)
        rest = command_digits(rest + 2, &high);
    if (rest == NULL || (!range && !has_least) || (has_least && *least == 0) ||
        *least > COUNT_MAX || high > COUNT_MAX || (range && *least > high))
        return NULL;
    *most = range ? high + 1 : 0;
    return rest;
}

/* " in 20 seeds" */
static bool seeds_read(const char *text, uint64_t *seeds)
{
    const char *rest = strncasecmp(text, " in ", 4) == 0 ? command_digits(text + 4, seeds) : NULL;

    return rest != NULL && strcasecmp(rest, " seeds") == 0 && *seeds > 0 && *seeds <= COUNT_MAX;
}

#define OWN_FIRST ((uint32_t)OCTO_FAULT_COUNT + OCTO_MARK_COUNT)

static const char *require_name(uint32_t what)
{
    if (what < OCTO_FAULT_COUNT)
        return octo_fault_text((enum octo_fault)what);
    return what < OWN_FIRST ? octo_mark_text((enum octo_mark)(what - OCTO_FAULT_COUNT))
                            : octo_own_mark_text(what - OWN_FIRST);
}

const char *required_key_name(const struct programs *programs, size_t number)
{
    (void)programs;
    return require_name((uint32_t)number);
}

/* These return where the minimum and the maximum count per run are stored. */
static uint32_t *least_of(struct octo_sim_tuning *tuning, uint32_t what)
{
    if (what < OCTO_FAULT_COUNT)
        return &tuning->required_faults[what];
    return what < OWN_FIRST ? &tuning->required_marks[what - OCTO_FAULT_COUNT]
                            : &tuning->required_own[what - OWN_FIRST];
}

static uint32_t *most_of(struct octo_sim_tuning *tuning, uint32_t what)
{
    if (what < OCTO_FAULT_COUNT)
        return &tuning->most_faults[what];
    return what < OWN_FIRST ? &tuning->most_marks[what - OCTO_FAULT_COUNT]
                            : &tuning->most_own[what - OWN_FIRST];
}

/* `what` is numbered as in struct octo_scenario_sum. */
static bool count_read(const struct entries *entries, const struct entry *entry, uint32_t what,
                       struct octo_scenario *scenario)
{
    struct octo_sim_tuning *tuning = &scenario->options.tuning;
    uint64_t least = 0;
    uint64_t most = 0;
    uint64_t seeds = 0;
    const char *rest = range_read(entry->value, &least, &most);

    if (rest == NULL || (*rest != '\0' && !seeds_read(rest, &seeds)))
        return entries_refuse(entries, entry->line,
                              "'%s' needs a whole number from 1 to 1000000, or a range such as "
                              "3..10 or ..10, and for many runs together '5 in 20 seeds', not '%s'",
                              entry->key, entry->value);
    if (seeds == 0) {
        *least_of(tuning, what) = (uint32_t)least;
        *most_of(tuning, what) = (uint32_t)most;
        return true;
    }
    if (scenario->sum_count == OCTO_SCENARIO_SUMS_MAX)
        return entries_refuse(entries, entry->line, "a scenario has at most %u sums over seeds",
                              OCTO_SCENARIO_SUMS_MAX);
    scenario->sums[scenario->sum_count++] = (struct octo_scenario_sum){
        .what = what, .seeds = (uint32_t)seeds, .least = least, .most = most};
    return true;
}

/* The probes of programs have the names that their scenario requires. An assertion is one, too. */
static bool require_probe(const struct apply *apply)
{
    if (apply->programs->use == USE_SKIMMED)
        return true; /* Reports list all names, and would list this one too. */
    const uint32_t probe = own_probe_add(entry_name(apply->entry));
    if (probe < OCTO_OWN_MARKS_MAX)
        return count_read(apply->entries, apply->entry, OWN_FIRST + probe, apply->scenario);
    return ENTRY_REFUSE(apply, "'require' may name %u probes and assertions, and no name is empty",
                        OCTO_OWN_MARKS_MAX);
}

bool require_key_read(const struct apply *apply)
{
    for (uint32_t i = 0; require_name(i) != NULL; i++) {
        if (i == OCTO_FAULT_COUNT && apply->scenario->options.host == OCTO_SIM_HOST_PROGRAMS)
            return require_probe(apply);
        if (strcmp(apply->entry->key, require_name(i)) == 0)
            return count_read(apply->entries, apply->entry, i, apply->scenario);
    }
    return key_refuse(apply);
}

/* ---- Sums --------------------------------------------------------------------------------------
 */

const char *octo_scenario_sum_text(const struct octo_scenario_sum *sum)
{
    return require_name(sum->what);
}

bool octo_scenario_sum_holds(const struct octo_scenario_sum *sum, const char *name, uint64_t count,
                             uint64_t runs, char why[OCTO_SCENARIO_ERROR_BYTES])
{
    const bool less = count < sum->least;
    const bool more = sum->most != 0 && count * sum->seeds > (sum->most - 1) * runs;

    if (runs < sum->seeds || (!less && !more))
        return true;
    (void)snprintf(why, OCTO_SCENARIO_ERROR_BYTES,
                   "the scenario %s %s %llu times in %u seeds; there were %llu in %llu",
                   less ? "requires" : "allows", name,
                   (unsigned long long)(less ? sum->least : sum->most - 1), sum->seeds,
                   (unsigned long long)count, (unsigned long long)runs);
    return false;
}
