/* This adds faults and answers to the trace hash. */
#include "sim/faults/exempt.h"

void record_answer(struct octo_world *world, const uint8_t *answer, uint32_t size)
{
    world->hash = record_chain(world->hash, RECORD_ANSWER | size, octo_hash(answer, size, 0));
}

/* A node may have to stop because of it. What a power loss leaves behind is no such thing. */
static bool ails_disk(enum octo_fault fault)
{
    static const uint8_t ails[] = {
        OCTO_FAULT_DISK_READ_ERROR,
        OCTO_FAULT_DISK_WRITE_ERROR,
        OCTO_FAULT_DISK_SYNC_ERROR,
        OCTO_FAULT_DISK_LOST_WRITE,
        OCTO_FAULT_DISK_MISDIRECTED_WRITE,
        OCTO_FAULT_DISK_MISDIRECTED_READ,
        OCTO_FAULT_DISK_FULL,
        OCTO_FAULT_DISK_NO_SPACE,
        OCTO_FAULT_DISK_ROT,
        OCTO_FAULT_DISK_ROT_DOUBLE,
        OCTO_FAULT_DISK_WIPE,
        OCTO_FAULT_DISK_SWAP,
        OCTO_FAULT_DISK_UNREADABLE,
        OCTO_FAULT_DISK_HUNG,
        OCTO_FAULT_DISK_DEAD,
        OCTO_FAULT_DISK_STAYS_FULL,
    };

    for (uint32_t i = 0; i < sizeof ails; i++) {
        if (ails[i] == (uint8_t)fault)
            return true;
    }
    return false;
}

__attribute__((noinline)) void record_fault(struct octo_world *world, enum octo_fault fault,
                                            octo_node_id a, octo_node_id b, uint64_t detail)
{
    octo_assert((uint32_t)fault < OCTO_FAULT_COUNT);
    world->faults[fault]++;
    if (ails_disk(fault))
        world->hosts[a].ailed = true;
    harms_fault(world, fault, a, detail);
    health_fault(world, fault, a, b, detail);
    plan_struck(world, a);
    const uint64_t who = (uint64_t)a << 16 | (uint64_t)b << 24;
    world->hash = record_chain(world->hash, RECORD_FAULT | who | (uint64_t)fault, detail);
    world->hash = record_chain(world->hash, world->now, world->events);
    if (text_watched(world))
        text_fault(world, fault, a, b, detail);
}
