/* The policy of outages, and the choice of the fault that follows a moment or a tie.
 *
 * An outage takes one node away for a large part of the run. The windows meanwhile start no crash,
 * partition or pause, because that would restart the programs' timers. */
#include "sim/programs/faults/policies.h"

#define NEXT_OUTAGE_PPM 600000u /* for each window */
#define LEADER_PPM      900000u /* The guess of the leader may be wrong. */
#define SAME_NODE_PPM   600000u
#define ARMED_NS        OCTO_SECOND
#define LONG_MARGIN_NS  (5 * OCTO_SECOND) /* The end of a long outage meets the usual load. */
#define SENT_MAX        64u
#define OPERATOR_PPM    200000u /* of the ties, if the operator has something to do */

/* ---- Choosing a kind ------------------------------------------------------------------------- */

/* An aimed `majority-crash` hits every node. */
static const struct {
    enum octo_fault kind;
    uint8_t weights[USES];
} AIMS[] = {
    {OCTO_FAULT_KILL, {6, 2, 4, 0, 3, 4, 1, 2}},
    {OCTO_FAULT_POWER_LOSS, {6, 1, 4, 0, 8, 5, 1, 2}},
    {OCTO_FAULT_MAJORITY_CRASH, {4, 0, 1, 0, 0, 0, 200}},
    {OCTO_FAULT_PAUSE, {3, 2, 4, 6, 0, 5, 0, 0, 12}},
    {OCTO_FAULT_PARTITION_SYMMETRIC, {2, 4, 4, 6, 0, 4, 0, 4, 8}},
    {OCTO_FAULT_PARTITION_LEADER, {2, 4, 4, 1, 0, 1, 0, 0, 1}},
    {OCTO_FAULT_PARTITION_MINORITY, {2, 4, 4, 1, 0, 1, 0, 0, 1}},
    {OCTO_FAULT_PARTITION_ONE_WAY, {1, 1, 2, 6, 0, 4, 0, 0, 3}},
    {OCTO_FAULT_PARTITION_BRIDGE, {1, 1, 1, 1, 0, 1, 0}},
    {OCTO_FAULT_PARTITION_FLAPPING, {0, 0, 1, 0, 0, 1, 0}},
    {OCTO_FAULT_PARTITION_CLIENTS, {0, 0, 1, 1, 0, 1, 0}},
    {OCTO_FAULT_TERMINATE, {0, 0, 2, 0, 1, 1, 0}},
    {OCTO_FAULT_DISK_FULL, {0, 0, 2, 0, 0, 3, 0}},
    {OCTO_FAULT_DISK_SLOW, {0, 0, 2, 0, 0, 1, 0}},
    {OCTO_FAULT_DISK_ROT, {0, 0, 2, 0, 0, 1, 0}},
    {OCTO_FAULT_DISK_UNREADABLE, {0, 0, 2, 0, 0, 1, 0}},
    {OCTO_FAULT_DISK_WIPE, {0, 0, 4, 0, 5, 2, 0}},
    {OCTO_FAULT_CRASH_AT_IO, {0, 0, 1}},
    {OCTO_FAULT_DISK_WRITE_ERROR, {0, 0, 1}},
    {OCTO_FAULT_DISK_SYNC_ERROR, {0, 0, 1}},
    {OCTO_FAULT_MESSAGE_LOST, {0, 0, 1}},
    {OCTO_FAULT_MESSAGE_DELAYED, {0, 0, 1}},
    {OCTO_FAULT_MESSAGE_DUPLICATED, {0, 0, 1}},
    {OCTO_FAULT_CONNECTION_RESET, {0, 0, 1}},
    {OCTO_FAULT_LOOK_UP_FAILED, {0, 0, 1}},
};

const char *outage_obstacle(const struct octo_world *world, enum target_family family)
{
    static const enum octo_tune tunes[] = {OCTO_TUNE_DOWN, OCTO_TUNE_CUT, OCTO_TUNE_PAUSE};
    static const char *const keys[] = {"down", "cut", "pause"};

    octo_assert(family < TARGET_DISK);
    return tuning_has(&world->options.tuning, tunes[family]) ? keys[family] : NULL;
}

