/* A server that refuses a command, lets it time out or drops its connection must have a cause. This
 * file notes the possible causes as they happen, and judges by them. */
#include "sim/octo/server/clients/remote.h"

#define PPM                1000000u
/* A server looks at its deadlines every 10 ms, and its host may be slow to write the reply. */
#define LIMIT_SLACK_NS     (100 * OCTO_MS)
#define TURN_SLACK_NS      (20 * OCTO_MS)
#define LINGER_NS          (5 * OCTO_SECOND) /* A closing client has this long to read its replies. */
#define MEMORY_AMPLE       (64u << 10)       /* The buffers for one client stay below this. */
/* After a fault, peers are connected again within this many election timeouts. */
#define RECONNECT_TIMEOUTS 20u
#define ENTRIES_PER_CLIENT 3u /* It may open a session, write and close a session. */

/* ---- Time ------------------------------------------------------------------------------------ */

static octo_time_ns timeout_ns(struct octo_world *world, octo_node_id machine)
{
    return cluster_settings(world, machine)->options.request_timeout_ms * OCTO_MS;
}

static octo_time_ns drift_ns(const struct octo_world *world, octo_time_ns span)
{
    return 2 * span / PPM * world->drawing.clock_drift_ppm + OCTO_MS;
}

static bool clock_ran_away(const struct octo_world *world)
{
    return world->faults[OCTO_FAULT_CLOCK_RUNS_AWAY] != 0;
}

octo_time_ns cause_limit_ns(struct octo_world *world, octo_node_id machine)
{
    const octo_time_ns timeout = timeout_ns(world, machine);

    return timeout + drift_ns(world, timeout) + LIMIT_SLACK_NS;
}

octo_time_ns cause_undisturbed_since(const struct octo_world *world, octo_node_id machine)
{
    return clock_ran_away(world) ? OCTO_NEVER : world->hosts[machine].paused_until;
}

static bool interrupted(const struct octo_world *world, octo_node_id machine, octo_time_ns since)
{
    return server_clients_of(world)->troubles[machine].ended >= since ||
           cluster_stopping(world, machine);
}

static bool timed_out(struct octo_world *world, const struct sent *sent)
{
    const octo_time_ns timeout = timeout_ns(world, sent->machine);

    return clock_ran_away(world) || world->now + drift_ns(world, timeout) >= sent->at + timeout;
}

/* ---- Outcomes -------------------------------------------------------------------------------- */

/* The library refuses a call at once if too many are pending. If it takes very few, the sessions
 * that are being closed may also be too many. */
static bool library_overloaded(struct octo_world *world, const struct sent *sent)
{
    return !cluster_speaks_redis(world) &&
           (server_clients_of(world)->troubles[sent->machine].calls_exceeded >= sent->at ||
            cluster_settings(world, sent->machine)->options.clients_max < world->clients->count);
}

/* Returns true if a command that has been waiting since this time makes its node look overloaded.
 */
static bool is_slow(struct octo_world *world, octo_node_id machine, octo_time_ns since)
{
    const octo_time_ns slow = octo_min_u64(timeout_ns(world, machine) / 6,
                                           replicas_of(world)->config.election_timeout_ns / 2);

    return world->now + drift_ns(world, slow) >= since + slow;
}

/* A node sheds load only while it is slow to serve other commands. It also refuses a command that
 * has too little of its timeout left for a round trip, such as one that has waited for a leader. */
static bool may_shed(struct octo_world *world, const struct sent *sent)
{
    const struct server_clients *clients = server_clients_of(world);
    const octo_time_ns slow = clients->troubles[sent->machine].slow;

    if (world->now >= sent->at + timeout_ns(world, sent->machine) / 2 ||
        (slow != 0 && slow + cause_limit_ns(world, sent->machine) >= sent->at))
        return true;
    for (const struct redis_connection *connection = clients->open; connection != NULL;
         connection = connection->next) {
        if (connection->machine == sent->machine && connection->first != NULL &&
            is_slow(world, sent->machine, connection->waits_since))
            return true;
    }
    return false;
}

void cause_note(struct octo_world *world, const struct sent *sent, enum octo_fate outcome)
{
    struct machine_troubles *troubles = &server_clients_of(world)->troubles[sent->machine];

    if (!is_slow(world, sent->machine, sent->at))
        return;
    troubles->slow = world->now;
    if (outcome == OCTO_FATE_DONE)
        troubles->slow_answered = world->now;
}

/* A Redis read shares the outcome of the writes that are pipelined with it. */
static bool may_be_unknown(struct octo_world *world, const struct sent *sent)
{
    const struct kernel_refusals *refusals = &server_clients_of(world)->refusals;
    const bool redis = cluster_speaks_redis(world);

    if (sent->reads && !redis)
        return false;
    return timed_out(world, sent) || refusals->session_gone >= sent->at ||
           (redis && refusals->result_lost >= sent->at);
}

