#include "sim/main/arguments.h"

#include "common/text_file/text_file.h"
#include "sim/base/host_memory.h"
#include "sim/base/save.h"
#include "sim/defects/marks.h"
#include "sim/engine/registry.h"
#include "sim/run/world_memory.h"
#include "sim/run/known/known.h"
#include "sim/main/flag_checks.h"
#include "sim/main/init.h"
#include "sim/main/run/plan_folder.h"
#include "sim/main/run_flags.h"
#include "sim/plan/values.h"
#include "sim/plan/folder.h"
#include "sim/scenario/programs.h"
#include "sim/scenario/schema.h"
#include "sim/scenario/masks.h"

#include <octo_version.h>
#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#define ABOUT_BYTES 1024u
#define UNEXPECTED  "unexpected argument '%s': give one scenario, plan or bundle; see --help"

#if defined(__clang__)
#define COMPILER "clang " __clang_version__
#elif defined(__GNUC__)
#define COMPILER "gcc " __VERSION__
#else
#define COMPILER "unknown compiler"
#endif

/* Accepts any name. Loading the scenario reports a bad one, including an empty one. */
static bool scenario_take(void *name, const char *value)
{
    *(const char **)name = value;
    return true;
}

/* ---- The flags ------------------------------------------------------------------------------- */

static bool seeds_take(void *values, const char *value)
{
    struct sim_arguments *arguments = &((struct sim_program *)values)->arguments;

    arguments->many = true;
    return command_range(value, UINT64_MAX, &arguments->first, &arguments->last);
}

static bool branch_take(void *values, const char *value)
{
    struct sim_arguments *arguments = &((struct sim_program *)values)->arguments;
    const size_t length = strcspn(value, ":");
    char time[32];

    arguments->branches = true;
    (void)snprintf(time, sizeof time, "%.*s", (int)octo_min_u64(length, sizeof time), value);
    return length < sizeof time && value[length] == ':' &&
           command_measure(time, COMMAND_TIME, &arguments->branch_ns) &&
           arguments->branch_ns <= PLAN_TIME_MAX &&
           command_number(value + length + 1, 0, UINT64_MAX, &arguments->branch_seed);
}

static bool shard_take(void *values, const char *value)
{
    struct sim_arguments *arguments = &((struct sim_program *)values)->arguments;

    return shard_parse(value, &arguments->shard, &arguments->shards);
}

/* The flags may be parsed twice, but there is only one reason, and so only one mark. */
static bool mark_take(void *values, const char *value)
{
    const char **const mark = &((struct sim_program *)values)->arguments.mark;

    *mark = *mark != nullptr ? *mark : value;
    return *mark == value && mark_parse(value, &(uint64_t){0}, &(struct triage){});
}

static bool env_take(void *values, const char *value)
{
    if (!environment_set(&((struct sim_program *)values)->arguments.environment, value))
        return false;
    secret_keep(value);
    return true;
}

static bool command_take(void *values, const char *value)
{
    struct sim_arguments *arguments = &((struct sim_program *)values)->arguments;

    if (arguments->command_count == SIM_COMMANDS_MAX)
        return false;
    arguments->commands[arguments->command_count++] = value;
    return true;
}

#define INTO(field) COMMAND_INTO(struct sim_program, arguments.field)
#define OUTPUT      "the name of a file, or - for standard output"

