/* A histogram whose percentiles have a relative error of at most 1/128, over any range.
 *
 * Each value below 256 has its own bucket. Above that, every power of two is split into 128 equal
 * buckets. */
#ifndef OCTO_TOOLS_LOAD_HISTOGRAM_H
#define OCTO_TOOLS_LOAD_HISTOGRAM_H

#include <stdint.h>

#define HISTOGRAM_PART_BITS 7u
/* larger values count as 2^44 - 1, which in ns is nearly five hours */
#define HISTOGRAM_BITS      44u
#define HISTOGRAM_COUNTS    ((HISTOGRAM_BITS - HISTOGRAM_PART_BITS + 1) << HISTOGRAM_PART_BITS)

/* A zeroed one is empty. */
struct histogram {
    uint64_t total;
    uint64_t largest; /* exact */
    uint64_t counts[HISTOGRAM_COUNTS];
};

void histogram_add(struct histogram *histogram, uint64_t value);

/* histogram_merge adds the counts of `from`. */
void histogram_merge(struct histogram *histogram, const struct histogram *from);

/* histogram_at returns the value that `ppm` parts per million of the values do not exceed, rounded
 * up. It returns 0 if the histogram is empty. */
uint64_t histogram_at(const struct histogram *histogram, uint32_t ppm);

#endif
