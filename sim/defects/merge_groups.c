/* Which entries of the lists are one defect, and which of them gives it each part. */
#include "sim/defects/merging.h"

#include "sim/defects/marks.h"

/* ---- Groups ---------------------------------------------------------------------------------- */

static int identity_order(const struct view *a, const struct view *b)
{
    return waits(a) != waits(b) ? order(waits(a), waits(b))
           : waits(a)           ? strcmp(a->defect->cause.symptom, b->defect->cause.symptom)
                                : order(a->defect->id, b->defect->id);
}

static int view_order(const void *left, const void *right)
{
    const struct view *const a = left, *const b = right;

    return ORDER_BY(identity_order(a, b), (a->source > b->source) - (a->source < b->source),
                    order(a->defect->number, b->defect->number));
}

/* A fork that has found a dismissed defect again reports it, as any search does. */
static bool is_dismissed(const struct merge *merge, const struct view *view)
{
    const uint64_t id = is_fork(merge, view->source) ? view->defect->origin.id : view->defect->id;

    return view->source != merge->sources && keys_have(&merge->list->dismissed, id);
}

static void views_collect(struct merge *merge)
{
    for (struct source *source = merge->sources; source < merge->sources + merge->source_count;
         source++) {
        source->groups = array_of(source->list->count, sizeof(struct group *));
        for (size_t i = 0; i < source->list->count; i++) {
            merge->views = array_grown(merge->views, merge->view_count, sizeof *merge->views);
            merge->views[merge->view_count++] =
                (struct view){source->list->defects[i], source, &source->groups[i]};
        }
    }
    if (merge->view_count > 0)
        qsort(merge->views, merge->view_count, sizeof *merge->views, view_order);
}

bool view_is_outdated(const struct merge *merge, const struct group *group, const struct view *view,
                      bool by_any_fork)
{
    const struct defect *const defect = view->defect;

    if (is_fork(merge, view->source))
        return defect->origin.id == defect->id && !defect->origin.is_tried;
    for (const struct view *other = group->views; other < group->end; other++) {
        const struct origin *const origin = &other->defect->origin;
        if (is_fork(merge, other->source) && (origin->is_tried || by_any_fork) &&
            origin->id == defect->id && origin->state == defect->state &&
            origin->programs == defect->proof.programs &&
            other->source->list->fork.runs == view->source->list->runs)
            return true;
    }
    return false;
}

/* A failure outweighs everything. Otherwise, the view that has come furthest tells the most. */
static uint64_t state_rank(const struct view *view)
{
    const struct defect *const defect = view->defect;
    static const uint64_t ranks[DEFECT_STATES] = {
        [DEFECT_UNTRIED] = 0,  [DEFECT_PASSED] = 1, [DEFECT_RECURS] = 1, [DEFECT_UNDECIDED] = 2,
        [DEFECT_VERIFIED] = 3, [DEFECT_FIXED] = 4,  [DEFECT_OPEN] = 5};

    return 4 * (ranks[defect->state] * (DEFECT_AIMED_SEEDS + 1) +
                octo_min_u64(defect->proof.aimed, DEFECT_AIMED_SEEDS)) +
           2u * (defect->proof.resume[0] != '\0') + !list_shares(view->source->list, defect);
}

/* The marks `fixed` and `open` overrule the lists that did not have them. A fix that rests on a
 * mark goes with it. */
bool view_counts(const struct merge *merge, const struct group *group, const struct view *view)
{
    const struct triage *const triage = &group->triage->defect->triage;

    if (view->defect->triage.mark == MARK_FIXED && triage->mark != MARK_FIXED)
        return false;
    return view->defect->state != DEFECT_UNTRIED && !view_is_outdated(merge, group, view, false) &&
           (view->defect->triage.revision == triage->revision ||
            (triage->mark != MARK_FIXED && triage->mark != MARK_OPEN));
}

/* The shard whose share a defect is has gone on from the baseline's plan. */
static uint64_t plan_rank(const struct merge *merge, const struct group *group,
                          const struct view *view)
{
    const struct defect *const defect = view->defect;
    const bool is_owner =
        is_fork(merge, view->source) && defect->origin.is_tried &&
        !list_shares(view->source->list, defect) &&
        (group->own == nullptr || view_is_outdated(merge, group, group->own, false));

    if (view == group->own && (defect->has_passed || defect->triage.mark != MARK_NONE))
        return UINT64_MAX;
    return 8u * defect->stage + 4u * is_owner + 2u * !defect->lacks_extras + (view == group->own);
}

