/* The faults and actions of an episode (episodes.h). */
#include "sim/programs/faults/policies.h"

#include <stdio.h>

#define US            1000ull
#define POLL_NS       (50 * OCTO_MS)
#define TICK_NS       (100 * OCTO_MS)
#define BURST_NS      OCTO_MS /* The moments of a node within this time are one cue. */
#define BLOWS_MOST    4u
#define BACKLOG_LEAST 24u

enum victim { HITS_FOCUS, HITS_LEADER, HITS_CUED, HITS_THIRD };
enum timing { AT_OPENING, IN_OUTAGE, AT_RETURN, AFTER_RETURN, SOON };

enum blow_name {
    NO_BLOW,
    /* These open an episode. */
    BLOW_REACTION,
    BLOW_HANDOVER,
    BLOW_MESSAGE,
    BLOW_WRITE,
    BLOW_LAG,
    BLOW_BUSY,
    BLOW_BLACKOUT,
    /* These follow another. */
    BLOW_CATCH_UP,
    BLOW_RESTART,
    BLOW_RELAY,
    BLOW_OVERLAP,
    BLOW_VOTE,
    BLOW_SUCCESSOR,
    BLOW_TORN,
    BLOW_ACTION,
    /* These hold up a connection to a node that catches up, so that newer data overtakes it. */
    BLOW_DELAY,
    BLOW_DELAY_AGAIN,
    /* These make the focus the leader: by an action, or else by leaving a third node behind. */
    BLOW_PROMOTE,
    BLOW_SIDELINE,
    BLOW_DEPOSE,
    BLOW_COUNT,
};

/* A fault comes at a cue whose number is within `cues`. `brief` of eight end before any timeout.
 * The weights are those of a sequel, after an outage of a follower and of the leader. `promotes` of
 * eight chains that would end with it go on with BLOW_PROMOTE. */
static const struct blow {
    enum timing timing;
    enum cue cue;
    uint8_t cues[2];
    enum victim victim;
    enum use use;
    uint8_t brief;
    uint8_t weights[2];
    uint8_t promotes;
} BLOWS[BLOW_COUNT] = {
    [BLOW_REACTION] = {AT_OPENING, CUE_MOMENT, {1, 3}, HITS_FOCUS, FOR_CUT_OFF, 0, {0, 0}, 2},
    [BLOW_HANDOVER] = {AT_OPENING, CUE_MESSAGE, {1, 10}, HITS_FOCUS, FOR_ABSENCE, 2, {0, 0}, 0},
    [BLOW_MESSAGE] = {AT_OPENING, CUE_MESSAGE, {1, 4}, HITS_FOCUS, FOR_CUT_OFF, 1, {0, 0}, 6},
    [BLOW_WRITE] = {AT_OPENING, CUE_SYNC, {1, 2}, HITS_FOCUS, FOR_ISOLATION, 0, {0, 0}, 8},
    [BLOW_LAG] = {AT_OPENING, CUE_SYNC, {1, 2}, HITS_FOCUS, FOR_ABSENCE, 0, {0, 0}, 4},
    [BLOW_BUSY] = {AT_OPENING, CUE_MOMENT, {1, 6}, HITS_CUED, FOR_CRASH, 6, {0, 0}, 5},
    [BLOW_BLACKOUT] = {AT_OPENING, CUE_WRITE, {1, 3}, HITS_FOCUS, FOR_BLACKOUT, 4, {0, 0}, 1},
    [BLOW_CATCH_UP] = {AFTER_RETURN, CUE_SYNC, {1, 6}, HITS_FOCUS, FOR_CRASH, 7, {4, 4}, 6},
    [BLOW_RESTART] = {AFTER_RETURN, CUE_WRITE, {1, 8}, HITS_FOCUS, FOR_CRASH, 7, {2, 2}, 5},
    [BLOW_RELAY] = {AT_RETURN, CUE_NONE, {1, 1}, HITS_LEADER, FOR_ABSENCE, 0, {4, 2}, 0},
    [BLOW_OVERLAP] = {IN_OUTAGE, CUE_NONE, {1, 1}, HITS_FOCUS, FOR_CRASH, 8, {3, 3}, 7},
    [BLOW_VOTE] = {IN_OUTAGE, CUE_SYNC, {1, 4}, HITS_CUED, FOR_CRASH, 7, {1, 2}, 1},
    [BLOW_SUCCESSOR] = {IN_OUTAGE, CUE_ELECTION, {1, 1}, HITS_CUED, FOR_ABSENCE, 3, {0, 2}, 1},
    [BLOW_TORN] = {AFTER_RETURN, CUE_SYNC, {2, 3}, HITS_FOCUS, FOR_CRASH, 8, {0, 0}, 2},
    [BLOW_ACTION] = {IN_OUTAGE, CUE_NONE, {1, 1}, HITS_FOCUS, USES, 0, {2, 0}, 0},
    [BLOW_DELAY] = {AFTER_RETURN, CUE_MESSAGE, {1, 3}, HITS_FOCUS, FOR_CUT_OFF, 0, {1, 0}, 0},
    [BLOW_DELAY_AGAIN] = {SOON, CUE_MESSAGE, {1, 1}, HITS_FOCUS, USES, 0, {0, 0}, 0},
    [BLOW_PROMOTE] = {AFTER_RETURN, CUE_SYNC, {3, 4}, HITS_FOCUS, USES, 0, {0, 0}, 0},
    [BLOW_SIDELINE] = {SOON, CUE_ELECTION, {1, 1}, HITS_THIRD, FOR_ISOLATION, 0, {0, 0}, 0},
    [BLOW_DEPOSE] = {SOON, CUE_WRITE, {1, 1}, HITS_LEADER, FOR_ISOLATION, 0, {0, 0}, 0},
};

