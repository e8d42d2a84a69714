/* The format of bundles (docs/internals/formats.md). The paths in a bundle are only keys of its
 * table: the contents are unpacked into anonymous files in memory. Private to sim/programs/. */
#ifndef OCTO_SIM_PROGRAMS_INPUTS_BUNDLE_H
#define OCTO_SIM_PROGRAMS_INPUTS_BUNDLE_H

#include "sim/programs/inputs/inputs.h"
#include "sim/scenario/bundles.h"

#define BUNDLE_VERSION      2u           /* One that needs nothing of it is written in format 1. */
#define BUNDLE_BYTES_MAX    (4ull << 30) /* unpacked */
#define BUNDLE_ENTRIES_MAX  (1u << 20)
#define BUNDLE_CONTENTS_MAX 65536u
#define BUNDLE_UNASKED      INPUTS_UNKNOWN

/* This is what a run has learned about one path. */
struct bundle_entry {
    char *path;
    char *target;  /* of a symbolic link, or NULL */
    uint32_t mode; /* 0: it does not exist */
    uint64_t size, modified_ns;
    struct input_identity identity;
    bool listed; /* A listing of its directory has it. */
    /* This is the result of opening a file or listing a directory: the number of the content or 0,
     * a negative errno, or BUNDLE_UNASKED. */
    int32_t result;
};

/* It owns all that it points to. The entries are in the order of strcmp, and their paths differ. */
struct bundle {
    struct packed_run run;
    struct bundle_entry *entries;
    int *contents; /* handles of tracer/storage.h */
    uint32_t entry_count, content_count;
};

/* bundle_read returns NULL, and says why, unless the file is a whole and undamaged bundle.
 * bundle_write returns false, and says why, if it cannot write one that bundle_read accepts. */
struct bundle *bundle_read(FILE *file, char error[BUNDLE_ERROR_BYTES]);
bool bundle_write(const struct bundle *bundle, FILE *file, char error[BUNDLE_ERROR_BYTES]);
void bundle_free(struct bundle *bundle);

/* bundle_seek returns the index of the first entry whose path is not less than `path`. bundle_find
 * returns the entry of a path, or NULL. */
uint32_t bundle_seek(const struct bundle *bundle, const char *path);
const struct bundle_entry *bundle_find(const struct bundle *bundle, const char *path);

#endif
