/* What a seed does to an existing test beyond its preemptions, as a busy computer would. Seeds take
 * three styles in turn. The cheapest comes first, because most of a seed's cost can be breakpoints.
 *
 * In each of them a thread is likely to be preempted just after it has sent something, or has
 * woken or started another. Otherwise it would always finish its next steps before that one runs.
 */
#include "sim/decisions/table.h"
#include "sim/programs/linux/threads.h"
#include "sim/scenario/programs.h"

#include <linux/futex.h>
#include <sys/syscall.h>

#define GAP_MOST_NS    (150 * OCTO_MS) /* between two pauses */
#define GAP_DENSE_NS   (2 * OCTO_MS)   /* Half of the seeds begin with this, and double it. */
#define SENDS_HALVING  16u             /* After so many sends, the chance is half. */
#define SEND_LEAST_PPM 10000u
#define WAKE_HEAT      64u /* This much leaves a quarter of the chance after a wake-up. */
#define CERTAIN_PPM    1000000u

enum style {
    STYLE_PAUSES, /* All processes stop at times. No site has a breakpoint. */
    STYLE_PREEMPTIONS,
    STYLE_THREADS, /* Some preemptions are stalls. Every second such seed has breakpoints. */
    STYLES,
};

static bool is_test(const struct linux_model *model)
{
    return programs_have_test(model->settings.inputs);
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

    if (!is_test(model) || style_of(model) != style ||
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
    return is_test(model) && (style_of(model) == STYLE_PAUSES ||
                              (style_of(model) == STYLE_THREADS && turn_of(model) % 2 == 0));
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

/* ---- Threads --------------------------------------------------------------------------------- */

/* Go's monitor thread sleeps all the time, and no test waits for it. */
static bool stall_is_due(const struct thread *thread)
{
    const struct linux_model *const model = model_of(thread);
    const bool is_monitor = thread->process->space->threads.is_go &&
                            thread->call.kind == STOP_CALL && thread->call.number == SYS_nanosleep;

    return stall_most(model, STYLE_THREADS) > PREEMPTION_MOST_NS && !is_monitor &&
           model->world->now >= thread->computer->stalls_from;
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

uint32_t stalls_chance_ppm(const struct thread *thread)
{
    static const uint32_t send_firsts[] = {150000, 400000}, stall_odds[] = {4, 16, 64};
    struct linux_model *const model = model_of(thread);
    const bool alone = thread->process->threads->next == NULL;
    uint64_t ppm = 0;

    if (!is_test(model) || !model->settings.preempts)
        return 0;
    const uint64_t cooled = WAKE_HEAT + thread->process->space->threads.heat[POINT_START];
    if (has_woken(thread))
        ppm = (uint64_t)send_firsts[model->world->options.seed % 2] * WAKE_HEAT / cooled *
              WAKE_HEAT / cooled;
    if (has_sent(thread))
        ppm = octo_max_u64((uint64_t)send_firsts[model->world->options.seed % 2] * SENDS_HALVING /
                               (SENDS_HALVING + model->stalls.sends++),
                           SEND_LEAST_PPM);
    /* The start of a program would use up the stalls of a thread that is alone. */
    if (stall_is_due(thread) && (!alone || thread->waited))
        ppm += CERTAIN_PPM / stall_odds[turn_of(model) / 2 % 3];
    return (uint32_t)ppm;
}

/* The thread runs before the next stall, so that two do not add up to more than the limit. */
octo_time_ns stall_draw(const struct thread *thread, enum point point, uint64_t bits)
{
    const octo_time_ns most = stall_most(model_of(thread), STYLE_THREADS);

    if (!stall_is_due(thread) || bits % (point == POINT_START ? 2 : 8) != 0)
        return 0;
    const octo_time_ns length = octo_max_u64(length_draw(most, bits), PREEMPTION_MOST_NS + US);
    thread->computer->stalls_from =
        model_of(thread)->world->now + length + OCTO_MS + octo_range(octo_mix(bits), length);
    return length;
}

/* ---- Tests ----------------------------------------------------------------------------------- */

void linux_test_begins(struct linux_model *model)
{
    const struct computer *const computer = model->computers[TEST_NODE];

    model->stalls.recent = model->stalls.sends = 0;
    for (struct process *process = computer->processes; process != NULL; process = process->next) {
        if (process->space == NULL)
            continue;
        struct space_threads *const threads = &process->space->threads;
        memset(threads->heat, 0, sizeof threads->heat);
        memset(threads->delayed_ns, 0, sizeof threads->delayed_ns);
        sites_renew(process->space);
    }
}
