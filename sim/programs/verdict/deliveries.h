/* A dequeue with the outcome `info` excuses a missing element, unless none of its bytes has reached
 * a node or still can. This finds those dequeues, and marks them in the history. It does not know
 * the protocol, so any traffic of the client's computer counts. Private to sim/programs/. */
#ifndef OCTO_SIM_PROGRAMS_VERDICT_DELIVERIES_H
#define OCTO_SIM_PROGRAMS_VERDICT_DELIVERIES_H

#include "sim/programs/linux/linux.h"

/* A zeroed one is empty. */
struct deliveries {
    uint32_t indeterminate; /* dequeues with the outcome `info`, less those that have been marked */
    uint32_t unmarked;      /* So many of them are undelivered. */
    /* A dequeue has succeeded without a request: from a shared file, or from a prefetch. The
     * network then shows nothing. */
    bool blind;
    struct delivery_client {
        octo_time_ns delivered_at; /* Its data last reached another computer then. */
        uint32_t pending;          /* operations in flight */
        /* 1 + the first event in the history that is an undelivered dequeue of this incarnation */
        uint32_t first, incarnation;
    } computers[LINUX_COMPUTERS];
};

/* deliveries_sent follows the arrival of a computer's data at another one. */
void deliveries_sent(struct octo_world *world, uint32_t computer);

/* These follow the completion of a dequeue, which is the last event of the history. It has
 * succeeded, or its outcome is unknown. */
void deliveries_dequeued(struct octo_world *world);
void deliveries_unknown(struct octo_world *world);

/* deliveries_excuses returns the number of dequeues that may have taken an element unseen. */
uint32_t deliveries_excuses(const struct octo_world *world);
/* deliveries_mark adds :undelivered to the others, before the history is read. */
void deliveries_mark(struct octo_world *world);

#endif
