/* The calls that add, move, protect and remove memory maps. */
#include "sim/programs/coverage/modules.h"
#include "sim/programs/linux/calls.h"
#include "sim/programs/linux/memory/maps.h"
#include "sim/programs/tracer/storage.h"
#include "sim/base/host_limits.h"
#include "sim/programs/tracer/traps.h"
#include "sim/programs/linux/disk/disk_calls.h"

#include <sys/syscall.h>

#define PROT_ALL     (PROT_READ | PROT_WRITE | PROT_EXEC)
#define PROT_ATOMICS 0x8u /* PROT_SEM, which means nothing on x86 */
#define LOW_PLACES   ((struct span){1ull << 30, 2ull << 30}) /* for MAP_32BIT */
#define MAP_KNOWN                                                                            \
    (MAP_TYPE | MAP_FIXED | MAP_ANONYMOUS | MAP_32BIT | MAP_GROWSDOWN | MAP_DENYWRITE |      \
     MAP_EXECUTABLE | MAP_LOCKED | MAP_NORESERVE | MAP_POPULATE | MAP_NONBLOCK | MAP_STACK | \
     MAP_HUGETLB | MAP_FIXED_NOREPLACE)

bool span_of(uint64_t address, uint64_t size, struct span *span)
{
    *span = (struct span){address, address + octo_align_up(size, PAGE_BYTES)};
    return address % PAGE_BYTES == 0 && (size == 0 || span->end > address);
}

/* The model has found enough space and has applied the limits, so a lack is the host's. */
static int64_t host_result(const struct thread *thread, int64_t result)
{
    if (tracer_loss(thread->tracee) != NULL)
        return model_undecided(thread, "cannot go on: %s", tracer_loss(thread->tracee));
    if (result == -EEXIST)
        return model_undecided(thread, "needs the addresses of the host's sealed vDSO; allow the "
                                       "call personality in the host's seccomp filter");
    if (result == -ENOMEM || result == -ENFILE)
        return model_undecided(thread, "needs memory that the host refuses: %s",
                               sim_limit_of_memory());
    return result;
}

int64_t memory_call(struct thread *thread, uint64_t number, const uint64_t arguments[6])
{
    return host_result(thread, tracer_memory_call(thread->tracee, number, arguments));
}

/* Returns CALL_SETTLED if a span has memory of the simulator, and otherwise 0. */
static int64_t span_check(const struct thread *thread, struct span span)
{
    FOR_MAPS (map, thread->process->space, span) {
        if (map->kind == KIND_SIMULATOR)
            return model_undecided(thread, "changes the map of the vDSO, which is not simulated");
    }
    return 0;
}

/* Returns 0, or the error if `size` more bytes like `map` exceed a limit. They replace a span. */
static int limits_check(const struct process *process, const struct map *map, uint64_t size,
                        struct span replaced)
{
    const struct rlimit *const limits = process->limits;

    if (process->space->count >= MAPS_MAX)
        return -ENOMEM;
    if (!map_is_counted(map))
        return 0;
    if (limits[RLIMIT_AS].rlim_cur == RLIM_INFINITY &&
        limits[RLIMIT_DATA].rlim_cur == RLIM_INFINITY && !map->locked)
        return 0;
    const struct space_sizes all = maps_sizes(process->space, ALL_ADDRESSES),
                             gone = maps_sizes(process->space, replaced);
    if (map->locked && all.locked + size > limits[RLIMIT_MEMLOCK].rlim_cur)
        return -EAGAIN;
    if (all.total - gone.total + size > limits[RLIMIT_AS].rlim_cur)
        return -ENOMEM;
    if (map_is_data(map) && size > gone.total &&
        all.data + (size - gone.total) > limits[RLIMIT_DATA].rlim_cur)
        return -ENOMEM;
    return 0;
}

/* ---- mmap and munmap ------------------------------------------------------------------------- */

static bool is_free(const struct address_space *space, uint64_t address, uint64_t size)
{
    return address >= ADDRESS_MIN && size <= ADDRESS_END && address <= ADDRESS_END - size &&
           maps_next(space, (struct span){address, address + size}, NULL) == NULL;
}

