/* Clients that are threads of a server's process, and use the calls of the library. */
#include "sim/faults/exempt.h"
#include "sim/machine/guard.h"
#include "sim/octo/server/clients/state.h"
#include "sim/decisions/table.h"

#define RETRY_TIMEOUTS 3u /* A server repeats a request within this many election timeouts, */
#define RETRY_LEAST_NS (200 * OCTO_MS) /* or within twice its longest pause after a refusal. */
#define PATIENCE       2u /* A client waits this many times as long for a node that is paused. */

/* A call is judged until it is answered, even if its client has stopped waiting. */
struct library_call {
    struct library_call *next_free;
    struct timer timer;
    struct sent sent;
    octo_time_ns attempted_at;
    struct request_key attempted;
    struct last_attempt last;
    uint64_t read_hash; /* The trace finds the client of a query by this. */
};

void library_abandon(struct octo_world *world, uint32_t number)
{
    server_clients_of(world)->clients[number].call->sent.client = NO_CLIENT;
    client_command_ended(world, number, OCTO_FATE_NONE, NULL, 0);
}

static void call_overdue(struct octo_world *world, void *context)
{
    struct library_call *call = context;
    const struct sent *sent = &call->sent;
    const octo_time_ns limit = cause_limit_ns(world, sent->machine);
    const octo_time_ns due = deadline_of(world, sent->machine, sent->at, 0).latest + limit;

    if (world->now >= due) {
        world_break(world, OCTO_PROPERTY_OUTCOME,
                    SAY_NODE " gives operation " SAY_OPERATION
                             " no outcome within its request timeout",
                    sent->machine, sent->operation);
        world->over = true;
        return;
    }
    timer_set(world, &call->timer, due);
    if (sent->client != NO_CLIENT && (cause_undisturbed_since(world, sent->machine) == OCTO_NEVER ||
                                      world->now >= sent->at + PATIENCE * limit))
        library_abandon(world, sent->client);
}

/* A request may time out, but not for lack of trying. It need not be repeated while other requests
 * are answered slowly. */
static void attempts_judge(struct octo_world *world, const struct library_call *call)
{
    const octo_node_id machine = call->sent.machine;
    const struct machine_troubles *troubles = &server_clients_of(world)->troubles[machine];
    const octo_time_ns since =
        octo_max_u64(octo_max_u64(call->attempted_at, cause_undisturbed_since(world, machine)),
                     octo_max_u64(troubles->leader_since, troubles->slow_answered));
    const octo_time_ns limit = RETRY_TIMEOUTS * replicas_of(world)->config.election_timeout_ns;

    if (since != OCTO_NEVER && world->now > since + octo_max_u64(limit, RETRY_LEAST_NS))
        world_break(world, OCTO_PROPERTY_OUTCOME,
                    SAY_NODE " gives up operation " SAY_OPERATION
                             ", although it knows a leader and has not tried for %llu ms",
                    machine, call->sent.operation,
                    (unsigned long long)((world->now - since) / OCTO_MS));
}

static void call_answered(struct octo_world *world, void *context,
                          const struct octo_server_effect *effect)
{
    struct server_clients *clients = server_clients_of(world);
    struct library_call *call = context;

    timer_set(world, &call->timer, OCTO_NEVER);
    clients->troubles[call->sent.machine].calls--;
    if (effect != NULL &&
        (effect->answer.fate == OCTO_FATE_UNKNOWN || effect->answer.fate == OCTO_FATE_NO_LEADER) &&
        !cluster_stopping(world, call->sent.machine))
        attempts_judge(world, call);
    if (effect != NULL && effect->answer.fate == OCTO_FATE_UNKNOWN &&
        !cluster_stopping(world, call->sent.machine))
        new_leader_judge(world, call->sent.machine, call->last);
    if (effect == NULL)
        outcome_told(world, &call->sent, OCTO_FATE_NONE, NULL, 0);
    else
        outcome_told(world, &call->sent, effect->answer.fate, effect->answer.result,
                     effect->answer.size);
    call->next_free = clients->free_calls;
    clients->free_calls = call;
}

/* The minimizer finds an operation in the trace by its session and sequence number. */
void operation_identify(struct octo_world *world, const struct sent *sent,
                        const struct octo_server_attempt *attempt)
{
    struct octo_plan *recorder = world->seeded ? NULL : plan_recorder();

    if (recorder == NULL || recorder->form != OCTO_PLAN_OPERATIONS || attempt->sequence == 0 ||
        sent->client == NO_CLIENT || world->strict ||
        world->clients->clients[sent->client].operation != sent->operation)
        return;
    const uint32_t line = world->clients->clients[sent->client].recorded;
    recorder->lines[line].key.identity[0] = attempt->session;
    recorder->lines[line].key.identity[1] = attempt->sequence;
}

uint32_t library_attempted(struct octo_world *world, const struct octo_server_attempt *attempt)
{
    struct library_call *call = cluster_call_context(attempt->token);

    new_leader_judge(world, call->sent.machine, call->last);
    call->last = (struct last_attempt){world->now, attempt->to};
    if (attempt->to == 0)
        return call->sent.number;
    call->attempted_at = world->now;
    call->attempted = (struct request_key){attempt->session, attempt->sequence};
    operation_identify(world, &call->sent, attempt);
    return call->sent.number;
}

