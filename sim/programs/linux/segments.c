/* System V shared memory. A segment is an inode without a name. */
#include "sim/programs/linux/calls.h"
#include "sim/programs/linux/maps.h"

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

/* `wanted` has the owner's permission bits. */
static bool segment_permits(const struct segment *segment, uint32_t wanted)
{
    return (wanted & ~segment->facts.shm_perm.mode) == 0;
}

static time_t seconds_now(const struct thread *thread)
{
    return (time_t)(computer_wall(thread->computer) / OCTO_SECOND);
}

static int64_t segment_add(struct thread *thread, key_t key, size_t size, uint32_t mode)
{
    struct computer *const computer = thread->computer;
    struct inode *inode;
    const int64_t error = memory_create(thread, octo_align_up(size, PAGE_BYTES), &inode);

    if (error != 0)
        return error;
    struct segment *const segment = model_alloc(computer->model, sizeof *segment);
    segment->next = computer->segments;
    segment->id = ++computer->last_segment;
    segment->inode = inode;
    segment->facts.shm_perm.__key = key;
    segment->facts.shm_perm.uid = segment->facts.shm_perm.cuid = TRACER_USER;
    segment->facts.shm_perm.gid = segment->facts.shm_perm.cgid = TRACER_USER;
    segment->facts.shm_perm.mode = mode;
    segment->facts.shm_segsz = size;
    segment->facts.shm_cpid = thread->process->id;
    segment->facts.shm_ctime = seconds_now(thread);
    computer->segments = segment;
    return segment->id;
}

int64_t call_shmget(struct thread *thread, key_t key, size_t size, uint32_t flags)
{
    uint32_t count = 0;

    segments_collect(thread->computer);
    for (const struct segment *segment = thread->computer->segments; segment != NULL;
         segment = segment->next, count++) {
        if (key == IPC_PRIVATE || segment->facts.shm_perm.__key != key)
            continue;
        if ((flags & IPC_CREAT) != 0 && (flags & IPC_EXCL) != 0)
            return -EEXIST;
        if (size > segment->facts.shm_segsz)
            return -EINVAL;
        return segment_permits(segment, (flags | flags << 3 | flags << 6) & S_IRWXU) ? segment->id
                                                                                     : -EACCES;
    }
    if (key != IPC_PRIVATE && (flags & IPC_CREAT) == 0)
        return -ENOENT;
    if (size == 0 || size > MEMORY_BYTES)
        return -EINVAL;
    if ((flags & SHM_HUGETLB) != 0)
        return -ENOMEM;
    return count < SEGMENTS_MAX ? segment_add(thread, key, size, flags & 0777) : -ENOSPC;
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
    if (!segment_permits(segment, S_IRUSR | (writes ? S_IWUSR : 0u) | (executes ? S_IXUSR : 0u)))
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
    segment->facts.shm_atime = seconds_now(thread);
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
    segment->facts.shm_dtime = seconds_now(thread);
    segment->facts.shm_lpid = thread->process->id;
    for (; map != NULL; map = attachment_find(thread->process->space, address, segment->inode)) {
        const int64_t error = memory_unmap(thread, (struct span){map->start, map->end});
        if (error != 0)
            return error;
    }
    segments_collect(thread->computer);
    return 0;
}

static int64_t segment_set(struct thread *thread, struct segment *segment, guest_ptr facts)
{
    struct ipc_perm *const rights = &segment->facts.shm_perm;
    struct shmid_ds wanted;

    if (guest_read(thread, facts, &wanted, sizeof wanted) != 0)
        return -EFAULT;
    rights->uid = wanted.shm_perm.uid;
    rights->gid = wanted.shm_perm.gid;
    rights->mode = (rights->mode & ~0777u) | (wanted.shm_perm.mode & 0777);
    segment->facts.shm_ctime = seconds_now(thread);
    return 0;
}

int64_t call_shmctl(struct thread *thread, int id, int command, guest_ptr facts)
{
    struct segment *const segment = segment_find(thread->computer, id);

    if (command != IPC_RMID && command != IPC_STAT && command != IPC_SET)
        return model_undecided(thread, "calls shmctl with the command %d, which is not simulated",
                               command);
    if (segment == NULL)
        return -EINVAL;
    if (command == IPC_SET)
        return segment_set(thread, segment, facts);
    if (command == IPC_RMID) {
        segment->facts.shm_perm.mode |= SHM_DEST;
        segment->facts.shm_perm.__key = IPC_PRIVATE;
        segments_collect(thread->computer);
        return 0;
    }
    if (!segment_permits(segment, S_IRUSR))
        return -EACCES;
    segment->facts.shm_nattch = attachments(thread->computer, segment);
    return guest_write(thread, facts, &segment->facts, sizeof segment->facts);
}