/* Episodes take these in turn, so that a few seeds cover them all. The chances are in eighths. */
static const struct opening {
    enum blow_name blow, usual_sequel;
    uint8_t leader, action, backlog;
} OPENINGS[] = {
    {BLOW_REACTION, NO_BLOW, 8, 8, 0},    {BLOW_LAG, BLOW_RELAY, 0, 0, 0},
    {BLOW_WRITE, BLOW_CATCH_UP, 8, 1, 0}, {BLOW_MESSAGE, NO_BLOW, 7, 1, 0},
    {BLOW_BUSY, BLOW_RESTART, 4, 2, 8},   {BLOW_HANDOVER, BLOW_ACTION, 4, 4, 0},
    {BLOW_BLACKOUT, BLOW_RELAY, 4, 0, 2}, {BLOW_LAG, BLOW_CATCH_UP, 0, 1, 0},
    {BLOW_WRITE, BLOW_OVERLAP, 8, 0, 0},  {BLOW_LAG, BLOW_DELAY, 0, 0, 0},
};
#define OPENING_COUNT (sizeof OPENINGS / sizeof OPENINGS[0])

/* ---- Draws ----------------------------------------------------------------------------------- */

static uint64_t bits_draw(struct episode *episode)
{
    return episode->bits = octo_mix(episode->bits + OCTO_SPLITMIX_STEP);
}

uint64_t episode_draw(struct episode *episode, uint64_t bound)
{
    return octo_range(bits_draw(episode), bound);
}

static bool eighths(struct episode *episode, uint32_t chance)
{
    return episode_draw(episode, 8) < chance;
}

/* Small numbers are more likely. */
static uint64_t low_draw(struct episode *episode, uint64_t bound)
{
    const uint64_t first = episode_draw(episode, bound);

    return octo_min_u64(first, episode_draw(episode, bound));
}

/* Most outages last for 1.2 to 2.5 failovers. */
static octo_time_ns length_draw(struct episode *episode, bool brief)
{
    const octo_time_ns failover = episode->failover_ns;

    return brief ? time_scaled(bits_draw(episode), failover / 16 + 1, failover / 2 + 1)
                 : failover * 6 / 5 + 1 + low_draw(episode, failover * 13 / 10 + 1);
}

static uint32_t backlog_draw(struct episode *episode)
{
    return BACKLOG_LEAST << low_draw(episode, 3);
}

octo_time_ns episode_guess(const struct policies *policies, const struct octo_world *world)
{
    return octo_min_u64(OCTO_SECOND, faults_span(policies, world) / 6 + OCTO_MS);
}

void episode_stage_begin(struct policies *policies, const struct octo_world *world,
                         enum episode_stage stage, octo_time_ns wakes_ns)
{
    policies->episode.stage = stage;
    policies->episode.since = world->now;
    policies->intents[SLOT_EPISODE] =
        (struct intent){.at_ns = octo_max_u64(wakes_ns, world->now + 1)};
}

