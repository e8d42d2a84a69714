/* A node's endpoint from the inside. Private to server/transport/.
 *
 * To every other node there are two *links* that this node dials and sends by:
 * one for the lanes KERNEL and REQUEST, one for BULK; and one more for each of
 * RPC and SHIP, if both nodes want that lane. What the other node sends comes by
 * links that it dialed. So nobody has to agree on which of two
 * connections to keep, and what comes back on a link is short: the handshake's
 * answers and PONG.
 *
 * Files: endpoint.c (memory, events, the transport's functions), pool.c (who is
 * called when, who is let in, who is closed), handshake.c (who is there),
 * lanes.c (records of the lanes, both ways), duplicates.c (two processes with one key), noise.c,
 * record.c, queue.c and key.c.
 */
#ifndef OCTO_SERVER_TRANSPORT_ENDPOINT_H
#define OCTO_SERVER_TRANSPORT_ENDPOINT_H

#include "server/transport/config.h"
#include "server/transport/duplicates.h"
#include "server/transport/noise.h"
#include "server/transport/queue.h"
#include "server/transport/record.h"
#include "server/transport/transport.h"

#define LANES (OCTO_LANE_COUNT - 1u) /* numbered from 1 */

enum link_kind {
    LINK_MESSAGES = 0, /* lanes KERNEL and REQUEST */
    LINK_BULK = 1,
    LINK_RPC = 2, /* this one and the next: only to a node that has said that it takes the lane */
    LINK_SHIP = 3,
    LINK_KINDS = 4,
};

/* What a record of the transport phase begins with: a lane, and whether its
 * message goes on in the next record of the lane; or one of the others. */
#define RECORD_MORE 0x80u
enum record_kind {
    RECORD_WELCOME = 0x10,
    RECORD_PING = 0x11,
    RECORD_PONG = 0x12,
};

#define RECORD_KIND_BYTES 1u
#define RECORD_EXTRA      (RECORD_HEADER_BYTES + RECORD_KIND_BYTES + NOISE_TAG_BYTES)
#define RECORD_TEXT_MAX   (NOISE_MESSAGE_BYTES - NOISE_TAG_BYTES - RECORD_KIND_BYTES)

#define HAND_BYTES                                                               \
    128u /* the longest record of a handshake, and whatever comes back on a link \
          */

#define HAND_OUT_BYTES                                                         \
    232u /* The host may still be writing one such record when the next comes. \
          */

#define SILENCE_MIN_NS OCTO_MS
#define SILENCE_SHARE  4u /* a PING every so many parts of the silence that breaks a link */
#define BULK_PATIENCE  4u /* so many times longer on a bulk link: a PING waits behind more */

enum link_state {
    LINK_FREE = 0,
    LINK_CONNECTING, /* dialed: the host connects */
    LINK_FIRST,      /* accepted: message 1 has to come */
    LINK_SECOND,     /* dialed: message 2 */
    LINK_THIRD,      /* accepted: message 3 */
    LINK_WELCOME,    /* dialed: whether this node is welcome */
    LINK_UP,
    LINK_PARTING, /* refused by name: closes when its output is written */
    LINK_OVER,    /* CLOSE has to be told */
};

/* What `next` has to tell of a link. */
#define TELL_REFUSED   (1u << 0)
#define TELL_CONNECT   (1u << 1)
#define TELL_WRITE     (1u << 2)
#define TELL_RECEIVING (1u << 3)

/* This tells the processes of one node apart. Releases up to 0.3.0 send zeros. */
struct process_name {
    uint32_t incarnation; /* These 24 bits are drawn at each start, and are not all 0. */
    uint16_t port;        /* The process listens at this port, */
    uint8_t host;         /* on the host whose name has this hash. */
};

struct link {
    enum link_state state;
    enum link_kind kind;
    bool dialed;
    bool writing;      /* the host was told to take output, and was not told yet that
                          there is none */
    bool ping, pong;   /* have to be sent */
    bool listed;       /* in the list of links that have something to tell */
    uint8_t tell;      /* TELL_... */
    octo_node_id node; /* whom it was dialed to; who proved to be there; else 0 */
    octo_stream next;  /* in that list */

