/* The answers of a client to generated operations (docs/programs/workloads.md). Private to sim/. */
#ifndef OCTO_SIM_WORKLOAD_GENERATED_ANSWER_H
#define OCTO_SIM_WORKLOAD_GENERATED_ANSWER_H

#include "sim/plan/operation.h"

#define ANSWER_TEXT_BYTES    200u
#define ANSWER_FOREIGN_BYTES 104u
#define ANSWER_NULL          INT64_MIN /* in place of a balance */

enum answer_type { ANSWER_OK = 1, ANSWER_FAIL, ANSWER_INFO };

/* A zeroed one is ready for answer_read, which reuses its memory. */
struct answer {
    enum answer_type type;
    const struct generated_op *op; /* that answer_find has matched it with, or NULL */
    /* These are what an `ok` returns: one number, or none for null; the elements of a set; the
     * offsets and values of a poll, or the accounts and balances of a bank, alternating; or the
     * lists of a transaction's reads, of which that of part i ends at ends[i]. A poll that fails
     * has its `first`, if it gives one. A store has the numbers of its keys and values, alternating
     * in a scan. Those are -1 for a text that Octo has not written. */
    int64_t *numbers;
    size_t count;
    size_t ends[GENERATED_PARTS_MAX];
    char foreign[ANSWER_FOREIGN_BYTES]; /* an excerpt and the size of the first such text */
    struct json_t *state;               /* what an `ok` to `local` returns; see exact_json.h */
    char error[ANSWER_TEXT_BYTES];      /* the client's, on one line, or "" */
};

enum answer_result {
    ANSWER_READ = 1,
    ANSWER_OTHER_LINE, /* It is no JSON object with the type of an answer. */
    ANSWER_NOT_JSON,   /* So is this, which begins like one. `error` quotes where it is wrong. */
    ANSWER_MALFORMED,  /* It is an answer, but not to this operation. `error` says why. */
};

/* answer_read reads a line of standard output. `op` is in flight, or NULL if none is. */
enum answer_result answer_read(const struct generated_op *op, const char *text, size_t size,
                               struct answer *answer);

/* answer_find does so for a process that has `count` operations in flight. If they have an `id`,
 * the answer belongs to the one whose `id` it repeats. Otherwise there is at most one. */
enum answer_result answer_find(const struct generated_op *const *ops, uint32_t count,
                               const char *text, size_t size, struct answer *answer);

/* answer_error_set copies as much of a text as fits, and makes it safe for a history. */
void answer_error_set(struct answer *answer, const char *text);

/* answer_edn writes the value of the completion. */
void answer_edn(const struct generated_op *op, const struct answer *answer, FILE *out);

void answer_free(struct answer *answer);

#endif
