/* The backup of a running or stopped node.
 *
 * A running node takes a snapshot on request. The log of a stopped node may hold acknowledged
 * entries that are not in its snapshot, and only a leader knows how far it is committed. So a copy
 * of the node is started, and receives a forged append from a leader of the next term, which says
 * that the whole log is committed. No other node ever hears of that term. The copy never leads:
 * with entries of terms of its own, the backup would look more recent than the node's later writes.
 *
 * If the copy has lost acknowledged entries, a backup fails. A salvage starts a second copy, which
 * also has the snapshot before the current one, and commits what is left of its log.
 */
#include "server/backup/backup_file.h"
#include "server/backup/runner.h"
#include "server/backup/salvage.h"
#include "server/process/options.h"

#include <stdio.h>

#define COPY_MARK     "copy"              /* The directory is a scratch copy, and may be removed. */
#define TIMEOUT_NS    (600 * OCTO_SECOND) /* A log of a million entries is applied in seconds. */
#define HEARTBEAT_NS  (50 * OCTO_MS)
#define ATTEMPTS      16u /* Each limit, and the log, may turn out to be too small. */
#define MESSAGE_BYTES 256u

struct stopped {
    const struct octo_storage *storage;
    const char *directory; /* This is the node's own directory, which stays unchanged. */
    const char *copy;
    struct octo_owner owner;
    uint32_t log_doublings; /* The node may have had a larger log than the limits suggest. */
    bool log_full;          /* The last attempt showed that. */
    struct octo_loss loss;  /* The first copy has shown this. */
    bool salvages;          /* This is the second copy. */
    bool had_snapshot;      /* A copy has started from one. */

    /* These results are as of the last entry in the log. */
    octo_index index;
    octo_node_id voters[OCTO_NODES_MAX];
};

/* ---- The copy of the node -------------------------------------------------------------------- */

static octo_node_id forged_leader(const struct octo_runner *runner)
{
    const uint32_t own = octo_slot(runner->config.node_id);
    struct octo_members members;

    octo_node_members(runner->node, &members);
    for (uint32_t slot = 1; slot <= OCTO_NODES_MAX; slot++) {
        if (slot != own && (octo_members_voting(&members) & octo_members_bit(slot)) != 0)
            return members.items[slot - 1].id;
    }
    /* A node follows any leader, because its log may end before that one was added. */
    return own % OCTO_NODES_MAX + 1;
}

static void commit_log(struct octo_runner *runner)
{
    const octo_node_id leader = forged_leader(runner);
    const struct octo_node_view *view = &runner->view;
    struct octo_entry last;

    octo_assert(leader != runner->config.node_id);
    if (!octo_node_entry(runner->node, view->last, &last))
        last.term = view->base_term;
    const bool follows = view->role == OCTO_ROLE_FOLLOWER && view->leader != 0;
    const struct octo_message message = {
        .type = OCTO_MESSAGE_APPEND_REQUEST,
        .from = leader,
        .to = runner->config.node_id,
        .term = follows ? view->term : view->term + 1,
        .append_request = {.prev_index = view->last,
                           .prev_term = last.term,
                           .commit = view->last,
                           .round = 1},
    };
    uint8_t bytes[MESSAGE_BYTES];
    const uint32_t size =
        octo_message_encode(&message, runner->config.cluster_id, bytes, sizeof bytes);
    struct octo_event event = {.kind = OCTO_EVENT_MESSAGE,
                               .message = {.bytes = bytes, .size = size}};

    octo_assert(size > 0);
    octo_runner_step(runner, &event);
}

/* This has the node commit its log, and take a snapshot once it has applied all of it. */
static void urge(struct octo_runner *runner)
{
    struct octo_event snapshot = {.kind = OCTO_EVENT_SNAPSHOT};

    octo_assert(runner->view.role != OCTO_ROLE_STARTING);
    if (runner->view.commit < runner->view.last)
        commit_log(runner);
    if (runner->view.applied == runner->view.last)
        octo_runner_step(runner, &snapshot);
}

