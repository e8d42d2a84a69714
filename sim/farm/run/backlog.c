#include "sim/farm/run/backlog.h"

/* Returns the worker that should run a task, which is `asker` if its start is new or not shared. */
static uint32_t worker_of(struct farm_backlog *backlog, uint32_t asker, struct farm_task task)
{
    const struct octo_sim_options *const scenario =
        &backlog->arguments->scenarios[task.scenario].options;

    if (scenario->host != OCTO_SIM_HOST_PROGRAMS || task.retest ||
        backlog->arguments->no_checkpoints)
        return asker;
    struct octo_sim_options options = *scenario;
    octo_sim_options_seed(&options, task.seed);
    if (!programs_start_is_shared(&options))
        return asker;
    for (uint64_t i = 0; i < octo_min_u64(backlog->claim_count, FARM_JOBS_MAX); i++) {
        const struct backlog_entry *const claim = &backlog->claims[i];
        if (claim->task.scenario == task.scenario &&
            programs_start_group(claim->task.seed) == programs_start_group(task.seed))
            return claim->worker;
    }
    backlog->claims[backlog->claim_count++ % FARM_JOBS_MAX] = (struct backlog_entry){task, asker};
    return asker;
}

static bool take(struct farm_backlog *backlog, uint32_t index, struct farm_task *task)
{
    *task = backlog->waiting[index].task;
    memmove(backlog->waiting + index, backlog->waiting + index + 1,
            (--backlog->count - index) * sizeof *backlog->waiting);
    return true;
}

bool farm_backlog_next(struct farm_backlog *backlog, uint32_t worker, struct farm_task *task)
{
    const struct farm_arguments *const arguments = backlog->arguments;

    if (backlog->count > 0 && arguments->for_ns != 0 &&
        sim_clock_ns() - backlog->begin_ns >= arguments->for_ns)
        backlog->count = 0;
    for (uint32_t i = 0; i < backlog->count; i++) {
        if (backlog->waiting[i].worker == worker)
            return take(backlog, i, task);
    }
    while (!backlog->drained && backlog->count < PROGRAMS_GROUP_SEEDS * arguments->jobs) {
        *task = (struct farm_task){.explain = false};
        backlog->drained = !backlog->owner->next(backlog->owner->context, task);
        if (backlog->drained)
            break;
        const uint32_t wanted = worker_of(backlog, worker, *task);
        if (wanted == worker)
            return true;
        backlog->waiting[backlog->count++] = (struct backlog_entry){*task, wanted};
    }
    /* A worker that would be idle pays for another's start. */
    return backlog->count > 0 && take(backlog, backlog->count - 1, task);
}
