/* Many bugs of a replicated system need three or four things to happen to one node: it misses some
 * writes, returns, crashes while it catches up, and then leads. Independent random faults hardly
 * ever line up like that. An *episode* therefore gives one node, its *target*, a chain of faults:
 *
 * 1. It waits until the cluster has settled (episode_rest.c), and takes the next row of OPENINGS.
 *    That names the first fault, and says whether the target is likely to be the leader.
 * 2. Each fault, a row of FAULTS, waits for its *trigger*, such as the target's second sync. Most
 *    last for about as long as a failover takes in this run, whatever the programs' timeouts are.
 * 3. The node that was hit becomes the target, and the next fault is drawn. Many chains end by
 *    making the target the leader, because only then do clients see its state.
 *
 * Meanwhile idle clients write to the target's peers, and read from it (episode_load.c), and the
 * operator acts (episode_operator.c). Episodes only propose (policies.h). Their faults and
 * operations become ordinary lines of a plan. */
#include "sim/programs/faults/policies.h"

#include <stdio.h>

#define US            1000ull
#define POLL_NS       (50 * OCTO_MS)
#define TICK_NS       (100 * OCTO_MS)
#define BURST_NS      OCTO_MS /* The moments of a node within this time are one trigger. */
#define CHAIN_MOST    4u
#define BACKLOG_LEAST 24u

/* ---- The tables. Their chances are in eighths. ----------------------------------------------- */

/* clang-format off */
enum fault_name {
    NO_FAULT,
    /* These open an episode, */
    FAULT_REACTION, FAULT_HANDOVER, FAULT_MESSAGE, FAULT_WRITE, FAULT_LAG, FAULT_BUSY,
    FAULT_BLACKOUT, FAULT_IDLE,
    /* and these follow another fault. */
    FAULT_CATCH_UP, FAULT_RESTART, FAULT_RELAY, FAULT_OVERLAP, FAULT_VOTE, FAULT_SUCCESSOR,
    FAULT_TORN, FAULT_ACTION, FAULT_DELAY, FAULT_DELAY_AGAIN, FAULT_PROMOTE, FAULT_SIDELINE,
    FAULT_DEPOSE, FAULT_COUNT,
};

