/* Writes a plan and reads it again, with another scenario or in another project. */
#include "sim/base/project.h"
#include "sim/plan/folder.h"
#include "sim/plan/parse.h"
#include "sim/plan/portable.h"

#include <unistd.h>

/* Returns the text of a plan, which the caller frees, or NULL. */
static char *text_of(const struct octo_plan *plan, bool portable)
{
    char *text = NULL;
    size_t size = 0;
    FILE *const file = open_memstream(&text, &size);
    const bool wrote =
        file != NULL && (portable ? octo_plan_write(plan, file, "") : plan_write_local(plan, file));

    if (file != NULL && fclose(file) == 0 && wrote)
        return text;
    free(text);
    return NULL;
}

static bool has_line(const char *text, const char *line, size_t size)
{
    while (*text != '\0' && strncmp(text, line, size) != 0)
        text += strcspn(text, "\n") + 1;
    return *text != '\0';
}

/* Keeps the lines that say which scenario runs where. `bare` is NULL, or the text of a plan with
 * only those. The headers that differ from it have come from flags, and stay too. */
static void scenario_lines_keep(char *text, const char *bare)
{
    static const char *const kept[] = {"octo-plan", "rules", "scenario", "|", "folder", "env"};
    static const char *const flags[] = {"nodes", "faults", "io-errors-ppm", "file-system"};
    char *out = text;

    for (const char *line = text; *line != '\0';) {
        const size_t size = strcspn(line, "\n") + 1;
        bool keeps = false;
        for (size_t i = 0; i < sizeof kept / sizeof kept[0]; i++)
            keeps |= plan_is_header(line, kept[i]);
        for (size_t i = 0; bare != NULL && i < sizeof flags / sizeof flags[0]; i++)
            keeps |= plan_is_header(line, flags[i]) && !has_line(bare, line, size);
        if (keeps)
            out = (char *)memmove(out, line, size) + size;
        line += size;
    }
    *out = '\0';
}

static bool reread(struct octo_plan *out, const struct octo_plan *plan, const char *scenario,
                   enum plan_part part, const char *bare, char error[OCTO_PLAN_ERROR_BYTES])
{
    const struct programs *const programs = programs_of(&plan->options);
    const struct plan_text_origin from = {
        .folder = programs != nullptr ? programs->place.plan : nullptr, .scenario = scenario};
    char *const text = text_of(plan, false);

    if (text != NULL && part == PLAN_SCENARIO)
        scenario_lines_keep(text, bare);
    const bool read = plan_text_read(out, text, &from, error);
    free(text);
    return read;
}

bool plan_reread(struct octo_plan *out, const struct octo_plan *plan, const char *scenario,
                 enum plan_part part, char error[OCTO_PLAN_ERROR_BYTES])
{
    if (part == PLAN_WHOLE)
        return reread(out, plan, scenario, part, NULL, error);
    /* If the copy is valid only with its flags, all of them stay. */
    char *const bare = reread(out, plan, NULL, part, NULL, error) ? text_of(out, false) : NULL;
    octo_plan_free(out);
    bool read = reread(out, plan, scenario, part, bare != NULL ? bare : "", error);
    free(bare);
    if (!read && scenario != NULL) {
        octo_plan_free(out);
        read = reread(out, plan, scenario, part, NULL, error);
    }
    return read;
}

bool plan_relocate(struct octo_plan *plan, char error[OCTO_PLAN_ERROR_BYTES])
{
    const struct programs *const programs = programs_of(&plan->options);
    const char *const project = programs_project(programs);

    if (project == NULL ||
        (!programs->place.portable && access(project, F_OK) == 0 && !folder_is_checkout(project)))
        return true;
    char *const text = text_of(plan, true);
    octo_plan_free(plan);
    const bool read = plan_text_read(
        plan, text,
        &(struct plan_text_origin){.folder = programs->place.plan, .prefers_here = true}, error);
    free(text);
    return read;
}