static void defect_views_choose(const struct merge *merge, struct group *group)
{
    group->plan = group->views;
    for (const struct view *view = group->views; view < group->end; view++) {
        if (view_counts(merge, group, view) &&
            (group->state == nullptr || state_rank(view) > state_rank(group->state)))
            group->state = view;
        if (plan_rank(merge, group, view) > plan_rank(merge, group, group->plan))
            group->plan = view;
    }
    if (group->state == nullptr)
        group->state = group->plan;
    if (group->state->defect->state != DEFECT_OPEN)
        group->plan = group->state;
}

/* Says whether the run of a waiting entry's plan still waits. */
static bool has_waiter(const struct merge *merge, const struct defect *entry)
{
    size_t at = 0;

    BINARY_SEARCH(at, merge->waiter_count,
                  strcmp(merge->waiters[at].failure.run.symptom, entry->cause.symptom) >= 0);
    for (; at < merge->waiter_count &&
           strcmp(merge->waiters[at].failure.run.symptom, entry->cause.symptom) == 0;
         at++) {
        if (merge->waiters[at].failure.seed == entry->seed)
            return true;
    }
    return false;
}

/* An entry whose failures no longer fail stays, because that shows no fix. The list's own entry
 * leaves its number to the defect that its plan has become. */
static void waiting_views_choose(const struct merge *merge, struct group *group)
{
    const struct view *undecided = nullptr;

    for (const struct view *view = group->end; view-- > group->views;) {
        const struct defect *const entry = view->defect;
        if (is_dismissed(merge, view))
            continue;
        if (entry->state == DEFECT_OPEN && has_waiter(merge, entry) &&
            (group->plan == nullptr || entry->has_plan >= group->plan->defect->has_plan))
            group->plan = view;
        if (entry->state != DEFECT_OPEN &&
            (entry->origin.is_tried || !keys_have(&merge->gone, entry->id)))
            undecided = view;
    }
    if (group->own != nullptr && keys_have(&merge->gone, group->own->defect->id) &&
        !has_waiter(merge, group->own->defect))
        group->own = nullptr;
    group->plan = group->plan != nullptr ? group->plan
                  : undecided != nullptr ? undecided
                                         : group->own;
    group->state = group->plan;
    group->triage = group->own != nullptr ? group->own : group->plan;
    group->is_inherited = group->plan != nullptr && group->plan->defect->origin.id != 0;
}

/* A fork has joined the defect to another one. */
static bool has_joined(const struct merge *merge, const struct group *group)
{
    const struct defect *const defect = group->views->defect;

    return keys_have(&merge->gone, defect->id) && defect->state == DEFECT_OPEN &&
           !defect->has_passed && !mark_holds(group->views->source->list, defect);
}

static uint64_t triage_rank(const struct view *view, const struct group *group)
{
    const struct triage *const triage = &view->defect->triage;

    return 4 * triage->revision + 2u * (view == group->own) + (triage->mark != MARK_NONE);
}

/* A fork may have examined the failure that the user has marked in the meantime. */
static void triage_inherit(const struct merge *merge, struct group *group)
{
    const struct defect *const defect = group->plan->defect;
    const struct defect *const entry = list_entry(merge->sources->list, defect->cause.symptom);

    if (group->own != nullptr || entry == nullptr || entry->seed != defect->seed ||
        entry->triage.revision <= group->triage->defect->triage.revision)
        return;
    const struct view key = {entry, merge->sources, nullptr};
    group->triage = bsearch(&key, merge->views, merge->view_count, sizeof key, view_order);
}

/* Returns false if the group gets no entry. */
static bool group_fill(const struct merge *merge, struct group *group)
{
    bool stays = false;

    group->own = group->views->source == merge->sources ? group->views : nullptr;
    group->triage = group->views;
    group->leader = group;
    if (waits(group->views)) {
        waiting_views_choose(merge, group);
        return group->plan != nullptr;
    }
    for (const struct view *view = group->views; view < group->end; view++) {
        stays |= !is_dismissed(merge, view);
        group->is_inherited |= view->defect->origin.id != 0;
        if (triage_rank(view, group) > triage_rank(group->triage, group))
            group->triage = view;
    }
    defect_views_choose(merge, group);
    triage_inherit(merge, group);
    return stays && !has_joined(merge, group);
}

