/* The world: time, the network, and the choice of the next event. */
#include "tools/sweep/sweep.h"

#include "server/server.h"

#if defined(__has_feature)
#if __has_feature(address_sanitizer)
#define SWEEP_POISONS 1
#endif
#endif
#if defined(__SANITIZE_ADDRESS__)
#define SWEEP_POISONS 1
#endif
#if defined(SWEEP_POISONS)
#include <sanitizer/asan_interface.h>
#define UNPOISON(at, size) ASAN_UNPOISON_MEMORY_REGION((at), (size))
#else
#define UNPOISON(at, size) ((void)(at), (void)(size))
#endif

#define EVENTS_MAX 400000u
#define DISK_BYTES ((size_t)8 << 20)

/* ---- Events ---------------------------------------------------------------------------------- */

/* The next event: the earliest, with ties broken in this order. */
struct next {
    octo_time_ns at;
    enum { NEXT_NONE, NEXT_SCRIPT, NEXT_BOOT, NEXT_DISK, NEXT_MESSAGE, NEXT_TIMER } kind;
    struct sweep_host *host;
    uint32_t pending;
};

static void next_lower(struct next *next, struct next other)
{
    if (other.at < next->at)
        *next = other;
}

static struct next next_of_host(const struct sweep_world *world, struct sweep_host *host)
{
    struct next next = {.at = OCTO_NEVER};
    uint64_t order = 0;

    next_lower(&next, (struct next){.at = host->boot_at, .kind = NEXT_BOOT, .host = host});
    for (uint32_t i = 0; i < host->pending_count; i++) {
        const struct sweep_pending *pending = &host->pending[i];
        if (pending->at > next.at || (pending->at == next.at && pending->order > order))
            continue;
        next = (struct next){.at = pending->at, .kind = NEXT_DISK, .host = host, .pending = i};
        order = pending->order;
    }
    const octo_time_ns deadline = octo_max_u64(host->deadline, world->now);
    if (host->up)
        next_lower(&next, (struct next){.at = deadline, .kind = NEXT_TIMER, .host = host});
    return next;
}
static void do_message(struct sweep_world *world)
{
    static uint8_t bytes[SWEEP_WIRE_BYTES];
    struct sweep_network *network = &world->network;
    const struct sweep_message message = network->messages[network->first];
    struct sweep_host *to = &world->hosts[message.to - 1];
    struct octo_event event = {.kind = OCTO_EVENT_MESSAGE};

    network->first++;
    network->count--;
    memcpy(bytes, network->bytes + message.offset, message.size);
    if (network->count == 0)
        network->first = network->used = 0;
    if (!to->up || to->cut)
        return;
    event.message.bytes = bytes;
    event.message.size = message.size;
    sweep_host_step(world, to, &event);
}

static void do_next(struct sweep_world *world, const struct next *next)
{
    struct octo_event timer = {.kind = OCTO_EVENT_TIMER};

    switch (next->kind) {
    case NEXT_NONE:
        break;
    case NEXT_SCRIPT:
        sweep_script_clients(world);
        break;
    case NEXT_BOOT:
        sweep_host_boot(world, next->host);
        break;
    case NEXT_DISK:
        sweep_host_complete(world, next->host, next->pending);
        break;
    case NEXT_MESSAGE:
        do_message(world);
        break;
    case NEXT_TIMER:
        sweep_host_step(world, next->host, &timer);
        break;
    }
}

static bool stays_out(const struct sweep_world *world)
{
    for (uint32_t i = 0; i < world->scenario->nodes; i++) {
        if (world->hosts[i].dead || world->hosts[i].recovering)
            return true;
    }
    return false;
}

static void out_of_time(struct sweep_world *world)
{
    char roles[96];
    int used = 0;

    if (world->may_stay_out && stays_out(world)) {
        world->judge.verdict = SWEEP_OUT;
        world->over = true;
        return;
    }
    roles[0] = '\0';
    for (uint32_t i = 0; i < world->scenario->nodes; i++) {
        struct octo_node_view view;
        octo_node_look(world->hosts[i].node, &view);
        used += snprintf(roles + used, sizeof roles - (size_t)used, ", n%u %s term %llu", i + 1,
                         world->hosts[i].up ? octo_role_text(view.role) : "down",
                         (unsigned long long)view.term);
    }
    sweep_judge_break(world, SWEEP_BROKEN, "does not come to its end: act %u (%s)%s", world->act,
                      sweep_script_act_text(world), roles);
}

