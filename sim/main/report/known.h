/* The file of --known: the signatures of failures that are accepted for now. Private to sim/main/
 * and sim/farm/.
 *
 * An entry is a line with a signature, or with a shell pattern that matches signatures. Blank lines
 * and those that begin with '#' are comments. Offsets in crash sites differ between builds, and are
 * ignored. */
#ifndef OCTO_SIM_MAIN_REPORT_KNOWN_H
#define OCTO_SIM_MAIN_REPORT_KNOWN_H

#include "sim/sim.h"

#define SIM_KNOWN_BYTES       65536u
#define SIM_KNOWN_ERROR_BYTES 512u

/* This has no pointers, because processes share it. A zeroed one has no entries. */
struct sim_known {
    char text[SIM_KNOWN_BYTES];        /* the lines, each ended by '\0' */
    uint8_t used[SIM_KNOWN_BYTES / 8]; /* a bit for the first byte of each entry */
    uint32_t size;
};

struct sim_known_entry {
    const char *text; /* points into the struct sim_known */
    uint32_t line;    /* from 1 */
    uint32_t next;    /* the offset of the following line */
};

/* sim_known_read reads a file. If that fails, it returns false and says why in `error`. */
bool sim_known_read(struct sim_known *known, const char *path,
                    char error[SIM_KNOWN_ERROR_BYTES]) OCTO_MUST_USE;

/* sim_known_lists says whether an entry matches the signature, which may be a former one.
 * sim_known_use does the same, and marks all entries that match as used. */
bool sim_known_lists(const struct sim_known *known, const char *signature);
bool sim_known_use(struct sim_known *known, const char *signature);

/* sim_known_next_unused advances *entry, which starts zeroed, to the next entry that was not used.
 * It returns false after the last. */
bool sim_known_next_unused(const struct sim_known *known, struct sim_known_entry *entry);

/* sim_signature_plain removes the offsets from the site in a signature. */
#define SIM_PLAIN_BYTES (2 * OCTO_SIGNATURE_BYTES)
void sim_signature_plain(const char *text, char out[SIM_PLAIN_BYTES]);

/* sim_signatures_equal compares two signatures without the offsets in their crash sites. */
bool sim_signatures_equal(const char *a, const char *b);

#endif
