/* The command line of octo-sim. Private to sim/main/. */
#ifndef OCTO_SIM_MAIN_ARGUMENTS_H
#define OCTO_SIM_MAIN_ARGUMENTS_H

#include "common/text/text.h"
#include "sim/main/test_command.h"
#include "sim/scenario.h"
#include "sim/scenario/programs.h"
#include "sim/sim.h"

#include <stdio.h>

#define SIM_COMMANDS_MAX 16u
#define SIM_JOBS_MAX     256u
#define SIM_TIMED_LAST   UINT32_MAX /* the last seed of --for without --seeds */

struct sim_arguments {
    struct octo_sim_options options;
    const char *file;          /* the argument without a flag; NULL: none */
    const char *scenario_name; /* as given; NULL: none */
    struct octo_scenario scenario;
    struct environment environment; /* of --env */
    struct test_command test;       /* Its scenario is then `scenario_name`, except for --verify. */
    bool list_scenarios, schema, print_scenario;
    bool many; /* --seeds first .. last, both included */
    uint64_t first, last;
    uint64_t for_ns; /* 0: no limit */
    bool keep_going;
    uint32_t jobs;               /* 0: not given */
    const char *known;           /* NULL: none */
    const char *trace, *html;    /* NULL: none; "-": standard output */
    const char *record, *replay; /* NULL: none */
    const char *pack;            /* NULL: none */
    bool pack_secrets;
    const char *coverage, *coverage_only; /* NULL: none */
    uint32_t near;                        /* the number of tries; 0: one replay */
    const char *verify;                   /* a plan or a folder; NULL: none */
    uint32_t tries;                       /* of each of its plans; 0: as many as needed */
    bool no_search;
    const char *sweep;      /* the folder for its plans; NULL: no sweep */
    const char *findings;   /* its folder; NULL: none */
    const char *baseline;   /* its folder; NULL: none */
    uint32_t shard, shards; /* 0: not given */
    bool only_new, merge;
    const char **merged; /* the folders of --merge */
    uint32_t merged_count;
    const char *mark, *why;                 /* NULL: none */
    const char *until, *gdb;                /* NULL: none */
    char *const *gdb_words;                 /* those after "--", up to NULL; or NULL */
    const char *commands[SIM_COMMANDS_MAX]; /* of --exec */
    uint32_t command_count;
    const char *init; /* the kind of test; NULL: none */
    bool trial;       /* --try */
    bool stacks;
    bool branches; /* --branch branch_ns:branch_seed */
    octo_time_ns branch_ns;
    uint64_t branch_seed;
    octo_node_id dump; /* 0: none */
    bool strict, fail_on_warning, no_checkpoints, check_determinism, counters, json, quiet;
    const char *history, *keep;
    const char *junit, *markdown, *sarif; /* reports of the list of --findings; NULL: none */
    bool calls, memory_hash, cost;
    bool shown; /* --help, --version or --schema is answered: nothing is left to do. */
};

static inline bool sim_runs_test(const struct sim_arguments *arguments)
{
    return options_kind(&arguments->options)->id == KIND_EXISTING;
}

/* The command only changes a list of defects. */
static inline bool sim_edits_list(const struct sim_arguments *arguments)
{
    return arguments->merge || arguments->mark != NULL;
}

static inline bool sim_inspects(const struct sim_arguments *arguments)
{
    return arguments->stacks || arguments->command_count > 0 || arguments->gdb != NULL;
}

static inline bool sim_stops(const struct sim_arguments *arguments)
{
    return arguments->until != NULL || sim_inspects(arguments);
}

/* The state that all parts of the program share. */
struct sim_program {
    const char *path; /* argv[0] */
    const char *name; /* its last component, for messages */
    char **argv;
    const struct octo_machine *machine;
    struct sim_arguments arguments;
    struct cost_account *cost;     /* of --cost, or NULL */
    const struct sim_known *known; /* of --known, for seeds and single plans; or NULL */
    struct test_search *tests;     /* during a search of a `test`; otherwise NULL */
    struct findings *findings;     /* during a search with --findings; otherwise NULL */
    uint64_t began_ns;             /* of the search, by sim_clock_ns */
    bool stdout_is_taken;          /* by a flag with the value - */
    FILE *out;                     /* where the report goes */
    bool colour;                   /* use colour on `out` */
};

/* sim_arguments_parse fills program->arguments from argv. On bad usage it prints one line on
 * standard error that says what was expected, and returns false (exit status 2). */
bool sim_arguments_parse(struct sim_program *program, int argc, char **argv) OCTO_MUST_USE;

/* sim_inspection_fits checks the flags that apply only to programs, once the host is known, and
 * creates the folder of --keep. It reports errors like sim_arguments_parse. */
bool sim_inspection_fits(const struct sim_program *program) OCTO_MUST_USE;

/* sim_time_left_ns returns what is left of the time of --for, or UINT64_MAX without that flag. */
uint64_t sim_time_left_ns(const struct sim_program *program);

/* sim_avoidances_take gives the options what sim_known_avoid has given to those of the scenario. */
void sim_avoidances_take(struct sim_arguments *arguments);

#define sim_complain(program, ...) octo_complain_as((program)->name, __VA_ARGS__)

/* sim_build_text names the build in reports: version and compiler. */
const char *sim_build_text(void);

/* sim_plan_save saves a plan under that name of the build, as sim/base/save.h describes. After an
 * error, it returns false and sets errno. */
bool sim_plan_save(const struct octo_plan *plan, const char *path) OCTO_MUST_USE;

#endif
