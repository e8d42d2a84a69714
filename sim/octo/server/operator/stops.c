/* An orderly stop begins when it is asked for, or when the node learns of its removal. A leader
 * hands over first, and the process exits with status 0 within its stop timeout. */
#include "sim/octo/server/operator/operator.h"
#include "sim/octo/server/operator/state.h"
#include "sim/octo/server/state.h"

/* In election timeouts: a process has connected to its peers and knows its leader after the first
 * time, and hears of a commit within the second. */
#define CONNECTED_ELECTIONS 5u
#define HEARD_ELECTIONS     3u

static void stop_fail(struct octo_world *world, octo_node_id machine, const char *what)
{
    world_break(world, OCTO_PROPERTY_ADMINISTRATION, SAY_NODE " has to stop, but %s", machine,
                what);
    world->over = true;
}

void stop_expect(struct octo_world *world, octo_node_id machine, octo_time_ns time)
{
    struct process_watch *process = &operator_of(world)->processes[machine];

    if (cluster_server(world, machine) == NULL)
        return;
    process->stop_promised = octo_min_u64(process->stop_promised, time);
    operator_wake(world, world->now + OPERATOR_POLL_NS);
}

void stop_began(struct octo_world *world, octo_node_id machine)
{
    struct process_watch *process = &operator_of(world)->processes[machine];
    struct octo_node_view view;

    process->stopping_since = world->now;
    process->stopping_clock = host_clock(world, machine);
    process->leads = replica_look(world, machine, &view) && view.role == OCTO_ROLE_LEADER;
    if ((machines_members(world) >> machine & 1) == 0 && cluster_stop_requests(world, machine) == 0)
        cluster_expect_stop(world, machine);
    operator_wake(world, world->now + OPERATOR_POLL_NS);
}

void hand_over_follow(struct octo_world *world, octo_node_id machine,
                      const struct octo_event *event, const struct octo_effects *effects,
                      bool leads)
{
    struct process_watch *process = &operator_of(world)->processes[machine];
    const bool asks = event->kind == OCTO_EVENT_TRANSFER && event->lead.id == OCTO_SERVER_HAND_OVER;

    if (asks && event->now < process->hand_over_clock)
        stop_fail(world, machine, "asks for a hand-over again without a pause");
    if (asks)
        process->hand_over_clock =
            event->now + machine_of(world, machine)->sizes.kernel.heartbeat_ns;
    process->leads = leads;
    process->hands_over = process->hands_over || asks;
    for (uint32_t i = 0; i < effects->count; i++) {
        const struct octo_effect *effect = &effects->items[i];
        if (effect->kind != OCTO_EFFECT_LEAD || effect->lead.id != OCTO_SERVER_HAND_OVER)
            continue;
        process->hands_over = false;
        process->handed_over = effect->lead.status != OCTO_ERR_FULL;
    }
}

static bool hand_over_pending(const struct process_watch *process)
{
    return process->hands_over || (process->leads && !process->handed_over);
}

bool operator_delays_stop(const struct octo_world *world, octo_node_id machine)
{
    const struct process_watch *process = &operator_of(world)->processes[machine];
    bool forwards = process->abandoned > 0;

    for (const struct request *request = process->requests; request; request = request->next)
        forwards = forwards || request->command.forward;
    return forwards || hand_over_pending(process);
}

static void removal_judge(struct octo_world *world, octo_node_id machine)
{
    struct process_watch *process = &operator_of(world)->processes[machine];
    const octo_time_ns election_ns = replicas_of(world)->config.election_timeout_ns;

    if (process->removed_at == 0 ||
        !machine_overdue(world, machine, process->removed_at, HEARD_ELECTIONS * election_ns))
        return;
    if (!operator_exempt(world, machine, process->removed_at))
        stop_fail(world, machine, "has not begun to shut down");
    process->removed_at = 0;
}

bool stop_deadline_judge(struct octo_world *world, octo_node_id machine)
{
    const struct process_watch *process = &operator_of(world)->processes[machine];
    const uint32_t timeout_ms = cluster_settings(world, machine)->options.stop_timeout_ms;

    if (process->stopping_since != OCTO_NEVER) {
        if (machine_overdue(world, machine, process->stopping_since, timeout_ms * OCTO_MS))
            stop_fail(world, machine, "has not exited within its stop timeout");
        return true;
    }
    if (machine_overdue(world, machine, process->stop_promised, 0))
        stop_fail(world, machine, "has not begun to shut down");
    removal_judge(world, machine);
    return process->stop_promised != OCTO_NEVER || process->removed_at != 0;
}

void exit_judge(struct octo_world *world, octo_node_id machine,
                const struct octo_server_effect *exit)
{
    const struct process_watch *process = &operator_of(world)->processes[machine];
    const uint32_t timeout_ms = cluster_settings(world, machine)->options.stop_timeout_ms;

    (void)stop_deadline_judge(world, machine);
    if (process->stopping_since == OCTO_NEVER)
        return;
    const bool has_time =
        cluster_stop_requests(world, machine) == 1 &&
        host_clock(world, machine) < process->stopping_clock + timeout_ms * OCTO_MS;
    /* The only voter leads even before it has opened its port for peers. */
    const bool alone = machines_voters(world) == 1u << machine;
    /* A node that cannot start says so even if it was asked to stop. */
    if (exit->exit.status == OCTO_EXIT_HALTED)
        stop_fail(world, machine, "exits with status 1");
    else if (has_time && !alone && !world->hosts[machine].halted && hand_over_pending(process))
        stop_fail(world, machine, "exits before it has handed over its leadership");
}

/* Only a peer that is connected can tell a node of its removal. */
void removal_expect(struct octo_world *world, octo_node_id id)
{
    const octo_node_id machine = octo_oracles_node(operator_oracles(world), id);
    const octo_time_ns election_ns = replicas_of(world)->config.election_timeout_ns;
    struct process_watch *process = &operator_of(world)->processes[machine];
    struct octo_node_view view;

    if (machine == 0 || !replica_look(world, machine, &view) || view.leader == 0 ||
        world->now <= process->opened + CONNECTED_ELECTIONS * election_ns)
        return;
    process->removed_at = world->now;
    operator_wake(world, world->now + OPERATOR_POLL_NS);
}
