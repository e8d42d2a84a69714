/* The operations of the workloads that Octo generates for programs (docs/plans.md), in
 * the three forms that they take: a plan's text, a client's JSON and a history's EDN. Private to
 * sim/. */
#ifndef OCTO_SIM_PLAN_OPERATION_H
#define OCTO_SIM_PLAN_OPERATION_H

#include "kernel/kernel.h"

#include <stdio.h>

enum generated_kind {
    GENERATED_NONE = 0,
    GENERATED_REGISTER,
    GENERATED_SET,
    GENERATED_LIST_APPEND,
    GENERATED_LOG,
    GENERATED_QUEUE,
    GENERATED_LOCK,
    GENERATED_BANK,
    GENERATED_STORE,
};

/* The table lists (name, text, workload, whether it writes, its arguments). An argument
 * is a key, an expected value, a value, an offset, or the account from or to which money moves. The
 * value and size of a put follow its key. An adapter never gets `reopen`, but the end of its input.
 * `local` belongs to no workload, and is in no plan or history. */
/* clang-format off */
#define GENERATED_FUNCTIONS(F) \
    F(READ,     "read",    REGISTER,    false, "k") \
    F(WRITE,    "write",   REGISTER,    true,  "kv") \
    F(CAS,      "cas",     REGISTER,    true,  "kev") \
    F(READ_SET, "read",    SET,         false, "") \
    F(ADD,      "add",     SET,         true,  "v") \
    F(REMOVE,   "remove",  SET,         true,  "v") \
    F(DELETE_KEY, "delete", REGISTER,   true,  "k") \
    F(TXN,      "txn",     LIST_APPEND, false, "") \
    F(POLL,     "poll",    LOG,         false, "o") \
    F(SEND,     "send",    LOG,         true,  "v") \
    F(DEQUEUE,  "dequeue", QUEUE,       false, "") \
    F(ENQUEUE,  "enqueue", QUEUE,       true,  "v") \
    F(ACQUIRE,  "acquire", LOCK,        false, "") \
    F(RELEASE,  "release", LOCK,        false, "") \
    F(ABANDON,  "abandon", QUEUE,       false, "") \
    F(BALANCES, "read",    BANK,        false, "") \
    F(TRANSFER, "transfer", BANK,       true,  "ftv") \
    F(PUT,      "put",     STORE,       true,  "k") \
    F(GET,      "get",     STORE,       false, "k") \
    F(DELETE,   "delete",  STORE,       true,  "k") \
    F(BATCH,    "batch",   STORE,       true,  "") \
    F(SCAN,     "scan",    STORE,       false, "") \
    F(COMPACT,  "compact", STORE,       false, "") \
    F(SYNC,     "sync",    STORE,       false, "") \
    F(REOPEN,   "reopen",  STORE,       false, "") \
    F(LOCAL,    "local",   NONE,        false, "")
/* clang-format on */

enum generated_function {
#define GENERATED_FUNCTION_ENUM(name, text, kind, writes, arguments) FUNCTION_##name,
    GENERATED_FUNCTIONS(GENERATED_FUNCTION_ENUM)
#undef GENERATED_FUNCTION_ENUM
        FUNCTION_COUNT,
};

#define GENERATED_PARTS_MAX  16u
#define GENERATED_TEXT_BYTES 768u /* for any form of an operation */
#define GENERATED_SLOTS_MAX  16u  /* operations that are under way in one process */

/* The keys and values of a plan are below this. The operations that Octo adds write larger ones. */
#define GENERATED_VALUE_LIMIT INT64_C(1000000000)
#define GENERATED_NUMBER_MAX  INT64_C(8999999999999999999) /* of an offset, or in an answer */

#define GENERATED_SIZE_MAX  INT64_C(262144) /* of the filling of a store's value */
/* A store's keys from GENERATED_VALUE_LIMIT on are long, and this value is the empty one. */
#define GENERATED_KEY_LIMIT (2 * GENERATED_VALUE_LIMIT)
#define GENERATED_EMPTY     INT64_C(100000000000)
enum odd_input { ODD_EMPTY_VALUES, ODD_LONG_KEYS, ODD_REPEATED_KEYS, ODD_INPUTS };

/* A bank has so many accounts, from 0 on, which the user opens with this balance each. */
#define GENERATED_ACCOUNTS 8u
#define GENERATED_BALANCE  100
#define GENERATED_OPENING  "[100 100 100 100 100 100 100 100]"

/* One part of a transaction or a batch, or what another function does. */
struct generated_part {
    bool writes;
    int64_t key;
    int64_t value; /* what is written; the offset of a poll; the amount of a transfer */
    int64_t size;  /* A value of a store has so many bytes of filling. The value 0 deletes. */
};

/* As `timeout_ms`, this is a limit that has expired before the call. Plans and traces have 0. */
#define GENERATED_EXPIRED UINT32_MAX

struct generated_op {
    enum generated_function function;
    octo_node_id node;
    int64_t expected; /* by a compare-and-set */
    int64_t from, to; /* the accounts of a transfer, which differ */
    /* workload/generated/callers.h sets these. A process has one operation at a time in each slot,
     * from 0. The others are 0 if the client does not get them. */
    uint32_t slot, id, timeout_ms;
    uint32_t holder; /* of a release: the `id` of its acquire */
    uint32_t count;  /* Only a transaction or a batch has more than one part. */
    struct generated_part parts[GENERATED_PARTS_MAX];
};

/* These are the names of the kinds. Entry 0 is empty, and NULL follows the last one. */
extern const char *const generated_kind_names[];

const char *generated_function_name(enum generated_function function);
/* generated_function_find returns FUNCTION_COUNT if the workload has no such function.
 * generated_functions_of returns those that every client of it knows, as bits. A client gets
 * `abandon`, `remove` and `delete`, and a store more than `put` and `get`, only if its scenario
 * names them. */
enum generated_function generated_function_find(enum generated_kind kind, const char *name,
                                                size_t size);
uint32_t generated_functions_of(enum generated_kind kind);

/* generated_op_of returns an operation of one part. That of a transaction reads. */
struct generated_op generated_op_of(enum generated_function function, int64_t key, int64_t value);
bool generated_op_writes(const struct generated_op *op);
/* generated_op_removes says whether it is a write that takes a value away, and stores none. */
bool generated_op_removes(const struct generated_op *op);

/* generated_op_text writes a plan's form, such as "txn r 1, append 2 7", and returns its size.
 * generated_op_parse reads that, and leaves `node` 0. It returns false for any other text. */
uint32_t generated_op_text(const struct generated_op *op, char text[GENERATED_TEXT_BYTES]);
bool generated_op_parse(enum generated_kind kind, const char *text, size_t size,
                        struct generated_op *op) OCTO_MUST_USE;
/* generated_op_examples returns the forms of a workload's operations, for a message. */
const char *generated_op_examples(enum generated_kind kind);

/* generated_op_json writes the line that a client gets, with its end, and returns its size. `host`
 * is the name of its node. That of a store is in workload/generated/store_text.h. */
uint32_t generated_op_json(const struct generated_op *op, const char *host,
                           char text[GENERATED_TEXT_BYTES]);
/* generated_op_json_end writes the end of such a line: `id`, `timeout_ms` and the closing brace. */
uint32_t generated_op_json_end(const struct generated_op *op, char text[GENERATED_TEXT_BYTES]);
/* generated_op_edn writes the value of the invocation. */
void generated_op_edn(const struct generated_op *op, FILE *out);

#endif