/* `families` has a bit for each that is wanted. Returns OCTO_FAULT_COUNT if no kind is possible. */
static enum octo_fault kind_pick(const struct octo_world *world, const bool *on, uint32_t families,
                                 enum use use, uint64_t bits)
{
    enum octo_fault picked = OCTO_FAULT_COUNT;
    uint32_t total = 0;

    for (size_t i = 0; i < sizeof AIMS / sizeof AIMS[0]; i++) {
        const enum octo_fault kind = AIMS[i].kind;
        const enum target_family family = family_of(kind);
        /* Clients are all that a lone server can be cut off from. */
        const bool lone =
            use == FOR_OUTAGE && family == TARGET_PARTITION && world->options.node_count == 1;
        const uint32_t weight = lone ? kind == OCTO_FAULT_PARTITION_CLIENTS : AIMS[i].weights[use];
        if (weight == 0 || !on[kind] || (families >> family & 1) == 0 ||
            (use != FOR_TIE && roles_allowed(world, family) == 0) ||
            (use == FOR_OUTAGE && outage_obstacle(world, family) != NULL))
            continue;
        total += weight;
        if (octo_range(octo_mix(schedule_part(bits, PART_KIND) + i), total) < weight)
            picked = kind;
    }
    return picked;
}

/* An outage needs another node or a client that can notice it. */
bool outage_possible(const struct policies *policies, const struct octo_world *world,
                     enum target_family family)
{
    return policies->aims && (world->options.node_count > 1 || policies->alone_has_outage) &&
           kind_pick(world, world->swarm.on, 1u << family, FOR_OUTAGE, 0) != OCTO_FAULT_COUNT;
}

/* ---- Choosing a node ------------------------------------------------------------------------- */

void aims_sent(struct policies *policies, octo_node_id id)
{
    if (++policies->nodes[id].sent < SENT_MAX)
        return;
    for (octo_node_id other = 1; other <= OCTO_SIM_NODES_MAX; other++)
        policies->nodes[other].sent /= 2;
}

/* Returns the node of the set that has sent most of late, or 0 if none of them has. */
static octo_node_id busiest(const struct policies *policies, uint32_t set)
{
    octo_node_id best = 0;

    for (octo_node_id id = 1; id <= OCTO_SIM_NODES_MAX; id++) {
        if ((set >> id & 1) != 0 && policies->nodes[id].sent > policies->nodes[best].sent)
            best = id;
    }
    return best;
}

/* A leader sends more than the other nodes of the role that serves. */
octo_node_id leader_guess(const struct policies *policies, const struct run_view *view)
{
    const octo_node_id leader = host_leader(view->world);

    return leader != 0 ? leader
                       : busiest(policies, view->up & roles_peers(view->world, policies->server));
}

/* Of a partition, that is the node with the most links cut. */
octo_node_id node_hit(const struct policies *policies, const struct run_view *view,
                      const struct fault *fault)
{
    octo_node_id hit = leader_guess(policies, view);
    uint32_t cuts[OCTO_SIM_NODES_MAX + 1] = {0};

    for (octo_node_id from = 0; from <= OCTO_SIM_NODES_MAX; from++) {
        for (octo_node_id id = 1; id <= OCTO_SIM_NODES_MAX; id++)
            cuts[id] +=
                ((uint32_t)fault->links[from] >> id & 1) + ((uint32_t)fault->links[id] >> from & 1);
    }
    for (octo_node_id id = 1; id <= OCTO_SIM_NODES_MAX; id++)
        hit = cuts[id] > cuts[hit] ? id : hit;
    return fault->node != 0 ? fault->node : hit;
}

/* The busiest follower is often the only one that could take over. */
static octo_node_id follower_pick(const struct policies *policies, const struct run_view *view,
                                  uint32_t victims, uint64_t bits)
{
    const octo_node_id leader = leader_guess(policies, view);
    const uint32_t others = victims & ~(1u << leader);

    return node_pick(others != 0 ? others : victims,
                     busiest(policies, others & view->up & roles_peers(view->world, leader)),
                     500000, bits);
}

/* ---- Proposing ------------------------------------------------------------------------------- */

octo_time_ns faults_span(const struct policies *policies, const struct octo_world *world)
{
    return world->swarm.faults_to_ns - world->swarm.faults_from_ns - policies->long_ns;
}

