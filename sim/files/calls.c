/* The calls of the file system. They change the cached state, and add to the unsynced changes. */
#include "sim/files/fs.h"

#include <errno.h>

#define CAPACITY_LEAST 512u

void simfs_init(struct fs *fs, struct fs_pool *pool, enum octo_fs_profile profile)
{
    octo_assert(profile > OCTO_FS_DEFAULT);
    octo_assert(profile < OCTO_FS_PROFILE_COUNT);
    *fs = (struct fs){.pool = pool, .profile = profile, .root = {.directory = true, .path = "."}};
}

/* ---- Paths ----------------------------------------------------------------------------------- */

/* This is where a path leads. */
struct place {
    struct fs_inode *directory; /* This is NULL for the root. */
    struct fs_entry *entry;     /* This is NULL if the directory has no entry of that name. */
    struct fs_inode *inode;     /* This is NULL if the name is unused. */
    uint32_t name_at;
    char path[OCTO_FS_PATH_BYTES]; /* This has no empty component, and no ".". */
};

static struct fs_entry *entry_find(const struct fs *fs, const struct place *place)
{
    for (struct fs_entry *entry = fs->entries; entry != NULL; entry = entry->next) {
        if (entry->directory == place->directory &&
            strcmp(entry->path + entry->name_at, place->path + place->name_at) == 0)
            return entry;
    }
    return NULL;
}

/* The path must not lead through the directory `avoided`. */
static int resolve(struct fs *fs, const char *path, const struct fs_inode *avoided,
                   struct place *place)
{
    size_t used = 0;

    if (path == NULL)
        return -EINVAL;
    if (strlen(path) >= OCTO_FS_PATH_BYTES)
        return -ENAMETOOLONG;
    *place = (struct place){.inode = &fs->root};
    for (size_t length; *path != '\0'; path += length + (path[length] == '/')) {
        length = strcspn(path, "/");
        if (length == 0 || (length == 1 && path[0] == '.'))
            continue;
        if (place->inode == NULL)
            return -ENOENT;
        if (!place->inode->directory)
            return -ENOTDIR;
        if (place->inode == avoided || (length == 2 && memcmp(path, "..", 2) == 0))
            return -EINVAL;
        if (used > 0)
            place->path[used++] = '/';
        place->name_at = (uint32_t)used;
        memcpy(place->path + used, path, length);
        used += length;
        place->directory = place->inode;
        place->entry = entry_find(fs, place);
        place->inode = place->entry != NULL ? place->entry->cached : NULL;
    }
    return 0;
}

static int resolve_existing(struct fs *fs, const char *path, struct place *place)
{
    const int error = resolve(fs, path, NULL, place);
    return error == 0 && place->inode == NULL ? -ENOENT : error;
}

/* Returns the entry of a place, which is created if necessary, or NULL without memory. */
static struct fs_entry *entry_of(struct fs *fs, const struct place *place)
{
    struct fs_entry *entry = place->entry;

    if (entry == NULL) {
        entry = simfs_pool_get(fs->pool, sizeof *entry);
        if (entry == NULL)
            return NULL;
        struct fs_entry **link = &fs->entries;
        while (*link != NULL &&
               strcmp((*link)->path + (*link)->name_at, place->path + place->name_at) < 0)
            link = &(*link)->next;
        *entry = (struct fs_entry){.next = *link, .directory = place->directory};
        *link = entry;
    }
    /* A directory above it may have been renamed. */
    entry->name_at = place->name_at;
    memcpy(entry->path, place->path, sizeof entry->path);
    return entry;
}

/* ---- Names ----------------------------------------------------------------------------------- */

/* Takes a name from a file or directory, gives it one, or does both. */
static int name_change(struct fs *fs, enum octo_fs_op op, struct fs_inode *inode,
                       const struct place *from, const struct place *to)
{
    struct fs_entry *const old = from != NULL ? entry_of(fs, from) : NULL;
    struct fs_entry *const new = to != NULL ? entry_of(fs, to) : NULL;

    fs->garbage = true;
    if (to != NULL && new == NULL)
        return -ENOMEM;
    struct fs_change *const change = simfs_pool_get(fs->pool, sizeof *change);
    if (change == NULL)
        return -ENOMEM;
    *change = (struct fs_change){.op = op, .inode = inode, .from = old, .to = new};
    if (old != NULL)
        old->cached = NULL;
    if (new != NULL) {
        change->replaces = new->cached != NULL;
        new->cached = inode;
        memcpy(inode->path, new->path, sizeof inode->path);
    }
    simfs_append(fs, change);
    return 0;
}