static enum octo_err loss_refuse(struct stopped *stopped, const struct octo_node_view *view)
{
    stopped->loss = (struct octo_loss){
        .node = stopped->owner.node, .term = view->floor_term, .index = view->floor_index};
    return octo_storage_fail(stopped->storage, OCTO_ERR_DAMAGED,
                             "%s: the node has lost acknowledged entries. If the cluster has an "
                             "intact node, back that up. Otherwise octoctl recover says what is "
                             "lost, and saves what is left",
                             stopped->directory);
}

/* This steps the node until its snapshot covers its whole log. */
static enum octo_err snapshot_log(struct stopped *stopped, struct octo_runner *runner)
{
    const struct octo_storage *storage = stopped->storage;
    const struct octo_node_view *view = &runner->view;
    const octo_time_ns end = storage->calls->now(storage->context) +
                             TIMEOUT_NS * (1 + runner->config.machine_memory_gib);
    octo_time_ns urge_at = 0;

    octo_runner_boot(runner, false);
    while (runner->halted == OCTO_ERR_OK) {
        const octo_time_ns now = storage->calls->now(storage->context);
        if (now >= end)
            return octo_storage_fail(storage, OCTO_ERR_IO,
                                     "%s: it takes too long: does the disk answer?",
                                     stopped->directory);
        stopped->had_snapshot |= urge_at == 0 && view->snapshot != 0;
        if (view->role == OCTO_ROLE_STARTING) {
            octo_runner_advance(runner, end);
        } else if (view->floor_index != 0 && !stopped->salvages) {
            return loss_refuse(stopped, view);
        } else if (view->applied == view->last && view->snapshot == view->last) {
            stopped->index = view->last;
            return OCTO_ERR_OK;
        } else if (view->role == OCTO_ROLE_CANDIDATE) {
            commit_log(runner); /* The only voter would lead as soon as its vote is durable. */
        } else if (now >= urge_at) {
            urge_at = now + HEARTBEAT_NS;
            urge(runner);
        } else {
            octo_runner_advance(runner, urge_at);
        }
    }
    runner->directory = stopped->directory; /* The copy is gone when the operator reads this. */
    return octo_runner_explain(runner, runner->halted);
}

/* This runs the copy with the capacity for *limits, and stores the limits that it finds there. */
static enum octo_err attempt(struct stopped *stopped, struct octo_limits *limits)
{
    struct octo_shim_options options = octo_shim_space(limits);
    struct octo_runner runner;
    struct octo_members members;

    stopped->log_full = false;
    options.directory = stopped->copy;
    options.machine = stopped->storage->machine;
    options.cluster_id = stopped->owner.cluster;
    options.node_id = stopped->owner.node;
    octo_runner_init(&runner, stopped->storage, &options);
    runner.config.node_count = stopped->owner.nodes;
    for (uint32_t i = 0;
         i < stopped->log_doublings && runner.config.log_growth < OCTO_LOG_GROWTH_MAX; i++) {
        runner.config.log_growth =
            (uint32_t)octo_min_u64(2 * runner.config.log_growth, OCTO_LOG_GROWTH_MAX);
        runner.config.segments_max *= 2;
    }
    enum octo_err err = octo_runner_open(&runner, false);
    if (err != OCTO_ERR_OK)
        return err;
    err = snapshot_log(stopped, &runner);
    stopped->log_full =
        runner.halted == OCTO_ERR_FULL && runner.config.log_growth < OCTO_LOG_GROWTH_MAX;
    stopped->log_doublings += stopped->log_full;
    if (!stopped->log_full)
        octo_node_limits(runner.node, limits);
    /* A log that ends before the cluster's first limits holds no command. An older cluster's
     * snapshot may lack limits too, but has data. */
    if (stopped->salvages && !stopped->had_snapshot && octo_limits_none(limits, &runner.config))
        stopped->index = 0;
    octo_node_members(runner.node, &members);
    octo_runner_close(&runner);
    const uint32_t voters = members.outgoing != 0 ? 0 : members.voters;
    for (uint32_t slot = 1; slot <= OCTO_NODES_MAX; slot++)
        stopped->voters[slot - 1] =
            (voters & octo_members_bit(slot)) != 0 ? members.items[slot - 1].id : 0;
    return err;
}

