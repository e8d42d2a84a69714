/* A crowd of clients connects to the leader at once, as after the restart of an application. Each
 * read from one of them keeps the process busy, as a TLS handshake does. A crowd as a whole takes
 * longer than an election timeout, so the server must make turns in between. */
#include "sim/octo/server/clients/old_computer.h"
#include "server/clients/clients.h"
#include "sim/octo/server/clients/remote.h"

#define CROWDS_PPM         125000u
#define CROWD_PPM          250000u /* A crowd arrives in this share of the windows. */
#define CROWD_SIZE         12u
#define READS_PER_ELECTION 8u

struct crowds {
    struct timer timer;
    uint32_t windows;
    /* Each process has worked this long for crowds since its last turn. */
    octo_time_ns busy_ns[OCTO_SIM_NODES_MAX + 1];
};

static void on_window(struct octo_world *world, void *context)
{
    struct crowds *const crowds = context;
    const struct octo_key key = {.purpose = OCTO_DECIDE_CLIENT_CONNECTION,
                                 .detail = CONNECTION_CROWD,
                                 .identity = {++crowds->windows}};
    const octo_node_id leader = replicas_leader(world);
    uint64_t bits;

    if (world->quiet)
        return;
    timer_set(world, &crowds->timer, world->now + world->swarm.window_ns);
    if (world_faults_off(world) || world->permanent.begun || leader == 0 ||
        !redis_has_space(world, leader) || !world_chance(world, &key, CROWD_PPM, false, &bits))
        return;
    for (uint32_t i = 0; i < CROWD_SIZE; i++) {
        struct redis_connection *const connection = redis_visit(world, leader);
        connection->expensive = true;
        remote_say(world, connection, "PING", NULL);
        (void)redis_expect(world, connection, "+PONG\r\n");
    }
}

void crowds_create(struct octo_world *world)
{
    struct server_clients *const clients = server_clients_of(world);
    const struct octo_key key = {.purpose = OCTO_DECIDE_CLIENT_CONNECTION,
                                 .detail = CONNECTION_CROWDS};
    uint64_t bits;

    /* A crowd would distort the measurements of latency and of throughput. */
    if (!cluster_speaks_redis(world) || !churn_usual(&world->options) ||
        world->options.node_count < 3 || feature_on(world, FEATURE_LOW_LATENCY) ||
        feature_on(world, FEATURE_OVERLOAD) || !world_chance(world, &key, CROWDS_PPM, false, &bits))
        return;
    clients->crowds = pool_take(&clients->pool, sizeof *clients->crowds);
    *clients->crowds = (struct crowds){.windows = 0};
    timer_init(&clients->crowds->timer, on_window, clients->crowds, 0x700);
    timer_set(world, &clients->crowds->timer, world->swarm.window_ns);
}

bool read_admitted(struct octo_world *world, struct socket *socket)
{
    struct machine *const machine = machine_of(world, socket->machine);
    const struct connection *const accepted = socket->context;

    if (octo_server_admits(machine->process.server, accepted->number,
                           host_clock(world, machine->id)))
        return true;
    host_timer_set(machine->host, world->now + 1);
    /* After a pause that was ended early, the turn still comes at its planned end. That time is not
     * known if the process has been busy since. */
    const octo_time_ns resumes = machine->host->paused_until;
    const bool is_put_off = machine->host->deadline < world->now && resumes < world->now;
    timer_set(world, &socket->timer,
              is_put_off ? world->now + OCTO_MS : octo_max_u64(world->now + 1, resumes) + 1);
    return false;
}

bool crowds_hold_up(struct octo_world *world, struct socket *socket)
{
    struct crowds *const crowds = server_clients_of(world)->crowds;

    if (socket->machine == 0 || socket->handler == NULL || old_computer_has(world, socket))
        return false;
    if (crowds == NULL)
        return server_clients_of(world)->slow_reads != NULL && slow_reads_hold_up(world, socket);
    struct machine *const machine = machine_of(world, socket->machine);
    const struct redis_connection *const client = socket->other->context;
    const octo_time_ns election_ns = replicas_of(world)->config.election_timeout_ns;

    if (!read_admitted(world, socket))
        return true;
    if (socket->stream->port != OCTO_PORT_CLIENT || !client->expensive)
        return false;
    host_busy(world, machine->id, election_ns / READS_PER_ELECTION);
    crowds->busy_ns[machine->id] += election_ns / READS_PER_ELECTION;
    if (crowds->busy_ns[machine->id] >= election_ns)
        BREACH(machine, STEADY_LEAD,
               SAY_NODE " works for its clients for an election timeout, and sends no heartbeat",
               machine->id);
    return world->over;
}

void crowds_iteration_begins(struct machine *machine)
{
    struct crowds *const crowds = server_clients_of(machine->world)->crowds;

    if (crowds != NULL)
        crowds->busy_ns[machine->id] = 0;
    else if (server_clients_of(machine->world)->slow_reads != NULL)
        slow_reads_iteration_begins(machine);
}
