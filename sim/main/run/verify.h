/* --verify says whether the failure of a plan is gone from today's programs
 * (docs/failures.md). Private to sim/main/, sim/farm/ and sim/findings/. */
#ifndef OCTO_SIM_MAIN_RUN_VERIFY_H
#define OCTO_SIM_MAIN_RUN_VERIFY_H

#include "sim/main/run/outcome.h"
#include "sim/main/run/verify_answer.h"

/* The seeds that have been run for earlier plans, so that plans of one scenario share a search. */
struct verify_seeds;

/* verify_seeds_create (verify_search.c) returns NULL if memory is exhausted. verify_seeds_destroy
 * accepts that. All requests with one such record must have the same known failures. */
struct verify_seeds *verify_seeds_create(void) OCTO_MUST_USE;
void verify_seeds_destroy(struct verify_seeds *seeds);

struct verify_request {
    struct batch_settings batch;
    const char *path;                   /* of a plan or a bundle */
    const struct test_command *command; /* It replaces the plan's `test`; or NULL. */
    /* The plan runs with this file and the programs of its folder, in place of its own; or NULL. */
    const char *scenario;
    const char *signature; /* that the plan has to expect; NULL: any */
    const char *saves;     /* the file for the plan of a run that fails, or NULL */
    uint32_t tries;        /* 0: as many as the plan's rate needs, and the search */
    bool no_search;
    /* These three split a verification into parts, of which all but the last are `unfinished`. */
    bool replays_only;  /* It makes only the plan's own run. */
    uint64_t ends_ns;   /* It ends at this time of sim_clock_ns, even within a run; 0: no limit. */
    const char *resume; /* of the latest result with this plan and these programs; or NULL */
    /* From this stage on, which is 0 for none or follows STAGE_TRY, a failure that is not known
     * decides nothing. It is added to `others`, and needs `saves`. The answer `fixed` then holds
     * only if none of those, in any part, has the cause of the plan's failure. */
    enum verify_stage hands_over;
    bool
        has_rival; /* Another defect may fail the tries of linked code with the plan's signature. */
    struct verify_seeds *seeds; /* may be NULL */
    /* Unless this is NULL, the child process calls it after each run. */
    void (*progress)(void *context, const struct verify_evidence *so_far);
    void *context;
};

constexpr uint32_t VERIFY_OTHERS_MAX = 16; /* With so many, the answer is `unfinished`. */

struct verify_other {
    char signature[OCTO_SIGNATURE_BYTES], why[TRY_WHY_BYTES], command[KIND_NAME_BYTES];
    enum verify_stage stage;
    uint64_t seed; /* from STAGE_OWN_SEED on; otherwise that of the plan */
};

struct verification {
    enum verify_answer answer;
    char summary[VERIFY_SUMMARY_BYTES]; /* the grounds of the answer, as a clause */
    struct verify_evidence evidence;
    char signature[OCTO_SIGNATURE_BYTES], why[TRY_WHY_BYTES]; /* of a run that has failed, or "" */
    char entry[2 * OCTO_WHY_BYTES]; /* for --known, if that failure is not the plan's; or "" */
    bool saved;
    uint32_t runs;
    struct try_warnings warnings;            /* of all those runs; they do not change the answer */
    char note[2 * OCTO_WHY_BYTES];           /* for standard error, or "" */
    char hint[2 * OCTO_WHY_BYTES];           /* how the scenario has changed, or "" */
    char scenario[OCTO_SCENARIO_NAME_BYTES]; /* its name, or "" if no try was made */
    char resume[VERIFY_RESUME_BYTES];        /* one line of digits and blanks, or "" */
    uint32_t other_count;
    struct verify_other others[VERIFY_OTHERS_MAX];
};

/* verify_other_path writes and returns the name of the plan of others[index]. */
const char *verify_other_path(const char *saves, uint32_t index, char path[PATH_MAX]);

/* sim_plan_verify works in a silent child process, so that no plan affects another. */
void sim_plan_verify(const struct verify_request *request, struct verification *result);

/* These are in verify_report.c. sim_verify reports on the plan or the folder of --verify, and
 * returns the exit status. */
const char *verify_answer_text(enum verify_answer answer);
enum sim_exit sim_verify(const struct sim_program *program);

#endif
