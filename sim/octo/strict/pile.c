/* Random faults hardly ever fill a log with no-ops, so some runs of bare kernels end by building
 * such a pile (kernel/raft/noop.c). The step sets up figure 8 of the Raft paper around it:
 *
 * 1. All members take a snapshot, and restart with a log of 16 or 32 entries.
 * 2. Appends are lost. The *owner* is elected and killed until its log is full of no-ops.
 * 3. The *rival* is elected, appends a no-op of a later term, and is killed.
 * 4. The owner is elected, and gives the pile to the others. The oracles object if it commits the
 *    pile now, because the rival could still win an election.
 * 5. The rival returns, and the owner has to commit the pile without an entry of its own term.
 *
 * The step selects each leader by losing the other nodes' requests for pre-votes. */
#include "oracle/raft/raft.h"
#include "sim/octo/kernel/engine.h"
#include "sim/octo/strict/strict.h"

#include <stdio.h>

#define ONE_IN        4u  /* This share of the runs takes the step. */
#define SMALL_ENTRIES 16u /* This is the smallest log that reserves a slot for no-ops. */
#define BOOT_SECTORS  8u  /* A boot and a no-op take at most this much of the segments. */
#define TAIL_ENTRIES  4u  /* Timers of the state machine may add entries after a snapshot. */

enum stage { SNAPSHOTS, PILE, RIVAL, MAJORITY, ALL };

static struct strict_pile *pile_of(const struct octo_world *world)
{
    return &replicas_of(world)->strict.pile;
}

bool strict_pile_drops(struct octo_world *world, octo_node_id from, octo_node_id to,
                       const uint8_t *bytes, uint32_t size)
{
    const struct strict_pile *const pile = pile_of(world);
    const bool drops =
        (pile->appends_lost && octo_message_begins(bytes, size, OCTO_MESSAGE_APPEND_REQUEST)) ||
        (pile->candidate != 0 && from != pile->candidate &&
         octo_message_begins(bytes, size, OCTO_MESSAGE_PRE_VOTE_REQUEST));

    if (drops)
        harms_link(world, from, to, world->now);
    return drops;
}

static uint32_t log_entries(const struct octo_world *world)
{
    return octo_mix(~replicas_of(world)->strict.bits) / ONE_IN % 4 == 0 ? 2 * SMALL_ENTRIES
                                                                        : SMALL_ENTRIES;
}

/* A node that has lost its snapshot would find an older log, which is too long for it. */
static bool possible(const struct octo_world *world)
{
    const struct octo_replicas *const replicas = replicas_of(world);
    const struct octo_config *const config = &replicas->config;
    const uint32_t sectors = config->segments_max * (config->segment_bytes / config->sector_bytes);

    return octo_mix(~replicas->strict.bits) % ONE_IN == 0 && world->machine == &octo_machine_kv &&
           config->pre_vote && sectors >= 2 * BOOT_SECTORS * log_entries(world) &&
           !harmed(world, strict_members(world) & world->budget.impaired, HARM_DAMAGE, 0);
}

/* Selects the owner and the rival. Returns false unless all members run, and three of them vote.
 */
static bool roles_assign(struct octo_world *world)
{
    const octo_node_id leader = replicas_leader(world);
    struct octo_members members;
    struct octo_node_view view;
    uint32_t voters = 0;

    replica_members(world, leader, &members);
    for (uint32_t set = strict_members(world); set != 0; set &= set - 1) {
        const octo_node_id id = (octo_node_id)__builtin_ctz(set);
        if ((octo_members_find(&members, replicas_of(world)->ids[id]) & members.voters) != 0)
            voters |= 1u << id;
    }
    if (host_count(voters) < 3 || members.outgoing != 0 ||
        host_count(strict_members(world)) != octo_members_count(octo_members_all(&members)))
        return false;
    (void)replica_look(world, leader, &view);
    const octo_node_id owner = strict_pick(world, voters);
    *pile_of(world) = (struct strict_pile){
        .owner = owner, .rival = strict_pick(world, voters & ~(1u << owner)), .index = view.last};
    return true;
}

