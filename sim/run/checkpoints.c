/* The owner's side of a cache of checkpoints: it chooses where a run begins, and what is kept. */
#include "sim/run/checkpoint_board.h"

#include "sim/results/cost.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#define FAILURES_MAX 3u /* in a row; then all runs begin at the start */
#define MEMORY_SHARE 4u /* All caches together use at most this part of the computer's memory. */

static uint64_t memory_limit = 4ull << 30; /* of one cache */

struct checkpoints {
    struct checkpoint_settings settings;
    struct checkpoint_board *board; /* NULL: no run has needed it yet */
    uint32_t failures;
    bool note_is_new;
    char note[CHECKPOINT_NOTE_BYTES];
};

/* A container shows its own cgroup at the mount point. Without a limit, the file says "max". */
static uint64_t container_bytes(void)
{
    FILE *const file = fopen("/sys/fs/cgroup/memory.max", "re");
    unsigned long long bytes = UINT64_MAX;

    if (file == NULL)
        return UINT64_MAX;
    const bool limited = fscanf(file, "%llu", &bytes) == 1;
    (void)fclose(file);
    return limited ? bytes : UINT64_MAX;
}

uint64_t checkpoints_memory(uint32_t caches)
{
    const long pages = sysconf(_SC_PHYS_PAGES);
    const uint64_t bytes = pages > 0 ? (uint64_t)pages * (uint64_t)sysconf(_SC_PAGESIZE) : 0;

    return octo_min_u64(octo_min_u64(bytes, container_bytes()) / MEMORY_SHARE / caches,
                        memory_limit);
}

void checkpoints_memory_limit(uint64_t bytes)
{
    memory_limit = bytes;
}

struct checkpoints *checkpoints_create(const struct checkpoint_settings *settings)
{
    struct checkpoints *const cache = calloc(1, sizeof *cache);

    if (cache != NULL)
        cache->settings = *settings;
    return cache;
}

