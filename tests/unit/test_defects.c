/* Drives a list of defects through searches, changes of the programs, verifications, interruptions,
 * edits of its folder, marks, and nights of shards. A model stands for the programs, the workers
 * and the files. */
#include <criterion/criterion.h>

#include "sim/defects/marks.h"
#include "sim/defects/merge.h"
#include "sim/defects/state.h"
#include "sim/defects/tasks.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define LOST "consistency: lost"

constexpr uint32_t MISTAKES = 5;
constexpr uint32_t NUMBERS = 256;
constexpr uint32_t JOBS_MOST = 3;
constexpr uint32_t SHARDS_MOST = 4;

/* The first seems to explain the runs of the next two. */
static const struct cause causes[MISTAKES] = {
    {LOST, .classes = FAULT_SET(KILL), 1},
    {LOST, .classes = FAULT_SET(POWER_LOSS), 1, 1, {{PLACE_LOST, "write", "log"}}},
    {LOST, .classes = FAULT_SET(POWER_LOSS), 1, 1, {{PLACE_LOST, "rename", "log.new"}}},
    {LOST, .classes = FAULT_SET(SIGTERM), 1},
    {"crash: a node exits: it has no peers", .classes = FAULT_SET(RESET), 1},
};

struct model {
    uint64_t seed, random;
    /* Each wrong fix makes the earlier plans of its mistake pass, and leaves the mistake. */
    struct programs_model {
        uint8_t present[MISTAKES], wrong_fixes[MISTAKES], harmless;
    } programs;
    struct plan_model {
        uint8_t mistake, wrong_fixes;
        bool is_gone, is_edited, is_kept, unused[3]; /* Without padding, memcmp compares these. */
        uint64_t verified; /* the digest of the programs with which the verifier has said so */
    } plans[NUMBERS], made;
    bool crash_is_known;
    uint32_t jobs;
    char *state;
    struct defect_list list;
    /* With these, the next command forks. */
    uint32_t shard, shards;
    bool only_new;
};

static uint32_t draw(struct model *model, uint32_t below)
{
    return (uint32_t)(octo_mix(++model->random) % below);
}

static uint64_t digest_of(const struct model *model)
{
    return octo_hash(&model->programs, sizeof model->programs, 0) | 1;
}

/* ---- The files ------------------------------------------------------------------------------- */

static bool is_edited(void *context, const struct defect *defect, bool)
{
    return defect->has_plan && ((struct model *)context)->plans[defect->number].is_edited;
}

/* No entry is left without its story: a pass that stops early has found a twin. */
static bool files_take(void *context, struct defect *defect, bool only_plan)
{
    struct model *const model = context;

    cr_assert(!only_plan || model->jobs > 1, "seed %" PRIu64, model->seed);

    cr_assert_lt(defect->number, NUMBERS);
    cr_assert_not(model->plans[defect->number].is_kept, "seed %" PRIu64, model->seed);
    model->plans[defect->number] = model->made;
    return true;
}

static void entry_remove(void *context, struct defect *entry, const struct defect *)
{
    struct model *const model = context;

    cr_assert_not(model->plans[entry->number].is_kept, "seed %" PRIu64, model->seed);
    model->plans[entry->number] = (struct plan_model){};
    list_remove(&model->list, entry);
}

static bool is_listed(void *context, const char *signature, fault_set)
{
    return ((struct model *)context)->crash_is_known && strcmp(signature, LOST) != 0;
}

static void state_save(struct model *model)
{
    free(model->state);
    model->state = state_text(&model->list);
}

static void state_load(struct model *model)
{
    char *const text = strdup(model->state), error[STATE_ERROR_BYTES];

    list_free(&model->list);
    cr_assert(state_read(&model->list, text, error), "%s\n%s", error, model->state);
    free(text);
}

static void model_end(struct model *model)
{
    list_free(&model->list);
    free(model->state);
}

/* ---- The workers ----------------------------------------------------------------------------- */

static bool plan_fails(const struct model *model, const struct plan_model *plan)
{
    return model->programs.present[plan->mistake] &&
           plan->wrong_fixes == model->programs.wrong_fixes[plan->mistake];
}

