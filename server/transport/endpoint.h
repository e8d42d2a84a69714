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
    LINK_RPC = 2, /* RPC and SHIP: only to a node that has announced the lane */
    LINK_SHIP = 3,
    LINK_KINDS = 4,
};

/* The first byte of a record in the transport phase is either an enum record_kind or a lane.
 * RECORD_MORE is added if the message continues in the lane's next record. */
#define RECORD_MORE 0x80u
enum record_kind {
    RECORD_WELCOME = 0x10,
    RECORD_PING = 0x11,
    RECORD_PONG = 0x12,
};

#define RECORD_KIND_BYTES 1u
#define RECORD_EXTRA      (RECORD_HEADER_BYTES + RECORD_KIND_BYTES + NOISE_TAG_BYTES)
#define RECORD_TEXT_MAX   (NOISE_MESSAGE_BYTES - NOISE_TAG_BYTES - RECORD_KIND_BYTES)

#define HAND_BYTES 128u /* the longest handshake record, or reply on a link */

#define HAND_OUT_BYTES                                                         \
    232u /* The host may still be writing one such record when the next comes. \
          */

#define SILENCE_MIN_NS OCTO_MS
#define SILENCE_SHARE  4u /* this many PINGs per silence timeout */
#define BULK_PATIENCE  4u /* timeout factor for bulk links, where a PING waits longer */

enum link_state {
    LINK_FREE = 0,
    LINK_CONNECTING, /* dialed: the host is connecting */
    LINK_FIRST,      /* accepted: awaits message 1 */
    LINK_SECOND,     /* dialed: awaits message 2 */
    LINK_THIRD,      /* accepted: awaits message 3 */
    LINK_WELCOME,    /* dialed: awaits WELCOME */
    LINK_UP,
    LINK_PARTING, /* refused with a reason: closes when its output is written */
    LINK_OVER,    /* CLOSE has yet to be reported */
};

/* The events that `next` has yet to report for a link. */
#define TELL_REFUSED   (1u << 0)
#define TELL_CONNECT   (1u << 1)
#define TELL_WRITE     (1u << 2)
#define TELL_RECEIVING (1u << 3)

/* This tells the processes of one node apart. Releases up to 0.3.0 send zeros, and are refused. */
struct process_name {
    uint32_t incarnation; /* These 24 bits are drawn at each start, and are not all 0. */
    uint16_t port;        /* The process listens at this port, */
    uint8_t host;         /* on the host whose name has this hash. */
};

struct link {
    enum link_state state;
    enum link_kind kind;
    bool dialed;
    bool writing;      /* WRITE was reported, and the host has not drained the output yet */
    bool ping, pong;   /* waiting to be sent */
    bool listed;       /* in the list of links with pending events */
    uint8_t tell;      /* TELL_... */
    octo_node_id node; /* the node that was dialed or has authenticated; else 0 */
    octo_stream next;  /* the next link in that list */

