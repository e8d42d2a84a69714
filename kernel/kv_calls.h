/* This header defines the Redis commands of the built-in key-value state machine, and their
 * encoding. One Redis command is a "call", and one state machine command carries one or more calls.
 *
 * A Redis front end encodes the client's input as a state machine command. It commits the command,
 * or passes it to octo_machine.query if octo_kv_calls_only shows that it is read-only, and then
 * forwards the replies. The state machine validates the arguments, parses the options and produces
 * the error messages.
 *
 *     command = op u8 (6) | flags u8 | calls u16 | per call: call u8 | arguments u32
 *                                                   | per argument: size u32 | its bytes
 *     result  = status u8 | done u16 | concatenated RESP3 replies
 *
 * Integers are little-endian. The name of a call does not count as an argument, so GET has one
 * argument.
 */
#ifndef OCTO_KERNEL_KV_CALLS_H
#define OCTO_KERNEL_KV_CALLS_H

#include "kernel/machine.h"

OCTO_C_BEGIN

/* These are the op code of such a command, which extends enum octo_kv_op, and its only flag. */
#define OCTO_KV_CALLS     6u
#define OCTO_KV_CALLS_ALL 1u /* The calls are executed atomically, as in MULTI. */

#define OCTO_KV_CALLS_HEADER_BYTES 4u
#define OCTO_KV_REPLIES_AT         3u /* The replies start at this offset in a result. */

/* A call that exceeds one of these limits gets an error reply. The host's command_bytes_max and
 * result_bytes_max may impose lower limits. A result buffer smaller than OCTO_KV_RESULT_MIN cannot
 * hold any reply. */
#define OCTO_KV_CALLS_MAX      65535u   /* This limits the calls in a command. */
#define OCTO_KV_CALL_KEY_MAX   4096u    /* This limits the bytes in a key. */
#define OCTO_KV_CALL_VALUE_MAX 1048576u /* This limits the bytes in a value. */
#define OCTO_KV_ARGUMENTS_MAX  1048576u /* This limits the arguments of a call. */
#define OCTO_KV_RESULT_MIN     256u

/* These flags classify a call; see octo_kv_calls_only. */
#define OCTO_KV_READ  1u /* The call is read-only and may be passed to query. */
#define OCTO_KV_FREES 2u /* The call only frees memory, so it never runs out of it. */

/* The table lists the calls, with these columns:
 * - the symbol;
 * - the number, which is stored in logs and must never be reused;
 * - the name;
 * - the arity as Redis counts it, including the name, where -n means at least n;
 * - the flags;
 * - the positions of the keys among the words of the Redis command: first, last (-1 for the last
 *   word) and step. A call without keys has 0, 0, 0. */
