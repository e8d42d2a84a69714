/* These are the disks of an engine's nodes (sim/engine.h). docs/linked/reference.md is the guide.
 *
 * Each node has a file system of its own, which is empty at first and survives crashes. An engine
 * without a file format can use the record log at the end of this header instead.
 * vfs/files/requests.h defines the profiles, the limits, the flags and struct octo_fs_request.
 *
 *     int fd = octo_fs_open(at, "state.tmp", OCTO_FS_O_CREATE | OCTO_FS_O_TRUNCATE);
 *     octo_fs_write(at, fd, bytes, size, 0);
 *     octo_fs_sync(at, fd);
 *     octo_fs_close(at, fd);
 *     octo_fs_rename(at, "state.tmp", "state");
 *     octo_fs_sync_directory(at, ".");
 */
#ifndef OCTO_SIM_FILES_H
#define OCTO_SIM_FILES_H

#include "kernel/kernel.h"
#include "vfs/files/requests.h"

OCTO_C_BEGIN

struct octo_at;

/* octo_fs_profile_text returns the name of a profile as a static string. octo_fs_profile_parse
 * looks a profile up by name. If there is none, it returns false and leaves *profile unchanged. */
const char *octo_fs_profile_text(enum octo_fs_profile profile);
bool octo_fs_profile_parse(const char *word, enum octo_fs_profile *profile) OCTO_MUST_USE;
#define OCTO_FS_PROFILE_NAMES "atomic-sectors, xfs, btrfs, any, posix, sqlite, ext4 or prefix"

/* ---- Blocking calls ----
 *
 * A call returns a negative errno value if it fails. It takes no virtual time. The power can fail
 * during any call that changes or syncs something: the call then does not return, and the node is
 * discarded with its stack and its heap.
 *
 * Paths are relative to the root, with or without a leading "/". A call with a path may fail with:
 * - ENOENT: The file, or a directory on the way to it, does not exist.
 * - ENOTDIR or EISDIR: It is a file where a directory is needed, or the reverse.
 * - ENAMETOOLONG: The path has OCTO_FS_PATH_BYTES or more, as given or with its links resolved.
 * - ELOOP: It leads through more than 40 symbolic links.
 * - EINVAL: The path is NULL or contains "..". The text of a symbolic link may contain that.
 * A call with a descriptor fails with EBADF if that is not open, and with EINVAL if `size` is not 0
 * but the buffer is NULL.
 *
 * EIO, ENOSPC and short reads or writes occur only if the engine claims to survive them. */

/* octo_fs_open opens a file for reading and writing, and returns a descriptor above 0. That stays
 * valid across renames and unlinks, until it is closed or the node stops. Further errors are
 * EMFILE, and EINVAL for an unknown flag. octo_fs_close syncs nothing. */
int octo_fs_open(struct octo_at *at, const char *path, unsigned flags);
int octo_fs_close(struct octo_at *at, int fd);

/* octo_fs_read and octo_fs_write work like pread and pwrite, and return the number of bytes. A read
 * ends at the end of the file, or before an unreadable sector. A write beyond
 * OCTO_FS_FILE_BYTES_MAX fails with EFBIG. On a full disk, a write that extends the file or fills a
 * hole is short or fails with ENOSPC. */
int64_t octo_fs_read(struct octo_at *at, int fd, void *buffer, size_t size, uint64_t offset);
int64_t octo_fs_write(struct octo_at *at, int fd, const void *data, size_t size, uint64_t offset);

/* octo_fs_truncate sets the size, and leaves new space as a hole. It may fail with EFBIG. */
int octo_fs_truncate(struct octo_at *at, int fd, uint64_t size);

/* octo_fs_allocate reserves space for `size` bytes at `offset`, like fallocate. It extends the file
 * to their end, unless `flags` is OCTO_FS_KEEP_SIZE. octo_fs_punch turns the bytes into a hole, and
 * keeps the size. Both may fail with EFBIG, and with EINVAL if `size` is 0 or a flag is unknown. */
int octo_fs_allocate(struct octo_at *at, int fd, uint64_t offset, size_t size, unsigned flags);
int octo_fs_punch(struct octo_at *at, int fd, uint64_t offset, size_t size);

