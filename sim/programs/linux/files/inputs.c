/* The model's questions about its inputs (inputs/inputs.h).
 *
 * The host's files may change during a run, and Python lists folders in which logs and unrelated
 * packages come and go. A run that repeats another for loops.c must not see that. So the first
 * answer about a name or a directory stands. Contents are not kept, but their change is detected.
 */
#include "sim/programs/inputs/locales.h"
#include "sim/programs/linux/containers/container.h"
#include "sim/programs/tracer/storage.h"
#include "sim/results/input_log.h"
#include "sim/scenario/programs.h"

#define BUCKETS 4096u

struct input_answer {
    struct input_answer *next;
    bool examined, listed, looked_up;
    uint32_t mode; /* 0: it does not exist */
    struct input_identity identity;
    uint64_t size, modified_ns;
    const char *target;
    struct byte_string names; /* an array of pointers */
    uint64_t version;         /* of the contents that were opened first, or 0 */
    char key[];
};

struct input_answers {
    struct input_answer *buckets[BUCKETS];
};

static struct input_answer *answer_of(struct linux_model *model, const char *key)
{
    const size_t size = strlen(key) + 1;

    if (model->answers == NULL)
        model->answers = model_alloc(model, sizeof *model->answers);
    struct input_answer **link = &model->answers->buckets[octo_hash(key, size, 0) % BUCKETS];
    while (*link != NULL && strcmp((*link)->key, key) != 0)
        link = &(*link)->next;
    if (*link == NULL) {
        *link = model_alloc(model, sizeof **link + size);
        memcpy((*link)->key, key, size);
    }
    return *link;
}

/* Returns the negative errno of a call that is never answered. */
static int input_lacks(const struct linux_model *model, const char *verb, const char *key)
{
    char why[OCTO_WHY_BYTES];

    (void)snprintf(why, sizeof why,
                   "the run %s %.160s, which the bundle lacks, because its own run never did", verb,
                   key[0] != '\0' ? key : "/");
    model->world->engine->checks->undecided(model->world, why);
    return -EIO;
}

/* The files of the user's are reported with their inodes. The loader's cache has a stand-in. */
static void use_report(struct linux_model *model, enum input_use use, const char *key)
{
    const struct programs *const programs = model->settings.inputs;
    struct input_facts facts;
    char line[PATH_BYTES];

    if (inputs_are_of_host(programs, key) && !programs_project_has(programs, key) &&
        strstr(key, "/ld.so.cache") == NULL &&
        !stray_examine(model->settings.inputs, key, &facts) &&
        (size_t)snprintf(line, sizeof line, "%c%s", use, key) < sizeof line)
        model->settings.observer->input(model->world, line);
}

void input_look_note(struct linux_model *model, const char *directory, const char *name,
                     const struct input_name *found)
{
    char key[PATH_BYTES];

    inputs_note_name(model->settings.inputs, directory, name, found);
    if (strlen(directory) + strlen(name) + 1 >= sizeof key)
        return;
    memcpy(stpcpy(stpcpy(key, directory), "/"), name, strlen(name) + 1);
    struct input_answer *const answer = answer_of(model, key);
    if (!answer->looked_up)
        use_report(model, INPUT_LOOKED_UP, key);
    answer->looked_up = true;
}

/* This is inputs_examine, without what would differ between hosts. */
static int facts_ask(const struct linux_model *model, const char *key, struct input_facts *facts)
{
    if (stray_examine(model->settings.inputs, key, facts))
        return facts->mode != 0 ? 0 : -ENOENT;
    const int error = inputs_examine(model->settings.inputs, key, facts);
    if (error == 0 && input_is_generated(key) && inputs_are_of_host(model->settings.inputs, key))
        facts->modified_ns = 0;
    return error;
}

bool input_examine(struct linux_model *model, const char *key, struct input_facts *facts)
{
    struct input_answer *const answer = answer_of(model, key);

    if (answer->examined) {
        facts->mode = answer->mode;
        facts->identity = answer->identity;
        facts->size = answer->size;
        facts->modified_ns = answer->modified_ns;
        (void)snprintf(facts->target, sizeof facts->target, "%s",
                       answer->target != NULL ? answer->target : "");
        return answer->mode != 0;
    }
    const int error = facts_ask(model, key, facts);
    if (error == INPUTS_UNKNOWN)
        (void)input_lacks(model, "looks for", key);
    answer->examined = error != INPUTS_UNKNOWN;
    if (error != 0)
        return false;
    answer->mode = facts->mode;
    answer->identity = facts->identity;
    answer->size = facts->size;
    answer->modified_ns = facts->modified_ns;
    answer->target = S_ISLNK(facts->mode) ? model_string(model, facts->target) : NULL;
    return true;
}

struct collection {
    struct linux_model *model;
    struct byte_string *names;
};

static void name_collect(void *context, const char *name)
{
    const struct collection *const collection = context;
    const char *const copy = model_string(collection->model, name);

    string_append(collection->model, collection->names, &copy, sizeof copy);
}

int input_list(struct linux_model *model, const char *key, char ***names, size_t *count)
{
    struct input_answer *const answer = answer_of(model, key);
    struct collection collection = {model, &answer->names};
    struct input_facts facts;
    int error = 0;

    if (!answer->listed) {
        use_report(model, INPUT_LISTED, key);
        error = inputs_list(model->settings.inputs, key, name_collect, &collection);
    }
    if (!answer->listed && stray_examine(model->settings.inputs, key, &facts)) {
        stray_list(key, name_collect, &collection);
        error = error == -ENOENT ? 0 : error;
    }
    answer->listed = error == 0;
    *names = (void *)answer->names.bytes;
    *count = answer->names.size / sizeof **names;
    return error == INPUTS_UNKNOWN ? input_lacks(model, "lists", key) : error;
}

/* A file that cannot be opened has a version too. */
static uint64_t version_of(int handle)
{
    struct storage_facts facts;

    (void)storage_examine_open(handle, &facts);
    const uint64_t words[] = {facts.size, facts.modified_ns};
    return octo_hash(words, sizeof words, 0) | 1;
}

int input_open(struct linux_model *model, const char *key)
{
    struct input_answer *const answer = answer_of(model, key);
    struct input_facts facts;

    if (stray_examine(model->settings.inputs, key, &facts))
        return stray_open();
    const int handle = inputs_open(model->settings.inputs, key);
    if (answer->version == 0) {
        use_report(model, INPUT_OPENED, key);
        answer->version = version_of(handle);
    }
    if (handle != INPUTS_DAMAGED)
        return handle == INPUTS_UNKNOWN ? input_lacks(model, "opens", key) : handle;
    model->world->engine->checks->undecided(
        model->world, "the cache of images has lost a file; the next command unpacks it again");
    return -EIO;
}

const char *input_changed(const struct linux_model *model)
{
    for (uint32_t i = 0; model->answers != NULL && i < BUCKETS; i++) {
        for (const struct input_answer *answer = model->answers->buckets[i]; answer != NULL;
             answer = answer->next) {
            if (answer->version == 0)
                continue;
            const int handle = inputs_open(model->settings.inputs, answer->key);
            const uint64_t version = version_of(handle);
            if (handle >= 0)
                storage_close(handle);
            if (version != answer->version)
                return answer->key;
        }
    }
    return NULL;
}
