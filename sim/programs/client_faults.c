/* This kills, pauses and cuts off single clients, for the schedule and for steps. */
#include "sim/faults/schedule.h"
#include "sim/programs/state.h"
#include "sim/world/socket.h"

#include <inttypes.h>

#define RESTART_NS (100 * OCTO_MS)
#define AIMED_PPM  750000u /* This share hits a client that holds a lock, or is in an operation. */

_Static_assert(PROGRAMS_CLIENT_CRASH == 0 && PROGRAMS_CLIENT_PAUSE == 1 &&
                   PROGRAMS_CLIENT_PARTITION == 2,
               "these are the words of how= in a plan");

static struct client_harms *client_of(const struct octo_world *world, uint32_t client)
{
    octo_assert(client < run_of(world)->clients);
    return &run_of(world)->cluster.clients[client];
}

bool client_is_harmed(const struct octo_world *world, uint32_t client)
{
    return client_of(world, client)->down || world->now < client_of(world, client)->paused_until ||
           (world->client_cuts.to[client] | world->client_cuts.from[client]) != 0;
}

void client_start(struct octo_world *world, uint32_t client)
{
    client_of(world, client)->owed = client_of(world, client)->down;
    if (!client_of(world, client)->down)
        command_start(world, FIRST_CLIENT + client, PROGRAMS_CLIENT);
}

/* ---- Lasting effects ------------------------------------------------------------------------- */

static void client_kill(struct octo_world *world, uint32_t client)
{
    struct programs_run *const run = run_of(world);

    client_of(world, client)->paused_until = 0;
    linux_pause(run->model, FIRST_CLIENT + client, 0);
    if (generates(world)) {
        driver_kill(world, client);
        return;
    }
    client_of(world, client)->owed |= linux_runs(run->model, FIRST_CLIENT + client);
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
        const struct programs_step *const step = &run_of(world)->cluster.steps[i];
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

    for (uint32_t i = 0; i < run->clients && !world->over; i++) {
        struct client_harms *const state = client_of(world, i);
        const bool was_down = state->down;
        state->down = client_survey(world, i);
        if (state->down && !was_down)
            client_kill(world, i);
        if (state->down || !was_down || run->phase != PHASE_WORK)
            continue;
        output_trace(world, FIRST_CLIENT + i, "client", "may start again");
        if (generates(world))
            driver_wake(world);
        else if (state->owed)
            client_start(world, i);
    }
}

/* A pause lasts for its whole time, because the client's threads are due at its end. */
void client_faults_heal(struct octo_world *world)
{
    struct cluster_run *const own = &run_of(world)->cluster;

    memset(own->steps, 0, sizeof own->steps);
    for (uint32_t i = 0; i < run_of(world)->clients; i++)
        own->clients[i].down_until = own->clients[i].cut_until = 0;
    client_faults_look(world);
}

/* ---- Injecting ------------------------------------------------------------------------------- */

/* A `length` of 0 is that of a step, which ends the fault itself. */
static void fault_apply(struct octo_world *world, uint32_t client, enum programs_fault fault,
                        octo_time_ns length)
{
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
    world->faults[OCTO_FAULT_CLIENT_CRASH] += fault == PROGRAMS_CLIENT_CRASH;
    world->hash = record_chain(world->hash, RECORD_FAULT | (uint64_t)client << 32 | fault, until);
    if (fault == PROGRAMS_CLIENT_PAUSE) {
        if (generates(world))
            driver_pause(world, client, octo_max_u64(world->now, state->paused_until), until);
        state->paused_until = octo_max_u64(state->paused_until, until);
        linux_pause(run_of(world)->model, FIRST_CLIENT + client, state->paused_until);
    } else if (length != 0) {
        *(fault == PROGRAMS_CLIENT_CRASH ? &state->down_until : &state->cut_until) = until;
        world_at(world, until, ITEM_CLIENT_FAULT, FIRST_CLIENT + client, 0);
    }
}

static bool can_suffer(const struct octo_world *world, uint32_t client)
{
    const struct programs_run *const run = run_of(world);

    return client < run->clients && run->phase == PHASE_WORK && !client_is_harmed(world, client) &&
           (generates(world) || linux_runs(run->model, FIRST_CLIENT + client));
}

void client_fault_inject(struct octo_world *world, const struct octo_plan_line *line)
{
    const uint32_t client = line->key.actor - OCTO_ACTOR_CLIENT - 1;

    if (!can_suffer(world, client))
        return;
    plan_injected(world, line);
    fault_apply(world, client, (enum programs_fault)plan_line_value(line, VALUE_HOW),
                plan_line_value(line, VALUE_FOR));
    client_faults_look(world);
}

