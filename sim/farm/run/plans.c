#include "sim/farm/run/plans.h"

#include "sim/base/save.h"
#include "sim/main/run/plan_folder.h"
#include "sim/min/job.h"

#include <ctype.h>
#include <errno.h>
#include <limits.h>
#include <sys/stat.h>
#include <unistd.h>
#include <xxhash.h>

#define NAME_BYTES 72u /* of the part of a file's name that comes from the signature */

bool farm_plans_check(const struct farm_arguments *arguments)
{
    const char *const folder = arguments->plans;

    if (folder == NULL)
        return true;
    if (mkdir(folder, 0777) == 0 || errno == EEXIST) {
        if (!sim_is_folder(folder))
            errno = ENOTDIR;
        else if (access(folder, R_OK | W_OK | X_OK) == 0)
            return true;
    }
    farm_complain("cannot write plans to %s: %s", folder, strerror(errno));
    return false;
}

char *farm_plan_read(const char *path)
{
    FILE *const file = fopen(path, "re");
    char bytes[4096];

    if (file == NULL)
        return NULL;
    sqlite3_str *const text = sqlite3_str_new(NULL);
    for (size_t size; (size = fread(bytes, 1, sizeof bytes, file)) != 0;)
        sqlite3_str_append(text, bytes, (int)size);
    if (ferror(file) != 0)
        sqlite3_str_reset(text);
    (void)fclose(file);
    return sqlite3_str_finish(text);
}

char *farm_plan_story(const char *text)
{
    sqlite3_str *const story = sqlite3_str_new(NULL);

    for (const char *at = min_plan_story(text != NULL ? text : ""); *at != '\0';) {
        at += *at == '#';
        at += *at == ' ';
        const size_t size = strcspn(at, "\n");
        sqlite3_str_appendf(story, "%.*s\n", (int)size, at);
        at += size + (at[size] == '\n');
    }
    return sqlite3_str_finish(story);
}

const char *farm_plan_replay(const struct farm_arguments *arguments, const char *path,
                             char replay[SIM_REPLAY_BYTES])
{
    const struct sim_program program = {.path = arguments->simulator,
                                        .arguments = {.replay = path}};

    sim_replay_text(&program, &program.arguments.options, replay);
    return replay;
}

/* "machine: # seats are sold twice" becomes "machine-seats-are-sold-twice-". */
static void name_make(const char *signature, char name[NAME_BYTES + 2])
{
    size_t used = 0;

    for (const char *at = signature; *at != '\0' && used < NAME_BYTES; at++) {
        if (isascii(*at) && isalnum(*at))
            name[used++] = (char)tolower(*at);
        else if (used > 0 && name[used - 1] != '-')
            name[used++] = '-';
    }
    if (used > 0 && name[used - 1] != '-')
        name[used++] = '-';
    name[used] = '\0';
}

char *farm_plan_keep(const char *folder, const char *signature, const char *text)
{
    char name[NAME_BYTES + 2];

    name_make(signature, name);
    char *const path =
        sqlite3_mprintf("%s%s%s%08x.plan", folder, folder[strlen(folder) - 1] == '/' ? "" : "/",
                        name, (unsigned)XXH64(text, strlen(text), 0));
    if (path != NULL && save_text(path, text))
        return path;
    if (path != NULL)
        farm_complain("cannot write %s: %s", path, strerror(errno));
    sqlite3_free(path);
    return NULL;
}

const char *farm_from_here(const char *path)
{
    static char relative[PATH_MAX];
    const size_t size = getcwd(relative, sizeof relative) != NULL ? strlen(relative) : 0;

    if (size < 2 || strncmp(path, relative, size) != 0 || path[size] != '/')
        return path;
    (void)snprintf(relative, sizeof relative, ".%s", path + size);
    return relative;
}
