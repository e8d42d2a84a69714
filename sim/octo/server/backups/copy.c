/* Copies of whole directories, such as the snapshot of a virtual machine. */
#include "sim/octo/server/backups/state.h"

#define SECTOR OCTO_SIMDISK_SECTOR_BYTES
#define COPY   BACKUPS_DIRECTORY "/copy.node" /* This path leads to the scratch disk. */

static void execute(struct backups *backups, const struct place *to, struct octo_disk_op op)
{
    const enum octo_err err = files_execute(backups, to, &op, NULL);

    octo_assert(err == OCTO_ERR_OK);
}

static void file_copy(struct backups *backups, const struct octo_simdisk *from,
                      const struct place *to)
{
    uint64_t size = 0;
    const bool exists = octo_simdisk_durable_size(from, to->file, &size);

    octo_assert(exists);
    execute(backups, to, (struct octo_disk_op){.kind = OCTO_DISK_CREATE});
    if (size > 0)
        execute(backups, to,
                (struct octo_disk_op){.kind = OCTO_DISK_ALLOCATE, .length = (uint32_t)size});
    for (uint64_t sector = octo_simdisk_durable_next(from, to->file, 0);
         sector < (size + SECTOR - 1) / SECTOR;
         sector = octo_simdisk_durable_next(from, to->file, sector + 1))
        execute(
            backups, to,
            (struct octo_disk_op){.kind = OCTO_DISK_WRITE,
                                  .offset = sector * SECTOR,
                                  .length = (uint32_t)octo_min_u64(SECTOR, size - sector * SECTOR),
                                  .data = octo_simdisk_durable_sector(from, to->file, sector)});
    execute(backups, to, (struct octo_disk_op){.kind = OCTO_DISK_SYNC});
}

/* The durable image is what a power loss at this moment could leave. */
static void disk_copy(struct backups *backups, const struct octo_simdisk *from, struct place to)
{
    uint32_t numbers[LISTED_MAX];

    octo_simdisk_wipe(to.disk, &to.host);
    for (uint32_t kind = OCTO_FILE_IDENTITY; kind <= OCTO_FILE_COMMIT; kind++) {
        const uint32_t count = octo_simdisk_files(from, (uint8_t)kind, numbers, LISTED_MAX);
        for (uint32_t i = 0; i < count; i++) {
            to.file = (struct octo_file){(uint8_t)kind, numbers[i]};
            file_copy(backups, from, &to);
        }
    }
    to.file = (struct octo_file){.kind = OCTO_FILE_NONE};
    execute(backups, &to, (struct octo_disk_op){.kind = OCTO_DISK_DIR_SYNC});
}

void backups_copy_take(struct octo_world *world, octo_node_id machine)
{
    struct backups *backups = backups_of(world);

    disk_copy(backups, world->hosts[machine].disk, files_place(backups, COPY));
    backups->copied = true;
}

void backups_copy_end(struct octo_world *world, octo_node_id machine)
{
    struct backups *backups = backups_of(world);
    const struct place copy = files_place(backups, COPY);
    char directory[PATH_BYTES];

    if (machine != 0)
        disk_copy(backups, copy.disk, files_place(backups, files_directory(directory, machine)));
    octo_simdisk_wipe(copy.disk, &copy.host);
    backups->copied = false;
}
