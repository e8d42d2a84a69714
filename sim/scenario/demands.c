/* This reads the keys of the section `programs` that add faults, or demand more of the programs. */
#include "sim/scenario/keys.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define LOAD_MOST 1000000u

bool client_recovery_key_read(const struct apply *apply)
{
    enum client_recovery *const recovery = apply->to;
    bool on = false;

    if (strcasecmp(apply->entry->value, "supervised") == 0)
        *recovery = CLIENTS_ARE_SUPERVISED;
    else if (command_switch(apply->entry->value, &on))
        *recovery = on ? CLIENTS_RECOVER : CLIENTS_ARE_REPLACED;
    else
        return value_refuse(apply, apply->key->words);
    return true;
}

bool load_key_read(const struct apply *apply)
{
    const char *const text = apply->entry->value;
    const size_t digits = strspn(text, "0123456789");
    const uint64_t count = digits <= 7 ? strtoull(text, NULL, 10) : 0;
    const bool seconds = strcmp(text + digits, "/s") == 0;

    if (digits == 0 || count == 0 || count > LOAD_MOST ||
        (!seconds && strcmp(text + digits, "/m") != 0))
        return value_refuse(apply, "operations per second or minute, such as 5/s or 30/m");
    *(octo_time_ns *)apply->to = (seconds ? 1 : 60) * OCTO_SECOND / count;
    return true;
}

bool long_outage_key_read(const struct apply *apply)
{
    apply->programs->has_long_outages = true;
    apply->programs->long_outage_ns = 0;
    return command_switch(apply->entry->value, &apply->programs->has_long_outages) ||
           key_value_read(apply);
}

/* As an action, the check has a computer of its own and a line in plans. */
bool check_action_add(const struct entries *entries, const struct octo_sim_options *options)
{
    static const char name[] = "check";
    struct programs *const programs = programs_draft(options);
    struct programs_cluster *const cluster = &programs->cluster;
    const uint32_t line = entry_line(entries, "check-episodes");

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
