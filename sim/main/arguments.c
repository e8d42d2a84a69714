#include "sim/main/arguments.h"

#include "sim/main/folder.h"
#include "sim/plan/values.h"
#include "sim/scenario/programs.h"
#include "common/command/command.h"

#include <errno.h>
#include <stdarg.h>
#include <stdlib.h>
#include <sys/stat.h>

#define OPERATIONS_MAX 100000u
#define QUOTED_BYTES   72u

/* Flags that say which run it is: a plan says that itself. */
#define GIVEN_SEED 1u
#define GIVEN_RUN  2u

enum { SIM_FLAGS(LINE_ROW) };
enum flag { SIM_FLAGS(LINE_FLAG_CODE) };
static const struct option options[] = {SIM_FLAGS(LINE_OPTION){NULL, 0, NULL, 0}};

void sim_complain(const struct sim_program *program, const char *format, ...)
{
    va_list list;
    va_start(list, format);
    fprintf(stderr, "%s: ", program->name);
    vfprintf(stderr, format, list);
    fputc('\n', stderr);
    va_end(list);
}

/* The user's word, fit for one line of a message. */
struct quoted {
    char text[QUOTED_BYTES];
};

static struct quoted quote(const char *word)
{
    struct quoted quoted;
    (void)command_quote(word, quoted.text, sizeof quoted.text);
    return quoted;
}

static bool number(const struct sim_program *program, const struct line *line, uint64_t minimum,
                   uint64_t maximum, uint64_t *value)
{
    if (command_number(line->value, minimum, maximum, value))
        return true;
    sim_complain(program, "--%s wants a whole number from %llu to %llu, not '%s'",
                 command_flag_name(options, line->word), (unsigned long long)minimum,
                 (unsigned long long)maximum, quote(line->value).text);
    return false;
}

static bool small_number(const struct sim_program *program, const struct line *line,
                         uint32_t maximum, uint32_t *value)
{
    uint64_t wide;
    if (!number(program, line, 1, maximum, &wide))
        return false;
    *value = (uint32_t)wide;
    return true;
}

static bool seed_range(struct sim_program *program, const char *value)
{
    struct sim_arguments *arguments = &program->arguments;
    if (command_range(value, UINT64_MAX, &arguments->first, &arguments->last))
        return arguments->many = true;
    sim_complain(program,
                 "--seeds wants A..B with whole numbers A <= B up to %llu, as in 1..1000, not '%s'",
                 (unsigned long long)UINT64_MAX, quote(value).text);
    return false;
}

static bool fault_mix(struct sim_program *program, const char *value)
{
    if (octo_sim_faults_parse(value, &program->arguments.options.faults))
        return true;
    sim_complain(program, "--faults wants swarm, none, all or disk, not '%s'", quote(value).text);
    return false;
}

static bool host(struct sim_program *program, const char *value)
{
    if (octo_sim_host_parse(value, &program->arguments.options.host))
        return true;
    sim_complain(program, "--host wants kernel, server or any, not '%s'", quote(value).text);
    return false;
}

static bool machine_memory(struct sim_program *program, const char *value)
{
    struct octo_sim_tuning *tuning = &program->arguments.options.tuning;
    uint64_t bytes = 0;

    if (command_measure(value, COMMAND_BYTES, &bytes) && bytes >= 65536 && bytes <= 268435456) {
        tuning->set |= 1ull << OCTO_TUNE_MACHINE_MEMORY;
        tuning->values[OCTO_TUNE_MACHINE_MEMORY] = bytes;
        return true;
    }
    sim_complain(program,
                 "--machine-memory wants a size from 64KiB to 256MiB, as in 4MiB, not '%s'",
                 quote(value).text);
    return false;
}

static bool file_system(struct sim_program *program, const char *value)
{
    if (octo_fs_profile_parse(value, &program->arguments.options.tuning.file_system))
        return true;
    sim_complain(program, "--file-system wants " OCTO_FS_PROFILE_NAMES ", not '%s'",
                 quote(value).text);
    return false;
}

