/* The decoder of instructions, and the search for cpuid in files that may be damaged. */
#include <criterion/criterion.h>
#include <elf.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "kernel/kernel.h"
#include "sim/programs/tracer/code.h"
#include "sim/programs/tracer/decode.h"

#define CODE(text) (const uint8_t *)(text), sizeof(text) - 1

Test(sites, an_instruction_needs_all_of_its_bytes)
{
    static const struct {
        const uint8_t *bytes;
        size_t size;
    } samples[] = {
        {CODE("\x0f\xa2")},
        {CODE("\x48\xb8\x0f\xa2\x00\x00\x00\x00\x00\x00")},     /* movabs */
        {CODE("\x66\xb8\x0f\xa2")},                             /* mov to %ax */
        {CODE("\xf7\x04\x25\x00\x00\x00\x00\x0f\xa2\x00\x00")}, /* test with a SIB */
        {CODE("\xf7\xd8")},                                     /* neg */
        {CODE("\x66\x0f\x3a\x0f\xc1\x08")},                     /* palignr */
        {CODE("\xc5\xf8\x77")},                                 /* vzeroupper */
        {CODE("\xc4\xe3\x7d\x18\xc1\x01")},                     /* vinsertf128 */
        {CODE("\x62\xf1\x7c\x48\x10\x44\x24\x01")},             /* vmovups with EVEX */
    };
    struct instruction instruction;

    for (size_t i = 0; i < sizeof samples / sizeof samples[0]; i++) {
        cr_assert(instruction_decode(samples[i].bytes, samples[i].size, &instruction), "%zu", i);
        cr_assert_eq(instruction.length, samples[i].size, "%zu", i);
        cr_assert_not(instruction_decode(samples[i].bytes, samples[i].size - 1, &instruction));
    }
}

struct file {
    Elf64_Ehdr header;
    Elf64_Phdr segment;
    Elf64_Shdr sections[3];
    Elf64_Sym symbol;
    char names[16];
    uint8_t code[16];
};

/* Its function has cpuid, then the same bytes in an operand, and then as data after its end. */
static const struct file sample = {
    .header = {.e_ident = {ELFMAG0, ELFMAG1, ELFMAG2, ELFMAG3, ELFCLASS64},
               .e_machine = EM_X86_64,
               .e_phoff = offsetof(struct file, segment),
               .e_phnum = 1,
               .e_shoff = offsetof(struct file, sections),
               .e_shnum = 3,
               .e_shstrndx = 1},
    .segment = {PT_LOAD, PF_X, offsetof(struct file, code), 4096, 0, 16, 16, 1},
    .sections = {[1] = {.sh_offset = offsetof(struct file, names), .sh_size = 16},
                 [2] = {.sh_name = 1,
                        .sh_offset = offsetof(struct file, symbol),
                        .sh_size = sizeof(Elf64_Sym)}},
    .symbol = {.st_info = STT_FUNC, .st_shndx = 1, .st_value = 4096, .st_size = 10},
    .names = "\0.symtab",
    .code = {0x0f, 0xa2, 0xb8, 0x0f, 0xa2, 0, 0, 0xc3, 0x0f, 0xa2}};

Test(sites, only_an_instruction_that_is_reached_is_patched)
{
    const struct sites sites = sites_find((const uint8_t *)&sample, sizeof sample);

    cr_assert_eq(sites.count, 2);
    cr_assert_eq(sites.items[0].offset, offsetof(struct file, code));
    cr_assert_eq(sites.items[0].kind, SITE_CPUID);
    cr_assert_eq(sites.items[1].offset, offsetof(struct file, code) + 8);
    cr_assert_eq(sites.items[1].kind, SITE_DOUBTFUL);
    free(sites.items);
}

Test(sites, a_damaged_file_has_sites_only_within_itself)
{
    for (uint64_t seed = 1; seed <= 5000; seed++) {
        uint64_t bits = octo_mix(seed);
        const size_t size = seed % 4 == 0 ? 1 + bits % sizeof sample : sizeof sample;
        uint8_t *const bytes = memcpy(malloc(size), &sample, size);
        for (int i = 0; i < 4; i++) {
            bits = octo_mix(bits);
            bytes[bits % size] = (uint8_t)(bits >> 32);
        }
        const struct sites sites = sites_find(bytes, size);
        for (size_t i = 0; i < sites.count; i++)
            cr_assert(sites.items[i].offset < size &&
                      sites.items[i].before == bytes[sites.items[i].offset]);
        free(sites.items);
        free(bytes);
    }
}

struct go_sample {
    Elf64_Ehdr header;
    Elf64_Phdr segment;
    Elf64_Shdr sections[3];
    char names[32];
    struct go_table {
        uint64_t header[9];
        uint32_t pairs[3], record[9], files[1];
        uint8_t values[4];
        char text[16];
    } table;
};

#define IN_TABLE(member) offsetof(struct go_table, member)
#define GO_SECTION(name, member, size)                                                        \
    {                                                                                         \
        .sh_name = (name), .sh_offset = offsetof(struct go_sample, member), .sh_size = (size) \
    }

static const struct go_sample go_sample = {
    .header = {.e_ident = {ELFMAG0, ELFMAG1, ELFMAG2, ELFMAG3, ELFCLASS64},
               .e_machine = EM_X86_64,
               .e_phoff = offsetof(struct go_sample, segment),
               .e_phnum = 1,
               .e_shoff = offsetof(struct go_sample, sections),
               .e_shnum = 3},
    .segment = {.p_type = PT_LOAD, .p_flags = PF_X, .p_vaddr = 4096, .p_filesz = 64},
    .sections = {GO_SECTION(0, names, 32), GO_SECTION(1, names, 1),
                 GO_SECTION(15, table, sizeof(struct go_table))},
    .names = "\0.go.buildinfo\0.gopclntab",
    .table = {.header = {0x08010000fffffff1, 1, 1, 4096, IN_TABLE(text), IN_TABLE(files),
                         IN_TABLE(text), IN_TABLE(values), IN_TABLE(pairs)},
              .pairs = {0, 12, 16},
              .record = {[5] = 1, [6] = 2},
              .files = {7},
              .values = {0, 2, 0xca, 1},
              .text = "main.f\0a.go"},
};

static void source_print(void *text, const struct code_function *function)
{
    if (function->name != NULL && function->source != NULL)
        (void)snprintf(text, 64, "%s %s:%u", function->name, function->source, function->line);
}

Test(sites, the_sources_of_a_damaged_go_table_are_within_the_file)
{
    char text[64] = "";

    elf_go_sources((const uint8_t *)&go_sample, sizeof go_sample, source_print, text);
    cr_assert_str_eq(text, "main.f a.go:100");
    for (uint64_t seed = 1; seed <= 5000; seed++) {
        uint8_t *const bytes = memcpy(malloc(sizeof go_sample), &go_sample, sizeof go_sample);
        for (uint64_t i = 0, bits = octo_mix(seed); i < 4; i++, bits = octo_mix(bits))
            bytes[bits % sizeof go_sample] = (uint8_t)(bits >> 32);
        elf_go_sources(bytes, sizeof go_sample, source_print, text);
        cr_assert_leq(elf_loaded_bytes(bytes, sizeof go_sample), sizeof go_sample);
        free(bytes);
    }
}
