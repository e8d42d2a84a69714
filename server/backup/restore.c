/* A restore turns a backup into the directory of a new node, in four steps that are each durable
 * before the next begins:
 *
 * 1. A marker file is created, which keeps nodes from starting and lets the next restore start
 *    over.
 * 2. The snapshot is rewritten for the new cluster.
 * 3. The directory is formatted like any other. The kernel finds a snapshot that its log does not
 *    reach, and continues the log from there.
 * 4. The marker file is removed.
 *
 * So only the state is restored, without votes, sessions or entries. All of it happens within the
 * directory, which may be a mount point. */
#include "kernel/lower/lower.h"
#include "server/backup/capacity.h"
#include "server/backup/founders.h"
#include "server/backup/runner.h"

#define FIRST_SNAPSHOT "snapshot-0000000001"

struct restoring {
    const struct octo_storage *storage;
    const char *directory;
    struct octo_backup_file backup;
    struct octo_founders founders;
    struct octo_runner runner;
    struct octo_path mark, snapshot;
    struct octo_limits limits; /* The new cluster begins with these. */
    bool rewinds;              /* Log time goes back to when the backup was taken. */
    uint64_t written;          /* This many bytes of the snapshot have been written. */
    enum octo_err wrote;       /* This is the result of the last write. */
};

/* ---- The steps ------------------------------------------------------------------------------- */

/* The directory must hold no node's files, or only those of an interrupted restore. */
static enum octo_err vacancy_check(const struct restoring *restoring)
{
    uint32_t count = 0;

    if (octo_path_exists(restoring->storage, restoring->mark.text))
        return OCTO_ERR_OK;
    const enum octo_err err =
        octo_node_files_count(restoring->storage, restoring->directory, &count);
    if (err != OCTO_ERR_OK || count == 0)
        return err;
    return octo_storage_fail(restoring->storage, OCTO_ERR_IDENTITY,
                             "%s: there is a node's data already. Move its files elsewhere, for "
                             "example to a subdirectory, and keep them until the new cluster works",
                             restoring->directory);
}

static enum octo_err mark_create(const struct restoring *restoring)
{
    const struct octo_storage *storage = restoring->storage;
    enum octo_err err = storage->calls->resize(storage->context, restoring->mark.text, 0);

    if (err == OCTO_ERR_OK)
        err = octo_node_files_remove(storage, restoring->directory);
    if (err == OCTO_ERR_OK)
        err = storage->calls->sync(storage->context, restoring->directory);
    return octo_storage_check(storage, restoring->directory, err);
}

static bool snapshot_append(void *context, const uint8_t *bytes, uint32_t size)
{
    struct restoring *restoring = context;
    const struct octo_storage *storage = restoring->storage;

    octo_assert(restoring->wrote == OCTO_ERR_OK); /* A later write would hide the error. */
    restoring->wrote = storage->calls->write(storage->context, restoring->snapshot.text,
                                             restoring->written, bytes, size);
    restoring->written += size;
    return restoring->wrote == OCTO_ERR_OK;
}

/* The key-value store is loaded, to move its expiry times too. */
static enum octo_err snapshot_rewind(const struct restoring *restoring,
                                     const struct octo_adoption *adoption)
{
    const struct octo_heap *heap = &restoring->storage->heap;
    const struct octo_backup_file *backup = &restoring->backup;
    const size_t size = octo_limits_memory(&restoring->limits);
    struct octo_rewind to = {.time = backup->told.taken};

    if (restoring->runner.effects.machine == &octo_machine_kv) {
        void *block = heap->reserve(heap->context, size, false);
        if (block == NULL)
            return OCTO_ERR_FULL;
        to.store = octo_allocator_init(block, size);
    }
    const enum octo_err err = octo_snapshot_lower(backup->snapshot, backup->told.bytes,
                                                  backup->work, adoption, &to, &restoring->limits);
    octo_release_block(heap, to.store, size);
    return err;
}

static enum octo_err snapshot_write(struct restoring *restoring)
{
    const struct octo_storage *storage = restoring->storage;
    const struct octo_backup_file *backup = &restoring->backup;
    const struct octo_founders *founders = &restoring->founders;
    const struct octo_adoption adoption = {
        .cluster = founders->cluster,
        .context = restoring,
        .write = snapshot_append,
        .members = founders->in_snapshot ? &founders->members : NULL,
    };
    enum octo_err err =
        restoring->rewinds ? snapshot_rewind(restoring, &adoption)
                           : octo_snapshot_lower(backup->snapshot, backup->told.bytes, backup->work,
                                                 &adoption, NULL, &restoring->limits);

    if (restoring->wrote != OCTO_ERR_OK)
        return octo_storage_check(storage, restoring->directory, restoring->wrote);
    if (err != OCTO_ERR_OK && restoring->rewinds)
        return octo_storage_fail(storage, err, "the state in the backup cannot be loaded: %s",
                                 octo_err_text(err));
    if (err != OCTO_ERR_OK)
        return octo_storage_fail(storage, err, "the backup changed while it was being read");
    err = storage->calls->sync(storage->context, restoring->snapshot.text);
    return octo_storage_check(storage, restoring->directory, err);
}

static enum octo_err mark_remove(const struct restoring *restoring)
{
    const struct octo_storage *storage = restoring->storage;
    const struct octo_node_view *view = &restoring->runner.view;

    octo_assert(restoring->runner.halted == OCTO_ERR_OK);
    octo_assert(restoring->runner.disk_busy == 0);
    if (view->snapshot != restoring->backup.told.index || view->applied < view->snapshot)
        return octo_storage_fail(storage, OCTO_ERR_DAMAGED,
                                 "%s: the node does not find what was restored",
                                 restoring->directory);
    enum octo_err err = storage->calls->remove(storage->context, restoring->mark.text);
    if (err == OCTO_ERR_OK)
        err = storage->calls->sync(storage->context, restoring->directory);
    return octo_storage_check(storage, restoring->directory, err);
}

