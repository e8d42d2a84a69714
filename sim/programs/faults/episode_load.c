/* The operations of an episode (episodes.h), and the measuring of a failover.
 *
 * A stale read needs a write on one node and then a read on another, in the short time in which the
 * two disagree. Ordinary clients mostly wait for a timeout just then. So after each fault and each
 * election, writes go to a peer of the target until some succeed, and each of those is read at once
 * from the target. None of these operations waits for an earlier one. */
#include "sim/programs/faults/policies.h"

#define TICKS             8u /* in one failover */
#define WRITES            2u /* that have to succeed after a change */
#define READS             3u
#define TICKS_ON_ONE_PEER 4u
#define FAILOVER_LEAST_NS (100 * OCTO_MS)

void episode_want(struct episode *episode, struct episode_op op)
{
    if (op.node != 0 && episode->wanted_count < EPISODE_WANTED_MAX)
        episode->wanted[episode->wanted_count++] = op;
}

void episode_write(struct episode *episode, octo_node_id id)
{
    episode_want(episode, (struct episode_op){.node = id, .writes = true, .urgent = true});
}

static bool rests(const struct episode *episode)
{
    return episode->stage == EPISODE_RESTS || episode->stage == EPISODE_CHECKS ||
           episode->stage == EPISODE_IDLES;
}

static bool is_active(const struct episode *episode, const struct octo_world *world)
{
    return episode->count > 0 && !world_faults_off(world);
}

bool episode_keeps_free(const struct episode *episode, const struct octo_world *world,
                        uint32_t client)
{
    const bool stops = rests(episode) || (episode->is_sparse && episode->return_is_due);

    return episode->clients > 0 && episode->count > 0 &&
           (client >= episode->loaders || (stops && is_active(episode, world)));
}

/* A request to a paused node would only time out, and cost the client its connection. */
static void read_want(struct episode *episode, const struct octo_world *world, octo_node_id id,
                      bool urgent)
{
    if (id != 0 && world->hosts[id].up && !host_is_paused(world, id))
        episode_want(episode,
                     (struct episode_op){.node = id, .urgent = urgent, .key = KEY_WRITTEN});
}

static void change_note(struct episode *episode, octo_time_ns now)
{
    episode->changed_ns = now;
    episode->writes_left = WRITES;
    episode->reads_left = READS;
}

/* ---- The time of a failover ------------------------------------------------------------------ */

/* A quick one shows that the node did not lead, or that the system needs no failover. */
static void failover_note(struct policies *policies, const struct octo_world *world,
                          octo_time_ns took_ns)
{
    struct episode *const episode = &policies->episode;
    const octo_time_ns most = octo_max_u64(faults_span(policies, world) / 3, episode->failover_ns);

    if (!episode->awaits_failover)
        return;
    episode->awaits_failover = false;
    if (took_ns < FAILOVER_LEAST_NS)
        return;
    episode->failover_ns = octo_min_u64(
        took_ns > episode->failover_ns ? took_ns : (took_ns + episode->failover_ns) / 2, most);
    episode->is_measured = true;
}

/* What waits for the end of the outage moves. Returns false if a brief crash has replaced the
 * outage, and has long ended. */
static bool outage_prolong(struct policies *policies, const struct octo_world *world,
                           octo_time_ns more, struct proposals *out)
{
    struct episode *const episode = &policies->episode;
    struct intent *const next = &policies->intents[SLOT_EPISODE];

    if (episode->returns_ns + more <= world->now)
        return false;
    out->faults[out->count] = episode->outage;
    out->faults[out->count++].length_ns =
        octo_min_u64(episode->returns_ns + more, world->swarm.faults_end_ns) - world->now;
    episode->listens_ns += episode->listens_ns >= episode->returns_ns ? more : 0;
    next->at_ns += next->at_ns != 0 && episode->stage == EPISODE_LISTENS ? more : 0;
    episode->returns_ns += more;
    return true;
}

/* ---- Steady operations ----------------------------------------------------------------------- */

/* Requests that begin this long before a heal or a resume come before the news. */
static octo_time_ns return_due(const struct episode *episode, const struct octo_world *world)
{
    const octo_time_ns ahead =
        4 * (world->swarm.latency_base_ns + world->swarm.latency_jitter_ns) + OCTO_MS;

    return episode->return_is_due ? episode->returns_ns - octo_min_u64(episode->returns_ns, ahead)
                                  : OCTO_NEVER;
}

/* Until a failover has been seen, an outage of the leader goes on. */
static void return_meet(struct policies *policies, const struct run_view *view,
                        struct proposals *out)
{
    struct episode *const episode = &policies->episode;

    if (episode->awaits_failover && !episode->is_measured &&
        episode->returns_ns < view->world->swarm.faults_end_ns &&
        outage_prolong(policies, view->world, (episode->returns_ns - episode->injected_ns) / 2,
                       out))
        return;
    failover_note(policies, view->world, episode->returns_ns - episode->injected_ns);
    episode->return_is_due = false;
    change_note(episode, view->world->now);
    if ((view->up & view->serving) >> episode->target & 1) {
        for (uint32_t i = 0; i < READS; i++)
            episode_want(episode, (struct episode_op){
                                      .node = episode->target, .urgent = true, .key = KEY_WRITTEN});
        episode_write(episode, episode->target);
    }
}

