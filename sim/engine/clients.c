/* A client sends an operation to one node after another, until one does not refuse it. It repeats a
 * request that may have been accepted only if the engine survives retries.
 *
 * If the engine claims availability, a client that has no reply tries the nodes in turn, with short
 * pauses, and accepts a late reply. In the permanent-fault phase and in the audit it does not give
 * up: unless it may retry, it sends the command again as a new operation.
 *
 * An engine without `request` has clients too. They send nothing, and only set the run's length.
 */
#include "sim/engine/history.h"

#include "sim/faults/claim.h"
#include "sim/machine/user_checks.h"
#include "sim/workload/kinds.h"
#include "sim/workload/user_commands.h"
#include "sim/world/network.h"
#include "sim/world/trap.h"

#define USUAL_TARGET_PPM 750000u /* The client asks the node that it expects to serve it. */
#define QUICK_ATTEMPTS   2u      /* After this many refusals it pauses. */

enum outcome { OUTCOME_DONE, OUTCOME_REFUSED, OUTCOME_UNKNOWN };

static struct history *history_of(const struct octo_world *world)
{
    return user_of(world)->history;
}

static struct operation *current_of(const struct octo_world *world, uint32_t number)
{
    return &history_of(world)->operations[history_of(world)->current[number]];
}

static void client_wait(struct octo_world *world, uint32_t number, octo_time_ns time)
{
    const uint64_t generation = ++world->clients->clients[number].generation;

    if (time != OCTO_NEVER)
        world_at(world, octo_max_u64(time, world->now), OCTO_ITEM_CLIENT, number, generation);
}

static const struct client_driver driver = {.wait = client_wait};

static void client_timer(struct octo_world *world, uint32_t number, enum client_state state,
                         octo_time_ns time)
{
    world->clients->clients[number].state = state;
    client_wait(world, number, time);
}

/* ---- Packets --------------------------------------------------------------------------------- */

static octo_time_ns packet_arrival(struct octo_world *world, const struct operation *operation,
                                   octo_node_id node, enum octo_packet_detail detail)
{
    const uint8_t client = (uint8_t)(OCTO_ACTOR_CLIENT + operation->client);
    const bool reply = detail == OCTO_PACKET_REPLY;
    struct octo_key key = {.purpose = OCTO_DECIDE_MESSAGE_LATENCY,
                           .detail = (uint8_t)detail,
                           .actor = reply ? (uint8_t)node : client,
                           .target = reply ? client : (uint8_t)node,
                           .identity = {operation->client + 1, operation->sequence}};

    key.attempt = world_attempt(world, &key);
    return world->now + network_latency(world, &key);
}

static void reply_send(struct octo_world *world, uint32_t index, octo_node_id node,
                       enum outcome outcome)
{
    const struct operation *const operation = &history_of(world)->operations[index];

    world->clients->packets_sent++;
    if (!network_is_cut(world, node, 0))
        world_at(world, packet_arrival(world, operation, node, OCTO_PACKET_REPLY), ITEM_REPLY,
                 index, node | (uint32_t)outcome << 8);
}

/* With bits of 0, as on the calm base, this is the usual node, or else the next one. */
static octo_node_id target_choose(struct octo_world *world, uint32_t number)
{
    const struct client *const client = &world->clients->clients[number];
    const uint32_t nodes = world->options.node_count;
    const octo_node_id leader = host_leader(world);
    const octo_node_id usual = client->hint != 0          ? client->hint
                               : leader != client->target ? leader
                                                          : 0;
    struct octo_key key = client_key(world, number, OCTO_DECIDE_CLIENT_TARGET);

    if (claim_made(world) && client->hint == 0 && client->target != 0)
        return client->target % nodes + 1;
    key.attempt = client->attempt;
    const uint64_t bits = world_decide(world, &key);
    const uint64_t skipped = octo_range(bits * PAUSE_STEPS, octo_max_u64(nodes - 1, 1));
    const uint64_t after = client->target != 0 ? client->target : number;
    const uint64_t drawn =
        usual != 0 && octo_strikes(bits, USUAL_TARGET_PPM) ? usual : 1 + (after + skipped) % nodes;
    return (octo_node_id)world_value_in(world, VALUE_NODE, (int64_t)drawn, 1, nodes);
}

