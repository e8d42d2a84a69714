#include "sim/run/failed_tests.h"

#include "oracle/verdict/verdict.h"
#include "sim/base/texts.h"
#include "sim/plan/tries.h"
#include "sim/run/known/known.h"

#include <stdlib.h>

#define OTHERS_SHOWN 8u

static void failed_test_signature(const struct failed_test *test,
                                  char signature[OCTO_SIGNATURE_BYTES])
{
    (void)snprintf(signature, OCTO_SIGNATURE_BYTES, TEST_SIGNATURE_START "%.*s",
                   (int)sizeof test->name - 1, test->name);
    verdict_text_clean(signature);
}

static void failed_test_why(const struct failed_test *test, char why[OCTO_WHY_BYTES])
{
    (void)snprintf(why, OCTO_WHY_BYTES, "%.*s fails%s%.*s", (int)sizeof test->name - 1, test->name,
                   test->message[0] != '\0' ? ": " : "", (int)sizeof test->message - 1,
                   test->message);
    verdict_text_clean(why);
}

bool run_failure_next(const struct run_result *result, struct run_failure *failure)
{
    const struct test_results *const tests = &result->failure.tests;
    const struct verdict_finding own = verdict_finding(&result->sim.verdict);

    if (failure->next == 0) {
        failure->next++;
        memcpy(failure->signature, own.signature, sizeof failure->signature);
        memcpy(failure->why, result->sim.verdict.why, sizeof failure->why);
        return true;
    }
    while (failure->next <= tests->failed_count) {
        const struct failed_test *const test = &tests->failed[failure->next++ - 1];
        failed_test_signature(test, failure->signature);
        failed_test_why(test, failure->why);
        if (strcmp(failure->signature, own.signature) != 0)
            return true;
    }
    return false;
}

static const struct failed_test *failed_find(const struct test_results *tests, const char *name)
{
    for (uint32_t i = 0; name != NULL && i < tests->failed_count; i++) {
        if (strcmp(tests->failed[i].name, name) == 0)
            return &tests->failed[i];
    }
    return NULL;
}

static const struct octo_plan *sought_plan(const struct run_request *request)
{
    return request->sought != NULL ? request->sought : request->plan;
}

uint64_t failed_tests_sought(const struct run_request *request)
{
    const struct octo_plan *const plan = sought_plan(request);

    if (plan == NULL)
        return 0;
    if (test_of_signature(plan->expect) != NULL)
        return test_name_digest(test_of_signature(plan->expect));
    const struct plan_rate *const rate = request->sought != NULL ? plan_rate_of(plan) : NULL;
    return rate != NULL ? rate->hung_test : 0;
}

static enum sought_test sought_find(uint64_t sought, const struct test_results *tests)
{
    if (sought == 0)
        return SOUGHT_NONE;
    for (uint32_t i = 0; i < tests->failed_count; i++) {
        if (test_name_digest(tests->failed[i].name) == sought)
            return SOUGHT_FAILS;
    }
    if (tests->sought_passed && tests->sought == sought) /* A checkpoint may seek another. */
        return SOUGHT_PASSES;
    return tests->names_passes ? SOUGHT_ABSENT : SOUGHT_UNLISTED;
}

/* Returns NULL if the verdict keeps its name. */
static const struct failed_test *unknown_find(const struct sim_known *known,
                                              const struct run_result *result)
{
    const struct test_results *const tests = &result->failure.tests;
    const struct sim_known_run run = {scenario_entry_of(&result->options)->name,
                                      result->sim.faults};
    char signature[OCTO_SIGNATURE_BYTES];

    if (known == NULL)
        return tests->failed;
    for (uint32_t i = 0; i < tests->failed_count; i++) {
        failed_test_signature(&tests->failed[i], signature);
        if (!sim_known_lists(known, signature, &run))
            return &tests->failed[i];
    }
    return tests->has_unnamed ? NULL : tests->failed;
}

static void others_add(struct programs_failure *failure, const struct failed_test *named)
{
    const struct test_results *const tests = &failure->tests;
    char why[OCTO_WHY_BYTES];

    for (uint32_t i = 0, shown = 0; i < tests->failed_count && shown <= OTHERS_SHOWN; i++) {
        const size_t used = strlen(failure->evidence);
        if (&tests->failed[i] == named || used + 2 * sizeof why > sizeof failure->evidence)
            continue;
        failed_test_why(&tests->failed[i], why);
        (void)snprintf(failure->evidence + used, sizeof failure->evidence - used,
                       "  also      %s\n", shown++ < OTHERS_SHOWN ? why : "further tests fail");
    }
}

void failed_tests_name(const struct run_request *request, struct run_result *result)
{
    const struct octo_plan *const plan = sought_plan(request);
    const struct test_results *const tests = &result->failure.tests;
    const char *const expect = plan != NULL ? plan->expect : "";
    char signature[OCTO_SIGNATURE_BYTES], why[OCTO_WHY_BYTES];

    result->sought = sought_find(failed_tests_sought(request), tests);
    if (tests->failed_count == 0)
        return;
    const struct failed_test *named = failed_find(tests, test_of_signature(expect));
    if (named == NULL && !begins_with(expect, "always:")) {
        named = unknown_find(request->known, result);
        result->options.tuning.engine_values[PROGRAMS_NAMED_BY_KNOWN] = named != tests->failed;
    }
    others_add(&result->failure, named);
    if (named == NULL)
        return;
    failed_test_signature(named, signature);
    failed_test_why(named, why);
    verdict_rename(&result->sim.verdict, signature, why);
}

const struct run_result *failed_tests_excuse(const struct run_result *result)
{
    static struct run_result alone;
    const struct test_results *const tests = &result->failure.tests;

    if (result->sought != SOUGHT_PASSES || tests->failed_count == 0 || tests->has_unnamed)
        return result;
    if (!result->known &&
        (!options_kind(&result->options)->has_stalls || result->sim.faults[OCTO_FAULT_PAUSE] == 0))
        return result;
    alone = *result;
    alone.sim.verdict = (struct octo_verdict){.property = OCTO_PROPERTY_NONE};
    alone.known = false;
    return &alone;
}

void failed_tests_describe(struct octo_plan *plan, const struct run_result *result)
{
    const struct programs *const programs = programs_of(&plan->options);
    uint64_t *const values = plan->options.tuning.engine_values;

    if (programs == NULL)
        return;
    char *const names = test_variables_named(programs, false);
    values[PROGRAMS_TRACE_HASH] = names[0] != '\0' && !result->stopped ? result->sim.hash : 0;
    free(names);
}
