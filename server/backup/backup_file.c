#include "server/backup/backup_file.h"

#include <stdio.h>

#define MAGIC        0x4b54434fu /* "OCTK" */
#define VERSION      1u
#define HEADER_BYTES 96u
#define NEWER        "the backup was made by a newer version: use its octoctl"
#define ATTEMPTS     10u /* A running node may recycle a snapshot while it is being copied. */

#define SNAPSHOT_AT_INDEX 24u

enum {
    AT_MAGIC = 0,
    AT_VERSION = 4,
    AT_CHECKSUM = 8,
    AT_CLUSTER = 16, /* The checksum covers the bytes from here on. */
    AT_INDEX = 24,
    AT_TERM = 32,
    AT_TIME = 40,
    AT_TAKEN = 48,
    AT_NAME = 56,
    AT_BYTES = 64,
    AT_HASH = 72,
    AT_NODE = 80,
    AT_FOUNDERS = 84,
};

static uint64_t header_checksum(const uint8_t *header)
{
    return octo_hash(header + AT_CLUSTER, HEADER_BYTES - AT_CLUSTER, octo_get_u64(header));
}

/* ---- Reading --------------------------------------------------------------------------------- */

static const char *header_decode(struct octo_backup_file *backup, enum octo_err *err)
{
    const uint8_t *header = backup->bytes;

    *err = OCTO_ERR_MALFORMED;
    if (backup->size == 0)
        return "the file is empty";
    if (backup->size < HEADER_BYTES || octo_get_u32(header + AT_MAGIC) != MAGIC)
        return "this is not a backup made by octoctl";
    *err = OCTO_ERR_CHECKSUM;
    if (octo_get_u64(header + AT_CHECKSUM) != header_checksum(header))
        return "the backup is damaged in its first bytes";
    *err = OCTO_ERR_VERSION;
    if (header[AT_VERSION] != VERSION)
        return NEWER;
    backup->told = (struct octo_shim_backup){
        .cluster = octo_get_u64(header + AT_CLUSTER),
        .node = octo_get_u32(header + AT_NODE),
        .index = octo_get_u64(header + AT_INDEX),
        .term = octo_get_u64(header + AT_TERM),
        .time = octo_get_u64(header + AT_TIME),
        .taken = octo_get_u64(header + AT_TAKEN),
        .bytes = octo_get_u64(header + AT_BYTES),
    };
    backup->name = octo_get_u64(header + AT_NAME);
    backup->founder_count = octo_get_u32(header + AT_FOUNDERS);
    backup->snapshot = header + HEADER_BYTES;
    *err = OCTO_ERR_MALFORMED;
    return backup->founder_count <= OCTO_NODES_MAX ? NULL : "the backup has too many members";
}

/* Like header_decode, this returns NULL, or the description of the error that it stores in *err. */
static const char *snapshot_verify(struct octo_backup_file *backup, enum octo_err *err)
{
    const struct octo_shim_backup *told = &backup->told;
    const struct octo_snapshot_facts *facts = &backup->facts;

    octo_assert(backup->size >= HEADER_BYTES);
    octo_assert(backup->snapshot == backup->bytes + HEADER_BYTES);
    *err = OCTO_ERR_TRUNCATED;
    if (told->bytes > backup->size - HEADER_BYTES)
        return "the backup is incomplete: its end is missing";
    *err = OCTO_ERR_TRAILING;
    if (told->bytes < backup->size - HEADER_BYTES)
        return "something follows the backup's end";
    *err = OCTO_ERR_CHECKSUM;
    if (octo_hash(backup->snapshot, told->bytes, 0) != octo_get_u64(backup->bytes + AT_HASH))
        return "the backup is damaged";
    *err = octo_snapshot_look(backup->snapshot, told->bytes, backup->work, &backup->facts);
    if (*err == OCTO_ERR_OK && (facts->bytes != told->bytes || facts->cluster != told->cluster ||
                                facts->index != told->index))
        *err = OCTO_ERR_MALFORMED;
    return *err == OCTO_ERR_OK ? NULL : "the snapshot in the backup is damaged";
}

static uint32_t snapshot_read(void *context, struct octo_file file, uint64_t offset, uint8_t *bytes,
                              uint32_t size)
{
    const struct octo_backup_file *backup = context;
    const uint64_t end = backup->size - HEADER_BYTES;

    (void)file;
    if (offset >= end)
        return 0;
    size = (uint32_t)octo_min_u64(size, end - offset);
    memcpy(bytes, backup->snapshot + offset, size);
    return size;
}

