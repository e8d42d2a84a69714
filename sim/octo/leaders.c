/* This checks that a leader gives up its office only for a cause that the simulator knows: a fault,
 * a request or a setting. oracle/raft/stable_leader.c has the rules that need no such knowledge. */
#include "sim/faults/exempt.h"
#include "sim/octo/kernel/engine.h"
#include "sim/octo/server/state.h"

/* A batch may need a new segment, and this many disk operations one after the other. */
#define BATCH_DISK_OPERATIONS 16u
/* A leader gives its disk up to two election timeouts, and then waits one for fresh reports of the
 * other nodes' disks. The fourth covers the retry that would find the disk working again. */
#define YIELD_ELECTIONS       4u
/* A pre-vote and a vote take this many messages. */
#define ELECTION_MESSAGES     4u
/* After a fault, peers are connected again within this many election timeouts. */
#define RECONNECT_ELECTIONS   20u

static bool steady_lead_promised(const struct octo_world *world)
{
    return (world->options.tuning.unjudged >> OCTO_PROPERTY_STEADY_LEAD & 1) == 0;
}

static octo_time_ns election_least_ns(const struct octo_world *world)
{
    return deadline_of(world, 0, 0, replicas_election_least_ns(world)).earliest;
}

/* A disk may seem to hang although it has no fault. */
static bool disks_too_slow(const struct octo_world *world)
{
    const octo_time_ns disk_ns = world->swarm.disk_latency_ns + world->swarm.disk_jitter_ns;

    return replicas_of(world)->disk_bandwidth != 0 ||
           BATCH_DISK_OPERATIONS * disk_ns >= election_least_ns(world);
}

static void election_allow(struct octo_world *world)
{
    replicas_of(world)->elections_asked++;
    replicas_of(world)->change_asked_at = world->now;
}

octo_time_ns replicas_settled_from(const struct octo_world *world, octo_time_ns at)
{
    const octo_time_ns span = RECONNECT_ELECTIONS * replicas_of(world)->config.election_timeout_ns;

    return at - octo_min_u64(span, at);
}

bool replicas_fault_active(const struct octo_world *world, octo_time_ns since)
{
    const uint32_t members = world->availability.health.quorums.members; /* 0 if none is known */

    /* The first boot hinders a node too. */
    return harmed(world, EVERY_NODE, HARM_ANY, 0) &&
           harmed(world, members != 0 ? members : EVERY_NODE, HARM_ANY | HARM_HINDERED, since);
}

/* ---- Stepping down --------------------------------------------------------------------------- */

/* A log that no snapshot trims in time fills up on any disk. Half of it leaves ample space for the
 * reserves that the kernel keeps. */
static bool log_half_full(const struct octo_world *world, octo_node_id id)
{
    const struct octo_config *const config = &replicas_of(world)->config;
    const struct replica *const replica = &replicas_of(world)->nodes[id];
    const uint32_t segments = octo_simdisk_files(world->hosts[id].disk, OCTO_FILE_MAIN, NULL, 0);
    uint64_t bytes = config->command_bytes_max;
    struct octo_node_view view;
    struct octo_entry entry;

    (void)replica_look(world, id, &view);
    for (octo_index i = view.base + 1; octo_node_entry(replica->node, i, &entry); i++)
        bytes += entry.size;
    return 2 * segments >= config->segments_max || 2 * bytes >= config->log_bytes_max ||
           2 * (view.last - view.base) >= config->log_entries_max;
}

/* Returns true if the settings and the workload can fill half of a log although nothing fails. A
 * log holds up to two intervals of snapshots, the entries kept before them, and those in flight. */
static bool log_small(const struct octo_world *world)
{
    const struct octo_replicas *const replicas = replicas_of(world);
    const struct octo_config *const config = &replicas->config;
    const uint64_t entries = 2 * (uint64_t)config->snapshot_entries + config->log_keep_entries +
                             ENTRIES_PER_CLIENT * world->clients->count;

    return config->snapshot_entries == 0 || config->snapshot_log_bytes != 0 ||
           2 * entries >= config->log_entries_max ||
           2 * (entries * replicas->longest_command + config->command_bytes_max) >=
               config->log_bytes_max;
}

/* A fault at any node can stop commits, or make a leader keep its log for a follower. So can a new
 * member. */
static bool log_may_be_full(const struct octo_world *world, octo_node_id id)
{
    const octo_time_ns since = replicas_settled_from(world, world->now);

    return (log_small(world) || replicas_fault_active(world, since) ||
            replicas_of(world)->change_asked_at >= since) &&
           log_half_full(world, id);
}

static void yield_judge(struct octo_world *world, octo_node_id id)
{
    const uint32_t harms =
        HARM_DISK_SLOW | HARM_DISK_FULL | HARM_DISK_ERROR | HARM_CLOCK | HARM_PAUSE;
    const octo_time_ns span =
        deadline_of(world, 0, 0, YIELD_ELECTIONS * replicas_of(world)->config.election_timeout_ns)
            .latest;

    if (!steady_lead_promised(world) || disks_too_slow(world) || log_may_be_full(world, id)) {
        case_not_judged(world, CHECK_STEADY_LEADER);
        election_allow(world);
    } else if (!exempt(world, CHECK_STEADY_LEADER, 1u << id, harms,
                       world->now - octo_min_u64(span, world->now))) {
        check_broken(world, CHECK_STEADY_LEADER, OCTO_PROPERTY_STEADY_LEAD,
                     ABOUT_ELECTION SAY_NODE
                     " steps down because of its disk, which has had no fault for %u election "
                     "timeouts",
                     id, YIELD_ELECTIONS);
    }
}

