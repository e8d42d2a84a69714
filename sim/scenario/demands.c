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

static bool long_outage_read(const struct apply *apply, struct programs *programs)
{
    programs->has_long_outages = true;
    programs->long_outage_ns = 0;
    return command_switch(apply->entry->value, &programs->has_long_outages) ||
           value_number(apply, UNIT_NS, 60 * OCTO_SECOND, 1800 * OCTO_SECOND,
                        &programs->long_outage_ns);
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
        return long_outage_read(apply, programs);
    case PROGRAMS_CONDITIONS:
        return choice_read(apply, "fixed", "varied", &programs->conditions_vary);
    case PROGRAMS_CHECK_EPISODES:
        return value_switch(apply, &programs->checks_episodes);
    default:
        return true;
    }
}

/* As an action, the check has a computer of its own and a line in plans. */
static bool check_action_add(const struct entries *entries, const struct octo_sim_options *options)
{
    static const char name[] = "check";
    struct programs *const programs = programs_draft(options);
    struct programs_cluster *const cluster = &programs->cluster;
    const uint32_t line = entry_find(entries, "programs", "check-episodes")->line;

    if (programs->texts[PROGRAMS_CHECK] == NULL || !programs_have_episodes(options) ||
        options->tuning.engine_values[PROGRAMS_CLIENTS] == 1)
        return entries_refuse(entries, line,
                              "'check-episodes' needs 'check', and a 'workload' with several "
                              "clients and serving nodes, without 'availability', "
                              "'client-recovery' or 'aim: off'");
    if (cluster->action_count == PROGRAMS_ACTIONS_MAX ||
        request_of(programs, name, strlen(name)) != NULL)
        return entries_refuse(entries, line,
                              "'check-episodes' needs fewer than %u actions, and none named '%s'",
                              PROGRAMS_ACTIONS_MAX, name);
    struct programs_action *const action = &cluster->actions[cluster->action_count++];
    *action =
        (struct programs_action){.command = strdup(programs->texts[PROGRAMS_CHECK]),
                                 .targets = programs_serving(options),
                                 .effect = ACTION_CHECKS,
                                 .timeout_ns = options->tuning.engine_values[PROGRAMS_RECOVERY],
                                 .request.kind = OCTO_SIM_KIND_OFF};
    memcpy(action->name, name, sizeof name);
    return action->command != NULL || entries_refuse(entries, 0, "no memory for a scenario");
}

bool demand_keys_fit(const struct entries *entries, const struct octo_scenario *scenario)
{
    const struct programs *const programs = programs_of(&scenario->options);
    const struct entry *const after_error = entry_find(entries, "programs", "after-error");
    const struct entry *const on_copy = entry_find(entries, "programs", "check-on-copy");
    bool fits = programs != NULL && programs_any(programs, PROGRAMS_CHECK_NODE);

    if (programs == NULL)
        return true;
    if (programs->checks_episodes && !check_action_add(entries, &scenario->options))
        return false;
    if (after_error != NULL && programs->workload != GENERATED_STORE)
        return entries_refuse(entries, after_error->line, "'after-error' needs 'workload: store'");
    for (uint32_t i = 0; i < programs->cluster.role_count; i++)
        fits &= !programs->cluster.roles[i].service.container;
    return fits || !programs->checks_on_copy ||
           entries_refuse(entries, on_copy->line,
                          "'check-on-copy' needs 'check-node', and nodes that are no containers");
}
