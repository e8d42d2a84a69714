/* Applies the results of tasks to the list and to its folder. */
#include "sim/findings/session.h"

#include "sim/base/host_memory.h"
#include "sim/base/texts.h"
#include "sim/min/job.h"
#include "sim/run/failed_tests.h"

#include <inttypes.h>
#include <stdlib.h>

#define NOT_VERIFIED "the time has ended before it was verified"

/* ---- Files ----------------------------------------------------------------------------------- */

static const char *line_after(const char *line)
{
    return line + strcspn(line, "\n") + (strchr(line, '\n') != NULL);
}

static void text_put(struct findings *findings, const struct defect *defect, const char *name)
{
    char *text = NULL;
    size_t size = 0;
    FILE *const out = open_memstream(&text, &size);

    host_memory_require(out != NULL);
    if (defect != NULL)
        report_markdown(findings, defect, out);
    else
        page_write(findings, out);
    host_memory_require(fclose(out) == 0);
    folder_put(&findings->folder, defect, name, text);
    free(text);
}

/* The story is the comment at the end of a plan. */
static void story_take(struct defect *defect, const char *plan)
{
    size_t size = 0, used = 0;

    free(defect->story);
    FILE *const out = open_memstream(&defect->story, &size);
    host_memory_require(out != NULL);
    for (const char *line = min_plan_story(plan); *line != '\0'; line = line_after(line)) {
        if (begins_with(line, "# ") && !begins_with(line, "# What happens:"))
            fprintf(out, "%.*s\n", (int)strcspn(line + 2, "\n"), line + 2);
    }
    host_memory_require(fclose(out) == 0);
    defect->settings[0] = '\0';
    for (const char *line = plan; *line != '\0'; line = line_after(line)) {
        const int length = (int)strcspn(line, "\n");
        if ((begins_with(line, "nodes ") || begins_with(line, "vary ") ||
             begins_with(line, "file-system ")) &&
            used + (size_t)length + 2 < sizeof defect->settings)
            used += (size_t)snprintf(defect->settings + used, sizeof defect->settings - used,
                                     "%s%.*s", used > 0 ? "; " : "", length, line);
    }
}

/* Gives a defect the plan and the diagram that a task has made. */
static void files_take(struct findings *findings, struct defect *defect, const struct task *task,
                       const struct task_report *report)
{
    char path[PATH_MAX];
    char *const plan =
        folder_read(folder_work_path(&findings->folder, task->worker, DEFECT_PLAN, path));
    char *const diagram =
        folder_read(folder_work_path(&findings->folder, task->worker, DEFECT_DIAGRAM, path));

    if (plan != NULL && diagram != NULL) {
        folder_put(&findings->folder, defect, DEFECT_PLAN, plan);
        folder_put(&findings->folder, defect, DEFECT_DIAGRAM, diagram);
        story_take(defect, plan);
        memcpy(defect->signature, task->signature, sizeof defect->signature);
        defect->seed = task->seed;
        defect->has_plan = defect->has_story = true;
        defect->failed = report->failed;
        defect->tries = report->tries;
        defect->note[0] = '\0';
        free(defect->told_plan);
        defect->told_plan = NULL;
    }
    free(plan);
    free(diagram);
}

static size_t lines_count(const char *plan)
{
    size_t count = 0;

    for (const char *line = plan; *line != '\0'; line = line_after(line))
        count += *line != '#' && *line != '\n' && !begins_with(line, "input ") &&
                 !begins_with(line, "host-files ");
    return count;
}

/* A plan with a rate can show a fix, so only another such plan replaces it. */
void entries_progress_take(struct findings *findings, const struct task *task)
{
    struct defect *const defect = list_find(&findings->list, task->defect);
    char path[PATH_MAX];

    if ((task->kind != TASK_EXAMINE && task->kind != TASK_SHRINK) || defect->tries > 0)
        return;
    char *const plan =
        folder_read(folder_work_path(&findings->folder, task->worker, DEFECT_PLAN, path));
    char *old = folder_read(folder_path(&findings->folder, defect, DEFECT_PLAN, path));
    if (plan != NULL && (old == NULL || lines_count(plan) < lines_count(old))) {
        folder_put(&findings->folder, defect, DEFECT_PLAN, plan);
        memcpy(defect->signature, task->signature, sizeof defect->signature);
        if (defect->has_story && defect->told_plan == NULL) {
            defect->told_plan = old;
            old = NULL;
        }
        defect->has_plan = true;
        defect->has_story = false;
    }
    free(plan);
    free(old);
}

