/* An intruder connects to a server's port for peers, with a real transport and false credentials,
 * or with many connections that say nothing. No server may let it in, and each has to close its
 * connections and go on serving. */
#include "sim/octo/server/state.h"

#define VISIT_PPM   200000u /* An intruder comes in this share of the windows. */
#define FLOOD_MOST  40u
#define ACTOR       (OCTO_ACTOR_CLIENT + PLAN_CLIENTS_MAX) /* No client has this number. */
#define UNKNOWN_KEY 0u /* No machine has the key pair with this number. */

enum disguise {
    DISGUISE_NONE,    /* The connections stay silent. */
    DISGUISE_KEY,     /* It has a member's ID and a key that nobody knows. */
    DISGUISE_CLUSTER, /* It has a member's ID and key, and belongs to another cluster. */
    DISGUISE_ID,      /* It has a member's key, and the ID of another slot. */
    DISGUISE_COUNT,
};

struct intruder {
    struct timer timer;
    uint32_t visits;
    octo_node_id victim;
    void *block;
    size_t block_bytes;
    struct octo_endpoint *endpoint; /* This is NULL unless a handshake is in progress. */
    octo_stream stream;
    struct socket *socket;
    struct socket *flood[FLOOD_MOST];
};

/* ---- A flood --------------------------------------------------------------------------------- */

static void flood_closed(struct octo_world *world, void *context)
{
    (void)world;
    *(struct socket **)context = NULL;
}

static void flood_received(struct octo_world *world, void *context, const uint8_t *bytes,
                           uint32_t size)
{
    (void)bytes;
    (void)size;
    socket_close(world, *(struct socket **)context, SOCKET_CLOSE);
    flood_closed(world, context);
}

static struct socket *connect_to(struct octo_world *world, const struct intruder *intruder,
                                 const struct socket_handler *handler, void *context)
{
    struct socket *const socket =
        cluster_connect(world, ACTOR, intruder->victim, OCTO_PORT_PEER, handler, context);

    socket->stream->address = machine_of(world, intruder->victim)->process.settings.address_of;
    return socket;
}

static void flood_begin(struct octo_world *world, struct intruder *intruder, uint64_t bits)
{
    static const struct socket_handler handler = {NULL, flood_received, flood_closed};

    for (uint64_t i = 0; i <= octo_range(bits, FLOOD_MOST); i++) {
        if (intruder->flood[i] == NULL)
            intruder->flood[i] = connect_to(world, intruder, &handler, &intruder->flood[i]);
    }
}

/* ---- A handshake ----------------------------------------------------------------------------- */

static void handshake_closed(struct octo_world *world, void *context)
{
    struct intruder *const intruder = context;

    (void)world;
    intruder->socket = NULL;
}

/* The intruder's own clock stands still, so that only the server ends the attempt. */
static void handshake_continue(struct octo_world *world, struct intruder *intruder)
{
    const struct octo_transport *const transport = servers_of(world)->transport;
    struct octo_transport_event event;
    const uint8_t *bytes;

    while (transport->next(intruder->endpoint, 1, &event)) {
        if (event.kind == OCTO_TRANSPORT_CONNECT && event.lane == OCTO_LANE_KERNEL &&
            intruder->stream == OCTO_STREAM_NONE)
            intruder->stream = event.stream;
        else if (event.kind == OCTO_TRANSPORT_UP)
            BREACH(machine_of(world, intruder->victim), TRANSPORT,
                   SAY_NODE " accepts a peer with false credentials", intruder->victim);
    }
    while (intruder->socket != NULL) {
        const uint32_t size = transport->output(intruder->endpoint, 1, intruder->stream, &bytes);
        if (size == 0)
            return;
        socket_write(world, intruder->socket, bytes, size);
        transport->sent(intruder->endpoint, 1, intruder->stream, size);
    }
}

static void handshake_connected(struct octo_world *world, void *context)
{
    struct intruder *const intruder = context;

    servers_of(world)->transport->connected(intruder->endpoint, 1, intruder->stream);
    handshake_continue(world, intruder);
}

static void handshake_received(struct octo_world *world, void *context, const uint8_t *bytes,
                               uint32_t size)
{
    struct intruder *const intruder = context;

    if (size == 0) {
        socket_close(world, intruder->socket, SOCKET_CLOSE);
        intruder->socket = NULL;
    }
    for (uint32_t used = 0; used < size && !world->over;) {
        used += servers_of(world)->transport->receive(intruder->endpoint, 1, intruder->stream,
                                                      bytes + used, size - used);
        handshake_continue(world, intruder);
    }
}

