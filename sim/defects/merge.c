#include "sim/defects/merging.h"

#include "sim/base/texts.h"
#include "sim/defects/marks.h"

#include <inttypes.h>

constexpr size_t MERGED_MOST = 128; /* With more keys, `merged` keeps only the latest merge's. */
/* A failure of another list is only counted if so many wait with its symptom. The second limit is
 * for one that an open defect seems to explain. */
constexpr uint64_t FAILURES_MOST = 32;
constexpr uint64_t DOUBTS_MOST = 8;

/* ---- The lists ------------------------------------------------------------------------------- */

static int source_order(const void *a, const void *b)
{
    return order(((const struct source *)a)->digest, ((const struct source *)b)->digest);
}

static void sources_choose(struct merge *merge, const struct defect_list *const *others,
                           size_t count)
{
    struct defect_list *const list = merge->list;
    const uint64_t own = list_digest(list);
    struct keys named = {};

    merge->sources = array_of(count + 1, sizeof *merge->sources);
    merge->sources[merge->source_count++] = (struct source){.list = list->baseline};
    for (size_t i = 0; i < count; i++) {
        const uint64_t digest = list_digest(others[i]);
        if (digest != own && keys_add(&named, digest) && !keys_have(&list->merged, digest))
            merge->sources[merge->source_count++] = (struct source){others[i], digest, nullptr};
        if (others[i]->shard.count != 0 && others[i]->fork.baseline != 0)
            (void)keys_add(&named, list_shard_id(others[i], others[i]->shard.number));
    }
    qsort(merge->sources + 1, merge->source_count - 1, sizeof *merge->sources, source_order);
    if (merge->source_count > 1 && list->merged.count + named.count > MERGED_MOST)
        keys_clear(&list->merged);
    if (merge->source_count > 1)
        keys_join(&list->merged, &named);
    keys_clear(&named);
}

/* A folder that a fork lacks may just not have been copied, so a fork dismisses nothing. */
static void removals_note(struct merge *merge, const struct source *source)
{
    const struct defect_list *const other = source->list;
    struct keys present = {};

    if (!is_fork(merge, source)) {
        keys_join(&merge->list->dismissed, &other->dismissed);
        return;
    }
    list_ids_add(other, &present);
    for (size_t i = 0; i < other->fork.inherited.count; i++) {
        const uint64_t id = other->fork.inherited.at[i];
        if (!keys_have(&present, id) && !keys_have(&other->dismissed, id))
            (void)keys_add(&merge->gone, id);
    }
    keys_clear(&present);
}

/* Lists that are no forks, and have begun with one seed, have their runs in common. */
static uint64_t runs_join(const struct merge *merge, bool undecided)
{
    uint64_t apart = 0, inherited = 0, added = 0;

    for (const struct source *one = merge->sources; one < merge->sources + merge->source_count;
         one++) {
        const struct defect_list *const list = one->list;
        const uint64_t runs = undecided ? list->undecided : list->runs;
        const uint64_t before = undecided ? list->fork.undecided : list->fork.runs;
        uint64_t shared = 0;
        if (is_fork(merge, one)) {
            inherited = octo_max_u64(inherited, before);
            added += runs - octo_min_u64(runs, before);
            continue;
        }
        for (const struct source *other = merge->sources; other < one; other++) {
            if (!is_fork(merge, other) && other->list->first_seed == list->first_seed)
                shared =
                    octo_max_u64(shared, undecided ? other->list->undecided : other->list->runs);
        }
        apart += runs - octo_min_u64(runs, shared);
    }
    return octo_max_u64(apart, inherited) + added;
}

static int lack_order(const struct evidence *a, const struct evidence *b)
{
    const struct evidence_item *const left = evidence_lack(a), *const right = evidence_lack(b);

    return left == nullptr || right == nullptr
               ? order(left != nullptr, right != nullptr)
               : ORDER_BY(order(left->kind, right->kind), strcmp(left->name, right->name));
}

/* A fork has searched with newer programs than the list. If forks differ, the merge must not be
 * greener than any of them. */
static int evidence_order(const struct merge *merge, const struct source *a, const struct source *b)
{
    const struct evidence *const left = &a->list->evidence, *const right = &b->list->evidence;

    return ORDER_BY(order(is_fork(merge, a), is_fork(merge, b)), lack_order(left, right),
                    order(left->count > 0, right->count > 0),
                    order(left->programs, right->programs));
}

/* Without a reference run, only the forks of one merge are taken to have had the same programs. So
 * a success in another list does not make up for a lack. */
