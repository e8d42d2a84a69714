#include "sim/programs/tracer/traps.h"

#include "sim/base/arrays.h"
#include "sim/programs/tracer/code.h"
#include "sim/programs/tracer/decode.h"
#include "sim/programs/tracer/state.h"
#include "sim/programs/tracer/storage.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#define OPCODE_TRAP    0xd6u /* It is invalid in 64-bit mode. */
#define IMAGE_IDENTITY (FILE_OUTDATED - 1)
#define JUMP_BYTES     7u /* The jump that replaces an rdtsc may include so many. */
#define LIKE_LEAST     3u /* bytes after a trap, by which a copy of it is known */
#define LIKE_MOST      64u
#define CHUNK_BYTES    (16 * (uint64_t)PAGE_BYTES)

/* ---- Places ---------------------------------------------------------------------------------- */

/* These say what is known of a byte of a file. */
#define BEGINS  (1u << 0) /* an instruction */
#define PATCHED (1u << 1)

/* These bytes are seldom a part of another instruction, and then only move a point. */
static void counters_mark(struct file_view file, const char *code, uint8_t *marks)
{
    const uint8_t *const end = file.bytes + elf_loaded_bytes(file.bytes, file.size);

    for (const uint8_t *at = file.bytes;
         (at = memmem(at, (size_t)(end - at), code, strlen(code))) != NULL; at++)
        memset(marks + (at - file.bytes), PATCHED, JUMP_BYTES);
}

/* Unless the function is a plain row of instructions, only its first is certain. */
static void function_mark(struct file_view file, const struct code_function *function,
                          size_t last_point, uint8_t *marks)
{
    struct instruction instruction;

    for (size_t at = function->from; at < function->to; at += instruction.length) {
        if (!instruction_decode(file.bytes + at, function->to - at, &instruction)) {
            for (size_t i = function->from + 1; i < at; i++)
                marks[i] &= (uint8_t)~BEGINS;
            return;
        }
        marks[at] |= BEGINS;
        if (last_point == function->from && marks[at] == BEGINS)
            return;
    }
}

static bool point_place(struct file_view file, const uint8_t *marks, struct coverage_point *point)
{
    struct instruction instruction;
    size_t at = point->offset;

    while (marks[at] == (BEGINS | PATCHED) &&
           instruction_decode(file.bytes + at, file.size - at, &instruction) &&
           instruction.flow == FLOW_NEXT)
        at += instruction.length;
    if (marks[at] != BEGINS || file.bytes[at] == OPCODE_BREAKPOINT || file.bytes[at] == OPCODE_TRAP)
        return false;
    point->offset = (uint32_t)at;
    point->first_byte = file.bytes[at];
    return true;
}

uint32_t tracer_points_place(int handle, const struct functions *functions,
                             struct coverage_point *points, uint32_t count)
{
    const struct file_view file = view_open(handle);
    const struct sites sites = sites_find(file.bytes, file.size);
    uint8_t *const marks = calloc(file.size + JUMP_BYTES, 1);
    uint32_t kept = 0, next = 0;

    octo_assert(marks != NULL);
    counters_mark(file, "\x0f\x31", marks);
    counters_mark(file, "\x0f\x01\xf9", marks);
    for (size_t i = 0; i < sites.count; i++)
        marks[sites.items[i].offset] = PATCHED;
    for (size_t i = 0; i < functions->count && functions->items[i].to <= file.size; i++) {
        uint32_t at = next;
        while (next < count && points[next].offset < functions->items[i].to)
            next++;
        if (at < next)
            function_mark(file, &functions->items[i], points[next - 1].offset, marks);
        for (; at < next; at++) {
            if (point_place(file, marks, &points[at]))
                points[kept++] = points[at];
        }
    }
    free(marks);
    free(sites.items);
    view_close(file);
    return kept;
}

/* ---- Images ---------------------------------------------------------------------------------- */

/* Returns the index of the first point from `offset` on. */
static uint32_t point_from(const struct coverage_module *module, uint64_t offset)
{
    uint32_t at = 0;

    BINARY_SEARCH(at, module->count, module->points[at].offset >= offset);
    return at;
}

/* storage_write would give a run from a checkpoint a file of its own. */
static bool image_store(const struct coverage_module *module, uint64_t offset, const void *bytes,
                        size_t size)
{
    return pwrite(coverage_images(), bytes, size, (off_t)(module->image_offset + offset)) ==
           (ssize_t)size;
}

