/* Messages that wait for a connection: a ring of bytes, whole messages in,
 * pieces of any size out. Private to server/transport/.
 */
#ifndef OCTO_SERVER_TRANSPORT_QUEUE_H
#define OCTO_SERVER_TRANSPORT_QUEUE_H

#include "kernel/kernel.h"

#define QUEUE_HEADER_BYTES 4u /* of each message: its size */

struct queue {
    uint8_t *bytes;    /* the caller's */
    uint32_t capacity; /* bytes */
    uint32_t first;    /* where the oldest byte is */
    uint32_t used;
    uint32_t left;     /* of the message that is being taken; 0: none is */
    uint32_t messages; /* not wholly taken */
};

void queue_init(struct queue *queue, uint8_t *bytes, uint32_t capacity);

/* queue_put appends a copy of a message (1 byte or more); false: no room for
 * all of it. */
bool queue_put(struct queue *queue, const uint8_t *bytes, uint32_t size) OCTO_MUST_USE;

/* queue_take moves up to size bytes of the oldest message to out and returns
 * how many; *last: it ends with them. 0: the queue is empty. */
uint32_t queue_take(struct queue *queue, uint8_t *out, uint32_t size, bool *last);

/* queue_clear forgets all, and returns how many messages that were. */
uint32_t queue_clear(struct queue *queue);

#endif
