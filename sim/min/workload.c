/* Removes the operations of a generated workload, and the parts of its transactions.
 *
 * A replay takes seconds, so the search begins with a guess: the operations that the verdict cites.
 * Every operation keeps its client and its time, so those that overlapped still do. */
#include "sim/min/min.h"
#include "sim/scenario/programs.h"
#include "sim/workload/generated/op_lines.h"

#include <stdlib.h>

#define CITED_MAX   64u
#define FEW         8u /* With at most so many operations, each change gets several tries. */
#define MERGE_ABOVE 3u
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

static void lines_remove(struct octo_plan *plan, uint32_t from, uint32_t to)
{
    memmove(plan->lines + from, plan->lines + to, (plan->count - to) * sizeof *plan->lines);
    plan->count -= to - from;
}

/* ---- Trying ---------------------------------------------------------------------------------- */

struct tries {
    const struct octo_plan *plan;
    uint32_t count;
};

/* The second try starts all operations at once, and the third has another order of threads. */
static bool try_make(void *context, uint32_t number, struct octo_plan *plan)
{
    const struct tries *const tries = context;

    if (number >= tries->count || !octo_plan_copy(plan, tries->plan))
        return false;
    for (uint32_t first = first_op(plan), i = first; number == 1 && i < plan->count; i++)
        plan->lines[i].at_ns = plan->lines[first].at_ns;
    plan->luck += number == 2;
    return true;
}

/* This frees the plan. One without operations would have them generated again. */
static bool try(struct min_search *search, struct octo_plan *plan, uint32_t count)
{
    const uint32_t operations = plan_operations(plan);
    struct tries tries = {plan, operations <= FEW ? count : 1};
    const bool taken = operations > 0 && !min_stop &&
                       min_take_first(search, try_make, &tries, min_bound(search)) != UINT32_MAX;

    octo_plan_free(plan);
    min_progress(search, "fewer operations");
    return taken;
}

/* ---- What the verdict cites ------------------------------------------------------------------ */

struct citations {
    struct {
        uint32_t client;
        octo_time_ns began;
    } items[CITED_MAX];
    uint32_t count;
    octo_time_ns first, last; /* of those that are lines of the plan */
    octo_time_ns serves;
    int64_t keys[CITED_MAX * GENERATED_PARTS_MAX]; /* once for each of those that uses it */
    uint32_t key_count;
};

/* Reads the lines `cites` and `serves` of the trace (docs/programs.md). */
static void citations_watch(void *context, uint64_t event, const char *text)
{
    struct citations *const cited = context;
    const char *const what = strlen(text) > MIN_TRACE_WHAT ? text + MIN_TRACE_WHAT : "";
    unsigned long long us, ns;
    unsigned client;

    (void)event;
    if (strncmp(what + strspn(what, " "), "serves ", 7) == 0 &&
        sscanf(text, "%*u %llu.%llu", &us, &ns) == 2)
        cited->serves = us * 1000 + ns;
    if (cited->count < CITED_MAX &&
        sscanf(what, " cites client=%u sequence=%*u began-ns=%llu", &client, &ns) == 2) {
        cited->items[cited->count].client = client - 1;
        cited->items[cited->count++].began = ns;
    }
}

static bool is_cited(const struct citations *cited, const struct octo_plan_line *line)
{
    for (uint32_t i = 0; i < cited->count; i++) {
        if (cited->items[i].began == line->at_ns && cited->items[i].client == op_line_client(line))
            return true;
    }
    return false;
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
    cited->first = OCTO_NEVER;
    for (uint32_t i = first_op(plan); i < plan->count; i++) {
        if (!is_cited(cited, &plan->lines[i]))
            continue;
        const struct generated_op op = op_at(plan, i);
        const uint32_t own = cited->key_count;
        for (uint32_t k = 0; k < op.count; k++) {
            if (key_uses(cited, own, op.parts[k].key) == 0)
                cited->keys[cited->key_count++] = op.parts[k].key;
        }
        cited->first = octo_min_u64(cited->first, plan->lines[i].at_ns);
        cited->last = octo_max_u64(cited->last, plan->lines[i].at_ns);
    }
}

/* What is kept of the operations. */
struct guess {
    bool faults;
    bool others;   /* that are not cited, up to the last cited one, */
    bool earlier;  /* also long before the first */
    uint32_t uses; /* Only parts are kept whose key so many cited operations use. */
};

static bool guess_try(struct min_search *search, const struct citations *cited, struct guess guess)
{
    const struct octo_plan *const best = &search->best;
    struct octo_plan plan;
    bool changed = !guess.faults;

    if ((!guess.faults && first_op(best) == 0) || !octo_plan_copy(&plan, best))
        return false;
    plan.count = guess.faults ? first_op(best) : 0;
    for (uint32_t i = first_op(best); i < best->count; i++) {
        struct octo_plan_line line = best->lines[i];
        const struct generated_op whole = op_at(best, i);
        struct generated_op op = whole;
        const bool near =
            line.at_ns <= cited->last && (guess.earlier || line.at_ns + MARGIN_NS >= cited->first);
        op.count = 0;
        for (uint32_t k = 0; k < whole.count && (is_cited(cited, &line) || (guess.others && near));
             k++) {
            if (key_uses(cited, 0, whole.parts[k].key) >= guess.uses)
                op.parts[op.count++] = whole.parts[k];
        }
        changed |= op.count < whole.count;
        if (op.count > 0 && (op.count == whole.count || op_line_write(&plan, &line, &op)))
            plan.lines[plan.count++] = line;
    }
    plan.count = changed ? plan.count : 0;
    return try(search, &plan, guess.faults ? 2 : 1);
}

