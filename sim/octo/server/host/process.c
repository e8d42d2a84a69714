/* The event loop of a simulated process (server/server.h), its directory and its library calls. */
#include "sim/faults/exempt.h"
#include "sim/octo/server/clients/state.h"
#include "sim/octo/server/operator/operator.h"
#include "sim/octo/server/state.h"
#include "vfs/peek/peek.h"

#define OPEN_FAILS_AGAIN_PPM 600000u
#define HAS_KEY_PPM          200000u /* A single node finds its key file at this share of starts. */
#define SYSTEM_CALL_NS       50000u  /* Opening a directory or a port takes this long. */

/* A process can lose power in the middle of a step, and a violation ends the run there. The step is
 * then left through this, as nothing more of it happens. */
static _Thread_local jmp_buf *step_exit;

static void step_leave_if_ended(const struct machine *machine)
{
    if (machine->process.server == NULL || machine->world->over)
        longjmp(*step_exit, 1);
}

/* ---- The directory and the ports ------------------------------------------------------------- */

/* The directory cannot be opened, or its identity file cannot be read, which halts the kernel. A
 * disk that has caused a halt is likely to fail again. */
static void open_begin(struct machine *machine)
{
    struct octo_world *const world = machine->world;
    struct process *const process = &machine->process;
    uint32_t ppm = world->swarm.open_ppm;
    uint64_t bits;

    if (ppm > 0 && process->contract.halt != OCTO_ERR_OK)
        ppm = (uint32_t)octo_max_u64(ppm, OPEN_FAILS_AGAIN_PPM);
    replica_reopen(world, machine->id);
    struct octo_key key = {.purpose = OCTO_DECIDE_OPEN,
                           .actor = (uint8_t)machine->id,
                           .incarnation = machine->host->incarnation};
    key.attempt = world_attempt(world, &key);
    process->open_failed = process->unreadable = false;
    if (ppm > 0 && !world_faults_off(world) && world_chance(world, &key, ppm, false, &bits)) {
        const bool drawn = (octo_mix(bits) & 1) != 0;
        process->unreadable = world_value(world, VALUE_HOW, drawn) != 0 && machine->host->formatted;
        process->open_failed = !process->unreadable;
        record_fault(world, OCTO_FAULT_OPEN_FAILED, machine->id, 0, process->unreadable);
    }
    timer_set(world, &machine->opened, world->now + SYSTEM_CALL_NS);
}

static void identity_read_fail(struct machine *machine, struct octo_event *completion)
{
    if (completion->disk.id != machine->process.identity_read || world_faults_off(machine->world))
        return;
    harms_add(machine->world, machine->id, HARM_DISK_ERROR, machine->world->now);
    completion->disk.result = OCTO_ERR_IO;
    completion->disk.data = NULL;
    completion->disk.length = 0;
}

static void on_opened(struct octo_world *world, void *context)
{
    struct machine *const machine = context;
    struct process *const process = &machine->process;
    const struct octo_key key = {.purpose = OCTO_DECIDE_SERVER,
                                 .detail = SERVER_DETAIL_HAS_KEY,
                                 .actor = (uint8_t)machine->id,
                                 .incarnation = machine->host->incarnation};
    uint8_t directories[OCTO_DIRECTORIES_FILE_BYTES] = {};
    uint64_t bits;
    struct octo_server_event event = {
        .kind = OCTO_SERVER_OPENED,
        .opened = {.status = process->open_failed ? OCTO_ERR_IO : OCTO_ERR_OK,
                   .why = process->open_failed ? "the directory cannot be opened" : "",
                   .identified = true,
                   .directories = directories,
                   .applying = &machine->crash.record,
                   .founders = process->settings.founders,
                   .commit = octo_simdisk_durable_sector(
                       machine->host->disk, (struct octo_file){.kind = OCTO_FILE_COMMIT}, 0)},
    };

    if (machine_defers(machine, &machine->opened))
        return;
    (void)simdisk_peek(machine->host->disk, OCTO_DIRECTORIES_FILE, 0, directories,
                       sizeof directories);
    event.opened.has_key = process->settings.options.node_count == 1 &&
                           world_chance(world, &key, HAS_KEY_PPM, false, &bits);
    if (!process->open_failed)
        directory_inspect(machine, &event);
    if (process->ports == 0 && !process->stopping)
        process->ports =
            1u << OCTO_PORT_ADMIN | (cluster_listens(world) ? 1u << OCTO_PORT_CLIENT : 0);
    process_deliver(machine, &event);
}

