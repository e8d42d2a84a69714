/* The checksum that represents the bytes of a disk operation in the trace hash. */
#ifndef OCTO_SIM_WORLD_CHECKSUM_H
#define OCTO_SIM_WORLD_CHECKSUM_H

#include "kernel/kernel.h"

/* sum_of is Fletcher's checksum in four lanes of 64-bit words, with the second sum taken once per
 * sector. Bytes after the last whole sector are hashed with XXH3. It detects a change of any one
 * word, and reordered sectors, with a sixth of XXH3's instructions. It does not detect an exchange
 * of words of one lane within a sector. The result is the same on every processor. */
uint64_t sum_of(const uint8_t *bytes, uint32_t size);

#endif