octo_time_ns min_workload_guess(struct min_search *search)
{
    static const struct guess guesses[] = {
        {.uses = 2},
        {.faults = true, .uses = 2},
        {.faults = true},
        {.faults = true, .others = true, .uses = 1},
        {.faults = true, .others = true, .earlier = true, .uses = 1},
        {.faults = true, .others = true, .earlier = true},
    };
    struct citations cited = {.count = 0};
    const struct octo_watch watch = {.context = &cited, .line = citations_watch};
    struct octo_sim_result result;

    if (!min_run(&search->best, search->machine, UINT64_MAX, &watch, &result))
        return 0;
    citations_match(&cited, &search->best);
    for (size_t i = 0; i < sizeof guesses / sizeof guesses[0] && cited.key_count > 0; i++) {
        if (guess_try(search, &cited, guesses[i]))
            return cited.serves;
    }
    /* A failure that cites nothing, such as a crash, may need no operation. */
    struct octo_plan plan;
    if (plan_operations(&search->best) > 1 && octo_plan_copy(&plan, &search->best)) {
        plan.count = first_op(&plan) + 1;
        (void)try(search, &plan, 1);
    }
    return cited.serves;
}

/* ---- One change after another ---------------------------------------------------------------- */

static void operations_remove(struct min_search *search)
{
    const uint32_t first = first_op(&search->best);
    struct octo_plan plan;

    for (uint32_t size = plan_operations(&search->best) / 2; size > 0 && !min_stop;
         size = size == 1 ? 0 : (size + 1) / 2) {
        for (uint32_t to = search->best.count; to > first && !min_stop;) {
            const uint32_t from = to - (uint32_t)octo_min_u64(size, to - first);
            if (!octo_plan_copy(&plan, &search->best))
                return;
            lines_remove(&plan, from, to);
            (void)try(search, &plan, plan_operations(&plan) > 2 ? 3 : 1);
            to = from;
        }
    }
}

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

    for (uint32_t pair = 0; count > MERGE_ABOVE && count <= FEW && pair < count * count; pair++) {
        const uint32_t kept = first + pair / count, other = first + pair % count;
        struct generated_op op = op_at(&search->best, kept);
        const struct generated_op more = op_at(&search->best, other);
        if (kept == other || op.function != FUNCTION_TXN ||
            op.count + more.count > GENERATED_PARTS_MAX || !octo_plan_copy(&plan, &search->best))
            continue;
        memcpy(op.parts + op.count, more.parts, more.count * sizeof *op.parts);
        op.count += more.count;
        const bool written = op_line_write(&plan, &plan.lines[kept], &op);
        lines_remove(&plan, written ? other : 0, written ? other + 1 : plan.count);
        if (try(search, &plan, 2))
            return true;
    }
    return false;
}

/* The clients that have operations become the first ones, and the only ones. */
static void clients_remove(struct min_search *search)
{
    uint8_t actors[GENERATOR_CLIENTS_MAX] = {0};
    uint32_t used = 0;
    struct octo_plan plan;

    if (!octo_plan_copy(&plan, &search->best))
        return;
    for (uint32_t i = first_op(&plan); i < plan.count; i++) {
        uint8_t *const actor = &actors[op_line_client(&plan.lines[i])];
        *actor = *actor != 0 ? *actor : (uint8_t)(OCTO_ACTOR_CLIENT + ++used);
        plan.lines[i].key.actor = *actor;
    }
    uint64_t *const clients = &plan.options.tuning.engine_values[PROGRAMS_CLIENTS];
    plan.count = used < *clients ? plan.count : 0;
    *clients = used;
    (void)try(search, &plan, 2);
}

/* Without faults, nothing has to wait for them. */
void min_workload_sooner(struct min_search *search, octo_time_ns serves_ns)
{
    const octo_time_ns start = serves_ns + MARGIN_NS;
    struct octo_plan plan;

    if (search->best.count == 0 || first_op(&search->best) > 0 ||
        !octo_plan_copy(&plan, &search->best))
        return;
    const octo_time_ns shift = plan.lines[0].at_ns - octo_min_u64(plan.lines[0].at_ns, start);
    for (uint32_t i = 0; i < plan.count; i++)
        plan.lines[i].at_ns -= octo_min_u64(shift, plan.lines[i].at_ns);
    plan.quiet_ns = octo_min_u64(plan.quiet_ns, start);
    (void)try(search, &plan, 1);
}

void min_workload_shrink(struct min_search *search)
{
    do {
        operations_remove(search);
        parts_remove(search);
    } while (!min_stop && transactions_merge(search));
    clients_remove(search);
}