static int create(struct fs *fs, enum octo_fs_op op, struct place *place)
{
    octo_assert(place->directory != NULL); /* The root always exists. */
    struct fs_inode *const inode = simfs_pool_get(fs->pool, sizeof *inode);
    if (inode == NULL)
        return -ENOMEM;
    *inode = (struct fs_inode){.next = fs->inodes, .directory = op == OCTO_FS_MKDIR};
    fs->inodes = inode;
    place->inode = inode;
    return name_change(fs, op, inode, NULL, place);
}

static int make_directory(struct fs *fs, const char *path)
{
    struct place place;
    const int error = resolve(fs, path, NULL, &place);

    if (error != 0)
        return error;
    return place.inode != NULL ? -EEXIST : create(fs, OCTO_FS_MKDIR, &place);
}

static int rename_path(struct fs *fs, const struct place *from, const char *target)
{
    struct place to;

    if (from->directory == NULL)
        return -EINVAL;
    const int error = resolve(fs, target, from->inode, &to);
    if (error != 0 || to.inode == from->inode)
        return error;
    if (to.inode != NULL && from->inode->directory)
        return -EEXIST;
    if (to.inode != NULL && to.inode->directory)
        return -EISDIR;
    return name_change(fs, OCTO_FS_RENAME, from->inode, from, &to);
}

static int64_t list(const struct fs *fs, const struct fs_inode *directory, char *names, size_t size)
{
    size_t used = 0;

    for (const struct fs_entry *entry = fs->entries; entry != NULL; entry = entry->next) {
        if (entry->directory != directory || entry->cached == NULL)
            continue;
        const size_t bytes = strlen(entry->path + entry->name_at) + 1;
        if (used + bytes <= size)
            memcpy(names + used, entry->path + entry->name_at, bytes);
        used += bytes;
    }
    return (int64_t)used;
}

static int64_t on_path(struct fs *fs, const struct octo_fs_request *request, uint64_t horizon)
{
    const enum octo_fs_op op = request->op;
    struct place place;
    const int error = resolve_existing(fs, request->path, &place);

    if (error != 0)
        return error;
    if (op == OCTO_FS_RENAME)
        return rename_path(fs, &place, request->target);
    const bool for_file = op == OCTO_FS_UNLINK || op == OCTO_FS_STAT;
    if (place.inode->directory == for_file)
        return for_file ? -EISDIR : -ENOTDIR;
    if (op == OCTO_FS_STAT)
        return (int64_t)place.inode->cached.size;
    if (op == OCTO_FS_LIST)
        return list(fs, place.inode, request->buffer, request->size);
    if (op == OCTO_FS_SYNC_DIRECTORY) {
        simfs_sync(fs, place.inode, horizon);
        return 0;
    }
    if (place.directory == NULL)
        return -EINVAL;
    if (op == OCTO_FS_RMDIR && list(fs, place.inode, NULL, 0) > 0)
        return -ENOTEMPTY;
    return name_change(fs, op, place.inode, &place, NULL);
}

/* ---- Contents -------------------------------------------------------------------------------- */

static void content_move(struct fs *fs, struct fs_content *content, size_t capacity, uint8_t *to)
{
    if (content->size > 0)
        memcpy(to, content->bytes, content->size);
    simfs_pool_put(fs->pool, content->bytes, capacity);
    content->bytes = to;
}

static bool reserve(struct fs *fs, struct fs_inode *inode, uint64_t size)
{
    if (size <= inode->capacity)
        return true;
    const size_t capacity = simfs_pool_size(octo_max_u64(size, CAPACITY_LEAST));
    uint8_t *const cached = simfs_pool_get(fs->pool, capacity);
    uint8_t *const durable = simfs_pool_get(fs->pool, capacity);
    if (durable == NULL || cached == NULL) {
        simfs_pool_put(fs->pool, cached, capacity);
        return false;
    }
    content_move(fs, &inode->cached, inode->capacity, cached);
    content_move(fs, &inode->durable, inode->capacity, durable);
    inode->capacity = capacity;
    return true;
}