static bool lacks_capacity(enum octo_err err)
{
    return err == OCTO_ERR_ROOM_SESSIONS || err == OCTO_ERR_ROOM_RESULTS ||
           err == OCTO_ERR_ROOM_MEMORY;
}

static enum octo_err copy_run(struct stopped *stopped)
{
    const struct octo_storage *storage = stopped->storage;

    if (!octo_directory_owner(storage, stopped->copy, &stopped->owner))
        return octo_storage_fail(storage, OCTO_ERR_UNFORMATTED,
                                 "%s: the directory holds no data of a node, or its identity is "
                                 "damaged: octoctl wal explain says more",
                                 stopped->directory);
    struct octo_limits limits = stopped->owner.limits;
    enum octo_err err = attempt(stopped, &limits);
    for (uint32_t i = 1; i < ATTEMPTS && (lacks_capacity(err) || stopped->log_full); i++)
        err = attempt(stopped, &limits);
    if (err == OCTO_ERR_OK && stopped->index == 0 && !stopped->salvages)
        return octo_storage_fail(storage, OCTO_ERR_NOT_FOUND,
                                 "%s: the node was never part of a cluster that ran: there is "
                                 "nothing to back up",
                                 stopped->directory);
    return err;
}

/* ---- After a crash in apply ------------------------------------------------------------------ */

/* Returns the entry in which the node's process died, or 0. */
static octo_index crashed_index(const struct octo_storage *storage, const char *directory)
{
    struct octo_apply_record record;
    struct octo_buffer bytes = {.bytes = (uint8_t *)&record, .capacity = sizeof record};
    struct octo_owner owner;
    struct octo_path path;

    if (storage->calls->read(storage->context, octo_path_in(&path, directory, OCTO_APPLY_FILE),
                             &bytes) != OCTO_ERR_OK ||
        bytes.size != sizeof record || !octo_directory_owner(storage, directory, &owner) ||
        record.owner != octo_apply_owner(owner.cluster, owner.node))
        return 0;
    return octo_apply_record_index(&record);
}

/* Nothing is applied here, so this needs no state machine: the node has left a snapshot. */
enum octo_err octo_backup_before_crash(const struct octo_storage *storage, const char *directory,
                                       const char *file, struct octo_shim_backup *told)
{
    enum octo_err err = octo_backup_name_check(storage, file);

    if (err != OCTO_ERR_OK)
        return err;
    err = storage->calls->lock(storage->context, directory);
    if (err == OCTO_ERR_LOCKED)
        return octo_storage_fail(storage, err, "%s: a process uses it: stop the node", directory);
    if (err != OCTO_ERR_OK)
        return octo_storage_check(storage, directory, err);
    const octo_index index = crashed_index(storage, directory);
    err = index != 0 ? octo_backup_file_write(storage, directory, index - 1, file, told)
                     : OCTO_ERR_NOT_FOUND;
    storage->calls->unlock(storage->context);
    if (index == 0)
        return octo_storage_fail(storage, err, "%s: no process has died there in an entry",
                                 directory);
    if (err == OCTO_ERR_NOT_FOUND && strncmp(storage->why, directory, strlen(directory)) == 0)
        return octo_storage_fail(storage, OCTO_ERR_NOT_READY,
                                 "%s: the state before entry %llu has no snapshot yet: start the "
                                 "node, wait until it logs apply-saved, and stop it",
                                 directory, (unsigned long long)index);
    return err;
}

/* ---- The scratch directory ------------------------------------------------------------------- */

