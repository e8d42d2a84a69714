/* Decodes the durable content of a node's disk, as docs/internals/formats.md specifies it. Private
 * to oracle/. In the names, a "log copy" is a log copy, and a "cut" is a truncation record.
 *
 *     image.c     tracks changes, and answers queries
 *     log copy.c     builds a log from records
 *     record.c    reads one record
 *     snapshot.c  finds the current snapshot
 *     vote.c      reads the term and vote
 *     compare.c   compares incremental and full decoding
 *
 * This code shares nothing with the kernel except the magic numbers of kernel/format.h. */
#ifndef OCTO_ORACLE_IMAGE_IMAGE_H
#define OCTO_ORACLE_IMAGE_IMAGE_H

#include "oracle/table.h"

struct oracle_node;

/* ---- Logs ------------------------------------------------------------------------------------ */

/* A position in a log. The chain identifies all entries up to it. */
struct oracle_point {
    octo_index index; /* 0: before the first entry; term and chain are 0 then */
    octo_term term;
    uint64_t chain;
};

/* Returns true if a log that ends at (term, index) is at least as up to date as the other one. */
static inline bool oracle_position_reaches(octo_term term, octo_index index, octo_term other_term,
                                           octo_index other_index)
{
    return term > other_term || (term == other_term && index >= other_index);
}

struct oracle_slot {
    octo_term term;
    uint64_t chain;         /* of this entry and all before it */
    octo_sequence sequence; /* images only: of its record */
    uint64_t place : 63;    /* images only: the record's place */
    uint64_t again : 1;     /* images only: a boot rewrote it further on, with the tail */
};

/* A node's log, or the log that one copy holds. It has the entries base + 1 .. last. */
struct oracle_log {
    struct oracle_table slots; /* by index - 1 */
    struct oracle_point base;
    octo_index last;
};

static inline struct oracle_slot *oracle_slot(const struct oracle_log *log, octo_index index)
{
    octo_assert(index > log->base.index);
    octo_assert(index > log->slots.first);
    const uint64_t item = index - 1 - log->slots.first;
    struct oracle_slot *chunk = log->slots.chunks[item / ORACLE_CHUNK_ITEMS];
    return &chunk[item % ORACLE_CHUNK_ITEMS];
}

/* oracle_log_chain and oracle_log_term take an index from base to last. */
static inline uint64_t oracle_log_chain(const struct oracle_log *log, octo_index index)
{
    return index == log->base.index ? log->base.chain : oracle_slot(log, index)->chain;
}

static inline octo_term oracle_log_term(const struct oracle_log *log, octo_index index)
{
    return index == log->base.index ? log->base.term : oracle_slot(log, index)->term;
}

/* oracle_log_has returns true if the log, including its base, has this chain at this index. */
static inline bool oracle_log_has(const struct oracle_log *log, octo_index index, uint64_t chain)
{
    return index >= log->base.index && index <= log->last && oracle_log_chain(log, index) == chain;
}

/* oracle_log_restart empties the log, which then continues after `base`. */
static inline void oracle_log_restart(struct oracle_log *log, const struct oracle_point *base)
{
    log->base = *base;
    log->last = base->index;
}

/* ---- Topics ---------------------------------------------------------------------------------- */

struct oracle_marker {
    bool found;
    octo_sequence sequence;
    octo_index index;
    octo_term term;
    uint64_t chain;
    octo_term floor_term;
    octo_index floor_index;
    uint64_t place;
};

/* Places [low, high). */
struct oracle_span {
    uint64_t low;
    uint64_t high;
};

/* Enough for a batch and the segments that are prepared meanwhile. Further spans are merged. */
#define ORACLE_SPANS_MAX 4u