/* ---- Cues ------------------------------------------------------------------------------------ */

static bool delays(uint32_t name)
{
    return name == BLOW_DELAY || name == BLOW_DELAY_AGAIN;
}

/* If its cue does not come, the fault does so at the end of its wait. */
static void blow_arm(struct policies *policies, const struct octo_world *world, enum blow_name name)
{
    struct episode *const episode = &policies->episode;
    const struct blow *const blow = &BLOWS[name];
    const octo_time_ns failover = episode->failover_ns;
    const octo_time_ns returns = octo_max_u64(episode->returns_ns, world->now);
    const uint32_t own = 1u << episode->focus, all = roles_in_service(world);
    octo_time_ns until =
        world->now + failover / (episode->backlog > 0 && name < BLOW_PROMOTE ? 1 : 2);

    episode->blow = name;
    episode->cues_left =
        blow->cues[0] + (uint32_t)(name == BLOW_REACTION ? low_draw : episode_draw)(
                            episode, 1u + blow->cues[1] - blow->cues[0]);
    if ((blow->victim == HITS_CUED && blow->timing == IN_OUTAGE) ||
        (name == BLOW_REACTION && eighths(episode, 6)))
        episode->cue_nodes = all & ~own;
    else
        episode->cue_nodes = blow->cue == CUE_SYNC || blow->cue == CUE_MESSAGE ? own : all;
    episode->cue_precedes = name != BLOW_TORN && eighths(episode, 5);
    episode->awaits_peer =
        name == BLOW_TORN || name == BLOW_PROMOTE || (name == BLOW_CATCH_UP && eighths(episode, 7));
    episode->listens_ns = world->now;
    if (blow->timing == IN_OUTAGE && blow->cue == CUE_NONE) {
        until = world->now + low_draw(episode, returns - world->now + 1);
    } else if (blow->timing == IN_OUTAGE) { /* The writes in flight are over by then. */
        episode->listens_ns += failover / 8;
        until = octo_max_u64(returns, world->now + failover);
    } else if (blow->timing == AT_RETURN) {
        const octo_time_ns shift = time_scaled(bits_draw(episode), OCTO_MS, failover / 4 + OCTO_MS);
        until = eighths(episode, 6) ? returns - octo_min_u64(returns, shift) : returns + shift;
    } else if (blow->timing == AFTER_RETURN) {
        episode->listens_ns = returns + (name == BLOW_RESTART ? failover / 4 : 0);
        until = returns + (name == BLOW_PROMOTE ? 4 : 3) * failover / 2;
    }
    episode_stage_begin(policies, world, EPISODE_LISTENS, until);
}

bool episode_torn(struct policies *policies, const struct octo_world *world,
                  const struct fault *fault)
{
    struct episode *const episode = &policies->episode;

    if (episode->count == 0 || episode->blow_count >= BLOWS_MOST || fault->majority ||
        (episode->stage != EPISODE_SETTLES && episode->stage != EPISODE_LISTENS) ||
        (episode->stage == EPISODE_LISTENS && episode->blow == BLOW_TORN))
        return false;
    episode->focus = fault->node;
    episode->returns_ns = world->now + fault->length_ns;
    episode->return_is_due = true;
    episode->awaits_failover &= episode->outage.node == fault->node;
    episode->backlog = 0;
    blow_arm(policies, world, BLOW_TORN);
    return true;
}

bool episode_awaits(const struct policies *policies, enum event_kind kind)
{
    return kind == EVENT_SYNC && policies->episode.stage == EPISODE_LISTENS &&
           BLOWS[policies->episode.blow].cue == CUE_SYNC;
}

