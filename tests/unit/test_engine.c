/* The world runs an engine that has nothing to do with Octo's: a replicated counter without a
 * leader. Each node counts its own increments on its disk, and gossips the counts that it knows. */
#include "sim/workload/clients.h"
#include "sim/world/network.h"

#include <criterion/criterion.h>
#include <sys/mman.h>

#define GOSSIP_NS (50 * OCTO_MS)
#define RETRY_NS  (10 * OCTO_MS)
#define SECTOR    OCTO_SIMDISK_SECTOR_BYTES
#define NO_CLIENT UINT32_MAX

/* ---- The engine ------------------------------------------------------------------------------ */

enum defect { DEFECT_NONE, DEFECT_NO_SYNC, DEFECT_NO_GOSSIP };
static enum defect defect;

struct counter_node {
    uint64_t counts[OCTO_SIM_NODES_MAX + 1]; /* These are the durable counts that it knows. */
    uint8_t sector[SECTOR];
    const uint8_t *script; /* These disk operations remain, up to a 0. It is NULL while idle. */
    uint64_t operations;
    uint32_t client; /* This client waits for the script. */
};

struct counter {
    struct counter_node nodes[OCTO_SIM_NODES_MAX + 1];
    uint64_t acknowledged[OCTO_SIM_NODES_MAX + 1];
    struct octo_verdict verdict;
};

static struct counter *counter_of(const struct octo_world *world)
{
    return world->engine_state;
}

static struct counter_node *node_of(const struct octo_host_node *host)
{
    return &counter_of(host->world)->nodes[host->id];
}

static void event_record(const struct octo_host_node *host, const char *what, uint64_t value)
{
    struct octo_world *const world = host->world;

    world->events++;
    world->hash = record_chain(world->hash, RECORD_EVENT | host->id, world->now + value);
    text_request(world, host->id, what, "%llu", (unsigned long long)value);
}

static void operation_end(struct octo_world *world, struct counter_node *node, uint32_t *count)
{
    if (node->client == NO_CLIENT)
        return;
    (*count)++;
    world->clients->progress = world->now;
    world->clients->clients[node->client].state = CLIENT_IDLE;
    world_at(world, client_next_start(world, node->client), OCTO_ITEM_CLIENT, node->client, 0);
    node->client = NO_CLIENT;
}

static void script_end(struct octo_host_node *host)
{
    struct octo_world *const world = host->world;
    struct counter_node *const node = node_of(host);
    uint64_t *const acknowledged = &counter_of(world)->acknowledged[host->id];

    node->script = NULL;
    node->counts[host->id] = octo_get_u64(node->sector);
    if (node->counts[host->id] < *acknowledged) {
        world_break(world, OCTO_PROPERTY_NO_LOST_WRITE, "n%u has lost an increment", host->id);
        world->over = true;
    }
    if (node->client != NO_CLIENT)
        *acknowledged = node->counts[host->id];
    operation_end(world, node, &world->clients->acked);
    host->formatted = true;
    host->ready_seen = true;
}

static void script_continue(struct octo_host_node *host)
{
    struct counter_node *const node = node_of(host);

    if (*node->script == 0) {
        script_end(host);
        return;
    }
    const struct octo_disk_op op = {.id = ++node->operations,
                                    .kind = *node->script++,
                                    .file = {.kind = 1},
                                    .length = SECTOR,
                                    .data = node->sector,
                                    .into = node->sector};
    if (!host_crash_at_io(host, &op, 1))
        host_disk_submit(host, &op);
}

static void counter_start(struct octo_world *world, octo_node_id id)
{
    static const uint8_t format[] = {OCTO_DISK_CREATE, OCTO_DISK_WRITE, OCTO_DISK_SYNC,
                                     OCTO_DISK_DIR_SYNC, 0};
    static const uint8_t recover[] = {OCTO_DISK_READ, OCTO_DISK_SYNC, 0};
    struct octo_host_node *const host = &world->hosts[id];

    *node_of(host) =
        (struct counter_node){.script = host->formatted ? recover : format, .client = NO_CLIENT};
    event_record(host, "start", host->incarnation);
    host_timer_set(host, world->now + GOSSIP_NS);
    script_continue(host);
}

