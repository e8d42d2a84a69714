/* This reads a project. Compose itself converts all but a single file of JSON, which needs no
 * engine. */
#include "common/text_file/text_file.h"
#include "sim/base/child.h"
#include "sim/programs/compose/compose.h"
#include "sim/scenario/values.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

#define FILE_BYTES_MAX (1 << 20)
#define FILES_MAX      16u

/* These are the files, or the one folder, that the key `compose` names. */
struct sources {
    const struct translation *translation;
    const char *name; /* the one that a message is about */
    size_t count;
    char paths[FILES_MAX][PATH_MAX];
    bool is_folder, is_json;
    bool plugged; /* Compose is a plug-in of `docker`, and not a program of its own. */
};

/* This is a run of a program. Without `out`, what it prints is discarded. */
struct call {
    char *const *argv;
    const char *folder; /* NULL: the current one */
    FILE *in, *out, *errors;
};

static bool refuse(const struct sources *sources, const char *why, const char *detail)
{
    return entries_refuse(sources->translation->entries, sources->translation->key->line,
                          "%.60s: %s%s", sources->name, why, detail);
}

static bool json_read(const struct sources *sources, FILE *file, json_t **json)
{
    char place[48];
    json_error_t error;

    if (fseek(file, 0, SEEK_END) != 0 || ftell(file) > FILE_BYTES_MAX)
        return refuse(sources, "a compose file has at most 1 MiB", "");
    rewind(file);
    FILE *const text = octo_text_open(file);
    octo_assert(text != NULL);
    *json = json_loadf(text, JSON_REJECT_DUPLICATES, &error);
    (void)fclose(text);
    (void)snprintf(place, sizeof place, "line %d is not JSON: ", error.line);
    return *json != NULL || refuse(sources, place, error.text);
}

/* ---- Running Compose ------------------------------------------------------------------------- */

/* Returns true if the program succeeds. Compose files often use $PWD. */
static bool program_run(struct call call)
{
    const pid_t child = sim_child_fork();

    if (child == 0) {
        char folder[PATH_MAX];
        sim_child_silence();
        if (dup2(call.in != NULL ? fileno(call.in) : open("/dev/null", O_RDONLY), STDIN_FILENO) >=
                0 &&
            (call.out == NULL || (dup2(fileno(call.out), STDOUT_FILENO) >= 0 &&
                                  dup2(fileno(call.errors), STDERR_FILENO) >= 0)) &&
            (call.folder == NULL ||
             (chdir(call.folder) == 0 && getcwd(folder, sizeof folder) != NULL &&
              setenv("PWD", folder, 1) == 0)))
            execvp(call.argv[0], call.argv);
        _exit(127);
    }
    return child > 0 && sim_child_wait(child) == 0;
}

/* Its last line is the error, and those of a success are warnings, as about a variable that is not
 * set. */
static bool output_take(const struct sources *sources, struct call call, json_t **json)
{
    const bool converted = program_run(call);
    char line[PATH_MAX], last[ENTRIES_ERROR_BYTES] = "";

    rewind(call.errors);
    while (fgets(line, sizeof line, call.errors) != NULL) {
        if (converted && strstr(line, "variable is not set") != NULL)
            fputs(line, stderr);
        if (line[0] != '\n')
            (void)snprintf(last, sizeof last, "%.*s", (int)strcspn(line, "\n"), line);
    }
    if (converted)
        return json_read(sources, call.out, json);
    if (last[0] != '\0' && last[0] != ' ') /* Compose 1 prints its usage. */
        return refuse(sources, "docker compose refuses it: ", last);
    return refuse(
        sources, "YAML needs Docker Compose 2 or later; or run ",
        "'docker compose config --format json >compose.json' elsewhere, and name that file");
}

/* Converts the project, or else the file `in` with the project's variables. */
static bool compose_run(struct sources *sources, FILE *in, json_t **json)
{
    char *argv[2 * FILES_MAX + 8] = {"docker", sources->plugged ? "compose" : "docker-compose"};
    char **next = argv + 2, folder[PATH_MAX];
    const char *const first = sources->paths[0];
    struct call call = {argv + !sources->plugged, NULL, in, tmpfile(), tmpfile()};

    (void)snprintf(
        folder, sizeof folder, "%.*s/",
        (int)(sources->is_folder ? strlen(first) : (size_t)(strrchr(first, '/') - first)), first);
    if (sources->is_folder || in != NULL)
        call.folder = folder;
    for (size_t i = 0; i < (in != NULL ? 1 : sources->is_folder ? 0 : sources->count); i++) {
        *next++ = "--file";
        *next++ = in != NULL ? "-" : sources->paths[i];
    }
    memcpy(next, (char *[]){"config", "--format", "json"}, 3 * sizeof *next);
    const bool good = call.out != NULL && call.errors != NULL
                          ? output_take(sources, call, json)
                          : refuse(sources, "cannot read this compose file: ", strerror(errno));
    if (call.out != NULL)
        (void)fclose(call.out);
    if (call.errors != NULL)
        (void)fclose(call.errors);
    return good;
}

/* ---- Secrets and configs from variables ------------------------------------------------------ */

