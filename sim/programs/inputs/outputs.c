/* This tells the files that Octo writes from the user's, by their content. Python lists the folder
 * of its script, so a new plan or trace there would change the run if programs saw it. */
#include "sim/programs/inputs/sources.h"
#include "sim/programs/tracer/storage.h"

#include <fnmatch.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#define HEAD_BYTES 4096u

/* An output begins like one of these patterns. NUL and bytes beyond ASCII count as spaces. */
static const char *const heads[] = {
    "octo-plan [0-9]*",
    "octo-findings [0-9]*",
    " octo-bundle*",
    "       [0-9]    *[0-9].[0-9][0-9][0-9] [-n][-1-9]*", /* a trace */
    "{:index 0, :time [0-9]*, :process [0-9]*, :type :invoke, :f :*",
    "<!doctype html>\n*\n<title>Octo: *",
    "<!DOCTYPE html>\n* - octo-farm</title>\n*",
    "<?xml *>\n<testsuites name=\"octo-farm\"*",
    "<?xml *>\n<testsuites name=\"octo-sim\"*",
    "{\"$schema\":\"*sarif*\n\"tool\":{\"driver\":{\"name\":\"Octo\",*",
    "## Octo's search of *",
    "SQLite format 3 *CREATE TABLE run(build TEXT NOT NULL, scenario TEXT NOT NULL*",
    "## Seed farm *",
    "TN:octo\n*",
    "# [0-9]* of [0-9]* pairs never met in [0-9]* finished runs\n*",
    /* These go to the standard output. */
    "seed [0-9]*: * nodes, scenario *",
    "seeds [0-9]*..[0-9]*: [0-9]* runs, [0-9]* *",
    "{\"seed\":[0-9]*,\"nodes\":[0-9]*,\"fault_mix\":\"*",
    "{\"summary\":true,*",
    "scenario * runs * ok * broken undecided *",
};

static bool has_output_head(const char *path)
{
    char head[HEAD_BYTES + 1];
    const int handle = storage_open(path);

    if (handle < 0)
        return false;
    const int64_t size = storage_read(handle, 0, head, HEAD_BYTES);
    storage_close(handle);
    for (int64_t i = 0; i < size; i++)
        head[i] = (char)((signed char)head[i] <= 0 ? ' ' : head[i]);
    head[size > 0 ? size : 0] = '\0';
    for (size_t i = 0; i < sizeof heads / sizeof heads[0]; i++) {
        if (fnmatch(heads[i], head, 0) == 0)
            return true;
    }
    return false;
}

/* What this command writes may have no content yet. */
static bool is_being_written(const struct storage_facts *facts)
{
    struct storage_facts own;

    for (const char **path = programs_outputs(); *path != NULL; path++) {
        if (storage_examine(*path, true, &own) == 0 && own.device == facts->device &&
            own.number == facts->number)
            return true;
    }
    for (int handle = STDOUT_FILENO; handle <= STDERR_FILENO; handle++) {
        if (storage_examine_open(handle, &own) == 0 && own.device == facts->device &&
            own.number == facts->number)
            return true;
    }
    return false;
}

/* SQLite keeps these beside a database, and a plan has the last one until it is complete. */
static bool is_temporary(const char *path, const struct storage_facts *facts)
{
    const char *const dash = strrchr(path, '-');

    if (dash == NULL ||
        (strcmp(dash, "-journal") != 0 && strcmp(dash, "-wal") != 0 && strcmp(dash, "-shm") != 0))
        return facts->size == 0 && fnmatch("*.@(plan|bundle)*.new", path, FNM_EXTMATCH) == 0;
    char *const database = strndup(path, (size_t)(dash - path));
    const bool found = database != NULL && file_is_output(database);
    free(database);
    return found;
}

struct survey {
    const char *folder;
    uint32_t count;
    bool has_clients, has_node, has_findings;
    bool foreign_to_keep, foreign_to_plans;
};

static void entry_survey(void *context, const char *name)
{
    struct survey *const survey = context;
    const bool of_computer =
        fnmatch("[a-z]*([a-z0-9-])[0-9]?(.log|.*.core)", name, FNM_EXTMATCH) == 0;
    const bool is_state = strcmp(name, "state.txt") == 0;
    struct storage_facts facts;
    char *path;

    survey->count++;
    survey->has_clients |= strcmp(name, "clients") == 0;
    survey->has_node |= fnmatch("*1", name, 0) == 0;
    survey->foreign_to_keep |= !of_computer && strcmp(name, "clients") != 0;
    if (survey->foreign_to_plans && !is_state)
        return;
    const int size = asprintf(&path, "%s/%s", survey->folder, name);
    octo_assert(size >= 0);
    if (storage_examine(path, true, &facts) == 0)
        survey->foreign_to_plans |= !S_ISREG(facts.mode) || !file_is_output(path);
    survey->has_findings |= is_state && has_output_head(path);
    free(path);
}

/* A folder is an output if it has only outputs, only what --keep writes, or the state of
 * --findings. */
static bool is_output_folder(const char *path, bool in_use)
{
    struct survey survey = {.folder = path};

    if (storage_list(path, entry_survey, &survey) != 0 || (survey.count == 0 && !in_use))
        return false;
    return !survey.foreign_to_plans || survey.has_findings ||
           (!survey.foreign_to_keep && (in_use || (survey.has_clients && survey.has_node)));
}

bool file_is_output(const char *path)
{
    struct storage_facts facts;

    if (storage_examine(path, true, &facts) != 0)
        return true; /* It was temporary. */
    if (S_ISDIR(facts.mode))
        return is_output_folder(path, is_being_written(&facts));
    return S_ISREG(facts.mode) &&
           (is_being_written(&facts) || is_temporary(path, &facts) || has_output_head(path));
}