static const struct episode_row {
    enum { AT_OPENING, IN_OUTAGE, AT_RETURN, AFTER_RETURN, SOON, IDLE } timing;
    enum episode_trigger trigger;
    uint8_t nth[2]; /* which occurrence of the trigger: from, to */
    enum { HITS_TARGET, HITS_LEADER, HITS_TRIGGERING, HITS_THIRD } victim;
    enum use use;  /* the kinds of fault to pick from, or USES for none */
    uint8_t brief; /* the chance that the outage ends before any timeout */
    uint8_t after_follower, after_leader; /* its weights in the draw, by the node that was hit */
    uint8_t promotes; /* the chance of FAULT_PROMOTE, if the chain would end here */
} FAULTS[FAULT_COUNT] = {
    /* Cut the target off while the cluster reacts to an action. */
    [FAULT_REACTION] = {.timing = AT_OPENING, .trigger = TRIGGER_MOMENT, .nth = {1, 3},
        .use = FOR_CUT_OFF, .promotes = 2},
    /* Take the target away amid its messages, which may be those of a handover. */
    [FAULT_HANDOVER] = {.timing = AT_OPENING, .trigger = TRIGGER_MESSAGE, .nth = {1, 10},
        .use = FOR_ABSENCE, .brief = 2},
    /* Cut the target off just after a message. */
    [FAULT_MESSAGE] = {.timing = AT_OPENING, .trigger = TRIGGER_MESSAGE, .nth = {1, 4},
        .use = FOR_CUT_OFF, .brief = 1, .promotes = 6},
    /* Isolate the target at a sync, with writes in flight. */
    [FAULT_WRITE] = {.timing = AT_OPENING, .trigger = TRIGGER_SYNC, .nth = {1, 2},
        .use = FOR_ISOLATION, .promotes = 8},
    /* Take a follower away, so that it lags. */
    [FAULT_LAG] = {.timing = AT_OPENING, .trigger = TRIGGER_SYNC, .nth = {1, 2}, .use = FOR_ABSENCE,
        .promotes = 4},
    /* Crash a node at a rare moment, under a backlog of writes. */
    [FAULT_BUSY] = {.timing = AT_OPENING, .trigger = TRIGGER_MOMENT, .nth = {1, 6},
        .victim = HITS_TRIGGERING, .use = FOR_CRASH, .brief = 6, .promotes = 5},
    /* Crash all nodes just after an acknowledged write. The target returns last. */
    [FAULT_BLACKOUT] = {.timing = AT_OPENING, .trigger = TRIGGER_WRITE, .nth = {1, 3},
        .use = FOR_BLACKOUT, .brief = 4, .promotes = 1},
    /* Crash the target once the load has paused, because later writes hide some losses. */
    [FAULT_IDLE] = {.timing = IDLE, .nth = {1, 1}, .use = FOR_CRASH, .brief = 6, .promotes = 4},
    /* Crash the target while it catches up. */
    [FAULT_CATCH_UP] = {.timing = AFTER_RETURN, .trigger = TRIGGER_SYNC, .nth = {1, 6},
        .use = FOR_CRASH, .brief = 7, .after_follower = 4, .after_leader = 4, .promotes = 6},
    /* Crash the target once it is back, and writes succeed. */
    [FAULT_RESTART] = {.timing = AFTER_RETURN, .trigger = TRIGGER_WRITE, .nth = {1, 8},
        .use = FOR_CRASH, .brief = 7, .after_follower = 2, .after_leader = 2, .promotes = 5},
    /* Take the leader away about when the target returns. */
    [FAULT_RELAY] = {.timing = AT_RETURN, .nth = {1, 1}, .victim = HITS_LEADER, .use = FOR_ABSENCE,
        .after_follower = 4, .after_leader = 2},
    /* Crash the target during its outage. */
    [FAULT_OVERLAP] = {.timing = IN_OUTAGE, .nth = {1, 1}, .use = FOR_CRASH, .brief = 8,
        .after_follower = 3, .after_leader = 3, .promotes = 7},
    /* Crash a peer at a sync during the outage, such as that of a vote. */
    [FAULT_VOTE] = {.timing = IN_OUTAGE, .trigger = TRIGGER_SYNC, .nth = {1, 4},
        .victim = HITS_TRIGGERING, .use = FOR_CRASH, .brief = 7, .after_follower = 1,
        .after_leader = 2, .promotes = 1},
    /* Take the newly elected leader away. */
    [FAULT_SUCCESSOR] = {.timing = IN_OUTAGE, .trigger = TRIGGER_ELECTION, .nth = {1, 1},
        .victim = HITS_TRIGGERING, .use = FOR_ABSENCE, .brief = 3, .after_leader = 2,
        .promotes = 1},
    /* After a torn write, crash that node again at one of its first syncs. */
    [FAULT_TORN] = {.timing = AFTER_RETURN, .trigger = TRIGGER_SYNC, .nth = {2, 3},
        .use = FOR_CRASH, .brief = 8, .promotes = 2},
    /* Run an action on the target during its outage. */
    [FAULT_ACTION] = {.timing = IN_OUTAGE, .nth = {1, 1}, .use = USES, .after_follower = 2},
    /* Hold a connection to the target while it catches up, so that newer data overtakes it, */
    [FAULT_DELAY] = {.timing = AFTER_RETURN, .trigger = TRIGGER_MESSAGE, .nth = {1, 3},
        .use = FOR_CUT_OFF, .after_follower = 1},
    /* and then the next connection. */
    [FAULT_DELAY_AGAIN] = {.timing = SOON, .trigger = TRIGGER_MESSAGE, .nth = {1, 1}, .use = USES},
    /* Make the target the leader: by an action, */
    [FAULT_PROMOTE] = {.timing = AFTER_RETURN, .trigger = TRIGGER_SYNC, .nth = {3, 4}, .use = USES},
    /* or else by isolating a third node, which then lacks a write, */
    [FAULT_SIDELINE] = {.timing = SOON, .trigger = TRIGGER_ELECTION, .nth = {1, 1},
        .victim = HITS_THIRD, .use = FOR_ISOLATION},
    /* and then the leader. */
    [FAULT_DEPOSE] = {.timing = SOON, .trigger = TRIGGER_WRITE, .nth = {1, 1},
        .victim = HITS_LEADER, .use = FOR_ISOLATION},
};
/* clang-format on */