/* A crash is often over before any timeout, so that the others take the node for the same. */
static octo_time_ns length_draw(const struct octo_world *world, enum target_family family,
                                uint64_t bits)
{
    if (family == TARGET_DISK || outage_obstacle(world, family) != NULL ||
        (family == TARGET_CRASH && world->options.node_count == 1))
        return time_usual(world, family, bits);
    return family == TARGET_CRASH ? time_scaled(bits, 20 * OCTO_MS, 4 * OCTO_SECOND)
                                  : time_scaled(bits, 200 * OCTO_MS, 8 * OCTO_SECOND);
}

/* After a power loss of all nodes, only what they have synced is left. The `first` total outage of
 * a run is therefore one, if that kind is on. */
static void all_propose(const struct run_view *view, bool first, uint64_t bits,
                        struct proposals *out)
{
    const bool power_loss =
        !view->on[OCTO_FAULT_KILL] ||
        (view->on[OCTO_FAULT_POWER_LOSS] && (first || schedule_part(bits, PART_POWER) % 3 != 0));

    for (uint32_t rest = roles_allowed(view->world, TARGET_CRASH) & view->up; rest != 0;
         rest &= rest - 1) {
        const octo_node_id id = nodes_nth(rest, 0);
        propose(out, power_loss ? OCTO_FAULT_POWER_LOSS : OCTO_FAULT_KILL, id,
                length_draw(view->world, TARGET_CRASH, schedule_part(bits, PART_MEMBER_DOWN + id)))
            ->majority = true;
    }
}

static void one_propose(const struct octo_world *world, const struct intent *aimed,
                        octo_time_ns length, struct proposals *out)
{
    if (aimed->node == 0)
        return;
    struct fault *const fault = family_of(aimed->kind) == TARGET_PARTITION
                                    ? propose_cut(out, world, aimed->kind, aimed->node,
                                                  schedule_part(aimed->bits, PART_SCOPE))
                                    : propose(out, aimed->kind, aimed->node, 0);
    if (fault == NULL)
        return;
    fault->length_ns = octo_min_u64(length, world->swarm.faults_end_ns - world->now);
    /* With these bits, rot tries that node first. */
    fault->bits = (aimed->bits >> 8) * world->options.node_count + aimed->node - 1;
}

static void aimed_propose(const struct run_view *view, const struct intent *aimed,
                          struct proposals *out)
{
    const enum target_family family =
        aimed->kind == OCTO_FAULT_DISK_WIPE ? TARGET_CRASH : family_of(aimed->kind);
    const octo_time_ns length =
        length_draw(view->world, family, schedule_part(aimed->bits, PART_LENGTH));

    if (aimed->kind == OCTO_FAULT_MAJORITY_CRASH)
        all_propose(view, false, aimed->bits, out);
    else
        one_propose(view->world, aimed, aimed->outage_ns != 0 ? aimed->outage_ns : length, out);
}

void moment_wake(const struct policies *policies, const struct run_view *view,
                 const struct intent *intent, struct proposals *out)
{
    const struct octo_world *const world = view->world;
    const uint64_t bits = intent->bits, target = schedule_part(bits, PART_TARGET);
    const bool parted =
        policies->strategy.family == TARGET_PARTITION && world->now < policies->outage_ends_ns;
    struct intent aimed = *intent;

    aimed.kind =
        kind_pick(world, view->on, ~((uint32_t)parted << TARGET_PARTITION), FOR_MOMENT, bits);
    if (aimed.kind == OCTO_FAULT_COUNT)
        return;
    const uint32_t victims = victims_of(policies, view, aimed.kind, bits);
    if (intent->peer != 0 && target % 2 == 0)
        aimed.node = intent->peer;
    if ((victims >> aimed.node & 1) == 0 || !octo_strikes(octo_mix(target), SAME_NODE_PPM))
        aimed.node = node_pick(victims, leader_guess(policies, view), 500000,
                               schedule_part(bits, PART_MEMBER));
    aimed_propose(view, &aimed, out);
}

