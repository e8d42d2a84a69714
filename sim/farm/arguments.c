#include "sim/farm/arguments.h"

#include "common/command/command.h"
#include "sim/farm/host.h"

#include <limits.h>
#include <stdarg.h>
#include <stdlib.h>
#include <unistd.h>

#define SHARDS_MAX 1000000u

enum { FARM_FLAGS(LINE_ROW) };
enum flag { FARM_FLAGS(LINE_FLAG_CODE) };
static const struct option options[] = {FARM_FLAGS(LINE_OPTION){NULL, 0, NULL, 0}};

static const char *called = "octo-farm";

void farm_call(const char *name)
{
    called = name;
}

const char *farm_called(void)
{
    return called;
}

const char *farm_anywhere(const char *path)
{
    const size_t size = strlen(path);
    const bool file = strchr(path, '/') != NULL ||
                      (size > 5 && strcmp(path + size - 5, ".yaml") == 0); /* scenario.c */
    char *folder = file && path[0] != '/' ? getcwd(NULL, 0) : NULL;
    char *whole = NULL;

    if (folder == NULL)
        return path;
    if (asprintf(&whole, "%s/%s", folder, path + (strncmp(path, "./", 2) == 0 ? 2 : 0)) < 0)
        whole = NULL;
    free(folder);
    return whole != NULL ? whole : path;
}

void farm_complain(const char *format, ...)
{
    va_list list;
    va_start(list, format);
    fprintf(stderr, "%s: ", called);
    vfprintf(stderr, format, list);
    fputc('\n', stderr);
    va_end(list);
}

void farm_help_print(FILE *out)
{
    fprintf(
        out,
        "usage: %s [--scenario NAME]... [--seeds A..B] [--for TIME] [--db FILE] "
        "[FLAG]...\n"
        "       %s report [--ndjson FILE] [--junit FILE] [--html FILE [--pictures]] "
        "[FLAG]... DB\n"
        "       %s merge OUT IN...\n\n"
        "Runs many seeds of many scenarios in parallel. A run that crashes, hangs or needs too "
        "much\n"
        "memory is recorded as a failure. report prints the results of a database. merge combines\n"
        "the databases of shards, and says which shards are stopped or missing.\n\n"
        "Flags (never abbreviated; --flag VALUE or --flag=VALUE):\n",
        called, called, called);
    FARM_FLAGS(LINE_HELP)
    fprintf(
        out,
        "\nOCTO_SCENARIO_SEEDS in the environment is the count of seeds of every scenario, where "
        "neither\n--seeds nor --for is given.\n\n"
        "Exit status: 0 all properties held, or --known lists every failure; 1 one broke, or a "
        "run\n"
        "crashed, hung or grew too large, or more runs were excused than the scenario allows; 2 "
        "bad\n"
        "usage or bad input; 3 the farm itself failed, or was interrupted, or --require-complete\n"
        "found runs missing; 4 more checks were undecided than the scenario allows.\n");
}

uint64_t farm_seeds_whole(const struct farm_arguments *arguments, uint32_t scenario)
{
    if (arguments->for_ns != 0)
        return 0;
    if (arguments->ranged)
        return arguments->last - arguments->first + 1;
    return arguments->scenarios[scenario].seeds;
}

uint64_t farm_seeds_share(uint64_t whole, uint32_t shard, uint32_t shards)
{
    return whole < shard ? 0 : (whole - shard) / shards + 1;
}

static bool number(const struct line *line, uint64_t minimum, uint64_t maximum, uint64_t *value)
{
    if (command_number(line->value, minimum, maximum, value))
        return true;
    farm_complain("--%s wants a whole number from %llu to %llu, not '%.60s'",
                  command_flag_name(options, line->word), (unsigned long long)minimum,
                  (unsigned long long)maximum, line->value);
    return false;
}

static bool seed_range(struct farm_arguments *arguments, const char *word)
{
    if (command_range(word, FARM_SEED_MAX, &arguments->first, &arguments->last))
        return arguments->ranged = true;
    farm_complain("--seeds wants A..B with whole numbers A <= B up to %llu, not '%.60s'",
                  (unsigned long long)FARM_SEED_MAX, word);
    return false;
}

static bool duration(struct farm_arguments *arguments, const char *word)
{
    uint64_t value;
    const char *rest = command_digits(word, &value);
    if (rest != NULL && 0 < value && value <= 1000000 && strlen(rest) == 1) {
        const uint64_t unit = *rest == 's' ? 1 : *rest == 'm' ? 60 : *rest == 'h' ? 3600 : 0;
        arguments->for_ns = value * unit * OCTO_SECOND;
        if (unit != 0)
            return true;
    }
    farm_complain("--for wants a time as 90s, 10m or 2h, not '%.60s'", word);
    return false;
}

