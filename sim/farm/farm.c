/* octo_farm_main is the whole program octo-farm, for any state machine. */
#include "sim/farm/farm.h"

#include "common/output/output.h"
#include "sim/coverage/coverage.h"
#include "sim/farm/database/baseline.h"
#include "sim/farm/database/code_coverage.h"
#include "sim/farm/database/inputs.h"
#include "sim/farm/report/formats.h"
#include "sim/farm/database/merge.h"
#include "sim/machine/host_reads.h"
#include "sim/main/report/progress.h"
#include "sim/results/patience.h"
#include "sim/run/checkpoints.h"
#include "sim/farm/run/defects.h"
#include "sim/farm/run/lists.h"
#include "sim/farm/report/report.h"
#include "sim/farm/run/schedule.h"
#include "sim/farm/database/signatures.h"

#include "sim/main/report/scenario_list.h"
#include "sim/main/test_inputs.h"
#include "sim/scenario/programs.h"

#include <errno.h>
#include <signal.h>
#include <time.h>

#define COMMIT_NS OCTO_SECOND
#define BAR_WIDTH 24u

struct farm {
    const struct farm_arguments *arguments;
    const struct octo_machine *machine;
    struct farm_store store;
    struct farm_schedule schedule;
    uint64_t done, failed; /* runs of this invocation */
    uint64_t begin_ns, committed_ns;
    struct sim_progress progress;
};

static volatile sig_atomic_t interrupted;

static void interrupt(int number)
{
    (void)number;
    interrupted = 1;
}

static bool next(void *context, struct farm_task *task)
{
    struct farm *farm = context;
    return !interrupted &&
           farm_schedule_next(&farm->schedule, sim_clock_ns() - farm->begin_ns, task);
}

/* ---- Progress ---------------------------------------------------------------------------------
 */

static struct sim_progress progress_begin(const struct farm_arguments *arguments)
{
    bool parsed = false; /* Standard output is for a program. */

    for (int form = 0; form < FARM_FORM_COUNT; form++)
        parsed |= arguments->outputs[form] != NULL &&
                  command_output_is_standard(arguments->outputs[form]);
    return sim_progress_begin(arguments->quiet, parsed);
}

static void show_bar(const struct farm *farm, double rate)
{
    const uint64_t done = farm->done + farm->schedule.kept;
    const uint32_t full = (uint32_t)(done * BAR_WIDTH / farm->schedule.total);
    const double left = rate > 0 ? (double)(farm->schedule.total - done) / rate : 0;
    fputs(" [", stderr);
    for (uint32_t i = 0; i < BAR_WIDTH; i++)
        fputc(i < full ? '#' : '.', stderr);
    fprintf(stderr, "] %.0f s left", left);
}

static void progress(struct farm *farm)
{
    const uint64_t now = sim_clock_ns();
    const double rate = (double)farm->done * 1e9 / (double)(now - farm->begin_ns + 1);
    const unsigned long long done = farm->done + farm->schedule.kept, failed = farm->failed;

    if (sim_progress_show(&farm->progress, "%llu runs, %.*f/s, %llu failed", done,
                          rate < 10 ? 2 : 0, rate, failed) &&
        farm->progress.terminal && farm->schedule.total != 0)
        show_bar(farm, rate);
}

static bool goes_on(void *context)
{
    struct farm *farm = context;
    progress(farm);
    if (farm->store.open && sim_clock_ns() - farm->committed_ns > COMMIT_NS) {
        farm_store_try_commit(&farm->store);
        farm->committed_ns = sim_clock_ns();
    }
    return !interrupted && !farm->store.failed && !farm->store.outdated;
}

static void take(void *context, const struct farm_result *result)
{
    struct farm *farm = context;
    farm_schedule_done(&farm->schedule, result);
    farm->done++;
    farm->failed += result->ending != FARM_OK && result->ending != FARM_UNDECIDED;
    farm_store_put(&farm->store, farm->arguments, farm->machine, result);
}

/* ---- The programs -----------------------------------------------------------------------------
 */

/* Tells the failures apart, and writes the reports. */
static enum sim_exit conclude(struct farm_store *store, const struct farm_arguments *arguments,
                              struct sim_progress *shown)
{
    for (uint32_t i = 0; i < store->list_count; i++)
        entries_publish(store->lists[i], true);
    if (!store->outdated)
        farm_defects_find(store, arguments, shown, &interrupted);
    patience_end();
    if (!store->outdated)
        farm_fixes_verify(store, arguments, &interrupted);
    const enum sim_exit status = farm_report(store, arguments, &interrupted);
    const bool saved = farm_lists_close(store);
    return farm_store_close(store) && saved ? status : SIM_EXIT_HARNESS;
}

static enum sim_exit refuse(struct farm_store *store)
{
    (void)farm_lists_close(store);
    (void)farm_store_close(store);
    return SIM_EXIT_USAGE;
}