static void attempt_send(struct octo_world *world, uint32_t number)
{
    struct client *const client = &world->clients->clients[number];
    const struct operation *const operation = current_of(world, number);
    const uint32_t index = history_of(world)->current[number];
    octo_time_ns late;

    client->attempt++;
    client->target = target_choose(world, number);
    client->hint = 0;
    if (claim_made(world) && !availability_waits(world, number))
        availability_asks(world, number, 0);
    world->clients->packets_sent++;
    const uint64_t token = client->target | (uint64_t)client->attempt << 8;
    world_at(world, packet_arrival(world, operation, client->target, OCTO_PACKET_REQUEST),
             ITEM_REQUEST, index, token);
    if (client_duplicates(world, number, &late))
        world_at(world, late + packet_arrival(world, operation, client->target, OCTO_PACKET_COPY),
                 ITEM_REQUEST, index, token);
    client_timer(world, number, CLIENT_WAITING, world->now + world->swarm.timeout_ns);
}

/* ---- Operations ------------------------------------------------------------------------------ */

static void operation_send(struct octo_world *world, uint32_t number, struct octo_buffer command,
                           bool audits)
{
    struct history *const history = history_of(world);
    struct client *const client = &world->clients->clients[number];
    uint8_t *const kept = octo_arena_alloc(&world->arena, command.size + 1);

    octo_assert(kept != NULL); /* A world has room for every operation. */
    octo_assert(command.size <= OCTO_MODEL_BYTES_MAX);
    if (!audits)
        kinds_sent(&command);
    history->current[number] = history->count;
    history->operations[history->count] =
        (struct operation){.command = memcpy(kept, command.bytes, command.size),
                           .command_size = command.size,
                           .client = number,
                           .sequence = (uint32_t)client->sequence,
                           .first = history->count,
                           .audits = audits};
    history->count++;
    client->attempt = 0;
    client->give_up_at = world->now + world->swarm.give_up_ns;
    attempt_send(world, number);
}

void user_requests_audit(struct octo_world *world)
{
    struct history *const history = history_of(world);
    const struct octo_model *const model = user_model();
    struct octo_buffer command = world->clients->command;
    bool more = history->audited == 0;

    client_timer(world, 0, CLIENT_DONE, OCTO_NEVER);
    if (history->audit_tries++ >= AUDIT_TRIES_MAX || !user_call_begin(world, "'audit'"))
        return;
    command.size = 0;
    if (model->audit != NULL)
        more = history->audited < AUDIT_COMMANDS_MAX && model->audit(history->audited, &command);
    else if (more)
        model->generate(octo_mix(history->audit_tries), &command);
    trap_call_end();
    if (!user_buffer_judge(world, model->audit != NULL ? "audit" : "generate", &command))
        return;
    history->audit_done = !more;
    world->clients->clients[0].sequence++;
    if (more)
        operation_send(world, 0, command, true);
}

static void operation_begin(struct octo_world *world, uint32_t number)
{
    if (!client_may_begin(world, number))
        return;
    world->clients->clients[number].woke = world->now;
    client_operation_begin(world, number);
    if (!user_call_begin(world, "'generate'"))
        return;
    const struct octo_buffer command = workload_begin(world, number);
    trap_call_end();
    if (user_of(world)->table->request != NULL)
        operation_send(world, number, command, false);
    else
        client_operation_end(world, number, &world->clients->unknown);
}

static void operation_end(struct octo_world *world, uint32_t number, bool done)
{
    if (done)
        availability_answered(world, number);
    else
        availability_unanswered(world, number);
    if (done)
        kinds_succeeded(current_of(world, number)->command,
                        current_of(world, number)->command_size);
    if (!current_of(world, number)->audits) {
        client_operation_end(world, number,
                             done ? &world->clients->acked : &world->clients->unknown);
        return;
    }
    history_of(world)->audited += done;
    if (done)
        user_requests_audit(world);
    else /* An engine that abandons everything must not be asked without a pause. */
        client_timer(world, 0, CLIENT_IDLE, world->now + world->swarm.timeout_ns / PAUSE_STEPS);
}

static void operation_repeat(struct octo_world *world, uint32_t number)
{
    struct history *const history = history_of(world);
    struct client *const client = &world->clients->clients[number];
    const struct operation *const old = current_of(world, number);

    history->repeats++;
    history->operations[history->count] =
        (struct operation){.command = old->command,
                           .command_size = old->command_size,
                           .client = number,
                           .sequence = (uint32_t)++client->sequence,
                           .first = old->first,
                           .audits = old->audits};
    history->current[number] = history->count++;
    client->attempt = 0;
}

