#include "sim/run/result.h"

#include "sim/engine/registry.h"

enum sim_exit run_status(const struct run_result *result)
{
    if (result->error != SIM_EXIT_OK)
        return result->error;
    return judge_run(&result->sim.verdict,
                     result->replay.strict && result->replay.stale[0] != '\0');
}

const char *run_why(const struct run_result *result)
{
    switch (run_status(result)) {
    case SIM_EXIT_OK:
        return "";
    case SIM_EXIT_BROKEN:
        return result->sim.verdict.why;
    case SIM_EXIT_UNDECIDED:
        return result->sim.verdict.undecided_why;
    case SIM_EXIT_STALE:
        return result->replay.stale;
    case SIM_EXIT_USAGE:
    case SIM_EXIT_HARNESS:
        break;
    }
    return result->error_text;
}

bool run_warns(const struct run_result *result)
{
    return observations_warn(&result->observations) ||
           user_notices_warn(result->sim.engine_checks) || result->replay.caveat[0] != '\0';
}

/* The minimizer makes thousands of short runs a second, so the large arrays are left alone. */
void run_result_clear(struct run_result *result)
{
    memset(result, 0, offsetof(struct run_result, failure.evidence) + 1);
    memset(&result->failure.tests, 0, offsetof(struct test_results, failed));
    result->observations.count = 0;
    result->observations.assertions = (struct assertion_sets){.seen = {0}};
}
