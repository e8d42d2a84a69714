/* A bench has one server with the production transport and timeouts, whose disk never answers. A
 * drill plays its peers. They speak the wire format of docs/kernel/transport.md with an
 * implementation of Noise that shares no code with the server's. */
#ifndef OCTO_TESTS_DRILLS_SERVER_BENCH_H
#define OCTO_TESTS_DRILLS_SERVER_BENCH_H

#include "server/server.h"
#include "tests/drills/drills.h"

#define BENCH_FOUNDERS 3u
#define BENCH_TAG      (128u + BENCH_FOUNDERS)
#define BENCH_PORT     7000u
#define RECORD_BYTES   1024u /* No record of a drill is longer. */
#define HELLO_BYTES    24u   /* WELCOME has the same size. */

#define HANDSHAKE_NS (5 * OCTO_SECOND)
#define SILENCE_NS   (4 * OCTO_SECOND)
#define REDIAL_NS    OCTO_SECOND

enum { TYPE_WELCOME = 16, TYPE_PING, TYPE_PONG, TYPE_MORE = 128 };

struct cipher {
    uint8_t key[32];
    uint64_t nonce;
    bool keyed;
};

/* This is the drill's end of a connection. */
struct wire {
    bool open, connected;
    bool stalled; /* The system takes none of the bytes that the server writes. */
    octo_connection number;
    octo_node_id dialled; /* The server has dialled this node, unless it is 0. */
    char address[OCTO_END_BYTES];
    const uint8_t *writing; /* These belong to the server's write in flight. */
    uint32_t writing_size;
    uint8_t in[2 * RECORD_BYTES]; /* The server has written these, and the drill not read them. */
    uint32_t in_size;

    uint8_t h[64], ck[64], s[32], e[32], rs[32], re[32];
    struct cipher sending, receiving; /* The handshake uses the first one in both directions. */
};

/* These are the fields of HELLO. */
struct hello {
    uint64_t cluster;
    uint32_t from, to;
    uint8_t connection, tag;
    uint16_t port;
    uint8_t host;
    uint32_t incarnation;
};

struct bench {
    struct drill *drill;
    octo_node_id self, peer, third; /* These are the founders. */
    struct octo_shim_options options;
    struct octo_shim_node nodes[BENCH_FOUNDERS];
    uint8_t secrets[BENCH_FOUNDERS][32];
    struct octo_server *server;
    octo_time_ns now, deadline;
    void *transport_block;
    struct link *link; /* This carries the datagrams of a server with QUIC. */

    struct wire wires[96];
    uint32_t wire_count;
    struct wire *accepting;
    char lines[48][384]; /* These log lines and other effects have not been expected yet. */
    uint32_t line_count;
    octo_connection look_up;       /* The latest LOOK_UP had this number. */
    uint8_t message[RECORD_BYTES]; /* The latest LANE_MESSAGE began with these. */
    uint64_t refusals[OCTO_REFUSAL_COUNT], written_bytes;
    bool exited;
};

/* member_put puts a node into its slot, as a voter or as a learner. */
void member_put(struct octo_members *members, const struct octo_shim_node *node, bool votes);

/* ---- bench.c --------------------------------------------------------------------------------- */

/* bench_run runs a script on a new bench, which the script has to start. Afterwards the server must
 * have logged and counted nothing that the script did not expect. */
void bench_run(struct drill *drill, void (*script)(struct bench *bench));
/* bench_boot lets the server open its directory. bench_start also lets it listen. */
void bench_boot(struct bench *bench);
void bench_start(struct bench *bench);

/* These deliver an event, or let time pass, and then run the server until it waits. */
void bench_deliver(struct bench *bench, struct octo_server_event event);
void bench_pass(struct bench *bench, octo_time_ns span);

/* bench_saw returns true, and forgets the line, if the server has logged one that begins like this.
 * A line has the form "LEVEL EVENT FIELDS". Other effects count as lines without a level. */
bool bench_saw(struct bench *bench, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* bench_refused expects that the server has closed a wire, and has logged and counted why. */
void bench_refused(struct bench *bench, const struct wire *wire, enum octo_refusal refusal,
                   octo_node_id node, const char *detail);
/* bench_keeps returns true if the transport's memory contains a key of 32 bytes. */
bool bench_keeps(const struct bench *bench, const uint8_t *key);

/* wire_accept connects to the server from 10.0.0.`host`. wire_dialled returns the server's oldest
 * unanswered attempt to connect to a node, or NULL. */
struct wire *wire_accept(struct bench *bench, uint32_t host);
struct wire *wire_dialled(struct bench *bench, octo_node_id node);
void wire_write(struct bench *bench, struct wire *wire, const uint8_t *bytes, uint32_t size);
void wire_break(struct bench *bench, struct wire *wire);

/* link_send, of quic.c, takes a datagram from the server. */
void link_send(struct link *link, const struct octo_datagram *datagram);

/* ---- speaker.c ------------------------------------------------------------------------------- */

void record_send(struct bench *bench, struct wire *wire, const uint8_t *body, uint32_t size);

/* These functions make a record, which the caller may alter before it sends it, and return its
 * size. speak_first begins the handshake of an initiator. speak_third reads message 2 first.
 * speak_second connects a wire that the server has dialled, and reads message 1. */
uint32_t speak_first(struct bench *bench, struct wire *wire, const uint8_t *secret, uint8_t *out);
uint32_t speak_second(struct bench *bench, struct wire *wire, const uint8_t *secret, uint8_t *out);
uint32_t speak_third(struct bench *bench, struct wire *wire, const struct hello *hello,
                     uint32_t hello_size, uint8_t *out);
uint32_t speak_sealed(struct wire *wire, uint8_t type, const uint8_t *text, uint32_t size,
                      uint8_t *out);

void say(struct bench *bench, struct wire *wire, uint8_t type, const uint8_t *text, uint32_t size);
/* hear reads the next record into `text`, with its type first. It returns 0 if there is none. */
uint32_t hear(struct wire *wire, uint8_t text[RECORD_BYTES]);

/* hello_of returns the HELLO of the bench's peer. */
struct hello hello_of(const struct bench *bench, uint8_t connection, uint32_t incarnation);
/* peer_dials makes a handshake with the key of the bench's peer, up to message 3. */
struct wire *peer_dials(struct bench *bench, uint32_t host, const struct hello *hello);
/* welcome_hear checks the WELCOME on such a wire, and returns its last field. */
uint32_t welcome_hear(const struct bench *bench, struct wire *wire, uint32_t verdict);
/* peer_answers takes the server's oldest attempt to reach the peer, up to message 3. */
struct wire *peer_answers(struct bench *bench, uint8_t connection);
void welcome_say(struct bench *bench, struct wire *wire, uint32_t verdict, uint32_t last);
/* peer_comes_up completes the server's connection for messages, with that last field of WELCOME. */
struct wire *peer_comes_up(struct bench *bench, uint32_t last);

#define PEER_MESSAGE_BYTES 600u /* The peer's WELCOME accepts no longer message. */

#endif