static void evidence_merge(struct merge *merge)
{
    const struct source *const end = merge->sources + merge->source_count;
    const struct source *best = merge->sources;
    struct evidence *const evidence = &merge->list->evidence;

    for (const struct source *one = best + 1; one < end; one++)
        best = evidence_order(merge, one, best) > 0 ? one : best;
    evidence_clear(evidence);
    evidence->programs = best->list->evidence.programs;
    for (const struct source *one = merge->sources; one < end; one++) {
        const bool is_alike = is_fork(merge, best)
                                  ? is_fork(merge, one)
                                  : lack_order(&one->list->evidence, &best->list->evidence) == 0;
        if (one->list->evidence.programs == evidence->programs &&
            (evidence->programs != 0 || is_alike))
            evidence_join(evidence, &one->list->evidence);
    }
}

/* The next search begins after the last seed of any list, so it skips what slower shards have left.
 */
static void searches_join(struct merge *merge)
{
    struct defect_list *const list = merge->list;
    uint64_t first = UINT64_MAX, end = 0;

    for (size_t i = 0; i < merge->source_count; i++) {
        const struct defect_list *const other = merge->sources[i].list;
        if (other->runs > 0) {
            first = octo_min_u64(first, other->first_seed);
            end = octo_max_u64(end, list_seeds_end(other));
        }
        removals_note(merge, &merge->sources[i]);
    }
    list->first_seed = octo_min_u64(first, end);
    list->next_seed = list->seed_end = end;
    list->mixed = 0;
    list->runs = runs_join(merge, false);
    list->undecided = runs_join(merge, true);
    list->shard = (struct shard){};
    keys_clear(&list->fork.inherited);
    list->fork = (struct fork){};
}

/* ---- Failures that wait ---------------------------------------------------------------------- */

static int waiter_order(const void *left, const void *right)
{
    const struct waiter *const a = left, *const b = right;

    return ORDER_BY(strcmp(a->failure.run.symptom, b->failure.run.symptom),
                    order(b->is_recorded, a->is_recorded),
                    cause_is_milder(&b->failure.run, &a->failure.run) -
                        cause_is_milder(&a->failure.run, &b->failure.run),
                    order(a->id, b->id));
}

static void waiters_collect(struct merge *merge)
{
    struct keys taken = {};

    for (const struct source *source = merge->sources;
         source < merge->sources + merge->source_count; source++) {
        for (size_t i = 0; i < source->list->waiting_count; i++) {
            const struct failure *const failure = &source->list->waiting[i];
            const struct defect *const entry = list_entry(source->list, failure->run.symptom);
            const uint64_t id = failure_id(failure);
            const bool may_be_new =
                source == merge->sources || (is_fork(merge, source) && !failure->is_inherited);
            if (keys_have(&merge->gone, id) ||
                (!may_be_new && keys_have(&merge->list->dismissed, id)) || !keys_add(&taken, id))
                continue;
            merge->waiters =
                array_grown(merge->waiters, merge->waiter_count, sizeof *merge->waiters);
            merge->waiters[merge->waiter_count++] = (struct waiter){
                *failure, source, id, entry != nullptr && entry->seed == failure->seed};
        }
    }
    if (merge->waiter_count > 0)
        qsort(merge->waiters, merge->waiter_count, sizeof *merge->waiters, waiter_order);
    keys_clear(&taken);
}

/* Returns the number that a defect of a source has in the joined list, or 0. */
static uint64_t number_map(const struct source *source, uint64_t number)
{
    const size_t at = list_place(source->list, number);
    const struct group *const group =
        at < source->list->count && source->list->defects[at]->number == number ? source->groups[at]
                                                                                : nullptr;

    return group != nullptr ? group->leader->entry->number : 0;
}

static void waiters_take(const struct merge *merge)
{
    struct defect_list *const list = merge->list;

    for (size_t i = 0; i < merge->waiter_count; i++) {
        struct failure failure = merge->waiters[i].failure;
        const size_t before = list->waiting_count;
        const uint64_t rules = failure.steering.rules;
        failure.steering.rules = 0;
        failure.is_inherited = false;
        for (uint64_t rule = 1; rule < DEFECT_RULES_MAX; rule++) {
            const uint64_t number =
                (rules >> rule & 1) != 0 ? number_map(merge->waiters[i].source, rule) : 0;
            if (number != 0 && number < DEFECT_RULES_MAX)
                failure.steering.rules |= UINT64_C(1) << number;
        }
        list_take(list, &failure);
        if (list->waiting_count == before || merge->waiters[i].source == merge->sources)
            continue;
        struct defect *const entry = list_entry(list, failure.run.symptom);
        if (entry->runs - entry->unkept >
            (list_suspect(list, &failure) != nullptr ? DOUBTS_MOST : FAILURES_MOST)) {
            list_unwait(list, &list->waiting[before]);
            entry->unkept++;
        }
    }
}

