/* This reads a compose file. Compose itself converts one that is not JSON, which needs no engine.
 */
#include "sim/base/child.h"
#include "sim/programs/compose/compose.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

#define FILE_BYTES_MAX (1 << 20)
#define BOM            "\xef\xbb\xbf"

static bool refuse(const struct translation *translation, const char *why, const char *detail)
{
    return entries_refuse(translation->entries, translation->key->line, "%.60s: %s%s",
                          entry_text(translation->key), why, detail);
}

static bool json_read(struct translation *translation, FILE *file)
{
    char head[sizeof BOM] = "", place[48];
    json_error_t error;

    if (fseek(file, 0, SEEK_END) != 0 || ftell(file) > FILE_BYTES_MAX)
        return refuse(translation, "a compose file has at most 1 MiB", "");
    rewind(file);
    if (fread(head, 1, strlen(BOM), file) != strlen(BOM) || strcmp(head, BOM) != 0)
        rewind(file);
    if ((unsigned char)head[0] >= 0xfe)
        return refuse(translation, "this is UTF-16; save the file as UTF-8", "");
    translation->project = json_loadf(file, JSON_REJECT_DUPLICATES, &error);
    (void)snprintf(place, sizeof place, "line %d is not JSON: ", error.line);
    return translation->project != NULL || refuse(translation, place, error.text);
}

/* Returns true if the program succeeds. Without `out`, what it prints is discarded. */
static bool program_run(char *const *argv, FILE *out, FILE *errors)
{
    const pid_t child = sim_child_fork();

    if (child == 0) {
        sim_child_silence();
        if (dup2(open("/dev/null", O_RDONLY), STDIN_FILENO) >= 0 &&
            (out == NULL ||
             (dup2(fileno(out), STDOUT_FILENO) >= 0 && dup2(fileno(errors), STDERR_FILENO) >= 0)))
            execvp(argv[0], argv);
        _exit(127);
    }
    return child > 0 && sim_child_wait(child) == 0;
}

/* Compose is a plug-in of `docker`, or a program of its own. Its last line is the error, and
 * those of a success are warnings, as about a variable that is not set. */
static bool yaml_convert(struct translation *translation, char *path, FILE *out, FILE *errors)
{
    const bool plugged = program_run((char *[]){"docker", "compose", "version", NULL}, NULL, NULL);
    char *const argv[] = {"docker", plugged ? "compose" : "docker-compose",
                          "--file", path,
                          "config", "--format",
                          "json",   NULL};
    const bool converted = program_run(argv + !plugged, out, errors);
    char line[PATH_MAX], last[ENTRIES_ERROR_BYTES] = "";

    rewind(errors);
    while (fgets(line, sizeof line, errors) != NULL) {
        if (converted && strstr(line, "variable is not set") != NULL)
            fputs(line, stderr);
        if (line[0] != '\n')
            (void)snprintf(last, sizeof last, "%.*s", (int)strcspn(line, "\n"), line);
    }
    if (converted)
        return json_read(translation, out);
    if (last[0] != '\0' && last[0] != ' ') /* Compose 1 prints its usage. */
        return refuse(translation, "docker compose refuses it: ", last);
    return refuse(
        translation, "YAML needs Docker Compose 2 or later; or run ",
        "'docker compose config --format json >compose.json' elsewhere, and name that file");
}

bool project_load(struct translation *translation)
{
    const char *const name = entry_text(translation->key), *const suffix = strrchr(name, '.');
    const bool is_json = suffix != NULL && strcasecmp(suffix, ".json") == 0;
    char path[PATH_MAX];
    struct stat status;
    bool good;

    errno = ENAMETOOLONG;
    if ((size_t)snprintf(path, sizeof path, "%s/%s", name[0] == '/' ? "" : translation->folder,
                         name) >= sizeof path ||
        stat(path, &status) != 0)
        return refuse(translation, "cannot read this compose file: ", strerror(errno));
    if (!S_ISREG(status.st_mode))
        return refuse(translation, "'compose' needs a file, absolute or beside the scenario", "");
    FILE *const json = is_json ? fopen(path, "re") : tmpfile();
    FILE *const errors = is_json ? NULL : tmpfile();
    if (json == NULL || (!is_json && errors == NULL))
        good = refuse(translation, "cannot read this compose file: ", strerror(errno));
    else
        good =
            is_json ? json_read(translation, json) : yaml_convert(translation, path, json, errors);
    if (json != NULL)
        (void)fclose(json);
    if (errors != NULL)
        (void)fclose(errors);
    return good;
}