/* The seed of a failure tells its mistake. The run may have more faults than that needs. */
static struct failure failure_of(struct model *model, uint32_t mistake)
{
    struct failure failure = {.seed = mistake + MISTAKES * draw(model, 1000),
                              .run = causes[mistake]};

    memcpy(failure.signature, failure.run.symptom, sizeof failure.signature);
    if (draw(model, 3) == 0) {
        failure.run.classes |= FAULT_SET(POWER_LOSS);
        cause_place_add(&failure.run, &(struct place){PLACE_LOST, "write", "other"});
    }
    return failure;
}

/* Some passes end before they have a rate. */
static void minimize(struct model *model, const struct task *task, struct task_report *report)
{
    const uint8_t mistake = task->seed % MISTAKES;

    model->made = task->of_own_plan ? model->plans[task->defect]
                                    : (struct plan_model){.mistake = mistake,
                                                          model->programs.wrong_fixes[mistake]};
    report->ending = model->made.is_gone               ? TASK_FAILED
                     : plan_fails(model, &model->made) ? TASK_DONE
                                                       : TASK_PASSES;
    report->cause = causes[model->made.mistake];
    report->is_listed = task_is_listed(task, &report->cause);
    report->is_draft = report->is_listed || (task->kind < TASK_SHRINK && draw(model, 3) == 0);
    report->finished = true;
    report->failed = report->tries = task->kind == TASK_RECORD || report->is_draft ? 0 : 10;
}

/* It needs several parts. Its search meets each mistake that is there, in the first of them. */
static void verify(struct model *model, const struct task *task, struct task_report *report)
{
    for (size_t i = 0; i < model->list.count; i++)
        cr_assert_not(defect_awaits_replay(model->list.defects[i]), "seed %" PRIu64, model->seed);
    report->ending = TASK_DONE;
    if (list_find(&model->list, task->defect)->tries == 0) {
        report->proof.answer = PROOF_CANNOT_TELL;
    } else if (task->resume[0] == '\0') {
        for (uint32_t mistake = 0; mistake < MISTAKES; mistake++) {
            if (model->programs.present[mistake] && !is_listed(model, causes[mistake].symptom, 0))
                report->failures[report->failure_count++] = failure_of(model, mistake);
        }
        (void)snprintf(report->proof.resume, DEFECT_RESUME_BYTES, "%" PRIu64, digest_of(model));
    } else {
        cr_assert_eq(strtoull(task->resume, nullptr, 10), digest_of(model));
        report->proof.answer = PROOF_FIXED;
        model->plans[task->defect].verified = digest_of(model);
        model->plans[task->defect].is_kept = true;
    }
}

static void perform(struct model *model, const struct defect_store *store, const struct task *task,
                    bool is_calm)
{
    static struct task_report report;
    const struct plan_model *const plan = &model->plans[task->defect];
    const uint32_t mistake = draw(model, 2 * MISTAKES), luck = is_calm ? 2 : draw(model, 30);

    report = (struct task_report){.ending = luck == 0 ? TASK_FAILED : TASK_OUT_OF_TIME};
    if (task->kind <= TASK_AIM) {
        if (mistake < MISTAKES && model->programs.present[mistake] &&
            !is_listed(model, causes[mistake].symptom, 0)) {
            const struct failure failure = failure_of(model, mistake);
            list_take(&model->list, &failure);
        }
        if (task->kind == TASK_AIM)
            results_aimed(&model->list, task, luck != 0);
        model->list.runs++;
        return;
    }
    if (luck >= 2 && task->kind == TASK_REPLAY) {
        report.ending = plan->is_gone ? TASK_FAILED : TASK_DONE;
        report.proof.programs = digest_of(model);
        if (plan_fails(model, plan))
            report.cause = causes[plan->mistake];
    } else if (luck >= 2) {
        (task->kind == TASK_VERIFY ? verify : minimize)(model, task, &report);
    }
    results_take(&model->list, store, task, &report);
}

/* ---- Commands -------------------------------------------------------------------------------- */