/* Returns the address of a new map, a negative errno or CALL_SETTLED. */
static int64_t place_choose(const struct thread *thread, uint64_t hint, uint64_t size,
                            uint32_t flags)
{
    const struct address_space *const space = thread->process->space;

    if (size > ADDRESS_END)
        return -ENOMEM;
    if ((flags & (MAP_FIXED | MAP_FIXED_NOREPLACE)) == 0) {
        const bool low = (flags & MAP_32BIT) != 0;
        const struct span bounds = low ? LOW_PLACES : (struct span){ADDRESS_MIN, PLACES_END};
        hint -= hint % PAGE_BYTES;
        if (is_free(space, hint, size) && (!low || hint + size <= bounds.end))
            return (int64_t)hint;
        const uint64_t address = maps_free_place(space, bounds, size);
        return address != 0 ? (int64_t)address : -ENOMEM;
    }
    if (hint > ADDRESS_END - size)
        return -ENOMEM;
    if (hint % PAGE_BYTES != 0)
        return -EINVAL;
    if (hint < ADDRESS_MIN)
        return -EPERM;
    if ((flags & MAP_FIXED_NOREPLACE) != 0 && !is_free(space, hint, size))
        return -EEXIST;
    return span_check(thread, (struct span){hint, hint + size}) != 0 ? CALL_SETTLED : (int64_t)hint;
}

/* Coverage is of the code that nodes load from files. */
static struct coverage_module *module_of(const struct thread *thread, const struct map *map)
{
    char path[PATH_BYTES];

    if (!coverage_is_open() || thread->computer->node == 0 || map->shared ||
        (map->protection & (PROT_EXEC | PROT_WRITE)) != PROT_EXEC)
        return NULL;
    return coverage_module_of(map->inode->handle, inode_path(map->inode, path) ? path : "unnamed");
}

static int64_t host_map(const struct thread *thread, const struct map *map, uint32_t flags)
{
    const uint64_t arguments[] = {map->start, map->end - map->start, map->protection, flags, 0,
                                  map->offset};

    if (map->inode == NULL)
        return tracer_map(thread->tracee, arguments, NULL);
    const struct mapped_file file = {map->inode->handle, contents_identity(map->inode),
                                     map->stores};
    struct coverage_module *const module = module_of(thread, map);
    if (module == NULL)
        return tracer_map(thread->tracee, arguments, &file);
    return tracer_map_trapped(thread->tracee, arguments, &file, module,
                              &thread->computer->model->world->start.own_seed);
}

/* The computer always overcommits. With MAP_NORESERVE, the real kernel does so too. */
int64_t memory_map(struct thread *thread, struct map added, struct span wanted, uint32_t flags)
{
    struct address_space *const space = thread->process->space;
    const struct inode *const inode = added.inode;
    const uint64_t size = wanted.end - wanted.start;
    const int64_t address = place_choose(thread, wanted.start, size, flags);

    if (address < 0)
        return address;
    added.start = (uint64_t)address;
    added.end = added.start + size;
    added.locked |= space->locks_new_maps;
    const int error =
        limits_check(thread->process, &added, size, (struct span){added.start, added.end});
    if (error != 0)
        return error;
    const uint32_t real = MAP_NORESERVE | (added.shared ? MAP_SHARED : MAP_PRIVATE) |
                          (inode == NULL ? MAP_ANONYMOUS : 0) |
                          (is_free(space, added.start, size) ? MAP_FIXED_NOREPLACE : MAP_FIXED);
    const int64_t result = host_map(thread, &added, real);
    if (result < 0)
        return host_result(thread, result);
    octo_assert(result == address);
    maps_insert(space, added);
    return address;
}

int64_t memory_create(struct thread *thread, uint64_t size, struct inode **inode)
{
    struct computer *const computer = thread->computer;

    *inode = inode_own(computer, computer->mounts[MOUNT_SHM], S_IFREG | 0600);
    const int64_t error = inode_open(thread, *inode);
    if (error != 0)
        return error;
    if (storage_resize((*inode)->handle, size) == 0)
        return 0;
    inode_close(computer->model, *inode);
    return -ENOMEM;
}

