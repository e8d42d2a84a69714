/* What a database comes to as a whole, for every form of report. Private to sim/farm/. */
#ifndef OCTO_SIM_FARM_DATABASE_SUMMARY_H
#define OCTO_SIM_FARM_DATABASE_SUMMARY_H

#include "sim/farm/database/cases.h"
#include "sim/farm/database/store.h"

#define FARM_NAMES_MAX 256u

/* What is counted by name. */
enum farm_kind {
    FARM_FAULTS,
    FARM_PROBES,
    FARM_OWN_PROBES, /* of the machine's own tests; there may be none */
    FARM_EXCUSES,
    FARM_KIND_COUNT,
};

/* The order in which reports show them: the user's own coverage probes first. */
extern const enum farm_kind farm_kind_order[FARM_KIND_COUNT];

struct farm_names {
    uint32_t count;
    const char *name[FARM_NAMES_MAX];
    bool foreign[FARM_NAMES_MAX]; /* It means nothing to these scenarios, so nobody misses it. */
    char *text;                   /* holds the names */
};

struct farm_tally {
    uint64_t runs, ok, broken, undecided, excused, crash, hang, memory;
    uint64_t known; /* of the runs that failed: --known lists them */
    uint64_t events, wall_ns;
};

struct farm_scenario {
    char name[OCTO_SCENARIO_NAME_BYTES];
    char summary[OCTO_SCENARIO_SUMMARY_BYTES];
    uint64_t planned; /* runs of all shards; 0: only time will tell */
    uint64_t excused_max_ppm, undecided_max_ppm;
    struct farm_tally tally;
    bool too_excused, too_undecided;       /* above the ceiling */
    bool sums;                             /* all runs together have to show something */
    bool sums_unjudged;                    /* there are too few runs to judge some of that */
    char unmet[OCTO_SCENARIO_ERROR_BYTES]; /* what they did not show; "": nothing */
};

struct farm_summary {
    char build[160], machine[64], seeds[64], limits[64], shard[32];
    bool programs; /* Every scenario runs programs, and `machine` says so. */
    uint32_t scenario_count;
    struct farm_scenario scenarios[FARM_SCENARIOS_MAX]; /* in the order of their names */
    struct farm_tally total;
    uint64_t planned; /* runs of all shards; 0: only time will tell */
    bool finished;    /* all of them are there, or all shards have used their time */
    uint32_t skipped; /* scenarios without a run */
    bool complete;    /* finished, and no scenario was skipped */
    bool lacking;     /* not even this shard's own are there: the farm was stopped, or still runs */
    char progress[384];       /* "80 runs"; or "20 of 80 runs: " and why */
    int64_t begin_ms, end_ms; /* from the first run's beginning to the last one's end */
    uint64_t digest;          /* of the table, times left out: equal for equal results */
    /* Distinct seeds, counted once for each scenario: those that the baselines had tried, and those
     * that only this farm has. */
    uint64_t seeds_earlier, seeds_new;
    struct farm_never {
        char probes[OCTO_OWN_MARKS_MAX * 48]; /* the user's own that no run hit: "a, b" */
        char commands[KINDS_MAX * 48];        /* the kinds that never succeeded */
        char warnings[4096];                  /* of the runs of an engine or of programs */
    } never;
    struct observations observations; /* of all scenarios */
    const char *known_path;           /* NULL: there is no --known */
    struct sim_known known;           /* with the entries marked that these runs have used */
    struct farm_names names[FARM_KIND_COUNT];
    struct farm_names features; /* Databases without pairs have none. */
    struct farm_names checks;   /* Those of earlier releases have none. */
    struct farm_cases cases;
    enum sim_exit status; /* of the results; SIM_EXIT_HARNESS: --require-complete is not met */
};

/* farm_summary_read fills summary; farm_summary_free releases it. Errors stick in store->failed. */
void farm_summary_read(struct farm_summary *summary, struct farm_store *store);
void farm_summary_free(struct farm_summary *summary);

const char *farm_kind_text(enum farm_kind kind); /* "faults" ... */
/* farm_kind_applies says whether a report has anything to show of a kind. */
bool farm_kind_applies(const struct farm_summary *summary, enum farm_kind kind);

/* farm_tally_failed: runs that failed, of every sort; the undecided are none. */
uint64_t farm_tally_failed(const struct farm_tally *tally);

/* farm_seeds_text says how many seeds this farm and its baselines have covered. */
#define FARM_SEEDS_TEXT_BYTES 128u
const char *farm_seeds_text(const struct farm_summary *summary, char text[FARM_SEEDS_TEXT_BYTES]);

/* Of each name: how often in all, and in how many runs. */
struct farm_counts {
    uint64_t sums[FARM_NAMES_MAX], runs[FARM_NAMES_MAX];
};

/* The counts of each scenario, in the summary's order, and at [scenario_count] those of all. */
struct farm_coverage {
    struct farm_counts of[FARM_SCENARIOS_MAX + 1][FARM_KIND_COUNT];
};

/* farm_coverage_read makes the coverage; free() it. NULL: no memory, store->failed is set. */
struct farm_coverage *farm_coverage_read(const struct farm_summary *summary,
                                         struct farm_store *store);

/* progress.c. farm_progress_judge sets the members from `finished` to `progress`. */
void farm_progress_judge(struct farm_summary *summary, struct farm_store *store);

/* requirements.c. farm_sums_keep writes what scenarios require of all runs together to the
 * database; false: it says otherwise. farm_sums_judge judges it: `unmet` of each scenario, and the
 * status. */
bool farm_sums_keep(struct farm_store *store, const struct octo_scenario *scenario) OCTO_MUST_USE;
void farm_sums_judge(struct farm_summary *summary, const struct farm_coverage *coverage,
                     struct farm_store *store);

#endif
