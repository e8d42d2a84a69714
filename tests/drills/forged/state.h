/* Kernels boot from small directories that the drill has written itself, with flaws whose
 * outcome docs/internals/formats.md states. The drill tries each flaw once.
 *
 *     host.c       the directory in memory, and the kernel and the inspection that read it
 *     write.c      writes the formats, without the kernel's code
 *     logs.c       flaws of the log
 *     headers.c    flaws of the identity, the vote and the file `commit`
 *     snapshots.c  flaws of snapshots and backups
 */
#ifndef OCTO_TESTS_DRILLS_FORGED_STATE_H
#define OCTO_TESTS_DRILLS_FORGED_STATE_H

#include "server/backup/backup.h"
#include "tests/drills/drills.h"

#define GRAIN       512u  /* Every directory was formatted with this sector size. */
#define FILE_BYTES  8192u /* This is the size of a segment, and no file is longer. */
#define FILES_MAX   40u
#define RECORDS_MAX 128u
#define TOO_HIGH    (OCTO_FORMAT_NUMBER_MAX + 1)

struct forged_file {
    struct octo_file name; /* The kind is NONE if there is no such file. */
    uint32_t size;
    uint32_t unreadable; /* This is a set of grains. */
    uint8_t bytes[FILE_BYTES];
};

/* The field of `width` bytes at offset `at` has this value. With a width of 0, nothing changes. */
struct flaw {
    uint8_t at, width;
    uint64_t value;
};

/* A log has an entry at this position. */
struct forged_position {
    octo_index index;
    octo_term term;
    uint64_t chain;
};

struct forged_record {
    uint32_t segment, offset, size;
    struct forged_position position; /* The index is 0 unless this is an entry. */
};

enum misreads {
    READS_SOUND = 0,
    READS_OUTAGES,    /* Reads of the file kind `failing` fail for a while, twice. */
    READS_BLIND_ONCE, /* The scan gets zeros, except when it bypasses the cache. */
    READS_BLIND,      /* It always does. */
};

struct forgery {
    struct drill *drill;
    uint8_t *block, *scratch;

    /* forge_begin resets the rest. */
    struct octo_config config;
    enum misreads misreads;
    uint8_t failing;
    uint32_t segment, offset; /* The next record goes here. */
    octo_sequence sequence;
    struct forged_position end; /* The log ends here. */
    uint32_t longest;           /* No command has more bytes. */
    uint32_t record_count;
    struct forged_record records[RECORDS_MAX];

    /* The latest boot has set these. */
    struct octo_node *node;
    struct octo_node_view view;
    uint32_t changes;       /* It has made so many operations other than reads. */
    uint32_t rereads;       /* So many reads of the log have bypassed the cache. */
    uint32_t vote_written;  /* It wrote this slot first. */
    octo_sequence assigned; /* The last entry or base that it wrote has this sequence. */

    struct forged_file files[FILES_MAX];
};

static inline void flaw_put(uint8_t *item, struct flaw flaw)
{
    drill_put(item + flaw.at, flaw.width, flaw.value);
}

/* ---- host.c ---------------------------------------------------------------------------------- */

#define SCRATCH_BYTES (256u << 10)

/* Its state is a hash of the bytes that it has restored. */
extern const struct octo_machine forged_machine;

/* forged_file returns the file with this name. If there is none, it creates an empty one. */
struct forged_file *forged_file(struct forgery *forgery, uint32_t kind, uint32_t number);

/* forged_boot runs a kernel until it is ready, and returns OK, or the reason for its halt. */
enum octo_err forged_boot(struct forgery *forgery, bool format);

/* forged_inspect inspects all files. It expects the result to name this field, value and place, or
 * nothing if the field is NULL. */
struct octo_inspection forged_inspect(struct forgery *forgery, struct octo_unknown_format expected);

/* ---- write.c --------------------------------------------------------------------------------- */

/* forge_begin starts over, with an identity, a vote and a log of no records. */
void forge_begin(struct forgery *forgery, const char *what, uint32_t row);

/* Every item has its checksum at byte 8, which covers the bytes from 16 to `size`. */
void forge_seal(uint8_t *item, uint32_t size, uint64_t seed);
uint64_t forge_seed(const struct forgery *forgery, uint8_t kind, uint64_t place);

/* These write an item whose checksum covers the flaw, and return its bytes. */
uint8_t *forge_identity(struct forgery *forgery, struct flaw flaw);
uint8_t *forge_vote(struct forgery *forgery, uint32_t slot, uint64_t generation, octo_term term,
                    struct flaw flaw);

/* These append to both log copies. forge_batch begins a batch, with a commit marker for all that
 * precedes it. forge_head appends a record that is no entry. forge_entry appends an entry, whose
 * payload is random if it is NULL. forge_batches appends batches of commands. */
void forge_batch(struct forgery *forgery);
void forge_head(struct forgery *forgery, uint8_t type, octo_sequence sequence);
void forge_entry(struct forgery *forgery, enum octo_entry_kind kind, const uint8_t *payload,
                 uint32_t size, struct flaw flaw);
void forge_batches(struct forgery *forgery, uint32_t count);

/* forge_pick returns the record of an entry above `index`. */
const struct forged_record *forge_pick(struct forgery *forgery, octo_index index);

/* ---- The flaws ------------------------------------------------------------------------------- */

void forged_logs(struct forgery *forgery);
void forged_headers(struct forgery *forgery);
void forged_snapshots(struct forgery *forgery);

#endif
