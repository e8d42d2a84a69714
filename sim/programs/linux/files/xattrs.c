/* Extended attributes, as on an ext4 without access control lists. The user has only the namespace
 * "user.". inode->xattrs is a row of entries, each with a name, its terminator, the size of the
 * value in two bytes, and the value. */
#include "sim/programs/linux/calls.h"
#include "sim/base/texts.h"

#include <sys/syscall.h>
#include <sys/xattr.h>
#include <unistd.h>

#define XATTR_NAME_BYTES 256u
#define VALUE_BYTES_MAX  65536u
#define ALL_BYTES_MAX    4032u /* of one inode: they have to fit a block */
#define PLAIN_ACL_BYTES  28u   /* Such a list says no more than a mode. */

struct entry {
    size_t at, end; /* in inode->xattrs */
    const char *name, *value;
    uint16_t size;
};

/* Moves on to the next entry, or from a zeroed one to the first. False: there is none. */
static bool entry_next(const struct inode *inode, struct entry *entry)
{
    entry->at = entry->end;
    if (inode == NULL || entry->at == inode->xattrs.size)
        return false;
    entry->name = inode->xattrs.bytes + entry->at;
    entry->value = entry->name + strlen(entry->name) + 1 + sizeof entry->size;
    memcpy(&entry->size, entry->value - sizeof entry->size, sizeof entry->size);
    entry->end = (size_t)(entry->value - inode->xattrs.bytes) + entry->size;
    octo_assert(entry->end <= inode->xattrs.size);
    return true;
}

/* If the name is not there, the entry is the empty range at the end. */
static bool entry_find(const struct inode *inode, const char *name, struct entry *entry)
{
    for (*entry = (struct entry){0}; entry_next(inode, entry);) {
        if (strcmp(entry->name, name) == 0)
            return true;
    }
    return false;
}

/* Every change begins with this. */
static void entry_remove(struct thread *thread, struct inode *inode, const struct entry *entry)
{
    struct byte_string *const all = &inode->xattrs;

    if (entry->end < all->size)
        memmove(all->bytes + entry->at, all->bytes + entry->end, all->size - entry->end);
    all->size -= entry->end - entry->at;
    inode->changed = timespec_of(computer_wall(thread->computer));
    notify_use(thread->computer, inode, IN_ATTRIB);
}

/* Reads a name, and returns 0 if the user may read or write that attribute of the inode. */
static int name_read(const struct thread *thread, const struct inode *inode, guest_ptr address,
                     bool writes, char name[XATTR_NAME_BYTES])
{
    const int error = guest_string(thread, address, name, XATTR_NAME_BYTES);

    if (error != 0 || name[0] == '\0')
        return error == -EFAULT ? error : -ERANGE;
    if (writes && inode != NULL && inode_is_read_only(inode))
        return -EROFS;
    if (!begins_with(name, "user.") && !begins_with(name, "trusted.") &&
        !begins_with(name, "security."))
        return -EOPNOTSUPP;
    if (!begins_with(name, "user.") || inode == NULL ||
        (!S_ISREG(inode->mode) && !S_ISDIR(inode->mode)))
        return writes ? -EPERM : -ENODATA;
    if (writes && (inode->mode & S_ISVTX) != 0 && !user_owns(&thread->user, inode))
        return -EPERM;
    if (!inode_permits(&thread->user, inode, writes ? W_OK : R_OK))
        return -EACCES;
    return strcmp(name, "user.") == 0 ? -EINVAL : 0;
}

/* A capacity of 0 asks for the size. */
static int64_t answer_write(const struct thread *thread, guest_ptr buffer, size_t capacity,
                            const char *bytes, size_t size)
{
    if (capacity != 0 && capacity < size)
        return -ERANGE;
    if (capacity != 0 && size != 0 && guest_write(thread, buffer, bytes, size) != 0)
        return -EFAULT;
    return (int64_t)size;
}

/* ---- The calls ------------------------------------------------------------------------------- */

