#include "sim/main/arguments.h"

#include "sim/engine/registry.h"
#include "common/command/command.h"

static const char intro[] =
    "Runs a whole cluster of %s nodes in virtual time, through crashes, partitions and lying\n"
    "disks that follow from one number, the seed, while oracles watch that nothing promised is\n"
    "lost. The same seed gives the same run and the same trace hash, on every machine.\n";

static const char ending[] =
    "Exit status: 0 all properties held (or --until stopped the run before one broke);\n"
    "1 a property broke; 2 bad usage, a bad plan or scenario, or a file that cannot be written;\n"
    "3 the simulator itself failed, or two runs of one seed differed; 4 a check ran out of\n"
    "budget: undecided; 5 with --strict, the plan is stale: the replay did not do what it says.\n"
    "\n"
    "A run that breaks a property prints the property, the event, why, and the line that\n"
    "repeats it. Colour and progress appear only on a terminal; NO_COLOR turns colour off.\n";

void sim_help_print(const struct sim_program *program, FILE *out)
{
    fprintf(out, "usage: %s [--seed N] [--nodes N] [--ops N] [--faults MIX] [FLAG]...\n",
            program->name);
    fprintf(out, "       %s --seeds A..B [--keep-going] [FLAG]...\n", program->name);
    fprintf(out, "       %s --scenario NAME|FILE [--seed N|--seeds A..B] [FLAG]...\n",
            program->name);
    if (strcmp(program->name, "octo-sim") != 0)
        fprintf(out,
                "       %s min ...    the shortest run that breaks alike; %s min --help\n"
                "       %s farm ...   many runs on every core; %s farm --help\n\n",
                program->name, program->name, program->name, program->name);
    else
        fputc('\n', out);
    fprintf(out, intro, program->machine->name);
    if (user_engine() != NULL)
        fprintf(out,
                "This is an engine (docs/engines.md). Its defaults are --nodes %u --ops %u, and\n"
                "--host, --unbounded and --machine-memory do not apply.\n",
                user_engine()->nodes, user_engine()->operations);
    fprintf(out, "\nFlags (never abbreviated; --flag VALUE or --flag=VALUE):\n");
    SIM_FLAGS(LINE_HELP)
    fprintf(out, "\n%s", ending);
}

#if !defined(OCTO_VERSION)
#define OCTO_VERSION "0.0.0"
#endif
#if defined(__clang__)
#define COMPILER "clang " __clang_version__
#elif defined(__GNUC__)
#define COMPILER "gcc " __VERSION__
#else
#define COMPILER "unknown compiler"
#endif

const char *sim_build_text(void)
{
    return OCTO_VERSION " " COMPILER;
}

void sim_version_print(const struct sim_program *program, FILE *out)
{
    fprintf(out, "%s %s (machine %s, version %u; built by %s)\n", program->name, OCTO_VERSION,
            program->machine->name, program->machine->version, COMPILER);
}
