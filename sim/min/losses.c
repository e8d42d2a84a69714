/* Minimizes the power losses of nodes with files, so that each loses only the changes that
 * matter. */
#include "sim/base/host_memory.h"
#include "sim/engine/registry.h"
#include "sim/plan/fault_classes.h"
#include "sim/plan/file_words.h"
#include "sim/base/patterns.h"
#include "sim/min/follow.h"
#include "sim/plan/parse.h"
#include "sim/plan/tries.h"

#define COUNTED_RUNS 4u /* the effort for losses that no pattern names */
#define LISTED_MAX   8u /* A plan of programs names at most this many lost changes. */

void min_profile_fix(struct octo_plan *plan, const struct octo_machine *machine)
{
    static const enum octo_fs_profile profiles[] = {OCTO_FS_EXT4, OCTO_FS_XFS, OCTO_FS_BTRFS};
    struct octo_sim_result result;

    if (user_engine() == NULL || !min_run(plan, machine, 1, NULL, &result))
        return;
    for (uint32_t i = 0; i < sizeof profiles / sizeof profiles[0]; i++) {
        if ((result.engine_checks >> (NOTICE_EXT4 + i) & 1) != 0)
            plan->options.tuning.file_system = profiles[i];
    }
}

/* ---- Fewer lost changes ---------------------------------------------------------------------- */

struct chunk {
    const struct octo_plan *best;
    uint32_t from, size; /* in FILE_LOST lines */
};

static uint32_t losses_of(const struct octo_plan *plan)
{
    return min_purpose_count(plan, OCTO_DECIDE_FILE_LOST);
}

static bool without_losses(void *context, uint32_t number, struct octo_plan *plan)
{
    const struct chunk *const chunk = context;
    const uint64_t from = chunk->from + (uint64_t)number * chunk->size;
    uint64_t seen = 0;

    if (from >= losses_of(chunk->best) || !octo_plan_copy(plan, chunk->best))
        return false;
    plan->count = 0;
    for (uint32_t i = 0; i < chunk->best->count; i++) {
        const struct octo_plan_line *const line = &chunk->best->lines[i];
        if (line->key.purpose != OCTO_DECIDE_FILE_LOST || seen++ - from >= chunk->size)
            plan->lines[plan->count++] = *line;
    }
    return true;
}

static void losses_delete(struct min_search *search)
{
    for (uint32_t size = losses_of(&search->best); size > 0 && !min_stop;) {
        struct chunk chunk = {.best = &search->best, .size = size};
        bool any = false;
        for (uint32_t number; (number = min_take_first(search, without_losses, &chunk,
                                                       min_bound(search))) != UINT32_MAX;
             any = true)
            chunk.from += number * size;
        min_progress(search, "fewer losses");
        size = (uint32_t)octo_min_u64(size == 1 && !any ? 0 : (size + 1) / 2,
                                      losses_of(&search->best));
    }
}

/* The lines for the surviving changes are kept. They do not affect the run, but the story names
 * those changes. */
void min_fewer_losses(struct min_search *search)
{
    simfs_record_losses = true;
    const bool listed = !min_stop && min_make_readable(search);
    simfs_record_losses = false;

    for (bool more = listed; more; more = min_fewer_crashes(search))
        losses_delete(search);
}

/* ---- Programs: losses by pattern ------------------------------------------------------------- */

#define PATTERNS_MAX 32u

struct patterns {
    char items[PATTERNS_MAX][PLAN_PATTERN_BYTES];
    uint32_t count;
};

/* The line may be a nanosecond late: see min_crash_time. */
static bool is_part_of(const struct octo_plan_line *loss, octo_node_id id, octo_time_ns at)
{
    return id == loss->key.actor && loss->at_ns - at <= 1;
}

/* Returns the set of all of them. */
static uint64_t patterns_list(const struct octo_plan_line *loss, const struct min_events *events,
                              struct patterns *patterns)
{
    char files[TRIGGER_TEXT_BYTES];

