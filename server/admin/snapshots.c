#include "server/admin/snapshots.h"

#define RETRY_NS     OCTO_SECOND /* The kernel may have restarted since it was asked. */
#define FAILURES_MAX 3u

/* This read asks for the applied index. No read of a state machine begins with this byte. */
static const uint8_t locate[1] = {0xff};

bool admin_snapshots_begin(struct admin_snapshots *all, octo_time_ns now, void *asker)
{
    const struct octo_gateway_request read = {
        .command = locate, .size = sizeof locate, .reads = true};

    for (uint32_t i = 0; i < ADMIN_SNAPSHOTS_MAX; i++) {
        struct admin_snapshot *request = &all->requests[i];
        if (request->stage != ADMIN_SNAPSHOT_FREE)
            continue;
        octo_assert(all->count < ADMIN_SNAPSHOTS_MAX);
        const octo_gateway_client gateway_client = octo_gateway_attach(all->gateway, request);
        if (gateway_client == 0)
            return false;
        *request = (struct admin_snapshot){
            .stage = ADMIN_SNAPSHOT_LOCATING, .gateway_client = gateway_client, .asker = asker};
        all->count++;
        octo_gateway_begin(all->gateway, gateway_client, now, &read);
        return true;
    }
    octo_assert(all->count == ADMIN_SNAPSHOTS_MAX);
    return false;
}

bool admin_snapshots_own(const struct admin_snapshots *all, const void *gateway_client)
{
    for (uint32_t i = 0; all->count > 0 && i < ADMIN_SNAPSHOTS_MAX; i++) {
        if (gateway_client == &all->requests[i])
            return true;
    }
    return false;
}

void admin_snapshot_located(struct admin_snapshot *request, enum octo_fate fate,
                            const uint8_t *result, uint32_t size)
{
    octo_assert(request->stage == ADMIN_SNAPSHOT_LOCATING);
    if (fate == OCTO_FATE_DONE && size == 8) {
        request->stage = ADMIN_SNAPSHOT_SAVING;
        request->index = octo_get_u64(result);
        return;
    }
    request->stage = ADMIN_SNAPSHOT_FAILED;
    request->why = fate != OCTO_FATE_DONE ? octo_fate_text(fate)
                                          : "the leader runs a version that cannot be asked";
}

bool admin_snapshot_query(const uint8_t *command, uint32_t size, octo_index applied,
                          struct octo_buffer *result)
{
    if (size != sizeof locate || command[0] != locate[0])
        return false;
    octo_assert(result->capacity >= 8);
    octo_put_u64(result->bytes, applied);
    result->size = 8;
    return true;
}

static void release(struct admin_snapshots *all, struct admin_snapshot *request, octo_time_ns now)
{
    octo_assert(request->stage != ADMIN_SNAPSHOT_FREE);
    octo_assert(all->count > 0);
    octo_gateway_detach(all->gateway, request->gateway_client, now);
    request->stage = ADMIN_SNAPSHOT_FREE;
    all->count--;
}

void admin_snapshots_cancel(struct admin_snapshots *all, octo_time_ns now, const void *asker)
{
    for (uint32_t i = 0; i < ADMIN_SNAPSHOTS_MAX; i++) {
        struct admin_snapshot *request = &all->requests[i];
        if (request->stage != ADMIN_SNAPSHOT_FREE && request->asker == asker)
            release(all, request, now);
    }
}

/* A node whose disk is full stops applying entries, and so does one that has lost its leader. */
static void progress_check(const struct admin_snapshots *all, struct admin_snapshot *request,
                           octo_time_ns now, const struct octo_node_view *view)
{
    const bool was_behind = request->applied < request->index;

    octo_assert(request->failures < FAILURES_MAX);
    if (request->progressed == 0 || view->applied != request->applied) {
        request->applied = view->applied;
        request->progressed = now | 1;
    }
    if (view->applied >= request->index) {
        if (was_behind)
            request->retry_at = 0;
    } else if (now >= request->progressed + all->patience_ns) {
        request->stage = ADMIN_SNAPSHOT_FAILED;
        request->why = "the node does not catch up with the leader: its log says why";
    }
}

void admin_snapshots_failed(struct admin_snapshots *all, enum octo_err error)
{
    for (uint32_t i = 0; all->count > 0 && i < ADMIN_SNAPSHOTS_MAX; i++) {
        struct admin_snapshot *request = &all->requests[i];
        if (request->stage != ADMIN_SNAPSHOT_SAVING || ++request->failures < FAILURES_MAX)
            continue;
        request->stage = ADMIN_SNAPSHOT_FAILED;
        request->why = error == OCTO_ERR_NO_SPACE
                           ? "the node's file system has no space for a snapshot"
                           : "the node's disk fails to store a snapshot";
    }
}

static void advance(struct admin_snapshots *all, struct admin_snapshot *request, octo_time_ns now,
                    const struct octo_node_view *view)
{
    if (request->stage == ADMIN_SNAPSHOT_SAVING && view->role == OCTO_ROLE_HALTED) {
        request->stage = ADMIN_SNAPSHOT_FAILED;
        request->why = "the node has halted: octoctl status says why";
    }
    if (request->stage == ADMIN_SNAPSHOT_SAVING)
        progress_check(all, request, now, view);
    if (request->stage == ADMIN_SNAPSHOT_FAILED) {
        octo_assert(request->why != NULL);
        release(all, request, now);
        all->done(all->context, request->asker, 0, request->why);
    }
    if (request->stage != ADMIN_SNAPSHOT_SAVING)
        return;
    if (view->snapshot >= request->index && view->snapshot > 0) {
        release(all, request, now);
        all->done(all->context, request->asker, view->snapshot, NULL);
    } else if (view->applied < request->index) {
        octo_assert(request->progressed != 0);
        request->retry_at = request->progressed + all->patience_ns;
    } else if (now >= request->retry_at) {
        request->retry_at = now + RETRY_NS;
        if (all->asked != 0 && all->asked >= request->index)
            return;
        all->asked = view->applied;
        all->take(all->context);
    }
}

void admin_snapshots_iteration(struct admin_snapshots *all, octo_time_ns now,
                               const struct octo_node_view *view)
{
    for (uint32_t i = 0; all->count > 0 && i < ADMIN_SNAPSHOTS_MAX; i++)
        advance(all, &all->requests[i], now, view);
}

octo_time_ns admin_snapshots_deadline(const struct admin_snapshots *all)
{
    octo_time_ns due = OCTO_NEVER;

    for (uint32_t i = 0; all->count > 0 && i < ADMIN_SNAPSHOTS_MAX; i++) {
        const struct admin_snapshot *request = &all->requests[i];
        if (request->stage == ADMIN_SNAPSHOT_SAVING && request->retry_at != 0)
            due = octo_min_u64(due, request->retry_at);
    }
    return due;
}
