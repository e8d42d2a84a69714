/* This finds the folder with the programs of a plan. A plan is copied with its checkout, and the
 * paths in it then still lead to the first one. So the plan's own surroundings come before those
 * paths, and any choice that may be wrong gets a note. */
#include "sim/plan/folder.h"

#include "sim/base/project.h"
#include "sim/plan/parse.h"
#include "sim/plan/portable.h"
#include "sim/scenario/source.h"

#include <limits.h>
#include <sys/stat.h>
#include <unistd.h>

#define NOTE_BYTES (2 * PATH_MAX + 128)

/* All folders here are absolute, and have no slash at their end. "" is none. */

/* Writes the folder of the file `name`, as seen from `base`. False: there is no such file. */
static bool folder_of(const char *base, const char *name, char folder[PATH_MAX])
{
    char path[PATH_MAX];

    if ((size_t)snprintf(path, sizeof path, "%s/%s", base, name) < sizeof path &&
        access(path, F_OK) == 0) {
        folder_leave(path);
        if (realpath(path[0] != '\0' ? path : "/", folder) != NULL)
            return true;
    }
    folder[0] = '\0';
    return false;
}

/* Says whether a path is in the checkout of a folder or, without version control, in the folder. */
static bool belongs_to(const char *path, const char *folder)
{
    char own[PATH_MAX], other[PATH_MAX];

    checkout_find(path, own);
    checkout_find(folder, other);
    return strcmp(own, other) == 0 && (own[0] != '\0' || folder_contains(folder, path));
}

/* Looks for the longest end of a scenario's path, in the plan's folder and then above it. It stays
 * within a checkout, and out of folders that users share, such as /tmp. */
static bool nearby_find(const char *start, const char *path, char found[PATH_MAX])
{
    char base[PATH_MAX];
    struct stat facts;

    (void)snprintf(base, sizeof base, "%s", start);
    for (; stat(base, &facts) == 0 && (facts.st_mode & S_ISVTX) == 0; folder_leave(base)) {
        for (const char *end = path; end != NULL && *end != '\0'; end = strchr(end + 1, '/')) {
            if (strstr(end, "../") == NULL && folder_of(base, end, found))
                return true;
        }
        if (folder_is_checkout(base))
            break;
    }
    return false;
}

struct candidates {
    char here[PATH_MAX];     /* by a relative name, from the current folder */
    char nearby[PATH_MAX];   /* from the plan's folder */
    char recorded[PATH_MAX]; /* by the header `folder`, or by an absolute name */
};

static void candidates_find(const struct programs_place *place, const char *here, const char *name,
                            struct candidates *out)
{
    const char *const slash = strrchr(name, '/'), *const file = slash != NULL ? slash + 1 : name;
    const bool relative = name[0] != '/';
    char path[PATH_MAX + OCTO_PLAN_SCENARIO_BYTES];

    out->here[0] = out->nearby[0] = out->recorded[0] = '\0';
    if (relative)
        (void)folder_of(here, name, out->here);
    if ((place->recorded == NULL || !folder_of(place->recorded, ".", out->recorded)) && !relative)
        (void)folder_of("", name, out->recorded);
    if (place->plan == NULL || (relative && folder_of(place->plan, name, out->nearby)))
        return;
    if ((relative || out->recorded[0] == '\0') && folder_of(place->plan, file, out->nearby))
        return;
    if (!place->embedded || (out->recorded[0] != '\0' && belongs_to(place->plan, out->recorded)))
        return;
    if (place->recorded != NULL)
        (void)snprintf(path, sizeof path, "%.*s/%s", PATH_MAX - 1, place->recorded, file);
    (void)nearby_find(place->plan, place->recorded != NULL ? path : name, out->nearby);
}

static const char *candidates_best(const struct candidates *found)
{
    const char *const own = found->nearby[0] != '\0' ? found->nearby : found->recorded;

    return found->here[0] != '\0' ? found->here : own;
}

