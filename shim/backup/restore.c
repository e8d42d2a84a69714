/* A backup becomes a new node's directory. The snapshot goes there first, as the new cluster's;
 * then the directory is formatted like any other, and the node, which finds a snapshot that its log
 * does not reach, has its log go on from there. So nothing but the state comes back: no vote, no
 * session, no entry. */
#include "shim/backup/restore.h"
#include "shim/system/machine_file.h"
#include "shim/backup/backup.h"
#include "shim/system/error_text.h"
#include "shim/backup/format.h"
#include "shim/system/node_files.h"
#include "server/process/options.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define MARK     "restoring" /* there while the directory is half made */
#define SNAPSHOT "snapshot-0000000001"

/* ---- Identity -------------------------------------------------------------------------------- */

/* The upper half tells the settings' cluster, the lower one the backup. */
static uint64_t upper(uint64_t cluster_id)
{
    return (octo_mix(cluster_id) | 1ull << 63) >> 32 << 32;
}

uint64_t octo_restored_cluster(uint64_t cluster_id, uint64_t backup)
{
    return upper(cluster_id) | (uint32_t)octo_mix(backup ^ octo_mix(cluster_id));
}

uint64_t octo_cluster_of(const char *directory, uint64_t cluster_id)
{
    const int folder = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    struct octo_owner owner;
    const bool there = folder >= 0 && octo_node_owner(folder, &owner);

    if (folder >= 0)
        close(folder);
    return there && owner.cluster >> 32 << 32 == upper(cluster_id) ? owner.cluster : cluster_id;
}

bool octo_restore_ended(const char *directory, char *why, size_t why_bytes)
{
    const struct octo_complaint complaint = {directory, why, why_bytes};
    const int folder = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    const bool ended = folder < 0 || faccessat(folder, MARK, F_OK, AT_SYMLINK_NOFOLLOW) != 0;

    if (folder >= 0)
        close(folder);
    if (!ended)
        (void)octo_complain(&complaint, OCTO_ERR_UNFORMATTED,
                            "octoctl restore has not ended there: run it again");
    return ended;
}

/* ---- The directory --------------------------------------------------------------------------- */

struct making {
    struct octo_core *core;
    const struct octo_backup *backup;
    int directory;
    struct octo_complaint complaint;
};

/* Takes an empty directory, or one where a restore was interrupted. */
static enum octo_err begin(const struct making *making)
{
    const bool interrupted = faccessat(making->directory, MARK, F_OK, AT_SYMLINK_NOFOLLOW) == 0;

    if (!interrupted && octo_node_files(making->directory, false) > 0)
        return octo_complain(&making->complaint, OCTO_ERR_IDENTITY,
                             "there is a node's data already. A backup is restored into a new "
                             "directory: move the old one away, and keep it until all is well");
    const int mark =
        openat(making->directory, MARK, O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (mark < 0)
        return octo_complain_system(&making->complaint);
    close(mark);
    if (interrupted)
        (void)octo_node_files(making->directory, true);
    return fsync(making->directory) == 0 ? OCTO_ERR_OK : octo_complain_system(&making->complaint);
}

static bool on_write(void *context, const uint8_t *bytes, uint32_t size)
{
    return fwrite(bytes, 1, size, context) == size;
}

static enum octo_err snapshot_write(const struct making *making)
{
    const struct octo_backup *backup = making->backup;
    const int file = openat(making->directory, SNAPSHOT,
                            O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, 0600);
    FILE *out = file < 0 ? NULL : fdopen(file, "wb");
    const struct octo_adoption adoption = {
        .cluster = making->core->config.cluster_id, .context = out, .write = on_write};