static enum sim_exit run(const struct farm_arguments *arguments, const struct octo_machine *machine)
{
    static struct farm farm;
    const struct sigaction action = {.sa_handler = interrupt};
    const struct farm_owner owner = {&farm, next, take, goes_on};
    farm = (struct farm){.arguments = arguments, .machine = machine, .begin_ns = sim_clock_ns()};
    programs_output_add(arguments->db);
    programs_output_add(arguments->plans);
    programs_output_add(arguments->findings);
    for (int form = 0; form < FARM_FORM_COUNT; form++)
        programs_output_add(arguments->outputs[form]);
    farm.progress = progress_begin(arguments);
    if (!farm_baseline_check(arguments, machine->name) || !farm_code_watch(arguments) ||
        !farm_forms_check(arguments) || !farm_plans_check(arguments) ||
        !farm_store_create(&farm.store, arguments, machine))
        return SIM_EXIT_USAGE;
    if (!farm_baseline_load(&farm.store, arguments) || !farm_baseline_keep(&farm.store) ||
        !farm_lists_open(&farm.store, arguments))
        return refuse(&farm.store);
    host_calls_warn(machine);
    farm_store_know(&farm.store, arguments);
    farm_schedule_init(&farm.schedule, arguments, &farm.store);
    (void)sigaction(SIGINT, &action, NULL);
    (void)sigaction(SIGTERM, &action, NULL);
    struct timespec began;
    (void)clock_gettime(CLOCK_REALTIME, &began);
    patience_begin(NULL, NULL);
    const struct loop_feed feed =
        farm_feed_of(arguments, farm.store.lists, farm.store.list_count, &interrupted);
    const bool good = farm_inputs_watch(arguments) && farm_tasks_run(arguments, feed, &owner) &&
                      !farm.store.outdated;
    input_log_close();
    coverage_close();
    if (good && !interrupted)
        farm_store_end(&farm.store);
    farm_store_commit(&farm.store);
    sim_progress_clear(&farm.progress);
    if (!farm.store.outdated)
        farm_signatures_confirm(&farm.store, arguments,
                                began.tv_sec * 1000 + began.tv_nsec / 1000000, &interrupted);
    const enum sim_exit status = conclude(&farm.store, arguments, &farm.progress);
    if (interrupted)
        farm_complain("interrupted: %llu runs are done%s", (unsigned long long)farm.done,
                      arguments->db == NULL ? "" : "; the same command resumes from here");
    return good ? status : SIM_EXIT_HARNESS;
}

static enum sim_exit report(const struct farm_arguments *arguments)
{
    struct farm_store store;
    char machine[64];
    if (!farm_store_read(&store, arguments->files[0]))
        return SIM_EXIT_USAGE;
    farm_store_says(&store, "machine", machine, sizeof machine);
    if (!farm_baseline_check(arguments, machine) || !farm_baseline_load(&store, arguments) ||
        !farm_code_check(&store, arguments) || !farm_forms_check(arguments) ||
        !farm_plans_check(arguments) || !farm_lists_open(&store, arguments))
        return refuse(&store);
    farm_store_know(&store, arguments);
    struct sim_progress shown = progress_begin(arguments);
    const struct loop_feed feed =
        farm_feed_of(arguments, store.lists, store.list_count, &interrupted);
    patience_begin(NULL, NULL);
    store.failed |= store.list_count > 0 && !loop_feed_run(&feed);
    return conclude(&store, arguments, &shown);
}

static enum sim_exit dispatch(const struct farm_arguments *arguments,
                              const struct octo_machine *machine)
{
    if (arguments->shown)
        return SIM_EXIT_OK;
    if (arguments->list_scenarios) {
        const struct sim_program program = {.machine = machine, .out = stdout};
        sim_scenarios_print(&program);
        return SIM_EXIT_OK;
    }
    switch (arguments->command) {
    case FARM_RUN:
        return run(arguments, machine);
    case FARM_REPORT:
        return report(arguments);
    case FARM_MERGE:
        return farm_merge(arguments);
    }
    octo_assert(false);
}

/* The program that replays runs. A state machine with a program of its own replaces this. */
static const char *simulator = "octo-sim";

static int farm_of_program(int argc, char **argv, const struct octo_machine *machine)
{
    static char name[256];
    const char *slash = strrchr(argv[0], '/');

    (void)snprintf(name, sizeof name, "%s farm", slash == NULL ? argv[0] : slash + 1);
    farm_called = name;
    simulator = argv[0];
    return octo_farm_main(argc, argv, machine);
}

/* The package's flags make the linker take this object, so that linking the package is enough. */
__attribute__((constructor)) void octo_farm_use(void)
{
    octo_sim_farm_use(farm_of_program);
}

int octo_farm_main(int argc, char **argv, const struct octo_machine *machine)
{
    static struct farm_arguments arguments;
    if (!farm_arguments_parse(&arguments, argc, argv, machine))
        return SIM_EXIT_USAGE;
    arguments.simulator = arguments.relative_paths ? simulator : farm_anywhere(simulator, "/");
    /* A copy that runs may need as much as its checkpoint. */
    checkpoints_memory_limit(arguments.no_checkpoints ? 0 : arguments.memory_bytes / 2);
    enum sim_exit status = dispatch(&arguments, machine);
    if (status == SIM_EXIT_OK && !arguments.shown && test_input_is_unread(&arguments.test)) {
        farm_complain(TEST_INPUT_REFUSAL);
        status = SIM_EXIT_USAGE;
    }
    if (status == SIM_EXIT_OK && !arguments.shown && test_input_may_come(&arguments.test))
        farm_complain(TEST_INPUT_NOTE);
    errno = 0;
    if (fflush(stdout) != 0 || ferror(stdout) != 0) {
        farm_complain("cannot write to standard output: %s",
                      errno == 0 ? "the write was incomplete" : strerror(errno));
        status = SIM_EXIT_HARNESS;
    }
    return (int)status;
}
