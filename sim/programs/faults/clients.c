/* This kills, pauses and cuts off single clients, for the injector. */
#include "sim/programs/faults/faults.h"
#include "sim/world/socket.h"

#include <inttypes.h>

static struct client_harms *client_of(const struct octo_world *world, uint32_t client)
{
    octo_assert(client < run_of(world)->client_count);
    return &run_of(world)->cluster->clients[client];
}

bool client_is_harmed(const struct octo_world *world, uint32_t client)
{
    return client_of(world, client)->down || world->now < client_of(world, client)->paused_until ||
           (world->client_cuts.to[client] | world->client_cuts.from[client]) != 0;
}

void client_start(struct octo_world *world, uint32_t client)
{
    client_of(world, client)->pending = client_of(world, client)->down;
    if (!client_of(world, client)->down)
        command_start(world, FIRST_CLIENT + client, PROGRAMS_CLIENT);
}

/* ---- Lasting effects ------------------------------------------------------------------------- */

static void client_kill(struct octo_world *world, uint32_t client)
{
    struct programs_run *const run = run_of(world);

    client_of(world, client)->paused_until = 0;
    linux_pause(run->model, FIRST_CLIENT + client, 0);
    if (run->hooks->client_kill != NULL) {
        run->hooks->client_kill(world, client);
        return;
    }
    client_of(world, client)->pending |= linux_runs(run->model, FIRST_CLIENT + client);
    linux_kill(run->model, FIRST_CLIENT + client);
    operations_holder_ended(world, FIRST_CLIENT + client);
}

/* Sets the cuts of a client from the active steps and faults. Returns whether it has to be down. */
static bool client_survey(struct octo_world *world, uint32_t client)
{
    const struct client_harms *const state = client_of(world, client);
    uint32_t to = world->now < state->cut_until ? (2u << world->options.node_count) - 2 : 0;
    uint32_t from = to;
    bool down = world->now < state->down_until;

    for (uint32_t i = 0; i < world->options.tuning.step_count; i++) {
        const struct held_clients *const step = &run_of(world)->cluster->held[i];
        const uint8_t action = world->options.tuning.steps[i].action;
        const uint32_t sent = (step->clients >> client & 1) != 0 ? world->steps.from[i] : 0;
        const uint32_t heard = (step->from_clients >> client & 1) != 0 ? world->steps.whom[i] : 0;
        to |= sent | (action == OCTO_SIM_CUT ? heard : 0);
        from |= heard | (action == OCTO_SIM_CUT ? sent : 0);
        down |= action == OCTO_SIM_STOP && (step->clients >> client & 1) != 0;
    }
    if (((world->client_cuts.to[client] & ~to) | (world->client_cuts.from[client] & ~from)) != 0)
        sockets_retry(world);
    world->client_cuts.to[client] = (uint16_t)to;
    world->client_cuts.from[client] = (uint16_t)from;
    return down;
}

void client_faults_look(struct octo_world *world)
{
    const struct programs_run *const run = run_of(world);

    for (uint32_t i = 0; i < run->client_count && !world->over; i++) {
        struct client_harms *const state = client_of(world, i);
        const bool was_down = state->down;
        state->down = client_survey(world, i);
        if (state->down && !was_down)
            client_kill(world, i);
        if (state->down || !was_down || run->phase != PHASE_WORK)
            continue;
        output_trace(world, FIRST_CLIENT + i, "client", "may start again");
        if (state->pending)
            client_start(world, i);
        else
            KIND_CALL(wake, world);
    }
}

/* A pause lasts for its whole time, because the client's threads are due at its end. */
void client_faults_heal(struct octo_world *world)
{
    struct cluster_run *const own = run_of(world)->cluster;

    memset(own->held, 0, sizeof own->held);
    for (uint32_t i = 0; i < run_of(world)->client_count; i++)
        own->clients[i].down_until = own->clients[i].cut_until = 0;
    client_faults_look(world);
}

/* ---- Injecting ------------------------------------------------------------------------------- */

enum programs_fault client_fault_kind(const struct fault *fault)
{
    if (fault->action == OCTO_SIM_CUT || fault->action == OCTO_SIM_MUTE)
        return PROGRAMS_CLIENT_PARTITION;
    return fault->action == OCTO_SIM_PAUSE ? PROGRAMS_CLIENT_PAUSE : PROGRAMS_CLIENT_CRASH;
}

