#include "sim/plan/stalls.h"

#include "sim/plan/values.h"
#include "sim/scenario/test.h"

octo_time_ns plan_line_stall(const struct octo_plan_line *line)
{
    if (line->key.purpose == OCTO_DECIDE_PAUSE && plan_line_has(line, VALUE_FOR))
        return plan_line_value(line, VALUE_FOR);
    const bool delays =
        line->key.purpose == OCTO_DECIDE_PREEMPTION && plan_line_has(line, VALUE_DELAY);
    return delays && plan_line_value(line, VALUE_DELAY) > PREEMPTION_MOST_NS
               ? plan_line_value(line, VALUE_DELAY)
               : 0;
}

octo_time_ns plan_longest_stall(const struct octo_plan *plan)
{
    octo_time_ns longest = 0;

    for (uint32_t i = 0; i < plan->count; i++)
        longest = octo_max_u64(longest, plan_line_stall(&plan->lines[i]));
    return longest;
}

void plan_stalls_limit(struct octo_plan *plan, octo_time_ns most)
{
    const uint32_t count = plan->count;
    octo_time_ns saved = 0;

    plan->count = 0;
    for (uint32_t i = 0; i < count; i++) {
        struct octo_plan_line line = plan->lines[i];
        const octo_time_ns length = plan_line_stall(&line);
        if (length != 0 && line.key.purpose == OCTO_DECIDE_PAUSE) {
            if (most == 0)
                continue;
            line.at_ns -= line.at_ns > saved ? saved : 0;
            saved += length - octo_min_u64(length, most);
            plan_line_set(&line, VALUE_FOR, octo_min_u64(length, most));
        } else if (length > most) {
            plan_line_set(&line, VALUE_DELAY, octo_max_u64(most, PREEMPTION_MOST_NS));
        }
        plan->lines[plan->count++] = line;
    }
}

octo_time_ns plan_stall_between(octo_time_ns passes, octo_time_ns fails)
{
    const octo_time_ns middle = (passes + fails + OCTO_MS) / 2 / OCTO_MS * OCTO_MS;

    return middle > passes && middle < fails ? middle : 0;
}
