/* octo-sweep: tests every point at which a node's disk can fail, one after the other. */
#include "common/command/command.h"
#include "common/json/json.h"
#include "tools/sweep/points.h"

#include <stdlib.h>
#include <unistd.h>

enum { EXIT_HELD = 0, EXIT_BROKEN = 1, EXIT_USAGE = 2, EXIT_HARNESS = 3 };

static const struct {
    const struct sweep_scenario *scenario;
    octo_node_id affected;
} worlds[] = {{&sweep_one, 1}, {&sweep_three, 1}, {&sweep_three, 2}, {&sweep_three, 3}};

#define WORLDS (sizeof worlds / sizeof worlds[0])
#define ROWS   (WORLDS * SWEEP_CONFIG_COUNT * SWEEP_KIND_COUNT)

struct arguments {
    struct sweep_options options;
    enum sweep_kind only; /* SWEEP_KIND_COUNT: all */
    bool json;
};

static bool only_take(void *member, const char *name)
{
    enum sweep_kind *sweep = member;

    for (*sweep = 0; *sweep < SWEEP_KIND_COUNT; (*sweep)++) {
        if (strcmp(name, sweep_name(*sweep)) == 0)
            return true;
    }
    return false;
}

static bool nodes_take(void *member, const char *value)
{
    uint64_t *nodes = member;

    return command_number(value, 1, 3, nodes) && *nodes != 2;
}

static bool config_take(void *member, const char *name)
{
    enum sweep_config *config = member;

    for (*config = 0; *config < SWEEP_CONFIG_COUNT; (*config)++) {
        if (strcmp(name, sweep_config_name(*config)) == 0)
            return true;
    }
    return false;
}

#define INTO(field)                  COMMAND_INTO(struct arguments, field)
#define SWEEP_HELP(NAME, name, text) "\n" name "\t" text
#define SEE_HELP                     " (see octo-sweep --help)"

static const struct command_flag flags[] = {
    COMMAND_HEADING("What to run"),
    {"only", 0, "SWEEP", "run only one sweep:" SWEEP_SWEEPS(SWEEP_HELP), COMMAND_CUSTOM, INTO(only),
     .take = only_take, .wants = "fail, crash, twice, damage or mend"},
    {"point", 0, "N", "with --only, run only this point, and print its trace", COMMAND_NUMBER,
     INTO(options.point), 1, UINT64_MAX, .wants = "a number from 1 on"},
    {"nodes", 0, "N", "run only the workload for this number of nodes: 1 or 3", COMMAND_CUSTOM,
     INTO(options.nodes), .take = nodes_take, .wants = "1 or 3"},
    {"config", 0, "NAME",
     "run only one configuration: production (with the settings of octod) or basic (without)",
     COMMAND_CUSTOM, INTO(options.config), .take = config_take, .wants = "basic or production"},

    COMMAND_HEADING("How thoroughly"),
    {"split", 0, "", "alternate the configurations between rows, which halves the time",
     COMMAND_SWITCH, INTO(options.split)},
    {"quick", 0, "", "try only every 7th point", COMMAND_SWITCH, INTO(options.quick)},
    {"every", 0, "",
     "also try a power loss that leaves the cluster in a state that was already tested",
     COMMAND_SWITCH, INTO(options.every)},

    COMMAND_HEADING("Output"),
    {"failures", 0, "N", "print at most N failures for each row (default 10)", COMMAND_NUMBER,
     INTO(options.failures_max), 1, UINT64_MAX, .wants = "a number from 1 on"},
    {"json", 0, "", "print JSON instead of the table", COMMAND_SWITCH, INTO(json)},
};

static const struct command command = {
    .name = "octo-sweep",
    .usage = "octo-sweep [--only SWEEP] [--nodes N] [--config NAME | --split] [--quick] [--json]\n"
             "       octo-sweep --only SWEEP --point N",
    .about = "Tests the crash safety of Octo's log. It repeats one fixed workload on a simulated\n"
             "disk, with a fault at each possible point in turn. After each run, every node must\n"
             "have applied every acknowledged command exactly once, and in order.\n",
    .examples = "  %1$s --only crash --nodes 1 --quick\n",
    .notes = "Exit status:\n"
             "  0  every point passed\n"
             "  1  a point failed\n"
             "  2  bad usage\n"
             "  3  the program failed\n",
    .flags = flags,
    .flag_count = sizeof flags / sizeof flags[0],
    .refusals.unknown = "unknown flag %s" SEE_HELP,
    .refusals.unknown_letter = "unknown flag %s" SEE_HELP,
    .refusals.no_value = "%s needs a value" SEE_HELP,
    .refusals.valued = "%s takes no value" SEE_HELP,
    .refusals.unexpected = "unexpected \"%s\"" SEE_HELP,
    .refusals.bad_value = "--%s needs %s, not \"%s\"" SEE_HELP,
};

