/* The simulated disk's public interface: operations in flight, questions and counters.
 * vfs/simdisk.h describes the model. */
#include "vfs/simdisk.h"

/* The maximum file size. The next sector would have the number that terminates a list. */
#define OFFSET_MAX ((uint64_t)SIMDISK_SECTOR_NONE * SIMDISK_SLOT_BYTES)

struct octo_simdisk *octo_simdisk_create(struct octo_arena *arena, uint32_t pending_max)
{
    octo_assert(pending_max > 0);
    octo_assert(arena->size / SIMDISK_SLOT_UNIT < UINT32_MAX);
    struct octo_simdisk *disk = octo_arena_alloc(arena, sizeof *disk);
    struct simdisk_pending *pending =
        octo_arena_alloc(arena, pending_max * sizeof(struct simdisk_pending));
    if (disk == NULL || pending == NULL)
        return NULL;
    memset(disk, 0, offsetof(struct octo_simdisk, files));
    disk->pool.arena = arena;
    disk->pool.base = arena->base;
    disk->pending = pending;
    disk->pending_max = pending_max;
    disk->pending_free = pending_max;
    return disk;
}

const struct octo_simdisk_stats *octo_simdisk_stats(const struct octo_simdisk *disk)
{
    return &disk->stats;
}

/* ---- Questions ------------------------------------------------------------------------------- */

uint64_t simdisk_ask(const struct octo_disk_host *host, enum octo_disk_chance_kind kind,
                     struct octo_file file, uint8_t op, uint64_t occurrence)
{
    const struct octo_disk_question question = {
        .kind = kind, .file = file, .op = op, .occurrence = occurrence};
    return host->ask(host->context, &question);
}

/* An operation that is being submitted. */
struct submission {
    struct octo_simdisk *disk;
    const struct octo_disk_op *op;
    const struct octo_disk_host *host;
    struct simdisk_pending *pending;
    uint8_t kind; /* the operation's */
    uint64_t occurrence;
    octo_time_ns usual_ns; /* its latency if the host has reported no faults, else 0 */
};

static inline uint64_t ask(const struct submission *at, enum octo_disk_chance_kind kind)
{
    if (at->usual_ns != 0 && kind != OCTO_CHANCE_NO_SPACE)
        return kind == OCTO_CHANCE_LATENCY ? at->usual_ns : 0;
    return simdisk_ask(at->host, kind, at->op->file, at->kind, at->occurrence);
}

void simdisk_fault_occurs(struct octo_simdisk *disk, enum octo_disk_chance_kind kind)
{
    disk->stats.faults[kind]++;
}

/* Finds or creates the counter of a name. A slot for a new page must be reserved. */
__attribute__((noinline)) static struct simdisk_counter *counter_find(struct octo_simdisk *disk,
                                                                      simdisk_name name)
{
    struct simdisk_counter_page *page = NULL;
    for (uint32_t slot = disk->counters; slot != SIMDISK_SLOT_NONE; slot = page->next) {
        page = simdisk_slot(&disk->pool, slot);
        for (uint32_t i = 0; i < page->count; i++) {
            if (page->items[i].name == name)
                return &page->items[i];
        }
    }
    /* Only the first page can have space, because new pages are added at the front. */
    page = NULL;
    if (disk->counters != SIMDISK_SLOT_NONE)
        page = simdisk_slot(&disk->pool, disk->counters);
    if (page == NULL || page->count == SIMDISK_COUNTERS_PER_PAGE) {
        const uint32_t slot = simdisk_pool_take(&disk->pool);
        page = simdisk_slot(&disk->pool, slot);
        page->next = disk->counters;
        page->count = 0;
        disk->counters = slot;
    }
    page->items[page->count] = (struct simdisk_counter){.name = name};
    return &page->items[page->count++];
}

static struct simdisk_counter *counter_of(struct octo_simdisk *disk, simdisk_name name)
{
    struct simdisk_counter **const found = &disk->counted[simdisk_place_of(name)];
    if (*found == NULL || (*found)->name != name)
        *found = counter_find(disk, name);
    return *found;
}

void simdisk_counters_restart(struct octo_simdisk *disk)
{
    memset(disk->counted, 0, sizeof disk->counted);
    while (disk->counters != SIMDISK_SLOT_NONE) {
        const uint32_t slot = disk->counters;
        const struct simdisk_counter_page *page = simdisk_slot(&disk->pool, slot);
        disk->counters = page->next;
        simdisk_pool_give(&disk->pool, slot);
    }
}