    if (out == NULL)
        return octo_complain_system(&making->complaint);
    enum octo_err err =
        octo_snapshot_adopt(backup->snapshot, backup->told.bytes, backup->room, &adoption);
    if (err == OCTO_ERR_OK && (fflush(out) != 0 || fsync(file) != 0))
        err = OCTO_ERR_IO;
    if (err != OCTO_ERR_OK)
        (void)octo_complain_system(&making->complaint);
    return fclose(out) == 0 ? err : OCTO_ERR_IO;
}

/* The mark goes last: from then on the directory is a node's. */
static enum octo_err finish(const struct making *making)
{
    const struct octo_node_view *view = &making->core->view;

    if (view->snapshot != making->backup->told.index || view->applied != view->snapshot)
        return octo_complain(&making->complaint, OCTO_ERR_DAMAGED,
                             "the node does not find what was restored");
    if (unlinkat(making->directory, MARK, 0) != 0 || fsync(making->directory) != 0)
        return octo_complain_system(&making->complaint);
    return OCTO_ERR_OK;
}

static enum octo_err make(const struct making *making)
{
    enum octo_err err = begin(making);

    if (err != OCTO_ERR_OK)
        return err;
    err = snapshot_write(making);
    if (err == OCTO_ERR_OK)
        err = octo_format(making->core, making->complaint.why, making->complaint.why_bytes);
    if (err == OCTO_ERR_OK)
        err = finish(making);
    if (err != OCTO_ERR_OK) {
        (void)octo_node_files(making->directory, true);
        (void)unlinkat(making->directory, MARK, 0);
        octo_claim_drop(making->core->directory);
    }
    return err;
}

/* ---- Room ------------------------------------------------------------------------------------ */

/* The state was made under limits that the new node needs room for. */
static enum octo_err room_check(const struct octo_core *core, const struct octo_limits *limits,
                                char *why, size_t why_bytes)
{
    const enum octo_err err = octo_limits_room(limits, &core->config);
    const char *setting = err == OCTO_ERR_ROOM_SESSIONS  ? "sessions-max"
                          : err == OCTO_ERR_ROOM_RESULTS ? "request-bytes-max"
                                                         : "memory-bytes";

    if (err != OCTO_ERR_OK)
        (void)snprintf(why, why_bytes,
                       "%s: the cluster of the backup had more room. Set it as it was there "
                       "(memory %u MiB, sessions %u), or higher",
                       setting, limits->machine_memory_bytes >> 20, limits->sessions_max);
    return err;
}

static enum octo_err restore(struct octo_core *core, const struct octo_backup *backup, char *why,
                             size_t why_bytes)
{
    struct making making = {
        .core = core, .backup = backup, .complaint = {core->directory, why, why_bytes}};
    const bool there = access(core->directory, F_OK) == 0;

    core->config.cluster_id = octo_restored_cluster(core->config.cluster_id, backup->name);
    enum octo_err err = room_check(core, &backup->limits, why, why_bytes);
    if (err == OCTO_ERR_OK)
        err = octo_core_open(core, true, why, why_bytes);
    if (err != OCTO_ERR_OK)
        return err;
    making.directory = open(core->directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    err = making.directory < 0 ? octo_complain_system(&making.complaint) : make(&making);
    octo_core_close(core);
    if (err != OCTO_ERR_OK && !there) {
        (void)unlinkat(making.directory, "lock", 0);
        (void)rmdir(core->directory);
    }
    if (making.directory >= 0)
        close(making.directory);
    return err;
}

enum octo_err octo_shim_restore(const struct octo_shim_options *options, const char *file,
                                struct octo_shim_backup *told, char *why, size_t why_bytes)
{
    struct octo_backup backup;
    enum octo_err err = octo_shim_check_new(options, true, why, why_bytes);

    if (err == OCTO_ERR_OK)
        err = octo_backup_open(file, &backup, why, why_bytes);
    if (err != OCTO_ERR_OK)
        return err;
    struct octo_core *core = octo_format_core(options, why, why_bytes);
    *told = backup.told;
    told->restored = octo_restored_cluster(options->cluster_id, backup.name);
    err = core == NULL ? OCTO_ERR_FULL : restore(core, &backup, why, why_bytes);
    free(core);
    octo_backup_close(&backup);
    return err;
}
