/* Recovery from the permanent loss of a majority. The survivor whose log ends last, by term and
 * then by index, has every committed entry that any survivor has. */
#include "server/backup/backup_file.h"

struct recovery {
    const struct octo_storage *storage;
    const char *const *places;
    uint32_t count;
    struct octo_shim_backup *told;
    uint32_t best;
    struct octo_path next; /* This is the backup of the place that is being examined. */
    struct octo_path kept; /* This is the backup of the best place so far. */
};

/* A place is a node's directory or a backup. */
static enum octo_err place_take(const struct recovery *recovery, uint32_t i)
{
    const struct octo_storage *storage = recovery->storage;
    const char *place = recovery->places[i];
    const char *next = recovery->next.text;
    struct octo_backup_file backup;

    if (octo_path_is_directory(storage, place))
        return octo_backup_take(storage, place, next, &recovery->told[i]);
    enum octo_err err = octo_backup_file_open(storage, place, &backup);
    if (err != OCTO_ERR_OK)
        return err;
    recovery->told[i] = backup.told;
    octo_backup_file_close(storage, &backup);
    err = storage->calls->resize(storage->context, next, 0);
    if (err == OCTO_ERR_OK)
        err = storage->calls->copy(storage->context, place, next, 0);
    if (err == OCTO_ERR_OK)
        err = storage->calls->sync(storage->context, next);
    return octo_storage_check(storage, next, err);
}

static bool ahead(const struct octo_shim_backup *a, const struct octo_shim_backup *b)
{
    return a->term > b->term || (a->term == b->term && a->index > b->index);
}

static enum octo_err place_examine(struct recovery *recovery, uint32_t i)
{
    const struct octo_storage *storage = recovery->storage;
    const struct octo_shim_backup *told = recovery->told;
    const enum octo_err err = place_take(recovery, i);

    if (err != OCTO_ERR_OK)
        return err;
    if (told[i].cluster != told[0].cluster)
        return octo_storage_fail(storage, OCTO_ERR_CLUSTER,
                                 "%s: this belongs to another cluster than the first",
                                 recovery->places[i]);
    octo_assert(i == 0 || recovery->best < i);
    if (i > 0 && !ahead(&told[i], &told[recovery->best]))
        return OCTO_ERR_OK;
    recovery->best = i;
    return octo_storage_check(
        storage, recovery->kept.text,
        storage->calls->rename(storage->context, recovery->next.text, recovery->kept.text));
}

static bool has_directory(const struct recovery *recovery, octo_node_id node)
{
    for (uint32_t i = 0; i < recovery->count; i++)
        if (recovery->told[i].node == node &&
            octo_path_is_directory(recovery->storage, recovery->places[i]))
            return true;
    return false;
}

/* A cluster that still has a majority has lost nothing, and needs no recovery. */
static enum octo_err majority_refuse(const struct recovery *recovery, const char *file)
{
    uint32_t voters = 0;
    uint32_t present = 0;

    octo_assert(recovery->best < recovery->count);
    for (uint32_t slot = 1; slot <= OCTO_NODES_MAX; slot++) {
        const octo_node_id voter = recovery->told[recovery->best].voters[slot - 1];
        voters += voter != 0;
        present += voter != 0 && has_directory(recovery, voter);
    }
    if (present <= voters / 2)
        return OCTO_ERR_OK;
    return octo_storage_fail(recovery->storage, OCTO_ERR_RANGE,
                             "%s: %u of the cluster's %u nodes are there, a majority: start them, "
                             "and nothing is lost",
                             file, present, voters);
}

enum octo_err octo_backup_recover(const struct octo_storage *storage, const char *const *places,
                                  uint32_t count, const char *file, struct octo_shim_backup *told,
                                  uint32_t *best)
{
    struct recovery recovery = {.storage = storage, .places = places, .count = count, .told = told};
    enum octo_err err = OCTO_ERR_OK;

    *best = 0;
    if (count == 0)
        return octo_storage_fail(storage, OCTO_ERR_RANGE, "no directory or backup was given");
    (void)octo_path_beside(&recovery.next, file, ".next");
    if (strlen(octo_path_beside(&recovery.kept, file, ".best")) >= OCTO_PATH_BYTES_MAX)
        return octo_storage_fail(storage, OCTO_ERR_RANGE, "%s: the name is too long", file);
    err = octo_backup_name_check(storage, file);
    if (err != OCTO_ERR_OK)
        return err;
    for (uint32_t i = 0; i < count && err == OCTO_ERR_OK; i++)
        err = place_examine(&recovery, i);
    if (err == OCTO_ERR_OK)
        err = majority_refuse(&recovery, file);
    if (err == OCTO_ERR_OK)
        err = octo_path_publish(storage, recovery.kept.text, file);
    (void)storage->calls->remove(storage->context, recovery.next.text);
    (void)storage->calls->remove(storage->context, recovery.kept.text);
    *best = recovery.best;
    return err;
}
