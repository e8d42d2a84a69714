#include "sim/programs/inputs/bundle.h"

#include "kernel/kernel.h"
#include "sim/base/arrays.h"
#include "sim/programs/tracer/storage.h"

#include <errno.h>
#include <limits.h>
#include <lz4frame.h>
#include <sodium.h>
#include <stdlib.h>
#include <sys/stat.h>

#define MAGIC_BYTES    (sizeof BUNDLE_MAGIC - 1)
#define CHECKSUM_BYTES 32u
#define PIECE_BYTES    65536u
#define NOTE_BYTES_MAX 4096u
#define PATH_BYTES_MAX 65536u
#define PLAN_BYTES_MAX (256u << 20)
#define ERRNO_MAX      4095
#define LEVEL          9 /* of LZ4 HC */

/* A stream is read or written by the same functions. After its first error it does nothing. */
struct stream {
    crypto_generichash_state checksum;
    FILE *file;
    LZ4F_cctx *packer; /* NULL: it is read */
    LZ4F_dctx *unpacker;
    uint8_t *packed;
    size_t capacity, at, size; /* of `packed` */
    size_t wanted;             /* bytes that the frame needs next; 0: it has ended */
    uint64_t unpacked;
    uint32_t version;
    char *error;
};

static bool is_good(const struct stream *stream)
{
    return stream->error[0] == '\0';
}

static void fail(struct stream *stream, const char *why)
{
    if (is_good(stream))
        (void)snprintf(stream->error, BUNDLE_ERROR_BYTES, "%s", why);
}

static void check(struct stream *stream, bool holds, const char *what)
{
    if (!holds && is_good(stream))
        (void)snprintf(
            stream->error, BUNDLE_ERROR_BYTES, "%s: %s",
            stream->packer != NULL ? "no bundle can hold this run" : "the bundle is damaged", what);
}

/* ---- Bytes ----------------------------------------------------------------------------------- */

static void raw_pass(struct stream *stream, uint8_t *bytes, size_t size)
{
    if (!is_good(stream))
        return;
    const bool writes = stream->packer != NULL;
    if ((writes ? fwrite(bytes, 1, size, stream->file) : fread(bytes, 1, size, stream->file)) ==
        size)
        (void)crypto_generichash_update(&stream->checksum, bytes, size);
    else if (writes || ferror(stream->file))
        fail(stream, strerror(errno));
    else
        check(stream, false, "it is cut off");
}

static void packed_write(struct stream *stream, size_t size)
{
    octo_assert(!LZ4F_isError(size));
    raw_pass(stream, stream->packed, size);
}

/* Returns how many bytes it has unpacked. It never reads beyond the frame. */
static size_t piece_unpack(struct stream *stream, void *bytes, size_t size)
{
    size_t taken = stream->size - stream->at;

    stream->wanted =
        LZ4F_decompress(stream->unpacker, bytes, &size, stream->packed + stream->at, &taken, NULL);
    check(stream, !LZ4F_isError(stream->wanted), "its data cannot be decompressed");
    if (!is_good(stream))
        return 0;
    stream->at += taken;
    if (size == 0 && stream->at == stream->size) {
        stream->at = 0;
        stream->size = octo_min_u64(stream->wanted, stream->capacity);
        raw_pass(stream, stream->packed, stream->size);
    }
    return size;
}

static void bytes_pass(struct stream *stream, void *bytes, size_t size)
{
    stream->unpacked += size;
    check(stream, stream->unpacked <= BUNDLE_BYTES_MAX, "it has more than 4 GiB");
    for (size_t at = 0, piece; is_good(stream) && at < size; at += piece) {
        piece = octo_min_u64(size - at, PIECE_BYTES);
        if (stream->packer != NULL) {
            packed_write(stream,
                         LZ4F_compressUpdate(stream->packer, stream->packed, stream->capacity,
                                             (uint8_t *)bytes + at, piece, NULL));
        } else {
            check(stream, stream->wanted != 0, "its data ends too early");
            piece = piece_unpack(stream, (uint8_t *)bytes + at, piece);
        }
    }
}

