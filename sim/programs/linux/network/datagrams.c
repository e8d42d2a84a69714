/* UDP. Between computers a datagram may be lost, duplicated or overtaken. One that finds the
 * receive buffer full is dropped. A multicast or a broadcast is a datagram to each computer. */
#include "sim/faults/exempt.h"
#include "sim/programs/linux/network/sockets.h"
#include "sim/world/trace_ends.h"
#include "sim/world/socket.h"

#define UDP_BYTES_MAX  65507u
#define UDP6_BYTES_MAX 65527u
#define HEADER_BYTES   28u   /* of IPv4 and UDP */
#define QUOTED_BYTES   520u  /* An ICMP error has at most this much of a datagram, */
#define QUOTED6_BYTES  1184u /* and one of ICMPv6 this much. */

struct datagram {
    struct computer *sender, *receiver;
    struct inet from;
    struct envelope envelope;
    size_t size;
    const uint8_t *bytes;
};

struct datagram_in_transit {
    struct datagram datagram;
    struct network_name name;
};

static struct inet destination_of(const struct datagram *datagram)
{
    return (struct inet){datagram->envelope.host, datagram->envelope.port};
}

static bool is_for_group(uint64_t host)
{
    return host_is_multicast(host) || host_is_broadcast(host);
}

static bool is_reachable(const struct computer *from, const struct computer *to)
{
    const struct octo_world *const world = from->model->world;

    return from == to ||
           (!network_parts(world, from->actor, to->actor) && !world->hosts[to->node].powerless);
}

/* ---- Arrival --------------------------------------------------------------------------------- */

static void socket_receive(struct endpoint *socket, const struct datagram *datagram)
{
    struct linux_model *const model = datagram->receiver->model;
    const struct address from = address_of(socket->domain, datagram->from);

    if (socket->received.first != NULL &&
        endpoint_charge(socket) + datagram->size + MESSAGE_OVERHEAD > socket->receive_bytes)
        return;
    if (datagram->sender != datagram->receiver)
        model->settings.observer->received(model->world, datagram->receiver->number,
                                           datagram->sender->number);
    struct chunk *const chunk = chunk_create(model, datagram->bytes, datagram->size);
    chunk->envelope = datagram->envelope;
    message_deliver(socket, chunk, &from);
}

/* Returns the binding from this one on that takes a multicast or a broadcast, or NULL. */
static const struct binding *member_from(const struct binding *binding,
                                         const struct datagram *datagram)
{
    const struct inet to = destination_of(datagram);

    for (; binding != NULL; binding = binding->next) {
        if (binding_receives(binding, SOCK_DGRAM, to, datagram->from) &&
            (!host_is_multicast(to.host) ||
             multicast_reaches(binding->socket, to.host, datagram->envelope.interface)))
            return binding;
    }
    return NULL;
}

/* The queue of errors shares the receive buffer. */
static void error_queue(struct endpoint *sender, const struct datagram *datagram)
{
    struct linux_model *const model = datagram->sender->model;
    const struct address to = address_of(sender->domain, destination_of(datagram));
    const size_t size = octo_min_u64(
        datagram->size, host_is_ipv4(datagram->from.host) ? QUOTED_BYTES : QUOTED6_BYTES);

    if (endpoint_charge(sender) + size + MESSAGE_OVERHEAD > sender->receive_bytes)
        return;
    struct chunk *const chunk = chunk_create(model, datagram->bytes, size);
    chunk->from = memcpy(model_alloc(model, sizeof to), &to, sizeof to);
    byte_queue_add(&sender->errors, chunk);
}

/* A sender learns that nothing is bound to the port if it is connected, or has asked for errors. */
static void port_unreachable(const struct datagram *datagram)
{
    struct endpoint *const sender =
        endpoint_at(datagram->sender, SOCK_DGRAM, datagram->from, destination_of(datagram));

    if (sender == NULL || !is_reachable(datagram->receiver, datagram->sender))
        return;
    const enum option errors =
        host_is_ipv4(datagram->from.host) ? OPTION_IP_RECVERR : OPTION_IPV6_RECVERR;
    if (sender->state != SOCKET_CONNECTED && sender->options[errors] == 0)
        return;
    if (sender->options[errors] != 0)
        error_queue(sender, datagram);
    sender->error = ECONNREFUSED;
    file_changed(&sender->file, POLLIN | POLLOUT);
}

