/* This file tells the oracles what clients and servers do. It also judges whether an outcome other
 * than DONE has a cause, because that depends on the faults of the world. */
#include "sim/machine/guard.h"
#include "sim/octo/server/client_state.h"
#include "sim/plan/table.h"

#define PPM            1000000u
/* A server looks at its deadlines every 10 ms, and its host may be slow to write the reply. */
#define LIMIT_SLACK_NS (100 * OCTO_MS)

static struct octo_oracles *oracles_of(const struct octo_world *world)
{
    return replicas_of(world)->oracles;
}

static void verdict_follow(struct octo_world *world)
{
    if (octo_oracles_verdict(oracles_of(world))->property != OCTO_PROPERTY_NONE)
        world->over = true;
}

/* ---- What servers do ------------------------------------------------------------------------- */

void server_clients_attempted(struct octo_world *world, octo_node_id machine,
                              const struct octo_server_attempt *attempt)
{
    struct octo_outcome_attempt seen = {
        .position = attempt->position,
        .session = attempt->session,
        .sequence = attempt->sequence,
        .bytes = attempt->command,
        .size = attempt->size,
    };

    if (attempt->connection != 0) {
        const struct redis_connection *connection =
            cluster_connection_context(world, machine, attempt->connection);
        seen.connection = connection->number;
    } else {
        seen.number = library_attempted(world, attempt);
    }
    if (attempt->command != NULL)
        octo_outcome_attempted(oracles_of(world), world->events, &seen);
    verdict_follow(world);
}

/* A query has no context of its own, so this hides behind the pointer to its result. */
struct watched_query {
    struct octo_buffer result;
    const struct octo_machine *machine;
    octo_time_ns time; /* The kernel has given this log time to the state machine. */
};

static void query_watched(const struct octo_machine_context *context, const uint8_t *command,
                          uint32_t size, struct octo_buffer *result)
{
    struct watched_query *query = (struct watched_query *)result;

    query->time = context->time;
    query->machine->query(context, command, size, result);
}

void server_clients_query(struct octo_world *world, octo_node_id machine,
                          const struct octo_node *node, const uint8_t *command, uint32_t size,
                          struct octo_buffer *result)
{
    static const struct octo_machine watcher = {.query = query_watched};
    struct watched_query query = {.result = *result, .machine = guard_machine(world)};
    const struct octo_buffer asked = {.bytes = (uint8_t *)(uintptr_t)command, .size = size};
    const octo_node_id guarded = guard_place()->node;
    struct octo_node_view view;

    guard_node(machine);
    octo_node_query(node, &watcher, command, size, &query.result);
    *result = query.result;
    octo_node_look(node, &view);
    const struct octo_read_state state = {view.applied, query.time};
    if (world->guard != NULL) {
        const uint64_t client = library_reader(world, command, size) + 1u;
        text_answer(world, machine, client << 32, &asked, result);
    }
    guard_answered(world, machine, &state, &asked, result);
    octo_outcome_queried(oracles_of(world), machine, &state, command, size, result);
    guard_node(guarded);
}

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
    if (status == OCTO_ERR_NO_SPACE && may_use_reserve)
        refusals->no_reserve = world->now;
}

static void kernel_stepped(struct octo_world *world, octo_node_id machine,
                           const struct octo_event *event, const struct octo_effects *effects)
{
    struct machine_troubles *troubles = &server_clients_of(world)->troubles[machine];
    const struct octo_node *node = replicas_of(world)->nodes[machine].node;
    const bool request = event->kind == OCTO_EVENT_REQUEST;

    if (node == NULL || !octo_node_readable(node))
        troubles->readable_since = OCTO_NEVER;
    else if (troubles->readable_since == OCTO_NEVER)
        troubles->readable_since = world->now;
    for (uint32_t i = 0; i < effects->count; i++) {
        const struct octo_effect *effect = &effects->items[i];
        if (effect->kind == OCTO_EFFECT_REPLY && effect->reply.status != OCTO_ERR_OK)
            refusal_note(world, effect->reply.status, request && event->request.frees);
        else if (effect->kind == OCTO_EFFECT_SESSION)
            refusal_note(world, effect->session.status,
                         event->kind == OCTO_EVENT_SESSION && event->session.frees);
    }
    if (request) {
        octo_outcome_proposed(oracles_of(world), world->events, machine, event);
        verdict_follow(world);
    }
}

