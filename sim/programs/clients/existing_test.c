#include "sim/faults/schedule.h"
#include "sim/programs/state.h"

#include <inttypes.h>
#include <stdlib.h>
#include <sys/wait.h>

#define IDLE_CPU_NS   OCTO_MS /* A shell that starts `sleep` takes a tenth of this. */
#define CHECK_LONG_NS (100 * OCTO_MS)
#define PAUSE_LEAD_NS (OCTO_MS / 2)
#define PAUSE_LOOK_NS (50 * OCTO_MS)
#define PEERS_SHOWN   3u

/* ---- The start ------------------------------------------------------------------------------- */

static void environment_give(struct octo_world *world)
{
    const struct programs_test *const test = &run_of(world)->programs->test;
    size_t count = 0, used = 0;

    while (test->environment != NULL && test->environment[count] != NULL)
        count++;
    char **const variables = calloc(count + 4, sizeof *variables);
    octo_assert(variables != NULL);
    bool made = (variables[used++] = strdup("NO_COLOR")) != NULL &&
                (variables[used++] = strdup("TERM=dumb")) != NULL &&
                asprintf(&variables[used++], "PWD=%s", test->service.folder) > 0;
    for (size_t i = 0; made && i < count; i++) {
        const char *const item = test->environment[i];
        if (strchr(item, '=') != NULL)
            made = (variables[used++] = strdup(item)) != NULL;
        else if (getenv(item) != NULL)
            made = asprintf(&variables[used++], "%s=%s", item, getenv(item)) > 0;
    }
    octo_assert(made);
    linux_environment(run_of(world)->model, TEST_NODE, variables);
    while (used > 0)
        free(variables[--used]);
    free(variables);
}

static void pause_schedule(struct octo_world *world, octo_time_ns from)
{
    octo_time_ns gap_ns, length_ns;

    if (linux_pause_draw(run_of(world)->model, &gap_ns, &length_ns))
        world_at(world, from + gap_ns, ITEM_TEST_PAUSE, TEST_NODE, length_ns);
}

void test_start(struct octo_world *world)
{
    struct programs_run *const run = run_of(world);

    environment_give(world);
    linux_start_program(run->model, TEST_NODE, TEST_NODE, run->programs->test.service.command);
    run->test.reader.results.unstarted = world->over;
    pause_schedule(world, world->now);
}

/* A pause while all threads sleep would delay nothing, so it waits until one is about to wake. */
void test_pause(struct octo_world *world, octo_time_ns length_ns)
{
    const octo_time_ns wake = linux_next_wake(run_of(world)->model);

    if (world->quiet)
        return;
    if (wake > world->now + PAUSE_LEAD_NS) {
        world_at(world, octo_min_u64(wake - PAUSE_LEAD_NS, world->now + PAUSE_LOOK_NS),
                 ITEM_TEST_PAUSE, TEST_NODE, length_ns);
        return;
    }
    length_ns = linux_stall_grant(run_of(world)->model, length_ns);
    (void)fault_inject(world, &(struct fault){.origin = FROM_POLICY,
                                              .action = OCTO_SIM_PAUSE,
                                              .kind = OCTO_FAULT_PAUSE,
                                              .node = TEST_NODE,
                                              .length_ns = length_ns});
    pause_schedule(world, world->now + length_ns);
}

/* ---- Output ---------------------------------------------------------------------------------- */

void tests_line(struct octo_world *world, uint32_t computer, const char *text)
{
    struct programs_run *const run = run_of(world);
    struct existing_test *const test = &run->test;

    if (!programs_have_test(run->programs)) {
        if (run->computers[computer].command == PROGRAMS_CHECK)
            (void)test_reader_line(&test->reader, text);
        return;
    }
    if (test_reader_line(&test->reader, text))
        linux_test_begins(run->model);
    test->misses_server |=
        strcasestr(text, "refused") != NULL || strstr(text, "unreachable") != NULL;
    test->misses_name |= strstr(text, "no such host") != NULL ||
                         strstr(text, "not known") != NULL ||
                         strstr(text, "name resolution") != NULL;
    test->misses_docker |=
        strstr(text, "docker.sock") != NULL || strstr(text, "Docker daemon") != NULL;
}

/* ---- The end --------------------------------------------------------------------------------- */

void tests_break(struct octo_world *world, const struct linux_exit *exit, const char *who)
{
    struct programs_run *const run = run_of(world);
    char ending[OCTO_WHY_BYTES];

    if (world->over)
        return;
    exit_break(world, exit, OCTO_PROPERTY_ALWAYS, who);
    if (run->judgement.verdict.property != OCTO_PROPERTY_ALWAYS)
        return;
    exit_describe(world, exit, exit->name, ending, sizeof ending);
    test_reader_blame(&run->test.reader, ending, WIFSIGNALED(exit->status));
}

