/* These are the checks that the world asks of Octo's engines. Most of them call the oracles. */
#include "oracle/raft/raft.h"
#include "oracle/verdict/verdict.h"
#include "sim/octo/server/cluster.h"
#include "sim/octo/server/operator/operator.h"
#include "sim/octo/strict/strict.h"
#include "sim/world/vacuous.h"
#include "sim/workload/clients.h"

#include <stdio.h>

#define SECTOR_TRIES   33u /* A boot reads a sector this often before it gives it up. */
#define SECTOR_PASSES  4u  /* It may come back to the sector, and the operator may restart it. */
#define EXPECTED_READS 40u /* If this many are expected, the chance of none is one in 10^17. */

/* ---- The verdict ----------------------------------------------------------------------------- */

static const struct octo_verdict *verdict(const struct octo_world *world)
{
    return octo_oracles_verdict(replicas_of(world)->oracles);
}

static void violated(struct octo_world *world, enum octo_property property, const char *why)
{
    octo_oracles_break(replicas_of(world)->oracles, property, world->events, "%s", why);
}

static void undecided(struct octo_world *world, const char *why)
{
    octo_oracles_undecided(replicas_of(world)->oracles, why);
}

static void describe(const struct octo_world *world, char *text, size_t size)
{
    const struct octo_node *nodes[OCTO_SIM_NODES_MAX];

    replicas_running(world, nodes);
    octo_nodes_say(replicas_of(world)->oracles, nodes, text, size);
}

/* A node that is still a pre-candidate campaigns without a change of its role. */
static void explain(struct octo_world *world, struct stall_cause *cause)
{
    struct verdict_elections elections = replicas_of(world)->elections;
    struct octo_node_view view;

    if (host_leader(world) != 0)
        return;
    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        if (replica_look(world, id, &view) &&
            (view.role == OCTO_ROLE_PRE_CANDIDATE || view.role == OCTO_ROLE_CANDIDATE))
            elections.campaigned = world->now;
    }
    (void)snprintf(cause->text, sizeof cause->text, "%s",
                   verdict_elections_fail(&elections, cause->since));
}

/* ---- Coming to rest -------------------------------------------------------------------------- */

static bool awaited(const struct octo_world *world, octo_node_id id)
{
    return !world->hosts[id].held && !host_excused(world, id) && !churn_outside(world, id);
}

/* A node that follows well may still be unable to lead, which would show only at the next fault. */
static bool replica_healed(const struct octo_world *world, octo_node_id id,
                           const struct octo_node_view *view, char *why, size_t size)
{
    const struct replica *const replica = &replicas_of(world)->nodes[id];
    struct octo_node_report report;

    octo_node_tell(replica->node, &(const struct octo_machine){.usage = NULL}, &report);
    if (view->floor_index == 0 && report.disk == OCTO_DISK_STATE_GOOD)
        return true;
    (void)snprintf(why, size, SAY_NODE " has caught up, and still reports %s", id,
                   view->floor_index != 0 ? "lost entries" : "a full or failed disk");
    return false;
}

static bool replica_at_rest(const struct octo_world *world, octo_node_id id, octo_node_id leader,
                            char *why, size_t size)
{
    const struct octo_host_node *host = &world->hosts[id];
    struct octo_node_view first;
    struct octo_node_view view;

    if (!replica_look(world, id, &view) || !host->ready_seen) {
        (void)snprintf(why, size, SAY_NODE " is %s", id,
                       host->halted ? "halted"
                       : host->up   ? "not ready"
                                    : "down");
        return false;
    }
    if (view.due != 0 && view.clock >= view.due) {
        (void)snprintf(why, size, SAY_NODE " leads, and nothing comes of what fell due %llu ms ago",
                       id, (unsigned long long)((view.clock - view.due) / OCTO_MS));
        return false;
    }
    (void)replica_look(world, leader, &first);
    if (view.last == first.last && view.commit == first.last && view.applied == first.last &&
        view.term == first.term)
        return replica_healed(world, id, &view, why, size);
    (void)snprintf(why, size,
                   ABOUT_STATE SAY_NODE
                   " is behind in term %llu: last %llu, commit %llu, applied " SAY_ENTRY
                   "; the leader " SAY_NODE " has %llu in term %llu",
                   id, (unsigned long long)view.term, (unsigned long long)view.last,
                   (unsigned long long)view.commit, view.applied, leader,
                   (unsigned long long)first.last, (unsigned long long)first.term);
    return false;
}

