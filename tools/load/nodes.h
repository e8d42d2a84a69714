/* Tracks which nodes are up, and which one is the leader. Each node is polled a few times a second,
 * on a dedicated connection. */
#ifndef OCTO_TOOLS_LOAD_NODES_H
#define OCTO_TOOLS_LOAD_NODES_H

#include "tools/load/link.h"
#include "tools/load/tally.h"

#define NODE_WHY_BYTES 200u

/* The commands that every connection sends first: the password, the read mode and PING. */
struct login {
    struct load_bytes bytes;
    const char *commands[3];
    uint32_t count;
};

/* login_take takes one answer to those commands. *left counts the answers that are still to come.
 * On an error, it fills `why` and returns false. */
bool login_take(const struct login *login, const struct answer *answer, uint32_t *left,
                char why[NODE_WHY_BYTES]);

enum node_state {
    NODE_UNTRIED = 0,
    NODE_UP = 1,
    NODE_DOWN = 2, /* unreachable or silent */
};

struct node {
    struct nodes *nodes;
    const struct load_address *address;
    struct link *link;
    uint32_t greetings; /* answers to the login that are still to come */
    uint32_t replies;   /* answers to INFO, likewise */
    uint64_t asked;     /* when INFO was last sent, or the connection began */
    enum node_state state;
    bool leads;
    uint64_t term;            /* reported by octod */
    char why[NODE_WHY_BYTES]; /* why it is down */

    /* For the report. */
    uint64_t ok;     /* successful operations */
    uint64_t broken; /* broken client connections */
    struct gap gap;  /* the longest gap between answers of any kind */
};

struct nodes {
    uv_loop_t *loop;
    const struct load_options *options;
    struct login login;
    struct node items[LOAD_NODES_MAX];
    uint32_t count;
    struct node *leader; /* NULL: none is known */
    uint32_t epoch;      /* increases when a client might choose a different node than before */
};

void nodes_init(struct nodes *nodes, uv_loop_t *loop, const struct load_options *options);
void nodes_close(struct nodes *nodes);

/* nodes_tick polls the nodes that are due. Call it a few dozen times a second. */
void nodes_tick(struct nodes *nodes, uint64_t now);

/* nodes_count counts the nodes in a state. */
uint32_t nodes_count(const struct nodes *nodes, enum node_state state);

/* nodes_pick returns the node for a client that is connected to `present` (NULL: to none). It
 * returns NULL if no node is up. */
struct node *nodes_pick(struct nodes *nodes, uint32_t client, struct node *present);

#endif