static const struct command_flag flags[] = {
    COMMAND_HEADING("Begin"),
    {"init", 0, "KIND", "write a first test into this folder, of this kind: " SIM_INIT_KINDS,
     COMMAND_TEXT, INTO(init), .wants = SIM_INIT_KINDS},
    {"try", 0, "", "programs: make one run without faults, and show each step", COMMAND_SWITCH,
     INTO(trial)},

    COMMAND_HEADING("Search"),
    {"scenario", 0, "NAME|FILE",
     "the system, workload and faults to test; without --seed or --seeds, run as many seeds as the "
     "scenario asks for",
     COMMAND_CUSTOM, INTO(scenario_name), .take = scenario_take},
    {"list-scenarios", 0, "", "list the built-in scenarios", COMMAND_SWITCH, INTO(list_scenarios)},
    {"schema", 0, "", "print the JSON Schema of scenarios, for an editor", COMMAND_SWITCH,
     INTO(schema)},
    SIM_SEED_FLAG,
    {"seeds", 0, "A..B", "run the seeds from A to B, inclusive", COMMAND_CUSTOM, .take = seeds_take,
     .wants = "A..B with whole numbers A <= B up to 18446744073709551615, as in 1..1000"},
    {"for", 0, "TIME",
     "search for this time (90s, 10m, 2h): the seeds from 1 upwards, those of --seeds, or a sweep",
     COMMAND_CUSTOM, INTO(for_ns), .take = sim_duration_take, .wants = "a time as 90s, 10m or 2h"},
    {"findings", 0, "FOLDER",
     "with --for or --seeds, tell the failures apart, minimize each, and keep a plan and "
     "a bug report for each defect in FOLDER; the same command continues, and checks fixes",
     COMMAND_TEXT, INTO(findings), .wants = "the name of a folder"},
    {"junit", 0, "FILE", "with --findings: write each defect as a test in JUnit XML", COMMAND_TEXT,
     INTO(junit), .wants = "the name of a file, or -"},
    {"markdown", 0, "FILE", "with --findings: write the list as the summary of a CI job",
     COMMAND_TEXT, INTO(markdown), .wants = "the name of a file, or -"},
    {"sarif", 0, "FILE", "with --findings: write the list as SARIF, for code scanning",
     COMMAND_TEXT, INTO(sarif), .wants = "the name of a file, or -"},
    {"keep-going", 0, "", "with --seeds or --for, continue after a failure", COMMAND_SWITCH,
     INTO(keep_going)},
    {"jobs", 0, "N",
     "make the runs in N processes, with the same results: 1 to 256 (default 1; with --verify and "
     "--findings, one for each core)",
     COMMAND_NUMBER, INTO(jobs), 1, SIM_JOBS_MAX},
    {"coverage", 0, "FILE",
     "programs: write the functions and lines that the nodes reach, as LCOV; not of Java or Python",
     COMMAND_TEXT, INTO(coverage)},
    {"coverage-only", 0, "PATTERN",
     "report the coverage of only the source files or programs that match, as in '*/wal/*'",
     COMMAND_TEXT, INTO(coverage_only), .wants = "a shell pattern"},
    {"known", 0, "FILE",
     "tolerate the failures that FILE lists, with --seeds, --verify or a folder of plans; for "
     "programs, a line 'avoid PLAN' also steers most seeds around that failure",
     COMMAND_TEXT, INTO(known)},
    {"fail-on-warning", 0, "", "exit with status 1 if a run has a warning", COMMAND_SWITCH,
     INTO(fail_on_warning)},
    {"sweep", 0, "FOLDER",
     "programs: try a power loss, a kill and each disk error at each file operation in turn, and "
     "save "
     "the plans of failures in FOLDER",
     COMMAND_TEXT, INTO(sweep), .wants = OUTPUT},
    SIM_TEST_FLAGS,
    {"print-scenario", 0, "", "print the scenario that the command stands for, and do not run it",
     COMMAND_SWITCH, INTO(print_scenario)},
    SIM_RUN_FLAGS,

    COMMAND_HEADING("Share the list of --findings"),
    {"baseline", 0, "FOLDER", "start from the list in FOLDER, and leave that alone", COMMAND_TEXT,
     INTO(baseline), .wants = "the name of a folder"},
    {"shard", 0, "I/N", "take the Ith of N shares of the seeds, and of the work on the baseline",
     COMMAND_CUSTOM, .take = shard_take, .wants = SHARD_WANTS},
    {"only-new", 0, "", "do not fail for a defect that the baseline has as open or known",
     COMMAND_SWITCH, INTO(only_new)},
    {"merge", 0, "", "add the lists in the folders that follow, and run nothing", COMMAND_SWITCH,
     INTO(merge)},
    {"mark", 0, "N=STATUS",
     "set defect N to known, fixed, open, or the number of the defect that it repeats",
     COMMAND_CUSTOM, .take = mark_take, .wants = "one of " MARK_WANTS},
    {"why", 0, "TEXT", "the reason for --mark", COMMAND_TEXT, INTO(why), .wants = "a reason"},

    COMMAND_HEADING("Replay and verify"),
    {"record", 0, "PLAN",
     "save the run's faults and operations as a plan, a text file that you can edit", COMMAND_TEXT,
     INTO(record), .wants = OUTPUT},
    {"pack", 0, "FILE",
     "programs: save a bundle, which holds the plan and every file that the run has read",
     COMMAND_TEXT, INTO(pack)},
    {"pack-secrets", 0, "", "let a bundle hold secrets, such as .env and private keys",
     COMMAND_SWITCH, INTO(pack_secrets)},
    {"replay", 0, "PLAN", "replay a plan, a bundle, or every plan in a folder; - is standard input",
     COMMAND_TEXT, INTO(replay), .wants = "the name of a file, or - for standard input"},
    {"strict", 0, "",
     "with --replay, exit with status 5 if the plan no longer fits the code; fail a seed of Octo's "
     "kernel as soon as it is late or suspected",
     COMMAND_SWITCH, INTO(strict)},
    {"verify", 0, "PLAN",
     "run a plan, or each one in a folder, under other schedules, search its scenario, "
     "and say whether its failure is fixed",
     COMMAND_TEXT, INTO(verify)},
    {"tries", 0, "N",
     "with --verify, make exactly N tries, and no search: 1 to 100000 (default: as many as the "
     "plan needs)",
     COMMAND_NUMBER, INTO(tries), 1, 100000},
    {"no-search", 0, "", "with --verify, run only the plan and its variants, as for bisecting",
     COMMAND_SWITCH, INTO(no_search)},
    {"near", 0, "N",
     "programs: with --replay, run the plan under N other schedules and count the failures: 1 to "
     "100000",
     COMMAND_NUMBER, INTO(near), 1, 100000},
    {"branch", 0, "TIME:SEED",
     "follow the run up to a virtual time, then continue with another seed, as in 1.5s:7",
     COMMAND_CUSTOM, .take = branch_take,
     .wants = "a virtual time up to " PLAN_TIME_MAX_TEXT " and a seed, as in 1.5s:7"},

    COMMAND_HEADING("Debug"),
    {"until", 0, "WHERE",
     "stop at 'failure', after an event with this number, at a virtual time such as 4.2s, or for "
     "programs at a trigger such as 'n2 prints \"TEXT\"'",
     COMMAND_TEXT, INTO(until)},
    {"dump", 0, "NODE", "show a node's state at the stop, or at the end of the run", COMMAND_NUMBER,
     INTO(dump), 1, OCTO_SIM_NODES_MAX},
    {"exec", 0, "'NODE: COMMAND'",
     "programs: run a command at the stop, in a copy of the run; may be given 16 times",
     COMMAND_CUSTOM, .take = command_take, .wants = "at most 16 commands"},
    {"stacks", 0, "", "programs: print the stacks of all threads at the stop", COMMAND_SWITCH,
     INTO(stacks)},
    {"gdb", 0, "NODE[:PROCESS]",
     "programs: open gdb at the stop, and pass it the arguments after --; it can also run "
     "backwards",
     COMMAND_TEXT, INTO(gdb)},
    {"env", 0, "NAME=VALUE", "programs: set an environment variable, also in a replay",
     COMMAND_CUSTOM, .take = env_take, .wants = ENVIRONMENT_WANTS},
    {"keep", 0, "FOLDER",
     "programs: save their output and files in a new folder, and with --dump their core files",
     COMMAND_TEXT, INTO(keep)},

    COMMAND_HEADING("Output"),
    {"trace", 0, "FILE", "write a trace, with one line for each event", COMMAND_TEXT, INTO(trace),
     .wants = OUTPUT},
    {"calls", 0, "", "programs: add every system call to the trace, and quote the bytes on sockets",
     COMMAND_SWITCH, INTO(calls)},
    {"html", 0, "FILE", "write a diagram of the run as an HTML page", COMMAND_TEXT, INTO(html),
     .wants = OUTPUT},
    {"history", 0, "FILE", "programs: write the clients' operations in Jepsen's EDN", COMMAND_TEXT,
     INTO(history)},
    {"counters", 0, "", "print every counter and table, instead of a summary", COMMAND_SWITCH,
     INTO(counters)},
    {"cost", 0, "", "programs: report where the CPU time went, and how to save some",
     COMMAND_SWITCH, INTO(cost)},
    {"json", 0, "", "print one line of JSON for each run, instead of the report", COMMAND_SWITCH,
     INTO(json)},
    {"quiet", 'q', "", "print only what went wrong", COMMAND_SWITCH, INTO(quiet)},

    COMMAND_HEADING("Check the simulator"),
    {"check-determinism", 0, "",
     "repeat the run in another process, from a checkpoint and from its plan, and compare the "
     "results",
     COMMAND_SWITCH, INTO(check_determinism)},
    {"memory-hash", 0, "", "programs: also report a hash of all their memory", COMMAND_SWITCH,
     INTO(memory_hash)},
    SIM_CHECKPOINTS_FLAG,
};

