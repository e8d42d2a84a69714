/* Drills give parts of the server the input that no healthy cluster produces: wrong settings, and
 * peers that break the protocol. Some seeds run them once, before their first process starts.
 *
 * A drill has objects and a clock of its own, so it changes nothing in the world or its trace. Its
 * choices follow from the bits of its feature, and its checks are assertions. */
#ifndef OCTO_SIM_OCTO_SERVER_DRILLS_DRILLS_H
#define OCTO_SIM_OCTO_SERVER_DRILLS_DRILLS_H

#include "server/server.h"
#include "sim/decision.h"

#define COUNT_OF(array) ((uint32_t)(sizeof(array) / sizeof *(array)))

/* Unlike that of octo_assert, this expression may have side effects. */
#define EXPECT(expression) \
    ((expression) ? (void)0 : octo_assert_failed(#expression, __FILE__, __LINE__))

/* roll returns a number below `count`, and advances the bits. */
static inline uint32_t roll(uint64_t *bits, uint32_t count)
{
    *bits = octo_mix(*bits + 1);
    return (uint32_t)octo_range(*bits, count);
}

static inline void roll_bytes(uint64_t *bits, uint8_t *bytes, size_t size)
{
    for (size_t i = 0; i < size; i++)
        bytes[i] = (uint8_t)roll(bits, 256);
}

/* member_put puts a node into its slot, as a voter or as a learner. */
void member_put(struct octo_members *members, const struct octo_shim_node *node, bool votes);

void options_drill(uint64_t bits);
void texts_drill(uint64_t bits);
void tables_drill(uint64_t bits);
void transport_drill(uint64_t bits);
void peers_drill(uint64_t bits);

#endif
