/* The strict phase requires service at every node, and again soon after the leader is killed. */
#include "sim/octo/server/clients/clients.h"
#include "sim/octo/strict/strict.h"
#include "sim/workload/clients.h"

#include <stdio.h>

/* A full session table is a documented limit. A client tries again after a pause that doubles each
 * time, so that these tries outlast the longest session timeout of a seed. */
#define LIMIT_PAUSE_NS (50 * OCTO_MS)
#define LIMIT_TRIES    10u

/* A follower waits for up to two election timeouts. It may have to do so twice, because the others
 * refuse their pre-vote if they have heard the leader later than it has, or have a longer log. */
#define WAIT_TIMEOUTS 2u
#define WAITS         2u
/* A node that is set never to lead stands after it has refused four candidates for their logs. */
#define BLOCKED_WAITS 4u
/* An election takes a pre-vote, a vote and a no-op. The client then hears of the leader, opens a
 * session and writes. Each of these is a round trip with two syncs in a row. */
#define ROUND_TRIPS   7u
#define SPLIT_TRIPS   2u  /* A split vote costs another pre-vote and vote. */
#define TERMS_MAX     16u /* Votes are not split this often in a row. */

struct strict_clients {
    uint32_t members;  /* The step has yet to ask these nodes. */
    uint32_t requests; /* This many have succeeded. Every second one is a read. */
    uint32_t tries;    /* The current request has met a documented limit this often. */
    octo_time_ns again;

    octo_node_id killed;
    octo_time_ns killed_at;
    octo_term term;                 /* The killed node led this term. */
    uint16_t candidates[TERMS_MAX]; /* These nodes have stood in each of the terms after it. */
};

static struct strict_clients *state_begin(struct octo_world *world)
{
    struct strict_phase *const phase = &replicas_of(world)->strict;

    if (phase->clients == NULL)
        phase->clients = octo_arena_alloc(&world->arena, sizeof *phase->clients);
    octo_assert(phase->clients != NULL);
    *phase->clients = (struct strict_clients){.members = strict_members(world)};
    return phase->clients;
}

static octo_node_id lowest(uint32_t nodes)
{
    return (octo_node_id)__builtin_ctz(nodes);
}

/* The clients take turns, because one that has a session needs no space in the table. */
static void request_send(struct octo_world *world, struct strict_clients *state, octo_node_id id,
                         bool reads)
{
    const uint32_t limited = world->clients->probe.result == PROBE_LIMITED;

    state->tries += limited;
    state->again = 0;
    clients_probe(world, (world->clients->probe.client + limited) % world->clients->count, id,
                  reads, replicas_of(world)->strict.bits);
}

/* Clients of bare kernels open sessions that last for ever, and without wall clocks there is no log
 * time. */
static bool sessions_expire(const struct octo_world *world)
{
    return replicas_of(world)->server != NULL && !world->swarm.clockless;
}

/* Returns true until the pause after a documented limit is over. */
static bool limit_pauses(struct octo_world *world, struct strict_clients *state)
{
    if (state->again == 0 && replicas_of(world)->server != NULL) {
        server_clients_leave(world);
        state->again = world->now + (LIMIT_PAUSE_NS << (sessions_expire(world) ? state->tries : 0));
    }
    strict_progress(world);
    return world->now < state->again;
}

static enum strict_result limit_stays(struct octo_world *world, octo_node_id id)
{
    if (!sessions_expire(world))
        return STRICT_NOT_JUDGED;
    world_break(world, OCTO_PROPERTY_LIVENESS,
                "in the strict phase, " SAY_NODE " answers '%s' again and again", id,
                world->clients->probe.refusal);
    world->over = true;
    return STRICT_WAITS;
}

enum strict_result strict_service(struct octo_world *world, bool first, char *why, size_t size)
{
    struct strict_clients *const state =
        first ? state_begin(world) : replicas_of(world)->strict.clients;
    const struct client_probe *const probe = &world->clients->probe;
    const bool asked = probe->count != 0;

