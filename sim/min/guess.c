/* Most failures need only a few operations, and the faults that those have met. A run with nothing
 * else is short, and makes every later one short too. So this guesses such plans before any cut. */
#include "sim/min/follow.h"
#include "sim/plan/fault_classes.h"
#include "sim/scenario/programs.h"
#include "sim/workload/generated/op_lines.h"

constexpr octo_time_ns LEAD_NS = 100 * OCTO_MS;  /* A fault of a connection awaits its next use. */
constexpr octo_time_ns CRASH_NS = 200 * OCTO_MS; /* The operations of a crash begin so near it. */
constexpr octo_time_ns TAIL_NS = 500 * OCTO_MS;
constexpr uint32_t CHOSEN_MOST = 2 * MIN_CITED_MAX;

/* What a guess has beside its operations. */
enum reach {
    REACH_MET,  /* the faults that those have met */
    REACH_STOP, /* only the first stop of a node after them */
    REACH_ALL,  /* the faults that they have met, and all large ones until the harm was seen */
};

struct guess {
    struct min_search *search;
    struct chosen {
        const struct octo_plan_line *line;
        octo_time_ns end;
    } chosen[CHOSEN_MOST]; /* its operations, in their order */
    uint32_t count;
    octo_time_ns seen_at; /* The harm was seen by then. */
    octo_time_ns stop_at; /* of REACH_STOP */
};

/* An operation has ended when its client begins the next one in that slot, or else by its timeout.
 */
static octo_time_ns operation_end(const struct octo_plan *plan, const struct octo_plan_line *op)
{
    const octo_time_ns latest = op->at_ns + plan->options.tuning.engine_values[PROGRAMS_TIMEOUT];

    for (const struct octo_plan_line *next = op + 1; next < plan->lines + plan->count; next++) {
        if (op_line_client(next) == op_line_client(op) &&
            plan_line_value(next, VALUE_SLOT) == plan_line_value(op, VALUE_SLOT))
            return octo_min_u64(next->at_ns, latest);
    }
    return latest;
}

static bool is_of_file(const struct octo_plan_line *line)
{
    return min_is_error(line) || line->key.purpose == OCTO_DECIDE_FILE_FAULT;
}

/* Returns the client that a line names, as the actor of its operations, or 0. Messages count
 * clients from c0. */
static uint32_t client_of(const struct octo_plan_line *line)
{
    const uint32_t named = (uint32_t)octo_max_u64(line->key.actor, line->key.target);

    return named < OCTO_ACTOR_CLIENT || is_of_file(line) ? 0 : named + plan_line_may_float(line);
}

/* Returns the last chosen operation that a line has met, or NULL. */
static const struct octo_plan_line *operation_met(const struct guess *guess,
                                                  const struct octo_plan_line *line)
{
    const bool is_large = min_is_fault(line);
    const octo_time_ns end = is_large ? min_line_end(line) + LEAD_NS : line->at_ns;
    const struct octo_plan_line *met = nullptr;

    for (const struct chosen *op = guess->chosen; op < guess->chosen + guess->count; op++) {
        if (op->line->at_ns <= end && line->at_ns <= op->end &&
            (client_of(line) != 0 ? client_of(line) == op->line->key.actor
                                  : is_large || is_of_file(line)))
            met = op->line;
    }
    return met;
}

static bool stops_node(const struct octo_plan *plan, const struct octo_plan_line *line)
{
    return min_is_fault(line) &&
           fault_set_has(
               fault_set_whole(FAULT_SET(KILL) | FAULT_SET(SIGTERM) | FAULT_SET(POWER_LOSS)),
               plan_line_class(plan, line));
}

static bool is_kept(const struct guess *guess, const struct octo_plan_line *line, enum reach reach)
{
    const bool is_large = min_is_fault(line);

    if (plan_line_is_wait(line))
        return !min_is_anchor(line);
    if (reach == REACH_STOP)
        return line->at_ns == guess->stop_at && stops_node(&guess->search->best, line);
    if (line->none || (!is_large && !plan_line_may_float(line)))
        return false;
    return operation_met(guess, line) != nullptr ||
           (reach == REACH_ALL && is_large && client_of(line) == 0 &&
            line->at_ns >= guess->chosen[0].line->at_ns && line->at_ns <= guess->seen_at);
}

