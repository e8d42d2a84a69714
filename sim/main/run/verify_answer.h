/* What the runs of --verify have shown, and the answer that follows from it. This is pure: it makes
 * no run, and reads no plan. Private to sim/main/ and sim/farm/. */
#ifndef OCTO_SIM_MAIN_RUN_VERIFY_ANSWER_H
#define OCTO_SIM_MAIN_RUN_VERIFY_ANSWER_H

#include "sim/run/tries/tries.h"

/* Among several plans, the last of these that any has is the worst. */
enum verify_answer {
    VERIFY_SKIPPED, /* The plan is for another signature, or another package. */
    VERIFY_FIXED,
    VERIFY_KNOWN,
    VERIFY_UNFINISHED, /* The request has allowed too little; a later one can resume. */
    VERIFY_CANNOT_TELL,
    VERIFY_INVALID,
    VERIFY_NO_VERDICT, /* The simulator has failed. */
    VERIFY_FAILS_DIFFERENTLY,
    VERIFY_STILL_FAILS,
};
#define VERIFY_ANSWERS (VERIFY_STILL_FAILS + 1)

/* The runs come in this order. Those from STAGE_LOAD on are the *search*. */
enum verify_stage {
    STAGE_OWN_RUN = 1,
    STAGE_TRY, /* Only these can show a fix, because the rate was measured with them. */
    STAGE_VARIANT,
    STAGE_MOVED_STEP, /* a variant in which a step of the scenario comes at another moment */
    STAGE_LOAD,       /* the plan's faults with today's scenario, and with generated operations */
    STAGE_OWN_SEED,
    STAGE_SEED,
};

#define VERIFY_SEEDS_LEAST   8u  /* So many have to pass. */
#define VERIFY_SEEDS_RACING  32u /* So many are run at least, for a plan that `races`. */
#define VERIFY_SEEDS_MOST    64u
#define VERIFY_SUMMARY_BYTES (TRY_WHY_BYTES + 320u)
constexpr size_t VERIFY_RESUME_BYTES = 256;

struct verify_run {
    enum verify_stage stage;
    uint64_t number;     /* of the try or the step, or the seed */
    const char *variant; /* a static clause that follows "a try", or NULL */
    enum try_ending ending;
    bool same, known; /* Its failure is that of the plan; --known lists it. */
    uint8_t exceeded; /* limits of the scenario (enum timed_limit) */
    uint64_t events;
    const char *why; /* as in struct try_report; for a known failure, its signature */
};

struct verify_evidence {
    /* The caller sets these before the first run. */
    uint32_t failed_before, tries_before, needed; /* of the plan's rate, or 0 */
    const char *unrated;                          /* why `needed` is 0, as a static clause */
    uint32_t fixed_tries;                         /* of --tries, or 0 */
    bool searches;
    bool races;     /* The plan delays a thread. */
    bool is_seeded; /* It is one of linked code, whose tries may meet any other defect too. */
    bool has_rival; /* as in struct verify_request */
    bool binding;   /* The search may deny a fix without the plan's own failure. */
    bool is_today;  /* It has the scenario's file, and not only the plan's copy. */
    enum verify_stage hands_over; /* as in struct verify_request */
    /* These are the needs of linked code that no run has met yet (sim/run/tries/needs.h), and what
     * the first of them lacks. The caller keeps both up to date. */
    uint32_t unmet;
    char lack[TRY_WHY_BYTES];
    /* The stages set these four. */
    bool replaced;       /* The tries aim at the replacement of a file that the plan names. */
    bool unmoved;        /* The plan has a crash that no variant could move. */
    uint32_t refused;    /* cited writes that are refused now, but only in the plan's situation */
    bool refuses_anyway; /* Another is refused even alone and without faults. */

    uint8_t waived; /* The plan's own run exceeds these limits. */
    uint32_t tries, survived, variants, loads;
    uint32_t seeds, seeds_passed, seeds_known, seeds_failed; /* without the plan's own */
    uint32_t varied, loaded; /* all runs of those stages, whatever their ending */
    uint64_t seed_events;
    bool own_seed_ran, own_seed_passed;
    bool given_up; /* A search has stopped the plan's own run or a try, which might have failed. */
    char missed[TRY_WHY_BYTES]; /* the reason of the first try that did not count */
    struct verify_run finding;  /* the run that the answer rests on, without `why`; or all zero */
    bool closed;                /* No further run can change the answer. */
};

/* verify_evidence_add returns true if the run has become the `finding`. The evidence must not be
 * closed. */
bool verify_evidence_add(struct verify_evidence *evidence, const struct verify_run *run);

/* verify_hands_over says whether a run is a failure that the caller has to judge. It does not
 * become the `finding`. */
bool verify_hands_over(const struct verify_evidence *evidence, const struct verify_run *run);

/* verify_resume_write puts the counts of the runs after the plan's own into one line, and
 * verify_resume_read takes them back. `key` stands for all that the counts depend on. A text that
 * has another key, or has been changed, leaves the evidence as it is. */
void verify_resume_write(const struct verify_evidence *evidence, uint64_t key,
                         char text[VERIFY_RESUME_BYTES]);
void verify_resume_read(struct verify_evidence *evidence, uint64_t key, const char *text);

/* verify_tries_wanted returns how many more tries are needed at least, or 0 if there are enough.
 * verify_wants_seed says whether the search goes on. */
uint32_t verify_tries_wanted(const struct verify_evidence *evidence);
bool verify_wants_seed(const struct verify_evidence *evidence);

/* verify_conclude writes the grounds of the answer, as a clause. An answer other than `fixed`,
 * `cannot tell` and `no verdict` is about the `finding`. */
enum verify_answer verify_conclude(const struct verify_evidence *evidence,
                                   char summary[VERIFY_SUMMARY_BYTES]);

/* verify_finding_is_note says whether the answer ignores the `finding`. */
bool verify_finding_is_note(const struct verify_evidence *evidence);

#endif
