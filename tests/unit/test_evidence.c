/* What a list of defects knows to have been tested, and how a search divides its time. */
#include <criterion/criterion.h>

#include "sim/defects/merge.h"
#include "sim/defects/state.h"
#include "sim/defects/turns.h"

#include <stdlib.h>

constexpr uint64_t ALL_FAULTS = (1u << STEP_FAULTS) - 1;
constexpr uint32_t STEP_COUNT = 20;

static const struct evidence_item failing = {EVIDENCE_ACTION, "backup",
                                             .due = EVIDENCE_TRIED | EVIDENCE_FAILS_CALMLY};
static const struct evidence_item succeeding = {EVIDENCE_ACTION, "backup", .due = EVIDENCE_TRIED,
                                                .done = 1};

static void steps_add(struct evidence *evidence)
{
    for (uint32_t i = 0; i < STEP_COUNT; i++) {
        struct evidence_item step = {EVIDENCE_STEP, .due = ALL_FAULTS, .weight = i % 4};
        (void)snprintf(step.name, sizeof step.name, "write of file-%c in a start", (char)('a' + i));
        evidence_note(evidence, &step);
    }
}

static bool says(const struct evidence *evidence, size_t place, const char *text)
{
    struct gaps gaps;

    evidence_gaps(evidence, &gaps);
    return place < gaps.count && strstr(gaps.texts[place], text) != nullptr;
}

static void copy_free(struct defect_list *list)
{
    list_free(list);
    free(list);
}

Test(evidence, only_what_fails_without_faults_and_has_never_succeeded_is_a_lack)
{
    struct evidence evidence = {};

    steps_add(&evidence);
    evidence_note(&evidence, &(struct evidence_item){EVIDENCE_ACTION, "backup", .due = 0});
    cr_assert(says(&evidence, 0, "have never run: backup;"));
    evidence_note(&evidence,
                  &(struct evidence_item){EVIDENCE_ACTION, "backup", .due = EVIDENCE_TRIED});
    cr_assert_null(evidence_lack(&evidence));
    evidence_note(&evidence, &failing);
    cr_assert_str_eq(evidence_lack(&evidence)->name, "backup");
    cr_assert(says(&evidence, 0, "fail even without faults: backup;"));
    cr_assert(says(&evidence, 1, "100 of the 100 faults at the programs' 20 steps"));
    evidence_note(&evidence, &succeeding);
    evidence_note(&evidence, &failing);
    cr_assert_null(evidence_lack(&evidence));
    cr_assert(says(&evidence, 0, "100 of the 100"));
    evidence_clear(&evidence);
}

Test(evidence, shards_try_each_fault_at_each_step_once)
{
    for (uint32_t count = 1; count <= 4; count++) {
        struct evidence evidence = {.programs = count};
        struct keys all = {};
        struct gaps gaps;
        steps_add(&evidence);
        for (uint32_t number = 1; number <= count; number++) {
            const struct shard shard = {.number = number, .count = count};
            struct keys begun = {};
            for (uint64_t id; (id = evidence_next_step(&evidence, &shard, &begun)) != 0;) {
                cr_assert(!keys_have(&all, id));
                (void)keys_add(&all, id);
                (void)keys_add(&begun, id);
            }
            cr_assert_gt(begun.count, 0);
            keys_clear(&begun);
        }
        cr_assert_eq(all.count, STEP_COUNT * STEP_FAULTS);
        for (size_t i = 0; i < all.count; i++)
            evidence_step_done(&evidence, all.at[i]);
        evidence_gaps(&evidence, &gaps);
        cr_assert_eq(gaps.count, 0);
        cr_assert_eq(evidence_next_step(&evidence, &(struct shard){}, &(struct keys){}), 0);
        keys_clear(&all);
        evidence_clear(&evidence);
    }
}

Test(evidence, a_file_is_a_gap_only_if_each_measured_search_has_missed_it)
{
    const struct evidence_item measured = {EVIDENCE_FILE, .name = EVIDENCE_MEASURED};
    struct evidence first = {}, second = {};

    evidence_note(&first, &measured);
    evidence_note(&first, &(struct evidence_item){EVIDENCE_FILE, "log.c", 9, 1, 900});
    evidence_note(&first, &(struct evidence_item){EVIDENCE_FILE, "snapshot.c", 7, 0, 700});
    evidence_join(&first, &second);
    cr_assert(says(&first, 0, "log.c (8 of 9 functions), snapshot.c (7 of 7 functions)"));
    evidence_note(&second, &measured);
    evidence_note(&second, &(struct evidence_item){EVIDENCE_FILE, "snapshot.c", 7, 2, 500});
    evidence_join(&first, &second);
    cr_assert(says(&first, 0, "most of it in snapshot.c (5 of 7 functions);"));
    evidence_clear(&first);
    evidence_clear(&second);
}

/* A success with other programs says nothing about those with which the action fails. */
Test(evidence, a_merge_joins_only_what_the_same_programs_have_shown)
{
    for (uint64_t programs = 1; programs <= 3; programs++) {
        struct defect_list list = {}, one = {.runs = 1}, other = {.runs = 2};
        one.evidence.programs = 2;
        other.evidence.programs = programs;
        evidence_note(&one.evidence, &failing);
        steps_add(&one.evidence);
        evidence_note(&other.evidence, &succeeding);
        free(list_merge(&list, (const struct defect_list *[]){&one, &other}, 2).at);
        struct defect_list *const stored = list_copy(&list);
        cr_assert_eq(evidence_lack(&stored->evidence) == nullptr, programs == 2);
        cr_assert_eq(stored->evidence.count, 1 + STEP_COUNT);
        copy_free(stored);
        list_free(&list);
        list_free(&one);
        list_free(&other);
    }
}

Test(evidence, time_is_shared_by_cost)
{
    static const uint64_t each[TURNS] = {[TURN_SEED] = 50, [TURN_STEP] = 20, [TURN_CHEAP] = 3};

    for (uint32_t has_steps = 0; has_steps <= 1; has_steps++) {
        uint64_t costs[TURNS] = {};
        while (costs[TURN_SEED] + costs[TURN_STEP] + costs[TURN_CHEAP] < 60'000) {
            const enum turn turn = turn_next(costs, (const bool[TURNS]){true, has_steps, true});
            costs[turn] += each[turn];
        }
        cr_assert_eq((costs[TURN_STEP] + 500) / 1000, has_steps ? 30 : 0);
        cr_assert_eq((costs[TURN_CHEAP] + 500) / 1000, has_steps ? 10 : 20);
    }
}
