#include "sim/programs/linux/processes/loader.h"

#include "sim/programs/linux/memory/maps.h"
#include "sim/programs/tracer/storage.h"

#include <sys/syscall.h>
#include <unistd.h>

#define PROGRAM_BASE 0x555555554000ull /* Linux has it without randomization. */

/* ---- Reading --------------------------------------------------------------------------------- */

int64_t executable_open(struct thread *thread, struct inode *inode)
{
    if (inode == NULL)
        return -ENOENT;
    if (S_ISLNK(inode->mode))
        return -ELOOP;
    if (!S_ISREG(inode->mode) || !inode_permits(&thread->user, inode, X_OK))
        return -EACCES;
    if (inode->writers > 0 && inode_links(inode) > 0) /* A memfd has no name. */
        return -ETXTBSY;
    inode_accessed(thread->computer, inode);
    const int64_t error = inode_open(thread, inode);
    if (error == 0)
        inode_report(model_of(thread), inode);
    return error;
}

static bool bytes_read(const struct elf_file *file, uint64_t offset, void *bytes, size_t size)
{
    return storage_read(file->inode->handle, offset, bytes, size) == (int64_t)size;
}

static bool headers_read(struct linux_model *model, struct elf_file *file)
{
    const Elf64_Ehdr *const header = &file->header;

    if (!bytes_read(file, 0, &file->header, sizeof file->header))
        return false;
    const size_t size = elf_program_table(header);
    if (size == 0)
        return false;
    file->segments = model_alloc(model, size);
    return bytes_read(file, header->e_phoff, file->segments, size);
}

#define FOR_SEGMENTS(name, file)                      \
    for (const Elf64_Phdr *(name) = (file)->segments; \
         (name) < (file)->segments + (file)->header.e_phnum; (name)++)

static const Elf64_Phdr *segment_find(const struct elf_file *file, uint32_t type)
{
    FOR_SEGMENTS (segment, file) {
        if (segment->p_type == type)
            return segment;
    }
    return NULL;
}

int64_t executable_read(struct thread *thread, struct inode *inode, struct executable *executable)
{
    struct elf_file *const program = &executable->program;
    char path[PATH_BYTES];
    struct place place;

    *executable = (struct executable){.program.inode = inode};
    if (!headers_read(model_of(thread), program))
        return -ENOEXEC;
    const Elf64_Phdr *const name = segment_find(program, PT_INTERP);
    if (name == NULL)
        return 0;
    if (name->p_filesz < 2 || name->p_filesz > sizeof path)
        return -ENOEXEC;
    if (!bytes_read(program, name->p_offset, path, name->p_filesz))
        return -EIO;
    if (path[name->p_filesz - 1] != '\0')
        return -ENOEXEC;
    int64_t error = path_resolve(thread, HERE, path, RESOLVE_FOLLOW, &place);
    if (error != 0 || (error = executable_open(thread, place.inode)) != 0)
        return error;
    executable->interpreter.inode = place.inode;
    return headers_read(model_of(thread), &executable->interpreter) ? 0 : -ELIBBAD;
}

static void file_close(struct linux_model *model, struct elf_file *file)
{
    if (file->inode != NULL)
        inode_close(model, file->inode);
    model_free(model, file->segments);
    *file = (struct elf_file){.inode = NULL};
}

void executable_close(struct linux_model *model, struct executable *executable)
{
    file_close(model, &executable->program);
    file_close(model, &executable->interpreter);
}

/* ---- Mapping --------------------------------------------------------------------------------- */

static uint64_t page_of(uint64_t address)
{
    return address - address % PAGE_BYTES;
}

/* A file's segments take the pages of `span`, moved by `bias`. */
struct placement {
    struct span span;
    uint64_t alignment, bias;
};

static bool extent_find(const struct elf_file *file, struct placement *placement)
{
    struct span *const span = &placement->span;

    *placement = (struct placement){.span = {ADDRESS_END, 0}, .alignment = PAGE_BYTES};
    FOR_SEGMENTS (segment, file) {
        if (segment->p_type != PT_LOAD)
            continue;
        if (segment->p_filesz > segment->p_memsz || segment->p_vaddr > ADDRESS_END ||
            segment->p_memsz > ADDRESS_END - segment->p_vaddr)
            return false;
        span->start = octo_min_u64(span->start, page_of(segment->p_vaddr));
        span->end =
            octo_max_u64(span->end, octo_align_up(segment->p_vaddr + segment->p_memsz, PAGE_BYTES));
        if ((segment->p_align & (segment->p_align - 1)) == 0 && segment->p_align < ADDRESS_END)
            placement->alignment = octo_max_u64(placement->alignment, segment->p_align);
    }
    return span->start < span->end;
}

