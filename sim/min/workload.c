/* Simplifies the operations of a generated workload: their parts, times and clients.
 *
 * A replay takes seconds, so the search begins with a guess: the operations that the verdict cites.
 * Every operation keeps its client and its time, so those that overlapped still do. */
#include "sim/min/follow.h"
#include "sim/scenario/programs.h"
#include "sim/workload/generated/op_lines.h"

#define MERGE_MOST  8u
#define MERGE_ABOVE 3u
#define LIMITS_MOST 32u /* So many operations lose their time limits one by one. */
#define MARGIN_NS   (500 * OCTO_MS)

static uint32_t first_op(const struct octo_plan *plan)
{
    return plan->count - plan_operations(plan);
}

static struct generated_op op_at(const struct octo_plan *plan, uint32_t index)
{
    struct generated_op op;
    const bool read =
        op_line_read(programs_workload(&plan->options), plan->data, &plan->lines[index], &op);

    octo_assert(read); /* A recording has written the line. */
    return op;
}

/* This frees the plan. One without operations would have them generated again. */
static bool try(struct min_search *search, struct octo_plan *plan, uint32_t count)
{
    return min_try(search, plan, plan_operations(plan) > 0 ? count : 0, "fewer operations");
}

/* ---- What the verdict cites ------------------------------------------------------------------ */

struct citations {
    const struct min_citations *given;
    uint32_t matches;                                  /* among the lines of the plan */
    octo_time_ns last;                                 /* of those */
    int64_t keys[MIN_CITED_MAX * GENERATED_PARTS_MAX]; /* once for each of those that uses it */
    uint32_t key_count;
};

uint32_t min_citations_of(const struct min_citations *cited, const struct octo_plan_line *line)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < cited->count; i++)
        count +=
            cited->items[i].began == line->at_ns && cited->items[i].client == op_line_client(line);
    return count;
}

uint32_t min_operation_relevance(const struct min_search *search, const struct octo_plan_line *line)
{
    const struct generated_op op = op_at(&search->best, (uint32_t)(line - search->best.lines));
    bool shares = false;

    for (uint32_t k = 0; k < op.count; k++)
        shares |= (search->cited.keys >> (uint64_t)op.parts[k].key % 64 & 1) != 0;
    return (shares ? 8u : 1u) * (generated_op_writes(&op) ? 6u : 1u);
}

static uint32_t key_uses(const struct citations *cited, uint32_t from, int64_t key)
{
    uint32_t uses = 0;

    for (uint32_t i = from; i < cited->key_count; i++)
        uses += cited->keys[i] == key;
    return uses;
}

static void citations_match(struct citations *cited, const struct octo_plan *plan)
{
    for (uint32_t i = first_op(plan); i < plan->count; i++) {
        if (min_citations_of(cited->given, &plan->lines[i]) == 0)
            continue;
        const struct generated_op op = op_at(plan, i);
        const uint32_t own = cited->key_count;
        for (uint32_t k = 0; k < op.count; k++) {
            if (key_uses(cited, own, op.parts[k].key) == 0)
                cited->keys[cited->key_count++] = op.parts[k].key;
        }
        cited->matches += min_citations_of(cited->given, &plan->lines[i]);
        cited->last = octo_max_u64(cited->last, plan->lines[i].at_ns);
    }
}

/* If the verdict cites no final read, the faults after its last operation do not matter. Those of
 * the start are kept, because the whole run would change. */
static void faults_guess(struct octo_plan *plan, const struct citations *cited)
{
    const uint32_t count = first_op(plan);

    if (cited->matches == cited->given->count && plan->stage_ns >= plan->quiet_ns)
        plan->quiet_ns = octo_min_u64(plan->quiet_ns, cited->last + MARGIN_NS);
    plan->count = 0;
    for (uint32_t i = 0; i < count; i++) {
        const struct octo_plan_line line = plan->lines[i];
        if (line.at_ns < plan->quiet_ns &&
            (!min_is_small(&line) || line.at_ns <= cited->given->serves))
            plan->lines[plan->count++] = line;
    }
}

/* A remove is performed only if the latest read on its node has returned the element. This says
 * whether a line is the last read before a cited remove, on the same node and by the same client.
 */
