/* The answer of --verify, for sequences of runs. No process is started. */
#include <criterion/criterion.h>

#include "sim/main/run/verify_answer.h"
#include "sim/results/patience.h"

#include <string.h>

#define COUNT(rows) (sizeof(rows) / sizeof(rows)[0])
#define LONG_RUN    1000000u /* events */

/* Each letter of a script is one run of its stage, and the last letter repeats while runs are
 * wanted:
 *
 *     .  passes            ?  does not count       !  is not made
 *     S  the same failure  D  another one          x  the same, beyond the scenario's limits
 *     s  S, but known      d  D, but known        g  is given up by a search */
struct script {
    const char *own, *tries, *variants, *steps, *loads, *own_seed, *seeds;
    bool released, unrated, no_search, short_runs, races;
    uint32_t fixed_tries;
    enum verify_stage hands_over;
};

static void run_add(struct verify_evidence *evidence, const struct script *script,
                    enum verify_stage stage, char letter, uint64_t number)
{
    const struct verify_run run = {stage,
                                   number,
                                   stage != STAGE_OWN_RUN ? "that varies" : nullptr,
                                   letter == '.'                  ? TRY_SURVIVES
                                   : strchr("?g", letter) != NULL ? TRY_MISSES
                                   : letter == '!'                ? TRY_NOT_MADE
                                                                  : TRY_FAILS,
                                   .same = strchr("Ssx", letter) != NULL,
                                   .known = strchr("sd", letter) != NULL,
                                   .exceeded = letter == 'x',
                                   .events = script->short_runs ? 1 : LONG_RUN,
                                   .why = letter == 'g' ? "a loop" PATIENCE_CLAUSE : "the reason"};

    if (!evidence->closed)
        (void)verify_evidence_add(evidence, &run);
}

static char letter_at(const char *letters, size_t index)
{
    if (letters == NULL)
        return '.';
    return letters[index < strlen(letters) ? index : strlen(letters) - 1];
}

static void runs_add(struct verify_evidence *evidence, const struct script *script,
                     enum verify_stage stage, const char *letters)
{
    for (size_t i = 0; i < (letters != NULL ? strlen(letters) : 1); i++)
        run_add(evidence, script, stage, letter_at(letters, i), i + 1);
}

static struct verify_evidence evidence_of(const struct script *script)
{
    struct verify_evidence evidence = {.failed_before = 10,
                                       .tries_before = 10,
                                       .needed = script->unrated ? 0 : 10,
                                       .unrated = "it has no rate",
                                       .fixed_tries = script->fixed_tries,
                                       .searches = !script->no_search && script->fixed_tries == 0,
                                       .races = script->races,
                                       .binding = !script->released,
                                       .is_today = true,
                                       .hands_over = script->hands_over};

    runs_add(&evidence, script, STAGE_OWN_RUN, script->own);
    while (verify_tries_wanted(&evidence) > 0)
        run_add(&evidence, script, STAGE_TRY, letter_at(script->tries, evidence.tries),
                evidence.tries + 1);
    runs_add(&evidence, script, STAGE_VARIANT, script->variants);
    runs_add(&evidence, script, STAGE_MOVED_STEP, script->steps);
    if (!evidence.searches)
        return evidence;
    runs_add(&evidence, script, STAGE_LOAD, script->loads);
    runs_add(&evidence, script, STAGE_OWN_SEED, script->own_seed);
    while (verify_wants_seed(&evidence))
        run_add(&evidence, script, STAGE_SEED, letter_at(script->seeds, evidence.seeds),
                evidence.seeds + 1);
    return evidence;
}

