/* A reader of container images (docs/programs/containers.md): an OCI layout or the output of
 * `docker save`, as a folder or a tar file. Private to sim/programs/inputs/.
 *
 *     store.c ──► manifest.c ──► layer.c ──► cache.c ──► tree.c
 *     its files   one image      its tars    unpacked    the layers, applied in order
 *
 * No name of a layer is ever a path on the host: the cache has an index of the names, and numbered
 * files with the contents. A function that fails writes why to `error`. */
#ifndef OCTO_SIM_PROGRAMS_INPUTS_IMAGES_IMAGE_H
#define OCTO_SIM_PROGRAMS_INPUTS_IMAGES_IMAGE_H

#include "sim/programs/inputs/image_config.h"
#include "sim/programs/inputs/inputs.h"

#include <jansson.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

#define IMAGE_ERROR_BYTES 200u
#define IMAGE_LAYERS_MAX  256u
#define IMAGE_NAMES_MAX   2000000u    /* in all layers together */
#define IMAGE_LAYER_GIB   8u          /* of one layer, unpacked */
#define IMAGE_JSON_MAX    (16u << 20) /* bytes */
#define DIGEST_PREFIX     "sha256:"
#define DIGEST_HEX_BYTES  65u

/* image_fail returns false. The first error stays, so `error` is "" at first. */
__attribute__((format(printf, 2, 3))) bool image_fail(char error[IMAGE_ERROR_BYTES],
                                                      const char *format, ...);

/* ---- store.c: the files of a folder or of a tar file ---- */

struct store;

/* This is a range of a handle of tracer/storage.h, which the caller closes. */
struct blob {
    int handle;
    uint64_t offset, size;
};

struct store *store_open(const char *path, char error[IMAGE_ERROR_BYTES]);
void store_close(struct store *store);
/* store_find returns false if there is no regular file of that name. */
bool store_find(const struct store *store, const char *name, struct blob *blob);
/* name_normalize removes empty parts, "." and "..". False: the name leaves its root. */
bool name_normalize(char *name);

/* ---- manifest.c ---- */

struct layer_name {
    char file[256];                /* in the store */
    char packed[DIGEST_HEX_BYTES]; /* the digest of that file, or "" if it is not known */
    char plain[DIGEST_HEX_BYTES];  /* of its tar */
};

struct manifest {
    char *config; /* as JSON; the caller frees it, even after an error */
    uint32_t layer_count;
    struct layer_name layers[IMAGE_LAYERS_MAX];
};

/* manifest_find selects the image for linux/amd64 with that name, or with NULL the only one. If no
 * image has the name, it returns false without an error. */
bool manifest_find(const struct store *store, const char *name, struct manifest *manifest,
                   char error[IMAGE_ERROR_BYTES]);

/* ---- config.c ---- */

/* The texts of a configuration belong to `json`. config_release follows even after an error. */
bool config_read(const json_t *json, struct image_config *config, char error[IMAGE_ERROR_BYTES]);
void config_release(struct image_config *config);

/* ---- layer.c ---- */

/* An index is a row of these, in the order of the tar. */
struct layer_entry {
    uint32_t bytes; /* of all of it; a multiple of 8 */
    uint32_t mode;  /* 0: it is a hard link to its target */
    uint32_t owner, group;
    uint64_t size, modified_ns;
    uint64_t content; /* the name of its file in the cache; 0 is empty */
    char texts[];     /* its normalized name and its target, each with a terminator */
};

static inline const char *layer_entry_target(const struct layer_entry *entry)
{
    return entry->texts + strlen(entry->texts) + 1;
}

struct layer_output {
    FILE *index;
    int folder; /* a descriptor; -1: the contents are dropped */
};

/* layer_read checks the digests of a layer, and unpacks it unless `output` is NULL. */
bool layer_read(const struct blob *blob, const struct layer_name *name,
                const struct layer_output *output, char error[IMAGE_ERROR_BYTES]);

/* ---- cache.c ---- */

/* The caller frees both, even after an error. */
struct layer {
    char *folder, *index;
    size_t index_bytes;
};

/* cache_get unpacks a layer unless the cache has it. Several processes may do so at once. */
bool cache_get(const struct blob *blob, const struct layer_name *name, struct layer *layer,
               char error[IMAGE_ERROR_BYTES]);

/* ---- tree.c ---- */

struct image_tree;

/* A layer must outlast the tree. After an error, that can only be freed. */
struct image_tree *image_tree_create(void);
bool image_tree_apply(struct image_tree *tree, const struct layer *layer,
                      char error[IMAGE_ERROR_BYTES]);
void image_tree_free(struct image_tree *tree);

/* These are the functions of inputs.h, for a path without symbolic links. */
int image_tree_examine(const struct image_tree *tree, const char *path, struct input_facts *facts);
int image_tree_list(const struct image_tree *tree, const char *path, input_visitor *visit,
                    void *context);
int image_tree_open(const struct image_tree *tree, const char *path);

/* ---- image.c ---- */

struct container_image {
    int config; /* a handle of its JSON */
    struct image_tree *tree;
    struct layer layers[IMAGE_LAYERS_MAX];
};

/* image_open takes a name as manifest_find does, and returns NULL where that returns false. */
struct container_image *image_open(const char *path, const char *name,
                                   char error[IMAGE_ERROR_BYTES]);

#endif