/* Returns the number that was written or read, and 0 after an error. */
static uint64_t number_pass(struct stream *stream, uint64_t number, size_t size)
{
    uint8_t bytes[8] = {0};

    for (size_t i = 0; i < size; i++)
        bytes[i] = (uint8_t)(number >> 8 * i);
    bytes_pass(stream, bytes, size);
    number = 0;
    for (size_t i = 0; is_good(stream) && i < size; i++)
        number |= (uint64_t)bytes[i] << 8 * i;
    return number;
}

/* Returns space for `count` items that are being read, or `items` if those are being written. */
static void *items_pass(const struct stream *stream, void *items, size_t count, size_t size)
{
    if (stream->packer == NULL)
        items = calloc(count + 1, size);
    octo_assert(items != NULL);
    return items;
}

static void text_pass(struct stream *stream, char **text, uint32_t most)
{
    const uint64_t size = number_pass(stream, *text != NULL ? strlen(*text) : 0, 4);

    check(stream, size <= most, "a text is too long");
    if (!is_good(stream))
        return;
    *text = items_pass(stream, *text, size, 1);
    bytes_pass(stream, *text, size);
    check(stream, strlen(*text) == size, "a text has a null byte");
}

/* ---- The parts ------------------------------------------------------------------------------- */

static bool is_path(const char *path)
{
    while (*path == '/') {
        const size_t size = strcspn(++path, "/");
        if (size > NAME_MAX || (size <= 2 && strspn(path, ".") >= size))
            return false;
        path += size;
    }
    return *path == '\0';
}

static bool is_possible(const struct bundle *bundle, const struct bundle_entry *entry)
{
    const uint32_t type = entry->mode & ~07777u;

    if (entry->size > INT64_MAX || (entry->result < -ERRNO_MAX && entry->result != BUNDLE_UNASKED))
        return false;
    if (type == S_IFREG)
        return entry->result < (int32_t)bundle->content_count;
    if (type == S_IFDIR)
        return entry->result <= 0 && entry->identity.other_names == 0;
    if (type == S_IFLNK)
        return entry->target != NULL && entry->size > 0 && entry->size == strlen(entry->target);
    return entry->mode == 0 || type == S_IFIFO;
}

static void identity_pass(struct stream *stream, struct input_identity *identity)
{
    identity->owner = (uint32_t)number_pass(stream, identity->owner, 4);
    identity->group = (uint32_t)number_pass(stream, identity->group, 4);
    identity->other_names = (uint32_t)number_pass(stream, identity->other_names, 4);
    identity->number = (uint32_t)number_pass(stream, identity->number, 4);
}

static void entry_pass(struct stream *stream, const struct bundle *bundle,
                       struct bundle_entry *entry)
{
    text_pass(stream, &entry->path, PATH_BYTES_MAX);
    entry->mode = (uint32_t)number_pass(stream, entry->mode, 4);
    entry->size = number_pass(stream, entry->size, 8);
    entry->modified_ns = number_pass(stream, entry->modified_ns, 8);
    entry->result = (int32_t)number_pass(stream, (uint32_t)entry->result, 4);
    entry->listed = number_pass(stream, entry->listed, 1) != 0;
    if (stream->version >= 2)
        identity_pass(stream, &entry->identity);
    else
        check(stream, !S_ISFIFO(entry->mode), "an entry describes no file");
    if (S_ISLNK(entry->mode))
        text_pass(stream, &entry->target, PATH_MAX - 1);
    if (!is_good(stream))
        return;
    octo_assert(entry->path != NULL);
    check(stream, is_path(entry->path), "an entry has no valid path");
    check(stream, entry == bundle->entries || strcmp(entry[-1].path, entry->path) < 0,
          "its entries are out of order");
    check(stream, is_possible(bundle, entry), "an entry describes no file");
}

static uint64_t size_of(int handle)
{
    struct storage_facts facts;

    return storage_examine_open(handle, &facts) == 0 ? facts.size : 0;
}

