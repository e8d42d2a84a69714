/* A model of the built-in key-value state machine, as docs/kernel/clients.md describes it.
 *
 * The replay runs the same code as the nodes, so a wrong command agrees with itself. The model
 * predicts every result byte for byte, including refusals for lack of memory or of reply space. It
 * takes only the encoding of commands from the kernel. These are not predicted:
 * - The order and the cursors of SCAN. The keys must exist, match and differ, and a scan that
 *   covers all keys in one call must miss none.
 * - The outcome of WATCH, which oracle/outcome/watch.c checks.
 * - Whether a transaction with FLUSHDB has enough memory, or one with SCAN enough reply space. If
 *   it is aborted, it must have no effect.
 *
 * After the first difference, or when the arena is full, all functions do nothing.
 */
#ifndef OCTO_ORACLE_KV_MODEL_H
#define OCTO_ORACLE_KV_MODEL_H

#include "kernel/kernel.h"

#define KV_MODEL_BUCKETS   64u
#define KV_MODEL_WHY_BYTES 400u

struct kv_model {
    char why[KV_MODEL_WHY_BYTES]; /* This describes the first difference, or is empty. */
    bool exhausted;               /* The arena is full. */

    /* The other members are private. */
    struct octo_arena *arena;
    const struct octo_machine_context *machine;
    struct model_key *buckets[KV_MODEL_BUCKETS];
    struct model_key *keys;    /* This lists every key that was ever written. */
    struct model_key *journal; /* This lists the keys that the open transaction has changed. */
    struct model_key *unseen;  /* This lists the keys to read back after the command. */
    bool journaling;
    uint64_t count; /* So many keys exist. */
    uint64_t cells; /* They take so many cells, together with the old values in the journal. */
    uint64_t empty_bytes; /* An empty state takes this much of its allocator. */
    uint64_t now_ms;      /* This is the log time of the last apply. */
    uint64_t quiet_ms;    /* No key expires before this time. */
    uint64_t scans;
    struct octo_buffer expected, probe, probed;
};

/* oracle_kv_init starts to follow a context of octo_machine_kv that has just been initialized. The
 * context and the arena must outlive the model. */
void oracle_kv_init(struct kv_model *model, const struct octo_machine_context *machine,
                    struct octo_arena *arena);

/* oracle_kv_applied checks a call of apply that has just returned, also one for the timer. */
void oracle_kv_applied(struct kv_model *model, struct octo_kv_argument command,
                       const struct octo_buffer *result);

/* oracle_kv_idle checks that no key is overdue when log time has advanced without the timer. */
void oracle_kv_idle(struct kv_model *model);

/* oracle_kv_queried checks a call of query that was given this log time. */
void oracle_kv_queried(struct kv_model *model, struct octo_kv_argument command, octo_time_ns time,
                       const struct octo_buffer *result);

/* oracle_kv_compare reads back the value and the expiry time of every key. */
void oracle_kv_compare(struct kv_model *model);

#endif
