/* In some windows of a run, each query and each read from a client's connection keeps the process
 * busy. A few greedy clients then send one command after the other. The server must limit the time
 * for all of that in each iteration of its loop, and let the connections take turns.
 *
 * A busy process counts as paused, which exempts it from most bounds on time. So these rules are
 * checked directly. */
#include "server/clients/clients.h"
#include "sim/faults/exempt.h"
#include "sim/octo/server/clients/remote.h"

#define SLOW_READS_PPM     100000u
#define SPELL_PPM          300000u /* Reads are slow in this share of the windows, */
#define GREEDY_ONE_IN      3u      /* and some of those bring greedy clients. */
#define GREEDY_CLIENTS     6u
#define GREEDY_COMMANDS    8u
#define READS_PER_ELECTION 32u /* A query takes as long as a read, or half of that. */
#define STALE_PARTS        4u  /* A stale one takes this part, since nothing limits their number. */
#define QUERY_PARTS        4u  /* Linearizable reads get this part of a heartbeat interval. */

struct slow_reads {
    struct timer timer;
    uint32_t windows;
    octo_time_ns spell_until;
    octo_time_ns query_ns;
    struct slow_process {
        octo_time_ns stopwatch;
        octo_time_ns queried_at, queried_ns; /* Queries took so long at this time of its clock. */
        octo_time_ns busy_ns;                /* It has read for this long since its last turn. */
        uint64_t iteration; /* Only those count in which an established connection has asked. */
        bool asked;
        uint64_t
            greed_from; /* Some connection was read in this iteration, and in two later ones. */
        octo_time_ns turn_at; /* Its latest turn began at this time of its clock. */
        /* If it had no work left before that turn, this is world->events at its start. Else it is
         * 0. */
        uint64_t rested_at;
    } processes[OCTO_SIM_NODES_MAX + 1];
};

static struct slow_reads *slow_reads_of(const struct octo_world *world)
{
    return server_clients_of(world)->slow_reads;
}

static bool is_slow(const struct octo_world *world)
{
    return world->now < slow_reads_of(world)->spell_until && !world_faults_off(world) &&
           !world->permanent.begun;
}

/* Each command is a packet of its own, and so takes a read. */
static void greedy_connect(struct octo_world *world, octo_node_id machine)
{
    for (uint32_t i = 0; i < GREEDY_CLIENTS; i++) {
        struct redis_connection *const connection = redis_visit(world, machine);
        for (uint32_t sent = 0; sent < GREEDY_COMMANDS; sent++) {
            remote_say(world, connection, "PING", NULL);
            (void)redis_expect(world, connection, "+PONG\r\n");
        }
    }
}

static void on_window(struct octo_world *world, void *context)
{
    struct slow_reads *const slow = context;
    const struct octo_key key = {.purpose = OCTO_DECIDE_CLIENT_CONNECTION,
                                 .detail = CONNECTION_SLOW_SPELL,
                                 .identity = {++slow->windows}};
    const octo_node_id leader = replicas_leader(world);
    uint64_t bits;

    if (world->quiet)
        return;
    timer_set(world, &slow->timer, world->now + world->swarm.window_ns);
    if (world_faults_off(world) || world->permanent.begun ||
        !world_chance(world, &key, SPELL_PPM, false, &bits))
        return;
    slow->spell_until = world->now + world->swarm.window_ns;
    if (octo_range(octo_mix(bits), GREEDY_ONE_IN) == 0 && cluster_speaks_redis(world) &&
        leader != 0 && redis_has_space(world, leader))
        greedy_connect(world, leader);
}

void slow_reads_create(struct octo_world *world)
{
    struct server_clients *const clients = server_clients_of(world);
    const struct octo_key key = {.purpose = OCTO_DECIDE_CLIENT_CONNECTION,
                                 .detail = CONNECTION_SLOW_READS};
    const octo_time_ns read_ns =
        replicas_of(world)->config.election_timeout_ns / READS_PER_ELECTION;
    uint64_t bits;

    /* They would distort the measurements of latency and of throughput. */
    if (clients->crowds != NULL || !churn_usual(&world->options) ||
        world->machine != &octo_machine_kv || world->options.node_count < 3 ||
        feature_on(world, FEATURE_LOW_LATENCY) || feature_on(world, FEATURE_OVERLOAD) ||
        !world_chance(world, &key, SLOW_READS_PPM, false, &bits))
        return;
    struct slow_reads *const slow = clients->slow_reads = pool_take(&clients->pool, sizeof *slow);
    *slow = (struct slow_reads){.query_ns = read_ns >> (octo_mix(bits) & 1)};
    for (octo_node_id id = 1; id <= world->options.node_count; id++)
        slow->processes[id].iteration = 1;
    timer_init(&slow->timer, on_window, slow, 0x701);
    timer_set(world, &slow->timer, world->swarm.window_ns);
}

