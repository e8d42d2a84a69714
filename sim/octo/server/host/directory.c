#include "sim/faults/exempt.h"
#include "sim/machine/guard.h"
#include "sim/octo/server/state.h"
#include "vfs/peek/peek.h"

#include <stdio.h>

#define RUNS_PPM       200000u /* This share of the default runs with kills has the two faults. */
#define LATER_PPM      400000u /* This share of the starts meets relabelled data, */
#define ROTTEN_PPM     250000u /* which is only rotten this often. */
#define DISPLACED_PPM  500000u /* This share of the processes loses its directory, */
#define UPTIME_WINDOWS 16u     /* within this many windows of its start. */
#define WATCH_NS       OCTO_SECOND
#define FILES_MAX      512u

static struct directory_state *state_of(struct machine *machine)
{
    return &machine->process.directory;
}

static bool fault_drawn(struct machine *machine, uint8_t detail, uint32_t ppm, uint64_t *bits)
{
    const struct octo_key key = {.purpose = OCTO_DECIDE_SERVER,
                                 .detail = detail,
                                 .actor = (uint8_t)machine->id,
                                 .incarnation = machine->host->incarnation};

    if (!servers_of(machine->world)->directory_faults || machine->rollback.active ||
        !world_chance(machine->world, &key, ppm, false, bits))
        return false;
    *bits = octo_mix(*bits);
    return true;
}

/* ---- A later release ------------------------------------------------------------------------- */

static void later_release_draw(struct machine *machine, struct octo_buffer *scratch)
{
    struct directory_state *const state = state_of(machine);
    uint64_t bits;

    if (state->opened || !machine->host->formatted || world_faults_off(machine->world) ||
        !fault_drawn(machine, SERVER_DETAIL_LATER, LATER_PPM, &bits))
        return;
    const bool rotten = octo_strikes(bits, ROTTEN_PPM);
    if (!relabel(machine, octo_mix(bits), rotten, scratch))
        return;
    text_request(machine->world, machine->id, "operator", "starts it on data with %s%s",
                 state->expected, rotten ? "by rot" : "of a later release");
    if (rotten)
        return;
    state->condition = DIRECTORY_LATER;
    harms_fault(machine->world, OCTO_FAULT_TERMINATE, machine->id, 0, 0);
}

static uint32_t cache_read(void *context, struct octo_file file, uint64_t offset, uint8_t *bytes,
                           uint32_t size)
{
    return simdisk_peek(((const struct machine *)context)->host->disk, file, offset, bytes, size);
}

/* A killed process may have left records in the page cache alone. A real inspection reads those
 * too, and so does the boot. This returns the size of the longest command, durable or not. */
static uint32_t cached_command_bytes(const struct machine *machine,
                                     struct octo_inspection inspection)
{
    uint32_t numbers[SIMDISK_PEEK_FILES_MAX];

    inspection.read = cache_read;
    for (uint32_t kind = OCTO_FILE_MAIN; kind <= OCTO_FILE_RECOVERY; kind++) {
        const uint32_t count = simdisk_peek_files(machine->host->disk, (uint8_t)kind, numbers);
        for (uint32_t i = 0; i < count; i++)
            octo_inspect_file(&inspection, (struct octo_file){(uint8_t)kind, numbers[i]});
    }
    return inspection.command_bytes;
}