/* A fault at the start of a sync comes before its end. */
void episode_cue(struct policies *policies, const struct octo_world *world, enum cue cue,
                 const struct node_event *event)
{
    struct episode *const episode = &policies->episode;
    const uint32_t nodes =
        1u << event->node | (cue == CUE_MESSAGE && !delays(episode->blow) ? 1u << event->peer : 0);

    if (episode->stage != EPISODE_LISTENS || world->now < episode->listens_ns)
        return;
    episode->awaits_peer &= cue != CUE_MESSAGE || event->node != episode->focus;
    if (cue != BLOWS[episode->blow].cue || (nodes & episode->cue_nodes) == 0 ||
        episode->awaits_peer || (cue == CUE_SYNC && event->before != episode->cue_precedes))
        return;
    const bool repeats = cue == CUE_MOMENT && event->node == episode->cued_node &&
                         world->now < episode->cued_ns + BURST_NS;
    episode->cued_node = event->node;
    episode->cued_ns = world->now;
    if (repeats || --episode->cues_left > 0)
        return;
    episode_stage_begin(policies, world, EPISODE_STRIKES,
                        world->now + (event->before || delays(episode->blow) || eighths(episode, 4)
                                          ? US
                                          : time_soon(world, bits_draw(episode), 0) / 2));
    struct intent *const intent = &policies->intents[SLOT_EPISODE];
    intent->node = event->node;
    intent->peer = event->peer;
    if (cue == CUE_MESSAGE)
        (void)snprintf(intent->aim, sizeof intent->aim, "a message from n%u to n%u", event->peer,
                       event->node);
    else
        event_describe(event, intent->aim);
}

/* ---- The opening ----------------------------------------------------------------------------- */

static octo_node_id peer_pick(struct episode *episode, const struct run_view *view,
                              octo_node_id favourite)
{
    const uint32_t others = view->serving & ~(1u << episode->focus);

    return node_pick((others & view->awake) != 0 ? others & view->awake : others, favourite,
                     CERTAIN_PPM, bits_draw(episode));
}

static void step_draw(struct episode *episode)
{
    const octo_time_ns size = octo_min_u64(
        time_scaled(bits_draw(episode), episode->failover_ns / 2 + 1, 32 * episode->failover_ns),
        episode->step_most_ns);

    episode->stepped = size != 0 ? episode->focus : 0;
    episode->step_ns = eighths(episode, 5) ? -(int64_t)size : (int64_t)size;
}

/* The first reads let the clients connect, and show what earlier episodes have lost. */
static void episode_begin(struct policies *policies, const struct run_view *view)
{
    const struct octo_world *const world = view->world;
    const uint64_t seed = world->options.seed;
    struct episode *const episode = &policies->episode;
    const octo_node_id leader = leader_guess(policies, view);
    const uint32_t harmable = roles_allowed(world, TARGET_CRASH) |
                              roles_allowed(world, TARGET_PARTITION) |
                              roles_allowed(world, TARGET_PAUSE);
    const uint32_t nodes = (view->serving & harmable) != 0 && eighths(episode, 7)
                               ? view->serving & harmable
                               : harmable | view->serving;

    episode->opening = (uint32_t)((3 * (seed - 1) + programs_start_group(seed) + episode->count++) %
                                  OPENING_COUNT);
    const struct opening *const opening = &OPENINGS[episode->opening];
    episode->focus = eighths(episode, opening->leader) || nodes == 1u << leader
                         ? node_pick(nodes, leader, CERTAIN_PPM, bits_draw(episode))
                         : nodes_pick(nodes & ~(1u << leader), bits_draw(episode));
    episode->peer = peer_pick(episode, view, leader);
    episode->blow_count = episode->backlog = 0;
    episode->returns_ns = 0;
    episode->return_is_due = episode->awaits_failover = false;
    for (uint32_t rest = view->serving & view->awake; rest != 0; rest &= rest - 1) {
        const octo_node_id id = nodes_nth(rest, 0);
        if (id == episode->focus || id == episode->peer ||
            episode->clients >= 2 * host_count(view->serving))
            episode_want(episode, (struct episode_op){.node = id, .key = KEY_EARLIER});
    }
    const bool steps = eighths(episode, 4);
    if (steps)
        step_draw(episode);
    const octo_time_ns round = 2 * (world->swarm.latency_base_ns + world->swarm.latency_jitter_ns);
    episode_stage_begin(policies, world, EPISODE_OPENS,
                        world->now + 4 * round +
                            episode_draw(episode, episode->failover_ns / 16 + 1) +
                            (episode->stepped != 0 ? TICK_NS - world->now % TICK_NS : 0));
    if (policies->intents[SLOT_LOAD].at_ns == 0)
        policies->intents[SLOT_LOAD].at_ns = world->now + episode->failover_ns / 8 + 1;
}

/* The target is one of `nodes`. One that has crashed is the second choice, after the focus. */
static void action_propose(struct episode *episode, const struct run_view *view, uint32_t nodes,
                           struct proposals *out)
{
    const uint32_t count = view->scenario->action_count;
    const uint64_t first = episode_draw(episode, count + 1);