/* The header has been decoded. */
static struct octo_unknown_format snapshot_inspect(struct octo_backup_file *backup)
{
    struct octo_inspection inspection = {.context = backup,
                                         .read = snapshot_read,
                                         .buffer = backup->work,
                                         .buffer_bytes = (uint32_t)octo_adopt_bytes(),
                                         .cluster = backup->told.cluster};

    octo_inspect_file(&inspection, (struct octo_file){OCTO_FILE_SNAPSHOT, 1});
    return inspection.unknown;
}

static enum octo_err verify(const struct octo_storage *storage, const char *file,
                            struct octo_backup_file *backup)
{
    enum octo_err err;
    const char *defect = header_decode(backup, &err);

    if (err == OCTO_ERR_VERSION)
        return octo_storage_fail(storage, err, "%s: %s (unknown backup version %u)", file, defect,
                                 backup->bytes[AT_VERSION]);
    const struct octo_unknown_format unknown =
        defect == NULL ? snapshot_inspect(backup) : (struct octo_unknown_format){.field = NULL};
    if (unknown.field != NULL)
        return octo_storage_fail(storage, OCTO_ERR_VERSION, "%s: " NEWER " (unknown %s %u)", file,
                                 unknown.field, unknown.value);
    if (defect == NULL)
        defect = snapshot_verify(backup, &err);
    return defect == NULL ? OCTO_ERR_OK : octo_storage_fail(storage, err, "%s: %s", file, defect);
}

static enum octo_err work_take(const struct octo_storage *storage, const char *file,
                               struct octo_backup_file *backup)
{
    octo_assert(backup->work == NULL);
    backup->work = storage->heap.reserve(storage->heap.context, octo_adopt_bytes(), false);
    return backup->work != NULL ? OCTO_ERR_OK
                                : octo_storage_fail(storage, OCTO_ERR_FULL, "%s: no memory", file);
}

enum octo_err octo_backup_verify(const struct octo_storage *storage, const char *file,
                                 const uint8_t *bytes, uint64_t size, struct octo_shim_backup *told)
{
    struct octo_backup_file backup = {.bytes = bytes, .size = size};
    enum octo_err err = work_take(storage, file, &backup);

    if (err == OCTO_ERR_OK)
        err = verify(storage, file, &backup);
    octo_release_block(&storage->heap, backup.work, octo_adopt_bytes());
    *told = backup.told;
    return err;
}

/* The backup must be closed, even after an error. */
static enum octo_err map(const struct octo_storage *storage, const char *file,
                         struct octo_backup_file *backup)
{
    enum octo_path_kind kind;
    enum octo_err err = storage->calls->kind(storage->context, file, &kind);

    memset(backup, 0, sizeof *backup);
    if (err == OCTO_ERR_OK && kind != OCTO_PATH_FILE)
        return octo_storage_fail(storage, OCTO_ERR_MALFORMED, "%s: this is not a file", file);
    if (err == OCTO_ERR_OK)
        err = storage->calls->map(storage->context, file, &backup->bytes, &backup->size);
    if (err != OCTO_ERR_OK)
        return octo_storage_check(storage, file, err);
    return work_take(storage, file, backup);
}

enum octo_err octo_backup_file_open(const struct octo_storage *storage, const char *file,
                                    struct octo_backup_file *backup)
{
    enum octo_err err = map(storage, file, backup);

    if (err == OCTO_ERR_OK)
        err = verify(storage, file, backup);
    if (err != OCTO_ERR_OK)
        octo_backup_file_close(storage, backup);
    return err;
}

void octo_backup_file_close(const struct octo_storage *storage, struct octo_backup_file *backup)
{
    if (backup->size != 0)
        storage->calls->unmap(storage->context, backup->bytes, backup->size);
    octo_release_block(&storage->heap, backup->work, octo_adopt_bytes());
    memset(backup, 0, sizeof *backup);
}

/* ---- Writing --------------------------------------------------------------------------------- */

struct writing {
    const struct octo_storage *storage;
    const char *directory;
    octo_index least;
    const char *part;                    /* The backup has this name until it is complete. */
    char newest[sizeof OCTO_NAME_SPARE]; /* Names have a fixed width, so they sort by number. */
};

static void visit_snapshot(void *visitor, const char *name)
{
    struct writing *writing = visitor;
    const struct octo_storage *storage = writing->storage;
    uint8_t header[OCTO_SNAPSHOT_HEADER_BYTES];
    struct octo_buffer bytes = {.bytes = header, .capacity = sizeof header};
    struct octo_path path;

    if (strlen(name) != sizeof writing->newest - 1 ||
        strncmp(name, OCTO_NAME_SNAPSHOT, strlen(OCTO_NAME_SNAPSHOT)) != 0 ||
        strcmp(name, writing->newest) <= 0)
        return;
    (void)octo_path_in(&path, writing->directory, name);
    if (storage->calls->read(storage->context, path.text, &bytes) == OCTO_ERR_OK &&
        bytes.size == sizeof header && octo_get_u32(header) == OCTO_SNAPSHOT_MAGIC &&
        octo_get_u64(header + SNAPSHOT_AT_INDEX) >= writing->least)
        memcpy(writing->newest, name, sizeof writing->newest);
}