/* Returns the configuration of an intruder that poses as the node on the machine `model`. */
static struct octo_transport_config disguised(struct octo_world *world, enum disguise disguise,
                                              const struct machine_settings *model,
                                              const struct octo_transport_peer *victim)
{
    struct octo_transport_config config = {
        .cluster_id = model->options.cluster_id ^ (disguise == DISGUISE_CLUSTER ? 2 : 0),
        .node_id = octo_slot(model->options.node_id),
        .peers = victim,
        .peer_count = 1,
        .message_bytes_max = 64,
        .unproven_max = 1,
    };

    while (disguise == DISGUISE_ID && (config.node_id == octo_slot(model->options.node_id) ||
                                       config.node_id == victim->node_id))
        config.node_id = config.node_id % OCTO_NODES_MAX + 1;
    settings_secret(world, disguise == DISGUISE_KEY ? UNKNOWN_KEY : model->key_of, config.secret);
    settings_secret(world, UNKNOWN_KEY, config.random);
    return config;
}

static void handshake_begin(struct octo_world *world, struct intruder *intruder,
                            enum disguise disguise, const struct machine_settings *model)
{
    static const struct socket_handler handler = {handshake_connected, handshake_received,
                                                  handshake_closed};
    const struct octo_transport *const transport = servers_of(world)->transport;
    const struct machine_settings *const target =
        &machine_of(world, intruder->victim)->process.settings;
    struct octo_transport_peer victim = {.node_id = octo_slot(target->options.node_id)};

    memcpy(victim.key, cluster_node(world, 0, target->address_of, target->key_of).public_key,
           sizeof victim.key);
    const struct octo_transport_config config = disguised(world, disguise, model, &victim);
    if (config.node_id == victim.node_id || model->key_of == target->key_of)
        return;
    if (intruder->block == NULL) {
        intruder->block_bytes = transport->bytes(&config);
        intruder->block = pool_take(&servers_of(world)->pool, intruder->block_bytes);
    }
    const enum octo_err err =
        transport->init(intruder->block, intruder->block_bytes, &config, 1, &intruder->endpoint);
    octo_assert(err == OCTO_ERR_OK);
    intruder->stream = OCTO_STREAM_NONE;
    handshake_continue(world, intruder);
    intruder->socket = connect_to(world, intruder, &handler, intruder);
}

/* ---- Visits ---------------------------------------------------------------------------------- */

static void visit(struct octo_world *world, struct intruder *intruder, uint64_t bits)
{
    const uint32_t nodes = world->options.node_count;
    const enum disguise disguise = (enum disguise)octo_range(octo_mix(bits + 1), DISGUISE_COUNT);
    const struct machine *const model =
        machine_of(world, 1 + (octo_node_id)octo_range(octo_mix(bits + 2), nodes));

    if (intruder->socket != NULL)
        socket_close(world, intruder->socket, SOCKET_VANISH);
    intruder->socket = NULL;
    intruder->victim = 1 + (octo_node_id)octo_range(octo_mix(bits + 3), nodes);
    if (cluster_server(world, intruder->victim) == NULL)
        return;
    record_fault(world, OCTO_FAULT_INTRUDER, intruder->victim, 0, disguise);
    if (disguise == DISGUISE_NONE)
        flood_begin(world, intruder, octo_mix(bits + 4));
    else if (model->process.server != NULL)
        handshake_begin(world, intruder, disguise, &model->process.settings);
}

static void on_window(struct octo_world *world, void *context)
{
    struct intruder *const intruder = context;
    const struct octo_key key = {.purpose = OCTO_DECIDE_SERVER,
                                 .detail = SERVER_DETAIL_INTRUDER,
                                 .identity = {++intruder->visits}};
    uint64_t bits;

    if (world->quiet)
        return;
    timer_set(world, &intruder->timer, world->now + world->swarm.window_ns);
    if (!world_faults_off(world) && world_chance(world, &key, VISIT_PPM, false, &bits))
        visit(world, intruder, bits);
}

void intruder_create(struct octo_world *world)
{
    if (!world->swarm.on[OCTO_FAULT_INTRUDER])
        return;
    struct intruder *const intruder = pool_take(&servers_of(world)->pool, sizeof *intruder);
    memset(intruder, 0, sizeof *intruder);
    timer_init(&intruder->timer, on_window, intruder, 0x600);
    timer_set(world, &intruder->timer, world->swarm.window_ns);
}
