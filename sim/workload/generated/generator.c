#include "sim/workload/generated/generator.h"

#include "sim/world/world.h"

#define US            1000ull
#define GAP_MIN_NS    (5 * OCTO_MS) /* Faster clients would have no time between their bursts. */
#define BURST_GAP_NS  (500 * US)
#define HOLD_MAX_NS   (500 * OCTO_MS)
#define SETTLE_NS     (500 * OCTO_MS)   /* A move starts a process, so a client stays this long. */
#define WANDER_NS     (8 * OCTO_SECOND) /* It moves without a reason about this often. */
#define REFUSALS_MAX  4u
#define PROBES_A_NODE 4u
#define REVISIT_PART  16u /* This part of the time has passed at the second visit of a node. */

/* These are details of DRAWING decisions. */
enum {
    ITEM_OPERATIONS = 224,
    ITEM_BURST,
    ITEM_TOGETHER,
    ITEM_SPREAD,
    ITEM_WRITES,
    ITEM_PARTS,
    ITEM_KEYS,
    ITEM_KEY_WRITES,
    ITEM_SKEWED,
    ITEM_FIRST_NODE,
    ITEM_ROLE,
};

/* An operation has a decision for each of these. */
enum choice { CHOICE_OPERATION, CHOICE_AFTERWARDS };

static uint64_t client_decide(const struct generator *generator, struct octo_world *world,
                              uint32_t client, enum choice choice)
{
    const struct octo_key key = {.purpose = OCTO_DECIDE_CLIENT_COMMAND,
                                 .actor = (uint8_t)(OCTO_ACTOR_CLIENT + client),
                                 .identity = {choice, generator->clients[client].sequence}};

    return world_decide(world, &key);
}

/* These two take their result from the bits of a decision, and leave other bits there. */
static uint64_t below(uint64_t *bits, uint64_t bound)
{
    *bits = octo_mix(*bits + OCTO_SPLITMIX_STEP);
    return octo_range(*bits, bound);
}

static bool chance(uint64_t *bits, uint32_t ppm)
{
    return below(bits, 1000000) < ppm;
}

static bool allows(const struct generator *generator, enum generated_function function)
{
    return (generator->settings.functions >> function & 1) != 0;
}

static uint32_t targets_of(const struct generator_settings *settings,
                           const struct octo_world *world)
{
    const uint32_t targets = settings->nodes & roles_in_service(world);

    octo_assert(targets != 0);
    return targets;
}

/* ---- The shape of the load ------------------------------------------------------------------- */

/* At most a third of the clients only read, or one of two. Consumers would keep a queue so short
 * that it has nothing to lose, so seeds that mostly enqueue have none. */
static enum generator_role role_draw(const struct generator *generator, struct octo_world *world,
                                     uint32_t client)
{
    const struct generator_settings *const settings = &generator->settings;
    const uint32_t readers = settings->clients == 2 ? 1 : settings->clients / 3;
    uint64_t bits = swarm_bits(world, ITEM_ROLE, client);

    if (client < settings->clients - readers || settings->kind == GENERATED_LOCK ||
        (settings->kind == GENERATED_QUEUE && generator->write_ppm > 600000) ||
        !chance(&bits, settings->clients == 2 ? 400000 : 750000))
        return ROLE_MIXED;
    return chance(&bits, 700000) ? ROLE_FOLLOWER : ROLE_READER;
}

