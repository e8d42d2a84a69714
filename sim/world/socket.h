/* Byte streams between hosts, or from a client to a host. This is private to sim/.
 *
 * An engine that uses them calls sockets_create, and needs timers (timer.h). Handlers are constants
 * of the program, and contexts point into the world. No function of this header calls a handler
 * before it returns, so every handler may call every function. The exceptions are socket_tcp_settle
 * and socket_reset_now. */
#ifndef OCTO_SIM_WORLD_SOCKET_H
#define OCTO_SIM_WORLD_SOCKET_H

#include "sim/plan/key_words.h"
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

/* This is the first timeout. Each further one is twice as long. */
#define TCP_RETRANSMIT_NS (200 * OCTO_MS)

/* These are the settings of a socket for the timers of tcp.c. */
struct tcp_limits {
    octo_time_ns keep_idle_ns; /* Keep-alive probes begin after this much silence. 0: never */
    octo_time_ns keep_interval_ns;
    octo_time_ns user_timeout_ns; /* If not 0, it replaces keep_probes and the default limit. */
    octo_time_ns fin_wait_ns;     /* An orphan waits this long for the other end to close. */
    uint32_t keep_probes, syn_retries;
};

/* This is private to tcp.c. A time is OCTO_NEVER while its condition does not hold. */
struct tcp {
    struct tcp_limits limits;
    struct timer timer;
    octo_time_ns unanswered_since; /* Something that it has sent is not acknowledged. */
    octo_time_ns blocked_since;    /* The other end's window is closed. */
    octo_time_ns late_since;       /* A slow link holds its bytes, or their acknowledgement. */
    octo_time_ns late_until;       /* That acknowledgement, or one of a keep-alive, comes then. */
    octo_time_ns orphaned_at, retry_at, heard_at, probed_at;
    uint32_t retries, probes;
    bool connecting;
    bool fin_arrived; /* The end of its stream has reached the other end. */
    bool shut_first;  /* It had ended its stream when that of the other end arrived. */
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
    bool refused;  /* Its first packet is the reset of a middlebox that has forgotten the stream. */
    bool awaits;   /* It has written since it last received data. */
    octo_time_ns held_until; /* No packet reaches it before. */
    struct packet *first, *last;
    uint32_t queued_count, queued_bytes;
    uint64_t writes;
    uint32_t calls[CONNECTION_CALL_COUNT]; /* An engine with a kernel counts these. */
    struct timer timer;                    /* This fires when the first packet arrives. */
    struct tcp tcp;
};

enum stream_path {
    STREAM_LOCAL = 1, /* It stays within a host, and no network fault affects it. */
    STREAM_CLIENT,
    STREAM_PEER,  /* A slow link delivers it in pieces, and a firewall may forget it. */
    STREAM_HOSTS, /* It joins any two computers, and has the faults of STREAM_CLIENT. */
};

struct stream {
    struct stream *next; /* list of all streams, in use or not */
    struct stream *next_free;
    struct socket ends[2]; /* the end that connects, and the end that accepts */
    enum stream_path path;
    bool lost;      /* The network drops everything on this connection, and tells neither end. */
    bool broken;    /* With a kernel: a fault has sent a reset to both ends. */
    bool forgotten; /* It is `lost`, and after the faults each end that sends gets a reset. */
    bool severed;   /* A proxy has sent the end of the stream to both ends, and is gone. */
    uint8_t port, address; /* defined by the engine */
    void *kept;            /* a pointer of the engine, preserved when the struct is reused */
    uint32_t incarnation;  /* The keys of decisions consist of these two and the actors. */
    uint32_t number;
    octo_time_ns active_at; /* The latest packet arrived at this time. */
};

/* With these, the sockets belong to the kernels of computers instead of to processes. They then
 * have TCP's timers and a receive window (tcp.c), and take packets while their host is paused. */
struct socket_kernel {
    /* overflows says whether the connection that arrives at this socket is ignored for now. */
    bool (*overflows)(const struct octo_world *world, const struct socket *socket);
    /* window returns how many more bytes an open socket takes. */
    uint32_t (*window)(const struct socket *socket);
    /* ended reports that a timer has closed a socket, after a silence or in good order. */
    void (*ended)(struct octo_world *world, void *context, bool timed_out);
    /* draw returns the random bits for a latency or a split, which are then no lines of plans. */
    uint64_t (*draw)(const struct octo_world *world, const struct socket *from,
                     const struct octo_key *key);
    /* traced reports that a packet leaves this socket for another computer, or arrives from one. */
    void (*traced)(struct octo_world *world, const struct socket *socket, bool arrives,
                   const char *kind, uint32_t size);
    /* severed reports that sockets_cut_next has hit a write of this socket after `size` bytes. */
    void (*severed)(struct octo_world *world, const struct socket *socket, uint32_t size);
};

struct socket_rules {
    const struct socket_kernel *kernel; /* optional */
    void *owner;                        /* sockets_owner returns it. */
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
    bool holds_acks;     /* sockets_hold delays acknowledgements too, so TCP's timers fire. */
};

/* sockets_create returns false if the arena is full. */
bool sockets_create(struct octo_world *world, struct socket_rules rules) OCTO_MUST_USE;
void *sockets_owner(const struct octo_world *world);

/* The world calls sockets_retry when a link or a host recovers. */
void sockets_retry(struct octo_world *world);

