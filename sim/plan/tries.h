/* A *try* runs a plan under another schedule, with its times shifted a little. The *rate* of a
 * plan says how many tries showed its failure, and what all of those had in common
 * (docs/failures.md). Private to sim/. */
#ifndef OCTO_SIM_PLAN_TRIES_H
#define OCTO_SIM_PLAN_TRIES_H

#include "sim/base/fault_sets.h"
#include "sim/plan.h"
#include "sim/plan/values.h"
#include "sim/scenario/trigger.h"

/* ---- tries.c ---- */

/* Try 0 is the plan itself. Tries 1, 2 ... measure and verify. The minimizer chooses among plans
 * with those from PLAN_TRY_CHOOSING on, so that its choice does not flatter the rate. */
#define PLAN_TRY_CHOOSING (1u << 20)

struct plan_try {
    uint32_t number;
    /* Unless `shared_ns` is 0, the try has the schedule of the try `start` up to that time of its
     * run, so that both can begin at one checkpoint. */
    uint32_t start;
    octo_time_ns shared_ns;
};

/* plan_try_make overwrites *try with a plan that the caller frees. Its lines keep their order in
 * time. plan_try_copy only leaves out what describes the recorded run. Both return false if memory
 * is exhausted. */
bool plan_try_make(struct octo_plan *try, const struct octo_plan *plan,
                   struct plan_try which) OCTO_MUST_USE;
bool plan_try_copy(struct octo_plan *try, const struct octo_plan *plan) OCTO_MUST_USE;

/* plan_start_end returns the time on the plan's clock just after the cluster serves, if the plan
 * waits for that before all its timed lines and operations. Otherwise it returns 0. */
octo_time_ns plan_start_end(const struct octo_plan *plan);

/* A correct program may rely on the scenario's `down`, `pause` and `cut`. plan_outage_limit
 * shortens a line to those, but not below its length in `given`, which may be NULL. */
void plan_outage_limit(const struct octo_plan *plan, struct octo_plan_line *line,
                       const struct octo_plan_line *given);

/* ---- seeded_tries.c: the tries of linked code ---- */

/* The tries take turns among the forms that have failed when the rate was measured. */
enum try_form {
    TRY_AS_PLANNED,       /* It has the plan's operations and timed faults. */
    TRY_WITH_MORE_FAULTS, /* The seed adds faults of those kinds too. */
    TRY_UNDER_LOAD,       /* It has the plan's seed and settings, and a generated workload. */
    TRY_OTHER_SEED,       /* It has only the plan's kinds of fault. */
    TRY_FORMS
};
enum try_form plan_try_form(const struct octo_plan *plan, uint32_t number);

/* plan_try_seed is the last step of plan_try_make. False: memory is exhausted. */
[[nodiscard]] bool plan_try_seed(struct octo_plan *try, const struct octo_plan *plan,
                                 uint32_t number);

/* plan_tries_largest returns options whose world is as large as that of any try. */
struct octo_sim_options plan_tries_largest(const struct octo_plan *plan);

/* ---- rate.c ---- */

#define PLAN_RATE_TRIES_MAX 1000u
#define PLAN_CITED_MAX      32u
#define PLAN_CODE_MAX       8u
#define PLAN_KIND_BYTES     32u
#define PLAN_NEEDS_BYTES    512u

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
    uint32_t hangs;     /* None had more nodes that hung, */
    uint32_t skips;     /* or more reports of skipped tests. */
    uint64_t assertion; /* the hash of the name of an SDK's assertion that was false, or 0 */
    uint64_t hung_test; /* test_name_digest of the test that did not end, or 0 */
    uint64_t digest;    /* of the plan that was measured */
    /* The last timed fault is harmless before this event, and still harms after its delay. It may
     * have no kind. */
    struct trigger window;
    /* If the power loss of the final check is the only fault: what it loses, as `loses=`. */
    char loses[PLAN_PATTERN_BYTES];
    bool searches;     /* It is not from a release whose --verify made no search. */
    bool own_starts;   /* The start decides whether it fails, so its tries share none. */
    bool needs_losses; /* It would not fail if any one of its power losses lost nothing. */
    /* These are the digests of the files in which the failing tries were preempted by address. */
    uint32_t code_count;
    uint64_t code[PLAN_CODE_MAX];
    uint32_t cited_count;
    struct plan_cited {
        uint32_t operation; /* an index among the `op` lines */
        uint8_t course;     /* the bits of OP_REPEATED that it had in each try that failed */
    } cited[PLAN_CITED_MAX];
    /* The rest is for linked code. */
    uint32_t nodes, operations;    /* of the search that has found the failure */
    uint32_t forms;                /* Bit n is enum try_form n. 0: all */
    struct kind_set kinds;         /* of fault in the plan's run */
    char command[PLAN_KIND_BYTES]; /* the kind at which the state machine has failed, or "" */
    char needs[PLAN_NEEDS_BYTES];  /* see sim/run/tries/needs.h */
};

/* plan_rate_of returns NULL if the plan has no rate, or has been changed since it was measured.
 * plan_rate_is_outdated is true in the second case. Both accept any plan. */
const struct plan_rate *plan_rate_of(const struct octo_plan *plan);
bool plan_rate_is_outdated(const struct octo_plan *plan);

/* plan_rate_set gives a rate to a plan, and so to its later copies. False: no memory. */
bool plan_rate_set(struct octo_plan *plan, const struct plan_rate *rate) OCTO_MUST_USE;

/* plan_rate_needs returns how many tries have to pass until, at half the rate, that is less likely
 * than 1 in 1,000. At least one try must have failed. */
uint32_t plan_rate_needs(const struct plan_rate *rate);

/* plan_rate_has_code says whether a digest is among `code`. plan_rate_add_code puts it there, if
 * there is space. */
bool plan_rate_has_code(const struct plan_rate *rate, uint64_t digest);
void plan_rate_add_code(struct plan_rate *rate, uint64_t digest);

/* These are for the headers `rate`, `cites`, `window` and `loses`. plan_rate_header returns 1 if it
 * has consumed the line, 0 if that is no such header, and -1 for an error. */
void plan_rate_write(const struct octo_plan *plan, FILE *file);
int plan_rate_header(const char *text, struct octo_plan *plan, char error[OCTO_PLAN_ERROR_BYTES]);

#endif