/* Returns the set of clients that hold a lock or, if none does, have an operation in flight. */
static uint64_t clients_exposed(const struct printed_history *history)
{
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

/* Returns false if none of the clients that the family's target allows can suffer a fault now. */
static bool fault_place(struct octo_world *world, enum programs_fault fault, uint64_t bits)
{
    static const enum target_family families[] = {TARGET_CRASH, TARGET_PAUSE, TARGET_PARTITION};
    const struct programs_run *const run = run_of(world);
    const octo_time_ns most[] = {world->swarm.down_ns, world->swarm.pause_ns, world->swarm.cut_ns};
    const uint64_t named = run->programs->cluster.targets[families[fault]].clients;
    const uint64_t target = schedule_part(bits, PART_TARGET);
    uint64_t clients = 0;

    for (uint32_t i = 0; i < run->clients; i++)
        clients |= (uint64_t)can_suffer(world, i) << i;
    clients &= named != 0 ? named : UINT64_MAX;
    if (clients == 0)
        return false;
    if ((clients & clients_exposed(&run->history)) != 0 && octo_strikes(target, AIMED_PPM))
        clients &= clients_exposed(&run->history);
    for (uint64_t skipped = octo_range(octo_mix(target), (uint64_t)__builtin_popcountll(clients));
         skipped > 0; skipped--)
        clients &= clients - 1;
    struct octo_plan_line line = plan_timed_line(
        OCTO_DECIDE_CLIENT_FAULT, 0, OCTO_ACTOR_CLIENT + 1 + (uint32_t)__builtin_ctzll(clients));
    plan_line_set(&line, VALUE_HOW, fault);
    plan_line_set(&line, VALUE_FOR, 1 + octo_range(schedule_part(bits, PART_LENGTH), most[fault]));
    client_fault_inject(world, &line);
    return true;
}

/* Kinds that the scenario turns on come first, until they have occurred. */
void client_fault_draw(struct octo_world *world, uint64_t bits)
{
    const uint32_t kinds = PROGRAMS_UPGRADE;
    const uint64_t first = octo_range(schedule_part(bits, PART_KIND), kinds);

    for (uint32_t i = 0; i < 2 * kinds; i++) {
        const enum programs_fault fault = (enum programs_fault)((first + i) % kinds);
        const bool due = i < kinds ? cluster_missed(world, fault)
                                   : octo_strikes(schedule_part(bits, PART_MEMBER + fault),
                                                  run_of(world)->cluster.ppm[fault]);
        if (due && fault_place(world, fault, bits))
            return;
    }
}

bool client_fault_hit(struct octo_world *world, enum target_family family, uint64_t bits)
{
    const bool crashes = family == TARGET_CRASH, pauses = family == TARGET_PAUSE;
    const uint8_t kind = crashes  ? world->schedule.crash_kind
                         : pauses ? OCTO_FAULT_PAUSE
                                  : world->schedule.partition_kind;
    const bool hit = fault_place(world,
                                 crashes  ? PROGRAMS_CLIENT_CRASH
                                 : pauses ? PROGRAMS_CLIENT_PAUSE
                                          : PROGRAMS_CLIENT_PARTITION,
                                 bits);

    run_of(world)->cluster.taken[kind] += hit;
    return hit;
}

/* ---- Steps ----------------------------------------------------------------------------------- */

/* Removes clients from the active steps that stop them or, for `heal`, cut their links. */
static void steps_release(struct octo_world *world, bool starts, uint64_t clients)
{
    for (uint32_t i = 0; i < world->options.tuning.step_count; i++) {
        struct programs_step *const step = &run_of(world)->cluster.steps[i];
        if (starts != (world->options.tuning.steps[i].action == OCTO_SIM_STOP))
            continue;
        step->clients &= ~clients;
        step->from_clients &= ~clients;
    }
}

void client_faults_step(struct octo_world *world, uint32_t number)
{
    struct programs_run *const run = run_of(world);
    const struct octo_sim_step *const step = &world->options.tuning.steps[number];
    const struct programs_step *const named = &run->programs->cluster.steps[number];
    const bool cuts = step->action == OCTO_SIM_CUT || step->action == OCTO_SIM_MUTE;
    const bool pauses = step->action == OCTO_SIM_PAUSE;
    const bool releases = step->action == OCTO_SIM_START || step->action == OCTO_SIM_HEAL;
    const octo_time_ns length = pauses ? world->swarm.origin_ns + step->until - world->now
                                : step->action == OCTO_SIM_RESTART ? RESTART_NS
                                                                   : 0;

    if (releases)
        steps_release(world, step->action == OCTO_SIM_START,
                      (step->whom & OCTO_SIM_ALL) != 0 ? UINT64_MAX : named->clients);
    else if (cuts || step->action == OCTO_SIM_STOP)
        run->cluster.steps[number] = *named;
    for (uint32_t i = 0; i < run->clients && !releases; i++) {
        if (((named->clients | named->from_clients) >> i & 1) != 0)
            fault_apply(world, i,
                        cuts     ? PROGRAMS_CLIENT_PARTITION
                        : pauses ? PROGRAMS_CLIENT_PAUSE
                                 : PROGRAMS_CLIENT_CRASH,
                        length);
    }
    client_faults_look(world);
}