#define OCTO_KV_CALL_TABLE(C)                                   \
    C(GET, 1, "get", 2, OCTO_KV_READ, 1, 1, 1)                  \
    C(SET, 2, "set", -3, 0, 1, 1, 1)                            \
    C(SETNX, 3, "setnx", 3, 0, 1, 1, 1)                         \
    C(GETSET, 4, "getset", 3, 0, 1, 1, 1)                       \
    C(GETDEL, 5, "getdel", 2, OCTO_KV_FREES, 1, 1, 1)           \
    C(MGET, 6, "mget", -2, OCTO_KV_READ, 1, -1, 1)              \
    C(MSET, 7, "mset", -3, 0, 1, -1, 2)                         \
    C(DEL, 8, "del", -2, OCTO_KV_FREES, 1, -1, 1)               \
    C(EXISTS, 9, "exists", -2, OCTO_KV_READ, 1, -1, 1)          \
    C(STRLEN, 10, "strlen", 2, OCTO_KV_READ, 1, 1, 1)           \
    C(APPEND, 11, "append", 3, 0, 1, 1, 1)                      \
    C(INCR, 12, "incr", 2, 0, 1, 1, 1)                          \
    C(DECR, 13, "decr", 2, 0, 1, 1, 1)                          \
    C(INCRBY, 14, "incrby", 3, 0, 1, 1, 1)                      \
    C(DECRBY, 15, "decrby", 3, 0, 1, 1, 1)                      \
    C(DBSIZE, 16, "dbsize", 1, OCTO_KV_READ, 0, 0, 0)           \
    C(SCAN, 17, "scan", -2, OCTO_KV_READ, 0, 0, 0)              \
    C(EXPIRE, 18, "expire", -3, 0, 1, 1, 1)                     \
    C(PEXPIRE, 19, "pexpire", -3, 0, 1, 1, 1)                   \
    C(TTL, 20, "ttl", 2, OCTO_KV_READ, 1, 1, 1)                 \
    C(PTTL, 21, "pttl", 2, OCTO_KV_READ, 1, 1, 1)               \
    C(PERSIST, 22, "persist", 2, 0, 1, 1, 1)                    \
    C(SETEX, 23, "setex", 4, 0, 1, 1, 1)                        \
    C(PSETEX, 24, "psetex", 4, 0, 1, 1, 1)                      \
    C(DELIFEQ, 25, "delifeq", 3, OCTO_KV_FREES, 1, 1, 1)        \
    C(TYPE, 26, "type", 2, OCTO_KV_READ, 1, 1, 1)               \
    C(UNLINK, 27, "unlink", -2, OCTO_KV_FREES, 1, -1, 1)        \
    C(GETEX, 28, "getex", -2, 0, 1, 1, 1)                       \
    C(EXPIREAT, 29, "expireat", -3, 0, 1, 1, 1)                 \
    C(PEXPIREAT, 30, "pexpireat", -3, 0, 1, 1, 1)               \
    C(EXPIRETIME, 31, "expiretime", 2, OCTO_KV_READ, 1, 1, 1)   \
    C(PEXPIRETIME, 32, "pexpiretime", 2, OCTO_KV_READ, 1, 1, 1) \
    C(MSETNX, 33, "msetnx", -3, 0, 1, -1, 2)                    \
    C(DELEX, 34, "delex", -2, OCTO_KV_FREES, 1, 1, 1)           \
    C(FLUSHDB, 35, "flushdb", -1, OCTO_KV_FREES, 0, 0, 0)       \
    C(WATCH, 36, "watch", -2, 0, 1, -1, 1)

/* WATCH has two forms:
 * - Outside a transaction, its arguments are keys, and its reply is a revision: a positive integer.
 * - In a transaction, its arguments are pairs of a key and such a revision (u64). It replies OK if
 *   no key has changed since its revision. Otherwise the transaction has no effect, `done` is 0,
 *   and the only reply is a null. */
#define OCTO_KV_REVISION_BYTES 8u

enum octo_kv_call {
#define OCTO_KV_CALL_ENUM(symbol, number, name, arity, flags, first, last, step) \
    OCTO_KV_CALL_##symbol = (number),
    OCTO_KV_CALL_TABLE(OCTO_KV_CALL_ENUM)
#undef OCTO_KV_CALL_ENUM
};

/* octo_kv_call_version returns the version of the state machine that introduced a call. While an
 * older one is in force, a command that contains the call is OCTO_KV_MALFORMED. */
static inline uint32_t octo_kv_call_version(uint32_t call)
{
    return call <= OCTO_KV_CALL_DELIFEQ ? 1 : 2;
}

/* This is one row of the table. */
struct octo_kv_call_info {
    const char *name; /* The name is in lowercase. */
    uint8_t call;     /* enum octo_kv_call */
    uint8_t flags;    /* The flags are OCTO_KV_READ and OCTO_KV_FREES. */
    int8_t arity;
    int8_t first_key;
    int8_t last_key;
    int8_t key_step;
};

/* octo_kv_call_at returns the row at a zero-based position, or NULL beyond the last row. All rows
 * are static. */
const struct octo_kv_call_info *octo_kv_call_at(uint32_t position);

/* octo_kv_call_named returns the row with this name, ignoring case, or NULL if there is none. */
const struct octo_kv_call_info *octo_kv_call_named(const uint8_t *name, uint32_t size);
/* octo_kv_call_of returns the row with this call number, or NULL if there is none. */
const struct octo_kv_call_info *octo_kv_call_of(uint32_t call);

/* octo_kv_call_arity_ok returns true if the call accepts this many arguments, not counting its
 * name. The state machine makes the same check and replies "ERR wrong number of arguments for 'get'
 * command". A front end uses this function to reject a call when it is queued for MULTI. */
bool octo_kv_call_arity_ok(const struct octo_kv_call_info *info, uint32_t arguments);

/* An argument holds the bytes exactly as the client sent them. */
struct octo_kv_argument {
    const uint8_t *bytes; /* This may be NULL if size is 0. */
    uint32_t size;
};

