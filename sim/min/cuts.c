/* Removes faults and operations from a plan of programs, in as few replays as possible.
 *
 * Each line has a chance of being needed, which is higher near the operations that the verdict
 * cites. Each candidate lacks the set of lines with the highest expected gain for the cost of its
 * replay. A set whose removal has lost the failure probably holds a needed line, so the next
 * candidates take only a part of it.
 *
 * A chance is kept as a *risk* r, because risks add up: no line of a set is needed with the chance
 * exp(-r), where r is their sum. All numbers are in units of 1 / ONE. */
#include "sim/min/follow.h"

#include <stdlib.h>

#define ONE           (UINT64_C(1) << 28)
#define PERCENT(n)    (ONE * (n) / 100)
#define RISK_MOST     PERCENT(90) /* of one line */
#define RISK_OF_ANY   PERCENT(16) /* Any change shifts the timing, which may lose the failure. */
#define SURPRISES_MAX 64u
#define CHANCE_LEAST  PERCENT(10) /* No candidate with a lower chance is tried. */

/* The risk and the worth of a kind are divided among the lines that it has left. */
enum kind { KIND_LARGE, KIND_SMALL, KIND_EARLY, KIND_CITED, KIND_OPERATION, CUT_KINDS };
static const struct {
    uint64_t risk, worth;
} kinds[CUT_KINDS] = {
    [KIND_LARGE] = {PERCENT(150), 3 * ONE}, [KIND_SMALL] = {PERCENT(25), 2 * ONE},
    [KIND_EARLY] = {PERCENT(60), ONE}, /* Without these, the cluster may have another leader. */
    [KIND_CITED] = {PERCENT(300), 3 * ONE}, [KIND_OPERATION] = {PERCENT(120), 3 * ONE},
};

struct suspect {
    uint32_t number; /* among the lines that may be cut */
    enum kind kind;
    octo_time_ns at;
    uint64_t nearness, risk, worth;
    uint64_t rank; /* The lowest goes first. */
};

/* A set of lines without which the failure was lost. */
struct loss {
    bool *has;  /* by number */
    bool fresh; /* The plan has not changed since. */
    uint32_t size, left;
    uint64_t risk, risk_left; /* What is `left` is not in the candidate. */
};

struct cuts {
    struct min_search *search;
    struct suspect *suspects;
    uint32_t count, operations;
    bool with_operations;
    struct loss *losses;
    uint32_t loss_count;
    uint32_t surprises[CUT_KINDS]; /* Each adds half to the risk of its kind. */
    bool *chosen, *taken;          /* by number */
    octo_u128 value;               /* of `chosen` */
};

static void *allocate(size_t count, size_t size)
{
    void *const memory = calloc(count + 1, size);

    octo_assert(memory != NULL);
    return memory;
}

/* This is exp(-risk), as (1 - risk / 256) ^ 256. */
static uint64_t chance_of(uint64_t risk)
{
    uint64_t chance = ONE - octo_min_u64(ONE, risk / 256);

    for (uint32_t i = 0; i < 8; i++)
        chance = chance * chance / ONE;
    return chance;
}

static uint64_t loss_chance(uint64_t risk)
{
    return ONE - chance_of(RISK_OF_ANY + risk);
}

/* ---- Suspects -------------------------------------------------------------------------------- */

static bool is_operation(const struct suspect *suspect)
{
    return suspect->kind >= KIND_CITED;
}

/* This halves at a distance of `unit` from an interval. */
static uint64_t nearness_to(octo_time_ns at, octo_time_ns from, octo_time_ns to, octo_time_ns unit)
{
    const octo_time_ns distance = at < from ? from - at : at > to ? at - to : 0;

    return 1 + 4096 * unit / (unit + distance);
}

/* A fault matters while it lasts. Without citations, the latest ones are the most suspect. */
static uint64_t fault_nearness(const struct min_search *search, const struct octo_plan_line *line)
{
    const struct min_citations *const cited = &search->cited;
    const octo_time_ns end = min_line_end(line);
    uint64_t nearness =
        cited->count > 0 ? 0 : nearness_to(search->cost.ns, line->at_ns, end, 4 * OCTO_SECOND);

    for (uint32_t i = 0; i < cited->count; i++)
        nearness = octo_max_u64(nearness,
                                nearness_to(cited->items[i].began, line->at_ns, end, OCTO_SECOND));
    return nearness;
}

