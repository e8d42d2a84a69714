/* The judge gives a run, and a search of many runs, its exit status. It is pure: it reads only its
 * arguments, and prints nothing. Private to sim/. */
#ifndef OCTO_SIM_RUN_JUDGE_H
#define OCTO_SIM_RUN_JUDGE_H

#include "oracle/oracle.h"
#include "sim/results/avoided.h"

enum sim_exit {
    SIM_EXIT_OK = 0,
    SIM_EXIT_BROKEN = 1,
    SIM_EXIT_USAGE = 2,
    SIM_EXIT_HARNESS = 3,
    SIM_EXIT_UNDECIDED = 4,
    SIM_EXIT_STALE = 5,
};

/* judge_run returns the status of one run. `stale` says that a replay had to follow its plan, and
 * did not. That counts only if nothing else is wrong. */
enum sim_exit judge_run(const struct octo_verdict *verdict, bool stale);

/* judge_is_internal_error says whether a run is undecided because the oracles disagree, or an
 * assertion has failed in a run of programs. Each command notes that as FOUND_INTERNAL_ERROR. */
bool judge_is_internal_error(const struct octo_verdict *verdict);

/* The commands differ in which findings count, and in which comes first. */
enum judge_command {
    JUDGE_SINGLE = 1, /* --seed, or --replay PLAN */
    JUDGE_RANGE,
    JUDGE_SWEEP,
    JUDGE_NEAR,
    JUDGE_FOLDER,
    JUDGE_VERIFY,
    JUDGE_FARM,
};

enum judge_finding {
    FOUND_NOTHING = 0,
    FOUND_FAILURE, /* that --known does not list */
    FOUND_INTERNAL_ERROR,
    FOUND_UNMET, /* a requirement on all runs together */
    FOUND_UNDECIDED,
    FOUND_NOT_TESTED, /* The search had nothing to try. */
    FOUND_STALE,
    FOUND_WARNING,
    FOUND_INVALID,    /* A plan cannot be read, or is for another state machine. */
    FOUND_NO_VERDICT, /* The simulator has failed. */
    FOUND_DIFFERENCE, /* Two runs of one seed were not equal. */
    FOUND_INCOMPLETE, /* Some planned runs are missing. */
    FOUND_INTERRUPTION,
    FOUND_COUNT,
};

/* What a command has found, and the flags that decide whether it counts. */
struct judge_search {
    enum judge_command command;
    bool strict, fail_on_warning, require_complete;
    bool found[FOUND_COUNT];
};

/* judge_note adds the finding that stands for the status of one run. */
void judge_note(struct judge_search *search, enum sim_exit status);

struct judge_ruling {
    enum sim_exit status;
    enum judge_finding reason; /* FOUND_NOTHING if and only if the status is SIM_EXIT_OK */
};

struct judge_ruling judge_search(const struct judge_search *search);

/* judge_avoidance_fails takes the sum of the observations of one scenario's runs. It returns true,
 * and only then writes `why`, if nearly all runs that avoid known defects have ended at one. Such a
 * search has tested little else, which is FOUND_UNMET. */
bool judge_avoidance_fails(const struct observations *all, char *why, size_t why_bytes);

#endif
