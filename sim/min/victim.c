/* A node that does not start again has often been harmed by only its own last crashes. In a long
 * run, every cut changes what those find on the disk. So this guesses the whole answer instead. */
#include "sim/min/follow.h"
#include "sim/scenario/programs.h"
#include "sim/workload/generated/op_lines.h"

#define CRASHES_MOST 2u
#define DAMAGES_MOST 2u
#define WARM_NS      OCTO_SECOND     /* The first crash comes so long after the cluster serves, */
#define TAIL_NS      (500 * OCTO_MS) /* and the faults end so long after the last. */

constexpr octo_time_ns START_NS = 3 * OCTO_SECOND; /* A node that exits so soon has not started. */

static bool is_crash(const struct octo_plan_line *line)
{
    return !line->none && (line->key.purpose == OCTO_DECIDE_CRASH_AT_IO ||
                           (line->key.purpose == OCTO_DECIDE_CRASH && line->timed));
}

/* A pattern for a lost rename also loses the renames that survived, and one for damage, such as
 * "zeros:1f *.log", hides a later one for that file. So each damage is tried alone, the last first.
 * This frees the plan. */
static bool losses_try(struct min_search *search, struct octo_plan *plan)
{
    const uint32_t last = min_last_fault(plan);
    char list[PLAN_PATTERN_BYTES + 2] = ", ";
    uint32_t tried = 0;
    bool taken = false;

    (void)plan_line_text(plan->data, &plan->lines[last], VALUE_LOSES, list + 2);
    for (char *comma; !taken && tried < DAMAGES_MOST && (comma = strrchr(list, ',')) != NULL;
         *comma = '\0') {
        const char *const pattern = comma + 2;
        if (pattern[strcspn(pattern, ": ")] != ':')
            continue;
        struct octo_plan one = min_plan_copy(plan);
        min_text_set(&one, &one.lines[last], VALUE_LOSES, pattern);
        taken = min_try(search, &one, 1, "guessing");
        tried++;
    }
    return min_try(search, plan, !taken, "guessing") || taken;
}

/* Adds a crash as a timed line. Only the last one loses anything. */
static void crash_add(struct octo_plan *plan, struct octo_plan_line line, bool last,
                      const struct min_events *events)
{
    if (!line.timed)
        min_crash_time(&line);
    plan_line_unset(&line, VALUE_AIM);
    plan_line_unset(&line, VALUE_LEADER);
    plan_line_unset(&line, VALUE_MAJORITY);
    plan->lines[plan->count++] = line;
    if (line.fault != OCTO_FAULT_POWER_LOSS)
        return;
    if (last)
        min_losses_name(plan, plan->count - 1, events);
    else
        min_text_set(plan, &plan->lines[plan->count - 1], VALUE_LOSES, "");
}

/* Tries the crashes of one node from one line to another, on `victim`. The operations keep their
 * times. */
static bool crashes_try(struct min_search *search, uint32_t first, uint32_t last, uint8_t victim)
{
    const struct octo_plan *const best = &search->best;
    const octo_time_ns from = best->lines[first].at_ns;
    const octo_time_ns sooner = from - octo_min_u64(from, min_start_end(search) + WARM_NS);
    struct octo_plan plan = min_plan_copy(best);

    plan.count = 0;
    plan.quiet_ns = best->lines[last].at_ns - sooner + TAIL_NS;
    for (uint32_t i = 0; i < best->count; i++) {
        const struct octo_plan_line *const line = &best->lines[i];
        if (i >= first && i <= last && is_crash(line) &&
            line->key.actor == best->lines[last].key.actor) {
            crash_add(&plan, *line, i == last, search->events);
            plan.lines[plan.count - 1].at_ns -= sooner;
            plan.lines[plan.count - 1].key.actor = victim;
        } else if ((min_is_operation(line) || (plan_line_is_wait(line) && !min_is_anchor(line))) &&
                   line->at_ns < plan.quiet_ns) {
            plan.lines[plan.count++] = *line;
        }
    }
    return losses_try(search, &plan);
}