/* The client has no answer, or has been told that the outcome is unknown. */
static void outcome_unknown(struct octo_world *world, uint32_t number)
{
    const struct client *const client = &world->clients->clients[number];
    const bool persists = (world->permanent.begun && !world->quiet) ||
                          (claim_made(world) && current_of(world, number)->audits);

    if (world->swarm.on[OCTO_FAULT_CLIENT_DUPLICATE] &&
        (persists || world->now < client->give_up_at)) {
        user_of(world)->causes |= OCTO_SURVIVES_RETRIES;
    } else if (persists && history_of(world)->repeats < REPEATS_MAX) {
        operation_repeat(world, number);
    } else {
        operation_end(world, number, false);
        return;
    }
    client_timer(world, number, CLIENT_PAUSING, world->now + world->swarm.timeout_ns / PAUSE_STEPS);
}

/* A reply counts although the client has moved on, because the claim may exceed its patience. */
static void claimed_reply_arrives(struct octo_world *world, const struct operation *operation,
                                  octo_node_id node)
{
    const uint32_t number = operation->client;
    struct client *const client = &world->clients->clients[number];
    const bool busy = client->state == CLIENT_WAITING || client->state == CLIENT_PAUSING;

    if (busy && operation->first == current_of(world, number)->first) {
        client->hint = node;
        operation_end(world, number, true);
        return;
    }
    availability_answered(world, number);
    availability_excused(world, number); /* It may be between two attempts. */
    if (busy)
        availability_asks(world, number, 0);
}

static void reply_arrives(struct octo_world *world, uint32_t index, uint64_t token)
{
    const uint32_t number = history_of(world)->operations[index].client;
    struct client *const client = &world->clients->clients[number];
    const octo_time_ns step = user_of(world)->table->timeout_ns / PAUSE_STEPS;
    const uint32_t steps_max = claim_made(world) ? 1 : PAUSE_STEPS;

    if (claim_made(world) && token >> 8 == OUTCOME_DONE) {
        claimed_reply_arrives(world, &history_of(world)->operations[index], (uint8_t)token);
        return;
    }
    if (history_of(world)->current[number] != index || client->state != CLIENT_WAITING)
        return;
    if (token >> 8 == OUTCOME_DONE) {
        client->hint = client->target;
        operation_end(world, number, true);
    } else if (token >> 8 == OUTCOME_UNKNOWN) {
        outcome_unknown(world, number);
    } else if (client->attempt > QUICK_ATTEMPTS) {
        client_timer(world, number, CLIENT_PAUSING,
                     world->now + step * octo_min_u64(client->attempt - QUICK_ATTEMPTS, steps_max));
    } else {
        attempt_send(world, number);
    }
}

/* ---- At the node ----------------------------------------------------------------------------- */

static void operation_trace(struct octo_at *at, const struct operation *operation,
                            const char *status)
{
    if (!text_watched(at->world))
        return;
    const bool done = status != NULL && strcmp(status, "ok") == 0;
    const struct own_text words =
        own_say(octo_machine_tests(), operation->command, operation->command_size,
                done ? operation->result : NULL, done ? operation->result_size : 0);
    text_request(at->world, at->id, status == NULL ? "request" : "  reply",
                 "client=%u sequence=%u %s%ssize=%u | %s", operation->client + 1,
                 operation->sequence, status != NULL ? status : "", status != NULL ? " " : "",
                 status == NULL ? operation->command_size : operation->result_size, words.text);
    user_text_judge(at);
}

static void request_body(struct octo_at *at, void *request)
{
    user_of(at->world)->table->request(at->node, request);
}

static void request_arrives(struct octo_world *world, const struct octo_item *item)
{
    struct history *const history = history_of(world);
    struct operation *const operation = &history->operations[item->subject];
    struct octo_at *const at = &user_of(world)->nodes[(uint8_t)item->token];

    if (network_is_cut(world, 0, at->id))
        return;
    if (!at->host->up || at->stopping) { /* The connection is refused. */
        reply_send(world, item->subject, at->id, OUTCOME_REFUSED);
        return;
    }
    if (host_defers(world, at->id, item))
        return;
    if (operation->open++ == 0 && operation->returned == 0)
        operation->invoked = ++history->ticks;
    octo_at_event(at, ITEM_REQUEST, octo_hash(operation->command, operation->command_size, 0));
    operation_trace(at, operation, NULL);
    octo_at_step(at, "'request'", request_body,
                 &(struct octo_operation){.id = item->subject + 1ull,
                                          .client = operation->client + 1,
                                          .sequence = operation->sequence,
                                          .command = operation->command,
                                          .size = operation->command_size});
}

static struct operation *operation_of(struct octo_at *at, uint64_t id, const char *function)
{
    octo_at_check(at, function);
    if (id - 1 >= history_of(at->world)->count)
        octo_at_break(at, OCTO_PROPERTY_ASSERT,
                      SAY_NODE " calls %s for an operation that does not exist", at->id, function);
    return &history_of(at->world)->operations[id - 1];
}