/* ---- Help and version ------------------------------------------------------------------------ */

#define USAGE                                                                 \
    "%1$s SCENARIO|PLAN|BUNDLE [FLAG]...\n"                                   \
    "       %1$s [--seeds A..B] [FLAG]... -- COMMAND [ARGUMENT]...\n"         \
    "       %1$s [--seed N] [--nodes N] [--ops N] [--faults MIX] [FLAG]...\n" \
    "       %1$s --seeds A..B [--keep-going] [FLAG]...\n"                     \
    "       %1$s --scenario NAME|FILE [--seed N|--seeds A..B] [FLAG]..."

static const char usage_with_tools[] =
    USAGE "\n       %1$s min ...    minimize a failure; see %1$s min --help"
          "\n       %1$s farm ...   run seeds in parallel; see %1$s farm --help";

static const char intro[] =
    "Simulates a cluster in virtual time, injects crashes, network faults and disk\n"
    "faults, and checks that the system keeps its guarantees. A seed decides everything,\n"
    "so every run can be repeated exactly. Flags marked \"programs\" are for scenarios\n"
    "that run your own unmodified programs.\n";

static const char ending[] =
    "With --record, --trace and --html, - is standard output, and the report then goes\n"
    "to standard error. NO_COLOR turns colour off.\n"
    "\n"
    "Exit status:\n"
    "  0  every check passed, as far as the run went; with --verify, the failure is fixed\n"
    "  1  a check failed\n"
    "  2  bad usage or input, or a file cannot be written\n"
    "  3  the simulator failed, or two runs of one seed differed\n"
    "  4  undecided: a check or --verify could not reach a verdict\n"
    "  5  with --strict, the plan is stale: the replay did not do what it says\n";