bool sweep_world_step(struct sweep_world *world)
{
    struct next next = {.at = OCTO_NEVER};

    sweep_op_count = 0;
    sweep_script_advance(world);
    if (world->over)
        return false;
    next_lower(&next, (struct next){.at = sweep_script_next(world), .kind = NEXT_SCRIPT});
    for (uint32_t i = 0; i < world->scenario->nodes; i++) {
        next_lower(&next, next_of_host(world, &world->hosts[i]));
        if (world->hosts[i].ready_by < world->now)
            sweep_judge_break(world, SWEEP_BROKEN, "n%u is not ready %llu s after its start", i + 1,
                              (unsigned long long)(SWEEP_READY_NS / OCTO_SECOND));
    }
    if (world->network.count > 0)
        next_lower(&next, (struct next){.at = world->network.messages[world->network.first].at,
                                        .kind = NEXT_MESSAGE});
    if (!world->over && (next.at > world->bound || world->events > EVENTS_MAX))
        out_of_time(world);
    if (world->over)
        return false;
    world->now = octo_max_u64(world->now, next.at);
    world->events++;
    do_next(world, &next);
    return !world->over;
}

void sweep_world_run(struct sweep_world *world)
{
    jmp_buf jump;

    if (setjmp(jump) == 0) {
        sweep_jump = &jump;
        while (sweep_world_step(world))
            ;
        sweep_judge_end(world);
    } else {
        sweep_judge_break(world, SWEEP_BROKEN, "assert: %s", sweep_assert_text);
    }
    sweep_jump = NULL;
}

/* ---- Making, saving -------------------------------------------------------------------------- */

const char *sweep_config_name(enum sweep_config config)
{
    return config == SWEEP_PRODUCTION ? "production" : "basic";
}

static struct octo_config basic_config(octo_node_id id, uint32_t nodes)
{
    struct octo_config config;

    octo_config_small(&config, 1, id, nodes, 0);
    config.command_bytes_max = SWEEP_COMMAND_BYTES;
    config.message_bytes_max = 6144;
    config.append_entries_max = 8;
    config.apply_max = 4;
    config.log_entries_max = 64;
    config.log_bytes_max = 32768;
    config.flush_bytes_max = 6144;
    config.read_bytes = 6144;
    config.segment_bytes = 8 * 512;
    config.segments_max = 12;
    config.snapshot_entries = 8;
    config.log_keep_entries = 2;
    config.snapshot_chunk_bytes = 1024;
    config.snapshot_reserve_bytes = 8192;
    config.sessions_max = 8;
    config.result_bytes_max = 64;
    config.machine_memory_bytes = 32768;
    return config;
}

/* The sizes are as small as sectors of 4096 bytes allow, so that segments still roll over and are
 * recycled within the workload. */
static struct octo_config production_config(octo_node_id id, uint32_t nodes)
{
    const struct octo_shim_options options = {.cluster_id = 1, .node_id = id, .node_count = nodes};
    struct octo_server_sizes sizes = {.kernel = basic_config(id, nodes)};
    struct octo_config config;

    sizes.kernel.flush_bytes_max = 4 * 4096;
    sizes.kernel.read_bytes = 4 * 4096;
    sizes.kernel.segment_bytes = 4 * 4096;
    sizes.kernel.result_bytes_max = 128; /* It must exceed the placeholder limits. */
    sizes.kernel.snapshot_write_bytes = 4096;
    sizes.kernel.snapshot_window_bytes = 8192;
    sizes.kernel.snapshot_log_bytes = 1u << 20;
    sizes.kernel.snapshot_frozen_bytes = 4096;
    sizes.kernel.snapshot_sync_bytes = 2048;
    sizes.kernel.snapshot_pause_ns = OCTO_MS;
    sizes.kernel.release_bytes = 4096;
    octo_server_config(&options, &sizes, &config);
    return config;
}

