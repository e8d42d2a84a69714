/* The errors of file operations. Whether one occurs follows the same rules as on the disks of
 * Octo's own nodes. FILE_FAULT decisions add what a real file system makes of it. */
#include "sim/files/volume.h"
#include "sim/world/disk.h"
#include "sim/world/survey.h"

#include <errno.h>
#include <inttypes.h>

#define PARTIAL_SYNC_PPM 600000u
#define LATE_ERROR_PPM   500000u
#define EVICTION_PPM     250000u
#define SHORT_WRITE_PPM  500000u
#define NO_INODE_PPM     125000u

/* These are answers to the disk's questions; see vfs/vfs.h. */
enum { SYNC_EVICTS = 1, SYNC_KEEPS };
enum { WRITE_NOTHING = 1, WRITE_PART, WRITE_SHORT };

struct call {
    struct fs_volume *volume;
    struct fs_operation *operation;
    struct octo_fs_request *request; /* of the operation */
    struct fs_inode *file;
    const char *path;
    struct octo_disk_question question;
};

static uint64_t ask(const struct call *call, enum octo_disk_chance_kind kind)
{
    static const struct {
        enum octo_disk_chance_kind kind;
        uint8_t answer;
    } forced[IO_READ_FAILED] = {
        [IO_WRITE_FAILED] = {OCTO_CHANCE_WRITE_ERROR, WRITE_NOTHING},
        [IO_PARTLY_WRITTEN] = {OCTO_CHANCE_WRITE_ERROR, WRITE_PART},
        [IO_SHORT_WRITE] = {OCTO_CHANCE_WRITE_ERROR, WRITE_SHORT},
        [IO_NO_SPACE] = {OCTO_CHANCE_NO_SPACE, 1},
        [IO_PAGES_DROPPED] = {OCTO_CHANCE_SYNC_ERROR, SYNC_EVICTS},
        [IO_PAGES_NEVER_DURABLE] = {OCTO_CHANCE_SYNC_ERROR, SYNC_KEEPS},
    };
    const uint32_t fault = call->volume->forced;
    struct octo_disk_question question = call->question;

    if (fault != 0 && forced[fault - 1].kind == kind)
        return forced[fault - 1].answer;
    if (fault != 0 && kind != OCTO_CHANCE_NO_SPACE) /* A full disk may refuse a short write too. */
        return 0;
    question.kind = kind;
    const uint64_t answer = kind == OCTO_CHANCE_WRITE_ERROR || kind == OCTO_CHANCE_SYNC_ERROR
                                ? simfs_rate_ask(call->volume, &question)
                                : call->volume->host->disk_host.ask(call->volume->host, &question);
    if (answer != 0 && kind != OCTO_CHANCE_NO_SPACE && kind != OCTO_CHANCE_SHORT_READ)
        SURVEY_TELL(call->volume->world, failed, FS_DETAIL + call->request->op, call->path);
    return answer;
}

/* `seed` is NULL if the decision has no value. */
static bool happens(const struct call *call, uint32_t detail, uint32_t ppm, uint64_t *seed)
{
    struct octo_world *const world = call->volume->world;
    const struct octo_key key = simfs_key(call->volume, OCTO_DECIDE_FILE_FAULT, detail, call->path);
    uint64_t bits;

    if (!world_chance(world, &key, ppm, false, &bits))
        return false;
    if (seed != NULL)
        *seed = world_value(world, VALUE_SEED, bits & UINT32_MAX);
    return true;
}

static void evict_maybe(const struct call *call)
{
    if (call->file == NULL || call->file->content.failed_pages == 0 ||
        !happens(call, FS_DETAIL_EVICTION, EVICTION_PPM, NULL))
        return;
    text_request(call->volume->world, call->volume->host->id, "  file", "evict %s pages=%" PRIu64,
                 call->path, call->file->content.failed_pages);
    simfs_evict(&call->volume->fs, call->file);
}

static bool read_fails(const struct call *call)
{
    if (ask(call, OCTO_CHANCE_READ_ERROR) != 0)
        return true;
    if (call->request->size > 1 && ask(call, OCTO_CHANCE_SHORT_READ) != 0)
        call->request->size /= 2;
    return false;
}

/* Rebello et al., ATC 2020: the pages that fail are marked clean, and the others are written. Only
 * ext4 with data=journal reports the error late. */
static bool sync_fails(const struct call *call, int64_t *result)
{
    struct fs *const fs = &call->volume->fs;
    const uint64_t answer = ask(call, OCTO_CHANCE_SYNC_ERROR);
    uint64_t seed = 0;

    if (answer == 0 || call->file == NULL)
        return answer != 0;
    const bool partial = happens(call, FS_DETAIL_PARTIAL_SYNC, PARTIAL_SYNC_PPM, &seed);
    const bool reported = call->operation->descriptor->errors_seen == call->file->errors;
    if (!simfs_sync_fails(fs, call->file, !partial, seed)) {
        (void)simfs_error_take(call->operation->descriptor);
        return true;
    }
    if (text_watched(call->volume->world))
        text_request(call->volume->world, call->volume->host->id, "  file",
                     "unwritten %s pages=%" PRIu64, call->path, call->file->content.failed_pages);
    if (answer == SYNC_EVICTS)
        simfs_evict(fs, call->file);
    const bool late = partial && reported && call->volume->late_errors &&
                      happens(call, FS_DETAIL_LATE_ERROR, LATE_ERROR_PPM, NULL);
    *result = late ? 0 : simfs_error_take(call->operation->descriptor);
    return true;
}