static void counter_stop(struct octo_world *world, octo_node_id id, bool power_loss)
{
    (void)power_loss;
    operation_end(world, node_of(&world->hosts[id]), &world->clients->unknown);
}

static void counter_disk_done(struct octo_host_node *host, struct octo_event *completion)
{
    event_record(host, "disk", completion->disk.id);
    script_continue(host);
}

static void counter_timer(struct octo_host_node *host)
{
    struct octo_world *const world = host->world;
    const struct counter_node *const node = node_of(host);

    event_record(host, "gossip", node->counts[host->id]);
    for (octo_node_id to = 1; to <= world->options.node_count; to++) {
        const struct octo_key key = {.actor = (uint8_t)host->id,
                                     .target = (uint8_t)to,
                                     .incarnation = host->incarnation,
                                     .identity = {node->counts[host->id]}};
        if (to != host->id && defect != DEFECT_NO_GOSSIP)
            network_carry(world, 0, key, (const uint8_t *)node->counts, sizeof node->counts);
    }
    host_timer_set(host,
                   host_clock_reaches(world, host->id, host_clock(world, host->id) + GOSSIP_NS));
}

static void counter_receive(struct octo_host_node *host, octo_node_id from, uint8_t channel,
                            const uint8_t *bytes, uint32_t size)
{
    struct counter_node *const node = node_of(host);
    uint64_t counts[OCTO_SIM_NODES_MAX + 1];

    (void)channel;
    memcpy(counts, bytes, size);
    event_record(host, "hears", from);
    for (octo_node_id id = 1; id <= OCTO_SIM_NODES_MAX; id++) {
        if (id != host->id)
            node->counts[id] = octo_max_u64(node->counts[id], counts[id]);
    }
}

/* A client always increments at the same node, and waits until that node is free. */
static void counter_item(struct octo_world *world, const struct octo_item *item)
{
    static const uint8_t increment[] = {OCTO_DISK_WRITE, OCTO_DISK_SYNC, 0};
    static const uint8_t hasty[] = {OCTO_DISK_WRITE, 0};
    struct client *const client = &world->clients->clients[item->subject];
    struct octo_host_node *const host =
        &world->hosts[1 + item->subject % world->options.node_count];
    struct counter_node *const node = node_of(host);

    if (world->clients->begun == clients_allowed(world)) {
        client->state = CLIENT_DONE;
    } else if (!host->up || node->script != NULL || network_is_cut(world, 0, host->id)) {
        world_at(world, world->now + RETRY_NS, OCTO_ITEM_CLIENT, item->subject, 0);
    } else if (!host_defers(world, host->id, item)) {
        world->clients->begun++;
        client->sequence++;
        node->client = item->subject;
        node->script = defect == DEFECT_NO_SYNC ? hasty : increment;
        octo_put_u64(node->sector, node->counts[host->id] + 1);
        event_record(host, "request", item->subject);
        script_continue(host);
    }
}

static void counter_continue(struct octo_world *world)
{
    for (uint32_t number = 0; number < world->clients->count; number++) {
        if (world->clients->clients[number].state != CLIENT_DONE)
            continue;
        world->clients->clients[number].state = CLIENT_IDLE;
        world_at(world, world->now + 1, OCTO_ITEM_CLIENT, number, 0);
    }
}

static bool counter_at_rest(const struct octo_world *world, char *why, size_t size)
{
    const struct counter_node *const nodes = counter_of(world)->nodes;

    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        if (!world->hosts[id].ready_seen ||
            memcmp(nodes[id].counts, nodes[1].counts, sizeof nodes[1].counts) != 0) {
            (void)snprintf(why, size, "n%u has other counts than n1", id);
            return false;
        }
    }
    return true;
}

