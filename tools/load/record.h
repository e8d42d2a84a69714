/* The history: every operation, for octo-check. */
#ifndef OCTO_TOOLS_LOAD_RECORD_H
#define OCTO_TOOLS_LOAD_RECORD_H

#include "sim/history/history.h"
#include "tools/load/workload.h"

struct record {
    const struct workload *workload;
    struct octo_history_writer writer;
    char *value, *expected; /* room for a value */
};

/* record_open: false: said why. argc and argv are the command line, for whoever reads the file. */
bool record_open(struct record *record, const struct workload *workload, int argc, char **argv);

/* record_add writes an operation; answer is NULL if there was none. Times are ns of uv_hrtime,
 * which is CLOCK_MONOTONIC: one clock for all processes of the machine. Stale reads become
 * comments: they are not to be judged. */
void record_add(struct record *record, const struct load_operation *operation, enum load_fate fate,
                const struct answer *answer, uint64_t sent, uint64_t now);

/* record_close: false: the file is not whole; said why. */
bool record_close(struct record *record);

#endif
