/* octo-wal: reads a node's directory for people. Private to tools/wal/.
 *
 * A third reader of docs/internals/formats.md, beside the kernel's and the oracle's, and written
 * from that page: of the kernel it uses magics, seeds, the hash and the inspection of formats.
 * Nothing is ever written to the directory.
 *
 *     arguments.c   the command line
 *     directory.c   names, files, the lock
 *     identity.c    whose directory it is, or may be
 *     vote.c        term and vote
 *     snapshot.c    snapshot files, block by block
 *     scan.c        the log copies, place by place
 *     formats.c     data of a later release, which the node's own inspection finds
 *     meaning.c     from records to the log
 *     run.c         from the line to the report
 *     survey.c      all of that together
 *     judge.c       what is damaged, and what a node would do about it
 *     dump.c, verify.c, explain.c   the three reports
 *     output.c      JSON, colour, complaints, memory
 */
#ifndef OCTO_TOOLS_WAL_TOOL_H
#define OCTO_TOOLS_WAL_TOOL_H

#include "common/json/json.h"
#include "common/text/text.h"
#include "kernel/inspect/inspect.h"

#include <stdarg.h>
#include <stdio.h>

enum tool_exit {
    TOOL_SOUND = 0,
    TOOL_DAMAGED = 1, /* or the node cannot start */
    TOOL_USAGE = 2,   /* or the path is not a readable node directory */
    TOOL_BROKEN = 3,  /* the program itself failed: no memory, output not written */
};

enum tool_command {
    TOOL_NONE = 0,
    TOOL_DUMP = 1,
    TOOL_VERIFY = 2,
    TOOL_EXPLAIN = 3,
};

enum { COPY_MAIN = 0, COPY_RECOVERY = 1, LOG_COPIES = 2 };
#define IN_MAIN     (1u << COPY_MAIN)
#define IN_RECOVERY (1u << COPY_RECOVERY)
#define IN_BOTH     (IN_MAIN | IN_RECOVERY)

struct tool_arguments {
    enum tool_command command;
    const char *path;
    bool json, quiet;
    bool shown;          /* --help or --version has been answered */
    uint64_t cluster;    /* 0: not given */
    uint32_t node;       /* 0: not given */
    uint32_t log_copies; /* dump: IN_MAIN, IN_RECOVERY or IN_BOTH */
    uint32_t segment;    /* dump: 0: all */
    uint64_t from;       /* dump: records of this sequence and above */
    uint64_t limit;      /* dump: the most lines to print */
};

/* ---- arguments.c ----------------------------------------------------------------------------- */

/* arguments_parse fills arguments. On bad usage it prints one line on standard error and returns
 * false. */
bool arguments_parse(struct tool_arguments *arguments, int argc, char **argv) OCTO_MUST_USE;

/* ---- output.c -------------------------------------------------------------------------------- */

/* The program's name, as the user invoked it. */
extern const char *tool_name;
#define complain(...) octo_complain_as(tool_name, __VA_ARGS__)

/* tool_grow reallocates `block` to hold count items of size bytes. If memory runs out, it exits
 * with TOOL_BROKEN. */
void *tool_grow(void *block, size_t count, size_t size) OCTO_MUST_USE;

void tool_free(void *block);

/* text_of returns a newly allocated formatted string. It lives until texts_free is called with a
 * mark taken before its creation. */
const char *text_of(const char *format, ...) __attribute__((format(printf, 1, 2)));
/* time_text formats a log time as a UTC date, or "-" if it is 0. The string lives as text_of's
 * do. */
const char *time_text(uint64_t time);
const char *text_of_list(const char *format, va_list list) __attribute__((format(printf, 1, 0)));

struct text;
struct text *texts_mark(void) OCTO_MUST_USE;
void texts_free(const struct text *mark);

/* Makes untrusted text fit for one line: control characters become '?', and long text is
 * truncated. */
const char *quoted(const char *word);

struct octo_json json_begin(FILE *out);

enum colour { COLOUR_GOOD, COLOUR_BAD, COLOUR_DIM };
/* coloured prints text, padded to width. It uses colour on a terminal, unless NO_COLOR is set. */
void coloured(FILE *out, enum colour colour, const char *text, int width);

/* ---- directory.c ----------------------------------------------------------------------------- */

#define NAME_BYTES 32u

struct file_entry {
    uint8_t kind; /* enum octo_file_kind */
    uint32_t number;
    uint64_t bytes;
};

struct directory {
    const char *path;
    int descriptor;
    struct file_entry *entries; /* by kind, then by number */
    uint32_t count;
    const char **strangers; /* names of files that do not belong to a node */
    uint32_t stranger_count;
    bool locked;     /* a live process holds the lock */
    const char *who; /* the lock file's contents, or "" */
};