static bool branch(struct sim_program *program, const char *value)
{
    struct sim_arguments *arguments = &program->arguments;
    const size_t length = strcspn(value, ":");
    char time[32];

    (void)snprintf(time, sizeof time, "%.*s", (int)octo_min_u64(length, sizeof time), value);
    if (length < sizeof time && value[length] == ':' &&
        command_measure(time, COMMAND_TIME, &arguments->branch_ns) &&
        arguments->branch_ns <= PLAN_TIME_MAX &&
        command_number(value + length + 1, 0, UINT64_MAX, &arguments->branch_seed))
        return arguments->branches = true;
    sim_complain(program,
                 "--branch wants a virtual time up to " PLAN_TIME_MAX_TEXT
                 " and a seed, as in 1.5s:7, not '%s'",
                 quote(value).text);
    return false;
}

static bool file_name(const struct sim_program *program, const struct line *line, const char **path)
{
    *path = line->value;
    if (line->value[0] == '\0')
        sim_complain(program, "--%s wants the name of a file, or - for standard %s",
                     command_flag_name(options, line->word),
                     line->flag == FLAG_REPLAY ? "input" : "output");
    return line->value[0] != '\0';
}

static bool flag_take(struct sim_program *program, const struct line *line, uint32_t *given)
{
    struct sim_arguments *arguments = &program->arguments;

    switch ((enum flag)line->flag) {
    case FLAG_SEED:
        *given |= GIVEN_SEED;
        return number(program, line, 0, UINT64_MAX, &arguments->options.seed);
    case FLAG_SEEDS:
        return seed_range(program, line->value);
    case FLAG_KEEP_GOING:
        return arguments->keep_going = true;
    case FLAG_KNOWN:
        arguments->known = line->value;
        return true;
    case FLAG_SCENARIO:
        arguments->scenario_name = line->value;
        return true;
    case FLAG_LIST_SCENARIOS:
        return arguments->list_scenarios = true;
    case FLAG_HOST:
        *given |= GIVEN_RUN;
        return host(program, line->value);
    case FLAG_NODES:
        *given |= GIVEN_RUN;
        arguments->options.tuning.node_counts = 0;
        return small_number(program, line, OCTO_SIM_NODES_MAX, &arguments->options.node_count);
    case FLAG_OPS:
        *given |= GIVEN_RUN;
        return small_number(program, line, OPERATIONS_MAX, &arguments->options.operations);
    case FLAG_FAULTS:
        *given |= GIVEN_RUN;
        return fault_mix(program, line->value);
    case FLAG_IO_ERRORS:
        *given |= GIVEN_RUN;
        if (!small_number(program, line, 50, &arguments->options.io_error_ppm))
            return false;
        arguments->options.io_error_ppm *= 10000;
        return true;
    case FLAG_CRASH_CYCLES:
        *given |= GIVEN_RUN;
        return small_number(program, line, 100, &arguments->options.crash_cycles);
    case FLAG_UNBOUNDED:
        *given |= GIVEN_RUN;
        return arguments->options.unbounded = true;
    case FLAG_MACHINE_MEMORY:
        *given |= GIVEN_RUN;
        return machine_memory(program, line->value);
    case FLAG_FILE_SYSTEM:
        *given |= GIVEN_RUN;
        return file_system(program, line->value);
    case FLAG_TRACE:
        return file_name(program, line, &arguments->trace);
    case FLAG_HTML:
        return file_name(program, line, &arguments->html);
    case FLAG_RECORD:
        return file_name(program, line, &arguments->record);
    case FLAG_REPLAY:
        return file_name(program, line, &arguments->replay);
    case FLAG_STRICT:
        return arguments->strict = true;
    case FLAG_BRANCH:
        return branch(program, line->value);
    case FLAG_UNTIL:
        return number(program, line, 1, UINT64_MAX, &arguments->until);
    case FLAG_DUMP:
        return small_number(program, line, OCTO_SIM_NODES_MAX, &arguments->dump);
    case FLAG_HISTORY:
        programs_inspection.history = line->value;
        return true;
    case FLAG_KEEP:
        programs_inspection.keep = line->value;
        return true;
    case FLAG_SWEEP:
        return file_name(program, line, &arguments->sweep);
    case FLAG_CALLS:
        return programs_inspection.calls = true;
    case FLAG_MEMORY_HASH:
        return programs_inspection.memory = true;
    case FLAG_CHECK_DETERMINISM:
        return arguments->check_determinism = true;
    case FLAG_COUNTERS:
        return arguments->counters = true;
    case FLAG_JSON:
        return arguments->json = true;
    case FLAG_QUIET:
        return arguments->quiet = true;
    case FLAG_HELP:
        return arguments->help = true;
    case FLAG_VERSION:
        return arguments->version = true;
    }
    octo_assert(false);
}