static bool shard(struct farm_arguments *arguments, const char *word)
{
    uint64_t number_of, count;
    const char *rest = command_digits(word, &number_of);
    if (rest != NULL && *rest == '/' && 1 <= number_of &&
        command_number(rest + 1, number_of, SHARDS_MAX, &count)) {
        arguments->shard = (uint32_t)number_of;
        arguments->shards = (uint32_t)count;
        return true;
    }
    farm_complain("--shard wants I/N with 1 <= I <= N, as in 2/4, not '%.60s'", word);
    return false;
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
        farm_complain("two scenarios are called '%s' and say different things: each wants a name "
                      "of its own",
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

static bool scenario_take(struct farm_arguments *arguments, const char *word)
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

static bool output(const struct line *line, const char **path)
{
    *path = line->value;
    if (line->value[0] == '\0')
        farm_complain("--%s wants the name of a file%s", command_flag_name(options, line->word),
                      line->flag == FLAG_DB || line->flag == FLAG_BASELINE ||
                              line->flag == FLAG_KNOWN || line->flag == FLAG_PLANS
                          ? ""
                          : ", or - for standard output");
    return line->value[0] != '\0';
}

static bool baseline_take(struct farm_arguments *arguments, const struct line *line)
{
    if (arguments->baseline_count < FARM_BASELINES_MAX)
        return output(line, &arguments->baselines[arguments->baseline_count++]);
    farm_complain("a farm takes at most %u baselines: merge them first", FARM_BASELINES_MAX);
    return false;
}

static bool known_take(struct farm_arguments *arguments, const struct line *line)
{
    char error[SIM_KNOWN_ERROR_BYTES];

    if (arguments->known_path != NULL) {
        farm_complain("--known takes one file");
        return false;
    }
    if (!output(line, &arguments->known_path))
        return false;
    if (sim_known_read(&arguments->known, line->value, error))
        return true;
    farm_complain("%s", error);
    return false;
}

static bool flag_take(struct farm_arguments *arguments, const struct line *line)
{
    uint64_t value = 0;

    switch ((enum flag)line->flag) {
    case FLAG_SCENARIO:
        return scenario_take(arguments, line->value);
    case FLAG_HOST:
        arguments->host_given = octo_sim_host_parse(line->value, &arguments->host);
        if (!arguments->host_given)
            farm_complain("--host wants kernel, server or any, not '%.60s'", line->value);
        return arguments->host_given;
    case FLAG_SEEDS:
        return seed_range(arguments, line->value);
    case FLAG_FOR:
        return duration(arguments, line->value);
    case FLAG_SHARD:
        return shard(arguments, line->value);
    case FLAG_JOBS:
        if (!number(line, 1, FARM_JOBS_MAX, &value))
            return false;
        arguments->jobs = (uint32_t)value;
        return true;
    case FLAG_BUDGET:
        if (!number(line, 1, 86400, &value))
            return false;
        arguments->budget_ns = value * OCTO_SECOND;
        return true;
    case FLAG_MEMORY:
        if (!number(line, 64, 65536, &value))
            return false;
        arguments->memory_bytes = value << 20;
        return true;
    case FLAG_MENDED:
        return arguments->mended = true;
    case FLAG_DB:
        return output(line, &arguments->db);
    case FLAG_BASELINE:
        return baseline_take(arguments, line);
    case FLAG_KNOWN:
        return known_take(arguments, line);
    case FLAG_PLANS:
        return output(line, &arguments->plans);
    case FLAG_MARKDOWN:
        return output(line, &arguments->outputs[FARM_MARKDOWN]);
    case FLAG_RELATIVE:
        return arguments->relative_paths = true;
    case FLAG_NDJSON:
        return output(line, &arguments->outputs[FARM_NDJSON]);
    case FLAG_JUNIT:
        return output(line, &arguments->outputs[FARM_JUNIT]);
    case FLAG_PAIRS:
        return output(line, &arguments->outputs[FARM_PAIRS]);
    case FLAG_HTML:
        return output(line, &arguments->outputs[FARM_HTML]);
    case FLAG_PICTURES:
        return arguments->pictures = true;
    case FLAG_REQUIRE_COMPLETE:
        return arguments->require_complete = true;
    case FLAG_LIST_SCENARIOS:
        return arguments->list_scenarios = true;
    case FLAG_QUIET:
        return arguments->quiet = true;
    case FLAG_HELP:
        return arguments->help = true;
    case FLAG_VERSION:
        return arguments->version = true;
    }
    octo_assert(false);
}

/* OCTO_SCENARIO_SEEDS, where neither --seeds nor --for is given. */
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

/* Whether an output would take the place of the database, or of a file that SQLite has beside it.
 */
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

/* No two outputs into one file, and none into the database: one would take the place of the other.
 */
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
            farm_complain("%s has the known failures: an output wants a file of its own", output);
            return false;
        }
        if (is_of_database(output, database) || is_of_baseline(arguments, output)) {
            farm_complain("%s is the database or of it: an output wants a file of its own", output);
            return false;
        }
        for (int j = 0; j < i; j++) {
            if (same_output(output, arguments->outputs[j])) {
                farm_complain("two outputs go to '%.60s': each wants a file of its own", output);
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

static bool finish(struct farm_arguments *arguments)
{
    const int files = arguments->file_count;
    const char *const page = arguments->outputs[FARM_HTML];
    if (!outputs_differ(arguments))
        return false;
    if (arguments->pictures && (page == NULL || strcmp(page, "-") == 0)) {
        farm_complain("--pictures wants --html FILE: they stand beside the page");
        return false;
    }
    if (arguments->command == FARM_MERGE && has_outputs(arguments)) {
        farm_complain("merge writes a database only: make the outputs from it with report");
        return false;
    }
    if (arguments->command == FARM_MERGE &&
        (arguments->require_complete || arguments->baseline_count != 0 ||
         arguments->known_path != NULL || arguments->plans != NULL)) {
        farm_complain("merge does not judge results: use --baseline, --known, --plans and "
                      "--require-complete with report");
        return false;
    }
    if (arguments->command == FARM_REPORT && files > 1 && arguments->files[1][0] == '-') {
        farm_complain("'%.60s' comes too late: flags stand before the name of the database",
                      arguments->files[1]);
        return false;
    }
    if (arguments->command == FARM_REPORT && files != 1) {
        farm_complain("report wants the name of one database");
        return false;
    }
    if (arguments->command == FARM_MERGE && files < 2) {
        farm_complain("merge wants the name of the new database and of those to join");
        return false;
    }
    if (arguments->command == FARM_RUN && files != 0) {
        farm_complain("unexpected argument '%.60s': runs are given by flags; see --help",
                      arguments->files[0]);
        return false;
    }
    if (arguments->mended && arguments->db == NULL) {
        farm_complain("--mended goes on with a database: name it with --db");
        return false;
    }
    for (uint32_t i = 0; i < arguments->scenario_count && !arguments->relative_paths; i++) {
        if (arguments->given[i] != NULL)
            arguments->given[i] = farm_anywhere(arguments->given[i]);
    }
    if (arguments->scenario_count == 0 && !scenario_add_all(arguments))
        return false;
    return (!arguments->host_given || hosts_override(arguments)) && environment(arguments);
}

/* Every flag, up to the first word: there the files begin. False: one was refused. */
static bool take_all(struct farm_arguments *arguments, struct line *line)
{
    while (!arguments->help && !arguments->version && !arguments->list_scenarios) {
        const enum line_found found = line_next(line);
        if (found == LINE_END)
            return true;
        if (found == LINE_WORD) {
            arguments->files = line->argv + line->next - 1;
            arguments->file_count = line->argc - line->next + 1;
            return true;
        }
        if (found == LINE_NO_VALUE && command_flag_name(options, line->word) != NULL) {
            farm_complain("%.60s wants a value; see --help", line->word);
            return false;
        }
        if (found != LINE_FLAG) {
            farm_complain("unknown flag '%.60s' (flags are never abbreviated); see --help",
                          line->word);
            return false;
        }
        if (!flag_take(arguments, line))
            return false;
    }
    return true;
}

bool farm_arguments_parse(struct farm_arguments *arguments, int argc, char **argv)
{
    struct line line = {.argc = argc, .argv = argv, .options = options, .letters = "+:qh"};

    *arguments =
        (struct farm_arguments){.first = 1,
                                .shard = 1,
                                .shards = 1,
                                .budget_ns = 60 * OCTO_SECOND,
                                .memory_bytes = (uint64_t)1 << 30,
                                .jobs = (uint32_t)octo_min_u64(farm_cpu_count(), FARM_JOBS_MAX)};
    if (argc > 1 && strcmp(argv[1], "report") == 0)
        arguments->command = FARM_REPORT;
    else if (argc > 1 && strcmp(argv[1], "merge") == 0)
        arguments->command = FARM_MERGE;
    if (arguments->command != FARM_RUN) { /* a line of its own, as if it were the program's name */
        line.argc--;
        line.argv++;
    }
    if (!take_all(arguments, &line))
        return false;
    return arguments->help || arguments->version || arguments->list_scenarios || finish(arguments);
}