void generator_redraw(struct generator *generator, struct octo_world *world)
{
    const struct generator_settings *const settings = &generator->settings;
    const bool lists = settings->kind == GENERATED_LIST_APPEND;
    const bool bank = settings->kind == GENERATED_BANK;
    const bool keyed = lists || bank || settings->kind == GENERATED_REGISTER;
    const uint64_t operations = swarm_scaled(world, ITEM_OPERATIONS, 200, 1600);

    generator->burst = (uint32_t)swarm_between(world, ITEM_BURST, 1, 4);
    generator->period_ns = settings->time_ns * settings->clients * generator->burst / operations;
    generator->period_ns = octo_max_u64(generator->period_ns, generator->burst * GAP_MIN_NS);
    generator->period_ns = octo_min_u64(generator->period_ns, OCTO_SECOND);
    generator->period_ns =
        octo_max_u64(generator->period_ns, settings->gap_ns * settings->clients * generator->burst);
    generator->spread_ns = swarm_chance(world, ITEM_TOGETHER, 800000)
                               ? swarm_scaled(world, ITEM_SPREAD, 20 * US, 2 * OCTO_MS)
                               : 0;
    generator->write_ppm = (uint32_t)(keyed ? swarm_between(world, ITEM_WRITES, 300000, 700000)
                                            : swarm_between(world, ITEM_WRITES, 500000, 900000));
    if (allows(generator, FUNCTION_REMOVE) || allows(generator, FUNCTION_DELETE_KEY))
        generator->remove_ppm =
            100000 + (uint32_t)octo_range(swarm_bits(world, ITEM_WRITES, 1), 300000);
    generator->parts_max = (uint32_t)swarm_between(world, ITEM_PARTS, 3, 6);
    generator->key_count =
        (uint32_t)swarm_scaled(world, ITEM_KEYS, lists || bank ? 2 : 1, GENERATOR_KEYS_MAX);
    generator->key_writes = (uint32_t)swarm_scaled(world, ITEM_KEY_WRITES, 8, 32);
    generator->abandoned = 0;
    generator->skewed = swarm_chance(world, ITEM_SKEWED, 500000);
    for (uint32_t i = 0; i < generator->key_count; i++)
        generator->keys[i] = (struct generator_key){.key = ++generator->last_key};
    for (uint32_t i = 0; i < settings->clients; i++)
        generator->clients[i].role = role_draw(generator, world, i);
}

void generator_init(struct generator *generator, struct octo_world *world,
                    const struct generator_settings *settings)
{
    const uint32_t targets = targets_of(settings, world);
    const uint64_t first_node = swarm_between(world, ITEM_FIRST_NODE, 1, host_count(targets));

    octo_assert(settings->clients <= GENERATOR_CLIENTS_MAX);
    *generator = (struct generator){.settings = *settings};
    for (uint32_t i = 0; i < settings->clients; i++)
        generator->clients[i].node = nodes_nth(targets, first_node + i);
    if (generator_writes(generator)) {
        for (uint32_t i = settings->clients; i < host_count(targets); i++)
            generator->unvisited |= 1u << nodes_nth(targets, first_node + i);
    }
    generator->silent = generator->unvisited;
    generator_redraw(generator, world);
}

/* ---- Operations ------------------------------------------------------------------------------ */

static const enum generated_function reading[] = {
    [GENERATED_REGISTER] = FUNCTION_READ,   [GENERATED_SET] = FUNCTION_READ_SET,
    [GENERATED_LIST_APPEND] = FUNCTION_TXN, [GENERATED_LOG] = FUNCTION_POLL,
    [GENERATED_QUEUE] = FUNCTION_DEQUEUE,   [GENERATED_LOCK] = FUNCTION_ACQUIRE,
    [GENERATED_BANK] = FUNCTION_BALANCES};
static const enum generated_function writing[] = {
    [GENERATED_REGISTER] = FUNCTION_WRITE,  [GENERATED_SET] = FUNCTION_ADD,
    [GENERATED_LIST_APPEND] = FUNCTION_TXN, [GENERATED_LOG] = FUNCTION_SEND,
    [GENERATED_QUEUE] = FUNCTION_ENQUEUE,   [GENERATED_LOCK] = FUNCTION_ACQUIRE,
    [GENERATED_BANK] = FUNCTION_TRANSFER};

bool generator_writes(const struct generator *generator)
{
    return allows(generator, writing[generator->settings.kind]) || allows(generator, FUNCTION_CAS);
}