static void on_listened(struct octo_world *world, void *context)
{
    struct machine *const machine = context;
    uint8_t secret[OCTO_SHIM_KEY_BYTES];
    const bool foreign = machine->process.listen_address != machine->process.settings.address_of;
    struct octo_server_event event = {.kind = OCTO_SERVER_LISTENING,
                                      .listening = {.secret = foreign ? NULL : secret,
                                                    .why = "not an address of this host",
                                                    .foreign = foreign}};

    if (machine_defers(machine, &machine->listened))
        return;
    settings_secret(world, machine->process.settings.key_of, secret);
    machine->process.ports |= foreign ? 0 : 1u << OCTO_PORT_PEER;
    process_deliver(machine, &event);
}

/* ---- Library calls --------------------------------------------------------------------------- */

static size_t call_bytes(uint32_t size)
{
    return sizeof(struct call) + OCTO_CALL_HEADROOM_BYTES + size;
}

bool cluster_call(struct octo_world *world, octo_node_id id, enum octo_call_kind kind,
                  const uint8_t *command, uint32_t size, call_handler *handler, void *context)
{
    struct machine *const machine = machine_of(world, id);
    struct call **end = &machine->process.calls;

    if (machine->process.server == NULL ||
        (machine->process.ports == 0 && !machine->process.stopping))
        return false;
    struct call *const call = pool_take(&servers_of(world)->pool, call_bytes(size));
    *call = (struct call){.handler = handler, .context = context, .kind = kind, .size = size};
    memcpy(call->bytes + OCTO_CALL_HEADROOM_BYTES, command, size);
    while (*end != NULL)
        end = &(*end)->next;
    *end = call;
    timer_set(world, &machine->called, world->now);
    return true;
}

void *cluster_call_context(const void *token)
{
    return ((const struct call *)token)->context;
}

static void on_called(struct octo_world *world, void *context)
{
    struct machine *const machine = context;
    struct call *call = machine->process.calls;

    while (call != NULL && call->delivered)
        call = call->next;
    if (call == NULL || machine_defers(machine, &machine->called))
        return;
    if (call->next != NULL)
        timer_set(world, &machine->called, world->now);
    call->delivered = true;
    struct octo_server_event event = {
        .kind = OCTO_SERVER_CALL,
        .call = {call, call->kind, call->bytes + OCTO_CALL_HEADROOM_BYTES, call->size}};
    process_deliver(machine, &event);
}

/* The program reuses the memory of the command as soon as it has the answer. */
static void call_end(struct machine *machine, const void *token,
                     const struct octo_server_effect *answer)
{
    struct call **link = &machine->process.calls;

    while (*link != NULL && *link != token)
        link = &(*link)->next;
    struct call *const call = *link;
    const bool call_is_in_flight = call != NULL;
    octo_assert(call_is_in_flight);
    *link = call->next;
    call->handler(machine->world, call->context, answer);
    memset(call->bytes, 0xdd, OCTO_CALL_HEADROOM_BYTES + call->size);
    pool_give(&servers_of(machine->world)->pool, call, call_bytes(call->size));
}

/* ---- Steps ----------------------------------------------------------------------------------- */

