/* A system call takes a microsecond of virtual time, so a thread that repeats one in vain would
 * need minutes of CPU time to reach a timeout. Once there is evidence of such a loop, each of its
 * calls takes a millisecond or more. The run then goes on as it would on a real computer: the loop
 * ends, or a check finds that the program hangs.
 *
 * A call is *futile* if it moves no data, does not wait, and equals a recent one in its arguments
 * and its result. None of the evidence depends on real time:
 * - The registers and the memory are the same at two futile calls, so the thread cannot end the
 *   loop by itself.
 * - It has made CALLS_FREE calls at a *dead end*, faster than one in a millisecond. That is the end
 *   of a stream, or an error of a transfer other than EAGAIN.
 * - It has polled that often, and done next to nothing else.
 * Other futile calls are not counted, because a long computation may make them too.
 *
 * A loop without such evidence runs up to the limit on the calls of a run, or that of rounds.c. */
#include "common/text/text.h"
#include "sim/programs/linux/files/files.h"
#include "sim/programs/linux/threads/threads.h"
#include "sim/programs/tracer/spin.h"
#include "sim/results/patience.h"

#include <inttypes.h>
#include <stdarg.h>
#include <sys/syscall.h>

#define CALLS_FREE       131072u /* A loop that gives up after so many attempts is not slowed. */
#define CALLS_FREE_AGAIN 8192u   /* at a dead end, once any thread has used up CALLS_FREE there */
#define COMPARED_FIRST   4096u   /* futile calls, after which states are compared; this doubles */
#define COMPARISONS      4u      /* in a row, because an interpreter's state has a longer period */
#define WORK_WEIGHT      16u     /* Any other call makes up for so many futile ones. */
#define PACE_NS          OCTO_MS
#define PACE_PART        4096u /* A call also takes this part of the time since the latest work. */
#define LASTING_NS       (100 * OCTO_MS) /* A shorter spin is not named. A longer gap ends one. */
#define LASTING_STOPS    20u             /* That time has so many of STOP_SPIN. */
#define EVENTS_MAX       20000000u
#define BURST_EVENTS     8192u
#define BURST_EVENT_NS   (50 * US) /* Events that are closer on average form a burst. */

enum call_effect { EFFECT_WORK, EFFECT_IGNORED, EFFECT_NONE, EFFECT_POLL, EFFECT_DEAD_END };

/* ---- Futile calls ---------------------------------------------------------------------------- */

static const struct file *file_of_call(const struct thread *thread)
{
    return descriptor_file(thread->process, (uint32_t)thread->call.arguments[0]);
}

static enum call_effect transfer_effect(const struct thread *thread, int64_t result, bool reads)
{
    if (result > 0)
        return EFFECT_WORK;
    if (result < 0)
        return result == -EAGAIN || result == -EINTR ? EFFECT_NONE : EFFECT_DEAD_END;
    const struct file *const file = file_of_call(thread);
    return reads && file != NULL && file->kind->ready != NULL ? EFFECT_DEAD_END : EFFECT_NONE;
}

static enum call_effect effect_of(const struct thread *thread, int64_t result)
{
    switch (thread->call.number) {
    case SYS_futex: /* With these, runtimes preempt a loop and move it between their threads. */
    case SYS_tgkill:
    case SYS_rt_sigreturn:
        return EFFECT_IGNORED;
    case SYS_read:
    case SYS_readv:
    case SYS_pread64:
    case SYS_preadv:
    case SYS_preadv2:
    case SYS_recvfrom:
    case SYS_recvmsg:
    case SYS_recvmmsg:
        return transfer_effect(thread, result, true);
    case SYS_write:
    case SYS_writev:
    case SYS_pwrite64:
    case SYS_pwritev:
    case SYS_pwritev2:
    case SYS_sendto:
    case SYS_sendmsg:
    case SYS_sendmmsg:
    case SYS_sendfile:
    case SYS_splice:
    case SYS_tee:
    case SYS_vmsplice:
    case SYS_copy_file_range:
    case SYS_accept:
    case SYS_accept4:
        return transfer_effect(thread, result, false);
    case SYS_poll:
    case SYS_ppoll:
    case SYS_select:
    case SYS_pselect6:
    case SYS_epoll_wait:
    case SYS_epoll_pwait:
    case SYS_epoll_pwait2:
        return EFFECT_POLL;
    default:
        return thread->idle_polls > POLLS_FREE ? EFFECT_POLL : EFFECT_NONE;
    }
}