    patterns->count = 0;
    for (size_t i = 0; i < events->count && patterns->count < PATTERNS_MAX; i++) {
        const struct node_event *const event = &events->items[i].event;
        uint32_t same = 0;
        if (event->kind != EVENT_NONE || !is_part_of(loss, event->node, events->items[i].at))
            continue;
        pattern_of_files(event->target, files);
        (void)snprintf(patterns->items[patterns->count], PLAN_PATTERN_BYTES, "%s %s", event->text,
                       files);
        while (strcmp(patterns->items[same], patterns->items[patterns->count]) != 0)
            same++;
        patterns->count += same == patterns->count && files[0] != '\0';
    }
    return (UINT64_C(1) << patterns->count) - 1;
}

/* Returns false if the set does not fit. */
static bool patterns_write(const struct patterns *patterns, uint64_t set,
                           char list[PLAN_PATTERN_BYTES])
{
    char longer[PLAN_PATTERN_BYTES + 1] = "";
    struct octo_text text = {longer, sizeof longer, 0};

    for (uint32_t i = 0; i < patterns->count; i++) {
        if ((set >> i & 1) != 0)
            octo_text_add(&text, "%s%s", text.used > 0 ? ", " : "", patterns->items[i]);
    }
    memcpy(list, longer, PLAN_PATTERN_BYTES);
    return text.used < PLAN_PATTERN_BYTES;
}

/* Returns false if the set does not fit. The power loss then loses everything. */
static bool patterns_set(struct octo_plan *plan, uint32_t index, const struct patterns *patterns,
                         uint64_t set)
{
    char list[PLAN_PATTERN_BYTES];
    const bool fits = patterns_write(patterns, set, list);
    const uint32_t count = plan->count;

    plan_line_unset(&plan->lines[index], VALUE_LOSES);
    if (fits)
        min_text_set(plan, &plan->lines[index], VALUE_LOSES, list);
    plan->count = index + 1;
    for (uint32_t i = index + 1; i < count; i++) {
        const struct octo_plan_line *const line = &plan->lines[i];
        if (!plan_is_outcome(line) ||
            !is_part_of(&plan->lines[index], line->key.actor, line->at_ns))
            plan->lines[plan->count++] = *line;
    }
    return fits;
}

void min_losses_name(struct octo_plan *plan, uint32_t index, const struct min_events *events)
{
    struct patterns patterns;
    const uint64_t all = patterns_list(&plan->lines[index], events, &patterns);

    (void)patterns_set(plan, index, &patterns, all);
}

void min_final_losses_name(struct min_search *search)
{
    struct octo_plan *const best = &search->best;
    struct octo_plan_line last = {.at_ns = 0};
    struct patterns patterns;

    if (plan_rate_of(best) == NULL ||
        plan_fault_counts(best).of[FAULT_CLASS_FINAL_POWER_LOSS] == 0 || !min_events_update(search))
        return;
    for (size_t i = 0; i < search->events->count; i++) {
        const struct min_event *const one = &search->events->items[i];
        if (one->event.kind == EVENT_NONE)
            last = (struct octo_plan_line){.key.actor = (uint8_t)one->event.node, .at_ns = one->at};
    }
    struct plan_rate rate = *plan_rate_of(best);
    const uint64_t all = patterns_list(&last, search->events, &patterns);
    if (patterns_write(&patterns, all, rate.loses))
        host_memory_require(plan_rate_set(best, &rate));
}

static bool patterns_try(struct min_search *search, uint32_t index, const struct patterns *patterns,
                         uint64_t set)
{
    struct octo_plan plan = min_plan_copy(&search->best);

    return min_try(search, &plan, patterns_set(&plan, index, patterns, set), "fewer losses");
}

static void patterns_cut(struct min_search *search, uint32_t index)
{
    struct patterns patterns;
    uint64_t set = patterns_list(&search->best.lines[index], search->events, &patterns);
    bool named = false;

    for (uint32_t size = patterns.count; size > 0; size = size > 1 ? (size + 1) / 2 : 0) {
        for (uint32_t from = 0; from < patterns.count; from += size) {
            const uint64_t fewer = set & ~(((UINT64_C(1) << size) - 1) << from);
            if (fewer != set && patterns_try(search, index, &patterns, fewer)) {
                set = fewer;
                named = true;
            }
        }
    }
    if (!named)
        (void)patterns_try(search, index, &patterns, set);
}