static bool has_cause(struct octo_world *world, const struct sent *sent, enum octo_fate outcome)
{
    const struct server_clients *clients = server_clients_of(world);
    const struct kernel_refusals *refusals = &clients->refusals;

    switch (outcome) {
    case OCTO_FATE_NONE:
    case OCTO_FATE_DONE:
        return true;
    case OCTO_FATE_FORGOTTEN:
        return refusals->result_lost >= sent->at;
    case OCTO_FATE_UNKNOWN:
        return may_be_unknown(world, sent);
    case OCTO_FATE_NO_LEADER:
        return timed_out(world, sent);
    case OCTO_FATE_BUSY:
        return timed_out(world, sent) || sent->turned_away || library_overloaded(world, sent);
    case OCTO_FATE_SESSIONS_FULL:
        return refusals->sessions_full >= sent->at;
    case OCTO_FATE_TOO_LARGE:
        return sent->too_large;
    case OCTO_FATE_NO_SPACE:
        if (!sent->frees)
            return refusals->no_space >= sent->at;
        return refusals->no_reserve >= sent->at &&
               (sent->tried_reserve || !cluster_speaks_redis(world));
    case OCTO_FATE_NOT_READY:
        return clients->troubles[sent->machine].readable_since >= sent->at ||
               interrupted(world, sent->machine, sent->at);
    }
    return false;
}

static void unexplained_judge(struct octo_world *world, void *context)
{
    const struct unexplained *unexplained = context;
    const struct sent *sent = &unexplained->sent;

    world_break(world, OCTO_PROPERTY_OUTCOME,
                SAY_NODE " reports '%s' for operation " SAY_OPERATION
                         " after %llu ms, and nothing has caused that",
                sent->machine, octo_fate_word(unexplained->outcome), sent->operation,
                (unsigned long long)((world->now - sent->at) / OCTO_MS));
    world->over = true;
}

/* This bounds the time from an append message to its acknowledgement in a healthy cluster. */
static octo_time_ns round_ns(const struct octo_world *world)
{
    const struct octo_drawing *drawing = &world->drawing;

    return 2 * (drawing->latency_base_ns + drawing->latency_jitter_ns) +
           4 * (drawing->disk_latency_ns + drawing->disk_jitter_ns) + TURN_SLACK_NS / 4;
}

/* This bounds the time for a request while all clients keep a healthy cluster busy. */
static octo_time_ns service_ns(const struct octo_world *world)
{
    const uint32_t entries = ENTRIES_PER_CLIENT * world->clients->count;

    return round_ns(world) * (8 + entries / replicas_of(world)->config.append_entries_max);
}

uint32_t server_clients_window(const struct octo_world *world, octo_time_ns within_ns)
{
    const uint32_t entries = ENTRIES_PER_CLIENT * world->drawing.client_count;
    const uint64_t rounds = octo_max_u64(within_ns / round_ns(world), 1);

    return (uint32_t)((entries + rounds - 1) / rounds);
}

/* The property `availability` lets a client try other nodes. This check is about one node: long
 * after the last fault, and under a steady leader, no request times out there. */
static bool timeout_needless(struct octo_world *world, const struct sent *sent)
{
    const struct server_clients *clients = server_clients_of(world);
    const struct octo_config *config = &replicas_of(world)->config;
    const octo_time_ns sound = availability_since(world, sent->machine);
    struct octo_node_view view;

    if (sound == OCTO_NEVER || clock_ran_away(world) || world->drawing.bandwidth_bytes != 0 ||
        feature_on(world, FEATURE_OVERLOAD) ||
        sent->at < sound + RECONNECT_TIMEOUTS * config->election_timeout_ns ||
        sent->at < clients->refusals.unsteady + 2 * config->election_timeout_ns)
        return false;
    /* A leader whose messages are late for good keeps its lead, and serves slowly. */
    if (world->stage.begun && world->stage.fault == OCTO_FAULT_NODE_LATE &&
        replicas_leader(world) != 0 &&
        availability_since(world, replicas_leader(world)) == OCTO_NEVER)
        return false;
    return service_ns(world) <
               octo_min_u64(timeout_ns(world, sent->machine), config->session_idle_ns) &&
           cluster_sizes(world)->forwarded_max > 4 * world->clients->count &&
           replica_look(world, sent->machine, &view) && view.applied >= sent->committed;
}