uint64_t simfs_part_of(const struct fs_volume *volume, const struct fs_operation *operation)
{
    const uint64_t half = operation->request.size / 2;

    if (operation->request.op != OCTO_FS_WRITE)
        return 0;
    if (!volume->fails_as_linux || !volume->fs.rules.blocks)
        return half;
    const uint64_t to_next = FS_BLOCK - simfs_offset(operation) % FS_BLOCK;
    if (to_next >= operation->request.size)
        return 0;
    return half > to_next ? to_next + (half - to_next) / FS_BLOCK * FS_BLOCK : to_next;
}

static bool continues_failed_write(const struct call *call)
{
    struct fs_volume *const volume = call->volume;

    if (call->request->op != OCTO_FS_WRITE || call->file->number != volume->unfinished.inode)
        return false;
    volume->unfinished.inode = 0;
    return simfs_offset(call->operation) == volume->unfinished.offset &&
           !world_healed(volume->world);
}

static bool change_fails(const struct call *call)
{
    const uint64_t answer = ask(call, OCTO_CHANCE_WRITE_ERROR);
    const uint64_t part = answer > WRITE_NOTHING ? simfs_part_of(call->volume, call->operation) : 0;

    if (continues_failed_write(call))
        return true;
    if (part == 0)
        return answer != 0;
    call->request->size = part;
    if (answer == WRITE_SHORT)
        return false;
    if ((call->request->flags & FS_WRITE_BUFFERED) != 0) {
        call->volume->unfinished.inode = call->file->number;
        call->volume->unfinished.offset = simfs_offset(call->operation) + part;
        return false;
    }
    (void)simfs_apply(&call->volume->fs, call->operation, 0);
    return true;
}

/* An empty file needs no block, and its directory seldom needs another. */
static bool takes_name(const struct call *call)
{
    const enum octo_fs_op op = call->request->op;
    const struct fs_volume *const volume = call->volume;

    return volume->fails_as_linux && volume->forced == 0 &&
           (op == OCTO_FS_OPEN || op == OCTO_FS_LINK) &&
           host_disk_is_full(volume->world, volume->host->id) &&
           !happens(call, FS_DETAIL_NO_INODE, NO_INODE_PPM, NULL);
}

/* write(2): a write takes what fits, which includes the last free blocks of the disk. */
static bool lacks_space(const struct call *call)
{
    struct fs *const fs = &call->volume->fs;
    struct octo_fs_request *const request = call->request;
    uint64_t fits, seed;

    if (!simfs_needs_space(fs, call->operation, &fits) || takes_name(call) ||
        ask(call, OCTO_CHANCE_NO_SPACE) == 0)
        return false;
    if (request->op != OCTO_FS_WRITE)
        return true;
    const uint64_t unit = fs->rules.blocks ? FS_BLOCK : 1, offset = simfs_offset(call->operation);
    const uint64_t first = (offset + octo_max_u64(fits, 1) + unit - 1) / unit;
    const uint64_t last = (offset + request->size - 1) / unit;
    if (first > last || !happens(call, FS_DETAIL_SHORT_WRITE, SHORT_WRITE_PPM, &seed))
        return true;
    request->size = (first + seed % (last - first + 1)) * unit - offset;
    return false;
}

bool simfs_inject(struct fs_volume *volume, struct fs_operation *operation, int64_t *result)
{
    struct octo_fs_request *const request = &operation->request;
    const uint8_t op = simfs_disk_op(request);
    const bool by_descriptor = simfs_has_descriptor(request->op);
    struct call call = {.volume = volume,
                        .operation = operation,
                        .request = request,
                        .file = operation->descriptor != NULL ? operation->descriptor->inode : NULL,
                        .path = simfs_path(operation)};

    if (op == OCTO_DISK_NONE || (by_descriptor && call.file == NULL))
        return false;
    const struct octo_key key = simfs_key(volume, OCTO_DECIDE_DISK, FS_DETAIL + op, call.path);
    call.question = (struct octo_disk_question){
        .op = op, .occurrence = key.identity[1], .path = key.identity[0]};
    *result = -EIO;
    if (op == OCTO_DISK_SYNC || op == OCTO_DISK_DIR_SYNC)
        return sync_fails(&call, result);
    evict_maybe(&call);
    if (op == OCTO_DISK_READ)
        return read_fails(&call);
    if (change_fails(&call))
        return true;
    *result = -ENOSPC;
    return lacks_space(&call);
}
