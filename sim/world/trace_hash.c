/* This adds faults and answers to the trace hash. */
#include "sim/faults/exempt.h"

void record_answer(struct octo_world *world, const uint8_t *answer, uint32_t size)
{
    world->hash = record_chain(world->hash, RECORD_ANSWER | size, octo_hash(answer, size, 0));
}

__attribute__((noinline)) void record_fault(struct octo_world *world, enum octo_fault fault,
                                            octo_node_id a, octo_node_id b, uint64_t detail)
{
    octo_assert((uint32_t)fault < OCTO_FAULT_COUNT);
    world->faults[fault]++;
    harms_fault(world, fault, a, b, detail);
    plan_note_affected(world, a);
    const uint64_t who = (uint64_t)a << 16 | (uint64_t)b << 24;
    world->hash = record_chain(world->hash, RECORD_FAULT | who | (uint64_t)fault, detail);
    world->hash = record_chain(world->hash, world->now, world->events);
    if (text_watched(world))
        text_fault(world, fault, a, b, detail);
    if (world->engine->injector != NULL)
        world->engine->injector->counted(world, fault, a);
}
