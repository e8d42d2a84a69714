/* The queue of packets that are on their way to a socket. */
#include "sim/world/stream.h"
#include "sim/world/trace_ends.h"

static struct network_name name_of(const struct octo_world *world, const struct packet *packet)
{
    /* A packet has only the lower half of the number of its event. */
    return (struct network_name){
        world->events - (uint32_t)((uint32_t)world->events - packet->event), packet->number};
}

void socket_packet_trace(struct octo_world *world, const struct socket *at, bool arrives,
                         struct packet *packet)
{
    static const char *const names[] = {"data", "connect", "accept", "finish", "reset"};
    const struct socket_kernel *const kernel = world->sockets->rules.kernel;

    if (kernel == NULL || at->stream->path == STREAM_LOCAL)
        return;
    if (arrives) {
        trace_arrives(world, name_of(world, packet));
    } else if (at->machine != 0 && at->other->machine != 0) {
        network_name_next(world);
        const struct network_name name = network_name_take(world);
        packet->event = (uint32_t)name.event;
        packet->number = name.number;
    }
    kernel->traced(world, at, arrives, names[packet->kind], packet->size);
}

static struct packet *packet_create(struct octo_world *world, octo_time_ns arrives,
                                    enum packet_kind kind, const uint8_t *bytes, uint32_t size)
{
    struct packet *const packet = pool_take(&world->sockets->pool, sizeof *packet + size);

    *packet = (struct packet){.arrives = arrives, .kind = kind, .size = size};
    if (size > 0)
        memcpy(packet->bytes, bytes, size);
    return packet;
}

void socket_packet_add(struct octo_world *world, struct socket *to, octo_time_ns arrives,
                       enum packet_kind kind, const uint8_t *bytes, uint32_t size)
{
    struct packet *const packet = packet_create(world, arrives, kind, bytes, size);

    socket_packet_trace(world, to->other, false, packet);
    to->queued_count++;
    to->queued_bytes += size;
    if (to->first != NULL) {
        packet->arrives = octo_max_u64(arrives, to->last->arrives);
        to->last->next = packet;
    } else {
        to->first = packet;
        timer_set(world, &to->timer, arrives);
    }
    to->last = packet;
}

struct packet *socket_packet_pop(struct socket *socket)
{
    struct packet *const packet = socket->first;

    socket->first = packet->next;
    socket->queued_count--;
    socket->queued_bytes -= packet->size;
    return packet;
}

void socket_packet_free(struct octo_world *world, struct packet *packet)
{
    pool_give(&world->sockets->pool, packet, sizeof *packet + packet->size);
}

void socket_packet_lose(struct octo_world *world, const struct socket *to, struct packet *packet)
{
    trace_stream_dropped(world, name_of(world, packet), to->other->machine, to->machine);
    socket_packet_free(world, packet);
}

void socket_packets_drop(struct octo_world *world, struct socket *to, struct packet *previous)
{
    struct packet **const link = previous != NULL ? &previous->next : &to->first;

    while (*link != NULL) {
        struct packet *const packet = *link;
        *link = packet->next;
        to->queued_count--;
        to->queued_bytes -= packet->size;
        socket_packet_lose(world, to, packet);
    }
    to->last = previous;
    if (previous != NULL)
        return;
    to->stalled = false;
    timer_set(world, &to->timer, OCTO_NEVER);
}

void socket_packet_split(struct octo_world *world, struct socket *to, struct packet *previous,
                         uint32_t size)
{
    struct packet **const link = previous != NULL ? &previous->next : &to->first;
    struct packet *const whole = *link;

    octo_assert(size > 0);
    octo_assert(size < whole->size);
    *link = packet_create(world, whole->arrives, PACKET_DATA, whole->bytes, size);
    (*link)->next =
        packet_create(world, whole->arrives, PACKET_DATA, whole->bytes + size, whole->size - size);
    (*link)->next->next = whole->next;
    (*link)->event = (*link)->next->event = whole->event;
    (*link)->number = (*link)->next->number = whole->number;
    if (to->last == whole)
        to->last = (*link)->next;
    to->queued_count++;
    socket_packet_free(world, whole);
}
