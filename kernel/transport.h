/* The door to whatever carries messages between nodes, and proves who sent them.
 *
 * An *endpoint* is a node's half of it, for all its peers: it decides whom to connect to, with how
 * many connections and when again, proves identities, and queues, splits and encrypts. It has no
 * socket, clock or heap: its host (the simulator, the real node) moves the bytes of numbered
 * *streams* (a TCP connection each) and says what time it is. `struct octo_transport` is one
 * implementation: shim/transport/ has Noise over TCP.
 *
 * A host's loop, after every call that is marked with (*):
 *
 *     while (transport->next(endpoint, now, &event))
 *         handle(&event);                     // CONNECT, CLOSE, WRITE, UP, DOWN, MESSAGE
 *     arm a timer for transport->deadline(endpoint); when it fires, the same loop again
 *
 * and for bytes that a stream brought:
 *
 *     while (size > 0) {
 *         uint32_t used = transport->receive(endpoint, now, stream, bytes, size);
 *         bytes += used, size -= used;
 *         while (transport->next(endpoint, now, &event)) handle(&event);
 *     }
 *
 * Nodes are named by their slots here (octo_slot): which one has a slot now, its key says.
 *
 * Like the network that the kernel expects, an endpoint may lose messages (a connection breaks, a
 * queue is full), and never alters, doubles or invents any; each lane keeps its order.
 */
#ifndef OCTO_KERNEL_TRANSPORT_H
#define OCTO_KERNEL_TRANSPORT_H

#include "kernel/base.h"

OCTO_C_BEGIN

/* What a message belongs to. A message of one lane does not wait for all of a long one in another;
 * BULK, RPC and SHIP have connections of their own, so that KERNEL and REQUEST do not wait for
 * them at all. RPC and SHIP are there if the configuration wants them, and go to nodes that want
 * them, too. */
enum octo_lane {
    OCTO_LANE_KERNEL = 1,  /* messages of the kernel: OCTO_EFFECT_SEND */
    OCTO_LANE_REQUEST = 2, /* clients' requests on their way to the leader, and the answers */
    OCTO_LANE_BULK = 3,    /* the kernel's as well, where they are long and can wait: snapshots */
    OCTO_LANE_RPC = 4,     /* requests of the program that the node is a part of: kernel/rpc/ */
    OCTO_LANE_SHIP = 5,    /* its data, much at a time */
};

#define OCTO_LANE_COUNT 6u /* with 0, which is none */

/* octo_lane_of says which lane a message of the kernel goes by: KERNEL or BULK. */
enum octo_lane octo_lane_of(const uint8_t *message, uint32_t size);

/* Why a connection, or something that came by one, was refused. */
#define OCTO_REFUSALS(R)                                                                           \
    R(FLOOD, "flood", "too many connections that have not shown who they are")                     \
    R(GREETING, "greeting", "does not speak this protocol")                                        \
    R(VERSION, "version", "speaks no version of the protocol that this node speaks")               \
    R(SLOW, "slow", "took too long to show who it is")                                             \
    R(STRANGER, "stranger", "its key is not in the list of peers")                                 \
    R(WRONG_KEY, "wrong-key", "another node's key, or an unknown one, where this node was called") \
    R(CLUSTER, "cluster", "belongs to another cluster")                                            \
    R(IDENTITY, "identity", "says it is another node than its key stands for")                     \
    R(ALTERED, "altered", "a record was altered, repeated, left out or forged")                    \
    R(OVERSIZED, "oversized", "a record or a message is longer than allowed")                      \
    R(TRUNCATED, "truncated", "the connection ended within a record")                              \
    R(MALFORMED, "malformed", "a record is authentic, but makes no sense")                         \
    R(SENDER, "sender", "a message names another sender or receiver than its connection")          \
    R(UNWELCOME, "unwelcome",                                                                      \
      "closed the connection during the handshake: it ended, or its list lacks this node's key")   \
    R(SILENT, "silent", "said nothing for too long")

enum octo_refusal {
    OCTO_REFUSAL_NONE = 0,
#define OCTO_REFUSAL_ENUM(name, word, text) OCTO_REFUSAL_##name,
    OCTO_REFUSALS(OCTO_REFUSAL_ENUM)
#undef OCTO_REFUSAL_ENUM
        OCTO_REFUSAL_COUNT,
};

/* octo_refusal_word: "wrong-key", for counters; octo_refusal_text: the sentence. Static; "" for
 * NONE.
 */
