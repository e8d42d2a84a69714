#include "sim/farm/arguments.h"

#include "sim/run/search/cpus.h"
#include "sim/farm/database/inputs.h"
#include "sim/main/run_flags.h"
#include "sim/scenario/shard.h"
#include "sim/scenario/programs.h"

#include <limits.h>
#include <stdlib.h>
#include <unistd.h>

#define FILE_NAME "the name of a file"
#define OUTPUT    FILE_NAME ", or - for standard output"

const char *farm_called = "octo-farm";

const char *farm_anywhere(const char *path, const char *signs)
{
    const bool file = signs == NULL || strpbrk(path, signs) != NULL;
    char *folder = file && path[0] != '/' ? getcwd(NULL, 0) : NULL;
    char *whole = NULL;

    if (folder == NULL)
        return path;
    if (asprintf(&whole, "%s/%s", folder, path + (strncmp(path, "./", 2) == 0 ? 2 : 0)) < 0)
        whole = NULL;
    free(folder);
    return whole != NULL ? whole : path;
}

uint64_t farm_seeds_whole(const struct farm_arguments *arguments, uint32_t scenario)
{
    if (arguments->for_ns != 0)
        return 0;
    if (arguments->ranged)
        return arguments->last - arguments->first + 1;
    return arguments->scenarios[scenario].seeds;
}

/* ---- The flags ------------------------------------------------------------------------------- */

static bool seeds_take(void *values, const char *word)
{
    struct farm_arguments *arguments = values;

    arguments->ranged = true;
    return command_range(word, FARM_SEED_MAX, &arguments->first, &arguments->last);
}

static bool shard_take(void *values, const char *word)
{
    struct farm_arguments *arguments = values;

    return shard_parse(word, &arguments->shard, &arguments->shards);
}

static bool scenario_add(struct farm_arguments *arguments, const struct octo_scenario *scenario,
                         const char *given)
{
    uint32_t at = arguments->scenario_count;
    for (uint32_t i = 0; i < at; i++) {
        if (strcmp(arguments->scenarios[i].name, scenario->name) != 0)
            continue;
        if (arguments->scenarios[i].digest == scenario->digest)
            return true; /* given twice */
        farm_complain("two scenarios are called '%s' but differ: give each its own name",
                      scenario->name);
        return false;
    }
    if (at == FARM_SCENARIOS_MAX) {
        farm_complain("a farm holds at most %u scenarios", FARM_SCENARIOS_MAX);
        return false;
    }
    for (; at > 0 && strcmp(arguments->scenarios[at - 1].name, scenario->name) > 0; at--) {
        arguments->scenarios[at] = arguments->scenarios[at - 1];
        arguments->given[at] = arguments->given[at - 1];
    }
    arguments->scenarios[at] = *scenario;
    arguments->given[at] = given;
    arguments->scenario_count++;
    return true;
}

static bool scenario_add_all(struct farm_arguments *arguments)
{
    struct octo_scenario scenario;
    for (uint32_t i = 0; i < octo_scenario_count(); i++) {
        octo_scenario_at(i, &scenario);
        if (!scenario_add(arguments, &scenario, NULL))
            return false;
    }
    return true;
}

static bool scenario_take(void *arguments, const char *word)
{
    char error[OCTO_SCENARIO_ERROR_BYTES];
    struct octo_scenario scenario;
    if (strcmp(word, "all") == 0)
        return scenario_add_all(arguments);
    if (octo_scenario_load(word, &scenario, error))
        return scenario_add(arguments, &scenario, word);
    farm_complain("%s", error);
    return false;
}

static bool baseline_take(void *values, const char *path)
{
    struct farm_arguments *arguments = values;

    if (arguments->baseline_count == FARM_BASELINES_MAX) {
        farm_complain("a farm takes at most %u baselines: merge them first", FARM_BASELINES_MAX);
        return false;
    }
    arguments->baselines[arguments->baseline_count++] = path;
    if (path[0] == '\0')
        farm_complain("--baseline needs " FILE_NAME);
    return path[0] != '\0';
}

