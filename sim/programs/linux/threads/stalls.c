/* What a seed does to an existing test beyond its preemptions, as a busy computer would. Seeds take
 * three styles in turn. The cheapest comes first, because most of a seed's cost can be breakpoints.
 *
 * In each of them a thread is likely to be preempted just after it has sent something, or has
 * woken or started another. Otherwise it would always finish its next steps before that one runs.
 * For the same reason it may be preempted before a system call, while another is ready to run.
 */
#include "sim/programs/linux/threads/threads.h"
#include "sim/scenario/programs.h"

#include <linux/futex.h>
#include <sys/syscall.h>

#define GAP_MOST_NS    (150 * OCTO_MS) /* between two pauses */
#define GAP_DENSE_NS   (2 * OCTO_MS)   /* Half of the seeds begin with this, and double it. */
#define SENDS_HALVING  16u             /* After so many sends, the chance is half. */
#define SEND_LEAST_PPM 10000u
#define WAKE_HEAT      64u        /* This much leaves a quarter of the chance after a wake-up. */
#define READY_NS       (100 * US) /* A thread that runs within this time has been woken. */
#define CERTAIN_PPM    1000000u

enum style {
    STYLE_PAUSES, /* All processes stop at times. Only a seed of locks.c has breakpoints. */
    STYLE_PREEMPTIONS,
    STYLE_THREADS, /* Some preemptions are stalls. */
    STYLES,
};

static bool has_stalls(const struct linux_model *model)
{
    return test_kind_of(model->settings.inputs)->has_stalls;
}

static enum style style_of(const struct linux_model *model)
{
    return (enum style)((model->world->options.seed - 1) % STYLES);
}

/* This counts the earlier seeds of the same style. */
static uint64_t turn_of(const struct linux_model *model)
{
    return (model->world->options.seed - 1) / STYLES;
}

/* Returns the longest stall of this seed, or 0. Those of a plan are its lines. */
static octo_time_ns stall_most(const struct linux_model *model, enum style style)
{
    static const uint8_t shares[] = {2, 1, 4, 1, 1};

    if (!has_stalls(model) || style_of(model) != style ||
        (plan_calm(model->world) && !plan_branched(model->world)))
        return 0;
    return model->world->options.tuning.engine_values[PROGRAMS_STALL] /
           shares[turn_of(model) % sizeof shares];
}

static octo_time_ns length_draw(octo_time_ns most, uint64_t bits)
{
    return octo_max_u64((most - octo_range(bits, most - most / 4)) / US * US, US);
}

bool stalls_spare_sites(const struct linux_model *model)
{
    return has_stalls(model) && style_of(model) == STYLE_PAUSES && !locks_are_aimed_at(model);
}

/* Stalls in close succession would act like a longer one. So each is a debt, which the same time
 * without a stall repays, and the debt stays within the limit. A series would often reach it
 * exactly, so it leaves an eighth for the preemptions in between. */
static octo_time_ns stall_room(const struct linux_model *model)
{
    const octo_time_ns now = model->world->now,
                       debt = octo_max_u64(model->stalls.repaid_at, now) - now;
    const octo_time_ns limit = model->world->options.tuning.engine_values[PROGRAMS_STALL];

    return limit - octo_min_u64(debt != 0 ? debt + limit / 8 : 0, limit);
}

octo_time_ns linux_stall_grant(struct linux_model *model, octo_time_ns length_ns)
{
    length_ns = octo_max_u64(octo_min_u64(length_ns, stall_room(model)) / US * US, US);
    model->stalls.repaid_at =
        octo_max_u64(model->stalls.repaid_at, model->world->now) + 2 * length_ns;
    return length_ns;
}

/* ---- Processes ------------------------------------------------------------------------------- */

bool linux_pause_draw(struct linux_model *model, octo_time_ns *gap_ns, octo_time_ns *length_ns)
{
    const octo_time_ns most = stall_most(model, STYLE_PAUSES);
    struct test_stalls *const stalls = &model->stalls;

    if (most == 0)
        return false;
    const uint64_t bits = model_draw(model->computers[TEST_NODE], DRAW_STALLS, stalls->pauses++, 0);
    const uint64_t doublings = turn_of(model) % 2 == 0 ? octo_min_u64(stalls->recent++, 8) : 8;
    *gap_ns =
        (1 + octo_range(bits, octo_min_u64(GAP_DENSE_NS << doublings, GAP_MOST_NS) / US)) * US;
    *length_ns = length_draw(most, octo_mix(bits));
    return true;
}

octo_time_ns linux_next_wake(const struct linux_model *model)
{
    octo_time_ns next = model->computers[TEST_NODE]->timers_due;

    for (const struct process *process = model->computers[TEST_NODE]->processes; process != NULL;
         process = process->next) {
        for (const struct thread *thread = process->threads; thread != NULL; thread = thread->next)
            next = octo_min_u64(next, thread->wake);
    }
    return next;
}

/* Says whether another process is about to run, or sleeps for a limited time. A shell that only
 * waits for its command is no rival. */
static bool has_rival(const struct process *own)
{
    for (const struct process *process = own->computer->processes; process != NULL;
         process = process->next) {
        for (const struct thread *thread = process->threads; process != own && thread != NULL;
             thread = thread->next) {
            if (thread->wake != OCTO_NEVER)
                return true;
        }
    }
    return false;
}

bool stall_takes_process(const struct thread *thread, uint64_t bits)
{
    return has_rival(thread->process) && (thread->process->threads->next == NULL || bits % 2 == 0);
}

/* ---- Threads --------------------------------------------------------------------------------- */

