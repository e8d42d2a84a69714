/* A clone is a second process with the key and the ID of a running member, as after a virtual
 * machine was copied. It has a real transport, and keeps dialling one of the member's peers. That
 * peer must keep the member's connection, and tell the clone that it is a duplicate.
 *
 * A clone does no harm unless it is let in, which a peer may do once a fault has silenced the
 * member. It leaves at once then, because no cluster survives a second voice of one node. */
#include "sim/faults/exempt.h"
#include "sim/octo/server/state.h"

#define SEED_PPM       100000u /* This share of the runs has clones. */
#define VISIT_PPM      500000u /* One starts in this share of the windows. */
#define VISIT_SILENCES 2u      /* It runs for this many idle timeouts. */
#define ACTOR          (OCTO_ACTOR_CLIENT + PLAN_CLIENTS_MAX) /* No client has this number. */
#define SILENCING      (HARM_STOP | HARM_PAUSE | HARM_CLOCK | HARM_LINK | HARM_MEMORY)

struct clone {
    struct timer window_timer, timer;
    uint32_t windows;
    void *block;
    size_t block_bytes;

    struct octo_endpoint *endpoint; /* This is NULL unless a clone runs. */
    octo_node_id model, victim;     /* These are the machines of the member and of its peer. */
    octo_node_id node_id;
    octo_time_ns ends;
    octo_stream stream;
    struct socket *socket;
    /* The peer has put the clone off without a verdict, again and again between these times. */
    octo_time_ns put_off_since, put_off_at;
};

static void clone_continue(struct octo_world *world, struct clone *clone);

static void hang_up(struct octo_world *world, struct clone *clone)
{
    if (clone->socket != NULL)
        socket_close(world, clone->socket, SOCKET_CLOSE);
    clone->socket = NULL;
}

static void visit_end(struct octo_world *world, struct clone *clone)
{
    hang_up(world, clone);
    clone->endpoint = NULL;
    timer_set(world, &clone->timer, OCTO_NEVER);
}

/* ---- Checks ---------------------------------------------------------------------------------- */

static bool silence_exempt(struct octo_world *world, const struct clone *clone, octo_time_ns since)
{
    return exempt(world, CHECK_CLONE, 1u << clone->model | 1u << clone->victim, SILENCING,
                  since - octo_min_u64(since, 2 * cluster_sizes(world)->silence_ns));
}

/* The member may have to dial twice before the peer has dropped the clone. */
static void admission_record(struct octo_world *world, const struct clone *clone)
{
    harms_link(world, clone->model, clone->victim, world->now + cluster_sizes(world)->silence_ns);
}

void clone_judge_close(struct machine *machine, const struct socket *socket)
{
    struct octo_world *const world = machine->world;
    const struct clone *const clone = servers_of(world)->clone;

    if (clone == NULL || clone->socket == NULL || clone->socket->stream->active_at != world->now ||
        machine->id != clone->victim || socket != &socket->stream->ends[1] ||
        socket->other->machine != clone->model ||
        octo_server_peer(machine->process.server, octo_slot(clone->node_id)) != clone->node_id)
        return;
    if (!silence_exempt(world, clone, world->now) &&
        world->now - socket->stream->active_at < cluster_sizes(world)->silence_ns / 2)
        BREACH(machine, TRANSPORT,
               SAY_NODE " closes the live connection of " SAY_NODE " to let a clone of it in",
               machine->id, clone->model);
    admission_record(world, clone);
}

/* A member that is alive sends a PING four times within the idle timeout. */
static void put_off_judge(struct octo_world *world, struct clone *clone)
{
    const octo_time_ns silence_ns = cluster_sizes(world)->silence_ns;

    if (clone->put_off_since == 0 || world->now - clone->put_off_at > silence_ns / 8 * 3)
        clone->put_off_since = world->now;
    clone->put_off_at = world->now;
    if (world->now - clone->put_off_since > silence_ns &&
        !silence_exempt(world, clone, clone->put_off_since))
        BREACH(machine_of(world, clone->victim), TRANSPORT,
               SAY_NODE " does not name the clone of " SAY_NODE " as a duplicate", clone->victim,
               clone->model);
}

/* ---- The clone's process --------------------------------------------------------------------- */

static void on_connected(struct octo_world *world, void *context)
{
    struct clone *const clone = context;

    servers_of(world)->transport->connected(clone->endpoint, world->now, clone->stream);
    clone_continue(world, clone);
}

static void on_closed(struct octo_world *world, void *context)
{
    struct clone *const clone = context;

    clone->socket = NULL;
    servers_of(world)->transport->closed(clone->endpoint, world->now, clone->stream);
    clone_continue(world, clone);
}

/* No message ever waits, so the transport takes all bytes at once. */
static void on_received(struct octo_world *world, void *context, const uint8_t *bytes,
                        uint32_t size)
{
    struct clone *const clone = context;

    if (size == 0) {
        hang_up(world, clone);
        on_closed(world, clone);
        return;
    }
    const uint32_t used = servers_of(world)->transport->receive(clone->endpoint, world->now,
                                                                clone->stream, bytes, size);
    octo_assert(used == size);
    clone_continue(world, clone);
}

static void event_take(struct octo_world *world, struct clone *clone,
                       const struct octo_transport_event *event)
{
    static const struct socket_handler handler = {on_connected, on_received, on_closed};

    if (event->kind == OCTO_TRANSPORT_CONNECT) {
        octo_assert(clone->socket == NULL);
        clone->stream = event->stream;
        clone->socket =
            cluster_connect(world, ACTOR, clone->victim, OCTO_PORT_PEER, &handler, clone);
        clone->socket->stream->address =
            machine_of(world, clone->victim)->process.settings.address_of;
    } else if (event->kind == OCTO_TRANSPORT_UP) {
        text_request(world, clone->victim, "clone", "is let in, and stops");
        admission_record(world, clone);
        visit_end(world, clone);
    } else if (event->kind == OCTO_TRANSPORT_CLOSE) {
        hang_up(world, clone);
        if (event->refusal == OCTO_REFUSAL_NONE)
            put_off_judge(world, clone);
        else
            clone->put_off_since = 0;
    }
}

