/* The bytes of a snapshot file: its header and its blocks. docs/internals/formats.md, "snapshot",
 * has the tables. Private to kernel/.
 *
 * Encoding asserts; decoding trusts nothing (K5).
 */
#ifndef OCTO_KERNEL_SNAPSHOT_CODEC_H
#define OCTO_KERNEL_SNAPSHOT_CODEC_H

#include "kernel/format.h"
#include "kernel/wal/log.h"

struct octo_snapshot_header {
    struct octo_position position; /* the last entry applied */
    uint32_t machine_version;      /* The state machine's bytes are in this version. */
    /* If `versioned` is not set, the version in force is machine_version. */
    uint32_t in_force;
    bool versioned;
    uint8_t version; /* version of the file's content, 1 to 3; set by decoding */
    bool members;    /* the content includes the members: version 3 */
};

/* octo_snapshot_header_encode writes OCTO_SNAPSHOT_HEADER_BYTES bytes at `at`. */
void octo_snapshot_header_encode(uint8_t *at, uint64_t cluster,
                                 const struct octo_snapshot_header *header);

/* octo_snapshot_header_decode reads a header.
 * - CHECKSUM: it is damaged, or from another cluster.
 * - VERSION: its format is unknown.
 * - MALFORMED: no node writes such a header. */
enum octo_err octo_snapshot_header_decode(const uint8_t *at, uint64_t cluster,
                                          struct octo_snapshot_header *header) OCTO_MUST_USE;

/* octo_snapshot_seed returns, from an encoded header, the checksum seed that ties blocks to their
 * file. */
static inline uint64_t octo_snapshot_seed(const uint8_t *header)
{
    return octo_get_u64(header + 8);
}

#define OCTO_BLOCK_BYTES_MAX  (OCTO_BLOCK_HEADER_BYTES + OCTO_BLOCK_RAW_MAX)
#define OCTO_BLOCK_LAST_BYTES (OCTO_BLOCK_HEADER_BYTES + 16u)

/* Returns the size of the compressor's work memory, which must be aligned to 64 bytes. */
size_t octo_block_work_bytes(void);

/* octo_block_encode writes block `number` at `at`, and returns its encoded size. `at` must have
 * space for a header plus `size` rounded up to 8. size is 1 .. OCTO_BLOCK_RAW_MAX. Data that lz4
 * does not shrink is stored uncompressed. */
uint32_t octo_block_encode(uint8_t *at, uint32_t number, const uint8_t *raw, uint32_t size,
                           uint64_t seed, void *work);

/* octo_block_encode_last writes the last block and returns OCTO_BLOCK_LAST_BYTES. */
uint32_t octo_block_encode_last(uint8_t *at, uint32_t number, uint64_t raw_bytes, uint64_t raw_hash,
                                uint64_t seed);

struct octo_block {
    uint32_t bytes;     /* size in the file, including header and padding */
    uint32_t raw;       /* uncompressed size; 0 in the last block */
    uint64_t checksum;  /* covers the stored bytes, the block number and the file header */
    uint64_t raw_bytes; /* last block only: the snapshot's uncompressed size */
    uint64_t raw_hash;
};

/* octo_block_known returns true if a block's header has the magic and zeros of this code. */
bool octo_block_known(const uint8_t *at);

/* octo_block_decode verifies block `number`, which begins at `at`, of a file with this seed; size
 * bytes are there. raw has room for OCTO_BLOCK_RAW_MAX bytes.
 *   TRUNCATED  more bytes are needed: block->bytes of them if it is not 0; never more than
 *              OCTO_BLOCK_BYTES_MAX
 *   VERSION    the checksum matches, but this code does not know the kind of block
 *   CHECKSUM, MALFORMED  damaged; raw holds anything then */
enum octo_err octo_block_decode(const uint8_t *at, uint32_t size, uint32_t number, uint64_t seed,
                                uint8_t *raw, struct octo_block *block) OCTO_MUST_USE;

#endif