/* directory_open lists path. On failure it prints an error and returns false. */
bool directory_open(struct directory *directory, const char *path) OCTO_MUST_USE;

/* file_name writes the name that a node gives the file. */
void file_name(uint8_t kind, uint32_t number, char name[NAME_BYTES]);

/* directory_find returns the entry, NULL if there is none. */
const struct file_entry *directory_find(const struct directory *directory, uint8_t kind,
                                        uint32_t number);

struct content {
    uint8_t *bytes;      /* NULL if there is no such file, or it is empty */
    uint64_t size;       /* bytes */
    uint64_t unreadable; /* number of unreadable bytes, which are zeros here */
    bool missing;
};

/* content_read reads a whole file; content_free releases it. */
void content_read(struct content *content, const struct directory *directory, uint8_t kind,
                  uint32_t number);
void content_free(struct content *content);

/* content_zeros returns whether [from, from + bytes) is all zeros. Bytes past the end count as
 * zeros. */
bool content_zeros(const struct content *content, uint64_t from, uint64_t bytes);

/* ---- identity.c ------------------------------------------------------------------------------ */

enum owner_state {
    OWNER_KNOWN = 0,   /* the identity is valid */
    OWNER_MISSING = 1, /* there is no such file */
    OWNER_EMPTY = 2,   /* it is empty: formatting was interrupted */
    OWNER_DAMAGED = 3,
    OWNER_VERSION = 4, /* it has an unknown version */
};

/* The source of the cluster and node IDs. */
enum owner_source {
    SOURCE_IDENTITY = 0,
    SOURCE_GIVEN = 1,   /* the command line */
    SOURCE_GUESSED = 2, /* inferred from checksums that verify */
    SOURCE_NONE = 3,    /* not known: nothing else can be verified */
};

struct owner {
    enum owner_state state;
    enum owner_source source;
    uint8_t version; /* of the identity */
    uint64_t cluster;
    uint32_t node;
    uint32_t nodes; /* 0: unknown */
    uint32_t sector;
    uint64_t size;
    bool contradicted; /* the identity is valid, but contradicts the command line */
};

/* owner_find reads the identity, or else infers the owner. */
void owner_find(struct owner *owner, const struct directory *directory,
                const struct tool_arguments *arguments);

/* ---- vote.c ---------------------------------------------------------------------------------- */

struct ballot {
    bool valid;
    bool zeros; /* nothing was ever written there */
    uint64_t generation;
    uint64_t term;
    uint32_t vote;
};

struct votes {
    bool missing;
    uint64_t size;
    /* Bytes from one slot to the next: the identity's sector size, or a larger one that the node
     * has used since. */
    uint32_t spacing;
    struct ballot slots[OCTO_VOTE_SLOTS];
    bool found;    /* some copy is valid */
    bool known;    /* each pair has a valid copy, so no newer vote can be lost */
    uint32_t slot; /* slot of the current vote */
    bool in_use;   /* generation 2 or more: a node was ready with this directory */
};

void votes_read(struct votes *votes, const struct directory *directory, const struct owner *owner);

/* ballot_parse parses and verifies a slot of the vote file, assuming slots `spacing` bytes
 * apart. */
void ballot_parse(struct ballot *ballot, const struct content *file, uint32_t slot,
                  uint32_t spacing, const struct owner *owner);

/* ---- snapshot.c ------------------------------------------------------------------------------ */

struct position {
    uint64_t index;
    uint64_t term;
    uint64_t chain;
};

struct snapshot {
    uint32_t number;
    uint64_t size;
    bool valid;
    bool headed; /* the header verifies, so position and cluster are valid */
    uint64_t cluster;
    struct position position;
    uint64_t time; /* log time at that position */
    uint32_t machine_version;
    uint32_t blocks;    /* blocks that verify, excluding the end block */
    uint64_t bytes;     /* used bytes of the file */
    uint64_t raw_bytes; /* uncompressed size of the blocks */
    uint64_t damaged_at;
    const char *why; /* why it is invalid; NULL if it is valid */
};

/* snapshot_read verifies a whole file. */
void snapshot_read(struct snapshot *snapshot, const struct directory *directory, uint32_t number,
                   uint64_t cluster);

/* snapshot_cluster returns the cluster in a snapshot's header, or 0 if the header does not
 * verify. */
uint64_t snapshot_cluster(const struct directory *directory, uint32_t number);

/* ---- scan.c ---------------------------------------------------------------------------------- */

