#include "sim/programs/linux/processes/starts.h"

#include <sys/syscall.h>

/* A point after fewer calls is no mark, unless it reads the input. */
#define CALLS_LEAST    300u
#define POINTS_MAX     500u
#define LOOKS_MAX      256u
#define STALE_MAX      4u /* marks that the client's files outdate, before it gets no more */
/* Other random bytes may make a start slower. It gets this time, and an eighth of the first
 * start's up to a limit. */
#define MARGIN_NS      (200 * US)
#define MARGIN_MOST_NS (5 * OCTO_MS)
/* The keys of draws count on from these after a start, however many it has used. */
#define STEPS_AFTER    1000u
#define DRAWS_AFTER    (1ull << 32)
#define FILES_APART    (1ull << 30)

/* The start has seen this of the computer's own files, which later processes may change. */
struct look {
    struct look *next;
    struct inode *directory;
    const char *name; /* NULL: it has listed the directory. */
    uint64_t stamp;
    uint32_t point; /* the latest before it */
};

struct progress {
    octo_time_ns began, now;
    int first_id, next_id;
    uint32_t points, calls;
};

struct client_start {
    enum { MARK_NONE, MARK_READY, MARK_REFUSED } state;
    struct progress saved; /* of the first start, at the mark; without `points`, none */
    struct progress present;
    uint16_t first_port; /* of the present start */
    uint32_t files;      /* that later starts have opened */
    struct look *looks;
    uint32_t look_count, stale_count;
};

/* ---- The computer's own files ---------------------------------------------------------------- */

/* A store through a shared map changes no time, so such a file differs in each incarnation. */
static uint64_t look_stamp(const struct computer *computer, const struct look *look)
{
    const struct inode *const inode =
        look->name != NULL ? directory_find(computer->model, look->directory, look->name)
                           : look->directory;

    if (inode == NULL || (look->name != NULL && S_ISDIR(inode->mode)))
        return inode != NULL ? octo_mix(inode->number) ^ inode->mode : 0;
    const uint64_t facts[] = {inode->number,
                              inode->size,
                              inode->additions,
                              (uint64_t)inode->changed.tv_sec,
                              (uint64_t)inode->changed.tv_nsec,
                              inode->mapped ? computer->incarnation : 0};
    return octo_hash(facts, sizeof facts, 0);
}

void start_look_note(const struct thread *thread, struct inode *directory, const char *name)
{
    struct linux_model *const model = model_of(thread);
    struct client_start *const start = thread->computer->start;

    if (start->state != MARK_NONE || start->look_count == LOOKS_MAX)
        return;
    for (const struct look *look = start->looks; look != NULL; look = look->next) {
        if (look->directory == directory &&
            (name != NULL && look->name != NULL ? strcmp(look->name, name) == 0
                                                : name == look->name))
            return;
    }
    struct look *const look = model_alloc(model, sizeof *look);
    *look = (struct look){start->looks, directory, name != NULL ? model_string(model, name) : NULL,
                          0, start->present.points};
    look->stamp = look_stamp(thread->computer, look);
    start->looks = look;
    start->look_count++;
}

static void listing_note(const struct thread *thread)
{
    const struct file *const file = descriptor_file(thread->process, thread->call.arguments[0]);

    if (file != NULL && file->kind == &directory_kind && file->inode->writable)
        start_look_note(thread, file->inode, NULL);
}

static const struct look *changed_look(const struct computer *computer)
{
    const struct look *look = computer->start->looks;

    while (look != NULL && (look->point >= computer->start->saved.points ||
                            look->stamp == look_stamp(computer, look)))
        look = look->next;
    return look;
}

/* ---- The first start ------------------------------------------------------------------------- */

static void mark_set(const struct thread *thread)
{
    const struct computer *const computer = thread->computer;
    struct client_start *const start = computer->start;

    if (start->look_count == LOOKS_MAX || !processes_are_simple(computer) ||
        (start->present.calls < CALLS_LEAST && !call_reads_input(thread)))
        return;
    start->saved = start->present;
    start->saved.now = computer->model->world->now;
    start->saved.next_id = computer->next_id;
}

/* ---- Later starts ---------------------------------------------------------------------------- */

