#include "sim/scenario/table.h"

#include "sim/base/host_memory.h"
#include "sim/scenario/programs.h"
#include "sim/scenario/user_code.h"
#include "sim/scenario/masks.h"

#include <stdlib.h>

static_assert(SETTING_COUNT <= PLAN_RATE_NUMBER, "a tuning holds an engine's settings too");

static struct scenario_entry **table;
static uint64_t count;

const struct scenario_entry *scenario_entry_of(const struct octo_sim_options *options)
{
    const uint64_t number = options->tuning.engine_values[SCENARIO_NUMBER];

    return number - 1 < count ? table[number - 1] : NULL;
}

const struct programs *programs_of(const struct octo_sim_options *options)
{
    const struct scenario_entry *const entry =
        options->host == OCTO_SIM_HOST_PROGRAMS ? scenario_entry_of(options) : NULL;

    return entry != NULL ? entry->programs : NULL;
}

struct programs *programs_draft(const struct octo_sim_options *options)
{
    const struct programs *const programs = programs_of(options);

    octo_assert(programs == NULL || !programs->sealed);
    return programs != NULL ? scenario_entry_of(options)->programs : NULL;
}

void programs_seal(const struct octo_sim_options *options)
{
    const struct scenario_entry *const entry = scenario_entry_of(options);

    if (entry != NULL && entry->programs != NULL)
        entry->programs->sealed = true;
}

static uint64_t number_find(const char *file)
{
    uint64_t number = count;

    while (number > 0 &&
           (table[number - 1]->text == NULL || strcmp(table[number - 1]->file, file) != 0))
        number--;
    return number;
}

const struct scenario_entry *scenario_entry_named(const char *file)
{
    const uint64_t number = number_find(file);

    return number > 0 ? table[number - 1] : NULL;
}

uint64_t scenario_table_size(void)
{
    return count;
}

/* ---- Adding ---------------------------------------------------------------------------------- */

struct scenario_entry *scenario_entry_add(const char *file)
{
    struct scenario_entry **const longer = realloc(table, (count + 1) * sizeof *table);
    struct scenario_entry *const entry = calloc(1, sizeof *entry);

    table = longer != NULL ? longer : table;
    if (longer != NULL && entry != NULL && (entry->file = strdup(file)) != NULL)
        return table[count++] = entry;
    free(entry);
    return NULL;
}

/* A user's program may load one file again and again, so an equal entry is used once more. Each
 * reading of programs keeps its own, because it has its own folder, bundle and variables. */
void scenario_entry_end(struct octo_scenario *scenario, char *text)
{
    struct scenario_entry *const entry = table[count - 1];
    const uint64_t earlier = number_find(entry->file);
    const bool equal = earlier > 0 && text != NULL && strcmp(table[earlier - 1]->text, text) == 0;

    entry->text = text;
    if (scenario != NULL) {
        memcpy(entry->name, scenario->name, sizeof entry->name);
        entry->host = scenario->options.host;
    }
    if (entry->programs != NULL || (scenario != NULL && !equal))
        return;
    scenario_table_cut(count - 1);
    if (scenario != NULL)
        scenario->options.tuning.engine_values[SCENARIO_NUMBER] = earlier;
}

struct programs *programs_derive(struct octo_sim_options *options)
{
    const struct scenario_entry *const from = scenario_entry_of(options);
    struct scenario_entry *const entry = scenario_entry_add(from->file);
    struct programs *const programs = malloc(sizeof *programs);

    host_memory_require(entry != NULL && programs != NULL);
    *programs = *from->programs;
    free(entry->file);
    *entry = *from;
    entry->programs = programs;
    entry->derived = true;
    options->tuning.engine_values[SCENARIO_NUMBER] = count;
    return programs;
}

/* ---- Freeing --------------------------------------------------------------------------------- */

static void texts_free(char **texts, size_t size)
{
    for (size_t i = 0; i < size; i++)
        free(texts[i]);
}

static void role_free(struct programs_role *role)
{
    const struct service *const service = &role->service;
    void *const blocks[] = {service->image,          service->upgrade_image, service->user,
                            service->groups,         service->folder,        service->entrypoint,
                            service->command,        service->environment,   service->hostname,
                            service->aliases,        service->extra_hosts,   service->fault_group,
                            service->health.command, service->files,         service->permissions,
                            service->replica_name,   service->networks};

    texts_free(role->texts, PROGRAMS_TEXT_COUNT);
    for (size_t i = 0; i < sizeof blocks / sizeof blocks[0]; i++)
        free(blocks[i]);
    for (uint32_t i = 0; i < service->volume_count; i++) {
        free(service->volumes[i].source);
        free(service->volumes[i].target);
    }
}

static void programs_free(struct programs *programs)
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
    free(programs->test.service.command);
    free(programs->test.service.folder);
    free(programs->test.environment);
    free(programs->images_paths);
    free(programs->ignored);
    free(programs->contradictions);
    free(programs->folder);
    free(programs->changes);
    free(programs->place.plan);
    free(programs->place.recorded);
    free(programs->place.note);
    if (programs->owns_bundle) {
        programs_support()->bundles->release(programs->bundle);
        free(programs->bundle_path);
    }
    free(programs->cache->project);
    masks_free(programs->cache->masks);
    free(programs->cache);
    free(programs);
}

void scenario_table_cut(uint64_t size)
{
    for (; count > size; count--) {
        struct scenario_entry *const entry = table[count - 1];
        octo_assert(!entry->derived);
        programs_free(entry->programs);
        free(entry->file);
        free(entry->text);
        free(entry);
    }
}
