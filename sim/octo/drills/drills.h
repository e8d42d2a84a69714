/* A drill exercises one pure part by itself, with input that no cluster gives it: limits, wrong
 * settings, peers that break the protocol, or a valid checksum over a wrong field. Half of the
 * default seeds include some drills. They take no virtual time, and leave no mark in the trace.
 *
 *     kernel/    the codec of messages, the members, shipping and RPC
 *     forged/    kernels that boot from files which the simulator has written
 *     server/    settings, texts, tables, both transports and peers
 *     clients/   the key-value store, its generator of commands, and Redis connections
 */
#ifndef OCTO_SIM_OCTO_DRILLS_DRILLS_H
#define OCTO_SIM_OCTO_DRILLS_DRILLS_H

#include "kernel/kernel.h"
#include "sim/decision.h"

#include <stddef.h>

struct drill {
    uint64_t bits;           /* All choices follow from these. */
    struct octo_arena arena; /* This is freed after the drill. */
    const char *what;        /* Unless it is NULL, this names the case in a failure's report, */
    uint32_t row;            /* with this number. */
};

#define LENGTH(array) ((uint32_t)(sizeof(array) / sizeof *(array)))

/* A drill ends at its first failure. Unlike that of octo_assert, this condition may have side
 * effects. drill_require says in words what the part has done wrong. */
#define EXPECT(condition) drill_require(condition, #condition)
#define drill_require(holds, wrong) \
    ((holds) ? (void)0 : octo_assert_failed(wrong, __FILE__, __LINE__))

/* drill_draw returns a number below `bound`, PICK an item of an array, and drill_among one of the
 * given numbers. */
static inline uint32_t drill_draw(struct drill *drill, uint64_t bound)
{
    drill->bits = octo_mix(drill->bits + 1);
    return (uint32_t)octo_range(drill->bits, bound);
}

#define PICK(drill, list)       ((list)[drill_draw(drill, LENGTH(list))])
#define drill_among(drill, ...) PICK(drill, ((const uint64_t[]){__VA_ARGS__}))

static inline void drill_draw_bytes(struct drill *drill, uint8_t *bytes, size_t size)
{
    for (size_t i = 0; i < size; i++)
        bytes[i] = (uint8_t)drill_draw(drill, 256);
}

/* drill_put writes a little-endian number of `width` bytes. */
static inline void drill_put(uint8_t *at, uint32_t width, uint64_t value)
{
    for (uint32_t i = 0; i < width; i++)
        at[i] = (uint8_t)(value >> 8 * i);
}

/* These take memory from the arena. */
void *drill_alloc(struct drill *drill, size_t size);
struct octo_buffer drill_buffer(struct drill *drill, uint32_t capacity);

void drill_of_wire(struct drill *drill);
void drill_of_members(struct drill *drill);
void drill_of_shipping(struct drill *drill);
void drill_of_rpc(struct drill *drill);
void drill_of_files(struct drill *drill);
void drill_of_options(struct drill *drill);
void drill_of_texts(struct drill *drill);
void drill_of_tables(struct drill *drill);
void drill_of_transport(struct drill *drill);
void drill_of_peers(struct drill *drill);
void drill_of_quic(struct drill *drill);
void drill_of_store(struct drill *drill);
void drill_of_sampler(struct drill *drill);
void drill_of_protocol(struct drill *drill);

#endif