/* Returns true once all members have equal logs with hardly any entries after their snapshots. */
static bool snapshots_taken(struct octo_world *world, char *why, size_t size)
{
    bool taken = true;

    for (uint32_t set = strict_members(world); set != 0 && !world->over; set &= set - 1) {
        const octo_node_id id = (octo_node_id)__builtin_ctz(set);
        struct octo_event event = {.kind = OCTO_EVENT_SNAPSHOT};
        struct octo_node_view view;
        if (!replica_look(world, id, &view) ||
            (view.snapshot >= pile_of(world)->index && view.last < view.snapshot + TAIL_ENTRIES))
            continue;
        (void)snprintf(why, size, SAY_NODE " does not take a snapshot", id);
        kernel_step(world, id, &event);
        taken = false;
    }
    return taken && replicas_at_rest(world, why, size);
}

static void logs_shrink(struct octo_world *world)
{
    struct octo_config *const config = &replicas_of(world)->config;

    for (uint32_t set = strict_members(world); set != 0; set &= set - 1)
        host_stop(world, (octo_node_id)__builtin_ctz(set), false);
    config->log_entries_max = log_entries(world);
    config->log_keep_entries = 0;
    for (uint32_t set = strict_members(world); set != 0 && !world->over; set &= set - 1)
        host_start(world, (octo_node_id)__builtin_ctz(set));
}

/* Returns true if the node leads and its whole log is durable. */
static bool leads(const struct octo_world *world, octo_node_id id, struct octo_node_view *view)
{
    return replica_look(world, id, view) && view->role == OCTO_ROLE_LEADER &&
           view->durable == view->last;
}

/* Returns true if all members but the rival have the pile. */
static bool pile_spread(const struct octo_world *world)
{
    const struct strict_pile *const pile = pile_of(world);
    struct octo_node_view view;

    for (uint32_t set = strict_members(world) & ~(1u << pile->rival); set != 0; set &= set - 1) {
        if (!replica_look(world, (octo_node_id)__builtin_ctz(set), &view) ||
            view.durable < pile->index)
            return false;
    }
    return true;
}

static void stage_begin(struct octo_world *world, enum stage stage, octo_node_id candidate)
{
    pile_of(world)->stage = stage;
    pile_of(world)->candidate = candidate;
    pile_of(world)->appends_lost = stage == PILE || stage == RIVAL;
    strict_progress(world);
}

static void owner_kill(struct octo_world *world, const struct octo_node_view *view)
{
    struct strict_pile *const pile = pile_of(world);
    const bool full = view->last - view->base == replicas_of(world)->config.log_entries_max;

    pile->index = view->last;
    host_stop(world, pile->owner, false);
    host_start(world, pile->owner);
    stage_begin(world, full ? RIVAL : PILE, full ? pile->rival : pile->owner);
}

/* Continues the stages after the first. Returns what the step waits for, or NULL at its end. */
static const char *stage_continue(struct octo_world *world)
{
    struct strict_pile *const pile = pile_of(world);
    struct octo_node_view view;

    if (pile->stage == PILE && leads(world, pile->owner, &view)) {
        owner_kill(world, &view);
    } else if (pile->stage == RIVAL && leads(world, pile->rival, &view)) {
        host_stop(world, pile->rival, false);
        stage_begin(world, MAJORITY, pile->owner);
    } else if (pile->stage == MAJORITY && pile_spread(world)) {
        if (pile->until == 0) /* The last acknowledgements may be on their way. */
            pile->until = world->now + strict_round_trip_ns(world);
        if (world->now >= pile->until) {
            host_start(world, pile->rival);
            stage_begin(world, ALL, pile->owner);
        }
    } else if (pile->stage == ALL &&
               octo_oracles_committed(replicas_of(world)->oracles) >= pile->index) {
        stage_begin(world, ALL, 0);
        return NULL;
    }
    if (pile->stage == ALL)
        return "a pile of no-ops is not committed, although all members are up";
    return pile->stage == MAJORITY ? "a pile of no-ops is not replicated"
                                   : "the only candidate is not elected";
}

enum strict_result strict_pile(struct octo_world *world, bool first, char *why, size_t size)
{
    if (first && (!possible(world) || !roles_assign(world)))
        return STRICT_NOT_JUDGED;
    if (pile_of(world)->stage == SNAPSHOTS) {
        if (!snapshots_taken(world, why, size) || world->over)
            return STRICT_WAITS;
        stage_begin(world, PILE, pile_of(world)->owner);
        octo_oracles_sound_end(replicas_of(world)->oracles);
        logs_shrink(world);
    }
    const char *const awaited = stage_continue(world);
    if (awaited == NULL)
        return STRICT_DONE;
    (void)snprintf(why, size, "%s", awaited);
    return STRICT_WAITS;
}
