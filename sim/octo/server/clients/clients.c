/* A client of servers chooses a node, sends its operation there, and waits for the outcome. */
#include "sim/machine/guard.h"
#include "sim/octo/server/clients/remote.h"
#include "sim/workload/user_commands.h"

#define HABITS_PPM   900000u
#define STAYS_PPM    500000u
#define LONG_PPM     400000u
#define SESSIONS_FEW 40u
#define HELD_PARTS   10u   /* The last of this many parts of the operations may be held back. */
#define BUFFER_MORE  1024u /* A scratch buffer exceeds the longest command by this much. */

static struct client *client_of(const struct octo_world *world, uint32_t number)
{
    return &world->clients->clients[number];
}

static struct server_client *state_of(const struct octo_world *world, uint32_t number)
{
    return &server_clients_of(world)->clients[number];
}

bool client_decides(struct octo_world *world, uint32_t number, enum connection_detail detail,
                    uint32_t ppm, uint64_t *bits)
{
    struct octo_key key = client_key(world, number, OCTO_DECIDE_CLIENT_CONNECTION);

    key.detail = (uint8_t)detail;
    if (world->strict || !world_chance(world, &key, ppm, false, bits))
        return false;
    *bits = octo_mix(*bits);
    return true;
}

static void client_timer(struct octo_world *world, uint32_t number, octo_time_ns due)
{
    timer_set(world, &state_of(world, number)->timer,
              octo_min_u64(due, client_of(world, number)->crash_at));
}

/* ---- The end of an operation ----------------------------------------------------------------- */

/* Without a pause after a failure, a node that refuses at once would use up all operations. */
static octo_time_ns next_start(struct octo_world *world, uint32_t number, bool failed)
{
    const bool pauses = failed && world->clients->script == NULL;

    if (overload_paces(world))
        return overload_next_start(world, number, pauses);
    return octo_max_u64(client_next_start(world, number),
                        pauses ? world->now + CLIENT_PAUSE_NS : 0);
}

static const struct client_driver driver = {client_timer, next_start};

static void operation_end(struct octo_world *world, uint32_t number, uint32_t *count)
{
    state_of(world, number)->connection = NULL;
    state_of(world, number)->call = NULL;
    client_operation_end(world, number, count);
}

static void operation_answered(struct octo_world *world, uint32_t number, const uint8_t *result,
                               uint32_t size)
{
    const struct client *client = client_of(world, number);
    const octo_time_ns asked = client->give_up_at - world->swarm.give_up_ns;

    world->clients->reads_answered += client->reads;
    if (!cluster_speaks_redis(world)) {
        asking_ended(world, number, OCTO_ASKED_ANSWERED, result, size);
        if (!world->seeded)
            workload_answered(world, number, result, size);
    }
    if (guard_machine(world) == &octo_machine_kv && state_of(world, number)->commands == 1) {
        const struct octo_buffer command =
            clients_command(world, client->operation, client->random, client->choice);
        locks_told(world, &command, asked, result, size);
    }
    operation_end(world, number, &world->clients->acked);
}

/* A client often leaves a node that has not served it. If it stays, its next command follows one
 * with an unknown outcome on the same connection. */
static void client_disappointed(struct octo_world *world, uint32_t number)
{
    struct server_client *state = state_of(world, number);
    uint64_t bits;

    if (!world_healed(world) && client_decides(world, number, CONNECTION_STAYS, STAYS_PPM, &bits))
        return;
    state->moves = true;
    if (state->connection != NULL)
        redis_retire(world, state->connection);
}

/* Log time may stay far from the clocks after their faults, which only stops absolute times. */
static void probe_note(struct octo_world *world, enum octo_fate outcome)
{
    const bool is_skewed = server_clients_of(world)->refusals.clock_skew > world->clients->acked_at;
    const bool limit = outcome == OCTO_FATE_SESSIONS_FULL || outcome == OCTO_FATE_TOO_LARGE ||
                       outcome == OCTO_FATE_FORGOTTEN ||
                       (outcome == OCTO_FATE_NOT_READY && is_skewed);

    if (outcome != OCTO_FATE_DONE)
        clients_probe_met(world, limit ? PROBE_LIMITED : PROBE_REFUSED,
                          outcome == OCTO_FATE_NONE ? "no reply" : octo_fate_word(outcome));
}

/* BUSY is an answer only from a cluster that serves other clients meanwhile. A node that sheds load
 * serves nobody by that, unless the run overloads it on purpose. */