char *plan_folder_find(const char *here, const char *name, const char *folder, const char *recorded)
{
    char plan[PATH_MAX];
    const struct programs_place place = {.plan = realpath(folder[0] != '\0' ? folder : ".", plan),
                                         .recorded = (char *)recorded,
                                         .embedded = true};
    struct candidates found;

    candidates_find(&place, here, name, &found);
    return strdup(candidates_best(&found));
}

bool plan_scenario_path(const char *scenario, char name[OCTO_PLAN_SCENARIO_BYTES])
{
    const char *const slash = strrchr(scenario, '/');
    char here[PATH_MAX], folder[PATH_MAX], path[2 * PATH_MAX];
    struct octo_text out = {path, sizeof path, 0};

    if (!folder_of(scenario[0] == '/' ? "" : ".", scenario, folder) ||
        getcwd(here, sizeof here) == nullptr)
        return false;
    if (here[1] == '\0')
        here[0] = '\0';
    for (; here[0] != '\0' && !folder_contains(here, folder); folder_leave(here))
        octo_text_add(&out, "../");
    const char *const below = folder + strlen(here);
    octo_text_add(&out, "%s%s%s", below + (below[0] == '/'), below[0] != '\0' ? "/" : "",
                  slash != nullptr ? slash + 1 : scenario);
    return (size_t)snprintf(name, OCTO_PLAN_SCENARIO_BYTES, "%s",
                            scenario[0] == '/' ? path : scenario) < OCTO_PLAN_SCENARIO_BYTES;
}

const char *plan_scenario_name(const struct octo_plan *plan)
{
    const struct scenario_entry *const entry = scenario_entry_of(&plan->options);

    return entry != NULL ? entry->name : plan->scenario;
}

/* A user's program may have made the options itself. A scenario that was found beside the plan has
 * another path than the plan says, and stays in its file. */
const struct scenario_entry *plan_source(const struct octo_plan *plan)
{
    const struct scenario_entry *const own = scenario_entry_of(&plan->options);

    if (own == NULL)
        return scenario_entry_named(plan->scenario);
    return strcmp(own->file, plan->scenario) == 0 ? own : NULL;
}

char *plan_source_composed(const struct scenario_entry *source)
{
    return source != NULL && source->text != NULL
               ? source_untranslated(source->text, strlen(source->text))
               : NULL;
}

static bool folder_matters(const struct octo_plan *plan)
{
    const struct programs *const programs = programs_of(&plan->options);
    char *const composed = plan_source_composed(plan_source(plan));

    if (composed != NULL) {
        free(composed);
        return true;
    }
    for (octo_node_id id = 0; id <= OCTO_SIM_NODES_MAX; id++) {
        const char *const root = programs_root(programs, id);
        if ((root != NULL && root[0] != '/') || programs_service(programs, id)->image != NULL)
            return true;
    }
    return plan_folder_is_named(programs);
}

static void folder_choose(const struct octo_plan *plan)
{
    struct programs *const programs = programs_draft(&plan->options);
    const char *const name = plan->scenario;
    struct programs_place *const place = &programs->place;
    struct candidates found;
    char note[NOTE_BYTES] = "";

    candidates_find(place, ".", name, &found);
    const char *const chosen = candidates_best(&found);
    const char *const rival = chosen == found.here ? found.nearby
                              : name[0] == '/'     ? found.recorded
                                                   : "";
    free(programs->folder);
    programs->folder = chosen[0] != '\0' ? strdup(chosen) : NULL;
    if (rival[0] != '\0' && strcmp(rival, chosen) != 0)
        (void)snprintf(note, sizeof note, "the programs come from %s, not from %s", chosen, rival);
    else if (chosen[0] != '\0' && chosen != found.here && strcmp(chosen, found.recorded) == 0 &&
             (place->plan == NULL || !belongs_to(place->plan, chosen)))
        (void)snprintf(note, sizeof note, "the programs come from %s, where the plan was made",
                       chosen);
    free(place->note);
    place->note = note[0] != '\0' && folder_matters(plan) ? strdup(note) : NULL;
}

