/* A crash test (docs/programs/storage.md): the command `node` works alone and prints promises,
 * and `check-node` judges its files at each restart and at the end. */
#include "sim/files/volume.h"
#include "sim/programs/clients/clients.h"

#include <inttypes.h>

/* A node that has done so much after the faults is at work. */
#define LINES_OF_WORK   3u
#define CHANGES_OF_WORK 8u
#define CONTROL_TIMES   10u /* The control has so many times `time`, and at most `recovery`. */

/* The command `node` may hang after a disk error. */
struct hang {
    enum { HANG_UNSEEN = 0, HANG_AWAITED, HANG_IN_CONTROL, HANG_JUDGED } stage;
    octo_node_id node;
    octo_time_ns since; /* The stage began then, */
    uint64_t changes;   /* when the node's disk had had so many. */
    bool control_passed;
    char why[OCTO_WHY_BYTES];
};

struct crash_test {
    uint32_t printed, ended; /* Each has bit n if `node` has done that on node n within `time`. */
    uint32_t healed_lines[OCTO_SIM_NODES_MAX + 1]; /* It has printed so many after the faults. */
    struct hang hang;
};

static struct crash_test *test_of(const struct octo_world *world)
{
    return run_of(world)->kind_state;
}

/* ---- Promises: a warning if `check-node` passes because it does not get them ---- */

static bool is_working(const struct octo_world *world, uint32_t computer)
{
    return computer <= LINUX_CLIENT && node_has(world, computer, PROGRAMS_CHECK_NODE) &&
           run_of(world)->computers[computer].command == PROGRAMS_NODE;
}

/* A seed may keep a node down until the faults end. That does not show that `time` is too short, so
 * it counts from the latest start. */
static bool works_in_time(const struct octo_world *world, uint32_t computer)
{
    const struct programs_run *const run = run_of(world);

    return is_working(world, computer) &&
           (!world->quiet ||
            (!plan_calm(world) && world->now - run->computers[computer].started < run->time_ns));
}

static void warn(struct octo_world *world, const char *missing)
{
    observations_add(&run_of(world)->reached, OBSERVED_MISSING_EVIDENCE, missing, 1);
}

static void promises_line(struct octo_world *world, uint32_t computer, const char *text)
{
    (void)text;
    if (world->quiet && is_working(world, computer))
        test_of(world)->healed_lines[computer]++;
    if (works_in_time(world, computer))
        test_of(world)->printed |= 1u << computer;
}

static void promises_unfinished(struct octo_world *world, uint32_t computer)
{
    if (is_working(world, computer))
        warn(world, "the newline that ends a promise");
}

/* A program that ends in silence has a check that needs no promise. Seeds and plans interrupt the
 * work on purpose, so only a run without faults, like the first of a sweep, has to complete it. */
static void promises_warn(struct octo_world *world, octo_node_id id)
{
    const struct crash_test *const test = test_of(world);

    if ((test->ended >> id & 1) != 0 || (plan_calm(world) && world->hosts[id].incarnation > 1))
        return;
    if ((test->printed >> id & 1) == 0)
        warn(world, "a promise (a whole line from 'node') within 'time'");
    else if (plan_calm(world))
        warn(world, "the end of 'node' within 'time' (later work is not tested)");
}

/* ---- Hangs ---- */

/* The command `node` is killed at the end, so a deadlock after a disk error would pass. But many
 * such commands work for ever, or wait for ever when their work is done. So one that has got an
 * error and shows no progress gets `recovery`. If it still runs then, a control runs the same
 * command without faults in an empty directory. Only if that ends has the first one hung. */

static uint64_t changes_of(const struct octo_world *world, octo_node_id id)
{
    return linux_volume(run_of(world)->model, id)->fs.sequence;
}

static bool is_suspect(const struct octo_world *world, octo_node_id id)
{
    const struct programs_run *const run = run_of(world);

    return is_working(world, id) && linux_runs(run->model, id) &&
           linux_disk_failed(run->model, id) && !service_of(world, id)->container &&
           !is_rotten(world, id) && test_of(world)->healed_lines[id] < LINES_OF_WORK;
}

/* Awaits the next node that may hang. */
static void next_await(struct octo_world *world)
{
    struct hang *const hang = &test_of(world)->hang;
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
    struct hang *const hang = &test_of(world)->hang;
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
    if (!node_has(world, hang->node, PROGRAMS_SETUP_ONCE) || image_load(world, hang->node))
        command_start(world, hang->node, PROGRAMS_HANGS);
}

static void control_end(struct octo_world *world)
{
    struct programs_run *const run = run_of(world);
    const struct hang *const hang = &test_of(world)->hang;
    const bool hangs = hang->control_passed && !linux_runs(run->model, hang->node);

    linux_kill(run->model, hang->node);
    linux_scratch_end(run->model, hang->node);
    run->computers[hang->node].command = PROGRAMS_NODE;
    if (hangs && run->programs->hangs_fail) {
        demand_note(world, DEMAND_END);
        world_break(world, OCTO_PROPERTY_LIVENESS, "%s", hang->why);
        return;
    }
    stacks_drop(world);
    if (hangs)
        observations_add(&run->reached, OBSERVED_HUNG_NODE, linux_name(run->model, hang->node), 1);
    next_await(world);
}

/* Returns true while the last check of the nodes has to wait. */
static bool hangs_look(struct octo_world *world)
{
    const struct programs_run *const run = run_of(world);
    const struct hang *const hang = &test_of(world)->hang;
    const octo_time_ns lasted = world->now - hang->since;

    if (!liveness_is_on(world))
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
            lasted >= octo_min_u64(recovery_time(world), CONTROL_TIMES * run->time_ns))
            control_end(world);
        break;
    case HANG_JUDGED:
        break;
    }
    return hang->stage != HANG_JUDGED;
}

/* ---- The hooks ---- */

/* After the faults, each node is stopped for one more check, of all that it has promised. */
static void look(struct octo_world *world)
{
    const bool checked = run_of(world)->cluster->last_check;

    if (!world->quiet || !nodes_are_back(world) || hangs_look(world))
        return;
    for (octo_node_id id = 1; id <= world->options.node_count && !checked; id++) {
        if (!node_has(world, id, PROGRAMS_CHECK_NODE) || world->hosts[id].held)
            continue;
        promises_warn(world, id);
        node_check_last(world, id);
    }
    if (run_of(world)->cluster->last_check == checked)
        clients_look(world);
}

static struct node_status status(const struct octo_world *world, octo_node_id id)
{
    return (struct node_status){.works_alone = node_has(world, id, PROGRAMS_CHECK_NODE)};
}

static bool exited(struct octo_world *world, const struct linux_exit *exit)
{
    const bool is_control = run_of(world)->computers[exit->computer].command == PROGRAMS_HANGS;

    if (is_control && exit->first)
        test_of(world)->hang.control_passed = exit->status == 0;
    if (exit->last && exit->status == 0 && works_in_time(world, exit->computer))
        test_of(world)->ended |= 1u << exit->computer;
    return is_control;
}

const struct kind_hooks crash_test_hooks = {.bytes = sizeof(struct crash_test),
                                            .look = look,
                                            .status = status,
                                            .line = promises_line,
                                            .line_unfinished = promises_unfinished,
                                            .exited = exited};
