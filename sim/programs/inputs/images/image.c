#include "sim/programs/inputs/images/image.h"

#include "kernel/kernel.h"
#include "sim/programs/tracer/storage.h"

#include <stdarg.h>
#include <stdlib.h>

bool image_fail(char error[IMAGE_ERROR_BYTES], const char *format, ...)
{
    va_list list;

    va_start(list, format);
    if (error[0] == '\0')
        (void)vsnprintf(error, IMAGE_ERROR_BYTES, format, list);
    va_end(list);
    for (char *at = error; *at != '\0'; at++) { /* It may quote the image. */
        if ((unsigned char)*at < ' ')
            *at = '?';
    }
    return false;
}

static bool layers_apply(struct container_image *image, const struct store *store,
                         const struct manifest *manifest, char *error)
{
    for (uint32_t i = 0; i < manifest->layer_count; i++) {
        const struct layer_name *const name = &manifest->layers[i];
        char why[IMAGE_ERROR_BYTES] = "";
        struct blob blob;
        if (!store_find(store, name->file, &blob))
            return image_fail(error, "layer %u is missing: %s", i + 1, name->file);
        const bool applied = cache_get(&blob, name, &image->layers[i], why) &&
                             image_tree_apply(image->tree, &image->layers[i], why);
        storage_close(blob.handle);
        if (!applied)
            return image_fail(error, "layer %u %s", i + 1, why);
    }
    return true;
}

static bool config_keep(struct container_image *image, const char *text, char *error)
{
    image->config = storage_create_sealable();
    if (image->config >= 0 &&
        storage_write(image->config, 0, text, strlen(text)) == (int64_t)strlen(text) &&
        storage_seal(image->config) == 0)
        return true;
    if (image->config >= 0)
        storage_close(image->config);
    return image_fail(error, "the host lacks memory or open files");
}

struct container_image *image_open(const char *path, const char *name,
                                   char error[IMAGE_ERROR_BYTES])
{
    struct store *const store = store_open(path, error);

    if (store == NULL)
        return NULL;
    struct container_image *const image = calloc(1, sizeof *image);
    struct manifest *const manifest = calloc(1, sizeof *manifest);
    octo_assert(image != NULL && manifest != NULL);
    image->tree = image_tree_create();
    const bool read = manifest_find(store, name, manifest, error) &&
                      layers_apply(image, store, manifest, error) &&
                      config_keep(image, manifest->config, error);
    free(manifest->config);
    free(manifest);
    store_close(store);
    if (read)
        return image;
    image_tree_free(image->tree);
    for (uint32_t i = 0; i < IMAGE_LAYERS_MAX; i++) {
        free(image->layers[i].folder);
        free(image->layers[i].index);
    }
    free(image);
    return NULL;
}
