/* This tells a farm which inputs its runs have used, at the moment when they do. */
#include "sim/programs/inputs/sources.h"
#include "sim/programs/tracer/storage.h"

#include <limits.h>
#include <stdlib.h>
#include <sys/stat.h>

bool input_is_generated(const char *key)
{
    return strstr(key, "ld.so.cache") != NULL || strstr(key, "/__pycache__") != NULL ||
           strstr(key, "/server/classes.jsa") != NULL;
}

/* These differ between hosts that have the same programs. */
static bool is_ignored(const struct programs *programs, const char *key)
{
    struct input_facts facts;

    return input_is_generated(key) || stray_examine(programs, key, &facts);
}

static uint64_t name_digest(uint32_t mode, const char *target)
{
    return mode == 0 ? 0 : octo_hash(target, strlen(target), mode & (S_IFMT | S_IXUSR));
}

static bool is_source(const char *name)
{
    const char *const dot = strrchr(name, '.');

    return dot != NULL && strcmp(dot, ".py") == 0;
}

/* A test may try a secret as a path. This compares a name with the parts of each value that its
 * scenario leaves out. A short part may be in any name by chance, so it has to be all of it. */
static bool may_be_secret(const struct programs *programs, const char *name)
{
    enum { TELLING_BYTES = 8 };
    const size_t name_size = strlen(name);

    for (char **item = programs->test.environment; item != NULL && *item != NULL; item++) {
        const char *part = strchr(*item, '=') == NULL ? getenv(*item) : NULL;
        for (size_t size; part != NULL && *(part += strspn(part, "/")) != '\0'; part += size) {
            size = strcspn(part, "/");
            if ((size >= TELLING_BYTES || size == name_size) &&
                memmem(name, name_size, part, size) != NULL)
                return true;
        }
    }
    return false;
}

void inputs_note_name(const struct programs *programs, const char *directory, const char *name,
                      const struct input_name *found)
{
    char key[PATH_MAX];

    if (!input_log_is_open() || (found->mode == 0 && may_be_secret(programs, name)) ||
        (size_t)snprintf(key, sizeof key, "%s/%s", directory, name) >= sizeof key ||
        is_ignored(programs, key))
        return;
    struct input_fact fact = {programs, INPUT_NAME, key,
                              name_digest(found->mode, found->target != NULL ? found->target : ""),
                              NULL};
    input_log_add(&fact, fact.digest);
    if (!S_ISREG(found->mode) || !is_source(name))
        return;
    /* Python opens its cache in place of this file. Opening it notes its contents. */
    const int handle = inputs_open(programs, key);
    if (handle >= 0)
        storage_close(handle);
}

void inputs_note_contents(const struct programs *programs, const char *key, int handle)
{
    struct input_fact fact = {programs, INPUT_CONTENTS, key, 0, NULL};
    struct storage_facts facts;

    if (!input_log_is_open() || handle < 0 || storage_examine_open(handle, &facts) != 0 ||
        !S_ISREG(facts.mode))
        return;
    const uint64_t words[] = {facts.device, facts.number, facts.size, facts.changed_ns};
    const uint64_t version = octo_hash(words, sizeof words, 0);
    if (input_log_has(&fact, version))
        return;
    fact.digest = storage_digest(handle, &fact.digest) ? fact.digest | 1 : 0;
    input_log_add(&fact, version);
}

void inputs_note_file(const struct programs *programs, const char *key, int handle)
{
    if (!is_ignored(programs, key))
        inputs_note_contents(programs, key, handle);
}

/* ---- Listings -------------------------------------------------------------------------------- */

/* Unrelated packages come and go in the system's folders, and in those of Python. An image has a
 * digest as a whole. */
static bool listing_counts(const struct programs *programs, const char *key)
{
    const char *root, *rest;
    const char *const within = host_split(programs, key, &root);

    return *within != '\0' && !path_is_of_system(within) && !is_ignored(programs, key) &&
           strcmp(key, INPUTS_TOOLS) != 0 && strstr(key, "/site-packages") == NULL &&
           image_split(programs, key, &rest) == NULL;
}

