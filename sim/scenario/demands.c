/* This reads the keys of the section `programs` that add faults, or demand more of the programs. */
#include "sim/scenario/apply.h"
#include "sim/scenario/programs.h"
#include "sim/scenario/values.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define LOAD_MOST 1000000u

static bool choice_read(const struct apply *apply, const char *no, const char *yes, bool *chosen)
{
    const char *const words[] = {no, yes, NULL};
    char wants[64];
    uint32_t number = 0;

    (void)snprintf(wants, sizeof wants, "%s or %s", no, yes);
    const bool known = value_word(apply, words, wants, &number);
    *chosen = number == 1;
    return known;
}

static bool client_recovery_read(const struct apply *apply, enum client_recovery *recovery)
{
    bool on = false;

    if (strcasecmp(apply->entry->value, "supervised") == 0)
        *recovery = CLIENTS_ARE_SUPERVISED;
    else if (command_switch(apply->entry->value, &on))
        *recovery = on ? CLIENTS_RECOVER : CLIENTS_ARE_REPLACED;
    else
        return value_refuse(apply, "on, off or supervised");
    return true;
}

static bool load_read(const struct apply *apply, octo_time_ns *gap_ns)
{
    const char *const text = apply->entry->value;
    const size_t digits = strspn(text, "0123456789");
    const uint64_t count = digits <= 7 ? strtoull(text, NULL, 10) : 0;
    const bool seconds = strcmp(text + digits, "/s") == 0;

    if (digits == 0 || count == 0 || count > LOAD_MOST ||
        (!seconds && strcmp(text + digits, "/m") != 0))
        return value_refuse(apply, "operations per second or minute, such as 5/s or 30/m");
    *gap_ns = (seconds ? 1 : 60) * OCTO_SECOND / count;
    return true;
}

static bool long_outage_read(const struct apply *apply, octo_time_ns *length_ns)
{
    bool on = true;

    *length_ns = 0;
    return (command_switch(apply->entry->value, &on) && !on) ||
           value_number(apply, UNIT_NS, 60 * OCTO_SECOND, 1800 * OCTO_SECOND, length_ns);
}

bool demand_key_read(const struct apply *apply, enum programs_text key)
{
    struct programs *const programs = programs_draft(&apply->scenario->options);

    switch ((int)key) {
    case PROGRAMS_POWER_LOSSES:
        return value_switch(apply, &programs->power_losses);
    case PROGRAMS_DISK_ERRORS:
        return value_switch(apply, &programs->disk_errors);
    case PROGRAMS_CHECK_ON_COPY:
        return value_switch(apply, &programs->checks_on_copy);
    case PROGRAMS_AFTER_ERROR:
        return choice_read(apply, "reopens", "continues", &programs->store_continues);
    case PROGRAMS_HANGS:
        return choice_read(apply, "warn", "fail", &programs->hangs_fail);
    case PROGRAMS_CLIENT_RECOVERY:
        return client_recovery_read(apply, &programs->client_recovery);
    case PROGRAMS_LOAD:
        return load_read(apply, &programs->load_gap_ns);
    case PROGRAMS_LONG_OUTAGE:
        return long_outage_read(apply, &programs->long_outage_ns);
    default:
        return true;
    }
}

bool demand_keys_fit(const struct entries *entries, const struct octo_scenario *scenario)
{
    const struct programs *const programs = programs_of(&scenario->options);
    const struct entry *const after_error = entry_find(entries, "programs", "after-error");
    const struct entry *const on_copy = entry_find(entries, "programs", "check-on-copy");
    bool fits = programs != NULL && programs_any(programs, PROGRAMS_CHECK_NODE);

    if (programs == NULL)
        return true;
    if (after_error != NULL && programs->workload != GENERATED_STORE)
        return entries_refuse(entries, after_error->line, "'after-error' needs 'workload: store'");
    for (uint32_t i = 0; i < programs->cluster.role_count; i++)
        fits &= !programs->cluster.roles[i].service.container;
    return fits || !programs->checks_on_copy ||
           entries_refuse(entries, on_copy->line,
                          "'check-on-copy' needs 'check-node', and nodes that are no containers");
}
