/* The identity file, which names the directory's owner: docs/internals/formats.md, "identity". */
#include "kernel/wal/wal_state.h"

enum {
    AT_MAGIC = 0,
    AT_VERSION = 4,
    AT_ZERO = 5,
    AT_CHECKSUM = 8,
    AT_CLUSTER = 16, /* the checksum covers from here on */
    AT_NODE = 24,
    AT_NODES = 28,
    AT_SECTOR = 32,
    AT_MIGRATED = 36, /* version 2: zeros from here on */
    AT_LIMITS = 40,
};
static_assert(AT_LIMITS + OCTO_LIMITS_BYTES == OCTO_IDENTITY_BYTES, "the limits are the end");

/* The seed is the file's own cluster and node, so a foreign identity can be told from a damaged
 * one. */
static uint64_t checksum(const uint8_t *at, uint32_t size)
{
    const uint64_t seed = octo_format_seed(octo_get_u64(at + AT_CLUSTER),
                                           octo_get_u32(at + AT_NODE), OCTO_FILE_IDENTITY, 0);
    return octo_hash(at + AT_CLUSTER, size - AT_CLUSTER, seed);
}

void octo_identity_encode(uint8_t *at, const struct octo_config *config,
                          const struct octo_identity *identity)
{
    memset(at, 0, config->sector_bytes);
    octo_put_u32(at + AT_MAGIC, OCTO_IDENTITY_MAGIC);
    at[AT_VERSION] = OCTO_IDENTITY_VERSION;
    octo_put_u64(at + AT_CLUSTER, config->cluster_id);
    octo_put_u32(at + AT_NODE, config->node_id);
    octo_put_u32(at + AT_NODES, config->node_count);
    octo_put_u32(at + AT_SECTOR, identity->sector);
    octo_put_u32(at + AT_MIGRATED, identity->migrated ? 1 : 0);
    octo_limits_encode(at + AT_LIMITS, &identity->limits);
    octo_put_u64(at + AT_CHECKSUM, checksum(at, OCTO_IDENTITY_BYTES));
}

static bool zeros(const uint8_t *at, uint32_t size)
{
    for (uint32_t i = 0; i < size; i++)
        if (at[i] != 0)
            return false;
    return true;
}

enum octo_err octo_identity_valid(const uint8_t *at, uint32_t size)
{
    if (size < OCTO_IDENTITY_OLD_BYTES || octo_get_u32(at + AT_MAGIC) != OCTO_IDENTITY_MAGIC)
        return OCTO_ERR_UNFORMATTED;
    if (at[AT_VERSION] == 0) /* no version: a torn write */
        return OCTO_ERR_UNFORMATTED;
    if (at[AT_VERSION] != OCTO_IDENTITY_VERSION && at[AT_VERSION] != OCTO_IDENTITY_OLD)
        return OCTO_ERR_VERSION;
    const bool old = at[AT_VERSION] == OCTO_IDENTITY_OLD;
    const uint32_t bytes = old ? OCTO_IDENTITY_OLD_BYTES : OCTO_IDENTITY_BYTES;
    if (size < bytes || !zeros(at + AT_ZERO, AT_CHECKSUM - AT_ZERO) ||
        (old && !zeros(at + AT_MIGRATED, bytes - AT_MIGRATED)))
        return OCTO_ERR_UNFORMATTED;
    return octo_get_u64(at + AT_CHECKSUM) == checksum(at, bytes) ? OCTO_ERR_OK
                                                                 : OCTO_ERR_UNFORMATTED;
}

enum octo_err octo_identity_check(const uint8_t *at, uint32_t size,
                                  const struct octo_config *config, struct octo_identity *identity)
{
    const enum octo_err err = octo_identity_valid(at, size);

    *identity =
        (struct octo_identity){.sector = config->sector_bytes, .limits = octo_limits_of(config)};
    if (err != OCTO_ERR_OK)
        return err;
    if (octo_get_u64(at + AT_CLUSTER) != config->cluster_id)
        return OCTO_ERR_CLUSTER;
    if (octo_get_u32(at + AT_NODE) != config->node_id)
        return OCTO_ERR_IDENTITY;
    const uint32_t sector = octo_get_u32(at + AT_SECTOR);
    if (octo_get_u32(at + AT_NODES) != config->node_count || sector < OCTO_SECTOR_LEAST ||
        sector > config->sector_bytes || (sector & (sector - 1)) != 0)
        return OCTO_ERR_RANGE;
    identity->sector = sector;
    identity->migrated = at[AT_VERSION] == OCTO_IDENTITY_OLD || octo_get_u32(at + AT_MIGRATED) == 1;
    if (at[AT_VERSION] == OCTO_IDENTITY_OLD)
        return OCTO_ERR_OK;
    if (octo_get_u32(at + AT_MIGRATED) > 1 ||
        octo_limits_decode(at + AT_LIMITS, &identity->limits) != OCTO_ERR_OK)
        return OCTO_ERR_UNFORMATTED;
    return octo_limits_room(&identity->limits, config);
}
