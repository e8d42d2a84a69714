/* Which disks a node has, and when they lose power. */
#include "sim/programs/linux/clues.h"
#include "sim/programs/linux/containers/container.h"
#include "sim/programs/linux/disk/disk.h"
#include "sim/programs/linux/disk/shared_disks.h"

static void harm_tell(struct fs_volume *volume, enum octo_fault fault, const char *path)
{
    const struct disk *const disk = (const void *)((char *)volume - offsetof(struct disk, volume));
    char text[PATH_BYTES];

    if (fault != OCTO_FAULT_DISK_ROT && fault != OCTO_FAULT_DISK_ROT_DOUBLE &&
        fault != OCTO_FAULT_DISK_UNREADABLE) {
        clue_tell(disk->computer, CLUE_LOSES, path);
        return;
    }
    (void)snprintf(text, sizeof text, "synced data of %s %s", path,
                   fault == OCTO_FAULT_DISK_UNREADABLE ? "became unreadable" : "was damaged");
    clue_tell(disk->computer, CLUE_DISK_FAULT, text);
}

static struct disk *disk_make(struct computer *computer, struct inode *top)
{
    struct linux_model *const model = computer->model;
    struct disk *const disk = model_alloc(model, sizeof *disk);

    simfs_volume_init(&disk->volume, &model->world->hosts[computer->node], model->settings.pool,
                      model->settings.file_system);
    disk->volume.guide = model->settings.disk_guide;
    disk->volume.harmed = harm_tell;
    disk->volume.error_guide = model->settings.error_guide;
    disk->volume.fails_as_linux = true;
    octo_assert(top->node == NULL);
    disk->computer = computer;
    disk->volume.fs.root.holder = &top->node;
    top->node = &disk->volume.fs.root;
    return top->disk = disk;
}

void disk_create(struct computer *computer)
{
    if (computer->node != 0 && computer->model->settings.pool != NULL)
        computer->disk = disk_make(computer, computer->mounts[MOUNT_WORK]);
}

void disk_share(struct computer *computer, struct inode *base)
{
    if (computer->disk == NULL)
        return;
    if (base->disk == NULL) {
        disk_make(computer, base)->next = computer->model->shared_disks;
        computer->model->shared_disks = base->disk;
    }
    base->disk->nodes |= 1u << computer->node;
    base->disk->hidden_losses |= base->disk->losing & 1u << computer->node;
}

struct disk *disk_next(struct computer *computer, const struct disk *disk)
{
    struct disk *next = disk == computer->disk ? computer->model->shared_disks : disk->next;

    while (next != NULL && (next->nodes >> computer->node & 1) == 0)
        next = next->next;
    if (next != NULL) {
        next->computer = computer;
        next->volume.host = computer->disk->volume.host;
        next->volume.veto = computer->disk->volume.veto;
    }
    return next;
}

/* ---- Power losses ---------------------------------------------------------------------------- */

void power_cut(struct computer *computer, const struct fs_crash *crash)
{
    computer->powerless = true;
    computer->model->settings.observer->power_fails(computer->model->world, computer->node,
                                                    crash->down);
}

static bool has_maps(const struct disk *disk)
{
    const struct fs_inode *node = &disk->volume.fs.root;

    while (node != NULL && !inode_of(node)->mapped)
        node = node->next;
    return node != NULL;
}

void disk_acknowledge(const struct file *file)
{
    struct computer *const computer = file->computer;
    const bool promises = file->kind == &terminal_kind && computer->model->settings.keeps_output;
    struct fs_crash crash;

    if (!promises && file->kind->type != S_IFSOCK)
        return;
    FOR_DISKS (disk, computer) {
        if (!computer->powerless &&
            simfs_acknowledge(&disk->volume, promises ? FS_PROMISE : FS_REPLY,
                              promises && has_maps(disk), &crash))
            power_cut(computer, &crash);
    }
}

/* A job that has ended keeps nothing alive. */
static bool has_power(const struct disk *disk)
{
    for (uint32_t rest = disk->nodes; rest != 0; rest &= rest - 1) {
        const struct computer *const other = disk->computer->model->computers[__builtin_ctz(rest)];
        if (!other->container->service->job || other->processes != NULL)
            return true;
    }
    return false;
}

static bool can_write(const struct container *container, const struct disk *disk)
{
    bool can = false;

    for (uint32_t i = 0; i < container->mount_count; i++)
        can |= container->mounts[i].top->disk == disk && !container->mounts[i].read_only;
    return can;
}

uint32_t shared_disks_hidden_losses(const struct linux_model *model)
{
    uint32_t nodes = 0;

    for (const struct disk *disk = model->shared_disks; disk != NULL; disk = disk->next)
        nodes |= disk->hidden_losses;
    return nodes;
}

void linux_power_off(struct linux_model *model, uint32_t number)
{
    struct computer *const computer = model->computers[number];
    struct disk *lost[DISKS_MAX] = {NULL};
    uint32_t count = 0;

    octo_assert(computer->processes == NULL && computer->disk != NULL);
    for (enum mount mount = MOUNT_TMP; mount <= MOUNT_SHM; mount++)
        directory_empty(model, computer->mounts[mount]);
    FOR_DISKS (disk, computer) {
        disk->nodes &= ~(1u << number);
        if (!has_power(disk)) {
            lost[count++] = disk;
            disk->losing = 0;
        } else if (can_write(computer->container, disk) &&
                   (disk->volume.fs.newest != NULL || has_maps(disk))) {
            disk->losing |= 1u << number;
        }
    }
    disks_lose(lost, count);
    segments_drop(computer);
    semaphores_drop(computer);
    computer_halt(computer);
    computer->powerless = false;
}
