#include "sim/plan/portable.h"

#include "sim/base/cache.h"
#include "sim/base/save.h"
#include "sim/base/host_memory.h"
#include "sim/base/project.h"
#include "sim/plan/parse.h"
#include "sim/scenario/programs.h"
#include "sim/scenario/masks.h"
#include "sim/base/texts.h"

#include <fnmatch.h>
#include <unistd.h>

#define PROJECT_MARK   "<project>"
#define CACHE_MARK     "<cache>"
#define HOME_MARK      "<home>"
#define COMMAND_FOLDER "*/tests/????????????????" /* in the cache; see sim/main/test_command.c */

static uint64_t path_digest(const char *path)
{
    return octo_hash(path, strlen(path), 0);
}

bool plan_is_of_command(const struct octo_plan *plan)
{
    return fnmatch(COMMAND_FOLDER "/test.yaml", plan->scenario, 0) == 0;
}

/* ---- The cache's list of projects ------------------------------------------------------------ */

static bool origin_path(const char *cache, uint64_t digest, char path[PATH_MAX])
{
    return cache[0] != '\0' &&
           (size_t)snprintf(path, PATH_MAX, "%s/projects/%016" PRIx64, cache, digest) < PATH_MAX;
}

/* Writes "" unless the folder is known and exists. The digest also refuses a partial file. */
static void origin_read(const char *cache, uint64_t digest, char origin[PATH_MAX])
{
    char path[PATH_MAX];
    FILE *const file = origin_path(cache, digest, path) ? fopen(path, "re") : NULL;

    origin[file != NULL ? fread(origin, 1, PATH_MAX - 1, file) : 0] = '\0';
    if (file != NULL)
        (void)fclose(file);
    if (path_digest(origin) != digest || access(origin, F_OK) != 0)
        origin[0] = '\0';
}

/* If this fails, the plan still works within its project. */
static void origin_note(const struct plan_folders *folders)
{
    const uint64_t digest = path_digest(folders->project);
    char path[PATH_MAX];

    origin_read(folders->cache, digest, path);
    if (path[0] == '\0' && origin_path(folders->cache, digest, path) && cache_folders_make(path))
        (void)!save_text(path, folders->project);
}

/* Writes the cache of a command's folder or, for any other, that of this process, or "". */
static void cache_find(const char *folder, char cache[PATH_MAX])
{
    if (fnmatch(COMMAND_FOLDER, folder, 0) == 0) {
        (void)snprintf(cache, PATH_MAX, "%s", folder);
        folder_leave(cache);
    } else if (!cache_path("tests", cache, PATH_MAX)) {
        cache[0] = '\0';
    }
    folder_leave(cache);
}

/* Writes "" if the user has none. */
static void home_find(char home[PATH_MAX])
{
    const char *const given = getenv("HOME");

    (void)snprintf(home, PATH_MAX, "%s", given != nullptr && given[0] == '/' ? given : "");
    for (size_t size = strlen(home); size > 0 && home[size - 1] == '/';)
        home[--size] = '\0';
}

/* ---- Lines ----------------------------------------------------------------------------------- */

static bool may_have_folder(const char *line)
{
    static const char *const headers[] = {"scenario", "|", "folder", "input", "host-files", "env"};
    bool may = false;

    for (size_t i = 0; i < sizeof headers / sizeof headers[0]; i++)
        may |= plan_is_header(line, headers[i]);
    return may;
}

/* Returns the value in a line of the scenario, as source_text writes it, and otherwise NULL. */
static const char *scalar_find(const char *line)
{
    const char *const start = line + strspn(line, "| "), *const colon = strstr(line, ": ");

    if (line[0] != '|')
        return NULL;
    return strncmp(start, "- ", 2) == 0 ? start + 2 : colon != NULL ? colon + 2 : NULL;
}

/* Writes a folder as this line has to spell it. */
static void folder_spell(const char *folder, const char *line, char out[3 * PATH_MAX])
{
    const char *const scalar = scalar_find(line);
    const int quote = scalar != NULL ? *scalar : 0;

    for (; *folder != '\0'; folder++) {
        if (plan_is_header(line, "env") && strchr("#%", *folder) != NULL) {
            out += snprintf(out, 4, "%%%02X", (unsigned)*folder);
            continue;
        }
        if (quote == '\'' && *folder == '\'')
            *out++ = '\'';
        if (quote == '"' && strchr("\"\\", *folder) != NULL)
            *out++ = '\\';
        *out++ = *folder;
    }
    *out = '\0';
}

static bool is_in_name(char byte)
{
    return byte != '\0' && strchr(" =:;,'\"()<>|&/\\", byte) == NULL;
}

