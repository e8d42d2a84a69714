/* A server that refuses a command or lets it time out must have a cause. This file notes the
 * possible causes as they happen, and judges by them. */
#include "sim/faults/exempt.h"
#include "sim/octo/server/clients/remote.h"
#include "sim/octo/strict/strict.h"

#define PPM 1000000

/* A server looks at its deadlines every 10 ms, and its host may be slow to write the reply. */
#define LIMIT_SLACK_NS     (100 * OCTO_MS)
#define ATTEMPT_TIMEOUTS   2u /* A server repeats a request after this many election timeouts. */
#define ROUNDS_PER_REQUEST 8u /* Each of these is forwarded, and waits for the batch before it. */
/* For admission control (server/gateway/window.c), a latency is slow from this part of its horizon
 * on. The horizon is the request timeout, or at most so many election timeouts. */
#define SLOW_SHARE         6u
#define HORIZON_TIMEOUTS   3u
#define TARGET_SHARE       4u /* It aims at a latency of at least this part of the horizon. */
#define LONG_SHARE \
    4u /* Its window begins with the bytes of the longest command, or so many parts. */
#define LATE_SHARE 2u /* After this part of its timeout, a request may be too late to send. */

/* ---- Time ------------------------------------------------------------------------------------ */

static octo_time_ns timeout_ns(struct octo_world *world, octo_node_id machine)
{
    return cluster_settings(world, machine)->options.request_timeout_ms * OCTO_MS;
}

bool cause_elapsed(const struct octo_world *world, octo_node_id machine, octo_time_ns since,
                   octo_time_ns span)
{
    return world->now + CLOCK_ROUNDING_NS >= deadline_of(world, machine, since, span).earliest;
}

octo_time_ns cause_limit_ns(struct octo_world *world, octo_node_id machine)
{
    return deadline_of(world, 0, 0, timeout_ns(world, machine)).latest + LIMIT_SLACK_NS;
}

octo_time_ns cause_undisturbed_since(const struct octo_world *world, octo_node_id machine)
{
    return harmed_until(world, 1u << machine, HARM_CLOCK) > world->now
               ? OCTO_NEVER
               : deadline_of(world, machine, 0, 0).latest;
}

static bool interrupted(const struct octo_world *world, octo_node_id machine, octo_time_ns since)
{
    return server_clients_of(world)->troubles[machine].ended >= since ||
           cluster_stopping(world, machine);
}

static bool timed_out(struct octo_world *world, const struct sent *sent)
{
    /* The outcome may come from the process before, which had other settings. */
    const octo_time_ns timeout =
        machine_of(world, sent->machine)->edited_at > sent->at
            ? VARIED_SHORTER(servers_of(world)->options.request_timeout_ms) * OCTO_MS
            : timeout_ns(world, sent->machine);

    return cause_elapsed(world, sent->machine, sent->at, timeout);
}

/* ---- Timeouts under a steady leader ---------------------------------------------------------- */

bool server_clients_crowd_leader(const struct octo_world *world)
{
    /* A client may have left one more request behind, by a timeout or a crash. */
    return cluster_sizes(world)->forwarded_max <= (ENTRIES_PER_CLIENT + 1) * world->clients->count;
}

/* This bounds the time for a request while all clients keep a healthy cluster busy. */
static octo_time_ns service_ns(const struct octo_world *world)
{
    const uint32_t entries = ENTRIES_PER_CLIENT * world->clients->count;

    return replicas_round_ns(world) *
           (ROUNDS_PER_REQUEST + entries / replicas_of(world)->config.append_entries_max);
}

static octo_time_ns horizon_ns(struct octo_world *world, octo_node_id machine)
{
    return octo_min_u64(timeout_ns(world, machine), HORIZON_TIMEOUTS * election_ns(world));
}

/* Returns true if the settings let a healthy cluster serve all clients at once, in time. */
static bool capacity_suffices(struct octo_world *world, octo_node_id machine)
{
    const struct octo_config *config = &replicas_of(world)->config;

    return world->swarm.bandwidth_bytes == 0 && !feature_on(world, FEATURE_OVERLOAD) &&
           !server_clients_crowd_leader(world) &&
           service_ns(world) < octo_min_u64(timeout_ns(world, machine), config->session_idle_ns);
}

/* Returns true if the request has a steady leader, and a load that the cluster can serve. A single
 * long command or result may fill the admission window. A cluster that cannot reach the target of
 * admission control sheds load by design. */
static bool steady(struct octo_world *world, const struct sent *sent, enum octo_fate outcome)
{
    const struct server_clients *clients = server_clients_of(world);
    const octo_time_ns long_seen = clients->troubles[sent->machine].long_seen;

    return sent->at >= clients->unsteady + ATTEMPT_TIMEOUTS * election_ns(world) &&
           (long_seen == 0 || sent->at > long_seen + cause_limit_ns(world, sent->machine)) &&
           capacity_suffices(world, sent->machine) &&
           (outcome != OCTO_FATE_BUSY ||
            TARGET_SHARE * service_ns(world) < horizon_ns(world, sent->machine));
}