/* This copies the newest snapshot to its place behind the header. */
static enum octo_err snapshot_copy(struct writing *writing)
{
    const struct octo_storage *storage = writing->storage;
    struct octo_path path;

    memcpy(writing->newest, OCTO_NAME_SPARE, sizeof writing->newest);
    enum octo_err err =
        storage->calls->list(storage->context, writing->directory, visit_snapshot, writing);
    if (err == OCTO_ERR_OK && strcmp(writing->newest, OCTO_NAME_SPARE) == 0)
        return octo_storage_fail(storage, OCTO_ERR_NOT_FOUND,
                                 "%s: the node's snapshot is not there", writing->directory);
    if (err == OCTO_ERR_OK)
        err = storage->calls->resize(storage->context, writing->part, HEADER_BYTES);
    if (err == OCTO_ERR_OK)
        err = storage->calls->copy(storage->context,
                                   octo_path_in(&path, writing->directory, writing->newest),
                                   writing->part, HEADER_BYTES);
    return octo_storage_check(storage, writing->directory, err);
}

static void header_encode(const struct writing *writing, const struct octo_backup_file *backup,
                          uint8_t header[HEADER_BYTES])
{
    const struct octo_storage *storage = writing->storage;
    const struct octo_snapshot_facts *facts = &backup->facts;
    struct octo_owner owner;

    octo_assert(HEADER_BYTES + facts->bytes <= backup->size);
    octo_assert(facts->index >= writing->least);
    memset(header, 0, HEADER_BYTES);
    octo_put_u32(header + AT_MAGIC, MAGIC);
    header[AT_VERSION] = VERSION;
    octo_put_u64(header + AT_CLUSTER, facts->cluster);
    octo_put_u64(header + AT_INDEX, facts->index);
    octo_put_u64(header + AT_TERM, facts->term);
    octo_put_u64(header + AT_TIME, facts->time);
    octo_put_u64(header + AT_TAKEN, storage->calls->wall(storage->context));
    octo_put_u64(header + AT_NAME, storage->calls->random(storage->context));
    octo_put_u64(header + AT_BYTES, facts->bytes);
    octo_put_u64(header + AT_HASH, octo_hash(backup->bytes + HEADER_BYTES, facts->bytes, 0));
    if (octo_directory_owner(storage, writing->directory, &owner)) {
        octo_put_u32(header + AT_NODE, owner.node);
        if (facts->members.index == 0 && owner.nodes <= OCTO_NODES_MAX)
            octo_put_u32(header + AT_FOUNDERS, owner.nodes);
    }
    octo_put_u64(header + AT_CHECKSUM, header_checksum(header));
}

/* This verifies the copied snapshot, puts the header before it, and cuts off what follows it. */
static enum octo_err header_write(const struct writing *writing)
{
    const struct octo_storage *storage = writing->storage;
    struct octo_backup_file backup;
    uint8_t header[HEADER_BYTES];
    enum octo_err err = map(storage, writing->part, &backup);

    if (err == OCTO_ERR_OK) {
        err = backup.size < HEADER_BYTES
                  ? OCTO_ERR_TRUNCATED
                  : octo_snapshot_look(backup.bytes + HEADER_BYTES, backup.size - HEADER_BYTES,
                                       backup.work, &backup.facts);
        if (err == OCTO_ERR_OK && backup.facts.index < writing->least)
            err = OCTO_ERR_STALE;
        if (err == OCTO_ERR_OK)
            header_encode(writing, &backup, header);
        else
            (void)octo_storage_fail(storage, err, "%s: the node's snapshot is damaged",
                                    writing->directory);
    }
    const uint64_t size = HEADER_BYTES + backup.facts.bytes;
    octo_backup_file_close(storage, &backup);
    if (err != OCTO_ERR_OK)
        return err;
    err = storage->calls->write(storage->context, writing->part, 0, header, sizeof header);
    if (err == OCTO_ERR_OK)
        err = storage->calls->resize(storage->context, writing->part, size);
    if (err == OCTO_ERR_OK)
        err = storage->calls->sync(storage->context, writing->part);
    return octo_storage_check(storage, writing->part, err);
}