static bool counter_check_end(struct octo_world *world, bool rests)
{
    uint64_t sum = 0;

    for (octo_node_id id = 1; id <= world->options.node_count; id++)
        sum += counter_of(world)->nodes[1].counts[id];
    if (!rests || (sum >= world->clients->acked && sum <= world->clients->begun))
        return true;
    world_break(world, OCTO_PROPERTY_NO_LOST_WRITE, "the counter has the wrong value");
    return false;
}

static const struct octo_verdict *counter_verdict(const struct octo_world *world)
{
    return &counter_of(world)->verdict;
}

static void counter_violated(struct octo_world *world, enum octo_property property, const char *why)
{
    struct octo_verdict *const verdict = &counter_of(world)->verdict;

    if (verdict->property != OCTO_PROPERTY_NONE)
        return;
    verdict->property = property;
    verdict->event = world->events;
    (void)snprintf(verdict->why, sizeof verdict->why, "%s", why);
}

static void counter_undecided(struct octo_world *world, const char *why)
{
    (void)why;
    counter_of(world)->verdict.undecided = true;
}

/* It has no checksums, and does not handle errors of its disk. */
static bool counter_survives(const struct octo_world *world, enum octo_fault fault)
{
    (void)world;
    return (fault <= OCTO_FAULT_CLOCK_DRIFT && fault != OCTO_FAULT_MESSAGE_CORRUPTED) ||
           fault == OCTO_FAULT_DISK_SECTOR_LOST || fault == OCTO_FAULT_DISK_STALL ||
           fault == OCTO_FAULT_DISK_SLOW;
}

static size_t counter_bytes(const struct octo_sim_options *options)
{
    (void)options;
    return sizeof(struct counter);
}

static bool counter_configure(struct octo_world *world)
{
    world->engine_state = octo_arena_alloc(&world->arena, sizeof(struct counter));
    if (world->engine_state == NULL)
        return false;
    memset(world->engine_state, 0, sizeof(struct counter));
    swarm_draw_faults(world);
    swarm_draw_load(world);
    swarm_draw_phases(world);
    return true;
}

static bool counter_create(struct octo_world *world)
{
    if (!host_reads_reserve(world, SECTOR) || !clients_create(world, 1, 1))
        return false;
    for (uint32_t number = 0; number < world->clients->count; number++)
        world_at(world, client_first_start(world, number), OCTO_ITEM_CLIENT, number, 0);
    return true;
}

static const struct octo_engine_checks counter_checks = {.verdict = counter_verdict,
                                                         .violated = counter_violated,
                                                         .undecided = counter_undecided,
                                                         .check_end = counter_check_end};
static const struct octo_engine_storage counter_storage = {.durable = NULL};
static const struct octo_engine_text counter_text = {.label = NULL};

static const struct world_engine counter_engine = {
    .bytes = counter_bytes,
    .configure = counter_configure,
    .create = counter_create,
    .survives = counter_survives,
    .start = counter_start,
    .stop = counter_stop,
    .timer = counter_timer,
    .disk_done = counter_disk_done,
    .receive = counter_receive,
    .item = counter_item,
    .clients_continue = counter_continue,
    .clients_waiting = clients_waiting,
    .at_rest = counter_at_rest,
    .checks = &counter_checks,
    .storage = &counter_storage,
    .text = &counter_text,
};

/* ---- Tests ----------------------------------------------------------------------------------- */

static struct octo_sim_options options_of(uint64_t seed, uint32_t nodes)
{
    return (struct octo_sim_options){.seed = seed, .node_count = nodes, .operations = 200};
}