    if (!asked && !strict_clients_left(world, why, size))
        return STRICT_WAITS;
    (void)snprintf(why, size, SAY_NODE " does not answer a %s", lowest(state->members),
                   state->requests % 2 != 0 ? "read" : "write");
    if (asked && probe->result == PROBE_REFUSED) {
        world_break(world, OCTO_PROPERTY_LIVENESS,
                    "in the strict phase, " SAY_NODE " answers the only request with '%s'",
                    probe->node, probe->refusal);
        world->over = true;
    }
    if (world->over || !clients_done(world))
        return STRICT_WAITS;
    if (asked && probe->result == PROBE_LIMITED) {
        if (state->tries == LIMIT_TRIES)
            return limit_stays(world, probe->node);
        if (limit_pauses(world, state))
            return STRICT_WAITS;
    } else if (asked) {
        state->tries = 0;
        if (++state->requests % 2 == 0)
            state->members &= state->members - 1;
    }
    if (state->members == 0)
        return STRICT_DONE;
    if (probe->count == PROBES_MAX)
        return STRICT_NOT_JUDGED;
    strict_progress(world);
    request_send(world, state, lowest(state->members), state->requests % 2 != 0);
    return STRICT_WAITS;
}

/* ---- Failover -------------------------------------------------------------------------------- */

/* Returns in how many terms since the kill the votes were split between several candidates. */
static uint32_t splits_count(const struct octo_world *world, struct strict_clients *state)
{
    struct octo_node_view view;
    uint32_t splits = 0;

    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        if (replica_look(world, id, &view) && view.vote == replicas_of(world)->ids[id] &&
            view.term > state->term && view.term - state->term <= TERMS_MAX)
            state->candidates[view.term - state->term - 1] |= (uint16_t)(1u << id);
    }
    for (uint32_t i = 0; i < TERMS_MAX; i++)
        splits += host_count(state->candidates[i]) > 1;
    return splits;
}

/* Returns when writes must have resumed. */
static octo_time_ns failover_due(const struct octo_world *world, struct strict_clients *state)
{
    const uint32_t splits = splits_count(world, state);
    const uint32_t blocked = (state->members & ~machines_may_lead(world)) != 0 ? BLOCKED_WAITS : 0;
    const octo_time_ns waits =
        (WAITS + blocked + splits) * WAIT_TIMEOUTS * replicas_of(world)->config.election_timeout_ns;

    return deadline_of(world, 0, state->killed_at, waits).latest +
           (ROUND_TRIPS + SPLIT_TRIPS * splits) * strict_round_trip_ns(world) + 2 * CLIENT_PAUSE_NS;
}

static bool leader_kill(struct octo_world *world, struct strict_clients *state)
{
    const octo_node_id leader = replicas_leader(world);
    struct octo_members members;
    uint32_t others = 0;

    replica_members(world, leader, &members);
    state->members &= ~(1u << leader);
    for (uint32_t set = state->members; set != 0; set &= set - 1)
        others |= octo_members_find(&members, replicas_of(world)->ids[lowest(set)]);
    if (!octo_members_majority(&members, others))
        return false;
    state->killed = leader;
    state->killed_at = world->now;
    state->term = replica_term(world, leader);
    host_stop(world, leader, false);
    return true;
}

enum strict_result strict_failover(struct octo_world *world, bool first, char *why, size_t size)
{
    struct strict_clients *const state =
        first ? state_begin(world) : replicas_of(world)->strict.clients;
    const struct client_probe *const probe = &world->clients->probe;
    const octo_time_ns election_ns = replicas_of(world)->config.election_timeout_ns;

    if (first && !leader_kill(world, state))
        return STRICT_NOT_JUDGED;
    const bool ended = !first && clients_done(world);
    /* A documented limit is an answer of the new leader as well. */
    const bool resumed = ended && (probe->result != PROBE_REFUSED ||
                                   world->clients->acked_at == world->clients->progress);
    const octo_time_ns until = resumed ? world->clients->progress : world->now;
    const octo_time_ns due = failover_due(world, state);

    (void)snprintf(why, size, "writes do not resume");
    if (until > due)
        check_overdue(world, CHECK_STRICT_FAILOVER, OCTO_PROPERTY_LIVENESS,
                      until - state->killed_at, due - state->killed_at,
                      ABOUT_ELECTION "in the strict phase, writes have not resumed %" PRIu64
                                     " ms after the leader " SAY_NODE " was killed; %" PRIu64
                                     " ms are enough",
                      (uint64_t)((until - state->killed_at) / OCTO_MS), state->killed,
                      (uint64_t)((due - state->killed_at) / OCTO_MS));
    if (world->over)
        return STRICT_WAITS;
    if (resumed || (ended && probe->count == PROBES_MAX)) {
        host_start(world, state->killed);
        if (!resumed)
            return STRICT_NOT_JUDGED;
        cases_of(world)->failover_permille = (until - state->killed_at) * 1000 / election_ns;
        return STRICT_DONE;
    }
    if (first || ended)
        request_send(world, state, strict_pick(world, state->members), false);
    return STRICT_WAITS;
}