static void datagram_arrive(const struct datagram *datagram)
{
    const struct inet to = destination_of(datagram);

    if (is_for_group(to.host)) {
        for (const struct binding *member =
                 member_from(bindings_at(datagram->receiver, to.port), datagram);
             member != NULL; member = member_from(member->next, datagram))
            socket_receive(member->socket, datagram);
        return;
    }
    struct endpoint *const socket = endpoint_at(datagram->receiver, SOCK_DGRAM, to, datagram->from);
    if (socket != NULL)
        socket_receive(socket, datagram);
    else
        port_unreachable(datagram);
}

void datagram_deliver(struct computer *computer, struct inet from, struct inet to,
                      const uint8_t *bytes, size_t size)
{
    struct endpoint *const socket = endpoint_at(computer, SOCK_DGRAM, to, from);
    const struct envelope envelope = {
        .host = to.host, .port = to.port, .interface = INTERFACE_ETHERNET, .ttl = 64};

    if (socket != NULL)
        socket_receive(socket, &(struct datagram){computer, computer, from, envelope, size, bytes});
}

void datagram_item(struct linux_model *model, const struct octo_item *item)
{
    struct datagram_in_transit *const copy = (struct datagram_in_transit *)(uintptr_t)item->token;
    const struct datagram *const datagram = &copy->datagram;

    datagram->sender->datagrams_in_transit--;
    if (is_reachable(datagram->sender, datagram->receiver)) {
        model->world->events++;
        trace_arrives(model->world, copy->name);
        traffic_trace(datagram->receiver, datagram->sender, true, "datagram", datagram->size);
        datagram_arrive(datagram);
    } else {
        const bool is_cut =
            network_parts(model->world, datagram->sender->actor, datagram->receiver->actor);
        trace_dropped(model->world, copy->name, is_cut ? DROP_CUT_OFF : DROP_NODE_DOWN);
    }
    model_free(model, copy);
}

/* ---- Sending --------------------------------------------------------------------------------- */

static void copy_launch(const struct datagram *datagram, struct octo_key *key)
{
    struct linux_model *const model = datagram->sender->model;
    struct octo_world *const world = model->world;
    struct datagram_in_transit *const copy = model_alloc(model, sizeof *copy + datagram->size);
    const octo_time_ns late = network_late(world, key, (uint32_t)datagram->size);

    datagram->sender->datagrams_in_transit++;
    *copy = (struct datagram_in_transit){*datagram, network_name(world)};
    copy->datagram.bytes = memcpy(copy + 1, datagram->bytes, datagram->size);
    key->purpose = OCTO_DECIDE_MESSAGE_LATENCY;
    const uint64_t name = octo_key_hash(0, key);
    const octo_time_ns latency =
        network_latency_of(world, key, model_draw(datagram->sender, DRAW_TRANSIT, name, 0));
    const octo_time_ns held = sockets_held_until(
        world, (struct socket_link){datagram->sender->actor, datagram->receiver->actor});
    if (held > world->now)
        harms_link(world, datagram->sender->node, datagram->receiver->node, held);
    world_at_named(world, octo_max_u64(world->now + late + latency, held), ITEM_DATAGRAM, 0,
                   (uintptr_t)copy, name | 1);
}

