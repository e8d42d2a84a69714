/* A *try* runs a plan of programs under another schedule, with its times shifted a little. The
 * *rate* of a plan says how many tries showed its failure, and what all of those had in common
 * (docs/programs/verifying.md). Private to sim/. */
#ifndef OCTO_SIM_PLAN_TRIES_H
#define OCTO_SIM_PLAN_TRIES_H

#include "sim/plan.h"
#include "sim/scenario/trigger.h"

/* ---- tries.c ---- */

/* Try 0 is the plan itself. Tries 1, 2 ... measure and verify. The minimizer chooses among plans
 * with those from PLAN_TRY_CHOOSING on, so that its choice does not flatter the rate. The
 * PLAN_WIDE_TRIES from PLAN_TRY_WIDE on shift the times by much more. */
#define PLAN_TRY_CHOOSING (1u << 20)
#define PLAN_TRY_WIDE     (1u << 30)
#define PLAN_WIDE_TRIES   6u
/* These two are for a file that has got another name. In the first, each pattern of `loses=`
 * matches all files, and a file system that the seed would draw is btrfs, which allows the most. In
 * the second, each power loss loses all that is not synced. */
#define PLAN_TRY_ANY_FILE (PLAN_TRY_WIDE + PLAN_WIDE_TRIES)
#define PLAN_TRY_ALL_LOST (PLAN_TRY_ANY_FILE + 1)
/* In these, `file-kept` and `file-lost` take older or newer changes, because a build may write a
 * file in more or fewer pieces. */
#define PLAN_TRY_RENUMBER (PLAN_TRY_ALL_LOST + 1)
/* In the rest, a wait takes an earlier or a later match, because a build may print a text or touch
 * a file more or less often. */
#define PLAN_TRY_RECOUNT  (PLAN_TRY_RENUMBER + 5)
#define PLAN_TRY_END      (PLAN_TRY_RECOUNT + 5)

/* plan_try_make overwrites *try with a plan that the caller frees. Its lines keep their order in
 * time. It returns false if memory is exhausted. */
bool plan_try_make(struct octo_plan *try, const struct octo_plan *plan,
                   uint32_t number) OCTO_MUST_USE;

/* plan_try_applies says whether a try from PLAN_TRY_WIDE on would change any line. */
bool plan_try_applies(const struct octo_plan *plan, uint32_t number);

/* A correct program may rely on the scenario's `down`, `pause` and `cut`. plan_outage_limit
 * shortens a line to those, but not below its length in `given`, which may be NULL. */
void plan_outage_limit(const struct octo_plan *plan, struct octo_plan_line *line,
                       const struct octo_plan_line *given);

/* ---- rate.c ---- */

#define PLAN_RATE_TRIES_MAX 1000u
#define PLAN_CITED_MAX      32u

/* These say what has become of an `op` line in a run. */
#define OP_BEGUN     (1u << 0)
#define OP_ON_TIME   (1u << 1)
#define OP_DELIVERED (1u << 2) /* It has succeeded, or its client's data has reached a node. */
#define OP_WRITTEN   (1u << 3) /* It is a write, and was acknowledged. */
#define OP_SUCCEEDED (1u << 4)
#define OP_CITED     (1u << 5) /* by the verdict */
/* A fix may refuse a read, so a try need only repeat these. */
#define OP_REPEATED  (OP_BEGUN | OP_ON_TIME | OP_DELIVERED | OP_WRITTEN)

struct plan_rate {
    uint32_t failed, tries;
    uint32_t succeeded; /* Each try that failed had at least so many successful operations. */
    uint64_t assertion; /* the hash of the name of an SDK's assertion that was false, or 0 */
    uint64_t digest;    /* of the plan that was measured */
    /* The last timed fault is harmless before this event, and still harms after its delay. It may
     * have no kind. */
    struct trigger window;
    uint32_t cited_count;
    struct plan_cited {
        uint32_t operation; /* an index among the `op` lines */
        uint8_t course;     /* the bits of OP_REPEATED that it had in each try that failed */
    } cited[PLAN_CITED_MAX];
};

/* plan_rate_of returns NULL if the plan has no rate, or has been changed since it was measured.
 * plan_rate_is_outdated is true in the second case. Both accept any plan. */
const struct plan_rate *plan_rate_of(const struct octo_plan *plan);
bool plan_rate_is_outdated(const struct octo_plan *plan);

/* plan_rate_set gives a rate to a plan of programs, and so to its later copies. False: no memory.
 */
bool plan_rate_set(struct octo_plan *plan, const struct plan_rate *rate) OCTO_MUST_USE;

/* plan_rate_needs returns how many tries have to pass until, at half the rate, that is less likely
 * than 1 in 1,000. At least one try must have failed. */
uint32_t plan_rate_needs(const struct plan_rate *rate);

/* These are for the headers `rate`, `cites` and `window`. plan_rate_header takes a plan of
 * programs. It returns 1 if it has consumed the line, 0 if that is no such header, and -1 for an
 * error. */
void plan_rate_write(const struct octo_plan *plan, FILE *file);
int plan_rate_header(const char *text, struct octo_plan *plan, char error[OCTO_PLAN_ERROR_BYTES]);

#endif