/* Each call has three forms, whose numbers follow each other: for a path, for a path whose last
 * link is not followed, and for a descriptor. *inode is NULL for a pipe or a socket. */
static int target_find(const struct thread *thread, uint64_t target, struct inode **inode)
{
    const uint64_t form = (thread->call.number - SYS_setxattr) % 3;
    struct place place = {.inode = NULL};

    static_assert(SYS_fremovexattr == SYS_setxattr + 11, "four calls have three forms each");
    if (form == 2) {
        const struct file *const file = descriptor_usable(thread->process, (int)target);
        *inode = file != NULL ? file->inode : NULL;
        return file != NULL ? 0 : -EBADF;
    }
    const int error =
        path_existing(thread, AT_FDCWD, target, form == 0 ? RESOLVE_FOLLOW : 0, &place);
    *inode = place.inode;
    return error;
}

int64_t call_setxattr(struct thread *thread, uint64_t target, guest_ptr name, guest_ptr value,
                      size_t size, uint32_t flags)
{
    struct linux_model *const model = model_of(thread);
    char text[XATTR_NAME_BYTES];
    struct inode *inode;
    struct entry old;
    int error = target_find(thread, target, &inode);

    if (error != 0)
        return error;
    if ((flags & ~(uint32_t)(XATTR_CREATE | XATTR_REPLACE)) != 0)
        return -EINVAL;
    if (size > VALUE_BYTES_MAX)
        return -E2BIG;
    error = name_read(thread, inode, name, true, text);
    if (error == -EOPNOTSUPP && begins_with(text, "system.posix_acl_") && size > PLAIN_ACL_BYTES)
        return model_refuse(thread, EOPNOTSUPP, "access control lists");
    if (error != 0 || (error = guest_read(thread, value, model->scratch, size)) != 0)
        return error;
    const bool exists = entry_find(inode, text, &old);
    if ((flags & (exists ? XATTR_CREATE : XATTR_REPLACE)) != 0)
        return exists ? -EEXIST : -ENODATA;
    const size_t added = strlen(text) + 1 + sizeof old.size + size;
    if (inode->xattrs.size - (old.end - old.at) + added > ALL_BYTES_MAX)
        return -ENOSPC;
    entry_remove(thread, inode, &old);
    model_hash(model, model->scratch, size);
    string_append(model, &inode->xattrs, text, strlen(text) + 1);
    string_append(model, &inode->xattrs, &(uint16_t){(uint16_t)size}, sizeof old.size);
    string_append(model, &inode->xattrs, model->scratch, size);
    return 0;
}

int64_t call_getxattr(struct thread *thread, uint64_t target, guest_ptr name, guest_ptr buffer,
                      size_t capacity)
{
    char text[XATTR_NAME_BYTES];
    struct inode *inode;
    struct entry entry;
    int error = target_find(thread, target, &inode);

    if (error != 0 || (error = name_read(thread, inode, name, false, text)) != 0)
        return error;
    if (!entry_find(inode, text, &entry))
        return -ENODATA;
    return answer_write(thread, buffer, capacity, entry.value, entry.size);
}

int64_t call_listxattr(struct thread *thread, uint64_t target, guest_ptr buffer, size_t capacity)
{
    char names[ALL_BYTES_MAX];
    size_t size = 0;
    struct inode *inode;
    const int error = target_find(thread, target, &inode);

    if (error != 0)
        return error;
    for (struct entry entry = {0}; entry_next(inode, &entry); size += strlen(entry.name) + 1)
        memcpy(names + size, entry.name, strlen(entry.name) + 1);
    return answer_write(thread, buffer, capacity, names, size);
}

int64_t call_removexattr(struct thread *thread, uint64_t target, guest_ptr name)
{
    char text[XATTR_NAME_BYTES];
    struct inode *inode;
    struct entry entry;
    int error = target_find(thread, target, &inode);

    if (error != 0 || (error = name_read(thread, inode, name, true, text)) != 0)
        return error;
    if (!entry_find(inode, text, &entry))
        return -ENODATA;
    entry_remove(thread, inode, &entry);
    return 0;
}
