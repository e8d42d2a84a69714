/* The outcome of one run, and its description as text. Private to sim/main/ and sim/farm/. */
#ifndef OCTO_SIM_MAIN_RUN_OUTCOME_H
#define OCTO_SIM_MAIN_RUN_OUTCOME_H

#include "sim/faults/cases.h"
#include "sim/main/arguments.h"
#include "sim/main/run/world_memory.h"
#include "sim/main/run/confirm.h"
#include "sim/main/report/pairs.h"
#include "sim/main/report/properties.h"
#include "sim/scenario/programs.h"
#include "sim/results/observations.h"

enum sim_exit {
    SIM_EXIT_OK = 0,
    SIM_EXIT_BROKEN = 1,
    SIM_EXIT_USAGE = 2,
    SIM_EXIT_HARNESS = 3,
    SIM_EXIT_UNDECIDED = 4,
    SIM_EXIT_STALE = 5,
};

/* These are the members of struct octo_sim_availability, as JSON names them. */
#define SIM_AVAILABILITY_FIELDS(F) F(sound_ns) F(degraded_ns) F(requests) F(longest_ns) F(bound_ns)

struct sim_outcome {
    struct octo_sim_options options;
    struct octo_sim_result result;
    uint64_t excuses[OCTO_EXCUSE_COUNT];
    struct case_counts cases;
    struct observations observations;       /* of programs */
    char evidence[PROGRAMS_EVIDENCE_BYTES]; /* likewise */
    uint64_t wall_ns;
    uint64_t memory_hash; /* of programs, if it was asked for; otherwise 0 */
    bool stopped;         /* --until stopped the run before its end */
    bool compared;        /* --check-determinism: all runs were equal */
    bool outside;         /* --check-determinism: the machine has a heap of its own */
    /* Why a replay did not follow its plan. It is empty if it did, or if the run is not a
     * replay. */
    char stale[OCTO_PLAN_LINE_BYTES + OCTO_PLAN_ERROR_BYTES + 2];
    char caveat[OCTO_WHY_BYTES]; /* why a replay of programs that passed shows nothing, or "" */
    enum sim_repeats repeats;
    bool only_stale; /* --strict: the plan is stale, and nothing else is wrong */
};

/* sim_outcome_take fills *outcome from the current state of the world. */
void sim_outcome_take(struct sim_outcome *outcome, const struct octo_world *world,
                      const struct octo_sim_options *options, uint64_t wall_ns);

/* sim_outcome_finish runs a world to its end, destroys it, and fills *outcome but for its options,
 * which must be set, and its wall time. It also fills `pairs`, unless that is NULL. */
void sim_outcome_finish(struct sim_outcome *outcome, struct octo_world *world,
                        struct sim_pairs *pairs);

/* sim_outcome_make performs one whole run with these options in the block. It returns false if the
 * world cannot be created. */
bool sim_outcome_make(struct sim_outcome *outcome, const struct sim_block *block,
                      const struct octo_sim_options *options,
                      const struct octo_machine *machine) OCTO_MUST_USE;

enum sim_exit sim_outcome_exit(const struct sim_outcome *outcome);

struct sim_properties sim_outcome_properties(const struct sim_outcome *outcome);
bool sim_outcome_warns(const struct sim_outcome *outcome);

/* sim_exit_warned returns `status`, unless --fail-on-warning makes a failure of it, and says so. */
#define SIM_WARNINGS_FAIL "there are warnings, and --fail-on-warning is given"
enum sim_exit sim_exit_warned(const struct sim_program *program, enum sim_exit status, bool warned);

/* "ok", "broken", "undecided" or "stale" */
const char *sim_outcome_text(const struct sim_outcome *outcome);

uint64_t sim_outcome_faults(const struct sim_outcome *outcome); /* of all kinds */
uint64_t sim_rate(uint64_t count, uint64_t wall_ns);            /* per second */

const char *sim_excuse_text(enum octo_excuse excuse);

/* sim_replay_text writes the command line that repeats a run with these options, or the plan that
 * was given, quoted for a shell. */
#define SIM_REPLAY_BYTES  8192u /* Nearly all of it is for --env. */
/* The command line of a seed ends like this if and only if the run has servers. */
#define SIM_REPLAY_SERVER " --host server"
/* It matches this pattern if and only if the seed avoids known defects. */
#define SIM_REPLAY_AVOIDS "* --known * --seed *"
void sim_replay_text(const struct sim_program *program, const struct octo_sim_options *options,
                     char *out);

#endif