/* A dequeue without an answer would excuse a loss, so the probes of a queue write. */
bool generator_probes_write(const struct generator *generator)
{
    const enum generated_kind kind = generator->settings.kind;

    return allows(generator, writing[kind]) &&
           (kind == GENERATED_QUEUE || kind == GENERATED_LOCK || !allows(generator, reading[kind]));
}

/* Any account may be empty, so these take turns. No two of them cancel each other. */
static struct generated_op small_transfer(int64_t turn)
{
    const int64_t from = turn % GENERATED_ACCOUNTS;
    struct generated_op op = generated_op_of(FUNCTION_TRANSFER, 0, from == 0 ? 2 : 1);

    op.from = from;
    op.to = from == 0 ? 1 : 0;
    return op;
}

static struct generated_op write_of(const struct generator *generator, int64_t value)
{
    const enum generated_function function = writing[generator->settings.kind];
    struct generated_op op =
        generated_op_of(allows(generator, function) ? function : FUNCTION_CAS, 0, value);

    op.parts[0].writes = function != FUNCTION_ACQUIRE;
    return function == FUNCTION_TRANSFER ? small_transfer(value) : op;
}

struct generated_op generator_write(struct generator *generator)
{
    octo_assert(generator_writes(generator));
    return write_of(generator, GENERATED_VALUE_LIMIT + ++generator->probes);
}

/* Some stores cannot read before their first write, so every fourth probe writes. */
struct generated_op generator_probe(struct generator *generator, const struct octo_world *world,
                                    uint32_t client, uint32_t attempt)
{
    const enum generated_kind kind = generator->settings.kind;
    const uint32_t targets = targets_of(&generator->settings, world);
    const uint32_t before = host_count(targets & ((1u << generator->clients[client].node) - 1));
    const uint32_t moves =
        generator->settings.clients < host_count(targets) ? attempt / PROBES_A_NODE : 0;
    const bool writes =
        generator_probes_write(generator) ||
        (allows(generator, writing[kind]) && attempt % PROBES_A_NODE == PROBES_A_NODE - 1);
    struct generated_op op =
        writes ? generator_write(generator) : generated_op_of(reading[kind], 0, 0);

    op.node = nodes_nth(targets, before + moves);
    return op;
}

static struct generator_key *key_choose(struct generator *generator, uint64_t *bits)
{
    uint32_t slot = generator->skewed ? 0 : (uint32_t)below(bits, generator->key_count);

    while (generator->skewed && slot + 1 < generator->key_count && chance(bits, 500000))
        slot++;
    struct generator_key *const key = &generator->keys[slot];
    if (key->writes >= generator->key_writes)
        *key = (struct generator_key){.key = ++generator->last_key};
    return key;
}

static struct generated_part part_choose(struct generator *generator, bool writes, uint64_t *bits,
                                         int64_t *latest)
{
    struct generator_key *const key = key_choose(generator, bits);

    *latest = key->value;
    key->writes += writes;
    return (struct generated_part){writes, key->key, writes ? ++generator->last_value : 0, 0};
}

static struct generated_op transaction_choose(struct generator *generator, bool may_write,
                                              uint64_t *bits)
{
    struct generated_op op = {.function = FUNCTION_TXN,
                              .count = 1 + (uint32_t)below(bits, generator->parts_max)};
    int64_t latest;

    for (uint32_t i = 0; i < op.count; i++)
        op.parts[i] =
            part_choose(generator, may_write && chance(bits, generator->write_ppm), bits, &latest);
    return op;
}

/* A workload without such a function takes no bits for it. */
static bool removes(const struct generator *generator, uint64_t *bits)
{
    return generator->remove_ppm != 0 && chance(bits, generator->remove_ppm);
}

/* Most compare-and-sets expect the latest value, so that many succeed. */
static struct generated_op register_choose(struct generator *generator, bool writes, uint64_t *bits)
{
    struct generated_op op = {.function = writes ? FUNCTION_WRITE : FUNCTION_READ, .count = 1};