/* octo_kv_calls_begin writes the header of an empty command to `out`. `flags` is OCTO_KV_CALLS_ALL
 * or 0. Add at least one call afterwards. The function returns OCTO_ERR_RANGE for other flags, and
 * OCTO_ERR_FULL if the header does not fit. An error leaves `out` unchanged. */
enum octo_err octo_kv_calls_begin(struct octo_buffer *out, uint32_t flags) OCTO_MUST_USE;
/* octo_kv_calls_add appends a call and copies its arguments. It returns OCTO_ERR_FULL if the call
 * does not fit in `out`. It returns OCTO_ERR_RANGE if the call is unknown, or if OCTO_KV_CALLS_MAX
 * or OCTO_KV_ARGUMENTS_MAX would be exceeded. An error leaves `out` unchanged. */
enum octo_err octo_kv_calls_add(struct octo_buffer *out, enum octo_kv_call call,
                                const struct octo_kv_argument *arguments,
                                uint32_t count) OCTO_MUST_USE;

/* octo_kv_call_bytes returns the space that octo_kv_calls_add needs for a call with `count`
 * arguments of `bytes` bytes in total. */
uint64_t octo_kv_call_bytes(uint64_t count, uint64_t bytes);

/* This is an iterator over the calls of a command. */
struct octo_kv_calls {
    const uint8_t *at; /* This points into the command. */
    uint32_t flags;
    uint32_t calls;     /* octo_kv_calls_next has this many calls left to return. */
    uint32_t arguments; /* The current call has this many unread arguments. */
};

/* octo_kv_calls_open validates the whole command and positions the iterator before the first call.
 * The bytes must stay valid while the iterator is in use. It returns OCTO_ERR_MALFORMED for any
 * input that octo_kv_calls_add does not produce. */
enum octo_err octo_kv_calls_open(const uint8_t *bytes, uint32_t size,
                                 struct octo_kv_calls *calls) OCTO_MUST_USE;

/* octo_kv_calls_next advances to the next call and skips any unread arguments. It returns NULL
 * after the last call. */
const struct octo_kv_call_info *octo_kv_calls_next(struct octo_kv_calls *calls);
/* octo_kv_argument_next returns the next argument of the current call, which must have one left.
 * The argument points into the command. */
struct octo_kv_argument octo_kv_argument_next(struct octo_kv_calls *calls);

/* octo_kv_calls_only returns true if the bytes are a valid command and each of its calls has at
 * least one of `flags`. With OCTO_KV_READ, true means that the command may be passed to query. With
 * OCTO_KV_READ | OCTO_KV_FREES, it means that the command may free memory but allocates none. */
bool octo_kv_calls_only(const uint8_t *bytes, uint32_t size, uint32_t flags);

/* octo_kv_calls_absolute returns true if the bytes are a valid command that names an absolute
 * expiry time, with EXAT, PXAT, EXPIREAT or PEXPIREAT. */
bool octo_kv_calls_absolute(const uint8_t *bytes, uint32_t size);

/* This is a decoded result.
 *
 * With OCTO_KV_OK, the first `done` calls (at least one) were executed, and each has a reply. The
 * remaining calls had no effect, because their replies did not fit in the result; submit them again
 * in a new command. With OCTO_KV_CALLS_ALL, either all calls were executed or none were. In the
 * latter case, `done` is 0, and there is a single error or null reply for all of them.
 *
 * With OCTO_KV_MALFORMED or OCTO_KV_TOO_LARGE, nothing was executed, and there are no replies.
 * OCTO_KV_TOO_LARGE means that the result buffer is smaller than OCTO_KV_RESULT_MIN.
 */
struct octo_kv_replies {
    enum octo_kv_status status;
    uint32_t done;
    const uint8_t *bytes; /* This points into the result. */
    uint32_t size;
};

/* octo_kv_replies_read decodes a result. It returns OCTO_ERR_MALFORMED if the bytes are not the
 * result of such a command. */
enum octo_err octo_kv_replies_read(const uint8_t *result, uint32_t size,
                                   struct octo_kv_replies *replies) OCTO_MUST_USE;

/* octo_kv_expiring counts the keys that have an expiry time, in a context of octo_machine_kv. */
uint32_t octo_kv_expiring(const struct octo_machine_context *context);

OCTO_C_END

#endif
