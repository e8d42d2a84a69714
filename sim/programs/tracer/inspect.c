/* This reads the whole memory of a process, for its hash or for a core file. */
#include "kernel/kernel.h"
#include "sim/programs/tracer/state.h"

#include <elf.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/procfs.h>
#include <sys/uio.h>
#include <unistd.h>

#define GROWTH_BYTES (64u << 20)
#define CHUNK_PAGES  512u
#define REGIONS_MAX  16384u
#define PAGE_PRESENT (3ull << 62) /* in memory, or in swap space */
#define PAGE_OF_FILE (1ull << 61) /* or shared */
/* A larger region is the shadow memory of a sanitizer. A scan of it would take hours. */
#define SHADOW_BYTES (64ull << 30)

int proc_open(pid_t pid, const char *name)
{
    char path[64];

    (void)snprintf(path, sizeof path, "/proc/%d/%s", pid, name);
    return open(path, O_RDONLY | O_CLOEXEC);
}

struct memory memory_open(pid_t pid, bool pages_too)
{
    const int maps = proc_open(pid, "maps");

    return (struct memory){.pid = pid,
                           .maps = maps < 0 ? NULL : fdopen(maps, "r"),
                           .pages = pages_too ? proc_open(pid, "pagemap") : -1};
}

void memory_close(const struct memory *memory)
{
    if (memory->maps != NULL)
        (void)fclose(memory->maps);
    if (memory->pages >= 0)
        (void)close(memory->pages);
    free(memory->line);
}

bool region_next(struct memory *memory, struct region *region)
{
    uint64_t inode = 0;
    int name = 0;

    if (memory->maps == NULL || getline(&memory->line, &memory->capacity, memory->maps) < 0)
        return false;
    memory->line[strcspn(memory->line, "\n")] = '\0';
    const bool found =
        sscanf(memory->line, "%" SCNx64 "-%" SCNx64 " %7s %" SCNx64 " %*s %" SCNu64 " %n",
               &region->from, &region->to, region->rights, &region->offset, &inode, &name) == 5;
    region->of_file = inode != 0;
    region->name = memory->line + name;
    return found;
}

typedef void page_visitor(void *context, uint64_t address, const uint8_t *page);

/* The real kernel decides which of the pages that a process has not written are resident. */
enum pages { PAGES_WRITTEN, PAGES_WRITTEN_NONZERO, PAGES_NONZERO };

static void region_visit(const struct memory *memory, const struct region *region, enum pages which,
                         page_visitor *visit, void *context)
{
    static const uint8_t zeros[PAGE_BYTES];
    static uint8_t bytes[CHUNK_PAGES * PAGE_BYTES];
    const uint64_t skipped = region->rights[3] == 'p' ? PAGE_OF_FILE : 0;
    uint64_t entries[CHUNK_PAGES];

    if (region->to - region->from > SHADOW_BYTES)
        return;
    for (uint64_t at = region->from; at < region->to; at += sizeof bytes) {
        const size_t count = octo_min_u64(CHUNK_PAGES, (region->to - at) / PAGE_BYTES);
        if (pread(memory->pages, entries, 8 * count, (off_t)(at / PAGE_BYTES * 8)) !=
            (ssize_t)(8 * count))
            return;
        for (size_t first = 0, end = 0; first < count; first = ++end) {
            while (end < count && (which == PAGES_NONZERO || ((entries[end] & PAGE_PRESENT) != 0 &&
                                                              (entries[end] & skipped) == 0)))
                end++;
            const uint64_t address = at + first * PAGE_BYTES;
            const struct iovec here = {bytes, (end - first) * PAGE_BYTES};
            const struct iovec there = {(void *)address, here.iov_len};
            const ssize_t size =
                end > first ? process_vm_readv(memory->pid, &here, 1, &there, 1, 0) : 0;
            for (size_t i = 0; (ssize_t)i < size; i += PAGE_BYTES) {
                if (which == PAGES_WRITTEN || memcmp(bytes + i, zeros, PAGE_BYTES) != 0)
                    visit(context, address + i, bytes + i);
            }
        }
    }
}

static void page_hash(void *context, uint64_t address, const uint8_t *page)
{
    uint64_t *const hash = context;

    *hash = octo_hash(page, PAGE_BYTES, *hash ^ address);
}

uint64_t memory_hash(pid_t pid, bool shared_too)
{
    struct memory memory = memory_open(pid, true);
    uint64_t hash = 0;

    for (struct region region; region_next(&memory, &region);) {
        if (region.rights[1] == 'w' && (shared_too || region.rights[3] == 'p'))
            region_visit(&memory, &region, PAGES_WRITTEN_NONZERO, page_hash, &hash);
    }
    memory_close(&memory);
    return hash;
}

uint64_t tracer_memory_hash(const struct tracee *tracee)
{
    return memory_hash(tracee->tid, false);
}

struct copying {
    const struct tracee *to;
    pid_t from;
    bool failed;
};

/* A page of code cannot be written as a whole. */
static void page_copy(void *context, uint64_t address, const uint8_t *page)
{
    struct copying *const copying = context;
    uint8_t wanted[PAGE_BYTES];
    const struct iovec here = {wanted, sizeof wanted}, there = {(void *)address, sizeof wanted};

    copying->failed |= process_vm_readv(copying->from, &here, 1, &there, 1, 0) != PAGE_BYTES;
    if (copying->failed || memcmp(page, wanted, sizeof wanted) == 0 ||
        tracer_write(copying->to, address, wanted, sizeof wanted))
        return;
    for (uint32_t i = 0; i < PAGE_BYTES; i++)
        copying->failed |=
            page[i] != wanted[i] && !code_replace(copying->to, address + i, page[i], wanted[i]);
}