/* The durable content of one log copy, or of both together. A place is an octo_segment_place. */
struct oracle_copy {
    struct oracle_log log;
    octo_sequence accepted; /* highest accepted sequence number */
    struct oracle_marker marker;
    bool contradiction; /* a marker disagreed with the records that it covers */
    bool unfounded;     /* the log continues from a missing snapshot */
    bool skipped;       /* a new entry did not continue the log before it */
    uint64_t places;    /* hash of the places of all valid records, accepted or not */
    octo_index marked;  /* entries up to here are covered by the marker, or by the snapshot */
    uint64_t resume;    /* end of the last valid record; decoding continues here */
    struct oracle_span dirty[ORACLE_SPANS_MAX]; /* newly durable; ascending, disjoint */
    uint32_t dirty_count;
    uint32_t gone; /* highest segment up to `resume` that was removed since; 0: none */
};

#define ORACLE_COPIES 2u

struct oracle_cut {
    uint64_t place;
    octo_sequence sequence; /* after cuts_prepare: the minimum of this and all later cuts */
};

/* A verified record. */
struct oracle_record {
    uint8_t type;
    octo_sequence sequence;
    octo_index index;
    octo_term term;
    uint64_t chain;       /* as in the record */
    uint64_t entry_chain; /* entry: of itself and all before it */
    octo_term floor_term; /* markers only */
    octo_index floor_index;
    uint64_t place;
    uint64_t bytes; /* in the file, padding included */
};

#define ORACLE_ECHO_RECORDS 128u

/* The records that were found in the dirty places of the main copy. They are also the recovery
 * copy's records, provided that it has the same bytes in all places that were read. */
struct oracle_echo {
    bool whole; /* the bytes are equal, and all records fit in the array */
    uint32_t count;
    struct oracle_record records[ORACLE_ECHO_RECORDS];
};

/* ---- Votes and snapshots --------------------------------------------------------------------- */

struct oracle_ballot {
    uint64_t generation;
    octo_term term;
    octo_node_id vote;
    uint32_t copies; /* number of valid copies of this generation */
    bool known;      /* false: no vote file, or both copies of a pair are damaged */
};

/* The current snapshot: the valid one with the highest index, and among those the one with the
 * highest number. */
struct oracle_snapshot {
    uint32_t number;   /* 0: there is none */
    uint64_t checksum; /* of the file's header; with the number, it identifies the content */
    struct oracle_point at;
    uint32_t machine_version; /* version of the state machine's bytes */
    uint32_t in_force;
    uint64_t sessions_bytes;
    uint64_t sessions_hash;
    uint64_t machine_bytes;
    uint64_t machine_hash;
};

#define ORACLE_SNAPSHOTS_MAX 16u /* most files that a node may keep; real counts are far lower */

#define ORACLE_DECODED_COUNT 32u

/* A cached decoding of a snapshot, from any node. */
struct oracle_decoded {
    uint64_t content; /* hash of the checksums of its header and blocks */
    struct oracle_snapshot snapshot;
};

/* Scratch space for decoding. It is not part of the oracles' state. */
struct oracle_scratch {
    uint32_t *segments[ORACLE_COPIES]; /* numbers of a node's files, ascending */
    uint32_t segment_capacity[ORACLE_COPIES];
    uint32_t segment_count[ORACLE_COPIES];
    struct oracle_cut *cuts; /* truncation records of the copy being decoded, by place */
    uint32_t cut_capacity;
    uint32_t cut_count;
    uint8_t *window; /* buffer for data that spans several sectors */
    uint32_t window_bytes;
    struct oracle_copy merged;
    struct oracle_echo echo;
    struct oracle_decoded decoded[ORACLE_DECODED_COUNT]; /* by content */
};

/* A cache of a node's newest verified records (record.c). It is not part of the oracles' state. */
struct oracle_verified;

/* The whole durable content of a node's disk. */
struct oracle_image {
    struct oracle_copy log_copies[ORACLE_COPIES];
    struct oracle_snapshot snapshot;
    bool snapshot_dirty;
    struct oracle_ballot ballot;
    bool ballot_dirty;
    octo_sequence decoded; /* the main copy's `accepted` at the last full decode */
    struct oracle_verified *verified;
};

