/* This adds the events and effects of kernels to the trace hash. A message counts by the checksum
 * in its header (corruption in transit has a record of its own), the data of a disk operation by
 * its sum, and other bytes by their XXH3. */
#include "sim/world/checksum.h"
#include "sim/octo/replicas.h"

#define MESSAGE_CHECKSUM_OFFSET 8u

static uint64_t message_checksum(const uint8_t *bytes, uint32_t size)
{
    return size < OCTO_MESSAGE_HEADER_BYTES ? 0 : octo_get_u64(bytes + MESSAGE_CHECKSUM_OFFSET);
}

static uint64_t event_chain(uint64_t hash, const struct octo_event *event)
{
    switch (event->kind) {
    case OCTO_EVENT_BOOT:
        return record_chain(hash, event->boot.seed, event->boot.format);
    case OCTO_EVENT_TIMER:
        return hash;
    case OCTO_EVENT_MESSAGE:
        return record_chain(hash, message_checksum(event->message.bytes, event->message.size),
                            event->message.size);
    case OCTO_EVENT_DISK:
        hash = record_chain(hash, event->disk.id,
                            (uint64_t)event->disk.length << 32 | (uint32_t)event->disk.result);
        if (event->disk.data == NULL || event->disk.length == 0)
            return hash;
        return record_chain(hash, sum_of(event->disk.data, event->disk.length), 0);
    case OCTO_EVENT_REQUEST:
        hash = record_chain(hash, event->request.client, event->request.sequence);
        return record_chain(hash, octo_hash(event->request.command, event->request.size, 0),
                            (uint64_t)event->request.opened << 32 | event->request.size);
    case OCTO_EVENT_SESSION:
        return record_chain(hash, event->session.token, event->session.close);
    case OCTO_EVENT_READ:
        return record_chain(hash, event->read.id, 0);
    case OCTO_EVENT_SNAPSHOT:
    case OCTO_EVENT_UPGRADE:
    case OCTO_EVENT_DIVERGED:
        return hash;
    case OCTO_EVENT_TRANSFER:
    case OCTO_EVENT_CAMPAIGN:
        return record_chain(hash, event->lead.id, event->lead.to);
    case OCTO_EVENT_RECEIVING:
        return record_chain(hash, event->receiving.from, 0);
    case OCTO_EVENT_MEMBERS:
        hash = record_chain(hash, event->members.token, event->members.change->id);
        return record_chain(hash, event->members.change->kind,
                            (uint64_t)event->members.change->learners << 32 |
                                event->members.change->voters);
    }
    octo_assert(false); /* an event of an unknown kind */
    return hash;
}

/* What a step has written last. */
struct written {
    const uint8_t *data;
    uint32_t length;
    uint64_t sum;
};

/* A batch goes to both log copies in one step. */
static uint64_t written_sum(struct written *last, const struct octo_disk_op *op)
{
    if (last->data != op->data || last->length != op->length)
        *last = (struct written){op->data, op->length, sum_of(op->data, op->length)};
    return last->sum;
}

static uint64_t disk_chain(uint64_t hash, uint64_t first, const struct octo_disk_op *op,
                           struct written *last)
{
    first |=
        (uint64_t)op->file.number << 24 | (uint64_t)op->file.kind << 16 | (uint64_t)op->kind << 8;
    hash = record_chain(hash, first, op->id);
    switch ((enum octo_disk_kind)op->kind) {
    case OCTO_DISK_WRITE:
        return record_chain(hash + op->length, op->offset, written_sum(last, op));
    case OCTO_DISK_READ:
    case OCTO_DISK_ALLOCATE:
    case OCTO_DISK_LIST:
        return record_chain(hash, op->offset, op->length);
    case OCTO_DISK_RENAME:
        return record_chain(hash, op->target.kind, op->target.number);
    case OCTO_DISK_NONE:
    case OCTO_DISK_SYNC:
    case OCTO_DISK_CREATE:
    case OCTO_DISK_DIR_SYNC:
    case OCTO_DISK_UNLINK:
        break;
    }
    return hash;
}

static uint64_t effect_chain(uint64_t hash, const struct octo_effect *effect, struct written *last)
{
    const uint64_t first = RECORD_EFFECT | effect->kind;
    switch (effect->kind) {
    case OCTO_EFFECT_SEND:
        return record_chain(hash, first | (uint64_t)effect->send.size << 16 | effect->send.to << 8,
                            message_checksum(effect->send.bytes, effect->send.size));
    case OCTO_EFFECT_DISK:
        return disk_chain(hash, first, &effect->disk, last);
    case OCTO_EFFECT_REPLY:
        hash =
            record_chain(hash, first | (uint64_t)effect->reply.leader << 16, effect->reply.client);
        hash = record_chain(hash, effect->reply.sequence,
                            (uint64_t)effect->reply.size << 32 | (uint32_t)effect->reply.status);
        if (effect->reply.size == 0)
            return hash;
        return record_chain(hash, octo_hash(effect->reply.result, effect->reply.size, 0), 0);
    case OCTO_EFFECT_TRACE:
        hash =
            record_chain(hash, first | (uint64_t)effect->trace.kind << 8, effect->trace.words[0]);
        hash = record_chain(hash, effect->trace.words[1], effect->trace.words[2]);
        return record_chain(hash, effect->trace.words[3], 0);
    case OCTO_EFFECT_HALT:
        return record_chain(hash, first, (uint64_t)effect->halt.reason);
    case OCTO_EFFECT_SESSION:
        hash = record_chain(hash, first | (uint64_t)effect->session.leader << 16,
                            effect->session.token);
        return record_chain(hash, effect->session.client, (uint32_t)effect->session.status);
    case OCTO_EFFECT_READ:
        hash = record_chain(hash, first | (uint64_t)effect->read.leader << 16, effect->read.id);
        hash = record_chain(hash, (uint32_t)effect->read.status, effect->read.index);
        return record_chain(hash, effect->read.time, 0);
    case OCTO_EFFECT_ABANDONED:
        return record_chain(hash, first, effect->abandoned.term);
    case OCTO_EFFECT_LEAD:
        return record_chain(hash, first | (uint64_t)effect->lead.leader << 16,
                            (uint64_t)effect->lead.id << 32 | (uint32_t)effect->lead.status);
    case OCTO_EFFECT_MEMBERS:
        hash = record_chain(hash, first | (uint64_t)effect->members.leader << 16,
                            effect->members.token);
        return record_chain(hash, (uint32_t)effect->members.status, effect->members.index);
    }
    octo_assert(false); /* an effect of an unknown kind */
    return hash;
}

void record_event(struct octo_world *world, const struct octo_host_node *host,
                  const struct octo_event *event, const struct octo_effects *effects)
{
    const uint64_t who = (uint64_t)host->incarnation << 16 | (uint64_t)host->id << 8;
    uint64_t hash = record_chain(world->hash, RECORD_EVENT | who | event->kind, world->events);
    hash = record_chain(hash, world->now, event->now);
    hash = record_chain(hash + effects->count, event->wall, effects->deadline);
    hash = event_chain(hash, event);
    struct written last = {.data = NULL};
    const struct octo_effect *const end = effects->items + effects->count;
    for (const struct octo_effect *effect = effects->items; effect < end; effect++)
        hash = effect_chain(hash, effect, &last);
    world->hash = hash;
    if (text_watched(world))
        text_event(world, host->id, event, effects);
}