void octo_reply(struct octo_at *at, uint64_t id, const void *result, size_t size)
{
    struct operation *const operation = operation_of(at, id, __func__);
    struct octo_world *const world = at->world;
    const struct operation before = *operation;

    if (size > OCTO_MODEL_BYTES_MAX)
        octo_at_break(at, OCTO_PROPERTY_ASSERT,
                      SAY_NODE " replies with %zu bytes, which is too many", at->id, size);
    uint8_t *const kept = octo_at_memory(at, size + 1);
    operation->result = size > 0 ? memcpy(kept, result, size) : kept;
    operation->result_size = (uint32_t)size;
    record_answer(world, kept, (uint32_t)size);
    operation_trace(at, operation, "ok");
    if (before.returned == 0 && before.open == 0)
        octo_at_break(at, OCTO_PROPERTY_REPLIES,
                      SAY_NODE " replies to an operation that was refused; it is number %u of c%u",
                      at->id, operation->sequence, operation->client);
    if (before.returned == 0) {
        operation->returned = ++history_of(world)->ticks;
        operation->event = world->events;
    } else if (size != before.result_size || memcmp(kept, before.result, size) != 0) {
        octo_at_break(at, OCTO_PROPERTY_REPLIES,
                      SAY_NODE " gives an operation a second, different result; it is number %u of "
                               "client %u, and had its first in event " SAY_EVENT,
                      at->id, operation->sequence, operation->client, operation->event);
    }
    reply_send(world, (uint32_t)id - 1, at->id, OUTCOME_DONE);
    user_disk_acknowledge(at, false);
}

void octo_refuse(struct octo_at *at, uint64_t id)
{
    struct operation *const operation = operation_of(at, id, __func__);

    if (operation->open == 0)
        octo_at_break(at, OCTO_PROPERTY_ASSERT,
                      SAY_NODE " refuses an operation more often than it was sent", at->id);
    if (--operation->open == 0 && operation->returned == 0)
        operation->invoked = 0;
    operation_trace(at, operation, "refused");
    reply_send(at->world, (uint32_t)id - 1, at->id, OUTCOME_REFUSED);
}

void octo_abandon(struct octo_at *at, uint64_t id)
{
    operation_trace(at, operation_of(at, id, __func__), "abandoned");
    reply_send(at->world, (uint32_t)id - 1, at->id, OUTCOME_UNKNOWN);
}

/* ---- What the world calls -------------------------------------------------------------------- */

bool user_requests_create(struct octo_world *world)
{
    if (!clients_create(world, OCTO_MODEL_BYTES_MAX, OCTO_MODEL_BYTES_MAX))
        return false;
    const size_t bytes = sizeof(struct history) + world->clients->count * sizeof(uint32_t);
    struct history *const history = octo_arena_alloc(&world->arena, bytes);
    const size_t most =
        world->options.operations + AUDIT_TRIES_MAX + (claim_made(world) ? REPEATS_MAX : 0);
    struct operation *const operations = octo_arena_alloc(&world->arena, most * sizeof *operations);
    if (history == NULL || operations == NULL)
        return false;
    user_of(world)->history = memset(history, 0, bytes);
    history->operations = operations;
    world->clients->driver = &driver;
    /* With a short timeout, the faults would be over before the usual start of clients. */
    const octo_time_ns timeout = octo_min_u64(user_of(world)->table->timeout_ns, CLIENT_BEGIN_NS);
    const octo_time_ns earlier = world->clients->script != NULL ? 0 : CLIENT_BEGIN_NS - timeout;
    for (uint32_t number = 0; number < world->clients->count; number++) {
        world->clients->clients[number].session = number + 1;
        client_timer(world, number, CLIENT_IDLE, client_first_start(world, number) - earlier);
    }
    return true;
}

static void client_wakes(struct octo_world *world, uint32_t number)
{
    const enum client_state state = world->clients->clients[number].state;

    if (state == CLIENT_WAITING)
        outcome_unknown(world, number);
    else if (state == CLIENT_PAUSING)
        attempt_send(world, number);
    else if (number == 0 && user_of(world)->phase == AUDIT_READING)
        user_requests_audit(world);
    else
        operation_begin(world, number);
}

void user_requests_item(struct octo_world *world, const struct octo_item *item)
{
    if (item->kind == ITEM_REQUEST)
        request_arrives(world, item);
    else if (item->kind == ITEM_REPLY)
        reply_arrives(world, item->subject, item->token);
    else if (item->token == world->clients->clients[item->subject].generation)
        client_wakes(world, item->subject);
}
