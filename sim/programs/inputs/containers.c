/* The inputs of containers: their images, and the sources of their bind mounts. */
#include "sim/programs/inputs/images/image.h"
#include "sim/base/texts.h"
#include "sim/programs/inputs/sources.h"
#include "sim/programs/tracer/storage.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/stat.h>

#define IMAGES   "/octo/images/"
#define UPGRADES "/octo/upgrade-images/"
#define BINDS    "/octo/binds/"

/* A process reads an image once, so all of its runs see the same. */
static struct opened {
    struct opened *next;
    char *path, *name; /* The name may be "". */
    const struct container_image *image;
    char error[IMAGE_ERROR_BYTES];
} * opened_images;

/* This is the value of a key `image` or `upgrade-image`, once its configuration has been read. */
static struct reference {
    struct reference *next;
    const char *text;
    const struct container_image *image; /* NULL with a bundle */
    json_t *json;
    struct image_config config;
} * references;

/* ---- Keys ------------------------------------------------------------------------------------ */

static const char *image_text(const struct programs *programs, uint32_t node, bool upgraded)
{
    const struct service *const service = programs_service(programs, node);

    return upgraded && service->upgrade_image != NULL ? service->upgrade_image : service->image;
}

bool inputs_image(const struct programs *programs, uint32_t node, bool upgraded,
                  char key[INPUTS_TOP_BYTES])
{
    const char *const text = image_text(programs, node, upgraded);

    if (text != NULL)
        (void)snprintf(key, INPUTS_TOP_BYTES, "%s%s",
                       text == programs_service(programs, node)->image ? IMAGES : UPGRADES,
                       programs_role(programs, node)->name);
    return text != NULL;
}

void inputs_bind(const struct programs *programs, uint32_t node, uint32_t volume,
                 char key[INPUTS_TOP_BYTES])
{
    const char *const target = programs_service(programs, node)->volumes[volume].target;

    (void)snprintf(key, INPUTS_TOP_BYTES, BINDS "%s.%u.%.60s", programs_role(programs, node)->name,
                   volume + 1, strrchr(target, '/') + 1);
}

/* Returns a node of the role whose name follows `prefix` in a key, and what follows that; or 0. */
static uint32_t key_split(const struct programs *programs, const char *key, const char *prefix,
                          const char **rest)
{
    if (strncmp(key, prefix, strlen(prefix)) != 0)
        return 0;
    key += strlen(prefix);
    const size_t size = strcspn(key, "./");
    *rest = key + size;
    for (uint32_t i = 0; i < programs->cluster.role_count; i++) {
        const struct programs_role *const role = &programs->cluster.roles[i];
        if (strlen(role->name) == size && strncmp(role->name, key, size) == 0)
            return (uint32_t)__builtin_ctz(role->nodes);
    }
    return 0;
}

const char *image_split(const struct programs *programs, const char *key, const char **rest)
{
    const uint32_t node = key_split(programs, key, IMAGES, rest);

    return node != 0 ? image_text(programs, node, false)
                     : image_text(programs, key_split(programs, key, UPGRADES, rest), true);
}

const char *bind_split(const struct programs *programs, const char *key, const char **rest)
{
    const uint32_t node = key_split(programs, key, BINDS, rest);

    if (node == 0 || **rest != '.')
        return NULL;
    const struct service *const service = programs_service(programs, node);
    const unsigned long volume = strtoul(*rest + 1, NULL, 10) - 1;
    *rest += strcspn(*rest, "/");
    return volume < service->volume_count && service->volumes[volume].kind == VOLUME_BIND
               ? service->volumes[volume].source
               : NULL;
}

/* ---- Finding an image ------------------------------------------------------------------------ */

/* Returns NULL without an error if the store, or the name in it, does not exist. */
static const struct container_image *store_ask(const struct programs *programs, const char *store,
                                               const char *name, char *error)
{
    char *const path = programs_root_path(programs, store);
    struct opened *opened = opened_images;
    struct storage_facts facts;

    while (path != NULL && opened != NULL &&
           (strcmp(opened->path, path) != 0 || strcmp(opened->name, name) != 0))
        opened = opened->next;
    if (path == NULL || (opened == NULL && storage_examine(path, true, &facts) == -ENOENT)) {
        free(path);
        return NULL;
    }
    if (opened == NULL) {
        opened = malloc(sizeof *opened);
        octo_assert(opened != NULL);
        *opened = (struct opened){opened_images, text_copy(path), text_copy(name), NULL, ""};
        opened->image = image_open(path, name[0] != '\0' ? name : NULL, opened->error);
        opened_images = opened;
    }
    free(path);
    (void)image_fail(error, "%s", opened->error);
    return opened->image;
}