bool call_moves_data(const struct thread *thread, int64_t result)
{
    return result > 0 && effect_of(thread, result) == EFFECT_WORK;
}

/* The registers beyond a call's arguments may hold anything, but the first argument mostly
 * tells its object. Another file with the same descriptor is no repetition of a dead end. */
static uint64_t call_hash(const struct thread *thread, enum call_effect effect, int64_t result)
{
    const char *const path = model_of(thread)->path;
    const struct file *const file = effect == EFFECT_DEAD_END ? file_of_call(thread) : NULL;
    const uint64_t words[] = {thread->call.number, (uint64_t)result,
                              call_argument_count(thread) > 0 ? thread->call.arguments[0] : 0,
                              file != NULL ? file->number : 0};

    return octo_hash(path, strlen(path), octo_hash(words, sizeof words, 0));
}

/* Returns false if the call is new. */
static bool call_recall(struct spin *spin, uint64_t hash)
{
    for (uint32_t i = 0; i < SPIN_CALLS_KEPT; i++) {
        if (spin->recent[i] == hash)
            return true;
    }
    spin->recent[spin->recent_count++ % SPIN_CALLS_KEPT] = hash;
    spin->state_repeats = false;
    return false;
}

static uint64_t comparison_due(const struct spin *spin)
{
    return (uint64_t)COMPARED_FIRST << spin->failed_rounds;
}

/* A program at work may ignore an error each time, as when it sends metrics that nobody takes. */
static void work_note(struct spin *spin, octo_time_ns now)
{
    spin->dead_ends -= spin->fails && spin->dead_ends > 0;
    spin->futile -= octo_min_u64(spin->futile, WORK_WEIGHT);
    spin->worked_at = now;
    spin->comparisons = 0;
    if (spin->futile == 0) {
        spin->failed_rounds = 0;
        spin->state_repeats = false;
    }
}

/* The hash of a state lacks shared memory, where a loop may keep its progress. */
static bool state_is_private(const struct process *process)
{
    FOR_MAPS (map, process->space, ALL_ADDRESSES) {
        if (map->stores)
            return false;
    }
    return true;
}

/* Reading all memory is slow, so it happens in a few rounds of comparisons. */
static void state_compare(struct thread *thread, uint64_t hash)
{
    struct spin *const spin = &thread->spin;

    if (spin->comparisons > 0 && hash != spin->compared_call)
        return;
    if (!state_is_private(thread->process)) {
        spin->failed_rounds++;
        spin->comparisons = 0;
        return;
    }
    const uint64_t state = tracer_state_hash(thread->tracee);
    if (spin->comparisons++ == 0) {
        spin->compared_call = hash;
        spin->state = state;
    } else if (state == spin->state) {
        spin->state_repeats = true;
        spin->comparisons = 0;
    } else if (spin->comparisons > COMPARISONS) {
        spin->failed_rounds++;
        spin->comparisons = 0;
    }
}