/* ---- Queries --------------------------------------------------------------------------------- */

void slow_reads_queried(struct machine *machine, const struct octo_buffer *result)
{
    struct octo_world *const world = machine->world;
    struct slow_reads *const slow = slow_reads_of(world);

    if (slow == NULL || !is_slow(world))
        return;
    struct slow_process *const process = &slow->processes[machine->id];
    const bool stale = octo_server_query_is_stale(machine->process.server, result);
    const octo_time_ns took = slow->query_ns / (stale ? STALE_PARTS : 1);
    host_busy(world, machine->id, took);
    process->stopwatch += took;
    if (stale)
        return;
    /* Only a read that was put off can be answered without a step of the kernel. */
    if (process->rested_at == world->events && process->turn_at == machine->process.now &&
        !machine->rollback.active)
        BREACH(machine, LIVENESS,
               ABOUT_READ SAY_NODE " has put off a read, but its deadline had not asked for a turn",
               machine->id);
    if (process->queried_at != machine->process.now)
        process->queried_ns = 0;
    process->queried_at = machine->process.now;
    if (process->queried_ns > replicas_of(world)->config.heartbeat_ns / QUERY_PARTS)
        BREACH(machine, STEADY_LEAD,
               ABOUT_READ SAY_NODE " answers another read, although reads have used up their time",
               machine->id);
    process->queried_ns += took;
}

octo_time_ns slow_reads_stopwatch(const struct machine *machine)
{
    const struct slow_reads *const slow = slow_reads_of(machine->world);

    return slow != NULL ? slow->processes[machine->id].stopwatch : 0;
}

/* ---- Connections ----------------------------------------------------------------------------- */

/* While a connection waits, each other one may finish the present round, and go first in the next.
 * A wait ends if the bytes are held up elsewhere for an iteration, as by a partition. */
static void turns_judge(struct machine *machine, struct redis_connection *client, bool admitted)
{
    struct slow_process *const process = &slow_reads_of(machine->world)->processes[machine->id];

    process->asked = true;
    if (admitted) {
        client->refused_from = 0;
        if (client->read_in[0] == process->iteration)
            return;
        process->greed_from = octo_max_u64(process->greed_from, client->read_in[1]);
        client->read_in[1] = client->read_in[0];
        client->read_in[0] = process->iteration;
        return;
    }
    if (client->refused_from == 0 || client->refused_to + 1 < process->iteration)
        client->refused_from = process->iteration;
    client->refused_to = process->iteration;
    if (process->greed_from >= client->refused_from)
        BREACH(machine, AVAILABILITY,
               SAY_NODE " leaves connection %u unread, while another one gets three turns",
               machine->id, client->number);
}

bool slow_reads_hold_up(struct octo_world *world, struct socket *socket)
{
    struct machine *const machine = machine_of(world, socket->machine);
    struct slow_process *const process = &slow_reads_of(world)->processes[machine->id];
    const octo_time_ns election_ns = replicas_of(world)->config.election_timeout_ns;
    const bool admitted = read_admitted(world, socket);

    if (socket->stream->port != OCTO_PORT_CLIENT)
        return !admitted;
    struct redis_connection *const client = socket->other->context;
    if (client->established)
        turns_judge(machine, client, admitted);
    client->established = client->established || admitted;
    if (!admitted || !is_slow(world))
        return !admitted;
    host_busy(world, machine->id, election_ns / READS_PER_ELECTION);
    process->busy_ns += election_ns / READS_PER_ELECTION;
    /* The server measures its work by its own clock. */
    if (process->busy_ns >= election_ns / 2 &&
        !harmed(world, 1u << machine->id, HARM_CLOCK, world->now - process->busy_ns))
        BREACH(machine, STEADY_LEAD,
               SAY_NODE " reads from its clients for half an election timeout without a turn",
               machine->id);
    return world->over;
}

void slow_reads_iteration_begins(struct machine *machine)
{
    struct slow_process *const process = &slow_reads_of(machine->world)->processes[machine->id];
    const bool rested =
        !machine->process.turn_due && machine->process.deadline > process->turn_at + 1;

    process->rested_at = rested ? machine->world->events : 0;
    process->turn_at = machine->process.now;
    process->iteration += process->asked;
    process->asked = false;
    process->busy_ns = 0;
}
