/* Antithesis's SDKs give their lines to libvoidstar.so if that exists, and then write no file. The
 * library cannot be hidden, because instrumented programs are linked against it. So the loader gets
 * a copy with two more segments: a new table of segments, and a hook to which the symbol of
 * SDK_FUNCTION points. The hook passes the line to the model, and jumps to the real function. */
#include "sim/elf/elf.h"
#include "sim/programs/linux/sdk/stand_ins.h"
#include "sim/programs/tracer/storage.h"

#define SDK_FUNCTION      "fuzz_json_data" /* void (const char *text, size_t size) */
#define LIBRARY_BYTES_MAX (1u << 30)       /* in memory; a jump reaches twice as far */
#define TABLE_ROWS_MAX    (PAGE_BYTES / sizeof(Elf64_Phdr))

struct library {
    int handle;
    uint64_t size;
    Elf64_Ehdr header;
    Elf64_Phdr segments[TABLE_ROWS_MAX];
    Elf64_Sym function;
    uint64_t function_at; /* the offset of that symbol, or 0 */
};

/* ---- Reading --------------------------------------------------------------------------------- */

static bool bytes_read(const struct library *library, uint64_t at, void *bytes, size_t size)
{
    return at <= library->size && storage_read(library->handle, at, bytes, size) == (int64_t)size;
}

static bool section_read(const struct library *library, uint32_t index, Elf64_Shdr *section)
{
    return index < library->header.e_shnum &&
           bytes_read(library, library->header.e_shoff + index * sizeof *section, section,
                      sizeof *section);
}

static bool symbol_tables_find(const struct library *library, Elf64_Shdr *symbols,
                               Elf64_Shdr *names)
{
    for (uint32_t i = 0; section_read(library, i, symbols); i++) {
        if (symbols->sh_type == SHT_DYNSYM)
            return section_read(library, symbols->sh_link, names);
    }
    return false;
}

/* This and the following return why the library cannot get a hook, or NULL. */
static const char *function_find(struct library *library)
{
    char name[sizeof SDK_FUNCTION];
    Elf64_Shdr symbols, names;
    Elf64_Sym symbol;

    if (!symbol_tables_find(library, &symbols, &names))
        return "it has no section .dynsym";
    for (uint64_t i = 1; i < symbols.sh_size / sizeof symbol; i++) {
        const uint64_t at = symbols.sh_offset + i * sizeof symbol;
        if (!bytes_read(library, at, &symbol, sizeof symbol))
            return "it is truncated";
        if (symbol.st_shndx == SHN_UNDEF ||
            !bytes_read(library, names.sh_offset + symbol.st_name, name, sizeof name) ||
            memcmp(name, SDK_FUNCTION, sizeof name) != 0)
            continue;
        if (library->function_at != 0 || ELF64_ST_TYPE(symbol.st_info) == STT_GNU_IFUNC ||
            symbol.st_shndx == SHN_ABS || symbol.st_value > LIBRARY_BYTES_MAX)
            return SDK_FUNCTION " is no plain function";
        library->function = symbol;
        library->function_at = at;
    }
    return NULL;
}

/* Sets *end to the first page behind all segments. */
static const char *segments_read(struct library *library, uint64_t *end)
{
    const Elf64_Ehdr *const header = &library->header;

    if (header->e_phnum > TABLE_ROWS_MAX - 2)
        return "it has too many segments";
    if (!bytes_read(library, header->e_phoff, library->segments, elf_program_table(header)))
        return "it is truncated";
    *end = 0;
    for (uint32_t i = 0; i < header->e_phnum; i++) {
        const Elf64_Phdr *const segment = &library->segments[i];
        if (segment->p_type != PT_LOAD)
            continue;
        if (segment->p_vaddr > LIBRARY_BYTES_MAX ||
            segment->p_memsz > LIBRARY_BYTES_MAX - segment->p_vaddr)
            return "it is too large";
        *end = octo_max_u64(*end, octo_align_up(segment->p_vaddr + segment->p_memsz, PAGE_BYTES));
    }
    return NULL;
}

/* ---- Writing --------------------------------------------------------------------------------- */

static bool bytes_write(int handle, uint64_t at, const void *bytes, size_t size)
{
    return storage_write(handle, at, bytes, size) == (int64_t)size;
}

