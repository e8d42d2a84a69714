#include "sim/min/tests.h"

#include "sim/base/host_memory.h"
#include "sim/min/follow.h"
#include "sim/plan/preemptions.h"
#include "sim/plan/stalls.h"
#include "sim/run/failed_tests.h"

#include <inttypes.h>

#define HALVINGS    6u
#define PAUSE_TRIES 3u
#define LEAD_NS     OCTO_MS

void min_test_choose(struct octo_plan *given, const struct octo_machine *machine,
                     const struct sim_known *known)
{
    const struct programs *const programs = programs_of(&given->options);
    const struct run_request request = {.machine = machine, .plan = given, .known = known};
    static struct run_result result;

    if (known != NULL &&
        (test_kind_of(programs)->reports_tests || programs->texts[PROGRAMS_CHECK] != NULL) &&
        run_make(&request, &result) && result.failure.tests.failed_count > 0)
        octo_sim_signature(&result.sim.verdict, given->expect);
}

static bool limit_try(struct min_search *search, octo_time_ns most)
{
    struct octo_plan plan = min_plan_copy(&search->best);

    plan_stalls_limit(&plan, most);
    return min_try(search, &plan, 1, "shortening stalls");
}

void min_stalls_drop(struct min_search *search)
{
    if (options_kind(&search->best.options)->has_stalls && plan_longest_stall(&search->best) != 0)
        (void)limit_try(search, 0);
}

void min_stalls_shorten(struct min_search *search)
{
    octo_time_ns passes = 0, length;

    if (!options_kind(&search->best.options)->has_stalls)
        return;
    for (uint32_t i = 0;
         i < HALVINGS && !min_stop &&
         (length = plan_stall_between(passes, plan_longest_stall(&search->best))) != 0;
         i++)
        passes = limit_try(search, length) ? passes : length;
}

/* A pause holds only the threads that wake during it, so it begins a little earlier. */
static bool pause_try(struct min_search *search, const struct octo_plan_line *stall)
{
    const octo_time_ns limit = search->best.options.tuning.engine_values[PROGRAMS_STALL];
    struct octo_plan plan = min_plan_copy(&search->best);
    struct octo_plan_line pause = plan_timed_line(OCTO_DECIDE_PAUSE, OCTO_FAULT_PAUSE, TEST_NODE);

    pause.at_ns = stall->at_ns - octo_min_u64(stall->at_ns / 2, LEAD_NS) + 1;
    plan_line_set(&pause, VALUE_FOR, octo_max_u64(limit, plan_line_stall(stall)));
    (void)min_lines_drop(&plan, plan_line_preempts_by_number);
    host_memory_require(octo_plan_add(&plan, &pause));
    return min_try(search, &plan, 1, "shortening stalls");
}

void min_stalls_widen(struct min_search *search)
{
    for (uint32_t i = search->best.count, tries = 0;
         options_kind(&search->best.options)->has_stalls && i-- > 0 && tries < PAUSE_TRIES &&
         !min_stop;) {
        const struct octo_plan_line line = search->best.lines[i];
        if (!plan_line_preempts_by_number(&line) || plan_line_stall(&line) == 0)
            continue;
        tries++;
        if (pause_try(search, &line))
            return;
    }
}

struct place_search {
    const struct octo_plan_line *line;
    struct code_place place;
};

static void place_take(void *context, const struct octo_key *key, const struct code_place *place)
{
    struct place_search *const search = context;

    if (octo_key_hash(0, key) == octo_key_hash(0, &search->line->key))
        search->place = *place;
}

static struct code_place place_find(const struct min_search *search,
                                    const struct octo_plan_line *line)
{
    struct place_search found = {.line = line};
    char text[PLAN_PATTERN_BYTES];

    if (plan_key_names_function(&line->key)) {
        (void)snprintf(found.place.function, PLAN_FUNCTION_BYTES, "%.127s",
                       plan_line_text(search->best.data, line, VALUE_IN, text));
        (void)snprintf(found.place.caller, PLAN_FUNCTION_BYTES, "%.127s",
                       plan_line_text(search->best.data, line, VALUE_CALLER, text));
    } else if (line->key.purpose == OCTO_DECIDE_PREEMPTION) {
        (void)min_survey(search, (struct run_survey){.context = &found, .place = place_take});
    }
    return found.place;
}

void min_stalls_write(const struct min_search *search, const char *before, FILE *out)
{
    const struct octo_plan *const plan = &search->best;
    const octo_time_ns longest =
        options_kind(&plan->options)->has_stalls ? plan_longest_stall(plan) : 0;
    const struct octo_plan_line *line = NULL;
    uint32_t count = 0;

    for (uint32_t i = 0; longest != 0 && i < plan->count; i++) {
        count += plan_line_stall(&plan->lines[i]) != 0;
        line = plan_line_stall(&plan->lines[i]) == longest ? &plan->lines[i] : line;
    }
    if (line == NULL)
        return;
    const struct code_place place = place_find(search, line);
    const bool is_process = line->key.purpose == OCTO_DECIDE_PREEMPTION &&
                            plan_line_value(line, VALUE_HOW) == HOW_PROCESS;
    fprintf(out, "\n%sThe test fails if %sstalled for %" PRIu64 " ms", before,
            is_process ? "one process is " : "", (uint64_t)((longest + OCTO_MS - 1) / OCTO_MS));
    if (place.function[0] != '\0')
        fprintf(out, " in %s%s%s", place.function, place.caller[0] != '\0' ? ", called from " : "",
                place.caller);
    else
        fprintf(out, ", %" PRIu64 " ms after its start", line->at_ns / (uint64_t)OCTO_MS);
    if (count > 1)
        fprintf(out, "; that is the longest of %u stalls", count);
    fputs(".\n", out);
}

void min_test_describe(struct min_search *search)
{
    const struct run_request request = {.machine = search->machine, .plan = &search->best};
    static struct run_result result;

    if (options_kind(&search->best.options)->reports_tests && run_make(&request, &result))
        failed_tests_describe(&search->best, &result);
}
