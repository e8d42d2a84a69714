#include "sim/workload/generated/store_load.h"

#include "sim/scenario/programs.h"
#include "sim/world/world.h"

#define KEYS_MOST     128u
#define SIZE_MOST     65536u
#define CONTENT_BYTES (512u << 10) /* Each restart reads all of a store, so this limits it. */
#define GAP_NS        (2 * OCTO_MS)
#define IDLE_NS       (50 * OCTO_MS) /* Background threads get time to finish their work. */
#define IDLE_PPM      20000u

/* These are the details of its DRAWING decisions. */
enum { ITEM_SHAPE = 221, ITEM_OPERATION };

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

uint32_t store_load_length(uint64_t seed)
{
    static const uint16_t lengths[PROGRAMS_GROUP_SEEDS] = {32, 100, 400, 60,  250, 150, 800, 60,
                                                           40, 120, 300, 500, 200, 80,  120, 250};

    return lengths[(seed - 1) % PROGRAMS_GROUP_SEEDS];
}

/* The short run is that of a sweep, so it has some of everything. */
void store_load_draw(struct store_load *load, struct octo_world *world, uint32_t functions)
{
    const bool is_short = (world->options.seed - 1) % PROGRAMS_GROUP_SEEDS == 0;
    uint64_t bits = swarm_bits(world, ITEM_SHAPE, 0);

    *load = (struct store_load){.functions = functions,
                                .length = store_load_length(world->options.seed)};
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
}

static struct generated_part change_choose(struct store_load *load, bool deletes, uint64_t *bits)
{
    struct generated_part part = {.writes = true, .key = 1 + (int64_t)below(bits, load->key_count)};

    if (!deletes) {
        part.value = ++load->last_value;
        part.size = (int64_t)scaled(bits, load->size_least, load->size_most) - 1;
    }
    return part;
}

/* The keys of a batch differ, because stores disagree about the order of its parts. */
static struct generated_op batch_choose(struct store_load *load, uint64_t *bits)
{
    struct generated_op op = {.function = FUNCTION_BATCH};

    for (uint64_t left = 2 + below(bits, load->parts_most - 1); left > 0; left--) {
        const struct generated_part part =
            change_choose(load, chance(bits, load->delete_ppm), bits);
        uint32_t at = 0;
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
    if (load->last_value > 0 && allows(load, FUNCTION_COMPACT) && chance(bits, load->compact_ppm))
        return generated_op_of(FUNCTION_COMPACT, 0, 0);
    if (chance(bits, load->read_ppm))
        return allows(load, FUNCTION_GET) && !(allows(load, FUNCTION_SCAN) && chance(bits, 150000))
                   ? generated_op_of(FUNCTION_GET, 1 + (int64_t)below(bits, load->key_count), 0)
                   : generated_op_of(FUNCTION_SCAN, 0, 0);
    if (allows(load, FUNCTION_BATCH) && chance(bits, 350000))
        return batch_choose(load, bits);
    const bool deletes = allows(load, FUNCTION_DELETE) && chance(bits, load->delete_ppm);
    struct generated_op op = generated_op_of(deletes ? FUNCTION_DELETE : FUNCTION_PUT, 0, 0);
    op.parts[0] = change_choose(load, deletes, bits);
    return op;
}

struct generated_op store_load_next(struct store_load *load, struct octo_world *world,
                                    uint32_t refusals, bool may_reopen, octo_time_ns *gap_ns)
{
    uint64_t bits = swarm_bits(world, ITEM_OPERATION, load->sequence++);
    const bool idles = chance(&bits, IDLE_PPM);

    *gap_ns = below(&bits, idles ? IDLE_NS : GAP_NS);
    if (may_reopen && (chance(&bits, load->reopen_ppm) || refusals >= load->patience ||
                       load->sequence == load->length - load->length / 4))
        return generated_op_of(FUNCTION_REOPEN, 0, 0);
    return op_choose(load, &bits);
}
