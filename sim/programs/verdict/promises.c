#include "sim/programs/state.h"

static bool is_working(const struct octo_world *world, uint32_t computer)
{
    return computer <= LINUX_CLIENT && works_alone(world, computer) &&
           run_of(world)->computers[computer].command == PROGRAMS_NODE;
}

/* A seed may keep a node down until the faults end. That does not show that `time` is too short, so
 * it counts from the latest start. */
static bool works_in_time(const struct octo_world *world, uint32_t computer)
{
    const struct programs_run *const run = run_of(world);

    return is_working(world, computer) &&
           (!world->quiet || (!plan_calm(world) &&
                              world->now - run->computers[computer].started < run->phases.time_ns));
}

static void warn(struct octo_world *world, const char *missing)
{
    observations_add(&run_of(world)->reached, OBSERVED_MISSING_EVIDENCE, missing, 1);
}

void promises_line(struct octo_world *world, uint32_t computer)
{
    if (world->quiet && is_working(world, computer))
        run_of(world)->judgement.promises.healed_lines[computer]++;
    if (works_in_time(world, computer))
        run_of(world)->judgement.promises.printed |= 1u << computer;
}

void promises_unfinished(struct octo_world *world, uint32_t computer)
{
    if (is_working(world, computer))
        warn(world, "the newline that ends a promise");
}

void promises_end(struct octo_world *world, uint32_t computer)
{
    if (works_in_time(world, computer))
        run_of(world)->judgement.promises.ended |= 1u << computer;
}

/* A program that ends in silence has a check that needs no promise. Seeds and plans interrupt the
 * work on purpose, so only a run without faults, like the first of a sweep, has to complete it. */
void promises_warn(struct octo_world *world, octo_node_id id)
{
    const struct promises *const promises = &run_of(world)->judgement.promises;

    if ((promises->ended >> id & 1) != 0 || (plan_calm(world) && world->hosts[id].incarnation > 1))
        return;
    if ((promises->printed >> id & 1) == 0)
        warn(world, "a promise (a whole line from 'node') within 'time'");
    else if (plan_calm(world))
        warn(world, "the end of 'node' within 'time' (later work is not tested)");
}
