/* The checkpoints of one run. They lie close together near the latest runner, and ever further
 * apart away from it. */
#include "common/text/text.h"
#include "sim/programs/debug/debug.h"
#include "sim/world/holder.h"

#include <errno.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#define CHECKPOINTS_MAX 16u
/* Checkpoints are this many marks apart, and further if they are large, so that they take a small
 * part of the time. One just before the place of a job may follow sooner. */
#define MARKS_APART     20000u
#define BYTES_PER_MARK  8192u
#define MARKS_LEAST     300u

struct checkpoint {
    pid_t pid; /* 0: the slot is free. */
    struct mark mark;
    uint64_t bytes;
};

static struct board {
    struct holder_family family;
    struct checkpoint checkpoints[CHECKPOINTS_MAX];
    uint64_t memory_bytes, last_bytes;
    void (*begin)(void); /* NULL: the first pass */
    uint64_t item;       /* the mark before the place of the job */
    bool done, copied;   /* The runner has ended as it should; it is a copy. */
    int status;
} * board;

static const struct inspection *settings;
static uint64_t latest_mark; /* of the checkpoint that this runner has passed last */
static bool has_left;

#define FOR_CHECKPOINTS(name)                             \
    for (struct checkpoint * (name) = board->checkpoints; \
         (name) < board->checkpoints + CHECKPOINTS_MAX; (name)++)

void *timeline_share(size_t size)
{
    void *const memory =
        mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);

    octo_assert(memory != MAP_FAILED);
    return memory;
}

const struct inspection *timeline_inspection(void)
{
    return settings;
}

static struct checkpoint checkpoint_before(uint64_t number)
{
    struct checkpoint best = {.mark.number = 1};

    FOR_CHECKPOINTS (checkpoint) {
        if (checkpoint->pid != 0 && checkpoint->mark.number < number &&
            checkpoint->mark.number > best.mark.number)
            best = *checkpoint;
    }
    return best;
}

struct mark timeline_before(uint64_t number)
{
    return checkpoint_before(number).mark;
}

/* ---- Runners --------------------------------------------------------------------------------- */

/* Returns what the loss of a checkpoint adds to a way, as a share of its distance from here. */
static uint64_t worth_of(const struct checkpoint *checkpoint)
{
    const uint64_t there = checkpoint->mark.number, here = followed.mark.number;

    return ((there - timeline_before(there).number) << 20) /
           (MARKS_APART + (there < here ? here - there : there - here));
}

/* A holder may be the parent of the programs' processes, so it must be gone before they fork. The
 * owner frees its slot then. */
static void checkpoint_drop(const struct checkpoint *checkpoint)
{
    const volatile pid_t *const slot = &checkpoint->pid;
    const pid_t pid = *slot;

    if (pid != 0)
        (void)kill(pid, HOLDER_END);
    while (*slot != 0)
        (void)nanosleep(&(struct timespec){.tv_nsec = OCTO_MS}, NULL);
}

static struct checkpoint *slot_make(uint64_t *bytes_left)
{
    for (;;) {
        struct checkpoint *slot = NULL, *worst = NULL;
        *bytes_left = board->memory_bytes;
        FOR_CHECKPOINTS (checkpoint) {
            if (checkpoint->pid == 0) {
                slot = checkpoint;
                continue;
            }
            *bytes_left -= octo_min_u64(*bytes_left, checkpoint->bytes);
            if (worst == NULL || worth_of(checkpoint) < worth_of(worst))
                worst = checkpoint;
        }
        if (worst == NULL ||
            (slot != NULL && *bytes_left > board->last_bytes + board->last_bytes / 8))
            return slot;
        checkpoint_drop(worst);
    }
}

static bool checkpoint_is_due(void)
{
    const uint64_t here = followed.mark.number;
    const uint64_t apart =
        here == board->item ? MARKS_LEAST : MARKS_APART + board->last_bytes / BYTES_PER_MARK;

    if (here - latest_mark < apart || board->last_bytes >= board->memory_bytes ||
        (board->begin == NULL && settings->writes_files))
        return false;
    latest_mark = octo_max_u64(latest_mark, timeline_before(here + 1).number);
    return here - latest_mark >= apart && linux_copy_obstacle(followed.model) == NULL;
}