static bool busy_in_vain(struct octo_world *world, uint32_t number)
{
    const octo_node_id machine = client_of(world, number)->target;

    return (state_of(world, number)->shed && !feature_on(world, FEATURE_OVERLOAD)) ||
           world->now > world->clients->acked_at + cause_limit_ns(world, machine);
}

void client_command_ended(struct octo_world *world, uint32_t number, enum octo_fate outcome,
                          const uint8_t *result, uint32_t size)
{
    struct server_client *state = state_of(world, number);
    const bool executed = outcome == OCTO_FATE_DONE || outcome == OCTO_FATE_FORGOTTEN;
    const bool unknown = outcome == OCTO_FATE_NONE || outcome == OCTO_FATE_UNKNOWN;

    probe_note(world, outcome);
    state->answered += outcome == OCTO_FATE_DONE;
    state->refused += !executed && !unknown;
    if (++state->ended < state->commands)
        return;
    const bool failed = unknown || outcome == OCTO_FATE_NO_LEADER ||
                        outcome == OCTO_FATE_NOT_READY ||
                        ((outcome == OCTO_FATE_BUSY || state->shed) && busy_in_vain(world, number));
    if (!failed)
        latency_answered(world, number);
    if (overload_paces(world))
        overload_ended(world, number, outcome);
    if (failed)
        availability_unanswered(world, number);
    else
        availability_answered(world, number);
    if ((failed || outcome == OCTO_FATE_BUSY) && !overload_paces(world))
        client_disappointed(world, number);
    if (state->answered == state->commands) {
        operation_answered(world, number, result, size);
    } else if (state->refused == state->commands) {
        asking_ended(world, number, OCTO_ASKED_REFUSED, NULL, 0);
        operation_end(world, number, &world->clients->failed);
    } else {
        operation_end(world, number, &world->clients->unknown);
    }
}

void client_refused(struct octo_world *world, uint32_t number, enum octo_fate reason)
{
    state_of(world, number)->commands = 1;
    /* An earlier attempt with a request ID may have taken effect. */
    client_command_ended(world, number, once_repeats(world, number) ? OCTO_FATE_NONE : reason, NULL,
                         0);
}

/* ---- Sending --------------------------------------------------------------------------------- */

static bool machine_serves(const struct octo_world *world, octo_node_id machine)
{
    return cluster_enabled(world, machine) && cluster_server(world, machine) != NULL;
}

bool client_machine_choose(struct octo_world *world, uint32_t number)
{
    struct client *client = client_of(world, number);
    struct server_client *state = state_of(world, number);
    const uint32_t nodes = world->options.node_count;
    octo_node_id candidates[OCTO_SIM_NODES_MAX];
    uint32_t count = 0;

    if (world->strict) {
        client->target = world->clients->probe.node;
        return machine_serves(world, client->target);
    }
    const octo_node_id receiver = transfers_attract(world, number);
    if (receiver != 0 && machine_serves(world, receiver)) {
        client->target = receiver;
        state->moves = false;
        return true;
    }
    /* The list begins behind the previous choice, and omits that if it has failed the client. */
    for (uint32_t i = 0; i < nodes; i++) {
        const octo_node_id machine = 1 + (client->target + i) % nodes;
        if (machine_serves(world, machine) &&
            !(machine == client->target && state->moves && count > 0))
            candidates[count++] = machine;
    }
    if (count == 0)
        return false;
    if (overload_paces(world)) {
        client->target = candidates[0];
        overload_target(world, number, &client->target);
        state->moves = false;
        return true;
    }
    struct octo_key key = client_key(world, number, OCTO_DECIDE_CLIENT_TARGET);
    key.attempt = client->attempt;
    const uint64_t bits = world_decide(world, &key);
    /* Once faults have stopped or are permanent, a client that is not served tries each node. */
    const uint64_t drawn = state->moves && world_healed(world) ? 0 : octo_range(bits, count);
    client->target = (octo_node_id)world_value_in(world, VALUE_NODE, candidates[drawn], 1, nodes);
    state->moves = false;
    return true;
}

void client_postpone(struct octo_world *world, uint32_t number)
{
    availability_unanswered(world, number);
    state_of(world, number)->connection = NULL;
    state_of(world, number)->moves = true;
    client_back_off(world, number);
}

/* The operation goes to this machine, and not over the connection of the client's last one. */
static void operation_aim(struct octo_world *world, uint32_t number, octo_node_id machine)
{
    struct server_clients *const clients = server_clients_of(world);
    struct redis_connection *const current = clients->current[number / clients->sharing];

    state_of(world, number)->moves = true;
    if (current != NULL && current->machine != machine)
        redis_close(world, current, SOCKET_CLOSE);
}