static int usage(const char *text)
{
    command_complain(&command, "%s" SEE_HELP, text);
    return EXIT_USAGE;
}

/* Returns an exit status, or -1 to go on. */
static int parse(struct arguments *arguments, int argc, char **argv)
{
    struct command_given given = {.words = NULL};
    const enum command_verdict verdict = command_parse(&command, argc, argv, arguments, &given);

    if (verdict != COMMAND_RUN)
        return verdict == COMMAND_SHOWN ? EXIT_HELD : EXIT_USAGE;
    if (arguments->options.point != 0 && arguments->only == SWEEP_KIND_COUNT)
        return usage("--point counts the points of a sweep: say which with --only");
    if (arguments->options.point != 0 && arguments->options.quick)
        return usage("--point and --quick exclude each other");
    if (arguments->options.split && arguments->options.config != SWEEP_CONFIG_COUNT)
        return usage("--split and --config exclude each other");
    return -1;
}

/* ---- The report ------------------------------------------------------------------------------ */

static void print_counts(const struct sweep_row *row)
{
    printf("  struck:");
    for (uint32_t kind = 0; kind < OCTO_CHANCE_COUNT; kind++) {
        if (row->faults[kind] > 0 && kind != OCTO_CHANCE_LATENCY)
            printf(" %s %llu", octo_disk_chance_text((enum octo_disk_chance_kind)kind),
                   (unsigned long long)row->faults[kind]);
    }
    printf(" power-loss %llu kill %llu damage %llu\n  coverage probes:",
           (unsigned long long)row->power_losses, (unsigned long long)row->kills,
           (unsigned long long)row->damaged);
    for (uint32_t probe = OCTO_MARK_FLUSH_FAILED; probe < OCTO_MARK_COUNT; probe++) {
        if (row->probes[probe] > 0)
            printf(" %s %llu", octo_mark_text((enum octo_mark)probe),
                   (unsigned long long)row->probes[probe]);
    }
    printf(" halt %llu\n", (unsigned long long)row->halts);
}

static void print_table(const struct sweep_row *rows, uint32_t count, bool quick)
{
    struct sweep_row all = {.seconds = 0};

    printf("%-7s %-10s %-13s %4s %9s %9s %9s %6s %6s %8s %6s %8s\n", "sweep", "config", "workload",
           "node", "points", "run", "same", "out", "lost", "diverged", "broken", "seconds");
    for (uint32_t i = 0; i < count; i++) {
        const struct sweep_row *row = &rows[i];
        printf("%-7s %-10s %-13s %4u %9llu %9llu %9llu %6llu %6llu %8llu %6llu %8.1f\n",
               sweep_name(row->sweep), sweep_config_name(row->config), row->scenario->name,
               row->affected, (unsigned long long)row->points, (unsigned long long)row->runs,
               (unsigned long long)row->same, (unsigned long long)row->out,
               (unsigned long long)row->lost, (unsigned long long)row->diverged,
               (unsigned long long)row->broken, row->seconds);
        print_counts(row);
        all.points += row->points;
        all.runs += row->runs;
        all.same += row->same;
        all.lost += row->lost;
        all.diverged += row->diverged;
        all.broken += row->broken;
        all.out += row->out;
        all.seconds += row->seconds;
    }
    printf("%llu points, %llu run, %llu equivalent, %s: %llu lost, %llu diverged, "
           "%llu broken, %llu with a node exempt; %.1f s\n",
           (unsigned long long)all.points, (unsigned long long)all.runs,
           (unsigned long long)all.same, quick ? "every 7th, not exhaustive" : "exhaustive",
           (unsigned long long)all.lost, (unsigned long long)all.diverged,
           (unsigned long long)all.broken, (unsigned long long)all.out, all.seconds);
}

