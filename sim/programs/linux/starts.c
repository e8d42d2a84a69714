#include "sim/programs/linux/starts.h"
#include "sim/programs/tracer/copies.h"
#include "sim/scenario/real_starts.h"

#include <sys/syscall.h>

/* If a start ends before it reads, and after fewer calls, a copy would save little. */
#define CALLS_LEAST    300u
#define POINTS_MAX     500u /* Each costs a fork. */
#define LOOKS_MAX      256u
#define STALE_MAX      4u /* templates that the client's files outdate, before it gets no more */
/* Other random bytes may make a start slower. A copy leaves it this time, and an eighth of its own
 * up to a limit. */
#define MARGIN_NS      (200 * US)
#define MARGIN_MOST_NS (5 * OCTO_MS)
/* The keys of draws count on from these after a start, however many it has used. */
#define STEPS_AFTER    1000u
#define DRAWS_AFTER    (1ull << 32)
#define UNIQUE_NS      1001u /* between the clocks of two starts that are set back */
#define FILES_APART    (1ull << 30)
#define WHY_BYTES      56u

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
    enum { TEMPLATE_NONE, TEMPLATE_READY, TEMPLATE_REFUSED } state;
    char why[WHY_BYTES];      /* for the refusal, or for a template before the first read; or "" */
    struct computer template; /* It has only processes, and none with `client-copies: off`. */
    struct progress saved;    /* of the first start, at the template; without `points`, none */
    struct progress present;
    uint16_t first_port; /* of the present start */
    uint32_t files;      /* that real starts have opened in place of copies */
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

    if (start->state != TEMPLATE_NONE || start->look_count == LOOKS_MAX)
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

static void host_lacks(const struct thread *thread)
{
    (void)model_undecided(thread, "cannot be copied, which 'client-copies: off' avoids: %s",
                          tracer_refusal(model_of(thread)->tracer));
}

/* Returns why that is impossible, or NULL. */
static const char *template_save(const struct thread *thread)
{
    const struct computer *const computer = thread->computer;
    struct client_start *const start = computer->start;
    const char *const obstacle = start->look_count == LOOKS_MAX
                                     ? "it looks at too many of its own files"
                                     : processes_obstacle(computer);

    if (obstacle != NULL)
        return obstacle;
    if (start->present.calls < CALLS_LEAST && !call_reads_input(thread))
        return NULL;
    start->saved = start->present;
    start->saved.now = computer->model->world->now;
    start->saved.next_id = computer->next_id;
    if (computer->model->settings.starts != LINUX_STARTS_COPIED)
        return NULL;
    processes_discard(&start->template);
    if (processes_duplicate(&start->template, computer))
        tracer_repeat(thread_find(&start->template, thread->id)->tracee, thread->call.number);
    else
        host_lacks(thread);
    return NULL;
}

static void first_end(const struct thread *thread, const char *obstacle, bool has_read)
{
    struct client_start *const start = thread->computer->start;
    const char *const path = model_of(thread)->path;

    start->state = start->saved.points != 0 ? TEMPLATE_READY : TEMPLATE_REFUSED;
    if (obstacle != NULL || has_read)
        (void)snprintf(start->why, sizeof start->why, "%s", obstacle != NULL ? obstacle : "");
    else
        (void)snprintf(start->why, sizeof start->why, "it calls %.18s%s%.24s",
                       tracer_call_name(thread->call.number), path[0] != '\0' ? " on " : "", path);
}

/* ---- Later starts ---------------------------------------------------------------------------- */

/* Event loops and caches remember the monotonic time of the start, which is old in a copy. A real
 * start that is to behave alike must see that time too. The time of day stays right. */
static void clock_set_back(struct computer *computer)
{
    const octo_time_ns later = computer->start->present.began - computer->start->saved.began;

    computer->clock_base_ns =
        later - octo_min_u64(later, (uint64_t)computer->incarnation * UNIQUE_NS);
    computer->clock->monotonic_ns -= computer->clock_base_ns;
}

/* A wait that has begun in the start has as long to go as it had then. */
static void times_shift(const struct computer *computer, uint64_t monotonic_ns, uint64_t wall_ns)
{
    for (struct process *process = computer->processes; process != NULL; process = process->next) {
        process->started_ns += monotonic_ns;
        for (struct thread *thread = process->threads; thread != NULL; thread = thread->next) {
            const uint64_t ns = thread->deadline_is_wall ? wall_ns : monotonic_ns;
            if (thread->deadline < OCTO_NEVER - ns)
                thread->deadline += ns;
        }
    }
}

/* A real start uses up the IDs and ports that a copy does, even if it is killed half way. The draws
 * of all later threads and connections depend on those. */
static void numbers_align(struct computer *computer)
{
    const struct client_start *const start = computer->start;
    const int next_id = start->present.first_id + start->saved.next_id - start->saved.first_id;

    if (computer->next_id < next_id)
        computer->next_id = next_id;
    computer->next_port = start->first_port;
}