/* Leaves in a view only what can be done to these nodes now. */
static void view_narrow(const struct policies *policies, struct run_view *view, uint32_t nodes,
                        uint64_t bits)
{
    const octo_node_id leader = host_leader(view->world);

    for (size_t i = 0; i < sizeof AIMS / sizeof AIMS[0]; i++)
        view->on[AIMS[i].kind] &= (victims_of(policies, view, AIMS[i].kind, bits) & nodes) != 0;
    view->on[OCTO_FAULT_PARTITION_LEADER] &= leader == 0 || (nodes >> leader & 1) != 0;
    view->changeable &= nodes;
    for (uint32_t i = 0; i < PROGRAMS_ACTIONS_MAX; i++)
        view->action_targets[i] &= nodes;
}

/* The peer of a follower is mostly the leader. */
void tie_wake(struct policies *policies, const struct run_view *view, const struct intent *tie,
              struct proposals *out)
{
    const uint64_t bits = tie->bits, other = schedule_part(bits, PART_AGAIN);
    const uint32_t own = 1u << tie->node, others = roles_in_service(view->world) & ~own;
    const uint32_t nodes = (tie->on_peer || tie->node == 0) && others != 0 ? others : own;
    struct run_view narrow = *view;
    struct intent aimed = *tie;

    view_narrow(policies, &narrow, nodes, bits);
    aimed.kind = kind_pick(view->world, narrow.on, tie->crashes ? 1u << TARGET_CRASH : ~0u,
                           tie->outage_ns != 0 ? FOR_OUTAGE : FOR_TIE, bits);
    const bool operates = !tie->crashes && tie->outage_ns == 0 &&
                          (aimed.kind == OCTO_FAULT_COUNT || octo_strikes(other, OPERATOR_PPM));
    for (uint32_t i = 0; operates && i < 3 && out->count == 0; i++)
        operator_propose(policies, &narrow, SLOT_ACTION + (uint32_t)((other + i) % 3),
                         octo_mix(other), out);
    if (out->count > 0 || aimed.kind == OCTO_FAULT_COUNT)
        return;
    aimed.node =
        node_pick(victims_of(policies, view, aimed.kind, bits) & nodes,
                  leader_guess(policies, view), LEADER_PPM, schedule_part(bits, PART_MEMBER));
    if (family_of(aimed.kind) == TARGET_FAMILIES) {
        aimed.at_ns = view->world->now + ARMED_NS;
        policies->armed = aimed;
        return;
    }
    aimed_propose(view, &aimed, out);
    for (uint32_t i = 0; i < out->count && policies->episode.count != 0; i++)
        out->faults[i].length_ns =
            octo_min_u64(out->faults[i].length_ns, 2 * policies->episode.failover_ns);
}

/* ---- Outages --------------------------------------------------------------------------------- */

static enum octo_fault outage_kind(const struct policies *policies, const struct run_view *view,
                                   uint64_t bits)
{
    if (policies->strategy.victim == VICTIM_ALL)
        return view->on[OCTO_FAULT_MAJORITY_CRASH] ? OCTO_FAULT_MAJORITY_CRASH : OCTO_FAULT_COUNT;
    return kind_pick(view->world, view->on, 1u << policies->strategy.family, FOR_OUTAGE, bits);
}

/* A node that wakes just before the clients' timeout still gets their requests, and has missed as
 * much as it can. */
static octo_time_ns outage_length(const struct policies *policies, const struct run_view *view,
                                  enum octo_fault kind, uint64_t bits)
{
    const octo_time_ns span = faults_span(policies, view->world), timeout = view->timeout_ns;

    if (policies->strategy.outages == OUTAGES_LATE)
        return span - octo_range(bits, span / 4);
    if (kind == OCTO_FAULT_PAUSE && timeout != 0 && bits % 3 != 0)
        return timeout - timeout / 64 - octo_range(bits, timeout / 16);
    if (policies->strategy.outages == OUTAGES_LONG)
        return span - octo_range(bits, span / 8);
    if (policies->strategy.outages == OUTAGES_RELAY)
        return span - octo_range(bits, span / 4 * 3);
    return time_scaled(bits, span / 4 + 1, span / 2 + 2);
}

/* `ready` may pass before the first election, and then there is no leader to take away. A late
 * outage also leaves a cluster time to finish its start, such as the first copy to a replica. */
static bool outage_is_early(const struct policies *policies, const struct run_view *view)
{
    const octo_time_ns passed = view->world->now - view->world->swarm.faults_from_ns;

    if (view->timeout_ns != 0 && policies->server == 0)
        return passed < faults_span(policies, view->world) / 2;
    return policies->strategy.outages == OUTAGES_LATE &&
           passed < faults_span(policies, view->world) / 8;
}

