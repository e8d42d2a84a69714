/* This is the interface of the commands that work on a node's directory: init, backup, restore and
 * recover. They are pure, like the server, but they run to completion in one call, and they reach
 * files and clocks through a table of host functions. shim/ and the simulator each provide one.
 *
 * shim/shim.h and shim/node.h list the errors of each command. The functions here do not check the
 * ranges of octo_shim_check, so that a simulation can go below them.
 */
#ifndef OCTO_SERVER_BACKUP_BACKUP_H
#define OCTO_SERVER_BACKUP_BACKUP_H

#include "server/backup/metadata.h"
#include "server/process/commit_file.h" /* A journal has that file too. */
#include "server/server.h"

/* ---- The host -------------------------------------------------------------------------------- */

enum octo_path_kind {
    OCTO_PATH_FILE = 1,
    OCTO_PATH_DIRECTORY = 2,
    OCTO_PATH_OTHER = 3,
};

/* Every function takes the host's context first, and blocks until it is done. After an error
 * (NOT_FOUND, NO_SPACE, IO, or as noted), `error` describes it. A change is durable only after
 * `sync`: that of the file for its bytes, and that of the directory for its name. */
struct octo_storage_calls {
    const char *(*error)(void *context);

    enum octo_err (*kind)(void *context, const char *path, enum octo_path_kind *kind);
    /* `visit` gets each name in the directory, in any order, and may remove that file. */
    enum octo_err (*list)(void *context, const char *directory,
                          void (*visit)(void *visitor, const char *name), void *visitor);
    /* read appends the first bytes of a file to `out`, until that is full or the file ends. */
    enum octo_err (*read)(void *context, const char *path, struct octo_buffer *out);
    /* map gives all bytes of a file that nothing else changes. An empty file needs no unmap. */
    enum octo_err (*map)(void *context, const char *path, const uint8_t **bytes, uint64_t *size);
    void (*unmap)(void *context, const uint8_t *bytes, uint64_t size);

    /* in_memory returns true if the directory, or else its parent, is on a file system that loses
     * its files when the computer stops. */
    bool (*in_memory)(void *context, const char *directory);

    /* create makes an empty file, which only its owner may read. It must not exist. From then on,
     * the command cannot write to a file with another owner or mode, which may take its place. */
    enum octo_err (*create)(void *context, const char *path);
    /* resize, write and copy create a missing file, which only its owner may read. */
    enum octo_err (*resize)(void *context, const char *path, uint64_t size);
    enum octo_err (*write)(void *context, const char *path, uint64_t offset, const uint8_t *bytes,
                           uint32_t size);
    /* copy writes all bytes of the file `from` to the file `to`, starting at `offset` there. */
    enum octo_err (*copy)(void *context, const char *from, const char *to, uint64_t offset);
    enum octo_err (*sync)(void *context, const char *path);
    enum octo_err (*rename)(void *context, const char *from, const char *to);
    enum octo_err (*remove)(void *context, const char *path); /* A directory must be empty. */
    enum octo_err (*make_directory)(void *context, const char *path); /* It must not exist. */

    /* lock keeps nodes from starting in a directory, without changing it. It returns LOCKED if a
     * process uses the directory. The host holds at most one such lock. */
    enum octo_err (*lock)(void *context, const char *directory);
    void (*unlock)(void *context);

    /* These four drive one disk at a time, like octo_posixdisk_open, _submit, _wait and _close. The
     * text of an error of disk_open names the directory. disk_wait lets the time pass even if no
     * operation is in flight. */
    enum octo_err (*disk_open)(void *context, const char *directory, bool create);
    enum octo_err (*disk_submit)(void *context, const struct octo_disk_op *op);
    bool (*disk_wait)(void *context, octo_time_ns timeout_ns, struct octo_event *event);
    void (*disk_close)(void *context);

    /* snapshot sends that command to the node in a directory, like octo_shim_snapshot. It returns
     * NOT_FOUND if no node runs there. The text of an error names the directory. */
    enum octo_err (*snapshot)(void *context, const char *directory, octo_index *index);

    octo_time_ns (*now)(void *context);
    octo_time_ns (*wall)(void *context);
    uint64_t (*random)(void *context);

    /* If this is set, it is called after each step of a kernel, which it may inspect. */
    void (*stepped)(void *context, const struct octo_node *node);
    /* If this is set, it inspects a directory for data of a later release, and fills *unknown.
     * It returns the size of the longest command in the log, or 0 if there is none. */
    uint32_t (*inspect)(void *context, const char *directory, struct octo_unknown_format *unknown);
};

