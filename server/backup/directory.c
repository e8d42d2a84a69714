/* What a directory says about its node, its cluster and its state machine
 * (docs/internals/formats.md). */
#include "server/backup/files.h"

#include <stdio.h>

#define MACHINE_NAME_BYTES 128u

/* ---- The node and its cluster ---------------------------------------------------------------- */

bool octo_directory_owner(const struct octo_storage *storage, const char *directory,
                          struct octo_owner *owner)
{
    uint8_t identity[OCTO_IDENTITY_BYTES] = {0};
    struct octo_buffer bytes = {.bytes = identity, .capacity = sizeof identity};
    struct octo_path path;
    const enum octo_err err =
        storage->calls->read(storage->context, octo_path_in(&path, directory, "identity"), &bytes);

    *owner = (struct octo_owner){
        .cluster = octo_get_u64(identity + 16),
        .node = octo_get_u32(identity + 24),
        .nodes = octo_get_u32(identity + 28),
    };
    return err == OCTO_ERR_OK && bytes.size == sizeof identity &&
           octo_get_u32(identity) == OCTO_IDENTITY_MAGIC &&
           octo_limits_decode(identity + 40, &owner->limits) == OCTO_ERR_OK;
}

bool octo_directory_commit(const struct octo_storage *storage, const char *directory,
                           uint8_t bytes[OCTO_COMMIT_FILE_BYTES])
{
    struct octo_buffer out = {.capacity = OCTO_COMMIT_FILE_BYTES};
    struct octo_path path;

    out.bytes = bytes;
    return storage->calls->read(storage->context, octo_path_in(&path, directory, "commit"), &out) ==
               OCTO_ERR_OK &&
           out.size == OCTO_COMMIT_FILE_BYTES;
}

enum octo_err octo_directory_numbers(const struct octo_storage *storage, const char *directory,
                                     uint8_t bytes[OCTO_DIRECTORIES_FILE_BYTES])
{
    struct octo_buffer out = {.bytes = bytes, .capacity = OCTO_DIRECTORIES_FILE_BYTES};
    struct octo_path path;

    memset(bytes, 0, OCTO_DIRECTORIES_FILE_BYTES);
    const enum octo_err err = storage->calls->read(
        storage->context, octo_path_in(&path, directory, OCTO_DIRECTORIES_NAME), &out);
    return err == OCTO_ERR_NOT_FOUND ? OCTO_ERR_OK : octo_storage_check(storage, path.text, err);
}

/* The upper half of a restored cluster's identity depends only on the settings. */
static uint64_t upper_half(uint64_t cluster_id)
{
    return (octo_mix(cluster_id) | 1ull << 63) >> 32 << 32;
}

uint64_t octo_restored_cluster(uint64_t cluster_id, uint64_t origin)
{
    return upper_half(cluster_id) | (uint32_t)octo_mix(origin ^ octo_mix(cluster_id));
}

bool octo_cluster_matches(uint64_t cluster, uint64_t cluster_id)
{
    return cluster == cluster_id || cluster >> 32 << 32 == upper_half(cluster_id);
}

uint64_t octo_directory_cluster(const struct octo_storage *storage, const char *directory,
                                uint64_t cluster_id)
{
    struct octo_owner owner;

    return octo_directory_owner(storage, directory, &owner) &&
                   octo_cluster_matches(owner.cluster, cluster_id)
               ? owner.cluster
               : cluster_id;
}

enum octo_err octo_directory_complete(const struct octo_storage *storage, const char *directory)
{
    struct octo_path mark;

    if (!octo_path_exists(storage, octo_path_in(&mark, directory, OCTO_NAME_RESTORING)))
        return OCTO_ERR_OK;
    return octo_storage_fail(storage, OCTO_ERR_UNFORMATTED,
                             "%s: octoctl restore has not ended there: run it again", directory);
}