void min_victim_guess(struct min_search *search)
{
    const struct octo_plan *const best = &search->best;

    if (min_faults(best) <= MIN_FEW_FAULTS || search->property != OCTO_PROPERTY_CRASH)
        return;
    const uint32_t last = min_last_fault(best);
    for (uint32_t i = last + 1, tried = 0;
         is_crash(&best->lines[last]) && i-- > 0 && tried < CRASHES_MOST;) {
        if (!is_crash(&best->lines[i]) || best->lines[i].key.actor != best->lines[last].key.actor)
            continue;
        tried++;
        if (crashes_try(search, i, last, best->lines[last].key.actor)) {
            (void)min_events_update(search);
            return;
        }
    }
}

/* ---- Before any cut -------------------------------------------------------------------------- */

/* Returns the latest start of the node that was the last to do anything, among those that have just
 * started; or NULL. */
static const struct min_event *fatal_start_find(const struct min_search *search)
{
    const struct min_event *const first = search->events->items;
    const struct min_event *starts[OCTO_SIM_NODES_MAX + 1] = {}, *found = nullptr;

    for (const struct min_event *one = first; one < first + search->events->count; one++) {
        const octo_node_id id = one->event.node;
        if (id > OCTO_SIM_NODES_MAX || one->at + START_NS < search->cost.ns)
            continue;
        if (one->event.kind == EVENT_START)
            starts[id] = one;
        if (starts[id] != nullptr)
            found = starts[id];
    }
    return found;
}

/* Returns the line of the crash before that start, or the count. */
static uint32_t fatal_crash_find(const struct min_search *search)
{
    const struct octo_plan *const best = &search->best;
    const struct min_event *const start = fatal_start_find(search);
    uint32_t found = best->count;

    for (uint32_t i = 0; start != nullptr && i < best->count; i++) {
        const struct octo_plan_line *const line = &best->lines[i];
        if (is_crash(line) && line->key.actor == start->event.node && line->at_ns <= start->at)
            found = i;
    }
    return found;
}

/* Most such failures need no more data than one write leaves. */
static void first_write_try(struct min_search *search)
{
    struct octo_plan plan = min_plan_copy(&search->best);
    const uint32_t count = plan.count, first = count - plan_operations(&plan);
    struct generated_op op;

    for (uint32_t i = first; i < count && plan.count == count; i++) {
        if (op_line_read(programs_workload(&plan.options), plan.data, &plan.lines[i], &op) &&
            generated_op_writes(&op)) {
            plan.lines[first] = plan.lines[i];
            plan.count = first + 1;
        }
    }
    (void)min_try(search, &plan, plan.count < count, "guessing");
}

/* Returns the node that leads when the cluster serves, if it is a peer of this one, or else 0. */
static uint8_t leader_find(const struct min_search *search, uint8_t id)
{
    const struct min_events *const events = search->events;

    for (const struct min_event *one = events->items; one < events->items + events->count; one++) {
        if (one->event.kind == EVENT_SERVING)
            return one->leader != id &&
                           (programs_peers(&search->best.options, id) >> one->leader & 1) != 0
                       ? (uint8_t)one->leader
                       : 0;
    }
    return 0;
}

/* What a follower has on its disk depends on when it has joined, which differs between tries. So a
 * plan that hits the leader mostly has the higher rate. */
bool min_restart_guess(struct min_search *search)
{
    const struct octo_plan *const best = &search->best;

    if (search->property != OCTO_PROPERTY_CRASH || search->cited.serves == 0 ||
        min_faults(best) < 2 || best->stage_ns < best->quiet_ns)
        return false;
    const uint32_t crash = fatal_crash_find(search);
    if (crash == best->count)
        return false;
    const uint8_t victim = best->lines[crash].key.actor, leader = leader_find(search, victim);
    if (!(leader != 0 && crashes_try(search, crash, crash, leader)) &&
        !crashes_try(search, crash, crash, victim))
        return false;
    first_write_try(search);
    return true;
}