/* The log that a boot would find in both copies together. */
struct oracle_found {
    struct oracle_point last; /* where the records end */
    /* Where the resulting log ends. That is the current snapshot, if the records continue from a
     * missing one. */
    struct oracle_point start;
    struct oracle_marker marker;
    bool unfounded; /* the records continue from a missing snapshot */
    bool acked;     /* it has all acknowledged entries, under a commit marker */
};

/* ---- image.c --------------------------------------------------------------------------------- */

bool oracle_image_init(struct octo_oracles *oracles, struct oracle_node *node) OCTO_MUST_USE;
void oracle_image_changed(struct oracle_node *node, struct octo_file file, uint64_t offset,
                          uint64_t length, const struct octo_images *images);

/* oracle_image_refresh decodes the snapshot and log data that became durable since the last call.
 * oracle_image_ballot does the same for the term and vote. */
void oracle_image_refresh(struct octo_oracles *oracles, struct oracle_node *node,
                          const struct octo_images *images);
void oracle_image_ballot(struct octo_oracles *oracles, struct oracle_node *node,
                         const struct octo_images *images);

/* These need a refreshed image:
 * - oracle_image_covers returns true if the snapshot covers the index, and matches the cluster's
 *   committed log.
 * - oracle_image_holds returns true if that snapshot, or both log copies, hold the log up to the
 *   index with this chain.
 * - oracle_image_marked returns true if that snapshot, or a commit marker in both copies, covers
 *   the index. */
bool oracle_image_covers(const struct octo_oracles *oracles, const struct oracle_node *node,
                         octo_index index);
bool oracle_image_holds(const struct octo_oracles *oracles, const struct oracle_node *node,
                        octo_index index, uint64_t chain);
bool oracle_image_marked(const struct octo_oracles *oracles, const struct oracle_node *node,
                         octo_index index);

/* oracle_image_log returns the log of the copy that has accepted the higher sequence number. */
const struct oracle_log *oracle_image_log(const struct oracle_node *node);

/* oracle_image_found reads both log copies together. */
struct oracle_found oracle_image_found(struct octo_oracles *oracles, struct oracle_node *node,
                                       const struct octo_images *images);

/* oracle_copies_agree returns true if both copies decode to the same log and commit marker. */
bool oracle_copies_agree(const struct oracle_copy *a, const struct oracle_copy *b);

/* ---- log copy.c ------------------------------------------------------------------------------ */

static inline struct octo_file oracle_copy_file(uint32_t log_copy, uint32_t number)
{
    return (struct octo_file){.kind = log_copy == 0 ? OCTO_FILE_MAIN : OCTO_FILE_RECOVERY,
                              .number = number};
}

/* The parameters for decoding the copy `first`, or both copies together (first 0, count 2), into
 * `into`. No valid record begins at or after the place `end`, so the old content of recycled
 * segments is not scanned again. */
struct oracle_reading {
    struct octo_oracles *oracles;
    const struct octo_images *images;
    const struct oracle_node *node;
    struct oracle_copy *into;
    uint32_t first;
    uint32_t count;
    uint64_t end;             /* for oracle_copy_whole; UINT64_MAX if unknown */
    struct oracle_echo *echo; /* filled by oracle_copy_more for the main copy; or NULL */
};

/* oracle_copy_whole decodes everything from scratch, up to `end`. oracle_copy_more decodes only
 * the dirty places, which must all lie after `resume`. It returns false if a truncation record
 * among them voids records that were already accepted. */
void oracle_copy_whole(const struct oracle_reading *reading);
bool oracle_copy_more(const struct oracle_reading *reading);

/* oracle_copy_echo is like oracle_copy_more, but takes the records from a whole echo of a copy
 * that had the same `resume` and the same dirty places. */
bool oracle_copy_echo(const struct oracle_reading *reading, const struct oracle_echo *echo);

/* oracle_copy_segments lists the segments of a log copy in the scratch space. */
void oracle_copy_segments(struct octo_oracles *oracles, octo_node_id node, uint32_t log_copy,
                          const struct octo_images *images);

