/* Applies the reports of tasks to a list of defects. */
#include "sim/defects/tasks.h"

#include "common/text/text.h"
#include "sim/base/texts.h"
#include "sim/defects/marks.h"

#include <stdlib.h>
#include <string.h>

struct taking {
    struct defect_list *list;
    const struct defect_store *store;
    const struct task *task;
    const struct task_report *report;
};

static bool is_listed(const struct defect_store *store, const char *signature, fault_set classes)
{
    return store->is_listed(store->context, signature, classes);
}

static void note_set(struct defect *defect, const char *start, const char *rest)
{
    octo_text_add(&(struct octo_text){defect->note, sizeof defect->note, 0}, "%s%s", start, rest);
}

/* ---- Causes ---------------------------------------------------------------------------------- */

static bool is_first_pass(const struct task *task)
{
    return task->kind == TASK_EXAMINE || task->kind == TASK_SAMPLE;
}

/* An examination has tried each class, but leaves many faults. That does not make its plan rough.
 */
static struct cause cause_found(const struct taking *taking)
{
    struct cause cause = taking->report->cause;

    if (taking->report->is_draft || (is_first_pass(taking->task) && !taking->report->finished))
        cause.fault_count = 0;
    return cause;
}

static void files_take(const struct taking *taking, struct defect *defect)
{
    if (!taking->store->files_take(taking->store->context, defect, taking->report->is_listed))
        return;
    memcpy(defect->signature, taking->task->signature, sizeof defect->signature);
    defect->is_begun &= taking->task->kind == TASK_RECORD && taking->task->of_own_plan &&
                        taking->task->seed == defect->seed;
    defect->seed = taking->task->seed;
    defect->has_plan = true;
    defect->has_story = !taking->report->is_listed;
    defect->lacks_extras = taking->report->tries > 0 &&
                           (taking->task->kind != TASK_EXTRAS || !taking->report->finished);
    defect->failed = taking->report->failed;
    defect->tries = taking->report->tries;
    defect->note[0] = '\0';
    defect->proof = (struct proof){};
    defect->is_former = false;
}

/* Two lists that have examined one run give its defect one id. */
static uint64_t cause_digest(const struct cause *cause, uint64_t seed)
{
    uint64_t digest = octo_hash(&cause->classes, sizeof cause->classes, seed);
    char text[PLACE_TEXT_BYTES];

    for (uint32_t i = 0; i < cause->place_count; i++) {
        (void)place_text(&cause->places[i], text);
        digest = octo_hash(text, strlen(text), digest);
    }
    return digest;
}

static bool has_site(const struct defect *defect)
{
    return begins_with(defect->signature, "machine: ") &&
           strstr(defect->signature, " at <") != nullptr;
}

/* The symptom of a crash names only a function, which may have the code of all commands. So only a
 * crash at the same instruction shows that the command does not matter. */
static struct defect *site_twin(const struct taking *taking, const struct defect *entry)
{
    for (size_t i = 0; i < taking->list->count; i++) {
        struct defect *const other = taking->list->defects[i];
        if (other != entry && defect_is_understood(other) && has_site(other) &&
            other->triage.mark == MARK_NONE &&
            strcmp(other->signature, taking->task->signature) == 0)
            return other;
    }
    return nullptr;
}

static void cause_set(const struct taking *taking, struct defect *defect)
{
    const struct task *const task = taking->task;
    const struct task_report *const report = taking->report;
    const bool is_at_any_command =
        defect->stage != DEFECT_WAITING && has_site(defect) && defect->cause.place_count == 0;

    files_take(taking, defect);
    defect->cause = cause_found(taking);
    if (is_at_any_command)
        defect->cause.place_count = 0;
    if (defect->stage == DEFECT_WAITING)
        list_identify(taking->list, defect, cause_digest(&defect->cause, task->seed));
    list_see(taking->list, defect);
    defect->is_news = defect->work.is_replayed = true;
    defect->stage = report->finished && report->tries > 0 ? DEFECT_MINIMIZED : DEFECT_EXAMINED;
    defect->work.is_spent = !report->is_draft && defect->stage != DEFECT_MINIMIZED &&
                            (report->finished || !(task->is_turn || is_first_pass(task)));
    defect_step(&defect->state, DEFECT_FAILS);
    /* Failures that wait have been found under the first rule. */
    if (defect->rule.rule == 0 && 2 * report->failed >= report->tries)
        defect->rule = report->rule;
}

static bool rate_is_higher(const struct task_report *report, const struct defect *than)
{
    return report->failed > 0 &&
           (than->tries == 0 || report->failed * than->tries > than->failed * report->tries);
}

