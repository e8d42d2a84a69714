/* This is the interface of a transport, which carries messages between nodes and authenticates
 * their senders.
 *
 * An endpoint is one node's side of the transport, for all of its peers. It decides which peers to
 * connect to, how many connections to use and when to reconnect. It also authenticates peers, and
 * queues, fragments and encrypts messages. It uses no socket, clock or heap. Its host, which is the
 * simulator or a real node, moves the bytes of numbered streams (one TCP connection each) and
 * supplies the time. A struct octo_transport is one implementation; server/transport/ provides
 * Noise over TCP.
 *
 * The host runs this loop after every call that is marked with (*):
 *
 *     while (transport->next(endpoint, now, &event))
 *         handle(&event);                         // CONNECT, CLOSE, WRITE, UP, DOWN, MESSAGE
 *     ...arm a timer for transport->deadline(endpoint), which runs the same loop...
 *
 * It runs this loop for the bytes that it receives on a stream:
 *
 *     while (size > 0) {
 *         uint32_t used = transport->receive(endpoint, now, stream, bytes, size);
 *         bytes += used, size -= used;
 *         while (transport->next(endpoint, now, &event)) handle(&event);
 *     }
 *
 * This interface identifies nodes by their slots (octo_slot). The key determines which node
 * currently occupies a slot.
 *
 * An endpoint may lose messages when a connection breaks or a queue is full, which the kernel
 * tolerates. It never alters, duplicates or fabricates a message, and it preserves the order within
 * each lane.
 */
#ifndef OCTO_KERNEL_TRANSPORT_H
#define OCTO_KERNEL_TRANSPORT_H

#include "kernel/base.h"

OCTO_C_BEGIN

/* A lane is a logical channel. A message in one lane does not have to wait for the whole of a long
 * message in another. BULK, RPC and SHIP use separate connections, so they never delay KERNEL and
 * REQUEST. The lanes RPC and SHIP exist only between nodes that both enable them in their
 * configuration. */
enum octo_lane {
    OCTO_LANE_KERNEL = 1,  /* This carries kernel messages (OCTO_EFFECT_SEND). */
    OCTO_LANE_REQUEST = 2, /* This carries client requests to the leader, and the replies. */
    OCTO_LANE_BULK = 3,    /* This carries long kernel messages that can wait: snapshots. */
    OCTO_LANE_RPC = 4,     /* This carries the application's RPCs (kernel/rpc/). */
    OCTO_LANE_SHIP = 5,    /* This carries the application's bulk data. */
};

#define OCTO_LANE_COUNT 6u /* The count includes 0, which is not a lane. */

/* octo_lane_of returns the lane of a kernel message, which is KERNEL or BULK. */
enum octo_lane octo_lane_of(const uint8_t *message, uint32_t size);

/* The table lists the reasons for rejecting a connection or data received on it, as (name, word,
 * text). */
#define OCTO_REFUSALS(R)                                                                         \
    R(FLOOD, "flood", "too many unauthenticated connections")                                    \
    R(GREETING, "greeting", "does not speak this protocol")                                      \
    R(VERSION, "version", "speaks no version of the protocol that this node speaks")             \
    R(SLOW, "slow", "took too long to show who it is")                                           \
    R(STRANGER, "stranger", "its key is not in the list of peers")                               \
    R(WRONG_KEY, "wrong-key", "the key at this address is unknown, or belongs to another node")  \
    R(CLUSTER, "cluster", "belongs to another cluster")                                          \
    R(IDENTITY, "identity", "its node ID does not match its key")                                \
    R(ALTERED, "altered", "a record was altered, repeated, left out or forged")                  \
    R(OVERSIZED, "oversized", "a record or a message is longer than allowed")                    \
    R(TRUNCATED, "truncated", "the connection ended within a record")                            \
    R(MALFORMED, "malformed", "a record is authentic, but makes no sense")                       \
    R(SENDER, "sender", "a message names another sender or receiver than its connection")        \
    R(UNWELCOME, "unwelcome",                                                                    \
      "closed the connection during the handshake: it ended, or its list lacks this node's key") \
    R(SILENT, "silent", "said nothing for too long")