/* The property `availability` lets a client try other nodes. This check is about one node: while no
 * fault is active, it neither sheds a request nor lets it time out. */
static void service_judge(struct octo_world *world, const struct sent *sent, enum octo_fate outcome)
{
    const octo_time_ns since = replicas_settled_from(world, sent->at);
    const bool strict = strict_undisturbed(world, sent->at);
    struct octo_node_view view;
    /* A node may take any time to catch up after a fault. */
    const bool lags = !replica_look(world, sent->machine, &view) || view.applied < sent->committed;

    if (!strict && replicas_fault_active(world, lags ? 0 : since)) {
        case_in_faults(world, CHECK_NO_TIMEOUT_IN_FAULTS, outcome == OCTO_FATE_DONE);
        return;
    }
    if (!strict && (since == 0 || !steady(world, sent, outcome) ||
                    availability_since(world, sent->machine) > since)) {
        case_not_judged(world, CHECK_NO_TIMEOUT);
        return;
    }
    case_judged(world, CHECK_NO_TIMEOUT);
    if (outcome != OCTO_FATE_DONE)
        world_break(world, OCTO_PROPERTY_AVAILABILITY,
                    SAY_NODE " lets operation " SAY_OPERATION
                             " time out (%s), although it is healthy and the leader is steady",
                    sent->machine, sent->operation, octo_fate_word(outcome));
}

/* ---- Outcomes -------------------------------------------------------------------------------- */

/* Returns true if a command that has been waiting since this time makes its node look overloaded.
 */
static bool is_slow(struct octo_world *world, octo_node_id machine, octo_time_ns since)
{
    return cause_elapsed(world, machine, since, horizon_ns(world, machine) / SLOW_SHARE);
}

/* A node sheds load only while it is slow to serve other commands. It also refuses a command that
 * has too little of its timeout left for a round trip, such as one that has waited for a leader. */
static bool may_shed(struct octo_world *world, const struct sent *sent)
{
    const struct server_clients *clients = server_clients_of(world);
    const octo_time_ns slow = clients->troubles[sent->machine].slow;
    const octo_time_ns timeout = timeout_ns(world, sent->machine);

    if (world->now >= sent->at + timeout / LATE_SHARE ||
        (slow != 0 &&
         deadline_of(world, sent->machine, slow, timeout).latest + LIMIT_SLACK_NS >= sent->at))
        return true;
    for (const struct redis_connection *connection = clients->open; connection != NULL;
         connection = connection->next) {
        if (connection->machine == sent->machine && connection->first != NULL &&
            is_slow(world, sent->machine, connection->waits_since))
            return true;
    }
    return false;
}

void cause_size_note(struct octo_world *world, octo_node_id machine, uint32_t size)
{
    if (size >= cluster_sizes(world)->kernel.command_bytes_max / LONG_SHARE)
        server_clients_of(world)->troubles[machine].long_seen = world->now;
}

bool cause_takes_few(struct octo_world *world, octo_node_id machine)
{
    return cluster_settings(world, machine)->options.clients_max < world->clients->count;
}

void cause_note(struct octo_world *world, const struct sent *sent, enum octo_fate outcome)
{
    struct machine_troubles *troubles = &server_clients_of(world)->troubles[sent->machine];

    /* The timer of the call or the connection has not found this outcome overdue. */
    if (outcome != OCTO_FATE_NONE)
        case_judged(world, CHECK_OUTCOME_TIME);
    if (outcome == OCTO_FATE_DONE)
        service_judge(world, sent, outcome);
    if (!is_slow(world, sent->machine, sent->at))
        return;
    troubles->slow = world->now;
    if (outcome == OCTO_FATE_DONE)
        troubles->slow_answered = world->now;
}

/* A Redis read shares the outcome of the writes that are pipelined with it. */
static bool may_be_unknown(const struct octo_world *world, const struct sent *sent)
{
    return !sent->reads || cluster_speaks_redis(world);
}

