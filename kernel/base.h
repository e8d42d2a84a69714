/* This header defines the basics that all parts of Octo share: integer types, error codes,
 * assertions and byte order.
 *
 * Everything here is freestanding and uses no I/O, heap or clock (invariants K1 and K2 in
 * ARCHITECTURE.md).
 */
#ifndef OCTO_KERNEL_BASE_H
#define OCTO_KERNEL_BASE_H

#include <stdalign.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

/* These macros give the declarations of a public header C linkage when it is included from C++. */
#ifdef __cplusplus
#define OCTO_C_BEGIN extern "C" {
#define OCTO_C_END   }
#else
#define OCTO_C_BEGIN
#define OCTO_C_END
#endif

OCTO_C_BEGIN

typedef uint64_t octo_term;      /* A Raft term is 0 before the first election. */
typedef uint64_t octo_index;     /* Log indexes start at 1, and 0 means "none". */
typedef uint64_t octo_sequence;  /* Records of the physical log are numbered from 1. */
typedef uint64_t octo_time_ns;   /* A time is in nanoseconds. Each use says which clock applies. */
typedef uint32_t octo_node_id;   /* Node IDs are 1 .. OCTO_NODE_ID_MAX, and 0 means "none". */
typedef uint64_t octo_client_id; /* A client ID identifies a session. 0 is invalid. */

/* A cluster has at most this many members at a time, so their slots 1 .. 15 fit in a 16-bit set. */
#define OCTO_NODES_MAX   15u
#define OCTO_NODE_ID_MAX 999999999u
#define OCTO_NEVER       UINT64_MAX    /* This deadline never expires. */
#define OCTO_MS          1000000ull    /* This is one millisecond in nanoseconds. */
#define OCTO_SECOND      1000000000ull /* This is one second in nanoseconds. */

/* octo_slot returns a node's position in tables and sets, 1 .. OCTO_NODES_MAX, or 0 for ID 0. IDs
 * 1, 16, 31, ... share slot 1, so only one of them can be a member at a time (kernel/members.h). */
static inline uint32_t octo_slot(octo_node_id id)
{
    return id <= OCTO_NODES_MAX ? id : 1 + (id - 1) % OCTO_NODES_MAX;
}

/* The table lists the error codes as (name, value, text). Zero means success. Every other code is
 * negative and means that external input was rejected or a capacity was exhausted. A violated
 * internal invariant is an assertion failure and never an error code (invariant K5). Comments in
 * the headers often omit the prefix OCTO_ERR_. */
#define OCTO_ERRORS(E)                                                            \
    E(OK, 0, "ok")                                                                \
    E(FULL, -1, "capacity exhausted")                                             \
    E(TRUNCATED, -2, "input ends too early")                                      \
    E(CHECKSUM, -3, "checksum does not match")                                    \
    E(VERSION, -4, "unknown format version")                                      \
    E(RANGE, -5, "value out of range")                                            \
    E(CLUSTER, -6, "belongs to another cluster")                                  \
    E(IDENTITY, -7, "belongs to another node")                                    \
    E(NOT_FOUND, -8, "not found")                                                 \
    E(IO, -9, "input/output error")                                               \
    E(NO_SPACE, -10, "no space left on the disk")                                 \
    E(NOT_LEADER, -11, "this node is not the leader")                             \
    E(NOT_READY, -12, "the node is still starting")                               \
    E(STALE, -13, "an older request of the session")                              \
    E(SESSIONS_FULL, -14, "no room for another session")                          \
    E(MALFORMED, -15, "malformed input")                                          \
    E(WRONG_TYPE, -16, "unknown message type")                                    \
    E(TRAILING, -17, "bytes left over at the end")                                \
    E(VOTE_UNKNOWN, -18, "both copies of the newest term and vote are damaged")   \
    E(UNFORMATTED, -19, "the directory was never formatted for this node")        \
    E(DAMAGED, -20, "acknowledged records are damaged in both topics")            \
    E(LOCKED, -21, "the directory is in use by another process")                  \
    E(SESSION_GONE, -22, "the session is closed, or expired")                     \
    E(ROOM_SESSIONS, -23, "sessions_max is below the cluster's: raise it here")   \
    E(ROOM_RESULTS, -24, "result_bytes_max is below the cluster's: raise it")     \
    E(ROOM_MEMORY, -25, "machine_memory_bytes is below the cluster's: raise it")  \
    E(LIST_CUT, -26, "the host's LIST ignores its offset: segments are left out") \
    E(NOT_CONNECTED, -27, "the leader has not heard of that node of late")        \
    E(CANNOT_LEAD, -28, "that node cannot lead, or is not to")                    \
    E(TIMED_OUT, -29, "it was not done in time")                                  \
    E(ID_USED, -30, "the id of a new member must be above all before")            \
    E(LAST_VOTER, -31, "nobody would be left to vote")                            \
    E(CHANGING, -32, "another change of the members is under way")                \
    E(BEHIND, -33, "the learner has not caught up yet")                           \
    E(OLD_RELEASE, -34, "a member may be too old to read it: upgrade it")         \
    E(NO_MAJORITY, -35, "too few of the resulting voters respond")                \
    E(NO_CANDIDATE, -36, "none of the resulting voters could lead")               \
    E(FOUNDERS, -37, "the node was formatted as a founder, but was added later")  \
    E(ROLLED_BACK, -38, "the directory lacks entries that the node acknowledged") \
    E(COMMIT_CONFLICT, -39, "the leader lacks entries that are committed")        \
    E(OLD_MACHINE, -40, "the state machine's code is older than the data")        \
    E(DIVERGED, -41, "the state differs from that of other nodes")                \
    E(APPLY, -42, "the state machine has failed on this node")                    \
    E(SUPERSEDED, -43, "the session has executed a later command")                \
    E(CLOCK_SKEW, -44, "log time is too far from the wall clocks")

