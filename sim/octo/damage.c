/* A node that has lost data recovers from its peers. It may give up only in the cases that
 * docs/kernel/guarantees.md lists, so the oracles' reader has to find one of them on its disk:
 *
 *     VOTE_UNKNOWN   a pair of vote copies has no valid one
 *     DAMAGED        the log has the truncation records of more boots than a boot can keep
 *     FULL           the log is too long for the node, as after the loss of a snapshot
 */
#include "oracle/raft/raft.h"
#include "sim/faults/exempt.h"
#include "sim/octo/replicas.h"
#include "vfs/peek/peek.h"

#define TRUNCATIONS_MAX 256u /* docs/kernel/guarantees.md, "Known limitations" */

/* Returns true if a sector of such a file is corrupted, and fills *rot. UINT64_MAX is any sector.
 */
static bool rot_find(const struct octo_simdisk *disk, uint8_t kind, uint64_t sector,
                     struct octo_simdisk_rot *rot)
{
    for (uint32_t at = 0; octo_simdisk_rotten(disk, &at, rot);) {
        if (rot->file.kind == kind && (sector == UINT64_MAX || rot->sector == sector))
            return true;
    }
    return false;
}

/* Durable images leave out silent corruption. This shows that of the vote file, as a boot sees it.
 */
static const uint8_t *sector_as_read(void *context, octo_node_id id, struct octo_file file,
                                     uint64_t sector)
{
    const struct octo_simdisk *const disk = ((const struct octo_world *)context)->hosts[id].disk;
    struct octo_simdisk_rot rot;

    if (file.kind == OCTO_FILE_VOTE && rot_find(disk, file.kind, sector, &rot))
        return rot.bytes;
    return octo_simdisk_durable_sector(disk, file, sector);
}

/* A boot lists the current directory. The durable one may still name a file that an earlier boot
 * has removed before it halted, such as a snapshot that it could not read. The snapshot that a boot
 * loads has a durable name by the time it reads the log. */
static uint32_t files_as_listed(void *context, octo_node_id id, uint8_t kind, uint32_t *numbers,
                                uint32_t count)
{
    const struct octo_simdisk *const disk = ((const struct octo_world *)context)->hosts[id].disk;
    uint32_t listed[SIMDISK_PEEK_FILES_MAX];
    const uint32_t total = simdisk_peek_files(disk, kind, listed);

    for (uint32_t i = 0; i < total && i < count; i++)
        numbers[i] = listed[i];
    return total;
}

/* After a kill, the page cache holds more than the image, so half of each limit is enough. */
static bool log_too_long(const struct octo_config *config, const struct octo_disk_survey *survey)
{
    return 2 * survey->entries >= config->log_entries_max ||
           2 * survey->entry_bytes >= config->log_bytes_max ||
           survey->segments >= config->segments_max;
}

/* Returns true if reads may have kept valid data from this boot. It gives up a sector that fails
 * too often. On a node that may lose data, both reads of an only copy can also be misdirected. */
static bool reads_failed(const struct octo_world *world, octo_node_id id)
{
    const struct replica *const replica = &replicas_of(world)->nodes[id];

    return harmed(world, 1u << id, HARM_DISK_ERROR, replica->began) &&
           (world->options.unbounded || harmed(world, 1u << id, HARM_DATA_LOST, replica->began) ||
            octo_node_marks(replica->node)[OCTO_MARK_SECTOR_UNREADABLE] != 0);
}

bool damage_disputed(struct octo_world *world, octo_node_id id, enum octo_err reason)
{
    struct octo_replicas *const replicas = replicas_of(world);
    struct octo_images images = replicas->images;
    struct octo_simdisk_rot rot;

    if (reason != OCTO_ERR_DAMAGED && reason != OCTO_ERR_VOTE_UNKNOWN && reason != OCTO_ERR_FULL)
        return false;
    images.sector = sector_as_read;
    images.files = files_as_listed;
    const struct octo_disk_survey survey = octo_oracles_survey(replicas->oracles, id, &images);
    if (reason == OCTO_ERR_DAMAGED)
        return survey.truncations < TRUNCATIONS_MAX;
    if (reads_failed(world, id))
        return false;
    if (reason == OCTO_ERR_VOTE_UNKNOWN)
        return survey.vote_known;
    return !log_too_long(&replicas->config, &survey) &&
           !rot_find(world->hosts[id].disk, OCTO_FILE_SNAPSHOT, UINT64_MAX, &rot);
}
