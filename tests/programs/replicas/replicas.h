/* A tiny replicated set with Raft's elections, for test_replicas.py. It stands in for the programs
 * of `--init cluster` at a fraction of their cost, and has the mistake that $MISTAKE names.
 *
 * A node applies an entry as soon as it has it. One whose latest entry is not in the leader's short
 * log gets a snapshot. Each TCP connection has at most one request under way. */
#ifndef OCTO_TESTS_PROGRAMS_REPLICAS_H
#define OCTO_TESTS_PROGRAMS_REPLICAS_H

#include <stddef.h>
#include <stdint.h>

#define PORT         7000
#define HOSTS        16 /* The host nK has the address 10.0.0.K. A member's ID is K modulo this. */
#define ELEMENTS_MAX 4000
#define LOG_MAX      64

/* clang-format off */
enum kind {
    READ, ADD, REMOVE, JOIN, LEAVE,    /* These go through the log, */
    LOCAL, STATUS, COMPACT, TRANSFER,  /* these are for one node, */
    CAMPAIGN, APPEND, SNAPSHOT,        /* and these come from peers. */
    DONE, REFUSED,
};
/* clang-format on */

struct position {
    int32_t term, index;
};

struct entry {
    int32_t term, kind, value, wall_s;
};

struct replica {
    struct position last;
    int32_t wall_s;   /* of the latest entry */
    int32_t revision; /* This counts the additions and removals, */
    int32_t epoch;    /* and this the changes of members. */
    int32_t members[HOSTS];
    int32_t count, elements[ELEMENTS_MAX];
};

struct message {
    int32_t size, kind, term, from, to, wall_s;
    int32_t value; /* of a client's request; in an answer, the number of entries or the readiness */
    int32_t epoch; /* A change of members counts only in the present one, so none arrives late. */
    int32_t leader;     /* as far as the sender knows */
    struct position at; /* of the sender, or the one that the entries follow */
    union {
        struct entry entries[LOG_MAX];
        struct replica replica;
    };
};

#define HEADER_BYTES ((int32_t)offsetof(struct message, entries))

/* What a node keeps on its disk. */
struct durable {
    uint32_t checksum, serial;
    int32_t id, term, vote, saved_s;
    struct replica replica;
};

static inline int32_t replica_bytes(const struct replica *replica)
{
    return (int32_t)offsetof(struct replica, elements) + 4 * replica->count;
}

/* disk.c. An error ends the process. disk_load returns false on a new disk. disk_rewrite makes a
 * new file, and has to come before the first disk_save. */
bool disk_load(struct durable *state);
void disk_rewrite(struct durable *state);
void disk_save(struct durable *state);

/* client.c. dial returns a socket or -1. `flags` are those of the socket's type. */
int dial(int host, int flags);
bool message_send(int fd, const struct message *message);
/* Returns the hosts of $OCTO_MEMBERS, as bits. */
uint32_t hosts_in_service(void);

/* server.c */
[[noreturn]] void serve(void);

#endif
