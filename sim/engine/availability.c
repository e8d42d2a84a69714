/* This tells sim/faults/availability.h about a user's engine that has claimed availability. */
#include "sim/engine/history.h"
#include "sim/engine/raft.h"
#include "sim/faults/claim.h"
#include "sim/faults/exempt.h"

static octo_time_ns claimed_ns(const struct octo_world *world)
{
    const struct octo_sim_tuning *const tuning = &world->options.tuning;

    return (tuning->engine_set >> SETTING_AVAILABILITY & 1) != 0
               ? tuning->engine_values[SETTING_AVAILABILITY]
               : user_claim()->within_ns;
}

/* The engine is not to blame for the simulated client. When the cluster is able to answer, that may
 * still wait for an earlier attempt, time out at each faulty node, and be refused by the others. */
octo_time_ns user_answer_bound(const struct octo_world *world)
{
    const struct octo_swarm *const swarm = &world->swarm;
    const uint32_t nodes = world->options.node_count;
    const octo_time_ns silence = swarm->timeout_ns + swarm->timeout_ns / PAUSE_STEPS;
    const octo_time_ns refusal = user_of(world)->table->timeout_ns / PAUSE_STEPS +
                                 2 * (swarm->latency_base_ns + swarm->latency_jitter_ns);

    return deadline_of(world, 0, 0, claimed_ns(world)).latest + (1 + (nodes - 1) / 2) * silence +
           nodes * refusal;
}

bool user_check_waited(struct octo_world *world, octo_time_ns waited)
{
    claim_broken(world, waited, claimed_ns(world));
    return false;
}

/* Returns false if the list is full. */
static bool quorum_add(struct octo_quorums *quorums, uint16_t voters)
{
    for (uint32_t i = 0; i < OCTO_QUORUMS_MAX; i++) {
        if (quorums->sets[i] == 0 || quorums->sets[i] == voters) {
            quorums->sets[i] = voters;
            return true;
        }
    }
    return false;
}

/* Any configuration that a node has may be in force. That of the leader comes first. */
void user_survey(struct octo_world *world, struct octo_quorums *quorums)
{
    struct octo_quorums reported = {.members = 0};

    claim_survey(world, quorums);
    bool fits = quorum_add(&reported, user_raft_voters(world, host_leader(world)));
    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        if (user_of(world)->nodes[id].stopping)
            harms_add(world, id, HARM_HINDERED, world->now);
        if (user_raft_voters(world, id) != 0)
            fits &= quorum_add(&reported, user_raft_voters(world, id));
    }
    if (reported.sets[0] == 0)
        return;
    memcpy(quorums->sets, reported.sets, sizeof reported.sets);
    quorums->candidates = fits ? reported.sets[0] : 0;
}