static void folder_edit(struct model *model)
{
    if (model->list.count == 0)
        return;
    struct defect *const defect = model->list.defects[draw(model, (uint32_t)model->list.count)];
    struct plan_model *const plan = &model->plans[defect->number];
    const uint32_t edit = draw(model, 12);

    plan->is_gone ^= edit == 0;
    plan->is_edited ^= edit == 1;
    if (edit == 2 || (defect->state == DEFECT_UNDECIDED && edit < 8)) {
        *plan = (struct plan_model){};
        list_dismiss(&model->list, defect);
    }
}

static void mark_draw(struct model *model)
{
    if (model->list.count == 0)
        return;
    const uint32_t count = (uint32_t)model->list.count;
    const struct defect *const defect = model->list.defects[draw(model, count)];
    struct triage triage = {(enum defect_mark)(1 + draw(model, MARK_DUPLICATE)), .why = "drawn"};

    if (triage.mark == MARK_DUPLICATE)
        triage.original = model->list.defects[draw(model, count)]->number;
    if (mark_set(&model->list, defect->number, &triage) == nullptr)
        model->plans[defect->number].is_kept |= triage.mark == MARK_FIXED && defect->tries > 0;
}

static void command_begin(struct model *model, bool is_calm)
{
    state_load(model);
    if (!is_calm && model->shards == 0)
        folder_edit(model);
    if (!is_calm && model->shards == 0 && draw(model, 6) == 0)
        mark_draw(model);
    list_baseline_set(&model->list, list_copy(&model->list));
    if (model->shards != 0 || model->only_new)
        list_fork(&model->list, true);
    model->list.shard = (struct shard){model->shard, model->shards, .block = 1};
    model->list.only_new = model->only_new;
    list_begin(&model->list);
}

/* Tasks end in any order. A command that is not calm has little time, and may be killed. Returns
 * whether it has ended with the status 0. */
static bool command_run(struct model *model, bool is_calm)
{
    const struct defect_store store = {model, is_edited, files_take, entry_remove, is_listed};
    const uint32_t jobs = model->jobs = 1 + draw(model, JOBS_MOST);
    uint32_t time = is_calm ? UINT32_MAX : draw(model, 1u << draw(model, 9));
    uint32_t seeds = model->only_new ? 200 : 1 + draw(model, 12), running = 0;
    static struct task tasks[JOBS_MOST];

    command_begin(model, is_calm);
    for (;; time -= time > 0) {
        results_settle(&model->list, &store);
        const struct schedule schedule = {0, time > 0 ? UINT64_MAX : 0, 1, .jobs = jobs,
                                          .seeds_remain = seeds > 0};
        for (enum schedule_answer answer;
             running < jobs && (answer = schedule_next(&model->list, &store, &schedule,
                                                       &tasks[running])) != SCHEDULE_WAIT;
             running++) {
            if (answer == SCHEDULE_SEED)
                tasks[running] = (struct task){.kind = TASK_SEED};
            seeds -= answer == SCHEDULE_SEED && seeds > 0;
        }
        if (running == 0 || (!is_calm && draw(model, 100) == 0))
            break;
        const uint32_t ending = draw(model, running);
        perform(model, &store, &tasks[ending], is_calm);
        tasks[ending] = tasks[--running];
    }
    for (size_t i = 0; i < model->list.count && is_calm; i++) {
        const struct defect *const defect = model->list.defects[i];
        cr_assert(!defect->lacks_extras || defect->state != DEFECT_OPEN || defect->is_known ||
                      defect->has_passed || defect->work.is_spent ||
                      list_leaves(&model->list, defect) || is_edited(model, defect, true),
                  "seed %" PRIu64, model->seed);
    }
    state_save(model);
    return list_gate(&model->list, GATE_PASSES) == model->list.count;
}

static void programs_change(struct model *model)
{
    const uint32_t mistake = draw(model, MISTAKES), change = draw(model, 10);

    if (change < 3)
        model->programs.present[mistake] = change == 0;
    else if (change == 3)
        memset(model->programs.present, 0, MISTAKES);
    model->programs.wrong_fixes[mistake] += change == 4;
    model->programs.harmless ^= change == 5;
    model->crash_is_known ^= change == 6 && mistake == 0;
}