/* ---- Seeds ----------------------------------------------------------------------------------- */

static void doubt_add(struct findings *findings, const struct run_result *run, bool repeats)
{
    struct doubt *doubt = findings->doubts;
    const char *const why = run_why(run);

    /* Reasons that differ only from their first number on are one. */
    while (doubt < findings->doubts + findings->doubt_count &&
           strncmp(doubt->why, why, octo_max_u64(strcspn(why, "0123456789"), 24)) != 0)
        doubt++;
    if (doubt == findings->doubts + DOUBTS_MAX)
        return;
    findings->doubt_count += doubt->runs == 0;
    if (doubt->runs++ > 0 && (doubt->repeats || !repeats))
        return;
    (void)snprintf(doubt->why, sizeof doubt->why, "%s", why);
    doubt->seed = run->options.seed;
    doubt->repeats = repeats;
}

static void failure_take(struct findings *findings, const struct run_result *run,
                         struct failure *failure)
{
    const struct sim_known_run limits = {findings->program->arguments.scenario.name,
                                         run->sim.faults};

    cause_take(&failure->run, run, failure->signature);
    if (!sim_known_lists(&findings->known, failure->signature, &limits))
        list_take(&findings->list, failure);
}

void entries_seed_take(struct findings *findings, const struct run_result *run,
                       const struct cause *had, struct steering steering)
{
    const struct test_results *const tests = &run->failure.tests;
    const bool is_plain = steering.classes == 0 && steering.rules == 0;
    struct failure own = {.seed = run->options.seed, .steering = steering, .run = *had};
    struct defect_list *const list = &findings->list;

    const uint64_t last = findings->sums.last;
    if (findings->sums.runs == 0 || run->options.seed < findings->lowest_seed)
        findings->lowest_seed = run->options.seed;
    sim_sums_add(&findings->sums, run);
    findings->sums.last = octo_max_u64(last, run->options.seed);
    list->runs++;
    for (enum fault_class which = 0; which < FAULT_CLASS_COUNT && is_plain; which++)
        list->runs_with[which] += run->faults.of[which] > 0;
    if (run_status(run) == SIM_EXIT_UNDECIDED) {
        list->undecided++;
        doubt_add(findings, run, is_plain);
    }
    if (run_status(run) != SIM_EXIT_BROKEN)
        return;
    octo_sim_signature(&run->sim.verdict, own.signature);
    (void)snprintf(own.why, sizeof own.why, "%s", run_why(run));
    findings->sums.known += run->known;
    if (run->known)
        return;
    failure_take(findings, run, &own);
    for (uint32_t i = 0; i < tests->failed_count; i++) {
        struct failure other = own;
        failed_test_signature(&tests->failed[i], other.signature);
        failed_test_why(&tests->failed[i], other.why);
        if (strcmp(other.signature, own.signature) != 0)
            failure_take(findings, run, &other);
    }
}

/* ---- Other tasks ----------------------------------------------------------------------------- */

static void entry_remove(struct findings *findings, struct defect *entry, const struct defect *twin)
{
    const struct sim_arguments *const arguments = &findings->program->arguments;

    if (twin != NULL && !arguments->quiet && !arguments->json) {
        sim_progress_clear(&findings->progress);
        fprintf(findings->program->out, "%3" PRIu64 "  is a duplicate of ", entry->number);
        if (twin->is_foreign)
            fprintf(findings->program->out, "the known %s\n", twin->rule.name);
        else
            fprintf(findings->program->out, "%" PRIu64 "\n", twin->number);
    }
    /* The state forgets the entry first, or a kill would make it look dismissed. */
    const struct defect gone = *entry;
    list_remove(&findings->list, entry);
    folder_state_put(&findings->folder, &findings->list);
    if (!findings->folder.has_failed)
        folder_defect_remove(&findings->folder, &gone);
}