static bool precedes_remove(const struct octo_plan *plan, const struct min_citations *cited,
                            uint32_t index)
{
    const struct generated_op read = op_at(plan, index);

    for (uint32_t i = index + 1; i < plan->count && read.function == FUNCTION_READ_SET; i++) {
        if (op_line_client(&plan->lines[i]) != op_line_client(&plan->lines[index]))
            continue;
        const struct generated_op op = op_at(plan, i);
        if (op.node != read.node || op.function == FUNCTION_READ_SET)
            break;
        if (op.function == FUNCTION_REMOVE && min_citations_of(cited, &plan->lines[i]) > 0)
            return true;
    }
    return false;
}

bool min_operation_is_cited(const struct min_search *search, const struct octo_plan_line *line,
                            bool only_writes)
{
    const uint32_t index = (uint32_t)(line - search->best.lines);

    if (min_citations_of(&search->cited, line) == 0)
        return precedes_remove(&search->best, &search->cited, index);
    const struct generated_op op = op_at(&search->best, index);
    return !only_writes || generated_op_writes(&op);
}

/* This keeps only the parts whose key so many cited operations use. */
static bool guess_try(struct min_search *search, const struct citations *cited, uint32_t uses)
{
    const struct octo_plan *const best = &search->best;
    struct octo_plan plan;

    if (!octo_plan_copy(&plan, best))
        return false;
    if (search->is_cited)
        plan.count = first_op(best);
    else
        faults_guess(&plan, cited);
    bool changed = plan.count < first_op(best);
    for (uint32_t i = first_op(best); i < best->count; i++) {
        struct octo_plan_line line = best->lines[i];
        const struct generated_op whole = op_at(best, i);
        struct generated_op op = whole;
        const bool is_kept = min_operation_is_cited(search, &best->lines[i], false);
        op.count = 0;
        for (uint32_t k = 0; k < whole.count && is_kept; k++) {
            if (key_uses(cited, 0, whole.parts[k].key) >= uses)
                op.parts[op.count++] = whole.parts[k];
        }
        changed |= op.count < whole.count;
        if (op.count > 0 && (op.count == whole.count || op_line_write(&plan, &line, &op)))
            plan.lines[plan.count++] = line;
    }
    plan.count = changed ? plan.count : 0;
    return try(search, &plan, min_lines(&plan) == 0 ? 2 : 1);
}

void min_workload_guess(struct min_search *search)
{
    struct citations cited = {.given = &search->cited};
    const uint32_t tries = search->tries;
    struct octo_plan plan;

    citations_match(&cited, &search->best);
    for (uint32_t i = 0; i < cited.key_count; i++)
        search->cited.keys |= UINT64_C(1) << (uint64_t)cited.keys[i] % 64;
    search->tries = MIN_ORDERS;
    if (cited.key_count > 0 && !guess_try(search, &cited, 2))
        (void)guess_try(search, &cited, 0);
    search->tries = tries;
    /* A failure that cites nothing, such as a crash, may need no operation. */
    if (cited.key_count == 0 && plan_operations(&search->best) > 1 &&
        octo_plan_copy(&plan, &search->best)) {
        plan.count = first_op(&plan) + 1;
        (void)try(search, &plan, 1);
    }
}

/* ---- One change after another ---------------------------------------------------------------- */

static void parts_remove(struct min_search *search)
{
    struct octo_plan plan;

    for (uint32_t i = first_op(&search->best); i < search->best.count; i++) {
        for (uint32_t k = op_at(&search->best, i).count; k-- > 0 && !min_stop;) {
            struct generated_op op = op_at(&search->best, i);
            if (op.count == 1 || !octo_plan_copy(&plan, &search->best))
                break;
            memmove(op.parts + k, op.parts + k + 1, (--op.count - k) * sizeof *op.parts);
            plan.count = op_line_write(&plan, &plan.lines[i], &op) ? plan.count : 0;
            (void)try(search, &plan, plan_operations(&plan) > 2 ? 2 : 1);
        }
    }
}

