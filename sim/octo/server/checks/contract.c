/* This checks what a server promises its host. The cluster survives most breaches of that: another
 * event makes up for a missed deadline, and a supervisor restarts a process that exits. So each is
 * judged where it happens. */
#include "server/clients/clients.h"
#include "sim/faults/exempt.h"
#include "sim/octo/server/operator/operator.h"
#include "sim/octo/server/clients/clients.h"
#include "sim/octo/server/state.h"

#include <stdio.h>

#define PROBE_EVERY    16u   /* Every so many waits end with a TURN that nothing has asked for. */
#define CHECK_EVERY    16u   /* The invariants are checked at every so many waits. */
#define IDLE_TURNS_MAX 1000u /* No work takes this many TURNs in a row that have no effect. */

/* ---- The loop -------------------------------------------------------------------------------- */

/* If a TURN before the deadline finds work, that work would have waited for some other event. */
bool contract_waited(struct machine *machine)
{
    struct process *const process = &machine->process;
    struct octo_server_event event = {.kind = OCTO_SERVER_ITERATION};
    const uint64_t effects = process->effects;
    const bool unusual = machine->host->halted || process->stopping || process->contract.eventful;

    if (process->turn_due || (++process->contract.wakes % PROBE_EVERY != 0 && !unusual) ||
        host_clock(machine->world, machine->id) >= process->deadline)
        return true;
    process->contract.eventful = false;
    const bool runs = process_step(machine, &event);
    if (process->effects == effects)
        return runs;
    BREACH(machine, LIVENESS, SAY_NODE " had work to do, but its deadline had not asked for a turn",
           machine->id);
    return false;
}

/* ---- Halts, stops and exits ------------------------------------------------------------------ */

static bool needs_operator(enum octo_err halt)
{
    return halt == OCTO_ERR_UNFORMATTED || halt == OCTO_ERR_CLUSTER || halt == OCTO_ERR_IDENTITY ||
           halt == OCTO_ERR_VOTE_UNKNOWN || halt == OCTO_ERR_DAMAGED || halt == OCTO_ERR_DIVERGED ||
           halt == OCTO_ERR_ROLLED_BACK;
}

void contract_kernel_stepped(struct machine *machine, const struct octo_event *event,
                             const struct octo_effects *effects)
{
    struct process *const process = &machine->process;
    const bool kernel_has_the_hosts_time =
        event->now == process->now && event->wall == process->wall;

    octo_assert(kernel_has_the_hosts_time);
    for (uint32_t i = 0; machine->host->halted && i < effects->count; i++) {
        if (effects->items[i].kind != OCTO_EFFECT_HALT)
            continue;
        process->contract.halt = effects->items[i].halt.reason;
        process->contract.halted_at = process->now;
    }
}

static void open_judge(struct machine *machine)
{
    const struct process *const process = &machine->process;
    struct contract *const contract = &machine->process.contract;
    const octo_time_ns pause = cluster_sizes(machine->world)->restart_pause_ns;

    if (process->disk_busy > 0)
        BREACH(machine, ASSERT,
               ABOUT_DISK SAY_NODE " reopens its directory with %u disk operations in flight",
               machine->id, process->disk_busy);
    else if (replicas_of(machine->world)->nodes[machine->id].node != NULL)
        BREACH(machine, LIVENESS, SAY_NODE " restarts a kernel that has not halted", machine->id);
    else if (needs_operator(contract->halt))
        BREACH(machine, LIVENESS,
               SAY_NODE " restarts its kernel after a halt that needs an operator: %s", machine->id,
               octo_err_text(contract->halt));
    else if (contract->halt != OCTO_ERR_OK && process->now < contract->halted_at + pause)
        BREACH(machine, BOUNDED, SAY_NODE " restarts its kernel without a pause", machine->id);
    contract->halted_at = process->now;
    contract->restartable = 0;
}

static bool may_still_wait(const struct process *process)
{
    return process->stopping && process->stop_requests == 1 &&
           process->now < process->contract.stop_by;
}

static bool owes_reply(const struct machine *machine)
{
    for (uint32_t i = OCTO_PORT_CLIENT; i < machine->connection_capacity; i += OCTO_PORT_COUNT) {
        const struct connection *const connection = machine->connections[i];
        if (connection != NULL && connection->socket != NULL &&
            (connection->size > 0 || connection->owed))
            return true;
    }
    return machine->process.calls != NULL && machine->process.calls->delivered;
}

/* A shutdown needs its peers until the last request has its reply. */
static void parting_judge(struct machine *machine)
{
    if (may_still_wait(&machine->process) && !machine->process.contract.listen_pending &&
        owes_reply(machine))
        BREACH(machine, LIVENESS, SAY_NODE " leaves its peers before it has answered its clients",
               machine->id);
}

