/* The library's functions for a node's directory. server/backup/ has their logic. */
#include "shim/backup/output.h"
#include "shim/backup/storage.h"
#include "shim/shim.h"

enum octo_err octo_shim_format(const struct octo_shim_options *options, char *why, size_t why_bytes)
{
    struct octo_system_storage system;
    const enum octo_err err = octo_shim_check(options, why, why_bytes);

    if (err != OCTO_ERR_OK)
        return err;
    return octo_backup_init(octo_system_storage(&system, why, why_bytes), options);
}

enum octo_err octo_shim_backup(const char *directory, const char *file,
                               struct octo_shim_backup *told, char *why, size_t why_bytes)
{
    return octo_shim_backup_with(NULL, directory, file, told, why, why_bytes);
}

enum octo_err octo_shim_backup_with(const struct octo_machine *machine, const char *directory,
                                    const char *file, struct octo_shim_backup *told, char *why,
                                    size_t why_bytes)
{
    return octo_shim_backup_flags(machine, directory, file, 0, told, why, why_bytes);
}

enum octo_err octo_shim_backup_before_crash(const char *directory, const char *file,
                                            struct octo_shim_backup *told, char *why,
                                            size_t why_bytes)
{
    return octo_shim_backup_flags(NULL, directory, file, OCTO_BACKUP_BEFORE_CRASH, told, why,
                                  why_bytes);
}

enum octo_err octo_shim_backup_flags(const struct octo_machine *machine, const char *directory,
                                     const char *file, uint32_t flags,
                                     struct octo_shim_backup *told, char *why, size_t why_bytes)
{
    struct octo_system_storage system;
    struct octo_storage storage = *octo_system_storage(&system, why, why_bytes);
    struct octo_output output;

    storage.machine = machine;
    storage.accepts_stale = (flags & OCTO_BACKUP_ACCEPT_STALE) != 0;
    const enum octo_err err = octo_output_open(&output, file, why, why_bytes);
    if (err != OCTO_ERR_OK)
        return err;
    auto const take =
        (flags & OCTO_BACKUP_BEFORE_CRASH) != 0 ? octo_backup_before_crash : octo_backup_take;
    return octo_output_close(&output, take(&storage, directory, output.file, told));
}

enum octo_err octo_shim_recover(const char *const *places, uint32_t count, const char *file,
                                struct octo_shim_backup *told, uint32_t *best, char *why,
                                size_t why_bytes)
{
    return octo_shim_recover_with(NULL, places, count, file, told, best, why, why_bytes);
}

enum octo_err octo_shim_recover_with(const struct octo_machine *machine, const char *const *places,
                                     uint32_t count, const char *file,
                                     struct octo_shim_backup *told, uint32_t *best, char *why,
                                     size_t why_bytes)
{
    struct octo_survivors survivors = {.places = places, .told = told, .count = count};
    const enum octo_err err = octo_shim_recover_from(machine, &survivors, file, why, why_bytes);

    *best = survivors.best;
    return err;
}

enum octo_err octo_shim_recover_from(const struct octo_machine *machine,
                                     struct octo_survivors *survivors, const char *file, char *why,
                                     size_t why_bytes)
{
    struct octo_system_storage system;
    struct octo_storage storage = *octo_system_storage(&system, why, why_bytes);
    struct octo_output output;

    storage.machine = machine;
    const enum octo_err err = octo_output_open(&output, file, why, why_bytes);
    if (err != OCTO_ERR_OK)
        return err;
    return octo_output_close(&output, octo_backup_recover(&storage, survivors, output.file));
}

enum octo_err octo_shim_restore_founders(const struct octo_shim_options *options, const char *file,
                                         const octo_node_id *founders, uint32_t count,
                                         struct octo_shim_backup *told, char *why, size_t why_bytes)
{
    return octo_shim_restore_with(options, file, founders, count, 0, told, why, why_bytes);
}

enum octo_err octo_shim_restore_with(const struct octo_shim_options *options, const char *file,
                                     const octo_node_id *founders, uint32_t count, uint32_t flags,
                                     struct octo_shim_backup *told, char *why, size_t why_bytes)
{
    const bool resets = (flags & OCTO_RESTORE_RESET_TIME) != 0;
    const bool lowers = (flags & OCTO_RESTORE_LOWER_LIMITS) != 0;
    const struct octo_restore_request request = {options, file, founders, count, resets, lowers};
    struct octo_system_storage system;
    const enum octo_err err = octo_shim_check(options, why, why_bytes);

    if (err != OCTO_ERR_OK)
        return err;
    return octo_backup_restore(octo_system_storage(&system, why, why_bytes), &request, told);
}

enum octo_err octo_shim_restore(const struct octo_shim_options *options, const char *file,
                                struct octo_shim_backup *told, char *why, size_t why_bytes)
{
    return octo_shim_restore_founders(options, file, NULL, 0, told, why, why_bytes);
}

bool octo_owner_of(const char *directory, struct octo_owner *owner)
{
    struct octo_system_storage system;

    return octo_directory_owner(octo_system_storage(&system, NULL, 0), directory, owner);
}

bool octo_commit_file_of(const char *directory, uint8_t bytes[OCTO_COMMIT_FILE_BYTES])
{
    struct octo_system_storage system;

    return octo_directory_commit(octo_system_storage(&system, NULL, 0), directory, bytes);
}

uint64_t octo_cluster_of(const char *directory, uint64_t cluster_id)
{
    struct octo_system_storage system;

    return octo_directory_cluster(octo_system_storage(&system, NULL, 0), directory, cluster_id);
}

bool octo_restore_ended(const char *directory, char *why, size_t why_bytes)
{
    struct octo_system_storage system;

    return octo_directory_complete(octo_system_storage(&system, why, why_bytes), directory) ==
           OCTO_ERR_OK;
}

enum octo_err octo_claim_check(const char *directory, const struct octo_machine *machine,
                               bool claim, char *why, size_t why_bytes)
{
    struct octo_system_storage system;

    return octo_directory_machine(octo_system_storage(&system, why, why_bytes), directory, machine,
                                  claim);
}
