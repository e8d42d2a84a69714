/* A connection that waits with AWAIT for the result of a read to change. A world has at most one at
 * a time. It is no client's operation, so a wait that is parked on purpose does not count against
 * availability. The oracles judge each reply as a linearizable read.
 *
 * A wait that the server has forgotten looks like one without a change. The watcher therefore also
 * looks at the server: while the wait is parked, each applied entry must be followed by a query.
 */
#include "sim/faults/exempt.h"
#include "sim/octo/server/clients/remote.h"

#include <stdio.h>

#define LOOKS_PER_ELECTION 4u
/* A node without a leader reads again after an election timeout, and sweeps its waits as often. */
#define LOOKS_UNREADY      (3u * LOOKS_PER_ELECTION)
#define LOOKS_MAX          (3ull * LOOKS_UNREADY) /* A watcher stays for at most this many. */
#define LONG_WAIT_MS       600000u                /* This outlasts every watcher. */

struct watcher {
    struct timer timer;
    struct redis_connection *connection; /* This is NULL while nothing is watched. */
    struct octo_buffer command;
    uint64_t bits;
    uint32_t looks_left; /* The watcher leaves after these. */
    bool left;

    /* These describe the AWAIT in flight. */
    char tag[REDIS_TAG_BYTES + 1];
    uint64_t result_hash;
    octo_time_ns wait_ns;
    octo_time_ns attempted_at; /* This is 0 until the server has begun to read. */
    bool unchecked; /* The node has applied entries, and has not found the result equal. */
    uint32_t looks_overdue, looks_unready; /* These count looks in a row. */
};

static struct watcher *watcher_of(const struct octo_world *world)
{
    return server_clients_of(world)->watcher;
}

static bool watches(const struct watcher *watcher, octo_node_id machine)
{
    return watcher->connection != NULL && watcher->connection->machine == machine;
}

/* ---- Requests -------------------------------------------------------------------------------- */

static void await_write(struct octo_world *world, struct watcher *watcher)
{
    struct redis_connection *connection = watcher->connection;
    char prefix[64];

    watcher->bits = octo_mix(watcher->bits + 1);
    const uint32_t wait_ms =
        watcher->bits % 2 == 0 ? LONG_WAIT_MS
                               : (uint32_t)octo_range(watcher->bits, election_ns(world) / OCTO_MS);
    struct sent sent = outcome_sent(world, connection->opener,
                                    &(struct octo_outcome_command){.node = connection->machine,
                                                                   .reads = true,
                                                                   .bytes = watcher->command.bytes,
                                                                   .size = watcher->command.size});
    sent.client = NO_CLIENT;
    sent.remote = REMOTE_AWAIT;
    watcher->wait_ns = wait_ms * OCTO_MS;
    watcher->attempted_at = 0;
    /* A read may be in flight when the time is up, and the last one follows it. */
    connection->wait_ns = watcher->wait_ns + cause_limit_ns(world, connection->machine);
    (void)snprintf(prefix, sizeof prefix, "AWAIT %s %u", watcher->tag, wait_ms);
    remote_send(world, connection, prefix, &watcher->command, &sent);
}

