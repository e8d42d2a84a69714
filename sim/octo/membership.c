/* Churn: who belongs to the cluster changes all the time.
 *
 *     voters at first ──> others join as learners ──> the leader is asked for another set ──> …
 *
 * Nodes that do not vote at first are formatted to join. Impaired nodes stay a minority of every
 * set of voters, and so of both halves of a joint one.
 *
 * A *successor* joins in the slot of an earlier node, which is removed first and runs on. */
#include "sim/octo/replicas.h"

#define CHURN_PPM     250000u /* of the seeds */
#define SUCCESSOR_PPM 500000u /* of those that join there */
#define SPARES_PPM    450000u /* This share of the server worlds has spare machines. */
#define JOINING_MOST  2u      /* of their nodes */

bool churn_usual(const struct octo_sim_options *options)
{
    for (uint32_t fault = 0; fault < OCTO_FAULT_COUNT; fault++) {
        if (options->tuning.kinds[fault] != OCTO_SIM_KIND_DRAWN)
            return false;
    }
    return options->faults == OCTO_SIM_FAULTS_SWARM && !options->unbounded &&
           options->tuning.set == 0 && options->tuning.step_count == 0 &&
           options->tuning.unjudged == 0 && options->io_error_ppm == 0 &&
           options->crash_cycles == 0;
}

/* Ids rise with the numbers, since nodes join in that order. */
static void ids_draw(struct octo_world *world, uint32_t ppm)
{
    for (octo_node_id node = 1; node <= world->options.node_count; node++) {
        const struct octo_key key = {.purpose = OCTO_DECIDE_SUCCESSOR, .actor = (uint8_t)node};
        uint32_t slot = node;
        uint64_t bits;
        if (node > churn_voters(world) && ppm != 0 &&
            world_chance(world, &key, ppm, false, &bits)) {
            const int64_t drawn = 1 + (int64_t)octo_range(octo_mix(bits), node - 1);
            slot = octo_slot(
                replicas_of(world)->ids[world_value_in(world, VALUE_NODE, drawn, 1, node - 1)]);
            replicas_of(world)->successors = true;
        }
        replicas_of(world)->ids[node] =
            replicas_of(world)->successors ? OCTO_NODES_MAX * node + slot : node;
    }
}

/* Most clusters of servers have two spare machines, and some grow from one or two nodes. */
static uint32_t joining_draw(const struct octo_sim_options *options, bool servers, uint64_t bits)
{
    if (!servers)
        return 1 + (uint32_t)octo_range(bits, JOINING_MOST);
    if (bits % 2 == 0)
        return JOINING_MOST;
    return 1 + (uint32_t)octo_range(bits, options->node_count - 1);
}

/* A fault, and no part of the swarm configuration: in a plan over the calm base members stay. */
void churn_draw(struct octo_world *world)
{
    const struct octo_sim_options *options = &world->options;
    const struct octo_key key = {.purpose = OCTO_DECIDE_CHURN};
    const bool servers = world->engine != &octo_engine_kernel;
    const bool usual = churn_usual(options) && options->node_count > JOINING_MOST;
    uint64_t bits;

    if (tuning_has(&options->tuning, OCTO_TUNE_VOTERS))
        replicas_of(world)->voters =
            (uint32_t)octo_min_u64(options->tuning.values[OCTO_TUNE_VOTERS], options->node_count);
    else if (usual && world_chance(world, &key, servers ? SPARES_PPM : CHURN_PPM, false, &bits))
        replicas_of(world)->voters = (uint32_t)world_value_in(
            world, VALUE_FOUNDERS,
            options->node_count - joining_draw(options, servers, octo_mix(bits)), 1,
            options->node_count);
    /* The transport's keys are those of the slots, and servers assign their IDs themselves. */
    ids_draw(world, options->transport || servers ? 0
                    : usual                       ? SUCCESSOR_PPM
                            : (uint32_t)options->tuning.values[OCTO_TUNE_SUCCESSORS]);
}

bool churn_on(const struct octo_world *world)
{
    return replicas_of(world)->voters != 0;
}

uint32_t churn_voters(const struct octo_world *world)
{
    return churn_on(world) ? replicas_of(world)->voters : world->options.node_count;
}

void replica_members(const struct octo_world *world, octo_node_id id, struct octo_members *members)
{
    octo_node_members(replicas_of(world)->nodes[id].node, members);
}

bool churn_outside(const struct octo_world *world, octo_node_id id)
{
    const octo_node_id leader = churn_on(world) ? host_leader(world) : 0;
    struct octo_members members;

    if (leader == 0)
        return false;
    replica_members(world, leader, &members);
    return octo_members_find(&members, replicas_of(world)->ids[id]) == 0;
}

static void trace_number(const struct octo_oracles *oracles, struct octo_trace *trace)
{
    /* 1 + the one that is an id. */
    static const uint8_t words[OCTO_TRACE_COUNT] = {
        [OCTO_TRACE_READY] = 2,      [OCTO_TRACE_ROLE] = 4,          [OCTO_TRACE_TERM] = 3,
        [OCTO_TRACE_VOTE_SAVED] = 2, [OCTO_TRACE_VOTE_RECEIVED] = 1,
    };
    const uint32_t word = words[trace->kind];

    if (word != 0)
        trace->words[word - 1] = octo_oracles_node(oracles, (octo_node_id)trace->words[word - 1]);
}

void effects_renumber(const struct octo_oracles *oracles, struct octo_effects *effects)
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
            trace_number(oracles, &effect->trace);
            break;
        case OCTO_EFFECT_DISK:
        case OCTO_EFFECT_HALT:
        case OCTO_EFFECT_ABANDONED:
            break;
        }
        if (id != NULL)
            *id = octo_oracles_node(oracles, *id);
    }
}
