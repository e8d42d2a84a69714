/* This selects an image in a store: through index.json of the OCI Image Layout Specification, or
 * through the manifest.json that `docker save` wrote alone before Docker 25. */
#include "kernel/kernel.h"
#include "sim/programs/inputs/images/image.h"
#include "sim/programs/tracer/storage.h"

#include <sodium.h>
#include <stdlib.h>

#define NESTING_MAX    4u /* of indexes */
#define NAME_BYTES     512u
#define BLOBS          "blobs/sha256/"
#define OTHER_PLATFORM "Octo runs only linux/amd64: pull or build it with `--platform linux/amd64`"

struct search {
    const struct store *store;
    const char *name;
    struct manifest *manifest;
    char *error;
};

static const char *text_of(const json_t *value)
{
    return json_is_string(value) ? json_string_value(value) : "";
}

static const char *member_text(const json_t *object, const char *key)
{
    return text_of(json_object_get(object, key));
}

/* ---- Files ----------------------------------------------------------------------------------- */

static bool hex_take(const char *text, char hex[DIGEST_HEX_BYTES])
{
    const bool valid = strspn(text, "0123456789abcdef") == DIGEST_HEX_BYTES - 1;

    (void)snprintf(hex, DIGEST_HEX_BYTES, "%.64s", valid ? text : "");
    return valid;
}

static bool digest_take(const struct search *search, const char *digest, char hex[DIGEST_HEX_BYTES])
{
    const size_t prefix = strlen(DIGEST_PREFIX);

    return (strlen(digest) == prefix + DIGEST_HEX_BYTES - 1 &&
            strncmp(digest, DIGEST_PREFIX, prefix) == 0 && hex_take(digest + prefix, hex)) ||
           image_fail(search->error, "'%.80s' is no SHA-256 digest", digest);
}

static bool descriptor_take(const struct search *search, const json_t *descriptor,
                            struct layer_name *name)
{
    if (!digest_take(search, member_text(descriptor, "digest"), name->packed))
        return false;
    memcpy(stpcpy(name->file, BLOBS), name->packed, sizeof name->packed);
    return true;
}

/* Returns the text of a file, or NULL. A name that is a digest has to be that of the text. */
static char *text_read(const struct search *search, const char *file)
{
    char stated[DIGEST_HEX_BYTES], found[DIGEST_HEX_BYTES];
    uint8_t digest[crypto_hash_sha256_BYTES];
    const char *const slash = strrchr(file, '/');
    const char *flaw = NULL;
    struct blob blob;

    if (!store_find(search->store, file, &blob)) {
        (void)image_fail(search->error, "%.100s is missing", file);
        return NULL;
    }
    const size_t size = octo_min_u64(blob.size, IMAGE_JSON_MAX);
    char *const text = calloc(1, size + 1);
    octo_assert(text != NULL);
    if (storage_read(blob.handle, blob.offset, text, size) != (int64_t)blob.size)
        flaw = size < blob.size ? "has more than 16 MiB" : "cannot be read";
    storage_close(blob.handle);
    (void)crypto_hash_sha256(digest, (const uint8_t *)text, size);
    if (flaw == NULL && hex_take(slash != NULL ? slash + 1 : file, stated) &&
        strcmp(stated, sodium_bin2hex(found, sizeof found, digest, sizeof digest)) != 0)
        flaw = "is damaged: its digest is wrong";
    if (flaw == NULL)
        return text;
    (void)image_fail(search->error, "%.100s %s", file, flaw);
    free(text);
    return NULL;
}

/* *kept gets the text, unless `kept` is NULL. */
static json_t *json_read(const struct search *search, const char *file, char **kept)
{
    char *const text = text_read(search, file);
    json_error_t why;
    json_t *const json = text != NULL ? json_loads(text, JSON_REJECT_DUPLICATES, &why) : NULL;

    if (text != NULL && json == NULL)
        (void)image_fail(search->error, "%.80s is no valid JSON: %s", file, why.text);
    if (kept != NULL)
        *kept = text;
    else
        free(text);
    return json;
}

/* ---- One image ------------------------------------------------------------------------------- */

static bool is_native(const json_t *platform)
{
    return strcmp(member_text(platform, "os"), "linux") == 0 &&
           strcmp(member_text(platform, "architecture"), "amd64") == 0;
}

/* A layer is a descriptor, or the name of a file. */
static bool layers_take(const struct search *search, const json_t *config, const json_t *layers)
{
    const json_t *const digests = json_object_get(json_object_get(config, "rootfs"), "diff_ids");
    const size_t count = json_array_size(layers);

    if (!is_native(config))
        return image_fail(search->error, "it is for %.20s/%.20s; " OTHER_PLATFORM,
                          member_text(config, "os"), member_text(config, "architecture"));
    if (count > IMAGE_LAYERS_MAX)
        return image_fail(search->error, "it has more than %u layers", IMAGE_LAYERS_MAX);
    if (count != json_array_size(digests))
        return image_fail(search->error, "its manifest has %zu layers, but its configuration %zu",
                          count, json_array_size(digests));
    for (size_t i = 0; i < count; i++) {
        struct layer_name *const name = &search->manifest->layers[i];
        const json_t *const layer = json_array_get(layers, i);
        (void)snprintf(name->file, sizeof name->file, "%s", text_of(layer));
        if ((!json_is_string(layer) && !descriptor_take(search, layer, name)) ||
            !digest_take(search, text_of(json_array_get(digests, i)), name->plain))
            return false;
    }
    search->manifest->layer_count = (uint32_t)count;
    return true;
}

