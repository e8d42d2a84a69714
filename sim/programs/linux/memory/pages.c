/* Page faults that the real kernel would not raise, because it knows nothing of the simulated disk
 * or of a program's RLIMIT_STACK.
 *
 * On Linux, a store to a page that has no space on a full disk gets SIGBUS. While a disk is full,
 * the maps of its files are `guarded`: those pages are read-only, whatever the table says. */
#include "sim/programs/linux/memory/maps.h"
#include "sim/programs/linux/disk/disk_calls.h"

#include <sys/syscall.h>

#define INSTRUCTION_BYTES_MAX 15u
#define GROWTH_BYTES          (1u << 20)  /* A fault this far below a stack would make it grow. */
#define STACK_BYTES_MIN       (16u << 10) /* below the arguments */
#define STACK_BYTES_MAX       (64u << 20)

static void protect(struct thread *thread, struct span span, uint32_t protection)
{
    (void)memory_call(thread, SYS_mprotect,
                      (const uint64_t[6]){span.start, span.end - span.start, protection});
}

static bool store_fails(const struct map *map, uint64_t page)
{
    return disk_page_needs_space(map->inode, map->offset + page - map->start);
}

/* The pages beyond the end of the file are guarded too, because it may grow by a hole. */
static void map_guard(struct thread *thread, struct map *map)
{
    const uint64_t size = octo_align_up(map->inode->size, PAGE_BYTES);
    const uint64_t end =
        octo_min_u64(map->end, map->start + size - octo_min_u64(size, map->offset));
    const uint32_t less = (map->protection & ~(uint32_t)PROT_WRITE) | PROT_READ;
    uint64_t from = map->start;

    for (uint64_t page = map->start; page < end; page += PAGE_BYTES) {
        if (store_fails(map, page))
            continue;
        if (from < page)
            protect(thread, (struct span){from, page}, less);
        from = page + PAGE_BYTES;
    }
    if (from < map->end)
        protect(thread, (struct span){from, map->end}, less);
    map->guarded = true;
}

void pages_unguard(struct thread *thread)
{
    struct address_space *const space = thread->process->space;

    if (!space->guarded)
        return;
    FOR_MAPS (map, space, ALL_ADDRESSES) {
        if (map->guarded)
            protect(thread, (struct span){map->start, map->end}, map->protection);
        map->guarded = false;
    }
    maps_merge(space, ALL_ADDRESSES);
    space->guarded = false;
}

void pages_guard(struct thread *thread)
{
    struct address_space *const space = thread->process->space;

    if (space->storing_count == 0 || !disk_is_full(thread->computer)) {
        pages_unguard(thread);
        return;
    }
    space->guarded = true;
    FOR_MAPS (map, space, ALL_ADDRESSES) {
        if (map->kind == KIND_FILE && map->stores && (map->protection & PROT_WRITE) != 0 &&
            !map->guarded)
            map_guard(thread, map);
    }
}

/* A map that lies in the way, or a limit on memory, leaves the stack as it is. */
void stack_fit(struct thread *thread, bool shrinks)
{
    struct address_space *const space = thread->process->space;
    const uint64_t limit = thread->process->limits[RLIMIT_STACK].rlim_cur;
    const uint64_t wanted = TRACER_STACK_END - octo_min_u64(limit, STACK_BYTES_MAX);
    const uint64_t start =
        octo_min_u64(wanted, space->layout.stack - STACK_BYTES_MIN) / PAGE_BYTES * PAGE_BYTES;
    const struct map *const top = maps_find(space, TRACER_STACK_END - 1);
    const struct span beyond = {start, octo_min_u64(space->stack_start, STACK_USUAL_START)};
    struct map added = {.kind = KIND_ANONYMOUS, .protection = PROT_NONE};
    struct span span = {space->stack_start, start};

    if (start < space->stack_start && top != NULL &&
        (beyond.start >= beyond.end || maps_next(space, beyond, NULL) == NULL)) {
        added = (struct map){.kind = KIND_STACK, .protection = top->protection};
        span = (struct span){start, space->stack_start};
    } else if (!shrinks || start <= space->stack_start) {
        return;
    }
    if (memory_map(thread, added, span, MAP_FIXED) > 0)
        space->stack_start = start;
}

/* Returns what Linux would grow at a fault, or NULL. MAP_GROWSDOWN and any RLIMIT_STACK are
 * accepted, because most programs that give them never need the space. */
static const char *would_grow(const struct process *process, uint64_t address)
{
    const struct map *const above =
        maps_next(process->space, (struct span){address, address + GROWTH_BYTES}, NULL);

    if (process->space->stack_start - 1 - address < STACK_BYTES_MAX &&
        TRACER_STACK_END - address <= process->limits[RLIMIT_STACK].rlim_cur &&
        (address >= STACK_USUAL_START || maps_find(process->space, address) == NULL))
        return "the stack of its first thread that far";
    return above != NULL && above->start > address && above->grows_down ? "a map with MAP_GROWSDOWN"
                                                                        : NULL;
}

bool pages_fault(struct thread *thread, siginfo_t *info)
{
    const uint64_t address = (uintptr_t)info->si_addr, page = address - address % PAGE_BYTES;
    const struct map *const map = maps_find(thread->process->space, address);

    if (info->si_signo != SIGSEGV || info->si_code == SI_KERNEL)
        return true;
    const char *const grown = would_grow(thread->process, address);
    if (grown != NULL) {
        (void)model_undecided(thread, "grows %s, which is not simulated", grown);
        return false;
    }
    const bool fetches = address - thread->call.address < INSTRUCTION_BYTES_MAX;
    if (map == NULL || !map->guarded || (fetches && (map->protection & PROT_EXEC) == 0))
        return true;
    const bool within = map->offset + page - map->start < map->inode->size;
    if (within && !store_fails(map, page)) {
        protect(thread, (struct span){page, page + PAGE_BYTES}, map->protection);
        return false;
    }
    if (within) {
        thread->computer->disk_failed = true;
        record_fault(model_of(thread)->world, OCTO_FAULT_DISK_NO_SPACE, thread->computer->node, 0,
                     0);
    }
    info->si_signo = SIGBUS;
    info->si_code = BUS_ADRERR;
    return true;
}