/* The processes that a holder leaves behind come to the owner, which reaps them. */
static bool board_open(struct checkpoints *cache)
{
    if (cache->board != NULL)
        return true;
    void *const board = mmap(NULL, sizeof *cache->board, PROT_READ | PROT_WRITE,
                             MAP_SHARED | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    if (board == MAP_FAILED)
        return false;
    cache->board = board;
    cache->board->family.owner = getpid();
    cache->board->family.announced = cache->settings.runner;
    (void)prctl(PR_SET_CHILD_SUBREAPER, 1L);
    return true;
}

static void note_set(struct checkpoints *cache, const char *why)
{
    char note[CHECKPOINT_NOTE_BYTES];

    (void)snprintf(note, sizeof note, "runs begin at the start, not at a checkpoint: %s", why);
    cache->note_is_new |= strcmp(note, cache->note) != 0;
    memcpy(cache->note, note, sizeof note);
}

const char *checkpoints_note(struct checkpoints *cache)
{
    const bool is_new = cache->note_is_new;

    cache->note_is_new = false;
    return is_new ? cache->note : NULL;
}

/* ---- Holders --------------------------------------------------------------------------------- */

/* Reaps children until the process *pid is among them. It reads that again after each. */
static void child_await(struct checkpoint_board *board, const volatile pid_t *pid)
{
    for (pid_t ended = 0; ended != *pid || ended == 0;) {
        ended = waitpid(-1, NULL, __WALL);
        if (ended < 0 && errno != EINTR)
            return;
        for (uint32_t i = 0; i < HOLDERS_MAX; i++)
            board->holders[i].pid = board->holders[i].pid == ended ? 0 : board->holders[i].pid;
    }
}

static void holder_drop(struct checkpoint_board *board, struct holder *holder)
{
    const pid_t pid = holder->pid;

    (void)kill(pid, HOLDER_END);
    child_await(board, &pid);
    holder->pid = 0;
}

/* Returns the latest checkpoint that has the past of the run, or NULL. */
/* An omission is no part of a past, so a run with one uses and leaves only shared starts. */
static struct holder *holder_choose(struct checkpoint_board *board,
                                    const struct run_request *request, struct journal_extras extras)
{
    struct holder *best = NULL;

    for (struct holder *holder = board->holders; holder < board->holders + HOLDERS_MAX; holder++) {
        if (holder->pid == 0 || (request->omission != NULL && !holder->past.shared) ||
            !past_fits(&holder->past, request_source(request)))
            continue;
        holder->used = board->runs;
        if ((extras.trace && !holder->extras.trace) || (extras.losses && !holder->extras.losses))
            continue;
        best = best == NULL || holder->events > best->events ? holder : best;
    }
    return best;
}

/* Drops checkpoints until there is space for one more. Those that no run has passed for longest go
 * first, and among those the latest, because earlier ones fit more plans. */
static void space_make(const struct checkpoints *cache, const struct holder *spared, uint32_t most)
{
    struct checkpoint_board *const board = cache->board;

    for (;;) {
        struct holder *worst = NULL;
        uint64_t bytes = board->last_bytes + board->last_bytes / 8, count = 0;
        for (struct holder *holder = board->holders; holder < board->holders + HOLDERS_MAX;
             holder++) {
            if (holder->pid == 0)
                continue;
            count++;
            bytes += holder->bytes;
            if (holder != spared &&
                (worst == NULL || holder->used < worst->used ||
                 (holder->used == worst->used && holder->events > worst->events)))
                worst = holder;
        }
        if (worst == NULL || (count < most && bytes <= cache->settings.memory_bytes))
            return;
        holder_drop(board, worst);
    }
}

void checkpoints_destroy(struct checkpoints *cache)
{
    struct checkpoint_board *const board = cache != NULL ? cache->board : NULL;

    for (uint32_t i = 0; board != NULL && i < HOLDERS_MAX; i++) {
        if (board->holders[i].pid != 0)
            holder_drop(board, &board->holders[i]);
    }
    if (board != NULL) {
        holder_children_reap();
        (void)prctl(PR_SET_CHILD_SUBREAPER, 0L);
        (void)munmap(board, sizeof *cache->board);
    }
    free(cache);
}

/* ---- Runs ------------------------------------------------------------------------------------ */

static void request_post(struct checkpoint_board *board, const struct run_request *request)
{
    const struct octo_plan *const plan = request->plan;
    const struct run_survey *const survey = request->survey;

    board->request = *request;
    if (plan != NULL) {
        memcpy(&board->plan, plan, sizeof *plan);
        board->plan.lines = board->lines;
        board->plan.data = board->data;
        if (plan->count > 0)
            memcpy(board->lines, plan->lines, plan->count * sizeof *plan->lines);
        if (plan->data_size > 0)
            memcpy(board->data, plan->data, plan->data_size);
        board->request.plan = &board->plan;
    }
    memcpy(&board->plan.options, request_source(request).options, sizeof board->plan.options);
    board->request.options = &board->plan.options;
    if (survey != NULL) {
        octo_assert(survey->context_bytes > 0);
        octo_assert(survey->context_bytes <= sizeof board->context);
        board->survey = *survey;
        board->survey.context = memcpy(board->context, survey->context, survey->context_bytes);
        board->request.survey = &board->survey;
    }
    if (request->pairs != NULL)
        board->request.pairs = &board->pairs;
    if (request->omission != NULL) {
        board->request.omission =
            memcpy(&board->omission, request->omission, sizeof board->omission);
        board->order.keeps_until = 0;
    }
    board->done = false;
}

static void result_fetch(const struct checkpoint_board *board, const struct run_request *request,
                         struct run_result *result)
{
    *result = board->result;
    if (request->survey != NULL)
        memcpy(request->survey->context, board->context, request->survey->context_bytes);
    if (request->pairs != NULL)
        *request->pairs = board->pairs;
}

/* Starts the runner, from a checkpoint unless that is NULL, and waits for its end. */
static void runner_await(const struct checkpoints *cache, const struct holder *holder)
{
    struct checkpoint_board *const board = cache->board;

    if (holder_runner_start(&board->family, holder != NULL ? holder->pid : 0))
        checkpoint_runner(&cache->settings, board);
    if (board->family.runner != 0)
        child_await(board, &board->family.runner);
    if (cache->settings.runner != NULL)
        *cache->settings.runner = 0;
}

/* Returns false if the run is still to be made. */
static bool cache_run(struct checkpoints *cache, const struct run_request *request,
                      const struct checkpoint_order *order)
{
    const struct octo_plan *const plan = request->plan;
    const bool keeps = order->keeps_start || order->keeps_until != 0;

    if ((cache->board == NULL && !keeps) || !board_open(cache) ||
        (plan != NULL && (plan->count > BOARD_LINES_MAX || plan->data_size > BOARD_DATA_MAX)))
        return false;
    struct checkpoint_board *const board = cache->board;
    board->runs++;
    const struct holder *const holder = holder_choose(board, request, order->extras);
    if (holder == NULL && !keeps)
        return false;
    if (order->keeps_until != 0)
        space_make(cache, holder, HOLDERS_MAX - (order->keeps_every != 0 ? 2 : 0));
    else if (holder == NULL)
        space_make(cache, NULL, (uint32_t)octo_min_u64(cache->settings.starts, HOLDERS_MAX));
    board->order = *order;
    request_post(board, request);
    const uint64_t before_ns = cost_total_ns();
    runner_await(cache, holder);
    board->result.cpu_ns += cost_total_ns() - before_ns;
    if (board->family.why[0] != '\0' || !board->done)
        note_set(cache, board->family.why[0] != '\0' ? board->family.why
                                                     : "a copy of the simulator has died");
    cache->failures = board->done ? 0 : cache->failures + 1;
    return board->done;
}

static bool own_run(const struct checkpoints *cache, const struct run_request *request,
                    struct journal_extras extras, struct run_result *result)
{
    struct run run;

    if (cache->settings.journal == nullptr)
        return run_make(request, result);
    if (!journal_open(&run, request, extras))
        return false;
    journal_finish(&run, result, cache->settings.journal);
    run_close(&run);
    return true;
}

bool checkpoints_run(struct checkpoints *cache, const struct run_request *request,
                     const struct checkpoint_order *order, struct run_result *result)
{
    const uint64_t began_ns = sim_clock_ns();

    octo_assert(request->block != NULL);
    if (request_source(request).options->host == OCTO_SIM_HOST_PROGRAMS &&
        request->recording == NULL && request->watch == NULL && request->until == NULL &&
        cache->settings.memory_bytes != 0 && cache->failures < FAILURES_MAX &&
        cache_run(cache, request, order))
        result_fetch(cache->board, request, result);
    else if (!own_run(cache, request, order->extras, result))
        return false;
    result->wall_ns = sim_clock_ns() - began_ns;
    return true;
}
