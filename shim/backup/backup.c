/* The file of a backup: a head, and the snapshot as the node has it. */
#include "shim/backup/backup.h"
#include "shim/system/clock.h"
#include "shim/system/error_text.h"
#include "shim/system/node_files.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>

#define MAGIC       0x4b54434fu /* "OCTK" */
#define VERSION     1u
#define HEAD_BYTES  96u
#define PATH_BYTES  4096u
#define TRIES       10u /* to read a snapshot before the node writes over it */
#define PART_SUFFIX ".part"

enum {
    AT_MAGIC = 0,
    AT_VERSION = 4,
    AT_CHECKSUM = 8,
    AT_CLUSTER = 16, /* the checksum covers from here on */
    AT_INDEX = 24,
    AT_TERM = 32,
    AT_TIME = 40,
    AT_TAKEN = 48,
    AT_NAME = 56,
    AT_BYTES = 64,
    AT_HASH = 72,
    AT_NODE = 80,
    AT_ZERO = 84,
};

/* ---- The head -------------------------------------------------------------------------------- */

static uint64_t checksum(const uint8_t *head)
{
    return octo_hash(head + AT_CLUSTER, HEAD_BYTES - AT_CLUSTER, octo_get_u64(head));
}

static void head_encode(const struct octo_backup *backup, uint8_t *head)
{
    const struct octo_shim_backup *told = &backup->told;

    memset(head, 0, HEAD_BYTES);
    octo_put_u32(head + AT_MAGIC, MAGIC);
    head[AT_VERSION] = VERSION;
    octo_put_u64(head + AT_CLUSTER, told->cluster);
    octo_put_u64(head + AT_INDEX, told->index);
    octo_put_u64(head + AT_TERM, told->term);
    octo_put_u64(head + AT_TIME, told->time);
    octo_put_u64(head + AT_TAKEN, told->taken);
    octo_put_u64(head + AT_NAME, backup->name);
    octo_put_u64(head + AT_BYTES, told->bytes);
    octo_put_u64(head + AT_HASH, octo_hash(backup->snapshot, told->bytes, 0));
    octo_put_u32(head + AT_NODE, told->node);
    octo_put_u64(head + AT_CHECKSUM, checksum(head));
}

static enum octo_err head_read(struct octo_backup *backup, const struct octo_complaint *complaint)
{
    const uint8_t *head = backup->map;
    struct octo_shim_backup *told = &backup->told;

    if (backup->map_bytes < HEAD_BYTES || octo_get_u32(head + AT_MAGIC) != MAGIC)
        return octo_complain(complaint, OCTO_ERR_MALFORMED, "this is no backup of octoctl's");
    if (octo_get_u64(head + AT_CHECKSUM) != checksum(head))
        return octo_complain(complaint, OCTO_ERR_CHECKSUM,
                             "the backup is damaged in its first bytes");
    if (head[AT_VERSION] != VERSION)
        return octo_complain(complaint, OCTO_ERR_VERSION,
                             "the backup was made by a newer version: use its octoctl");
    *told = (struct octo_shim_backup){
        .cluster = octo_get_u64(head + AT_CLUSTER),
        .node = octo_get_u32(head + AT_NODE),
        .index = octo_get_u64(head + AT_INDEX),
        .term = octo_get_u64(head + AT_TERM),
        .time = octo_get_u64(head + AT_TIME),
        .taken = octo_get_u64(head + AT_TAKEN),
        .bytes = octo_get_u64(head + AT_BYTES),
    };
    backup->name = octo_get_u64(head + AT_NAME);
    backup->snapshot = head + HEAD_BYTES;
    if (told->bytes > backup->map_bytes - HEAD_BYTES)
        return octo_complain(complaint, OCTO_ERR_TRUNCATED,
                             "the backup is not whole: its end is missing");
    if (told->bytes < backup->map_bytes - HEAD_BYTES)
        return octo_complain(complaint, OCTO_ERR_TRAILING, "something follows the backup's end");
    if (octo_hash(backup->snapshot, told->bytes, 0) != octo_get_u64(head + AT_HASH))
        return octo_complain(complaint, OCTO_ERR_CHECKSUM, "the backup is damaged");
    return OCTO_ERR_OK;
}

/* ---- Reading --------------------------------------------------------------------------------- */

