/* The root object of the built-in key-value machine. Private to kernel/kv/. */
#ifndef OCTO_KERNEL_KV_STATE_H
#define OCTO_KERNEL_KV_STATE_H

#include "kernel/kv/store.h"

#define KV_SNAPSHOT_HEADER_BYTES 32u

/* A snapshot that is being read. Its pieces may end at any byte. */
struct kv_restore {
    uint8_t stage; /* enum kv_restore_stage */
    uint8_t version;
    uint8_t totals[16]; /* from the header: the number of entries, their size and the digest */
    uint8_t field[16];  /* This collects what is being read, unless that is a key or a value. */
    uint32_t have;      /* bytes of the field or string that have arrived */
    kv_at draft;
    kv_at last; /* the entry before the draft */
};

struct kv {
    struct kv_store store;
    struct kv_restore restore;
};

/* The root must stay within a block of 128 bytes, so that a state which fitted into a machine's
 * memory in an earlier release still does. */
static_assert(sizeof(struct kv) <= 128, "the root takes 128 bytes");

/* These are the state machine's digest, snapshot and restore functions. */
uint64_t octo_kv_digest(const struct octo_machine_context *context);
bool octo_kv_snapshot(const struct octo_machine_context *context, uint64_t *cursor,
                      struct octo_buffer *out);
enum octo_err octo_kv_restore(struct octo_machine_context *context, const uint8_t *bytes,
                              uint32_t size, bool last);

/* octo_kv_due tells the host when the next entry expires. */
void octo_kv_due(struct octo_machine_context *context);

/* octo_kv_snapshot_unknown returns true if these eight bytes start a snapshot of the store in a
 * version that this code cannot read. */
bool octo_kv_snapshot_unknown(const uint8_t *head);

#endif
