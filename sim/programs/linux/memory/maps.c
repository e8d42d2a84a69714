/* The table of memory maps, and the life of an address space. */
#include "sim/programs/linux/threads/threads.h"
#include "sim/base/arrays.h"

#define STACK_COUNTED_BYTES (132u << 10) /* The limits count a stack at its first size. */

/* ---- Finding --------------------------------------------------------------------------------- */

/* Returns the index of the first map that ends after an address, or the count. */
static uint32_t index_of(const struct address_space *space, uint64_t address)
{
    uint32_t at = 0;

    BINARY_SEARCH(at, space->count, space->maps[at].end > address);
    return at;
}

struct map *maps_find(const struct address_space *space, uint64_t address)
{
    const uint32_t at = index_of(space, address);

    return at < space->count && space->maps[at].start <= address ? &space->maps[at] : NULL;
}

struct map *maps_next(const struct address_space *space, struct span span, struct map *map)
{
    const uint32_t at =
        map == NULL ? index_of(space, span.start) : (uint32_t)(map - space->maps) + 1;

    if (span.start == span.end || at == space->count || space->maps[at].start >= span.end)
        return NULL;
    return &space->maps[at];
}

struct span map_part(const struct map *map, struct span span)
{
    return (struct span){octo_max_u64(map->start, span.start), octo_min_u64(map->end, span.end)};
}

uint64_t maps_first_hole(const struct address_space *space, struct span span)
{
    uint64_t covered = span.start;

    FOR_MAPS (map, space, span) {
        if (map->start > covered)
            break;
        covered = map->end;
    }
    return octo_min_u64(covered, span.end);
}

uint64_t maps_free_place(const struct address_space *space, struct span bounds, uint64_t size)
{
    uint64_t end = bounds.end;

    octo_assert(bounds.start > 0 && size > 0);
    for (uint32_t at = space->count; at > 0; at--) {
        const struct map *const below = &space->maps[at - 1];
        if (below->end <= end && end - below->end >= size)
            break;
        end = octo_min_u64(end, below->start);
    }
    return end >= bounds.start && end - bounds.start >= size ? end - size : 0;
}

bool map_is_data(const struct map *map)
{
    return !map->shared && (map->protection & PROT_WRITE) != 0 && map->kind != KIND_STACK &&
           !map->grows_down;
}

bool map_is_counted(const struct map *map)
{
    return map->kind != KIND_SIMULATOR && (map->inode == NULL || !map->inode->padded);
}

struct space_sizes maps_sizes(const struct address_space *space, struct span span)
{
    struct space_sizes sizes = {0};

    FOR_MAPS (map, space, span) {
        const struct span part = map_part(map, span);
        uint64_t size = part.end - part.start;
        if (!map_is_counted(map))
            continue;
        if (map->kind == KIND_STACK) {
            size = octo_min_u64(size, STACK_COUNTED_BYTES);
            sizes.stack += size;
        }
        sizes.total += size;
        sizes.data += map_is_data(map) ? size : 0;
        sizes.locked += map->locked ? size : 0;
    }
    return sizes;
}

/* ---- Changing -------------------------------------------------------------------------------- */

static void map_hold(struct address_space *space, const struct map *map)
{
    octo_assert(map->inode != NULL || (!map->shared && map->file == NULL) ||
                map->kind == KIND_SIMULATOR);
    octo_assert(map->shared || !map->stores);
    if (map->inode != NULL)
        inode_map(map->inode, map->stores);
    if (map->file != NULL)
        map->file->references++;
    space->storing_count += map->kind == KIND_FILE && map->stores;
}

static void map_release(struct address_space *space, const struct map *map)
{
    space->storing_count -= map->kind == KIND_FILE && map->stores;
    if (map->inode != NULL)
        inode_unmap(space->computer, map->inode, map->stores);
    if (map->file != NULL)
        file_release(map->file);
}

/* The table takes over the references of the map. */
static void entry_add(struct address_space *space, uint32_t at, struct map added)
{
    struct linux_model *const model = space->computer->model;

    octo_assert(added.start < added.end && (added.start | added.end) % PAGE_BYTES == 0);
    octo_assert(at == 0 || space->maps[at - 1].end <= added.start);
    octo_assert(at == space->count || added.end <= space->maps[at].start);
    if (space->count == space->capacity) {
        space->capacity = 2 * space->capacity + 32;
        struct map *const more = model_alloc(model, space->capacity * sizeof *more);
        if (space->count > 0)
            memcpy(more, space->maps, space->count * sizeof *more);
        model_free(model, space->maps);
        space->maps = more;
    }
    memmove(space->maps + at + 1, space->maps + at, (space->count++ - at) * sizeof added);
    space->maps[at] = added;
}