    op.parts[0] = part_choose(generator, writes, bits, &op.expected);
    if (writes && op.expected != 0 && removes(generator, bits))
        return generated_op_of(FUNCTION_DELETE_KEY, op.parts[0].key, 0);
    if (writes && allows(generator, FUNCTION_CAS) &&
        (!allows(generator, FUNCTION_WRITE) || (op.expected != 0 && chance(bits, 400000))))
        op.function = FUNCTION_CAS;
    if (op.expected > 1 && chance(bits, 100000))
        op.expected--;
    return op;
}

/* Most amounts are small, so that they succeed. Two of the others can overdraw an account. */
static struct generated_op transfer_choose(const struct generator *generator, uint64_t *bits)
{
    static_assert(GENERATOR_KEYS_MAX <= GENERATED_ACCOUNTS, "the keys in use are accounts");
    const uint64_t accounts = generator->key_count, from = below(bits, accounts);
    const uint64_t most = chance(bits, 200000) ? GENERATED_BALANCE : GENERATED_BALANCE / 5;
    struct generated_op op = generated_op_of(FUNCTION_TRANSFER, 0, 1 + (int64_t)below(bits, most));

    op.from = (int64_t)from;
    op.to = (int64_t)((from + 1 + below(bits, accounts - 1)) % accounts);
    return op;
}

/* Each abandoned element costs the start of a process, so they become rarer. */
static bool abandons(const struct generator *generator, uint64_t *bits)
{
    return allows(generator, FUNCTION_ABANDON) &&
           chance(bits, 250000 / (1 + 2 * generator->abandoned));
}

static struct generated_op op_choose(struct generator *generator, struct generator_client *client,
                                     uint64_t *bits)
{
    const enum generated_kind kind = generator->settings.kind;
    const bool can_write = (generator->settings.functions & ~(1u << reading[kind])) != 0;
    const bool writes =
        !allows(generator, reading[kind]) ||
        (can_write && client->role == ROLE_MIXED && chance(bits, generator->write_ppm));

    if (kind == GENERATED_LIST_APPEND)
        return transaction_choose(generator, client->role == ROLE_MIXED, bits);
    if (kind == GENERATED_REGISTER)
        return register_choose(generator, writes, bits);
    if (writes && kind == GENERATED_BANK)
        return transfer_choose(generator, bits);
    if (!writes && abandons(generator, bits))
        return generated_op_of(FUNCTION_ABANDON, 0, 0);
    if (writes && client->removable_count > 0 && client->removable_at == client->node &&
        removes(generator, bits))
        return generated_op_of(FUNCTION_REMOVE, 0, client->removable[--client->removable_count]);
    if (writes && kind != GENERATED_LOCK)
        return generated_op_of(writing[kind], 0, ++generator->last_value);
    /* A log has to keep its old records too, so some polls start again. */
    return generated_op_of(reading[kind], 0, chance(bits, 20000) ? 0 : client->offset);
}

/* Returns the node that is visited next, or 0. */
static octo_node_id visit_choose(struct generator *generator, const struct octo_world *world)
{
    if (generator->revisit_at == 0)
        generator->revisit_at = world->now + generator->settings.time_ns / REVISIT_PART;
    if (world->now >= generator->revisit_at) {
        generator->unvisited |= generator->silent;
        generator->silent = 0;
    }
    generator->unvisited &= roles_in_service(world);
    const octo_node_id id = generator->unvisited != 0 ? nodes_nth(generator->unvisited, 0) : 0;
    generator->unvisited &= ~(1u << id);
    return id;
}

static struct generated_op visit_of(struct generator *generator, octo_node_id id)
{
    struct generated_op op = generator_probes_write(generator)
                                 ? write_of(generator, ++generator->last_value)
                                 : generated_op_of(reading[generator->settings.kind], 0, 0);

    op.node = id;
    return op;
}

