/* Writes what clients asked and were answered, in Octo's own format (docs/histories.md):
 *
 *     octo-history 1
 *     CLIENT INVOKED RETURNED get KEY = VALUE
 *     CLIENT INVOKED RETURNED set KEY VALUE = ok
 *     CLIENT INVOKED RETURNED del KEY = 1|0
 *     CLIENT INVOKED RETURNED append KEY VALUE = LENGTH
 *     CLIENT INVOKED RETURNED cas KEY EXPECTED VALUE = ok|no
 *
 * Instead of an answer, `?` says that the outcome is unknown for ever (RETURNED is `-` then), and
 * `failed` that the operation certainly had no effect. One space between words, one line an
 * operation, in any order. In KEY and VALUE a byte outside `!`..`~`, and `%`, is `%XX`. `-` alone
 * is "no such key", `%` alone the empty string; a value that would read as `-`, `?` or `failed`
 * has its first byte as `%XX`. Lines that begin with `#` are comments.
 */
#ifndef OCTO_SIM_HISTORY_WRITE_H
#define OCTO_SIM_HISTORY_WRITE_H

#include "oracle/history/history.h"

#include <stdio.h>

/* at NULL: absent. */
struct octo_history_bytes {
    const void *at;
    size_t size;
};

enum octo_history_answer {
    OCTO_HISTORY_DONE = 1,
    OCTO_HISTORY_REFUSED = 2, /* CAS: the key held something else, or nothing */
    OCTO_HISTORY_UNKNOWN = 3, /* may take effect at any time after its call, or never */
    OCTO_HISTORY_FAILED = 4,  /* certainly had no effect, and tells nothing */
};

/* One operation. What its kind does not need is ignored. */
struct octo_history_call {
    uint64_t client;      /* has one operation at a time; after an UNKNOWN one it may go on */
    uint64_t invoked_ns;  /* of one monotonic clock for the whole history, */
    uint64_t returned_ns; /* not before invoked_ns; ignored if UNKNOWN */
    enum octo_history_kind kind;
    enum octo_history_answer answer;
    struct octo_history_bytes key;
    struct octo_history_bytes value;    /* READ: what was seen, if DONE */
    struct octo_history_bytes expected; /* CAS; absent: only if there is no such key */
    uint64_t number; /* if DONE, DELETE: 1, or 0 if there was no such key; APPEND: bytes after it */
};

/* An error sticks: later calls write nothing. */
struct octo_history_writer {
    FILE *file; /* the caller's, who closes it */
    int error;  /* errno of the first write that failed; 0: none */
};

/* octo_history_writer_begin writes the first line. The buffer is the file's (setvbuf). */
void octo_history_writer_begin(struct octo_history_writer *writer, FILE *file);

/* octo_history_write writes one operation. Threads may share a writer. */
void octo_history_write(struct octo_history_writer *writer, const struct octo_history_call *call);

/* octo_history_comment writes text as comments, a `#` before each of its lines. */
void octo_history_comment(struct octo_history_writer *writer, const char *text);

/* octo_history_writer_end flushes the file. Returns 0, or the errno of the first failure. */
int octo_history_writer_end(struct octo_history_writer *writer) OCTO_MUST_USE;

#endif