void watcher_consider(struct octo_world *world, uint32_t number, const struct octo_buffer *read)
{
    struct watcher *watcher = watcher_of(world);
    const struct octo_shim_options *options =
        &cluster_settings(world, world->clients->clients[number].target)->options;
    char text[64];
    uint64_t bits;

    /* It must not take one of very few connections from the clients. */
    if (watcher->connection != NULL || options->clients_max <= 2 * world->clients->count + 2 ||
        !client_decides(world, number, CONNECTION_WATCH,
                        transfers_awaited(world, world->clients->clients[number].target)
                            ? 1000000
                            : server_clients_of(world)->watch_ppm,
                        &bits))
        return;
    watcher->connection = redis_open(world, number);
    watcher->connection->ends = watcher->connection->watches = true;
    memcpy(watcher->command.bytes, read->bytes, read->size);
    watcher->command.size = read->size;
    watcher->bits = bits;
    watcher->looks_left = 1 + (uint32_t)octo_range(bits, LOOKS_MAX);
    watcher->left = false;
    memcpy(watcher->tag, "0", 2);
    if (options->password != NULL) {
        (void)snprintf(text, sizeof text, "AUTH %s", options->password);
        remote_say(world, watcher->connection, text, NULL);
        (void)redis_expect(world, watcher->connection, "+OK\r\n");
    }
    if (bits % 4 == 0) { /* This must not make the replies of AWAIT stale. */
        remote_say(world, watcher->connection, "READONLY", NULL);
        (void)redis_expect(world, watcher->connection, "+OK\r\n");
    }
    await_write(world, watcher);
    timer_set(world, &watcher->timer, world->now + election_ns(world) / LOOKS_PER_ELECTION);
}

static const char *reply_fault(struct octo_world *world, const struct watcher *watcher,
                               const struct sent *sent, uint64_t result_hash)
{
    const bool same = strcmp(watcher->connection->tag, watcher->tag) == 0;

    if (watcher->tag[1] != '\0' && same != (result_hash == watcher->result_hash))
        return "with a tag that does not follow the result";
    if (!same || watcher->left)
        return NULL;
    case_judged(world, CHECK_EARLY_TIMEOUT);
    if (!cause_elapsed(world, sent->machine, sent->at, watcher->wait_ns))
        return "without a change, before its time is up";
    if (watcher->attempted_at + CLOCK_ROUNDING_NS <
        deadline_of(world, sent->machine, sent->at, watcher->wait_ns).earliest)
        return "without a change, and has not confirmed that with a read";
    return NULL;
}

void watcher_told(struct octo_world *world, const struct sent *sent, enum octo_fate outcome,
                  const uint8_t *result, uint32_t size)
{
    struct watcher *watcher = watcher_of(world);
    const uint64_t hash = outcome == OCTO_FATE_DONE ? octo_hash(result, size, 0) : 0;
    const char *fault = outcome == OCTO_FATE_DONE ? reply_fault(world, watcher, sent, hash) : NULL;

    if (fault != NULL)
        BREACH(machine_of(world, sent->machine), OUTCOME, SAY_NODE " answers AWAIT %s",
               sent->machine, fault);
    if (outcome != OCTO_FATE_DONE || watcher->left || world->over) {
        watcher->connection = NULL; /* It closes, since it expects no further reply. */
        timer_set(world, &watcher->timer, OCTO_NEVER);
        return;
    }
    memcpy(watcher->tag, watcher->connection->tag, sizeof watcher->tag);
    watcher->result_hash = hash;
    await_write(world, watcher);
}

/* ---- What the server does -------------------------------------------------------------------- */

void watcher_attempted(struct octo_world *world, const struct redis_connection *connection)
{
    struct watcher *watcher = watcher_of(world);

    if (connection != watcher->connection)
        return;
    watcher->attempted_at = world->now;
    watcher->unchecked = false;
    watcher->looks_overdue = watcher->looks_unready = 0;
}

void watcher_stepped(struct octo_world *world, octo_node_id machine,
                     const struct octo_effects *effects)
{
    struct watcher *watcher = watcher_of(world);

    for (uint32_t i = 0; watches(watcher, machine) && i < effects->count; i++) {
        if (effects->items[i].kind == OCTO_EFFECT_TRACE &&
            (effects->items[i].trace.kind == OCTO_TRACE_APPLY ||
             effects->items[i].trace.kind == OCTO_TRACE_SNAPSHOT_INSTALLED))
            watcher->unchecked = true;
        /* Nobody can query that state now. The bound for a node without a leader applies. */
        if (effects->items[i].kind == OCTO_EFFECT_HALT)
            watcher->unchecked = false;
    }
}