static uint64_t operation_nearness(const struct min_search *search,
                                   const struct octo_plan_line *line)
{
    const struct min_citations *const cited = &search->cited;
    uint64_t nearness =
        cited->count > 0 ? 0
                         : nearness_to(line->at_ns, search->cost.ns, OCTO_NEVER, 4 * OCTO_SECOND);

    for (uint32_t i = 0; i < cited->count; i++) {
        const octo_time_ns began = cited->items[i].began;
        nearness = octo_max_u64(nearness, nearness_to(line->at_ns, began, began, OCTO_SECOND / 8));
    }
    return nearness * min_operation_relevance(search, line);
}

static struct suspect suspect_of(const struct min_search *search, const struct octo_plan_line *line)
{
    struct suspect suspect = {.at = line->at_ns, .nearness = 1};

    if (line->key.purpose == OCTO_PLAN_OP) {
        suspect.kind = min_citations_of(&search->cited, line) > 0 ? KIND_CITED : KIND_OPERATION;
        suspect.nearness = suspect.kind == KIND_CITED ? min_operation_relevance(search, line)
                                                      : operation_nearness(search, line);
    } else if (min_is_small(line)) {
        suspect.kind = line->at_ns <= min_start_end(search) ? KIND_EARLY : KIND_SMALL;
    } else {
        suspect.kind = KIND_LARGE;
        suspect.nearness = fault_nearness(search, line);
    }
    return suspect;
}

/* Operations are worth less once they are few and the faults are not, and the other way round. */
static void suspects_weigh(struct cuts *cuts)
{
    uint64_t nearness[CUT_KINDS] = {0}, counts[CUT_KINDS] = {0};

    for (const struct suspect *one = cuts->suspects; one < cuts->suspects + cuts->count; one++) {
        nearness[one->kind] += one->nearness;
        counts[one->kind]++;
    }
    cuts->operations = (uint32_t)(counts[KIND_CITED] + counts[KIND_OPERATION]);
    for (struct suspect *one = cuts->suspects; one < cuts->suspects + cuts->count; one++) {
        const bool few = is_operation(one) ? cuts->operations <= MIN_SHORT_OPERATIONS
                                           : cuts->count - cuts->operations <= MIN_SHORT_LINES;
        one->risk =
            1 + octo_min_u64(RISK_MOST, kinds[one->kind].risk * (2 + cuts->surprises[one->kind]) /
                                            2 * one->nearness / nearness[one->kind]);
        one->worth = kinds[one->kind].worth / (few ? 4 : 1) /
                     (is_operation(one) ? cuts->operations : counts[one->kind]);
        one->rank = one->risk * 4096 / one->worth + 1;
    }
}

/* ---- Losses ---------------------------------------------------------------------------------- */

static bool is_within(const struct cuts *cuts, const struct loss *inner, const struct loss *outer)
{
    bool within = inner->size > 0 && inner->size < outer->size;

    for (uint32_t i = 0; within && i < cuts->count; i++)
        within = !inner->has[i] || outer->has[i];
    return within;
}

/* A loss says nothing more if a smaller one explains it. The others make their lines suspect. */
static void losses_weigh(struct cuts *cuts)
{
    struct loss *const losses = cuts->losses;

    for (struct loss *loss = losses; loss < losses + cuts->loss_count; loss++) {
        loss->risk = loss->size = 0;
        for (uint32_t i = 0; i < cuts->count; i++) {
            loss->size += loss->has[i];
            loss->risk += loss->has[i] ? cuts->suspects[i].risk : 0;
        }
    }
    for (uint32_t i = cuts->loss_count; i-- > 0;) {
        bool explained = losses[i].size == 0;
        for (uint32_t k = 0; k < cuts->loss_count && !explained; k++)
            explained =
                (losses[k].fresh || !losses[i].fresh) && is_within(cuts, &losses[k], &losses[i]);
        if (explained) {
            free(losses[i].has);
            losses[i] = losses[--cuts->loss_count];
        }
    }
    for (const struct loss *loss = losses; loss < losses + cuts->loss_count; loss++) {
        const uint64_t chance = loss_chance(loss->risk);
        for (struct suspect *one = cuts->suspects; one < cuts->suspects + cuts->count; one++) {
            if (loss->has[one->number])
                one->rank = octo_min_u64(one->rank, UINT32_MAX) * ONE / chance;
        }
    }
}

/* ---- Choosing -------------------------------------------------------------------------------- */