/* An entry that is open or not verified says that a mistake may be there, whoever has it. */
static void list_check(const struct model *model, bool is_green)
{
    for (size_t i = 0; i < model->list.count; i++) {
        const struct defect *const defect = model->list.defects[i];
        const struct plan_model *const plan = &model->plans[defect->number];
        if (defect->is_known || (!is_green && defect_status(defect) != STATUS_FIXED))
            continue;
        if (defect->triage.mark == MARK_FIXED) {
            cr_assert(!plan->is_gone && !plan_fails(model, plan), "seed %" PRIu64, model->seed);
            continue;
        }
        cr_assert_eq(plan->verified, digest_of(model), "seed %" PRIu64 "\n%s", model->seed,
                     model->state);
        cr_assert(!plan->is_gone && !model->programs.present[plan->mistake], "seed %" PRIu64 "\n%s",
                  model->seed, model->state);
    }
}

/* ---- Nights ---------------------------------------------------------------------------------- */

struct night {
    struct model shards[SHARDS_MOST], before; /* `before` is the list just before the merge. */
    const struct defect_list *lists[SHARDS_MOST];
    uint32_t count;
};

static void model_copy(struct model *copy, struct model *model)
{
    *copy = *model;
    copy->random = octo_mix(++model->random);
    copy->state = strdup(model->state);
    copy->list = (struct defect_list){};
    state_load(copy);
}

/* Unless the night is calm, shards are killed, get lost, or have other programs. */
static void shards_run(struct model *model, struct night *night, bool is_calm)
{
    const uint32_t shards = 1 + draw(model, SHARDS_MOST);

    night->count = is_calm ? shards : 1 + draw(model, shards);
    for (uint32_t i = 0; i < night->count; i++) {
        struct model *const shard = &night->shards[i];
        model_copy(shard, model);
        shard->shard = i + 1;
        shard->shards = shards;
        if (!is_calm && draw(model, 4) == 0)
            programs_change(shard);
        (void)command_run(shard, is_calm || draw(model, 2) == 0);
        state_load(shard);
        night->lists[i] = &shard->list;
    }
}

static void files_merge(struct model *model, const struct night *night, struct merge_copies copies)
{
    for (size_t i = 0; i < copies.count; i++) {
        const struct model *shard = night->shards;
        while (&shard->list != copies.at[i].list)
            shard++;
        model->plans[copies.at[i].to->number] = shard->plans[copies.at[i].from->number];
    }
    for (uint32_t number = 0; number < NUMBERS; number++) {
        if (list_find(&model->list, number) == nullptr)
            model->plans[number] = (struct plan_model){};
    }
    free(copies.at);
    state_save(model);
}

static const struct defect *id_find(const struct defect_list *list, uint64_t id)
{
    for (size_t i = 0; i < list->count; i++) {
        if (list->defects[i]->id == id && list->defects[i]->stage != DEFECT_WAITING)
            return list->defects[i];
    }
    return nullptr;
}

#define MERGE_ASSERT(condition)                                                   \
    cr_assert(condition, "seed %" PRIu64 ": %s\n%s\n%s", model->seed, #condition, \
              night->before.state, model->state)

/* Another order gives the same list, and a second merge changes nothing. Even if the list has
 * forgotten the first one, it gains no defect. */
static void order_check(struct model *model, struct night *night)
{
    static struct model other;

    model_copy(&other, &night->before);
    for (uint32_t i = 1; i < night->count; i++) {
        const uint32_t k = draw(model, i + 1);
        const struct defect_list *const list = night->lists[i];
        night->lists[i] = night->lists[k];
        night->lists[k] = list;
    }
    for (uint32_t count = night->count; count > 0; count--) {
        files_merge(&other, night, list_merge(&other.list, night->lists, count));
        MERGE_ASSERT(strcmp(other.state, model->state) == 0);
        MERGE_ASSERT(memcmp(other.plans, model->plans, sizeof other.plans) == 0);
        state_load(&other);
    }
    keys_clear(&other.list.merged);
    files_merge(&other, night, list_merge(&other.list, night->lists, night->count));
    for (size_t i = 0; i < other.list.count; i++) {
        const struct defect *const defect = other.list.defects[i];
        MERGE_ASSERT(defect->stage == DEFECT_WAITING ||
                     id_find(&model->list, defect->id) != nullptr);
    }
    model_end(&other);
}

