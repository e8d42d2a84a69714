/* A share of the event loop's time, within which connections take turns. Private to server/.
 *
 * Reads are admitted until the share of an iteration is spent. If that leaves a connection unread,
 * those that were read must wait until all others have been: that is one round. A host reports
 * sockets in the same order again and again, so the last ones would otherwise starve. */
#ifndef OCTO_SERVER_CLIENTS_SHARE_H
#define OCTO_SERVER_CLIENTS_SHARE_H

#include "kernel/kernel.h"

struct client_share {
    octo_time_ns limit_ns;
    octo_time_ns spent_ns;
    octo_time_ns since; /* when the work in progress began; OCTO_NEVER if there is none */
    uint64_t round;
    bool continued;  /* The round began in an earlier iteration. */
    bool asked;      /* A connection has asked to read in this iteration. */
    bool unfinished; /* A connection that has not been read in this round was refused. */
};

void client_share_init(struct client_share *share, octo_time_ns limit_ns);

/* client_share_admits decides on one read. `*round` belongs to the connection, and is 0 at first.
 * The time counts until the next call of any of these three functions. */
bool client_share_admits(struct client_share *share, uint64_t *round,
                         octo_time_ns now) OCTO_MUST_USE;
void client_share_pause(struct client_share *share, octo_time_ns now);
/* client_share_iteration ends an iteration. */
void client_share_iteration(struct client_share *share);

#endif
