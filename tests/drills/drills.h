/* A drill exercises one pure part by itself, with input that no cluster gives it: limits, wrong
 * settings, peers that break the protocol, or a valid checksum over a wrong field. Each folder has
 * a unit test, such as tests/unit/test_drills_kernel.c, which runs its drills with many seeds.
 *
 *     kernel/    the codec of messages, the members, shipping and RPC
 *     forged/    kernels that boot from files which the drill has written
 *     server/    settings, texts, tables, both transports and peers
 *     clients/   the key-value store, its generator of commands, and Redis connections
 */
#ifndef OCTO_TESTS_DRILLS_DRILLS_H
#define OCTO_TESTS_DRILLS_DRILLS_H

#include "kernel/kernel.h"
#include "sim/decision.h"

#include <stddef.h>

struct drill {
    uint64_t bits;           /* All choices follow from these. */
    struct octo_arena arena; /* This is emptied after each seed. */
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

/* drill_run runs a drill with the seeds 1 .. seed_count, or with a fifth of them in a build with
 * sanitizers. The environment variable OCTO_DRILL_SEEDS selects others: one seed, or FIRST..LAST.
 * A failure ends the process, which prints the seed and a command that replays it.
 * DRILL makes a Criterion test of the function drill_of_NAME. */
void drill_run(const char *name, void (*run)(struct drill *drill), uint64_t seed_count);

#define DRILL(name, seed_count)                        \
    Test(drills, name)                                 \
    {                                                  \
        drill_run(#name, drill_of_##name, seed_count); \
    }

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