/* A long cycle gets shorter if one transaction does the work of two. */
static bool transactions_merge(struct min_search *search)
{
    const uint32_t first = first_op(&search->best), count = plan_operations(&search->best);
    struct octo_plan plan;

    for (uint32_t pair = 0; count > MERGE_ABOVE && count <= MERGE_MOST && pair < count * count;
         pair++) {
        const uint32_t kept = first + pair / count, other = first + pair % count;
        struct generated_op op = op_at(&search->best, kept);
        const struct generated_op more = op_at(&search->best, other);
        if (kept == other || op.function != FUNCTION_TXN ||
            op.count + more.count > GENERATED_PARTS_MAX || !octo_plan_copy(&plan, &search->best))
            continue;
        memcpy(op.parts + op.count, more.parts, more.count * sizeof *op.parts);
        op.count += more.count;
        const bool written = op_line_write(&plan, &plan.lines[kept], &op);
        min_lines_remove(&plan, written ? other : 0, written ? other + 1 : plan.count);
        if (try(search, &plan, 2))
            return true;
    }
    return false;
}

/* Removes a value from the operations [from, to). Returns whether the failure has survived that. */
static bool value_remove(struct min_search *search, enum plan_value name, uint32_t from,
                         uint32_t to)
{
    struct octo_plan plan;
    bool changed = false;

    if (min_stop || !octo_plan_copy(&plan, &search->best))
        return false;
    for (uint32_t i = first_op(&plan) + from; i < plan.count && i < first_op(&plan) + to; i++) {
        changed |= plan_line_has(&plan.lines[i], name);
        plan_line_unset(&plan.lines[i], name);
    }
    plan.count = changed ? plan.count : 0;
    return try(search, &plan, 2);
}

/* A plan keeps only the concurrency and the short time limits that its failure needs. */
static void callers_simplify(struct min_search *search)
{
    (void)value_remove(search, VALUE_SLOT, 0, PLAN_OPERATIONS_MAX);
    if (value_remove(search, VALUE_TIMEOUT, 0, PLAN_OPERATIONS_MAX))
        return;
    for (uint32_t i = 0; i < octo_min_u64(plan_operations(&search->best), LIMITS_MOST); i++)
        (void)value_remove(search, VALUE_TIMEOUT, i, i + 1);
}

bool min_clients_remove(struct octo_plan *plan)
{
    uint8_t actors[GENERATOR_CLIENTS_MAX] = {0};
    uint32_t used = 0;

    for (uint32_t i = first_op(plan); i < plan->count; i++) {
        uint8_t *const actor = &actors[op_line_client(&plan->lines[i])];
        *actor = *actor != 0 ? *actor : (uint8_t)(OCTO_ACTOR_CLIENT + ++used);
    }
    uint64_t *const clients = &plan->options.tuning.engine_values[PROGRAMS_CLIENTS];
    if (used >= *clients)
        return false;
    for (uint32_t i = first_op(plan); i < plan->count; i++)
        plan->lines[i].key.actor = actors[op_line_client(&plan->lines[i])];
    *clients = used;
    return true;
}

/* Without faults, nothing has to wait for them. */
void min_workload_sooner(struct min_search *search)
{
    const octo_time_ns start = search->cited.serves + MARGIN_NS;
    struct octo_plan plan;

    if (search->best.count == 0 || min_lines(&search->best) > 0 ||
        !octo_plan_copy(&plan, &search->best))
        return;
    min_lines_remove(&plan, 0, first_op(&plan));
    const octo_time_ns shift = plan.lines[0].at_ns - octo_min_u64(plan.lines[0].at_ns, start);
    for (uint32_t i = 0; i < plan.count; i++)
        plan.lines[i].at_ns -= octo_min_u64(shift, plan.lines[i].at_ns);
    plan.quiet_ns = octo_min_u64(plan.quiet_ns, start);
    (void)try(search, &plan, 1);
}

void min_workload_shrink(struct min_search *search)
{
    parts_remove(search);
    while (!min_stop && transactions_merge(search)) {
        min_cuts(search, true);
        parts_remove(search);
    }
    callers_simplify(search);
    struct octo_plan plan = min_plan_copy(&search->best);
    (void)try(search, &plan, min_clients_remove(&plan) ? 2 : 0);
}
