#include "server/backup/files.h"

#include <stdarg.h>
#include <stdio.h>

/* ---- Errors ---------------------------------------------------------------------------------- */

enum octo_err octo_storage_fail(const struct octo_storage *storage, enum octo_err err,
                                const char *format, ...)
{
    va_list arguments;

    octo_assert(err != OCTO_ERR_OK);
    va_start(arguments, format);
    (void)vsnprintf(storage->why, storage->why_bytes, format, arguments);
    va_end(arguments);
    return err;
}

enum octo_err octo_storage_check(const struct octo_storage *storage, const char *path,
                                 enum octo_err err)
{
    if (err == OCTO_ERR_OK)
        return err;
    return octo_storage_fail(storage, err, "%s: %s", path, storage->calls->error(storage->context));
}

/* ---- Paths ----------------------------------------------------------------------------------- */

const char *octo_path_in(struct octo_path *path, const char *directory, const char *name)
{
    (void)snprintf(path->text, sizeof path->text, "%s/%s", directory, name);
    return path->text;
}

const char *octo_path_beside(struct octo_path *path, const char *file, const char *suffix)
{
    (void)snprintf(path->text, sizeof path->text, "%s%s", file, suffix);
    return path->text;
}

bool octo_path_exists(const struct octo_storage *storage, const char *path)
{
    enum octo_path_kind kind;

    return storage->calls->kind(storage->context, path, &kind) == OCTO_ERR_OK;
}

bool octo_path_is_directory(const struct octo_storage *storage, const char *path)
{
    enum octo_path_kind kind;

    return storage->calls->kind(storage->context, path, &kind) == OCTO_ERR_OK &&
           kind == OCTO_PATH_DIRECTORY;
}

enum octo_err octo_path_create(const struct octo_storage *storage, const char *path,
                               const char *file)
{
    const struct octo_storage_calls *calls = storage->calls;
    enum octo_path_kind kind;
    const bool taken = calls->kind(storage->context, path, &kind) == OCTO_ERR_OK;
    enum octo_err err = OCTO_ERR_OK;

    if (taken && kind == OCTO_PATH_FILE)
        err = calls->remove(storage->context, path);
    if (err == OCTO_ERR_OK)
        err = calls->create(storage->context, path);
    return octo_storage_check(storage, taken ? path : file, err);
}

enum octo_err octo_path_publish(const struct octo_storage *storage, const char *from,
                                const char *to)
{
    const char *slash = strrchr(to, '/');
    struct octo_path parent = {"."};

    if (slash != NULL)
        (void)snprintf(parent.text, sizeof parent.text, "%.*s", (int)(slash - to + 1), to);
    enum octo_err err = storage->calls->rename(storage->context, from, to);
    if (err == OCTO_ERR_OK)
        err = storage->calls->sync(storage->context, parent.text);
    return octo_storage_check(storage, to, err);
}

/* ---- A kernel's files ------------------------------------------------------------------------ */

static bool is_node_file(const char *name)
{
    static const char *const prefixes[] = {"identity",  "vote",      "main-",
                                           "recovery-", "snapshot-", "commit"};

    for (uint32_t i = 0; i < sizeof prefixes / sizeof *prefixes; i++)
        if (strncmp(name, prefixes[i], strlen(prefixes[i])) == 0)
            return true;
    return false;
}

bool octo_name_reserved(const char *name)
{
    static const char *const names[] = {OCTO_NAME_LOCK,
                                        OCTO_NAME_MACHINE,
                                        (OCTO_NAME_MACHINE ".new"),
                                        OCTO_NAME_RESTORING,
                                        OCTO_APPLY_FILE,
                                        "control",
                                        "pid",
                                        "key",
                                        "key.pub"};

    for (uint32_t i = 0; i < sizeof names / sizeof *names; i++)
        if (strcmp(name, names[i]) == 0)
            return true;
    return is_node_file(name);
}

struct walk {
    const struct octo_storage *storage;
    const char *directory;
    const char *target; /* Files are copied to this directory. */
    uint32_t count;
    enum octo_err err; /* The walk does nothing after the first error. */
};

static void visit_count(void *visitor, const char *name)
{
    struct walk *walk = visitor;

    walk->count += is_node_file(name);
}

static void visit_copy(void *visitor, const char *name)
{
    struct walk *walk = visitor;
    const struct octo_storage *storage = walk->storage;
    struct octo_path from;
    struct octo_path to;

    if (walk->err != OCTO_ERR_OK || !is_node_file(name))
        return;
    const enum octo_err err =
        storage->calls->copy(storage->context, octo_path_in(&from, walk->directory, name),
                             octo_path_in(&to, walk->target, name), 0);
    walk->err = octo_storage_check(storage, walk->target, err);
}

static void visit_remove(void *visitor, const char *name)
{
    struct walk *walk = visitor;
    struct octo_path path;

    if (walk->err == OCTO_ERR_OK && is_node_file(name))
        walk->err = walk->storage->calls->remove(walk->storage->context,
                                                 octo_path_in(&path, walk->directory, name));
}

enum octo_err octo_node_files_count(const struct octo_storage *storage, const char *directory,
                                    uint32_t *count)
{
    struct walk walk = {.storage = storage, .directory = directory};
    const enum octo_err err = storage->calls->list(storage->context, directory, visit_count, &walk);

    *count = walk.count;
    return octo_storage_check(storage, directory, err);
}

enum octo_err octo_node_files_copy(const struct octo_storage *storage, const char *from,
                                   const char *to)
{
    struct walk walk = {.storage = storage, .directory = from, .target = to};
    const enum octo_err err = storage->calls->list(storage->context, from, visit_copy, &walk);

    return walk.err != OCTO_ERR_OK ? walk.err : octo_storage_check(storage, from, err);
}

enum octo_err octo_node_files_remove(const struct octo_storage *storage, const char *directory)
{
    struct walk walk = {.storage = storage, .directory = directory};
    const enum octo_err err =
        storage->calls->list(storage->context, directory, visit_remove, &walk);

    return walk.err != OCTO_ERR_OK ? walk.err : err;
}