/* Whether a whole path begins here with this folder. It may follow a flag such as -I. */
static bool folder_is_at(const char *line, const char *at, const char *folder)
{
    const size_t size = strlen(folder);

    return size > 1 && at > line && strncmp(at, folder, size) == 0 && !is_in_name(at[size]) &&
           (!is_in_name(at[-1]) || (at - line > 2 && at[-2] == '-' && !is_in_name(at[-3])));
}

/* A value with a mark gets quotes, so that any folder can take its place. */
static void line_hide(const struct plan_folders *folders, const char *line, FILE *file)
{
    const char *const scalar = scalar_find(line);
    char project[3 * PATH_MAX], cache[3 * PATH_MAX], home[3 * PATH_MAX];
    const char *const spelled[] = {project, cache, home};
    bool quotes = false;

    folder_spell(folders->project, line, project);
    folder_spell(folders->cache, line, cache);
    folder_spell(folders->home, line, home);
    for (size_t i = 0; i < 3 && scalar != NULL && strchr("'\"", *scalar) == NULL; i++)
        quotes |= spelled[i][0] != '\0' && strstr(scalar, spelled[i]) != NULL;
    for (const char *at = line; *at != '\0';) {
        fputs(quotes && at == scalar ? "'" : "", file);
        if (folder_is_at(line, at, cache) && strncmp(at + strlen(cache), "/tests/", 7) == 0) {
            fputs(CACHE_MARK, file);
            at += strlen(cache);
        } else if (folder_is_at(line, at, project)) {
            fputs(PROJECT_MARK, file);
            at += strlen(project);
        } else if (folder_is_at(line, at, home)) {
            fputs(HOME_MARK, file);
            at += strlen(home);
        } else {
            fputc(*at++, file);
        }
    }
    fputs(quotes ? "'\n" : "\n", file);
}

char *plan_folders_expand(const struct plan_folders *folders, const char *line)
{
    char project[3 * PATH_MAX], cache[3 * PATH_MAX], home[3 * PATH_MAX], *text = NULL;
    size_t size = 0;

    if (folders->project[0] == '\0' || !may_have_folder(line))
        return NULL;
    FILE *const out = open_memstream(&text, &size);
    host_memory_require(out != NULL);
    folder_spell(folders->project, line, project);
    folder_spell(folders->cache, line, cache);
    folder_spell(folders->home, line, home);
    if (plan_is_header(line, "scenario") &&
        strlen(cache) + strlen(line) >= OCTO_PLAN_SCENARIO_BYTES + strlen("scenario " CACHE_MARK))
        cache[0] = '\0'; /* The plan has the scenario's text, so the path is only a name. */
    for (const char *at = line; *at != '\0';) {
        if (strncmp(at, CACHE_MARK, strlen(CACHE_MARK)) == 0) {
            fputs(cache, out);
            at += strlen(CACHE_MARK);
        } else if (strncmp(at, PROJECT_MARK, strlen(PROJECT_MARK)) == 0) {
            fputs(project, out);
            at += strlen(PROJECT_MARK);
        } else if (begins_with(at, HOME_MARK)) {
            fputs(home, out);
            at += strlen(HOME_MARK);
        } else {
            fputc(*at++, out);
        }
    }
    host_memory_require(fclose(out) == 0);
    return text;
}

/* ---- Writing --------------------------------------------------------------------------------- */

/* A bundle has its files at the paths where they were. */
static bool folders_of(const struct octo_plan *plan, struct plan_folders *folders)
{
    const struct programs *const programs = programs_of(&plan->options);
    const char *const project = programs != NULL ? programs_project(programs) : NULL;
    char folder[OCTO_PLAN_SCENARIO_BYTES];

    if (project == NULL || programs->bundle != NULL || plan->scenario[0] == '\0')
        return false;
    (void)snprintf(folders->project, PATH_MAX, "%s", project);
    memcpy(folder, plan->scenario, sizeof folder);
    folder_leave(folder);
    cache_find(folder, folders->cache);
    return true;
}

/* Without a project in `folders`, this adds no header. `folder` says whether to keep that one. */
static void lines_hide(const struct plan_folders *folders, const char *text, bool keeps_folder,
                       FILE *file)
{
    char setting[VARY_SETTING_BYTES];

    if (folders->project[0] != '\0')
        origin_note(folders);
    while (*text != '\0') {
        char *const line = strndup(text, strcspn(text, "\n"));
        host_memory_require(line != NULL);
        text += strlen(line);
        text += *text == '\n';
        if (plan_is_header(line, "scenario") && folders->project[0] != '\0')
            fprintf(file, "project %016" PRIx64 "\n", path_digest(folders->project));
        if (begins_with(line, "env ") && plan_unescape(line + 4, setting, sizeof setting) &&
            setting_secrets(setting, nullptr, nullptr))
            fprintf(file, "%.*s\n", (int)strcspn(line, "="), line);
        else if (!may_have_folder(line))
            fprintf(file, "%s\n", line);
        else if (!plan_is_header(line, "folder") || keeps_folder)
            line_hide(folders, line, file);
        free(line);
    }
}