/* A defect keeps its number and its mark, unless a shard has joined it to another one. */
static void numbers_check(const struct model *model, const struct night *night)
{
    for (size_t i = 0; i < night->before.list.count; i++) {
        const struct defect *const old = night->before.list.defects[i];
        const struct defect *const now = id_find(&model->list, old->id);
        if (old->stage == DEFECT_WAITING ||
            (now == nullptr && old->stage == DEFECT_EXAMINED && old->triage.mark == MARK_NONE))
            continue;
        MERGE_ASSERT(now != nullptr && now->number == old->number);
        MERGE_ASSERT(model->plans[now->number].mistake == night->before.plans[now->number].mistake);
        MERGE_ASSERT(now->triage.mark == old->triage.mark || old->triage.mark == MARK_DUPLICATE ||
                     now->state == (old->triage.mark == MARK_FIXED ? DEFECT_OPEN : DEFECT_FIXED));
    }
    for (size_t i = 0; i < night->before.list.dismissed.count; i++) {
        const uint64_t id = night->before.list.dismissed.at[i];
        MERGE_ASSERT(id_find(&model->list, id) == nullptr);
    }
}

/* A fix was verified with the programs of each shard that has tried its plan. Returns how many such
 * there are. */
static size_t fixes_check(const struct model *model, const struct night *night)
{
    size_t count = 0;

    for (size_t i = 0; i < model->list.count; i++) {
        const struct defect *const defect = model->list.defects[i];
        for (const struct model *shard = night->shards; shard < night->shards + night->count;
             shard++) {
            const struct defect *const seen = id_find(&shard->list, defect->id);
            if (defect->state != DEFECT_FIXED || defect->triage.mark == MARK_FIXED ||
                defect->is_listed || seen == nullptr || seen->state == DEFECT_UNTRIED ||
                !seen->origin.is_tried || (seen->proof.programs == 0 && seen->state != DEFECT_OPEN))
                continue;
            MERGE_ASSERT(model->plans[defect->number].verified == digest_of(shard));
            MERGE_ASSERT(!shard->programs.present[model->plans[defect->number].mistake]);
            count++;
        }
    }
    return count;
}

/* During a night that is not calm, the user goes on with the list. */
static size_t night_run(struct model *model, bool is_calm)
{
    static struct night night;

    shards_run(model, &night, is_calm);
    if (!is_calm && draw(model, 4) == 0)
        (void)command_run(model, false);
    state_load(model);
    if (!is_calm)
        (draw(model, 2) == 0 ? mark_draw : folder_edit)(model);
    state_save(model);
    state_load(model);
    model_copy(&night.before, model);
    files_merge(model, &night, list_merge(&model->list, night.lists, night.count));
    numbers_check(model, &night);
    const size_t fixes = fixes_check(model, &night);
    order_check(model, &night);
    model_end(&night.before);
    for (uint32_t i = 0; i < night.count; i++)
        model_end(&night.shards[i]);
    return fixes;
}

/* ---- Properties ------------------------------------------------------------------------------ */

Test(defects, only_what_is_verified_with_todays_programs_is_fixed)
{
    static struct model model;
    size_t green = 0, merged_fixes = 0, seen[DEFECT_STATES] = {};

    for (uint64_t seed = 1; seed <= 150; seed++) {
        model = (struct model){seed, octo_mix(seed), .programs.present = {1, 1, 1, 1, 1}};
        state_save(&model);
        for (uint32_t command = 0; command < 30; command++) {
            const bool is_green = command_run(&model, command % 6 == 0);
            list_check(&model, is_green);
            green += is_green && list_count(&model.list, STATUS_FIXED) > 0;
            for (size_t i = 0; i < model.list.count; i++)
                seen[model.list.defects[i]->state]++;
            programs_change(&model);
            if (seed % 5 == 0 && draw(&model, 2) == 0)
                merged_fixes += night_run(&model, draw(&model, 3) == 0);
        }
        model_end(&model);
    }
    cr_assert_gt(green, 100);
    cr_assert_gt(merged_fixes, 100);
    for (enum defect_state state = 0; state < DEFECT_STATES; state++)
        cr_assert_gt(seen[state], 0, "%s", defect_states[state]);
}