/* These errors occur if the node has reused the file for its next snapshot. */
static bool changed_meanwhile(enum octo_err err)
{
    return err == OCTO_ERR_NOT_FOUND || err == OCTO_ERR_CHECKSUM || err == OCTO_ERR_MALFORMED ||
           err == OCTO_ERR_TRUNCATED || err == OCTO_ERR_STALE;
}

static enum octo_err part_write(struct writing *writing, struct octo_shim_backup *told)
{
    struct octo_backup_file backup;
    enum octo_err err = OCTO_ERR_NOT_FOUND;

    for (uint32_t i = 0; i < ATTEMPTS && changed_meanwhile(err); i++) {
        err = snapshot_copy(writing);
        if (err == OCTO_ERR_OK)
            err = header_write(writing);
    }
    if (err == OCTO_ERR_OK) /* The file is read back as a restore will read it. */
        err = octo_backup_file_open(writing->storage, writing->part, &backup);
    if (err != OCTO_ERR_OK)
        return err;
    *told = backup.told;
    octo_backup_file_close(writing->storage, &backup);
    return OCTO_ERR_OK;
}

/* The settings may name any other file there, such as a key, so only a backup is replaced. */
enum octo_err octo_backup_name_check(const struct octo_storage *storage, const char *file)
{
    const char *const slash = strrchr(file, '/'), *const name = slash != NULL ? slash + 1 : file;
    uint8_t magic[4] = {0};
    struct octo_buffer bytes = {.bytes = magic, .capacity = sizeof magic};
    struct octo_path identity;

    (void)snprintf(identity.text, sizeof identity.text, "%.*sidentity", (int)(name - file), file);
    if (!octo_path_exists(storage, identity.text))
        return OCTO_ERR_OK;
    if (!octo_name_reserved(name) &&
        (!octo_path_exists(storage, file) ||
         (storage->calls->read(storage->context, file, &bytes) == OCTO_ERR_OK &&
          (bytes.size == 0 || octo_get_u32(magic) == MAGIC))))
        return OCTO_ERR_OK;
    return octo_storage_fail(storage, OCTO_ERR_RANGE,
                             "%s: that is a node's directory, and the node may need a file of this "
                             "name: write the backup to another directory",
                             file);
}

bool octo_backup_is_ahead(const struct octo_shim_backup *a, const struct octo_shim_backup *b)
{
    return a->term > b->term || (a->term == b->term && a->index > b->index);
}

enum octo_err octo_backup_publish(const struct octo_storage *storage, const char *from,
                                  const char *file, const struct octo_shim_backup *told)
{
    uint8_t header[HEADER_BYTES];
    struct octo_buffer bytes = {.bytes = header, .capacity = sizeof header};
    enum octo_err err = OCTO_ERR_OK;

    if (!storage->accepts_stale && !octo_path_is_directory(storage, file))
        err = storage->calls->read(storage->context, file, &bytes);
    if (err != OCTO_ERR_OK && err != OCTO_ERR_NOT_FOUND)
        return octo_storage_check(storage, file, err);
    struct octo_backup_file old = {.bytes = header, .size = bytes.size};
    if (header_decode(&old, &err) == NULL && old.told.cluster == told->cluster &&
        octo_backup_is_ahead(&old.told, told))
        return octo_storage_fail(storage, OCTO_ERR_STALE,
                                 "%s: that is a newer backup of this cluster, up to entry %llu "
                                 "(term %llu), and this one would end at entry %llu (term %llu). "
                                 "Choose another name, or remove the file",
                                 file, (unsigned long long)old.told.index,
                                 (unsigned long long)old.told.term, (unsigned long long)told->index,
                                 (unsigned long long)told->term);
    return octo_path_publish(storage, from, file);
}

enum octo_err octo_backup_file_write(const struct octo_storage *storage, const char *directory,
                                     octo_index least, const char *file,
                                     struct octo_shim_backup *told)
{
    struct octo_path part;
    struct writing writing = {.storage = storage,
                              .directory = directory,
                              .least = least,
                              .part = octo_path_beside(&part, file, ".part")};

    if (strlen(part.text) >= OCTO_PATH_BYTES_MAX)
        return octo_storage_fail(storage, OCTO_ERR_RANGE, "%s: the name is too long", file);
    enum octo_err err = octo_path_create(storage, part.text, file);
    if (err != OCTO_ERR_OK)
        return err;
    err = part_write(&writing, told);
    if (err == OCTO_ERR_OK)
        err = octo_backup_publish(storage, part.text, file, told);
    if (err != OCTO_ERR_OK)
        (void)storage->calls->remove(storage->context, part.text);
    return err;
}