/* Each count stops at its threshold, so that a thread which gets back to work is soon free. */
static bool futile_count(struct thread *thread, enum call_effect effect, uint64_t hash)
{
    struct spin *const spin = &thread->spin;
    struct linux_model *const model = model_of(thread);
    const uint64_t dead_ends_free = model->has_met_dead_end ? CALLS_FREE_AGAIN : CALLS_FREE;

    spin->futile =
        octo_min_u64(spin->futile + 1, spin->state_repeats ? comparison_due(spin) : CALLS_FREE);
    /* A thread that only finds nothing has its pace already. */
    if (!spin->state_repeats && spin->futile >= comparison_due(spin) &&
        thread->idle_polls <= POLLS_FREE)
        state_compare(thread, hash);
    if (effect == EFFECT_DEAD_END)
        spin->dead_ends = octo_min_u64(spin->dead_ends + 1, dead_ends_free);
    const bool is_counted = (effect != EFFECT_NONE && spin->futile == CALLS_FREE) ||
                            (effect == EFFECT_DEAD_END && spin->dead_ends == dead_ends_free);
    model->has_met_dead_end |= is_counted && effect == EFFECT_DEAD_END;
    return is_counted || (spin->state_repeats && spin->futile >= comparison_due(spin));
}

/* ---- Reports --------------------------------------------------------------------------------- */

static bool calls_spin(const struct thread *thread)
{
    const struct spin *const spin = &thread->spin;
    const octo_time_ns now = model_of(thread)->world->now;

    return spin->paced != 0 && now <= spin->paced_until + LASTING_NS &&
           (spin->at_dead_end || now >= spin->since + LASTING_NS);
}

static void result_add(struct byte_string *text, const struct thread *thread)
{
    const struct spin *const spin = &thread->spin;
    const char *const error = spin->result < 0 ? strerrorname_np((int)-spin->result) : NULL;

    string_add(model_of(thread), text, "%s ", tracer_call_name(spin->number));
    if (error != NULL)
        string_add(model_of(thread), text, "fails with %s", error);
    else
        string_add(model_of(thread), text, "returns %" PRId64, spin->result);
}

bool spin_add(struct byte_string *text, const struct thread *thread)
{
    struct linux_model *const model = model_of(thread);
    const bool calls = calls_spin(thread);
    char place[PLACE_BYTES];

    if (!calls && (thread->spins < LASTING_STOPS || thread->loop != NULL))
        return false;
    string_add(model, text, "%s on %s spins: ", thread->process->name, thread->computer->name);
    if (calls)
        result_add(text, thread);
    string_add(model, text, "%s in %s", calls ? " again and again" : "nothing changes",
               thread_own_place(thread, place));
    return true;
}

void spin_warn(const struct thread *thread, const char *what)
{
    struct linux_model *const model = model_of(thread);
    struct byte_string text = {NULL, 0, 0};
    char place[PLACE_BYTES];

    string_add(model, &text, "%s: %s", thread->computer->name, what != NULL ? what : "");
    if (what == NULL)
        result_add(&text, thread);
    string_add(model, &text, " in %s", thread_own_place(thread, place));
    names_clean(text.bytes);
    model->settings.observer->spins(model->world, text.bytes);
    model_free(model, text.bytes);
}

void spins_judge(const struct process *process)
{
    for (const struct thread *thread = process->threads; thread != NULL; thread = thread->next) {
        const struct loop *const loop = thread->loop;
        if (calls_spin(thread) && thread->spin.step == thread->steps && !thread->spin.at_dead_end &&
            thread->idle_polls <= POLLS_FREE)
            spin_warn(thread, NULL);
        else if (loop != NULL && (!loop->only_waits || !loop_may_wait(thread)))
            spin_warn(thread, "computes without end");
        else if (thread->spins >= LASTING_STOPS && !loop_may_wait(thread))
            spin_warn(thread, "nothing changes");
    }
}

/* ---- The pace -------------------------------------------------------------------------------- */

static void call_delay(struct thread *thread, enum call_effect effect, int64_t result)
{
    struct spin *const spin = &thread->spin;
    const octo_time_ns now = model_of(thread)->world->now;

    if (spin->paced == 0 || now > spin->paced_until + LASTING_NS) {
        spin->since = spin->worked_at = now;
        spin->at_dead_end = false;
    }
    if (effect == EFFECT_DEAD_END || !spin->at_dead_end) {
        spin->number = thread->call.number;
        spin->result = result;
    }
    if (effect == EFFECT_DEAD_END && !spin->at_dead_end) {
        spin->at_dead_end = true;
        spin_warn(thread, NULL);
    }
    const uint64_t ns = octo_max_u64(PACE_NS, (now - spin->worked_at) / PACE_PART);
    thread_charge(thread, ns);
    thread_sleep(thread, ns);
    spin->paced++;
    spin->step = thread->steps;
    spin->paced_until = thread->wake;
    spin->drained_at = octo_max_u64(spin->drained_at, now) + (thread->wake - now);
}

