/* The history: every operation, for octo-check. */
#ifndef OCTO_TOOLS_LOAD_RECORD_H
#define OCTO_TOOLS_LOAD_RECORD_H

#include "sim/history/history.h"
#include "tools/load/workload.h"

struct record {
    const struct workload *workload;
    struct octo_history_writer writer;
    char *value, *expected; /* buffers for one value each */
};

/* record_open prints an error and returns false on failure. It records the command line, argc and
 * argv, in the file. */
bool record_open(struct record *record, const struct workload *workload, int argc, char **argv);

/* record_add writes an operation. `answer` is NULL if there was none. Times are in ns of uv_hrtime,
 * which is CLOCK_MONOTONIC, so all processes of a computer share that clock. Stale reads become
 * comments, because they must not be checked. */
void record_add(struct record *record, const struct load_operation *operation,
                enum load_outcome outcome, const struct answer *answer, uint64_t sent,
                uint64_t now);

/* record_close prints an error and returns false if the file is incomplete. */
bool record_close(struct record *record);

#endif
