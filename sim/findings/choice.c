/* This chooses the next run of a search: a seed, the reference run or a step run. */
#include "sim/findings/seats.h"

#include "sim/defects/steering.h"

bool seeds_remain(const struct loop *loop)
{
    bool remain = loop->seeds_left > 0 || loop->is_feeding;

    for (uint32_t i = 0; i < loop->jobs; i++)
        remain |= loop->seats[i].seeds_left > 0;
    return remain && !loop->findings->cannot_start;
}

static void seed_choose(struct loop *loop, struct seat *seat)
{
    struct defect_list *const list = &loop->findings->list;
    struct seat *owner = seat;

    if (seat->seeds_left == 0)
        seat->next_seed = loop->next_seed;
    for (; loop->seeds_left > 0 &&
           (seat->seeds_left == 0 ||
            (loop->next_seed == seat->next_seed + seat->seeds_left &&
             order_group(list, loop->next_seed) == order_group(list, seat->next_seed)));
         loop->seeds_left--, loop->next_seed++)
        seat->seeds_left++;
    for (uint32_t i = 0; owner->seeds_left == 0; i++)
        owner = &loop->seats[i];
    owner->seeds_left--;
    seat->place = owner->next_seed++;
    const uint64_t seed = order_seed(list, seat->place);
    seat->assignment.task = (struct task){TASK_SEED, .seed = seed};
    if (!findings_are_linked(loop->findings)) /* See rerun_prepare. */
        seat->assignment.task.steering = list_steer(list, seed);
}

/* Without a limit of time, the list must not depend on the clock, so each run costs 1. */
static enum turn turn_choose(const struct loop *loop, bool has_step)
{
    const struct findings *const findings = loop->findings;
    const struct tested *const tested = &findings->tested;
    const bool is_timed = loop->ends_ns != 0;
    uint64_t costs[TURNS] = {[TURN_SEED] = findings->sums.runs, [TURN_STEP] = tested->step_runs};

    if (is_timed) {
        costs[TURN_SEED] = findings->searched_ns - tested->cheap_ns;
        costs[TURN_STEP] = findings->stepped_ns;
        costs[TURN_CHEAP] = tested->cheap_ns;
    }
    for (const struct seat *seat = loop->seats; seat < loop->seats + loop->jobs; seat++) {
        const struct task *const task = &seat->assignment.task;
        if (task->kind == TASK_SEED || task->kind == TASK_REFERENCE)
            costs[task->kind == TASK_REFERENCE ? TURN_STEP
                  : task->steering.is_brief    ? TURN_CHEAP
                                               : TURN_SEED] +=
                is_timed ? sim_clock_ns() - seat->began_ns : 1;
    }
    return turn_next(
        costs, (const bool[TURNS]){[TURN_STEP] = has_step, [TURN_CHEAP] = tested->costly != 0});
}

bool run_choose(struct loop *loop, struct seat *seat)
{
    const struct defect_list *const list = &loop->findings->list;
    struct tested *const tested = &loop->findings->tested;
    struct task *const task = &seat->assignment.task;

    if (tested->reference == REFERENCE_DUE) {
        tested->reference = REFERENCE_RUNS;
        *task = (struct task){.kind = TASK_REFERENCE};
        return true;
    }
    if (tested->reference == REFERENCE_RUNS && list->runs == 0)
        return false;
    const uint64_t step = tested->reference == REFERENCE_ENDED
                              ? evidence_next_step(&list->evidence, &list->shard, &tested->begun)
                              : 0;
    const enum turn turn = turn_choose(loop, step != 0);
    if (turn == TURN_STEP) {
        (void)keys_add(&tested->begun, step);
        *task = (struct task){TASK_REFERENCE, .steering = {.step = step}};
        return true;
    }
    seed_choose(loop, seat);
    task->steering.classes |= turn == TURN_CHEAP ? tested->costly : 0;
    task->steering.is_brief = turn == TURN_CHEAP;
    return true;
}

void seeds_note(struct loop *loop)
{
    uint64_t lowest = loop->next_seed;

    for (const struct seat *seat = loop->seats; seat < loop->seats + loop->jobs; seat++) {
        if (seat->assignment.task.kind == TASK_SEED)
            lowest = octo_min_u64(lowest, seat->place);
        if (seat->seeds_left > 0)
            lowest = octo_min_u64(lowest, seat->next_seed);
    }
    loop->findings->list.next_seed = octo_max_u64(loop->findings->list.next_seed, lowest);
}