static void applied_judge(struct machine *machine, octo_index applied)
{
    struct octo_node_view view;

    octo_node_look(octo_server_kernel(machine->process.server), &view);
    if (applied != view.applied || applied <= machine->process.contract.applied)
        BREACH(machine, OUTCOME,
               SAY_NODE " tells its program of an entry that is not newly applied", machine->id);
    machine->process.contract.applied = applied;
}

/* A server adopts a client that it refuses under the first number beyond its limit. */
static void reported_note(struct process *process, const struct octo_server_effect *effect)
{
    struct contract *const contract = &process->contract;

    if (process->effects == 1 && effect->kind == OCTO_SERVER_OPEN) {
        contract->began = process->now;
    } else if (effect->kind == OCTO_SERVER_ANSWER) {
        contract->answers[effect->answer.fate]++;
    } else if (effect->kind == OCTO_SERVER_LOG && strcmp(effect->log.event, "halted") == 0) {
        contract->halt_logged = true;
        contract->halt_logged_at = process->wall;
    } else if (effect->kind == OCTO_SERVER_ADOPT &&
               octo_connection_port(effect->connection) == OCTO_PORT_CLIENT) {
        contract->clients_adopted++;
        contract->clients_refused +=
            effect->connection / OCTO_PORT_COUNT == process->settings.options.clients_max;
    }
}

void contract_emitted(struct machine *machine, const struct octo_server_effect *effect)
{
    struct process *const process = &machine->process;

    reported_note(process, effect);
    if (effect->kind != OCTO_SERVER_WRITE && effect->kind != OCTO_SERVER_SEND &&
        effect->kind != OCTO_SERVER_DISK && effect->kind != OCTO_SERVER_ANSWER &&
        effect->kind != OCTO_SERVER_LOG && effect->kind != OCTO_SERVER_APPLIED)
        process->contract.eventful = true;
    if (effect->kind == OCTO_SERVER_OPEN)
        open_judge(machine);
    else if (effect->kind == OCTO_SERVER_UNLISTEN && effect->port == OCTO_PORT_PEER)
        parting_judge(machine);
    else if (effect->kind == OCTO_SERVER_LISTEN)
        process->contract.listen_pending = true;
    else if (effect->kind == OCTO_SERVER_LEADER)
        process->contract.leader = effect->leader.node;
    else if (effect->kind == OCTO_SERVER_APPLIED)
        applied_judge(machine, effect->applied);
    else if (effect->kind == OCTO_SERVER_LOG)
        log_judge(machine, effect);
    else if (effect->kind == OCTO_SERVER_STOPPING)
        process->contract.stop_by =
            process->now + process->settings.options.stop_timeout_ms * OCTO_MS;
}

static void restart_judge(struct machine *machine)
{
    const struct process *const process = &machine->process;
    struct contract *const contract = &machine->process.contract;

    /* A node that was rolled back or has diverged exits only when its disk has recorded that. The
     * kernels on an older directory are not observed, so their restarts are not either. */
    if (contract->halt == OCTO_ERR_OK || contract->halt == OCTO_ERR_ROLLED_BACK ||
        contract->halt == OCTO_ERR_DIVERGED || machine->rollback.active || process->disk_busy > 0 ||
        replicas_of(machine->world)->nodes[machine->id].node != NULL ||
        machine->opened.due != OCTO_NEVER || machine->listened.due != OCTO_NEVER)
        return;
    if (contract->restartable == 0)
        contract->restartable = process->now;
    if (process->now > contract->restartable + cluster_sizes(machine->world)->restart_pause_max_ns)
        BREACH(machine, LIVENESS, SAY_NODE " neither restarts its halted kernel in time nor exits",
               machine->id);
}

/* What Redis clients still wait for is known only to the server. */
static void shutdown_judge(struct machine *machine)
{
    const struct process *const process = &machine->process;
    const bool done = !cluster_listens(machine->world) && process->disk_busy == 0 &&
                      process->calls == NULL && !operator_delays_stop(machine->world, machine->id);

    if (done || process->contract.hurried || process->now >= process->contract.stop_by)
        BREACH(machine, LIVENESS, SAY_NODE " has no reason to wait, and does not end its shutdown",
               machine->id);
}

void contract_turned(struct machine *machine, bool idle)
{
    const struct process *const process = &machine->process;
    struct contract *const contract = &machine->process.contract;
    const bool waits = process->deadline > process->now;

    contract->listen_pending = machine->listened.due != OCTO_NEVER;
    contract->idle_turns = idle && !waits ? contract->idle_turns + 1 : 0;
    if (contract->idle_turns > IDLE_TURNS_MAX)
        BREACH(machine, BOUNDED,
               SAY_NODE " spins: its deadline has passed, and its turns do nothing", machine->id);
    if (!waits)
        return;
    if (++contract->iterations % CHECK_EVERY == 0)
        octo_server_clients_check(process->server);
    monitor_waits(machine);
    if (process->stopping)
        shutdown_judge(machine);
    else
        restart_judge(machine);
}

