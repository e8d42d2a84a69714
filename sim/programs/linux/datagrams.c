/* UDP, and Unix sockets for datagrams. Between computers a datagram may be lost, duplicated or
 * overtaken. One that finds the receive buffer full is dropped. */
#include "sim/programs/linux/sockets.h"
#include "sim/world/network.h"

#define UDP_BYTES_MAX 65507u

struct datagram {
    struct computer *sender, *receiver;
    struct address to;
    struct chunk *chunk;
};

static struct chunk *message_create(struct linux_model *model, const struct transfer *transfer,
                                    const struct address *from)
{
    struct chunk *const chunk = chunk_create(model, transfer->bytes, transfer->size);

    chunk->from = memcpy(model_alloc(model, sizeof *from), from, sizeof *from);
    return chunk;
}

static void message_deliver(struct endpoint *socket, struct chunk *chunk)
{
    byte_queue_add(&socket->received, chunk);
    file_changed(&socket->file, POLLIN);
}

/* A connected sender learns that nothing is bound to the port. */
static void datagram_arrive(struct linux_model *model, const struct datagram *datagram)
{
    const struct address *const from = datagram->chunk->from;
    struct endpoint *const socket =
        endpoint_at(datagram->receiver, SOCK_DGRAM, &datagram->to, from);
    struct endpoint *const sender =
        socket == NULL ? endpoint_at(datagram->sender, SOCK_DGRAM, from, &datagram->to) : NULL;

    if (socket != NULL && socket->received.size < socket->receive_bytes) {
        if (datagram->sender != datagram->receiver)
            model->settings.observer->received(model->world, datagram->receiver->number,
                                               datagram->sender->number);
        message_deliver(socket, datagram->chunk);
        return;
    }
    chunk_free(model, datagram->chunk);
    if (sender != NULL && sender->state == SOCKET_CONNECTED &&
        !network_is_cut(model->world, datagram->receiver->node, datagram->sender->node)) {
        sender->error = ECONNREFUSED;
        file_changed(&sender->file, POLLIN | POLLOUT);
    }
}

void datagram_item(struct linux_model *model, const struct octo_item *item)
{
    struct datagram *const datagram = (struct datagram *)(uintptr_t)item->token;

    if (network_is_cut(model->world, datagram->sender->node, datagram->receiver->node)) {
        chunk_free(model, datagram->chunk);
    } else {
        model->world->events++;
        traffic_trace(datagram->receiver, datagram->sender, true, "datagram",
                      datagram->chunk->size);
        datagram_arrive(model, datagram);
    }
    model_free(model, datagram);
}

static void datagram_carry(const struct datagram *like, const struct transfer *transfer,
                           const struct address *from)
{
    struct linux_model *const model = like->sender->model;
    struct octo_world *const world = model->world;
    struct octo_key key = {
        .detail = OCTO_STREAM_DIALED,
        .actor = like->sender->actor,
        .target = like->receiver->actor,
        .incarnation = like->sender->incarnation,
        .identity = {UINT32_MAX, like->sender->datagrams[like->receiver->number]++}};
    uint64_t bits;

    traffic_trace(like->sender, like->receiver, false, "datagram", transfer->size);
    if (network_fault_occurs(world, &key, OCTO_DECIDE_MESSAGE_LOST, network_loss(world, &key),
                             &bits)) {
        record_fault(world, OCTO_FAULT_MESSAGE_LOST, key.actor, key.target, transfer->size);
        return;
    }
    const bool twice = network_fault_occurs(world, &key, OCTO_DECIDE_MESSAGE_DUPLICATED,
                                            world->swarm.duplicate_ppm, &bits);
    if (twice)
        record_fault(world, OCTO_FAULT_MESSAGE_DUPLICATED, key.actor, key.target, transfer->size);
    for (key.attempt = 0; key.attempt <= twice; key.attempt++) {
        struct datagram *const datagram =
            memcpy(model_alloc(model, sizeof *like), like, sizeof *like);
        const octo_time_ns late = network_late(world, &key, (uint32_t)transfer->size);
        key.purpose = OCTO_DECIDE_MESSAGE_LATENCY;
        datagram->chunk = message_create(model, transfer, from);
        world_at_named(world, world->now + late + transit_ns(like->sender, &key), ITEM_DATAGRAM, 0,
                       (uintptr_t)datagram, octo_key_hash(0, &key) | 1);
    }
}

static int64_t udp_send(struct endpoint *socket, const struct transfer *transfer,
                        const struct address *to)
{
    struct computer *const sender = socket->file.computer;
    struct datagram datagram = {.sender = sender, .receiver = computer_at(sender, to), .to = *to};

    if (IN_MULTICAST(address_host(to)) || (address_host(to) & 0xff) == 0xff)
        return model_undecided(transfer->thread,
                               "sends a broadcast or a multicast, which is not simulated");
    if (datagram.receiver == NULL || transfer->size > UDP_BYTES_MAX)
        return datagram.receiver == NULL ? -ENETUNREACH : -EMSGSIZE;
    const struct address from = endpoint_source(socket, to);
    if (from.size == 0)
        return -EADDRNOTAVAIL;
    if (datagram.receiver != sender) {
        datagram_carry(&datagram, transfer, &from);
    } else {
        datagram.chunk = message_create(sender->model, transfer, &from);
        datagram_arrive(sender->model, &datagram);
    }
    return (int64_t)transfer->size;
}

int64_t datagram_send(struct endpoint *socket, struct transfer *transfer)
{
    const struct address *const to =
        transfer->address.size != 0 ? &transfer->address : &socket->remote;
    struct endpoint *target;

    if (transfer->address.size == 0 && socket->state != SOCKET_CONNECTED)
        return socket->domain == AF_INET ? -EDESTADDRREQ : -ENOTCONN;
    if (to->as.family != socket->domain)
        return -EAFNOSUPPORT;
    if (socket->domain == AF_INET)
        return udp_send(socket, transfer, to);
    const int error = transfer->size > socket->send_bytes
                          ? -EMSGSIZE
                          : endpoint_named(transfer->thread, to, &target);
    if (error != 0 || target->type != SOCK_DGRAM)
        return error != 0 ? error : -EPROTOTYPE;
    message_deliver(target, message_create(model_of(transfer->thread), transfer, &socket->local));
    return (int64_t)transfer->size;
}