static int by_time(const void *left, const void *right)
{
    const struct suspect *const a = left, *const b = right;

    if (a->at != b->at)
        return a->at > b->at ? -1 : 1;
    return a->number > b->number ? -1 : a->number < b->number;
}

static int by_rank(const void *left, const void *right)
{
    const struct suspect *const a = left, *const b = right;

    return a->rank != b->rank ? (a->rank < b->rank ? -1 : 1) : by_time(left, right);
}

/* A replay begins at a checkpoint before its first change, unless that is in the start. */
static uint64_t cost_from(const struct min_search *search, octo_time_ns first)
{
    const octo_time_ns end = search->cost.ns;

    return 1 + end - octo_min_u64(first, end) + (first <= min_start_end(search) ? end : end / 4);
}

/* Returns the chance of the candidate with one more line, and this risk. By Bayes' rule, it falls
 * with the chance that the rest of a lost set explains the loss. */
static uint64_t chance_with(const struct cuts *cuts, const struct suspect *suspect, uint64_t risk)
{
    uint64_t chance = chance_of(RISK_OF_ANY + risk);

    for (const struct loss *loss = cuts->losses; loss < cuts->losses + cuts->loss_count; loss++) {
        const bool has = loss->has[suspect->number];
        if (has && loss->fresh && loss->left == 1)
            return 0;
        if (has || loss->left < loss->size)
            chance = chance * loss_chance(loss->risk_left - (has ? suspect->risk : 0)) /
                     loss_chance(loss->risk);
    }
    return chance;
}

static void losses_take(struct cuts *cuts, const struct suspect *suspect)
{
    for (struct loss *loss = cuts->losses; loss < cuts->losses + cuts->loss_count; loss++) {
        loss->left -= loss->has[suspect->number];
        loss->risk_left -= loss->has[suspect->number] ? suspect->risk : 0;
    }
}

/* Chooses the first lines in this order, if they promise more than the choice so far. It passes
 * over those that are almost surely needed. A plan without operations would have them generated
 * again. */
static void choose(struct cuts *cuts, int (*order)(const void *, const void *))
{
    struct suspect *const sorted = allocate(cuts->count, sizeof *sorted);
    uint32_t operations = cuts->operations, best = 0;
    uint64_t risk = 0, worth = 0, chance = ONE;
    octo_time_ns first = OCTO_NEVER;

    qsort(memcpy(sorted, cuts->suspects, cuts->count * sizeof *sorted), cuts->count, sizeof *sorted,
          order);
    for (struct loss *loss = cuts->losses; loss < cuts->losses + cuts->loss_count; loss++) {
        loss->left = loss->size;
        loss->risk_left = loss->risk;
    }
    for (uint32_t i = 0; i < cuts->count; i++) {
        const struct suspect *const one = &sorted[i];
        const uint64_t next = chance_with(cuts, one, risk + one->risk);
        cuts->taken[i] =
            next > chance * CHANCE_LEAST / ONE && (!is_operation(one) || operations > 1);
        if (!cuts->taken[i])
            continue;
        operations -= is_operation(one);
        risk += one->risk;
        worth += one->worth;
        first = octo_min_u64(first, one->at);
        chance = next;
        losses_take(cuts, one);
        const octo_u128 value = (octo_u128)worth * chance * ONE / cost_from(cuts->search, first);
        if (chance >= CHANCE_LEAST && value > cuts->value) {
            cuts->value = value;
            best = i + 1;
        }
    }
    for (uint32_t i = 0; best > 0 && i < cuts->count; i++)
        cuts->chosen[sorted[i].number] = i < best && cuts->taken[i];
    free(sorted);
}

/* ---- Trying ---------------------------------------------------------------------------------- */

/* Returns the index of the line that has been shown to be needed, or the count. */
static uint32_t cuts_spared(const struct min_search *search)
{
    const struct octo_plan *const best = &search->best;

    for (uint32_t i = 0; search->is_examined && min_lines(best) == 1 && i < best->count; i++) {
        if (plan_line_may_float(&best->lines[i]))
            return i;
    }
    return min_last_fault(best);
}

/* Waits and the outcomes of a power loss go with their fault. */
static bool is_suspect(const struct cuts *cuts, uint32_t index, uint32_t last_fault)
{
    const struct octo_plan_line *const line = &cuts->search->best.lines[index];

    return min_is_operation(line) ? cuts->with_operations
                                  : index != last_fault && !min_is_luck(line) &&
                                        !plan_line_is_wait(line) && !plan_is_outcome(line);
}