/* Go's monitor thread sleeps all the time, and no test waits for it. */
static bool stall_is_due(const struct thread *thread)
{
    const struct linux_model *const model = model_of(thread);
    const bool is_monitor = thread->process->space->threads.is_go &&
                            thread->call.kind == STOP_CALL && thread->call.number == SYS_nanosleep;

    return stall_most(model, STYLE_THREADS) > PREEMPTION_MOST_NS && !is_monitor &&
           model->world->now >= thread->computer->stalls_from &&
           stall_room(model) > PREEMPTION_MOST_NS + US;
}

static bool has_sent(const struct thread *thread)
{
    const uint64_t call = (uint64_t)thread->call.number;

    return thread->call.kind == STOP_CALL && thread->computer->thread_count > 1 &&
           (call == SYS_write || call == SYS_writev || call == SYS_sendto || call == SYS_sendmsg ||
            call == SYS_sendmmsg || call == SYS_shutdown || call == SYS_connect);
}

static bool has_woken(const struct thread *thread)
{
    const struct stop *const call = &thread->call;

    return call->kind == STOP_CALL && thread->process->threads->next != NULL &&
           (call->number == SYS_clone || call->number == SYS_clone3 ||
            (call->number == SYS_futex &&
             (call->arguments[1] & ~(uint64_t)FUTEX_PRIVATE_FLAG) == FUTEX_WAKE));
}

static uint64_t first_ppm(const struct linux_model *model)
{
    return model->world->options.seed % 2 == 0 ? 150000 : 400000;
}

static uint64_t cooled_ppm(const struct thread *thread)
{
    const uint64_t cooled = WAKE_HEAT + thread->process->space->threads.heat[POINT_START];

    return first_ppm(model_of(thread)) * WAKE_HEAT / cooled * WAKE_HEAT / cooled;
}

/* These calls act on a descriptor or a name that another thread may close, create or remove. A
 * plain write is left out, because printing must not change the schedule. */
bool call_may_race(const struct thread *thread)
{
    static const uint16_t calls[] = {
        SYS_read,     SYS_readv,    SYS_pread64, SYS_pwrite64,   SYS_recvfrom, SYS_recvmsg,
        SYS_sendto,   SYS_sendmsg,  SYS_accept,  SYS_accept4,    SYS_connect,  SYS_bind,
        SYS_listen,   SYS_shutdown, SYS_close,   SYS_poll,       SYS_ppoll,    SYS_pselect6,
        SYS_openat,   SYS_mkdir,    SYS_mkdirat, SYS_rename,     SYS_renameat, SYS_unlink,
        SYS_unlinkat, SYS_rmdir,    SYS_flock,   SYS_newfstatat, SYS_kill,     SYS_wait4};

    if (!has_stalls(model_of(thread)) || thread->process->threads->next == NULL)
        return false;
    for (size_t i = 0; i < sizeof calls / sizeof calls[0]; i++) {
        if (calls[i] == thread->call.number)
            return true;
    }
    return false;
}

uint32_t call_chance_ppm(const struct thread *thread)
{
    const struct linux_model *const model = model_of(thread);

    for (const struct thread *other = thread->process->threads; other != NULL;
         other = other->next) {
        if (other != thread && other->wake <= model->world->now + READY_NS)
            return model->settings.preempts ? (uint32_t)cooled_ppm(thread) : 0;
    }
    return 0;
}

uint32_t stalls_chance_ppm(const struct thread *thread)
{
    static const uint32_t stall_odds[] = {4, 16, 64};
    struct linux_model *const model = model_of(thread);
    const bool alone = thread->process->threads->next == NULL;
    uint64_t ppm = 0;

    if (!has_stalls(model) || !model->settings.preempts)
        return 0;
    if (has_woken(thread))
        ppm = cooled_ppm(thread);
    if (has_sent(thread))
        ppm =
            octo_max_u64(first_ppm(model) * SENDS_HALVING / (SENDS_HALVING + model->stalls.sends++),
                         SEND_LEAST_PPM);
    /* The start of a program would use up the stalls of a thread that is alone. */
    if (stall_is_due(thread) && (!alone || thread->waited || has_rival(thread->process)))
        ppm += CERTAIN_PPM / stall_odds[turn_of(model) / 2 % 3];
    return (uint32_t)ppm;
}

/* The thread runs before the next stall. */
octo_time_ns stall_draw(const struct thread *thread, enum point point, uint64_t bits)
{
    const octo_time_ns most = stall_most(model_of(thread), STYLE_THREADS);

    if (!stall_is_due(thread) || bits % (point == POINT_START ? 2 : 8) != 0)
        return 0;
    const octo_time_ns length = linux_stall_grant(
        model_of(thread), octo_max_u64(length_draw(most, bits), PREEMPTION_MOST_NS + US));
    thread->computer->stalls_from =
        model_of(thread)->world->now + length + OCTO_MS + octo_range(octo_mix(bits), length);
    return length;
}

/* ---- Tests ----------------------------------------------------------------------------------- */

void linux_test_begins(struct linux_model *model)
{
    const struct computer *const computer = model->computers[TEST_NODE];

    model->stalls.recent = model->stalls.sends = model->stalls.repaid_at = 0;
    for (struct process *process = computer->processes; process != NULL; process = process->next) {
        if (process->space == NULL)
            continue;
        for (struct thread *thread = process->threads; thread != NULL; thread = thread->next)
            rounds_restart(&thread->spin.rounds);
        struct space_threads *const threads = &process->space->threads;
        memset(threads->heat, 0, sizeof threads->heat);
        memset(threads->locks, 0, sizeof threads->locks);
        memset(threads->delayed_ns, 0, sizeof threads->delayed_ns);
        sites_renew(process->space);
    }
}
