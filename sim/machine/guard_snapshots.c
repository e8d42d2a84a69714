/* A state that is restored from a snapshot is compared with the state that wrote it. */
#include "oracle/backup/backup.h"
#include "sim/workload/malformed.h"
#include "sim/machine/guard_state.h"
#include "sim/octo/replicas.h"

#include <inttypes.h>
#include <stdio.h>

#define HASH_PRIME 0x100000001b3ull

static void stream_add(struct stream *stream, const uint8_t *bytes, uint32_t size)
{
    for (uint32_t i = 0; i < size; i++)
        stream->hash = (stream->hash ^ bytes[i]) * HASH_PRIME;
    stream->bytes += size;
}

static struct growth_sample memory_of(const struct octo_machine_context *context)
{
    return (struct growth_sample){guard_place()->world->events, guard_place()->node,
                                  context->allocator->in_use};
}

struct replica_name {
    char text[64];
};

/* Oracles and backup commands have replicas too. A mistake has one signature wherever it shows. */
static struct replica_name replica_name(void)
{
    struct replica_name name = {SAY_DATA("a replica outside the cluster")};

    if (guard_place()->node != 0)
        (void)snprintf(name.text, sizeof name.text, SAY_NODE, guard_place()->node);
    return name;
}

static void failure_judge(const char *call, const struct octo_machine_context *context)
{
    if (context->failure != OCTO_ERR_OK)
        guard_fail("%s reports a local failure (%s), although nothing has failed in this run", call,
                   octo_err_text(context->failure));
}

bool guarded_snapshot(const struct octo_machine_context *context, uint64_t *cursor,
                      struct octo_buffer *out)
{
    struct guard *guard = guard_place()->world->guard;
    struct stream *stream = &guard->out[guard_place()->node];
    const uint64_t from = *cursor;

    if (from == 0 && context->frozen == NULL)
        *stream = (struct stream){.hash = HASH_BASIS,
                                  .digest = guarded_digest(context),
                                  .due = context->due,
                                  .memory = memory_of(context)};
    guard_calls_for(context, "snapshot");
    const bool done = guard->machine->snapshot(context, cursor, out);
    failure_judge("snapshot", context);
    guard_result_judge("snapshot", out);
    const bool idle = !done && out->size == 0 && *cursor == from;
    if (idle &&
        out->capacity >=
            octo_block_raw_bytes(replicas_of(guard_place()->world)->config.snapshot_chunk_bytes))
        guard_fail("snapshot does not get on: at cursor %" PRIu64
                   " it writes nothing into %u bytes, and "
                   "does not say that it is done",
                   from, out->capacity);
    guard_returns();
    stream_add(stream, out->bytes, out->size);
    if (done) {
        stream->hash ^= context->version;
        if (context->frozen == NULL)
            guard->saved[guard->saved_count++ % SAVED] = *stream;
        else if (stream->hash != stream->frozen_hash)
            guard_fail("the snapshot of %s's frozen version differs from the state that was frozen "
                       "(does apply save "
                       "each part before it changes it?)",
                       replica_name().text);
    }
    return done;
}

/* Calls freeze or thaw, which nodes do at different indexes. */
static void call_unnoticed(struct guard *guard, const char *name,
                           void (*call)(struct octo_machine_context *),
                           struct octo_machine_context *context)
{
    const uint64_t digest = guarded_digest(context);
    const uint32_t in_use = context->allocator->in_use;
    const bool failed = context->failure != OCTO_ERR_OK; /* thaw may follow an injected failure. */

    guard_calls_for(context, name);
    states_call(&guard->states, context);
    call(context);
    states_returned(&guard->states, context);
    if (!failed)
        failure_judge(name, context);
    guard_returns();
    if (guarded_digest(context) != digest || context->allocator->in_use != in_use)
        guard_fail("%s changes the digest or uses the allocator, on %s", name, replica_name().text);
}

/* An ordinary snapshot comes first, to learn what the frozen version must give. */
void guarded_freeze(struct octo_machine_context *context)
{
    struct guard *guard = guard_place()->world->guard;
    struct stream *stream = &guard->out[guard_place()->node];
    struct octo_machine_context present = *context;
    uint8_t block[OCTO_BLOCK_RAW_MAX];
    uint64_t cursor = 0;

    present.frozen = NULL;
    for (bool done = false; !done;) {
        struct octo_buffer out = {.bytes = block, .capacity = sizeof block};
        done = guarded_snapshot(&present, &cursor, &out);
    }
    *stream = (struct stream){.hash = HASH_BASIS, .frozen_hash = stream->hash};
    call_unnoticed(guard, "freeze", guard->machine->freeze, context);
}