static Elf64_Phdr segment_of(uint32_t type, uint32_t rights, uint64_t offset, uint64_t address,
                             uint64_t size)
{
    return (Elf64_Phdr){type,    rights, offset, address,
                        address, size,   size,   type == PT_LOAD ? PAGE_BYTES : 8};
}

/* The new segments take a page each, from the address `end`. Returns the copy's size, or 0. */
static uint64_t copy_write(struct library *library, uint64_t end, int copy)
{
    /* endbr64; mov $SDK_LIBRARY_CALL, %eax; syscall; jmp with a distance of 32 bits */
    uint8_t hook[16] = {
        0xf3, 0x0f, 0x1e, 0xfa, 0xb8, SDK_LIBRARY_CALL & 0xff, SDK_LIBRARY_CALL >> 8,
        0,    0,    0x0f, 0x05, 0xe9};
    Elf64_Ehdr *const header = &library->header;
    const uint64_t table_at = octo_align_up(library->size, PAGE_BYTES);
    const uint64_t table_size = (header->e_phnum + 2u) * sizeof(Elf64_Phdr);
    const uint64_t hook_at = table_at + PAGE_BYTES, hook_address = end + PAGE_BYTES;
    const uint32_t distance = (uint32_t)(library->function.st_value - (hook_address + sizeof hook));

    memcpy(hook + sizeof hook - sizeof distance, &distance, sizeof distance);
    for (uint32_t i = 0; i < header->e_phnum; i++) {
        if (library->segments[i].p_type == PT_PHDR)
            library->segments[i] = segment_of(PT_PHDR, PF_R, table_at, end, table_size);
    }
    library->segments[header->e_phnum++] = segment_of(PT_LOAD, PF_R, table_at, end, table_size);
    library->segments[header->e_phnum++] =
        segment_of(PT_LOAD, PF_R | PF_X, hook_at, hook_address, sizeof hook);
    header->e_phoff = table_at;
    library->function.st_value = hook_address;
    library->function.st_size = sizeof hook;
    const bool written =
        storage_copy(library->handle, copy) == 0 && bytes_write(copy, 0, header, sizeof *header) &&
        bytes_write(copy, library->function_at, &library->function, sizeof library->function) &&
        bytes_write(copy, table_at, library->segments, table_size) &&
        bytes_write(copy, hook_at, hook, sizeof hook) && storage_seal(copy) == 0;
    return written ? hook_at + sizeof hook : 0;
}

int64_t sdk_library_hook(const struct thread *thread, const struct inode *inode, int *handle,
                         uint64_t *size)
{
    struct library library = {.handle = inode->handle, .size = inode->size};
    uint64_t end = 0;

    *handle = NO_HANDLE;
    if (!bytes_read(&library, 0, &library.header, sizeof library.header) ||
        elf_program_table(&library.header) == 0)
        return 0; /* The loader refuses it. */
    const char *obstacle = function_find(&library);
    if (obstacle == NULL && library.function_at == 0)
        return 0;
    if (obstacle != NULL || (obstacle = segments_read(&library, &end)) != NULL)
        return model_undecided(thread,
                               "loads a " SDK_LIBRARY " whose assertions Octo cannot read, because "
                               "%s; remove that library, or replace it with a plain build",
                               obstacle);
    const int copy = storage_create_sealable();
    if (copy >= 0 && (*size = copy_write(&library, end, copy)) != 0) {
        *handle = copy;
        return 0;
    }
    if (copy >= 0)
        storage_close(copy);
    return model_undecided(thread, "loads " SDK_LIBRARY ", for whose copy the host has no memory");
}

/* ---- The call -------------------------------------------------------------------------------- */

int64_t sdk_library_call(const struct thread *thread, guest_ptr text, uint64_t size)
{
    struct linux_model *const model = model_of(thread);

    if (size > (uint64_t)LINUX_LINE_MIB << 20)
        return model_undecided(thread, "exceeds the limit of %u MiB in a line", LINUX_LINE_MIB);
    char *const line = model_alloc(model, size + 1);
    model_free(model, line);
    if (size > 0 && guest_read(thread, text, line, size) != 0)
        return model_undecided(thread, "gives " SDK_LIBRARY " a line outside of its memory");
    for (char *at = line; (at = memchr(at, '\n', size - (size_t)(at - line))) != NULL;)
        *at = ' ';
    model->settings.observer->sdk_line(model->world, thread->computer->number, line, size, true);
    return 0;
}
