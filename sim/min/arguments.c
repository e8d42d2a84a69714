/* The command line of the minimizer. */
#include "sim/run/known/known.h"
#include "sim/main/run_flags.h"
#include "sim/min/program.h"

#include <stdlib.h>

#define SECONDS_MAX 86400u /* of --for without a unit */

const char *min_called = "octo-min";
const char *min_simulator = "octo-sim";

static bool limit_take(void *member, const char *value)
{
    uint64_t seconds;

    if (!command_number(value, 0, SECONDS_MAX, &seconds))
        return sim_duration_take(member, value);
    *(uint64_t *)member = seconds * OCTO_SECOND;
    return true;
}

#define INTO(field) COMMAND_INTO(struct arguments, field)

static const struct command_flag flags[] = {
    COMMAND_HEADING("The failing run, if no plan is given"),
    SIM_SEED_FLAG,
    {"scenario", 0, "NAME", "the scenario of the run: a built-in name or a file", COMMAND_TEXT,
     INTO(scenario), .groups = SIM_GIVEN_RUN},
    {"known", 0, "FILE", "programs: the file that the seed's replay command names", COMMAND_TEXT,
     INTO(known), .groups = SIM_GIVEN_RUN},
    SIM_TEST_FLAGS,
    SIM_RUN_FLAGS,

    COMMAND_HEADING("Search"),
    {"for", 0, "TIME",
     "stop after this time (90s, 10m, 2h); 0 means no limit (default: a fixed amount "
     "of work)",
     COMMAND_CUSTOM, INTO(for_ns), .take = limit_take,
     .wants = "a time as 90s, 10m or 2h, or seconds from 0 to 86400"},
    {"jobs", 0, "N",
     "the number of processes: 1 to 64 (default: one for each core; for programs, 1)",
     COMMAND_NUMBER, INTO(jobs), 1, 64},
    {"same-seed", 0, "",
     "keep to this run and signature, even if another gives a much shorter plan", COMMAND_SWITCH,
     INTO(same_seed)},
    SIM_CHECKPOINTS_FLAG,

    COMMAND_HEADING("Output"),
    {"output", 'o', "PLAN", "write the plan to this file, instead of standard output", COMMAND_TEXT,
     INTO(output)},
    {"pack", 0, "FILE",
     "programs: also write a bundle; if the input is a bundle, -o does so too, unless its name "
     "ends in .plan",
     COMMAND_TEXT, INTO(pack)},
    {"pack-secrets", 0, "", "let a bundle hold secrets, such as .env and private keys",
     COMMAND_SWITCH, INTO(pack_secrets)},
    {"html", 0, "FILE", "write a diagram of the minimized run as an HTML page", COMMAND_TEXT,
     INTO(html)},
    {"json", 0, "", "print the result as JSON, instead of the report", COMMAND_SWITCH, INTO(json)},
    {"quiet", 'q', "", "print only the plan", COMMAND_SWITCH, INTO(quiet)},
};

static const char intro[] =
    "Minimizes a failing run: it removes nodes, faults and client operations for as long\n"
    "as the same failure occurs. It prints a plan that you can edit and replay, and a\n"
    "story of the events that led to the failure.\n";

static const char ending[] =
    "Ctrl-C stops the search, and keeps the best plan so far. Unless --for runs out, the\n"
    "result does not depend on --jobs or on the computer's speed.\n"
    "\n"
    "Exit status:\n"
    "  0  a plan was written\n"
    "  1  the run does not fail\n"
    "  2  bad usage or input\n"
    "  3  the minimizer failed\n";

/* format has one %s, for word. */
[[noreturn]] static void refuse(const char *format, const char *word)
{
    min_complain(format, word);
    exit(EXIT_USAGE);
}

/* Applies every flag on top of the current options. Returns whether any flag selects the run. */
static uint32_t take_all(struct arguments *arguments, int argc, char **argv)
{
    const struct command command = {
        .name = min_called,
        .usage = "%1$s [--seed N] [--nodes N] [--ops N] [--faults MIX] [FLAG]...\n"
                 "       %1$s PLAN [FLAG]...\n"
                 "       %1$s --seed N [FLAG]... -- COMMAND [ARGUMENT]...",
        .about = intro,
        .examples = "  %1$s --scenario ./test.yaml --seed 7 -o bug.plan\n"
                    "  %1$s long.plan --for 10m -o bug.plan\n",
        .notes = ending,
        .flags = flags,
        .flag_count = sizeof flags / sizeof flags[0],
        .words_max = 1,
        .refusals.unknown_letter = "unknown flag; see --help",
        .refusals.valued = "unknown flag; see --help",
        .refusals.unexpected = "unexpected argument '%s': one plan, then flags; see --help",
    };
    struct command_given given = {.words = &arguments->plan};
    const enum command_verdict verdict = command_parse(&command, argc, argv, arguments, &given);

    if (verdict == COMMAND_REFUSED || (verdict == COMMAND_RUN && given.groups != 0))
        test_dashes_advise(&arguments->test, command.name, arguments->plan);
    if (verdict != COMMAND_RUN)
        exit(verdict == COMMAND_SHOWN ? EXIT_OK : EXIT_USAGE);
    return given.groups;
}