/* The ELF header comes last, and shows that the image is whole. A point that only higher seeds have
 * reached gets a trap too, so the result does not depend on the pace of other workers. */
static bool image_write(const struct coverage_module *module, int handle, uint64_t seed)
{
    uint8_t chunk[CHUNK_BYTES];

    if (storage_read(coverage_images(), module->image_offset, chunk, 1) == 1 && chunk[0] != 0)
        return true;
    uint32_t left = module->count;
    for (uint64_t end = module->image_bytes, size; end > 0; end -= size) {
        size = octo_min_u64(end, sizeof chunk);
        const uint64_t at = end - size;
        memset(chunk, 0, size);
        if (storage_read(handle, at, chunk, size) < 0)
            return false;
        for (; left > 0 && module->points[left - 1].offset >= at; left--) {
            if (module->seeds[left - 1] >= seed)
                chunk[module->points[left - 1].offset - at] = OPCODE_TRAP;
        }
        if (!image_store(module, at, chunk, size))
            return false;
    }
    return true;
}

/* Returns false if the list is full. */
static bool ranges_make_space(struct traps *traps)
{
    for (uint32_t i = 0; traps->count == TRAPPED_MAX && i < traps->count; i++) {
        if (traps->items[i].replaced)
            memmove(traps->items + i, traps->items + i + 1,
                    (--traps->count - i) * sizeof *traps->items);
    }
    return traps->count < TRAPPED_MAX;
}

int64_t tracer_map_trapped(struct tracee *tracee, const uint64_t *arguments,
                           const struct mapped_file *file, struct coverage_module *module,
                           const uint64_t *seed)
{
    struct traps *const traps = &tracee->process->traps;
    const uint64_t size = octo_align_up(arguments[1], PAGE_BYTES), rights = arguments[2];
    const uint64_t offset = arguments[5];
    const uint32_t first = point_from(module, offset), end = point_from(module, offset + size);

    if (first == end)
        return tracer_map(tracee, arguments, file);
    if (!ranges_make_space(traps) || !image_write(module, file->handle, *seed)) {
        coverage_omit(module->path, "partly covered: too many libraries, or too little memory");
        return tracer_map(tracee, arguments, file);
    }
    /* Without PROT_EXEC, tracer_map does not search the image for patches. */
    const int64_t result =
        tracer_map(tracee,
                   (const uint64_t[]){arguments[0], size, PROT_READ, arguments[3], 0,
                                      module->image_offset + offset},
                   &(struct mapped_file){.handle = coverage_images(), .identity = IMAGE_IDENTITY});
    if (result < 0)
        return result;
    const uint64_t address = (uint64_t)result, base = address - offset;
    const int64_t error =
        tracee_call(tracee, SYS_mprotect, (const uint64_t[6]){address, size, rights});
    if (error != 0)
        tracee_abandon(tracee, call_refusal(SYS_mprotect, (int)-error));
    traps->seed = seed;
    traps->items[traps->count++] = (struct trapped){.from = base + module->points[first].offset,
                                                    .to = base + module->points[end - 1].offset + 1,
                                                    .base = base,
                                                    .module = module};
    patches_apply(tracee, &(struct code_range){address, address + size, rights}, file->handle,
                  offset);
    return result;
}

void traps_unmap(struct traced_process *process, uint64_t from, uint64_t size)
{
    for (uint32_t i = 0; i < process->traps.count; i++) {
        struct trapped *const range = &process->traps.items[i];
        range->replaced |= from < range->to && range->from < from + size;
    }
}

/* ---- Hits ------------------------------------------------------------------------------------ */

/* In bytes that were read from `address`, this undoes the traps that seeds up to `seed` have hit.
 */
static void bytes_restore(const struct trapped *range, uint64_t address, uint8_t *bytes,
                          size_t size, uint64_t seed)
{
    const struct coverage_module *const module = range->module;
    const uint64_t end = octo_min_u64(address + size, range->to) - range->base;

    for (uint32_t i = point_from(module, octo_max_u64(address, range->from) - range->base);
         i < module->count && module->points[i].offset < end; i++) {
        uint8_t *const byte = &bytes[range->base + module->points[i].offset - address];
        if (*byte == OPCODE_TRAP && module->seeds[i] <= seed)
            *byte = (uint8_t)module->points[i].first_byte;
    }
}

void traps_hide(const struct traced_process *process, uint64_t address, void *bytes, size_t size)
{
    for (uint32_t i = 0; i < process->traps.count; i++) {
        const struct trapped *const range = &process->traps.items[i];
        if (address < range->to && range->from < address + size && !range->replaced)
            bytes_restore(range, address, bytes, size, COVERAGE_NEVER);
    }
}