enum octo_err octo_directory_lasts(const struct octo_storage *storage, const char *directory,
                                   bool allowed)
{
    struct octo_path identity;

    if (allowed || !storage->calls->in_memory(storage->context, directory) ||
        octo_path_exists(storage, octo_path_in(&identity, directory, "identity")))
        return OCTO_ERR_OK;
    return octo_storage_fail(storage, OCTO_ERR_RANGE,
                             "%s: its file system is in memory, so all data would be lost when the "
                             "computer stops. Choose a directory on a disk, or set allow-tmpfs",
                             directory);
}

enum octo_err octo_directory_known(const struct octo_storage *storage, const char *directory)
{
    struct octo_unknown_format unknown = {.field = NULL};
    char text[OCTO_HALT_TEXT_BYTES];

    if (storage->calls->inspect != NULL)
        (void)storage->calls->inspect(storage->context, directory, &unknown);
    if (unknown.field == NULL)
        return OCTO_ERR_OK;
    return octo_storage_fail(storage, OCTO_ERR_VERSION, "%s: %s. Use the octoctl of that version.",
                             directory, octo_halt_of_format(&unknown, text).happened);
}

/* ---- The state machine ----------------------------------------------------------------------- */

/* A directory without the file has the key-value store. */
static enum octo_err machine_read(const struct octo_storage *storage, const char *directory,
                                  char name[MACHINE_NAME_BYTES])
{
    struct octo_buffer bytes = {.bytes = (uint8_t *)name, .capacity = MACHINE_NAME_BYTES - 1};
    struct octo_path path;
    const enum octo_err err = storage->calls->read(
        storage->context, octo_path_in(&path, directory, OCTO_NAME_MACHINE), &bytes);

    if (err == OCTO_ERR_NOT_FOUND) {
        (void)snprintf(name, MACHINE_NAME_BYTES, "%s", octo_machine_kv.name);
        return OCTO_ERR_OK;
    }
    if (err != OCTO_ERR_OK)
        return octo_storage_check(storage, path.text, err);
    if (bytes.size == 0)
        return octo_storage_fail(storage, OCTO_ERR_IO, "%s: the file is empty", path.text);
    octo_assert(bytes.size < MACHINE_NAME_BYTES);
    name[bytes.size] = '\0';
    char *end = strchr(name, '\n');
    if (end != NULL)
        *end = '\0';
    return OCTO_ERR_OK;
}

static enum octo_err machine_write(const struct octo_storage *storage, const char *directory,
                                   const char *name)
{
    const struct octo_storage_calls *calls = storage->calls;
    char line[MACHINE_NAME_BYTES];
    struct octo_path next;
    struct octo_path path;

    (void)snprintf(line, sizeof line, "%s\n", name);
    (void)octo_path_in(&next, directory, OCTO_NAME_MACHINE ".new");
    enum octo_err err = calls->resize(storage->context, next.text, 0);
    if (err == OCTO_ERR_OK)
        err = calls->write(storage->context, next.text, 0, (const uint8_t *)line,
                           (uint32_t)strlen(line));
    if (err == OCTO_ERR_OK)
        err = calls->sync(storage->context, next.text);
    if (err != OCTO_ERR_OK)
        return octo_storage_check(storage, directory, err);
    return octo_path_publish(storage, next.text, octo_path_in(&path, directory, OCTO_NAME_MACHINE));
}

enum octo_err octo_directory_machine(const struct octo_storage *storage, const char *directory,
                                     const struct octo_machine *machine, bool claim)
{
    char name[MACHINE_NAME_BYTES];
    struct octo_path identity;
    const enum octo_err err = machine_read(storage, directory, name);

    if (err != OCTO_ERR_OK || strcmp(name, machine->name) == 0)
        return err;
    if (strcmp(name, octo_machine_kv.name) != 0 ||
        octo_path_exists(storage, octo_path_in(&identity, directory, "identity")))
        return octo_storage_fail(storage, OCTO_ERR_IDENTITY,
                                 "%s: it holds data of the machine \"%s\", not of \"%s\"",
                                 directory, name, machine->name);
    if (claim)
        return machine_write(storage, directory, machine->name);
    return octo_storage_fail(storage, OCTO_ERR_UNFORMATTED,
                             "%s: it has not been initialized for a node (octo_shim_format)",
                             directory);
}