const char *octo_refusal_word(enum octo_refusal refusal);
const char *octo_refusal_text(enum octo_refusal refusal);

#define OCTO_TRANSPORT_KEY_BYTES 32u

/* A key that may speak for a node. A node may have several (while its key is being replaced); a key
 * stands for one node. */
struct octo_transport_peer {
    octo_node_id node_id;
    uint8_t key[OCTO_TRANSPORT_KEY_BYTES]; /* public */
};

#define OCTO_TRANSPORT_PEERS_MAX (4 * OCTO_NODES_MAX)

struct octo_transport_config {
    uint64_t cluster_id;                      /* as in octo_config */
    octo_node_id node_id;                     /* this node */
    uint8_t secret[OCTO_TRANSPORT_KEY_BYTES]; /* this node's private key */
    uint8_t random[32];                       /* fresh from the system at each start; the
                                                 simulator's from the seed */
    /* The allow-list: copied by init. This node's own key may be in it, and is not called. */
    const struct octo_transport_peer *peers;
    uint32_t peer_count;

    uint32_t message_bytes_max; /* longest message in any lane; 64 .. 1 GiB */
    uint32_t queue_bytes;       /* waiting in one lane to one node; 0: 4 longest messages. A message
                                   that finds no room is refused */
    uint32_t unproven_max; /* accepted connections that have not shown who they are yet; 0: 32 */
    octo_time_ns handshake_ns; /* how long showing it may take; 0: 5 s */
    octo_time_ns silence_ns;   /* a connection that brings nothing for so long is broken; 0: 4 s */
    octo_time_ns redial_ns;    /* longest pause between attempts to connect; 0: 1 s */
    uint32_t lanes;            /* also wanted, as bits: 1u << OCTO_LANE_RPC, 1u << OCTO_LANE_SHIP */
    uint32_t later; /* nodes that `allow` may add to the list, as bits: 1u << id. The block has room
                       for them, which is not touched before */
};

typedef uint32_t octo_stream; /* 0 .. streams() - 1, given anew after it closed */
#define OCTO_STREAM_NONE UINT32_MAX

enum octo_transport_event_kind {
    /* Connect `stream` to the address of `node`: then call `connected`, or `closed` if it fails. */
    OCTO_TRANSPORT_CONNECT = 1,
    /* Close `stream`, at once, without calling `closed`; its number may come again with the next
     * event. If refusal is not NONE, it says why (count it, log it). */
    OCTO_TRANSPORT_CLOSE = 2,
    /* `stream` has bytes to write: take them with `output` until it has none. */
    OCTO_TRANSPORT_WRITE = 3,
    OCTO_TRANSPORT_UP = 4,   /* messages to `node` go out from now on; `lane` is KERNEL (and REQUEST
                                with it), RPC or SHIP */
    OCTO_TRANSPORT_DOWN = 5, /* and no more; what was sent lately may be lost */
    /* A message from `node`. Its bytes stay until the next call of `next` or `receive`; `send` may
     * be called meanwhile. */
    OCTO_TRANSPORT_MESSAGE = 6,
    /* One message was refused and dropped; its connection goes on. */
    OCTO_TRANSPORT_REFUSED = 7,
};

struct octo_transport_event {
    enum octo_transport_event_kind kind;
    octo_stream stream; /* CONNECT, CLOSE, WRITE, MESSAGE, REFUSED */
    octo_node_id node;  /* 0: not known */
    enum octo_lane
        lane; /* MESSAGE, UP, DOWN; CONNECT: the first of those it is for, to be logged */
    const uint8_t *bytes; /* MESSAGE */
    uint32_t size;
    enum octo_refusal refusal; /* CLOSE, REFUSED */
    /* With a refusal for CLUSTER: the cluster that the other side belongs to; IDENTITY: the node it
     * says it is; VERSION: the one it speaks. */
    uint64_t detail;
    uint8_t key[OCTO_TRANSPORT_KEY_BYTES]; /* STRANGER, WRONG_KEY: the key that it showed */
};

/* Since init. */
struct octo_transport_counts {
    uint64_t refusals[OCTO_REFUSAL_COUNT];
    uint64_t handshakes; /* completed, both directions */
    uint64_t messages_sent, messages_received;
    uint64_t messages_dropped; /* `send` said FULL or NOT_READY, or their connection broke */
    uint64_t bytes_sent, bytes_received; /* on the wire */
};

struct octo_endpoint; /* an implementation's own; lies in the caller's block */

struct octo_transport {
    const char *name; /* "noise" */