static void execute(struct machine *machine, const struct octo_server_effect *effect)
{
    struct process *const process = &machine->process;

    switch (effect->kind) {
    case OCTO_SERVER_OPEN:
        open_begin(machine);
        return;
    case OCTO_SERVER_DISK:
        process->disk_busy++;
        if (effect->disk->kind == OCTO_DISK_READ && effect->disk->file.kind == OCTO_FILE_IDENTITY)
            process->identity_read = effect->disk->id;
        (void)replica_disk_submit(machine->host, effect->disk);
        return;
    case OCTO_SERVER_LISTEN:
        process->listen_address = address_number(effect->dial.address);
        timer_set(machine->world, &machine->listened, machine->world->now + SYSTEM_CALL_NS);
        return;
    case OCTO_SERVER_UNLISTEN:
        process->ports &= ~(1u << effect->port);
        return;
    case OCTO_SERVER_ADOPT:
    case OCTO_SERVER_LOOK_UP:
    case OCTO_SERVER_CONNECT:
    case OCTO_SERVER_WRITE:
    case OCTO_SERVER_READ_PAUSE:
    case OCTO_SERVER_READ_RESUME:
    case OCTO_SERVER_CLOSE:
        connection_execute(machine, effect);
        return;
    case OCTO_SERVER_SEND:
        datagrams_send(machine, effect->datagram);
        return;
    case OCTO_SERVER_ANSWER:
        call_end(machine, effect->answer.token, effect);
        return;
    case OCTO_SERVER_STOPPING:
        process->stopping = true;
        return;
    case OCTO_SERVER_EXIT:
        process->exit = *effect;
        process->exit.exit.why = "";
        return;
    case OCTO_SERVER_LANE_MESSAGE:
    case OCTO_SERVER_LANE_STATE:
        monitor_lane(machine, effect);
        return;
    case OCTO_SERVER_LEADER:
    case OCTO_SERVER_APPLIED:
    case OCTO_SERVER_PEERS:
        return;
    case OCTO_SERVER_LOG:
        digests_logged(machine, effect->log.event, effect->log.fields);
        if (machine->rollback.active)
            rollback_logged(machine->world, machine->id, effect->log.fields);
        return;
    }
}

static void emit(void *context, const struct octo_server_effect *effect)
{
    struct machine *const machine = context;
    const bool server_has_not_exited = machine->process.exit.kind == 0;

    octo_assert(server_has_not_exited);
    machine->process.effects += effect->kind != OCTO_SERVER_LOG;
    trace_server_effect(machine, effect);
    OBSERVERS_NOTIFY(machine->world, emitted, machine->id, effect);
    directory_emitted(machine, effect);
    contract_emitted(machine, effect);
    execute(machine, effect);
    step_leave_if_ended(machine);
}

static void kernel_step(void *context, struct octo_node *node, struct octo_event *event,
                        struct octo_effects *effects)
{
    struct machine *const machine = context;
    struct monitor *const monitor = &machine->process.monitor;
    const uint64_t before = machine->world->events;

    if (event->kind == OCTO_EVENT_BOOT)
        event->boot.format = !machine->host->formatted;
    OBSERVERS_NOTIFY(machine->world, kernel_steps, machine->id, event);
    apply_failure_arm(machine, event, effects);
    if (machine->rollback.active)
        rollback_kernel_step(machine->world, machine->id, node, event, effects);
    else if (!directory_kernel_step(machine, node, event, effects))
        replica_kernel_step(machine->host, node, event, effects);
    step_leave_if_ended(machine);
    monitor->event = machine->world->events;
    monitor->effects = text_watched(machine->world) && monitor->event != before ? effects : NULL;
    apply_failure_stepped(machine, event, effects);
    varied_settings_stepped(machine, node, effects);
    contract_kernel_stepped(machine, event, effects);
    log_kernel_stepped(machine, node, effects);
    OBSERVERS_NOTIFY(machine->world, kernel_stepped, machine->id, event, effects);
    step_leave_if_ended(machine);
    apply_crash_stepped(machine, node, effects);
    step_leave_if_ended(machine);
}

/* This is not inlined, because a function that calls setjmp keeps little in registers. */
__attribute__((noinline)) static void step_until_ended(struct octo_server *server,
                                                       const struct octo_server_event *event,
                                                       struct octo_server_effects *effects)
{
    jmp_buf jump;

    step_exit = &jump;
    if (setjmp(jump) == 0)
        octo_server_step(server, event, effects);
    step_exit = NULL;
}

