/* This reads tables of lines with libdw. They decide only where traps are, which no run notices. */
#include "sim/elf/elf.h"
#include "sim/programs/coverage/modules.h"
#include "sim/programs/debug/build_id.h"
#include "sim/programs/tracer/storage.h"

#include <dwarf.h>
#include <elfutils/libdw.h>
#include <limits.h>

struct reader {
    const struct debug_visitor *visitor;
    Elf *elf;
    GElf_Phdr segment; /* of the latest address */
};

/* Returns 0 if the address is not in the file. */
static uint64_t offset_of(struct reader *reader, uint64_t address)
{
    GElf_Phdr *const segment = &reader->segment;

    for (int i = 0; segment->p_type != PT_LOAD || address - segment->p_vaddr >= segment->p_filesz;
         i++) {
        if (gelf_getphdr(reader->elf, i, segment) == NULL)
            return 0;
    }
    return segment->p_offset + (address - segment->p_vaddr);
}

/* Removes "." and "NAME/..", so that all units have one name for a header. */
static void path_simplify(char *path)
{
    char *const start = path + (path[0] == '/'), *end = start;
    uint32_t depth = 0;

    for (const char *at = start; *at != '\0';) {
        const size_t size = strcspn(at, "/"), whole = size + (at[size] == '/');
        const bool goes_up = size == 2 && at[0] == '.' && at[1] == '.';
        if (goes_up && depth > 0) {
            for (depth--, end--; end > start && end[-1] != '/';)
                end--;
        } else if (size > 1 || (size == 1 && at[0] != '.')) {
            memmove(end, at, whole);
            end += whole;
            depth += !goes_up;
        }
        at += whole;
    }
    *end = '\0';
}

/* libdw has already put the folder before some names, even if it is relative. */
static void source_visit(const struct reader *reader, const char *folder, const char *name)
{
    const size_t size = folder != NULL ? strlen(folder) : 0;
    const bool whole =
        name[0] == '/' || size == 0 || (strncmp(name, folder, size) == 0 && name[size] == '/');
    char path[PATH_MAX];

    (void)snprintf(path, sizeof path, "%s%s%s", whole ? "" : folder, whole ? "" : "/", name);
    path_simplify(path);
    reader->visitor->source(reader->visitor->context, path);
}

static int by_start(const void *left, const void *right)
{
    const struct code_function *const a = left, *const b = right;

    return (a->from > b->from) - (a->from < b->from);
}

/* Returns the addresses of a unit. Code that the linker has dropped keeps its lines, from 0 on. */
static struct functions ranges_of(Dwarf_Die *unit)
{
    struct functions ranges = {NULL, 0};
    Dwarf_Addr base, from, to;

    for (ptrdiff_t at = 0; (at = dwarf_ranges(unit, at, &base, &from, &to)) > 0;) {
        if (from <= 1)
            continue;
        ranges.items = array_grown(ranges.items, ranges.count, sizeof *ranges.items);
        ranges.items[ranges.count++] = (struct code_function){.from = from, .to = to};
    }
    if (ranges.count > 0)
        qsort(ranges.items, ranges.count, sizeof *ranges.items, by_start);
    return ranges;
}

static bool statement_read(Dwarf_Line *row, Dwarf_Addr *address, int *line)
{
    bool begins, ends;

    return dwarf_linebeginstatement(row, &begins) == 0 && begins &&
           dwarf_lineendsequence(row, &ends) == 0 && !ends && dwarf_lineaddr(row, address) == 0 &&
           dwarf_lineno(row, line) == 0 && *line > 0;
}

/* libdw sorts the rows by address. */
static void unit_visit(struct reader *reader, Dwarf_Die *unit)
{
    Dwarf_Attribute attribute;
    const char *const folder = dwarf_formstring(dwarf_attr(unit, DW_AT_comp_dir, &attribute));
    const struct functions ranges = ranges_of(unit);
    const char *latest = NULL;
    Dwarf_Lines *rows = NULL;
    size_t count;

    if (ranges.count == 0 || dwarf_getsrclines(unit, &rows, &count) != 0)
        count = 0;
    for (size_t i = 0, range = 0; i < count; i++) {
        Dwarf_Line *const row = dwarf_onesrcline(rows, i);
        const char *const name = dwarf_linesrc(row, NULL, NULL);
        Dwarf_Addr address;
        int line;
        if (name == NULL || !statement_read(row, &address, &line))
            continue;
        while (range < ranges.count && ranges.items[range].to <= address)
            range++;
        if (range == ranges.count || address < ranges.items[range].from)
            continue;
        if (name != latest)
            source_visit(reader, folder, name);
        latest = name;
        reader->visitor->line(reader->visitor->context, offset_of(reader, address), (uint32_t)line);
    }
    free(ranges.items);
}

static void symbols_visit(struct reader *reader, Elf *elf)
{
    GElf_Shdr header;
    GElf_Sym symbol;

    for (Elf_Scn *section = NULL; (section = elf_nextscn(elf, section)) != NULL;) {
        if (gelf_getshdr(section, &header) == NULL || header.sh_type != SHT_SYMTAB)
            continue;
        Elf_Data *const table = elf_getdata(section, NULL);
        for (int i = 0; gelf_getsym(table, i, &symbol) != NULL; i++) {
            const char *const name = elf_strptr(elf, header.sh_link, symbol.st_name);
            if (GELF_ST_TYPE(symbol.st_info) == STT_FUNC && name != NULL)
                reader->visitor->symbol(reader->visitor->context,
                                        offset_of(reader, symbol.st_value), name);
        }
    }
}

void debug_info_visit(int handle, const struct debug_visitor *visitor)
{
    char path[BUILD_ID_PATH_BYTES];
    int separate = -1;
    Dwarf_Die unit;

    (void)elf_version(EV_CURRENT);
    struct reader reader = {.visitor = visitor,
                            .elf = elf_begin(handle, ELF_C_READ_MMAP_PRIVATE, NULL)};
    if (reader.elf == NULL)
        return;
    Dwarf *dwarf = dwarf_begin_elf(reader.elf, DWARF_C_READ, NULL);
    if (dwarf == NULL && build_id_path(reader.elf, path) && (separate = storage_open(path)) >= 0 &&
        (dwarf = dwarf_begin(separate, DWARF_C_READ)) != NULL)
        symbols_visit(&reader, dwarf_getelf(dwarf));
    for (Dwarf_CU *at = NULL;
         dwarf != NULL && dwarf_get_units(dwarf, at, &at, NULL, NULL, &unit, NULL) == 0;) {
        if (unit.addr != NULL) /* libdw knows this kind of unit. */
            unit_visit(&reader, &unit);
    }
    (void)dwarf_end(dwarf);
    (void)elf_end(reader.elf);
    if (separate >= 0)
        storage_close(separate);
}
