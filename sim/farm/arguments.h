/* The command line of octo-farm. Private to tools/farm/. */
#ifndef OCTO_FARM_ARGUMENTS_H
#define OCTO_FARM_ARGUMENTS_H

#include "sim/main/known.h"
#include "sim/sim.h"

#include <stdio.h>

#define FARM_SCENARIOS_MAX 128u
#define FARM_BASELINES_MAX 1024u
#define FARM_JOBS_MAX      1024u
#define FARM_SEED_MAX      ((uint64_t)INT64_MAX) /* what the database's integers hold */

/* Every flag, as common/command/line.h has them. */
#define FARM_FLAGS(F)                                                                              \
    F(SCENARIO, "scenario", "NAME", 0, "run this scenario, or all; may be repeated (default all)") \
    F(HOST, "host", "HOST", 0,                                                                     \
      "run the scenarios under this host, not their own: kernel, server or any")                   \
    F(SEEDS, "seeds", "A..B", 0,                                                                   \
      "run the seeds A to B of each scenario (default: 1 to its own count)")                       \
    F(FOR, "for", "TIME", 0,                                                                       \
      "run for so long (90s, 10m, 2h), sharing the time between the scenarios")                    \
    F(SHARD, "shard", "I/N", 0, "run only every Nth seed, starting with the Ith")                  \
    F(JOBS, "jobs", "N", 0,                                                                        \
      "worker processes: 1 to 1024 (default: the CPUs that affinity and cgroup quota allow)")      \
    F(BUDGET, "budget", "SECONDS", 0,                                                              \
      "a run that uses more CPU time, or sleeps that long, is a hang: 1 to 86400 (default 60)")    \
    F(MEMORY, "memory", "MIB", 0,                                                                  \
      "a run that needs more is a failure: 64 to 65536 (default 1024)")                            \
    F(DB, "db", "FILE", 0, "store the results in this database, and resume it if it exists")       \
    F(MENDED, "mended", "", 0,                                                                     \
      "reuse the --db of an earlier build: discard its results, and run its failures first")       \
    F(BASELINE, "baseline", "DB", 0,                                                               \
      "an earlier database: repeat its failures, and with --for skip its seeds; may be repeated")  \
    F(KNOWN, "known", "FILE", 0, "failures whose signatures FILE lists do not fail the farm")      \
    F(PLANS, "plans", "FOLDER", 0,                                                                 \
      "write a minimized plan of each failure that is not known, unless the folder has one")       \
    F(MARKDOWN, "markdown", "FILE", 0, "write a summary for a CI job, with the failures' stories") \
    F(NDJSON, "ndjson", "FILE", 0, "write one line of JSON per run; - is standard output")         \
    F(JUNIT, "junit", "FILE", 0, "write the runs as tests in JUnit XML")                           \
    F(PAIRS, "pairs", "FILE", 0, "write the pairs of features, faults and probes that never met")  \
    F(HTML, "html", "FILE", 0, "write a self-contained page with plots")                           \
    F(PICTURES, "pictures", "", 0,                                                                 \
      "with --html: write a minimized plan and a diagram of each failure group next to the page")  \
    F(RELATIVE, "relative-paths", "", 0,                                                           \
      "replay commands name files as they were given, so that they work in another checkout")      \
    F(REQUIRE_COMPLETE, "require-complete", "", 0,                                                 \
      "exit with 3 if runs or shards are missing, or a scenario had no run")                       \
    F(LIST_SCENARIOS, "list-scenarios", "", 0, "list the built-in scenarios")                      \
    F(QUIET, "quiet", "", 'q', "no progress, no summary unless something failed")                  \
    F(HELP, "help", "", 'h', "show this text")                                                     \
    F(VERSION, "version", "", 0, "show the version")

/* The files a report can be written to, beside the text. */
enum farm_form {
    FARM_NDJSON,
    FARM_JUNIT,
    FARM_HTML,
    FARM_PAIRS,
    FARM_MARKDOWN,
    FARM_FORM_COUNT,
};

enum farm_command {
    FARM_RUN,
    FARM_REPORT,
    FARM_MERGE,
};

struct farm_arguments {
    enum farm_command command;
    struct octo_scenario scenarios[FARM_SCENARIOS_MAX]; /* in the order of their names */
    const char
        *given[FARM_SCENARIOS_MAX]; /* how each was named: a name or a path; NULL: by "all" */
    uint32_t scenario_count;
    bool host_given; /* `host` overrides that of each scenario. */
    enum octo_sim_host host;
    bool ranged; /* --seeds first .. last, both included */
    uint64_t first, last;
    uint64_t for_ns; /* 0: until all seeds have run */
    uint32_t shard, shards;
    uint32_t jobs;
    bool mended; /* the database may be of another build */
    uint64_t budget_ns;
    uint64_t memory_bytes;
    const char *db; /* NULL: results are forgotten */
    const char *baselines[FARM_BASELINES_MAX];
    uint32_t baseline_count;
    const char *known_path; /* NULL: none */
    struct sim_known known; /* its entries */
    const char *plans;      /* the folder; NULL: none */
    bool relative_paths;
    const char *outputs[FARM_FORM_COUNT]; /* NULL: none; "-": standard output */
    bool pictures;                        /* beside the page */
    const struct octo_machine *machine;   /* for them */
    const char *simulator;                /* repeats a run, from any folder */
    bool require_complete, list_scenarios, quiet, help, version;
    char **files; /* of report and merge */
    int file_count;
};

/* farm_arguments_parse fills arguments from argv. On bad usage it prints one line on standard error
 * that says what was expected, and returns false (exit status 2). */
bool farm_arguments_parse(struct farm_arguments *arguments, int argc, char **argv) OCTO_MUST_USE;

void farm_help_print(FILE *out);

/* farm_seeds_whole is how many seeds a scenario has in all shards together, 0 if only time will
 * tell. farm_seeds_share is how many of so many are a shard's. */
uint64_t farm_seeds_whole(const struct farm_arguments *arguments, uint32_t scenario);
uint64_t farm_seeds_share(uint64_t whole, uint32_t shard, uint32_t shards);

/* farm_called is how the program is started: "octo-farm", or that of a machine and "farm". */
void farm_call(const char *name);
const char *farm_called(void);

/* farm_anywhere makes of a file's path one that is right in every folder; what is no path stays. It
 * lasts as long as the program. */
const char *farm_anywhere(const char *path) OCTO_MUST_USE;

/* farm_complain prints "octo-farm: ..." and a newline on standard error. printf-like. */
void farm_complain(const char *format, ...) __attribute__((format(printf, 1, 2)));

#endif