void spin_pace(struct thread *thread, int64_t result, bool waited)
{
    struct spin *const spin = &thread->spin;
    const struct octo_world *const world = model_of(thread)->world;

    if (result == CALL_SETTLED || result == CALL_RESTARTS)
        return;
    const enum call_effect effect = waited ? EFFECT_WORK : effect_of(thread, result);
    if (effect == EFFECT_IGNORED)
        return;
    if (world->now > spin->drained_at) {
        const uint64_t periods = (world->now - spin->drained_at) / PACE_NS;
        spin->dead_ends -= octo_min_u64(spin->dead_ends, periods);
        spin->drained_at += periods * PACE_NS;
    }
    const uint64_t hash = effect != EFFECT_WORK ? call_hash(thread, effect, result) : 0;
    spin->fails = effect == EFFECT_DEAD_END ? result < 0 : spin->fails;
    if (effect == EFFECT_WORK || !call_recall(spin, hash))
        work_note(spin, world->now);
    else if (futile_count(thread, effect, hash))
        call_delay(thread, effect, result);
}

/* ---- The limit on calls ---------------------------------------------------------------------- */

void burst_end(struct linux_model *model)
{
    patience_sufficed(PATIENCE_CALLS, model->burst.events);
    model->burst.events = 0;
}

void calls_give_up(const struct thread *thread, const char *format, ...)
{
    struct linux_model *const model = model_of(thread);
    char why[OCTO_WHY_BYTES];
    struct octo_text text = {why, sizeof why, 0};
    va_list list;

    octo_text_add(&text, "%s on %s ", thread->process->name, thread->computer->name);
    va_start(list, format);
    octo_text_add_list(&text, format, list);
    va_end(list);
    model->settings.observer->gives_up(model->world, thread->computer->number, why);
    model->burst.events = 0; /* It has not ended by itself. */
}

static void limit_report(const struct thread *thread, bool is_early)
{
    struct linux_model *const model = model_of(thread);
    char place[PLACE_BYTES];

    calls_give_up(
        thread, "still runs after %" PRIu64 " system calls of all programs, lately in %s; %s%s",
        is_early ? model->world->events : patience_scale(PATIENCE_CALLS, EVENTS_MAX),
        thread_own_place(thread, place),
        model->burst.events > 0 ? "let a loop there sleep, or shorten 'time'" : "shorten 'time'",
        is_early ? PATIENCE_CLAUSE : "");
}

bool calls_are_exhausted(const struct thread *thread)
{
    struct linux_model *const model = model_of(thread);
    const struct octo_world *const world = model->world;
    const char *const name = thread->process->name;
    const uint64_t full = patience_scale(PATIENCE_CALLS, EVENTS_MAX);
    const uint64_t passed = world->events - model->burst.event;

    if (passed < BURST_EVENTS && world->events < full)
        return false;
    if (world->now - model->burst.at > octo_max_u64(passed, BURST_EVENTS) * BURST_EVENT_NS)
        burst_end(model);
    else
        model->burst.events += passed;
    model->burst.event = world->events;
    model->burst.at = world->now;
    patience_tell(model->burst.events, full, "%" PRIu64 " system calls so far, lately of %s on %s",
                  world->events, name, thread->computer->name);
    const uint64_t program = octo_hash(name, strlen(name), 0);
    const bool is_early = world->events < full;
    if (is_early && (model->burst.events < patience_short(PATIENCE_CALLS, full) ||
                     !patience_knows(PATIENCE_CALLS, program)))
        return false;
    if (model->burst.events >= full / 2)
        patience_reached(PATIENCE_CALLS, program);
    limit_report(thread, is_early);
    return true;
}