static bool known_take(void *values, const char *path)
{
    struct farm_arguments *arguments = values;
    char error[SIM_KNOWN_ERROR_BYTES] = "--known needs " FILE_NAME;

    if (arguments->known_path != NULL) {
        farm_complain("--known takes one file");
        return false;
    }
    arguments->known_path = path;
    if (path[0] != '\0' && sim_known_read(&arguments->known, path, error))
        return true;
    farm_complain("%s", error);
    return false;
}

#define INTO(field) COMMAND_INTO(struct farm_arguments, field)

static const struct command_flag flags[] = {
    COMMAND_HEADING("What to run"),
    {"scenario", 0, "NAME", "a built-in scenario, a file, or all (default); may be repeated",
     COMMAND_CUSTOM, .take = scenario_take},
    {"list-scenarios", 0, "", "list the built-in scenarios", COMMAND_SWITCH, INTO(list_scenarios)},
    SIM_HOST_FLAG("override the engine of the scenarios: kernel, server or any", INTO(host)),
    {"seeds", 0, "A..B", "run the seeds from A to B (default: as many as each scenario asks for)",
     COMMAND_CUSTOM, .take = seeds_take,
     .wants = "A..B with whole numbers A <= B up to 9223372036854775807"},
    {"for", 0, "TIME", "run for this time (90s, 10m, 2h), which the scenarios share",
     COMMAND_CUSTOM, INTO(for_ns), .take = sim_duration_take, .wants = "a time as 90s, 10m or 2h"},
    {"shard", 0, "I/N", "run only the Ith of N shares of the seeds", COMMAND_CUSTOM,
     .take = shard_take, .wants = SHARD_WANTS},

    SIM_TEST_FLAGS,

    COMMAND_HEADING("Resources"),
    {"jobs", 0, "N",
     "worker processes: 1 to 1024 (default: the CPUs that affinity and cgroup quota allow)",
     COMMAND_NUMBER, INTO(jobs), 1, FARM_JOBS_MAX},
    {"budget", 0, "SECONDS",
     "report a hang if a run uses more CPU time, or sleeps for longer: 1 to 86400 (default 60; for "
     "programs, 3600)",
     COMMAND_NUMBER, INTO(budget_ns), 1, 86400, .scale = OCTO_SECOND},
    {"memory", 0, "MIB", "fail a run that needs more memory: 64 to 65536 (default 1024)",
     COMMAND_NUMBER, INTO(memory_bytes), 64, 65536, .scale = 1u << 20},
    SIM_CHECKPOINTS_FLAG,

    COMMAND_HEADING("Databases"),
    {"db", 0, "FILE", "store the results in this database, and resume it if it exists",
     COMMAND_TEXT, INTO(db), .wants = FILE_NAME},
    {"mended", 0, "",
     "reuse the --db of an earlier build: discard its results, and run its failures first",
     COMMAND_SWITCH, INTO(mended)},
    {"baseline", 0, "DB",
     "repeat the failures of an earlier database, and with --for skip its seeds; may be repeated",
     COMMAND_CUSTOM, .take = baseline_take},

    {"findings", 0, "FOLDER",
     "keep a list of defects there, as octo-sim does; several scenarios each have one below it",
     COMMAND_TEXT, INTO(findings), .wants = "the name of a folder"},

    COMMAND_HEADING("What fails the farm"),
    {"known", 0, "FILE",
     "tolerate the failures that FILE lists; for programs, a line 'avoid PLAN' also steers most "
     "seeds around that failure",
     COMMAND_CUSTOM, .take = known_take},
    {"require-complete", 0, "",
     "exit with status 3 if runs or shards are missing, or a scenario had no run", COMMAND_SWITCH,
     INTO(require_complete)},
    {"fail-on-warning", 0, "", "exit with status 1 if a run has a warning", COMMAND_SWITCH,
     INTO(fail_on_warning)},

    COMMAND_HEADING("Output"),
    {"plans", 0, "FOLDER",
     "write a minimized plan of each defect that is not known, unless the folder has one",
     COMMAND_TEXT, INTO(plans), .wants = FILE_NAME},
    {"markdown", 0, "FILE", "write a summary for a CI job, with the failures' stories",
     COMMAND_TEXT, INTO(outputs[FARM_MARKDOWN]), .wants = OUTPUT},
    {"ndjson", 0, "FILE", "write one line of JSON per run; - is standard output", COMMAND_TEXT,
     INTO(outputs[FARM_NDJSON]), .wants = OUTPUT},
    {"junit", 0, "FILE", "write the runs as tests in JUnit XML", COMMAND_TEXT,
     INTO(outputs[FARM_JUNIT]), .wants = OUTPUT},
    {"sarif", 0, "FILE", "write the failures as SARIF, for code scanning", COMMAND_TEXT,
     INTO(outputs[FARM_SARIF]), .wants = OUTPUT},
    {"html", 0, "FILE", "write a self-contained page with plots", COMMAND_TEXT,
     INTO(outputs[FARM_HTML]), .wants = OUTPUT},
    {"pictures", 0, "",
     "with --html: write a minimized plan and a diagram of each failure group next to the page",
     COMMAND_SWITCH, INTO(pictures)},
    {"coverage", 0, "FILE",
     "programs: write the functions and lines that the nodes reach, as LCOV; not of Java or Python",
     COMMAND_TEXT, INTO(outputs[FARM_LCOV]), .wants = OUTPUT},
    {"coverage-only", 0, "PATTERN",
     "report the coverage of only the source files or programs that match, as in '*/wal/*'",
     COMMAND_TEXT, INTO(coverage_only), .wants = "a shell pattern"},
    {"pairs", 0, "FILE",
     "list the pairs of features, faults and coverage probes that never occurred close together",
     COMMAND_TEXT, INTO(outputs[FARM_PAIRS]), .wants = OUTPUT},
    {"relative-paths", 0, "",
     "keep paths relative in replay commands, so that they work in another checkout",
     COMMAND_SWITCH, INTO(relative_paths)},
    {"counters", 0, "", "programs: print every counter and table, instead of a summary",
     COMMAND_SWITCH, INTO(counters)},
    {"quiet", 'q', "", "print no progress, and a summary only if something failed", COMMAND_SWITCH,
     INTO(quiet)},
};