/* The names of the nodes then mean what they did at the first operation. */
static void leader_name(const struct guess *guess, struct octo_plan_line *wait)
{
    const struct min_events *const events = guess->search->events;

    for (size_t i = 0; i < events->count && events->items[i].at <= guess->chosen[0].line->at_ns;
         i++) {
        if (events->items[i].leader != 0 && plan_line_has(wait, VALUE_LEADER))
            plan_line_set(wait, VALUE_LEADER, events->items[i].leader);
    }
}

/* Adds a line without the counts that have named it. */
static void line_add(const struct guess *guess, const struct octo_plan_line *given,
                     struct octo_plan *plan)
{
    struct octo_plan_line *const line = &plan->lines[plan->count++];

    *line = *given;
    plan_line_unset(line, VALUE_AIM);
    if (line->key.purpose == OCTO_DECIDE_CRASH_AT_IO)
        min_crash_time(line);
    if (line->timed && line->fault == OCTO_FAULT_POWER_LOSS)
        min_losses_name(plan, plan->count - 1, guess->search->events);
    else if (min_is_error(line))
        min_error_float(line, guess->search->events, operation_met(guess, given)->at_ns, 0);
    else if (plan_line_may_float(line))
        plan_line_float(line, operation_met(guess, given)->at_ns);
    else if (plan_line_is_wait(line))
        leader_name(guess, line);
}

static bool reach_try(const struct guess *guess, enum reach reach)
{
    const struct octo_plan *const best = &guess->search->best;
    struct octo_plan plan = min_plan_copy(best);
    octo_time_ns last = guess->chosen[guess->count - 1].line->at_ns;
    bool names_client = false;

    plan.count = 0;
    for (const struct octo_plan_line *line = best->lines; !min_is_operation(line); line++) {
        if (!is_kept(guess, line, reach))
            continue;
        line_add(guess, line, &plan);
        names_client |= client_of(line) > OCTO_ACTOR_CLIENT + 1;
        const octo_time_ns end = line->timed ? octo_min_u64(min_line_end(line), guess->seen_at) : 0;
        if (line->at_ns < best->quiet_ns)
            last = octo_max_u64(last, octo_max_u64(line->at_ns, end));
    }
    for (uint32_t i = 0; i < guess->count; i++)
        plan.lines[plan.count++] = *guess->chosen[i].line;
    plan.quiet_ns = octo_min_u64(plan.quiet_ns, last + TAIL_NS);
    (void)min_lines_sooner(guess->search, &plan);
    if (!names_client) /* That changes the start, of which no run has left a checkpoint yet. */
        (void)min_clients_remove(&plan);
    return min_try(guess->search, &plan, 1, "guessing");
}

static void operation_choose(struct guess *guess, const struct octo_plan_line *line)
{
    if (guess->count < CHOSEN_MOST)
        guess->chosen[guess->count++] =
            (struct chosen){line, operation_end(&guess->search->best, line)};
}

/* A crash cites nothing, so the operations before its last fault stand in. */
static bool crash_guess(struct guess *guess)
{
    const struct octo_plan *const best = &guess->search->best;
    const struct octo_plan_line *line = best->lines;
    octo_time_ns at = 0;

    for (; !min_is_operation(line); line++) {
        if ((fault_set_of(plan_line_class(best, line)) & ~FAULT_SET_TIMING) != 0)
            at = octo_max_u64(at, line->at_ns);
    }
    for (; line < best->lines + best->count; line++) {
        if (line->at_ns <= at && at - line->at_ns <= CRASH_NS)
            operation_choose(guess, line);
    }
    guess->seen_at = at;
    return guess->count > 0 && reach_try(guess, REACH_MET);
}

