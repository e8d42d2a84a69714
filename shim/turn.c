/* A turn of the loop: events to the node, its effects to everybody else. */
#include "shim/system/clock.h"
#include "shim/host/host.h"
#include "shim/system/log.h"
#include "shim/trace_log.h"

#define ROUNDS_MOST 16u /* of a turn, before sockets and disk are looked at again */

/* ---- Effects --------------------------------------------------------------------------------- */

static void trace_take(struct octo_host *host, const struct octo_trace *trace)
{
    octo_trace_log(trace);
    /* An entry that is replaced may bring other members under the same index. */
    if (trace->kind == OCTO_TRACE_READY || trace->kind == OCTO_TRACE_MEMBERS ||
        trace->kind == OCTO_TRACE_TRUNCATE || trace->kind == OCTO_TRACE_SNAPSHOT_INSTALLED)
        host->contacts.logged = true;
    if (trace->kind == OCTO_TRACE_TERM && trace->words[2] == host->options.node_id) {
        const enum octo_cause cause = octo_node_cause(host->core.node);
        host->core.meter.elections[cause]++;
        octo_log(OCTO_SHIM_INFO, "election", "term=%llu cause=%s",
                 (unsigned long long)trace->words[1], octo_cause_text(cause));
    }
}

void octo_host_effect(void *context, octo_time_ns now, const struct octo_effect *effect)
{
    struct octo_host *host = context;

    switch (effect->kind) {
    case OCTO_EFFECT_SEND:
        if (host->peers != NULL)
            octo_peers_send(host->peers, effect->send.to, effect->send.bytes, effect->send.size);
        break;
    case OCTO_EFFECT_TRACE:
        trace_take(host, &effect->trace);
        break;
    case OCTO_EFFECT_REPLY:
    case OCTO_EFFECT_READ:
    case OCTO_EFFECT_SESSION:
    case OCTO_EFFECT_ABANDONED:
        octo_gateway_effect(host->gateway, now, effect);
        break;
    case OCTO_EFFECT_LEAD:
        octo_host_led(host, effect);
        break;
    case OCTO_EFFECT_MEMBERS:
        octo_host_changed(host, effect);
        break;
    case OCTO_EFFECT_DISK:
    case OCTO_EFFECT_HALT: /* the core has noted both */
        break;
    }
}

/* ---- Events ---------------------------------------------------------------------------------- */

static bool runs(const struct octo_host *host)
{
    return host->core.node != NULL && host->core.halted == OCTO_ERR_OK;
}

void octo_host_step(struct octo_host *host, struct octo_event *event)
{
    if (runs(host))
        octo_core_step(&host->core, event);
}

/* What the kernel would answer if it ran: not here, not now. */
static void refuse(struct octo_host *host, const struct octo_event *event)
{
    struct octo_effect effect = {.kind = OCTO_EFFECT_REPLY};

    if (event->kind == OCTO_EVENT_REQUEST) {
        effect.reply.client = event->request.client;
        effect.reply.sequence = event->request.sequence;
        effect.reply.status = OCTO_ERR_NOT_READY;
    } else if (event->kind == OCTO_EVENT_SESSION) {
        effect.kind = OCTO_EFFECT_SESSION;
        effect.session.token = event->session.token;
        effect.session.client = event->session.close;
        effect.session.status = OCTO_ERR_NOT_READY;
    } else {
        effect.kind = OCTO_EFFECT_READ;
        effect.read.id = event->read.id;
        effect.read.status = OCTO_ERR_NOT_READY;
    }
    octo_gateway_effect(host->gateway, octo_clock(), &effect);
}

/* A node that does not know the leader since it is not part of the cluster now asks the others,
 * one after the other. */
