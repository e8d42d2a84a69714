/* A call occupies a slot until it has its outcome. Each slot keeps its caller of the gateway, so
 * the next call in that slot continues the session. The slot that was freed last is used first, so
 * there are no more sessions than there were concurrent calls. */
#include "server/process/state.h"

struct server_call {
    struct server_call *next_free;
    octo_gateway_client gateway_client; /* 0 until the slot is first used */
    bool pending, reads;
    void *token;
};

bool server_calls_create(struct octo_server *server)
{
    struct server_calls *calls = &server->calls;
    const uint32_t count = server->setup.calls_max;

    calls->slots = octo_allocate(&server->setup.allocator, count * sizeof *calls->slots);
    if (calls->slots == NULL)
        return false;
    for (uint32_t i = count; i > 0; i--) {
        calls->slots[i - 1].next_free = calls->free;
        calls->free = &calls->slots[i - 1];
    }
    return true;
}

void server_calls_free(struct octo_server *server)
{
    octo_deallocate(&server->setup.allocator, server->calls.slots,
                    server->setup.calls_max * sizeof *server->calls.slots);
}

static void answer(const struct octo_server *server, void *token, enum octo_fate fate,
                   const uint8_t *result, uint32_t size)
{
    server_emit(server, &(struct octo_server_effect){.kind = OCTO_SERVER_ANSWER,
                                                     .answer = {token, fate, result, size}});
}

static void refuse(struct octo_server *server, void *token, enum octo_fate fate)
{
    server->meter.fates[fate]++;
    answer(server, token, fate, NULL, 0);
}

void server_calls_done(struct octo_server *server, struct server_call *call, enum octo_fate fate,
                       const uint8_t *result, uint32_t size)
{
    octo_assert(call->pending);
    octo_assert(server->calls.pending > 0);
    call->pending = false;
    call->next_free = server->calls.free;
    server->calls.free = call;
    server->calls.pending--;
    answer(server, call->token, fate, result, size);
}

bool server_calls_own(const struct octo_server *server, const void *gateway_client)
{
    const uintptr_t offset = (uintptr_t)gateway_client - (uintptr_t)server->calls.slots;

    return offset < server->setup.calls_max * sizeof *server->calls.slots;
}

void *server_calls_token(const struct server_call *call)
{
    return call->token;
}

static void read_stale(struct octo_server *server, void *token,
                       const struct octo_gateway_request *request)
{
    struct octo_buffer result;

    if (!server_read_stale(server, request->command, request->size, &result)) {
        refuse(server, token, OCTO_FATE_NOT_READY);
        return;
    }
    server->meter.fates[OCTO_FATE_DONE]++;
    answer(server, token, OCTO_FATE_DONE, result.bytes, result.size);
}

static void forward(struct octo_server *server, void *token,
                    const struct octo_gateway_request *request)
{
    struct server_call *call = server->calls.free;

    octo_assert((call == NULL) == (server->calls.pending == server->setup.calls_max));
    if (call != NULL && call->gateway_client == 0)
        call->gateway_client = octo_gateway_attach(server->gateway, call);
    if (call == NULL || call->gateway_client == 0) {
        refuse(server, token, OCTO_FATE_BUSY);
        return;
    }
    octo_assert(!call->pending);
    server->calls.free = call->next_free;
    server->calls.pending++;
    call->pending = true;
    call->reads = request->reads;
    call->token = token;
    octo_gateway_begin(server->gateway, call->gateway_client, server->now, request);
}

void server_calls_begin(struct octo_server *server, const struct octo_server_event *event)
{
    const enum octo_call_kind kind = event->call.kind;
    /* The reads of a state machine without `query` go through the log. */
    const bool reads =
        (kind == OCTO_CALL_READ || kind == OCTO_CALL_READ_STALE) && server->machine->query != NULL;
    const uint32_t prefix = reads ? server_read_prefix_bytes(server) : 0;
    const struct octo_gateway_request request = {.command = event->call.command - prefix,
                                                 .size = prefix + event->call.size,
                                                 .reads = reads,
                                                 .frees = kind == OCTO_CALL_WRITE_FREES};

    octo_assert(server->setup.calls_max > 0);
    memset(event->call.command - prefix, 0, prefix);
    if (server->lifecycle.stopping)
        refuse(server, event->call.token, OCTO_FATE_NOT_READY);
    else if (reads && kind == OCTO_CALL_READ_STALE)
        read_stale(server, event->call.token, &request);
    else
        forward(server, event->call.token, &request);
}

/* A kernel that restarts applies its log again. The program hears only of entries that are new. */
static void applied_report(struct octo_server *server)
{
    const octo_index applied = server->kernel.view.applied;

    if (applied <= server->calls.applied || !server_kernel_runs(server) ||
        !octo_node_readable(server->kernel.node) || server_state_outdated(&server->kernel))
        return;
    server->calls.applied = applied;
    server_emit(server,
                &(struct octo_server_effect){.kind = OCTO_SERVER_APPLIED, .applied = applied});
}

void server_calls_iteration(struct octo_server *server)
{
    const struct octo_node_view *view = &server->kernel.view;
    const bool knows = server_kernel_runs(server) && view->role != OCTO_ROLE_STARTING;
    const octo_node_id leader = knows ? view->leader : 0;
    struct server_calls *calls = &server->calls;

    applied_report(server);
    if (leader == calls->leader && (leader == 0 || view->term == calls->term))
        return;
    calls->leader = leader;
    calls->term = view->term;
    server_emit(server, &(struct octo_server_effect){.kind = OCTO_SERVER_LEADER,
                                                     .leader = {leader, view->term}});
}

void server_calls_abort(struct octo_server *server)
{
    for (uint32_t i = 0; server->calls.pending > 0; i++) {
        octo_assert(i < server->setup.calls_max);
        struct server_call *call = &server->calls.slots[i];
        if (!call->pending)
            continue;
        /* A write may have reached a leader. */
        const enum octo_fate fate = call->reads ? OCTO_FATE_NOT_READY : OCTO_FATE_UNKNOWN;
        octo_gateway_detach(server->gateway, call->gateway_client, server->now);
        call->gateway_client = 0;
        server->meter.fates[fate]++;
        server_calls_done(server, call, fate, NULL, 0);
    }
}