/* The clone opens only the connection for messages. */
static void clone_continue(struct octo_world *world, struct clone *clone)
{
    const struct octo_transport *const transport = servers_of(world)->transport;
    struct octo_transport_event event;
    const uint8_t *bytes;

    if (world->now >= clone->ends || world_faults_off(world) || world_healed(world))
        visit_end(world, clone);
    while (clone->endpoint != NULL && transport->next(clone->endpoint, world->now, &event)) {
        if (event.lane == OCTO_LANE_KERNEL)
            event_take(world, clone, &event);
    }
    while (clone->socket != NULL) {
        const uint32_t size = transport->output(clone->endpoint, world->now, clone->stream, &bytes);
        if (size == 0)
            break;
        socket_write(world, clone->socket, bytes, size);
        transport->sent(clone->endpoint, world->now, clone->stream, size);
    }
    if (clone->endpoint != NULL)
        timer_set(world, &clone->timer,
                  octo_max_u64(world->now,
                               octo_min_u64(transport->deadline(clone->endpoint), clone->ends)));
}

static void on_timer(struct octo_world *world, void *context)
{
    clone_continue(world, context);
}

/* ---- Visits ---------------------------------------------------------------------------------- */

static void transport_start(struct octo_world *world, struct clone *clone, uint64_t bits)
{
    const struct octo_transport *const transport = servers_of(world)->transport;
    const struct octo_server_sizes *const sizes = cluster_sizes(world);
    const struct machine_settings *const model = &machine_of(world, clone->model)->process.settings;
    const struct machine_settings *const target =
        &machine_of(world, clone->victim)->process.settings;
    struct octo_transport_peer peer = {.node_id = octo_slot(target->options.node_id)};
    struct octo_transport_config config = {.cluster_id = model->options.cluster_id,
                                           .node_id = octo_slot(clone->node_id),
                                           .peers = &peer,
                                           .peer_count = 1,
                                           .message_bytes_max = 64,
                                           .unproven_max = 1,
                                           .handshake_ns = sizes->handshake_ns,
                                           .silence_ns = sizes->silence_ns,
                                           .redial_ns = sizes->redial_ns,
                                           .tag = settings_tag(model)};

    memcpy(peer.key, cluster_node(world, 0, target->address_of, target->key_of).public_key,
           sizeof peer.key);
    settings_secret(world, model->key_of, config.secret);
    octo_put_u64(config.random, bits);
    if (clone->block == NULL) {
        clone->block_bytes = transport->bytes(&config);
        clone->block = pool_take(&servers_of(world)->pool, clone->block_bytes);
    }
    const enum octo_err err =
        transport->init(clone->block, clone->block_bytes, &config, world->now, &clone->endpoint);
    octo_assert(err == OCTO_ERR_OK);
}

static void visit_begin(struct octo_world *world, struct clone *clone, uint64_t bits)
{
    const uint32_t nodes = world->options.node_count;
    const octo_node_id model = 1 + (octo_node_id)octo_range(octo_mix(bits + 1), nodes);
    const octo_node_id victim =
        1 + (model + (octo_node_id)octo_range(octo_mix(bits + 2), nodes - 1)) % nodes;
    const struct machine *const from = machine_of(world, model), *to = machine_of(world, victim);

    if (from->process.server == NULL || to->process.server == NULL ||
        !cluster_peer_port_open(world, model) ||
        from->process.settings.key_of == to->process.settings.key_of ||
        !monitor_connected(from, to))
        return;
    clone->model = model;
    clone->victim = victim;
    clone->node_id = from->process.settings.options.node_id;
    clone->ends = world->now + VISIT_SILENCES * cluster_sizes(world)->silence_ns;
    clone->put_off_since = 0;
    text_request(world, victim, "clone", "of n%u starts, and dials this node", model);
    transport_start(world, clone, bits);
    clone_continue(world, clone);
}

static void on_window(struct octo_world *world, void *context)
{
    struct clone *const clone = context;
    const struct octo_key key = {.purpose = OCTO_DECIDE_SERVER,
                                 .detail = SERVER_DETAIL_CLONE,
                                 .identity = {++clone->windows}};
    uint64_t bits;

    if (world->quiet)
        return;
    timer_set(world, &clone->window_timer, world->now + world->swarm.window_ns);
    if (clone->endpoint == NULL && !world_faults_off(world) && !world_healed(world) &&
        world_chance(world, &key, VISIT_PPM, false, &bits))
        visit_begin(world, clone, bits);
}

void clone_create(struct octo_world *world)
{
    const struct octo_key key = {.purpose = OCTO_DECIDE_SERVER, .detail = SERVER_DETAIL_CLONES};
    uint64_t bits;

    if (world->options.node_count < 2 || !churn_usual(&world->options) ||
        feature_on(world, FEATURE_OVERLOAD) || world->options.quic != OCTO_SIM_QUIC_OFF ||
        !world_chance(world, &key, SEED_PPM, false, &bits))
        return;
    struct clone *const clone = pool_take(&servers_of(world)->pool, sizeof *clone);
    memset(clone, 0, sizeof *clone);
    servers_of(world)->clone = clone;
    timer_init(&clone->window_timer, on_window, clone, 0x610);
    timer_init(&clone->timer, on_timer, clone, 0x611);
    timer_set(world, &clone->window_timer, world->swarm.window_ns);
}