/* A story may quote a mark, which no reader replaces there. */
static bool has_mark(const char *text)
{
    char *const lines = text_copy(text);
    bool has = false;

    for (char *rest = lines; rest != nullptr && !has;) {
        const char *const line = strsep(&rest, "\n");
        has = may_have_folder(line) &&
              (strstr(line, PROJECT_MARK) != nullptr || strstr(line, CACHE_MARK) != nullptr ||
               strstr(line, HOME_MARK) != nullptr);
    }
    free(lines);
    return has;
}

void plan_portable_write(const struct octo_plan *plan, const char *text, FILE *file)
{
    struct plan_folders folders = {};
    const bool hides = !has_mark(text) && folders_of(plan, &folders);

    lines_hide(&folders, text, !hides || !plan_is_of_command(plan), file);
}

char *plan_text_portable(const char *text)
{
    const char *const recorded = strstr(text, "\nfolder /");
    struct plan_folders folders = {};
    char folder[PATH_MAX], *portable = nullptr;
    size_t size = 0;

    if (strstr(text, "\nproject ") == nullptr) {
        if (recorded == nullptr || has_mark(text))
            return text_copy(text);
        const char *const path = strchr(recorded, '/');
        (void)snprintf(folder, sizeof folder, "%.*s", (int)strcspn(path, "\n"), path);
        project_find(folder, folders.project);
    }
    home_find(folders.home);
    FILE *const out = open_memstream(&portable, &size);
    host_memory_require(out != nullptr);
    lines_hide(&folders, text, true, out);
    host_memory_require(fclose(out) == 0);
    return portable;
}

/* ---- Finding the project --------------------------------------------------------------------- */

/* Goes up to the folder where the plan was made, or to the top of a checkout. */
static bool top_find(const char *folder, uint64_t digest, char top[PATH_MAX])
{
    (void)snprintf(top, PATH_MAX, "%s", folder);
    while (top[0] != '\0' && path_digest(top) != digest && !folder_is_checkout(top))
        folder_leave(top);
    return top[0] != '\0';
}

bool plan_folders_find(struct plan_folders *folders, const char *value, const char *folder,
                       bool prefers_here)
{
    char plan[PATH_MAX], here[PATH_MAX], origin[PATH_MAX], *const top = folders->project;
    uint64_t digest;

    if (!plan_number(value, 16, UINT64_MAX, &digest))
        return false;
    if (realpath(folder[0] != '\0' ? folder : ".", plan) == NULL)
        plan[0] = '\0';
    if (getcwd(here, sizeof here) == NULL)
        memcpy(here, "/", sizeof "/");
    cache_find("", folders->cache);
    home_find(folders->home);
    if (fnmatch(COMMAND_FOLDER, plan, 0) == 0) { /* It is not with its project. */
        if (realpath(folders->cache, origin) == NULL || !folder_contains(origin, plan))
            cache_find(plan, folders->cache);
        plan[0] = '\0';
    }
    origin_read(folders->cache, digest, origin);
    if (!top_find(plan, digest, top)) {
        const bool is_certain = top_find(here, digest, top);
        if (!is_certain)
            project_find(here, top);
        const bool is_above = !is_certain && (folder_contains(top, origin) || top[1] == '\0');
        if (origin[0] != '\0' && (is_above || (!prefers_here && !folder_contains(top, plan))))
            memcpy(top, origin, strlen(origin) + 1);
    }
    folders->moved = path_digest(top) != digest;
    return true;
}

void plan_folders_note(const struct plan_folders *folders, const struct octo_plan *plan)
{
    struct programs *const programs =
        folders->project[0] != '\0' ? programs_draft(&plan->options) : NULL;
    char note[PATH_MAX + 64];

    if (programs == NULL)
        return;
    programs->place.portable = true;
    if (programs->test.service.folder != NULL &&
        folder_contains(folders->project, programs->test.service.folder)) {
        free(programs->cache->project);
        programs->cache->project = strdup(folders->project);
    }
    (void)snprintf(note, sizeof note, "the project's path has changed to %s", folders->project);
    if (folders->moved && programs->test.service.folder != NULL) /* Only a test sees it. */
        programs_add_line(&programs->changes, note);
}