bool process_step(struct machine *machine, struct octo_server_event *event)
{
    struct octo_world *const world = machine->world;
    struct server_engine *const servers = servers_of(world);
    struct process *const process = &machine->process;
    struct octo_server_effects effects = {.context = machine, .emit = emit};

    octo_assert(servers->stepping == NULL);
    event->now = host_clock(world, machine->id);
    event->wall = host_wall(world, machine->host, event->now);
    stalls_step(machine, event->now);
    process->now = event->now;
    process->wall = event->wall;
    if (event->kind == OCTO_SERVER_ITERATION)
        redis_iteration_begins(machine);
    trace_server_event(machine, event);
    servers->stepping = machine;
    step_until_ended(process->server, event, &effects);
    servers->stepping = NULL;
    if (process->server != NULL && !world->over)
        log_stepped(machine);
    if (process->server == NULL || world->over)
        return false;
    if (process->exit.kind != 0) {
        supervisor_exited(machine);
        return false;
    }
    process->turn_due = event->kind != OCTO_SERVER_ITERATION;
    process->deadline = effects.deadline;
    return true;
}

/* ---- The loop -------------------------------------------------------------------------------- */

/* A host that was busy with commands or clients reads all that has arrived before its next turn. */
static bool turn_postponed(struct machine *machine)
{
    const struct octo_world *const world = machine->world;

    if ((replicas_of(world)->apply_ns == 0 && server_clients_of(world)->crowds == NULL &&
         server_clients_of(world)->slow_reads == NULL) ||
        world->now > machine->host->paused_until)
        return false;
    host_timer_set(machine->host, machine->host->paused_until + 1);
    return true;
}

/* A server has allocated all that it keeps once it is ready and listens for its peers. */
static void heap_idle_note(const struct machine *machine)
{
    uint64_t *const least = &servers_of(machine->world)->idle_bytes[machine->capacity];

    if (machine->host->ready_seen && cluster_peer_port_open(machine->world, machine->id) &&
        !machine->process.stopping)
        *least = octo_min_u64(*least, machine->heap.blocks.bytes);
}

static void iteration(struct machine *machine)
{
    struct process *const process = &machine->process;
    struct octo_server_event event = {.kind = OCTO_SERVER_ITERATION};
    const uint64_t before = process->effects + machine->world->events;

    do {
        if (!process_step(machine, &event) || !connections_write(machine))
            return;
    } while (process->turn_due);
    heap_idle_note(machine);
    contract_turned(machine, process->effects + machine->world->events == before);
    if (!turn_postponed(machine))
        host_timer_set(machine->host,
                       host_virtual_time(machine->host, event.now, process->deadline));
}

void process_continue(struct machine *machine)
{
    struct octo_world *const world = machine->world;
    const octo_time_ns turn_ns = servers_of(world)->turn_ns;

    if (!connections_write(machine) || turn_postponed(machine))
        return;
    if (turn_ns == 0)
        iteration(machine);
    else if (world->now + turn_ns < machine->host->wanted)
        host_timer_set(machine->host, world->now + turn_ns);
}

void process_deliver(struct machine *machine, struct octo_server_event *event)
{
    if (contract_waited(machine) && process_step(machine, event))
        process_continue(machine);
}

void process_timer(struct octo_host_node *host)
{
    iteration(machine_of(host->world, host->id));
}

void process_disk_done(struct octo_host_node *host, struct octo_event *completion)
{
    struct machine *const machine = machine_of(host->world, host->id);
    struct octo_server_event event = {.kind = OCTO_SERVER_DISK_DONE, .disk = completion};

    trace_disk_completes(host->world, host->id, completion->disk.id);
    if (!directory_completing(machine))
        return;
    machine->process.disk_busy--;
    if (machine->process.unreadable)
        identity_read_fail(machine, completion);
    process_deliver(machine, &event);
}

/* ---- Beginning and end ----------------------------------------------------------------------- */

void process_create(struct machine *machine)
{
    machine->heap = (struct heap){.host = machine->host};
    timer_init(&machine->opened, on_opened, machine, 0x100u + machine->id);
    timer_init(&machine->listened, on_listened, machine, 0x200u + machine->id);
    timer_init(&machine->called, on_called, machine, 0x300u + machine->id);
}

static void kernel_query(void *context, const struct octo_node *node, const uint8_t *command,
                         uint32_t size, struct octo_buffer *result)
{
    struct machine *const machine = context;

    server_clients_query(machine->world, machine->id, node, command, size, result);
    slow_reads_queried(machine, result);
    step_leave_if_ended(machine);
}

static octo_time_ns stopwatch(void *context)
{
    return apply_crash_stopwatch(context) + slow_reads_stopwatch(context);
}

