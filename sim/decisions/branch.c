/* Branches: a run follows its plan up to a virtual time, and another seed afterwards. A branch does
 * not change the swarm configuration, the phases of a calm plan or the start times of `op` lines.
 * Nor does it change any decision made before it, even one that takes effect after it. */
#include "sim/decisions/table.h"
#include "sim/base/host_memory.h"

#define BRANCH_SALT 0x6272616e63686564ull /* "branched" */

/* ---- Plans ----------------------------------------------------------------------------------- */

static struct octo_plan_line branch_line(enum plan_branch_detail detail, octo_time_ns from_ns)
{
    struct octo_plan_line line = {.key = {.purpose = OCTO_DECIDE_BRANCH, .detail = (uint8_t)detail},
                                  .readable = true};

    plan_line_set(&line, VALUE_FROM, from_ns);
    return line;
}

bool plan_branch(struct octo_plan *plan, octo_time_ns from_ns, uint64_t seed)
{
    struct octo_plan_line branch = branch_line(PLAN_BRANCH_ALL, from_ns);
    uint32_t kept = 0;

    for (uint32_t i = 0; i < plan->count; i++) {
        const struct octo_plan_line *line = &plan->lines[i];
        if (line->key.purpose != OCTO_DECIDE_BRANCH ||
            (line->key.detail != PLAN_BRANCH_NO_RETURN &&
             plan_line_value(line, VALUE_FROM) < from_ns))
            plan->lines[kept++] = *line;
    }
    plan->count = kept;
    plan->expect[0] = '\0';
    memset(plan->marks, 0, sizeof plan->marks);
    branch.bits = seed;
    return octo_plan_add(plan, &branch);
}

bool plan_no_return_set(struct octo_plan *plan, octo_time_ns at_ns)
{
    const struct octo_plan_line line = branch_line(PLAN_BRANCH_NO_RETURN, at_ns);

    return octo_plan_add(plan, &line);
}

static octo_time_ns earliest(const struct octo_plan *plan, enum plan_branch_detail detail)
{
    octo_time_ns time = OCTO_NEVER;

    for (uint32_t i = 0; i < plan->count; i++) {
        if (plan_line_is_branch(&plan->lines[i], detail))
            time = octo_min_u64(time, plan_line_value(&plan->lines[i], VALUE_FROM));
    }
    return time;
}

octo_time_ns plan_no_return(const struct octo_plan *plan)
{
    return earliest(plan, PLAN_BRANCH_NO_RETURN);
}

/* ---- Worlds ---------------------------------------------------------------------------------- */

bool branches_install(struct octo_world *world, const struct octo_plan *plan)
{
    struct plan_branches *const branches = &world->plan->branches;
    uint32_t count = 0;

    for (uint32_t i = 0; i < plan->count; i++)
        count += plan->lines[i].key.purpose == OCTO_DECIDE_BRANCH;
    *branches = (struct plan_branches){
        .lines = octo_arena_alloc(&world->arena, (count + 1) * sizeof *branches->lines),
        .lines_until = earliest(plan, PLAN_BRANCH_ALL),
        .no_return = plan_no_return(plan)};
    for (uint32_t i = 0; branches->lines != NULL && i < plan->count; i++) {
        const struct octo_plan_line *line = &plan->lines[i];
        if (line->key.purpose == OCTO_DECIDE_BRANCH && line->key.detail != PLAN_BRANCH_NO_RETURN)
            branches->lines[branches->count++] = *line;
    }
    return branches->lines != NULL;
}

bool plan_branched(const struct octo_world *world)
{
    return world->plan != NULL && world->now > world->plan->branches.lines_until;
}

uint64_t plan_branch_seed(const struct octo_world *world, uint64_t seed)
{
    const struct plan_branches *const branches =
        world->plan != NULL ? &world->plan->branches : NULL;
    uint64_t other = seed;
    octo_time_ns latest = 0;

    for (uint32_t i = 0; branches != NULL && i < branches->count; i++) {
        const octo_time_ns from = plan_line_value(&branches->lines[i], VALUE_FROM);
        if (from < world->now && from >= latest) {
            latest = from;
            other = seed ^ octo_mix(branches->lines[i].bits ^ BRANCH_SALT);
        }
    }
    return other;
}

/* The first lines of a trace name the engine, so the `noreturn` line never precedes the events at
 * time 0. */
void plan_time_reached(struct octo_world *world)
{
    octo_time_ns *const no_return = &world->plan->branches.no_return;

    if (world->now < *no_return || world->now == 0)
        return;
    text_request(world, 0, "noreturn", "from-ns=%llu", (unsigned long long)*no_return);
    *no_return = OCTO_NEVER;
}

void branches_record(struct octo_plan *plan, const struct octo_world *world)
{
    const struct plan_branches *const branches = &world->plan->branches;

    for (uint32_t i = 0; i < branches->count; i++) {
        struct octo_plan_line line = branches->lines[i];
        line.key.detail = PLAN_BRANCH_SCHEDULE_SEED;
        const bool added = octo_plan_add(plan, &line);
        host_memory_require(added); /* An incomplete recording would mislead. */
    }
}