/* Fewer faults are worth more than a higher rate, unless the plan then hardly fails. */
static bool is_better(const struct task_report *report, const struct defect *than)
{
    const uint32_t needs = cause_need_count(&report->cause), old = cause_need_count(&than->cause);

    if (needs == old)
        return rate_is_higher(report, than);
    return needs < old ? 2 * report->failed >= report->tries
                       : 2 * than->failed < than->tries && rate_is_higher(report, than);
}

/* An entry has got the cause in the report. It joins an open defect with that cause, unless the
 * user's work would then be lost. `suspect` has seemed to explain its run, or is NULL. */
static void cause_place(const struct taking *taking, struct defect *entry,
                        const struct defect *suspect)
{
    const struct defect_store *const store = taking->store;
    const struct cause cause = cause_found(taking);
    struct defect *const same = list_twin(taking->list, entry, &cause);
    struct defect *const twin = same != nullptr ? same : site_twin(taking, entry);

    if (twin == nullptr || entry->has_passed || mark_holds(taking->list, entry) ||
        store->is_edited(store->context, entry, false)) {
        cause_set(taking, entry);
        return;
    }
    if (twin != same)
        twin->cause.place_count = 0;
    twin->work.is_unlisted |= entry->work.is_unlisted;
    twin->runs += entry->runs;
    list_see(taking->list, twin);
    twin->work.doubts += twin == suspect;
    twin->strays += twin != suspect && taking->task->kind != TASK_SAMPLE;
    if (!twin->is_foreign && !twin->has_passed && !twin->work.is_busy &&
        twin->triage.mark == MARK_NONE && !list_leaves(taking->list, twin) &&
        is_better(taking->report, twin) && !store->is_edited(store->context, twin, true)) {
        cause_set(taking, twin);
    } else if (twin->triage.mark == MARK_NONE && cause.place_count > 0 &&
               cause.place_count < twin->cause.place_count) {
        twin->cause.place_count = cause.place_count;
        memcpy(twin->cause.places, cause.places, sizeof cause.places);
    }
    store->remove(store->context, entry, twin);
}

/* The user's work keeps an entry from joining another, and a plan with a rate is not given up for
 * one without. */
void task_listed_set(struct task *task, const struct defect_list *list,
                     const struct defect_store *store)
{
    const struct defect *const own = list_find(list, task->defect);
    const bool is_of_entry = task->kind == TASK_EXAMINE || task->kind == TASK_SHRINK;

    task->listed_count = 0;
    if (task->kind == TASK_SAMPLE)
        task->listed[task->listed_count++] = own->cause;
    if (is_of_entry && (own->has_passed || own->tries > 0 || mark_holds(list, own) ||
                        store->is_edited(store->context, own, false)))
        return;
    for (size_t i = 0; i < list->count && task->listed_count < TASK_LISTED_MAX; i++) {
        const struct defect *const other = list->defects[i];
        if (other != own && defect_is_understood(other) &&
            strcmp(other->cause.symptom, own->cause.symptom) == 0)
            task->listed[task->listed_count++] = other->cause;
    }
}

/* A failure with fewer needs than its twin gives that a better plan, unless it is only a sample. */
bool task_is_listed(const struct task *task, const struct cause *cause)
{
    if (task->kind == TASK_RETRY && cause_is_same(&task->cause, cause))
        return false;
    for (uint32_t i = 0; i < task->listed_count; i++) {
        if (cause_is_same(&task->listed[i], cause))
            return (task->kind == TASK_SAMPLE && i == 0) ||
                   cause_need_count(cause) >= cause_need_count(&task->listed[i]);
    }
    return false;
}

/* A plan with a rate can show a fix, so only another such plan replaces it. A mark is for the seed
 * of the plan, and must not move to another one. */
bool task_may_replace_plan(const struct task *task, const struct defect *defect)
{
    return (task->kind == TASK_EXAMINE || task->kind == TASK_SHRINK) && defect->tries == 0 &&
           (defect->triage.mark == MARK_NONE || task->seed == defect->seed);
}

/* A run of a defect has turned out to have another cause. */
static void other_cause_take(const struct taking *taking, const struct defect *defect)
{
    struct defect *const entry = list_open(taking->list, taking->report->cause.symptom);

    entry->runs = 1;
    entry->work.is_unlisted = defect->work.is_unlisted;
    cause_place(taking, entry, nullptr);
}

/* ---- Failures that wait ---------------------------------------------------------------------- */

/* Returns the failure of an entry's task, which has ended. A seed may wait more than once. */
static struct failure *failure_release(const struct defect_list *list, const struct defect *entry)
{
    struct failure *failure = list->waiting;