enum octo_refusal {
    OCTO_REFUSAL_NONE = 0,
#define OCTO_REFUSAL_ENUM(name, word, text) OCTO_REFUSAL_##name,
    OCTO_REFUSALS(OCTO_REFUSAL_ENUM)
#undef OCTO_REFUSAL_ENUM
        OCTO_REFUSAL_COUNT,
};

/* These functions return the word of a reason (such as "wrong-key", for counters) and its text. The
 * strings are static, and are "" for NONE. */
const char *octo_refusal_word(enum octo_refusal refusal);
const char *octo_refusal_text(enum octo_refusal refusal);

#define OCTO_TRANSPORT_KEY_BYTES 32u

/* This authorizes a key for a node. A node may have several keys during key rotation, but each key
 * belongs to one node. */
struct octo_transport_peer {
    octo_node_id node_id;
    uint8_t key[OCTO_TRANSPORT_KEY_BYTES]; /* This is the public key. */
};

#define OCTO_TRANSPORT_PEERS_MAX (4 * OCTO_NODES_MAX)

struct octo_transport_config {
    uint64_t cluster_id;                      /* This is the same ID as in octo_config. */
    octo_node_id node_id;                     /* This is the local node. */
    uint8_t secret[OCTO_TRANSPORT_KEY_BYTES]; /* This is the local node's private key. */
    /* A real node takes these bytes from the system's random generator at each start. The simulator
     * derives them from the seed. */
    uint8_t random[32];
    /* This is the allow-list, which init copies. It may contain this node's own key; the node does
     * not connect to itself. */
    const struct octo_transport_peer *peers;
    uint32_t peer_count;

    /* This limits the size of a message in any lane (64 bytes .. 1 GiB). */
    uint32_t message_bytes_max;
    /* This limits the bytes queued in one lane to one node. 0 selects four messages of the maximum
     * size. A message that does not fit is rejected. */
    uint32_t queue_bytes;
    /* This limits the accepted connections that are not yet authenticated. 0 selects 32. */
    uint32_t unproven_max;
    octo_time_ns handshake_ns; /* This is the handshake timeout. 0 selects 5 s. */
    /* A connection that receives nothing for this long counts as broken. 0 selects 4 s. */
    octo_time_ns silence_ns;
    /* This is the longest delay between connection attempts. 0 selects 1 s. */
    octo_time_ns redial_ns;
    /* This enables the optional lanes, as the bits 1u << OCTO_LANE_RPC and 1u << OCTO_LANE_SHIP. */
    uint32_t lanes;
    /* `allow` may later add these nodes, given as bits 1u << id. The block reserves memory for
     * them, which is not touched until then. */
    uint32_t later;
    /* If this is not 0, the endpoint reports RECEIVING at this interval. */
    octo_time_ns receiving_ns;
    /* Peers receive this byte with each message of this node. Its meaning is up to the host. */
    uint8_t tag;
};

/* Streams are numbered 0 .. streams() - 1. A number is reused after its stream has closed. */
typedef uint32_t octo_stream;
#define OCTO_STREAM_NONE UINT32_MAX

