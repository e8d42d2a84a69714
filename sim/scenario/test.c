/* This reads the keys of test.h. */
#include "sim/scenario/accepted.h"
#include "sim/scenario/values.h"

#include <limits.h>
#include <stdlib.h>
#include <sys/stat.h>

static bool command_read(const struct apply *apply, struct service *service)
{
    uint64_t *const values = apply->scenario->options.tuning.engine_values;

    if (apply->entry->is_list)
        service->command = value_list(apply->entry, "");
    else if (words_split(entry_text(apply->entry), &service->command) != '\0')
        return value_refuse(apply, "a command that needs no shell, or a list of its words");
    service->container = service->init = true;
    if (entry_find(apply->entries, "programs", "stall") == NULL)
        values[PROGRAMS_STALL] = TEST_STALL_DEFAULT_NS;
    if (entry_find(apply->entries, "programs", "test-limit") == NULL)
        values[PROGRAMS_TIME] = TEST_LIMIT_DEFAULT_NS;
    return (service->command[0] != NULL && service->command[0][0] != '\0') ||
           value_refuse(apply, "a command");
}

static bool folder_read(const struct apply *apply, struct programs *programs)
{
    static const char *const simulated[] = {"/dev", "/proc", "/sys", "/octo"};
    const char *const path = entry_text(apply->entry);
    struct stat status;

    for (size_t i = 0; i < sizeof simulated / sizeof simulated[0]; i++) {
        const size_t size = strlen(simulated[i]);
        if (strncmp(path, simulated[i], size) == 0 && (path[size] == '/' || path[size] == '\0'))
            return entries_refuse(apply->entries, apply->entry->line,
                                  "a test cannot run in %s, because the simulation has its own",
                                  simulated[i]);
    }
    if (path[0] != '/' ||
        (programs->use == USE_ALONE && (stat(path, &status) != 0 || !S_ISDIR(status.st_mode))))
        return value_refuse(apply, "a folder that exists");
    programs->test.service.folder = strdup(path);
    return programs->test.service.folder != NULL ||
           entries_refuse(apply->entries, 0, "no memory for a scenario");
}

static bool environment_read(const struct apply *apply, struct programs_test *test)
{
    for (char **item = test->environment = value_list(apply->entry, " \t\n,"); *item != NULL;
         item++) {
        const size_t size = environment_name_size(*item);
        if (size == 0 || ((*item)[size] != '=' && (*item)[size] != '\0') ||
            environment_is_reserved(*item))
            return entries_refuse(apply->entries, apply->entry->line,
                                  "'test-environment' needs a list of NAME=VALUE or NAME, with "
                                  "names that Octo does not reserve; not '%.*s'",
                                  (int)octo_min_u64(strcspn(*item, "="), 60), *item);
    }
    return true;
}

static bool user_read(const struct apply *apply, struct service *service)
{
    static const char *const words[] = {"root", TEST_USER, NULL};
    static char user[] = TEST_USER;
    uint32_t number = 0;

    if (!value_word(apply, words, "root or " TEST_USER, &number))
        return false;
    service->user = number == 1 ? user : NULL;
    return true;
}

bool test_key_read(const struct apply *apply, enum programs_text key)
{
    struct programs *const programs = programs_draft(&apply->scenario->options);
    uint64_t *const values = apply->scenario->options.tuning.engine_values;

    if (key < PROGRAMS_TEST || key > PROGRAMS_STALL_LIMIT)
        return true;
    if (entry_find(apply->entries, "programs", "test") == NULL)
        return entries_refuse(apply->entries, apply->entry->line, "'%s' needs the key 'test'",
                              apply->entry->key);
    switch ((int)key) {
    case PROGRAMS_TEST:
        return command_read(apply, &programs->test.service);
    case PROGRAMS_TEST_FOLDER:
        return folder_read(apply, programs);
    case PROGRAMS_TEST_ENVIRONMENT:
        return environment_read(apply, &programs->test);
    case PROGRAMS_TEST_USER:
        return user_read(apply, &programs->test.service);
    case PROGRAMS_TEST_LIMIT:
        return value_number(apply, UNIT_NS, TEST_LIMIT_LEAST_NS, TEST_LIMIT_MOST_NS,
                            &values[PROGRAMS_TIME]);
    default:
        return strcmp(apply->entry->value, "0") == 0 ||
               value_number(apply, UNIT_NS, 0, TEST_STALL_MOST_NS, &values[PROGRAMS_STALL]);
    }
}

bool test_keys_fit(const struct entries *entries)
{
    static const char sections[] = " faults schedule steps roles actions ";
    const struct entry *const test = entry_find(entries, "programs", "test");
    char word[ENTRY_KEY_BYTES + 2];

    for (const struct entry *entry = entries->items;
         test != NULL && entry < entries->items + entries->count; entry++) {
        const bool is_own = strncmp(entry->key, "test", 4) == 0 ||
                            strcmp(entry->key, "stall") == 0 ||
                            strcmp(entry->key, "preemption") == 0;
        (void)snprintf(word, sizeof word, " %s ", entry->key);
        if (entry->section[0] == '\0' ? strstr(sections, word) != NULL
                                      : strcmp(entry->section, "programs") == 0 && !is_own)
            return entries_refuse(entries, entry->line,
                                  "'test' runs one command without faults, so it cannot be "
                                  "combined with '%s'",
                                  entry->key);
    }
    return test == NULL || entry_find(entries, "programs", "test-folder") != NULL ||
           entries_refuse(entries, test->line, "'test' needs a 'test-folder'");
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