static octo_node_id leader(struct octo_host *host)
{
    const bool knows = runs(host) && host->core.view.role != OCTO_ROLE_STARTING;

    if (knows || host->peers == NULL) {
        host->guess = 0;
        return knows ? host->core.view.leader : 0;
    }
    for (uint32_t i = 0; i <= OCTO_NODES_MAX; i++) {
        const octo_node_id id = octo_roster_at(&host->contacts.roster, host->guess);
        if (octo_peers_up(host->peers, id))
            return id;
        host->guess = host->guess % OCTO_NODES_MAX + 1;
    }
    return 0;
}

/* Also sends and writes what other events left for the end of the turn. False: it was not due. */
static bool timer_step(struct octo_host *host)
{
    struct octo_event event = {.kind = OCTO_EVENT_TIMER};

    if (!runs(host) || octo_clock() < host->core.deadline)
        return false;
    octo_core_step(&host->core, &event);
    return true;
}

/* Requests to the kernel. False: there were none. */
static bool requests_step(struct octo_host *host)
{
    struct octo_event event;
    bool any = false;

    while (octo_gateway_event(host->gateway, &event)) {
        any = true;
        if (runs(host))
            octo_core_step(&host->core, &event);
        else
            refuse(host, &event);
    }
    return any;
}

static octo_time_ns next_due(const struct octo_host *host)
{
    octo_time_ns due = host->gateway_due;

    if (runs(host))
        due = octo_min_u64(due, host->core.deadline);
    if (host->peers != NULL)
        due = octo_min_u64(due, octo_peers_deadline(host->peers));
    return octo_min_u64(due, octo_tenants_deadline(host));
}

static void on_due(uv_timer_t *timer)
{
    (void)timer; /* the turn follows */
}

/* Wakes the loop in time. Its timers count milliseconds: late by one at most, never early. */
static void arm(struct octo_host *host, bool busy)
{
    const octo_time_ns due = next_due(host);
    const octo_time_ns now = octo_clock();

    uv_update_time(&host->loop);
    if (busy || due <= now)
        (void)uv_timer_start(&host->due, on_due, 0, 0);
    else if (due == OCTO_NEVER)
        (void)uv_timer_stop(&host->due);
    else
        (void)uv_timer_start(&host->due, on_due, (due - now + OCTO_MS - 1) / OCTO_MS, 0);
}

static void facts_update(struct octo_host *host)
{
    struct octo_resp_facts *facts = octo_clients_facts(host->clients);
    const struct octo_node_view *view = &host->core.view;

    facts->now = octo_clock();
    facts->leader = runs(host) ? view->leader : 0;
    facts->term = view->term;
    facts->committed = view->commit;
    facts->applied = view->applied;
    struct octo_node_report report;
    octo_node_tell(host->core.node, host->core.effects.machine, &report);
    facts->keys = report.things;
    facts->memory_bytes = report.things_bytes;
    for (uint32_t i = 0; i < facts->node_count; i++) {
        facts->nodes[i].connected =
            host->peers != NULL && octo_peers_up(host->peers, facts->nodes[i].id);
        facts->nodes[i].match = report.nodes[octo_slot(facts->nodes[i].id) - 1].match;
    }
}

void octo_host_turn(struct octo_host *host)
{
    bool busy = true;

    for (uint32_t round = 0; busy && round < ROUNDS_MOST; round++) {
        const octo_time_ns now = octo_clock();
        octo_gateway_leader(host->gateway, now, leader(host));
        if (now >= host->gateway_due) {
            octo_gateway_tick(host->gateway, now);
            host->gateway_due = OCTO_NEVER;
        }
        host->front.turn(host->front.context);
        octo_tenants_turn(host, now);
        busy = requests_step(host);
        busy = timer_step(host) || busy;
        /* What that has submitted may be over: a sync of what is durable already. */
        busy = octo_host_disk(host) || busy;
        octo_contacts_follow(host);
        if (host->peers != NULL)
            octo_peers_turn(host->peers);
        if (host->gateway_due == OCTO_NEVER)
            host->gateway_due = octo_gateway_deadline(host->gateway, now);
    }
    octo_host_change_follow(host);
    if (host->clients != NULL)
        facts_update(host);
    arm(host, busy);
}
