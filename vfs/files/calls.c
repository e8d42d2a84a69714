/* The calls of the file system, and those on contents in detail. They change the cached state, and
 * add to the unsynced changes. */
#include "vfs/files/files.h"

#include <errno.h>

#define OPEN_FLAGS (2 * OCTO_FS_O_DSYNC - 1)

void simfs_init(struct fs *fs, struct block_pool *pool, enum octo_fs_profile profile)
{
    *fs = (struct fs){.pool = pool,
                      .rules = simfs_rules(profile),
                      .root = {.kind = FS_DIRECTORY, .number = 1, .path = "."},
                      .sequence = 1,
                      .inodes_made = 1,
                      .unsynced_bytes_max = pool->left / 4};
}

static bool too_big(uint64_t offset, uint64_t size)
{
    return offset > OCTO_FS_FILE_BYTES_MAX || size > OCTO_FS_FILE_BYTES_MAX - offset;
}

static uint64_t round_up(uint64_t at)
{
    return (at + FS_BLOCK - 1) / FS_BLOCK * FS_BLOCK;
}

/* ---- Sizes and holes ------------------------------------------------------------------------- */

/* Adds a truncation, an allocation or a punch to the changes. Whole blocks in `space` are reserved
 * or released by it. */
static int cut(struct fs *fs, struct fs_change made, struct fs_range space)
{
    struct fs_inode *const inode = made.inode;
    struct fs_content *const content = &inode->content;
    const bool ranged = space.from < space.to && (space.reserves || content->ranges != NULL);
    struct fs_change *const change = pool_try(fs->pool, sizeof *change);

    if (change == NULL || (ranged && (made.range = pool_try(fs->pool, sizeof space)) == NULL)) {
        pool_give(fs->pool, change, sizeof *change);
        return -ENOMEM;
    }
    if (ranged) {
        space.older = content->ranges;
        content->ranges = memcpy(made.range, &space, sizeof space);
    }
    made.old_size = content->size[FS_CACHED];
    if (inode->cuts.count == 0 || made.new_size < inode->lowest_cut)
        inode->lowest_cut = made.new_size;
    if (made.op == OCTO_FS_PUNCH)
        simfs_clear(content, FS_CACHED, made.offset, made.offset + made.size);
    simfs_resize(content, FS_CACHED, made.new_size);
    *change = made;
    simfs_append(fs, change);
    return 0;
}

void simfs_emptying(struct fs *fs, struct fs_inode *inode)
{
    if (inode->content.size[FS_CACHED] > 0 || fs->rules.flushes_empty)
        inode->emptied = fs->sequence;
}

static int truncate_file(struct fs *fs, struct fs_inode *inode, uint64_t size)
{
    const uint64_t old_size = inode->content.size[FS_CACHED];

    if (too_big(0, size))
        return -EFBIG;
    if (size == 0)
        simfs_emptying(fs, inode);
    if (size == old_size)
        return 0;
    return cut(fs, (struct fs_change){.op = OCTO_FS_TRUNCATE, .inode = inode, .new_size = size},
               (struct fs_range){.from = round_up(size), .to = size < old_size ? UINT64_MAX : 0});
}

static int allocate(struct fs *fs, struct fs_inode *inode, const struct octo_fs_request *request)
{
    const uint64_t from = request->offset, to = request->offset + request->size;
    const uint64_t size = inode->content.size[FS_CACHED];

    if ((request->flags & ~OCTO_FS_KEEP_SIZE) != 0)
        return -EINVAL;
    return cut(
        fs,
        (struct fs_change){.op = OCTO_FS_ALLOCATE,
                           .exposed = request->flags == 0,
                           .inode = inode,
                           .offset = from,
                           .size = request->size,
                           .new_size = request->flags == 0 ? octo_max_u64(size, to) : size},
        (struct fs_range){.from = from - from % FS_BLOCK, .to = round_up(to), .reserves = true});
}

/* ---- Reads and writes ------------------------------------------------------------------------ */

/* A write to a part of a sector has to read the rest. */
static bool needs_unreadable(const struct fs_content *content, uint64_t from, uint64_t to)
{
    return (from % FS_SECTOR != 0 && simfs_readable(content, from, from + 1) == from) ||
           (to % FS_SECTOR != 0 && to < content->size[FS_CACHED] &&
            simfs_readable(content, to, to + 1) == to);
}

/* A write makes a page dirty again after a failed sync, and a real file system writes all of it. */
static bool revives(const struct fs *fs, const struct fs_content *content, uint64_t at)
{
    return fs->rules.blocks && content->failed_pages > 0 &&
           simfs_page(content, at / FS_BLOCK)->failed;
}

