/* The kernel inside a server: its memory, its steps, and where its effects go. */
#include "server/process/state.h"

/* ---- Incarnations ---------------------------------------------------------------------------- */

void server_kernel_release(struct octo_server *server)
{
    const struct octo_heap *heap = &server->setup.allocator;
    struct server_kernel *kernel = &server->kernel;

    if (kernel->node != NULL) {
        octo_meter_ended(&server->meter, octo_node_marks(kernel->node));
        octo_node_destroy(kernel->node, server->machine);
    }
    octo_release_block(heap, kernel->block, kernel->block_bytes);
    octo_release_block(heap, kernel->effects.bytes, kernel->effects.bytes_capacity);
    octo_deallocate(heap, kernel->effects.items,
                    kernel->effects.capacity * sizeof(struct octo_effect));
    kernel->node = NULL;
    kernel->block = NULL;
    kernel->effects = (struct octo_effects){.items = NULL};
}

static bool memory_reserve(struct octo_server *server)
{
    const struct octo_heap *heap = &server->setup.allocator;
    struct server_kernel *kernel = &server->kernel;
    struct octo_effects *effects = &kernel->effects;

    octo_assert(kernel->block == NULL);
    octo_assert(effects->items == NULL);
    octo_effects_limits(&kernel->config, &effects->capacity, &effects->bytes_capacity);
    effects->machine = server->machine;
    effects->stopwatch = server->setup.stopwatch;
    effects->stopwatch_context = server->setup.stopwatch_context;
    effects->items = octo_allocate_raw(heap, effects->capacity * sizeof(struct octo_effect));
    effects->bytes = heap->reserve(heap->context, effects->bytes_capacity, true);
    kernel->block_bytes = octo_node_bytes(&kernel->config);
    kernel->block = heap->reserve(heap->context, kernel->block_bytes, true);
    return effects->items != NULL && effects->bytes != NULL && kernel->block != NULL;
}

bool server_kernel_boot(struct octo_server *server, struct octo_apply_record *applying)
{
    struct server_kernel *kernel = &server->kernel;
    uint8_t seed[8];

    octo_assert(kernel->node == NULL);
    octo_assert(kernel->disk_pending == 0);
    if (!memory_reserve(server)) {
        server_kernel_release(server);
        return false;
    }
    const enum octo_err err =
        octo_node_init(kernel->block, kernel->block_bytes, &kernel->config, &kernel->node);
    octo_assert(err == OCTO_ERR_OK);
    kernel->halted = OCTO_ERR_OK;
    kernel->booted = server->now;
    kernel->recalled = server->commit_file.saved.index;
    server->admin.snapshots.asked = 0;
    server_random(server, seed, sizeof seed);
    struct octo_event event = {.kind = OCTO_EVENT_BOOT,
                               .boot = {.seed = octo_get_u64(seed),
                                        .commit = &server->commit_file.saved,
                                        .applying = applying}};
    server_kernel_step(server, &event);
    return true;
}

/* ---- Steps ----------------------------------------------------------------------------------- */

static void trace_follow(struct octo_server *server, const struct octo_trace *trace)
{
    octo_meter_trace(&server->meter, server->now, trace);
    server_log_trace(server, trace);
    if (trace->kind == OCTO_TRACE_ROLE)
        server_diagnostics_role(server, trace);
    if (trace->kind == OCTO_TRACE_READY) /* The boot may have made repairs. */
        server->diagnostics.due = server->now;
    if (trace->kind == OCTO_TRACE_READY) /* An earlier kernel may have applied more. */
        server->admin.readiness.term = 0;
    if (trace->kind == OCTO_TRACE_SNAPSHOT_FAILED)
        admin_snapshots_failed(&server->admin.snapshots, (enum octo_err) - (int)trace->words[1]);
    if (trace->kind == OCTO_TRACE_COMMIT)
        server->commit_file.commit_term = trace->words[2];
    /* A replaced entry may bring other members under the same index. */
    if (trace->kind == OCTO_TRACE_READY || trace->kind == OCTO_TRACE_MEMBERS ||
        trace->kind == OCTO_TRACE_TRUNCATE || trace->kind == OCTO_TRACE_SNAPSHOT_INSTALLED)
        server->membership.log_changed = true;
    if (trace->kind == OCTO_TRACE_READY)
        server_membership_booted(server);
    if (trace->kind == OCTO_TRACE_TERM && trace->words[2] == server->options.node_id) {
        const enum octo_cause cause = octo_node_cause(server->kernel.node);
        octo_assert((uint32_t)cause < OCTO_CAUSE_COUNT);
        server->meter.elections[cause]++;
        server_log(server, OCTO_SHIM_INFO, "election", "term=%llu cause=%s",
                   (unsigned long long)trace->words[1], octo_cause_text(cause));
    }
}

