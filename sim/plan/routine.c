/* The public struct of a plan has no member for this header. It is kept like the point of no
 * return, in a line that worlds ignore, here without a time. */
#include "sim/plan/routine.h"

bool plan_routine_set(struct octo_plan *plan, const char *kinds)
{
    struct octo_plan_line line = {
        .key = {.purpose = OCTO_DECIDE_BRANCH, .detail = PLAN_BRANCH_NO_RETURN}, .readable = true};

    return kinds[0] == '\0' ||
           (plan_line_set_bytes(plan, &line, VALUE_NAME, kinds, (uint32_t)strlen(kinds)) &&
            octo_plan_add(plan, &line));
}

bool plan_routine(const struct octo_plan *plan, char kinds[VIEW_KINDS_BYTES])
{
    kinds[0] = '\0';
    for (uint32_t i = 0; i < plan->count; i++) {
        const struct octo_plan_line *const line = &plan->lines[i];
        if (!plan_line_is_branch(line, PLAN_BRANCH_NO_RETURN) || !plan_line_has(line, VALUE_NAME))
            continue;
        const struct plan_bytes text = plan_line_bytes(plan->data, line, VALUE_NAME);
        (void)snprintf(kinds, VIEW_KINDS_BYTES, "%.*s", (int)text.size, (const char *)text.bytes);
    }
    return kinds[0] != '\0';
}