/* ---- Programs: losses by their counts -------------------------------------------------------- */

static bool loses_power(const struct octo_plan_line *line)
{
    return !line->none &&
           (line->key.purpose == OCTO_DECIDE_CRASH_AT_IO || line->fault == OCTO_FAULT_POWER_LOSS ||
            (line->key.purpose == OCTO_DECIDE_STEP &&
             plan_line_value(line, VALUE_HOW) == OCTO_SIM_POWER_LOSS - 1));
}

/* This is for a step, and for a failure that needs only some of a file's changes lost or torn. */
static void counted_cut(struct min_search *search)
{
    struct min_search listed;

    if (min_stop || !min_copy(&listed, search))
        return;
    listed.progress = NULL; /* That would save the long list as the best plan. */
    min_effort_bound(&listed, COUNTED_RUNS);
    simfs_record_losses = true;
    const bool alike = min_programs_confirm(&listed, NULL);
    simfs_record_losses = false;

    const uint32_t all = losses_of(&listed.best);
    if (alike && all > 1 && listed.best.count <= MIN_LINES_MAX) {
        min_pool_follow(search->pool, &listed.best, &listed.cost, &listed.cited);
        losses_delete(&listed);
        min_pool_follow(search->pool, &search->best, &search->cost, &search->cited);
    }
    if (losses_of(&listed.best) < all && losses_of(&listed.best) <= LISTED_MAX) {
        min_adopt(search, &listed.best, &(struct min_replay){.cost = listed.cost});
        memcpy(search->signature, listed.signature, sizeof search->signature);
    }
    octo_plan_free(&listed.best);
}

static bool is_survivor(const struct octo_plan_line *line)
{
    return line->key.purpose == OCTO_DECIDE_FILE_KEPT && line->key.detail != FS_DETAIL_OTHERS;
}

/* What survives only by chance is lost instead, or kept whole. Most of it can go, so each success
 * doubles the next cut. Under another schedule, a needed write may have a lower count. A job keeps
 * a short list up to that write, because its rate matters more than those lines. */
static void survivors_cut(struct min_search *search)
{
    for (uint32_t end = search->best.count, most = 1;
         end > 0 && !min_stop && !min_effort_is_spent(search);) {
        uint32_t size = 0;
        while (size < most && size < end && is_survivor(&search->best.lines[end - 1 - size]))
            size++;
        struct octo_plan plan = min_plan_copy(&search->best);
        min_lines_remove(&plan, end - size, end);
        const bool taken = min_try(search, &plan, size > 0, "fewer losses");
        if (!taken && size == 1 && search->job != nullptr &&
            min_purpose_count(&search->best, OCTO_DECIDE_FILE_KEPT) <= LISTED_MAX)
            return;
        end -= taken ? size : size <= 1;
        most = taken ? 2 * most : 1;
    }
}

/* Only a timed line has patterns. */
static void crashes_time(struct min_search *search)
{
    struct octo_plan plan = min_plan_copy(&search->best);
    const bool any = min_purpose_count(&plan, OCTO_DECIDE_CRASH_AT_IO) > 0;

    min_anchors_set(&plan, search->events, ANCHOR_RARE | ANCHOR_EARLIER);
    (void)min_try(search, &plan, any, "anchoring");
}

void min_programs_losses(struct min_search *search)
{
    const struct octo_plan *const best = &search->best;
    bool any = false, counted = false,
         is_listed = false; /* No pattern has served its examination. */

    for (uint32_t i = 0; i < best->count; i++) {
        any |= loses_power(&best->lines[i]);
        is_listed |= search->job != nullptr &&
                     best->lines[i].key.purpose == OCTO_DECIDE_FILE_KEPT &&
                     !is_survivor(&best->lines[i]);
    }
    any = any && min_events_update(search);
    if (any)
        crashes_time(search);
    for (uint32_t i = best->count; any && i-- > 0;) {
        if (best->lines[i].timed && loses_power(&best->lines[i]) && !is_listed)
            patterns_cut(search, i);
        counted |= loses_power(&best->lines[i]) && !plan_line_has(&best->lines[i], VALUE_LOSES);
    }
    survivors_cut(search);
    if (counted)
        counted_cut(search);
}

