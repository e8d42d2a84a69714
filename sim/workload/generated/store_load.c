#include "sim/workload/generated/store_load.h"

#include "sim/scenario/programs.h"
#include "sim/world/world.h"

#define KEYS_MOST     128u
#define SIZE_MOST     65536u
#define CONTENT_BYTES (512u << 10) /* Each restart reads all of a store, so this limits it. */
#define GAP_NS        (2 * OCTO_MS)
#define IDLE_NS       (50 * OCTO_MS) /* Background threads get time to finish their work. */
#define IDLE_PPM      20000u
#define BURST_NS      (OCTO_MS / 8) /* Concurrent callers follow each other within this time. */

#define LARGE_PLACE 6u /* in a group; --verify searches at least the first eight seeds */
#define CALM_PLACE  2u /* It has the first long run. */
#define ODD_PERIOD  4u /* The last of so many seeds has odd inputs. */
#define FILL_WRITES 2100u
#define EMPTY_PPM   125000u
#define REPEAT_PPM  200000u

/* These are the details of its DRAWING decisions. */
enum { ITEM_SHAPE = 221, ITEM_OPERATION, ITEM_FILL };

/* These two take their result from random bits, and leave other bits there. */
static uint64_t below(uint64_t *bits, uint64_t bound)
{
    *bits = octo_mix(*bits + OCTO_SPLITMIX_STEP);
    return octo_range(*bits, bound);
}

static bool chance(uint64_t *bits, uint32_t ppm)
{
    return below(bits, 1000000) < ppm;
}

/* Each doubling is equally likely. */
static uint64_t scaled(uint64_t *bits, uint64_t least, uint64_t most)
{
    const uint64_t doublings = 64 - (uint64_t)__builtin_clzll(most / least);
    const uint64_t top = most >> below(bits, doublings);

    return top - below(bits, top / 2 + 1);
}

static bool allows(const struct store_load *load, enum generated_function function)
{
    return (load->functions >> function & 1) != 0;
}

static bool is_odd(const struct store_load *load, enum odd_input input)
{
    return (load->odd_inputs >> input & 1) != 0;
}

static uint32_t place_of(const struct octo_sim_options *options)
{
    return (uint32_t)((options->seed - 1) % PROGRAMS_GROUP_SEEDS);
}

uint32_t store_load_length(const struct octo_sim_options *options)
{
    static const uint16_t lengths[PROGRAMS_GROUP_SEEDS] = {32, 100, 400, 60,  250, 150, 200, 60,
                                                           40, 120, 300, 800, 200, 80,  120, 250};

    return lengths[place_of(options)];
}

bool store_load_is_large(const struct octo_sim_options *options)
{
    return place_of(options) == LARGE_PLACE;
}

bool store_load_is_calm(const struct octo_sim_options *options)
{
    const struct programs *const programs = programs_of(options);
    bool is_calm = programs->workload == GENERATED_STORE && programs->concurrency > 1 &&
                   place_of(options) == CALM_PLACE && !programs->is_trial &&
                   options->io_error_ppm == 0;

    for (enum octo_fault kind = 0; kind < OCTO_FAULT_COUNT; kind++)
        is_calm &= options->tuning.kinds[kind] != OCTO_SIM_KIND_ON;
    for (uint32_t kind = 0; kind < PROGRAMS_FAULT_COUNT; kind++)
        is_calm &= programs->cluster.faults[kind].kind != OCTO_SIM_KIND_ON;
    return is_calm;
}

/* The groups take turns. One has thousands of keys, which come in rising, falling or scattered
 * order. They have small values and few scans, because each restart reads them all. The other
 * overwrites a few keys with megabytes. Its first process gets no `compact`, which would replace
 * those before any recovery has read them. */
static void large_draw(struct store_load *load, uint64_t group, uint64_t *bits)
{
    if (group % 2 != 0) {
        load->fill.writes = FILL_WRITES;
        load->compacts_later = true;
        load->key_count = (uint32_t)scaled(bits, 16, KEYS_MOST);
        load->size_most = scaled(bits, 1024, 4096);
        load->size_least = load->size_most / 8;
        return;
    }
    load->key_count = FILL_WRITES * (allows(load, FUNCTION_BATCH) ? 2 : 1);
    const uint32_t steps[] = {1, load->key_count - 1, 1013}; /* None shares a factor with it. */
    load->fill = (struct store_fill){.writes = load->key_count, .step = steps[group / 2 % 3]};
    load->size_most = scaled(bits, 16, 64);
    load->size_least = 2;
    load->scan_ppm /= 8;
    load->read_ppm /= allows(load, FUNCTION_GET) ? 1 : 16;
    load->compact_ppm /= 4;
}

/* The short run is that of a sweep, so it has some of everything. */
void store_load_draw(struct store_load *load, struct octo_world *world, uint32_t callers)
{
    const struct octo_sim_options *const options = &world->options;
    const uint32_t place = place_of(options);
    const bool is_short = place == 0;
    uint64_t bits = swarm_bits(world, ITEM_SHAPE, 0);

    *load = (struct store_load){
        .functions = programs_of(options)->functions,
        .odd_inputs = place % ODD_PERIOD == ODD_PERIOD - 1 ? programs_of(options)->odd_inputs : 0,
        .length = store_load_length(options),
        .scan_ppm = 150000,
        .callers = callers};
    load->key_count = is_short ? 6 : (uint32_t)scaled(&bits, 4, KEYS_MOST);
    load->size_most =
        is_short ? 20000
                 : scaled(&bits, 64, octo_min_u64(SIZE_MOST, 2 * CONTENT_BYTES / load->key_count));
    load->size_least = is_short ? 64 : scaled(&bits, 2, load->size_most / 4);
    load->parts_most = is_short ? 4 : (uint32_t)scaled(&bits, 4, GENERATED_PARTS_MAX);
    load->read_ppm = is_short ? 100000 : 100000 + (uint32_t)below(&bits, 300000);
    load->delete_ppm = is_short ? 200000 : 50000 + (uint32_t)below(&bits, 350000);
    load->compact_ppm = is_short                ? 100000
                        : chance(&bits, 300000) ? 0
                                                : (uint32_t)scaled(&bits, 10000, 100000);
    load->sync_ppm = is_short ? 200000 : (uint32_t)scaled(&bits, 50000, 400000);
    load->reopen_ppm = is_short || chance(&bits, 500000) ? 0 : 3000000 / load->length;
    load->patience = (uint32_t)scaled(&bits, 2, 16);
    if (store_load_is_large(options))
        large_draw(load, (options->seed - 1) / PROGRAMS_GROUP_SEEDS, &bits);
}