static int64_t write_file(struct fs *fs, struct fs_inode *inode,
                          const struct octo_fs_request *request, uint64_t offset)
{
    struct fs_content *const content = &inode->content;
    const uint64_t end = offset + request->size;
    const uint64_t old_size = content->size[FS_CACHED], new_size = octo_max_u64(old_size, end);
    size_t cost = 0;

    if (request->size == 0 || too_big(offset, request->size))
        return request->size == 0 ? 0 : -EFBIG;
    if (needs_unreadable(content, offset, end))
        return -EIO;
    if (!simfs_prepare(fs->pool, content, offset, end, &cost))
        return -ENOMEM;
    const uint64_t from = revives(fs, content, offset) ? offset - offset % FS_BLOCK : offset;
    const uint64_t to = revives(fs, content, end - 1) ? octo_min_u64(round_up(end), new_size) : end;
    struct fs_change *const change = pool_try(fs->pool, sizeof *change);
    uint8_t *const data = change != NULL ? pool_try(fs->pool, to - from) : NULL;
    if (data == NULL) {
        pool_give(fs->pool, change, sizeof *change);
        return -ENOMEM;
    }
    *change = (struct fs_change){.op = OCTO_FS_WRITE,
                                 .inode = inode,
                                 .offset = from,
                                 .size = to - from,
                                 .old_size = old_size,
                                 .new_size = new_size,
                                 .data = data,
                                 .data_bytes = to - from,
                                 .cost = cost + pool_block_bytes(to - from),
                                 .appends = new_size > old_size,
                                 .exposed = to > content->size[FS_DURABLE] ||
                                            (inode->cuts.count > 0 && to > inode->lowest_cut)};
    for (uint64_t at = from - from % FS_BLOCK; content->failed_pages > 0 && at < to; at += FS_BLOCK)
        simfs_page_fail(content, simfs_page(content, at / FS_BLOCK), false);
    simfs_put(content, FS_CACHED, offset, request->data, request->size);
    simfs_get(content, from, data, to - from);
    simfs_append(fs, change);
    return (int64_t)request->size;
}

/* Writes zeros over a part of one block, unless that is a hole. */
static int64_t part_zero(struct fs *fs, struct fs_inode *inode, uint64_t from, uint64_t to)
{
    static const uint8_t zeros[FS_BLOCK];
    const struct fs_page *const page = simfs_page(&inode->content, from / FS_BLOCK);

    to = octo_min_u64(to, inode->content.size[FS_CACHED]);
    if (from >= to || page == NULL || !page->used[FS_CACHED])
        return 0;
    return write_file(fs, inode, &(struct octo_fs_request){.data = zeros, .size = to - from}, from);
}

/* Only whole blocks become a hole. The parts at both ends are ordinary writes. */
static int punch(struct fs *fs, struct fs_inode *inode, const struct octo_fs_request *request)
{
    const uint64_t end = request->offset + request->size;
    const uint64_t from = octo_min_u64(round_up(request->offset), end);
    const uint64_t to = octo_max_u64(end - end % FS_BLOCK, from);
    int64_t result = part_zero(fs, inode, request->offset, from);

    if (result >= 0)
        result = part_zero(fs, inode, to, end);
    if (result < 0 || from == to)
        return result < 0 ? (int)result : 0;
    return cut(fs,
               (struct fs_change){.op = OCTO_FS_PUNCH,
                                  .inode = inode,
                                  .offset = from,
                                  .size = to - from,
                                  .new_size = inode->content.size[FS_CACHED]},
               (struct fs_range){.from = from, .to = to});
}

static int64_t read_file(const struct fs_content *content, const struct octo_fs_request *request)
{
    const uint64_t from = request->offset, size = content->size[FS_CACHED];

    if (from >= size || request->size == 0)
        return 0;
    const uint64_t to =
        simfs_readable(content, from, from + octo_min_u64(request->size, size - from));
    if (to == from)
        return -EIO;
    simfs_get(content, from, request->buffer, to - from);
    return (int64_t)(to - from);
}

/* ---- Descriptors ----------------------------------------------------------------------------- */

bool simfs_has_descriptor(enum octo_fs_op op)
{
    return (op >= OCTO_FS_CLOSE && op <= OCTO_FS_SIZE) || op == OCTO_FS_SYNC ||
           (op >= OCTO_FS_DATASYNC && op <= OCTO_FS_PUNCH);
}