/* Episodes take these in turn, so that a few seeds cover them all. */
static const struct opening {
    enum fault_name first, second; /* Now and then, another second fault is drawn. */
    uint8_t on_leader;             /* the chance that the target is the leader */
    uint8_t action, backlog; /* the chances of beginning with an action, and with many writes */
} OPENINGS[] = {
    {.first = FAULT_REACTION, .on_leader = 8, .action = 8},
    {.first = FAULT_LAG, .second = FAULT_RELAY},
    {.first = FAULT_WRITE, .second = FAULT_CATCH_UP, .on_leader = 8, .action = 1},
    {.first = FAULT_MESSAGE, .on_leader = 7, .action = 1},
    {.first = FAULT_BUSY, .second = FAULT_RESTART, .on_leader = 4, .action = 2, .backlog = 8},
    {.first = FAULT_HANDOVER, .second = FAULT_ACTION, .on_leader = 4, .action = 4},
    {.first = FAULT_BLACKOUT, .second = FAULT_RELAY, .on_leader = 4, .backlog = 2},
    {.first = FAULT_LAG, .second = FAULT_CATCH_UP, .action = 1},
    {.first = FAULT_WRITE, .second = FAULT_OVERLAP, .on_leader = 8},
    {.first = FAULT_LAG, .second = FAULT_DELAY},
    {.first = FAULT_IDLE, .on_leader = 4, .action = 6},
};
#define OPENING_COUNT (sizeof OPENINGS / sizeof OPENINGS[0])

/* ---- Draws ----------------------------------------------------------------------------------- */

uint64_t episode_bits(struct episode *episode)
{
    return episode->bits = octo_mix(episode->bits + OCTO_SPLITMIX_STEP);
}

uint64_t episode_draw(struct episode *episode, uint64_t bound)
{
    return octo_range(episode_bits(episode), bound);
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

    return brief ? time_scaled(episode_bits(episode), failover / 16 + 1, failover / 2 + 1)
                 : failover * 6 / 5 + 1 + low_draw(episode, failover * 13 / 10 + 1);
}

static uint32_t backlog_draw(struct episode *episode)
{
    return BACKLOG_LEAST << low_draw(episode, 3);
}

/* ---- Triggers -------------------------------------------------------------------------------- */

static bool delays(uint32_t name)
{
    return name == FAULT_DELAY || name == FAULT_DELAY_AGAIN;
}

/* If its trigger does not come, the fault does so at the end of its wait. */
static void fault_arm(struct policies *policies, const struct octo_world *world,
                      enum fault_name name)
{
    struct episode *const episode = &policies->episode;
    const struct episode_row *const row = &FAULTS[name];
    const octo_time_ns failover = episode->failover_ns;
    const octo_time_ns returns = octo_max_u64(episode->returns_ns, world->now);
    const uint32_t own = 1u << episode->target, all = roles_in_service(world);
    octo_time_ns until =
        world->now + failover / (episode->backlog > 0 && name < FAULT_PROMOTE ? 1 : 2);

