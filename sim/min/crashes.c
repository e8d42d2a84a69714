/* Removes crashes on which later lines depend only through their incarnation and operation numbers,
 * and moves the remaining crashes to earlier operations. */
#include "sim/plan/file_words.h"
#include "sim/min/min.h"

#include <stdlib.h>

#define NEAR_TRIES  49u
#define SMALL_TRIES 32u
#define SHIFTS      3u

/* Whether a line says what a power loss does to something that was not synced. */
static bool is_outcome(const struct octo_plan_line *line)
{
    const struct octo_key *key = &line->key;

    return key->purpose == OCTO_DECIDE_FILE_KEPT || key->purpose == OCTO_DECIDE_FILE_LOST ||
           (key->purpose == OCTO_DECIDE_DISK &&
            (key->detail == OCTO_CHANCE_CRASH_SECTOR || key->detail == OCTO_CHANCE_CRASH_ENTRY ||
             key->detail == OCTO_CHANCE_CRASH_SIZE));
}

/* Whether a fault counts the operations on a file since its node has started. */
static bool counts_operations(const struct octo_plan_line *line)
{
    return line->key.purpose == OCTO_DECIDE_CRASH_AT_IO ||
           (line->key.purpose == OCTO_DECIDE_DISK && octo_key_strikes(&line->key) &&
            !is_outcome(line));
}

/* Whether such a key names a path, rather than one of the files of Octo's own disks. */
static bool has_path(const struct octo_key *key)
{
    return (key->identity[0] & FS_TAG_BIT) != 0 ||
           (key->purpose == OCTO_DECIDE_CRASH_AT_IO && key->detail >= FS_DETAIL);
}

/* These read and change the number of the operation, from 1. */
static uint64_t nth_of(const struct octo_key *key)
{
    return key->purpose == OCTO_DECIDE_CRASH_AT_IO && !has_path(key) ? key->attempt + 1ull
                                                                     : key->identity[1];
}

static void nth_set(struct octo_key *key, uint64_t nth)
{
    if (key->purpose == OCTO_DECIDE_CRASH_AT_IO && !has_path(key))
        key->attempt = (uint32_t)(nth - 1);
    else
        key->identity[1] = nth;
}

/* A crash cannot simply be deleted, because later lines name the node's incarnation and count its
 * operations. So the incarnation that it ends is merged with the next one. */
struct merge {
    const struct min_search *search;
    uint32_t line; /* of the crash */
    uint32_t node, incarnation;
    octo_time_ns time; /* of the crash; if `incarnation` is 0, it is the incarnation at this time */
    octo_time_ns starts[2]; /* start times of that incarnation and the next one */
    uint32_t watched;       /* the incarnation that the run has reached */
    uint32_t next; /* line of the next incarnation's last fault at an operation, or UINT32_MAX */
    /* For each line of the next incarnation, the number of matching operations in `incarnation`. */
    uint64_t *counts;
};

static bool in_next_incarnation(const struct merge *merge, const struct octo_plan_line *line)
{
    return line->key.actor == merge->node && line->key.incarnation == merge->incarnation + 1;
}

static bool is_like(const struct octo_key *key, const struct trace_event *event)
{
    const uint8_t kind = key->purpose == OCTO_DECIDE_DISK ? key->target : key->detail;
    const char *const word = kind >= FS_DETAIL ? simfs_detail_text(kind)
                                               : octo_disk_kind_text((enum octo_disk_kind)kind);
    const bool any_file = has_path(key) ? kind == FS_DETAIL_RECORD : key->identity[0] == 0;

    return trace_is(event, has_path(key) ? "file" : "disk") && word != NULL &&
           strcmp(event->operation, word) == 0 && (any_file || event->file == key->identity[0]);
}

/* An asynchronous operation counts when it takes effect. The counts are only a starting point for
 * the search. */
static void merge_follow(void *context, const struct trace_event *event)
{
    struct merge *const merge = context;
    const struct octo_plan *const best = &merge->search->best;
    const bool boots = trace_is(event, "boot");

    if (event->node != merge->node)
        return;
    if (boots && (merge->incarnation != 0 || event->at <= merge->time))
        merge->watched = event->incarnation;
    if (boots && event->incarnation - merge->incarnation < 2)
        merge->starts[event->incarnation - merge->incarnation] = event->at;
    if (merge->incarnation == 0 || merge->watched != merge->incarnation || event->operation == NULL)
        return;
    for (uint32_t i = 0; i < best->count; i++)
        merge->counts[i] += in_next_incarnation(merge, &best->lines[i]) &&
                            counts_operations(&best->lines[i]) &&
                            is_like(&best->lines[i].key, event);
}

static bool merge_survey(struct merge *merge)
{
    const struct run_survey survey = {.context = merge, .traced = merge_follow};
    struct octo_sim_result result;

    return min_run(&merge->search->best, merge->search->machine, min_bound(merge->search).events,
                   &survey, &result);
}

/* Without the recovery in between, the next crash may have to come slightly earlier or later.
 * Failing that, any early operation of its kind may work. */
static uint64_t nth_try(uint64_t expected, uint32_t number)
{
    const uint64_t distance = (number + 1) / 2;

    if (number >= NEAR_TRIES)
        return number - NEAR_TRIES + 1;
    return number % 2 == 0 || distance >= expected ? expected + distance : expected - distance;
}

/* A later timed fault keeps its time, or moves earlier by the node's downtime or by the length of
 * the whole incarnation. */
