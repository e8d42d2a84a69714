/* Recovery from the permanent loss of a majority. The survivor whose log ends last, by term and
 * then by index, has every committed entry that any survivor has.
 *
 * A survivor may itself have lost entries that it acknowledged. It takes part with what it has
 * left. If the chosen log does not reach its high-water mark, the operator must accept the loss.
 *
 * Up to release 0.7.0, the backup of a stopped single voter ends with a few entries in terms that
 * the node itself had not reached. So the term of such a file proves nothing about that node. */
#include "server/backup/backup_file.h"
#include "server/backup/salvage.h"

#include <inttypes.h>
#include <stdio.h>

struct recovery {
    const struct octo_storage *storage;
    struct octo_survivors *survivors;
    struct octo_loss loss; /* This is the highest mark of all directories so far. */
    /* Element slot - 1 is the highest ID in that slot whose directory has lost nothing, or 0. */
    octo_node_id intact[OCTO_NODES_MAX];
    bool best_intact;      /* The best place so far has lost nothing. */
    bool best_single;      /* The best place so far is the backup of a single voter. */
    struct octo_path next; /* This is the backup of the place that is being examined. */
    struct octo_path kept; /* This is the backup of the best place so far. */
};

/* ---- The places ------------------------------------------------------------------------------ */

static bool of_single_voter(const struct octo_backup_file *backup)
{
    const struct octo_members *members = &backup->facts.members;

    return members->index == 0
               ? backup->founder_count == 1
               : octo_members_voting(members) == octo_members_find(members, backup->told.node);
}

static enum octo_err file_take(const struct recovery *recovery, const char *place,
                               struct octo_shim_backup *told, bool *single)
{
    const struct octo_storage *storage = recovery->storage;
    const char *next = recovery->next.text;
    struct octo_backup_file backup;

    enum octo_err err = octo_backup_file_open(storage, place, &backup);
    if (err != OCTO_ERR_OK)
        return err;
    *told = backup.told;
    *single = of_single_voter(&backup);
    octo_backup_file_close(storage, &backup);
    err = octo_path_create(storage, next, next);
    if (err != OCTO_ERR_OK)
        return err;
    err = storage->calls->copy(storage->context, place, next, 0);
    if (err == OCTO_ERR_OK)
        err = storage->calls->sync(storage->context, next);
    return octo_storage_check(storage, next, err);
}

static bool beyond(const struct octo_loss *loss, octo_term term, octo_index index)
{
    return loss->term > term || (loss->term == term && loss->index > index);
}

static enum octo_err directory_take(struct recovery *recovery, const char *place,
                                    struct octo_shim_backup *told, struct octo_loss *loss)
{
    struct octo_storage storage = *recovery->storage;

    storage.accepts_stale = true; /* The places are compared afterwards. */
    const enum octo_err err = octo_backup_salvage(&storage, place, recovery->next.text, told, loss);

    if (beyond(loss, recovery->loss.term, recovery->loss.index))
        recovery->loss = *loss;
    if (err == OCTO_ERR_OK && loss->index == 0 && told->node != 0 &&
        told->node > recovery->intact[octo_slot(told->node) - 1])
        recovery->intact[octo_slot(told->node) - 1] = told->node;
    return err;
}

/* A single voter never truncates its log, so the index orders its states. */
static bool replaces_best(const struct recovery *recovery, const struct octo_shim_backup *told,
                          bool single)
{
    const struct octo_shim_backup *best = &recovery->survivors->told[recovery->survivors->best];

    if (told->node != best->node || !(single || recovery->best_single))
        return octo_backup_is_ahead(told, best);
    return told->index > best->index || (told->index == best->index && told->term < best->term);
}

static enum octo_err place_examine(struct recovery *recovery, uint32_t i)
{
    const struct octo_storage *storage = recovery->storage;
    struct octo_survivors *survivors = recovery->survivors;
    const char *place = survivors->places[i];
    struct octo_shim_backup *told = survivors->told;
    struct octo_loss loss = {.index = 0};
    bool single = false;
    const enum octo_err err = octo_path_is_directory(storage, place)
                                  ? directory_take(recovery, place, &told[i], &loss)
                                  : file_take(recovery, place, &told[i], &single);

    if (err != OCTO_ERR_OK)
        return err;
    if (told[i].cluster != told[0].cluster)
        return octo_storage_fail(storage, OCTO_ERR_CLUSTER,
                                 "%s: this belongs to another cluster than the first", place);
    octo_assert(i == 0 || survivors->best < i);
    if (told[i].index == 0 || (i > 0 && !replaces_best(recovery, &told[i], single)))
        return OCTO_ERR_OK;
    survivors->best = i;
    recovery->best_intact = loss.index == 0;
    recovery->best_single = single;
    return octo_storage_check(
        storage, recovery->kept.text,
        storage->calls->rename(storage->context, recovery->next.text, recovery->kept.text));
}

