/* This reads the names of computers, and the targets of faults that are lists of them. */
#include "sim/scenario/values.h"
#include "sim/plan/values.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

static bool clients_named(const struct octo_sim_options *options, const char *word,
                          uint64_t *clients)
{
    const uint64_t count = options->tuning.engine_values[PROGRAMS_CLIENTS];
    char name[PROGRAMS_NAME_BYTES];
    uint64_t found = 0;

    for (uint32_t i = 0; i < count && options_kind(options)->has_clients; i++) {
        (void)snprintf(name, sizeof name, "c%u", i + 1);
        if (strcasecmp(word, name) == 0 || strcasecmp(word, "clients") == 0)
            found |= 1ull << i;
    }
    *clients |= found;
    return found != 0;
}

bool computers_named(const struct octo_sim_options *options, const char *word,
                     struct programs_computers *computers)
{
    const struct programs *const programs = programs_of(options);
    char name[SERVICE_HOST_BYTES];
    octo_node_id numbered;
    const char *const rest = plan_node_parse(word, &numbered);
    /* Plans rely on nN being node N, whatever a service is called. */
    const bool is_number =
        rest != NULL && *rest == '\0' && numbered >= 1 && numbered <= options->node_count;
    const uint32_t stated = is_number ? 1u << numbered : programs_named(programs, word);
    uint32_t found = stated;

    for (octo_node_id id = 1; id <= options->node_count && stated == 0; id++) {
        if (strcasecmp(word, programs_host(programs, id, name)) == 0)
            found |= 1u << id;
    }
    computers->nodes |= found;
    return found != 0 || clients_named(options, word, &computers->clients);
}

bool computers_read(const struct apply *apply, bool clients, struct programs_computers *computers)
{
    const char *text = entry_text(apply->entry);
    char word[SERVICE_HOST_BYTES] = "";

    *computers = (struct programs_computers){.nodes = 0};
    for (size_t size = 0; value_part_next(&text, &size);) {
        (void)snprintf(word, sizeof word, "%.*s", (int)size, text);
        if (!computers_named(&apply->scenario->options, word, computers) ||
            (computers->clients != 0 && !clients))
            break;
    }
    return (*text == '\0' && word[0] != '\0') ||
           ENTRY_REFUSE(apply, "'%s' needs a list of %s, and '%s' is not in this scenario",
                        apply->entry->key, clients ? "roles, nodes or clients" : "roles or nodes",
                        word);
}

bool targets_read(struct apply apply)
{
    static const char *const keys[TARGET_FAMILIES + 1] = {
        "crash-target", "partition-target", "pause-target", "disk-target", "fault-target"};
    const struct octo_sim_tuning *const tuning = &apply.scenario->options.tuning;
    const enum octo_sim_target words[TARGET_FAMILIES + 1] = {[TARGET_CRASH] = tuning->crash_target,
                                                             [TARGET_PARTITION] =
                                                                 tuning->partition_target,
                                                             [TARGET_DISK] = tuning->disk_target};

    for (uint32_t i = TARGET_FAMILIES + 1; i-- > 0;) {
        struct programs_computers named;
        if (!apply_at(&apply, "schedule", keys[i]) || words[i] != OCTO_SIM_TARGET_DRAWN ||
            strcasecmp(apply.entry->value, "any") == 0)
            continue;
        if (apply.programs == NULL)
            return ENTRY_REFUSE(&apply, "'%s' needs 'host: programs'", keys[i]);
        if (!computers_read(&apply, i < TARGET_DISK, &named))
            return false;
        if ((named.nodes & programs_spared(&apply.scenario->options)) != 0)
            return ENTRY_REFUSE(
                &apply, "'%s' names a node that 'faults: off' or 'fault-target' spares", keys[i]);
        if (i == TARGET_FAMILIES)
            apply.programs->cluster.faulted = named.nodes;
        else
            apply.programs->cluster.targets[i] = named;
    }
    return true;
}