/* ---- Entries --------------------------------------------------------------------------------- */

static const struct defect *numbered(const struct group *group)
{
    return (group->own != nullptr ? group->own : group->plan)->defect;
}

/* A folder of another list keeps its name only if that begins with the number, so none has two. */
static void entry_add(struct merge *merge, struct group *group, struct keys *folders,
                      uint64_t number)
{
    struct defect *const entry = group->entry = list_add(merge->list, number);
    const uint64_t given = entry->number;

    *entry = *group->plan->defect;
    entry->number = given;
    entry->story = entry->story != nullptr ? text_copy(entry->story) : nullptr;
    entry->work = (struct defect_work){.is_replayed = true};
    entry->origin = (struct origin){};
    entry->runs = 0;
    entry->samples = numbered(group)->samples;
    entry->first_seen = entry->last_seen = (struct sighting){};
    memcpy(entry->folder, numbered(group)->folder, sizeof entry->folder);
    if (given != numbered(group)->number)
        defect_folder_name(entry);
    while (!keys_add(folders, octo_hash(entry->folder, strlen(entry->folder), 0)))
        (void)snprintf(entry->folder, sizeof entry->folder, "%" PRIu64 "-%zu", given,
                       folders->count + strlen(entry->folder));
    if (group->plan->source == merge->sources)
        return;
    merge->copies.at = array_grown(merge->copies.at, merge->copies.count, sizeof *merge->copies.at);
    merge->copies.at[merge->copies.count++] =
        (struct merge_copy){group->plan->source->list, group->plan->defect, entry};
}

/* Each keeps its number if that is free, in the order of seniority. */
static void entries_add(struct merge *merge)
{
    struct keys folders = {};

    for (int pass = 0; pass < 2; pass++) {
        for (size_t i = 0; i < merge->group_count; i++) {
            struct group *const group = merge->sorted[i];
            const uint64_t number = numbered(group)->number;
            if (group->leader == group && group->entry == nullptr &&
                (pass == 1 || list_find(merge->list, number) == nullptr))
                entry_add(merge, group, &folders, pass == 0 ? number : 0);
        }
    }
    keys_clear(&folders);
}

/* On one day, a search that has run since the list was saved is the later one. */
static void sightings_take(struct defect *entry, const struct defect *from, bool is_later)
{
    const int last = strcmp(from->last_seen.date, entry->last_seen.date);

    if (from->first_seen.date[0] != '\0' &&
        (entry->first_seen.date[0] == '\0' ||
         strcmp(from->first_seen.date, entry->first_seen.date) < 0))
        entry->first_seen = from->first_seen;
    if (last > 0 || (last == 0 && is_later))
        entry->last_seen = from->last_seen;
}

static void counts_take(const struct merge *merge, const struct group *group)
{
    struct defect *const entry = group->leader->entry;
    uint64_t before = 0, added = 0;

    for (const struct view *view = group->views; view < group->end; view++) {
        const struct defect *const from = view->defect;
        const uint64_t inherited =
            is_fork(merge, view->source) ? octo_min_u64(from->origin.runs, from->runs) : from->runs;
        before = octo_max_u64(before, inherited);
        added += from->runs - inherited;
        entry->strays = octo_max_u64(entry->strays, from->strays);
        sightings_take(entry, from, is_fork(merge, view->source) && from->origin.is_tried);
    }
    entry->runs += waits(group->plan) && is_open(group) ? entry->unkept : before + added;
}

/* A defect that has joined another one brings only a mark that excuses it. */
static void triage_take(const struct group *group)
{
    struct defect *const entry = group->leader->entry;
    const struct triage *const triage = &group->triage->defect->triage;

    if (group->leader != group && (entry->triage.revision != 0 ||
                                   (triage->mark != MARK_KNOWN && triage->mark != MARK_DUPLICATE)))
        return;
    entry->triage = *triage;
    entry->triage.original = number_map(group->triage->source, triage->original);
    if (triage->mark == MARK_DUPLICATE &&
        (entry->triage.original == 0 || entry->triage.original == entry->number))
        mark_end(entry);
}

static bool programs_differ(const struct merge *merge, const struct group *group)
{
    const uint64_t chosen = group->state->defect->proof.programs;

    if (chosen == 0 && group->state->defect->state == DEFECT_UNDECIDED)
        return false;
    for (const struct view *view = group->views; view < group->end; view++) {
        const uint64_t programs = view->defect->proof.programs;
        if (view_counts(merge, group, view) && programs != 0 && programs != chosen)
            return true;
    }
    return false;
}