/* A node that is set never to lead may have to pass on its log, but must then hand over. */
static bool leader_at_rest(const struct octo_world *world, octo_node_id leader, char *why,
                           size_t size)
{
    const uint32_t may_lead = machines_may_lead(world);
    struct octo_members members;

    if (leader == 0 || (may_lead >> leader & 1) != 0)
        return true;
    replica_members(world, leader, &members);
    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        if (awaited(world, id) && (may_lead >> id & 1) != 0 &&
            (members.voters & octo_members_find(&members, replicas_of(world)->ids[id])) != 0) {
            (void)snprintf(why, size, SAY_NODE " leads, although it is set never to", leader);
            return false;
        }
    }
    return true;
}

bool replicas_at_rest(const struct octo_world *world, char *why, size_t size)
{
    const octo_node_id leader = replicas_leader(world);

    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        if (awaited(world, id) && !replica_at_rest(world, id, leader, why, size))
            return false;
    }
    return leader_at_rest(world, leader, why, size);
}

static void probes(const struct octo_world *world, uint64_t counts[OCTO_MARK_COUNT])
{
    const struct octo_replicas *const replicas = replicas_of(world);

    memcpy(counts, replicas->probes, sizeof replicas->probes);
    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        const struct replica *const replica = &replicas->nodes[id];
        if (replica->node == NULL)
            continue;
        const uint32_t *const now = octo_node_marks(replica->node);
        for (uint32_t i = 0; i < OCTO_MARK_COUNT; i++)
            counts[i] += now[i];
    }
}

static bool check_end(struct octo_world *world, bool rests)
{
    struct octo_replicas *const replicas = replicas_of(world);
    const struct octo_node *nodes[OCTO_SIM_NODES_MAX + 1] = {0};
    uint64_t counts[OCTO_MARK_COUNT];

    for (octo_node_id id = 1; rests && id <= world->options.node_count; id++) {
        if (awaited(world, id))
            nodes[id - 1] = replicas->nodes[id].node;
    }
    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        if (replicas->nodes[id].node == NULL)
            continue;
        case_judged(world, CHECK_HALT);
        repairs_follow(world, id);
    }
    probes(world, counts);
    return latency_judge(world, counts) &&
           octo_oracles_finish(replicas->oracles, world->events, nodes, &replicas->images) &&
           repairs_explained(world) && rules_kept(world) &&
           /* Oracles that disagree have stopped. Checks that ask them would blame the nodes. */
           !verdict_is_internal_error(verdict(world));
}

static void healing_began(struct octo_world *world)
{
    replicas_of(world)->catch_up_to = 0;
    if (replicas_of(world)->operator_state != NULL)
        operator_healing_began(world);
}

/* The goal is what was committed when the clients had finished, so that progress has an end. */
static uint64_t progress(struct octo_world *world)
{
    struct octo_replicas *const replicas = replicas_of(world);
    uint64_t reached = 0;

    if (replicas->catch_up_to == 0)
        replicas->catch_up_to = octo_oracles_committed(replicas->oracles);
    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        struct octo_node_view view;
        (void)replica_look(world, id, &view);
        reached += octo_min_u64(view.applied, replicas->catch_up_to);
    }
    return reached;
}

/* Boots spend time on unreadable sectors, of which a long run leaves hundreds. Each read that the
 * disk has failed counts, up to what the injected sectors explain. */
static octo_time_ns grace_ns(const struct octo_world *world)
{
    const struct octo_replicas *const replicas = replicas_of(world);
    const struct octo_swarm *swarm = &world->swarm;
    const uint64_t sectors = world->faults[OCTO_FAULT_DISK_UNREADABLE];
    const octo_time_ns try_ns =
        replicas->config.disk_retry_ns + swarm->disk_latency_ns + swarm->disk_jitter_ns;
    const uint64_t tries =
        octo_min_u64(world->catching_up.disk_errors, sectors * SECTOR_TRIES * SECTOR_PASSES);

    return tries * try_ns;
}