static bool has_relative_bind(const struct programs *programs)
{
    for (octo_node_id id = 1; id <= OCTO_SIM_NODES_MAX; id++) {
        const struct service *const service = programs_service(programs, id);
        for (uint32_t i = 0; i < service->volume_count; i++) {
            if (service->volumes[i].kind == VOLUME_BIND && service->volumes[i].source[0] != '/')
                return true;
        }
    }
    return false;
}

bool plan_folder_is_named(const struct programs *programs)
{
    uint32_t at = 0;

    for (const char *text; (text = programs_command(programs, &at)) != NULL;) {
        if (strstr(text, "OCTO_FILES") != NULL || strstr(text, "/octo/files") != NULL)
            return true;
    }
    return has_relative_bind(programs);
}

void plan_programs_locate(const struct octo_plan *plan, const char *folder, bool embedded)
{
    struct programs *const programs = programs_draft(&plan->options);

    if (programs == NULL || programs->bundle != NULL)
        return;
    programs->place.plan = realpath(folder[0] != '\0' ? folder : ".", NULL);
    programs->place.embedded = embedded;
    folder_choose(plan);
}

void plan_folder_recorded(const struct octo_plan *plan, const char *folder)
{
    struct programs *const programs = programs_draft(&plan->options);

    if (programs->bundle != NULL)
        return;
    free(programs->place.recorded);
    programs->place.recorded = strdup(folder);
    folder_choose(plan);
}

/* A command or a link may name a program by its absolute path. */
void plan_folder_input(struct programs *programs, const char *path)
{
    struct programs_place *const place = &programs->place;
    char note[NOTE_BYTES];

    if (place->recorded == NULL || place->plan == NULL || !belongs_to(path, place->recorded) ||
        belongs_to(place->plan, place->recorded))
        return;
    (void)snprintf(note, sizeof note, "the plan uses %.*s, of the checkout in which it was made",
                   PATH_MAX, path);
    free(place->note);
    place->note = strdup(note);
}

const char *plan_folder_note(const struct octo_plan *plan)
{
    const struct programs *const programs = programs_of(&plan->options);

    return programs != NULL ? programs->place.note : NULL;
}

static char *source_of(const struct scenario_entry *source)
{
    char *const composed = plan_source_composed(source);

    return composed != NULL || source->text == NULL ? composed : strdup(source->text);
}

char *plan_scenario_changed(const struct octo_plan *plan, bool *is_current)
{
    const struct programs *const programs = programs_of(&plan->options);
    const char *const slash = strrchr(plan->scenario, '/');
    char path[PATH_MAX + OCTO_PLAN_SCENARIO_BYTES], error[OCTO_SCENARIO_ERROR_BYTES];
    struct octo_scenario scenario;

    *is_current = programs != nullptr
                      ? !programs->place.embedded || plan_is_of_command(plan)
                      : plan_source(plan) == nullptr || plan_source(plan)->text == nullptr;
    if (*is_current || (programs != nullptr && programs->folder == NULL))
        return NULL;
    if (programs == nullptr)
        memcpy(path, plan->scenario, sizeof plan->scenario);
    else
        (void)snprintf(path, sizeof path, "%s/%s", programs->folder,
                       slash != NULL ? slash + 1 : plan->scenario);
    char *const copy = source_of(scenario_entry_of(&plan->options));
    char *const current = octo_scenario_load(path, &scenario, error)
                              ? source_of(scenario_entry_of(&scenario.options))
                              : NULL;
    const bool differs = copy != NULL && current != NULL && strcmp(copy, current) != 0;
    *is_current = copy != NULL && current != NULL && !differs;
    free(copy);
    free(current);
    return differs ? strdup(path) : NULL;
}