struct generated_op generator_next(struct generator *generator, struct octo_world *world,
                                   uint32_t number, bool holds)
{
    struct generator_client *const client = &generator->clients[number];

    client->sequence++;
    client->began = world->now;
    const octo_node_id visited = holds ? 0 : visit_choose(generator, world);
    if (visited != 0)
        return visit_of(generator, visited);
    uint64_t bits = client_decide(generator, world, number, CHOICE_OPERATION);
    struct generated_op op =
        holds ? generated_op_of(FUNCTION_RELEASE, 0, 0) : op_choose(generator, client, &bits);
    if (client->follows != 0 && !op.parts[0].writes)
        op.parts[0].key = client->follows;
    client->follows = 0;
    client->node = nodes_next(targets_of(&generator->settings, world), client->node - 1);
    op.node = client->node;
    return op;
}

/* ---- After an operation ---------------------------------------------------------------------- */

static void values_learn(struct generator *generator, struct generator_client *client,
                         const struct generated_op *op, const struct answer *answer)
{
    generator->abandoned += op->function == FUNCTION_ABANDON && answer->count > 0;
    if (op->function == FUNCTION_POLL && answer->count > 0) {
        const int64_t last = answer->numbers[answer->count - (answer->type == ANSWER_OK ? 2 : 1)];
        client->offset = last + (answer->type == ANSWER_OK && last < GENERATED_NUMBER_MAX);
    }
    if (generator->settings.kind != GENERATED_REGISTER || answer->type != ANSWER_OK)
        return;
    const int64_t value = answer->count > 0 ? answer->numbers[0] : op->parts[0].value;
    for (uint32_t i = 0; i < generator->key_count; i++) {
        if (generator->keys[i].key == op->parts[0].key && value >= 0 &&
            value < GENERATED_VALUE_LIMIT)
            generator->keys[i].value = value;
    }
}

/* The remove of a new element races with its replication, and that of an old one has to reach
 * files that have been compacted. The values of probes do not fit into a plan. */
static void removable_choose(struct generator_client *client, const struct generated_op *op,
                             const struct answer *answer, uint64_t *bits)
{
    int64_t newest = 0;

    for (size_t i = 0; i < answer->count; i++) {
        if (answer->numbers[i] > newest && answer->numbers[i] < GENERATED_VALUE_LIMIT)
            newest = answer->numbers[i];
    }
    client->removable_at = op->node;
    client->removable_count = 0;
    for (uint32_t i = 0; i < GENERATOR_REMOVABLE_MAX && newest != 0; i++) {
        const int64_t value =
            chance(bits, 150000) ? newest : answer->numbers[below(bits, answer->count)];
        bool is_new = value > 0 && value <= newest;
        for (uint32_t k = 0; k < client->removable_count; k++)
            is_new &= client->removable[k] != value;
        if (is_new)
            client->removable[client->removable_count++] = value;
    }
}

/* A follower reads at most about as often as all writers write. */
static void followers_wake(struct generator *generator, const struct octo_world *world,
                           const struct generated_op *op)
{
    const octo_time_ns gap = generator->period_ns / generator->burst / generator->settings.clients;
    uint32_t part = op->count - 1;

    while (!op->parts[part].writes)
        part--;
    for (uint32_t i = 0; i < generator->settings.clients; i++) {
        struct generator_client *const client = &generator->clients[i];
        if (client->role != ROLE_FOLLOWER || world->now < client->began + gap)
            continue;
        if (client->node == op->node && host_count(targets_of(&generator->settings, world)) > 1) {
            client->refusals++;
            continue;
        }
        client->refusals = 0;
        client->follows = op->parts[part].key;
        client->due = octo_min_u64(client->due, world->now);
    }
}

/* A writer looks for a node that takes its writes. Readers stay, even if their node is cut off,
 * because that is where stale reads come from. A follower only leaves the node of the writers. */
