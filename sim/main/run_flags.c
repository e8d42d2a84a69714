#include "sim/main/run_flags.h"

#include "common/text/text.h"

#include <stdio.h>

static_assert(OCTO_SIM_NODES_MAX == 15, "the row of --nodes names the limit");

bool sim_host_take(void *host, const char *value)
{
    return octo_sim_host_parse(value, host);
}

bool sim_nodes_take(void *member, const char *value)
{
    struct octo_sim_options *options = member;
    uint64_t count;

    if (!command_number(value, 1, OCTO_SIM_NODES_MAX, &count))
        return false;
    options->node_count = (uint32_t)count;
    options->tuning.node_counts = 0; /* The seed no longer chooses from a scenario's list. */
    return true;
}

bool sim_ops_take(void *member, const char *value)
{
    struct octo_sim_options *options = member;
    uint64_t count;

    if (!command_number(value, 1, 100000, &count))
        return false;
    options->operations = (uint32_t)count;
    memset(options->tuning.operation_counts, 0, sizeof options->tuning.operation_counts);
    return true;
}

bool sim_duration_take(void *member, const char *word)
{
    uint64_t value;
    const char *rest = command_digits(word, &value);

    return rest != NULL && 0 < value && value <= 1000000 && strlen(rest) == 1 &&
           command_measure(word, COMMAND_TIME, member);
}

bool sim_faults_take(void *faults, const char *value)
{
    return octo_sim_faults_parse(value, faults);
}

bool sim_machine_memory_take(void *member, const char *value)
{
    struct octo_sim_tuning *tuning = member;
    uint64_t *const bytes = &tuning->values[OCTO_TUNE_MACHINE_MEMORY];

    tuning->set |= 1ull << OCTO_TUNE_MACHINE_MEMORY;
    return command_measure(value, COMMAND_BYTES, bytes) && *bytes >= 65536 && *bytes <= 268435456;
}

bool sim_file_system_take(void *profile, const char *value)
{
    return octo_fs_profile_parse(value, profile);
}

static void note_add(char note[SIM_FAULTS_NOTE_BYTES], uint32_t *count, const char *what)
{
    octo_append(note, SIM_FAULTS_NOTE_BYTES, "%s%s", (*count)++ > 0 ? ", " : "", what);
}

bool sim_faults_note(const struct octo_sim_options *options, uint32_t given,
                     char note[SIM_FAULTS_NOTE_BYTES])
{
    const struct octo_sim_tuning *const tuning = &options->tuning;
    bool lossy = false;
    uint32_t count = 0;

    (void)snprintf(note, SIM_FAULTS_NOTE_BYTES,
                   "note: --faults none replaces only the scenario's 'mix'; its file still has: ");
    for (enum octo_fault fault = 0; fault < OCTO_FAULT_COUNT; fault++) {
        if (tuning->kinds[fault] == OCTO_SIM_KIND_ON)
            note_add(note, &count, octo_fault_text(fault));
    }
    for (octo_node_id a = 0; a <= OCTO_SIM_NODES_MAX; a++) {
        for (octo_node_id b = a; b <= OCTO_SIM_NODES_MAX; b++)
            lossy |= tuning->links[a][b].loss_ppm > 0;
    }
    if (lossy)
        note_add(note, &count, "lossy-links");
    if (tuning->step_count > 0)
        note_add(note, &count, "steps");
    return (given & SIM_GIVEN_FAULTS) != 0 && options->faults == OCTO_SIM_FAULTS_NONE && count > 0;
}
