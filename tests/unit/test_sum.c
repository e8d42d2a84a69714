#include "sim/world/checksum.h"

#include <criterion/criterion.h>

#define BYTES (3 * 512 + 77)

static void fill(uint8_t bytes[BYTES], bool zeros)
{
    for (uint32_t i = 0; i < BYTES; i++)
        bytes[i] = zeros ? 0 : (uint8_t)octo_mix(i);
}

Test(sum, every_bit_counts)
{
    uint8_t bytes[BYTES];
    for (int zeros = 0; zeros < 2; zeros++) {
        fill(bytes, zeros);
        const uint64_t sum = sum_of(bytes, BYTES);
        for (uint32_t bit = 0; bit < 8 * BYTES; bit++) {
            bytes[bit / 8] ^= (uint8_t)(1u << bit % 8);
            cr_assert_neq(sum_of(bytes, BYTES), sum, "bit %u", bit);
            bytes[bit / 8] ^= (uint8_t)(1u << bit % 8);
        }
    }
}

Test(sum, so_does_the_order_of_sectors)
{
    uint8_t bytes[BYTES];
    uint8_t other[BYTES];
    fill(bytes, false);
    for (size_t sector = 0; sector < 2; sector++) {
        fill(other, false);
        memcpy(other + 512 * sector, bytes + 512 * (sector + 1), 512);
        memcpy(other + 512 * (sector + 1), bytes + 512 * sector, 512);
        cr_assert_neq(sum_of(other, BYTES), sum_of(bytes, BYTES));
    }
}

Test(sum, and_where_the_bytes_lie_does_not)
{
    uint8_t bytes[BYTES];
    uint8_t shifted[BYTES + 32];
    fill(bytes, false);
    for (size_t by = 1; by < 32; by++) {
        memcpy(shifted + by, bytes, BYTES);
        cr_assert_eq(sum_of(shifted + by, BYTES), sum_of(bytes, BYTES));
    }
}
