/* This applies layers to a tree in memory, as "Image Layer Filesystem Changeset" in the OCI Image
 * Format Specification describes. A symbolic link in a layer's path is followed within the tree. */
#include "kernel/kernel.h"
#include "sim/base/texts.h"
#include "sim/programs/inputs/images/image.h"
#include "sim/programs/tracer/storage.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/stat.h>

#define BUCKETS   (1u << 17)
#define LINKS_MAX 40u
#define DEPTH_MAX 1024u
#define WHITEOUT  ".wh."
#define OPAQUE    ".wh..wh..opq"

struct image_file {
    const struct layer_entry *entry;
    const struct layer *layer;
    uint32_t number, links;
};

/* A name that has been removed stays in its bucket, without a file. */
struct name {
    struct name *parent, *first, *next, *next_in_bucket;
    struct image_file *file;
    const struct layer *touched; /* the latest layer that has it, or something below it */
    const struct layer *swept;   /* All that is below it is from this layer. */
    const char *text;
    uint16_t size, depth;
    uint32_t number;
};

struct image_tree {
    struct name root, *buckets[BUCKETS];
    uint32_t name_count, file_count;
    const struct layer *layer; /* that is being applied */
    char *error;
};

/* A layer need not list the directories above its files. */
static const struct layer_entry implied = {.mode = S_IFDIR | 0755};

static uint32_t mode_of(const struct name *name)
{
    return name != NULL && name->file != NULL ? name->file->entry->mode : 0;
}

/* ---- Names ----------------------------------------------------------------------------------- */

static size_t bucket_of(const struct name *parent, const char *text, size_t size)
{
    return octo_hash(text, size, parent->number) % BUCKETS;
}

static struct name *name_find(const struct image_tree *tree, const struct name *parent,
                              const char *text, size_t size)
{
    struct name *name = tree->buckets[bucket_of(parent, text, size)];

    while (name != NULL &&
           (name->parent != parent || name->size != size || memcmp(name->text, text, size) != 0))
        name = name->next_in_bucket;
    return name;
}

/* Finds or adds a name, or returns NULL after an error. */
static struct name *name_get(struct image_tree *tree, struct name *parent, const char *text,
                             size_t size)
{
    struct name *name = name_find(tree, parent, text, size);
    struct name **const bucket = &tree->buckets[bucket_of(parent, text, size)];

    if (name != NULL)
        return name;
    if (size > NAME_MAX || parent->depth == DEPTH_MAX)
        (void)image_fail(tree->error, "has a name that is too long: %.60s...", text);
    if (tree->name_count == IMAGE_NAMES_MAX)
        (void)image_fail(tree->error, "exceeds the limit of %u names", IMAGE_NAMES_MAX);
    if (tree->error[0] != '\0')
        return NULL;
    name = malloc(sizeof *name);
    octo_assert(name != NULL);
    *name = (struct name){.parent = parent,
                          .next = parent->first,
                          .next_in_bucket = *bucket,
                          .text = text,
                          .size = (uint16_t)size,
                          .depth = (uint16_t)(parent->depth + 1),
                          .number = ++tree->name_count};
    return parent->first = *bucket = name;
}

static void file_drop(struct name *name)
{
    if (name->file != NULL && --name->file->links == 0)
        free(name->file);
    name->file = NULL;
}

/* Removes what is below a name, except what the layer `spared` has put there. That may be NULL. */
static void names_sweep(struct name *directory, const struct layer *spared)
{
    if (!S_ISDIR(mode_of(directory)) || (spared != NULL && directory->swept == spared))
        return;
    directory->swept = spared;
    for (struct name *name = directory->first; name != NULL; name = name->next) {
        names_sweep(name, spared);
        if (name->touched != spared)
            file_drop(name);
    }
}