void guarded_thaw(struct octo_machine_context *context)
{
    struct guard *guard = guard_place()->world->guard;

    if (guard->machine->thaw != NULL)
        call_unnoticed(guard, "thaw", guard->machine->thaw, context);
    context->frozen = NULL;
    states_returned(&guard->states, context);
}

void guarded_compact(struct octo_machine_context *context)
{
    struct guard *guard = guard_place()->world->guard;
    const uint64_t digest = guarded_digest(context);
    const octo_time_ns due = context->due;

    guard_calls_for(context, "compact");
    states_call(&guard->states, context);
    guard->machine->compact(context);
    states_returned(&guard->states, context);
    failure_judge("compact", context);
    guard_returns();
    if (guarded_digest(context) != digest || context->due != due)
        guard_fail("compact changes the digest or the timer, on %s", replica_name().text);
}

/* Where its bytes are known, so is the state that they are of. */
static void restored_judge(struct guard *guard, const struct octo_machine_context *context)
{
    const struct stream *stream = &guard->in[guard_place()->node];

    for (uint32_t i = 0; i < SAVED && i < guard->saved_count; i++) {
        if (guard->saved[i].hash != (stream->hash ^ context->version))
            continue;
        const uint64_t digest = guard_node_digest(guard, context);
        if (digest == guard->saved[i].digest) {
            growth_note(&guard->growth, guard->saved[i].memory, memory_of(context));
            due_restored(&guard->due, guard_place()->node, guard_place()->world->events,
                         guard->saved[i].due, context);
            return;
        }
        guard_fail("the machine does not come back from its own snapshot as it was: %s"
                   " restores %" PRIu64 " bytes and has the digest %016" PRIx64
                   "; the state that wrote them had %016" PRIx64
                   " (is a field left out by snapshot or restore?)",
                   replica_name().text, stream->bytes, digest, guard->saved[i].digest);
    }
}

enum octo_err guarded_restore(struct octo_machine_context *context, const uint8_t *bytes,
                              uint32_t size, bool last)
{
    struct guard *guard = guard_place()->world->guard;
    struct stream *stream = &guard->in[guard_place()->node];

    guard->has_restored = true;
    guard_calls_for(context, "restore");
    states_call(&guard->states, context);
    const enum octo_err err = guard->machine->restore(context, bytes, size, last);
    states_returned(&guard->states, context);
    if (err != OCTO_ERR_OK && replicas_of(guard_place()->world)->rollout.on)
        guard_fail("the code of version %u refuses a snapshot that was written as version %u: "
                   "restore says '%s' on %s to the %u bytes after the first %" PRIu64,
                   guard->machine->version, context->version, octo_err_text(err),
                   replica_name().text, size, stream->bytes);
    if (err != OCTO_ERR_OK) /* every block was verified before */
        guard_fail("the machine refuses its own snapshot: restore says '%s' on %s to the %u bytes "
                   "after the first %" PRIu64 "%s",
                   octo_err_text(err), replica_name().text, size, stream->bytes,
                   last && size == 0 ? " (the last piece may be empty)"
                   : last            ? ", the last piece"
                                     : " (a piece may end anywhere)");
    guard_returns();
    guard->known[guard_place()->node] = false;
    guard->restored[guard_place()->node] = guard_place()->world->events;
    stream_add(stream, bytes, size);
    if (last)
        restored_judge(guard, context);
    return err;
}

/* ---- Backups --------------------------------------------------------------------------------- */

/* An entry causes at most two calls, so these numbers stay below those of the later entries. */
void guard_inherit(struct guard *guard, const struct octo_machine_context *context,
                   const struct octo_buffer *result)
{
    const struct octo_applied applied = {.context = context,
                                         .command = guard_place()->command,
                                         .command_size = guard_place()->size,
                                         .result = result->bytes,
                                         .result_size = result->size};
    char why[OCTO_WHY_BYTES];

    if (!models_apply(&guard->own.models, guard->own.models.entry + 1, &applied, why))
        guard_fail("%.440s; an entry of a backup", why);
}

void guard_history_begin(struct octo_world *world)
{
    struct guard *guard = world->guard;

    if (guard == NULL)
        return;
    memset(guard->outcomes, 0, sizeof guard->outcomes);
    memset(guard->applied, 0, sizeof guard->applied);
    if (guard->own.models.machine == NULL || malformed_sent(world))
        return;
    models_clear(&guard->own.models);
    guard_returns();
    guard->inheriting = true;
    struct octo_oracles *oracles = replicas_of(world)->oracles;
    /* Each entry may be the first of a part, which then gets a model. */
    octo_backup_replay(oracles,
                       octo_oracles_committed(oracles) * octo_align_up(sizeof(struct model), 64));
    guard->inheriting = false;
}