static void operation_send(struct octo_world *world, uint32_t number)
{
    struct client *client = client_of(world, number);
    const struct server_client *state = state_of(world, number);

    client->attempt++;
    client->state = CLIENT_WAITING;
    client_timer(world, number, OCTO_NEVER);
    if (world->strict)
        operation_aim(world, number, world->clients->probe.node);
    const octo_node_id behind = transfers_attract(world, number);
    if (behind != 0 && server_clients_of(world)->sharing == 1)
        operation_aim(world, number, behind);
    /* If a user's service listens, every other client is remote. */
    if (cluster_speaks_redis(world) || (cluster_listens(world) && number % 2 == 0))
        redis_send(world, number);
    else
        library_send(world, number);
    if (client->state == CLIENT_WAITING)
        availability_asks(world, number,
                          state->connection != NULL ? state->connection->machine : client->target);
}

/* The crash takes the connection with it, and so the operations of the clients that share it. */
static void client_crash(struct octo_world *world, uint32_t number)
{
    const struct client *client = client_of(world, number);
    const struct server_client *state = state_of(world, number);
    enum socket_ending ending = client->sequence % 2 == 0 ? SOCKET_CLOSE : SOCKET_RESET;

    client_crashed(world, number);
    if (state->connection != NULL) {
        /* Only its idle timeout frees a server from a client that is gone without notice. */
        if (client->sequence % 3 == 0 &&
            cluster_settings(world, state->connection->machine)->options.idle_timeout_ms != 0)
            ending = SOCKET_VANISH;
        redis_close(world, state->connection, ending);
    } else if (state->call != NULL) {
        library_abandon(world, number);
    }
    if (client->state != CLIENT_IDLE)
        operation_end(world, number, &world->clients->unknown);
}

/* A new cluster serves once its second entry has set the limits. The sessions of crashed nodes may
 * fill a small table until they expire, which only the last operation waits for. */
static bool cluster_ready(const struct octo_world *world)
{
    const octo_time_ns full = server_clients_of(world)->refusals.sessions_full;
    char why[OCTO_WHY_BYTES / 2];

    if (world->clients->begun + 1 == world->options.operations && full != 0 &&
        world->now < full + replicas_of(world)->config.session_idle_ns)
        return false;
    return replicas_leader(world) != 0 &&
           octo_oracles_committed_in_run(replicas_of(world)->oracles) >= 2 &&
           replicas_at_rest(world, why, sizeof why);
}

/* Refusals and timeouts use up operations. As long as none has been answered, the last ones wait
 * for a cluster without faults, or the run would show nothing. That exempts no check. The only
 * operation of a run, and the first of a permanent-fault phase, have to meet their faults. */
static bool operations_held_back(const struct octo_world *world)
{
    const struct octo_clients *clients = world->clients;
    const uint32_t operations = world->options.operations;

    if (clients->acked > 0 || clients->script != NULL || world->strict ||
        clients->begun + (operations + HELD_PARTS - 1) / HELD_PARTS < operations ||
        (world->permanent.begun && permanent_vacuous(world)))
        return false;
    return (operations > 1 && !world_rests(world)) || !cluster_ready(world);
}

static void operation_begin(struct octo_world *world, uint32_t number)
{
    struct client *client = client_of(world, number);
    struct server_client *state = state_of(world, number);

    if (!client_may_begin(world, number))
        return;
    if (overload_paces(world) ? overload_holds(world, number) : operations_held_back(world)) {
        client_timer(world, number, world->now + CLIENT_PAUSE_NS);
        return;
    }
    client->woke = world->now;
    client_operation_begin(world, number);
    state->commands = state->ended = state->answered = state->refused = 0;
    state->shed = false;
    (void)workload_begin(world, number);
    client->crash_at = client_crash_time(world, number);
    const bool crashes = client->crash_at <= world->now;
    operation_send(world, number);
    if (crashes)
        client_crash(world, number);
}

static void client_wakes(struct octo_world *world, void *context)
{
    const uint32_t number = ((const struct server_client *)context)->number;
    struct client *client = client_of(world, number);

    if (client->crash_at <= world->now) {
        client->crash_at = OCTO_NEVER;
        if (!world_rests(world)) {
            client_crash(world, number);
            return;
        }
    }
    if (client->state == CLIENT_IDLE)
        operation_begin(world, number);
    else if (client->state == CLIENT_PAUSING && world->now >= client->give_up_at &&
             !world_healed(world))
        client_refused(world, number, OCTO_FATE_NOT_READY);
    else if (client->state == CLIENT_PAUSING)
        operation_send(world, number);
}

/* ---- Creation -------------------------------------------------------------------------------- */