static void refuse(const struct sim_program *program, const struct line *line,
                   enum line_found found)
{
    const char *name = command_flag_name(options, line->word);

    if (found == LINE_WORD)
        sim_complain(program, "unexpected argument '%s': everything is given by flags; see --help",
                     quote(line->word).text);
    else if (name == NULL)
        sim_complain(program, "unknown flag '%s' (flags are never abbreviated); see --help",
                     quote(line->word).text);
    else
        sim_complain(program, "--%s %s; see --help", name,
                     found == LINE_NO_VALUE ? "wants a value" : "takes no value");
}

/* What is written must not take the place of what is read or written, too. */
static bool files_differ(const struct sim_program *program)
{
    const struct sim_arguments *arguments = &program->arguments;
    const char *const files[] = {arguments->replay, arguments->record, arguments->trace,
                                 arguments->html, programs_inspection.history};

    for (size_t i = 0; i < sizeof files / sizeof files[0]; i++) {
        for (size_t j = 0; j < i; j++) {
            if (files[i] == NULL || files[j] == NULL || strcmp(files[i], "-") == 0 ||
                !command_same_file(files[i], files[j]))
                continue;
            sim_complain(program,
                         "'%s' is named twice: --replay, --record, --trace and --html want a "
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
        arguments->options.tuning.kinds[OCTO_FAULT_CRASH_AT_IO] != OCTO_SIM_KIND_ON)
        return "--sweep needs a scenario with 'host: programs', and with 'crash-at-io: on' in its "
               "section 'faults'";
    if (arguments->record != NULL || arguments->trace != NULL || arguments->html != NULL ||
        arguments->until != UINT64_MAX || arguments->dump != 0 || arguments->branches ||
        arguments->check_determinism || programs_inspection.history != NULL ||
        programs_inspection.keep != NULL)
        return "--sweep makes many runs: to record or inspect one, replay the plan that it writes";
    return NULL;
}

static bool is_consistent(const struct sim_program *program, uint32_t given)
{
    const struct sim_arguments *arguments = &program->arguments;
    const bool looks = arguments->until != UINT64_MAX || arguments->dump != 0;
    const bool several = arguments->many || arguments->sweep != NULL;
    const char *text = NULL;

    if (arguments->sweep != NULL && sweep_flaw(arguments) != NULL)
        text = sweep_flaw(arguments);
    else if (arguments->many && (given & GIVEN_SEED) != 0)
        text = "--seed and --seeds exclude each other: give one run or a range";
    else if (arguments->replay != NULL &&
             (arguments->many || given != 0 || arguments->scenario_name != NULL))
        text = "--replay takes the run from the plan: it goes without --seed, --seeds, --scenario, "
               "--host, --nodes, --ops, --faults and the like";
    else if (arguments->strict && arguments->replay == NULL)
        text = "--strict is for a replay: give --replay PLAN";
    else if (arguments->many && arguments->record != NULL)
        text = "--record is for one run: give --seed, not --seeds";
    else if (arguments->check_determinism &&
             (arguments->record != NULL || arguments->replay != NULL))
        text = "--check-determinism goes without --record and --replay";
    else if (arguments->many && arguments->trace != NULL)
        text = "--trace is for one run: give --seed, not --seeds";
    else if (arguments->many && arguments->html != NULL)
        text = "--html is for one run: give --seed, not --seeds";
    else if (arguments->branches &&
             (arguments->many || arguments->check_determinism || sim_is_folder(arguments->replay)))
        text = "--branch is for one run: give --seed or --replay PLAN, without --check-determinism";
    else if (arguments->many && looks)
        text = "--until and --dump are for one run: give --seed, not --seeds";
    else if (arguments->known != NULL && !several && !sim_is_folder(arguments->replay))
        text = "--known is for many runs: give --seeds A..B, or --replay FOLDER";
    else if (arguments->keep_going && !several)
        text = "--keep-going is for many runs: give --seeds A..B";
    else if (arguments->check_determinism &&
             (arguments->trace != NULL || arguments->html != NULL || looks))
        text = "--check-determinism goes without --trace, --html, --until and --dump";
    else if ((programs_inspection.history != NULL || programs_inspection.keep != NULL) &&
             (arguments->many || arguments->check_determinism || sim_is_folder(arguments->replay)))
        text = "--history and --keep are for one run: give --seed or --replay PLAN";
    else if (arguments->json && arguments->dump != 0)
        text = "--dump is for people: it goes without --json";
    if (text != NULL) {
        sim_complain(program, "%s", text);
        return false;
    }
    if (!files_differ(program))
        return false;
    struct octo_plan plan;
    if ((arguments->record != NULL || arguments->check_determinism || arguments->sweep != NULL) &&
        arguments->scenario_name != NULL && !octo_plan_named(&plan, arguments->scenario_name)) {
        sim_complain(program, OCTO_PLAN_NAMED_WANTS ", not '%s'",
                     quote(arguments->scenario_name).text);
        return false;
    }
    if (arguments->dump > arguments->options.node_count) {
        sim_complain(program, "--dump wants a node of the cluster, 1 to %u, not '%u'",
                     arguments->options.node_count, arguments->dump);
        return false;
    }
    return true;
}

/* Every flag, over what the options are before; false: one was refused. */
static bool take_all(struct sim_program *program, int argc, char **argv, uint32_t *given)
{
    struct line line = {.argc = argc, .argv = argv, .options = options, .letters = "+:qh"};

    while (!program->arguments.help && !program->arguments.version) {
        const enum line_found found = line_next(&line);
        if (found == LINE_END)
            return true;
        if (found != LINE_FLAG) {
            refuse(program, &line, found);
            return false;
        }
        if (!flag_take(program, &line, given))
            return false;
    }
    return true;
}

/* The scenario that the flags name; then the flags once more, over its options, so that their order
 * is of no account. */
static bool take_scenario(struct sim_program *program, int argc, char **argv, uint32_t *given)
{
    struct sim_arguments *arguments = &program->arguments;
    char error[OCTO_SCENARIO_ERROR_BYTES];
    uint32_t seeds = 0;

    if (!octo_scenario_load(arguments->scenario_name, &arguments->scenario, error) ||
        !octo_scenario_seeds(arguments->scenario.seeds, &seeds, error)) {
        sim_complain(program, "%s", error);
        return false;
    }
    arguments->options = arguments->scenario.options;
    if (!take_all(program, argc, argv, given))
        return false;
    if ((*given & GIVEN_SEED) == 0 && !arguments->many && arguments->sweep == NULL) {
        arguments->many = true;
        arguments->first = 1;
        arguments->last = seeds;
    }
    return true;
}

bool sim_inspection_fits(const struct sim_program *program)
{
    struct programs_inspection *const wanted = &programs_inspection;
    const bool programs = program->arguments.options.host == OCTO_SIM_HOST_PROGRAMS;

    if (!programs &&
        (wanted->calls || wanted->memory || wanted->history != NULL || wanted->keep != NULL)) {
        sim_complain(
            program,
            "--history, --keep, --calls and --memory-hash are for scenarios with 'host: programs'");
        return false;
    }
    if (wanted->keep != NULL && mkdir(wanted->keep, 0777) != 0) {
        sim_complain(program, "cannot make the folder '%s': %s; --keep wants a new one",
                     quote(wanted->keep).text, strerror(errno));
        return false;
    }
    wanted->cores = program->arguments.dump;
    wanted->calls |= programs && program->arguments.check_determinism;
    wanted->memory |= programs && program->arguments.check_determinism;
    return true;
}

bool sim_arguments_parse(struct sim_program *program, int argc, char **argv)
{
    struct sim_arguments *arguments = &program->arguments;
    char error[OCTO_SCENARIO_ERROR_BYTES];
    uint32_t given = 0;

    *arguments = (struct sim_arguments){.options = octo_sim_options_default(), .until = UINT64_MAX};
    arguments->options.host = OCTO_SIM_HOST_USUAL;
    if (!take_all(program, argc, argv, &given))
        return false;
    if (arguments->help || arguments->version || arguments->list_scenarios)
        return true;
    if (arguments->scenario_name != NULL && !take_scenario(program, argc, argv, &given))
        return false;
    if (!octo_sim_host_narrow(&arguments->options, error)) {
        sim_complain(program, "%s", error);
        return false;
    }
    return is_consistent(program, given) &&
           (arguments->replay != NULL || sim_inspection_fits(program));
}
