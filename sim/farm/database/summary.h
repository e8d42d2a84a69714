/* The summary of a whole database, for every form of report. Private to sim/farm/. */
#ifndef OCTO_SIM_FARM_DATABASE_SUMMARY_H
#define OCTO_SIM_FARM_DATABASE_SUMMARY_H

#include "sim/farm/database/cases.h"
#include "sim/farm/database/store.h"

#define FARM_NAMES_MAX 256u

/* The kinds of named counter. */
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
    uint64_t known;     /* failed runs that do not fail the farm */
    uint64_t suspected; /* of those: they are not listed, but have broken only a prediction */
    uint64_t events, wall_ns;
};

struct farm_scenario {
    char name[OCTO_SCENARIO_NAME_BYTES];
    char summary[OCTO_SCENARIO_SUMMARY_BYTES];
    uint64_t planned; /* runs of all shards; 0 with --for */
    uint64_t excused_max_ppm, undecided_max_ppm;
    struct farm_tally tally;
    struct sim_cases exercised, in_time;
    uint64_t late_seed;                    /* of its first late run */
    bool too_excused, too_undecided;       /* above the ceiling */
    bool sums;                             /* it has requirements on all runs together */
    bool sums_unjudged;                    /* there are too few runs to judge some of them */
    char unmet[OCTO_SCENARIO_ERROR_BYTES]; /* the first unmet requirement; "": none */
};

struct farm_summary {
    char build[160], machine[64], seeds[64], limits[64], shard[32];
    bool programs; /* Every scenario runs programs, and `machine` says so. */
    uint32_t scenario_count;
    struct farm_scenario scenarios[FARM_SCENARIOS_MAX]; /* in the order of their names */
    struct farm_tally total;
    uint64_t planned; /* runs of all shards; 0 with --for */
    bool finished;    /* all planned runs are present, or all shards have used their time */
    uint32_t skipped; /* scenarios without a run */
    bool complete;    /* finished, and no scenario was skipped */
    /* Some of this shard's own runs are missing: the farm was stopped, or is still running. */
    bool lacking;
    bool plan_fails;          /* No run has a failure of the baseline, but its plan does. */
    char progress[384];       /* "80 runs"; or "20 of 80 runs: " and why */
    int64_t begin_ms, end_ms; /* from the start of the first run to the end of the last */
    uint64_t digest;          /* of the results without their times; equal for equal results */
    /* Distinct seeds, counted once for each scenario: those that the baselines had tried, and those
     * that only this farm has. */
    uint64_t seeds_earlier, seeds_new;
    struct farm_never {
        char probes[OCTO_OWN_MARKS_MAX *
                    (OWN_PROBE_BYTES + 2)]; /* the user's own that no run hit: "a, b" */
        char commands[KINDS_MAX * 48];      /* the kinds that never succeeded */
        char warnings[4096];                /* of the runs of an engine or of programs */
    } never;
    struct observations observations; /* of all scenarios */
    const char *known_path;           /* NULL: there is no --known */
    struct sim_known known;           /* the entries that these runs matched are marked as used */
    char risen[2048]; /* a warning about known failures that have become far more frequent, or "" */
    struct farm_names names[FARM_KIND_COUNT];
    struct farm_names features; /* Databases without pairs have none. */
    struct farm_names checks;   /* Those of earlier releases have none. */
    struct farm_cases cases;
    struct judge_search search; /* The parts of the report add their findings. */
    enum sim_exit status;       /* of those */
};

/* farm_summary_read fills summary; farm_summary_free releases it. Errors stick in store->failed. */
void farm_summary_read(struct farm_summary *summary, struct farm_store *store);
void farm_summary_free(struct farm_summary *summary);

const char *farm_kind_text(enum farm_kind kind); /* "faults" ... */
/* farm_kind_applies says whether a report has anything to show of a kind. */
bool farm_kind_applies(const struct farm_summary *summary, enum farm_kind kind);

/* farm_tally_failed counts the runs that failed in any way. Undecided runs are not included. */
uint64_t farm_tally_failed(const struct farm_tally *tally);

/* farm_seeds_text says how many seeds this farm and its baselines have covered. */
#define FARM_SEEDS_TEXT_BYTES 128u
const char *farm_seeds_text(const struct farm_summary *summary, char text[FARM_SEEDS_TEXT_BYTES]);

/* For each name, its total count and the number of runs in which it occurred. */
struct farm_counts {
    uint64_t sums[FARM_NAMES_MAX], runs[FARM_NAMES_MAX];
};

/* The counts of each scenario, in the summary's order. Index scenario_count has the totals. */
struct farm_coverage {
    struct farm_counts of[FARM_SCENARIOS_MAX + 1][FARM_KIND_COUNT];
};

/* farm_coverage_read returns the coverage, which the caller frees. If memory is exhausted, it sets
 * store->failed and returns NULL. */
struct farm_coverage *farm_coverage_read(const struct farm_summary *summary,
                                         struct farm_store *store);

/* progress.c. farm_progress_judge sets the members from `finished` to `progress`. */
void farm_progress_judge(struct farm_summary *summary, struct farm_store *store);

/* requirements.c. farm_sums_keep writes a scenario's requirements on all its runs to the database,
 * and returns false if the database has different ones. farm_sums_judge checks them, and sets
 * `unmet` of each scenario. */
bool farm_sums_keep(struct farm_store *store, const struct octo_scenario *scenario) OCTO_MUST_USE;
void farm_sums_judge(struct farm_summary *summary, const struct farm_coverage *coverage,
                     struct farm_store *store);

#endif
