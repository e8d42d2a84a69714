#include "sim/octo/drills/drills.h"

#include "sim/base/host_memory.h"
#include "sim/base/panic.h"
#include "sim/octo/replicas.h"

#include <stdio.h>
#include <stdlib.h>

#define DRILL_BYTES (4u << 20)

/* The more a drill costs, the rarer it is. */
static const struct kind {
    const char *part;
    uint32_t one_in;
    void (*run)(struct drill *drill);
} KINDS[] = {
    {"messages", 1, drill_of_wire},
    {"members", 1, drill_of_members},
    {"shipping", 1, drill_of_shipping},
    {"forged files", 8, drill_of_files},
    {"settings", 1, drill_of_options},
    {"texts", 1, drill_of_texts},
    {"tables", 1, drill_of_tables},
    {"the transport", 16, drill_of_transport},
    {"peers", 12, drill_of_peers},
    {"the store", 2, drill_of_store},
    {"the workload", 4, drill_of_sampler},
    {"Redis connections", 4, drill_of_protocol},
    {"RPC", 1, drill_of_rpc},
    {"QUIC", 16, drill_of_quic},
};

void *drill_alloc(struct drill *drill, size_t size)
{
    void *const block = octo_arena_alloc(&drill->arena, size);

    octo_assert(block != NULL);
    return block;
}

struct octo_buffer drill_buffer(struct drill *drill, uint32_t capacity)
{
    return (struct octo_buffer){.bytes = drill_alloc(drill, capacity), .capacity = capacity};
}

/* This is not inlined, because a function that calls setjmp keeps little in registers. */
__attribute__((noinline)) static bool passes(const struct kind *kind, struct drill *drill)
{
    jmp_buf jump;

    if (setjmp(jump) != 0)
        return false;
    panic_arm(&jump);
    kind->run(drill);
    return true;
}

static void report(struct octo_world *world, const struct kind *kind, const struct drill *drill)
{
    char which[OCTO_WHY_BYTES] = "";

    if (drill->what != NULL)
        (void)snprintf(which, sizeof which, ", with %s (case %u)", drill->what, drill->row);
    world_break(world, OCTO_PROPERTY_ASSERT, "a drill of %s fails: %s" SAY_DETAIL("%s"), kind->part,
                panic_text(), which);
}

/* A drill is no part of a world's state, and so takes no memory from it. */
bool drills_pass(struct octo_world *world)
{
    const uint64_t bits = replicas_of(world)->drill_bits;
    jmp_buf *const outer = panic_armed();
    bool passed = true;

    if (bits == 0)
        return true;
    replicas_of(world)->drill_bits = 0;
    void *const memory = aligned_alloc(64, DRILL_BYTES);
    host_memory_require(memory != NULL);
    for (uint32_t i = 0; passed && i < LENGTH(KINDS); i++) {
        struct drill drill = {.bits = octo_mix(bits + i)};
        if (drill_draw(&drill, KINDS[i].one_in) != 0)
            continue;
        octo_arena_init(&drill.arena, memory, DRILL_BYTES);
        passed = passes(&KINDS[i], &drill);
        panic_arm(outer);
        if (!passed)
            report(world, &KINDS[i], &drill);
        octo_memory_unpoison(memory, drill.arena.used);
    }
    free(memory);
    return passed;
}