    episode->fault = name;
    episode->triggers_left =
        row->nth[0] + (uint32_t)(name == FAULT_REACTION ? low_draw : episode_draw)(
                          episode, 1u + row->nth[1] - row->nth[0]);
    if ((row->victim == HITS_TRIGGERING && row->timing == IN_OUTAGE) ||
        (name == FAULT_REACTION && eighths(episode, 6)))
        episode->trigger_nodes = all & ~own;
    else
        episode->trigger_nodes =
            row->trigger == TRIGGER_SYNC || row->trigger == TRIGGER_MESSAGE ? own : all;
    episode->trigger_precedes = name != FAULT_TORN && eighths(episode, 5);
    episode->awaits_peer = name == FAULT_TORN || name == FAULT_PROMOTE ||
                           (name == FAULT_CATCH_UP && eighths(episode, 7));
    episode->listens_ns = world->now;
    if (row->timing == IN_OUTAGE && row->trigger == TRIGGER_NONE) {
        until = world->now + low_draw(episode, returns - world->now + 1);
    } else if (row->timing == IN_OUTAGE) { /* The writes in flight are over by then. */
        episode->listens_ns += failover / 8;
        until = octo_max_u64(returns, world->now + failover);
    } else if (row->timing == AT_RETURN) {
        const octo_time_ns shift =
            time_scaled(episode_bits(episode), OCTO_MS, failover / 4 + OCTO_MS);
        until = eighths(episode, 6) ? returns - octo_min_u64(returns, shift) : returns + shift;
    } else if (row->timing == AFTER_RETURN) {
        episode->listens_ns = returns + (name == FAULT_RESTART ? failover / 4 : 0);
        until = returns + (name == FAULT_PROMOTE ? 4 : 3) * failover / 2;
    } else if (row->timing == IDLE) {
        until += episode_draw(episode, failover);
    }
    episode_stage_begin(policies, world, row->timing == IDLE ? EPISODE_IDLES : EPISODE_LISTENS,
                        until);
}

bool episode_torn(struct policies *policies, const struct octo_world *world,
                  const struct fault *fault)
{
    struct episode *const episode = &policies->episode;

    if (episode->count == 0 || episode->fault_count >= CHAIN_MOST || fault->majority ||
        (episode->stage != EPISODE_SETTLES && episode->stage != EPISODE_LISTENS) ||
        (episode->stage == EPISODE_LISTENS && episode->fault == FAULT_TORN))
        return false;
    episode->target = fault->node;
    episode->returns_ns = world->now + fault->length_ns;
    episode->return_is_due = true;
    episode->awaits_failover &= episode->outage.node == fault->node;
    episode->backlog = 0;
    episode->lags_until = 0;
    fault_arm(policies, world, FAULT_TORN);
    return true;
}

bool episode_awaits(const struct policies *policies, enum event_kind kind)
{
    return kind == EVENT_SYNC && policies->episode.stage == EPISODE_LISTENS &&
           FAULTS[policies->episode.fault].trigger == TRIGGER_SYNC;
}

/* A fault at the start of a sync comes before its end. */
void episode_notice(struct policies *policies, const struct octo_world *world,
                    enum episode_trigger trigger, const struct node_event *event)
{
    struct episode *const episode = &policies->episode;
    const uint32_t nodes =
        1u << event->node |
        (trigger == TRIGGER_MESSAGE && !delays(episode->fault) ? 1u << event->peer : 0);