    for (uint32_t i = 0; i < count && out->count == 0; i++) {
        const uint32_t number = (uint32_t)((first + i) % count);
        const uint32_t targets = view->action_targets[number] & nodes;
        if (view->cluster->actions[number].ppm == 0 || targets == 0)
            continue;
        const octo_node_id id = node_pick(
            targets, (targets >> episode->focus & 1) != 0 ? episode->focus : episode->harmed,
            750000, bits_draw(episode));
        struct fault *const fault = propose(out, OCTO_FAULT_COUNT, id, 0);
        fault->action = OCTO_SIM_RUN;
        fault->number = number;
        episode->peer = id != episode->focus ? peer_pick(episode, view, id) : episode->peer;
    }
}

/* The first fault meets writes in flight, unless those would block all free clients. */
static void episode_open(struct policies *policies, const struct run_view *view,
                         struct proposals *out)
{
    struct episode *const episode = &policies->episode;
    const struct opening *const opening = &OPENINGS[episode->opening];
    const octo_node_id leader = leader_guess(policies, view);
    const uint64_t writes = episode->clients >= 2 * host_count(view->serving)
                                ? 1 + episode_draw(episode, 3)
                                : episode_draw(episode, 2);

    for (uint64_t i = 0; i < writes; i++)
        episode_want(episode, (struct episode_op){
                                  (view->serving >> leader & 1) != 0 ? leader : episode->peer, true,
                                  true, KEY_FRESH});
    if (eighths(episode, opening->action))
        action_propose(episode, view, ~0u, out);
    episode->has_acted = out->count > 0;
    if (eighths(episode, opening->backlog))
        episode->backlog = backlog_draw(episode);
    blow_arm(policies, view->world, opening->blow);
}

/* ---- The chain of faults --------------------------------------------------------------------- */

/* What is held arrives late, where a partition mostly makes a program connect again. With a `peer`,
 * only its latest connection to the node is held, and otherwise all links in one direction. */
static void holds_propose(struct episode *episode, const struct run_view *view,
                          const struct intent *aimed, struct proposals *out)
{
    const struct octo_world *const world = view->world;
    const uint32_t allowed = roles_allowed(world, TARGET_PARTITION);
    const uint32_t others = aimed->peer != 0 ? 1u << aimed->peer : roles_peers(world, aimed->node);
    const bool inward = aimed->peer != 0 || eighths(episode, 5);

    if (view->cluster->ppm[PROGRAMS_LINK_SLOW] == 0 || (allowed >> aimed->node & 1) == 0 ||
        outage_obstacle(world, TARGET_PARTITION) != NULL)
        return;
    for (uint32_t rest = allowed & others & ~(1u << aimed->node); rest != 0; rest &= rest - 1) {
        const octo_node_id other = nodes_nth(rest, 0);
        struct fault *const fault =
            propose(out, OCTO_FAULT_COUNT, inward ? other : aimed->node,
                    octo_min_u64(aimed->outage_ns, world->swarm.faults_end_ns - world->now));
        fault->action = OCTO_SIM_NETWORK;
        fault->network = (struct network_fault){.kind = PROGRAMS_LINK_SLOW,
                                                .peer = (uint8_t)(inward ? aimed->node : other),
                                                .connections = aimed->peer != 0};
    }
}

/* Only such a fault is certain to need a failover. */
static bool isolates(const struct fault *fault)
{
    return fault->kind == OCTO_FAULT_PAUSE || fault->kind == OCTO_FAULT_KILL ||
           fault->kind == OCTO_FAULT_POWER_LOSS || fault->kind == OCTO_FAULT_PARTITION_SYMMETRIC ||
           fault->kind == OCTO_FAULT_PARTITION_LEADER ||
           fault->kind == OCTO_FAULT_PARTITION_MINORITY;
}

/* This hits a node that is neither the leader nor the focus. */
static void third_propose(struct policies *policies, const struct run_view *view, enum use use,
                          octo_time_ns length, struct proposals *out)
{
    struct episode *const episode = &policies->episode;
    const octo_node_id leader = leader_guess(policies, view);
    struct intent aimed = {.bits = bits_draw(episode), .outage_ns = length};

    aimed.node = nodes_pick(view->up & roles_peers(view->world, leader) &
                                ~(1u << leader | 1u << episode->focus),
                            bits_draw(episode));
    if (aimed.node != 0)
        aims_at(policies, view, use, &aimed, out);
}