Test(verify, the_answer)
{
    static const struct {
        struct script script;
        enum verify_answer answer;
        const char *summary; /* a part of it */
    } rows[] = {
        {{.own = "."},
         VERIFY_FIXED,
         "today's scenario, 1 more tries of its faults, its own seed and 8 of 8 other"},
        {{.short_runs = true}, VERIFY_FIXED, "64 of 64 other seeds"},
        {{.races = true}, VERIFY_FIXED, "32 of 32 other seeds"},
        {{.races = true, .seeds = "....................S"}, VERIFY_STILL_FAILS, "in seed 21 "},
        {{.no_search = true, .seeds = "S"}, VERIFY_FIXED, "no seed was searched"},
        {{.fixed_tries = 12, .seeds = "S"}, VERIFY_FIXED, "survived 12 of 12 now"},
        {{.fixed_tries = 9}, VERIFY_CANNOT_TELL, "9 of 9 tries counted, and 10 have to"},
        {{.own = "S"}, VERIFY_STILL_FAILS, "in the plan's own run"},
        {{.own = "s"}, VERIFY_KNOWN, "in the plan's own run"},
        {{.tries = "..S"}, VERIFY_STILL_FAILS, "in try 3"},
        {{.tries = ".D", .released = true}, VERIFY_FAILS_DIFFERENTLY, "in try 2"},
        {{.tries = "?d."}, VERIFY_FIXED, "survived 10 of 12 now; the others did not count"},
        {{.tries = ".g."}, VERIFY_CANNOT_TELL, "a try was given up in a loop"},
        {{.own = "g"}, VERIFY_CANNOT_TELL, "a try was given up in a loop"},
        {{.tries = "gS"}, VERIFY_STILL_FAILS, "in try 2"},
        {{.tries = "?"}, VERIFY_CANNOT_TELL, "the reason; none of 10 tries counted"},
        {{.tries = "d"}, VERIFY_CANNOT_TELL, "a known failure ended the run: the reason; none"},
        {{.tries = ".?"}, VERIFY_CANNOT_TELL, "1 of 40 tries counted, and 10 have to"},
        {{.tries = "?", .own_seed = "S"}, VERIFY_STILL_FAILS, "from which the plan came"},
        {{.unrated = true}, VERIFY_CANNOT_TELL, "survived 10 of 10 tries, but it has no rate"},
        {{.tries = ".!"}, VERIFY_NO_VERDICT, ""},
        {{.seeds = "D!", .released = true}, VERIFY_NO_VERDICT, ""},
        {{.variants = ".S"}, VERIFY_STILL_FAILS, "in a try that varies"},
        {{.variants = "x", .loads = "x"}, VERIFY_FIXED, ""},
        {{.steps = "D"}, VERIFY_FIXED, ""},
        {{.steps = "S"}, VERIFY_CANNOT_TELL, "returns if step 1 comes at another moment"},
        {{.loads = ".S"}, VERIFY_STILL_FAILS, "in a try that varies"},
        {{.own_seed = "S"}, VERIFY_STILL_FAILS, "of today's scenario, from which the plan came"},
        {{.seeds = "..S", .released = true},
         VERIFY_STILL_FAILS,
         "in seed 3 of today's scenario, but not in the plan or its own seed, so it may be a "
         "second bug"},
        {{.seeds = ".D."}, VERIFY_FAILS_DIFFERENTLY, "in seed 2 "},
        {{.loads = "D", .seeds = ".DS"}, VERIFY_STILL_FAILS, "in seed 3 "},
        {{.seeds = ".D.", .released = true}, VERIFY_FIXED, "7 of 8 other seeds"},
        {{.own_seed = "s", .seeds = "sd."},
         VERIFY_FIXED,
         "faults, 8 of 10 other seeds passed; 2 ended in known"},
        {{.seeds = ".......d"}, VERIFY_CANNOT_TELL, "only 7 of 32 seeds passed, and 8 have to; 25"},
        {{.seeds = "?"}, VERIFY_CANNOT_TELL, "only 0 of 32 seeds passed"},
        {{.seeds = "d", .released = true}, VERIFY_FIXED, "0 of 32 other seeds"},
        {{.loads = "S", .seeds = "SD.", .hands_over = STAGE_LOAD},
         VERIFY_FIXED,
         "6 of 8 other seeds passed; 2 ended in other failures"},
        {{.seeds = "d", .hands_over = STAGE_LOAD}, VERIFY_CANNOT_TELL, "only 0 of 32 seeds"},
        {{.variants = "D", .hands_over = STAGE_LOAD}, VERIFY_FAILS_DIFFERENTLY, "that varies"},
        {{.tries = "S", .hands_over = STAGE_VARIANT}, VERIFY_STILL_FAILS, "in try 1"},
        {{.steps = "S", .hands_over = STAGE_VARIANT}, VERIFY_CANNOT_TELL, "returns if step 1"},
    };
    char summary[VERIFY_SUMMARY_BYTES];

    for (size_t i = 0; i < COUNT(rows); i++) {
        const struct verify_evidence evidence = evidence_of(&rows[i].script);
        const enum verify_answer answer = verify_conclude(&evidence, summary);
        cr_expect_eq(answer, rows[i].answer, "row %zu: %d, %s", i, answer, summary);
        cr_expect_not_null(strstr(summary, rows[i].summary), "row %zu: %s", i, summary);
    }
}

Test(verify, resumes_only_from_its_own_text)
{
    const struct verify_evidence whole =
        evidence_of(&(struct script){.tries = "?.", .seeds = "d."});
    const struct verify_evidence begun = {.failed_before = 10,
                                          .tries_before = 10,
                                          .needed = 10,
                                          .searches = true,
                                          .binding = true,
                                          .is_today = true};
    struct verify_evidence resumed = begun;
    char text[VERIFY_RESUME_BYTES], expected[VERIFY_SUMMARY_BYTES], summary[VERIFY_SUMMARY_BYTES];

    verify_resume_write(&whole, 7, text);
    verify_resume_read(&resumed, 7, text);
    cr_assert_eq(verify_conclude(&whole, expected), VERIFY_FIXED);
    cr_assert_eq(verify_conclude(&resumed, summary), VERIFY_FIXED);
    cr_assert_str_eq(summary, expected);
    cr_assert_not(verify_tries_wanted(&resumed) > 0 || verify_wants_seed(&resumed));

    resumed = begun;
    verify_resume_read(&resumed, 8, text);
    verify_resume_read(&resumed, 7, "");
    for (size_t i = 0; text[i] != '\0'; i++) {
        text[i] ^= 1;
        verify_resume_read(&resumed, 7, text);
        text[i] ^= 1;
    }
    cr_assert_eq(verify_tries_wanted(&resumed), 10);
}

Test(verify, a_limit_that_the_plan_exceeds_excuses_no_variant)
{
    const struct script script = {.own = "."};
    struct verify_evidence evidence = {.needed = 1};

    cr_assert_not(verify_evidence_add(
        &evidence, &(struct verify_run){STAGE_OWN_RUN, .ending = TRY_SURVIVES, .exceeded = 1}));
    run_add(&evidence, &script, STAGE_VARIANT, 'x', 0);
    cr_assert(evidence.closed);
}

Test(verify, only_a_released_plan_makes_another_failure_a_note)
{
    for (uint32_t released = 0; released < 2; released++) {
        const struct verify_evidence evidence =
            evidence_of(&(struct script){.seeds = "D.", .released = released});
        cr_assert_eq(verify_finding_is_note(&evidence), released);
    }
}
