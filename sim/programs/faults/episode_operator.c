/* The operator's part in an episode (episodes.h): actions, and the wait for a compaction.
 *
 * A snapshot is sent only to a follower that has missed more than its peers keep of their logs. So
 * some followers stay away while a backlog is written, and until a peer has compacted. Nothing says
 * for certain that one has. The sign is that it renames or deletes a file, once the follower has
 * missed enough. Any action may be the one that compacts, so each runs on the leader meanwhile. */
#include "sim/programs/faults/policies.h"

#define LAG_WRITES    32u /* A compaction counts after so many. */
#define LAG_FAILOVERS 6u  /* The follower returns after so many at the latest. */

static void action_propose(struct proposals *out, uint32_t number, octo_node_id id)
{
    struct fault *const fault = propose(out, OCTO_FAULT_COUNT, id, 0);

    fault->action = OCTO_SIM_RUN;
    fault->number = number;
}

/* A node that has crashed is the second choice, after the episode's target. */
void episode_act(struct episode *episode, const struct run_view *view, uint32_t nodes,
                 struct proposals *out)
{
    const uint32_t count = view->scenario->action_count;
    const uint64_t first = episode_draw(episode, count + 1);

    for (uint32_t i = 0; i < count; i++) {
        const uint32_t number = (uint32_t)((first + i) % count);
        const uint32_t targets = view->action_targets[number] & nodes;
        if (view->cluster->actions[number].ppm == 0 || targets == 0)
            continue;
        const octo_node_id id = node_pick(
            targets, (targets >> episode->target & 1) != 0 ? episode->target : episode->harmed,
            750000, episode_bits(episode));
        action_propose(out, number, id);
        episode->peer =
            id != episode->target ? episode_peer_pick(episode, view, id) : episode->peer;
        return;
    }
}

void episode_act_beside(struct episode *episode, const struct run_view *view, struct proposals *out)
{
    uint32_t nodes = 0;

    for (uint32_t i = 0; i < view->scenario->action_count; i++)
        nodes |= view->cluster->actions[i].ppm != 0 ? view->action_targets[i] : 0;
    if (nodes == 0 || out->count == OCTO_SIM_NODES_MAX || episode_draw(episode, 2))
        return;
    for (uint32_t i = 0; i < out->count; i++) /* A command for these would mostly just fail. */
        nodes &= ~(1u << out->faults[i].node);
    episode_act(episode, view, nodes, out);
}

/* ---- The wait for a compaction --------------------------------------------------------------- */

/* Most outages with a backlog wait, and a few others. */
void episode_lag_begin(struct episode *episode, const struct octo_world *world)
{
    if (episode->clients == 0 || episode->injected_ns != world->now ||
        outage_obstacle(world, family_of(episode->outage.kind)) != NULL ||
        episode_draw(episode, 4) >= (episode->backlog > 0 ? 3 : 1))
        return;
    episode->lags_until = world->now + LAG_FAILOVERS * episode->failover_ns;
    episode->backlog = (uint32_t)octo_max_u64(episode->backlog, LAG_WRITES);
    episode->missed_writes = episode->leader_actions = 0;
    episode->has_compacted = false;
}

void episode_lag_listen(struct episode *episode, const struct node_event *event)
{
    episode->has_compacted |= (event->kind == EVENT_RENAME || event->kind == EVENT_DELETE) &&
                              event->node != episode->target &&
                              episode->missed_writes >= LAG_WRITES;
}

/* Returns false once each action that leaves the members alone has run on the leader, and ended. */
static bool leader_act(struct episode *episode, const struct run_view *view, octo_node_id leader,
                       struct proposals *out)
{
    for (uint32_t i = 0; i < view->scenario->action_count; i++) {
        const enum action_effect effect = view->scenario->actions[i].effect;
        if (effect != ACTION_PLAIN && effect != ACTION_RUNS_THERE)
            continue;
        if (view->cluster->actions[i].target != 0)
            return true;
        if ((episode->leader_actions >> i & 1) != 0 || view->cluster->actions[i].ppm == 0 ||
            (view->action_targets[i] >> leader & 1) == 0)
            continue;
        episode->leader_actions |= 1u << i;
        action_propose(out, i, leader);
        return true;
    }
    return false;
}

bool episode_lag_lasts(struct policies *policies, const struct run_view *view,
                       struct proposals *out)
{
    struct episode *const episode = &policies->episode;

    if (view->world->now >= episode->lags_until || !episode->return_is_due)
        return false;
    if (episode->missed_writes < LAG_WRITES ||
        leader_act(episode, view, leader_guess(policies, view), out))
        return true;
    if (episode->has_compacted)
        return episode->backlog > 0;
    episode->backlog = (uint32_t)octo_max_u64(episode->backlog, LAG_WRITES);
    return true;
}
