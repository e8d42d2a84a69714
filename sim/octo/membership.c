/* Churn: who belongs to the cluster changes all the time.
 *
 *     voters at first ──> others join as learners ──> the leader is asked for another set ──> …
 *
 * Nodes that do not vote at first are formatted to join. Impaired nodes stay a minority of every
 * set of voters, and so of both halves of a joint one.
 *
 * A *successor* joins in the slot of an earlier node, which is removed first and runs on. */
#include "sim/world/world.h"

#define EACH_LEAST_NS (50 * OCTO_MS) /* from one change to the next */
#define EACH_MOST_NS  OCTO_SECOND
#define CHURN_PPM     125000u /* of the seeds */
#define SUCCESSOR_PPM 500000u /* of those that join there */
#define JOINING_MOST  2u      /* of their nodes */

/* Details of MEMBERS decisions. */
enum { CHURN_PACE = 1, CHURN_CHANGE = 2 };

/* Parts of the bits of a change. */
enum { PART_ADDS = 1, PART_GOES = 3, PART_VOTERS = 4, PART_OUTDATED = 5 };

static uint64_t part(uint64_t bits, uint32_t number)
{
    return octo_mix(bits ^ octo_mix(number));
}

static uint64_t churn_bits(struct octo_world *world, uint8_t detail, uint64_t turn)
{
    const struct octo_key key = {
        .purpose = OCTO_DECIDE_MEMBERS, .detail = detail, .identity = {turn, 0}};

    return world_decide(world, &key);
}

/* Runs that were asked for by their seed alone: what a scenario wants, it wants of fixed members.
 */
static bool usual(const struct octo_sim_options *options)
{
    for (uint32_t fault = 0; fault < OCTO_FAULT_COUNT; fault++) {
        if (options->tuning.kinds[fault] != OCTO_SIM_KIND_DRAWN)
            return false;
    }
    return options->faults == OCTO_SIM_FAULTS_SWARM && options->node_count > JOINING_MOST &&
           !options->unbounded && options->tuning.set == 0 && options->tuning.step_count == 0 &&
           options->tuning.unjudged == 0 && options->io_error_ppm == 0 &&
           options->crash_cycles == 0;
}

/* Ids rise with the numbers, since nodes join in that order. */
static void ids_draw(struct octo_world *world, uint32_t ppm)
{
    struct octo_drawing *drawing = &world->drawing;

    for (octo_node_id node = 1; node <= world->options.node_count; node++) {
        const struct octo_key key = {.purpose = OCTO_DECIDE_SUCCESSOR, .actor = (uint8_t)node};
        uint32_t slot = node;
        uint64_t bits;
        if (node > churn_voters(world) && ppm != 0 &&
            world_chance(world, &key, ppm, false, &bits)) {
            const int64_t drawn = 1 + (int64_t)octo_range(octo_mix(bits), node - 1);
            slot = octo_slot(drawing->ids[world_value_in(world, VALUE_NODE, drawn, 1, node - 1)]);
            drawing->successors = true;
        }
        drawing->ids[node] = drawing->successors ? OCTO_NODES_MAX * node + slot : node;
    }
}

/* A strike, and no part of the drawing: in a plan over the calm base members stay. */
void churn_draw(struct octo_world *world)
{
    const struct octo_sim_options *options = &world->options;
    const struct octo_key key = {.purpose = OCTO_DECIDE_CHURN};
    uint64_t bits;

    if (tuning_has(&options->tuning, OCTO_TUNE_VOTERS))
        world->drawing.voters =
            (uint32_t)octo_min_u64(options->tuning.values[OCTO_TUNE_VOTERS], options->node_count);
    else if (usual(options) && world_chance(world, &key, CHURN_PPM, false, &bits))
        world->drawing.voters = (uint32_t)world_value_in(
            world, VALUE_VOTERS,
            options->node_count - 1 - (uint32_t)octo_range(octo_mix(bits), JOINING_MOST), 1,
            options->node_count);
    /* The transport's keys are those of the slots. */
    ids_draw(world, options->transport ? 0
                    : usual(options)   ? SUCCESSOR_PPM
                                       : (uint32_t)options->tuning.values[OCTO_TUNE_SUCCESSORS]);
}

bool churn_on(const struct octo_world *world)
{
    return world->drawing.voters != 0;
}

uint32_t churn_voters(const struct octo_world *world)
{
    return churn_on(world) ? world->drawing.voters : world->options.node_count;
}

void churn_begin(struct octo_world *world)
{
    if (!churn_on(world))
        return;
    world->config.members_max = world->options.node_count;
    world->churn_ns =
        EACH_LEAST_NS + octo_range(churn_bits(world, CHURN_PACE, 0), EACH_MOST_NS - EACH_LEAST_NS);
    world_at(world, world->churn_ns, OCTO_ITEM_CHURN, 0, 1);
}

static void members_of(const struct octo_world *world, octo_node_id id,
                       struct octo_members *members)
{
    if (world->hosts[id].release == &octo_release_present)
        octo_node_members(world->hosts[id].node, members);
    else
        octo_members_first(members, churn_voters(world));
}

bool churn_outside(const struct octo_world *world, octo_node_id id)
{
    const octo_node_id leader = churn_on(world) ? host_leader(world) : 0;
    struct octo_members members;

    if (leader == 0)
        return false;
    members_of(world, leader, &members);
    return octo_members_find(&members, world->drawing.ids[id]) == 0;
}