/* ---- Operations in flight -------------------------------------------------------------------- */

static struct simdisk_pending *pending_take(struct octo_simdisk *disk,
                                            const struct octo_disk_op *op, uint32_t *slot)
{
    *slot = disk->pending_free;
    if (*slot != disk->pending_max)
        disk->pending_free = disk->pending[*slot].next_free;
    else
        *slot = disk->pending_used++;
    octo_assert(*slot < disk->pending_max);
    struct simdisk_pending *pending = &disk->pending[*slot];
    /* In two parts: gcc 12 clears a struct of this size by `rep stos`, which is slow to start. */
    memset(pending, 0, SIMDISK_SLOT_UNIT);
    memset((uint8_t *)pending + SIMDISK_SLOT_UNIT, 0, sizeof *pending - SIMDISK_SLOT_UNIT);
    pending->file = SIMDISK_FILE_NONE;
    pending->id = op->id;
    pending->kind = op->kind;
    return pending;
}

/* Ends an operation, with or without a completion. Its changes count as completed. */
static inline void pending_end(struct octo_simdisk *disk, uint32_t slot)
{
    struct simdisk_pending *pending = &disk->pending[slot];
    if (pending->kind == OCTO_DISK_WRITE && pending->sector_count > 0)
        simdisk_cache_written(disk, pending->file, pending->sector_first, pending->sector_count);
    if (pending->kind == OCTO_DISK_ALLOCATE && pending->extent.end != 0) {
        struct simdisk_file *file = &disk->files[pending->file];
        file->allocated_done = simdisk_hull(file->allocated_done, pending->extent);
    }
    if (pending->change != 0)
        simdisk_directory_changed(disk, pending->change);
    if (pending->file != SIMDISK_FILE_NONE) {
        octo_assert(disk->files[pending->file].users > 0);
        disk->files[pending->file].users--;
        simdisk_file_release(disk, pending->file);
    }
    pending->kind = OCTO_DISK_NONE;
    pending->next_free = disk->pending_free;
    disk->pending_free = slot;
}

void simdisk_pending_drop(struct octo_simdisk *disk)
{
    for (uint32_t slot = 0; slot < disk->pending_used; slot++) {
        const struct simdisk_pending *pending = &disk->pending[slot];
        if (pending->kind == OCTO_DISK_SYNC && pending->file != SIMDISK_FILE_NONE)
            disk->files[pending->file].syncs--;
        if (pending->kind != OCTO_DISK_NONE)
            pending_end(disk, slot);
    }
    disk->pending_used = 0;
    disk->pending_free = disk->pending_max;
}

/* ---- Submit ---------------------------------------------------------------------------------- */

/* Returns the error question for this kind of operation. */
static enum octo_disk_chance_kind chance_of(uint8_t op)
{
    static const uint8_t errors[SIMDISK_COUNTED] = {
        [OCTO_DISK_READ] = OCTO_CHANCE_READ_ERROR,
        [OCTO_DISK_LIST] = OCTO_CHANCE_READ_ERROR,
        [OCTO_DISK_WRITE] = OCTO_CHANCE_WRITE_ERROR,
        [OCTO_DISK_ALLOCATE] = OCTO_CHANCE_WRITE_ERROR,
        [OCTO_DISK_CREATE] = OCTO_CHANCE_WRITE_ERROR,
        [OCTO_DISK_UNLINK] = OCTO_CHANCE_WRITE_ERROR,
        [OCTO_DISK_RENAME] = OCTO_CHANCE_WRITE_ERROR,
        [OCTO_DISK_SYNC] = OCTO_CHANCE_SYNC_ERROR,
        [OCTO_DISK_DIR_SYNC] = OCTO_CHANCE_SYNC_ERROR,
    };

    return (enum octo_disk_chance_kind)errors[op];
}

