/* The exit statuses of runs and of searches. Users' scripts rely on every row. */
#include <criterion/criterion.h>

#include "oracle/verdict/verdict.h"
#include "sim/run/judge.h"

#define COUNT(rows) (sizeof(rows) / sizeof(rows)[0])

Test(judge, a_run)
{
    static const struct {
        const char *report; /* of a violation, or NULL */
        bool undecided, stale;
        int status;
    } rows[] = {
        {NULL, false, false, 0},
        {NULL, false, true, 5},
        {NULL, true, false, 4},
        {NULL, true, true, 4},
        {"a write is lost", false, false, 1},
        {"a write is lost", false, true, 1},
        {"a write is lost", true, false, 1},
        {ABOUT_PLAN "a probe is missed", false, false, 1},
        {ABOUT_PLAN "a probe is missed", false, true, 5},
    };

    for (size_t i = 0; i < COUNT(rows); i++) {
        struct octo_verdict verdict = {.property = OCTO_PROPERTY_NONE};
        if (rows[i].report != NULL)
            verdict_set(&verdict, OCTO_PROPERTY_NON_VACUOUS, rows[i].report, false);
        verdict.undecided = rows[i].undecided;
        cr_expect_eq((int)judge_run(&verdict, rows[i].stale), rows[i].status, "row %zu", i);
    }
}

/* These are the bits of a row: the findings, and then the flags. */
#define F(name) (1u << FOUND_##name)
enum { STRICT = 1u << FOUND_COUNT, ON_WARNING = STRICT << 1, COMPLETE = STRICT << 2 };

static struct judge_search search_of(enum judge_command command, uint32_t bits)
{
    struct judge_search search = {.command = command,
                                  .strict = (bits & STRICT) != 0,
                                  .fail_on_warning = (bits & ON_WARNING) != 0,
                                  .require_complete = (bits & COMPLETE) != 0};

    for (enum judge_finding finding = FOUND_FAILURE; finding < FOUND_COUNT; finding++)
        search.found[finding] = (bits >> finding & 1) != 0;
    return search;
}