const char *sim_build_text(void)
{
    return OCTO_VERSION " " COMPILER;
}

bool sim_plan_save(const struct octo_plan *plan, const char *path)
{
    struct save save;

    return save_begin(&save, path) &&
           save_end(&save, octo_plan_write(plan, save.file, sim_build_text()));
}

static void version_print(const void *values)
{
    const struct sim_program *program = values;

    printf("%s %s (machine %s, version %u; built by %s)\n", program->name, OCTO_VERSION,
           program->machine->name, program->machine->version, COMPILER);
}

/* Returns how many words are neither for gdb nor the command of a test. */
static int own_count(struct sim_arguments *arguments, int argc, char **argv)
{
    bool debugs = false;

    for (int i = 1; i < argc; i++) {
        if (!debugs && strcmp(argv[i], "--") == 0)
            break;
        debugs |= strncmp(argv[i], "--gdb", strlen("--gdb")) == 0;
        if (debugs && strcmp(argv[i], "--") == 0) {
            arguments->gdb_words = argv + i + 1;
            return i;
        }
    }
    return test_command_split(&arguments->test, argc, argv);
}

/* Only --merge takes more than one argument without a flag. */
static uint32_t words_most(int argc, char **argv)
{
    for (int i = 1; i < argc && strcmp(argv[i], "--") != 0; i++) {
        if (strcmp(argv[i], "--merge") == 0)
            return (uint32_t)argc;
    }
    return 1;
}

static void words_take(struct sim_arguments *arguments, const struct command_given *given)
{
    if (arguments->merge) {
        arguments->merged = given->words;
        arguments->merged_count = given->word_count;
    } else if (given->word_count > 0) {
        arguments->file = given->words[0];
    }
}

/* Applies every flag on top of the current options. Returns false if the command line is
 * invalid. */