/* Any kind of its classes may have been the one that a limit of --known names. */
static bool is_listed(const struct findings *findings, const char *signature, fault_set classes)
{
    uint64_t faults[OCTO_FAULT_COUNT + 1] = {0};

    for (enum fault_kind kind = 0; kind < FAULT_KIND_NONE; kind++)
        faults[fault_rows[kind].counter] |= fault_set_has(classes, fault_rows[kind].in_class);
    return sim_known_lists(
        &findings->known, signature,
        &(struct sim_known_run){findings->program->arguments.scenario.name, faults});
}

/* Only the runs of earlier commands have not been looked up yet. */
static bool is_known(const struct findings *findings, const struct defect *defect)
{
    const struct defect_list *const list = &findings->list;
    bool listed = true;

    if (defect->stage != DEFECT_WAITING)
        return defect->is_avoided || (!defect->is_unlisted && is_listed(findings, defect->signature,
                                                                        defect->cause.classes));
    for (size_t i = 0; i < list->waiting_count && listed; i++) {
        const struct failure *const failure = &list->waiting[i];
        listed = strcmp(failure->run.symptom, defect->cause.symptom) != 0 ||
                 (failure->is_old && is_listed(findings, failure->signature, failure->run.classes));
    }
    return listed && defect->status == DEFECT_OPEN;
}