/* A directory keeps its names if another one replaces it. */
static void file_set(const struct image_tree *tree, struct name *name, struct image_file *file)
{
    file->links++;
    if (!S_ISDIR(file->entry->mode))
        names_sweep(name, NULL);
    file_drop(name);
    name->file = file;
    for (; name->touched != tree->layer; name = name->parent)
        name->touched = tree->layer;
}

static void file_add(struct image_tree *tree, struct name *name, const struct layer_entry *entry)
{
    struct image_file *const file = malloc(sizeof *file);

    octo_assert(file != NULL);
    *file = (struct image_file){entry, tree->layer, ++tree->file_count, 0};
    file_set(tree, name, file);
}

/* ---- Layers ---------------------------------------------------------------------------------- */

struct walk {
    struct image_tree *tree;
    bool creates;
    uint32_t links;
};

/* Returns the directory that the path up to `end` names, or NULL. */
static struct name *directory_walk(struct walk *walk, struct name *at, const char *path,
                                   const char *end)
{
    at = path[0] == '/' ? &walk->tree->root : at;
    for (size_t size; at != NULL && (path += strspn(path, "/")) < end; path += size) {
        size = strcspn(path, "/");
        if (size <= 2 && strspn(path, ".") == size) {
            at = size == 2 ? at->parent : at;
            continue;
        }
        at = walk->creates ? name_get(walk->tree, at, path, size)
                           : name_find(walk->tree, at, path, size);
        if (walk->creates && at != NULL && at->file == NULL)
            file_add(walk->tree, at, &implied);
        if (at == NULL || at->file == NULL)
            return NULL;
        if (S_ISLNK(mode_of(at)) && ++walk->links <= LINKS_MAX) {
            const char *const target = layer_entry_target(at->file->entry);
            at = directory_walk(walk, at->parent, target, target + strlen(target));
        }
        at = S_ISDIR(mode_of(at)) ? at : NULL;
    }
    return at;
}

static struct name *parent_of(struct image_tree *tree, const char *path, bool creates)
{
    return directory_walk(&(struct walk){tree, creates, 0}, &tree->root, path, last_name(path));
}

/* A whiteout hides only what lower layers have, wherever it comes in its own. */
static void whiteout_apply(struct image_tree *tree, const char *path)
{
    const char *const hidden = last_name(path) + strlen(WHITEOUT);
    struct name *const parent = parent_of(tree, path, false);

    if (parent == NULL || strcmp(last_name(path), OPAQUE) == 0) {
        names_sweep(parent, tree->layer);
        return;
    }
    struct name *const name = name_find(tree, parent, hidden, strlen(hidden));
    names_sweep(name, tree->layer);
    if (name != NULL && name->touched != tree->layer)
        file_drop(name);
}

static bool link_apply(struct image_tree *tree, struct name *name, const char *target)
{
    const struct name *const parent = parent_of(tree, target, false);
    const struct name *const original =
        parent != NULL ? name_find(tree, parent, last_name(target), strlen(last_name(target)))
                       : NULL;

    if (mode_of(original) == 0 || S_ISDIR(mode_of(original)))
        return image_fail(tree->error, "has a hard link to %.100s, which is no file", target);
    file_set(tree, name, original->file);
    return true;
}

static bool entry_apply(struct image_tree *tree, const struct layer_entry *entry)
{
    const char *const path = entry->texts, *const last = last_name(path);

    if (strncmp(last, WHITEOUT, strlen(WHITEOUT)) == 0) {
        whiteout_apply(tree, path);
        return true;
    }
    struct name *name = parent_of(tree, path, true);
    if (name != NULL && path[0] != '\0')
        name = name_get(tree, name, last, strlen(last));
    if (name == NULL || (name == &tree->root && !S_ISDIR(entry->mode)))
        return image_fail(tree->error, "has /%.100s, which is in no directory", path);
    if (entry->mode == 0)
        return link_apply(tree, name, layer_entry_target(entry));
    file_add(tree, name, entry);
    return true;
}

