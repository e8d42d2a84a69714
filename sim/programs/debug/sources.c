/* This reads debug information with libdw: from a program's own file, or from the one that its
 * build ID names. */
#include "common/text/text.h"
#include "sim/programs/debug/build_id.h"
#include "sim/programs/debug/debug.h"

#include <dwarf.h>
#include <elfutils/libdw.h>
#include <elfutils/libdwelf.h>
#include <stdlib.h>

#define DEPTH_MAX 64u
#define DWARF_RSP 7u

struct module {
    struct module *next;
    int handle;
    Elf *elf;
    Dwarf *dwarf; /* or NULL */
};

static struct module *modules;

bool build_id_path(Elf *elf, char path[BUILD_ID_PATH_BYTES])
{
    const void *id;
    const ssize_t size = dwelf_elf_gnu_build_id(elf, &id);

    if (size < 2 || size > BUILD_ID_BYTES_MAX)
        return false;
    (void)snprintf(path, BUILD_ID_PATH_BYTES, "/usr/lib/debug/.build-id/");
    for (ssize_t i = 0; i < size; i++)
        octo_append(path, BUILD_ID_PATH_BYTES, "%02x%s%s", ((const uint8_t *)id)[i],
                    i == 0 ? "/" : "", i == size - 1 ? ".debug" : "");
    return true;
}

static Dwarf *separate_open(const struct linux_thread *thread, Elf *elf)
{
    char path[BUILD_ID_PATH_BYTES];
    const int handle = build_id_path(elf, path) ? linux_thread_open(thread, path) : -1;

    return handle >= 0 ? dwarf_begin(handle, DWARF_C_READ) : NULL;
}

static const struct module *module_of(const struct linux_thread *thread, int handle)
{
    struct module *module = modules;

    while (module != NULL && module->handle != handle)
        module = module->next;
    if (module != NULL)
        return module;
    module = malloc(sizeof *module);
    octo_assert(module != NULL);
    (void)elf_version(EV_CURRENT);
    *module =
        (struct module){modules, handle, elf_begin(handle, ELF_C_READ_MMAP_PRIVATE, NULL), NULL};
    if (module->elf != NULL &&
        (module->dwarf = dwarf_begin_elf(module->elf, DWARF_C_READ, NULL)) == NULL)
        module->dwarf = separate_open(thread, module->elf);
    return modules = module;
}

/* Sets the address for which some code was linked. False: it is in no segment of the file. */
static bool linked_find(Elf *elf, const struct linux_code *code, Dwarf_Addr *linked)
{
    GElf_Phdr segment;

    for (int i = 0; elf != NULL && gelf_getphdr(elf, i, &segment) != NULL; i++) {
        if (segment.p_type == PT_LOAD && code->offset - segment.p_offset < segment.p_filesz) {
            *linked = segment.p_vaddr + (code->offset - segment.p_offset);
            return true;
        }
    }
    return false;
}

/* Returns the debug information of some code, or NULL, and sets its address there. */
static Dwarf *dwarf_of(const struct linux_thread *thread, const struct linux_code *code,
                       Dwarf_Addr *linked)
{
    const struct module *const module = module_of(thread, code->handle);

    return linked_find(module->elf, code, linked) ? module->dwarf : NULL;
}

/* Go and clang write no table of the units' addresses. */
static bool unit_find(Dwarf *dwarf, Dwarf_Addr address, Dwarf_Die *unit)
{
    if (dwarf_addrdie(dwarf, address, unit) != NULL)
        return true;
    for (Dwarf_CU *at = NULL; dwarf_get_units(dwarf, at, &at, NULL, NULL, unit, NULL) == 0;) {
        if (dwarf_haspc(unit, address) > 0)
            return true;
    }
    return false;
}

struct lookup {
    Dwarf_Addr address;
    Dwarf_Die unit;
    const char *file; /* of the next function that is printed, or NULL */
    int line;
    const char *function; /* the outermost, or NULL */
    FILE *out;
};

