/* --coverage for one run or a range. Without that flag, these do nothing. Private to sim/main/. */
#ifndef OCTO_SIM_MAIN_RUN_COVERAGE_H
#define OCTO_SIM_MAIN_RUN_COVERAGE_H

#include "common/json/json.h"
#include "sim/main/arguments.h"

/* sim_coverage_begin precedes the first run and any fork. sim_coverage_save replaces the file. Both
 * return false after printing an error. */
bool sim_coverage_begin(const struct sim_program *program) OCTO_MUST_USE;
bool sim_coverage_save(const struct sim_program *program, uint64_t runs) OCTO_MUST_USE;
/* sim_coverage_update saves the file as often as that is cheap, for a search that is killed. */
void sim_coverage_update(const struct sim_program *program, uint64_t runs);

/* These report what has last been saved. */
void sim_coverage_print(const struct sim_program *program);
void sim_coverage_json(struct octo_json *object);

#endif
