/* Decides which run comes next. Private to sim/farm/.
 *
 * The runs that failed in the baseline come first, so that a fix is confirmed or refuted early.
 * With --for, seeds that the baseline has tried are then left out.
 * With a fixed set of seeds, the scenarios take turns. With --for, they share the time: the next
 * run goes to the scenario that has used the least so far, counting earlier invocations on the same
 * database. Unless the user has named them, they also have weights. Ties are broken from a starting
 * scenario that differs between shards.
 */
#ifndef OCTO_SIM_FARM_RUN_SCHEDULE_H
#define OCTO_SIM_FARM_RUN_SCHEDULE_H

#include "sim/farm/database/store.h"
#include "sim/scenario/shard.h"

#define FARM_RETESTS_MAX 4096u /* further failures of the baseline get no priority */

/* The progress of one scenario. */
struct farm_lane {
    struct shard shard;
    uint32_t favour;      /* The favoured scenarios share most of the time by this weight. */
    uint64_t seeds;       /* in this shard */
    uint64_t taken;       /* how many of those have been taken */
    uint64_t untried_end; /* The baseline has tried no seed from the next one up to this one. */
    uint64_t in_flight, done;
    uint64_t spent_ns; /* by the runs that are done */
    uint64_t probed;   /* runs of this invocation */
    uint64_t rare;     /* of those, the ones that hit a rare probe */
};

struct farm_schedule {
    const struct farm_arguments *arguments;
    struct farm_store *store;
    uint64_t total; /* runs of this shard; 0 with --for */
    uint64_t kept;  /* runs that were skipped because the database has them */
    struct farm_lane lanes[FARM_SCENARIOS_MAX];
    bool weighs;     /* The scenarios do not get equal shares of the time. */
    uint64_t probed; /* runs of this invocation, and how many of them hit each probe */
    uint64_t hit_runs[OCTO_MARK_COUNT + OCTO_OWN_MARKS_MAX];
    bool explored; /* A run other than a retest has been handed out. */
    uint32_t retest_count, retests_taken;
    struct farm_retest {
        struct farm_task task;
        uint32_t first; /* the index of the first retest of its group */
        bool known;     /* --known lists its group */
        bool recurred;  /* of a group's first retest: one of the group's runs has failed again */
    } retests[FARM_RETESTS_MAX];
};

/* Errors stick in store->failed. Both pointers must outlive the schedule. */
void farm_schedule_init(struct farm_schedule *schedule, const struct farm_arguments *arguments,
                        struct farm_store *store);

/* farm_schedule_next hands out a run that is not in the database. It returns false if there is
 * none, or if no time is left after elapsed_ns. Report the result with farm_schedule_done. */
bool farm_schedule_next(struct farm_schedule *schedule, uint64_t elapsed_ns,
                        struct farm_task *task);
void farm_schedule_done(struct farm_schedule *schedule, const struct farm_result *result);

#endif
