#include "sim/main/arguments.h"

#include "sim/engine/registry.h"
#include "sim/run/known/known.h"
#include "sim/main/init.h"
#include "sim/main/run/plan_folder.h"
#include "sim/main/run_flags.h"
#include "sim/plan/values.h"
#include "sim/scenario/programs.h"
#include "sim/main/run/sweep.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/stat.h>

#define QUOTED_BYTES 72u
#define ABOUT_BYTES  1024u

#if defined(__clang__)
#define COMPILER "clang " __clang_version__
#elif defined(__GNUC__)
#define COMPILER "gcc " __VERSION__
#else
#define COMPILER "unknown compiler"
#endif

/* A user's argument, quoted so that it fits on one line of a message. */
struct quoted {
    char text[QUOTED_BYTES];
};

static struct quoted quote(const char *word)
{
    struct quoted quoted;
    (void)command_quote(word, quoted.text, sizeof quoted.text);
    return quoted;
}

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

static bool env_take(void *values, const char *value)
{
    return environment_set(&((struct sim_program *)values)->arguments.environment, value);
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
    {"init", 0, "KIND",
     "programs: write a first test into this folder, of a server, store, client or compose file",
     COMMAND_TEXT, INTO(init), .wants = SIM_INIT_KINDS},

    COMMAND_HEADING("Search"),
    {"scenario", 0, "NAME|FILE",
     "the system, workload and faults to test; without --seed or --seeds, run as many seeds as the "
     "scenario asks for",
     COMMAND_CUSTOM, INTO(scenario_name), .take = scenario_take},
    {"list-scenarios", 0, "", "list the built-in scenarios", COMMAND_SWITCH, INTO(list_scenarios)},
    SIM_SEED_FLAG,
    {"seeds", 0, "A..B", "run the seeds from A to B, inclusive", COMMAND_CUSTOM, .take = seeds_take,
     .wants = "A..B with whole numbers A <= B up to 18446744073709551615, as in 1..1000"},
    {"keep-going", 0, "", "with --seeds, continue after a failure", COMMAND_SWITCH,
     INTO(keep_going)},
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
    SIM_RUN_FLAGS,

    COMMAND_HEADING("Replay and verify"),
    {"record", 0, "PLAN",
     "save the run's faults and operations as a plan, a text file that you can edit", COMMAND_TEXT,
     INTO(record), .wants = OUTPUT},
    {"pack", 0, "FILE",
     "programs: save a bundle, which holds the plan and every file that the run has read",
     COMMAND_TEXT, INTO(pack)},
    {"replay", 0, "PLAN", "replay a plan, a bundle, or every plan in a folder; - is standard input",
     COMMAND_TEXT, INTO(replay), .wants = "the name of a file, or - for standard input"},
    {"strict", 0, "", "with --replay, exit with status 5 if the plan no longer fits the code",
     COMMAND_SWITCH, INTO(strict)},
    {"verify", 0, "PLAN",
     "programs: run a plan, or each one in a folder, under other schedules, and say whether its "
     "failure is fixed",
     COMMAND_TEXT, INTO(verify)},
    {"tries", 0, "N",
     "with --verify, make exactly N tries: 1 to 100000 (default: as many as the plan needs)",
     COMMAND_NUMBER, INTO(tries), 1, 100000},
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
    {"calls", 0, "", "programs: add every system call to the trace", COMMAND_SWITCH, INTO(calls)},
    {"html", 0, "FILE", "write a diagram of the run as an HTML page", COMMAND_TEXT, INTO(html),
     .wants = OUTPUT},
    {"history", 0, "FILE", "programs: write the clients' operations in Jepsen's EDN", COMMAND_TEXT,
     INTO(history)},
    {"counters", 0, "", "print every counter of a single run, instead of a summary", COMMAND_SWITCH,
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

#define USAGE                                                          \
    "%1$s [--seed N] [--nodes N] [--ops N] [--faults MIX] [FLAG]...\n" \
    "       %1$s --seeds A..B [--keep-going] [FLAG]...\n"              \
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

static void version_print(const void *values)
{
    const struct sim_program *program = values;

    printf("%s %s (machine %s, version %u; built by %s)\n", program->name, OCTO_VERSION,
           program->machine->name, program->machine->version, COMPILER);
}

/* Returns how many words are not for gdb. */
static int own_count(struct sim_arguments *arguments, int argc, char **argv)
{
    bool debugs = false;

    for (int i = 1; i < argc; i++) {
        debugs |= strncmp(argv[i], "--gdb", strlen("--gdb")) == 0;
        if (debugs && strcmp(argv[i], "--") == 0) {
            arguments->gdb_words = argv + i + 1;
            return i;
        }
    }
    return argc;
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
                    "  %1$s --scenario ./test.yaml --seeds 1..100\n"
                    "  %1$s --replay bug.plan --html bug.html\n",
        .notes = ending,
        .flags = flags,
        .flag_count = sizeof flags / sizeof flags[0],
        .refusals.unknown_letter = COMMAND_UNKNOWN_FLAG,
        .refusals.valued_flag = "%s takes no value; see --help",
        .refusals.unexpected = "unexpected argument '%s': everything is given by flags; see --help",
        .version_print = version_print,
    };
    struct command_given given = {.words = NULL};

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
    return verdict != COMMAND_REFUSED;
}

/* ---- Flags that go together ------------------------------------------------------------------ */

/* An output file must not overwrite an input or another output. */
static bool files_differ(const struct sim_program *program)
{
    const struct sim_arguments *arguments = &program->arguments;
    const char *const files[] = {arguments->replay,  arguments->record,  arguments->trace,
                                 arguments->html,    arguments->history, arguments->pack,
                                 arguments->coverage};

    for (size_t i = 0; i < sizeof files / sizeof files[0]; i++) {
        for (size_t j = 0; j < i; j++) {
            if (files[i] == NULL || files[j] == NULL || strcmp(files[i], "-") == 0 ||
                !command_same_file(files[i], files[j]))
                continue;
            sim_complain(program,
                         "'%s' is named twice: --replay, --record, --trace and --html need a "
                         "file each",
                         quote(files[i]).text);
            return false;
        }
    }
    return true;
}

/* Returns why there can be no sweep, or NULL. */
static const char *sweep_flaw(const struct sim_arguments *arguments)
{
    if (arguments->options.host != OCTO_SIM_HOST_PROGRAMS ||
        (!programs_enable(&arguments->options, OCTO_FAULT_CRASH_AT_IO) &&
         sim_sweep_faults(&arguments->options) == 0))
        return "--sweep needs a scenario with 'host: programs', and with 'crash-at-io: on' in its "
               "section 'faults', or with disk errors";
    if (arguments->record != NULL || arguments->trace != NULL || arguments->html != NULL ||
        sim_stops(arguments) || arguments->dump != 0 || arguments->branches ||
        arguments->check_determinism || arguments->history != NULL || arguments->keep != NULL)
        return "--sweep makes many runs: to record or inspect one, replay the plan that it writes";
    return NULL;
}

/* Returns why --pack or --near does not go with the other flags, or NULL. */
static const char *bundle_flaw(const struct sim_arguments *arguments)
{
    const bool folder = sim_is_folder(arguments->replay);

    if (arguments->pack != NULL && (arguments->many || arguments->sweep != NULL || folder))
        return "--pack is for one run: give --seed or --replay PLAN";
    if (arguments->pack != NULL && (sim_stops(arguments) || arguments->check_determinism))
        return "--pack stores one whole run, so it cannot be combined with --until and "
               "--check-determinism";
    if (arguments->near != 0 && (arguments->replay == NULL || folder))
        return "--near is for one plan or bundle: give --replay PLAN";
    if (arguments->near != 0 &&
        (arguments->trace != NULL || arguments->html != NULL || sim_stops(arguments) ||
         arguments->dump != 0 || arguments->branches || arguments->history != NULL ||
         arguments->keep != NULL))
        return "--near makes many runs: to inspect one, save it with --record or --pack";
    return NULL;
}

/* Returns why --verify or --tries does not go with the other flags, or NULL. */
static const char *verify_flaw(const struct sim_arguments *arguments, uint32_t given)
{
    const char *const record = arguments->record;

    if (arguments->verify == NULL)
        return arguments->tries != 0 ? "--tries is for --verify PLAN" : NULL;
    if (given != 0 || arguments->many || arguments->scenario_name != NULL ||
        arguments->replay != NULL || arguments->near != 0 || arguments->sweep != NULL ||
        arguments->branches || arguments->check_determinism || arguments->strict ||
        arguments->fail_on_warning)
        return "--verify takes its runs from the plan, so it cannot be combined with --seed, "
               "--scenario, --replay, --strict and the like";
    if (arguments->trace != NULL || arguments->html != NULL || sim_stops(arguments) ||
        arguments->dump != 0 || arguments->history != NULL || arguments->keep != NULL ||
        arguments->pack != NULL)
        return "--verify makes many runs: to inspect or pack one, replay the plan that it saves";
    if (strcmp(arguments->verify, "-") == 0)
        return "--verify needs a file or a folder, not standard input";
    if (record != NULL && (sim_is_folder(arguments->verify) || strcmp(record, "-") == 0 ||
                           command_same_file(record, arguments->verify)))
        return "with --verify, --record is for one plan, and needs another file";
    return NULL;
}

/* Returns why --coverage does not go with the other flags, or NULL. */
static const char *coverage_flaw(const struct sim_arguments *arguments)
{
    const char *const file = arguments->coverage;

    if (file == NULL)
        return arguments->coverage_only != NULL ? "--coverage-only is for --coverage FILE" : NULL;
    if (arguments->verify != NULL || arguments->sweep != NULL || arguments->near != 0 ||
        sim_is_folder(arguments->replay))
        return "--coverage is for seeds or one plan, and cannot be combined with --verify, --sweep "
               "and --near";
    if (strcmp(file, "-") == 0 ||
        (arguments->known != NULL && command_same_file(file, arguments->known)) ||
        (arguments->scenario_name != NULL && command_same_file(file, arguments->scenario_name)))
        return "--coverage needs a file of its own";
    return NULL;
}

static bool is_consistent(const struct sim_program *program, uint32_t given)
{
    const struct sim_arguments *arguments = &program->arguments;
    const bool looks = sim_stops(arguments) || arguments->dump != 0;
    const bool several = arguments->many || arguments->sweep != NULL;
    const char *text = NULL;

    if (verify_flaw(arguments, given) != NULL)
        text = verify_flaw(arguments, given);
    else if (arguments->sweep != NULL && sweep_flaw(arguments) != NULL)
        text = sweep_flaw(arguments);
    else if (sim_inspects(arguments) && (arguments->many || sim_is_folder(arguments->replay) ||
                                         arguments->pack != NULL || arguments->check_determinism))
        text = "--exec, --stacks and --gdb are for one run: give --seed or --replay PLAN, without "
               "--pack and --check-determinism";
    else if (coverage_flaw(arguments) != NULL)
        text = coverage_flaw(arguments);
    else if (bundle_flaw(arguments) != NULL)
        text = bundle_flaw(arguments);
    else if (arguments->many && (given & SIM_GIVEN_SEED) != 0)
        text = "--seed and --seeds exclude each other: give one run or a range";
    else if (arguments->replay != NULL &&
             (arguments->many || given != 0 || arguments->scenario_name != NULL))
        text = "--replay takes the run from the plan, so it cannot be combined with --seed, "
               "--seeds, --scenario, --host, --nodes, --ops, --faults and the like";
    else if (arguments->strict && arguments->replay == NULL)
        text = "--strict is for a replay: give --replay PLAN";
    else if (arguments->many && arguments->record != NULL)
        text = "--record is for one run: give --seed, not --seeds";
    else if (arguments->check_determinism &&
             (arguments->record != NULL || arguments->replay != NULL))
        text = "--check-determinism cannot be combined with --record and --replay";
    else if (arguments->many && arguments->trace != NULL)
        text = "--trace is for one run: give --seed, not --seeds";
    else if (arguments->many && arguments->html != NULL)
        text = "--html is for one run: give --seed, not --seeds";
    else if (arguments->branches &&
             (arguments->many || arguments->check_determinism || sim_is_folder(arguments->replay)))
        text = "--branch is for one run: give --seed or --replay PLAN, without --check-determinism";
    else if (arguments->many && looks)
        text = "--until and --dump are for one run: give --seed, not --seeds";
    else if (arguments->known != NULL && !several && arguments->verify == NULL &&
             arguments->replay == NULL && programs_of(&arguments->options) == NULL)
        text = "--known is for many runs: give --seeds A..B, or --replay FOLDER";
    else if (arguments->keep_going && !several)
        text = "--keep-going is for many runs: give --seeds A..B";
    else if (arguments->check_determinism &&
             (arguments->trace != NULL || arguments->html != NULL || looks))
        text = "--check-determinism cannot be combined with --trace, --html, --until and --dump";
    else if ((arguments->history != NULL || arguments->keep != NULL) &&
             arguments->check_determinism)
        text = "--check-determinism cannot be combined with --history and --keep";
    else if ((arguments->history != NULL || arguments->keep != NULL) &&
             (arguments->many || sim_is_folder(arguments->replay)))
        text = "--history and --keep are for one run: give --seed or --replay PLAN";
    else if (arguments->cost && (arguments->check_determinism || sim_inspects(arguments)))
        text = "--cost cannot be combined with --check-determinism, --exec, --stacks and --gdb";
    else if (arguments->json && arguments->dump != 0)
        text = "--dump prints text, and cannot be combined with --json";
    if (text != NULL) {
        sim_complain(program, "%s", text);
        return false;
    }
    if (!files_differ(program))
        return false;
    struct octo_plan plan;
    if ((arguments->record != NULL || arguments->pack != NULL || arguments->check_determinism ||
         arguments->sweep != NULL) &&
        arguments->scenario_name != NULL && !octo_plan_named(&plan, arguments->scenario_name)) {
        sim_complain(program, OCTO_PLAN_NAMED_WANTS ", not '%s'",
                     quote(arguments->scenario_name).text);
        return false;
    }
    if (arguments->dump > arguments->options.node_count) {
        sim_complain(program, "--dump needs a node of the cluster, 1 to %u, not '%u'",
                     arguments->options.node_count, arguments->dump);
        return false;
    }
    return true;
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
    if (programs != NULL && programs->ignored != NULL && !arguments->quiet)
        sim_complain(program, "note: these parts of the compose file have no effect: %s",
                     programs->ignored);
    if (programs != NULL && arguments->options.tuning.rot_target != OCTO_SIM_ROT_DRAWN &&
        !arguments->quiet)
        sim_complain(program, "note: 'rot-target' has no effect on programs; use 'rot-files' in "
                              "the section 'programs'");
    if ((*given & SIM_GIVEN_SEED) == 0 && !arguments->many && arguments->sweep == NULL) {
        arguments->many = true;
        arguments->first = 1;
        arguments->last = seeds;
    }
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
                     quote(wanted->keep).text, strerror(errno));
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

void sim_avoidances_take(struct sim_arguments *arguments)
{
    arguments->options.tuning.engine_values[SCENARIO_NUMBER] =
        arguments->scenario.options.tuning.engine_values[SCENARIO_NUMBER];
}

/* One seed or plan makes the run that it makes among many. Its failure is never expected. */
static bool single_avoids(struct sim_program *program)
{
    struct sim_arguments *const arguments = &program->arguments;
    char error[SIM_KNOWN_ERROR_BYTES];
    const bool plan = arguments->replay != NULL && !sim_is_folder(arguments->replay);

    if (arguments->known == NULL || (arguments->scenario_name == NULL && !plan) ||
        arguments->many || arguments->sweep != NULL ||
        sim_known_avoid_file(arguments->known, plan ? NULL : &arguments->scenario,
                             arguments->quiet ? NULL : program->name, error))
        return true;
    sim_complain(program, "%s", error);
    return false;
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
    if (arguments->shown || arguments->list_scenarios || arguments->init != NULL)
        return true;
    programs_inspection = (struct programs_inspection){.output_count = 0};
    if (arguments->scenario_name != NULL && !take_scenario(program, argc, argv, &given))
        return false;
    if (!octo_sim_host_narrow(&arguments->options, error)) {
        sim_complain(program, "%s", error);
        return false;
    }
    if (!is_consistent(program, given) || !single_avoids(program))
        return false;
    sim_avoidances_take(arguments);
    char note[SIM_FAULTS_NOTE_BYTES];
    if (!arguments->quiet && sim_faults_note(&arguments->options, given, note))
        sim_complain(program, "%s", note);
    if (arguments->check_determinism && arguments->options.host == OCTO_SIM_HOST_PROGRAMS)
        arguments->calls = arguments->memory_hash = true;
    return arguments->replay != NULL || arguments->verify != NULL || sim_inspection_fits(program);
}
