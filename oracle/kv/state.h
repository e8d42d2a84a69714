/* What the files of the key-value model share. Private to oracle/kv/. */
#ifndef OCTO_ORACLE_KV_STATE_H
#define OCTO_ORACLE_KV_STATE_H

#include "oracle/kv/model.h"

/* ---- keys.c ---------------------------------------------------------------------------------- */

struct model_value {
    bool exists;
    uint64_t expiry_ms;      /* This is 0 if the key does not expire or does not exist. */
    struct octo_buffer text; /* This is empty if the key does not exist. */
};

struct model_key {
    struct model_key *next, *next_in_bucket, *next_in_journal, *next_unseen;
    bool in_journal, unseen;
    struct model_value value;
    struct model_value before; /* This was the value when the key entered the journal. */
    uint64_t scan;             /* This scan was the last to return the key. */
    uint32_t name_size;
    uint8_t name[];
};

/* oracle_kv_reserve enlarges a buffer and keeps its content. It returns false if the arena is full.
 */
bool oracle_kv_reserve(struct kv_model *model, struct octo_buffer *buffer, uint32_t capacity);

/* oracle_kv_find returns NULL for a key that was never written. oracle_kv_get never returns NULL.
 */
struct model_key *oracle_kv_find(const struct kv_model *model, struct octo_kv_argument name);
const struct model_value *oracle_kv_get(const struct kv_model *model, struct octo_kv_argument name);
bool oracle_kv_equals(const struct model_value *value, struct octo_kv_argument text);

struct model_write {
    struct octo_kv_argument text;
    bool appends;
    uint64_t expiry_ms;
};

/* oracle_kv_put returns false, and changes nothing, if the state machine has too few cells. */
bool oracle_kv_put(struct kv_model *model, struct octo_kv_argument name, struct model_write write);
/* oracle_kv_delete returns whether the key existed. */
bool oracle_kv_delete(struct kv_model *model, struct octo_kv_argument name);
/* oracle_kv_expire deletes the keys that expire at or before a time. */
void oracle_kv_expire(struct kv_model *model, uint64_t now_ms);
/* oracle_kv_journal_end keeps or undoes all changes since `journaling` was set. */
void oracle_kv_journal_end(struct kv_model *model, bool undo);

/* ---- pattern.c ------------------------------------------------------------------------------- */

#define MODEL_PATTERN_BYTES 1024u
bool oracle_kv_matches(struct octo_kv_argument pattern, struct octo_kv_argument name);

/* ---- calls.c --------------------------------------------------------------------------------- */

/* One command of Redis calls. Its predicted result grows in model->expected. */
struct model_run {
    struct kv_model *model;
    const struct octo_buffer *actual;
    octo_time_ns time;
    uint32_t version;
    struct octo_kv_calls calls;
    const struct octo_kv_call_info *info;
    /* If this is not NULL, the present call has failed, and changes nothing from then on. A '%'
     * stands for `detail`, or for the name of the call if `detail` has no bytes. */
    const char *error;
    struct octo_kv_argument detail;
};

/* These errors also abort a transaction. They are compared by address. */
extern const char oracle_kv_no_memory[], oracle_kv_no_space[];

/* oracle_kv_call predicts the present call. If it sets run->error, the caller discards its reply.
 */
void oracle_kv_call(struct model_run *run);

/* ---- replies.c ------------------------------------------------------------------------------- */

/* A call starts only if the result has this much space left. No error reply is longer. */
#define MODEL_REPLY_BYTES  192u
#define MODEL_NUMBER_BYTES 20u

/* oracle_kv_fail sets run->error if `condition` holds and there is no error yet. */
static inline void oracle_kv_fail(struct model_run *run, bool condition, const char *error)
{
    if (condition && run->error == NULL)
        run->error = error;
}

/* oracle_kv_decimal returns the text of a number, which lies in `space`. */
struct octo_kv_argument oracle_kv_decimal(uint8_t space[MODEL_NUMBER_BYTES], int64_t number);

/* These append to the predicted result. oracle_kv_say_value may fail with oracle_kv_no_space. */
void oracle_kv_say_bytes(struct kv_model *model, const void *bytes, size_t size);
void oracle_kv_say(struct model_run *run, const char *text);
void oracle_kv_say_number(struct model_run *run, const char *type, int64_t number);
void oracle_kv_say_value(struct model_run *run, const struct model_value *value);
void oracle_kv_say_error(struct model_run *run, const char *prefix);
/* oracle_kv_say_actual appends the state machine's own reply and returns it. It is empty if the
 * state machine has stopped before this call, or has aborted the transaction. */
struct octo_kv_argument oracle_kv_say_actual(struct model_run *run);

#endif