/* The context of one command. */
struct octo_storage {
    const struct octo_storage_calls *calls;
    void *context;
    struct octo_heap heap;
    const struct octo_server_sizes *sizes; /* NULL selects the production sizes. */
    char *why;                             /* A failed command describes its error here. */
    size_t why_bytes;
    /* This applies the log of a stopped node. NULL selects the key-value store. */
    const struct octo_machine *machine;
    bool accepts_stale; /* See OCTO_BACKUP_ACCEPT_STALE in shim/shim.h. */
};

/* ---- The commands ---------------------------------------------------------------------------- */

/* octo_backup_init makes options->directory the empty directory of a node. */
enum octo_err octo_backup_init(const struct octo_storage *storage,
                               const struct octo_shim_options *options) OCTO_MUST_USE;

/* octo_backup_take writes a backup of the running or stopped node in `directory` to `file`. */
enum octo_err octo_backup_take(const struct octo_storage *storage, const char *directory,
                               const char *file, struct octo_shim_backup *told) OCTO_MUST_USE;

/* octo_backup_before_crash writes a backup of the state that precedes the entry in which the node's
 * process died. */
enum octo_err octo_backup_before_crash(const struct octo_storage *storage, const char *directory,
                                       const char *file,
                                       struct octo_shim_backup *told) OCTO_MUST_USE;

/* octo_backup_recover writes a backup of the place with the most recent log to `file`. */
enum octo_err octo_backup_recover(const struct octo_storage *storage,
                                  struct octo_survivors *survivors, const char *file) OCTO_MUST_USE;

struct octo_restore_request {
    const struct octo_shim_options *options;
    const char *file;
    const octo_node_id *founders; /* These are the new cluster's voters, if the count is not 0. */
    uint32_t founder_count;
    bool resets_time;   /* See OCTO_RESTORE_RESET_TIME in shim/shim.h. */
    bool lowers_limits; /* See OCTO_RESTORE_LOWER_LIMITS. */
};

/* octo_backup_restore makes the directory of a node of a new cluster from a backup. */
enum octo_err octo_backup_restore(const struct octo_storage *storage,
                                  const struct octo_restore_request *request,
                                  struct octo_shim_backup *told) OCTO_MUST_USE;

/* octo_backup_verify verifies the bytes of a backup and fills *told. `file` is its name. */
enum octo_err octo_backup_verify(const struct octo_storage *storage, const char *file,
                                 const uint8_t *bytes, uint64_t size,
                                 struct octo_shim_backup *told) OCTO_MUST_USE;

/* ---- What a host asks before it starts a node ------------------------------------------------ */

/* This is the content of an identity file. Only the kernel verifies the file's checksum. */
struct octo_owner {
    uint64_t cluster;
    octo_node_id node;
    uint32_t
        nodes; /* This counts the founders. It is 0 if the log or snapshot names the members. */
    struct octo_limits limits;
};

/* octo_directory_owner reads the identity. It returns false if there is no plausible one. */
bool octo_directory_owner(const struct octo_storage *storage, const char *directory,
                          struct octo_owner *owner) OCTO_MUST_USE;

/* octo_directory_commit reads the file `commit`, and returns false if it is missing or short. */
bool octo_directory_commit(const struct octo_storage *storage, const char *directory,
                           uint8_t bytes[OCTO_COMMIT_FILE_BYTES]) OCTO_MUST_USE;

/* octo_directory_numbers reads OCTO_DIRECTORIES_FILE, and gives zeros for what is missing. */
enum octo_err octo_directory_numbers(const struct octo_storage *storage, const char *directory,
                                     uint8_t bytes[OCTO_DIRECTORIES_FILE_BYTES]) OCTO_MUST_USE;

/* octo_directory_cluster returns the identity of the cluster of a node whose settings say
 * cluster_id. It differs from that number if the directory was restored under it. */
uint64_t octo_directory_cluster(const struct octo_storage *storage, const char *directory,
                                uint64_t cluster_id);

/* octo_directory_complete returns UNFORMATTED if a restore was interrupted in the directory. No
 * node may start there, because the next restore removes its files. */
enum octo_err octo_directory_complete(const struct octo_storage *storage,
                                      const char *directory) OCTO_MUST_USE;

/* octo_directory_lasts returns RANGE if a new directory would be in memory, unless that is
 * `allowed`. One that has data passes. */
enum octo_err octo_directory_lasts(const struct octo_storage *storage, const char *directory,
                                   bool allowed) OCTO_MUST_USE;

/* octo_directory_machine checks that the directory holds data of this state machine. It returns
 * IDENTITY if it holds another one's, and UNFORMATTED if it holds none. With `claim`, a directory
 * without data becomes this state machine's. */
enum octo_err octo_directory_machine(const struct octo_storage *storage, const char *directory,
                                     const struct octo_machine *machine, bool claim) OCTO_MUST_USE;

#endif