static enum octo_err map(int descriptor, struct octo_backup *backup,
                         const struct octo_complaint *complaint)
{
    struct stat about;

    if (fstat(descriptor, &about) != 0)
        return octo_complain_system(complaint);
    if (!S_ISREG(about.st_mode))
        return octo_complain(complaint, OCTO_ERR_MALFORMED, "this is no file");
    backup->room = aligned_alloc(64, octo_align_up(octo_adopt_bytes(), 64));
    if (backup->room == NULL)
        return octo_complain(complaint, OCTO_ERR_FULL, "no memory");
    if (about.st_size == 0)
        return octo_complain(complaint, OCTO_ERR_MALFORMED, "the file is empty");
    void *bytes = mmap(NULL, (size_t)about.st_size, PROT_READ, MAP_PRIVATE, descriptor, 0);
    if (bytes == MAP_FAILED)
        return octo_complain_system(complaint);
    backup->map = bytes;
    backup->map_bytes = (size_t)about.st_size;
    return OCTO_ERR_OK;
}

static enum octo_err verify(struct octo_backup *backup, const struct octo_complaint *complaint)
{
    const struct octo_shim_backup *told = &backup->told;
    struct octo_snapshot_facts facts;
    enum octo_err err = head_read(backup, complaint);

    if (err != OCTO_ERR_OK)
        return err;
    err = octo_snapshot_look(backup->snapshot, told->bytes, backup->room, &facts);
    if (err != OCTO_ERR_OK || facts.bytes != told->bytes || facts.cluster != told->cluster ||
        facts.index != told->index)
        return octo_complain(complaint, err == OCTO_ERR_OK ? OCTO_ERR_MALFORMED : err,
                             "the snapshot in the backup is damaged");
    backup->limits = facts.limits;
    return OCTO_ERR_OK;
}

enum octo_err octo_backup_open(const char *file, struct octo_backup *backup, char *why,
                               size_t why_bytes)
{
    const struct octo_complaint complaint = {file, why, why_bytes};
    const int descriptor = open(file, O_RDONLY | O_CLOEXEC | O_NONBLOCK);

    memset(backup, 0, sizeof *backup);
    if (descriptor < 0)
        return octo_complain_system(&complaint);
    enum octo_err err = map(descriptor, backup, &complaint);
    close(descriptor);
    if (err == OCTO_ERR_OK)
        err = verify(backup, &complaint);
    if (err != OCTO_ERR_OK)
        octo_backup_close(backup);
    return err;
}

void octo_backup_close(struct octo_backup *backup)
{
    if (backup->map != NULL)
        munmap(backup->map, backup->map_bytes);
    free(backup->room);
    memset(backup, 0, sizeof *backup);
}

/* ---- Writing --------------------------------------------------------------------------------- */

/* The number of the node's newest snapshot: the highest one whose index is `least` or above. 0:
 * there is none. */
