/* What the files of the guard share. Private to sim/machine/. */
#ifndef OCTO_SIM_MACHINE_GUARD_STATE_H
#define OCTO_SIM_MACHINE_GUARD_STATE_H

#include "sim/machine/due.h"
#include "sim/machine/growth.h"
#include "sim/machine/guard.h"
#include "sim/machine/states.h"
#include "sim/machine/user_checks.h"

#define NODES        (OCTO_SIM_NODES_MAX + 1)
#define OUTCOMES     1024u /* entries that replicas are compared by: the newest ones */
#define APPLIED      64u   /* entries of one step whose text is kept */
#define RESULT_BYTES 64u
#define SAVED        64u
#define HASH_BASIS   0xcbf29ce484222325ull

/* What the first replica made of an entry. */
struct outcome {
    uint64_t entry;         /* 2 * index, and + 1 but for what fell due before it; 0: none */
    uint64_t before, after; /* digests */
    uint64_t result_hash;
    uint64_t event;
    uint64_t restored; /* as in struct guard */
    octo_node_id node;
    uint32_t code; /* This is the version of the node's code. */
    uint32_t size;
    uint8_t result[RESULT_BYTES]; /* if it is no longer */
};

/* A snapshot on its way out of the machine, or into it. */
struct stream {
    uint64_t hash, bytes;
    uint64_t digest;  /* out: of the state that it is of */
    octo_time_ns due; /* likewise */
    struct growth_sample memory;
    uint64_t frozen_hash; /* out: the hash that a frozen version must give */
};

struct guard {
    const struct octo_machine *machine;
    struct octo_machine guarded;
    uint64_t digests[NODES];  /* of each node's state */
    uint32_t versions[NODES]; /* The digests were computed in these versions. */
    bool known[NODES];
    uint64_t restored[NODES]; /* The state came from a snapshot in this event, or this is 0. */
    struct stream out[NODES], in[NODES];
    struct stream saved[SAVED];
    uint32_t saved_count;
    uint64_t hash;
    struct own own;
    struct due_notes due;
    struct growth growth;
    struct host_reads host;
    struct states states;
    bool inheriting;   /* An oracle replays the entries of a backup, which the models follow. */
    bool has_restored; /* `restore` has been called. */
    bool diverged;     /* the failure is a wrong state or result */
    struct outcome outcomes[OUTCOMES];
    struct {
        octo_index index;
        char text[OWN_TEXT_BYTES + 32];
    } applied[APPLIED];
};

/* guard_fail ends the step with a failure of the machine. */
[[noreturn]] __attribute__((format(printf, 1, 2))) void guard_fail(const char *format, ...);

/* guard_result_judge fails if a call has written more than fits. */
void guard_result_judge(const char *call, const struct octo_buffer *result);

/* guard_node_digest returns the digest of the state of the node whose step it is. */
uint64_t guard_node_digest(struct guard *guard, const struct octo_machine_context *context);

/* guard_inherit passes a command of such a replay to the models. */
void guard_inherit(struct guard *guard, const struct octo_machine_context *context,
                   const struct octo_buffer *result);

/* These are members of the guarded machine. */
uint64_t guarded_digest(const struct octo_machine_context *context);
bool guarded_snapshot(const struct octo_machine_context *context, uint64_t *cursor,
                      struct octo_buffer *out);
void guarded_compact(struct octo_machine_context *context);
void guarded_freeze(struct octo_machine_context *context);
void guarded_thaw(struct octo_machine_context *context);
enum octo_err guarded_restore(struct octo_machine_context *context, const uint8_t *bytes,
                              uint32_t size, bool last);

#endif
