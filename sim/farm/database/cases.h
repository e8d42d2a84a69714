/* Determines whether the checks of a farm were effective, and how long its failovers took. Private
 * to sim/farm/. Databases of earlier releases have no names of checks, so nothing is reported about
 * their checks. */
#ifndef OCTO_SIM_FARM_DATABASE_CASES_H
#define OCTO_SIM_FARM_DATABASE_CASES_H

#include "sim/farm/database/store.h"
#include "sim/main/report/cases.h"

#define FARM_CHECKS_MAX 64u /* A set of checks is one word. */

/* A check must have judged a case once this many runs have relied on it. If it judges a case in
 * only one run of twenty, one farm in five million fails by chance. */
#define FARM_RELYING_RUNS_MIN 300u

/* This limits the median time from the kill of a leader to the next write, in thousandths of the
 * election timeout. A follower campaigns after one to two timeouts, and the first one usually wins.
 */
#define FARM_FAILOVER_MEDIAN_MAX_PERMILLE 2500u

/* The median of this many failovers is above the limit only if half of them are, which a few split
 * votes or slow disks cannot cause. */
#define FARM_FAILOVERS_MIN 100u

struct farm_check {
    const char *name;
    struct sim_cases cases;
    uint64_t relying_runs; /* Failed runs do not count, because they end early. */
    bool judged;           /* It has judged a case in a run that relied on it. */
    bool off;              /* It judged no case in enough runs, or sim_cases_vacuous holds. */
};

struct farm_cases {
    uint32_t count;
    struct farm_check checks[FARM_CHECKS_MAX];
    struct sim_properties properties;
    uint64_t failovers, failover_median_permille;
    bool off;    /* At least one check is off. */
    bool slow;   /* The median of enough failovers is above the limit. */
    bool warned; /* There are warnings, and --fail-on-warning is given. */
    /* The first run in which an assertion of the simulator has failed, with the reason; or "". */
    char internal_error[2 * OCTO_WHY_BYTES];
};

struct farm_summary;

/* farm_cases_judge fills summary->cases, and sets the status if they fail the farm. Errors stick in
 * store->failed. */
void farm_cases_judge(struct farm_summary *summary, struct farm_store *store);

/* Reports leave out a check that had no case and that no run relied on. */
bool farm_check_shown(const struct farm_check *check);

/* These return `text`, which holds one line without a newline. */
#define FARM_CASES_TEXT_BYTES 256u
const char *farm_check_text(const struct farm_check *check, char text[FARM_CASES_TEXT_BYTES]);
const char *farm_failover_text(const struct farm_cases *cases, char text[FARM_CASES_TEXT_BYTES]);
const char *farm_exempt_text(const struct farm_summary *summary, char text[FARM_CASES_TEXT_BYTES]);

/* farm_cases_print prints the table and the shares. farm_cases_tell_failures calls `tell` with each
 * reason for which the cases fail the farm. */
void farm_cases_print(FILE *out, const struct farm_summary *summary);
void farm_cases_tell_failures(FILE *out, const struct farm_cases *cases,
                              void (*tell)(FILE *out, const char *text));

#endif
