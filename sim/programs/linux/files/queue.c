#include "sim/programs/linux/files/files.h"

struct chunk *chunk_create(struct linux_model *model, const uint8_t *bytes, size_t size)
{
    struct chunk *const chunk = model_alloc(model, sizeof *chunk + size);

    chunk->size = size;
    if (size > 0)
        memcpy(chunk->bytes, bytes, size);
    return chunk;
}

void rights_free(struct linux_model *model, struct rights *rights)
{
    for (uint32_t i = 0; rights != NULL && i < rights->count; i++)
        file_release(rights->files[i]);
    model_free(model, rights);
}

void chunk_free(struct linux_model *model, struct chunk *chunk)
{
    rights_free(model, chunk->rights);
    model_free(model, chunk->from);
    model_free(model, chunk);
}

void byte_queue_add(struct byte_queue *queue, struct chunk *chunk)
{
    chunk->next = NULL;
    *(queue->first == NULL ? &queue->first : &queue->last->next) = chunk;
    queue->last = chunk;
    queue->size += chunk->size;
    queue->count++;
}

struct chunk *byte_queue_pop(struct byte_queue *queue)
{
    struct chunk *const chunk = queue->first;

    octo_assert(queue->count > 0);
    queue->count--;
    queue->first = chunk->next;
    queue->size -= chunk->size - chunk->taken;
    return chunk;
}

void byte_queue_clear(struct linux_model *model, struct byte_queue *queue)
{
    while (queue->first != NULL)
        chunk_free(model, byte_queue_pop(queue));
}

int64_t byte_queue_read(struct byte_queue *queue, struct transfer *transfer, bool messages)
{
    size_t done = 0;

    transfer->whole = messages ? queue->first->size : 0;
    transfer->envelope = queue->first->envelope;
    if (queue->first->from != NULL)
        transfer->address = *queue->first->from;
    for (struct chunk *chunk = queue->first, *next; chunk != NULL; chunk = next) {
        struct rights *const rights = chunk->rights;
        const size_t size = octo_min_u64(chunk->size - chunk->taken, transfer->size - done);
        memcpy(transfer->bytes + done, chunk->bytes + chunk->taken, size);
        done += size;
        next = messages || done == transfer->size || rights != NULL ? NULL : chunk->next;
        if ((transfer->flags & MSG_PEEK) != 0)
            continue;
        chunk->rights = NULL;
        chunk->taken += size;
        queue->size -= size;
        if (messages || chunk->taken == chunk->size)
            chunk_free(model_of(transfer->thread), byte_queue_pop(queue));
        if (transfer->takes_rights && transfer->rights == NULL)
            transfer->rights = rights;
        else
            rights_free(model_of(transfer->thread), rights);
    }
    return (int64_t)done;
}
