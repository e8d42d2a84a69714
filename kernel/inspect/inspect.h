/* An inspection searches a node's files for data that a later release wrote
 * (docs/internals/formats.md, "Versions"). It only reads.
 *
 * A kernel halts on such data, but by then its boot may have rewritten the vote and renamed the
 * snapshot. A host that inspects the directory first leaves it unchanged, and can name the format.
 */
#ifndef OCTO_KERNEL_INSPECT_INSPECT_H
#define OCTO_KERNEL_INSPECT_INSPECT_H

#include "kernel/kernel.h"

/* This describes data that has a valid checksum, and that this code cannot interpret. */
struct octo_unknown_format {
    const char *field; /* This is static, such as "record version". It is NULL if all is known. */
    uint32_t value;    /* The field has this value. */
    struct octo_file file;
    uint64_t offset; /* The record, slot, header or block starts at this byte. */
};

/* This much memory holds a block of a snapshot, both stored and uncompressed. */
#define OCTO_INSPECT_BYTES_MIN (2u * OCTO_BLOCK_RAW_MAX + OCTO_BLOCK_HEADER_BYTES)

struct octo_inspection {
    void *context;
    /* read returns how many bytes it has stored. That is less than `size` only at the end of the
     * file or after an error. The inspection of the file ends there. */
    uint32_t (*read)(void *context, struct octo_file file, uint64_t offset, uint8_t *bytes,
                     uint32_t size);
    /* The caller owns this memory, of at least OCTO_INSPECT_BYTES_MIN. A log record is verified if
     * it is at least OCTO_BLOCK_RAW_MAX bytes shorter. */
    uint8_t *buffer;
    uint32_t buffer_bytes;

    /* The inspection of the identity sets these. They seed the checksums of the other files. */
    uint64_t cluster;
    octo_node_id node;
    uint32_t sector_bytes;

    /* This is the result. Of several files, it names the one with the lowest kind and number. */
    struct octo_unknown_format unknown;
    /* No verified record has a longer command. A kernel that is configured for less cannot
     * replicate that record, and takes it for damage if it exceeds read_bytes. */
    uint32_t command_bytes;
    /* This is the highest limit on commands and results in a snapshot or a LIMITS entry, or 0. */
    uint32_t limit_bytes;

    /* The last entry that has raised limit_bytes may turn out to be replaced. */
    struct {
        octo_index index; /* This is 0 if there is no such entry. */
        octo_sequence sequence;
        uint32_t without; /* This is limit_bytes without that entry. */
    } raise;
};

/* octo_inspect_file inspects one file. The identity must come first; without a valid one, only
 * snapshots can be verified. Unless the segments of a log copy come in ascending order, limit_bytes
 * may count an entry that was replaced. Otherwise the order does not matter. */
void octo_inspect_file(struct octo_inspection *inspection, struct octo_file file);

/* octo_inspect_buffers_fit enlarges the buffers of the log, so that a boot can read and rewrite a
 * command of this size. The limit on new commands stays. */
void octo_inspect_buffers_fit(struct octo_config *config, uint32_t command_bytes);

#endif
