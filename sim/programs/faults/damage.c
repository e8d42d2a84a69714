/* Damage to the synced files of nodes: random rot, and the steps `corrupt` and `truncate`. */
#include "sim/faults/exempt.h"
#include "sim/files/volume.h"
#include "sim/programs/faults/faults.h"

/* A node gets a new volume whenever its disk is emptied, so the aim is set at each use. */
static struct fs_volume *volume_of(const struct octo_world *world, uint64_t node)
{
    const struct programs_run *const run = run_of(world);
    struct fs_volume *const volume = linux_volume(run->model, (uint32_t)node);

    volume->rot_aim =
        (struct rot_aim){run->programs->texts[PROGRAMS_ROT_FILES], run->programs->rot_kinds};
    return volume;
}

bool damage_allowed(const struct octo_world *world, uint32_t nodes)
{
    uint32_t damaged = run_of(world)->cluster->erased;

    for (octo_node_id id = 1; id <= world->options.node_count; id++)
        damaged |= (uint32_t)harmed(world, 1u << id, HARM_DAMAGE, 0) << id;
    return programs_damage_fits(&world->options, damaged, nodes);
}

/* ---- At random ------------------------------------------------------------------------------- */

/* The seed has chosen a minority, but steps and empty disks use the same budget. */
const char *damage_draw(struct octo_world *world, const struct fault *fault)
{
    const uint64_t before = world->hash;
    const bool shared = programs_steps_have(&world->options, OCTO_SIM_DAMAGE) ||
                        programs_steps_have(&world->options, OCTO_SIM_ERASE_LOG) ||
                        run_of(world)->cluster->erased != 0;
    const bool targeted = world->options.tuning.disk_target != OCTO_SIM_TARGET_DRAWN ||
                          world->roles.listed[TARGET_DISK];

    if (fault_obstacle(world, fault) != NULL)
        return fault_obstacle(world, fault);
    for (octo_node_id id = 1; !targeted && id <= world->options.node_count; id++) {
        struct fs_volume *const volume = volume_of(world, id);
        volume->rots = (shared || volume->rots) && damage_allowed(world, 1u << id);
    }
    simfs_rot(world, fault->kind, fault->bits, volume_of);
    return world->hash != before ? NULL : "no node within the budget had synced data";
}

/* simfs_rot passes the sector that it has drawn to this. */
static void rot_inject(struct octo_world *world, const struct octo_plan_line *line)
{
    (void)fault_inject(world, &(struct fault){.origin = FROM_POLICY,
                                              .action = OCTO_SIM_DAMAGE,
                                              .kind = (enum octo_fault)line->fault,
                                              .node = line->key.actor,
                                              .sector = line});
}

const struct octo_engine_storage programs_storage = {.rot_inject = rot_inject};

/* ---- By steps -------------------------------------------------------------------------------- */

/* Returns false if the step leaves the file alone. */
static bool line_make(const struct octo_world *world, const struct programs_step *step,
                      const struct fs_inode *inode, uint64_t bits, struct octo_plan_line *line)
{
    const uint32_t asked = run_of(world)->programs->rot_kinds & ~(1u << ROT_TRUNCATE);
    const struct rot_aim aim = {step->files, step->truncates ? 1u << ROT_TRUNCATE
                                             : asked != 0    ? asked
                                                             : 1u << ROT_FLIP};

    if (!simfs_rot_draw(inode, aim, octo_mix(bits + simfs_tag(inode->path)), line))
        return false;
    if (!step->truncates || step->size == UINT64_MAX)
        return true;
    line->key.identity[1] = step->size / FS_SECTOR;
    plan_line_set(line, VALUE_SEED, step->size % FS_SECTOR);
    return step->size < inode->content.size[FS_DURABLE];
}

/* Returns whether the step has found a file on the node. It damages them all if it `acts`. */
static bool files_visit(struct octo_world *world, uint32_t number, octo_node_id id, bool acts)
{
    const struct programs_run *const run = run_of(world);
    const uint64_t bits =
        acts ? swarm_bits(world, ITEM_STEP_DAMAGE, (uint64_t)number << 8 | id) : 0;
    bool found = false;

    for (const struct fs_inode *inode = &volume_of(world, id)->fs.root;
         node_is_set_up(world, id) && inode != NULL; inode = inode->next) {
        struct octo_plan_line line = plan_timed_line(OCTO_DECIDE_DAMAGE, OCTO_FAULT_DISK_ROT, id);
        if (line_make(world, &run->programs->cluster.steps[number], inode, bits, &line))
            found |= !acts || linux_rot(run->model, &line);
    }
    return found;
}

const char *damage_obstacle(struct octo_world *world, uint32_t number, uint32_t whom)
{
    if (!damage_allowed(world, whom))
        return "more than a minority would have been damaged";
    for (; whom != 0; whom &= whom - 1) {
        if (!files_visit(world, number, nodes_nth(whom, 0), false))
            return "no synced file matched";
    }
    return NULL;
}

bool damage_apply(struct octo_world *world, const struct fault *fault)
{
    return fault->origin == FROM_STEP ? files_visit(world, fault->number, fault->node, true)
                                      : linux_rot(run_of(world)->model, fault->sector);
}
