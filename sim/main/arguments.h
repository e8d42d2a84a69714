/* The command line of octo-sim. Private to sim/main/. */
#ifndef OCTO_SIM_MAIN_ARGUMENTS_H
#define OCTO_SIM_MAIN_ARGUMENTS_H

#include "sim/scenario.h"
#include "sim/sim.h"

#include <stdio.h>

/* Every flag, as common/command/line.h has them. */
#define SIM_FLAGS(F)                                                                              \
    F(SEED, "seed", "N", 0, "the run to make: 0 to 18446744073709551615 (default 1)")             \
    F(SEEDS, "seeds", "A..B", 0, "every run from seed A to seed B, both included")                \
    F(KEEP_GOING, "keep-going", "", 0, "with --seeds: do not stop at the first failure")          \
    F(KNOWN, "known", "FILE", 0,                                                                  \
      "with --seeds or a folder of plans: failures whose signatures FILE lists are expected")     \
    F(SCENARIO, "scenario", "NAME|FILE", 0,                                                       \
      "what to live through; other flags go over it. Without --seed and --seeds: its seeds")      \
    F(LIST_SCENARIOS, "list-scenarios", "", 0, "name the built-in scenarios, a line each")        \
    F(HOST, "host", "HOST", 0,                                                                    \
      "what runs on each node: server, as in octod; kernel, the bare replica; any: the seed "     \
      "chooses (default without a scenario)")                                                     \
    F(NODES, "nodes", "N", 0, "voters in the cluster: 1 to 15 (default 5)")                       \
    F(OPS, "ops", "N", 0, "client operations: 1 to 100000 (default 1000)")                        \
    F(FAULTS, "faults", "MIX", 0,                                                                 \
      "swarm: each seed draws its faults, a fifth draw none (default); none; all; disk: "         \
      "disks and crashes only")                                                                   \
    F(IO_ERRORS, "io-errors", "PERCENT", 0,                                                       \
      "reads, writes and syncs fail at this rate, unsynced sectors tear: 1 to 50")                \
    F(CRASH_CYCLES, "crash-cycles", "N", 0,                                                       \
      "every node crashes and comes back at least so often: 1 to 100")                            \
    F(UNBOUNDED, "unbounded", "", 0,                                                              \
      "damage knows no budget: judged is only that no node lies, crashes or diverges")            \
    F(MACHINE_MEMORY, "machine-memory", "SIZE", 0,                                                \
      "the machine has at least so much for its state: 64KiB to 256MiB (default 64KiB)")          \
    F(FILE_SYSTEM, "file-system", "PROFILE", 0,                                                   \
      "what a power loss may do to the files of your own engine: " OCTO_FS_PROFILE_NAMES)         \
    F(TRACE, "trace", "FILE", 0,                                                                  \
      "write one line a transition; - is standard output (the report then goes to standard "      \
      "error)")                                                                                   \
    F(HTML, "html", "FILE", 0,                                                                    \
      "write the run as a page to look at, for any browser; - is standard output (the report "    \
      "then goes to standard error)")                                                             \
    F(RECORD, "record", "PLAN", 0,                                                                \
      "write everything that was done to the cluster as a plan, a text to read, change and "      \
      "replay; - is standard output (the report then goes to standard error)")                    \
    F(REPLAY, "replay", "PLAN", 0,                                                                \
      "run what a plan says, instead of a seed; - is standard input; a folder: all its plans")    \
    F(STRICT, "strict", "", 0, "with --replay: exit with status 5 if the plan is stale")          \
    F(BRANCH, "branch", "TIME:SEED", 0,                                                           \
      "follow the seed or the plan up to this virtual time, and draw every later decision from "  \
      "this other seed, as in 1.5s:7")                                                            \
    F(UNTIL, "until", "EVENT", 0, "stop after this event: 1 to 18446744073709551615")             \
    F(DUMP, "dump", "NODE", 0, "show this node's view at --until, or at the end of the run")      \
    F(HISTORY, "history", "FILE", 0, "programs: write their operations in Jepsen's EDN")          \
    F(KEEP, "keep", "FOLDER", 0,                                                                  \
      "programs: save their output and directories in a new folder; with --dump, core files too") \
    F(SWEEP, "sweep", "FOLDER", 0,                                                                \
      "programs: cut the power at each file operation in turn; plans of failures go to FOLDER")   \
    F(CALLS, "calls", "", 0, "programs: the trace has a line for each system call")               \
    F(MEMORY_HASH, "memory-hash", "", 0, "programs: also report a hash of all their memory")      \
    F(CHECK_DETERMINISM, "check-determinism", "", 0,                                              \
      "run again in another process, at another address, over other memory, saved and "           \
      "restored midway, and as a replay of what was recorded; compare")                           \
    F(COUNTERS, "counters", "", 0, "report every counter of a single run instead of a summary")   \
    F(JSON, "json", "", 0, "one JSON object a run, each on a line, instead of the report")        \
    F(QUIET, "quiet", "", 'q', "report only what went wrong")                                     \
    F(HELP, "help", "", 'h', "show this text")                                                    \
    F(VERSION, "version", "", 0, "show the version")

struct sim_arguments {
    struct octo_sim_options options;
    const char *scenario_name; /* as given; NULL: none */
    struct octo_scenario scenario;
    bool list_scenarios;
    bool many; /* --seeds first .. last, both included */
    uint64_t first, last;
    bool keep_going;
    const char *known;           /* NULL: none */
    const char *trace, *html;    /* NULL: none; "-": standard output */
    const char *record, *replay; /* NULL: none */
    const char *sweep;           /* the folder for its plans; NULL: no sweep */
    uint64_t until;              /* UINT64_MAX: to the end */
    bool branches;               /* --branch branch_ns:branch_seed */
    octo_time_ns branch_ns;
    uint64_t branch_seed;
    octo_node_id dump; /* 0: none */
    bool strict, check_determinism, counters, json, quiet, help, version;
};

/* What every part of the program needs to know. */
struct sim_program {
    const char *path; /* argv[0] */
    const char *name; /* its last part, for messages */
    char **argv;
    const struct octo_machine *machine;
    struct sim_arguments arguments;
    FILE *out;   /* where the report goes */
    bool colour; /* on out */
};

/* sim_arguments_parse fills program->arguments from argv. On bad usage it prints one line on
 * standard error that says what was expected, and returns false (exit status 2). */
bool sim_arguments_parse(struct sim_program *program, int argc, char **argv) OCTO_MUST_USE;

/* sim_inspection_fits checks the flags that only programs have, once the host is known, and makes
 * the folder of --keep. It complains like sim_arguments_parse. */
bool sim_inspection_fits(const struct sim_program *program) OCTO_MUST_USE;

/* sim_complain prints "name: ..." and a newline on standard error. printf-like. */
void sim_complain(const struct sim_program *program, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* sim_help_print and sim_version_print write to out. */
void sim_help_print(const struct sim_program *program, FILE *out);
void sim_version_print(const struct sim_program *program, FILE *out);

/* sim_build_text names the build in reports: version and compiler. */
const char *sim_build_text(void);

#endif