/* A directory without the marker file was not created here, and is not removed. */
static void copy_remove(const struct octo_storage *storage, const char *copy)
{
    struct octo_path mark;
    struct octo_path lock;

    if (!octo_path_exists(storage, octo_path_in(&mark, copy, COPY_MARK)) ||
        octo_node_files_remove(storage, copy) != OCTO_ERR_OK)
        return;
    (void)storage->calls->remove(storage->context, octo_path_in(&lock, copy, OCTO_NAME_LOCK));
    (void)storage->calls->remove(storage->context, mark.text);
    (void)storage->calls->remove(storage->context, copy);
}

static enum octo_err machine_check(const struct octo_storage *storage, const char *directory)
{
    const struct octo_machine *machine = storage->machine;

    if (machine != NULL && (machine->snapshot == NULL || machine->restore == NULL))
        return octo_storage_fail(storage, OCTO_ERR_RANGE,
                                 "machine: a backup needs its functions snapshot and restore");
    if (machine != NULL)
        return octo_directory_machine(storage, directory, machine, false);
    if (octo_directory_machine(storage, directory, &octo_machine_kv, false) == OCTO_ERR_OK)
        return OCTO_ERR_OK;
    return octo_storage_fail(
        storage, OCTO_ERR_IDENTITY,
        "%s: it holds data of a machine that only its own program knows. Have that call "
        "octo_shim_recover_with or octo_shim_backup_flags (see \"Recovering from quorum loss\" in "
        "the manual). If the cluster has a quorum, you can also back the node up while it runs%s",
        directory,
        crashed_index(storage, directory) != 0 ? ". If an entry crashes it, use --before-crash"
                                               : "");
}

static enum octo_err copy_make(const struct stopped *stopped)
{
    const struct octo_storage *storage = stopped->storage;
    struct octo_path mark;

    enum octo_err err = storage->calls->make_directory(storage->context, stopped->copy);
    if (err == OCTO_ERR_OK)
        err = storage->calls->resize(storage->context,
                                     octo_path_in(&mark, stopped->copy, COPY_MARK), 0);
    if (err != OCTO_ERR_OK)
        return octo_storage_check(storage, stopped->copy, err);
    return octo_node_files_copy(storage, stopped->directory, stopped->copy);
}

/* A node reuses its previous snapshot as the spare file, whose content a boot ignores. Under
 * another number, the boot verifies it like any snapshot, and takes it if no intact one is newer.
 */
static enum octo_err spare_revive(const struct stopped *stopped)
{
    const struct octo_storage *storage = stopped->storage;
    char name[sizeof OCTO_NAME_SPARE];
    struct octo_path spare;
    struct octo_path path;
    uint32_t number = 0;

    if (!octo_path_exists(storage, octo_path_in(&spare, stopped->copy, OCTO_NAME_SPARE)))
        return OCTO_ERR_OK;
    do
        (void)snprintf(name, sizeof name, OCTO_NAME_SNAPSHOT "%010u", ++number);
    while (octo_path_exists(storage, octo_path_in(&path, stopped->copy, name)));
    return octo_storage_check(storage, stopped->copy,
                              storage->calls->rename(storage->context, spare.text, path.text));
}

/* The boot of the first copy has discarded entries that may connect to the previous snapshot. */
static enum octo_err copy_salvage(struct stopped *stopped)
{
    stopped->salvages = true;
    copy_remove(stopped->storage, stopped->copy);
    enum octo_err err = copy_make(stopped);
    if (err == OCTO_ERR_OK)
        err = spare_revive(stopped);
    return err == OCTO_ERR_OK ? copy_run(stopped) : err;
}

static enum octo_err copy_save(const struct stopped *stopped, const char *file,
                               struct octo_shim_backup *told)
{
    octo_assert(stopped->index != 0 || stopped->salvages); /* With 0, any snapshot would do. */
    if (stopped->index != 0)
        return octo_backup_file_write(stopped->storage, stopped->copy, stopped->index, file, told);
    *told =
        (struct octo_shim_backup){.cluster = stopped->owner.cluster, .node = stopped->owner.node};
    return OCTO_ERR_OK;
}

