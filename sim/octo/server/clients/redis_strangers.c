/* Strangers are clients that a server must not serve. Each expects the end of its connection, so
 * the usual checks of a connection notice any reply to it. */
#include "sim/octo/server/clients/remote.h"

constexpr uint32_t STRANGERS_PPM = 200'000;
constexpr uint32_t STRANGERS_PASSWORD_PPM = 750'000; /* Few runs have a password. */
constexpr uint32_t STRANGER_PPM = 500'000;     /* One connects in this share of the windows. */
constexpr octo_time_ns SWEEP_NS = OCTO_SECOND; /* A server looks for timeouts this often. */
constexpr octo_time_ns PATIENCE_NS = 3600 * OCTO_SECOND;
constexpr uint32_t ITERATIONS_LATE = 2;

struct strangers {
    struct timer window, revocation;
    uint32_t windows;
    struct redis_connection *latest;
    /* The server has to close it by this time of its own clock, which is 0 until it has it. */
    octo_time_ns due;
    uint32_t iterations_late;
    bool leaks; /* It has sent the second password. */
};

static void end_expect(struct octo_world *world, struct redis_connection *connection)
{
    redis_expect(world, connection, "")->kind = EXPECT_END;
}

static void text_send(struct octo_world *world, struct redis_connection *connection,
                      const char *text)
{
    redis_put(world, connection, text, strlen(text));
    redis_flush(world, connection);
}

static void http_speak(struct octo_world *world, struct redis_connection *connection, uint64_t bits)
{
    static const char *const requests[] = {
        "PUT /a HTTP/1.1\r\n\r\nPING\r\n",  "GET / HTTP/1.0\r\n\r\n",
        "SET http://a/ HTTP/1.1\r\n",       "OPTIONS * HTTP/1.1\r\nPING\r\n",
        "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n", "POST /\r\nPING\r\n"};

    text_send(world, connection, requests[octo_range(bits, sizeof requests / sizeof *requests)]);
    end_expect(world, connection);
}

static void user_pose(struct octo_world *world, struct redis_connection *connection, uint64_t bits)
{
    connection->user = (enum octo_user)octo_range(bits, OCTO_USER_ROOT + 1);
    text_send(world, connection, "PING\r\n");
    if (connection->user == OCTO_USER_GONE)
        end_expect(world, connection);
    else
        (void)redis_expect(world, connection,
                           connection->user >= OCTO_USER_OWN ? "+PONG\r\n" : "-DENIED ");
}

/* The operator adds a second password, and soon removes it. If AUTH comes too early or too late for
 * it, the connection has to end all the same, because it has never authenticated. */
static void password_leak(struct octo_world *world, struct strangers *strangers)
{
    cluster_reload(world, strangers->latest->machine, PASSWORDS_FIRST, 0);
    text_send(world, strangers->latest, "AUTH " PASSWORD_OTHER "\r\n");
    (void)redis_expect(world, strangers->latest, "");
    timer_set(world, &strangers->revocation,
              world->now + replicas_of(world)->config.election_timeout_ns);
}

static void on_revocation(struct octo_world *world, void *context)
{
    cluster_reload(world, ((const struct strangers *)context)->latest->machine, PASSWORDS_ONE, 0);
}

void strangers_iteration_begins(struct machine *machine)
{
    struct octo_world *const world = machine->world;
    const struct server_clients *const clients = server_clients_of(world);
    struct strangers *const strangers = clients->strangers;
    const struct redis_connection *const latest =
        strangers != nullptr ? strangers->latest : nullptr;

    if (latest == nullptr || latest->machine != machine->id || latest->wait_ns == 0 ||
        latest->socket == nullptr || latest->socket->other->handler == nullptr ||
        clients->troubles[machine->id].ended >= latest->opened_at)
        return;
    if (strangers->due == 0)
        strangers->due = machine->process.now + cluster_sizes(world)->authentication_ns + SWEEP_NS;
    const bool accepted = strangers->leaks && (machine->passwords != PASSWORDS_ONE ||
                                               machine->reloaded.due != OCTO_NEVER);
    if (machine->process.now > strangers->due && !accepted &&
        ++strangers->iterations_late > ITERATIONS_LATE)
        BREACH(machine, OUTCOME, SAY_NODE " keeps connection %u without a valid password",
               machine->id, latest->number);
}

static void visit(struct octo_world *world, struct strangers *strangers, uint64_t bits)
{
    const octo_node_id machine = 1 + (octo_node_id)octo_range(bits, world->options.node_count);
    const uint64_t kind = octo_range(octo_mix(bits + 1), 3);

    if (!redis_has_space(world, machine))
        return;
    struct redis_connection *const connection = strangers->latest = redis_knock(world, machine);
    connection->may_drop = true;
    timer_set(world, &strangers->revocation, OCTO_NEVER);
    if (kind == 0) {
        http_speak(world, connection, octo_mix(bits + 2));
    } else if (cluster_settings(world, machine)->options.password == nullptr) {
        user_pose(world, connection, octo_mix(bits + 2));
    } else {
        strangers->due = strangers->iterations_late = 0;
        strangers->leaks = kind == 2;
        connection->wait_ns = PATIENCE_NS; /* strangers_iteration_begins judges the time. */
        if (strangers->leaks)
            password_leak(world, strangers);
        end_expect(world, connection);
    }
}

static void on_window(struct octo_world *world, void *context)
{
    struct strangers *const strangers = context;
    const struct octo_key key = {.purpose = OCTO_DECIDE_CLIENT_CONNECTION,
                                 .detail = CONNECTION_STRANGER,
                                 .identity = {++strangers->windows}};
    uint64_t bits;

    if (world->quiet)
        return;
    timer_set(world, &strangers->window, world->now + world->swarm.window_ns);
    if (!world_faults_off(world) &&
        (strangers->latest == nullptr || strangers->latest->socket == nullptr) &&
        world_chance(world, &key, STRANGER_PPM, false, &bits))
        visit(world, strangers, bits);
}

void strangers_create(struct octo_world *world)
{
    const struct octo_key key = {.purpose = OCTO_DECIDE_CLIENT_CONNECTION,
                                 .detail = CONNECTION_STRANGERS};
    const uint32_t ppm =
        servers_of(world)->options.password != nullptr ? STRANGERS_PASSWORD_PPM : STRANGERS_PPM;
    uint64_t bits;

    if (!cluster_listens(world) || !churn_usual(&world->options) ||
        !world_chance(world, &key, ppm, false, &bits))
        return;
    struct strangers *const strangers =
        pool_take(&server_clients_of(world)->pool, sizeof *strangers);
    *strangers = (struct strangers){};
    server_clients_of(world)->strangers = strangers;
    timer_init(&strangers->window, on_window, strangers, 0x710);
    timer_init(&strangers->revocation, on_revocation, strangers, 0x711);
    timer_set(world, &strangers->window, world->swarm.window_ns);
}