Test(judge, a_search)
{
    static const struct {
        enum judge_command command;
        uint32_t bits;
        int status;
    } rows[] = {
        {JUDGE_SINGLE, F(FAILURE), 1},
        {JUDGE_SINGLE, F(FAILURE) | F(DIFFERENCE), 3},
        {JUDGE_SINGLE, F(INTERNAL_ERROR) | F(UNDECIDED), 3},
        {JUDGE_SINGLE, F(STALE), 0},
        {JUDGE_SINGLE, F(STALE) | STRICT | F(WARNING) | ON_WARNING, 5},
        {JUDGE_SINGLE, F(WARNING), 0},
        {JUDGE_SINGLE, F(WARNING) | ON_WARNING, 1},
        {JUDGE_SINGLE, F(UNDECIDED) | F(WARNING) | ON_WARNING, 4},

        {JUDGE_RANGE, F(FAILURE) | F(UNDECIDED), 1},
        {JUDGE_RANGE, F(FAILURE) | F(INTERNAL_ERROR), 1},
        {JUDGE_RANGE, F(INTERNAL_ERROR) | F(UNMET) | F(UNDECIDED), 3},
        {JUDGE_RANGE, F(UNMET) | F(UNDECIDED), 1},
        {JUDGE_RANGE, F(FAILURE) | F(UNMET) | F(DIFFERENCE), 3},
        {JUDGE_RANGE, F(UNDECIDED) | F(WARNING) | ON_WARNING, 4},
        {JUDGE_RANGE, F(WARNING), 0},
        {JUDGE_RANGE, F(WARNING) | ON_WARNING, 1},

        {JUDGE_SWEEP, F(FAILURE) | F(UNDECIDED) | F(NOT_TESTED), 1},
        {JUDGE_SWEEP, F(NOT_TESTED) | F(WARNING) | ON_WARNING, 4},
        {JUDGE_SWEEP, F(UNDECIDED) | F(WARNING) | ON_WARNING, 4},
        {JUDGE_SWEEP, F(WARNING) | ON_WARNING, 1},

        {JUDGE_NEAR, F(FAILURE) | F(UNDECIDED) | F(STALE) | STRICT, 1},
        {JUDGE_NEAR, F(UNDECIDED) | F(STALE) | STRICT, 4},
        {JUDGE_NEAR, F(STALE) | STRICT | F(WARNING) | ON_WARNING, 5},
        {JUDGE_NEAR, F(STALE) | F(WARNING) | ON_WARNING, 1},
        {JUDGE_NEAR, F(STALE) | F(WARNING), 0},

        {JUDGE_FOLDER, F(FAILURE) | F(INVALID), 1},
        {JUDGE_FOLDER, F(NO_VERDICT) | F(INVALID), 1},
        {JUDGE_FOLDER, F(WARNING) | ON_WARNING | F(INVALID) | F(UNDECIDED), 1},
        {JUDGE_FOLDER, F(WARNING) | F(INVALID) | F(UNDECIDED), 2},
        {JUDGE_FOLDER, F(UNDECIDED) | F(STALE) | STRICT, 4},
        {JUDGE_FOLDER, F(STALE) | STRICT, 5},
        {JUDGE_FOLDER, F(STALE), 0},

        {JUDGE_VERIFY, F(FAILURE) | F(NO_VERDICT), 1},
        {JUDGE_VERIFY, F(NO_VERDICT) | F(INVALID), 3},
        {JUDGE_VERIFY, F(INVALID) | F(UNDECIDED), 2},
        {JUDGE_VERIFY, F(UNDECIDED) | F(WARNING) | ON_WARNING, 4},
        {JUDGE_VERIFY, F(WARNING) | ON_WARNING, 1},
        {JUDGE_VERIFY, F(WARNING), 0},

        {JUDGE_FARM, F(FAILURE) | F(UNDECIDED) | F(INTERRUPTION), 1},
        {JUDGE_FARM, F(INTERNAL_ERROR) | F(UNMET) | F(UNDECIDED), 3},
        {JUDGE_FARM, F(UNMET) | F(UNDECIDED), 1},
        {JUDGE_FARM, F(UNDECIDED) | F(WARNING) | ON_WARNING | F(INCOMPLETE) | COMPLETE, 4},
        {JUDGE_FARM, F(WARNING) | ON_WARNING | F(INCOMPLETE) | COMPLETE, 1},
        {JUDGE_FARM, F(WARNING) | F(INCOMPLETE) | COMPLETE, 3},
        {JUDGE_FARM, F(WARNING) | F(INCOMPLETE), 0},
        {JUDGE_FARM, F(INTERRUPTION), 3},
    };

    for (size_t i = 0; i < COUNT(rows); i++) {
        const struct judge_search search = search_of(rows[i].command, rows[i].bits);
        const struct judge_ruling ruling = judge_search(&search);
        cr_expect_eq((int)ruling.status, rows[i].status, "row %zu", i);
        cr_expect(rows[i].status == 0 ? ruling.reason == FOUND_NOTHING
                                      : search.found[ruling.reason],
                  "row %zu", i);
    }
}

Test(judge, every_command_passes_without_findings_and_never_with_a_failure)
{
    for (enum judge_command command = JUDGE_SINGLE; command <= JUDGE_FARM; command++) {
        struct judge_search search = search_of(command, STRICT | ON_WARNING | COMPLETE);
        judge_note(&search, SIM_EXIT_OK);
        cr_expect_eq(judge_search(&search).status, SIM_EXIT_OK);
        judge_note(&search, SIM_EXIT_UNDECIDED);
        cr_expect_eq(judge_search(&search).status, SIM_EXIT_UNDECIDED);
        for (uint32_t bits = 0; bits < COMPLETE << 1; bits++) {
            search = search_of(command, bits | F(FAILURE));
            if (judge_search(&search).status == SIM_EXIT_OK)
                cr_assert_fail("command %d passes with the bits %x", command, bits);
        }
    }
}

Test(judge, nine_tenths_of_ten_runs_that_fail_though_avoided_fail_a_search)
{
    static const struct {
        uint64_t runs, failed;
        bool fails;
    } rows[] = {{0, 0, false},  {9, 9, false},      {10, 8, false},
                {10, 9, true},  {10, 10, true},     {11, 9, false},
                {11, 10, true}, {1000, 899, false}, {1000, 900, true}};
    static struct observations all;

    for (size_t i = 0; i < COUNT(rows); i++) {
        char why[256] = "";
        all.count = 0;
        observations_add(&all, OBSERVED_AVOIDED, "(runs that do not)", 500);
        observations_add(&all, OBSERVED_AVOIDED, OBSERVED_AVOIDING, rows[i].runs);
        observations_add(&all, OBSERVED_AVOIDED, OBSERVED_FAILS_AVOIDING, rows[i].failed);
        cr_expect_eq(judge_avoidance_fails(&all, why, sizeof why), rows[i].fails, "row %zu", i);
        cr_expect_eq(strstr(why, "its plan too") != NULL, rows[i].fails, "row %zu", i);
    }
}
