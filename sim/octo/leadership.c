/* Who leads, as whoever looks after the cluster has it: the leader is asked to hand over to one
 * node after the other, itself among them, or to whom it likes; nodes are asked to stand for
 * election in turn. And who answers reads: leaders by lease, followers by read index. Whether a
 * seed has any of it is a strike, and no part of the drawing: a plan over the calm base has none.
 */
#include "sim/world/world.h"

#define TRANSFERS 0u /* tokens of OCTO_ITEM_LEAD */
#define CAMPAIGNS 1u

#define EIGHTH_PPM      125000u
#define EACH_LEAST_NS   (200 * OCTO_MS)
#define EACH_MOST_NS    (2 * OCTO_SECOND)
#define DRIFT_LEAST_PPM 1000u
#define NEAR_READS_PPM  300000u

/* An eighth of the seeds, unless the scenario says so itself. With a stage some clocks break any
 * bound, and how often the lead may change is counted. */
static bool strikes(struct octo_world *world, enum octo_decision purpose, enum octo_tune tune,
                    uint64_t *bits)
{
    const struct octo_key key = {.purpose = (uint8_t)purpose};

    return world->options.faults == OCTO_SIM_FAULTS_SWARM && !world->stage.drawn &&
           !tuning_has(&world->options.tuning, tune) &&
           world_chance(world, &key, EIGHTH_PPM, false, bits);
}

void leadership_draw(struct octo_world *world)
{
    const uint64_t *values = world->options.tuning.values;
    struct octo_drawing *drawing = &world->drawing;
    uint64_t bits;

    drawing->lead_asked_ns[TRANSFERS] = values[OCTO_TUNE_TRANSFER_EACH];
    drawing->lead_asked_ns[CAMPAIGNS] = values[OCTO_TUNE_CAMPAIGN_EACH];
    drawing->near_reads_ppm = (uint32_t)values[OCTO_TUNE_FOLLOWER_READS];
    if (strikes(world, OCTO_DECIDE_TRANSFERS, OCTO_TUNE_TRANSFER_EACH, &bits)) {
        for (uint32_t what = TRANSFERS; what <= CAMPAIGNS; what++) {
            bits = octo_mix(bits);
            drawing->lead_asked_ns[what] =
                world_value(world, what == TRANSFERS ? VALUE_EVERY : VALUE_CAMPAIGN,
                            EACH_LEAST_NS + octo_range(bits, EACH_MOST_NS - EACH_LEAST_NS));
        }
    }
    if (strikes(world, OCTO_DECIDE_LEASES, OCTO_TUNE_LEASE_DRIFT, &bits))
        world->config.lease_drift_ppm =
            (uint32_t)octo_max_u64(drawing->clock_drift_ppm, DRIFT_LEAST_PPM);
    if (strikes(world, OCTO_DECIDE_NEAR_READS, OCTO_TUNE_FOLLOWER_READS, &bits))
        drawing->near_reads_ppm = NEAR_READS_PPM;
}

static void ask_later(struct octo_world *world, uint32_t number, uint64_t what)
{
    if (world->drawing.lead_asked_ns[what] != 0)
        world_at(world, world->now + world->drawing.lead_asked_ns[what], OCTO_ITEM_LEAD, number,
                 what);
}

void leadership_begin(struct octo_world *world)
{
    ask_later(world, 1, TRANSFERS);
    ask_later(world, 1, CAMPAIGNS);
}

void leadership_item(struct octo_world *world, uint32_t number, uint64_t what)
{
    const uint32_t nodes = world->options.node_count;
    const octo_node_id node = what == TRANSFERS ? host_leader(world) : 1 + number % nodes;
    struct octo_event event = {
        .kind = what == TRANSFERS ? OCTO_EVENT_TRANSFER : OCTO_EVENT_CAMPAIGN,
        .lead = {.id = number, .to = world->drawing.ids[number % (nodes + 1)]}};

    if (world->quiet)
        return;
    if (!world->lull.on && node != 0 && world->hosts[node].up && !host_is_paused(world, node)) {
        world->lead_asks++;
        host_step(world, node, &event);
    }
    ask_later(world, number + 1, what);
}

bool leadership_follower_reads(const struct octo_world *world, uint32_t client)
{
    return client % 100 * 10000 < world->drawing.near_reads_ppm;
}
