/* This tells sim/faults/availability.h about Octo: its configurations, the faults that only the
 * nodes' state shows, and the bound. */
#include "sim/faults/exempt.h"
#include "sim/octo/server/operator/operator.h"
#include "sim/octo/server/state.h"

#define ROUND_MESSAGES 2u /* A round trip consists of an append and its acknowledgement, */
#define ROUND_DISK_OPS 4u /* and of a write and a sync for each log copy. */
#define ROUND_SLACK_NS (5 * OCTO_MS) /* The turns and writes of a round trip take this long. */

/* ---- The bound ------------------------------------------------------------------------------- */

octo_time_ns replicas_message_ns(const struct octo_world *world)
{
    octo_time_ns slowest = 0;

    for (octo_node_id a = 0; a <= world->options.node_count; a++) {
        for (octo_node_id b = a + 1; b <= world->options.node_count; b++)
            slowest = octo_max_u64(slowest, world->options.tuning.links[a][b].latency_ns);
    }
    return world->swarm.latency_base_ns + world->swarm.latency_jitter_ns + slowest;
}

octo_time_ns replicas_round_ns(const struct octo_world *world)
{
    const struct octo_swarm *swarm = &world->swarm;

    return ROUND_MESSAGES * (swarm->latency_base_ns + swarm->latency_jitter_ns) +
           ROUND_DISK_OPS * (swarm->disk_latency_ns + swarm->disk_jitter_ns) + ROUND_SLACK_NS;
}

/* Returns how long an entry may queue before clients, servers or sessions give up on it. */
static octo_time_ns patience_ns(const struct octo_world *world)
{
    const struct octo_replicas *const replicas = replicas_of(world);

    if (replicas->server == nullptr)
        return world->swarm.give_up_ns / 2;
    return octo_min_u64(replicas->server->options.request_timeout_ms * OCTO_MS,
                        replicas->config.session_idle_ns);
}

/* Returns how many entries all clients together may be waiting for. */
static uint32_t client_entries(const struct octo_world *world)
{
    return ENTRIES_PER_CLIENT * world->swarm.client_count;
}

uint32_t replicas_window(const struct octo_world *world)
{
    const uint64_t rounds = octo_max_u64(patience_ns(world) / replicas_round_ns(world), 1);

    return (uint32_t)((client_entries(world) + rounds - 1) / rounds);
}

/* The bound has a term only once a fault that can call for it has been injected. */
static struct octo_service service_of(const struct octo_world *world)
{
    const struct octo_swarm *swarm = &world->swarm;
    const struct octo_replicas *replicas = replicas_of(world);
    struct octo_service service = {
        .node_count = world->options.node_count,
        .election_ns = deadline_of(world, 0, 0, replicas->config.election_timeout_ns).latest,
        .message_ns = replicas_message_ns(world),
        .disk_ns = swarm->disk_latency_ns + swarm->disk_jitter_ns,
        .retry_ns =
            harmed(world, EVERY_NODE, HARM_DISK_FAULTY, 0) ? replicas->config.disk_retry_ns : 0,
        .timeout_ns = swarm->timeout_ns,
    };

    if (replicas->server == NULL)
        return service;
    /* A server finds the leader for its client. One request may time out before the cluster has
     * recovered, and so may the next one, which began just too early. */
    const struct octo_server_sizes *sizes = cluster_sizes(world);
    /* Only a timeout reveals a connection whose other end, or whose link, has gone away. */
    const octo_time_ns silence_ns =
        harmed(world, EVERY_NODE | 1u,
               HARM_LINK | HARM_STOP | HARM_PAUSE | HARM_CLOCK | HARM_MEMORY, 0)
            ? BULK_SILENCES * sizes->silence_ns
            : 0;
    service.node_count = 2;
    service.timeout_ns =
        deadline_of(world, 0, 0, replicas->server->options.request_timeout_ms * OCTO_MS).latest;
    service.reconnect_ns =
        deadline_of(world, 0, 0, silence_ns + sizes->handshake_ns + sizes->redial_ns).latest;
    return service;
}

octo_time_ns replicas_answer_bound(const struct octo_world *world)
{
    const struct octo_service service = service_of(world);

    return octo_service_bound(&service);
}