static enum blow_name sequel_draw(struct episode *episode, bool of_leader)
{
    const enum blow_name usual = OPENINGS[episode->opening].usual_sequel;
    enum blow_name picked = NO_BLOW;
    uint32_t total = 0;

    if (++episode->blow_count == 1 && usual != NO_BLOW && eighths(episode, 6))
        return usual;
    if (episode->blow >= BLOW_ACTION) /* A further fault would repair what these have done. */
        return delays(episode->blow) && episode->blow_count < BLOWS_MOST && eighths(episode, 5)
                   ? BLOW_DELAY_AGAIN
                   : NO_BLOW;
    if (episode->blow_count >= BLOWS_MOST || !eighths(episode, episode->blow_count == 1 ? 4 : 2))
        return eighths(episode, BLOWS[episode->blow].promotes) ? BLOW_PROMOTE : NO_BLOW;
    for (enum blow_name name = BLOW_CATCH_UP; name < BLOW_COUNT; name++) {
        total += BLOWS[name].weights[of_leader];
        if (episode_draw(episode, total) < BLOWS[name].weights[of_leader])
            picked = name;
    }
    return picked;
}

/* The victim becomes the focus. A shorter fault within its outage does not end that. */
static void outage_note(struct policies *policies, const struct run_view *view,
                        const struct intent *aimed, const struct proposals *out)
{
    struct episode *const episode = &policies->episode;
    const octo_time_ns now = view->world->now;
    const struct fault *fault = out->faults;

    while (fault->majority && fault->node != aimed->node && fault + 1 < out->faults + out->count)
        fault++;
    if (family_of(fault->kind) == TARGET_CRASH || fault->kind == OCTO_FAULT_DISK_WIPE)
        episode->harmed = aimed->node;
    if (aimed->node == episode->focus && now + fault->length_ns <= episode->returns_ns)
        return;
    episode->awaits_failover =
        aimed->node == leader_guess(policies, view) && out->count == 1 && isolates(fault) &&
        fault->length_ns == aimed->outage_ns && fault->length_ns > episode->failover_ns &&
        now >= policies->harmed_until && policies->server != 0 && !episode->has_acted;
    const octo_node_id former = episode->focus;
    episode->focus = aimed->node;
    episode->peer = peer_pick(episode, view, former != aimed->node ? former : episode->peer);
    episode->outage = *fault;
    episode->struck_ns = now;
    episode->returns_ns = now + fault->length_ns;
    episode->return_is_due = true;
}

/* Returns the next blow. An action on the focus may be a transfer. If it is none, a third node
 * misses some writes, so that only the focus can follow the leader. */
static enum blow_name promotion_advance(struct policies *policies, const struct run_view *view,
                                        struct proposals *out)
{
    struct episode *const episode = &policies->episode;
    const octo_node_id leader = leader_guess(policies, view);

    if (leader == 0 || leader == episode->focus ||
        (roles_peers(view->world, leader) >> episode->focus & 1) == 0)
        return NO_BLOW;
    if (episode->blow == BLOW_PROMOTE)
        action_propose(episode, view, 1u << episode->focus, out);
    if (out->count > 0)
        return BLOW_SIDELINE;
    third_propose(policies, view, FOR_ISOLATION, episode->failover_ns / 2 + OCTO_MS, out);
    episode_want(episode, (struct episode_op){leader, true, true, KEY_FRESH});
    return BLOW_DEPOSE;
}