/* Compose writes a dollar sign twice. */
static json_t *escaped(const char *text)
{
    char *const copy = malloc(2 * strlen(text) + 1), *to = copy;

    octo_assert(copy != NULL);
    for (; *text != '\0'; text++) {
        if (*text == '$')
            *to++ = '$';
        *to++ = *text;
    }
    json_t *const string = json_stringn(copy, (size_t)(to - copy));
    free(copy);
    return string;
}

/* Compose prints only the name of such a variable, which may come from `.env`. It does print the
 * value for a service that has it in its environment. */
static bool content_find(struct sources *sources, json_t *definition)
{
    const char *const name = text_at(definition, "environment"), *const own = getenv(name);
    json_t *answer = NULL;

    if (own != NULL)
        role_set(definition, "content", escaped(own));
    if (own != NULL || sources->is_json)
        return true;
    json_t *const question = json_pack("{sss{s{sss[s]}}}", "name", "a", "services", "a", "image",
                                       "a", "environment", name);
    FILE *const in = tmpfile();
    const bool good = in != NULL && json_dumpf(question, in, 0) == 0 && fseek(in, 0, SEEK_SET) == 0
                          ? compose_run(sources, in, &answer)
                          : refuse(sources, "cannot write a temporary file: ", strerror(errno));
    json_t *const value = json_object_get(
        json_object_get(json_object_get(json_object_get(answer, "services"), "a"), "environment"),
        name);
    if (json_is_string(value))
        role_set(definition, "content", json_incref(value));
    if (in != NULL)
        (void)fclose(in);
    json_decref(question);
    json_decref(answer);
    return good;
}

static bool contents_find(struct sources *sources, json_t *definitions)
{
    const char *name;
    json_t *definition;

    json_object_foreach (definitions, name, definition) {
        if (*text_at(definition, "environment") != '\0' &&
            json_object_get(definition, "content") == NULL && !content_find(sources, definition))
            return false;
    }
    return true;
}

/* ---- Files ----------------------------------------------------------------------------------- */

/* Returns the override that Compose would merge if it had found this file by itself, or NULL. */
static const char *override_find(const char *path)
{
    static const char *const names[] = {"compose.override.yml", "compose.override.yaml",
                                        "docker-compose.override.yml",
                                        "docker-compose.override.yaml"};
    const char *const file = strrchr(path, '/') + 1;
    char other[PATH_MAX + ENTRY_KEY_BYTES];

    if (!is_among(file, " compose.yaml compose.yml docker-compose.yml docker-compose.yaml "))
        return NULL;
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        (void)snprintf(other, sizeof other, "%.*s%s", (int)(file - path), path, names[i]);
        if (access(other, F_OK) == 0)
            return names[i];
    }
    return NULL;
}

static bool source_add(struct sources *sources, const char *name, bool alone)
{
    const char *const suffix = strrchr(name, '.');
    struct stat status;

    sources->name = name;
    if (sources->count == FILES_MAX)
        return refuse(sources, "'compose' takes at most 16 files", "");
    char *const path = sources->paths[sources->count++];
    errno = ENAMETOOLONG;
    if (snprintf(path, PATH_MAX, "%s/%s", name[0] == '/' ? "" : sources->translation->folder,
                 name) >= PATH_MAX - 1 ||
        stat(path, &status) != 0)
        return refuse(sources, "cannot read this compose file: ", strerror(errno));
    sources->is_folder = S_ISDIR(status.st_mode);
    sources->is_json =
        alone && !sources->is_folder && suffix != NULL && strcasecmp(suffix, ".json") == 0;
    return S_ISREG(status.st_mode) || (sources->is_folder && alone) ||
           refuse(sources, "'compose' needs a folder, a file or a list of files", "");
}

static bool sources_read(struct sources *sources, json_t **project)
{
    if (!sources->is_json) {
        sources->plugged =
            program_run((struct call){.argv = (char *[]){"docker", "compose", "version", NULL}});
        return compose_run(sources, NULL, project);
    }
    FILE *const file = fopen(sources->paths[0], "re");
    if (file == NULL)
        return refuse(sources, "cannot read this compose file: ", strerror(errno));
    const bool good = json_read(sources, file, project);
    (void)fclose(file);
    return good;
}

bool project_load(struct translation *translation)
{
    struct sources *const sources = calloc(1, sizeof *sources);
    char **const names = value_list(translation->key, "");

    octo_assert(sources != NULL);
    sources->translation = translation;
    bool good =
        names[0] != NULL || entries_refuse(translation->entries, translation->key->line,
                                           "'compose' needs a folder, a file or a list of files");
    for (char **name = names; good && *name != NULL; name++)
        good = source_add(sources, *name, names[1] == NULL);
    sources->name = names[0];
    good = good && sources_read(sources, &translation->project) &&
           contents_find(sources, json_object_get(translation->project, "secrets")) &&
           contents_find(sources, json_object_get(translation->project, "configs"));
    if (good && !sources->is_folder && !translation->key->is_list)
        translation->override = override_find(sources->paths[0]);
    if (!good)
        json_decref(translation->project);
    free(names);
    free(sources);
    return good;
}