void directory_inspect(struct machine *machine, struct octo_server_event *event)
{
    struct directory_state *const state = state_of(machine);
    struct block_pool *const pool = &servers_of(machine->world)->pool;
    const uint32_t size = OCTO_INSPECT_BYTES_MIN + cluster_sizes(machine->world)->kernel.read_bytes;
    struct octo_inspection inspection = {.context = machine,
                                         .read = relabel_read,
                                         .buffer = pool_take(pool, size),
                                         .buffer_bytes = size};
    uint32_t numbers[FILES_MAX];

    later_release_draw(machine,
                       &(struct octo_buffer){.bytes = inspection.buffer, .capacity = size});
    state->opened = true;
    for (uint32_t kind = OCTO_FILE_IDENTITY; kind <= OCTO_FILE_COMMIT; kind++) {
        const uint32_t count =
            octo_simdisk_files(machine->host->disk, (uint8_t)kind, numbers, FILES_MAX);
        for (uint32_t i = 0; i < count && i < FILES_MAX; i++)
            octo_inspect_file(&inspection, (struct octo_file){(uint8_t)kind, numbers[i]});
    }
    if (varied_settings_too_low(machine->world, machine->id)) /* Otherwise every command fits. */
        inspection.command_bytes = cached_command_bytes(machine, inspection);
    pool_give(pool, inspection.buffer, size);
    state->patch_count = 0;
    state->unknown = inspection.unknown;
    if (state->unknown.field != NULL && state->condition != DIRECTORY_LATER)
        BREACH(machine, LIVENESS, ABOUT_DISK SAY_NODE " takes damage for a later release's %s",
               machine->id, state->unknown.field);
    event->opened.command_bytes = inspection.command_bytes;
    event->opened.limit_bytes = inspection.command_bytes; /* No simulated leader exceeds it. */
    event->opened.unknown = state->unknown.field != NULL ? &state->unknown : NULL;
}

bool directory_kernel_step(struct machine *machine, struct octo_node *node,
                           const struct octo_event *event, struct octo_effects *effects)
{
    struct octo_node_view view;

    if (state_of(machine)->condition != DIRECTORY_LATER)
        return false;
    const octo_node_id guarded = guard_place()->node;
    machine->world->events++;
    guard_node(0);
    octo_node_step(node, event, effects);
    guard_node(guarded);
    octo_node_look(node, &view);
    machine->host->halted = view.role == OCTO_ROLE_HALTED;
    return true;
}

/* ---- A displaced directory ------------------------------------------------------------------- */

/* Returns false if the process or the run has ended. The operator leaves a process alone that is
 * stopping or has halted, and has undone the move when the faults are over. */
static bool displacement_report(struct machine *machine)
{
    static const char *const files[] = {"", "", "lock", "vote", "identity", "main-0000000001"};
    struct octo_world *const world = machine->world;
    struct directory_state *const state = state_of(machine);
    const char *const file = files[octo_range(state->bits, sizeof files / sizeof *files)];
    struct octo_server_event event = {.kind = OCTO_SERVER_DISPLACED,
                                      .displaced = {file, (state->bits & 1) != 0}};

    if (!contract_waited(machine))
        return false;
    state->condition = DIRECTORY_SOUND;
    timer_set(world, &machine->displaced, OCTO_NEVER);
    if (world_faults_off(world) || machine->process.stop_requests > 0 ||
        machine->process.stopping || !machine->host->ready_seen)
        return true;
    state->condition = DIRECTORY_REPORTED;
    (void)snprintf(state->expected, sizeof state->expected, "%s was ",
                   file[0] != '\0' ? file : "directory");
    text_request(world, machine->id, "operator", "has %s the %s",
                 event.displaced.replaced ? "replaced" : "moved away",
                 file[0] != '\0' ? file : "directory");
    harms_fault(world, OCTO_FAULT_TERMINATE, machine->id, 0, 0);
    timer_set(world, &machine->displaced, world->now + WATCH_NS);
    if (!process_step(machine, &event))
        return false;
    process_continue(machine);
    return machine->process.server != NULL && !world->over;
}