static void trace_number(struct octo_trace *trace)
{
    /* 1 + the one that is an id. */
    static const uint8_t words[OCTO_TRACE_COUNT] = {
        [OCTO_TRACE_READY] = 2,      [OCTO_TRACE_ROLE] = 4,          [OCTO_TRACE_TERM] = 3,
        [OCTO_TRACE_VOTE_SAVED] = 2, [OCTO_TRACE_VOTE_RECEIVED] = 1,
    };
    const uint32_t word = words[trace->kind];

    if (word != 0)
        trace->words[word - 1] = octo_oracles_number((octo_node_id)trace->words[word - 1]);
}

void churn_number(struct octo_effects *effects)
{
    for (uint32_t i = 0; i < effects->count; i++) {
        struct octo_effect *effect = &effects->items[i];
        octo_node_id *id = NULL;
        switch (effect->kind) {
        case OCTO_EFFECT_SEND:
            id = &effect->send.to;
            break;
        case OCTO_EFFECT_REPLY:
            id = &effect->reply.leader;
            break;
        case OCTO_EFFECT_READ:
            id = &effect->read.leader;
            break;
        case OCTO_EFFECT_SESSION:
            id = &effect->session.leader;
            break;
        case OCTO_EFFECT_LEAD:
            id = &effect->lead.leader;
            break;
        case OCTO_EFFECT_MEMBERS:
            id = &effect->members.leader;
            break;
        case OCTO_EFFECT_TRACE:
            trace_number(&effect->trace);
            break;
        case OCTO_EFFECT_DISK:
        case OCTO_EFFECT_HALT:
        case OCTO_EFFECT_ABANDONED:
            break;
        }
        if (id != NULL)
            *id = octo_oracles_number(*id);
    }
}

/* ---- One change ------------------------------------------------------------------------------ */

/* The slots of those nodes that are members. */
static uint32_t slots_of(const struct octo_world *world, const struct octo_members *members,
                         uint32_t nodes)
{
    uint32_t slots = 0;

    for (octo_node_id node = 1; node <= world->options.node_count; node++)
        slots |=
            (nodes >> node & 1) != 0 ? octo_members_find(members, world->drawing.ids[node]) : 0;
    return slots;
}

/* Some of the members in `left` vote afterwards, the others learn, and now and then one goes for
 * good, as long as there are more than voted at first; or those that are not upgraded do. */
static struct octo_members_change set_choose(const struct octo_world *world,
                                             const struct octo_members *members, uint32_t left,
                                             uint64_t bits)
{
    const uint32_t impaired = slots_of(world, members, world->ledger.impaired);

    if (octo_members_count(left) > churn_voters(world) &&
        octo_strikes(part(bits, PART_GOES), 200000)) {
        uint64_t skip = octo_range(part(bits, PART_GOES + 16), octo_members_count(left));
        uint32_t rest = left;
        for (; skip > 0; skip--)
            rest &= rest - 1;
        left &= ~(rest & -rest);
    }
    if (octo_strikes(part(bits, PART_OUTDATED), 200000))
        left &= ~slots_of(world, members, world->outdated);
    uint32_t voters = left & (uint32_t)part(bits, PART_VOTERS);
    if (octo_strikes(part(bits, PART_VOTERS + 16), 300000))
        voters = left;
    while (2 * octo_members_count(voters & impaired) >= octo_members_count(voters) &&
           (voters & impaired) != 0)
        voters &= ~(voters & impaired & -(voters & impaired));
    return (struct octo_members_change){
        .kind = OCTO_MEMBERS_SET, .voters = voters, .learners = left & ~voters};
}

/* The id of the next node to join; 0: all have. */
static octo_node_id joining(const struct octo_world *world, const struct octo_members *members)
{
    for (octo_node_id node = 1; node <= world->options.node_count; node++) {
        if (world->drawing.ids[node] > members->id_last)
            return world->drawing.ids[node];
    }
    return 0;
}

static void change_ask(struct octo_world *world, octo_node_id leader, uint64_t turn)
{
    const uint64_t bits = churn_bits(world, CHURN_CHANGE, turn);
    struct octo_members_change change;
    struct octo_members members;

    members_of(world, leader, &members);
    const octo_node_id next =
        octo_strikes(part(bits, PART_ADDS), 600000) ? joining(world, &members) : 0;
    const uint32_t wanted = octo_members_bit(octo_slot(next));
    if (next != 0 && (octo_members_all(&members) & wanted) == 0)
        change =
            (struct octo_members_change){.kind = OCTO_MEMBERS_ADD,
                                         .id = next,
                                         .about = (const uint8_t *)&bits,
                                         .about_size = (uint32_t)octo_range(bits, sizeof bits + 1)};
    else
        change = set_choose(world, &members, octo_members_all(&members) & ~wanted, bits);
    if (change.kind == OCTO_MEMBERS_SET &&
        (change.voters & slots_of(world, &members, 1u << leader)) == 0)
        world->lead_asks++;
    struct octo_event event = {.kind = OCTO_EVENT_MEMBERS,
                               .members = {.token = turn, .change = &change}};
    host_step(world, leader, &event);
}

void churn_item(struct octo_world *world, uint64_t turn)
{
    const octo_node_id leader = host_leader(world);

    if (world->quiet)
        return;
    if (leader != 0 && !host_is_paused(world, leader) && !world->lull.on)
        change_ask(world, leader, turn);
    if (!world->over)
        world_at(world, world->now + world->churn_ns, OCTO_ITEM_CHURN, 0, turn + 1);
}