    /* A key pair from 32 random bytes; the same bytes give the same pair. */
    void (*key_make)(const uint8_t random[32], uint8_t secret[OCTO_TRANSPORT_KEY_BYTES],
                     uint8_t key[OCTO_TRANSPORT_KEY_BYTES]);

    /* How large the block has to be; 0 if the configuration is not consistent. */
    size_t (*bytes)(const struct octo_transport_config *config);

    /* Makes an endpoint in block (aligned to 64, the caller's, any content). It stays there, and
     * holds no pointer out of the block. RANGE: a limit, an id or a list that cannot be. FULL: size
     * is below bytes(config). IDENTITY: the list gives this node another key than its secret's. (*)
     */
    enum octo_err (*init)(void *block, size_t size, const struct octo_transport_config *config,
                          octo_time_ns now, struct octo_endpoint **endpoint);

    /* Streams are numbered below this, for the host's table. */
    uint32_t (*streams)(const struct octo_endpoint *endpoint);

    /* Somebody connected. source stands for the address it came from (any hash; 0: unknown): who
     * floods is the first to lose connections. Returns the stream's number: there always is one for
     * a host that takes all events after each call; else OCTO_STREAM_NONE: close it. (*) */
    octo_stream (*accept)(struct octo_endpoint *endpoint, octo_time_ns now, uint64_t source);

    /* A CONNECT succeeded. (*) */
    void (*connected)(struct octo_endpoint *endpoint, octo_time_ns now, octo_stream stream);

    /* The stream ended, failed, or could not be connected. No CLOSE follows. (*) */
    void (*closed)(struct octo_endpoint *endpoint, octo_time_ns now, octo_stream stream);

    /* Bytes came. Returns how many were used, at least 1 unless a message waits to be taken by
     * `next`; all of them if the stream was closed meanwhile. (*) */
    uint32_t (*receive)(struct octo_endpoint *endpoint, octo_time_ns now, octo_stream stream,
                        const uint8_t *bytes, uint32_t size);

    /* The next bytes to write to the stream; 0: none, and WRITE tells when there are again. They
     * stay until `sent` has been told of them, or the stream is closed: whoever writes in the
     * background ends that when CLOSE comes, before the next call (uv_close does). */
    uint32_t (*output)(struct octo_endpoint *endpoint, octo_time_ns now, octo_stream stream,
                       const uint8_t **bytes);

    /* The first size bytes of the last `output` were taken: before that is asked again. (*) */
    void (*sent)(struct octo_endpoint *endpoint, octo_time_ns now, octo_stream stream,
                 uint32_t size);

    /* Sends a copy of a message. NOT_READY: there is no connection to that node now, or it does not
     * take that lane; FULL: its queue has no room; RANGE: too long, no such node or lane. Then
     * nothing was sent. (*) */
    enum octo_err (*send)(struct octo_endpoint *endpoint, octo_time_ns now, octo_node_id to,
                          enum octo_lane lane, const uint8_t *bytes, uint32_t size);

    /* What the host has to do or to know next; false: nothing now. */
    bool (*next)(struct octo_endpoint *endpoint, octo_time_ns now,
                 struct octo_transport_event *event);

    /* When `next` has to be called at the latest; OCTO_NEVER: only after another call. */
    octo_time_ns (*deadline)(const struct octo_endpoint *endpoint);

    /* Whether messages to the node go out in that lane. */
    bool (*up)(const struct octo_endpoint *endpoint, octo_node_id node, enum octo_lane lane);

    const struct octo_transport_counts *(*counts)(const struct octo_endpoint *endpoint);

    /* Replaces the allow-list. Nodes that are new in it are called; connections of a node that has
     * lost a key are closed, and no others. RANGE: a list that cannot be, or a node that was
     * neither in the first one nor among `later`; IDENTITY as of init. Then nothing has changed.
     * (*) */
    enum octo_err (*allow)(struct octo_endpoint *endpoint, octo_time_ns now,
                           const struct octo_transport_peer *peers, uint32_t peer_count);
};

/* octo_transport_send is `send` for a message of the kernel, in its lane. A chunk of a snapshot
 * goes by the shipping lane where both nodes have that and it has room, and comes as one of BULK.
 * (*) */
enum octo_err octo_transport_send(const struct octo_transport *transport,
                                  struct octo_endpoint *endpoint, octo_time_ns now, octo_node_id to,
                                  const uint8_t *message, uint32_t size);

OCTO_C_END

#endif