static bool merged(void *context, uint32_t number, struct octo_plan *plan)
{
    const struct merge *const merge = context;
    const struct octo_plan *const best = &merge->search->best;
    const octo_time_ns restart = octo_max_u64(merge->starts[1], merge->time);
    const octo_time_ns shifts[] = {0, restart - merge->time, restart - merge->starts[0]};
    const bool timing = number < SHIFTS; /* Later candidates vary the operation instead. */

    if (number >= SHIFTS + (merge->next != UINT32_MAX ? NEAR_TRIES + SMALL_TRIES : 0) ||
        !octo_plan_copy(plan, best))
        return false;
    plan->count = 0;
    for (uint32_t i = 0; i < best->count; i++) {
        struct octo_plan_line line = best->lines[i];
        const bool own = line.key.actor == merge->node;
        if (i == merge->line ||
            (own && line.key.incarnation == merge->incarnation && is_outcome(&line)) ||
            (in_next_incarnation(merge, &line) && !octo_key_strikes(&line.key)))
            continue;
        const uint64_t nth = nth_of(&line.key) + merge->counts[i];
        nth_set(&line.key, i == merge->next && !timing ? nth_try(nth, number - SHIFTS) : nth);
        if (timing && line.timed && line.at_ns >= restart && line.key.purpose != OCTO_PLAN_OP)
            line.at_ns -= shifts[number];
        line.key.incarnation -= own && line.key.incarnation > merge->incarnation;
        plan->lines[plan->count++] = line;
    }
    return true;
}

static bool has_later_incarnation(const struct octo_plan *plan, uint32_t node, uint32_t incarnation)
{
    for (uint32_t i = 0; i < plan->count; i++) {
        const struct octo_key *key = &plan->lines[i].key;
        if (key->actor == node && key->incarnation > incarnation)
            return true;
    }
    return false;
}

static bool crash_drop(struct min_search *search, uint32_t index, uint32_t node)
{
    const struct octo_plan *const best = &search->best;
    const struct octo_key *const key = &best->lines[index].key;
    struct merge merge = {.search = search,
                          .line = index,
                          .node = node,
                          .incarnation = key->actor == node ? key->incarnation : 0,
                          .time = best->lines[index].at_ns,
                          .next = UINT32_MAX};

    if (merge.incarnation == 0 && has_later_incarnation(best, node, 1) && merge_survey(&merge))
        merge.incarnation = merge.watched;
    if (merge.incarnation == 0 || !has_later_incarnation(best, node, merge.incarnation))
        return false;
    for (uint32_t i = 0; i < best->count; i++) {
        if (in_next_incarnation(&merge, &best->lines[i]) && counts_operations(&best->lines[i]))
            merge.next = i;
    }
    merge.counts = calloc(best->count + 1, sizeof *merge.counts);
    const bool dropped = merge.counts != NULL && merge_survey(&merge) &&
                         min_take_first(search, merged, &merge, min_bound(search)) != UINT32_MAX;
    free(merge.counts);
    return dropped;
}

/* Returns the set of nodes that a line may crash. */
static uint32_t victims_of(const struct octo_plan *plan, const struct octo_plan_line *line)
{
    const uint8_t purpose = line->key.purpose;

    if (purpose != OCTO_DECIDE_CRASH && purpose != OCTO_DECIDE_CRASH_AT_IO &&
        purpose != OCTO_DECIDE_STEP && purpose != OCTO_DECIDE_ENGINE &&
        purpose != OCTO_DECIDE_AIMED)
        return 0;
    if (purpose != OCTO_DECIDE_AIMED && line->key.actor >= 1 &&
        line->key.actor <= OCTO_SIM_NODES_MAX)
        return 1u << line->key.actor;
    return line->struck != 0 ? line->struck : (2u << plan->options.node_count) - 2;
}

static bool counts_incarnations(const struct octo_plan *plan)
{
    for (uint32_t i = 0; i < plan->count; i++) {
        if (plan->lines[i].key.incarnation > 1 || counts_operations(&plan->lines[i]))
            return true;
    }
    return false;
}

/* Drops the last removable crash before line `end`, and returns its line, or else UINT32_MAX. */
static uint32_t last_crash_drop(struct min_search *search, uint32_t end)
{
    for (uint32_t i = (uint32_t)octo_min_u64(end, search->best.count); i-- > 0 && !min_stop;) {
        for (uint32_t nodes = victims_of(&search->best, &search->best.lines[i]); nodes != 0;
             nodes &= nodes - 1) {
            if (crash_drop(search, i, (uint32_t)__builtin_ctz(nodes)))
                return i;
        }
    }
    return UINT32_MAX;
}

struct sooner {
    const struct octo_plan *best;
    uint32_t line;
};

static bool sooner_crash(void *context, uint32_t number, struct octo_plan *plan)
{
    const struct sooner *const sooner = context;

    if (number >= SMALL_TRIES || number + 1 >= nth_of(&sooner->best->lines[sooner->line].key) ||
        !octo_plan_copy(plan, sooner->best))
        return false;
    nth_set(&plan->lines[sooner->line].key, number + 1);
    return true;
}

bool min_fewer_crashes(struct min_search *search)
{
    struct min_replay replay;
    bool any = false;

    if (!counts_incarnations(&search->best))
        return false;
    for (uint32_t end = UINT32_MAX;
         min_normalize(&search->best, search->machine, min_bound(search).events, &replay) &&
         (end = last_crash_drop(search, end)) != UINT32_MAX;
         any = true)
        min_progress(search, "fewer crashes");
    for (uint32_t i = 0; i < search->best.count && !min_stop; i++) {
        struct sooner sooner = {&search->best, i};
        if (search->best.lines[i].key.purpose == OCTO_DECIDE_CRASH_AT_IO)
            any |= min_take_first(search, sooner_crash, &sooner, min_bound(search)) != UINT32_MAX;
    }
    return any;
}
