#include "sim/programs/state.h"

#include <stdarg.h>

uint8_t network_actor(uint32_t computer)
{
    return (uint8_t)(computer <= LINUX_CLIENT ? computer
                                              : OCTO_ACTOR_CLIENT + computer - FIRST_CLIENT);
}

uint32_t network_computer(uint8_t actor)
{
    return actor < OCTO_ACTOR_CLIENT ? actor : FIRST_CLIENT + actor - OCTO_ACTOR_CLIENT;
}

bool has_had_faults(const struct octo_world *world)
{
    bool had = false;

    for (enum octo_fault fault = 0; fault < OCTO_FAULT_COUNT; fault++)
        had |= world->faults[fault] > 0 && fault != OCTO_FAULT_CLOCK_OFFSET &&
               fault != OCTO_FAULT_CLOCK_DRIFT;
    return had;
}

const char *computer_name(const struct programs_run *run, uint32_t computer,
                          char name[SERVICE_HOST_BYTES])
{
    if (computer <= LINUX_CLIENT)
        return programs_host(run->programs, computer, name);
    (void)snprintf(name, SERVICE_HOST_BYTES, "c%u", computer - LINUX_CLIENT);
    return name;
}

void probe_count(struct programs_run *run, const char *name)
{
    const size_t size = strcspn(name, " ");
    char word[OBSERVATION_NAME_BYTES];

    (void)snprintf(word, sizeof word, "%.*s", (int)size, name);
    observations_add(&run->reached, OBSERVED_PROBE, word, 1);
    for (uint32_t i = 0; octo_own_mark_text(i) != NULL; i++)
        run->probes[i] +=
            strncmp(octo_own_mark_text(i), name, size) == 0 && octo_own_mark_text(i)[size] == '\0';
}

void output_trace(const struct octo_world *world, uint32_t computer, const char *what,
                  const char *format, ...)
{
    const bool node = computer <= LINUX_CLIENT;
    char text[TEXT_LINE_BYTES];
    va_list list;

    if (!text_watched(world))
        return;
    va_start(list, format);
    (void)vsnprintf(text, sizeof text, format, list);
    va_end(list);
    text_request(world, node ? computer : 0, what, "%s%s%s",
                 node ? "" : linux_name(run_of(world)->model, computer), node ? "" : " ", text);
}

void inspection_fail(const struct octo_world *world, const char *path, int error)
{
    char *const text = world->hooks.diagnostics.error;

    if (error != 0 && text != NULL && text[0] == '\0')
        (void)snprintf(text, OCTO_SCENARIO_ERROR_BYTES, "cannot write '%.160s': %s", path,
                       strerror(error));
}
