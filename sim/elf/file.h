/* The headers of an ELF file. Private to sim/elf/. */
#ifndef OCTO_SIM_ELF_FILE_H
#define OCTO_SIM_ELF_FILE_H

#include "sim/elf/elf.h"

#define SEGMENTS_MAX 32u

struct elf {
    const uint8_t *bytes;
    size_t size;
    Elf64_Ehdr header;
    Elf64_Phdr code[SEGMENTS_MAX]; /* the executable segments */
    uint32_t code_count;
    range_visitor *visit;
    void *context;
    bool wants_sources;
};

static inline bool holds(const struct elf *elf, uint64_t offset, uint64_t size)
{
    return offset <= elf->size && size <= elf->size - offset;
}

/* What lies beyond the file reads as zeros. */
static inline void get(const struct elf *elf, uint64_t offset, void *to, size_t size)
{
    if (holds(elf, offset, size))
        memcpy(to, elf->bytes + offset, size);
    else
        memset(to, 0, size);
}

/* elf_open reads the headers of `bytes`. False: they are not a 64-bit ELF file. */
bool elf_open(struct elf *elf);

/* These return a zeroed header if there is none, or if its contents are not in the file. */
Elf64_Phdr elf_segment_at(const struct elf *elf, uint32_t index);
Elf64_Shdr elf_section_at(const struct elf *elf, uint32_t index);
Elf64_Shdr elf_section_named(const struct elf *elf, const char *name);

#endif
