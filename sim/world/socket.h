/* Byte streams between hosts, or from a client to a host. This is private to sim/.
 *
 * An engine that uses them calls sockets_create, and needs timers (timer.h). Handlers are constants
 * of the program, and contexts point into the world. No function of this header calls a handler
 * before it returns, so every handler may call every function.
 */
#ifndef OCTO_SIM_WORLD_SOCKET_H
#define OCTO_SIM_WORLD_SOCKET_H

#include "sim/world/timer.h"

struct socket_handler {
    /* The connection is established. This may be NULL. */
    void (*connected)(struct octo_world *world, void *context);
    /* Bytes have arrived, split anywhere. A size of 0 means that the other end has closed; the
     * socket must still be closed with socket_close. */
    void (*received)(struct octo_world *world, void *context, const uint8_t *bytes, uint32_t size);
    /* The connection was refused or reset. Bytes that were in transit are lost. */
    void (*closed)(struct octo_world *world, void *context);
};

/* A socket is one end of a stream. It is invalid after socket_close and after `closed`. The
 * packets in transit belong to the socket of their receiver. */
struct socket {
    struct stream *stream;
    struct socket *other;
    const struct socket_handler *handler; /* This is NULL unless the socket is open. */
    void *context;
    /* This is called when bytes that the socket has sent leave the buffers. It may be NULL. */
    void (*writable)(struct octo_world *world, void *context);
    octo_node_id machine; /* the node's ID, or 0 for a client */
    uint8_t actor;
    bool paused;
    bool shut;     /* It has sent the end of the stream, or a reset. */
    bool ended;    /* It has received the end of the stream. */
    bool stalled;  /* The first packet waits until a link or a host recovers. */
    bool vanished; /* It was closed with SOCKET_VANISH. */
    struct packet *first, *last;
    uint32_t queued_count, queued_bytes;
    uint64_t writes;
    struct timer timer; /* This fires when the first packet arrives. */
};

enum stream_path {
    STREAM_LOCAL = 1, /* It stays within a host, and no network fault affects it. */
    STREAM_CLIENT,
    STREAM_PEER, /* A slow link delivers it in pieces, and a firewall may forget it. */
};

struct stream {
    struct stream *next; /* list of all streams, in use or not */
    struct stream *next_free;
    struct socket ends[2]; /* the end that connects, and the end that accepts */
    enum stream_path path;
    bool lost; /* The network drops everything on this connection, and tells neither end. */
    uint8_t port, address; /* defined by the engine */
    void *kept;            /* a pointer of the engine, preserved when the struct is reused */
    uint32_t incarnation;  /* The keys of decisions consist of these two and the actors. */
    uint32_t number;
    octo_time_ns active_at; /* The latest packet arrived at this time. */
};

struct socket_rules {
    /* listens says whether a host takes the connection that arrives at this socket. If so, `accept`
     * follows, and must set the handler. */
    bool (*listens)(const struct octo_world *world, const struct socket *socket);
    void (*accept)(struct octo_world *world, struct socket *socket);
    /* holds_up is optional. It returns true if arrived bytes have to wait, and then sets the
     * socket's timer. */
    bool (*holds_up)(struct octo_world *world, struct socket *socket);
    uint32_t split_ppm;  /* This share of the writes arrives in several parts. */
    bool needs_acks;     /* A link that is cut in one direction stalls both. */
    bool counts_packets; /* Each packet with data counts in world->deliveries. */
};

/* sockets_create returns false if the arena is full. */
bool sockets_create(struct octo_world *world, struct socket_rules rules) OCTO_MUST_USE;

/* The world calls sockets_retry when a link or a host recovers. */
void sockets_retry(struct octo_world *world);

/* sockets_connect connects to a host. `actor` is a node, or OCTO_ACTOR_CLIENT plus a number. A host
 * that is partitioned or has no power stays silent, so the caller needs a timeout. */
struct socket *sockets_connect(struct octo_world *world, uint8_t actor, octo_node_id machine,
                               enum stream_path path, const struct socket_handler *handler,
                               void *context);

/* socket_write copies all bytes and sends them in order. It may be called before `connected`. */
void socket_write(struct octo_world *world, struct socket *socket, const void *data, uint32_t size);
/* socket_shutdown ends the stream in this direction, after the bytes that were written. */
void socket_shutdown(struct octo_world *world, struct socket *socket);
/* socket_pause stops or resumes `received`. The writes of the other end stall once the buffers are
 * full. */
void socket_pause(struct octo_world *world, struct socket *socket, bool paused);

/* socket_break injects a fault: what either end writes from now on is lost, and both see a reset
 * after `delay_ns` and the latency. It returns the time of that, unless earlier packets are late.
 */
octo_time_ns socket_break(struct octo_world *world, struct socket *socket, octo_time_ns delay_ns);

/* socket_idle_since returns when the latest bytes arrived at either end, or OCTO_NEVER while any
 * are in transit. Bytes that the other end leaves in its socket have arrived. */
octo_time_ns socket_idle_since(const struct socket *socket);

enum socket_ending {
    SOCKET_CLOSE = 1, /* Written bytes are delivered, followed by the end of the stream. */
    SOCKET_RESET,     /* Bytes in transit are lost, and the other end sees a reset. */
    SOCKET_VANISH,    /* The other end is not told. It sees a reset if it writes. */
};

/* socket_close releases the socket. Its handler is not called again. */
void socket_close(struct octo_world *world, struct socket *socket, enum socket_ending ending);

/* socket_key returns the key of a decision about the next write. */
struct octo_key socket_key(const struct socket *socket, enum octo_decision purpose);

/* An engine with keys of its own uses these two in place of socket_write. socket_transit_ns decides
 * how long a write takes, which is `resend_ns` longer if it is lost. socket_packet_send sends bytes
 * that arrive at the given time, but not before earlier bytes, and returns their copy. */
octo_time_ns socket_transit_ns(struct octo_world *world, struct octo_key key, uint32_t size,
                               octo_time_ns resend_ns);
uint8_t *socket_packet_send(struct octo_world *world, struct socket *from, octo_time_ns arrives,
                            const uint8_t *bytes, uint32_t size);

#endif
