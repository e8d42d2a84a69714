/* Writes and removes the files of the entries, as sim/defects/ decides. */
#include "sim/findings/session.h"

#include "sim/base/host_memory.h"
#include "sim/base/texts.h"
#include "sim/min/job.h"

#include <inttypes.h>
#include <stdlib.h>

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

/* The story is the comment after the lines of a plan. */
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

static bool files_take(void *context, struct defect *defect, bool only_plan)
{
    struct findings *const findings = context;
    char path[PATH_MAX];
    char *const plan =
        folder_read(folder_work_path(&findings->folder, findings->worker, DEFECT_PLAN, path));
    char *const diagram =
        folder_read(folder_work_path(&findings->folder, findings->worker, DEFECT_DIAGRAM, path));
    const bool has_all = plan != NULL && (only_plan || diagram != NULL);

    if (has_all)
        folder_put(&findings->folder, defect, DEFECT_PLAN, plan);
    if (has_all && !only_plan) {
        folder_put(&findings->folder, defect, DEFECT_DIAGRAM, diagram);
        story_take(defect, plan);
    }
    free(plan);
    free(diagram);
    return has_all;
}

static size_t lines_count(const char *plan)
{
    size_t count = 0;

    for (const char *line = plan; *line != '\0'; line = line_after(line))
        count += *line != '#' && *line != '\n' && !begins_with(line, "input ") &&
                 !begins_with(line, "host-files ");
    return count;
}

void entries_progress_take(struct findings *findings, const struct assignment *assignment)
{
    const struct task *const task = &assignment->task;
    struct defect *const defect = list_find(&findings->list, task->defect);
    char path[PATH_MAX];

    if (!task_may_replace_plan(task, defect))
        return;
    char *const plan =
        folder_read(folder_work_path(&findings->folder, assignment->worker, DEFECT_PLAN, path));
    char *const old = folder_read(folder_path(&findings->folder, defect, DEFECT_PLAN, path));
    if (plan != NULL && (old == NULL || lines_count(plan) < lines_count(old))) {
        folder_put(&findings->folder, defect, DEFECT_PLAN, plan);
        memcpy(defect->signature, task->signature, sizeof defect->signature);
        defect->seed = task->seed;
        defect->is_begun = defect->stage == DEFECT_WAITING;
        defect->has_plan = true;
        defect->has_story = false;
    }
    free(plan);
    free(old);
}

static bool is_edited(void *context, const struct defect *defect, bool only_plan)
{
    return folder_is_edited(&((struct findings *)context)->folder, defect,
                            only_plan ? DEFECT_PLAN : nullptr);
}

static void entry_remove(void *context, struct defect *entry, const struct defect *twin)
{
    struct findings *const findings = context;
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
static bool is_listed(void *context, const char *signature, fault_set classes)
{
    const struct findings *const findings = context;
    uint64_t faults[OCTO_FAULT_COUNT + 1] = {0};

    for (enum fault_kind kind = 0; kind < FAULT_KIND_NONE; kind++)
        faults[fault_rows[kind].counter] |= fault_set_has(classes, fault_rows[kind].in_class);
    return sim_known_lists(
        &findings->known, signature,
        &(struct sim_known_run){findings->program->arguments.scenario.name, faults});
}

struct defect_store entries_store(struct findings *findings)
{
    return (struct defect_store){findings, is_edited, files_take, entry_remove, is_listed};
}

/* ---- Publishing ------------------------------------------------------------------------------ */

/* The state comes first, so that it knows every folder. */
void entries_publish(struct findings *findings, bool all)
{
    const struct sim_arguments *const arguments = &findings->program->arguments;
    struct defect_list *const list = &findings->list;
    bool any = all;

    for (size_t i = 0; i < list->count; i++)
        any |= list->defects[i]->is_news;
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
