/* Streams a run's trace lines to a trace file and to a page. Private to sim/main/. */
#ifndef OCTO_SIM_MAIN_RUN_TRACE_OUTPUT_H
#define OCTO_SIM_MAIN_RUN_TRACE_OUTPUT_H

#include "sim/base/save.h"
#include "sim/main/run/outcome.h"

struct view;

/* How much of the trace is written. It is in shared memory, because a run that crashes is repeated
 * in another process, which must not write those lines again. */
struct sim_trace_lines {
    uint64_t buffered, flushed; /* lines given to the stream, and those known to have left it */
};

struct sim_watching {
    FILE *trace;      /* NULL: not wanted */
    struct save page; /* It is wanted if it has a path. */
    struct view *view;
    struct octo_watch watch;
    const struct octo_plan *plan; /* NULL: a seed runs */
    struct sim_trace_lines *lines;
    uint64_t skip;    /* lines that an earlier process wrote */
    size_t unflushed; /* bytes */
};

/* sim_watching_open opens the files that the command line names. On failure it prints an error and
 * returns false. */
bool sim_watching_open(const struct sim_program *program,
                       struct sim_watching *watching) OCTO_MUST_USE;

/* sim_watching_begin returns the watcher for a run, or NULL if no output is wanted. `plan` is the
 * one being replayed, or NULL. */
const struct octo_watch *sim_watching_begin(struct sim_watching *watching,
                                            const struct octo_plan *plan);

/* sim_watching_close finishes both files. If one could not be written, it prints an error and
 * returns false. */
bool sim_watching_close(const struct sim_program *program, struct sim_watching *watching,
                        const struct run_result *outcome) OCTO_MUST_USE;

#endif
