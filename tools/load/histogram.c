#include "tools/load/histogram.h"

/* Returns how many low bits of a value are ignored. */
static uint32_t shift_of(uint64_t value)
{
    const uint32_t bits = value == 0 ? 0 : 64u - (uint32_t)__builtin_clzll(value);

    return bits <= HISTOGRAM_PART_BITS + 1 ? 0 : bits - HISTOGRAM_PART_BITS - 1;
}

void histogram_add(struct histogram *histogram, uint64_t value)
{
    const uint64_t most = (UINT64_C(1) << HISTOGRAM_BITS) - 1;
    const uint64_t counted = value < most ? value : most;
    const uint32_t shift = shift_of(counted);

    histogram->counts[((uint64_t)shift << HISTOGRAM_PART_BITS) + (counted >> shift)]++;
    histogram->total++;
    if (value > histogram->largest)
        histogram->largest = value;
}

void histogram_merge(struct histogram *histogram, const struct histogram *from)
{
    for (uint32_t i = 0; i < HISTOGRAM_COUNTS; i++)
        histogram->counts[i] += from->counts[i];
    histogram->total += from->total;
    if (from->largest > histogram->largest)
        histogram->largest = from->largest;
}

/* Returns the largest value that is counted in this bucket. */
static uint64_t value_of(uint32_t position)
{
    const uint32_t parts = 1u << HISTOGRAM_PART_BITS;
    const uint32_t shift = position < 2 * parts ? 0 : (position >> HISTOGRAM_PART_BITS) - 1;
    const uint64_t part = position - ((uint64_t)shift << HISTOGRAM_PART_BITS);

    return ((part + 1) << shift) - 1;
}

uint64_t histogram_at(const struct histogram *histogram, uint32_t ppm)
{
    /* In two steps, so that it does not overflow. */
    const uint64_t whole = histogram->total / 1000000 * ppm;
    const uint64_t rest = (histogram->total % 1000000 * ppm + 999999) / 1000000;
    uint64_t left = whole + rest > 0 ? whole + rest : 1;

    if (histogram->total == 0)
        return 0;
    for (uint32_t i = 0; i < HISTOGRAM_COUNTS; i++) {
        if (histogram->counts[i] >= left)
            return value_of(i) < histogram->largest ? value_of(i) : histogram->largest;
        left -= histogram->counts[i];
    }
    return histogram->largest;
}
