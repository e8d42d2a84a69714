/* This finds the instructions of an ELF file that show the host, and that the processor cannot
 * trap. It makes no system call, and accepts any bytes. Private to sim/programs/tracer/. */
#ifndef OCTO_SIM_PROGRAMS_TRACER_CODE_H
#define OCTO_SIM_PROGRAMS_TRACER_CODE_H

#include "sim/elf/elf.h"

/* ---- atomics.c ---- */

struct offsets {
    size_t *items; /* They ascend. The caller frees them. */
    size_t count;
};

struct offsets pauses_find(const uint8_t *file, size_t size);
struct offsets atomics_find(const uint8_t *file, size_t size, bool *is_go);

/* ---- sites.c ---- */

enum site_kind {
    SITE_ALWAYS,   /* The byte is replaced on every host. */
    SITE_CPUID,    /* It is replaced where cpuid cannot be trapped. */
    SITE_DOUBTFUL, /* It may begin a cpuid, but may also be data, so it must stay. */
};

struct site {
    size_t offset;
    enum site_kind kind;
    uint8_t before, after;
};

struct sites {
    struct site *items; /* The caller frees them. */
    size_t count;
    bool is_elf;
};

struct sites sites_find(const uint8_t *file, size_t size);

#endif
