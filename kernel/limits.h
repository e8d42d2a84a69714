/* Limits that affect the result of a command are replicated, because every node must enforce the
 * same values.
 *
 * The configuration gives a node's capacity ("room" in the names). The limits in effect are part of
 * the replicated state. Initially they are the capacity with which the directories were formatted,
 * as recorded in the identity file. Later, a LIMITS entry replaces them. The leader appends such an
 * entry once every node has reported a capacity above the current limits. To raise a limit,
 * reconfigure and restart the nodes one at a time.
 *
 * With limits_from_log, a directory is formatted with placeholder limits ("none"). These are
 * minimal and are the same on every node, regardless of its capacity. The first leader appends
 * limits that fit all nodes that report their capacity within one election timeout. It accepts no
 * request until that entry is applied.
 *
 * A host with limits_from_log and `versions` may set command_bytes_max equal to result_bytes_max,
 * as servers do. The limit on results then covers commands too, so nodes may differ in that size.
 * Other hosts must give all nodes the same command_bytes_max, and never lower it.
 */
#ifndef OCTO_KERNEL_LIMITS_H
#define OCTO_KERNEL_LIMITS_H

#include "kernel/config.h"

OCTO_C_BEGIN

struct octo_limits {
    uint32_t sessions_max; /* This limits the client sessions kept for exactly-once semantics. */
    uint32_t result_bytes_max;     /* This limits the size of a command's result. */
    uint32_t machine_memory_bytes; /* This is the size of the state machine's allocator. */
    octo_time_ns session_idle_ns;  /* An opened session expires when it is idle for longer. */
    uint32_t machine_memory_gib;   /* This adds to machine_memory_bytes, which is at most 1 GiB. */
};

/* Releases without machine_memory_gib cannot read limits with more memory than this. */
#define OCTO_LIMITS_MEMORY_NARROW (1u << 30)

/* These get and set the size of the state machine's allocator in bytes, which is not 0. */
static inline uint64_t octo_limits_memory(const struct octo_limits *limits)
{
    return ((uint64_t)limits->machine_memory_gib << 30) + limits->machine_memory_bytes;
}

static inline void octo_limits_memory_set(struct octo_limits *limits, uint64_t bytes)
{
    limits->machine_memory_gib = (uint32_t)((bytes - 1) >> 30);
    limits->machine_memory_bytes = (uint32_t)((bytes - 1) % OCTO_LIMITS_MEMORY_NARROW + 1);
}

/* octo_limits_ok returns true if a configuration may have these limits. */
bool octo_limits_ok(const struct octo_limits *limits);

/* octo_limits_of returns the capacity of a node with this configuration. */
struct octo_limits octo_limits_of(const struct octo_config *config);

/* octo_limits_first returns the limits with which a new directory is formatted. */
struct octo_limits octo_limits_first(const struct octo_config *config);
/* octo_limits_none returns true if `limits` is the placeholder, so the log has not set them yet. */
bool octo_limits_none(const struct octo_limits *limits, const struct octo_config *config);
/* octo_limits_exceed_none returns true if the configured capacity exceeds the placeholder limits,
 * which limits_from_log requires. */
bool octo_limits_exceed_none(const struct octo_config *config);

bool octo_limits_equal(const struct octo_limits *a, const struct octo_limits *b);

/* octo_limits_room checks whether a node with this configuration has the capacity for `limits`. It
 * returns OK, or the first of ROOM_SESSIONS, ROOM_RESULTS and ROOM_MEMORY that applies. */
enum octo_err octo_limits_room(const struct octo_limits *limits,
                               const struct octo_config *config) OCTO_MUST_USE;

/* This is the encoding of limits in the identity file, in a snapshot and in a LIMITS entry
 * (docs/internals/formats.md, "Limits"). Decoding returns MALFORMED for values that no
 * configuration allows. */
#define OCTO_LIMITS_BYTES 24u
void octo_limits_encode(uint8_t at[OCTO_LIMITS_BYTES], const struct octo_limits *limits);
enum octo_err octo_limits_decode(const uint8_t at[OCTO_LIMITS_BYTES],
                                 struct octo_limits *limits) OCTO_MUST_USE;

OCTO_C_END

#endif