void timeline_item(void)
{
    struct octo_world *const world = followed.world;
    uint64_t bytes;

    if (board == NULL || has_left || !checkpoint_is_due())
        return;
    struct checkpoint *const slot = slot_make(&bytes);
    const bool frozen = slot != NULL && world->engine->copier->freeze(world, &bytes) == NULL;
    latest_mark = followed.mark.number;
    board->last_bytes = bytes;
    if (!frozen)
        return;
    *slot = (struct checkpoint){getpid(), followed.mark, bytes};
    board->copied = true;
    (void)fflush(NULL);
    if (holder_become(world, &board->family))
        board->begin();
}

void timeline_leave(void)
{
    has_left = true;
}

[[noreturn]] static void runner_exit(const char *why)
{
    if (fflush(NULL) != 0 && why == NULL)
        why = "its output cannot be written";
    if (followed.world != NULL)
        tracer_destroy(linux_tracer(followed.model));
    (void)snprintf(board->family.why, sizeof board->family.why, "%s", why != NULL ? why : "");
    board->done = why == NULL;
    _exit(0);
}

void timeline_done(void)
{
    runner_exit(NULL);
}

bool timeline_is_at(const struct mark *mark)
{
    if (followed.mark.number != mark->number)
        return false;
    if (mark->number > 1 && followed.mark.hash != mark->hash)
        runner_exit("it has another trace hash than before");
    return true;
}

/* Ctrl-C is for gdb, or else ends the owner and with it this process. */
[[noreturn]] static void runner_live(void)
{
    (void)signal(SIGINT, SIG_IGN);
    if (board->begin == NULL) {
        board->status = settings->run(settings->context);
        timeline_done();
    }
    struct octo_world *const world = settings->create(settings->context);
    if (world == NULL)
        runner_exit("the host lacks resources");
    board->begin();
    follow_run(world);
    runner_exit("it ends sooner than before");
}

/* ---- The owner ------------------------------------------------------------------------------- */

/* Reaps children until the process *pid is among them, and returns its wait status. */
static int child_await(const volatile pid_t *pid)
{
    int status = 0;

    for (pid_t ended = 0; *pid != 0 && ended != *pid;) {
        ended = waitpid(-1, &status, __WALL);
        if (ended < 0 && errno != EINTR)
            break;
        FOR_CHECKPOINTS (checkpoint) {
            (void)__sync_bool_compare_and_swap(&checkpoint->pid, ended, 0);
        }
    }
    return status;
}

static void checkpoints_end(void)
{
    board->memory_bytes = 0;
    FOR_CHECKPOINTS (checkpoint) {
        if (checkpoint->pid != 0)
            (void)kill(checkpoint->pid, HOLDER_END);
        (void)child_await(&checkpoint->pid);
    }
}

bool timeline_job(const struct mark *from, void (*begin)(void))
{
    const uint64_t number = from->number;

    board->begin = begin;
    board->item = from->item;
    for (;; checkpoints_end()) {
        const pid_t holder = checkpoint_before(number + 1).pid;
        board->done = false;
        board->copied = holder != 0;
        if (holder_runner_start(&board->family, holder))
            runner_live();
        const int status = child_await(&board->family.runner);
        if (board->done)
            return true;
        if (WIFSIGNALED(status) && WTERMSIG(status) == SIGPIPE)
            (void)raise(SIGPIPE);
        octo_complain_as(settings->name, "%s: %s",
                         board->copied
                             ? "note: the run is repeated from its start, because a copy has failed"
                             : "the run cannot be repeated",
                         board->family.why[0] != '\0' ? board->family.why : "its process has died");
        if (!board->copied)
            return false;
    }
}

bool timeline_first(int *status)
{
    const bool done = timeline_job(&(struct mark){.number = 1}, NULL);

    *status = board->status;
    return done;
}

void timeline_open(const struct inspection *inspection)
{
    settings = inspection;
    board = timeline_share(sizeof *board);
    board->family.owner = getpid();
    board->memory_bytes = inspection->memory_bytes;
    (void)prctl(PR_SET_CHILD_SUBREAPER, 1L);
}

void timeline_close(void)
{
    checkpoints_end();
    holder_children_reap();
    (void)prctl(PR_SET_CHILD_SUBREAPER, 0L);
}
