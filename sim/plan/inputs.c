/* The headers of a plan for programs: the number of clients, and the inputs that the run depends
 * on. */
#include "sim/plan/parse.h"
#include "sim/scenario/programs.h"

#include <limits.h>

#define NOTE_BYTES (PATH_MAX + 64)

void plan_programs_write(const struct octo_sim_options *options, FILE *file)
{
    const struct programs *const programs = programs_of(options);
    char path[PATH_MAX];
    uint64_t digest;

    if (programs == NULL)
        return;
    fprintf(file, "clients %" PRIu64 "\n", options->tuning.engine_values[PROGRAMS_CLIENTS]);
    if (programs->folder != NULL && strpbrk(programs->folder, "#\n\r") == NULL)
        fprintf(file, "folder %s\n", programs->folder);
    fprintf(file, "processor %016" PRIx64 "\n", programs_support()->processor());
    for (const char *line = programs->inputs; line != NULL && *line != '\0';
         line = strchr(line, '\n') + 1) {
        (void)snprintf(path, sizeof path, "%.*s", (int)strcspn(line, "\n"), line);
        if (programs_support()->digest(programs, path, &digest))
            fprintf(file, "input %016" PRIx64 " %s\n", digest, path);
    }
}

void plan_programs_locate(const struct octo_plan *plan, const char *folder)
{
    struct programs *const programs = programs_of(&plan->options);
    const char *const slash = strrchr(plan->scenario, '/');
    const char *const names[] = {plan->scenario, slash != NULL ? slash + 1 : plan->scenario};
    char path[PATH_MAX];

    for (size_t i = 0; programs != NULL && i < 2; i++) {
        if ((size_t)snprintf(path, sizeof path, "%s%s", folder, names[i]) < sizeof path)
            programs_locate(programs, path);
    }
}

static bool input_compare(struct programs *programs, const char *value)
{
    char digits[17], note[NOTE_BYTES];
    uint64_t recorded, digest;

    (void)snprintf(digits, sizeof digits, "%.16s", value);
    if (strlen(value) < 18 || value[16] != ' ' || value[17] != '/' ||
        !plan_number(digits, 16, UINT64_MAX, &recorded))
        return false;
    const bool exists = programs_support()->digest(programs, value + 17, &digest);
    (void)snprintf(note, sizeof note, "%.*s %s", PATH_MAX, value + 17,
                   exists ? "has changed" : "is missing");
    if (!exists || digest != recorded)
        programs_add_line(&programs->changes, note);
    return true;
}

int plan_programs_header(const char *text, struct octo_plan *plan,
                         char error[OCTO_PLAN_ERROR_BYTES])
{
    struct programs *const programs = programs_of(&plan->options);
    const char *const value = strchr(text, ' ') != NULL ? strchr(text, ' ') + 1 : "";
    uint64_t *const clients = &plan->options.tuning.engine_values[PROGRAMS_CLIENTS];
    const char *wants = NULL;
    char path[PATH_MAX];
    uint64_t processor;

    if (programs == NULL)
        return 0;
    if (strncmp(text, "clients ", 8) == 0) {
        if (!plan_number(value, 10, PROGRAMS_CLIENTS_MAX, clients) || *clients == 0)
            wants = "clients wants a whole number from 1 to 64";
    } else if (strncmp(text, "folder ", 7) == 0) {
        if ((size_t)snprintf(path, sizeof path, "%s/.", value) < sizeof path)
            programs_locate(programs, path);
    } else if (strncmp(text, "processor ", 10) == 0) {
        if (!plan_number(value, 16, UINT64_MAX, &processor))
            wants = "processor wants a hexadecimal digest";
        else if (processor != programs_support()->processor())
            programs_add_line(&programs->changes, "the processor's model or features have changed");
    } else if (strncmp(text, "input ", 6) == 0) {
        if (!input_compare(programs, value))
            wants = "input wants a digest of 16 hexadecimal digits and an absolute path";
    } else {
        return 0;
    }
    return wants == NULL ? 1 : (plan_refuse(error, value, wants), -1);
}

const char *plan_programs_lost(const struct octo_plan *plan)
{
    const struct programs *const programs = programs_of(&plan->options);

    for (size_t i = 0; programs != NULL && programs->folder == NULL && i < PROGRAMS_TEXT_COUNT;
         i++) {
        if (programs->texts[i] != NULL && (strstr(programs->texts[i], "OCTO_FILES") != NULL ||
                                           strstr(programs->texts[i], "/octo/files") != NULL))
            return "the programs need the folder of their scenario: put the plan there, or correct "
                   "its line 'folder'";
    }
    return NULL;
}