/* A registry may be called hub.target.example, and an image app:1.tar. */
static bool is_path(const char *text)
{
    const size_t size = strcspn(text, ":");

    return text[0] == '.' || text[0] == '/' ||
           (size > 4 && strncmp(text + size - 4, ".tar", 4) == 0);
}

/* Returns the image that PATH or PATH:NAME means. */
static const struct container_image *path_ask(const struct programs *programs, const char *text,
                                              char *error)
{
    const struct container_image *image = store_ask(programs, text, "", error);
    const char *const colon = strchr(text, ':');
    char path[PATH_MAX];

    (void)snprintf(path, sizeof path, "%.*s", (int)strcspn(text, ":"), text);
    if (image == NULL && error[0] == '\0' && colon != NULL)
        image = store_ask(programs, path, colon + 1, error);
    return image;
}

/* An image that is saved by its digest loses its tag, and may get another digest. */
static const char *saved_name(const char *text, char name[IMAGE_ERROR_BYTES])
{
    const size_t size = strcspn(text, "@");

    (void)snprintf(name, IMAGE_ERROR_BYTES, "%.*s", (int)size, text);
    return strchr(name, ':') != NULL ? name : text;
}

/* `docker save` replaces its file, so the command has to name every image. */
static void missing_report(const struct programs *programs, const char *text, char *error)
{
    char *const *const stores = programs->images_paths;
    const bool stated = stores != NULL && stores[0] != NULL;
    const char *const store = stated ? stores[0] : "images.tar";
    const char *const colon = strchr(text, ':');
    char *names = NULL, name[IMAGE_ERROR_BYTES];

    if (is_path(text)) {
        (void)image_fail(error, "it is missing; make it with `docker save -o %.*s %s`",
                         (int)strcspn(text, ":"), text, colon != NULL ? colon + 1 : "NAME");
        return;
    }
    for (uint32_t i = 0; i < 2 * OCTO_SIM_NODES_MAX; i++) {
        const char *const other = image_text(programs, 1 + i / 2, i % 2 != 0);
        if (other != NULL && !is_path(other))
            programs_add_line(&names, saved_name(other, name));
    }
    octo_assert(names != NULL);
    for (char *at = names; (at = strchr(at, '\n')) != NULL;)
        *at = at[1] != '\0' ? ' ' : '\0';
    error[0] = '\0';
    if (strlen(names) + strlen(store) > IMAGE_ERROR_BYTES / 2 || !is_path(store))
        (void)image_fail(error, "missing; run `docker save -o FILE %s` for the key 'images'",
                         saved_name(text, name));
    else
        (void)image_fail(error, "it is missing; pull or build it, and run `docker save -o %s %s`%s",
                         store, names, stated ? "" : " for the key 'images'");
    free(names);
}

static struct reference *reference_find(const char *text)
{
    struct reference *reference = references;

    while (reference != NULL && reference->text != text)
        reference = reference->next;
    return reference;
}

static const struct container_image *image_find(const struct programs *programs, const char *text,
                                                char *error)
{
    const struct reference *const known = reference_find(text);
    char *const *store = programs->images_paths;
    const struct container_image *image = NULL;

    if (known != NULL)
        return known->image;
    if (store == NULL || is_path(text) ||
        strstr(text, ".tar") != NULL) /* if there is such a file */
        image = path_ask(programs, text, error);
    for (; image == NULL && error[0] == '\0' && store != NULL && *store != NULL; store++)
        image = store_ask(programs, *store, text, error);
    if (image == NULL && error[0] == '\0')
        missing_report(programs, text, error);
    return image;
}

/* ---- Questions ------------------------------------------------------------------------------- */

static const struct container_image *image_of(const struct programs *programs, const char *key,
                                              const char **rest)
{
    char error[IMAGE_ERROR_BYTES] = "";

    return image_find(programs, image_split(programs, key, rest), error);
}

