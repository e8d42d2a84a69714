/* What is left of a cluster that lost its majority for good. Of several nodes the one whose log
 * ends last, by term and then by index, lacks the least: what the lost ones had acknowledged
 * reached either it, or none that is left. */
#include "shim/backup/backup.h"
#include "shim/system/error_text.h"
#include "shim/system/node_files.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#define PATH_BYTES 4096u

static bool is_directory(const char *place)
{
    struct stat about;

    return stat(place, &about) == 0 && S_ISDIR(about.st_mode);
}

/* A majority that is there has lost nothing. */
static enum octo_err majority_refuse(const char *const *places, uint32_t count,
                                     const struct octo_shim_backup *told,
                                     const struct octo_shim_backup *best,
                                     const struct octo_complaint *complaint)
{
    uint32_t voters = 0;
    uint32_t there = 0;
    char text[128];

    for (uint32_t slot = 1; slot <= OCTO_NODES_MAX; slot++) {
        const octo_node_id voter = best->voters[slot - 1];
        uint32_t i = 0;
        while (i < count && !(told[i].node == voter && is_directory(places[i])))
            i++;
        voters += voter != 0;
        there += voter != 0 && i < count;
    }
    if (there <= voters / 2)
        return OCTO_ERR_OK;
    (void)snprintf(text, sizeof text,
                   "%u of the cluster's %u nodes are there, a majority: start them, and nothing is "
                   "lost",
                   there, voters);
    return octo_complain(complaint, OCTO_ERR_RANGE, text);
}

/* Makes `part` a backup of what is at `place`: a node's directory, or a backup. */
static enum octo_err take(const char *place, const char *part, struct octo_shim_backup *told,
                          char *why, size_t why_bytes)
{
    const struct octo_complaint complaint = {part, why, why_bytes};
    struct octo_backup backup;

    if (is_directory(place))
        return octo_shim_backup(place, part, told, why, why_bytes);
    enum octo_err err = octo_backup_open(place, &backup, why, why_bytes);
    if (err != OCTO_ERR_OK)
        return err;
    *told = backup.told;
    octo_backup_close(&backup);
    const int from = open(place, O_RDONLY | O_CLOEXEC);
    const int to = open(part, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (from < 0 || to < 0 || !octo_file_copy(from, to) || fsync(to) != 0)
        err = octo_complain_system(&complaint);
    if (from >= 0)
        close(from);
    if (to >= 0)
        close(to);
    return err;
}

static bool ahead(const struct octo_shim_backup *a, const struct octo_shim_backup *b)
{
    return a->term > b->term || (a->term == b->term && a->index > b->index);
}

static enum octo_err cluster_check(const char *place, const struct octo_shim_backup *first,
                                   const struct octo_shim_backup *other, char *why,
                                   size_t why_bytes)
{
    const struct octo_complaint complaint = {place, why, why_bytes};

    if (other->cluster == first->cluster)
        return OCTO_ERR_OK;
    return octo_complain(&complaint, OCTO_ERR_CLUSTER, "this is of another cluster than the first");
}

enum octo_err octo_shim_recover(const char *const *places, uint32_t count, const char *file,
                                struct octo_shim_backup *told, uint32_t *best, char *why,
                                size_t why_bytes)
{
    const struct octo_complaint complaint = {file, why, why_bytes};
    char kept[PATH_BYTES];
    char next[PATH_BYTES];

    octo_assert(count > 0);
    *best = 0;
    if ((size_t)snprintf(kept, sizeof kept, "%s.best", file) >= sizeof kept)
        return octo_complain(&complaint, OCTO_ERR_RANGE, "the name is too long");
    (void)snprintf(next, sizeof next, "%s.next", file);
    enum octo_err err = OCTO_ERR_OK;
    for (uint32_t i = 0; i < count && err == OCTO_ERR_OK; i++) {
        err = take(places[i], next, &told[i], why, why_bytes);
        if (err == OCTO_ERR_OK)
            err = cluster_check(places[i], &told[0], &told[i], why, why_bytes);
        if (err != OCTO_ERR_OK || (i > 0 && !ahead(&told[i], &told[*best])))
            continue;
        *best = i;
        if (rename(next, kept) != 0)
            err = octo_complain_system(&complaint);
    }
    if (err == OCTO_ERR_OK)
        err = majority_refuse(places, count, told, &told[*best], &complaint);
    if (err == OCTO_ERR_OK && (rename(kept, file) != 0 || !octo_backup_named(file)))
        err = octo_complain_system(&complaint);
    (void)unlink(next);
    (void)unlink(kept);
    return err;
}