static void print_json_row(struct octo_json *list, const struct sweep_row *row)
{
    struct octo_json object = octo_json_open(list, NULL);

    octo_json_text(&object, "sweep", sweep_name(row->sweep));
    octo_json_text(&object, "config", sweep_config_name(row->config));
    octo_json_text(&object, "workload", row->scenario->name);
    octo_json_number(&object, "node", row->affected);
    octo_json_number(&object, "points", row->points);
    octo_json_number(&object, "run", row->runs);
    octo_json_number(&object, "same", row->same);
    octo_json_number(&object, "out", row->out);
    octo_json_number(&object, "lost", row->lost);
    octo_json_number(&object, "diverged", row->diverged);
    octo_json_number(&object, "broken", row->broken);
    octo_json_format(&object, "seconds", "%.3f", row->seconds);
    octo_json_number(&object, "power_losses", row->power_losses);
    octo_json_number(&object, "kills", row->kills);
    octo_json_number(&object, "damaged", row->damaged);
    octo_json_number(&object, "halts", row->halts);
    struct octo_json counts = octo_json_open(&object, "faults");
    for (uint32_t kind = OCTO_CHANCE_LATENCY + 1; kind < OCTO_CHANCE_COUNT; kind++)
        octo_json_number(&counts, octo_disk_chance_text((enum octo_disk_chance_kind)kind),
                         row->faults[kind]);
    octo_json_close(&counts);
    counts = octo_json_open(&object, "marks");
    for (uint32_t probe = 0; probe < OCTO_MARK_COUNT; probe++)
        octo_json_number(&counts, octo_mark_text((enum octo_mark)probe), row->probes[probe]);
    octo_json_close(&counts);
    octo_json_close(&object);
}

static void print_json(const struct sweep_row *rows, uint32_t count, bool exhaustive)
{
    struct octo_json object = octo_json_to(stdout);

    octo_json_bool(&object, "exhaustive", exhaustive);
    struct octo_json list = octo_json_open_list(&object, "rows");
    for (uint32_t i = 0; i < count; i++)
        print_json_row(&list, &rows[i]);
    octo_json_close(&list);
    octo_json_line(&object);
}

/* ---- The program ----------------------------------------------------------------------------- */

static bool row_wanted(const struct sweep_row *row, const struct sweep_options *options)
{
    const uint32_t turn = row->sweep + row->affected + (row->scenario->nodes > 1);

    if (options->nodes != 0 && options->nodes != row->scenario->nodes)
        return false;
    if (options->split)
        return row->config == turn % SWEEP_CONFIG_COUNT;
    return options->config == SWEEP_CONFIG_COUNT || options->config == row->config;
}

static int run_all(const struct arguments *arguments)
{
    static struct sweep_row rows[ROWS];
    FILE *out = arguments->json ? stderr : stdout;
    uint32_t count = 0;
    uint64_t bad = 0;
    uint64_t runs = 0;

    for (uint32_t sweep = 0; sweep < SWEEP_KIND_COUNT; sweep++) {
        uint64_t point = 0;
        if (arguments->only != SWEEP_KIND_COUNT && sweep != arguments->only)
            continue;
        for (uint32_t world = 0; world < SWEEP_CONFIG_COUNT * WORLDS; world++) {
            struct sweep_row *row = &rows[count];
            *row = (struct sweep_row){.sweep = (enum sweep_kind)sweep,
                                      .config = (enum sweep_config)(world / WORLDS),
                                      .scenario = worlds[world % WORLDS].scenario,
                                      .affected = worlds[world % WORLDS].affected};
            if (!row_wanted(row, &arguments->options))
                continue;
            count++;
            sweep_run(row, &arguments->options, &point, out);
            bad += row->lost + row->diverged + row->broken;
            runs += row->runs;
        }
    }
    if (arguments->options.point != 0 && runs == 0)
        return usage("there is no point of that number");
    const bool exhaustive = !arguments->options.quick && arguments->options.point == 0;
    if (arguments->json)
        print_json(rows, count, exhaustive);
    else if (arguments->options.point == 0)
        print_table(rows, count, arguments->options.quick);
    return bad > 0 ? EXIT_BROKEN : EXIT_HELD;
}

int main(int argc, char **argv)
{
    struct arguments arguments = {.only = SWEEP_KIND_COUNT, .options.config = SWEEP_CONFIG_COUNT};

    arguments.options.failures_max = 10;
    arguments.options.progress = isatty(STDERR_FILENO) == 1;
    const int status = parse(&arguments, argc, argv);
    if (status >= 0)
        return status;
    const int result = run_all(&arguments);
    if (fflush(stdout) != 0 || ferror(stdout) != 0) {
        command_complain(&command, "cannot write to standard output");
        return EXIT_HARNESS;
    }
    return result;
}