int image_examine(const struct programs *programs, const char *key, struct input_facts *facts)
{
    const char *rest = "";
    const struct container_image *const image = image_of(programs, key, &rest);
    struct storage_facts config;

    if (image == NULL || strcmp(rest, INPUTS_CONFIG) != 0)
        return image != NULL ? image_tree_examine(image->tree, rest, facts) : -ENOENT;
    const int error = storage_examine_open(image->config, &config);
    *facts = (struct input_facts){.mode = S_IFREG | 0644, .size = config.size};
    return error;
}

int image_list(const struct programs *programs, const char *key, input_visitor *visit,
               void *context)
{
    const char *rest = "";
    const struct container_image *const image = image_of(programs, key, &rest);

    return image != NULL ? image_tree_list(image->tree, rest, visit, context) : -ENOENT;
}

int image_file_open(const struct programs *programs, const char *key)
{
    const char *rest = "";
    const struct container_image *const image = image_of(programs, key, &rest);

    if (image == NULL)
        return -ENOENT;
    return strcmp(rest, INPUTS_CONFIG) == 0 ? storage_share(image->config)
                                            : image_tree_open(image->tree, rest);
}

/* ---- Configurations -------------------------------------------------------------------------- */

static json_t *config_load(const struct programs *programs, const char *top)
{
    char key[INPUTS_TOP_BYTES + sizeof INPUTS_CONFIG];
    struct input_facts facts;

    (void)snprintf(key, sizeof key, "%s" INPUTS_CONFIG, top);
    if (inputs_examine(programs, key, &facts) != 0 || facts.size > IMAGE_JSON_MAX)
        return NULL;
    const int handle = inputs_open(programs, key);
    if (handle < 0)
        return NULL;
    char *const text = calloc(1, facts.size + 1);
    octo_assert(text != NULL);
    (void)storage_read(handle, 0, text, facts.size);
    storage_close(handle);
    json_t *const json = json_loads(text, JSON_REJECT_DUPLICATES, NULL);
    free(text);
    return json;
}

static const struct image_config *config_get(const struct programs *programs, uint32_t node,
                                             bool upgraded, char *error)
{
    struct reference made = {.next = references, .text = image_text(programs, node, upgraded)};
    const struct reference *const known = reference_find(made.text);
    char top[INPUTS_TOP_BYTES];

    if (known != NULL)
        return &known->config;
    if (!inputs_image(programs, node, upgraded, top) ||
        (programs->bundle == NULL && (made.image = image_find(programs, made.text, error)) == NULL))
        return NULL;
    if ((made.json = config_load(programs, top)) == NULL)
        (void)image_fail(error, "its configuration is missing or damaged");
    if (!config_read(made.json, &made.config, error)) {
        config_release(&made.config);
        json_decref(made.json);
        return NULL;
    }
    references = malloc(sizeof *references);
    octo_assert(references != NULL);
    *references = made;
    return &references->config;
}

const struct image_config *inputs_image_config(const struct programs *programs, uint32_t node,
                                               bool upgraded)
{
    char error[IMAGE_ERROR_BYTES] = "";

    return config_get(programs, node, upgraded, error);
}

bool containers_check(const struct programs *programs, char error[OCTO_SCENARIO_ERROR_BYTES])
{
    for (uint32_t i = 0; i < 2 * OCTO_SIM_NODES_MAX; i++) {
        const uint32_t node = 1 + i / 2;
        const char *const text = image_text(programs, node, i % 2 != 0);
        char why[IMAGE_ERROR_BYTES] = "";
        if (programs_service(programs, node)->container &&
            programs_text(programs, node, PROGRAMS_SETUP_ONCE) != NULL) {
            (void)snprintf(
                error, OCTO_SCENARIO_ERROR_BYTES,
                "the role '%s' is a container, which cannot have 'setup-once': use 'setup'",
                programs_role(programs, node)->name);
            return false;
        }
        if (text != NULL && config_get(programs, node, i % 2 != 0, why) == NULL) {
            (void)snprintf(error, OCTO_SCENARIO_ERROR_BYTES, "image '%.44s': %s", text, why);
            return false;
        }
    }
    return true;
}
