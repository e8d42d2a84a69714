/* A layer of a container image: any bytes are refused with a reason, or give a tree whose listings
 * and look-ups agree. The layer is applied twice, so that it also meets a lower one. */
#include "fuzz/replay.h"
#include "sim/programs/inputs/images/image.h"
#include "sim/programs/tracer/storage.h"

#include <stdlib.h>
#include <sys/stat.h>

#define BLOCK_BYTES 512u
#define CHECKSUM_AT 148u
#define TYPE_AT     156u
#define MAGIC_AT    257u

struct directory {
    const struct image_tree *tree;
    char *path;
};

static void name_check(void *context, const char *name)
{
    static struct input_facts facts;
    const struct directory *const parent = context;
    struct directory own = {.tree = parent->tree};

    octo_assert(name[0] != '\0' && strchr(name, '/') == NULL);
    octo_assert(strcmp(name, ".") != 0 && strcmp(name, "..") != 0);
    octo_assert(asprintf(&own.path, "%s/%s", parent->path, name) > 0);
    octo_assert(image_tree_examine(own.tree, own.path, &facts) == 0);
    const bool directory = S_ISDIR(facts.mode);
    octo_assert(!directory || facts.identity.other_names == 0);
    octo_assert((image_tree_list(own.tree, own.path, name_check, &own) == 0) == directory);
    free(own.path);
}

/* Headers get their checksums here, so that mutations of them survive. */
static int tar_store(const uint8_t *data, size_t size)
{
    const int handle = storage_create();

    octo_assert(storage_write(handle, 0, data, size) == (int64_t)size);
    for (size_t at = 0; at + BLOCK_BYTES <= size; at += BLOCK_BYTES) {
        char text[16];
        uint32_t sum = 0;
        for (size_t i = 0; i < BLOCK_BYTES; i++)
            sum += i - CHECKSUM_AT < 8 ? ' ' : data[at + i];
        (void)snprintf(text, sizeof text, "%07o", sum);
        if (data[at + MAGIC_AT] == 'u')
            (void)storage_write(handle, at + CHECKSUM_AT, text, 8);
    }
    return handle;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct blob blob = {tar_store(data, size), 0, size};
    struct image_tree *const tree = image_tree_create();
    char error[IMAGE_ERROR_BYTES] = "", root[] = "";
    struct layer lower = {.folder = NULL};
    const struct layer_output output = {open_memstream(&lower.index, &lower.index_bytes), -1};
    bool good = layer_read(&blob, &(struct layer_name){.file = ""}, &output, error);

    (void)fclose(output.index);
    const struct layer upper = lower;
    good = good && image_tree_apply(tree, &lower, error) && image_tree_apply(tree, &upper, error);
    octo_assert(good == (error[0] == '\0'));
    if (good)
        (void)image_tree_list(tree, root, name_check, &(struct directory){tree, root});
    image_tree_free(tree);
    free(lower.index);
    storage_close(blob.handle);
    return 0;
}

void fuzz_seeds(const char *directory)
{
    /* The second text is the type of a member, and the target of a link. */
    static const char *const members[][2] = {
        {"a/.wh..wh..opq", "0"}, {"a/b/", "5"},   {"l", "2/a/../a"}, {"l/b/f", "0"},
        {".wh.h", "0"},          {"h", "1a/b/f"}, {"p", "6"}};
    char tar[sizeof members / sizeof members[0]][BLOCK_BYTES] = {{0}};

    for (size_t i = 0; i < sizeof members / sizeof members[0]; i++) {
        memcpy(tar[i], members[i][0], strlen(members[i][0]) + 1);
        memcpy(tar[i] + TYPE_AT, members[i][1], strlen(members[i][1]) + 1);
        memcpy(tar[i] + MAGIC_AT, "ustar  ", 8);
    }
    seed_put(directory, "links", (const uint8_t *)tar, sizeof tar);
}
