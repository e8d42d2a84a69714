/* With `deadlines`, a client under test is stalled as on a busy computer: one of its threads, or
 * its whole process, stops for longer than its timeouts. A stall is a long preemption, so it begins
 * at any stage of a call. preemptions.c counts it as a pause, and ends it with the faults. */
#include "sim/programs/linux/threads/threads.h"
#include "sim/scenario/programs.h"

#include <sys/syscall.h>
#include <unistd.h>

#define DOUBLINGS       9u /* The longest stall takes 2^9 times as long as an ordinary preemption. */
#define THREADED_ODDS   4u /* Among threads, one preemption in so many is a stall, if one is due. */
#define SEND_GAIN       8u /* After a request has been sent, a timeout certainly runs. */
#define HANDSHAKE_GAIN  64u /* A handshake is rare, and has code of its own. */
#define HANDSHAKE_SENDS 3u

bool client_may_stall(const struct computer *computer)
{
    const struct programs *const programs = computer->model->settings.inputs;

    return computer->node == 0 && programs != NULL && programs->deadlines &&
           programs->client_recovery != CLIENTS_ARE_REPLACED;
}

void linux_stalls_allow(struct linux_model *model, uint32_t computer, uint32_t ppm)
{
    octo_assert(ppm == 0 || client_may_stall(model->computers[computer]));
    model->computers[computer]->stall_ppm = ppm;
}

static bool pauses_are_allowed(const struct octo_sim_options *options)
{
    const uint8_t kind = options->tuning.kinds[OCTO_FAULT_PAUSE];

    return kind == OCTO_SIM_KIND_ON ||
           (kind != OCTO_SIM_KIND_OFF && options->faults != OCTO_SIM_FAULTS_NONE &&
            options->faults != OCTO_SIM_FAULTS_DISK);
}

static bool stall_is_due(const struct computer *computer)
{
    const struct octo_world *const world = computer->model->world;

    return computer->stall_ppm != 0 && computer->model->settings.preempts && !world->start.shared &&
           pauses_are_allowed(&world->options) && world->now >= computer->stalls_from &&
           !world_faults_off(world) && (!plan_calm(world) || plan_branched(world));
}

static uint32_t odds_of(const struct thread *thread)
{
    return thread->process->threads->next == NULL ? 1 : THREADED_ODDS;
}

static uint32_t call_gain(struct computer *computer, const struct stop *call)
{
    const bool sends = (call->number == SYS_write || call->number == SYS_writev ||
                        call->number == SYS_sendto || call->number == SYS_sendmsg) &&
                       call->arguments[0] > STDERR_FILENO;

    if (call->number == SYS_connect) {
        computer->handshake_sends = HANDSHAKE_SENDS;
        return SEND_GAIN;
    }
    if (!sends || computer->handshake_sends == 0)
        return sends ? SEND_GAIN : 1;
    computer->handshake_sends--;
    return HANDSHAKE_GAIN;
}

uint32_t client_stall_ppm(const struct thread *thread)
{
    if (thread->computer->stall_ppm == 0 || thread->call.kind != STOP_CALL)
        return 0;
    const uint32_t gain = call_gain(thread->computer, &thread->call);
    return stall_is_due(thread->computer) ? thread->computer->stall_ppm * odds_of(thread) * gain
                                          : 0;
}

/* Most of the time is left for work. But some stalls meet the recovery from the one before. */
octo_time_ns client_stall_draw(const struct thread *thread, uint64_t bits)
{
    const uint64_t scale = octo_mix(bits), share = octo_mix(scale), gap = octo_mix(share);

    if (!stall_is_due(thread->computer) || bits % odds_of(thread) != 0)
        return 0;
    const octo_time_ns least = PREEMPTION_MOST_NS << octo_range(scale, DOUBLINGS);
    const octo_time_ns length = least + (1 + octo_range(share, least / US)) * US;
    thread->computer->stalls_from =
        model_of(thread)->world->now + length + (gap % 4 == 0 ? 0 : octo_range(gap, 4 * length));
    return length;
}