/* Returns the latency of a fault-free operation, or 0 if the questions must be asked one by one. */
static octo_time_ns ask_usual(octo_disk_usual *usual, void *context, const struct octo_disk_op *op,
                              uint8_t kind, uint64_t occurrence)
{
    static const uint32_t besides[SIMDISK_COUNTED] = {
        [OCTO_DISK_READ] = 1u << OCTO_CHANCE_SHORT_READ | 1u << OCTO_CHANCE_MISDIRECTED_READ,
        [OCTO_DISK_WRITE] = 1u << OCTO_CHANCE_LOST_WRITE | 1u << OCTO_CHANCE_MISDIRECTED_WRITE,
    };
    const struct octo_disk_question latency = {
        .kind = OCTO_CHANCE_LATENCY, .file = op->file, .op = kind, .occurrence = occurrence};

    if (usual == NULL)
        return 0;
    return usual(context, &latency, 1u << chance_of(kind) | besides[kind]);
}

static uint32_t sectors_touched(uint64_t offset, uint32_t size)
{
    if (size == 0)
        return 0;
    return (uint32_t)((offset + size - 1) / SIMDISK_SLOT_BYTES - offset / SIMDISK_SLOT_BYTES + 1);
}

/* Takes all the memory that the operation can need, so that nothing fails halfway. */
static bool space_for(struct octo_simdisk *disk, const struct octo_disk_op *op, uint8_t kind,
                      const struct octo_disk_host *host)
{
    if (disk->pending_free == disk->pending_max && disk->pending_used == disk->pending_max)
        return false;
    uint32_t slots = 1; /* a page of counters */
    if ((kind == OCTO_DISK_WRITE || kind == OCTO_DISK_ALLOCATE) &&
        (op->offset > OFFSET_MAX || op->length > OFFSET_MAX - op->offset))
        return false;
    if (kind == OCTO_DISK_WRITE) {
        const uint32_t sectors = sectors_touched(op->offset, op->length);
        slots += sectors + simdisk_tree_slots(sectors);
    }
    if (!simdisk_pool_reserve(&disk->pool, slots))
        return false;
    if (kind == OCTO_DISK_CREATE || kind == OCTO_DISK_UNLINK || kind == OCTO_DISK_RENAME)
        return simdisk_directory_space(disk, op, host);
    return true;
}

/* Returns how many bytes of a write arrive: all for fault 0, none for fault 1, and otherwise about
 * half, rounded down to whole sectors if there are several. Fault 2 reports an error, and fault 3 a
 * short write. */
static uint32_t write_part(uint32_t length, uint64_t fault)
{
    if (fault == 0)
        return length;
    if (fault == 1)
        return 0;
    const uint32_t half = length / 2;
    return half < SIMDISK_SLOT_BYTES ? half : half - half % SIMDISK_SLOT_BYTES;
}

/* Returns true if the operation fails for lack of space. The host is asked only if it needs
 * space. */
static inline bool no_space(const struct submission *at)
{
    struct octo_simdisk *disk = at->disk;
    const bool has =
        at->kind == OCTO_DISK_CREATE
            ? simdisk_lookup(disk, simdisk_name_of(at->op->file)) != SIMDISK_FILE_NONE
            : simdisk_cache_has_space(disk, at->pending->file, at->op->offset, at->op->length);
    if (has || ask(at, OCTO_CHANCE_NO_SPACE) == 0)
        return false;
    simdisk_fault_occurs(disk, OCTO_CHANCE_NO_SPACE);
    at->pending->result = OCTO_ERR_NO_SPACE;
    return true;
}

/* A write without other faults may be lost or misdirected after it has reached the page cache. */
static void write_astray(const struct submission *at)
{
    struct octo_simdisk *disk = at->disk;
    const struct simdisk_pending *pending = at->pending;
    enum octo_disk_chance_kind kind = OCTO_CHANCE_LOST_WRITE;
    uint32_t astray = SIMDISK_NOWHERE;
    if (ask(at, kind) == 0) {
        kind = OCTO_CHANCE_MISDIRECTED_WRITE;
        astray = (uint32_t)octo_min_u64(ask(at, kind), SIMDISK_NOWHERE);
    }
    if (astray == 0 || !simdisk_lie_space(disk, pending->sector_count, 0))
        return;
    simdisk_fault_occurs(disk, kind);
    simdisk_lie_astray(disk, pending->file, pending->sector_first, pending->sector_count, astray);
}