void cause_judge(struct octo_world *world, const struct sent *sent, enum octo_fate outcome)
{
    struct server_clients *clients = server_clients_of(world);
    const bool expired =
        outcome == OCTO_FATE_NO_LEADER || (outcome == OCTO_FATE_BUSY && !sent->turned_away) ||
        (outcome == OCTO_FATE_UNKNOWN && clients->refusals.result_lost < sent->at &&
         clients->refusals.session_gone < sent->at);
    const bool shed =
        outcome == OCTO_FATE_BUSY && !has_cause(world, sent, outcome) && may_shed(world, sent);

    if (shed && sent->client != NO_CLIENT)
        clients->clients[sent->client].shed = true;
    if (!shed && !has_cause(world, sent, outcome)) {
        clients->unexplained.sent = *sent;
        clients->unexplained.outcome = outcome;
        timer_set(world, &clients->unexplained.timer, world->now);
    } else if (expired && (shed || timed_out(world, sent)) && timeout_needless(world, sent)) {
        world_break(world, OCTO_PROPERTY_AVAILABILITY,
                    SAY_NODE " lets operation " SAY_OPERATION
                             " time out (%s), although it is healthy and the leader is steady",
                    sent->machine, sent->operation, octo_fate_word(outcome));
    }
}

/* ---- Connections ----------------------------------------------------------------------------- */

static bool memory_lacked(struct octo_world *world, octo_node_id machine, octo_time_ns since)
{
    return server_clients_of(world)->troubles[machine].allocation_failed >= since ||
           cluster_sizes(world)->client_memory_bytes <
               (uint64_t)MEMORY_AMPLE * world->clients->count;
}

/* Returns the client's side of a connection of the process, or NULL. */
static struct redis_connection *connection_at(struct octo_world *world, octo_node_id machine,
                                              octo_connection number)
{
    return octo_connection_port(number) == OCTO_PORT_CLIENT
               ? cluster_connection_context(world, machine, number)
               : NULL;
}

/* If a server takes very few connections, the sessions that are being closed may be too many. */
static void refusal_judge(struct octo_world *world, octo_node_id machine)
{
    const struct machine *state = machine_of(world, machine);
    const uint32_t limit = state->process.settings.options.clients_max;
    uint32_t count = 0;

    for (uint32_t i = OCTO_PORT_CLIENT; i < state->connection_capacity; i += OCTO_PORT_COUNT)
        count += connection_at(world, machine, i) != NULL;
    if (count > limit || limit < world->clients->count || cluster_stopping(world, machine) ||
        memory_lacked(world, machine, world->now))
        return;
    world_break(world, OCTO_PROPERTY_OUTCOME,
                SAY_NODE " refuses a client while it has %u of %u connections", machine, count - 1,
                limit);
    world->over = true;
}

static void written(struct octo_world *world, struct redis_connection *connection,
                    const struct octo_server_effect *effect)
{
    connection->in_request = false;
    connection->served_at = world->now;
    if (effect->write.size != sizeof REDIS_CROWDED - 1 ||
        memcmp(effect->write.bytes, REDIS_CROWDED, effect->write.size) != 0)
        return;
    connection->may_drop = true;
    refusal_judge(world, connection->machine);
}

/* A connection is not idle while the server works for it. */
static void closed(struct octo_world *world, struct redis_connection *connection,
                   octo_connection number)
{
    const octo_node_id machine = connection->machine;
    const octo_time_ns idle = cluster_settings(world, machine)->options.idle_timeout_ms * OCTO_MS;
    const bool writing = machine_of(world, machine)->connections[number]->size > 0;
    const bool disturbed = cause_undisturbed_since(world, machine) >= connection->served_at;
    const octo_time_ns quiet = world->now - connection->served_at + TURN_SLACK_NS;
    const bool was_idle = idle != 0 && (writing || !connection->in_request) &&
                          (disturbed || quiet + drift_ns(world, idle) >= idle);
    const bool lingered =
        writing && world->now + drift_ns(world, LINGER_NS) >= connection->opened_at + LINGER_NS;

    connection->may_drop = connection->may_drop || was_idle || lingered || clock_ran_away(world) ||
                           memory_lacked(world, machine, connection->opened_at);
}

/* A shutdown waits for the requests in progress, until its timeout or a second signal. */
static void exits(struct octo_world *world, octo_node_id machine,
                  const struct octo_server_effect *effect)
{
    const struct machine *state = machine_of(world, machine);
    struct unexplained *unexplained = &server_clients_of(world)->unexplained;
    const bool patient = effect->exit.status == OCTO_EXIT_STOPPED &&
                         state->process.stop_requests == 1 &&
                         state->process.now < state->process.contract.stop_by;

    if (!patient && unexplained->sent.machine == machine &&
        unexplained->outcome == (unexplained->sent.reads ? OCTO_FATE_NOT_READY : OCTO_FATE_UNKNOWN))
        timer_set(world, &unexplained->timer, OCTO_NEVER);
    for (uint32_t i = OCTO_PORT_CLIENT; patient && i < state->connection_capacity;
         i += OCTO_PORT_COUNT) {
        const struct redis_connection *connection = connection_at(world, machine, i);
        if (connection == NULL || !connection->in_request)
            continue;
        world_break(world, OCTO_PROPERTY_OUTCOME,
                    SAY_NODE " stops without waiting for the request of connection %u", machine,
                    connection->number);
        world->over = true;
    }
}

