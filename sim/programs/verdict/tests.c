/* This follows the tests that the command `test` or `check` runs. */
#include "sim/programs/verdict/verdict.h"

#include <sys/wait.h>

#define IDLE_CPU_NS   OCTO_MS /* A shell that starts `sleep` takes a tenth of this. */
#define CHECK_LONG_NS (100 * OCTO_MS)

void tests_begin(struct octo_world *world)
{
    struct test_results *const results = &run_of(world)->judgement->tests.results;

    results->sought = world->hooks.sought_test;
    results->unstarted = world->over;
}

void tests_raw_line(struct octo_world *world, const char *text)
{
    run_of(world)->judgement->tests.is_marked = text[0] == GO_ERROR_MARK;
}

bool tests_line(struct octo_world *world, const char *text)
{
    struct test_reader *const reader = &run_of(world)->judgement->tests;

    reader->results.sought = world->hooks.sought_test; /* `check` has no tests_begin. */
    return test_reader_line(reader, text);
}

void tests_break(struct octo_world *world, const struct linux_exit *exit, const char *who)
{
    struct programs_run *const run = run_of(world);
    char ending[OCTO_WHY_BYTES];

    if (world->over)
        return;
    exit_break(world, exit, OCTO_PROPERTY_ALWAYS, who);
    if (run->judgement->verdict.property != OCTO_PROPERTY_ALWAYS)
        return;
    exit_describe(world, exit, exit->name, ending, sizeof ending);
    test_reader_blame(&run->judgement->tests, ending, WIFSIGNALED(exit->status));
}

bool tests_none_ran(struct octo_world *world, bool may_skip)
{
    struct test_reader *const reader = &run_of(world)->judgement->tests;
    const bool skipped = reader->skipped && !may_skip;

    reader->some_ran |= reader->ran > 0;
    test_reader_pass(reader);
    if (reader->some_ran || (!reader->says_none && !skipped))
        return false;
    reader->results.none_ran = !world->over;
    world->engine->checks->undecided(
        world, reader->skipped ? "no test ran: all that were selected are skipped"
                               : "no test ran: the command's filter or folder matches none");
    return true;
}

/* A check that does less than an idle node is only there because a scenario needs one. */
void check_reach_note(struct octo_world *world)
{
    struct programs_run *const run = run_of(world);
    bool idle = !run->kind->has_clients && !has(world, PROGRAMS_CHECK_NODE) &&
                !run->computers[FIRST_CLIENT].connected;
    uint64_t most_ns = 0;

    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        const struct computer_state *const node = &run->computers[id];
        most_ns = octo_max_u64(most_ns,
                               linux_cpu_ns(run->model, id) / octo_max_u64(node->incarnation, 1));
        idle &= !node->connected && node->last_line_at == 0;
    }
    if (idle && most_ns < IDLE_CPU_NS && has_had_faults(world) &&
        (linux_cpu_ns(run->model, FIRST_CLIENT) > 2 * most_ns ||
         world->now - run->phase_since >= CHECK_LONG_NS))
        observations_add(&run->reached, OBSERVED_MISSING_EVIDENCE,
                         "faults such as pause never reach 'check'; use the key 'test'", 1);
}