/* Shared memory gets an inode, by which futexes know it. */
static int64_t anonymous_map(struct thread *thread, struct map added, struct span wanted,
                             uint32_t flags)
{
    added.kind = KIND_ANONYMOUS;
    added.stores = added.shared;
    if (!added.shared)
        return memory_map(thread, added, wanted, flags);
    int64_t result = memory_create(thread, wanted.end - wanted.start, &added.inode);
    if (result != 0)
        return result;
    result = memory_map(thread, added, wanted, flags);
    inode_close(model_of(thread), added.inode);
    return result;
}

static int file_check(const struct file *file, const struct map *added)
{
    const int access = file->flags & O_ACCMODE;

    if (access == O_WRONLY)
        return -EACCES;
    if (added->shared && (added->protection & PROT_WRITE) != 0 && access != O_RDWR)
        return -EACCES;
    if (file->kind != &regular_kind && file->kind != &zero_kind)
        return -ENODEV;
    return added->grows_down ? -EINVAL : 0;
}

static int flags_check(const struct process *process, uint32_t flags)
{
    const uint32_t type = flags & MAP_TYPE;
    const bool anonymous = (flags & MAP_ANONYMOUS) != 0;

    if ((flags & MAP_HUGETLB) != 0) /* The computer has no huge pages. */
        return anonymous ? -ENOMEM : -EINVAL;
    if ((flags & MAP_LOCKED) != 0 && process->limits[RLIMIT_MEMLOCK].rlim_cur == 0)
        return -EPERM;
    if (type != MAP_PRIVATE && (flags & MAP_GROWSDOWN) != 0)
        return -EINVAL;
    if (type == MAP_SHARED_VALIDATE && !anonymous)
        return (flags & ~(uint32_t)MAP_KNOWN) != 0 ? -EOPNOTSUPP : 0;
    return type == MAP_PRIVATE || type == MAP_SHARED ? 0 : -EINVAL;
}

int64_t call_mmap(struct thread *thread, guest_ptr address, size_t size, uint32_t protection,
                  uint32_t flags, int fd, uint64_t offset)
{
    const bool anonymous = (flags & MAP_ANONYMOUS) != 0;
    struct file *const file = anonymous ? NULL : descriptor_file(thread->process, (uint64_t)fd);
    const struct span wanted = {address, address + octo_align_up(size, PAGE_BYTES)};
    struct map added = {.protection = protection & PROT_ALL,
                        .shared = (flags & MAP_TYPE) != MAP_PRIVATE,
                        .locked = (flags & MAP_LOCKED) != 0,
                        .grows_down = (flags & MAP_GROWSDOWN) != 0};

    if (offset % PAGE_BYTES != 0)
        return -EINVAL;
    if (!anonymous && (file == NULL || file->kind == &path_kind))
        return -EBADF;
    if (size == 0)
        return -EINVAL;
    if (size > ADDRESS_END)
        return -ENOMEM;
    int error = flags_check(thread->process, flags);
    if (error == 0 && file != NULL)
        error = file_check(file, &added);
    if (error != 0)
        return error;
    if (file == NULL || file->kind == &zero_kind)
        return anonymous_map(thread, added, wanted, flags);
    if ((error = disk_map_error(file->inode)) != 0)
        return error;
    inode_accessed(thread->computer, file->inode);
    added.kind = KIND_FILE;
    added.file = file;
    added.inode = file->inode;
    added.offset = offset;
    added.stores = added.shared && (file->flags & O_ACCMODE) == O_RDWR;
    if ((protection & PROT_EXEC) != 0)
        inode_report(model_of(thread), file->inode);
    return memory_map(thread, added, wanted, flags);
}

int64_t memory_unmap(struct thread *thread, struct span span)
{
    if (span_check(thread, span) != 0)
        return CALL_SETTLED;
    const int64_t error =
        memory_call(thread, SYS_munmap, (const uint64_t[6]){span.start, span.end - span.start});
    if (error == 0)
        maps_remove(thread->process->space, span);
    return error;
}