/* Returns true if the outcome has a cause other than a timeout or load. */
static bool has_cause(struct octo_world *world, const struct sent *sent, enum octo_fate outcome)
{
    const struct machine_troubles *troubles = &server_clients_of(world)->troubles[sent->machine];
    const bool redis = cluster_speaks_redis(world);

    switch (outcome) {
    case OCTO_FATE_NONE:
    case OCTO_FATE_DONE:
        return true;
    case OCTO_FATE_FORGOTTEN:
        return (sent->refusals & REFUSED_RESULT_LOST) != 0;
    case OCTO_FATE_UNKNOWN:
        return may_be_unknown(world, sent) &&
               (sent->refusals & (REFUSED_SESSION_GONE | REFUSED_TOO_LARGE | REFUSED_CLOCK_SKEW |
                                  (redis ? REFUSED_RESULT_LOST : 0))) != 0;
    case OCTO_FATE_NO_LEADER:
        return false;
    case OCTO_FATE_BUSY: /* The library refuses a call at once if too many are pending. */
        return sent->turned_away || (sent->refusals & REFUSED_ABANDONED) != 0 ||
               (troubles->calls_exceeded >= sent->at && !timed_out(world, sent));
    case OCTO_FATE_SESSIONS_FULL:
        return (sent->refusals & REFUSED_SESSIONS_FULL) != 0;
    case OCTO_FATE_TOO_LARGE:
        return sent->too_large;
    case OCTO_FATE_NO_SPACE:
        if (!sent->frees)
            return (sent->refusals & REFUSED_NO_SPACE) != 0;
        return (sent->refusals & REFUSED_NO_RESERVE) != 0 && (sent->tried_reserve || !redis);
    case OCTO_FATE_NOT_READY:
        return (sent->refusals & REFUSED_CLOCK_SKEW) != 0 || troubles->readable_since >= sent->at ||
               interrupted(world, sent->machine, sent->at);
    }
    return false;
}