static const char usage[] =
    "%1$s [--scenario NAME]... [--seeds A..B] [--for TIME] [--db FILE] [FLAG]...\n"
    "       %1$s [--seeds A..B] [--for TIME] [FLAG]... -- COMMAND [ARGUMENT]...\n"
    "       %1$s report [--ndjson FILE] [--junit FILE] [--html FILE [--pictures]] [FLAG]... DB\n"
    "       %1$s merge OUT IN...";

static const char about[] =
    "Runs many seeds of many scenarios in parallel. A run that crashes, hangs or needs\n"
    "too much memory is recorded as a failure. 'report' prints the results in a\n"
    "database. 'merge' combines the databases of shards, and says which are incomplete\n"
    "or missing.\n";

static const char notes[] =
    "Without --seeds and --for, the variable OCTO_SCENARIO_SEEDS sets the number of\n"
    "seeds for every scenario.\n"
    "\n"
    "Exit status:\n"
    "  0  every check passed, or --known lists every failure\n"
    "  1  a run failed, or the runs as a whole did: too many were excused, a check never\n"
    "     had a case to judge, or the median failover took too long\n"
    "  2  bad usage or input\n"
    "  3  the farm failed or was interrupted, or --require-complete found runs missing\n"
    "  4  more checks were undecided than the scenario allows\n";

static void version_print(const void *values)
{
    const struct farm_arguments *arguments = values;

    printf("%s %s (machine %s)\n", farm_called, farm_build_text(), arguments->machine->name);
}

/* ---- Flags that go together ------------------------------------------------------------------ */

/* Applies OCTO_SCENARIO_SEEDS, unless --seeds or --for is given. */
static bool environment(struct farm_arguments *arguments)
{
    char error[OCTO_SCENARIO_ERROR_BYTES];
    if (arguments->ranged || arguments->for_ns != 0)
        return true;
    for (uint32_t i = 0; i < arguments->scenario_count; i++) {
        struct octo_scenario *scenario = &arguments->scenarios[i];
        if (!octo_scenario_seeds(scenario->seeds, &scenario->seeds, error)) {
            farm_complain("%s", error);
            return false;
        }
    }
    return true;
}

