/* The command line of the minimizer. */
#include "common/command/command.h"
#include "sim/min/program.h"

#include <stdarg.h>
#include <stdlib.h>
#include <unistd.h>

#define SECONDS_DEFAULT 60u

static const char *called = "octo-min"; /* as it is started */
const char *min_simulator = "octo-sim";

void min_complain(const char *format, ...)
{
    va_list list;
    va_start(list, format);
    fprintf(stderr, "%s: ", called);
    vfprintf(stderr, format, list);
    fputc('\n', stderr);
    va_end(list);
}

/* Every flag, as common/command/line.h has them; SEED to UNBOUNDED say which run it is. */
#define MIN_FLAGS(F)                                                                               \
    F(SEED, "seed", "N", 0, "the run: 0 to 18446744073709551615 (default 1)")                      \
    F(SCENARIO, "scenario", "NAME", 0,                                                             \
      "the scenario that it belongs to, as octo-sim has it: a name or a file; the flags below go " \
      "over what it says")                                                                         \
    F(HOST, "host", "HOST", 0, "kernel, server or any: as octo-sim has it")                        \
    F(NODES, "nodes", "N", 0, "voters in the cluster: 1 to 15 (default 5)")                        \
    F(OPS, "ops", "N", 0, "client operations: 1 to 100000 (default 1000)")                         \
    F(FAULTS, "faults", "MIX", 0, "swarm (default); none; all; disk: as octo-sim has it")          \
    F(IO_ERRORS, "io-errors", "PERCENT", 0, "as octo-sim has it: 1 to 50")                         \
    F(CRASH_CYCLES, "crash-cycles", "N", 0, "as octo-sim has it: 1 to 100")                        \
    F(FILE_SYSTEM, "file-system", "PROFILE", 0, "as octo-sim has it: " OCTO_FS_PROFILE_NAMES)      \
    F(MACHINE_MEMORY, "machine-memory", "SIZE", 0, "as octo-sim has it: 64KiB to 256MiB")          \
    F(UNBOUNDED, "unbounded", "", 0, "as octo-sim has it")                                         \
    F(OUTPUT, "output", "PLAN", 'o', "write the plan there, not to standard output")               \
    F(HTML, "html", "FILE", 0, "write the shortest plan's run as a page to look at")               \
    F(SAME_SEED, "same-seed", "", 0,                                                               \
      "never move to another run, even if it fails in the same way and is much shorter")           \
    F(JOBS, "jobs", "N", 0, "processes: 1 to 64 (default: one a core)")                            \
    F(FOR, "for", "SECONDS", 0,                                                                    \
      "stop after so long with the best so far: 1 to 86400, or 0: when nothing helps any more "    \
      "(default 60)")                                                                              \
    F(JSON, "json", "", 0, "one JSON object with the figures, instead of the report")              \
    F(QUIET, "quiet", "", 'q', "no report, only the plan")                                         \
    F(HELP, "help", "", 'h', "show this text")                                                     \
    F(VERSION, "version", "", 0, "show the version")

enum { MIN_FLAGS(LINE_ROW) };
enum flag { MIN_FLAGS(LINE_FLAG_CODE) };
static const struct option flags[] = {MIN_FLAGS(LINE_OPTION){NULL, 0, NULL, 0}};

static const char intro[] =
    "\n"
    "Takes a run that violates a property, from its seed or its plan, and looks for the shortest\n"
    "plan with the same failure: fewer nodes, fewer faults, and only the client operations that\n"
    "it needs. Prints the plan, with commands and faults that you can edit, and its story,\n"
    "which marks the point of no return: the time from which the failure was nearly certain.\n"
    "\n"
    "Flags (never abbreviated; --flag VALUE or --flag=VALUE):\n";

static const char ending[] =
    "\n"
    "Ctrl-C stops the search and leaves the best so far. The result does not depend on --jobs,\n"
    "nor, unless time runs out, on the speed of the machine.\n"
    "\n"
    "Exit status: 0 a plan was made; 1 the run breaks nothing; 2 bad usage or bad input; 3 the\n"
    "minimizer itself failed.\n";

static void help_print(FILE *out)
{
    fprintf(out, "usage: %s [--seed N] [--nodes N] [--ops N] [--faults MIX] [FLAG]...\n", called);
    fprintf(out, "       %s PLAN [FLAG]...\n", called);
    fputs(intro, out);
    MIN_FLAGS(LINE_HELP)
    fputs(ending, out);
}

/* format has one %s, for word. */
static _Noreturn void refuse(const char *format, const char *word)
{
    min_complain(format, word);
    exit(EXIT_USAGE);
}

static uint64_t number(const struct line *line, uint64_t least, uint64_t most)
{
    uint64_t value;
    if (command_number(line->value, least, most, &value))
        return value;
    min_complain("--%s wants a whole number from %llu to %llu, not '%.60s'",
                 command_flag_name(flags, line->word), (unsigned long long)least,
                 (unsigned long long)most, line->value);
    exit(EXIT_USAGE);
}

static void machine_memory(struct octo_sim_tuning *tuning, const char *value)
{
    uint64_t *const bytes = &tuning->values[OCTO_TUNE_MACHINE_MEMORY];

    if (!command_measure(value, COMMAND_BYTES, bytes) || *bytes < 65536 || *bytes > 268435456)
        refuse("--machine-memory wants a size from 64KiB to 256MiB, as in 4MiB, not '%.60s'",
               value);
    tuning->set |= 1ull << OCTO_TUNE_MACHINE_MEMORY;
}

