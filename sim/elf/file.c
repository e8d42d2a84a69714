#include "sim/elf/file.h"

#define TABLE_BYTES_MAX 65536u /* of the program headers, as in Linux */

Elf64_Phdr elf_segment_at(const struct elf *elf, uint32_t index)
{
    Elf64_Phdr segment;

    get(elf, elf->header.e_phoff + index * sizeof segment, &segment, sizeof segment);
    return holds(elf, segment.p_offset, segment.p_filesz) ? segment : (Elf64_Phdr){0};
}

Elf64_Shdr elf_section_at(const struct elf *elf, uint32_t index)
{
    Elf64_Shdr section;

    get(elf, elf->header.e_shoff + index * sizeof section, &section, sizeof section);
    return section.sh_type != SHT_NOBITS && holds(elf, section.sh_offset, section.sh_size)
               ? section
               : (Elf64_Shdr){0};
}

Elf64_Shdr elf_section_named(const struct elf *elf, const char *name)
{
    const uint64_t names = elf_section_at(elf, elf->header.e_shstrndx).sh_offset;

    for (uint32_t i = 0; i < elf->header.e_shnum; i++) {
        const Elf64_Shdr section = elf_section_at(elf, i);
        if (holds(elf, names + section.sh_name, strlen(name) + 1) &&
            memcmp(elf->bytes + names + section.sh_name, name, strlen(name) + 1) == 0)
            return section;
    }
    return (Elf64_Shdr){0};
}

/* Returns how many entries of a table lie in the file. */
static uint16_t entries_held(const struct elf *elf, uint64_t offset, uint16_t count, size_t size)
{
    return holds(elf, offset, 0) ? (uint16_t)octo_min_u64(count, (elf->size - offset) / size) : 0;
}

bool elf_open(struct elf *elf)
{
    get(elf, 0, &elf->header, sizeof elf->header);
    if (memcmp(elf->header.e_ident, ELFMAG, SELFMAG) != 0 ||
        elf->header.e_ident[EI_CLASS] != ELFCLASS64)
        return false;
    elf->header.e_phnum =
        entries_held(elf, elf->header.e_phoff, elf->header.e_phnum, sizeof(Elf64_Phdr));
    elf->header.e_shnum =
        entries_held(elf, elf->header.e_shoff, elf->header.e_shnum, sizeof(Elf64_Shdr));
    for (uint32_t i = 0; i < elf->header.e_phnum && elf->code_count < SEGMENTS_MAX; i++) {
        const Elf64_Phdr segment = elf_segment_at(elf, i);
        if (segment.p_type == PT_LOAD && (segment.p_flags & PF_X) != 0)
            elf->code[elf->code_count++] = segment;
    }
    return true;
}

size_t elf_loaded_bytes(const uint8_t *file, size_t size)
{
    struct elf elf = {.bytes = file, .size = size};
    size_t end = 0;

    if (!elf_open(&elf))
        return 0;
    for (uint32_t i = 0; i < elf.header.e_phnum; i++) {
        const Elf64_Phdr segment = elf_segment_at(&elf, i);
        if (segment.p_type == PT_LOAD)
            end = octo_max_u64(end, segment.p_offset + segment.p_filesz);
    }
    return end;
}

size_t elf_program_table(const Elf64_Ehdr *header)
{
    const size_t size = header->e_phnum * sizeof(Elf64_Phdr);

    if (memcmp(header->e_ident, ELFMAG, SELFMAG) != 0 || header->e_machine != EM_X86_64 ||
        (header->e_type != ET_EXEC && header->e_type != ET_DYN) ||
        header->e_phentsize != sizeof(Elf64_Phdr) || size > TABLE_BYTES_MAX)
        return 0;
    return size;
}
