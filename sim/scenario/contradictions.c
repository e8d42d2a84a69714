/* This finds the keys of a scenario of programs that contradict each other. Released scenarios may
 * have them, so they get a warning, which says which key wins. */
#include "common/text/text.h"
#include "sim/scenario/keys.h"

#include <stdarg.h>
#include <stdio.h>

__attribute__((format(printf, 2, 3))) static void contradiction_add(struct programs *programs,
                                                                    const char *format, ...)
{
    char line[OCTO_SCENARIO_ERROR_BYTES];
    va_list list;

    va_start(list, format);
    (void)vsnprintf(line, sizeof line, format, list);
    va_end(list);
    programs_add_line(&programs->contradictions, line);
}

/* The defaults of these keys contradict nothing. */
static void kind_check(const struct entries *entries, const struct octo_sim_options *options,
                       enum octo_fault kind)
{
    struct programs *const programs = programs_draft(options);
    const bool is_of_power = kind == OCTO_FAULT_POWER_LOSS || kind == OCTO_FAULT_CRASH_AT_IO;
    const char *const key = is_of_power ? "power-losses" : "disk-errors";

    if ((is_of_power || programs_kind_is_error(kind)) && entry_line(entries, key) != 0 &&
        !(is_of_power ? programs->power_losses : programs->disk_errors) &&
        programs_enable(options, kind))
        contradiction_add(programs, "'%s' occurs in spite of '%s: off', because '%s' asks for it",
                          octo_fault_text(kind), key,
                          options->tuning.kinds[kind] == OCTO_SIM_KIND_ON ? "faults"
                          : programs->survives[kind]                      ? "survives"
                                                                          : "require");
}

static void survives_check(const struct entries *entries, const struct octo_sim_options *options)
{
    struct programs *const programs = programs_draft(options);
    const struct entry *const entry = entry_find(entries, "programs", "survives");
    const char *text = entry != NULL ? entry_text(entry) : "";
    char name[ENTRY_KEY_BYTES];

    while (word_list_next(&text, name)) {
        const struct entry *const fault = entry_find(entries, "faults", name);
        bool is_on = true;
        if (fault != NULL && command_switch(fault->value, &is_on) && !is_on)
            contradiction_add(programs,
                              "'survives: %s' has no effect, because 'faults' turns it off", name);
    }
}

void contradictions_find(const struct entries *entries, const struct octo_sim_options *options)
{
    struct programs *const programs = programs_draft(options);
    const uint8_t *const kinds = options->tuning.kinds;

    for (enum octo_fault kind = 0; kind < OCTO_FAULT_COUNT; kind++)
        kind_check(entries, options, kind);
    survives_check(entries, options);
    if (entry_line(entries, "power-losses") != 0 && programs->power_losses &&
        !programs_enable(options, OCTO_FAULT_POWER_LOSS) &&
        !programs_enable(options, OCTO_FAULT_CRASH_AT_IO))
        contradiction_add(programs,
                          "'power-losses: on' brings none, because 'faults' has 'power-loss: off'");
    if (programs->last_restart_is_stated && programs->restarts_last &&
        kinds[OCTO_FAULT_TERMINATE] == OCTO_SIM_KIND_OFF &&
        kinds[OCTO_FAULT_KILL] == OCTO_SIM_KIND_OFF &&
        !programs_enable(options, OCTO_FAULT_POWER_LOSS))
        contradiction_add(programs, "'last-restart: on' has no effect, because 'faults' turns off "
                                    "'terminate' and 'kill'");
    if (programs->may_lose_ns >= options->tuning.engine_values[PROGRAMS_TIME])
        contradiction_add(programs,
                          "'may-lose' is not below 'time', so a crash may take all writes");
}

void contradictions_warn(const struct octo_sim_options *options, const char *command)
{
    const struct programs *const programs = programs_of(options);

    if (tuning_has(&options->tuning, OCTO_TUNE_RELEASE))
        octo_complain_as(command, "note: 'release: 1' has no effect any more: all nodes run "
                                  "today's kernel, and a step 'upgrade' only restarts one");
    for (const char *line = programs != NULL ? programs->contradictions : NULL;
         line != NULL && *line != '\0'; line = strchr(line, '\n') + 1)
        octo_complain_as(command, "warning: %.*s", (int)strcspn(line, "\n"), line);
}
