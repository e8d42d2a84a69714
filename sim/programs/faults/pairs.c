/* Aimed operations. A stale read needs a write on one node and then a read on another, in the short
 * time in which the two disagree. Ordinary clients mostly wait for a timeout just then.
 *
 * So a pair of clients waits for an occasion: an election, an action, or the return of a node. One
 * goes to that node and one to its peer, and both read what was written last. Then one of them
 * writes a few times, and the other reads each write as soon as it is acknowledged. */
#include "sim/programs/faults/policies.h"

#define TRIES      6u      /* An occasion has at most this many writes, */
#define ROUNDS     2u      /* and ends when this many have succeeded. */
#define ACTION_PPM 250000u /* The other actions leave the pair free for what they cause. */
#define LEADER_PPM 850000u /* The writer is on the leader's side. */

void pairs_await(struct policies *policies, octo_time_ns at_ns, octo_node_id id, octo_node_id peer,
                 uint32_t ppm)
{
    const struct octo_key key = {.purpose = OCTO_DECIDE_AIMED,
                                 .actor = (uint8_t)id,
                                 .detail = AIMED_PAIR,
                                 .identity = {at_ns}};
    struct intent *const slot = intent_vacant(policies, SLOT_PAIR);
    uint64_t bits;

    if (policies->pair.on && slot != NULL && policies_decide(policies, key, &bits) &&
        octo_strikes(bits, ppm))
        *slot = (struct intent){.at_ns = at_ns, .bits = bits, .node = id, .peer = peer};
}

/* The pair begins this long before a heal or a resume, so that its requests come before the news.
 */
static octo_time_ns ahead_of(const struct octo_world *world)
{
    return 4 * (world->swarm.latency_base_ns + world->swarm.latency_jitter_ns) + OCTO_MS;
}

/* If the leader is not known, the middle of the fault stands in for the election. */
void pairs_follow(struct policies *policies, const struct run_view *view, const struct fault *fault)
{
    const uint32_t lasting = 1u << OCTO_SIM_CUT | 1u << OCTO_SIM_MUTE | 1u << OCTO_SIM_PAUSE;
    const octo_time_ns next = view->world->now + 1, length = fault->length_ns;
    const octo_time_ns ahead = ahead_of(view->world);
    const octo_node_id id = node_hit(policies, view, fault);

    if (fault->action == OCTO_SIM_RUN || fault->action == OCTO_SIM_HEAL)
        pairs_await(policies, next, id, 0,
                    fault->action == OCTO_SIM_RUN ? ACTION_PPM : CERTAIN_PPM);
    if ((lasting >> fault->action & 1) == 0 || fault->client != 0)
        return;
    pairs_await(policies, next + length - octo_min_u64(ahead, length), id, 0, CERTAIN_PPM);
    if (policies->pair.leader == 0)
        pairs_await(policies, next + length / 2, id, 0, CERTAIN_PPM);
}

void pairs_listen(struct policies *policies, const struct octo_world *world,
                  const struct node_event *event)
{
    const octo_node_id former = policies->pair.leader;

    if (event->kind == EVENT_LEADER) {
        policies->pair.leader = event->node;
        pairs_await(policies, world->now + 1, event->node, former, CERTAIN_PPM);
    } else if (event->kind == EVENT_START && world->hosts[event->node].incarnation > 1) {
        pairs_await(policies, world->now + time_scaled(octo_mix(world->now), OCTO_MS, OCTO_SECOND),
                    event->node, 0, CERTAIN_PPM);
    }
}

void pairs_wake(struct policies *policies, const struct run_view *view, const struct intent *intent)
{
    struct pair *const pair = &policies->pair;
    const uint64_t bits = schedule_part(intent->bits, PART_TARGET);
    const octo_node_id leader = leader_guess(policies, view);
    const octo_node_id id = node_pick(view->serving, intent->node, CERTAIN_PPM, bits);
    const octo_node_id peer =
        node_pick(view->serving & view->up & ~(1u << id), intent->peer != 0 ? intent->peer : leader,
                  CERTAIN_PPM, bits);
    const bool connects = pair->sides[0].node == 0;

    if (!view->serves || peer == 0)
        return;
    /* A move costs a client its process and its connections. */
    const uint32_t near = pair->sides[1].node == id || pair->sides[0].node == peer;
    pair->sides[near] = (struct pair_side){.node = id, .due_ns = view->world->now};
    pair->sides[1 - near] = (struct pair_side){.node = peer, .due_ns = view->world->now};
    pair->writer = (id == leader) == octo_strikes(bits, LEADER_PPM) ? near : 1 - near;
    pair->writes_left = connects ? 0 : TRIES;
    pair->reads_left = connects ? 0 : ROUNDS;
    pair->gap_ns = time_scaled(schedule_part(intent->bits, PART_LENGTH), OCTO_MS, 16 * OCTO_MS);
}

/* A request to a paused node would only time out, and cost the client its connection. */
octo_time_ns pair_due(const struct pair *pair, const struct octo_world *world, uint32_t side)
{
    const struct pair_side *const own = &pair->sides[side];
    const octo_time_ns resumes =
        host_is_paused(world, own->node) ? world->hosts[own->node].paused_until : 0;

    if (own->due_ns == 0)
        return OCTO_NEVER;
    return octo_max_u64(own->due_ns, resumes - octo_min_u64(resumes, ahead_of(world)));
}

void pair_ended(struct pair *pair, uint32_t side, octo_time_ns now)
{
    if (side != pair->writer || pair->writes_left == 0 || pair->reads_left == 0 ||
        pair->sides[side].due_ns != 0)
        return;
    pair->sides[side].due_ns = now + (pair->gap_ns << (TRIES - pair->writes_left--));
    pair->sides[side].writes = true;
}

void pair_written(struct pair *pair, octo_node_id id, int64_t key, octo_time_ns now)
{
    struct pair_side *const reader = &pair->sides[1 - pair->writer];

    pair->key = key;
    if (pair->reads_left == 0 || reader->node == id)
        return;
    pair->reads_left--;
    reader->due_ns = now;
}
