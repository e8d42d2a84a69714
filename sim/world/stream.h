/* What socket.c, packets.c, tcp.c and middlebox.c share. This is private to them. */
#ifndef OCTO_SIM_WORLD_STREAM_H
#define OCTO_SIM_WORLD_STREAM_H

#include "vfs/pool/pool.h"
#include "sim/world/socket.h"

enum packet_kind : uint8_t { PACKET_DATA, PACKET_SYN, PACKET_ACCEPT, PACKET_FIN, PACKET_RESET };

struct packet {
    struct packet *next;
    octo_time_ns arrives;
    uint32_t size;
    uint32_t event, number; /* its name in the trace, as a struct network_name */
    enum packet_kind kind;
    bool resent; /* Its first copy was lost, so it arrives only if its sender sends it again. */
    uint8_t bytes[];
};
static_assert(sizeof(struct packet) == 32, "the size counts towards the memory of programs");

#define LINK_RULES 16u /* A further one replaces the oldest. */

/* What a middlebox does to a link. */
struct link_rule {
    struct socket_link link;
    octo_time_ns until; /* It holds packets until then. */
    octo_time_ns resets_until;
    bool cuts; /* It cuts the next write, as `size` and `bits` say. */
    uint32_t size;
    uint64_t bits;
};

struct sockets {
    struct socket_rules rules;
    struct block_pool pool;
    struct stream *streams, *free;
    struct timer retry;
    struct link_rule link_rules[LINK_RULES];
    uint32_t link_rule_count;     /* so far */
    struct socket_link last_link; /* of a write to another computer */
};

/* ---- packets.c ---- */

/* socket_packet_add queues a copy of the bytes, which does not arrive before the earlier packets.
 */
void socket_packet_add(struct octo_world *world, struct socket *to, octo_time_ns arrives,
                       enum packet_kind kind, const uint8_t *bytes, uint32_t size);
/* socket_packet_pop removes the first packet, which the caller then frees. */
struct packet *socket_packet_pop(struct socket *socket);
void socket_packet_free(struct octo_world *world, struct packet *packet);
void socket_packet_trace(struct octo_world *world, const struct socket *at, bool arrives,
                         struct packet *packet);
/* socket_packet_lose frees a packet that was on its way to a socket. */
void socket_packet_lose(struct octo_world *world, const struct socket *to, struct packet *packet);
/* socket_packets_drop drops a packet on its way to a socket, and all behind it. `previous` is the
 * packet before it, or NULL. */
void socket_packets_drop(struct octo_world *world, struct socket *to, struct packet *previous);
/* socket_packet_split replaces the packet behind `previous` by two, of which the first has `size`
 * bytes. */
void socket_packet_split(struct octo_world *world, struct socket *to, struct packet *previous,
                         uint32_t size);

/* ---- socket.c ---- */

/* socket_signal sends a packet without data. */
void socket_signal(struct octo_world *world, struct socket *from, enum packet_kind kind);
bool socket_is_unreachable(const struct octo_world *world, const struct socket *to);
/* socket_latency_ns returns the least time that a packet takes. */
octo_time_ns socket_latency_ns(const struct octo_world *world, const struct socket *from);
/* socket_reset_arrives closes an open socket, and calls its handler. */
void socket_reset_arrives(struct octo_world *world, struct socket *socket);
/* socket_arrive delivers the first packet, and returns false if it has to wait. */
bool socket_arrive(struct octo_world *world, struct socket *socket);

/* ---- middlebox.c: these are called only if the rules have a kernel ---- */

/* middlebox_takes says whether a middlebox has dealt with a write. middlebox_holds_up says whether
 * it keeps the first packet from a socket; it may drop it. */
bool middlebox_takes(struct octo_world *world, struct socket *from, const uint8_t *bytes,
                     uint32_t size);
bool middlebox_holds_up(struct octo_world *world, struct socket *to);

/* middlebox_acks_held_until returns the end of a hold on what is sent to a socket now. It returns 0
 * if there is none, or if holds spare acknowledgements. */
octo_time_ns middlebox_acks_held_until(const struct octo_world *world, const struct socket *to);

/* middlebox_refuses says whether what a socket sends now is answered by a reset, and sends that. */
bool middlebox_refuses(struct octo_world *world, struct socket *from);

/* middlebox_heal lets a socket notice that the faults have ended. */
void middlebox_heal(struct octo_world *world, struct socket *socket);

/* ---- tcp.c: these are called only if the rules have a kernel ---- */

/* socket_tcp_open begins the state of an end that connects, or that has been accepted. */
void socket_tcp_open(struct octo_world *world, struct socket *socket);
/* socket_tcp_holds_up says whether the first packet cannot be delivered now. It may drop or split
 * it. */
bool socket_tcp_holds_up(struct octo_world *world, struct socket *to);
/* socket_tcp_delivered follows the arrival of a packet, before the handler learns of it. */
void socket_tcp_delivered(struct octo_world *world, struct socket *to, enum packet_kind kind);
/* socket_tcp_closed follows the end of a socket, which will send nothing again. */
void socket_tcp_closed(struct octo_world *world, struct socket *socket);
/* socket_tcp_broken precedes the resets that a fault sends to both ends. */
void socket_tcp_broken(struct octo_world *world, struct stream *stream);
/* socket_tcp_path_changed follows the recovery of any link or host. */
void socket_tcp_path_changed(struct octo_world *world, struct socket *socket);

#endif
