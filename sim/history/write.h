/* Writes clients' requests and replies in Octo's own format (docs/histories.md):
 *
 *     octo-history 1
 *     CLIENT INVOKED RETURNED get KEY = VALUE
 *     CLIENT INVOKED RETURNED set KEY VALUE = ok
 *     CLIENT INVOKED RETURNED del KEY = 1|0
 *     CLIENT INVOKED RETURNED append KEY VALUE = LENGTH
 *     CLIENT INVOKED RETURNED cas KEY EXPECTED VALUE = ok|no
 *
 * In place of an answer, `?` means that the outcome is unknown (RETURNED is then `-`), and `failed`
 * that the operation certainly had no effect. Words are separated by one space. Each line has one
 * operation, in any order. In KEY and VALUE, `%` and bytes outside `!`..`~` are written as `%XX`.
 * `-` alone means "no such key", and `%` alone the empty string. A value that would read as `-`,
 * `?` or `failed` has its first byte written as `%XX`. Lines that begin with `#` are comments. */
#ifndef OCTO_SIM_HISTORY_WRITE_H
#define OCTO_SIM_HISTORY_WRITE_H

#include "oracle/history/history.h"

#include <stdio.h>

/* The value is absent if `at` is NULL. */
struct octo_history_bytes {
    const void *at;
    size_t size;
};

enum octo_history_answer {
    OCTO_HISTORY_DONE = 1,
    OCTO_HISTORY_REFUSED = 2, /* CAS: the key held another value, or none */
    OCTO_HISTORY_UNKNOWN = 3, /* may take effect at any time after its call, or never */
    OCTO_HISTORY_FAILED = 4,  /* certainly had no effect, and gives no information */
};

/* One operation. Members that its kind does not need are ignored. */
struct octo_history_call {
    uint64_t client;      /* has one operation at a time, and may continue after an UNKNOWN one */
    uint64_t invoked_ns;  /* on one monotonic clock for the whole history */
    uint64_t returned_ns; /* not before invoked_ns; ignored if UNKNOWN */
    enum octo_history_kind kind;
    enum octo_history_answer answer;
    struct octo_history_bytes key;
    struct octo_history_bytes value;    /* READ: the value returned, if DONE */
    struct octo_history_bytes expected; /* CAS; absent: it succeeds only if there is no such key */
    uint64_t number; /* if DONE. DELETE: 1, or 0 if there was no such key. APPEND: the new size. */
};

/* Errors are sticky: later calls write nothing. */
struct octo_history_writer {
    FILE *file; /* the caller owns and closes it */
    int error;  /* errno of the first write that failed; 0: none */
};

/* octo_history_writer_begin writes the first line. The writer uses the file's buffer (setvbuf). */
void octo_history_writer_begin(struct octo_history_writer *writer, FILE *file);

/* octo_history_write writes one operation. Threads may share a writer. */
void octo_history_write(struct octo_history_writer *writer, const struct octo_history_call *call);

/* octo_history_comment writes text as comments, a `#` before each of its lines. */
void octo_history_comment(struct octo_history_writer *writer, const char *text);

/* octo_history_writer_end flushes the file. Returns 0, or the errno of the first failure. */
int octo_history_writer_end(struct octo_history_writer *writer) OCTO_MUST_USE;

#endif