static bool image_take(const struct search *search, const char *config_file, const json_t *layers)
{
    json_t *const config = json_read(search, config_file, &search->manifest->config);
    const bool taken = config != NULL && layers_take(search, config, layers);

    json_decref(config);
    return taken;
}

/* ---- Selecting ------------------------------------------------------------------------------- */

static const char *prefix_skip(const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0 ? text + strlen(prefix) : text;
}

/* Docker and Podman put these before a short name. A digest after a tag is dropped. */
static const char *name_shorten(const char *name, char out[NAME_BYTES])
{
    name = prefix_skip(prefix_skip(prefix_skip(name, "localhost/"), "docker.io/"), "library/");
    const char *const slash = strrchr(name, '/');
    (void)snprintf(out, NAME_BYTES, "%.*s%s", (int)strcspn(name, "@"), name,
                   strchr(slash != NULL ? slash : name, ':') == NULL ? ":latest" : "");
    return out;
}

static bool names_match(const char *a, const char *b)
{
    char texts[2][NAME_BYTES];

    return strcmp(name_shorten(a, texts[0]), name_shorten(b, texts[1])) == 0;
}

/* An item is a descriptor of an index, or an element of manifest.json. */
static bool has_name(const json_t *item, const char *name)
{
    const json_t *const notes = json_object_get(item, "annotations");
    const json_t *const tags = json_object_get(item, "RepoTags");
    const char *const digest = strchr(name, '@');

    for (size_t i = 0; i < json_array_size(tags); i++) {
        if (names_match(name, text_of(json_array_get(tags, i))))
            return true;
    }
    return (digest != NULL && strcmp(digest + 1, member_text(item, "digest")) == 0) ||
           names_match(name, member_text(notes, "io.containerd.image.name")) ||
           names_match(name, member_text(notes, "org.opencontainers.image.ref.name"));
}

static bool are_one_image(const json_t *a, const json_t *b)
{
    return strcmp(member_text(a, "digest"), member_text(b, "digest")) == 0 &&
           strcmp(member_text(a, "Config"), member_text(b, "Config")) == 0;
}

/* Below the top, an index has the platforms of one image, and the first that fits is taken. */
static const json_t *item_select(const struct search *search, const json_t *items, bool top)
{
    const char *const name = top ? search->name : NULL;
    const json_t *found = NULL;
    bool named = false;

    for (size_t i = 0; i < json_array_size(items); i++) {
        const json_t *const item = json_array_get(items, i);
        const json_t *const platform = json_object_get(item, "platform");
        if (name != NULL && !has_name(item, name))
            continue;
        named = true;
        if (json_is_object(platform) && !is_native(platform))
            continue;
        if (found != NULL && top && name == NULL && !are_one_image(found, item)) {
            (void)image_fail(search->error, "it has several images: name one, as in PATH:NAME");
            return NULL;
        }
        found = found != NULL ? found : item;
    }
    if (found == NULL && named)
        (void)image_fail(search->error, "it is for other platforms; " OTHER_PLATFORM);
    else if (found == NULL && name == NULL)
        (void)image_fail(search->error, "it lists no image");
    return found;
}

/* The file is an index or a manifest. */
static bool layout_follow(const struct search *search, const char *file, uint32_t depth)
{
    if (depth > NESTING_MAX)
        return image_fail(search->error, "its indexes are nested too deeply");
    json_t *const json = json_read(search, file, NULL);
    const json_t *const config = depth > 0 ? json_object_get(json, "config") : NULL;
    const json_t *const next =
        config != NULL ? config
                       : item_select(search, json_object_get(json, "manifests"), depth == 0);
    struct layer_name blob;
    bool found = next != NULL && descriptor_take(search, next, &blob);

    if (found && config != NULL)
        found = image_take(search, blob.file, json_object_get(json, "layers"));
    else if (found)
        found = layout_follow(search, blob.file, depth + 1);
    json_decref(json);
    return found;
}

static bool store_has(const struct store *store, const char *file)
{
    struct blob blob;
    const bool found = store_find(store, file, &blob);

    if (found)
        storage_close(blob.handle);
    return found;
}

bool manifest_find(const struct store *store, const char *name, struct manifest *manifest,
                   char error[IMAGE_ERROR_BYTES])
{
    const struct search search = {store, name, manifest, error};

    octo_assert(manifest != NULL);
    if (store_has(store, "index.json"))
        return layout_follow(&search, "index.json", 0);
    if (!store_has(store, "manifest.json"))
        return image_fail(error, "it has neither index.json nor manifest.json; for an unpacked "
                                 "tree, use 'root' with 'container: on'");
    json_t *const items = json_read(&search, "manifest.json", NULL);
    const json_t *const item = item_select(&search, items, true);
    const bool found = item != NULL && image_take(&search, member_text(item, "Config"),
                                                  json_object_get(item, "Layers"));
    json_decref(items);
    return found;
}