/* Returns 0 in a quarter of the runs, and else `least` doubled up to five times. */
static uint32_t rate_of(uint64_t bits, uint32_t least)
{
    return bits % 4 == 0 ? 0 : least << octo_range(bits, 6);
}

static void habits_draw(struct octo_world *world, struct server_clients *clients)
{
    const struct octo_key key = {.purpose = OCTO_DECIDE_CLIENT_CONNECTION,
                                 .detail = CONNECTION_HABITS};
    uint64_t bits;

    clients->sharing = 1;
    if (feature_on(world, FEATURE_OVERLOAD) || !world_chance(world, &key, HABITS_PPM, false, &bits))
        return;
    clients->sharing = 1 + (uint32_t)octo_range(octo_mix(bits), 8);
    clients->extra_ppm = rate_of(octo_mix(bits + 1), 6000);
    clients->ending_ppm = rate_of(octo_mix(bits + 2), 4000);
    clients->stale_ppm = rate_of(octo_mix(bits + 3), 10000);
    /* A scenario that counts operations or sessions can rely on the absence of these. */
    if (world->options.faults == OCTO_SIM_FAULTS_SWARM) {
        clients->once_ppm = rate_of(octo_mix(bits + 16), 20000);
        clients->watch_ppm = rate_of(octo_mix(bits + 17), 4000);
        /* FLUSHDB leaves no key to the check of histories, so few runs have it. */
        const uint64_t watches = octo_range(octo_mix(bits + 20), 16);
        clients->watches_ppm =
            watches < 6 && cluster_speaks_redis(world) ? 800000u >> watches % 3 : 0;
        clients->flushes = watches < 2;
    }
    /* A small session table also has little space for results. */
    if (replicas_of(world)->config.sessions_max <= SESSIONS_FEW)
        clients->long_ppm = LONG_PPM;
}

static struct octo_buffer buffer_take(struct server_clients *clients, uint32_t capacity)
{
    return (struct octo_buffer){.bytes = pool_take(&clients->pool, capacity), .capacity = capacity};
}

bool server_clients_create(struct octo_world *world)
{
    const uint32_t count = world->clients->count;
    const uint32_t command_bytes = world->clients->command.capacity + BUFFER_MORE;
    struct server_clients *clients = octo_arena_alloc(&world->arena, sizeof *clients);

    if (clients == NULL)
        return false;
    *clients = (struct server_clients){.pool = pool_unlimited(&world->arena)};
    servers_of(world)->clients = clients;
    world->clients->driver = &driver;
    clients->clients = pool_take(&clients->pool, count * sizeof *clients->clients);
    clients->current = pool_take(&clients->pool, count * sizeof(struct redis_connection *));
    clients->output = buffer_take(clients, 4 * command_bytes);
    clients->command = buffer_take(clients, command_bytes);
    clients->calls = buffer_take(clients, command_bytes);
    clients->result = buffer_take(clients, world->clients->answer.capacity + BUFFER_MORE);
    habits_draw(world, clients);
    for (uint32_t number = 0; number < count; number++) {
        struct client *client = client_of(world, number);
        struct server_client *state = &clients->clients[number];
        clients->current[number] = NULL;
        *state = (struct server_client){.number = number, .moves = true};
        timer_init(&state->timer, client_wakes, state, OCTO_ACTOR_CLIENT + number);
        client->session = 1 + number; /* This only names the client's decisions. */
        client->state = CLIENT_IDLE;
        client->crash_at = OCTO_NEVER;
        client_timer(world, number, client_first_start(world, number));
    }
    causes_create(world);
    remote_create(world);
    crowds_create(world);
    strangers_create(world);
    slow_reads_create(world);
    failover_create(world);
    return octo_outcome_enable(replicas_of(world)->oracles, cluster_speaks_redis(world));
}

void server_clients_leave(struct octo_world *world)
{
    while (server_clients_of(world)->open != NULL)
        redis_close(world, server_clients_of(world)->open, SOCKET_RESET);
}

bool server_clients_restart(struct octo_world *world)
{
    once_restart(world);
    server_clients_leave(world);
    /* A user's client may rely on results that the restore has undone, so it starts anew. */
    for (uint32_t number = 0;
         feature_on(world, FEATURE_OWN_RECOVERY) && number < world->clients->count; number++) {
        if (client_of(world, number)->state == CLIENT_PAUSING)
            client_refused(world, number, OCTO_FATE_NOT_READY);
        asking_forgets(world, number);
    }
    return octo_outcome_enable(replicas_of(world)->oracles, cluster_speaks_redis(world));
}
