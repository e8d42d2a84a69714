/* The file system that the commands see: simulated disks, and files in memory. */
#include "sim/octo/server/backups/state.h"

#include <stdio.h>
#include <stdlib.h>

#define SECTOR OCTO_SIMDISK_SECTOR_BYTES

/* ---- Paths ----------------------------------------------------------------------------------- */

const char *files_directory(char path[PATH_BYTES], octo_node_id machine)
{
    (void)snprintf(path, PATH_BYTES, "/n%u", machine);
    return path;
}

void files_name(char name[PATH_BYTES], struct octo_file file)
{
    const char *kind = octo_file_kind_text((enum octo_file_kind)file.kind);

    if (file.number == 0 && (file.kind <= OCTO_FILE_VOTE || file.kind == OCTO_FILE_COMMIT))
        (void)snprintf(name, PATH_BYTES, "%s", kind);
    else
        (void)snprintf(name, PATH_BYTES, "%s-%010u", kind, file.number);
}

static struct octo_file name_read(const char *name)
{
    const char *dash = strchr(name, '-');
    struct octo_file file = {.number = dash != NULL ? (uint32_t)strtoul(dash + 1, NULL, 10) : 0};
    char written[PATH_BYTES];

    for (file.kind = OCTO_FILE_IDENTITY; file.kind <= (uint8_t)OCTO_FILE_COMMIT; file.kind++) {
        if (name[0] != octo_file_kind_text((enum octo_file_kind)file.kind)[0])
            continue;
        files_name(written, file);
        if (strcmp(written, name) == 0)
            return file;
    }
    return (struct octo_file){.kind = OCTO_FILE_NONE};
}

/* The disks inject no faults into a command, but they keep the damage that they have. */
static uint64_t disk_ask(void *context, const struct octo_disk_question *question)
{
    const struct octo_host_node *host = context;
    const uint64_t file = (uint64_t)question->file.kind << 32 | question->file.number;

    if (question->kind == OCTO_CHANCE_LATENCY)
        return LATENCY_NS;
    if (question->kind != OCTO_CHANCE_CRASH_SECTOR && question->kind != OCTO_CHANCE_CRASH_ENTRY)
        return 0;
    return octo_mix(backups_of(host->world)->bits ^ octo_mix(file + question->occurrence)) % 2;
}

static struct place machine_place(struct backups *backups, octo_node_id machine)
{
    struct octo_host_node *host = &backups->world->hosts[machine];

    return (struct place){
        .disk = host->disk, .host = {host, disk_ask, host->disk_host.durable}, .machine = machine};
}

struct place files_place(struct backups *backups, const char *path)
{
    const char *scratch = strstr(path, ".node");
    struct place place = {.disk = NULL};
    char *rest = NULL;

    if (strncmp(path, "/n", 2) == 0) {
        place = machine_place(backups, (octo_node_id)strtoul(path + 2, &rest, 10));
        path = rest;
    } else if (scratch != NULL) {
        place.disk = backups->scratch;
        place.host = (struct octo_disk_host){&backups->world->hosts[1], disk_ask, NULL};
        path = scratch + strlen(".node");
    } else {
        return place;
    }
    place.top = path[0] == '\0' || path[1] == '\0';
    if (!place.top)
        place.file = name_read(path + 1);
    return place;
}

/* ---- The files of kernels -------------------------------------------------------------------- */

bool files_in_use(const struct backups *backups, const struct place *place)
{
    return place->machine != 0 && cluster_server(backups->world, place->machine) != NULL;
}

enum octo_err files_execute(struct backups *backups, const struct place *place,
                            struct octo_disk_op *op, uint8_t *into)
{
    struct octo_event event;
    uint32_t slot;

    octo_assert(!files_in_use(backups, place));
    op->file = place->file;
    const octo_time_ns latency = octo_simdisk_submit(place->disk, op, &place->host, &slot);
    octo_assert(latency != 0);
    octo_simdisk_complete(place->disk, slot, &place->host, into, op->length, &event);
    op->length = event.disk.length;
    return event.disk.result;
}

enum octo_err files_execute_kind(struct backups *backups, const struct place *place, uint8_t kind)
{
    return files_execute(backups, place, &(struct octo_disk_op){.kind = kind}, NULL);
}

enum octo_err files_read(struct backups *backups, const struct place *place, uint64_t offset,
                         uint8_t *bytes, uint32_t *size)
{
    struct octo_disk_op op = {.kind = OCTO_DISK_READ, .offset = offset, .length = *size};
    uint64_t end;

    if (octo_simdisk_lies(place->disk, place->file, offset, *size) > 0)
        backups->damage_read[place->machine] |= 1u << place->file.kind;
    if (!files_in_use(backups, place)) {
        const enum octo_err err = files_execute(backups, place, &op, bytes);
        if (err ==
            OCTO_ERR_IO) /* The sector is unreadable, in a file whose new name is not durable. */
            backups->damage_read[place->machine] |= 1u << place->file.kind;
        *size = op.length;
        return err;
    }
    if (!octo_simdisk_durable_size(place->disk, place->file, &end))
        return OCTO_ERR_NOT_FOUND;
    const uint8_t *sector = octo_simdisk_durable_sector(place->disk, place->file, offset / SECTOR);
    *size = (uint32_t)octo_min_u64(octo_min_u64(*size, SECTOR - offset % SECTOR),
                                   end - octo_min_u64(end, offset));
    if (sector != NULL)
        memcpy(bytes, sector + offset % SECTOR, *size);
    else
        memset(bytes, 0, *size);
    return OCTO_ERR_OK;
}

