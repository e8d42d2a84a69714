/* The command line of octo-farm. Private to sim/farm/. */
#ifndef OCTO_FARM_ARGUMENTS_H
#define OCTO_FARM_ARGUMENTS_H

#include "common/text/text.h"
#include "sim/main/test_command.h"
#include "sim/run/known/known.h"
#include "sim/sim.h"

#include <stdio.h>

#define FARM_SCENARIOS_MAX 256u
#define FARM_BASELINES_MAX 1024u
#define FARM_JOBS_MAX      1024u
#define FARM_SEED_MAX      ((uint64_t)INT64_MAX) /* the largest integer that the database holds */

/* The formats in which a report can be written, besides the text. */
enum farm_form {
    FARM_NDJSON,
    FARM_JUNIT,
    FARM_HTML,
    FARM_PAIRS,
    FARM_MARKDOWN,
    FARM_SARIF,
    FARM_LCOV,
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
    struct test_command test; /* Its scenario is among them. */
    bool host_given;          /* `host` overrides that of each scenario. */
    enum octo_sim_host host;
    bool ranged; /* --seeds first .. last, both included */
    uint64_t first, last;
    uint64_t for_ns; /* 0: until all seeds have run */
    uint32_t shard, shards;
    uint32_t jobs;
    bool mended;                            /* the database may come from another build */
    uint64_t budget_ns, programs_budget_ns; /* see farm_budget_ns */
    uint64_t memory_bytes;
    const char *db; /* NULL: results are not stored */
    const char *baselines[FARM_BASELINES_MAX];
    uint32_t baseline_count;
    const char *known_path;     /* NULL: none */
    const char *known_anywhere; /* the same, as replay commands name it */
    struct sim_known known;     /* its entries */
    const char *plans;          /* the folder; NULL: none */
    const char *findings;       /* likewise */
    bool relative_paths;
    const char *outputs[FARM_FORM_COUNT]; /* NULL: none; "-": standard output */
    const char *coverage_only;            /* NULL: all */
    bool pictures;                        /* write plans and diagrams next to the page */
    const struct octo_machine *machine;   /* used for the pictures */
    const char *simulator;                /* the program that replays a run, from any folder */
    bool no_checkpoints, require_complete, fail_on_warning, list_scenarios, counters, quiet;
    bool shown;   /* --help or --version has been answered: nothing is left to do. */
    char **files; /* the file arguments of `report` and `merge` */
    int file_count;
};

/* farm_arguments_parse fills arguments from argv. On bad usage it prints one line on standard error
 * that says what was expected, and returns false (exit status 2). */
bool farm_arguments_parse(struct farm_arguments *arguments, int argc, char **argv,
                          const struct octo_machine *machine) OCTO_MUST_USE;

/* farm_budget_ns returns the time that a run on this host may take. */
static inline uint64_t farm_budget_ns(const struct farm_arguments *arguments,
                                      enum octo_sim_host host)
{
    return host == OCTO_SIM_HOST_PROGRAMS ? arguments->programs_budget_ns : arguments->budget_ns;
}

/* farm_seeds_whole returns the number of seeds of a scenario in all shards together, or 0 with
 * --for. */
uint64_t farm_seeds_whole(const struct farm_arguments *arguments, uint32_t scenario);

extern const char *farm_called; /* how the program was started: "octo-farm", or "PROGRAM farm" */
#define farm_complain(...) octo_complain_as(farm_called, __VA_ARGS__)

/* farm_anywhere makes of a file's path one that is right in every folder; a word without one of
 * `signs` is no path, and stays, unless that is NULL. It lasts as long as the program. */
const char *farm_anywhere(const char *path, const char *signs) OCTO_MUST_USE;

#endif