bool long_outage_lasts(const struct policies *policies, octo_time_ns now)
{
    if (policies->outage_count == 0)
        return policies->idle_ns != 0 && policies->intents[SLOT_OUTAGE].at_ns != 0;
    return policies->long_ns != 0 && policies->outage_count == 1 &&
           now + LONG_MARGIN_NS < policies->outage_ends_ns;
}

bool outages_window(struct policies *policies, const struct run_view *view)
{
    const struct octo_world *const world = view->world;
    const struct octo_key key = {.purpose = OCTO_DECIDE_AIMED,
                                 .identity = {0, world->schedule.window}};
    struct intent *const next = &policies->intents[SLOT_OUTAGE];

    if (policies->strategy.outages == OUTAGES_NONE)
        return false;
    if (policies->strategy.outages >= OUTAGES_EPISODES || outage_is_early(policies, view))
        return true;
    /* If the seed leaves its long outage out, those minutes are idle, and not under full load. */
    if (world->left_out != 0 && policies->long_ns != 0 && policies->outage_count == 0 &&
        outage_kind(policies, view, 0) == OCTO_FAULT_COUNT) {
        policies->outage_count = 1;
        policies->outage_ends_ns = world->now + policies->long_ns;
    }
    if (next->at_ns == 0 && world->now >= policies->outage_ends_ns &&
        outage_kind(policies, view, 0) != OCTO_FAULT_COUNT &&
        policies_decide(policies, key, &next->bits) &&
        (policies->outage_count == 0 || octo_strikes(next->bits, NEXT_OUTAGE_PPM)))
        next->at_ns = world->now + 1 + schedule_offset(world, next->bits) / 4 +
                      (policies->outage_count == 0 ? policies->idle_ns : 0);
    return next->at_ns != 0 || world->now < policies->outage_ends_ns;
}

/* Moves a companion to the side of the node, if the shape allows that and enough nodes stay. */
static void companion_join(const struct octo_world *world, octo_node_id id, octo_node_id companion,
                           struct fault *fault)
{
    const uint32_t peers = host_count(roles_peers(world, id));
    const uint16_t bit = (uint16_t)(1u << companion);

    if (companion == 0 || (!(fault->kind == OCTO_FAULT_PARTITION_SYMMETRIC && peers >= 4) &&
                           !(fault->kind == OCTO_FAULT_PARTITION_MINORITY && peers >= 5)))
        return;
    fault->links[companion] = fault->links[id] &= (uint16_t)~bit;
    for (octo_node_id other = 1; other <= world->options.node_count; other++) {
        if ((fault->links[id] >> other & 1) != 0)
            fault->links[other] |= bit;
    }
}

bool outage_cuts_clients(const struct policies *policies, const struct octo_world *world)
{
    return policies->strategy.outages == OUTAGES_LATE &&
           policies->strategy.family == TARGET_PARTITION && policies->alone_has_outage &&
           world->roles.count > 1;
}

/* Clients that could turn to another node keep theirs in half of these outages, because they may
 * then see what it does alone. */
static void clients_cut(const struct policies *policies, const struct run_view *view,
                        struct intent aimed, struct proposals *out)
{
    const uint64_t bits = schedule_part(aimed.bits, PART_CLIENT);

    aimed.kind = OCTO_FAULT_PARTITION_CLIENTS;
    if (!view->on[aimed.kind] || (host_count(view->serving) > 1 && bits % 2 == 0))
        return;
    const uint32_t servers = victims_of(policies, view, aimed.kind, aimed.bits) & view->serving;
    if ((servers >> aimed.node & 1) == 0)
        aimed.node = node_pick(servers, policies->server, CERTAIN_PPM, bits);
    one_propose(view->world, &aimed, out->faults[0].length_ns, out);
}

void outage_wake(struct policies *policies, const struct run_view *view, uint64_t bits,
                 struct proposals *out)
{
    const struct octo_world *const world = view->world;
    const enum outage_victim victim = policies->strategy.victim;
    const bool relay = policies->strategy.outages == OUTAGES_RELAY;
    const octo_time_ns span = faults_span(policies, world);
    const octo_time_ns lag = relay ? time_scaled(octo_mix(bits), span / 32 + 1, span / 4 + 1) : 0;
    const uint64_t whom = schedule_part(bits, PART_MEMBER);
    struct intent aimed = {.bits = bits, .kind = outage_kind(policies, view, bits)};