/* The final reads have no lines. If one of them is cited, no other read is needed. */
static bool cited_guess(struct guess *guess)
{
    const struct min_search *const search = guess->search;
    const struct octo_plan *const best = &search->best;
    const struct octo_plan_line *const end = best->lines + best->count;
    const struct octo_plan_line *const first = end - plan_operations(best), *last = nullptr;
    uint32_t matches = 0;

    for (const struct octo_plan_line *line = first; line < end; line++) {
        matches += min_citations_of(&search->cited, line);
        last = min_citations_of(&search->cited, line) > 0 ? line : last;
    }
    const bool cites_final = matches < search->cited.count;
    for (const struct octo_plan_line *line = first; line < end; line++) {
        if (min_operation_is_cited(search, line, cites_final))
            operation_choose(guess, line);
    }
    if (last == nullptr || guess->count == 0)
        return false;
    guess->seen_at = cites_final && last == guess->chosen[guess->count - 1].line
                         ? OCTO_NEVER
                         : last->at_ns + TAIL_NS;
    for (const struct octo_plan_line *line = best->lines; line < first; line++) {
        if (line->at_ns > guess->chosen[0].line->at_ns && line->at_ns <= guess->seen_at &&
            stops_node(best, line))
            guess->stop_at = octo_min_u64(guess->stop_at, line->at_ns);
    }
    return reach_try(guess, REACH_MET) ||
           (guess->stop_at != OCTO_NEVER && reach_try(guess, REACH_STOP)) ||
           reach_try(guess, REACH_ALL);
}

bool min_guess(struct min_search *search)
{
    struct guess guess = {search, .stop_at = OCTO_NEVER};

    if (plan_operations(&search->best) <= MIN_SHORT_OPERATIONS ||
        search->best.stage_ns < search->best.quiet_ns)
        return false;
    return search->cited.count > 0 ? cited_guess(&guess)
                                   : search->property == OCTO_PROPERTY_CRASH && crash_guess(&guess);
}

/* ---- The last fault -------------------------------------------------------------------------- */

static bool is_small_beside_outcomes(const struct octo_plan_line *line)
{
    return min_is_small(line) && !plan_is_outcome(line);
}

/* No pattern says which of many writes are torn. */
static bool has_damage(const struct octo_plan *plan)
{
    for (const struct octo_plan_line *line = plan->lines; line < plan->lines + plan->count;
         line++) {
        if (line->key.purpose == OCTO_DECIDE_FILE_KEPT && plan_line_has(line, VALUE_HOW) &&
            plan_line_value(line, VALUE_HOW) != 0)
            return true;
    }
    return false;
}

static bool last_fault_try(struct min_search *search, bool is_anchored)
{
    struct octo_plan plan = min_plan_copy(&search->best);
    const octo_time_ns at = plan.lines[min_last_fault(&plan)].at_ns;

    if (is_anchored)
        min_anchors_set(&plan, search->events, ANCHOR_RARE | ANCHOR_FOR_CUTS);
    while (min_faults(&plan) > 1 && plan.lines[min_fault_at(&plan, 0)].at_ns < at)
        min_fault_remove(&plan, min_fault_at(&plan, 0));
    (void)min_lines_drop(&plan, is_small_beside_outcomes);
    for (uint32_t i = has_damage(&plan) ? plan.count : 0; i < plan.count; i++) {
        if (plan.lines[i].timed && plan.lines[i].fault == OCTO_FAULT_POWER_LOSS)
            min_losses_name(&plan, i, search->events);
    }
    return min_try(search, &plan, 1, "guessing");
}

/* A crash at a file operation may need its count more than its event. */
bool min_last_fault_guess(struct min_search *search)
{
    const struct octo_plan *const best = &search->best;

    if (min_faults(best) == 0 || min_lines(best) <= MIN_SHORT_LINES)
        return false;
    return last_fault_try(search, true) ||
           (best->lines[min_last_fault(best)].key.purpose == OCTO_DECIDE_CRASH_AT_IO &&
            last_fault_try(search, false));
}