bool memory_copy(const struct tracee *tracee, pid_t from)
{
    struct memory memory = memory_open(tracee->tid, true);
    struct copying copying = {tracee, from, memory.maps == NULL || memory.pages < 0};

    for (struct region region; !copying.failed && region_next(&memory, &region);) {
        if ((region.rights[1] != 'w' && region.rights[2] != 'x') ||
            region.from - AREA_ADDRESS < AREA_BYTES)
            continue;
        copying.failed = region.to - region.from > SHADOW_BYTES;
        region_visit(&memory, &region, PAGES_WRITTEN, page_copy, &copying);
    }
    memory_close(&memory);
    return !copying.failed;
}

uint64_t memory_resident(pid_t pid)
{
    char text[128] = "";
    const int file = proc_open(pid, "statm");

    if (file < 0)
        return 0;
    const char *const second = read(file, text, sizeof text - 1) > 0 ? strchr(text, ' ') : NULL;
    (void)close(file);
    return second != NULL ? strtoull(second, NULL, 10) * PAGE_BYTES : 0;
}

bool memory_grows(pid_t pid, uint64_t *peak_bytes)
{
    const uint64_t resident = memory_resident(pid);

    if (resident < *peak_bytes + GROWTH_BYTES)
        return false;
    *peak_bytes = resident;
    return true;
}

/* ---- Core files ------------------------------------------------------------------------------ */

struct core {
    FILE *file;
    uint64_t shift; /* from an address of the current region to its offset in the file */
};

static void page_write(void *context, uint64_t address, const uint8_t *page)
{
    const struct core *const core = context;

    (void)fseeko(core->file, (off_t)(address + core->shift), SEEK_SET);
    (void)fwrite(page, PAGE_BYTES, 1, core->file);
}

static void note_write(FILE *file, uint32_t type, const void *bytes, size_t size)
{
    (void)fwrite(&(Elf64_Nhdr){sizeof "CORE", (uint32_t)size, type}, sizeof(Elf64_Nhdr), 1, file);
    (void)fwrite("CORE\0\0\0", 8, 1, file);
    (void)fwrite(bytes, size, 1, file);
}

static void thread_write(const struct tracee *tracee, int signal, FILE *file)
{
    struct elf_prstatus status = {.pr_pid = tracee->tid, .pr_cursig = (short)signal};

    static_assert(sizeof status.pr_reg == sizeof tracee->registers, "they have one layout");
    memcpy(status.pr_reg, &tracee->registers, sizeof status.pr_reg);
    note_write(file, NT_PRSTATUS, &status, sizeof status);
}

static void notes_write(const struct tracee *first, int signal, FILE *file)
{
    thread_write(first, signal, file);
    for (const struct tracee *other = first->process->threads; other != NULL; other = other->next) {
        if (other != first)
            thread_write(other, signal, file);
    }
    note_write(file, NT_AUXV, first->process->auxiliary, sizeof first->process->auxiliary);
}

/* The file has the header, space for the table of segments, the notes, and the memory. Pages of
 * zeros are holes. */
bool tracer_core(const struct tracee *tracee, int signal, const char *path)
{
    static Elf64_Phdr segments[REGIONS_MAX];
    struct core core = {.file = fopen(path, "wbe")};
    uint64_t offset = sizeof(Elf64_Ehdr) + sizeof segments;
    uint16_t count = 1;

    if (core.file == NULL)
        return false;
    (void)fseeko(core.file, (off_t)offset, SEEK_SET);
    notes_write(tracee, signal, core.file);
    segments[0] = (Elf64_Phdr){.p_type = PT_NOTE,
                               .p_offset = offset,
                               .p_filesz = (uint64_t)ftello(core.file) - offset,
                               .p_align = 4};
    offset = octo_align_up(offset + segments[0].p_filesz, PAGE_BYTES);
    struct memory memory = memory_open(tracee->tid, true);
    for (struct region region; count < REGIONS_MAX && region_next(&memory, &region);) {
        const uint64_t size = region.to - region.from;
        const uint32_t rights =
            PF_R | (region.rights[1] == 'w' ? PF_W : 0u) | (region.rights[2] == 'x' ? PF_X : 0u);
        if (region.rights[0] != 'r')
            continue;
        segments[count++] =
            (Elf64_Phdr){PT_LOAD, rights, offset, region.from, 0, size, size, PAGE_BYTES};
        core.shift = offset - region.from;
        region_visit(&memory, &region, region.of_file ? PAGES_NONZERO : PAGES_WRITTEN_NONZERO,
                     page_write, &core);
        offset += size;
    }
    memory_close(&memory);
    const Elf64_Ehdr header = {
        .e_ident = {ELFMAG0, ELFMAG1, ELFMAG2, ELFMAG3, ELFCLASS64, ELFDATA2LSB, EV_CURRENT},
        .e_type = ET_CORE,
        .e_machine = EM_X86_64,
        .e_version = EV_CURRENT,
        .e_phoff = sizeof header,
        .e_ehsize = sizeof header,
        .e_phentsize = sizeof segments[0],
        .e_phnum = count};
    (void)fseeko(core.file, 0, SEEK_SET);
    (void)fwrite(&header, sizeof header, 1, core.file);
    (void)fwrite(segments, sizeof segments[0], count, core.file);
    const bool written = fflush(core.file) == 0 && ferror(core.file) == 0 &&
                         ftruncate(fileno(core.file), (off_t)offset) == 0;
    return fclose(core.file) == 0 && written;
}