/* ---- Coverage -------------------------------------------------------------------------------- */

/* Only the default runs are sure to include some with snapshots for followers, and some without
 * faults. */
void replicas_rely(struct octo_world *world)
{
    const bool usual = churn_usual(&world->options);

    check_relied_on(world, CHECK_HALT);
    check_relied_on(world, CHECK_REPAIR);
    if (world->swarm.founders > 1 && !world->options.unbounded)
        check_relied_on(world, CHECK_REFUSAL);
    if (usual && world->swarm.founders > 2 &&
        world->options.operations > 2 * replicas_of(world)->config.snapshot_entries)
        check_relied_on(world, CHECK_CATCH_UP);
    if (usual && leaders_judged(world))
        check_relied_on(world, CHECK_STEADY_LEADER);
}

static bool check_coverage(struct octo_world *world)
{
    const struct octo_clients *clients = world->clients;
    uint64_t reads = (uint64_t)clients->reads_possible * world->swarm.read_ppm / 1000000;

    /* A server's client does not repeat a read that has failed. The cause of that is judged. */
    if (replicas_of(world)->server != NULL && clients->begun != 0)
        reads = reads * clients->acked / clients->begun;
    if (world->elections == 0 && vacuous_miss_fails(world, "election-won"))
        world_break(world, OCTO_PROPERTY_NON_VACUOUS, "no leader was ever elected");
    else if (!leaders_steady(world))
        return false;
    else if (clients->acked == 0 && !vacuous_short(world) &&
             world->options.operations > replicas_of(world)->config.sessions_max &&
             vacuous_miss_fails(world, NULL))
        world_break(world, OCTO_PROPERTY_NON_VACUOUS, "no operation was ever acknowledged");
    else if (reads >= EXPECTED_READS && clients->reads_answered == 0 &&
             vacuous_miss_fails(world, "read-served"))
        world_break(world, OCTO_PROPERTY_NON_VACUOUS,
                    "reads by read index are " SAY_REWORDED(
                        "enabled in this run", "on in this drawing") ", but none was answered");
    else
        return true;
    return false;
}

/* The properties that follow BACKUP belong to other engines. Assertions and limits apply to every
 * event. */
static void cases(const struct octo_world *world, struct case_counts *counts)
{
    const uint64_t *const judged = counts->judged;

    for (enum octo_property i = 1; i <= OCTO_PROPERTY_BACKUP; i++)
        cases_add(counts, i, octo_oracles_cases(replicas_of(world)->oracles, i));
    cases_add(counts, OCTO_PROPERTY_ASSERT, world->events);
    cases_add(counts, OCTO_PROPERTY_BOUNDED, world->events);
    cases_add(counts, OCTO_PROPERTY_MACHINE, world->calls);
    cases_add(counts, OCTO_PROPERTY_LIVENESS, judged[CHECK_RECOVERY]);
    cases_add(counts, OCTO_PROPERTY_LOG_TIME, judged[CHECK_LOG_TIME]);
    cases_add(counts, OCTO_PROPERTY_LOCK, judged[CHECK_LOCK]);
    cases_add(counts, OCTO_PROPERTY_STEADY_LEAD, judged[CHECK_STEADY_LEADER]);
    cases_add(counts, OCTO_PROPERTY_OUTCOME, judged[CHECK_OUTCOME_TIME]);
    cases_add(counts, OCTO_PROPERTY_ADMINISTRATION, judged[CHECK_ADMIN_TIME]);
    cases_add(counts, OCTO_PROPERTY_BACKUP, judged[CHECK_BACKUP] + judged[CHECK_STRICT_BACKUP]);
}

const struct octo_engine_checks replicas_checks = {
    .verdict = verdict,
    .violated = violated,
    .undecided = undecided,
    .check_end = check_end,
    .check_coverage = check_coverage,
    .probes = probes,
    .cases = cases,
    .describe = describe,
    .explain = explain,
    .healing_began = healing_began,
    .progress = progress,
    .grace_ns = grace_ns,
    .strict = strict_look,
    .survey = replicas_survey,
    .answer_bound = replicas_answer_bound,
    .check_waited = replicas_check_waited,
    .permanent_phase_began = replicas_permanent_phase_began,
};