struct fs_inode *simfs_file(const struct fs *fs, int fd)
{
    return fd >= 1 && fd <= (int)OCTO_FS_OPEN_MAX ? fs->open[fd - 1].inode : NULL;
}

struct fs_operation simfs_operation(struct fs *fs, const struct octo_fs_request *request)
{
    const bool open = simfs_has_descriptor(request->op) && simfs_file(fs, request->fd) != NULL;

    return (struct fs_operation){.request = *request,
                                 .descriptor = open ? &fs->open[request->fd - 1] : NULL};
}

uint64_t simfs_offset(const struct fs_operation *operation)
{
    const struct fs_descriptor *const descriptor = operation->descriptor;

    return operation->request.op == OCTO_FS_WRITE && descriptor != NULL &&
                   (descriptor->flags & OCTO_FS_O_APPEND) != 0
               ? descriptor->inode->content.size[FS_CACHED]
               : operation->request.offset;
}

bool simfs_sync_after(const struct fs *fs, const struct octo_fs_request *write, int64_t done,
                      struct octo_fs_request *sync)
{
    if (write->op != OCTO_FS_WRITE || done <= 0)
        return false;
    const unsigned flags = fs->open[write->fd - 1].flags;
    const uint64_t size = fs->open[write->fd - 1].inode->content.size[FS_CACHED];
    *sync = (struct octo_fs_request){
        .op = (flags & OCTO_FS_O_SYNC) != 0 ? OCTO_FS_SYNC : OCTO_FS_DATASYNC,
        .fd = write->fd,
        .flags = FS_SYNC_RANGE,
        .size = (size_t)done,
        .offset = (flags & OCTO_FS_O_APPEND) != 0 ? size - (uint64_t)done : write->offset};
    return (flags & (OCTO_FS_O_SYNC | OCTO_FS_O_DSYNC)) != 0;
}

int simfs_error_take(struct fs_descriptor *descriptor)
{
    struct fs_inode *const inode = descriptor->inode;

    if (descriptor->errors_seen == inode->errors)
        return 0;
    descriptor->errors_seen = inode->errors_reported = inode->errors;
    return -EIO;
}

static int open_file(struct fs *fs, const char *path, unsigned flags)
{
    struct fs_inode *inode = NULL;
    uint32_t slot = 0;

    if ((flags & ~OPEN_FLAGS) != 0)
        return -EINVAL;
    while (slot < OCTO_FS_OPEN_MAX && fs->open[slot].inode != NULL)
        slot++;
    const uint64_t made = fs->inodes_made;
    int error = slot < OCTO_FS_OPEN_MAX ? simfs_open_path(fs, path, flags, &inode) : -EMFILE;
    if (error == 0 && (flags & OCTO_FS_O_TRUNCATE) != 0 && fs->inodes_made == made)
        error = truncate_file(fs, inode, 0);
    if (error != 0)
        return error;
    fs->open[slot] = (struct fs_descriptor){inode, flags, inode->errors_reported};
    inode->descriptors++;
    return (int)slot + 1;
}

/* Linux: ext4_release_file, xfs_file_release and btrfs_release_file. */
void simfs_release(struct fs *fs, struct fs_inode *inode)
{
    if (inode->emptied == 0)
        return;
    for (struct fs_change *change = fs->newest;
         change != NULL && change->sequence >= inode->emptied; change = change->older) {
        if (change->inode == inode && change->op == OCTO_FS_WRITE) {
            change->flushed = true;
            change->flushed_at = fs->now;
        }
    }
    inode->emptied = 0;
}

static void close_file(struct fs *fs, struct fs_descriptor *descriptor)
{
    simfs_release(fs, descriptor->inode);
    simfs_close(fs, descriptor->inode);
    descriptor->inode = NULL;
}

static int64_t on_descriptor(struct fs *fs, const struct fs_operation *operation, uint64_t horizon)
{
    const struct octo_fs_request *const request = &operation->request;
    const enum octo_fs_op op = request->op;

    if (operation->descriptor == NULL)
        return -EBADF;
    struct fs_inode *const inode = operation->descriptor->inode;
    if (op == OCTO_FS_READ)
        return read_file(&inode->content, request);
    if (op == OCTO_FS_WRITE)
        return write_file(fs, inode, request, simfs_offset(operation));
    if (op == OCTO_FS_TRUNCATE)
        return truncate_file(fs, inode, request->offset);
    if (op == OCTO_FS_ALLOCATE || op == OCTO_FS_PUNCH) {
        if (request->size == 0 || too_big(request->offset, request->size))
            return request->size == 0 ? -EINVAL : -EFBIG;
        return op == OCTO_FS_PUNCH ? punch(fs, inode, request) : allocate(fs, inode, request);
    }
    if (op == OCTO_FS_SIZE)
        return (int64_t)inode->content.size[FS_CACHED];
    if (op == OCTO_FS_CLOSE) {
        close_file(fs, operation->descriptor);
        return 0;
    }
    simfs_sync(fs, inode, request, horizon);
    return simfs_error_take(operation->descriptor);
}

