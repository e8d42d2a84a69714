/* A program's ELF file, as sim/elf/ and the tracer read its functions, their names, its atomic
 * instructions and its call frame information. What is found lies in the file. */
#include "fuzz/replay.h"
#include "sim/programs/tracer/code.h"

#include <elf.h>
#include <stdlib.h>

static void offsets_check(struct offsets offsets, size_t size)
{
    for (size_t i = 0; i < offsets.count; i++)
        octo_assert(offsets.items[i] < size && (i == 0 || offsets.items[i - 1] < offsets.items[i]));
    free(offsets.items);
}

static void symbol_check(const uint8_t *file, size_t size, uint64_t address)
{
    struct code_function function;
    size_t offset;

    if (!elf_symbol_at(file, size, address, &function, &offset))
        return;
    octo_assert(function.from <= offset && offset < function.to && function.to <= size);
    octo_assert(strlen(function.name) < NAME_BYTES_MAX);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    uint8_t *const copy =
        calloc(size > 0 ? size : 1, 1); /* so that a read beyond its end is seen */
    struct frame_rule rule;
    char name[24];
    bool is_go;

    octo_assert(copy != NULL);
    if (size > 0)
        memcpy(copy, data, size);
    offsets_check(pauses_find(copy, size), size);
    offsets_check(atomics_find(copy, size, &is_go), size);
    const struct symbols symbols = elf_symbols_list(copy, size);
    for (size_t offset = 0; offset < size; offset += 1 + size / 256)
        (void)elf_frame_rule_find(copy, size, offset, &rule);
    for (size_t i = 0; i < symbols.count && i < 8; i++) {
        symbol_check(copy, size, symbols.items[i].from);
        if (elf_function_name(copy, &symbols, symbols.items[i].from, name, sizeof name))
            octo_assert(strlen(name) < sizeof name && strchr(name, '\n') == NULL);
    }
    (void)elf_export_find(copy, size, "_PyRuntime", &(uint64_t){0});
    if (size >= sizeof(Elf64_Ehdr))
        octo_assert(elf_program_table((const void *)copy) <= 65536);
    free(symbols.items);
    free(copy);
    return 0;
}

struct sample {
    Elf64_Ehdr header;
    Elf64_Phdr segments[2];
    Elf64_Shdr sections[3];
    Elf64_Sym symbol;
    char names[32];
    uint8_t code[16];
    int32_t table[5];
    uint8_t common[20];
    int32_t own[4];
    uint8_t rules[8];
};
#define AT(member) ((int32_t)offsetof(struct sample, member))

void fuzz_seeds(const char *directory)
{
    static const struct sample sample = {
        .header = {.e_ident = {ELFMAG0, ELFMAG1, ELFMAG2, ELFMAG3, ELFCLASS64},
                   .e_machine = EM_X86_64,
                   .e_phoff = AT(segments),
                   .e_shoff = AT(sections),
                   .e_phnum = 2,
                   .e_shnum = 3,
                   .e_shstrndx = 1},
        .segments = {{PT_LOAD, PF_X, 0, 0, 0, sizeof sample, sizeof sample, 0},
                     {PT_GNU_EH_FRAME, PF_R, AT(table), AT(table), 0, 20, 20, 0}},
        .sections = {[1] = {.sh_type = SHT_STRTAB, .sh_offset = AT(names), .sh_size = 32},
                     [2] = {.sh_name = 1,
                            .sh_type = SHT_SYMTAB,
                            .sh_offset = AT(symbol),
                            .sh_size = sizeof(Elf64_Sym),
                            .sh_link = 1}},
        .symbol =
            {.st_name = 9, .st_info = STT_FUNC, .st_shndx = 1, .st_value = AT(code), .st_size = 11},
        .names = "\0.symtab\0_ZN5store4lockEv",
        /* push; lock incl; pause; xchg; pop; nop; ret */
        .code = {0x55, 0xf0, 0xff, 0x07, 0xf3, 0x90, 0x87, 0x07, 0x5d, 0x90, 0xc3},
        .table = {0x3b031b01, AT(common) - AT(table) - 4, 1, AT(code) - AT(table),
                  AT(own) - AT(table)},
        .common = {16, 0, 0, 0, 0, 0, 0, 0, 1, 'z', 'R', 0, 1, 0x78, 16, 1, 0x1b, 0x0c, 7, 8},
        .own = {20, AT(own) + 4 - AT(common), AT(code) - AT(own) - 8, 11},
        .rules = {0, 0x41, 0x0e, 16, 0x86, 2, 0x0a, 0x0b}};

    seed_put(directory, "sample", (const uint8_t *)&sample, sizeof sample);
}
