/* This reads where the code and the functions of an ELF file are. */
#include "sim/elf/file.h"

#define GO_MODULE_LOWEST 160u
#define GO_MODULE_START  176u
#define PC_RELATIVE      0x1bu /* DW_EH_PE_pcrel | DW_EH_PE_sdata4 */

static uint32_t get32(const struct elf *elf, uint64_t offset)
{
    uint32_t value;

    get(elf, offset, &value, sizeof value);
    return value;
}

static uint64_t get64(const struct elf *elf, uint64_t offset)
{
    return get32(elf, offset) | (uint64_t)get32(elf, offset + 4) << 32;
}

static uint64_t get_distance(const struct elf *elf, uint64_t offset)
{
    return (uint64_t)(int64_t)(int32_t)get32(elf, offset);
}

/* Returns the string at an offset, or NULL if it is empty or has no end. */
static const char *name_at(const struct elf *elf, uint64_t offset)
{
    if (offset == 0 || offset >= elf->size || elf->bytes[offset] == '\0')
        return NULL;
    const char *const name = (const char *)elf->bytes + offset;
    const size_t most = elf->size - offset < NAME_BYTES_MAX ? elf->size - offset : NAME_BYTES_MAX;
    return strnlen(name, most) < most ? name : NULL;
}

/* Visits a range of addresses, if it lies in an executable segment. */
static bool function_visit(const struct elf *elf, uint64_t address, uint64_t size,
                           struct code_function function)
{
    for (uint32_t i = 0; i < elf->code_count && size > 0; i++) {
        const Elf64_Phdr *const segment = &elf->code[i];
        const uint64_t at = address - segment->p_vaddr;
        if (at < segment->p_filesz && size <= segment->p_filesz - at) {
            function.from = segment->p_offset + at;
            function.to = function.from + size;
            elf->visit(elf->context, &function);
            return true;
        }
    }
    return false;
}

/* The name is at an offset, or that is 0. */
static bool range_visit(const struct elf *elf, uint64_t address, uint64_t size, uint64_t name)
{
    return function_visit(elf, address, size, (struct code_function){.name = name_at(elf, name)});
}

bool elf_code(const uint8_t *file, size_t size, range_visitor *visit, void *context)
{
    struct elf elf = {.bytes = file, .size = size, .visit = visit, .context = context};
    uint64_t end = 0; /* No byte is visited twice, whatever the headers say. */

    if (!elf_open(&elf) || elf.header.e_machine != EM_X86_64)
        return false;
    for (uint32_t i = 0; i < elf.header.e_shnum; i++) {
        const Elf64_Shdr section = elf_section_at(&elf, i);
        if ((section.sh_flags & SHF_EXECINSTR) != 0 && section.sh_addr >= end &&
            range_visit(&elf, section.sh_addr, section.sh_size, 0))
            end = section.sh_addr + section.sh_size;
    }
    for (uint32_t i = 0; end == 0 && i < elf.code_count; i++)
        (void)range_visit(&elf, elf.code[i].p_vaddr, elf.code[i].p_filesz, 0);
    return true;
}

/* ---- Functions ------------------------------------------------------------------------------- */

/* Without sections, the header for unwinders points at the table. */
static Elf64_Shdr unwind_table(const struct elf *elf)
{
    const Elf64_Shdr section = elf_section_named(elf, ".eh_frame");

    for (uint32_t i = 0; section.sh_size == 0 && i < elf->header.e_phnum; i++) {
        const Elf64_Phdr segment = elf_segment_at(elf, i);
        const uint64_t distance = 4 + get_distance(elf, segment.p_offset + 4);
        if (segment.p_type == PT_GNU_EH_FRAME &&
            (get32(elf, segment.p_offset) & 0xffff) == (PC_RELATIVE << 8 | 1) &&
            holds(elf, segment.p_offset + distance, 0))
            return (Elf64_Shdr){.sh_addr = segment.p_vaddr + distance,
                                .sh_offset = segment.p_offset + distance,
                                .sh_size = elf->size - (segment.p_offset + distance)};
    }
    return section;
}

/* Says whether the CIE at `offset` is of ordinary functions, whose addresses are PC_RELATIVE. Its
 * augmentation ends with R, so the encoding is the last byte of the augmentation's data. */