int64_t call_munmap(struct thread *thread, guest_ptr address, size_t size)
{
    struct span span;

    if (!span_of(address, size, &span) || size == 0 || span.end > ADDRESS_END)
        return -EINVAL;
    return memory_unmap(thread, span);
}

/* ---- mremap ---------------------------------------------------------------------------------- */

static int remap_check(struct span from, struct span to, uint32_t flags)
{
    const bool moves = (flags & (MREMAP_FIXED | MREMAP_DONTUNMAP)) != 0;

    if ((flags & ~(uint32_t)(MREMAP_MAYMOVE | MREMAP_FIXED | MREMAP_DONTUNMAP)) != 0 ||
        (moves && (flags & MREMAP_MAYMOVE) == 0) || to.start == to.end)
        return -EINVAL;
    if ((flags & MREMAP_DONTUNMAP) != 0 && to.end - to.start != from.end - from.start)
        return -EINVAL;
    if (moves && (to.end > ADDRESS_END || (from.start < to.end && to.start < from.end)))
        return -EINVAL;
    return 0;
}

/* Returns where a map goes, a negative errno or CALL_SETTLED. */
static int64_t remap_place(const struct thread *thread, struct span from, struct span to,
                           uint32_t flags)
{
    const uint64_t size = to.end - to.start;

    if ((flags & (MREMAP_FIXED | MREMAP_DONTUNMAP)) != 0)
        return place_choose(thread, to.start, size, (flags & MREMAP_FIXED) != 0 ? MAP_FIXED : 0);
    if (from.start < from.end &&
        is_free(thread->process->space, from.end, size - (from.end - from.start)))
        return (int64_t)from.start;
    return (flags & MREMAP_MAYMOVE) != 0 ? place_choose(thread, 0, size, 0) : -ENOMEM;
}

/* This moves or grows a span that begins in one map. A span of no size is mapped once more. */
static int64_t remap(struct thread *thread, struct span from, struct span to, uint32_t flags)
{
    struct address_space *const space = thread->process->space;
    const uint64_t old_size = from.end - from.start, size = to.end - to.start;
    const bool keeps = (flags & MREMAP_DONTUNMAP) != 0;
    struct map moved = *maps_find(space, from.start);

    if (old_size == 0 && !moved.shared)
        return -EINVAL;
    if (octo_min_u64(old_size, size) > moved.end - from.start)
        return -EFAULT;
    const uint64_t more = keeps ? size : size - octo_min_u64(size, old_size);
    const int error = more > 0 ? limits_check(thread->process, &moved, more, (struct span){0}) : 0;
    if (error != 0)
        return error;
    const int64_t address = remap_place(thread, from, to, flags);
    if (address < 0)
        return address;
    const uint32_t real = (uint64_t)address == from.start ? 0 : flags | MREMAP_FIXED;
    const int64_t result =
        memory_call(thread, SYS_mremap,
                    (const uint64_t[6]){from.start, old_size, size, real, (uint64_t)address});
    if (result < 0)
        return result;
    octo_assert(result == address);
    moved.offset += moved.inode != NULL ? from.start - moved.start : 0;
    moved.start = (uint64_t)address;
    moved.end = moved.start + size;
    maps_insert(space, moved);
    if (real != 0 && !keeps)
        maps_remove(space, from);
    return address;
}

int64_t call_mremap(struct thread *thread, guest_ptr address, size_t size, size_t new_size,
                    uint32_t flags, guest_ptr new_address)
{
    const bool moves = (flags & (MREMAP_FIXED | MREMAP_DONTUNMAP)) != 0;
    struct span from, to;

    if (!span_of(address, size, &from) || !span_of(moves ? new_address : 0, new_size, &to) ||
        remap_check(from, to, flags) != 0)
        return -EINVAL;
    if (maps_find(thread->process->space, address) == NULL)
        return -EFAULT;
    if (from.end > ADDRESS_END)
        return -EINVAL;
    if (span_check(thread, from) != 0)
        return CALL_SETTLED;
    if (moves || to.end > from.end - from.start) {
        pages_unguard(thread);
        return remap(thread, from, to, flags);
    }
    const struct span tail = {address + to.end, from.end};
    const int64_t error = tail.start < tail.end ? memory_unmap(thread, tail) : 0;
    return error != 0 ? error : (int64_t)address;
}