/* Only the log of a cluster's single voter is known to have all acknowledged writes. */
static enum octo_err staleness_refuse(const struct stopped *stopped)
{
    bool is_alone = stopped->voters[octo_slot(stopped->owner.node) - 1] != 0;

    for (uint32_t slot = 1; slot <= OCTO_NODES_MAX; slot++)
        is_alone &=
            stopped->voters[slot - 1] == 0 || stopped->voters[slot - 1] == stopped->owner.node;
    if (is_alone || stopped->storage->accepts_stale)
        return OCTO_ERR_OK;
    return octo_storage_fail(stopped->storage, OCTO_ERR_STALE,
                             "%s: the node is stopped, and the other members may have writes after "
                             "its entry %llu. Back up a node that runs, or add --accept-stale%s",
                             stopped->directory, (unsigned long long)stopped->index,
                             stopped->storage->machine != NULL ? " (OCTO_BACKUP_ACCEPT_STALE)"
                                                               : "");
}

/* The copy is beside the backup, where the operator has provided space. */
static enum octo_err stopped_take(const struct octo_storage *storage, const char *directory,
                                  const char *file, struct octo_shim_backup *told,
                                  struct octo_loss *loss)
{
    struct octo_path copy;
    struct stopped stopped = {
        .storage = storage, .directory = directory, .copy = octo_path_beside(&copy, file, ".node")};
    enum octo_err err = storage->calls->lock(storage->context, directory);

    if (err == OCTO_ERR_LOCKED)
        return octo_storage_fail(storage, err, "%s: a process uses it, and does not answer",
                                 directory);
    if (err != OCTO_ERR_OK)
        return octo_storage_check(storage, directory, err);
    copy_remove(storage, copy.text); /* A command that was killed may have left one. */
    err = octo_directory_complete(storage, directory);
    if (err == OCTO_ERR_OK)
        err = octo_directory_known(storage, directory);
    if (err == OCTO_ERR_OK)
        err = machine_check(storage, directory);
    if (err == OCTO_ERR_OK)
        err = copy_make(&stopped);
    if (err == OCTO_ERR_OK)
        err = copy_run(&stopped);
    if (loss != NULL && stopped.loss.index != 0) {
        *loss = stopped.loss;
        err = copy_salvage(&stopped);
    }
    storage->calls->unlock(storage->context);
    if (err == OCTO_ERR_OK)
        err = staleness_refuse(&stopped);
    if (err == OCTO_ERR_OK)
        err = copy_save(&stopped, file, told);
    memcpy(told->voters, stopped.voters, sizeof told->voters);
    copy_remove(storage, copy.text);
    return err;
}

enum octo_err octo_backup_take(const struct octo_storage *storage, const char *directory,
                               const char *file, struct octo_shim_backup *told)
{
    return octo_backup_salvage(storage, directory, file, told, NULL);
}

enum octo_err octo_backup_salvage(const struct octo_storage *storage, const char *directory,
                                  const char *file, struct octo_shim_backup *told,
                                  struct octo_loss *loss)
{
    octo_index index = 0;
    enum octo_err err = octo_backup_name_check(storage, file);

    if (err != OCTO_ERR_OK)
        return err;
    err = storage->calls->snapshot(storage->context, directory, &index);
    if (err == OCTO_ERR_OK)
        return octo_backup_file_write(storage, directory, index, file, told);
    if (err == OCTO_ERR_NOT_FOUND)
        return stopped_take(storage, directory, file, told, loss);
    return octo_storage_fail(storage, err, "%s%s", storage->calls->error(storage->context),
                             err == OCTO_ERR_NOT_READY
                                 ? ". Once it is stopped, the node gives all that its log holds"
                                 : "");
}