static void content_pass(struct stream *stream, int *handle)
{
    const bool writes = stream->packer != NULL;
    const uint64_t size = number_pass(stream, writes ? size_of(*handle) : 0, 8);
    uint8_t piece[PIECE_BYTES];

    check(stream, size <= BUNDLE_BYTES_MAX, "it has more than 4 GiB");
    if (!writes && is_good(stream) && (*handle = storage_create_sealable()) < 0)
        fail(stream,
             "the bundle has more files than the host lets the simulator open (ulimit -Hn)");
    for (uint64_t at = 0; is_good(stream) && at < size; at += sizeof piece) {
        const size_t count = octo_min_u64(sizeof piece, size - at);
        if (writes && storage_read(*handle, at, piece, count) != (int64_t)count)
            fail(stream, "a file of the run cannot be read");
        bytes_pass(stream, piece, count);
        if (!writes && is_good(stream) &&
            storage_write(*handle, at, piece, count) != (int64_t)count)
            fail(stream, "the host has no memory for the files of the bundle");
    }
    if (!writes && is_good(stream))
        (void)storage_seal(*handle);
}

static void run_pass(struct stream *stream, struct packed_run *run)
{
    run->hash = number_pass(stream, run->hash, 8);
    run->traps_cpuid = number_pass(stream, run->traps_cpuid, 1) != 0;
    text_pass(stream, &run->release, NOTE_BYTES_MAX);
    text_pass(stream, &run->features, NOTE_BYTES_MAX);
    text_pass(stream, &run->shown, NOTE_BYTES_MAX);
    text_pass(stream, &run->plan, PLAN_BYTES_MAX);
}

static void body_pass(struct stream *stream, struct bundle *bundle)
{
    run_pass(stream, &bundle->run);
    const uint64_t entries = number_pass(stream, bundle->entry_count, 4);
    const uint64_t contents = number_pass(stream, bundle->content_count, 4);
    check(stream, entries <= BUNDLE_ENTRIES_MAX, "it has more than 1,048,576 paths");
    check(stream, contents <= BUNDLE_CONTENTS_MAX, "it has more than 65,536 files");
    if (!is_good(stream))
        return;
    bundle->entries = items_pass(stream, bundle->entries, entries, sizeof *bundle->entries);
    bundle->contents = items_pass(stream, bundle->contents, contents, sizeof *bundle->contents);
    bundle->entry_count = (uint32_t)entries;
    bundle->content_count = (uint32_t)contents;
    for (uint32_t i = 0; stream->packer == NULL && i < contents; i++)
        bundle->contents[i] = -1;
    for (uint32_t i = 0; is_good(stream) && i < entries; i++)
        entry_pass(stream, bundle, &bundle->entries[i]);
    for (uint32_t i = 0; is_good(stream) && i < contents; i++)
        content_pass(stream, &bundle->contents[i]);
    for (uint32_t i = 0; is_good(stream) && i < entries; i++) {
        const struct bundle_entry *const entry = &bundle->entries[i];
        if (S_ISREG(entry->mode) && entry->result >= 0)
            check(stream, entry->size == size_of(bundle->contents[entry->result]),
                  "the size of a file is not that of its content");
    }
}

static void head_pass(struct stream *stream, size_t capacity)
{
    uint8_t head[MAGIC_BYTES + 4] = BUNDLE_MAGIC;
    const int ready = sodium_init();

    stream->error[0] = '\0';
    stream->packed = malloc(stream->capacity = capacity);
    octo_assert(stream->packed != NULL && ready >= 0);
    (void)crypto_generichash_init(&stream->checksum, NULL, 0, CHECKSUM_BYTES);
    head[MAGIC_BYTES] = (uint8_t)stream->version;
    raw_pass(stream, head, sizeof head);
    if (memcmp(head, BUNDLE_MAGIC, MAGIC_BYTES) != 0)
        fail(stream, "it is neither a plan nor a bundle");
    uint32_t version = 0;
    for (size_t i = 0; i < 4; i++)
        version |= (uint32_t)head[MAGIC_BYTES + i] << 8 * i;
    stream->version = version;
    if ((version == 0 || version > BUNDLE_VERSION) && is_good(stream))
        (void)snprintf(
            stream->error, BUNDLE_ERROR_BYTES,
            "the bundle has format %u, and this Octo reads only formats 1 to %u: it is from a "
            "later release, or damaged",
            version, BUNDLE_VERSION);
}