static bool stops_early(const struct machine *machine)
{
    const struct process *const process = &machine->process;

    return process->exit.exit.status == OCTO_EXIT_STOPPED && may_still_wait(process) &&
           (process->disk_busy > 0 || owes_reply(machine));
}

/* sim/octo/observe.c has judged whether a fault explains the halt of a kernel. */
static bool exit_justified(const struct machine *machine)
{
    const struct process *const process = &machine->process;
    const bool memory_lacks =
        harmed(machine->world, 1u << machine->id, HARM_MEMORY, machine->world->now);

    switch (process->exit.exit.status) {
    case OCTO_EXIT_STOPPED:
        return process->stop_requests > 0;
    case OCTO_EXIT_HALTED:
        return directory_explains_exit(machine) ||
               operator_expects_halt(machine->world, machine->id, process->exit.exit.reason) ||
               (process->contract.halt != OCTO_ERR_OK && !halt_may_pass(process->contract.halt));
    case OCTO_EXIT_NOT_STARTED:
        if (process->contract.listen_pending)
            return memory_lacks;
        return process->contract.halt == OCTO_ERR_OK && !machine->host->ready_seen &&
               (process->open_failed || memory_lacks);
    }
    return false;
}

void contract_exited(struct machine *machine)
{
    const struct process *const process = &machine->process;

    if (!exit_justified(machine))
        BREACH(machine, LIVENESS, SAY_NODE " exits with status %d without cause: %s", machine->id,
               process->exit.exit.status, octo_err_text(process->exit.exit.reason));
    else if (stops_early(machine))
        BREACH(machine, LIVENESS,
               ABOUT_DISK SAY_NODE " exits before its replies and disk operations are done",
               machine->id);
    else if (process->calls != NULL && process->calls->delivered)
        BREACH(machine, LIVENESS, SAY_NODE " exits, and has not answered a call", machine->id);
}

void contract_freed(struct machine *machine, size_t leaked_bytes)
{
    if (leaked_bytes > 0)
        BREACH(machine, BOUNDED, "the server of " SAY_NODE " leaks %zu bytes", machine->id,
               leaked_bytes);
}

/* ---- At rest --------------------------------------------------------------------------------- */

static bool is_working_member(const struct octo_world *world, octo_node_id id)
{
    const struct octo_host_node *const host = &world->hosts[id];

    return host->up && host->ready_seen && !host->held && !churn_outside(world, id);
}

static const char *connection_restless(const struct connection *connection)
{
    const struct socket *const socket = connection != NULL ? connection->socket : NULL;

    if (socket == NULL)
        return NULL;
    if (socket->ended)
        return "keeps a connection that the other end has closed";
    if (socket->stream->port != OCTO_PORT_PEER || socket == &socket->stream->ends[0])
        return socket->stream->lost ? "keeps a dead connection to a peer" : NULL;
    if (socket->other->machine == 0)
        return "keeps the connection of an intruder";
    return socket->stream->lost || socket->other->handler == NULL
               ? "keeps a dead connection from a peer"
               : NULL;
}

static const char *process_restless(const struct machine *machine)
{
    const struct process *const process = &machine->process;
    struct octo_node_view view;
    const char *wrong = NULL;

    if (process->stop_requests > 0)
        return "does not stop";
    if (!cluster_speaks_redis(machine->world) && machine->host->ready_seen &&
        replica_look(machine->world, machine->id, &view) && view.leader != process->contract.leader)
        return "has not told its program which node leads";
    if (!cluster_speaks_redis(machine->world) && machine->host->ready_seen &&
        replica_look(machine->world, machine->id, &view) &&
        view.applied > process->contract.applied &&
        view.applied >= server_clients_recalled(machine->world, machine->id))
        return "has not told its program of the applied entries";
    for (uint32_t i = 0; wrong == NULL && i < machine->connection_capacity; i++)
        wrong = connection_restless(machine->connections[i]);
    return wrong;
}

/* Followers need their connections to each other only at the next election, so the agreement of the
 * logs does not show that they have them. */
bool contract_at_rest(const struct octo_world *world, char *why, size_t size)
{
    uint32_t members = 0;

    for (octo_node_id id = 1; id <= world->options.node_count; id++)
        members |= (uint32_t)is_working_member(world, id) << id;
    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        const struct machine *const machine = machine_of(world, id);
        const char *const wrong = machine->host->up ? process_restless(machine) : NULL;
        if (wrong != NULL) {
            (void)snprintf(why, size, SAY_NODE " %s", id, wrong);
            return false;
        }
        for (octo_node_id other = 1; other <= world->options.node_count; other++) {
            if (other == id || (members >> id & members >> other & 1) == 0 ||
                monitor_connected(machine, machine_of(world, other)))
                continue;
            (void)snprintf(why, size, SAY_NODE " is not connected to " SAY_NODE, id, other);
            return false;
        }
    }
    return true;
}