/* Otherwise each run from a checkpoint would hit all the old traps of its private pages again. */
static void page_update(const struct tracee *tracee, const struct trapped *range, uint64_t page,
                        uint64_t seed)
{
    uint8_t bytes[PAGE_BYTES];
    char path[64];

    (void)snprintf(path, sizeof path, "/proc/%d/mem", tracee->tid);
    const int memory = open(path, O_RDWR | O_CLOEXEC);
    if (memory < 0)
        return;
    if (pread(memory, bytes, sizeof bytes, (off_t)page) == (ssize_t)sizeof bytes) {
        bytes_restore(range, page, bytes, sizeof bytes, seed);
        const ssize_t written = pwrite(memory, bytes, sizeof bytes, (off_t)page);
        (void)written; /* A trap that stays only costs time. */
    }
    (void)close(memory);
}

static bool trap_remove(const struct tracee *tracee, const struct trapped *range, uint64_t address)
{
    struct coverage_module *const module = range->module;
    const uint64_t offset = address - range->base;
    const uint64_t seed = octo_min_u64(*tracee->process->traps.seed, COVERAGE_NEVER - 1);
    const uint64_t word = (uint64_t)ptrace(PTRACE_PEEKTEXT, tracee->tid, address & ~7ull, NULL);
    const uint32_t first = point_from(module, offset);

    if (module->points[first].offset != offset ||
        (uint8_t)(word >> 8 * (address % 8)) != OPCODE_TRAP)
        return false;
    const uint8_t byte = (uint8_t)module->points[first].first_byte;
    const bool is_old = module->seeds[first] <= seed;
    for (uint32_t i = first; !is_old && i < module->count && module->points[i].offset == offset;
         i++)
        coverage_reach(module, i, seed);
    (void)image_store(module, offset, &byte, 1);
    if (code_replace(tracee, address, OPCODE_TRAP, byte) && is_old)
        page_update(tracee, range, address - address % PAGE_BYTES, seed);
    return true;
}

/* A replaced range may still have traps: some servers move their code to huge pages. */
bool traps_pass(const struct tracee *tracee, int status)
{
    const struct traps *const traps = &tracee->process->traps;

    if (traps->count == 0 || !status_is(status, 0) || WSTOPSIG(status) != SIGILL)
        return false;
    const uint64_t address =
        (uint64_t)ptrace(PTRACE_PEEKUSER, tracee->tid, offsetof(struct user, regs.rip), NULL);
    for (uint32_t i = traps->count; i-- > 0;) {
        if (traps->items[i].from <= address && address < traps->items[i].to)
            return trap_remove(tracee, &traps->items[i], address);
    }
    return false;
}

/* ---- Copied code ----------------------------------------------------------------------------- */

static size_t likeness(const uint8_t *copy, const uint8_t *code, size_t size)
{
    size_t equal = 0;

    for (size_t i = 1;
         i < size && (copy[i] == code[i] || copy[i] == OPCODE_TRAP || code[i] == OPCODE_TRAP); i++)
        equal += copy[i] != OPCODE_TRAP && code[i] != OPCODE_TRAP;
    return equal;
}

bool tracer_trap_original(const struct tracee *tracee, uint64_t address, uint8_t *byte)
{
    const struct traps *const traps = &tracee->process->traps;
    uint8_t copy[LIKE_MOST];
    size_t size = sizeof copy, best = 0;

    while (traps->count > 0 && !tracer_read(tracee, address, copy, size))
        size--;
    if (traps->count == 0 || size == 0 || copy[0] != OPCODE_TRAP)
        return false;
    const struct file_view images = view_open(coverage_images());
    for (uint32_t i = 0; i < traps->count && images.size > 0; i++) {
        const struct coverage_module *const module = traps->items[i].module;
        for (uint32_t j = 0; j < module->count; j++) {
            const uint64_t at = module->image_offset + module->points[j].offset;
            const size_t equal =
                likeness(copy, images.bytes + at, octo_min_u64(size, images.size - at));
            if (equal > best)
                *byte = (uint8_t)module->points[j].first_byte;
            best = octo_max_u64(best, equal);
        }
    }
    view_close(images);
    return best >= LIKE_LEAST;
}

void tracer_trap_clear(const struct tracee *tracee, uint64_t address, uint8_t byte)
{
    (void)code_replace(tracee, address, OPCODE_TRAP, byte);
}