/* Applies --host. A scenario that needs the other host is dropped, unless it was named. */
static bool hosts_override(struct farm_arguments *arguments)
{
    char error[OCTO_SCENARIO_ERROR_BYTES];
    uint32_t kept = 0;

    for (uint32_t i = 0; i < arguments->scenario_count; i++) {
        struct octo_scenario *scenario = &arguments->scenarios[i];
        scenario->options.host = arguments->host;
        if (octo_sim_host_narrow(&scenario->options, error)) {
            arguments->scenarios[kept] = *scenario;
            arguments->given[kept++] = arguments->given[i];
        } else if (arguments->given[i] != NULL) {
            farm_complain("scenario %s: %s", scenario->name, error);
            return false;
        }
    }
    arguments->scenario_count = kept;
    return true;
}

static bool same_output(const char *one, const char *other)
{
    return one != NULL && other != NULL &&
           (strcmp(one, other) == 0 || command_same_file(one, other));
}

/* Whether an output would overwrite the database, or one of SQLite's auxiliary files. */
static bool is_of_database(const char *output, const char *database)
{
    static const char *const ends[] = {"", "-wal", "-shm", "-journal"};
    char path[PATH_MAX];

    for (size_t i = 0; i < sizeof ends / sizeof ends[0] && database != NULL; i++) {
        (void)snprintf(path, sizeof path, "%s%s", database, ends[i]);
        if (same_output(output, path))
            return true;
    }
    return false;
}

static bool is_of_baseline(const struct farm_arguments *arguments, const char *path)
{
    for (uint32_t i = 0; i < arguments->baseline_count; i++) {
        if (is_of_database(path, arguments->baselines[i]))
            return true;
    }
    return false;
}

/* Checks that no output would overwrite another output or the database. */
static bool outputs_differ(const struct farm_arguments *arguments)
{
    const bool reports = arguments->command == FARM_REPORT && arguments->file_count > 0;
    const char *database = reports ? arguments->files[0] : arguments->db;

    if (is_of_baseline(arguments, database)) {
        farm_complain("--baseline must name another database than that of this farm");
        return false;
    }
    for (int i = 0; i < FARM_FORM_COUNT; i++) {
        const char *output = arguments->outputs[i];
        if (same_output(output, arguments->known_path)) {
            farm_complain("%s has the known failures: an output needs a file of its own", output);
            return false;
        }
        if (is_of_database(output, database) || is_of_baseline(arguments, output)) {
            farm_complain(
                "%s is the database or one of its files: an output needs a file of its own",
                output);
            return false;
        }
        for (int j = 0; j < i; j++) {
            if (same_output(output, arguments->outputs[j])) {
                farm_complain("two outputs go to '%.60s': each needs a file of its own", output);
                return false;
            }
        }
    }
    return true;
}

static bool has_outputs(const struct farm_arguments *arguments)
{
    for (int i = 0; i < FARM_FORM_COUNT; i++) {
        if (arguments->outputs[i] != NULL)
            return true;
    }
    return false;
}

/* A farm that is resumed on another day keeps its date. */
static bool test_take(struct farm_arguments *arguments)
{
    struct test_time *const date = &arguments->test.date;
    char error[OCTO_SCENARIO_ERROR_BYTES];

    if (arguments->test.words != NULL && !date->given && arguments->db != NULL &&
        !arguments->mended)
        date->given = farm_inputs_date(arguments->db, &date->ns);
    if (test_command_save(&arguments->test, error))
        return arguments->test.words == NULL || scenario_take(arguments, arguments->test.scenario);
    farm_complain("%s", error);
    return false;
}

