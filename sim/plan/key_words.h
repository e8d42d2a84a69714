/* The words for the fields of a decision's key, which writing and reading a line share. */
#ifndef OCTO_SIM_PLAN_KEY_WORDS_H
#define OCTO_SIM_PLAN_KEY_WORDS_H

#include "sim/decision.h"

/* The details of CLOCK decisions, and the detail of the DAMAGE decisions that select the nodes that
 * may lose data. */
enum { CLOCK_OFFSET = 1, CLOCK_DRIFT = 2, CLOCK_STEP = 3 };
enum { DAMAGE_BUDGET = 1 };

/* A reset may come just before these calls on a connection. The table lists (name, word in a plan,
 * noun in a story). Plans rely on the order. */
/* clang-format off */
#define CONNECTION_CALLS(C) \
    C(READ, "read", "read") C(WRITE, "write", "write") C(CONNECT, "connect", "connect returns") \
    C(ACCEPT, "accept", "accept") C(SHUTDOWN, "shutdown", "shutdown") \
    C(PEER, "getpeername", "getpeername") C(OPTION, "sockopt", "getsockopt or setsockopt") \
    C(CLOSE, "close", "close")
/* clang-format on */
enum connection_call {
#define CONNECTION_CALL_ENUM(name, word, noun) CONNECTION_##name,
    CONNECTION_CALLS(CONNECTION_CALL_ENUM)
#undef CONNECTION_CALL_ENUM
        CONNECTION_CALL_COUNT,
};

/* plan_call_detail returns the detail of the CONNECTION_RESET decision before a call of the end
 * that has dialed, or accepted. plan_key_is_call says whether a key has such a detail. */
static inline uint8_t plan_call_detail(enum connection_call call, bool accepted)
{
    return (uint8_t)(OCTO_STREAM_ACCEPTED + 1u + 2u * call + accepted);
}
bool plan_key_is_call(const struct octo_key *key);

bool plan_key_is_window(const struct octo_key *key);
bool plan_key_is_message(const struct octo_key *key);
bool plan_key_is_disk(const struct octo_key *key);
bool plan_key_among_nodes(const struct octo_key *key);

/* The names of the two words of an identity. A line may also call them `of` and `at`. */
struct plan_key_names {
    const char *first, *second;
};

#define KEY_NAMES 10u
extern const struct plan_key_names plan_key_names[KEY_NAMES];
const struct plan_key_names *plan_key_names_of(const struct octo_key *key);

/* plan_key_detail_word returns the word for a detail of such a key, or NULL if it is a number. */
const char *plan_key_detail_word(const struct octo_key *key, uint8_t detail);

#endif
