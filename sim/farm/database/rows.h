/* The rows of a database as structs, for every form of report. Private to sim/farm/. */
#ifndef OCTO_SIM_FARM_DATABASE_ROWS_H
#define OCTO_SIM_FARM_DATABASE_ROWS_H

#include "sim/farm/database/summary.h"

/* The numeric columns, which are present only if the run ended. */
#define FARM_NUMBERS(N) \
    N(events)           \
    N(deliveries)       \
    N(virtual_ns)       \
    N(used_bytes)       \
    N(acked)            \
    N(failed)           \
    N(unknown)          \
    N(elections)        \
    N(crashes)          \
    N(restarts)         \
    N(impaired)         \
    N(lies_told)        \
    N(lies_ended)

#define FARM_PLANS_MAX 16u /* of one signature; a defect has one */

/* What this invocation adds to a failure group. Each string may be NULL. */
struct farm_notes {
    bool known;     /* --known lists it, its defect is known, or it is only suspected */
    bool suspected; /* Its `status` says so. */
    /* "known" if --known lists it. Otherwise "new", or "open" if the baseline has it too. Without
     * --known, "open" is called "known", and there is no status without a baseline. */
    const char *status;
    const char *needs;               /* the faults that its defect needs, in words */
    const struct findings *findings; /* the list of --findings, and its entry; or NULL */
    const struct defect *defect;
    const char *plan, *picture; /* the paths of the files that --pictures made */
    const char *no_plan;        /* why a plan is missing */
    struct farm_plan {
        const char *kept; /* its path in the folder of --plans */
        const char *text;
    } plans[FARM_PLANS_MAX]; /* one for each defect; those that are not used are last */
};

/* One run. Its strings are valid until the next row is read. Those that may be NULL are marked. */
struct farm_run {
    const char *build, *scenario, *host, *fault_mix, *verdict, *replay;
    const char *left_out;                   /* because of --findings; or "" */
    const char *property, *signature, *why; /* NULL if not applicable */
    struct farm_notes notes;                /* of its group */
    uint64_t seed, nodes, ops, wall_ns;
    int64_t ended_ms;
    bool broke; /* a property was violated at `event` */
    uint64_t event;
    bool ended; /* It did not crash, hang or run out of memory, so the following fields are set. */
    const char *hash;
    /* space-separated numbers, in the order of the summary's names */
    const char *counts[FARM_KIND_COUNT];
    const char *availability; /* These are numbers too. Rows of earlier releases have none. */
    const char *cases;        /* The same holds for these; farm_run_cases reads them. */
#define FARM_NUMBER_FIELD(name) uint64_t name;
    FARM_NUMBERS(FARM_NUMBER_FIELD)
#undef FARM_NUMBER_FIELD
};

enum farm_order {
    FARM_IN_ORDER, /* scenario, seed */
    FARM_SLOWEST,  /* by wall time */
};

struct farm_rows {
    struct farm_store *store;
    sqlite3_stmt *statement;
};

/* farm_rows_open begins to read all runs. farm_rows_next reads one; after the last it closes the
 * rows and returns false. farm_rows_close closes them early. */
void farm_rows_open(struct farm_rows *rows, struct farm_store *store, enum farm_order order);
bool farm_rows_next(struct farm_rows *rows, struct farm_run *run);
void farm_rows_close(struct farm_rows *rows);

/* farm_counts_split parses the text into at most FARM_NAMES_MAX numbers, and returns how many. */
uint32_t farm_counts_split(const char *at, uint64_t values[FARM_NAMES_MAX]);

/* farm_run_properties adds a run to *all. One from an earlier release adds nothing. */
void farm_run_properties(const struct farm_run *run, struct sim_properties *all);

/* This is the struct case_counts of a run, in the order of the database's names of checks. */
struct farm_run_cases {
    uint64_t relied_on, failover_permille;
    uint32_t count;
    struct sim_cases of[FARM_CHECKS_MAX];
};

/* farm_run_cases returns false if the run did not end, or comes from an earlier release. */
bool farm_run_cases(const struct farm_run *run, struct farm_run_cases *cases) OCTO_MUST_USE;

/* The failed runs of one defect or, if nothing has told those apart, of one symptom. The strings
 * are valid as in struct farm_run. */
struct farm_group {
    uint64_t runs, scenarios; /* numbers of runs and of distinct scenarios */
    const char *signature, *property, *verdict;
    const char *scenario, *why, *replay; /* of the smallest seed, unlisted ones first */
    uint64_t seed;
    uint64_t place;   /* position of its first run among all runs, by end time, from 1 */
    int64_t first_ms; /* when that run ended */
    struct farm_notes notes;
};

/* Reads the groups, like runs. They are sorted by five keys: those of --known last, new ones
 * before those of the baseline, the state machine's own properties first, then by harm, and
 * then by size. */
void farm_groups_open(struct farm_rows *rows, struct farm_store *store);
void farm_signatures_open(struct farm_rows *rows, struct farm_store *store); /* by signature */
bool farm_groups_next(struct farm_rows *rows, struct farm_group *group);

/* A database has some settings of a run only in its replay command. farm_replay_host returns the
 * host. farm_replay_value returns the value of a flag such as "--scenario", without its quotes, or
 * NULL if there is none or the command has a flag that no farm writes; sqlite3_free it. */
enum octo_sim_host farm_replay_host(const char *replay);
char *farm_replay_value(const char *replay, const char *flag);

/* A group of the baseline that no run of this farm belongs to. */
struct farm_former_group {
    const char *signature, *replay; /* of its smallest seed */
    const char *status;             /* as in octo-farm(1) */
    const char *answer;             /* what its plans say (defects.h); NULL for linked code */
    uint64_t runs;                  /* in the baseline */
    uint64_t passed;                /* how many of those passed in this farm */
};
void farm_former_groups_open(struct farm_rows *rows, struct farm_store *store);
bool farm_former_groups_next(struct farm_rows *rows, struct farm_former_group *group);

/* How many runs broke a property, or failed otherwise. The property `machine` comes first, then the
 * most frequent. */
struct farm_cause {
    const char *cause; /* property, or "crash" ... */
    uint64_t runs;
};
void farm_causes_open(struct farm_rows *rows, struct farm_store *store);
bool farm_causes_next(struct farm_rows *rows, struct farm_cause *cause);

/* The runs that ended in each of `count` equal spans between the summary's begin_ms and end_ms. */
struct farm_span {
    uint64_t runs, failed;
};
void farm_spans_read(const struct farm_summary *summary, struct farm_store *store,
                     struct farm_span *spans, uint32_t count);

/* number_at returns a column of the present row. */
static inline uint64_t number_at(sqlite3_stmt *statement, int column)
{
    return (uint64_t)sqlite3_column_int64(statement, column);
}

#endif