    if (aimed.kind == OCTO_FAULT_COUNT)
        return;
    const uint32_t victims = victims_of(policies, view, aimed.kind, bits);
    const octo_time_ns length =
        outage_length(policies, view, aimed.kind, schedule_part(bits, PART_LENGTH)) +
        (policies->outage_count == 0 ? policies->long_ns - policies->idle_ns : 0);
    aimed.node = victim == VICTIM_FOLLOWER || relay
                     ? follower_pick(policies, view, victims, whom)
                     : node_pick(victims, leader_guess(policies, view), LEADER_PPM, whom);
    if (victim == VICTIM_ALL)
        all_propose(view, policies->outage_count == 0, bits, out);
    else
        one_propose(world, &aimed, relay ? lag : length, out);
    if (out->count == 0)
        return;
    if (victim == VICTIM_PAIR)
        companion_join(world, aimed.node,
                       nodes_pick(victims & roles_peers(world, aimed.node) & ~(1u << aimed.node),
                                  octo_mix(whom + 1)),
                       &out->faults[0]);
    if (outage_cuts_clients(policies, world))
        clients_cut(policies, view, aimed, out);
    out->faults[0].relieved_ns = relay ? length : 0;
    policies->outage_count++;
    policies->outage_ends_ns = world->now + lag + length;
}

/* ---- Episodes -------------------------------------------------------------------------------- */

static void links_reverse(uint16_t links[OCTO_SIM_NODES_MAX + 1])
{
    uint16_t reversed[OCTO_SIM_NODES_MAX + 1] = {0};

    for (uint32_t from = 0; from <= OCTO_SIM_NODES_MAX; from++) {
        for (uint32_t to = 0; to <= OCTO_SIM_NODES_MAX; to++)
            reversed[to] |= (uint16_t)(((uint32_t)links[from] >> to & 1) << from);
    }
    memcpy(links, reversed, sizeof reversed);
}

/* A one-way partition mutes its node. Half of these make it deaf instead. */
void aims_at(const struct policies *policies, const struct run_view *view, enum use use,
             const struct intent *intent, struct proposals *out)
{
    const struct octo_world *const world = view->world;
    const uint64_t bits = intent->bits, shape = schedule_part(bits, PART_AGAIN);
    const uint32_t first = out->count;
    struct run_view narrow = *view;
    struct intent aimed = *intent;

    view_narrow(policies, &narrow, 1u << aimed.node, bits);
    narrow.on[OCTO_FAULT_MAJORITY_CRASH] &= first == 0;
    aimed.kind = kind_pick(world, narrow.on, ~0u, use, bits);
    if (aimed.kind == OCTO_FAULT_COUNT)
        return;
    const enum target_family family =
        aimed.kind == OCTO_FAULT_DISK_WIPE ? TARGET_CRASH : family_of(aimed.kind);
    const bool stated = family == TARGET_DISK ? tuning_has(&world->options.tuning, OCTO_TUNE_DAMAGE)
                                              : outage_obstacle(world, family) != NULL;
    aimed.outage_ns = stated ? 0 : aimed.outage_ns;
    if (aimed.kind == OCTO_FAULT_MAJORITY_CRASH)
        all_propose(view, shape % 2 == 0, bits, out);
    else
        aimed_propose(view, &aimed, out);
    for (struct fault *fault = out->faults + first; fault < out->faults + out->count; fault++) {
        if (fault->majority && !stated) /* The others return before the node. */
            fault->length_ns = fault->node == aimed.node
                                   ? aimed.outage_ns
                                   : 1 + fault->length_ns % (aimed.outage_ns / 8 + 1);
        else if (aimed.kind == OCTO_FAULT_PARTITION_ONE_WAY && shape % 2 == 0)
            links_reverse(fault->links);
        else if (shape % 2 == 0 && use != FOR_OVERLAP)
            companion_join(world, aimed.node,
                           nodes_pick(victims_of(policies, view, aimed.kind, bits) &
                                          roles_peers(world, aimed.node) & ~(1u << aimed.node),
                                      octo_mix(shape)),
                           fault);
    }
}