/* ---- Programs: whether the losses are needed ------------------------------------------------- */

static void item_remove(struct octo_plan *plan, struct octo_plan_line *line, uint32_t number)
{
    char given[PLAN_PATTERN_BYTES], list[PLAN_PATTERN_BYTES] = "";
    struct octo_text text = {list, sizeof list, 0};
    uint32_t count = 0;

    for (const char *at = plan_line_text(plan->data, line, VALUE_LOSES, given);
         *(at += strspn(at, ", ")) != '\0'; at += strcspn(at, ",")) {
        if (count++ != number)
            octo_text_add(&text, "%s%.*s", text.used > 0 ? ", " : "", (int)strcspn(at, ","), at);
    }
    min_text_set(plan, line, VALUE_LOSES, list);
}

/* Returns false if the plan names no more than `number` losses. */
static bool loss_remove(struct octo_plan *plan, uint32_t number)
{
    for (struct octo_plan_line *line = plan->lines; line < plan->lines + plan->count; line++) {
        char list[PLAN_PATTERN_BYTES];
        struct plan_loss item;
        uint32_t items = 0;
        for (const char *rest = plan_line_text(plan->data, line, VALUE_LOSES, list);
             plan_loss_take(&rest, &item);)
            items++;
        if (number < items) {
            item_remove(plan, line, number);
            return true;
        }
        number -= items;
        if (line->key.purpose == OCTO_DECIDE_FILE_LOST && number-- == 0) {
            memmove(line, line + 1, (size_t)(plan->lines + --plan->count - line) * sizeof *line);
            return true;
        }
    }
    return false;
}

static bool named_are_needed(const struct min_search *search)
{
    for (uint32_t number = 0;; number++) {
        struct octo_plan plan = min_plan_copy(&search->best);
        const bool found = loss_remove(&plan, number);
        if (!found || number == LISTED_MAX) {
            octo_plan_free(&plan);
            return !found;
        }
        if (min_fails(search, &plan))
            return false;
    }
}

/* This is for a power loss without a list, such as the last one of a crash test. It has to be the
 * only one that loses anything. */
static bool all_are_needed(const struct min_search *search)
{
    struct min_search listed;

    if (!min_copy(&listed, search))
        return false;
    simfs_record_losses = true;
    const bool alike = min_programs_confirm(&listed, NULL) && listed.best.count <= MIN_LINES_MAX;
    simfs_record_losses = false;
    if (alike && min_purpose_drop(&listed.best, OCTO_DECIDE_FILE_LOST))
        return !min_fails(search, &listed.best);
    octo_plan_free(&listed.best);
    return false;
}

bool min_losses_are_needed(const struct min_search *search)
{
    const struct octo_plan *const best = &search->best;
    uint32_t lists = 0, losses = 0;
    const struct min_event *latest = NULL;

    for (const struct octo_plan_line *line = best->lines; line < best->lines + best->count;
         line++) {
        char list[PLAN_PATTERN_BYTES];
        lists +=
            plan_line_text(best->data, line, VALUE_LOSES, list)[0] != '\0' ||
            (line->key.purpose == OCTO_DECIDE_FILE_KEPT && line->key.detail == FS_DETAIL_OTHERS);
    }
    for (size_t i = 0; i < search->events->count; i++) {
        const struct min_event *const one = &search->events->items[i];
        if (one->event.kind != EVENT_NONE)
            continue;
        losses += latest == NULL || latest->at != one->at || latest->event.node != one->event.node;
        latest = one;
    }
    /* A run that was stopped looks like one that passed. */
    return losses > 0 && !min_stop &&
           (lists >= losses ? named_are_needed(search) : losses == 1 && all_are_needed(search)) &&
           !min_stop;
}
