/* The calls about memory that stays mapped: msync, madvise, mincore and mlock. */
#include "sim/programs/linux/calls.h"
#include "sim/programs/linux/memory/maps.h"
#include "sim/programs/linux/disk/disk_calls.h"

#include <sys/syscall.h>

#define ADVICE_POPULATE_READ   22 /* These are newer than some headers. */
#define ADVICE_POPULATE_WRITE  23
#define ADVICE_DONTNEED_LOCKED 24

/* ---- msync ----------------------------------------------------------------------------------- */

/* An msync that waits holds its files, because another thread may unmap them. */
struct map_syncs {
    int error; /* that the call returns if the syncs succeed */
    uint32_t count;
    struct sync syncs[];
};

void map_syncs_drop(struct thread *thread)
{
    struct map_syncs *const pending = thread->map_syncs;

    thread->map_syncs = NULL;
    for (uint32_t i = 0; pending != NULL && i < pending->count; i++)
        file_release(pending->syncs[i].file);
    model_free(model_of(thread), pending);
}

/* Linux syncs a map only if it is shared and its file was opened for writing. */
static struct map_syncs *map_syncs_list(const struct thread *thread, struct span span,
                                        uint32_t flags)
{
    const struct address_space *const space = thread->process->space;
    struct map_syncs *const list =
        model_alloc(model_of(thread), sizeof *list + space->storing_count * sizeof list->syncs[0]);

    list->error = maps_first_hole(space, span) < span.end ? -ENOMEM : 0;
    FOR_MAPS (map, space, span) {
        const struct span part = map_part(map, span);
        if ((flags & MS_INVALIDATE) != 0 && map->locked) {
            list->error = -EBUSY;
            break;
        }
        if ((flags & MS_SYNC) == 0 || map->kind != KIND_FILE || !map->stores)
            continue;
        octo_assert(list->count < space->storing_count);
        map->file->references++;
        list->syncs[list->count++] = (struct sync){.inode = map->inode,
                                                   .file = map->file,
                                                   .data = true,
                                                   .offset = map->offset + part.start - map->start,
                                                   .size = part.end - part.start};
    }
    return list;
}

int64_t call_msync(struct thread *thread, guest_ptr address, size_t size, uint32_t flags)
{
    struct span span;

    if (address % PAGE_BYTES != 0 ||
        (flags & ~(uint32_t)(MS_ASYNC | MS_SYNC | MS_INVALIDATE)) != 0 ||
        (flags & (MS_ASYNC | MS_SYNC)) == (MS_ASYNC | MS_SYNC))
        return -EINVAL;
    if (!span_of(address, size, &span))
        return -ENOMEM;
    if (!thread->retry)
        thread->map_syncs = map_syncs_list(thread, span, flags);
    const struct map_syncs *const pending = thread->map_syncs;
    const int error = pending->error;
    const int64_t result = sync_wait(thread, pending->syncs, pending->count);
    if (result != CALL_WAITS)
        map_syncs_drop(thread);
    return result != 0 ? result : error;
}

/* ---- madvise --------------------------------------------------------------------------------- */

static bool advice_has_no_effect(int advice)
{
    static const int hints[] = {MADV_NORMAL,      MADV_RANDOM,    MADV_SEQUENTIAL, MADV_WILLNEED,
                                MADV_DONTDUMP,    MADV_DODUMP,    MADV_HUGEPAGE,   MADV_NOHUGEPAGE,
                                MADV_UNMERGEABLE, MADV_MERGEABLE, MADV_COLD,       MADV_PAGEOUT};

    for (size_t i = 0; i < sizeof hints / sizeof hints[0]; i++) {
        if (advice == hints[i])
            return true;
    }
    return false;
}

static int64_t advice_pass(struct thread *thread, struct span part, int advice)
{
    return memory_call(thread, SYS_madvise,
                       (const uint64_t[6]){part.start, part.end - part.start, (uint64_t)advice});
}

static int64_t inheritance_set(struct thread *thread, struct span part, int advice)
{
    struct address_space *const space = thread->process->space;

    if (advice == MADV_WIPEONFORK && maps_find(space, part.start)->inode != NULL)
        return -EINVAL;
    const int64_t error = advice_pass(thread, part, advice);
    if (error != 0)
        return error;
    maps_split(space, part);
    struct map *const map = maps_find(space, part.start);
    if (advice == MADV_DONTFORK || advice == MADV_DOFORK)
        map->skips_fork = advice == MADV_DONTFORK;
    else
        map->wiped_by_fork = advice == MADV_WIPEONFORK;
    maps_merge(space, part);
    return 0;
}

/* `part` lies in one map. Linux may keep the pages of MADV_FREE for as long as it has memory, which
 * would depend on the host, so they go at once. */
static int64_t advice_follow(struct thread *thread, const struct map *map, struct span part,
                             int advice)
{
    switch (advice) {
    case MADV_FREE:
        if (map->inode != NULL || map->locked)
            return -EINVAL;
        return advice_pass(thread, part, MADV_DONTNEED);
    case MADV_DONTNEED:
        return map->locked ? -EINVAL : advice_pass(thread, part, MADV_DONTNEED);
    case ADVICE_DONTNEED_LOCKED:
        return advice_pass(thread, part, MADV_DONTNEED);
    case MADV_REMOVE:
        if (map->inode == NULL || map->locked)
            return -EINVAL;
        if (!map->stores)
            return -EACCES;
        if (map->kind != KIND_FILE)
            return advice_pass(thread, part, advice);
        return inode_punch(thread, map->inode, map->offset + part.start - map->start,
                           part.end - part.start);
    default:
        if (map->kind == KIND_SIMULATOR)
            return -EINVAL;
        return inheritance_set(thread, part, advice);
    }
}

