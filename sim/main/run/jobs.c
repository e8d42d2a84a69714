#include "sim/main/run/jobs.h"

#include "sim/run/checkpoints.h"
#include "sim/run/isolation/isolate.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <unistd.h>

#define TASKS_AHEAD 2u /* for each job, so that one slow run does not stop the others at once */

_Static_assert(SIM_JOBS_MAX <= SIM_WORKERS_MAX, "each job has a worker");

/* These seeds follow each other, and belong to one start group. */
struct task {
    uint64_t seed, count;
    struct command_kinds kinds; /* of the search so far, which saves calls of a user's `text` */
};

/* This is in shared memory. A worker fills it, and then sends its seed. */
struct slot {
    struct run_result result;
    struct command_kinds kinds;
    char note[CHECKPOINT_NOTE_BYTES];
};

struct sim_jobs {
    const struct sim_program *program;
    const struct sim_block *block;
    uint32_t count;
    uint64_t task_seeds, slot_count;
    struct slot *slots;
    struct sim_workers workers;
    struct share {
        uint64_t seed, count; /* what is left of the worker's task; it stays if the worker dies */
    } shares[SIM_JOBS_MAX];
    bool started, broken; /* If they are broken, the workers get no further task. */
    uint64_t next;        /* the first seed that no task has had; it may wrap around to 0 */
    const char *note;
    char *notes; /* those that have been returned, one per line */
};

static struct slot *slot_of(const struct sim_jobs *jobs, uint64_t seed)
{
    return &jobs->slots[seed % jobs->slot_count];
}

/* ---- In a worker ----------------------------------------------------------------------------- */

static bool seed_run(const struct sim_jobs *jobs, struct checkpoints *cache, uint64_t seed,
                     bool more)
{
    struct octo_sim_options options = jobs->program->arguments.options;
    struct run_request request = sim_request(jobs->program);
    struct slot *const slot = slot_of(jobs, seed);

    octo_sim_options_seed(&options, seed);
    request.options = &options;
    request.block = jobs->block;
    const struct checkpoint_order order = {.keeps_start =
                                               more && programs_start_is_shared(&options)};
    if (!checkpoints_run(cache, &request, &order, &slot->result))
        return false;
    const char *const note = checkpoints_note(cache);
    (void)snprintf(slot->note, sizeof slot->note, "%s", note != NULL ? note : "");
    return true;
}

struct worker {
    const struct sim_jobs *jobs;
    int socket;
};

static void tasks_run(void *context)
{
    const struct worker *const worker = context;
    const struct sim_jobs *const jobs = worker->jobs;
    const struct checkpoint_settings settings = {
        .memory_bytes =
            jobs->program->arguments.no_checkpoints ? 0 : checkpoints_memory(jobs->count)};
    struct checkpoints *const cache = checkpoints_create(&settings);
    struct command_kinds *const kinds = sim_shared_map(sizeof *kinds); /* with checkpoints */
    struct task task;

    kinds_watch(kinds);
    while (cache != NULL && kinds != NULL &&
           sim_worker_receive(worker->socket, &task, sizeof task)) {
        for (*kinds = task.kinds; task.count-- > 0; task.seed++) {
            const bool more = task.count > 0 || jobs->program->arguments.for_ns != 0;
            if (!seed_run(jobs, cache, task.seed, more) || kinds_broke_run(kinds))
                return;
            slot_of(jobs, task.seed)->kinds = *kinds;
            sim_worker_send(worker->socket, &task.seed, sizeof task.seed);
        }
    }
}

static void work(void *context, uint32_t number, int socket)
{
    static struct sim_crash_cause death; /* The supervisor's is for the search alone. */
    struct worker worker = {context, socket};
    struct sim_isolation isolation;
    char error[SIM_ISOLATE_ERROR_BYTES];

    (void)number;
    sim_child_silence();
    if (!sim_isolation_read(&isolation, worker.jobs->program->machine, error))
        return;
    sim_crash_cause_watch(&death, NULL);
    sim_crash_cause_limit(isolation.limit_ns, false);
    sim_isolate_call(tasks_run, &worker);
}

/* ---- In the search --------------------------------------------------------------------------- */

static void workers_end(struct sim_jobs *jobs)
{
    for (uint32_t i = 0; i < jobs->count; i++) {
        (void)sim_worker_end(&jobs->workers, i);
        jobs->shares[i].count = 0;
    }
    jobs->started = jobs->broken = false;
}

/* The search goes on with as many workers as it can start, or alone. */
static void workers_start(struct sim_jobs *jobs, uint64_t seed)
{
    for (uint32_t i = 0; i < jobs->count; i++) {
        if (sim_worker_start(&jobs->workers, i))
            continue;
        sim_complain(jobs->program, "note: only %u of %u jobs have started: %s", i, jobs->count,
                     strerror(errno));
        jobs->count = i;
    }
    jobs->started = true;
    jobs->next = seed;
}

/* With --for, the tasks shrink, so that all workers are done soon after the time is over. */
static uint64_t task_limit(const struct sim_jobs *jobs, uint64_t seed)
{
    const struct sim_arguments *const arguments = &jobs->program->arguments;
    const uint64_t left_ns = sim_time_left_ns(jobs->program), taken = seed - arguments->first;

    if (arguments->for_ns == 0)
        return jobs->task_seeds;
    if (left_ns == 0)
        return jobs->next == seed;
    const uint64_t each_ns = taken > 0 ? (arguments->for_ns - left_ns) / taken : UINT64_MAX;
    return octo_min_u64(jobs->task_seeds, 1 + left_ns / octo_max_u64(each_ns, 1) / jobs->count / 2);
}