static void entries_remove(struct address_space *space, uint32_t from, uint32_t to)
{
    if (from == to)
        return;
    for (uint32_t at = from; at < to; at++)
        map_release(space, &space->maps[at]);
    memmove(space->maps + from, space->maps + to, (space->count - to) * sizeof *space->maps);
    space->count -= to - from;
}

static void split_at(struct address_space *space, uint64_t address)
{
    struct map *const lower = maps_find(space, address);

    if (lower == NULL || lower->start == address)
        return;
    struct map upper = *lower;
    upper.offset += upper.inode != NULL ? address - upper.start : 0;
    upper.start = lower->end = address;
    map_hold(space, &upper);
    entry_add(space, (uint32_t)(lower - space->maps) + 1, upper);
}

void maps_split(struct address_space *space, struct span span)
{
    split_at(space, span.start);
    split_at(space, span.end);
}

/* Whatever the real kernel merges must be merged here too, because mremap works within one map. */
static bool continues(const struct map *lower, const struct map *upper)
{
    if (lower->inode != NULL && lower->offset + (lower->end - lower->start) != upper->offset)
        return false;
    return lower->end == upper->start && lower->kind == upper->kind &&
           lower->protection == upper->protection && lower->inode == upper->inode &&
           lower->file == upper->file && lower->shared == upper->shared &&
           lower->stores == upper->stores && lower->locked == upper->locked &&
           lower->grows_down == upper->grows_down && lower->skips_fork == upper->skips_fork &&
           lower->wiped_by_fork == upper->wiped_by_fork && lower->guarded == upper->guarded;
}

void maps_merge(struct address_space *space, struct span span)
{
    uint32_t at = index_of(space, span.start);

    for (at += at == 0; at < space->count && space->maps[at].start <= span.end;) {
        if (continues(&space->maps[at - 1], &space->maps[at])) {
            space->maps[at - 1].end = space->maps[at].end;
            entries_remove(space, at, at + 1);
        } else {
            at++;
        }
    }
}

void maps_remove(struct address_space *space, struct span span)
{
    maps_split(space, span);
    entries_remove(space, index_of(space, span.start), index_of(space, span.end));
    breakpoints_forget(space, span);
}

void maps_insert(struct address_space *space, struct map added)
{
    const struct span span = {added.start, added.end};

    map_hold(space, &added); /* first, because the map may replace the last one of its inode */
    maps_remove(space, span);
    entry_add(space, index_of(space, span.start), added);
    maps_merge(space, span);
}

/* ---- Address spaces -------------------------------------------------------------------------- */

static struct address_space *space_create(struct process *process)
{
    struct linux_model *const model = process->computer->model;
    struct address_space *const space = model_alloc(model, sizeof *space);

    octo_assert(process->space == NULL);
    *space =
        (struct address_space){.computer = process->computer, .id = ++model->serial, .users = 1};
    return process->space = space;
}

void space_begin(struct thread *thread)
{
    struct address_space *const space = space_create(thread->process);

    space->stack_start = STACK_USUAL_START;
    maps_insert(space, (struct map){.start = TRACER_AREA,
                                    .end = TRACER_AREA + TRACER_AREA_BYTES,
                                    .kind = KIND_SIMULATOR,
                                    .protection = PROT_READ | PROT_WRITE | PROT_EXEC});
    maps_insert(space, (struct map){.start = STACK_USUAL_START,
                                    .end = TRACER_STACK_END,
                                    .kind = KIND_STACK,
                                    .protection = PROT_READ | PROT_WRITE});
}

/* A child of fork inherits no locks. */
void space_inherit(struct process *child, const struct process *parent, bool shares)
{
    if (shares) {
        child->space = parent->space;
        child->space->users++;
        return;
    }
    struct address_space *const space = space_create(child);
    space->layout = parent->space->layout;
    space->stack_start = parent->space->stack_start;
    space->heap_start = parent->space->heap_start;
    space->heap_end = parent->space->heap_end;
    space->guarded = parent->space->guarded;
    FOR_MAPS (map, parent->space, ALL_ADDRESSES) {
        struct map copy = *map;
        copy.locked = false;
        if (!copy.skips_fork)
            maps_insert(space, copy);
    }
    breakpoints_inherit(space, parent->space);
}

void space_release(struct process *process)
{
    struct address_space *const space = process->space;

    octo_assert(space->users > 0);
    process->space = NULL;
    if (--space->users > 0)
        return;
    aio_drop(space);
    entries_remove(space, 0, space->count);
    octo_assert(space->storing_count == 0);
    model_free(process->computer->model, space->maps);
    model_free(process->computer->model, space->breakpoints);
    model_free(process->computer->model, space);
}