struct image_tree *image_tree_create(void)
{
    struct image_tree *const tree = calloc(1, sizeof *tree);

    octo_assert(tree != NULL);
    tree->root.parent = &tree->root;
    file_add(tree, &tree->root, &implied);
    return tree;
}

bool image_tree_apply(struct image_tree *tree, const struct layer *layer,
                      char error[IMAGE_ERROR_BYTES])
{
    const struct layer_entry *entry;

    tree->layer = layer;
    tree->error = error;
    for (size_t at = 0; at < layer->index_bytes; at += entry->bytes) {
        entry = (const void *)(layer->index + at);
        if (!entry_apply(tree, entry))
            return false;
    }
    return true;
}

static void names_free(struct name *directory)
{
    for (struct name *name; (name = directory->first) != NULL; free(name)) {
        directory->first = name->next;
        names_free(name);
    }
    file_drop(directory);
}

void image_tree_free(struct image_tree *tree)
{
    names_free(&tree->root);
    free(tree);
}

/* ---- Questions ------------------------------------------------------------------------------- */

/* A container gets its devices from its runtime. */
static bool is_shown(const struct name *name)
{
    const uint32_t mode = mode_of(name);

    return S_ISREG(mode) || S_ISDIR(mode) || S_ISLNK(mode) || S_ISFIFO(mode);
}

static const struct name *path_find(const struct image_tree *tree, const char *path)
{
    const struct name *name = &tree->root;

    for (size_t size; name != NULL && *path++ == '/'; path += size) {
        size = strcspn(path, "/");
        name = name_find(tree, name, path, size);
    }
    return is_shown(name) ? name : NULL;
}

int image_tree_examine(const struct image_tree *tree, const char *path, struct input_facts *facts)
{
    const struct name *const name = path_find(tree, path);

    if (name == NULL)
        return -ENOENT;
    const struct image_file *const file = name->file;
    const struct layer_entry *const entry = file->entry;
    const bool link = S_ISLNK(entry->mode);
    (void)snprintf(facts->target, sizeof facts->target, "%s",
                   link ? layer_entry_target(entry) : "");
    facts->mode = link ? S_IFLNK | 0777 : entry->mode & (S_IFMT | 07777);
    facts->size = link ? strlen(facts->target) : entry->size;
    facts->modified_ns = entry->modified_ns;
    facts->identity = (struct input_identity){entry->owner, entry->group, file->links - 1,
                                              file->links > 1 ? file->number : 0};
    return 0;
}

int image_tree_list(const struct image_tree *tree, const char *path, input_visitor *visit,
                    void *context)
{
    const struct name *const directory = path_find(tree, path);
    char text[NAME_MAX + 1];

    if (!S_ISDIR(mode_of(directory)))
        return -ENOTDIR;
    for (const struct name *name = directory->first; name != NULL; name = name->next) {
        memcpy(text, name->text, name->size);
        text[name->size] = '\0';
        if (is_shown(name))
            visit(context, text);
    }
    return 0;
}

int image_tree_open(const struct image_tree *tree, const char *path)
{
    const struct name *const name = path_find(tree, path);
    struct storage_facts facts;
    char cached[PATH_MAX];

    if (!S_ISREG(mode_of(name)))
        return -ENOENT;
    (void)snprintf(cached, sizeof cached, "%s%" PRIu64, name->file->layer->folder,
                   name->file->entry->content);
    const int handle = storage_open(cached);
    if (handle == -EMFILE || handle == -ENFILE ||
        (storage_examine_open(handle, &facts) == 0 && facts.size == name->file->entry->size))
        return handle;
    if (handle >= 0)
        storage_close(handle);
    /* The next command unpacks the layer again. */
    (void)snprintf(cached, sizeof cached, "%sindex", name->file->layer->folder);
    (void)remove(cached);
    return INPUTS_DAMAGED;
}
