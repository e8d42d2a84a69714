/* Seeds of programs that share a start go to one worker, which has the checkpoint. This keeps such
 * tasks until that worker asks for them. Private to sim/farm/. */
#ifndef OCTO_SIM_FARM_RUN_BACKLOG_H
#define OCTO_SIM_FARM_RUN_BACKLOG_H

#include "sim/farm/run/pool.h"

#define BACKLOG_MAX (PROGRAMS_GROUP_SEEDS * FARM_JOBS_MAX)

struct backlog_entry {
    struct farm_task task;
    uint32_t worker;
};

struct farm_backlog {
    const struct farm_arguments *arguments;
    const struct farm_owner *owner;
    uint64_t begin_ns;
    bool drained; /* The owner has no more tasks. */
    uint32_t count;
    struct backlog_entry waiting[BACKLOG_MAX];
    uint64_t claim_count; /* The array has the first task of the latest groups. */
    struct backlog_entry claims[FARM_JOBS_MAX];
};

/* farm_backlog_next returns false if no task is left for any worker. After the time of --for, it
 * drops those that it has kept. */
bool farm_backlog_next(struct farm_backlog *backlog, uint32_t worker, struct farm_task *task);

#endif