static void node_choose(const struct generator *generator, const struct octo_world *world,
                        struct generator_client *client, bool lost, uint64_t *bits)
{
    const bool impatient = generator->settings.impatient;
    const uint32_t targets = targets_of(&generator->settings, world);
    const octo_time_ns stay =
        impatient ? SETTLE_NS / 4 : SETTLE_NS << octo_min_u64(client->moves, 3);
    const bool refused =
        client->refusals >= (impatient ? 1 : REFUSALS_MAX) && world->now >= client->moved + stay;
    const bool wanders = below(bits, WANDER_NS * generator->burst) < generator->period_ns;

    if (lost ? client->role == ROLE_MIXED || impatient || chance(bits, 250000) : refused)
        client->node = nodes_next(targets, client->node);
    else if (wanders)
        client->node = nodes_nth(targets, below(bits, host_count(targets)));
    else
        return;
    client->moved = world->now;
    client->moves++;
    client->refusals = 0;
}

static octo_time_ns due_choose(const struct generator *generator, const struct octo_world *world,
                               const struct generator_client *client, bool holds, uint64_t *bits)
{
    const octo_time_ns period = generator->period_ns;

    if (holds)
        return world->now + below(bits, octo_min_u64(period, HOLD_MAX_NS));
    if (client->sequence % generator->burst != 0)
        return world->now + below(bits, BURST_GAP_NS);
    if (generator->spread_ns != 0)
        return (world->now / period + 1) * period + below(bits, generator->spread_ns);
    return world->now + below(bits, 2 * period);
}

void generator_ended(struct generator *generator, struct octo_world *world, uint32_t number,
                     const struct generated_op *op, const struct answer *answer, bool lost)
{
    struct generator_client *const client = &generator->clients[number];
    const bool ok = answer->type == ANSWER_OK, writes = generated_op_writes(op);
    uint64_t bits = client_decide(generator, world, number, CHOICE_AFTERWARDS);

    values_learn(generator, client, op, answer);
    if (ok && op->function == FUNCTION_READ_SET && allows(generator, FUNCTION_REMOVE))
        removable_choose(client, op, answer, &bits);
    if (ok && writes)
        followers_wake(generator, world, op);
    if (writes || generator->settings.kind == GENERATED_LOCK || generator->settings.impatient) {
        client->refusals = ok ? 0 : client->refusals + 1;
        client->moves = ok ? 0 : client->moves;
    }
    generator->silent &= ~((uint32_t)ok << op->node);
    if (lost && world->now >= generator->revisit_at) /* Timeouts must not take the whole run. */
        generator->unvisited = generator->silent = 0;
    if (op->node == client->node || op->function == FUNCTION_RELEASE)
        node_choose(generator, world, client, lost, &bits);
    client->due =
        due_choose(generator, world, client, ok && op->function == FUNCTION_ACQUIRE, &bits);
    if (!ok && generator->settings.impatient)
        client->due = octo_min_u64(client->due, world->now + GENERATOR_RETRY_NS);
    if (generator->unvisited != 0)
        client->due = world->now;
}

/* ---- Aimed operations ------------------------------------------------------------------------ */

int64_t generator_fresh_key(struct generator *generator)
{
    const enum generated_kind kind = generator->settings.kind;

    return kind == GENERATED_LIST_APPEND || kind == GENERATED_REGISTER ? ++generator->last_key : 0;
}

struct generated_op generator_aimed(struct generator *generator, struct octo_world *world,
                                    uint32_t number, struct generator_aim aim)
{
    struct generator_client *const client = &generator->clients[number];
    const enum generator_role role = client->role;
    const uint32_t write_ppm = generator->write_ppm;

    generator->write_ppm = 1000000;
    client->role = aim.writes ? ROLE_MIXED : ROLE_READER;
    client->node = aim.node;
    client->follows = aim.key;
    struct generated_op op = generator_next(generator, world, number, false);
    if (aim.key != 0 && (op.function == FUNCTION_TXN || op.function == FUNCTION_WRITE))
        op.parts[op.count - 1].key = aim.key;
    generator->write_ppm = write_ppm;
    client->role = role;
    return op;
}
