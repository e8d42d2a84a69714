#include "sim/octo/server/clients/old_computer.h"
#include "server/peers/peers.h"
#include "sim/faults/exempt.h"
#include "sim/octo/server/state.h"

#define ACTOR         (OCTO_ACTOR_CLIENT + PLAN_CLIENTS_MAX) /* No client has this number. */
#define MESSAGE_BYTES 512u /* This suffices for heartbeats, votes and most introductions. */

/* This is one of the transport's streams. */
struct link {
    struct socket *socket;
    octo_node_id dialler; /* This is the machine that has dialled, or 0 if the computer has. */
};

struct old_computer {
    struct timer timer;
    struct octo_endpoint *endpoint; /* This is NULL unless the computer runs. */
    void *block;
    size_t block_bytes;
    struct link *links;
    uint32_t link_count;
    octo_node_id machine;
    uint8_t address;
    uint32_t informed;
    octo_node_id peers[OCTO_NODES_MAX + 1]; /* These are machines, by slot. */
};

static struct old_computer *running(const struct octo_world *world)
{
    struct old_computer *const old = servers_of(world)->old_computer;

    return old != NULL && old->endpoint != NULL ? old : NULL;
}

static octo_stream stream_of(const struct octo_world *world, const struct link *link)
{
    return (octo_stream)(link - running(world)->links);
}

static void hang_up(struct octo_world *world, struct link *link)
{
    if (link->socket != NULL)
        socket_close(world, link->socket, SOCKET_CLOSE);
    link->socket = NULL;
}

/* ---- The process ----------------------------------------------------------------------------- */

static void work(struct octo_world *world, void *context);

static void on_connected(struct octo_world *world, void *context)
{
    servers_of(world)->transport->connected(running(world)->endpoint, world->now,
                                            stream_of(world, context));
    work(world, running(world));
}

static void on_closed(struct octo_world *world, void *context)
{
    struct link *const link = context;

    link->socket = NULL;
    servers_of(world)->transport->closed(running(world)->endpoint, world->now,
                                         stream_of(world, link));
    work(world, running(world));
}

static void on_received(struct octo_world *world, void *context, const uint8_t *bytes,
                        uint32_t size)
{
    struct link *const link = context;
    const struct socket *const socket = link->socket;

    if (size == 0) {
        hang_up(world, link);
        on_closed(world, link);
    }
    while (size > 0 && link->socket == socket) {
        const uint32_t used = servers_of(world)->transport->receive(
            running(world)->endpoint, world->now, stream_of(world, link), bytes, size);
        bytes += used;
        size -= used;
        work(world, running(world));
    }
}

static const struct socket_handler handler = {on_connected, on_received, on_closed};

/* A follower may have no message of its kernel for the member, but it introduces its members to
 * all peers. Until it has read its log, it may pass on requests and older introductions. */
static bool shows_move(struct octo_world *world, const struct old_computer *old,
                       const struct octo_transport_event *event)
{
    const struct machine_settings *const own = cluster_settings(world, old->machine);
    struct octo_members members;

    if (event->size == 0 || event->bytes[0] != SERVER_FRAME_INTRODUCTION ||
        octo_members_decode(event->bytes + 1, event->size - 1, &members) != OCTO_ERR_OK)
        return false;
    const struct octo_member *const member = &members.items[octo_slot(own->options.node_id) - 1];
    const char *const address = cluster_node(world, 0, own->address_of, own->key_of).address;
    return member->about_size > OCTO_SHIM_KEY_BYTES + strlen(address) &&
           memcmp(member->about + OCTO_SHIM_KEY_BYTES, address, strlen(address)) == 0;
}

static void message_judge(struct octo_world *world, const struct old_computer *old,
                          octo_node_id sender)
{
    if (((old->informed & ~world->budget.impaired) >> sender & 1) != 0)
        BREACH(machine_of(world, sender), TRANSPORT,
               SAY_NODE " sends a message for " SAY_NODE
                        " to the address that a move in its log has replaced",
               sender, old->machine);
}

/* The computer dials only the connection for messages. */
static void event_take(struct octo_world *world, struct old_computer *old,
                       const struct octo_transport_event *event)
{
    const bool of_kernel = event->lane == OCTO_LANE_KERNEL;

    if (event->kind == OCTO_TRANSPORT_CONNECT && of_kernel) {
        const octo_node_id peer = old->peers[event->node];
        struct link *const link = &old->links[event->stream];
        *link = (struct link){
            .socket = cluster_connect(world, ACTOR, peer, OCTO_PORT_PEER, &handler, link)};
        link->socket->stream->address = cluster_settings(world, peer)->address_of;
    } else if (event->kind == OCTO_TRANSPORT_CLOSE) {
        hang_up(world, &old->links[event->stream]);
    } else if (event->kind == OCTO_TRANSPORT_MESSAGE &&
               (of_kernel || shows_move(world, old, event))) {
        message_judge(world, old, old->peers[event->node]);
    }
}

static void work(struct octo_world *world, void *context)
{
    const struct octo_transport *const transport = servers_of(world)->transport;
    struct old_computer *const old = context;
    struct octo_transport_event event;
    const uint8_t *bytes;

    for (bool wrote = true; wrote;) {
        wrote = false;
        while (transport->next(old->endpoint, world->now, &event))
            event_take(world, old, &event);
        for (octo_stream stream = 0; stream < old->link_count; stream++) {
            struct socket *const socket = old->links[stream].socket;
            const uint32_t size =
                socket != NULL ? transport->output(old->endpoint, world->now, stream, &bytes) : 0;
            if (size == 0)
                continue;
            socket_write(world, socket, bytes, size);
            transport->sent(old->endpoint, world->now, stream, size);
            wrote = true;
        }
    }
    timer_set(world, &old->timer, octo_max_u64(world->now, transport->deadline(old->endpoint)));
}