static bool is_usual(const struct elf *elf, uint64_t offset)
{
    uint8_t cie[32];

    get(elf, offset + 9, cie, sizeof cie);
    const size_t letters = strnlen((const char *)cie, 8);
    const size_t data = letters + 4; /* after the two alignments and the return register */
    return letters >= 2 && letters < 8 && cie[0] == 'z' && cie[letters - 1] == 'R' &&
           cie[data] < 16 && cie[data + cie[data]] == PC_RELATIVE;
}

static void unwind_table_visit(const struct elf *elf)
{
    const Elf64_Shdr table = unwind_table(elf);

    for (uint64_t at = 0, length; at + 16 <= table.sh_size; at += 4 + length) {
        const uint64_t record = table.sh_offset + at;
        const uint32_t to_cie = get32(elf, record + 4);
        if ((length = get32(elf, record)) == 0)
            return;
        if (to_cie != 0 && is_usual(elf, record + 4 - to_cie))
            (void)range_visit(elf, table.sh_addr + at + 8 + get_distance(elf, record + 8),
                              get32(elf, record + 12), 0);
    }
}

static void symbols_visit(const struct elf *elf, const char *name)
{
    const Elf64_Shdr table = elf_section_named(elf, name);
    const uint64_t names = elf_section_at(elf, table.sh_link).sh_offset;

    for (uint64_t at = 0; at + sizeof(Elf64_Sym) <= table.sh_size; at += sizeof(Elf64_Sym)) {
        Elf64_Sym symbol;
        get(elf, table.sh_offset + at, &symbol, sizeof symbol);
        if (ELF64_ST_TYPE(symbol.st_info) == STT_FUNC && symbol.st_shndx != SHN_UNDEF)
            (void)range_visit(elf, symbol.st_value, symbol.st_size, names + symbol.st_name);
    }
}

/* The description of the module has the lowest address of a function, and later the same again as
 * the start of the code. */
static uint64_t go_start(const struct elf *elf)
{
    const Elf64_Shdr module = elf_section_named(elf, ".go.module");
    const uint64_t start = get64(elf, module.sh_offset + GO_MODULE_START);

    return module.sh_size > 0 && start == get64(elf, module.sh_offset + GO_MODULE_LOWEST) ? start
                                                                                          : 0;
}

/* A table of values by address begins with the first one's distance from -1, as a zigzag varint. */
static uint32_t go_first_value(const struct elf *elf, uint64_t table)
{
    uint32_t value = 0, byte = 0x80;

    for (uint32_t shift = 0; (byte & 0x80) != 0 && shift < 32; shift += 7) {
        byte = get32(elf, table++);
        value |= (byte & 0x7f) << shift;
    }
    return value / 2 - 1;
}

/* A record has its tables of files and lines at 20 and 24, and its unit's first file at 32. */
static void go_source_find(const struct elf *elf, uint64_t header, uint64_t record,
                           struct code_function *function)
{
    const uint64_t tables = header + get64(elf, header + 56);
    const uint32_t files = get32(elf, record + 20), lines = get32(elf, record + 24);
    const uint64_t file = (uint64_t)get32(elf, record + 32) + go_first_value(elf, tables + files);
    const uint32_t path = get32(elf, header + get64(elf, header + 40) + 4 * file);

    function->line = go_first_value(elf, tables + lines);
    if (files != 0 && lines != 0 && function->line != 0)
        function->source = name_at(elf, header + get64(elf, header + 48) + path);
}

/* Since Go 1.18, the table of functions has this header, and then a pair of 32-bit numbers for each
 * function and for the end. The first of a pair is the distance from the start of the code, and the
 * second leads from the pairs to a record, whose second number is the offset of the name.
 *
 *     offset   contents
 *     0        0xfffffff0 or 0xfffffff1; two zeros; 1 and 8
 *     8        the number of functions
 *     24       the start of the code; since Go 1.26, 0
 *     32       the offset of the names
 *     40       the offset of the units' files, which are offsets among the paths
 *     48       the offset of the paths
 *     56       the offset of the tables of values by address
 *     64       the offset of the pairs
 */
