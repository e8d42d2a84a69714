/* --verify says whether the failure of a plan is gone from today's programs
 * (docs/programs/verifying.md). Private to sim/main/ and sim/farm/. */
#ifndef OCTO_SIM_MAIN_RUN_VERIFY_H
#define OCTO_SIM_MAIN_RUN_VERIFY_H

#include "sim/run/known/known.h"
#include "sim/main/run/outcome.h"
#include "sim/run/tries/tries.h"

/* Among several plans, the last of these that any has is the worst. */
enum verify_answer {
    VERIFY_SKIPPED, /* The plan is not for the signature that was asked for. */
    VERIFY_FIXED,
    VERIFY_KNOWN,
    VERIFY_CANNOT_TELL,
    VERIFY_INVALID,
    VERIFY_NO_VERDICT, /* The simulator has failed. */
    VERIFY_FAILS_DIFFERENTLY,
    VERIFY_STILL_FAILS,
};
#define VERIFY_ANSWERS (VERIFY_STILL_FAILS + 1)

struct verification;

struct verify_request {
    struct run_request run; /* what its tries have in common */
    const char *path;       /* of a plan or a bundle */
    const char *signature;  /* that the plan has to expect; NULL: any */
    const char *saves;      /* the file for the plan of a try that fails, or NULL */
    uint32_t tries;         /* 0: as many as the plan's rate needs */
    /* Unless this is NULL, the child process calls it before each try. */
    void (*trying)(void *context, const struct verification *so_far);
    void *context;
};

struct verification {
    enum verify_answer answer;
    char summary[TRY_WHY_BYTES + 160]; /* the grounds of the answer, as a clause */
    char signature[OCTO_SIGNATURE_BYTES], why[TRY_WHY_BYTES]; /* of a try that has failed, or "" */
    bool saved;
    uint32_t failed_before, tries_before;    /* the plan's rate; 0 of 0: it has none */
    uint32_t tries, survived, needed;        /* without the plan's own run and the wide tries */
    char note[2 * OCTO_WHY_BYTES];           /* for standard error, or "" */
    char hint[2 * OCTO_WHY_BYTES];           /* why a fix may have had no effect, or "" */
    char scenario[OCTO_SCENARIO_NAME_BYTES]; /* its name, or "" if no try was made */
};

/* sim_plan_verify works in a silent child process, so that no plan affects another. */
void sim_plan_verify(const struct verify_request *request, struct verification *result);

/* These are in verify_report.c. sim_verify reports on the plan or the folder of --verify, and
 * returns the exit status. */
const char *verify_answer_text(enum verify_answer answer);
enum sim_exit sim_verify(const struct sim_program *program);

#endif