struct record {
    uint8_t type;
    uint8_t kind;
    uint64_t sequence, index, term, chain, client, client_sequence;
    uint64_t time;          /* log time; 0 if its kind carries none */
    uint32_t size;          /* of the payload */
    const uint8_t *payload; /* valid during the visit */
    uint32_t there;         /* payload bytes present in the file; the rest are zeros */
    /* Its location. */
    uint32_t segment;
    uint64_t offset;
    uint32_t bytes;
    uint32_t log_copies; /* log copies that hold it: IN_MAIN, IN_RECOVERY, IN_BOTH */
    bool other;          /* the other copy holds a different valid record here, which is ignored */
};

/* record_time_bytes returns the size of the log time that precedes the command in the payload. */
static inline uint32_t record_time_bytes(uint8_t kind)
{
    return octo_entry_dated((enum octo_entry_kind)kind) ? OCTO_LOG_TIME_BYTES : 0;
}

static inline uint64_t record_place(const struct record *record)
{
    return octo_segment_place(record->segment, record->offset);
}

/* Sectors that hold no record in either log copy, and are not all zeros. */
struct rubble {
    uint32_t segment;
    uint64_t offset;
    uint64_t bytes;
    uint32_t log_copies;  /* log copies with nonzero bytes here */
    bool looks_like_ours; /* it begins like a record */
    bool version;         /* its record version is unknown to this program */
};

struct scan_visitor {
    void *context;
    void (*record)(void *context, const struct record *record);
    void (*rubble)(void *context, const struct rubble *rubble);
};

/* record_parse verifies the record at offset of a segment; false if there is none. */
bool record_parse(const struct content *file, const struct owner *owner, uint32_t segment,
                  uint64_t offset, struct record *record) OCTO_MUST_USE;

struct segment {
    uint32_t number;
    bool present[LOG_COPIES];
    uint64_t size[LOG_COPIES];
    uint64_t unreadable[LOG_COPIES];
    uint64_t records;          /* in either log copy */
    uint64_t held[LOG_COPIES]; /* how many of them each copy holds */
    uint64_t end;              /* end of the last record */
};

/* scan_copies visits the contents of the segments, in disk order. */
void scan_copies(const struct directory *directory, const struct owner *owner,
                 struct segment *segments, uint32_t count, const struct scan_visitor *visitor);

/* ---- meaning.c ------------------------------------------------------------------------------- */

enum meaning {
    MEANS_TAKEN = 1,     /* an entry of the log */
    MEANS_REPLACED = 2,  /* an entry at or below the base, which empties the log */
    MEANS_BASE = 3,      /* a base record that empties the log */
    MEANS_UNFOUNDED = 4, /* a base above the log's, whose snapshot is missing */
    MEANS_MARKER = 5,
    MEANS_CUT = 6,
    MEANS_DUPLICATE = 7, /* this and the following kinds are skipped */
    MEANS_VOID = 8,
    MEANS_BEYOND = 9,   /* its predecessor is missing */
    MEANS_STRANGE = 10, /* its predecessor differs from the log's entry */
};

struct slot {
    uint64_t term, chain, sequence;
    uint64_t time; /* the entry's log time; 0 if its kind carries none */
    uint8_t kind;
};

struct cut {
    uint64_t place;
    uint64_t sequence;
};

struct marker {
    uint64_t sequence;
    struct position at;
    uint64_t floor_term, floor_index;
    uint64_t place;
    uint32_t log_copies;
};

struct log {
    struct position snapshot; /* the snapshot that the log begins after */
    struct position base;     /* the same, unless the log continues from a missing snapshot */
    struct slot *slots;       /* of base.index + 1 .. last */
    uint64_t last;
    uint64_t space; /* capacity of `slots` */
    uint64_t accepted;
    uint64_t base_sequence;    /* of the record that last emptied the log */
    struct position unreached; /* the newest entry that did not connect; without its chain */
    uint64_t unreached_sequence;
    /* If `passed` is above `accepted`, no record up to it replaced an entry up to `spared`. */
    uint64_t passed, spared;
    /* A second log, from the snapshot's index on. A leader's snapshot replaced it, and a crash came
     * before a record could say so. */
    uint64_t *other;     /* chains at snapshot.index .. other_last */
    uint64_t other_last; /* 0: there is none */
    uint64_t other_space;
    struct cut *cuts; /* all truncation records, in disk order */
    uint32_t cut_count;
    struct marker *markers; /* all markers, in disk order */
    uint32_t marker_count;
    bool marked;
    struct marker marker; /* the newest valid marker */
};

/* The first pass notes truncation records and markers. log_begin then chooses the newest valid
 * marker, and the second pass processes every record. */