static void groups_make(struct merge *merge)
{
    const struct view *const end = merge->views + merge->view_count;

    merge->groups = array_of(merge->view_count, sizeof *merge->groups);
    merge->sorted = array_of(merge->view_count, sizeof(struct group *));
    for (const struct view *view = merge->views; view < end;) {
        struct group *const group = &merge->groups[merge->group_count];
        *group = (struct group){.views = view};
        while (view < end && identity_order(view, group->views) == 0)
            view++;
        group->end = view;
        if (!group_fill(merge, group))
            continue;
        for (const struct view *member = group->views; member < group->end; member++)
            *member->group = group;
        merge->sorted[merge->group_count++] = group;
    }
}

/* ---- Groups with one cause ------------------------------------------------------------------- */

/* Those that have a number go first, and then those with the narrowest cause and the best plan. */
static int seniority_order(const void *left, const void *right)
{
    const struct group *const a = *(struct group *const *)left, *const b =
                                                                    *(struct group *const *)right;
    const struct defect *const x = a->plan->defect, *const y = b->plan->defect;

    return ORDER_BY(order(b->own != nullptr, a->own != nullptr),
                    order(b->is_inherited, a->is_inherited), order(is_open(b), is_open(a)),
                    order(y->stage, x->stage),
                    order(2 * y->failed >= y->tries, 2 * x->failed >= x->tries),
                    order(x->cause.place_count, y->cause.place_count),
                    order(x->cause.fault_count, y->cause.fault_count), order(x->number, y->number),
                    (a > b) - (a < b));
}

/* Two entries of one list stay two. The exception is a failure that got its own entry only because
 * the plan of its defect passed there. */
static bool is_kept_apart(const struct group *group, const struct group *leader)
{
    const struct source *const source = group->plan->source;

    for (size_t i = 0; i < source->list->count; i++) {
        if (source->groups[i] != nullptr && source->groups[i]->leader == leader &&
            (group->is_inherited || !is_open(group) ||
             source->list->defects[i]->state == DEFECT_OPEN))
            return true;
    }
    return false;
}

/* A plan that fails never joins one that passes, because that is a regression test. */
static bool may_join(const struct group *group, const struct group *leader)
{
    return (is_open(leader) || !is_open(group)) &&
           cause_is_same(&leader->plan->defect->cause, &group->plan->defect->cause) &&
           !is_kept_apart(group, leader);
}

/* Two causes that have lost something are the same only if they share a file. So such a leader is
 * on the shelf of each of its files, and any other on the shelf "lossless". All are on "all" too.
 * This writes the keys of the shelves on which a cause is kept, or else of those that may have its
 * leader, and returns their number. */
static size_t shelves_of(const struct cause *cause, bool keeps, uint64_t keys[CAUSE_PLACES_MAX + 1])
{
    const uint64_t all = octo_hash(cause->symptom, strlen(cause->symptom), 0), lossless = all + 1;
    bool has_lost = false;

    for (uint32_t i = 0; i < cause->place_count; i++) {
        keys[1 + i] = octo_hash(cause->places[i].files, strlen(cause->places[i].files), all);
        has_lost |= cause->places[i].harm == PLACE_LOST;
    }
    keys[0] = has_lost && !keeps ? lossless : all;
    if (has_lost)
        return 1 + cause->place_count;
    keys[1] = lossless;
    return keeps ? 2 : 1;
}

/* A shelf has the places of leaders in `sorted`. A group joins the most senior one that it may. */
static void groups_join(struct merge *merge)
{
    const size_t count = merge->group_count;
    struct keys *const shelves = array_of(count, sizeof *shelves);
    uint64_t keys[CAUSE_PLACES_MAX + 1];

    qsort(merge->sorted, count, sizeof(struct group *), seniority_order);
    for (size_t i = 0; i < count; i++) {
        struct group *const group = merge->sorted[i];
        const struct cause *const cause = &group->plan->defect->cause;
        size_t leader = i;
        if (waits(group->plan))
            continue;
        for (size_t n = group->own == nullptr ? shelves_of(cause, false, keys) : 0; n-- > 0;) {
            const struct keys *const shelf = &shelves[keys[n] % count];
            for (size_t k = 0; k < shelf->count && shelf->at[k] < leader; k++)
                leader = may_join(group, merge->sorted[shelf->at[k]]) ? shelf->at[k] : leader;
        }
        group->leader = merge->sorted[leader];
        for (size_t n = leader == i ? shelves_of(cause, true, keys) : 0; n-- > 0;)
            (void)keys_add(&shelves[keys[n] % count], i);
    }
    for (size_t i = 0; i < count; i++)
        keys_clear(&shelves[i]);
    free(shelves);
}

void merge_group(struct merge *merge)
{
    views_collect(merge);
    groups_make(merge);
    groups_join(merge);
}