static void submit_write(const struct submission *at, uint64_t fault)
{
    struct octo_simdisk *disk = at->disk;
    const struct octo_disk_op *op = at->op;
    struct simdisk_pending *pending = at->pending;
    if (fault == 0 && no_space(at))
        return;
    const uint32_t part = write_part(op->length, fault);
    if (fault != 0)
        simdisk_fault_occurs(disk, OCTO_CHANCE_WRITE_ERROR);
    if (fault == 1 || fault == 2)
        pending->result = OCTO_ERR_IO;
    else
        pending->length = part;
    pending->sector_first = (uint32_t)(op->offset / SIMDISK_SLOT_BYTES);
    pending->sector_count = sectors_touched(op->offset, part);
    simdisk_misread_drop(disk, pending->file, op->offset, part);
    simdisk_cache_write(disk, pending->file, op->offset, op->data, part, at->host);
    disk->stats.writes++;
    disk->stats.bytes_written += part;
    if (fault == 0 && part > 0)
        write_astray(at);
}

static void submit_allocate(const struct submission *at, uint64_t fault)
{
    struct simdisk_pending *pending = at->pending;
    if (fault != 0) {
        simdisk_fault_occurs(at->disk, OCTO_CHANCE_WRITE_ERROR);
        pending->result = OCTO_ERR_IO;
        return;
    }
    if (at->op->length == 0 || no_space(at))
        return;
    struct simdisk_file *file = &at->disk->files[pending->file];
    pending->extent = (struct simdisk_extent){at->op->offset, at->op->offset + at->op->length};
    file->allocated = simdisk_hull(file->allocated, pending->extent);
    file->size = octo_max_u64(file->size, pending->extent.end);
}

static void submit_change(const struct submission *at, uint64_t fault)
{
    struct simdisk_pending *pending = at->pending;
    if (fault != 0) {
        simdisk_fault_occurs(at->disk, OCTO_CHANCE_WRITE_ERROR);
        pending->result = OCTO_ERR_IO;
    } else if (at->kind != OCTO_DISK_CREATE || !no_space(at)) {
        pending->result = simdisk_directory_change(at->disk, at->op, &pending->change);
    }
}

static void submit_read(const struct submission *at, uint64_t fault)
{
    struct simdisk_pending *pending = at->pending;
    pending->offset = at->op->offset;
    pending->length = at->op->length;
    pending->again = at->op->again;
    pending->into = at->op->into;
    at->disk->stats.reads++;
    if (fault != 0 || at->op->length == 0)
        return;
    if (at->op->length > 1)
        pending->halved = ask(at, OCTO_CHANCE_SHORT_READ) != 0;
    pending->shift = (uint32_t)octo_min_u64(ask(at, OCTO_CHANCE_MISDIRECTED_READ), UINT32_MAX);
}

/* Performs the submission part of an operation, and stores the state for its completion in
 * `pending`. */
static void submit_kind(const struct submission *at, uint64_t fault)
{
    struct octo_simdisk *disk = at->disk;
    struct simdisk_pending *pending = at->pending;
    pending->fault = (uint8_t)octo_min_u64(fault, UINT8_MAX);
    switch ((enum octo_disk_kind)at->kind) {
    case OCTO_DISK_NONE:
        break;
    case OCTO_DISK_READ:
        submit_read(at, fault);
        break;
    case OCTO_DISK_LIST:
        pending->offset = at->op->offset;
        pending->length = at->op->length;
        pending->list = at->op->file.kind;
        disk->stats.reads++;
        break;
    case OCTO_DISK_WRITE:
        submit_write(at, fault);
        break;
    case OCTO_DISK_ALLOCATE:
        submit_allocate(at, fault);
        break;
    case OCTO_DISK_SYNC:
        pending->extent = disk->files[pending->file].allocated_done;
        pending->stamp = simdisk_cache_sync_begin(disk, pending->file, at->host);
        disk->stats.syncs++;
        break;
    case OCTO_DISK_DIR_SYNC:
        pending->stamp = ++disk->stamp;
        disk->stats.syncs++;
        break;
    case OCTO_DISK_CREATE:
    case OCTO_DISK_UNLINK:
    case OCTO_DISK_RENAME:
        submit_change(at, fault);
        break;
    }
}

static bool is_on_file(uint8_t kind)
{
    return kind == OCTO_DISK_READ || kind == OCTO_DISK_WRITE || kind == OCTO_DISK_SYNC ||
           kind == OCTO_DISK_ALLOCATE;
}