void log_note(struct log *log, const struct record *record);
void log_begin(struct log *log, const struct position *snapshot);
enum meaning log_take(struct log *log, const struct record *record);
void log_free(struct log *log);

/* meaning_text returns why a record is skipped, or "". */
const char *meaning_text(const struct log *log, const struct record *record, enum meaning meaning);

struct position log_position(const struct log *log, uint64_t index);
static inline bool log_unfounded(const struct log *log)
{
    return log->base.index != log->snapshot.index;
}

/* log_replaced returns whether the newest valid marker refers to that second log. */
bool log_replaced(const struct log *log);

/* log_left_by_loss returns the last entry that no lost record can have replaced. It is for a log
 * that has its snapshot, but does not reach its marker. */
uint64_t log_left_by_loss(const struct log *log);

/* log_tail returns the first index that no marker covers, or last + 1 if there is none. */
uint64_t log_tail(const struct log *log);

/* ---- survey.c -------------------------------------------------------------------------------- */

/* A run of records that one log copy lacks, or a run of unparsable sectors (rubble). */
struct lack {
    uint32_t segment;
    uint64_t offset, end;
    uint32_t log_copies; /* log copies that lack it */
    uint64_t records;    /* 0: rubble */
    uint64_t first_sequence, last_sequence;
    bool looks_like_ours;
    bool version;
};

enum severity {
    SEVERITY_NOTE = 0,   /* nothing is wrong */
    SEVERITY_DAMAGE = 1, /* damage that the node tolerates */
    SEVERITY_FATAL = 2,  /* the node will not start */
};

struct finding {
    enum severity severity;
    char file[NAME_BYTES]; /* "" if it concerns the whole directory */
    bool placed;
    uint64_t offset, bytes;
    const char *what;
    /* whether the other copy has the data: "yes", "no", or "" if there is no such copy */
    const char *other_copy;
    const char *remedy; /* what a node does about it, or what the operator can do */
};

struct survey {
    const struct tool_arguments *arguments;
    struct directory directory;
    struct owner owner;
    struct votes votes;
    struct snapshot *snapshots; /* by number, excluding the spare */
    uint32_t snapshot_count;
    const struct snapshot *snapshot; /* the current one, or NULL */
    bool spare;
    struct segment *segments;
    uint32_t segment_count;
    struct log log;
    uint64_t counts[OCTO_RECORD_CUT + 1]; /* records by type */
    uint64_t passed_over;
    uint64_t disconnected;     /* skipped records that do not connect to the log */
    struct record first_loose; /* the first of those, segment 0 if there is none */
    uint64_t first_place;      /* location of the first record; UINT64_MAX if there is none */
    uint64_t end_place;        /* end of the last record */
    uint64_t covered_end;      /* records before this location were durable in both copies */
    struct lack *lacks;
    uint32_t lack_count;
    struct octo_unknown_format unknown;
    /* The predicted result of a boot. */
    bool starts;
    const char *refusal; /* why it does not start */
    bool recovering;     /* it has lost acknowledged entries */
    bool watermark_unknown;
    struct position watermark;
    uint64_t tail;
    uint64_t last; /* last index of the recovered log */
    struct position base;
    struct finding *findings;
    uint32_t finding_count;
    enum tool_exit status;
};

/* survey_make examines the whole directory. If it cannot, it prints an error and returns false. */
bool survey_make(struct survey *survey, const struct tool_arguments *arguments) OCTO_MUST_USE;

/* formats_inspect returns what keeps a node from starting as data of a later release. */
struct octo_unknown_format formats_inspect(const struct directory *directory);

/* survey_judge makes the findings and the status. */
void survey_judge(struct survey *survey);

void survey_free(struct survey *survey);

/* This many processes in a row died while they applied the entry at `index`, which may be 0. */
struct crash_note {
    uint64_t index, times;
};

struct crash_note crash_note_read(const struct survey *survey);

/* This is zeroed if the file `commit` is missing or damaged. */
struct commit_note {
    uint64_t index, chain;   /* of a committed entry */
    uint64_t diverged_index; /* The node has stopped as diverged there, unless this is 0. */
};

struct commit_note commit_note_read(const struct survey *survey);

/* ---- Reports --------------------------------------------------------------------------------- */

void dump_print(struct survey *survey, FILE *out);
void verify_print(const struct survey *survey, FILE *out);
void explain_print(const struct survey *survey, FILE *out);

/* findings_json and summary_json are the last lines of verify and explain. */
void findings_json(const struct survey *survey, FILE *out);
void summary_json(const struct survey *survey, FILE *out);

#endif