static bool chosen_try(const struct cuts *cuts)
{
    const struct octo_plan *const best = &cuts->search->best;
    const uint32_t last = cuts_spared(cuts->search);
    struct octo_plan plan = min_plan_copy(best);
    bool *const goes = allocate(best->count, sizeof *goes); /* by the number of a fault */
    uint32_t faults = 0;

    plan.count = 0;
    for (uint32_t i = 0, number = 0; i < best->count; i++) {
        const bool chosen = is_suspect(cuts, i, last) && cuts->chosen[number++];
        if (min_is_fault(&best->lines[i]))
            goes[faults++] = chosen;
        if (!chosen || min_is_fault(&best->lines[i]))
            plan.lines[plan.count++] = best->lines[i];
    }
    while (faults-- > 0) {
        if (goes[faults])
            min_fault_remove(&plan, min_fault_at(&plan, faults));
    }
    free(goes);
    return min_try(cuts->search, &plan, MIN_ORDERS, "deleting");
}

/* If a kind keeps losing the failure, more of its lines are needed than usual. */
static void surprise_note(struct cuts *cuts, bool taken)
{
    uint64_t risks[CUT_KINDS] = {0};
    enum kind riskiest = KIND_LARGE;

    for (uint32_t i = 0; i < cuts->count; i++)
        risks[cuts->suspects[i].kind] += cuts->chosen[i] ? cuts->suspects[i].risk : 0;
    for (enum kind kind = KIND_LARGE; kind < CUT_KINDS; kind++)
        riskiest = risks[kind] > risks[riskiest] ? kind : riskiest;
    if (taken)
        cuts->surprises[riskiest] /= 2;
    else if (cuts->surprises[riskiest] < SURPRISES_MAX)
        cuts->surprises[riskiest]++;
}

static void chosen_remove(struct cuts *cuts)
{
    uint32_t kept = 0;

    for (uint32_t i = 0; i < cuts->count; i++) {
        if (cuts->chosen[i])
            continue;
        for (uint32_t k = 0; k < cuts->loss_count; k++)
            cuts->losses[k].has[kept] = cuts->losses[k].has[i];
        cuts->suspects[kept] = cuts->suspects[i];
        cuts->suspects[kept].number = kept;
        kept++;
    }
    cuts->count = kept;
    for (uint32_t k = 0; k < cuts->loss_count; k++)
        cuts->losses[k].fresh = false;
}

static void chosen_lose(struct cuts *cuts)
{
    cuts->losses = realloc(cuts->losses, (cuts->loss_count + 1) * sizeof *cuts->losses);
    octo_assert(cuts->losses != NULL);
    cuts->losses[cuts->loss_count++] = (struct loss){.has = cuts->chosen, .fresh = true};
    cuts->chosen = allocate(cuts->count, sizeof *cuts->chosen);
}

void min_cuts(struct min_search *search, bool operations)
{
    const uint32_t last = cuts_spared(search);
    const struct octo_plan *const best = &search->best;
    struct cuts cuts = {.search = search,
                        .with_operations = operations,
                        .suspects = allocate(best->count, sizeof *cuts.suspects),
                        .losses = allocate(0, sizeof *cuts.losses),
                        .chosen = allocate(best->count, sizeof *cuts.chosen),
                        .taken = allocate(best->count, sizeof *cuts.taken)};

    for (uint32_t i = 0; i < best->count; i++) {
        if (!is_suspect(&cuts, i, last))
            continue;
        cuts.suspects[cuts.count] = suspect_of(search, &best->lines[i]);
        cuts.suspects[cuts.count].number = cuts.count;
        cuts.count++;
    }
    while (!min_stop && !min_effort_is_spent(search)) {
        suspects_weigh(&cuts);
        losses_weigh(&cuts);
        cuts.value = 0;
        choose(&cuts, by_rank);
        choose(&cuts, by_time);
        if (cuts.value == 0)
            break;
        const bool taken = chosen_try(&cuts);
        surprise_note(&cuts, taken);
        (taken ? chosen_remove : chosen_lose)(&cuts);
    }
    for (uint32_t i = 0; i < cuts.loss_count; i++)
        free(cuts.losses[i].has);
    free(cuts.losses);
    free(cuts.taken);
    free(cuts.chosen);
    free(cuts.suspects);
}
