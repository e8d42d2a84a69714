/* The clients of bare kernels exchange packets with the nodes, and retry within their sessions.
 * clients.c makes them act, and packets.c carries their packets. This is private to sim/octo/. */
#ifndef OCTO_SIM_OCTO_KERNEL_CLIENTS_H
#define OCTO_SIM_OCTO_KERNEL_CLIENTS_H

#include "sim/workload/clients.h"

/* This is a request or a reply in transit. */
struct client_packet {
    octo_client_id session; /* This is the client's own name for its session. */
    octo_client_id opened;  /* The cluster gave the session this ID. */
    bool opens, closes;     /* The request opens or closes the session. */
    uint64_t sequence;
    uint64_t random, choice; /* The command of a request is generated from these. */
    struct octo_key key;     /* This orders the packet among simultaneous items. */
    uint8_t *result;         /* This points to result_short or to a large buffer of the pool. */
    uint32_t size;
    enum octo_err status;
    octo_node_id node, leader;
    octo_index index; /* A read was answered from the state at this index and log time. */
    octo_time_ns time;
    uint32_t operation; /* This is set for a read. */
    bool read;
    bool waits;     /* `node` has accepted this read and has not answered it. */
    bool abandoned; /* The node has lost its leadership and will not answer. */
    uint32_t next_free;
    uint8_t result_short[64];
};

#define PACKETS_CHUNK  32u
#define PACKETS_CHUNKS 64u

struct client_packets {
    struct client_packet *chunks[PACKETS_CHUNKS];
    uint32_t count; /* This many slots have been used. */
    uint32_t free_slot;
    uint8_t *free_large; /* A free buffer begins with a pointer to the next one. */
};

void clients_begin(struct octo_world *world);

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

/* client_hears delivers a reply to a client. */
void client_hears(struct octo_world *world, uint32_t number, const struct client_packet *packet);

void packets_init(struct client_packets *packets);
/* packets_request sends the client's current attempt to its target, with an extra delay of `late`.
 * `copy` marks a duplicate. packets_aside sends a read to a second node as well. packets_close asks
 * the target to close the client's session. */
void packets_request(struct octo_world *world, uint32_t number, bool copy, octo_time_ns late);
void packets_aside(struct octo_world *world, uint32_t number, octo_node_id node);
void packets_close(struct octo_world *world, uint32_t number);

/* Client number n has the sessions n + 1, n + 1001, n + 2001 and so on. */
#define CLIENT_SESSION_STEP 1000u

static inline uint32_t client_number(octo_client_id session)
{
    return (uint32_t)((session - 1) % CLIENT_SESSION_STEP);
}

#endif
