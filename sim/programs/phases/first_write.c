/* A server may answer reads long before it takes writes, and faults would then meet no data. So
 * while its writes fail, this puts off the faults and the timed steps, for at most `recovery`. */
#include "sim/faults/timed.h"
#include "sim/programs/phases/phases.h"

constexpr octo_time_ns PENDING_NS = OCTO_SECOND;    /* A write that takes longer seems to fail. */
constexpr octo_time_ns LEAD_LEAST_NS = OCTO_SECOND; /* between the first write and the faults */
constexpr uint64_t WAITING_RULES = 7;

/* A fault or an action that has come cannot wait any more. The steps of an older plan keep their
 * times. */
static bool write_is_awaited(const struct octo_world *world)
{
    const struct programs_run *const run = run_of(world);
    const struct census *const census = run->census;
    const bool is_pending =
        census->write_began != 0 && world->now >= census->write_began + PENDING_NS;

    return programs_rules(&world->options) >= WAITING_RULES && run->phase == PHASE_WORK &&
           !world->quiet && !run->programs->is_trial && !run->kind->drives_node &&
           !run->phases->start_is_late && !census->wrote && (census->writes || is_pending) &&
           (fault_counts_set(&world->had) & ~FAULT_SET_TIMING) == 0 &&
           census->awaited_ns < programs_value(world, PROGRAMS_RECOVERY);
}

/* Returns when the faults or the first step begin, or OCTO_NEVER if writes may need that step. */
static octo_time_ns first_due(const struct octo_world *world)
{
    const struct octo_sim_tuning *const tuning = &world->options.tuning;
    octo_time_ns first = OCTO_NEVER;
    bool helps = false;

    for (uint32_t i = 0; i < tuning->step_count; i++) {
        if (tuning->steps[i].at == 0 || step_time(world, i) >= first)
            continue;
        first = step_time(world, i);
        helps = step_helps(&tuning->steps[i]);
    }
    return helps ? OCTO_NEVER : octo_min_u64(first, world->swarm.faults_from_ns);
}

/* The faults of a plan have their own times, which the wait must not pass. */
static octo_time_ns latest_due(const struct octo_world *world)
{
    return plan_calm(world) ? octo_min_u64(timed_next_ns(world), plan_quiet_ns(world)) : OCTO_NEVER;
}

void first_write_look(struct octo_world *world, octo_time_ns period_ns)
{
    struct octo_swarm *const swarm = &world->swarm;

    if (!write_is_awaited(world))
        return;
    const octo_time_ns due = first_due(world);
    const octo_time_ns lead = octo_max_u64(run_of(world)->phases->faults_from_ns, LEAD_LEAST_NS);
    const octo_time_ns wanted = octo_min_u64(world->now + lead, latest_due(world));
    if (wanted <= due || (run_of(world)->census->awaited_ns == 0 && due > world->now + period_ns))
        return;
    census_await(world, wanted - due);
    swarm->faults_from_ns += wanted - due;
    swarm->faults_to_ns += wanted - due;
    swarm->faults_end_ns += wanted - due;
    world_faults_update(world);
    if (world->start.shared) /* start_look sets it again. */
        world->start.ends_ns = OCTO_NEVER;
}
