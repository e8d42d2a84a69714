/* A ring buffer of the messages that wait for a connection. Whole messages go in, and pieces of any
 * size come out. Private to server/transport/. */
#ifndef OCTO_SERVER_TRANSPORT_QUEUE_H
#define OCTO_SERVER_TRANSPORT_QUEUE_H

#include "kernel/kernel.h"

#define QUEUE_HEADER_BYTES 4u /* each message is preceded by its size */

struct queue {
    uint8_t *bytes;    /* owned by the caller */
    uint32_t capacity; /* bytes */
    uint32_t first;    /* offset of the oldest byte */
    uint32_t used;
    uint32_t left;     /* bytes left of the message that is being taken; 0: none */
    uint32_t messages; /* messages not yet completely taken */
};

void queue_init(struct queue *queue, uint8_t *bytes, uint32_t capacity);

/* queue_put appends a copy of a message of 1 byte or more. It returns false if it does not fit. */
bool queue_put(struct queue *queue, const uint8_t *bytes, uint32_t size) OCTO_MUST_USE;

/* queue_take moves up to `size` bytes of the oldest message to `out`, and returns their number, or
 * 0 if the queue is empty. *last is true if they end the message. */
uint32_t queue_take(struct queue *queue, uint8_t *out, uint32_t size, bool *last);

/* queue_clear drops all messages, and returns their number. */
uint32_t queue_clear(struct queue *queue);

#endif