static void line_print(const struct lookup *lookup, const char *name, const char *remark)
{
    fprintf(lookup->out, "    %s%s", name != NULL ? name : "?", remark);
    if (lookup->file != NULL && lookup->line > 0)
        fprintf(lookup->out, " at %s:%d", lookup->file, lookup->line);
    (void)fputc('\n', lookup->out);
}

static Dwarf_Word number_of(Dwarf_Die *entry, unsigned name)
{
    Dwarf_Attribute attribute;
    Dwarf_Word number = 0;

    (void)dwarf_formudata(dwarf_attr(entry, name, &attribute), &number);
    return number;
}

static void scope_leave(struct lookup *lookup, Dwarf_Die *scope)
{
    Dwarf_Files *files;

    if (dwarf_tag(scope) == DW_TAG_subprogram)
        lookup->function = dwarf_diename(scope);
    if (dwarf_tag(scope) != DW_TAG_inlined_subroutine)
        return;
    line_print(lookup, dwarf_diename(scope), " (inlined)");
    lookup->line = (int)number_of(scope, DW_AT_call_line);
    lookup->file = dwarf_getsrcfiles(&lookup->unit, &files, NULL) == 0
                       ? dwarf_filesrc(files, number_of(scope, DW_AT_call_file), NULL, NULL)
                       : NULL;
}

/* dwarf_getscopes does not look into namespaces, where Rust has its functions. */
/* DEPTH_MAX bounds the recursion. */
static bool scopes_visit(struct lookup *lookup, Dwarf_Die *parent, uint32_t depth)
{
    Dwarf_Die child;

    for (bool more = depth < DEPTH_MAX && dwarf_child(parent, &child) == 0; more;
         more = dwarf_siblingof(&child, &child) == 0) {
        if (dwarf_tag(&child) == DW_TAG_namespace && scopes_visit(lookup, &child, depth + 1))
            return true;
        if (dwarf_haspc(&child, lookup->address) > 0) {
            (void)scopes_visit(lookup, &child, depth + 1);
            scope_leave(lookup, &child);
            return true;
        }
    }
    return false;
}

void source_lines_print(const struct linux_thread *thread, uint64_t address, FILE *out)
{
    struct linux_code code;
    struct lookup lookup = {.out = out};
    char remark[sizeof code.name + 4];

    linux_thread_code(thread, address, &code);
    Dwarf *const dwarf = dwarf_of(thread, &code, &lookup.address);
    if (dwarf != NULL && unit_find(dwarf, lookup.address, &lookup.unit)) {
        Dwarf_Line *const line = dwarf_getsrc_die(&lookup.unit, lookup.address);
        lookup.file = dwarf_linesrc(line, NULL, NULL);
        (void)dwarf_lineno(line, &lookup.line);
        (void)scopes_visit(&lookup, &lookup.unit, 0);
    }
    (void)snprintf(remark, sizeof remark, " (%s)", code.name);
    if (lookup.function != NULL && strstr(code.name, " (") == NULL) /* It has no symbol. */
        line_print(&lookup, lookup.function, remark);
    else
        line_print(&lookup, code.name, "");
}

bool source_is_frameless(const struct linux_thread *thread, uint64_t address)
{
    struct linux_code code;
    Dwarf_Addr linked = 0;
    Dwarf_Frame *frame;
    Dwarf_Op *rule;
    size_t count;

    linux_thread_code(thread, address, &code);
    Dwarf_CFI *const table = dwarf_getcfi(dwarf_of(thread, &code, &linked));
    if (table == NULL || dwarf_cfi_addrframe(table, linked, &frame) != 0)
        return false;
    const bool frameless = dwarf_frame_cfa(frame, &rule, &count) == 0 && count == 1 &&
                           rule->atom == DW_OP_bregx && rule->number == DWARF_RSP &&
                           rule->number2 == sizeof address;
    free(frame);
    return frameless;
}