/* Without the key `leader`, only the writes can find the next one. */
static octo_node_id writer_choose(struct policies *policies, const struct run_view *view)
{
    struct episode *const episode = &policies->episode;
    const octo_node_id leader = host_leader(view->world);
    const uint32_t nodes = view->serving & view->awake;
    const uint32_t away = episode->return_is_due ? 1u << episode->target : 0;

    if (((nodes & ~away) >> leader & 1) != 0)
        return leader;
    if ((nodes & ~away) != 0 &&
        (((nodes & ~away) >> episode->peer & 1) == 0 ||
         (++episode->ticks % TICKS_ON_ONE_PEER == 0 && episode->written_ns < episode->changed_ns)))
        episode->peer = nodes_next(nodes & ~away, episode->peer);
    return (nodes >> episode->peer & 1) != 0 ? episode->peer : 0;
}

void episode_load_wake(struct policies *policies, const struct run_view *view,
                       struct proposals *out)
{
    const struct octo_world *const world = view->world;
    struct episode *const episode = &policies->episode;
    const octo_time_ns gap = octo_max_u64(episode->failover_ns / TICKS, OCTO_MS);

    /* This decides early, because the next fault may come shortly before the return. */
    if (episode_lag_lasts(policies, view, out) &&
        world->now + episode->failover_ns / 2 >= episode->returns_ns &&
        episode->returns_ns < world->swarm.faults_end_ns)
        (void)outage_prolong(policies, world, episode->failover_ns, out);
    if (world->now >= return_due(episode, world)) {
        return_meet(policies, view, out);
    } else if (!rests(episode)) {
        if ((view->serving >> episode->target & 1) != 0)
            read_want(episode, world, episode->target, false);
        const bool skips = episode->is_sparse && episode->return_is_due && episode_draw(episode, 2);
        if ((episode->writes_left > 0 && !skips) || episode->backlog > 0 ||
            (world->now >= policies->harmed_until && episode->written_ns < policies->harmed_until))
            episode_want(episode, (struct episode_op){.node = writer_choose(policies, view),
                                                      .writes = true});
    }
    policies->intents[SLOT_LOAD].at_ns = octo_max_u64(
        octo_min_u64(world->now + gap / 2 + episode_draw(episode, gap), return_due(episode, world)),
        world->now + 1);
}

/* ---- Reactions ------------------------------------------------------------------------------- */

/* A fault of a step or a tie is a change too, and a step's end is met like that of an outage. */
void episode_load_follow(struct policies *policies, const struct run_view *view,
                         const struct fault *fault)
{
    struct episode *const episode = &policies->episode;
    const octo_time_ns now = view->world->now;

    if (!is_active(episode, view->world) || fault->client != 0 ||
        (fault->length_ns == 0 && fault->action != OCTO_SIM_RUN && fault->origin != FROM_STEP))
        return;
    change_note(episode, now);
    if (fault->origin != FROM_STEP || fault->node == 0)
        return;
    episode->target = fault->node;
    episode->returns_ns = now + fault->length_ns;
    episode->return_is_due = fault->length_ns != 0;
    episode->awaits_failover = false;
    episode->lags_until = 0;
}

/* A new leader is read before it knows what is committed. It serves a little after its election. */
void episode_listen(struct policies *policies, const struct octo_world *world,
                    const struct node_event *event)
{
    struct episode *const episode = &policies->episode;

    episode_lag_listen(episode, event);
    if (event->kind == EVENT_SYNC)
        episode_notice(policies, world, TRIGGER_SYNC, event);
    if (event->kind == EVENT_OPERATION && episode->clients == 0) /* It may have been a write. */
        episode_answered(policies, world, &(struct episode_answer){event->node, 0, world->now});
    if (event->kind != EVENT_LEADER)
        return;
    episode->deposed = episode->leader;
    episode->leader = event->node;
    if (!is_active(episode, world) || rests(episode))
        return;
    failover_note(policies, world, (world->now - episode->injected_ns) * 4 / 3);
    change_note(episode, world->now);
    read_want(episode, world, event->node, true);
    episode_write(episode, event->node);
    episode_notice(policies, world, TRIGGER_ELECTION, event);
}

/* Each write of a backlog brings two more, until no client is idle. */
void episode_answered(struct policies *policies, const struct octo_world *world,
                      const struct episode_answer *answer)
{
    struct episode *const episode = &policies->episode;
    const bool counts = answer->began_ns >= episode->changed_ns;

    episode->written_ns = octo_max_u64(episode->written_ns, answer->began_ns);
    episode->written_key = answer->key;
    if (!is_active(episode, world) || rests(episode))
        return;
    if (answer->began_ns >= episode->injected_ns && answer->node != episode->target)
        failover_note(policies, world, world->now - episode->injected_ns);
    episode->writes_left -= counts && episode->writes_left > 0;
    if (episode->reads_left > 0) {
        episode->reads_left -= counts;
        read_want(episode, world, answer->node != episode->target ? episode->target : episode->peer,
                  true);
        if (episode->deposed != episode->target && episode->deposed != answer->node)
            read_want(episode, world, episode->deposed, true);
    }
    episode->backlog -= episode->backlog > 0;
    episode->missed_writes++;
    for (uint32_t i = 0; i < octo_min_u64(episode->backlog, 2); i++)
        episode_want(episode,
                     (struct episode_op){.node = answer->node, .writes = true, .key = KEY_ANY});
    if (counts)
        episode_notice(policies, world, TRIGGER_WRITE,
                       &(struct node_event){.kind = EVENT_OPERATION, .node = answer->node});
}