    if (episode->stage != EPISODE_LISTENS || world->now < episode->listens_ns)
        return;
    episode->awaits_peer &= trigger != TRIGGER_MESSAGE || event->node != episode->target;
    if (trigger != FAULTS[episode->fault].trigger || (nodes & episode->trigger_nodes) == 0 ||
        episode->awaits_peer ||
        (trigger == TRIGGER_SYNC && event->before != episode->trigger_precedes))
        return;
    const bool repeats = trigger == TRIGGER_MOMENT && event->node == episode->triggered_node &&
                         world->now < episode->triggered_ns + BURST_NS;
    episode->triggered_node = event->node;
    episode->triggered_ns = world->now;
    if (repeats || --episode->triggers_left > 0)
        return;
    episode_stage_begin(policies, world, EPISODE_INJECTS,
                        world->now + (event->before || delays(episode->fault) || eighths(episode, 4)
                                          ? US
                                          : time_soon(world, episode_bits(episode), 0) / 2));
    struct intent *const intent = &policies->intents[SLOT_EPISODE];
    intent->node = event->node;
    intent->peer = event->peer;
    if (trigger == TRIGGER_MESSAGE)
        (void)snprintf(intent->aim, sizeof intent->aim, "a message from n%u to n%u", event->peer,
                       event->node);
    else
        event_describe(event, intent->aim);
}

/* ---- The opening ----------------------------------------------------------------------------- */

octo_node_id episode_peer_pick(struct episode *episode, const struct run_view *view,
                               octo_node_id favourite)
{
    const uint32_t others = view->serving & ~(1u << episode->target);

    return node_pick((others & view->awake) != 0 ? others & view->awake : others, favourite,
                     CERTAIN_PPM, episode_bits(episode));
}

static void clock_step_draw(struct episode *episode)
{
    const octo_time_ns size = octo_min_u64(
        time_scaled(episode_bits(episode), episode->failover_ns / 2 + 1, 32 * episode->failover_ns),
        episode->step_most_ns);

    episode->stepped = size != 0 ? episode->target : 0;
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
    episode->target = eighths(episode, opening->on_leader) || nodes == 1u << leader
                          ? node_pick(nodes, leader, CERTAIN_PPM, episode_bits(episode))
                          : nodes_pick(nodes & ~(1u << leader), episode_bits(episode));
    episode->peer = episode_peer_pick(episode, view, leader);
    episode->fault_count = episode->backlog = 0;
    episode->returns_ns = episode->lags_until = 0;
    episode->return_is_due = episode->awaits_failover = false;
    for (uint32_t rest = view->serving & view->awake; rest != 0; rest &= rest - 1) {
        const octo_node_id id = nodes_nth(rest, 0);
        if (id == episode->target || id == episode->peer ||
            episode->clients >= 2 * host_count(view->serving))
            episode_want(episode, (struct episode_op){.node = id, .key = KEY_EARLIER});
    }
    if (eighths(episode, 4))
        clock_step_draw(episode);
    const octo_time_ns round = 2 * (world->swarm.latency_base_ns + world->swarm.latency_jitter_ns);
    episode_stage_begin(policies, world, EPISODE_OPENS,
                        world->now + 4 * round +
                            episode_draw(episode, episode->failover_ns / 16 + 1) +
                            (episode->stepped != 0 ? TICK_NS - world->now % TICK_NS : 0));
    if (policies->intents[SLOT_LOAD].at_ns == 0)
        policies->intents[SLOT_LOAD].at_ns = world->now + episode->failover_ns / 8 + 1;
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
        episode_write(episode, (view->serving >> leader & 1) != 0 ? leader : episode->peer);
    if (eighths(episode, opening->action))
        episode_act(episode, view, ~0u, out);
    else if (episode->is_measured || episode->count > 1) /* It could spoil the measurement. */
        episode_act_beside(episode, view, out);
    episode->has_acted = out->count > 0;
    if (eighths(episode, opening->backlog))
        episode->backlog = backlog_draw(episode);
    fault_arm(policies, view->world, opening->first);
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

/* This hits a node that is neither the leader nor the target. */
static void third_propose(struct policies *policies, const struct run_view *view, enum use use,
                          octo_time_ns length, struct proposals *out)
{
    struct episode *const episode = &policies->episode;
    const octo_node_id leader = leader_guess(policies, view);
    struct intent aimed = {.bits = episode_bits(episode), .outage_ns = length};

    aimed.node = nodes_pick(view->up & roles_peers(view->world, leader) &
                                ~(1u << leader | 1u << episode->target),
                            episode_bits(episode));
    if (aimed.node != 0)
        aims_at(policies, view, use, &aimed, out);
}

static enum fault_name next_draw(struct episode *episode, bool of_leader)
{
    const enum fault_name usual = OPENINGS[episode->opening].second;
    enum fault_name picked = NO_FAULT;
    uint32_t total = 0;

    if (++episode->fault_count == 1 && usual != NO_FAULT && eighths(episode, 6))
        return usual;
    if (episode->fault >= FAULT_ACTION) /* A further fault would repair what these have done. */
        return delays(episode->fault) && episode->fault_count < CHAIN_MOST && eighths(episode, 5)
                   ? FAULT_DELAY_AGAIN
                   : NO_FAULT;
    if (episode->fault_count >= CHAIN_MOST || !eighths(episode, episode->fault_count == 1 ? 4 : 2))
        return eighths(episode, FAULTS[episode->fault].promotes) ? FAULT_PROMOTE : NO_FAULT;
    for (enum fault_name name = FAULT_CATCH_UP; name < FAULT_COUNT; name++) {
        const uint32_t weight = of_leader ? FAULTS[name].after_leader : FAULTS[name].after_follower;
        if (episode_draw(episode, total += weight) < weight)
            picked = name;
    }
    return picked;
}

/* The victim becomes the target. A shorter fault within its outage does not end that. */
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
    if (aimed->node == episode->target && now + fault->length_ns <= episode->returns_ns)
        return;
    episode->awaits_failover =
        aimed->node == leader_guess(policies, view) && out->count == 1 && isolates(fault) &&
        fault->length_ns == aimed->outage_ns && fault->length_ns > episode->failover_ns &&
        now >= policies->harmed_until && policies->server != 0 && !episode->has_acted;
    const octo_node_id former = episode->target;
    episode->target = aimed->node;
    episode->peer =
        episode_peer_pick(episode, view, former != aimed->node ? former : episode->peer);
    episode->outage = *fault;
    episode->injected_ns = now;
    episode->returns_ns = now + fault->length_ns;
    episode->return_is_due = true;
}