/* Returns the next blow. */
static enum blow_name blow_strike(struct policies *policies, const struct run_view *view,
                                  const struct intent *cue, struct proposals *out)
{
    struct episode *const episode = &policies->episode;
    const struct blow *const blow = &BLOWS[episode->blow];
    const octo_node_id leader = leader_guess(policies, view);
    const bool brief = eighths(episode, blow->brief), delay = delays(episode->blow);
    struct intent aimed = {.bits = bits_draw(episode), .node = episode->focus};

    aimed.outage_ns = length_draw(episode, brief);
    if (blow->victim == HITS_LEADER)
        aimed.node = leader != episode->focus && leader != 0 ? leader : episode->peer;
    else if (blow->victim == HITS_CUED && (cue->node != 0 || blow->timing != AT_OPENING))
        aimed.node = cue->node;
    if (episode->blow == BLOW_OVERLAP && eighths(episode, 5)) { /* It outlasts the outage. */
        aimed.outage_ns +=
            episode->returns_ns - octo_min_u64(episode->returns_ns, view->world->now);
    } else if (delay) { /* The sender has to give up, and try again. */
        aimed.peer = cue->peer;
        aimed.outage_ns += episode->failover_ns;
    } else if (!brief && aimed.node != leader && eighths(episode, 6)) { /* It needs no failover. */
        aimed.outage_ns /= 2;
    }
    if (delay ? aimed.peer != 0
              : aimed.node != 0 && (blow->use == FOR_CUT_OFF || blow->use == FOR_ABSENCE) &&
                    eighths(episode, 1))
        holds_propose(episode, view, &aimed, out);
    if (aimed.node != 0 && out->count == 0 && blow->use != USES)
        aims_at(policies, view, blow->use, &aimed, out);
    if (out->count == 0 && blow->timing == AT_OPENING)
        aims_at(policies, view, FOR_ABSENCE, &aimed, out);
    /* When the leader goes, a third node may also forget what the returning one has missed. */
    if (episode->blow == BLOW_RELAY && out->count == 1 && eighths(episode, 5))
        third_propose(policies, view, FOR_CRASH, length_draw(episode, true), out);
    if (out->count > 0)
        outage_note(policies, view, &aimed, out);
    /* A leader that is cut off takes writes that its successor has to replace. */
    const bool diverges = out->count > 0 && aimed.node == leader &&
                          family_of(out->faults[0].kind) != TARGET_CRASH &&
                          episode->clients >= 2 * host_count(view->serving);
    for (uint64_t left = diverges ? 1 + episode_draw(episode, 2) : 0; left > 0; left--)
        episode_want(episode, (struct episode_op){leader, true, true, KEY_FRESH});
    if (episode->stepped == 0 && eighths(episode, 1))
        step_draw(episode);

    const enum blow_name sequel = sequel_draw(episode, aimed.node == leader);
    const bool lags = view->world->now + episode->failover_ns / 2 < episode->returns_ns;
    const bool snapshots =
        delay || delays(sequel) || (sequel == BLOW_CATCH_UP && aimed.node != leader);
    episode->backlog = lags && eighths(episode, snapshots ? 7 : 1) ? backlog_draw(episode) : 0;
    episode->is_sparse = episode->backlog == 0 && eighths(episode, 6);
    return sequel;
}

static void chain_advance(struct policies *policies, const struct run_view *view,
                          const struct intent *cue, struct proposals *out)
{
    struct episode *const episode = &policies->episode;
    enum blow_name next = NO_BLOW;

    if (episode->blow == BLOW_ACTION)
        action_propose(episode, view, 1u << episode->focus, out);
    else if (episode->blow == BLOW_PROMOTE || episode->blow == BLOW_SIDELINE)
        next = promotion_advance(policies, view, out);
    else
        next = blow_strike(policies, view, cue, out);
    if (next != NO_BLOW)
        blow_arm(policies, view->world, next);
    else
        episode_stage_begin(policies, view->world, EPISODE_SETTLES, episode->returns_ns);
}

/* ---- Waking ---------------------------------------------------------------------------------- */

void episodes_tick(struct policies *policies, const struct octo_world *world)
{
    if (policies->strategy.outages == OUTAGES_EPISODES &&
        policies->intents[SLOT_EPISODE].at_ns == 0 && (!plan_calm(world) || plan_branched(world)))
        episode_stage_begin(policies, world, EPISODE_SETTLES, 0);
}

void episode_wake(struct policies *policies, const struct run_view *view,
                  const struct intent *intent, struct proposals *out)
{
    struct episode *const episode = &policies->episode;
    const struct octo_key key = {
        .purpose = OCTO_DECIDE_AIMED, .detail = AIMED_EPISODE, .identity = {episode->count + 1}};

    if (episode->failover_ns == 0)
        episode->failover_ns = episode_guess(policies, view->world);
    if (episode->stage == EPISODE_OPENS)
        episode_open(policies, view, out);
    else if (episode->stage > EPISODE_OPENS)
        chain_advance(policies, view, intent, out);
    else if (episode_rest_pass(policies, view, out) &&
             policies_decide(policies, key, &episode->bits))
        episode_begin(policies, view);
    else
        policies->intents[SLOT_EPISODE].at_ns = view->world->now + POLL_NS;
}
