/* Between the command line and sim/run/: the request that the flags make, the exit status, and a
 * result as text. Private to sim/main/ and sim/farm/. */
#ifndef OCTO_SIM_MAIN_RUN_OUTCOME_H
#define OCTO_SIM_MAIN_RUN_OUTCOME_H

#include "sim/main/arguments.h"
#include "sim/main/report/properties.h"
#include "sim/main/run/confirm.h"
#include "sim/run/isolation/supervisor.h"
#include "sim/run/search/search.h"

/* These are the members of struct octo_sim_availability, as JSON names them. */
#define SIM_AVAILABILITY_FIELDS(F) F(sound_ns) F(degraded_ns) F(requests) F(longest_ns) F(bound_ns)

/* sim_request returns what all runs of the command line have in common. */
struct run_request sim_request(const struct sim_program *program);

/* sim_search_settings returns those of an ordered search under --jobs, without its callbacks. One
 * job means that this process makes every run. */
struct search_settings sim_search_settings(const struct sim_program *program,
                                           const struct sim_block *block);

/* sim_run_announce flushes the output, and prepares the report on a crash of the next run. */
void sim_run_announce(const struct sim_program *program, const struct octo_sim_options *options);

/* sim_failure_confirm sets outcome->repeats, if the run has failed. */
void sim_failure_confirm(const struct sim_program *program, struct run_result *outcome);

/* sim_search returns a search without findings, under the flags of the command line. sim_judge
 * returns the status of one, and says so if that is due to --fail-on-warning. */
#define SIM_WARNINGS_FAIL "there are warnings, and --fail-on-warning is given"
struct judge_search sim_search(const struct sim_program *program, enum judge_command command);
enum sim_exit sim_judge(const struct sim_program *program, const struct judge_search *search);

struct sim_properties sim_outcome_properties(const struct run_result *outcome);

/* "ok", "broken", "undecided" or "stale" */
const char *sim_outcome_text(const struct run_result *outcome);

uint64_t sim_outcome_faults(const struct run_result *outcome); /* of all kinds */
uint64_t sim_rate(uint64_t count, uint64_t wall_ns);           /* per second */

const char *sim_excuse_text(enum octo_excuse excuse);

/* sim_shell_word writes a word in single quotes if a shell needs them, and cuts a long one off. */
void sim_shell_word(const char *word, char *out, size_t capacity);

/* sim_replay_text writes the command line that repeats a run with these options, or the plan that
 * was given, quoted for a shell. `out` has SIM_REPLAY_BYTES. */
/* The command line of a seed ends like this if and only if the run has servers. */
#define SIM_REPLAY_SERVER " --host server"
/* It matches this pattern if and only if the seed avoids known defects. */
#define SIM_REPLAY_AVOIDS "* --known * --seed *"
void sim_replay_text(const struct sim_program *program, const struct octo_sim_options *options,
                     char *out);

#endif