static void *must_alloc(struct octo_arena *arena, size_t size)
{
    void *block = octo_arena_alloc(arena, size);

    octo_assert(block != NULL);
    return block;
}

void sweep_region_changed(struct sweep_region *region)
{
    static uint64_t versions; /* A restore must not reset this, so it is outside the world. */

    region->version = ++versions;
}

static void region_create(struct sweep_world *world, struct sweep_region *region, size_t size)
{
    octo_arena_init(&region->arena, must_alloc(&world->arena, size), size);
    sweep_region_changed(region);
}

static void host_create(struct sweep_world *world, octo_node_id id, enum sweep_config config)
{
    const uint32_t nodes = world->scenario->nodes;
    struct sweep_host *host = &world->hosts[id - 1];

    host->world = world;
    host->id = id;
    host->config =
        config == SWEEP_PRODUCTION ? production_config(id, nodes) : basic_config(id, nodes);
    region_create(world, &host->node_region, octo_node_bytes(&host->config));
    region_create(world, &host->disk_region, DISK_BYTES);
    host->block = must_alloc(&host->node_region.arena, octo_node_bytes(&host->config));
    host->deadline = OCTO_NEVER;
    host->ready_by = OCTO_NEVER;
    host->boot_at = world->now;
    host->disk = octo_simdisk_create(&host->disk_region.arena, SWEEP_PENDING_MAX);
    octo_assert(host->disk != NULL);
    /* Initialize the node, so that it can be inspected before its first boot. */
    const enum octo_err err =
        octo_node_init(host->block, octo_node_bytes(&host->config), &host->config, &host->node);
    octo_assert(err == OCTO_ERR_OK);
}

struct sweep_world *sweep_world_create(void *block, size_t size,
                                       const struct sweep_scenario *scenario,
                                       enum sweep_config config)
{
    struct octo_arena arena;

    UNPOISON(block, size);
    octo_arena_init(&arena, block, size);
    struct sweep_world *world = must_alloc(&arena, sizeof *world);
    memset(world, 0, sizeof *world);
    world->arena = arena;
    world->scenario = scenario;
    world->now = OCTO_SECOND;
    world->bound = 600 * OCTO_SECOND;
    for (uint32_t i = 0; i < SWEEP_CLIENTS; i++)
        world->clients[i].target = 1;
    for (octo_node_id id = 1; id <= scenario->nodes; id++)
        host_create(world, id, config);
    region_create(world, &world->judge.region, world->hosts[0].config.machine_memory_bytes);
    sweep_judge_init(world);
    sweep_effects_create(&world->hosts[0].config);
    return world;
}

static void region_copy(struct sweep_world *to, const struct sweep_world *from,
                        const struct sweep_region *held, const struct sweep_region *wanted)
{
    const size_t offset = (size_t)(wanted->arena.base - from->arena.base);

    if (held->version == wanted->version)
        return;
    UNPOISON(wanted->arena.base, octo_max_u64(held->arena.used, wanted->arena.used));
    memcpy((uint8_t *)to + offset, (const uint8_t *)from + offset, wanted->arena.used);
}

static void world_copy(struct sweep_world *to, const struct sweep_world *from)
{
    for (uint32_t i = 0; i < from->scenario->nodes; i++) {
        region_copy(to, from, &to->hosts[i].node_region, &from->hosts[i].node_region);
        region_copy(to, from, &to->hosts[i].disk_region, &from->hosts[i].disk_region);
    }
    region_copy(to, from, &to->judge.region, &from->judge.region);
    memcpy(to, from, offsetof(struct sweep_world, network.bytes) + from->network.used);
}

void sweep_world_save(struct sweep_world *world, void *copy)
{
    world_copy(copy, world);
}

void sweep_world_restore(struct sweep_world *world, const void *copy)
{
    world_copy(world, copy);
}

void sweep_world_probes(const struct sweep_world *world, uint64_t *probes)
{
    for (uint32_t i = 0; i < world->scenario->nodes; i++) {
        const struct sweep_host *host = &world->hosts[i];
        const uint32_t *present = octo_node_marks(host->node);
        for (uint32_t probe = 0; probe < OCTO_MARK_COUNT; probe++)
            probes[probe] += host->probes[probe] + (host->up ? present[probe] : 0);
    }
}