/* The marker file stays unless the removal of the files is durable. */
static void undo(const struct restoring *restoring)
{
    const struct octo_storage *storage = restoring->storage;
    struct octo_path machine;

    if (storage->calls->resize(storage->context, restoring->mark.text, 0) == OCTO_ERR_OK)
        (void)storage->calls->sync(storage->context, restoring->directory);
    if (octo_node_files_remove(storage, restoring->directory) != OCTO_ERR_OK ||
        storage->calls->sync(storage->context, restoring->directory) != OCTO_ERR_OK)
        return;
    (void)storage->calls->remove(storage->context, restoring->mark.text);
    (void)storage->calls->remove(storage->context,
                                 octo_path_in(&machine, restoring->directory, OCTO_NAME_MACHINE));
}

static enum octo_err steps_run(struct restoring *restoring)
{
    enum octo_err err = vacancy_check(restoring);

    if (err != OCTO_ERR_OK)
        return err;
    err = mark_create(restoring);
    if (err == OCTO_ERR_OK)
        err = snapshot_write(restoring);
    if (err == OCTO_ERR_OK)
        err = octo_runner_format(&restoring->runner);
    if (err == OCTO_ERR_OK)
        err = mark_remove(restoring);
    if (err != OCTO_ERR_OK)
        undo(restoring);
    return err;
}

/* ---- The command ----------------------------------------------------------------------------- */

static enum octo_err directory_make(struct restoring *restoring,
                                    const struct octo_shim_options *options)
{
    const struct octo_storage *storage = restoring->storage;
    const struct octo_founders *founders = &restoring->founders;
    struct octo_runner *runner = &restoring->runner;
    const bool existed = octo_path_exists(storage, restoring->directory);
    struct octo_path lock;

    octo_assert(octo_cluster_matches(founders->cluster, options->cluster_id));
    octo_assert(octo_members_find(&founders->members, options->node_id) != 0);
    /* A count in the identity file can only stand for the voters 1 .. n. */
    octo_assert(founders->in_snapshot ||
                founders->members.id_last == octo_members_count(founders->members.voters));
    octo_assert(founders->in_snapshot || founders->members.outgoing == 0);
    runner->config.cluster_id = founders->cluster;
    runner->config.node_count =
        founders->in_snapshot ? 0 : octo_members_count(founders->members.voters);
    enum octo_err err = octo_capacity_check(runner, &restoring->backup, &restoring->limits);
    if (err == OCTO_ERR_OK)
        err = octo_directory_lasts(storage, restoring->directory, options->allow_tmpfs);
    if (err == OCTO_ERR_OK)
        err = octo_runner_open(runner, true);
    if (err == OCTO_ERR_OK) {
        err = steps_run(restoring);
        octo_runner_close(runner);
    }
    if (err != OCTO_ERR_OK && err != OCTO_ERR_LOCKED && !existed) {
        (void)storage->calls->remove(storage->context,
                                     octo_path_in(&lock, restoring->directory, OCTO_NAME_LOCK));
        (void)storage->calls->remove(storage->context, restoring->directory);
    }
    return err;
}

static void founders_report(const struct octo_founders *founders, struct octo_shim_backup *told)
{
    told->restored = founders->cluster;
    told->founders_source = founders->source;
    for (uint32_t slot = 1; slot <= OCTO_NODES_MAX; slot++) {
        const bool votes = (founders->members.voters & octo_members_bit(slot)) != 0;
        octo_node_id *ids = votes ? told->founding_voters : told->founding_learners;
        ids[slot - 1] = founders->members.items[slot - 1].id;
    }
}

/* Nodes with different limits would give different results, so they must not form one cluster. */
static void limits_lower(struct restoring *restoring)
{
    uint8_t bytes[OCTO_LIMITS_BYTES];

    restoring->limits = octo_limits_lowered(&restoring->limits, &restoring->runner.config);
    octo_limits_encode(bytes, &restoring->limits);
    if (!octo_limits_equal(&restoring->limits, &restoring->backup.facts.limits))
        restoring->backup.name = octo_hash(bytes, sizeof bytes, restoring->backup.name);
}

enum octo_err octo_backup_restore(const struct octo_storage *storage,
                                  const struct octo_restore_request *request,
                                  struct octo_shim_backup *told)
{
    struct restoring restoring = {.storage = storage, .directory = request->options->directory};
    enum octo_err err = octo_backup_file_open(storage, request->file, &restoring.backup);

    if (err != OCTO_ERR_OK)
        return err;
    (void)octo_path_in(&restoring.mark, restoring.directory, OCTO_NAME_RESTORING);
    (void)octo_path_in(&restoring.snapshot, restoring.directory, FIRST_SNAPSHOT);
    *told = restoring.backup.told;
    restoring.rewinds = request->resets_time && told->taken != 0 && told->time > told->taken;
    if (restoring.rewinds) /* The state is another one, so the cluster must be another one too. */
        restoring.backup.name = octo_mix(~restoring.backup.name);
    octo_runner_init(&restoring.runner, storage, request->options);
    restoring.limits = restoring.backup.facts.limits;
    if (request->lowers_limits)
        limits_lower(&restoring);
    err = octo_founders_choose(storage, request, &restoring.backup, &restoring.founders);
    if (err == OCTO_ERR_OK) {
        founders_report(&restoring.founders, told);
        err = directory_make(&restoring, request->options);
    }
    octo_backup_file_close(storage, &restoring.backup);
    return err;
}
