/* The decoder of instructions, and the search for cpuid in files that may be damaged. */
#include <criterion/criterion.h>
#include <elf.h>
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