static void datagram_carry(const struct datagram *datagram)
{
    struct computer *const sender = datagram->sender;
    struct octo_world *const world = sender->model->world;
    struct octo_key key = {
        .detail = OCTO_STREAM_DIALED,
        .actor = sender->actor,
        .target = datagram->receiver->actor,
        .incarnation = sender->incarnation,
        .identity = {UINT32_MAX, sender->datagrams[datagram->receiver->number]++}};
    uint64_t bits;

    octo_assert(datagram->receiver != sender);
    if (sender->node != 0 && datagram->receiver->node != 0)
        network_name_next(world);
    traffic_trace(sender, datagram->receiver, false, "datagram", datagram->size);
    if (network_fault_occurs(world, &key, OCTO_DECIDE_MESSAGE_LOST, network_loss(world, &key),
                             &bits)) {
        record_fault(world, OCTO_FAULT_MESSAGE_LOST, key.actor, key.target, datagram->size);
        (void)network_name_take(world);
        return;
    }
    const bool twice = network_fault_occurs(world, &key, OCTO_DECIDE_MESSAGE_DUPLICATED,
                                            world->swarm.duplicate_ppm, &bits);
    if (twice)
        record_fault(world, OCTO_FAULT_MESSAGE_DUPLICATED, key.actor, key.target, datagram->size);
    for (key.attempt = 0; key.attempt <= twice; key.attempt++)
        copy_launch(datagram, &key);
    (void)network_name_take(world);
}

/* The network passes it only to computers that have a receiver for it now. */
static void group_send(const struct endpoint *socket, struct datagram *datagram)
{
    const bool local = datagram->envelope.interface == INTERFACE_LOOPBACK;
    const bool loops = local || socket->options[OPTION_IP_MULTICAST_LOOP] != 0 ||
                       host_is_broadcast(datagram->envelope.host);

    for (uint32_t i = 0; i < LINUX_COMPUTERS; i++) {
        datagram->receiver = datagram->sender->model->computers[i];
        if (datagram->receiver == datagram->sender && loops)
            datagram_arrive(datagram);
        if (datagram->receiver != NULL && datagram->receiver != datagram->sender && !local &&
            datagram->envelope.ttl > 0 &&
            member_from(bindings_at(datagram->receiver, datagram->envelope.port), datagram) != NULL)
            datagram_carry(datagram);
    }
}

/* Completes what the control messages of a send have given. */
static struct envelope envelope_of(const struct endpoint *socket, struct envelope given,
                                   struct inet to, uint64_t source)
{
    const bool ipv4 = host_is_ipv4(to.host);
    const bool local = host_is_loopback(is_for_group(to.host) ? source : to.host);
    enum option ttl = ipv4 ? OPTION_IP_TTL : OPTION_IPV6_UNICAST_HOPS;

    if (host_is_multicast(to.host))
        ttl = OPTION_IP_MULTICAST_TTL;
    if (!given.has_ttl)
        given.ttl = (uint8_t)socket->options[ttl];
    if (!given.has_tos)
        given.tos = (uint8_t)socket->options[ipv4 ? OPTION_IP_TOS : OPTION_IPV6_TCLASS];
    given.interface = local ? INTERFACE_LOOPBACK : INTERFACE_ETHERNET;
    given.host = to.host;
    given.port = to.port;
    return given;
}

static size_t size_max(const struct endpoint *socket, uint64_t to)
{
    const struct computer *const computer = socket->file.computer;
    const int discovery = socket->options[OPTION_IP_MTU_DISCOVER];

    if (!host_is_ipv4(to))
        return UDP6_BYTES_MAX;
    if (discovery < IP_PMTUDISC_DO || discovery == IP_PMTUDISC_OMIT)
        return UDP_BYTES_MAX;
    const size_t mtu = (size_t)interface_of(computer, interface_toward(computer, to)).mtu;
    return octo_min_u64(mtu - HEADER_BYTES, UDP_BYTES_MAX);
}

static int udp_route(const struct endpoint *socket, uint64_t *to, uint64_t *source)
{
    if (host_is_broadcast(*to) && socket->options[OPTION_SO_BROADCAST] == 0)
        return -EACCES;
    return route_find(socket, to, source);
}

static int destination_find(const struct endpoint *socket, const struct address *address,
                            struct inet *to)
{
    if (address->size == 0) {
        *to = inet_of(&socket->remote);
        return socket->state == SOCKET_CONNECTED ? 0 : -EDESTADDRREQ;
    }
    const int error = inet_check(socket, address, false);
    *to = inet_of(address);
    return error == 0 && to->port == 0 ? -EINVAL : error;
}

