#include "shim/system/machine_file.h"
#include "shim/system/error_text.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

#define NEW_NAME   OCTO_CLAIM_FILE ".new"
#define NAME_BYTES 128u

static bool is_kv(const char *name)
{
    return strcmp(name, octo_machine_kv.name) == 0;
}

/* The name in the file; octod's if there is none. False: it cannot be read. */
static bool name_read(int directory, char name[NAME_BYTES])
{
    const int file = openat(directory, OCTO_CLAIM_FILE, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);

    (void)snprintf(name, NAME_BYTES, "%s", octo_machine_kv.name);
    if (file < 0)
        return errno == ENOENT;
    const ssize_t size = read(file, name, NAME_BYTES - 1);
    close(file);
    name[size < 0 ? 0 : size] = '\0';
    name[strcspn(name, "\n")] = '\0';
    return size > 0;
}

static bool name_write(int directory, const char *name)
{
    char text[NAME_BYTES];
    const int size = snprintf(text, sizeof text, "%s\n", name);
    const int file = openat(directory, NEW_NAME, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);

    if (file < 0)
        return false;
    const bool written = write(file, text, (size_t)size) == size && fsync(file) == 0;
    return close(file) == 0 && written &&
           renameat(directory, NEW_NAME, directory, OCTO_CLAIM_FILE) == 0 && fsync(directory) == 0;
}

static enum octo_err judge(int directory, const char *path, const struct octo_machine *machine,
                           char *why, size_t why_bytes)
{
    char name[NAME_BYTES];

    if (!name_read(directory, name)) {
        (void)snprintf(why, why_bytes, "%s/" OCTO_CLAIM_FILE ": %s", path, strerror(errno));
        return OCTO_ERR_IO;
    }
    if (strcmp(name, machine->name) == 0)
        return OCTO_ERR_OK;
    if (is_kv(name) && faccessat(directory, "identity", F_OK, 0) != 0) {
        (void)snprintf(why, why_bytes, "%s: it was not made a node's yet (octo_shim_format)", path);
        return OCTO_ERR_UNFORMATTED;
    }
    (void)snprintf(why, why_bytes, "%s: it holds data of the machine \"%s\", not of \"%s\"", path,
                   name, machine->name);
    return OCTO_ERR_IDENTITY;
}

/* make: what is nobody's becomes the machine's. */
static enum octo_err claim(const char *path, const struct octo_machine *machine, bool make,
                           char *why, size_t why_bytes)
{
    const struct octo_complaint complaint = {path, why, why_bytes};
    const int directory = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

    if (directory < 0)
        return octo_complain_system(&complaint);
    enum octo_err err = judge(directory, path, machine, why, why_bytes);
    if (err == OCTO_ERR_UNFORMATTED && make)
        err = name_write(directory, machine->name) ? OCTO_ERR_OK : octo_complain_system(&complaint);
    close(directory);
    return err;
}

enum octo_err octo_claim_check(const char *path, const struct octo_machine *machine, char *why,
                               size_t why_bytes)
{
    return claim(path, machine, false, why, why_bytes);
}

enum octo_err octo_claim_make(const char *path, const struct octo_machine *machine, char *why,
                              size_t why_bytes)
{
    return claim(path, machine, true, why, why_bytes);
}

void octo_claim_drop(const char *path)
{
    const int directory = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

    if (directory < 0)
        return;
    (void)unlinkat(directory, OCTO_CLAIM_FILE, 0);
    close(directory);
}
