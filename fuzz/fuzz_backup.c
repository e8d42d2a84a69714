/* A backup's file, as octoctl restore reads it: any bytes are a whole backup, or refused with a
 * reason.
 *
 * The first byte of an input says what is made right first: 1 the head's magic, size, hash and
 * checksum; 2 the header's checksum of the snapshot in it.
 */
#include "fuzz/replay.h"
#include "shim/backup/storage.h"

#include <stdlib.h>

#define HEAD_BYTES 96u
#define INPUT_MAX  (1u << 18)

enum { SEAL_HEAD = 1, SEAL_SNAPSHOT = 2 };

static void seal(uint8_t *at, size_t size, uint32_t flags)
{
    uint8_t *snapshot = at + HEAD_BYTES;

    if ((flags & SEAL_SNAPSHOT) != 0 && size >= HEAD_BYTES + OCTO_SNAPSHOT_HEADER_BYTES)
        octo_put_u64(snapshot + 8,
                     octo_hash(snapshot + 16, OCTO_SNAPSHOT_HEADER_BYTES - 16,
                               octo_mix(octo_get_u64(snapshot + 16)) ^ octo_get_u64(snapshot)));
    if ((flags & SEAL_HEAD) == 0 || size < HEAD_BYTES)
        return;
    octo_put_u32(at, 0x4b54434f);
    octo_put_u64(at + 64, size - HEAD_BYTES);
    octo_put_u64(at + 72, octo_hash(snapshot, size - HEAD_BYTES, 0));
    octo_put_u64(at + 8, octo_hash(at + 16, HEAD_BYTES - 16, octo_get_u64(at)));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct octo_system_storage system;
    struct octo_shim_backup told;
    char why[OCTO_SHIM_WHY_BYTES] = "";

    if (size < 1 || size > INPUT_MAX)
        return 0;
    uint8_t *bytes = malloc(size); /* A sanitizer sees reads beyond the end of this copy. */
    octo_assert(bytes != NULL);
    memcpy(bytes, data, size);
    seal(bytes + 1, size - 1, data[0]);
    const enum octo_err err = octo_backup_verify(octo_system_storage(&system, why, sizeof why),
                                                 "backup", bytes + 1, size - 1, &told);
    free(bytes);
    octo_assert((err == OCTO_ERR_OK) == (why[0] == '\0'));
    if (err != OCTO_ERR_OK)
        return 0;
    octo_assert(told.bytes == size - 1 - HEAD_BYTES);
    octo_assert(told.index > 0);
    return 0;
}

/* ---- Seeds ----------------------------------------------------------------------------------- */

/* A snapshot of a node that had one entry, in blocks that are stored as they are. */
void fuzz_seeds(const char *directory)
{
    static uint8_t input[512];
    const struct octo_limits limits = {16, 1024, 65536, OCTO_SECOND, 0};
    uint8_t *head = input + 1;
    uint8_t *header = head + HEAD_BYTES;
    uint8_t *block = header + OCTO_SNAPSHOT_HEADER_BYTES;
    uint8_t *last = block + OCTO_BLOCK_HEADER_BYTES + 128;
    const size_t size = (size_t)(last + OCTO_BLOCK_HEADER_BYTES + 16 - input);

    head[4] = 1;
    octo_put_u64(head + 16, 7);
    octo_put_u64(head + 24, 1);
    octo_put_u32(header, OCTO_SNAPSHOT_MAGIC);
    header[4] = OCTO_SNAPSHOT_VERSION;
    octo_put_u64(header + 16, 7);
    octo_put_u64(header + 24, 1);
    octo_put_u64(header + 32, 1);
    seal(head, size - 1, SEAL_SNAPSHOT);
    octo_put_u32(block, OCTO_BLOCK_MAGIC);
    octo_put_u32(block + 16, 128);
    octo_put_u32(block + 20, 128);
    octo_put_u64(block + 32, 56);
    octo_limits_encode(block + 40, &limits);
    octo_put_u64(block + 8,
                 octo_hash(block + 16, 16 + 128, octo_get_u64(header + 8) ^ octo_get_u64(block)));
    octo_put_u32(last, OCTO_BLOCK_MAGIC);
    octo_put_u32(last + 4, 1);
    octo_put_u32(last + 16, 16);
    octo_put_u64(last + 32, 128);
    octo_put_u64(last + 40, octo_hash(block + 32, 128, 0));
    octo_put_u64(last + 8,
                 octo_hash(last + 16, 16 + 16, octo_get_u64(header + 8) ^ octo_get_u64(last)));
    input[0] = SEAL_HEAD;
    seed_put(directory, "sealed", input, size);
    seal(head, size - 1, SEAL_HEAD);
    input[0] = 0;
    seed_put(directory, "whole", input, size);
    seed_put(directory, "cut", input, size - 40);
    input[0] = SEAL_HEAD | SEAL_SNAPSHOT;
    seed_put(directory, "snapshot-cut", input, size - 40);
}
