/* The command `test`, which runs the user's own tests (docs/programs/existing-tests.md). */
#include "sim/faults/schedule.h"
#include "sim/programs/clients/clients.h"
#include "sim/programs/logs/clean_line.h"
#include "sim/programs/logs/test_runner.h"
#include "sim/scenario/masks.h"

#include <inttypes.h>
#include <stdlib.h>
#include <sys/wait.h>

#define PAUSE_LEAD_NS (OCTO_MS / 2)
#define PAUSE_LOOK_NS (50 * OCTO_MS)
#define PEERS_SHOWN   3u

struct existing_test {
    bool misses_server, misses_name, misses_docker; /* Its output says so. */
    struct known_runner runner;
};

/* ---- The start ------------------------------------------------------------------------------- */

static void test_draw(struct octo_world *world)
{
    world->swarm.faults_from_ns = 0;
}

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

static void test_start(struct octo_world *world)
{
    struct programs_run *const run = run_of(world);
    struct existing_test *const test = run->kind_state;

    known_runner_begin(&test->runner, run->programs->test.service.command);
    environment_give(world);
    linux_start_program(run->model, TEST_NODE, TEST_NODE, run->programs->test.service.command);
    tests_begin(world);
    pause_schedule(world, world->now);
}

/* A pause while all threads sleep would delay nothing, so it waits until one is about to wake. */
static void test_pause(struct octo_world *world, octo_time_ns length_ns)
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

static void test_line(struct octo_world *world, uint32_t computer, const char *text)
{
    struct programs_run *const run = run_of(world);
    struct existing_test *const test = run->kind_state;

    (void)computer;
    if (tests_line(world, text))
        linux_test_begins(run->model);
    known_runner_line(&test->runner, &run->judgement->tests, text);
    test->misses_server |=
        strcasestr(text, "refused") != NULL || strstr(text, "unreachable") != NULL;
    test->misses_name |= strstr(text, "no such host") != NULL ||
                         strstr(text, "not known") != NULL ||
                         strstr(text, "name resolution") != NULL;
    test->misses_docker |=
        strstr(text, "docker.sock") != NULL || strstr(text, "Docker daemon") != NULL;
}

/* ---- The end --------------------------------------------------------------------------------- */

static void report_take(void *reader, char *text, size_t size)
{
    test_reader_report(reader, text, size);
}

static bool test_exited(struct octo_world *world, const struct linux_exit *exit)
{
    enum { NO_TESTS = 5 }; /* pytest and unittest exit with this if they find no test. */
    struct test_reader *const reader = &run_of(world)->judgement->tests;
    struct existing_test *const test = run_of(world)->kind_state;

    if (world->over || !exit->first)
        return true;
    known_runner_end(&test->runner, reader, exit->status == 0);
    linux_written_read(run_of(world)->model, TEST_NODE,
                       &(struct linux_file_reader){".xml", report_take, reader});
    const bool objects = test_reader_objects(reader);
    const bool finds_none = WIFEXITED(exit->status) &&
                            (WEXITSTATUS(exit->status) == NO_TESTS || reader->fails_for_none);
    if ((exit->status == 0 || finds_none) && !objects && tests_none_ran(world, false))
        return true;
    case_judged(world, CHECK_EXIT);
    if (exit->status == 0 && !objects)
        world_at(world, world->now, ITEM_ENDED, TEST_NODE,
                 run_of(world)->computers[TEST_NODE].incarnation);
    else
        tests_break(world, exit, "the test");
    return true;
}

static void test_item(struct octo_world *world, const struct octo_item *item)
{
    if (item->kind == ITEM_TEST_PAUSE) {
        test_pause(world, item->token);
        return;
    }
    node_finish(world, TEST_NODE);
    output_trace(world, TEST_NODE, "exit", "the test passes");
    check_passed(world, PROGRAMS_CHECKED_COMMAND);
    property_judged(world, OCTO_PROPERTY_LIVENESS, 1);
    phase_begin(world, PHASE_DONE);
    if (!world->quiet)
        schedule_end(world);
}

static void unfinished_take(void *world, char *text)
{
    size_t size = line_clean(text, strlen(text));
    char *const masked =
        text_masked(run_of(world)->programs, MASK_SECRETS_AND_FOLDERS, text, &size);

    test_reader_unfinished(&run_of(world)->judgement->tests, masked != nullptr ? masked : text);
    free(masked);
}

static void test_look(struct octo_world *world)
{
    char line[OCTO_WHY_BYTES], deadlock[OCTO_WHY_BYTES];

    if (run_of(world)->phase == PHASE_DONE || world->now < programs_value(world, PROGRAMS_TIME))
        return;
    linux_unfinished_lines(run_of(world)->model, TEST_NODE, unfinished_take, world);
    test_reader_hang(&run_of(world)->judgement->tests);
    world_break(world, OCTO_PROPERTY_LIVENESS,
                "the test does not end; it has run for %" PRIu64
                " ms of virtual time, which --limit raises%s%s",
                world->now / (uint64_t)OCTO_MS, deadlock_clause(world, TEST_NODE, deadlock),
                last_line_clause(world, TEST_NODE, line));
}

static void test_given_up(struct octo_world *world)
{
    if (test_reader_cut(&run_of(world)->judgement->tests))
        world_break(world, OCTO_PROPERTY_ALWAYS, "the test has reported a failure");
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
static void test_explain(const struct octo_world *world, FILE *out)
{
    const struct existing_test *const test = run_of(world)->kind_state;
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

const struct kind_hooks existing_test_hooks = {.bytes = sizeof(struct existing_test),
                                               .draw = test_draw,
                                               .look = test_look,
                                               .item = test_item,
                                               .given_up = test_given_up,
                                               .launch = test_start,
                                               .line = test_line,
                                               .exited = test_exited,
                                               .explain = test_explain};