/* octo_fs_size and octo_fs_stat return the size of a file in bytes. */
int64_t octo_fs_size(struct octo_at *at, int fd);
int64_t octo_fs_stat(struct octo_at *at, const char *path);

/* octo_fs_sync makes the content and the size of a file durable, like fsync. After EIO, the
 * blocks that failed may stay readable for a while although no later sync makes them durable, as on
 * Linux. Each descriptor that was open then reports the error once. octo_fs_datasync is fdatasync,
 * which is the same except that it covers no rename or link of the file on ext4.
 * octo_fs_sync_directory makes the names in a directory durable. The root is ".". */
int octo_fs_sync(struct octo_at *at, int fd);
int octo_fs_datasync(struct octo_at *at, int fd);
int octo_fs_sync_directory(struct octo_at *at, const char *path);

/* octo_fs_rename is atomic. A file replaces an existing file. A directory fails with EEXIST if the
 * target exists, and with EINVAL if it is the root or contains the target. */
int octo_fs_rename(struct octo_at *at, const char *path, const char *target);
int octo_fs_unlink(struct octo_at *at, const char *path);

/* octo_fs_link gives the file at `path` the further name `target`, and fails with EPERM for a
 * directory. octo_fs_symlink creates `path` as a symbolic link to `text`, which must not be empty.
 * Both may fail with EEXIST. octo_fs_readlink copies up to `size` bytes of that text, without a
 * '\0', and returns their number, or EINVAL for anything but a symbolic link. These calls, rename,
 * unlink, mkdir and rmdir do not follow a link at the end of a path. */
int octo_fs_link(struct octo_at *at, const char *path, const char *target);
int octo_fs_symlink(struct octo_at *at, const char *text, const char *path);
int64_t octo_fs_readlink(struct octo_at *at, const char *path, char *text, size_t size);

/* octo_fs_mkdir may fail with EEXIST. octo_fs_rmdir may fail with ENOTEMPTY, and with EINVAL for
 * the root. */
int octo_fs_mkdir(struct octo_at *at, const char *path);
int octo_fs_rmdir(struct octo_at *at, const char *path);

/* octo_fs_list writes the names in a directory in strcmp order, each with its '\0'. It returns the
 * bytes that all of them need. If that is more than `size`, the later names are left out. */
int64_t octo_fs_list(struct octo_at *at, const char *path, char *names, size_t size);

/* ---- Asynchronous calls ---- */

/* octo_fs_submit starts an operation. Its result, which is that of the blocking call, arrives in
 * `wake` with the token. The request and its paths are copied, but the descriptor, `buffer` and
 * `data` must stay valid until then. Operations take effect and complete in any order, so a sync is
 * sure to cover only those that had completed when it was submitted. The power can fail during this
 * call, too. An unknown `op` fails with EINVAL. */
void octo_fs_submit(struct octo_at *at, const struct octo_fs_request *request, uint64_t token);

/* octo_fs_call performs a request as a blocking call. */
int64_t octo_fs_call(struct octo_at *at, const struct octo_fs_request *request);

/* ---- The record log ----
 *
 * Records are numbered from 0, and become durable in order. They are never damaged, and no call
 * fails, whatever the profile and the faults. A power loss keeps the durable records and a prefix
 * of the others, and a kill keeps all. What a node finds at its start is durable. */

/* These copy a record to the end of the log, and return its number. The power can fail during
 * either call. After octo_record_append, the whole log is durable. octo_record_submit reports that
 * the record is durable by `wake`, with the token and with the number as its result. Those calls
 * come in order. */
uint64_t octo_record_append(struct octo_at *at, const void *bytes, size_t size);
uint64_t octo_record_submit(struct octo_at *at, const void *bytes, size_t size, uint64_t token);

/* The log holds the records from octo_record_first up to, but not including, octo_record_end. */
uint64_t octo_record_first(struct octo_at *at);
uint64_t octo_record_end(struct octo_at *at);

/* octo_record_read returns a record and sets *size, or returns NULL if the log does not hold it.
 * The bytes are aligned to 16, and valid until the record is dropped or the node stops. */
const void *octo_record_read(struct octo_at *at, uint64_t number, size_t *size);

/* octo_record_drop removes the durable records with numbers below `before`, at once and for good.
 */
void octo_record_drop(struct octo_at *at, uint64_t before);

OCTO_C_END

#endif