static void flag_take(struct arguments *arguments, const struct line *line, bool *run_given)
{
    struct octo_sim_options *options = &arguments->options;

    *run_given = *run_given || (line->flag >= FLAG_SEED && line->flag <= FLAG_UNBOUNDED);
    switch ((enum flag)line->flag) {
    case FLAG_SEED:
        options->seed = number(line, 0, UINT64_MAX);
        break;
    case FLAG_SCENARIO:
        arguments->scenario = line->value;
        break;
    case FLAG_HOST:
        if (!octo_sim_host_parse(line->value, &options->host))
            refuse("--host wants kernel, server or any, not '%.60s'", line->value);
        break;
    case FLAG_NODES:
        options->node_count = (uint32_t)number(line, 1, OCTO_SIM_NODES_MAX);
        options->tuning.node_counts = 0;
        break;
    case FLAG_OPS:
        options->operations = (uint32_t)number(line, 1, 100000);
        break;
    case FLAG_FAULTS:
        if (!octo_sim_faults_parse(line->value, &options->faults))
            refuse("--faults wants swarm, none, all or disk, not '%.60s'", line->value);
        break;
    case FLAG_IO_ERRORS:
        options->io_error_ppm = (uint32_t)number(line, 1, 50) * 10000;
        break;
    case FLAG_CRASH_CYCLES:
        options->crash_cycles = (uint32_t)number(line, 1, 100);
        break;
    case FLAG_FILE_SYSTEM:
        if (!octo_fs_profile_parse(line->value, &options->tuning.file_system))
            refuse("--file-system wants " OCTO_FS_PROFILE_NAMES ", not '%.60s'", line->value);
        break;
    case FLAG_MACHINE_MEMORY:
        machine_memory(&options->tuning, line->value);
        break;
    case FLAG_UNBOUNDED:
        options->unbounded = true;
        break;
    case FLAG_OUTPUT:
        arguments->output = line->value;
        break;
    case FLAG_HTML:
        arguments->html = line->value;
        break;
    case FLAG_SAME_SEED:
        arguments->same_seed = true;
        break;
    case FLAG_JOBS:
        arguments->jobs = (uint32_t)number(line, 1, 64);
        break;
    case FLAG_FOR:
        arguments->seconds = (uint32_t)number(line, 0, 86400);
        break;
    case FLAG_JSON:
        arguments->json = true;
        break;
    case FLAG_QUIET:
        arguments->quiet = true;
        break;
    case FLAG_HELP:
        help_print(stdout);
        exit(EXIT_OK);
    case FLAG_VERSION:
        printf("%s %s\n", called, OCTO_VERSION);
        exit(EXIT_OK);
    }
}

/* Every flag, over what the options are before. */
static void take_all(struct arguments *arguments, int argc, char **argv, bool *run_given)
{
    struct line line = {.argc = argc, .argv = argv, .options = flags, .letters = "+:o:qh"};

    arguments->plan = NULL;
    for (enum line_found found; (found = line_next(&line)) != LINE_END;) {
        if (found == LINE_FLAG)
            flag_take(arguments, &line, run_given);
        else if (found == LINE_NO_VALUE)
            refuse("%.60s wants a value; see --help", line.word);
        else if (found == LINE_UNKNOWN && line.letter == 0)
            refuse("unknown flag '%.60s' (flags are never abbreviated); see --help", line.word);
        else if (found == LINE_UNKNOWN || found == LINE_VALUED)
            refuse("%s", "unknown flag; see --help");
        else if (arguments->plan != NULL)
            refuse("unexpected argument '%.60s': one plan, then flags; see --help", line.word);
        else
            arguments->plan = line.word;
    }
}

/* Returns whether this is a user's program. */
static bool name_take(int argc, char **argv, const struct octo_machine *machine)
{
    static char name[256];
    const char *const slash = argc > 0 ? strrchr(argv[0], '/') : NULL;
    const char *const own = slash != NULL ? slash + 1 : argv[0];

    if (argc > 0 && (machine != &octo_machine_kv || strncmp(own, "octo-", strlen("octo-")) != 0)) {
        (void)snprintf(name, sizeof name, "%s min", own);
        called = name;
        min_simulator = argv[0];
    }
    return called == name;
}

void min_arguments_parse(struct arguments *arguments, int argc, char **argv,
                         const struct octo_machine *machine)
{
    const long cores = sysconf(_SC_NPROCESSORS_ONLN);
    bool run_given = false;

    *arguments =
        (struct arguments){.options = octo_sim_options_default(),
                           .jobs = cores < 1 ? 1 : (uint32_t)octo_min_u64(64, (uint64_t)cores),
                           .seconds = SECONDS_DEFAULT};
    arguments->users = name_take(argc, argv, machine);
    arguments->options.host = OCTO_SIM_HOST_USUAL;
    take_all(arguments, argc, argv, &run_given);
    if (arguments->plan != NULL && run_given)
        refuse("%s",
               "the plan says which run it is: it goes without --seed, --nodes, --ops and the "
               "like");
    if (arguments->html != NULL &&
        ((arguments->output != NULL && command_same_file(arguments->html, arguments->output)) ||
         (arguments->plan != NULL && command_same_file(arguments->html, arguments->plan))))
        refuse("--html wants a file of its own, not '%.60s'", arguments->html);
    char error[OCTO_SCENARIO_ERROR_BYTES];
    if (arguments->scenario != NULL) {
        struct octo_scenario scenario;
        if (!octo_scenario_load(arguments->scenario, &scenario, error))
            refuse("%s", error);
        arguments->options = scenario.options;
        take_all(arguments, argc, argv, &run_given);
    }
    if (!octo_sim_host_narrow(&arguments->options, error))
        refuse("%s", error);
    /* This fixes the host, which then stays the same while the search tries other seeds. */
    octo_sim_options_seed(&arguments->options, arguments->options.seed);
}
