/* This checks what a server promises its host. The cluster survives most breaches of that: another
 * event makes up for a missed deadline, and a supervisor restarts a process that exits. So each is
 * judged where it happens. */
#include "sim/machine/guard.h"
#include "sim/octo/server/state.h"

#include <stdio.h>

#define PROBE_EVERY    16u /* Every so many waits end with a TURN that nothing has asked for. */
#define IDLE_TURNS_MAX 1000u

#define BREACH(machine, property, ...)                                        \
    do {                                                                      \
        world_break((machine)->world, OCTO_PROPERTY_##property, __VA_ARGS__); \
        (machine)->world->over = true;                                        \
    } while (0)

/* ---- The loop -------------------------------------------------------------------------------- */

/* If a TURN before the deadline finds work, that work would have waited for some other event. */
bool contract_waited(struct machine *machine)
{
    struct process *const process = &machine->process;
    struct octo_server_event event = {.kind = OCTO_SERVER_TURN};
    const uint64_t effects = process->effects;

    if (process->turn_due || ++process->wakes % PROBE_EVERY != 0 ||
        host_clock(machine->world, machine->id) >= process->deadline)
        return true;
    const bool runs = process_step(machine, &event);
    if (process->effects == effects)
        return runs;
    BREACH(machine, LIVENESS, "n%u had work to do, but its deadline had not asked for a turn",
           machine->id);
    return false;
}

void contract_turned(struct machine *machine, octo_time_ns now, bool idle)
{
    struct process *const process = &machine->process;

    process->idle_turns = idle && process->deadline <= now ? process->idle_turns + 1 : 0;
    if (process->idle_turns > IDLE_TURNS_MAX)
        BREACH(machine, BOUNDED, "n%u spins: its deadline has passed, and its turns do nothing",
               machine->id);
}

/* ---- Halts and exits ------------------------------------------------------------------------- */

/* These are the halts after which docs/running.md says that the node tries again by itself. */
static bool may_pass(enum octo_err halt)
{
    return halt == OCTO_ERR_IO || halt == OCTO_ERR_NO_SPACE || halt == OCTO_ERR_NOT_FOUND;
}

static bool needs_operator(enum octo_err halt)
{
    return halt == OCTO_ERR_UNFORMATTED || halt == OCTO_ERR_CLUSTER || halt == OCTO_ERR_IDENTITY ||
           halt == OCTO_ERR_VOTE_UNKNOWN || halt == OCTO_ERR_DAMAGED;
}

void contract_kernel_stepped(struct machine *machine, const struct octo_effects *effects)
{
    if (!machine->host->halted)
        return;
    for (uint32_t i = 0; i < effects->count; i++) {
        if (effects->items[i].kind != OCTO_EFFECT_HALT)
            continue;
        machine->process.halt = effects->items[i].halt.reason;
        machine->process.halted_at = host_clock(machine->world, machine->id);
    }
}

void contract_opens(struct machine *machine)
{
    struct process *const process = &machine->process;
    const octo_time_ns now = host_clock(machine->world, machine->id);
    const octo_time_ns pause = cluster_sizes(machine->world)->restart_pause_ns;

    if (process->disk_busy > 0)
        BREACH(machine, ASSERT, "n%u reopens its directory with %u disk operations in flight",
               machine->id, process->disk_busy);
    else if (needs_operator(process->halt))
        BREACH(machine, LIVENESS, "n%u restarts its kernel after a halt that needs an operator: %s",
               machine->id, octo_err_text(process->halt));
    else if (process->halt != OCTO_ERR_OK && now < process->halted_at + pause)
        BREACH(machine, BOUNDED, "n%u restarts its kernel without a pause", machine->id);
    process->halted_at = now;
}

static bool exit_justified(const struct machine *machine)
{
    const struct process *const process = &machine->process;

    switch (process->exit.exit.status) {
    case OCTO_EXIT_STOPPED:
        return process->signalled;
    case OCTO_EXIT_HALTED:
        return process->halt != OCTO_ERR_OK && !may_pass(process->halt);
    case OCTO_EXIT_NOT_STARTED:
        return process->halt == OCTO_ERR_OK && (process->open_failed || machine->heap.failures > 0);
    }
    return false;
}

void contract_exited(struct machine *machine)
{
    const struct process *const process = &machine->process;

    if (!exit_justified(machine))
        BREACH(machine, LIVENESS, "n%u exits with status %d without cause: %s", machine->id,
               process->exit.exit.status, octo_err_text(process->exit.exit.reason));
    else if (process->calls != NULL && process->calls->delivered)
        BREACH(machine, LIVENESS, "n%u exits, and has not answered a call", machine->id);
}

void contract_freed(struct machine *machine, size_t leaked_bytes)
{
    if (leaked_bytes > 0)
        BREACH(machine, BOUNDED, "the server of n%u leaks %zu bytes", machine->id, leaked_bytes);
}

/* ---- The transport --------------------------------------------------------------------------- */

static struct server_engine *running(void)
{
    return servers_of(guard_place()->world);
}

static enum octo_err watched_init(void *block, size_t size,
                                  const struct octo_transport_config *config, octo_time_ns now,
                                  struct octo_endpoint **endpoint)
{
    const enum octo_err err = running()->transport->init(block, size, config, now, endpoint);

    if (err == OCTO_ERR_OK)
        running()->stepping->process.endpoint = *endpoint;
    return err;
}

/* No stream alters bytes, so a peer that seems to send nonsense is a bug on one of the two sides.
 */
static bool is_garbled(enum octo_refusal refusal)
{
    return refusal == OCTO_REFUSAL_GREETING || refusal == OCTO_REFUSAL_VERSION ||
           refusal == OCTO_REFUSAL_ALTERED || refusal == OCTO_REFUSAL_OVERSIZED ||
           refusal == OCTO_REFUSAL_MALFORMED || refusal == OCTO_REFUSAL_SENDER;
}

static bool is_timeout(enum octo_refusal refusal)
{
    return refusal == OCTO_REFUSAL_SILENT || refusal == OCTO_REFUSAL_SLOW;
}

static bool nothing_has_failed(const struct octo_world *world)
{
    for (uint32_t fault = 0; fault < OCTO_FAULT_COUNT; fault++) {
        if (world->faults[fault] > 0)
            return false;
    }
    return world->options.tuning.set == 0 && world->options.tuning.step_count == 0;
}

static bool watched_next(struct octo_endpoint *endpoint, octo_time_ns now,
                         struct octo_transport_event *event)
{
    const struct server_engine *const servers = running();

    if (!servers->transport->next(endpoint, now, event))
        return false;
    if (event->refusal == OCTO_REFUSAL_NONE)
        return true;
    struct machine *const machine = servers->stepping;
    if (is_garbled(event->refusal) ||
        (is_timeout(event->refusal) && nothing_has_failed(machine->world)))
        BREACH(machine, LIVENESS, "n%u drops a sound connection to a peer: %s", machine->id,
               octo_refusal_text(event->refusal));
    return true;
}

void contract_create(struct octo_world *world)
{
    struct server_engine *const servers = servers_of(world);

    servers->watched = *servers->transport;
    servers->watched.init = watched_init;
    servers->watched.next = watched_next;
}

/* ---- At rest --------------------------------------------------------------------------------- */

static bool is_working_member(const struct octo_world *world, octo_node_id id)
{
    const struct octo_host_node *const host = &world->hosts[id];

    return host->up && host->ready_seen && !host->held && !churn_outside(world, id);
}

/* Followers need their connections to each other only at the next election. */
static bool peers_connected(const struct octo_world *world, uint32_t members, octo_node_id id,
                            char *why, size_t size)
{
    const struct octo_transport *const transport = servers_of(world)->transport;
    const struct octo_endpoint *const endpoint = machine_of(world, id)->process.endpoint;

    for (octo_node_id other = 1; other <= world->options.node_count; other++) {
        if (other == id || (members >> other & 1) == 0)
            continue;
        const uint32_t slot = octo_slot(machine_of(world, other)->process.settings.options.node_id);
        if (endpoint != NULL && transport->up(endpoint, slot, OCTO_LANE_KERNEL) &&
            transport->up(endpoint, slot, OCTO_LANE_BULK))
            continue;
        (void)snprintf(why, size, "n%u is not connected to n%u", id, other);
        return false;
    }
    return true;
}

static bool process_at_rest(const struct machine *machine, char *why, size_t size)
{
    const struct process *const process = &machine->process;
    const char *wrong = NULL;

    if (process->signalled)
        wrong = "does not stop";
    else if (process->halt != OCTO_ERR_OK && !machine->host->ready_seen &&
             !replicas_of(machine->world)->nodes[machine->id].node)
        wrong = "neither restarts its halted kernel nor exits";
    for (uint32_t i = 0; wrong == NULL && i < machine->connection_capacity; i++) {
        const struct connection *const connection = machine->connections[i];
        if (connection != NULL && connection->socket != NULL && connection->socket->ended)
            wrong = "keeps a connection that the other end has closed";
    }
    if (wrong != NULL)
        (void)snprintf(why, size, "n%u %s", machine->id, wrong);
    return wrong == NULL;
}

bool contract_at_rest(const struct octo_world *world, char *why, size_t size)
{
    uint32_t members = 0;

    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        if (world->hosts[id].up && !process_at_rest(machine_of(world, id), why, size))
            return false;
        members |= (uint32_t)is_working_member(world, id) << id;
    }
    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        if ((members >> id & 1) != 0 && !peers_connected(world, members, id, why, size))
            return false;
    }
    return true;
}
