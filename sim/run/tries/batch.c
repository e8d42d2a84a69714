/* A task is the index of a run, because each worker is a fork and has the batch's plans. The tries
 * of a group share their start: the first one shows when the cluster serves, and leaves a
 * checkpoint there. A group therefore stays with one worker. */
#include "sim/run/tries/tries.h"

#include "sim/base/host_memory.h"
#include "sim/run/search/search.h"

#define GROUP_TRIES 4u
#define JOBS_MAX    64u
#define SPARE_LINES 64u /* A try or a variant has at most so many more than the first plan. */

struct crew {
    const struct batch_settings *settings;
    const struct batch *batch;
    uint32_t group;
    /* A worker keeps these of the latest first try of a group. */
    uint32_t leader;
    octo_time_ns serves_ns;
};

static bool plan_make(const struct crew *crew, const struct search_worker *worker,
                      struct run_request request, const struct octo_plan *plan)
{
    const octo_time_ns until = crew->batch->own_starts ? 0 : plan_start_end(plan);
    static struct run_result result;

    request.plan = plan;
    return search_make(worker, request, (struct checkpoint_order){.keeps_until = until}, &result);
}

static bool try_make(struct crew *crew, const struct search_worker *worker,
                     struct run_request request, uint32_t index, struct try_report *report)
{
    const uint32_t leader = index - index % crew->group, first = crew->batch->first;
    const bool shares = index != leader && crew->serves_ns != OCTO_NEVER;
    const struct plan_try which = {first + index, .start = first + leader,
                                   .shared_ns = shares ? crew->serves_ns : 0};
    struct octo_plan plan;

    if ((index != leader && crew->leader != leader) || /* It ran in a worker that has died. */
        !plan_try_make(&plan, crew->batch->plans, which))
        return false;
    const bool made = plan_make(crew, worker, request, &plan);
    octo_plan_free(&plan);
    report->try = which;
    if (made && index == leader) {
        crew->leader = leader;
        crew->serves_ns = report->serves_ns;
    }
    return made;
}

static bool run_one(void *context, const struct search_worker *worker, const void *task,
                    void *result)
{
    struct crew *const crew = context;
    const struct batch *const batch = crew->batch;
    const uint32_t index = *(const uint32_t *)task;
    struct try_report *report = result;
    struct run_survey survey =
        try_watch(batch->kind == BATCH_TRIES && !batch->any_counts ? batch->plans : NULL, &report);
    struct run_request request = crew->settings->run;
    struct octo_sim_options options = batch->plans->options;
    static struct run_result unused;

    survey.sees_start = true;
    request.survey = &survey;
    *report = (struct try_report){.ending = TRY_NOT_MADE};
    if (batch->kind == BATCH_TRIES)
        return try_make(crew, worker, request, index, report);
    if (batch->kind == BATCH_PLANS)
        return plan_make(crew, worker, request, &batch->plans[index]);
    octo_sim_options_seed(&options, batch->seeds[index]);
    request.options = &options;
    return search_make_seed(worker, request, &unused);
}

static bool work(void *context, const struct search_worker *worker, const void *task, void *result)
{
    const struct batch *const batch = ((const struct crew *)context)->batch;
    static struct command_kinds commands;
    bool made;

    if (batch->any_counts || programs_of(&batch->plans->options) != nullptr)
        return run_one(context, worker, task, result);
    commands = (struct command_kinds){.seeks_changes = true};
    kinds_watch(&commands);
    do
        made = run_one(context, worker, task, result);
    while (kinds_broke_run(&commands));
    kinds_watch(nullptr);
    ((struct try_report *)result)->commands = commands;
    return made;
}

static enum search_answer take(void *context, const struct search_run *run)
{
    static const struct try_report not_made = {.ending = TRY_NOT_MADE};
    const struct batch *const batch = ((const struct crew *)context)->batch;

    return batch->take(batch->context, (uint32_t)run->number,
                       run->ending == SEARCH_DONE ? run->result : &not_made)
               ? SEARCH_GO_ON
               : SEARCH_STOP;
}

static bool goes_on(void *context)
{
    const volatile sig_atomic_t *const stop = ((const struct crew *)context)->settings->stop;

    return stop == NULL || !*stop;
}

void batch_run(const struct batch_settings *settings, const struct batch *batch)
{
    const bool shares =
        batch->kind == BATCH_TRIES && !batch->own_starts && plan_start_end(batch->plans) != 0;
    struct crew crew = {settings, batch, shares ? GROUP_TRIES : 1, .leader = UINT32_MAX};
    const uint64_t jobs = octo_min_u64(settings->jobs != 0 ? settings->jobs : cpus_usable(),
                                       (batch->count + crew.group - 1) / crew.group);
    const struct octo_sim_options largest = plan_tries_largest(batch->plans);

    if (jobs == 0)
        return;
    struct search *const search =
        search_open(&(struct search_settings){.context = &crew,
                                              .task_bytes = sizeof(uint32_t),
                                              .result_bytes = sizeof(struct try_report),
                                              .work = work,
                                              .take = take,
                                              .goes_on = goes_on,
                                              .jobs = (uint32_t)octo_min_u64(jobs, JOBS_MAX),
                                              .ordered = true,
                                              .pinned = true,
                                              .machine = settings->run.machine,
                                              .callback_ns = settings->callback_ns,
                                              .largest = &largest,
                                              .lines = batch->plans->count + SPARE_LINES,
                                              .no_checkpoints = settings->no_checkpoints});
    host_memory_require(search != NULL);
    for (uint32_t i = 0; i < batch->count && search_wants(search); i++)
        search_add(search, &i, (struct search_order){.group = shares ? 1 + i / GROUP_TRIES : 0});
    (void)search_finish(search);
    search_close(search);
}