/* The odd seeds search with shards. */
static void search_run(struct model *model)
{
    if (model->seed % 2 == 1)
        (void)night_run(model, true);
    else
        (void)command_run(model, true);
}

Test(defects, each_mistake_gets_an_entry_and_exactly_the_fixed_ones_are_fixed)
{
    static struct model model;

    for (uint64_t seed = 1; seed <= 20; seed++) {
        model = (struct model){seed, octo_mix(seed), .programs.present = {1, 1, 1, 1, 1}};
        state_save(&model);
        for (uint32_t command = 0; command < 100 && model.list.count < MISTAKES; command++)
            search_run(&model);
        for (uint32_t step = 0; step < 12; step++) {
            model.programs.present[draw(&model, MISTAKES)] ^= 1;
            search_run(&model);
            cr_assert_eq(model.list.count, MISTAKES, "seed %" PRIu64 "\n%s", seed, model.state);
            for (size_t i = 0; i < MISTAKES; i++) {
                const struct defect *const defect = model.list.defects[i];
                const bool is_there = model.programs.present[model.plans[defect->number].mistake];
                cr_assert_eq(defect->state, is_there ? DEFECT_OPEN : DEFECT_FIXED,
                             "seed %" PRIu64 "\n%s", seed, model.state);
            }
        }
        model_end(&model);
    }
}

static bool gate_passes(struct model *model)
{
    static struct model gate;

    model_copy(&gate, model);
    gate.only_new = true;
    const bool passes = command_run(&gate, true);
    model_end(&gate);
    return passes;
}

/* The crash is found at once, and may still wait when the change is checked. */
Test(defects, a_gate_fails_only_for_what_is_new)
{
    static struct model model;

    for (uint64_t seed = 1; seed <= 15; seed++) {
        const uint32_t lacking = 1 + seed % (MISTAKES - 2);
        model = (struct model){seed, octo_mix(seed), .programs.present = {1, 1, 1, 1}};
        model.programs.present[lacking] = 0;
        state_save(&model);
        while (model.list.count < MISTAKES - 2)
            search_run(&model);
        const struct failure crash = failure_of(&model, MISTAKES - 1);
        list_take(&model.list, &crash);
        state_save(&model);
        model.programs.present[MISTAKES - 1] = model.programs.harmless = 1;
        cr_assert(gate_passes(&model), "seed %" PRIu64 "\n%s", seed, model.state);
        model.programs.present[lacking] = 1;
        cr_assert_not(gate_passes(&model), "seed %" PRIu64 "\n%s", seed, model.state);
        model.programs.present[lacking] = model.programs.present[0] = 0;
        search_run(&model);
        cr_assert(gate_passes(&model), "seed %" PRIu64 "\n%s", seed, model.state);
        model.programs.present[0] = 1;
        cr_assert_not(gate_passes(&model), "seed %" PRIu64 "\n%s", seed, model.state);
        model_end(&model);
    }
}

static struct defect *defect_add(struct defect_list *list, enum defect_stage stage,
                                 fault_set classes, uint64_t seed)
{
    struct defect *const defect = list_open(list, LOST);

    defect->stage = stage;
    defect->cause.classes = classes;
    defect->seed = seed;
    defect->failed = defect->tries = stage == DEFECT_MINIMIZED ? 10 : 0;
    defect->work.is_replayed = true;
    return defect;
}

static void gate_begin(struct defect_list *list)
{
    list_baseline_set(list, list_copy(list));
    list_fork(list, true);
    list->only_new = true;
}

static enum gate gate_of(struct defect_list *list, fault_set classes, uint64_t seed)
{
    struct defect *const defect = defect_add(list, DEFECT_MINIMIZED, classes, seed);
    const enum gate gate = defect_gate(list, defect);

    list_remove(list, defect);
    return gate;
}

