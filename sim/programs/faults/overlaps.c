/* Outages that overlap, in seeds that stop no node (strategies.c).
 *
 * Many bugs of catching up need nodes that lag by different amounts, and a healed cluster has none.
 * So nodes are paused or cut off one by one, and nothing waits until all are back. The next outage
 * begins soon after the first write that succeeds since the latest change. Up to a minority of a
 * role is away. One more may leave shortly before another returns, so that the one misses all that
 * the other then catches up with.
 *
 * The operations are those of an episode (episode_load.c), whose target is the node that returns
 * next. */
#include "sim/programs/faults/policies.h"

#define POLL_NS        (10 * OCTO_MS)
#define GAP_LEAST_NS   (10 * OCTO_MS)
#define GAP_MOST_NS    (400 * OCTO_MS)
#define LENGTH_MOST_NS (6 * OCTO_SECOND)
#define LENGTH_RANGE   15u /* Lengths reach down to about this part of the longest. */
#define PATIENCE_NS    (3 * OCTO_SECOND)
#define LEADER_PPM     333333u
#define HANDOVER_PPM   750000u /* of the outages that would exceed the minority */
#define BACKLOG_PPM    400000u /* In this share of the outages, the node misses */
#define BACKLOG_WRITES 48u     /* so many more writes. */
#define ACTION_PPM     250000u
#define SEVERING_PPM   500000u
#define REPEATS_PPM    250000u /* of the severed links */

static bool strikes(struct episode *episode, uint32_t ppm)
{
    return octo_strikes(episode_bits(episode), ppm);
}

static octo_time_ns gap_draw(struct episode *episode)
{
    return time_scaled(episode_bits(episode), GAP_LEAST_NS, GAP_MOST_NS);
}

static uint32_t away_nodes(const struct episode *episode, const struct octo_world *world)
{
    uint32_t away = 0;

    for (octo_node_id id = 1; id <= world->options.node_count; id++)
        away |= (uint32_t)(world->now < episode->away_until[id]) << id;
    return away;
}

/* Returns 0 for an empty set. */
static octo_node_id first_to_return(const struct episode *episode, uint32_t away)
{
    octo_node_id first = 0;

    for (; away != 0; away &= away - 1) {
        const octo_node_id id = nodes_nth(away, 0);
        first = first == 0 || episode->away_until[id] < episode->away_until[first] ? id : first;
    }
    return first;
}

static void target_choose(struct episode *episode, const struct run_view *view)
{
    const octo_node_id id = first_to_return(episode, away_nodes(episode, view->world));

    if (id == 0 || (id == episode->target && episode->returns_ns == episode->away_until[id]) ||
        (episode->return_is_due && episode->returns_ns <= episode->away_until[id]))
        return;
    episode->target = id;
    episode->peer = episode_peer_pick(episode, view, episode->peer);
    episode->returns_ns = episode->away_until[id];
    episode->return_is_due = true;
}

/* A further fault often repairs a cluster that does not recover by itself. So a run goes on without
 * a write only if it shows no operations, or if other faults may be the cause. */
static bool has_progressed(const struct policies *policies, const struct run_view *view)
{
    const struct episode *const episode = &policies->episode;
    const octo_time_ns since = octo_max_u64(episode->changed_ns, view->world->swarm.faults_from_ns);

    if (policies->server != 0 ? episode->written_ns >= episode->changed_ns
                              : view->timeout_ns == 0 && episode->count == 0)
        return true;
    return (policies->server == 0 || !episode->is_quiet) && view->world->now >= since + PATIENCE_NS;
}

/* Chooses the next node and its time, unless one has to return first. */
static void next_arm(struct policies *policies, const struct run_view *view)
{
    const struct octo_world *const world = view->world;
    struct episode *const episode = &policies->episode;
    const uint32_t away = away_nodes(episode, world);
    const uint32_t nodes =
        (roles_allowed(world, TARGET_PARTITION) | roles_allowed(world, TARGET_PAUSE)) & ~away;
    const octo_node_id id =
        node_pick(nodes, leader_guess(policies, view), LEADER_PPM, episode_bits(episode));
    const uint32_t peers = roles_peers(world, id);
    const uint32_t minority = (host_count(peers) - 1) / 2;
    const octo_node_id first = first_to_return(episode, away & peers);
    const octo_time_ns gap = gap_draw(episode);
    octo_time_ns at = world->now + gap;

    if (id == 0)
        return;
    if (first != 0 && host_count(away & peers) >= minority) {
        const octo_time_ns returns = episode->away_until[first];
        if (host_count(away & peers) > minority ||
            world->options.tuning.engine_values[PROGRAMS_AVAILABILITY] != 0 ||
            !strikes(episode, HANDOVER_PPM)) {
            episode->changed_ns = returns;
            return;
        }
        at = octo_max_u64(at, returns - octo_min_u64(returns, gap));
    }
    episode->leaver = id;
    episode->leaves_ns = at;
}

