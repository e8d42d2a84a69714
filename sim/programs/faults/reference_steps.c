/* This names the step of each file operation of a reference run, and gives a step run its fault. */
#include "common/text/text.h"
#include "sim/base/patterns.h"
#include "sim/base/texts.h"
#include "sim/files/volume.h"
#include "sim/plan/avoidance.h"
#include "sim/programs/faults/faults.h"
#include "sim/scenario/masks.h"
#include "sim/world/survey.h"

#include <limits.h>

constexpr octo_time_ns DELAY_NS = 3 * OCTO_SECOND;

static bool changes_name(const struct fs_site *site)
{
    return site->detail == FS_DETAIL + OCTO_FS_RENAME ||
           site->detail == FS_DETAIL + OCTO_FS_UNLINK || site->detail == FS_DETAIL + OCTO_FS_LINK;
}

static uint64_t step_sought(const struct octo_world *world)
{
    return world->hooks.omission != nullptr ? world->hooks.omission->step : 0;
}

static bool steps_matter(const struct octo_world *world, octo_node_id id)
{
    return world->draws_no_fault && run_of(world)->phase == PHASE_WORK &&
           node_is_set_up(world, id) && !run_of(world)->cluster->reference.has_struck &&
           reference_is_in_schedule(world) && (step_sought(world) != 0 || SURVEYS(world, step));
}

/* Maintenance and changes of names have most of the bugs, and seeds seldom hit them. */
static void step_describe(const struct octo_world *world, octo_node_id id,
                          const struct fs_site *site, struct program_step *step)
{
    const struct programs *const programs = run_of(world)->programs;
    const struct reference *const own = &run_of(world)->cluster->reference;
    const struct programs_role *const role = programs_role(programs, id);
    const char *const operation = simfs_detail_text(site->detail);
    const bool acts = own->stage == REFERENCE_ACTS && own->target != 0;
    struct octo_text name = {step->name, sizeof step->name, 0};
    char path[PATH_MAX], files[PATTERN_BYTES];

    (void)snprintf(path, sizeof path, "%s", site->path != nullptr ? site->path : "");
    text_mask_secrets(programs, path, sizeof path);
    pattern_of_files(path, files);
    octo_text_add(&name, "%s of %s", operation != nullptr ? operation : "use",
                  files[0] != '\0' ? files : "the directory");
    if (role != nullptr)
        octo_text_add(&name, " by %s", role->name);
    if (acts)
        octo_text_add(&name, " in the action '%s'", programs->cluster.actions[own->action].name);
    else if (own->awaited == id)
        octo_text_add(&name,
                      node_of(world, id)->state == NODE_STOPPING ? " in a stop" : " in a start");
    (void)name_clean(step->name);
    step->weight = 2u * changes_name(site) + acts;
}

/* Returns the one of these faults that the step run is to have here, or STEP_FAULTS. */
static enum step_fault step_reach(struct fs_volume *volume, const struct fs_site *site,
                                  uint32_t faults)
{
    struct octo_world *const world = volume->world;
    struct program_step step = {.faults = faults};

    if (faults == 0)
        return STEP_FAULTS;
    step_describe(world, volume->host->id, site, &step);
    SURVEY_TELL(world, step, &step);
    for (enum step_fault fault = 0; fault < STEP_FAULTS; fault++) {
        if ((faults >> fault & 1) != 0 && step_run_id(step.name, fault) == step_sought(world)) {
            output_trace(world, volume->host->id, "aim", "%s", step.name);
            reference_struck(world, volume->host->id, fault);
            return fault;
        }
    }
    return STEP_FAULTS;
}

/* Returns the plainest error that a site and the scenario allow, as a bit of enum io_fault. */
static uint32_t error_of(const struct octo_world *world, const struct fs_site *site)
{
    static const enum io_fault errors[] = {IO_WRITE_FAILED, IO_PAGES_DROPPED, IO_NO_SPACE,
                                           IO_READ_FAILED,  IO_OPEN_FAILED,   IO_MAP_FAILED};

    for (size_t i = 0; i < sizeof errors / sizeof errors[0]; i++) {
        const enum octo_fault kind = io_fault_kind(errors[i]);
        if ((site->faults >> errors[i] & 1) != 0 && programs_disks_fail(&world->options) &&
            programs_enable(&world->options, kind) && !fault_is_used_up(world, kind))
            return 1u << errors[i];
    }
    return 0;
}

static octo_time_ns delay_of(const struct octo_sim_tuning *tuning)
{
    return tuning_has(tuning, OCTO_TUNE_PAUSE)
               ? octo_min_u64(DELAY_NS, tuning->values[OCTO_TUNE_PAUSE])
               : DELAY_NS;
}

static bool may_delay(const struct octo_world *world, octo_node_id id)
{
    const struct programs *const programs = run_of(world)->programs;

    return (programs->texts[PROGRAMS_PREEMPTION] == nullptr || programs->preempts) &&
           programs_enable(&world->options, OCTO_FAULT_PAUSE) &&
           (roles_allowed(world, TARGET_PAUSE) >> id & 1) != 0;
}

uint32_t reference_step_faults(struct fs_volume *volume, const struct fs_site *site)
{
    struct octo_world *const world = volume->world;
    const octo_node_id id = volume->host->id;
    uint32_t faults = 0;

    if (!steps_matter(world, id))
        return 0;
    const uint32_t error = error_of(world, site);
    if ((site->faults >> IO_KILL & 1) != 0)
        faults = (uint32_t)reference_may_stop(world, id, OCTO_FAULT_KILL) << STEP_KILL |
                 (uint32_t)(reference_may_stop(world, id, OCTO_FAULT_TERMINATE) &&
                            node_can_terminate(world, id))
                     << STEP_SIGTERM |
                 (uint32_t)may_delay(world, id) << STEP_DELAY;
    const enum step_fault fault =
        step_reach(volume, site, faults | (uint32_t)(error != 0) << STEP_ERROR);
    if (fault == STEP_DELAY)
        linux_stall_caller(run_of(world)->model, id, delay_of(&world->options.tuning));
    return fault == STEP_KILL      ? 1u << IO_KILL
           : fault == STEP_SIGTERM ? 1u << IO_TERMINATE
           : fault == STEP_ERROR   ? error
                                   : 0;
}

/* After a change of a name, the power loss keeps the names and loses the data, which shows a
 * missing sync before it. Anywhere else it loses all that is not synced. */
bool reference_step_cuts_power(struct fs_volume *volume, const struct fs_site *site)
{
    const struct octo_world *const world = volume->world;

    if (!steps_matter(world, volume->host->id) ||
        !reference_may_stop(world, volume->host->id, OCTO_FAULT_CRASH_AT_IO) ||
        step_reach(volume, site, 1u << STEP_POWER_LOSS) != STEP_POWER_LOSS)
        return false;
    volume->keeps_names = changes_name(site);
    return true;
}
