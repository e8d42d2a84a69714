/* A crash test kills `node` at the end, so a deadlock after a disk error would pass. But many such
 * commands work for ever, or wait for ever when their work is done. So one that has got an error
 * and shows no progress gets `recovery`. If it still runs then, a control runs the same command
 * without faults in an empty directory. Only if that ends has the first one hung. */
#include "sim/files/volume.h"
#include "sim/programs/state.h"
#include "sim/scenario/quirks.h"
#include "sim/programs/phases/supervisor.h"

#include <inttypes.h>

/* A node that has done so much after the faults is at work. */
#define LINES_OF_WORK   3u
#define CHANGES_OF_WORK 8u
#define CONTROL_TIMES   10u /* The control has so many times `time`, and at most `recovery`. */

static struct hang *hang_of(const struct octo_world *world)
{
    return &run_of(world)->judgement.hang;
}

static uint64_t changes_of(const struct octo_world *world, octo_node_id id)
{
    return linux_volume(run_of(world)->model, id)->fs.sequence;
}

static bool is_suspect(const struct octo_world *world, octo_node_id id)
{
    const struct programs_run *const run = run_of(world);

    return works_alone(world, id) && run->computers[id].command == PROGRAMS_NODE &&
           linux_runs(run->model, id) && linux_disk_failed(run->model, id) &&
           !service_of(world, id)->container && !is_rotten(world, id) &&
           run->judgement.promises.healed_lines[id] < LINES_OF_WORK;
}

/* Awaits the next node that may hang. */
static void next_await(struct octo_world *world)
{
    struct hang *const hang = hang_of(world);
    octo_node_id id = hang->node + 1;

    while (id <= world->options.node_count && !is_suspect(world, id))
        id++;
    if (id > world->options.node_count)
        hang->stage = HANG_JUDGED;
    else
        *hang = (struct hang){.stage = HANG_AWAITED,
                              .node = id,
                              .since = world->now,
                              .changes = changes_of(world, id)};
}

static void control_begin(struct octo_world *world)
{
    struct programs_run *const run = run_of(world);
    struct hang *const hang = hang_of(world);
    char deadlock[OCTO_WHY_BYTES], line[OCTO_WHY_BYTES];

    (void)snprintf(
        hang->why, sizeof hang->why,
        "the command 'node' hangs after a disk error; it has had a sound disk on %.32s for %" PRIu64
        " ms, and ends without faults%.200s%.120s",
        linux_name(run->model, hang->node), (world->now - hang->since) / (uint64_t)OCTO_MS,
        deadlock_clause(world, hang->node, deadlock), last_line_clause(world, hang->node, line));
    hang->stage = HANG_IN_CONTROL;
    hang->since = world->now;
    output_trace(world, hang->node, "control",
                 "has not ended; it runs again in an empty directory");
    linux_kill(run->model, hang->node);
    (void)linux_scratch_begin(run->model, hang->node, false);
    if (!node_has(world, hang->node, PROGRAMS_SETUP_ONCE) || setup_load(world, hang->node))
        command_start(world, hang->node, PROGRAMS_HANGS);
}

void hangs_control_exited(struct octo_world *world, const struct linux_exit *exit)
{
    if (exit->first)
        hang_of(world)->control_passed = exit->status == 0;
}

static void control_end(struct octo_world *world)
{
    struct programs_run *const run = run_of(world);
    const struct hang *const hang = hang_of(world);
    const bool hangs = hang->control_passed && !linux_runs(run->model, hang->node);

    linux_kill(run->model, hang->node);
    linux_scratch_end(run->model, hang->node);
    run->computers[hang->node].command = PROGRAMS_NODE;
    if (hangs && run->programs->hangs_fail) {
        world_break(world, OCTO_PROPERTY_LIVENESS, "%s", hang->why);
        return;
    }
    run->judgement.evidence[0] = '\0';
    if (hangs)
        observations_add(&run->reached, OBSERVED_HUNG_NODE, linux_name(run->model, hang->node), 1);
    next_await(world);
}

bool hangs_look(struct octo_world *world)
{
    const struct programs_run *const run = run_of(world);
    const struct hang *const hang = hang_of(world);
    const octo_time_ns lasted = world->now - hang->since;

    if (!liveness_is_on(world) || has_quirk(&world->options, QUIRK_HANGS_ARE_NOT_AWAITED))
        return false;
    switch (hang->stage) {
    case HANG_UNSEEN:
        next_await(world);
        break;
    case HANG_AWAITED:
        if (!is_suspect(world, hang->node) ||
            changes_of(world, hang->node) >= hang->changes + CHANGES_OF_WORK)
            next_await(world);
        else if (lasted >= recovery_time(world))
            control_begin(world);
        break;
    case HANG_IN_CONTROL:
        if (!linux_runs(run->model, hang->node) ||
            lasted >= octo_min_u64(recovery_time(world), CONTROL_TIMES * run->phases.time_ns))
            control_end(world);
        break;
    case HANG_JUDGED:
        break;
    }
    return hang->stage != HANG_JUDGED;
}