void watcher_queried(struct octo_world *world, octo_node_id machine,
                     const struct octo_buffer *command, const struct octo_buffer *result)
{
    struct watcher *watcher = watcher_of(world);

    if (!watches(watcher, machine) || command->size != watcher->command.size ||
        memcmp(command->bytes, watcher->command.bytes, command->size) != 0 ||
        octo_hash(result->bytes, result->size, 0) != watcher->result_hash)
        return;
    watcher->unchecked = false;
    watcher->looks_overdue = 0;
}

/* The server may not have noticed yet that earlier watchers have left. */
static uint32_t connections_count(const struct machine *machine)
{
    uint32_t count = 0;

    for (uint32_t i = OCTO_PORT_CLIENT; i < machine->connection_capacity; i += OCTO_PORT_COUNT) {
        const struct redis_connection *connection =
            cluster_connection_context(machine->world, machine->id, i);
        count += connection != NULL && connection->watches;
    }
    return count;
}

static void server_judge(struct octo_world *world, struct watcher *watcher, struct machine *machine)
{
    const struct octo_server *server = machine->process.server;
    const octo_time_ns since = world->now - election_ns(world) / LOOKS_PER_ELECTION;
    struct octo_server_view view;

    octo_server_look(server, &view);
    const uint32_t connections = connections_count(machine);
    const bool parked = watcher->attempted_at != 0 && view.waits >= connections &&
                        connections > 0 && cause_undisturbed_since(world, machine->id) < since;
    const bool overdue = parked && (watcher->unchecked || machine->process.stopping);
    watcher->looks_overdue = overdue ? watcher->looks_overdue + 1 : 0;
    watcher->looks_unready =
        parked && octo_server_unready(server) != NULL ? watcher->looks_unready + 1 : 0;
    if (view.waits > connections)
        BREACH(machine, BOUNDED, SAY_NODE " keeps the AWAIT of a connection that has closed",
               machine->id);
    else if (watcher->looks_overdue > 1)
        BREACH(machine, OUTCOME, SAY_NODE " leaves an AWAIT parked although it %s", machine->id,
               machine->process.stopping ? "stops"
                                         : "has applied entries that may change its result");
    else if (watcher->looks_unready > LOOKS_UNREADY)
        BREACH(machine, OUTCOME, SAY_NODE " leaves an AWAIT parked although it has no leader",
               machine->id);
}

/* After a half-close, the reply is due at once. */
static void leave(struct octo_world *world, struct watcher *watcher)
{
    struct redis_connection *connection = watcher->connection;

    watcher->left = true;
    if (watcher->bits % 3 != 0 || !connection->connected) {
        redis_close(world, connection, watcher->bits % 3 == 1 ? SOCKET_CLOSE : SOCKET_RESET);
        return;
    }
    socket_shutdown(world, connection->socket);
    redis_expect(world, connection, "")->kind = EXPECT_END;
    connection->wait_ns = 0;
    connection->waits_since = world->now;
    timer_set(world, &connection->timer, world->now);
}

static void on_look(struct octo_world *world, void *context)
{
    struct watcher *watcher = context;
    struct machine *machine = machine_of(world, watcher->connection->machine);

    if (machine->process.server != NULL)
        server_judge(world, watcher, machine);
    /* It stays to see what the server does without a leader. */
    if (watcher->looks_unready == 0 && --watcher->looks_left == 0)
        leave(world, watcher);
    else
        timer_set(world, &watcher->timer, world->now + election_ns(world) / LOOKS_PER_ELECTION);
}

void watcher_create(struct octo_world *world)
{
    struct server_clients *clients = server_clients_of(world);
    struct watcher *watcher = pool_take(&clients->pool, sizeof *watcher);

    *watcher = (struct watcher){.command = {.capacity = clients->command.capacity}};
    watcher->command.bytes = pool_take(&clients->pool, watcher->command.capacity);
    timer_init(&watcher->timer, on_look, watcher, 0x2000u);
    clients->watcher = watcher;
}