static void outage_propose(struct policies *policies, const struct run_view *view,
                           struct proposals *out)
{
    const struct octo_world *const world = view->world;
    struct episode *const episode = &policies->episode;
    const octo_time_ns most =
        octo_min_u64(LENGTH_MOST_NS, faults_span(policies, world) / 3) + LENGTH_RANGE;
    struct intent aimed = {.bits = episode_bits(episode), .node = episode->leaver};

    aimed.outage_ns = time_scaled(episode_bits(episode), most / LENGTH_RANGE, most);
    episode->leaver = 0;
    episode->count++;
    aims_at(policies, view, FOR_OVERLAP, &aimed, out);
    if (out->count == 0)
        return;
    const octo_time_ns length = out->faults[0].length_ns;
    episode->away_until[aimed.node] = world->now + length;
    episode->changed_ns = episode->injected_ns = world->now;
    if (policies->intents[SLOT_LOAD].at_ns == 0)
        policies->intents[SLOT_LOAD].at_ns = world->now + 1;
    if (policies->intents[SLOT_SEVERING].at_ns == 0 && strikes(episode, SEVERING_PPM)) {
        const octo_time_ns ahead = time_scaled(episode_bits(episode), OCTO_MS, length + OCTO_MS);
        policies->intents[SLOT_SEVERING] = (struct intent){
            .at_ns = world->now + 1 + length - octo_min_u64(length, ahead), .node = aimed.node};
    }
    if (strikes(episode, BACKLOG_PPM))
        episode->backlog = BACKLOG_WRITES;
    if (strikes(episode, ACTION_PPM))
        episode_act(episode, view, ~away_nodes(episode, world), out);
}

void overlaps_wake(struct policies *policies, const struct run_view *view, struct proposals *out)
{
    const struct octo_world *const world = view->world;
    struct episode *const episode = &policies->episode;
    const struct octo_key key = {
        .purpose = OCTO_DECIDE_AIMED, .detail = AIMED_EPISODE, .identity = {world->now}};

    if (episode->leaver == 0 && has_progressed(policies, view) &&
        policies_decide(policies, key, &episode->bits))
        next_arm(policies, view);
    else if (episode->leaver != 0 && world->now >= episode->leaves_ns)
        outage_propose(policies, view, out);
    target_choose(episode, view);
    policies->intents[SLOT_EPISODE].at_ns =
        octo_min_u64(world->now + POLL_NS, episode->leaver != 0 ? episode->leaves_ns : OCTO_NEVER);
}

/* Proxies and peers give up the connections of a node that is away. It then finds them broken, with
 * messages that it has not read. Some links work again later than the others. */
void overlaps_sever(struct episode *episode, const struct run_view *view, octo_node_id id,
                    struct proposals *out)
{
    const struct octo_world *const world = view->world;

    if (!view->on[OCTO_FAULT_CONNECTION_RESET] ||
        world->options.tuning.rates_ppm[OCTO_FAULT_CONNECTION_RESET] != 0)
        return;
    for (uint32_t rest = roles_in_service(world) & ~(1u << id); rest != 0; rest &= rest - 1) {
        const struct socket_link link = {(uint8_t)id, (uint8_t)nodes_nth(rest, 0)};
        if (!network_may_suffer(world, link.to) || sockets_count(world, link) == 0)
            continue;
        const octo_time_ns until =
            octo_min_u64(octo_max_u64(episode->away_until[id], world->now) + gap_draw(episode),
                         world->swarm.faults_end_ns);
        resets_link_propose(link, strikes(episode, REPEATS_PPM) ? until - world->now : 0, out);
    }
}