/* A released `check` may skip its tests, and check something else. */
bool tests_none_ran(struct octo_world *world)
{
    struct test_reader *const reader = &run_of(world)->test.reader;
    const bool skipped = reader->skipped && programs_have_test(run_of(world)->programs);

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

/* pytest and unittest exit with this if they find no test. */
bool test_exited(struct octo_world *world, const struct linux_exit *exit)
{
    enum { NO_TESTS = 5 };
    const struct test_reader *const reader = &run_of(world)->test.reader;
    const bool finds_none = WIFEXITED(exit->status) && WEXITSTATUS(exit->status) == NO_TESTS;
    const bool objects = test_reader_objects(reader);

    if (!exit->first || ((exit->status == 0 || finds_none) && !objects && tests_none_ran(world)))
        return false;
    case_judged(world, CHECK_EXIT);
    if (exit->status == 0 && !objects)
        return true;
    tests_break(world, exit, "the test");
    return false;
}

void test_ended(struct octo_world *world)
{
    linux_kill(run_of(world)->model, TEST_NODE);
    output_trace(world, TEST_NODE, "exit", "the test passes");
    node_of(world, TEST_NODE)->state = NODE_FINISHED;
    check_passed(world, PROGRAMS_CHECKED_COMMAND);
    phase_begin(world, PHASE_DONE);
    if (!world->quiet)
        schedule_end(world);
}

void test_look(struct octo_world *world)
{
    char line[OCTO_WHY_BYTES], deadlock[OCTO_WHY_BYTES];

    if (run_of(world)->phases.current == PHASE_DONE ||
        world->now < programs_value(world, PROGRAMS_TIME))
        return;
    world_break(world, OCTO_PROPERTY_LIVENESS,
                "the test does not end; it has run for %" PRIu64
                " ms of virtual time, which --limit raises%s%s",
                world->now / (uint64_t)OCTO_MS, deadlock_clause(world, TEST_NODE, deadlock),
                last_line_clause(world, TEST_NODE, line));
}

/* ---- What is out of reach -------------------------------------------------------------------- */

static bool has_listener(const struct octo_world *world, uint16_t port)
{
    FOR_CLUES (clue, world, CLUE_LISTENS, TEST_NODE) {
        if (clue->port == port)
            return true;
    }
    return false;
}

/* Many tests dial a closed port on purpose, so the output has to complain too. */
void test_explain(const struct octo_world *world, FILE *out)
{
    const struct existing_test *const test = &run_of(world)->test;
    uint32_t shown = 0;

    FOR_CLUES (dial, world, CLUE_DIALS, TEST_NODE) {
        if (test->misses_server && !has_listener(world, dial->port) && shown++ < PEERS_SHOWN)
            fprintf(out, "  note      the test asked %s in vain\n", dial->text);
    }
    FOR_CLUES (name, world, CLUE_NO_NAME, TEST_NODE) {
        if (test->misses_name && shown++ < PEERS_SHOWN)
            fprintf(out, "  note      the test looked up '%s' in vain\n", name->text);
    }
    if (test->misses_docker)
        fputs("  note      the test asked Docker's socket in vain\n", out);
    if (shown > 0 || test->misses_docker)
        fputs("            it reaches only the servers that it starts itself, and none of the "
              "host\n",
              out);
}

static bool has_had_fault(const struct octo_world *world)
{
    bool had = false;

    for (enum octo_fault fault = 0; fault < OCTO_FAULT_COUNT; fault++)
        had |= world->faults[fault] > 0 && fault != OCTO_FAULT_CLOCK_OFFSET &&
               fault != OCTO_FAULT_CLOCK_DRIFT;
    return had;
}

/* A check that does less than an idle node is only there because a scenario needs one. */
void check_reach_note(struct octo_world *world)
{
    struct programs_run *const run = run_of(world);
    bool idle = !programs_have_clients(run->programs) && !has(world, PROGRAMS_CHECK_NODE) &&
                !run->computers[FIRST_CLIENT].connected;
    uint64_t most_ns = 0;

    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        const struct computer_state *const node = &run->computers[id];
        most_ns = octo_max_u64(most_ns,
                               linux_cpu_ns(run->model, id) / octo_max_u64(node->incarnation, 1));
        idle &= !node->connected && node->last_line_at == 0;
    }
    if (idle && most_ns < IDLE_CPU_NS && has_had_fault(world) &&
        (linux_cpu_ns(run->model, FIRST_CLIENT) > 2 * most_ns ||
         world->now - run->phases.since >= CHECK_LONG_NS))
        observations_add(&run->reached, OBSERVED_MISSING_EVIDENCE,
                         "faults such as pause never reach 'check'; use the key 'test'", 1);
}