    while (!failure->is_taken || strcmp(failure->run.symptom, entry->cause.symptom) != 0) {
        failure++;
        octo_assert(failure < list->waiting + list->waiting_count);
    }
    failure->is_taken = false;
    return failure;
}

/* The run of an old failure has another one with today's programs. */
static void failure_replace(const struct taking *taking, const struct failure *failure)
{
    const char *const other = taking->report->other;
    struct failure new = {
        .seed = failure->seed,
        .steering = failure->steering,
        .plan = failure->plan,
        .run = {.classes = failure->run.classes, .fault_count = failure->run.fault_count}};

    if (is_listed(taking->store, other, new.run.classes))
        return;
    memcpy(new.signature, other, sizeof new.signature);
    memcpy(new.why, other, sizeof new.signature);
    cause_symptom(other, new.run.symptom);
    if (failure->from_entry)
        taking->list->has_other_failure = true;
    else
        list_take(taking->list, &new);
}

/* A failure of an earlier command may be gone, because the programs have changed. */
static void refusal_take(const struct taking *taking, struct defect *entry)
{
    const struct task *const task = taking->task;
    const struct task_report *const report = taking->report;
    struct failure *const failure = failure_release(taking->list, entry);
    const struct failure old = *failure;
    const bool is_last = entry->runs - entry->unkept == 1, differs = report->other[0] != '\0';

    if (report->ending == TASK_PASSES && task->of_own_plan && !failure->from_entry) {
        entry->has_plan = false; /* Only that has passed, so the seed is tried next. */
    } else if (report->ending == TASK_FAILED || !failure->is_old) {
        failure->is_refused = task->kind == TASK_EXAMINE;
        entry->work.is_unrecorded |= task->kind == TASK_RECORD;
        entry->is_news |= entry->note[0] == '\0';
        note_set(entry, "it cannot be minimized: ", report->why);
    } else if (is_last && entry->has_plan && !failure->from_entry && !differs) {
        failure->from_entry = true;
        memcpy(failure->signature, entry->signature, sizeof failure->signature);
    } else {
        list_unwait(taking->list, failure);
        if (is_last) {
            defect_step(&entry->state, DEFECT_CANNOT_TELL);
            entry->is_news = entry->origin.is_tried = true;
            note_set(entry,
                     differs ? "it fails differently: "
                             : "it no longer fails, but it was not minimized, so that shows no "
                               "fix; if you have fixed it, delete its folder",
                     report->other);
        }
        if (differs)
            failure_replace(taking, &old);
    }
}

/* A mark is for the run of the plan, unless the symptom names the mistake. */
static void examination_take(const struct taking *taking, struct defect *entry)
{
    struct failure *const failure = failure_release(taking->list, entry);
    const struct defect *const suspect = list_suspect(taking->list, failure);

    entry->work.is_unlisted = !failure->is_old;
    entry->origin = (struct origin){.id = failure->is_inherited ? entry->origin.id : 0};
    if (failure->seed != entry->seed && !cause_is_specific(&entry->cause))
        mark_end(entry);
    list_unwait(taking->list, failure);
    entry->runs = 1;
    entry->unkept = 0;
    cause_place(taking, entry, suspect);
}

/* ---- Further runs of a defect ---------------------------------------------------------------- */

static void further_run_take(const struct taking *taking, struct defect *defect)
{
    const struct cause found = cause_found(taking);

    if (!cause_is_same(&defect->cause, &found)) {
        defect->runs -= defect->runs > defect->origin.runs;
        other_cause_take(taking, defect);
    } else if (taking->task->kind == TASK_RETRY && rate_is_higher(taking->report, defect)) {
        cause_place(taking, defect, nullptr);
    }
}

/* ---- Fixes ----------------------------------------------------------------------------------- */

static void answer_apply(struct defect *defect)
{
    static const enum defect_event events[] = {[PROOF_FAILS] = DEFECT_FAILS,
                                               [PROOF_CANNOT_TELL] = DEFECT_CANNOT_TELL,
                                               [PROOF_FIXED] = DEFECT_IS_VERIFIED};

    if (defect->proof.answer != PROOF_NONE)
        defect_step(&defect->state, events[defect->proof.answer]);
    defect->has_passed |= defect->proof.answer == PROOF_FIXED;
    if (defect->proof.answer == PROOF_FAILS) {
        defect->through = 0;
        defect->has_stopped = false;
    }
}

/* Another release of Octo may word a failure differently. That is certain if the programs are the
 * same, and likely at the first replay of a defect from an earlier release. */
