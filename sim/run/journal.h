/* The journal of a run of programs: its recording, and all that a survey could have been told.
 * A checkpoint holds the journal of its past, so a run that goes on from there has a whole one.
 * Another process can then answer a request from it. Private to sim/. */
#ifndef OCTO_SIM_RUN_JOURNAL_H
#define OCTO_SIM_RUN_JOURNAL_H

#include "sim/run/run.h"

/* A journal has these only on demand. */
struct journal_extras {
    bool trace;  /* the calls of a survey's `traced` */
    bool losses; /* the lines of simfs_record_losses */
};

struct journal;

/* ---- The process that reads ------------------------------------------------------------------ */

/* journal_create returns an empty journal in memory that later forks share, or NULL. */
struct journal *journal_create(void);
void journal_destroy(struct journal *journal);
void journal_copy(struct journal *to, const struct journal *from);
void journal_clear(struct journal *journal);

/* journal_suits says whether a request has hooks, and only such as a journal can serve. It then
 * sets the extras that those need. */
bool journal_suits(const struct run_request *request, struct journal_extras *extras);

/* journal_tell has the effects of run_make, for such a request with the plan of the journal's run.
 * It returns false, and does nothing, if the journal is empty or has overflowed. */
[[nodiscard]] bool journal_tell(const struct journal *journal, const struct run_request *request,
                                struct run_result *result);

/* ---- The process that runs, one run at a time ------------------------------------------------ */

/* journal_open is run_open for a request without hooks. journal_finish is run_finish, and fills
 * *journal. */
[[nodiscard]] bool journal_open(struct run *run, const struct run_request *request,
                                struct journal_extras extras);
void journal_finish(struct run *run, struct run_result *result, struct journal *journal);

/* journal_possible returns the extras that the run can still have. journal_extras_set chooses among
 * those, and a trace that has ended cannot begin again. */
struct journal_extras journal_possible(void);
void journal_extras_set(struct octo_world *world, struct journal_extras extras);

#endif
