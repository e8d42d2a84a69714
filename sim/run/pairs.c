#include "sim/run/pairs.h"

#include "sim/machine/guard.h"
#include "sim/world/sampler.h"

struct recorder {
    struct sim_pairs *pairs;
    uint64_t counts[SIM_TRAIT_COUNT]; /* These are the counters when this interval began. */
    struct sim_traits previous;       /* These occurred in the interval before it. */
};

static void trait_add(struct sim_traits *traits, uint32_t trait)
{
    traits->words[trait / 64] |= 1ull << trait % 64;
}

static void fault_add(struct sim_traits *traits, const struct octo_world *world, uint32_t fault,
                      bool lasts)
{
    if (lasts && world->faults[fault] != 0)
        trait_add(traits, SIM_TRAIT_FAULTS + fault);
}

/* These faults are counted when they begin, but occur for as long as they are in effect. */
static struct sim_traits lasting_faults(const struct octo_world *world)
{
    static const struct {
        uint8_t action, fault;
    } scripted[] = {
        {OCTO_SIM_FILL, OCTO_FAULT_DISK_FULL},
        {OCTO_SIM_HANG, OCTO_FAULT_DISK_HUNG},
        {OCTO_SIM_FAIL, OCTO_FAULT_DISK_DEAD},
        {OCTO_SIM_SLOW, OCTO_FAULT_DISK_SLOW},
        {OCTO_SIM_CUT, OCTO_FAULT_PARTITION_SYMMETRIC},
        {OCTO_SIM_MUTE, OCTO_FAULT_PARTITION_ONE_WAY},
    };
    struct sim_traits traits = {{0}};
    const bool faulty = !world_healed(world);

    fault_add(&traits, world, world->schedule.partition_shape, world->schedule.partition_active);
    fault_add(&traits, world, world->permanent.fault, world->permanent.begun && !world->quiet);
    fault_add(&traits, world, OCTO_FAULT_CLOCK_OFFSET, true);
    fault_add(&traits, world, OCTO_FAULT_CLOCK_DRIFT, true);
    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        fault_add(&traits, world, OCTO_FAULT_PAUSE, world->hosts[id].paused);
        fault_add(&traits, world, OCTO_FAULT_DISK_FULL,
                  faulty && world->now < world->budget.full_until[id]);
        fault_add(&traits, world, OCTO_FAULT_DISK_SLOW,
                  faulty && world->now < world->budget.slow_until[id]);
    }
    for (uint32_t step = 0; step < world->options.tuning.step_count; step++) {
        for (size_t i = 0; i < sizeof scripted / sizeof scripted[0]; i++)
            fault_add(&traits, world, scripted[i].fault,
                      world->steps.whom[step] != 0 &&
                          world->options.tuning.steps[step].action == scripted[i].action);
    }
    return traits;
}

static void counted_add(struct recorder *recorder, const struct octo_world *world,
                        struct sim_traits *traits)
{
    uint64_t counts[SIM_TRAIT_COUNT] = {0};

    memcpy(counts + SIM_TRAIT_FAULTS, world->faults, sizeof world->faults);
    world_probes(world, counts + SIM_TRAIT_PROBES);
    guard_probes(world, counts + SIM_TRAIT_OWN_PROBES);
    if (world->engine->checks->result != NULL) { /* A user's engine counts its probes itself. */
        struct octo_sim_result result = {.hash = 0};
        guard_probes(world, result.own_marks);
        world->engine->checks->result(world, &result);
        memcpy(counts + SIM_TRAIT_OWN_PROBES, result.own_marks, sizeof result.own_marks);
    }
    for (uint32_t trait = SIM_TRAIT_FAULTS; trait < SIM_TRAIT_COUNT; trait++) {
        if (counts[trait] > recorder->counts[trait]) {
            recorder->counts[trait] = counts[trait];
            trait_add(traits, trait);
        }
    }
}

static octo_time_ns interval_end(void *context, const struct octo_world *world, octo_time_ns next)
{
    struct recorder *const recorder = context;
    const struct sim_traits lasting = lasting_faults(world);
    struct sim_traits current = lasting;

    current.words[0] |= recorder->pairs->features;
    counted_add(recorder, world, &current);
    for (uint32_t word = 0; word < SIM_TRAIT_WORDS; word++) {
        for (uint64_t rest = current.words[word]; rest != 0; rest &= rest - 1) {
            struct sim_traits *const met =
                &recorder->pairs->met[64 * word + (uint32_t)__builtin_ctzll(rest)];
            for (uint32_t i = 0; i < SIM_TRAIT_WORDS; i++)
                met->words[i] |= current.words[i] | recorder->previous.words[i];
        }
    }
    /* The clock skips intervals in which nothing is due. */
    const uint64_t interval = next / SIM_PAIRS_INTERVAL_NS;
    recorder->previous = interval == world->now / SIM_PAIRS_INTERVAL_NS + 1 ? current : lasting;
    return (interval + 1) * SIM_PAIRS_INTERVAL_NS;
}

void sim_pairs_run(struct sim_pairs *pairs, struct octo_world *world)
{
    struct recorder recorder = {.pairs = pairs};
    const struct world_sampler sampler = {interval_end, &recorder, SIM_PAIRS_INTERVAL_NS};

    /* A shared start does not count, because a run may begin at its end. */
    if (world->start.shared) {
        while (world->start.shared && octo_world_step(world)) {
        }
        counted_add(&recorder, world, &(struct sim_traits){{0}});
    }
    *pairs = (struct sim_pairs){.features = sim_features(world)};
    world_run_sampled(world, &sampler);
    (void)interval_end(&recorder, world, world->now);
}