void old_computer_accept(struct octo_world *world, struct socket *socket)
{
    struct old_computer *const old = running(world);
    const octo_stream stream =
        servers_of(world)->transport->accept(old->endpoint, world->now, socket->other->actor);

    socket->handler = &handler;
    if (stream == OCTO_STREAM_NONE) {
        socket_close(world, socket, SOCKET_CLOSE);
        return;
    }
    old->links[stream] = (struct link){socket, socket->other->machine};
    socket->context = &old->links[stream];
    work(world, old);
}

/* ---- Its start and its end ------------------------------------------------------------------- */

static void transport_start(struct octo_world *world, struct old_computer *old, uint32_t members)
{
    struct server_engine *const servers = servers_of(world);
    const struct octo_server_sizes *const sizes = cluster_sizes(world);
    const struct machine_settings *const own = cluster_settings(world, old->machine);
    struct octo_transport_peer peers[OCTO_NODES_MAX];
    struct octo_transport_config config = {.cluster_id = own->options.cluster_id,
                                           .node_id = octo_slot(own->options.node_id),
                                           .peers = peers,
                                           .message_bytes_max = MESSAGE_BYTES,
                                           .unproven_max = sizes->unproven_max,
                                           .handshake_ns = sizes->handshake_ns,
                                           .silence_ns = sizes->silence_ns,
                                           .redial_ns = sizes->redial_ns,
                                           .tag = settings_tag(own)};

    for (uint32_t set = members & ~(1u << old->machine); set != 0; set &= set - 1) {
        const octo_node_id machine = (octo_node_id)__builtin_ctz(set);
        const struct machine_settings *const other = cluster_settings(world, machine);
        struct octo_transport_peer *const peer = &peers[config.peer_count++];
        peer->node_id = octo_slot(other->options.node_id);
        memcpy(peer->key, cluster_node(world, 0, other->address_of, other->key_of).public_key,
               sizeof peer->key);
        old->peers[peer->node_id] = machine;
    }
    settings_secret(world, own->key_of, config.secret);
    octo_put_u64(config.random, world->now);
    old->block_bytes = servers->transport->bytes(&config);
    old->block = pool_take(&servers->pool, old->block_bytes);
    const enum octo_err err =
        servers->transport->init(old->block, old->block_bytes, &config, world->now, &old->endpoint);
    octo_assert(err == OCTO_ERR_OK);
    old->link_count = servers->transport->streams(old->endpoint);
    old->links = pool_take(&servers->pool, old->link_count * sizeof *old->links);
    memset(old->links, 0, old->link_count * sizeof *old->links);
}

void old_computer_start(struct octo_world *world, octo_node_id machine, uint8_t address,
                        uint32_t members, uint32_t informed)
{
    struct server_engine *const servers = servers_of(world);

    octo_assert(running(world) == NULL);
    if (servers->old_computer == NULL) {
        servers->old_computer = pool_take(&servers->pool, sizeof *servers->old_computer);
        memset(servers->old_computer, 0, sizeof *servers->old_computer);
        timer_init(&servers->old_computer->timer, work, servers->old_computer, 0x612);
    }
    struct old_computer *const old = servers->old_computer;
    old->machine = machine;
    old->address = address;
    old->informed = informed;
    text_request(world, machine, "operator", "lets the old computer of this node boot again");
    transport_start(world, old, members);
    work(world, old);
}

/* The member may have to dial twice before it has its place again. */
void old_computer_stop(struct octo_world *world)
{
    struct server_engine *const servers = servers_of(world);
    struct old_computer *const old = running(world);

    text_request(world, old->machine, "operator", "stops the old computer of this node");
    for (octo_stream stream = 0; stream < old->link_count; stream++)
        hang_up(world, &old->links[stream]);
    for (octo_node_id other = 1; other <= world->options.node_count; other++)
        harms_link(world, old->machine, other, world->now + cluster_sizes(world)->silence_ns);
    timer_set(world, &old->timer, OCTO_NEVER);
    pool_give(&servers->pool, old->links, old->link_count * sizeof *old->links);
    octo_memory_unpoison(old->block, old->block_bytes); /* The transport has poisoned its gaps. */
    pool_give(&servers->pool, old->block, old->block_bytes);
    old->endpoint = NULL;
}

/* ---- Queries --------------------------------------------------------------------------------- */

octo_node_id old_computer_of(const struct octo_world *world)
{
    return running(world) != NULL ? running(world)->machine : 0;
}

uint32_t old_computer_users(const struct octo_world *world)
{
    const struct old_computer *const old = running(world);
    uint32_t users = 0;

    for (octo_stream stream = 0; stream < old->link_count; stream++)
        users |= (uint32_t)(old->links[stream].socket != NULL) << old->links[stream].dialler;
    return users & ~1u;
}

octo_node_id old_computer_at(const struct octo_world *world, uint8_t address)
{
    return running(world) != NULL && running(world)->address == address ? running(world)->machine
                                                                        : 0;
}

bool old_computer_has(const struct octo_world *world, const struct socket *socket)
{
    const struct stream *const stream = socket->stream;

    return running(world) != NULL && socket == &stream->ends[1] && stream->port == OCTO_PORT_PEER &&
           old_computer_at(world, stream->address) == socket->machine;
}