static void attempted(void *context, const struct octo_server_attempt *attempt)
{
    struct machine *const machine = context;

    if (attempt->connection != 0 && connection_find(machine, attempt->connection) != NULL)
        connection_find(machine, attempt->connection)->owed = true;
    stalls_attempted(machine, attempt);
    server_clients_attempted(machine->world, machine->id, attempt);
    step_leave_if_ended(machine);
}

static void halved(void *context, octo_connection connection, uint32_t position)
{
    const struct machine *const machine = context;

    server_clients_halved(machine->world, machine->id, connection, position);
}

static struct octo_server *server_create(struct machine *machine)
{
    struct server_engine *const servers = servers_of(machine->world);
    const struct octo_shim_options *const options = &machine->process.settings.options;
    const struct octo_key key = {.purpose = OCTO_DECIDE_JITTER,
                                 .actor = (uint8_t)machine->id,
                                 .incarnation = machine->host->incarnation};
    const uint64_t bits = world_decide(machine->world, &key);
    struct octo_server_setup setup = {
        .options = options,
        .sizes = &machine->sizes,
        .allocator = heap_interface(&machine->heap),
        .transport = &servers->monitored,
        .quic = datagrams_begin(machine),
        .process_id = 1000 + machine->host->incarnation,
        .redis = servers->listens,
        .clients_max = servers->listens ? options->clients_max : 0,
        .calls_max = servers->redis ? 0 : options->clients_max,
        .lanes = servers->lanes,
        .kernel_step = kernel_step,
        .kernel_query = kernel_query,
        .attempted = attempted,
        .halved = halved,
        .kernel_context = machine,
        .kernel_digest = digests_compute,
        .stopwatch = stopwatch,
        .stopwatch_context = machine,
        .hung_up = stalls_hung_up,
        .hung_up_context = machine,
    };

    for (uint32_t at = 0; at < sizeof setup.random; at += 8)
        octo_put_u64(setup.random + at, octo_mix(bits + at));
    return octo_server_create(&setup);
}

void process_begin(struct machine *machine)
{
    struct process *const process = &machine->process;
    struct octo_server_event event = {.kind = OCTO_SERVER_START};

    varied_settings_draw(machine);
    *process = (struct process){.settings = machine->settings};
    process->settings.options.nodes = process->settings.nodes;
    operator_process_begins(machine->world, machine->id);
    digests_process_begins(machine);
    directory_process_begins(machine);
    process->server = server_create(machine);
    if (process->server != NULL) {
        process_deliver(machine, &event);
        return;
    }
    process->exit = (struct octo_server_effect){.kind = OCTO_SERVER_EXIT,
                                                .exit = {OCTO_EXIT_NOT_STARTED, OCTO_ERR_FULL, ""}};
    supervisor_exited(machine);
}

/* A server that is not in a step is freed even after a crash, which checks every state for leaks.
 */
void process_end(struct machine *machine, bool power_loss)
{
    struct octo_world *const world = machine->world;
    struct process *const process = &machine->process;
    struct octo_server *const server = process->server;

    replica_end(world, machine->id);
    process->server = NULL;
    if (power_loss) /* The record is never synced. */
        machine->crash = (struct apply_crash){.left = 0};
    process->ports = 0;
    timer_set(world, &machine->opened, OCTO_NEVER);
    timer_set(world, &machine->listened, OCTO_NEVER);
    directory_process_ends(machine);
    connections_end(machine, power_loss);
    if (servers_of(world)->stepping == machine) {
        datagrams_end(machine);
        (void)heap_discard(&machine->heap);
    } else {
        octo_server_free(server);
        contract_freed(machine, heap_discard(&machine->heap));
    }
    while (process->calls != NULL)
        call_end(machine, process->calls, NULL);
    OBSERVERS_NOTIFY(world, process_ended, machine->id,
                     process->exit.kind != 0 ? &process->exit : NULL);
}

const struct octo_server *cluster_server(const struct octo_world *world, octo_node_id machine)
{
    return machine_of(world, machine)->process.server;
}

bool cluster_stopping(const struct octo_world *world, octo_node_id machine)
{
    const struct process *const process = &machine_of(world, machine)->process;

    return process->server != NULL && process->stopping;
}
