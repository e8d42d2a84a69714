/* The breakpoints of an address space, in a table that is sorted by address. */
#include "sim/programs/linux/threads/threads.h"
#include "sim/base/arrays.h"
#include "sim/programs/tracer/storage.h"
#include "sim/programs/tracer/traps.h"

#define COPY_BYTES 4u /* that follow a breakpoint, by which a copy of it is known */

static uint32_t index_from(const struct address_space *space, uint64_t address)
{
    uint32_t at = 0;

    BINARY_SEARCH(at, space->breakpoint_count, space->breakpoints[at].address >= address);
    return at;
}

struct breakpoint *breakpoint_find(const struct address_space *space, uint64_t address)
{
    const uint32_t at = index_from(space, address);

    return at < space->breakpoint_count && space->breakpoints[at].address == address
               ? &space->breakpoints[at]
               : NULL;
}

/* Gives a space a new table, with a copy of another's breakpoints and capacity for more. */
static void table_make(struct address_space *space, const struct address_space *from)
{
    const uint32_t capacity = 2 * from->breakpoint_count + 16;
    struct breakpoint *const table = model_alloc(space->computer->model, capacity * sizeof *table);

    if (from->breakpoint_count > 0)
        memcpy(table, from->breakpoints, from->breakpoint_count * sizeof *table);
    model_free(space->computer->model, space->breakpoints);
    space->breakpoints = table;
    space->breakpoint_count = from->breakpoint_count;
    space->breakpoint_capacity = capacity;
}

struct breakpoint *breakpoint_add(struct address_space *space, uint64_t address)
{
    const uint32_t at = index_from(space, address);

    if (at < space->breakpoint_count && space->breakpoints[at].address == address)
        return &space->breakpoints[at];
    if (space->breakpoint_count == space->breakpoint_capacity)
        table_make(space, space);
    struct breakpoint *const added = &space->breakpoints[at];
    memmove(added + 1, added, (space->breakpoint_count++ - at) * sizeof *added);
    *added = (struct breakpoint){.address = address,
                                 .is_generated = map_is_generated(maps_find(space, address))};
    return added;
}

void breakpoints_forget(struct address_space *space, struct span span)
{
    const uint32_t from = index_from(space, span.start), to = index_from(space, span.end);

    if (from == to)
        return;
    for (uint32_t i = 0; i < WATCHED_SITES; i++) {
        if (span.start <= space->threads.watched[i] && space->threads.watched[i] < span.end)
            space->threads.watched[i] = 0;
    }
    memmove(space->breakpoints + from, space->breakpoints + to,
            (space->breakpoint_count - to) * sizeof *space->breakpoints);
    space->breakpoint_count -= to - from;
}

void breakpoints_inherit(struct address_space *child, const struct address_space *parent)
{
    if (parent->breakpoint_count > 0)
        table_make(child, parent);
    for (uint32_t i = 0; i < WATCHED_SITES; i++) {
        if (parent->threads.watched[i] != 0)
            breakpoint_find(child, parent->threads.watched[i])->owners = 0;
    }
}

void breakpoints_watch(const struct thread *thread)
{
    for (uint32_t i = 0; i < WATCHED_SITES; i++)
        tracer_watch(thread->tracee, i, thread->process->space->threads.watched[i]);
}

/* Returns false if no register has the address `before`. */
static bool watched_replace(const struct thread *thread, uint64_t before, uint64_t after)
{
    uint64_t *const watched = thread->process->space->threads.watched;

    for (uint32_t i = 0; i < WATCHED_SITES; i++) {
        if (watched[i] == before) {
            watched[i] = after;
            return true;
        }
    }
    return false;
}

void breakpoint_arm(const struct thread *thread, struct breakpoint *breakpoint, unsigned owner)
{
    if (breakpoint->owners != 0 ||
        (breakpoint->is_generated
             ? watched_replace(thread, 0, breakpoint->address)
             : tracer_breakpoint_set(thread->tracee, breakpoint->address, &breakpoint->before)))
        breakpoint->owners |= (uint8_t)owner;
}

void breakpoint_disarm(const struct thread *thread, struct breakpoint *breakpoint, unsigned owners)
{
    const bool is_last = breakpoint->owners != 0 && (breakpoint->owners & ~owners) == 0;

    if (is_last && breakpoint->is_generated)
        (void)watched_replace(thread, breakpoint->address, 0);
    else if (is_last)
        tracer_breakpoint_clear(thread->tracee, breakpoint->address, breakpoint->before);
    breakpoint->owners &= (uint8_t)~owners;
}