static void go_table_visit(const struct elf *elf, const char *name)
{
    static const uint8_t magic[] = {0xff, 0xff, 0xff, 0, 0, 1, 8};
    const Elf64_Shdr section = elf_section_named(elf, name);
    const uint8_t *const found =
        memmem(elf->bytes + section.sh_offset, section.sh_size, magic, sizeof magic);

    if (found == NULL || found == elf->bytes || (found[-1] & 0xfe) != 0xf0)
        return;
    const uint64_t header = (uint64_t)(found - 1 - elf->bytes);
    const uint64_t count = get64(elf, header + 8), names = header + get64(elf, header + 32);
    const uint64_t start = get64(elf, header + 24) != 0 ? get64(elf, header + 24) : go_start(elf);
    const uint64_t pairs = header + get64(elf, header + 64);
    for (uint64_t i = 0; start != 0 && i < count && holds(elf, pairs + 8 * i, 12); i++) {
        const uint64_t from = get32(elf, pairs + 8 * i), to = get32(elf, pairs + 8 * i + 8);
        const uint64_t record = pairs + get32(elf, pairs + 8 * i + 4);
        struct code_function function = {.name = name_at(elf, names + get32(elf, record + 4))};
        if (elf->wants_sources)
            go_source_find(elf, header, record, &function);
        if (!function_visit(elf, start + from, to - from, function) && to != from)
            return;
    }
}

static void go_tables_visit(const struct elf *elf)
{
    if (elf_section_named(elf, ".go.buildinfo").sh_size == 0)
        return;
    go_table_visit(elf, ".gopclntab");
    go_table_visit(elf, ".data.rel.ro.gopclntab");
    go_table_visit(elf, ".data.rel.ro");
}

void elf_functions(const uint8_t *file, size_t size, range_visitor *visit, void *context)
{
    struct elf elf = {.bytes = file, .size = size, .visit = visit, .context = context};

    if (!elf_open(&elf) || elf.header.e_machine != EM_X86_64)
        return;
    unwind_table_visit(&elf);
    symbols_visit(&elf, ".symtab");
    symbols_visit(&elf, ".dynsym");
    go_tables_visit(&elf);
}

void elf_go_sources(const uint8_t *file, size_t size, range_visitor *visit, void *context)
{
    struct elf elf = {
        .bytes = file, .size = size, .visit = visit, .context = context, .wants_sources = true};

    if (elf_open(&elf) && elf.header.e_machine == EM_X86_64)
        go_tables_visit(&elf);
}

/* ---- One address ----------------------------------------------------------------------------- */

struct search {
    size_t offset;
    struct code_function found;
};

static void offset_take(void *context, const struct code_function *byte)
{
    *(size_t *)context = byte->from;
}

static void symbol_take(void *context, const struct code_function *function)
{
    struct search *const search = context;

    if (search->found.name == NULL && function->from <= search->offset &&
        search->offset < function->to)
        search->found = *function;
}

bool elf_symbol_at(const uint8_t *file, size_t size, uint64_t address,
                   struct code_function *function, size_t *offset)
{
    struct search search = {.offset = 0};
    struct elf elf = {.bytes = file, .size = size, .visit = offset_take, .context = &search.offset};

    if (!elf_open(&elf) || !range_visit(&elf, address, 1, 0))
        return false;
    elf.visit = symbol_take;
    elf.context = &search;
    symbols_visit(&elf, ".dynsym");
    symbols_visit(&elf, ".symtab");
    *function = search.found;
    *offset = search.offset;
    return function->name != NULL;
}

/* ---- One name -------------------------------------------------------------------------------- */

bool elf_export_find(const uint8_t *file, size_t size, const char *name, uint64_t *distance)
{
    struct elf elf = {.bytes = file, .size = size};
    Elf64_Phdr first = {.p_type = PT_NULL};

    if (!elf_open(&elf))
        return false;
    for (uint32_t i = 0; i < elf.header.e_phnum && first.p_type != PT_LOAD; i++)
        first = elf_segment_at(&elf, i);
    const Elf64_Shdr table = elf_section_named(&elf, ".dynsym");
    const uint64_t names = elf_section_at(&elf, table.sh_link).sh_offset;
    for (uint64_t at = 0; at + sizeof(Elf64_Sym) <= table.sh_size; at += sizeof(Elf64_Sym)) {
        Elf64_Sym symbol;
        get(&elf, table.sh_offset + at, &symbol, sizeof symbol);
        const char *const own = name_at(&elf, names + symbol.st_name);
        if (symbol.st_shndx != SHN_UNDEF && own != NULL && strcmp(own, name) == 0) {
            *distance = symbol.st_value - (first.p_vaddr - first.p_offset);
            return true;
        }
    }
    return false;
}