static void checksum_pass(struct stream *stream)
{
    uint8_t computed[CHECKSUM_BYTES], stored[CHECKSUM_BYTES];
    crypto_generichash_state so_far = stream->checksum;

    (void)crypto_generichash_final(&so_far, computed, sizeof computed);
    memcpy(stored, computed, sizeof stored);
    raw_pass(stream, stored, sizeof stored);
    check(stream, memcmp(stored, computed, sizeof stored) == 0, "its checksum is wrong");
    free(stream->packed);
}

/* ---- Bundles --------------------------------------------------------------------------------- */

struct bundle *bundle_read(FILE *file, char error[BUNDLE_ERROR_BYTES])
{
    struct stream stream = {.file = file, .wanted = 1, .error = error};
    struct bundle *const bundle = calloc(1, sizeof *bundle);
    const size_t made = LZ4F_createDecompressionContext(&stream.unpacker, LZ4F_VERSION);

    octo_assert(bundle != NULL && !LZ4F_isError(made));
    storage_handles_raise();
    head_pass(&stream, PIECE_BYTES);
    body_pass(&stream, bundle);
    for (uint8_t more; is_good(&stream) && stream.wanted != 0;)
        check(&stream, piece_unpack(&stream, &more, 1) == 0, "data follows its last file");
    checksum_pass(&stream);
    check(&stream, !is_good(&stream) || getc(file) == EOF, "bytes follow its end");
    (void)LZ4F_freeDecompressionContext(stream.unpacker);
    if (is_good(&stream))
        return bundle;
    bundle_free(bundle);
    return NULL;
}

static uint32_t version_needed(const struct bundle *bundle)
{
    for (uint32_t i = 0; i < bundle->entry_count; i++) {
        const struct input_identity *const identity = &bundle->entries[i].identity;
        if ((identity->owner | identity->group | identity->other_names) != 0 ||
            S_ISFIFO(bundle->entries[i].mode))
            return 2;
    }
    return 1;
}

bool bundle_write(const struct bundle *bundle, FILE *file, char error[BUNDLE_ERROR_BYTES])
{
    const LZ4F_preferences_t preferences = {.frameInfo.blockSizeID = LZ4F_max1MB,
                                            .compressionLevel = LEVEL};
    struct stream stream = {.file = file, .version = version_needed(bundle), .error = error};
    struct bundle copy = *bundle;
    const size_t made = LZ4F_createCompressionContext(&stream.packer, LZ4F_VERSION);

    octo_assert(!LZ4F_isError(made));
    head_pass(&stream, LZ4F_compressBound(PIECE_BYTES, &preferences));
    packed_write(&stream,
                 LZ4F_compressBegin(stream.packer, stream.packed, stream.capacity, &preferences));
    body_pass(&stream, &copy);
    /* NOLINTNEXTLINE(clang-analyzer-unix.Malloc): only a stream that is read allocates */
    packed_write(&stream, LZ4F_compressEnd(stream.packer, stream.packed, stream.capacity, NULL));
    checksum_pass(&stream);
    (void)LZ4F_freeCompressionContext(stream.packer);
    if (fflush(file) != 0)
        fail(&stream, strerror(errno));
    return is_good(&stream);
}

void bundle_free(struct bundle *bundle)
{
    for (uint32_t i = 0; i < bundle->entry_count; i++) {
        free(bundle->entries[i].path);
        free(bundle->entries[i].target);
    }
    for (uint32_t i = 0; i < bundle->content_count; i++) {
        if (bundle->contents[i] >= 0)
            storage_close(bundle->contents[i]);
    }
    free(bundle->entries);
    free(bundle->contents);
    free(bundle->run.plan);
    free(bundle->run.release);
    free(bundle->run.features);
    free(bundle->run.shown);
    free(bundle);
}

uint32_t bundle_seek(const struct bundle *bundle, const char *path)
{
    uint32_t at = 0;

    BINARY_SEARCH(at, bundle->entry_count, strcmp(bundle->entries[at].path, path) >= 0);
    return at;
}

const struct bundle_entry *bundle_find(const struct bundle *bundle, const char *path)
{
    const uint32_t at = bundle_seek(bundle, path);

    return at < bundle->entry_count && strcmp(bundle->entries[at].path, path) == 0
               ? &bundle->entries[at]
               : NULL;
}
