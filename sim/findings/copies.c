/* Reads the lists of other folders, and copies their files as sim/defects/merge.h decides. */
#include "sim/findings/copies.h"

#include "common/command/command.h"
#include "sim/base/host_memory.h"
#include "sim/defects/merge.h"

#include <inttypes.h>
#include <unistd.h>

constexpr uint32_t MISSING_NAMED_MOST = 64;

struct other {
    struct defect_list list; /* It is the first member, so a list leads to its folder. */
    struct findings_folder folder;
};

static const struct findings_folder *folder_of(const struct defect_list *list)
{
    return &((const struct other *)list)->folder;
}

static void plans_copy(struct findings_folder *folder, const struct defect_list *list,
                       const struct findings_folder *from)
{
    for (size_t i = 0; i < list->waiting_count; i++) {
        if (list->waiting[i].plan != 0)
            folder_waiting_copy(folder, from, list->waiting[i].plan);
    }
}

/* ---- Baselines ------------------------------------------------------------------------------- */

/* The folders of the former entries may get other names, so their files take a way through .work.
 */
static struct merge_copies former_join(struct findings_folder *folder, struct defect_list *list,
                                       const struct defect_list *former)
{
    const struct merge_copies copies =
        list_merge(list, &former, former->runs > 0 || former->count > 0);
    const struct defect_list *const baseline = list->baseline;

    for (size_t i = 0; i < copies.count; i++)
        folder_defect_copy(folder, (struct defect_files){folder, copies.at[i].from, .aside = false},
                           (struct defect_files){folder, copies.at[i].to, .aside = true});
    for (size_t i = 0; i < former->count; i++)
        folder_defect_remove(folder, former->defects[i]);
    /* All shards of a night must begin at one seed. */
    list->first_seed = baseline->first_seed;
    list->next_seed = baseline->next_seed;
    list->seed_end = baseline->seed_end;
    list->mixed = baseline->mixed;
    list->shard = baseline->shard;
    return copies;
}

static void fork_begin(struct findings_folder *folder, struct defect_list *list,
                       const struct other *baseline)
{
    struct defect_list former = *list, *const copy = list_copy(&baseline->list);
    struct keys moved = {};

    *list = *copy;
    free(copy);
    const struct merge_copies copies = former_join(folder, list, &former);
    list_fork(list, true);
    for (size_t i = 0; i < copies.count; i++)
        (void)keys_add(&moved, copies.at[i].to->number);
    for (size_t i = 0; i < list->count; i++) {
        const struct defect *const defect = list->defects[i];
        const struct defect *const old = list_find(&baseline->list, defect->number);
        const struct defect_files to = {folder, defect, .aside = false};
        if (keys_have(&moved, defect->number))
            folder_defect_copy(folder, (struct defect_files){folder, defect, .aside = true}, to);
        else if (old != nullptr)
            folder_defect_copy(folder, (struct defect_files){&baseline->folder, old, false}, to);
    }
    plans_copy(folder, list, &baseline->folder);
    keys_clear(&moved);
    free(copies.at);
    list_free(&former);
}

/* The first night has no list yet. */
static bool baseline_load(const struct findings_start *start, struct other *baseline)
{
    const char *const path = baseline->folder.path;

    if (start->is_shard && !start->only_new && access(path, F_OK) != 0) {
        octo_complain_as(baseline->folder.teller,
                         "note: the baseline '%.300s' does not exist, so the list is empty", path);
        (void)snprintf(baseline->list.scenario, sizeof baseline->list.scenario, "%s",
                       start->scenario);
        return true;
    }
    return folder_load(&baseline->folder, start->scenario, &baseline->list) != FOLDER_REFUSED;
}

/* Only the baseline can dismiss one of its defects. */
bool copies_open(struct findings_folder *folder, const struct findings_start *start,
                 struct defect_list *list)
{
    struct other baseline = {.folder = {start->baseline, .teller = folder->teller}};

    if (start->baseline != nullptr && command_same_file(start->baseline, folder->path)) {
        octo_complain_as(folder->teller, "--baseline leaves its folder alone, so --findings needs "
                                         "another one");
        return false;
    }
    const bool is_open = (start->baseline == nullptr || baseline_load(start, &baseline)) &&
                         folder_open(folder, start->scenario, list);
    if (is_open && start->baseline != nullptr) {
        if (list->fork.baseline != list_digest(&baseline.list) ||
            list->dismissed.count != baseline.list.dismissed.count)
            fork_begin(folder, list, &baseline);
        list_baseline_set(list, list_copy(&baseline.list));
        folder->has_stray |= baseline.folder.has_stray;
    } else if (is_open) {
        list_baseline_set(list, list_copy(list));
        if (start->is_shard)
            list_fork(list, false);
    }
    if (is_open) {
        list->only_new = start->only_new;
        list->today = sighting_today();
        folder_state_put(folder, list);
    }
    list_free(&baseline.list);
    return is_open;
}

/* ---- Merges ---------------------------------------------------------------------------------- */