/* Sets the size of a file, and then writes to it if `write` is not NULL. */
static int content_change(struct fs *fs, struct fs_inode *inode, uint64_t new_size,
                          const struct octo_fs_request *write)
{
    const size_t size = write != NULL ? write->size : 0;

    if (new_size > OCTO_FS_FILE_BYTES_MAX)
        return -EFBIG;
    if (write == NULL && new_size == inode->cached.size)
        return 0;
    struct fs_change *const change =
        reserve(fs, inode, new_size) ? simfs_pool_get(fs->pool, sizeof *change + size) : NULL;
    if (change == NULL)
        return -ENOMEM;
    *change = (struct fs_change){.op = write != NULL ? OCTO_FS_WRITE : OCTO_FS_TRUNCATE,
                                 .inode = inode,
                                 .offset = write != NULL ? write->offset : 0,
                                 .size = size,
                                 .old_size = inode->cached.size,
                                 .new_size = new_size};
    simfs_resize(&inode->cached, new_size);
    if (write != NULL) {
        memcpy(change + 1, write->data, size);
        memcpy(inode->cached.bytes + write->offset, write->data, size);
    }
    inode->modified = true;
    simfs_append(fs, change);
    return 0;
}

static int64_t write_file(struct fs *fs, struct fs_inode *inode,
                          const struct octo_fs_request *request)
{
    if (request->size == 0)
        return 0;
    if (request->offset > OCTO_FS_FILE_BYTES_MAX || request->size > OCTO_FS_FILE_BYTES_MAX)
        return -EFBIG;
    const uint64_t new_size = octo_max_u64(inode->cached.size, request->offset + request->size);
    const int error = content_change(fs, inode, new_size, request);
    return error != 0 ? error : (int64_t)request->size;
}

static int64_t read_file(const struct fs_inode *inode, const struct octo_fs_request *request)
{
    if (request->offset >= inode->cached.size || request->size == 0)
        return 0;
    const uint64_t size = octo_min_u64(request->size, inode->cached.size - request->offset);
    memcpy(request->buffer, inode->cached.bytes + request->offset, size);
    return (int64_t)size;
}

/* ---- Descriptors ----------------------------------------------------------------------------- */

struct fs_inode *simfs_file(const struct fs *fs, int fd)
{
    return fd >= 1 && fd <= (int)OCTO_FS_OPEN_MAX ? fs->open[fd - 1] : NULL;
}

static int open_file(struct fs *fs, const char *path, unsigned flags)
{
    struct place place;
    uint32_t slot = 0;
    int error = resolve(fs, path, NULL, &place);

    if ((flags & ~(OCTO_FS_O_CREATE | OCTO_FS_O_EXCLUSIVE | OCTO_FS_O_TRUNCATE)) != 0)
        return -EINVAL;
    if (error != 0)
        return error;
    while (slot < OCTO_FS_OPEN_MAX && fs->open[slot] != NULL)
        slot++;
    if (slot == OCTO_FS_OPEN_MAX)
        return -EMFILE;
    if (place.inode == NULL)
        error = (flags & OCTO_FS_O_CREATE) != 0 ? create(fs, OCTO_FS_OPEN, &place) : -ENOENT;
    else if ((flags & OCTO_FS_O_EXCLUSIVE) != 0)
        error = -EEXIST;
    else if (place.inode->directory)
        error = -EISDIR;
    else if ((flags & OCTO_FS_O_TRUNCATE) != 0)
        error = content_change(fs, place.inode, 0, NULL);
    if (error != 0)
        return error;
    memcpy(place.inode->path, place.path, sizeof place.path);
    fs->open[slot] = place.inode;
    return (int)slot + 1;
}

