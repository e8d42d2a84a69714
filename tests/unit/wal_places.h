/* The sectors of a log's segments, for tests that damage them: which there are, what they hold. */
#ifndef OCTO_TESTS_WAL_PLACES_H
#define OCTO_TESTS_WAL_PLACES_H

#include "kernel/format.h"
#include "kernel/wal/record.h"
#include "tests/unit/wal_life.h"

#define SEGMENTS 64u

struct place {
    uint32_t number, sector;
    enum octo_disk_damage damage;
};

static inline uint32_t inject(struct world *world, uint32_t log_copy, const struct place *place)
{
    return octo_simdisk_damage(world->disk, copy_file(log_copy, place->number),
                               512ull * place->sector, 512, place->damage, place->sector * 7919u);
}

/* The markers in a sector: the highest sequence, plus one. */
static inline uint64_t marker_in(const struct world *world, struct octo_file file, uint32_t sector)
{
    const uint8_t *at = octo_simdisk_durable_sector(world->disk, file, sector);
    uint64_t found = 0;

    for (uint32_t o = 0; at != NULL && o + 24 <= 512; o += 8)
        if (octo_get_u32(at + o) == OCTO_RECORD_MAGIC && at[o + 5] == OCTO_RECORD_MARKER)
            found = octo_max_u64(found, octo_get_u64(at + o + 16) + 1);
    return found;
}

#endif