static uint32_t snapshot_find(int directory, octo_index least)
{
    const int copy = openat(directory, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    DIR *list = copy < 0 ? NULL : fdopendir(copy);
    uint32_t newest = 0;

    for (const struct dirent *entry; list != NULL && (entry = readdir(list)) != NULL;) {
        uint8_t head[OCTO_SNAPSHOT_HEADER_BYTES];
        uint32_t number;
        char rest;
        if (sscanf(entry->d_name, "snapshot-%10" SCNu32 "%c", &number, &rest) != 1 ||
            number <= newest)
            continue;
        const int file = openat(directory, entry->d_name, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
        if (file >= 0 && pread(file, head, sizeof head, 0) == sizeof head &&
            octo_get_u32(head) == OCTO_SNAPSHOT_MAGIC && octo_get_u64(head + 24) >= least)
            newest = number;
        if (file >= 0)
            close(file);
    }
    if (list != NULL)
        closedir(list);
    else if (copy >= 0)
        close(copy);
    return newest;
}

/* Puts the newest snapshot behind the room for the head. */
static enum octo_err snapshot_copy(int directory, octo_index least, int part,
                                   const struct octo_complaint *complaint)
{
    char name[32];
    const uint32_t number = snapshot_find(directory, least);

    (void)snprintf(name, sizeof name, "snapshot-%010" PRIu32, number);
    const int from = number == 0 ? -1 : openat(directory, name, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    if (from < 0)
        return octo_complain(complaint, OCTO_ERR_NOT_FOUND, "the node's snapshot is not there");
    const bool copied = ftruncate(part, 0) == 0 && lseek(part, HEAD_BYTES, SEEK_SET) >= 0 &&
                        octo_file_copy(from, part);
    const enum octo_err err = copied ? OCTO_ERR_OK : octo_complain_system(complaint);
    close(from);
    return err;
}

/* What was copied is looked through; the head says what it is. */
static enum octo_err head_write(int part, octo_node_id node, octo_index least,
                                const struct octo_complaint *complaint)
{
    struct octo_backup backup = {.map = NULL};
    struct octo_snapshot_facts facts = {.index = 0};
    uint8_t head[HEAD_BYTES];
    enum octo_err err = map(part, &backup, complaint);

    if (err == OCTO_ERR_OK)
        err = octo_snapshot_look((const uint8_t *)backup.map + HEAD_BYTES,
                                 backup.map_bytes - HEAD_BYTES, backup.room, &facts);
    if (err == OCTO_ERR_OK && facts.index < least)
        err = OCTO_ERR_STALE;
    if (err == OCTO_ERR_OK) {
        backup.told = (struct octo_shim_backup){.cluster = facts.cluster,
                                                .node = node,
                                                .index = facts.index,
                                                .term = facts.term,
                                                .time = facts.time,
                                                .taken = octo_clock_wall(),
                                                .bytes = facts.bytes};
        backup.snapshot = (const uint8_t *)backup.map + HEAD_BYTES;
        if (getentropy(&backup.name, sizeof backup.name) != 0)
            backup.name = octo_mix(backup.told.taken);
        head_encode(&backup, head);
        if (pwrite(part, head, sizeof head, 0) != sizeof head ||
            ftruncate(part, (off_t)(HEAD_BYTES + facts.bytes)) != 0 || fsync(part) != 0)
            err = octo_complain_system(complaint);
    } else {
        (void)octo_complain(complaint, err, "the node's snapshot is damaged");
    }
    octo_backup_close(&backup);
    return err;
}

/* Whether it is worth another look: the node may have taken the file for its next snapshot. */
static bool changed_meanwhile(enum octo_err err)
{
    return err == OCTO_ERR_NOT_FOUND || err == OCTO_ERR_CHECKSUM || err == OCTO_ERR_MALFORMED ||
           err == OCTO_ERR_TRUNCATED || err == OCTO_ERR_STALE;
}

static enum octo_err part_write(const char *directory, octo_index least, int part,
                                const struct octo_complaint *complaint)
{
    const int from = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    const struct octo_complaint about = {directory, complaint->why, complaint->why_bytes};
    enum octo_err err = OCTO_ERR_NOT_FOUND;
    struct octo_owner owner;

    if (from < 0)
        return octo_complain_system(&about);
    if (!octo_node_owner(from, &owner))
        owner.node = 0; /* its snapshot says whose state it is */
    for (uint32_t i = 0; i < TRIES && changed_meanwhile(err); i++) {
        err = snapshot_copy(from, least, part, &about);
        if (err == OCTO_ERR_OK)
            err = head_write(part, owner.node, least, &about);
    }
    close(from);
    return err;
}

bool octo_backup_named(const char *file)
{
    char folder[PATH_BYTES];
    const char *slash = strrchr(file, '/');

    (void)snprintf(folder, sizeof folder, "%.*s", slash == NULL ? 1 : (int)(slash - file + 1),
                   slash == NULL ? "." : file);
    const int directory = open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    const bool synced = directory >= 0 && fsync(directory) == 0;
    if (directory >= 0)
        close(directory);
    return synced;
}

enum octo_err octo_backup_write(const char *directory, octo_index least, const char *file,
                                struct octo_shim_backup *told, char *why, size_t why_bytes)
{
    const struct octo_complaint complaint = {file, why, why_bytes};
    struct octo_backup backup;
    char path[PATH_BYTES];

    if ((size_t)snprintf(path, sizeof path, "%s" PART_SUFFIX, file) >= sizeof path)
        return octo_complain(&complaint, OCTO_ERR_RANGE, "the name is too long");
    const int part = open(path, O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (part < 0)
        return octo_complain_system(&complaint);
    enum octo_err err = part_write(directory, least, part, &complaint);
    close(part);
    if (err == OCTO_ERR_OK)
        err = octo_backup_open(path, &backup, why, why_bytes); /* as it will be read */
    if (err == OCTO_ERR_OK) {
        *told = backup.told;
        octo_backup_close(&backup);
        if (rename(path, file) != 0 || !octo_backup_named(file))
            err = octo_complain_system(&complaint);
    }
    if (err != OCTO_ERR_OK)
        (void)unlink(path);
    return err;
}
