/* The seeds of a start group begin with the same run, which the group's first seed decides. This
 * finds the end of that shared start, and lets the run's own seed take over there.
 *
 * Nothing here depends on whether a checkpoint is made at that moment. */
#include "sim/programs/faults/avoid.h"
#include "sim/programs/phases/phases.h"
#include "sim/workload/clients.h"

/* The end waits for a moment at which the processes can be copied, but not for long. */
#define PUT_OFF_NS   50000u
#define PUT_OFFS_MAX 100u

static octo_time_ns first_step(const struct octo_world *world)
{
    const struct octo_sim_tuning *const tuning = &world->options.tuning;
    octo_time_ns first = OCTO_NEVER;

    for (uint32_t i = 0; i < tuning->step_count; i++) {
        if (tuning->steps[i].at > 0)
            first = octo_min_u64(first, step_time(world, i));
    }
    return first;
}

/* Generated operations go on for all of `time`. A user's own commands may do all their work as soon
 * as the cluster serves. */
static octo_time_ns end_due(const struct octo_world *world)
{
    const bool works = kind_of_run(world)->has_clients
                           ? !kind_of_run(world)->generates_operations && world->clients->acked > 0
                           : serving_awaited(world);
    const octo_time_ns faults = octo_min_u64(world->swarm.faults_from_ns, first_step(world));

    return works || faults <= world->now + 1 ? world->now + 1 : faults - 1;
}

static void end_at(struct octo_world *world, octo_time_ns time, uint64_t put_offs)
{
    world->start.ends_ns = time;
    world_at(world, time, ITEM_START_ENDS, 0, put_offs);
}

void start_look(struct octo_world *world)
{
    if (!world->start.shared || run_of(world)->phase < PHASE_WORK ||
        run_of(world)->phases->start_is_late)
        return;
    const octo_time_ns due = end_due(world);
    if (due < world->start.ends_ns)
        end_at(world, due, 0);
}

/* The times of the faults are those of the scenario, and have already been placed. */
static void own_draw(struct octo_world *world)
{
    struct programs_run *const run = run_of(world);
    const struct octo_swarm shared = world->swarm;
    octo_time_ns added_ns = 0;

    linux_reseed(run->model);
    avoid_begin(world);
    if (!world->quiet) {
        world->swarm = (struct octo_swarm){.founders = 0};
        programs_draw(world);
        const octo_time_ns overtime = run->time_ns - programs_value(world, PROGRAMS_TIME);
        world->swarm.origin_ns = shared.origin_ns;
        world->swarm.faults_from_ns = shared.faults_from_ns;
        world->swarm.faults_to_ns = shared.faults_to_ns + overtime;
        world->swarm.faults_end_ns = shared.faults_end_ns + overtime;
        added_ns = overtime - run->policies->long_ns;
    }
    KIND_CALL(redraw, world, added_ns);
}

void start_item(struct octo_world *world, const struct octo_item *item)
{
    struct programs_run *const run = run_of(world);

    if (!world->start.shared || world->now != world->start.ends_ns)
        return;
    run->phases->start_is_late =
        item->token < PUT_OFFS_MAX && linux_copy_obstacle(run->model) != NULL;
    if (run->phases->start_is_late)
        end_at(world, world->now + PUT_OFF_NS, item->token + 1);
    else
        world_start_end(world, own_draw);
}
