#include "sim/programs/inputs/sources.h"
#include "sim/programs/tracer/storage.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/stat.h>

/* ---- The answers of a bundle ----------------------------------------------------------------- */

static int listing_result(const struct bundle *bundle, const char *key)
{
    const struct bundle_entry *const entry = bundle_find(bundle, key);

    return entry != NULL && S_ISDIR(entry->mode) ? entry->result : INPUTS_UNKNOWN;
}

/* A test may try a secret as the name of a file, so its bundle has only a hash of each name that
 * does not exist. The caller frees this key. */
static char *absent_key(const char *key)
{
    const char *const name = strrchr(key, '/') != NULL ? strrchr(key, '/') + 1 : key;
    char *hashed;
    const int size = asprintf(&hashed, "%.*s#absent-%016" PRIx64, (int)(name - key), key,
                              octo_hash(name, strlen(name), 0));

    octo_assert(size > 0);
    return hashed;
}

/* A directory that has been listed has no further names. */
static int packed_examine(const struct programs *programs, const char *key,
                          struct input_facts *facts)
{
    const struct bundle *const bundle = programs->bundle;
    const struct bundle_entry *const entry = bundle_find(bundle, key);
    const char *const slash = strrchr(key, '/');

    if (entry == NULL) {
        char *const directory = strndup(key, slash != NULL ? (size_t)(slash - key) : 0);
        octo_assert(directory != NULL);
        char *const hashed = absent_key(key);
        const bool absent =
            listing_result(bundle, directory) == 0 || bundle_find(bundle, hashed) != NULL;
        free(hashed);
        free(directory);
        return absent ? -ENOENT : INPUTS_UNKNOWN;
    }
    facts->mode = entry->mode;
    facts->identity = entry->identity;
    facts->size = entry->size;
    facts->modified_ns = entry->modified_ns;
    (void)snprintf(facts->target, sizeof facts->target, "%s",
                   entry->target != NULL ? entry->target : "");
    return entry->mode != 0 ? 0 : -ENOENT;
}

static int packed_list(const struct programs *programs, const char *key, input_visitor *visit,
                       void *context)
{
    const struct bundle *const bundle = programs->bundle;
    const int result = listing_result(bundle, key);
    char *prefix;
    const int size = asprintf(&prefix, "%s/", key);

    octo_assert(size > 0);
    for (uint32_t i = bundle_seek(bundle, prefix); result == 0 && i < bundle->entry_count; i++) {
        const struct bundle_entry *const entry = &bundle->entries[i];
        if (strncmp(entry->path, prefix, (size_t)size) != 0)
            break;
        if (entry->listed && strchr(entry->path + size, '/') == NULL)
            visit(context, entry->path + size);
    }
    free(prefix);
    return result;
}

static int packed_open(const struct programs *programs, const char *key)
{
    const struct bundle *const bundle = programs->bundle;
    const struct bundle_entry *const entry = bundle_find(bundle, key);

    if (entry == NULL || !S_ISREG(entry->mode))
        return INPUTS_UNKNOWN;
    return entry->result < 0 ? entry->result : storage_share(bundle->contents[entry->result]);
}

/* ---- Questions ------------------------------------------------------------------------------- */

struct source {
    int (*examine)(const struct programs *, const char *key, struct input_facts *facts);
    int (*list)(const struct programs *, const char *key, input_visitor *visit, void *context);
    int (*open)(const struct programs *, const char *key);
};

static struct source source_of(const struct programs *programs, const char *key)
{
    const char *rest;

    if (programs->bundle != NULL)
        return (struct source){packed_examine, packed_list, packed_open};
    if (image_split(programs, key, &rest) != NULL)
        return (struct source){image_examine, image_list, image_file_open};
    return (struct source){host_examine, host_list, host_open};
}

int inputs_examine(const struct programs *programs, const char *key, struct input_facts *facts)
{
    const int result = source_of(programs, key).examine(programs, key, facts);
    char *const hashed =
        result != 0 && test_kind_of(programs)->runs_in_place ? absent_key(key) : NULL;

    if (result != INPUTS_UNKNOWN)
        pack_examined(hashed != NULL ? hashed : key, result == 0 ? facts : NULL);
    free(hashed);
    return result;
}

struct relay {
    const char *key;
    input_visitor *visit;
    void *context;
};

static void name_relay(void *context, const char *name)
{
    const struct relay *const relay = context;

    pack_named(relay->key, name);
    relay->visit(relay->context, name);
}

int inputs_list(const struct programs *programs, const char *key, input_visitor *visit,
                void *context)
{
    struct relay relay = {key, visit, context};
    const int result = source_of(programs, key).list(programs, key, name_relay, &relay);

    if (result != INPUTS_UNKNOWN)
        pack_listed(key, result);
    return result;
}

int inputs_open(const struct programs *programs, const char *key)
{
    const int result = source_of(programs, key).open(programs, key);

    if (result != INPUTS_UNKNOWN)
        pack_opened(key, result);
    inputs_note_file(programs, key, result);
    return result;
}

void inputs_root(const struct programs *programs, uint32_t node, char key[INPUTS_ROOT_BYTES])
{
    const char *const root = programs_root(programs, node);
    uint32_t first = 0;

    for (const char *other; first < node; first++) {
        other = programs_root(programs, first);
        if (other == root || (other != NULL && root != NULL && strcmp(other, root) == 0))
            break;
    }
    key[0] = '\0';
    if (first != 0)
        (void)snprintf(key, INPUTS_ROOT_BYTES, INPUTS_ROOT "%u", first);
}

void inputs_shown(const struct programs *programs, char shown[INPUTS_SHOWN_BYTES])
{
    if (programs->bundle != NULL)
        (void)snprintf(shown, INPUTS_SHOWN_BYTES, "%s", programs->bundle->run.shown);
    else
        host_shown(programs, shown);
}

/* ---- Digests --------------------------------------------------------------------------------- */

struct names {
    const struct programs *programs;
    const char *key;
    uint64_t sum;
};

static void name_add(void *context, const char *name)
{
    struct names *const names = context;
    struct input_facts facts;
    char *key;
    const int size = asprintf(&key, "%s/%s", names->key, name);

    octo_assert(size > 0);
    if (inputs_examine(names->programs, key, &facts) == 0)
        names->sum += octo_hash(name, strlen(name), 0);
    free(key);
}

bool inputs_digest(const struct programs *programs, const char *key, uint64_t *digest)
{
    struct names names = {programs, key, 0};
    struct input_facts facts;

    if (inputs_examine(programs, key, &facts) != 0)
        return false;
    if (S_ISREG(facts.mode)) {
        const int handle = inputs_open(programs, key);
        const bool read = handle >= 0 && storage_digest(handle, digest);
        if (handle >= 0)
            storage_close(handle);
        return read;
    }
    const bool listed = S_ISLNK(facts.mode) || inputs_list(programs, key, name_add, &names) == 0;
    *digest = names.sum;
    return listed;
}
