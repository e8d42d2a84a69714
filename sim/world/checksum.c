#include "sim/world/checksum.h"

#include "sim/decision.h"

#define SECTOR_BYTES 512u

typedef uint64_t lanes __attribute__((vector_size(32)));

static inline uint64_t sectors_sum(const uint8_t *at, uint32_t count)
{
    lanes first = {0};
    lanes second = {0};
    for (; count > 0; count--) {
#pragma GCC unroll 16
        for (size_t i = 0; i < SECTOR_BYTES / sizeof first; i++, at += sizeof first) {
            lanes words;
            memcpy(&words, at, sizeof words);
#if __BYTE_ORDER__ != __ORDER_LITTLE_ENDIAN__
            for (size_t lane = 0; lane < 4; lane++)
                words[lane] = __builtin_bswap64(words[lane]);
#endif
            first += words;
        }
        second += first;
    }
    return octo_fold(first[0] ^ OCTO_FOLD_A, second[1] ^ OCTO_FOLD_B) +
           octo_fold(first[1] ^ OCTO_FOLD_B, second[2] ^ OCTO_FOLD_C) +
           octo_fold(first[2] ^ OCTO_FOLD_C, second[3] ^ OCTO_FOLD_D) +
           octo_fold(first[3] ^ OCTO_FOLD_D, second[0] ^ OCTO_FOLD_A);
}

#if defined(__x86_64__)
__attribute__((target("avx2"))) OCTO_FLAT static uint64_t sectors_sum_avx2(const uint8_t *at,
                                                                           uint32_t count)
{
    return sectors_sum(at, count);
}
#endif

static uint64_t sectors_sum_widest(const uint8_t *at, uint32_t count)
{
#if defined(__x86_64__)
    if (__builtin_cpu_supports("avx2"))
        return sectors_sum_avx2(at, count);
#endif
    return sectors_sum(at, count);
}

uint64_t sum_of(const uint8_t *bytes, uint32_t size)
{
    const uint32_t rest = size % SECTOR_BYTES;
    const uint64_t sum = sectors_sum_widest(bytes, size / SECTOR_BYTES);
    return rest == 0 ? sum : octo_hash(bytes + size - rest, rest, sum);
}
