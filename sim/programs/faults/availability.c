/* This tells sim/faults/availability.h about programs whose scenario claims availability.
 *
 * Each client is one waiter, whatever processes it has. It waits from an invocation until one of
 * its operations is answered, so its pauses between failed attempts count. */
#include "sim/faults/claim.h"
#include "sim/faults/exempt.h"
#include "sim/programs/faults/faults.h"

static octo_time_ns claimed_ns(const struct octo_world *world)
{
    return world->options.tuning.engine_values[PROGRAMS_AVAILABILITY];
}

octo_time_ns programs_answer_bound(const struct octo_world *world)
{
    return deadline_of(world, 0, 0, claimed_ns(world)).latest;
}

bool programs_check_waited(struct octo_world *world, octo_time_ns waited)
{
    struct octo_verdict *const verdict = &run_of(world)->judgement->verdict;
    char complaint[COMPLAINT_BYTES];

    if (!operations_judge(world)) /* A violation in the history says more. */
        return false;
    stacks_look_at_all(world);
    claim_broken(world, waited, claimed_ns(world));
    if (verdict->property == OCTO_PROPERTY_AVAILABILITY &&
        *service_complaint(world, complaint) != 0)
        verdict_extend(verdict, OCTO_PROPERTY_AVAILABILITY, "", complaint);
    return false;
}

/* The majority is one of the nodes that serve. Nothing says which of the other nodes they can do
 * without, so a fault of any of those, or on the way to it, hinders them. So does an action. */
static void roles_survey(struct octo_world *world, struct octo_quorums *quorums)
{
    const uint32_t members = programs_serving(&world->options) & roles_in_service(world);
    const uint32_t others = roles_in_service(world) & ~members;
    const uint32_t harms = (HARM_ANY | HARM_HINDERED) & ~(uint32_t)HARM_LINK;
    uint32_t hindered = 0;

    quorums->members = quorums->sets[0] = quorums->candidates = (uint16_t)members;
    for (uint32_t rest = others != 0 ? members : 0; rest != 0; rest &= rest - 1) {
        const uint32_t own = 1u << nodes_nth(rest, 0);
        if (harmed(world, others, harms, world->now) ||
            harmed(world, others | own, HARM_LINK, world->now))
            hindered |= own;
    }
    for (uint32_t i = 0; i < PROGRAMS_ACTIONS_MAX; i++)
        hindered |= 1u << run_of(world)->cluster->actions[i].target;
    for (uint32_t rest = hindered & members; rest != 0; rest &= rest - 1)
        harms_add(world, nodes_nth(rest, 0), HARM_HINDERED, world->now);
}

void programs_survey(struct octo_world *world, struct octo_quorums *quorums)
{
    const struct programs_run *const run = run_of(world);

    claim_survey(world, quorums);
    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        if (run->nodes[id].state == NODE_STOPPING || run->computers[id].command != PROGRAMS_NODE)
            harms_add(world, id, HARM_HINDERED, world->now);
    }
    roles_survey(world, quorums);
    for (uint32_t i = 0; i < run->client_count; i++) {
        if (run->phase != PHASE_WORK || client_is_harmed(world, i) ||
            KIND_ASK(client_rests, world, i))
            availability_excused(world, i);
    }
}
