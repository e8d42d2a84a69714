/* This reads a scenario twice, and frees what a real process keeps of it. */
#include "fuzz/scenarios.h"
#include "sim/scenario/programs.h"

#include <stdlib.h>

static const char *unsupported(void)
{
    return NULL;
}

static void texts_free(char **texts, size_t count)
{
    for (size_t i = 0; i < count; i++)
        free(texts[i]);
}

static void role_free(struct programs_role *role)
{
    const struct service *const service = &role->service;
    void *const blocks[] = {service->image,         service->upgrade_image, service->user,
                            service->groups,        service->folder,        service->entrypoint,
                            service->command,       service->environment,   service->hostname,
                            service->aliases,       service->extra_hosts,   service->fault_group,
                            service->health.command};

    texts_free(role->texts, PROGRAMS_TEXT_COUNT);
    for (size_t i = 0; i < sizeof blocks / sizeof blocks[0]; i++)
        free(blocks[i]);
    for (uint32_t i = 0; i < service->volume_count; i++) {
        free(service->volumes[i].source);
        free(service->volumes[i].target);
    }
}

void section_free(struct programs *programs)
{
    if (programs == NULL)
        return;
    texts_free(programs->texts, PROGRAMS_TEXT_COUNT);
    for (uint32_t i = 0; i < programs->cluster.role_count; i++)
        role_free(&programs->cluster.roles[i]);
    for (uint32_t i = 0; i < programs->cluster.action_count; i++)
        free(programs->cluster.actions[i].command);
    for (uint32_t i = 0; i < VARY_VARIABLES_MAX; i++)
        texts_free(programs->vary.variables[i].settings, VARY_VALUES_MAX);
    free(programs->images_paths);
    free(programs->ignored);
    free(programs->file);
    free(programs->folder);
    free(programs->changes);
    free(programs->place.plan);
    free(programs->place.recorded);
    free(programs->place.note);
    free(programs->rate);
    free(programs);
}

static bool scenario_read(const char *text, size_t size, uint64_t *digest)
{
    static struct octo_scenario scenario;
    char error[OCTO_SCENARIO_ERROR_BYTES];

    memset(&scenario, 0, sizeof scenario);
    const bool good = octo_scenario_read("no/file", text, size, &scenario, error);
    octo_assert(good || (strncmp(error, "no/file:", 8) == 0 && strchr(error, '\n') == NULL));
    if (scenario.options.tuning.engine_values[PROGRAMS_NUMBER] != 0)
        scenario.options.host = OCTO_SIM_HOST_PROGRAMS;
    section_free(programs_of(&scenario.options));
    *digest = scenario.digest;
    return good;
}

void scenario_check(const char *text, size_t size)
{
    static const struct programs_support support = {.unsupported = unsupported};
    uint64_t digest, again;

    programs_support_use(&support);
    if (size == 0 || !scenario_read(text, size, &digest))
        return;
    char *const source = octo_scenario_source("no/file");
    octo_assert(source != NULL);
    const bool good = scenario_read(source, strlen(source), &again);
    octo_assert(good && again == digest);
    free(source);
}