static bool finish(struct farm_arguments *arguments)
{
    const int files = arguments->file_count;
    const char *const page = arguments->outputs[FARM_HTML];
    if (!outputs_differ(arguments) || !test_take(arguments))
        return false;
    if (arguments->pictures && (page == NULL || strcmp(page, "-") == 0)) {
        farm_complain("--pictures needs --html FILE: the pictures are written beside the page");
        return false;
    }
    if (arguments->command == FARM_MERGE && has_outputs(arguments)) {
        farm_complain("merge writes a database only: make the outputs from it with report");
        return false;
    }
    if (arguments->command == FARM_MERGE &&
        (arguments->require_complete || arguments->fail_on_warning ||
         arguments->baseline_count != 0 || arguments->known_path != NULL ||
         arguments->plans != NULL || arguments->findings != NULL)) {
        farm_complain("merge does not judge results: use --baseline, --known, --plans, "
                      "--findings, --fail-on-warning and --require-complete with report");
        return false;
    }
    if (arguments->command == FARM_REPORT && files > 1 && arguments->files[1][0] == '-') {
        farm_complain("'%.60s' comes too late: flags must come before the name of the database",
                      arguments->files[1]);
        return false;
    }
    if (arguments->command == FARM_REPORT && files != 1) {
        farm_complain("report needs the name of one database");
        return false;
    }
    if (arguments->command == FARM_MERGE && files < 2) {
        farm_complain("merge needs the name of the new database and of those to join");
        return false;
    }
    if (arguments->command == FARM_RUN && files != 0) {
        farm_complain("unexpected argument '%.60s': runs are given by flags; see --help",
                      arguments->files[0]);
        test_dashes_advise(&arguments->test, "octo-farm", arguments->files[0]);
        return false;
    }
    if (arguments->mended && arguments->db == NULL) {
        farm_complain("--mended reuses a database: name it with --db");
        return false;
    }
    for (uint32_t i = 0; i < arguments->scenario_count && !arguments->relative_paths; i++) {
        if (arguments->given[i] != NULL)
            arguments->given[i] = farm_anywhere(arguments->given[i], "/.");
    }
    for (uint32_t i = 0; i < arguments->scenario_count && !arguments->quiet; i++)
        contradictions_warn(&arguments->scenarios[i].options, farm_called);
    if (arguments->scenario_count == 0 && !scenario_add_all(arguments))
        return false;
    if (arguments->command == FARM_RUN && arguments->known_path != NULL) {
        arguments->known_anywhere = arguments->relative_paths
                                        ? arguments->known_path
                                        : farm_anywhere(arguments->known_path, NULL);
        sim_known_avoid(&arguments->known, arguments->known_anywhere, arguments->scenarios,
                        arguments->scenario_count, arguments->quiet ? NULL : farm_called);
    }
    return (!arguments->host_given || hosts_override(arguments)) && environment(arguments);
}

bool farm_arguments_parse(struct farm_arguments *arguments, int argc, char **argv,
                          const struct octo_machine *machine)
{
    const struct command command = {
        .name = farm_called,
        .usage = usage,
        .about = about,
        .examples = "  %1$s --scenario ./test.yaml --for 10m --db night.db --plans failures\n"
                    "  %1$s report --html night.html night.db\n",
        .notes = notes,
        .flags = flags,
        .flag_count = sizeof flags / sizeof flags[0],
        .flags_first = true,
        .refusals.unknown_letter = COMMAND_UNKNOWN_FLAG,
        .refusals.valued = COMMAND_UNKNOWN_FLAG,
        .version_print = version_print,
    };
    struct command_given given = {.words = NULL};

    *arguments =
        (struct farm_arguments){.machine = machine,
                                .first = 1,
                                .shard = 1,
                                .shards = 1,
                                .memory_bytes = (uint64_t)1 << 30,
                                .jobs = (uint32_t)octo_min_u64(cpus_usable(), FARM_JOBS_MAX)};
    if (argc > 1 && strcmp(argv[1], "report") == 0)
        arguments->command = FARM_REPORT;
    else if (argc > 1 && strcmp(argv[1], "merge") == 0)
        arguments->command = FARM_MERGE;
    /* The subcommand takes the place of the program's name. */
    if (arguments->command != FARM_RUN) {
        argc--;
        argv++;
    } else {
        argc = test_command_split(&arguments->test, argc, argv);
    }
    const enum command_verdict verdict = command_parse(&command, argc, argv, arguments, &given);
    arguments->shown = verdict == COMMAND_SHOWN;
    /* A cluster can need minutes, and the model of Linux has its own limits for endless runs. */
    arguments->programs_budget_ns =
        arguments->budget_ns != 0 ? arguments->budget_ns : 3600 * OCTO_SECOND;
    arguments->budget_ns = arguments->budget_ns != 0 ? arguments->budget_ns : 60 * OCTO_SECOND;
    arguments->host_given = given.groups != 0;
    arguments->files = argv + given.rest;
    arguments->file_count = argc - given.rest;
    return verdict == COMMAND_RUN ? arguments->list_scenarios || finish(arguments)
                                  : arguments->shown;
}