/* A start uses up as many IDs as the first did, and no port, even if it is killed half way. The
 * draws of all later threads and connections depend on those. */
static void numbers_align(struct computer *computer)
{
    const struct client_start *const start = computer->start;
    const int next_id = start->present.first_id + start->saved.next_id - start->saved.first_id;

    if (computer->next_id < next_id)
        computer->next_id = next_id;
    computer->next_port = start->first_port;
}

/* The files of a later start do not count among those that other programs see. */
uint64_t file_number_take(const struct computer *computer)
{
    return computer->starting && computer->start->state == MARK_READY
               ? FILES_APART + computer->start->files++
               : ++computer->model->file_numbers;
}

void start_end(struct computer *computer)
{
    if (!computer->starting)
        return;
    if (computer->start->state == MARK_READY)
        numbers_align(computer);
    computer->starting = false;
    (void)computer_wall(computer);
}

/* A later start has reached the mark. A thread that waits just makes its call again. */
static void threads_hold(struct computer *computer)
{
    const struct client_start *const start = computer->start;
    const octo_time_ns taken = start->saved.now - start->saved.began;

    start_end(computer);
    computer->held_until =
        start->present.began + taken + MARGIN_NS + octo_min_u64(taken / 8, MARGIN_MOST_NS);
    computer->draws = DRAWS_AFTER;
    computer->clock->free_readings = 0;
    for (const struct process *process = computer->processes; process != NULL;
         process = process->next) {
        for (struct thread *thread = process->threads; thread != NULL; thread = thread->next) {
            uint64_t seed;
            model_random(computer, (uint8_t *)&seed, sizeof seed);
            tracer_reseed(thread->tracee, seed);
            thread->steps = STEPS_AFTER;
            thread->idle_polls = 0;
            thread->wake = thread->queued = OCTO_NEVER;
            thread_wake(thread);
        }
    }
}

/* ---- Each start ------------------------------------------------------------------------------ */

static void mark_check(const struct computer *computer)
{
    struct client_start *const start = computer->start;

    if (start->state == MARK_READY && changed_look(computer) != NULL)
        start->state = ++start->stale_count < STALE_MAX ? MARK_NONE : MARK_REFUSED;
    if (start->state == MARK_READY)
        return;
    start->saved.points = start->look_count = 0;
    start->looks = NULL;
}

void start_begin(struct computer *computer)
{
    if (computer->start == NULL)
        computer->start = model_alloc(computer->model, sizeof *computer->start);
    struct client_start *const start = computer->start;
    mark_check(computer);
    start->present =
        (struct progress){.began = computer->model->world->now, .first_id = computer->next_id};
    start->first_port = computer->next_port;
    computer->starting = start->state != MARK_REFUSED;
}

void start_pause(struct computer *computer)
{
    if (computer->starting && computer->start->state == MARK_NONE)
        start_end(computer);
}

bool start_call(struct thread *thread, int64_t *result)
{
    struct computer *const computer = thread->computer;
    struct client_start *const start = computer->start;

    start->present.calls += !thread->retry;
    if (thread->call.number == SYS_getdents64)
        listing_note(thread);
    if (call_shares_counters(thread)) {
        *result = -EACCES;
        return true;
    }
    if (thread->retry || !call_is_point(thread)) {
        *result = call_perform(thread);
        return true;
    }
    const bool is_first = start->state == MARK_NONE, reads = call_reads_input(thread);
    start->present.points++;
    if (!is_first && (reads || start->present.points == start->saved.points)) {
        tracer_repeat(thread->tracee, thread->call.number);
        threads_hold(computer);
        return false;
    }
    if (is_first)
        mark_set(thread);
    *result = call_perform(thread);
    if (reads || start->present.points == POINTS_MAX || call_ended_start(thread, *result)) {
        start_end(computer);
        if (is_first)
            start->state = start->saved.points != 0 ? MARK_READY : MARK_REFUSED;
    }
    return true;
}

uint64_t start_draw(const struct thread *thread)
{
    const uint64_t number = (uint64_t)(thread->id - thread->computer->start->present.first_id);

    return octo_mix(octo_mix(number << 8 | thread->computer->number) + thread->steps);
}