/* sockets_connect connects to a host. `actor` is a node, or OCTO_ACTOR_CLIENT plus a number. A host
 * that is partitioned or has no power stays silent, so the caller needs a timeout. */
struct socket *sockets_connect(struct octo_world *world, uint8_t actor, octo_node_id machine,
                               enum stream_path path, const struct socket_handler *handler,
                               void *context);

/* sockets_dial is sockets_connect for an engine that numbers its connections. The key has both
 * actors, the incarnation, and the number as its attempt. The target may be a client. */
struct socket *sockets_dial(struct octo_world *world, const struct octo_key *key,
                            enum stream_path path, const struct socket_handler *handler,
                            void *context);
/* sockets_may_deliver says whether an actor with a kernel has bytes in transit to another computer
 * that were not due before `since`, and that a process could still read. With `connects`, a
 * connection that it is still opening counts too. */
bool sockets_may_deliver(const struct octo_world *world, uint8_t actor, octo_time_ns since,
                         bool connects);
/* sockets_bytes returns the most memory that streams and their packets have taken at a time. */
size_t sockets_bytes(const struct octo_world *world);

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

/* ---- middlebox.c: faults of NATs, proxies and queues, for an engine whose rules have a kernel
 * ---- */

/* The direction from one actor to another, or with 0 to any other computer. */
struct socket_link {
    uint8_t from, to;
};

/* sockets_link_pick chooses the link of a sound connection, most often of the one that has been
 * `idle` longest if that is asked for, from the end that has dialed. Without any, it takes that of
 * the latest write. Only links that `allows` count. It returns false if there is none. */
bool sockets_link_pick(const struct octo_world *world, uint64_t bits, bool idle,
                       bool (*allows)(const struct octo_world *world, uint8_t actor),
                       struct socket_link *link);

/* sockets_count returns how many sound connections a link has. sockets_forget loses up to `most` of
 * them in both directions, those first that have been idle longest. */
uint32_t sockets_count(const struct octo_world *world, struct socket_link link);
void sockets_forget(struct octo_world *world, struct socket_link link, uint32_t most);

/* sockets_cut_next makes a proxy close the connection of the next write on a link, after `size`
 * bytes but before its last. With a size of 0, the random bits choose. */
void sockets_cut_next(struct octo_world *world, struct socket_link link, uint32_t size,
                      uint64_t bits);

/* sockets_reset sends a reset to both ends of up to `most` connections of a link. Until a time, or
 * until the faults end, socket_resets_repeat is then true of the sockets of `link.from`. */
void sockets_reset(struct octo_world *world, struct socket_link link, uint32_t most,
                   octo_time_ns until);
bool socket_resets_repeat(const struct octo_world *world, const struct socket *socket);

/* socket_can_reset says whether a reset from the network would give an open socket an error. Only
 * then may socket_reset_now be called. It calls `closed` before it returns, so no handler may call
 * it. The other end gets its reset after the bytes that are in transit. */
bool socket_can_reset(const struct socket *socket);
void socket_reset_now(struct octo_world *world, struct socket *socket);

/* sockets_hold keeps the packets of a link back until a time, or until the faults end. Unless
 * `most` is UINT32_MAX, that concerns only so many of its connections, the latest to be active
 * first. sockets_held_until returns that time for a whole link, or 0. */
void sockets_hold(struct octo_world *world, struct socket_link link, uint32_t most,
                  octo_time_ns until);
octo_time_ns sockets_held_until(const struct octo_world *world, struct socket_link link);

/* sockets_rescue returns the open socket of a forgotten connection whose keep-alive is due next, or
 * NULL. Unless `actor` is 0, only its own count, but also those whose peer has vanished.
 * sockets_await_answer says whether an actor has
 * written last on a sound connection. */
const struct socket *sockets_rescue(const struct octo_world *world, uint8_t actor);
bool sockets_await_answer(const struct octo_world *world, uint8_t actor);

/* ---- tcp.c: for open sockets of an engine whose rules have a kernel ---- */

enum tcp_phase {
    TCP_PHASE_SYN_SENT,
    TCP_PHASE_ESTABLISHED,
    TCP_PHASE_FIN_WAIT_1,
    TCP_PHASE_FIN_WAIT_2,
    TCP_PHASE_CLOSING,
    TCP_PHASE_TIME_WAIT,
    TCP_PHASE_CLOSE_WAIT,
    TCP_PHASE_LAST_ACK,
    TCP_PHASE_CLOSED,
};

enum tcp_phase socket_tcp_phase(const struct socket *socket);
/* socket_tcp_limit must follow sockets_dial and `accept`, and may be called again. */
void socket_tcp_limit(struct octo_world *world, struct socket *socket,
                      const struct tcp_limits *limits);
/* socket_tcp_window_opened must be called when the result of `window` has risen. */
void socket_tcp_window_opened(struct octo_world *world, struct socket *socket);
/* socket_tcp_orphan ends the stream of a connected socket that no process has any more. The socket
 * stays open until `ended` or `closed`, with the shorter timeouts of an orphan. */
void socket_tcp_orphan(struct octo_world *world, struct socket *socket);
/* socket_tcp_settle delivers what a local stream can deliver now, as loopback does within a system
 * call. It calls handlers, so it must not be called by one. Both ends may have been closed just
 * before. */
void socket_tcp_settle(struct octo_world *world, struct stream *stream);

#endif
