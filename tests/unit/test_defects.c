/* Drives a list of defects through searches, changes of the programs, verifications, interruptions
 * and edits of its folder. A model stands for the programs, the workers and the files. */
#include <criterion/criterion.h>

#include "sim/defects/state.h"
#include "sim/defects/tasks.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define LOST "consistency: lost"

constexpr uint32_t MISTAKES = 5;
constexpr uint32_t NUMBERS = 256;
constexpr uint32_t JOBS_MOST = 3;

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
        bool is_gone, is_edited, is_kept;
        uint64_t verified; /* the digest of the programs with which the verifier has said so */
    } plans[NUMBERS], made;
    bool crash_is_known;
    char *state;
    struct defect_list list;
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

static bool files_take(void *context, struct defect *defect)
{
    struct model *const model = context;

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
    size_t size = 0;

    free(model->state);
    FILE *const out = open_memstream(&model->state, &size);
    state_write(&model->list, out);
    cr_assert_eq(fclose(out), 0);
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
    report->finished = true;
    report->failed = report->tries = task->kind >= TASK_SHRINK ? 10 : 0;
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

/* Tasks end in any order. A command that is not calm has little time, and may be killed. Returns
 * whether it has ended with the status 0. */
static bool command_run(struct model *model, bool is_calm)
{
    const struct defect_store store = {model,   is_edited,    files_take,
                                       nullptr, entry_remove, is_listed};
    const uint32_t jobs = 1 + draw(model, JOBS_MOST);
    uint32_t time = is_calm ? UINT32_MAX : draw(model, 1u << draw(model, 9));
    uint32_t seeds = 1 + draw(model, 12), running = 0;
    static struct task tasks[JOBS_MOST];
    char error[STATE_ERROR_BYTES];

    list_free(&model->list);
    cr_assert(state_read(&model->list, model->state, error), "%s", error);
    if (!is_calm)
        folder_edit(model);
    list_begin(&model->list);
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
    state_save(model);
    return list_count(&model->list, STATUS_OPEN) + list_count(&model->list, STATUS_UNVERIFIED) == 0;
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
        cr_assert_eq(plan->verified, digest_of(model), "seed %" PRIu64 "\n%s", model->seed,
                     model->state);
        cr_assert(!plan->is_gone && !model->programs.present[plan->mistake], "seed %" PRIu64 "\n%s",
                  model->seed, model->state);
    }
}

Test(defects, only_what_is_verified_with_todays_programs_is_fixed)
{
    static struct model model;
    size_t green = 0, seen[DEFECT_STATES] = {};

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
        }
        list_free(&model.list);
        free(model.state);
    }
    cr_assert_gt(green, 100);
    for (enum defect_state state = 0; state < DEFECT_STATES; state++)
        cr_assert_gt(seen[state], 0, "%s", defect_states[state]);
}

Test(defects, each_mistake_gets_an_entry_and_exactly_the_fixed_ones_are_fixed)
{
    static struct model model;

    for (uint64_t seed = 1; seed <= 20; seed++) {
        model = (struct model){seed, octo_mix(seed), .programs.present = {1, 1, 1, 1, 1}};
        state_save(&model);
        for (uint32_t command = 0; command < 100 && model.list.count < MISTAKES; command++)
            (void)command_run(&model, true);
        for (uint32_t step = 0; step < 12; step++) {
            model.programs.present[draw(&model, MISTAKES)] ^= 1;
            (void)command_run(&model, true);
            cr_assert_eq(model.list.count, MISTAKES, "seed %" PRIu64 "\n%s", seed, model.state);
            for (size_t i = 0; i < MISTAKES; i++) {
                const struct defect *const defect = model.list.defects[i];
                const bool is_there = model.programs.present[model.plans[defect->number].mistake];
                cr_assert_eq(defect->state, is_there ? DEFECT_OPEN : DEFECT_FIXED,
                             "seed %" PRIu64 "\n%s", seed, model.state);
            }
        }
        list_free(&model.list);
        free(model.state);
    }
}

Test(defects, no_state_leads_to_fixed_without_a_replay_and_the_verifier)
{
    for (enum defect_state state = 0; state < DEFECT_STATES; state++) {
        for (enum defect_event event = 0; event < DEFECT_EVENTS; event++) {
            enum defect_state next = state;
            if (!defect_may(state, event))
                continue;
            defect_step(&next, event);
            cr_assert(next != DEFECT_FIXED || state == DEFECT_VERIFIED);
            cr_assert(next != DEFECT_VERIFIED || state == DEFECT_PASSED);
            cr_assert(event != DEFECT_COMMAND_BEGINS || next <= DEFECT_UNTRIED);
        }
    }
}
