/* The clients. Each has a connection to a node, and up to --pipeline operations in flight.
 *
 * In the history, each of the concurrent operations has its own client. An operation with an
 * unknown outcome may take effect at any time, so its client does nothing more, and another
 * continues under a new number. */
#ifndef OCTO_TOOLS_LOAD_CLIENTS_H
#define OCTO_TOOLS_LOAD_CLIENTS_H

#include "tools/load/nodes.h"
#include "tools/load/pace.h"
#include "tools/load/record.h"

struct client;

struct clients {
    const struct load_options *options;
    struct nodes *nodes;
    struct workload *workload;
    struct tally *tally;
    struct record *record; /* NULL: no history */
    struct pace pace;
    uv_poll_t alarm; /* wakes idle clients when an operation is due */
    int alarm_file;
    uint64_t alarm_at; /* 0: it is not set */
    uint64_t scanned;  /* time of the last scan for timeouts */

    struct client *items;
    struct flight *flights; /* the slots of all clients */
    uint32_t count;
    uint32_t ready;                        /* connected and logged in */
    uint32_t joining;                      /* connecting or logging in */
    uint32_t flying;                       /* operations in flight */
    uint32_t names;                        /* client numbers assigned in the history so far */
    bool running;                          /* clients start operations until tally->end */
    struct client *later;                  /* clients for clients_tick to look at again */
    struct client *idle_first, *idle_last; /* clients that wait until an operation is due */
    struct load_bytes out;
    char why[NODE_WHY_BYTES]; /* why the last connection failed */
};

/* clients_init returns false if it gets no memory or no timer. The tally, the nodes and the
 * workload must outlive the clients. */
bool clients_init(struct clients *clients) __attribute__((warn_unused_result));
void clients_close(struct clients *clients);

/* clients_begin runs the clients from `now` until tally->end. */
void clients_begin(struct clients *clients, uint64_t now);

/* clients_tick connects the clients that have no connection, and handles timeouts. Call it a few
 * dozen times a second. */
void clients_tick(struct clients *clients, uint64_t now);

/* clients_give_up ends all operations in flight, with an unknown outcome. */
void clients_give_up(struct clients *clients, uint64_t now);

#endif
