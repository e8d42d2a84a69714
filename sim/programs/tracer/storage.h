/* The real files behind the model of Linux: those of the host, which are only read, and anonymous
 * ones in memory, which hold what programs write and vanish with the simulator.
 *
 * A handle is a number from 0. A negative result is a negative errno. A path may have any length.
 */
#ifndef OCTO_SIM_PROGRAMS_TRACER_STORAGE_H
#define OCTO_SIM_PROGRAMS_TRACER_STORAGE_H

#include <stddef.h>
#include <stdint.h>

struct storage_facts {
    uint32_t mode; /* with the type, as in st_mode */
    uint64_t size, modified_ns;
    uint64_t device, number; /* These identify it on the host. */
    uint64_t changed_ns;     /* Unlike modified_ns, nobody can set this back. */
};

/* ---- The host's files ---- */

int storage_examine(const char *path, bool follow, struct storage_facts *facts);
/* A file without a name has no `device` or `number`, and its `changed_ns` is its `modified_ns`. So
 * two results of storage_extract for the same bytes have equal facts. */
int storage_examine_open(int handle, struct storage_facts *facts);
/* storage_link reads a symbolic link into `size` bytes, with a terminator. */
int storage_link(const char *path, char *target, size_t size);
/* storage_list names the entries of a directory but . and .., in no particular order. */
int storage_list(const char *path, void (*visit)(void *context, const char *name), void *context);
int storage_open(const char *path);
/* storage_digest hashes the contents of a file. False: it cannot be read. */
bool storage_digest(int handle, uint64_t *digest);
/* storage_own_folder returns the folder of the running program, as a static string. */
const char *storage_own_folder(void);

/* ---- Contents ---- */

#define STORAGE_FILE_NAME "octo-file" /* The host shows such files under this name. */
int storage_create(void);
/* storage_seal declares that a file of storage_create_sealable will not change any more. Like a
 * file of the host, it is then fixed: no simulated program can change it. */
int storage_create_sealable(void);
int storage_seal(int handle);
bool storage_is_fixed(int handle);
/* storage_extract returns a sealed copy of a range of a file, with its time of modification. */
int storage_extract(int handle, uint64_t offset, uint64_t size);
int storage_share(int handle); /* returns another handle of the same file */
/* Processes that share a log may append to it at the same time. False: memory is exhausted. */
int storage_create_log(void);
bool storage_append(int handle, const void *bytes, size_t size);
/* storage_handles_raise lets this process have as many handles as the host allows. */
void storage_handles_raise(void);
void storage_close(int handle);
int64_t storage_read(int handle, uint64_t offset, void *bytes, size_t size);
int64_t storage_write(int handle, uint64_t offset, const void *bytes, size_t size);
int storage_resize(int handle, uint64_t size);
int storage_clear(int handle, uint64_t offset, uint64_t size); /* makes a hole */
/* storage_copy fills an empty file from another. Holes stay holes. */
int storage_copy(int from, int to);
/* storage_data returns the first page from `offset` on that is no hole, or UINT64_MAX. */
uint64_t storage_data(int handle, uint64_t offset);

/* ---- Copies for the user ---- */

/* storage_save makes a directory, a symbolic link to `target`, or a file with the contents of
 * `handle`, as `mode` says. A negative handle is an empty file. A directory may exist already. */
int storage_save(const char *path, uint32_t mode, int handle, const char *target);

#endif