static bool take_all(struct sim_program *program, int argc, char **argv, uint32_t *groups)
{
    char about[ABOUT_BYTES];
    const struct command command = {
        .name = program->name,
        .usage = strcmp(program->name, "octo-sim") == 0 ? USAGE : usage_with_tools,
        .about = about,
        .examples = "  %1$s --seed 42\n"
                    "  %1$s test.yaml --seeds 1..100 --jobs 4\n"
                    "  %1$s test.yaml --findings findings --for 1h\n"
                    "  %1$s --seeds 1..100 -- pytest tests/test_cluster.py\n"
                    "  %1$s bug.plan --html bug.html\n",
        .notes = ending,
        .flags = flags,
        .flag_count = sizeof flags / sizeof flags[0],
        .refusals.unknown_letter = COMMAND_UNKNOWN_FLAG,
        .refusals.valued_flag = "%s takes no value; see --help",
        .refusals.unexpected = UNEXPECTED,
        .words_max = words_most(argc, argv),
        .version_print = version_print,
    };
    static const char **words;

    words = reallocarray(words, (size_t)argc + 1, sizeof *words);
    host_memory_require(words != nullptr);
    struct command_given given = {.words = words};

    const size_t size = (size_t)snprintf(about, sizeof about, "%s", intro);
    if (user_engine() == NULL)
        (void)snprintf(about + size, sizeof about - size,
                       "By default, it tests Octo's Raft kernel with the state machine '%.200s'.\n",
                       program->machine->name);
    else
        (void)snprintf(
            about + size, sizeof about - size,
            "This program tests the engine '%.200s' (docs/linked/tutorial.md).\nIts defaults "
            "are --nodes %u --ops %u.\n"
            "--host, --unbounded and --machine-memory do not apply.\n",
            program->machine->name, user_engine()->nodes, user_engine()->operations);
    program->arguments.command_count = 0;
    const enum command_verdict verdict =
        command_parse(&command, own_count(&program->arguments, argc, argv), argv, program, &given);
    program->arguments.shown = verdict == COMMAND_SHOWN;
    *groups = given.groups;
    words_take(&program->arguments, &given);
    return verdict != COMMAND_REFUSED;
}

/* ---- The file -------------------------------------------------------------------------------- */

/* Only a regular file can be read twice, so the name has to tell what any other holds. */
static bool is_replayed(const char *path)
{
    const char *const dot = strrchr(path, '.');
    struct stat status;
    char start[16] = "";

    if (strcmp(path, "-") == 0 || sim_is_folder(path) || (dot != NULL && strcmp(dot, ".plan") == 0))
        return true;
    FILE *const file =
        stat(path, &status) == 0 && S_ISREG(status.st_mode) ? fopen(path, "re") : NULL;
    if (file == NULL)
        return false;
    FILE *const text = octo_text_open(file);
    const bool has_start = text != NULL && fread(start, 1, sizeof start, text) > 0;
    if (text != NULL)
        (void)fclose(text);
    (void)fclose(file);
    return has_start && (strncmp(start, "octo-plan ", strlen("octo-plan ")) == 0 ||
                         strncmp(start, BUNDLE_MAGIC, strlen(BUNDLE_MAGIC)) == 0);
}

/* Takes the argument without a flag as that of --scenario or --replay. */
static bool file_take(struct sim_program *program)
{
    static char here[NAME_MAX + sizeof "./"];
    struct sim_arguments *const arguments = &program->arguments;
    const char *const path = arguments->file;
    const bool is_word = strpbrk(path, "/.") == NULL; /* To --scenario, that is a built-in name. */

    if (arguments->scenario_name != NULL || arguments->replay != NULL ||
        arguments->verify != NULL) {
        sim_complain(program, UNEXPECTED, sim_quote(path).text);
        return false;
    }
    if (is_replayed(path)) {
        arguments->replay = path;
        return true;
    }
    if (is_word && access(path, F_OK) != 0) {
        sim_complain(
            program,
            "unexpected argument '%s': no scenario, plan or bundle has that file name; see --help",
            sim_quote(path).text);
        return false;
    }
    (void)snprintf(here, sizeof here, "./%s", is_word ? path : "");
    arguments->scenario_name = is_word ? here : path;
    return true;
}