static void cause_set(struct findings *findings, struct defect *defect, const struct task *task,
                      const struct task_report *report)
{
    files_take(findings, defect, task, report);
    defect->cause = report->cause;
    defect->is_news = true;
    defect->stage = task->kind != TASK_EXAMINE && report->finished && report->tries > 0
                        ? DEFECT_MINIMIZED
                        : DEFECT_EXAMINED;
    defect->is_spent = task->kind != TASK_EXAMINE && defect->stage != DEFECT_MINIMIZED &&
                       (report->finished || !task->is_turn);
    defect->status = DEFECT_OPEN;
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

/* An entry has got the cause in the report. It joins an earlier one with that cause, unless the
 * user's work would then be lost, or describe another plan. */
static void cause_place(struct findings *findings, struct defect *entry, const struct task *task,
                        const struct task_report *report)
{
    struct defect *const twin = list_twin(&findings->list, entry, &report->cause);
    const bool renews = twin != NULL && !twin->is_foreign &&
                        (twin->status != DEFECT_OPEN || is_better(report, twin));
    const bool can_renew =
        renews && !twin->is_busy && !folder_is_edited(&findings->folder, twin, DEFECT_PLAN);

    if (twin == NULL || folder_is_edited(&findings->folder, entry, NULL) ||
        (twin->status != DEFECT_OPEN && !can_renew)) {
        cause_set(findings, entry, task, report);
        return;
    }
    twin->is_unlisted |= entry->is_unlisted;
    if (twin->status == DEFECT_OPEN)
        list_absorb(twin, &report->cause, entry->runs);
    else
        twin->runs += entry->runs;
    if (can_renew)
        cause_set(findings, twin, task, report);
    entry_remove(findings, entry, twin);
}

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

/* The seed of an old failure has another one with today's programs. */
static void failure_replace(struct findings *findings, const struct failure *failure,
                            const char *other)
{
    struct failure new = {
        .seed = failure->seed,
        .steering = failure->steering,
        .run = {.classes = failure->run.classes, .fault_count = failure->run.fault_count}};

    memcpy(new.signature, other, sizeof new.signature);
    (void)snprintf(new.why, sizeof new.why, "%s", other);
    cause_symptom(other, new.run.symptom);
    if (!is_listed(findings, other, new.run.classes))
        list_take(&findings->list, &new);
}

/* A failure of an earlier command may be gone, because the programs have changed. */
static void refusal_take(struct findings *findings, struct defect *entry, const struct task *task,
                         const struct task_report *report)
{
    struct failure *const failure = failure_release(&findings->list, entry);
    const struct failure old = *failure;
    const bool is_last = entry->runs - entry->unkept == 1;

    if (report->ending == TASK_PASSES && task->plan[0] != '\0' && !failure->from_plan) {
        entry->has_plan = false; /* Only that has passed, so the seed is tried next. */
    } else if (report->ending == TASK_FAILED || !failure->is_old) {
        failure->is_refused = task->kind == TASK_EXAMINE;
        entry->is_unrecorded |= task->kind == TASK_RECORD;
        entry->is_news |= entry->note[0] == '\0';
        (void)snprintf(entry->note, sizeof entry->note, "it cannot be minimized: %.900s",
                       report->why);
    } else if (is_last && entry->has_plan && !failure->from_plan && report->other[0] == '\0' &&
               findings->program->arguments.test.words == NULL) {
        failure->from_plan = true;
        memcpy(failure->signature, entry->signature, sizeof failure->signature);
    } else {
        list_unwait(&findings->list, failure);
        if (is_last) {
            entry->status = DEFECT_UNDECIDED;
            entry->is_news = true;
            (void)snprintf(
                entry->note, sizeof entry->note, "%s%s",
                report->other[0] != '\0'
                    ? "it fails differently: "
                    : "it no longer fails, but it was not minimized, so that shows no fix",
                report->other);
        }
        if (report->other[0] != '\0' && old.from_plan)
            findings->has_other_failure |= !is_listed(findings, report->other, old.run.classes);
        else if (report->other[0] != '\0')
            failure_replace(findings, &old, report->other);
    }
}

static void other_cause_take(struct findings *findings, const struct defect *defect,
                             const struct task *task, const struct task_report *report)
{
    struct defect *const entry = list_open(&findings->list, report->cause.symptom);

    entry->runs = 1;
    entry->is_unlisted = defect->is_unlisted;
    cause_place(findings, entry, task, report);
}

/* Says whether both causes have places, but no file in common. */
static bool files_differ(const struct cause *a, const struct cause *b)
{
    return a->places[0] != '\0' && b->places[0] != '\0' && !cause_shares_file(a, b);
}

/* The minimizer keeps only the signature, so it may slip to another defect. The first one then
 * keeps the plan that has shown it, and is shrunk once more, with its places kept. */
static void shrinking_take(struct findings *findings, struct defect *defect,
                           const struct task *task, const struct task_report *report)
{
    char *const stamp =
        defect->told_plan != NULL ? strstr(defect->told_plan, "\n# " STAMP_WORDS) : NULL;

    if ((!defect->has_story && stamp == NULL) || !files_differ(&defect->cause, &report->cause)) {
        cause_place(findings, defect, task, report);
        return;
    }
    if (stamp != NULL) {
        stamp[1] = '\0';
        folder_put(&findings->folder, defect, DEFECT_PLAN, defect->told_plan);
    }
    defect->is_spent = defect->has_slipped;
    defect->has_story = defect->has_slipped = true;
    other_cause_take(findings, defect, task, report);
}

/* Another run of a defect may also turn out to have another cause. */
static void retry_take(struct findings *findings, struct defect *defect, const struct task *task,
                       const struct task_report *report)
{
    if (cause_clocks_differ(&defect->cause, &report->cause) ||
        (!cause_explains(&defect->cause, &report->cause, true) &&
         !cause_explains(&report->cause, &defect->cause, true))) {
        defect->runs--;
        other_cause_take(findings, defect, task, report);
    } else if (rate_is_higher(report, defect)) {
        cause_place(findings, defect, task, report);
    }
}

static void verification_take(struct findings *findings, struct defect *defect,
                              const struct task_report *report)
{
    defect->rule = report->rule;
    if (strcmp(defect->note, NOT_VERIFIED) == 0)
        defect->note[0] = '\0';
    if (!report->verified)
        return;
    findings->has_other_failure |=
        report->other[0] != '\0' && !is_listed(findings, report->other, defect->cause.classes);
    defect->status = report->status;
    defect->is_news = true;
    memcpy(defect->note, report->why, sizeof defect->note);
}

/* The plan of a line `avoid` may be that of an entry. */
static void known_take(struct findings *findings, const struct task *task,
                       const struct task_report *report)
{
    struct defect *defect = list_twin(&findings->list, NULL, &report->cause);

    if (defect == NULL) {
        defect = list_add(&findings->list, list_last_free(&findings->list));
        defect->cause = report->cause;
        defect->stage = DEFECT_MINIMIZED;
        defect->rule = report->rule;
        defect->is_foreign = true;
        (void)snprintf(defect->rule.name, sizeof defect->rule.name, "%.31s", last_name(task->plan));
    }
    defect->is_avoided = true;
}

void entries_report_take(struct findings *findings, const struct task *task,
                         const struct task_report *report)
{
    struct defect *const defect = list_find(&findings->list, task->defect);

    if (task->kind == TASK_KNOWN) {
        if (report->ending == TASK_DONE)
            known_take(findings, task, report);
        else
            sim_complain(findings->program, "note: %s excuses nothing: %s", task->plan,
                         report->why);
        return;
    }
    defect->is_busy = false;
    if (report->ending == TASK_OUT_OF_TIME && task->kind == TASK_VERIFY) {
        (void)snprintf(defect->note, sizeof defect->note, NOT_VERIFIED);
    } else if (report->ending == TASK_OUT_OF_TIME) {
        if (defect->stage == DEFECT_WAITING)
            (void)failure_release(&findings->list, defect);
        entries_progress_take(findings, task);
    } else if (report->ending != TASK_DONE && defect->stage == DEFECT_WAITING) {
        refusal_take(findings, defect, task, report);
    } else if (report->ending != TASK_DONE) {
        defect->is_spent = true;
        defect->status = defect->status == DEFECT_FIXED ? DEFECT_UNDECIDED : defect->status;
        if (task->kind != TASK_RETRY)
            (void)snprintf(defect->note, sizeof defect->note, "it cannot be %s: %.900s",
                           task->kind == TASK_VERIFY ? "verified" : "minimized", report->why);
    } else if (task->kind == TASK_VERIFY) {
        verification_take(findings, defect, report);
    } else if (task->kind == TASK_RECORD) {
        (void)failure_release(&findings->list, defect);
        files_take(findings, defect, task, report);
    } else if (task->kind == TASK_RETRY) {
        retry_take(findings, defect, task, report);
    } else if (task->kind == TASK_EXAMINE) {
        struct failure *const failure = failure_release(&findings->list, defect);
        defect->is_unlisted = !failure->is_old;
        list_unwait(&findings->list, failure);
        defect->runs = 1;
        defect->unkept = 0;
        cause_place(findings, defect, task, report);
    } else if (report->tries > 0 || defect->tries == 0) {
        shrinking_take(findings, defect, task, report);
    } else {
        defect->is_spent = report->finished || !task->is_turn;
    }
    list_settle(&findings->list);
}

/* ---- Publishing ------------------------------------------------------------------------------ */

/* The state comes first, so that it knows every folder. */
void entries_publish(struct findings *findings, bool all)
{
    const struct sim_arguments *const arguments = &findings->program->arguments;
    struct defect_list *const list = &findings->list;
    bool any = all;

    for (size_t i = list->count; i-- > 0;) {
        struct defect *const defect = list->defects[i];
        defect->is_known = is_known(findings, defect);
        any |= defect->is_news;
        if (defect->stage == DEFECT_WAITING && defect->runs == defect->unkept && !defect->is_busy)
            entry_remove(findings, defect, NULL);
    }
    if (!any)
        return;
    folder_state_put(&findings->folder, list);
    for (size_t i = 0; i < list->count; i++) {
        struct defect *const defect = list->defects[i];
        if (!defect->is_foreign && (all || defect->is_news))
            text_put(findings, defect, DEFECT_REPORT);
        if (!defect->is_foreign && defect->is_news && !arguments->quiet && !arguments->json) {
            sim_progress_clear(&findings->progress);
            report_row(list, defect, findings->program->out);
        }
        defect->is_news = false;
    }
    text_put(findings, NULL, FOLDER_PAGE);
    (void)fflush(findings->program->out);
}
