/* Each blocking call is a request. */
#include "sim/files.h"

#define CALL(name, ...) \
    octo_fs_call(at, &(struct octo_fs_request){.op = OCTO_FS_##name, __VA_ARGS__})

int octo_fs_open(struct octo_at *at, const char *path, unsigned flags)
{
    return (int)CALL(OPEN, .path = path, .flags = flags);
}

int octo_fs_close(struct octo_at *at, int fd)
{
    return (int)CALL(CLOSE, .fd = fd);
}

int64_t octo_fs_read(struct octo_at *at, int fd, void *buffer, size_t size, uint64_t offset)
{
    return CALL(READ, .fd = fd, .buffer = buffer, .size = size, .offset = offset);
}

int64_t octo_fs_write(struct octo_at *at, int fd, const void *data, size_t size, uint64_t offset)
{
    return CALL(WRITE, .fd = fd, .data = data, .size = size, .offset = offset);
}

int octo_fs_truncate(struct octo_at *at, int fd, uint64_t size)
{
    return (int)CALL(TRUNCATE, .fd = fd, .offset = size);
}

int64_t octo_fs_size(struct octo_at *at, int fd)
{
    return CALL(SIZE, .fd = fd);
}

int64_t octo_fs_stat(struct octo_at *at, const char *path)
{
    return CALL(STAT, .path = path);
}

int octo_fs_sync(struct octo_at *at, int fd)
{
    return (int)CALL(SYNC, .fd = fd);
}

int octo_fs_sync_directory(struct octo_at *at, const char *path)
{
    return (int)CALL(SYNC_DIRECTORY, .path = path);
}

int octo_fs_rename(struct octo_at *at, const char *path, const char *target)
{
    return (int)CALL(RENAME, .path = path, .target = target);
}

int octo_fs_unlink(struct octo_at *at, const char *path)
{
    return (int)CALL(UNLINK, .path = path);
}

int octo_fs_mkdir(struct octo_at *at, const char *path)
{
    return (int)CALL(MKDIR, .path = path);
}

int octo_fs_rmdir(struct octo_at *at, const char *path)
{
    return (int)CALL(RMDIR, .path = path);
}

int64_t octo_fs_list(struct octo_at *at, const char *path, char *names, size_t size)
{
    return CALL(LIST, .path = path, .buffer = names, .size = size);
}

int octo_fs_datasync(struct octo_at *at, int fd)
{
    return (int)CALL(DATASYNC, .fd = fd);
}

int octo_fs_allocate(struct octo_at *at, int fd, uint64_t offset, size_t size, unsigned flags)
{
    return (int)CALL(ALLOCATE, .fd = fd, .offset = offset, .size = size, .flags = flags);
}

int octo_fs_punch(struct octo_at *at, int fd, uint64_t offset, size_t size)
{
    return (int)CALL(PUNCH, .fd = fd, .offset = offset, .size = size);
}

int octo_fs_link(struct octo_at *at, const char *path, const char *target)
{
    return (int)CALL(LINK, .path = path, .target = target);
}

int octo_fs_symlink(struct octo_at *at, const char *text, const char *path)
{
    return (int)CALL(SYMLINK, .path = path, .target = text);
}

int64_t octo_fs_readlink(struct octo_at *at, const char *path, char *text, size_t size)
{
    return CALL(READLINK, .path = path, .buffer = text, .size = size);
}