uint32_t files_list(struct backups *backups, const struct place *place,
                    uint32_t numbers[LISTED_MAX])
{
    struct octo_disk_op op = {.kind = OCTO_DISK_LIST, .length = LISTED_MAX * sizeof *numbers};

    if (files_in_use(backups, place))
        return octo_simdisk_files(place->disk, place->file.kind, numbers, LISTED_MAX);
    const enum octo_err err = files_execute(backups, place, &op, (uint8_t *)numbers);
    octo_assert(err == OCTO_ERR_OK);
    for (uint32_t i = 0; i < op.length / sizeof *numbers; i++)
        numbers[i] = octo_get_u32((const uint8_t *)&numbers[i]);
    return op.length / sizeof *numbers;
}

uint32_t files_count(struct backups *backups, octo_node_id machine)
{
    struct place place = machine_place(backups, machine);
    uint32_t numbers[LISTED_MAX];
    uint32_t count = 0;

    for (place.file.kind = OCTO_FILE_IDENTITY; place.file.kind <= (uint8_t)OCTO_FILE_COMMIT;
         place.file.kind++)
        count += files_list(backups, &place, numbers);
    return count;
}

/* ---- The files in memory --------------------------------------------------------------------- */

struct plain_file *files_find(struct backups *backups, const char *path)
{
    for (struct plain_file *file = backups->files; file < backups->files + PLAIN_FILES_MAX; file++)
        if (file->exists && strcmp(file->path, path) == 0)
            return file;
    return NULL;
}

struct plain_file *files_create(struct backups *backups, const char *path)
{
    struct plain_file *slot = NULL;

    for (struct plain_file *file = backups->files; file < backups->files + PLAIN_FILES_MAX; file++)
        if (strcmp(file->path, path) == 0 || (slot == NULL && !file->exists && !file->existed))
            slot = file;
    octo_assert(slot != NULL);
    if (!slot->exists) {
        (void)snprintf(slot->path, sizeof slot->path, "%s", path);
        slot->exists = true;
        slot->directory = slot->shared = slot->name_synced = false;
        slot->size = 0;
    }
    slot->bytes_synced = false;
    return slot;
}

void files_resize(struct backups *backups, struct plain_file *file, uint64_t size)
{
    if (size > file->capacity) {
        uint8_t *bytes = pool_take(&backups->pool, 2 * size);
        if (file->bytes != NULL) {
            memcpy(bytes, file->bytes, file->size);
            pool_give(&backups->pool, file->bytes, file->capacity);
        }
        file->bytes = bytes;
        file->capacity = 2 * size;
    }
    if (size > file->size)
        memset(file->bytes + file->size, 0, size - file->size);
    file->size = size;
}

const char *files_name_in(const struct plain_file *file, const char *directory)
{
    size_t size = strlen(directory);

    size -= directory[size - 1] == '/';
    if (strncmp(file->path, directory, size) != 0 || file->path[size] != '/')
        return NULL;
    return strchr(file->path + size + 1, '/') == NULL ? file->path + size + 1 : NULL;
}

void files_names_sync(struct backups *backups, const char *directory)
{
    for (struct plain_file *file = backups->files; file < backups->files + PLAIN_FILES_MAX;
         file++) {
        if (files_name_in(file, directory) == NULL)
            continue;
        file->existed = file->exists;
        file->name_synced = true;
    }
}

/* ---- Whole directories ----------------------------------------------------------------------- */

void files_prepare(struct backups *backups, octo_node_id machine, char directory[PATH_BYTES])
{
    const struct octo_world *world = backups->world;
    char path[2 * PATH_BYTES];

    (void)snprintf(path, sizeof path, "%s/machine", files_directory(directory, machine));
    if (!feature_on(world, FEATURE_OWN_RECOVERY) || files_find(backups, path) != NULL)
        return;
    struct plain_file *file = files_create(backups, path);
    files_resize(backups, file, strlen(world->machine->name));
    memcpy(file->bytes, world->machine->name, file->size);
    file->existed = file->name_synced = file->bytes_synced = true;
}

void files_release(struct backups *backups, octo_node_id machine)
{
    if (cluster_server(backups->world, machine) == NULL)
        octo_simdisk_kill(backups->world->hosts[machine].disk);
}

void files_power_loss(struct backups *backups, octo_node_id machine)
{
    const struct place place = machine_place(backups, machine);
    char directory[PATH_BYTES];

    octo_simdisk_power_loss(place.disk, &place.host);
    (void)files_directory(directory, machine);
    for (uint32_t i = 0; i < PLAIN_FILES_MAX; i++) {
        struct plain_file *file = &backups->files[i];
        if (files_name_in(file, directory) == NULL)
            continue;
        if (backups_bits(backups->bits, i) % 4 != 0)
            file->exists = file->existed;
        if (!file->bytes_synced)
            file->size = 0;
    }
    files_names_sync(backups, directory);
}

void files_wipe(struct backups *backups, octo_node_id machine)
{
    const struct place place = machine_place(backups, machine);
    char directory[PATH_BYTES];

    octo_simdisk_wipe(place.disk, &place.host);
    machine_of(backups->world, machine)->rollback = (struct rollback){.active = false};
    machine_of(backups->world, machine)->disk_since = backups->world->now;
    (void)files_directory(directory, machine);
    for (struct plain_file *file = backups->files; file < backups->files + PLAIN_FILES_MAX; file++)
        if (files_name_in(file, directory) != NULL)
            file->exists = file->existed = false;
}