/* ---- brk and mprotect ------------------------------------------------------------------------ */

/* A page stays free between the heap and the next map. */
static bool heap_may_grow(const struct process *process, const struct map *added)
{
    const uint64_t size = added->end - added->start;

    return is_free(process->space, added->start, size + PAGE_BYTES) &&
           limits_check(process, added, size, (struct span){0}) == 0;
}

/* The call fails by returning the old end. */
int64_t call_brk(struct thread *thread, guest_ptr end)
{
    struct address_space *const space = thread->process->space;
    const struct map added = {.start = octo_align_up(space->heap_end, PAGE_BYTES),
                              .end = octo_align_up(end, PAGE_BYTES),
                              .kind = KIND_HEAP,
                              .protection = PROT_READ | PROT_WRITE,
                              .locked = space->locks_new_maps};
    const bool grows = added.start < added.end;
    if (end < space->heap_start || end > ADDRESS_END ||
        (grows && !heap_may_grow(thread->process, &added)))
        return (int64_t)space->heap_end;
    int64_t result = 0;
    if (grows)
        result = memory_map(thread, added, (struct span){added.start, added.end}, MAP_FIXED);
    else if (added.end < added.start)
        result = memory_unmap(thread, (struct span){added.end, added.start});
    if (result >= 0)
        space->heap_end = end;
    return result == CALL_SETTLED ? result : (int64_t)space->heap_end;
}

/* Cuts a span off at the first page that cannot get a protection, and returns the error there. */
static int protection_check(const struct process *process, struct span *span, uint32_t protection)
{
    const uint64_t limit = process->limits[RLIMIT_DATA].rlim_cur;
    const uint64_t hole = maps_first_hole(process->space, *span);
    const int error = hole < span->end ? -ENOMEM : 0;
    uint64_t data = limit != RLIM_INFINITY ? maps_sizes(process->space, ALL_ADDRESSES).data : 0;

    span->end = hole;
    FOR_MAPS (map, process->space, *span) {
        const struct span part = map_part(map, *span);
        if ((protection & ~map->protection & PROT_WRITE) == 0)
            continue;
        data += map->shared ? 0 : part.end - part.start;
        if (map->shared ? !map->stores : data > limit) {
            span->end = part.start;
            return map->shared ? -EACCES : -ENOMEM;
        }
    }
    return error;
}

int64_t call_mprotect(struct thread *thread, guest_ptr address, size_t size, uint32_t protection)
{
    struct address_space *const space = thread->process->space;
    const struct map *const first = maps_find(space, address);
    const bool grows = (protection & PROT_GROWSDOWN) != 0;
    struct span span;

    if (address % PAGE_BYTES != 0)
        return -EINVAL;
    if (size == 0)
        return 0;
    if (!span_of(address, size, &span))
        return -ENOMEM;
    if ((protection & ~(PROT_ALL | PROT_ATOMICS | PROT_GROWSDOWN)) != 0)
        return -EINVAL;
    if (first == NULL)
        return -ENOMEM;
    if (grows && first->kind != KIND_STACK && !first->grows_down)
        return -EINVAL;
    span.start = grows ? first->start : address;
    const int error = protection_check(thread->process, &span, protection);
    if (span_check(thread, span) != 0)
        return CALL_SETTLED;
    const int64_t result =
        memory_call(thread, SYS_mprotect,
                    (const uint64_t[6]){span.start, span.end - span.start, protection & PROT_ALL});
    if (result != 0)
        return result;
    maps_split(space, span);
    FOR_MAPS (map, space, span) {
        map->protection = protection & PROT_ALL;
        map->guarded = false;
        if (map->kind == KIND_FILE && map->inode != NULL && (protection & PROT_EXEC) != 0)
            inode_report(model_of(thread), map->inode);
    }
    maps_merge(space, span);
    return error;
}
