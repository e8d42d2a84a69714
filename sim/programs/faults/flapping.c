/* One health check that passes does not show that a service has settled. So a run in which a
 * service has started again, or has become unhealthy after the faults, ends with a watch. That
 * follows `check`, and demands nothing new: a crash still fails the run, but flapping is a warning.
 *
 * A *relapse* is an exit that the supervisor answers with a restart, or as many failed checks in a
 * row as make Docker call a container unhealthy. A service has settled when it has run without one
 * for STEADY_NS, and for twice as long as between any two, and then passes a check. After a
 * relapse, any failed check starts that time again. It flaps if it has a relapse after WATCH_NS. */
#include "sim/programs/faults/faults.h"

#include <inttypes.h>

#define STEADY_NS      (30 * OCTO_SECOND)
#define STEADY_MOST_NS (120 * OCTO_SECOND)
#define WATCH_NS       (180 * OCTO_SECOND)
#define USUAL_RETRIES  3u /* as in Docker */

static bool is_watched(const struct octo_world *world, octo_node_id id)
{
    return !service_of(world, id)->job && !world->hosts[id].held;
}

static octo_time_ns steady_since(const struct octo_world *world, octo_node_id id)
{
    return octo_max_u64(
        octo_max_u64(world->quiet_since, host_late(world)),
        octo_max_u64(run_of(world)->computers[id].started, node_of(world, id)->relapses.ended_at));
}

static void relapse_note(struct octo_world *world, octo_node_id id, octo_time_ns began)
{
    struct relapses *const relapses = &node_of(world, id)->relapses;
    const octo_time_ns steady_ns = began - octo_min_u64(began, steady_since(world, id));

    relapses->steady_ns = octo_max_u64(relapses->steady_ns, steady_ns);
    relapses->latest_at = world->now;
}

void flapping_checked(struct octo_world *world, octo_node_id id, bool passed, uint64_t retries)
{
    struct node *const node = node_of(world, id);
    struct relapses *const relapses = &node->relapses;

    if (!world->quiet)
        return;
    if (passed) {
        if (relapses->failures > 0 && relapses->unhealthy_count > 0)
            relapses->ended_at = world->now;
        relapses->is_unhealthy = false;
        relapses->failures = 0;
        return;
    }
    if (relapses->failures++ == 0)
        relapses->failing_since = world->now;
    if (relapses->failures != (retries != 0 ? retries : USUAL_RETRIES))
        return;
    relapse_note(world, id, relapses->failing_since);
    relapses->is_unhealthy = true;
    if (++relapses->unhealthy_count == 1)
        (void)snprintf(relapses->evidence, sizeof relapses->evidence, "unhealthy; %.50s",
                       node->health_line);
    else
        (void)snprintf(relapses->evidence, sizeof relapses->evidence, "unhealthy %u times; %.32s",
                       relapses->unhealthy_count, node->health_line);
}

void flapping_exited(struct octo_world *world, octo_node_id id)
{
    struct relapses *const relapses = &node_of(world, id)->relapses;
    const struct computer_state *const computer = &run_of(world)->computers[id];

    if (!world->quiet)
        return;
    relapse_note(world, id, world->now);
    (void)snprintf(relapses->evidence, sizeof relapses->evidence,
                   "%u exits, the last after %" PRIu32 " s%s%.18s", ++relapses->exit_count,
                   (uint32_t)((world->now - computer->started) / OCTO_SECOND),
                   computer->last_line[0] != '\0' ? "; " : "", computer->last_line);
}

bool flapping_is_possible(const struct octo_world *world)
{
    bool is_possible = false;

    for (octo_node_id id = 1; id <= world->options.node_count; id++)
        is_possible |= is_watched(world, id) && (world->hosts[id].incarnation > 1 ||
                                                 node_of(world, id)->relapses.latest_at != 0);
    return is_possible && health_is_demanded(world) && !health_is_excused(world);
}

static bool has_settled(const struct octo_world *world, octo_node_id id)
{
    const struct node *const node = node_of(world, id);
    const octo_time_ns needed_ns =
        octo_min_u64(octo_max_u64(STEADY_NS, 2 * node->relapses.steady_ns), STEADY_MOST_NS);
    const bool is_checked = node->reached[SERVICE_HEALTHY] && has_health(world, id);

    return node->state == NODE_RUNNING && node->relapses.failures == 0 &&
           (is_checked ? node->health_passed : world->now) >= steady_since(world, id) + needed_ns;
}

bool flapping_look(struct octo_world *world)
{
    struct programs_run *const run = run_of(world);
    const octo_time_ns deadline = run->phase_since + WATCH_NS;
    uint32_t flapping = 0, unsettled = 0;
    char name[SERVICE_HOST_BYTES + sizeof node_of(world, 0)->relapses.evidence];

    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        const struct relapses *const relapses = &node_of(world, id)->relapses;
        if (!is_watched(world, id) || node_of(world, id)->state == NODE_FINISHED)
            continue;
        if (world->now >= deadline && (relapses->is_unhealthy || relapses->latest_at >= deadline))
            flapping |= 1u << id;
        else if (!has_settled(world, id))
            unsettled |= 1u << id;
    }
    if (unsettled != 0 && world->now < deadline + STEADY_MOST_NS)
        return true;
    for (; flapping != 0; flapping &= flapping - 1) {
        const octo_node_id id = nodes_nth(flapping, 0);
        (void)snprintf(name, sizeof name, "%.32s: %s", linux_name(run->model, id),
                       node_of(world, id)->relapses.evidence);
        observations_add(&run->reached, OBSERVED_FLAPPING, name, 1);
        output_trace(world, id, "health", "has not settled: %s",
                     node_of(world, id)->relapses.evidence);
    }
    return false;
}