enum octo_transport_event_kind {
    /* Connect `stream` to the address of `node`. Then call `connected`, or `closed` on failure. */
    OCTO_TRANSPORT_CONNECT = 1,
    /* Close `stream` immediately, without calling `closed`. The next event may reuse its number. If
     * `refusal` is not NONE, it gives the reason, which the host should count and log. */
    OCTO_TRANSPORT_CLOSE = 2,
    /* `stream` has bytes to write. Call `output` until it returns 0. */
    OCTO_TRANSPORT_WRITE = 3,
    /* Messages can now be sent to `node`. `lane` is KERNEL (which includes REQUEST), RPC or
     * SHIP. */
    OCTO_TRANSPORT_UP = 4,
    /* Messages can no longer be sent to `node` in `lane`. Recent messages may have been lost. */
    OCTO_TRANSPORT_DOWN = 5,
    /* A message from `node` has arrived. Its bytes are valid until the next call of `next` or
     * `receive`, and `send` may be called in the meantime. */
    OCTO_TRANSPORT_MESSAGE = 6,
    /* One message was rejected and dropped. The connection stays open. */
    OCTO_TRANSPORT_REFUSED = 7,
    /* Bytes of kernel messages or requests from `node` keep arriving, and the connection has had an
     * incomplete message for receiving_ns. Pass this on as OCTO_EVENT_RECEIVING. */
    OCTO_TRANSPORT_RECEIVING = 8,
};

struct octo_transport_event {
    enum octo_transport_event_kind kind;
    octo_stream stream; /* This is set for CONNECT, CLOSE, WRITE, MESSAGE and REFUSED. */
    octo_node_id node;  /* This is 0 if the node is unknown. */
    /* This is set for MESSAGE, UP and DOWN. For CONNECT, it is the first lane that the connection
     * serves, for logging. */
    enum octo_lane lane;
    const uint8_t *bytes; /* This is set for MESSAGE. */
    uint32_t size;
    enum octo_refusal refusal; /* This is set for CLOSE and REFUSED. */
    /* For the refusal CLUSTER, this is the peer's cluster ID. For IDENTITY, it is the node ID that
     * the peer claims, and for VERSION, it is the peer's protocol version. */
    uint64_t detail;
    /* For STRANGER and WRONG_KEY, this is the key that the peer presented. */
    uint8_t key[OCTO_TRANSPORT_KEY_BYTES];
    /* For MESSAGE, this is the `tag` of the sender. It is 0 if the sender is too old to have one.
     */
    uint8_t tag;
};

/* These counters start at init. */
struct octo_transport_counts {
    uint64_t refusals[OCTO_REFUSAL_COUNT];
    uint64_t handshakes; /* This counts completed handshakes in both directions. */
    uint64_t messages_sent, messages_received;
    /* This counts messages for which `send` returned FULL or NOT_READY, or whose connection
     * broke. */
    uint64_t messages_dropped;
    uint64_t bytes_sent, bytes_received; /* These count the bytes on the wire. */
};

struct octo_endpoint; /* The implementation defines this and stores it in the caller's block. */

struct octo_transport {
    const char *name; /* An example is "noise". */

    /* key_make derives a key pair from 32 random bytes. The same bytes give the same pair. */
    void (*key_make)(const uint8_t random[32], uint8_t secret[OCTO_TRANSPORT_KEY_BYTES],
                     uint8_t key[OCTO_TRANSPORT_KEY_BYTES]);

    /* bytes returns the required size of the block, or 0 if the configuration is invalid. */
    size_t (*bytes)(const struct octo_transport_config *config);

    /* init creates an endpoint in `block`. The caller owns the block, which must be aligned to 64
     * bytes, may have any contents, and must not move. The endpoint keeps no pointers to memory
     * outside the block. (*)
     *
     * The errors are:
     * - RANGE: a limit, an ID or the allow-list is invalid.
     * - FULL: `size` is less than bytes(config).
     * - IDENTITY: the key that the allow-list gives for this node does not match its private
     *   key.
     */
    enum octo_err (*init)(void *block, size_t size, const struct octo_transport_config *config,
                          octo_time_ns now, struct octo_endpoint **endpoint);

    /* streams returns the number of streams, so that the host can size its table. */
    uint32_t (*streams)(const struct octo_endpoint *endpoint);

    /* accept reports an incoming connection and returns its stream number. `source` is any hash of
     * the remote address, or 0 if it is unknown. A source that floods the node loses its
     * connections first. A stream is always available if the host processes all events after each
     * call. Otherwise the result may be OCTO_STREAM_NONE, and the host must close the connection.
     * (*) */
    octo_stream (*accept)(struct octo_endpoint *endpoint, octo_time_ns now, uint64_t source);