/* A fix is tested within the limits and on the date of its plan, unless the flags give others. */
static void limits_inherit(struct sim_arguments *arguments)
{
    struct test_command *const test = &arguments->test;
    char error[OCTO_PLAN_ERROR_BYTES];
    struct octo_plan plan;
    const uint64_t *const values = plan.options.tuning.engine_values;

    if (plan_skim(&plan, arguments->verify, error) && options_kind(&plan.options)->has_stalls) {
        if (!test->stall.given)
            test->stall = (struct test_time){true, values[PROGRAMS_STALL]};
        if (!test->limit.given)
            test->limit = (struct test_time){true, values[PROGRAMS_TIME]};
        if (!test->date.given)
            test->date = (struct test_time){true, programs_date(programs_of(&plan.options))};
    }
    octo_plan_free(&plan);
}

/* Takes the command after `--` as a scenario. */
static bool test_take(struct sim_program *program)
{
    struct sim_arguments *const arguments = &program->arguments;
    const bool given = arguments->test.words != NULL;
    char error[OCTO_SCENARIO_ERROR_BYTES] = "";

    if (given && arguments->verify != NULL && !sim_is_folder(arguments->verify))
        limits_inherit(arguments);
    if (given && (arguments->scenario_name != NULL || arguments->replay != NULL ||
                  sim_is_folder(arguments->verify)))
        (void)snprintf(error, sizeof error,
                       "a command after -- takes the place of a scenario, a plan or a folder; only "
                       "--verify PLAN goes with it");
    else if (arguments->print_scenario && (!given || arguments->verify != NULL))
        (void)snprintf(error, sizeof error, "--print-scenario needs a command after --");
    else if (test_command_save(&arguments->test, error) && given && arguments->verify == NULL)
        arguments->scenario_name = arguments->test.scenario;
    if (error[0] != '\0')
        sim_complain(program, "%s", error);
    return error[0] == '\0';
}

/* Loads the scenario that the flags name, and then applies the flags again on top of its options,
 * so that their order does not matter. */
static bool take_scenario(struct sim_program *program, int argc, char **argv, uint32_t *given)
{
    struct sim_arguments *arguments = &program->arguments;
    char error[OCTO_SCENARIO_ERROR_BYTES];
    struct scenario_origin origin = {.environment = &arguments->environment};
    uint32_t seeds = 0;

    if (!scenario_load(arguments->scenario_name, &origin, &arguments->scenario, error) ||
        !octo_scenario_seeds(arguments->scenario.seeds, &seeds, error)) {
        sim_complain(program, "%s", error);
        return false;
    }
    arguments->options = arguments->scenario.options;
    if (!take_all(program, argc, argv, given))
        return false;
    const struct programs *const programs = programs_of(&arguments->options);
    if (!arguments->quiet)
        contradictions_warn(&arguments->options, program->name);
    if (programs != NULL && programs->ignored != NULL && !arguments->quiet)
        sim_complain(program, "note: these parts of the compose file have no effect: %s",
                     programs->ignored);
    if (programs != NULL && arguments->options.tuning.rot_target != OCTO_SIM_ROT_DRAWN &&
        !arguments->quiet)
        sim_complain(program, "note: 'rot-target' has no effect on programs; use 'rot-files' in "
                              "the section 'programs'");
    if ((*given & SIM_GIVEN_SEED) == 0 && !arguments->many && arguments->sweep == NULL &&
        !arguments->trial) {
        arguments->many = true;
        arguments->first = 1;
        arguments->last = seeds;
    }
    if (arguments->test.lists && arguments->many)
        arguments->last = arguments->first;
    arguments->quiet |= arguments->test.lists;
    return true;
}

bool sim_inspection_fits(const struct sim_program *program)
{
    const struct sim_arguments *const wanted = &program->arguments;
    const bool programs = program->arguments.options.host == OCTO_SIM_HOST_PROGRAMS;

    if (!programs &&
        (wanted->calls || wanted->memory_hash || wanted->history != NULL || wanted->keep != NULL)) {
        sim_complain(
            program,
            "--history, --keep, --calls and --memory-hash are for scenarios with 'host: programs'");
        return false;
    }
    if (!programs && program->arguments.cost) {
        sim_complain(program, "--cost is for scenarios with 'host: programs'");
        return false;
    }
    if (!programs && wanted->environment.count > 0) {
        sim_complain(program, "--env is for scenarios with 'host: programs'");
        return false;
    }
    if (!programs && program->arguments.coverage != NULL) {
        sim_complain(program, "--coverage is for scenarios with 'host: programs'");
        return false;
    }
    if (wanted->keep != NULL && mkdir(wanted->keep, 0777) != 0) {
        sim_complain(program, "cannot make the folder '%s': %s; --keep needs a new one",
                     sim_quote(wanted->keep).text, strerror(errno));
        return false;
    }
    programs_output_add(wanted->keep);
    programs_output_add(wanted->history);
    programs_output_add(program->arguments.trace);
    programs_output_add(program->arguments.html);
    programs_output_add(program->arguments.coverage);
    programs_output_add(program->arguments.record);
    programs_output_add(program->arguments.sweep);
    return true;
}

