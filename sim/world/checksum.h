/* What stands for the bytes of a disk operation in the trace hash. */
#ifndef OCTO_SIM_WORLD_CHECKSUM_H
#define OCTO_SIM_WORLD_CHECKSUM_H

#include "kernel/kernel.h"

/* sum_of is Fletcher's checksum in four lanes of 64-bit words, the second sum taken sector by
 * sector; what is left behind the last whole sector counts by its XXH3. It tells a change of any
 * one word, and sectors in another order, in a sixth of XXH3's instructions; not words of one lane
 * that trade places within a sector. The same on every processor. */
uint64_t sum_of(const uint8_t *bytes, uint32_t size);

#endif