/* Returns how many shards are missing, and names them unless `teller` is NULL. */
static uint64_t missing_count(const struct other *others, size_t count, const struct keys *merged,
                              const char *teller)
{
    struct keys present = {}, searches = {};
    uint64_t missing = 0;

    for (const struct other *one = others; one < others + count; one++)
        (void)keys_add(&present, list_shard_id(&one->list, one->list.shard.number));
    for (const struct other *one = others; one < others + count; one++) {
        if (!keys_add(&searches, list_shard_id(&one->list, 0)))
            continue;
        for (uint32_t number = 1; number <= one->list.shard.count; number++) {
            const uint64_t id = list_shard_id(&one->list, number);
            if (!keys_have(&present, id) && !keys_have(merged, id) &&
                missing++ < MISSING_NAMED_MOST && teller != nullptr)
                octo_complain_as(teller, "the shard %u/%u is missing", number,
                                 one->list.shard.count);
        }
    }
    if (missing > MISSING_NAMED_MOST && teller != nullptr)
        octo_complain_as(teller, "%" PRIu64 " more shards are missing",
                         missing - MISSING_NAMED_MOST);
    keys_clear(&present);
    keys_clear(&searches);
    return missing;
}

/* A shard that was killed early has left no list. Any other name without one is a mistake. */
static bool others_load(struct other *others, size_t *count, const char *const *paths,
                        const char *teller)
{
    const size_t named = *count;
    const char *lacking = nullptr;

    *count = 0;
    for (size_t i = 0; i < named; i++) {
        struct other *const other = &others[*count];
        *other = (struct other){.folder = {paths[i], .teller = teller}};
        const enum folder_contents contents =
            access(paths[i], F_OK) != 0
                ? FOLDER_EMPTY
                : folder_load(&other->folder, *count > 0 ? others->list.scenario : nullptr,
                              &other->list);
        if (contents == FOLDER_REFUSED)
            return false;
        lacking = contents == FOLDER_EMPTY ? paths[i] : lacking;
        *count += contents == FOLDER_LIST;
    }
    if (named - *count <= missing_count(others, *count, &(struct keys){}, nullptr))
        return true;
    octo_complain_as(teller, "cannot merge '%.300s': it has no list of defects", lacking);
    return false;
}

/* A scheduler may ignore the statuses of the shards, so the merge has to give them. One shard may
 * lack a rare event that another has had, so a requirement is unmet only if it is in all. */
static void searches_judge(struct findings_folder *folder, const struct other *others, size_t count)
{
    size_t unmet = 0;

    for (const struct other *one = others; one < others + count; one++) {
        const struct defect_list *const list = &one->list;
        const char *trouble = nullptr;
        unmet += list->fork.is_unmet;
        if (list->fork.has_failed)
            trouble = folder->failure = "a search has failed for a reason that is no defect";
        else if (list->runs <= list->fork.runs)
            trouble = folder->doubt = "a search has made no run";
        else if (list->fork.exists && list->undecided > list->fork.undecided)
            trouble = folder->doubt = "a search has runs without a verdict";
        if (trouble != nullptr)
            octo_complain_as(folder->teller, "%s; see '%.300s'", trouble, one->folder.path);
    }
    if (unmet < count)
        return;
    folder->failure = "each search has missed a requirement on all its runs";
    octo_complain_as(folder->teller, "%s", folder->failure);
}

/* The files come before the state, so after a kill the same command does all again. */
static void others_join(struct findings_folder *folder, struct defect_list *list,
                        const struct other *others, size_t count)
{
    const struct defect_list **const lists = calloc(count + 1, sizeof(struct defect_list *));

    host_memory_require(lists != nullptr);
    for (size_t i = 0; i < count; i++)
        lists[i] = &others[i].list;
    const struct merge_copies copies = list_merge(list, lists, count);
    for (const struct merge_copy *copy = copies.at;
         copy != nullptr && copy < copies.at + copies.count; copy++)
        folder_defect_copy(folder, (struct defect_files){folder_of(copy->list), copy->from, false},
                           (struct defect_files){folder, copy->to, false});
    for (size_t i = 0; i < count; i++)
        plans_copy(folder, list, &others[i].folder);
    folder_state_put(folder, list);
    for (size_t i = 0; i < list->baseline->count && !folder->has_failed; i++) {
        const struct defect *const old = list->baseline->defects[i];
        const struct defect *const now = list_find(list, old->number);
        if (now != nullptr && strcmp(now->folder, old->folder) == 0)
            continue;
        if (old->stage != DEFECT_WAITING)
            octo_complain_as(folder->teller,
                             "note: defect %" PRIu64 " has turned out to repeat another one",
                             old->number);
        folder_defect_remove(folder, old);
    }
    free(copies.at);
    free(lists);
}

bool copies_merge(struct findings_folder *folder, const char *const *paths, size_t count,
                  struct defect_list *list)
{
    struct other *const others = calloc(count + 1, sizeof *others);
    size_t loaded = count;

    host_memory_require(others != nullptr);
    const bool is_open = others_load(others, &loaded, paths, folder->teller) &&
                         folder_open(folder, others->list.scenario, list);
    if (is_open) {
        folder->missing = missing_count(others, loaded, &list->merged, folder->teller);
        searches_judge(folder, others, loaded);
        others_join(folder, list, others, loaded);
    }
    for (size_t i = 0; i < count; i++)
        list_free(&others[i].list);
    free(others);
    return is_open;
}