/* A change that loses data without any fault also does so in the run that has waited. */
Test(defects, a_failure_that_waits_excuses_only_what_was_in_doubt)
{
    const struct failure failure = {
        7, .run = {LOST, FAULT_SET(KILL) | FAULT_SET(FAILED_WRITE) | FAULT_SET(PAUSE),
                   .fault_count = 3}};
    struct defect_list list = {};

    (void)defect_add(&list, DEFECT_MINIMIZED, FAULT_SET(KILL), 1);
    list_take(&list, &failure);
    cr_assert_eq(list.waiting_count, 1);
    gate_begin(&list);
    cr_assert_eq(gate_of(&list, FAULT_SET(FAILED_WRITE), 7), GATE_PASSES);
    cr_assert_eq(gate_of(&list, 0, 7), GATE_FAILS);
    list_free(&list);

    list_take(&list, &failure);
    gate_begin(&list);
    cr_assert_eq(gate_of(&list, FAULT_SET(PAUSE), 8), GATE_PASSES);
    cr_assert_eq(defect_gate(&list, defect_add(&list, DEFECT_EXAMINED, FAULT_SET(KILL), 7)),
                 GATE_PASSES);
    cr_assert_eq(gate_of(&list, FAULT_SET(PAUSE), 8), GATE_FAILS);
    list_free(&list);
}

Test(defects, a_partly_minimized_defect_fails_no_harmless_change)
{
    struct defect_list list = {};
    struct defect *const old =
        defect_add(&list, DEFECT_EXAMINED, FAULT_SET(FULL_DISK) | FAULT_SET(PAUSE), 1);

    gate_begin(&list);
    cr_assert_eq(gate_of(&list, FAULT_SET(FULL_DISK), 2), GATE_PASSES);
    cr_assert_eq(gate_of(&list, FAULT_SET(KILL), 2), GATE_FAILS);
    cr_assert_eq(gate_of(&list, 0, 2), GATE_FAILS);
    (void)defect_add(&list, DEFECT_MINIMIZED, FAULT_SET(PAUSE), 3);
    gate_begin(&list);
    cr_assert_eq(gate_of(&list, FAULT_SET(FULL_DISK), 2), GATE_FAILS);

    /* Its plan has stopped failing. */
    for (uint64_t tries = 0; tries <= 10; tries += 10) {
        old->failed = old->tries = tries;
        old->state = DEFECT_UNDECIDED;
        gate_begin(&list);
        old->state = DEFECT_UNDECIDED;
        cr_assert_eq(defect_gate(&list, old), tries == 0 ? GATE_PASSES : GATE_UNVERIFIED);
        old->state = DEFECT_OPEN;
        cr_assert_eq(defect_gate(&list, old), GATE_FAILS);
    }

    /* The same night has found its cause again. */
    old->state = DEFECT_UNDECIDED;
    (void)defect_add(&list, DEFECT_MINIMIZED, old->cause.classes, 4);
    gate_begin(&list);
    old->state = DEFECT_RECURS;
    cr_assert_eq(defect_gate(&list, old), GATE_PASSES);
    list_free(&list);
}

Test(defects, a_gate_verifies_old_defects_for_half_of_its_time_unless_they_fail_anew)
{
    static struct model model;
    static struct task_report report;
    const struct defect_store store = {&model, .is_listed = is_listed};
    struct defect_list *const list = &model.list;
    struct defect *const old = defect_add(list, DEFECT_MINIMIZED, FAULT_SET(KILL), 1);
    struct schedule schedule = {100, 80, .jobs = 1, .seeds_remain = true};
    struct task task = {TASK_REPLAY, .defect = old->number};

    gate_begin(list);
    report.ending = TASK_DONE;
    results_take(list, &store, &task, &report);
    cr_assert_eq(schedule_next(list, &store, &schedule, &task), SCHEDULE_TASK);
    cr_assert(task.kind == TASK_VERIFY && task.limit_ns == 30);
    results_take(list, &store, &task, &report);
    schedule.left_ns = 50;
    cr_assert_eq(schedule_next(list, &store, &schedule, &task), SCHEDULE_SEED);
    cr_assert_eq(defect_gate(list, old), GATE_PASSES);

    old->state = DEFECT_OPEN;
    report.cause = causes[MISTAKES - 1];
    memcpy(report.other, report.cause.symptom, sizeof report.other);
    results_take(list, &store, &(struct task){TASK_REPLAY, .defect = old->number}, &report);
    cr_assert_eq(defect_gate(list, old), GATE_UNVERIFIED);
    cr_assert_eq(schedule_next(list, &store, &schedule, &task), SCHEDULE_TASK);
    cr_assert(task.kind == TASK_VERIFY && task.limit_ns == 50);
    list_free(list);
}

