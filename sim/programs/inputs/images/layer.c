/* This reads a layer. One reader of libarchive decompresses it for a second one, which reads the
 * tar, so that the bytes on both sides can be hashed and counted. */
#include "kernel/kernel.h"
#include "sim/programs/inputs/images/image.h"
#include "sim/programs/tracer/storage.h"

#include <archive.h>
#include <archive_entry.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <sodium.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#define PIECE_BYTES     (256u << 10)
#define TAR_BLOCK_BYTES 512u
#define LAYER_BYTES_MAX ((uint64_t)IMAGE_LAYER_GIB << 30)
#define SECONDS_MAX     (1ll << 33)

struct reader {
    const struct blob *blob;
    const struct layer_output *output;
    char *error;
    struct archive *filter, *tar;
    crypto_hash_sha256_state packed, plain;
    uint64_t packed_bytes, plain_bytes, file_bytes, contents;
    bool compressed, ended;
    uint8_t piece[PIECE_BYTES];
};

static bool damage_report(const struct reader *reader, struct archive *archive)
{
    const char *const why = archive_error_string(archive);

    return image_fail(reader->error, "is damaged, or no tar that is plain, gzip or zstd: %s",
                      why != NULL ? why : "it is cut off");
}

static bool size_check(const struct reader *reader, uint64_t bytes)
{
    return bytes <= LAYER_BYTES_MAX ||
           image_fail(reader->error, "expands beyond the limit of %u GiB", IMAGE_LAYER_GIB);
}

/* ---- The two streams ------------------------------------------------------------------------- */

static la_ssize_t packed_next(struct archive *archive, void *context, const void **bytes)
{
    struct reader *const reader = context;
    const int64_t size = storage_read(
        reader->blob->handle, reader->blob->offset + reader->packed_bytes, reader->piece,
        octo_min_u64(sizeof reader->piece, reader->blob->size - reader->packed_bytes));

    (void)archive;
    if (size < 0) {
        (void)image_fail(reader->error, "cannot be read: %s", strerror((int)-size));
        return ARCHIVE_FATAL;
    }
    (void)crypto_hash_sha256_update(&reader->packed, reader->piece, (size_t)size);
    reader->packed_bytes += (uint64_t)size;
    *bytes = reader->piece;
    return size;
}

/* Some tools, such as umoci, neither fill the last block of a tar nor end it. This does both. */
static la_ssize_t plain_next(struct archive *archive, void *context, const void **bytes)
{
    static const uint8_t zeros[3 * TAR_BLOCK_BYTES];
    struct reader *const reader = context;
    la_int64_t offset;
    size_t size;

    (void)archive;
    if (reader->ended)
        return 0;
    const int status = reader->filter != NULL
                           ? archive_read_data_block(reader->filter, bytes, &size, &offset)
                           : ARCHIVE_EOF;
    if (status == ARCHIVE_EOF) {
        reader->ended = true;
        *bytes = zeros;
        return (la_ssize_t)(sizeof zeros - reader->plain_bytes % TAR_BLOCK_BYTES);
    }
    if (status != ARCHIVE_OK) {
        (void)damage_report(reader, reader->filter);
        return ARCHIVE_FATAL;
    }
    if (reader->compressed)
        (void)crypto_hash_sha256_update(&reader->plain, *bytes, size);
    reader->plain_bytes += size;
    return size_check(reader, reader->plain_bytes) ? (la_ssize_t)size : ARCHIVE_FATAL;
}

/* An empty layer is left without a filter. */
static bool filter_open(struct reader *reader)
{
    struct archive_entry *entry;

    (void)archive_read_support_filter_gzip(reader->filter);
    (void)archive_read_support_filter_zstd(reader->filter);
    (void)archive_read_support_format_empty(reader->filter);
    (void)archive_read_support_format_raw(reader->filter);
    if (archive_read_open(reader->filter, reader, NULL, packed_next, NULL) != ARCHIVE_OK)
        return damage_report(reader, reader->filter);
    reader->compressed = archive_filter_code(reader->filter, 0) != ARCHIVE_FILTER_NONE;
    const int status = archive_read_next_header(reader->filter, &entry);
    if (status != ARCHIVE_EOF)
        return status == ARCHIVE_OK || damage_report(reader, reader->filter);
    (void)archive_read_free(reader->filter);
    reader->filter = NULL;
    return true;
}

static bool digest_check(const struct reader *reader, crypto_hash_sha256_state state,
                         const char *stated)
{
    uint8_t digest[crypto_hash_sha256_BYTES];
    char found[DIGEST_HEX_BYTES];

    (void)crypto_hash_sha256_final(&state, digest);
    (void)sodium_bin2hex(found, sizeof found, digest, sizeof digest);
    return stated[0] == '\0' || strcmp(found, stated) == 0 ||
           image_fail(reader->error, "is damaged: its digest is %.12s..., not %.12s...", found,
                      stated);
}

static bool digests_check(struct reader *reader, const struct layer_name *name)
{
    const void *bytes;

    while (plain_next(NULL, reader, &bytes) > 0)
        continue;
    while (reader->error[0] == '\0' && packed_next(NULL, reader, &bytes) > 0)
        continue;
    return reader->error[0] == '\0' && digest_check(reader, reader->packed, name->packed) &&
           digest_check(reader, reader->compressed ? reader->plain : reader->packed, name->plain);
}

/* ---- Entries --------------------------------------------------------------------------------- */

static bool cache_fails(const struct reader *reader, int error)
{
    return image_fail(reader->error, "cannot be written to the cache (OCTO_CACHE): %s",
                      strerror(error));
}