void library_refused(struct octo_world *world, struct request_key key, uint8_t refusals)
{
    for (octo_node_id machine = 1; machine <= world->options.node_count; machine++) {
        for (struct call *at = machine_of(world, machine)->process.calls; at; at = at->next) {
            struct library_call *call = at->context;
            if (at->handler == call_answered && request_key_equal(call->attempted, key))
                call->sent.refusals |= refusals;
        }
    }
}

uint32_t library_reader(const struct octo_world *world, const uint8_t *command, uint32_t size)
{
    const uint64_t hash = octo_hash(command, size, 0);

    for (uint32_t number = 0; number < world->clients->count; number++) {
        struct library_call *call = server_clients_of(world)->clients[number].call;
        if (call != NULL && call->read_hash == hash) {
            call->read_hash = 0; /* An equal query is for the next client. */
            return number;
        }
    }
    return NO_CLIENT;
}

/* A timer must stay where it is, so a call is only ever reused as a call. */
static struct library_call *call_take(struct server_clients *clients)
{
    struct library_call *call = clients->free_calls;

    if (call != NULL) {
        clients->free_calls = call->next_free;
        return call;
    }
    call = pool_take(&clients->pool, sizeof *call);
    timer_init(&call->timer, call_overdue, call, 0);
    return call;
}

static bool kv_frees(const struct octo_buffer *command)
{
    return command->bytes[0] == OCTO_KV_DEL ||
           octo_kv_calls_only(command->bytes, command->size, OCTO_KV_READ | OCTO_KV_FREES);
}

static enum octo_call_kind kind_choose(struct octo_world *world, uint32_t number,
                                       const struct octo_buffer *command)
{
    const struct octo_machine_tests *tests = guard_tests(world);
    uint64_t bits;

    if (!world->clients->clients[number].reads)
        return guard_machine(world) == &octo_machine_kv && kv_frees(command) ? OCTO_CALL_WRITE_FREES
                                                                             : OCTO_CALL_WRITE;
    /* A user's `ask` relies on the results that it is given. */
    if (tests != NULL && tests->ask != NULL)
        return OCTO_CALL_READ;
    const uint32_t ppm = server_clients_of(world)->stale_ppm;
    return client_decides(world, number, CONNECTION_STALE, ppm, &bits) ? OCTO_CALL_READ_STALE
                                                                       : OCTO_CALL_READ;
}

/* A client keeps its node, and so uses the same session again, until it has a reason to move. */
static bool machine_choose(struct octo_world *world, uint32_t number)
{
    const struct server_clients *clients = server_clients_of(world);
    const octo_node_id machine = world->clients->clients[number].target;
    uint64_t bits;
    const bool stays =
        !clients->clients[number].moves && cluster_enabled(world, machine) &&
        !client_decides(world, number, CONNECTION_ENDING, clients->ending_ppm, &bits);

    if (!stays && !client_machine_choose(world, number))
        return false;
    /* A program can make calls once its node has started. */
    const struct process *process =
        &machine_of(world, world->clients->clients[number].target)->process;
    return process->server != NULL && (process->ports != 0 || process->stopping);
}

void library_send(struct octo_world *world, uint32_t number)
{
    struct server_clients *clients = server_clients_of(world);
    const struct client *client = &world->clients->clients[number];

    if (!machine_choose(world, number)) {
        client_postpone(world, number);
        return;
    }
    const struct octo_buffer command =
        clients_command(world, client->operation, client->random, client->choice);
    /* The library refuses these before they reach the server. */
    if (command.size == 0 ||
        command.size > cluster_settings(world, client->target)->options.request_bytes_max) {
        client_refused(world, number, OCTO_FATE_TOO_LARGE);
        return;
    }
    const enum octo_call_kind kind = kind_choose(world, number, &command);
    struct machine_troubles *troubles = &clients->troubles[client->target];
    struct library_call *call = call_take(clients);
    call->sent = outcome_sent(world, number,
                              &(struct octo_outcome_command){
                                  .node = client->target,
                                  .reads = client->reads,
                                  .stale = kind == OCTO_CALL_READ_STALE,
                                  .frees = kind == OCTO_CALL_WRITE_FREES,
                                  .bytes = command.bytes,
                                  .size = command.size,
                              });
    call->attempted_at = world->now;
    call->attempted = (struct request_key){0, 0};
    call->last.at = 0;
    call->read_hash = client->reads ? octo_hash(command.bytes, command.size, 0) : 0;
    if (++troubles->calls > cluster_settings(world, client->target)->options.clients_max)
        troubles->calls_exceeded = world->now;
    clients->clients[number].call = call;
    clients->clients[number].commands = 1;
    timer_set(world, &call->timer, world->now + cause_limit_ns(world, client->target));
    const bool called =
        cluster_call(world, client->target, kind, command.bytes, command.size, call_answered, call);
    octo_assert(called);
}