/* Returns 0 if advice_follow knows some advice, and otherwise the result of the call. */
static int64_t advice_check(const struct thread *thread, int advice)
{
    switch (advice) {
    case MADV_FREE:
    case MADV_DONTNEED:
    case ADVICE_DONTNEED_LOCKED:
    case MADV_REMOVE:
    case MADV_DONTFORK:
    case MADV_DOFORK:
    case MADV_WIPEONFORK:
    case MADV_KEEPONFORK:
        return 0;
    case ADVICE_POPULATE_READ:
        return model_refuse(thread, EINVAL, "MADV_POPULATE_READ");
    case ADVICE_POPULATE_WRITE:
        return model_refuse(thread, EINVAL, "MADV_POPULATE_WRITE");
    case MADV_HWPOISON:
        return -EPERM;
    default:
        return -EINVAL;
    }
}

/* A hole in the span is an error, but the maps around it get the advice. */
int64_t call_madvise(struct thread *thread, guest_ptr address, size_t size, int advice)
{
    const struct address_space *const space = thread->process->space;
    const bool hint = advice_has_no_effect(advice);
    int64_t error = hint ? 0 : advice_check(thread, advice);
    struct span span;

    if (error != 0)
        return error;
    if (!span_of(address, size, &span))
        return -EINVAL;
    const struct map *map;
    for (struct span rest = span; !hint && (map = maps_next(space, rest, NULL)) != NULL;) {
        const struct span part = map_part(map, rest);
        if ((error = advice_follow(thread, map, part, advice)) != 0)
            return error;
        rest.start = part.end;
    }
    return maps_first_hole(space, span) < span.end ? -ENOMEM : 0;
}

/* ---- Residence ------------------------------------------------------------------------------- */

/* Every page is resident. */
int64_t call_mincore(struct thread *thread, guest_ptr address, size_t size, guest_ptr vector)
{
    uint8_t *const ones = model_of(thread)->scratch;
    struct span span;

    if (address % PAGE_BYTES != 0)
        return -EINVAL;
    if (!span_of(address, size, &span) || maps_first_hole(thread->process->space, span) < span.end)
        return -ENOMEM;
    const uint64_t pages = (span.end - span.start) / PAGE_BYTES;
    memset(ones, 1, octo_min_u64(pages, SCRATCH_BYTES));
    for (uint64_t at = 0; at < pages; at += SCRATCH_BYTES) {
        if (guest_write(thread, vector + at, ones, octo_min_u64(pages - at, SCRATCH_BYTES)) != 0)
            return -EFAULT;
    }
    return 0;
}

/* Nothing is ever swapped out, so a lock exists only in the table. */
static void locks_set(struct address_space *space, struct span span, bool locked)
{
    maps_split(space, span);
    FOR_MAPS (map, space, span)
        map->locked = locked && map->kind != KIND_SIMULATOR;
    maps_merge(space, span);
}

static int64_t range_lock(struct thread *thread, guest_ptr address, size_t size, bool locks)
{
    struct address_space *const space = thread->process->space;
    const uint64_t limit = thread->process->limits[RLIMIT_MEMLOCK].rlim_cur;
    const uint64_t before = address % PAGE_BYTES;
    struct span span;

    if (locks && limit == 0)
        return -EPERM;
    if (size + before < size || !span_of(address - before, size + before, &span))
        return -EINVAL;
    const uint64_t others =
        maps_sizes(space, ALL_ADDRESSES).locked - maps_sizes(space, span).locked;
    if (locks && (others > limit || span.end - span.start > limit - others))
        return -ENOMEM;
    const uint64_t hole = maps_first_hole(space, span);
    locks_set(space, (struct span){span.start, hole}, locks);
    return hole < span.end ? -ENOMEM : 0;
}

int64_t call_mlock(struct thread *thread, guest_ptr address, size_t size)
{
    return range_lock(thread, address, size, true);
}

int64_t call_mlock2(struct thread *thread, guest_ptr address, size_t size, uint32_t flags)
{
    return (flags & ~(uint32_t)MLOCK_ONFAULT) != 0 ? -EINVAL : call_mlock(thread, address, size);
}

int64_t call_munlock(struct thread *thread, guest_ptr address, size_t size)
{
    return range_lock(thread, address, size, false);
}

int64_t call_mlockall(struct thread *thread, uint32_t flags)
{
    struct address_space *const space = thread->process->space;
    const uint64_t limit = thread->process->limits[RLIMIT_MEMLOCK].rlim_cur;

    if ((flags & (MCL_CURRENT | MCL_FUTURE)) == 0 ||
        (flags & ~(uint32_t)(MCL_CURRENT | MCL_FUTURE | MCL_ONFAULT)) != 0)
        return -EINVAL;
    if (limit == 0)
        return -EPERM;
    if ((flags & MCL_CURRENT) != 0 && maps_sizes(space, ALL_ADDRESSES).total > limit)
        return -ENOMEM;
    space->locks_new_maps = (flags & MCL_FUTURE) != 0;
    if ((flags & MCL_CURRENT) != 0)
        locks_set(space, ALL_ADDRESSES, true);
    return 0;
}

int64_t call_munlockall(struct thread *thread)
{
    thread->process->space->locks_new_maps = false;
    locks_set(thread->process->space, ALL_ADDRESSES, false);
    return 0;
}