/* ---- Refusals -------------------------------------------------------------------------------- */

static bool has_directory(const struct recovery *recovery, octo_node_id node)
{
    const struct octo_survivors *survivors = recovery->survivors;

    for (uint32_t i = 0; i < survivors->count; i++)
        if (survivors->told[i].node == node &&
            octo_path_is_directory(recovery->storage, survivors->places[i]))
            return true;
    return false;
}

/* A cluster that still has a majority has lost nothing, and needs no recovery. Nodes that have lost
 * entries count only if they can elect an intact one, which then sends them those entries. */
static enum octo_err majority_refuse(const struct recovery *recovery,
                                     const struct octo_shim_backup *best, const char *file)
{
    const bool heals = recovery->best_intact && !beyond(&recovery->loss, best->term, best->index);
    uint32_t voters = 0;
    uint32_t present = 0;

    for (uint32_t slot = 1; slot <= OCTO_NODES_MAX; slot++) {
        const octo_node_id voter = best->voters[slot - 1];
        voters += voter != 0;
        present += voter != 0 &&
                   (heals ? has_directory(recovery, voter) : recovery->intact[slot - 1] == voter);
    }
    if (present <= voters / 2)
        return OCTO_ERR_OK;
    return octo_storage_fail(recovery->storage, OCTO_ERR_RANGE,
                             "%s: %u of the cluster's %u nodes are there, a majority: start them, "
                             "and nothing is lost",
                             file, present, voters);
}

/* This describes a loss even if the operator has accepted it. */
static enum octo_err loss_refuse(const struct recovery *recovery,
                                 const struct octo_shim_backup *best)
{
    const struct octo_loss *loss = &recovery->loss;
    const bool accepted = recovery->survivors->accepts_loss;
    char extent[96] = "an unknown number of entries";

    if (best->index == 0)
        return octo_storage_fail(recovery->storage, OCTO_ERR_DAMAGED,
                                 "nothing is left: there is no intact snapshot, and the beginning "
                                 "of the log is lost. Restore an earlier backup, unless the "
                                 "cluster has further nodes");
    const bool unproven =
        recovery->best_single && best->node == loss->node && best->term > loss->term;
    if (!unproven && !beyond(loss, best->term, best->index))
        return OCTO_ERR_OK;
    recovery->survivors->loss = *loss;
    if (loss->index != OCTO_LOSS_UNKNOWN)
        (void)snprintf(extent, sizeof extent, "entries up to %" PRIu64 " (term %" PRIu64 ")",
                       loss->index, loss->term);
    const enum octo_err err = octo_storage_fail(
        recovery->storage, OCTO_ERR_DAMAGED,
        "node %u has lost %s that it may have acknowledged, and what is left ends at entry %" PRIu64
        " (term %" PRIu64 ")%s%s",
        loss->node, extent, best->index, best->term,
        accepted ? ""
                 : ". If there are further nodes or newer backups, give those too. To save what "
                   "is left and give up all later writes, add --accept-loss",
        accepted || recovery->storage->machine == NULL
            ? ""
            : ", or set accepts_loss for octo_shim_recover_from");
    return accepted ? OCTO_ERR_OK : err;
}

/* ---- The command ----------------------------------------------------------------------------- */

enum octo_err octo_backup_recover(const struct octo_storage *storage,
                                  struct octo_survivors *survivors, const char *file)
{
    struct recovery recovery = {.storage = storage, .survivors = survivors};

    survivors->best = 0;
    survivors->loss = (struct octo_loss){.index = 0};
    if (survivors->count == 0)
        return octo_storage_fail(storage, OCTO_ERR_RANGE, "no directory or backup was given");
    (void)octo_path_beside(&recovery.next, file, ".next");
    if (strlen(octo_path_beside(&recovery.kept, file, ".best")) >= OCTO_PATH_BYTES_MAX)
        return octo_storage_fail(storage, OCTO_ERR_RANGE, "%s: the name is too long", file);
    enum octo_err err = octo_backup_name_check(storage, file);
    if (err != OCTO_ERR_OK)
        return err;
    for (uint32_t i = 0; i < survivors->count && err == OCTO_ERR_OK; i++)
        err = place_examine(&recovery, i);
    if (err == OCTO_ERR_OK)
        err = majority_refuse(&recovery, &survivors->told[survivors->best], file);
    if (err == OCTO_ERR_OK)
        err = loss_refuse(&recovery, &survivors->told[survivors->best]);
    if (err == OCTO_ERR_OK)
        err = octo_backup_publish(storage, recovery.kept.text, file,
                                  &survivors->told[survivors->best]);
    (void)storage->calls->remove(storage->context, recovery.next.text);
    (void)storage->calls->remove(storage->context, recovery.kept.text);
    return err;
}