    octo_time_ns since; /* when it was opened, and later when it came up */
    octo_time_ns heard; /* while up: when the last bytes arrived */
    octo_time_ns ping_at;
    octo_time_ns receiving_at; /* time of the next progress report; 0 if no message is incomplete */
    uint64_t source;
    struct process_name process; /* This is at the other end. WELCOME has only the incarnation. */
    struct transport_contest contest;
    uint8_t tag; /* on an accepted link, the tag from HELLO */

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

/* A message that arrives in several records. */
struct assembly {
    uint8_t *bytes;
    uint32_t used;
};

struct peer {
    bool known; /* in the allow-list, and not this node */
    struct queue queues[LANES];
    struct assembly assemblies[LANES];
    uint8_t *records[LINK_KINDS];     /* read buffers of its accepted links */
    octo_stream accepted[LINK_KINDS]; /* the link that uses each buffer, or none */
    octo_stream dialed[LINK_KINDS];
    octo_time_ns redial_at[LINK_KINDS];
    octo_time_ns pause[LINK_KINDS];         /* backoff after a failed attempt */
    uint32_t message_bytes_max[LINK_KINDS]; /* the longest message that it accepts */
    uint8_t turn;  /* the lane that sent the last record: KERNEL, REQUEST */
    uint8_t takes; /* bit mask of the optional lanes that it accepts; 0 while it is not connected */
    bool current;  /* Its last WELCOME had TRANSPORT_CURRENT. */
    uint32_t displaced; /* This incarnation had to give way to the one at the node's address. */
};

struct octo_endpoint {
    const struct noise_suite *suite;
    uint8_t key[NOISE_KEY_BYTES]; /* the public key of `secret` */
    uint64_t cluster_id;
    octo_node_id node_id;
    uint8_t tag;
    struct process_name process;
    uint8_t secret[NOISE_KEY_BYTES];
    uint8_t random[32];
    struct octo_transport_peer keys[OCTO_TRANSPORT_PEERS_MAX];
    uint32_t key_count;
    uint32_t message_bytes_max;
    uint32_t record_bytes_max; /* header included */
    uint32_t unproven_max;
    octo_time_ns handshake_ns, silence_ns, redial_ns, receiving_ns;
    uint32_t lanes;          /* bit mask of this node's lanes */
    uint16_t up[LINK_KINDS]; /* bit id: the link that this node has dialled is up */
    uint16_t standby;        /* These nodes are not dialled. */
    uint16_t placed;         /* nodes that have memory and links, whether or not they are listed */

    octo_time_ns due; /* no link has work before this time */
    struct peer peers[OCTO_NODES_MAX + 1];
    struct link *links;
    uint32_t link_count, dialed_count;             /* the dialed ones come first */
    uint32_t links_used;                           /* all later links have always been free */
    octo_stream first, last;                       /* the list of links with pending events */
    uint16_t gained[LINK_KINDS], lost[LINK_KINDS]; /* bit id: UP or DOWN has yet to be reported */

    uint8_t *plain;                      /* plaintext of the last record */
    struct octo_transport_event message; /* kind 0: no message is pending */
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

/* pool.c:
 * - pool_know replaces the nodes of the allow-list, and closes the links to `revoked`.
 * - pool_tick does the work that is due.
 * - link_tell queues events of a link for `next`.
 * - link_write does so for output that the host does not know of yet.
 * - link_refuse closes a link and counts the reason (NONE: it is merely no longer needed).
 * - link_end handles a link that the host has closed. */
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

/* handshake.c. handshake_begin is called when the stream is connected (dialed) or accepted.
 * handshake_record takes the next record of a link that is not up. */
void handshake_begin(struct octo_endpoint *endpoint, struct link *link);
void handshake_record(struct octo_endpoint *endpoint, struct link *link, octo_time_ns now,
                      const struct record *record);

/* duplicates.c. duplicates_claim judges an accepted link whose HELLO is valid. */
enum transport_claim duplicates_claim(struct octo_endpoint *endpoint, const struct link *link,
                                      octo_time_ns now);

/* lanes.c. lanes_record takes a record of a link that is up, and may complete endpoint->message.
 * lanes_fill turns queued messages into as many records as fit. lanes_seal appends one record to a
 * link's output: `kind`, then the `size` bytes that are already at lanes_text. It returns false if
 * the nonces are used up. */
void lanes_record(struct octo_endpoint *endpoint, struct link *link, octo_time_ns now,
                  const struct record *record);
/* lanes_progress is called when a link has consumed all bytes that have arrived. */
void lanes_progress(struct octo_endpoint *endpoint, struct link *link, octo_time_ns now);
void lanes_fill(struct octo_endpoint *endpoint, struct link *link, octo_time_ns now);
uint8_t *lanes_text(const struct link *link);
bool lanes_seal(struct link *link, uint8_t kind, uint32_t size) OCTO_MUST_USE;
/* lanes_open decrypts a record, kind included, into endpoint->plain. An error means that the record
 * is not authentic. */
enum octo_err lanes_open(struct octo_endpoint *endpoint, struct link *link,
                         const struct record *record, uint32_t *size) OCTO_MUST_USE;

#endif
