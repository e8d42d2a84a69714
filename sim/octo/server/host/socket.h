/* Connections as the processes use them. cluster.h has the functions that clients use as well. */
#ifndef OCTO_SIM_OCTO_SERVER_HOST_SOCKET_H
#define OCTO_SIM_OCTO_SERVER_HOST_SOCKET_H

#include "sim/octo/server/cluster.h"
#include "vfs/pool/pool.h"

/* The sender of a direction owns a socket, and the segments in transit belong to the receiver's. */
struct socket {
    struct stream *stream;
    struct socket *other;
    const struct socket_handler *handler; /* This is NULL unless the socket is open. */
    void *context;
    /* This is called when bytes that the socket has sent leave the buffers. It may be NULL. */
    void (*writable)(struct octo_world *world, void *context);
    octo_node_id machine; /* This is 0 for a client. */
    uint8_t actor;
    bool paused;
    bool shut;    /* It has sent the end of the stream, or a reset. */
    bool ended;   /* It has received the end of the stream. */
    bool stalled; /* The first segment waits until a link or a machine is back. */
    struct segment *first, *last;
    uint32_t queued_bytes;
    uint64_t writes;
    struct timer timer; /* This fires when the first segment arrives. */
};

/* The monitor lists the hashes of the messages that were sent and have not yet arrived. */
struct message_list {
    struct message_hash {
        struct message_hash *next;
        uint64_t hash;
    } * first, *last;
};

struct stream {
    struct stream *next; /* This lists all streams, in use or not. */
    struct stream *next_free;
    struct socket ends[2]; /* These are the end that connects and the end that accepts. */
    enum octo_port port;   /* This is 0 while the stream is not in use. */
    bool lost; /* The network drops everything on this connection, and tells neither end. */
    struct message_list sent[2];
    uint8_t address;      /* A peer has dialled this address. */
    uint32_t incarnation; /* The keys of decisions consist of these two and the actors. */
    uint32_t number;
    octo_time_ns active_at; /* The latest segment arrived at this time. */
};

struct sockets {
    struct block_pool pool;
    struct stream *streams, *free;
    struct timer retry;
};

void sockets_init(struct octo_world *world, struct sockets *sockets);

/* sockets_retry lets stalled segments try again, because a link or a machine is back. */
void sockets_retry(struct octo_world *world);

/* socket_dial connects a process to the port for peers at a numbered address. */
struct socket *socket_dial(struct octo_world *world, octo_node_id machine, uint8_t address,
                           const struct socket_handler *handler, void *context);

/* socket_space returns how many more bytes the buffers take in this direction. */
uint32_t socket_space(const struct octo_world *world, const struct socket *socket);

/* socket_key returns the key of a decision about the next write. */
struct octo_key socket_key(const struct socket *socket, enum octo_decision purpose);

#endif