static void execute(struct octo_server *server, const struct octo_effect *effect)
{
    switch (effect->kind) {
    case OCTO_EFFECT_SEND:
        server_peers_send(server, effect->send.to, effect->send.bytes, effect->send.size);
        break;
    case OCTO_EFFECT_DISK:
        octo_meter_submitted(&server->meter, server->now, &effect->disk);
        if (server->kernel.disk_pending++ == 0)
            server->diagnostics.disk_active = server->now;
        server_emit(server,
                    &(struct octo_server_effect){.kind = OCTO_SERVER_DISK, .disk = &effect->disk});
        break;
    case OCTO_EFFECT_TRACE:
        trace_follow(server, &effect->trace);
        break;
    case OCTO_EFFECT_HALT:
        server->kernel.halted = effect->halt.reason;
        break;
    case OCTO_EFFECT_REPLY:
    case OCTO_EFFECT_READ:
    case OCTO_EFFECT_SESSION:
    case OCTO_EFFECT_ABANDONED:
        octo_gateway_effect(server->gateway, server->now, effect);
        break;
    case OCTO_EFFECT_LEAD:
    case OCTO_EFFECT_MEMBERS:
        server_admin_effect(server, effect);
        break;
    }
}

void server_kernel_step(struct octo_server *server, struct octo_event *event)
{
    const struct octo_heap *heap = &server->setup.allocator;
    struct server_kernel *kernel = &server->kernel;

    if (!server_kernel_runs(server))
        return;
    octo_assert(!server->lifecycle.opening);
    event->now = server->now;
    event->wall = server->wall;
    kernel->effects.apply_pause = server->digests.awaited ? server->digests.round.index : 0;
    if (server->setup.kernel_step != NULL)
        server->setup.kernel_step(server->setup.kernel_context, kernel->node, event,
                                  &kernel->effects);
    else
        octo_node_step(kernel->node, event, &kernel->effects);
    kernel->deadline = kernel->effects.deadline;
    octo_node_look(kernel->node, &kernel->view);
    octo_gateway_applied(server->gateway, kernel->view.applied);
    for (uint32_t i = 0; i < kernel->effects.count; i++)
        execute(server, &kernel->effects.items[i]);
    if (kernel->effects.unused_bytes != 0 && heap->forget != NULL)
        heap->forget(heap->context, kernel->effects.unused, kernel->effects.unused_bytes);
    if (server->digests.awaited)
        server_digests_stepped(server);
}

void server_disk_done(struct octo_server *server, const struct octo_event *completion)
{
    struct octo_event event = *completion;

    octo_assert(event.kind == OCTO_EVENT_DISK);
    octo_assert(server->kernel.disk_pending > 0);
    /* The kernel is not released before its operations have ended. */
    octo_assert(server->kernel.node != NULL);
    server->kernel.disk_pending--;
    server->diagnostics.disk_active = server->now;
    if (directories_file_completed(server, &event) || commit_file_completed(server, &event))
        return;
    octo_meter_completed(&server->meter, server->now, event.disk.id, event.disk.result);
    server_kernel_step(server, &event);
}

/* ---- Queries --------------------------------------------------------------------------------- */

void server_kernel_report(const struct octo_server *server, struct octo_node_report *report)
{
    if (server->kernel.node == NULL) {
        memset(report, 0, sizeof *report);
        return;
    }
    octo_node_tell(server->kernel.node, server->machine, report);
    report->sessions -= octo_node_sessions_expired(server->kernel.node, server->now);
}

void server_kernel_members(const struct octo_server *server, struct octo_members *members)
{
    if (server->kernel.node != NULL)
        octo_node_members(server->kernel.node, members);
    else
        memset(members, 0, sizeof *members);
}