static int64_t execute(struct fs *fs, const struct fs_operation *operation, uint64_t horizon)
{
    const struct octo_fs_request *const request = &operation->request;
    const enum octo_fs_op op = request->op;
    const bool reads = op == OCTO_FS_READ || op == OCTO_FS_LIST || op == OCTO_FS_READLINK;

    if (op < OCTO_FS_OPEN || op > OCTO_FS_READLINK)
        return -EINVAL;
    if (request->size > 0 &&
        (reads ? request->buffer == NULL : op == OCTO_FS_WRITE && request->data == NULL))
        return -EINVAL;
    if (simfs_has_descriptor(op))
        return on_descriptor(fs, operation, horizon);
    if (operation->inode == NULL)
        return op == OCTO_FS_OPEN ? open_file(fs, request->path, request->flags)
                                  : simfs_on_path(fs, request, horizon);
    if (op != OCTO_FS_SYNC_DIRECTORY)
        return simfs_name_change(fs, op, operation->inode, operation->from, operation->to);
    simfs_sync(fs, operation->inode, request, horizon);
    return 0;
}

int64_t simfs_apply(struct fs *fs, const struct fs_operation *operation, uint64_t horizon)
{
    const int64_t result = execute(fs, operation, horizon);

    simfs_write_back(fs);
    simfs_collect(fs);
    return result;
}

int64_t simfs_execute(struct fs *fs, const struct octo_fs_request *request, uint64_t horizon)
{
    const struct fs_operation operation = simfs_operation(fs, request);

    return simfs_apply(fs, &operation, horizon);
}

void simfs_kill(struct fs *fs)
{
    for (uint32_t slot = 0; slot < OCTO_FS_OPEN_MAX; slot++) {
        if (fs->open[slot].inode != NULL)
            close_file(fs, &fs->open[slot]);
    }
    simfs_collect(fs);
}

/* ---- Space ----------------------------------------------------------------------------------- */

/* Returns the end of the space that a file has from `at` on without a gap, or else `at`. */
static uint64_t space_end(const struct fs *fs, const struct fs_content *content, uint64_t at,
                          bool writes)
{
    const struct fs_page *const page = simfs_page(content, at / FS_BLOCK);
    const bool used = page != NULL && page->used[FS_CACHED];
    const uint64_t reserved = simfs_reserved(content, at), next = round_up(at + 1);

    if (writes && fs->rules.copy_on_write)
        return used ? at : octo_min_u64(reserved, next);
    if (reserved > at || !used)
        return reserved;
    return fs->rules.blocks ? next : octo_max_u64(at, octo_min_u64(next, content->size[FS_CACHED]));
}

bool simfs_needs_space(struct fs *fs, const struct fs_operation *operation, uint64_t *fits)
{
    const struct octo_fs_request *const request = &operation->request;
    const enum octo_fs_op op = request->op;
    struct fs_inode *inode = operation->descriptor != NULL ? operation->descriptor->inode : NULL;

    *fits = 0;
    if (operation->inode != NULL)
        return operation->to != NULL && operation->from == NULL;
    if (op == OCTO_FS_MKDIR || op == OCTO_FS_SYMLINK || op == OCTO_FS_LINK ||
        (op == OCTO_FS_OPEN && (request->flags & OCTO_FS_O_CREATE) != 0))
        return simfs_look_up(fs, op == OCTO_FS_LINK ? request->target : request->path,
                             op == OCTO_FS_OPEN, &inode) == -ENOENT;
    const uint64_t from = simfs_offset(operation), to = from + request->size;
    if ((op != OCTO_FS_WRITE && op != OCTO_FS_ALLOCATE) || inode == NULL ||
        too_big(from, request->size))
        return false;
    for (uint64_t at = from, end; at < to; at = end) {
        end = space_end(fs, &inode->content, at, op == OCTO_FS_WRITE);
        if (end == at) {
            *fits = at - from;
            return true;
        }
    }
    return false;
}