static inline octo_time_ns submit(struct octo_simdisk *disk, const struct octo_disk_op *op,
                                  uint8_t kind, const struct octo_disk_host *host,
                                  octo_disk_usual *usual, uint32_t *slot)
{
    octo_assert(kind >= OCTO_DISK_READ);
    octo_assert(kind <= OCTO_DISK_LIST);
    octo_assert(kind == OCTO_DISK_DIR_SYNC || op->file.kind != OCTO_FILE_NONE);
    if (!space_for(disk, op, kind, host))
        return 0;
    const simdisk_name name = simdisk_name_of(op->file);
    const uint64_t occurrence = counter_of(disk, name)->counts[kind]++;
    const octo_time_ns usual_ns = ask_usual(usual, host->context, op, kind, occurrence);
    struct simdisk_pending *pending = pending_take(disk, op, slot);
    const struct submission at = {.disk = disk,
                                  .op = op,
                                  .host = host,
                                  .pending = pending,
                                  .kind = kind,
                                  .occurrence = occurrence,
                                  .usual_ns = usual_ns};
    if (is_on_file(kind))
        pending->file = simdisk_lookup(disk, name);
    if (is_on_file(kind) && pending->file == SIMDISK_FILE_NONE) {
        pending->result = OCTO_ERR_NOT_FOUND;
    } else {
        if (pending->file != SIMDISK_FILE_NONE)
            disk->files[pending->file].users++;
        submit_kind(&at, ask(&at, chance_of(kind)));
    }
    return octo_max_u64(ask(&at, OCTO_CHANCE_LATENCY), 1);
}

/* Four operations in five are writes and syncs, so `submit` is specialized for each of the two. */
OCTO_FLAT octo_time_ns octo_simdisk_submit_usual(struct octo_simdisk *disk,
                                                 const struct octo_disk_op *op,
                                                 const struct octo_disk_host *host,
                                                 octo_disk_usual *usual, uint32_t *slot)
{
    if (op->kind == OCTO_DISK_WRITE)
        return submit(disk, op, OCTO_DISK_WRITE, host, usual, slot);
    if (op->kind == OCTO_DISK_SYNC)
        return submit(disk, op, OCTO_DISK_SYNC, host, usual, slot);
    return submit(disk, op, op->kind, host, usual, slot);
}

octo_time_ns octo_simdisk_submit(struct octo_simdisk *disk, const struct octo_disk_op *op,
                                 const struct octo_disk_host *host, uint32_t *slot)
{
    return octo_simdisk_submit_usual(disk, op, host, NULL, slot);
}

/* ---- Complete -------------------------------------------------------------------------------- */

static void complete_read(struct octo_simdisk *disk, const struct simdisk_pending *pending,
                          uint8_t *scratch, uint32_t scratch_bytes, struct octo_event *event)
{
    if (pending->fault != 0) {
        simdisk_fault_occurs(disk, OCTO_CHANCE_READ_ERROR);
        event->disk.result = OCTO_ERR_IO;
        return;
    }
    octo_assert(scratch_bytes >= pending->length);
    const uint64_t size = disk->files[pending->file].size;
    uint64_t offset = pending->offset;
    uint64_t length = offset >= size ? 0 : octo_min_u64(pending->length, size - offset);
    if (pending->halved && length > 1) {
        simdisk_fault_occurs(disk, OCTO_CHANCE_SHORT_READ);
        length /= 2;
    }
    if (pending->again) {
        simdisk_lies_reveal(disk, pending->file, offset, length);
        simdisk_misread_drop(disk, pending->file, offset, length);
    }
    if (length > 0 && disk->lie_count > 0) {
        length = simdisk_lies_readable(disk, pending->file, offset, length);
        if (length == 0) {
            event->disk.result = OCTO_ERR_IO;
            return;
        }
    }
    const uint64_t further = (uint64_t)pending->shift * SIMDISK_SLOT_BYTES;
    const bool astray = further > 0 && length > 0 && further < size - offset;
    if (astray) {
        simdisk_fault_occurs(disk, OCTO_CHANCE_MISDIRECTED_READ);
        offset += further;
    }
    event->disk.length = (uint32_t)length;
    disk->stats.bytes_read += length;
    const uint32_t got = simdisk_cache_read(disk, pending->file, offset, scratch, (uint32_t)length);
    memset(scratch + got, 0, length - got); /* a misdirected read may pass the end of the file */
    if (astray && !pending->again)
        simdisk_misread_keep(disk, pending->file, pending->offset, length, pending->shift);
    else if (!astray)
        simdisk_misread_apply(disk, pending->file, offset, scratch, length);
    event->disk.data = scratch;
}

