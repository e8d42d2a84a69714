/* The file systems that a computer has mounted, for stat, statfs and /proc. */
#include "sim/programs/linux/containers/container.h"
#include "sim/programs/linux/proc/proc.h"

#include <linux/magic.h>

#define OWN(mount) (DEVICE_OWN + (int)(mount))

#define KERNEL_OPTIONS "rw,nosuid,nodev,noexec,relatime"

static const struct mount_row {
    const char *source, *point, *type, *options;
    long magic;
} rows[DEVICES] = {
    [DEVICE_ROOT] = {"/dev/vda", "/", "ext4", "ro,relatime", EXT4_SUPER_MAGIC},
    [OWN(MOUNT_WORK)] = {"/dev/vdb", "/octo/work", "ext4", "rw,relatime", EXT4_SUPER_MAGIC},
    [OWN(MOUNT_SDK)] = {"/dev/vde", LINUX_SDK_FOLDER, "ext4", "rw,relatime", EXT4_SUPER_MAGIC},
    [OWN(MOUNT_TMP)] = {"/dev/vdc", "/tmp", "ext4", "rw,relatime", EXT4_SUPER_MAGIC},
    [OWN(MOUNT_VAR_TMP)] = {"/dev/vdd", "/var/tmp", "ext4", "rw,relatime", EXT4_SUPER_MAGIC},
    [OWN(MOUNT_SHM)] = {"tmpfs", "/dev/shm", "tmpfs", "rw,relatime", TMPFS_MAGIC},
    [DEVICE_PROC] = {"proc", "/proc", "proc", KERNEL_OPTIONS, PROC_SUPER_MAGIC},
    [DEVICE_SYS] = {"sysfs", "/sys", "sysfs", KERNEL_OPTIONS, SYSFS_MAGIC},
    [DEVICE_CGROUP] = {"cgroup2", "/sys/fs/cgroup", "cgroup2", KERNEL_OPTIONS,
                       CGROUP2_SUPER_MAGIC}};

static struct mount_row row_of(const struct computer *computer, uint32_t device)
{
    const enum octo_fs_profile profile = computer->model->settings.file_system;

    octo_assert(device >= DEVICE_ROOT && device < DEVICES);
    struct mount_row row = rows[device];
    const bool overlay = device == DEVICE_ROOT && computer->root->writable;
    if (overlay && !computer->root->read_only)
        row.options = "rw,relatime";
    if ((overlay || device == OWN(MOUNT_WORK)) && computer->disk != NULL &&
        (profile == OCTO_FS_XFS || profile == OCTO_FS_BTRFS)) {
        row.type = profile == OCTO_FS_XFS ? "xfs" : "btrfs";
        row.magic = profile == OCTO_FS_XFS ? XFS_SUPER_MAGIC : BTRFS_SUPER_MAGIC;
    }
    return row;
}

uint32_t inode_device(const struct inode *inode)
{
    if (inode == NULL)
        return DEVICE_NONE;
    if (inode->proc.entry != NULL)
        return inode->proc.device;
    return inode->writable && inode->top->above != inode->top ? DEVICE_OWN + (uint32_t)inode->mount
                                                              : DEVICE_ROOT;
}

long device_type(const struct computer *computer, uint32_t device)
{
    return row_of(computer, device).magic;
}

static void row_print(struct proc_view *view, struct mount_row row, uint32_t id, uint32_t device,
                      bool details)
{
    const int parent = device == DEVICE_CGROUP ? DEVICE_SYS : DEVICE_ROOT;

    if (details)
        PRINT(view, "%u %d 0:%u / ", id, device == DEVICE_ROOT ? DEVICE_NONE : parent, device);
    else
        PRINT(view, "%s ", row.source);
    for (const char *at = row.point; *at != '\0'; at++) {
        if (strchr(" \t\n\\", *at) != NULL)
            PRINT(view, "\\%03o", (unsigned)*at);
        else
            PRINT(view, "%c", *at);
    }
    if (details)
        PRINT(view, " %s - %s %s %.2s\n", row.options, row.type, row.source, row.options);
    else
        PRINT(view, " %s %s 0 0\n", row.type, row.options);
}

/* A mount has the ID of its device, unless it is a container's own. */
static void rows_print(struct proc_view *view, bool details)
{
    const struct container *const container = view->computer->container;
    char path[PATH_BYTES];

    for (uint32_t device = DEVICE_ROOT; device < DEVICES; device++) {
        if (container == NULL || (device != OWN(MOUNT_TMP) && device != OWN(MOUNT_VAR_TMP)))
            row_print(view, row_of(view->computer, device), device, device, details);
    }
    for (uint32_t i = 0; container != NULL && i < container->mount_count; i++) {
        const struct container_mount *const mount = &container->mounts[i];
        if (!mount->top->writable || !inode_path(mount->point, path))
            continue;
        struct mount_row row = row_of(view->computer, inode_device(mount->top));
        row.point = path;
        row.options = mount->read_only ? "ro,relatime" : row.options;
        row_print(view, row, DEVICES + i, inode_device(mount->top), details);
    }
}

void mounts_describe(struct proc_view *view)
{
    rows_print(view, false);
}

void mountinfo_describe(struct proc_view *view)
{
    rows_print(view, true);
}
