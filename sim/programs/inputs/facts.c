/* This tells a farm which inputs its runs have used, at the moment when they do. */
#include "sim/programs/inputs/sources.h"
#include "sim/programs/tracer/storage.h"

#include <limits.h>
#include <sys/stat.h>

/* These differ between hosts that have the same programs, and stand for files that count. */
static bool is_cache(const char *key)
{
    return strstr(key, "/etc/ld.so.cache") != NULL || strstr(key, "/__pycache__") != NULL ||
           strstr(key, "/server/classes.jsa") != NULL;
}

static uint64_t name_digest(uint32_t mode, const char *target)
{
    return mode == 0 ? 0 : octo_hash(target, strlen(target), mode & (S_IFMT | S_IXUSR));
}

uint64_t inputs_fact_digest(const struct input_fact *fact)
{
    struct input_facts facts;
    uint64_t digest;

    if (fact->aspect == INPUT_CONTENTS)
        return inputs_digest(fact->programs, fact->key, &digest) ? digest | 1 : 0;
    return inputs_examine(fact->programs, fact->key, &facts) == 0
               ? name_digest(facts.mode, facts.target)
               : 0;
}

static bool is_source(const char *name)
{
    const char *const dot = strrchr(name, '.');

    return dot != NULL && strcmp(dot, ".py") == 0;
}

void inputs_note_name(const struct programs *programs, const char *directory, const char *name,
                      const struct input_name *found)
{
    char key[PATH_MAX];

    if (!input_log_is_open() ||
        (size_t)snprintf(key, sizeof key, "%s/%s", directory, name) >= sizeof key || is_cache(key))
        return;
    struct input_fact fact = {programs, INPUT_NAME, key,
                              name_digest(found->mode, found->target != NULL ? found->target : "")};
    input_log_add(&fact, fact.digest);
    if (!S_ISREG(found->mode) || !is_source(name))
        return;
    /* Python opens its cache in place of this file. Opening it notes its contents. */
    const int handle = inputs_open(programs, key);
    if (handle >= 0)
        storage_close(handle);
}

void inputs_note_file(const struct programs *programs, const char *key, int handle)
{
    struct input_fact fact = {programs, INPUT_CONTENTS, key, 0};
    struct storage_facts facts;

    if (!input_log_is_open() || handle < 0 || is_cache(key) ||
        storage_examine_open(handle, &facts) != 0 || !S_ISREG(facts.mode))
        return;
    const uint64_t words[] = {facts.device, facts.number, facts.size, facts.changed_ns};
    const uint64_t version = octo_hash(words, sizeof words, 0);
    if (input_log_has(&fact, version))
        return;
    fact.digest = storage_digest(handle, &fact.digest) ? fact.digest | 1 : 0;
    input_log_add(&fact, version);
}

/* Python lists the folder of its script and those of the system. Logs and unrelated packages come
 * and go there, so only the folders below the scenario's count. */
void inputs_note_listing(const struct programs *programs, const char *key)
{
    struct input_fact fact = {programs, INPUT_CONTENTS, key, 0};

    if (!input_log_is_open() || strncmp(key, INPUTS_FILES "/", strlen(INPUTS_FILES "/")) != 0)
        return;
    fact.digest = inputs_fact_digest(&fact);
    input_log_add(&fact, fact.digest);
}
