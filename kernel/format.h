/* This header defines the constants of the disk formats. docs/internals/formats.md gives the byte
 * layouts and the exact conditions for validity. The oracles' decoder was written from that page
 * and shares only the magic numbers below with the kernel. All integers are little-endian. */
#ifndef OCTO_KERNEL_FORMAT_H
#define OCTO_KERNEL_FORMAT_H

#include "kernel/base.h"

OCTO_C_BEGIN

/* Sequence numbers, indexes, terms and generations stay far below 2^64, so that adding to them
 * cannot overflow. */
#define OCTO_FORMAT_NUMBER_MAX (UINT64_MAX / 4)

#define OCTO_RECORD_MAGIC        0x5254434fu /* "OCTR" */
#define OCTO_RECORD_VERSION      2u
#define OCTO_VERSION_ENTRY_BYTES 4u /* This is the size of the command of a VERSION entry. */
/* The header is followed by the command, which is padded with zeros to a multiple of 8 bytes. */
#define OCTO_RECORD_HEADER_BYTES 72u
#define OCTO_RECORD_ENTRY        1u
#define OCTO_RECORD_MARKER       2u /* This is a commit marker. */
#define OCTO_RECORD_BASE         3u /* The log continues after an installed snapshot. */
/* A truncation record voids all earlier records that have a higher sequence number. */
#define OCTO_RECORD_CUT          4u

/* The payload of an entry of kind 3 or higher starts with its log time. */
#define OCTO_LOG_TIME_BYTES 8u

/* Segments are numbered from 1. */
#define OCTO_SEGMENT_FIRST 1u
/* octo_segment_place returns the position of a byte in a log copy, given its segment and its offset
 * in that segment. */
static inline uint64_t octo_segment_place(uint32_t segment, uint64_t offset)
{
    return (uint64_t)segment << 32 | offset;
}

#define OCTO_SNAPSHOT_MAGIC        0x5354434fu /* "OCTS" */
#define OCTO_SNAPSHOT_VERSION      2u
/* This version is only read. Release 0.8.0 was the last to write it. */
#define OCTO_SNAPSHOT_VERSION_MIN  1u
#define OCTO_SNAPSHOT_MEMBERS      3u /* A snapshot that records the membership has this version. */
/* This is added to version 2 or 3 if the header records the state machine's version in force. */
#define OCTO_SNAPSHOT_VERSIONED    2u
#define OCTO_SNAPSHOT_HEADER_BYTES 64u
#define OCTO_BLOCK_MAGIC           0x4254434fu /* "OCTB" */
#define OCTO_BLOCK_HEADER_BYTES    32u
#define OCTO_BLOCK_RAW_MAX         65536u
/* The snapshot file with this number only reserves disk space. */
#define OCTO_SNAPSHOT_SPARE        0u

#define OCTO_VOTE_MAGIC   0x5654434fu /* "OCTV" */
#define OCTO_VOTE_VERSION 1u
#define OCTO_VOTE_BYTES   48u
#define OCTO_SECTOR_LEAST 512u
/* Slot s is at offset s * sector_bytes. Generation g is stored in slot 2 * (g % 2) and in the slot
 * after it. */
#define OCTO_VOTE_SLOTS   4u

#define OCTO_COMMIT_FILE_MAGIC   0x4354434fu /* "OCTC" */
#define OCTO_COMMIT_FILE_VERSION 1u
#define OCTO_COMMIT_FILE_BYTES   64u

#define OCTO_APPLY_FILE "applying" /* This file holds a struct octo_apply_record. */

#define OCTO_IDENTITY_MAGIC     0x4954434fu /* "OCTI" */
#define OCTO_IDENTITY_VERSION   3u
#define OCTO_IDENTITY_BYTES     64u
#define OCTO_IDENTITY_OLD       2u /* This older version can still be read. */
#define OCTO_IDENTITY_OLD_BYTES 48u

/* octo_block_raw_bytes returns how many bytes of state fit in one snapshot block, which is at most
 * one chunk. This is the largest buffer that the state machine's `snapshot` receives. */
static inline uint32_t octo_block_raw_bytes(uint32_t chunk_bytes)
{
    const uint32_t room = (chunk_bytes - OCTO_BLOCK_HEADER_BYTES) & ~7u;

    return room < OCTO_BLOCK_RAW_MAX ? room : OCTO_BLOCK_RAW_MAX;
}

/* octo_format_seed returns the checksum seed for the data at `place` in a file of `kind`. A record
 * that was written at another position, by another node or in another cluster therefore fails
 * verification. The two log copies hold the same bytes at the same positions, so both use the kind
 * MAIN. */
static inline uint64_t octo_format_seed(uint64_t cluster_id, octo_node_id node, uint8_t kind,
                                        uint64_t place)
{
    return octo_mix(cluster_id ^ octo_mix(((uint64_t)node << 8 | kind) ^ octo_mix(place)));
}

OCTO_C_END

#endif
