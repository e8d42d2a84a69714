/* The clients of bare kernels exchange packets with the nodes, and retry within their sessions.
 * clients.c makes them act, and packets.c carries their packets. This is private to sim/octo/. */
#ifndef OCTO_SIM_OCTO_KERNEL_CLIENTS_H
#define OCTO_SIM_OCTO_KERNEL_CLIENTS_H

#include "sim/workload/clients.h"

/* A request or a reply on its way. */
struct client_packet {
    octo_client_id session; /* as the client calls it */
    octo_client_id opened;  /* the id that the cluster gave it; reply to `opens`: has given */
    bool opens;             /* the request for it */
    bool closes;            /* the request to forget it */
    uint64_t sequence;
    uint64_t random, choice; /* request: its command */
    struct octo_key key;     /* of the last decision before it was filled in: for the queue */
    uint8_t *result;         /* reply: result_short, or a buffer of packets->large */
    uint32_t size;
    enum octo_err status;
    octo_node_id node, leader;
    octo_index index; /* reply to a read: of the state that gave it, and at which log time */
    octo_time_ns time;
    uint32_t operation; /* of a read */
    bool read;
    bool waits;     /* a read that node `node` has taken */
    bool abandoned; /* no answer: the node leads no more */
    uint32_t next_free;
    uint8_t result_short[64];
};

#define PACKETS_CHUNK  32u
#define PACKETS_CHUNKS 64u

struct client_packets {
    struct client_packet *chunks[PACKETS_CHUNKS];
    uint32_t count; /* slots ever used */
    uint32_t free_slot;
    uint8_t *free_large; /* the first bytes of a free buffer point at the next one */
};

/* clients_begin starts the clients, and clients_continue wakes those that ran out of operations. */
void clients_begin(struct octo_world *world);
void clients_continue(struct octo_world *world);

/* These handle the items CLIENT, REQUEST and REPLY. clients_packet_key returns the key of a packet
 * in transit. */
void clients_item(struct octo_world *world, uint32_t number, uint64_t generation);
void clients_request_arrives(struct octo_world *world, uint32_t slot);
void clients_reply_arrives(struct octo_world *world, uint32_t slot);
const struct octo_key *clients_packet_key(const struct octo_world *world, uint32_t slot);

/* These execute the effects REPLY, SESSION, READ and ABANDONED. */
void clients_reply(struct octo_world *world, octo_node_id from, const struct octo_effect *effect);
void clients_session(struct octo_world *world, octo_node_id from, const struct octo_effect *effect);
void clients_read(struct octo_world *world, octo_node_id from, const struct octo_effect *effect);
void clients_abandoned(struct octo_world *world, octo_node_id from);

/* clients_forgotten drops the requests that the process of a node had accepted. */
void clients_forgotten(struct octo_world *world, octo_node_id node);

/* clients_read_command returns the command of an accepted read. It is valid until the next command
 * is made. */
struct octo_buffer clients_read_command(const struct octo_world *world, uint64_t id);

/* client_hears takes the answer that reached client number `number`. */
void client_hears(struct octo_world *world, uint32_t number, const struct client_packet *packet);

/* packets.c: the present attempt of client number `number` goes to its target, `late` beyond the
 * usual; copy says that it is the second of two. */
void packets_request(struct octo_world *world, uint32_t number, bool copy, octo_time_ns late);
/* packets_aside: the present attempt, a read, goes to another node, too. */
void packets_aside(struct octo_world *world, uint32_t number, octo_node_id node);
void packets_init(struct client_packets *packets);

/* Client number n has sessions n + 1, n + 1001, n + 2001 … */
#define CLIENT_SESSION_STEP 1000u

/* packets_close has node `target` of client number `number` forget its opened session. */
void packets_close(struct octo_world *world, uint32_t number);

static inline uint32_t client_number(octo_client_id session)
{
    return (uint32_t)((session - 1) % CLIENT_SESSION_STEP);
}

#endif