    octo_time_ns since; /* it was begun, then: it has been up */
    octo_time_ns heard; /* up: when the last bytes came */
    octo_time_ns ping_at;
    octo_time_ns receiving_at; /* It reports progress then; 0 if no message is incomplete. */
    uint64_t source;
    struct process_name process; /* This is at the other end. WELCOME has only the incarnation. */
    struct transport_contest contest;
    uint8_t tag; /* On an accepted link, this is what HELLO said. */

    enum octo_refusal refusal;
    uint64_t detail;

    struct noise_handshake handshake;
    struct noise_cipher sending, receiving;
    struct record_reader in;
    uint8_t *out;
    uint32_t out_capacity, out_used, out_sent;
    uint8_t hand_in[HAND_BYTES];
    uint8_t hand_out[HAND_OUT_BYTES];
};

/* A message that comes in several records. */
struct assembly {
    uint8_t *bytes;
    uint32_t used;
};

struct peer {
    bool known; /* in the list, and not this node */
    struct queue queues[LANES];
    struct assembly assemblies[LANES];
    uint8_t *records[LINK_KINDS];     /* buffers of its accepted links' readers */
    octo_stream accepted[LINK_KINDS]; /* who has them; or none */
    octo_stream dialed[LINK_KINDS];
    octo_time_ns redial_at[LINK_KINDS];
    octo_time_ns pause[LINK_KINDS];         /* until the next attempt after one that fails */
    uint32_t message_bytes_max[LINK_KINDS]; /* what it takes */
    uint8_t turn;  /* the lane that sent the last record: KERNEL, REQUEST */
    uint8_t takes; /* of the lanes that not all nodes have, as bits; 0 while it is not connected */
    bool takes_newest;  /* Its release lets any new connection replace a node's present one. */
    uint32_t displaced; /* This incarnation had to give way to the one at the node's address. */
};

struct octo_endpoint {
    const struct noise_suite *suite;
    uint8_t key[NOISE_KEY_BYTES]; /* This is the public key of `secret`. */
    uint64_t cluster_id;
    octo_node_id node_id;
    uint8_t tag;
    struct process_name process;
    octo_time_ns yields_until; /* Until then, no peer with `takes_newest` is dialled. */
    uint8_t secret[NOISE_KEY_BYTES];
    uint8_t random[32];
    struct octo_transport_peer keys[OCTO_TRANSPORT_PEERS_MAX];
    uint32_t key_count;
    uint32_t message_bytes_max;
    uint32_t record_bytes_max; /* header included */
    uint32_t unproven_max;
    octo_time_ns handshake_ns, silence_ns, redial_ns, receiving_ns;
    uint32_t lanes;   /* those that this node has, as bits */
    uint16_t standby; /* These nodes are not dialled. */
    uint16_t placed;  /* nodes that have memory and links, in the list or not */

    octo_time_ns due; /* no link has anything to do before */
    struct peer peers[OCTO_NODES_MAX + 1];
    struct link *links;
    uint32_t link_count, dialed_count; /* the dialed ones come first */
    octo_stream first, last;           /* the list of links that have something to tell */
    uint16_t gained[LINK_KINDS], lost[LINK_KINDS]; /* bit id: UP or DOWN has to be told */

    uint8_t *plain;                      /* the last record's text */
    struct octo_transport_event message; /* kind 0: none waits */
    struct octo_transport_counts counts;
};

/* ---- Calls between the files
 * ----------------------------------------------------------------- */

static inline struct queue *peer_queue(struct peer *peer, enum octo_lane lane)
{
    return &peer->queues[lane - 1];
}

#define LANES_ALWAYS (1u << OCTO_LANE_KERNEL | 1u << OCTO_LANE_REQUEST | 1u << OCTO_LANE_BULK)
#define LANES_WANTED (1u << OCTO_LANE_RPC | 1u << OCTO_LANE_SHIP)

static inline enum link_kind lane_kind(enum octo_lane lane)
{
    return lane <= OCTO_LANE_REQUEST ? LINK_MESSAGES
                                     : (enum link_kind)(lane - OCTO_LANE_BULK + LINK_BULK);
}

/* The first of the lanes that a link carries. */
static inline enum octo_lane kind_lane(enum link_kind kind)
{
    return kind == LINK_MESSAGES ? OCTO_LANE_KERNEL
                                 : (enum octo_lane)(kind - LINK_BULK + OCTO_LANE_BULK);
}