uint64_t sim_time_left_ns(const struct sim_program *program)
{
    const uint64_t for_ns = program->arguments.for_ns;

    return for_ns == 0 ? UINT64_MAX
                       : for_ns - octo_min_u64(for_ns, sim_clock_ns() - program->began_ns);
}

void sim_avoidances_take(struct sim_arguments *arguments)
{
    arguments->options.tuning.engine_values[SCENARIO_NUMBER] =
        arguments->scenario.options.tuning.engine_values[SCENARIO_NUMBER];
}

/* One seed or plan makes the run that it makes among many. Its failure is never expected. */
static bool single_avoids(struct sim_program *program)
{
    struct sim_arguments *const arguments = &program->arguments;
    static struct sim_known known;
    char error[SIM_KNOWN_ERROR_BYTES];
    const bool plan = arguments->replay != NULL && !sim_is_folder(arguments->replay);

    if (arguments->known == NULL || (arguments->scenario_name == NULL && !plan) ||
        arguments->many || arguments->sweep != NULL)
        return true;
    if (!sim_known_read(&known, arguments->known, error)) {
        sim_complain(program, "%s", error);
        return false;
    }
    if (!plan)
        sim_known_avoid(&known, arguments->known, &arguments->scenario, 1,
                        arguments->quiet ? NULL : program->name);
    program->known = &known;
    return true;
}

bool sim_arguments_parse(struct sim_program *program, int argc, char **argv)
{
    struct sim_arguments *arguments = &program->arguments;
    char error[OCTO_SCENARIO_ERROR_BYTES];
    uint32_t given = 0;

    *arguments = (struct sim_arguments){.options = octo_sim_options_default()};
    arguments->options.host = OCTO_SIM_HOST_USUAL;
    if (!take_all(program, argc, argv, &given))
        return false;
    if (arguments->schema && !arguments->shown) {
        scenario_schema_write(stdout);
        arguments->shown = true;
    }
    if (arguments->shown || arguments->list_scenarios || arguments->init != NULL)
        return true;
    if (sim_edits_list(arguments))
        return sim_edit_flags_fit(program, given);
    if ((arguments->file != NULL && !file_take(program)) || !test_take(program))
        return false;
    programs_outputs()[0] = NULL;
    if (arguments->findings != NULL && arguments->for_ns == 0 && !arguments->many) {
        sim_complain(program, "--findings needs a limit: give --for TIME or --seeds A..B");
        return false;
    }
    if (arguments->for_ns != 0 && !arguments->many && (given & SIM_GIVEN_SEED) == 0) {
        arguments->many = true;
        arguments->first = 1;
        arguments->last = SIM_TIMED_LAST;
    }
    if (arguments->scenario_name != NULL && !take_scenario(program, argc, argv, &given))
        return false;
    if (!octo_sim_host_narrow(&arguments->options, error)) {
        sim_complain(program, "%s", error);
        return false;
    }
    if (arguments->print_scenario) {
        fputs(scenario_entry_of(&arguments->options)->text, stdout);
        arguments->shown = true;
        return true;
    }
    if (!sim_flags_fit(program, given) || !single_avoids(program))
        return false;
    sim_avoidances_take(arguments);
    char note[SIM_FAULTS_NOTE_BYTES];
    if (!arguments->quiet && !arguments->trial && sim_faults_note(&arguments->options, given, note))
        sim_complain(program, "%s", note);
    if (arguments->check_determinism && arguments->options.host == OCTO_SIM_HOST_PROGRAMS)
        arguments->calls = arguments->memory_hash = true;
    return arguments->replay != NULL || arguments->verify != NULL || sim_inspection_fits(program);
}