/* Returns the next fault. An action on the target may be a transfer. If it is none, a third node
 * misses some writes, so that only the target can follow the leader. */
static enum fault_name promotion_advance(struct policies *policies, const struct run_view *view,
                                         struct proposals *out)
{
    struct episode *const episode = &policies->episode;
    const octo_node_id leader = leader_guess(policies, view);

    if (leader == 0 || leader == episode->target ||
        (roles_peers(view->world, leader) >> episode->target & 1) == 0)
        return NO_FAULT;
    if (episode->fault == FAULT_PROMOTE)
        episode_act(episode, view, 1u << episode->target, out);
    if (out->count > 0)
        return FAULT_SIDELINE;
    third_propose(policies, view, FOR_ISOLATION, episode->failover_ns / 2 + OCTO_MS, out);
    episode_write(episode, leader);
    return FAULT_DEPOSE;
}

/* Returns the next fault. */
static enum fault_name fault_propose(struct policies *policies, const struct run_view *view,
                                     const struct intent *intent, struct proposals *out)
{
    struct episode *const episode = &policies->episode;
    const struct episode_row *const row = &FAULTS[episode->fault];
    const octo_node_id leader = leader_guess(policies, view);
    const bool brief = eighths(episode, row->brief), delay = delays(episode->fault);
    struct intent aimed = {.bits = episode_bits(episode), .node = episode->target};

    aimed.outage_ns = length_draw(episode, brief);
    if (row->victim == HITS_LEADER)
        aimed.node = leader != episode->target && leader != 0 ? leader : episode->peer;
    else if (row->victim == HITS_TRIGGERING && (intent->node != 0 || row->timing != AT_OPENING))
        aimed.node = intent->node;
    if (episode->fault == FAULT_OVERLAP && eighths(episode, 5)) { /* It outlasts the outage. */
        aimed.outage_ns +=
            episode->returns_ns - octo_min_u64(episode->returns_ns, view->world->now);
    } else if (delay) { /* The sender has to give up, and try again. */
        aimed.peer = intent->peer;
        aimed.outage_ns += episode->failover_ns;
    } else if (!brief && aimed.node != leader && eighths(episode, 6)) { /* It needs no failover. */
        aimed.outage_ns /= 2;
    }
    if (delay ? aimed.peer != 0
              : aimed.node != 0 && (row->use == FOR_CUT_OFF || row->use == FOR_ABSENCE) &&
                    eighths(episode, 1))
        holds_propose(episode, view, &aimed, out);
    if (aimed.node != 0 && out->count == 0 && row->use != USES)
        aims_at(policies, view, row->use, &aimed, out);
    if (out->count == 0 && row->timing == AT_OPENING)
        aims_at(policies, view, FOR_ABSENCE, &aimed, out);
    /* When the leader goes, a third node may also forget what the returning one has missed. */
    if (episode->fault == FAULT_RELAY && out->count == 1 && eighths(episode, 5))
        third_propose(policies, view, FOR_CRASH, length_draw(episode, true), out);
    if (out->count > 0)
        outage_note(policies, view, &aimed, out);
    /* A leader that is cut off takes writes that its successor has to replace. */
    const bool diverges = out->count > 0 && aimed.node == leader &&
                          family_of(out->faults[0].kind) != TARGET_CRASH &&
                          episode->clients >= 2 * host_count(view->serving);
    for (uint64_t left = diverges ? 1 + episode_draw(episode, 2) : 0; left > 0; left--)
        episode_write(episode, leader);
    if (episode->stepped == 0 && eighths(episode, 1))
        clock_step_draw(episode);

    const enum fault_name next = next_draw(episode, aimed.node == leader);
    const bool lags = view->world->now + episode->failover_ns / 2 < episode->returns_ns;
    const bool snapshots =
        delay || delays(next) || (next == FAULT_CATCH_UP && aimed.node != leader);
    episode->backlog = lags && eighths(episode, snapshots ? 7 : 1) ? backlog_draw(episode) : 0;
    episode->lags_until = 0;
    if (out->count == 1 && isolates(out->faults) && aimed.node != leader && !brief)
        episode_lag_begin(episode, view->world);
    episode->is_sparse = episode->backlog == 0 && eighths(episode, 6);
    if (out->count > 0 && !episode->awaits_failover && episode->lags_until == 0)
        episode_act_beside(episode, view, out);
    return next;
}

static void chain_advance(struct policies *policies, const struct run_view *view,
                          const struct intent *intent, struct proposals *out)
{
    struct episode *const episode = &policies->episode;
    enum fault_name next = NO_FAULT;

    if (episode->fault == FAULT_ACTION)
        episode_act(episode, view, 1u << episode->target, out);
    else if (episode->fault == FAULT_PROMOTE || episode->fault == FAULT_SIDELINE)
        next = promotion_advance(policies, view, out);
    else
        next = fault_propose(policies, view, intent, out);
    if (next != NO_FAULT)
        fault_arm(policies, view->world, next);
    else
        episode_stage_begin(policies, view->world, EPISODE_SETTLES, episode->returns_ns);
}

void episode_wake(struct policies *policies, const struct run_view *view,
                  const struct intent *intent, struct proposals *out)
{
    struct episode *const episode = &policies->episode;
    const struct octo_key key = {
        .purpose = OCTO_DECIDE_AIMED, .detail = AIMED_EPISODE, .identity = {episode->count + 1}};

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