/* ---- Observation ----------------------------------------------------------------------------- */

static void refusal_note(struct octo_world *world, enum octo_err status, bool may_use_reserve)
{
    struct kernel_refusals *refusals = &server_clients_of(world)->refusals;

    if (status == OCTO_ERR_SESSIONS_FULL)
        refusals->sessions_full = world->now;
    else if (status == OCTO_ERR_SESSION_GONE)
        refusals->session_gone = world->now;
    else if (status == OCTO_ERR_STALE)
        refusals->result_lost = world->now;
    else if (status == OCTO_ERR_NO_SPACE)
        refusals->no_space = world->now;
    else if (status == OCTO_ERR_FULL || status == OCTO_ERR_NOT_READY)
        refusals->unsteady = world->now;
    if (status == OCTO_ERR_NO_SPACE && may_use_reserve)
        refusals->no_reserve = world->now;
}

static void kernel_stepped(struct octo_world *world, octo_node_id machine,
                           const struct octo_event *event, const struct octo_effects *effects)
{
    struct server_clients *clients = server_clients_of(world);
    struct machine_troubles *troubles = &clients->troubles[machine];
    const struct octo_node *node = replicas_of(world)->nodes[machine].node;
    const bool frees = event->kind == OCTO_EVENT_REQUEST
                           ? event->request.frees
                           : event->kind == OCTO_EVENT_SESSION && event->session.frees;
    struct octo_node_versions versions = {.withholds = false};

    if (node != NULL)
        octo_node_versions(node, &versions);
    if (node == NULL || !octo_node_readable(node) || versions.withholds)
        troubles->readable_since = OCTO_NEVER;
    else if (troubles->readable_since == OCTO_NEVER)
        troubles->readable_since = world->now;
    for (uint32_t i = 0; i < effects->count; i++) {
        const struct octo_effect *effect = &effects->items[i];
        if (effect->kind == OCTO_EFFECT_REPLY)
            refusal_note(world, effect->reply.status, frees);
        else if (effect->kind == OCTO_EFFECT_SESSION)
            refusal_note(world, effect->session.status, frees);
        else if (effect->kind == OCTO_EFFECT_TRACE && (effect->trace.kind == OCTO_TRACE_ROLE ||
                                                       effect->trace.kind == OCTO_TRACE_MEMBERS))
            clients->refusals.unsteady = world->now;
    }
    watcher_stepped(world, machine, effects);
    if (event->kind == OCTO_EVENT_REQUEST || event->kind == OCTO_EVENT_SESSION)
        outcome_proposed(world, machine, event);
}

static void emitted(struct octo_world *world, octo_node_id machine,
                    const struct octo_server_effect *effect)
{
    struct redis_connection *connection = connection_at(world, machine, effect->connection);

    if (effect->kind == OCTO_SERVER_WRITE && connection != NULL)
        written(world, connection, effect);
    else if (effect->kind == OCTO_SERVER_CLOSE && connection != NULL)
        closed(world, connection, effect->connection);
    else if (effect->kind == OCTO_SERVER_EXIT)
        exits(world, machine, effect);
    else if (effect->kind == OCTO_SERVER_LEADER)
        server_clients_of(world)->troubles[machine].leader_since =
            effect->leader.node != 0 ? world->now : OCTO_NEVER;
}

static void allocation_failed(struct octo_world *world, octo_node_id machine)
{
    server_clients_of(world)->troubles[machine].allocation_failed = world->now;
}

static void process_ended(struct octo_world *world, octo_node_id machine,
                          const struct octo_server_effect *exit)
{
    struct machine_troubles *troubles = &server_clients_of(world)->troubles[machine];

    (void)exit;
    troubles->ended = world->now;
    troubles->readable_since = troubles->leader_since = OCTO_NEVER;
}

void causes_create(struct octo_world *world)
{
    static const struct cluster_observer observer = {
        .kernel_stepped = kernel_stepped,
        .emitted = emitted,
        .allocation_failed = allocation_failed,
        .process_ended = process_ended,
    };
    struct server_clients *clients = server_clients_of(world);

    for (octo_node_id machine = 1; machine <= world->options.node_count; machine++)
        clients->troubles[machine] =
            (struct machine_troubles){.readable_since = OCTO_NEVER, .leader_since = OCTO_NEVER};
    timer_init(&clients->unexplained.timer, unexplained_judge, &clients->unexplained, 0);
    cluster_observe(world, &observer);
}