/* ---- Handing over ---------------------------------------------------------------------------- */

static uint32_t priority_of(struct octo_world *world, octo_node_id id)
{
    return replicas_of(world)->server != NULL ? cluster_settings(world, id)->options.priority
                                              : capacity_config(world, id).priority;
}

/* A leader also hands over if it is no voter, is set never to lead, has a lower priority, or runs
 * newer code. It may go by a priority that the other node has had earlier in its term. */
static bool hand_over_due(struct octo_world *world, octo_node_id id, octo_node_id to)
{
    const struct octo_replicas *const replicas = replicas_of(world);
    struct octo_members members;

    replica_members(world, id, &members);
    return (members.voters & octo_members_find(&members, replicas->ids[id])) == 0 ||
           (machines_may_lead(world) >> id & 1) == 0 ||
           (to != 0 && priority_of(world, to) > priority_of(world, id)) ||
           (replicas->server != NULL &&
            machine_of(world, to)->demoted_at > replicas->nodes[id].elected) ||
           (replicas->rollout.on && (replicas->rollout.running >> id & 1) != 0);
}

static void hand_over_judge(struct octo_world *world, octo_node_id id, octo_node_id to,
                            octo_time_ns now)
{
    replicas_of(world)->handed_over_at = world->now;
    if (!steady_lead_promised(world)) {
        case_not_judged(world, CHECK_STEADY_LEADER);
        return;
    }
    case_judged(world, CHECK_STEADY_LEADER);
    if (now < replicas_of(world)->nodes[id].asked_until)
        return;
    if (hand_over_due(world, id, to)) {
        election_allow(world);
        return;
    }
    check_broken(world, CHECK_STEADY_LEADER, OCTO_PROPERTY_STEADY_LEAD,
                 ABOUT_ELECTION SAY_NODE " hands over to " SAY_NODE
                                         ", although nobody asked for that",
                 id, to);
}

/* sim/octo/server/operator/results.c checks that a server passes on only what it was asked. */
static void request_note(struct octo_world *world, octo_node_id id, const struct octo_event *event)
{
    struct octo_replicas *const replicas = replicas_of(world);
    octo_time_ns *const until = &replicas->nodes[id].asked_until;
    const octo_time_ns timeout = replicas->config.election_timeout_ns;

    /* A transfer ends after one timeout. A change may first wait as long for the new voters, and
     * may then make a voter of a leader that has begun to hand over because it was none. */
    if (event->kind != OCTO_EVENT_CAMPAIGN)
        *until = octo_max_u64(*until,
                              event->now + (event->kind == OCTO_EVENT_MEMBERS ? 2 : 1) * timeout);
    replicas->change_asked_at = world->now;
    replicas->elections_asked += replicas->server != NULL; /* sim/octo/kernel/ counts its own. */
}

void leaders_follow(struct octo_world *world, octo_node_id id, const struct octo_event *event,
                    const struct octo_effects *effects, bool yields)
{
    if (event->kind == OCTO_EVENT_TRANSFER || event->kind == OCTO_EVENT_CAMPAIGN ||
        event->kind == OCTO_EVENT_MEMBERS)
        request_note(world, id, event);
    if (event->kind == OCTO_EVENT_REQUEST &&
        event->request.size > replicas_of(world)->longest_command)
        replicas_of(world)->longest_command = event->request.size;
    if (yields)
        yield_judge(world, id);
    for (uint32_t i = 0; i < effects->count; i++) {
        const struct octo_effect *const effect = &effects->items[i];
        if (effect->kind == OCTO_EFFECT_SEND &&
            octo_message_begins(effect->send.bytes, effect->send.size, OCTO_MESSAGE_TIMEOUT_NOW))
            hand_over_judge(world, id, effect->send.to, event->now);
    }
}

/* ---- Runs without faults --------------------------------------------------------------------- */

bool leaders_judged(const struct octo_world *world)
{
    const octo_time_ns message_ns = replicas_message_ns(world);
    const octo_time_ns heartbeat_ns =
        deadline_of(world, 0, 0, replicas_of(world)->config.heartbeat_ns).latest;

    return steady_lead_promised(world) && !disks_too_slow(world) &&
           ELECTION_MESSAGES * message_ns < election_least_ns(world) &&
           heartbeat_ns + 2 * message_ns < election_least_ns(world);
}

/* Where nothing fails, a leader leads until it is restarted or has a cause to hand over. */
bool leaders_steady(struct octo_world *world)
{
    /* A process that is only busy with its clients must keep its heartbeats going. */
    const bool pauses = world->faults[OCTO_FAULT_PAUSE] != 0 || replicas_of(world)->apply_ns != 0;
    const uint32_t harms = pauses ? HARM_ANY : HARM_ANY & ~(uint32_t)HARM_PAUSE;

    if (!leaders_judged(world)) {
        case_not_judged(world, CHECK_STEADY_LEADER);
        return true;
    }
    if (exempt(world, CHECK_STEADY_LEADER, EVERY_NODE, harms, 0) ||
        world->elections <= 1 + world->restarts + replicas_of(world)->elections_asked)
        return true;
    check_broken(world, CHECK_STEADY_LEADER, OCTO_PROPERTY_BOUNDED,
                 ABOUT_ELECTION
                 "nothing failed, and %u leaders were elected, with %u restarts of nodes",
                 world->elections, world->restarts);
    return !world->over;
}
