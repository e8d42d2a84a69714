/* Reads recorded client histories for the checkers in oracle/history/.
 *
 * The formats are Octo's own (write.h), and Jepsen's EDN, JSON and log. docs/histories.md says what
 * each may contain and how it is interpreted. */
#ifndef OCTO_SIM_HISTORY_READ_H
#define OCTO_SIM_HISTORY_READ_H

#include "oracle/history/history.h"

enum history_format {
    HISTORY_FORMAT_SEEN = 0, /* detected from the content */
    HISTORY_FORMAT_OCTO = 1,
    HISTORY_FORMAT_EDN = 2,  /* maps, in one vector or one after the other */
    HISTORY_FORMAT_LOG = 3,  /* process, type, function, value: one event per line */
    HISTORY_FORMAT_JSON = 4, /* objects, in one array or one after the other */
};

enum history_model {
    HISTORY_MODEL_SEEN = 0,
    HISTORY_MODEL_REGISTER = 1,
    HISTORY_MODEL_CAS_REGISTER = 2,
    HISTORY_MODEL_KV = 3,
    HISTORY_MODEL_SET = 4, /* From here on, a history has `ops`, which finding.h judges. */
    HISTORY_MODEL_LIST_APPEND = 5,
    HISTORY_MODEL_LOG = 6,
    HISTORY_MODEL_QUEUE = 7,
    HISTORY_MODEL_LOCK = 8,
    HISTORY_MODEL_BANK = 9,
    HISTORY_MODEL_STORE = 10,
};

/* The meaning of a failed CAS. */
enum history_refusal {
    HISTORY_REFUSAL_SEEN = 0,      /* the format's default */
    HISTORY_REFUSAL_NOTHING = 1,   /* it had no effect, for whatever reason */
    HISTORY_REFUSAL_DIFFERENT = 2, /* the register held another value */
};

/* The meaning of a successful read of nil, in EDN and in a log. */
enum history_nil_read {
    HISTORY_NIL_READ_SEEN = 0,      /* UNWRITTEN in EDN, ABSENT in a log */
    HISTORY_NIL_READ_ABSENT = 1,    /* the key held nil */
    HISTORY_NIL_READ_UNWRITTEN = 2, /* it held nil, or it had not been written yet */
    HISTORY_NIL_READ_NOTHING = 3,   /* the value is unknown, as in Knossos */
};

struct history_options {
    enum history_format format;
    enum history_model model;
    enum history_refusal refusal;
    enum history_nil_read nil_read;
    const char *initial; /* the keys' initial value, in the format's syntax; NULL: the default */
};

/* What a simulated run has ended without. Its history can show a violation, but is never valid. */
enum history_gap { HISTORY_WHOLE = 0, HISTORY_LACKS_FINAL_READS, HISTORY_LACKS_WRITES };

/* What a history says about its own check. Zeros are the defaults. */
struct history_settings {
    enum history_model model;
    enum history_refusal refusal;
    struct octo_ops_options checks;
    enum history_gap gap;
    char *initial; /* The history owns it. */
};

/* A part of the text. size 0: there is none. */
struct history_slice {
    uint32_t at;
    uint32_t size;
};

/* The location of an operation in the text. */
struct history_source {
    struct history_slice client;
    struct history_slice key;
    struct history_slice value;    /* for a READ, the value that it returned */
    struct history_slice expected; /* CAS */
    uint32_t called;               /* offset of its call */
    uint32_t answered;             /* offset of its answer; the same if one line has both */
    bool is_delete;                /* It has become a WRITE of an absent or empty value. */
};

/* A write or other update that certainly had no effect. */
struct history_failure {
    struct octo_history_operation operation;
    struct history_source source;
};

struct history_initial {
    struct octo_history_value value;
    /* in the format's syntax; NULL: absent. It points into the options, or to a constant. */
    const char *text;
};

/* The storage for the `among` list of an operation. */
struct history_places {
    struct history_places *next;
    struct octo_history_value values[];
};

#define HISTORY_ERROR_BYTES 320u

struct history {
    char *text;    /* UTF-8, without byte-order mark, lines end in \n */
    uint32_t size; /* size of the text */
    enum history_format format;
    enum history_model model;
    struct history_settings settings;
    /* sorted by call, without those that give no information */
    struct octo_history_operation *operations;
    struct history_source *sources; /* one for each operation */
    uint32_t count;
    struct history_failure *failures; /* not checked, but they may explain a violation */
    uint32_t failure_count;
    struct history_initial initial; /* the initial value of every key */

    /* The models from HISTORY_MODEL_SET on have these instead of `operations` and `failures`, and
     * `sources` and `count` describe them. They are sorted by key, and then by invocation. */
    struct octo_op *ops;
    struct history_store *store; /* the storage that `ops` point to */

    uint32_t error_line; /* counted from 1; 0: the error concerns the whole file */
    char error[HISTORY_ERROR_BYTES];
    bool out_of_memory; /* the error is not the file's fault */

    uint32_t capacity; /* of the arrays */
    struct history_places *places;
};

#define HISTORY_BYTES_MAX (UINT32_MAX - 1)

/* history_load reads the file at `path` ("-": standard input) into history->text. history_take
 * takes ownership of `size` bytes of UTF-8 from malloc, with space for one more. history_parse
 * parses the text into operations. If one of them returns false, `error` says what is wrong and how
 * to fix it. history_free frees everything, also after an error. A zeroed history is empty. */
bool history_load(struct history *history, const char *path) OCTO_MUST_USE;
bool history_take(struct history *history, char *bytes, size_t size) OCTO_MUST_USE;
bool history_parse(struct history *history, const struct history_options *options) OCTO_MUST_USE;
void history_free(struct history *history);

/* history_line returns the number of the line, counted from 1, that contains the byte at
 * `offset`. */
uint32_t history_line(const struct history *history, uint32_t offset);

#endif
