/* This reads the keys of test.h. */
#include "sim/base/project.h"
#include "sim/scenario/accepted.h"
#include "sim/scenario/keys.h"

#include <limits.h>
#include <stdlib.h>
#include <sys/stat.h>

bool test_key_read(const struct apply *apply)
{
    struct service *const service = &apply->programs->test.service;

    if (apply->entry->is_list)
        service->command = value_list(apply->entry, "");
    else if (words_split(entry_text(apply->entry), &service->command) != '\0')
        return value_refuse(apply, "a command that needs no shell, or a list of its words");
    service->container = service->init = true;
    return (service->command[0] != NULL && service->command[0][0] != '\0') ||
           value_refuse(apply, "a command");
}

bool test_folder_key_read(const struct apply *apply)
{
    static const char *const simulated[] = {"/dev", "/proc", "/sys", "/octo"};
    const char *const path = entry_text(apply->entry);
    struct stat status;

    for (size_t i = 0; i < sizeof simulated / sizeof simulated[0]; i++) {
        const size_t size = strlen(simulated[i]);
        if (strncmp(path, simulated[i], size) == 0 && (path[size] == '/' || path[size] == '\0'))
            return ENTRY_REFUSE(
                apply, "a test cannot run in %s, because the simulation has its own", simulated[i]);
    }
    if (path[0] != '/' || (apply->programs->use == USE_ALONE &&
                           (stat(path, &status) != 0 || !S_ISDIR(status.st_mode))))
        return value_refuse(apply, "a folder that exists");
    apply->programs->test.service.folder = strdup(path);
    return apply->programs->test.service.folder != NULL ||
           entries_refuse(apply->entries, 0, "no memory for a scenario");
}

bool test_environment_key_read(const struct apply *apply)
{
    struct programs_test *const test = &apply->programs->test;

    for (char **item = test->environment = value_list(apply->entry, " \t\n,"); *item != NULL;
         item++) {
        const size_t size = environment_name_size(*item);
        if (size == 0 || ((*item)[size] != '=' && (*item)[size] != '\0') ||
            environment_is_reserved(*item))
            return ENTRY_REFUSE(apply,
                                "'test-environment' needs a list of NAME=VALUE or NAME, with "
                                "names that Octo does not reserve; not '%.*s'",
                                (int)octo_min_u64(strcspn(*item, "="), 60), *item);
    }
    return true;
}

bool test_user_key_read(const struct apply *apply)
{
    static char user[] = TEST_USER;
    uint64_t index = 0;

    if (!key_value_parse(apply, &index))
        return false;
    apply->programs->test.service.user = index == 1 ? user : NULL;
    return true;
}

/* Zero needs no unit. */
bool stall_key_read(const struct apply *apply)
{
    *(uint64_t *)apply->to = 0;
    return strcmp(apply->entry->value, "0") == 0 || key_value_read(apply);
}

const char *test_flaw(const struct octo_sim_options *options)
{
    return options->node_count != 1 || options->tuning.node_counts != 0 ||
                   options->faults != OCTO_SIM_FAULTS_NONE || programs_have_disks(options)
               ? "a test has one node, and no faults but stalls"
               : NULL;
}

/* A plan embeds the absolute path, because the test sees its folder there. */
bool test_folder_imply(struct entries *entries)
{
    static char path[PATH_MAX];
    const struct entry *const test = entry_find(entries, "programs", "test");
    const struct entry *const stated = entry_find(entries, "programs", "test-folder");
    char *const own = file_folder(entries->file), *joined = NULL;
    const bool found =
        own != NULL && (stated == NULL || entry_text(stated)[0] != '/') &&
        asprintf(&joined, "%s/%s", own, stated != NULL ? entry_text(stated) : ".") > 0 &&
        realpath(joined, path) != NULL;

    free(joined);
    free(own);
    if (!found)
        return true;
    struct entry *const entry =
        entries->items + (stated != NULL ? stated - entries->items : test + 1 - entries->items);
    if (stated == NULL) {
        if (entries->count == ENTRIES_MAX)
            return entries_refuse(entries, 0, "more than %u lines of settings", ENTRIES_MAX);
        memmove(entry + 1, entry,
                (size_t)(entries->items + entries->count++ - entry) * sizeof *entry);
        *entry = (struct entry){.section = "programs", .key = "test-folder", .line = test->line};
    }
    entry->text = path;
    return true;
}

/* A plan's reader may still change the scenario's folder, so this is for sealed scenarios. */
const char *programs_project(const struct programs *programs)
{
    const char *const folder = programs->test.service.folder;
    char top[PATH_MAX];

    if (folder == NULL || strcmp(folder, "/") == 0 || strpbrk(folder, "\n\r\t") != NULL)
        return NULL;
    if (programs->cache->project == NULL) {
        project_find(folder, top);
        const bool is_above = programs->folder != NULL && programs->folder[1] != '\0' &&
                              folder_contains(programs->folder, top) && !folder_is_checkout(top);
        programs->cache->project = strdup(is_above ? programs->folder : top);
    }
    return programs->cache->project;
}

/* Installed packages have thousands of files. Even the digest of a file such as .env may tell a
 * secret. */
bool programs_project_has(const struct programs *programs, const char *path)
{
    const char *const project = programs_project(programs);

    if (project == NULL || !folder_contains(project, path))
        return false;
    path += strlen(project);
    return strstr(path, "/.") == NULL && strstr(path, "/node_modules/") == NULL &&
           strstr(path, "/site-packages/") == NULL;
}

char *test_variables_named(const struct programs *programs, bool only_unset)
{
    char *names = NULL;
    size_t size = 0;
    FILE *const out = open_memstream(&names, &size);
    const char *before = "";

    octo_assert(out != NULL);
    for (char **item = programs->test.environment; item != NULL && *item != NULL; item++) {
        if (strchr(*item, '=') != NULL || (only_unset && getenv(*item) != NULL))
            continue;
        fprintf(out, "%s%s", before, *item);
        before = " ";
    }
    const bool written = fclose(out) == 0;
    octo_assert(written);
    return names;
}
