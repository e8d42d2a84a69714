#include "shim/system/node_files.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#define COPY_BYTES (1u << 20)
#define COPY_MOST  (1u << 30)

bool octo_is_node_file(const char *name)
{
    static const char *const kinds[] = {"identity", "vote", "main-", "recovery-", "snapshot-"};

    for (uint32_t i = 0; i < sizeof kinds / sizeof *kinds; i++)
        if (strncmp(name, kinds[i], strlen(kinds[i])) == 0)
            return true;
    return false;
}

uint32_t octo_node_files(int directory, bool remove)
{
    const int copy = openat(directory, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    DIR *list = copy < 0 ? NULL : fdopendir(copy);
    uint32_t count = 0;

    for (const struct dirent *entry; list != NULL && (entry = readdir(list)) != NULL;) {
        if (!octo_is_node_file(entry->d_name))
            continue;
        count++;
        if (remove)
            (void)unlinkat(directory, entry->d_name, 0);
    }
    if (list != NULL)
        closedir(list);
    else if (copy >= 0)
        close(copy);
    return count;
}

/* docs/formats.md, "identity". */
bool octo_node_owner(int directory, struct octo_owner *owner)
{
    uint8_t identity[OCTO_IDENTITY_BYTES] = {0};
    const int file = openat(directory, "identity", O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    const ssize_t size = file < 0 ? -1 : pread(file, identity, sizeof identity, 0);

    if (file >= 0)
        close(file);
    *owner = (struct octo_owner){
        .cluster = octo_get_u64(identity + 16),
        .node = octo_get_u32(identity + 24),
        .nodes = octo_get_u32(identity + 28),
    };
    return size == sizeof identity && octo_get_u32(identity) == OCTO_IDENTITY_MAGIC &&
           octo_limits_decode(identity + 40, &owner->limits) == OCTO_ERR_OK;
}

static bool write_all(int to, const uint8_t *bytes, size_t size)
{
    while (size > 0) {
        const ssize_t written = write(to, bytes, size);
        if (written < 0 && errno == EINTR)
            continue;
        if (written <= 0)
            return false;
        bytes += written;
        size -= (size_t)written;
    }
    return true;
}

/* By the system where it can, which may share what is equal; else by hand. */
bool octo_file_copy(int from, int to)
{
    ssize_t size;

    while ((size = copy_file_range(from, NULL, to, NULL, COPY_MOST, 0)) > 0)
        continue;
    if (size == 0)
        return true;
    uint8_t *bytes = malloc(COPY_BYTES);
    while (bytes != NULL && (size = read(from, bytes, COPY_BYTES)) > 0)
        if (!write_all(to, bytes, (size_t)size))
            break;
    free(bytes);
    return size == 0;
}
