/* This starts and ends the processes of a machine, as systemd and an operator do. */
#include "sim/faults/exempt.h"
#include "sim/octo/server/backups/backups.h"
#include "sim/octo/server/clients/old_computer.h"
#include "sim/octo/server/operator/operator.h"
#include "sim/octo/server/state.h"
#include "sim/octo/storage.h"

/* With tools/octod/octod.service.in, systemd restarts no process that exits with one of these
 * statuses. tests/cli/test_unit.py compares the two. */
#define UNIT_NOT_RESTARTED (1u << 0 | 1u << 1 | 1u << 2)

#define RESTART_NS     (50 * OCTO_MS) /* A process that was asked to stop is down for this long. */
#define UPTIME_WINDOWS 16u /* A fault's SIGTERM comes within this many windows of the start. */
#define LOG_ERASED_PPM 100000u

/* ---- Addresses ------------------------------------------------------------------------------- */

octo_node_id machine_at(const struct octo_world *world, uint8_t address)
{
    octo_node_id found = old_computer_at(world, address);

    if (found != 0)
        return found;
    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        const struct machine *const machine = machine_of(world, id);
        if (machine->process.server != NULL && machine->process.settings.address_of == address)
            return id;
        if (machine->settings.address_of == address && (found == 0 || !machine->host->held))
            found = id;
    }
    return found;
}

bool machine_listens(const struct octo_world *world, const struct socket *socket)
{
    const struct process *const process = &machine_of(world, socket->machine)->process;
    const struct stream *const stream = socket->stream;

    if (old_computer_has(world, socket))
        return true;
    return (process->ports >> stream->port & 1) != 0 &&
           (stream->port != OCTO_PORT_PEER || process->settings.address_of == stream->address);
}

bool cluster_peer_port_open(const struct octo_world *world, octo_node_id id)
{
    return (machine_of(world, id)->process.ports >> OCTO_PORT_PEER & 1) != 0;
}

/* ---- Signals --------------------------------------------------------------------------------- */

static void terminate(struct machine *machine)
{
    struct octo_server_event event = {.kind = OCTO_SERVER_STOP, .stop = {"SIGTERM"}};

    machine->process.stop_requests++;
    machine->process.contract.hurried = machine->process.stopping;
    process_deliver(machine, &event);
}

static void terminate_draw(struct machine *machine)
{
    struct octo_world *const world = machine->world;
    const struct octo_key key = {.purpose = OCTO_DECIDE_CRASH,
                                 .detail = OCTO_CRASH_TERMINATED,
                                 .actor = (uint8_t)machine->id,
                                 .incarnation = machine->host->incarnation};
    const uint32_t ppm = world->swarm.terminate_ppm;
    uint64_t bits;

    if (ppm == 0 || world->quiet || !world_chance(world, &key, ppm, false, &bits))
        return;
    const octo_time_ns uptime = octo_range(octo_mix(bits), UPTIME_WINDOWS * world->swarm.window_ns);
    timer_set(world, &machine->terminated, world->now + world_value(world, VALUE_AFTER, uptime));
    machine->impatient =
        world_value(world, VALUE_HOW, octo_strikes(octo_mix(bits + 1), 250000)) != 0;
    machine->down_ns = world_value(world, VALUE_DOWN, crash_down(world, octo_mix(~bits)));
}

static void on_terminated(struct octo_world *world, void *context)
{
    struct machine *const machine = context;

    if (world_faults_off(world) || machine_defers(machine, &machine->terminated))
        return;
    if (machine->impatient && machine->process.stop_requests == 0)
        timer_set(world, &machine->terminated, world->now + OCTO_MS);
    record_fault(world, OCTO_FAULT_TERMINATE, machine->id, 0, machine->host->incarnation);
    terminate(machine);
}

static void on_reloaded(struct octo_world *world, void *context)
{
    static const char other[] = PASSWORD_OTHER;
    struct machine *const machine = context;
    struct octo_shim_options options = machine->process.settings.options;
    struct octo_server_event event = {.kind = OCTO_SERVER_RELOAD, .reload = &options};

    if (machine_defers(machine, &machine->reloaded))
        return;
    options.nodes = machine->settings.nodes;
    options.node_count = machine->settings.options.node_count;
    if (options.password != NULL && machine->passwords != PASSWORDS_ONE) {
        const bool first = machine->passwords == PASSWORDS_FIRST;
        options.second_password = first ? other : options.password;
        options.password = first ? options.password : other;
    }
    text_request(world, machine->id, "operator", "reloads the settings");
    process_deliver(machine, &event);
}

void cluster_reload(struct octo_world *world, octo_node_id machine, enum passwords passwords,
                    octo_time_ns delay_ns)
{
    if (cluster_server(world, machine) == NULL)
        return;
    machine_of(world, machine)->passwords = passwords;
    timer_set(world, &machine_of(world, machine)->reloaded, world->now + delay_ns);
}

/* ---- The operator's orders ------------------------------------------------------------------- */

static void on_ordered(struct octo_world *world, void *context)
{
    struct machine *const machine = context;

    if (machine->order == ORDER_START) {
        if (!steps_affect(world, machine->id, OCTO_SIM_STOP))
            host_start(world, machine->id);
    } else if (!machine->host->up) {
        return;
    } else if (machine->order == ORDER_KILL) {
        host_end(world, machine->id, false);
    } else if (!machine_defers(machine, &machine->ordered)) {
        terminate(machine);
    }
}