bool replicas_check_waited(struct octo_world *world, octo_time_ns waited)
{
    const octo_time_ns bound = replicas_answer_bound(world);
    const struct octo_node *nodes[OCTO_SIM_NODES_MAX];
    char detail[OCTO_WHY_BYTES - 128];

    if (waited <= bound) /* A later fault has added a term. */
        return true;
    replicas_running(world, nodes);
    octo_nodes_say(replicas_of(world)->oracles, nodes, detail, sizeof detail);
    check_overdue(world, CHECK_AVAILABILITY, OCTO_PROPERTY_AVAILABILITY, waited, bound,
                  ABOUT_STALL "an operation has waited for %" PRIu64
                              " ms beside a sound majority, and %" PRIu64 " ms are enough%s",
                  (uint64_t)(waited / OCTO_MS), (uint64_t)(bound / OCTO_MS), detail);
    return !world->over;
}

void replicas_permanent_phase_began(struct octo_world *world, uint32_t broken)
{
    struct octo_service service = service_of(world);

    if (world->permanent.fault == OCTO_FAULT_CLOCK_RUNS_AWAY)
        service.clocks_away = host_count(broken);
    /* This also limits the number of leaders, which an operator changes at will. */
    if (replicas_of(world)->server == NULL)
        octo_oracles_sound(replicas_of(world)->oracles, &service, world->permanent.sound_since);
    if (service.clocks_away != 0)
        octo_oracles_drift(replicas_of(world)->oracles, PERMANENT_DRIFT_MAX_PPM);
}

/* ---- Lost data ------------------------------------------------------------------------------- */

/* A leader that still leads after this many election timeouts has heard a majority meanwhile. */
#define CONTACT_TIMEOUTS 2u

/* Returns true if the node has the whole log of a leader with which it has been in undisturbed
 * contact for that long. It then lacks nothing, whatever it reports. */
static bool healed(struct octo_world *world, octo_node_id id, const struct octo_node_view *view)
{
    const struct harms *const harms = world->harms;
    struct octo_replicas *const replicas = replicas_of(world);
    struct replica_contact *const contact = &replicas->nodes[id].contact;
    const octo_node_id leader = octo_oracles_node(replicas->oracles, view->leader);
    const octo_time_ns patience =
        CONTACT_TIMEOUTS * deadline_of(world, 0, 0, replicas->config.election_timeout_ns).latest;
    struct octo_node_view leading;

    if (contact->incarnation != world->hosts[id].incarnation)
        *contact = (struct replica_contact){.incarnation = world->hosts[id].incarnation};
    if (contact->healed)
        return true;
    const bool undisturbed =
        leader != 0 && view->term == contact->term && replica_look(world, leader, &leading) &&
        harms->node_until[leader] < contact->since &&
        harms->link_until[leader][id] < contact->since && !host_is_paused(world, id);
    if (!undisturbed) {
        contact->term = view->term;
        contact->since = world->now;
        return false;
    }
    contact->healed = world->now >= contact->since + patience && leading.term == view->term &&
                      leading.last == view->durable;
    return contact->healed;
}

/* ---- The survey ------------------------------------------------------------------------------ */

static void servers_survey(struct octo_world *world, struct octo_quorums *quorums)
{
    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        if (cluster_stopping(world, id))
            harms_add(world, id, HARM_HINDERED, world->now);
        for (octo_node_id other = 1; other < id; other++) {
            const uint32_t pair = 1u << id | 1u << other;
            if ((id > cluster_founders(world) || (operator_moved(world) & pair) != 0) &&
                (quorums->members & pair) == pair && !operator_acquainted(world, id, other))
                harms_link(world, id, other, world->now);
        }
    }
}

void replicas_survey(struct octo_world *world, struct octo_quorums *quorums)
{
    quorums->members = (uint16_t)octo_oracles_quorums(replicas_of(world)->oracles, quorums->sets);
    quorums->candidates = (uint16_t)(quorums->sets[0] & machines_may_lead(world));
    /* Without pre-vote or check-quorum, one faulty node can disrupt all others. */
    if ((replicas_unjudged(world) >> OCTO_PROPERTY_AVAILABILITY & 1) != 0)
        quorums->candidates = 0;
    /* Only a node that has lost data can be recovering. */
    for (uint32_t set = world->budget.impaired; set != 0; set &= set - 1) {
        const octo_node_id id = (octo_node_id)__builtin_ctz(set);
        struct octo_node_view view;
        if (harmed(world, 1u << id, HARM_DATA_LOST, 0) && replica_look(world, id, &view) &&
            view.floor_index != 0 && !healed(world, id, &view))
            harms_add(world, id, HARM_HINDERED, world->now);
    }
    if (replicas_of(world)->server != NULL)
        servers_survey(world, quorums);
}