static bool is_renamed(const struct defect *defect, const struct task_report *report)
{
    const size_t property = strcspn(defect->signature, ":") + 1;

    return defect->state == DEFECT_OPEN && report->other[0] != '\0' &&
           strncmp(defect->signature, report->other, property) == 0 &&
           (report->is_unchanged || defect->is_former) &&
           cause_has_places(&defect->cause, &report->cause);
}

/* A mark stands for the verifier. If the entry was never examined, its needs are not known. */
static void pass_note(const struct taking *taking, struct defect *defect)
{
    if (defect->triage.mark == MARK_FIXED) {
        defect->proof.answer = PROOF_FIXED;
        if (defect->tries == 0 && defect->cause.classes == 0)
            defect->cause.classes = taking->report->cause.classes;
    } else if (defect->note[0] == '\0' && defect->proof.answer == PROOF_NONE &&
               list_shares(taking->list, defect)) {
        note_set(defect, "its plan passes, and its verification is the share of another shard", "");
    }
}

/* Programs that have not changed have no fix, even if this release of Octo runs the plan in another
 * way. */
static void replay_take(const struct taking *taking, struct defect *defect)
{
    const struct task_report *const report = taking->report;

    defect->rule = report->rule;
    if (defect->proof.programs != report->proof.programs) {
        defect->proof = (struct proof){.programs = report->proof.programs};
        defect->note[0] = '\0';
    }
    if (is_renamed(defect, report)) {
        memcpy(defect->signature, report->other, sizeof defect->signature);
        cause_symptom(defect->signature, defect->cause.symptom);
    }
    const bool fails = strcmp(defect->cause.symptom, report->cause.symptom) == 0 &&
                       cause_has_places(&defect->cause, &report->cause);
    defect->is_former = false;
    defect->work.fails_anew = report->other[0] != '\0' &&
                              !symptom_is_old(taking->list, report->cause.symptom) &&
                              !is_listed(taking->store, report->other, report->cause.classes);
    if (fails || (report->is_unchanged && defect->state == DEFECT_OPEN)) {
        defect->proof.answer = PROOF_FAILS;
        defect->is_news |= defect->state != DEFECT_OPEN;
        note_set(defect, fails ? "" : "its plan passes now, but the programs have not changed", "");
    }
    if (fails)
        list_see(taking->list, defect);
    else
        pass_note(taking, defect);
    defect->has_stopped |= defect->state == DEFECT_OPEN;
    defect_step(&defect->state, DEFECT_PASSES);
    answer_apply(defect);
}

static void verification_take(const struct taking *taking, struct defect *defect)
{
    const struct task_report *const report = taking->report;
    struct proof *const proof = &defect->proof;

    proof->answer = report->proof.answer;
    memcpy(proof->resume, report->proof.resume, sizeof proof->resume);
    if (strstr(proof->warnings, report->proof.warnings) == nullptr)
        octo_append(proof->warnings, sizeof proof->warnings, "%s%s",
                    proof->warnings[0] != '\0' ? "; " : "", report->proof.warnings);
    note_set(defect, report->why, "");
    if (report->is_undecided)
        defect_step(&defect->state, DEFECT_CANNOT_TELL);
    else
        answer_apply(defect);
    defect->is_news |= defect->state == DEFECT_OPEN || defect->state == DEFECT_UNDECIDED;
    if (defect->state == DEFECT_OPEN)
        list_see(taking->list, defect);
    taking->list->has_other_failure |=
        report->other[0] != '\0' && !is_listed(taking->store, report->other, defect->cause.classes);
    for (uint32_t i = 0; i < report->failure_count; i++)
        list_take(taking->list, &report->failures[i]);
}

static void check_take(const struct taking *taking, struct defect *defect)
{
    if (taking->report->ending == TASK_OUT_OF_TIME)
        return;
    defect->work.is_replayed = defect->origin.is_tried = true;
    if (taking->report->ending != TASK_DONE) {
        defect_step(&defect->state, DEFECT_CANNOT_TELL);
        defect->proof = (struct proof){};
        defect->is_news = true;
        note_set(defect, "it cannot be verified: ", taking->report->why);
    } else if (taking->task->kind == TASK_REPLAY) {
        replay_take(taking, defect);
    } else {
        verification_take(taking, defect);
    }
}