static void order(struct octo_world *world, octo_node_id id, enum order what)
{
    struct machine *const machine = machine_of(world, id);

    machine->order = what;
    machine->failed = false;
    machine->host->held = what != ORDER_START;
    if (what != ORDER_START)
        harms_fault(world, OCTO_FAULT_TERMINATE, id, 0, 0);
    timer_set(world, &machine->ordered, world->now);
}

void cluster_start(struct octo_world *world, octo_node_id machine)
{
    order(world, machine, ORDER_START);
}

void cluster_stop(struct octo_world *world, octo_node_id machine)
{
    order(world, machine, ORDER_STOP);
}

void cluster_kill(struct octo_world *world, octo_node_id machine)
{
    order(world, machine, ORDER_KILL);
}

void cluster_expect_stop(struct octo_world *world, octo_node_id machine)
{
    machine_of(world, machine)->process.stop_requests++;
    harms_fault(world, OCTO_FAULT_TERMINATE, machine, 0, 0);
}

uint32_t cluster_stop_requests(const struct octo_world *world, octo_node_id machine)
{
    return machine_of(world, machine)->process.stop_requests;
}

bool cluster_enabled(const struct octo_world *world, octo_node_id machine)
{
    return !world->hosts[machine].held || cluster_failed(world, machine);
}

bool cluster_failed(const struct octo_world *world, octo_node_id machine)
{
    return machine_of(world, machine)->failed;
}

/* ---- Starts and ends ------------------------------------------------------------------------- */

void supervisor_create(struct machine *machine)
{
    timer_init(&machine->ordered, on_ordered, machine, 0x400u + machine->id);
    timer_init(&machine->terminated, on_terminated, machine, 0x500u + machine->id);
    timer_init(&machine->reloaded, on_reloaded, machine, 0xa00u + machine->id);
}

/* In the default mix, a node that may lose data sometimes comes back without its log files. */
static void log_erase_draw(const struct machine *machine)
{
    struct octo_world *const world = machine->world;
    const struct octo_key key = {.purpose = OCTO_DECIDE_SERVER,
                                 .detail = SERVER_DETAIL_LOG_ERASED,
                                 .actor = (uint8_t)machine->id,
                                 .incarnation = machine->host->incarnation};
    uint64_t bits;

    if (world->options.faults == OCTO_SIM_FAULTS_SWARM && !world_faults_off(world) &&
        world->swarm.on[OCTO_FAULT_DISK_ROT_DOUBLE] && machine->host->formatted &&
        !machine->rollback.active && (world->budget.out & 1u << machine->id) == 0 &&
        budget_allows_double(world, machine->id) &&
        world_chance(world, &key, LOG_ERASED_PPM, false, &bits))
        world->engine->storage->erase_log(world, machine->id);
}

void supervisor_start(struct octo_world *world, octo_node_id id)
{
    struct machine *const machine = machine_of(world, id);

    machine->down_ns = RESTART_NS;
    terminate_draw(machine);
    if (machine->host->formatted)
        backups_while_down(world, id);
    else if (!machine->rollback.active)
        backups_init(world, id);
    log_erase_draw(machine);
    process_begin(machine);
}

void supervisor_stop(struct octo_world *world, octo_node_id id, bool power_loss)
{
    struct machine *const machine = machine_of(world, id);

    timer_set(world, &machine->terminated, OCTO_NEVER);
    timer_set(world, &machine->reloaded, OCTO_NEVER);
    process_end(machine, power_loss);
}

/* Returns the time until the next start, or OCTO_NEVER. Whoever has asked for a stop starts the
 * process again, unless the machine is disabled: the fault `terminate` stands for a reboot. */
static octo_time_ns pause_after_exit(struct machine *machine)
{
    struct octo_world *const world = machine->world;
    const enum octo_exit status = machine->process.exit.exit.status;
    const bool systemd_leaves_it_down = (UNIT_NOT_RESTARTED >> status & 1) != 0;

    octo_assert(systemd_leaves_it_down);
    if (status != OCTO_EXIT_STOPPED)
        return operator_exit_handle(world, machine->id);
    case_judged(world, CHECK_EXIT);
    return world_faults_off(world) ? RESTART_NS : machine->down_ns;
}

void supervisor_exited(struct machine *machine)
{
    struct octo_world *const world = machine->world;
    struct octo_host_node *const host = machine->host;

    if (machine->process.exit.exit.status == OCTO_EXIT_HALTED && machine->rollback.active)
        machine->rollback.halt = machine->process.exit.exit.reason;
    contract_exited(machine);
    const octo_time_ns pause = world->over ? OCTO_NEVER : pause_after_exit(machine);
    if (world->over)
        return;
    /* An injected fault has explained the exit, and the node is down because of that. */
    harms_fault(world, OCTO_FAULT_TERMINATE, machine->id, 0, 0);
    host_end(world, machine->id, false);
    if (pause != OCTO_NEVER)
        world_at(world, world->now + pause, OCTO_ITEM_START, machine->id, host->incarnation);
    else if (!host->held)
        host->held = machine->failed = true;
}
