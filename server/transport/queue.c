#include "server/transport/queue.h"

void queue_init(struct queue *queue, uint8_t *bytes, uint32_t capacity)
{
    *queue = (struct queue){.bytes = bytes, .capacity = capacity};
}

static void ring_write(struct queue *queue, const uint8_t *bytes, uint32_t size)
{
    const uint32_t at = (uint32_t)(((uint64_t)queue->first + queue->used) % queue->capacity);
    const uint32_t straight = (uint32_t)octo_min_u64(size, queue->capacity - at);
    octo_assert((uint64_t)queue->used + size <= queue->capacity);
    memcpy(queue->bytes + at, bytes, straight);
    memcpy(queue->bytes, bytes + straight, size - straight);
    queue->used += size;
}

static void ring_read(struct queue *queue, uint8_t *out, uint32_t size)
{
    const uint32_t straight = (uint32_t)octo_min_u64(size, queue->capacity - queue->first);
    octo_assert(queue->first < queue->capacity);
    octo_assert(size <= queue->used);
    memcpy(out, queue->bytes + queue->first, straight);
    memcpy(out + straight, queue->bytes, size - straight);
    queue->first = (uint32_t)(((uint64_t)queue->first + size) % queue->capacity);
    queue->used -= size;
}

bool queue_put(struct queue *queue, const uint8_t *bytes, uint32_t size)
{
    uint8_t header[QUEUE_HEADER_BYTES];
    octo_assert(size > 0);
    octo_assert(queue->used <= queue->capacity);
    if ((uint64_t)size + sizeof header > queue->capacity - queue->used)
        return false;
    octo_put_u32(header, size);
    ring_write(queue, header, sizeof header);
    ring_write(queue, bytes, size);
    queue->messages++;
    return true;
}

uint32_t queue_take(struct queue *queue, uint8_t *out, uint32_t size, bool *last)
{
    *last = false;
    octo_assert(queue->messages > 0 || queue->left == 0);
    if (queue->messages == 0)
        return 0;
    if (queue->left == 0) {
        uint8_t header[QUEUE_HEADER_BYTES];
        ring_read(queue, header, sizeof header);
        queue->left = octo_get_u32(header);
    }
    const uint32_t taken = (uint32_t)octo_min_u64(size, queue->left);
    ring_read(queue, out, taken);
    queue->left -= taken;
    *last = queue->left == 0;
    queue->messages -= *last ? 1 : 0;
    return taken;
}

uint32_t queue_clear(struct queue *queue)
{
    const uint32_t messages = queue->messages;
    queue_init(queue, queue->bytes, queue->capacity);
    return messages;
}