/* `seed` is the first whose slot is still needed. */
static void tasks_send(struct sim_jobs *jobs, uint64_t seed, const struct command_kinds *kinds)
{
    const uint64_t last = jobs->program->arguments.last;

    for (uint32_t i = 0; i < jobs->count && !jobs->broken; i++) {
        const uint64_t ahead = jobs->next - seed, limit = task_limit(jobs, seed);
        if (limit == 0 || ahead > last - seed || ahead + jobs->task_seeds > jobs->slot_count)
            return;
        if (jobs->shares[i].count != 0)
            continue;
        const uint64_t in_group = PROGRAMS_GROUP_SEEDS - (jobs->next - 1) % PROGRAMS_GROUP_SEEDS;
        const uint64_t most = octo_min_u64(limit, in_group);
        const struct task task = {jobs->next, 1 + octo_min_u64(most - 1, last - jobs->next),
                                  *kinds};
        jobs->shares[i] = (struct share){task.seed, task.count};
        jobs->next += task.count;
        sim_worker_send(jobs->workers.sockets[i], &task, sizeof task);
    }
}

/* Returns false if the wait has failed. */
static bool workers_hear(struct sim_jobs *jobs, int wait_ms)
{
    struct pollfd polled[SIM_JOBS_MAX];

    for (uint32_t i = 0; i < jobs->count; i++)
        polled[i] = (struct pollfd){.fd = jobs->workers.sockets[i], .events = POLLIN};
    if (poll(polled, jobs->count, wait_ms) < 0)
        return errno == EINTR;
    for (uint32_t i = 0; i < jobs->count; i++) {
        struct share *const share = &jobs->shares[i];
        uint64_t seed;
        if (polled[i].revents == 0)
            continue;
        if (sim_worker_receive(polled[i].fd, &seed, sizeof seed) && seed == share->seed) {
            *share = (struct share){seed + 1, share->count - 1};
        } else {
            (void)sim_worker_end(&jobs->workers, i);
            jobs->broken = true;
        }
    }
    return true;
}

enum progress { RUN_DONE, RUN_AWAITED, RUN_LOST };

static enum progress progress_of(const struct sim_jobs *jobs, uint64_t seed)
{
    for (uint32_t i = 0; i < jobs->count; i++) {
        if (seed - jobs->shares[i].seed < jobs->shares[i].count)
            return jobs->workers.processes[i] != 0 ? RUN_AWAITED : RUN_LOST;
    }
    return seed != jobs->next ? RUN_DONE : RUN_LOST;
}

bool sim_jobs_take(struct sim_jobs *jobs, uint64_t seed, struct run_result *result,
                   struct command_kinds *kinds)
{
    enum progress progress = RUN_DONE;

    /* With a trap, the search is repeating a run that has crashed. */
    if (trap_get()->call.number != 0 || trap_get()->text.number != 0)
        return false;
    if (!jobs->started)
        workers_start(jobs, seed);
    do {
        const bool heard = workers_hear(jobs, progress == RUN_AWAITED ? -1 : 0);
        tasks_send(jobs, seed, kinds);
        progress = heard ? progress_of(jobs, seed) : RUN_LOST;
    } while (progress == RUN_AWAITED);
    if (progress == RUN_LOST) {
        workers_end(jobs); /* A run of programs waits for any child. */
        return false;
    }
    const struct slot *const slot = slot_of(jobs, seed);
    *result = slot->result;
    kinds_merge(kinds, &slot->kinds);
    jobs->note = slot->note;
    return true;
}

bool sim_jobs_have_begun(const struct sim_jobs *jobs, uint64_t seed)
{
    return jobs != NULL && jobs->started && jobs->next != seed;
}

void sim_jobs_pause(struct sim_jobs *jobs)
{
    if (jobs != NULL)
        workers_end(jobs);
}

const char *sim_jobs_note(struct sim_jobs *jobs)
{
    const char *const note = jobs->note;

    if (note[0] == '\0' || (jobs->notes != NULL && strstr(jobs->notes, note) != NULL))
        return NULL;
    programs_add_line(&jobs->notes, note);
    return note;
}

struct sim_jobs *sim_jobs_create(const struct sim_program *program, const struct sim_block *block)
{
    const struct sim_arguments *const arguments = &program->arguments;
    const uint64_t more = arguments->last - arguments->first;
    struct sim_jobs *const jobs = calloc(1, sizeof *jobs);

    if (jobs == NULL)
        return NULL;
    jobs->program = program;
    jobs->block = block;
    jobs->workers.work = work;
    jobs->workers.context = jobs;
    jobs->count = 1 + (uint32_t)octo_min_u64(arguments->jobs - 1, more);
    jobs->task_seeds = 1 + octo_min_u64(more / jobs->count, PROGRAMS_GROUP_SEEDS - 1);
    jobs->slot_count = TASKS_AHEAD * jobs->count * jobs->task_seeds;
    if ((jobs->slots = sim_shared_map(jobs->slot_count * sizeof *jobs->slots)) != NULL)
        return jobs;
    free(jobs);
    return NULL;
}

void sim_jobs_destroy(struct sim_jobs *jobs)
{
    if (jobs == NULL)
        return;
    workers_end(jobs);
    sim_shared_unmap(jobs->slots, jobs->slot_count * sizeof *jobs->slots);
    free(jobs->notes);
    free(jobs);
}