static void state_take(const struct merge *merge, const struct group *group)
{
    struct defect *const entry = group->entry;
    const struct defect *const from = group->state->defect;

    entry->state = from->state;
    entry->proof = from->proof;
    entry->is_listed = from->is_listed;
    entry->through = number_map(group->state->source, from->through);
    entry->has_stopped = from->has_stopped;
    if (group->plan->defect->state != from->state)
        memcpy(entry->note, from->note, sizeof entry->note);
    if (entry->state == DEFECT_RECURS) {
        defect_step(&entry->state, DEFECT_TWIN_GOES);
        entry->note[0] = '\0';
    }
    if (entry->state == DEFECT_OPEN ||
        (entry->triage.mark == MARK_FIXED && entry->state == DEFECT_FIXED))
        return;
    if (waits(group->plan)) {
        defect_step(&entry->state, DEFECT_COMMAND_BEGINS);
        defect_step(&entry->state, DEFECT_CANNOT_TELL);
    } else if (from->triage.mark == MARK_FIXED && entry->triage.mark != MARK_FIXED) {
        defect_step(&entry->state, DEFECT_COMMAND_BEGINS);
        entry->proof = (struct proof){};
    } else if (view_is_outdated(merge, group, group->state, true)) {
        defect_step(&entry->state, DEFECT_COMMAND_BEGINS);
    } else if (programs_differ(merge, group)) {
        defect_step(&entry->state, DEFECT_COMMAND_BEGINS);
        defect_step(&entry->state, DEFECT_PASSES);
        entry->proof = (struct proof){};
        (void)snprintf(entry->note, sizeof entry->note,
                       "its plan passes, but the lists have tried it with different programs");
    }
}

/* A fix has to hold against what is new in the other lists. */
static void fixes_review(const struct merge *merge)
{
    struct defect_list *const list = merge->list;

    for (size_t i = 0; i < merge->group_count; i++) {
        const struct group *const group = merge->sorted[i];
        if (group->entry != nullptr && !waits(group->plan))
            group->entry->work.is_spent = group->own != nullptr || group->is_inherited;
    }
    marks_excuse(list);
    waiters_take(merge);
    list_fixes_review(list);
    marks_apply(list);
    for (size_t i = 0; i < merge->group_count; i++) {
        const struct group *const group = merge->sorted[i];
        const enum defect_status before =
            group->own != nullptr ? defect_status(group->own->defect) : STATUS_FIXED;
        if (group->entry != nullptr)
            group->entry->is_new =
                defect_status(group->entry) == STATUS_OPEN && before != STATUS_OPEN &&
                before != STATUS_KNOWN &&
                (group->own != nullptr || !group->is_inherited || group->state->defect->is_new);
    }
}

/* An entry whose failures have all been explained has nothing left. */
static void entries_finish(struct merge *merge)
{
    struct defect_list *const list = merge->list;
    size_t kept = 0;

    for (size_t i = 0; i < merge->copies.count; i++) {
        if (!defect_is_empty(merge->copies.at[i].to))
            merge->copies.at[kept++] = merge->copies.at[i];
    }
    merge->copies.count = kept;
    for (size_t i = list->count; i-- > 0;) {
        list->defects[i]->work = (struct defect_work){};
        list->defects[i]->is_news = false;
        if (defect_is_empty(list->defects[i]))
            list_remove(list, list->defects[i]);
    }
}

struct merge_copies list_merge(struct defect_list *list, const struct defect_list *const *others,
                               size_t count)
{
    struct merge merge = {.list = list};

    list_baseline_set(list, list_copy(list));
    sources_choose(&merge, others, count);
    if (merge.source_count > 1) {
        list_entries_clear(list);
        evidence_merge(&merge);
        searches_join(&merge);
        waiters_collect(&merge);
        merge_group(&merge);
        entries_add(&merge);
        for (size_t i = 0; i < merge.group_count; i++) {
            triage_take(merge.sorted[i]);
            counts_take(&merge, merge.sorted[i]);
            if (merge.sorted[i]->entry != nullptr)
                state_take(&merge, merge.sorted[i]);
        }
        fixes_review(&merge);
        entries_finish(&merge);
    }
    for (size_t i = 0; i < merge.source_count; i++)
        free(merge.sources[i].groups);
    free(merge.sources);
    free(merge.views);
    free(merge.groups);
    free(merge.sorted);
    free(merge.waiters);
    keys_clear(&merge.gone);
    return merge.copies;
}