    /* connected reports that a CONNECT succeeded. (*) */
    void (*connected)(struct octo_endpoint *endpoint, octo_time_ns now, octo_stream stream);

    /* closed reports that the stream ended, failed or could not connect. No CLOSE event follows.
     * (*) */
    void (*closed)(struct octo_endpoint *endpoint, octo_time_ns now, octo_stream stream);

    /* receive processes bytes from a stream and returns how many it consumed. It consumes at least
     * one byte, unless a message is waiting to be fetched with `next`. It consumes all bytes if the
     * stream has been closed in the meantime. (*) */
    uint32_t (*receive)(struct octo_endpoint *endpoint, octo_time_ns now, octo_stream stream,
                        const uint8_t *bytes, uint32_t size);

    /* output sets *bytes to the next bytes to write to the stream and returns their number. If it
     * returns 0, a WRITE event signals when there are more. The bytes are valid until `sent`
     * reports them or the stream is closed. A host that writes asynchronously must cancel the write
     * when it gets CLOSE, before its next call; uv_close does that. */
    uint32_t (*output)(struct octo_endpoint *endpoint, octo_time_ns now, octo_stream stream,
                       const uint8_t **bytes);

    /* sent reports that the first `size` bytes of the last `output` were written. Call it before
     * calling `output` again. (*) */
    void (*sent)(struct octo_endpoint *endpoint, octo_time_ns now, octo_stream stream,
                 uint32_t size);

    /* send queues a copy of a message. (*)
     *
     * After an error, nothing was sent. The errors are:
     * - NOT_READY: the node is not connected, or has not enabled the lane.
     * - FULL: the queue is full.
     * - RANGE: the message is too long, or the node or lane does not exist.
     */
    enum octo_err (*send)(struct octo_endpoint *endpoint, octo_time_ns now, octo_node_id to,
                          enum octo_lane lane, const uint8_t *bytes, uint32_t size);

    /* next returns the next event for the host, or false if there is none now. */
    bool (*next)(struct octo_endpoint *endpoint, octo_time_ns now,
                 struct octo_transport_event *event);

    /* deadline returns the latest time at which `next` must be called. OCTO_NEVER means that this
     * is needed only after another call. */
    octo_time_ns (*deadline)(const struct octo_endpoint *endpoint);

    /* up returns true if messages can be sent to the node in this lane. */
    bool (*up)(const struct octo_endpoint *endpoint, octo_node_id node, enum octo_lane lane);

    const struct octo_transport_counts *(*counts)(const struct octo_endpoint *endpoint);

    /* allow replaces the allow-list. The endpoint connects to newly listed nodes. It closes the
     * connections of each node that has lost a key, and no others. (*)
     *
     * After an error, nothing has changed. The errors are:
     * - RANGE: the list is invalid, or contains a node that was neither in the initial list nor in
     *   `later`.
     * - IDENTITY: the meaning is the same as for init.
     */
    enum octo_err (*allow)(struct octo_endpoint *endpoint, octo_time_ns now,
                           const struct octo_transport_peer *peers, uint32_t peer_count);

    /* standby closes the connections that the endpoint has dialled to a set of nodes, given as bits
     * 1u << id, and does not dial them until a later call leaves them out. It still accepts their
     * connections. Only a server that also uses QUIC needs this member. (*) */
    void (*standby)(struct octo_endpoint *endpoint, octo_time_ns now, uint32_t nodes);
};

/* octo_transport_send sends a kernel message in the appropriate lane and returns the errors of
 * `send`. A snapshot chunk uses the SHIP lane if both nodes have enabled it and its queue has
 * space. The receiver sees such a chunk as a BULK message. (*) */
enum octo_err octo_transport_send(const struct octo_transport *transport,
                                  struct octo_endpoint *endpoint, octo_time_ns now, octo_node_id to,
                                  const uint8_t *message, uint32_t size);

OCTO_C_END

#endif