static int64_t on_descriptor(struct fs *fs, const struct octo_fs_request *request, uint64_t horizon)
{
    struct fs_inode *const inode = simfs_file(fs, request->fd);

    if (inode == NULL)
        return -EBADF;
    if (request->op == OCTO_FS_READ)
        return read_file(inode, request);
    if (request->op == OCTO_FS_WRITE)
        return write_file(fs, inode, request);
    if (request->op == OCTO_FS_TRUNCATE)
        return content_change(fs, inode, request->offset, NULL);
    if (request->op == OCTO_FS_SIZE)
        return (int64_t)inode->cached.size;
    if (request->op == OCTO_FS_SYNC) {
        simfs_sync(fs, inode, horizon);
        return 0;
    }
    fs->open[request->fd - 1] = NULL;
    fs->garbage = true;
    return 0;
}

static int64_t execute(struct fs *fs, const struct octo_fs_request *request, uint64_t horizon)
{
    switch (request->op) {
    case OCTO_FS_OPEN:
        return open_file(fs, request->path, request->flags);
    case OCTO_FS_MKDIR:
        return make_directory(fs, request->path);
    case OCTO_FS_READ:
    case OCTO_FS_WRITE:
        if (request->size > 0 &&
            (request->op == OCTO_FS_READ ? request->buffer : request->data) == NULL)
            return -EINVAL;
        return on_descriptor(fs, request, horizon);
    case OCTO_FS_CLOSE:
    case OCTO_FS_SYNC:
    case OCTO_FS_TRUNCATE:
    case OCTO_FS_SIZE:
        return on_descriptor(fs, request, horizon);
    case OCTO_FS_LIST:
        if (request->size > 0 && request->buffer == NULL)
            return -EINVAL;
        return on_path(fs, request, horizon);
    case OCTO_FS_STAT:
    case OCTO_FS_RENAME:
    case OCTO_FS_UNLINK:
    case OCTO_FS_RMDIR:
    case OCTO_FS_SYNC_DIRECTORY:
        return on_path(fs, request, horizon);
    }
    return -EINVAL;
}

int64_t simfs_execute(struct fs *fs, const struct octo_fs_request *request, uint64_t horizon)
{
    const int64_t result = execute(fs, request, horizon);

    simfs_collect(fs);
    return result;
}

void simfs_kill(struct fs *fs)
{
    memset(fs->open, 0, sizeof fs->open);
    fs->garbage = true;
}

/* ---- Garbage --------------------------------------------------------------------------------- */

/* Returns true if that reveals more entries. */
static bool reach(struct fs_inode *inode)
{
    if (inode == NULL || inode->reachable)
        return false;
    inode->reachable = true;
    return inode->directory;
}

static void reach_all(struct fs *fs)
{
    fs->root.reachable = true;
    for (struct fs_inode *inode = fs->inodes; inode != NULL; inode = inode->next)
        inode->reachable = false;
    for (uint32_t slot = 0; slot < OCTO_FS_OPEN_MAX; slot++)
        (void)reach(fs->open[slot]);
    for (struct fs_change *change = fs->oldest; change != NULL; change = change->newer)
        (void)reach(change->inode);
    for (bool more = true; more;) {
        more = false;
        for (struct fs_entry *entry = fs->entries; entry != NULL; entry = entry->next) {
            if (entry->changes > 0)
                more |= reach(entry->directory);
            if (!entry->directory->reachable)
                continue;
            more |= reach(entry->cached);
            more |= reach(entry->durable);
        }
    }
}

void simfs_collect(struct fs *fs)
{
    if (!fs->garbage)
        return;
    fs->garbage = false;
    reach_all(fs);
    for (struct fs_entry **link = &fs->entries, *entry; (entry = *link) != NULL;) {
        if (entry->directory->reachable &&
            (entry->cached != NULL || entry->durable != NULL || entry->changes > 0)) {
            link = &entry->next;
            continue;
        }
        *link = entry->next;
        simfs_pool_put(fs->pool, entry, sizeof *entry);
    }
    for (struct fs_inode **link = &fs->inodes, *inode; (inode = *link) != NULL;) {
        if (inode->reachable) {
            link = &inode->next;
            continue;
        }
        *link = inode->next;
        simfs_pool_put(fs->pool, inode->cached.bytes, inode->capacity);
        simfs_pool_put(fs->pool, inode->durable.bytes, inode->capacity);
        simfs_pool_put(fs->pool, inode, sizeof *inode);
    }
}