static void complete_list(struct octo_simdisk *disk, const struct simdisk_pending *pending,
                          uint8_t *scratch, uint32_t scratch_bytes, struct octo_event *event)
{
    if (pending->fault != 0) {
        simdisk_fault_occurs(disk, OCTO_CHANCE_READ_ERROR);
        event->disk.result = OCTO_ERR_IO;
        return;
    }
    octo_assert(scratch_bytes >= pending->length);
    uint32_t numbers[SIMDISK_FILES_MAX];
    const uint32_t found = simdisk_directory_numbers(disk, disk->names, pending->list, numbers);
    uint32_t first = 0;
    while (first < found && numbers[first] < pending->offset)
        first++;
    const uint32_t count =
        (uint32_t)octo_min_u64(found - first, pending->length / sizeof(uint32_t));
    for (uint32_t i = 0; i < count; i++)
        octo_put_u32(scratch + i * sizeof(uint32_t), numbers[first + i]);
    event->disk.data = scratch;
    event->disk.length = count * (uint32_t)sizeof(uint32_t);
    disk->stats.bytes_read += event->disk.length;
}

/* A successful sync makes the allocation and its size durable. After a failed one, the size stays
 * visible but never becomes durable, unless a later ALLOCATE has extended the covered range. */
static void sync_extent(struct simdisk_file *file, struct simdisk_extent covered, bool failed)
{
    if (!failed) {
        file->allocated_durable = simdisk_hull(file->allocated_durable, covered);
        file->allocated_done =
            simdisk_hull(file->allocated_done, covered); /* a failed sync may have withdrawn it */
        file->durable_size = octo_max_u64(file->durable_size, covered.end);
    } else if (file->allocated_done.first == covered.first &&
               file->allocated_done.end == covered.end) {
        file->allocated_done = file->allocated_durable;
    }
}

static void complete_sync(struct octo_simdisk *disk, const struct simdisk_pending *pending,
                          const struct octo_disk_host *host, struct octo_event *event)
{
    if (pending->fault != 0) {
        simdisk_fault_occurs(disk, OCTO_CHANCE_SYNC_ERROR);
        event->disk.result = OCTO_ERR_IO;
    }
    if (pending->kind == OCTO_DISK_SYNC) {
        sync_extent(&disk->files[pending->file], pending->extent, pending->fault != 0);
        simdisk_cache_sync_end(disk, pending->file, pending->stamp, pending->fault, host);
    } else {
        simdisk_directory_sync_end(disk, pending->stamp, pending->fault, host);
    }
}

uint8_t *octo_simdisk_into(const struct octo_simdisk *disk, uint32_t slot)
{
    octo_assert(slot < disk->pending_used);
    return disk->pending[slot].into;
}

void octo_simdisk_complete(struct octo_simdisk *disk, uint32_t slot,
                           const struct octo_disk_host *host, uint8_t *scratch,
                           uint32_t scratch_bytes, struct octo_event *event)
{
    octo_assert(slot < disk->pending_used);
    const struct simdisk_pending *pending = &disk->pending[slot];
    octo_assert(pending->kind != OCTO_DISK_NONE);
    event->kind = OCTO_EVENT_DISK;
    event->disk.id = pending->id;
    event->disk.result = pending->result;
    event->disk.data = NULL;
    event->disk.length = 0;
    if (pending->result != OCTO_ERR_NOT_FOUND) {
        switch ((enum octo_disk_kind)pending->kind) {
        case OCTO_DISK_READ:
            complete_read(disk, pending, scratch, scratch_bytes, event);
            break;
        case OCTO_DISK_LIST:
            complete_list(disk, pending, scratch, scratch_bytes, event);
            break;
        case OCTO_DISK_WRITE:
            event->disk.length = pending->length;
            break;
        case OCTO_DISK_SYNC:
        case OCTO_DISK_DIR_SYNC:
            complete_sync(disk, pending, host, event);
            break;
        case OCTO_DISK_NONE:
        case OCTO_DISK_ALLOCATE:
        case OCTO_DISK_CREATE:
        case OCTO_DISK_UNLINK:
        case OCTO_DISK_RENAME:
            break;
        }
    }
    pending_end(disk, slot);
}