static inline bool lanes_have(uint32_t lanes, enum link_kind kind)
{
    return (lanes >> kind_lane(kind) & 1) != 0;
}

/* endpoint_init is `init` of struct octo_transport, with the given cryptographic functions. */
enum octo_err endpoint_init(const struct noise_suite *suite, void *block, size_t size,
                            const struct octo_transport_config *config, octo_time_ns now,
                            struct octo_endpoint **endpoint) OCTO_MUST_USE;

/* pool.c. pool_know: these are the nodes of the list from now on, and links to `revoked` end.
 * pool_tick does what is due. link_tell puts a link on the list of
 * those that `next` tells of; link_write does if it has output that the host
 * does not know of. link_refuse closes a link and counts why (NONE: it is
 * merely not needed any more); link_end is for one that the host closed. */
void pool_begin(struct octo_endpoint *endpoint, octo_time_ns now);
void pool_know(struct octo_endpoint *endpoint, octo_time_ns now, uint32_t nodes, uint32_t revoked);
void pool_standby(struct octo_endpoint *endpoint, octo_time_ns now, uint32_t nodes);
void pool_tick(struct octo_endpoint *endpoint, octo_time_ns now);
void pool_due(struct octo_endpoint *endpoint, octo_time_ns time);
void pool_takes(struct octo_endpoint *endpoint, octo_node_id node, octo_time_ns now,
                uint32_t lanes);
octo_stream pool_accept(struct octo_endpoint *endpoint, octo_time_ns now, uint64_t source);
octo_stream link_stream(const struct octo_endpoint *endpoint, const struct link *link);
void link_tell(struct octo_endpoint *endpoint, struct link *link, uint8_t tell);
void link_write(struct octo_endpoint *endpoint, struct link *link);
void link_refuse(struct octo_endpoint *endpoint, struct link *link, octo_time_ns now,
                 enum octo_refusal refusal, uint64_t detail);
void link_end(struct octo_endpoint *endpoint, struct link *link, octo_time_ns now);
void link_up(struct octo_endpoint *endpoint, struct link *link, octo_time_ns now);

/* handshake.c. handshake_begin: the stream is connected (dialed) or was
 * accepted. handshake_record: the next record of a link that is not up. */
void handshake_begin(struct octo_endpoint *endpoint, struct link *link);
void handshake_record(struct octo_endpoint *endpoint, struct link *link, octo_time_ns now,
                      const struct record *record);

/* duplicates.c. duplicates_claim judges an accepted link whose HELLO is valid. duplicates_foreign
 * returns true if another process than that of the link answers at its node's address.
 * duplicates_yield follows the news that this process is such a one: for a while, it stays away
 * from the peers at which it would displace the real node. */
enum transport_claim duplicates_claim(struct octo_endpoint *endpoint, const struct link *link,
                                      octo_time_ns now);
bool duplicates_foreign(const struct octo_endpoint *endpoint, const struct link *link);
void duplicates_yield(struct octo_endpoint *endpoint, octo_time_ns now);

/* lanes.c. lanes_record: a record of a link that is up; it may complete
 * endpoint->message. lanes_fill makes records of what waits, as many as there
 * is room for. lanes_seal appends one to a link's output: kind, then size bytes
 * that already stand at lanes_text; false if the nonces are used up. */
void lanes_record(struct octo_endpoint *endpoint, struct link *link, octo_time_ns now,
                  const struct record *record);
/* lanes_progress is called when a link has consumed all bytes that have arrived. */
void lanes_progress(struct octo_endpoint *endpoint, struct link *link, octo_time_ns now);
void lanes_fill(struct octo_endpoint *endpoint, struct link *link, octo_time_ns now);
uint8_t *lanes_text(const struct link *link);
bool lanes_seal(struct link *link, uint8_t kind, uint32_t size) OCTO_MUST_USE;
/* The text of a record, kind included, at endpoint->plain. Not OK: not
 * authentic. */
enum octo_err lanes_open(struct octo_endpoint *endpoint, struct link *link,
                         const struct record *record, uint32_t *size) OCTO_MUST_USE;

#endif