/* Returns whether this is a user's program. */
static bool name_take(int argc, char **argv, const struct octo_machine *machine)
{
    static char name[256];
    const char *const slash = argc > 0 ? strrchr(argv[0], '/') : NULL;
    const char *const own = slash != NULL ? slash + 1 : argv[0];

    if (argc > 0 && (machine != &octo_machine_kv || strncmp(own, "octo-", strlen("octo-")) != 0)) {
        (void)snprintf(name, sizeof name, "%s min", own);
        min_called = name;
        min_simulator = argv[0];
    }
    return min_called == name;
}

/* Without a seed, the word after `--` is a plan. */
static bool names_seed(int argc, char **argv)
{
    for (int i = 1; i < argc && strcmp(argv[i], "--") != 0; i++) {
        if (strcmp(argv[i], "--seed") == 0 || strncmp(argv[i], "--seed=", strlen("--seed=")) == 0)
            return true;
    }
    return false;
}

void min_arguments_parse(struct arguments *arguments, int argc, char **argv,
                         const struct octo_machine *machine)
{
    *arguments = (struct arguments){.options = octo_sim_options_default(), .for_ns = OCTO_NEVER};
    arguments->users = name_take(argc, argv, machine);
    arguments->options.host = OCTO_SIM_HOST_USUAL;
    if (names_seed(argc, argv))
        argc = test_command_split(&arguments->test, argc, argv);
    if (take_all(arguments, argc, argv) != 0 && arguments->plan != NULL)
        refuse("%s", "the plan says which run it is, so it cannot be combined with --seed, "
                     "--nodes, --ops, --known and the like");
    if (arguments->html != NULL &&
        ((arguments->output != NULL && command_same_file(arguments->html, arguments->output)) ||
         (arguments->plan != NULL && command_same_file(arguments->html, arguments->plan))))
        refuse("--html needs a file of its own, not '%.60s'", arguments->html);
    if (arguments->pack != NULL &&
        ((arguments->output != NULL && command_same_file(arguments->pack, arguments->output)) ||
         (arguments->html != NULL && command_same_file(arguments->pack, arguments->html))))
        refuse("--pack needs a file of its own, not '%.60s'", arguments->pack);
    char error[OCTO_SCENARIO_ERROR_BYTES];
    if (arguments->test.words != NULL && (arguments->scenario != NULL || arguments->plan != NULL))
        refuse("%s", "a command after -- takes the place of a scenario or a plan");
    if (!test_command_save(&arguments->test, error))
        refuse("%s", error);
    if (arguments->test.words != NULL)
        arguments->scenario = arguments->test.scenario;
    if (arguments->scenario != NULL) {
        static struct sim_known known;
        struct octo_scenario scenario;
        if (!octo_scenario_load(arguments->scenario, &scenario, error))
            refuse("%s", error);
        char why[SIM_KNOWN_ERROR_BYTES];
        if (arguments->known != NULL) {
            if (!sim_known_read(&known, arguments->known, why))
                refuse("%s", why);
            sim_known_avoid(&known, arguments->known, &scenario, 1, NULL);
            arguments->known_entries = &known;
        }
        arguments->options = scenario.options;
        const uint32_t given = take_all(arguments, argc, argv);
        char note[SIM_FAULTS_NOTE_BYTES];
        if (!arguments->quiet && sim_faults_note(&arguments->options, given, note))
            fprintf(stderr, "%s: %s\n", min_called, note);
    }
    if (arguments->known != NULL && programs_of(&arguments->options) == NULL)
        refuse("%s", "--known is for scenarios with 'host: programs'");
    if (!octo_sim_host_narrow(&arguments->options, error))
        refuse("%s", error);
    /* This fixes the host, which then stays the same while the search tries other seeds. */
    octo_sim_options_seed(&arguments->options, arguments->options.seed);
}