/* ---- The durable image ------------------------------------------------------------------------
 */

/* Handles sectors within one leaf, whose entries are adjacent. */
static inline void durable_run(const struct octo_simdisk *disk, uint32_t index, uint64_t first,
                               uint32_t count, const uint8_t **bytes)
{
    static const struct simdisk_leaf holes;
    const struct simdisk_sector *sector = NULL;

    if (index != SIMDISK_FILE_NONE && first < SIMDISK_SECTOR_NONE) {
        sector = simdisk_tree_find(&disk->pool, &disk->files[index], (uint32_t)first);
        if (count == SIMDISK_LEAF_SECTORS)
            simdisk_leaf_fetch_next(&disk->pool, &disk->files[index], (uint32_t)first);
    }
    if (sector == NULL)
        sector = holes.sectors;
    for (const uint8_t **end = bytes + count; bytes < end; bytes++, sector++) {
        const uint32_t slot = sector->durable;
        *bytes = slot == SIMDISK_SLOT_NONE ? NULL : simdisk_content(&disk->pool, slot);
        __builtin_prefetch(*bytes);
    }
}

__attribute__((noinline)) static void durable_runs(const struct octo_simdisk *disk, uint32_t index,
                                                   uint64_t first, uint32_t count,
                                                   const uint8_t **bytes)
{
    for (uint32_t done = 0, run; done < count; done += run) {
        run = (uint32_t)octo_min_u64(count - done,
                                     SIMDISK_LEAF_SECTORS - (first + done) % SIMDISK_LEAF_SECTORS);
        durable_run(disk, index, first + done, run, bytes + done);
    }
}

void octo_simdisk_durable_sectors(const struct octo_simdisk *disk, struct octo_file file,
                                  uint64_t first, uint32_t count, const uint8_t **bytes)
{
    const uint32_t index = simdisk_find_durable(disk, simdisk_name_of(file));

    if (first % SIMDISK_LEAF_SECTORS + count <= SIMDISK_LEAF_SECTORS)
        durable_run(disk, index, first, count, bytes);
    else
        durable_runs(disk, index, first, count, bytes);
}

const uint8_t *octo_simdisk_durable_sector(const struct octo_simdisk *disk, struct octo_file file,
                                           uint64_t sector)
{
    const uint8_t *bytes = NULL;

    octo_simdisk_durable_sectors(disk, file, sector, 1, &bytes);
    return bytes;
}

uint64_t octo_simdisk_durable_next(const struct octo_simdisk *disk, struct octo_file file,
                                   uint64_t sector)
{
    const uint32_t index = simdisk_find_durable(disk, simdisk_name_of(file));
    if (index == SIMDISK_FILE_NONE)
        return UINT64_MAX;
    const uint64_t end =
        octo_align_up(disk->files[index].durable_size, SIMDISK_SLOT_BYTES) / SIMDISK_SLOT_BYTES;
    while (sector < end) {
        const struct simdisk_sector *found =
            simdisk_tree_find(&disk->pool, &disk->files[index], (uint32_t)sector);
        if (found == NULL) { /* the whole leaf is missing */
            sector += SIMDISK_LEAF_SECTORS - sector % SIMDISK_LEAF_SECTORS;
            continue;
        }
        do {
            if (found->durable != SIMDISK_SLOT_NONE)
                return sector;
            found++;
        } while (++sector % SIMDISK_LEAF_SECTORS != 0);
    }
    return UINT64_MAX;
}

bool octo_simdisk_durable_size(const struct octo_simdisk *disk, struct octo_file file,
                               uint64_t *size)
{
    const uint32_t index = simdisk_find_durable(disk, simdisk_name_of(file));
    if (index == SIMDISK_FILE_NONE)
        return false;
    *size = disk->files[index].durable_size;
    return true;
}

uint64_t octo_simdisk_used(const struct octo_simdisk *disk)
{
    uint64_t used = 0;

    for (uint32_t file = 0; file < disk->file_high; file++) {
        if (disk->names[file] != 0)
            used += octo_max_u64(disk->files[file].size, disk->files[file].allocated.end);
    }
    return used;
}