void results_aimed(struct defect_list *list, const struct task *task, bool has_verdict)
{
    struct defect *const defect = list_find(list, task->defect);

    defect->work.aiming--;
    if (defect->state != DEFECT_VERIFIED)
        return;
    defect->proof.aimed += has_verdict;
    defect->work.aimed_in_vain += !has_verdict;
    if (defect->work.aimed_in_vain < DEFECT_AIMED_SEEDS)
        return;
    defect_step(&defect->state, DEFECT_CANNOT_TELL);
    defect->proof = (struct proof){};
    defect->is_news = true;
    note_set(defect, "cannot tell: most seeds that aim at it have no verdict", "");
}

/* ---- Known defects --------------------------------------------------------------------------- */

static void known_take(struct defect_list *list, const struct task_report *report)
{
    struct defect *const defect = list_add(list, list_last_free(list));

    defect->cause = report->cause;
    defect->stage = DEFECT_MINIMIZED;
    defect->rule = report->rule;
    defect->is_foreign = true;
}

/* Only the runs of earlier commands have not been looked up yet. */
static bool is_known(const struct defect_list *list, const struct defect_store *store,
                     const struct defect *defect)
{
    bool listed = defect->state == DEFECT_OPEN || is_listed(store, defect->signature, 0);

    for (size_t i = 0; i < list->count && defect->stage != DEFECT_WAITING; i++) {
        const struct defect *const avoided = list->defects[i];
        if (avoided->is_foreign && cause_is_same(&avoided->cause, &defect->cause))
            return true;
    }
    if (defect->stage != DEFECT_WAITING)
        return !defect->work.is_unlisted &&
               is_listed(store, defect->signature, defect->cause.classes);
    for (size_t i = 0; i < list->waiting_count && listed; i++) {
        const struct failure *const failure = &list->waiting[i];
        listed = strcmp(failure->run.symptom, defect->cause.symptom) != 0 ||
                 (failure->is_old && is_listed(store, failure->signature, failure->run.classes));
    }
    return listed;
}

static void known_note(struct defect_list *list, const struct defect_store *store)
{
    for (size_t i = 0; i < list->count; i++)
        list->defects[i]->is_listed = is_known(list, store, list->defects[i]);
    marks_apply(list);
}

/* ---- The whole ------------------------------------------------------------------------------- */

static void minimizing_take(const struct taking *taking, struct defect *defect)
{
    const enum task_kind kind = taking->task->kind;
    const struct task_report *const report = taking->report;

    if (report->ending == TASK_OUT_OF_TIME) {
        if (defect->stage == DEFECT_WAITING)
            (void)failure_release(taking->list, defect);
    } else if (report->ending != TASK_DONE && defect->stage == DEFECT_WAITING) {
        refusal_take(taking, defect);
    } else if (report->ending != TASK_DONE) {
        defect->work.is_spent |= kind != TASK_SAMPLE;
        if (kind == TASK_SHRINK)
            note_set(defect, "it cannot be minimized: ", report->why);
    } else if (kind == TASK_RECORD) {
        (void)failure_release(taking->list, defect);
        files_take(taking, defect);
    } else if (kind == TASK_EXAMINE) {
        examination_take(taking, defect);
    } else if (kind == TASK_EXTRAS) {
        if (report->tries > 0) /* A rate does not hold for a scenario with other steps. */
            files_take(taking, defect);
        defect->work.is_spent = defect->lacks_extras;
    } else if (kind != TASK_SHRINK) {
        further_run_take(taking, defect);
    } else if (report->failed > 0 || defect->tries == 0 ||
               (report->tries > 0 && defect->failed == 0)) {
        cause_place(taking, defect, nullptr);
    } else {
        defect->work.is_spent = report->finished || !taking->task->is_turn;
    }
}

void results_take(struct defect_list *list, const struct defect_store *store,
                  const struct task *task, const struct task_report *report)
{
    const struct taking taking = {list, store, task, report};

    if (task->kind == TASK_KNOWN) {
        if (report->ending == TASK_DONE)
            known_take(list, report);
        return;
    }
    struct defect *const defect = list_find(list, task->defect);
    defect->work.is_busy = false;
    if (task->kind == TASK_REPLAY || task->kind == TASK_VERIFY)
        check_take(&taking, defect);
    else
        minimizing_take(&taking, defect);
}

void results_settle(struct defect_list *list, const struct defect_store *store)
{
    known_note(list, store);
    list_settle(list);
    for (size_t i = list->count; i-- > 0;) {
        struct defect *const entry = list->defects[i];
        if (defect_is_empty(entry) && !entry->work.is_busy)
            store->remove(store->context, entry, nullptr);
    }
    known_note(list, store);
    for (size_t i = 0; i < list->count; i++) {
        struct defect *const defect = list->defects[i];
        defect->is_new = defect_status(defect) == STATUS_OPEN && !defect_is_old(list, defect);
    }
}