/* This sorts the names of a directory into the two texts of a listing. */
struct sorter {
    const struct input_fact *fact;
    FILE *names, *outputs;
    size_t names_size, outputs_size;
};

static void sorter_open(struct sorter *sorter, const struct input_fact *fact)
{
    sorter->fact = fact;
    sorter->names = open_memstream(&fact->listing->names, &sorter->names_size);
    sorter->outputs = open_memstream(&fact->listing->outputs, &sorter->outputs_size);
    octo_assert(sorter->names != NULL && sorter->outputs != NULL);
    fputc('/', sorter->names);
    fputc('/', sorter->outputs);
}

static void sorter_add(void *context, const char *name)
{
    const struct sorter *const sorter = context;
    const struct programs *const programs = sorter->fact->programs;
    struct input_facts facts;
    char key[PATH_MAX];

    if ((size_t)snprintf(key, sizeof key, "%s/%s", sorter->fact->key, name) >= sizeof key ||
        is_ignored(programs, key) || inputs_examine(programs, key, &facts) != 0)
        return;
    char *const path = host_path(programs, key);
    fprintf(path != NULL && file_is_output(path) ? sorter->outputs : sorter->names, "%s/", name);
    free(path);
}

static void sorter_close(struct sorter *sorter)
{
    const int errors = fclose(sorter->names) | fclose(sorter->outputs);

    octo_assert(errors == 0);
}

void inputs_note_listing(const struct programs *programs, const char *key, char *const *names,
                         size_t count)
{
    struct input_listing listing;
    const struct input_fact fact = {programs, INPUT_LISTING, key, 1, &listing};
    struct sorter sorter;
    uint64_t version = 0;

    if (!input_log_is_open() || !listing_counts(programs, key))
        return;
    for (size_t i = 0; i < count; i++)
        version += octo_hash(names[i], strlen(names[i]), 0);
    if (input_log_has(&fact, version))
        return;
    sorter_open(&sorter, &fact);
    for (size_t i = 0; i < count; i++)
        sorter_add(&sorter, names[i]);
    sorter_close(&sorter);
    input_log_add(&fact, version);
    free(listing.names);
    free(listing.outputs);
}

static void name_add(void *context, const char *name)
{
    const struct sorter *const sorter = context;
    struct input_facts facts;
    char key[PATH_MAX];

    (void)snprintf(key, sizeof key, "%s/%s", sorter->fact->key, name);
    if (!stray_examine(sorter->fact->programs, key, &facts))
        fprintf(sorter->names, "%s/", name);
}

static bool names_read(const struct input_fact *fact)
{
    struct sorter sorter;

    sorter_open(&sorter, fact);
    const bool listed = host_list(fact->programs, fact->key, name_add, &sorter) == 0;
    sorter_close(&sorter);
    return listed;
}

/* Unlike inputs_list, this also meets the outputs. */
static bool listing_read(const struct input_fact *fact)
{
    char *const path = host_path(fact->programs, fact->key);
    struct sorter sorter;

    sorter_open(&sorter, fact);
    const bool listed = path == NULL || storage_list(path, sorter_add, &sorter) == 0;
    sorter_close(&sorter);
    free(path);
    return listed;
}

/* ---- The present state ----------------------------------------------------------------------- */

uint64_t inputs_fact_digest(const struct input_fact *fact)
{
    struct input_facts facts;
    uint64_t digest;

    if (fact->aspect == INPUT_LISTING)
        return listing_read(fact);
    if (fact->aspect == INPUT_NAMES)
        return names_read(fact);
    if (fact->aspect == INPUT_CONTENTS)
        return inputs_digest(fact->programs, fact->key, &digest) ? digest | 1 : 0;
    if (inputs_examine(fact->programs, fact->key, &facts) != 0)
        return 0;
    if (fact->aspect == INPUT_TIME)
        return input_is_generated(fact->key) ? 0 : octo_mix(facts.modified_ns);
    digest = name_digest(facts.mode, facts.target);
    return fact->aspect == INPUT_STATUS ? octo_mix(digest + facts.size) | 1 : digest;
}