/* An interpreter, and a program without one, go where mmap would put them. */
static bool place_find(const struct address_space *space, const struct elf_file *file,
                       bool has_interpreter, struct placement *placement)
{
    if (!extent_find(file, placement))
        return false;
    if (file->header.e_type == ET_EXEC)
        return true;
    const uint64_t size = placement->span.end - placement->span.start;
    const uint64_t base =
        has_interpreter ? PROGRAM_BASE
                        : maps_free_place(space, (struct span){ADDRESS_MIN, PLACES_END}, size);
    placement->bias = base - base % placement->alignment - placement->span.start;
    return base >= placement->alignment;
}

/* What a segment has beyond the bytes of the file is zeros. */
static bool segment_map(struct thread *thread, const struct elf_file *file,
                        const Elf64_Phdr *segment, uint64_t bias)
{
    static const uint8_t zeros[PAGE_BYTES];
    const uint64_t start = segment->p_vaddr + bias, filled = start + segment->p_filesz;
    const uint32_t protection = ((segment->p_flags & PF_R) != 0 ? PROT_READ : 0u) |
                                ((segment->p_flags & PF_W) != 0 ? PROT_WRITE : 0u) |
                                ((segment->p_flags & PF_X) != 0 ? PROT_EXEC : 0u);
    const struct span stored = {
        page_of(start), segment->p_filesz > 0 ? octo_align_up(filled, PAGE_BYTES) : page_of(start)};
    const struct span empty = {stored.end, octo_align_up(start + segment->p_memsz, PAGE_BYTES)};
    const struct map contents = {.kind = KIND_FILE,
                                 .protection = protection,
                                 .inode = file->inode,
                                 .offset = segment->p_offset - start % PAGE_BYTES};
    const struct map rest = {.kind = KIND_ANONYMOUS,
                             .protection = protection | PROT_READ | PROT_WRITE};

    if (stored.start < stored.end && memory_map(thread, contents, stored, MAP_FIXED) < 0)
        return false;
    if (segment->p_memsz == segment->p_filesz)
        return true;
    if (filled < stored.end && (protection & PROT_WRITE) != 0 &&
        !tracer_write(thread->tracee, filled, zeros, stored.end - filled))
        return false;
    return empty.start == empty.end || memory_map(thread, rest, empty, MAP_FIXED) >= 0;
}

static bool file_map(struct thread *thread, const struct elf_file *file, bool has_interpreter,
                     struct placement *placement)
{
    bool mapped = place_find(thread->process->space, file, has_interpreter, placement);

    FOR_SEGMENTS (segment, file) {
        if (mapped && segment->p_type == PT_LOAD)
            mapped = segment_map(thread, file, segment, placement->bias);
    }
    return mapped;
}

static uint64_t headers_address(const struct elf_file *file)
{
    FOR_SEGMENTS (segment, file) {
        const uint64_t within = file->header.e_phoff - segment->p_offset;
        if (segment->p_type == PT_LOAD && within < segment->p_filesz)
            return segment->p_vaddr + within;
    }
    return 0;
}

static bool stack_protect(struct thread *thread, const struct elf_file *program)
{
    const Elf64_Phdr *const wish = segment_find(program, PT_GNU_STACK);
    struct map *const stack = maps_find(thread->process->space, TRACER_STACK_END - 1);

    if (wish == NULL || (wish->p_flags & PF_X) == 0)
        return true;
    stack->protection |= PROT_EXEC;
    return memory_call(thread, SYS_mprotect,
                       (const uint64_t[6]){stack->start, stack->end - stack->start,
                                           stack->protection}) == 0;
}

bool executable_load(struct thread *thread, const struct executable *executable, const char *path)
{
    const struct elf_file *const program = &executable->program;
    const struct elf_file *const interpreter = &executable->interpreter;
    const bool dynamic = interpreter->inode != NULL;
    struct address_space *const space = thread->process->space;
    struct placement own, other = {.bias = 0};

    credentials_exec(thread, program->inode);
    if (!stack_protect(thread, program) || !file_map(thread, program, dynamic, &own) ||
        (dynamic && !file_map(thread, interpreter, false, &other)))
        return false;
    /* Among the other maps, the heap would have no space to grow. */
    space->heap_start = space->heap_end = program->header.e_type == ET_DYN && !dynamic
                                              ? PROGRAM_BASE + PAGE_BYTES
                                              : own.span.end + own.bias;
    const uint64_t entry = program->header.e_entry + own.bias;
    const struct program_start start = {
        .first = dynamic ? interpreter->header.e_entry + other.bias : entry,
        .entry = entry,
        .headers = headers_address(program) + own.bias,
        .header_count = program->header.e_phnum,
        .interpreter = other.bias,
        .users = {thread->user.uid.real, thread->user.uid.effective},
        .groups = {thread->user.gid.real, thread->user.gid.effective},
        .path = path};
    if (start.first >= ADDRESS_END || !tracer_enter(thread->tracee, &start, &space->layout))
        return false;
    stack_fit(thread, true);
    return true;
}