void client_fault_apply(struct octo_world *world, const struct fault *injected)
{
    const enum programs_fault fault = client_fault_kind(injected);
    const bool cuts = fault == PROGRAMS_CLIENT_PARTITION;
    const uint32_t client = injected->client - 1;
    const octo_time_ns length = injected->held ? 0 : injected->length_ns;
    static const char *const words[] = {"is killed", "is paused", "is cut off"};
    struct client_harms *const state = client_of(world, client);
    const octo_time_ns until = world->now + length;
    struct text_line lasts = {.size = 0};

    if (length != 0)
        text_add(&lasts, "%s for %" PRIu64 " ms",
                 fault == PROGRAMS_CLIENT_CRASH ? ", and stays down" : "",
                 length / (uint64_t)OCTO_MS);
    output_trace(world, FIRST_CLIENT + client, "client", "%s%s", words[fault], lasts.text);
    cluster_count(world, fault);
    if (injected->kind != OCTO_FAULT_COUNT) {
        world->faults[injected->kind]++;
        run_of(world)->cluster->taken[injected->kind]++;
    }
    world->faults[OCTO_FAULT_CLIENT_CRASH] += fault == PROGRAMS_CLIENT_CRASH;
    world->hash = record_chain(world->hash, RECORD_FAULT | (uint64_t)client << 32 | fault, until);
    if (fault == PROGRAMS_CLIENT_PAUSE) {
        KIND_CALL(client_pause, world, client, octo_max_u64(world->now, state->paused_until),
                  until);
        state->paused_until = octo_max_u64(state->paused_until, until);
        linux_pause(run_of(world)->model, FIRST_CLIENT + client, state->paused_until);
    } else if (length != 0) {
        octo_time_ns *const end = cuts ? &state->cut_until : &state->down_until;
        *end = octo_max_u64(*end, until);
        world_at(world, until, ITEM_CLIENT_FAULT, FIRST_CLIENT + client, 0);
    }
    if (injected->origin != FROM_STEP)
        client_faults_look(world);
}

bool client_can_suffer(const struct octo_world *world, uint32_t client)
{
    const struct programs_run *const run = run_of(world);

    return client < run->client_count && run->phase == PHASE_WORK &&
           !client_is_harmed(world, client) &&
           ((kind_of_run(world)->drives_clients && !client_is_reserve(world, client)) ||
            linux_runs(run->model, FIRST_CLIENT + client));
}

uint64_t clients_exposed(const struct octo_world *world)
{
    const struct printed_history *const history = &run_of(world)->judgement->history;
    uint64_t holders = 0, busy = 0;

    for (size_t i = 0; i < history->process_count; i++) {
        const struct history_process *const process = &history->processes[i];
        const uint64_t bit =
            process->computer >= FIRST_CLIENT ? 1ull << (process->computer - FIRST_CLIENT) : 0;
        holders |= process->holds && process->pending == 0 ? bit : 0;
        busy |= process->pending != 0 ? bit : 0;
    }
    return holders != 0 ? holders : busy;
}

/* ---- Steps ----------------------------------------------------------------------------------- */

/* Removes clients from the active steps that stop them or, for `heal`, cut their links. */
static void steps_release(struct octo_world *world, bool starts, uint64_t clients)
{
    for (uint32_t i = 0; i < world->options.tuning.step_count; i++) {
        struct held_clients *const step = &run_of(world)->cluster->held[i];
        if (starts != (world->options.tuning.steps[i].action == OCTO_SIM_STOP))
            continue;
        step->clients &= ~clients;
        step->from_clients &= ~clients;
    }
}

void clients_hold(struct octo_world *world, uint32_t number)
{
    struct programs_run *const run = run_of(world);
    const struct octo_sim_step *const step = &world->options.tuning.steps[number];
    const struct programs_step *const named = &run->programs->cluster.steps[number];

    if (step->action == OCTO_SIM_START || step->action == OCTO_SIM_HEAL)
        steps_release(world, step->action == OCTO_SIM_START,
                      (step->whom & OCTO_SIM_ALL) != 0 ? UINT64_MAX : named->clients);
    else if (steps_last(step->action))
        run->cluster->held[number] = (struct held_clients){named->clients, named->from_clients};
}