/* Blocks of zeros become holes. */
static bool blocks_write(const struct reader *reader, int file, uint64_t file_size)
{
    const void *bytes;
    la_int64_t offset;
    size_t size;

    for (int status;
         (status = archive_read_data_block(reader->tar, &bytes, &size, &offset)) != ARCHIVE_EOF;) {
        const uint8_t *const block = bytes;
        if (status != ARCHIVE_OK || reader->ended || (uint64_t)offset + size > file_size)
            return damage_report(reader, reader->tar);
        if (size == 0 || (block[0] == 0 && memcmp(block, block + 1, size - 1) == 0))
            continue;
        const ssize_t written = pwrite(file, block, size, offset);
        if (written != (ssize_t)size)
            return cache_fails(reader, written < 0 ? errno : ENOSPC);
    }
    return ftruncate(file, (off_t)file_size) == 0 || cache_fails(reader, errno);
}

static bool content_write(struct reader *reader, struct layer_entry *entry)
{
    char name[24];

    reader->file_bytes += entry->size;
    if (!size_check(reader, entry->size) || !size_check(reader, reader->file_bytes))
        return false;
    if (entry->size == 0 || reader->output->folder < 0)
        return true;
    entry->content = ++reader->contents;
    (void)snprintf(name, sizeof name, "%" PRIu64, entry->content);
    const int file =
        openat(reader->output->folder, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0444);
    if (file < 0)
        return cache_fails(reader, errno);
    const bool written = blocks_write(reader, file, entry->size);
    return (close(file) == 0 || cache_fails(reader, errno)) && written;
}

static bool text_take(const struct reader *reader, const char *text, char out[PATH_MAX])
{
    if (text == NULL || text[0] == '\0')
        return image_fail(reader->error, "is damaged: a name or a link is empty");
    return snprintf(out, PATH_MAX, "%s", text) < PATH_MAX ||
           image_fail(reader->error, "has a name that is too long: %.60s...", text);
}

static bool name_take(const struct reader *reader, const char *name, char out[PATH_MAX])
{
    return text_take(reader, name, out) &&
           (name_normalize(out) ||
            image_fail(reader->error, "has a name that leaves its root: %.100s", name));
}

static bool entry_take(struct reader *reader, struct archive_entry *header)
{
    static const uint8_t padding[8];
    const char *const original = archive_entry_hardlink(header);
    const int64_t seconds = archive_entry_mtime(header);
    struct layer_entry entry = {.mode = original != NULL ? 0 : archive_entry_mode(header),
                                .owner = (uint32_t)archive_entry_uid(header),
                                .group = (uint32_t)archive_entry_gid(header)};
    char name[PATH_MAX] = "", target[PATH_MAX] = "";

    if (seconds >= 0 && seconds < SECONDS_MAX)
        entry.modified_ns =
            (uint64_t)seconds * OCTO_SECOND + (uint64_t)archive_entry_mtime_nsec(header);
    if (S_ISREG(entry.mode))
        entry.size = (uint64_t)archive_entry_size(header);
    if (!name_take(reader, archive_entry_pathname(header), name) ||
        (entry.mode == 0 && !name_take(reader, original, target)) ||
        (S_ISLNK(entry.mode) && !text_take(reader, archive_entry_symlink(header), target)) ||
        !content_write(reader, &entry))
        return false;
    const size_t bytes = sizeof entry + strlen(name) + strlen(target) + 2;
    entry.bytes = (uint32_t)octo_align_up(bytes, sizeof padding);
    (void)fwrite(&entry, sizeof entry, 1, reader->output->index);
    (void)fwrite(name, 1, strlen(name) + 1, reader->output->index);
    (void)fwrite(target, 1, strlen(target) + 1, reader->output->index);
    (void)fwrite(padding, 1, entry.bytes - bytes, reader->output->index);
    return true;
}

/* A name that is not ASCII gives a warning, and keeps its bytes. */
static bool entries_take(struct reader *reader)
{
    struct archive_entry *header;

    (void)archive_read_support_format_tar(reader->tar);
    if (archive_read_open(reader->tar, reader, NULL, plain_next, NULL) != ARCHIVE_OK)
        return damage_report(reader, reader->tar);
    for (uint32_t count = 0; count <= IMAGE_NAMES_MAX; count++) {
        const int status = archive_read_next_header(reader->tar, &header);
        if (status != ARCHIVE_OK && status != ARCHIVE_WARN)
            return status == ARCHIVE_EOF || damage_report(reader, reader->tar);
        if (!entry_take(reader, header))
            return false;
    }
    return image_fail(reader->error, "exceeds the limit of %u names", IMAGE_NAMES_MAX);
}

bool layer_read(const struct blob *blob, const struct layer_name *name,
                const struct layer_output *output, char error[IMAGE_ERROR_BYTES])
{
    struct reader *const reader = calloc(1, sizeof *reader);

    octo_assert(reader != NULL);
    reader->blob = blob;
    reader->output = output;
    reader->error = error;
    reader->filter = archive_read_new();
    reader->tar = archive_read_new();
    octo_assert(reader->filter != NULL && reader->tar != NULL);
    (void)crypto_hash_sha256_init(&reader->packed);
    (void)crypto_hash_sha256_init(&reader->plain);
    const bool read = filter_open(reader) && (output == NULL || entries_take(reader)) &&
                      digests_check(reader, name);
    (void)archive_read_free(reader->tar);
    (void)archive_read_free(reader->filter);
    free(reader);
    return read;
}