/* Returns true if the outcome is that of a timeout, and does not come too early for one. */
static bool expired(struct octo_world *world, const struct sent *sent, enum octo_fate outcome)
{
    if (outcome != OCTO_FATE_NO_LEADER && outcome != OCTO_FATE_BUSY &&
        (outcome != OCTO_FATE_UNKNOWN || !may_be_unknown(world, sent)))
        return false;
    case_judged(world, CHECK_EARLY_TIMEOUT);
    return timed_out(world, sent);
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

void cause_judge(struct octo_world *world, const struct sent *sent, enum octo_fate outcome)
{
    struct server_clients *clients = server_clients_of(world);

    if (has_cause(world, sent, outcome))
        return;
    const bool early = outcome == OCTO_FATE_BUSY && !timed_out(world, sent);
    const bool crowded =
        early && !cluster_speaks_redis(world) && cause_takes_few(world, sent->machine);
    const bool shed = early && !crowded && may_shed(world, sent);
    if (shed && sent->client != NO_CLIENT)
        clients->clients[sent->client].shed = true;
    if (!shed && !crowded && !expired(world, sent, outcome)) {
        clients->unexplained.sent = *sent;
        clients->unexplained.outcome = outcome;
        timer_set(world, &clients->unexplained.timer, world->now);
    } else {
        service_judge(world, sent, outcome);
    }
}

/* ---- Observation ----------------------------------------------------------------------------- */

static uint8_t refusals_of(enum octo_err status, bool may_use_reserve)
{
    if (status == OCTO_ERR_NO_SPACE)
        return REFUSED_NO_SPACE | (may_use_reserve ? REFUSED_NO_RESERVE : 0);
    if (status == OCTO_ERR_SUPERSEDED) /* The client has gone on, so the outcome is UNKNOWN. */
        return REFUSED_SESSION_GONE;
    if (status == OCTO_ERR_CLOCK_SKEW)
        return REFUSED_CLOCK_SKEW;
    return status == OCTO_ERR_SESSIONS_FULL  ? REFUSED_SESSIONS_FULL
           : status == OCTO_ERR_SESSION_GONE ? REFUSED_SESSION_GONE
           : status == OCTO_ERR_RANGE        ? REFUSED_TOO_LARGE
           : status == OCTO_ERR_STALE        ? REFUSED_RESULT_LOST
                                             : 0;
}

/* Sessions expire by the leader's clock. If that has run away, a short session may end before its
 * first command, every time. Raft keeps such a leader while a majority answers it. */
static void expiry_note(struct octo_world *world)
{
    const octo_node_id leader = replicas_leader(world);

    if (leader == 0 || world->hosts[leader].clock_away_ppm == 0)
        return;
    const struct octo_host_node *const host = &world->hosts[leader];
    const octo_u128 speed = (octo_u128)(PPM + host->clock_drift_ppm + host->clock_away_ppm);
    if (service_ns(world) * speed < (octo_u128)replicas_of(world)->config.session_idle_ns * PPM)
        return;
    for (octo_node_id id = 1; id <= world->options.node_count; id++)
        health_detach(world, id, world->now);
}

/* A kernel's refusal explains only the outcomes of the call or connection that made the request. */
static void refusal_note(struct octo_world *world, struct request_key key, enum octo_err status,
                         bool may_use_reserve)
{
    struct server_clients *clients = server_clients_of(world);
    const uint8_t refusals = refusals_of(status, may_use_reserve);

    if (status == OCTO_ERR_SESSIONS_FULL)
        clients->refusals.sessions_full = world->now;
    if (status == OCTO_ERR_SESSION_GONE)
        expiry_note(world);
    if (status == OCTO_ERR_NO_SPACE)
        clients->refusals.no_space = world->now;
    if (status == OCTO_ERR_CLOCK_SKEW)
        clients->refusals.clock_skew = world->now;
    if (status == OCTO_ERR_FULL || status == OCTO_ERR_NOT_READY)
        clients->unsteady = world->now;
    if (refusals == 0)
        return;
    library_refused(world, key, refusals);
    for (const struct redis_connection *connection = clients->open; connection != NULL;
         connection = connection->next) {
        if (!request_key_equal(connection->attempted, key))
            continue;
        for (struct expected *expected = connection->first; expected; expected = expected->next)
            expected->sent.refusals |= refusals;
    }
}

static void effect_note(struct octo_world *world, const struct octo_effect *effect, bool frees)
{
    struct server_clients *clients = server_clients_of(world);

    if (effect->kind == OCTO_EFFECT_REPLY) {
        const struct request_key key = {effect->reply.client, effect->reply.sequence};
        refusal_note(world, key, effect->reply.status, frees);
    } else if (effect->kind == OCTO_EFFECT_SESSION) {
        const uint64_t token = effect->session.token;
        const struct request_key key = {token != 0 ? token : effect->session.client, 0};
        refusal_note(world, key, effect->session.status, frees);
    } else if (effect->kind == OCTO_EFFECT_TRACE && (effect->trace.kind == OCTO_TRACE_ROLE ||
                                                     effect->trace.kind == OCTO_TRACE_MEMBERS)) {
        clients->unsteady = world->now;
    }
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
    struct octo_node_view view;

    if (node != NULL)
        octo_node_versions(node, &versions);
    if (event->kind == OCTO_EVENT_BOOT)
        troubles->recalled = event->boot.commit != NULL ? event->boot.commit->index : 0;
    (void)replica_look(world, machine, &view);
    new_leader_follow(world, machine, &view);
    if (node == NULL || !octo_node_readable(node) || versions.withholds ||
        view.applied < troubles->recalled || (view.applied == 0 && view.last != 0))
        troubles->readable_since = OCTO_NEVER;
    else if (troubles->readable_since == OCTO_NEVER)
        troubles->readable_since = world->now;
    for (uint32_t i = 0; i < effects->count; i++)
        effect_note(world, &effects->items[i], frees);
    watcher_stepped(world, machine, effects);
    if (event->kind == OCTO_EVENT_REQUEST || event->kind == OCTO_EVENT_SESSION)
        outcome_proposed(world, machine, event);
}

octo_index server_clients_recalled(const struct octo_world *world, octo_node_id machine)
{
    return server_clients_of(world)->troubles[machine].recalled;
}

static void emitted(struct octo_world *world, octo_node_id machine,
                    const struct octo_server_effect *effect)
{
    drops_follow(world, machine, effect);
    if (effect->kind == OCTO_SERVER_LEADER)
        server_clients_of(world)->troubles[machine].leader_since =
            effect->leader.node != 0 ? world->now : OCTO_NEVER;
}

static void process_ended(struct octo_world *world, octo_node_id machine,
                          const struct octo_server_effect *exit)
{
    struct machine_troubles *troubles = &server_clients_of(world)->troubles[machine];

    (void)exit;
    troubles->ended = world->now;
    troubles->leader.id = 0;
    troubles->readable_since = troubles->leader_since = OCTO_NEVER;
}

void causes_create(struct octo_world *world)
{
    static const struct cluster_observer observer = {
        .kernel_stepped = kernel_stepped,
        .emitted = emitted,
        .process_ended = process_ended,
    };
    struct server_clients *clients = server_clients_of(world);

    for (octo_node_id machine = 1; machine <= world->options.node_count; machine++)
        clients->troubles[machine] =
            (struct machine_troubles){.readable_since = OCTO_NEVER, .leader_since = OCTO_NEVER};
    timer_init(&clients->unexplained.timer, unexplained_judge, &clients->unexplained, 0);
    cluster_observe(world, &observer);
    /* A scenario may have no timeouts, or no time without faults. */
    if (!churn_usual(&world->options) || feature_on(world, FEATURE_OVERLOAD))
        return;
    check_relied_on(world, CHECK_OUTCOME_TIME);
    if (world->options.node_count > 1)
        check_relied_on(world, CHECK_EARLY_TIMEOUT);
    if (capacity_suffices(world, 1) && feature_on(world, FEATURE_STRICT))
        check_relied_on(world, CHECK_NO_TIMEOUT);
    if (cluster_listens(world))
        check_relied_on(world, CHECK_CONNECTION);
}