static int64_t key_choose(const struct store_load *load, uint64_t *bits)
{
    const int64_t key = 1 + (int64_t)below(bits, load->key_count);

    return is_odd(load, ODD_LONG_KEYS) && key % 3 != 1 ? GENERATED_VALUE_LIMIT + key : key;
}

static struct generated_part change_choose(struct store_load *load, bool deletes, uint64_t *bits)
{
    struct generated_part part = {.writes = true, .key = key_choose(load, bits)};

    if (!deletes && is_odd(load, ODD_EMPTY_VALUES) && chance(bits, EMPTY_PPM)) {
        part.value = GENERATED_EMPTY;
    } else if (!deletes) {
        part.value = ++load->last_value;
        part.size = (int64_t)scaled(bits, load->size_least, load->size_most) - 1;
    }
    return part;
}

/* The keys of a batch usually differ, because stores disagree about the order of its parts. */
static struct generated_op batch_choose(struct store_load *load, uint64_t *bits)
{
    struct generated_op op = {.function = FUNCTION_BATCH};

    for (uint64_t left = 2 + below(bits, load->parts_most - 1); left > 0; left--) {
        struct generated_part part = change_choose(load, chance(bits, load->delete_ppm), bits);
        uint32_t at = 0;
        if (op.count > 0 && is_odd(load, ODD_REPEATED_KEYS) && chance(bits, REPEAT_PPM)) {
            part.key = op.parts[below(bits, op.count)].key;
            at = op.count;
        }
        while (at < op.count && op.parts[at].key != part.key)
            at++;
        op.parts[at] = part;
        op.count += at == op.count;
    }
    return op;
}

static struct generated_op op_choose(struct store_load *load, uint64_t *bits)
{
    if (load->last_value > 0 && allows(load, FUNCTION_SYNC) && chance(bits, load->sync_ppm))
        return generated_op_of(FUNCTION_SYNC, 0, 0);
    if (load->last_value > 0 && allows(load, FUNCTION_COMPACT) && !load->compacts_later &&
        chance(bits, load->compact_ppm))
        return generated_op_of(FUNCTION_COMPACT, 0, 0);
    if (chance(bits, load->read_ppm))
        return allows(load, FUNCTION_GET) &&
                       !(allows(load, FUNCTION_SCAN) && chance(bits, load->scan_ppm))
                   ? generated_op_of(FUNCTION_GET, key_choose(load, bits), 0)
                   : generated_op_of(FUNCTION_SCAN, 0, 0);
    if (allows(load, FUNCTION_BATCH) && chance(bits, 350000))
        return batch_choose(load, bits);
    const bool deletes = allows(load, FUNCTION_DELETE) && chance(bits, load->delete_ppm);
    struct generated_op op = generated_op_of(deletes ? FUNCTION_DELETE : FUNCTION_PUT, 0, 0);
    op.parts[0] = change_choose(load, deletes, bits);
    return op;
}

struct generated_op store_load_fill(struct store_load *load, struct octo_world *world)
{
    struct store_fill *const fill = &load->fill;
    uint64_t bits = swarm_bits(world, ITEM_FILL, fill->written);
    const bool batches = fill->step != 0 && allows(load, FUNCTION_BATCH) && chance(&bits, 750000);
    const bool deletes =
        fill->step == 0 && allows(load, FUNCTION_DELETE) && chance(&bits, load->delete_ppm);
    struct generated_op op = {.function = batches   ? FUNCTION_BATCH
                                          : deletes ? FUNCTION_DELETE
                                                    : FUNCTION_PUT};

    for (; op.count < (batches ? GENERATED_PARTS_MAX : 1) && store_load_fills(load); op.count++) {
        op.parts[op.count] = change_choose(load, deletes, &bits);
        if (fill->step != 0)
            op.parts[op.count].key = 1 + (int64_t)fill->written * fill->step % load->key_count;
        fill->written++;
    }
    return op;
}

struct generated_op store_load_next(struct store_load *load, struct octo_world *world,
                                    uint32_t refusals, bool may_reopen, octo_time_ns *gap_ns)
{
    uint64_t bits = swarm_bits(world, ITEM_OPERATION, load->sequence++);
    const bool idles = chance(&bits, IDLE_PPM);

    *gap_ns = below(&bits, idles ? IDLE_NS : GAP_NS);
    /* The pace stays the same, so that a run meets as many faults. */
    if (load->callers > 1 && !idles)
        *gap_ns = below(&bits, load->callers) == 0 ? *gap_ns * load->callers
                                                   : below(&bits, BURST_NS) >> below(&bits, 8);
    if (may_reopen && (chance(&bits, load->reopen_ppm) || refusals >= load->patience ||
                       load->sequence == load->length - load->length / 4))
        return generated_op_of(FUNCTION_REOPEN, 0, 0);
    return op_choose(load, &bits);
}