/* A copy opens no files, so a real start must not count among those that other programs see. */
uint64_t file_number_take(const struct computer *computer)
{
    return computer->starting && computer->start->state == TEMPLATE_READY
               ? FILES_APART + computer->start->files++
               : ++computer->model->file_numbers;
}

void start_end(struct computer *computer)
{
    if (!computer->starting)
        return;
    if (computer->start->state == TEMPLATE_READY)
        numbers_align(computer);
    times_shift(computer, computer->clock_base_ns, 0);
    computer->starting = false;
    computer->clock_base_ns = 0;
    (void)computer_wall(computer);
}

/* This is where a copy and a real start meet. A thread that waits just makes its call again. */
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

static void copy_make(struct computer *computer)
{
    const struct client_start *const start = computer->start;
    const octo_time_ns later = start->present.began - start->saved.began;

    if (!processes_duplicate(computer, &start->template)) {
        host_lacks(start->template.processes->threads);
        return;
    }
    for (struct process *process = computer->processes; process != NULL; process = process->next) {
        process->id_shift = start->present.first_id - start->saved.first_id;
        for (struct thread *thread = process->threads; thread != NULL; thread = thread->next) {
            thread->id_shift = process->id_shift;
            thread_enlist(thread);
        }
    }
    times_shift(computer, later, later);
    threads_hold(computer);
}

/* ---- Each start ------------------------------------------------------------------------------ */

static struct client_start *start_create(const struct computer *computer)
{
    struct client_start *const start = model_alloc(computer->model, sizeof *start);

    start->template.model = computer->model;
    start->template.clock = computer->clock;
    memcpy(start->template.name, computer->name, sizeof computer->name);
    (void)snprintf(start->why, sizeof start->why, "the first on its computer");
    return start;
}

static void template_check(const struct computer *computer)
{
    struct client_start *const start = computer->start;
    const struct look *const changed =
        start->state == TEMPLATE_READY ? changed_look(computer) : NULL;

    if (changed != NULL) {
        start->state = ++start->stale_count < STALE_MAX ? TEMPLATE_NONE : TEMPLATE_REFUSED;
        (void)snprintf(start->why, sizeof start->why, "it reads %.24s, which has changed",
                       changed->name != NULL ? changed->name : "a directory");
    }
    if (start->state == TEMPLATE_READY)
        return;
    processes_discard(&start->template);
    start->saved.points = start->look_count = 0;
    start->looks = NULL;
}

bool start_begin(struct computer *computer)
{
    const struct linux_model *const model = computer->model;
    const bool is_on = model->settings.starts == LINUX_STARTS_COPIED;

    if (model->settings.starts == LINUX_STARTS_PLAIN) {
        model->settings.observer->started(model->world, computer->number, false,
                                          "the plan has earlier rules");
        return false;
    }
    if (computer->start == NULL)
        computer->start = start_create(computer);
    struct client_start *const start = computer->start;
    template_check(computer);
    start->present = (struct progress){.began = model->world->now, .first_id = computer->next_id};
    start->first_port = computer->next_port;
    if (start->state == TEMPLATE_READY && real_starts.variant != 0) {
        computer->draws = 2 * DRAWS_AFTER * real_starts.variant;
        if (real_starts.sets_clocks_back)
            clock_set_back(computer);
    }
    computer->starting = start->state != TEMPLATE_REFUSED;
    const bool fits = threads_have_space(model, start->template.thread_count);
    const bool copies = is_on && fits && start->state == TEMPLATE_READY;
    model->settings.observer->started(model->world, computer->number, copies,
                                      !is_on  ? "'client-copies' is off"
                                      : !fits ? "the run has too many threads"
                                              : start->why);
    if (start->state == TEMPLATE_NONE)
        (void)snprintf(start->why, sizeof start->why, "the one before it was cut short");
    if (copies)
        copy_make(computer);
    return copies;
}

void start_pause(struct computer *computer)
{
    if (computer->starting && computer->start->state == TEMPLATE_NONE)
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
    const bool is_first = start->state == TEMPLATE_NONE, reads = call_reads_input(thread);
    start->present.points++;
    if (!is_first && (reads || start->present.points == start->saved.points)) {
        tracer_repeat(thread->tracee, thread->call.number);
        threads_hold(computer);
        return false;
    }
    const char *const obstacle = is_first ? template_save(thread) : NULL;
    *result = call_perform(thread);
    if (reads || start->present.points == POINTS_MAX || call_ended_start(thread, *result)) {
        start_end(computer);
        if (is_first)
            first_end(thread, obstacle, reads);
    }
    return true;
}

uint64_t start_draw(const struct thread *thread)
{
    const uint64_t number = (uint64_t)(thread->id - thread->computer->start->present.first_id);

    return octo_mix(octo_mix(number << 8 | thread->computer->number) + thread->steps);
}