/* The timer moves the directory, then is the host's periodic check, and then the deadline. */
static void on_displaced(struct octo_world *world, void *context)
{
    struct machine *const machine = context;
    struct directory_state *const state = state_of(machine);

    if (machine_defers(machine, &machine->displaced))
        return;
    if (state->condition == DIRECTORY_SOUND) {
        state->condition = DIRECTORY_MOVED;
        timer_set(world, &machine->displaced,
                  world->now + octo_range(octo_mix(state->bits), WATCH_NS));
    } else if (state->condition == DIRECTORY_MOVED) {
        (void)displacement_report(machine);
    } else if (state->condition == DIRECTORY_REPORTED) {
        BREACH(machine, DURABLE_ACK, ABOUT_DISK SAY_NODE " runs on without its directory",
               machine->id);
    }
}

bool directory_completing(struct machine *machine)
{
    const struct directory_state *const state = state_of(machine);

    return state->condition != DIRECTORY_MOVED || !state->noticed || displacement_report(machine);
}

/* ---- Checks ---------------------------------------------------------------------------------- */

void directory_emitted(struct machine *machine, const struct octo_server_effect *effect)
{
    struct directory_state *const state = state_of(machine);
    const enum octo_disk_kind disk =
        effect->kind == OCTO_SERVER_DISK ? effect->disk->kind : OCTO_DISK_NONE;
    const char *const what = state->condition == DIRECTORY_LATER
                                 ? "the directory of a later release"
                                 : "a directory that is gone";

    if (state->condition == DIRECTORY_MOVED)
        state->noticed = state->noticed || disk == OCTO_DISK_SYNC;
    if (state->condition != DIRECTORY_LATER && state->condition != DIRECTORY_REPORTED)
        return;
    if (effect->kind == OCTO_SERVER_LOG && strcmp(effect->log.event, "halted") == 0)
        state->named = strstr(effect->log.fields, state->expected) != NULL;
    else if (disk != OCTO_DISK_NONE && disk != OCTO_DISK_READ && disk != OCTO_DISK_LIST)
        BREACH(machine, DURABLE_ACK, ABOUT_DISK SAY_NODE " writes to %s", machine->id, what);
    else if (effect->kind == OCTO_SERVER_OPEN)
        BREACH(machine, DURABLE_ACK, ABOUT_DISK SAY_NODE " restarts its kernel on %s", machine->id,
               what);
    else if (effect->kind == OCTO_SERVER_EXIT && effect->exit.status == OCTO_EXIT_HALTED &&
             !state->named)
        BREACH(machine, LIVENESS, ABOUT_DISK SAY_NODE " halts on %s, and does not say why",
               machine->id, what);
}

bool directory_explains_exit(const struct machine *machine)
{
    return machine->process.directory.named &&
           machine->process.exit.exit.status == OCTO_EXIT_HALTED;
}

/* ---- Beginning and end ----------------------------------------------------------------------- */

void directory_create(struct octo_world *world)
{
    const struct octo_key key = {.purpose = OCTO_DECIDE_SERVER, .detail = SERVER_DETAIL_DIRECTORY};
    uint64_t bits;

    servers_of(world)->directory_faults =
        churn_usual(&world->options) && world->swarm.on[OCTO_FAULT_KILL] &&
        world->machine == &octo_machine_kv && !feature_on(world, FEATURE_OVERLOAD) &&
        world_chance(world, &key, RUNS_PPM, false, &bits);
    for (octo_node_id id = 1; id <= world->options.node_count; id++)
        timer_init(&machine_of(world, id)->displaced, on_displaced, machine_of(world, id),
                   0xd00u + id);
}

void directory_process_begins(struct machine *machine)
{
    struct octo_world *const world = machine->world;
    uint64_t bits;

    if (world->quiet || !fault_drawn(machine, SERVER_DETAIL_DISPLACED, DISPLACED_PPM, &bits))
        return;
    state_of(machine)->bits = octo_mix(bits);
    timer_set(world, &machine->displaced,
              world->now + octo_range(bits, UPTIME_WINDOWS * world->swarm.window_ns));
}

void directory_process_ends(struct machine *machine)
{
    timer_set(machine->world, &machine->displaced, OCTO_NEVER);
}
