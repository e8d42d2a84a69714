/* This file tells the oracles what clients and servers do. */
#include "sim/machine/guard.h"
#include "sim/octo/server/clients/remote.h"
#include "sim/decisions/table.h"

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

/* Only a write can be recognized when it is sent again. */
static void retry_judge(struct octo_world *world, struct redis_connection *connection,
                        const struct octo_server_attempt *attempt)
{
    const struct request_key key = {attempt->session, attempt->sequence};

    if (key.session != 0 && request_key_equal(key, connection->attempted) &&
        attempt->position == connection->last_position)
        new_leader_judge(world, connection->machine, connection->last_attempt);
    connection->last_attempt = (struct last_attempt){world->now, attempt->to};
    connection->last_position = attempt->position;
}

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
        struct redis_connection *connection =
            cluster_connection_context(world, machine, attempt->connection);
        retry_judge(world, connection, attempt);
        if (attempt->to == 0)
            return;
        connection->served_at = world->now;
        connection->attempted = (struct request_key){attempt->session, attempt->sequence};
        if (attempt->frees)
            connection->freed_at = world->now;
        connection->in_request = !connection->has_muted;
        seen.connection = connection->number;
        if (attempt->command != NULL)
            remote_attempted(world, connection, attempt, &seen);
    } else {
        seen.number = library_attempted(world, attempt);
    }
    if (attempt->to == 0)
        return;
    if (attempt->command == NULL && attempt->frees)
        server_clients_of(world)->freeing_token = attempt->session;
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
    struct watched_query query = {.result = *result, .machine = replica_machine(world, machine)};
    const struct octo_buffer asked = {.bytes = (uint8_t *)(uintptr_t)command, .size = size};
    const octo_node_id guarded = guard_place()->node;
    struct octo_node_view view;

    guard_node(machine);
    octo_node_query(node, &watcher, command, size, &query.result);
    *result = query.result;
    octo_node_look(node, &view);
    if (view.applied < server_clients_recalled(world, machine) && !world->options.unbounded)
        world_break(world, OCTO_PROPERTY_OUTCOME,
                    ABOUT_READ SAY_NODE
                    " has restarted, and answers from an older state than it knew to be committed",
                    machine);
    const struct octo_read_state state = {view.applied, query.time};
    if (world->guard != NULL) {
        const uint64_t client = library_reader(world, command, size) + 1u;
        text_answer(world, machine, client << 32, &asked, result);
    }
    guard_answered(world, machine, &state, &asked, result);
    octo_outcome_queried(oracles_of(world), machine, &state, command, size, result);
    watcher_queried(world, machine, &asked, result);
    guard_node(guarded);
}

void outcome_proposed(struct octo_world *world, octo_node_id machine,
                      const struct octo_event *request)
{
    if (request->kind == OCTO_EVENT_REQUEST)
        octo_outcome_proposed(oracles_of(world), world->events, machine, request);
    else if (request->session.close != 0)
        once_closes(world, machine, request->session.close);
    else if (request->session.token != 0 && !request->session.frees &&
             request->session.token == server_clients_of(world)->freeing_token)
        world_break(world, OCTO_PROPERTY_OUTCOME,
                    ABOUT_DISK SAY_NODE
                    " would refuse a session on a full disk, although its command frees space",
                    machine);
    verdict_follow(world);
}

/* ---- What clients see ------------------------------------------------------------------------ */

static void sent_text(struct octo_world *world, const struct octo_outcome_command *command)
{
    const struct octo_buffer bytes = {.bytes = (uint8_t *)(uintptr_t)command->bytes,
                                      .size = command->size};
    char text[PLAN_TEXT_BYTES] = " | ";

    if (guard_machine(world) != &octo_machine_kv) {
        guard_says(world, &bytes, NULL, text);
    } else {
        char words[PLAN_TEXT_BYTES];
        const struct plan_bytes kv = {command->bytes, command->size};
        const size_t size = plan_command_text(world, world->machine, kv, words);
        memcpy(text + 3, words, octo_min_u64(size, GUARD_TEXT_BYTES));
    }
    for (char *at = text; (at = strchr(at, '\n')) != NULL;) /* A value may have any bytes. */
        *at = ' ';
    text_request(world, command->node, "sends", "c%u operation=%u connection=%u%s%s",
                 command->client - 1, command->operation, command->connection,
                 command->stale ? " stale" : "", text);
}

/* A command has to fit the node that takes it, and the limit that is in force. */
static uint64_t command_limit(const struct octo_world *world, octo_node_id machine)
{
    const uint32_t own = machine_of(world, machine)->sizes.client_command_bytes;

    if (!feature_on(world, FEATURE_VARIED_SETTINGS))
        return own;
    return octo_min_u64(own, octo_oracles_limits_committed(oracles_of(world))->result_bytes_max);
}

struct sent outcome_sent(struct octo_world *world, uint32_t number,
                         struct octo_outcome_command *command)
{
    command->operation = world->clients->clients[number].operation;
    command->client = number + 1;
    world->clients->packets_sent++;
    cause_size_note(world, command->node, command->size);
    if (text_watched(world))
        sent_text(world, command);
    return (struct sent){
        .number = octo_outcome_sent(oracles_of(world), world->events, command),
        .client = number,
        .operation = command->operation,
        .machine = command->node,
        .at = world->now,
        .committed = octo_oracles_committed(oracles_of(world)),
        .reads = command->reads,
        .frees = command->frees,
        .too_large = command->size > command_limit(world, command->node),
    };
}

void outcome_told(struct octo_world *world, const struct sent *sent, enum octo_fate outcome,
                  const uint8_t *result, uint32_t size)
{
    text_request(world, sent->machine, "outcome", "operation=%u %s", sent->operation,
                 sent->session_gone          ? "session-gone"
                 : outcome == OCTO_FATE_NONE ? "no-reply"
                                             : octo_fate_word(outcome));
    if (outcome != OCTO_FATE_NONE && outcome != OCTO_FATE_DONE)
        cause_judge(world, sent, outcome);
    cause_note(world, sent, outcome);
    cause_size_note(world, sent->machine, size);
    if (sent->remote != REMOTE_NONE && sent->remote != REMOTE_AWAIT &&
        !once_told(world, sent, &outcome, result, size))
        return;
    const enum octo_outcome_kind kind = outcome == OCTO_FATE_DONE        ? OCTO_OUTCOME_ANSWERED
                                        : outcome == OCTO_FATE_FORGOTTEN ? OCTO_OUTCOME_FORGOTTEN
                                                                         : OCTO_OUTCOME_REFUSED;
    if (outcome != OCTO_FATE_NONE && outcome != OCTO_FATE_UNKNOWN)
        octo_outcome_told(oracles_of(world), world->events, sent->number, kind, result, size);
    verdict_follow(world);
    if (sent->remote == REMOTE_AWAIT)
        watcher_told(world, sent, outcome, result, size);
    if (sent->client != NO_CLIENT)
        client_command_ended(world, sent->client, outcome, result, size);
}