enum octo_err {
#define OCTO_ERR_ENUM(name, value, text) OCTO_ERR_##name = (value),
    OCTO_ERRORS(OCTO_ERR_ENUM)
#undef OCTO_ERR_ENUM
};

/* octo_err_text returns a static English description of `err`. The result is never NULL. */
const char *octo_err_text(enum octo_err err);

#define OCTO_MUST_USE __attribute__((warn_unused_result))

/* This attribute inlines all callees of a function. It is meant for functions that run for every
 * entry or record and whose callees cost less than a call. Do not use it on a function that calls
 * the state machine: with profile-guided optimization, gcc would inline the whole state machine. */
#define OCTO_FLAT __attribute__((flatten))

/* octo_assert_failed reports a violated internal invariant and must not return. The host provides
 * it. The simulator turns the failure into the verdict "assert", and a real node stops
 * immediately. */
__attribute__((noreturn)) void octo_assert_failed(const char *expression, const char *file,
                                                  int line);

/* octo_assert is always enabled, even in release builds (invariant K5). The expression must have no
 * side effects. */
#define octo_assert(expression) \
    ((expression) ? (void)0 : octo_assert_failed(#expression, __FILE__, __LINE__))

/* The following functions store and load the little-endian integers of all disk and wire formats.
 * The addresses need no alignment. Byte-by-byte code would avoid the #if, but gcc 12 compiles some
 * of it into a dozen instructions. */
#if __BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__
#define OCTO_LITTLE(bits, value) (value)
#else
#define OCTO_LITTLE(bits, value) __builtin_bswap##bits(value)
#endif

static inline void octo_put_u16(uint8_t *at, uint16_t value)
{
    const uint16_t little = OCTO_LITTLE(16, value);
    memcpy(at, &little, sizeof little);
}

static inline void octo_put_u32(uint8_t *at, uint32_t value)
{
    const uint32_t little = OCTO_LITTLE(32, value);
    memcpy(at, &little, sizeof little);
}

static inline void octo_put_u64(uint8_t *at, uint64_t value)
{
    const uint64_t little = OCTO_LITTLE(64, value);
    memcpy(at, &little, sizeof little);
}

static inline uint16_t octo_get_u16(const uint8_t *at)
{
    uint16_t little;
    memcpy(&little, at, sizeof little);
    return OCTO_LITTLE(16, little);
}

static inline uint32_t octo_get_u32(const uint8_t *at)
{
    uint32_t little;
    memcpy(&little, at, sizeof little);
    return OCTO_LITTLE(32, little);
}

static inline uint64_t octo_get_u64(const uint8_t *at)
{
    uint64_t little;
    memcpy(&little, at, sizeof little);
    return OCTO_LITTLE(64, little);
}

/* octo_align_up rounds `value` up to a multiple of `alignment`, which must be a power of two. */
static inline uint64_t octo_align_up(uint64_t value, uint64_t alignment)
{
    return (value + alignment - 1) & ~(alignment - 1);
}

static inline uint64_t octo_min_u64(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

static inline uint64_t octo_max_u64(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

/* octo_hash returns the seeded XXH3-64 hash of `size` bytes. The result is the same with every
 * compiler and CPU. The hash is not cryptographic: it detects accidental corruption but not
 * tampering. */
uint64_t octo_hash(const void *bytes, size_t size, uint64_t seed);

/* octo_mix is a bijective 64-bit finalizer (the last steps of splitmix64, Steele et al. 2014). Use
 * it to combine small integers into keys. */
static inline uint64_t octo_mix(uint64_t x)
{
    x = (x ^ (x >> 30)) * 0xbf58476d1ce4e5b9ull;
    x = (x ^ (x >> 27)) * 0x94d049bb133111ebull;
    return x ^ (x >> 31);
}

OCTO_C_END

#endif