/* The entry that is marked still waits, with the runs of four mistakes. */
Test(defects, a_mark_excuses_only_its_own_defect)
{
    static struct model model;

    for (uint64_t seed = 1; seed <= 16; seed++) {
        model = (struct model){seed, octo_mix(seed), .programs.present = {1, 1, 1, 1}};
        for (uint32_t i = 0; i < 4; i++) {
            const struct failure failure = failure_of(&model, (uint32_t)(seed / 2 + i) % 4);
            list_take(&model.list, &failure);
        }
        cr_assert_null(mark_set(&model.list, 1, &(struct triage){.mark = MARK_KNOWN}));
        state_save(&model);
        for (uint32_t command = 0; command < 20; command++)
            search_run(&model);
        cr_assert_eq(model.list.count, 4, "seed %" PRIu64 "\n%s", seed, model.state);
        for (size_t i = 0; i < model.list.count; i++) {
            const struct defect *const defect = model.list.defects[i];
            const bool is_own = model.plans[defect->number].mistake == seed / 2 % 4;
            cr_assert_eq(defect_status(defect), is_own ? STATUS_KNOWN : STATUS_OPEN,
                         "seed %" PRIu64 "\n%s", seed, model.state);
            cr_assert(!is_own || defect->number == 1, "seed %" PRIu64 "\n%s", seed, model.state);
        }
        model_end(&model);
    }
}

/* The middle cause is the same as each of the others, which are not the same. */
Test(defects, a_cause_between_two_others_joins_one_in_any_order)
{
    static const struct place places[] = {{PLACE_LOST, "write", "log"},
                                          {PLACE_LOST, "rename", "snap"}};
    static struct defect_list lists[3];
    char *first = nullptr;

    for (uint32_t i = 0; i < 3; i++) {
        struct defect *const defect = list_open(&lists[i], LOST);
        defect->id += 2 * i;
        defect->stage = DEFECT_MINIMIZED;
        defect->cause.classes = FAULT_SET(POWER_LOSS);
        for (uint32_t k = i / 2; k <= (i + 1) / 2; k++)
            cause_place_add(&defect->cause, &places[k]);
    }
    for (uint32_t order = 0; order < 6; order++) {
        const uint32_t step = 1 + order / 3;
        const struct defect_list *const others[] = {&lists[order % 3], &lists[(order + step) % 3],
                                                    &lists[(order + 2 * step) % 3]};
        struct defect_list list = {};
        free(list_merge(&list, others, 3).at);
        char *const text = state_text(&list);
        cr_assert_eq(list.count, 2, "%s", text);
        cr_assert_str_eq(text, first != nullptr ? first : text);
        free(first);
        first = text;
        list_free(&list);
    }
    free(first);
    for (uint32_t i = 0; i < 3; i++)
        list_free(&lists[i]);
}

Test(defects, no_state_leads_to_fixed_without_a_replay_and_the_verifier)
{
    for (enum defect_state state = 0; state < DEFECT_STATES; state++) {
        for (enum defect_event event = 0; event < DEFECT_EVENTS; event++) {
            enum defect_state next = state;
            if (!defect_may(state, event))
                continue;
            defect_step(&next, event);
            cr_assert(next != DEFECT_FIXED || state == DEFECT_VERIFIED ||
                      event == DEFECT_IS_MARKED_FIXED);
            cr_assert(next != DEFECT_VERIFIED || state == DEFECT_PASSED || state == DEFECT_FIXED);
            cr_assert(event != DEFECT_COMMAND_BEGINS || next <= DEFECT_UNTRIED);
        }
    }
}
