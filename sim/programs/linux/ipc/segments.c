/* System V shared memory. A segment is an inode without a name. */
#include "sim/programs/linux/calls.h"
#include "sim/programs/linux/ipc/ipc.h"
#include "sim/programs/linux/memory/maps.h"

#include <sys/shm.h>

struct segment {
    struct segment *next;
    int id;
    struct shmid_ds facts;
    struct inode *inode;
};

static void segment_free(struct computer *computer, struct segment **link)
{
    struct segment *const segment = *link;

    *link = segment->next;
    inode_close(computer->model, segment->inode);
    model_free(computer->model, segment);
}

void segments_drop(struct computer *computer)
{
    while (computer->segments != NULL)
        segment_free(computer, &computer->segments);
}

/* As on Linux, each map counts, and an address space that several processes share counts once. */
static shmatt_t attachments(const struct computer *computer, const struct segment *segment)
{
    shmatt_t count = 0;

    for (const struct process *process = computer->processes; process != NULL;
         process = process->next) {
        const struct process *first = computer->processes;
        while (first->space != process->space)
            first = first->next;
        if (process->space == NULL || first != process)
            continue;
        FOR_MAPS (map, process->space, ALL_ADDRESSES)
            count += map->inode == segment->inode;
    }
    return count;
}

/* A segment that has been removed exists while it is attached. */
static void segments_collect(struct computer *computer)
{
    for (struct segment **link = &computer->segments; *link != NULL;) {
        if (((*link)->facts.shm_perm.mode & SHM_DEST) != 0 && attachments(computer, *link) == 0)
            segment_free(computer, link);
        else
            link = &(*link)->next;
    }
}

static struct segment *segment_find(struct computer *computer, int id)
{
    segments_collect(computer);
    struct segment *segment = computer->segments;
    while (segment != NULL && segment->id != id)
        segment = segment->next;
    return segment;
}

static int64_t segment_add(struct thread *thread, key_t key, size_t size, uint32_t flags)
{
    struct computer *const computer = thread->computer;
    struct inode *inode;
    const int64_t error = memory_create(thread, octo_align_up(size, PAGE_BYTES), &inode);

    if (error != 0)
        return error;
    struct segment *const segment = model_alloc(computer->model, sizeof *segment);
    segment->next = computer->segments;
    segment->id = ++computer->last_ipc_id;
    segment->inode = inode;
    ipc_rights_init(thread, &segment->facts.shm_perm, key, flags);
    segment->facts.shm_segsz = size;
    segment->facts.shm_cpid = thread->process->id;
    segment->facts.shm_ctime = ipc_now(thread);
    computer->segments = segment;
    return segment->id;
}

int64_t call_shmget(struct thread *thread, key_t key, size_t size, uint32_t flags)
{
    uint32_t count = 0;

    segments_collect(thread->computer);
    const struct segment *segment = thread->computer->segments;
    for (; segment != NULL && (key == IPC_PRIVATE || segment->facts.shm_perm.__key != key);
         segment = segment->next)
        count++;
    const int error = ipc_get_check(segment != NULL ? &segment->facts.shm_perm : NULL, key, flags);
    if (error != 0)
        return error;
    if (segment != NULL)
        return size > segment->facts.shm_segsz ? -EINVAL : segment->id;
    if (size == 0 || size > MEMORY_BYTES)
        return -EINVAL;
    if ((flags & SHM_HUGETLB) != 0)
        return -ENOMEM;
    return count < SEGMENTS_MAX ? segment_add(thread, key, size, flags) : -ENOSPC;
}

int64_t call_shmat(struct thread *thread, int id, guest_ptr address, uint32_t flags)
{
    struct segment *const segment = segment_find(thread->computer, id);
    const bool writes = (flags & SHM_RDONLY) == 0, executes = (flags & SHM_EXEC) != 0;
    const uint32_t fixed = (flags & SHM_REMAP) != 0 ? MAP_FIXED : MAP_FIXED_NOREPLACE;
    struct span span;

    address -= (flags & SHM_RND) != 0 ? address % PAGE_BYTES : 0;
    if (segment == NULL || !span_of(address, segment->facts.shm_segsz, &span) ||
        (address == 0 && fixed == MAP_FIXED))
        return -EINVAL;
    if (!ipc_permits(&segment->facts.shm_perm,
                     S_IRUSR | (writes ? S_IWUSR : 0u) | (executes ? S_IXUSR : 0u)))
        return -EACCES;
    const struct map added = {.kind = KIND_SEGMENT,
                              .protection = PROT_READ | (writes ? PROT_WRITE : 0u) |
                                            (executes ? PROT_EXEC : 0u),
                              .inode = segment->inode,
                              .shared = true,
                              .stores = writes};
    const int64_t result = memory_map(thread, added, span, address != 0 ? fixed : 0);
    if (result < 0)
        return result == -EEXIST ? -EINVAL : result;
    segment->facts.shm_atime = ipc_now(thread);
    segment->facts.shm_lpid = thread->process->id;
    return result;
}

/* Returns a map that is left of an attachment at an address, or NULL. `inode` may be NULL. */
static const struct map *attachment_find(const struct address_space *space, guest_ptr address,
                                         const struct inode *inode)
{
    FOR_MAPS (map, space, ALL_ADDRESSES) {
        if (map->kind == KIND_SEGMENT && map->start - map->offset == address &&
            (inode == NULL || map->inode == inode))
            return map;
    }
    return NULL;
}

int64_t call_shmdt(struct thread *thread, guest_ptr address)
{
    const struct map *map = attachment_find(thread->process->space, address, NULL);
    struct segment *segment = thread->computer->segments;

    if (map == NULL)
        return -EINVAL;
    while (segment->inode != map->inode)
        segment = segment->next;
    segment->facts.shm_dtime = ipc_now(thread);
    segment->facts.shm_lpid = thread->process->id;
    for (; map != NULL; map = attachment_find(thread->process->space, address, segment->inode)) {
        const int64_t error = memory_unmap(thread, (struct span){map->start, map->end});
        if (error != 0)
            return error;
    }
    segments_collect(thread->computer);
    return 0;
}

int64_t call_shmctl(struct thread *thread, int id, int command, guest_ptr facts)
{
    struct segment *const segment = segment_find(thread->computer, id);

    if (command != IPC_RMID && command != IPC_STAT && command != IPC_SET)
        return ipc_refuse(thread, "shmctl command", command);
    if (segment == NULL)
        return -EINVAL;
    if (command == IPC_SET)
        return ipc_rights_set(thread, &segment->facts.shm_perm, facts, &segment->facts.shm_ctime);
    if (command == IPC_RMID) {
        segment->facts.shm_perm.mode |= SHM_DEST;
        segment->facts.shm_perm.__key = IPC_PRIVATE;
        segments_collect(thread->computer);
        return 0;
    }
    if (!ipc_permits(&segment->facts.shm_perm, S_IRUSR))
        return -EACCES;
    segment->facts.shm_nattch = attachments(thread->computer, segment);
    return guest_write(thread, facts, &segment->facts, sizeof segment->facts);
}
