#include "sim/octo/drills/drills.h"

#define DRILL_BYTES (4u << 20)

struct octo_buffer drill_buffer(struct drill *drill, uint32_t capacity)
{
    uint8_t *const bytes = octo_arena_alloc(&drill->arena, capacity);

    octo_assert(bytes != NULL);
    return (struct octo_buffer){.bytes = bytes, .capacity = capacity};
}

void drill_require(struct drill *drill, bool kept, const char *rule)
{
    if (kept || drill->world->over)
        return;
    world_break(drill->world, OCTO_PROPERTY_MACHINE, "the key-value store, tested by itself, %s",
                rule);
    drill->world->over = true;
}

struct octo_machine_context drill_store_init(struct octo_buffer memory)
{
    struct octo_machine_context context = {.allocator =
                                               octo_allocator_init(memory.bytes, memory.capacity),
                                           .version = octo_machine_kv.version,
                                           .machine = &octo_machine_kv};
    const enum octo_err err = octo_machine_kv.init(&context);

    octo_assert(err == OCTO_ERR_OK);
    return context;
}

void client_drill_run(struct octo_world *world)
{
    static void (*const drills[])(struct drill *) = {drill_of_store,    drill_of_store,
                                                     drill_of_store,    drill_of_protocol,
                                                     drill_of_protocol, drill_of_sampler};
    struct drill drill = {world, world->arena, replicas_of(world)->client_drill_bits};

    replicas_of(world)->client_drill_bits = 0;
    if (drill.arena.size - drill.arena.used >= DRILL_BYTES)
        PICK(&drill, drills)(&drill);
}