/* A block is never unmapped, because AddressSanitizer would keep what a world has poisoned. */
static struct octo_world *world_make(const struct octo_sim_options *options,
                                     const struct octo_plan *plan)
{
    const size_t size = world_bytes(&counter_engine, options);
    void *const block = mmap(NULL, size, PROT_READ | PROT_WRITE,
                             MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    cr_assert_neq(block, MAP_FAILED);
    struct octo_world *const world =
        world_create(block, size, &counter_engine, options, plan, &octo_machine_kv, NULL);
    cr_assert_not_null(world);
    return world;
}

static struct octo_sim_result run(struct octo_world *world)
{
    struct octo_sim_result result;

    octo_world_run(world, UINT64_MAX);
    octo_world_result(world, &result);
    return result;
}

Test(engine, suffers_exactly_the_faults_that_it_claims_to_survive)
{
    uint64_t faults[OCTO_FAULT_COUNT] = {0};
    uint32_t intervals = 0;

    for (uint32_t seed = 1; seed <= 45; seed++) {
        const struct octo_sim_options options = options_of(seed, 1 + seed % OCTO_SIM_NODES_MAX);
        struct octo_world *const world = world_make(&options, NULL);
        const struct octo_sim_result result = run(world);
        cr_assert_eq(result.verdict.property, OCTO_PROPERTY_NONE, "seed %u: %s", seed,
                     result.verdict.why);
        cr_assert(!result.verdict.undecided);
        cr_assert_eq(result.acked + result.unknown, options.operations);
        intervals += world->fault_free.over;
        for (uint32_t fault = 0; fault < OCTO_FAULT_COUNT; fault++)
            faults[fault] += result.faults[fault];
    }
    cr_assert_gt(intervals, 0);
    for (enum octo_fault fault = 0; fault < OCTO_FAULT_COUNT; fault++)
        cr_assert_eq(faults[fault] > 0, counter_survives(NULL, fault), "%s",
                     octo_fault_text(fault));
}

Test(engine, a_missing_sync_is_found_and_replays_from_a_plan)
{
    struct octo_sim_result found = {.hash = 0};
    struct octo_plan plan = {.form = OCTO_PLAN_BITS};

    defect = DEFECT_NO_SYNC;
    for (uint32_t seed = 1; seed <= 20 && found.verdict.property == OCTO_PROPERTY_NONE; seed++) {
        const struct octo_sim_options options = options_of(seed, 3);
        octo_plan_free(&plan);
        octo_plan_record(&plan);
        struct octo_world *const world = world_make(&options, NULL);
        found = run(world);
        octo_plan_record_end(&plan, world);
        octo_plan_record(NULL);
    }
    cr_assert_str_eq(octo_property_text(found.verdict.property), "no-lost-write");

    const struct octo_sim_result replayed = run(world_make(&plan.options, &plan));
    cr_assert_eq(replayed.hash, found.hash);
    cr_assert_str_eq(replayed.verdict.why, found.verdict.why);
    octo_plan_free(&plan);
}

Test(engine, a_cluster_that_does_not_come_to_rest_violates_liveness)
{
    const struct octo_sim_options options = options_of(1, 3);

    defect = DEFECT_NO_GOSSIP;
    const struct octo_sim_result result = run(world_make(&options, NULL));
    cr_assert_eq(result.verdict.property, OCTO_PROPERTY_LIVENESS);
    cr_assert_not_null(strstr(result.verdict.why, "n2 has other counts than n1"), "%s",
                       result.verdict.why);
}

static void line_check(void *context, uint64_t event, const char *text)
{
    (void)event;
    if (strstr(text, " gossip ") == NULL)
        return;
    cr_assert_eq(strstr(text, " gossip ") - text, 37, "%s", text);
    *(uint32_t *)context += strstr(text, " n15 -    - ") != NULL;
}

Test(engine, its_trace_has_fixed_columns_and_does_not_change_the_run)
{
    const struct octo_sim_options options = options_of(2, OCTO_SIM_NODES_MAX);
    struct octo_world *const world = world_make(&options, NULL);
    uint32_t lines = 0;

    octo_world_watch(world, &(struct octo_watch){&lines, line_check});
    cr_assert_eq(run(world).hash, run(world_make(&options, NULL)).hash);
    cr_assert_gt(lines, 0);
}