static int64_t udp_write(struct endpoint *socket, struct transfer *transfer)
{
    struct computer *const sender = socket->file.computer;
    struct datagram datagram = {.sender = sender, .size = transfer->size, .bytes = transfer->bytes};
    struct inet to;
    int error;

    if (!port_choose(socket, NULL))
        return -EAGAIN;
    if ((error = destination_find(socket, &transfer->address, &to)) != 0 ||
        (error = udp_route(socket, &to.host, &datagram.from.host)) != 0)
        return error;
    if (transfer->size > size_max(socket, to.host))
        return -EMSGSIZE;
    if (socket->error != 0)
        return endpoint_error(socket);
    if (socket->output_ended)
        return -EPIPE;
    if (!host_is_any(transfer->envelope.host)) {
        if (computer_at(sender, transfer->envelope.host) != sender ||
            host_is_ipv4(transfer->envelope.host) != host_is_ipv4(to.host))
            return -EINVAL;
        datagram.from.host = transfer->envelope.host;
    }
    datagram.from.port = socket->binding->local.port;
    datagram.envelope = envelope_of(socket, transfer->envelope, to, datagram.from.host);
    datagram.receiver = computer_at(sender, to.host);
    if (is_for_group(to.host))
        group_send(socket, &datagram);
    else if (dns_is_at(sender, to))
        dns_datagram(sender, datagram.from, to, transfer->bytes, transfer->size);
    else if (datagram.receiver == sender)
        datagram_arrive(&datagram);
    else if (datagram.receiver != NULL)
        datagram_carry(&datagram);
    return (int64_t)transfer->size;
}

/* ---- The other calls ------------------------------------------------------------------------- */

static int64_t udp_connect(struct thread *thread, struct endpoint *socket, struct address *address)
{
    struct inet to = inet_of(address);
    uint64_t source;
    int error;

    (void)thread;
    if (address->as.family == AF_UNSPEC) {
        socket->state = SOCKET_NEW;
        port_disconnect(socket);
        return 0;
    }
    if ((error = inet_check(socket, address, false)) != 0 ||
        (error = udp_route(socket, &to.host, &source)) != 0)
        return error;
    if (!port_choose(socket, NULL))
        return -EAGAIN;
    port_connect(socket, is_for_group(socket->asked.host) ? socket->asked.host : source, to);
    socket->state = SOCKET_CONNECTED;
    return 0;
}

/* It has its effect even if it fails. */
static int udp_shutdown(struct endpoint *socket, bool input, bool output)
{
    socket->input_ended |= input;
    socket->output_ended |= output;
    return socket->state == SOCKET_CONNECTED ? 0 : -ENOTCONN;
}

/* Reading the queue of errors never peeks, and makes the next error the pending one. */
static int64_t udp_read(struct endpoint *socket, struct transfer *transfer)
{
    if ((transfer->flags & MSG_ERRQUEUE) == 0)
        return message_read(socket, transfer);
    transfer->flags &= ~(MSG_PEEK | MSG_TRUNC);
    const int64_t size = byte_queue_read(&socket->errors, transfer, true);
    socket->error = socket->errors.first != NULL ? ECONNREFUSED : 0;
    if (socket->error != 0)
        file_changed(&socket->file, POLLIN | POLLOUT);
    return size;
}

static uint32_t udp_ready(struct endpoint *socket)
{
    return endpoint_events(socket) | POLLOUT | (socket->errors.first != NULL ? POLLERR : 0u);
}

static void udp_release(struct endpoint *socket)
{
    multicast_leave_all(socket);
    byte_queue_clear(socket->file.computer->model, &socket->errors);
    if (socket->binding != NULL)
        binding_free(socket->binding);
}

const struct protocol udp_protocol = {port_bind, udp_connect, NULL,      udp_shutdown,
                                      udp_read,  udp_write,   udp_ready, udp_release};
