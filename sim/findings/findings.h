/* --findings: a search of programs that tells its failures apart, minimizes each, and keeps a
 * folder for each defect (docs/searching.md). Private to sim/main/.
 *
 * - sim/defects/ makes all decisions: what a defect is, its state, and which task comes next.
 * - findings.c is the command, and loop.c gives those tasks to the workers of task.h.
 * - runs.c and tested.c note what each run of the search has shown, and what it has tested.
 * - entries.c and folder.c read and write the folder, and copies.c reads those of other lists.
 * - report.c and page.c put the list into words, and listing.c and outputs.c into CI's formats. */
#ifndef OCTO_SIM_FINDINGS_FINDINGS_H
#define OCTO_SIM_FINDINGS_FINDINGS_H

#include "common/json/json.h"
#include "sim/main/arguments.h"
#include "sim/run/judge.h"

/* sim_findings is the whole command, and returns the exit status. After SIGINT, SIGTERM or SIGHUP
 * it saves and prints the list, and the process then dies of that signal. */
enum sim_exit sim_findings(struct sim_program *program);

/* findings_json adds the member `defects` to the summary of that search. */
void findings_json(struct octo_json *object, const struct findings *findings);

#endif