static void emitted(struct octo_world *world, octo_node_id machine,
                    const struct octo_server_effect *effect)
{
    if (effect->kind == OCTO_SERVER_LEADER)
        server_clients_of(world)->troubles[machine].leader_since =
            effect->leader.node != 0 ? world->now : OCTO_NEVER;
    else if (effect->kind == OCTO_SERVER_WRITE &&
             octo_connection_port(effect->connection) == OCTO_PORT_CLIENT)
        redis_written(world, machine, effect);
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

static void unexplained_judge(struct octo_world *world, void *context)
{
    const struct unexplained *unexplained = context;
    const struct sent *sent = &unexplained->sent;

    if (unexplained->outcome == (sent->reads ? OCTO_FATE_NOT_READY : OCTO_FATE_UNKNOWN) &&
        outcome_interrupted(world, sent->machine, sent->at))
        return;
    world_break(world, OCTO_PROPERTY_OUTCOME,
                "n%u reports '%s' for operation %u after %llu ms, and nothing has caused that",
                sent->machine, octo_fate_word(unexplained->outcome), sent->operation,
                (unsigned long long)((world->now - sent->at) / OCTO_MS));
    world->over = true;
}

bool outcomes_create(struct octo_world *world)
{
    static const struct cluster_observer observer = {
        .kernel_stepped = kernel_stepped,
        .emitted = emitted,
        .allocation_failed = allocation_failed,
        .process_ended = process_ended,
    };

    for (octo_node_id machine = 1; machine <= world->options.node_count; machine++)
        server_clients_of(world)->troubles[machine] =
            (struct machine_troubles){.readable_since = OCTO_NEVER, .leader_since = OCTO_NEVER};
    struct unexplained *unexplained = &server_clients_of(world)->unexplained;
    timer_init(&unexplained->timer, unexplained_judge, unexplained, 0);
    cluster_observe(world, &observer);
    return octo_outcome_enable(oracles_of(world), cluster_speaks_redis(world));
}

/* ---- Causes ---------------------------------------------------------------------------------- */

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

octo_time_ns outcome_limit_ns(struct octo_world *world, octo_node_id machine)
{
    const octo_time_ns timeout = timeout_ns(world, machine);

    return timeout + drift_ns(world, timeout) + LIMIT_SLACK_NS;
}

octo_time_ns outcome_undisturbed_since(const struct octo_world *world, octo_node_id machine)
{
    return clock_ran_away(world) ? OCTO_NEVER : world->hosts[machine].paused_until;
}

bool outcome_interrupted(const struct octo_world *world, octo_node_id machine, octo_time_ns since)
{
    return server_clients_of(world)->troubles[machine].ended >= since ||
           cluster_stopping(world, machine);
}

static bool timed_out(struct octo_world *world, const struct sent *sent)
{
    const octo_time_ns timeout = timeout_ns(world, sent->machine);

    return clock_ran_away(world) || world->now + drift_ns(world, timeout) >= sent->at + timeout;
}

/* The library refuses a call at once if too many are pending. If it takes very few, the sessions
 * that are being closed may also be too many. */
static bool library_overloaded(struct octo_world *world, const struct sent *sent)
{
    return !cluster_speaks_redis(world) &&
           (server_clients_of(world)->troubles[sent->machine].calls_exceeded >= sent->at ||
            cluster_settings(world, sent->machine)->options.clients_max < world->clients->count);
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
        return (sent->frees ? refusals->no_reserve : refusals->no_space) >= sent->at;
    case OCTO_FATE_NOT_READY:
        return clients->troubles[sent->machine].readable_since >= sent->at ||
               outcome_interrupted(world, sent->machine, sent->at);
    }
    return false;
}

/* ---- What clients see ------------------------------------------------------------------------ */

static void sent_text(struct octo_world *world, const struct octo_outcome_command *command)
{
    const struct octo_buffer bytes = {.bytes = (uint8_t *)(uintptr_t)command->bytes,
                                      .size = command->size};
    char text[PLAN_TEXT_BYTES] = " | ";

    if (world->guard != NULL) {
        guard_says(world, &bytes, NULL, text);
    } else {
        char words[PLAN_TEXT_BYTES];
        const struct plan_bytes kv = {command->bytes, command->size};
        const size_t size = plan_command_text(world, world->machine, kv, words);
        memcpy(text + 3, words, octo_min_u64(size, GUARD_TEXT_BYTES));
    }
    text_request(world, command->node, "sends", "c%u operation=%u connection=%u%s%s",
                 command->client - 1, command->operation, command->connection,
                 command->stale ? " stale" : "", text);
}

struct sent outcome_sent(struct octo_world *world, uint32_t number,
                         struct octo_outcome_command *command)
{
    command->operation = world->clients->clients[number].operation;
    command->client = number + 1;
    world->clients->packets_sent++;
    if (text_watched(world))
        sent_text(world, command);
    return (struct sent){
        .number = octo_outcome_sent(oracles_of(world), world->events, command),
        .client = number,
        .operation = command->operation,
        .machine = command->node,
        .at = world->now,
        .reads = command->reads,
        .frees = command->frees,
        .too_large = command->size > cluster_sizes(world)->kernel.command_bytes_max,
    };
}

void outcome_told(struct octo_world *world, const struct sent *sent, enum octo_fate outcome,
                  const uint8_t *result, uint32_t size)
{
    const enum octo_outcome_kind kind = outcome == OCTO_FATE_DONE        ? OCTO_OUTCOME_ANSWERED
                                        : outcome == OCTO_FATE_FORGOTTEN ? OCTO_OUTCOME_FORGOTTEN
                                                                         : OCTO_OUTCOME_REFUSED;

    text_request(world, sent->machine, "outcome", "operation=%u %s", sent->operation,
                 outcome == OCTO_FATE_NONE ? "no-reply" : octo_fate_word(outcome));
    if (!has_cause(world, sent, outcome)) {
        struct unexplained *unexplained = &server_clients_of(world)->unexplained;
        unexplained->sent = *sent;
        unexplained->outcome = outcome;
        timer_set(world, &unexplained->timer, world->now);
    }
    if (outcome != OCTO_FATE_NONE && outcome != OCTO_FATE_UNKNOWN)
        octo_outcome_told(oracles_of(world), world->events, sent->number, kind, result, size);
    verdict_follow(world);
    if (sent->client != NO_CLIENT)
        client_command_ended(world, sent->client, outcome, result, size);
}