/* ---- record.c -------------------------------------------------------------------------------- */

#define ORACLE_RUN_SECTORS 16u

/* Reads a file of the durable image. */
struct oracle_reader {
    struct octo_oracles *oracles;
    const struct octo_images *images;
    struct oracle_verified *verified; /* the node's */
    octo_node_id node;
    struct octo_file file;
    uint64_t size;        /* of the file; 0 if it does not exist */
    uint64_t sector;      /* last sector accessed; UINT64_MAX at first */
    const uint8_t *bytes; /* its content */
    bool paired;          /* oracle_reader_pair: the other copy has been identical so far */
    uint64_t wanted;      /* bytes up to here will be read: their sectors are fetched in runs */
    uint64_t run_first;
    uint32_t run_count;
    const uint8_t *run[ORACLE_RUN_SECTORS]; /* NULL: a hole */
};

void oracle_reader_open(struct oracle_reader *reader, struct octo_oracles *oracles,
                        octo_node_id node, struct octo_file file, const struct octo_images *images);

/* oracle_reader_pair makes a newly opened reader of the main copy compare all that it reads with
 * the recovery copy's file of the same number. */
void oracle_reader_pair(struct oracle_reader *reader);

/* oracle_sectors calls images->sectors, or emulates it if that is NULL. */
void oracle_sectors(const struct octo_images *images, octo_node_id node, struct octo_file file,
                    uint64_t first, uint32_t count, const uint8_t **bytes);

/* oracle_sectors_equal returns true if two runs of sectors have the same holes and the same
 * bytes. */
bool oracle_sectors_equal(const uint8_t *const *a, const uint8_t *const *b, uint32_t count);

/* If the last sector accessed was a hole, oracle_reader_next returns the first offset from `at` on
 * that may hold data. Otherwise, or if that is unknown, it returns `at`. */
uint64_t oracle_reader_next(struct oracle_reader *reader, uint64_t at);

/* oracle_window_space grows the window, so that reads of up to `want` bytes allocate no memory. */
bool oracle_window_space(struct octo_oracles *oracles, uint64_t want);

/* oracle_reader_bytes returns the bytes [at, at + length), with zeros beyond the end of the file.
 * They are valid until the next call. It returns NULL if memory is full. */
const uint8_t *oracle_reader_bytes(struct oracle_reader *reader, uint64_t at, uint64_t length);

/* oracle_verified_create returns an empty cache, or NULL if the arena is full. */
struct oracle_verified *oracle_verified_create(struct octo_arena *arena) OCTO_MUST_USE;
void oracle_verified_clear(struct oracle_verified *verified);

/* oracle_record_read verifies the record at offset at; false if there is none. */
bool oracle_record_read(struct oracle_reader *reader, uint64_t at, struct oracle_record *record);

/* ---- snapshot.c, vote.c ---------------------------------------------------------------------- */

/* oracle_snapshot_read finds the current snapshot. A file with the number and checksum of `known`
 * is not decoded again. */
struct oracle_snapshot oracle_snapshot_read(struct octo_oracles *oracles, octo_node_id node,
                                            const struct oracle_snapshot *known,
                                            const struct octo_images *images);

/* oracle_snapshot_durable returns true if a valid snapshot of that index is durable in the file
 * `number`, or in any file if that is 0. */
bool oracle_snapshot_durable(struct octo_oracles *oracles, octo_node_id node, octo_index index,
                             uint64_t number, const struct octo_images *images);

/* oracle_vote_read decodes the vote file. */
struct oracle_ballot oracle_vote_read(const struct octo_oracles *oracles, octo_node_id node,
                                      const struct octo_images *images);

/* ---- compare.c ------------------------------------------------------------------------------- */

/* oracle_image_compare decodes the whole image from scratch. If the result differs from the
 * incremental one, that is an internal error, and the oracles stop. */
void oracle_image_compare(struct octo_oracles *oracles, struct oracle_node *node,
                          const struct octo_images *images);

#endif
