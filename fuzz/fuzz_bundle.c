/* A bundle: any bytes are refused with a reason, or give one that survives being written and read
 * again. Each input is tried as a file, and as the body of one whose frame and checksum are
 * right. */
#define _POSIX_C_SOURCE 200809L /* fmemopen */

#include "fuzz/replay.h"
#include "sim/programs/inputs/bundle.h"

#include <lz4frame.h>
#include <sodium.h>
#include <stdlib.h>

#define HEAD           BUNDLE_MAGIC "\1\0\0\0"
#define HEAD_BYTES     (sizeof HEAD - 1)
#define CHECKSUM_BYTES 32u

struct bytes {
    char *at;
    size_t size;
};

static struct bundle *bytes_read(const void *bytes, size_t size)
{
    char error[BUNDLE_ERROR_BYTES];
    FILE *const file = fmemopen((void *)(uintptr_t)bytes, size, "r");

    octo_assert(file != NULL);
    struct bundle *const bundle = bundle_read(file, error);
    octo_assert((bundle != NULL) == (error[0] == '\0'));
    (void)fclose(file);
    return bundle;
}

/* This frees the bundle. */
static struct bytes bytes_write(struct bundle *bundle)
{
    char error[BUNDLE_ERROR_BYTES];
    struct bytes out = {NULL, 0};
    FILE *const file = open_memstream(&out.at, &out.size);

    octo_assert(bundle != NULL && file != NULL);
    const bool wrote = bundle_write(bundle, file, error);
    octo_assert(fclose(file) == 0 && wrote);
    bundle_free(bundle);
    return out;
}

static void file_try(const void *bytes, size_t size)
{
    struct bundle *const bundle = bytes_read(bytes, size);

    if (bundle == NULL)
        return;
    for (uint32_t i = 0; i < bundle->entry_count; i++)
        octo_assert(bundle_find(bundle, bundle->entries[i].path) == &bundle->entries[i]);
    const struct bytes first = bytes_write(bundle);
    const struct bytes second = bytes_write(bytes_read(first.at, first.size));
    octo_assert(first.size == second.size && memcmp(first.at, second.at, first.size) == 0);
    free(first.at);
    free(second.at);
}

static struct bytes body_wrap(const void *body, size_t size, uint8_t version)
{
    const size_t most = LZ4F_compressFrameBound(size, NULL);
    uint8_t *const file = malloc(HEAD_BYTES + most + CHECKSUM_BYTES);

    octo_assert(file != NULL);
    memcpy(file, HEAD, HEAD_BYTES);
    file[sizeof BUNDLE_MAGIC - 1] = version;
    const size_t end = HEAD_BYTES + LZ4F_compressFrame(file + HEAD_BYTES, most, body, size, NULL);
    (void)crypto_generichash(file + end, CHECKSUM_BYTES, file, end, NULL, 0);
    return (struct bytes){(char *)file, end + CHECKSUM_BYTES};
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size == 0)
        return 0;
    file_try(data, size);
    for (uint8_t version = 1; version <= BUNDLE_VERSION; version++) {
        const struct bytes file = body_wrap(data, size, version);
        file_try(file.at, file.size);
        free(file.at);
    }
    return 0;
}

#define TEXT(size, text) size "\0\0\0" text
#define WIDE(number)     number "\0\0\0\0\0\0\0"
#define ENTRY(size, path, mode, bytes, result) \
    TEXT(size, path) mode "\0\0" WIDE(bytes) WIDE("\0") result "\1"

void fuzz_seeds(const char *directory)
{
    /* clang-format off */
    static const char body[] =
        WIDE("\7") "\1" TEXT("\1", "v") TEXT("\3", "fpu") TEXT("\3", "/t/") TEXT("\4", "plan")
        "\5\0\0\0" "\1\0\0\0"
        ENTRY("\0", "", "\xed\x41", "\0", "\0\0\0\0")
        ENTRY("\2", "/a", "\xa4\x81", "\3", "\0\0\0\0")
        ENTRY("\2", "/b", "\xff\xa1", "\1", "\0\0\0\x80") TEXT("\1", "a")
        ENTRY("\2", "/c", "\x80\x81", "\1", "\xf3\xff\xff\xff")
        ENTRY("\4", "/d/e", "\0\0", "\0", "\0\0\0\x80")
        WIDE("\3") "abc";
    /* clang-format on */
    const struct bytes file = body_wrap(body, sizeof body - 1, 1);
    const struct bytes written = bytes_write(bytes_read(file.at, file.size));

    SEED_TEXT(directory, "body", body);
    seed_put(directory, "file", (const uint8_t *)written.at, written.size);
    free(file.at);
    free(written.at);
}