bool stop_is_watched(const struct stop *stop)
{
    return stop->kind == STOP_FAULT && stop->signal.si_signo == SIGTRAP &&
           stop->signal.si_code == TRAP_HWBKPT;
}

static bool is_trap(const struct stop *stop)
{
    return stop->kind == STOP_FAULT && stop->signal.si_signo == SIGTRAP &&
           stop->signal.si_code == SI_KERNEL;
}

/* Returns a breakpoint that has been armed, and that has the same code after it as `address`. */
static const struct breakpoint *original_find(const struct thread *thread, uint64_t address)
{
    const struct address_space *const space = thread->process->space;
    uint8_t copy[COPY_BYTES], code[COPY_BYTES];

    if (guest_read(thread, address + 1, copy, sizeof copy) != 0)
        return NULL;
    for (uint32_t i = 0; i < space->breakpoint_count; i++) {
        const struct breakpoint *const original = &space->breakpoints[i];
        if (original->before != 0 && original->address != address &&
            guest_read(thread, original->address + 1, code, sizeof code) == 0 &&
            memcmp(code, copy, sizeof code) == 0)
            return original;
    }
    return NULL;
}

/* Says whether a thread has stopped at a copy of a breakpoint, or of a trap of coverage. */
static bool copy_find(const struct thread *thread, uint64_t address, uint8_t *before)
{
    if (!is_trap(&thread->call))
        return thread->call.kind == STOP_FAULT && thread->call.signal.si_signo == SIGILL &&
               tracer_trap_original(thread->tracee, address, before);
    const struct breakpoint *const original = original_find(thread, address);
    if (original != NULL)
        *before = original->before;
    return original != NULL;
}

bool breakpoint_copy_repair(struct thread *thread)
{
    const uint64_t address = thread->call.address - (is_trap(&thread->call) ? 1 : 0);
    uint8_t before = 0, byte;

    if (!copy_find(thread, address, &before))
        return false;
    const struct map *const map = maps_find(thread->process->space, address);
    if (map == NULL)
        return false;
    if (map->shared) /* ptrace cannot write there. */
        (void)storage_write(map->inode->handle, map->offset + (address - map->start), &before, 1);
    else if (is_trap(&thread->call))
        tracer_breakpoint_clear(thread->tracee, address, before);
    else
        tracer_trap_clear(thread->tracee, address, before);
    if (guest_read(thread, address, &byte, 1) != 0 || byte != before)
        return false;
    tracer_jump(thread->tracee, address);
    return true;
}

struct breakpoint *breakpoint_reached(struct thread *thread)
{
    struct stop *const stop = &thread->call;

    const bool is_watched = stop_is_watched(stop);

    if (!is_trap(stop) && !is_watched)
        return NULL;
    struct breakpoint *const breakpoint =
        breakpoint_find(thread->process->space, stop->address - !is_watched);
    if (breakpoint == NULL || breakpoint->owners == 0 || breakpoint->is_generated != is_watched)
        return NULL;
    if (!is_watched)
        tracer_jump(thread->tracee, --stop->address);
    return breakpoint;
}

bool thread_execute(struct thread *thread)
{
    struct breakpoint *const breakpoint =
        breakpoint_find(thread->process->space, tracer_address(thread->tracee));
    const unsigned owners = breakpoint != NULL ? breakpoint->owners : 0;

    if (owners != 0)
        breakpoint_disarm(thread, breakpoint, owners);
    breakpoints_watch(thread);
    const bool executed = tracer_step(thread->tracee);
    if (owners != 0 && executed)
        breakpoint_arm(thread, breakpoint, owners);
    return executed;
}

struct memory_access thread_access(const struct thread *thread)
{
    struct breakpoint *const breakpoint =
        breakpoint_find(thread->process->space, tracer_address(thread->tracee));
    const unsigned owners = breakpoint != NULL ? breakpoint->owners : 0;

    if (owners != 0)
        breakpoint_disarm(thread, breakpoint, owners);
    const struct memory_access access = tracer_access(thread->tracee);
    if (owners != 0)
        breakpoint_arm(thread, breakpoint, owners);
    return access;
}
